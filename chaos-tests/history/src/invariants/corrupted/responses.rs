//! Corrupts responses and the replicas' final states, as stale reads, lost writes and a faulty rate limiter would. The
//! tests in `corrupted.rs` check that the invariants detect each corruption.

use rotunda_booking::outcome::BookingStatus;

use super::{Corruption, Evidence, SavedHistory, SplitMix64, corruption, has_unique_key, op};
use crate::lines::{Healing, Op, OpKind, OpOutcome};
use crate::messages::{Money, OpResponse};

pub(super) const CORRUPTIONS: &[Corruption] = &[
    corruption(
        "a replayed response has other bytes",
        "I2",
        replayed_response_has_other_bytes,
    ),
    corruption(
        "neither of two responses is marked as a replay",
        "I2",
        neither_answer_is_marked_as_replay,
    ),
    corruption("an acknowledged request is not in the log", "I3", request_not_in_log),
    corruption("a response has a wrong index", "I3", wrong_index),
    corruption("one replica lacks a booking", "I3", replica_lacks_booking),
    corruption(
        "a released booking is held in a final state",
        "I3",
        released_booking_is_held,
    ),
    corruption("a slot has too few sold places", "I4", too_few_sold_places),
    corruption("a slot has too many sold places", "I4", too_many_sold_places),
    corruption("a response shows a wrong total", "I7", wrong_total),
    corruption("a replica has a wrong total", "I7", replica_has_wrong_total),
    corruption(
        "a slot has sold places that are not in the ledger",
        "I7",
        too_many_sold_places,
    ),
    corruption(
        "a response differs from the log",
        "I9 by index",
        response_differs_from_log,
    ),
    corruption(
        "the log has a booking that was never requested",
        "I9 by index",
        effect_without_request,
    ),
    corruption(
        "a read returns an old index after a newer response",
        "I9 by index",
        stale_read,
    ),
    corruption(
        "a read shows a state that did not exist at its index",
        "I9 by index",
        read_of_wrong_state,
    ),
    corruption(
        "a read shows vacancies that do not exist",
        "I9 by index",
        wrong_vacancies,
    ),
    corruption(
        "a read returns an old state with a new index",
        "I9 black box",
        old_state_with_new_index,
    ),
    corruption(
        "responses exceed the capacity",
        "I9 black box",
        responses_exceed_capacity,
    ),
    corruption(
        "a response refuses a hold although there are free places",
        "I9 black box",
        hold_refused_with_free_places,
    ),
    corruption(
        "a booking is confirmed and released",
        "I9 black box",
        confirmed_and_released,
    ),
    corruption("a client's reads go back to an older index", "I10", non_monotonic_read),
    corruption("a client does not read its own write", "I10", own_write_not_read),
    corruption(
        "a booking returns to an earlier state for the same client",
        "I10",
        booking_state_goes_back,
    ),
    corruption("the cluster heals too late", "I12", healed_late),
    corruption("the cluster never heals", "I12", never_healed),
    corruption("a rejected request took effect", "I13", refused_with_effect),
];

fn is_write(op: &Op) -> bool {
    // Uploads of scans have no key, so only the index connects them with the log. The corruptions below need operations
    // with a key.
    !op.op.is_read() && op.outcome == OpOutcome::Ok && op.index.is_some() && op.command.is_some()
}

/// Positions of two successful commands with the same key. The second one was answered with a replay.
fn pair(saved: &SavedHistory, rng: &mut SplitMix64) -> Option<(usize, usize)> {
    let second = op(saved, rng, |op| {
        let same = |other: &&Op| other.command == op.command && other.line != op.line;
        op.replayed && is_write(op) && saved.operations.iter().filter(same).any(is_write)
    })?;
    let again = &saved.operations[second];
    let first = saved
        .operations
        .iter()
        .position(|op| op.command == again.command && is_write(op) && op.line != again.line)?;
    Some((first, second))
}

fn replayed_response_has_other_bytes(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let (_, second) = pair(saved, rng)?;
    saved.operations[second].digest = None;
    Some(())
}

fn neither_answer_is_marked_as_replay(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let (first, second) = pair(saved, rng)?;
    saved.operations[first].replayed = false;
    saved.operations[second].replayed = false;
    Some(())
}

fn request_not_in_log(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = op(saved, rng, |op| is_write(op) && has_unique_key(saved, op))?;
    saved.operations[number].command.as_mut()?.0[0] ^= 1;
    Some(())
}

fn wrong_index(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = op(saved, rng, is_write)?;
    *saved.operations[number].index.as_mut()? += 1;
    Some(())
}

