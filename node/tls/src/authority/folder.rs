//! The CA's folder. Each file is written under a temporary name, synced, and then renamed, so a server always finds a
//! complete file, either the old or the new one. A key file is created with permissions that exclude other users.

use std::fs::{self, DirBuilder, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use super::AuthorityError;
use super::issue::Issued;
use crate::files::{Certificate, NamedFile};

/// Permissions of key files.
const SECRET: u32 = 0o600;

/// Permissions of certificate files.
const PUBLIC: u32 = 0o644;

/// See the module.
pub(super) struct CaFolder(PathBuf);

fn cannot(what: &str, path: &Path, error: &io::Error) -> AuthorityError {
    AuthorityError {
        problem: format!("cannot {what} {}: {error}", path.display()),
        next: "check the path and its permissions".to_owned(),
    }
}

impl CaFolder {
    pub(super) fn at(folder: &Path) -> Self {
        Self(folder.to_owned())
    }

    pub(super) fn of(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    /// Whether the owner's files are complete: the certificate is written last.
    pub(super) fn has(&self, name: &str) -> bool {
        self.of(name).join("cert.pem").exists()
    }

    fn authority_folder(&self) -> PathBuf {
        self.of("authority")
    }

    pub(super) fn has_authority(&self) -> bool {
        self.authority_folder().join("cert.pem").exists()
    }

    pub(super) fn authority(&self) -> Result<Issued, AuthorityError> {
        Ok(Issued {
            pem: read(&self.authority_folder().join("cert.pem"))?,
            key: read(&self.authority_folder().join("key.pem"))?,
        })
    }

    /// The trusted CAs, as the text of the file.
    pub(super) fn trusted(&self) -> Result<String, AuthorityError> {
        read(&self.authority_folder().join("ca.pem"))
    }

    pub(super) fn trusted_certificates(&self) -> Result<Vec<Certificate>, AuthorityError> {
        let path = self.authority_folder().join("ca.pem");
        let file = NamedFile {
            setting: "ca",
            path: &path,
        };
        file.certificates().map_err(|problem| AuthorityError {
            problem: problem.to_string(),
            next: "restore the folder `authority` from a copy".to_owned(),
        })
    }

    /// Writes the present CA and the trusted ones. The trusted ones are written first: if this is interrupted,
    /// repeating it repairs the folder.
    pub(super) fn write_authority(&self, signing: &Issued, trusted: &[String]) -> Result<(), AuthorityError> {
        let folder = self.authority_folder();
        make_folder(&folder, 0o700)?;
        write(&folder.join("ca.pem"), &trusted.concat(), PUBLIC)?;
        write(&folder.join("key.pem"), &signing.key, SECRET)?;
        write(&folder.join("cert.pem"), &signing.pem, PUBLIC)
    }

    /// Writes the certificate of an owner.
    pub(super) fn write_holder(&self, name: &str, issued: &Issued) -> Result<(), AuthorityError> {
        let folder = self.of(name);
        make_folder(&folder, 0o755)?;
        self.write_trusted(name)?;
        write(&folder.join("key.pem"), &issued.key, SECRET)?;
        write(&folder.join("cert.pem"), &issued.pem, PUBLIC)
    }

    /// Updates the trusted CAs in the folder of an owner.
    pub(super) fn write_trusted(&self, name: &str) -> Result<(), AuthorityError> {
        write(&self.of(name).join("ca.pem"), &self.trusted()?, PUBLIC)
    }

    /// The owners that have a certificate, sorted. `authority` is not among them.
    pub(super) fn holders(&self) -> Result<Vec<String>, AuthorityError> {
        let failed = |error: io::Error| cannot("read", &self.0, &error);
        let mut holders = Vec::new();
        for entry in fs::read_dir(&self.0).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            if let Ok(name) = entry.file_name().into_string()
                && name != "authority"
                && self.has(&name)
            {
                holders.push(name);
            }
        }
        // Sort by number, so that node-10 follows node-9.
        holders.sort_by_key(|name| {
            let digits = name.rsplit('-').next().and_then(|end| end.parse::<u32>().ok());
            (
                name.trim_end_matches(|c: char| c.is_ascii_digit()).to_owned(),
                digits,
                name.clone(),
            )
        });
        Ok(holders)
    }
}

fn read(path: &Path) -> Result<String, AuthorityError> {
    fs::read_to_string(path).map_err(|error| cannot("read", path, &error))
}

fn make_folder(path: &Path, mode: u32) -> Result<(), AuthorityError> {
    DirBuilder::new()
        .recursive(true)
        .mode(mode)
        .create(path)
        .map_err(|error| cannot("create", path, &error))
}

fn write(path: &Path, text: &str, mode: u32) -> Result<(), AuthorityError> {
    let temporary = path.with_extension("pem.new");
    let written = || {
        // Remove what an interrupted run left; it may have other permissions.
        match fs::remove_file(&temporary) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        let mut file = OpenOptions::new()
            .write(true)
            .create_new(true)
            .mode(mode)
            .open(&temporary)?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        fs::rename(&temporary, path)
    };
    written().map_err(|error| cannot("write", path, &error))
}
