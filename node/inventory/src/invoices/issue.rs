//! Issues the documents of a ledger line. `ledger::post` calls this, so it cannot refuse: the command has already
//! changed rows.
//!
//! - Sold items make one invoice, if the venue has a seller and they are not all free.
//! - Reversed items make a credit note for the invoice that has them, even if the venue no longer has a seller. Items
//!   that were sold without an invoice have nothing to correct, so they make no credit note.
//! - An exchange makes both, the credit note first.
//!
//! The ledger line has the taxes of its documents, so `post` asks for [`Items`] first, and calls [`issue`] last.

use rotunda_booking::catalogue::{GoodKind, Seller};
use rotunda_booking::command::Rules;
use rotunda_booking::goods::FIRST_LINE;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::invoices::{Corrected, Document, DocumentKind, DocumentLine, LineKind, Settled};
use rotunda_booking::money::contained_tax;

use super::rounding;
use super::rows::{BookingDocuments, DocumentCounters, TaxBalances, document_key, edition_key};
use crate::bookings::{Record, RecordId};
use crate::catalogue::Catalogue;
use crate::ledger::{Article, BookingPosting, SaleItem};
use crate::machine::{CommandError, Transaction};
use crate::mutant::mutant;
use crate::rows::RowsError;

/// The ledger line that the documents belong to.
struct PostedLine<'a> {
    number: u64,
    booking: RecordId,
    posting: &'a BookingPosting<'a>,
}

/// A document without a number.
struct Draft {
    corrects: Option<Corrected>,
    lines: Vec<DocumentLine>,
}

/// The items of a posting as its documents will print them.
pub(crate) struct Items {
    index: BookingDocuments,
    /// The sum of all reversed items, also of those that no invoice has.
    reversed: i64,
    credit_notes: Vec<Draft>,
    sold: Vec<DocumentLine>,
    is_rounded_by_rate: bool,
}

impl Items {
    /// `None` if the posting has no documents. A sale at a venue without a seller reads no row here.
    pub(crate) fn of(
        transaction: &mut Transaction<'_>,
        venue: VenueNo,
        posting: &BookingPosting<'_>,
    ) -> Result<Option<Self>, CommandError> {
        if transaction.rules < Rules::V3 {
            return Ok(None);
        }
        let catalogue = &*transaction.known_catalogue(venue)?;
        let seq = posting.booking;
        let booking = RecordId { venue, seq };
        // A booking is sold once, so one that reverses nothing has no documents yet.
        let known = match posting.reversed {
            [] => None,
            _ => transaction.row::<BookingDocuments>(booking)?.cloned(),
        };
        if known.is_none() && catalogue.definition.seller.is_none() {
            return Ok(None);
        }
        let index = known.unwrap_or_default();
        // The ledger line has the reversed items first.
        let items = (0u16..).zip(posting.reversed.iter().chain(posting.sold));
        let mut reversed: Vec<DocumentLine> = items.map(|(item, sold)| line(catalogue, item, sold)).collect();
        let mut items = Self {
            sold: reversed.split_off(posting.reversed.len()),
            reversed: sum(&reversed),
            credit_notes: credit_notes(&index, posting.reversed, reversed),
            index,
            is_rounded_by_rate: transaction.rules >= Rules::V4 && rounding::is_by_rate(&catalogue.definition),
        };
        if items.is_rounded_by_rate {
            rounding::round_invoice(&mut items.sold);
        }
        // Only version 4 of the rules opens balances.
        for Draft { corrects, lines } in &mut items.credit_notes {
            if let Some(invoice) = corrects
                && transaction.row::<TaxBalances>(booking)?.is_some()
                && let Some(balances) = transaction.row_mut::<TaxBalances>(booking)?
            {
                balances.credit(&invoice.number, lines);
            }
        }
        Ok(Some(items))
    }

    /// The tax that a document shows for the ledger line's item with this index.
    pub(crate) fn tax(&self, item: u16) -> Option<i64> {
        let credited = self.credit_notes.iter().flat_map(|draft| &draft.lines);
        let line = credited.chain(&self.sold).find(|line| line.item == item)?;
        Some(line.tax)
    }
}

