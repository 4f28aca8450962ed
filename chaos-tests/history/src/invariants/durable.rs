//! Invariant I3: every acknowledged request is in the log at the index that its response named, and every replica that
//! was read at the end has the booking in the acknowledged state.
//!
//! If the history has no reads of replicas at its end, only the logs are checked. Matching state hashes (I11) do not
//! replace the reads: a replica updates its hash with each write, so the hash shows that all entries were applied, but
//! not that the rows still exist. The audit of a real cluster therefore reads every booking from every replica.

use std::collections::BTreeMap;

use rotunda_booking::command::Operation;
use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::BookingStatus;
use rustc_hash::FxHashMap;

use super::Invariant;
use super::evidence::{Evidence, Shard};
use super::verdict::{Finding, Verdict};
use crate::lines::{FinalBooking, Op, OpKind, OpOutcome};

pub(super) struct Durable;

impl Invariant for Durable {
    fn id(&self) -> &'static str {
        "I3"
    }

    fn promise(&self) -> &'static str {
        "acknowledged bookings are on every replica"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        let mut expected: FxHashMap<BookingId, Expected<'_>> = FxHashMap::default();
        for op in &evidence.saved.operations {
            if op.op.is_read() || op.index.is_none() {
                continue;
            }
            check_in_log(evidence, op, &mut verdict);
            expect(op, &mut expected);
        }
        // If the outcome of a request is unknown, so is the resulting state of its booking.
        for op in &evidence.saved.operations {
            if let (OpOutcome::Unknown, false, Some(booking)) = (op.outcome, op.op.is_read(), op.request.booking)
                && let Some(expected) = expected.get_mut(&booking)
            {
                expected.outcome_unknown = true;
            }
        }
        verdict.count("acknowledged bookings", expected.len() as u64);
        let mut expected: Vec<_> = expected.into_iter().collect();
        expected.sort_by_key(|(_, expected)| expected.by.line);
        check_logs(evidence, &expected, &mut verdict);
        check_replicas(evidence, &expected, &mut verdict);
        verdict
    }
}

/// The expected state of a booking, from the request with the highest index.
struct Expected<'a> {
    status: BookingStatus,
    index: u64,
    shard: u64,
    /// The request that left the booking in this state.
    by: &'a Op,
    /// Another request about the booking has an unknown outcome, so the booking may be in any state.
    outcome_unknown: bool,
}

impl Expected<'_> {
    fn allows(&self, found: BookingStatus) -> bool {
        let is_later_state = match self.status {
            BookingStatus::Held => found == BookingStatus::Expired,
            // Reads show a confirmed booking as redeemed once visitors were admitted with it. Its stored state stays
            // confirmed.
            BookingStatus::Confirmed => found == BookingStatus::Redeemed,
            _ => false,
        };
        found == self.status || self.outcome_unknown || is_later_state
    }
}

fn check_in_log(evidence: &Evidence<'_>, op: &Op, verdict: &mut Verdict) {
    let (Some(shard), Some(index), Some(key)) = (op.shard, op.index, op.command_key()) else {
        return;
    };
    // A request that was refused because its key belongs to another request is skipped: the log has the key at the
    // index of that other request.
    if !evidence.is_complete(shard) || op.code() == "idempotency_key_reused" {
        return;
    }
    verdict.count("answers", 1);
    let answered = match op.outcome {
        OpOutcome::Ok => "ok".to_owned(),
        _ => op.code().to_owned(),
    };
    let name = op.key.clone().unwrap_or_else(|| key.to_string());
    let found = |text: String| Finding::new(text).line(op.line).key(Some(key));
    match evidence.first_step(op) {
        None => {
            let what = format!("{} {name} of {}", op.op, op.client);
            let mut finding = found(format!(
                "LOST: {what} was acknowledged as {answered} at {shard}:{index} but is not in the log"
            ));
            if let Some(booking) = op.booking() {
                finding = finding.booking(booking);
            }
            verdict.add(finding.entry(shard, index));
        }
        Some((at, step)) if (at, step.index) != (shard, index) => {
            verdict.add(found(format!(
                "{} {name} was acknowledged at {shard}:{index}, but the log has it at {at}:{}",
                op.op, step.index
            )));
        }
        Some(_) => {}
    }
}

