//! PaymentIntents, as Stripe calls payments, each with its latest charge:
//! <https://docs.stripe.com/api/payment_intents>.
//!
//! The hosted page creates and confirms them ([`crate::buyer`]); the API captures and cancels them. Charges of earlier
//! attempts are not kept. A capture of a part of the authorised amount releases the rest without a refund object.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::balance::{self, Kind};
use crate::error::ApiError;
use crate::faults::Faults;
use crate::parameters::Parameters;
use crate::provider::Context;
use crate::sessions::{self, Capture, Method};
use crate::store::{Row, Store};
use crate::{Millis, buyer, events, refunds};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Payment {
    pub(crate) id: String,
    pub(crate) session: String,
    pub(crate) created: Millis,
    pub(crate) amount: u64,
    pub(crate) currency: String,
    pub(crate) status: Status,
    pub(crate) capture: Capture,
    pub(crate) methods: Vec<Method>,
    pub(crate) received: u64,
    pub(crate) canceled: Option<(Millis, String)>,
    pub(crate) description: Option<String>,
    pub(crate) metadata: BTreeMap<String, String>,
    pub(crate) error: Option<Decline>,
    pub(crate) charge: Option<Charge>,
    pub(crate) refunds: Vec<String>,
    pub(crate) disputes: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Status {
    RequiresPaymentMethod,
    RequiresAction,
    Processing,
    RequiresCapture,
    Succeeded,
    Canceled,
}

/// An attempt to charge the buyer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Charge {
    pub(crate) id: String,
    pub(crate) created: Millis,
    pub(crate) method: Method,
    pub(crate) is_authenticated: bool,
    /// Expiry of the authorisation, for manual capture.
    pub(crate) capture_before: Option<Millis>,
    pub(crate) failure: Option<Decline>,
    /// The balance transaction of the capture.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) transaction: Option<String>,
    /// The time until which the fault `fee_late` delays the balance transaction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) transaction_due: Option<Millis>,
}

/// Reasons for a failed attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Decline {
    Card,
    Authentication,
    VoucherExpired,
}

/// The depth to which a client expands `latest_charge`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChargeExpansion {
    Id,
    Charge,
    /// The charge with its balance transaction.
    Transaction,
}

impl ChargeExpansion {
    pub(crate) fn deepest(expands_charge: bool, expands_transaction: bool) -> Self {
        match (expands_charge, expands_transaction) {
            (_, true) => Self::Transaction,
            (true, false) => Self::Charge,
            (false, false) => Self::Id,
        }
    }

    fn take(parameters: &mut Parameters) -> Self {
        Self::deepest(
            parameters.expands("latest_charge"),
            parameters.expands("latest_charge.balance_transaction"),
        )
    }

    fn render(self, store: &Store, payment: &Payment, charge: &Charge) -> Value {
        if self == Self::Id {
            return charge.id.as_str().into();
        }
        let mut object = render_charge(store, payment, charge);
        if self == Self::Transaction
            && let Some(transaction) = charge.transaction.as_ref().and_then(|id| store.transactions.get(id))
        {
            object["balance_transaction"] = balance::render(transaction);
        }
        object
    }
}

impl Status {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::RequiresPaymentMethod => "requires_payment_method",
            Self::RequiresAction => "requires_action",
            Self::Processing => "processing",
            Self::RequiresCapture => "requires_capture",
            Self::Succeeded => "succeeded",
            Self::Canceled => "canceled",
        }
    }
}

impl Decline {
    fn code(self) -> &'static str {
        match self {
            Self::Card => "card_declined",
            Self::Authentication => "payment_intent_authentication_failure",
            Self::VoucherExpired => "payment_intent_payment_attempt_expired",
        }
    }

    /// The message for the buyer.
    pub(crate) fn message(self) -> &'static str {
        match self {
            Self::Card => "Your card was declined.",
            Self::VoucherExpired => "The voucher has expired.",
            Self::Authentication => {
                "We are unable to authenticate your payment method. Please choose a different payment method and try \
                 again."
            }
        }
    }

    fn render(self) -> Value {
        let mut error = json!({ "type": "card_error", "code": self.code(), "message": self.message() });
        if self == Self::Card {
            error["decline_code"] = "generic_decline".into();
        }
        error
    }
}

