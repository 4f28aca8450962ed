//! The journal of sales and cancellations, with double-entry bookkeeping. The postings of each journal line sum to
//! zero. Lines are never changed; a cancellation adds a line of its own. Tax is posted separately from the net amount
//! for each item.
//!
//! Lines are numbered from 1 and form a hash chain: each contains a digest of itself and of the line before
//! ([`chain`]). An auditor who has kept one digest can verify that no earlier line was changed.

use sha2::{Digest, Sha256};

use crate::catalogue::GoodKind;
use crate::codec::wire::{Wire, Writer};
use crate::command::Channel;
use crate::ids::VenueNo;
use crate::inventory::{CommandError, Transaction};
use crate::keys::Key;
use crate::state::{Booking, Catalogue, VenueRow};
use crate::time::Timestamp;

/// An account. Positive amounts are debits. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Wire)]
#[repr(u8)]
pub enum Account {
    /// Money owed by buyers, or to them.
    Takings = 0,
    /// Sales, net of tax.
    Sales = 1,
    /// Tax owed to the authorities.
    Tax = 2,
    /// Cash in the drawers of counters.
    Cash = 3,
    /// Payments through the card terminals of counters.
    Card = 4,
    /// Differences found when counting a drawer: a surplus is a credit, a shortage a debit.
    CashDifference = 5,
    /// Money at payment providers.
    Provider = 6,
    /// Money between an order, whose payments are posted at its first venue, and its legs, whose sales are posted at
    /// their own venues. For each settled order, the postings of all venues to this account add up to zero.
    Clearing = 7,
    /// Fees that payment providers have charged.
    Fees = 8,
    /// Donations, net of tax.
    Donations = 9,
    /// What the museums owe the holders of gift cards. The postings of a network's venues add up to the balances.
    GiftCards = 10,
    /// Gift cards that the museum has given away, and corrections of their balances.
    Goodwill = 11,
}

impl Account {
    /// All accounts.
    pub const ALL: &'static [Account] = &[
        Self::Takings,
        Self::Sales,
        Self::Tax,
        Self::Cash,
        Self::Card,
        Self::CashDifference,
        Self::Provider,
        Self::Clearing,
        Self::Fees,
        Self::Donations,
        Self::GiftCards,
        Self::Goodwill,
    ];

    /// The account's name in JSON responses, such as `cash_difference`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Takings => "takings",
            Self::Sales => "sales",
            Self::Tax => "tax",
            Self::Cash => "cash",
            Self::Card => "card",
            Self::CashDifference => "cash_difference",
            Self::Provider => "provider",
            Self::Clearing => "clearing",
            Self::Fees => "fees",
            Self::GiftCards => "gift_cards",
            Self::Goodwill => "goodwill",
            Self::Donations => "donations",
        }
    }
}

/// Why a line was written. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Wire)]
#[repr(u8)]
pub enum Reason {
    /// A booking was confirmed.
    Sale = 0,
    /// A booking, or some of its lines, were cancelled: the sale's postings with opposite signs.
    Reversal = 1,
    /// A booking was exchanged for other places: its old lines are reversed and its new ones sold.
    Exchange = 2,
    /// A tour was cancelled because it had too few visitors.
    TourCancelled = 3,
    /// A drawer was counted and closed.
    DrawerClosed = 4,
    /// A payment for an order was captured.
    Payment = 5,
    /// A payment for an order was refunded, wholly or in part, or its refund failed and is owed again.
    Refund = 6,
    /// A payment provider charged a fee for a payment, a refund or a dispute, or returned a fee.
    Fee = 7,
    /// Staff issued a gift card without selling it, or corrected its balance.
    GiftCard = 8,
}

