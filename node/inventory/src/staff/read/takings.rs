//! Adds up the journal by period: what was sold through each channel, and how it was paid.

use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::staff::{Takings, sum_of};

use crate::catalogue::VenueRow;
use crate::ledger::LedgerSums;

pub(super) fn takings(names: &VenueRow, sums: &LedgerSums) -> Takings {
    let gift_cards = sums.items.iter().filter(|(group, _)| group.is_gift_card(names));
    let mut takings = Takings {
        channels: sums.channels.clone(),
        gift_cards: gift_cards.fold(0, |all: i64, (_, sum)| all.saturating_add(sum.total)),
        accounts: Vec::new(),
    };
    for (group, posted) in &sums.postings {
        // The sale of an order is posted to the clearing account, and its payment moves the amount on from there.
        let is_payment = match group.account {
            Account::Takings | Account::Cash | Account::Card | Account::Clearing if group.has_items => true,
            _ => matches!(group.reason, Reason::Payment | Reason::Refund),
        };
        if is_payment {
            let sum = sum_of(&mut takings.accounts, group.account);
            *sum = sum.saturating_add(posted.amount);
        }
    }
    takings
}