impl Payment {
    /// Expiry of an authorisation that is not captured yet, the time of a delayed balance transaction, or that of the
    /// outcome of a delayed method.
    pub(crate) fn due(&self) -> Option<Millis> {
        let charge = self.charge.as_ref()?;
        match self.status {
            Status::RequiresCapture => charge.capture_before,
            Status::Succeeded => charge.transaction_due,
            Status::Processing | Status::RequiresAction => Some(charge.created + charge.method.delay()?),
            _ => None,
        }
    }

    /// Whether the buyer has confirmed a delayed method, and its outcome is not known yet.
    pub(crate) fn is_delayed(&self) -> bool {
        matches!(self.status, Status::Processing | Status::RequiresAction) && self.due().is_some()
    }

    pub(crate) fn is_by_card(&self) -> bool {
        self.charge.as_ref().is_some_and(|charge| charge.method == Method::Card)
    }
}

/// `GET /v1/payment_intents/:id`.
pub(crate) fn read(store: &Store, id: &str, parameters: &mut Parameters) -> Result<Value, ApiError> {
    let expansion = ChargeExpansion::take(parameters);
    parameters.finish()?;
    Ok(render(store, find(store, id)?, expansion))
}

/// `POST /v1/payment_intents/:id/capture`.
pub(crate) fn capture(
    context: &Context<'_>,
    store: &mut Store,
    id: &str,
    parameters: &mut Parameters,
    faults: &mut Faults,
) -> Result<Value, ApiError> {
    const AMOUNT: &str = "amount_to_capture";
    let amount = parameters.number(AMOUNT)?;
    parameters.choice("final_capture", &[("true", ())])?;
    let metadata = parameters.metadata("metadata")?;
    let expansion = ChargeExpansion::take(parameters);
    parameters.finish()?;
    let mut payment = find(store, id)?.clone();
    if payment.status != Status::RequiresCapture {
        let message = if payment.status == Status::Succeeded {
            "This PaymentIntent could not be captured because it has already been captured.".to_owned()
        } else {
            format!(
                "This PaymentIntent could not be captured because it has a status of {}. Only a PaymentIntent with one \
                 of the following statuses may be captured: requires_capture.",
                payment.status.name()
            )
        };
        return Err(unexpected_state(store, &payment, message));
    }
    let amount = amount.unwrap_or(payment.amount);
    if amount == 0 || amount > payment.amount {
        let message = format!(
            "The amount to capture must be between 1 and the authorised {}.",
            payment.amount
        );
        let code = if amount == 0 {
            "amount_too_small"
        } else {
            "amount_too_large"
        };
        return Err(ApiError::refused(message).code(code).param(AMOUNT));
    }
    payment.status = Status::Succeeded;
    payment.received = amount;
    payment.metadata.extend(metadata);
    credit(context.now, store, faults, &mut payment);
    store.put(Row::Payment(payment.clone()));
    emit(context, store, "payment_intent.succeeded", &payment);
    Ok(render(store, &payment, expansion))
}

/// Records the balance transaction of a capture, or schedules it if `fee_late` strikes. The caller stores the payment.
pub(crate) fn credit(now: Millis, store: &mut Store, faults: &mut Faults, payment: &mut Payment) {
    if let Some(delay) = faults.fee_delay()
        && let Some(charge) = &mut payment.charge
    {
        charge.transaction_due = Some(now + delay);
    } else {
        record_transaction(now, store, payment);
    }
}

fn record_transaction(now: Millis, store: &mut Store, payment: &mut Payment) {
    let kind = if payment.is_by_card() {
        Kind::CardCharge
    } else {
        Kind::LocalCharge
    };
    if let Some(charge) = &mut payment.charge {
        let id = balance::record(store, now, kind, &charge.id, payment.received, &payment.currency);
        charge.transaction = Some(id);
        charge.transaction_due = None;
    }
}

/// Cancels an expired authorisation, ends a delayed payment, or records a delayed balance transaction: see
/// [`Payment::due`].
pub(crate) fn on_timer(context: &Context<'_>, store: &mut Store, mut payment: Payment) {
    if payment.status == Status::RequiresCapture {
        void(context, store, payment, "automatic");
        return;
    }
    if payment.is_delayed() {
        end_delayed(context, store, payment);
        return;
    }
    record_transaction(context.now, store, &mut payment);
    if let Some(charge) = &payment.charge {
        let object = render_charge(store, &payment, charge);
        events::emit(context, store, "charge.updated", &object);
    }
    store.put(Row::Payment(payment));
}

