//! Corrupts what happens to a booking after the sale: rebooking, cancellation by line, and admission. The tests in
//! `corrupted.rs` check that the invariants detect each corruption.

use rotunda_booking::admission::{AdmissionView, Direction, Verdict};
use rotunda_booking::command::Operation;
use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome, RefusalCode};

use super::{
    Corruption, Evidence, SavedHistory, SplitMix64, Step, change_booking, corruption, edit, op, priced_lines,
    replace_reply, step,
};
use crate::lines::{Op, OpKind, OpOutcome};
use crate::messages::AdmissionResult;

pub(super) const CORRUPTIONS: &[Corruption] = &[
    corruption(
        "overbooked by rebooking into a full slot",
        "I1",
        rebooked_into_full_slot,
    ),
    corruption("rebooking into a full slot", "I9 by index", rebooked_into_full_slot),
    corruption(
        "an acknowledged rebooking is missing in the log",
        "I3",
        rebooking_missing_in_log,
    ),
    corruption("a cancelled booking is rebooked", "I4", cancelled_booking_rebooked),
    corruption(
        "a line is cancelled twice, which returns its places twice",
        "I4",
        line_cancelled_again,
    ),
    corruption(
        "a cancelled line is shown as valid",
        "I4",
        cancelled_line_shown_as_valid,
    ),
    corruption("rebooking shows a wrong price difference", "I7", other_difference),
    corruption("rebooking issues no tickets", "I7", rebooking_without_tickets),
    corruption(
        "the total still includes a cancelled line",
        "I7",
        total_includes_cancelled_line,
    ),
    corruption("a duplicate scan is accepted", "I6", duplicate_accepted),
    corruption(
        "an uploaded duplicate scan is accepted",
        "I6",
        merged_duplicate_accepted,
    ),
    corruption(
        "the response to an upload differs from the log",
        "I6",
        upload_response_differs,
    ),
    corruption("two responses admit the same ticket", "I6", two_responses_admit),
    corruption("the first scan of a ticket is refused", "I6", first_scan_refused),
    corruption(
        "cancelled although a visitor was admitted",
        "I9 by index",
        cancelled_after_admission,
    ),
    corruption(
        "a response shows a rebooking that exceeds the capacity",
        "I9 black box",
        response_exceeds_capacity,
    ),
];

fn refused(step: &Step, code: RefusalCode) -> bool {
    !step.reply.replayed && matches!(&step.reply.outcome, Outcome::Refused(refusal) if refusal.code == code)
}

/// The booking before a step (a logged command with its reply), according to the log.
fn before<'e>(evidence: &'e Evidence<'_>, shard: u64, step: &Step, booking: BookingId) -> Option<&'e BookingView> {
    let steps = evidence.shards.get(&shard)?.steps.iter();
    let before = steps.take_while(|other| !std::ptr::eq(*other, step));
    before
        .filter_map(Step::booking_after)
        .filter(|view| view.id == booking)
        .last()
}

/// Turns a rebooking that was refused with `code` into a successful one.
fn rebook_despite_refusal(
    evidence: &Evidence<'_>,
    saved: &mut SavedHistory,
    rng: &mut SplitMix64,
    code: RefusalCode,
) -> Option<()> {
    let matches = |step: &Step| matches!(step.command.operation, Operation::Rebook { .. }) && refused(step, code);
    let found = step(evidence, rng, matches)?;
    let Operation::Rebook { booking, lines, .. } = &found.1.command.operation else {
        return None;
    };
    let previous = before(evidence, found.0, found.1, *booking)?;
    let lines = priced_lines(lines);
    let total = lines.iter().map(|line| line.total).sum();
    let outcome = Outcome::Rebooked {
        difference: total - previous.total,
        booking: BookingView {
            status: BookingStatus::Confirmed,
            lines,
            total,
            ..previous.clone()
        },
    };
    replace_reply(saved, found, outcome)
}

fn rebooked_into_full_slot(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    rebook_despite_refusal(evidence, saved, rng, RefusalCode::SoldOut)
}

fn cancelled_booking_rebooked(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    rebook_despite_refusal(evidence, saved, rng, RefusalCode::AlreadyCancelled)
}

fn rebooking_missing_in_log(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let acknowledged = |step: &Step| {
        let operations = saved
            .operations
            .iter()
            .filter(|op| op.command_key() == step.command.key);
        is_rebooking(step) && operations.filter(|op| op.index.is_some()).count() == 1
    };
    let (shard, step, position) = step(evidence, rng, acknowledged)?;
    edit(saved, shard, step.index, |entry, replies| {
        entry.commands.remove(position);
        replies.remove(position);
    })
}

fn is_rebooking(step: &Step) -> bool {
    matches!(step.effect(), Some(Outcome::Rebooked { .. }))
}

/// True if the step cancelled some lines of a booking and left the other lines valid.
fn is_partial_cancellation(step: &Step) -> bool {
    let some = matches!(&step.command.operation, Operation::Cancel { lines, .. } if !lines.is_empty());
    some && step
        .booking_after()
        .is_some_and(|view| view.status == BookingStatus::Confirmed)
}

