//! Reads the body of a new order, and finds the museums, slots and units that it names.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::bounds::MAX_LEGS;
use rotunda_booking::command::{Channel, HoldRequest, LineRequest};
use rotunda_booking::goods::FIRST_LINE;
use rotunda_booking::ids::SlotRef;
use rotunda_booking::orders::{Contact, LegPlaces};
use rotunda_booking::outcome::RefusalCode;
use rotunda_booking::pricing::Choice;
use rotunda_front::body;
use rotunda_front::call::{Call, unavailable};
use rotunda_front::idempotency::Fingerprint;
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RULES_V4;
use serde::Deserialize;
use utoipa::ToSchema;

use super::bundle_dates;
use crate::bookings::max_total::MaxTotal;
use crate::bookings::{HoldLine, fingerprint_line, line_field, must_fit_into_a_booking, parse_lines};
use crate::catalogue::goods::{self, NamedAmount, WantedGood};
use crate::channels;
use crate::views::ChannelName;

/// An order to place: either a bundle, or single lines. Both can have goods, and goods need no line.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NewOrder, example = json!({
    "bundle": "lisbon-pass",
    "units": { "adult": 2 },
    "slots": ["general@2027-01-15T10:00+00:00", "general@2027-01-15T14:00+00:00"],
}))]
pub(crate) struct NewOrderRequest {
    /// Bundle id, from `GET /v1/bundles`.
    #[schema(example = "lisbon-pass")]
    bundle: Option<String>,
    /// With `bundle`: the number of each of its units.
    #[serde(default)]
    #[schema(example = json!({ "adult": 2 }))]
    units: BTreeMap<String, u32>,
    /// With `bundle`: the persons on each ticket, for those of `units` that have `max_pax` at all its museums.
    #[serde(default)]
    #[schema(example = json!({}))]
    pax: BTreeMap<String, u32>,
    /// With `bundle`: a slot for each element of its `venues`, in the order of the bundle.
    #[serde(default)]
    #[schema(example = json!(["general@2027-01-15T10:00+00:00", "general@2027-01-15T14:00+00:00"]))]
    slots: Vec<String>,
    /// Without `bundle`: the venue of all lines that name none, and of the goods of an order without lines.
    #[schema(example = "lisbon-tides")]
    venue: Option<String>,
    /// Without `bundle`: the places.
    #[serde(default)]
    lines: Vec<OrderLine>,
    /// Items, donations and gift cards of the order's first museum.
    #[serde(default)]
    goods: Vec<WantedGood>,
    /// The sales channel.
    #[serde(default)]
    channel: ChannelName,
    /// The price that the buyer has seen. If the order costs more, it is refused.
    max_total: Option<MaxTotal>,
    /// The buyer's contact, stored encrypted. With it the buyer can find lost tickets. It can also be set later.
    contact: Option<ContactRequest>,
}

/// A line of an order.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct OrderLine {
    /// Venue id. Default: `venue` of the order.
    #[schema(example = "lisbon-tides")]
    venue: Option<String>,
    /// Slot id, from the venue's availability.
    #[schema(example = "general@2027-01-15T10:00+00:00")]
    slot: String,
    /// Unit id, from the venue's products.
    #[schema(example = "adult")]
    unit: String,
    /// Number of units.
    #[schema(minimum = 1)]
    quantity: u32,
    /// For a unit with `max_pax`: the persons on each ticket. Default: the unit's `pax`.
    pax: Option<u32>,
    /// For a unit with `suggested_price`: the price of each ticket. Default and minimum: its price in availability.
    amount: Option<NamedAmount>,
    /// For a unit that `requires` something of the visitor: a signed claim, as for a booking.
    claim: Option<String>,
}

/// The buyer's contact.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ContactRequest {
    /// E-mail address. If a relay sends mail, the tickets and later changes go there.
    #[schema(example = "ana@example.org")]
    pub(super) email: String,
    /// Language of mails, as a BCP 47 tag. Default: the one that the order has, else that of the first museum.
    #[schema(example = "pt")]
    pub(super) language: Option<String>,
}

impl std::fmt::Debug for ContactRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ContactRequest(..)")
    }
}

/// An order, as the request describes it.
pub(super) struct WantedOrder {
    pub(super) legs: Vec<WantedLeg>,
    pub(super) max_total: Option<i64>,
    pub(super) contact: Option<Contact>,
    pub(super) fingerprint: u64,
}

