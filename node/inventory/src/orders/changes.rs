//! Changes of a leg that has its tickets, on behalf of its order: cancels lines, and exchanges places for others.
//!
//! Requests can arrive late or twice. A leg then repeats its first answer, or refuses, and changes nothing.

use rotunda_booking::ids::BookingId;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::orders::{ExchangeAnswer, Leg, LegExchange, LegQuote, LegReplyView};
use rotunda_booking::outcome::{BookingStatus, Refusal, RefusalCode};
use rotunda_booking::terms::Requester;

use super::legs::{booking_of, give_back, link_of, store};
use super::rows::LastExchange;
use crate::bookings::{Booking, Counter, NewPlaces, Record, RecordId, cancel, rebook};
use crate::ledger::Settlement;
use crate::machine::{CommandError, Transaction};
use crate::relay::reminders;

/// A cancellation that an order requests; see [`LegStep::Cancel`](rotunda_booking::orders::LegStep::Cancel).
pub(super) struct Cancellation<'a> {
    pub(super) number: u16,
    pub(super) lines: &'a [u16],
    pub(super) by: Requester,
}

/// Cancels lines, or refuses. A refusal is final: the order then gives the cancellation up, so a late copy of the
/// request would void tickets that are never refunded.
pub(super) fn cancel(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    requested: &Cancellation<'_>,
) -> Result<LegReplyView, CommandError> {
    let refusal = match try_to_cancel(transaction, id, requested) {
        Ok(worth) => return Ok(LegReplyView::Cancelled(worth)),
        Err(CommandError::Refused(refusal)) => refusal,
        Err(failed) => return Err(failed),
    };
    let booking = booking_of(transaction, id)?;
    if !link_of(&booking, id)?.refused.contains(&requested.number) {
        store(transaction, id, booking, |link| link.refused.push(requested.number))?;
    }
    Ok(LegReplyView::Refused(Box::new(refusal)))
}

/// Cancels lines under the same rules as for other bookings. Returns the refund.
fn try_to_cancel(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    requested: &Cancellation<'_>,
) -> Result<i64, CommandError> {
    let mut booking = booking_of(transaction, id)?;
    let link = link_of(&booking, id)?;
    let lines = requested.lines;
    let is_exchanged = requested.number < link.first_cancellation;
    // A repeated cancellation returns the first result. But after the order's shard was restored from a backup, the
    // order can use the number of an earlier cancellation again, for other lines. These lines are still booked.
    let is_left = booking.status == BookingStatus::Confirmed && has_any(&booking, lines, &requested.by);
    let known = link.cancelled.iter().rfind(|(known, _)| *known == requested.number);
    if let Some((_, worth)) = known.filter(|_| is_exchanged || !is_left) {
        return Ok(*worth);
    }
    if is_exchanged {
        let detail = "the places were exchanged since; read the order, and cancel its new lines";
        return Err(Refusal::new(RefusalCode::OrderState, detail).into());
    }
    let reversal = cancel::check(transaction, id, &booking, lines, &requested.by)?;
    if link.refused.contains(&requested.number) {
        let detail = "this cancellation was refused a moment ago; request it again with a new Idempotency-Key";
        return Err(Refusal::new(RefusalCode::OrderState, detail).into());
    }
    let worth = reversal.carry_out(transaction, id, &mut booking, Reason::Reversal, Counter::NONE)?;
    store(transaction, id, booking, |link| {
        link.cancelled.push((requested.number, worth))
    })?;
    Ok(worth)
}

/// Does the checks of a cancellation. Changes nothing.
pub(super) fn check_cancel(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    lines: &[u16],
    by: &Requester,
) -> Result<LegReplyView, CommandError> {
    let booking = booking_of(transaction, id)?;
    let is_gone = booking.status == BookingStatus::Cancelled || !has_any(&booking, lines, by);
    match cancel::check(transaction, id, &booking, lines, by) {
        Ok(reversal) => Ok(LegReplyView::Quoted(reversal.refund(&booking))),
        Err(CommandError::Refused(_)) if is_gone => Ok(LegReplyView::Cancelled(0)),
        Err(error) => Err(error),
    }
}

/// Whether any of the named lines and tickets remains; if none is named, whether anything remains.
fn has_any(booking: &Booking, lines: &[u16], by: &Requester) -> bool {
    let is_all = lines.is_empty() && by.tickets().is_empty();
    let mut valid = booking.tickets().filter(|ticket| !ticket.line.cancelled);
    booking.cancellable().any(|line| is_all || lines.contains(&line))
        || valid.any(|ticket| by.tickets().iter().any(|named| named.number == ticket.number))
}

