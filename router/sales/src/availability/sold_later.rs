//! Requested days that are not on sale yet, and when their sale begins. Without this, an empty list of slots would not
//! say why it is empty.

use rotunda_booking::calendar::first_release;
use rotunda_booking::catalogue::{ProductDefinition, VenueDefinition};
use rotunda_booking::command::Channel;
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::venue_clock::VenueClock;
use serde::Serialize;
use utoipa::ToSchema;

const DAY_MILLIS: i64 = 24 * 60 * 60 * 1000;

/// A product that is not on sale yet for some of the requested days.
#[derive(Debug, PartialEq, Eq, Serialize, ToSchema)]
pub(crate) struct SoldLater<'a> {
    /// Product id.
    #[schema(example = "general")]
    product: &'a str,
    /// The first requested day that is not on sale yet.
    #[schema(example = "2027-06-01")]
    day: String,
    /// The day on which the sale for `day` begins. Without `on_sale_at`, each following day comes a day later.
    #[schema(example = "2027-03-04")]
    on_sale_from: String,
    /// For a product with a `release`: the moment at which the sale for `day` begins.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    on_sale_at: Option<String>,
}

/// Products that at the time `now` are not on sale yet for some of the days `from` to `to`, both inclusive. In the
/// order of the catalogue.
pub(super) fn sold_later<'a>(
    definition: &'a VenueDefinition,
    channel: Channel,
    is_wanted: impl Fn(usize, &ProductDefinition) -> bool,
    (from, to): (ServiceDay, ServiceDay),
    now: Timestamp,
) -> Vec<SoldLater<'a>> {
    let products = definition.products.iter().enumerate();
    let products = products.filter(|(position, product)| is_wanted(*position, product) && product.is_sold_in(channel));
    let has_release = |product: &ProductDefinition| !channel.is_staff() && !product.offer.release.is_empty();
    // Fast path: most requests are for the next days, and need no time zone calculation. The venue's current service
    // day is at most two days before the current day in UTC.
    let earliest_today = day_in_utc(now).plus_days(-2);
    let mut products = products
        .filter(|(_, product)| has_release(product) || product.sold_through(earliest_today) < to)
        .peekable();
    if products.peek().is_none() {
        return Vec::new();
    }
    let Some(today) = VenueClock::of(definition).and_then(|clock| clock.service_day(now)) else {
        return Vec::new();
    };
    let later = products.filter_map(|(_, product)| {
        if has_release(product) {
            return first_unreleased(definition, product, (from.max(today), to), now);
        }
        let through = product.sold_through(today);
        let day = from.max(through.plus_days(1));
        (through < to).then(|| SoldLater {
            product: &product.slug,
            day: day.to_string(),
            on_sale_from: today.plus_days(day.0 - through.0).to_string(),
            on_sale_at: None,
        })
    });
    later.collect()
}

/// The first of these days on which the product takes place, and of which nothing is released.
fn first_unreleased<'a>(
    definition: &VenueDefinition,
    product: &'a ProductDefinition,
    (from, to): (ServiceDay, ServiceDay),
    now: Timestamp,
) -> Option<SoldLater<'a>> {
    let days: Vec<ServiceDay> = (from.0..=to.0).map(ServiceDay).collect();
    let released = days.partition_point(|day| first_release(definition, product, *day).is_none_or(|at| at <= now));
    let day = *days[released..]
        .iter()
        .find(|day| definition.takes_place(product, **day))?;
    let at = local_time(definition, first_release(definition, product, day)?);
    Some(SoldLater {
        product: &product.slug,
        day: day.to_string(),
        on_sale_from: at.split_once('T')?.0.to_owned(),
        on_sale_at: Some(at),
    })
}

/// An instant with the UTC offset that the venue has then.
pub(super) fn local_time(definition: &VenueDefinition, at: Timestamp) -> String {
    let offset = VenueClock::of(definition).and_then(|clock| clock.offset_minutes(at));
    at.to_rfc3339(offset.unwrap_or(0))
}

/// The date in UTC at an instant.
pub(super) fn day_in_utc(now: Timestamp) -> ServiceDay {
    ServiceDay(i32::try_from(now.0.div_euclid(DAY_MILLIS)).unwrap_or(i32::MAX))
}
