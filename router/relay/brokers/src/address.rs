//! Parses the `url` of a broker: one or more servers, and whether they use TLS.
//!
//! Errors never repeat the text, because people put passwords into URLs.

use url::Url;

use crate::setting::BrokerKind;

/// The servers of one broker.
#[derive(Clone, Debug)]
pub(crate) struct Servers {
    /// Each as `host:port`; never empty.
    pub(crate) addresses: Vec<String>,
    pub(crate) tls: bool,
    /// RabbitMQ's virtual host as a URL's path, percent-encoded; empty for the default.
    pub(crate) path: String,
}

impl BrokerKind {
    /// The schemes without and with TLS.
    pub(crate) const fn schemes(self) -> (&'static str, &'static str) {
        match self {
            Self::RabbitMq => ("amqp", "amqps"),
            Self::Nats => ("nats", "tls"),
            Self::Kafka => ("kafka", "kafkas"),
        }
    }

    const fn default_port(self, tls: bool) -> u16 {
        match (self, tls) {
            (Self::RabbitMq, false) => 5672,
            (Self::RabbitMq, true) => 5671,
            (Self::Nats, _) => 4222,
            (Self::Kafka, false) => 9092,
            (Self::Kafka, true) => 9093,
        }
    }

    /// Whether a scheme means TLS; `None` if it is not one of this broker.
    fn is_tls(self, scheme: &str) -> Option<bool> {
        let (plain, tls) = self.schemes();
        match (self, scheme.to_ascii_lowercase().as_str()) {
            // The names of Kafka's own listeners, which providers show as the address.
            (Self::Kafka, "plaintext" | "sasl_plaintext") => Some(false),
            (Self::Kafka, "ssl" | "sasl_ssl" | "kafka+ssl") => Some(true),
            (_, scheme) => (scheme == plain || scheme == tls).then_some(scheme == tls),
        }
    }
}

impl Servers {
    /// Parses addresses with commas between them. A scheme or virtual host that one of them has applies to all.
    pub(crate) fn parse(kind: BrokerKind, text: &str) -> Result<Self, String> {
        if text.contains('@') {
            return Err("has credentials: remove them, and set `username` and `password_file`".to_owned());
        }
        let (plain, secure) = kind.schemes();
        let (plain_port, secure_port) = (kind.default_port(false), kind.default_port(true));
        let example = format!("write {plain}://HOST:{plain_port}, or {secure}://HOST:{secure_port} for TLS");
        let (mut tls, mut path, mut hosts) = (None, None, Vec::new());
        for mut part in text.split(',').map(str::trim).filter(|part| !part.is_empty()) {
            if let Some((scheme, rest)) = part.split_once("://") {
                let is_tls = kind.is_tls(scheme);
                let is_tls = is_tls.ok_or_else(|| format!("has no scheme of {kind}: {example}"))?;
                if *tls.get_or_insert(is_tls) != is_tls {
                    return Err("has servers with and without TLS: use one scheme for all".to_owned());
                }
                part = rest;
            }
            let url = Url::parse(&format!("{plain}://{part}")).map_err(|error| format!("{error}: {example}"))?;
            let has_path = !matches!(url.path(), "" | "/");
            if url.query().is_some() || url.fragment().is_some() || (has_path && kind != BrokerKind::RabbitMq) {
                return Err(format!("has more than servers: {example}"));
            }
            if has_path && path.get_or_insert_with(|| url.path().to_owned()) != url.path() {
                return Err("has several virtual hosts: use one for all servers".to_owned());
            }
            let host = url.host_str().filter(|host| !host.is_empty());
            let host = host.ok_or_else(|| format!("has no host: {example}"))?;
            hosts.push((host.to_owned(), url.port()));
        }
        if hosts.is_empty() {
            return Err(format!("is empty: {example}"));
        }
        let tls = tls.unwrap_or(false);
        let with_port =
            |(host, port): (String, Option<u16>)| format!("{host}:{}", port.unwrap_or(kind.default_port(tls)));
        Ok(Self {
            addresses: hosts.into_iter().map(with_port).collect(),
            tls,
            path: path.unwrap_or_default(),
        })
    }
}
