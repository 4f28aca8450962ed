//! The change feed: what happened to bookings, tickets, slots and orders, for systems that must learn of every change.
//!
//! Each venue numbers its events and stores them as rows of its shard. A cursor contains the reader's position at each
//! venue, so it works at every router and after any failover. Delivery is at least once: a reader that sends the same
//! cursor again gets the same events again. All events of a booking belong to one venue, and come in order.

pub mod webhook;

use std::collections::{BTreeMap, BTreeSet};

use axum::response::Response;
use futures::future::try_join_all;
use http::StatusCode;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::{Answer, EventKind, EventPosition, MAX_EVENTS, Query};
use rotunda_booking::relay::{self, Feed, RelayAnswer, RelayQuery};
use rotunda_front::call::{Call, invalid_parameter, json, no_store};
use rotunda_front::problem::Problem;
use rotunda_front::routes::Routes;
use rotunda_front::{access, paging};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RELAYS;
use rotunda_sales::views::Money;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

/// Default number of events on a page.
const DEFAULT_LIMIT: u32 = 100;

/// Largest number of venues that one page can merge. Larger museum networks are read venue by venue, with a cursor for
/// each venue.
const MAX_VENUES: usize = 64;

/// Adds the route of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes.route(access::SEE_EVENTS, routes!(list))
}

/// One page of events.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct EventPage {
    /// The events, in order.
    data: Vec<FeedEvent>,
    /// Cursor for the parameter `after`, to continue after these events. Always present.
    next_cursor: String,
    /// Whether there are more events now.
    has_more: bool,
}

/// A change of a booking, ticket, slot, order or subscription.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FeedEvent {
    /// Id of the event. It is the same each time the event is delivered, so readers can recognise repetitions.
    #[schema(example = "lisbon-tides:17")]
    id: String,
    /// The id with the cluster's name, as webhooks and brokers have it. Prefer it: a cluster that is restored from a
    /// backup has another name, and gives the same numbers to other events.
    #[schema(example = "museums:lisbon-tides:17")]
    global_id: String,
    /// Number of the event within the venue, from 1. With `types=all` the numbers have no gaps.
    #[schema(example = 17)]
    number: u64,
    #[serde(rename = "type")]
    kind: FeedEventType,
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    venue: String,
    /// When it happened, by the cluster's clock, in UTC.
    #[schema(format = DateTime)]
    at: String,
    /// Index of the entry in the shard's log that made the change.
    index: u64,
    /// Reference of the booking or order. The id is left out, because it gives access to the booking.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "TIDES-7QK2-M9")]
    booking: Option<String>,
    /// Number of the ticket within the booking, from 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    ticket: Option<u16>,
    /// Id of the slot, for changes of slots and reminders. If the slot no longer exists, its time is in UTC.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "general@2027-01-15T10:00+00:00")]
    slot: Option<String>,
    /// For events of orders: the total of a confirmed order, the difference in price of an exchange, or the amount that
    /// a cancellation or refund returns.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    amount: Option<Money<'static>>,
    /// Id of the subscription, for `subscription.disabled`.
    #[serde(skip_serializing_if = "Option::is_none")]
    subscription: Option<String>,
}

/// The type of an event.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
pub(crate) enum FeedEventType {
    /// A hold was created.
    #[serde(rename = "booking.held")]
    Held,
    /// A hold was extended.
    #[serde(rename = "booking.extended")]
    Extended,
    /// The booking was confirmed.
    #[serde(rename = "booking.confirmed")]
    Confirmed,
    /// A hold was released.
    #[serde(rename = "booking.released")]
    Released,
    /// A hold expired.
    #[serde(rename = "booking.expired")]
    Expired,
    /// The booking was cancelled.
    #[serde(rename = "booking.cancelled")]
    Cancelled,
    /// The booking's places were exchanged.
    #[serde(rename = "booking.rebooked")]
    Rebooked,
    /// Some lines of the booking were cancelled.
    #[serde(rename = "booking.part_cancelled")]
    PartCancelled,
    /// A visitor was admitted, also after leaving.
    #[serde(rename = "ticket.admitted")]
    Admitted,
    /// A visitor left.
    #[serde(rename = "ticket.left")]
    Left,
    /// The result of earlier scans of a ticket changed, for example because a scan was annulled.
    #[serde(rename = "ticket.admission_changed")]
    AdmissionChanged,
    /// A slot's capacity changed, or it was closed or reopened.
    #[serde(rename = "slot.changed")]
    SlotChanged,
    /// An order was paid, and all its tickets are valid.
    #[serde(rename = "order.confirmed")]
    OrderConfirmed,
    /// Places of an order were exchanged for others.
    #[serde(rename = "order.rebooked")]
    OrderRebooked,
    /// Some or all places of an order at one venue were cancelled.
    #[serde(rename = "order.cancelled")]
    OrderCancelled,
    /// The buyer has received a refund.
    #[serde(rename = "order.refunded")]
    OrderRefunded,
    /// The payment provider could not deliver a refund.
    #[serde(rename = "order.refund_failed")]
    OrderRefundFailed,
    /// An order with tickets got another e-mail address.
    #[serde(rename = "order.contact_changed")]
    OrderContactChanged,
    /// A visit of an order begins soon.
    #[serde(rename = "order.reminder")]
    OrderReminder,
    /// A relay has disabled a subscription.
    #[serde(rename = "subscription.disabled")]
    SubscriptionDisabled,
}

