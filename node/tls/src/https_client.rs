//! Support for tools that call a router's public HTTPS listener: the CAs to trust, and why the router's certificate was
//! refused. Their HTTP client performs the handshake.

use std::error::Error;
use std::io;
use std::path::Path;

use rustls::CertificateError;
use rustls::crypto::CryptoProvider;

use crate::files::{NamedFile, TlsFileError};

/// Sets the cryptography provider of the whole process. HTTP clients need one and panic without it. Calling this again
/// changes nothing.
pub fn install_crypto_provider() {
    if CryptoProvider::get_default().is_none() {
        // Fails only if another thread has just installed the same provider.
        let _ = rustls::crypto::ring::default_provider().install_default();
    }
}

/// Reads the CA certificates in a PEM file, as DER.
///
/// # Errors
/// If the file cannot be read or contains none.
pub fn read_authorities(file: &Path) -> Result<Vec<Vec<u8>>, TlsFileError> {
    let file = NamedFile {
        setting: "door_ca",
        path: file,
    };
    let certificates = file.certificates()?.into_iter();
    Ok(certificates.map(|certificate| certificate.der.to_vec()).collect())
}

/// Why a router's certificate was refused.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ServerCertificateError {
    /// The CA that signed it is not trusted. Either the user has to name that CA, or the address is wrong.
    #[error("it is signed by an unknown authority")]
    UnknownIssuer,
    /// The router must be called by another name.
    #[error("{0}")]
    WrongName(String),
    /// The router needs another certificate.
    #[error("{0}")]
    Unusable(String),
}

impl ServerCertificateError {
    /// Finds the certificate error among the causes of an HTTP client's error; `None` if there is none.
    #[must_use]
    pub fn find_in(error: &(dyn Error + 'static)) -> Option<Self> {
        let mut next = Some(error);
        while let Some(error) = next {
            if let Some(tls_error) = error.downcast_ref::<rustls::Error>() {
                return Self::of(tls_error);
            }
            // `io::Error::source` skips the wrapped error and returns that one's source, so get the wrapped error
            // itself.
            let wrapped = error.downcast_ref::<io::Error>().and_then(io::Error::get_ref);
            next = match wrapped {
                Some(inner) => Some(inner),
                None => error.source(),
            };
        }
        None
    }

    fn of(error: &rustls::Error) -> Option<Self> {
        let rustls::Error::InvalidCertificate(why) = error else {
            return None;
        };
        Some(match why {
            CertificateError::UnknownIssuer => Self::UnknownIssuer,
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                Self::WrongName(why.to_string())
            }
            _ => Self::Unusable(why.to_string()),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_error_is_found_at_any_depth() {
        let error_with = |why| io::Error::other(io::Error::other(rustls::Error::InvalidCertificate(why)));
        assert_eq!(
            ServerCertificateError::find_in(&error_with(CertificateError::UnknownIssuer)),
            Some(ServerCertificateError::UnknownIssuer)
        );
        assert!(matches!(
            ServerCertificateError::find_in(&error_with(CertificateError::Expired)),
            Some(ServerCertificateError::Unusable(_))
        ));
        assert_eq!(
            ServerCertificateError::find_in(&io::Error::other(rustls::Error::DecryptError)),
            None
        );
        assert_eq!(
            ServerCertificateError::find_in(&io::Error::from(io::ErrorKind::ConnectionRefused)),
            None
        );
    }
}
