//! A booking as a calendar file, for apps and shops that have their own pages and mail. The file of an order
//! is made of the same parts.

use axum::body::Body;
use axum::response::Response;
use http::HeaderValue;
use http::header::{ACCEPT_LANGUAGE, CONTENT_DISPOSITION, CONTENT_TYPE};
use rotunda_booking::calendar_entries::CalendarEntry;
use rotunda_booking::catalogue::{ProductKind, VenueDefinition};
use rotunda_booking::outcome::BookingView;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;
use rotunda_front::call::{Call, PathParams, no_store, query_response};
use rotunda_front::language::Localizer;
use rotunda_front::problem::{Code, Problem};
use rotunda_languages::Language;
use rotunda_languages::calendar::{Calendar, MEDIA_TYPE, Visit};
use rotunda_protocol::version::{RELAYS, RULES_V4};

/// Get a booking as a calendar file.
///
/// An iCalendar file (RFC 5545) with one entry for each slot. An entry keeps its `UID` when the booking is rebooked or
/// cancelled, and its `SEQUENCE` grows, so that a calendar replaces it. A visit that a rebooking has dropped stays in
/// the file as cancelled. The file has the booking's reference, but not
/// its id. For a booking that was never confirmed the response is 409.
#[utoipa::path(
    get, path = "/v1/bookings/{booking}/calendar.ics", tag = "bookings",
    params(
        ("booking" = String, Path, description = "Booking id"),
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages of the names"),
        ("Rotunda-Commit" = Option<String>, Header, description = "Commit token of an earlier response. This response shows at least that state"),
    ),
    responses((status = 200, body = String, content_type = "text/calendar")),
)]
pub(crate) async fn get(call: Call, PathParams(booking): PathParams<String>) -> Result<Response, Problem> {
    call.parameters([])?;
    call.needs(RELAYS)?;
    let (id, venue) = call.booking(&booking)?;
    let answered = call.query(&Query::BookingRevision { booking: id }, venue.shard).await?;
    let (Answer::BookingRevision { booking, revision }, Some(catalogue)) =
        (answered.answer, call.catalogue(&venue).await?)
    else {
        return Err(Problem::new(Code::UnknownBooking, "No booking has this id.").issue("{booking}", "no such booking"));
    };
    let Some(confirmed_at) = booking.confirmed_at else {
        let detail = "Only a booking with tickets has a calendar file. Confirm the hold first.";
        return Err(Problem::new(Code::NotConfirmed, detail).issue("{booking}", "not confirmed"));
    };
    if booking.lines.is_empty() {
        let detail = "Only a booking with tickets has a calendar file. This one has only goods.";
        return Err(Problem::new(Code::NotConfirmed, detail).issue("{booking}", "no tickets"));
    }
    let entries = entries(&call, &booking, venue.shard).await?;
    let mut localizer = Localizer::of(&call.headers);
    let calendar = Calendar {
        reference: &booking.reference,
        legs: 1,
        sequence: revision as usize,
        // Not the present time, so that the same state gives the same file.
        stamp: instant(booking.ended_at.unwrap_or(confirmed_at)),
        visits: &visits(0, &entries, &catalogue.definition, &mut localizer),
        message: None,
    };
    let response = query_response(answered.shard, answered.index, file(&call, &calendar));
    Ok(localizer.add_headers(no_store(response)))
}

/// The visits that a booking has or had. The caller has checked the token, and has read the `SEQUENCE` before, so that
/// old entries never get a new one.
pub(crate) async fn entries(call: &Call, booking: &BookingView, shard: u64) -> Result<Vec<CalendarEntry>, Problem> {
    if call.shard_map()?.cluster_version() >= RULES_V4 {
        let query = Query::CalendarEntries { booking: booking.id };
        if let Answer::CalendarEntries(entries) = call.query_authorized(&query, shard).await?.answer {
            return Ok(entries);
        }
    }
    Ok(CalendarEntry::of(booking))
}

/// The entries with the names and times of the catalogue.
pub(crate) fn visits<'a>(
    leg: usize,
    entries: &'a [CalendarEntry],
    venue: &'a VenueDefinition,
    localizer: &mut Localizer,
) -> Vec<Visit<'a>> {
    let museum = localizer.name(&venue.language, &venue.name, &venue.texts);
    let location = venue.storefront.address.as_deref().unwrap_or(localizer.city(venue));
    let visits = entries.iter().map(|entry| {
        let slot = &entry.slot;
        let product = venue.products.iter().find(|product| product.slug == slot.product);
        let local_start = instant(slot.start.plus_minutes(slot.offset_minutes.into()));
        Visit {
            leg,
            number: entry.number as usize,
            venue: &venue.slug,
            museum,
            product: product.map_or(&slot.product, |known| {
                localizer.name(&venue.language, &known.name, &known.texts)
            }),
            location,
            start: instant(slot.start),
            minutes: product
                .map(|known| i64::from(known.visit_minutes))
                .filter(|minutes| *minutes > 0),
            whole_day: product
                .is_some_and(|known| known.kind == ProductKind::Day)
                .then(|| jiff::tz::Offset::UTC.to_datetime(local_start).date()),
            is_cancelled: entry.is_cancelled,
        }
    });
    visits.collect()
}

/// The response with the file, in the caller's language.
pub(crate) fn file(call: &Call, calendar: &Calendar<'_>) -> Response {
    let accepted = call.headers.get(ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
    let mut response = Response::new(Body::from(
        calendar.write(Language::negotiate(accepted.unwrap_or_default())),
    ));
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
    headers.insert(
        CONTENT_DISPOSITION,
        HeaderValue::from_static("attachment; filename=\"visit.ics\""),
    );
    response
}

pub(crate) fn instant(time: Timestamp) -> jiff::Timestamp {
    jiff::Timestamp::from_millisecond(time.0).unwrap_or_default()
}
