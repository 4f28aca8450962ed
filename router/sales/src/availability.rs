//! Availability: the slots of a range of days, with the places left. This is information only; the venue's shard
//! decides whether a sale succeeds.
//!
//! Responses come from the router's snapshot of the venue (`live`) if that is at most a second old, usually as bytes
//! that were serialized for an earlier caller. Otherwise the router queries the cluster. The slots of a day are
//! serialized once until one of them changes, and the response for a month is a concatenation of days.

mod answer;
pub(crate) mod days;
mod party;
mod prices;
mod slots;
mod sold_later;
pub mod stream;

use std::collections::HashMap;
use std::io::{self, Write};
use std::sync::Arc;

use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::header::{CACHE_CONTROL, ETAG};
use http::{HeaderValue, StatusCode};
use rotunda_booking::catalogue::{Opening, ProductDefinition, VenueDefinition};
use rotunda_booking::command::Channel;
use rotunda_booking::live::has_begun;
use rotunda_booking::outcome::SlotView;
use rotunda_booking::query::Answer;
use rotunda_booking::time::ServiceDay;
use rotunda_front::call::{Call, PathParams, ROTUNDA_COMMIT, commit_token, invalid_parameter, unknown_venue};
use rotunda_front::catalogue_cache::CachedCatalogue;
use rotunda_front::live::rendered_slots::Coding;
use rotunda_front::live::snapshot::Range;
use rotunda_front::live::venue::{View, WatchedVenue};
use rotunda_front::live::{LiveAvailability, QueryError, SharedAnswer};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::{access, service_days};
use rotunda_protocol::shard_map::VenueInfo;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use self::party::Party;
use self::slots::ChannelSlots;
use self::sold_later::{SoldLater, sold_later};
use crate::catalogue::venues::venue_catalogue;
use crate::channels;
use crate::views::{AsOf, Slot};

/// Largest number of days in a request.
const MAX_DAYS: i32 = 366;

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::SEE_SLOTS, routes!(slots)) // GET /v1/venues/{venue}/availability
        .route(access::SEE_SLOTS, routes!(days::days)) // GET /v1/venues/{venue}/days
        .route(access::SEE_SLOTS, routes!(stream::stream)) // GET /v1/venues/{venue}/availability/stream
}

/// The slots of a range of days.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Availability<'a> {
    /// Venue id.
    venue: &'a str,
    as_of: AsOf,
    /// Products that are not on sale yet for some of the requested days. Missing if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sold_later: Vec<SoldLater<'a>>,
    /// The slots, sorted by product and start.
    slots: Vec<Slot<'a>>,
}

/// The parameters of a request, parsed.
struct SlotQuery {
    /// See [`Range::at_counter`].
    at_counter: bool,
    /// The named channel if the caller's role permits it, otherwise `web`.
    permitted: Channel,
    product: Option<String>,
    from: ServiceDay,
    to: ServiceDay,
}

impl SlotQuery {
    fn new(call: &Call, [product, from, to, channel]: [Option<String>; 4]) -> Result<Self, Problem> {
        let (from, to) = service_days::read(from, to, MAX_DAYS)?;
        let named = match channel {
            None if call.caller.role().is_staff() => Some(&Channel::Counter),
            None => Some(&Channel::Web),
            Some(name) => Channel::ALL.iter().find(|channel| channel.as_str() == name),
        };
        let known = "it must be `web`, `kiosk`, `counter`, `reseller` or `phone`";
        let named = *named.ok_or_else(|| invalid_parameter("channel", known))?;
        Ok(Self {
            at_counter: named == Channel::Counter,
            permitted: if channels::is_permitted(call, named) {
                named
            } else {
                Channel::Web
            },
            product,
            from,
            to,
        })
    }

    /// See [`Range::channel`]. Channels that the catalogue does not tell from `web` share its responses.
    fn channel(&self, definition: &VenueDefinition) -> Channel {
        match definition.treats_like_web(self.permitted) {
            true => Channel::Web,
            false => self.permitted,
        }
    }

    /// An upper limit for the number of slots, from the opening hours.
    fn max_slots(&self, catalogue: &CachedCatalogue) -> usize {
        let definition = &catalogue.definition;
        // Counts all seasons of a weekday.
        let minutes_open = |openings: &[Opening]| {
            let on = |weekday: u8| {
                let openings = openings.iter().filter(|opening| opening.days & 1 << weekday != 0);
                openings.map(Opening::minutes).sum::<usize>()
            };
            (0..7).map(on).max().unwrap_or(0)
        };
        let of_venue = minutes_open(&definition.opening).max(minutes_open(&definition.special_days));
        let products = definition.products.iter().zip(&catalogue.planned_through);
        let wanted = products.filter(|(product, _)| self.product.as_ref().is_none_or(|slug| product.slug == *slug));
        wanted
            .map(|(product, through)| {
                let to = through.map_or(self.to, |through| self.to.min(through));
                let days = usize::try_from(to.0 - self.from.0 + 1).unwrap_or(0);
                let minutes = of_venue.max(minutes_open(&product.schedule.opening));
                let in_hours = minutes.checked_div(product.slot_minutes as usize).unwrap_or(0) + 1;
                let starts: usize = product.schedule.starts.iter().map(|starts| starts.at.len()).sum();
                days * if starts > 0 { starts } else { in_hours }
            })
            .sum()
    }

