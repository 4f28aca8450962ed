//! Orders: applies their commands. [`rotunda_booking::orders`] has the rules; this module connects them with places,
//! tickets, the ledger and the rows.
//!
//! An order has a booking at each of its venues, called a *leg*. The order itself is stored at its *home*, the venue of
//! the first leg. A log entry that changes the order therefore also carries out the steps that the new state requires
//! of the first leg (`home`), so an order for one museum is pinned, or committed and confirmed, in one entry.

use rotunda_booking::command::Command;
use rotunda_booking::orders::OrderCommand;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::terms::Requester;

use super::home::contact;
use super::{home, legs, tasks};
use crate::machine::{CommandError, Transaction};

pub(crate) fn apply(
    transaction: &mut Transaction<'_>,
    command: &Command,
    order: &OrderCommand,
) -> Result<Outcome, CommandError> {
    let (venue, by_staff) = (command.venue, command.is_by_staff());
    match order {
        OrderCommand::Place(order) => home::place(transaction, venue, order),
        OrderCommand::HoldLeg(leg) => legs::hold(transaction, venue, leg),
        OrderCommand::Leg { booking, step } => legs::take_step(transaction, venue, *booking, step),
        OrderCommand::Report { order, nonce, report } => home::report(
            transaction,
            venue,
            *order,
            *nonce,
            report,
            &Requester::of(by_staff, None),
        ),
        OrderCommand::Claim { task, due } => tasks::claim(transaction, venue, *task, *due),
        OrderCommand::Wake { order, payment } => home::wake(transaction, venue, *order, *payment),
        OrderCommand::SellOnAccount { booking, nonce } => {
            crate::bookings::confirm::sell_on_account(transaction, venue, *booking, *nonce, by_staff)
        }
        OrderCommand::SettleRefund { order, refund } => home::settle_refund(transaction, venue, *order, *refund),
        OrderCommand::Recipient { booking, change } => {
            crate::invoices::change_recipient(transaction, venue, *booking, change, by_staff)
        }
        OrderCommand::Debit(request) => crate::vouchers::debits::apply(transaction, venue, request),
        OrderCommand::SetContact { order, contact } => contact::set(transaction, venue, *order, contact),
        OrderCommand::ReplaceContact {
            order,
            contact,
            revision,
        } => contact::replace(transaction, venue, *order, contact, *revision),
        OrderCommand::RekeyContact { order, contact } => contact::rekey(transaction, venue, *order, contact),
        OrderCommand::EraseContact { order } => contact::erase(transaction, venue, *order),
    }
}