/// Position of an acknowledged operation of this kind. No operation on its booking has an unknown outcome: the booking
/// could then be in any state, and the corruption would be no violation.
fn acknowledged_operation(saved: &SavedHistory, rng: &mut SplitMix64, kind: OpKind) -> Option<usize> {
    op(saved, rng, |op| {
        let about = |other: &&Op| other.request.booking == op.booking();
        let mut others = saved.operations.iter().filter(about);
        op.op == kind && is_write(op) && others.all(|other| other.outcome != OpOutcome::Unknown)
    })
}

fn replica_lacks_booking(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = acknowledged_operation(saved, rng, OpKind::Hold)?;
    let booking = saved.operations[number].booking()?;
    saved
        .final_bookings
        .retain(|line| line.node != 2 || line.booking != booking);
    Some(())
}

fn released_booking_is_held(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = acknowledged_operation(saved, rng, OpKind::Release)?;
    let booking = saved.operations[number].booking()?;
    let mut lines = saved.final_bookings.iter_mut();
    lines.find(|line| line.node == 3 && line.booking == booking)?.status = Some(BookingStatus::Held);
    Some(())
}

fn too_few_sold_places(_: &Evidence<'_>, saved: &mut SavedHistory, _: &mut SplitMix64) -> Option<()> {
    let mut slots = saved.final_slots.iter_mut();
    slots.find(|slot| slot.confirmed > 0)?.confirmed -= 1;
    Some(())
}

fn too_many_sold_places(_: &Evidence<'_>, saved: &mut SavedHistory, _: &mut SplitMix64) -> Option<()> {
    let mut slots = saved.final_slots.iter_mut();
    slots.find(|slot| slot.confirmed > 0)?.confirmed += 1;
    Some(())
}

fn wrong_total(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = op(saved, rng, |op| op.op == OpKind::Confirm && is_write(op))?;
    increase_total(saved.operations[number].response.as_mut()?)
}

fn increase_total(response: &mut OpResponse) -> Option<()> {
    let Money { amount, .. } = response.total.as_mut()?;
    *amount += 1;
    Some(())
}

fn replica_has_wrong_total(_: &Evidence<'_>, saved: &mut SavedHistory, _: &mut SplitMix64) -> Option<()> {
    let mut lines = saved.final_bookings.iter_mut();
    lines.find(|line| line.status == Some(BookingStatus::Confirmed))?.total += 1;
    Some(())
}

fn response_differs_from_log(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = op(saved, rng, |op| op.op == OpKind::Hold && is_write(op))?;
    increase_total(saved.operations[number].response.as_mut()?)
}

fn effect_without_request(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = op(saved, rng, |op| op.op == OpKind::Hold && is_write(op))?;
    let command = saved.operations[number].command;
    saved.operations.retain(|op| op.command != command);
    Some(())
}

/// Positions of a read and of the hold that created its booking. The booking was confirmed or released between the hold
/// and the read; if `own` is set, by the client that reads it.
fn read_after_change(saved: &SavedHistory, rng: &mut SplitMix64, own: bool) -> Option<(usize, usize)> {
    let mut found = Vec::new();
    for (number, read) in saved
        .operations
        .iter()
        .enumerate()
        .filter(|(_, op)| op.op == OpKind::Read)
    {
        let Some(booking) = read.booking().filter(|_| read.outcome == OpOutcome::Ok) else {
            continue;
        };
        let changed = saved.operations.iter().any(|op| {
            matches!(op.op, OpKind::Confirm | OpKind::Release)
                && is_write(op)
                && op.request.booking == Some(booking)
                && op.returned_ns < read.invoked_ns
                && !op.replayed
                && (!own || op.client == read.client)
        });
        let held = |op: &Op| op.op == OpKind::Hold && is_write(op) && op.booking() == Some(booking) && !op.replayed;
        let held = saved.operations.iter().position(held);
        found.extend(held.filter(|_| changed).map(|held| (number, held)));
    }
    rng.pick(&found).copied()
}

/// Makes a read show the booking as its hold left it. Returns the positions of the read and the hold.
fn show_state_of_hold(saved: &mut SavedHistory, rng: &mut SplitMix64, own: bool) -> Option<(usize, usize)> {
    let (read, held) = read_after_change(saved, rng, own)?;
    saved.operations[read].response = saved.operations[held].response.clone();
    Some((read, held))
}

/// As [`show_state_of_hold`], but the read also shows the hold's log index.
fn show_state_and_index_of_hold(saved: &mut SavedHistory, rng: &mut SplitMix64, own: bool) -> Option<()> {
    let (read, held) = show_state_of_hold(saved, rng, own)?;
    saved.operations[read].index = saved.operations[held].index;
    Some(())
}