/// The places at one museum.
pub(super) struct WantedLeg {
    pub(super) venue: VenueInfo,
    pub(super) places: LegPlaces,
    /// Where the request has each line of this leg.
    origins: Vec<Origin>,
}

/// Where a request has a line of a leg.
#[derive(Clone, Copy)]
enum Origin {
    /// The element of `lines` with this index.
    Line(usize),
    /// The element of `slots` with this index. The unit is a key of `units`.
    Slot(usize),
}

impl WantedLeg {
    /// The place in the request that a refusal of this leg is about. `line` counts within the leg.
    pub(super) fn pointer(&self, code: RefusalCode, line: u16) -> String {
        if let Some(pointer) = goods::pointer(code, line) {
            return pointer;
        }
        let line = usize::from(line);
        match self.origins.get(line) {
            Some(Origin::Line(index)) => format!("/lines/{index}{}", line_field(code)),
            Some(Origin::Slot(index)) => match code {
                RefusalCode::UnknownUnit
                | RefusalCode::QuantityOutOfRange
                | RefusalCode::NotAccompanied
                | RefusalCode::ClaimRequired => unit_pointer(self.places.hold.lines[line].unit_id()),
                _ => format!("/slots/{index}"),
            },
            None => String::new(),
        }
    }
}

/// The JSON pointer of a unit of a bundle (RFC 6901).
fn unit_pointer(unit: &str) -> String {
    format!("/units/{}", body::pointer_segment(unit))
}

/// Checks the request, and finds the museums, slots and units that it names.
pub(super) async fn read(call: &Call, request: NewOrderRequest) -> Result<WantedOrder, Problem> {
    let channel: Channel = request.channel.into();
    channels::check(call, channel)?;
    if !request.pax.is_empty() {
        call.needs_for("The persons in `pax`", RULES_V4)?;
        if request.pax.keys().any(|unit| !request.units.contains_key(unit)) {
            return Err(body::invalid_field(
                "/pax",
                "name only `units` of the bundle here; a line has its own `pax`",
            ));
        }
    }
    let mut legs = match &request.bundle {
        Some(bundle) => {
            if !request.lines.is_empty() || request.venue.is_some() {
                return Err(body::invalid_field(
                    "/lines",
                    "an order has either a bundle or lines; remove one of them",
                ));
            }
            bundle_legs(call, bundle, &request, channel).await?
        }
        None => {
            if !request.units.is_empty() || !request.slots.is_empty() {
                return Err(body::invalid_field(
                    "/bundle",
                    "`units` and `slots` belong to a bundle; name it, or use `lines`",
                ));
            }
            match (request.lines.is_empty(), request.goods.is_empty()) {
                (true, true) => return Err(nothing_ordered()),
                (true, false) => vec![leg_without_places(call, request.venue.as_deref(), channel)?],
                (false, _) => line_legs(call, request.venue.as_deref(), request.lines, channel)?,
            }
        }
    };
    let lines = legs.iter().map(|leg| leg.places.hold.lines.len()).sum();
    if !request.goods.is_empty() {
        must_leave_numbers_for_goods(lines)?;
    }
    if let Some(home) = legs.first_mut() {
        home.places.extras = goods::extras(call, &home.venue, request.goods, lines > 0).await?;
    }
    if !channels::is_permitted(call, channel) {
        let venues: Vec<&VenueInfo> = legs.iter().map(|leg| &leg.venue).collect();
        let counted = channels::of_unproven_kiosk(call, venues).await?;
        legs.iter_mut().for_each(|leg| leg.places.hold.channel = counted);
    }
    let currency = currency_of(call, &legs).await?;
    let max_total = match request.max_total {
        Some(max) if max.currency != currency => {
            let detail = format!("the order is in {currency}");
            return Err(body::invalid_field("/max_total/currency", detail));
        }
        max => max.map(|max| max.amount),
    };
    let mut fingerprint = Fingerprint::of("order");
    fingerprint.number(channel as u64).number(legs.len() as u64);
    // With another `max_total` the request can have another result.
    if let Some(max) = max_total {
        fingerprint.text("max_total").number(max as u64);
    }
    for leg in &legs {
        fingerprint.number(u64::from(leg.venue.number.0));
        fingerprint.text(leg.places.bundle.as_deref().unwrap_or_default());
        leg.places
            .hold
            .lines
            .iter()
            .for_each(|line| fingerprint_line(&mut fingerprint, line));
        goods::fingerprint_goods(&mut fingerprint, leg.places.extras.as_deref());
    }
    Ok(WantedOrder {
        legs,
        max_total,
        contact: contact(call, request.contact)?,
        fingerprint: fingerprint.hash64(),
    })
}

