//! Documents as JSON, and what JSON, PDF and the till export share: the seller, local times, and names.

use http::HeaderMap;
use http::header::ACCEPT_LANGUAGE;
use jiff::civil::Date;
use rotunda_booking::catalogue::{self, BasisPoints, Billing, ProductDefinition, VenueDefinition, tax_rate};
use rotunda_booking::invoices::{self, DocumentKind, DocumentLine, DocumentPage, LineKind};
use rotunda_booking::ledger::Account;
use rotunda_booking::time::Timestamp;
use rotunda_front::call::Call;
use rotunda_front::language::Localizer;
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::{VenueClock, unknown_zone};
use rotunda_languages::{LANGUAGES, Language, UnitNaming, t};
use rotunda_sales::catalogue::venues::Seller;
use rotunda_sales::views::{ChannelName, Money};
use serde::Serialize;
use utoipa::ToSchema;

use super::file::local;
use super::payments::{self, Part};
use super::wrong_answer;

/// A document with the catalogue as it was at its issue.
pub(super) struct Issued<'a> {
    pub(super) document: &'a invoices::Document,
    pub(super) venue: &'a VenueDefinition,
    pub(super) seller: &'a catalogue::Seller,
    /// The catalogue that has the names of the lines.
    names: &'a VenueDefinition,
    clock: VenueClock<'a>,
    /// The reference of the booking's order.
    pub(super) order: Option<String>,
}

impl<'a> Issued<'a> {
    pub(super) fn of(call: &Call, page: &'a DocumentPage, document: &'a invoices::Document) -> Result<Self, Problem> {
        let venue = page.edition(document.edition).ok_or_else(wrong_answer)?;
        Ok(Self {
            document,
            venue,
            seller: venue.seller.as_ref().ok_or_else(wrong_answer)?,
            names: page.edition(document.edition_of_names()).ok_or_else(wrong_answer)?,
            clock: VenueClock::of(venue).ok_or_else(|| unknown_zone(&venue.slug))?,
            order: order_reference(call, document.order),
        })
    }

    /// The booking's reference.
    pub(super) fn reference(&self) -> String {
        invoices::reference(&self.venue.slug, self.document.booking)
    }

    /// The venue's UTC offset at a time, in minutes.
    pub(super) fn offset(&self, at: Timestamp) -> i16 {
        self.clock.offset_minutes(at).unwrap_or_default()
    }

    /// Whether this is an invoice of which a part was not paid through Rotunda, as on account.
    pub(super) fn is_open(&self) -> bool {
        let mut parts = self.document.settled.iter();
        self.document.kind == DocumentKind::Invoice && parts.any(|part| part.account == Some(Account::Takings))
    }

    /// The day on which the open amount is due under these terms.
    pub(super) fn due(&self, terms: &Billing) -> Option<Date> {
        let (days, at) = (terms.payment_days.filter(|_| self.is_open())?, self.document.at);
        let days = jiff::Span::new().try_days(days).ok()?;
        local(at, self.offset(at)).date().checked_add(days).ok()
    }

    /// The product of a line with tickets.
    pub(super) fn product(&self, line: &DocumentLine) -> Option<&'a ProductDefinition> {
        let mut products = self.names.products.iter();
        products.find(|product| line.kind == LineKind::Ticket && product.slug == line.product)
    }

    /// The name of a line's product or good, and that of its ticket type.
    pub(super) fn names(&self, line: &DocumentLine, texts: &mut Wording) -> (String, Option<String>) {
        if let Some(name) = texts.language.fee_name(&line.product) {
            return (name.into_owned(), None);
        }
        let original = &self.names.language;
        let product = self.product(line);
        let named = match line.kind {
            LineKind::Ticket => product.map(|product| (&product.name, &product.texts)),
            LineKind::Fee => {
                let mut fees = self.names.products.iter().flat_map(|product| &product.fees);
                fees.find(|fee| fee.slug == line.product && fee.name == line.fallback_name)
                    .map(|fee| (&fee.name, &fee.texts))
            }
            _ => self.names.good(&line.product).map(|good| (&good.name, &good.texts)),
        };
        let name = named.map_or(line.fallback_name.as_str(), |(name, translations)| {
            texts.localizer.name(original, name, translations)
        });
        let all = product.map_or(&[][..], |product| &product.units);
        let unit = all.iter().find(|unit| unit.slug == line.unit);
        let kind = unit.map_or("", |unit| &unit.kind);
        let unit_name = unit.map(|unit| {
            let own = unit.name.as_deref().unwrap_or_default();
            texts.localizer.name(original, own, &unit.texts)
        });
        let naming = UnitNaming {
            id: &line.unit,
            kind,
            name: unit_name.filter(|name| !name.is_empty()),
            is_only_of_its_kind: all.iter().filter(|other| other.kind == kind).count() == 1,
        };
        let unit = (line.kind == LineKind::Ticket).then(|| texts.language.unit_name(naming).0);
        (name.to_owned(), unit)
    }
}

