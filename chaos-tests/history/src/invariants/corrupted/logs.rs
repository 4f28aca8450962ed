//! Corrupts logs, replies and state hashes, as a node would with a bug in its rules, storage or consensus. The tests in
//! `corrupted.rs` check that the invariants detect each corruption.

use rotunda_booking::command::{Entry, Operation};
use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome, Refusal, RefusalCode, Reply};

use super::{
    Corruption, Evidence, SavedHistory, SplitMix64, Step, change_booking, corruption, edit, priced_lines,
    replace_reply, step,
};
use crate::text::Digest;

pub(super) const CORRUPTIONS: &[Corruption] = &[
    corruption("overbooked: a hold succeeds in a full slot", "I1", hold_in_full_slot),
    corruption("a hold succeeds in a full slot", "I9 by index", hold_in_full_slot),
    corruption("a replayed hold takes places again", "I2", replay_takes_again),
    corruption(
        "a reused key is accepted for another request",
        "I2",
        reused_key_is_served,
    ),
    corruption("a replayed reply differs from the first", "I2", replayed_reply_differs),
    corruption("an acknowledged hold is missing in the log", "I3", hold_missing_in_log),
    corruption("an expired hold is confirmed", "I4", expired_and_confirmed),
    corruption("an expired hold is confirmed", "I9 by index", expired_and_confirmed),
    corruption(
        "a hold is released twice, which returns its places twice",
        "I4",
        released_twice,
    ),
    corruption("a booking id is issued twice", "I4", id_issued_twice),
    corruption("a hold expires early", "I5", early_expiry),
    corruption("an expiry leaves out holds that are due", "I5", incomplete_expiry),
    corruption("a new hold has already expired", "I5", hold_already_expired),
    corruption("a price differs from the catalogue", "I7", wrong_price),
    corruption("the total is not the sum of the lines", "I7", wrong_sum),
    corruption("a confirmation issues too few tickets", "I7", too_few_tickets),
    corruption("a serial number is wrong", "I7", serial_given_twice),
    corruption("two entries have the same index", "I8", index_reuse),
    corruption("two entries are swapped", "I8", swapped_order),
    corruption("an entry is missing", "I8", missing_entry),
    corruption("the log ends before the applied index", "I8", log_ends_early),
    corruption("a term is lower than the one before", "I8", term_decreases),
    corruption("one replica has a different log", "I8", one_log_differs),
    corruption(
        "a hold is refused although there are free places",
        "I9 by index",
        refused_with_free_places,
    ),
    corruption("one replica has a different state hash", "I11", one_hash_differs),
    corruption(
        "all replicas have a state that does not follow from the log",
        "I11",
        all_hashes_differ,
    ),
];

/// True if the step (a logged command with its reply) is a hold that was refused with `code`, or that succeeded if
/// `code` is `None`.
fn is_hold(step: &Step, code: Option<RefusalCode>) -> bool {
    let (Operation::Hold(_) | Operation::HoldWith(..)) = &step.command.operation else {
        return false;
    };
    match (&step.reply.outcome, code) {
        (Outcome::Refused(refusal), Some(code)) => !step.reply.replayed && refusal.code == code,
        (Outcome::Booking(_), None) => !step.reply.replayed,
        _ => false,
    }
}

/// The booking that a refused hold would have created.
fn created_booking(evidence: &Evidence<'_>, step: &Step, seq: u64) -> Option<BookingView> {
    let (Operation::Hold(request) | Operation::HoldWith(request, _)) = &step.command.operation else {
        return None;
    };
    let granted = |other: &&Step| is_hold(other, None) && other.command.venue == step.command.venue;
    let (_, template) = evidence.steps().find(|(_, step)| granted(step))?;
    let Outcome::Booking(template) = &template.reply.outcome else {
        return None;
    };
    let lines = priced_lines(&request.lines);
    Some(BookingView {
        id: BookingId {
            venue: step.command.venue,
            seq,
            secret: request.secret,
        },
        total: lines.iter().map(|line| line.total).sum(),
        lines,
        created_at: step.now,
        expires_at: Some(step.now.plus_minutes(1)),
        ..template.clone()
    })
}

/// A booking number that no booking in the logs has.
const UNUSED: u64 = 1 << 40;

fn hold_in_full_slot(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let found = step(evidence, rng, |step| is_hold(step, Some(RefusalCode::SoldOut)))?;
    replace_reply(
        saved,
        found,
        Outcome::Booking(created_booking(evidence, found.1, UNUSED)?),
    )
}

fn replay_takes_again(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let again = |step: &Step| {
        step.reply.replayed
            && matches!(step.command.operation, Operation::Hold(_) | Operation::HoldWith(..))
            && matches!(step.reply.outcome, Outcome::Booking(_))
    };
    let found = step(evidence, rng, again)?;
    replace_reply(
        saved,
        found,
        Outcome::Booking(created_booking(evidence, found.1, UNUSED)?),
    )
}

fn reused_key_is_served(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let found = step(evidence, rng, |step| {
        is_hold(step, Some(RefusalCode::IdempotencyKeyReused))
    })?;
    replace_reply(
        saved,
        found,
        Outcome::Booking(created_booking(evidence, found.1, UNUSED)?),
    )
}

