//! `rotunda-bench brokers` measures how many events a second one relay delivers to each message broker.
//!
//! Clients first fill the outboxes of some venues, and stop. Then each broker in turn gets a new relay, which begins at
//! the first event. The time runs from the start of the relay's process until the broker has confirmed the last event.
//! Afterwards an independent client reads the broker: each event must be there, in order.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use rotunda_chaos::brokers::{Broker, Kind, Setup, audit};
use rotunda_chaos::cluster::{Cluster, metric};
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_chaos::wait;
use serde::Serialize;
use serde_json::json;

use super::clients::Clients;
use super::inventory::{BenchError, Inventory};
use super::process_usage::cpu_micros;
use super::report::{new_table, thousands};
use super::run::{self, Plan, Transport};
use super::workload::Workload;

/// Clients hold places for this long at a time, until there are enough events.
const FILL_INTERVAL: Duration = Duration::from_millis(250);

/// A broker that needs longer for all events counts as broken.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(900);

/// Settings of the benchmark.
#[derive(Clone, Debug)]
pub struct Options {
    /// The brokers.
    pub brokers: Vec<Kind>,
    /// Minimum number of events.
    pub events: usize,
    /// Number of venues that share the events.
    pub venues: u32,
    /// Directory with the programs; by default that of this program.
    pub programs: Option<PathBuf>,
    /// Directory for data and logs; by default the one for temporary files.
    pub data_dir: Option<PathBuf>,
}

/// Results for one broker.
#[derive(Clone, Debug, Serialize)]
pub struct BrokerStats {
    /// The broker.
    pub broker: Kind,
    /// Confirmed events per second.
    pub rate: f64,
    /// Seconds from the start of the relay until the last confirmation.
    pub seconds: f64,
    /// Processor time of the relay for each event, in microseconds.
    pub relay_us_each: f64,
    /// The same for the broker.
    pub broker_us_each: f64,
    /// Messages that repeat an event.
    pub duplicates: usize,
    /// What is wrong with the broker's messages.
    pub finding: Option<String>,
}

/// Results of the benchmark.
#[derive(Clone, Debug, Serialize)]
pub struct Outcome {
    /// Number of events that each broker got.
    pub events: usize,
    /// Number of venues.
    pub venues: u32,
    /// Results for each broker.
    pub brokers: Vec<BrokerStats>,
}

impl Outcome {
    /// True if each broker has all events in order.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.brokers.iter().all(|stats| stats.finding.is_none())
    }

    /// The results as a table.
    #[must_use]
    pub fn text(&self) -> String {
        let mut table = new_table();
        table.set_header([
            "broker",
            "events/s",
            "relay CPU each",
            "broker CPU each",
            "duplicates",
            "audit",
        ]);
        for stats in &self.brokers {
            let name = match stats.broker {
                Kind::Rabbitmq => "RabbitMQ, classic queue on disk",
                Kind::Nats => "NATS, stream on disk",
                Kind::Kafka => "Kafka protocol: Tansu, in memory",
            };
            table.add_row([
                name.to_owned(),
                thousands(stats.rate),
                format!("{:.1} µs", stats.relay_us_each),
                format!("{:.1} µs", stats.broker_us_each),
                stats.duplicates.to_string(),
                stats.finding.clone().unwrap_or_else(|| "complete, in order".to_owned()),
            ]);
        }
        let events = thousands(self.events as f64);
        format!("{table}\n{events} events; venues: {}; one relay\n", self.venues)
    }
}

