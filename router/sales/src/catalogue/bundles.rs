//! Lists bundles: offers that cover several museums.

use axum::response::Response;
use http::StatusCode;
use rotunda_booking::catalogue::BundleDefinition;
use rotunda_booking::command::Channel;
use rotunda_booking::time::{DAY, ServiceDay, Timestamp};
use rotunda_front::call::{Call, json, no_store, unavailable};
use rotunda_front::language::Localizer;
use rotunda_front::problem::Problem;
use serde::Serialize;
use utoipa::ToSchema;

use crate::views::Money;

/// The days that `coming_dates` covers from yesterday in UTC: a leap year in every time zone.
const COMING_DAYS: i32 = 368;

/// The bundles of all networks.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct BundleList<'a> {
    bundles: Vec<Bundle<'a>>,
}

/// An offer that covers several museums: a place at each of them, or none.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Bundle<'a> {
    /// Bundle id, for an order.
    #[schema(example = "lisbon-pass")]
    id: &'a str,
    /// Name, in the chosen language.
    name: &'a str,
    /// The museums, in the order in which an order names their slots.
    venues: Vec<BundleVenue<'a>>,
    /// Ticket types, with the price of all museums together.
    units: Vec<BundleUnit<'a>>,
    /// Whether an order can contain the bundle. It cannot if its museums sell in several currencies.
    can_be_ordered: bool,
    /// All visits are within this many consecutive days.
    #[serde(skip_serializing_if = "Option::is_none")]
    within_days: Option<u32>,
    /// The days on which the first visit can be, in the notation of the catalogue file; missing for all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    dates: Vec<String>,
    /// The days of the coming year that `dates` names, as plain dates; missing if `dates` is.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = json!(["2027-01-15"]))]
    coming_dates: Option<Vec<String>>,
}

/// A museum of a bundle.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct BundleVenue<'a> {
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    venue: &'a str,
    /// Product id at this venue. Choose one of its slots.
    #[schema(example = "general")]
    product: &'a str,
}

/// A ticket type of a bundle.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PricedBundleUnit)]
pub(crate) struct BundleUnit<'a> {
    /// Unit id within the bundle.
    #[schema(example = "adult")]
    id: &'a str,
    price: Money<'a>,
    /// The unit's id at each of the bundle's `venues`, in their order.
    #[schema(example = json!(["adult", "adult"]))]
    legs: &'a [String],
    /// The channels that sell it at all of the bundle's `venues`; missing if every channel does.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = json!(["web", "counter"]))]
    channels: Option<Vec<&'static str>>,
}

impl<'a> Bundle<'a> {
    fn new(bundle: &'a BundleDefinition, channels: &[Vec<Channel>], now: Timestamp, localizer: &mut Localizer) -> Self {
        let yesterday = ServiceDay(now.0.div_euclid(DAY) as i32 - 1);
        let coming = (0..COMING_DAYS).map(|days| yesterday.plus_days(days));
        let coming = coming
            .filter(|day| bundle.dates.allows(*day))
            .map(|day| day.to_string());
        let venues = bundle
            .legs
            .iter()
            .map(|(venue, product)| BundleVenue { venue, product });
        let units = bundle.units.iter().zip(channels).map(|(unit, channels)| BundleUnit {
            id: &unit.slug,
            price: Money::new(unit.price, &bundle.currency),
            legs: &unit.units,
            channels: (channels != Channel::ALL).then(|| channels.iter().map(|channel| channel.as_str()).collect()),
        });
        Self {
            id: &bundle.slug,
            name: localizer.name(&bundle.language, &bundle.name, &bundle.texts),
            venues: venues.collect(),
            units: units.collect(),
            can_be_ordered: bundle.can_be_sold(),
            within_days: bundle.within_days,
            dates: bundle.dates.texts(),
            coming_dates: (!bundle.dates.0.is_empty()).then(|| coming.collect()),
        }
    }
}

/// List bundles.
///
/// Names are in the caller's language if the catalogue has it.
#[utoipa::path(
    get, path = "/v1/bundles", tag = "orders",
    params(
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages, for example `pt-BR, en;q=0.5`"),
    ),
    responses(
        (status = 200, body = BundleList, headers(
            ("Content-Language" = String, description = "Languages of the names that have translations, separated by commas"),
        )),
    ),
)]
pub(crate) async fn list(call: Call) -> Result<Response, Problem> {
    let [] = call.parameters([])?;
    let state = &call.state;
    let found = state
        .bundles
        .all(&*state.backend, &state.catalogue, call.deadline)
        .await;
    if !found.is_complete && found.bundles.is_empty() {
        return Err(unavailable(
            "No museum's catalogue can be read now. Try again in a second.",
        ));
    }
    let mut localizer = Localizer::of(&call.headers);
    let bundles = found.bundles.values().map(|bundle| {
        Bundle::new(
            bundle,
            &found.channels[&bundle.slug],
            state.backend.now(),
            &mut localizer,
        )
    });
    let list = BundleList {
        bundles: bundles.collect(),
    };
    Ok(localizer.add_headers(no_store(json(StatusCode::OK, &list))))
}
