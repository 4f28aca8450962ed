//! Invariant I9 by log index: checks that the log's order is a witness of linearizability, that is, an order of all
//! operations that explains all responses.
//!
//! The checker applies a simple version of the booking rules to each log. It checks that every command got the reply
//! that these rules give at its index, that every response is the reply in the log, that every read shows the state at
//! its index, and that the index of a booking's read is at least as high as any index that a client had seen before the
//! read was sent, unless the response is marked as possibly stale.

mod answers;
mod booking;
mod expected;

use rotunda_booking::command::{LineRequest, Operation};
use rotunda_booking::ids::{BookingId, CommandKey, VenueNo};
use rotunda_booking::outcome::{BookingStatus, LineView, Outcome, RefusalCode};
use rotunda_booking::time::Timestamp;
use rustc_hash::{FxHashMap, FxHashSet};

use self::answers::Answers;
use self::booking::Booking;
use crate::invariants::Invariant;
use crate::invariants::evidence::{Evidence, Shard, Step};
use crate::invariants::gates::Gates;
use crate::invariants::leg_changes::LegChange;
use crate::invariants::log_order::for_each_in_real_time_order;
use crate::invariants::pools::Pools;
use crate::invariants::verdict::{Entity, Finding, Verdict};
use crate::lines::{Op, OpKind, OpOutcome};
use crate::messages::{AdmissionResult, Money, OpResponse, ResponseLine};

/// The checker by log index.
pub struct Witness;

impl Invariant for Witness {
    fn id(&self) -> &'static str {
        "I9 by index"
    }

    fn promise(&self) -> &'static str {
        "every slot is linearizable, in the order of the log"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        let mut reads: FxHashMap<u64, Vec<&Op>> = FxHashMap::default();
        for op in &evidence.saved.operations {
            if let (true, Some(shard)) = (op.op.is_read(), op.shard) {
                reads.entry(shard).or_default().push(op);
            }
        }
        for (id, shard) in &evidence.shards {
            let mut reads = reads.remove(id).unwrap_or_default();
            reads.sort_by_key(|op| op.index);
            follow(evidence, (*id, shard), &reads, &mut verdict);
        }
        check_answers(evidence, &mut verdict);
        if !evidence.saved.header.others {
            check_origins(evidence, &mut verdict);
        }
        check_reads_are_new(evidence, &mut verdict);
        verdict
    }
}

/// Joins adjacent lines of the same slot and unit. A rebooking splits a line whose tickets have different prices.
fn merged<S: PartialEq, U: PartialEq>(lines: impl Iterator<Item = (S, U, u32)>) -> Vec<(S, U, u32)> {
    let mut merged: Vec<(S, U, u32)> = Vec::new();
    for line in lines {
        match merged.last_mut() {
            Some(last) if (&last.0, &last.1) == (&line.0, &line.1) => last.2 += line.2,
            _ => merged.push(line),
        }
    }
    merged
}

/// The state of a shard, as far as the simple rules need it.
#[derive(Default)]
struct State {
    pools: Pools,
    gates: Gates,
    bookings: FxHashMap<BookingId, Booking>,
    answers: FxHashMap<BookingId, Answers>,
}

/// Applies the log of a shard, and checks each reply and each read. `reads` are sorted by index.
fn follow(evidence: &Evidence<'_>, (id, shard): (u64, &Shard), reads: &[&Op], verdict: &mut Verdict) {
    let mut state = State::default();
    let mut reads = reads.iter().peekable();
    let mut now = Timestamp(0);
    for step in &shard.steps {
        while let Some(read) = reads.next_if(|read| read.index.is_some_and(|index| index < step.index)) {
            check_read(evidence, &state, now, read, verdict);
        }
        now = step.now;
        verdict.count("commands", 1);
        for text in state.apply(step) {
            let finding = Finding::new(format!("shard {id} at index {}: {text}", step.index))
                .line(step.line)
                .entry(id, step.index);
            verdict.add(match (step.booking(), &step.command.operation) {
                (Some(booking), _) => finding.booking(booking),
                (None, Operation::Hold(request) | Operation::HoldWith(request, _)) => {
                    let slots = request.lines.iter().map(|line| line.slot.clone());
                    slots.fold(finding, |finding, slot| {
                        finding.about(Entity::Slot(step.command.venue, slot))
                    })
                }
                _ => finding,
            });
        }
    }
    let last = shard.range.1;
    for read in reads {
        if read.index.is_some_and(|index| index > last) {
            let text = format!(
                "{} of {} shows the index {id}:{}, which is not in the log",
                read.op,
                read.client,
                read.index.unwrap_or(0)
            );
            verdict.add(Finding::new(text).line(read.line));
        } else {
            check_read(evidence, &state, now, read, verdict);
        }
    }
}

