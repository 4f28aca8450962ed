//! Cancel: cancels a confirmed booking, or some of its lines, before their slots begin. The same entry voids the
//! tickets, reverses the sale and frees the places. Staff may also cancel a recent sale after its slot has begun, as
//! long as no gate has admitted a visitor of the cancelled lines. `goods` says who may cancel goods.

use rotunda_booking::command::{Command, Payment, Rules};
use rotunda_booking::ids::BookingId;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::outcome::{BookingStatus, LineProblem, Outcome, Refusal, RefusalCode};
use rotunda_booking::time::Timestamp;

use super::expire::expire_hold;
use super::line_visit::slot_of;
use super::rows::{Booking, Line, RecordId};
use super::settle::{Counter, account_for_rest, settle, take_back_write_off};
use super::tickets::{must_not_be_admitted, void_tickets};
use super::{find_booking, must_be_held, store_booking};
use crate::catalogue::Catalogue;
use crate::ledger::{self, BookingPosting, SaleItem, Settlement};
use crate::machine::{CommandError, PlaceMove, Transaction};
use crate::outbox::{self, Event};
use crate::{goods, orders, passes};

pub(crate) fn cancel(
    transaction: &mut Transaction<'_>,
    command: &Command,
    booking: BookingId,
    lines: &[u16],
    payment: Option<&Payment>,
) -> Result<Outcome, CommandError> {
    let venue = command.venue;
    let (id, mut booking) = find_booking(transaction, venue, booking)?;
    let has_staff = command.is_by_staff();
    let by_staff = has_staff && transaction.rules >= Rules::V2;
    must_be_cancellable(transaction, id, &booking, lines, by_staff)?;
    let selected = |line: u16| lines.is_empty() || lines.contains(&line);
    cancel_lines(
        transaction,
        id,
        &mut booking,
        Reason::Reversal,
        Counter { payment, has_staff },
        selected,
    )?;
    store_booking(transaction, id, booking)
}

/// Checks that these slot lines and goods can be cancelled now, or all remaining ones if `lines` is empty. Changes
/// nothing.
pub(crate) fn must_be_cancellable(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &Booking,
    lines: &[u16],
    by_staff: bool,
) -> Result<(), CommandError> {
    must_be_confirmed(booking)?;
    let catalogue = transaction.known_catalogue(id.venue)?;
    must_have_lines(booking, lines)?;
    let selected = |line: u16| lines.is_empty() || lines.contains(&line);
    if by_staff {
        must_be_recent_or_not_have_begun(&catalogue, booking, selected, transaction.now)?;
    } else {
        must_not_have_begun(booking, selected, transaction.now)?;
    }
    must_not_be_admitted(transaction, id, booking, selected)?;
    passes::must_be_unused(transaction, id, booking, selected)?;
    if booking.remaining_lines().any(|(line, _)| selected(line)) {
        check_remaining_lines(&catalogue, booking, selected)?;
        super::hold::check_rest(&catalogue, booking, selected, by_staff)?;
    }
    goods::must_be_cancellable(transaction, booking, selected, by_staff)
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
        .filter(|line| !booking.remaining_totals().any(|(remaining, _)| remaining == **line))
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

/// Frees the places of the selected lines, voids their tickets, withdraws their gift cards and reverses their sale. If
/// no other slot line or good remains, the booking is cancelled.
pub(crate) fn cancel_lines(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &mut Booking,
    reason: Reason,
    counter: Counter<'_>,
    selected: impl Fn(u16) -> bool,
) -> Result<(), CommandError> {
    let catalogue = transaction.known_catalogue(id.venue)?;
    let reversed = SaleItem::of(booking, &catalogue, &selected);
    let due: i64 = -reversed.iter().map(|item| item.total).sum::<i64>();
    // `settle` comes first, because it may refuse, and a refused command must change nothing.
    let settled = settle(transaction, id, booking, due, counter)?;
    void_tickets(transaction, id, booking, |ticket| selected(ticket.position))?;
    for (_, line) in booking.remaining_lines().filter(|(line, _)| selected(*line)) {
        transaction.move_places(&catalogue, slot_of(id.venue, line), line.places(), PlaceMove::Cancel)?;
    }
    passes::void(transaction, id, booking, &selected)?;
    goods::withdraw_gift_cards(transaction, booking, &selected)?;
    // If one account settles the whole amount, the lines are posted to it directly.
    let (money, settled) = if booking.order.is_some() {
        // The sale of a booking that belongs to an order was posted to the clearing account, and so is its reversal.
        // The order refunds the money.
        (Account::Clearing, Settlement::NOTHING)
    } else if settled.amount == due {
        (settled.account, Settlement::NOTHING)
    } else {
        let rest = settled.amount - due;
        let account = account_for_rest(transaction, id, booking, rest, counter)?;
        if account == Account::Takings {
            take_back_write_off(transaction, id, booking, rest)?;
        }
        (account, settled)
    };
    let posted = BookingPosting {
        reason,
        booking: id.seq,
        channel: booking.channel,
        money,
        settled,
        reversed: &reversed,
        sold: &[],
    };
    ledger::post(transaction, id.venue, &posted)?;
    if reversed.len() == booking.remaining_totals().count() {
        // These lines stay unmarked: a marked line was cancelled individually, before the rest of the booking.
        booking.status = BookingStatus::Cancelled;
        booking.ended_at = Some(transaction.now);
        outbox::emit_sale_event(transaction, id, booking, Event::Cancelled, -due);
    } else {
        for (number, line) in (0..).zip(&mut booking.lines) {
            line.cancelled |= selected(number);
        }
        for (number, good) in booking.goods_mut() {
            good.cancelled |= selected(number);
        }
        outbox::emit_sale_event(transaction, id, booking, Event::PartCancelled, -due);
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

/// Cancels slot lines of a booking because their visits do not take place. Its goods stay sold. If the booking is only
/// held, the whole hold ends.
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
            let cancelled = booking.remaining_lines().filter(|(line, _)| selected(*line));
            let refund = cancelled.fold(0_i64, |sum, (_, line)| sum.saturating_add(line.total));
            cancel_lines(transaction, id, &mut booking, reason, Counter::NONE, selected)?;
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