/// The money of a debit arrives, or a voucher expires.
fn end_delayed(context: &Context<'_>, store: &mut Store, mut payment: Payment) {
    let (payment, event) = if payment.status == Status::Processing {
        payment.status = Status::Succeeded;
        payment.received = payment.amount;
        record_transaction(context.now, store, &mut payment);
        store.put(Row::Payment(payment.clone()));
        emit(context, store, "payment_intent.succeeded", &payment);
        (payment, "checkout.session.async_payment_succeeded")
    } else {
        let payment = buyer::decline(context, store, payment, Decline::VoucherExpired);
        (payment, "checkout.session.async_payment_failed")
    };
    if let Some(session) = store.sessions.get(&payment.session) {
        let object = sessions::render(context, store, session);
        events::emit(context, store, event, &object);
    }
}

/// `POST /v1/payment_intents/:id/cancel`.
pub(crate) fn cancel(
    context: &Context<'_>,
    store: &mut Store,
    id: &str,
    parameters: &mut Parameters,
) -> Result<Value, ApiError> {
    const REASONS: [&str; 4] = ["abandoned", "duplicate", "fraudulent", "requested_by_customer"];
    let reason = parameters.choice("cancellation_reason", &REASONS.map(|reason| (reason, reason)))?;
    parameters.finish()?;
    let payment = find(store, id)?.clone();
    let message = match payment.status {
        Status::RequiresCapture => {
            let payment = void(context, store, payment, reason.unwrap_or_default());
            return Ok(render(store, &payment, ChargeExpansion::Id));
        }
        // https://docs.stripe.com/api/payment_intents/cancel: before the status `requires_capture`, only the expiry of
        // the session cancels the payment.
        Status::RequiresPaymentMethod | Status::RequiresAction | Status::Processing => {
            "You cannot cancel a PaymentIntent created by Checkout unless its status is requires_capture. Expire the \
             Checkout Session instead."
                .to_owned()
        }
        Status::Succeeded | Status::Canceled => format!(
            "You cannot cancel this PaymentIntent because it has a status of {}. Only a PaymentIntent with one of the \
             following statuses may be canceled: requires_payment_method, requires_capture, requires_confirmation, \
             requires_action, processing.",
            payment.status.name()
        ),
    };
    Err(unexpected_state(store, &payment, message))
}

/// Cancels a payment that is not captured. `reason` may be empty.
pub(crate) fn void(context: &Context<'_>, store: &mut Store, mut payment: Payment, reason: &str) -> Payment {
    payment.status = Status::Canceled;
    payment.canceled = Some((context.now, reason.to_owned()));
    store.put(Row::Payment(payment.clone()));
    emit(context, store, "payment_intent.canceled", &payment);
    payment
}

/// `GET /v1/charges/:id`.
pub(crate) fn read_charge(store: &Store, id: &str, parameters: &Parameters) -> Result<Value, ApiError> {
    parameters.finish()?;
    let (payment, charge) = find_charge(store, id).ok_or_else(|| ApiError::missing("charge", id, "charge"))?;
    Ok(render_charge(store, payment, charge))
}

pub(crate) fn find_charge<'a>(store: &'a Store, id: &str) -> Option<(&'a Payment, &'a Charge)> {
    let payment = store.payments.get(store.charges.get(id)?)?;
    Some((payment, payment.charge.as_ref().filter(|charge| charge.id == id)?))
}

pub(crate) fn find<'a>(store: &'a Store, id: &str) -> Result<&'a Payment, ApiError> {
    let found = store.payments.get(id);
    found.ok_or_else(|| ApiError::missing("payment_intent", id, "intent"))
}

pub(crate) fn emit(context: &Context<'_>, store: &mut Store, kind: &'static str, payment: &Payment) {
    let object = render(store, payment, ChargeExpansion::Id);
    events::emit(context, store, kind, &object);
}

