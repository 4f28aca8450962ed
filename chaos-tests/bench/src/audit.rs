//! Checks a cluster after a benchmark: every acknowledged command must be in the log entry that its answer named, and
//! no slot may be oversold.
//!
//! This audit is cheaper than [`rotunda_chaos::audit`], which cannot process millions of bookings. It looks up each
//! acknowledged command in its log entry and compares the places taken in each slot with the sum of the acknowledged
//! holds. All replicas have to agree first.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rotunda_booking::codec;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::ServiceDay;
use rotunda_chaos::cluster::Cluster;
use rotunda_chaos::paid_orders::BooksReport;
use rotunda_chaos::wait;
use serde::Serialize;
use tokio::time::Instant;

use super::inventory::Target;
use super::receipts::{Acknowledged, Receipts};
use super::samples::RequestKind;

const QUERY_TIMEOUT: Duration = Duration::from_secs(10);
/// Findings beyond this number are only counted.
const MAX_FINDINGS: usize = 10;

/// Result of an audit.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Audit {
    /// Acknowledged commands that were looked up in the log.
    pub in_the_log: u64,
    /// Acknowledged commands that could not be looked up because their log entries were already purged.
    pub purged: u64,
    /// Places taken according to the slots.
    pub places_taken: u64,
    /// Places of acknowledged holds, without released ones.
    pub places_acknowledged: u64,
    /// Places of holds whose outcome is unknown.
    pub places_unknown: u64,
    /// Slots without vacancies.
    pub slots_sold_out: u64,
    /// Only for workloads with online payments: the comparison of money and tickets, which replaces the counts above.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub books: Option<BooksReport>,
    /// The first errors, as text.
    pub findings: Vec<String>,
    /// Number of errors.
    pub found: u64,
}

impl Audit {
    /// True if the audit found no error.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.found == 0
    }

    pub(super) fn add_finding(&mut self, finding: String) {
        self.found += 1;
        if self.findings.len() < MAX_FINDINGS {
            self.findings.push(finding);
        }
    }
}

/// Audits a cluster that receives no more requests.
///
/// # Panics
/// If the replicas do not agree in time, or a log cannot be read.
pub async fn run(cluster: &mut Cluster, targets: &[Target], receipts: &[&Receipts]) -> Audit {
    cluster.until_replicas_agree().await;
    let mut audit = Audit::default();
    let mut by_shard: BTreeMap<u64, Vec<Acknowledged>> = BTreeMap::new();
    for ack in receipts.iter().flat_map(|receipts| &receipts.acknowledged) {
        by_shard.entry(ack.shard).or_default().push(*ack);
    }
    for (shard, acks) in &mut by_shard {
        acks.sort_unstable_by_key(|ack| ack.index);
        find_in_log(cluster, *shard, acks, &mut audit).await;
    }
    check_places(cluster, targets, receipts, &mut audit).await;
    audit
}

/// Checks that each acknowledged command is in the log entry that its answer named. `acks` are sorted by index.
async fn find_in_log(cluster: &Cluster, shard: u64, acks: &[Acknowledged], audit: &mut Audit) {
    let leader = cluster.leader_of(shard).await;
    let mut rest = acks;
    while let Some(first) = rest.first() {
        let from = first.index;
        let page = wait::until(&format!("the log of shard {shard} from {from}"), async || {
            let page = cluster.client().read_log(leader, shard, from).await;
            page.map_err(|error| error.to_string())
        })
        .await;
        let (Some(begin), Some(end)) = (page.first(), page.last()) else {
            for ack in rest {
                audit.add_finding(format!(
                    "shard {shard} has no entry {}: {:?} of {} is lost",
                    ack.index, ack.kind, ack.booking
                ));
            }
            return;
        };
        let (before, after) = (begin.index, end.index);
        let purged = rest.partition_point(|ack| ack.index < before);
        audit.purged += purged as u64;
        rest = &rest[purged..];
        for entry in &page {
            let count = rest.partition_point(|ack| ack.index <= entry.index);
            let (here, later) = rest.split_at(count);
            rest = later;
            if here.is_empty() {
                continue;
            }
            let commands = match codec::decode_entry(&entry.payload) {
                Ok(decoded) => decoded.commands,
                Err(error) => {
                    audit.add_finding(format!(
                        "entry {} of shard {shard} does not decode: {error}",
                        entry.index
                    ));
                    continue;
                }
            };
            let effects: BTreeSet<(RequestKind, u64)> = commands.iter().filter_map(effect).collect();
            for ack in here {
                audit.in_the_log += 1;
                if !effects.contains(&(ack.kind, ack.booking.secret)) {
                    audit.add_finding(format!(
                        "entry {} of shard {shard} has no {:?} of {}, which was acknowledged",
                        entry.index, ack.kind, ack.booking
                    ));
                }
            }
        }
        if after < from {
            return audit.add_finding(format!("the log of shard {shard} cannot be read beyond entry {after}"));
        }
    }
}

