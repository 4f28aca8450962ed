//! The performance goals S1 to S9, measured in one run on one machine: the target, the result, and whether it is met.
//!
//! Values that are compared with each other are measured within minutes, because the speed of a shared machine changes
//! from hour to hour. Every run is audited. A run whose audit finds errors is reported, and makes the command fail.

mod day;
mod many_bookings;
mod many_groups;
mod single_client;
mod throughput;

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Serialize;

use super::audit::Audit;
use super::inventory::BenchError;
use super::onsale;
use super::peers::{Figure, Missing};
use super::report::{new_table, thousands};
use super::run::{self, Plan, Transport};
use super::samples::Failures;
use super::workload::Workload;

/// Places of the workload `sellout`.
const PLACES: u64 = 1_400_000;

/// The opening of S6 is measured once more with this many times the visitors. Two processor cores cannot serve so many.
const OVERLOAD_FACTOR: f64 = 4.0;

/// A sellout is stopped after this time.
const SELLOUT_LIMIT: Duration = Duration::from_secs(600);

/// A performance goal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, clap::ValueEnum)]
pub enum Goal {
    /// Bookings of one slot by gRPC.
    S1,
    /// Bookings of one slot by HTTP.
    S2,
    /// Bookings of all slots, compared with one slot.
    S3,
    /// Selling 1.4 million places.
    S4,
    /// Latency of a single client.
    S5,
    /// The opening of a sale.
    S6,
    /// Ten million existing bookings.
    S7,
    /// Many Raft groups on one node.
    S8,
    /// A day of a museum.
    S9,
}

/// What is measured, and for how long.
#[derive(Clone, Debug)]
pub struct Options {
    /// Goals to measure; all if empty.
    pub only: BTreeSet<Goal>,
    /// Length of each measurement of S1 to S3, S5, S7 and S8.
    pub span: Duration,
    /// Number of runs for S1 and S2, and of pairs of runs for S3 and S7, which compare two rates; at least one. Both
    /// runs of a pair follow each other directly, because the speed of a shared machine changes within seconds.
    pub pairs: usize,
    /// Number of bookings for S7.
    pub bookings: u64,
    /// Time into which S9 compresses twelve hours.
    pub day: Duration,
    /// Visitors per second at the peak of S9.
    pub peak: f64,
    /// Factor for the number of visitors in S6.
    pub scale: f64,
    /// Directory for data, on the disk to measure.
    pub data_dir: PathBuf,
    /// Directory with `rotunda-node` and `rotunda-router`; by default that of this program.
    pub programs: Option<PathBuf>,
}

/// One criterion of a goal.
#[derive(Clone, Debug, Serialize)]
pub struct GoalResult {
    /// The goal.
    pub goal: Goal,
    /// What was measured, in a few words.
    pub what: String,
    /// The target.
    pub wanted: String,
    /// The measured value.
    pub reached: String,
    /// Whether the result meets the target.
    pub met: bool,
}

/// Results for all measured goals.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Report {
    /// The criteria.
    pub lines: Vec<GoalResult>,
    /// Results of the other databases.
    pub peers: Vec<Figure>,
    /// Databases that were not measured.
    pub not_measured: Vec<Missing>,
    /// Errors that audits found.
    pub unsound: Vec<String>,
}

impl Report {
    fn add(&mut self, goal: Goal, what: &str, wanted: impl Into<String>, reached: impl Into<String>, met: bool) {
        self.lines.push(GoalResult {
            goal,
            what: what.to_owned(),
            wanted: wanted.into(),
            reached: reached.into(),
            met,
        });
    }

    /// Adds a rate that should be at least `wanted`.
    fn add_rate(&mut self, goal: Goal, what: &str, wanted: f64, reached: f64) {
        let text = |rate: f64| format!("{}/s", thousands(rate));
        self.add(
            goal,
            what,
            format!(">= {}", text(wanted)),
            text(reached),
            reached >= wanted,
        );
    }

    /// Adds a rate that should be at least `wanted` times another one.
    fn add_ratio(&mut self, goal: Goal, what: &str, wanted: f64, reached: f64, other: f64) {
        let times = reached / other.max(1e-9);
        let reached = format!("{times:.2}x of {}/s", thousands(other));
        self.add(goal, what, format!(">= {wanted}x"), reached, times >= wanted);
    }

    /// Adds the pair with the median ratio of its two rates. The ratio should be at least `wanted`.
    fn add_median_ratio(&mut self, goal: Goal, what: &str, wanted: f64, mut pairs: Vec<(f64, f64)>) {
        // Compares the ratios without a division, since a rate may be 0.
        pairs.sort_by(|one, other| (one.0 * other.1).total_cmp(&(other.0 * one.1)));
        if let Some((reached, other)) = pairs.get(pairs.len() / 2) {
            let what = format!("{what}, median of {} pairs", pairs.len());
            self.add_ratio(goal, &what, wanted, *reached, *other);
        }
    }

    fn add_findings(&mut self, goal: Goal, audit: &Audit) {
        for finding in &audit.findings {
            self.unsound.push(format!("{goal:?}: {finding}"));
        }
    }

    /// The report as a table.
    #[must_use]
    pub fn text(&self) -> String {
        let mut table = new_table();
        table.set_header(["goal", "measured", "target", "result", ""]);
        for line in &self.lines {
            let met = if line.met { "met" } else { "MISSED" };
            table.add_row([
                &format!("{:?}", line.goal),
                &line.what,
                &line.wanted,
                &line.reached,
                met,
            ]);
        }
        let mut text = format!("{table}\n");
        for missing in &self.not_measured {
            let _ = writeln!(text, "NOT MEASURED: {}: {}", missing.name, missing.reason);
        }
        for finding in &self.unsound {
            let _ = writeln!(text, "NOT SOUND: {finding}");
        }
        text
    }
}

