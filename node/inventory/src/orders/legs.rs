//! The legs of orders: bookings that are held, pinned, confirmed and returned on behalf of an order, at their own
//! venue. [`Leg`] decides each step by the leg's state alone, so a step can be repeated or arrive late.

use rotunda_booking::catalogue::{BundleDefinition, VenueDefinition};
use rotunda_booking::command::{HoldRequest, LineRequest, Rules};
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::money;
use rotunda_booking::orders::{Leg, LegPlaces, LegReply, LegReplyView, LegStep, LegView, NewLeg, PinAttempt, TaskId};
use rotunda_booking::outcome::{BookingStatus, Outcome, Refusal, RefusalCode};
use rotunda_booking::terms::Requester;
use rotunda_booking::time::Timestamp;

use super::rows::OrderLink;
use super::tasks::reschedule;
use super::{changes, extend};
use crate::bookings::{Booking, Record, RecordId, cancel, hold, is_dropped, sell, slot_of, views};
use crate::keys::Key;
use crate::ledger::Settlement;
use crate::limits::{self, stock};
use crate::machine::{CommandError, PlaceMove, Transaction};
use crate::outbox::{self, Event};
use crate::relay::reminders;
use crate::rows::RowsError;
use crate::slots::{SlotDemand, pools};
use crate::values::damaged;

/// If a leg is still pinned after this many minutes, a worker reads the order's state, and confirms or returns the leg
/// accordingly. A worker that claims a leg has the same time before another one may claim it.
const PINNED_MINUTES: i64 = 5;

/// Refuses to change a leg as if it were an independent booking.
pub(crate) fn refuse_legs(booking: &Booking) -> Result<(), Refusal> {
    if booking.order.is_none() {
        return Ok(());
    }
    Err(Refusal::new(
        RefusalCode::PartOfOrder,
        "the booking belongs to an order; pay, release, exchange or cancel the order",
    ))
}

/// Holds the places of a further leg, until the order expires.
pub(super) fn hold(transaction: &mut Transaction<'_>, venue: VenueNo, leg: &NewLeg) -> Result<Outcome, CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    if catalogue.row.currency != leg.currency {
        let detail = format!(
            "the venue sells in {}, the order is in {}; place an order for each currency",
            catalogue.row.currency, leg.currency
        );
        return Err(Refusal::new(RefusalCode::OrderState, detail).into());
    }
    let link = new_link(leg.order, leg.leg);
    let id = hold_places(transaction, venue, &leg.places, leg.until, link)?;
    let booking = booking_of(transaction, id)?;
    Ok(Outcome::Booking(views::booking(&catalogue.row, id, &booking)))
}

/// The link of a new leg.
pub(super) fn new_link(order: rotunda_booking::orders::OrderId, leg: u16) -> OrderLink {
    OrderLink {
        order,
        leg,
        state: Leg::Held,
        cancelled: Vec::new(),
        refused: Vec::new(),
        cancelled_by_venue: Vec::new(),
        acknowledged: 0,
        cancel_when_finished: Vec::new(),
        last_exchange: None,
        first_cancellation: 0,
        due: None,
    }
}

/// Holds the places of any leg until `until`. Bundled places have the bundle's prices.
pub(super) fn hold_places(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    places: &LegPlaces,
    until: Timestamp,
    link: OrderLink,
) -> Result<RecordId, CommandError> {
    let Some(bundle) = &places.bundle else {
        return hold::hold_leg(
            transaction,
            venue,
            &places.hold,
            places.extras.as_deref(),
            None,
            until,
            link,
        );
    };
    let catalogue = transaction.known_catalogue(venue)?;
    let definition = &catalogue.definition;
    let bundle = definition.checkout.bundles.iter().find(|known| known.slug == *bundle);
    let (request, prices) = unbundle(definition, bundle, &places.hold, transaction.rules)?;
    hold::hold_leg(
        transaction,
        venue,
        &request,
        places.extras.as_deref(),
        Some(&prices),
        until,
        link,
    )
}

