//! Compares a payment provider's statement with the orders, page by page. `rotunda payments reconcile` calls this
//! route, and `rotunda_payments::worker` does the comparison.

use axum::response::Response;
use http::header::RETRY_AFTER;
use http::{HeaderValue, StatusCode};
use rotunda_booking::query::MAX_REPORT_DAYS;
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::call::{Call, invalid_parameter, json, no_store, unavailable};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::{paging, service_days};
use rotunda_payments::ProviderError;
use rotunda_payments::statement::{Movement, StatementQuery};
use rotunda_payments::worker::{Difference, ReconcileError, ReconciledLine};
use rotunda_protocol::shard_map::ShardMap;
use rotunda_protocol::version::ORDERS;
use rotunda_sales::orders::payments;
use rotunda_sales::views::Money;
use serde::Serialize;
use utoipa::ToSchema;

/// A page of a provider's statement, compared with the orders.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Statement {
    /// The lines about orders, newest first. A page can be empty although it is not the last one.
    data: Vec<StatementLine>,
    /// `cursor` of the next page. Missing on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_cursor: Option<String>,
}

/// A movement of money at the provider.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct StatementLine {
    /// The provider's id of the charge, refund or dispute.
    provider_id: String,
    /// `payment`, `refund`, `failed_refund`, `chargeback` or `reversed_chargeback`.
    kind: &'static str,
    /// The amount before fees; negative if money left the museum's account.
    amount: Money<'static>,
    /// The provider's fee.
    fee: Money<'static>,
    /// Reference of the order, if the cluster knows it.
    #[serde(skip_serializing_if = "Option::is_none")]
    order: Option<String>,
    /// Id of the order's first venue, whose ledger has the money.
    #[serde(skip_serializing_if = "Option::is_none")]
    venue: Option<String>,
    /// `agrees`; `repaired` if the order was out of date and agrees now; or a difference: `unknown_payment`,
    /// `not_in_ledger`, `tickets_differ` or `charged_back`.
    result: &'static str,
    /// What to do about a difference.
    #[serde(skip_serializing_if = "Option::is_none")]
    remedy: Option<&'static str>,
}

/// Compare a provider's statement with the orders.
///
/// Reads up to 100 lines of the statement, and compares each with its order, the ledger and the tickets. Orders that
/// are out of date are updated: fees are posted, and what a lost webhook or a restored backup has left undone is done.
/// The request can be repeated.
#[utoipa::path(
    post, path = "/v1/admin/payments/reconcile", tag = "orders",
    params(
        ("from" = String, Query, description = "First day in UTC, for example `2027-01-15`"),
        ("to" = Option<String>, Query, description = "Last day, inclusive; default: the same as `from`. At most 366 days"),
        ("provider" = Option<String>, Query, description = "Name of the payment provider in the router's settings; default: the only one"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
    ),
    responses((status = 200, body = Statement)),
)]
pub(crate) async fn reconcile(call: Call) -> Result<Response, Problem> {
    call.needs_for("Orders", ORDERS)?;
    let [from, to, provider, cursor] = call.parameters(["from", "to", "provider", "cursor"])?;
    let (from, to) = service_days::read(from, to, MAX_REPORT_DAYS)?;
    let provider = payments::provider(&call, provider, |detail| invalid_parameter("provider", detail))?;
    let midnight = |day: ServiceDay| Timestamp(0).plus_minutes(i64::from(day.0) * 24 * 60);
    let query = StatementQuery {
        from: midnight(from),
        to: midnight(to.plus_days(1)),
        cursor: paging::start_after(cursor.as_deref())?,
    };
    let page = Box::pin(call.state.worker.reconcile(&provider, &query)).await;
    let page = page.map_err(|error| match error {
        ReconcileError::Provider(ProviderError::Refused { reason }) if query.cursor.is_some() => {
            invalid_parameter("cursor", reason)
        }
        ReconcileError::Provider(error) => Problem::new(
            Code::ProviderUnavailable,
            format!("The statement cannot be read: {error}"),
        )
        .header(RETRY_AFTER, HeaderValue::from_static("2")),
        ReconcileError::Cluster(error) => {
            tracing::debug!(%error, "a statement cannot be compared with the orders");
            unavailable("A museum's shard did not answer in time. Send the request again.")
        }
    })?;
    let map = call.shard_map()?;
    let statement = Statement {
        data: page
            .lines
            .into_iter()
            .map(|line| StatementLine::new(line, &map))
            .collect(),
        next_cursor: page.next.as_deref().map(paging::encode_cursor),
    };
    Ok(no_store(json(StatusCode::OK, &statement)))
}

impl StatementLine {
    fn new(compared: ReconciledLine, map: &ShardMap) -> Self {
        let line = compared.line;
        let (kind, sign) = match line.kind {
            Movement::Payment => ("payment", 1),
            Movement::Refund => ("refund", -1),
            Movement::FailedRefund => ("failed_refund", 1),
            Movement::Chargeback => ("chargeback", -1),
            Movement::ReversedChargeback => ("reversed_chargeback", 1),
        };
        let (difference, remedy) = compared.difference.map(explain).unzip();
        let (venue, order) = compared.order.unzip();
        let currency = line.amount.currency.code();
        Self {
            provider_id: line.provider_id,
            kind,
            amount: Money::owned(line.amount.amount.saturating_mul(sign), currency),
            fee: Money::owned(line.fee.map_or(0, |fee| fee.amount), currency),
            order,
            venue: venue.and_then(|venue| Some(map.venue_no(venue)?.slug.clone())),
            result: difference.unwrap_or(if compared.is_repaired { "repaired" } else { "agrees" }),
            remedy,
        }
    }
}

/// The name of a difference, and its remedy.
const fn explain(difference: Difference) -> (&'static str, &'static str) {
    match difference {
        Difference::UnknownPayment => (
            "unknown_payment",
            "No order has this payment. If it was lost in a restore, and does not belong to another cluster that uses the \
             same account, refund it in the provider's dashboard.",
        ),
        Difference::NotInLedger => (
            "not_in_ledger",
            "The ledger lacks this amount. If it is a refund that was made in the provider's dashboard or lost in a \
             restore, the tickets are still valid: enter it in your accounting by hand. \
             Otherwise see `rotunda payments list`.",
        ),
        Difference::Tickets => (
            "tickets_differ",
            "The valid tickets do not cost what the buyer has paid. The order may be changing at this moment; if the \
             difference is still there in a minute, read the order and settle with the buyer.",
        ),
        Difference::ChargedBack => (
            "charged_back",
            "The buyer's bank has taken the money back. Answer the dispute in the provider's dashboard. If the museum \
             loses before the visit, cancel the order and run `rotunda payments settle`; after it, write the amount off. \
             Gift cards that it has bought are blocked; if one was used before, cancel only the other `lines`.",
        ),
    }
}
