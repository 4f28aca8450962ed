//! Records what visitors requested and how the cluster responded, and checks that the cluster kept its guarantees.
//! `rotunda-sim` and `rotunda-chaos` run the clusters; this crate starts none.
//!
//! A history has two forms. While visitors are active, a [`Recorder`] collects a [`History`] in memory. The saved form
//! consists of JSON lines that any checker can read (`docs/history-format.md`):
//!
//! - [`lines`] defines the kinds of lines; [`writer`] and [`reader`] write and read the file.
//! - [`messages`] has the requests and responses. [`operations`] builds the line of an operation, which is a request
//!   with its outcome.
//! - [`keys`] computes a request's key in the log from the visitor's idempotency key.
//! - [`visitors`] converts the first form into the second. [`answers`] has the responses of the first form.
//! - [`faults`] names the kinds of faults.
//!
//! [`invariants`] has the checks that a history must pass, one file each. [`model_cluster`] generates correct histories
//! from a seed, to test the invariants with. It shares [`samples`] with the simulator.

// This is a test harness: when it cannot continue, the test has failed, and a panic with the reason reports that.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    reason = "a test harness fails by panicking with the reason"
)]

pub mod answers;
mod blocks;
pub mod deliveries;
pub mod documents;
pub mod faults;
pub mod invariants;
pub mod keys;
pub mod lines;
pub mod messages;
pub mod model_cluster;
mod operations;
mod parallel;
pub mod placement;
pub mod reader;
pub mod samples;
pub mod text;
pub mod visitors;
pub mod writer;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use serde_json::Value;

use self::lines::OpKind;
use crate::answers::{Answer, CompletedRequest, Fate};

/// The kinds of commands that visitors and gates send.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CommandKind {
    /// Reserve places for a limited time.
    Hold,
    /// Sell the reserved places.
    Confirm,
    /// Return the reserved places.
    Release,
    /// Restart the time limit of a hold.
    Extend,
    /// Cancel a sold booking, or some of its lines.
    Cancel,
    /// Exchange a sold booking for other places.
    Rebook,
    /// Admit the holder of a ticket.
    Admit,
    /// Upload the ticket scans that a gate made offline.
    Merge,
}

impl CommandKind {
    /// The name that the router uses when it derives a command's key.
    #[must_use]
    pub fn operation(self) -> &'static str {
        match self {
            CommandKind::Hold => "hold",
            CommandKind::Confirm => "confirm",
            CommandKind::Release => "release",
            CommandKind::Extend => "extend",
            CommandKind::Cancel => "cancel",
            CommandKind::Rebook => "rebook",
            CommandKind::Admit => "admit",
            CommandKind::Merge => "merge",
        }
    }
}

/// A request with its outcome. All attempts used the same idempotency key.
#[derive(Clone, Debug)]
pub struct Record {
    /// Name of the client.
    pub client: String,
    /// The kind of command.
    pub command_kind: CommandKind,
    /// The `Idempotency-Key` header.
    pub key: String,
    /// The venue's id.
    pub venue: String,
    /// The affected booking; `None` for a hold.
    pub booking: Option<String>,
    /// The request's body, if it had one.
    pub request: Option<Value>,
    /// The outcome.
    pub settled: CompletedRequest,
}

/// A second request with the same idempotency key, sent after or together with the first.
#[derive(Clone, Debug)]
pub struct Replay {
    /// The idempotency key.
    pub key: String,
    /// The first response.
    pub first: Answer,
    /// The response to this request.
    pub again: Answer,
    /// When this request was sent.
    pub invoked: Instant,
    /// When its response arrived.
    pub returned: Instant,
}

/// A read of a booking or of availability.
#[derive(Clone, Debug)]
pub struct Read {
    /// Name of the client.
    pub client: String,
    /// [`OpKind::Read`] or [`OpKind::Availability`].
    pub kind: OpKind,
    /// The venue's id.
    pub venue: String,
    /// The booking; `None` for availability.
    pub booking: Option<String>,
    /// The outcome.
    pub settled: CompletedRequest,
}

/// A request that the router rejected before it could take effect, and that was not retried.
#[derive(Clone, Debug)]
pub struct RejectedRequest {
    /// The kind of command.
    pub command_kind: CommandKind,
    /// The idempotency key, if there was one.
    pub key: String,
    /// The venue's id.
    pub venue: String,
    /// The HTTP status, such as 429 or 503.
    pub status: u16,
    /// When the request was sent.
    pub invoked: Instant,
    /// When the rejection arrived.
    pub returned: Instant,
}

/// All requests of a run, in memory.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// Requests with their outcomes.
    pub records: Vec<Record>,
    /// Repeated requests.
    pub replays: Vec<Replay>,
    /// Rejected requests.
    pub rejected: Vec<RejectedRequest>,
    /// Reads.
    pub reads: Vec<Read>,
}

impl History {
    /// The successful requests of one kind.
    pub fn acknowledged(&self, command_kind: CommandKind) -> impl Iterator<Item = (&Record, &Answer)> {
        self.records
            .iter()
            .filter(move |record| record.command_kind == command_kind)
            .filter_map(|record| match &record.settled.fate {
                Fate::Answered(answer) if answer.is_success() => Some((record, answer)),
                _ => None,
            })
    }

    /// Requests whose outcome is unknown.
    pub fn unknown(&self) -> impl Iterator<Item = &Record> {
        self.records
            .iter()
            .filter(|record| matches!(record.settled.fate, Fate::Unknown))
    }
}