/// Issues the documents of the venue's newest ledger line.
pub(crate) fn issue(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    posting: &BookingPosting<'_>,
    items: Items,
) -> Result<(), CommandError> {
    let catalogue = &*transaction.known_catalogue(venue)?;
    let seq = posting.booking;
    let posted = &PostedLine {
        number: transaction.counters(venue).next_journal - 1,
        booking: RecordId { venue, seq },
        posting,
    };
    let (mut index, sold) = (items.index, items.sold);
    let [mut refund, mut payment] = settlements(posting, items.reversed, sum(&sold));
    for draft in items.credit_notes {
        let document = write(transaction, catalogue, posted, draft, &mut refund)?;
        index.positions.push(document.position);
    }
    let has_tickets = sold.iter().any(|line| line.kind == LineKind::Ticket);
    let mut invoice = None;
    if let Some(seller) = catalogue.definition.seller.as_ref().filter(|_| sum(&sold) > 0) {
        let draft = Draft {
            corrects: None,
            lines: sold,
        };
        let document = write(transaction, catalogue, posted, draft, &mut payment)?;
        index.positions.push(document.position);
        if items.is_rounded_by_rate {
            let balances = transaction.row_mut::<TaxBalances>(posted.booking)?;
            balances.get_or_insert_default().open(&document.number, &document.lines);
        }
        invoice = Some(Corrected {
            number: document.number,
            at: document.at,
            edition: document.edition,
            tax_id: seller.tax_id.clone(),
        });
    }
    if has_tickets {
        index.tickets.clone_from(&invoice);
    }
    match posting.sold.iter().find(|item| item.line >= FIRST_LINE) {
        Some(_) if posting.reversed.is_empty() => index.goods = invoice,
        Some(fee) => index.later_fees.push((fee.line, invoice)),
        None => {}
    }
    if !index.positions.is_empty() {
        *transaction.row_mut::<BookingDocuments>(posted.booking)? = Some(index);
    }
    Ok(())
}

fn line(catalogue: &Catalogue, item: u16, sold: &SaleItem) -> DocumentLine {
    let (product, unit) = (catalogue.row.name(sold.product), catalogue.row.name(sold.unit));
    let (kind, product, unit, name, visit) = match &sold.article {
        Article::Visit {
            start, offset_minutes, ..
        } => (
            LineKind::Ticket,
            product,
            unit,
            product,
            Some((*start, *offset_minutes)),
        ),
        Article::Good { kind, name } => {
            let kind = match kind {
                GoodKind::Item | GoodKind::Pass => LineKind::Item,
                GoodKind::Fee => LineKind::Fee,
                GoodKind::Donation => LineKind::Donation,
                GoodKind::GiftCard => LineKind::GiftCard,
            };
            (kind, unit, "", name.as_str(), None)
        }
    };
    let rate = match sold.is_part {
        true => sold.tax_basis_points,
        false => rate_of(sold.total, sold.tax, sold.tax_basis_points),
    };
    let is_outside_tax = matches!(kind, LineKind::Donation | LineKind::GiftCard) && rate == 0;
    DocumentLine {
        item,
        kind,
        product: product.to_owned(),
        unit: unit.to_owned(),
        fallback_name: name.to_owned(),
        visit,
        quantity: sold.quantity,
        unit_price: sold.unit_price,
        total: sold.total,
        tax: sold.tax,
        tax_basis_points: (!is_outside_tax).then_some(rate),
    }
}

/// The rate with which a line was taxed, in basis points: `assumed`, if that gives `tax`.
///
/// A hold stores its rates only if the venue has a seller. If the venue gets one before the sale, `assumed` is the
/// catalogue's present rate, which may have changed since the hold. The result is then the roundest rate that gives
/// `tax`.
pub(crate) fn rate_of(total: i64, tax: i64, assumed: u32) -> u32 {
    let gives_tax = |rate: &u32| contained_tax(total, *rate) == tax;
    let (part, net) = (i128::from(tax) * 10_000, i128::from(total) - i128::from(tax));
    let nearest_multiple = |step: i128| {
        let steps = (2 * part + net * step).checked_div(2 * net * step)?;
        u32::try_from(steps * step).ok()
    };
    let derived = [100, 50, 10, 1].into_iter().filter_map(nearest_multiple);
    std::iter::once(assumed)
        .chain(derived)
        .find(gives_tax)
        .unwrap_or(assumed)
}

fn sum(lines: &[DocumentLine]) -> i64 {
    lines.iter().fold(0, |sum, line| sum.saturating_add(line.total))
}

/// Groups reversed items by the invoice that has them.
fn credit_notes(index: &BookingDocuments, items: &[SaleItem], reversed: Vec<DocumentLine>) -> Vec<Draft> {
    let mut drafts: Vec<Draft> = Vec::new();
    for (item, line) in items.iter().zip(reversed) {
        let corrects = match line.kind {
            LineKind::Ticket => &index.tickets,
            LineKind::Item | LineKind::Donation | LineKind::GiftCard => &index.goods,
            LineKind::Fee => {
                let later = index.later_fees.iter().rfind(|(first, _)| *first <= item.line);
                later.map_or(&index.goods, |(_, invoice)| invoice)
            }
        };
        match drafts.iter_mut().find(|draft| draft.corrects == *corrects) {
            Some(draft) => draft.lines.push(line),
            None => drafts.push(Draft {
                corrects: corrects.clone(),
                lines: vec![line],
            }),
        }
    }
    drafts.retain(|draft| draft.corrects.is_some() && sum(&draft.lines) > 0);
    drafts
}

