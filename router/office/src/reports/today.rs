//! A venue's day at a glance, for its manager: sales, people inside, and the next slots. `stream` sends the same
//! whenever it changes.

pub(crate) mod stream;

use std::sync::Arc;

use axum::response::Response;
use rotunda_booking::admission::FootfallView;
use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::staff;
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::call::{Call, PathParams, query_json, unknown_venue};
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::{HOUR, VenueClock, unknown_zone};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::views::{AsOf, Money};
use serde::Serialize;
use utoipa::ToSchema;

use super::Sales;
use crate::calendar::StaffSlot;
use crate::staff_queries::{self, RunningTakings};

/// Number of slots in `next_slots`.
const NEXT_SLOTS: usize = 24;

/// A service day ends at most this many hours after its midnight.
const MAX_HOURS: i64 = 50;

/// A venue's current day.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Today<'a> {
    /// The venue's local time.
    #[schema(format = DateTime)]
    now: String,
    #[serde(flatten)]
    figures: Figures<'a>,
    as_of: AsOf,
}

/// The figures of a day.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TodayFigures)]
pub(crate) struct Figures<'a> {
    /// Venue id.
    venue: &'a str,
    /// The current service day. After midnight it is still the previous day until that day's opening ends.
    #[schema(format = Date)]
    day: String,
    /// Sales since the day's midnight.
    sales: Sales<'a>,
    /// `amount` of the sales a week ago, up to the same time.
    week_before: Money<'a>,
    /// Every hour from the day's midnight to now.
    hours: Vec<Hour<'a>>,
    people: People,
    /// The next 24 slots of the day that are not over, of all products, sorted by start.
    next_slots: Vec<StaffSlot<'a>>,
    /// Booked tours of the day that will be cancelled unless more people book them.
    tours_at_risk: Vec<TourAtRisk<'a>>,
}

/// One hour of the day. Gates count by the hours of UTC, so where local hours begin at another minute, entries and
/// exits are shown in the nearest one.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TodayHour)]
pub(crate) struct Hour<'a> {
    /// When the hour begins.
    #[schema(format = DateTime)]
    starts_at: String,
    /// Tickets sold in the hour, minus those taken back.
    tickets: i64,
    /// Sales minus refunds.
    amount: Money<'a>,
    /// Number of entries.
    entered: u64,
    /// Number of exits.
    left: u64,
    /// Entries minus exits, up to the end of the hour.
    inside: u64,
}

/// The people in the building.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TodayPeople)]
pub(crate) struct People {
    /// `entered` minus `left`. If exits are not scanned, this is everybody who came.
    inside: u64,
    /// Number of entries. Visitors who come back count again.
    entered: u64,
    /// Number of exits.
    left: u64,
    /// Largest number of people allowed in the building.
    building_capacity: u32,
    /// Whether the catalogue says that gates scan visitors who leave.
    exits_scanned: bool,
}

/// A tour with too few visitors.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TourAtRisk<'a> {
    /// Slot id.
    slot: String,
    /// Product id.
    product: &'a str,
    /// When the tour begins.
    #[schema(format = DateTime)]
    starts_at: String,
    /// Places sold.
    confirmed: u32,
    /// Number of visitors that the tour needs.
    min_to_run: u32,
    /// When the tour is cancelled, unless it has enough visitors by then.
    #[schema(format = DateTime)]
    cutoff_at: String,
}

/// Get today's sales, the people inside, and the next slots.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/today", tag = "reports",
    responses((status = 200, body = Today)),
)]
pub(crate) async fn get(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    call.parameters([])?;
    let venue = staff_queries::venue(&call, &slug)?;
    let mut sums = DaySums::default();
    let state = sums.read(&call, &venue).await?;
    Ok(query_json(venue.shard, state.as_of.index, &state.json(&sums)))
}

/// The sums over the journal. A stream keeps them, and so reads each line only once.
#[derive(Default)]
struct DaySums {
    day: Option<ServiceDay>,
    hours: RunningTakings,
    week_before: RunningTakings,
}

/// Everything else that a response shows.
struct DayState {
    definition: Arc<VenueDefinition>,
    now: Timestamp,
    day: ServiceDay,
    midnight: Timestamp,
    footfall: Vec<FootfallView>,
    slots: Vec<staff::StaffSlot>,
    as_of: AsOf,
}