impl State {
    /// Applies a command and returns what is wrong with its reply.
    fn apply(&mut self, step: &Step) -> Vec<String> {
        let mut wrong = Vec::new();
        if step.reply.replayed || step.is_key_reused() {
            return wrong;
        }
        let refused = match &step.reply.outcome {
            Outcome::Refused(refusal) => Some(refusal.code),
            _ => None,
        };
        match (&step.command.operation, &step.reply.outcome) {
            (Operation::Hold(request) | Operation::HoldWith(request, _), Outcome::Refused(refusal)) => {
                let fits = self.pools.fits(step.command.venue, &request.lines);
                if refusal.code == RefusalCode::SoldOut && fits == Some(true) && !self.pools.is_refused_by_limit(step) {
                    wrong.push("a hold was refused as sold out although every pool has room".to_owned());
                }
            }
            (Operation::Hold(request) | Operation::HoldWith(request, _), Outcome::Booking(view)) => {
                let requested = request.lines.iter().map(|line| (&line.slot, &line.unit, line.quantity));
                let given = view.lines.iter().map(|line| (&line.slot, &line.unit, line.quantity));
                if !requested.clone().eq(given.clone()) || view.status != BookingStatus::Held {
                    let (requested, given): (Vec<_>, Vec<_>) = (requested.collect(), given.collect());
                    let status = view.status;
                    wrong.push(format!(
                        "a hold of {requested:?} was answered with {status:?} {given:?}"
                    ));
                }
                if self.pools.fits(step.command.venue, &request.lines) == Some(false) {
                    wrong.push("a hold was granted although a pool had no room".to_owned());
                }
                self.require_answers(view);
                if self.bookings.insert(view.id, Booking::of(view)).is_some() {
                    wrong.push(format!("the booking id {} was issued twice", view.id));
                }
            }
            (Operation::Answers(command), _) => wrong.extend(self.change_answers(step, command, refused)),
            (Operation::Expire { .. }, Outcome::Expired { .. }) => {
                for id in &step.expired {
                    if let Some(booking) = self.bookings.get_mut(id) {
                        booking.status = BookingStatus::Expired;
                    }
                }
            }
            _ => {}
        }
        if let Some(booking) = step.named_booking() {
            let expected = self.expected(step, booking);
            if !expected.allows(refused) {
                let found = refused.map_or("done", RefusalCode::as_str);
                let kind = OpKind::of_operation(&step.command.operation);
                wrong.push(format!("{kind} of {booking} was {found}; expected: {expected}"));
            }
            if let Operation::Rebook { lines, .. } = &step.command.operation {
                wrong.extend(self.check_rebooking(booking, lines, step));
            }
            if let (Some(view), Some(known)) = (step.booking_after(), self.bookings.get_mut(&booking)) {
                let extensions =
                    known.extensions + u8::from(matches!(step.command.operation, Operation::Extend { .. }));
                *known = Booking {
                    extensions,
                    ..Booking::of(view)
                };
            }
        }
        step.legs.iter().for_each(|change| self.follow_leg(change));
        self.gates.follow(step, &self.pools);
        self.pools.follow(step);
        wrong
    }

    /// Keeps the state of an order's leg for the checks of reads. Other invariants check whether the change is right.
    fn follow_leg(&mut self, change: &LegChange) {
        let id = change.booking();
        match (change, self.bookings.get_mut(&id)) {
            (LegChange::Held(view) | LegChange::Exchanged(view), _) => {
                drop(self.bookings.insert(id, Booking::of(view)))
            }
            (LegChange::Sold(_), Some(leg)) => leg.status = BookingStatus::Confirmed,
            (LegChange::Returned(_), Some(leg)) => leg.status = BookingStatus::Released,
            (LegChange::Cancelled(_, lines), Some(leg)) => leg.cancel(lines),
            _ => {}
        }
    }

