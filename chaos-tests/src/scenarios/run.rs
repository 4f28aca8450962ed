//! Runs one scenario from beginning to end. Its folder receives `history.jsonl`, `report.html`, the times from a fault
//! to the next booking (`failover.svg`, `failover.txt`), the logs of all processes, and the nodes' data if a problem
//! was found.

use std::any::Any;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::BufReader;
use std::panic::AssertUnwindSafe;
use std::path::{Path, PathBuf};
use std::time::Duration;

use futures::FutureExt as _;
use jiff::Timestamp;
use rotunda_history::Recorder;
use rotunda_history::invariants::{self, Verdict, is_sound};
use rotunda_history::lines::{Header, VERSION};
use rotunda_history::reader::SavedHistory;
use rotunda_history::visitors::Venues;
use tokio::task::JoinHandle;

use super::context::ScenarioContext;
use super::distribution::Distribution;
use super::history_file::{HistoryFile, RequestCounts};
use super::nemesis::{FaultCounts, Nemesis};
use super::{Scenario, cycles, grow_and_shrink, heal, lose_a_zone, random, records};
use crate::audit;
use crate::balancer::Balancer;
use crate::cluster::{Cluster, MERIDIAN, TIMING};
use crate::lab::capabilities::{Capabilities, Capability};
use crate::paid_orders::{Buyer, Crowd, Vouchers};
use crate::payment_provider::{PaymentProvider, UNLIMITED};
use crate::report::html;
use crate::traffic::{self, Behaviour, Offer, Traffic, day};
use crate::visitor::Visitor;

/// The hot venue: at least two of five holds are for its slots.
const HOT_VENUE: &str = "lisbon-tides";
/// Slots offered per venue. They are few, so that visitors compete for them.
const SLOTS_PER_VENUE: usize = 6;
/// How often the visitors' requests are saved.
const SAVE_INTERVAL: Duration = Duration::from_secs(1);
/// Size of each node's disk. The image is sparse.
const DISK_BYTES: u64 = 2 << 30;
/// In random runs, a kind of fault that was injected this often must have taken effect at least once.
const EFFECT_EXPECTED_FROM: u64 = 3;
/// Log entries that replicas keep in the scenario `damaged-snapshot`. They are few, so that a node that was down needs
/// a snapshot.
const KEPT_LOG_ENTRIES: u64 = 100;

/// What to run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The scenario.
    pub scenario: Scenario,
    /// Seed of random faults.
    pub seed: u64,
    /// How long the scenario `random` injects faults.
    pub span: Duration,
    /// How often a scenario other than `random` repeats its faults.
    pub times: u32,
    /// Number of nodes.
    pub nodes: u32,
    /// Number of nodes to which `grow-and-shrink` grows; more than `nodes`.
    pub grow_to: u32,
    /// For tests on a busy machine: `grow-and-shrink` does not judge latencies, and does not wait until logs are
    /// purged, so new replicas may be filled from the log instead of a snapshot. It and `lose-a-zone` then elect as
    /// slowly as production does.
    pub quick: bool,
    /// Number of shards.
    pub shards: u64,
    /// Number of concurrent visitors.
    pub visitors: usize,
    /// Folder with the programs.
    pub programs: PathBuf,
    /// Folder for the results of this run. It exists and is empty.
    pub folder: PathBuf,
    /// The command that repeats the run.
    pub command: String,
}

impl Plan {
    /// The number of nodes with which the cluster is founded.
    fn founders(&self) -> u32 {
        match self.scenario {
            Scenario::LoseAZone => lose_a_zone::NODES,
            _ => self.nodes,
        }
    }

    /// The nodes' flags for heartbeats and elections. A leader accepts no write while its followers answer later than
    /// its lease, so scenarios in which no request may fail have longer leases, which a busy machine does not exceed.
    pub(super) fn timing(&self) -> &'static str {
        match (self.scenario.moves_replicas(), self.quick) {
            (false, _) => TIMING,
            (true, false) => "--heartbeat-ms 100 --election-ms 250-500",
            (true, true) => "--heartbeat-ms 300 --election-ms 600-1200",
        }
    }
}