fn stale_read(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    show_state_and_index_of_hold(saved, rng, false)
}

fn own_write_not_read(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    show_state_and_index_of_hold(saved, rng, true)
}

/// Makes a read show an old state, together with the read's own, newer log index.
fn old_state_with_new_index(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    show_state_of_hold(saved, rng, false).map(drop)
}

fn booking_state_goes_back(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    show_state_of_hold(saved, rng, true).map(drop)
}

fn read_of_wrong_state(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = op(saved, rng, |op| op.op == OpKind::Read && op.outcome == OpOutcome::Ok)?;
    saved.operations[number].response.as_mut()?.status = Some(BookingStatus::Cancelled);
    Some(())
}

fn wrong_vacancies(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = op(saved, rng, |op| {
        op.op == OpKind::Availability && op.outcome == OpOutcome::Ok
    })?;
    saved.operations[number].response.as_mut()?.slots.first_mut()?.vacancies += 1;
    Some(())
}

/// A hold that was refused as sold out is reported as successful.
fn responses_exceed_capacity(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = op(saved, rng, |op| {
        op.code() == "sold_out" && op.shard == Some(1) && op.request.lines.len() == 1
    })?;
    let command = saved.operations[number].command;
    let granted = op(saved, rng, |op| {
        op.op == OpKind::Hold && is_write(op) && op.shard == Some(1)
    })?;
    let mut response = saved.operations[granted].response.clone()?;
    response.id.as_mut()?.seq = 1 << 40;
    // No slot has more than 14 places, so 15 cannot fit, even if all other holds have expired.
    for op in saved
        .operations
        .iter_mut()
        .filter(|op| op.command == command && op.code() == "sold_out")
    {
        op.request.lines[0].quantity = 15;
        (op.outcome, op.response) = (OpOutcome::Ok, Some(response.clone()));
    }
    Some(())
}

/// The first hold in shard 1 is reported as sold out, although all places were still free.
fn hold_refused_with_free_places(_: &Evidence<'_>, saved: &mut SavedHistory, _: &mut SplitMix64) -> Option<()> {
    let first = saved
        .operations
        .iter()
        .filter(|op| op.op == OpKind::Hold && op.shard == Some(1) && op.request.lines.len() == 1)
        .min_by_key(|op| op.returned_ns)?;
    let (command, booking) = (first.command, first.booking());
    saved
        .operations
        .retain(|op| op.request.booking.is_none() || op.request.booking != booking);
    let same = |op: &&mut Op| op.command == command && op.code() != "idempotency_key_reused";
    for op in saved.operations.iter_mut().filter(same) {
        op.outcome = OpOutcome::Fail;
        op.response = Some(OpResponse {
            code: Some("sold_out".to_owned()),
            ..OpResponse::default()
        });
    }
    Some(())
}

fn confirmed_and_released(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = op(saved, rng, |op| {
        op.op == OpKind::Release && op.code() == "already_confirmed"
    })?;
    let command = saved.operations[number].command;
    for op in saved.operations.iter_mut().filter(|op| op.command == command) {
        op.outcome = OpOutcome::Ok;
        op.response = Some(OpResponse {
            id: op.request.booking,
            status: Some(BookingStatus::Released),
            ..OpResponse::default()
        });
    }
    Some(())
}

/// Gives a read an older log index than an earlier response to the same client had.
fn non_monotonic_read(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let second = op(saved, rng, |op| {
        let before = |other: &&Op| {
            (&other.client, other.shard) == (&op.client, op.shard)
                && other.returned_ns < op.invoked_ns
                && other.index < op.index
                && other.index.is_some()
        };
        op.op.is_read() && op.outcome == OpOutcome::Ok && saved.operations.iter().any(|other| before(&other))
    })?;
    saved.operations[second].index = Some(1);
    Some(())
}

fn healed_late(_: &Evidence<'_>, saved: &mut SavedHistory, _: &mut SplitMix64) -> Option<()> {
    let mut heals = saved.heals.iter_mut();
    // The limit for healing is 15 seconds.
    heals.find(|heal| heal.phase == Healing::Served)?.at_ns += 16_000_000_000;
    Some(())
}

fn never_healed(_: &Evidence<'_>, saved: &mut SavedHistory, _: &mut SplitMix64) -> Option<()> {
    saved.heals.retain(|heal| heal.phase == Healing::Begin);
    Some(())
}

fn refused_with_effect(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let number = op(saved, rng, |op| is_write(op) && has_unique_key(saved, op))?;
    let op = &mut saved.operations[number];
    (op.shard, op.index, op.status) = (None, None, Some(429));
    (op.outcome, op.response) = (OpOutcome::Fail, None);
    Some(())
}
