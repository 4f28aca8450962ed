//! Runs one simulation: starts the cluster, imports the venues, lets visitors book while faults come and go, ends all
//! faults, waits until the cluster serves, all orders are settled, the sinks have caught up and the replicas agree, and
//! checks the invariants.

mod counts;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::OptionFuture;
use rotunda_history::faults::FaultKind;
use rotunda_history::invariants::{self, Verdict};
use rotunda_history::lines::{Header, Heal, Healing, Line, StateHash};
use rotunda_history::reader::SavedHistory;
use rotunda_history::text::Digest;
use rotunda_history::writer::Writer;
use rotunda_protocol::client::{ClientConfig, ClusterClient};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout_at};
use xxhash_rust::xxh3::xxh3_64;

use self::counts::counts;
use super::cluster::{KEY_WINDOW, SimCluster};
use super::counters::{CounterRecorder, DAMAGED_SNAPSHOTS};
use super::elastic::director::{Director, OPERATOR_HOST};
use super::elastic::observer::MapChange;
use super::faults::{Nemesis, PlannedFault};
use super::net::{LinkConditions, Net, NetCounts};
use super::plan::{Plan, VisitorPlan};
use super::relays::Relays;
use super::rng::SeededRng;
use super::routers::Connect;
use super::shop::Shop;
use super::staff::Staff;
use super::visitors::{self, HistoryBuffer, SharedTickets, Visitor};

/// Network host of the first visitor.
const FIRST_CLIENT_HOST: u32 = 101;
/// Network host of the harness: the client with which this module imports the venues, and later checks that every shard
/// serves. No fault affects it.
const HARNESS_HOST: u32 = 200;

/// Clients know the founders and this many spare nodes, since all founders may leave. A client tries its addresses in
/// turn, so it would get its first map late if most of them were not running.
const SPARE_SEEDS: usize = 4;

/// How long the cluster may take to start and to import the venues.
const SETUP_TIMEOUT: Duration = Duration::from_secs(120);
/// How soon every shard has to serve after the last fault (invariant I12).
const HEAL_WITHIN: Duration = Duration::from_secs(15);
/// How long replicas may take to agree after every shard has served.
const AGREEMENT_TIMEOUT: Duration = Duration::from_secs(60);
/// How often the harness checks for nodes that ended by themselves.
const CRASH_CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// A node that ended by itself is started again after this delay.
const RESTART_DELAY: Duration = Duration::from_secs(2);

/// Result of a simulation.
#[derive(Debug)]
pub struct Outcome {
    /// The whole history.
    pub history: SavedHistory,
    /// The verdict of each invariant.
    pub verdicts: Vec<Verdict>,
    /// Digest of everything that happened. The same plan gives the same digest.
    pub trace: u64,
    /// Number of injected faults, by kind.
    pub faults: BTreeMap<FaultKind, u64>,
    /// Counts of network events.
    pub net: NetCounts,
    /// Further counts, by name.
    pub counts: BTreeMap<&'static str, u64>,
    /// Nodes that ended by themselves, with the reason.
    pub crashes: Vec<(u32, String)>,
    /// What the nodes' own checks have found although no fault explains it. The product may recover from that, but it
    /// shows a bug.
    pub alarm: Option<String>,
    /// The most steps that any visitor took.
    pub steps: u64,
    /// The changes of the shard map, and when they arrived.
    pub map_changes: Vec<MapChange>,
    /// Why the run did not complete: the cluster did not start, serve or agree in time.
    pub stuck: Option<String>,
}

/// Simulates a plan on a runtime of its own. `counters` records the nodes' metrics, if given.
///
/// Run one simulation at a time in a process, since the metrics recorder belongs to the whole process.
///
/// Random choices of the product itself, such as the client's jitter, do not come from the plan's streams but from the
/// thread's generator, which this function seeds.
///
/// # Panics
/// If no runtime can be created.
#[must_use]
pub fn simulate(plan: &Plan, counters: Option<&CounterRecorder>) -> Outcome {
    fastrand::seed(plan.seed);
    rotunda_raft_storage::seed_this_thread(plan.seed);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .rng_seed(tokio::runtime::RngSeed::from_bytes(&plan.seed.to_be_bytes()))
        .build()
        .expect("a runtime");
    runtime.block_on(run(plan, counters))
}

