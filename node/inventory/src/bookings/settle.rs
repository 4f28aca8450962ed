//! Settles the amount that a cancellation or exchange makes due.
//!
//! Cash moves into or out of a drawer in the same entry, so a drawer's expected cash is always what it contains. A
//! booking that was paid in cash is settled with the same drawer, whoever cancels it, because cash can only be refunded
//! at a counter. To use another method or drawer, the command names it. If the command names none, the amount stays
//! owed ([`Account::Takings`]) unless the booking was paid in cash and its drawer can settle it (the drawer may be
//! closed by now). Any part of a refund that exceeds the cash paid also stays owed.

use rotunda_booking::command::{Payment, Rules};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::Account;

use super::rows::{Booking, Cash};
use crate::drawers::move_cash;
use crate::ledger::Settlement;
use crate::machine::{CommandError, Transaction};

/// Settles the amount `due`: positive if the buyer owes it, negative for a refund. A refusal changes nothing.
pub(super) fn settle(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    booking: &mut Booking,
    due: i64,
    payment: Option<&Payment>,
) -> Result<Settlement, CommandError> {
    let (drawer, amount) = match (payment, &booking.cash) {
        _ if due == 0 => return Ok(Settlement::NOTHING),
        (Some(Payment::Card), _) => {
            return Ok(Settlement {
                account: Account::Card,
                amount: due,
            });
        }
        (Some(Payment::Cash { drawer }), _) => (drawer.clone(), due),
        // At most as much as was paid in cash is refunded in cash.
        (None, Some(cash)) if transaction.rules >= Rules::V2 => (cash.drawer.clone(), due.max(-cash.amount)),
        (None, _) => return Ok(Settlement::NOTHING),
    };
    match move_cash(transaction, venue, &drawer, amount) {
        Ok(()) => {}
        Err(CommandError::Refused(_)) if payment.is_none() => return Ok(Settlement::NOTHING),
        Err(error) => return Err(error),
    }
    let before = booking.cash.as_ref().map_or(0, |cash| cash.amount);
    booking.cash = Some(Box::new(Cash {
        drawer,
        // A payment by another method may be refunded in cash, so the amount could become negative.
        amount: before.saturating_add(amount).max(0),
    }));
    Ok(Settlement {
        account: Account::Cash,
        amount,
    })
}
