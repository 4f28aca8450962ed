//! The state file: a log of changes. Each request that changes something appends one JSON line before its reply is
//! sent. Expiries and webhooks append lines, too.
//!
//! The state survives the end of the process at any moment, `kill -9` included: an incomplete last line is dropped. It
//! may not survive a power failure, since writes are not synced. The file grows with each change. Each start compacts
//! it to one line for each object, such as a payment or an event, in a new file that is renamed into place.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, BufRead as _, BufReader, BufWriter, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::Provider;
use crate::store::Changes;

/// The first line, with the version of the format.
const HEADER: &str = r#"{"rotunda_payment_provider":1}"#;

/// Maximum size in bytes. The provider stops when the file is full, and the next start compacts it.
const LONGEST: u64 = 8 << 30;

/// A new provider waits this long for the lock of an old one that is just ending.
const WAIT_FOR_LOCK: Duration = Duration::from_secs(1);

/// The state file of a provider that runs.
#[derive(Debug)]
pub struct Journal {
    file: File,
    length: u64,
    /// Held for as long as the provider runs.
    _lock: File,
}

/// Errors of opening a state file.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    /// Reading or writing failed.
    #[error("{}: {error}. Pass a --state file in a folder that exists and can be written", path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// The system's error.
        error: io::Error,
    },
    /// Another provider uses the file.
    #[error("{} belongs to a provider that still runs: end that one, or pass another --state file", .0.display())]
    InUse(PathBuf),
    /// The file is not a state file, or was edited.
    #[error(
        "{}, line {line}: not a state of this version ({reason}). Delete the file, or pass another --state",
        path.display()
    )]
    Broken {
        /// The file.
        path: PathBuf,
        /// Number of the line.
        line: usize,
        /// Description of the mistake.
        reason: String,
    },
}

impl Journal {
    /// Locks the file, loads it into a new provider if it exists, and compacts it.
    ///
    /// # Errors
    ///
    /// If the file cannot be read or written, is in use by another provider, or is not a state file.
    pub fn open(path: &Path, provider: &mut Provider) -> Result<Self, JournalError> {
        let failed = |error| JournalError::File {
            path: path.to_owned(),
            error,
        };
        let beside = |extension: &str| {
            let mut name = path.as_os_str().to_owned();
            name.push(extension);
            PathBuf::from(name)
        };
        // The lock is a separate file, because compaction replaces the state file.
        let lock = File::create(beside(".lock")).map_err(failed)?;
        let deadline = Instant::now() + WAIT_FOR_LOCK;
        while let Err(error) = lock.try_lock() {
            match error {
                TryLockError::Error(error) => return Err(failed(error)),
                TryLockError::WouldBlock if Instant::now() > deadline => {
                    return Err(JournalError::InUse(path.to_owned()));
                }
                TryLockError::WouldBlock => std::thread::sleep(Duration::from_millis(10)),
            }
        }
        match File::open(path) {
            Ok(file) => read(path, file, provider)?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(failed(error)),
        }
        let new = beside(".new");
        write(&new, provider)
            .and_then(|()| fs::rename(&new, path))
            .map_err(failed)?;
        let file = OpenOptions::new().append(true).open(path).map_err(failed)?;
        let length = file.metadata().map_err(failed)?.len();
        Ok(Self {
            file,
            length,
            _lock: lock,
        })
    }

    /// Writes changes.
    ///
    /// # Errors
    ///
    /// If writing fails. The provider must stop then: its memory is ahead of the file.
    pub fn append(&mut self, changes: &Changes) -> io::Result<()> {
        let mut line = serde_json::to_vec(changes)?;
        line.push(b'\n');
        self.length += line.len() as u64;
        if self.length > LONGEST {
            let message = format!("the state file is longer than {LONGEST} bytes: start the provider again");
            return Err(io::Error::new(io::ErrorKind::FileTooLarge, message));
        }
        self.file.write_all(&line)
    }
}

fn read(path: &Path, file: File, provider: &mut Provider) -> Result<(), JournalError> {
    let mut reader = BufReader::new(file);
    let mut text = Vec::new();
    for line in 1.. {
        text.clear();
        let read = reader.read_until(b'\n', &mut text);
        let length = read.map_err(|error| JournalError::File {
            path: path.to_owned(),
            error,
        })?;
        // The end of the file, or a line that the process was still writing when it ended. The reply to that request
        // was not sent.
        if length == 0 || text.last() != Some(&b'\n') && line > 1 {
            break;
        }
        let broken = |reason: String| JournalError::Broken {
            path: path.to_owned(),
            line,
            reason,
        };
        if line == 1 {
            if text.trim_ascii_end() != HEADER.as_bytes() {
                return Err(broken("the first line is missing".to_owned()));
            }
            continue;
        }
        let changes = serde_json::from_slice(&text).map_err(|error| broken(error.to_string()))?;
        provider.restore(changes);
    }
    Ok(())
}

fn write(path: &Path, provider: &Provider) -> io::Result<()> {
    let mut writer = BufWriter::new(File::create(path)?);
    writeln!(writer, "{HEADER}")?;
    for changes in provider.snapshot() {
        serde_json::to_writer(&mut writer, &changes)?;
        writer.write_all(b"\n")?;
    }
    writer.into_inner()?.sync_all()
}
