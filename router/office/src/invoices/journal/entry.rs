//! A ledger line as accountants write it: amounts that each move between two accounts. The items of a sale are added up
//! by document, account and tax rate.

use jiff::civil::DateTime;
use rotunda_booking::catalogue::{VenueDefinition, tax_rate};
use rotunda_booking::invoices::{self, JournalLine};
use rotunda_booking::ledger::{Account, LedgerItem, LedgerLine, Posting};
use rotunda_booking::money::contained_tax;
use rotunda_front::call::Call;
use rotunda_front::venue_clock::VenueClock;

use crate::invoices::file::local;
use crate::invoices::view::order_reference;

/// A ledger line.
pub(super) struct Entry<'a> {
    pub(super) line: &'a LedgerLine,
    pub(super) at: DateTime,
    /// Reference of the booking; empty if there is none.
    pub(super) reference: String,
    /// Reference of the order; empty if there is none.
    pub(super) order: String,
    pub(super) movements: Vec<Movement<'a>>,
}

/// An amount that is debited to `money` and credited to `other`; the reverse if it is negative.
pub(super) struct Movement<'a> {
    /// Number of the invoice or credit note; empty if there is none.
    pub(super) document: &'a str,
    pub(super) money: Account,
    pub(super) other: Account,
    /// Tax included.
    pub(super) gross: i64,
    /// The part of `gross` that goes to the tax account instead of `other`.
    pub(super) tax: i64,
    /// `None` outside the tax, and if the rate of a sale without an invoice is not known.
    pub(super) rate: Option<u32>,
}

impl<'a> Entry<'a> {
    pub(super) fn of(call: &Call, venue: &VenueDefinition, clock: &VenueClock<'_>, journal: &'a JournalLine) -> Self {
        let line = &journal.line;
        Self {
            line,
            at: local(line.at, clock.offset_minutes(line.at).unwrap_or_default()),
            reference: match line.booking {
                0 => String::new(),
                seq => invoices::reference(&venue.slug, seq),
            },
            order: order_reference(call, journal.order).unwrap_or_default(),
            movements: movements(venue, journal),
        }
    }

    /// Such as `sale TIDES-7QK2-M9`. The museums of an order all name the order, so that their postings can be matched.
    pub(super) fn text(&self) -> String {
        let reference = if self.order.is_empty() {
            &self.reference
        } else {
            &self.order
        };
        format!("{} {reference}", self.line.reason.as_str())
            .trim_end()
            .to_owned()
    }
}

/// The seller's account for a ledger account: `sales_700` if there is one for the rate, else `sales`.
pub(super) fn account_number(venue: &VenueDefinition, account: Account, rate: Option<u32>) -> Option<&str> {
    let seller = venue.seller.as_ref()?;
    let of_rate = rate.and_then(|rate| seller.account(&format!("{}_{}", account.as_str(), tax_rate::rounded(rate))));
    of_rate.or_else(|| seller.account(account.as_str()))
}

fn movements<'a>(venue: &VenueDefinition, journal: &'a JournalLine) -> Vec<Movement<'a>> {
    let mut rest: Vec<Posting> = journal.line.postings.clone();
    let mut movements: Vec<Movement<'a>> = Vec::new();
    for (index, item) in (0u16..).zip(&journal.line.items) {
        let Some((money, other)) = take_item(&mut rest, index, item) else {
            continue;
        };
        let printed = journal.documents.iter().find_map(|document| {
            let line = document.lines.iter().find(|line| line.item == index)?;
            Some((document.number.as_str(), line.tax_basis_points))
        });
        let (document, rate) = printed.unwrap_or_else(|| ("", rate_without_invoice(venue, other, item)));
        let is_same = |known: &&mut Movement<'_>| {
            (known.document, known.money, known.other, known.rate) == (document, money, other, rate)
                && known.gross.signum() == item.total.signum()
        };
        match movements.iter_mut().find(is_same) {
            Some(known) => (known.gross, known.tax) = (known.gross + item.total, known.tax + item.tax),
            None => movements.push(Movement {
                document,
                money,
                other,
                gross: item.total,
                tax: item.tax,
                rate,
            }),
        }
    }
    // What remains sums to zero: payments, refunds, fees and differences.
    let document = journal.documents.last().map_or("", |document| &document.number);
    let (mut debits, mut credits): (Vec<_>, Vec<_>) = rest.into_iter().partition(|posting| posting.amount > 0);
    for debit in &mut debits {
        for credit in &mut credits {
            let gross = debit.amount.min(-credit.amount);
            if gross > 0 {
                (debit.amount, credit.amount) = (debit.amount - gross, credit.amount + gross);
                movements.push(Movement {
                    document,
                    money: debit.account,
                    other: credit.account,
                    gross,
                    tax: 0,
                    rate: None,
                });
            }
        }
    }
    movements
}

/// Removes the postings of an item, which the ledger writes in the order money, net amount, tax. Returns the accounts
/// of the first two; `None` for a free item, which has no postings.
fn take_item(postings: &mut Vec<Posting>, index: u16, item: &LedgerItem) -> Option<(Account, Account)> {
    let amounts = [item.total, item.tax - item.total, -item.tax];
    let amounts: Vec<i64> = amounts.into_iter().filter(|amount| *amount != 0).collect();
    let first = postings.iter().position(|posting| posting.item == index)?;
    let own = postings.get(first..first + amounts.len())?;
    let accounts = (own.first()?.account, own.get(1)?.account);
    if !own.iter().map(|posting| posting.amount).eq(amounts.iter().copied()) {
        return None;
    }
    postings.drain(first..first + amounts.len());
    Some(accounts)
}

/// The ledger has an item's tax, but not its rate. The rate counts as known if exactly one rate of today's catalogue
/// gives this tax.
fn rate_without_invoice(venue: &VenueDefinition, account: Account, item: &LedgerItem) -> Option<u32> {
    if account != Account::Sales && item.tax == 0 {
        return None;
    }
    let products = venue.products.iter().map(|product| product.tax_rate(venue));
    let rates = products.chain(venue.goods.iter().map(|good| good.tax_basis_points));
    let mut fitting = rates.filter(|rate| contained_tax(item.total.abs(), *rate) == item.tax.abs());
    let first = fitting.next()?;
    fitting.all(|rate| rate == first).then_some(first)
}
