//! The router's settings, from flags, `ROTUNDA_*` variables, a TOML file and defaults, in this order of precedence.
//!
//! `main` calls [`Config::load`]; tests build a [`Config`] from [`Config::default`]. Each setting has one name, spelled
//! `--max-in-flight` as a flag, `ROTUNDA_MAX_IN_FLIGHT` as a variable and `max_in_flight` in the file. An unknown key
//! in the file is an error. Unknown variables are ignored, because other programs use the same prefix:
//! `ROTUNDA_BIN_DIR`, for example, belongs to the command `rotunda`.

mod byte_size;
mod certificates;
mod check;
mod flags;
mod parts;

use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Parser as _;
use figment::Figment;
use figment::providers::{Env, Format, Serialized, Toml};
use rotunda_front::auth::{Cidr, TokenSetting};
use rotunda_front::claim_keys::ClaimKeySetting;
use rotunda_front::cors::SiteOrigin;
use rotunda_front::duration::DurationSetting;
use rotunda_front::limits::MAX_COUNT;
use rotunda_front::limits::rate_limit::{LimitSetting, Quota, VenueLimitSetting};
use rotunda_overview::AllowedHosts;
use rotunda_payments::settings::ProviderSetting;
use rotunda_service::settings_file::{self, Mistake, comma_separated};
use rotunda_telemetry::logs::Format as LogFormat;
use rotunda_tls::files::TlsSettings;
use rotunda_webhooks::AllowedNetwork;
use serde::{Deserialize, Serialize};

use self::check::InvalidSetting;
use self::flags::{Flags, VARIABLES};

pub use self::byte_size::ByteSize;
pub use self::certificates::HttpsSettings;

