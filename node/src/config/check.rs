//! Validates the merged settings. All errors are reported together. Only certificates are checked later,
//! once the cluster's name and the node's id are valid.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use rotunda_protocol::region;
use rotunda_raft::config::{Checkpoints, Timing};
use rotunda_raft_storage::OpenError;
use rotunda_raft_storage::at_rest::{self, Keys};
use rotunda_service::listeners;
use rotunda_telemetry::{logs, traces};

use super::{Config, ConfigError, RawSettings, certificates, invalid, invalid_peer};
use crate::budget::Budget;

/// Minimum memory. With less, RocksDB alone would not work well.
const MIN_MEMORY_BYTES: usize = 64 << 20;
/// Maximum number of shards. A node with its default of 512 MiB can host fewer: see [`Budget::check`].
const MAX_SHARDS: u64 = 256;
/// Maximum number of threads: more than any machine has cores.
const MAX_WORKERS: usize = 4_096;
/// Minimum rate of snapshots, in bytes a second. A smaller number is a size whose unit was forgotten.
const MIN_SNAPSHOT_RATE: u64 = 1_000;
/// Maximum bytes of the cluster's name.
const MAX_NAME_BYTES: usize = 64;

/// The errors found so far.
#[derive(Default)]
struct Problems(Vec<ConfigError>);

impl Problems {
    /// Returns a valid value, and records an error otherwise.
    fn collect<T>(&mut self, checked: Result<T, ConfigError>) -> Option<T> {
        checked.map_err(|error| self.0.push(error)).ok()
    }
}

pub(super) fn checked(raw: RawSettings) -> Result<Config, Vec<ConfigError>> {
    let mut problems = Problems::default();
    let node_id = problems.collect(match raw.node_id.filter(|id| *id > 0) {
        Some(id) => Ok(id),
        None => invalid("node-id", "give this node a unique id, for example --node-id 1"),
    });
    let cluster = problems.collect(match raw.cluster.filter(|name| is_name(name)) {
        Some(name) => Ok(name),
        None => invalid(
            "cluster",
            "give the cluster's name, for example --cluster meridian: letters, digits, '-' and '_', at most 64",
        ),
    });
    let data = problems.collect(match raw.data {
        Some(data) => Ok(data),
        None => invalid(
            "data",
            "name the directory for log and state, for example --data /var/lib/rotunda",
        ),
    });
    let tls = match (&cluster, node_id) {
        (Some(cluster), Some(node_id)) => problems.collect(certificates::check(&raw.tls, cluster, node_id)),
        _ => None,
    };
    // Addresses can only be checked once it is known whether TLS is in use.
    let scheme = tls.as_ref().map(|tls| if tls.is_some() { "https" } else { "http" });
    let mut peers = BTreeMap::new();
    for (id, url) in &raw.peers {
        peers.extend(problems.collect(peer(id, url, scheme)));
    }
    if let (Some(node_id), Some(scheme)) = (node_id, scheme)
        && !raw.peers.contains_key(&node_id.to_string())
    {
        let add = format!("--peer {node_id}={scheme}://{}", raw.grpc);
        problems.collect(invalid::<()>(
            "peer",
            format!("the list must include this node: add {add}"),
        ));
    }
    if let Some((setting, other)) = listeners::port_conflict(&[("grpc", raw.grpc), ("admin", raw.admin)]) {
        let problem = format!(
            "port {} is already used by {other}: choose another one, for example {}",
            raw.admin.port(),
            if raw.admin.port() == 7101 { 7102 } else { 7101 }
        );
        problems.collect(invalid::<()>(setting, problem));
    }
    let is_shard_count_valid = (1..=MAX_SHARDS).contains(&raw.shards);
    if !is_shard_count_valid {
        problems.collect(invalid::<()>("shards", format!("expected 1 to {MAX_SHARDS}")));
    }
    let count = raw.peers.len();
    // A node without another peer can only found a cluster. Any other node may be joining one, and then the number of
    // replicas does not count: see `Config::founding_problem`.
    if raw.replication.is_multiple_of(2) || (raw.replication > count && count == 1) {
        let problem = match count {
            0 => "expected an odd number".to_owned(),
            1 if !raw.replication.is_multiple_of(2) => {
                "expected at most the number of peers (1). For a cluster of one node, set it to 1. To join a cluster, \
                 list one of its members as another peer"
                    .to_owned()
            }
            _ => format!("expected an odd number, at most the number of peers ({count})"),
        };
        problems.collect(invalid::<()>("replication", problem));
    }
    // With an invalid number of shards, check only that the memory is enough for one.
    let shards = if is_shard_count_valid { raw.shards } else { 1 };
    let memory_bytes = problems.collect(memory(&raw.memory, shards_of_a_founder(shards, raw.replication, count)));
    let region = problems.collect(place("region", &raw.region)).unwrap_or_default();
    let zone = problems.collect(place("zone", &raw.zone)).unwrap_or_default();
    if let Some(max) = raw.max_shards {
        problems.collect(max_shards(max, memory_bytes));
    }
    let snapshot_rate = problems.collect(snapshot_rate(&raw.snapshot_rate)).unwrap_or_default();
    let timing = problems.collect(timing(&raw.election_ms, raw.heartbeat_ms));
    let keys = problems.collect(read_keys(
        raw.encryption_keys.as_deref(),
        raw.encryption_keys_env.as_deref(),
    ));
    if !(1..=MAX_WORKERS).contains(&raw.workers) {
        problems.collect(invalid::<()>("workers", format!("expected 1 to {MAX_WORKERS}")));
    }
    problems.collect(logs::check(&raw.log).or_else(|error| invalid("log", error.to_string())));
    if let Some(endpoint) = &raw.traces_endpoint {
        problems.collect(traces::check(endpoint, 1.0).or_else(|error| invalid("traces-endpoint", error.to_string())));
    }
    match (node_id, cluster, data, tls, memory_bytes, timing, keys) {
        (Some(node_id), Some(cluster), Some(data), Some(tls), Some(memory_bytes), Some(timing), Some(keys))
            if problems.0.is_empty() =>
        {
            Ok(Config {
                node_id,
                cluster,
                data,
                grpc: raw.grpc,
                admin: raw.admin,
                admin_host: raw.admin_host,
                peers,
                shards: raw.shards,
                replication: raw.replication,
                region,
                zone,
                max_shards: raw.max_shards,
                snapshot_rate,
                memory_bytes,
                keep_log_entries: raw.keep_log_entries,
                keys: keys.map(Arc::new),
                checkpoints: Checkpoints::default(),
                timing,
                workers: raw.workers,
                tls,
                log: raw.log,
                log_format: raw.log_format,
                traces_endpoint: raw.traces_endpoint,
                exit_with_parent: raw.exit_with_parent,
            })
        }
        _ => Err(problems.0),
    }
}

