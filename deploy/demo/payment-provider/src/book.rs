//! `GET /demo/book`: all payments with captured and refunded amounts. A test can compare them with the tickets that the
//! shop has sold.

use serde_json::{Value, json};

use crate::balance::fees;
use crate::payments::Payment;
use crate::refunds::refunded;
use crate::store::Store;

/// All payments, oldest first. `refunded` includes pending refunds and excludes failed and cancelled ones.
/// `fee` includes chargeback fees, and a fee that the fault `fee_late` still hides from the API.
pub(crate) fn render(store: &Store) -> Value {
    let payments: Vec<Value> = store.payments.values().map(|payment| entry(store, payment)).collect();
    json!({ "payments": payments })
}

fn entry(store: &Store, payment: &Payment) -> Value {
    let refunds = payment.refunds.iter().filter_map(|id| store.refunds.get(id));
    let refunds = refunds.map(|refund| {
        json!({
            "id": refund.id,
            "amount": refund.amount,
            "status": refund.status,
            "metadata": refund.metadata,
        })
    });
    let disputes = payment.disputes.iter().filter_map(|id| store.disputes.get(id));
    let disputes =
        disputes.map(|dispute| json!({ "id": dispute.id, "amount": dispute.amount, "status": dispute.status }));
    json!({
        "id": payment.id,
        "session": payment.session,
        "status": payment.status,
        "currency": payment.currency,
        "amount": payment.amount,
        "captured": payment.received,
        "refunded": refunded(store, payment),
        "fee": fees(store, payment),
        "metadata": payment.metadata,
        "refunds": refunds.collect::<Vec<_>>(),
        "disputes": disputes.collect::<Vec<_>>(),
    })
}