/// Runs the benchmark.
///
/// # Errors
/// If a broker is not installed, or the benchmark cannot run.
///
/// # Panics
/// If the cluster or a broker does not start, or a process exits.
pub async fn measure(options: &Options, progress: impl Fn(&str)) -> Result<Outcome, BenchError> {
    for kind in &options.brokers {
        kind.check_installed().map_err(BenchError::new)?;
    }
    let plan = Plan {
        inventory: Inventory::OneSlotPerVenue { venues: options.venues },
        clients: 256,
        data_dir: options.data_dir.clone(),
        ..Plan::new(
            Workload::Spread,
            Transport::Stream,
            FILL_INTERVAL,
            options.programs.clone(),
        )
    };
    let mut testbed = run::prepare(&plan).await?;
    let cluster = &mut testbed.cluster;
    progress(&format!("clients make {} events", thousands(options.events as f64)));
    let mut clients = Clients::connect(&plan, cluster, &testbed.targets).await?;
    let (mut holds, mut last_hold) = (0, Instant::now());
    while holds < options.events {
        (clients, _) = clients.run_for(Duration::ZERO, FILL_INTERVAL).await;
        let now: usize = clients.receipts().iter().map(|one| one.acknowledged.len()).sum();
        if now > holds {
            (holds, last_hold) = (now, Instant::now());
        } else if last_hold.elapsed() > wait::TIMEOUT {
            return Err(BenchError::new("the cluster accepts no more holds".to_owned()));
        }
    }
    drop(clients);
    let counts = count_events(cluster).await?;

    let mut brokers = Vec::new();
    for kind in &options.brokers {
        progress(&kind.to_string());
        let broker = Broker::start(*kind, Setup::Measured, options.data_dir.as_deref()).await;
        broker.create(&json!({})).await;
        brokers.push(drain(cluster, *kind, &broker, &counts).await?);
    }
    cluster.assert_processes_run();
    Ok(Outcome {
        events: counts.values().sum(),
        venues: options.venues,
        brokers,
    })
}

/// The number of events of each venue that has some, by the event feed.
async fn count_events(cluster: &Cluster) -> Result<BTreeMap<String, usize>, BenchError> {
    let staff = Visitor::new(&cluster.http_url()).with_token(cluster.token());
    let mut counts = BTreeMap::new();
    for venue in cluster.client().map().venues() {
        let (mut count, mut after) = (0, String::new());
        loop {
            let path = format!("/v1/events?types=all&limit=1000&venue={}{after}", venue.slug);
            let page = staff.send(&Request::get(path)).await.map_err(BenchError::new)?.json();
            let (Some(events), Some(cursor)) = (page["data"].as_array(), page["next_cursor"].as_str()) else {
                return Err(BenchError::new(format!("the event feed cannot be read: {page}")));
            };
            count += events.len();
            after = format!("&after={cursor}");
            if page["has_more"] == false {
                break;
            }
        }
        counts.extend((count > 0).then(|| (venue.slug.clone(), count)));
    }
    Ok(counts)
}

async fn drain(
    cluster: &mut Cluster,
    kind: Kind,
    broker: &Broker,
    counts: &BTreeMap<String, usize>,
) -> Result<BrokerStats, BenchError> {
    let events = counts.values().sum::<usize>() as f64;
    let cpu = |pid| cpu_micros(pid).unwrap_or(0) as f64;
    let (broker_cpu, started) = (cpu(broker.process().pid()), Instant::now());
    let relay = cluster.add_relay(&broker.relay_settings()).await;
    let series = format!(
        "rotunda_relay_events_total{{sink=\"{}\",outcome=\"delivered\"}}",
        broker.sink()
    );
    let what = format!("{kind} confirms all events");
    let drained = wait::try_until(&what, DRAIN_TIMEOUT, async || {
        cluster.assert_processes_run();
        match metric(&cluster.relay_metrics(relay).await?, &series).unwrap_or(0.0) {
            delivered if delivered >= events => Ok(()),
            delivered => Err(format!("{delivered} of {events}\n{}", cluster.relay(relay).tail())),
        }
    });
    drained.await.map_err(BenchError::new)?;
    let seconds = started.elapsed().as_secs_f64();
    let relay_us_each = cpu(cluster.relay(relay).pid()) / events;
    let broker_us_each = (cpu(broker.process().pid()) - broker_cpu) / events;
    // The metric also counts events that were sent twice, so a few may still be on their way.
    let pending = format!("rotunda_relay_pending_events{{sink=\"{}\"}}", broker.sink());
    wait::until("the relay has recorded its positions", async || {
        match metric(&cluster.relay_metrics(relay).await?, &pending) {
            Some(0.0) => Ok(()),
            pending => Err(format!("pending events: {pending:?}")),
        }
    })
    .await;
    cluster.terminate_relay(relay);

    let messages = broker.read().await;
    let audited = audit(&messages).and_then(|delivered| {
        let stored = delivered.events.iter().map(|(venue, all)| (venue.clone(), all.len()));
        match stored.collect::<BTreeMap<_, _>>() {
            stored if stored == *counts => Ok(delivered.duplicates),
            stored => Err(format!("the broker has {stored:?} instead of {counts:?}")),
        }
    });
    Ok(BrokerStats {
        broker: kind,
        rate: events / seconds,
        seconds,
        relay_us_each,
        broker_us_each,
        duplicates: audited.as_ref().copied().unwrap_or(0),
        finding: audited.err(),
    })
}
