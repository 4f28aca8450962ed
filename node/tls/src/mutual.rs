//! Connections inside the cluster, with mutual TLS: both sides must present a certificate. Certificates are checked
//! only when a connection is opened, so an expired or renewed certificate does not affect open connections.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;
use rustls::pki_types::ServerName;
use rustls::server::WebPkiClientVerifier;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::TLS13;
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::{TlsAcceptor, TlsConnector, client, server};

use crate::files::{Certificate, Files, NamedFile, TlsFileError};
use crate::identity::{Identity, Role};
use crate::provider;
use crate::reload::{Reloading, TlsMaterial};
use crate::verifiers::{ClientVerifier, ServerVerifier};

/// Timeout for the handshake of an incoming connection. For an outgoing one, the code that opens it sets a timeout.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

/// The only application protocol inside the cluster: HTTP/2.
const ALPN: &[u8] = b"h2";

/// The certificate and the trusted CAs of a process, loaded and checked, for incoming and outgoing connections.
pub struct MutualTls {
    identity: Identity,
    acceptor: TlsAcceptor,
    connector: TlsConnector,
    own_expiry: Timestamp,
    authority_expiry: Timestamp,
}

/// The certificate of a process, which is reloaded when its files change.
pub type Trust = Reloading<MutualTls>;

/// Why a handshake failed.
#[derive(Debug, thiserror::Error)]
pub enum HandshakeError {
    /// One side refused the other's certificate, or the other side does not support TLS 1.3.
    #[error("{0}")]
    Refused(String),
    /// The connection broke.
    #[error("the connection broke during the handshake: {0}")]
    Io(io::Error),
    /// The caller sent nothing in time.
    #[error("the caller was silent for {HANDSHAKE_TIMEOUT:?}")]
    Timeout,
}

impl HandshakeError {
    pub(crate) fn of(error: io::Error) -> Self {
        let tls_error = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>());
        match tls_error {
            // An error of our own verifiers: use its message.
            Some(rustls::Error::InvalidCertificate(rustls::CertificateError::Other(ours))) => {
                Self::Refused(ours.0.to_string())
            }
            Some(rustls::Error::PeerIncompatible(why)) => {
                Self::Refused(format!("the other side does not support TLS 1.3: {why:?}"))
            }
            Some(error) => Self::Refused(error.to_string()),
            None => Self::Io(error),
        }
    }
}

impl MutualTls {
    /// The identity of this process.
    #[must_use]
    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// Accepts a connection from a process of this cluster, and returns its identity.
    ///
    /// # Errors
    /// If the caller presents no valid certificate in time.
    pub async fn accept<S>(&self, stream: S) -> Result<(server::TlsStream<S>, Identity), HandshakeError>
    where
        S: AsyncRead + AsyncWrite + Unpin,
    {
        let accepted = tokio::time::timeout(HANDSHAKE_TIMEOUT, self.acceptor.accept(stream));
        let stream = accepted
            .await
            .map_err(|_| HandshakeError::Timeout)?
            .map_err(HandshakeError::of)?;
        // The verifier has already checked the certificate during the handshake.
        let certificate = stream.get_ref().1.peer_certificates().and_then(<[_]>::first);
        let certificate =
            certificate.ok_or_else(|| HandshakeError::Refused("the caller showed no certificate".to_owned()))?;
        let identity =
            Identity::from_certificate(certificate).map_err(|error| HandshakeError::Refused(error.to_string()))?;
        Ok((stream, identity))
    }

    /// Performs the handshake with node `node` on `stream`, a connection to `host`. If `node` is `None`, any node of
    /// the cluster may answer.
    ///
    /// # Errors
    /// If another process answers, or one that does not support TLS 1.3.
    pub async fn connect<S>(
        &self,
        stream: S,
        node: Option<u32>,
        host: &str,
    ) -> Result<client::TlsStream<S>, HandshakeError>
    where
        S: AsyncRead + AsyncWrite + Unpin,
    {
        let name = match node {
            Some(id) => Identity::new(&self.identity.cluster, Role::Node(id)).to_string(),
            None => host.trim_start_matches('[').trim_end_matches(']').to_owned(),
        };
        let name = ServerName::try_from(name)
            .map_err(|_| HandshakeError::Refused(format!("{host:?} is neither a name nor an address")))?;
        self.connector.connect(name, stream).await.map_err(HandshakeError::of)
    }
}

impl TlsMaterial for MutualTls {
    type Files = Files;

    fn paths(files: &Files) -> Vec<std::path::PathBuf> {
        vec![files.ca.clone(), files.cert.clone(), files.key.clone()]
    }