    /// The requested range within the venue's snapshot. It may begin before the snapshot does.
    fn range(&self, slug: &str, view: &View) -> Result<Range, Problem> {
        let product = match &self.product {
            Some(product) => {
                let position = view.snapshot.product(product);
                Some(position.ok_or_else(|| unknown_product(slug, product))?)
            }
            None => None,
        };
        Ok(Range {
            at_counter: self.at_counter,
            channel: self.channel(&view.snapshot.catalogue.definition),
            product,
            from: self.from,
            to: self.to,
        })
    }

    /// Queries the cluster for the slots. Concurrent identical requests share one query.
    async fn send(
        &self,
        call: &Call,
        venue: &VenueInfo,
        catalogue: &CachedCatalogue,
        min_index: Option<u64>,
    ) -> Result<Arc<SharedAnswer>, Problem> {
        let key = (venue.number, self.product.clone(), self.from, self.to);
        let (live, in_flight) = (&call.state.live, &call.state.in_flight);
        let shared = live
            .query_shared(key, self.max_slots(catalogue), min_index, call.deadline, in_flight)
            .await;
        shared.map_err(|error| match error {
            QueryError::Cluster(error) => call.query_problem(error),
            QueryError::NoRoom => answer::no_memory(call),
        })
    }

    /// The error if the cluster knows no such product or venue.
    fn not_found(&self, slug: &str) -> Problem {
        match &self.product {
            Some(product) => unknown_product(slug, product),
            None => unknown_venue(slug, "{venue}"),
        }
    }
}

/// The router's snapshot of a venue, if it is at most a second old and includes the log index `min_index`. Begins to
/// watch the venue if the router does not yet.
fn fresh_view(call: &Call, venue: &VenueInfo, min_index: Option<u64>) -> Option<(Arc<WatchedVenue>, View)> {
    let watched = call.state.live.watch(venue)?;
    let view = watched.fresh()?;
    let is_usable = view.shard == venue.shard && min_index.is_none_or(|index| view.index >= index);
    is_usable.then_some((watched, view))
}

fn unknown_product(slug: &str, product: &str) -> Problem {
    Problem::new(Code::UnknownProduct, format!("`{slug}` has no product `{product}`."))
        .issue("?product", "no such product")
}

/// List the slots of a venue with the places left.
///
/// `from` and `to` are service days at the venue, both inclusive; at most 366 days. A slot after midnight belongs to
/// the service day on which the opening began. The response is at most one second old. `as_of` says which state it
/// shows, and that state includes the writes of every `Rotunda-Commit` token that you send. With `units`, each slot
/// also says whether all these units together could be held in it. The entity tag changes whenever one of the slots
/// does. The response is compressed with gzip if the client accepts that. A slot that has begun is `closed`, except for
/// counters, which may sell it until admission ends. `prices` follow the product's price rules as of that state.
/// Vacancies and prices are those of `channel` if the caller's role permits it, otherwise those of `web`.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/availability", tag = "catalogue",
    params(
        ("product" = Option<String>, Query, description = "Only slots of this product"),
        ("from" = String, Query, description = "First service day, for example `2027-01-15`"),
        ("to" = Option<String>, Query, description = "Last service day, inclusive; default: the same as `from`"),
        ("units" = Option<String>, Query, description = "Units and quantities to check, for example `adult:2,child:1` or `family:1:pax=5,resident:2:amount=500`"),
        ("channel" = Option<String>, Query, pattern = "^(web|kiosk|counter|reseller|phone)$", description = "Sales channel; default: `counter` with a token of the staff (counter, manager, operator), otherwise `web`"),
        ("Rotunda-Commit" = Option<String>, Header, description = "Commit token of an earlier response. This response shows at least that state"),
    ),
    responses(
        (status = 200, body = Availability, headers(("ETag" = String, description = "Contains the shard and the log index of the last change to these slots. Treat it as opaque"))),
        (status = 304, description = "The response has not changed since the one with the entity tag in `If-None-Match`"),
    ),
)]
pub(crate) async fn slots(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let [product, from, to, units, channel] = call.parameters(["product", "from", "to", "units", "channel"])?;
    let slot_query = SlotQuery::new(&call, [product, from, to, channel])?;
    let party = units.as_deref().map(Party::parse).transpose()?;
    let venue = call.venue(&slug, "{venue}")?;
    let min_index = call.min_index(venue.shard)?;
    if let Some((watched, view)) = fresh_view(&call, &venue, min_index)
        && let range = slot_query.range(&slug, &view)?
        && range.from >= view.snapshot.first_day
    {
        if let Some(party) = &party {
            party.check(&view.snapshot.catalogue.definition, slot_query.product.as_deref())?;
        }
        call.state.live.stream_answers.increment(1);
        let key = (range, party.map(Party::into_units).unwrap_or_default());
        return answer::from_snapshot(&call, &slug, &watched, view, key).await;
    }
    query_cluster(&call, &slug, &venue, slot_query, min_index, party).await
}

