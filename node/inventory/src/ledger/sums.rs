//! Sums over blocks of journal lines, so that a report need not read the lines. From version 4 of the rules on, each
//! line is added to its block when it is posted. A complete block is added to the block of the next level.
//!
//! Blocks go by line number, not by time, so the sums serve any period in any time zone: a report finds the period's
//! lines, and covers them with the largest blocks that fit. It uses only complete blocks, and reads the lines of all
//! others. So lines that were posted without sums never make a report wrong, only slower. Each new line also adds a few
//! of these older lines to their blocks, newest first, until none is left.

use rotunda_booking::catalogue::GoodKind;
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::command::Channel;
use rotunda_booking::goods::ledger_name;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::staff::{Sold, sum_of};
use rotunda_booking::time::Timestamp;

use super::rows::JournalEntry;
use crate::catalogue::VenueRow;
use crate::keys::{Key, Table};
use crate::machine::Transaction;
use crate::rows::RowsError;
use crate::values::Row;

/// Lines in a block of level 0, and blocks in one of the next level. This is part of the stored format. Unit tests use
/// a small number, so that short scripts fill blocks of every level.
pub(super) const FAN_OUT: u64 = if cfg!(test) { 2 } else { 32 };

/// Number of levels. A block of the highest one has a million lines.
pub(super) const LEVELS: u8 = 4;

/// Older lines that each new line adds to their blocks. The lines of a year are summed up after three weeks of sales.
/// All replicas must use the same number.
const OLD_LINES_PER_LINE: u64 = 16;

/// Id of a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct BlockId {
    venue: VenueNo,
    level: u8,
    /// Position among the blocks of its level, from 0.
    position: u64,
}

impl BlockId {
    /// The block of a level that has the line with this number.
    pub(super) const fn of_line(venue: VenueNo, level: u8, number: u64) -> Self {
        let position = (number - 1) / lines_in_block(level);
        Self { venue, level, position }
    }
}

/// Number of lines in a complete block.
pub(super) const fn lines_in_block(level: u8) -> u64 {
    FAN_OUT.pow(level as u32 + 1)
}

/// Sums over some journal lines. Each list is in order of its keys, and has an element for everything that a line
/// mentions, even if its sum is zero.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct LedgerSums {
    /// Number of lines.
    pub(crate) lines: u64,
    pub(crate) items: Vec<(ItemGroup, ItemSum)>,
    /// The lines with items, without the amounts of gift cards.
    pub(crate) channels: Vec<(Channel, Sold)>,
    pub(crate) postings: Vec<(PostingGroup, PostingSum)>,
}

/// What distinguishes items in [`LedgerSums`]. Product and unit are numbers in [`VenueRow::names`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Wire)]
pub(crate) struct ItemGroup {
    pub(crate) product: u16,
    pub(crate) unit: u16,
    pub(crate) channel: Channel,
}

impl ItemGroup {
    /// The sale of a gift card is no revenue. The tickets and goods that the card pays for are.
    pub(crate) fn is_gift_card(self, names: &VenueRow) -> bool {
        names.name(self.product) == ledger_name(GoodKind::GiftCard)
    }
}

/// Items sold, less those taken back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct ItemSum {
    pub(crate) quantity: i64,
    pub(crate) total: i64,
    pub(crate) tax: i64,
}

impl ItemSum {
    const fn add(&mut self, other: Self) {
        self.quantity = self.quantity.saturating_add(other.quantity);
        self.total = self.total.saturating_add(other.total);
        self.tax = self.tax.saturating_add(other.tax);
    }
}

/// What distinguishes postings in [`LedgerSums`]. Reports decide what an account or a reason means, so a new one needs
/// no change here.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Wire)]
pub(crate) struct PostingGroup {
    pub(crate) account: Account,
    pub(crate) reason: Reason,
    /// Whether the posting's line sells or takes back items.
    pub(crate) has_items: bool,
    /// Whether the amount is negative.
    pub(crate) is_credit: bool,
}

/// Number and amount of postings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct PostingSum {
    pub(crate) count: u64,
    pub(crate) amount: i64,
}

