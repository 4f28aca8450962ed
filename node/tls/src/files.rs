//! The certificate and key files of a process, and the checks before they are used. A key that others can read is
//! refused, and so is a key that does not belong to its certificate.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use clap::Args;
use jiff::Timestamp;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde::{Deserialize, Serialize};

use crate::der::Contents;
use crate::identity::Role;
use crate::mutual::MutualTls;
use crate::reload::TlsMaterial as _;

/// Why a certificate or key file cannot be used, and what to do about it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}: {problem}", path.display())]
pub struct TlsFileError {
    /// The setting that names the file: `ca`, `cert` or `key`.
    pub setting: &'static str,
    /// The file.
    pub path: PathBuf,
    /// What is wrong and what to do.
    pub problem: String,
}

/// A file, with the setting that names it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NamedFile<'a> {
    pub(crate) setting: &'static str,
    pub(crate) path: &'a Path,
}

impl NamedFile<'_> {
    pub(crate) fn problem(self, problem: impl Into<String>) -> TlsFileError {
        TlsFileError {
            setting: self.setting,
            path: self.path.to_owned(),
            problem: problem.into(),
        }
    }

    fn read(self) -> Result<Vec<u8>, TlsFileError> {
        std::fs::read(self.path)
            .map_err(|error| self.problem(format!("cannot be read: {error}. Check the path and its permissions")))
    }

    /// Reads the certificates in the file; there must be at least one.
    pub(crate) fn certificates(self) -> Result<Vec<Certificate>, TlsFileError> {
        let pem = self.read()?;
        let mut certificates = Vec::new();
        for der in CertificateDer::pem_slice_iter(&pem) {
            let der = der.map_err(|error| self.problem(format!("is not a PEM file: {error:?}")))?;
            certificates.push(Certificate::of(der).map_err(|problem| self.problem(problem))?);
        }
        if certificates.is_empty() {
            return Err(self.problem("contains no certificate; one begins with -----BEGIN CERTIFICATE-----"));
        }
        Ok(certificates)
    }

    /// Reads the private key in the file, which no other user may be able to read.
    pub(crate) fn key(self) -> Result<PrivateKeyDer<'static>, TlsFileError> {
        let pem = self.read()?;
        let attributes = std::fs::metadata(self.path)
            .map_err(|error| self.problem(format!("cannot read its permissions: {error}")))?;
        // Same rule as PostgreSQL: a group may read a file that belongs to root, which is how containers receive
        // secrets.
        let allowed = if attributes.uid() == 0 { 0o640 } else { 0o600 };
        let mode = attributes.mode() & 0o777;
        if mode & !allowed & 0o077 != 0 {
            return Err(self.problem(format!(
                "other users on this machine can read the key (mode {mode:04o}): chmod 600 {}",
                self.path.display()
            )));
        }
        PrivateKeyDer::from_pem_slice(&pem)
            .map_err(|_| self.problem("contains no private key; one begins with -----BEGIN PRIVATE KEY-----"))
    }
}

/// A certificate and its parsed contents.
#[derive(Clone, Debug)]
pub(crate) struct Certificate {
    pub(crate) der: CertificateDer<'static>,
    pub(crate) contents: Contents,
}

impl Certificate {
    pub(crate) fn of(der: CertificateDer<'_>) -> Result<Self, String> {
        let contents = Contents::read(&der).ok_or_else(|| "contains an invalid certificate".to_owned())?;
        Ok(Self {
            contents,
            der: der.into_owned(),
        })
    }

    /// Checks that the certificate is valid now.
    pub(crate) fn check_validity(&self, now: Timestamp) -> Result<(), String> {
        if now > self.contents.not_after {
            return Err(format!(
                "expired on {}; `rotunda certs rotate` renews it",
                self.contents.not_after
            ));
        }
        if now < self.contents.not_before {
            return Err(format!(
                "is not valid before {}; check this machine's clock",
                self.contents.not_before
            ));
        }
        Ok(())
    }
}

