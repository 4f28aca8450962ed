//! The request bodies about subscriptions, and their validation. The types have no `Debug`, because they contain an
//! e-mail address, and a URL may contain a secret.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::EventKind;
use rotunda_booking::relay::Sealed;
use rotunda_front::body::invalid_field;
use rotunda_front::call::Call;
use rotunda_front::problem::{Code, Problem};
use rotunda_front::{auth, contacts};
use rotunda_protocol::shard_map::VenueInfo;
use serde::{Deserialize, Deserializer};
use utoipa::ToSchema;

use crate::events::{FeedEventType, kind_named};
use crate::relay::RelayState;

/// Maximum length of a description, in characters.
const MAX_DESCRIPTION: usize = 500;

/// How long the old secret signs too, unless the request says otherwise: a day.
const DEFAULT_OVERLAP_MINUTES: u32 = 24 * 60;

/// Maximum overlap: 30 days.
const MAX_OVERLAP_MINUTES: u32 = 30 * 24 * 60;

/// A subscription to make.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Subscribe {
    /// The receiver: https:// and a public address, unless the operator allows another (`webhook_allow`).
    #[schema(example = "https://accounting.example.org/rotunda")]
    pub(super) url: String,
    /// The types of events. Default, and if empty: all, including those of later releases.
    #[schema(value_type = Option<Vec<FeedEventType>>)]
    pub(super) types: Option<Vec<String>>,
    /// Ids of the venues. Default, and if empty: all that the token is valid for. For a token that is not limited to
    /// venues, that includes those that are imported later.
    pub(super) venues: Option<Vec<String>>,
    /// The museum network that owns the subscription; its managers can change it. Default: that of the token. A
    /// subscription without a network belongs to the operator of the cluster.
    #[schema(example = "meridian")]
    pub(super) network: Option<String>,
    /// A note for staff.
    #[schema(max_length = 500)]
    pub(super) description: Option<String>,
    /// E-mail address that is notified if a relay disables the subscription. It is stored encrypted.
    #[schema(example = "it@museum.example")]
    pub(super) notify: Option<String>,
}

/// The fields of a subscription to change.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EditSubscription {
    /// The receiver. Undelivered events go to the new one.
    pub(super) url: Option<String>,
    /// The types of events; empty for all.
    #[schema(value_type = Option<Vec<FeedEventType>>)]
    pub(super) types: Option<Vec<String>>,
    /// A note for staff.
    #[schema(max_length = 500)]
    pub(super) description: Option<String>,
    /// E-mail address that is notified if a relay disables the subscription. Null removes it.
    #[serde(default, deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub(super) notify: Option<Option<String>>,
    /// Whether the subscription gets webhooks.
    pub(super) enabled: Option<bool>,
}

/// Distinguishes `null` from a missing field.
fn present<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Option<String>>, D::Error> {
    Option::deserialize(deserializer).map(Some)
}

/// How to replace a secret.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RotateSecret {
    /// How long the old secret signs too. Default: 1440, a day. Use 0 if the old secret has leaked.
    #[schema(maximum = 43200)]
    overlap_minutes: Option<u32>,
}

impl RotateSecret {
    pub(super) fn overlap_minutes(&self) -> Result<u32, Problem> {
        match self.overlap_minutes.unwrap_or(DEFAULT_OVERLAP_MINUTES) {
            minutes @ 0..=MAX_OVERLAP_MINUTES => Ok(minutes),
            _ => Err(invalid_field(
                "/overlap_minutes",
                format!("write at most {MAX_OVERLAP_MINUTES}, which is 30 days"),
            )),
        }
    }
}

/// The normalised URL. A name may still resolve to a private address; relays check that before each connection.
pub(super) fn url(call: &Call, text: &str) -> Result<String, Problem> {
    let checked = call.feature::<RelayState>()?.webhook_policy.check_url(text);
    let endpoint = checked.map_err(|error| invalid_field("/url", error.to_string()))?;
    Ok(endpoint.as_str().to_owned())
}

pub(super) fn description(text: &str) -> Result<String, Problem> {
    let text = text.trim();
    if text.chars().count() > MAX_DESCRIPTION || text.contains(char::is_control) {
        let detail = format!("write one line of at most {MAX_DESCRIPTION} characters");
        return Err(invalid_field("/description", detail));
    }
    Ok(text.to_owned())
}

/// The kinds with these names, each once and in the order of [`EventKind::ALL`].
pub(super) fn kinds(names: &[String]) -> Result<Vec<EventKind>, Problem> {
    let mut kinds = Vec::new();
    for (index, name) in names.iter().enumerate() {
        kinds.push(kind_named(name).map_err(|detail| invalid_field(format!("/types/{index}"), detail))?);
    }
    kinds.sort_by_key(|kind| *kind as u8);
    kinds.dedup();
    Ok(kinds)
}

/// The encrypted address. An empty text means none, as an empty field of a form does.
pub(super) fn notify(call: &Call, address: Option<&str>) -> Result<Option<Sealed>, Problem> {
    let Some(address) = address.filter(|address| !address.trim().is_empty()) else {
        return Ok(None);
    };
    let address = contacts::parse_address(address).map_err(|detail| invalid_field("/notify", detail))?;
    super::seal(call, address).map(Some)
}

/// The network and the venues of a new subscription, within those of the caller's token.
pub(super) fn coverage(
    call: &Call,
    network: Option<String>,
    slugs: &[String],
) -> Result<(Option<String>, Vec<VenueNo>), Problem> {
    let map = call.shard_map()?;
    let holder = call.caller.holder();
    let is_limited = holder.is_some_and(|holder| !holder.has_all_venues());
    if let Some(network) = &network {
        auth::authorize_for(&call.caller, Some(network))?;
        if !map.networks().contains(network.as_str()) {
            let detail = "no imported catalogue has this network; write the `network.id` of its catalogue";
            return Err(invalid_field("/network", detail));
        }
    }
    let mut network = network.or_else(|| holder?.network.as_deref().map(str::to_owned));
    let is_in_network = |venue: &VenueInfo| network.is_none() || venue.network.as_deref() == network.as_deref();
    let mut venues = Vec::new();
    for (index, slug) in slugs.iter().enumerate() {
        let pointer = format!("/venues/{index}");
        let venue = call.venue(slug.trim(), &pointer)?;
        call.authorize_at(venue.number)?;
        if !is_in_network(&venue) {
            return Err(invalid_field(
                pointer,
                "the venue belongs to another network; remove it",
            ));
        }
        venues.push(venue);
    }
    if is_limited && venues.is_empty() {
        let is_ours = |venue: &&VenueInfo| call.is_allowed_at(venue) && is_in_network(venue);
        venues.extend(map.venues().iter().filter(is_ours).cloned());
        // An empty list would mean all venues.
        if venues.is_empty() {
            return Err(Problem::new(
                Code::UnknownVenue,
                "None of the venues that the token is valid for exists. Import their catalogue first.",
            ));
        }
    }
    // A token in a router's settings may name venues without their network.
    if is_limited && network.is_none() && venues.windows(2).all(|pair| pair[0].network == pair[1].network) {
        network = venues
            .first()
            .and_then(|venue| venue.network.as_deref().map(str::to_owned));
    }
    let mut numbers: Vec<VenueNo> = venues.iter().map(|venue| venue.number).collect();
    numbers.sort_unstable();
    numbers.dedup();
    Ok((network, numbers))
}
