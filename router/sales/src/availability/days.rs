//! The state and lowest price of each day in a range, for the month view of a shop. A month is 2 KB here, and hundreds
//! of KB as slots.
//!
//! The days are summed up from the router's snapshot of the venue, or from a query to the cluster if there is no fresh
//! snapshot. No slot is serialized or copied, so responses are not cached.

use axum::response::Response;
use rotunda_booking::calendar::first_release;
use rotunda_booking::catalogue::{ProductDefinition, VenueDefinition};
use rotunda_booking::command::Channel;
use rotunda_booking::live::bookable_until;
use rotunda_booking::money::Payable;
use rotunda_booking::outcome::{SlotStatus, SlotView};
use rotunda_booking::pricing::{Basket, Sale, unit_price};
use rotunda_booking::query::Answer;
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::call::{Call, PathParams, ROTUNDA_COMMIT, commit_token, json_with_weak_etag};
use rotunda_front::idempotency::Fingerprint;
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::VenueClock;
use serde::Serialize;
use utoipa::ToSchema;

use super::SlotQuery;
use crate::catalogue::search::lowest_price;
use crate::catalogue::venues::venue_catalogue;
use crate::views::{AsOf, Money};

/// The days of a range.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Days<'a> {
    /// Venue id.
    venue: &'a str,
    as_of: AsOf,
    /// Every day of the range, in order.
    days: Vec<Day<'a>>,
}

/// A service day.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Day<'a> {
    /// The day.
    #[schema(example = "2027-01-16")]
    day: String,
    status: DayStatus,
    /// Only if the day is `available` or `limited`: the lowest price for a visitor who comes alone and has no
    /// membership or other claim, over the slots with places left after price rules and with fees.
    #[serde(skip_serializing_if = "Option::is_none")]
    price_from: Option<Money<'a>>,
    /// For products with a `release`: when the first or further places of the day go on sale.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    on_sale_at: Option<String>,
}

/// Whether a day can be booked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum DayStatus {
    /// Places are available.
    Available,
    /// Less than a fifth of the places is left, over all slots that are still on sale.
    Limited,
    /// Slots are on sale, but none has places left.
    SoldOut,
    /// The venue does not open, the product does not take place or is not sold through the channel, or the staff have
    /// closed all slots.
    Closed,
    /// The venue opens, but does not sell this day yet.
    NotOnSale,
    /// The day is past, or its slots have begun or are within the product's notice.
    Over,
}

/// The sum of one day's slots.
#[derive(Clone, Copy, Debug, Default)]
struct DayTotals {
    /// Whether any slot is on sale, with or without places left.
    is_on_sale: bool,
    /// Places of the slots on sale.
    capacity: u64,
    /// Places left in the slots on sale.
    vacancies: u64,
    /// Lowest price of the products with places left.
    price_from: Option<i64>,
    /// Whether any slot waits for the start of its product's sale.
    is_sold_later: bool,
    /// The next release of any slot.
    on_sale_at: Option<Timestamp>,
    /// Whether the time for booking any slot has passed.
    has_past_slots: bool,
    /// Whether any slot whose time has not passed is closed.
    has_closed_slots: bool,
}

/// Sums up the slots of a request by day.
struct Summary<'a> {
    query: &'a SlotQuery,
    definition: &'a VenueDefinition,
    /// The channel whose limits and prices count.
    channel: Channel,
    /// The requested products that the channel sells, each with its last planned day.
    products: Vec<(&'a ProductDefinition, Option<ServiceDay>)>,
    /// The last day for which all requested products have slots; `None` if one of them has no plan yet.
    planned_through: Option<ServiceDay>,
    now: Timestamp,
    /// One element for each day of the request.
    totals: Vec<DayTotals>,
}

impl<'a> Summary<'a> {
    /// `planned_through` has the last planned day of each product in the catalogue.
    fn new(
        query: &'a SlotQuery,
        definition: &'a VenueDefinition,
        planned_through: &[Option<ServiceDay>],
        now: Timestamp,
    ) -> Self {
        let plans = definition.products.iter().zip(planned_through);
        let plans = plans.filter(|(product, _)| query.product.as_ref().is_none_or(|slug| *slug == product.slug));
        let channel = query.channel(definition);
        let plans = plans.filter(|(product, _)| product.is_sold_in(channel));
        Self {
            query,
            channel,
            products: plans.clone().map(|(product, through)| (product, *through)).collect(),
            definition,
            planned_through: plans.map(|(_, through)| *through).min().unwrap_or(Some(query.to)),
            now,
            totals: (query.from.0..=query.to.0).map(|_| DayTotals::default()).collect(),
        }
    }