/// All settings with their final values.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// Address of the public HTTP API.
    pub http: SocketAddr,
    /// Address and certificate of the public HTTP API over TLS.
    pub https: HttpsSettings,
    /// Address of the admin port: health checks, metrics and the overview page. Not for public access.
    pub admin: SocketAddr,
    /// Host names under which browsers may open the admin port, in addition to IP addresses and local names. Any other
    /// name could belong to a web page that tries to read this port through its visitor's browser (DNS rebinding).
    pub admin_host: AllowedHosts,
    /// The certificate for connections to nodes, whose addresses then begin with https://.
    pub tls: TlsSettings,
    /// gRPC addresses of nodes, from which the router gets the shard map.
    #[serde(deserialize_with = "comma_separated")]
    pub node: Vec<String>,
    /// Tokens with the role `operator`, for `/v1/admin`.
    #[serde(deserialize_with = "comma_separated")]
    pub admin_token: Vec<String>,
    /// A file with one admin token a line, which keeps them out of the process list.
    pub admin_token_file: Option<PathBuf>,
    /// Access tokens with names and roles (file only).
    pub token: Vec<TokenSetting>,
    /// Public keys that verify signed claims, for example that a visitor is a member of the museum (file only).
    pub claim_key: Vec<ClaimKeySetting>,
    /// Payment providers, for orders that buyers pay online (file only).
    pub payment_provider: Vec<ProviderSetting>,
    /// File with the keys that encrypt the e-mail addresses of buyers. Without it, orders with an address are refused.
    pub contact_keys_file: Option<PathBuf>,
    /// Whether a relay sends mail to buyers. The shop then tells them to expect it.
    pub sends_mail: bool,
    /// Address ranges that are not public, but that subscriptions may point to, there also over http.
    #[serde(deserialize_with = "comma_separated")]
    pub webhook_allow: Vec<AllowedNetwork>,
    /// Address ranges of proxies whose `X-Forwarded-For` header is trusted.
    #[serde(deserialize_with = "comma_separated")]
    pub trusted_proxy: Vec<Cidr>,
    /// Number of entries that the trusted proxies append to `X-Forwarded-For` for each request.
    pub forwarded_hops: usize,
    /// Address ranges of load balancers whose connections begin with a PROXY protocol header.
    #[serde(deserialize_with = "comma_separated")]
    pub proxy_protocol: Vec<Cidr>,
    /// Origins whose pages may call this API from a browser (CORS).
    #[serde(deserialize_with = "comma_separated")]
    pub allowed_origin: Vec<SiteOrigin>,
    /// Quota for each client address without a token.
    pub rate_limit: Quota,
    /// Quota for each token.
    pub rate_limit_token: Quota,
    /// Quota for callers on this machine without a token.
    pub rate_limit_loopback: Quota,
    /// Quota for each venue, for all callers together.
    pub rate_limit_venue: Quota,
    /// Quotas for roles and classes of routes, which replace `rate_limit` and `rate_limit_token` (file only).
    pub limit: Vec<LimitSetting>,
    /// Quotas for single venues, which replace `rate_limit_venue` (file only).
    pub venue_limit: Vec<VenueLimitSetting>,
    /// Maximum number of unpaid places that callers without a token may hold from one address. Further holds are
    /// refused with 429.
    pub max_held_per_address: usize,
    /// Maximum number of requests in flight; further ones are refused with 503. If this is lower than the number of
    /// connections, most responses in a rush are refusals, which cost the router as much as serving.
    pub max_in_flight: usize,
    /// Maximum number of open connections; further ones get 503 and are closed.
    pub max_connections: usize,
    /// Maximum number of open connections for each client address, except trusted proxies; further ones get 503 and are
    /// closed.
    pub max_connections_per_address: usize,
    /// Maximum number of open connections from this machine, where proxies and tests run; further ones get 503 and are
    /// closed.
    pub max_connections_loopback: usize,
    /// Memory limit for copies of slots and catalogues, large requests and large responses.
    pub memory: ByteSize,
    /// Maximum number of venues whose slots the router copies and keeps up to date, if `memory` has room for as many.
    /// The availability of further venues is queried for each request.
    pub live_venues: usize,
    /// Maximum number of open event streams of availability; further ones are refused with 503.
    pub live_streams: usize,
    /// Maximum number of open event streams for each caller; further ones are refused with 429.
    pub live_streams_per_caller: usize,
    /// Time limit of a request, including the router's retries.
    pub request_deadline: DurationSetting,
    /// Time limit of a catalogue import.
    pub import_deadline: DurationSetting,
    /// How long a client may take to send a request's head, and how long it may leave a response unread.
    pub header_timeout: DurationSetting,
    /// How long a connection may be idle between two requests. This must be longer than load balancers in front of the
    /// router keep unused connections.
    pub idle_timeout: DurationSetting,
    /// On SIGTERM: how long `/readyz` answers 503 before the listener closes, so that load balancers stop sending
    /// requests first.
    pub drain_delay: DurationSetting,
    /// On SIGTERM: time limit for requests in flight to finish.
    pub drain_timeout: DurationSetting,
    /// Number of threads that serve requests.
    pub workers: usize,
    /// The log filter, such as `info` or `rotunda_router=debug,info`.
    pub log: String,
    /// The log format.
    pub log_format: LogFormat,
    /// URL of a collector that receives traces by OTLP over gRPC. Without it, no traces are recorded.
    pub traces_endpoint: Option<String>,
    /// The fraction of traces that are sampled, if the client's `traceparent` does not decide it.
    pub traces_ratio: f64,
    /// How often every shard is probed, by booking a place that exists only for probes. Zero disables probes.
    pub probe_interval: DurationSetting,
    /// Time limit of a probe.
    pub probe_timeout: DurationSetting,
    /// Drain and exit when standard input ends. If the program that started the router holds the other end, the router
    /// thus stops when that program exits.
    pub exit_with_parent: bool,
    /// Check the settings and exit (flag only).
    #[serde(skip)]
    pub check_config: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            http: SocketAddr::from(([127, 0, 0, 1], 8080)),
            https: HttpsSettings::default(),
            admin: SocketAddr::from(([127, 0, 0, 1], 9090)),
            admin_host: AllowedHosts::default(),
            tls: TlsSettings::default(),
            node: vec!["http://127.0.0.1:7001".to_owned()],
            admin_token: Vec::new(),
            admin_token_file: None,
            token: Vec::new(),
            claim_key: Vec::new(),
            payment_provider: Vec::new(),
            contact_keys_file: None,
            sends_mail: false,
            webhook_allow: Vec::new(),
            trusted_proxy: Vec::new(),
            forwarded_hops: 1,
            proxy_protocol: Vec::new(),
            allowed_origin: Vec::new(),
            // Generous, because mobile carriers, schools and museums' own Wi-Fi have hundreds of visitors behind one
            // address.
            rate_limit: Quota::per(5_000, Duration::from_secs(10)),
            rate_limit_token: Quota::per(100_000, Duration::from_secs(10)),
            rate_limit_loopback: Quota::per(1_000_000, Duration::from_secs(10)),
            rate_limit_venue: Quota::off(),
            limit: Vec::new(),
            venue_limit: Vec::new(),
            max_held_per_address: 1_000,
            max_in_flight: 10_000,
            max_connections: 10_000,
            max_connections_per_address: 2_000,
            max_connections_loopback: MAX_COUNT,
            memory: ByteSize(512 << 20),
            live_venues: 256,
            live_streams: 8_000,
            live_streams_per_caller: 1_000,
            request_deadline: DurationSetting(Duration::from_secs(10)),
            import_deadline: DurationSetting(Duration::from_secs(120)),
            header_timeout: DurationSetting(Duration::from_secs(10)),
            // Cloudflare keeps unused connections for 900 s, Google for 600 s, AWS and nginx for 60 s.
            idle_timeout: DurationSetting(Duration::from_secs(920)),
            drain_delay: DurationSetting(Duration::ZERO),
            drain_timeout: DurationSetting(Duration::from_secs(15)),
            workers: std::thread::available_parallelism().map_or(1, NonZeroUsize::get),
            log: "info".to_owned(),
            log_format: LogFormat::Text,
            traces_endpoint: None,
            traces_ratio: 0.01,
            probe_interval: DurationSetting(Duration::from_secs(5)),
            probe_timeout: DurationSetting(Duration::from_secs(3)),
            exit_with_parent: false,
            check_config: false,
        }
    }
}

