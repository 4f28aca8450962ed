//! A node's settings. They come from flags, `ROTUNDA_*` variables, a TOML file and defaults; the first of these that
//! has a setting counts.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::str::FromStr;
use std::sync::Arc;

use clap::Parser;
use figment::Figment;
use figment::providers::{Env, Format, Serialized, Toml};
use rotunda_overview::AllowedHosts;
use rotunda_raft::config::{Checkpoints, Timing};
use rotunda_raft_storage::at_rest::Keys;
use rotunda_service::settings_file::{self, Mistake, Mistakes};
use rotunda_telemetry::logs::Format as LogFormat;
use rotunda_tls::files::{Files, TlsSettings};
use serde::{Deserialize, Serialize};

/// Hosts shard replicas of a Rotunda cluster.
///
/// Every flag but --check-config can also be given as a ROTUNDA_* variable: --node-id as ROTUNDA_NODE_ID, and all
/// --peer together as ROTUNDA_PEERS=ID=URL,ID=URL. The file given by --config can contain the same settings, with
/// underscores. A flag beats a variable, a variable beats the file, the file beats the default.
///
/// Example, one of three on a machine:
///
///   rotunda-node --node-id 1 --cluster demo --data /var/lib/rotunda/1 --grpc 127.0.0.1:7001 --admin 127.0.0.1:7101
///     --peer 1=http://127.0.0.1:7001 --peer 2=http://127.0.0.1:7002 --peer 3=http://127.0.0.1:7003
#[derive(Clone, Debug, Parser, Serialize)]
#[command(name = "rotunda-node", version = rotunda_service::version::TEXT, verbatim_doc_comment)]
pub struct Flags {
    /// TOML file with settings.
    #[arg(long, value_name = "FILE", env = "ROTUNDA_CONFIG")]
    #[serde(skip)]
    pub config: Option<PathBuf>,
    /// Check all settings, report errors with their line in the file, and exit.
    #[arg(long)]
    #[serde(skip)]
    pub check_config: bool,
    /// This node's id, from 1. Never reuse it for another machine or an emptied disk.
    #[arg(long, value_name = "N")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node_id: Option<u32>,
    /// Name of the cluster. It is stored with the data, and nodes of different clusters refuse each other.
    #[arg(long, value_name = "NAME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<String>,
    /// Directory for log and state. Created if missing.
    #[arg(long, value_name = "DIR")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data: Option<PathBuf>,
    /// Address for routers and peers [default: 127.0.0.1:7001].
    #[arg(long, value_name = "ADDR")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub grpc: Option<SocketAddr>,
    /// Address for /livez, /readyz, /metrics and the overview page [default: 127.0.0.1:7101].
    #[arg(long, value_name = "ADDR")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub admin: Option<SocketAddr>,
    /// Host name under which browsers may open the admin port, for example node-1.example.org; repeat for each.
    /// Addresses, names without a dot and names that end in .local or .internal are always accepted.
    #[arg(long, value_name = "NAME")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub admin_host: Vec<String>,
    /// Id and address of a node, this one included; repeat for each. A founding node lists all founders. A node that
    /// joins later lists itself and at least one member.
    #[arg(long = "peer", value_name = "ID=URL")]
    #[serde(skip_serializing_if = "Vec::is_empty", rename = "peers", serialize_with = "as_map")]
    pub peer: Vec<PeerAddress>,
    /// Number of shards when the cluster is founded; ignored afterwards [default: 8].
    #[arg(long, value_name = "N")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shards: Option<u64>,
    /// Replicas of each shard when the cluster is founded [default: 3].
    #[arg(long, value_name = "N")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replication: Option<usize>,
    /// Region that this node runs in, for example eu-west-1. Shards are kept in the region of their venues [default:
    /// none].
    #[arg(long, value_name = "NAME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// Zone that this node runs in, for example eu-west-1a. The replicas of a shard are spread over zones [default: a
    /// zone of its own].
    #[arg(long, value_name = "NAME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub zone: Option<String>,
    /// Maximum number of shards whose replicas the cluster moves to this node [default: as many as --memory allows].
    #[arg(long, value_name = "N")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_shards: Option<u32>,
    /// Bytes a second at which this node sends snapshots to new replicas, or off [default: 32MB].
    #[arg(long, value_name = "BYTES")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_rate: Option<String>,
    /// Memory for all caches, queues and buffers of this node [default: 512MiB].
    #[arg(long, value_name = "BYTES")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memory: Option<String>,
    /// Applied log entries that each Raft group keeps for returning followers and for audits [default: 20000].
    #[arg(long, value_name = "N")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keep_log_entries: Option<u64>,
    /// File with the keys that encrypt log and rows on disk: a name and 64 hexadecimal digits per line. The first key
    /// encrypts new files. Other users must not be able to read the file [default: not encrypted].
    #[arg(long, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encryption_keys: Option<PathBuf>,
    /// Environment variable that contains the keys, instead of a file.
    #[arg(long, value_name = "NAME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encryption_keys_env: Option<String>,
    /// Interval between a leader's heartbeats, in milliseconds [default: 300].
    #[arg(long, value_name = "MS")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub heartbeat_ms: Option<u64>,
    /// Election timeout, in milliseconds [default: 600-1200]. A follower starts an election after a silence of MAX (the
    /// leader's lease) and then a random time between MIN and MAX: by default after 1.8 to 2.4 seconds.
    #[arg(long, value_name = "MIN-MAX")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub election_ms: Option<String>,
    /// Threads for gRPC requests and Raft groups; log and storage have their own [default: half the cores].
    #[arg(long, value_name = "N")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub workers: Option<usize>,
    /// Certificates, for TLS between all processes.
    #[command(flatten)]
    pub tls: TlsSettings,
    /// Log filter, for example debug or info,node=debug [default: info,raft=error].
    #[arg(long, value_name = "FILTER")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log: Option<String>,
    /// Log format, text or json [default: text].
    #[arg(long, value_name = "FORMAT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log_format: Option<LogFormat>,
    /// OTLP collector for traces, over gRPC, for example http://127.0.0.1:4317 [default: no traces].
    #[arg(long, value_name = "URL")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traces_endpoint: Option<String>,
    /// Stop when standard input is closed. A launcher that holds the other end takes the node down when it dies.
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub exit_with_parent: bool,
}

