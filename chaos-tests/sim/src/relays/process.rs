//! One simulated relay, and its faults: it is killed, stopped, paused or cut off from the cluster, or its wall clock is
//! wrong. The faults of nodes affect its links too, as they do those of routers.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use rotunda_booking::command::Command;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;
use rotunda_history::lines::{Fault, Line, Phase};
use rotunda_outbox::{Cluster, Settings};
use rotunda_protocol::client::{ClientError, ClusterClient};
use rotunda_protocol::shard_map::ShardMap;
use rotunda_raft_storage::scope::Scope;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::World;
use super::receivers::Receivers;
use crate::faults::clock_offset_ms;
use crate::net::HostId;
use crate::rng::SeededRng;

/// Shortest and longest time between two faults of a relay.
const UPTIME: (Duration, Duration) = (Duration::from_secs(2), Duration::from_secs(40));
/// Shortest and longest fault. About half of them outlast a lease.
const FAULT_TIME: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(20));
/// How long a relay may take to stop.
const STOP_TIMEOUT: Duration = Duration::from_secs(20);
/// The id of a relay's fault is its host times this, plus a number. The faults of nodes have small ids.
const FAULT_IDS: u64 = 1_000_000;

#[derive(Clone, Copy)]
enum RelayFault {
    Kill,
    Stop,
    Pause,
    CutOff,
    WrongClock,
}

/// Each fault with its name in histories, and the name of its count.
const FAULTS: [(RelayFault, &str, &str); 5] = [
    (RelayFault::Kill, "kill", "relays killed"),
    (RelayFault::Stop, "stop", "relays stopped"),
    (RelayFault::Pause, "pause", "relays paused"),
    (RelayFault::CutOff, "partition", "relays cut off"),
    (RelayFault::WrongClock, "clock-jump", "relays with a wrong clock"),
];

/// A running relay. It is killed when this is dropped.
struct Process {
    scope: Scope,
    stop: CancellationToken,
    task: JoinHandle<()>,
}

/// Runs the relay of a host until the relays are closed. Returns the reason if it ends by itself, or does not stop.
pub(super) async fn supervise(world: Arc<World>, receivers: Receivers, host: HostId) -> Option<String> {
    let (mut rng, skew_ms) = (world.rng(&format!("relay {host}")), Arc::<AtomicI64>::default());
    let start = |rng: &mut SeededRng| Process::start(&world, &receivers, host, &skew_ms, rng.number());
    let mut process = start(&mut rng);
    let mut id = u64::from(host) * FAULT_IDS;
    while world.wait(rng.duration(UPTIME.0, UPTIME.1)).await && !process.task.is_finished() {
        let (fault, name, counted) = FAULTS[rng.below(FAULTS.len())];
        id += 1;
        let record = |phase| {
            world.history.write(Line::Fault(Fault {
                line: 0,
                id,
                fault: name.to_owned(),
                target: format!("relay {host}"),
                phase,
                at_ns: world.elapsed_ns(),
            }));
        };
        if let RelayFault::Stop = fault
            && let Err(why) = process.stop().await
        {
            return Some(format!("relay {host} {why}"));
        }
        // Stopping takes some time, in which the faults may have ended.
        let is_recorded = !world.healed.is_cancelled();
        is_recorded.then(|| record(Phase::Begin));
        world.count(counted);
        match fault {
            RelayFault::Kill | RelayFault::Stop => process.scope.kill(),
            RelayFault::Pause => process.scope.pause(),
            RelayFault::CutOff => world.net.isolate(host, true),
            RelayFault::WrongClock => skew_ms.store(clock_offset_ms(rng.number()), Ordering::Relaxed),
        }
        world.wait(rng.duration(FAULT_TIME.0, FAULT_TIME.1)).await;
        match fault {
            RelayFault::Kill | RelayFault::Stop => process = start(&mut rng),
            RelayFault::Pause => process.scope.resume(),
            RelayFault::CutOff => world.net.isolate(host, false),
            RelayFault::WrongClock => skew_ms.store(0, Ordering::Relaxed),
        }
        is_recorded.then(|| record(Phase::End));
    }
    world.closed.cancelled().await;
    process.stop().await.err().map(|why| format!("relay {host} {why}"))
}

impl Process {
    fn start(world: &Arc<World>, receivers: &Receivers, host: HostId, skew_ms: &Arc<AtomicI64>, seed: u64) -> Self {
        let (scope, stop) = (Scope::of_node(host), CancellationToken::new());
        let (of_clock, skew_ms) = (Arc::clone(world), Arc::clone(skew_ms));
        let (sinks, webhooks) = receivers.sinks(&scope);
        let settings = Settings {
            name: format!("relay-{host}"),
            sinks,
            webhooks: Some(webhooks),
            remind_before: remind_before(world),
            clock: Arc::new(move || Timestamp(of_clock.now().0 + skew_ms.load(Ordering::Relaxed))),
            seed,
        };
        let cluster = Arc::new(RelayCluster {
            client: (world.connect)(host),
            scope: scope.clone(),
        });
        let task = scope.spawn(rotunda_outbox::run(cluster, settings, stop.clone()));
        Self { scope, stop, task }
    }

    async fn stop(&mut self) -> Result<(), String> {
        let was_running = !self.task.is_finished();
        self.stop.cancel();
        match timeout(STOP_TIMEOUT, &mut self.task).await {
            Ok(Ok(())) if was_running => Ok(()),
            Ok(Ok(())) => Err("ended by itself".to_owned()),
            Ok(Err(error)) => Err(format!("ended by itself: {error}")),
            Err(_) => Err(format!("did not stop within {STOP_TIMEOUT:?}")),
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.scope.kill();
    }
}

/// A simulation takes minutes, and its visits are spread over days. So each start of a relay gets a longer lead, by
/// which the reminders of a later slot fall due within a minute.
fn remind_before(world: &World) -> Option<Duration> {
    let passed = world.begun.elapsed().as_millis() * world.visits.len() as u128 / world.span.as_millis().max(1);
    let visit = world
        .visits
        .get(usize::try_from(passed).ok()?)
        .or(world.visits.last())?;
    u64::try_from(visit.0 - world.now().0).ok().map(Duration::from_millis)
}

/// The cluster, as a simulated relay uses it. The relay's jobs are tasks outside of its scope, so each call is put into
/// the scope: it makes no progress while the relay is paused, and none after it was killed.
struct RelayCluster {
    client: ClusterClient,
    scope: Scope,
}

impl Cluster for RelayCluster {
    fn shard_map(&self) -> Arc<ShardMap> {
        self.client.map()
    }

    fn read(&self, query: Query) -> BoxFuture<'_, Result<Answer, ClientError>> {
        Box::pin(self.scope.clone().wrap(Cluster::read(&self.client, query)))
    }

    fn write(&self, command: Command) -> BoxFuture<'_, Result<Outcome, ClientError>> {
        Box::pin(self.scope.clone().wrap(Cluster::write(&self.client, command)))
    }
}
