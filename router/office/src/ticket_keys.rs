//! The keys that sign a venue's tickets. Everybody may read the public keys; managers and operators may add and retire
//! keys.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::ticket_key::TicketKeyView;
use rotunda_front::call::{Call, PathParams, ROTUNDA_COMMIT, commit_token, json, json_with_etag, unknown_venue};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_front::{access, body};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_sales::bookings::EmptyBody;
use rotunda_sales::views::AsOf;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::SEE_KEYS, routes!(list)) // GET /v1/venues/{venue}/ticket-keys
        .route(access::CHANGE_KEYS, routes!(rotate)) // POST /v1/admin/venues/{venue}/ticket-keys
        .route(access::CHANGE_KEYS, routes!(retire)) // POST /v1/admin/venues/{venue}/ticket-keys/{key}/retire
}

/// The ticket keys of a venue.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TicketKeys<'a> {
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    venue: &'a str,
    /// The keys, oldest first. The newest one signs.
    keys: Vec<TicketKey>,
    #[serde(skip_serializing_if = "Option::is_none")]
    as_of: Option<AsOf>,
}

/// A public key.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TicketKey {
    /// Number of the key within the venue, from 1. Each ticket's QR code contains the number of its key.
    key: u16,
    /// Signature algorithm.
    #[schema(example = "ed25519")]
    algorithm: &'static str,
    /// The public key, 32 bytes in hexadecimal.
    public: String,
    /// When the key was added.
    #[schema(format = DateTime)]
    created_at: String,
    /// When the key was retired. Offline gates no longer accept tickets that it signed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    retired_at: Option<String>,
}

/// List the keys that sign a venue's tickets.
///
/// The text of a QR code is `RT1:` followed by these bytes in Crockford base 32: key number (2 bytes), ticket id (20),
/// first and last minute in which the ticket admits, since 1970 (4 and 4), serial number (6), signature (64). Numbers
/// are big-endian. The Ed25519 signature is over the text `rotunda ticket 1`, a zero byte, and all bytes before the
/// signature.
///
/// In tickets that are issued from cluster version 6 on, the highest bit of the serial number's bytes is set. The first
/// two of these bytes are then a unit tag, which the gate bundle explains, and the other four the lowest 32 bits of the
/// serial number.
///
/// A ticket id consists of the venue's number (4 bytes), the booking's sequence number within the venue (6), the
/// ticket's number within the booking, from 0 (2), and a secret (8). Elsewhere in this API it is written as Crockford
/// base 32 of these 20 bytes. The alphabet is `0123456789ABCDEFGHJKMNPQRSTVWXYZ`, with five bits per character, highest
/// bits first.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/ticket-keys", tag = "tickets",
    responses(
        (status = 200, body = TicketKeys),
        (status = 304, description = "The response has not changed since the one with the entity tag in `If-None-Match`"),
    ),
)]
pub(crate) async fn list(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    call.parameters([])?;
    let venue = call.venue(&slug, "{venue}")?;
    let query = Query::TicketKeys { venue: venue.number };
    let answered = call.query(&query, venue.shard).await?;
    let Answer::TicketKeys(keys) = answered.answer else {
        return Err(unknown_venue(&slug, "{venue}"));
    };
    let mut tag = Fingerprint::of("ticket-keys");
    for key in &keys {
        let retired = key.retired_at.map_or(0, |at| at.0 as u64);
        tag.number(u64::from(key.key))
            .text(&hex::encode(key.public))
            .number(retired);
    }
    let (shard, index) = (answered.shard, answered.index);
    let as_of = AsOf::new(shard, index, None);
    let mut response = json_with_etag(
        &call,
        format!("\"{:016x}\"", tag.hash64()),
        &keys_json(&slug, &keys, Some(as_of)),
    );
    response
        .headers_mut()
        .insert(ROTUNDA_COMMIT, commit_token(shard, index));
    Ok(response)
}