async fn run(plan: &Plan, counters: Option<&CounterRecorder>) -> Outcome {
    let begun = Instant::now();
    let net = Net::new(SeededRng::stream(plan.seed, "net"), LinkConditions::default());
    let mut cluster = SimCluster::new(
        net.clone(),
        plan.size,
        plan.topology(),
        SeededRng::stream(plan.seed, "world"),
    );
    let history = HistoryBuffer::default();
    let nodes = cluster.nodes().into_iter().take(plan.size.nodes as usize + SPARE_SEEDS);
    let seeds: Vec<String> = nodes.map(Net::address).collect();
    let client = {
        let net = net.clone();
        move |host| {
            ClusterClient::connect(ClientConfig {
                seeds: seeds.clone(),
                dial: net.dial(host),
                ..ClientConfig::default()
            })
        }
    };
    for node in cluster.nodes() {
        cluster.start(node);
    }
    let harness = client(HARNESS_HOST);
    let host = |visits: &VisitorPlan| FIRST_CLIENT_HOST + visits.visitor;
    let buyers = plan.visits.iter().filter(|visits| !visits.only_reads);
    let routers = Shop::hosts(plan).iter().copied().chain(Relays::hosts(plan));
    let routers = routers.chain(plan.elasticity.as_ref().map(|_| OPERATOR_HOST));
    let mut nemesis = Nemesis::new(
        history.clone(),
        plan.visits.iter().map(host).chain(routers.clone()).collect(),
        buyers.map(host).chain(routers).collect(),
    );
    let mut shop = (!Shop::hosts(plan).is_empty()).then(|| {
        let connect = Box::new(client.clone());
        Shop::open(plan, connect, history.clone(), begun)
    });
    let mut crashes = Vec::new();
    let mut stuck = None;
    let mut relays = None;
    let mut director = None;
    let mut steps = 0;
    match visitors::import_venues(&harness, plan, Instant::now() + SETUP_TIMEOUT).await {
        Err(error) => stuck = Some(format!("the cluster did not start: {error}")),
        Ok(offers) => {
            let offers = Arc::new(offers);
            let (stop, _) = watch::channel(false);
            let tickets = SharedTickets::default();
            let visitor = |visits: &VisitorPlan| {
                let (offers, history) = (Arc::clone(&offers), history.clone());
                let client = client(FIRST_CLIENT_HOST + visits.visitor);
                Visitor::new(visits, client, offers, tickets.clone(), plan, history, begun)
            };
            let visitors = plan.visits.iter().filter(|visits| !visits.buys_orders);
            let visitors = visitors.map(visitor).collect();
            let staff = match plan.commerce {
                true => Some(Staff::open(client(HARNESS_HOST), plan.seed, history.clone(), begun).await),
                false => None,
            };
            let mut offers_of_orders = Vec::new();
            let buyers = match &shop {
                Some(shop) => {
                    let deadline = Instant::now() + SETUP_TIMEOUT;
                    let offers = visitors::with_later_slots(&harness, &offers, deadline).await;
                    offers_of_orders = offers.unwrap_or_default();
                    let vouchers = staff.as_ref().map(Staff::vouchers);
                    shop.buyers(plan, &Arc::new(offers_of_orders.clone()), &tickets, vouchers.as_ref())
                }
                None => Vec::new(),
            };
            if plan.relays > 0 {
                let network = (net.clone(), Box::new(client.clone()) as Connect, HARNESS_HOST);
                match Relays::open(plan, network, &offers_of_orders, history.clone(), begun).await {
                    Ok(opened) => relays = Some(opened),
                    Err(why) => stuck = Some(why),
                }
            }
            let mut visits = visitors::start(visitors, buyers, &stop);
            let staff = staff.map(|staff| tokio::spawn(staff.work(stop.subscribe())));
            let elasticity = plan.elasticity.as_ref();
            director = elasticity.map(|changes| Director::new(changes, cluster.observer(), &client));
            inject_faults(plan, &mut cluster, &mut nemesis, director.as_mut(), &mut crashes).await;
            nemesis.heal(&mut cluster);
            shop.as_mut().map(Shop::heal);
            relays.as_ref().map(Relays::heal);
            stuck = stuck.or(wait_until_served(plan, &mut cluster, &harness, &history, &mut crashes).await);
            if let (Some(director), None) = (&mut director, &stuck) {
                director.wait_for_rest(&mut cluster, &mut crashes).await;
            }
            stop.send_replace(true);
            while let Some(taken_steps) = visits.join_next().await {
                steps = steps.max(taken_steps.unwrap_or(0));
            }
            let staff = OptionFuture::from(staff).await.and_then(Result::ok);
            if let (Some(shop), None) = (&mut shop, &stuck) {
                stuck = shop.close(HARNESS_HOST).await;
            }
            if let (Some(staff), None) = (staff, &stuck) {
                staff.audit().await;
            }
            if let (Some(relays), None) = (&mut relays, &stuck) {
                stuck = relays.close().await;
            }
            if stuck.is_none() {
                stuck = wait_for_agreement(&cluster, &harness, &history).await;
            }
        }
    }
    let mut lines = history.take();
    lines.extend(cluster.applied().lines());
    lines.extend(cluster.observer().lines().into_iter().map(Line::Placement));
    lines.extend(shop.iter().flat_map(Shop::book).map(Line::Payment));
    let mut outcome = finish(plan, &cluster, &nemesis, lines, counters);
    outcome.counts.extend(shop.iter().flat_map(Shop::counts));
    outcome.counts.extend(relays.iter().flat_map(Relays::counts));
    outcome.counts.extend(director.iter().flat_map(Director::counts));
    (outcome.steps, outcome.crashes, outcome.stuck) = (steps, crashes, stuck);
    outcome
}