impl From<EventKind> for FeedEventType {
    fn from(kind: EventKind) -> Self {
        match kind {
            EventKind::Held => Self::Held,
            EventKind::Extended => Self::Extended,
            EventKind::Confirmed => Self::Confirmed,
            EventKind::Released => Self::Released,
            EventKind::Expired => Self::Expired,
            EventKind::Cancelled => Self::Cancelled,
            EventKind::Rebooked => Self::Rebooked,
            EventKind::PartCancelled => Self::PartCancelled,
            EventKind::Admitted => Self::Admitted,
            EventKind::Left => Self::Left,
            EventKind::AdmissionChanged => Self::AdmissionChanged,
            EventKind::SlotChanged => Self::SlotChanged,
            EventKind::OrderConfirmed => Self::OrderConfirmed,
            EventKind::OrderRebooked => Self::OrderRebooked,
            EventKind::OrderCancelled => Self::OrderCancelled,
            EventKind::OrderRefunded => Self::OrderRefunded,
            EventKind::OrderRefundFailed => Self::OrderRefundFailed,
            EventKind::OrderContactChanged => Self::OrderContactChanged,
            EventKind::OrderReminder => Self::OrderReminder,
            EventKind::SubscriptionDisabled => Self::SubscriptionDisabled,
        }
    }
}

