//! Finds the id of an order for a buyer who does not have it: by reference and e-mail address (lost tickets), or by the
//! return code of a payment.
//!
//! The id gives full access to the order. So a failed lookup has one response and sends the same queries, whatever was
//! wrong, and `limits::guesses` limits the failures.

use std::time::Duration;

use axum::body::Bytes;
use axum::response::Response;
use futures::{FutureExt, StreamExt, stream};
use http::header::RETRY_AFTER;
use http::{HeaderValue, StatusCode};
use rotunda_booking::orders::OrderId;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::reference::ParsedReference;
use rotunda_front::access::RouteClass;
use rotunda_front::body;
use rotunda_front::call::{Call, json, no_store};
use rotunda_front::contacts::address_digest;
use rotunda_front::folded_text::typed_code;
use rotunda_front::limits::guesses::Guess;
use rotunda_front::metrics::QuotaKind;
use rotunda_front::problem::{Code, Problem};
use rotunda_payments::return_code::ReturnCode;
use rotunda_protocol::version::ORDERS;
use serde::{Deserialize, Serialize};
use subtle::ConstantTimeEq;
use utoipa::ToSchema;

/// Number of venues that are queried at the same time. References begin with a word that many venues can share.
const CONCURRENT: usize = 16;

/// Longer texts are neither references nor addresses, and are not normalized. In bytes.
const MAX_TEXT: usize = 1_024;

/// What the buyer knows: either `reference` and `email`, or `return_code`.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "reference": "TIDES-7QK2-M9", "email": "ana@example.org" }))]
pub(crate) struct OrderLookup {
    /// The order's reference, in any case, with or without hyphens and spaces.
    reference: Option<String>,
    /// The address of the order's contact, in any case.
    email: Option<String>,
    /// The code that replaced `{return_code}` in the `return_url` of a payment.
    return_code: Option<String>,
}

/// The order that a lookup has found.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FoundOrder {
    /// Order id. It contains a secret: anyone who knows it may read, pay, release and cancel the order.
    #[schema(example = "0000040000002R8J6HB6F25E4VT9Y")]
    id: String,
}

/// Find an order.
///
/// `reference` and `email` find an order that has or had tickets. `return_code` finds the order of a payment, for two
/// hours after the payment began. The response is the same 404 for a wrong reference and a wrong address. After ten
/// failures of a caller, or five for a reference, the response is 429 until `Retry-After` has passed.
#[utoipa::path(
    post, path = "/v1/order-lookups", tag = "orders", request_body = OrderLookup,
    responses((status = 200, body = FoundOrder)),
)]
pub(crate) async fn lookup(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    call.needs_for("Orders", ORDERS)?;
    let request: OrderLookup = body::read(&call.headers, &bytes)?;
    let found = match (request.reference, request.email, request.return_code) {
        (Some(reference), Some(email), None) => by_reference(&call, &reference, &email)
            .await?
            .ok_or("No order with tickets has this reference and this e-mail address. Check both, or ask the museum."),
        (None, None, Some(code)) => by_return_code(&call, &code)
            .await?
            .ok_or("The return code is wrong or has expired. Find the order by its reference and e-mail address."),
        _ => {
            let detail = "send either `reference` and `email`, or `return_code`";
            return Err(body::invalid_field("", detail));
        }
    };
    let id = found.map_err(|detail| Problem::new(Code::UnknownOrder, detail))?;
    Ok(no_store(json(StatusCode::OK, &FoundOrder { id: id.to_string() })))
}