fn as_of(view: &View) -> AsOf {
    AsOf::new(view.shard, view.index, Some(view.time))
}

/// Answers a request by querying the cluster.
async fn query_cluster(
    call: &Call,
    slug: &str,
    venue: &VenueInfo,
    slot_query: SlotQuery,
    min_index: Option<u64>,
    party: Option<Party>,
) -> Result<Response, Problem> {
    let at_counter = slot_query.at_counter;
    let catalogue = venue_catalogue(call, slug).await?;
    if let Some(party) = &party {
        party.check(&catalogue.definition, slot_query.product.as_deref())?;
    }
    let shared = slot_query.send(call, venue, &catalogue, min_index).await?;
    let Answer::Availability { slots, .. } = &shared.answered.answer else {
        return Err(slot_query.not_found(slug));
    };
    let expected = expected_bytes(&catalogue.definition, slots);
    let channel = slot_query.channel(&catalogue.definition);
    let (shard, index) = (shared.answered.shard, shared.answered.index);
    let coding = answer::coding(&call.headers, expected);
    let tag = answer::etag(shard, index, at_counter, channel);
    // The entity tag is strong, so the compressed response, which has other bytes, needs a tag of its own.
    let tag = match coding {
        Coding::Identity => format!("\"{tag}\""),
        Coding::Gzip => format!("\"{tag}-gzip\""),
    };
    let mut response = if call.has_etag(&tag) {
        StatusCode::NOT_MODIFIED.into_response()
    } else {
        let units = party.map(Party::into_units);
        let written = match units {
            None if !at_counter && channel == Channel::Web => shared.slots.clone(),
            // Only the response for visitors is shared: nearly all concurrent identical requests are theirs.
            _ => Arc::default(),
        };
        let slug = slug.to_owned();
        let write = move |_: &LiveAvailability, body: &mut dyn Write| {
            write_answer(
                body,
                &slug,
                &catalogue.definition,
                &shared,
                &slot_query,
                units.as_deref().unwrap_or_default(),
            )
        };
        answer::write_within_budget(call, written.clone(), coding, expected, write).await?;
        answer::slots_response(&written, &Bytes::new(), coding)?
    };
    let headers = response.headers_mut();
    if let Ok(tag) = HeaderValue::try_from(tag) {
        headers.insert(ETAG, tag);
    }
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    headers.insert(ROTUNDA_COMMIT, commit_token(shard, index));
    answer::vary_by_encoding(headers);
    Ok(response)
}

/// An upper limit for the size of a response with these slots, in bytes.
fn expected_bytes(definition: &VenueDefinition, slots: &[SlotView]) -> usize {
    let products = definition.products.iter();
    let bytes: HashMap<&str, usize> = products
        .map(|product| (product.slug.as_str(), answer::slot_bytes(product)))
        .collect();
    let slot_size = |slot: &SlotView| bytes.get(slot.slot.product.as_str()).copied().unwrap_or(256);
    // 192 bytes for the JSON before and after the slots.
    192 + slots.iter().map(slot_size).sum::<usize>()
}

/// Serializes the cluster's answer.
fn write_answer(
    body: &mut dyn Write,
    slug: &str,
    definition: &VenueDefinition,
    shared: &SharedAnswer,
    query: &SlotQuery,
    units: &[(String, u32)],
) -> io::Result<()> {
    let Answer::Availability { time, slots } = &shared.answered.answer else {
        return Ok(());
    };
    let channel = query.channel(definition);
    let mut of_channel = ChannelSlots::new(definition, channel, units, *time);
    let shown = slots.iter().map(|slot| {
        let position = definition
            .products
            .iter()
            .position(|product| product.slug == slot.slot.product);
        let product = position.and_then(|position| definition.products.get(position));
        let ended = !query.at_counter && product.is_some_and(|product| has_begun(product, slot, *time));
        of_channel.show(position, slot, ended)
    });
    let is_wanted = |_, product: &ProductDefinition| query.product.as_ref().is_none_or(|slug| *slug == product.slug);
    let answer = Availability {
        venue: slug,
        as_of: AsOf::new(shared.answered.shard, shared.answered.index, Some(*time)),
        sold_later: sold_later(definition, channel, is_wanted, (query.from, query.to), *time),
        slots: shown.collect(),
    };
    serde_json::to_writer(body, &answer).map_err(io::Error::from)
}
