//! What only a person can decide about orders: refunds that a provider could not deliver, disputed payments, and orders
//! that make no progress.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::response::Response;
use futures::{FutureExt, StreamExt, stream};
use http::StatusCode;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{Attention, OrderCommand, OrderId, OrderView, TaskId};
use rotunda_booking::query::{Answer, MAX_TASKS, Query};
use rotunda_booking::time::Timestamp;
use rotunda_front::call::{Call, PathParams, json, no_store};
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::version::ORDERS;
use rotunda_sales::orders::{apply, find, respond};
use rotunda_sales::views::Money;
use serde::Serialize;
use tokio::time::{Instant, timeout_at};
use utoipa::ToSchema;

/// Number of orders that are read at the same time.
const CONCURRENT: usize = 16;
/// How far ahead to look for due tasks, in milliseconds: 36 hours. Every order that needs a person has a task, but that
/// of a finished order with a failed refund is due only once a day.
const AHEAD: i64 = 36 * 60 * 60 * 1_000;
/// Maximum number of orders that one request looks at.
const MAX_ORDERS: usize = 4_096;
/// Time limit for asking providers whether orders that seem stuck only wait for money. The list is needed most while a
/// provider does not answer, so the remaining orders count as stuck.
const PROVIDER_DEADLINE: Duration = Duration::from_secs(3);

/// Orders that need a person.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct AttentionList {
    orders: Vec<NeedsAttention>,
    /// `false` if a museum has too many open orders to look at all of them, as in the first minutes of a great sale.
    /// Ask again later.
    is_complete: bool,
}

/// Something that a person has to decide.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct NeedsAttention {
    /// Reference of the order.
    #[schema(example = "TIDES-7QK2-M9")]
    order: String,
    /// Id of the order's first venue.
    #[schema(example = "lisbon-tides")]
    venue: String,
    reason: AttentionReason,
    /// With `refund_failed`: the number of the refund, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    refund: Option<u16>,
    /// The amount in question.
    amount: Money<'static>,
    /// What to do.
    remedy: &'static str,
}

/// Why an order needs a person.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum AttentionReason {
    /// The provider could not deliver a refund.
    RefundFailed,
    /// The buyer disputes the payment at the bank, and a refund is due, which would pay twice.
    Disputed,
    /// The order makes no progress, although it is tried repeatedly.
    Stuck,
}

/// List orders that need a person.
#[utoipa::path(
    get, path = "/v1/admin/orders/attention", tag = "orders",
    responses((status = 200, body = AttentionList)),
)]
pub(crate) async fn list(call: Call) -> Result<Response, Problem> {
    call.needs_for("Orders", ORDERS)?;
    let [] = call.parameters([])?;
    let map = call.shard_map()?;
    let until = Timestamp(call.state.backend.now().0.saturating_add(AHEAD));
    let mut tasks = Vec::new();
    for shard in map.shards() {
        let Some(venue) = map.venues().iter().find(|venue| venue.shard == shard.id) else {
            continue;
        };
        let query = Query::Tasks {
            venue: venue.number,
            until,
            limit: MAX_TASKS,
        };
        let answered = call.state.backend.query(&query, None, call.deadline).await;
        if let Answer::Tasks(found) = answered.map_err(|error| call.query_problem(error))?.answer {
            tasks.extend(found);
        }
    }
    let is_allowed = |venue| map.venue_no(venue).is_some_and(|venue| call.is_allowed_at(venue));
    let mut of_venues: BTreeMap<VenueNo, u32> = BTreeMap::new();
    for task in &tasks {
        *of_venues.entry(task.venue).or_default() += 1;
    }
    let orders = tasks.into_iter().filter_map(|task| match task.task {
        TaskId::Order(seq) if is_allowed(task.venue) => Some((task.venue, seq)),
        _ => None,
    });
    let mut orders: Vec<(VenueNo, u64)> = orders.collect();
    let is_complete = orders.len() <= MAX_ORDERS
        && of_venues
            .iter()
            .all(|(venue, tasks)| *tasks < MAX_TASKS || !is_allowed(*venue));
    orders.truncate(MAX_ORDERS);
    let reads = orders.into_iter().map(|(venue, seq)| {
        let call = &call;
        let read = async move {
            let query = Query::OrderNumber { venue, seq };
            let answered = call.state.backend.query(&query, None, call.deadline).await;
            answered.map_err(|error| call.query_problem(error))
        };
        read.boxed()
    });
    let read: Vec<_> = stream::iter(reads).buffered(CONCURRENT).collect().await;
    let mut found = Vec::new();
    let asks_until = Instant::now() + PROVIDER_DEADLINE;
    for answered in read {
        if let Answer::Order(order) = answered?.answer {
            if matches!(order.order.attention()[..], [Attention::Stuck(_)])
                && Instant::now() < asks_until
                && timeout_at(asks_until, call.state.worker.waits_for_money(&order)).await == Ok(true)
            {
                continue;
            }
            let venue = map
                .venue_no(order.id.venue)
                .map_or_else(String::new, |venue| venue.slug.clone());
            found.extend(
                order
                    .order
                    .attention()
                    .into_iter()
                    .map(|reason| needs(&order, &venue, reason)),
            );
        }
    }
    Ok(no_store(json(
        StatusCode::OK,
        &AttentionList {
            orders: found,
            is_complete,
        },
    )))
}