impl Reason {
    /// All reasons.
    pub const ALL: &'static [Reason] = &[
        Self::Sale,
        Self::Reversal,
        Self::Exchange,
        Self::TourCancelled,
        Self::DrawerClosed,
        Self::Payment,
        Self::Refund,
        Self::Fee,
        Self::GiftCard,
    ];

    /// The reason's name in JSON responses, such as `tour_cancelled`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Sale => "sale",
            Self::Reversal => "reversal",
            Self::Exchange => "exchange",
            Self::TourCancelled => "tour_cancelled",
            Self::DrawerClosed => "drawer_closed",
            Self::Payment => "payment",
            Self::Refund => "refund",
            Self::Fee => "fee",
            Self::GiftCard => "gift_card",
        }
    }
}

/// An amount posted to an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct Posting {
    /// Index of the item in the journal line, from 0; also 0 if the posting belongs to no item.
    pub item: u16,
    /// The account.
    pub account: Account,
    /// Amount in minor units of the venue's currency.
    pub amount: i64,
}

/// One line of the journal, as returned to clients and as hashed.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct LedgerLine {
    /// Number within the venue, from 1.
    pub number: u64,
    /// Time of the log entry that added the line.
    pub at: Timestamp,
    /// Reason for the posting.
    pub reason: Reason,
    /// The booking's sequence number; 0 if the line concerns no booking.
    pub booking: u64,
    /// Sales channel.
    pub channel: Channel,
    /// Number of places sold, less those taken back.
    pub places: i64,
    /// Items sold or taken back.
    pub items: Vec<LedgerItem>,
    /// Postings, which sum to zero.
    pub postings: Vec<Posting>,
    /// Hash of this line and all lines before it; see [`chain`].
    pub hash: [u8; 32],
}

/// Units (items of one ticket type) sold, or (with negative amounts) taken back.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct LedgerItem {
    /// Product id; for goods, [`crate::goods::ledger_name`].
    pub product: String,
    /// Unit id, or the id of the good.
    pub unit: String,
    /// Quantity.
    pub quantity: i64,
    /// Total in minor units, tax included.
    pub total: i64,
    /// Tax contained in `total`.
    pub tax: i64,
}

/// Prefix of the hashed data.
const CONTEXT: &[u8] = b"rotunda ledger 1\0";

/// The digest of a line: SHA-256 over [`CONTEXT`], the digest of the previous line (zeros for the first), and the
/// encoded line with zeros in place of its own digest.
#[must_use]
pub fn chain(before: &[u8; 32], line: &LedgerLine) -> [u8; 32] {
    let mut writer = Writer::append_to(Vec::with_capacity(256));
    writer.raw(CONTEXT);
    writer.raw(before);
    writer.put(&LedgerLine {
        hash: [0; 32],
        ..line.clone()
    });
    Sha256::digest(writer.finish()).into()
}

/// A journal line as stored in a row.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct JournalEntry {
    pub(crate) reason: Reason,
    /// The booking's sequence number.
    pub(crate) booking: u64,
    pub(crate) at: Timestamp,
    pub(crate) channel: Channel,
    /// Number of places sold, less those taken back.
    pub(crate) places: i64,
    pub(crate) items: Vec<Item>,
    pub(crate) postings: Vec<Posting>,
    pub(crate) hash: [u8; 32],
}

/// A [`LedgerItem`] with numbers instead of names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct Item {
    pub(crate) product: u16,
    pub(crate) unit: u16,
    pub(crate) quantity: i64,
    pub(crate) total: i64,
    pub(crate) tax: i64,
}

impl JournalEntry {
    /// The line as returned to clients.
    pub(crate) fn line(&self, venue: &VenueRow, number: u64) -> LedgerLine {
        LedgerLine {
            number,
            at: self.at,
            reason: self.reason,
            booking: self.booking,
            channel: self.channel,
            places: self.places,
            items: self
                .items
                .iter()
                .map(|item| LedgerItem {
                    product: venue.name(item.product).to_owned(),
                    unit: venue.name(item.unit).to_owned(),
                    quantity: item.quantity,
                    total: item.total,
                    tax: item.tax,
                })
                .collect(),
            postings: self.postings.clone(),
            hash: self.hash,
        }
    }
}