/// The reference of an order, from its home and its sequence number.
pub(super) fn order_reference(call: &Call, order: Option<super::BookingNo>) -> Option<String> {
    let (home, seq) = order?;
    let map = call.state.backend.map();
    Some(invoices::reference(&map.venue_no(home)?.slug, seq))
}

/// Chooses the names from the catalogue, and Rotunda's own words.
pub(super) struct Wording {
    pub(super) localizer: Localizer,
    pub(super) language: &'static Language,
}

impl Wording {
    /// By `Accept-Language`; otherwise in the venue's language.
    pub(super) fn of(headers: &HeaderMap, venue: &VenueDefinition) -> Self {
        let accepted = headers.get(ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
        let is_known = |entry: &str| entry.split(';').next().and_then(Language::of).is_some();
        let accepted = accepted.filter(|accepted| accepted.split(',').any(is_known));
        let language = accepted.map(Language::negotiate).or(Language::of(&venue.language));
        Self {
            localizer: Localizer::of(headers),
            language: language.unwrap_or(&LANGUAGES[0]),
        }
    }

    /// Everything in this language, as far as the catalogue has it.
    pub(super) fn only(language: &'static Language) -> Self {
        let headers = HeaderMap::from_iter([(ACCEPT_LANGUAGE, http::HeaderValue::from_static(language.tag))]);
        let localizer = Localizer::of(&headers);
        Self { localizer, language }
    }
}

/// Invoices and credit notes.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct DocumentList<'a> {
    /// The documents, oldest first.
    documents: Vec<Document<'a>>,
    /// `cursor` of the next page. Missing on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_cursor: Option<String>,
}

impl<'a> DocumentList<'a> {
    pub(super) fn new(headers: &HeaderMap, issued: &[Issued<'a>], next_cursor: Option<String>) -> Self {
        let document = |issued| Document::new(headers, issued, &payments::as_stored(issued));
        Self {
            documents: issued.iter().map(document).collect(),
            next_cursor,
        }
    }
}

/// An invoice or a credit note. Amounts are positive in both.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = InvoiceDocument)]
pub(crate) struct Document<'a> {
    /// The printed number. A venue counts its invoices and its credit notes separately, from 1, without gaps.
    #[schema(example = "TIDES-000042")]
    number: &'a str,
    /// `invoice` or `credit_note`.
    #[schema(example = "invoice")]
    kind: &'static str,
    /// Venue id.
    venue: &'a str,
    /// Number among all documents of the venue, from 1, without gaps.
    position: u64,
    /// When it was issued, with the venue's UTC offset.
    #[schema(format = DateTime)]
    issued_at: String,
    /// The day on which the amount that is `owed` is due. Only for an invoice of a seller with `payment_days`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = Date)]
    due_on: Option<String>,
    /// For a credit note: the number of the invoice that it corrects.
    #[serde(skip_serializing_if = "Option::is_none")]
    corrects: Option<&'a str>,
    /// Reference of the booking.
    reference: String,
    /// Reference of the booking's order.
    #[serde(skip_serializing_if = "Option::is_none")]
    order: Option<String>,
    channel: ChannelName,
    /// Number of the ledger line that posts the same items.
    ledger_line: u64,
    /// Sum of the lines, tax included.
    total: Money<'a>,
    /// Sums by tax rate. Gift cards and untaxed donations are outside the tax, and not in here.
    taxes: Vec<Tax<'a>>,
    seller: Seller<'a>,
    /// What was sold or taken back.
    lines: Vec<Line<'a>>,
    /// How the total was paid or returned.
    payments: Vec<Payment<'a>>,
    /// Present if the law demands a certified till: says that the document is no fiscal invoice.
    #[serde(skip_serializing_if = "Option::is_none")]
    notice: Option<String>,
}

