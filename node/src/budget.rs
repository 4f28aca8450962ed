//! Divides a node's memory (`--memory`) among its caches, queues and buffers.
//!
//! | share | use | when it is full |
//! |---|---|---|
//! | 50 % | the store: blocks, memtables, decoded log entries, the writer's queue | see `memory` in `raft-storage` |
//! | 20 % | decoded slots, places taken by hour, bookings, catalogues and key filters of the shards hosted here | the least recently used entries are evicted and read again on demand; a shard's key filter may use what the other shards' filters leave, and then stops growing |
//! | 10 % | the newest idempotency keys of each shard; the booking rules fix their number | a node whose memory is too small for them does not start |
//! | 5 % | commands that are not answered yet | further commands are rejected as `Overloaded` and have no effect |
//! | 5 % | queries in progress | further queries wait |
//! | 5 % | log entries in flight to and from peers | the next log entries wait |
//! | 5 % | bytes received on connections and not read yet | HTTP/2 flow control stops the sender; further connections get a small window from the share of the caches, and are closed when they have half of that: see `connections` |
//!
//! A shard's *key filter* is a Bloom filter of the idempotency keys that are only on disk. It shows without a read that
//! a command is new.
//!
//! The budget does not include code, stacks, overhead of the allocator, and some tens of kilobytes per connection.

mod connections;
mod memory_limit;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use rotunda_inventory::Limits;
use rotunda_inventory::idempotency::KeyWindow;
use rotunda_raft::PeerBudget;
use tokio::sync::Semaphore;

use self::connections::OpenConnections;
pub use self::connections::{CallerKind, ConnectionPlace, NARROW_WINDOW_BYTES, Window};
pub use self::memory_limit::{MemoryLimit, MemoryReservation};

const STORE_PERCENT: usize = 50;
const CACHES_PERCENT: usize = 20;
const KEYS_PERCENT: usize = 10;
const COMMANDS_PERCENT: usize = 5;
const QUERIES_PERCENT: usize = 5;
const PEERS_PERCENT: usize = 5;
const CONNECTIONS_PERCENT: usize = 5;
const _: () = assert!(
    STORE_PERCENT
        + CACHES_PERCENT
        + KEYS_PERCENT
        + COMMANDS_PERCENT
        + QUERIES_PERCENT
        + PEERS_PERCENT
        + CONNECTIONS_PERCENT
        == 100
);

/// Approximate size of caches with these [`Limits`], from the sizes per entry that are documented at the fields of
/// `Limits`. `hours` limits two caches separately: the places taken in the building during each hour, and the tours of
/// guides during each hour.
const fn cache_bytes(limits: &Limits) -> usize {
    limits.slots * 150 + 2 * limits.hours * 200 + limits.records * 400 + limits.catalogue_bytes + limits.filter_bytes
}

/// Maximum size of one shard's key filter: enough for fifty million keys on disk, at ten bits per key.
const MAX_FILTER_BYTES: usize = 64 << 20;

/// Minimum limit of each cache, in entries (in bytes for catalogues and key filters). A smaller cache would be reloaded
/// for every log entry.
const MIN_CACHE_ENTRIES: usize = 256;

/// Largest number of peers that one group is expected to send its log to. A shard has few replicas, however many nodes
/// there are. The meta group sends to all nodes, but little.
const MAX_FOLLOWERS: usize = 6;

/// Bytes for each permit of the semaphore for queries, which counts permits in `u32`.
pub const QUERY_UNIT_BYTES: usize = 1 << 10;

/// A node was given less memory than its shards need.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{shards} shards need at least {}MiB: their newest idempotency keys are in memory", needed_bytes.div_ceil(1 << 20))]
pub struct BudgetTooSmall {
    /// Number of shards.
    pub shards: usize,
    /// Memory that they need, in bytes.
    pub needed_bytes: usize,
}

/// What the size of each shard's caches depends on.
#[derive(Debug)]
struct Demand {
    /// Number of hosted shards; at least 1.
    shards: usize,
    connections: OpenConnections,
}

