//! `rotunda-bench mail` measures the time from a sale until the mail server has accepted its mail.
//!
//! Buyers arrive at random times, at a given rate, however slow the cluster is. Each orders a combined ticket of two
//! museums with an address, pays at the fake payment provider, and requests the tickets. One relay sends the mails to
//! a mailbox in this process, without TLS.
//!
//! The provider's webhook can complete an order before its buyer requests the tickets. So the goal counts from the
//! moment at which the payment was sent, which is before any sale.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use parking_lot::Mutex;
use rotunda_chaos::paid_orders::{Buyer, PASS, bundle_slots};
use rotunda_chaos::payment_provider::{Attempt, PaymentPage, PaymentProvider, UNLIMITED};
use rotunda_chaos::traffic::day;
use rotunda_chaos::visitor::Visitor;
use rotunda_chaos::wait;
use rotunda_mailbox::{Mailbox, Settings};
use serde::Serialize;
use serde_json::json;
use tokio::task::JoinSet;

use super::inventory::BenchError;
use super::load::Pace;
use super::process_usage::CpuMeter;
use super::report::new_table;
use super::run::{self, Plan, ProcessUsage, Transport};
use super::samples::Percentiles;
use super::workload::Workload;

/// The goal for the 99th percentile.
const GOAL: Duration = Duration::from_secs(2);
/// Sales of this time are not measured, but their mails must arrive.
const WARM_UP: Duration = Duration::from_secs(3);
/// The run ends when the buyers of this much time are waiting for their tickets, or this long after the last arrival.
/// The machine is then too slow for the rate, and more buyers would only prolong its overload.
const PATIENCE: Duration = Duration::from_secs(10);
/// Buyers take these languages in turn.
const LANGUAGES: [&str; 7] = ["en", "de", "pt", "fr", "es", "ja", "ar"];

/// Settings of the benchmark.
#[derive(Clone, Debug)]
pub struct Options {
    /// Sales per second.
    pub rate: f64,
    /// Length of the measurement, without its warm-up.
    pub span: Duration,
    /// The relay's connections to the mail server.
    pub connections: usize,
    /// Directory with the servers; by default that of this program.
    pub programs: Option<PathBuf>,
    /// Directory for data and logs; by default the one for temporary files.
    pub data_dir: Option<PathBuf>,
}

/// Results of the benchmark. Times are in microseconds, and end when the mail server accepts the mail.
#[derive(Clone, Debug, Serialize)]
pub struct Outcome {
    /// Buyers per second who got tickets.
    pub sale_rate: f64,
    /// Their mails per second, from the first one's arrival to the last mail.
    pub mail_rate: f64,
    /// From sending the payment.
    pub since_payment_us: Percentiles,
    /// From sending the request for the tickets; 0 if the mail came first.
    pub since_request_us: Percentiles,
    /// From the response with the tickets; 0 if the mail came first.
    pub since_response_us: Percentiles,
    /// From the buyer's arrival, which includes the order and the wait for an overloaded cluster.
    pub since_arrival_us: Percentiles,
    /// Sales, including the warm-up.
    pub sales: usize,
    /// Buyers who got no tickets, or did not arrive because the run ended early.
    pub failed_sales: usize,
    /// Sales without a mail.
    pub missing: usize,
    /// Further mails for a sale.
    pub duplicates: usize,
    /// Average size of a mail in bytes.
    pub mail_bytes: usize,
    /// Whether the 99th percentile from the payment is below two seconds, and the cluster kept up with the buyers.
    pub meets_goal: bool,
    /// Resources of each process, per sale.
    pub cpu: Vec<ProcessUsage>,
}

impl Outcome {
    /// True if every buyer got tickets and exactly one mail. No fault is injected, so there is no reason for a second.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.sales > 0 && self.failed_sales + self.missing + self.duplicates == 0
    }

    /// The results as tables.
    #[must_use]
    pub fn text(&self) -> String {
        let mut times = new_table();
        times.set_header(["until the mail server's 250", "p50", "p99", "max"]);
        for (since, found) in [
            ("from the buyer's arrival", self.since_arrival_us),
            ("from sending the payment", self.since_payment_us),
            ("from requesting the tickets", self.since_request_us),
            ("from the response with the tickets", self.since_response_us),
        ] {
            let ms = |micros: u64| format!("{:.0} ms", micros as f64 / 1e3);
            times.add_row([since.to_owned(), ms(found.p50), ms(found.p99), ms(found.max)]);
        }
        let mut cpu = new_table();
        cpu.set_header(["process", "cores", "per sale"]);
        for process in &self.cpu {
            let (cores, each) = (process.cores, process.us_each / 1e3);
            cpu.add_row([process.name.clone(), format!("{cores:.2}"), format!("{each:.2} ms")]);
        }
        format!(
            "{times}\n{cpu}\n{:.1} sales/s, {:.1} mails/s of {} KiB; {} sales, {} failed; {} mails missing, {} twice\n\
             goal, p99 below {GOAL:?} from the payment: {}\n",
            self.sale_rate,
            self.mail_rate,
            self.mail_bytes >> 10,
            self.sales,
            self.failed_sales,
            self.missing,
            self.duplicates,
            if self.meets_goal { "met" } else { "MISSED" },
        )
    }
}