/// Replaces the bundle's units by those of this venue, and returns the price of each line's unit.
fn unbundle(
    venue: &VenueDefinition,
    bundle: Option<&BundleDefinition>,
    hold: &HoldRequest,
    rules: Rules,
) -> Result<(HoldRequest, Vec<i64>), Refusal> {
    let unknown = |detail: &str| Refusal::new(RefusalCode::UnknownBundle, detail);
    let bundle = bundle.ok_or_else(|| unknown("the venue does not take part in the bundle"))?;
    if !bundle.can_be_sold() {
        return Err(unknown(
            "the museums of the bundle have several currencies, and an order has one; book them separately",
        ));
    }
    let own = bundle.legs.iter().filter(|(slug, _)| *slug == venue.slug);
    let products: Vec<&str> = own.map(|(_, product)| product.as_str()).collect();
    if products.is_empty() {
        return Err(unknown("the venue does not take part in the bundle"));
    }
    let mut lines = Vec::with_capacity(hold.lines.len());
    let mut prices = Vec::with_capacity(hold.lines.len());
    for line in &hold.lines {
        let is_leg = |(slug, product): &(String, String)| *slug == venue.slug && *product == line.slot.product;
        let Some(leg) = bundle.legs.iter().position(is_leg) else {
            let detail = format!(
                "the bundle has the product {} of this museum; choose one of its slots",
                products.join(" and the product ")
            );
            return Err(Refusal::new(RefusalCode::UnknownProduct, detail));
        };
        let id = if rules >= Rules::V4 { line.unit_id() } else { &line.unit };
        let unit = bundle.units.iter().find(|unit| unit.slug == id).ok_or_else(|| {
            let detail = format!(
                "the bundle has no unit {}; see its units in the venue's catalogue",
                line.unit
            );
            Refusal::new(RefusalCode::UnknownUnit, detail)
        })?;
        lines.push(LineRequest {
            unit: line.choice().of_unit(&unit.units[leg], None),
            ..line.clone()
        });
        prices.push(unit.shares[leg]);
    }
    let visitors = |product: &str| -> Vec<_> {
        let lines = hold.lines.iter().filter(|line| line.slot.product == product);
        lines.map(|line| (&line.unit, line.quantity)).collect()
    };
    if products.windows(2).any(|pair| visitors(pair[0]) != visitors(pair[1])) {
        let detail = format!(
            "the price of the bundle is for {} together; choose a slot of each",
            products.join(" and ")
        );
        return Err(Refusal::new(RefusalCode::UnknownProduct, detail));
    }
    let request = HoldRequest { lines, ..hold.clone() };
    Ok((request, prices))
}

/// Carries out a step that an order requires.
pub(super) fn take_step(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    booking: BookingId,
    step: &LegStep,
) -> Result<Outcome, CommandError> {
    let id = RecordId {
        venue,
        seq: booking.seq,
    };
    let is_leg = |booking: &Booking| booking.order.is_some();
    match transaction.record(id)? {
        Some(Record::Booking(found)) if found.secret == booking.secret && booking.venue == venue && is_leg(found) => {}
        _ => return Err(Refusal::new(RefusalCode::UnknownBooking, "no order has this booking; check its id").into()),
    }
    let reply = match step {
        LegStep::Pin => Some(LegReplyView::Reply(pin(transaction, id)?)),
        LegStep::Finish { nonce, discounts } => Some(LegReplyView::Reply(finish(transaction, id, *nonce, discounts)?)),
        LegStep::Return => Some(LegReplyView::Reply(give_back(transaction, id)?)),
        LegStep::Cancel {
            cancellation,
            lines,
            overruled,
            by_staff,
        } => {
            let requested = changes::Cancellation {
                number: *cancellation,
                lines,
                by: Requester::of(*by_staff, overruled.as_deref()),
            };
            Some(changes::cancel(transaction, id, &requested)?)
        }
        LegStep::Exchange(exchange) => Some(changes::exchange(transaction, id, exchange)?),
        LegStep::Quote(quote) => Some(changes::quote(transaction, id, quote)?),
        LegStep::CheckCancel { lines, by } => Some(changes::check_cancel(transaction, id, lines, by)?),
        LegStep::Extend { until } => {
            extend::extend(transaction, id, *until)?;
            None
        }
        LegStep::Acknowledge { cancellations } => {
            acknowledge(transaction, id, *cancellations)?;
            None
        }
    };
    view(transaction, id, reply)
}

