//! A `[[broker]]` table of a relay's settings, and the rules for it.

use std::fmt;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::address::Servers;

/// Maximum length of a broker's name, which the shards store.
const MAX_NAME: usize = 64;

/// Maximum length of an exchange, subject or topic. It is Kafka's limit; RabbitMQ's is 255.
const MAX_DESTINATION: usize = 249;

/// A message broker, and the events that it gets.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BrokerSetting {
    /// The name under which the cluster stores the broker's positions.
    pub name: String,
    /// The protocol.
    pub kind: BrokerKind,
    /// The address, or several of one cluster with commas between them. Without credentials.
    pub url: String,
    /// RabbitMQ: the exchange.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exchange: Option<String>,
    /// NATS: the beginning of all subjects.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    /// Kafka: the topic.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub topic: Option<String>,
    /// The user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// File with the user's password. It is read for each new connection.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password_file: Option<PathBuf>,
    /// Kafka: how the user signs in. Default: `plain`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sasl: Option<SaslMechanism>,
    /// NATS: file with a token.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token_file: Option<PathBuf>,
    /// NATS: a `.creds` file, with a JWT and its seed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials_file: Option<PathBuf>,
    /// PEM file with certificate authorities, in addition to those of the system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca_file: Option<PathBuf>,
    /// The broker gets the events of these museum networks, and of `venues`. Without both it gets all.
    #[serde(default)]
    pub networks: Vec<String>,
    /// Ids of venues.
    #[serde(default)]
    pub venues: Vec<String>,
    /// Where the broker begins at a venue where it has no position yet.
    #[serde(default)]
    pub start: BrokerStart,
}

/// Leaves out `url`, which can have a password until the setting has been checked.
impl fmt::Debug for BrokerSetting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut fields = f.debug_struct("BrokerSetting");
        fields.field("name", &self.name).field("kind", &self.kind);
        fields.finish_non_exhaustive()
    }
}

/// The supported brokers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum BrokerKind {
    /// RabbitMQ, with AMQP 0-9-1.
    #[serde(alias = "RabbitMQ", alias = "amqp")]
    RabbitMq,
    /// NATS with JetStream.
    #[serde(alias = "NATS", alias = "jetstream")]
    Nats,
    /// Kafka, or a server with its protocol.
    #[serde(alias = "Kafka")]
    Kafka,
}

impl fmt::Display for BrokerKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::RabbitMq => "rabbitmq",
            Self::Nats => "nats",
            Self::Kafka => "kafka",
        })
    }
}

/// Kafka's ways to sign in with a password.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum SaslMechanism {
    /// Sends the password.
    #[default]
    #[serde(rename = "plain", alias = "PLAIN")]
    Plain,
    /// Proves that it knows the password, with SHA-256.
    #[serde(rename = "scram-sha-256", alias = "SCRAM-SHA-256")]
    ScramSha256,
    /// The same with SHA-512.
    #[serde(rename = "scram-sha-512", alias = "SCRAM-SHA-512")]
    ScramSha512,
}

/// The first event that a new broker gets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum BrokerStart {
    /// The venue's first event.
    #[default]
    Beginning,
    /// The first event after the start of the relay.
    Now,
}

/// A mistake in a [`BrokerSetting`], or in a file that it names.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("[[broker]] {broker:?}: {key}: {problem}")]
pub struct SettingError {
    /// Name of the broker.
    pub broker: String,
    /// The key with the mistake.
    pub key: &'static str,
    /// What is wrong, and what to write instead. Never has a secret.
    pub problem: String,
}

impl BrokerSetting {
    /// Checks the values. Reads no file.
    ///
    /// # Errors
    /// The first mistake.
    pub fn check(&self) -> Result<(), SettingError> {
        if !(1..=MAX_NAME).contains(&self.name.len()) || !self.name.chars().all(is_name_character) {
            let remedy = format!("use 1 to {MAX_NAME} letters, digits, '-', '_' and '.', as in \"accounting\"");
            return Err(self.error("name", remedy));
        }
        self.check_keys_of_other_kinds()?;
        let servers = self.servers()?;
        if self.ca_file.is_some() && !servers.tls {
            let scheme = self.kind.schemes().1;
            let remedy = format!("`url` uses no TLS: begin it with {scheme}://, or remove ca_file");
            return Err(self.error("ca_file", remedy));
        }
        self.destination()?;
        self.check_credentials()
    }