impl DaySums {
    /// Updates the sums, and reads the rest.
    async fn read(&mut self, call: &Call, venue: &VenueInfo) -> Result<DayState, Problem> {
        let slug = &venue.slug;
        let definition = venue_catalogue(call, slug).await?.definition.clone();
        let clock = VenueClock::of(&definition).ok_or_else(|| unknown_zone(slug))?;
        let now = call.state.backend.now();
        let day = clock.service_day(now).ok_or_else(|| unknown_zone(slug))?;
        if self.day != Some(day) {
            *self = Self {
                day: Some(day),
                ..Self::default()
            };
        }
        let [midnight, week_ago] = [day, day.plus_days(-7)].map(|day| clock.midnight(day));
        let (midnight, week_ago) = midnight.zip(week_ago).ok_or_else(|| unknown_zone(slug))?;
        let so_far = [week_ago, Timestamp(week_ago.0 + now.0 - midnight.0)];
        self.week_before.update(call, venue, &so_far).await?;
        let hours: Vec<Timestamp> = (0..=MAX_HOURS).map(|hour| midnight.plus_minutes(60 * hour)).collect();
        let as_of = self.hours.update(call, venue, &hours).await?;
        let (slots, _) = staff_queries::slots(call, venue, (day, day), false).await?;
        let query = Query::Footfall {
            venue: venue.number,
            from: day,
            to: day,
        };
        let Answer::Footfall { rows: footfall, .. } = call.query(&query, venue.shard).await?.answer else {
            return Err(unknown_venue(slug, "{venue}"));
        };
        Ok(DayState {
            definition,
            now,
            day,
            midnight,
            footfall,
            slots,
            as_of,
        })
    }
}

impl DayState {
    fn json(&self, sums: &DaySums) -> Today<'_> {
        let definition = &*self.definition;
        let hours = self.hours(sums);
        let (entered, left) = hours
            .iter()
            .fold((0, 0), |sum, hour| (sum.0 + hour.entered, sum.1 + hour.left));
        let coming = self.slots.iter().filter(|slot| slot.view.end > self.now);
        let figures = Figures {
            venue: &definition.slug,
            day: self.day.to_string(),
            sales: Sales::new(&sums.hours.total(), &definition.currency),
            week_before: Money::new(sums.week_before.total().total().amount, &definition.currency),
            hours,
            people: People {
                inside: entered.saturating_sub(left),
                entered,
                left,
                building_capacity: definition.building_capacity,
                exits_scanned: definition.exits_scanned == Some(true),
            },
            next_slots: coming.take(NEXT_SLOTS).map(StaffSlot::new).collect(),
            tours_at_risk: self.slots.iter().filter_map(|slot| self.at_risk(slot)).collect(),
        };
        Today {
            now: self.local(self.now),
            figures,
            as_of: self.as_of.clone(),
        }
    }

    fn local(&self, at: Timestamp) -> String {
        let offset = VenueClock::of(&self.definition).and_then(|clock| clock.offset_minutes(at));
        at.to_rfc3339(offset.unwrap_or(0))
    }

    fn hours(&self, sums: &DaySums) -> Vec<Hour<'_>> {
        let current = (self.now.0 - self.midnight.0) / HOUR;
        let (mut hours, mut balance) = (Vec::new(), 0_i64);
        for (hour, takings) in (0..=current).zip(&sums.hours.periods) {
            // Scans from before midnight, or from a gate whose clock is ahead, count in the first and the last hour.
            let is_in_hour =
                |row: &&FootfallView| ((row.hour.0 + HOUR / 2 - self.midnight.0) / HOUR).clamp(0, current) == hour;
            let (entered, left) = self.footfall.iter().filter(is_in_hour).fold((0, 0), |sum, row| {
                (sum.0 + i64::from(row.entered), sum.1 + i64::from(row.left))
            });
            balance += entered - left;
            let sold = takings.total();
            hours.push(Hour {
                starts_at: self.local(self.midnight.plus_minutes(60 * hour)),
                tickets: sold.places,
                amount: Money::new(sold.amount, &self.definition.currency),
                entered: entered.unsigned_abs(),
                left: left.unsigned_abs(),
                inside: balance.max(0).unsigned_abs(),
            });
        }
        hours
    }

    fn at_risk<'a>(&self, slot: &'a staff::StaffSlot) -> Option<TourAtRisk<'a>> {
        let (view, mut products) = (&slot.view, self.definition.products.iter());
        let product = products.find(|product| product.slug == view.slot.product)?;
        let min_to_run = product.min_to_run?;
        let cutoff = view.slot.start.plus_minutes(-i64::from(product.cutoff_minutes));
        ((1..min_to_run).contains(&view.confirmed) && self.now < cutoff).then(|| TourAtRisk {
            slot: view.slot.to_text(),
            product: &view.slot.product,
            starts_at: self.local(view.slot.start),
            confirmed: view.confirmed,
            min_to_run,
            cutoff_at: self.local(cutoff),
        })
    }
}
