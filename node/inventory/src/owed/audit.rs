//! The audit log's text about commands that settle owed amounts.

use rotunda_booking::command::Payment;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::owed::{OwedCommand, OwedOutcome, SettledBy};
use rotunda_booking::reference;

pub(crate) fn about_owed(slug: &str, command: &OwedCommand, outcome: &Outcome) -> String {
    let OwedCommand::Settle { booking, by, .. } = command else {
        return String::new();
    };
    let reference = reference::text(slug, *booking);
    let way = match by {
        SettledBy::Counter(Payment::Cash { drawer } | Payment::Split { drawer, .. }) => drawer,
        SettledBy::Counter(Payment::Card) => "card",
        SettledBy::Transfer => "transfer",
        SettledBy::GiftCard => "gift card",
        SettledBy::WrittenOff => "written off",
    };
    match outcome {
        Outcome::Owed(OwedOutcome::Settled { amount, .. }) => format!("{reference} {amount} {way}"),
        _ => format!("{reference} {way}"),
    }
}
