//! Measures databases that a museum might use instead, on the same machine and in the same run, each with its fastest
//! settings that still sync every write. PostgreSQL and Redis run under their own load generators (`pgbench` and
//! `redis-benchmark`, both light C programs). Debian has no load generator for etcd, so a small client of this crate
//! drives it.
//!
//! None of these databases does all that Rotunda does: [`Figure::guarantee`] states what a response of each guarantees.

mod etcd;
mod postgres;
mod redis;

use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use serde::Serialize;

/// One result of one database.
#[derive(Clone, Debug, Serialize)]
pub struct Figure {
    /// Name and version, such as `PostgreSQL 15.18`.
    #[serde(rename = "who")]
    pub name: String,
    /// What a response guarantees.
    #[serde(rename = "promise")]
    pub guarantee: &'static str,
    /// The operation that was measured.
    pub work: String,
    /// Number of clients.
    pub clients: usize,
    /// Operations per second.
    pub rate: f64,
    /// Median latency in microseconds, if the load generator reports it.
    pub p50_us: Option<u64>,
    /// 99th percentile of the latency in microseconds, if the load generator reports it.
    pub p99_us: Option<u64>,
}

/// A program that was not measured, and the reason.
#[derive(Clone, Debug, Serialize)]
pub struct Missing {
    /// Name of the program.
    #[serde(rename = "who")]
    pub name: &'static str,
    /// The reason, with a remedy.
    #[serde(rename = "why")]
    pub reason: String,
}

/// Measures all databases in turn. Each has its own directory below `directory`; each result takes `span`.
pub async fn measure(directory: &Path, span: Duration, progress: impl Fn(&str)) -> (Vec<Figure>, Vec<Missing>) {
    let (mut figures, mut missing) = (Vec::new(), Vec::new());
    progress("PostgreSQL");
    match postgres::measure(&directory.join("postgres"), span) {
        Ok(mut measured) => figures.append(&mut measured),
        Err(reason) => missing.push(Missing {
            name: "PostgreSQL",
            reason,
        }),
    }
    progress("Redis");
    match redis::measure(&directory.join("redis"), span) {
        Ok(mut measured) => figures.append(&mut measured),
        Err(reason) => missing.push(Missing { name: "Redis", reason }),
    }
    progress("etcd");
    match etcd::measure(&directory.join("etcd"), span).await {
        Ok(mut measured) => figures.append(&mut measured),
        Err(reason) => missing.push(Missing { name: "etcd", reason }),
    }
    (figures, missing)
}

/// Runs a program to its end.
fn run(command: &mut Command) -> Result<Output, String> {
    let result = command.stdin(Stdio::null()).output();
    result.map_err(|error| format!("{command:?}: {error}; install it with `make bench-peers`"))
}

/// Runs a program that must succeed. Returns its standard output.
fn output(command: &mut Command) -> Result<String, String> {
    let output = run(command)?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    Err(format!("{command:?}: {}", stderr.trim()))
}

/// Runs a program and returns its standard error.
pub(super) fn stderr_of(command: &mut Command) -> Result<String, String> {
    Ok(String::from_utf8_lossy(&run(command)?.stderr).into_owned())
}

fn seconds(span: Duration) -> String {
    span.as_secs().max(1).to_string()
}
