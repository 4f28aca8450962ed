//! Passes and undated tickets in the routes of tickets and gates. They have no routes of their own.
//! [`rotunda_booking::passes`] says what the issuer decides, and what the gate's venue.

pub(crate) mod gate_bundle;
pub(crate) mod scans;

use rotunda_booking::catalogue::PassEntries;
use rotunda_booking::ids::TicketId;
use rotunda_booking::passes::{FIRST_NUMBER, PassView, may_be_pass};
use rotunda_front::call::Call;
use rotunda_front::language::Localizer;
use rotunda_protocol::shard_map::{ShardMap, VenueInfo};
use rotunda_protocol::version::RULES_V4;
use serde::Serialize;
use utoipa::ToSchema;

/// The terms and days of a pass. Days are local to the venue of the gate.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Pass {
    /// Id of the good.
    #[schema(example = "three-days")]
    good: String,
    /// Name of the good.
    name: String,
    /// Number of its line in the booking or order.
    line: u16,
    /// Number of consecutive days on which it admits.
    days: u32,
    /// `once_per_venue`, or `once_per_day` at each venue.
    entries: &'static str,
    /// Last day for the first entry.
    #[schema(format = Date)]
    use_by: String,
    /// Whether it has admitted a visitor.
    used: bool,
    /// Its first day, once it has begun.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = Date)]
    first_day: Option<String>,
    /// Its last day, once it has begun.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = Date)]
    last_day: Option<String>,
}

impl Pass {
    pub(crate) fn new(good: &str, name: &str, PassView { id, validity, .. }: &PassView) -> Self {
        let entries = match validity.once_per_day {
            true => PassEntries::OncePerDay,
            false => PassEntries::OncePerVenue,
        };
        Self {
            good: good.to_owned(),
            name: name.to_owned(),
            line: id.number.saturating_sub(FIRST_NUMBER),
            days: validity.days,
            entries: entries.as_str(),
            use_by: validity.use_by.to_string(),
            used: validity.first_entry.is_some(),
            first_day: validity.span().map(|(first, _)| first.to_string()),
            last_day: validity.span().map(|(_, last)| last.to_string()),
        }
    }
}

/// Whether a pass of `issuer` may name `venue`: it is the same venue, or one of the same network.
#[must_use]
pub fn may_admit(issuer: &VenueInfo, venue: &VenueInfo) -> bool {
    issuer.number == venue.number || (issuer.network.is_some() && issuer.network == venue.network)
}

/// The ticket's venue, if the ticket may be a pass for `venue`.
pub(crate) fn issuer_of<'a>(map: &'a ShardMap, venue: &VenueInfo, ticket: TicketId) -> Option<&'a VenueInfo> {
    if !may_be_pass(ticket) || map.cluster_version() < RULES_V4 {
        return None;
    }
    map.venue_no(ticket.venue).filter(|issuer| may_admit(issuer, venue))
}

/// The name of a good in the caller's language; `None` if the good is gone, or the catalogue cannot be read.
async fn present_name(call: &Call, issuer: &VenueInfo, good: &str) -> Option<String> {
    let catalogue = call.catalogue(issuer).await.ok()??;
    let (venue, mut localizer) = (&catalogue.definition, Localizer::of(&call.headers));
    let good = venue.good(good)?;
    Some(localizer.name(&venue.language, &good.name, &good.texts).to_owned())
}
