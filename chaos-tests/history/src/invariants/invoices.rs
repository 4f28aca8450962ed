//! Invariant I18: the invoices of a venue are numbered from 1 without a gap, and so are its credit notes. Each document
//! has the items of one ledger line, and never changes. At a venue that always had a seller, every item that was sold
//! or taken back for money is on exactly one document.
//!
//! The documents at the end come from the replay. The history has the documents that clients read during the run.

use std::collections::{BTreeMap, BTreeSet};

use rotunda_booking::ids::VenueNo;
use rotunda_booking::invoices::{Document, DocumentKind};
use rotunda_booking::ledger::LedgerLine;
use rotunda_booking::time::Timestamp;

use super::Invariant;
use super::books::VenueBooks;
use super::evidence::{Evidence, Step, catalogue_of};
use super::prices::is_rounded_tax;
use super::verdict::{Finding, Verdict};
use crate::documents::SeenDocument;

const KINDS: [DocumentKind; 2] = [DocumentKind::Invoice, DocumentKind::CreditNote];

pub(super) struct Invoices;

impl Invariant for Invoices {
    fn id(&self) -> &'static str {
        "I18"
    }

    fn promise(&self) -> &'static str {
        "invoices have no gaps, match the ledger, and never change"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        let lacked_seller = |(_, step): (u64, &Step)| {
            let definition = catalogue_of(&step.command.operation).filter(|_| step.effect().is_some())?;
            definition.seller.is_none().then_some(step.command.venue)
        };
        let lacked_seller: BTreeSet<VenueNo> = evidence.steps().filter_map(lacked_seller).collect();
        let mut stored = BTreeMap::new();
        for (shard, venue, books) in evidence.books() {
            let mut wrong = number_errors(books, &mut verdict);
            let steps = evidence.shards[&shard].steps.iter();
            let parts = steps.flat_map(|step| step.parts.iter().map(|part| (part.booking, step.now)));
            let parts = parts.filter_map(|(booking, at)| (booking.venue == venue).then_some((booking.seq, at)));
            wrong.extend(ledger_errors(books, &parts.collect(), !lacked_seller.contains(&venue)));
            wrong.extend(credit_errors(&books.documents));
            for text in wrong {
                verdict.add(evidence.finding_at_end(shard, format!("venue {venue}: {text}")));
            }
            for document in &books.documents {
                let name = (venue.0, document.kind.as_str(), document.serial);
                stored.entry(name).or_insert(document);
            }
        }
        check_seen(evidence, &stored, &mut verdict);
        if stored.is_empty() && verdict.not_covered.is_empty() {
            let reason = "not exercised: the history has no invoices";
            verdict.not_covered.push(reason.to_owned());
        }
        verdict
    }
}

fn number_errors(books: &VenueBooks, verdict: &mut Verdict) -> Vec<String> {
    let unreadable = books.unreadable.iter();
    let mut wrong: Vec<_> = unreadable
        .map(|why| format!("its documents cannot be listed: {why}"))
        .collect();
    for ((kind, issued), name) in KINDS.into_iter().zip(books.issued).zip(["invoices", "credit notes"]) {
        let (mut last, mut count) = (0, 0);
        for document in books.documents.iter().filter(|document| document.kind == kind) {
            if document.serial != last + 1 {
                wrong.push(format!("{} follows number {last} of the {name}", document.number));
            }
            (last, count) = (document.serial, count + 1);
        }
        verdict.count(name, count);
        if count != issued {
            wrong.push(format!("it counts {issued} {name}, but has {count}"));
        }
    }
    let mut printed = BTreeSet::new();
    let repeated = books.documents.iter().filter(|known| !printed.insert(&known.number));
    wrong.extend(repeated.map(|document| format!("two documents have the number {}", document.number)));
    wrong
}

