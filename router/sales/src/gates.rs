//! Data for gates: the gate bundle, which has what a gate needs to work offline, and how many people are in the
//! building.

pub(crate) mod admissions;
pub mod doors;
pub mod scanned_code;
pub(crate) mod units;

use axum::response::Response;
use http::StatusCode;
use rotunda_booking::admission::FootfallView;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::call::{Call, PathParams, invalid_parameter, json, query_json, query_response, unknown_venue};
use rotunda_front::language::Localizer;
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::venue_clock::{VenueClock, unknown_zone};
use rotunda_front::{access, service_days};
use rotunda_protocol::shard_map::VenueInfo;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use self::doors::GateDoor;
use self::units::GateUnit;
use crate::catalogue::venues::venue_catalogue;
use crate::passes::gate_bundle::{self, GatePasses};
use crate::views::AsOf;

/// Largest number of days in a bundle, because a gate's device keeps it in memory.
const MAX_BUNDLE_DAYS: i32 = 31;

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::ADMIT, routes!(admissions::admit)) // POST /v1/admissions
        .route(access::MERGE_SCANS, routes!(admissions::batch)) // POST /v1/admissions/batch
        .route(access::ANNUL, routes!(admissions::annul)) // POST /v1/admissions/annul
        .route(access::GATE_BUNDLE, routes!(bundle)) // GET /v1/venues/{venue}/gate-bundle
        .route(access::OCCUPANCY, routes!(occupancy)) // GET /v1/venues/{venue}/occupancy
}

/// The data that a gate needs to work offline. The signature covers only `text`, which decides whether a ticket is
/// valid. The fields after it are from the catalogue.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct GateBundle<'a> {
    /// Text with one item per line; every line ends with a line feed:
    /// - `rotunda-gate-bundle 1`
    /// - `venue <id> <number>`
    /// - `as-of <time>`
    /// - `days <first> <last>`
    /// - `key <number> <public key in hexadecimal>`, for each key that is not retired
    /// - `void <booking> <ticket>...`, for each booking with void tickets. `<booking>` is the booking's sequence number
    ///   and each `<ticket>` a ticket's number within it, in decimal digits. A ticket's id contains both numbers.
    #[schema(
        example = "rotunda-gate-bundle 1\nvenue lisbon-tides 2\nas-of 2027-01-14T18:00:00+00:00\ndays 2027-01-15 2027-01-15\nkey 1 \
                        ea4a6c63e29c520abef5507b132ec5f9954776aebebe7b92421eea691446d22c\nvoid 4711 0 2\n"
    )]
    text: String,
    /// Number of the venue's key that signed the bundle.
    key: u16,
    /// Ed25519 signature in hexadecimal, over `rotunda gate bundle 1`, a zero byte, and the text.
    signature: String,
    /// Name of the venue, in the chosen language.
    venue_name: &'a str,
    /// Time zone of the venue, as an IANA name.
    #[schema(example = "Europe/Lisbon")]
    time_zone: &'a str,
    /// Largest number of people allowed in the building.
    building_capacity: u32,
    /// Whether tickets are scanned at the exits; missing if the catalogue does not say. If false, visitors who may come
    /// back need no scanned exit first.
    #[serde(skip_serializing_if = "Option::is_none")]
    exits_scanned: Option<bool>,
    /// The doors of all products; missing if there are none. A product's first door is its entrance.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    doors: Vec<GateDoor<'a>>,
    /// The units of all products. A ticket without a unit tag, or with one that is not listed, is valid too, but its
    /// unit is unknown.
    units: Vec<GateUnit<'a>>,
    /// With `passes=true`: the passes that the venue admits. Missing if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    passes: Option<GatePasses>,
}

/// The number of people in the building.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Occupancy<'a> {
    /// Venue id.
    venue: &'a str,
    /// The venue's current service day, by the cluster's clock. After midnight it is still the previous day until that
    /// day's opening ends.
    #[schema(format = Date)]
    day: String,
    /// Number of entries with tickets of that day. Visitors who come back count again.
    entered: u64,
    /// Number of exits.
    left: u64,
    /// `entered` minus `left`. At venues that do not scan exits, this is everybody who came.
    inside: u64,
    /// Largest number of people allowed in the building.
    building_capacity: u32,
    as_of: AsOf,
}