fn replayed_reply_differs(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let booked = |step: &Step| step.reply.replayed && matches!(step.reply.outcome, Outcome::Booking(_));
    let (shard, step, position) = step(evidence, rng, booked)?;
    edit(saved, shard, step.index, |_, replies| {
        if let Outcome::Booking(view) = &mut replies[position].outcome {
            view.reference.push('X');
        }
    })
}

fn hold_missing_in_log(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let acknowledged = |step: &Step| {
        let operations = saved
            .operations
            .iter()
            .filter(|op| op.command_key() == step.command.key);
        is_hold(step, None) && operations.filter(|op| op.index.is_some()).count() == 1
    };
    let (shard, step, position) = step(evidence, rng, acknowledged)?;
    edit(saved, shard, step.index, |entry, replies| {
        entry.commands.remove(position);
        replies.remove(position);
    })
}

fn expired_and_confirmed(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let late = |step: &Step| {
        let expired =
            matches!(&step.reply.outcome, Outcome::Refused(refusal) if refusal.code == RefusalCode::HoldExpired);
        expired && !step.reply.replayed && matches!(step.command.operation, Operation::Confirm { .. })
    };
    let found = step(evidence, rng, late)?;
    let outcome = booked_as(evidence, found.1.booking()?, BookingStatus::Confirmed)?;
    replace_reply(saved, found, outcome)
}

fn released_twice(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let again = |step: &Step| {
        let ended = matches!(&step.reply.outcome, Outcome::Refused(refusal)
            if matches!(refusal.code, RefusalCode::AlreadyReleased | RefusalCode::HoldExpired));
        ended && !step.reply.replayed && matches!(step.command.operation, Operation::Release { .. })
    };
    let found = step(evidence, rng, again)?;
    let outcome = booked_as(evidence, found.1.booking()?, BookingStatus::Released)?;
    replace_reply(saved, found, outcome)
}

/// A booking as its hold created it, but in another state.
fn booked_as(evidence: &Evidence<'_>, booking: BookingId, status: BookingStatus) -> Option<Outcome> {
    let held = |step: &Step| is_hold(step, None) && step.booking() == Some(booking);
    let (_, step) = evidence.steps().find(|(_, step)| held(step))?;
    match &step.reply.outcome {
        Outcome::Booking(view) => Some(Outcome::Booking(BookingView { status, ..view.clone() })),
        _ => None,
    }
}

fn id_issued_twice(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let (shard, held, position) = step(evidence, rng, |step| is_hold(step, None))?;
    let other = |step: &Step| is_hold(step, None) && step.booking() != held.booking();
    let steps = &evidence.shards.get(&shard)?.steps;
    let other = steps.iter().find(|step| other(step))?.booking()?;
    edit(saved, shard, held.index, |_, replies| {
        if let Outcome::Booking(view) = &mut replies[position].outcome {
            view.id = other;
        }
    })
}

fn change_expired_count(
    evidence: &Evidence<'_>,
    saved: &mut SavedHistory,
    rng: &mut SplitMix64,
    change: fn(&mut u32),
) -> Option<()> {
    let (shard, step, position) = step(evidence, rng, |step| !step.expired.is_empty())?;
    edit(saved, shard, step.index, |_, replies| {
        if let Outcome::Expired { count, .. } = &mut replies[position].outcome {
            change(count);
        }
    })
}

fn early_expiry(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_expired_count(evidence, saved, rng, |count| *count += 2)
}

fn incomplete_expiry(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_expired_count(evidence, saved, rng, |count| *count = 0)
}

fn is_successful_hold(step: &Step) -> bool {
    is_hold(step, None)
}

fn is_successful_confirmation(step: &Step) -> bool {
    matches!(step.command.operation, Operation::Confirm { .. }) && step.effect().is_some()
}

fn hold_already_expired(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_booking(evidence, saved, rng, is_successful_hold, |view, _| {
        view.expires_at = Some(view.created_at)
    })
}

fn wrong_price(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_booking(evidence, saved, rng, is_successful_hold, |view, _| {
        view.lines[0].unit_price += 1
    })
}

fn wrong_sum(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_booking(evidence, saved, rng, is_successful_confirmation, |view, _| {
        view.total += 100
    })
}

fn too_few_tickets(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_booking(evidence, saved, rng, is_successful_confirmation, |view, _| {
        view.tickets.pop();
    })
}

fn serial_given_twice(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_booking(evidence, saved, rng, is_successful_confirmation, |view, _| {
        view.tickets[0].serial += 1
    })
}

fn index_reuse(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let (shard, held, _) = step(evidence, rng, is_successful_hold)?;
    let line = |index| move |line: &&crate::lines::LogLine| (line.shard, line.index) == (shard, index);
    let other = saved.entries.iter().find(line(held.index + 1))?.clone();
    let mut duplicate = saved.entries.iter().find(line(held.index))?.clone();
    (duplicate.payload, duplicate.replies, duplicate.line) = (other.payload, other.replies, saved.lines + 1);
    saved.entries.push(duplicate);
    Some(())
}

