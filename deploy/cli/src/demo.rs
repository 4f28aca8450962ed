//! `rotunda demo`: starts a complete cluster on this machine, ready for bookings within seconds.
//!
//! The demo creates certificates, picks free loopback ports, starts nodes, routers, relays, a mailbox and a fake
//! payment provider, imports a museum network, and checks that every venue can be booked. It then prints addresses and
//! commands to try. After that it watches the processes: one that ends is reported and restarted, because users are
//! invited to kill nodes.
//!
//! When the demo ends (Ctrl-C, SIGTERM, a closed terminal, `--for`, or an error), it stops all processes and deletes
//! their data.

mod banner;
mod certificates;
mod first_booking;
mod first_order;
mod fleet;
mod folder;
pub(crate) mod mailbox;
mod pages;
mod payment_provider;
mod plans;
mod ports;
pub(crate) mod progress;
mod ready_file;
mod relays;

use std::path::Path;
use std::time::{Duration, Instant};

use rotunda_protocol::client::{ClientConfig, ClusterClient};
use rotunda_protocol::dial::{Secured, Tcp};
use tokio::signal::unix::{Signal, SignalKind, signal};

use self::banner::Banner;
use self::certificates::Certificates;
use self::first_booking::Offer;
use self::fleet::{Event, Fleet, Kind, Plan};
use self::folder::Folder;
pub(crate) use self::pages::HttpsAddress;
use self::pages::Pages;
pub(crate) use self::payment_provider::COMMAND as PAYMENT_PROVIDER_COMMAND;
use self::plans::Plans;
use self::progress::Step;
use self::relays::Relays;
use crate::args::DemoArguments;
use crate::binaries::Binaries;
use crate::failure::Failure;
use crate::http;
use crate::router::RouterClient;
use crate::say;

/// The catalogue that is imported without `--network`.
const MERIDIAN: &str = include_str!("../../config/meridian.yaml");

/// Time limit for starting the cluster: ten times the usual duration on a busy laptop. If starting takes longer,
/// something is wrong, and the logs show what.
const START_DEADLINE: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(50);
const WATCH_POLL: Duration = Duration::from_millis(100);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

/// Runs the command.
pub(crate) async fn run(arguments: DemoArguments) -> Result<(), Failure> {
    let binaries = Binaries::find()?;
    let relays = Relays::wanted(&arguments, &binaries)?;
    let network = match &arguments.network {
        Some(path) => std::fs::read(path).map_err(|error| {
            Failure::failed(format!("cannot read {}: {error}", path.display()))
                .next("use a catalogue in YAML or JSON: rotunda demo --network FILE")
        })?,
        None => MERIDIAN.as_bytes().to_vec(),
    };
    let mut interrupts = Interrupts::listen()?;
    let folder = Folder::make(arguments.data.as_deref(), arguments.keep)?;
    if let Some(ready) = &arguments.ready_file {
        // Delete the file of an earlier run, which would be mistaken for this one's.
        remove_ready_file(ready)?;
    }

    let mut fleet = Fleet::default();
    let outcome = tokio::select! {
        outcome = run_cluster(&arguments, &binaries, relays.as_ref(), network, &folder, &mut fleet) => outcome,
        () = interrupts.next() => Ok(()),
    };
    if outcome.is_ok() {
        eprintln!("stopping");
    }
    fleet.stop(folder.is_kept(), interrupts.next()).await;
    if let Some(ready) = &arguments.ready_file {
        remove_ready_file(ready)?;
    }
    let removed = folder.remove();
    outcome.and(removed)
}

