//! Confirm: sells the held places, issues the tickets and posts the sale to the journal. A hold can be confirmed after
//! its deadline as long as no `Expire` has ended it: the order in the log decides.

use rotunda_booking::command::{Channel, Command, Payment, Rules};
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::outcome::{BookingStatus, LineProblem, Outcome, Refusal, RefusalCode};

use super::line_visit::{is_dropped, slot_of};
use super::rows::{Booking, Cash, RecordId};
use super::settle::OtherParts;
use super::{find_booking, must_be_held, store_booking};
use crate::answers::must_be_answered;
use crate::ledger::{self, BookingPosting, SaleItem, Settlement};
use crate::machine::{CommandError, PlaceMove, Transaction};
use crate::mutant::mutant;
use crate::outbox::{self, Event};
use crate::{drawers, goods, passes};

pub(crate) fn confirm(
    transaction: &mut Transaction<'_>,
    command: &Command,
    booking: BookingId,
    nonce: u64,
    payment: Option<&Payment>,
) -> Result<Outcome, CommandError> {
    let venue = command.venue;
    let (id, mut booking) = find_booking(transaction, venue, booking)?;
    // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
    if !(mutant!(ConfirmAfterExpiry) && booking.status == BookingStatus::Expired) {
        must_be_held(booking.status)?;
    }
    if transaction.rules >= Rules::V2 {
        must_take_place(transaction, venue, &booking)?;
    }
    if transaction.rules >= Rules::V3
        && payment.is_none()
        && (is_public(booking.channel) || transaction.rules >= Rules::V4 && !command.is_by_staff())
        && booking.total() != 0
        && requires_payment(transaction, venue)?
    {
        let detail = "the venue gives tickets only to buyers who have paid; place an order and pay it";
        return Err(Refusal::new(RefusalCode::PaymentRequired, detail).into());
    }
    if !command.is_by_staff() {
        must_be_answered(transaction, id, &booking)?;
    }
    let money = match payment {
        None => {
            goods::must_have_no_gift_card(&booking)?;
            (Account::Takings, Settlement::NOTHING)
        }
        Some(payment) => take_payment(transaction, id, &mut booking, payment)?,
    };
    sell(transaction, id, &mut booking, nonce, money)?;
    store_booking(transaction, id, booking)
}

/// Returns the account that gets the total, and the part that moves on from there to the card's.
fn take_payment(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &mut Booking,
    payment: &Payment,
) -> Result<(Account, Settlement), CommandError> {
    let (Some((drawer, amount)), card) = drawers::parts(payment, booking.total())? else {
        if transaction.rules >= Rules::V4 && !booking.goods().is_empty() {
            booking.cash = Some(Box::default());
        }
        return Ok((Account::Card, Settlement::NOTHING));
    };
    drawers::take(transaction, id, booking.channel, drawer, amount)?;
    if transaction.rules >= Rules::V2 {
        let drawer = drawer.to_owned();
        booking.cash = Some(Box::new(Cash { drawer, amount }));
    }
    if card > 0 {
        transaction.row_mut::<OtherParts>(id)?.get_or_insert_default().by_card = card;
    }
    let by_card = Settlement {
        account: Account::Card,
        amount: card,
    };
    Ok((Account::Cash, by_card))
}

/// Confirms a booking that is paid by a bill. The amount stays owed. Only staff can sell gift cards in this way.
pub(crate) fn sell_on_account(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    booking: BookingId,
    nonce: u64,
    by_staff: bool,
) -> Result<Outcome, CommandError> {
    let (id, mut booking) = find_booking(transaction, venue, booking)?;
    must_be_held(booking.status)?;
    must_take_place(transaction, venue, &booking)?;
    if !by_staff {
        must_be_answered(transaction, id, &booking)?;
        goods::must_have_no_gift_card(&booking)?;
    }
    sell(
        transaction,
        id,
        &mut booking,
        nonce,
        (Account::Takings, Settlement::NOTHING),
    )?;
    store_booking(transaction, id, booking)
}

/// Sells the held places and the goods of a booking, issues its tickets and gift cards, and posts the sale to the
/// account `money`, from which `settled` moves on. The caller stores the booking.
pub(crate) fn sell(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &mut Booking,
    nonce: u64,
    (money, settled): (Account, Settlement),
) -> Result<(), CommandError> {
    let catalogue = transaction.known_catalogue(id.venue)?;
    goods::issue_gift_cards(transaction, id, booking, nonce)?;
    transaction.move_booking_places(id.venue, booking, PlaceMove::Sell)?;
    booking.first_serial = transaction.next_serials(id.venue, booking.persons());
    booking.status = BookingStatus::Confirmed;
    booking.confirmed_at = Some(transaction.now);
    booking.nonce = nonce;
    passes::issue(transaction, id.venue, booking)?;
    let posted = BookingPosting {
        reason: Reason::Sale,
        booking: id.seq,
        channel: booking.channel,
        money,
        settled,
        reversed: &[],
        sold: &SaleItem::of(booking, &catalogue, |_| true),
    };
    ledger::post(transaction, id.venue, &posted)?;
    outbox::emit_sale_event(transaction, id, booking, Event::Confirmed, booking.total());
    Ok(())
}

/// Whether buyers use the channel without the venue's staff.
pub(crate) const fn is_public(channel: Channel) -> bool {
    matches!(channel, Channel::Web | Channel::Kiosk | Channel::Reseller)
}

/// Whether the venue refuses unpaid sales through public channels.
pub(super) fn requires_payment(transaction: &mut Transaction<'_>, venue: VenueNo) -> Result<bool, CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    Ok(catalogue.definition.checkout.payment_required)
}

/// Refuses if the catalogue no longer contains a slot that it contained when the hold was made, for instance because
/// the day was closed: the visitors could not enter. A slot that staff closed by hand refuses only new holds; existing
/// ones can be confirmed.
fn must_take_place(transaction: &mut Transaction<'_>, venue: VenueNo, booking: &Booking) -> Result<(), CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    let mut dropped = Vec::new();
    for (number, line) in booking.remaining_lines() {
        let slot = transaction.slot(slot_of(venue, line))?;
        if is_dropped(&catalogue, line, slot.as_ref()) {
            dropped.push(LineProblem {
                line: number,
                left: None,
                detail: "the venue no longer opens for this slot".to_owned(),
            });
        }
    }
    if dropped.is_empty() {
        return Ok(());
    }
    let detail = "the venue has closed a slot of the booking since it was held; release it and choose another one";
    Err(Refusal::about(RefusalCode::SlotClosed, detail, dropped).into())
}
