//! The calendar for staff: the slots of a day with their held and sold places, and sums for the days of a month.
//!
//! Unlike availability, these responses come from the shard and are never cached, so visitors cannot get them from a
//! shared cache.

pub(crate) mod booked;
pub(crate) mod slots;
pub(crate) mod visits;

use axum::response::Response;
use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::outcome::SlotStatus;
use rotunda_booking::staff;
use rotunda_booking::time::ServiceDay;
use rotunda_front::call::{Call, PathParams, invalid_parameter, query_json};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::{access, service_days};
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::views::{AsOf, Slot};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::staff_queries;

/// Largest number of days in a calendar: two months.
const MAX_DAYS: i32 = 62;

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::SEE_CALENDAR, routes!(days)) // GET /v1/venues/{venue}/calendar
        .route(access::SEE_CALENDAR, routes!(slots)) // GET /v1/venues/{venue}/slots
        .route(access::CHANGE_SLOT, routes!(slots::change)) // PUT /v1/admin/venues/{venue}/slots/{slot}
        .route(access::CANCEL_VISITS, routes!(visits::cancel)) // POST /v1/admin/venues/{venue}/cancellations
}

/// A slot with its sales and settings.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct StaffSlot<'a> {
    #[serde(flatten)]
    slot: Slot<'a>,
    /// Places in holds.
    held: u32,
    /// Places sold.
    confirmed: u32,
    /// Capacity according to the catalogue. It differs from `capacity` if staff have set that.
    planned_capacity: u32,
    /// Whether staff have closed the slot.
    closed_by_staff: bool,
    /// Whether the catalogue no longer has the slot. It is listed as long as it has bookings.
    dropped: bool,
}

impl<'a> StaffSlot<'a> {
    pub(crate) fn new(slot: &'a staff::StaffSlot) -> Self {
        Self {
            slot: Slot::new(&slot.view, None),
            held: slot.view.held,
            confirmed: slot.view.confirmed,
            planned_capacity: slot.planned,
            closed_by_staff: slot.closed,
            dropped: slot.dropped,
        }
    }
}

/// The slots of a day.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct StaffSlots<'a> {
    /// Venue id.
    venue: &'a str,
    /// Service day.
    #[schema(format = Date)]
    day: String,
    /// The slots, sorted by start.
    slots: Vec<StaffSlot<'a>>,
    as_of: AsOf,
}

/// Sums for each day.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Calendar<'a> {
    /// Venue id.
    venue: &'a str,
    /// Every day of the range.
    days: Vec<CalendarDay>,
    as_of: AsOf,
}

/// The slots of all products on one day, added up.
#[derive(Debug, Default, Serialize, ToSchema)]
pub(crate) struct CalendarDay {
    /// Service day.
    #[schema(format = Date)]
    day: String,
    status: CalendarDayStatus,
    /// Number of slots.
    slots: u32,
    /// Places in the slots that are not closed.
    capacity: u64,
    /// Places in holds.
    held: u64,
    /// Places sold.
    confirmed: u64,
    /// Number of slots with less than a fifth of their places left.
    nearly_full: u32,
    /// Number of slots without a place left.
    full: u32,
    /// Number of slots that staff have closed, or that the catalogue no longer has.
    closed_slots: u32,
}

/// Whether the venue opens on a day.
#[derive(Clone, Copy, Debug, Default, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum CalendarDayStatus {
    /// The day has slots.
    #[default]
    Open,
    /// The catalogue lists the day as closed.
    Closed,
    /// The weekday has no opening hours.
    NoOpening,
    /// The day has no slots, because it is too far ahead, or from before the venue's import.
    NotPlanned,
}

/// List the slots of a day with their held and sold places.
///
/// For staff. It includes slots that are over, closed or not on sale yet.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/slots", tag = "counter",
    params(
        ("day" = String, Query, description = "Service day, for example `2027-01-15`"),
        ("product" = Option<String>, Query, description = "Only slots of this product"),
    ),
    responses((status = 200, body = StaffSlots)),
)]
pub(crate) async fn slots(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let venue = staff_queries::venue(&call, &slug)?;
    let [day, product] = call.parameters(["day", "product"])?;
    let day = day.ok_or_else(|| invalid_parameter("day", "it is required; write a day like 2027-01-15"))?;
    let day = day.parse::<ServiceDay>();
    let day = day.map_err(|error| invalid_parameter("day", error.to_string()))?;
    let (mut slots, as_of) = staff_queries::slots(&call, &venue, (day, day), false).await?;
    if let Some(product) = product {
        slots.retain(|slot| slot.view.slot.product == product);
        let products = &venue_catalogue(&call, &slug).await?.definition.products;
        if slots.is_empty() && products.iter().all(|known| known.slug != product) {
            let detail = format!("`{slug}` has no product `{product}`.");
            return Err(Problem::new(Code::UnknownProduct, detail).issue("?product", "no such product"));
        }
    }
    let body = StaffSlots {
        venue: &slug,
        day: day.to_string(),
        slots: slots.iter().map(StaffSlot::new).collect(),
        as_of,
    };
    Ok(query_json(venue.shard, body.as_of.index, &body))
}

/// Get the places, the people booked and the number of full slots for each day.
///
/// For staff. `from` and `to` are service days, both inclusive; at most 62 days.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/calendar", tag = "counter",
    params(
        ("from" = String, Query, description = "First service day, for example `2027-01-01`"),
        ("to" = Option<String>, Query, description = "Last service day, inclusive; default: the same as `from`"),
    ),
    responses((status = 200, body = Calendar)),
)]
pub(crate) async fn days(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let venue = staff_queries::venue(&call, &slug)?;
    let [from, to] = call.parameters(["from", "to"])?;
    let (from, to) = service_days::read(from, to, MAX_DAYS)?;
    let (slots, as_of) = staff_queries::slots(&call, &venue, (from, to), false).await?;
    // Not from the cache: a day that was just closed through another router must show as closed.
    let (_, definition) = crate::catalogue::read(&call, &venue).await?;
    let days = (from.0..=to.0).map(|day| day_of(&definition, ServiceDay(day), &slots));
    let body = Calendar {
        venue: &slug,
        days: days.collect(),
        as_of,
    };
    Ok(query_json(venue.shard, body.as_of.index, &body))
}

fn day_of(definition: &VenueDefinition, day: ServiceDay, slots: &[staff::StaffSlot]) -> CalendarDay {
    let mut sum = CalendarDay {
        day: day.to_string(),
        ..CalendarDay::default()
    };
    let mut is_planned = false;
    for slot in slots.iter().filter(|slot| slot.view.day == day) {
        let view = &slot.view;
        is_planned |= !slot.dropped;
        sum.slots += 1;
        sum.held += u64::from(view.held);
        sum.confirmed += u64::from(view.confirmed);
        if slot.closed || slot.dropped {
            sum.closed_slots += 1;
            continue;
        }
        sum.capacity += u64::from(view.capacity);
        // A slot that is over has no vacancies, however few people came.
        let left = match view.status {
            SlotStatus::Closed => view.capacity.saturating_sub(view.confirmed),
            _ => view.vacancies,
        };
        sum.full += u32::from(left == 0);
        sum.nearly_full += u32::from(left > 0 && u64::from(left) * 5 < u64::from(view.capacity));
    }
    sum.status = if definition.is_closed(day) {
        CalendarDayStatus::Closed
    } else if is_planned {
        CalendarDayStatus::Open
    } else if definition.is_open(day) {
        CalendarDayStatus::NotPlanned
    } else {
        CalendarDayStatus::NoOpening
    };
    sum
}