/// List changes of bookings, tickets and slots.
///
/// Each event is delivered at least once, and the events of a booking in order. Read until `has_more` is false, then
/// poll with `next_cursor`. A cursor never expires and works at every router. Without `venue`, the events of all venues
/// that the token is valid for are merged by time. This works for up to 64 venues; read more than that venue by venue.
/// For managers and operators.
///
/// Without `types`, the events are those of bookings, tickets and slots; new types never appear. With `types`, a page
/// can be empty although `has_more` is true.
#[utoipa::path(
    get, path = "/v1/events", tag = "operator",
    params(
        ("after" = Option<String>, Query, description = "`next_cursor` of the previous page; default: start with the first event"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 1000, description = "Largest number of events in the response, 1 to 1000; default 100"),
        ("venue" = Option<String>, Query, description = "Only events of this venue"),
        ("types" = Option<String>, Query, description = "`all`, which includes events of orders and of later releases, or types separated by commas, such as `order.confirmed,order.refunded`"),
    ),
    responses((status = 200, body = EventPage)),
)]
pub(crate) async fn list(call: Call) -> Result<Response, Problem> {
    let [after, limit, venue, types] = call.parameters(["after", "limit", "venue", "types"])?;
    let kinds = types.as_deref().map(parse_types).transpose()?;
    if kinds.is_some() {
        call.needs(RELAYS)?;
    }
    let limit = paging::limit_up_to(limit.as_deref(), DEFAULT_LIMIT, MAX_EVENTS)?;
    let mut cursor = match after {
        None => Cursor::default(),
        Some(text) => Cursor::decode(&text)
            .ok_or_else(|| invalid_parameter("after", "send `next_cursor` of the previous page unchanged"))?,
    };
    let venues: Vec<VenueInfo> = match venue {
        Some(slug) => vec![call.venue(&slug, "?venue")?],
        None => {
            let map = call.shard_map()?;
            let venues: Vec<VenueInfo> = map
                .venues()
                .iter()
                .filter(|venue| call.is_allowed_at(venue))
                .cloned()
                .collect();
            if venues.len() > MAX_VENUES {
                let detail = format!(
                    "it is required if the token is valid for more than {MAX_VENUES} venues; read them one by one"
                );
                return Err(invalid_parameter("venue", detail));
            }
            venues
        }
    };
    // Drop the positions of other venues, or the cursor would grow with each change of `venue`.
    cursor
        .0
        .retain(|number, _| venues.iter().any(|venue| venue.number == *number));
    let reads = venues
        .iter()
        .map(|venue| read(&call, venue, cursor.position(venue.number), kinds.as_deref(), limit));
    let feeds = try_join_all(reads).await?;
    // A venue that was not imported yet has no events.
    let feeds: Vec<(&VenueInfo, &Feed)> = venues
        .iter()
        .zip(&feeds)
        .filter_map(|(venue, feed)| Some((venue, feed.as_ref()?)))
        .collect();
    let mut found: Vec<_> = feeds
        .iter()
        .flat_map(|&(venue, feed)| feed.events.iter().map(move |event| (venue, feed, event)))
        .collect();
    // A venue's log time never decreases, so sorting by time keeps its events in order, and truncating removes only its
    // newest ones.
    found.sort_by_key(|(venue, _, event)| (event.view.at, venue.number, event.view.number));
    let cut_off = found.split_off(found.len().min(limit as usize));
    for (venue, _, event) in &found {
        cursor.0.insert(venue.number, event.view.end);
    }
    // A venue whose events are all on this page continues after those of other types that its shard has examined.
    let is_cut_off: BTreeSet<VenueNo> = cut_off.iter().map(|(venue, ..)| venue.number).collect();
    for (venue, feed) in &feeds {
        if !is_cut_off.contains(&venue.number) && feed.end != cursor.position(venue.number) {
            cursor.0.insert(venue.number, feed.end);
        }
    }
    let map = call.shard_map()?;
    let page = EventPage {
        data: found
            .into_iter()
            .map(|(venue, feed, event)| event_json(map.cluster(), venue, &feed.currency, event))
            .collect(),
        next_cursor: cursor.encode(),
        has_more: !cut_off.is_empty() || feeds.iter().any(|(_, feed)| feed.more),
    };
    Ok(no_store(json(StatusCode::OK, &page)))
}

/// Reads a page of a venue's events. Without `kinds`, it uses the query that nodes of every version answer.
async fn read(
    call: &Call,
    venue: &VenueInfo,
    after: EventPosition,
    kinds: Option<&[EventKind]>,
    limit: u32,
) -> Result<Option<Feed>, Problem> {
    let (shard, venue) = (venue.shard, venue.number);
    let query = match kinds.map(<[EventKind]>::to_vec) {
        None => Query::Events { venue, after, limit },
        Some(kinds) => Query::Relay {
            venue,
            query: RelayQuery::Feed { after, kinds, limit },
        },
    };
    Ok(match call.query(&query, shard).await?.answer {
        Answer::Events { events, more, .. } => {
            let plain = |view| relay::FeedEvent {
                view,
                order: None,
                subscription: None,
            };
            Some(Feed {
                end: events.last().map_or(after, |last| last.end),
                events: events.into_iter().map(plain).collect(),
                more,
                // None of these events has an amount.
                currency: String::new(),
            })
        }
        Answer::Relay(answer) => match *answer {
            RelayAnswer::Feed(feed) => Some(feed),
            _ => None,
        },
        _ => None,
    })
}

/// Parses the parameter `types`. An empty list means all kinds.
fn parse_types(text: &str) -> Result<Vec<EventKind>, Problem> {
    if text.trim() == "all" {
        return Ok(Vec::new());
    }
    let mut kinds = Vec::new();
    for name in text.split(',') {
        let kind = kind_named(name).map_err(|detail| invalid_parameter("types", format!("{detail}, or only `all`")))?;
        if !kinds.contains(&kind) {
            kinds.push(kind);
        }
    }
    Ok(kinds)
}

/// The kind with this name; the error lists all names.
pub(crate) fn kind_named(name: &str) -> Result<EventKind, String> {
    EventKind::named(name.trim()).ok_or_else(|| {
        let names: Vec<&str> = EventKind::ALL.iter().map(|kind| kind.name()).collect();
        format!("no such type of event; write some of {}", names.join(", "))
    })
}