pub(super) fn nothing_ordered() -> Problem {
    let detail = "An order needs a `bundle`, or at least one line.";
    Problem::new(Code::InvalidBody, detail).issue("/lines", "at least one line")
}

/// Refuses an order with goods that would have this many slot lines. The slot lines of all museums are numbered from 0,
/// and must not reach the numbers of the goods.
pub(super) fn must_leave_numbers_for_goods(lines: usize) -> Result<(), Problem> {
    if lines <= usize::from(FIRST_LINE) {
        return Ok(());
    }
    let detail = format!("An order with goods has at most {FIRST_LINE} other lines. Order the goods separately.");
    Err(Problem::new(Code::TooLarge, detail).issue("/lines", "too many lines"))
}

/// The only leg of an order that has nothing but goods.
fn leg_without_places(call: &Call, venue: Option<&str>, channel: Channel) -> Result<WantedLeg, Problem> {
    let venue = venue.ok_or_else(|| body::invalid_field("/venue", "name the venue that sells the goods"))?;
    Ok(WantedLeg {
        venue: call.venue(venue, "/venue")?,
        origins: Vec::new(),
        places: LegPlaces {
            hold: HoldRequest {
                secret: call.state.random.next_u64(),
                channel,
                lines: Vec::new(),
            },
            extras: None,
            bundle: None,
        },
    })
}

async fn bundle_legs(
    call: &Call,
    id: &str,
    request: &NewOrderRequest,
    channel: Channel,
) -> Result<Vec<WantedLeg>, Problem> {
    let state = &call.state;
    let index = state
        .bundles
        .with(id, &*state.backend, &state.catalogue, call.deadline)
        .await;
    let unknown = |detail: String| Problem::new(Code::UnknownBundle, detail).issue("/bundle", "no such bundle");
    let bundle = match index.bundles.get(id) {
        None if !index.is_complete => {
            return Err(unavailable(
                "This bundle may be one of a museum whose catalogue cannot be read now. Try again in a second.",
            ));
        }
        None => {
            return Err(unknown(format!(
                "There is no bundle `{id}`. GET /v1/bundles lists all bundles."
            )));
        }
        Some(bundle) => bundle,
    };
    if request.slots.len() != bundle.legs.len() {
        let venues: Vec<&str> = bundle.legs.iter().map(|(venue, _)| venue.as_str()).collect();
        let detail = format!(
            "the bundle needs a slot for each museum, in this order: {}",
            venues.join(", ")
        );
        return Err(body::invalid_field("/slots", detail));
    }
    if request.units.values().all(|quantity| *quantity == 0) {
        let units: Vec<&str> = bundle.units.iter().map(|unit| unit.slug.as_str()).collect();
        return Err(body::invalid_field(
            "/units",
            format!("name at least one of: {}", units.join(", ")),
        ));
    }
    let is_known = |unit: &String| bundle.units.iter().any(|known| known.slug == *unit);
    if let Some(unknown) = request.units.keys().find(|unit| !is_known(unit)) {
        let detail = format!("The bundle `{id}` has no unit `{unknown}`. GET /v1/bundles lists its units.");
        return Err(Problem::new(Code::UnknownUnit, detail).issue(unit_pointer(unknown), "no such unit"));
    }
    let mut legs: Vec<WantedLeg> = Vec::with_capacity(bundle.legs.len());
    let mut visits = Vec::with_capacity(bundle.legs.len());
    for (n, ((venue, _), slot)) in bundle.legs.iter().zip(&request.slots).enumerate() {
        let at = format!("/slots/{n}");
        let slot: SlotRef = slot
            .parse()
            .map_err(|error| body::invalid_field(&at, format!("{error}")))?;
        let chosen = request.units.iter().filter(|(_, quantity)| **quantity > 0);
        let lines: Vec<LineRequest> = chosen
            .map(|(unit, quantity)| LineRequest {
                slot: slot.clone(),
                unit: Choice {
                    pax: request.pax.get(unit).copied(),
                    amount: None,
                }
                .of_unit(unit, None),
                quantity: *quantity,
                claim: None,
            })
            .collect();
        let (venue, origins) = (call.venue(venue, &at)?, vec![Origin::Slot(n); lines.len()]);
        visits.push((venue.number, slot.start));
        // An order has one leg for each museum, also for several of its products.
        if let Some(leg) = legs.iter_mut().find(|leg| leg.venue.number == venue.number) {
            leg.origins.extend(origins);
            leg.places.hold.lines.extend(lines);
            continue;
        }
        legs.push(WantedLeg {
            venue,
            origins,
            places: LegPlaces {
                hold: HoldRequest {
                    secret: call.state.random.next_u64(),
                    channel,
                    lines,
                },
                extras: None,
                bundle: Some(id.to_owned()),
            },
        });
    }
    bundle_dates::check(call, bundle, &visits, |n| format!("/slots/{n}")).await?;
    Ok(legs)
}

