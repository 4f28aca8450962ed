//! Keeps the list of owed amounts, and settles them. A *balance* is what a booking has in the account `takings`:
//! positive if the buyer owes it, negative if the venue does.
//!
//! The balance of a booking is the sum of its journal lines. That of an order is taken from the order, because staff
//! can also note a failed refund as paid without posting it.

use std::ops::ControlFlow;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::orders::OrderRecord;
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};
use rotunda_booking::owed::{Owed, OwedCommand, OwedKind, OwedOutcome, SettledBy};
use rotunda_booking::time::Timestamp;

use super::rows::{LinesRead, OwedId};
use crate::bookings::{OtherParts, Record, RecordId};
use crate::keys::{self, Key};
use crate::ledger::{self, JournalEntry, Transfer};
use crate::machine::{CommandError, Transaction};
use crate::rows::{RowsError, try_scan};
use crate::values::decode_row;
use crate::{drawers, orders};

/// Number of journal lines that one update reads, which takes a few milliseconds.
const LINES_PER_UPDATE: u64 = 2_000;

pub(crate) fn apply(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    command: &OwedCommand,
) -> Result<Outcome, CommandError> {
    transaction.known_catalogue(venue)?;
    Ok(Outcome::Owed(match command {
        OwedCommand::Update => update(transaction, venue)?,
        OwedCommand::Settle { booking, amount, by } => {
            settle(transaction, RecordId { venue, seq: *booking }, *amount, by)?
        }
    }))
}

/// Reads only lines of earlier log entries, which every replica has in its store.
fn update(transaction: &mut Transaction<'_>, venue: VenueNo) -> Result<OwedOutcome, RowsError> {
    let before = transaction.row::<LinesRead>(venue)?.map_or(0, |read| read.through);
    let line = |after: u64| Key::ledger(venue, after + 1);
    let (from, to) = (line(before), line(before + LINES_PER_UPDATE));
    let (mut through, mut found) = (before, Vec::new());
    try_scan(transaction.rows(), &from, &to, |key, value| {
        let entry: JournalEntry = decode_row(key, value)?;
        let postings = entry
            .postings
            .iter()
            .filter(|posting| posting.account == Account::Takings);
        let amount: i64 = postings.map(|posting| posting.amount).sum();
        // A gift card that is issued as a refund names no booking.
        if amount != 0 && entry.booking != 0 {
            found.push((entry.booking, entry.reason, amount, entry.at));
        }
        through = keys::last_number(key).unwrap_or(through);
        Ok(ControlFlow::Continue(()))
    })?;
    for (seq, reason, amount, at) in found {
        let id = RecordId { venue, seq };
        let balance = match transaction.row::<OrderRecord>(id)? {
            Some(order) => -order.owed(),
            // Such a line was entered when it was posted.
            None if matches!(reason, Reason::Payment | Reason::Refund) => continue,
            None => balance(transaction, id)?.saturating_add(amount),
        };
        set_balance(transaction, id, balance, at)?;
    }
    if through > before {
        *transaction.row_mut::<LinesRead>(venue)? = Some(LinesRead { through });
    }
    let more = through - before == LINES_PER_UPDATE;
    Ok(OwedOutcome::Updated { more })
}