async fn by_reference(call: &Call, reference: &str, email: &str) -> Result<Option<OrderId>, Problem> {
    if call.state.contacts.keys().is_none() {
        let detail = "This router has no valid contact keys, so it cannot compare e-mail addresses. Ask the museum.";
        return Err(Problem::new(Code::ContactsUnavailable, detail));
    }
    if reference.len().max(email.len()) > MAX_TEXT {
        return Ok(None);
    }
    // Anybody can tell a malformed text from a well-formed one, so it is no guess.
    let (Ok(reference), Some(address)) = (ParsedReference::read(&typed_code(reference)), address_digest(email)) else {
        return Ok(None);
    };
    let guesses = &call.state.guesses;
    let of_caller = guesses.by_caller.take_for(&call.caller);
    let of_caller = of_caller.map_err(|wait| too_many_guesses(call, wait))?;
    let of_reference = match guesses.by_reference.take(&reference) {
        Ok(guess) => guess,
        Err(wait) => {
            of_caller.into_iter().for_each(Guess::refund);
            return Err(too_many_guesses(call, wait));
        }
    };
    let search = search_venues(call, &reference, &address).await;
    // While one venue fails, the guess is still tried at the others, and counts.
    if search.found.is_some() || search.answered == 0 && search.problem.is_some() {
        of_caller.into_iter().chain([of_reference]).for_each(Guess::refund);
    }
    match (search.found, search.problem) {
        (None, Some(problem)) => Err(problem),
        (found, _) => Ok(found),
    }
}

/// The result of querying the venues that a reference can belong to.
#[derive(Default)]
struct Search {
    found: Option<OrderId>,
    /// Number of venues that answered.
    answered: usize,
    /// The error of a venue that did not.
    problem: Option<Problem>,
}

async fn search_venues(call: &Call, reference: &ParsedReference, address: &[u8; 32]) -> Search {
    let map = call.state.backend.map();
    let venues = map.venues().iter();
    let venues = venues.filter(|venue| reference.is_of(&venue.slug) && call.is_allowed_at(venue));
    let queries: Vec<_> = venues
        .map(|venue| {
            let query = Query::ContactsByReference {
                venue: venue.number,
                seq: reference.seq(),
            };
            async move { call.query(&query, venue.shard).await }.boxed()
        })
        .collect();
    let mut answers = stream::iter(queries).buffer_unordered(CONCURRENT);
    let mut search = Search::default();
    while search.found.is_none()
        && let Some(answered) = answers.next().await
    {
        match answered.map(|answered| answered.answer) {
            Ok(Answer::ContactsByReference(contacts)) => {
                search.answered += 1;
                search.found = contacts.iter().find_map(|(order, contact)| {
                    let stored = address_digest(&call.state.contacts.open(contact)?.address)?;
                    bool::from(stored.ct_eq(address)).then_some(*order)
                });
            }
            Ok(_) => search.answered += 1,
            Err(problem) => search.problem = Some(problem),
        }
    }
    search
}

async fn by_return_code(call: &Call, text: &str) -> Result<Option<OrderId>, Problem> {
    // A code shows its expiry, so an expired one is no guess.
    let code = ReturnCode::read(text.trim()).filter(|code| !code.has_expired(call.state.backend.now()));
    let map = call.shard_map()?;
    let venue = code.and_then(|code| map.venue_no(code.venue));
    let (Some(code), Some(venue)) = (code, venue.filter(|venue| call.is_allowed_at(venue))) else {
        return Ok(None);
    };
    let guess = call.state.guesses.return_codes.take_for(&call.caller);
    let guess = guess.map_err(|wait| too_many_guesses(call, wait))?;
    let query = Query::OrderNumber {
        venue: code.venue,
        seq: code.seq,
    };
    let answered = call.query(&query, venue.shard).await;
    let found = answered.map(|answered| match answered.answer {
        Answer::Order(order) if code.is_of(order.id) => Some(order.id),
        _ => None,
    });
    if !matches!(found, Ok(None)) {
        guess.into_iter().for_each(Guess::refund);
    }
    found
}

pub(crate) fn too_many_guesses(call: &Call, wait: Duration) -> Problem {
    let metrics = &call.state.metrics;
    metrics.rate_limited(QuotaKind::Caller, call.caller.role(), RouteClass::Change);
    let seconds = wait.as_secs();
    let detail = format!("Too many lookups have failed. Try again in {seconds} s, or ask the museum.");
    Problem::new(Code::RateLimited, detail).header(RETRY_AFTER, HeaderValue::from(seconds))
}
