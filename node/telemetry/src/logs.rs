//! Log lines on standard error. Their format is a setting; their levels can be changed while the server runs.
//!
//! A server calls [`start`] once. `/log` on the admin port calls [`set`], and SIGHUP calls [`reset`] with the filter
//! from the settings file. Filters have the syntax of `tracing`'s `EnvFilter`, with short names for our crates:
//! `node=debug` means `rotunda_node=debug`.

mod exit;
pub mod http;
mod json;
mod recent;

use std::io::IsTerminal;
use std::sync::OnceLock;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tracing_subscriber::filter::EnvFilter;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{Layer as _, Registry, reload};

pub use self::exit::{report_exit, report_startup_error};
pub use self::json::set_process_name;
pub use self::recent::recent;

/// Maximum size of a filter.
pub const MAX_FILTER_BYTES: usize = 4_096;

/// Short names in filters, and the `tracing` targets that they stand for. A name can stand for several.
const SHORT_NAMES: &[(&str, &str)] = &[
    ("node", "rotunda_node"),
    // Filters match the beginning of a target: without the colons, this one would cover `rotunda_raft_storage`.
    ("node", "rotunda_raft::"),
    ("router", "rotunda_router"),
    ("router", "rotunda_front"),
    ("router", "rotunda_sales"),
    ("router", "rotunda_office"),
    // The name of a program or of the client library covers its crates, too.
    ("rotunda_node", "rotunda_node"),
    ("rotunda_node", "rotunda_raft::"),
    ("rotunda_protocol", "rotunda_protocol"),
    ("rotunda_protocol", "rotunda_grpc"),
    ("rotunda_router", "rotunda_router"),
    ("rotunda_router", "rotunda_front"),
    ("rotunda_router", "rotunda_sales"),
    ("rotunda_router", "rotunda_office"),
    ("protocol", "rotunda_protocol"),
    ("protocol", "rotunda_grpc"),
    ("storage", "rotunda_raft_storage"),
    ("telemetry", "rotunda_telemetry"),
    ("raft", "openraft"),
    ("brokers", "async_nats"),
    ("brokers", "lapin"),
    ("brokers", "rskafka"),
];

/// The format of log lines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Format {
    /// Readable text.
    #[default]
    Text,
    /// One JSON object on each line.
    Json,
}

impl std::str::FromStr for Format {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "text" => Ok(Self::Text),
            "json" => Ok(Self::Json),
            other => Err(format!("`{other}` is not a log format; write text or json")),
        }
    }
}

/// Why the log levels could not be changed or read.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// The filter is invalid.
    #[error(
        "`{filter}` is not a log filter ({cause}); write a level for everything, or levels for parts: info or info,node=debug"
    )]
    Filter {
        /// The given filter.
        filter: String,
        /// What is wrong with it.
        cause: String,
    },
    /// The filter is longer than [`MAX_FILTER_BYTES`].
    #[error("a log filter of {bytes} bytes is over the limit of {MAX_FILTER_BYTES}; name fewer parts")]
    TooLong {
        /// Size of the given filter.
        bytes: usize,
    },
    /// [`start`] was not called in this process.
    #[error("the log of this process was not started")]
    NotStarted,
    /// A log was already started in this process.
    #[error("the log of this process was already started: {0}")]
    Started(String),
}

/// The log filters of a process.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct Levels {
    /// The filter in effect.
    pub filter: String,
    /// The filter in the settings, which SIGHUP restores.
    pub configured: String,
}

struct Log {
    handle: reload::Handle<EnvFilter, Registry>,
    levels: Mutex<Levels>,
}

static LOG: OnceLock<Log> = OnceLock::new();

/// Starts the log of this process.
///
/// # Errors
/// If the filter is invalid, or the log was already started.
pub fn start(filter: &str, format: Format) -> Result<(), LogError> {
    let (filter_layer, handle) = reload::Layer::new(parse(filter)?);
    let registry = Registry::default().with(filter_layer);
    let started = match format {
        Format::Text => {
            let colours = std::io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none();
            let lines = tracing_subscriber::fmt::layer()
                .with_ansi(colours)
                .with_writer(recent::StderrWithCopy);
            registry.with(lines.boxed()).try_init()
        }
        Format::Json => registry
            .with(json::Lines::to(recent::StderrWithCopy).boxed())
            .try_init(),
    };
    started.map_err(|error| LogError::Started(error.to_string()))?;
    let levels = Mutex::new(Levels {
        filter: filter.to_owned(),
        configured: filter.to_owned(),
    });
    LOG.set(Log { handle, levels })
        .map_err(|_| LogError::Started("it was started twice".to_owned()))
}

/// Checks a filter without applying it.
///
/// # Errors
/// If the filter is invalid.
pub fn check(filter: &str) -> Result<(), LogError> {
    parse(filter).map(drop)
}

/// Returns the filters of this process.
///
/// # Errors
/// If the log was not started.
pub fn show() -> Result<Levels, LogError> {
    Ok(LOG.get().ok_or(LogError::NotStarted)?.levels.lock().clone())
}

/// Applies a filter until the process ends or [`reset`] is called.
///
/// # Errors
/// If the filter is invalid or the log was not started. The old filter then stays in effect.
pub fn set(filter: &str) -> Result<Levels, LogError> {
    change(filter, |levels| filter.clone_into(&mut levels.filter))
}

/// Applies the filter from the settings, which may have changed since the start.
///
/// # Errors
/// As [`set`].
pub fn reset(configured: &str) -> Result<Levels, LogError> {
    change(configured, |levels| {
        configured.clone_into(&mut levels.filter);
        configured.clone_into(&mut levels.configured);
    })
}

/// Applies the filter from the settings as last read.
///
/// # Errors
/// If the log was not started.
pub fn restore_configured() -> Result<Levels, LogError> {
    reset(&show()?.configured)
}

fn change(filter: &str, update: impl FnOnce(&mut Levels)) -> Result<Levels, LogError> {
    let log = LOG.get().ok_or(LogError::NotStarted)?;
    let parsed = parse(filter)?;
    // Hold the lock throughout, so that the reported filter is always the one in effect.
    let mut levels = log.levels.lock();
    log.handle.reload(parsed).map_err(|error| LogError::Filter {
        filter: filter.to_owned(),
        cause: error.to_string(),
    })?;
    update(&mut levels);
    Ok(levels.clone())
}

fn parse(filter: &str) -> Result<EnvFilter, LogError> {
    if filter.len() > MAX_FILTER_BYTES {
        return Err(LogError::TooLong { bytes: filter.len() });
    }
    let directives: Vec<String> = filter.split(',').map(|part| expand_name(part.trim())).collect();
    EnvFilter::try_new(directives.join(",")).map_err(|error| LogError::Filter {
        filter: filter.to_owned(),
        cause: error.to_string(),
    })
}

/// Expands a short name: `node=debug` becomes `rotunda_node=debug,rotunda_raft::=debug`.
fn expand_name(directive: &str) -> String {
    let end = directive.find(['=', ':', '[']).unwrap_or(directive.len());
    let (name, rest) = directive.split_at(end);
    let targets = SHORT_NAMES.iter().filter(|(short, _)| *short == name);
    // A part of a filter without a level is expanded, too: `node` alone means `rotunda_node`.
    let expand = |(_, long): &(&str, &str)| format!("{long}{rest}").replace("::::", "::");
    let expanded: Vec<String> = targets.map(expand).collect();
    if expanded.is_empty() {
        directive.to_owned()
    } else {
        expanded.join(",")
    }
}

#[cfg(test)]
mod tests;
