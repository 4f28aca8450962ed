//! Answers the queries of [`rotunda_booking::staff`].

mod booked;
mod search;
mod takings;

use std::cmp::Reverse;
use std::ops::{ControlFlow, Range};

use rotunda_booking::ids::{SlotRef, VenueNo};
use rotunda_booking::outcome::{SlotStatus, SlotView};
use rotunda_booking::query::{Answer, MAX_AVAILABILITY_DAYS};
use rotunda_booking::staff::{MAX_DRAWERS, StaffAnswer, StaffQuery, StaffSlot};
use rotunda_booking::time::{DAY, ServiceDay, Timestamp};

use crate::bookings::{Booking, Record, RecordId};
use crate::catalogue::{Catalogue, read_catalogue};
use crate::drawers::{Drawer, views};
use crate::keys::{self, Key, Table};
use crate::ledger::periods;
use crate::reports::{day_of_payments, sales_rows};
use crate::rows::{MeteredRows, PAGE_BUDGET, ReadRows, RowsError, try_scan};
use crate::slots::{LoadedHours, Slot, SlotId, pools, slots_of};
use crate::values::{checked_row, read_clock, scan_rows};

/// The work of one query that can be continued. Tests use a small number, so that short scripts need several queries.
const BUDGET: u64 = if cfg!(test) { 64 } else { PAGE_BUDGET };

/// Maximum number of drawers that are compared for a list. Drawers are never deleted, but a venue reuses their ids.
const MAX_EXAMINED_DRAWERS: usize = 50_000;

/// Maximum number of records that [`newest_first`] reads with one scan.
const RECORDS_PER_SCAN: u64 = if cfg!(test) { 3 } else { 512 };

pub(crate) fn answer(rows: &dyn ReadRows, venue: VenueNo, query: &StaffQuery) -> Result<Option<Answer>, RowsError> {
    let Some(catalogue) = read_catalogue(rows, venue)? else {
        return Ok(None);
    };
    let time = read_clock(rows)?.unwrap_or_default();
    let rows = &MeteredRows::new(rows, BUDGET);
    let names = &catalogue.row;
    let at = Venue {
        rows,
        number: venue,
        catalogue: &catalogue,
        time,
    };
    let answer = match query {
        StaffQuery::Slots { from, to, only_booked } => slots(&at, *from, *to, *only_booked)?,
        StaffQuery::Takings { bounds, after } => {
            let page = periods(rows, (venue, names), bounds, *after)?;
            StaffAnswer::Takings {
                periods: page.sums.iter().map(|sums| takings::takings(names, sums)).collect(),
                through: page.through,
                more: page.more,
            }
        }
        StaffQuery::Sales { from, to, after } => {
            let page = periods(rows, (venue, names), &[*from, *to], *after)?;
            StaffAnswer::Sales {
                currency: names.currency.clone(),
                rows: sales_rows(names, &page.sums),
                next: page.more.then_some(page.through),
            }
        }
        StaffQuery::Payments { midnights, after } => {
            let page = periods(rows, (venue, names), midnights, *after)?;
            StaffAnswer::Payments {
                currency: names.currency.clone(),
                days: page.sums.iter().map(day_of_payments).collect(),
                next: page.more.then_some(page.through),
            }
        }
        StaffQuery::Booked {
            slots,
            only_units,
            resume,
        } => booked::booked(&at, slots, *only_units, *resume)?,
        StaffQuery::Search { filter, before, limit } => search::search(&at, filter, *before, *limit)?,
        StaffQuery::Bookings { seqs } => search::by_numbers(&at, seqs)?,
        StaffQuery::Drawers => drawers(&at)?,
    };
    Ok(Some(Answer::Staff {
        time,
        answer: Box::new(answer),
    }))
}

/// The venue that is queried.
struct Venue<'a> {
    rows: &'a MeteredRows<'a>,
    number: VenueNo,
    catalogue: &'a Catalogue,
    /// Log time of the state.
    time: Timestamp,
}

impl Venue<'_> {
    const fn record(&self, seq: u64) -> RecordId {
        RecordId {
            venue: self.number,
            seq,
        }
    }
}

