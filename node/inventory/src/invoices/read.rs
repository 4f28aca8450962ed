//! Answers queries about documents. Times, ledger lines and both serials grow with a document's position, so a binary
//! search finds a document by any of them, and there is no index to keep.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::invoices::{
    Document, DocumentAnswer, DocumentKind, DocumentPage, DocumentQuery, JournalLine, JournalPage, LineKind,
    MAX_DOCUMENTS, MAX_RECIPIENTS,
};
use rotunda_booking::ledger::Account;
use rotunda_booking::query::Answer;
use rotunda_booking::time::Timestamp;

use super::rows::{BookingDocuments, DocumentCounters, RecipientHistory, RecipientRow, document_key, edition_key};
use crate::bookings::{Record, RecordId};
use crate::catalogue::VenueRow;
use crate::keys::{self, Key, Table};
use crate::ledger::JournalEntry;
use crate::machine::Counters;
use crate::rows::{ReadRows, RowsError, try_scan};
use crate::values::{Row, damaged, decode_row, read_row};

/// A page ends once its documents refer to this many editions, each of which is a whole catalogue to decode.
const MAX_EDITIONS: usize = 16;

/// A page ends once it has this many items, which keeps an answer at some 200 KB.
const MAX_ITEMS: usize = 1_000;

/// Number of the newest documents that the background check reads.
const CHECKED: u64 = 100;

/// Answers a query; `None` if there is no such venue.
pub(crate) fn answer(rows: &dyn ReadRows, venue: VenueNo, query: &DocumentQuery) -> Result<Option<Answer>, RowsError> {
    let Some(names) = read_row::<VenueRow>(rows, venue)? else {
        return Ok(None);
    };
    let stored = StoredDocuments::of(rows, venue)?;
    let id = |seq| RecordId { venue, seq };
    let answer = match query {
        DocumentQuery::Page { from, to, after, limit } => stored.period(*from, *to, *after, *limit)?,
        DocumentQuery::OfBooking { booking } => {
            let index = read_row::<BookingDocuments>(rows, id(*booking))?.unwrap_or_default();
            let documents = index.positions.iter().map(|position| stored.get(*position));
            stored.page(documents.collect::<Result<_, _>>()?, None)?
        }
        DocumentQuery::Number { number } => stored.page(stored.by_number(number)?.into_iter().collect(), None)?,
        DocumentQuery::Journal { from, to, after, limit } => stored.journal(&names, *from, *to, *after, *limit)?,
        DocumentQuery::Recipient { booking } => {
            DocumentAnswer::Recipient(read_row::<RecipientRow>(rows, id(*booking))?.and_then(|row| row.sealed))
        }
        DocumentQuery::CorrectedRecipient { booking } => DocumentAnswer::CorrectedRecipient(
            read_row::<RecipientRow>(rows, id(*booking))?.and_then(|row| row.sealed),
            read_row::<RecipientHistory>(rows, id(*booking))?.and_then(|history| history.correction),
        ),
        DocumentQuery::Recipients { after } => recipients(rows, id(after.saturating_add(1)))?,
    };
    Ok(Some(Answer::Documents(Box::new(answer))))
}

/// Checks that the newest documents are numbered without a gap, up to the counter row and not beyond it.
///
/// # Errors
/// [`RowsError::Damaged`] for a violation.
pub(crate) fn check_newest(rows: &dyn ReadRows, venue: VenueNo) -> Result<(), RowsError> {
    let stored = StoredDocuments::of(rows, venue)?;
    let last = stored.counters.last_position();
    let beyond = document_key(venue, last + 1);
    if rows.get(&beyond)?.is_some() {
        return Err(damaged(&beyond, format!("the counter row has only {last} documents")));
    }
    let mut expected = [stored.counters.invoices, stored.counters.credit_notes];
    for position in (last.saturating_sub(CHECKED) + 1..=last).rev() {
        let document = stored.get(position)?;
        let serial = &mut expected[document.kind as usize];
        if (document.position, document.serial) != (position, *serial) {
            let detail = format!("{} should have the serial {serial}", document.number);
            return Err(damaged(&document_key(venue, position), detail));
        }
        *serial = serial.saturating_sub(1);
    }
    Ok(())
}

fn recipients(rows: &dyn ReadRows, first: RecordId) -> Result<DocumentAnswer, RowsError> {
    let (_, end) = Key::of_venue(Table::Recipient, first.venue);
    let (mut recipients, mut next, mut seen) = (Vec::new(), None, 0);
    try_scan(rows, &RecipientRow::key(first), &end, |key, value| {
        let seq = keys::last_number(key).unwrap_or_default();
        recipients.extend(
            decode_row::<RecipientRow>(key, value)?
                .sealed
                .map(|sealed| (seq, sealed)),
        );
        seen += 1;
        if seen < MAX_RECIPIENTS {
            return Ok(ControlFlow::Continue(()));
        }
        next = Some(seq);
        Ok(ControlFlow::Break(()))
    })?;
    Ok(DocumentAnswer::Recipients { recipients, next })
}

/// Reads a row that another row refers to.
fn required<T: Wire>(rows: &dyn ReadRows, key: Key, what: &str) -> Result<T, RowsError> {
    let bytes = rows.get(&key)?;
    decode_row(&key, &bytes.ok_or_else(|| damaged(&key, format!("{what} is missing")))?)
}

