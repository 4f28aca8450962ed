//! Lists and searches the bookings of a venue, for staff.
//!
//! The bookings of a day or slot come oldest first, from a query that cluster version 6 knows. A search by text or by the
//! day of the sale comes newest first and includes cancelled bookings, because a cashier looks for a recent one.

use axum::response::Response;
use rotunda_booking::command::Visits;
use rotunda_booking::outcome::{BookingStatus, BookingView};
use rotunda_booking::query::{Answer, MAX_BOOKINGS, Query};
use rotunda_booking::reference::{self, ParsedReference};
use rotunda_booking::staff::{BookingFilter, FoundBooking, PaidBy, StaffAnswer, StaffQuery};
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::call::{Call, PathParams, invalid_parameter, query_json};
use rotunda_front::contacts::address_digest;
use rotunda_front::folded_text::typed_code;
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::venue_clock::{VenueClock, unknown_zone};
use rotunda_front::{access, paging};
use rotunda_protocol::shard_map::{ShardMap, VenueInfo};
use rotunda_protocol::version::ORDERS;
use rotunda_sales::bookings::fees::FeeLine;
use rotunda_sales::catalogue::goods::GoodLine;
use rotunda_sales::catalogue::venues::venue_catalogue;
use rotunda_sales::gates::scanned_code::{self, ScannedCode};
use rotunda_sales::views::{AsOf, BookingStatusName, ChannelName, Line, Money};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::calendar::visits::{Page, VisitSelector, require_cluster_version};
use crate::staff_queries::{self, is_late, unexpected_answer};

/// Largest number of queries for one page of a search.
const MAX_QUERIES: usize = 32;

/// Fewest characters of a reference in a search.
const MIN_FRAGMENT: usize = 3;

/// Longest text of a search, in bytes.
const MAX_TEXT: usize = 512;

/// Adds the route of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes.route(access::LIST_BOOKINGS, routes!(list))
}

/// A page of bookings.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct VenueBookings<'a> {
    /// Venue id.
    venue: &'a str,
    as_of: AsOf,
    /// Bookings, in the order in which they were held; with `text` or `sold_on`, newest first.
    data: Vec<VenueBooking<'a>>,
    /// Cursor of the next page, for the parameter `cursor`; empty on the last page.
    next_cursor: String,
    /// Whether there are more pages.
    has_more: bool,
}

/// A booking in a list for staff. Its id is left out, because anyone who has the id can change the booking.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct VenueBooking<'a> {
    /// Short reference for people, for example on the telephone. Staff get the booking or its order with it.
    #[schema(example = "TIDES-7QK2-M9")]
    reference: &'a str,
    status: BookingStatusName,
    channel: ChannelName,
    /// All lines of the booking, also those for other slots and days.
    lines: Vec<Line<'a>>,
    /// Goods and donations, without the codes of gift cards.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    goods: Vec<GoodLine<'a>>,
    /// Fees. They count in `total`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    fees: Vec<FeeLine<'a>>,
    /// Sum of all lines that were not cancelled individually.
    total: Money<'a>,
    /// When the hold was created.
    #[schema(format = DateTime)]
    created_at: String,
    /// For a hold: when it expires.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    expires_at: Option<String>,
    /// When the booking was confirmed. This and the following fields need cluster version 7.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    confirmed_at: Option<String>,
    /// Number of people in the lines that were not cancelled individually.
    #[serde(skip_serializing_if = "Option::is_none")]
    people: Option<u64>,
    /// How a confirmed booking was paid: `cash`, `card` (at a counter), `split` (both), `order` (with its order), or
    /// `unpaid` (free, by bill, or outside of this system).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "cash")]
    paid_by: Option<&'static str>,
    /// With `split`: the part of `total` that a refund would not pay in cash.
    #[serde(skip_serializing_if = "Option::is_none")]
    card_amount: Option<Money<'a>>,
    /// The drawer that received the cash.
    #[serde(skip_serializing_if = "Option::is_none")]
    drawer: Option<&'a str>,
    /// The order that the booking belongs to. Only the order can be changed or cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    order: Option<OrderOfBooking>,
}

