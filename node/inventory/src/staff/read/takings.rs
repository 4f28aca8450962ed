//! Adds up the journal by period: what was sold through each channel, and how it was paid.

use std::ops::ControlFlow;

use rotunda_booking::catalogue::GoodKind;
use rotunda_booking::goods::ledger_name;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::staff::{MAX_PERIODS, Sold, StaffAnswer, Takings, sum_of};
use rotunda_booking::time::Timestamp;

use super::{MAX_EXAMINED, Venue};
use crate::catalogue::VenueRow;
use crate::keys::Key;
use crate::ledger::{JournalEntry, first_line_since, last_line};
use crate::rows::{RowsError, try_scan};
use crate::values::decode_row;

pub(super) fn takings(venue: &Venue<'_>, bounds: &[Timestamp], after: u64) -> Result<StaffAnswer, RowsError> {
    let ends = bounds.get(1..bounds.len().min(MAX_PERIODS + 1)).unwrap_or_default();
    let mut periods = vec![Takings::default(); ends.len()];
    let last = last_line(venue.rows, venue.number)?;
    let mut through = match bounds.first() {
        Some(start) => after.max(first_line_since(venue.rows, venue.number, *start, last)? - 1),
        None => after,
    };
    let stop = last.min(through.saturating_add(MAX_EXAMINED));
    let mut more = stop < last;
    if through < stop {
        let line = |number: u64| Key::ledger(venue.number, number + 1);
        try_scan(venue.rows, &line(through), &line(stop), |key, value| {
            let entry: JournalEntry = decode_row(key, value)?;
            let Some(period) = periods.get_mut(ends.partition_point(|end| *end <= entry.at)) else {
                more = false;
                return Ok(ControlFlow::Break(()));
            };
            add(period, &entry, &venue.catalogue.row);
            through += 1;
            Ok(ControlFlow::Continue(()))
        })?;
    }
    Ok(StaffAnswer::Takings { periods, through, more })
}

fn add(period: &mut Takings, entry: &JournalEntry, names: &VenueRow) {
    let is_sale = !entry.items.is_empty();
    if is_sale {
        let mut amount = 0_i64;
        for item in &entry.items {
            let is_gift_card = names.name(item.product) == ledger_name(GoodKind::GiftCard);
            let sum = if is_gift_card {
                &mut period.gift_cards
            } else {
                &mut amount
            };
            *sum = sum.saturating_add(item.total);
        }
        sum_of(&mut period.channels, entry.channel).add(Sold {
            places: entry.places,
            amount,
            refunds: amount.min(0).saturating_neg(),
        });
    }
    // The sale of an order is posted to the clearing account, and its payment moves the amount on from there.
    let is_payment = |account| match account {
        Account::Takings | Account::Cash | Account::Card | Account::Clearing if is_sale => true,
        _ => matches!(entry.reason, Reason::Payment | Reason::Refund),
    };
    for posting in entry.postings.iter().filter(|posting| is_payment(posting.account)) {
        let sum = sum_of(&mut period.accounts, posting.account);
        *sum = sum.saturating_add(posting.amount);
    }
}