/// Exchanges the leg's places for others, if what the buyer has paid covers the difference in price.
pub(super) fn exchange(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    wanted: &LegExchange,
) -> Result<LegReplyView, CommandError> {
    let mut booking = booking_of(transaction, id)?;
    let is_paid = wanted.paid > 0;
    if let Some(last) = link_of(&booking, id)?.last_exchange {
        let lines = booking.lines.len() as u16;
        let is_same = (last.exchange, last.nonce) == (wanted.exchange, wanted.nonce);
        let is_answered = last.is_paid || !is_paid || matches!(last.answer, ExchangeAnswer::Done(_));
        if is_same && is_answered {
            return Ok(LegReplyView::Exchange(last.answer, lines));
        }
        // The order has given this exchange up. Or the order's shard was restored from a backup: then the buyer
        // requests the exchange again, until its number is new.
        if wanted.exchange < last.exchange {
            return Ok(LegReplyView::Exchange(ExchangeAnswer::Refused, lines));
        }
    }
    let (answer, refusal) = match take_new_places(transaction, id, &mut booking, wanted) {
        Ok(answer) => (answer, None),
        Err(CommandError::Refused(refusal)) => (ExchangeAnswer::Refused, Some(refusal)),
        Err(error) => return Err(error),
    };
    let lines = booking.lines.len() as u16;
    let last = LastExchange {
        exchange: wanted.exchange,
        nonce: wanted.nonce,
        is_paid,
        answer,
    };
    store(transaction, id, booking, |link| {
        link.last_exchange = Some(last);
        if matches!(answer, ExchangeAnswer::Done(_)) {
            link.first_cancellation = wanted.cancellations;
        }
    })?;
    Ok(match refusal {
        Some(refusal) => LegReplyView::Refused(Box::new(refusal)),
        None => LegReplyView::Exchange(answer, lines),
    })
}

/// Does the checks of an exchange, and returns how much more the new places would cost. Changes nothing.
pub(super) fn quote(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    quote: &LegQuote,
) -> Result<LegReplyView, CommandError> {
    let catalogue = transaction.known_catalogue(id.venue)?;
    let booking = booking_of(transaction, id)?;
    rebook::must_be_in_time(transaction, &booking, &quote.by)?;
    let held = held_meanwhile(transaction, id, &booking, quote.held)?;
    let returned = held.as_ref().map(|(_, held)| held);
    let mut places = NewPlaces::check(transaction, &catalogue, id, &booking, &quote.lines, returned, &quote.by)?;
    if quote.keeps_prices {
        places.keep_prices(&catalogue, &booking)?;
    }
    places.keep_discounts(&catalogue, &booking, &quote.discounted, transaction.rules)?;
    places.apply_terms(transaction, id.venue, &booking, &quote.by, false)?;
    places.waive_small_difference(&catalogue, &booking, transaction.rules)?;
    Ok(match places.terms.fee() {
        0 => LegReplyView::Quoted(places.difference(&booking)),
        fee => LegReplyView::QuotedWithFee(places.difference(&booking), fee),
    })
}

/// A refusal changes nothing.
fn take_new_places(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &mut Booking,
    wanted: &LegExchange,
) -> Result<ExchangeAnswer, CommandError> {
    let catalogue = transaction.known_catalogue(id.venue)?;
    let held = held_meanwhile(transaction, id, booking, wanted.held)?;
    let returned = held.as_ref().map(|(_, held)| held);
    // A buyer who has paid in time gets the new places, even if the old slot has begun since.
    if wanted.paid == 0 {
        rebook::must_be_in_time(transaction, booking, &wanted.by)?;
    }
    let mut places = NewPlaces::check(
        transaction,
        &catalogue,
        id,
        booking,
        &wanted.lines,
        returned,
        &wanted.by,
    )?;
    if wanted.keeps_prices {
        places.keep_prices(&catalogue, booking)?;
    }
    places.keep_discounts(&catalogue, booking, &wanted.discounted, transaction.rules)?;
    places.apply_terms(transaction, id.venue, booking, &wanted.by, wanted.paid > 0)?;
    // The museum may have raised its prices while the buyer paid.
    if let Some((_, held)) = held
        .as_ref()
        .filter(|_| places.difference(booking) > wanted.paid && wanted.paid > 0)
    {
        places.take_prices_of(held);
        places.keep_discounts(&catalogue, booking, &wanted.discounted, transaction.rules)?;
        places.apply_terms(transaction, id.venue, booking, &wanted.by, true)?;
    }
    if wanted.paid == 0 {
        places.waive_small_difference(&catalogue, booking, transaction.rules)?;
    }
    let difference = places.difference(booking);
    if difference > wanted.paid {
        booking.price_exchange_at(transaction.now);
        return Ok(ExchangeAnswer::CostsMore(difference));
    }
    if let Some((held, _)) = held {
        give_back(transaction, held)?;
    }
    let money = Account::Clearing;
    places.replace_lines(
        transaction,
        &catalogue,
        id,
        booking,
        wanted.nonce,
        (money, Settlement::NOTHING),
    )?;
    reminders::schedule(transaction, id, booking)?;
    Ok(ExchangeAnswer::Done(difference))
}

/// The leg that holds the new places while the buyer pays, if its hold has not expired.
fn held_meanwhile(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &Booking,
    held: Option<BookingId>,
) -> Result<Option<(RecordId, Booking)>, CommandError> {
    let Some(held) = held.filter(|held| held.venue == id.venue) else {
        return Ok(None);
    };
    let held = RecordId {
        venue: id.venue,
        seq: held.seq,
    };
    let order = link_of(booking, id)?.order;
    Ok(match transaction.record(held)? {
        Some(Record::Booking(found))
            if found.status == BookingStatus::Held
                && found
                    .order
                    .as_ref()
                    .is_some_and(|link| link.order == order && link.state == Leg::Held) =>
        {
            Some((held, found.clone()))
        }
        _ => None,
    })
}
