//! Posts sales, reversals and transfers to the journal. The commands that move money call this.

use rotunda_booking::catalogue::GoodKind;
use rotunda_booking::command::{Channel, Rules};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::{Account, Posting, Reason, chain};
use rotunda_booking::time::Timestamp;

use super::rows::{Item, JournalEntry};
use super::sums;
use crate::bookings::Booking;
use crate::catalogue::Catalogue;
use crate::keys::Key;
use crate::machine::{CommandError, Transaction};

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
    /// Number of the product's id in [`crate::catalogue::VenueRow::names`]; for a good, that of
    /// [`rotunda_booking::goods::ledger_name`].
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
    /// Whether only some tickets of the line are taken back. Their tax is the line's less that of the others, which can
    /// differ from their own by one minor unit.
    pub(crate) is_part: bool,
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
            is_part: false,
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
            is_part: false,
        });
        lines.chain(goods).collect()
    }

    /// The account that is credited with the net amount of a sale. A gift card is a debt until it is spent.
    pub(crate) const fn account(&self) -> Account {
        match &self.article {
            Article::Visit { .. } => Account::Sales,
            Article::Good { kind, .. } => match kind {
                GoodKind::Item | GoodKind::Pass | GoodKind::Fee => Account::Sales,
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
    let documents = crate::invoices::Items::of(transaction, venue, posted)?;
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
        let tax = documents.as_ref().and_then(|all| all.tax(number)).unwrap_or(line.tax);
        items.push(Item {
            product: line.product,
            unit: line.unit,
            quantity: sign * i64::from(line.quantity),
            total: sign * line.total,
            tax: sign * tax,
        });
        let amounts = [
            (posted.money, line.total),
            (line.account(), -(line.total - tax)),
            (Account::Tax, -tax),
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
    documents.map_or(Ok(()), |items| {
        crate::invoices::issue(transaction, venue, posted, items)
    })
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
    if transaction.rules >= Rules::V4 {
        sums::add_new_line(transaction, (venue, &catalogue.row), number, &entry)?;
    }
    Ok(())
}