/// Result of a run.
#[derive(Debug)]
pub struct Outcome {
    /// The scenario.
    pub scenario: Scenario,
    /// Folder with the results.
    pub folder: PathBuf,
    /// The command that repeats the run.
    pub command: String,
    /// Counts of requests.
    pub counts: RequestCounts,
    /// Counts of faults, by kind.
    pub faults: BTreeMap<&'static str, FaultCounts>,
    /// The verdict of each invariant.
    pub verdicts: Vec<Verdict>,
    /// Time from the end of the last fault until every shard served.
    pub healed: Option<Duration>,
    /// Times from a fault to the next booking.
    pub failovers: Distribution,
    /// Nodes that ended by themselves, with their last log lines.
    pub crashes: Vec<String>,
    /// Further observations.
    pub remarks: Vec<String>,
    /// Problems other than violated invariants.
    pub problems: Vec<String>,
}

impl Outcome {
    /// True if no invariant was violated, the cluster healed, and every kind of fault that was injected took effect at
    /// least once. In a random run, a kind that was injected only once or twice need not.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        is_sound(&self.verdicts) && self.problems.is_empty()
    }
}

/// What was observed until the run ended or broke off.
#[derive(Default)]
struct Observations {
    faults: BTreeMap<&'static str, FaultCounts>,
    healed: Option<Duration>,
    failovers: Vec<Duration>,
    crashes: Vec<String>,
    remarks: Vec<String>,
    problems: Vec<String>,
}

/// Runs a plan. If a step fails, the failure becomes a problem of the outcome, and the history so far is checked
/// nevertheless.
///
/// # Errors
/// If the results cannot be written or read.
pub async fn run(plan: &Plan, capabilities: &Capabilities) -> Result<Outcome, String> {
    let history = plan.folder.join("history.jsonl");
    let history_file = HistoryFile::begin(&history, header(plan, capabilities))
        .map_err(|error| format!("{}: {error}", history.display()))?;
    // A panic ends the run but not the report. Unwinding removes what the run created.
    let result = AssertUnwindSafe(Box::pin(run_cluster(plan, capabilities, &history_file)))
        .catch_unwind()
        .await;
    let observations = result.unwrap_or_else(|panic| Observations::from_panic(&*panic));
    let mut outcome = Outcome {
        scenario: plan.scenario,
        folder: plan.folder.clone(),
        command: plan.command.clone(),
        counts: history_file.counts(),
        faults: observations.faults,
        verdicts: Vec::new(),
        healed: observations.healed,
        failovers: Distribution::of(&observations.failovers),
        crashes: observations.crashes,
        remarks: observations.remarks,
        problems: observations.problems,
    };
    if let Err(error) = history_file.end() {
        outcome
            .problems
            .push(format!("the history could not be written: {error}"));
    }
    for (kind, counts) in &outcome.faults {
        if counts.effective > 0 {
            continue;
        }
        let text = format!(
            "the fault {kind} was injected {} times and never took effect",
            counts.begun
        );
        // Random faults overlap, so some of them hit a node that is already down.
        if plan.scenario == Scenario::Random && counts.begun < EFFECT_EXPECTED_FROM {
            outcome.remarks.push(text);
        } else {
            outcome.problems.push(text);
        }
    }
    // A run that broke off has reported a problem, and its fault counts are lost.
    if outcome.faults.is_empty() && outcome.problems.is_empty() {
        outcome.problems.push("no fault was injected".to_owned());
    }
    check_history(plan, &history, &mut outcome)?;
    Ok(outcome)
}

impl Observations {
    fn from_panic(panic: &(dyn Any + Send)) -> Self {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
        Observations {
            problems: vec![format!(
                "the run broke off: {}",
                text.unwrap_or("panic without a message")
            )],
            ..Observations::default()
        }
    }
}

