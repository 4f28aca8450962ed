//! TLS for the public HTTPS listener of a router: TLS 1.3 or 1.2, with HTTP/2 or HTTP/1.1 as the client prefers.
//! Clients show no certificate. TLS 1.2 is for gate scanners and phones with Android 9 or older; rustls supports it
//! only with forward secrecy.

use std::path::PathBuf;
use std::sync::Arc;

use jiff::Timestamp;
use rustls::ServerConfig;
use rustls::crypto::ring::Ticketer;
use rustls::sign::SingleCertAndKey;
use rustls::version::{TLS12, TLS13};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::{TlsAcceptor, server};

use crate::files::{NamedFile, TlsFileError};
use crate::mutual::{HandshakeError, load_key_pair, own_certificate};
use crate::provider;
use crate::reload::{Reloading, TlsMaterial};

/// The certificate files of the listener.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpsFiles {
    /// The certificate, followed by its intermediate certificates.
    pub cert: PathBuf,
    /// The private key.
    pub key: PathBuf,
}

/// The certificate of the listener, loaded and checked.
pub struct HttpsAcceptor {
    acceptor: TlsAcceptor,
    expiry: Timestamp,
}

/// The listener's certificate, which is reloaded when its files change.
pub type HttpsCertificate = Reloading<HttpsAcceptor>;

/// The HTTP version that client and listener have agreed on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HttpVersion {
    /// HTTP/1.1: one request after the other.
    Http1,
    /// HTTP/2: many concurrent requests.
    Http2,
}

impl HttpsAcceptor {
    /// Performs the handshake. There is no timeout here, because the caller has a timeout for everything before the
    /// first request.
    ///
    /// # Errors
    /// If the client supports neither TLS 1.2 nor 1.3, or no HTTP version that we do.
    pub async fn accept<S>(&self, stream: S) -> Result<(server::TlsStream<S>, HttpVersion), HandshakeError>
    where
        S: AsyncRead + AsyncWrite + Unpin,
    {
        let stream = self.acceptor.accept(stream).await.map_err(HandshakeError::of)?;
        let http_version = match stream.get_ref().1.alpn_protocol() {
            Some(b"h2") => HttpVersion::Http2,
            _ => HttpVersion::Http1,
        };
        Ok((stream, http_version))
    }
}

impl TlsMaterial for HttpsAcceptor {
    type Files = HttpsFiles;

    fn paths(files: &HttpsFiles) -> Vec<PathBuf> {
        vec![files.cert.clone(), files.key.clone()]
    }

    fn read(files: &HttpsFiles) -> Result<Self, TlsFileError> {
        let cert = NamedFile {
            setting: "cert",
            path: &files.cert,
        };
        let key = NamedFile {
            setting: "key",
            path: &files.key,
        };
        let certificates = cert.certificates()?;
        let expiry = own_certificate(cert, &certificates, Timestamp::now())?
            .contents
            .not_after;
        let key_pair = load_key_pair(cert, key, certificates)?;
        let unusable = |error: rustls::Error| key.problem(format!("cannot be used: {error}"));
        let mut server = ServerConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&TLS13, &TLS12])
            .map_err(unusable)?
            .with_no_client_auth()
            .with_cert_resolver(Arc::new(SingleCertAndKey::from(key_pair)));
        server.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        // Session tickets are stored by the clients, so thousands of returning visitors take no memory here.
        server.ticketer = Ticketer::new().map_err(unusable)?;
        server.send_tls13_tickets = 1;
        Ok(Self {
            acceptor: TlsAcceptor::from(Arc::new(server)),
            expiry,
        })
    }

    fn expiries(&self) -> Vec<(&'static str, Timestamp)> {
        // `door` is the released label of this certificate in the metric.
        vec![("door", self.expiry)]
    }
}
