//! Checkout Sessions: <https://docs.stripe.com/api/checkout/sessions>. A session is an offer to pay; the payment itself
//! exists once the buyer has confirmed on the hosted page.
//!
//! Left out: subscriptions, stored prices (`price_data` says what things cost), taxes, discounts, shipping, and
//! `ui_mode=embedded`.

mod create;
mod methods;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub(crate) use self::create::{create, has_three_decimals};
pub(crate) use self::methods::Method;
use crate::error::ApiError;
use crate::parameters::Parameters;
use crate::payments::ChargeExpansion;
use crate::provider::Context;
use crate::store::{Row, Store};
use crate::{Millis, lists};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Session {
    pub(crate) id: String,
    pub(crate) created: Millis,
    pub(crate) expires_at: Millis,
    pub(crate) status: Status,
    pub(crate) amount: u64,
    pub(crate) currency: String,
    pub(crate) lines: Vec<Line>,
    pub(crate) methods: Vec<Method>,
    pub(crate) capture: Capture,
    /// With `is_custom`: the `return_url`.
    pub(crate) success_url: String,
    /// Whether the buyer pays in a form on the shop's own page.
    #[serde(default)]
    is_custom: bool,
    #[serde(default)]
    locale: Option<String>,
    pub(crate) cancel_url: Option<String>,
    client_reference_id: Option<String>,
    customer_email: Option<String>,
    metadata: BTreeMap<String, String>,
    /// Metadata of the PaymentIntent.
    pub(crate) payment_metadata: BTreeMap<String, String>,
    pub(crate) payment_description: Option<String>,
    /// The PaymentIntent, once the buyer has confirmed.
    pub(crate) payment: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Status {
    Open,
    Complete,
    Expired,
}

/// A line item.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Line {
    pub(crate) name: String,
    pub(crate) quantity: u64,
    pub(crate) unit_amount: u64,
}

/// Selects the payments that wait for a capture through the API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Capture {
    Automatic,
    /// `payment_method_options[card][capture_method]=manual`: cards only.
    ManualCards,
    /// `payment_intent_data[capture_method]=manual`: methods with immediate capture are not offered.
    ManualSession,
}

impl Status {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Complete => "complete",
            Self::Expired => "expired",
        }
    }
}

impl Session {
    pub(crate) fn due(&self) -> Option<Millis> {
        (self.status == Status::Open).then_some(self.expires_at)
    }

    /// The `success_url` with the session's id filled in.
    pub(crate) fn success_page(&self) -> String {
        self.success_url.replace("{CHECKOUT_SESSION_ID}", &self.id)
    }
}

/// Fields that the client wants as objects instead of ids.
#[derive(Clone, Copy)]
struct Expansion {
    line_items: bool,
    payment: bool,
    charge: ChargeExpansion,
}

impl Expansion {
    /// `prefix` is `data.` in lists.
    fn take(parameters: &mut Parameters, prefix: &str) -> Self {
        let mut expands = |field: &str| parameters.expands(&format!("{prefix}{field}"));
        let charge = ChargeExpansion::deepest(
            expands("payment_intent.latest_charge"),
            expands("payment_intent.latest_charge.balance_transaction"),
        );
        Self {
            line_items: expands("line_items"),
            payment: expands("payment_intent") || charge != ChargeExpansion::Id,
            charge,
        }
    }

    fn render(self, context: &Context<'_>, store: &Store, session: &Session) -> Value {
        let mut object = render(context, store, session);
        if self.line_items {
            let url = format!("/v1/checkout/sessions/{}/line_items", session.id);
            object["line_items"] = lists::whole(&url, line_items(session));
        }
        let payment = session.payment.as_ref().and_then(|id| store.payments.get(id));
        if let Some(payment) = payment.filter(|_| self.payment) {
            object["payment_intent"] = crate::payments::render(store, payment, self.charge);
        }
        object
    }
}

/// `GET /v1/checkout/sessions/:id`.
pub(crate) fn read(
    context: &Context<'_>,
    store: &Store,
    id: &str,
    parameters: &mut Parameters,
) -> Result<Value, ApiError> {
    let expansion = Expansion::take(parameters, "");
    parameters.finish()?;
    Ok(expansion.render(context, store, find(store, id)?))
}

/// `GET /v1/checkout/sessions`.
pub(crate) fn list(context: &Context<'_>, store: &Store, parameters: &mut Parameters) -> Result<Value, ApiError> {
    let expansion = Expansion::take(parameters, "data.");
    let payment = parameters.text("payment_intent")?;
    let statuses = [Status::Open, Status::Complete, Status::Expired].map(|status| (status.name(), status));
    let status = parameters.choice("status", &statuses)?;
    lists::page(
        "/v1/checkout/sessions",
        parameters,
        &store.sessions,
        |session| session.created,
        |session| {
            status.is_none_or(|status| session.status == status) && (payment.is_none() || session.payment == payment)
        },
        |session| expansion.render(context, store, session),
    )
}

