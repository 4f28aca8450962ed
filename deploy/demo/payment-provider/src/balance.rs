//! Balance transactions, the lines of the shop's statement, and fees:
//! <https://docs.stripe.com/reports/balance-transaction-types> and
//! <https://docs.stripe.com/reports/reporting-categories>.
//!
//! Charges, refunds and disputes record a transaction whenever they move money. A transaction never changes: a second
//! one with the same source reverses it. Left out: payouts, pending funds and currency conversion.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::error::ApiError;
use crate::parameters::Parameters;
use crate::payments::Payment;
use crate::store::{Row, Store};
use crate::{Millis, disputes, lists, payments, refunds};

/// The share of a captured amount that a charge costs, in thousandths.
const CHARGE_FEE_PER_MILLE: u64 = 15;

/// The fixed part of a charge's fee, in minor units.
const CHARGE_FEE_FIXED: u64 = 25;

/// The fee of a chargeback, in minor units. It is not returned if the shop wins.
const CHARGEBACK_FEE: u64 = 2000;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Transaction {
    pub(crate) id: String,
    created: Millis,
    kind: Kind,
    /// The id of the charge, refund or dispute.
    source: String,
    /// The amount before fees. `kind` determines its sign.
    amount: u64,
    currency: String,
}

/// Causes of a transaction. `Local` stands for methods other than cards, for which Stripe has separate types.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Kind {
    CardCharge,
    LocalCharge,
    CardRefund,
    LocalRefund,
    CardRefundFailure,
    LocalRefundFailure,
    Chargeback,
    ChargebackReversal,
}

impl Kind {
    /// The fields `type` and `reporting_category`, and the sign of `amount`.
    fn classify(self) -> (&'static str, &'static str, i64) {
        match self {
            Self::CardCharge => ("charge", "charge", 1),
            Self::LocalCharge => ("payment", "charge", 1),
            Self::CardRefund => ("refund", "refund", -1),
            Self::LocalRefund => ("payment_refund", "refund", -1),
            Self::CardRefundFailure => ("refund_failure", "refund_failure", 1),
            // Stripe documents `refund_failure` for cards only. Here the sign alone tells a failure from a refund.
            Self::LocalRefundFailure => ("payment_refund", "refund", 1),
            Self::Chargeback => ("adjustment", "dispute", -1),
            Self::ChargebackReversal => ("adjustment", "dispute_reversal", 1),
        }
    }
}

impl Transaction {
    fn fee(&self) -> u64 {
        match self.kind {
            Kind::CardCharge | Kind::LocalCharge => charge_fee(self.amount),
            Kind::Chargeback => CHARGEBACK_FEE,
            _ => 0,
        }
    }
}

/// The fee of a captured amount, rounded half up.
fn charge_fee(amount: u64) -> u64 {
    (amount * CHARGE_FEE_PER_MILLE + 500) / 1000 + CHARGE_FEE_FIXED
}

/// Stores a new transaction and returns its id.
pub(crate) fn record(store: &mut Store, now: Millis, kind: Kind, source: &str, amount: u64, currency: &str) -> String {
    let id = store.new_id("txn_");
    store.put(Row::Transaction(Transaction {
        id: id.clone(),
        created: now,
        kind,
        source: source.to_owned(),
        amount,
        currency: currency.to_owned(),
    }));
    id
}

/// The fees of a payment's charge and chargebacks. Includes a fee whose transaction is still delayed.
pub(crate) fn fees(store: &Store, payment: &Payment) -> u64 {
    let of_charge = match &payment.charge {
        Some(charge) if charge.transaction.is_some() || charge.transaction_due.is_some() => {
            charge_fee(payment.received)
        }
        _ => 0,
    };
    let disputes = payment.disputes.iter().filter_map(|id| store.disputes.get(id));
    let ids = disputes.flat_map(|dispute| &dispute.transactions);
    let of_disputes: u64 = ids
        .filter_map(|id| store.transactions.get(id))
        .map(Transaction::fee)
        .sum();
    of_charge + of_disputes
}

/// `GET /v1/balance_transactions`.
pub(crate) fn list(store: &Store, parameters: &mut Parameters) -> Result<Value, ApiError> {
    let is_expanded = parameters.expands("data.source");
    lists::page(
        "/v1/balance_transactions",
        parameters,
        &store.transactions,
        |transaction| transaction.created,
        |_| true,
        |transaction| {
            let mut object = render(transaction);
            if is_expanded && let Some(source) = render_source(store, transaction) {
                object["source"] = source;
            }
            object
        },
    )
}

/// The charge, refund or dispute in its current state.
fn render_source(store: &Store, transaction: &Transaction) -> Option<Value> {
    let id = transaction.source.as_str();
    Some(match transaction.kind {
        Kind::CardCharge | Kind::LocalCharge => {
            let (payment, charge) = payments::find_charge(store, id)?;
            payments::render_charge(store, payment, charge)
        }
        Kind::CardRefund | Kind::LocalRefund | Kind::CardRefundFailure | Kind::LocalRefundFailure => {
            refunds::render(store.refunds.get(id)?)
        }
        Kind::Chargeback | Kind::ChargebackReversal => disputes::render(store, store.disputes.get(id)?),
    })
}

/// The transaction as an object: <https://docs.stripe.com/api/balance_transactions/object>.
pub(crate) fn render(transaction: &Transaction) -> Value {
    let (kind, category, sign) = transaction.kind.classify();
    // A session's amount has at most eight digits, so the casts cannot wrap.
    let amount = sign * transaction.amount.cast_signed();
    let fee = transaction.fee().cast_signed();
    let mut details = Vec::new();
    if fee > 0 {
        let is_chargeback = transaction.kind == Kind::Chargeback;
        details.push(json!({
            "amount": fee,
            "application": null,
            "currency": transaction.currency,
            "description": if is_chargeback { "Dispute fee" } else { "Stripe processing fees" },
            "type": "stripe_fee",
        }));
    }
    json!({
        "id": transaction.id,
        "object": "balance_transaction",
        "amount": amount,
        "available_on": transaction.created / 1000,
        "balance_type": "payments",
        "created": transaction.created / 1000,
        "currency": transaction.currency,
        "description": null,
        "exchange_rate": null,
        "fee": fee,
        "fee_details": details,
        "net": amount - fee,
        "reporting_category": category,
        "source": transaction.source,
        "status": "available",
        "type": kind,
    })
}