async fn run_cluster(plan: &Plan, capabilities: &Capabilities, history_file: &HistoryFile) -> Observations {
    let mut observations = Observations::default();
    let provider = (plan.scenario == Scenario::PaidOrders).then(|| PaymentProvider::plan(&plan.folder, UNLIMITED));
    let mut cluster = start_cluster(plan, capabilities, provider.as_ref()).await;
    if plan.scenario == Scenario::DamagedSnapshot || plan.scenario.moves_replicas() {
        cluster.collect_logs();
    }
    cluster.import(MERIDIAN).await;
    cluster.until_replicas_agree().await;
    let offers = offers(&cluster).await;
    let Some(hot) = offers.iter().find(|offer| offer.venue == HOT_VENUE).cloned() else {
        observations.problems.push(format!("{HOT_VENUE} has no slots for sale"));
        return observations;
    };
    let shard = cluster.shard_of(HOT_VENUE).await;
    let venues = cluster.venues();
    let recorder = Recorder::default();
    // A balancer records each attempt that fails, also if a retry succeeds.
    let balancer = plan
        .scenario
        .moves_replicas()
        .then(|| Balancer::over([cluster.http_url()]));
    let traffic = start_visitors(plan, &cluster, balancer.as_ref(), &recorder, &hot, &offers);
    let saving = keep_saving(history_file, &recorder, &venues);
    let nemesis = Nemesis::new(
        cluster,
        capabilities.clone(),
        history_file.clone(),
        recorder.clone(),
        hot.clone(),
    );
    let mut context = ScenarioContext::new(plan.clone(), nemesis, recorder.clone(), hot, shard);
    // If this function panics, the visitors must stop before the cluster, which `context` owns. Variables are dropped
    // in reverse order, so these two are declared again after `context`.
    let (traffic, saving) = (traffic, saving);

    if let Some(mut provider) = provider {
        let url = context.nemesis.cluster.http_url();
        provider.start(&url, &[]).await;
        let buyer = Buyer::new(Visitor::new(&url), provider.page().clone());
        let staff = Visitor::new(&url).with_token(context.nemesis.cluster.token());
        let vouchers = Vouchers::issue(Buyer::new(staff, provider.page().clone())).await;
        context.buyers = Some(Crowd::start_with(&buyer, plan.visitors, plan.seed, Some(vouchers)).await);
        context.nemesis.provider = Some(provider);
    }
    if let Err(stuck) = inject_faults(plan, capabilities, &mut context, history_file).await {
        observations.problems.push(stuck);
    }
    match heal::run(&mut context.nemesis, history_file).await {
        Ok(Some(took)) => observations.healed = Some(took),
        Ok(None) => observations
            .problems
            .push("the cluster did not serve again after the last fault".to_owned()),
        Err(error) => observations.problems.push(error),
    }
    if observations.healed.is_some() {
        traffic.stop().await;
        observations
            .problems
            .extend(records::finish_orders(&mut context, history_file).await.err());
        let read = records::read_documents(&context, history_file).await;
        observations.problems.extend(read.err());
    } else {
        // Without a working cluster, visitors would retry each request for a minute. Do not wait for them.
        drop(traffic);
    }
    drop(saving);
    history_file.save(&recorder, &venues);
    observations.faults.clone_from(context.nemesis.counts());
    observations.crashes = context.nemesis.crashes().to_vec();
    observations.failovers = std::mem::take(&mut context.failovers);
    observations.remarks = std::mem::take(&mut context.remarks);
    observations.problems.append(&mut context.problems);
    match balancer.map(|balancer| balancer.failures()) {
        Some((0, _)) => observations.remarks.push("no request failed".to_owned()),
        Some((failed, first)) => {
            let problem = format!("{failed} requests failed:\n{}", first.join("\n"));
            observations.problems.push(problem);
        }
        None => {}
    }
    if observations.healed.is_some() {
        let mut replicas = SavedHistory::default();
        // This panics if the replicas do not agree in time, and [`run`] reports the panic as a problem. The visitors'
        // requests are already saved.
        context.nemesis.cluster.until_replicas_agree().await;
        audit::add_replicas(&context.nemesis.cluster, &mut replicas).await;
        history_file.add(&replicas);
    }
    observations
}

async fn inject_faults(
    plan: &Plan,
    capabilities: &Capabilities,
    context: &mut ScenarioContext,
    history_file: &HistoryFile,
) -> Result<(), String> {
    // The faults must hit a cluster that sells.
    context.wait_for_holds(50).await?;
    records::read_documents(context, history_file).await?;
    if plan.scenario == Scenario::Random {
        let planned = random::draw(plan.seed, plan.span, plan.nodes, capabilities);
        return random::run(context, planned, plan.span).await;
    }
    for cycle in 0..plan.times {
        context.cycle = cycle;
        cycles::run(plan.scenario, context)
            .await
            .map_err(|stuck| format!("cycle {} of {}: {stuck}", cycle + 1, plan.times))?;
    }
    Ok(())
}