/// The id that webhooks and brokers give an event.
pub(crate) fn global_id(cluster: &str, venue: &VenueInfo, number: u64) -> String {
    format!("{cluster}:{}:{number}", venue.slug)
}

fn event_json(cluster: &str, venue: &VenueInfo, currency: &str, event: &relay::FeedEvent) -> FeedEvent {
    let view = &event.view;
    FeedEvent {
        id: format!("{}:{}", venue.slug, view.number),
        global_id: global_id(cluster, venue, view.number),
        number: view.number,
        kind: view.kind.into(),
        venue: venue.slug.clone(),
        at: view.at.to_rfc3339(0),
        index: view.index,
        booking: view.booking.clone(),
        ticket: view.ticket,
        slot: view.slot.as_ref().map(|slot| slot.to_text()),
        amount: event
            .order
            .and_then(|order| Some(Money::owned(order.amount?, currency))),
        subscription: event.subscription.map(|id| id.to_string()),
    }
}

/// A reader's position at each venue. It is sent in hexadecimal, so that clients treat it as opaque.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Cursor(BTreeMap<VenueNo, EventPosition>);

impl Cursor {
    /// Longest cursor that `encode` can produce: the prefix `e1`, then for each venue its number (at most 5 bytes) and
    /// two 64-bit numbers (at most 10 bytes each), with two digits for each byte.
    const MAX_TEXT: usize = 2 + 2 * MAX_VENUES * (5 + 10 + 10);

    pub(crate) fn position(&self, venue: VenueNo) -> EventPosition {
        self.0.get(&venue).copied().unwrap_or_default()
    }

    fn encode(&self) -> String {
        let mut bytes = Vec::new();
        for (venue, position) in &self.0 {
            for number in [u64::from(venue.0), position.row, position.next] {
                put_varint(&mut bytes, number);
            }
        }
        format!("e1{}", hex::encode(&bytes))
    }

    pub(crate) fn decode(text: &str) -> Option<Self> {
        if text.len() > Self::MAX_TEXT {
            return None;
        }
        let bytes = hex::decode(text.strip_prefix("e1")?).ok()?;
        let (mut rest, mut cursor) = (bytes.as_slice(), Self::default());
        while !rest.is_empty() {
            let venue = VenueNo(u32::try_from(take_varint(&mut rest)?).ok()?);
            let (row, next) = (take_varint(&mut rest)?, take_varint(&mut rest)?);
            cursor.0.insert(venue, EventPosition { row, next });
        }
        Some(cursor)
    }
}

/// Writes a varint: seven bits per byte, lowest first; the highest bit says that more bytes follow.
fn put_varint(bytes: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        bytes.push((number & 0x7f) as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

fn take_varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut number = 0u64;
    for shift in (0..64).step_by(7) {
        let (byte, rest) = bytes.split_first()?;
        *bytes = rest;
        number |= u64::from(byte & 0x7f).checked_shl(shift)?;
        if byte & 0x80 == 0 {
            return Some(number);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    #[test]
    fn cursor_survives_a_round_trip() {
        let mut cursor = Cursor::default();
        assert_eq!(Cursor::decode(&cursor.encode()), Some(cursor.clone()));
        for (venue, row, next) in [(1, 0, 0), (7, 127, 128), (u32::MAX, u64::MAX, u64::MAX)] {
            cursor.0.insert(VenueNo(venue), EventPosition { row, next });
        }
        assert_eq!(Cursor::decode(&cursor.encode()), Some(cursor));
    }

    #[test]
    fn types_have_the_names_of_webhooks() {
        for kind in EventKind::ALL {
            assert_eq!(serde_json::json!(FeedEventType::from(*kind)), kind.name());
        }
    }

    #[test]
    fn malformed_cursor_is_refused() {
        for wrong in [
            "",
            "e",
            "e2",
            "e1f",
            "e1zz",
            "e101",
            "e10102",
            "e1ffffffffffffffffffffff",
            "e1ä",
        ] {
            assert_eq!(Cursor::decode(wrong), None, "{wrong}");
        }
        assert_eq!(Cursor::decode(&format!("e1{}", "01".repeat(10_000))), None);
    }
}
