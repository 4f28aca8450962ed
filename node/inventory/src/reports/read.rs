//! Answers the queries for footfall, sales, payments and no-shows. Each report reads one consistent state, so its
//! amounts match the ledger at the same log index.

use std::collections::BTreeMap;

use rotunda_booking::admission::FootfallView;
use rotunda_booking::catalogue::GoodKind;
use rotunda_booking::command::Channel;
use rotunda_booking::goods;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::query::{Answer, DayOfPayments, MAX_REPORT_DAYS, NoShowRow, SalesRow};
use rotunda_booking::time::{HOUR, ServiceDay, Timestamp};

use crate::admission::Footfall;
use crate::catalogue::{Catalogue, VenueRow, read_catalogue};
use crate::keys::{self, Key};
use crate::ledger::{Item, JournalEntry, first_line_since, journal, last_line};
use crate::rows::{ReadRows, RowsError};
use crate::slots::{Slot, SlotId, slots_of};
use crate::values::{read_clock, read_row, scan_rows};

/// Limits the range to the maximum length of a report.
fn limit_days(from: ServiceDay, to: ServiceDay) -> (ServiceDay, ServiceDay) {
    (from, to.min(ServiceDay(from.0.saturating_add(MAX_REPORT_DAYS - 1))))
}

pub(crate) fn footfall(
    rows: &dyn ReadRows,
    venue: VenueNo,
    from: ServiceDay,
    to: ServiceDay,
) -> Result<Option<Answer>, RowsError> {
    let Some(catalogue) = read_catalogue(rows, venue)? else {
        return Ok(None);
    };
    let (from, to) = limit_days(from, to);
    let offsets = offsets(rows, venue, &catalogue, from, to)?;
    let mut views = Vec::new();
    for_each_footfall(rows, venue, from, to, |day, hour, footfall| {
        views.push(FootfallView {
            day,
            hour: Timestamp(hour * HOUR),
            offset_minutes: offsets.get(&day).copied().unwrap_or_default(),
            product: catalogue.row.name(footfall.product).to_owned(),
            entered: footfall.entered,
            left: footfall.left,
            visitors: footfall.visitors,
        });
    })?;
    Ok(Some(Answer::Footfall {
        time: read_clock(rows)?.unwrap_or_default(),
        building_capacity: catalogue.definition.building_capacity,
        rows: views,
    }))
}

fn for_each_footfall(
    rows: &dyn ReadRows,
    venue: VenueNo,
    from: ServiceDay,
    to: ServiceDay,
    mut each: impl FnMut(ServiceDay, i64, crate::admission::ProductFootfall),
) -> Result<(), RowsError> {
    let first = Key::footfall(venue, from, i64::MIN);
    let last = Key::footfall(venue, ServiceDay(to.0.saturating_add(1)), i64::MIN);
    scan_rows::<Footfall>(rows, &first, &last, |key, row| {
        if let (Some(day), Some(hour)) = (keys::day_of(key), keys::last_time(key)) {
            row.0.into_iter().for_each(|footfall| each(day, hour, footfall));
        }
    })
}

/// The UTC offset of the first slot of each day.
fn offsets(
    rows: &dyn ReadRows,
    venue: VenueNo,
    catalogue: &Catalogue,
    from: ServiceDay,
    to: ServiceDay,
) -> Result<BTreeMap<ServiceDay, i16>, RowsError> {
    let mut first: BTreeMap<ServiceDay, (Timestamp, i16)> = BTreeMap::new();
    for_each_slot(rows, venue, catalogue, from, to, |id, slot| {
        let earliest = first.entry(slot.day).or_insert((id.start, slot.offset_minutes));
        *earliest = (*earliest).min((id.start, slot.offset_minutes));
    })?;
    Ok(first.into_iter().map(|(day, (_, offset))| (day, offset)).collect())
}

fn for_each_slot(
    rows: &dyn ReadRows,
    venue: VenueNo,
    catalogue: &Catalogue,
    from: ServiceDay,
    to: ServiceDay,
    mut each: impl FnMut(SlotId, &Slot),
) -> Result<(), RowsError> {
    for position in 0..catalogue.definition.products.len() {
        for (id, slot) in slots_of(rows, venue, catalogue, position, from..=to)? {
            each(id, &slot);
        }
    }
    Ok(())
}

