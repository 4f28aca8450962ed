//! Saves the logs of all simulated nodes in one file. Each line has the simulated time and the node.

use std::fs::File;
use std::path::Path;
use std::sync::{Mutex, OnceLock};

use rotunda_raft_storage::scope;
use tokio::time::Instant;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;

/// Writes this process's logs to `path` from now on, filtered by `filter`.
pub(super) fn save(path: &Path, filter: &str) -> Result<(), String> {
    let filter = EnvFilter::try_new(filter).map_err(|error| format!("--log-filter: {error}"))?;
    let file = File::create(path).map_err(|error| format!("{}: {error}", path.display()))?;
    tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_ansi(false)
        .with_timer(SimulatedTime::default())
        .with_writer(Mutex::new(file))
        .try_init()
        .map_err(|error| error.to_string())
}

/// Formats the simulated seconds since the first line, and the node that logged. Lines without a node come from
/// visitors or the network.
#[derive(Default)]
struct SimulatedTime {
    begun: OnceLock<Instant>,
}

impl FormatTime for SimulatedTime {
    fn format_time(&self, writer: &mut Writer<'_>) -> std::fmt::Result {
        let passed = self.begun.get_or_init(Instant::now).elapsed().as_secs_f64();
        match scope::node() {
            Some(node) => write!(writer, "{passed:10.3} node {node}"),
            None => write!(writer, "{passed:10.3} -"),
        }
    }
}
