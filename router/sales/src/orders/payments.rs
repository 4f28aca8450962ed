//! Payments of orders: begin one, confirm the order afterwards, and accept the provider's webhooks.

use axum::body::Bytes;
use axum::response::Response;
use http::header::RETRY_AFTER;
use http::{HeaderValue, StatusCode};
use rotunda_booking::command::Command;
use rotunda_booking::money::Payable;
use rotunda_booking::orders::{NewPayment, OrderStatus, OrderView, PaymentState, Report};
use rotunda_booking::outcome::Outcome;
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams, json, no_store, unavailable};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::limits::rate_limit::spend_on_payment;
use rotunda_front::problem::{Code, Problem};
use rotunda_payments::WebhookError;
use rotunda_payments::binding;
use rotunda_payments::return_code::{self, PLACEHOLDER};
use rotunda_payments::worker::{Reads, WebhookProblem};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::counter::pay_at_counter;
use super::debits::{enter_gift_card, finish_debits, remove_blocked_cards};
use super::view::Order;
use super::{apply, cluster_problem, find, now, read, read_bookings, report, respond, respond_later};
use crate::answers::must_be_answered;
use crate::bookings::payment::Payment;

/// Maximum length of a return address, in bytes.
const MAX_RETURN_URL: usize = 1_500;

/// Maximum number of gift cards in a request.
const MAX_GIFT_CARDS: usize = 10;

/// A payment to begin.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PaymentRequest {
    /// Name of the payment provider in the router's settings. It must serve all museums of the order. Default: the first
    /// one that does.
    #[schema(example = "stripe")]
    provider: Option<String>,
    /// Where the buyer's browser goes after the payment, whether paid or not. It must not contain the order's id,
    /// because the provider stores it. The text `{return_code}` is replaced by a code that `POST /v1/order-lookups`
    /// exchanges for the order's id, for two hours after the payment began.
    #[schema(example = "https://tickets.example.org/thanks?code={return_code}")]
    return_url: String,
    /// Whether the buyer pays in a form of the provider on your own page, which needs `client_secret`, instead of the
    /// provider's page.
    #[serde(default)]
    own_form: bool,
    /// Codes of gift cards that pay first, as with `POST /v1/orders/{order}/gift-cards`. If one is refused, the earlier
    /// ones stay with the order. If they pay everything, the response is 409 `order_state`: confirm the order.
    #[serde(default)]
    #[schema(max_items = 10)]
    gift_cards: Vec<String>,
}

/// Details of a confirmation.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ConfirmOrder {
    /// How the buyer paid what is due for the order or its exchange, at a counter of the order's first museum. Needs a
    /// token of staff that is valid for all museums of the order.
    payment: Option<Payment>,
}

/// A payment that the buyer can make now.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct BegunPayment<'a> {
    /// Number of the payment within the order, from 1.
    payment: usize,
    /// `open`.
    #[schema(example = "open")]
    status: &'static str,
    /// The provider's page where the buyer pays.
    #[serde(skip_serializing_if = "Option::is_none")]
    redirect_url: Option<&'a str>,
    /// With `own_form`: what the provider's form needs.
    #[serde(skip_serializing_if = "Option::is_none")]
    client_secret: Option<String>,
}