/// The order of a booking, for `GET /v1/orders/{reference}?venue={venue}`.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OrderOfBooking {
    /// The order's reference.
    reference: String,
    /// Id of the order's first museum.
    venue: String,
}

impl<'a> VenueBooking<'a> {
    fn new(view: &'a BookingView) -> Self {
        let time = |at: Timestamp| at.to_rfc3339(view.offset_minutes);
        Self {
            reference: &view.reference,
            status: view.status.into(),
            channel: view.channel.into(),
            lines: view.lines.iter().map(|line| Line::new(line, &view.currency)).collect(),
            goods: GoodLine::all(&view.goods, view.status == BookingStatus::Cancelled, &view.currency),
            fees: FeeLine::all(&view.goods, None, &view.currency),
            total: Money::new(view.total, &view.currency),
            created_at: time(view.created_at),
            expires_at: view.expires_at.map(time),
            confirmed_at: None,
            people: None,
            paid_by: None,
            card_amount: None,
            drawer: None,
            order: None,
        }
    }

    fn with_details(found: &'a FoundBooking, map: &ShardMap) -> Self {
        let view = &found.booking;
        let mut card_amount = None;
        let (paid_by, drawer) = match &found.paid_by {
            None => (None, None),
            Some(PaidBy::Cash(drawer)) => (Some("cash"), drawer.as_deref()),
            Some(PaidBy::Card) => (Some("card"), None),
            Some(PaidBy::Split { drawer, card }) => {
                card_amount = Some(Money::new(*card, &view.currency));
                (Some("split"), Some(drawer.as_str()))
            }
            Some(PaidBy::Order) => (Some("order"), None),
            Some(PaidBy::Nothing) => (Some("unpaid"), None),
        };
        let order = found.order.and_then(|(home, seq)| {
            let venue = map.venue_no(home)?.slug.clone();
            let reference = reference::text(&venue, seq);
            Some(OrderOfBooking { reference, venue })
        });
        Self {
            confirmed_at: view.confirmed_at.map(|at| at.to_rfc3339(view.offset_minutes)),
            people: Some(found.people),
            paid_by,
            card_amount,
            drawer,
            order,
            ..Self::new(view)
        }
    }
}

