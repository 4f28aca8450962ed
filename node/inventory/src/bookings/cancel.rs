//! Cancel: decides who may cancel a confirmed booking, or some of its lines; `reversal` carries it out.
//!
//! - A buyer cancels on the booking's terms, before the slots begin. Fees stay paid.
//! - Staff are not bound by terms, and return the tickets' booking fees. They may also cancel a recent sale after its
//!   slot has begun, as long as no gate has admitted a visitor of the cancelled lines.
//! - A manager who gives a reason cancels any ticket.
//!
//! `goods` says who may cancel goods.

use rotunda_booking::command::{Payment, Rules};
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::ledger::Reason;
use rotunda_booking::outcome::{BookingStatus, LineProblem, Outcome, Refusal, RefusalCode};
use rotunda_booking::terms::Requester;
use rotunda_booking::time::Timestamp;

use super::expire::expire_hold;
use super::reversal::Reversal;
use super::rows::{Booking, Line, RecordId};
use super::settle::Counter;
use super::tickets::{must_not_be_admitted, named_tickets};
use super::{find_booking, must_be_held, store_booking};
use crate::catalogue::Catalogue;
use crate::machine::{CommandError, Transaction};
use crate::{goods, orders, passes, terms};

pub(crate) fn cancel(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    by: &Requester,
    booking: BookingId,
    lines: &[u16],
    payment: Option<&Payment>,
) -> Result<Outcome, CommandError> {
    let (id, mut booking) = find_booking(transaction, venue, booking)?;
    let has_staff = by.is_staff();
    let reversal = check(transaction, id, &booking, lines, by)?;
    reversal.carry_out(
        transaction,
        id,
        &mut booking,
        Reason::Reversal,
        Counter { payment, has_staff },
    )?;
    store_booking(transaction, id, booking)
}

/// Checks that these slot lines and goods can be cancelled now, or all remaining ones if `lines` is empty. Changes
/// nothing.
pub(crate) fn check(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &Booking,
    lines: &[u16],
    by: &Requester,
) -> Result<Reversal, CommandError> {
    if by.is_manager() {
        return check_for_manager(transaction, id, booking, lines, by);
    }
    must_be_confirmed(booking)?;
    let catalogue = transaction.known_catalogue(id.venue)?;
    must_have_lines(booking, lines)?;
    let mut reversal = Reversal::of(booking, |line| lines.is_empty() || lines.contains(&line));
    let selected = |line: u16| reversal.lines.contains(&line);
    let by_staff = by.is_staff() && transaction.rules >= Rules::V2;
    if by_staff {
        must_be_recent_or_not_have_begun(&catalogue, booking, selected, transaction.now)?;
    } else {
        must_not_have_begun(booking, selected, transaction.now)?;
    }
    // Rules before version 4 also looked at the scans of lines that were cancelled before.
    let is_all = lines.is_empty() && transaction.rules < Rules::V4;
    must_not_be_admitted(transaction, id, booking, |line| is_all || selected(line))?;
    passes::must_be_unused(transaction, id, booking, selected)?;
    if booking.remaining_lines().any(|(line, _)| selected(line)) {
        check_remaining_lines(&catalogue, booking, selected)?;
        super::hold::check_rest(&catalogue, booking, selected, by_staff)?;
    }
    goods::must_be_cancellable(transaction, booking, selected, by_staff)?;
    if by_staff {
        reversal.return_booking_fees(booking);
    } else {
        reversal.fees = terms::cancellation_fees(transaction, id.venue, booking, selected)?;
    }
    Ok(reversal)
}