/// Begin a payment.
///
/// Send the buyer's browser to `redirect_url`, and confirm the order when it comes back. If a payment fails or the
/// buyer changes their mind, begin another one: only one payment pays, and money from others is returned.
///
/// If 409 `payment_refused` has a `reason`, another payment of this amount would be refused too: `below_minimum`,
/// `not_a_multiple` (of the smallest amount that the provider takes), or `provider` for any other refusal.
#[utoipa::path(
    post, path = "/v1/orders/{order}/payments", tag = "orders", request_body = PaymentRequest,
    params(
        ("order" = String, Path, description = "Order id"),
        ("Idempotency-Key" = String, Header, description = "A new UUID for each payment, and the same one for its retries"),
    ),
    responses((status = 201, body = BegunPayment)),
)]
pub(crate) async fn begin(
    call: Call,
    PathParams(order): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let key = Key::required(&call.headers, &call.caller)?;
    let request: PaymentRequest = body::read(&call.headers, &bytes)?;
    let mut current = find(&call, &order, None).await?;
    let id = current.id;
    let provider = provider_of_order(&call, &current, request.provider)?;
    // Libraries that build addresses encode the braces.
    let return_url = request.return_url.replace("%7Breturn_code%7D", PLACEHOLDER);
    check_return_url(&return_url, &id.to_string())?;
    spend_on_payment(&call.state, &call.caller)?;
    if request.gift_cards.len() > MAX_GIFT_CARDS {
        return Err(body::invalid_field(
            "/gift_cards",
            format!("name at most {MAX_GIFT_CARDS}"),
        ));
    }
    must_be_answered(&call, &current).await?;
    for (index, code) in request.gift_cards.iter().enumerate() {
        // A retry may come after the order has ended, and must then get the stored answer.
        if current.order.state.status == OrderStatus::Open && current.order.state.due() > 0 {
            current = enter_gift_card(&call, current, code, &format!("/gift_cards/{index}")).await?;
        }
    }
    let mut fingerprint = Fingerprint::of("payment");
    fingerprint
        .text(&id.to_string())
        .text(&provider)
        .text(&return_url)
        .number(u64::from(request.own_form));
    let requested = Report::PaymentRequested(NewPayment {
        provider,
        return_url,
        own_form: request.own_form,
    });
    let command = Command {
        key: Some(key.command(&call.caller, "payment", id.venue)),
        fingerprint: fingerprint.hash64(),
        ..report(&call, id, requested)
    };
    // A retry gets the stored answer, in which this request's payment is still the last one.
    let applied = call
        .apply(&command, "/v1/orders/{order}/payments", |_, _| "{order}".to_owned())
        .await?;
    let Outcome::Order(stored) = applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    let index = stored.order.payments.len().saturating_sub(1);
    let current = if applied.replayed {
        read(&call, id).await?
    } else {
        *stored
    };
    remove_blocked_cards(&call, &current).await?;
    let driven = call
        .state
        .worker
        .drive(current, Reads::Later)
        .await
        .map_err(cluster_problem)?;
    let record = &driven.order.order;
    let (Some(payment), Some(record)) = (record.state.payments.get(index), record.payments.get(index)) else {
        return Err(Problem::new(Code::Internal, "The cluster has lost a payment."));
    };
    match payment.state {
        PaymentState::Requested => return Err(provider_unavailable()),
        PaymentState::Voided if record.provider_id.is_none() => {
            return Err(refused(payment.amount, &driven.order.currency));
        }
        PaymentState::Voided => {
            return Err(Problem::new(
                Code::PaymentRefused,
                "The payment has ended. Begin another one.",
            ));
        }
        _ => {}
    }
    let client_secret = if record.own_form {
        let secret = call.state.worker.client_secret(&driven.order, index as u16).await;
        let secret = secret.map_err(|problem| {
            tracing::warn!("a payment cannot be shown: {problem}");
            provider_unavailable()
        })?;
        secret.map(|secret| secret.expose().to_owned())
    } else {
        None
    };
    let begun = BegunPayment {
        payment: index + 1,
        status: "open",
        redirect_url: record.redirect_url.as_deref(),
        client_secret,
    };
    Ok(no_store(json(StatusCode::CREATED, &begun)))
}

/// The error for a payment that its provider refused to create.
fn refused(amount: i64, currency: &str) -> Problem {
    let Payable { minimum, step, .. } = Payable::of(currency);
    let (reason, detail) = if amount < minimum {
        let detail =
            format!("takes no payment below {minimum} minor units of {currency}. Order more, or pay at a counter.");
        ("below_minimum", detail)
    } else if amount % step != 0 {
        let detail = format!("takes only multiples of {step} minor units of {currency}. Pay at a counter.");
        ("not_a_multiple", detail)
    } else {
        let detail = "refused to create the payment, and would refuse another one. The router's log has the cause.";
        ("provider", detail.to_owned())
    };
    Problem::new(Code::PaymentRefused, format!("The payment provider {detail}")).extension("reason", reason.into())
}

/// The provider that a request names, if it serves all venues of the order; without a name, the first one that does. No
/// error reveals which providers exist.
fn provider_of_order(call: &Call, order: &OrderView, wanted: Option<String>) -> Result<String, Problem> {
    let bindings = call.state.worker.bindings();
    if bindings.is_empty() {
        return Err(no_provider());
    }
    let map = call.shard_map()?;
    let venues = order.order.legs.iter().map(|leg| {
        let venue = map.venue_no(leg.venue)?;
        Some(binding::Venue {
            id: &venue.slug,
            network: venue.network.as_deref(),
        })
    });
    let venues: Option<Vec<_>> = venues.collect();
    let venues =
        venues.ok_or_else(|| unavailable("This router does not know a museum yet. Send the request again."))?;
    let serving = binding::serving(bindings, &venues);
    match (wanted, serving.first()) {
        (_, None) => {
            let venues: Vec<&str> = venues.iter().map(|venue| venue.id).collect();
            let detail = format!(
                "No payment provider of this router serves all museums of the order: {}. Add them to `venues` of one \
                 `[[payment_provider]]`.",
                venues.join(", ")
            );
            if call.state.error_log_limiter.check().is_ok() {
                tracing::warn!("{detail}");
            }
            Err(Problem::new(Code::NoPaymentProvider, detail))
        }
        (None, Some(first)) => Ok((*first).to_owned()),
        (Some(wanted), _) if serving.contains(&wanted.as_str()) => Ok(wanted),
        (Some(_), _) => Err(body::invalid_field(
            "/provider",
            "no payment provider with this name serves the order's museums; leave it out to pay at theirs",
        )),
    }
}