/// List or search the bookings of a venue.
///
/// For staff. One of `day`, `slot` or `dropped=true` lists the holds and confirmed bookings with these visits, oldest
/// first. `text` and `sold_on` search, alone or together with one of those: newest first, and cancelled bookings too.
/// They need cluster version 7. A page may have fewer bookings than `limit`, or none, although more follow; check
/// `has_more`.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/bookings", tag = "operator",
    params(
        ("day" = Option<String>, Query, description = "Service day, for example `2027-01-15`"),
        ("slot" = Option<String>, Query, description = "Slot id, percent-encoded"),
        ("dropped" = Option<bool>, Query, description = "`true` for future slots that are no longer in the catalogue"),
        ("sold_on" = Option<String>, Query, description = "Local date on which the booking was made"),
        ("text" = Option<String>, Query, description = "A reference or at least three of its characters, the id or the QR code of a ticket, or the whole e-mail address of an order that was placed at this venue"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 200, description = "Largest number of entries on the page, 1 to 200; default 50"),
        ("Rotunda-Commit" = Option<String>, Header, description = "Commit token of an earlier response. This response shows at least that state"),
    ),
    responses((status = 200, body = VenueBookings)),
)]
pub(crate) async fn list(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let [day, slot, dropped, sold_on, text, cursor, limit] =
        call.parameters(["day", "slot", "dropped", "sold_on", "text", "cursor", "limit"])?;
    let dropped = dropped.map(|text| text.parse::<bool>());
    let dropped = dropped
        .transpose()
        .map_err(|_| invalid_parameter("dropped", "it must be true or false"))?;
    // An empty search field is no condition.
    let text = text.filter(|text| !text.trim().is_empty());
    let is_search = text.is_some() || sold_on.is_some();
    let visits = match (day, slot, dropped) {
        (None, None, None) if is_search => None,
        (day, slot, dropped) => {
            Some(VisitSelector { day, slot, dropped }.read(Code::InvalidParameter, |name| format!("?{name}"))?)
        }
    };
    let limit = paging::limit(limit.as_deref())?;
    let cursor = paging::start_after(cursor.as_deref())?.map(|text| text.parse::<u64>());
    let cursor = cursor
        .transpose()
        .map_err(|_| invalid_parameter("cursor", "send `next_cursor` of the previous page unchanged"))?;
    if let Some(visits) = visits.as_ref().filter(|_| !is_search) {
        return of_visits(&call, &slug, visits, cursor, limit).await;
    }
    let venue = staff_queries::venue(&call, &slug)?;
    let mut search = Search {
        filter: BookingFilter {
            visits,
            ..BookingFilter::default()
        },
        ..Search::default()
    };
    if let Some(day) = sold_on {
        search.filter.made = Some(midnights(&call, &slug, &day).await?);
    }
    if let Some(text) = text {
        search.add_text(&call, &venue, &text).await?;
    }
    let (found, next, as_of) = search.page(&call, &venue, cursor, limit).await?;
    let map = call.shard_map()?;
    let data = found.iter().map(|found| VenueBooking::with_details(found, &map));
    Ok(respond(&venue, data.collect(), next, as_of))
}

fn respond(venue: &VenueInfo, data: Vec<VenueBooking<'_>>, next: Option<u64>, as_of: AsOf) -> Response {
    let next_cursor = next.map(|next| paging::encode_cursor(&next.to_string()));
    let body = VenueBookings {
        venue: &venue.slug,
        data,
        next_cursor: next_cursor.unwrap_or_default(),
        has_more: next.is_some(),
        as_of,
    };
    query_json(venue.shard, body.as_of.index, &body)
}

async fn of_visits(
    call: &Call,
    slug: &str,
    visits: &Visits,
    after: Option<u64>,
    limit: usize,
) -> Result<Response, Problem> {
    let venue = call.venue(slug, "{venue}")?;
    require_cluster_version(call, &venue)?;
    let (mut found, mut next) = (Vec::new(), after);
    let as_of = loop {
        let page = Page::of(call, &venue, visits, next.unwrap_or(0), limit - found.len()).await?;
        found.extend(page.bookings.into_iter().map(|found| found.booking));
        next = page.next;
        if next.is_none() || found.len() >= limit || is_late(call) {
            break page.as_of;
        }
    };
    let map = call.shard_map()?;
    if map.cluster_version() < ORDERS {
        return Ok(respond(
            &venue,
            found.iter().map(VenueBooking::new).collect(),
            next,
            as_of,
        ));
    }
    let seqs = found.iter().map(|booking| booking.id.seq).collect();
    let (StaffAnswer::Bookings { bookings, .. }, as_of) =
        staff_queries::send(call, &venue, StaffQuery::Bookings { seqs }).await?
    else {
        return Err(unexpected_answer());
    };
    let data = bookings.iter().map(|found| VenueBooking::with_details(found, &map));
    Ok(respond(&venue, data.collect(), next, as_of))
}

/// The start and the end of the local date in the parameter `sold_on`.
async fn midnights(call: &Call, slug: &str, day: &str) -> Result<(Timestamp, Timestamp), Problem> {
    let day = day.parse::<ServiceDay>();
    let day = day.map_err(|error| invalid_parameter("sold_on", error.to_string()))?;
    let catalogue = venue_catalogue(call, slug).await?;
    let clock = VenueClock::of(&catalogue.definition).ok_or_else(|| unknown_zone(slug))?;
    let midnights = clock.midnight(day).zip(clock.midnight(day.plus_days(1)));
    midnights.ok_or_else(|| invalid_parameter("sold_on", "the year is out of range"))
}