impl PostingSum {
    const fn add(&mut self, other: Self) {
        self.count = self.count.saturating_add(other.count);
        self.amount = self.amount.saturating_add(other.amount);
    }
}

impl LedgerSums {
    pub(super) fn add_line(&mut self, names: &VenueRow, entry: &JournalEntry) {
        self.lines += 1;
        let (channel, has_items, mut amount) = (entry.channel, !entry.items.is_empty(), 0_i64);
        for item in &entry.items {
            let (product, unit) = (item.product, item.unit);
            let group = ItemGroup { product, unit, channel };
            sum_of(&mut self.items, group).add(ItemSum {
                quantity: item.quantity,
                total: item.total,
                tax: item.tax,
            });
            if !group.is_gift_card(names) {
                amount = amount.saturating_add(item.total);
            }
        }
        if has_items {
            sum_of(&mut self.channels, channel).add(Sold {
                places: entry.places,
                amount,
                refunds: amount.min(0).saturating_neg(),
            });
        }
        for posting in &entry.postings {
            let amount = posting.amount;
            let group = PostingGroup {
                account: posting.account,
                reason: entry.reason,
                has_items,
                is_credit: amount < 0,
            };
            sum_of(&mut self.postings, group).add(PostingSum { count: 1, amount });
        }
    }

    pub(super) fn add(&mut self, other: &Self) {
        self.lines += other.lines;
        for (group, sum) in &other.items {
            sum_of(&mut self.items, *group).add(*sum);
        }
        for (channel, sold) in &other.channels {
            sum_of(&mut self.channels, *channel).add(*sold);
        }
        for (group, sum) in &other.postings {
            sum_of(&mut self.postings, *group).add(*sum);
        }
    }
}

impl Row for LedgerSums {
    type Id = BlockId;

    fn key(id: BlockId) -> Key {
        Key::ledger_sums(id.venue, id.level, id.position)
    }
}

/// Where the sums of a venue began: at its first line under version 4 of the rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct SumsStart {
    /// Log time of that line.
    pub(crate) at: Timestamp,
    /// The lines up to this number are in no block yet.
    unsummed: u64,
}

impl Row for SumsStart {
    type Id = VenueNo;

    fn key(id: VenueNo) -> Key {
        Key::of_venue(Table::SumsStart, id).0
    }
}

/// Adds a new line to the sums, and some of the older lines that are still missing.
pub(super) fn add_new_line(
    transaction: &mut Transaction<'_>,
    (venue, names): (VenueNo, &VenueRow),
    number: u64,
    entry: &JournalEntry,
) -> Result<(), RowsError> {
    add_to_blocks(transaction, (venue, names), number, entry)?;
    let stored = transaction.row::<SumsStart>(venue)?.copied();
    let mut start = stored.unwrap_or(SumsStart {
        at: transaction.now,
        unsummed: number - 1,
    });
    for _ in 0..OLD_LINES_PER_LINE.min(start.unsummed) {
        let old = transaction.appended_row(Key::ledger(venue, start.unsummed))?;
        add_to_blocks(transaction, (venue, names), start.unsummed, &old)?;
        start.unsummed -= 1;
    }
    if stored != Some(start) {
        *transaction.row_mut::<SumsStart>(venue)? = Some(start);
    }
    Ok(())
}

/// The order in which lines are added does not matter: a block moves up when it has all of them.
fn add_to_blocks(
    transaction: &mut Transaction<'_>,
    (venue, names): (VenueNo, &VenueRow),
    number: u64,
    entry: &JournalEntry,
) -> Result<(), RowsError> {
    let mut below: Option<LedgerSums> = None;
    for level in 0..LEVELS {
        let block = transaction.row_mut::<LedgerSums>(BlockId::of_line(venue, level, number))?;
        let block = block.get_or_insert_default();
        match &below {
            None => block.add_line(names, entry),
            Some(below) => block.add(below),
        }
        if block.lines < lines_in_block(level) {
            break;
        }
        below = Some(block.clone());
    }
    Ok(())
}
