//! Writes the rows of a group to a backup location, object by object. The rows are verified on the way: if they do not
//! match the state hash of their replica, writing fails.

use std::pin::pin;

use bytes::Bytes;
use futures::{Stream, StreamExt as _};

use crate::chunk::{ObjectBuilder, digest};
use crate::error::BackupError;
use crate::location::Location;
use crate::manifest::{ChunkRecord, GroupRecord, MANIFEST, Manifest};
use crate::read::GroupVerifier;

/// Where the rows of a group come from.
pub(crate) struct Source {
    pub(crate) group: u64,
    /// The node that has them.
    pub(crate) node: u32,
    /// Index of the last log entry that they include.
    pub(crate) index: u64,
    pub(crate) term: u64,
    /// The replica that proposed that entry.
    pub(crate) leader_replica: u64,
    pub(crate) state_hash: [u8; 16],
}

/// Writes the snapshot chunks of a group under `id`. `on_progress` gets the number of bytes written so far.
///
/// # Errors
/// `BackupError::Group` if the rows are incomplete or damaged; another replica may have them. Otherwise, an error of
/// the location.
pub(crate) async fn group(
    location: &Location,
    id: &str,
    from: &Source,
    rows: impl Stream<Item = Result<Bytes, String>> + Send,
    on_progress: &(dyn Fn(u64) + Send + Sync),
) -> Result<GroupRecord, BackupError> {
    let Source { group, node, .. } = *from;
    let failed = |why: String| BackupError::Group { group, node, why };
    let (mut verifier, mut chunks, mut bytes) = (GroupVerifier::of(group), Vec::new(), 0);
    let mut builder = ObjectBuilder::new(group, 0);
    let mut rows = pin!(rows);
    loop {
        let chunk = rows.next().await.transpose().map_err(failed)?;
        if let Some(chunk) = &chunk {
            verifier
                .push(chunk, &mut |_, _| {})
                .map_err(|error| failed(error.to_string()))?;
            builder
                .push(chunk)
                .ok_or_else(|| failed("a chunk is too long".to_owned()))?;
        }
        if builder.is_full() || (chunk.is_none() && !builder.is_empty()) {
            let next = u32::try_from(chunks.len() + 1).map_err(|error| failed(error.to_string()))?;
            let object = std::mem::replace(&mut builder, ObjectBuilder::new(group, next)).finish();
            let name = format!("group-{group}/{:06}", chunks.len());
            let record = ChunkRecord {
                name: name.clone(),
                bytes: object.len() as u64,
                sha256: digest(&object),
            };
            location.put(&format!("{id}/{name}"), object).await?;
            bytes += record.bytes;
            chunks.push(record);
            on_progress(bytes);
        }
        if chunk.is_none() {
            break;
        }
    }
    let hash = verifier.finish().map_err(|error| failed(error.to_string()))?;
    if hash != from.state_hash {
        return Err(failed(
            "its rows do not match the state hash that it reported".to_owned(),
        ));
    }
    Ok(GroupRecord {
        group,
        index: from.index,
        term: from.term,
        leader_replica: from.leader_replica,
        state_hash: hex::encode(hash),
        rows: verifier.rows(),
        bytes,
        node,
        chunks,
    })
}

/// Writes the manifest, which completes the backup. Returns it with its checksum.
///
/// # Errors
/// If the location cannot be written.
pub(crate) async fn manifest(location: &Location, manifest: Manifest) -> Result<Manifest, BackupError> {
    let id = manifest.id.clone();
    let (manifest, text) = manifest.encode().map_err(|error| BackupError::Manifest {
        id: id.clone(),
        why: error.to_string(),
    })?;
    location.put(&format!("{id}/{MANIFEST}"), text.into()).await?;
    Ok(manifest)
}