/// Checks that the data directory can be opened with the configured keys, or without keys if there are none. A
/// directory that this user may not read is not reported: the check may run as another user than the node.
pub(super) fn directory(config: &Config) -> Result<(), ConfigError> {
    match at_rest::check_keys(&config.data, config.keys.as_deref()) {
        Ok(()) | Err(OpenError::Io { .. }) => Ok(()),
        Err(error) => invalid("data", error.to_string()),
    }
}

fn peer(id: &str, url: &str, scheme: Option<&str>) -> Result<(u32, String), ConfigError> {
    let Some(number) = id.parse().ok().filter(|id: &u32| *id > 0) else {
        return invalid_peer(id, format!("{id:?} is not a node id: expected a number from 1"));
    };
    let is_address = tonic::transport::Endpoint::from_shared(url.to_owned()).is_ok();
    let is_expected = |scheme: &str| url.starts_with(&format!("{scheme}://"));
    if !is_address || !scheme.map_or(url.contains("://"), is_expected) {
        let with = if scheme == Some("https") { " with [tls]" } else { "" };
        let scheme = scheme.unwrap_or("http");
        return invalid_peer(
            id,
            format!("{url:?} is not an address: expected {scheme}://HOST:PORT{with}"),
        );
    }
    Ok((number, url.to_owned()))
}

fn memory(text: &str, shards: u64) -> Result<usize, ConfigError> {
    let Some(bytes) = parse_bytes(text).filter(|bytes| *bytes >= MIN_MEMORY_BYTES) else {
        return invalid(
            "memory",
            format!("{text:?}: expected a size from 64MiB, for example 512MiB"),
        );
    };
    if let Err(too_small) = Budget::check(bytes, usize::try_from(shards).unwrap_or(usize::MAX)) {
        return invalid("memory", format!("{text:?}: {too_small}"));
    }
    Ok(bytes)
}

/// The largest number of shards that one of `founders` nodes hosts in a new cluster; 1 if they are too few to found one.
fn shards_of_a_founder(shards: u64, replication: usize, founders: usize) -> u64 {
    let (replication, founders) = (replication as u64, founders.max(1) as u64);
    if replication > founders {
        return 1;
    }
    // `meta::map::spread` goes round the founders: each full round gives every one `replication` shards.
    shards / founders * replication + (shards % founders).min(replication)
}