/// One leg for each venue, in the order in which the lines name them.
fn line_legs(
    call: &Call,
    default: Option<&str>,
    lines: Vec<OrderLine>,
    channel: Channel,
) -> Result<Vec<WantedLeg>, Problem> {
    let mut venues: Vec<(VenueInfo, Vec<Origin>)> = Vec::new();
    let mut hold_lines = Vec::with_capacity(lines.len());
    let mut leg_of_line = Vec::with_capacity(lines.len());
    for (n, line) in lines.into_iter().enumerate() {
        let at = format!("/lines/{n}");
        let slug = line.venue.as_deref().or(default).ok_or_else(|| {
            body::invalid_field(
                format!("{at}/venue"),
                "the line names no venue, and the order has no `venue`",
            )
        })?;
        let venue = call.venue(slug, &format!("{at}/venue"))?;
        let leg = match venues.iter().position(|(known, _)| known.number == venue.number) {
            Some(leg) => leg,
            None if venues.len() == MAX_LEGS => {
                let detail = format!("An order has at most {MAX_LEGS} museums. Place several orders.");
                return Err(Problem::new(Code::TooLarge, detail).issue(format!("{at}/venue"), "one museum too many"));
            }
            None => {
                venues.push((venue, Vec::new()));
                venues.len() - 1
            }
        };
        venues[leg].1.push(Origin::Line(n));
        must_fit_into_a_booking(venues[leg].1.len())?;
        leg_of_line.push(leg);
        hold_lines.push(HoldLine::new(
            line.slot,
            line.unit,
            line.quantity,
            line.pax,
            line.amount,
            line.claim,
        ));
    }
    let mut legs: Vec<WantedLeg> = venues
        .into_iter()
        .map(|(venue, origins)| WantedLeg {
            venue,
            origins,
            places: LegPlaces {
                hold: HoldRequest {
                    secret: call.state.random.next_u64(),
                    channel,
                    lines: Vec::new(),
                },
                extras: None,
                bundle: None,
            },
        })
        .collect();
    for (line, leg) in parse_lines(call, hold_lines)?.into_iter().zip(leg_of_line) {
        legs[leg].places.hold.lines.push(line);
    }
    Ok(legs)
}

/// The currency of all legs. An order has only one, because a payment has only one.
async fn currency_of(call: &Call, legs: &[WantedLeg]) -> Result<String, Problem> {
    let mut currency: Option<String> = None;
    for leg in legs {
        let catalogue = call.catalogue(&leg.venue).await?;
        let catalogue = catalogue.ok_or_else(|| {
            let detail = format!("The venue `{}` has no catalogue yet.", leg.venue.slug);
            Problem::new(Code::UnknownVenue, detail)
        })?;
        let found = &catalogue.definition.currency;
        match &currency {
            None => currency = Some(found.clone()),
            Some(currency) if currency == found => {}
            Some(currency) => {
                let detail = format!(
                    "`{}` sells in {found}, but the order is in {currency}. Place an order for each currency.",
                    leg.venue.slug
                );
                let pointer = leg.pointer(RefusalCode::OrderState, 0);
                return Err(Problem::new(Code::OrderState, detail).issue(pointer, "another currency"));
            }
        }
    }
    Ok(currency.unwrap_or_default())
}

/// Encrypts the buyer's contact. The contact is not part of the request's fingerprint, because the log keeps
/// fingerprints: somebody who guesses an address could check the guess, even after the contact was erased.
fn contact(call: &Call, contact: Option<ContactRequest>) -> Result<Option<Contact>, Problem> {
    let seal = |contact: ContactRequest| {
        let language = contact.language.unwrap_or_default();
        call.state.contacts.seal(&contact.email, &language)
    };
    contact.map(seal).transpose()
}