/// The first number in `first..=last` for which `is_before` is false; `last + 1` if there is none.
fn partition_point(
    first: u64,
    last: u64,
    is_before: impl Fn(u64) -> Result<bool, RowsError>,
) -> Result<u64, RowsError> {
    let (mut low, mut high) = (first, last.saturating_add(1));
    while low < high {
        let middle = low + (high - low) / 2;
        if is_before(middle)? {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    Ok(low)
}

/// The documents of a venue.
struct StoredDocuments<'a> {
    rows: &'a dyn ReadRows,
    venue: VenueNo,
    counters: DocumentCounters,
}

impl<'a> StoredDocuments<'a> {
    fn of(rows: &'a dyn ReadRows, venue: VenueNo) -> Result<Self, RowsError> {
        let counters = read_row::<DocumentCounters>(rows, venue)?.unwrap_or_default();
        Ok(Self { rows, venue, counters })
    }

    fn get(&self, position: u64) -> Result<Document, RowsError> {
        required(self.rows, document_key(self.venue, position), "a document")
    }

    /// Position of the first document from `first` on for which `is_before` is false.
    fn find(&self, first: u64, is_before: impl Fn(&Document) -> bool) -> Result<u64, RowsError> {
        partition_point(first, self.counters.last_position(), |position| {
            Ok(is_before(&self.get(position)?))
        })
    }

    /// The documents from a position on.
    fn since(&self, first: u64) -> impl Iterator<Item = Result<Document, RowsError>> {
        (first..=self.counters.last_position()).map(|position| self.get(position))
    }

    fn by_number(&self, number: &str) -> Result<Option<Document>, RowsError> {
        let Some((kind, serial)) = DocumentKind::parse(number) else {
            return Ok(None);
        };
        let position = self.find(serial.max(1), |document| document.issued(kind) < serial)?;
        let found = self.since(position).next().transpose()?;
        Ok(found.filter(|document| document.number.eq_ignore_ascii_case(number)))
    }

    fn period(&self, from: Timestamp, to: Timestamp, after: u64, limit: u32) -> Result<DocumentAnswer, RowsError> {
        let limit = limit.clamp(1, MAX_DOCUMENTS) as usize;
        let (mut documents, mut editions, mut items) = (Vec::new(), BTreeSet::new(), 0);
        for document in self.since(self.find(after.saturating_add(1), |document| document.at < from)?) {
            let document = document?;
            if document.at >= to {
                break;
            }
            if documents.len() == limit || editions.len() >= MAX_EDITIONS || items >= MAX_ITEMS {
                return self.page(documents, Some(document.position - 1));
            }
            editions.extend([document.edition, document.edition_of_names()]);
            items += document.lines.len();
            documents.push(document);
        }
        self.page(documents, None)
    }

    fn page(&self, documents: Vec<Document>, next: Option<u64>) -> Result<DocumentAnswer, RowsError> {
        let both = |document: &Document| [document.edition, document.edition_of_names()];
        let numbers: BTreeSet<u32> = documents.iter().flat_map(both).collect();
        let lines = documents.iter().flat_map(|document| &document.lines);
        let named: BTreeSet<(bool, &str)> = lines
            .map(|line| (line.kind == LineKind::Ticket, line.product.as_str()))
            .collect();
        let mut editions = Vec::with_capacity(numbers.len());
        for number in numbers {
            let mut edition: VenueDefinition = required(self.rows, edition_key(self.venue, number), "an edition")?;
            edition.products.retain(|product| {
                named.contains(&(true, &product.slug))
                    || product.fees.iter().any(|fee| named.contains(&(false, &fee.slug)))
            });
            edition.goods.retain(|good| named.contains(&(false, &good.slug)));
            editions.push((number, edition));
        }
        Ok(DocumentAnswer::Page(DocumentPage {
            documents,
            editions,
            next,
            invoices: self.counters.invoices,
            credit_notes: self.counters.credit_notes,
        }))
    }

    fn journal(
        &self,
        names: &VenueRow,
        from: Timestamp,
        to: Timestamp,
        after: u64,
        limit: u32,
    ) -> Result<DocumentAnswer, RowsError> {
        let limit = limit.clamp(1, MAX_DOCUMENTS) as usize;
        let last = read_row::<Counters>(self.rows, self.venue)?
            .unwrap_or_default()
            .next_journal
            - 1;
        let entry = |number| required::<JournalEntry>(self.rows, Key::ledger(self.venue, number), "a ledger line");
        let first = partition_point(after.saturating_add(1), last, |number| Ok(entry(number)?.at < from))?;
        let mut documents = self
            .since(self.find(1, |document| document.ledger_line < first)?)
            .peekable();
        let (mut lines, mut more, mut items) = (Vec::new(), false, 0);
        for number in first..=last {
            let entry = entry(number)?;
            if entry.at >= to {
                break;
            }
            if lines.len() == limit || items >= MAX_ITEMS {
                more = true;
                break;
            }
            items += entry.items.len();
            let is_of_line = |next: &Result<Document, _>| !next.as_ref().is_ok_and(|next| next.ledger_line != number);
            lines.push(JournalLine {
                line: entry.line(names, number),
                order: self.order_of(&entry)?,
                documents: std::iter::from_fn(|| documents.next_if(is_of_line)).collect::<Result<_, _>>()?,
            });
        }
        Ok(DocumentAnswer::Journal(JournalPage { lines, more, last }))
    }

    fn order_of(&self, entry: &JournalEntry) -> Result<Option<(VenueNo, u64)>, RowsError> {
        let is_of_orders = |account| matches!(account, Account::Clearing | Account::Provider);
        if !entry.postings.iter().any(|posting| is_of_orders(posting.account)) {
            return Ok(None);
        }
        let (venue, seq) = (self.venue, entry.booking);
        Ok(match read_row::<Record>(self.rows, RecordId { venue, seq })? {
            Some(Record::Booking(booking)) => booking.order.map(|link| (link.order.venue, link.order.seq)),
            _ => None,
        })
    }
}
