//! Tickets: their state and their QR codes. A ticket's id contains a secret: anyone who knows it may read the ticket.

mod pass;
mod qr;

use axum::body::Body;
use axum::response::Response;
use http::HeaderValue;
use http::header::CONTENT_TYPE;
use rotunda_booking::outcome::TicketStatus;
use rotunda_booking::passes::{PassAnswer, PassQuery};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::ticket_key;
use rotunda_front::access;
use rotunda_front::backend::Answered;
use rotunda_front::call::{Call, PathParams, query_json, query_response};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_protocol::shard_map::VenueInfo;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use self::pass::{PassLimits, PassVenue};
use self::qr::QrImageError;
use crate::gates::admissions::Admission;
use crate::passes::{Pass, issuer_of};
use crate::views::{AsOf, TicketStatusName, ticket_status};

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::SEE_TICKET, routes!(get)) // GET /v1/tickets/{ticket}
        .route(access::SEE_TICKET, routes!(svg)) // GET /v1/tickets/{ticket}/qr.svg
        .route(access::SEE_TICKET, routes!(png)) // GET /v1/tickets/{ticket}/qr.png
}

/// A ticket with its scans.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TicketDetails<'a> {
    /// Ticket id. It contains a secret: anyone who knows it may read the ticket and be admitted with it.
    id: String,
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    venue: &'a str,
    /// Serial number within the venue, from 1.
    serial: u64,
    /// Unit id; for a pass, the id of its good.
    #[schema(example = "adult")]
    unit: &'a str,
    /// Slot id. Missing for a pass.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "general@2027-01-15T10:00+00:00", nullable = false)]
    slot: Option<String>,
    status: TicketStatusName,
    /// Only for a pass.
    #[serde(skip_serializing_if = "Option::is_none")]
    pass: Option<Pass>,
    /// Only for a pass: the venues that admit it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    venues: Vec<PassVenue<'a>>,
    /// Only for a pass.
    #[serde(skip_serializing_if = "Option::is_none")]
    limits: Option<PassLimits<'a>>,
    window: Window,
    /// Whether the visitor may leave and come back.
    re_entry: bool,
    /// Scans, in the order in which they were evaluated. Empty for a pass: its scans are stored at each of its venues.
    scans: Vec<Admission>,
    /// Text of the QR code, signed with the venue's newest key. Missing for a void ticket.
    #[serde(skip_serializing_if = "Option::is_none")]
    qr: Option<String>,
    as_of: AsOf,
}

/// The time in which a ticket admits a visitor.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Window {
    /// When the ticket begins to admit.
    #[schema(format = DateTime)]
    from: String,
    /// When the ticket ceases to admit.
    #[schema(format = DateTime)]
    until: String,
}

/// Get a ticket.
#[utoipa::path(
    get, path = "/v1/tickets/{ticket}", tag = "tickets",
    params(
        ("ticket" = String, Path, description = "Ticket id, from a confirmed booking"),
        ("Rotunda-Commit" = Option<String>, Header, description = "Commit token of an earlier response. This response shows at least that state"),
    ),
    responses((status = 200, body = TicketDetails)),
)]
pub(crate) async fn get(call: Call, PathParams(ticket): PathParams<String>) -> Result<Response, Problem> {
    let (venue, Answered { shard, index, answer }) = query_ticket(&call, &ticket).await?;
    let scans = match answer {
        Answer::Ticket(scans) => scans,
        Answer::Pass(PassAnswer::Pass { record, payload, time }) => {
            let as_of = AsOf::new(shard, index, Some(time));
            let body = pass::details(&call, &venue, &record, payload.as_deref(), as_of).await?;
            return Ok(query_json(shard, index, &body));
        }
        _ => return Err(unknown_ticket()),
    };
    let offset = scans.ticket.slot.offset_minutes;
    let body = TicketDetails {
        id: scans.ticket.id.to_string(),
        venue: &scans.venue,
        serial: scans.ticket.serial,
        unit: &scans.ticket.unit,
        slot: Some(scans.ticket.slot.to_text()),
        pass: None,
        venues: Vec::new(),
        limits: None,
        status: ticket_status(scans.ticket.status),
        window: Window {
            from: scans.from.to_rfc3339(offset),
            until: scans.until.to_rfc3339(offset),
        },
        re_entry: scans.re_entry,
        scans: scans
            .scans
            .iter()
            .map(|scan| Admission::of(scan).without_admits())
            .collect(),
        qr: scans.payload.as_deref().map(ticket_key::to_text),
        as_of: AsOf::new(shard, index, Some(scans.time)),
    };
    Ok(query_json(shard, index, &body))
}

