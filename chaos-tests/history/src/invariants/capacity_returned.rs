//! Invariant I4: when a booking expires or is released or cancelled, its places become available exactly once; and no
//! booking is both confirmed and expired.
//!
//! A state machine follows each booking: `held` becomes `confirmed`, `expired` or `released`; `confirmed` becomes
//! `cancelled`, line by line or as a whole. Rebooking returns all remaining places and takes the new ones. At the end
//! the slots of every replica are compared with the places that [`Pools`] counts from the log. This reveals places that
//! were returned twice or never.

use std::collections::BTreeSet;

use rotunda_booking::command::Operation;
use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome};
use rustc_hash::FxHashMap;

use super::Invariant;
use super::evidence::{Evidence, Shard, Step};
use super::leg_changes::LegChange;
use super::pools::Pools;
use super::prices::live_totals;
use super::verdict::{Entity, Finding, Verdict};

pub(super) struct CapacityReturned;

impl Invariant for CapacityReturned {
    fn id(&self) -> &'static str {
        "I4"
    }

    fn promise(&self) -> &'static str {
        "places are returned exactly once; no booking is both confirmed and expired"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        for (id, shard) in &evidence.shards {
            let mut states = FxHashMap::default();
            for step in &shard.steps {
                follow(*id, step, &mut states, &mut verdict);
            }
            verdict.count("bookings", states.len() as u64);
            if shard.incomplete.is_none() {
                check_slots(evidence, *id, shard, &mut verdict);
            }
        }
        verdict
    }
}

/// A booking in the state machine.
struct State {
    status: BookingStatus,
    /// Slot lines and goods that are not cancelled.
    live: BTreeSet<u16>,
}

impl State {
    fn of(status: BookingStatus, view: &BookingView) -> Self {
        State {
            status,
            live: live_totals(view).map(|(number, _)| number).collect(),
        }
    }

    /// Cancels lines, or all if none is given. Returns those that do not exist or were cancelled before.
    fn cancel(&mut self, lines: &[u16]) -> Vec<u16> {
        let missing = lines.iter().filter(|line| !self.live.remove(line)).copied().collect();
        if lines.is_empty() || self.live.is_empty() {
            self.status = BookingStatus::Cancelled;
            self.live.clear();
        }
        missing
    }
}

/// Updates the states of the bookings by what a command did, and reports changes that are not permitted.
fn follow(shard: u64, step: &Step, states: &mut FxHashMap<BookingId, State>, verdict: &mut Verdict) {
    let Some(outcome) = step.effect() else { return };
    for change in &step.legs {
        follow_leg(shard, step, change, states, verdict);
    }
    let known = step.named_booking().and_then(|id| states.get(&id));
    let is_cancelled = known.is_some_and(|state| state.status == BookingStatus::Cancelled);
    let mut wrong = |id: BookingId, text: String| {
        let finding = Finding::new(format!("shard {shard} at index {}: {text}", step.index));
        verdict.add(finding.line(step.line).entry(shard, step.index).booking(id));
    };
    let mut change = |id: BookingId, from: BookingStatus, to: BookingStatus, done: &str| match states.get_mut(&id) {
        Some(state) if state.status == from => state.status = to,
        Some(state) => wrong(
            id,
            format!("booking {id} was {done} although it was {:?}", state.status),
        ),
        None => wrong(id, format!("booking {id} was {done} without a hold")),
    };
    match (&step.command.operation, outcome) {
        (Operation::Hold(_) | Operation::HoldWith(..), Outcome::Booking(view)) => {
            let known = states.insert(view.id, State::of(BookingStatus::Held, view));
            if known.is_some() {
                wrong(view.id, format!("the booking id {} was issued twice", view.id));
            }
        }
        (Operation::Extend { booking }, Outcome::Booking(_)) => {
            change(*booking, BookingStatus::Held, BookingStatus::Held, "extended");
        }
        (Operation::Confirm { booking, .. }, Outcome::Booking(_)) => {
            change(*booking, BookingStatus::Held, BookingStatus::Confirmed, "confirmed");
        }
        (Operation::Release { booking }, Outcome::Booking(_)) => {
            change(*booking, BookingStatus::Held, BookingStatus::Released, "released");
        }
        (Operation::Cancel { lines, .. }, _) if is_cancelled && step.is_full_refund(lines) => {}
        (Operation::Cancel { booking, lines, .. }, Outcome::Booking(_)) => {
            change(
                *booking,
                BookingStatus::Confirmed,
                BookingStatus::Confirmed,
                "cancelled",
            );
            let missing = states
                .get_mut(booking)
                .map(|state| state.cancel(lines))
                .unwrap_or_default();
            if !missing.is_empty() {
                let text = format!("lines {missing:?} of booking {booking} were cancelled although they did not exist");
                wrong(*booking, text);
            }
        }
        (Operation::Rebook { booking, .. }, Outcome::Rebooked { booking: view, .. }) => {
            change(
                *booking,
                BookingStatus::Confirmed,
                BookingStatus::Confirmed,
                "exchanged",
            );
            states.insert(view.id, State::of(BookingStatus::Confirmed, view));
        }
        (Operation::Expire { .. }, Outcome::Expired { .. }) => {
            for id in &step.expired {
                change(*id, BookingStatus::Held, BookingStatus::Expired, "expired");
            }
        }
        _ => {}
    }
    let Some(view) = step.booking_after() else { return };
    let known = states.get(&view.id);
    let status = known.map(|state| state.status);
    if Some(view.status) != status || step.booking() != Some(view.id) {
        let shown = view.status;
        let text = format!("the response shows booking {} as {shown:?}, not as {status:?}", view.id);
        wrong(view.id, text);
    } else if let Some(known) = known.filter(|known| known.status == BookingStatus::Confirmed) {
        let live = State::of(view.status, view).live;
        if live != known.live {
            let text = format!(
                "the response shows the lines {live:?} of booking {}, not {:?}",
                view.id, known.live
            );
            wrong(view.id, text);
        }
    }
}