/// Get the data that a gate needs to work offline, signed.
///
/// `from` and `to` are service days at the venue, both inclusive; at most 31 days. Gates fetch the bundle while they
/// are online. Offline, a gate admits the ticket of a QR code if all of this is true:
/// - the code's signature is valid for the `key` line with the code's key number;
/// - the ticket's venue number is that of the `venue` line;
/// - the current time is within the code's window, or the gate's door is valid all day;
/// - the gate admits the product of the code's unit;
/// - no `void` line of the ticket's booking has the ticket's number;
/// - the gate has not already scanned the ticket itself at this door.
///
/// `GET /v1/venues/{venue}/ticket-keys` describes the bytes of a code. The code of a pass has 0 as the end of its
/// window, the day of its sale as the start, and its `edition` as the serial; `passes` has its issuer's keys and its
/// terms.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/gate-bundle", tag = "gates",
    params(
        ("from" = String, Query, description = "First service day, for example `2027-01-15`"),
        ("to" = Option<String>, Query, description = "Last service day, inclusive; default: the same as `from`"),
        ("passes" = Option<bool>, Query, description = "Include `passes`, which takes a query at each shard of the network; default: `false`"),
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages, for example `pt-BR, en;q=0.5`"),
    ),
    responses((status = 200, body = GateBundle)),
)]
pub(crate) async fn bundle(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    let [from, to, passes] = call.parameters(["from", "to", "passes"])?;
    let with_passes = passes.map_or(Ok(false), |text| text.parse::<bool>());
    let with_passes = with_passes.map_err(|_| invalid_parameter("passes", "it must be `true` or `false`"))?;
    let (from, to) = service_days::read(from, to, MAX_BUNDLE_DAYS)?;
    let venue = call.venue(&slug, "{venue}")?;
    let query = Query::GateBundle {
        venue: venue.number,
        from,
        to,
    };
    let answered = call.query(&query, venue.shard).await?;
    let Answer::GateBundle { text, key, signature } = answered.answer else {
        return Err(Problem::new(
            Code::NoTicketKey,
            "The venue has no key to sign the bundle with.",
        ));
    };
    let catalogue = venue_catalogue(&call, &slug).await?;
    let passes = match with_passes {
        true => Box::pin(gate_bundle::read(&call, &venue, &catalogue.definition, from, to)).await?,
        false => None,
    };
    let (definition, mut localizer) = (&catalogue.definition, Localizer::of(&call.headers));
    let bundle = GateBundle {
        text,
        key,
        signature: hex::encode(signature),
        venue_name: localizer.name(&definition.language, &definition.name, &definition.texts),
        time_zone: &definition.time_zone,
        building_capacity: definition.building_capacity,
        exits_scanned: definition.exits_scanned,
        doors: doors::all(definition, &mut localizer),
        passes,
        units: units::all(definition, &mut localizer),
    };
    Ok(localizer.add_headers(query_json(answered.shard, answered.index, &bundle)))
}

/// Get the number of people in the building.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/occupancy", tag = "gates",
    responses((status = 200, body = Occupancy)),
)]
pub(crate) async fn occupancy(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    call.parameters([])?;
    let venue = call.venue(&slug, "{venue}")?;
    let catalogue = venue_catalogue(&call, &slug).await?;
    let clock = VenueClock::of(&catalogue.definition).ok_or_else(|| unknown_zone(&slug))?;
    // The current day depends on the cluster's clock, so a first query reads the time. If the day ends between the two
    // queries, the response shows the day that has just ended.
    let now = log_time(&call, &slug, &venue).await?;
    let day = clock.service_day(now).ok_or_else(|| unknown_zone(&slug))?;
    let footfall = footfall(&call, &slug, &venue, day).await?;
    let entered: u64 = footfall.rows.iter().map(|row| u64::from(row.entered)).sum();
    let left: u64 = footfall.rows.iter().map(|row| u64::from(row.left)).sum();
    let (shard, index) = (footfall.shard, footfall.index);
    let body = Occupancy {
        venue: &slug,
        day: day.to_string(),
        entered,
        left,
        inside: entered.saturating_sub(left),
        building_capacity: footfall.building_capacity,
        as_of: AsOf::new(shard, index, Some(footfall.time)),
    };
    Ok(query_response(shard, index, json(StatusCode::OK, &body)))
}

/// The footfall of one day: how many visitors came and left, by product and hour.
struct DayFootfall {
    shard: u64,
    index: u64,
    time: Timestamp,
    building_capacity: u32,
    rows: Vec<FootfallView>,
}

/// The cluster's time, read with a query for a day without visitors.
async fn log_time(call: &Call, slug: &str, venue: &VenueInfo) -> Result<Timestamp, Problem> {
    Ok(footfall(call, slug, venue, ServiceDay(0)).await?.time)
}

async fn footfall(call: &Call, slug: &str, venue: &VenueInfo, day: ServiceDay) -> Result<DayFootfall, Problem> {
    let number: VenueNo = venue.number;
    let query = Query::Footfall {
        venue: number,
        from: day,
        to: day,
    };
    let answered = call.query(&query, venue.shard).await?;
    match answered.answer {
        Answer::Footfall {
            time,
            building_capacity,
            rows,
        } => Ok(DayFootfall {
            shard: answered.shard,
            index: answered.index,
            time,
            building_capacity,
            rows,
        }),
        _ => Err(unknown_venue(slug, "{venue}")),
    }
}