/// Starts nodes and a router, with networks and disks of their own where the machine permits it.
async fn start_cluster(plan: &Plan, capabilities: &Capabilities, provider: Option<&PaymentProvider>) -> Cluster {
    let mut builder = Cluster::builder()
        .nodes(plan.founders())
        .replication(plan.nodes)
        .shards(plan.shards)
        .timing(plan.timing())
        .programs(&plan.programs)
        .data_dir(&plan.folder)
        .node_flags("--memory 192MiB")
        // Visitors send made-up client addresses. The router trusts them, so each visitor has a quota of its own.
        .router_flags("--trusted-proxy 127.0.0.0/8 --trusted-proxy 198.18.0.0/15 --rate-limit 60/60s");
    if let Some(provider) = provider {
        // The provider listens on loopback, which a router in a network namespace cannot reach.
        builder = builder.router_flags(provider.router_flags());
    } else if capabilities.network.is_ok() && plan.scenario != Scenario::GrowAndShrink {
        // The hosts of a network are fixed when it is created.
        builder = builder.network();
    }
    if capabilities.volumes.is_ok() {
        builder = builder.volumes(DISK_BYTES);
    }
    if let Ok(library) = &capabilities.preload {
        builder = builder.faults(library);
    }
    match plan.scenario {
        Scenario::DamagedSnapshot => builder = builder.keep_log_entries(KEPT_LOG_ENTRIES),
        Scenario::GrowAndShrink if !plan.quick => {
            builder = builder
                .keep_log_entries(grow_and_shrink::KEPT_LOG_ENTRIES)
                .node_flags(&format!("--snapshot-rate {}", grow_and_shrink::snapshot_rate(plan)));
        }
        Scenario::LoseAZone => {
            builder = builder.replication(lose_a_zone::ZONES);
            for node in 1..=plan.founders() {
                builder = builder.node_flags_of(node, &format!("--zone zone-{}", lose_a_zone::zone_of(node)));
            }
        }
        _ => {}
    }
    builder.start().await
}

/// Slots of the coming week, starting the day after tomorrow; a few for each venue.
async fn offers(cluster: &Cluster) -> Vec<Offer> {
    let all = traffic::offers(&Visitor::new(&cluster.http_url()), &day(2), &day(9)).await;
    let mut taken: BTreeMap<String, usize> = BTreeMap::new();
    all.into_iter()
        .filter(|offer| {
            let count = taken.entry(offer.venue.clone()).or_default();
            *count += 1;
            *count <= SLOTS_PER_VENUE
        })
        .collect()
}

fn start_visitors(
    plan: &Plan,
    cluster: &Cluster,
    balancer: Option<&Balancer>,
    recorder: &Recorder,
    hot: &Offer,
    offers: &[Offer],
) -> Traffic {
    let (behaviour, offers): (Behaviour, Vec<Offer>) = match plan.scenario {
        // These scenarios measure how soon the next booking succeeds, so the slots must not sell out.
        Scenario::LeaderKilled | Scenario::SlowFollower => {
            let of_hot = offers.iter().filter(|offer| offer.venue == HOT_VENUE);
            (Behaviour::HoldAndRelease, of_hot.cloned().collect())
        }
        _ => (Behaviour::Everything, offers.to_vec()),
    };
    let (http_url, gates) = (cluster.http_url(), Some(cluster.token()));
    Traffic::start_as(
        recorder.clone(),
        || balancer.map_or_else(|| Visitor::new(&http_url), Visitor::behind),
        gates,
        plan.visitors,
        behaviour,
        hot,
        &offers,
    )
}

/// A background task, which is aborted when this value is dropped.
struct Background(JoinHandle<()>);

impl Drop for Background {
    fn drop(&mut self) {
        self.0.abort();
    }
}

fn keep_saving(history_file: &HistoryFile, recorder: &Recorder, venues: &Venues) -> Background {
    let (history_file, recorder, venues) = (history_file.clone(), recorder.clone(), venues.clone());
    Background(tokio::spawn(async move {
        loop {
            tokio::time::sleep(SAVE_INTERVAL).await;
            history_file.save(&recorder, &venues);
        }
    }))
}

