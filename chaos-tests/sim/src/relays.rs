//! Everything in a simulation that delivers events: the relays, their receivers, and a manager who changes a
//! subscription and requests replays. Each relay runs the real `rotunda_outbox::run` with the real cluster client.
//!
//! There are three sinks: a broker, mail with reminders, and one subscription. After the last fault each of them must
//! reach the end of every outbox; invariant I20 then compares what the receivers got with the outboxes.

mod manager;
mod process;
mod receivers;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_booking::query::EventKind;
use rotunda_booking::time::Timestamp;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use self::manager::Manager;
use self::receivers::Receivers;
use super::cluster::START_MS;
use super::net::{HostId, Net};
use super::plan::Plan;
use super::rng::SeededRng;
use super::routers::Connect;
use super::visitors::{HistoryBuffer, Offer};

/// Network host of the first relay.
const FIRST_HOST: HostId = 161;

/// Name of the broker in the relays' settings.
const BROKER: &str = "warehouse";

/// The kinds of events that are sent as mail.
const MAIL_KINDS: [EventKind; 6] = [
    EventKind::OrderConfirmed,
    EventKind::OrderRebooked,
    EventKind::OrderCancelled,
    EventKind::OrderRefunded,
    EventKind::OrderContactChanged,
    EventKind::OrderReminder,
];

/// Pauses between the attempts of a mail. Few and short, so that some mail is parked after its last attempt.
const MAIL_RETRIES: &[Duration] = &[Duration::from_secs(2), Duration::from_secs(10)];

/// What relays, receivers and the manager share.
struct World {
    seed: u64,
    span: Duration,
    begun: Instant,
    net: Net,
    connect: Connect,
    history: HistoryBuffer,
    /// The starts of the slots that orders can book, in order.
    visits: Vec<Timestamp>,
    /// Cancelled when the faults end.
    healed: CancellationToken,
    /// Cancelled when the relays should stop.
    closed: CancellationToken,
    counts: Mutex<BTreeMap<&'static str, u64>>,
}

impl World {
    fn rng(&self, name: &str) -> SeededRng {
        SeededRng::stream(self.seed, &format!("relays: {name}"))
    }

    fn elapsed_ns(&self) -> u64 {
        u64::try_from(self.begun.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }

    /// The time of a correct wall clock.
    fn now(&self) -> Timestamp {
        Timestamp(START_MS.saturating_add_unsigned(self.elapsed_ns() / 1_000_000))
    }

    fn count(&self, what: &'static str) {
        *self.counts.lock().entry(what).or_default() += 1;
    }

    /// Waits for a time. Returns false as soon as the faults have ended.
    async fn wait(&self, time: Duration) -> bool {
        let sleeping = tokio::time::sleep(time);
        self.healed.run_until_cancelled(sleeping).await;
        !self.healed.is_cancelled()
    }
}

/// See the module.
pub struct Relays {
    world: Arc<World>,
    manager: Arc<Manager>,
    /// The relays, and the faults of receivers and the manager. A task returns why its relay ended by itself.
    tasks: JoinSet<Option<String>>,
}

impl Relays {
    /// The network hosts of a plan's relays.
    pub fn hosts(plan: &Plan) -> impl Iterator<Item = HostId> + Clone + use<> {
        FIRST_HOST..FIRST_HOST + plan.relays
    }

    /// Subscribes, starts the relays, and begins their faults. `harness` is the network host of the manager.
    ///
    /// # Errors
    /// The reason, if the cluster does not answer.
    pub async fn open(
        plan: &Plan,
        (net, connect, harness): (Net, Connect, HostId),
        offers: &[Offer],
        history: HistoryBuffer,
        begun: Instant,
    ) -> Result<Self, String> {
        let mut visits: Vec<_> = offers.iter().map(|offer| offer.slot.start).collect();
        visits.sort_unstable();
        let world = Arc::new(World {
            seed: plan.seed,
            span: plan.span(),
            begun,
            net,
            connect,
            history,
            visits,
            healed: CancellationToken::new(),
            closed: CancellationToken::new(),
            counts: Mutex::default(),
        });
        let subscribed = Manager::subscribe(Arc::clone(&world), harness).await;
        let manager = Arc::new(subscribed.map_err(|error| format!("the manager cannot subscribe: {error}"))?);
        let receivers = Receivers::new(&world, manager.subscription());
        let mut tasks = JoinSet::new();
        for host in Self::hosts(plan) {
            tasks.spawn(process::supervise(Arc::clone(&world), receivers.clone(), host));
        }
        let meddling = Arc::clone(&manager);
        tasks.spawn(async move {
            futures::join!(receivers.misbehave(), meddling.meddle());
            None
        });
        Ok(Self { world, manager, tasks })
    }

    /// Ends the faults of relays and receivers.
    pub fn heal(&self) {
        self.world.healed.cancel();
    }

    /// Waits until the sinks have caught up, stops the relays, and records the sinks in the history. Returns what went
    /// wrong, if anything did.
    pub async fn close(&mut self) -> Option<String> {
        let mut stuck = self.manager.wait_for_sinks().await.err();
        self.world.closed.cancel();
        while let Some(ended) = self.tasks.join_next().await {
            stuck = ended.unwrap_or_else(|error| Some(error.to_string())).or(stuck);
        }
        let recorded = self.manager.record_sinks().await;
        stuck.or(recorded.err().map(|error| format!("the sinks cannot be read: {error}")))
    }

    /// Counts of what happened, by name.
    #[must_use]
    pub fn counts(&self) -> BTreeMap<&'static str, u64> {
        self.world.counts.lock().clone()
    }
}
