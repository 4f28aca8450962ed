//! Events, and the webhooks that carry them: <https://docs.stripe.com/webhooks>.
//!
//! A webhook is retried with exponential backoff until the receiver answers 2xx, for three days at most. Each attempt
//! has a new timestamp and signature. Injected faults ([`crate::faults`]) delay, repeat, reorder or drop webhooks.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};

use crate::error::ApiError;
use crate::faults::{Faults, WebhookFault};
use crate::parameters::Parameters;
use crate::provider::Context;
use crate::signature;
use crate::store::{Key, Row, Store};
use crate::{Millis, Settings, lists};

/// Retries end this long after the event.
const GIVE_UP_AFTER: Millis = 3 * 24 * 60 * 60 * 1000;

/// Maximum delay between two attempts.
const LONGEST_PAUSE: Millis = 60 * 60 * 1000;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Event {
    pub(crate) id: String,
    created: Millis,
    kind: String,
    version: String,
    request: Option<String>,
    idempotency_key: Option<String>,
    /// The payment, charge, session, refund or dispute that the event is about, as it was at that time.
    object: Box<RawValue>,
}

/// An event as an object: <https://docs.stripe.com/api/events/object>.
#[derive(Serialize)]
struct Rendered<'a> {
    id: &'a str,
    object: &'static str,
    api_version: &'a str,
    created: u64,
    data: Data<'a>,
    livemode: bool,
    pending_webhooks: usize,
    request: Cause<'a>,
    r#type: &'a str,
}

#[derive(Serialize)]
struct Data<'a> {
    object: &'a RawValue,
}

/// The API request that caused the event. Both fields are `None` if something else did, such as an expiry or the buyer
/// on the hosted page.
#[derive(Serialize)]
struct Cause<'a> {
    id: Option<&'a str>,
    idempotency_key: Option<&'a str>,
}

/// A webhook that is not delivered yet.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Delivery {
    /// Begins with the event's id.
    pub(crate) id: String,
    event: String,
    url: String,
    /// Time of the next attempt.
    pub(crate) at: Millis,
    attempts: u32,
}

/// A webhook to send now.
#[derive(Clone, Debug)]
pub struct Webhook {
    /// Identifies the webhook in [`Provider::webhook_answered`](crate::Provider::webhook_answered).
    pub delivery: String,
    /// The receiver's URL.
    pub url: String,
    /// The header `Stripe-Signature`.
    pub signature: String,
    /// The event, as JSON.
    pub body: String,
}

/// Records an event. [`plan_webhooks`] makes webhooks of it.
pub(crate) fn emit(context: &Context<'_>, store: &mut Store, kind: &str, object: &Value) {
    // Serialising a `Value` cannot fail.
    let Ok(object) = to_raw_value(object) else { return };
    let event = Event {
        id: store.new_id("evt_"),
        created: context.now,
        kind: kind.to_owned(),
        version: context.version.to_owned(),
        request: context.request_id.map(str::to_owned),
        idempotency_key: context.idempotency_key.map(str::to_owned),
        object,
    };
    store.new_events.push(event.id.clone());
    store.put(Row::Event(event));
}

/// Schedules the webhooks of new events.
pub(crate) fn plan_webhooks(now: Millis, settings: &Settings, faults: &mut Faults, store: &mut Store) {
    for id in std::mem::take(&mut store.new_events) {
        let Some(kind) = store.events.get(&id).map(|event| event.kind.clone()) else {
            continue;
        };
        for (endpoint, subscriber) in settings.webhooks.iter().enumerate() {
            if !subscriber.events.is_empty() && !subscriber.events.contains(&kind) {
                continue;
            }
            let times = match faults.webhook() {
                None => vec![now],
                Some(WebhookFault::Late { delay }) => vec![now + delay],
                Some(WebhookFault::Twice { delay }) => vec![now, now + delay],
                Some(WebhookFault::Never) => vec![],
            };
            for (copy, at) in times.into_iter().enumerate() {
                store.put(Row::Delivery(Delivery {
                    id: format!("{id}/{endpoint}.{copy}"),
                    event: id.clone(),
                    url: subscriber.url.clone(),
                    at,
                    attempts: 0,
                }));
            }
        }
    }
}

/// Returns a webhook that is due.
pub(crate) fn next_webhook(now: Millis, settings: &Settings, store: &mut Store) -> Option<Webhook> {
    loop {
        let delivery = store.take_due_delivery(now)?;
        let endpoint = settings.webhooks.iter().find(|endpoint| endpoint.url == delivery.url);
        let event = store.events.get(&delivery.event);
        let body = event.and_then(|event| serde_json::to_string(&render(store, event)).ok());
        let (Some(endpoint), Some(body)) = (endpoint, body) else {
            // The provider was restarted without this endpoint in its settings.
            store.delete(Key::Delivery(delivery.id));
            continue;
        };
        return Some(Webhook {
            signature: signature::header(&endpoint.secret, now / 1000, &body),
            delivery: delivery.id,
            url: delivery.url,
            body,
        });
    }
}

/// Records the result of an attempt to deliver a webhook. A webhook that arrived or is given up is removed; otherwise
/// its next attempt is scheduled. Returns false if it is given up.
pub(crate) fn answered(now: Millis, settings: &Settings, store: &mut Store, id: &str, arrived: bool) -> bool {
    let Some(mut delivery) = store.deliveries.get(id).cloned() else {
        return true;
    };
    let created = store.events.get(&delivery.event).map_or(0, |event| event.created);
    let pause = settings.webhook_retry.saturating_mul(1 << delivery.attempts.min(20));
    delivery.at = now + pause.min(LONGEST_PAUSE);
    delivery.attempts += 1;
    let gives_up = delivery.at > created + GIVE_UP_AFTER;
    if arrived || gives_up {
        store.delete(Key::Delivery(delivery.id));
    } else {
        store.put(Row::Delivery(delivery));
    }
    arrived || !gives_up
}

/// `GET /v1/events/:id`.
pub(crate) fn read(store: &Store, id: &str, parameters: &Parameters) -> Result<Value, ApiError> {
    parameters.finish()?;
    let event = store.events.get(id);
    let event = event.ok_or_else(|| ApiError::missing("event", id, "id"))?;
    Ok(value(store, event))
}

/// `GET /v1/events`.
pub(crate) fn list(store: &Store, parameters: &mut Parameters) -> Result<Value, ApiError> {
    let kind = parameters.text("type")?;
    let kinds = parameters.list("types");
    lists::page(
        "/v1/events",
        parameters,
        &store.events,
        |event| event.created,
        |event| {
            kind.as_ref().is_none_or(|kind| event.kind == *kind) && (kinds.is_empty() || kinds.contains(&event.kind))
        },
        |event| value(store, event),
    )
}

fn value(store: &Store, event: &Event) -> Value {
    serde_json::to_value(render(store, event)).unwrap_or_default()
}

fn render<'a>(store: &Store, event: &'a Event) -> Rendered<'a> {
    Rendered {
        id: &event.id,
        object: "event",
        api_version: &event.version,
        created: event.created / 1000,
        data: Data { object: &event.object },
        livemode: false,
        pending_webhooks: store.deliveries_of(&event.id).len(),
        request: Cause {
            id: event.request.as_deref(),
            idempotency_key: event.idempotency_key.as_deref(),
        },
        r#type: &event.kind,
    }
}
