//! The format of a data directory. It equals the version of the cluster that wrote the directory, a number that an
//! operator raises after an upgrade of all nodes. The format is part of the directory's identity, which is read before
//! anything else. So a program that does not know the format refuses the directory and changes nothing.

use std::io;
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicU32, Ordering};

use crate::blocking::Blocking;
use crate::engine::Db;
use crate::keys;
use crate::record::{self, StoredIdentity};

/// The formats that this version reads: all that any release has written. Old formats are never removed.
///
/// The first release writes formats 3 to 5. A new directory starts with format 3, and is raised to its cluster's
/// version when the node learns that version. So format 3 means that the cluster was never raised, or that `rotunda
/// backup restore` created the directory and no node has opened it yet. Format 4 means that an operator chose this
/// version with `rotunda cluster version finalize --to 4`.
///
/// Since format 6, the logs and rows of shards follow the second version of the booking rules; since format 7, the
/// third; since format 8, the fourth.
pub const FORMATS: RangeInclusive<u32> = 3..=8;

/// The formats that the rows of a backup can have. A program can only restore formats that it knows. Backups of the
/// first release have format 4.
pub const ROW_FORMATS: [u32; 4] = [4, 6, 7, 8];

/// The format of the rows in a cluster of this version.
#[must_use]
pub const fn row_format(cluster_version: u32) -> u32 {
    match cluster_version {
        ..6 => ROW_FORMATS[0],
        6 => ROW_FORMATS[1],
        7 => ROW_FORMATS[2],
        8.. => ROW_FORMATS[3],
    }
}

/// Since this format, the ordered tables, whose rows are written in the order of their keys, have their own column
/// families in statedb.
const TABLE_FAMILIES_FORMAT: u32 = 5;

/// The format of an open data directory.
pub(crate) struct DirectoryFormat {
    log: Db,
    state: Db,
    cluster: String,
    node: u32,
    current: AtomicU32,
}

impl DirectoryFormat {
    /// Takes the format from the identity that was found in the directory.
    pub(crate) fn found([log, state]: [&Db; 2], identity: StoredIdentity) -> Self {
        let StoredIdentity { format, cluster, node } = identity;
        let current = AtomicU32::new(format);
        Self {
            log: log.clone(),
            state: state.clone(),
            cluster,
            node,
            current,
        }
    }

    pub(crate) fn current(&self) -> u32 {
        self.current.load(Ordering::Acquire)
    }

    /// Raises the format, and returns when the new one is on disk. The format is never lowered.
    pub(crate) async fn raise(&self, format: u32, blocking: Blocking) -> io::Result<()> {
        if format <= self.current() {
            return Ok(());
        }
        if !FORMATS.contains(&format) {
            let unknown = format!("format {format} is not one of {FORMATS:?}, which this version reads");
            return Err(io::Error::other(unknown));
        }
        let record = record::encode_identity(&StoredIdentity {
            format,
            cluster: self.cluster.clone(),
            node: self.node,
        });
        let log = self.log.clone();
        let written = blocking.run(move || log.put_synced(&keys::IDENTITY, &record)).await?;
        written.map_err(|error| io::Error::other(error.to_string()))?;
        self.current.store(format, Ordering::Release);
        // After the new format is stored, so that a program that does not know it refuses the directory because of the
        // format, with a clear message.
        self.create_table_families()
    }

    /// Creates the column families of the ordered tables if the format requires them. A crash may have prevented this
    /// after the format was raised.
    pub(crate) fn create_table_families(&self) -> io::Result<()> {
        if self.current() < TABLE_FAMILIES_FORMAT {
            return Ok(());
        }
        self.state
            .create_table_families()
            .map_err(|error| io::Error::other(error.to_string()))
    }
}