/// A value of `--peer`, such as `1=http://127.0.0.1:7001`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerAddress(u32, String);

impl FromStr for PeerAddress {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (id, url) = text
            .split_once('=')
            .ok_or("expected ID=URL, for example 1=http://127.0.0.1:7001")?;
        let id = id
            .parse()
            .map_err(|_| format!("{id:?} is not a node id: expected a number from 1"))?;
        Ok(Self(id, url.to_owned()))
    }
}

fn as_map<S: serde::Serializer>(peers: &[PeerAddress], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map(peers.iter().map(|PeerAddress(id, url)| (id.to_string(), url)))
}

/// The merged settings of all sources, before they are validated.
#[derive(Debug, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct RawSettings {
    node_id: Option<u32>,
    cluster: Option<String>,
    data: Option<PathBuf>,
    grpc: SocketAddr,
    admin: SocketAddr,
    admin_host: AllowedHosts,
    peers: BTreeMap<String, String>,
    shards: u64,
    replication: usize,
    #[serde(deserialize_with = "text_or_number")]
    region: String,
    #[serde(deserialize_with = "text_or_number")]
    zone: String,
    max_shards: Option<u32>,
    #[serde(deserialize_with = "text_or_number")]
    snapshot_rate: String,
    memory: String,
    keep_log_entries: u64,
    encryption_keys: Option<PathBuf>,
    encryption_keys_env: Option<String>,
    heartbeat_ms: u64,
    election_ms: String,
    workers: usize,
    tls: TlsSettings,
    log: String,
    log_format: LogFormat,
    traces_endpoint: Option<String>,
    exit_with_parent: bool,
}

/// Reads a text that may consist of digits, such as Azure's zone `1`: a variable with this value arrives as a number.
fn text_or_number<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    struct Text;

    impl serde::de::Visitor<'_> for Text {
        type Value = String;

        fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            formatter.write_str("a string")
        }

        fn visit_str<E>(self, text: &str) -> Result<String, E> {
            Ok(text.to_owned())
        }

        fn visit_i64<E>(self, number: i64) -> Result<String, E> {
            Ok(number.to_string())
        }

        fn visit_u64<E>(self, number: u64) -> Result<String, E> {
            Ok(number.to_string())
        }
    }

    deserializer.deserialize_any(Text)
}