/// See the module.
#[derive(Debug)]
pub struct Budget {
    memory_bytes: usize,
    /// Number of other nodes that share a shard with this one; at least 1.
    peers: AtomicUsize,
    demand: Mutex<Demand>,
    /// Number of hosted shards, and the cache limits of each.
    caches: ArcSwap<(usize, Limits)>,
    /// Total size of all shards' key filters, in bytes.
    filters: AtomicUsize,
    commands: Arc<MemoryLimit>,
    queries: Arc<Semaphore>,
}

impl Budget {
    /// Divides the `memory_bytes` of a node that has `peers` other nodes and hosts no shard yet.
    #[must_use]
    pub fn new(memory_bytes: usize, peers: usize) -> Arc<Self> {
        let percent = |share: usize| memory_bytes / 100 * share;
        Arc::new(Self {
            memory_bytes,
            peers: AtomicUsize::new(peers.max(1)),
            demand: Mutex::new(Demand {
                shards: 1,
                connections: OpenConnections::default(),
            }),
            caches: ArcSwap::from_pointee((1, scale_limits(percent(CACHES_PERCENT)))),
            filters: AtomicUsize::new(0),
            commands: MemoryLimit::new(percent(COMMANDS_PERCENT)),
            queries: Arc::new(Semaphore::new(percent(QUERIES_PERCENT) / QUERY_UNIT_BYTES)),
        })
    }

    /// Checks that `memory_bytes` are enough for `shards` shards.
    ///
    /// # Errors
    /// When they are not enough.
    pub fn check(memory_bytes: usize, shards: usize) -> Result<(), BudgetTooSmall> {
        let keys = usize::try_from(KeyWindow::default().bytes()).unwrap_or(usize::MAX);
        let needed_bytes = keys.saturating_mul(shards) / KEYS_PERCENT * 100;
        if memory_bytes < needed_bytes {
            return Err(BudgetTooSmall { shards, needed_bytes });
        }
        Ok(())
    }

    /// The largest number of shards that the memory is enough for.
    #[must_use]
    pub fn max_shards(&self) -> u32 {
        let keys = usize::try_from(KeyWindow::default().bytes()).unwrap_or(usize::MAX);
        let shards = self.memory_bytes.saturating_mul(KEYS_PERCENT) / 100 / keys.max(1);
        u32::try_from(shards).unwrap_or(u32::MAX)
    }

    /// Records the number of other nodes that share a shard with this one.
    pub fn set_peers(&self, peers: usize) {
        self.peers.store(peers.max(1), Ordering::Relaxed);
    }

    /// Divides the caches among `shards` shards.
    ///
    /// # Errors
    /// When the memory is too small for that number. The previous division then stays in place.
    pub fn set_hosted_shards(&self, shards: usize) -> Result<(), BudgetTooSmall> {
        let shards = shards.max(1);
        Self::check(self.memory_bytes, shards)?;
        let mut demand = self.demand.lock();
        demand.shards = shards;
        self.divide_caches(&demand);
        Ok(())
    }

    /// Divides among the shards what connections leave of the caches' share. A shard adopts its new limits when it next
    /// applies an entry.
    fn divide_caches(&self, demand: &Demand) {
        let bytes = self.percent(CACHES_PERCENT) - demand.connections.borrowed_bytes();
        let caches = (demand.shards, scale_limits(bytes / demand.shards));
        if **self.caches.load() != caches {
            self.caches.store(Arc::new(caches));
        }
    }

    /// Cache limits of each hosted shard.
    #[must_use]
    pub fn limits(&self) -> Limits {
        self.caches.load().1
    }

    /// Cache limits of a shard whose key filter takes `filter` bytes now. The filter may grow into the space that other
    /// shards' filters leave unused.
    #[must_use]
    pub fn limits_with_filter(&self, filter: usize) -> Limits {
        let caches = self.caches.load();
        let all = caches.0 * caches.1.filter_bytes;
        let others = self.filters.load(Ordering::Relaxed).saturating_sub(filter);
        Limits {
            filter_bytes: all.saturating_sub(others).min(MAX_FILTER_BYTES),
            ..caches.1
        }
    }

