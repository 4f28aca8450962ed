//! Corrupts the scans of tickets at gates: adds scans of a ticket that no gate has scanned yet, with wrong decisions.
//! The tests in `corrupted.rs` check that the invariants detect each corruption.

use rotunda_booking::ids::TicketId;

use super::{
    Corruption, Evidence, Invariant, Ruling, SEEDS, SavedHistory, SplitMix64, corruption, history, op, plan, verdicts,
};
use crate::invariants::admission::Admission;
use crate::lines::{Op, OpKind, OpOutcome};
use crate::messages::{AdmissionResult, OpRequest, OpResponse, Scan};

pub(super) const CORRUPTIONS: &[Corruption] = &[
    corruption("a ticket is accepted at two gates", "I6", accepted_at_two_gates),
    corruption(
        "a device accepts a ticket again under another scan number",
        "I6",
        accepted_under_another_number,
    ),
];

/// A scan: the gate, the device's number for it, and the decision.
type Scanned = (&'static str, u64, AdmissionResult);

/// Adds scans of a ticket that was sold but not scanned. Each gate has one device.
fn scan(saved: &mut SavedHistory, rng: &mut SplitMix64, scans: &[Scanned]) -> Option<()> {
    let sold = |op: &Op| op.op == OpKind::Confirm && op.outcome == OpOutcome::Ok;
    let scanned = |op: &Op, ticket: TicketId| {
        let scans = op.request.scan.as_deref().into_iter().chain(&op.request.scans);
        scans.into_iter().any(|scan| scan.ticket == ticket)
    };
    let unseen = |ticket: TicketId| !saved.operations.iter().any(|op| scanned(op, ticket));
    let ticket = |op: &Op| {
        let mut tickets = op
            .response
            .iter()
            .flat_map(|response| &response.tickets)
            .map(|ticket| ticket.id);
        tickets.find(|ticket| unseen(*ticket))
    };
    let number = op(saved, rng, |op| sold(op) && ticket(op).is_some())?;
    let ticket = ticket(&saved.operations[number])?;
    let mut at_ns = saved.ended_ns();
    for (gate, device_seq, admitted) in scans {
        let device = format!("turnstile-{gate}");
        let request = OpRequest {
            scan: Some(Box::new(Scan {
                ticket,
                gate: (*gate).to_owned(),
                device: device.clone(),
                device_seq: *device_seq,
                exit: false,
            })),
            ..OpRequest::default()
        };
        at_ns += 2_000_000;
        saved.lines += 1;
        saved.operations.push(Op {
            line: saved.lines,
            returned_ns: at_ns - 1_000_000,
            outcome: OpOutcome::Ok,
            response: Some(OpResponse {
                admission: Some(*admitted),
                ..OpResponse::default()
            }),
            ..Op::new(device, OpKind::Admit, request, at_ns - 2_000_000)
        });
    }
    Some(())
}

fn accepted_at_two_gates(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    scan(
        saved,
        rng,
        &[
            ("north", 1, AdmissionResult::Accepted),
            ("south", 1, AdmissionResult::Accepted),
        ],
    )
}

/// As if the first response had got lost: the device repeats the scan, but under a new number, and the ticket is
/// admitted again.
fn accepted_under_another_number(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    scan(
        saved,
        rng,
        &[
            ("north", 1, AdmissionResult::Accepted),
            ("north", 2, AdmissionResult::Accepted),
        ],
    )
}

#[test]
fn a_scan_that_is_sent_twice_counts_as_one_admission() {
    for seed in SEEDS {
        let mut saved = history(plan(seed));
        let before = admission_counts(&saved);
        let scans = [
            ("north", 1, AdmissionResult::Accepted),
            ("north", 1, AdmissionResult::Accepted),
            ("south", 1, AdmissionResult::Duplicate),
            ("north", 2, AdmissionResult::Rejected),
        ];
        scan(&mut saved, &mut SplitMix64::new(seed), &scans).unwrap();
        for verdict in verdicts(&saved) {
            assert_eq!(verdict.ruling(), Ruling::Sound, "seed {seed}: {verdict:#?}");
        }
        assert_eq!(admission_counts(&saved), (before.0 + 4, before.1 + 1));
    }
}

/// Number of scans by online gates, and number of tickets that were admitted at least once.
fn admission_counts(saved: &SavedHistory) -> (u64, u64) {
    let verdict = Admission.check(&Evidence::new(saved).unwrap());
    let count = |what: &str| {
        let mut counts = verdict.looked_at.iter().filter(|(name, _)| *name == what);
        counts.next().map_or(0, |(_, count)| *count)
    };
    (count("scans"), count("tickets admitted"))
}

/// Without a response the gate stays closed, whatever the cluster has decided.
#[test]
fn a_scan_with_unknown_outcome_does_not_count_as_admission() {
    let mut saved = history(plan(1));
    accepted_at_two_gates(
        &Evidence::new(&saved.clone()).unwrap(),
        &mut saved,
        &mut SplitMix64::new(1),
    )
    .unwrap();
    let without_response = saved.operations.last_mut().unwrap();
    (without_response.outcome, without_response.response) = (OpOutcome::Unknown, None);
    let verdict = Admission.check(&Evidence::new(&saved).unwrap());
    assert_eq!(verdict.ruling(), Ruling::Sound, "{verdict:#?}");
}