impl Default for RawSettings {
    fn default() -> Self {
        Self {
            node_id: None,
            cluster: None,
            data: None,
            grpc: SocketAddr::from(([127, 0, 0, 1], 7001)),
            admin: SocketAddr::from(([127, 0, 0, 1], 7101)),
            admin_host: AllowedHosts::default(),
            peers: BTreeMap::new(),
            shards: 8,
            replication: 3,
            region: String::new(),
            zone: String::new(),
            max_shards: None,
            snapshot_rate: "32MB".to_owned(),
            memory: "512MiB".to_owned(),
            keep_log_entries: 20_000,
            encryption_keys: None,
            encryption_keys_env: None,
            heartbeat_ms: 300,
            election_ms: "600-1200".to_owned(),
            workers: std::thread::available_parallelism().map_or(1, |cores| cores.get().div_ceil(2)),
            tls: TlsSettings::default(),
            log: DEFAULT_LOG.to_owned(),
            log_format: LogFormat::Text,
            traces_endpoint: None,
            exit_with_parent: false,
        }
    }
}

pub use self::summary::ConfigSummary;

/// Validated settings.
#[derive(Clone, Debug)]
pub struct Config {
    /// See [`Flags`].
    pub node_id: u32,
    /// See [`Flags`].
    pub cluster: String,
    /// See [`Flags`].
    pub data: PathBuf,
    /// See [`Flags`].
    pub grpc: SocketAddr,
    /// See [`Flags`].
    pub admin: SocketAddr,
    /// See [`Flags`].
    pub admin_host: AllowedHosts,
    /// Nodes by id, this one included: the founders, or for a node that joins later, at least one member.
    pub peers: BTreeMap<u32, String>,
    /// See [`Flags`].
    pub shards: u64,
    /// See [`Flags`].
    pub replication: usize,
    /// In lower case; empty if the node has no region.
    pub region: String,
    /// In lower case; empty if the node is a zone of its own.
    pub zone: String,
    /// See [`Flags`]. At most [`crate::budget::Budget::max_shards`], which is also the default.
    pub max_shards: Option<u32>,
    /// Bytes a second for snapshots to new replicas; 0: no limit.
    pub snapshot_rate: u64,
    /// See [`Flags`].
    pub memory_bytes: usize,
    /// See [`Flags`].
    pub keep_log_entries: u64,
    /// Keys that encrypt the data, if any.
    pub keys: Option<Arc<Keys>>,
    /// Heartbeat interval and election timeout.
    pub timing: Timing,
    /// When logs are purged. Not configurable, since the right values follow from the cost of a flush; the simulator
    /// uses shorter ones.
    pub checkpoints: Checkpoints,
    /// See [`Flags`].
    pub workers: usize,
    /// Validated certificate files; `None` without TLS.
    pub tls: Option<Files>,
    /// See [`Flags`].
    pub log: String,
    /// See [`Flags`].
    pub log_format: LogFormat,
    /// See [`Flags`]. The router that starts a trace decides whether it is sampled.
    pub traces_endpoint: Option<String>,
    /// See [`Flags`].
    pub exit_with_parent: bool,
}

/// Log filter if none is set. Of openraft (`raft`) only errors are logged: it logs more than an operator needs.
const DEFAULT_LOG: &str = "info,raft=error";

