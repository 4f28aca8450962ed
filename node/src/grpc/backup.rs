//! Methods of the `Admin` service for backups: the log index that a backup must include, the rows of a group from any
//! replica that has applied that index, and the record of the last backup.

use futures::stream::BoxStream;
use futures::{StreamExt as _, stream};
use rotunda_protocol::proto::admin::{Backup, ChangeReply, ReadPointReply, ReadRowsRequest, RowsOrigin, RowsPart};
use rotunda_protocol::rejection::Rejection;
use rotunda_raft_storage::row_format;
use tonic::{Response, Status};

use super::admin::{AdminService, leader_hint};
use crate::meta::META_GROUP;
use crate::meta::command::{BackupRecord, MetaCommand};
use crate::shards::Shard;
use crate::shards::rejection_of;

/// Maximum bytes of a backup's name, which is stored and displayed.
const MAX_NAME_BYTES: usize = 128;

fn no_replica(group: u64) -> Status {
    Status::not_found(format!("this node has no replica of group {group}"))
}

/// `UNAVAILABLE` if the replica is behind or was removed, so that the caller tries another one.
fn rows_status(error: &std::io::Error) -> Status {
    match error.kind() {
        std::io::ErrorKind::TimedOut | std::io::ErrorKind::NotFound => Status::unavailable(error.to_string()),
        _ => Status::internal(error.to_string()),
    }
}

impl AdminService {
    fn voting_shard(&self, group: u64) -> Result<std::sync::Arc<Shard>, Status> {
        match self.shards.get(group) {
            Some(shard) if shard.group.is_voter() => Ok(shard),
            Some(_) => Err(Status::unavailable(format!(
                "this node's replica of group {group} is joining or leaving; try another one"
            ))),
            None => Err(no_replica(group)),
        }
    }

    /// Returns a log index that covers every acknowledged write of the group.
    pub(super) async fn read_point_of(&self, group: u64) -> Result<ReadPointReply, Status> {
        let point: Result<u64, Rejection> = match group == META_GROUP.0 {
            true => self.meta.group.read_point().await.map_err(rejection_of),
            false => match self.shards.get(group) {
                Some(shard) => shard.group.read_point().await.map_err(rejection_of),
                // The replica may have moved, so the caller should ask another node.
                None if self.meta.watch().borrow().shards.contains_key(&group) => Err(Rejection::not_leader(None)),
                None => return Err(no_replica(group)),
            },
        };
        Ok(match point {
            Ok(index) => ReadPointReply {
                index,
                ..ReadPointReply::default()
            },
            Err(rejection) => ReadPointReply {
                not_leader: true,
                leader_node: leader_hint(&rejection)?,
                ..ReadPointReply::default()
            },
        })
    }

    /// Streams first the log index, the term and the state hash of the rows, and then the rows.
    pub(super) async fn stream_rows(
        &self,
        request: ReadRowsRequest,
    ) -> Result<BoxStream<'static, Result<RowsPart, Status>>, Status> {
        let blocking = self.store.blocking();
        let rows = match request.group == META_GROUP.0 {
            true => self.meta.group.rows_at(request.at_least, blocking).await,
            false => {
                self.voting_shard(request.group)?
                    .group
                    .rows_at(request.at_least, blocking)
                    .await
            }
        };
        let rows = rows.map_err(|error| rows_status(&error))?;
        let leader = rows.last.committed_leader_id();
        let origin = RowsOrigin {
            index: rows.last.index,
            term: leader.term,
            leader_replica: leader.node_id,
            state_hash: rows.state_hash.to_vec().into(),
            format: row_format(self.store.format()),
            version: self.record.version.clone(),
        };
        let first = RowsPart {
            origin: Some(origin),
            ..RowsPart::default()
        };
        let rest = rows.chunks.map(|chunk| {
            let chunk = chunk.map_err(|error| rows_status(&error))?;
            Ok(RowsPart { origin: None, chunk })
        });
        Ok(stream::once(async move { Ok(first) }).chain(rest).boxed())
    }

    /// Records a finished backup, so that every node can show when the last one was.
    pub(super) async fn record_finished_backup(&self, backup: Backup) -> Result<Response<ChangeReply>, Status> {
        if backup.id.is_empty() || backup.id.len() > MAX_NAME_BYTES {
            return Err(Status::invalid_argument(format!(
                "a backup needs a name of at most {MAX_NAME_BYTES} bytes"
            )));
        }
        let record = BackupRecord {
            id: backup.id,
            finished_at: backup.finished_at,
            bytes: backup.bytes,
        };
        self.propose_change(MetaCommand::RecordBackup(record)).await
    }
}