/// The sums of one tax rate.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DocumentTax)]
pub(crate) struct Tax<'a> {
    /// The rate in hundredths of a percent, rounded.
    basis_points: u32,
    /// The same with its fraction, such as 887.5. Missing if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    exact_basis_points: Option<f64>,
    /// Amount without tax.
    net: Money<'a>,
    /// The sum of the lines' taxes.
    tax: Money<'a>,
}

/// A line of a document.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DocumentLine)]
pub(crate) struct Line<'a> {
    /// `ticket`, `item`, `fee`, `donation` or `gift_card`.
    #[schema(example = "ticket")]
    kind: &'static str,
    /// Id of the product or the good.
    product: &'a str,
    /// Its name.
    name: String,
    /// For tickets: the unit's id.
    #[serde(skip_serializing_if = "str::is_empty")]
    #[schema(required = false)]
    unit: &'a str,
    /// For tickets: the unit's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    unit_name: Option<String>,
    /// For tickets: when the slot begins.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    starts_at: Option<String>,
    /// Quantity.
    quantity: u32,
    /// Price of one, tax included, before a discount.
    unit_price: Money<'a>,
    /// What was taken off the line. Missing if nothing was.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    discount: Option<Money<'a>>,
    /// Amount of the line, tax included.
    total: Money<'a>,
    /// Tax, included in `total`.
    tax: Money<'a>,
    /// The rate in hundredths of a percent, rounded. Missing outside the tax.
    #[serde(skip_serializing_if = "Option::is_none")]
    tax_basis_points: Option<u32>,
}

/// A part of a document's total.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = DocumentPayment)]
pub(crate) struct Payment<'a> {
    /// `cash`, `card` (a terminal at the counter), `owed` (not paid through Rotunda), `offset` (old against new tickets
    /// in an exchange), or `order` (paid with the order). The till export resolves `order` to `online`, `gift_card`,
    /// `cash` or `card`, unless the order was paid in several ways that cannot be assigned to this document.
    #[schema(example = "cash")]
    method: &'static str,
    amount: Money<'a>,
}

impl<'a> Document<'a> {
    pub(super) fn new(headers: &HeaderMap, issued: &Issued<'a>, payments: &[Part]) -> Self {
        let (document, venue) = (issued.document, issued.venue);
        let mut wording = Wording::of(headers, venue);
        let money = |amount| Money::new(amount, &venue.currency);
        let line = |line: &'a DocumentLine| {
            let (name, unit_name) = issued.names(line, &mut wording);
            Line {
                kind: line.kind.as_str(),
                product: &line.product,
                name,
                unit: &line.unit,
                unit_name,
                starts_at: line.visit.map(|(start, offset)| start.to_rfc3339(offset)),
                quantity: line.quantity,
                unit_price: money(line.unit_price),
                discount: (line.discount() != 0).then(|| money(line.discount())),
                total: money(line.total),
                tax: money(line.tax),
                tax_basis_points: line.tax_basis_points.map(tax_rate::rounded),
            }
        };
        let lines = document.lines.iter().map(line).collect();
        let tax = |sum: invoices::TaxSum| Tax {
            basis_points: tax_rate::rounded(sum.basis_points),
            exact_basis_points: BasisPoints::exact(sum.basis_points),
            net: money(sum.net),
            tax: money(sum.tax),
        };
        let payment = |(method, amount): &Part| Payment {
            method: payments::name(*method),
            amount: money(*amount),
        };
        let notice = || t!(wording.language, "document-not-fiscal").into_owned();
        Self {
            number: &document.number,
            kind: document.kind.as_str(),
            venue: &venue.slug,
            position: document.position,
            issued_at: document.at.to_rfc3339(issued.offset(document.at)),
            due_on: issued.due(&issued.seller.billing).map(|day| day.to_string()),
            corrects: document.corrects.as_ref().map(|invoice| invoice.number.as_str()),
            reference: issued.reference(),
            order: issued.order.clone(),
            channel: document.channel.into(),
            ledger_line: document.ledger_line,
            total: money(document.total()),
            taxes: document.taxes().into_iter().map(tax).collect(),
            seller: issued.seller.into(),
            lines,
            payments: payments.iter().map(payment).collect(),
            notice: issued.seller.certified_till.then(notice),
        }
    }
}