    fn add<'s>(&mut self, product: &ProductDefinition, slots: impl IntoIterator<Item = &'s SlotView>) {
        if !product.is_sold_in(self.channel) {
            return;
        }
        // The matching rules of the last slot, and its lowest price. Most slots have those of their neighbour.
        let mut known = (0, lowest_price(product, self.channel, |unit| unit.price));
        for slot in slots {
            let position = usize::try_from(slot.day.0 - self.query.from.0).ok();
            let Some(day) = position.and_then(|position| self.totals.get_mut(position)) else {
                continue;
            };
            let sold_until = if self.query.at_counter {
                product.schedule.entry_closes(slot.slot.start).unwrap_or(slot.end)
            } else {
                bookable_until(product, slot)
            };
            let notice_ends = product
                .offer
                .notice_ends(slot.slot.start)
                .filter(|_| !self.channel.is_staff());
            let slot = &*slot.for_channel(product, self.channel);
            day.on_sale_at = day.on_sale_at.into_iter().chain(slot.on_sale_at()).min();
            match slot.status {
                _ if self.now >= notice_ends.unwrap_or(sold_until) => day.has_past_slots = true,
                SlotStatus::Closed => day.has_closed_slots = true,
                SlotStatus::NotOnSale => day.is_sold_later = true,
                SlotStatus::Available | SlotStatus::Limited | SlotStatus::SoldOut => {
                    day.is_on_sale = true;
                    day.capacity += u64::from(slot.capacity);
                    day.vacancies += u64::from(slot.vacancies);
                    if slot.vacancies > 0 {
                        let sale = Sale::of(slot, self.now);
                        let rules = sale.matching(product);
                        if rules != known.0 {
                            let step = Payable::of(&self.definition.currency).step;
                            known = (
                                rules,
                                lowest_price(product, self.channel, |unit| {
                                    unit_price(product, unit, &sale, &Basket::single(self.channel), step)
                                }),
                            );
                        }
                        let price = known.1;
                        day.price_from = Some(day.price_from.map_or(price, |other| other.min(price)));
                    }
                }
            }
        }
    }

    /// Whether the requested product takes place on the day; without one, whether the venue opens.
    fn takes_place(&self, day: ServiceDay) -> bool {
        let mut products = self.definition.products.iter();
        match products.find(|product| self.query.product.as_ref() == Some(&product.slug)) {
            Some(product) => product.is_sold_in(self.channel) && self.definition.takes_place(product, day),
            None => self.definition.is_open(day),
        }
    }

    /// The next release for a day, also of products that have no slots on it yet.
    fn on_sale_at(&self, day: ServiceDay, totals: &DayTotals) -> Option<Timestamp> {
        let unplanned = self.products.iter().filter(|(_, through)| *through < Some(day));
        let times = unplanned.filter_map(|(product, _)| {
            let at = first_release(self.definition, product, day)?;
            (at > self.now && self.definition.takes_place(product, day)).then_some(at)
        });
        times.chain(totals.on_sale_at).min()
    }

    /// Slots that can be booked decide first, so the result never hides a place that a hold would get.
    fn status(&self, day: ServiceDay, totals: &DayTotals, today: ServiceDay) -> DayStatus {
        if totals.is_on_sale {
            match totals.vacancies {
                0 => DayStatus::SoldOut,
                left if left * 5 < totals.capacity => DayStatus::Limited,
                _ => DayStatus::Available,
            }
        } else if day < today {
            DayStatus::Over
        } else if !self.takes_place(day) {
            DayStatus::Closed
        } else if totals.is_sold_later || self.planned_through.is_none_or(|last| day > last) {
            DayStatus::NotOnSale
        } else if totals.has_past_slots || (day == today && !totals.has_closed_slots) {
            DayStatus::Over
        } else {
            DayStatus::Closed
        }
    }

    fn into_response(self, call: &Call, as_of: AsOf) -> Response {
        // Falls back to the day in UTC if a newer router imported a time zone that this one does not know.
        let today = VenueClock::of(self.definition).and_then(|clock| clock.service_day(self.now));
        let today = today.unwrap_or_else(|| super::sold_later::day_in_utc(self.now));
        let currency = &self.definition.currency;
        // The entity tag is a digest of the days: they change with the time, and most sales leave them as they are.
        let mut tag = Fingerprint::of("days");
        tag.text(currency);
        let days = (self.query.from.0..)
            .map(ServiceDay)
            .zip(&self.totals)
            .map(|(day, totals)| {
                let status = self.status(day, totals, today);
                tag.number(status as u64)
                    .number(totals.price_from.unwrap_or_default().unsigned_abs());
                let on_sale_at = self
                    .on_sale_at(day, totals)
                    .filter(|_| !matches!(status, DayStatus::Over | DayStatus::Closed));
                if let Some(at) = on_sale_at {
                    tag.number(at.0.unsigned_abs());
                }
                Day {
                    day: day.to_string(),
                    status,
                    price_from: totals.price_from.map(|price| Money::new(price, currency)),
                    on_sale_at: on_sale_at.map(|at| super::sold_later::local_time(self.definition, at)),
                }
            });
        let commit = commit_token(as_of.shard, as_of.index);
        let body = Days {
            venue: &self.definition.slug,
            as_of,
            days: days.collect(),
        };
        let mut response = json_with_weak_etag(call, &format!("\"{:016x}\"", tag.hash64()), &body);
        response.headers_mut().insert(ROTUNDA_COMMIT, commit);
        response
    }
}

