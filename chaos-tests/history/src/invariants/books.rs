//! Reads a venue's ledger, documents and vouchers from the rows of a replay. Histories do not contain these rows.
//! Invariant I11 shows that the replicas have the same ones.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::invoices::Document;
use rotunda_booking::ledger::{Account, LedgerLine};
use rotunda_booking::query::{Answer, MAX_LEDGER_LINES, Query};
use rotunda_booking::vouchers::{GiftCard, MAX_PAGE, PromoCode, VoucherAnswer, VoucherQuery};
use rotunda_inventory::queries;
use rotunda_inventory::rows::MapRows;

use crate::documents::{page_of, page_query};

/// The books of a venue at the end of its shard's log.
#[derive(Clone, Debug, Default)]
pub struct VenueBooks {
    /// The ledger.
    pub ledger: Vec<LedgerLine>,
    /// Invoices and credit notes, oldest first.
    pub documents: Vec<Document>,
    /// The numbers of invoices and of credit notes that the venue says it has issued.
    pub issued: [u64; 2],
    /// Why the documents cannot be listed to their end, if they cannot.
    pub unreadable: Option<String>,
    /// The gift cards that the venue stores.
    pub gift_cards: Vec<GiftCard>,
    /// The promo codes that the venue stores.
    pub promo_codes: Vec<PromoCode>,
}

/// The sum of a line's postings to an account.
pub(super) fn posted(line: &LedgerLine, account: Account) -> i64 {
    let postings = line.postings.iter().filter(|posting| posting.account == account);
    postings.map(|posting| posting.amount).sum()
}

impl VenueBooks {
    pub(crate) fn read(rows: &MapRows, venue: VenueNo) -> Self {
        let answer = |query: Query| queries::answer(rows, &query).ok();
        let mut books = Self::default();
        let (mut after, limit) = (0, MAX_LEDGER_LINES);
        while let Some(Answer::Ledger { lines, .. }) = answer(Query::Ledger { venue, after, limit })
            && let Some(last) = lines.last()
        {
            after = last.number;
            books.ledger.extend(lines);
        }
        let mut next = Some(0);
        while let Some(after) = next {
            let page = queries::answer(rows, &page_query(venue, after));
            books.unreadable = page.as_ref().err().map(ToString::to_string);
            let Some(page) = page.ok().and_then(page_of) else { break };
            (next, books.issued) = (page.next, [page.invoices, page.credit_notes]);
            books.documents.extend(page.documents);
        }
        let vouchers = |query| match answer(Query::Voucher { venue, query }) {
            Some(Answer::Voucher(answer)) => Some(*answer),
            _ => None,
        };
        let (mut before, limit) = (u64::MAX, MAX_PAGE);
        while let Some(VoucherAnswer::GiftCards(cards)) = vouchers(VoucherQuery::GiftCards { before, limit })
            && let Some(last) = cards.last()
        {
            before = last.number;
            books.gift_cards.extend(cards);
        }
        let mut from = Some(0);
        while let Some(VoucherAnswer::PromoCodes { codes, next }) =
            from.and_then(|from| vouchers(VoucherQuery::PromoCodes { from, limit }))
        {
            from = next;
            books.promo_codes.extend(codes);
        }
        books
    }
}