/// The settings `[tls]` of a node, router or relay: all three files, or none.
#[derive(Args, Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct TlsSettings {
    /// File with the certificates of the authorities to trust, in PEM: the cluster's own, or two while it is being
    /// replaced [default: no TLS].
    #[arg(id = "tls_ca", long = "tls-ca", env = "ROTUNDA_TLS_CA", value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
    /// File with this process's certificate, in PEM. `rotunda certs add` creates it.
    #[arg(id = "tls_cert", long = "tls-cert", env = "ROTUNDA_TLS_CERT", value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cert: Option<PathBuf>,
    /// File with the certificate's private key, in PEM. No other user may be able to read it.
    #[arg(id = "tls_key", long = "tls-key", env = "ROTUNDA_TLS_KEY", value_name = "FILE")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<PathBuf>,
}

/// A missing setting: only some of the three files are given.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("missing: set ca, cert and key, or none of them")]
pub struct MissingSetting {
    /// The setting that is missing.
    pub setting: &'static str,
}

impl TlsSettings {
    /// A hint to append if the certificate belongs to another process: it may come from environment variables that were
    /// exported for `rotunda backup` or other commands.
    #[must_use]
    pub fn environment_hint(&self) -> &'static str {
        let exported = std::env::var_os("ROTUNDA_TLS_CERT").map(PathBuf::from);
        if exported.is_some() && exported == self.cert {
            return ". The environment variable ROTUNDA_TLS_CERT names it. If it was set for other commands, run `unset ROTUNDA_TLS_CA ROTUNDA_TLS_CERT ROTUNDA_TLS_KEY` first";
        }
        ""
    }

    /// Checks the files of a `process` that needs a router's certificate, such as `a relay`. Returns whether TLS is on.
    ///
    /// # Errors
    /// The key of the wrong setting, such as `tls.cert`, and a message that says how to correct it.
    pub fn check_for_router(&self, process: &str) -> Result<bool, (String, String)> {
        let files = match self.files() {
            Ok(None) => return Ok(false),
            Ok(Some(files)) => files,
            Err(incomplete) => return Err(("tls".to_owned(), format!("tls.{}: {incomplete}", incomplete.setting))),
        };
        let mutual = MutualTls::read(&files).map_err(|problem| {
            let key = format!("tls.{}", problem.setting);
            let problem = format!("{key}: {problem}");
            (key, problem)
        })?;
        let identity = mutual.identity();
        if matches!(identity.role, Role::Router(_)) {
            return Ok(true);
        }
        let problem = format!(
            "tls.cert: {} is the certificate of {identity}, but {process} needs one that `rotunda certs add router \
             NAME` makes{}",
            files.cert.display(),
            self.environment_hint()
        );
        Err(("tls.cert".to_owned(), problem))
    }

    /// The files, or `None` if TLS is off.
    ///
    /// # Errors
    /// If only some of the files are given.
    pub fn files(&self) -> Result<Option<Files>, MissingSetting> {
        let missing = |setting| Err(MissingSetting { setting });
        match (&self.ca, &self.cert, &self.key) {
            (None, None, None) => Ok(None),
            (Some(ca), Some(cert), Some(key)) => Ok(Some(Files {
                ca: ca.clone(),
                cert: cert.clone(),
                key: key.clone(),
            })),
            (None, _, _) => missing("ca"),
            (_, None, _) => missing("cert"),
            (_, _, None) => missing("key"),
        }
    }
}

/// The certificate files of a process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Files {
    /// See [`TlsSettings`].
    pub ca: PathBuf,
    /// See [`TlsSettings`].
    pub cert: PathBuf,
    /// See [`TlsSettings`].
    pub key: PathBuf,
}

impl Files {
    /// The files in a folder that `rotunda certs` has created.
    #[must_use]
    pub fn within(folder: &Path) -> Self {
        Self {
            ca: folder.join("ca.pem"),
            cert: folder.join("cert.pem"),
            key: folder.join("key.pem"),
        }
    }

    pub(crate) fn ca(&self) -> NamedFile<'_> {
        NamedFile {
            setting: "ca",
            path: &self.ca,
        }
    }

    pub(crate) fn cert(&self) -> NamedFile<'_> {
        NamedFile {
            setting: "cert",
            path: &self.cert,
        }
    }

    pub(crate) fn key(&self) -> NamedFile<'_> {
        NamedFile {
            setting: "key",
            path: &self.key,
        }
    }
}
