//! Payments and refunds at a counter. Cash is rounded to the smallest coin of its currency: the sale keeps its price,
//! the drawer gets what coins can pay, and a journal line posts the difference. A refusal changes nothing.

use rotunda_booking::command::{Channel, Payment};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::money::round_to;
use rotunda_booking::outcome::{Refusal, RefusalCode};

use super::apply::{MAX_CASH, find_open};
use super::rows::{Drawer, DrawerId};
use crate::bookings::RecordId;
use crate::ledger::{self, Transfer};
use crate::machine::{CommandError, Transaction};

/// A drawer's id, and what the drawer gets.
type InCash<'a> = (&'a str, i64);

/// The parts of a sale's total that are paid in cash and by card.
pub(crate) fn parts(payment: &Payment, total: i64) -> Result<(Option<InCash<'_>>, i64), Refusal> {
    match payment {
        Payment::Cash { drawer } => Ok((Some((drawer, total)), 0)),
        Payment::Card => Ok((None, total)),
        Payment::Split { drawer, card } if (1..total).contains(card) => Ok((Some((drawer, total - card)), *card)),
        Payment::Split { .. } => {
            let detail = format!("{total} minor units are due; the part by card must be less, and more than zero");
            Err(Refusal::new(RefusalCode::InvalidAmount, detail))
        }
    }
}

/// Adds the cash of a sale to a drawer.
pub(crate) fn take(
    transaction: &mut Transaction<'_>,
    booking: RecordId,
    channel: Channel,
    drawer: &str,
    amount: i64,
) -> Result<(), CommandError> {
    let (mut row, cash) = changed(transaction, booking.venue, drawer, amount)?;
    row.bookings += 1;
    store(transaction, booking, channel, row, (amount, cash))
}

/// Takes a further payment, or (with a negative amount) hands out a refund. Returns the account for the caller's
/// posting.
pub(crate) fn pay(
    transaction: &mut Transaction<'_>,
    booking: RecordId,
    channel: Channel,
    payment: &Payment,
    amount: i64,
) -> Result<Account, CommandError> {
    let Some(drawer) = drawer_of(payment)? else {
        return Ok(Account::Card);
    };
    let (row, cash) = changed(transaction, booking.venue, drawer, amount)?;
    store(transaction, booking, channel, row, (amount, cash))?;
    Ok(Account::Cash)
}

/// Refuses if [`pay`] would refuse to hand out this amount.
pub(crate) fn must_be_able_to_refund(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    payment: &Payment,
    amount: i64,
) -> Result<(), CommandError> {
    match drawer_of(payment)? {
        Some(drawer) if amount > 0 => changed(transaction, venue, drawer, -amount).map(drop),
        _ => Ok(()),
    }
}

fn drawer_of(payment: &Payment) -> Result<Option<&str>, Refusal> {
    match payment {
        Payment::Cash { drawer } => Ok(Some(drawer)),
        Payment::Card => Ok(None),
        Payment::Split { .. } => {
            let detail = "only a sale is paid partly by card; settle this amount either in cash or by card";
            Err(Refusal::new(RefusalCode::InvalidAmount, detail))
        }
    }
}

/// The drawer after a payment or refund, and the cash that has moved.
fn changed(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    drawer: &str,
    amount: i64,
) -> Result<(Drawer, i64), CommandError> {
    let mut row = find_open(transaction, DrawerId::of(venue, drawer), drawer)?;
    let coin = transaction.known_catalogue(venue)?.payable(transaction.rules).coin;
    let cash = round_to(amount, coin);
    if cash < 0 {
        row.given_back = row.given_back.saturating_sub(cash);
    } else {
        row.sales = row.sales.saturating_add(cash);
    }
    if row.sales > MAX_CASH {
        return Err(Refusal::new(RefusalCode::TooLarge, "no drawer holds so much; close it").into());
    }
    if row.expected() < 0 {
        let detail = "the drawer has less than is to be given back; name another one";
        return Err(Refusal::new(RefusalCode::QuantityOutOfRange, detail).into());
    }
    Ok((row, cash))
}

fn store(
    transaction: &mut Transaction<'_>,
    booking: RecordId,
    channel: Channel,
    row: Drawer,
    (amount, cash): (i64, i64),
) -> Result<(), CommandError> {
    let id = DrawerId::of(booking.venue, &row.name);
    *transaction.row_mut::<Drawer>(id)? = Some(row);
    if cash == amount {
        return Ok(());
    }
    let rounded = Transfer {
        reason: if amount < 0 { Reason::Refund } else { Reason::Payment },
        booking: booking.seq,
        channel,
        to: Account::Cash,
        from: Account::Rounding,
        amount: cash - amount,
    };
    ledger::post_transfer(transaction, booking.venue, rounded)
}