/// The steps of one purchase.
struct Sale {
    address: String,
    arrived: Instant,
    paying: Instant,
    requesting: Instant,
    answered: Instant,
}

/// The accepted mails, by recipient: when, and their sizes.
type Arrivals = HashMap<String, Vec<(Instant, usize)>>;

/// Runs the benchmark.
///
/// # Errors
/// If the benchmark cannot run.
///
/// # Panics
/// If the cluster does not start, or a process exits.
pub async fn measure(options: &Options, progress: impl Fn(&str)) -> Result<Outcome, BenchError> {
    let cannot = |what: &str, error: &dyn std::fmt::Display| BenchError::new(format!("no {what}: {error}"));
    let folder = tempfile::tempdir().map_err(|error| cannot("temporary directory", &error))?;
    let keys = folder.path().join("contact-keys");
    rotunda_contacts::key_file::add_key(&keys, &day(0)).map_err(|error| cannot("contact key", &error))?;
    let mailbox = Mailbox::start(Settings::default()).await;
    let mailbox = mailbox.map_err(|error| cannot("mailbox", &error))?;
    let mut provider = PaymentProvider::plan(folder.path(), UNLIMITED);
    let plan = Plan {
        router_flags: format!("{} --contact-keys-file {}", provider.router_flags(), keys.display()),
        data_dir: options.data_dir.clone(),
        ..Plan::new(Workload::Paid, Transport::Http, options.span, options.programs.clone())
    };
    let mut testbed = run::prepare(&plan).await?;
    let cluster = &mut testbed.cluster;
    let limit = UNLIMITED.to_string();
    let flags = ["--requests-per-second", limit.as_str()];
    provider.start(&cluster.http_url(), &flags).await;
    let settings = format!(
        "contact_keys_file = {keys:?}\n[mail]\nserver = {:?}\nplain = true\nconnections = {}\n\
         from = \"tickets@museum.example\"\nshop_url = \"https://tickets.museum.example\"\n",
        mailbox.smtp_url(),
        options.connections,
    );
    let relay = cluster.add_relay(&settings).await;
    let arrivals = Arc::new(Mutex::new(Arrivals::new()));
    let mut collector = JoinSet::new();
    collector.spawn(collect(mailbox, Arc::clone(&arrivals)));

    let visitor = Visitor::new(&cluster.http_url());
    // No visit is near enough for a reminder.
    let slots = bundle_slots(&visitor, PASS, (&day(3), &day(60)), 1_000).await;
    let mut processes = run::processes(cluster, &testbed.targets).await;
    processes.push(("payment provider".to_owned(), provider.pid()));
    processes.push(("relay".to_owned(), cluster.relay(relay).pid()));
    let pids: Vec<u32> = processes.iter().map(|(_, pid)| *pid).collect();

    progress(&format!("{} sales a second", options.rate));
    let (meter, begun) = (CpuMeter::of(processes), Instant::now());
    let (sales, failed_sales) = sell(options, &visitor, provider.page(), &slots, begun).await;
    // The outcome reports mails that are still missing then.
    let _ = wait::try_until("all mails", wait::TIMEOUT, async || {
        let arrivals = arrivals.lock();
        let is_complete = sales.iter().all(|sale| arrivals.contains_key(&sale.address));
        is_complete.then_some(()).ok_or_else(String::new)
    })
    .await;
    let cpu = run::usage(meter.read(), &pids, sales.len(), begun.elapsed());
    cluster.assert_processes_run();
    cluster.terminate_relay(relay);
    let arrivals = arrivals.lock();
    let measured = (begun + WARM_UP, options.span);
    Ok(summarize(&sales, failed_sales, &arrivals, measured, cpu))
}

async fn collect(mailbox: Mailbox, arrivals: Arc<Mutex<Arrivals>>) {
    let mut seen = 0;
    loop {
        for mail in mailbox.wait_after(seen).await {
            seen = mail.id;
            let arrival = (mail.accepted, mail.raw.len());
            arrivals
                .lock()
                .entry(mail.recipients.concat())
                .or_default()
                .push(arrival);
        }
    }
}