    /// Records that the size of a shard's key filter changed, including from or to 0 when the shard starts or ends.
    pub fn update_filter_bytes(&self, before: usize, after: usize) {
        self.filters.fetch_add(after, Ordering::Relaxed);
        self.filters.fetch_sub(before, Ordering::Relaxed);
    }

    /// Bytes for the store.
    #[must_use]
    pub fn store_bytes(&self) -> usize {
        self.percent(STORE_PERCENT)
    }

    /// Limits the bytes of commands that are not answered yet.
    #[must_use]
    pub fn commands(&self) -> &Arc<MemoryLimit> {
        &self.commands
    }

    /// Limits the memory of queries in progress, in units of [`QUERY_UNIT_BYTES`].
    #[must_use]
    pub fn queries(&self) -> &Arc<Semaphore> {
        &self.queries
    }

    /// The memory budget, in bytes.
    #[must_use]
    pub fn memory_bytes(&self) -> usize {
        self.memory_bytes
    }

    fn percent(&self, share: usize) -> usize {
        self.memory_bytes / 100 * share
    }
}

impl PeerBudget for Budget {
    fn bytes_per_peer(&self) -> usize {
        // The other half is for entries that this node sends: see `bytes_per_replication`.
        self.percent(PEERS_PERCENT) / 2 / self.peers.load(Ordering::Relaxed)
    }

    fn bytes_per_replication(&self) -> usize {
        let followers = self.peers.load(Ordering::Relaxed).min(MAX_FOLLOWERS);
        self.percent(PEERS_PERCENT) / 2 / followers / self.caches.load().0
    }
}