    fn read(files: &Files) -> Result<Self, TlsFileError> {
        let now = Timestamp::now();
        let provider = provider();
        let (roots, authority_expiry) = authorities(files.ca(), now)?;
        let certificates = files.cert().certificates()?;
        let own = own_certificate(files.cert(), &certificates, now)?;
        let identity = Identity::from_certificate(&own.der).map_err(|error| {
            files
                .cert()
                .problem(format!("is not a certificate for a process of a cluster: {error}"))
        })?;
        let own_expiry = own.contents.not_after;
        let key = load_key_pair(files.cert(), files.key(), certificates)?;
        let roots = Arc::new(roots);
        let chain = WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), Arc::clone(&provider))
            .build()
            .map_err(|error| {
                files
                    .ca()
                    .problem(format!("cannot be used to verify certificates: {error}"))
            })?;
        let client_verifier = ClientVerifier {
            ours: identity.clone(),
            chain,
        };
        // Verify our own certificate as other processes will, to find errors now and not at the first connection.
        rustls::server::danger::ClientCertVerifier::verify_client_cert(
            &client_verifier,
            key.end_entity_cert()
                .map_err(|error| files.cert().problem(error.to_string()))?,
            key.cert.get(1..).unwrap_or_default(),
            rustls::pki_types::UnixTime::now(),
        )
        .map_err(|error| {
            files.cert().problem(format!(
                "is not signed by an authority in {}: {error}",
                files.ca.display()
            ))
        })?;
        let key = Arc::new(SingleCertAndKey::from(key));
        let unusable = |error: rustls::Error| files.key().problem(error.to_string());
        let mut server = ServerConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&[&TLS13])
            .map_err(unusable)?
            .with_client_cert_verifier(Arc::new(client_verifier))
            .with_cert_resolver(key.clone());
        server.alpn_protocols = vec![ALPN.to_vec()];
        let server_verifier = ServerVerifier {
            ours: identity.clone(),
            roots,
            provider: Arc::clone(&provider),
        };
        let mut client = ClientConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])
            .map_err(unusable)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(server_verifier))
            .with_client_cert_resolver(key);
        client.alpn_protocols = vec![ALPN.to_vec()];
        Ok(Self {
            identity,
            acceptor: TlsAcceptor::from(Arc::new(server)),
            connector: TlsConnector::from(Arc::new(client)),
            own_expiry,
            authority_expiry,
        })
    }

    fn expiries(&self) -> Vec<(&'static str, Timestamp)> {
        vec![("own", self.own_expiry), ("authority", self.authority_expiry)]
    }
}

/// The CAs to trust, and the earliest expiry among them. CAs that are not valid now are ignored: while a CA is being
/// replaced, the old one may expire.
fn authorities(file: NamedFile<'_>, now: Timestamp) -> Result<(RootCertStore, Timestamp), TlsFileError> {
    let mut roots = RootCertStore::empty();
    let mut earliest_expiry: Option<Timestamp> = None;
    let mut validity_error = None;
    for certificate in file.certificates()? {
        if !certificate.contents.is_authority {
            return Err(file.problem("contains a certificate that is not an authority's; are ca and cert exchanged?"));
        }
        if let Err(why) = certificate.check_validity(now) {
            validity_error = Some(why);
            continue;
        }
        earliest_expiry = Some(
            earliest_expiry.map_or(certificate.contents.not_after, |earliest_expiry| {
                earliest_expiry.min(certificate.contents.not_after)
            }),
        );
        roots.add(certificate.der).map_err(|error| {
            file.problem(format!(
                "contains an authority's certificate that cannot be used: {error}"
            ))
        })?;
    }
    match (earliest_expiry, validity_error) {
        (Some(earliest_expiry), _) => Ok((roots, earliest_expiry)),
        (None, validity_error) => {
            Err(file.problem(validity_error.unwrap_or_else(|| "contains no authority's certificate".to_owned())))
        }
    }
}

/// The process's own certificate, which is the first in its file.
pub(crate) fn own_certificate<'a>(
    file: NamedFile<'_>,
    certificates: &'a [Certificate],
    now: Timestamp,
) -> Result<&'a Certificate, TlsFileError> {
    let own = certificates
        .first()
        .ok_or_else(|| file.problem("contains no certificate"))?;
    if own.contents.is_authority {
        return Err(file.problem("contains an authority's certificate; are ca and cert exchanged?"));
    }
    own.check_validity(now).map_err(|why| file.problem(why))?;
    Ok(own)
}

/// Loads the certificate chain with its private key.
pub(crate) fn load_key_pair(
    cert: NamedFile<'_>,
    key: NamedFile<'_>,
    certificates: Vec<Certificate>,
) -> Result<CertifiedKey, TlsFileError> {
    let chain = certificates.into_iter().map(|certificate| certificate.der).collect();
    CertifiedKey::from_der(chain, key.key()?, &provider()).map_err(|error| match error {
        rustls::Error::InconsistentKeys(_) => key.problem(format!(
            "is not the key of {}; copy both from the same folder",
            cert.path.display()
        )),
        error => key.problem(format!("cannot be used: {error}")),
    })
}

#[cfg(test)]
mod tests;