/// Swaps two entries with one command each, and the responses to them. The log then agrees with all responses, but its
/// order contradicts real time: the first command has a higher index than the second, which was sent after the response
/// to the first.
fn swapped_order(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let has_own_entry = |step: &Step, steps: &[Step]| {
        let operations = saved
            .operations
            .iter()
            .filter(|op| op.command_key() == step.command.key);
        is_hold(step, None)
            && steps.iter().filter(|other| other.index == step.index).count() == 1
            && operations.filter(|op| !op.replayed && op.index.is_some()).count() == 1
    };
    let mut pairs = Vec::new();
    for (id, shard) in &evidence.shards {
        let candidates: Vec<&Step> = shard
            .steps
            .iter()
            .filter(|step| has_own_entry(step, &shard.steps))
            .collect();
        pairs.extend(candidates.windows(2).map(|pair| (*id, pair[0], pair[1])));
    }
    let op = |step: &Step| {
        let mut positions =
            (0..saved.operations.len()).filter(|n| saved.operations[*n].command_key() == step.command.key);
        positions.next()
    };
    pairs.retain(|(_, first, second)| match (op(first), op(second)) {
        (Some(first), Some(second)) => saved.operations[first].returned_ns < saved.operations[second].invoked_ns,
        _ => false,
    });
    let (shard, first, second) = *rng.pick(&pairs)?;
    let (first_op, second_op) = (op(first)?, op(second)?);
    let position = |index| {
        saved
            .entries
            .iter()
            .position(|line| (line.shard, line.index) == (shard, index))
    };
    let (a, b) = (position(first.index)?, position(second.index)?);
    let payload = saved.entries[a].payload.clone();
    saved.entries[a].payload = saved.entries[b].payload.clone();
    saved.entries[b].payload = payload;
    let replies = saved.entries[a].replies.clone();
    saved.entries[a].replies = saved.entries[b].replies.clone();
    saved.entries[b].replies = replies;
    for index in [first.index, second.index] {
        edit(saved, shard, index, |_, replies| {
            replies.iter_mut().for_each(|reply| reply.index = index)
        })?;
    }
    saved.operations[first_op].index = Some(second.index);
    saved.operations[second_op].index = Some(first.index);
    Some(())
}

fn missing_entry(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let (shard, step, _) = step(evidence, rng, is_successful_hold)?;
    saved
        .entries
        .retain(|line| (line.shard, line.index) != (shard, step.index));
    Some(())
}

fn log_ends_early(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let hash = *rng.pick(&saved.hashes)?;
    saved
        .entries
        .retain(|line| line.shard != hash.shard || line.index < hash.index);
    Some(())
}

fn term_decreases(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let (shard, step, _) = step(evidence, rng, is_successful_hold)?;
    let index = step.index;
    let mut lines = saved.entries.iter_mut();
    lines.find(|line| (line.shard, line.index) == (shard, index))?.term = 0;
    Some(())
}

fn one_log_differs(_: &Evidence<'_>, saved: &mut SavedHistory, _: &mut SplitMix64) -> Option<()> {
    saved.logs.last_mut()?.digest = Digest([7; 16]);
    Some(())
}

/// Adds a hold to the last entry of a log. It is refused as sold out, although the slot has free places.
fn refused_with_free_places(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let (shard, template, _) = step(evidence, rng, is_successful_hold)?;
    let last = evidence.shards.get(&shard)?.steps.last()?;
    let mut command = template.command.clone();
    command.key = None;
    let (Operation::Hold(request) | Operation::HoldWith(request, _)) = &mut command.operation else {
        return None;
    };
    request.lines.truncate(1);
    let slot = saved
        .final_slots
        .iter()
        .filter(|slot| slot.shard == shard && slot.node == 1 && slot.slot.product == "general");
    let empty = slot.max_by_key(|slot| slot.capacity - slot.held - slot.confirmed)?;
    let has_free_places = empty.held + empty.confirmed < empty.capacity;
    request.lines[0].slot = empty.slot.clone();
    request.lines[0].unit = "adult".to_owned();
    request.lines[0].quantity = 1;
    // The venues of shards with even numbers have small buildings. These may be full, so that a hold is refused
    // although the slot has free places.
    if !has_free_places || shard.is_multiple_of(2) {
        return None;
    }
    let index = last.index;
    edit(saved, shard, index, |entry: &mut Entry, replies| {
        entry.commands.push(command);
        replies.push(Reply {
            index,
            replayed: false,
            outcome: Outcome::Refused(Refusal::new(RefusalCode::SoldOut, "")),
        });
    })
}

fn one_hash_differs(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = usize::try_from(rng.below(saved.hashes.len() as u64)).ok()?;
    saved.hashes.get_mut(number)?.hash = Digest([7; 16]);
    Some(())
}

fn all_hashes_differ(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let line = *rng.pick(&saved.hashes)?;
    let same = saved
        .hashes
        .iter_mut()
        .filter(|other| (other.shard, other.index) == (line.shard, line.index));
    same.for_each(|other| other.hash = Digest([7; 16]));
    Some(())
}