/// Get a ticket's QR code as SVG.
///
/// The code has error correction level M and a quiet zone of four modules. For a void ticket the response is 410.
#[utoipa::path(
    get, path = "/v1/tickets/{ticket}/qr.svg", tag = "tickets",
    params(("ticket" = String, Path, description = "Ticket id, from a confirmed booking")),
    responses((status = 200, body = String, content_type = "image/svg+xml")),
)]
pub(crate) async fn svg(call: Call, PathParams(ticket): PathParams<String>) -> Result<Response, Problem> {
    qr_image(&call, &ticket, "image/svg+xml", |text| {
        qr::svg(text).map(String::into_bytes)
    })
    .await
}

/// Get a ticket's QR code as PNG.
///
/// The same code as in the SVG, with eight pixels per module.
#[utoipa::path(
    get, path = "/v1/tickets/{ticket}/qr.png", tag = "tickets",
    params(("ticket" = String, Path, description = "Ticket id, from a confirmed booking")),
    responses((status = 200, body = [u8], content_type = "image/png")),
)]
pub(crate) async fn png(call: Call, PathParams(ticket): PathParams<String>) -> Result<Response, Problem> {
    qr_image(&call, &ticket, "image/png", qr::png).await
}

async fn qr_image(
    call: &Call,
    ticket: &str,
    content_type: &'static str,
    draw: impl FnOnce(&str) -> Result<Vec<u8>, QrImageError>,
) -> Result<Response, Problem> {
    let (_, Answered { shard, index, answer }) = query_ticket(call, ticket).await?;
    let (status, payload) = match answer {
        Answer::Ticket(scans) => (scans.ticket.status, scans.payload),
        Answer::Pass(PassAnswer::Pass { record, payload, .. }) => (record.pass.status, payload),
        _ => return Err(unknown_ticket()),
    };
    if status == TicketStatus::Void {
        return Err(Problem::new(
            Code::TicketVoid,
            "The ticket was cancelled or exchanged, and admits nobody.",
        )
        .issue("{ticket}", "void"));
    }
    let Some(payload) = &payload else {
        return Err(Problem::new(
            Code::NoTicketKey,
            "The venue has no key to sign its tickets with.",
        ));
    };
    let qr_image = draw(&ticket_key::to_text(payload)).map_err(|error| {
        tracing::error!(%error, "cannot create the QR code of a ticket");
        Problem::new(Code::Internal, "The ticket's QR code cannot be created.")
    })?;
    let mut response = Response::new(Body::from(qr_image));
    let content_type = HeaderValue::from_static(content_type);
    response.headers_mut().insert(CONTENT_TYPE, content_type);
    Ok(query_response(shard, index, response))
}

/// Reads a ticket or a pass from the venue that sold it.
async fn query_ticket(call: &Call, ticket: &str) -> Result<(VenueInfo, Answered), Problem> {
    call.parameters([])?;
    let (id, venue) = call.ticket(ticket)?;
    let mut answered = call.query(&Query::Ticket { ticket: id }, venue.shard).await?;
    if matches!(answered.answer, Answer::NotFound) && issuer_of(&*call.shard_map()?, &venue, id).is_some() {
        let query = PassQuery::Pass(id);
        answered = call.query(&Query::Pass { venue: id.venue, query }, venue.shard).await?;
    }
    Ok((venue, answered))
}

fn unknown_ticket() -> Problem {
    Problem::new(Code::UnknownTicket, "No ticket has this id.").issue("{ticket}", "no such ticket")
}