fn needs(order: &OrderView, venue: &str, attention: Attention) -> NeedsAttention {
    let state = &order.order.state;
    let (reason, refund, amount, remedy) = match attention {
        Attention::RefundFailed(refund) => (
            AttentionReason::RefundFailed,
            Some(refund + 1),
            state.refunds[usize::from(refund)].amount,
            "See in the provider's dashboard what the buyer has got back, by refunds or by a dispute. Pay out the rest in \
             another way, then note it with `rotunda payments settle`.",
        ),
        Attention::RefundOfDisputedPayment(refund) => (
            AttentionReason::Disputed,
            Some(refund + 1),
            state.refunds[usize::from(refund)].amount,
            "Answer the dispute in the provider's dashboard. If the museum wins, the refund follows. If it loses, the \
             bank has returned the money: note it with `rotunda payments settle`.",
        ),
        Attention::Stuck(_) => (
            AttentionReason::Stuck,
            None,
            state.total(),
            "Read the routers' logs for this order: its provider or a museum does not answer, or refuses.",
        ),
    };
    NeedsAttention {
        order: order.reference.clone(),
        venue: venue.to_owned(),
        reason,
        refund,
        amount: Money::owned(amount, &order.currency),
        remedy,
    }
}

/// Note that a failed refund was paid out in another way.
#[utoipa::path(
    post, path = "/v1/admin/orders/{order}/refunds/{refund}/settle", tag = "orders",
    params(
        ("order" = String, Path, description = "Reference or id of the order"),
        ("refund" = u16, Path, description = "Number of the refund, from 1"),
        ("venue" = Option<String>, Query, description = "Venue id. Needed only if several venues have an order with the same reference"),
    ),
    responses((status = 200, body = rotunda_sales::orders::view::Order)),
)]
pub(crate) async fn settle(
    call: Call,
    PathParams((order, refund)): PathParams<(String, u16)>,
) -> Result<Response, Problem> {
    let [venue] = call.parameters(["venue"])?;
    let OrderId { venue, seq, .. } = find(&call, &order, venue.as_deref()).await?.id;
    let Some(refund) = refund.checked_sub(1) else {
        return Err(Problem::new(Code::OrderState, "Refunds count from 1.").issue("{refund}", "no such refund"));
    };
    let command = Command {
        key: None,
        fingerprint: 0,
        venue,
        actor: None,
        operation: Operation::Order(Box::new(OrderCommand::SettleRefund { order: seq, refund })),
    };
    let instance = "/v1/admin/orders/{order}/refunds/{refund}/settle";
    let settled = apply(&call, &command, instance).await?;
    respond(&call, StatusCode::OK, &settled).await
}