/// A search, newest first.
#[derive(Default)]
struct Search {
    filter: BookingFilter,
    /// The only sequence number that can match, if the text names one booking; 0 if it matches none.
    only: Option<u64>,
    /// Digest of the e-mail address. Only routers can decrypt contacts, so the shard returns all of them.
    address: Option<[u8; 32]>,
}

impl Search {
    async fn add_text(&mut self, call: &Call, venue: &VenueInfo, text: &str) -> Result<(), Problem> {
        if text.len() > MAX_TEXT {
            return Err(invalid_parameter("text", format!("it has more than {MAX_TEXT} bytes")));
        }
        if let Some(address) = address_digest(text) {
            (self.address, self.filter.with_contact) = (Some(address), true);
            return Ok(());
        }
        if let ScannedCode::Ticket(ticket) = scanned_code::identify(call, venue, text).await? {
            self.filter.reference = reference::fragment(&reference::text(&venue.slug, ticket.seq));
            self.only = Some(if ticket.venue == venue.number { ticket.seq } else { 0 });
            return Ok(());
        }
        let text = &typed_code(text);
        self.filter.reference = reference::fragment(text);
        match (&self.filter.reference, ParsedReference::read(text)) {
            (None, _) => self.only = Some(0),
            (Some(fragment), _) if fragment.len() < MIN_FRAGMENT => {
                let detail = format!("write at least {MIN_FRAGMENT} characters of the reference");
                return Err(invalid_parameter("text", detail));
            }
            // A whole reference is found without a search, however old it is.
            (_, Ok(whole)) if whole.is_of(&venue.slug) => {
                let query = Query::Reference {
                    venue: venue.number,
                    seq: whole.seq(),
                };
                self.only = Some(match call.query(&query, venue.shard).await?.answer {
                    Answer::Booking(booking) => booking.id.seq,
                    _ => 0,
                });
            }
            _ => {}
        }
        Ok(())
    }

    /// The bookings of a page, and where the next one begins.
    async fn page(
        &self,
        call: &Call,
        venue: &VenueInfo,
        cursor: Option<u64>,
        limit: usize,
    ) -> Result<(Vec<FoundBooking>, Option<u64>, AsOf), Problem> {
        let mut before = self.only.map(|seq| seq.saturating_add(1)).or(cursor);
        let (mut found, mut queries) = (Vec::new(), 0);
        loop {
            let query = StaffQuery::Search {
                filter: self.filter.clone(),
                before,
                limit: match (self.only, self.address) {
                    (Some(_), _) => 1,
                    (_, Some(_)) => MAX_BOOKINGS,
                    _ => (limit - found.len()) as u32,
                },
            };
            let (StaffAnswer::Bookings { bookings, next }, as_of) = staff_queries::send(call, venue, query).await?
            else {
                return Err(unexpected_answer());
            };
            found.extend(bookings.into_iter().filter(|found| self.matches(call, found)));
            (before, queries) = (next.filter(|_| self.only.is_none()), queries + 1);
            if found.len() > limit {
                found.truncate(limit);
                before = found.last().map(|last| last.booking.id.seq);
            }
            if before.is_none() || found.len() == limit || queries == MAX_QUERIES || is_late(call) {
                return Ok((found, before, as_of));
            }
        }
    }

    /// Checks the conditions that the shard does not.
    fn matches(&self, call: &Call, found: &FoundBooking) -> bool {
        let has_address = |wanted| {
            let contact = found
                .contact
                .as_ref()
                .and_then(|contact| call.state.contacts.open(contact));
            contact.and_then(|contact| address_digest(&contact.address)) == Some(wanted)
        };
        self.only.is_none_or(|seq| seq == found.booking.id.seq) && self.address.is_none_or(has_address)
    }
}