/// Add a ticket key to a venue.
///
/// The router creates the key with the operating system's random number generator. New tickets are signed with it from
/// now on. Older keys stay valid until they are retired.
#[utoipa::path(
    post, path = "/v1/admin/venues/{venue}/ticket-keys", tag = "operator", request_body(content = Option<EmptyBody>),
    params(
        ("Idempotency-Key" = String, Header, description = "A new UUID for each request, and the same one for its retries"),
    ),
    responses((status = 200, body = TicketKeys)),
)]
pub(crate) async fn rotate(
    call: Call,
    PathParams(slug): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let key = Key::required(&call.headers, &call.caller)?;
    let EmptyBody {} = body::read_optional(&call.headers, &bytes)?;
    let venue = call.venue(&slug, "{venue}")?;
    let command = Command {
        key: Some(key.command(&call.caller, "rotate-ticket-key", venue.number)),
        // The request contains nothing but the venue, which is part of the idempotency key. The new key is random, so
        // it must not be part of the fingerprint.
        fingerprint: Fingerprint::of("rotate-ticket-key").hash64(),
        venue: venue.number,
        actor: None,
        operation: new_key(&call, false)?,
    };
    change_keys(&call, &venue, &command, &format!("/v1/admin/venues/{slug}/ticket-keys")).await
}

/// Retire a ticket key.
///
/// Offline gates no longer accept tickets that the key signed, once they have fetched a new bundle. Online gates still
/// accept them, because they check with the cluster. Tickets are from now on shown with a signature of the newest key.
/// A venue's only key cannot be retired.
#[utoipa::path(
    post, path = "/v1/admin/venues/{venue}/ticket-keys/{key}/retire", tag = "operator",
    request_body(content = Option<EmptyBody>),
    params(("key" = u16, Path, description = "Number of the key")),
    responses((status = 200, body = TicketKeys)),
)]
pub(crate) async fn retire(
    call: Call,
    PathParams((slug, key)): PathParams<(String, String)>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let EmptyBody {} = body::read_optional(&call.headers, &bytes)?;
    let venue = call.venue(&slug, "{venue}")?;
    let number: u16 = key.parse().map_err(|_| {
        Problem::new(Code::UnknownKey, "The venue has no such key. Keys are numbered from 1.")
            .issue("{key}", "no such key")
    })?;
    let command = Command {
        // Idempotent by content: retiring a retired key changes nothing.
        key: None,
        fingerprint: 0,
        venue: venue.number,
        actor: None,
        operation: Operation::RetireTicketKey { key: number },
    };
    let instance = format!("/v1/admin/venues/{slug}/ticket-keys/{number}/retire");
    change_keys(&call, &venue, &command, &instance).await
}

/// The operation that adds a new random key. With `first_only` it changes nothing if the venue already has a key.
pub(crate) fn new_key(call: &Call, first_only: bool) -> Result<Operation, Problem> {
    let seed = call.state.random.key_bytes().ok_or_else(|| {
        tracing::error!("the operating system returned no random bytes for a ticket key");
        Problem::new(
            Code::Internal,
            "The router cannot create a random key. Nothing was changed.",
        )
    })?;
    Ok(Operation::AddTicketKey { seed, first_only })
}

async fn change_keys(call: &Call, venue: &VenueInfo, command: &Command, instance: &str) -> Result<Response, Problem> {
    let applied = call.apply(command, instance, |_, _| "{key}".to_owned()).await?;
    call.state.ticket_keys.forget(venue.number);
    let Outcome::TicketKeys(keys) = &applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    Ok(applied.with_commit_headers(json(StatusCode::OK, &keys_json(&venue.slug, keys, None))))
}

fn keys_json<'a>(venue: &'a str, keys: &[TicketKeyView], as_of: Option<AsOf>) -> TicketKeys<'a> {
    let keys = keys.iter().map(|key| TicketKey {
        key: key.key,
        algorithm: "ed25519",
        public: hex::encode(key.public),
        created_at: key.created_at.to_rfc3339(0),
        retired_at: key.retired_at.map(|at| at.to_rfc3339(0)),
    });
    TicketKeys {
        venue,
        keys: keys.collect(),
        as_of,
    }
}
