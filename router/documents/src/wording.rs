//! What a document says, in one language. The texts are in `router/languages/texts/documents`.

use rotunda_languages::{Currency, Language, t};

use crate::printable::{isolated, lines, plain};
use crate::{Document, Kind, Line, Method};

/// Between the parts of a line. The dot never begins a line.
const SEPARATOR: &str = "\u{a0}· ";

/// The words of a document.
#[derive(Clone, Copy)]
pub(crate) struct Wording<'a> {
    document: &'a Document,
    language: &'a Language,
}

impl<'a> Wording<'a> {
    pub(crate) fn new(document: &'a Document, language: &'a Language) -> Self {
        Self { document, language }
    }

    pub(crate) fn text(self, id: &str) -> String {
        t!(self.language, id).into_owned()
    }

    fn is_invoice(self) -> bool {
        matches!(self.document.kind, Kind::Invoice)
    }

    /// A document that says that it is no invoice is not called one.
    pub(crate) fn title(self) -> String {
        let title = self.text(match (self.is_invoice(), self.document.needs_certified_till) {
            (true, false) => "document-invoice",
            (false, false) => "document-credit-note",
            (true, true) => "document-record-of-sale",
            (false, true) => "document-record-of-refund",
        });
        match self.document.revision {
            Some(_) => t!(self.language, "document-revised-title", title = title).into_owned(),
            None => title,
        }
    }

    pub(crate) fn title_and_number(self) -> String {
        format!("{} {}", self.title(), isolated(&self.document.number))
    }

    pub(crate) fn money(self, amount: i64) -> String {
        let currency = Currency {
            code: &self.document.currency,
            digits: self.document.currency_digits,
        };
        match amount.checked_neg() {
            // The sign goes before a leading symbol: −€5.00.
            Some(size) if size > 0 && !self.language.is_right_to_left => {
                format!("−{}", self.language.money(size, currency))
            }
            _ => self.language.money(amount, currency),
        }
    }

    /// All lines of the parts as one line, in the language's direction whatever their own is.
    pub(crate) fn joined(self, parts: &[&str]) -> String {
        let parts = parts.iter().flat_map(|part| lines(part));
        let line = parts.map(|part| isolated(&part)).collect::<Vec<_>>().join(SEPARATOR);
        match self.language.is_right_to_left && !line.is_empty() {
            true => format!("\u{200f}{line}"),
            false => line,
        }
    }

    /// The seller's name and address on one line. The post reads it, so it keeps its own direction.
    pub(crate) fn sender(self) -> String {
        let seller = &self.document.seller;
        [lines(&seller.name), lines(&seller.address)].concat().join(SEPARATOR)
    }

    pub(crate) fn tax_id(self, id: &str) -> String {
        match plain(id).is_empty() {
            true => String::new(),
            false => t!(self.language, "document-tax-id", id = isolated(id)).into_owned(),
        }
    }

    /// The labels and values below the title.
    pub(crate) fn facts(self) -> Vec<(String, String)> {
        let document = self.document;
        let buyer = document.recipient.as_ref().and_then(|buyer| buyer.tax_id.as_deref());
        let facts = [
            ("document-number", plain(&document.number)),
            ("document-date", self.language.date(document.date)),
            ("reference", plain(document.reference.as_deref().unwrap_or_default())),
            ("document-buyer-tax-id", plain(buyer.unwrap_or_default())),
        ];
        let facts = facts.into_iter().filter(|(_, value)| !value.is_empty());
        facts.map(|(label, value)| (self.text(label), value)).collect()
    }

    /// The paragraphs between the facts and the lines.
    pub(crate) fn remarks(self) -> Vec<String> {
        let recipient = self.document.recipient.as_ref();
        let reference = recipient.and_then(|buyer| buyer.reference.as_deref());
        let reference = reference.map(|text| t!(self.language, "document-buyer-reference", text = isolated(text)));
        let mut remarks: Vec<String> = self.revision().into_iter().chain(self.corrections()).collect();
        remarks.extend(reference.map(String::from));
        remarks.extend(self.terms());
        remarks
    }

