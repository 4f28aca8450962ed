//! The certificate authority (CA) of a cluster, stored in a folder that `rotunda certs` manages. The folder has a
//! subfolder for each process, which is copied as it is to that process's machine. The subfolder `authority/` stays
//! where it was created: its key can create a certificate for any process.
//!
//! ```text
//! DIR/authority/cert.pem key.pem    the CA that signs now
//! DIR/authority/ca.pem              the CAs that processes trust: this one, and an old one that it replaces
//! DIR/node-3/ca.pem cert.pem key.pem
//! DIR/router-a/ ...  DIR/client-audit/ ...
//! DIR/door-a/ ...                   for a router's public HTTPS listener
//! ```
//!
//! Replacing the CA takes three steps. Before each step, the files of the previous one must have reached every process.
//! 1. [`Authority::begin_replacement`]: all processes trust both the old and the new CA.
//! 2. [`Authority::renew`]: all processes get certificates of the new CA.
//! 3. [`Authority::finish_replacement`]: all processes trust the new CA only.

mod folder;
mod issue;

use std::fmt;
use std::path::{Path, PathBuf};

use jiff::Timestamp;

use crate::files::{Certificate, NamedFile};
use crate::identity::{Role, is_label};
use folder::CaFolder;
use issue::{Issued, Purpose};

/// Default lifetime of a process's certificate. Renewal needs no restart, so it may be frequent.
pub const LEAF_DAYS: u32 = 365;

/// Lifetime of a CA.
pub const AUTHORITY_DAYS: u32 = 3_650;

/// Maximum lifetime of a certificate: a century.
pub const MAX_DAYS: u32 = 36_500;

/// Why a certificate could not be created or read.
#[derive(Debug, thiserror::Error)]
#[error("{problem}")]
pub struct AuthorityError {
    /// What is wrong.
    pub problem: String,
    /// What to do.
    pub next: String,
}

fn refuse<T>(problem: impl Into<String>, next: impl Into<String>) -> Result<T, AuthorityError> {
    Err(AuthorityError {
        problem: problem.into(),
        next: next.into(),
    })
}

/// The owner of a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Holder {
    /// A process of the cluster, for connections inside the cluster.
    Process(Role),
    /// A router's public HTTPS listener, under public names. Its folder is `door-NAME`.
    Https(String),
}

impl Holder {
    /// Parses the name of a folder, such as `node-3` or `door-a`.
    #[must_use]
    pub fn parse(folder: &str) -> Option<Self> {
        match folder.strip_prefix("door-") {
            Some(name) => is_label(name).then(|| Self::Https(name.to_owned())),
            None => Role::parse(folder).filter(|_| is_label(folder)).map(Self::Process),
        }
    }
}

impl fmt::Display for Holder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Process(role) => write!(f, "{role}"),
            Self::Https(name) => write!(f, "door-{name}"),
        }
    }
}

/// A certificate in the CA's folder.
#[derive(Clone, Debug)]
pub struct CertificateInfo {
    /// `authority`, or the name of the owner's folder.
    pub name: String,
    /// All DNS names and IP addresses in the certificate.
    pub names: Vec<String>,
    /// Start of its validity.
    pub not_before: Timestamp,
    /// End of its validity.
    pub not_after: Timestamp,
    /// Whether the present CA has signed it. For a CA: whether it is the present one.
    pub is_current: bool,
}

/// The CA of a cluster. See the module.
pub struct Authority {
    folder: CaFolder,
    cluster: String,
    signing: Issued,
}

impl Authority {
    /// Creates a CA for the cluster in the folder `path`.
    ///
    /// # Errors
    /// If the folder already has a CA, the cluster's name is invalid, or the folder is not writable.
    pub fn create(path: &Path, cluster: &str) -> Result<Self, AuthorityError> {
        let cluster = cluster_name(cluster)?;
        let folder = CaFolder::at(path);
        if folder.has_authority() {
            return refuse(
                format!("{} already has a certificate authority", path.display()),
                format!(
                    "rotunda certs add node ID --dir {0} to use it, rotunda certs rotate --ca --dir {0} to replace it",
                    path.display()
                ),
            );
        }
        let signing = issue::authority(&cluster, AUTHORITY_DAYS)?;
        folder.write_authority(&signing, std::slice::from_ref(&signing.pem))?;
        Ok(Self {
            folder,
            cluster,
            signing,
        })
    }

