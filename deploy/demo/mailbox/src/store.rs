//! The mails that the mailbox keeps: the newest ones in memory and, if a folder is given, also in files.
//!
//! The files let mail survive a restart of the mailbox. They are not synced, so a power failure may lose some.

use std::collections::VecDeque;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use jiff::Timestamp;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::Settings;

/// A mail as it arrived.
pub struct Mail {
    /// Counts from 1, in the order of arrival.
    pub id: u64,
    /// The address of `MAIL FROM`; empty for a bounce.
    pub sender: String,
    /// The addresses of `RCPT TO`; at least one.
    pub recipients: Vec<String>,
    /// Headers and body, without the dots that SMTP adds.
    pub raw: Vec<u8>,
    /// When the mailbox answered the mail with 250. For a mail of an earlier run, when the mailbox read its file.
    pub accepted: Instant,
    /// The time of arrival by the machine's clock.
    pub received_at: Timestamp,
}

/// Leaves out addresses and content.
impl std::fmt::Debug for Mail {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "mail {} of {} bytes", self.id, self.raw.len())
    }
}

/// The content of `ID.json`, next to `ID.eml`.
#[derive(Deserialize, Serialize)]
struct Envelope {
    sender: String,
    recipients: Vec<String>,
    received_at: String,
}

/// See the module.
pub(crate) struct Store {
    kept: Mutex<Kept>,
    /// The id of the newest mail; 0 before the first.
    newest: watch::Sender<u64>,
    max_mails: usize,
    max_bytes: usize,
    folder: Option<PathBuf>,
}

#[derive(Default)]
struct Kept {
    /// Oldest first. When it exceeds a limit, the oldest mails are deleted.
    mails: VecDeque<Arc<Mail>>,
    bytes: usize,
}

impl Store {
    /// Reads the mails of an earlier run, if the settings name a folder.
    pub(crate) fn open(settings: &Settings) -> io::Result<Self> {
        let store = Self {
            kept: Mutex::default(),
            newest: watch::Sender::new(0),
            max_mails: settings.kept_mails,
            max_bytes: settings.kept_bytes,
            folder: settings.folder.clone(),
        };
        if let Some(folder) = &settings.folder {
            std::fs::create_dir_all(folder)?;
            let mut ids = Vec::new();
            for entry in std::fs::read_dir(folder)? {
                let name = entry?.file_name();
                ids.extend(
                    name.to_str()
                        .and_then(|name| name.strip_suffix(".json")?.parse::<u64>().ok()),
                );
            }
            ids.sort_unstable();
            // A mail whose files are incomplete was never answered with 250, so its sender sends it again.
            for mail in ids.into_iter().filter_map(|id| read(folder, id)) {
                store.keep(&mut store.kept.lock(), mail);
            }
        }
        Ok(store)
    }

    /// Stores a mail, and returns its id.
    pub(crate) fn add(&self, sender: String, recipients: Vec<String>, raw: Vec<u8>) -> io::Result<u64> {
        let mut kept = self.kept.lock();
        let id = self.newest() + 1;
        let mail = Mail {
            id,
            sender,
            recipients,
            raw,
            accepted: Instant::now(),
            received_at: Timestamp::now(),
        };
        if let Some(folder) = &self.folder {
            write(folder, &mail)?;
        }
        self.keep(&mut kept, mail);
        Ok(id)
    }

    fn keep(&self, kept: &mut Kept, mail: Mail) {
        let id = mail.id;
        kept.bytes += mail.raw.len();
        kept.mails.push_back(Arc::new(mail));
        while kept.mails.len() > 1
            && (kept.mails.len() > self.max_mails || kept.bytes > self.max_bytes)
            && let Some(oldest) = kept.mails.pop_front()
        {
            kept.bytes -= oldest.raw.len();
            if let Some(folder) = &self.folder {
                // The next start deletes a mail that remains.
                let _ = std::fs::remove_file(folder.join(format!("{}.json", oldest.id)));
                let _ = std::fs::remove_file(folder.join(format!("{}.eml", oldest.id)));
            }
        }
        self.newest.send_replace(id);
    }

    pub(crate) fn newest(&self) -> u64 {
        *self.newest.borrow()
    }

    /// The id of the oldest mail that is still kept; 0 before the first.
    pub(crate) fn oldest(&self) -> u64 {
        self.kept.lock().mails.front().map_or(0, |mail| mail.id)
    }

    pub(crate) fn get(&self, id: u64) -> Option<Arc<Mail>> {
        let kept = self.kept.lock();
        let index = kept.mails.binary_search_by_key(&id, |mail| mail.id).ok()?;
        kept.mails.get(index).cloned()
    }

    /// The mails with a higher id, oldest first.
    pub(crate) fn after(&self, id: u64) -> Vec<Arc<Mail>> {
        let kept = self.kept.lock();
        let first = kept.mails.partition_point(|mail| mail.id <= id);
        kept.mails.range(first..).cloned().collect()
    }

    pub(crate) async fn wait_after(&self, id: u64) -> Vec<Arc<Mail>> {
        // Cannot fail, because `self` has the sender.
        let _ = self.newest.subscribe().wait_for(|newest| *newest > id).await;
        self.after(id)
    }
}

fn write(folder: &Path, mail: &Mail) -> io::Result<()> {
    let envelope = Envelope {
        sender: mail.sender.clone(),
        recipients: mail.recipients.clone(),
        received_at: mail.received_at.to_string(),
    };
    // The envelope comes last: if it can be read, the mail is complete.
    std::fs::write(folder.join(format!("{}.eml", mail.id)), &mail.raw)?;
    std::fs::write(folder.join(format!("{}.json", mail.id)), serde_json::to_vec(&envelope)?)
}

fn read(folder: &Path, id: u64) -> Option<Mail> {
    let envelope = std::fs::read(folder.join(format!("{id}.json"))).ok()?;
    let envelope: Envelope = serde_json::from_slice(&envelope).ok()?;
    Some(Mail {
        id,
        sender: envelope.sender,
        recipients: envelope.recipients,
        raw: std::fs::read(folder.join(format!("{id}.eml"))).ok()?,
        accepted: Instant::now(),
        received_at: envelope.received_at.parse().ok()?,
    })
}