/// Only a gift card that was spent stops a manager. The last tickets take all fees with them.
fn check_for_manager(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &Booking,
    lines: &[u16],
    by: &Requester,
) -> Result<Reversal, CommandError> {
    let is_all = lines.is_empty() && by.tickets().is_empty();
    let mut reversal = Reversal::default();
    if !(is_all && booking.status == BookingStatus::Cancelled && booking.kept_fees() > 0) {
        must_be_confirmed(booking)?;
        must_have_lines(booking, lines)?;
        let catalogue = transaction.known_catalogue(id.venue)?;
        reversal = Reversal::of(booking, |line| is_all || lines.contains(&line));
        for (line, numbers) in named_tickets(&catalogue, booking, by.tickets())? {
            reversal.add_tickets(&catalogue, booking, line, numbers);
        }
        goods::must_be_cancellable(transaction, booking, |line| reversal.lines.contains(&line), true)?;
        reversal.return_booking_fees(booking);
    }
    if is_all || reversal.ends_visit(booking) {
        reversal.return_fees(booking, |_| true);
    }
    Ok(reversal)
}

/// Refuses an operation on a booking that is not confirmed.
pub(crate) fn must_be_confirmed(booking: &Booking) -> Result<(), Refusal> {
    match booking.status {
        BookingStatus::Confirmed => Ok(()),
        BookingStatus::Held => {
            let detail = "the booking is held, not confirmed; release it instead";
            Err(Refusal::new(RefusalCode::NotConfirmed, detail))
        }
        ended => must_be_held(ended),
    }
}

fn must_have_lines(booking: &Booking, lines: &[u16]) -> Result<(), Refusal> {
    let unknown: Vec<LineProblem> = lines
        .iter()
        .filter(|line| !booking.cancellable().any(|remaining| remaining == **line))
        .map(|line| LineProblem {
            line: *line,
            left: None,
            detail: "no such line, or cancelled already".to_owned(),
        })
        .collect();
    if unknown.is_empty() {
        return Ok(());
    }
    let detail = "the booking has no such line, or it was cancelled already; lines count from 0";
    Err(Refusal::about(RefusalCode::UnknownLine, detail, unknown))
}

/// Refuses if one of the selected slots has begun.
pub(crate) fn must_not_have_begun(
    booking: &Booking,
    selected: impl Fn(u16) -> bool,
    now: Timestamp,
) -> Result<(), Refusal> {
    let begun: Vec<LineProblem> = booking
        .remaining_lines()
        .filter(|(number, line)| selected(*number) && line.start <= now)
        .map(|(line, _)| LineProblem {
            line,
            left: None,
            detail: "the slot has begun".to_owned(),
        })
        .collect();
    if begun.is_empty() {
        return Ok(());
    }
    let detail = "a slot of the booking has begun; it can no longer be cancelled or exchanged";
    Err(Refusal::about(RefusalCode::SlotInPast, detail, begun))
}

/// Like [`must_not_have_begun`], but for staff, who may also cancel a sale that is at most `void_minutes` old.
fn must_be_recent_or_not_have_begun(
    catalogue: &Catalogue,
    booking: &Booking,
    selected: impl Fn(u16) -> bool,
    now: Timestamp,
) -> Result<(), Refusal> {
    let minutes = catalogue.definition.void_minutes;
    let is_new = |sold: Timestamp| now <= sold.plus_minutes(i64::from(minutes));
    if booking.confirmed_at.is_some_and(is_new) {
        return Ok(());
    }
    must_not_have_begun(booking, selected, now).map_err(|refusal| Refusal {
        detail: format!(
            "a slot of the booking has begun, and it was sold more than {minutes} minutes ago (void_minutes)"
        ),
        ..refusal
    })
}