    /// Opens the CA in the folder `path`.
    ///
    /// # Errors
    /// If the folder has no usable CA.
    pub fn open(path: &Path) -> Result<Self, AuthorityError> {
        let folder = CaFolder::at(path);
        if !folder.has_authority() {
            return refuse(
                format!("{} has no certificate authority", path.display()),
                format!("rotunda certs init {} --cluster NAME", path.display()),
            );
        }
        let signing = folder.authority()?;
        let cluster = issue::cluster_of(&signing)?;
        Ok(Self {
            folder,
            cluster,
            signing,
        })
    }

    /// Name of the cluster.
    #[must_use]
    pub fn cluster(&self) -> &str {
        &self.cluster
    }

    /// The folder with the files of this owner.
    #[must_use]
    pub fn folder_of(&self, holder: &Holder) -> PathBuf {
        self.folder.of(&holder.to_string())
    }

    /// Whether this owner has a certificate. A folder without one does not count: it may be a volume mounted there to
    /// be filled.
    #[must_use]
    pub fn has(&self, holder: &Holder) -> bool {
        self.folder.has(&holder.to_string())
    }

    /// Creates a certificate for `holder`, valid also for these additional DNS names and IP addresses.
    ///
    /// # Errors
    /// If the owner already has a certificate, a name is invalid, or the folder is not writable.
    pub fn add(&self, holder: &Holder, names: &[String], days: u32) -> Result<PathBuf, AuthorityError> {
        let folder = self.folder_of(holder);
        if Holder::parse(&holder.to_string()).as_ref() != Some(holder) {
            return refuse(
                format!("`{holder}` is not a valid name for a certificate"),
                "use letters, digits and '-', at most 50 characters",
            );
        }
        if self.has(holder) {
            return refuse(
                format!("{holder} already has a certificate in {}", folder.display()),
                "copy that folder to its machine, or renew all certificates with rotunda certs rotate; for another cluster create another folder: rotunda \
                 certs init",
            );
        }
        if matches!(holder, Holder::Https(_)) && names.is_empty() {
            return refuse(
                "an HTTPS certificate needs the public DNS name of the router",
                "add --dns tickets.example.org",
            );
        }
        self.issue(holder, names, days)?;
        Ok(folder)
    }

    /// Replaces all certificates. Each keeps its names and lifetime, and gets a new key. Returns the names of their
    /// owners.
    ///
    /// # Errors
    /// If a file cannot be read or written.
    pub fn renew(&self) -> Result<Vec<String>, AuthorityError> {
        let mut renewed = Vec::new();
        for (holder, certificate) in self.holder_certificates()? {
            let names = certificate.contents.names.clone();
            let own = self.identity_name(&holder);
            let names: Vec<String> = names.into_iter().filter(|name| Some(name) != own.as_ref()).collect();
            let seconds = certificate.contents.not_after.as_second() - certificate.contents.not_before.as_second();
            let days = u32::try_from(seconds / issue::DAY_SECONDS).unwrap_or(LEAF_DAYS);
            // The lifetime includes a day that was added for machines whose clocks are slow.
            self.issue(&holder, &names, days.saturating_sub(issue::BACKDATED_DAYS).max(1))?;
            renewed.push(holder.to_string());
        }
        Ok(renewed)
    }

    /// First step of replacing the CA: creates a new CA, which signs all certificates from then on. The `ca.pem` of
    /// every process now contains both CAs. The key of the old CA is overwritten.
    ///
    /// # Errors
    /// If a file cannot be read or written.
    pub fn begin_replacement(&mut self) -> Result<(), AuthorityError> {
        let signing = issue::authority(&self.cluster, AUTHORITY_DAYS)?;
        let mut trusted = vec![signing.pem.clone()];
        trusted.push(self.folder.trusted()?);
        self.folder.write_authority(&signing, &trusted)?;
        self.signing = signing;
        self.distribute_trusted()
    }

