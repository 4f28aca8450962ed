//! Audits a test cluster: compares the responses that visitors got with the logs and states of all replicas.
//!
//! [`collect`] waits until the replicas agree. It reads every booking (`final_reads`), the whole log and the state hash
//! from every replica, and combines them with the history that the visitors recorded. [`Audit::run`] checks the
//! `invariants` on the result. If replicas purge their logs, `collector` must read them during the run:
//! [`Cluster::collect_logs`].

mod collector;
mod final_reads;

use std::collections::BTreeMap;
use std::fmt;
use std::time::Instant;

use rotunda_protocol::client::LogEntry;

pub use self::collector::{LogCollector, RunningCollector};
use rotunda_history::History;
use rotunda_history::invariants::{self, Ruling, Verdict};
use rotunda_history::lines::{Header, LogDigest, LogLine, StateHash, VERSION};
use rotunda_history::reader::SavedHistory;
use rotunda_history::text::Digest;

use crate::cluster::Cluster;
use crate::wait;

/// Maximum number of findings that are shown: the first ones are the most useful.
const MAX_SHOWN: usize = 25;

/// Invariants that an audit need not cover. I6 is about admissions at gates, I12 about the recovery after the last
/// fault, I14 to I16 and I19 about orders, I17 about vouchers, I18 about invoices, I20 about relays, and I21 to I23
/// about replicas that move; most histories of tests contain none of these.
const NOT_REQUIRED: [&str; 12] = [
    "I6", "I12", "I14", "I15", "I16", "I17", "I18", "I19", "I20", "I21", "I22", "I23",
];

/// Result of an audit.
#[derive(Debug, Default)]
pub struct Audit {
    verdicts: Vec<Verdict>,
    /// The findings of all invariants, and why required invariants could not be checked.
    wrong: Vec<String>,
    operations: usize,
    /// Number of requests that were sent, including retries.
    attempts: u64,
    /// Number of operations with an unknown outcome.
    unknown: usize,
    repeated: usize,
    rejected: usize,
}

impl Audit {
    /// Audits a cluster that receives no more requests.
    ///
    /// # Panics
    /// If the replicas do not agree in time, or a log cannot be read.
    pub async fn run(cluster: &mut Cluster, history: &History) -> Self {
        let header = Header {
            version: VERSION,
            name: "audit".to_owned(),
            ..Header::default()
        };
        let epoch = history.began().unwrap_or_else(Instant::now);
        let saved = collect(cluster, history, header, epoch).await;
        let verdicts = invariants::check(&saved).unwrap_or_else(|error| panic!("the logs cannot be decoded: {error}"));
        let attempts = history.records.iter().map(|record| u64::from(record.settled.attempts));
        let mut audit = Audit {
            wrong: Vec::new(),
            operations: saved.operations.len(),
            attempts: attempts.sum(),
            unknown: history.unknown().count(),
            repeated: history.replays.len(),
            rejected: history.rejected.len(),
            verdicts: Vec::new(),
        };
        for verdict in &verdicts {
            let findings = verdict.findings.iter().map(|finding| {
                let events = finding.last_events.iter().map(|event| format!("\n      {event}"));
                format!("{} {finding}{}", verdict.id, events.collect::<String>())
            });
            audit.wrong.extend(findings);
            // An incomplete log proves nothing, so an invariant that could not be checked fails the test too.
            if !NOT_REQUIRED.contains(&verdict.id) {
                let reasons = verdict.not_covered.iter();
                audit
                    .wrong
                    .extend(reasons.map(|reason| format!("{} is not covered: {reason}", verdict.id)));
            }
        }
        audit.verdicts = verdicts;
        audit
    }

    /// Fails the test if the audit has findings.
    ///
    /// # Panics
    /// If the audit has findings.
    #[track_caller]
    pub fn assert_sound(&self) {
        assert!(self.wrong.is_empty(), "{self}");
    }

    /// The findings as text; empty if no invariant was violated and all required ones could be checked.
    #[must_use]
    pub fn findings(&self) -> &[String] {
        &self.wrong
    }

    /// The verdict of each invariant.
    #[must_use]
    pub fn verdicts(&self) -> &[Verdict] {
        &self.verdicts
    }

    /// Number of successful holds in the log.
    #[must_use]
    pub fn holds(&self) -> u64 {
        self.count("I1", "holds")
    }

    /// Number of requests that were rejected without effect.
    #[must_use]
    pub fn rejected(&self) -> usize {
        self.rejected
    }

    /// Number of repeated requests whose responses were compared with the first ones.
    #[must_use]
    pub fn repeated(&self) -> usize {
        self.repeated
    }

    /// Number of slots that sold out.
    #[must_use]
    pub fn full_slots(&self) -> usize {
        usize::try_from(self.count("I1", "slots full")).unwrap_or(usize::MAX)
    }

    fn count(&self, id: &str, what: &str) -> u64 {
        let verdict = self.verdicts.iter().find(|verdict| verdict.id == id);
        let mut counts = verdict.into_iter().flat_map(|verdict| &verdict.looked_at);
        counts.find(|(name, _)| *name == what).map_or(0, |(_, count)| *count)
    }
}

