//! Reports of benchmarks as tables and as JSON.

use std::fmt::Write as _;

use comfy_table::{ContentArrangement, Table, presets};
use serde_json::{Value, json};

use super::peers::{Figure, Missing};
use super::run::{Outcome, Plan, Transport, median};
use super::samples::{Counts, Percentiles};

/// An empty table in the common style.
#[must_use]
pub fn new_table() -> Table {
    let mut table = Table::new();
    table
        .load_style(presets::UTF8_FULL_CONDENSED)
        .set_content_arrangement(ContentArrangement::Dynamic);
    table
}

/// Formats microseconds with a suitable unit.
fn duration(micros: u64) -> String {
    match micros {
        0..1_000 => format!("{micros} us"),
        1_000..100_000 => format!("{}.{:02} ms", micros / 1_000, micros / 10 % 100),
        100_000..10_000_000 => format!("{} ms", micros / 1_000),
        _ => format!("{} s", micros / 1_000_000),
    }
}

/// Formats a number with commas between thousands.
#[must_use]
pub fn thousands(number: f64) -> String {
    let digits = format!("{number:.0}");
    let mut text = String::new();
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// The number of failures, with their kinds.
fn failed(counts: Counts) -> String {
    match counts.failed {
        0 => "0".to_owned(),
        failed => format!("{failed} ({})", counts.failures),
    }
}

fn percentiles(latency: &Percentiles) -> String {
    format!(
        "{} / {} / {} / {}",
        duration(latency.p50),
        duration(latency.p99),
        duration(latency.p999),
        duration(latency.max)
    )
}

/// Describes a transport.
pub(super) fn transport(transport: Transport) -> &'static str {
    match transport {
        Transport::Http => "HTTP through the router",
        Transport::Grpc => "gRPC to the nodes",
        Transport::Stream => "gRPC to the nodes, many clients per stream",
    }
}

/// Reports several runs of one plan: tables of the run with the median rate, and the audit of each run.
#[must_use]
pub fn text(plan: &Plan, outcomes: &[Outcome]) -> String {
    let headline = plan.workload.headline();
    let mut text = String::new();
    let Some(middle) = median(outcomes, headline) else {
        return "no runs\n".to_owned();
    };
    let rates: Vec<String> = outcomes
        .iter()
        .map(|outcome| thousands(outcome.rate(headline)))
        .collect();
    let _ = writeln!(
        text,
        "{}, {}, {} clients, {} shards: {} {headline:?}/s (runs: {})",
        plan.workload,
        transport(plan.transport),
        plan.clients,
        plan.shards,
        thousands(middle.rate(headline)),
        rates.join(", ")
    );
    let mut table = new_table();
    table.set_header([
        "request",
        "per second",
        "done",
        "refused",
        "shed",
        "failed",
        "p50 / p99 / p99.9 / max",
        "corrected",
    ]);
    for (kind, outcome) in &middle.requests {
        let counts = outcome.counts;
        table.add_row([
            format!("{kind:?}"),
            thousands(outcome.rate),
            counts.done.to_string(),
            counts.refused.to_string(),
            counts.shed.to_string(),
            failed(counts),
            percentiles(&outcome.latency_us),
            outcome.corrected_us.as_ref().map_or_else(String::new, percentiles),
        ]);
    }
    let _ = writeln!(text, "{table}");
    let mut table = new_table();
    table.set_header(["process", "cores", "us per request", "memory"]);
    for used in &middle.cpu {
        table.add_row([
            used.name.clone(),
            format!("{:.2}", used.cores),
            format!("{:.1}", used.us_each),
            format!("{} MiB", used.resident >> 20),
        ]);
    }
    let _ = writeln!(text, "{table}");
    for outcome in outcomes {
        let audit = &outcome.audit;
        let verdict = if audit.is_sound() { "sound" } else { "NOT SOUND" };
        let _ = match &audit.books {
            Some(books) => writeln!(text, "audit: money and tickets agree: {books}: {verdict}"),
            None => writeln!(
                text,
                "audit: {} acknowledged commands found in the log, {} purged from the log before, {} places acknowledged, {} taken, {} with unknown outcome, {} slots sold out: {verdict}",
                audit.in_the_log,
                audit.purged,
                audit.places_acknowledged,
                audit.places_taken,
                audit.places_unknown,
                audit.slots_sold_out,
            ),
        };
        for finding in &audit.findings {
            let _ = writeln!(text, "  - {finding}");
        }
    }
    text
}

