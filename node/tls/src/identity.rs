//! The identity of a process: one DNS name in its certificate, such as `node-3.meridian.rotunda`. The name is never
//! resolved. A process may have any address; its certificate alone says which process it is.

use std::fmt;

use rustls::pki_types::CertificateDer;
use webpki::EndEntityCert;

/// Suffix of all identities. `rotunda` is not a top-level domain, so no public CA signs such a name.
const SUFFIX: &str = ".rotunda";

/// Maximum size of one label of a DNS name.
const MAX_LABEL_BYTES: usize = 63;

/// The role of a process in its cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// The node with this id, which stores replicas.
    Node(u32),
    /// A router, which serves the HTTP API.
    Router(String),
    /// A tool, or a program next to the cluster.
    Client(String),
}

impl Role {
    /// Parses a role as in certificates: `node-3`, `router-a`, `client-audit`.
    #[must_use]
    pub fn parse(label: &str) -> Option<Self> {
        let (kind, name) = label.split_once('-').filter(|(_, name)| !name.is_empty())?;
        match kind {
            // Each id has only one notation: `03` is not 3.
            "node" => name
                .parse()
                .ok()
                .filter(|id: &u32| *id > 0 && id.to_string() == name)
                .map(Self::Node),
            "router" => Some(Self::Router(name.to_owned())),
            "client" => Some(Self::Client(name.to_owned())),
            _ => None,
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(id) => write!(f, "node-{id}"),
            Self::Router(name) => write!(f, "router-{name}"),
            Self::Client(name) => write!(f, "client-{name}"),
        }
    }
}

/// The identity of a process.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Identity {
    /// The cluster's name in lower case, because DNS names ignore case.
    pub cluster: String,
    /// The role of the process.
    pub role: Role,
}

/// Why a certificate contains no identity.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum IdentityError {
    /// The bytes are not a certificate.
    #[error("it cannot be read as an X.509 certificate: {0}")]
    Unreadable(String),
    /// The certificate was issued for something else.
    #[error("none of its DNS names ends with .rotunda; create a certificate with `rotunda certs add`")]
    MissingName,
    /// The certificate names two processes.
    #[error("it names two processes, {0} and {1}, but a certificate is for one only")]
    SeveralNames(String, String),
    /// The name does not consist of a role and a cluster.
    #[error(
        "{0:?} is not the name of a process; expected node-ID.CLUSTER.rotunda, router-NAME.CLUSTER.rotunda or client-NAME.CLUSTER.rotunda"
    )]
    MalformedName(String),
}

impl Identity {
    /// The identity of the process with this role in `cluster`.
    #[must_use]
    pub fn new(cluster: &str, role: Role) -> Self {
        Self {
            cluster: cluster.to_ascii_lowercase(),
            role,
        }
    }

    /// Whether the process belongs to the cluster with this name. Upper and lower case are the same.
    #[must_use]
    pub fn is_of(&self, cluster: &str) -> bool {
        self.cluster.eq_ignore_ascii_case(cluster)
    }

    /// Parses a DNS name.
    ///
    /// # Errors
    /// If it is not the name of a process.
    pub fn parse(name: &str) -> Result<Self, IdentityError> {
        let unknown = || IdentityError::MalformedName(name.to_owned());
        let lower = name.to_ascii_lowercase();
        let before = lower.strip_suffix(SUFFIX).ok_or_else(unknown)?;
        let (label, cluster) = before.split_once('.').ok_or_else(unknown)?;
        let role = Role::parse(label).ok_or_else(unknown)?;
        if !is_label(label) || !is_label(cluster) {
            return Err(unknown());
        }
        Ok(Self {
            cluster: cluster.to_owned(),
            role,
        })
    }

    /// Reads the identity from a certificate in DER.
    ///
    /// # Errors
    /// If the certificate names no process, or more than one.
    pub fn from_certificate(der: &[u8]) -> Result<Self, IdentityError> {
        let certificate = CertificateDer::from(der);
        let certificate =
            EndEntityCert::try_from(&certificate).map_err(|error| IdentityError::Unreadable(error.to_string()))?;
        let mut found: Option<&str> = None;
        for name in certificate.valid_dns_names() {
            if !name.to_ascii_lowercase().ends_with(SUFFIX) {
                continue;
            }
            if let Some(first) = found {
                return Err(IdentityError::SeveralNames(first.to_owned(), name.to_owned()));
            }
            found = Some(name);
        }
        Self::parse(found.ok_or(IdentityError::MissingName)?)
    }
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}{SUFFIX}", self.role, self.cluster)
    }
}

/// Whether the text is a valid label of a DNS name, and so can be the name of a cluster or a router.
#[must_use]
pub fn is_label(text: &str) -> bool {
    !text.is_empty()
        && text.len() <= MAX_LABEL_BYTES
        && !text.starts_with('-')
        && !text.ends_with('-')
        && text
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_identity_survives_parsing_and_printing() {
        for name in [
            "node-3.meridian.rotunda",
            "router-a.meridian.rotunda",
            "client-night-audit.big_house.rotunda",
        ] {
            assert_eq!(
                Identity::parse(name).map(|identity| identity.to_string()),
                Ok(name.to_owned())
            );
        }
        let node = Identity::new("Meridian", Role::Node(3));
        assert_eq!(Identity::parse("NODE-3.MERIDIAN.ROTUNDA"), Ok(node.clone()));
        assert!(node.is_of("Meridian") && !node.is_of("meridian-2"));
    }

    #[test]
    fn an_ambiguous_name_is_refused() {
        for name in [
            "node-03.meridian.rotunda",
            "node-0.meridian.rotunda",
            "node-3.rotunda",
            "node-.meridian.rotunda",
            "node-3.a.b.rotunda",
            "node-3.meridian.rotunda.example.org",
            "3.meridian.rotunda",
            "*.meridian.rotunda",
            "node-4294967296.meridian.rotunda",
        ] {
            assert!(Identity::parse(name).is_err(), "{name}");
        }
    }
}