/// The kind of a command and the secret of its booking. The secret is random, so it identifies the booking.
fn effect(command: &Command) -> Option<(RequestKind, u64)> {
    match &command.operation {
        Operation::Hold(hold) | Operation::HoldWith(hold, _) => Some((RequestKind::Hold, hold.secret)),
        Operation::Confirm { booking, .. } => Some((RequestKind::Confirm, booking.secret)),
        Operation::Release { booking } => Some((RequestKind::Release, booking.secret)),
        _ => None,
    }
}

/// Compares the places taken in each slot with the acknowledged holds and releases.
async fn check_places(cluster: &Cluster, targets: &[Target], receipts: &[&Receipts], audit: &mut Audit) {
    let mut acknowledged = vec![0u64; targets.len()];
    let mut unknown = vec![0u64; targets.len()];
    let mut maybe_released = vec![0u64; targets.len()];
    let mut of_booking = BTreeMap::new();
    for receipts in receipts {
        for ack in &receipts.acknowledged {
            match ack.kind {
                RequestKind::Hold => {
                    acknowledged[ack.target as usize] += u64::from(ack.places);
                    of_booking.insert(ack.booking, (ack.target, ack.places));
                }
                RequestKind::Release => {
                    if let Some((target, places)) = of_booking.get(&ack.booking) {
                        acknowledged[*target as usize] -= u64::from(*places);
                    }
                }
                _ => {}
            }
        }
        for (target, places) in &receipts.unknown {
            unknown[*target as usize] += u64::from(*places);
        }
        for booking in &receipts.unknown_releases {
            if let Some((target, places)) = of_booking.get(booking) {
                maybe_released[*target as usize] += u64::from(*places);
            }
        }
    }
    for (number, target) in targets.iter().enumerate() {
        let (taken, capacity) = places(cluster, target).await;
        audit.places_taken += taken;
        audit.places_acknowledged += acknowledged[number];
        audit.places_unknown += unknown[number];
        audit.slots_sold_out += u64::from(taken == capacity);
        if taken > capacity {
            audit.add_finding(format!(
                "{}: {taken} places are taken, but it has only {capacity}",
                target.slot
            ));
        }
        // Releases with an unknown outcome may have freed their places.
        if taken + maybe_released[number] < acknowledged[number] {
            let text = format!(
                "{}: {} places were acknowledged, {taken} are taken",
                target.slot, acknowledged[number]
            );
            audit.add_finding(text);
        }
        // Holds with an unknown outcome may have taken their places.
        if taken > acknowledged[number] + unknown[number] {
            audit.add_finding(format!(
                "{}: {taken} places are taken, {} were acknowledged and {} are unknown",
                target.slot, acknowledged[number], unknown[number]
            ));
        }
    }
}

/// Taken places and capacity of a slot.
async fn places(cluster: &Cluster, target: &Target) -> (u64, u64) {
    let day = target.service_day();
    let query = Query::Availability {
        venue: target.venue_number,
        product: Some(target.slot.product.clone()),
        // A slot after midnight belongs to the day on which the venue opened.
        from: ServiceDay(day.0 - 1),
        to: day,
    };
    wait::until(&format!("the vacancies of {}", target.slot), async || {
        let answered = cluster
            .client()
            .query(&query, None, Instant::now() + QUERY_TIMEOUT)
            .await;
        let Answer::Availability { slots, .. } = answered.map_err(|error| error.to_string())?.answer else {
            return Err("the slot is not listed".to_owned());
        };
        let found = slots.iter().find(|slot| slot.slot == target.slot);
        let found = found.ok_or_else(|| "the slot is not listed".to_owned())?;
        Ok((
            u64::from(found.held) + u64::from(found.confirmed),
            u64::from(found.capacity),
        ))
    })
    .await
}
