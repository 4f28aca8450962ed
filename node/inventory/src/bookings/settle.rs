//! Settles the amount that a cancellation or exchange makes due.
//!
//! Cash moves into or out of a drawer in the same entry, so a drawer's expected cash is always what it contains. If the
//! command names no way, a booking that was paid in cash is settled with the same drawer, provided that staff are there
//! to hand the money out (from version 4 of the rules on) and the drawer can. Otherwise the amount stays owed
//! ([`Account::Takings`]), as does any part of a refund that exceeds the cash paid.

use rotunda_booking::command::{Payment, Rules};

use super::rows::{Booking, Cash, RecordId};
use crate::drawers;
use crate::ledger::Settlement;
use crate::machine::{CommandError, Transaction};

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
