//! Invariant I21: a replica that was removed from its group never becomes a member or a leader again. A node deletes a
//! replica only after the shard map has ceased to list it, and never starts it afterwards. At the end no disk has
//! anything of a replica that the map does not list.

use std::collections::{BTreeMap, BTreeSet};

use super::Invariant;
use super::evidence::Evidence;
use super::verdict::{Finding, Verdict};
use crate::faults::FaultKind;
use crate::placement::{Event, FinalPlacement, final_placement};

pub(super) struct RemovedReplicas;

impl Invariant for RemovedReplicas {
    fn id(&self) -> &'static str {
        "I21"
    }

    fn promise(&self) -> &'static str {
        "a removed replica never returns, and its data is deleted"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict::default();
        let mut members: BTreeMap<u64, BTreeSet<u64>> = BTreeMap::new();
        // With the line that removed, or deleted, the replica.
        let (mut removed, mut deleted) = (BTreeMap::new(), BTreeMap::new());
        let mut unlisted = BTreeSet::new();
        let is_damaged = |node: u32, at_ns: u64| {
            let (mut faults, target) = (evidence.saved.faults.iter(), format!("node {node}"));
            faults
                .any(|fault| fault.fault == FaultKind::Damage.name() && fault.target == target && fault.at_ns <= at_ns)
        };
        for line in &evidence.saved.placement {
            let mut found = |text: String, earlier: Option<&u64>| {
                let finding = Finding::new(text).line(line.line);
                verdict.add(earlier.into_iter().fold(finding, |finding, line| finding.line(*line)));
            };
            match &line.event {
                Event::Members(now) => {
                    let (group, all) = (now.group, now.all());
                    for replica in &all {
                        if let Some(earlier) = removed.remove(&(group, *replica)) {
                            let text =
                                format!("replica {replica} was removed from group {group}, and is a member again");
                            found(text, Some(&earlier));
                        }
                    }
                    let before = members.insert(group, all.clone()).unwrap_or_default();
                    removed.extend(before.difference(&all).map(|replica| ((group, *replica), line.line)));
                }
                Event::Leader(leader) => {
                    if let Some(earlier) = removed.get(&(leader.group, leader.replica)) {
                        found(format!("{leader} was elected after its removal"), Some(earlier));
                    }
                }
                Event::Unlisted(replica) => _ = unlisted.insert(*replica),
                // Damage to the log of a new replica can take its descriptor, which looks like a deletion.
                Event::Deleted(replica) if !unlisted.contains(replica) && is_damaged(replica.node, line.at_ns) => {}
                Event::Deleted(replica) => {
                    if !unlisted.contains(replica) {
                        found(format!("{replica} was deleted while the map listed it"), None);
                    }
                    deleted.insert(*replica, line.line);
                }
                // Damage can also take a tombstone, so that the disk shows the deleted replica again. The node then refuses
                // to start; the checks above would notice if the replica took part.
                Event::Created(replica) if is_damaged(replica.node, line.at_ns) => {}
                Event::Created(replica) => {
                    if let Some(earlier) = deleted.get(replica) {
                        found(format!("{replica} was started again after its deletion"), Some(earlier));
                    }
                }
                _ => {}
            }
        }
        verdict.count("replicas removed", removed.len() as u64);
        verdict.count("replicas deleted", deleted.len() as u64);
        if let Some((line, end)) = final_placement(&evidence.saved.placement) {
            verdict.count("replicas on disks", end.stored.len() as u64);
            for text in leftovers(end) {
                verdict.add(Finding::new(text).line(line.line));
            }
        }
        verdict
    }
}

/// Describes the data on disks that belongs to no replica of the map.
#[must_use]
pub fn leftovers(end: &FinalPlacement) -> Vec<String> {
    let unknown = end.stored.iter().filter(|stored| {
        let mut listed = end.listed.iter();
        !listed.any(|one| (one.node, one.group, Some(one.replica)) == (stored.node, stored.group, stored.replica))
    });
    let texts = unknown.map(|stored| {
        let what = match (stored.replica, stored.log) {
            (Some(replica), _) => format!("replica {replica}"),
            (None, true) => "a log".to_owned(),
            (None, false) => "rows".to_owned(),
        };
        let (node, group) = (stored.node, stored.group);
        format!("node {node} still has {what} of group {group}, which the map does not list")
    });
    texts.collect()
}