    /// Checks the reply to a rebooking: whether there was room, and whether the new lines are the requested ones.
    fn check_rebooking(&mut self, booking: BookingId, lines: &[LineRequest], step: &Step) -> Option<String> {
        match &step.reply.outcome {
            Outcome::Refused(refusal) if refusal.code == RefusalCode::SoldOut => {
                let fits =
                    self.pools.fits_instead(booking, lines) == Some(true) && !self.pools.is_refused_by_limit(step);
                fits.then(|| "a rebooking was refused as sold out although every pool has room".to_owned())
            }
            Outcome::Rebooked { booking: view, .. } => {
                let requested = merged(lines.iter().map(|line| (&line.slot, &line.unit, line.quantity)));
                let given = merged(view.lines.iter().map(|line| (&line.slot, &line.unit, line.quantity)));
                if requested != given || view.status != BookingStatus::Confirmed {
                    let status = view.status;
                    return Some(format!(
                        "a rebooking to {requested:?} was answered with {status:?} {given:?}"
                    ));
                }
                let full = self.pools.fits_instead(booking, lines) == Some(false);
                full.then(|| "a rebooking was granted although a pool had no room".to_owned())
            }
            _ => None,
        }
    }
}

/// Checks that a read shows the state at its index.
fn check_read(evidence: &Evidence<'_>, state: &State, now: Timestamp, read: &Op, verdict: &mut Verdict) {
    let Some(response) = &read.response else { return };
    let at = (read.shard.unwrap_or(0), read.index.unwrap_or(0));
    match (read.op, read.booking()) {
        (OpKind::Read, Some(id)) => {
            verdict.count("reads", 1);
            let known = state.bookings.get(&id);
            let status = known.map(|booking| booking.status);
            let total = known.map(|booking| booking.total);
            // Reads show a confirmed booking as redeemed once visitors were admitted with it. Its stored state stays
            // confirmed.
            let redeemed = status == Some(BookingStatus::Confirmed)
                && response.status == Some(BookingStatus::Redeemed)
                && state.gates.is_used(id, &[]);
            if (response.status != status && !redeemed)
                || (response.total.is_some() && response.total.as_ref().map(|total| total.amount) != total)
            {
                let text = format!(
                    "{} read booking {id} as {:?} for {:?} at {}:{}; there it was {status:?} for {total:?}",
                    read.client, response.status, response.total, at.0, at.1
                );
                verdict.add(Finding::new(text).line(read.line).entry(at.0, at.1).booking(id));
            }
        }
        (OpKind::Availability, _) => {
            let venue = read.request.venue.as_ref().and_then(|slug| evidence.venues.get(slug));
            for slot in venue.into_iter().flat_map(|_| &response.slots) {
                let venue = venue.copied().unwrap_or(VenueNo(0));
                verdict.count("slots seen", 1);
                let vacancies = state.pools.vacancies(venue, &slot.id, now);
                if vacancies != Some(i64::from(slot.vacancies)) {
                    let text = format!(
                        "{} saw {} vacancies in {} at {}:{}; there it had {vacancies:?}",
                        read.client, slot.vacancies, slot.id, at.0, at.1
                    );
                    verdict.add(
                        Finding::new(text)
                            .line(read.line)
                            .entry(at.0, at.1)
                            .about(Entity::Slot(venue, slot.id.clone())),
                    );
                }
            }
        }
        _ => {}
    }
}

/// Checks that each response is the reply that the log has under its key.
fn check_answers(evidence: &Evidence<'_>, verdict: &mut Verdict) {
    for op in &evidence.saved.operations {
        let (Some(response), Some(_), false) = (&op.response, op.index, op.op.is_read()) else {
            continue;
        };
        let Some((shard, step)) = evidence.first_step(op) else {
            continue;
        };
        if op.code() == "idempotency_key_reused" {
            continue;
        }
        verdict.count("answers", 1);
        if let Some(field) = difference(response, &step.reply.outcome) {
            let logged = OpResponse::of_outcome(&step.reply.outcome);
            let text = format!(
                "{} of {}: the field {field} of the response differs from the log: {response:?} and {logged:?}",
                op.op, op.client
            );
            verdict.add(
                Finding::new(text)
                    .line(op.line)
                    .line(step.line)
                    .entry(shard, step.index)
                    .key(op.command_key()),
            );
        }
        if op.request.booking.is_some() && op.request.booking != step.named_booking() {
            let text = format!("{} of {} names a different booking than the log", op.op, op.client);
            verdict.add(Finding::new(text).line(op.line).line(step.line));
        }
    }
}

