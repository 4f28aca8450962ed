//! Writes the history of a run while it happens. If the harness is killed, only the requests of the last second are
//! missing.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;
use rotunda_history::lines::{Header, Heal, Healing, Line};
use rotunda_history::reader::SavedHistory;
use rotunda_history::visitors::Venues;
use rotunda_history::writer::Writer;
use rotunda_history::{History, Recorder};

/// The history file of a run. Clones write into the same file.
#[derive(Clone, Debug)]
pub struct HistoryFile {
    /// When the run's clock was 0.
    epoch: Instant,
    inner: Arc<Mutex<Inner>>,
}

#[derive(Debug)]
struct Inner {
    writer: Option<Writer>,
    /// The first error.
    failed: Option<String>,
    counts: RequestCounts,
}

/// Counts of what the file contains.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RequestCounts {
    /// Requests.
    pub requests: u64,
    /// Attempts to send them.
    pub attempts: u64,
    /// Requests with an unknown outcome.
    pub unknown: u64,
}

impl HistoryFile {
    /// Creates the file. The run's clock starts now.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn begin(path: &Path, header: Header) -> io::Result<Self> {
        let writer = Writer::create(path, header)?;
        Ok(HistoryFile {
            epoch: Instant::now(),
            inner: Arc::new(Mutex::new(Inner {
                writer: Some(writer),
                failed: None,
                counts: RequestCounts::default(),
            })),
        })
    }

    /// Nanoseconds on the run's clock.
    #[must_use]
    pub fn now_ns(&self) -> u64 {
        u64::try_from(self.epoch.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }

    /// Adds a line. If that fails, [`HistoryFile::end`] reports the error.
    pub fn write(&self, line: &Line) {
        let mut inner = self.inner.lock();
        if let Some(writer) = inner.writer.as_mut()
            && let Err(error) = writer.write(line)
        {
            inner.failed.get_or_insert(error.to_string());
        }
    }

    /// Records a phase of healing.
    pub fn heal(&self, phase: Healing) {
        let at_ns = self.now_ns();
        self.write(&Line::Heal(Heal { line: 0, phase, at_ns }));
    }

    /// Writes the requests that finished since the last call, and flushes the file.
    pub fn save(&self, recorder: &Recorder, venues: &Venues) {
        let finished: History = recorder.take();
        for op in finished.operations(venues, self.epoch) {
            {
                let counts = &mut self.inner.lock().counts;
                counts.requests += 1;
                counts.attempts += u64::from(op.attempts);
                counts.unknown += u64::from(op.outcome == rotunda_history::lines::OpOutcome::Unknown);
            }
            self.write(&Line::Op(op));
        }
        let mut inner = self.inner.lock();
        if let Some(Err(error)) = inner.writer.as_mut().map(Writer::flush) {
            inner.failed.get_or_insert(error.to_string());
        }
    }

    /// Adds what was read from the replicas.
    pub fn add(&self, replicas: &SavedHistory) {
        for line in replicas.to_lines() {
            self.write(&line);
        }
    }

    /// Counts so far.
    #[must_use]
    pub fn counts(&self) -> RequestCounts {
        self.inner.lock().counts
    }

    /// Writes the last line, which shows that the history is complete.
    ///
    /// # Errors
    /// If any line could not be written.
    pub fn end(&self) -> Result<(), String> {
        let at_ns = self.now_ns();
        let mut inner = self.inner.lock();
        if let Some(writer) = inner.writer.take()
            && let Err(error) = writer.end(at_ns)
        {
            inner.failed.get_or_insert(error.to_string());
        }
        inner.failed.clone().map_or(Ok(()), Err)
    }
}
