//! The routes of the API, each with the name of its operation, by which `POST /demo/faults` selects requests.

use serde::{Deserialize, Serialize};

/// An operation of the API. `POST /demo/faults` uses these names in snake case.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Operation {
    /// `POST /v1/checkout/sessions`
    CreateSession,
    /// `GET /v1/checkout/sessions/:id`
    ReadSession,
    /// `GET /v1/checkout/sessions`
    ListSessions,
    /// `POST /v1/checkout/sessions/:id/expire`
    ExpireSession,
    /// `GET /v1/payment_intents/:id`
    ReadPayment,
    /// `POST /v1/payment_intents/:id/capture`
    Capture,
    /// `POST /v1/payment_intents/:id/cancel`
    Cancel,
    /// `POST /v1/refunds`
    CreateRefund,
    /// `GET /v1/refunds/:id`
    ReadRefund,
    /// `GET /v1/refunds`
    ListRefunds,
    /// `GET /v1/charges/:id`
    ReadCharge,
    /// `GET /v1/disputes/:id`
    ReadDispute,
    /// `GET /v1/disputes`
    ListDisputes,
    /// `GET /v1/balance_transactions`
    ListBalanceTransactions,
    /// `GET /v1/events/:id`
    ReadEvent,
    /// `GET /v1/events`
    ListEvents,
    /// `GET /v1/account`
    ReadAccount,
}

/// The operation of a request, and the id in its path.
pub(crate) fn find<'a>(method: &str, path: &'a str) -> Option<(Operation, &'a str)> {
    let path: Vec<&str> = path.strip_prefix("/v1/")?.split('/').collect();
    if path.contains(&"") {
        return None;
    }
    Some(match (method, path.as_slice()) {
        ("POST", ["checkout", "sessions"]) => (Operation::CreateSession, ""),
        ("GET", ["checkout", "sessions"]) => (Operation::ListSessions, ""),
        ("GET", ["checkout", "sessions", id]) => (Operation::ReadSession, id),
        ("POST", ["checkout", "sessions", id, "expire"]) => (Operation::ExpireSession, id),
        ("GET", ["payment_intents", id]) => (Operation::ReadPayment, id),
        ("POST", ["payment_intents", id, "capture"]) => (Operation::Capture, id),
        ("POST", ["payment_intents", id, "cancel"]) => (Operation::Cancel, id),
        ("POST", ["refunds"]) => (Operation::CreateRefund, ""),
        ("GET", ["refunds"]) => (Operation::ListRefunds, ""),
        ("GET", ["refunds", id]) => (Operation::ReadRefund, id),
        ("GET", ["charges", id]) => (Operation::ReadCharge, id),
        ("GET", ["disputes"]) => (Operation::ListDisputes, ""),
        ("GET", ["disputes", id]) => (Operation::ReadDispute, id),
        ("GET", ["balance_transactions"]) => (Operation::ListBalanceTransactions, ""),
        ("GET", ["events"]) => (Operation::ListEvents, ""),
        ("GET", ["events", id]) => (Operation::ReadEvent, id),
        ("GET", ["account"]) => (Operation::ReadAccount, ""),
        _ => return None,
    })
}