/// Begins and ends the planned faults, lets the director act, and restarts nodes that ended by themselves. That includes
/// nodes that have left the cluster, since a supervisor may restart those too.
async fn inject_faults(
    plan: &Plan,
    cluster: &mut SimCluster,
    nemesis: &mut Nemesis,
    mut director: Option<&mut Director>,
    crashes: &mut Vec<(u32, String)>,
) {
    let begun = Instant::now();
    let mut pending = plan.faults.iter().copied().peekable();
    let mut active: Vec<(Instant, u64)> = Vec::new();
    let mut restarts: Vec<(Instant, u32)> = Vec::new();
    let mut next_crash_check = begun + CRASH_CHECK_INTERVAL;
    let end = begun + plan.span();
    let starts_at = |planned: &PlannedFault| begun + Duration::from_millis(planned.at_ms);
    loop {
        let next_fault = pending.peek().map(starts_at);
        let next_end = active.iter().map(|(at, _)| *at).min();
        let next_restart = restarts.iter().map(|(at, _)| *at).min();
        let next_action = director.as_deref().and_then(Director::next_action);
        let wake = [
            next_fault,
            next_end,
            next_restart,
            next_action,
            Some(next_crash_check),
            Some(end),
        ]
        .into_iter()
        .flatten()
        .min()
        .unwrap_or(end);
        let _ = timeout_at(wake, cluster.observer().stepped()).await;
        let now = Instant::now();
        for node in cluster.take_ended(crashes) {
            restarts.push((now + RESTART_DELAY, node));
        }
        match &mut director {
            Some(director) => active.extend(director.act(cluster, nemesis)),
            None => drop(cluster.observer().take_steps()),
        }
        while let Some(planned) = pending.next_if(|planned| starts_at(planned) <= now) {
            nemesis.wait_for_worst_moment(cluster, &planned).await;
            if let Some(id) = nemesis.begin(cluster, planned) {
                active.push((now + Duration::from_millis(planned.lasts_ms), id));
            }
        }
        let due: Vec<u64> = active.iter().filter(|(at, _)| *at <= now).map(|(_, id)| *id).collect();
        active.retain(|(at, _)| *at > now);
        for id in due {
            nemesis.end(cluster, id);
        }
        let due: Vec<u32> = restarts
            .iter()
            .filter(|(at, _)| *at <= now)
            .map(|(_, node)| *node)
            .collect();
        restarts.retain(|(at, _)| *at > now);
        for node in due {
            cluster.start(node);
        }
        if next_crash_check <= now {
            next_crash_check = Instant::now() + CRASH_CHECK_INTERVAL;
        }
        if now >= end {
            return;
        }
    }
}

/// Waits until every shard that has a venue serves. Returns the reason if one does not in time.
async fn wait_until_served(
    plan: &Plan,
    cluster: &mut SimCluster,
    harness: &ClusterClient,
    history: &HistoryBuffer,
    crashes: &mut Vec<(u32, String)>,
) -> Option<String> {
    let heal = |phase, at_ns| Line::Heal(Heal { line: 0, phase, at_ns });
    history.write(heal(Healing::Begin, cluster.now_ns()));
    let deadline = Instant::now() + HEAL_WITHIN;
    let mut rng = SeededRng::stream(plan.seed, "heal");
    let venues: Vec<_> = harness.map().venues().iter().map(|venue| venue.number).collect();
    for venue in venues {
        let command = visitors::probe_command(&mut rng, venue);
        let served = loop {
            // A node that crashed before the faults ended is started again, as a supervisor would do.
            for node in cluster.take_ended(crashes) {
                cluster.start(node);
            }
            let attempt = (Instant::now() + Duration::from_secs(1)).min(deadline);
            match harness.submit(&command, attempt).await {
                Ok(_) => break true,
                Err(_) if Instant::now() < deadline => sleep(Duration::from_millis(20)).await,
                Err(_) => break false,
            }
        };
        if !served {
            return Some(format!(
                "venue {} did not serve {HEAL_WITHIN:?} after the last fault",
                venue.0
            ));
        }
    }
    history.write(heal(Healing::Served, cluster.now_ns()));
    None
}