fn line_cancelled_again(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let again = |step: &Step| {
        matches!(step.command.operation, Operation::Cancel { .. }) && refused(step, RefusalCode::UnknownLine)
    };
    let found = step(evidence, rng, again)?;
    let view = before(evidence, found.0, found.1, found.1.named_booking()?)?.clone();
    replace_reply(saved, found, Outcome::Booking(view))
}

fn cancelled_line_shown_as_valid(
    evidence: &Evidence<'_>,
    saved: &mut SavedHistory,
    rng: &mut SplitMix64,
) -> Option<()> {
    change_booking(evidence, saved, rng, is_partial_cancellation, |view, _| {
        view.lines.iter_mut().for_each(|line| line.cancelled = false)
    })
}

fn total_includes_cancelled_line(
    evidence: &Evidence<'_>,
    saved: &mut SavedHistory,
    rng: &mut SplitMix64,
) -> Option<()> {
    change_booking(evidence, saved, rng, is_partial_cancellation, |view, _| {
        view.total = view.lines.iter().map(|line| line.total).sum()
    })
}

fn other_difference(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_booking(evidence, saved, rng, is_rebooking, |_, difference| *difference += 100)
}

fn rebooking_without_tickets(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_booking(evidence, saved, rng, is_rebooking, |view, _| view.tickets.clear())
}

fn is_entry(view: &AdmissionView, verdict: Verdict) -> bool {
    view.verdict == verdict && view.direction == Direction::Entry
}

/// Changes the decision on a scan by an online gate, which asks the cluster before it opens.
fn change_decision(
    evidence: &Evidence<'_>,
    saved: &mut SavedHistory,
    rng: &mut SplitMix64,
    from: Verdict,
    to: Verdict,
) -> Option<()> {
    let matches = |step: &Step| {
        let request = matches!(step.command.operation, Operation::Admit(_));
        request && matches!(step.effect(), Some(Outcome::Admission(view)) if is_entry(view, from))
    };
    let (shard, step, position) = step(evidence, rng, matches)?;
    edit(saved, shard, step.index, |_, replies| {
        if let Outcome::Admission(view) = &mut replies[position].outcome {
            view.verdict = to;
        }
    })
}

fn duplicate_accepted(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_decision(evidence, saved, rng, Verdict::Duplicate, Verdict::Accepted)
}

fn first_scan_refused(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    change_decision(evidence, saved, rng, Verdict::Accepted, Verdict::Duplicate)
}

fn merged_duplicate_accepted(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let matches = |step: &Step| {
        let duplicate = |view: &AdmissionView| is_entry(view, Verdict::Duplicate);
        matches!(step.effect(), Some(Outcome::Merged { scans, .. }) if scans.iter().any(duplicate))
    };
    let (shard, step, position) = step(evidence, rng, matches)?;
    edit(saved, shard, step.index, |_, replies| {
        if let Outcome::Merged { scans, .. } = &mut replies[position].outcome {
            let duplicates = scans.iter_mut().filter(|view| is_entry(view, Verdict::Duplicate));
            duplicates.for_each(|view| view.verdict = Verdict::Accepted);
        }
    })
}

fn upload_response_differs(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let matches =
        |op: &Op| op.op == OpKind::Merge && op.response.as_ref().is_some_and(|response| !response.scans.is_empty());
    let number = op(saved, rng, matches)?;
    let scan = saved.operations[number].response.as_mut()?.scans.first_mut()?;
    scan.result = match scan.result {
        AdmissionResult::Accepted => AdmissionResult::Duplicate,
        _ => AdmissionResult::Accepted,
    };
    Some(())
}

/// The responses to two online gates both admit the same ticket.
fn two_responses_admit(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let admitted_ticket = |op: &Op, admitted| {
        let request = op
            .request
            .scan
            .as_ref()
            .filter(|scan| op.op == OpKind::Admit && !scan.exit);
        let answered = op.response.as_ref().and_then(|response| response.admission) == Some(admitted);
        request.filter(|_| answered).map(|scan| scan.ticket)
    };
    let number = op(saved, rng, |op| {
        let ticket = admitted_ticket(op, AdmissionResult::Duplicate);
        let first = |other: &&Op| admitted_ticket(other, AdmissionResult::Accepted) == ticket;
        ticket.is_some() && saved.operations.iter().any(|other| first(&other))
    })?;
    saved.operations[number].response.as_mut()?.admission = Some(AdmissionResult::Accepted);
    Some(())
}

fn cancelled_after_admission(evidence: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let matches = |step: &Step| {
        matches!(step.command.operation, Operation::Cancel { .. }) && refused(step, RefusalCode::AlreadyAdmitted)
    };
    let found = step(evidence, rng, matches)?;
    let view = before(evidence, found.0, found.1, found.1.named_booking()?)?;
    let outcome = Outcome::Booking(BookingView {
        status: BookingStatus::Cancelled,
        ..view.clone()
    });
    replace_reply(saved, found, outcome)
}

fn response_exceeds_capacity(_: &Evidence<'_>, saved: &mut SavedHistory, rng: &mut SplitMix64) -> Option<()> {
    let matches = |op: &Op| op.op == OpKind::Rebook && op.outcome == OpOutcome::Ok && !op.replayed;
    let number = op(saved, rng, matches)?;
    let response = saved.operations[number].response.as_mut()?;
    // No slot of the model cluster has more than 14 places.
    response.lines.first_mut()?.quantity += 14;
    Some(())
}
