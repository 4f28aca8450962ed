//! Reads the rows of a Raft group from a backup, object by object. Each object is checked against the manifest before
//! its rows are used.

use bytes::Bytes;
use rotunda_inventory::RowsHash as ShardHash;
use rotunda_node::meta::machine::RowsHash as MetaHash;
use rotunda_raft_storage::SnapshotCheck;

use crate::chunk::{decode_object, digest};
use crate::error::BackupError;
use crate::location::Location;
use crate::manifest::{GroupRecord, META};

/// Computes the state hash of a group, row by row.
pub(crate) enum StateHasher {
    Meta(MetaHash),
    Shard(ShardHash),
}

impl StateHasher {
    pub(crate) fn of(group: u64) -> Self {
        match group {
            META => Self::Meta(MetaHash::default()),
            _ => Self::Shard(ShardHash::default()),
        }
    }

    pub(crate) fn add(&mut self, key: &[u8], value: &[u8]) {
        match self {
            Self::Meta(hash) => hash.add(key, value),
            Self::Shard(hash) => hash.add(key, value),
        }
    }

    pub(crate) fn finish(&self) -> [u8; 16] {
        match self {
            Self::Meta(hash) => hash.finish(),
            Self::Shard(hash) => hash.finish(),
        }
    }
}

/// Checks the snapshot chunks of a group: they must be complete, and their rows must have the state hash that the last
/// chunk names.
pub(crate) struct GroupVerifier {
    check: SnapshotCheck,
    hash: StateHasher,
}

impl GroupVerifier {
    pub(crate) fn of(group: u64) -> Self {
        Self {
            check: SnapshotCheck::default(),
            hash: StateHasher::of(group),
        }
    }

    /// Checks the next snapshot chunk, and passes its rows to `row`.
    pub(crate) fn push(&mut self, chunk: &[u8], row: &mut dyn FnMut(&[u8], &[u8])) -> std::io::Result<()> {
        let hash = &mut self.hash;
        self.check.push(chunk, &mut |key, value| {
            hash.add(key, value);
            row(key, value);
        })
    }

    pub(crate) fn rows(&self) -> u64 {
        self.check.rows()
    }

    /// Returns the state hash. Fails if the last chunk is missing, or names another hash than that of the rows.
    pub(crate) fn finish(&self) -> std::io::Result<[u8; 16]> {
        let named = self.check.finish()?;
        let found = self.hash.finish();
        if named == found {
            return Ok(found);
        }
        let why = format!(
            "its rows have state hash {}, but its last chunk names {}",
            hex::encode(found),
            hex::encode(named)
        );
        Err(std::io::Error::new(std::io::ErrorKind::InvalidData, why))
    }
}

/// Reads one object, checks it against the manifest, and returns its snapshot chunks.
pub(crate) async fn object(
    location: &Location,
    id: &str,
    record: &GroupRecord,
    number: usize,
) -> Result<Vec<Bytes>, BackupError> {
    let Some(chunk) = record.chunks.get(number) else {
        return Ok(Vec::new());
    };
    let damaged = |why: String| BackupError::Chunk {
        chunk: chunk.name.clone(),
        why,
    };
    let bytes = location.get(&format!("{id}/{}", chunk.name)).await?;
    let bytes = bytes.ok_or_else(|| damaged("it is missing".to_owned()))?;
    if bytes.len() as u64 != chunk.bytes {
        return Err(damaged(format!(
            "it has {} bytes instead of {}",
            bytes.len(),
            chunk.bytes
        )));
    }
    if digest(&bytes) != chunk.sha256 {
        return Err(damaged("its SHA-256 does not match the manifest".to_owned()));
    }
    let number = u32::try_from(number).map_err(|error| damaged(error.to_string()))?;
    decode_object(bytes, record.group, number).map_err(damaged)
}

/// Reads all of a group and compares it with its record in the manifest. `row` gets each row, `on_object` the size of
/// each object.
pub(crate) async fn group(
    location: &Location,
    id: &str,
    record: &GroupRecord,
    row: &mut (dyn FnMut(&[u8], &[u8]) + Send),
    on_object: &(dyn Fn(u64) + Send + Sync),
) -> Result<(), BackupError> {
    let mut verifier = GroupVerifier::of(record.group);
    let name = |number: usize| {
        record
            .chunks
            .get(number)
            .map_or_else(String::new, |chunk| chunk.name.clone())
    };
    for (number, written) in record.chunks.iter().enumerate() {
        for chunk in object(location, id, record, number).await? {
            verifier.push(&chunk, row).map_err(|error| BackupError::Chunk {
                chunk: written.name.clone(),
                why: error.to_string(),
            })?;
        }
        on_object(written.bytes);
    }
    let last = || name(record.chunks.len().saturating_sub(1));
    let found = verifier.finish().map_err(|error| BackupError::Chunk {
        chunk: last(),
        why: error.to_string(),
    })?;
    if verifier.rows() != record.rows {
        return Err(BackupError::Chunk {
            chunk: last(),
            why: format!(
                "group {} has {} rows instead of {}",
                record.group,
                verifier.rows(),
                record.rows
            ),
        });
    }
    let found = hex::encode(found);
    match found == record.state_hash {
        true => Ok(()),
        false => Err(BackupError::StateHash {
            group: record.group,
            index: record.index,
            found,
            recorded: record.state_hash.clone(),
        }),
    }
}
