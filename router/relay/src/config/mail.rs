//! The table `[mail]`, and the parsing of its values. `sinks::mail` reads the files that it names.

use std::net::IpAddr;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use http::uri::Authority;
use serde::{Deserialize, Serialize};

/// Longest time between a reminder and its visit.
const MAX_REMIND_BEFORE: Duration = Duration::from_secs(30 * 24 * 3_600);

/// Largest value of the settings `accept_timeout` and `stop_timeout`.
const MAX_TIMEOUT: Duration = Duration::from_secs(3_600);

/// The endings of the names of Exchange Online's servers, which refuse a mailbox's fourth connection.
const EXCHANGE_ONLINE: [&str; 2] = [".office365.com", ".outlook.com"];

/// `[mail]`. Texts are empty if they are missing, because a flag may still supply them.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct MailSetting {
    pub(crate) server: String,
    pub(crate) plain: bool,
    pub(crate) username: Option<String>,
    pub(crate) password_file: Option<PathBuf>,
    pub(crate) oauth: Option<OAuthSetting>,
    pub(crate) ca_file: Option<PathBuf>,
    pub(crate) from: String,
    pub(crate) shop_url: String,
    connections: Option<usize>,
    accept_timeout: String,
    stop_timeout: String,
    remind_before: String,
    pub(crate) networks: Vec<String>,
    pub(crate) venues: Vec<String>,
}

impl Default for MailSetting {
    fn default() -> Self {
        Self {
            server: String::new(),
            plain: false,
            username: None,
            password_file: None,
            oauth: None,
            ca_file: None,
            from: String::new(),
            shop_url: String::new(),
            connections: None,
            // RFC 5321, 4.5.3.2.6.
            accept_timeout: "10m".to_owned(),
            // The systemd unit and the Helm chart kill a relay after 30 s.
            stop_timeout: "20s".to_owned(),
            remind_before: "24h".to_owned(),
            networks: Vec::new(),
            venues: Vec::new(),
        }
    }
}

/// `[mail.oauth]`: the client with which the relay gets access tokens for `username`.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct OAuthSetting {
    pub(crate) token_url: String,
    pub(crate) client_id: String,
    pub(crate) client_secret_file: PathBuf,
    pub(crate) scope: String,
}

/// How connections to the mail server are protected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Security {
    /// TLS from the first byte.
    Tls,
    /// STARTTLS. A server that does not offer it gets no mail.
    StartTls,
    /// No TLS.
    Plain,
}

/// The parsed settings `server` and `plain`.
#[derive(Clone, Debug)]
pub(crate) struct MailServer {
    /// A name, or an IP address without brackets.
    pub(crate) host: String,
    pub(crate) port: u16,
    pub(crate) security: Security,
}

impl MailServer {
    pub(crate) fn is_loopback(&self) -> bool {
        self.host == "localhost" || self.host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
    }
}

impl MailSetting {
    /// The error never repeats the value, which may contain a password.
    pub(crate) fn server(&self) -> Result<MailServer, &'static str> {
        const FORM: &str = "write smtp://HOST:587 for STARTTLS, or smtps://HOST:465 for TLS from the start";
        if self.server.is_empty() {
            return Err("missing; write server = \"smtp://HOST:587\", or give --mail-server");
        }
        let server = self.server.trim().to_ascii_lowercase();
        let (scheme, rest) = server.split_once("://").ok_or(FORM)?;
        let (security, default_port) = match (scheme, self.plain) {
            ("smtp", false) => (Security::StartTls, 587),
            ("smtp", true) => (Security::Plain, 25),
            ("smtps", false) => (Security::Tls, 465),
            ("smtps", true) => return Err("smtps:// always uses TLS; remove `plain`, or write smtp://"),
            _ => return Err(FORM),
        };
        if rest.contains('@') {
            return Err("remove the login from the URL, and set `username` and `password_file`");
        }
        let authority: Authority = rest.trim_end_matches('/').parse().map_err(|_| FORM)?;
        let port = match authority.port_u16() {
            None if authority.as_str() == authority.host() => default_port,
            Some(port) if port > 0 => port,
            _ => return Err("the port must be 1 to 65535"),
        };
        // Both sides would wait for the other to begin.
        if (port, security) == (465, Security::StartTls) {
            return Err("port 465 begins with TLS; write smtps://");
        }
        let host = authority.host().trim_matches(['[', ']']).to_owned();
        if host.is_empty() {
            return Err(FORM);
        }
        Ok(MailServer { host, port, security })
    }

    /// Maximum number of connections to the server.
    pub(crate) fn connections(&self) -> usize {
        let is_exchange = |server: MailServer| EXCHANGE_ONLINE.iter().any(|ending| server.host.ends_with(ending));
        let default = if self.server().is_ok_and(is_exchange) { 3 } else { 8 };
        self.connections.unwrap_or(default)
    }

    /// How long the server may take to accept a mail that it has received.
    pub(crate) fn accept_timeout(&self) -> Result<Duration, &'static str> {
        timeout(&self.accept_timeout)
    }

    /// How long a stopping relay waits for the mails that it has begun.
    pub(crate) fn stop_timeout(&self) -> Result<Duration, &'static str> {
        timeout(&self.stop_timeout)
    }

    /// `None` if reminders are off.
    pub(crate) fn remind_before(&self) -> Result<Option<Duration>, &'static str> {
        if self.remind_before.trim() == "off" {
            return Ok(None);
        }
        let before = duration(&self.remind_before, Duration::from_secs(60)..=MAX_REMIND_BEFORE);
        before
            .map(Some)
            .ok_or("write 1m to 30d, such as \"90m\", \"24h\" or \"2d\", or \"off\"")
    }
}

fn timeout(text: &str) -> Result<Duration, &'static str> {
    duration(text, Duration::from_secs(1)..=MAX_TIMEOUT).ok_or("write 1s to 1h, such as \"90s\" or \"10m\"")
}

/// Parses a number with a unit.
fn duration(text: &str, allowed: RangeInclusive<Duration>) -> Option<Duration> {
    let text = text.trim();
    let (digits, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
    let seconds = match unit.trim_start() {
        "s" => 1,
        "m" => 60,
        "h" => 3_600,
        "d" => 24 * 3_600,
        _ => return None,
    };
    let count: u32 = digits.parse().ok()?;
    Some(Duration::from_secs(u64::from(count) * seconds)).filter(|duration| allowed.contains(duration))
}
