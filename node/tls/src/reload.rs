//! Reloads certificates without interrupting connections. A server keeps its certificate in a [`Reloading`]: each
//! handshake uses the present version, and open connections are not affected. The files are checked every few seconds,
//! and on SIGHUP. Files that cannot be used are logged once and ignored: the old certificate is better than none.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use arc_swap::ArcSwap;
use jiff::Timestamp;
use parking_lot::Mutex;
use rotunda_metrics::tls as names;

use crate::files::TlsFileError;

/// How often the files are checked. A check takes one system call for each file.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// Something loaded from certificate files, for use in handshakes.
pub trait TlsMaterial: Sized + Send + Sync + 'static {
    /// The paths of the files.
    type Files: Clone + Send + Sync + 'static;

    /// Lists all files.
    fn paths(files: &Self::Files) -> Vec<PathBuf>;

    /// Loads and checks the files.
    ///
    /// # Errors
    /// The first file that cannot be used.
    fn read(files: &Self::Files) -> Result<Self, TlsFileError>;

    /// When each certificate expires, with its label in the metric.
    fn expiries(&self) -> Vec<(&'static str, Timestamp)>;
}

/// Modification time, size and inode of a file. They show whether it was changed or replaced.
type Stamp = Option<(SystemTime, u64, u64)>;

/// See the module.
pub struct Reloading<M: TlsMaterial> {
    files: M::Files,
    current: ArcSwap<M>,
    state: Mutex<FileState>,
}

struct FileState {
    /// State of the files that are in use.
    stamps_in_use: Vec<Stamp>,
    /// The last error that was logged.
    last_error: Option<TlsFileError>,
}

impl<M: TlsMaterial> Reloading<M> {
    /// Loads the files.
    ///
    /// # Errors
    /// The first file that cannot be used.
    pub fn read(files: M::Files) -> Result<Arc<Self>, TlsFileError> {
        // Read the state before the files, so that the next check notices a change in between.
        let stamps_in_use = stamps::<M>(&files);
        let current = M::read(&files)?;
        let reloading = Self {
            current: ArcSwap::from_pointee(current),
            state: Mutex::new(FileState {
                stamps_in_use,
                last_error: None,
            }),
            files,
        };
        Ok(Arc::new(reloading))
    }

    /// The version that the next handshake uses.
    #[must_use]
    pub fn current(&self) -> Arc<M> {
        self.current.load_full()
    }

    /// Sets the metrics of expiry times. Install the metrics recorder first.
    pub fn publish_metrics(&self) {
        for (certificate, until) in self.current.load().expiries() {
            #[allow(clippy::cast_precision_loss, reason = "seconds of centuries fit")]
            metrics::gauge!(names::CERTIFICATE_NOT_AFTER.name, "certificate" => certificate)
                .set(until.as_second() as f64);
        }
        // Creates the counters, so that Prometheus sees their first increase.
        for outcome in ["taken", "refused"] {
            metrics::counter!(names::RENEWALS.name, "outcome" => outcome).increment(0);
        }
    }

    /// Reloads the files if they have changed. Returns whether they had. Blocks while it reads them.
    ///
    /// # Errors
    /// If the new files cannot be used. The old ones then stay in use. The error is returned each time, but logged only
    /// once.
    pub fn reload_if_changed(&self) -> Result<bool, TlsFileError> {
        let mut state = self.state.lock();
        let found = stamps::<M>(&self.files);
        if found == state.stamps_in_use {
            return Ok(false);
        }
        let material = match M::read(&self.files) {
            Ok(material) => material,
            Err(problem) => {
                // Log an error only once, although each check repeats it. It may also disappear by itself, if this
                // check happened while the files were being replaced one after the other.
                if state.last_error.as_ref() != Some(&problem) {
                    tracing::error!("cannot use the new certificates, so the old ones stay in use: {problem}");
                    metrics::counter!(names::RENEWALS.name, "outcome" => "refused").increment(1);
                    state.last_error = Some(problem.clone());
                }
                return Err(problem);
            }
        };
        self.current.store(Arc::new(material));
        *state = FileState {
            stamps_in_use: found,
            last_error: None,
        };
        drop(state);
        self.publish_metrics();
        metrics::counter!(names::RENEWALS.name, "outcome" => "taken").increment(1);
        let until: Vec<String> = self
            .current
            .load()
            .expiries()
            .iter()
            .map(|(certificate, until)| format!("{certificate} until {until}"))
            .collect();
        tracing::info!("loaded new certificates: {}", until.join(", "));
        Ok(true)
    }

    /// Checks the files periodically. Never returns.
    pub async fn watch_files(self: Arc<Self>) {
        let mut checks = tokio::time::interval(CHECK_INTERVAL);
        checks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            checks.tick().await;
            let this = Arc::clone(&self);
            // Errors have been logged.
            let _ = tokio::task::spawn_blocking(move || this.reload_if_changed()).await;
        }
    }
}

impl<M: TlsMaterial> std::fmt::Debug for Reloading<M> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Reloading").finish_non_exhaustive()
    }
}

fn stamps<M: TlsMaterial>(files: &M::Files) -> Vec<Stamp> {
    use std::os::unix::fs::MetadataExt as _;
    let stamp = |path: PathBuf| {
        let attributes = std::fs::metadata(path).ok()?;
        Some((attributes.modified().ok()?, attributes.len(), attributes.ino()))
    };
    M::paths(files).into_iter().map(stamp).collect()
}