    pub(crate) fn error(&self, key: &'static str, problem: impl Into<String>) -> SettingError {
        SettingError {
            broker: self.name.clone(),
            key,
            problem: problem.into(),
        }
    }

    pub(crate) fn servers(&self) -> Result<Servers, SettingError> {
        Servers::parse(self.kind, &self.url).map_err(|problem| self.error("url", problem))
    }

    /// The exchange, subject or topic, with its key.
    fn destination_entry(&self) -> (&'static str, Option<&str>) {
        match self.kind {
            BrokerKind::RabbitMq => ("exchange", self.exchange.as_deref()),
            BrokerKind::Nats => ("subject", self.subject.as_deref()),
            BrokerKind::Kafka => ("topic", self.topic.as_deref()),
        }
    }

    /// The exchange, the beginning of the subjects, or the topic.
    pub(crate) fn destination(&self) -> Result<&str, SettingError> {
        let (key, value) = self.destination_entry();
        let Some(value) = value.filter(|value| !value.is_empty()) else {
            return Err(self.error(key, format!("missing: add {key} = \"rotunda\"")));
        };
        if value.len() > MAX_DESTINATION {
            return Err(self.error(key, format!("too long: use at most {MAX_DESTINATION} bytes")));
        }
        let is_token = |token: &str| {
            !token.is_empty() && !token.contains(|c: char| c.is_whitespace() || c.is_control() || "*>".contains(c))
        };
        let remedy = match self.kind {
            BrokerKind::RabbitMq if value.contains(char::is_control) => "remove the control characters",
            BrokerKind::Nats if !value.split('.').all(is_token) => {
                "write the beginning of the subjects without wildcards, spaces or a last dot, as in \"rotunda\"; the \
                 relay appends .VENUE.TYPE"
            }
            BrokerKind::Kafka if !value.chars().all(is_name_character) => "use letters, digits, '-', '_' and '.'",
            _ => return Ok(value),
        };
        Err(self.error(key, remedy))
    }

    fn check_keys_of_other_kinds(&self) -> Result<(), SettingError> {
        let keys = [
            ("exchange", self.exchange.is_some(), BrokerKind::RabbitMq),
            ("subject", self.subject.is_some(), BrokerKind::Nats),
            ("topic", self.topic.is_some(), BrokerKind::Kafka),
            ("sasl", self.sasl.is_some(), BrokerKind::Kafka),
            ("token_file", self.token_file.is_some(), BrokerKind::Nats),
            ("credentials_file", self.credentials_file.is_some(), BrokerKind::Nats),
        ];
        let Some((key, _, kind)) = keys.into_iter().find(|(_, set, kind)| *set && *kind != self.kind) else {
            return Ok(());
        };
        let own = self.destination_entry().0;
        let remedy = format!(
            "only for kind = \"{kind}\"; {} has `{own}`, `username` and `password_file`",
            self.kind
        );
        Err(self.error(key, remedy))
    }

    fn check_credentials(&self) -> Result<(), SettingError> {
        let has_user = self.username.as_ref().is_some_and(|name| !name.is_empty());
        let ways = [has_user, self.token_file.is_some(), self.credentials_file.is_some()];
        if has_user && self.password_file.is_none() {
            let remedy = "missing: `username` needs a file with its password";
            Err(self.error("password_file", remedy))
        } else if !has_user && (self.password_file.is_some() || self.sasl.is_some()) {
            Err(self.error("username", "missing: `password_file` and `sasl` need a user"))
        } else if ways.into_iter().filter(|set| *set).count() > 1 {
            let key = if has_user { "username" } else { "token_file" };
            Err(self.error(key, "keep only one of username, token_file and credentials_file"))
        } else {
            Ok(())
        }
    }
}

fn is_name_character(character: char) -> bool {
    character.is_ascii_alphanumeric() || "-_.".contains(character)
}