/// Why the settings are invalid, and how to correct them.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// A source cannot be read, or names a setting that does not exist.
    #[error("{0}")]
    Source(#[from] Box<figment::Error>),
    /// Errors in the file, with their lines.
    #[error("{0}")]
    File(#[from] Mistakes),
    /// An invalid value in the file, with its line.
    #[error("{0}")]
    Line(#[from] Mistake),
    /// Several errors, one per line.
    #[error("{}", joined(.0))]
    Several(Vec<ConfigError>),
    /// An invalid value.
    #[error("{setting}: {problem}")]
    Value {
        /// The setting.
        setting: &'static str,
        /// Its key in a file, for example `peers.2`.
        key: String,
        /// What is wrong and what to do.
        problem: String,
    },
}

fn joined(errors: &[ConfigError]) -> String {
    let lines: Vec<String> = errors.iter().map(ToString::to_string).collect();
    lines.join("\n")
}

fn invalid<T>(setting: &'static str, problem: impl Into<String>) -> Result<T, ConfigError> {
    let key = setting.replace('-', "_");
    Err(ConfigError::Value {
        setting,
        key: if key == "peer" { "peers".to_owned() } else { key },
        problem: problem.into(),
    })
}

fn invalid_peer<T>(id: &str, problem: impl Into<String>) -> Result<T, ConfigError> {
    Err(ConfigError::Value {
        setting: "peer",
        key: format!("peers.{id}"),
        problem: problem.into(),
    })
}

impl Config {
    /// Reads all sources and checks the result.
    ///
    /// # Errors
    /// All invalid settings.
    pub fn load(flags: &Flags) -> Result<Self, ConfigError> {
        let mut figment = Figment::from(Serialized::defaults(RawSettings::default()));
        let mut file = None;
        if let Some(path) = &flags.config {
            let text = match std::fs::read_to_string(path) {
                Ok(text) => text,
                Err(error) => {
                    let problem = format!(
                        "cannot read {}: {error}. Check the path and its permissions",
                        path.display()
                    );
                    return invalid("config", problem);
                }
            };
            // Parse the file separately first, to report errors with their line: figment would name only the key.
            settings_file::read::<RawSettings>(path, &text)?;
            figment = figment.merge(Toml::string(&text));
            file = Some((path, text));
        }
        // ROTUNDA_PEERS="1=http://...,2=http://..." is a map in one variable, so it is parsed separately.
        figment = figment.merge(Env::prefixed("ROTUNDA_").only(&[
            "node_id",
            "cluster",
            "data",
            "grpc",
            "admin",
            "admin_host",
            "shards",
            "replication",
            "region",
            "zone",
            "max_shards",
            "snapshot_rate",
            "memory",
            "keep_log_entries",
            "encryption_keys",
            "encryption_keys_env",
            "heartbeat_ms",
            "election_ms",
            "workers",
            "log",
            "log_format",
            "traces_endpoint",
            "exit_with_parent",
        ]));
        if let Ok(peers) = std::env::var("ROTUNDA_PEERS") {
            for peer in peers.split(',').filter(|peer| !peer.is_empty()) {
                match peer.trim().parse() {
                    Ok(PeerAddress(id, url)) => figment = figment.merge((format!("peers.{id}"), url)),
                    Err(problem) => return invalid("ROTUNDA_PEERS", problem),
                }
            }
        }
        let figment = figment.merge(Serialized::defaults(flags));
        let raw: RawSettings = figment.extract().map_err(Box::new)?;
        let checked = check::checked(raw).and_then(|config| {
            if flags.check_config {
                check::directory(&config).map_err(|error| vec![error])?;
            }
            Ok(config)
        });
        // Report the line only if the file's value is in effect, not one that overrides it.
        let with_line = |error| match (error, &file) {
            (ConfigError::Value { setting, key, problem }, Some((path, text))) if from_file(&figment, &key) => {
                Mistake::at_key(path, text, &key, format!("{setting}: {problem}")).into()
            }
            (error, _) => error,
        };
        checked.map_err(|errors| {
            let mut errors: Vec<ConfigError> = errors.into_iter().map(with_line).collect();
            match errors.len() {
                1 => errors.remove(0),
                _ => ConfigError::Several(errors),
            }
        })
    }

    /// Why this node cannot found a cluster with its peers, if it cannot. It can still join one.
    #[must_use]
    pub fn founding_problem(&self) -> Option<String> {
        let (replication, count) = (self.replication, self.peers.len());
        (replication > count).then(|| {
            format!(
                "a new cluster with {replication} replicas of each shard needs at least {replication} founders, and \
                 `peers` lists {count}"
            )
        })
    }
}

/// Whether the effective value of `key` comes from the file.
fn from_file(figment: &Figment, key: &str) -> bool {
    figment
        .find_metadata(key)
        .is_some_and(|source| source.name.starts_with("TOML"))
}

mod certificates;
mod check;
mod summary;

#[cfg(test)]
mod tests;
