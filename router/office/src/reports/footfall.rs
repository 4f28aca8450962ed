//! The footfall report: visitors who came and left, by hour and by day, with the peak hours.

use std::collections::BTreeMap;

use axum::response::Response;
use rotunda_booking::admission::FootfallView;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::call::{Call, unknown_venue};
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::VenueClock;
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::views::AsOf;
use serde::Serialize;
use utoipa::ToSchema;

use super::ReportRequest;

/// Visitors who came and left.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FootfallReport<'a> {
    /// Venue id.
    venue: &'a str,
    /// First service day.
    #[schema(format = Date)]
    from: String,
    /// Last service day.
    #[schema(format = Date)]
    to: String,
    /// The hour with the most entries in all these days; missing if nobody came.
    #[serde(skip_serializing_if = "Option::is_none")]
    peak: Option<Peak>,
    /// Days with visitors.
    days: Vec<FootfallDay>,
    /// Sorted by day, hour and product.
    hours: Vec<FootfallHour<'a>>,
    as_of: AsOf,
}

/// The hour with the most entries, over all products; the first one if several have the same number.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Peak {
    /// Start of the hour.
    #[schema(format = DateTime)]
    hour: String,
    /// Number of entries in this hour.
    entered: u64,
}

/// One day.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FootfallDay {
    /// Service day.
    #[schema(format = Date)]
    day: String,
    /// Number of entries. Visitors who come back count again.
    entered: u64,
    /// Number of exits.
    left: u64,
    /// Number of tickets that were admitted for the first time.
    visitors: u64,
    peak: Peak,
}

/// One product in one hour.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FootfallHour<'a> {
    /// Service day of the tickets.
    #[schema(format = Date)]
    day: String,
    /// Start of the hour, in the venue's local time.
    #[schema(format = DateTime)]
    hour: String,
    /// Product id.
    product: &'a str,
    /// Number of entries. Visitors who come back count again.
    entered: u32,
    /// Number of exits.
    left: u32,
    /// Number of tickets that were admitted for the first time.
    visitors: u32,
}

pub(super) async fn footfall_report(call: &Call, request: &ReportRequest) -> Result<Response, Problem> {
    let venue = call.venue(&request.slug, "{venue}")?;
    let query = Query::Footfall {
        venue: venue.number,
        from: request.from,
        to: request.to,
    };
    let answered = call.query(&query, venue.shard).await?;
    let Answer::Footfall { time, mut rows, .. } = answered.answer else {
        return Err(unknown_venue(&request.slug, "{venue}"));
    };
    // The node reports the UTC offset of the day's first slot. On a day on which the clocks change, some hours have
    // another offset.
    let catalogue = venue_catalogue(call, &request.slug).await?;
    if let Some(clock) = VenueClock::of(&catalogue.definition) {
        for row in &mut rows {
            row.offset_minutes = clock.offset_minutes(row.hour).unwrap_or(row.offset_minutes);
        }
    }
    let days = days_of(&rows);
    let peak = days.iter().filter_map(|day| day.peak.as_ref());
    let report = FootfallReport {
        venue: &request.slug,
        from: request.from.to_string(),
        to: request.to.to_string(),
        peak: first_highest(peak).map(HourEntries::peak),
        hours: rows.iter().map(FootfallHour::of).collect(),
        days: days.iter().filter_map(DayTotals::to_json).collect(),
        as_of: AsOf::new(answered.shard, answered.index, Some(time)),
    };
    request.answer(&report.as_of, &report, |table| {
        table.row(&[
            "day",
            "hour",
            "product",
            "entered",
            "left",
            "visitors",
            "peak_hour_of_day",
        ]);
        for hour in &report.hours {
            let day = report.days.binary_search_by_key(&&hour.day, |day| &day.day);
            let is_peak = day.is_ok_and(|day| report.days[day].peak.hour == hour.hour);
            table.row(&[
                &hour.day,
                &hour.hour,
                hour.product,
                &hour.entered.to_string(),
                &hour.left.to_string(),
                &hour.visitors.to_string(),
                if is_peak { "true" } else { "false" },
            ]);
        }
    })
}

impl<'a> FootfallHour<'a> {
    fn of(row: &'a FootfallView) -> Self {
        Self {
            day: row.day.to_string(),
            hour: row.hour.to_rfc3339(row.offset_minutes),
            product: &row.product,
            entered: row.entered,
            left: row.left,
            visitors: row.visitors,
        }
    }
}

/// Entries in one hour, over all products.
#[derive(Clone, Debug)]
struct HourEntries {
    hour: Timestamp,
    offset_minutes: i16,
    entered: u64,
}

impl HourEntries {
    fn peak(&self) -> Peak {
        Peak {
            hour: self.hour.to_rfc3339(self.offset_minutes),
            entered: self.entered,
        }
    }
}

/// Totals of one day.
#[derive(Debug)]
struct DayTotals {
    day: ServiceDay,
    entered: u64,
    left: u64,
    visitors: u64,
    peak: Option<HourEntries>,
}

impl DayTotals {
    fn to_json(&self) -> Option<FootfallDay> {
        Some(FootfallDay {
            day: self.day.to_string(),
            entered: self.entered,
            left: self.left,
            visitors: self.visitors,
            peak: self.peak.as_ref()?.peak(),
        })
    }
}

fn days_of(rows: &[FootfallView]) -> Vec<DayTotals> {
    let mut days: BTreeMap<ServiceDay, BTreeMap<Timestamp, (HourEntries, u64, u64)>> = BTreeMap::new();
    for row in rows {
        let hours = days.entry(row.day).or_default();
        let (counted, left, visitors) = hours.entry(row.hour).or_insert_with(|| {
            let counted = HourEntries {
                hour: row.hour,
                offset_minutes: row.offset_minutes,
                entered: 0,
            };
            (counted, 0, 0)
        });
        counted.entered += u64::from(row.entered);
        *left += u64::from(row.left);
        *visitors += u64::from(row.visitors);
    }
    let sums = days.into_iter().map(|(day, hours)| DayTotals {
        day,
        entered: hours.values().map(|(counted, ..)| counted.entered).sum(),
        left: hours.values().map(|(_, left, _)| left).sum(),
        visitors: hours.values().map(|(.., visitors)| visitors).sum(),
        peak: first_highest(hours.values().map(|(counted, ..)| counted)).cloned(),
    });
    sums.collect()
}

fn first_highest<'a>(hours: impl Iterator<Item = &'a HourEntries>) -> Option<&'a HourEntries> {
    hours.reduce(|best, hour| if hour.entered > best.entered { hour } else { best })
}