/// The first field in which a response differs from the reply in the log.
fn difference(response: &OpResponse, logged: &Outcome) -> Option<&'static str> {
    let wrong = |fields: &[(&'static str, bool)]| fields.iter().find(|(_, same)| !same).map(|(field, _)| *field);
    let (view, difference) = match logged {
        Outcome::Booking(view) => (Some(view), None),
        Outcome::Rebooked { booking, difference } => (Some(booking), Some(*difference)),
        _ => (None, None),
    };
    let Some(view) = view else {
        let (code, admission) = match logged {
            Outcome::Refused(refusal) => (Some(refusal.code.as_str()), None),
            Outcome::Admission(view) => (None, Some(AdmissionResult::from(view.verdict))),
            _ => (None, None),
        };
        return wrong(&[
            ("code", response.code.as_deref() == code),
            ("admission", response.admission == admission),
            ("id", response.id.is_none()),
            ("status", response.status.is_none()),
            ("tickets", response.tickets.is_empty()),
        ]);
    };
    let same_money = |response: &Option<Money>, amount: i64| {
        let response = response.as_ref().map(|money| (money.amount, money.currency.as_str()));
        response == Some((amount, view.currency.as_str()))
    };
    let same_line = |(response, logged): (&ResponseLine, &LineView)| {
        (&response.slot, &response.unit, response.quantity) == (&logged.slot, &logged.unit, logged.quantity)
            && response.cancelled == logged.cancelled
            && same_money(&response.total, logged.total)
    };
    let tickets = view.tickets.iter().map(|ticket| ticket.id);
    wrong(&[
        ("code", response.code.is_none()),
        ("id", response.id == Some(view.id)),
        (
            "reference",
            response.reference.as_deref() == Some(view.reference.as_str()),
        ),
        ("status", response.status == Some(view.status)),
        ("total", same_money(&response.total, view.total)),
        (
            "difference",
            response.difference.as_ref().map(|response| response.amount) == difference,
        ),
        (
            "lines",
            response.lines.len() == view.lines.len() && response.lines.iter().zip(&view.lines).all(same_line),
        ),
        ("tickets", response.tickets.iter().map(|ticket| ticket.id).eq(tickets)),
    ])
}

/// Checks that every booking in the logs was requested.
fn check_origins(evidence: &Evidence<'_>, verdict: &mut Verdict) {
    let requested: FxHashSet<CommandKey> = evidence.saved.operations.iter().filter_map(Op::command_key).collect();
    // If the history lacks the key of a request for places, any booking may come from that request.
    let takes = |op: &Op| matches!(op.op, OpKind::Hold | OpKind::Rebook);
    let keyless = |op: &&Op| op.command.is_none() && takes(op) && op.outcome != OpOutcome::Fail;
    if evidence.saved.operations.iter().any(|op| keyless(&op)) {
        return;
    }
    for (shard, step) in evidence.steps() {
        let (Operation::Hold(_) | Operation::HoldWith(..) | Operation::Rebook { .. }, Some(view), Some(key)) =
            (&step.command.operation, step.booking_after(), step.command.key)
        else {
            continue;
        };
        if !requested.contains(&key) {
            let text = format!(
                "booking {} took places at {shard}:{} without any request for it in the history",
                view.id, step.index
            );
            verdict.add(
                Finding::new(text)
                    .line(step.line)
                    .entry(shard, step.index)
                    .booking(view.id),
            );
        }
    }
}

/// Checks that a read of a booking is at least as new as all responses before it was sent.
fn check_reads_are_new(evidence: &Evidence<'_>, verdict: &mut Verdict) {
    for_each_in_real_time_order(&evidence.saved.operations, |op, newest| {
        let (OpKind::Read, Some((highest, earlier)), Some(shard), Some(index)) = (op.op, newest, op.shard, op.index)
        else {
            return;
        };
        let stale = op.response.as_ref().is_some_and(|response| response.stale);
        if index < highest && !stale {
            let text = format!(
                "a stale read: {} read {shard}:{index} after {} of {} had returned {shard}:{highest}",
                op.client, earlier.op, earlier.client
            );
            let finding = Finding::new(text).line(earlier.line).line(op.line);
            verdict.add(match op.booking() {
                Some(booking) => finding.booking(booking),
                None => finding,
            });
        }
    });
}
