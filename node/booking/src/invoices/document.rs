//! A document as it is stored, and as queries return it.

use std::collections::BTreeMap;

use crate::catalogue::tax_rate;
use crate::codec::wire::Wire;
use crate::command::Channel;
use crate::ids::VenueNo;
use crate::ledger::Account;
use crate::time::Timestamp;

/// The kind of a document. Each has a series of numbers of its own. The numbers of the variants are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Wire)]
#[repr(u8)]
pub enum DocumentKind {
    /// For items that were sold.
    Invoice = 0,
    /// For items of an invoice that were taken back.
    CreditNote = 1,
}

impl DocumentKind {
    /// The kind's name in JSON responses, such as `credit_note`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Invoice => "invoice",
            Self::CreditNote => "credit_note",
        }
    }

    /// The printed number: `TIDES-000042` for an invoice, `TIDES-C000042` for a credit note. The part after the last
    /// hyphen tells the kinds apart, so different series never print the same number.
    pub fn number(self, series: &str, serial: u64) -> String {
        match self {
            Self::Invoice => format!("{series}-{serial:06}"),
            Self::CreditNote => format!("{series}-C{serial:06}"),
        }
    }

    /// The kind and serial in a printed number.
    pub fn parse(number: &str) -> Option<(Self, u64)> {
        let (_, end) = number.rsplit_once('-')?;
        match end.strip_prefix(['C', 'c']) {
            Some(serial) => Some((Self::CreditNote, serial.parse().ok()?)),
            None => Some((Self::Invoice, end.parse().ok()?)),
        }
    }
}

/// An invoice or a credit note. Amounts are in minor units of the venue's currency, include tax, and are positive in
/// both kinds.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Document {
    /// Invoice or credit note.
    pub kind: DocumentKind,
    /// Number within the venue's documents of this kind, from 1, without gaps.
    pub serial: u64,
    /// Number within all documents of the venue, from 1, without gaps. For paging.
    pub position: u64,
    /// The printed number, with the seller's series at the time.
    pub number: String,
    /// Log time of the entry that issued it.
    pub at: Timestamp,
    /// Number of the ledger line that posts the same items.
    pub ledger_line: u64,
    /// The booking's sequence number.
    pub booking: u64,
    /// Home and sequence number of the booking's order, if it has one.
    pub order: Option<(VenueNo, u64)>,
    /// Sales channel.
    pub channel: Channel,
    /// The edition of the catalogue that has the seller.
    pub edition: u32,
    /// The invoice that a credit note corrects.
    pub corrects: Option<Corrected>,
    /// The items, including free ones.
    pub lines: Vec<DocumentLine>,
    /// How the total was paid or returned. The amounts add up to it.
    pub settled: Vec<Settled>,
}

impl Document {
    /// The sum of all lines.
    #[must_use]
    pub fn total(&self) -> i64 {
        self.lines.iter().fold(0, |sum, line| sum.saturating_add(line.total))
    }

    /// The sums of each tax rate, ascending. Free lines and those outside the tax are left out.
    #[must_use]
    pub fn taxes(&self) -> Vec<TaxSum> {
        let mut sums: BTreeMap<u32, (i64, i64)> = BTreeMap::new();
        for line in self.lines.iter().filter(|line| line.total != 0) {
            if let Some(basis_points) = line.tax_basis_points {
                let (net, tax) = sums.entry(basis_points).or_default();
                *net = net.saturating_add(line.total.saturating_sub(line.tax));
                *tax = tax.saturating_add(line.tax);
            }
        }
        let sum = |(basis_points, (net, tax))| TaxSum { basis_points, net, tax };
        let mut sums: Vec<TaxSum> = sums.into_iter().map(sum).collect();
        sums.sort_by_key(|sum| tax_rate::millionths(sum.basis_points));
        sums
    }

    /// The edition of the catalogue that has the names of the lines. A credit note uses the names on its invoice.
    #[must_use]
    pub fn edition_of_names(&self) -> u32 {
        self.corrects.as_ref().map_or(self.edition, |invoice| invoice.edition)
    }

    /// Number of documents of a kind that the venue had issued up to and including this one.
    pub fn issued(&self, kind: DocumentKind) -> u64 {
        if kind == self.kind {
            self.serial
        } else {
            self.position.saturating_sub(self.serial)
        }
    }
}

/// The invoice that a credit note corrects.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Corrected {
    /// Its printed number.
    pub number: String,
    /// Log time of its issue.
    pub at: Timestamp,
    /// Its edition of the catalogue.
    pub edition: u32,
    /// The tax id of its seller.
    pub tax_id: String,
}

/// What a line sells. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Wire)]
#[repr(u8)]
pub enum LineKind {
    /// Places in a slot.
    Ticket = 0,
    /// A thing or a service.
    Item = 1,
    /// A donation.
    Donation = 2,
    /// A gift card.
    GiftCard = 3,
    /// A fee.
    Fee = 120,
}

impl LineKind {
    /// The kind's name in JSON responses, such as `gift_card`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Ticket => "ticket",
            Self::Item => "item",
            Self::Donation => "donation",
            Self::GiftCard => "gift_card",
            Self::Fee => "fee",
        }
    }
}

/// A line of a document.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct DocumentLine {
    /// Index of the item in the ledger line.
    pub item: u16,
    /// What is sold.
    pub kind: LineKind,
    /// Id of the product or the good.
    pub product: String,
    /// Id of the unit (ticket type); empty for a good.
    pub unit: String,
    /// The name to print if the catalogue dropped the product or good between the hold and the sale.
    pub fallback_name: String,
    /// Start of the slot, and the UTC offset at that time in minutes; `None` for a good.
    pub visit: Option<(Timestamp, i16)>,
    /// Quantity.
    pub quantity: u32,
    /// Price of one, before any discount.
    pub unit_price: i64,
    /// Total after any discount.
    pub total: i64,
    /// Tax contained in `total`.
    pub tax: i64,
    /// The [`tax_rate`]. `None` outside the tax: for a gift card, and for a donation without a rate.
    pub tax_basis_points: Option<u32>,
}

impl DocumentLine {
    /// The amount that was taken off the line.
    #[must_use]
    pub fn discount(&self) -> i64 {
        let list = self.unit_price.saturating_mul(i64::from(self.quantity));
        list.saturating_sub(self.total)
    }
}

/// A part of a document's total, and how it was paid or returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct Settled {
    /// The ledger's account for the money. `None` in an exchange, for the part that the old items pay for the new ones.
    pub account: Option<Account>,
    /// The amount; positive.
    pub amount: i64,
}

/// The sums of one tax rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TaxSum {
    /// The rate.
    pub basis_points: u32,
    /// The amount without tax.
    pub net: i64,
    /// The tax: the sum of the lines' taxes.
    pub tax: i64,
}