fn no_provider() -> Problem {
    let detail = "This router has no payment provider. Add a `[[payment_provider]]` to its settings.";
    Problem::new(Code::NoPaymentProvider, detail)
}

/// The provider that an operator of the cluster names, or the only one. `invalid` makes the error that points at the
/// name in the request. That error lists all providers.
pub fn provider(call: &Call, wanted: Option<String>, invalid: fn(String) -> Problem) -> Result<String, Problem> {
    let known: Vec<&str> = call.state.worker.providers().collect();
    match (wanted, known.as_slice()) {
        (_, []) => Err(no_provider()),
        (Some(wanted), _) if known.contains(&wanted.as_str()) => Ok(wanted),
        (None, [only]) => Ok((*only).to_owned()),
        _ => Err(invalid(format!("name one of: {}", known.join(", ")))),
    }
}

fn check_return_url(url: &str, order: &str) -> Result<(), Problem> {
    let wrong = |detail: &str| Err(body::invalid_field("/return_url", detail));
    // Checks the address as the provider gets it, with the longest code.
    let url = url.replace(PLACEHOLDER, &"0".repeat(return_code::MAX_LENGTH));
    let parsed = url.parse::<http::Uri>().ok().filter(|uri| uri.host().is_some());
    if !parsed.is_some_and(|uri| matches!(uri.scheme_str(), Some("http" | "https"))) {
        return wrong("write a whole address, such as https://tickets.example.org/thanks");
    }
    if url.len() > MAX_RETURN_URL {
        return wrong("the address is too long; shorten it");
    }
    if url.to_ascii_uppercase().contains(order) {
        return wrong("it contains the order's id, which nobody else may know; keep the id in the browser's session");
    }
    Ok(())
}

fn provider_unavailable() -> Problem {
    let detail = "The payment provider does not answer. The order is safe: send the request again, with the same key.";
    Problem::new(Code::ProviderUnavailable, detail).header(RETRY_AFTER, HeaderValue::from_static("2"))
}