/// List the days of a venue with their state and lowest price.
///
/// `from` and `to` are service days at the venue, both inclusive; at most 366 days. The response has every day of the
/// range, also past and closed ones. It is at most one second old, and includes the writes of every `Rotunda-Commit`
/// token that you send. Slots that have begun do not count, except for counters, which may sell them until admission
/// ends.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/days", tag = "catalogue",
    params(
        ("product" = Option<String>, Query, description = "Only slots of this product count; default: those of all products"),
        ("from" = String, Query, description = "First service day, for example `2027-01-01`"),
        ("to" = Option<String>, Query, description = "Last service day, inclusive; default: the same as `from`"),
        ("channel" = Option<String>, Query, pattern = "^(web|kiosk|counter|reseller|phone)$", description = "Sales channel; default: `counter` with a token of the staff (counter, manager, operator), otherwise `web`"),
        ("Rotunda-Commit" = Option<String>, Header, description = "Commit token of an earlier response. This response shows at least that state"),
    ),
    responses(
        (status = 200, body = Days, headers(("ETag" = String, description = "Changes whenever one of the days does. Treat it as opaque"))),
        (status = 304, description = "The response has not changed since the one with the entity tag in `If-None-Match`"),
    ),
)]
pub(crate) async fn days(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let query = SlotQuery::new(&call, call.parameters(["product", "from", "to", "channel"])?)?;
    let venue = call.venue(&slug, "{venue}")?;
    let min_index = call.min_index(venue.shard)?;
    // The log's time stands still between entries. A router's clock that is behind it must not reopen a slot.
    let now = |log_time: Timestamp| log_time.max(call.state.backend.now());
    if let Some((_, view)) = super::fresh_view(&call, &venue, min_index) {
        // Days before the snapshot's first one are over, so a range that begins with them needs no query.
        let range = query.range(&slug, &view)?;
        call.state.live.stream_answers.increment(1);
        let catalogue = &view.snapshot.catalogue;
        let definition = &catalogue.definition;
        let mut summary = Summary::new(&query, definition, &catalogue.planned_through, now(view.time));
        for (position, day) in view.snapshot.product_days(&range) {
            if let Some(product) = definition.products.get(position) {
                summary.add(product, day.slots.iter().map(|slot| &slot.view));
            }
        }
        return Ok(summary.into_response(&call, super::as_of(&view)));
    }
    let catalogue = venue_catalogue(&call, &slug).await?;
    let shared = query.send(&call, &venue, &catalogue, min_index).await?;
    let Answer::Availability { time, slots } = &shared.answered.answer else {
        return Err(query.not_found(&slug));
    };
    let definition = &catalogue.definition;
    let mut summary = Summary::new(&query, definition, &catalogue.planned_through, now(*time));
    for slots in slots.chunk_by(|one, other| one.slot.product == other.slot.product) {
        let is_theirs =
            |product: &&ProductDefinition| slots.first().is_some_and(|slot| slot.slot.product == product.slug);
        if let Some(product) = definition.products.iter().find(is_theirs) {
            summary.add(product, slots);
        }
    }
    let as_of = AsOf::new(shared.answered.shard, shared.answered.index, Some(*time));
    Ok(summary.into_response(&call, as_of))
}
