//! The certificate authorities (CAs) that receivers are verified with, and the reasons for failed handshakes.

use std::io;
use std::path::Path;
use std::sync::Arc;

use rotunda_tls::files::TlsFileError;
use rustls::{CertificateError, ClientConfig, RootCertStore};
use tokio_rustls::TlsConnector;

/// The trusted CAs.
#[derive(Clone)]
pub struct Trust {
    pub(crate) connector: TlsConnector,
    is_empty: bool,
}

impl Trust {
    /// Loads the CAs of the operating system, and in addition those in `ca_file`.
    ///
    /// # Errors
    /// If `ca_file` cannot be read, or contains no usable certificate.
    pub fn load(ca_file: Option<&Path>) -> Result<Self, TlsFileError> {
        let problem = |problem: String| TlsFileError {
            setting: "webhook_ca_file",
            path: ca_file.map(Path::to_owned).unwrap_or_default(),
            problem,
        };
        let mut roots = RootCertStore::empty();
        // One unreadable file among the system's hundred must not stop all webhooks.
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        if let Some(file) = ca_file {
            let authorities = rotunda_tls::https_client::read_authorities(file);
            for der in authorities.map_err(|error| problem(error.problem))? {
                let added = roots.add(der.into());
                added.map_err(|error| problem(format!("contains a certificate that cannot be used: {error}")))?;
            }
        }
        let is_empty = roots.is_empty();
        let mut config = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
            .with_safe_default_protocol_versions()
            .map_err(|error| problem(format!("cannot be used: {error}")))?
            .with_root_certificates(roots)
            .with_no_client_auth();
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        Ok(Self {
            connector: TlsConnector::from(Arc::new(config)),
            is_empty,
        })
    }

    /// Whether there is no CA at all, so that every handshake will fail.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.is_empty
    }
}

/// Why a handshake failed. rustls's own texts would quote the names in the certificate, which may be internal ones.
pub(crate) fn reason(error: &io::Error) -> &'static str {
    use CertificateError as Certificate;
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(rustls::Error::InvalidCertificate(why)) => match why {
            Certificate::UnknownIssuer => {
                "the certificate is signed by an unknown authority, or an intermediate certificate is missing"
            }
            Certificate::NotValidForName | Certificate::NotValidForNameContext { .. } => {
                "the certificate is not valid for the URL's host"
            }
            Certificate::Expired | Certificate::ExpiredContext { .. } => "the certificate has expired",
            Certificate::NotValidYet | Certificate::NotValidYetContext { .. } => "the certificate is not valid yet",
            _ => "the certificate is invalid",
        },
        Some(rustls::Error::InvalidMessage(_)) => "the receiver does not use TLS on this port",
        Some(_) => "the receiver must accept TLS 1.2 or 1.3 and HTTP/1.1, without a client certificate",
        None => "the receiver closed the connection",
    }
}
