//! The relay's flags, and the variables with the same names. [`super::Config`] merges them with the file.

#![allow(rustdoc::bare_urls, reason = "these comments are the text of --help")]

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::builder::BoolishValueParser;
use clap::{Args, Parser};
use rotunda_telemetry::logs::Format as LogFormat;
use rotunda_tls::files::TlsSettings;
use rotunda_webhooks::AllowedNetwork;
use serde::Serialize;

/// Sends what happens in a Rotunda cluster to others: mail to buyers, webhooks, and events for message brokers.
///
/// Each flag can also be given as a variable (--webhook-allow is ROTUNDA_WEBHOOK_ALLOW; lists are separated by commas)
/// or in a TOML file. Flags override variables, variables override the file, and the file overrides defaults. Only the
/// file has the tables of brokers and the other settings of mail, such as the login; the sample file relay.toml
/// describes them. On SIGTERM and Ctrl-C the relay records its positions and releases its leases, so that other relays
/// continue immediately.
#[derive(Debug, Parser, Serialize)]
#[command(name = "rotunda-relay", version = rotunda_service::version::TEXT, about, long_about)]
pub(super) struct Flags {
    /// TOML file with settings
    #[arg(long, env = "ROTUNDA_CONFIG", value_name = "FILE")]
    #[serde(skip)]
    pub(super) config: Option<PathBuf>,
    /// Check the settings of all sources, print errors with their line in the file, and exit
    #[arg(long)]
    #[serde(skip)]
    pub(super) check_config: bool,
    /// Name of this relay in logs and in the state of sinks [default: the host name]
    #[arg(long, env = "ROTUNDA_NAME", value_name = "NAME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    /// Address of the admin port: /livez, /readyz, /metrics and /log [default: 127.0.0.1:9300]
    #[arg(long, value_name = "ADDRESS")]
    #[serde(skip_serializing_if = "Option::is_none")]
    admin: Option<SocketAddr>,
    /// Host name under which /log may be opened, such as relay-1.example.org; repeatable. IP addresses, names without a
    /// dot, and names that end in .local or .internal are always allowed
    #[arg(long, value_name = "NAME")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    admin_host: Vec<String>,
    #[command(flatten)]
    tls: TlsSettings,
    /// gRPC address of a node; repeatable, name several in case one is down [default: http://127.0.0.1:7001]
    #[arg(long, value_name = "URL")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    node: Vec<String>,
    /// The routers' file with the keys that encrypt e-mail addresses and the secrets of webhooks. Mail and webhooks
    /// need it
    #[arg(long, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    contact_keys_file: Option<PathBuf>,
    /// Whether this relay sends webhooks: true or false [default: true]
    #[arg(long, value_name = "BOOL")]
    #[serde(skip_serializing_if = "Option::is_none")]
    webhooks: Option<bool>,
    /// Address range that is not public, but that webhooks may go to, there also over http, such as 10.1.0.0/16;
    /// repeatable
    #[arg(long, value_name = "CIDR")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    webhook_allow: Vec<AllowedNetwork>,
    /// PEM file with certificate authorities of webhook receivers, in addition to those of the system
    #[arg(long, value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    webhook_ca_file: Option<PathBuf>,
    #[command(flatten)]
    #[serde(skip_serializing_if = "MailFlags::is_empty")]
    mail: MailFlags,
    /// Number of threads that compose and send [default: number of cores]
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    workers: Option<usize>,
    /// Log filter, such as `debug` or `rotunda_outbox=debug,info` [default: info,brokers=off]
    #[arg(long, value_name = "FILTER")]
    #[serde(skip_serializing_if = "Option::is_none")]
    log: Option<String>,
    /// Log format [default: text]
    #[arg(long, value_name = "FORMAT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    log_format: Option<LogFormat>,
    /// Stop when standard input ends. If the program that started the relay holds the other end, the relay thus stops
    /// when that program exits
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    exit_with_parent: bool,
}

#[derive(Args, Debug, Default, PartialEq, Eq, Serialize)]
struct MailFlags {
    /// The mail server: smtp://host:587 requires STARTTLS, smtps://host:465 begins with TLS [default: no mail]
    #[arg(
        long = "mail-server",
        env = "ROTUNDA_MAIL_SERVER",
        value_name = "URL",
        hide_env_values = true
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    server: Option<String>,
    /// Use no TLS with an smtp:// server
    #[arg(long = "mail-plain", env = "ROTUNDA_MAIL_PLAIN", value_parser = BoolishValueParser::new())]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    plain: bool,
    /// The sender of mail, such as tickets@museum.example
    #[arg(long = "mail-from", env = "ROTUNDA_MAIL_FROM", value_name = "ADDRESS")]
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<String>,
    /// Public address of the routers, for links in mail, such as https://tickets.museum.example
    #[arg(long, env = "ROTUNDA_SHOP_URL", value_name = "URL")]
    #[serde(skip_serializing_if = "Option::is_none")]
    shop_url: Option<String>,
}

impl MailFlags {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// Names of the settings that figment reads from `ROTUNDA_*` variables. clap reads those of `[tls]` and `[mail]`, and
/// `ROTUNDA_NAME`, whose text must not be parsed: `007` is a name, not a number.
pub(super) const VARIABLES: &[&str] = &[
    "admin",
    "admin_host",
    "node",
    "contact_keys_file",
    "webhooks",
    "webhook_allow",
    "webhook_ca_file",
    "workers",
    "log",
    "log_format",
    "exit_with_parent",
];