/// The remaining lines must satisfy the rules for a new booking: a unit (ticket type) that must be accompanied by
/// another one, such as a child by an adult, still is, and the product's minimum quantity is kept.
fn check_remaining_lines(
    catalogue: &Catalogue,
    booking: &Booking,
    selected: impl Fn(u16) -> bool,
) -> Result<(), Refusal> {
    let remaining: Vec<(u16, &Line)> = booking.remaining_lines().filter(|(line, _)| !selected(*line)).collect();
    let name = |line: &Line| catalogue.row.name(line.unit);
    for (number, line) in &remaining {
        let Some(product) = catalogue.product_of(line.product) else {
            continue; // The product is no longer in the catalogue, so no rule applies.
        };
        let unit = product.units.iter().find(|unit| unit.slug == name(line));
        let companions = unit.map_or(&[][..], |unit| &unit.accompanied_by);
        let same_slot = |other: &Line| (other.product, other.start) == (line.product, line.start);
        let accompanied = companions.is_empty()
            || remaining
                .iter()
                .any(|(_, other)| same_slot(other) && companions.iter().any(|companion| companion == name(other)));
        let problem = |detail: String, left| {
            vec![LineProblem {
                line: *number,
                left,
                detail,
            }]
        };
        if !accompanied {
            let detail = "somebody would be left who must not come alone; cancel that line too";
            let lines = problem(format!("comes with one of: {}", companions.join(", ")), None);
            return Err(Refusal::about(RefusalCode::NotAccompanied, detail, lines));
        }
        let of_product = remaining.iter().filter(|(_, other)| other.product == line.product);
        let quantity: u64 = of_product.map(|(_, other)| u64::from(other.quantity)).sum();
        let minimum = product.min_units_per_booking;
        if quantity < u64::from(minimum) {
            let detail = "fewer would be left than a booking of the product has; cancel all of it";
            let lines = problem(format!("at least {minimum} of {}", product.slug), Some(minimum));
            return Err(Refusal::about(RefusalCode::QuantityOutOfRange, detail, lines));
        }
    }
    Ok(())
}

/// What [`cancel_by_venue`] did to a booking.
pub(crate) enum VenueCancellation {
    /// The hold was ended. If an order has pinned the hold (protected it from expiry while the buyer pays), it ends as
    /// soon as the order has decided: the places are released, or the booking is confirmed and the lines are cancelled
    /// immediately.
    HoldEnded,
    /// The lines were cancelled, with this refund in minor units.
    Cancelled { refund: i64 },
    /// Nothing, because a visitor was admitted: staff at the venue have to decide.
    Admitted,
    /// Nothing, because no lines were given, or the booking had ended before.
    Unaffected,
}

/// Cancels slot lines of a booking because their visits do not take place. Their fees are refunded too, and
/// its goods stay sold. If the booking is only held, the whole hold ends.
pub(crate) fn cancel_by_venue(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    mut booking: Booking,
    lines: &[u16],
    reason: Reason,
) -> Result<VenueCancellation, CommandError> {
    let selected = |line: u16| lines.contains(&line);
    match booking.status {
        _ if lines.is_empty() => Ok(VenueCancellation::Unaffected),
        BookingStatus::Held if booking.is_pinned() => {
            orders::cancel_when_finished(transaction, id, booking, lines)?;
            Ok(VenueCancellation::HoldEnded)
        }
        BookingStatus::Held => {
            expire_hold(transaction, id)?;
            Ok(VenueCancellation::HoldEnded)
        }
        BookingStatus::Confirmed => {
            match must_not_be_admitted(transaction, id, &booking, selected) {
                Ok(()) => {}
                Err(CommandError::Refused(_)) => return Ok(VenueCancellation::Admitted),
                Err(failed) => return Err(failed),
            }
            let mut reversal = Reversal::of(&booking, selected);
            reversal.return_booking_fees(&booking);
            let ends_visit = reversal.ends_visit(&booking);
            reversal.return_fees(&booking, |fee| ends_visit || fee.is_fee_of_terms());
            let refund = reversal.carry_out(transaction, id, &mut booking, reason, Counter::NONE)?;
            if booking.order.is_some() {
                orders::cancelled_by_venue(transaction, id, booking, refund)?;
            } else {
                transaction.set_booking(id, booking)?;
            }
            Ok(VenueCancellation::Cancelled { refund })
        }
        _ => Ok(VenueCancellation::Unaffected),
    }
}