/// Measures the selected goals.
///
/// # Errors
/// If an inventory cannot be set up, or the data directory cannot be used.
///
/// # Panics
/// If a cluster does not start, or a process exits.
pub async fn measure(options: &Options, progress: impl Fn(&str)) -> Result<Report, BenchError> {
    let mut report = Report::default();
    let wanted = |goal| options.only.is_empty() || options.only.contains(&goal);
    if wanted(Goal::S1) || wanted(Goal::S2) || wanted(Goal::S3) {
        throughput::measure(options, &mut report, wanted, &progress).await?;
    }
    if wanted(Goal::S4) {
        progress("S4: 1.4 million places");
        sellout(options, &mut report).await?;
    }
    if wanted(Goal::S5) {
        progress("S5: one client");
        single_client::measure(options, &mut report).await?;
    }
    if wanted(Goal::S6) {
        progress("S6: an on-sale");
        on_sale(options, &mut report).await?;
    }
    if wanted(Goal::S7) {
        many_bookings::measure(options, &mut report, &progress).await?;
    }
    if wanted(Goal::S8) {
        progress("S8: many groups");
        many_groups::measure(options, &mut report).await?;
    }
    if wanted(Goal::S9) {
        progress("S9: a museum's day");
        day::measure(options, &mut report).await?;
    }
    Ok(report)
}

impl Options {
    /// A plan with these options.
    fn plan(&self, workload: Workload, transport: Transport) -> Plan {
        Plan {
            data_dir: Some(self.data_dir.clone()),
            ..Plan::new(workload, transport, self.span, self.programs.clone())
        }
    }
}

async fn sellout(options: &Options, report: &mut Report) -> Result<(), BenchError> {
    let plan = Plan {
        span: SELLOUT_LIMIT,
        ..options.plan(Workload::Sellout, Transport::Http)
    };
    let outcome = run::run(&plan).await?;
    report.add_findings(Goal::S4, &outcome.audit);
    let took = format!("{:.0} s", outcome.seconds);
    let what = "1.4 million places held and confirmed, HTTP";
    report.add(Goal::S4, what, "< 60 s", took, outcome.seconds < 60.0);
    let taken = outcome.audit.places_taken;
    let reached = format!("{} places", thousands(taken as f64));
    report.add(Goal::S4, "places sold", "all, each once", reached, taken == PLACES);
    Ok(())
}

/// Measures the whole on-sale (the opening of a sale), then only the minute around the opening, with more visitors than
/// the machine can serve.
async fn on_sale(options: &Options, report: &mut Report) -> Result<(), BenchError> {
    let whole = onsale::arrivals(options.scale);
    measure_arrivals(options, report, "on-sale", whole).await?;
    let rush = onsale::rush(options.scale * OVERLOAD_FACTOR);
    measure_arrivals(
        options,
        report,
        &format!("its first minute, {OVERLOAD_FACTOR} times the visitors"),
        rush,
    )
    .await
}

async fn measure_arrivals(
    options: &Options,
    report: &mut Report,
    what: &str,
    arrivals: Vec<u64>,
) -> Result<(), BenchError> {
    let plan = Plan {
        warm_up: Duration::ZERO,
        // Ten seconds more, so that the last visitors can finish.
        span: Duration::from_secs(arrivals.len() as u64 + 10),
        arrivals: Some(arrivals.into()),
        ..options.plan(Workload::Onsale, Transport::Http)
    };
    let outcome = run::run(&plan).await?;
    report.add_findings(Goal::S6, &outcome.audit);
    let requests = || outcome.requests.values();
    let failed: u64 = requests().map(|stats| stats.counts.failed).sum();
    let all: u64 = requests().map(|stats| stats.counts.all()).sum();
    let failures = requests().fold(Failures::default(), |sum, stats| sum.plus(stats.counts.failures));
    let reason = if failed == 0 {
        String::new()
    } else {
        format!(" ({failures})")
    };
    let mut add = |row: &str, wanted: &str, reached: String, met| {
        report.add(Goal::S6, &format!("{what}: {row}"), wanted, reached, met);
    };
    let reached = format!("{failed} of {}{reason}", thousands(all as f64));
    add("server errors", "none", reached, failed == 0);
    let p99 = requests().map(|stats| stats.latency_us.p99).max().unwrap_or(0);
    let reached = format!("{} ms", p99 / 1_000);
    add("admitted requests, p99", "<= 1,000 ms", reached, p99 <= 1_000_000);
    let shed: u64 = requests().map(|stats| stats.counts.shed).sum();
    let slowest = requests().map(|stats| stats.shed_us.p99).max().unwrap_or(0);
    let reached = format!("{} ms, {} shed", slowest / 1_000, thousands(shed as f64));
    add("shed requests, p99", "<= 50 ms", reached, slowest <= 50_000);
    let sound = outcome.audit.is_sound();
    let reached = if sound { "none" } else { "see below" };
    add("oversold slots", "none", reached.to_owned(), sound);
    Ok(())
}

/// Creates a directory below `data_dir`.
fn folder(data_dir: &Path, name: &str) -> Result<PathBuf, BenchError> {
    let folder = data_dir.join(name);
    std::fs::create_dir_all(&folder).map_err(|error| BenchError::new(format!("{}: {error}", folder.display())))?;
    Ok(folder)
}