/// The default limits, scaled down to `bytes`. Larger caches would bring nothing, since the defaults hold a venue's
/// whole booking window. Only the key filter may exceed its default, for shards with millions of bookings.
fn scale_limits(bytes: usize) -> Limits {
    let defaults = Limits::default();
    let spare = bytes.saturating_sub(cache_bytes(&defaults));
    let all = cache_bytes(&defaults) as u128;
    let part = |count: usize| {
        let scaled = count as u128 * bytes as u128 / all;
        usize::try_from(scaled).unwrap_or(count).clamp(MIN_CACHE_ENTRIES, count)
    };
    Limits {
        slots: part(defaults.slots),
        hours: part(defaults.hours),
        records: part(defaults.records),
        catalogue_bytes: part(defaults.catalogue_bytes),
        filter_bytes: (part(defaults.filter_bytes) + spare).min(MAX_FILTER_BYTES),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use super::*;

    const MIB: usize = 1 << 20;

    #[test]
    fn all_shares_fit_into_the_memory() {
        for (memory, shards) in [(64 * MIB, 8), (512 * MIB, 8), (512 * MIB, 64), (4096 * MIB, 256)] {
            for (peers, connections) in [(0, 16), (2, 16), (6, 48), (99, 100), (99, usize::MAX)] {
                let budget = Budget::new(memory, 2);
                budget.set_peers(peers);
                budget.set_hosted_shards(shards).unwrap();
                let admit_all = |kind| {
                    std::iter::from_fn(|| budget.admit(kind))
                        .take(connections)
                        .collect::<Vec<_>>()
                };
                let open = [admit_all(CallerKind::Node), admit_all(CallerKind::Client)];
                let windows = open.iter().flatten().map(|place| match place.window() {
                    Window::Wide => budget.window_bytes() as usize,
                    Window::Narrow => NARROW_WINDOW_BYTES as usize,
                });
                let keys = usize::try_from(KeyWindow::default().bytes()).unwrap() * shards;
                let peers = peers.max(1);
                let sum = budget.store_bytes()
                    + cache_bytes(&budget.limits()) * shards
                    + keys
                    + budget.commands().limit()
                    + budget.queries().available_permits() * QUERY_UNIT_BYTES
                    + peers * budget.bytes_per_peer()
                    + shards * peers.min(MAX_FOLLOWERS) * budget.bytes_per_replication()
                    + windows.sum::<usize>();
                assert!(
                    sum <= memory,
                    "{sum} of {memory} with {shards} shards and {peers} peers"
                );
                // At least 70 % must be in use. With more than 1 GiB the caches reach their maximum size, and part of
                // the memory stays free.
                assert!(sum > memory * 7 / 10 || memory > 1024 * MIB, "{sum} of {memory}");
            }
        }
    }

    #[test]
    fn narrow_windows_are_borrowed_from_the_caches_and_returned() {
        let budget = Budget::new(512 * MIB, 2);
        budget.set_hosted_shards(32).unwrap();
        let before = budget.limits();
        let mut open: Vec<_> = (0..32).map(|_| budget.admit(CallerKind::Client).unwrap()).collect();
        assert!(open.iter().all(|place| place.window() == Window::Wide));
        assert_eq!((budget.limits(), budget.window_bytes()), (before, 559_240));

        open.extend(std::iter::from_fn(|| budget.admit(CallerKind::Client)));
        assert!(budget.limits().slots < before.slots);
        let node = budget.admit(CallerKind::Node).unwrap();
        assert_eq!(node.window(), Window::Wide, "clients have taken a place of nodes");
        drop(open);
        assert_eq!(budget.limits(), before);
    }

    /// docs/limits.md has these numbers.
    #[test]
    fn more_memory_allows_more_connections() {
        for (memory, nodes, clients) in [(64, 50, 100), (512, 289, 578), (4_096, 2_252, 4_505)] {
            let budget = Budget::new(memory * MIB, 2);
            let limits = [CallerKind::Node, CallerKind::Client].map(|kind| budget.max_connections(kind));
            assert_eq!(limits, [nodes, clients], "{memory}MiB");
        }
    }

    #[test]
    fn a_shard_replicates_as_fast_among_a_hundred_nodes_as_among_seven() {
        let budget = Budget::new(512 * MIB, 2);
        let among_three = budget.bytes_per_replication();
        budget.set_peers(6);
        let among_seven = budget.bytes_per_replication();
        budget.set_peers(99);
        assert!(among_seven < among_three);
        assert_eq!(budget.bytes_per_replication(), among_seven);
    }

    #[test]
    fn max_shards_is_the_largest_number_that_is_accepted() {
        for memory in [64 * MIB, 120 * MIB, 512 * MIB, 1_000_000_007] {
            let max = Budget::new(memory, 2).max_shards() as usize;
            assert!(Budget::check(memory, max).is_ok() && Budget::check(memory, max + 1).is_err());
        }
    }

    #[test]
    fn caches_shrink_with_more_shards_down_to_a_minimum() {
        let budget = Budget::new(512 * MIB, 2);
        budget.set_hosted_shards(8).unwrap();
        let before = budget.limits();
        budget.set_hosted_shards(32).unwrap();
        assert!(budget.limits().slots < before.slots && budget.limits().slots >= MIN_CACHE_ENTRIES);
        budget.set_hosted_shards(8).unwrap();
        assert_eq!(budget.limits(), before);
    }

    #[test]
    fn a_key_filter_grows_into_the_space_that_other_shards_leave() {
        let budget = Budget::new(512 * MIB, 2);
        budget.set_hosted_shards(4).unwrap();
        let share = budget.limits().filter_bytes;
        assert_eq!(budget.limits_with_filter(0).filter_bytes, 4 * share);
        budget.update_filter_bytes(0, 3 * share);
        assert_eq!(budget.limits_with_filter(0).filter_bytes, share);
        assert_eq!(budget.limits_with_filter(3 * share).filter_bytes, 4 * share);
        budget.update_filter_bytes(3 * share, share / 2);
        assert_eq!(budget.limits_with_filter(0).filter_bytes, 4 * share - share / 2);
    }

    #[test]
    fn too_many_shards_are_refused_and_the_error_names_the_memory_that_they_need() {
        let budget = Budget::new(64 * MIB, 2);
        budget.set_hosted_shards(8).unwrap();
        let before = budget.limits();
        let refused = budget.set_hosted_shards(64).unwrap_err();
        assert_eq!(budget.limits(), before);
        assert!(refused.to_string().contains("64 shards need at least"), "{refused}");
        Budget::new(refused.needed_bytes, 2).set_hosted_shards(64).unwrap();
        assert!(
            Budget::new(refused.needed_bytes - MIB, 2)
                .set_hosted_shards(64)
                .is_err()
        );
    }
}