/// Updates the expected state of the booking that a successful request changed.
fn expect<'a>(op: &'a Op, expected: &mut FxHashMap<BookingId, Expected<'a>>) {
    let status = match (op.op, op.outcome) {
        (OpKind::Hold | OpKind::Extend, OpOutcome::Ok) => BookingStatus::Held,
        (OpKind::Confirm | OpKind::Rebook, OpOutcome::Ok) => BookingStatus::Confirmed,
        (OpKind::Release, OpOutcome::Ok) => BookingStatus::Released,
        // Only some lines were cancelled. If they were the last ones, the whole booking is cancelled. The response
        // shows which.
        (OpKind::Cancel, OpOutcome::Ok) if !op.request.cancel.is_empty() || op.request.overruled => {
            let status = op.response.as_ref().and_then(|response| response.status);
            status.unwrap_or(BookingStatus::Cancelled)
        }
        (OpKind::Cancel, OpOutcome::Ok) => BookingStatus::Cancelled,
        _ => return,
    };
    let id = op.response.as_ref().and_then(|response| response.id);
    let (Some(booking), Some(shard), Some(index)) = (id.or(op.request.booking), op.shard, op.index) else {
        return;
    };
    let new = Expected {
        status,
        index,
        shard,
        by: op,
        outcome_unknown: false,
    };
    match expected.get(&booking) {
        Some(known) if (known.index, known.by.line) > (index, op.line) => {}
        _ => {
            expected.insert(booking, new);
        }
    }
}

/// The finding for a booking that is missing or in a wrong state at `place`.
fn lost(booking: BookingId, expected: &Expected<'_>, found: Option<BookingStatus>, place: &str) -> Finding {
    let found = found.map_or("missing".to_owned(), |status| format!("{status:?}"));
    let by = &expected.by;
    Finding::new(format!(
        "LOST: booking {booking} was acknowledged as {:?} ({} of {} at {}:{}) and is {found} {place}",
        expected.status, by.op, by.client, expected.shard, expected.index
    ))
    .line(by.line)
    .booking(booking)
}

/// The state of each booking according to the log.
fn statuses(shard: &Shard) -> FxHashMap<BookingId, BookingStatus> {
    let mut statuses = FxHashMap::default();
    for step in &shard.steps {
        if let (Operation::Expire { .. }, Some(_)) = (&step.command.operation, step.effect()) {
            statuses.extend(step.expired.iter().map(|id| (*id, BookingStatus::Expired)));
        }
        statuses.extend(step.booking_after().map(|view| (view.id, view.status)));
    }
    statuses
}

fn check_logs(evidence: &Evidence<'_>, expected: &[(BookingId, Expected<'_>)], verdict: &mut Verdict) {
    let statuses: BTreeMap<u64, _> = evidence
        .shards
        .iter()
        .map(|(id, shard)| (*id, statuses(shard)))
        .collect();
    for (booking, expected) in expected {
        if !evidence.is_complete(expected.shard) {
            continue;
        }
        let found = statuses
            .get(&expected.shard)
            .and_then(|shard| shard.get(booking))
            .copied();
        if !found.is_some_and(|found| expected.allows(found)) {
            verdict.add(lost(*booking, expected, found, "in the log"));
        }
    }
}

fn check_replicas(evidence: &Evidence<'_>, expected: &[(BookingId, Expected<'_>)], verdict: &mut Verdict) {
    let mut replicas: BTreeMap<(u64, u32), FxHashMap<BookingId, &FinalBooking>> = BTreeMap::new();
    let mut read_at: BTreeMap<(u64, u32), u64> = BTreeMap::new();
    for slot in &evidence.saved.final_slots {
        // A replica with slots but without bookings must be in this map, too, since it has lost all bookings.
        replicas.entry((slot.shard, slot.node)).or_default();
        read_at.insert((slot.shard, slot.node), slot.index);
    }
    for line in &evidence.saved.final_bookings {
        replicas
            .entry((line.shard, line.node))
            .or_default()
            .insert(line.booking, line);
        read_at.insert((line.shard, line.node), line.index);
    }
    verdict.count("replicas read", replicas.len() as u64);
    for ((shard, node), bookings) in &replicas {
        let at = read_at.get(&(*shard, *node)).copied().unwrap_or(0);
        for (booking, expected) in expected.iter().filter(|(_, expected)| expected.shard == *shard) {
            if expected.index > at {
                let text = format!("node {node} was read at {shard}:{at}, before the last acknowledgement");
                if !verdict.undecided.contains(&text) {
                    verdict.undecided.push(text);
                }
                continue;
            }
            verdict.count("final reads", 1);
            let line = bookings.get(booking);
            let found = line.and_then(|line| line.status);
            if !found.is_some_and(|found| expected.allows(found)) {
                let mut finding = lost(*booking, expected, found, &format!("on node {node} at {shard}:{at}"));
                finding.lines.extend(line.map(|line| line.line));
                verdict.add(finding);
            }
        }
    }
}