/// A payment or refund at a counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Settlement {
    pub(crate) account: Account,
    /// Positive for a payment, negative for a refund.
    pub(crate) amount: i64,
}

impl Settlement {
    /// No payment: the amount stays owed.
    pub(crate) const NOTHING: Self = Self {
        account: Account::Takings,
        amount: 0,
    };
}

/// A slot line or good of a booking that is sold or taken back. Quantity and amounts are never negative.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SaleItem {
    /// Line number in the booking.
    pub(crate) line: u16,
    /// Number of the product's id in [`VenueRow::names`]; for a good, that of [`crate::goods::ledger_name`].
    pub(crate) product: u16,
    /// Number of the id of the unit or good in the same list.
    pub(crate) unit: u16,
    pub(crate) article: Article,
    pub(crate) quantity: u32,
    /// Price in minor units, tax included, before a discount.
    pub(crate) unit_price: i64,
    /// Total in minor units, tax included, after a discount.
    pub(crate) total: i64,
    /// Tax contained in `total`.
    pub(crate) tax: i64,
    pub(crate) tax_basis_points: u32,
}

/// What a [`SaleItem`] sells.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Article {
    /// Places in the slot that begins at `start`.
    Visit {
        start: Timestamp,
        offset_minutes: i16,
        places: u32,
    },
    /// A good, with its display name at the time of the hold.
    Good { kind: GoodKind, name: String },
}

impl SaleItem {
    /// The selected slot lines and goods of a booking, except those that were cancelled individually.
    pub(crate) fn of(booking: &Booking, catalogue: &Catalogue, selected: impl Fn(u16) -> bool) -> Vec<Self> {
        let lines = booking.remaining_lines().filter(|(number, _)| selected(*number));
        let lines = lines.map(|(number, line)| Self {
            line: number,
            product: line.product,
            unit: line.unit,
            article: Article::Visit {
                start: line.start,
                offset_minutes: line.offset_minutes,
                places: line.places(),
            },
            quantity: line.quantity,
            unit_price: line.unit_price,
            total: line.total,
            tax: line.tax,
            tax_basis_points: booking.tax_rate(number, catalogue),
        });
        let goods = booking.remaining_goods().filter(|(number, _)| selected(*number));
        let goods = goods.map(|(number, good)| Self {
            line: number,
            product: good.group,
            unit: good.good,
            article: Article::Good {
                kind: good.kind,
                name: good.name.clone(),
            },
            quantity: good.quantity,
            unit_price: good.unit_price,
            total: good.total,
            tax: good.tax,
            tax_basis_points: good.tax_basis_points,
        });
        lines.chain(goods).collect()
    }

    /// The account that is credited with the net amount of a sale. A gift card is a debt until it is spent.
    pub(crate) const fn account(&self) -> Account {
        match &self.article {
            Article::Visit { .. } => Account::Sales,
            Article::Good { kind, .. } => match kind {
                GoodKind::Item => Account::Sales,
                GoodKind::Donation => Account::Donations,
                GoodKind::GiftCard => Account::GiftCards,
            },
        }
    }
}

/// The lines and amounts to post for a booking.
pub(crate) struct BookingPosting<'a> {
    pub(crate) reason: Reason,
    /// The booking's sequence number.
    pub(crate) booking: u64,
    pub(crate) channel: Channel,
    /// The account to which the lines' totals are posted.
    pub(crate) money: Account,
    /// The part that was paid or refunded at a counter, and therefore moves from `money` to another account.
    pub(crate) settled: Settlement,
    /// Slot lines and goods to reverse.
    pub(crate) reversed: &'a [SaleItem],
    /// Slot lines and goods to sell.
    pub(crate) sold: &'a [SaleItem],
}

