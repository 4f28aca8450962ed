//! The contents of an invoice or a credit note. The caller computes all totals, taxes and local dates; this crate derives
//! only net prices. Amounts are minor units, and are printed with the sign that they have: a credit note's title says
//! that its positive amounts are returned. Tax rates are millionths: 60,000 is 6 %.

use jiff::civil::{Date, DateTime};

use crate::Place;

/// An invoice or a credit note.
#[derive(Clone, Debug, Default)]
pub struct Document {
    /// Invoice or credit note.
    pub kind: Kind,
    /// Its number, such as `TIDES-000042`.
    pub number: String,
    /// The day of issue, in the museum's time zone.
    pub date: Date,
    /// The museum's name, for the letterhead.
    pub museum: String,
    /// The museum's colour as red, green and blue. Text in a light colour is darkened until it is readable.
    pub colour: Option<[u8; 3]>,
    /// The legal entity that issues the document.
    pub seller: Seller,
    /// The buyer, if the document is addressed to one.
    pub recipient: Option<Recipient>,
    /// Set if the recipient was replaced after the issue.
    pub revision: Option<Revision>,
    /// The booking's reference.
    pub reference: Option<String>,
    /// The ISO 4217 code of all amounts.
    pub currency: String,
    /// Digits of the currency's minor unit.
    pub currency_digits: u8,
    /// What was sold or returned.
    pub lines: Vec<Line>,
    /// The sums of each tax rate. Lines outside of tax are not in here: the document adds a row for them.
    pub taxes: Vec<TaxSum>,
    /// The sum of all lines, with tax.
    pub total: i64,
    /// How the total was paid or, on a credit note, returned. Nothing is said about payment if this is empty.
    pub payments: Vec<Payment>,
    /// The day on which an invoice's open amount is due.
    pub due: Option<Date>,
    /// Whether the lines also show their unit prices without tax.
    pub shows_net_prices: bool,
    /// Whether the law demands a certified till. The document then says that it is not a fiscal invoice.
    pub needs_certified_till: bool,
    /// The size of its pages.
    pub paper: Paper,
}

impl Document {
    /// The amount that is still to be paid or returned.
    pub(crate) fn owed(&self) -> i64 {
        let owed = self.payments.iter().filter(|payment| payment.method == Method::Owed);
        owed.fold(0, |sum, payment| sum.saturating_add(payment.amount))
    }
}

/// A corrected version of a document, with another recipient.
#[derive(Clone, Copy, Debug)]
pub struct Revision {
    /// Number of the correction, from 1.
    pub number: u32,
    /// Its day.
    pub date: Date,
}

/// What a document is.
#[derive(Clone, Debug, Default)]
pub enum Kind {
    /// For a sale.
    #[default]
    Invoice,
    /// For a reversal.
    CreditNote {
        /// The invoices that it corrects. Usually one; none if the sale is older than the museum's invoices.
        corrects: Vec<Corrected>,
    },
}

/// An invoice that a credit note corrects.
#[derive(Clone, Debug)]
pub struct Corrected {
    /// The invoice's number.
    pub number: String,
    /// The invoice's day of issue.
    pub date: Date,
}

/// The issuer of a document.
#[derive(Clone, Debug, Default)]
pub struct Seller {
    /// Legal name.
    pub name: String,
    /// The whole postal address, with line feeds between its lines.
    pub address: String,
    /// Parts of `address`.
    pub place: Place,
    /// Telephone number for questions.
    pub phone: Option<String>,
    /// The account to which open amounts are transferred.
    pub iban: Option<String>,
    /// VAT or tax number.
    pub tax_id: String,
    /// Entry in a register of companies or charities.
    pub register: Option<String>,
    /// Address for questions.
    pub email: Option<String>,
    /// Free text at the foot of each page, such as directors and bank account.
    pub footer: Option<String>,
    /// Why a rate is 0 %. It is printed only if the document has that rate.
    pub tax_note: Option<String>,
}

/// The buyer.
#[derive(Clone, Debug, Default)]
pub struct Recipient {
    /// Person or organisation.
    pub name: String,
    /// The whole postal address, with line feeds between its lines. May be empty.
    pub address: String,
    /// Parts of `address`.
    pub place: Place,
    /// The buyer's own reference, such as an order number or a Leitweg-ID.
    pub reference: Option<String>,
    /// The buyer's address for electronic invoices. It is not printed.
    pub email: Option<String>,
    /// VAT or tax number.
    pub tax_id: Option<String>,
}

/// A row of the table.
#[derive(Clone, Debug, Default)]
pub struct Line {
    /// The product or good, in the document's language.
    pub name: String,
    /// More about it, such as the ticket type.
    pub detail: Option<String>,
    /// The local start of the visit.
    pub visit: Option<DateTime>,
    /// How many.
    pub quantity: u32,
    /// The price of one, with tax.
    pub unit_price: i64,
    /// What was taken off the whole line, or 0.
    pub discount: i64,
    /// The tax rate, or `None` outside of tax, as for a gift card.
    pub tax_rate: Option<u32>,
    /// The line's amount, with tax and after the discount.
    pub total: i64,
    /// The tax that `total` contains.
    pub tax: i64,
}

impl Line {
    /// An amount at this line's rate without its tax, rounded half away from zero.
    pub(crate) fn net(&self, amount: i64) -> i64 {
        let gross = 1_000_000 + i128::from(self.tax_rate.unwrap_or(0));
        let net = (2_000_000 * i128::from(amount) + i128::from(amount.signum()) * gross) / (2 * gross);
        i64::try_from(net).unwrap_or(amount)
    }
}

/// The sums of one tax rate. Their gross amount is `net + tax`.
#[derive(Clone, Copy, Debug)]
pub struct TaxSum {
    /// The rate.
    pub rate: u32,
    /// The amount without tax.
    pub net: i64,
    /// The tax.
    pub tax: i64,
}

/// A part of the total, and how it was settled.
#[derive(Clone, Copy, Debug)]
pub struct Payment {
    /// How.
    pub method: Method,
    /// How much.
    pub amount: i64,
}

/// How an amount was paid or returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// In cash at the counter.
    Cash,
    /// By card at the counter.
    Card,
    /// Through a payment provider.
    Online,
    /// With a gift card.
    GiftCard,
    /// Offset against another document, as in an exchange of tickets.
    Offset,
    /// Paid in a way that Rotunda does not know.
    Other,
    /// Not paid yet, as by a reseller that settles later.
    Owed,
}

/// A size of paper.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Paper {
    /// 210 by 297 mm.
    #[default]
    A4,
    /// 8.5 by 11 inches, for North America.
    Letter,
}