/// Returns the sales, and the number of buyers who got no tickets.
async fn sell(
    options: &Options,
    visitor: &Visitor,
    page: &PaymentPage,
    slots: &[Vec<String>],
    begun: Instant,
) -> (Vec<Sale>, usize) {
    let mut random = fastrand::Rng::with_seed(1);
    let Pace::Open(times) = Pace::at_rate(options.rate, WARM_UP + options.span, &mut random) else {
        unreachable!("a rate is an open loop");
    };
    let (mut buyers, mut sales) = (JoinSet::new(), Vec::new());
    for (number, after) in times.iter().enumerate() {
        while let Some(ended) = buyers.try_join_next() {
            sales.extend(ended.ok().flatten());
        }
        if buyers.len() as f64 > options.rate * PATIENCE.as_secs_f64() {
            break;
        }
        let arrived = begun + *after;
        tokio::time::sleep_until(arrived.into()).await;
        // Each buyer has an address of their own, and so a quota of their own.
        let [.., a, b, c] = number.to_be_bytes();
        let buyer = Buyer::new(visitor.from_address(format!("10.{a}.{b}.{c}")), page.clone());
        let slots = slots.iter().map(|slots| slots[random.usize(..slots.len())].clone());
        buyers.spawn(buy(buyer, page.clone(), slots.collect(), number, arrived));
    }
    let deadline = tokio::time::Instant::now() + PATIENCE;
    while let Ok(Some(ended)) = tokio::time::timeout_at(deadline, buyers.join_next()).await {
        sales.extend(ended.ok().flatten());
    }
    let failed = times.len() - sales.len();
    (sales, failed)
}

async fn buy(buyer: Buyer, page: PaymentPage, slots: Vec<String>, number: usize, arrived: Instant) -> Option<Sale> {
    let address = format!("buyer-{number}@visitors.example");
    let contact = json!({ "email": address, "language": LANGUAGES[number % LANGUAGES.len()] });
    let body = json!({ "bundle": PASS, "units": { "adult": 1 }, "slots": slots, "contact": contact });
    let mut order = buyer.place(body).await.ok()?;
    let url = buyer.try_to_begin_payment(&mut order).await.ok()?;
    let paying = Instant::now();
    (page.pay(&url, "ok").await == Attempt::Paid).then_some(())?;
    let requesting = Instant::now();
    buyer.confirm(&order).await.is_success().then(|| Sale {
        address,
        arrived,
        paying,
        requesting,
        answered: Instant::now(),
    })
}

fn summarize(
    sales: &[Sale],
    failed_sales: usize,
    arrivals: &Arrivals,
    (from, span): (Instant, Duration),
    cpu: Vec<ProcessUsage>,
) -> Outcome {
    let measured = || sales.iter().filter(|sale| sale.arrived >= from);
    let mailed = || measured().filter_map(|sale| Some((sale, arrivals.get(&sale.address)?[0].0)));
    let since = |start: fn(&Sale) -> Instant| {
        let mut times = Histogram::new(3).expect("a valid precision");
        for (sale, accepted) in mailed() {
            let time = accepted.saturating_duration_since(start(sale));
            times.record(time.as_micros() as u64).expect("a histogram that grows");
        }
        Percentiles::of(&times)
    };
    let last_mail = mailed().map(|(_, accepted)| accepted - from).max();
    let mails = || arrivals.values().flatten();
    let mut outcome = Outcome {
        sale_rate: measured().count() as f64 / span.as_secs_f64(),
        mail_rate: mailed().count() as f64 / last_mail.unwrap_or_default().max(span).as_secs_f64(),
        since_payment_us: since(|sale| sale.paying),
        since_request_us: since(|sale| sale.requesting),
        since_response_us: since(|sale| sale.answered),
        since_arrival_us: since(|sale| sale.arrived),
        sales: sales.len(),
        failed_sales,
        missing: sales
            .iter()
            .filter(|sale| !arrivals.contains_key(&sale.address))
            .count(),
        duplicates: mails().count() - arrivals.len(),
        mail_bytes: mails().map(|(_, bytes)| bytes).sum::<usize>() / mails().count().max(1),
        meets_goal: false,
        cpu,
    };
    let has_kept_up = last_mail.is_some_and(|last| last < span + GOAL);
    outcome.meets_goal =
        outcome.is_sound() && has_kept_up && Duration::from_micros(outcome.since_payment_us.p99) < GOAL;
    outcome
}
