//! Invariant I6: no ticket is admitted twice, at any combination of gates, unless the product permits re-entry or staff
//! have annulled a scan. A product with doors admits once at each. `passes` has the rules for passes.
//!
//! The logs are checked first: every decision on a scan must be the one that `gates` computes from all scans of the
//! ticket. Offline scans therefore give the same result in any order and however often they are uploaded.
//!
//! Then the responses to online gates, which ask the cluster before they open, are checked: only one response may say
//! that a ticket is admitted. The device and its number for the scan identify a scan, so a scan that is sent again
//! counts once. A scan with an unknown outcome does not count, since the gate stays closed without a response.
//!
//! Offline gates may admit a ticket several times, which no cluster can prevent. When these gates upload their scans,
//! at most one scan of the ticket is accepted, and the response lists the others as conflicts. An offline scan whose
//! visitor staff let in is also sent as a single `admit`; the log shows that its gate was offline.

use rotunda_booking::admission::{AdmissionView, Direction, Verdict as Decision};
use rotunda_booking::command::Operation;
use rotunda_booking::ids::TicketId;
use rotunda_booking::outcome::Outcome;
use rustc_hash::{FxHashMap, FxHashSet};

use super::Invariant;
use super::evidence::{Evidence, Step};
use super::gates::Gates;
use super::passes;
use super::pools::Pools;
use super::verdict::{Finding, Verdict};
use crate::lines::{Op, OpKind};
use crate::messages::{AdmissionResult, Scan, ScanResult};

pub(super) struct Admission;

/// Scans, each as its ticket, its device and the device's number for the scan.
type ScanSet = FxHashSet<(TicketId, String, u64)>;

/// An accepted scan, with its operation.
type AcceptedScan<'a> = (&'a Op, &'a Scan);

impl Invariant for Admission {
    fn id(&self) -> &'static str {
        "I6"
    }

    fn promise(&self) -> &'static str {
        "a ticket is admitted once"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict::default();
        // Tickets that gates may admit more than once, because of re-entry or an annulled scan.
        let mut unlimited = FxHashSet::default();
        let mut offline = ScanSet::default();
        let mut of_shards = Vec::new();
        for (id, shard) in &evidence.shards {
            let (mut pools, mut gates) = (Pools::default(), Gates::default());
            for step in &shard.steps {
                gates.follow(step, &pools);
                pools.follow(step);
                check_step(*id, step, &gates, &mut verdict);
                let of_tickets =
                    scanned(step).filter(|ticket| gates.allows_re_entry(*ticket) || gates.has_annulled_scan(*ticket));
                unlimited.extend(of_tickets);
            }
            offline.extend(gates.offline_scans());
            of_shards.push(gates);
        }
        check_answers(evidence, &of_shards, &unlimited, &offline, &mut verdict);
        let of_passes: Vec<_> = of_shards.into_iter().map(|gates| gates.passes).collect();
        passes::check_answers(evidence, &of_passes, &mut verdict);
        if verdict.looked_at.iter().all(|(_, count)| *count == 0) {
            let reason = "not exercised: the history has no scans";
            verdict.not_covered.push(reason.to_owned());
        }
        verdict
    }
}

/// The tickets that a command scanned.
fn scanned(step: &Step) -> impl Iterator<Item = TicketId> {
    let views = match step.effect() {
        Some(Outcome::Admission(view)) => std::slice::from_ref(view),
        Some(Outcome::Merged { scans, .. }) => scans,
        _ => &[],
    };
    views.iter().map(|view| view.ticket)
}

/// Checks that each decision is the expected one, and that one upload accepts each ticket at most once.
fn check_step(shard: u64, step: &Step, gates: &Gates, verdict: &mut Verdict) {
    let venue = step.command.venue;
    let mut wrong = gates.passes.wrong.clone();
    let mut check = |view: &AdmissionView| {
        let expected = gates.verdict(venue, view.ticket, &view.device, view.device_seq);
        if expected != view.verdict {
            let (ticket, response) = (view.ticket, view.verdict.as_str());
            let (device, number, expected) = (&view.device, view.device_seq, expected.as_str());
            wrong.push(format!(
                "scan {number} by {device} of ticket {ticket} was decided as {response}; by all of the ticket's scans it is {expected}"
            ));
        }
    };
    match (&step.command.operation, step.effect()) {
        (Operation::Admit(_) | Operation::LetIn(_) | Operation::Annul { .. }, Some(Outcome::Admission(view))) => {
            verdict.count("online scans", 1);
            check(view);
        }
        (
            Operation::Waive { scanned_at, .. } | Operation::AdmitAt { scanned_at, .. },
            Some(Outcome::Admission(view)),
        ) => {
            let (scans, waived) = match scanned_at {
                None => ("online scans", "waived online"),
                Some(_) => ("offline scans", "waived offline"),
            };
            verdict.count(scans, 1);
            verdict.count(waived, u64::from(view.verdict == Decision::Waived));
            if view.verdict == Decision::WrongProduct {
                verdict.count("scans at wrong doors", 1);
            } else if view.verdict.is_accepted() && gates.door(view.ticket, &view.device, view.device_seq) > 0 {
                verdict.count("entries at inner doors", 1);
            }
            check(view);
        }
        (_, Some(Outcome::Merged { scans, conflicts })) => {
            verdict.count("offline scans", scans.len() as u64);
            scans.iter().chain(conflicts).for_each(&mut check);
            wrong.extend(admitted_twice(scans, gates));
        }
        (_, Some(Outcome::Pass(_))) => verdict.count("commands about passes", 1),
        _ => {}
    }
    for text in wrong {
        let finding = Finding::new(format!("shard {shard} at index {}: {text}", step.index));
        verdict.add(finding.line(step.line).entry(shard, step.index));
    }
}

