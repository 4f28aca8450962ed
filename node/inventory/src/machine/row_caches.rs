//! Caches for the rows that a plain hold does not touch, such as those of scans, drawers, orders, vouchers and sinks.
//! One log entry may change such a row more than once, so the rows are cached decoded.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::OrderRecord;
use rotunda_booking::owed::Owed;
use rotunda_booking::relay::{MailTemplate, Progress, Subscription};
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_booking::vouchers::{DebitLine, GiftCard, PromoCode};

use super::cache::Cache;
use super::hash::StateHash;
use super::transaction::Transaction;
use crate::admission::{DeviceScan, Footfall, FootfallId, ProductFootfall, ScanHistory, VoidTickets};
use crate::answers::AnswersRow;
use crate::bookings::{OldestMoved, OtherParts};
use crate::drawers::Drawer;
use crate::invoices::{BookingDocuments, DocumentCounters, RecipientHistory, RecipientRow, TaxBalances};
use crate::keys::{self, Key, Table};
use crate::ledger::{LedgerSums, SumsStart};
use crate::limits::stock::StockRow;
use crate::orders::{ContactRevision, ContactRow, TaskRow};
use crate::owed::LinesRead;
use crate::passes::{PassCounts, PassDays, PassEdition, PassState, PassVisit};
use crate::relay::{Deliveries, VisitId, VisitRow};
use crate::rows::{Rows, RowsError};
use crate::ticket_key::TicketKeys;
use crate::tours::{Tour, TourId};
use crate::values::Row;
use crate::vouchers::{GiftCardCount, GiftCardNumber};

/// Rows of each kind that stay cached after a write.
const KEPT: usize = 1_024;

/// The same for kinds of rows that have some kilobytes.
const KEPT_MEDIUM: usize = 128;

/// The same for kinds of rows that can have tens of kilobytes.
const KEPT_LARGE: usize = 16;

/// One cache for each kind of row.
#[derive(Debug, Default)]
pub(crate) struct RowCaches {
    scans: Cache<ScanHistory>,
    devices: Cache<DeviceScan>,
    footfall: Cache<Footfall>,
    voids: Cache<VoidTickets>,
    pass_editions: Cache<PassEdition>,
    pass_states: Cache<PassState>,
    pass_visits: Cache<PassVisit>,
    pass_days: Cache<PassDays>,
    pass_counts: Cache<PassCounts>,
    tours: Cache<Tour>,
    stock: Cache<StockRow>,
    keys: Cache<TicketKeys>,
    ledger_sums: Cache<LedgerSums>,
    sums_starts: Cache<SumsStart>,
    oldest_moved: Cache<OldestMoved>,
    drawers: Cache<Drawer>,
    other_parts: Cache<OtherParts>,
    owed: Cache<Owed>,
    owed_lines_read: Cache<LinesRead>,
    orders: Cache<OrderRecord>,
    contacts: Cache<ContactRow>,
    contact_revisions: Cache<ContactRevision>,
    answers: Cache<AnswersRow>,
    document_counters: Cache<DocumentCounters>,
    booking_documents: Cache<BookingDocuments>,
    recipients: Cache<RecipientRow>,
    recipient_histories: Cache<RecipientHistory>,
    tax_balances: Cache<TaxBalances>,
    tasks: Cache<TaskRow>,
    visits: Cache<VisitRow>,
    progress: Cache<Progress>,
    deliveries: Cache<Deliveries>,
    subscriptions: Cache<Subscription>,
    templates: Cache<MailTemplate>,
    gift_cards: Cache<GiftCard>,
    gift_card_numbers: Cache<GiftCardNumber>,
    gift_card_counts: Cache<GiftCardCount>,
    promo_codes: Cache<PromoCode>,
    debits: Cache<DebitLine>,
}

/// A row type with a cache in [`RowCaches`].
pub(crate) trait CachedRow: Row {
    /// The cache for this type.
    fn cache(row_caches: &mut RowCaches) -> &mut Cache<Self>
    where
        Self: Sized;
}

macro_rules! cached_rows {
    ($($row:ident $field:ident $kept:ident;)*) => {
        $( impl CachedRow for $row {
            fn cache(row_caches: &mut RowCaches) -> &mut Cache<Self> {
                &mut row_caches.$field
            }
        } )*

        impl RowCaches {
            /// Number of changed orders that wait to be written. The other rows here need no limit of their own,
            /// because a change of an order changes at most a few of them.
            pub(crate) fn changed_orders(&self) -> usize {
                self.orders.dirty_count()
            }

            /// Writes the changed rows and shrinks the caches.
            pub(crate) fn flush(&mut self, rows: &mut dyn Rows, hash: &mut StateHash) {
                $( self.$field.flush(rows, hash); self.$field.evict($kept); )*
            }
        }
    };
}