/// How the reversed items were refunded, and how the sold ones were paid. In an exchange they offset each other, and
/// money moves only for the difference.
fn settlements(posted: &BookingPosting<'_>, reversed: i64, sold: i64) -> [Vec<Settled>; 2] {
    let offset = reversed.min(sold);
    [reversed, sold].map(|total| {
        let at_counter = posted.settled.amount.saturating_abs().min(total - offset);
        let parts = [
            (None, offset),
            (Some(posted.settled.account), at_counter),
            (Some(posted.money), total - offset - at_counter),
        ];
        parts.map(|(account, amount)| Settled { account, amount }).to_vec()
    })
}

/// Takes `total` from the first parts.
fn take(parts: &mut [Settled], mut total: i64) -> Vec<Settled> {
    let mut taken = Vec::new();
    for part in parts {
        let amount = part.amount.min(total);
        if amount > 0 {
            taken.push(Settled { amount, ..*part });
            part.amount -= amount;
            total -= amount;
        }
    }
    taken
}

/// Numbers and stores a document.
fn write(
    transaction: &mut Transaction<'_>,
    catalogue: &Catalogue,
    posted: &PostedLine<'_>,
    Draft { corrects, lines }: Draft,
    settlements: &mut [Settled],
) -> Result<Document, RowsError> {
    let venue = posted.booking.venue;
    let mut counters = transaction.row::<DocumentCounters>(venue)?.copied().unwrap_or_default();
    let is_same_person = |seller: &&Seller| corrects.as_ref().is_none_or(|invoice| invoice.tax_id == seller.tax_id);
    let (edition, series) = match (catalogue.definition.seller.as_ref().filter(is_same_person), &corrects) {
        (Some(seller), _) => {
            if counters.editions == 0 || counters.revision != catalogue.row.revision {
                counters.editions += 1;
                counters.revision = catalogue.row.revision;
                transaction.append(edition_key(venue, counters.editions), &catalogue.definition);
            }
            (counters.editions, seller.series.as_str())
        }
        // The venue has no seller now, or another legal person. Only the seller of an invoice can correct it.
        (None, Some(invoice)) => {
            let series = invoice.number.rsplit_once('-').map_or("", |(series, _)| series);
            (invoice.edition, series)
        }
        (None, None) => unreachable!("an invoice is drafted only for a venue with a seller"),
    };
    let kind = match corrects {
        Some(_) => DocumentKind::CreditNote,
        None => DocumentKind::Invoice,
    };
    let is_exchange = !posted.posting.reversed.is_empty() && kind == DocumentKind::Invoice;
    // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
    if mutant!(InvoiceNumberSkipped) && is_exchange {
        counters.next(kind);
    }
    let serial = counters.next(kind) - u64::from(mutant!(InvoiceNumberReused) && is_exchange);
    let order = match transaction.record(posted.booking)? {
        Some(Record::Booking(booking)) => booking.order.as_ref().map(|link| (link.order.venue, link.order.seq)),
        _ => None,
    };
    let document = Document {
        kind,
        serial,
        position: counters.last_position(),
        number: kind.number(series, serial),
        at: transaction.now,
        ledger_line: posted.number,
        booking: posted.booking.seq,
        order,
        channel: posted.posting.channel,
        edition,
        settled: take(settlements, sum(&lines)),
        corrects,
        lines,
    };
    transaction.append(document_key(venue, document.position), &document);
    *transaction.row_mut::<DocumentCounters>(venue)? = Some(counters);
    Ok(document)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_shows_the_rate_of_its_hold_after_the_rate_has_changed() {
        assert_eq!(rate_of(2_824, 160, 500), 600);
        assert_eq!(rate_of(1_290, 73, 2_300), 600);
        for held in [0, 550, 600, 770, 1_900, 2_550] {
            for total in [5_000, 28_240, 99_999_999] {
                assert_eq!(rate_of(total, contained_tax(total, held), 1_300), held, "{total}");
            }
            for total in 0..500 {
                let tax = contained_tax(total, held);
                assert_eq!(contained_tax(total, rate_of(total, tax, 1_300)), tax, "{total}");
                assert_eq!(rate_of(total, tax, held), held, "a stored rate stays");
            }
        }
    }
}