/// `POST /v1/checkout/sessions/:id/expire`.
pub(crate) fn expire(
    context: &Context<'_>,
    store: &mut Store,
    id: &str,
    parameters: &mut Parameters,
) -> Result<Value, ApiError> {
    let expansion = Expansion::take(parameters, "");
    parameters.finish()?;
    let session = find(store, id)?;
    if session.status != Status::Open {
        let message = format!(
            "Only Checkout Sessions with a status in [\"open\"] can be expired. This Checkout Session has a status of \
             `{}`.",
            session.status.name()
        );
        return Err(ApiError::refused(message));
    }
    let session = end(context, store, session.clone());
    Ok(expansion.render(context, store, &session))
}

/// Expires an open session and cancels its unpaid PaymentIntent.
pub(crate) fn end(context: &Context<'_>, store: &mut Store, mut session: Session) -> Session {
    session.status = Status::Expired;
    store.put(Row::Session(session.clone()));
    if let Some(payment) = session.payment.as_ref().and_then(|id| store.payments.get(id)).cloned() {
        crate::payments::void(context, store, payment, "automatic");
    }
    let object = render(context, store, &session);
    crate::events::emit(context, store, "checkout.session.expired", &object);
    session
}

pub(crate) fn find<'a>(store: &'a Store, id: &str) -> Result<&'a Session, ApiError> {
    let found = store.sessions.get(id);
    found.ok_or_else(|| ApiError::missing("checkout.session", id, "session"))
}

/// The session as an object: <https://docs.stripe.com/api/checkout/sessions/object>.
pub(crate) fn render(context: &Context<'_>, store: &Store, session: &Session) -> Value {
    let payment = session.payment.as_ref().and_then(|id| store.payments.get(id));
    let is_paid = payment.is_some_and(|payment| payment.status == crate::payments::Status::Succeeded);
    let is_open = session.status == Status::Open;
    let card = match session.capture {
        Capture::ManualCards => json!({ "capture_method": "manual", "request_three_d_secure": "automatic" }),
        Capture::Automatic | Capture::ManualSession => json!({ "request_three_d_secure": "automatic" }),
    };
    json!({
        "id": session.id,
        "object": "checkout.session",
        "after_expiration": null,
        "allow_promotion_codes": null,
        "amount_subtotal": session.amount,
        "amount_total": session.amount,
        "automatic_tax": { "enabled": false, "liability": null, "provider": null, "status": null },
        "billing_address_collection": null,
        "cancel_url": session.cancel_url,
        "client_reference_id": session.client_reference_id,
        "client_secret": (is_open && session.is_custom).then(|| format!("{}_secret_made_up", session.id)),
        "consent": null,
        "consent_collection": null,
        "created": session.created / 1000,
        "currency": session.currency,
        "custom_fields": [],
        "custom_text": { "shipping_address": null, "submit": null },
        "customer": null,
        "customer_creation": "if_required",
        "customer_details": null,
        "customer_email": session.customer_email,
        "expires_at": session.expires_at / 1000,
        "invoice": null,
        "invoice_creation": { "enabled": false },
        "livemode": false,
        "locale": session.locale,
        "metadata": session.metadata,
        "mode": "payment",
        "payment_intent": session.payment,
        "payment_link": null,
        "payment_method_collection": "always",
        "payment_method_options": { "card": card },
        "payment_method_types": session.methods,
        "payment_status": if is_paid { "paid" } else { "unpaid" },
        "phone_number_collection": { "enabled": false },
        "recovered_from": null,
        "setup_intent": null,
        "shipping_address_collection": null,
        "shipping_cost": null,
        "shipping_options": [],
        "status": session.status,
        "submit_type": null,
        "subscription": null,
        "success_url": (!session.is_custom).then_some(&session.success_url),
        "total_details": { "amount_discount": 0, "amount_shipping": 0, "amount_tax": 0 },
        "ui_mode": if session.is_custom { "custom" } else { "hosted" },
        "url": (is_open && !session.is_custom).then(|| format!("{}/c/pay/{}", context.url, session.id)),
    })
}

fn line_items(session: &Session) -> Vec<Value> {
    let number = |(index, line): (usize, &Line)| {
        let total = line.quantity * line.unit_amount;
        json!({
            "id": format!("li_{index}_{}", session.id.trim_start_matches("cs_test_")),
            "object": "item",
            "amount_discount": 0,
            "amount_subtotal": total,
            "amount_tax": 0,
            "amount_total": total,
            "currency": session.currency,
            "description": line.name,
            "quantity": line.quantity,
        })
    };
    session.lines.iter().enumerate().map(number).collect()
}