/// Posts sold and reversed lines of a booking to the journal.
pub(crate) fn post(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    posted: &BookingPosting<'_>,
) -> Result<(), CommandError> {
    let reversed = posted.reversed.iter().map(|line| (-1, line));
    let lines = reversed.chain(posted.sold.iter().map(|line| (1, line)));
    let count = posted.reversed.len() + posted.sold.len();
    let mut items = Vec::with_capacity(count);
    let mut postings = Vec::with_capacity(3 * count);
    let mut places = 0;
    for (number, (sign, line)) in (0u16..).zip(lines) {
        if let Article::Visit { places: taken, .. } = line.article {
            places += sign * i64::from(taken);
        }
        items.push(Item {
            product: line.product,
            unit: line.unit,
            quantity: sign * i64::from(line.quantity),
            total: sign * line.total,
            tax: sign * line.tax,
        });
        let amounts = [
            (posted.money, line.total),
            (line.account(), -(line.total - line.tax)),
            (Account::Tax, -line.tax),
        ];
        let amounts = amounts.into_iter().filter(|(_, amount)| *amount != 0);
        postings.extend(amounts.map(|(account, amount)| Posting {
            item: number,
            account,
            amount: sign * amount,
        }));
    }
    let Settlement { account, amount } = posted.settled;
    if amount != 0 {
        let posting = |account, amount| Posting {
            item: 0,
            account,
            amount,
        };
        postings.extend([posting(account, amount), posting(posted.money, -amount)]);
    }
    let entry = JournalEntry {
        reason: posted.reason,
        booking: posted.booking,
        at: transaction.now,
        channel: posted.channel,
        places,
        items,
        postings,
        hash: [0; 32],
    };
    append(transaction, venue, entry)?;
    crate::invoices::issue(transaction, venue, posted)
}

/// Posts the result of counting a drawer: `difference` is the surplus, or (negative) the shortage.
pub(crate) fn post_difference(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    difference: i64,
) -> Result<(), CommandError> {
    let moved = Transfer {
        reason: Reason::DrawerClosed,
        booking: 0,
        channel: Channel::Counter,
        to: Account::Cash,
        from: Account::CashDifference,
        amount: difference,
    };
    post_transfer(transaction, venue, moved)
}

/// An amount that moves between two accounts, without a sale.
pub(crate) struct Transfer {
    pub(crate) reason: Reason,
    /// The booking's sequence number; 0 for none.
    pub(crate) booking: u64,
    pub(crate) channel: Channel,
    /// The account that is debited.
    pub(crate) to: Account,
    /// The account that is credited.
    pub(crate) from: Account,
    pub(crate) amount: i64,
}

/// Posts a transfer.
pub(crate) fn post_transfer(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    moved: Transfer,
) -> Result<(), CommandError> {
    let amounts = [(moved.to, moved.amount), (moved.from, -moved.amount)];
    let amounts = amounts.into_iter().filter(|(_, amount)| *amount != 0);
    let entry = JournalEntry {
        reason: moved.reason,
        booking: moved.booking,
        at: transaction.now,
        channel: moved.channel,
        places: 0,
        items: Vec::new(),
        postings: amounts
            .map(|(account, amount)| Posting {
                item: 0,
                account,
                amount,
            })
            .collect(),
        hash: [0; 32],
    };
    append(transaction, venue, entry)
}

fn append(transaction: &mut Transaction<'_>, venue: VenueNo, mut entry: JournalEntry) -> Result<(), CommandError> {
    let sum: i128 = entry.postings.iter().map(|posting| i128::from(posting.amount)).sum();
    assert!(sum == 0, "a journal entry sums to zero");
    let catalogue = transaction.known_catalogue(venue)?;
    let counters = transaction.counters_mut(venue);
    let number = counters.next_journal;
    counters.next_journal += 1;
    entry.hash = chain(&counters.journal_hash, &entry.line(&catalogue.row, number));
    counters.journal_hash = entry.hash;
    transaction.append(Key::ledger(venue, number), &entry);
    Ok(())
}
