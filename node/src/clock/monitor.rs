//! Compares this machine's wall clock with those of the peers. A node that is more than [`LIMIT`] off the median hands
//! over its leadership and leaves elections to the other nodes until its clock is right. The offset appears in a metric
//! and goes to the [`WallClock`], which uses the median instead of a wrong clock.

use std::time::Duration;

use bytes::Bytes;
use rotunda_metrics::node as names;
use rotunda_protocol::proto::raft::peer_frame::Kind;
use rotunda_raft::peer::Peers;
use tokio::time::Instant;

use crate::clock::wall::WallClock;

/// A clock counts as right if it differs from the median of all clocks by at most this much.
pub const LIMIT: Duration = Duration::from_millis(500);

/// Interval between measurements.
const INTERVAL: Duration = Duration::from_secs(2);

/// Interval between measurements until one gives an offset. It is short because a node may be elected right after its
/// start.
const FIRST_INTERVAL: Duration = Duration::from_millis(100);

/// Measurements with a longer round trip are ignored, since they are too inaccurate.
const MAX_ROUND_TRIP: Duration = Duration::from_millis(200);

/// Round trips are exported for this many peers, those with the lowest ids. A histogram for every pair of nodes would
/// make ten thousand of them in a cluster of a hundred.
const MAX_EXPORTED_PEERS: usize = 16;

/// Measures periodically; never returns. `on_result` is called after each measurement that gives an offset, with
/// whether the clock is trusted, even if that has not changed: Raft groups that started on this node since the previous
/// call have not received the result yet.
pub async fn run(peers: Peers, wall: WallClock, on_result: impl Fn(bool) + Send) {
    let mut interval = FIRST_INTERVAL;
    loop {
        let offsets = measure_offsets(&peers, &wall).await;
        if let Some(off) = offset_from_median(&offsets, peers.all().len()) {
            interval = INTERVAL;
            #[expect(clippy::cast_precision_loss, reason = "a metric in seconds")]
            metrics::gauge!(names::CLOCK_OFFSET_SECONDS.name).set(off as f64 / 1_000.0);
            if wall.apply_offset(off) {
                if wall.is_trusted() {
                    tracing::info!(offset_ms = off, "the wall clock is right again; this node may lead");
                } else {
                    tracing::error!(
                        offset_ms = off,
                        "the wall clock is off the peers' median; this node hands over leadership: check its time service"
                    );
                }
            }
            on_result(wall.is_trusted());
        }
        tokio::time::sleep(interval).await;
    }
}

/// Whether a clock with this offset from the median, in milliseconds, counts as right.
pub(super) fn is_within_limit(off_ms: i64) -> bool {
    u128::from(off_ms.unsigned_abs()) <= LIMIT.as_millis()
}

/// Peers' clocks minus ours, in milliseconds.
async fn measure_offsets(peers: &Peers, wall: &WallClock) -> Vec<i64> {
    let measurements = peers.all().into_iter().enumerate().map(|(rank, peer)| async move {
        let (start, before) = (Instant::now(), wall.system_ms());
        let answer = tokio::time::timeout(MAX_ROUND_TRIP, peer.call(0, 0, Kind::Ping, Bytes::new())).await;
        let round_trip = start.elapsed();
        let body = answer.ok()?.ok()?.ok()?;
        if rank < MAX_EXPORTED_PEERS {
            metrics::histogram!(names::PEER_ROUND_TRIP_SECONDS.name, "node" => peer.node().to_string())
                .record(round_trip.as_secs_f64());
        }
        let theirs = i64::from_be_bytes(body.as_ref().try_into().ok()?);
        let half = i64::try_from(round_trip.as_millis() / 2).ok()?;
        Some(theirs.saturating_sub(before.saturating_add(half)))
    });
    futures::future::join_all(measurements)
        .await
        .into_iter()
        .flatten()
        .collect()
}

/// How far this node's clock is ahead of the median of all clocks, in milliseconds. `None` if that is unknown: when no
/// peer has answered, or when only one peer has answered and its clock differs from ours, since either may be wrong.
/// Two clocks that agree are right, and so is the clock of a node without peers.
fn offset_from_median(peers_minus_ours: &[i64], peers: usize) -> Option<i64> {
    match peers_minus_ours {
        [] => return (peers == 0).then_some(0),
        [one] if !is_within_limit(*one) => return None,
        _ => {}
    }
    let mut clocks: Vec<i64> = peers_minus_ours.iter().copied().chain([0]).collect();
    clocks.sort_unstable();
    let middle = clocks.len() / 2;
    let median = if clocks.len() % 2 == 1 {
        clocks[middle]
    } else {
        clocks[middle - 1].midpoint(clocks[middle])
    };
    Some(-median)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_wrong_peer_clock_does_not_move_the_median() {
        assert_eq!(offset_from_median(&[10, 90_000], 2), Some(-10));
        assert_eq!(offset_from_median(&[-90_000, 10], 2), Some(0));
    }

    #[test]
    fn a_clock_far_from_two_agreeing_peers_is_off() {
        assert_eq!(offset_from_median(&[-60_000, -60_010], 2), Some(60_000));
    }

    #[test]
    fn two_differing_clocks_give_no_offset() {
        assert_eq!(offset_from_median(&[90_000], 2), None);
        assert_eq!(offset_from_median(&[90_000], 1), None);
        assert_eq!(offset_from_median(&[20], 2), Some(-10));
        assert_eq!(offset_from_median(&[], 2), None);
    }

    #[test]
    fn the_clock_of_a_single_node_is_trusted() {
        assert_eq!(offset_from_median(&[], 0), Some(0));
    }
}