/// Compares the documents with the ledger. If `is_complete`, no item for money may lack a document. `parts` has
/// the booking and time of each refund of single tickets.
fn ledger_errors(books: &VenueBooks, parts: &BTreeSet<(u64, Timestamp)>, is_complete: bool) -> Vec<String> {
    let mut wrong = Vec::new();
    let lines: BTreeMap<u64, &LedgerLine> = books.ledger.iter().map(|line| (line.number, line)).collect();
    let mut documented = BTreeSet::new();
    for document in &books.documents {
        let (name, number) = (&document.number, document.ledger_line);
        let posted = lines.get(&number);
        let Some(posted) = posted.filter(|line| (line.booking, line.at) == (document.booking, document.at)) else {
            wrong.push(format!("{name} does not belong to ledger line {number}"));
            continue;
        };
        let sign = if document.kind == DocumentKind::Invoice { 1 } else { -1 };
        for line in &document.lines {
            let item = posted.items.get(usize::from(line.item));
            let item = item.map(|item| [item.quantity, item.total, item.tax]);
            let shown = [line.quantity.into(), line.total, line.tax].map(|amount| sign * amount);
            if item != Some(shown) {
                wrong.push(format!(
                    "{name} has the quantity, total and tax {shown:?}, but ledger line {number} has {item:?}"
                ));
            }
            let rate = line.tax_basis_points.unwrap_or(0);
            // A part returns the difference between two rounded taxes, so that all parts add up to the invoice's tax.
            let is_part = sign < 0 && parts.contains(&(document.booking, document.at));
            if !is_rounded_tax(line.tax, line.total, rate, 1 + u8::from(is_part)) {
                let (tax, total) = (line.tax, line.total);
                wrong.push(format!("{name} shows a tax of {tax} in {total} at {rate} basis points"));
            }
            if !documented.insert((number, usize::from(line.item))) {
                wrong.push(format!(
                    "an item of ledger line {number} is on {name} for the second time"
                ));
            }
        }
        let (settled, total) = (
            document.settled.iter().map(|part| part.amount).sum::<i64>(),
            document.total(),
        );
        if settled != total {
            wrong.push(format!(
                "{name} has a total of {total}, but shows payments of {settled}"
            ));
        }
    }
    for line in books.ledger.iter().filter(|_| is_complete) {
        let mut items = line.items.iter().enumerate();
        if let Some((_, item)) =
            items.find(|(index, item)| item.total != 0 && !documented.contains(&(line.number, *index)))
        {
            let (number, total) = (line.number, item.total);
            wrong.push(format!(
                "ledger line {number} has an item of {total} that is on no document"
            ));
        }
    }
    wrong
}

/// A credit note corrects an earlier invoice of its booking, by no more than is left of it.
fn credit_errors(documents: &[Document]) -> Vec<String> {
    let mut wrong = Vec::new();
    let mut left: BTreeMap<(u64, &str), i64> = BTreeMap::new();
    for document in documents {
        if document.kind == DocumentKind::Invoice {
            left.insert((document.booking, &document.number), document.total());
            continue;
        }
        let invoice = document.corrects.as_ref().map_or("no invoice", |known| &known.number);
        let left = left.entry((document.booking, invoice)).or_default();
        if document.total() > *left {
            let (name, total) = (&document.number, document.total());
            wrong.push(format!(
                "{name} takes back {total} of {invoice}, of which {left} was left"
            ));
        }
        *left -= document.total();
    }
    wrong
}

/// Compares what clients read with the documents at the end.
fn check_seen(evidence: &Evidence<'_>, stored: &BTreeMap<(u32, &str, u64), &Document>, verdict: &mut Verdict) {
    let mut first: BTreeMap<(u32, &str, u64), &SeenDocument> = BTreeMap::new();
    let is_complete = evidence.incomplete_logs().is_empty();
    for seen in &evidence.saved.documents {
        verdict.count("documents read", 1);
        let (name, number) = ((seen.venue, seen.series.as_str(), seen.serial), &seen.number);
        let is_same = |other: &SeenDocument| {
            *seen
                == SeenDocument {
                    line: seen.line,
                    ..other.clone()
                }
        };
        let earlier = *first.entry(name).or_insert(seen);
        let last = stored
            .get(&name)
            .map(|last| SeenDocument::new(VenueNo(seen.venue), last));
        let text = match last {
            _ if !is_same(earlier) => format!("{number} was read twice, with different contents"),
            Some(last) if !is_same(&last) => format!("{number} has changed since it was read"),
            None if is_complete => format!("{number} was read, but does not exist at the end"),
            _ => continue,
        };
        verdict.add(Finding::new(text).line(earlier.line).line(seen.line));
    }
    for (&(venue, series, serial), seen) in &first {
        if serial > 1 && !first.contains_key(&(venue, series, serial - 1)) {
            let text = format!("{} was listed without the number before it", seen.number);
            verdict.add(Finding::new(text).line(seen.line));
        }
    }
}