/// The settings are invalid.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// A value is invalid or a key is unknown.
    #[error("invalid setting: {0}. `rotunda-router --help` lists all settings")]
    Setting(String),
    /// The file is invalid; the message includes the line.
    // A text and not a `source`: the message contains the source already, and an error chain would print it twice.
    #[error("{0}\nRun `rotunda-router --help` for all settings.")]
    Mistake(Box<str>),
    /// Several errors, one a line.
    #[error("{}\nRun `rotunda-router --help` for all settings.", join_lines(.0))]
    Several(Vec<ConfigError>),
    /// A file cannot be read.
    #[error("cannot read {path}: {cause}. Check the path given to {given_by}")]
    File {
        /// The path of the file.
        path: PathBuf,
        /// The flag, variable or setting that named the file.
        given_by: &'static str,
        /// The error of the operating system.
        cause: std::io::Error,
    },
}

fn join_lines(errors: &[ConfigError]) -> String {
    let lines = errors.iter().map(|error| match error {
        ConfigError::Setting(problem) => problem.clone(),
        ConfigError::Mistake(mistake) => mistake.to_string(),
        other => other.to_string(),
    });
    lines.collect::<Vec<_>>().join("\n")
}

impl Config {
    /// Reads the settings of this process. If the arguments request the help text or the version, prints that and
    /// exits. Also exits if the arguments are invalid.
    ///
    /// # Errors
    /// If a value is invalid or a file cannot be read.
    pub fn load() -> Result<Self, ConfigError> {
        Self::from_flags(Flags::parse())
    }

    /// The settings from these arguments (the first is the name of the program), the environment, and the file that
    /// they name.
    ///
    /// # Errors
    /// As [`Config::load`]; a usage error is a [`ConfigError::Setting`].
    pub fn from_arguments<I, A>(arguments: I) -> Result<Self, ConfigError>
    where
        I: IntoIterator<Item = A>,
        A: Into<std::ffi::OsString> + Clone,
    {
        Self::from_flags(Flags::try_parse_from(arguments).map_err(|error| ConfigError::Setting(error.to_string()))?)
    }