pub(crate) fn no_shows(
    rows: &dyn ReadRows,
    venue: VenueNo,
    from: ServiceDay,
    to: ServiceDay,
) -> Result<Option<Answer>, RowsError> {
    let Some(catalogue) = read_catalogue(rows, venue)? else {
        return Ok(None);
    };
    let (from, to) = limit_days(from, to);
    let time = read_clock(rows)?.unwrap_or_default();
    let mut days: BTreeMap<(ServiceDay, u16), (u64, u64)> = BTreeMap::new();
    for_each_slot(rows, venue, &catalogue, from, to, |id, slot| {
        if slot.end <= time && slot.confirmed > 0 {
            days.entry((slot.day, id.product)).or_default().0 += u64::from(slot.confirmed);
        }
    })?;
    for_each_footfall(rows, venue, from, to, |day, _, footfall| {
        // A product is left out until one of its slots on that day has ended.
        if let Some(counts) = days.get_mut(&(day, footfall.product)) {
            counts.1 += u64::from(footfall.visitors);
        }
    })?;
    let rows = days.into_iter().map(|((day, product), (sold, admitted))| NoShowRow {
        day,
        product: catalogue.row.name(product).to_owned(),
        sold,
        admitted: admitted.min(sold),
    });
    Ok(Some(Answer::NoShows {
        rows: rows.collect(),
        time,
    }))
}

pub(crate) fn sales(
    rows: &dyn ReadRows,
    venue: VenueNo,
    from: Timestamp,
    to: Timestamp,
) -> Result<Option<Answer>, RowsError> {
    let Some(row) = read_row::<VenueRow>(rows, venue)? else {
        return Ok(None);
    };
    let last = last_line(rows, venue)?;
    let mut sums: BTreeMap<(u16, u16, u8), SalesRow> = BTreeMap::new();
    for number in first_line_since(rows, venue, from, last)?..=last {
        let entry = journal(rows, venue, number)?;
        if entry.at >= to {
            break;
        }
        if entry.reason == Reason::DrawerClosed {
            continue;
        }
        // The sale of a gift card is no revenue. The tickets and goods that the card pays for are.
        let is_revenue = |item: &Item| row.name(item.product) != goods::ledger_name(GoodKind::GiftCard);
        for item in entry.items.into_iter().filter(is_revenue) {
            let sum = sums
                .entry((item.product, item.unit, entry.channel as u8))
                .or_insert_with(|| empty_sales_row(&row, item.product, item.unit, entry.channel));
            sum.quantity = sum.quantity.saturating_add(item.quantity);
            sum.gross = sum.gross.saturating_add(item.total);
            sum.tax = sum.tax.saturating_add(item.tax);
        }
    }
    let mut sales: Vec<SalesRow> = sums.into_values().collect();
    sales.sort_by(|one, other| {
        (&one.product, &one.unit, one.channel).cmp(&(&other.product, &other.unit, other.channel))
    });
    Ok(Some(Answer::Sales {
        currency: row.currency,
        rows: sales,
        time: read_clock(rows)?.unwrap_or_default(),
    }))
}

fn empty_sales_row(row: &VenueRow, product: u16, unit: u16, channel: Channel) -> SalesRow {
    SalesRow {
        product: row.name(product).to_owned(),
        unit: row.name(unit).to_owned(),
        channel,
        quantity: 0,
        gross: 0,
        tax: 0,
    }
}

pub(crate) fn payments(
    rows: &dyn ReadRows,
    venue: VenueNo,
    midnights: &[Timestamp],
) -> Result<Option<Answer>, RowsError> {
    let Some(row) = read_row::<VenueRow>(rows, venue)? else {
        return Ok(None);
    };
    let mut days = Vec::new();
    if let Some((start, ends)) = midnights.split_first() {
        let last = last_line(rows, venue)?;
        let mut number = first_line_since(rows, venue, *start, last)?;
        for end in ends.iter().take(MAX_REPORT_DAYS as usize) {
            let mut day = DayOfPayments::default();
            while number <= last {
                let entry = journal(rows, venue, number)?;
                if entry.at >= *end {
                    break;
                }
                add_payments(&mut day, &entry);
                number += 1;
            }
            days.push(day);
        }
    }
    Ok(Some(Answer::Payments {
        currency: row.currency,
        days,
        time: read_clock(rows)?.unwrap_or_default(),
    }))
}

fn add_payments(day: &mut DayOfPayments, entry: &JournalEntry) {
    for posting in &entry.postings {
        let amount = posting.amount;
        match (posting.account, entry.reason) {
            (Account::Clearing, _) => day.owed_by_venues = day.owed_by_venues.saturating_add(amount),
            (Account::Provider, Reason::Payment) => {
                day.payments += 1;
                day.captured = day.captured.saturating_add(amount);
            }
            (Account::Provider, Reason::Fee) => day.fees = day.fees.saturating_sub(amount),
            (Account::Provider, _) if amount < 0 => {
                day.refunds += 1;
                day.refunded = day.refunded.saturating_sub(amount);
            }
            (Account::Provider, _) => day.undelivered = day.undelivered.saturating_add(amount),
            _ => {}
        }
    }
}
