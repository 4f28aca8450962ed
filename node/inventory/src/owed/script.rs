//! Lines of the golden scripts about owed amounts.
//!
//! ```text
//! update-owed                                 enters further journal lines
//! settle-owed b1 till-1 [700]                 or `card`, `transfer`, `gift-card`, `written-off`; by default all
//! owed?                                       the list
//! ```

#![allow(clippy::unwrap_used, reason = "a test may panic")]

use std::fmt::Write as _;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::owed::{MAX_PAGE, OwedCommand, OwedQuery, SettledBy};
use rotunda_booking::query::{Answer, Query};

use crate::tests::script::World;
use crate::tests::script::commands::payment_from;

impl World {
    pub(crate) fn owed_command(&self, words: &[&str]) -> OwedCommand {
        let [name, way, amount @ ..] = words else {
            return OwedCommand::Update;
        };
        OwedCommand::Settle {
            booking: self.booking(name).seq,
            amount: amount.first().map(|amount| amount.parse().unwrap()),
            by: match *way {
                "transfer" => SettledBy::Transfer,
                "gift-card" => SettledBy::GiftCard,
                "written-off" => SettledBy::WrittenOff,
                counter => SettledBy::Counter(payment_from(counter)),
            },
        }
    }

    /// Answers a line that is a query about owed amounts. Returns whether it is one.
    pub(crate) fn owed_query(&self, venue: VenueNo, words: &[&str], output: &mut String) -> bool {
        if words != ["owed?"] {
            return false;
        }
        let query = OwedQuery::Page {
            from: 0,
            limit: MAX_PAGE,
        };
        let Answer::Owed(page) = self.answer(&Query::Owed { venue, query }) else {
            panic!("no owed amounts")
        };
        for owed in page.owed {
            writeln!(
                output,
                "{:?} {} since {}",
                owed.kind,
                owed.amount,
                owed.since.to_rfc3339(0)
            )
            .unwrap();
        }
        writeln!(
            output,
            "{}",
            if page.is_behind {
                "behind the journal"
            } else {
                "up to date"
            }
        )
        .unwrap();
        true
    }
}
