//! The router's flags, and the variables with the same names. [`super::Config`] merges them with the file.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::Parser;
use rotunda_front::auth::Cidr;
use rotunda_front::cors::SiteOrigin;
use rotunda_front::duration::DurationSetting;
use rotunda_front::limits::rate_limit::Quota;
use rotunda_telemetry::logs::Format as LogFormat;
use rotunda_tls::files::TlsSettings;
use rotunda_webhooks::AllowedNetwork;
use serde::Serialize;

use super::{ByteSize, HttpsSettings};

/// The public HTTP API of a Rotunda cluster: forwards requests of visitors to the node that leads their venue's shard.
///
/// Each flag can also be given as a variable (--max-in-flight is ROTUNDA_MAX_IN_FLIGHT; lists are separated by commas)
/// or in a TOML file (max_in_flight = 4096). Flags override variables, variables override the file, and the file
/// overrides defaults. SIGTERM and Ctrl-C start a drain: /readyz answers 503, the port closes, and requests in flight
/// finish.
#[derive(Debug, Parser, Serialize)]
#[command(name = "rotunda-router", version = rotunda_service::version::TEXT, about, long_about)]
pub(super) struct Flags {
    /// TOML file with settings (also ROTUNDA_CONFIG)
    #[arg(long, value_name = "FILE")]
    #[serde(skip)]
    pub(super) config: Option<PathBuf>,
    /// Check the settings of all sources, print errors with their line in the file, and exit
    #[arg(long)]
    #[serde(skip)]
    pub(super) check_config: bool,
    /// Address of the public HTTP API [default: 127.0.0.1:8080]
    #[arg(long, value_name = "ADDRESS")]
    #[serde(skip_serializing_if = "Option::is_none")]
    http: Option<SocketAddr>,
    #[command(flatten)]
    https: HttpsSettings,
    /// Address of the admin port: /livez, /readyz, /metrics and the overview page [default: 127.0.0.1:9090]
    #[arg(long, value_name = "ADDRESS")]
    #[serde(skip_serializing_if = "Option::is_none")]
    admin: Option<SocketAddr>,
    /// Host name under which the admin port may be opened, such as router-1.example.org; repeatable. IP addresses,
    /// names without a dot, and names that end in .local or .internal are always allowed
    #[arg(long, value_name = "NAME")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    admin_host: Vec<String>,
    #[command(flatten)]
    tls: TlsSettings,
    /// gRPC address of a node; repeatable, name several in case one is down [default: http://127.0.0.1:7001]
    #[arg(long, value_name = "URL")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    node: Vec<String>,
    /// Token with the role `operator`, for /v1/admin; repeatable. Prefer --admin-token-file or the variable: flags are
    /// visible in `ps`
    #[arg(long, value_name = "TOKEN")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    admin_token: Vec<String>,
    /// File with one admin token a line
    #[arg(long, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    admin_token_file: Option<PathBuf>,
    /// File with the keys that encrypt buyers' e-mail addresses; `rotunda contacts new-key` creates it. Without it,
    /// orders with an e-mail address are refused
    #[arg(long, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    contact_keys_file: Option<PathBuf>,
    /// Tell buyers in the shop that they get their tickets by mail; set it if a relay has a mail server
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    sends_mail: bool,
    /// Address range that is not public, but that subscriptions may point to, there also over http, such as
    /// 10.1.0.0/16; repeatable. Relays need the same setting
    #[arg(long, value_name = "CIDR")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    webhook_allow: Vec<AllowedNetwork>,
    /// Address range of reverse proxies whose X-Forwarded-For header is trusted, such as 10.0.0.0/8; repeatable
    #[arg(long, value_name = "CIDR")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    trusted_proxy: Vec<Cidr>,
    /// Number of entries that the trusted proxies append to X-Forwarded-For for each request; 2 behind Google's load
    /// balancer [default: 1]
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    forwarded_hops: Option<usize>,
    /// Address range of TCP load balancers whose connections begin with a PROXY protocol header, such as 10.0.0.0/8;
    /// repeatable
    #[arg(long, value_name = "CIDR")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    proxy_protocol: Vec<Cidr>,
    /// Origin whose pages may call this API from a browser (CORS), such as https://shop.example; repeatable
    #[arg(long, value_name = "ORIGIN")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    allowed_origin: Vec<SiteOrigin>,
    /// Quota for each client address without a token, such as 20/2s, or off [default: 5000/10s]
    #[arg(long, value_name = "COUNT/TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    rate_limit: Option<Quota>,
    /// Quota for each token [default: 100000/10s]
    #[arg(long, value_name = "COUNT/TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    rate_limit_token: Option<Quota>,
    /// Quota for callers on the loopback interface [default: 1000000/10s]
    #[arg(long, value_name = "COUNT/TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    rate_limit_loopback: Option<Quota>,
    /// Quota for each venue, for all callers together, such as 500/1s [default: off]
    #[arg(long, value_name = "COUNT/TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    rate_limit_venue: Option<Quota>,
    /// Maximum number of unpaid places that one client address may hold; 1000000 disables the limit [default: 1000]
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    max_held_per_address: Option<usize>,
    /// Maximum number of requests in flight; further ones are refused with 503 [default: 10000]
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    max_in_flight: Option<usize>,
    /// Maximum number of open connections; further ones get 503 and are closed [default: 10000]
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    max_connections: Option<usize>,
    /// Maximum number of open connections for each client address; further ones get 503 and are closed [default: 2000]
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    max_connections_per_address: Option<usize>,
    /// Maximum number of open connections from this machine [default: 1000000]
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    max_connections_loopback: Option<usize>,
    /// Memory limit for copies of slots and catalogues, large requests and large responses; beyond it, large responses
    /// are refused with 503. The process itself and its connections need additional memory [default: 512MiB]
    #[arg(long, value_name = "BYTES")]
    #[serde(skip_serializing_if = "Option::is_none")]
    memory: Option<ByteSize>,
    /// Maximum number of venues whose slots the router copies and keeps up to date, if --memory has room for as many:
    /// these copies may use 45 % of it, and a venue with ten products and a slot every half hour needs 2 MiB. The
    /// availability of further venues is queried for each request [default: 256]
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    live_venues: Option<usize>,
    /// Maximum number of open event streams; further ones are refused with 503 [default: 8000]
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    live_streams: Option<usize>,
    /// Maximum number of open event streams for each caller; further ones are refused with 429 [default: 1000]
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    live_streams_per_caller: Option<usize>,
    /// Time limit of a request, including retries inside the router [default: 10s]
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    request_deadline: Option<DurationSetting>,
    /// Time limit of a catalogue import [default: 120s]
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    import_deadline: Option<DurationSetting>,
    /// How long a client may take to send a request's head, and how long it may leave a response unread [default: 10s]
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    header_timeout: Option<DurationSetting>,
    /// How long a connection may be idle between two requests; must be longer than load balancers in front keep unused
    /// connections [default: 920s]
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    idle_timeout: Option<DurationSetting>,
    /// On SIGTERM, how long /readyz answers 503 before the port closes [default: 0s]
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    drain_delay: Option<DurationSetting>,
    /// On SIGTERM, time limit for requests in flight to finish [default: 15s]
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    drain_timeout: Option<DurationSetting>,
    /// Number of threads that serve requests [default: number of cores]
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    workers: Option<usize>,
    /// Log filter, such as `debug` or `rotunda_router=debug,info` [default: info]
    #[arg(long, value_name = "FILTER")]
    #[serde(skip_serializing_if = "Option::is_none")]
    log: Option<String>,
    /// Log format [default: text]
    #[arg(long, value_name = "FORMAT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    log_format: Option<LogFormat>,
    /// URL of a collector that receives traces by OTLP over gRPC, such as http://127.0.0.1:4317 [default: no traces]
    #[arg(long, value_name = "URL")]
    #[serde(skip_serializing_if = "Option::is_none")]
    traces_endpoint: Option<String>,
    /// Fraction of traces that are sampled, 0 to 1, if the client's traceparent does not decide it [default: 0.01]
    #[arg(long, value_name = "RATIO")]
    #[serde(skip_serializing_if = "Option::is_none")]
    traces_ratio: Option<f64>,
    /// How often every shard is probed by booking a place that exists only for probes; 0s disables probes [default: 5s]
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    probe_interval: Option<DurationSetting>,
    /// Time limit of a probe [default: 3s]
    #[arg(long, value_name = "TIME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    probe_timeout: Option<DurationSetting>,
    /// Drain and exit when standard input ends. If the program that started the router holds the other end, the router
    /// thus stops when that program exits
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    exit_with_parent: bool,
}