/// Runs the demo from its first process until `--for` has passed.
async fn run_cluster(
    arguments: &DemoArguments,
    binaries: &Binaries,
    relays: Option<&Relays>,
    network: Vec<u8>,
    folder: &Folder,
    fleet: &mut Fleet,
) -> Result<(), Failure> {
    let deadline = Instant::now() + START_DEADLINE;
    let token = token();
    let certificates = match arguments.plain_inside {
        true => None,
        false => Some(Certificates::make(folder.path(), arguments)?),
    };
    let Plans {
        nodes,
        routers,
        relays: relay_plans,
        payment_provider,
        mailbox,
    } = plans::plan(
        arguments,
        binaries,
        relays,
        folder.path(),
        &token,
        certificates.as_ref(),
    )?;

    let step = Step::begin("starting nodes");
    let seeds: Vec<String> = nodes.iter().map(Plan::url).collect();
    for plan in nodes {
        fleet.start(plan)?;
    }
    wait_until_ready(fleet, Kind::Node, "/livez", &step, deadline).await?;
    step.done(&counted(arguments.nodes, "node is running", "nodes are running"));

    let step = Step::begin("electing leaders");
    let cluster = ClusterClient::connect(ClientConfig {
        seeds,
        dial: match &certificates {
            Some(certificates) => Secured::with(certificates.own_certificate()?),
            None => Tcp::shared(),
        },
        ..ClientConfig::default()
    });
    wait_for_leaders(fleet, &cluster, arguments.shards, &step, deadline).await?;
    step.done(&counted(arguments.shards, "shard has a leader", "shards have leaders"));

    let step = Step::begin("starting the payment provider");
    fleet.start(payment_provider)?;
    wait_until_ready(fleet, Kind::PaymentProvider, "/demo/book", &step, deadline).await?;
    step.done("a fake payment provider is running");

    let step = Step::begin("starting routers");
    let router_address = routers.first().map(Plan::url).unwrap_or_default();
    for plan in routers {
        fleet.start(plan)?;
    }
    wait_until_ready(fleet, Kind::Router, "/readyz", &step, deadline).await?;
    step.done(&counted(arguments.routers, "router is ready", "routers are ready"));

    let router = RouterClient::new(&router_address, Some(token.clone()), None)?;
    let step = Step::begin("importing venues");
    let venues = import(&router, network, &step, deadline).await?;
    step.done(&format!("{venues} venues imported"));

    let step = Step::begin("testing bookings");
    let offers = first_bookings(fleet, &router, deadline).await?;
    step.done(&format!("{} venues can be booked", offers.len()));

    if let (Some(relays), Some(mailbox)) = (relays, mailbox) {
        let step = Step::begin("starting relays");
        fleet.start(mailbox)?;
        wait_until_ready(fleet, Kind::Mailbox, "/api/mails", &step, deadline).await?;
        for plan in relay_plans {
            fleet.start(plan)?;
        }
        wait_until_ready(fleet, Kind::Relay, "/readyz", &step, deadline).await?;
        step.done(&format!(
            "{} and a mailbox are ready",
            counted(relays.count, "relay", "relays")
        ));
    }

    let order = first_order::find(&router).await;
    let order = order.map_err(|error| error.into_failure(&router, "looking for a bundle"))?;

    let pages = Pages::open(&router, arguments.https.as_ref(), deadline).await?;

    if let Some(path) = &arguments.ready_file {
        ready_file::write(path, fleet, &token, &pages)?;
    }
    let offer = offers.first();
    let banner = Banner {
        fleet,
        folder,
        pages: &pages,
        router: router.base(),
        token: &token,
        venues,
        shards: arguments.shards,
        offer,
        order: order.as_ref(),
        is_unoptimised: rotunda_service::version::is_unoptimised(&binaries.node),
        leader: leader_process(fleet, &cluster, offer).await,
    };
    say!("{}", banner.text());
    watch(arguments, fleet, &token, &pages).await
}

/// Reports and restarts processes that end, until the time is up.
async fn watch(arguments: &DemoArguments, fleet: &mut Fleet, token: &str, pages: &Pages) -> Result<(), Failure> {
    let end = arguments
        .run_for
        .map(|seconds| Instant::now() + Duration::from_secs(seconds));
    while end.is_none_or(|end| Instant::now() < end) {
        let events = fleet.watch(!arguments.no_restart);
        for event in &events {
            let (Event::Ended(text) | Event::Restarted(text)) = event;
            eprintln!("{text}");
        }
        if let (Some(path), false) = (&arguments.ready_file, events.is_empty()) {
            ready_file::write(path, fleet, token, pages)?;
        }
        tokio::time::sleep(WATCH_POLL).await;
    }
    Ok(())
}

/// Waits until every process of this kind returns 200 on its admin port.
async fn wait_until_ready(
    fleet: &mut Fleet,
    kind: Kind,
    path: &str,
    step: &Step,
    deadline: Instant,
) -> Result<(), Failure> {
    let http = http::admin_client()
        .timeout(REQUEST_TIMEOUT)
        .build()
        .map_err(|error| Failure::failed(format!("cannot create an HTTP client: {error}")))?;
    loop {
        fleet.check_all_running()?;
        let (mut answering, mut all) = (0, 0);
        let mut not_ready = None;
        for member in fleet.of_kind(kind) {
            all += 1;
            match http.get(format!("{}{path}", member.plan.admin_url())).send().await {
                Ok(response) if response.status().is_success() => answering += 1,
                _ => not_ready = Some(&member.plan),
            }
        }
        step.at(answering, all);
        let Some(not_ready) = not_ready else { return Ok(()) };
        if Instant::now() > deadline {
            return Err(start_timeout(
                &format!("{} does not answer {path}", not_ready.name()),
                &not_ready.log,
            ));
        }
        tokio::time::sleep(POLL).await;
    }
}