    /// Last step of replacing the CA: the `ca.pem` of every process now contains the present CA only.
    ///
    /// # Errors
    /// If there is still a certificate that an earlier CA signed.
    pub fn finish_replacement(&self) -> Result<(), AuthorityError> {
        let remaining: Vec<String> = self
            .list()?
            .into_iter()
            .filter(|entry| !entry.is_current && entry.name != "authority")
            .map(|entry| entry.name)
            .collect();
        if !remaining.is_empty() {
            return refuse(
                format!(
                    "these certificates are still signed by the old certificate authority: {}",
                    remaining.join(", ")
                ),
                "run rotunda certs rotate first, and copy the folders to their machines",
            );
        }
        self.folder
            .write_authority(&self.signing, std::slice::from_ref(&self.signing.pem))?;
        self.distribute_trusted()
    }

    /// Lists all certificates in the folder, the trusted CAs first.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn list(&self) -> Result<Vec<CertificateInfo>, AuthorityError> {
        let signing = self.signing.certificate()?;
        let mut entries = Vec::new();
        for certificate in self.folder.trusted_certificates()? {
            entries.push(CertificateInfo {
                name: "authority".to_owned(),
                names: Vec::new(),
                not_before: certificate.contents.not_before,
                not_after: certificate.contents.not_after,
                is_current: certificate.der == signing.der,
            });
        }
        for (holder, certificate) in self.holder_certificates()? {
            entries.push(CertificateInfo {
                name: holder.to_string(),
                names: certificate.contents.names.clone(),
                not_before: certificate.contents.not_before,
                not_after: certificate.contents.not_after,
                is_current: issue::is_signed_by(&certificate, &signing),
            });
        }
        Ok(entries)
    }

    fn identity_name(&self, holder: &Holder) -> Option<String> {
        match holder {
            Holder::Process(role) => Some(crate::identity::Identity::new(&self.cluster, role.clone()).to_string()),
            Holder::Https(_) => None,
        }
    }

    fn issue(&self, holder: &Holder, names: &[String], days: u32) -> Result<(), AuthorityError> {
        let purpose = match holder {
            Holder::Process(Role::Node(_)) => Purpose::ClientAndServer,
            Holder::Process(_) => Purpose::Client,
            Holder::Https(_) => Purpose::Server,
        };
        let all: Vec<String> = self
            .identity_name(holder)
            .into_iter()
            .chain(names.iter().cloned())
            .collect();
        let issued = issue::leaf(&self.signing, &holder.to_string(), &all, purpose, days)?;
        self.folder.write_holder(&holder.to_string(), &issued)
    }

    fn distribute_trusted(&self) -> Result<(), AuthorityError> {
        for (holder, _) in self.holder_certificates()? {
            self.folder.write_trusted(&holder.to_string())?;
        }
        Ok(())
    }

    /// The certificates of all owners, sorted by name.
    fn holder_certificates(&self) -> Result<Vec<(Holder, Certificate)>, AuthorityError> {
        let mut holder_certificates = Vec::new();
        for name in self.folder.holders()? {
            let Some(holder) = Holder::parse(&name) else { continue };
            let path = self.folder.of(&name).join("cert.pem");
            let file = NamedFile {
                setting: "cert",
                path: &path,
            };
            let certificates = file.certificates().map_err(|problem| AuthorityError {
                problem: problem.to_string(),
                next: format!(
                    "remove {} and create it again: rotunda certs add",
                    self.folder.of(&name).display()
                ),
            })?;
            holder_certificates.extend(certificates.into_iter().next().map(|first| (holder, first)));
        }
        Ok(holder_certificates)
    }
}

/// The cluster's name in lower case, as in certificates.
fn cluster_name(cluster: &str) -> Result<String, AuthorityError> {
    if !is_label(cluster) {
        return refuse(
            format!("{cluster:?} is not a valid cluster name for a certificate"),
            "use letters, digits, '-' and '_', at most 63 characters, and no '-' at the beginning or end",
        );
    }
    Ok(cluster.to_ascii_lowercase())
}

#[cfg(test)]
mod tests;