/// Reads the history, checks the invariants, and writes the report and the histogram.
fn check_history(plan: &Plan, history: &Path, outcome: &mut Outcome) -> Result<(), String> {
    let text = |path: &Path, error: &dyn std::fmt::Display| format!("{}: {error}", path.display());
    let file = File::open(history).map_err(|error| text(history, &error))?;
    let saved = SavedHistory::read_unfinished(BufReader::new(file)).map_err(|error| text(history, &error))?;
    outcome.verdicts = invariants::check(&saved).map_err(|error| text(history, &error))?;
    if plan.scenario.moves_replicas() {
        // I11 is not covered if a log is incomplete. Other invariants then prove little.
        let state_hashes = outcome.verdicts.iter().filter(|verdict| verdict.id == "I11");
        let reasons = state_hashes.flat_map(|verdict| verdict.not_covered.iter().cloned());
        outcome.problems.extend(reasons);
    }
    let page = plan.folder.join("report.html");
    fs::write(&page, html::page(&saved, &outcome.verdicts)).map_err(|error| text(&page, &error))?;
    let title = format!(
        "{}: from the fault to the next booking, {} times",
        plan.scenario,
        outcome.failovers.count()
    );
    if let Some(picture) = outcome.failovers.svg(&title) {
        let path = plan.folder.join("failover.svg");
        fs::write(&path, picture).map_err(|error| text(&path, &error))?;
        let path = plan.folder.join("failover.txt");
        let words = outcome.failovers.summary().unwrap_or_default();
        fs::write(
            &path,
            format!("{words}\nin milliseconds:\n{}", outcome.failovers.listing()),
        )
        .map_err(|error| text(&path, &error))?;
    }
    if outcome.is_sound() {
        remove_node_data(plan);
    }
    Ok(())
}

/// Removes the nodes' data after a sound run, since the history contains all that matters.
fn remove_node_data(plan: &Plan) {
    let has_log = |node: &u32| plan.folder.join(format!("node-{node}.log")).exists();
    for node in (1..).take_while(has_log) {
        let _ = fs::remove_file(plan.folder.join(format!("node-{node}.img")));
        let _ = fs::remove_dir_all(plan.folder.join(format!("node-{node}")));
        let _ = fs::remove_file(plan.folder.join(format!("node-{node}.faults")));
    }
}

fn header(plan: &Plan, capabilities: &Capabilities) -> Header {
    let mut environment = BTreeMap::from([
        ("nodes".to_owned(), plan.founders().to_string()),
        ("shards".to_owned(), plan.shards.to_string()),
        ("visitors".to_owned(), plan.visitors.to_string()),
        ("cycles".to_owned(), plan.times.to_string()),
        ("timing".to_owned(), plan.timing().to_owned()),
        ("programs".to_owned(), plan.programs.display().to_string()),
        ("rotunda-chaos".to_owned(), env!("CARGO_PKG_VERSION").to_owned()),
        ("began".to_owned(), Timestamp::now().to_string()),
        (
            "cores".to_owned(),
            std::thread::available_parallelism()
                .map_or(1, std::num::NonZeroUsize::get)
                .to_string(),
        ),
    ]);
    if let Ok(kernel) = fs::read_to_string("/proc/sys/kernel/osrelease") {
        environment.insert("kernel".to_owned(), kernel.trim().to_owned());
    }
    for (what, why) in capabilities.not_covered() {
        environment.insert(format!("NOT COVERED: {what}"), why);
    }
    Header {
        version: VERSION,
        name: plan.scenario.name().to_owned(),
        seed: Some(plan.seed),
        command: plan.command.clone(),
        environment,
        heal_within_ms: u64::try_from(heal::HEAL_WITHIN.as_millis()).ok(),
        ..Header::default()
    }
}

/// The capabilities that a scenario needs and this machine lacks, as text. `None` if it can run.
#[must_use]
pub fn unmet_needs(scenario: Scenario, capabilities: &Capabilities) -> Option<String> {
    let unmet: Vec<String> = scenario
        .needs()
        .iter()
        .filter_map(|need: &Capability| capabilities.missing(*need).map(ToString::to_string))
        .collect();
    (!unmet.is_empty()).then(|| unmet.join("; "))
}