    /// Says that the document replaces a version with another recipient.
    pub(crate) fn revision(self) -> Option<String> {
        let revision = self.document.revision?;
        let (number, date) = (revision.number.to_string(), self.language.date(revision.date));
        Some(t!(self.language, "document-revision", number = number, date = date).into_owned())
    }

    /// When and where the open amount of an invoice is to be paid.
    pub(crate) fn terms(self) -> Vec<String> {
        let document = self.document;
        if !self.is_invoice() || document.owed() == 0 {
            return Vec::new();
        }
        let due = document
            .due
            .map(|day| t!(self.language, "document-due", date = self.language.date(day)));
        let account = document.seller.iban.as_deref().map(|iban| {
            let characters: Vec<char> = iban.chars().collect();
            let groups: Vec<String> = characters.chunks(4).map(String::from_iter).collect();
            t!(
                self.language,
                "document-transfer",
                iban = isolated(&groups.join("\u{a0}"))
            )
        });
        due.into_iter().chain(account).map(String::from).collect()
    }

    /// A sentence for each invoice that the document corrects.
    fn corrections(self) -> Vec<String> {
        let Kind::CreditNote { corrects } = &self.document.kind else {
            return Vec::new();
        };
        let id = match self.document.needs_certified_till {
            true => "document-corrects-record",
            false => "document-corrects",
        };
        let sentences = corrects.iter().map(|invoice| {
            let date = self.language.date(invoice.date);
            t!(self.language, id, number = isolated(&invoice.number), date = date).into_owned()
        });
        sentences.collect()
    }

    /// The small print below a line's name.
    pub(crate) fn detail(self, line: &Line) -> String {
        let visit = line.visit.map(|visit| {
            let (day, time) = (self.language.date(visit.date()), self.language.time(visit.time()));
            t!(self.language, "day-and-time", day = day, time = time)
        });
        self.joined(&[
            line.detail.as_deref().unwrap_or_default(),
            visit.as_deref().unwrap_or_default(),
        ])
    }

    pub(crate) fn rate(self, rate: Option<u32>) -> String {
        rate.map_or_else(|| "–".to_owned(), |rate| self.language.percent(rate))
    }

    pub(crate) fn total(self) -> String {
        self.text(if self.is_invoice() {
            "document-total"
        } else {
            "document-total-credited"
        })
    }

    pub(crate) fn payment(self, method: Method) -> String {
        self.text(match (method, self.is_invoice()) {
            (Method::Cash, true) => "document-paid-cash",
            (Method::Card, true) => "document-paid-card",
            (Method::Online, true) => "document-paid-online",
            (Method::GiftCard, true) => "document-paid-gift-card",
            (Method::Other, true) => "document-paid",
            (Method::Owed, true) => "document-owed",
            (Method::Cash, false) => "document-refund-cash",
            (Method::Card, false) => "document-refund-card",
            (Method::Online, false) => "document-refund-online",
            (Method::GiftCard, false) => "document-refund-gift-card",
            (Method::Other, false) => "document-refund",
            (Method::Owed, false) => "document-refund-owed",
            (Method::Offset, _) => "document-offset",
        })
    }

    /// The paragraphs at the end. Each may be empty.
    pub(crate) fn notes(self) -> [String; 2] {
        let document = self.document;
        let has_zero_rate = document.taxes.iter().any(|sum| sum.rate == 0);
        let tax_note = document.seller.tax_note.clone().filter(|_| has_zero_rate);
        let mut sentences = Vec::new();
        if document.taxes.iter().any(|sum| sum.rate > 0) {
            sentences.push(self.text("document-prices-with-tax"));
        }
        if self.is_invoice() && document.lines.iter().any(|line| line.visit.is_none()) {
            sentences.push(self.text("document-date-of-supply"));
        }
        [tax_note.unwrap_or_default(), sentences.join(" ")]
    }

    pub(crate) fn page(self, page: usize, pages: usize) -> String {
        t!(self.language, "document-page", page = page, pages = pages).into_owned()
    }
}