/// Collects the history of a cluster that receives no more requests: the visitors' records, every shard's log, and
/// digests of every replica's log and state.
///
/// # Panics
/// If the replicas do not agree in time, or a log cannot be read.
pub async fn collect(cluster: &mut Cluster, history: &History, header: Header, epoch: Instant) -> SavedHistory {
    cluster.until_replicas_agree().await;
    let venues = cluster.venues();
    let mut saved = SavedHistory {
        header,
        operations: history.operations(&venues, epoch),
        ..SavedHistory::default()
    };
    for shard in cluster.shards() {
        add_bookings(cluster, shard, &mut saved).await;
    }
    // Reading the bookings has made each replica the leader in turn, and every new leader has added a log entry.
    cluster.until_replicas_agree().await;
    add_replicas(cluster, &mut saved).await;
    saved.renumber();
    saved
}

/// Adds every booking of a shard, as read from each of its replicas.
async fn add_bookings(cluster: &Cluster, shard: u64, saved: &mut SavedHistory) {
    let mut logs = Vec::new();
    for (node, _) in cluster.replicas_of(shard).await {
        logs.push((node, read_log(cluster, node, shard).await));
    }
    let log: Vec<LogEntry> = whole_log(cluster, shard, &logs).await.into_values().collect();
    let bookings = final_reads::bookings(shard, &saved.operations, &log);
    for (node, _) in logs {
        let lines = final_reads::read(cluster.client(), node, shard, &bookings).await;
        saved.final_bookings.extend(lines);
    }
}

/// Adds logs and states of every replica of a cluster that receives no more requests.
///
/// # Panics
/// If a log cannot be read.
pub async fn add_replicas(cluster: &Cluster, saved: &mut SavedHistory) {
    for shard in cluster.shards() {
        add_shard(cluster, shard, saved).await;
    }
}

/// Adds the state hash and a digest of the log of each replica, and the shard's whole log. A replica whose entries
/// differ from that log adds them, too.
async fn add_shard(cluster: &Cluster, shard: u64, saved: &mut SavedHistory) {
    // The states are read before the logs, so that the log reaches at least to the index of each state.
    if let Some(collector) = cluster.log_collector() {
        saved.hashes.extend(collector.hashes(shard).await);
    }
    let mut logs = Vec::new();
    for (node, replica) in cluster.replicas_of(shard).await {
        logs.push((node, read_log(cluster, node, shard).await));
        saved.hashes.push(StateHash {
            line: 0,
            node,
            shard,
            index: replica.applied,
            hash: Digest(replica.state_hash),
        });
    }
    let whole = whole_log(cluster, shard, &logs).await;
    saved
        .entries
        .extend(whole.values().map(|entry| LogLine::of_log(shard, entry)));
    for (node, log) in logs.iter().filter(|(_, log)| !log.is_empty()) {
        let entries = log
            .iter()
            .map(|entry| (entry.index, entry.term, entry.payload.as_ref()));
        saved.logs.push(LogDigest::over(*node, shard, entries));
        let differing = log.iter().filter(|entry| whole.get(&entry.index) != Some(entry));
        saved.entries.extend(differing.map(|entry| LogLine {
            node: Some(*node),
            ..LogLine::of_log(shard, entry)
        }));
    }
}

/// Joins the entries that were collected during the run with the logs of replicas, by index. A replica that began with
/// a snapshot, or has purged its log, has only the end.
async fn whole_log(cluster: &Cluster, shard: u64, logs: &[(u32, Vec<LogEntry>)]) -> BTreeMap<u64, LogEntry> {
    let mut whole = match cluster.log_collector() {
        Some(collector) => collector.log(shard).await,
        None => BTreeMap::new(),
    };
    for entry in logs.iter().flat_map(|(_, log)| log) {
        whole.entry(entry.index).or_insert_with(|| entry.clone());
    }
    whole
}

/// Reads the whole log of a shard, page by page.
async fn read_log(cluster: &Cluster, node: u32, shard: u64) -> Vec<LogEntry> {
    let mut log: Vec<LogEntry> = Vec::new();
    loop {
        let from = log.last().map_or(1, |entry| entry.index + 1);
        let page = wait::until(&format!("the log of shard {shard} from node {node}"), async || {
            let page = cluster.client().read_log(node, shard, from).await;
            page.map_err(|error| error.to_string())
        })
        .await;
        if page.is_empty() {
            return log;
        }
        log.extend(page);
    }
}

impl fmt::Display for Audit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "audit of {} operations, {} requests sent: {} repeated from another connection, {} rejected without effect, {} with unknown outcome",
            self.operations, self.attempts, self.repeated, self.rejected, self.unknown
        )?;
        for verdict in &self.verdicts {
            let counts = verdict.looked_at.iter().filter(|(_, count)| *count > 0);
            let counts: Vec<String> = counts.map(|(what, count)| format!("{count} {what}")).collect();
            writeln!(f, "  {:12} {:11}  {}", verdict.id, verdict.ruling(), counts.join(", "))?;
            for reason in verdict
                .undecided
                .iter()
                .filter(|_| verdict.ruling() == Ruling::Undecided)
            {
                writeln!(f, "               {reason}")?;
            }
        }
        if self.wrong.is_empty() {
            return writeln!(
                f,
                "  nothing lost, nothing sold twice, nothing oversold, all replicas equal"
            );
        }
        writeln!(f, "  {} FINDINGS", self.wrong.len())?;
        for text in self.wrong.iter().take(MAX_SHOWN) {
            writeln!(f, "  - {text}")?;
        }
        Ok(())
    }
}