    fn from_flags(flags: Flags) -> Result<Self, ConfigError> {
        let file = match &flags.config {
            Some(path) => Some((path.clone(), "--config")),
            None => std::env::var_os("ROTUNDA_CONFIG").map(|path| (PathBuf::from(path), "ROTUNDA_CONFIG")),
        };
        let mut figment = Figment::from(Serialized::defaults(Config::default()));
        let check_config = flags.check_config;
        let mut text = None;
        if let Some((path, given_by)) = file {
            let read = read_file(&path, given_by)?;
            // Parse the file on its own first, because these errors include the line; those of figment name only the
            // key.
            settings_file::read::<Config>(&path, &read).map_err(|mistakes| file_mistake(&mistakes))?;
            figment = figment.merge(Toml::string(&read));
            text = Some((path, read));
        }
        if let Ok(tokens) = std::env::var("ROTUNDA_ADMIN_TOKEN") {
            figment = figment.merge(Serialized::default("admin_token", tokens));
        }
        let figment = figment
            .merge(Env::prefixed("ROTUNDA_").only(VARIABLES))
            .merge(Serialized::defaults(flags));
        let mut config: Config = figment
            .extract()
            .map_err(|error| ConfigError::Setting(error.to_string()))?;
        config.check_config = check_config;
        // An error is reported with its line only if the invalid value comes from the file, not from a flag or variable
        // that overrides it.
        let with_line = |key: &str, problem: &str| match &text {
            Some((path, text)) if is_from_file(&figment, key) => {
                Some(file_mistake(&Mistake::at_key(path, text, key, problem)))
            }
            _ => None,
        };
        if let Some(path) = &config.admin_token_file {
            let tokens = read_file(path, "admin_token_file")
                .map_err(|error| with_line("admin_token_file", &error.to_string()).unwrap_or(error))?;
            config.admin_token.extend(
                tokens
                    .lines()
                    .map(str::trim)
                    .filter(|line| !line.is_empty())
                    .map(str::to_owned),
            );
        }
        let mut errors: Vec<ConfigError> = check::check(&config)
            .into_iter()
            .map(|InvalidSetting { key, problem }| with_line(&key, &problem).unwrap_or(ConfigError::Setting(problem)))
            .collect();
        match errors.len() {
            0 => Ok(config),
            1 => Err(errors.remove(0)),
            _ => Err(ConfigError::Several(errors)),
        }
    }
}

fn file_mistake(mistake: &dyn std::fmt::Display) -> ConfigError {
    ConfigError::Mistake(mistake.to_string().into())
}

/// Whether the final value of `key` comes from the file. A key may name an element of a list, such as `token[1]`.
fn is_from_file(figment: &Figment, key: &str) -> bool {
    let name = key.split('[').next().unwrap_or_default();
    figment
        .find_metadata(name)
        .is_some_and(|source| source.name.starts_with("TOML"))
}

