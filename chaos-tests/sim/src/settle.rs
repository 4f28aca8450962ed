//! Settles all orders at the end of a simulation, so that the invariants can compare money and tickets. Orders that are
//! still open or lapsed are released. The payment worker drives all orders until nothing is left to do.

use std::time::Duration;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{Attention, OrderCommand, OrderStatus, Report, TaskId};
use rotunda_booking::query::{Answer, MAX_TASKS, Query};
use rotunda_booking::time::Timestamp;
use rotunda_payments::worker::{Cluster, ClusterError, Reads};
use tokio::time::{Instant, sleep};

use super::provider::SimProvider;
use super::routers::Router;

/// How long settling all orders may take. A leg that was pinned (kept from expiring) after its order had ended is
/// returned after five minutes.
const TIMEOUT: Duration = Duration::from_secs(8 * 60);
/// Pause between two rounds.
const INTERVAL: Duration = Duration::from_millis(500);

/// Settles all orders. Returns what is left over if that is impossible in time.
pub async fn settle(router: &Router, provider: &SimProvider) -> Option<String> {
    let deadline = Instant::now() + TIMEOUT;
    if let Err(error) = router.cluster.ready().await {
        return Some(format!("orders cannot be settled: {error}"));
    }
    loop {
        let mut left = Vec::new();
        for venue in router.cluster.one_venue_per_shard() {
            match settle_shard(router, venue).await {
                Ok(problems) => left.extend(problems),
                Err(error) => left.push(error.to_string()),
            }
        }
        if left.is_empty() && provider.is_idle() {
            return None;
        }
        if Instant::now() > deadline {
            left.truncate(5);
            return Some(format!(
                "orders were not settled {TIMEOUT:?} after the last fault: {left:?}"
            ));
        }
        sleep(INTERVAL).await;
    }
}

/// Drives the orders of a shard, and does what is due for its legs. Returns a description of everything that is left.
async fn settle_shard(router: &Router, venue: VenueNo) -> Result<Vec<String>, ClusterError> {
    router.worker.work_off(venue).await?;
    let tasks = Query::Tasks {
        venue,
        until: Timestamp(i64::MAX),
        limit: MAX_TASKS,
    };
    let Answer::Tasks(tasks) = router.cluster.query(tasks).await? else {
        return Ok(vec!["the cluster does not list its tasks".to_owned()]);
    };
    let mut left = Vec::new();
    for task in tasks {
        let TaskId::Order(seq) = task.task else {
            left.push(format!("{task:?}"));
            continue;
        };
        let venue = task.venue;
        let Answer::Order(mut order) = router.cluster.query(Query::OrderNumber { venue, seq }).await? else {
            left.push(format!("{task:?} without an order"));
            continue;
        };
        if matches!(order.order.state.status, OrderStatus::Open | OrderStatus::Lapsed) {
            *order = router.worker.report(order.id, Report::Released).await?;
        }
        let driven = router.worker.drive(*order, Reads::Now).await?;
        let order = driven.order.order;
        for attention in order.attention() {
            if let Attention::RefundFailed(refund) = attention {
                // Record that staff have paid the buyer in another way.
                let command = OrderCommand::SettleRefund { order: seq, refund };
                router.cluster.submit(venue, command).await?;
            }
        }
        let steps = order.instructions();
        if !steps.is_empty() {
            let (status, problems) = (order.state.status, driven.problems);
            left.push(format!(
                "order {venue}-{seq} is {status:?}, next {steps:?} {problems:?}"
            ));
        }
    }
    Ok(left)
}