/// Waits until every shard has a leader.
async fn wait_for_leaders(
    fleet: &mut Fleet,
    cluster: &ClusterClient,
    shards: u32,
    step: &Step,
    deadline: Instant,
) -> Result<(), Failure> {
    let all = usize::try_from(shards).unwrap_or(usize::MAX);
    loop {
        fleet.check_all_running()?;
        let with_leader = led_shards(cluster).await.len();
        step.at(with_leader, all);
        if with_leader >= all {
            return Ok(());
        }
        if Instant::now() > deadline {
            let log = fleet
                .members()
                .first()
                .map(|member| member.plan.log.clone())
                .unwrap_or_default();
            return Err(start_timeout(
                &format!("only {with_leader} of {all} shards have a leader"),
                &log,
            ));
        }
        tokio::time::sleep(POLL).await;
    }
}

/// All shards that have a leader, with its node; without the meta group.
async fn led_shards(cluster: &ClusterClient) -> std::collections::BTreeMap<u64, u32> {
    let mut with_leader = std::collections::BTreeMap::new();
    for (node, status) in cluster.node_status(tokio::time::Instant::now() + REQUEST_TIMEOUT).await {
        for replica in status.map(|status| status.replicas).unwrap_or_default() {
            if replica.role == "leader" && replica.shard != 0 {
                with_leader.insert(replica.shard, node.id);
            }
        }
    }
    with_leader
}

/// Imports the catalogue of a museum network, and shows the number of venues as it grows.
async fn import(router: &RouterClient, network: Vec<u8>, step: &Step, deadline: Instant) -> Result<usize, Failure> {
    let importing = async {
        loop {
            match router.import(network.clone()).await {
                // Imports are idempotent, so an interrupted one can be repeated.
                Err(error) if error.is_temporary() && Instant::now() < deadline => tokio::time::sleep(POLL).await,
                outcome => break outcome,
            }
        }
    };
    let counting = async {
        loop {
            if let Ok(venues) = router.venues().await {
                step.at(venues.len(), usize::max(venues.len(), count_venues(&network)));
            }
            tokio::time::sleep(POLL).await;
        }
    };
    tokio::select! {
        outcome = importing => {
            outcome.map_err(|error| error.into_failure(router, "importing the network"))?;
        }
        () = counting => {}
    }
    let venues = router
        .venues()
        .await
        .map_err(|error| error.into_failure(router, "listing venues"))?;
    Ok(venues.len())
}

/// Estimates the number of venues in a catalogue, for the progress display only.
fn count_venues(network: &[u8]) -> usize {
    String::from_utf8_lossy(network).matches("time_zone").count()
}

async fn first_bookings(fleet: &mut Fleet, router: &RouterClient, deadline: Instant) -> Result<Vec<Offer>, Failure> {
    loop {
        fleet.check_all_running()?;
        match first_booking::book_each_venue(router).await {
            Ok(offers) => return Ok(offers),
            Err((error, _)) if error.is_temporary() && Instant::now() < deadline => tokio::time::sleep(POLL).await,
            Err((error, what)) => return Err(error.into_failure(router, &what)),
        }
    }
}

/// The process id of the node that leads the offer's shard, for a demonstration of a failover.
async fn leader_process(fleet: &Fleet, cluster: &ClusterClient, offer: Option<&Offer>) -> Option<u32> {
    let shard = cluster.map().venue(&offer?.venue)?.shard;
    let node = *led_shards(cluster).await.get(&shard)?;
    fleet.of_kind(Kind::Node).find(|member| member.plan.id == node)?.pid()
}

fn start_timeout(what: &str, log: &Path) -> Failure {
    Failure::unreachable(format!("{what} after {} s", START_DEADLINE.as_secs())).next(match log.file_name() {
        // Without --keep, the folder of this run is deleted now.
        Some(name) => format!(
            "rotunda demo --data demo-data --keep, then read demo-data/{}",
            name.display()
        ),
        None => "rotunda demo --data demo-data --keep, then read the logs in demo-data".to_owned(),
    })
}

fn remove_ready_file(path: &Path) -> Result<(), Failure> {
    match std::fs::remove_file(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(Failure::failed(format!("cannot remove {}: {error}", path.display())).next("use another --ready-file"))
        }
        _ => Ok(()),
    }
}

/// Formats a count: `1 node is running`, `3 nodes are running`.
fn counted(count: u32, one: &str, more: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { more })
}

/// A random token of 128 bits.
fn token() -> String {
    format!("{:032x}", rand::random::<u128>())
}

/// The signals that end the demo. Each call of `next` waits for one more.
struct Interrupts {
    interrupt: Signal,
    terminate: Signal,
    hang_up: Signal,
}

impl Interrupts {
    fn listen() -> Result<Self, Failure> {
        let listen = |kind| signal(kind).map_err(|error| Failure::failed(format!("cannot listen to signals: {error}")));
        Ok(Interrupts {
            interrupt: listen(SignalKind::interrupt())?,
            terminate: listen(SignalKind::terminate())?,
            hang_up: listen(SignalKind::hangup())?,
        })
    }

    async fn next(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
            _ = self.hang_up.recv() => {}
        }
    }
}