/// Waits until all replicas have applied the same index, then records their state hashes. Returns the reason if they do
/// not agree in time.
async fn wait_for_agreement(cluster: &SimCluster, harness: &ClusterClient, history: &HistoryBuffer) -> Option<String> {
    let deadline = Instant::now() + AGREEMENT_TIMEOUT;
    loop {
        let statuses = harness.node_status(Instant::now() + Duration::from_secs(2)).await;
        let mut by_shard: BTreeMap<u64, Vec<(u32, u64, [u8; 16])>> = BTreeMap::new();
        for (node, status) in &statuses {
            let Ok(status) = status else { continue };
            for replica in &status.replicas {
                let seen = (node.id, replica.applied, replica.state_hash);
                by_shard.entry(replica.shard).or_default().push(seen);
            }
        }
        let agree = by_shard
            .values()
            .all(|seen| seen.windows(2).all(|pair| pair[0].1 == pair[1].1));
        // Every replica of the map must be among them, however stale the map of the harness is.
        let is_complete = cluster.observer().listed().iter().all(|replica| {
            let mut seen = by_shard.get(&replica.group).into_iter().flatten();
            cluster.is_lost(replica.node) || seen.any(|(node, ..)| *node == replica.node)
        });
        if agree && is_complete && !by_shard.is_empty() {
            for (shard, seen) in by_shard {
                // The history has the logs of shards only, not that of the meta group, which manages the cluster and
                // has the number 0.
                for (node, index, hash) in seen.into_iter().filter(|_| shard != 0) {
                    let recomputed = cluster.recomputed_state_hash(node, shard);
                    for (index, hash) in [(index, hash)].into_iter().chain(recomputed) {
                        history.write(Line::Hash(StateHash {
                            line: 0,
                            node,
                            shard,
                            index,
                            hash: Digest(hash),
                        }));
                    }
                }
            }
            return None;
        }
        if Instant::now() > deadline {
            return Some(format!(
                "replicas did not agree {AGREEMENT_TIMEOUT:?} after the cluster served: {by_shard:?}"
            ));
        }
        sleep(Duration::from_millis(250)).await;
    }
}

fn finish(
    plan: &Plan,
    cluster: &SimCluster,
    nemesis: &Nemesis,
    lines: Vec<Line>,
    counters: Option<&CounterRecorder>,
) -> Outcome {
    let header = Header {
        name: "simulate".to_owned(),
        seed: Some(plan.seed),
        command: format!("rotunda-chaos simulate --seed {}", plan.seed),
        environment: BTreeMap::from([
            ("nodes".to_owned(), plan.size.nodes.to_string()),
            ("shards".to_owned(), plan.size.shards.to_string()),
        ]),
        key_window: Some((KEY_WINDOW.recent, KEY_WINDOW.spill)),
        heal_within_ms: u64::try_from(HEAL_WITHIN.as_millis()).ok(),
        ..Header::default()
    };
    let mut writer = Writer::new(Vec::new(), header).expect("writing to a vector cannot fail");
    for line in &lines {
        writer.write(line).expect("writing to a vector cannot fail");
    }
    let written = writer.end(cluster.now_ns()).expect("writing to a vector cannot fail");
    let history = SavedHistory::read(written.as_slice()).expect("the history was just written");
    let verdicts = invariants::check(&history).expect("a cluster's entries can be decoded");
    let net = cluster.net().counts();
    let mut trace = written;
    trace.extend_from_slice(format!("{net:?}").as_bytes());
    for node in cluster.nodes() {
        let digest = cluster.disk(node).map_or(0, rotunda_raft_storage::sim::SimDisk::digest);
        trace.extend_from_slice(&digest.to_be_bytes());
    }
    // The network changes no bytes, and a sender notices damage on its own disk.
    let damaged = counters.map_or(0, |counters| counters.of(DAMAGED_SNAPSHOTS));
    Outcome {
        alarm: (damaged > 0).then(|| format!("{damaged} snapshots were refused as damaged")),
        trace: xxh3_64(&trace),
        faults: nemesis.counts().clone(),
        net,
        counts: counts(&history, &verdicts, cluster, counters),
        verdicts,
        history,
        crashes: Vec::new(),
        steps: 0,
        map_changes: cluster.observer().map_changes(),
        stuck: None,
    }
}