fn read_file(path: &Path, given_by: &'static str) -> Result<String, ConfigError> {
    std::fs::read_to_string(path).map_err(|cause| ConfigError::File {
        path: path.to_owned(),
        given_by,
        cause,
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;
    use std::io::Write;

    #[test]
    fn flags_win_over_the_file_and_the_file_over_defaults() {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        writeln!(
            file,
            "max_in_flight = 7\nrequest_deadline = \"3s\"\ntrusted_proxy = [\"10.0.0.0/8\"]"
        )
        .unwrap();
        let path = file.path().to_str().unwrap();
        let config =
            Config::from_arguments(["rotunda-router", "--config", path, "--request-deadline", "1500ms"]).unwrap();
        assert_eq!(config.max_in_flight, 7);
        assert_eq!(config.request_deadline.0, Duration::from_millis(1500));
        assert_eq!(config.trusted_proxy, vec!["10.0.0.0/8".parse::<Cidr>().unwrap()]);
        assert_eq!(config.max_connections, Config::default().max_connections);
    }

    #[test]
    fn misspelt_key_in_the_file_is_named_in_the_error() {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        writeln!(file, "max_inflight = 7").unwrap();
        let error = Config::from_arguments(["rotunda-router", "--config", file.path().to_str().unwrap()]).unwrap_err();
        assert!(error.to_string().contains("max_inflight"), "{error}");
    }

    #[test]
    fn a_missing_file_is_named_with_the_flag_that_gave_it() {
        let error = Config::from_arguments(["rotunda-router", "--config", "/nowhere/router.toml"]).unwrap_err();
        let text = error.to_string();
        assert!(
            text.contains("/nowhere/router.toml") && text.contains("--config"),
            "{text}"
        );
    }

    #[test]
    fn admin_token_file_has_one_token_a_line() {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        writeln!(file, "first-token\n\n  second-token  ").unwrap();
        let path = file.path().to_str().unwrap();
        let config = Config::from_arguments(["rotunda-router", "--admin-token-file", path]).unwrap();
        assert_eq!(config.admin_token, ["first-token", "second-token"]);
    }

    #[test]
    fn node_without_scheme_is_refused_with_a_corrected_url() {
        let error = Config::from_arguments(["rotunda-router", "--node", "127.0.0.1:7001"]).unwrap_err();
        assert!(error.to_string().contains("http://127.0.0.1:7001"), "{error}");
    }

    #[test]
    fn count_out_of_range_is_refused_with_the_name_of_the_setting() {
        for (flag, count) in [
            ("--workers", "0"),
            ("--workers", "1000000"),
            ("--max-in-flight", "0"),
            ("--max-connections", "18446744073709551615"),
        ] {
            let error = Config::from_arguments(["rotunda-router", flag, count]).unwrap_err();
            let name = flag.trim_start_matches('-').replace('-', "_");
            assert!(error.to_string().contains(&name), "{error}");
        }
    }

    #[test]
    fn memory_accepts_sizes_above_the_minimum() {
        let load = |size: &str| Config::from_arguments(["rotunda-router", "--memory", size]);
        for (size, bytes) in [("64MiB", 64 << 20), ("1GiB", 1 << 30), ("100000000", 100_000_000)] {
            assert_eq!(load(size).unwrap().memory, ByteSize(bytes));
        }
        for wrong in ["lots", "", "MiB", "512MB", "63MiB", "99999999999GiB"] {
            let error = load(wrong).unwrap_err().to_string();
            assert!(error.contains("512MiB"), "{wrong}: {error}");
        }
    }

    #[test]
    fn durations_are_parsed() {
        assert_eq!(
            "250ms".parse::<DurationSetting>().unwrap().0,
            Duration::from_millis(250)
        );
        assert_eq!("2m".parse::<DurationSetting>().unwrap().0, Duration::from_secs(120));
        for wrong in ["", "10", "s", "-1s", "1h", "99999999999999999999s", "999999999m"] {
            assert!(wrong.parse::<DurationSetting>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn claim_keys_are_read_from_the_file() {
        let load = |public: &str| {
            let mut file = tempfile::NamedTempFile::new().unwrap();
            writeln!(file, "[[claim_key]]\nname = \"members\"\npublic = \"{public}\"").unwrap();
            Config::from_arguments(["rotunda-router", "--config", file.path().to_str().unwrap()])
        };
        // The public key of the first example in RFC 8032.
        let config = load("d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a").unwrap();
        assert_eq!(config.claim_key[0].name, "members");
        let error = load("d75a98").unwrap_err().to_string();
        assert!(error.contains("64 hexadecimal digits"), "{error}");
    }

    #[test]
    fn sample_settings_file_is_valid() {
        let sample = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/config/router.toml");
        let mut tokens = tempfile::NamedTempFile::new().unwrap();
        writeln!(tokens, "an-admin-token").unwrap();
        let arguments = [
            "rotunda-router",
            "--config",
            sample,
            "--admin-token-file",
            tokens.path().to_str().unwrap(),
        ];
        let config = Config::from_arguments(arguments).unwrap();
        assert_eq!(config.node.len(), 3);
        assert_eq!(config.token[0].name, "web-shop");
    }

    #[test]
    fn sample_settings_file_names_every_setting() {
        let sample = include_str!("../../deploy/config/router.toml");
        let settings = figment::value::Value::serialize(Config::default()).unwrap();
        let names = settings.as_dict().unwrap().keys();
        // Set by the program that starts the router, not in a file.
        for name in names.filter(|name| *name != "exit_with_parent") {
            assert!(sample.contains(name.as_str()), "{name} is not in router.toml");
        }
    }
}
