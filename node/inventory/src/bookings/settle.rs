//! Settles the amount that a cancellation or exchange makes due.
//!
//! Cash moves into or out of a drawer in the same entry, so a drawer's expected cash is always what it contains. If the
//! command names no way, a booking that was paid in cash is settled with the same drawer, provided that staff are there
//! to hand the money out (from version 4 of the rules on) and the drawer can. Otherwise the amount stays owed
//! ([`Account::Takings`]), as does any part of a refund that exceeds the cash paid, unless it is one of the
//! [`OtherParts`].

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::command::{Payment, Rules};
use rotunda_booking::ledger::{Account, Reason};

use super::rows::{Booking, Cash, RecordId};
use crate::keys::{Key, Table};
use crate::ledger::{self, Settlement, Transfer};
use crate::machine::{CommandError, Transaction};
use crate::rows::RowsError;
use crate::values::Row;
use crate::{drawers, owed};

/// Amounts that a refund needs, and that the booking's frozen row has no place for. Few bookings have this row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct OtherParts {
    /// The card's part of a split payment.
    pub(crate) by_card: i64,
    /// The amount refunded to that card.
    back_to_card: i64,
    /// The unpaid amount that was written off, less the part that refunds have reversed.
    pub(crate) written_off: i64,
}

impl Row for OtherParts {
    type Id = RecordId;

    fn key(id: RecordId) -> Key {
        Key::numbered(Table::OtherParts, id.venue, id.seq)
    }
}

/// The counter at which an amount is settled.
#[derive(Clone, Copy)]
pub(crate) struct Counter<'a> {
    /// The way that the command names.
    pub(crate) payment: Option<&'a Payment>,
    /// Whether staff have sent the command.
    pub(crate) has_staff: bool,
}

impl Counter<'_> {
    /// No counter is involved.
    pub(crate) const NONE: Self = Self {
        payment: None,
        has_staff: false,
    };
}

/// Settles the amount `due`: positive if the buyer owes it, negative for a refund. A refusal changes nothing.
pub(super) fn settle(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &mut Booking,
    due: i64,
    counter: Counter<'_>,
) -> Result<Settlement, CommandError> {
    let uses_own_drawer = transaction.rules >= Rules::V2 && (counter.has_staff || transaction.rules < Rules::V4);
    let (payment, amount) = match (counter.payment, &booking.cash) {
        _ if due == 0 => return Ok(Settlement::NOTHING),
        (Some(payment), _) => (payment.clone(), due),
        // At most as much as was paid in cash is refunded in cash.
        (None, Some(cash)) if uses_own_drawer => {
            let drawer = cash.drawer.clone();
            (Payment::Cash { drawer }, due.max(-cash.amount))
        }
        (None, _) => return Ok(Settlement::NOTHING),
    };
    let account = match drawers::pay(transaction, id, booking.channel, &payment, amount) {
        Ok(account) => account,
        Err(CommandError::Refused(_)) if counter.payment.is_none() => return Ok(Settlement::NOTHING),
        Err(error) => return Err(error),
    };
    if let Payment::Cash { drawer } = payment {
        let before = booking.cash.as_ref().map_or(0, |cash| cash.amount);
        booking.cash = Some(Box::new(Cash {
            drawer,
            // A payment by another method may be refunded in cash, so the amount could become negative.
            amount: before.saturating_add(amount).max(0),
        }));
    }
    Ok(Settlement { account, amount })
}

/// The account that pays the part of a cancellation's `refund` that [`settle`] has left: the card terminal if a card
/// has paid that much and the cash has gone back. Otherwise it stays owed.
pub(super) fn account_for_rest(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &Booking,
    refund: i64,
    counter: Counter<'_>,
) -> Result<Account, RowsError> {
    let has_no_cash_left = booking.cash.as_ref().is_some_and(|cash| cash.amount == 0);
    if counter.has_staff
        && has_no_cash_left
        && let Some(mut parts) = transaction.row::<OtherParts>(id)?.copied()
        && (1..=parts.by_card - parts.back_to_card).contains(&refund)
    {
        parts.back_to_card += refund;
        *transaction.row_mut::<OtherParts>(id)? = Some(parts);
        return Ok(Account::Card);
    }
    Ok(Account::Takings)
}

/// Reverses a write-off up to the amount of `refund`, so that a buyer is not refunded money that was never paid.
pub(super) fn take_back_write_off(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    booking: &Booking,
    refund: i64,
) -> Result<(), CommandError> {
    if refund > 0
        && let Some(mut parts) = transaction.row::<OtherParts>(id)?.copied()
        && parts.written_off > 0
    {
        let amount = refund.min(parts.written_off);
        parts.written_off -= amount;
        *transaction.row_mut::<OtherParts>(id)? = Some(parts);
        let taken_back = Transfer {
            reason: Reason::Refund,
            booking: id.seq,
            channel: booking.channel,
            to: Account::Takings,
            from: Account::Goodwill,
            amount,
        };
        ledger::post_transfer(transaction, id.venue, taken_back)?;
        owed::add_to_balance(transaction, id, amount)?;
    }
    Ok(())
}
