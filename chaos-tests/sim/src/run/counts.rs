//! Counts what a simulation has exercised. A run in which nothing happened would satisfy every invariant.

use std::collections::{BTreeMap, BTreeSet};

use rotunda_booking::codec;
use rotunda_booking::command::Operation;
use rotunda_history::invariants::Verdict;
use rotunda_history::lines::{Op, OpKind, OpOutcome};
use rotunda_history::messages::AdmissionResult;
use rotunda_history::placement::{Event, JobOutcome};
use rotunda_history::reader::SavedHistory;

use crate::cluster::SimCluster;
use crate::counters::CounterRecorder;

/// Counts of what the run exercised, by name.
pub(super) fn counts(
    history: &SavedHistory,
    verdicts: &[Verdict],
    cluster: &SimCluster,
    counters: Option<&CounterRecorder>,
) -> BTreeMap<&'static str, u64> {
    let operations = &history.operations;
    let mut counts = BTreeMap::from([
        ("requests", operations.len() as u64),
        ("entries committed", history.entries.len() as u64),
        ("elections", elections(history)),
    ]);
    let mut known_keys = BTreeSet::new();
    let keys = operations.iter().filter_map(|op| op.key.as_ref());
    let resent = keys.filter(|key| !known_keys.insert(*key)).count();
    counts.insert("commands sent again", resent as u64);
    let replayed = operations.iter().filter(|op| op.replayed).count();
    counts.insert("answers replayed", replayed as u64);
    let unknown = operations.iter().filter(|op| op.outcome == OpOutcome::Unknown).count();
    counts.insert("requests without an answer", unknown as u64);
    for (name, code) in [
        ("sales without names refused", "answers_required"),
        ("changes of names refused", "answers_locked"),
    ] {
        counts.insert(name, operations.iter().filter(|op| op.code() == code).count() as u64);
    }
    // First, so that the counts below replace those of the same name.
    counts.extend(orders(verdicts));
    for (name, count) in booking_changes(operations) {
        counts.insert(name, count);
    }
    counts.extend(at_gates(verdicts));
    let all = verdicts.iter().flat_map(|verdict| verdict.looked_at.iter().copied());
    counts.extend(all.filter(|(name, _)| *name == "sales under limits"));
    for name in placement(history) {
        *counts.entry(name).or_default() += 1;
    }
    counts.insert("nodes that left", cluster.departures());
    let entries = history.entries.iter();
    let entries = entries.filter_map(|entry| codec::decode_entry(&entry.payload.0).ok());
    for command in entries.flat_map(|entry| entry.commands) {
        let name = match command.operation {
            Operation::Expire { .. } => "expiries",
            Operation::EditCatalogue(_) => "edits of catalogues",
            _ => continue,
        };
        *counts.entry(name).or_default() += 1;
    }
    if let Some(counters) = counters {
        counts.insert(
            "snapshots installed",
            counters.of("rotunda_raft_snapshots_installed_total"),
        );
        for (name, counter) in [
            ("snapshots resumed", "rotunda_snapshot_resumes_total"),
            ("leaders moved by the balancer", "rotunda_leader_transfers_total"),
        ] {
            counts.insert(name, counters.of(counter));
        }
        counts.insert("leases taken over", counters.of("rotunda_relay_takeovers_total"));
        counts.insert(
            "truncations of a log",
            counters.of("rotunda_raft_log_truncations_total"),
        );
    }
    counts.insert("directories emptied by the operator", cluster.old_disks().len() as u64);
    let disks = cluster.nodes().into_iter().filter_map(|node| cluster.disk(node));
    for disk in disks.chain(cluster.old_disks()) {
        let seen = disk.counters();
        for (name, count) in [
            ("processes killed", seen.kills),
            ("losses of power", seen.power_losses),
            ("torn tails", seen.torn_tails),
            ("unsynced log batches lost", seen.log_batches_lost),
            ("unflushed state batches lost", seen.state_batches_lost),
            ("failed syncs and writes", seen.failed_syncs + seen.failed_writes),
            ("writes that found no space", seen.out_of_space),
            ("damaged places", seen.damages),
        ] {
            *counts.entry(name).or_default() += count;
        }
    }
    counts.insert("nodes lost to damage", cluster.lost() as u64);
    counts
}