/// A history to which many visitors write. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct Recorder(Arc<Mutex<History>>, Arc<Mutex<Sold>>);

/// Statistics of acknowledged holds. They are kept here because the history itself is regularly saved and cleared.
#[derive(Debug, Default)]
struct Sold {
    /// Number of acknowledged holds, by venue.
    holds: BTreeMap<String, u64>,
    /// The latest acknowledged holds: venue, time of the response, and latency. At most [`MAX_LATEST`].
    latest: VecDeque<(String, Instant, Duration)>,
    /// The active measurement of [`Recorder::watch`].
    watch: Option<Watch>,
}

/// Acknowledged holds whose latency is kept: several minutes of a busy cluster. The oldest are dropped.
const MAX_LATEST: usize = 1 << 16;

/// Measures the time from a certain moment, such as the kill of a leader, until a hold that was requested later is
/// acknowledged. Holds that were requested before that moment do not count, because the killed leader may have
/// committed them.
#[derive(Debug)]
struct Watch {
    /// Only holds that were requested from this moment on count.
    since: Instant,
    venue: String,
    /// The shortest time from `since` to an acknowledgement so far.
    first: Option<Duration>,
}

impl Recorder {
    /// Changes the history.
    ///
    /// # Panics
    /// If another thread panicked while it changed the history.
    pub fn write(&self, change: impl FnOnce(&mut History)) {
        change(&mut self.0.lock().expect("no panic under this lock"));
    }

    /// Reads the history.
    ///
    /// # Panics
    /// If another thread panicked while it changed the history.
    pub fn read<T>(&self, read: impl FnOnce(&History) -> T) -> T {
        read(&self.0.lock().expect("no panic under this lock"))
    }

    /// Records a completed request with its replays, and updates the statistics.
    ///
    /// # Panics
    /// If another thread panicked while it changed the history.
    pub fn settled(&self, record: Record, replays: impl IntoIterator<Item = Replay>) {
        let succeeded = record.settled.answer().is_some_and(Answer::is_success);
        if record.command_kind == CommandKind::Hold && succeeded {
            let mut sold = self.1.lock().expect("no panic under this lock");
            *sold.holds.entry(record.venue.clone()).or_default() += 1;
            let took = record.settled.returned - record.settled.invoked;
            sold.latest
                .push_back((record.venue.clone(), record.settled.returned, took));
            if sold.latest.len() > MAX_LATEST {
                sold.latest.pop_front();
            }
            if let Some(watch) = sold.watch.as_mut()
                && watch.venue == record.venue
                && record.settled.invoked >= watch.since
            {
                let took = record.settled.returned - watch.since;
                watch.first = Some(watch.first.map_or(took, |first| first.min(took)));
            }
        }
        self.write(|history| {
            history.records.push(record);
            history.replays.extend(replays);
        });
    }

    /// Number of acknowledged holds at a venue; with `None`, at all venues together.
    ///
    /// # Panics
    /// If another thread panicked while it changed the history.
    #[must_use]
    pub fn sold(&self, venue: Option<&str>) -> u64 {
        let sold = self.1.lock().expect("no panic under this lock");
        let counted = sold
            .holds
            .iter()
            .filter(|(name, _)| venue.is_none_or(|venue| venue == *name));
        counted.map(|(_, count)| count).sum()
    }

    /// Sorted latencies of the holds at a venue that were acknowledged since a moment.
    ///
    /// # Panics
    /// If another thread panicked while it changed the history.
    #[must_use]
    pub fn took_since(&self, venue: &str, since: Instant) -> Vec<Duration> {
        let sold = self.1.lock().expect("no panic under this lock");
        let matching = sold
            .latest
            .iter()
            .filter(|(at, returned, _)| at == venue && *returned >= since);
        let mut took: Vec<Duration> = matching.map(|(_, _, took)| *took).collect();
        took.sort_unstable();
        took
    }

    /// The holds at all venues that were acknowledged since a moment: the time of the response, and the latency.
    ///
    /// # Panics
    /// If another thread panicked while it changed the history.
    #[must_use]
    pub fn holds_since(&self, since: Instant) -> Vec<(Instant, Duration)> {
        let sold = self.1.lock().expect("no panic under this lock");
        let holds = sold.latest.iter().map(|(_, returned, took)| (*returned, *took));
        holds.filter(|(returned, _)| *returned >= since).collect()
    }

    /// Starts to measure the time from `since` until a later hold at a venue is acknowledged. [`Recorder::watched`] has
    /// the result.
    ///
    /// # Panics
    /// If another thread panicked while it changed the history.
    pub fn watch(&self, venue: &str, since: Instant) {
        self.1.lock().expect("no panic under this lock").watch = Some(Watch {
            since,
            venue: venue.to_owned(),
            first: None,
        });
    }

    /// The time measured since [`Recorder::watch`]; `None` until such a hold is acknowledged.
    ///
    /// # Panics
    /// If another thread panicked while it changed the history.
    #[must_use]
    pub fn watched(&self) -> Option<Duration> {
        self.1.lock().expect("no panic under this lock").watch.as_ref()?.first
    }

    /// Returns the history so far and clears it.
    ///
    /// # Panics
    /// If another thread panicked while it changed the history.
    #[must_use]
    pub fn take(&self) -> History {
        std::mem::take(&mut self.0.lock().expect("no panic under this lock"))
    }

    /// A copy of the history.
    #[must_use]
    pub fn history(&self) -> History {
        self.read(Clone::clone)
    }
}
