//! Reads every booking from each replica.
//!
//! A node answers queries about a shard only while it leads that shard, so each replica becomes leader in turn and is
//! queried then. Comparing state hashes would not be enough: a replica updates its hash with each write, and reports
//! the same hash after its disk has lost a row.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::{StreamExt, TryStreamExt};
use rotunda_booking::ids::BookingId;
use rotunda_booking::query::{Answer, Query};
use rotunda_history::invariants::Evidence;
use rotunda_history::lines::{FinalBooking, LogLine, Op};
use rotunda_history::reader::SavedHistory;
use rotunda_protocol::client::{ClusterClient, LogEntry};
use tokio::time::Instant;

use crate::wait;

/// Timeout of a query, and of a transfer of leadership.
const QUERY_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of concurrent queries.
const MAX_CONCURRENT: usize = 64;

/// The bookings of a shard: those in responses to visitors, and those that its log created.
///
/// # Panics
/// If the log cannot be decoded.
pub(super) fn bookings(shard: u64, operations: &[Op], log: &[LogEntry]) -> BTreeSet<BookingId> {
    let saved = SavedHistory {
        entries: log.iter().map(|entry| LogLine::of_log(shard, entry)).collect(),
        ..SavedHistory::default()
    };
    let evidence = Evidence::new(&saved).unwrap_or_else(|error| panic!("the log cannot be decoded: {error}"));
    let in_log = evidence
        .steps()
        .filter(|(_, step)| step.effect().is_some())
        .filter_map(|(_, step)| step.booking());
    let in_responses = operations
        .iter()
        .filter(|op| op.shard == Some(shard))
        .filter_map(|op| op.response.as_ref().and_then(|response| response.id));
    in_log.chain(in_responses).collect()
}

/// Makes a node lead a shard and reads every booking from it.
///
/// # Panics
/// If the node does not become leader in time, or does not respond.
pub(super) async fn read(
    client: &ClusterClient,
    node: u32,
    shard: u64,
    bookings: &BTreeSet<BookingId>,
) -> Vec<FinalBooking> {
    wait::until(&format!("the bookings of shard {shard} on node {node}"), async || {
        let term = make_leader(client, node, shard).await?;
        let answers = futures::stream::iter(bookings).map(|booking| read_booking(client, node, *booking));
        let lines = answers.buffered(MAX_CONCURRENT).try_collect().await?;
        // The node led in the same term before and after the queries, so no other node answered them.
        match leader(client, shard).await {
            Some(led) if led == (node, term) => Ok(lines),
            _ => Err("the leader changed during the queries".to_owned()),
        }
    })
    .await
}

/// Returns the term in which the node leads. If another node leads, transfers the leadership and returns an error, so
/// that the caller tries again.
async fn make_leader(client: &ClusterClient, node: u32, shard: u64) -> Result<u64, String> {
    match leader(client, shard).await {
        Some((leading, term)) if leading == node => Ok(term),
        _ => {
            let transferred = client
                .transfer_leader(shard, node, Instant::now() + QUERY_TIMEOUT)
                .await;
            Err(transferred.map_or_else(
                |error| error.to_string(),
                |()| "the leadership was just transferred".to_owned(),
            ))
        }
    }
}

/// The leader of a shard and its term. A deposed leader may still report that it leads: the highest term counts.
async fn leader(client: &ClusterClient, shard: u64) -> Option<(u32, u64)> {
    let statuses = client.node_status(Instant::now() + QUERY_TIMEOUT).await;
    let replicas = statuses.iter().flat_map(|(node, status)| {
        let replicas = status.iter().flat_map(|status| &status.replicas);
        replicas.map(|replica| (node.id, replica))
    });
    replicas
        .filter(|(_, replica)| replica.shard == shard && replica.role == "leader")
        .map(|(node, replica)| (node, replica.term))
        .max_by_key(|(_, term)| *term)
}

async fn read_booking(client: &ClusterClient, node: u32, booking: BookingId) -> Result<FinalBooking, String> {
    let query = Query::Booking { booking };
    let answered = client.query(&query, None, Instant::now() + QUERY_TIMEOUT).await;
    let answered = answered.map_err(|error| error.to_string())?;
    let view = match answered.answer {
        Answer::Booking(view) => Some(view),
        _ => None,
    };
    Ok(FinalBooking {
        line: 0,
        node,
        shard: answered.shard,
        index: answered.index,
        booking,
        status: view.as_ref().map(|view| view.status),
        total: view.map_or(0, |view| view.total),
    })
}
