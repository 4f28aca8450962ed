//! Refunds: <https://docs.stripe.com/api/refunds>. Injected faults ([`crate::faults`]) keep a refund pending, let it
//! fail immediately, or let it fail weeks after it succeeded.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::balance::{self, Kind};
use crate::error::ApiError;
use crate::faults::{Faults, RefundFault};
use crate::parameters::{Parameters, missing};
use crate::payments::Payment;
use crate::provider::Context;
use crate::store::{Row, Store};
use crate::{Millis, disputes, events, lists, payments};

/// A refund waits this long for enough money on the shop's account, then it fails: <https://docs.stripe.com/refunds>.
const WAIT_FOR_BALANCE: Millis = 45 * 24 * 60 * 60 * 1000;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Refund {
    pub(crate) id: String,
    pub(crate) created: Millis,
    pub(crate) payment: String,
    charge: String,
    pub(crate) amount: u64,
    currency: String,
    reason: Option<String>,
    pub(crate) metadata: BTreeMap<String, String>,
    pub(crate) status: Status,
    failure: Option<Failure>,
    /// The status that the refund will reach by itself, with the time and the reason of a failure.
    next: Option<(Millis, Status, Option<Failure>)>,
    /// The balance transaction that withdrew the amount. Missing only in state files of older versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    transaction: Option<String>,
    /// The balance transaction that returned the amount after a failure or cancellation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    failure_transaction: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Status {
    Pending,
    RequiresAction,
    Succeeded,
    Failed,
    Canceled,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Failure {
    InsufficientFunds,
    ExpiredOrCanceledCard,
}

impl Refund {
    pub(crate) fn due(&self) -> Option<Millis> {
        self.next.map(|(at, _, _)| at)
    }

    /// True if the refund reduces the amount that can still be refunded.
    pub(crate) fn counts(&self) -> bool {
        !matches!(self.status, Status::Failed | Status::Canceled)
    }
}

/// The refunded amount of a payment. Includes pending refunds, like Stripe's `amount_refunded`, and excludes failed and
/// cancelled ones.
pub(crate) fn refunded(store: &Store, payment: &Payment) -> u64 {
    let refunds = payment.refunds.iter().filter_map(|id| store.refunds.get(id));
    refunds
        .filter(|refund| refund.counts())
        .map(|refund| refund.amount)
        .sum()
}

/// `POST /v1/refunds`.
pub(crate) fn create(
    context: &Context<'_>,
    store: &mut Store,
    parameters: &mut Parameters,
    faults: &mut Faults,
) -> Result<Value, ApiError> {
    const REASONS: [&str; 3] = ["duplicate", "fraudulent", "requested_by_customer"];
    let (intent, charge) = (parameters.text("payment_intent")?, parameters.text("charge")?);
    let amount = parameters.number("amount")?;
    let reason = parameters.choice("reason", &REASONS.map(|reason| (reason, reason)))?;
    let metadata = parameters.metadata("metadata")?;
    parameters.finish()?;
    let mut payment = match (intent, charge) {
        (Some(id), _) => payments::find(store, &id)?.clone(),
        (None, Some(id)) => {
            let payment = store.charges.get(&id).and_then(|payment| store.payments.get(payment));
            payment
                .ok_or_else(|| ApiError::missing("charge", &id, "charge"))?
                .clone()
        }
        (None, None) => return Err(missing("payment_intent")),
    };
    let charge = payment.charge.as_ref().filter(|_| payment.received > 0);
    let Some(charge) = charge.map(|charge| charge.id.clone()) else {
        let message = format!(
            "This PaymentIntent ({}) does not have a successful charge to refund.",
            payment.id
        );
        return Err(ApiError::refused(message).param("payment_intent"));
    };
    if disputes::is_charged_back(store, &payment) {
        let message = format!("Charge {charge} has been charged back; cannot issue a refund.");
        return Err(ApiError::refused(message).code("charge_disputed"));
    }
    let left = payment.received.saturating_sub(refunded(store, &payment));
    if left == 0 {
        let message = format!("Charge {charge} has already been refunded.");
        return Err(ApiError::refused(message).code("charge_already_refunded"));
    }
    let amount = amount.unwrap_or(left);
    if amount == 0 || amount > left {
        let message = format!("Refund amount ({amount}) is greater than unrefunded amount on charge ({left})");
        let zero = "Refund amount must be at least 1.".to_owned();
        let message = if amount == 0 { zero } else { message };
        return Err(ApiError::refused(message).param("amount"));
    }
    let (status, next) = begin(context.now, faults.refund(context.now));
    let id = store.new_id("re_");
    let kind = if payment.is_by_card() {
        Kind::CardRefund
    } else {
        Kind::LocalRefund
    };
    let transaction = balance::record(store, context.now, kind, &id, amount, &payment.currency);
    let mut refund = Refund {
        id,
        created: context.now,
        payment: payment.id.clone(),
        charge,
        amount,
        currency: payment.currency.clone(),
        reason: reason.map(str::to_owned),
        metadata,
        status,
        failure: (status == Status::Failed).then_some(Failure::ExpiredOrCanceledCard),
        next,
        transaction: Some(transaction),
        failure_transaction: None,
    };
    reverse_if_failed(context.now, store, &mut refund);
    payment.refunds.push(refund.id.clone());
    store.put(Row::Payment(payment));
    store.put(Row::Refund(refund.clone()));
    let object = render(&refund);
    events::emit(context, store, "refund.created", &object);
    if refund.status == Status::Failed {
        events::emit(context, store, "refund.failed", &object);
    }
    Ok(object)
}

/// The status of a new refund and its next status.
fn begin(now: Millis, fault: Option<RefundFault>) -> (Status, Option<(Millis, Status, Option<Failure>)>) {
    let lost_card = Some(Failure::ExpiredOrCanceledCard);
    match fault {
        None => (Status::Succeeded, None),
        Some(RefundFault::Pending { until: Some(until) }) => (Status::Pending, Some((until, Status::Succeeded, None))),
        Some(RefundFault::Pending { until: None }) => {
            let end = now + WAIT_FOR_BALANCE;
            let next = (end, Status::Failed, Some(Failure::InsufficientFunds));
            (Status::Pending, Some(next))
        }
        Some(RefundFault::Fails { at }) if at <= now => (Status::Failed, None),
        Some(RefundFault::Fails { at }) => (Status::Pending, Some((at, Status::Failed, lost_card))),
        Some(RefundFault::FailsLater { at }) => (Status::Succeeded, Some((at, Status::Failed, lost_card))),
        Some(RefundFault::RequiresAction { until }) => {
            (Status::RequiresAction, until.map(|at| (at, Status::Canceled, None)))
        }
    }
}

/// Moves a refund to its next status.
pub(crate) fn go_on(context: &Context<'_>, store: &mut Store, id: &str) {
    let Some(mut refund) = store.refunds.get(id).cloned() else {
        return;
    };
    let Some((_, status, failure)) = refund.next.take() else {
        return;
    };
    refund.status = status;
    refund.failure = failure;
    reverse_if_failed(context.now, store, &mut refund);
    let object = render(&refund);
    store.put(Row::Refund(refund));
    let kind = match status {
        Status::Failed => "refund.failed",
        _ => "refund.updated",
    };
    events::emit(context, store, kind, &object);
}

/// Returns the amount of a failed or cancelled refund to the shop's balance. The caller stores the refund.
fn reverse_if_failed(now: Millis, store: &mut Store, refund: &mut Refund) {
    if refund.counts() || refund.transaction.is_none() {
        return;
    }
    let kind = if store.payments.get(&refund.payment).is_some_and(Payment::is_by_card) {
        Kind::CardRefundFailure
    } else {
        Kind::LocalRefundFailure
    };
    let id = balance::record(store, now, kind, &refund.id, refund.amount, &refund.currency);
    refund.failure_transaction = Some(id);
}

/// `GET /v1/refunds/:id`.
pub(crate) fn read(store: &Store, id: &str, parameters: &Parameters) -> Result<Value, ApiError> {
    parameters.finish()?;
    let refund = store.refunds.get(id);
    refund
        .map(render)
        .ok_or_else(|| ApiError::missing("refund", id, "refund"))
}

/// `GET /v1/refunds`.
pub(crate) fn list(store: &Store, parameters: &mut Parameters) -> Result<Value, ApiError> {
    let (payment, charge) = (parameters.text("payment_intent")?, parameters.text("charge")?);
    let page = |parameters: &mut Parameters, table: &BTreeMap<String, Refund>| {
        let is_of_charge = |refund: &Refund| charge.as_ref().is_none_or(|charge| refund.charge == *charge);
        lists::page(
            "/v1/refunds",
            parameters,
            table,
            |refund| refund.created,
            is_of_charge,
            render,
        )
    };
    let Some(id) = payment else {
        return page(parameters, &store.refunds);
    };
    // The payment lists its refunds, so the others need not be searched.
    let refunds = payments::find(store, &id)?.refunds.iter();
    let found = refunds.filter_map(|id| Some((id.clone(), store.refunds.get(id)?.clone())));
    page(parameters, &found.collect())
}

/// The refund as an object: <https://docs.stripe.com/api/refunds/object>.
pub(crate) fn render(refund: &Refund) -> Value {
    let mut object = json!({
        "id": refund.id,
        "object": "refund",
        "amount": refund.amount,
        "balance_transaction": refund.transaction,
        "charge": refund.charge,
        "created": refund.created / 1000,
        "currency": refund.currency,
        "destination_details": { "card": { "reference_status": "pending", "type": "refund" }, "type": "card" },
        "metadata": refund.metadata,
        "payment_intent": refund.payment,
        "reason": refund.reason,
        "receipt_number": null,
        "source_transfer_reversal": null,
        "status": refund.status,
        "transfer_reversal": null,
    });
    if let Some(id) = &refund.failure_transaction {
        object["failure_balance_transaction"] = json!(id);
    }
    if let Some(failure) = refund.failure {
        object["failure_reason"] = json!(failure);
    }
    if refund.status == Status::Pending {
        let waits = matches!(refund.next, Some((_, _, Some(Failure::InsufficientFunds))));
        object["pending_reason"] = if waits { "insufficient_funds" } else { "processing" }.into();
    }
    object
}