/// Reports several runs of one plan as JSON.
#[must_use]
pub fn as_json(plan: &Plan, outcomes: &[Outcome]) -> Value {
    let headline = plan.workload.headline();
    json!({
        "workload": plan.workload.name(),
        "door": plan.transport,
        "clients": plan.clients,
        "streams": plan.streams,
        "shards": plan.shards,
        "rate": plan.rate,
        "headline": headline,
        "median": median(outcomes, headline).map(|outcome| outcome.rate(headline)),
        "sound": outcomes.iter().all(|outcome| outcome.audit.is_sound()),
        "runs": outcomes,
    })
}

/// Results of Rotunda and of other databases.
#[derive(Debug)]
pub struct Comparison {
    /// Results of the other databases.
    pub figures: Vec<Figure>,
    /// Databases that were not measured.
    pub missing: Vec<Missing>,
    /// Plans and results of Rotunda.
    pub own: Vec<(Plan, Outcome)>,
}

/// What an acknowledgement by Rotunda guarantees.
const GUARANTEE: &str = "synced on a majority of three; idempotent; audited";

impl Comparison {
    /// True if no audit found an error.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.own.iter().all(|(_, outcome)| outcome.audit.is_sound())
    }

    /// The rate of each of Rotunda's runs divided by this rate.
    fn ratios(&self, rate: f64) -> Vec<f64> {
        let own = self
            .own
            .iter()
            .map(|(plan, outcome)| outcome.rate(plan.workload.headline()));
        own.map(|own| own / rate.max(1e-9)).collect()
    }

    /// The comparison as a table.
    #[must_use]
    pub fn text(&self) -> String {
        let mut table = new_table();
        let mut header = vec![
            "who".to_owned(),
            "guarantee".to_owned(),
            "work".to_owned(),
            "clients".to_owned(),
            "per second".to_owned(),
            "p50 / p99".to_owned(),
        ];
        let short = |plan: &Plan| match plan.transport {
            Transport::Http => format!("{}, HTTP", plan.workload),
            Transport::Grpc => format!("{}, gRPC with the client library", plan.workload),
            Transport::Stream => format!("{}, gRPC", plan.workload),
        };
        header.extend(
            self.own
                .iter()
                .map(|(plan, _)| format!("ratio of Rotunda {}", short(plan))),
        );
        table.set_header(header);
        let mut add = |name: &str, guarantee: &str, work: String, clients: usize, rate: f64, latency: String| {
            let mut row = vec![
                name.to_owned(),
                guarantee.to_owned(),
                work,
                clients.to_string(),
                thousands(rate),
                latency,
            ];
            row.extend(self.ratios(rate).iter().map(|ratio| format!("{ratio:.1}x")));
            table.add_row(row);
        };
        for figure in &self.figures {
            let latency = match (figure.p50_us, figure.p99_us) {
                (Some(p50), Some(p99)) => format!("{} / {}", duration(p50), duration(p99)),
                _ => String::new(),
            };
            add(
                &figure.name,
                figure.guarantee,
                figure.work.clone(),
                figure.clients,
                figure.rate,
                latency,
            );
        }
        for (plan, outcome) in &self.own {
            let kind = plan.workload.headline();
            let latency = outcome.requests.get(&kind).map_or_else(String::new, |outcome| {
                format!(
                    "{} / {}",
                    duration(outcome.latency_us.p50),
                    duration(outcome.latency_us.p99)
                )
            });
            add(
                "Rotunda, 3 nodes",
                GUARANTEE,
                short(plan),
                plan.clients,
                outcome.rate(kind),
                latency,
            );
        }
        let mut text = format!("{table}\n");
        for missing in &self.missing {
            let _ = writeln!(text, "NOT MEASURED: {}: {}", missing.name, missing.reason);
        }
        for (plan, outcome) in self.own.iter().filter(|(_, outcome)| !outcome.audit.is_sound()) {
            let _ = writeln!(
                text,
                "NOT SOUND: {}: {}",
                short(plan),
                outcome.audit.findings.join("; ")
            );
        }
        text
    }

    /// The comparison as JSON.
    #[must_use]
    pub fn as_json(&self) -> Value {
        let own: Vec<Value> = self
            .own
            .iter()
            .map(|(plan, outcome)| as_json(plan, std::slice::from_ref(outcome)))
            .collect();
        json!({
            "peers": self.figures,
            "not_measured": self.missing,
            "rotunda": own,
            "sound": self.is_sound(),
        })
    }
}
