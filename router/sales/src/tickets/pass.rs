//! A pass as `GET /v1/tickets/{ticket}` returns it.

use rotunda_booking::passes::PassRecord;
use rotunda_booking::ticket_key;
use rotunda_front::call::Call;
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::{VenueClock, unknown_zone};
use rotunda_protocol::shard_map::VenueInfo;
use serde::Serialize;
use utoipa::ToSchema;

use super::{TicketDetails, Window};
use crate::catalogue::venues::venue_catalogue;
use crate::passes::Pass;
use crate::views::{AsOf, ticket_status};

/// A venue that admits a pass.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PassVenue<'a> {
    /// Venue id.
    venue: &'a str,
    /// Day of the first entry there, if there was one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = Date)]
    first_entry: Option<String>,
}

/// Whom a pass admits, and to which products, as it was sold.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PassLimits<'a> {
    /// Ids of the products to which it admits; empty for all.
    products: &'a [String],
    /// Whether staff check a proof.
    id_required: bool,
    /// The number of people whom one scan admits together.
    pax: u32,
}

/// The window has the days of the pass or, before it begins, those on which it can begin, in the issuer's time zone.
pub(super) async fn details<'a>(
    call: &Call,
    issuer: &'a VenueInfo,
    record: &'a PassRecord,
    payload: Option<&[u8]>,
    as_of: AsOf,
) -> Result<TicketDetails<'a>, Problem> {
    let (catalogue, map) = (venue_catalogue(call, &issuer.slug).await?, call.shard_map()?);
    let clock = VenueClock::of(&catalogue.definition).ok_or_else(|| unknown_zone(&issuer.slug))?;
    let validity = record.pass.validity;
    let (first, last) = validity.span().unwrap_or((validity.sold_on, validity.use_by));
    let [from, until] = [first, last.plus_days(1)].map(|day| {
        let midnight = clock.midnight(day).unwrap_or_default();
        midnight.to_rfc3339(clock.offset_minutes(midnight).unwrap_or_default())
    });
    let venues = record.terms.venues.iter().map(|venue| {
        let number = map.venue(venue).map(|known| known.number);
        let entry = record.entries.iter().find(|entry| Some(entry.venue) == number);
        let first_entry = entry.and_then(|entry| entry.day).map(|day| day.to_string());
        PassVenue { venue, first_entry }
    });
    Ok(TicketDetails {
        id: record.pass.id.to_string(),
        venue: &issuer.slug,
        serial: record.pass.serial,
        unit: &record.good,
        slot: None,
        status: ticket_status(record.pass.status),
        pass: Some(Pass::new(&record.good, &record.name, &record.pass)),
        venues: venues.collect(),
        limits: Some(PassLimits {
            products: &record.terms.products,
            id_required: record.terms.id_required,
            pax: record.terms.pax,
        }),
        window: Window { from, until },
        re_entry: false,
        scans: Vec::new(),
        qr: payload.map(ticket_key::to_text),
        as_of,
    })
}