/// Describes each ticket that one response accepts several times. A scan that the response lists twice counts once.
fn admitted_twice(scans: &[AdmissionView], gates: &Gates) -> Vec<String> {
    let mut admitted: FxHashMap<(TicketId, usize), FxHashSet<(&str, u64)>> = FxHashMap::default();
    let entries = scans
        .iter()
        .filter(|view| view.verdict.is_accepted() && view.direction == Direction::Entry);
    for view in entries.filter(|view| !gates.allows_re_entry(view.ticket)) {
        let door = gates.door(view.ticket, &view.device, view.device_seq);
        let names = admitted.entry((view.ticket, door)).or_default();
        names.insert((&view.device, view.device_seq));
    }
    let mut twice: Vec<String> = admitted
        .into_iter()
        .filter(|(_, names)| names.len() > 1)
        .map(|((ticket, _), names)| format!("one response admitted ticket {ticket} {} times", names.len()))
        .collect();
    twice.sort();
    twice
}

/// Checks the responses to gates: at most one online gate admitted a ticket, and the response to each upload is the one
/// in the log.
fn check_answers(
    evidence: &Evidence<'_>,
    shards: &[Gates],
    unlimited: &FxHashSet<TicketId>,
    offline: &ScanSet,
    verdict: &mut Verdict,
) {
    let mut admissions: FxHashMap<(TicketId, usize), Vec<AcceptedScan<'_>>> = FxHashMap::default();
    for op in &evidence.saved.operations {
        match op.op {
            OpKind::Admit => {
                let Some(scan) = op.request.scan.as_deref() else {
                    continue;
                };
                verdict.count("scans", 1);
                let accepted =
                    op.response.as_ref().and_then(|response| response.admission) == Some(AdmissionResult::Accepted);
                let is_offline = || offline.contains(&(scan.ticket, scan.device.clone(), scan.device_seq));
                if accepted && !scan.exit && !is_offline() && !unlimited.contains(&scan.ticket) {
                    let doors = shards
                        .iter()
                        .map(|gates| gates.door(scan.ticket, &scan.device, scan.device_seq));
                    let of_ticket = admissions.entry((scan.ticket, doors.max().unwrap_or(0))).or_default();
                    let same = |known: &Scan| (&known.device, known.device_seq) == (&scan.device, scan.device_seq);
                    if !of_ticket.iter().any(|(_, known)| same(known)) {
                        of_ticket.push((op, scan));
                    }
                }
            }
            OpKind::Merge => check_merged(evidence, op, verdict),
            _ => {}
        }
    }
    verdict.count("tickets admitted", admissions.len() as u64);
    let mut twice: Vec<Vec<AcceptedScan<'_>>> = admissions.into_values().filter(|scans| scans.len() > 1).collect();
    twice.sort_by_key(|scans| scans.first().map(|(op, _)| op.line));
    for scans in twice {
        verdict.add(repeated_admission(&scans));
    }
}

/// Checks that the response to an upload of scans is the reply in the log. An upload has no key, so its log entry is
/// found by the index in the response.
fn check_merged(evidence: &Evidence<'_>, op: &Op, verdict: &mut Verdict) {
    let (Some(response), Some(shard), Some(index)) = (&op.response, op.shard, op.index) else {
        return;
    };
    if !evidence.is_complete(shard) || response.code.is_some() {
        return;
    }
    verdict.count("merges", 1);
    let steps = evidence.shards.get(&shard).map(|shard| shard.steps.as_slice());
    let steps = steps.unwrap_or_default();
    let first = steps.partition_point(|step| step.index < index);
    let here = steps.iter().skip(first).take_while(|step| step.index == index);
    let same =
        |shown: &[ScanResult], logged: &[AdmissionView]| shown.iter().cloned().eq(logged.iter().map(ScanResult::from));
    let mut logged = here.filter_map(|step| match step.effect() {
        Some(Outcome::Merged { scans, conflicts }) => Some((scans, conflicts)),
        _ => None,
    });
    if !logged.any(|(scans, conflicts)| same(&response.scans, scans) && same(&response.conflicts, conflicts)) {
        let scans = op.request.scans.len();
        let text = format!(
            "{} uploaded {scans} scans and got a response that differs from the log at {shard}:{index}",
            op.client
        );
        verdict.add(Finding::new(text).line(op.line).entry(shard, index));
    }
}

fn repeated_admission(scans: &[AcceptedScan<'_>]) -> Finding {
    let places: Vec<String> = scans
        .iter()
        .map(|(_, scan)| format!("gate {} by {} as {}", scan.gate, scan.device, scan.device_seq))
        .collect();
    let ticket = scans.first().map(|(_, scan)| scan.ticket.to_string());
    let finding = Finding::new(format!(
        "ticket {} was admitted {} times: at {}",
        ticket.unwrap_or_default(),
        scans.len(),
        places.join(", ")
    ));
    scans.iter().fold(finding, |finding, (op, _)| finding.line(op.line))
}