cached_rows! {
    ScanHistory scans KEPT;
    DeviceScan devices KEPT;
    Footfall footfall KEPT;
    VoidTickets voids KEPT;
    PassEdition pass_editions KEPT_LARGE;
    PassState pass_states KEPT_MEDIUM;
    PassVisit pass_visits KEPT_MEDIUM;
    PassDays pass_days KEPT_MEDIUM;
    PassCounts pass_counts KEPT_MEDIUM;
    Tour tours KEPT;
    StockRow stock KEPT;
    TicketKeys keys KEPT;
    LedgerSums ledger_sums KEPT_MEDIUM;
    SumsStart sums_starts KEPT;
    OldestMoved oldest_moved KEPT;
    Drawer drawers KEPT;
    OtherParts other_parts KEPT;
    Owed owed KEPT;
    LinesRead owed_lines_read KEPT;
    OrderRecord orders KEPT;
    ContactRow contacts KEPT;
    ContactRevision contact_revisions KEPT;
    AnswersRow answers KEPT_MEDIUM;
    DocumentCounters document_counters KEPT;
    BookingDocuments booking_documents KEPT;
    RecipientRow recipients KEPT;
    RecipientHistory recipient_histories KEPT;
    TaxBalances tax_balances KEPT;
    TaskRow tasks KEPT;
    VisitRow visits KEPT;
    Progress progress KEPT;
    Deliveries deliveries KEPT_LARGE;
    Subscription subscriptions KEPT_LARGE;
    MailTemplate templates KEPT_LARGE;
    GiftCard gift_cards KEPT;
    GiftCardNumber gift_card_numbers KEPT;
    GiftCardCount gift_card_counts KEPT;
    PromoCode promo_codes KEPT;
    DebitLine debits KEPT;
}

impl Transaction<'_> {
    /// A row, including changes of the current log entry.
    pub(crate) fn row<T: CachedRow>(&mut self, id: T::Id) -> Result<Option<&T>, RowsError> {
        T::cache(&mut self.inventory.row_caches).get(self.rows, id)
    }

    /// A row for modification.
    pub(crate) fn row_mut<T: CachedRow>(&mut self, id: T::Id) -> Result<&mut Option<T>, RowsError> {
        T::cache(&mut self.inventory.row_caches).get_mut(self.rows, id)
    }

    /// Entries and exits of tickets for a service day since the given hour, by product.
    pub(crate) fn footfall_since(
        &mut self,
        venue: VenueNo,
        day: ServiceDay,
        from: i64,
    ) -> Result<Vec<ProductFootfall>, RowsError> {
        let id = |hour| FootfallId { venue, day, hour };
        let changed = self.inventory.row_caches.footfall.dirty_ids_in(id(from)..=id(i64::MAX));
        let mut hours: BTreeSet<i64> = changed.map(|id| id.hour).collect();
        let next_day = ServiceDay(day.0.saturating_add(1));
        let (first, end) = (
            Key::footfall(venue, day, from),
            Key::footfall(venue, next_day, i64::MIN),
        );
        self.rows.scan(&first, &end, &mut |key, _| {
            hours.extend(keys::last_time(key));
            ControlFlow::Continue(())
        })?;
        let mut footfall = Vec::new();
        for hour in hours {
            // The scan of the store still returns rows that this log entry removed.
            footfall.extend(self.row::<Footfall>(id(hour))?.into_iter().flat_map(|row| &row.0));
        }
        Ok(footfall)
    }

    /// Number of a venue's rows in a table of [`Key::numbered`] keys. `id` gives the id for a number.
    pub(crate) fn count_rows<T: CachedRow>(
        &mut self,
        table: Table,
        venue: VenueNo,
        id: impl Fn(u64) -> T::Id,
    ) -> Result<usize, RowsError> {
        self.count_rows_where::<T>(table, venue, id, |_| true)
    }

    /// Like [`Transaction::count_rows`], for the rows that meet a condition.
    pub(crate) fn count_rows_where<T: CachedRow>(
        &mut self,
        table: Table,
        venue: VenueNo,
        id: impl Fn(u64) -> T::Id,
        counts: impl Fn(&T) -> bool,
    ) -> Result<usize, RowsError> {
        let changed = T::cache(&mut self.inventory.row_caches).dirty_ids_in(id(0)..=id(u64::MAX));
        let mut ids: BTreeSet<T::Id> = changed.collect();
        let (from, to) = Key::of_venue(table, venue);
        self.rows.scan(&from, &to, &mut |key, _| {
            ids.extend(keys::last_number(key).map(&id));
            ControlFlow::Continue(())
        })?;
        let mut count = 0;
        for id in ids {
            count += usize::from(self.row::<T>(id)?.is_some_and(&counts));
        }
        Ok(count)
    }

    /// The first `limit` visits in the index that begin at `until` or earlier.
    pub(crate) fn visits_until(
        &mut self,
        venue: VenueNo,
        until: Timestamp,
        limit: usize,
    ) -> Result<Vec<VisitId>, RowsError> {
        let id = |start, seq| VisitId { venue, start, seq };
        let (first, last) = (id(Timestamp(i64::MIN), 0), id(until, u64::MAX));
        let cache = &self.inventory.row_caches.visits;
        let mut ids: BTreeSet<VisitId> = cache.dirty_ids_in(first..=last).collect();
        // The scan of the store still returns rows that this log entry removed, which `ids` does not have.
        let mut wanted = limit + cache.dirty_count();
        self.rows
            .scan(&VisitRow::key(first), &VisitRow::key(last), &mut |key, _| {
                ids.extend(keys::deadline_of(key).map(|(start, seq)| id(start, seq)));
                wanted = wanted.saturating_sub(1);
                if wanted == 0 {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            })?;
        let mut visits = Vec::new();
        for id in ids {
            if visits.len() < limit && self.row::<VisitRow>(id)?.is_some() {
                visits.push(id);
            }
        }
        Ok(visits)
    }

    /// Changed tours in a range that are not written yet.
    pub(crate) fn tours_changed(&self, from: TourId, to: TourId) -> Vec<TourId> {
        self.inventory.row_caches.tours.dirty_ids_in(from..=to).collect()
    }
}