/// A name for each event of the placement that is counted.
fn placement(history: &SavedHistory) -> impl Iterator<Item = &'static str> {
    let mut former_members = BTreeSet::new();
    history.placement.iter().filter_map(move |line| {
        Some(match &line.event {
            Event::JobOpened(job) => match job.reason.as_str() {
                "operator" => "jobs of the operator",
                "leave" => "jobs for leaving nodes",
                "repair" => "jobs for repair",
                "survival" => "jobs for zones and regions",
                "home" => "jobs for home regions",
                _ => "jobs of the balancer",
            },
            Event::JobEnded { outcome, .. } => match outcome {
                JobOutcome::Done => "jobs done",
                JobOutcome::Cancelled => "jobs cancelled",
                JobOutcome::Overtaken => "jobs ended by the removal of a node",
            },
            Event::Deleted(_) => "replicas deleted",
            Event::Unlisted(replica) if replica.group == 0 => {
                former_members.insert(replica.node);
                return None;
            }
            // The replicas of founders have the ids of their nodes.
            Event::Created(replica) if replica.group == 0 && replica.replica != u64::from(replica.node) => {
                match former_members.contains(&replica.node) {
                    true => "nodes that joined again",
                    false => "nodes that joined",
                }
            }
            Event::Request(request) if request.error.is_some() => "commands of the operator that failed",
            Event::Request(_) => "commands of the operator",
            _ => return None,
        })
    })
}

/// Numbers of waivers, new or repeated, that admitted a visitor outside the ticket's window. Invariant I6 counts them,
/// because a response in the history says only that the visitor was accepted. It also counts passes and doors.
fn at_gates(verdicts: &[Verdict]) -> impl Iterator<Item = (&'static str, u64)> {
    let of_gates = verdicts.iter().filter(|verdict| verdict.id == "I6");
    let counts = of_gates.flat_map(|verdict| verdict.looked_at.iter().copied());
    counts.filter(|(name, _)| name.starts_with("waived") || name.ends_with("passes") || name.ends_with("doors"))
}

/// Numbers of sales, orders, payments, vouchers, invoices, events and deliveries that their invariants have checked.
fn orders(verdicts: &[Verdict]) -> impl Iterator<Item = (&'static str, u64)> {
    let of_orders = verdicts
        .iter()
        .filter(|verdict| matches!(verdict.id, "I7" | "I14" | "I15" | "I17" | "I18" | "I19" | "I20"));
    of_orders.flat_map(|verdict| verdict.looked_at.iter().copied())
}

/// How often bookings were changed after the sale, and tickets scanned.
fn booking_changes(operations: &[Op]) -> [(&'static str, u64); 6] {
    let done = |kind: OpKind| {
        operations
            .iter()
            .filter(move |op| op.op == kind && op.outcome == OpOutcome::Ok)
    };
    let scans = |result: AdmissionResult| {
        let has_result = move |op: &&Op| op.response.as_ref().and_then(|response| response.admission) == Some(result);
        done(OpKind::Admit).filter(has_result).count() as u64
    };
    let lines = done(OpKind::Cancel).filter(|op| !op.request.cancel.is_empty()).count();
    [
        ("exchanges", done(OpKind::Rebook).count() as u64),
        (
            "moves by managers",
            done(OpKind::Rebook).filter(|op| op.request.overruled).count() as u64,
        ),
        ("cancellations by line", lines as u64),
        ("tickets accepted", scans(AdmissionResult::Accepted)),
        ("tickets scanned twice", scans(AdmissionResult::Duplicate)),
        ("merges of scans", done(OpKind::Merge).count() as u64),
    ]
}

/// Number of elections that the committed logs show: the first entry of each term in each shard.
fn elections(history: &SavedHistory) -> u64 {
    let mut last: BTreeMap<u64, u64> = BTreeMap::new();
    let mut elections = 0;
    for entry in &history.entries {
        elections += u64::from(last.insert(entry.shard, entry.term) != Some(entry.term));
    }
    elections
}