/// Makes the places safe from expiry. If the hold has expired, takes them again.
pub(super) fn pin(transaction: &mut Transaction<'_>, id: RecordId) -> Result<LegReply, CommandError> {
    let mut booking = booking_of(transaction, id)?;
    let is_expired = booking.status != BookingStatus::Held;
    match link_of(&booking, id)?.state.pin(is_expired) {
        PinAttempt::Answer(reply) => return Ok(reply),
        PinAttempt::Keep => {
            if !takes_place(transaction, id.venue, &booking)? {
                return refuse_pin(transaction, id);
            }
        }
        PinAttempt::HoldAgain => {
            if !hold_again(transaction, id.venue, &booking)? {
                return refuse_pin(transaction, id);
            }
            booking.status = BookingStatus::Held;
            booking.ended_at = None;
            outbox::emit_booking_event(transaction, id, Event::Held);
        }
    }
    let due = transaction.now.plus_minutes(PINNED_MINUTES);
    store(transaction, id, booking, |link| {
        link.state = Leg::Pinned;
        link.due = Some(due);
    })?;
    Ok(LegReply::Pinned)
}

/// Refuses to pin the leg, and releases the places that it still holds, because the first refusal aborts the order. A
/// retry is refused even if places have become free.
fn refuse_pin(transaction: &mut Transaction<'_>, id: RecordId) -> Result<LegReply, CommandError> {
    give_back(transaction, id)?;
    Ok(LegReply::Refused)
}

/// Whether the catalogue still has all slots of the booking.
fn takes_place(transaction: &mut Transaction<'_>, venue: VenueNo, booking: &Booking) -> Result<bool, CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    for (_, line) in booking.remaining_lines() {
        let slot = transaction.slot(slot_of(venue, line))?;
        if is_dropped(&catalogue, line, slot.as_ref()) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Takes the places and goods of an expired hold again, if all of them are free and can still be sold.
pub(super) fn hold_again(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    booking: &Booking,
) -> Result<bool, CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    let mut demands: Vec<SlotDemand<'_>> = Vec::new();
    for (_, line) in booking.remaining_lines() {
        let id = slot_of(venue, line);
        if let Some(demand) = demands.iter_mut().find(|demand| demand.id == id) {
            demand.places = demand.places.saturating_add(line.places());
            continue;
        }
        let (Some(product), Some(slot)) = (catalogue.product_of(line.product), transaction.slot(id)?) else {
            return Ok(false);
        };
        let now = transaction.now;
        if slot.is_closed()
            || pools::is_past(product, id, &slot, booking.channel, now)
            || pools::is_called_off(product, id, &slot, now)
        {
            return Ok(false);
        }
        demands.push(SlotDemand {
            id,
            slot,
            product,
            places: line.places(),
        });
    }
    let capacity = catalogue.definition.building_capacity;
    for position in 0..demands.len() {
        if !pools::free_places(transaction, capacity, &demands, position)?.enough {
            return Ok(false);
        }
    }
    let has_room = demands
        .iter()
        .all(|demand| limits::has_room(demand, booking.channel, transaction.now));
    if !has_room || stock::first_short(transaction, &catalogue, venue, booking, &|good| good.pool)?.is_some() {
        return Ok(false);
    }
    limits::take(transaction, &catalogue, venue, booking)?;
    for demand in &demands {
        transaction.move_places(&catalogue, demand.id, demand.places, PlaceMove::Hold)?;
    }
    Ok(true)
}

/// Confirms the leg. The sale is posted to the clearing account, to which the order's home posts the payment.
pub(super) fn finish(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    nonce: u64,
    discounts: &[i64],
) -> Result<LegReply, CommandError> {
    let mut booking = booking_of(transaction, id)?;
    let before = link_of(&booking, id)?.state;
    let (state, reply) = before.finish();
    if state != before {
        let catalogue = transaction.known_catalogue(id.venue)?;
        for (line, discount) in (0u16..).zip(discounts).filter(|(_, discount)| **discount > 0) {
            let rate = booking.tax_rate(line, &catalogue);
            if let Some(line) = booking.lines.get_mut(usize::from(line)) {
                line.total = (line.total - discount).max(0);
                line.tax = money::contained_tax(line.total, rate);
            }
        }
        sell(
            transaction,
            id,
            &mut booking,
            nonce,
            (Account::Clearing, Settlement::NOTHING),
        )?;
        reminders::schedule(transaction, id, &booking)?;
        let mut cancelled = Vec::new();
        store(transaction, id, booking, |link| {
            link.state = state;
            link.due = None;
            cancelled = std::mem::take(&mut link.cancel_when_finished);
        })?;
        if !cancelled.is_empty() {
            let booking = booking_of(transaction, id)?;
            cancel::cancel_by_venue(transaction, id, booking, &cancelled, Reason::Reversal)?;
        }
    }
    Ok(reply)
}

