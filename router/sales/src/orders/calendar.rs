//! An order as a calendar file. The shop's download is this file.

use std::sync::Arc;

use axum::response::Response;
use futures::future::try_join_all;
use rotunda_booking::calendar_entries::CalendarEntry;
use rotunda_booking::orders::LegRecord;
use rotunda_booking::query::{Answer, Query};
use rotunda_front::call::{Call, PathParams, no_store, unavailable};
use rotunda_front::catalogue_cache::CachedCatalogue;
use rotunda_front::language::Localizer;
use rotunda_front::problem::{Code, Problem};
use rotunda_languages::calendar::Calendar;

use super::{find, now, view};
use crate::bookings::calendar::{entries, file, instant, visits};

/// Get an order as a calendar file.
///
/// An iCalendar file (RFC 5545) with one entry for each slot at each museum, under the same `UID` as in the order's
/// mail. A visit keeps its `UID` when it is moved, and stays in the file when it is cancelled or dropped. The file has
/// the order's reference, but not its id. For an order that never had tickets the response is 409.
#[utoipa::path(
    get, path = "/v1/orders/{order}/calendar.ics", tag = "orders",
    params(
        ("order" = String, Path, description = "Order id. Staff may also use the reference"),
        ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have an order with the same reference"),
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages of the names"),
    ),
    responses((status = 200, body = String, content_type = "text/calendar")),
)]
pub(crate) async fn get(call: Call, PathParams(order): PathParams<String>) -> Result<Response, Problem> {
    let [venue] = call.parameters(["venue"])?;
    let order = find(&call, &order, venue.as_deref()).await?;
    let legs = match view::has_tickets(&order) {
        true => try_join_all(order.order.legs.iter().map(|leg| read_leg(&call, leg))).await?,
        false => Vec::new(),
    };
    let (mut localizer, mut all) = (Localizer::of(&call.headers), Vec::new());
    for (leg, (catalogue, entries)) in legs.iter().enumerate() {
        all.extend(visits(leg, entries, &catalogue.definition, &mut localizer));
    }
    if all.is_empty() {
        let detail = "Only an order with tickets has a calendar file. This one is not paid, or has only goods.";
        return Err(Problem::new(Code::NotConfirmed, detail).issue("{order}", "no tickets"));
    }
    let calendar = Calendar {
        reference: &order.reference,
        legs: legs.len(),
        sequence: order.order.state.changes(),
        stamp: instant(now(&call, &order)),
        visits: &all,
        message: None,
    };
    Ok(localizer.add_headers(no_store(file(&call, &calendar))))
}

/// Without the check of the token's venues: a caller who may see the order may see all its bookings.
async fn read_leg(call: &Call, leg: &LegRecord) -> Result<(Arc<CachedCatalogue>, Vec<CalendarEntry>), Problem> {
    let missing = || unavailable("A museum of the order does not have its booking yet. Try again.");
    let venue = call.shard_map()?.venue_no(leg.venue).cloned();
    let (venue, booking) = venue.zip(leg.booking).ok_or_else(missing)?;
    let query = Query::BookingRevision { booking };
    let answered = call.query_authorized(&query, venue.shard).await?;
    match (answered.answer, call.catalogue(&venue).await?) {
        (Answer::BookingRevision { booking, .. }, Some(catalogue)) => {
            Ok((catalogue, entries(call, &booking, venue.shard).await?))
        }
        _ => Err(missing()),
    }
}
