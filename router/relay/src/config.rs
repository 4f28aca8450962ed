//! The relay's settings, from flags, `ROTUNDA_*` variables, a TOML file and defaults, in this order of precedence.
//!
//! The rules are those of the router: each setting has one name, an unknown key in the file is an error, and unknown
//! variables are ignored. Brokers, and the settings of `[mail]` that have no flag, can only be set in the file.

mod check;
mod flags;
mod mail;

use std::net::SocketAddr;
use std::num::NonZeroUsize;
use std::path::PathBuf;

use clap::Parser as _;
use figment::Figment;
use figment::providers::{Env, Format as _, Serialized, Toml};
use rotunda_booking::relay::MAX_SINK_NAME;
use rotunda_brokers::BrokerSetting;
use rotunda_overview::AllowedHosts;
use rotunda_service::settings_file::{self, Mistake, comma_separated};
use rotunda_telemetry::logs::Format as LogFormat;
use rotunda_tls::files::TlsSettings;
use rotunda_webhooks::AllowedNetwork;
use serde::{Deserialize, Serialize};

pub(crate) use self::check::InvalidSetting;
use self::flags::{Flags, VARIABLES};
pub(crate) use self::mail::{MailServer, MailSetting, OAuthSetting, Security};

/// All settings with their final values. `deploy/config/relay.toml` describes them.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Config {
    pub(crate) name: String,
    pub(crate) admin: SocketAddr,
    pub(crate) admin_host: AllowedHosts,
    pub(crate) tls: TlsSettings,
    #[serde(deserialize_with = "comma_separated")]
    pub(crate) node: Vec<String>,
    pub(crate) contact_keys_file: Option<PathBuf>,
    pub(crate) webhooks: bool,
    #[serde(deserialize_with = "comma_separated")]
    pub(crate) webhook_allow: Vec<AllowedNetwork>,
    pub(crate) webhook_ca_file: Option<PathBuf>,
    pub(crate) mail: Option<MailSetting>,
    pub(crate) broker: Vec<BrokerSetting>,
    pub(crate) workers: usize,
    pub(crate) log: String,
    pub(crate) log_format: LogFormat,
    pub(crate) exit_with_parent: bool,
    /// Check the settings and exit (flag only).
    #[serde(skip)]
    pub(crate) check_config: bool,
}

impl Default for Config {
    fn default() -> Self {
        let mut name = host_name().unwrap_or_else(|| "relay".to_owned());
        name.truncate(name.floor_char_boundary(MAX_SINK_NAME));
        Self {
            name,
            admin: SocketAddr::from(([127, 0, 0, 1], 9300)),
            admin_host: AllowedHosts::default(),
            tls: TlsSettings::default(),
            node: vec!["http://127.0.0.1:7001".to_owned()],
            contact_keys_file: None,
            webhooks: true,
            webhook_allow: Vec::new(),
            webhook_ca_file: None,
            mail: None,
            broker: Vec::new(),
            workers: std::thread::available_parallelism().map_or(1, NonZeroUsize::get),
            // The brokers' clients log each connection and each of their own retries. The relay logs the failures.
            log: "info,brokers=off".to_owned(),
            log_format: LogFormat::Text,
            exit_with_parent: false,
            check_config: false,
        }
    }
}

/// The name of this machine.
pub(crate) fn host_name() -> Option<String> {
    let system = nix::sys::utsname::uname().ok()?;
    let name = system.nodename().to_str().filter(|name| !name.is_empty());
    name.map(str::to_owned)
}

/// The settings are invalid. The text has each mistake, with its line if it is in the file.
#[derive(Debug, thiserror::Error)]
#[error("{0}\nRun `rotunda-relay --help` for all settings.")]
pub(crate) struct ConfigError(String);

impl Config {
    /// Reads the settings of this process. If the arguments request the help text or the version, prints that and
    /// exits. Also exits if the arguments are invalid.
    pub(crate) fn load() -> Result<Self, ConfigError> {
        let flags = Flags::parse();
        let check_config = flags.check_config;
        let mut figment = Figment::new();
        let mut file = None;
        if let Some(path) = flags.config.clone() {
            let text = std::fs::read_to_string(&path).map_err(|cause| {
                let path = path.display();
                ConfigError(format!(
                    "cannot read {path}: {cause}. Check the path given to --config or ROTUNDA_CONFIG"
                ))
            })?;
            // Parse the file on its own first, because these errors include the line; those of figment name only the
            // key.
            settings_file::read::<Self>(&path, &text).map_err(|mistakes| ConfigError(mistakes.to_string()))?;
            figment = figment.merge(Toml::string(&text));
            file = Some((path, text));
        }
        let figment = figment
            .merge(Env::prefixed("ROTUNDA_").only(VARIABLES))
            .merge(Serialized::defaults(flags));
        let extracted = figment.extract::<Self>();
        let mut config = extracted.map_err(|error| ConfigError(format!("invalid setting: {error}")))?;
        config.check_config = check_config;
        let describe = |InvalidSetting { key, problem }| match &file {
            Some((path, text)) => match key_in_file(&figment, text, &key) {
                Some(key) => Mistake::at_key(path, text, key, problem).to_string(),
                None => problem,
            },
            None => problem,
        };
        let mistakes: Vec<String> = check::check(&config).into_iter().map(describe).collect();
        match mistakes.is_empty() {
            true => Ok(config),
            false => Err(ConfigError(mistakes.join("\n"))),
        }
    }
}

/// The key whose line an error shows: the setting itself, or its table if the setting is missing. `None` if the value
/// is not from the file, but a default, a flag or a variable.
fn key_in_file<'a>(figment: &Figment, text: &str, key: &'a str) -> Option<&'a str> {
    let name = key.split('[').next().unwrap_or_default();
    // A table is merged from all sources.
    let is_table = figment.find_value(name).is_ok_and(|value| value.as_dict().is_some());
    let source = figment.find_metadata(name).filter(|_| !is_table);
    if source.is_some_and(|source| !source.name.starts_with("TOML")) {
        return None;
    }
    let table = key.rsplit_once('.').map(|(table, _)| table);
    let mut keys = std::iter::once(key).chain(table);
    keys.find(|key| settings_file::line_of(text, key).is_some())
}