fn slots(venue: &Venue<'_>, from: ServiceDay, to: ServiceDay, only_booked: bool) -> Result<StaffAnswer, RowsError> {
    let Venue { rows, catalogue, .. } = *venue;
    // One day more than can be booked, for callers who begin with yesterday.
    let to = to.min(ServiceDay(from.0.saturating_add(MAX_AVAILABILITY_DAYS)));
    let with_settings = |view, slot: &Slot| StaffSlot {
        view,
        planned: slot.planned,
        has_own_capacity: slot.operator_capacity.is_some(),
        closed: slot.closed,
        dropped: slot.dropped,
    };
    let mut found = Vec::new();
    for (position, product) in catalogue.definition.products.iter().enumerate() {
        let mut slots = slots_of(rows, venue.number, catalogue, position, from..=to)?;
        slots.retain(|(_, slot)| !only_booked || slot.used() > 0);
        let mut hours = LoadedHours::around(rows, venue.number, slots.iter())?;
        let building = catalogue.definition.building_capacity;
        for (id, slot) in slots {
            let view = pools::slot_view(&mut hours, building, product, (id, slot), venue.time)?;
            found.push(with_settings(view, &slot));
        }
    }
    // The names do not say which of them were products, so each is tried.
    let former = (0..=u16::MAX).zip(&catalogue.row.names);
    for (product, name) in former.filter(|(number, _)| !catalogue.product_numbers.contains(number)) {
        let key = |day: i64| {
            Key::slot(SlotId {
                venue: venue.number,
                product,
                start: Timestamp(day * DAY),
            })
        };
        let (first, end) = (key(i64::from(from.0) - 1), key(i64::from(to.0) + 3));
        scan_rows::<Slot>(rows, &first, &end, |key, slot| {
            let is_wanted = slot.used() > 0 && (from..=to).contains(&slot.day);
            if let Some(start) = keys::last_time(key).filter(|_| is_wanted) {
                let view = of_former_product(name, Timestamp(start), &slot);
                found.push(with_settings(view, &Slot { dropped: true, ..slot }));
            }
        })?;
    }
    found.sort_by_key(|slot| slot.view.slot.start);
    Ok(StaffAnswer::Slots(found))
}

fn of_former_product(product: &str, start: Timestamp, slot: &Slot) -> SlotView {
    SlotView {
        limits: None,
        slot: SlotRef {
            product: product.to_owned(),
            start,
            offset_minutes: slot.offset_minutes,
        },
        end: slot.end,
        day: slot.day,
        status: SlotStatus::Closed,
        capacity: slot.capacity(),
        held: slot.held,
        confirmed: slot.confirmed,
        vacancies: 0,
    }
}

fn drawers(venue: &Venue<'_>) -> Result<StaffAnswer, RowsError> {
    let (from, to) = Key::of_venue(Table::Drawer, venue.number);
    let mut drawers = Vec::new();
    try_scan(venue.rows, &from, &to, |key, value| {
        drawers.push(checked_row::<Drawer>(key, value)?);
        Ok(match drawers.len() {
            MAX_EXAMINED_DRAWERS => ControlFlow::Break(()),
            _ => ControlFlow::Continue(()),
        })
    })?;
    drawers.sort_by_key(|drawer| (drawer.closed_at.is_some(), Reverse(drawer.opened_at)));
    let view = |drawer| views::drawer(drawer, venue.catalogue.row.currency.clone());
    Ok(StaffAnswer::Drawers(
        drawers.iter().take(MAX_DRAWERS).map(view).collect(),
    ))
}

/// Calls `visit` for the bookings with these sequence numbers, newest first, until it breaks or the records and the
/// reads of `visit` have spent the budget. Returns the end of the range that is left, unless that is empty.
fn newest_first(
    venue: &Venue<'_>,
    seqs: Range<u64>,
    mut visit: impl FnMut(u64, Booking) -> Result<ControlFlow<()>, RowsError>,
) -> Result<Option<u64>, RowsError> {
    // The store scans only forwards, so this reads one window of numbers after the other. Sequence numbers advance with
    // time even if nobody books, so the width of the windows adapts to how many records they have.
    let (mut end, mut width) = (seqs.end, RECORDS_PER_SCAN);
    venue.rows.restart();
    while end > seqs.start {
        let start = seqs.start.max(end.saturating_sub(width));
        let Some(records) = few_records(venue, start..end)? else {
            width = RECORDS_PER_SCAN.max((end - start) / 4);
            continue;
        };
        let count = records.len() as u64;
        for (seq, record) in records.into_iter().rev() {
            if let Record::Booking(booking) = record
                && (visit(seq, booking)?.is_break() || venue.rows.is_spent())
            {
                return Ok(Some(seq).filter(|seq| *seq > seqs.start));
            }
        }
        if count <= RECORDS_PER_SCAN / 2 {
            width = width.saturating_mul(2);
        }
        end = start;
        // The next query would begin with a narrow window again, so a gap is crossed to its end.
        if count > 0 && venue.rows.is_spent() {
            break;
        }
    }
    Ok(Some(end).filter(|end| *end > seqs.start))
}

/// The records with these sequence numbers; `None` if there are more than [`RECORDS_PER_SCAN`].
fn few_records(venue: &Venue<'_>, seqs: Range<u64>) -> Result<Option<Vec<(u64, Record)>>, RowsError> {
    let key = |seq| Key::record(venue.record(seq));
    let (mut records, mut has_more) = (Vec::new(), false);
    try_scan(venue.rows, &key(seqs.start), &key(seqs.end), |key, value| {
        has_more = records.len() as u64 == RECORDS_PER_SCAN;
        if has_more {
            return Ok(ControlFlow::Break(()));
        }
        records.push((keys::last_number(key).unwrap_or_default(), checked_row(key, value)?));
        Ok(ControlFlow::Continue(()))
    })?;
    Ok((!has_more).then_some(records))
}