/// Frees the places. The leg stays marked as returned, so that it refuses steps that arrive later.
pub(super) fn give_back(transaction: &mut Transaction<'_>, id: RecordId) -> Result<LegReply, CommandError> {
    let mut booking = booking_of(transaction, id)?;
    let before = link_of(&booking, id)?.state;
    let (state, reply) = before.give_back();
    if state != before {
        if booking.status == BookingStatus::Held {
            transaction.move_booking_places(id.venue, &booking, PlaceMove::Release)?;
            booking.status = BookingStatus::Released;
            booking.ended_at = Some(transaction.now);
            outbox::emit_booking_event(transaction, id, Event::Released);
        }
        store(transaction, id, booking, |link| {
            link.state = state;
            link.due = None;
        })?;
    }
    Ok(reply)
}

/// Notes that the venue cancels lines of a pinned leg. The order may be capturing the payment at this moment, so the
/// lines are cancelled only after the order has decided whether the buyer gets the tickets.
pub(crate) fn cancel_when_finished(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: Booking,
    lines: &[u16],
) -> Result<(), CommandError> {
    store(transaction, id, booking, |link| {
        let noted = &mut link.cancel_when_finished;
        noted.extend(lines);
        noted.sort_unstable();
        noted.dedup();
    })
}

/// Notes that the venue has cancelled visits by itself, so that a worker reports it to the order, which refunds the
/// money.
pub(crate) fn cancelled_by_venue(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: Booking,
    worth: i64,
) -> Result<(), CommandError> {
    let now = transaction.now;
    store(transaction, id, booking, |link| {
        link.cancelled_by_venue.push(worth);
        link.due = Some(now);
    })
}

fn acknowledge(transaction: &mut Transaction<'_>, id: RecordId, cancellations: u16) -> Result<(), CommandError> {
    let booking = booking_of(transaction, id)?;
    store(transaction, id, booking, |link| {
        let known = cancellations.min(link.cancelled_by_venue.len() as u16);
        link.acknowledged = link.acknowledged.max(known);
        if usize::from(link.acknowledged) == link.cancelled_by_venue.len() && link.state != Leg::Pinned {
            link.due = None;
        }
    })
}

/// Gives the leg's task to a worker for some minutes.
pub(super) fn claim(transaction: &mut Transaction<'_>, id: RecordId, due: Timestamp) -> Result<Outcome, CommandError> {
    let is_due = |booking: &Booking| booking.order.as_ref().is_some_and(|link| link.due == Some(due));
    let booking = match transaction.record(id)? {
        Some(Record::Booking(booking)) if is_due(booking) => booking.clone(),
        _ => return Ok(Outcome::NothingDue),
    };
    let again = transaction.now.plus_minutes(PINNED_MINUTES);
    store(transaction, id, booking, |link| link.due = Some(again))?;
    view(transaction, id, None)
}

fn view(transaction: &mut Transaction<'_>, id: RecordId, reply: Option<LegReplyView>) -> Result<Outcome, CommandError> {
    let booking = booking_of(transaction, id)?;
    let link = link_of(&booking, id)?;
    Ok(Outcome::Leg(Box::new(LegView {
        booking: BookingId {
            venue: id.venue,
            seq: id.seq,
            secret: booking.secret,
        },
        order: link.order,
        leg: link.leg,
        state: link.state,
        reply,
        cancelled_by_venue: link.cancelled_by_venue.clone(),
        acknowledged: link.acknowledged,
    })))
}

/// Changes the link and stores the booking. Keeps the index of due tasks up to date.
pub(super) fn store(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    mut booking: Booking,
    change: impl FnOnce(&mut OrderLink),
) -> Result<(), CommandError> {
    let Some(link) = booking.order.as_mut() else {
        return Err(no_link(id).into());
    };
    let before = link.due;
    change(link);
    let after = link.due;
    reschedule(transaction, id.venue, TaskId::Leg(id.seq), before, after)?;
    transaction.set_booking(id, booking)?;
    Ok(())
}

pub(super) fn booking_of(transaction: &mut Transaction<'_>, id: RecordId) -> Result<Booking, RowsError> {
    match transaction.record(id)? {
        Some(Record::Booking(booking)) => Ok(booking.clone()),
        _ => Err(damaged(&Key::record(id), "the booking of a leg is missing".to_owned())),
    }
}

pub(super) fn link_of(booking: &Booking, id: RecordId) -> Result<&OrderLink, RowsError> {
    booking.order.as_deref().ok_or_else(|| no_link(id))
}

fn no_link(id: RecordId) -> RowsError {
    damaged(&Key::record(id), "the booking of a leg belongs to no order".to_owned())
}