/// Updates the state of a leg, which is an order's booking at one venue.
fn follow_leg(
    shard: u64,
    step: &Step,
    change: &LegChange,
    states: &mut FxHashMap<BookingId, State>,
    verdict: &mut Verdict,
) {
    use BookingStatus::{Cancelled, Confirmed, Expired, Held, Released};
    let id = change.booking();
    let known = states.get(&id).map(|state| state.status);
    let (from, to) = match change {
        // A leg whose hold has expired may take its places again, if they are free.
        LegChange::Held(_) => (known.map(|_| Expired), Held),
        LegChange::Extended(_) | LegChange::Pinned(_) => (Some(Held), Held),
        LegChange::Sold(_) => (Some(Held), Confirmed),
        LegChange::Returned(_) => (Some(Held), Released),
        LegChange::Cancelled(_, lines) if known == Some(Cancelled) && step.is_full_refund(lines) => return,
        LegChange::Cancelled(..) | LegChange::Exchanged(_) => (Some(Confirmed), Confirmed),
    };
    if known != from {
        let text = format!(
            "shard {shard} at index {}: the leg {id} became {to:?}, but it was {known:?}",
            step.index
        );
        verdict.add(Finding::new(text).line(step.line).entry(shard, step.index).booking(id));
    }
    match (change, states.get_mut(&id)) {
        (LegChange::Held(view), _) => drop(states.insert(id, State::of(Held, view))),
        (LegChange::Exchanged(view), _) => drop(states.insert(id, State::of(Confirmed, view))),
        (LegChange::Cancelled(_, lines), Some(state)) => drop(state.cancel(lines)),
        (_, Some(state)) => state.status = to,
        (_, None) => {}
    }
}

/// Compares the slots in the replicas' final states with what the log took and returned.
fn check_slots(evidence: &Evidence<'_>, id: u64, shard: &Shard, verdict: &mut Verdict) {
    let mut lines: Vec<_> = evidence
        .saved
        .final_slots
        .iter()
        .filter(|slot| slot.shard == id)
        .collect();
    lines.sort_by_key(|slot| slot.index);
    let mut pools = Pools::default();
    let mut steps = shard.steps.iter().peekable();
    for line in lines {
        while let Some(step) = steps.next_if(|step| step.index <= line.index) {
            pools.follow(step);
        }
        verdict.count("slots read", 1);
        let venue = rotunda_booking::ids::VenueNo(line.venue);
        let counted = pools.slot(venue, &line.slot).map(|slot| (slot.held, slot.confirmed));
        let read = Some((i64::from(line.held), i64::from(line.confirmed)));
        if counted != read {
            let text = format!(
                "node {} has {} held and {} sold in slot {} at {id}:{}; the log says {}",
                line.node,
                line.held,
                line.confirmed,
                line.slot,
                line.index,
                counted.map_or("missing".to_owned(), |(held, sold)| format!(
                    "{held} held and {sold} sold"
                ))
            );
            verdict.add(
                Finding::new(text)
                    .line(line.line)
                    .about(Entity::Slot(venue, line.slot.clone())),
            );
        }
    }
}