/// Names of the settings that are also read from `ROTUNDA_*` variables. clap reads those of `[https]` and `[tls]`;
/// `ROTUNDA_CONFIG` and `ROTUNDA_ADMIN_TOKEN` are read separately. The text of `ROTUNDA_ADMIN_TOKEN` must not be
/// parsed: `007` and `1e5` are tokens, not numbers.
pub(super) const VARIABLES: &[&str] = &[
    "http",
    "admin",
    "admin_host",
    "node",
    "admin_token_file",
    "contact_keys_file",
    "sends_mail",
    "webhook_allow",
    "trusted_proxy",
    "forwarded_hops",
    "proxy_protocol",
    "allowed_origin",
    "rate_limit",
    "rate_limit_token",
    "rate_limit_loopback",
    "rate_limit_venue",
    "max_held_per_address",
    "max_in_flight",
    "max_connections",
    "max_connections_per_address",
    "max_connections_loopback",
    "memory",
    "live_venues",
    "live_streams",
    "live_streams_per_caller",
    "request_deadline",
    "import_deadline",
    "header_timeout",
    "idle_timeout",
    "drain_delay",
    "drain_timeout",
    "workers",
    "log",
    "log_format",
    "traces_endpoint",
    "traces_ratio",
    "probe_interval",
    "probe_timeout",
    "exit_with_parent",
];