/// Confirm an order.
///
/// Call this when the buyer comes back from the provider's page; it can be repeated any number of times. With status
/// 200 the response has the tickets. With 202 the payment is still being processed: ask again after `Retry-After`.
/// Tickets are also issued without this request, as soon as the provider reports the payment. An order that
/// costs nothing, that gift cards pay, or that is paid at a counter needs it.
///
/// If the buyer has paid and the provider still waits for the money, the response or the error has
/// `"payment_processing": true`. The buyer must then not pay again.
#[utoipa::path(
    post, path = "/v1/orders/{order}/confirm", tag = "orders", request_body(content = Option<ConfirmOrder>),
    params(("order" = String, Path, description = "Order id")),
    responses(
        (status = 200, body = super::view::Order, description = "The tickets are valid"),
        (status = 202, body = super::view::Order, description = "The payment is being processed"),
    ),
)]
pub(crate) async fn confirm(
    call: Call,
    PathParams(order): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let ConfirmOrder { payment } = body::read_optional(&call.headers, &bytes)?;
    let mut current = finish_debits(&call, find(&call, &order, None).await?).await?;
    remove_blocked_cards(&call, &current).await?;
    let state = &current.order.state;
    if let Some(payment) = payment {
        current = pay_at_counter(&call, &current, payment).await?;
    } else if state.payments.is_empty() || state.status == OrderStatus::Open && state.due() == 0 {
        must_be_answered(&call, &current).await?;
        // Refused if something is left to pay.
        let command = report(&call, current.id, Report::ConfirmedFree);
        current = apply(&call, &command, "/v1/orders/{order}/confirm").await?;
    } else if current.order.state.status != OrderStatus::Done || current.order.state.open_exchange().is_some() {
        spend_on_payment(&call.state, &call.caller)?;
    }
    let driven = call
        .state
        .worker
        .drive(current, Reads::Now)
        .await
        .map_err(cluster_problem)?;
    let is_processing = driven.is_payment_processing();
    let order = driven.order;
    let processing = |code, detail| Err(Problem::new(code, detail).extension("payment_processing", true.into()));
    match order.order.state.status {
        OrderStatus::Open if is_processing && order.time < order.order.expires_at => processing(
            Code::PaymentRequired,
            "The buyer has paid, but the money has not arrived yet. Begin no other payment, and confirm again later.",
        ),
        OrderStatus::Open | OrderStatus::Lapsed if is_processing => processing(
            Code::HoldExpired,
            "The time to pay is over, and the buyer's money is still on its way. If it arrives within an hour, it still \
             buys the places, if they are free; otherwise it is returned.",
        ),
        OrderStatus::Aborting if is_processing => processing(
            Code::HoldExpired,
            "The order has ended, and the buyer's money is still on its way. It is returned when it has arrived.",
        ),
        OrderStatus::Done if order.order.state.open_exchange().is_some() && !driven.problems.is_empty() => {
            Err(provider_unavailable())
        }
        OrderStatus::Done if order.order.state.is_exchanging() => respond_later(&call, &order).await,
        OrderStatus::Done if is_processing => {
            let bookings = read_bookings(&call, &order).await?;
            let mut body = Order::new(&call, &order, &bookings, now(&call, &order));
            body.payment_processing = true;
            Ok(no_store(json(StatusCode::OK, &body)))
        }
        OrderStatus::Done => respond(&call, StatusCode::OK, &order).await,
        OrderStatus::Pinning | OrderStatus::Capturing | OrderStatus::Committed => respond_later(&call, &order).await,
        OrderStatus::Open | OrderStatus::Lapsed if !driven.problems.is_empty() => Err(provider_unavailable()),
        OrderStatus::Open if order.time < order.order.expires_at => Err(Problem::new(
            Code::PaymentRequired,
            "The order is not paid yet. Let the buyer pay at `redirect_url` of a payment, then confirm again.",
        )),
        OrderStatus::Open | OrderStatus::Lapsed => Err(Problem::new(
            Code::HoldExpired,
            "The time to pay is over. A payment that arrives within an hour still buys the places, if they are free; \
             otherwise the money is returned.",
        )),
        OrderStatus::Aborting | OrderStatus::Aborted => Err(Problem::new(
            Code::HoldExpired,
            "The order has expired, was released, or its places were gone when the money arrived. Money that was paid is \
             returned. Place a new order.",
        )),
    }
}

/// Accept a webhook of a payment provider.
///
/// Enter this address in the provider's dashboard. Only requests with a valid signature are accepted.
#[utoipa::path(
    post, path = "/v1/payment-webhooks/{provider}", tag = "orders",
    request_body(content = String, content_type = "application/json", description = "An event of the provider"),
    params(("provider" = String, Path, description = "Name of the payment provider in the router's settings")),
    responses((status = 200, description = "Accepted")),
)]
pub(crate) async fn webhook(
    call: Call,
    PathParams(provider): PathParams<String>,
    bytes: Bytes,
) -> Result<Response, Problem> {
    let worker = &call.state.worker;
    let accepted = worker.accept_webhook(&provider, &call.headers, &bytes).await;
    let order = accepted.map_err(|problem| match problem {
        WebhookProblem::UnknownProvider => {
            Problem::new(Code::NotFound, "This router has no payment provider with this name.")
        }
        WebhookProblem::Refused(WebhookError::Unavailable(_)) => provider_unavailable(),
        WebhookProblem::Refused(error) => {
            // Anyone can send one, so the number of log lines is limited.
            if call.state.error_log_limiter.check().is_ok() {
                tracing::warn!(provider, %error, "a webhook was refused");
            }
            Problem::new(Code::InvalidWebhook, error.to_string())
        }
        WebhookProblem::Unavailable(error) => {
            tracing::debug!(%error, "a webhook cannot be recorded");
            unavailable("The cluster does not answer. Send the webhook again.")
        }
    })?;
    if let Some(order) = order {
        let worker = worker.clone();
        // The provider waits only for the answer. If this router dies now, the order's task is due already.
        tokio::spawn(async move {
            if let Err(error) = worker.drive(order, Reads::Later).await {
                tracing::debug!(%error, "an order was not finished after a webhook; its task is due");
            }
        });
    }
    Ok(json(StatusCode::OK, &serde_json::Map::new()))
}
