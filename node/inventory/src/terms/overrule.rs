//! A manager's refund or move: passes it to the rules of the ordinary command, and words it for the audit log.

use rotunda_booking::command::Command;
use rotunda_booking::orders::Report;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::reference::Reference;
use rotunda_booking::terms::{Overrule, Overruled, Requester};

use crate::bookings::{cancel, rebook};
use crate::machine::{CommandError, Transaction};
use crate::orders;

#[cold]
pub(crate) fn overrule(
    transaction: &mut Transaction<'_>,
    command: &Command,
    overrule: &Overrule,
) -> Result<Outcome, CommandError> {
    let (venue, by) = (command.venue, &Requester::Manager(overrule.tickets.clone()));
    match &overrule.change {
        Overruled::Cancel {
            booking,
            lines,
            payment,
        } => cancel::cancel(transaction, venue, by, *booking, lines, payment.as_ref()),
        Overruled::Rebook {
            booking,
            nonce,
            lines,
            payment,
        } => rebook::rebook(transaction, venue, by, *booking, *nonce, lines, payment.as_ref()),
        Overruled::Order { order, nonce, report } => orders::report(transaction, venue, *order, *nonce, report, by),
    }
}

/// The reference, how much of the sale was named, and the reason.
pub(crate) fn about_overrule(slug: &str, overrule: &Overrule) -> String {
    let named_in = |report: &Report| {
        report
            .cancelled_legs()
            .into_iter()
            .flatten()
            .map(|(_, lines)| lines.len())
            .sum()
    };
    let (seq, lines) = match &overrule.change {
        Overruled::Cancel { booking, lines, .. } => (booking.seq, lines.len()),
        Overruled::Rebook { booking, .. } => (booking.seq, 0),
        Overruled::Order { order, report, .. } => (order.seq, named_in(report)),
    };
    let counted = |count, noun| match count {
        0 => String::new(),
        1 => format!(", 1 {noun}"),
        _ => format!(", {count} {noun}s"),
    };
    let (lines, tickets) = (counted(lines, "line"), counted(overrule.tickets.len(), "ticket"));
    format!("{}{lines}{tickets}: {}", &*Reference::new(slug, seq), overrule.reason)
}