fn unexpected_state(store: &Store, payment: &Payment, message: String) -> ApiError {
    let error = ApiError::refused(message).code("payment_intent_unexpected_state");
    error.payment(render(store, payment, ChargeExpansion::Id))
}

/// The payment as an object: <https://docs.stripe.com/api/payment_intents/object>.
pub(crate) fn render(store: &Store, payment: &Payment, expansion: ChargeExpansion) -> Value {
    let charge = payment.charge.as_ref();
    let card = match payment.capture {
        Capture::ManualCards => json!({ "capture_method": "manual", "request_three_d_secure": "automatic" }),
        Capture::Automatic | Capture::ManualSession => json!({ "request_three_d_secure": "automatic" }),
    };
    let action = if payment.is_delayed() {
        "multibanco_display_details"
    } else {
        "use_stripe_sdk"
    };
    let is_manual = payment.capture == Capture::ManualSession;
    let is_waiting = payment.status == Status::RequiresCapture;
    let reason = payment.canceled.as_ref().map(|(_, reason)| reason);
    json!({
        "id": payment.id,
        "object": "payment_intent",
        "amount": payment.amount,
        "amount_capturable": if is_waiting { payment.amount } else { 0 },
        "amount_details": { "tip": {} },
        "amount_received": payment.received,
        "application": null,
        "application_fee_amount": null,
        "automatic_payment_methods": null,
        "canceled_at": payment.canceled.as_ref().map(|(at, _)| at / 1000),
        "cancellation_reason": reason.filter(|reason| !reason.is_empty()),
        "capture_method": if is_manual { "manual" } else { "automatic_async" },
        "client_secret": format!("{}_secret_{}", payment.id, payment.session.trim_start_matches("cs_test_")),
        "confirmation_method": "automatic",
        "created": payment.created / 1000,
        "currency": payment.currency,
        "customer": null,
        "description": payment.description,
        "last_payment_error": payment.error.map(Decline::render),
        "latest_charge": charge.map(|charge| expansion.render(store, payment, charge)),
        "livemode": false,
        "metadata": payment.metadata,
        "next_action": (payment.status == Status::RequiresAction).then(|| json!({ "type": action })),
        "on_behalf_of": null,
        "payment_method": charge.map(|charge| charge.id.replacen("ch_", "pm_", 1)),
        "payment_method_options": { "card": card },
        "payment_method_types": payment.methods,
        "processing": null,
        "receipt_email": null,
        "review": null,
        "setup_future_usage": null,
        "shipping": null,
        "source": null,
        "statement_descriptor": null,
        "statement_descriptor_suffix": null,
        "status": payment.status,
        "transfer_data": null,
        "transfer_group": null,
    })
}

/// The charge as an object: <https://docs.stripe.com/api/charges/object>.
pub(crate) fn render_charge(store: &Store, payment: &Payment, charge: &Charge) -> Value {
    let refunded = refunds::refunded(store, payment);
    let status = match charge.failure {
        Some(_) => "failed",
        None if payment.is_delayed() => "pending",
        None => "succeeded",
    };
    let mut details = match charge.method {
        Method::Card => json!({ "brand": "visa", "funding": "credit", "last4": "4242", "network": "visa" }),
        _ => json!({}),
    };
    if let Some(at) = charge.capture_before {
        details["capture_before"] = (at / 1000).into();
    }
    if charge.is_authenticated {
        details["three_d_secure"] = json!({ "authentication_flow": "challenge", "result": "authenticated" });
    }
    json!({
        "id": charge.id,
        "object": "charge",
        "amount": payment.amount,
        "amount_captured": payment.received,
        "amount_refunded": refunded,
        "balance_transaction": charge.transaction,
        "captured": payment.received > 0,
        "created": charge.created / 1000,
        "currency": payment.currency,
        "customer": null,
        "description": payment.description,
        "disputed": !payment.disputes.is_empty(),
        "failure_code": charge.failure.map(Decline::code),
        "failure_message": charge.failure.map(Decline::message),
        "livemode": false,
        "metadata": payment.metadata,
        "paid": status == "succeeded",
        "payment_intent": payment.id,
        "payment_method": charge.id.replacen("ch_", "pm_", 1),
        "payment_method_details": { "type": charge.method, charge.method.name(): details },
        "refunded": payment.received > 0 && refunded == payment.received,
        "status": status,
    })
}