fn settle(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    amount: Option<i64>,
    by: &SettledBy,
) -> Result<OwedOutcome, CommandError> {
    let Some(Record::Booking(booking)) = transaction.record(id)? else {
        return Err(Refusal::new(
            RefusalCode::UnknownBooking,
            "there is no such booking; check its reference",
        )
        .into());
    };
    let channel = booking.channel;
    let of_order = transaction.row::<OrderRecord>(id)?.map(|order| -order.owed());
    let balance = of_order.map_or_else(|| balance(transaction, id), Ok)?;
    let (kind, reason) = match balance {
        0 => {
            let detail = "nothing is owed for this booking, or it was settled a moment ago; pay and take nothing";
            return Err(Refusal::new(RefusalCode::NothingOwed, detail).into());
        }
        ..0 => (OwedKind::Refund, Reason::Refund),
        _ => (OwedKind::Unpaid, Reason::Payment),
    };
    let (owed, amount) = (balance.abs(), amount.unwrap_or(balance.abs()));
    let refuse = |detail: String| Err(Refusal::new(RefusalCode::InvalidAmount, detail).into());
    if !(1..=owed).contains(&amount) {
        return refuse(format!("{owed} minor units are owed; settle at most that"));
    }
    if of_order.is_some() && amount != owed {
        return refuse(format!(
            "the refunds of an order are settled together; settle all {owed} minor units"
        ));
    }
    let received = amount * balance.signum();
    let account = match by {
        SettledBy::Counter(payment) => Some(drawers::pay(transaction, id, channel, payment, received)?),
        SettledBy::Transfer => Some(Account::Bank),
        SettledBy::WrittenOff => Some(Account::Goodwill),
        SettledBy::GiftCard if kind == OwedKind::Refund => None,
        SettledBy::GiftCard => {
            return refuse("a gift card settles only a refund; take the money in another way".into());
        }
    };
    if let Some(account) = account {
        let moved = Transfer {
            reason,
            booking: id.seq,
            channel,
            to: account,
            from: Account::Takings,
            amount: received,
        };
        ledger::post_transfer(transaction, id.venue, moved)?;
    }
    if *by == SettledBy::WrittenOff && kind == OwedKind::Unpaid {
        transaction
            .row_mut::<OtherParts>(id)?
            .get_or_insert_default()
            .written_off += amount;
    }
    match of_order {
        Some(_) => orders::settle_owed(transaction, id, *by != SettledBy::WrittenOff)?,
        None => set_balance(transaction, id, balance - received, transaction.now)?,
    }
    let left = owed - amount;
    Ok(OwedOutcome::Settled { kind, amount, left })
}

fn balance(transaction: &mut Transaction<'_>, id: RecordId) -> Result<i64, RowsError> {
    let [refund, unpaid] = OwedId::of_booking(id.venue, id.seq);
    let mut amount = |id| Ok::<_, RowsError>(transaction.row::<Owed>(id)?.map_or(0, |owed| owed.amount));
    Ok(amount(unpaid)? - amount(refund)?)
}

/// Enters a payment or refund that is posted in this entry.
pub(crate) fn add_to_balance(transaction: &mut Transaction<'_>, id: RecordId, amount: i64) -> Result<(), RowsError> {
    let balance = balance(transaction, id)?.saturating_add(amount);
    set_balance(transaction, id, balance, transaction.now)
}

/// Sets the balance of a booking or order, which has changed at the time `at`.
pub(crate) fn set_balance(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    balance: i64,
    at: Timestamp,
) -> Result<(), RowsError> {
    let [refund, unpaid] = OwedId::of_booking(id.venue, id.seq);
    set(transaction, refund, |_| balance.saturating_neg(), at)?;
    set(transaction, unpaid, |_| balance, at)
}

/// Lists money that a blocked gift card has got back.
pub(crate) fn add_to_gift_card(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    number: u64,
    amount: i64,
) -> Result<(), RowsError> {
    let kind = OwedKind::BlockedGiftCard;
    let sum = |before: i64| before.saturating_add(amount);
    set(transaction, OwedId { venue, kind, number }, sum, transaction.now)
}

/// Takes a gift card off the list.
pub(crate) fn forget_gift_card(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    number: u64,
) -> Result<(), RowsError> {
    let kind = OwedKind::BlockedGiftCard;
    set(transaction, OwedId { venue, kind, number }, |_| 0, transaction.now)
}

fn set(
    transaction: &mut Transaction<'_>,
    id: OwedId,
    change: impl Fn(i64) -> i64,
    at: Timestamp,
) -> Result<(), RowsError> {
    let before = transaction.row::<Owed>(id)?.copied();
    let amount = change(before.map_or(0, |owed| owed.amount));
    let after = (amount > 0).then(|| Owed {
        kind: id.kind,
        number: id.number,
        amount,
        since: before.map_or(at, |owed| owed.since),
    });
    if after != before {
        *transaction.row_mut::<Owed>(id)? = after;
    }
    Ok(())
}