/// Reads the name of a region or zone. An empty text means none: templates and unset labels produce it.
fn place(setting: &'static str, text: &str) -> Result<String, ConfigError> {
    if text.trim().is_empty() {
        return Ok(String::new());
    }
    region::normalize(text).or_else(|error| invalid(setting, error.to_string()))
}

fn max_shards(max: u32, memory_bytes: Option<usize>) -> Result<(), ConfigError> {
    if max == 0 {
        return invalid(
            "max-shards",
            "expected at least 1. To move all replicas off this node, run `rotunda node leave`",
        );
    }
    match memory_bytes.map(|bytes| Budget::check(bytes, max as usize)) {
        Some(Err(too_small)) => invalid("max-shards", format!("{too_small}. Lower it, or raise --memory")),
        _ => Ok(()),
    }
}

/// Parses a rate such as `32MB`, `32 MB/s`, `1GiB` or `off`, to bytes a second; 0 for no limit.
fn snapshot_rate(text: &str) -> Result<u64, ConfigError> {
    let size = text.trim().trim_end_matches("/s");
    if size.eq_ignore_ascii_case("off") {
        return Ok(0);
    }
    let decimal =
        |(unit, factor): (&str, u64)| size.strip_suffix(unit)?.trim().parse::<u64>().ok()?.checked_mul(factor);
    let units = [("kB", 1_000), ("KB", 1_000), ("MB", 1_000_000), ("GB", 1_000_000_000)];
    let rate = (units.into_iter().find_map(decimal)).or_else(|| parse_bytes(size).map(|bytes| bytes as u64));
    match rate {
        Some(rate) if rate == 0 || rate >= MIN_SNAPSHOT_RATE => Ok(rate),
        _ => invalid(
            "snapshot-rate",
            format!("{text:?}: expected bytes a second with a unit, for example 32MB, or off for no limit"),
        ),
    }
}

fn timing(election: &str, heartbeat_ms: u64) -> Result<Timing, ConfigError> {
    let parsed = election
        .split_once('-')
        .and_then(|(min, max)| Some((min.trim().parse().ok()?, max.trim().parse().ok()?)));
    let Some((election_min_ms, election_max_ms)) = parsed.filter(|(min, max)| min < max) else {
        return invalid(
            "election-ms",
            format!("{election:?}: expected MIN-MAX, for example 600-1200"),
        );
    };
    if heartbeat_ms == 0 || heartbeat_ms.saturating_mul(2) > election_min_ms {
        return invalid(
            "heartbeat-ms",
            "expected at least 1 and at most half of the minimum election timeout",
        );
    }
    Ok(Timing {
        heartbeat_ms,
        election_min_ms,
        election_max_ms,
    })
}

/// Reads the keys from a file or from an environment variable.
fn read_keys(file: Option<&Path>, variable: Option<&str>) -> Result<Option<Keys>, ConfigError> {
    let (setting, keys) = match (file, variable) {
        (None, None) => return Ok(None),
        (Some(file), None) => (
            "encryption-keys",
            Keys::from_file(file).map_err(|error| error.to_string()),
        ),
        (None, Some(name)) => {
            let place = format!("the variable {name}");
            let keys = match std::env::var(name) {
                Ok(text) => Keys::from_text(&text, &place).map_err(|error| error.to_string()),
                Err(error) => Err(format!("cannot read {place}: {error}")),
            };
            ("encryption-keys-env", keys)
        }
        (Some(_), Some(_)) => {
            return invalid(
                "encryption-keys-env",
                "give the keys in a file or in a variable, not in both",
            );
        }
    };
    match keys {
        Ok(keys) => Ok(Some(keys)),
        Err(problem) => invalid(setting, problem),
    }
}

/// Whether a cluster may have this name.
fn is_name(name: &str) -> bool {
    !name.is_empty()
        && name.len() <= MAX_NAME_BYTES
        && name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_')
}

/// Parses a size such as `512MiB`, `2GiB` or `1048576` (bytes).
fn parse_bytes(text: &str) -> Option<usize> {
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let number: usize = text[..digits].parse().ok()?;
    let unit: usize = match text[digits..].trim() {
        "" | "B" => 1,
        "KiB" => 1 << 10,
        "MiB" => 1 << 20,
        "GiB" => 1 << 30,
        _ => return None,
    };
    number.checked_mul(unit)
}
