//! The `Admin` service: the shard map, venues, tokens, quotas, calendars, status, and the log for auditors, which are
//! programs that check the entries. Methods for backups are in `backup`, those that add and remove nodes in `members`.

use std::pin::Pin;
use std::sync::Arc;

use futures::{Stream, StreamExt};
use rotunda_booking::ids::{VenueNo, is_slug};
use rotunda_protocol::client::LogEntry as AuditedEntry;
use rotunda_protocol::dial::Dial;
use rotunda_protocol::limits::{ClusterLimit, MAX_LIMIT_TEXT, MAX_LIMITS};
use rotunda_protocol::proto::admin::admin_server::Admin;
use rotunda_protocol::proto::admin::{
    AddNodeRequest, AssignVenuesReply, AssignVenuesRequest, Backup, ChangeReply, ChangeSessionRequest,
    CreateTokenRequest, DrainReply, DrainRequest, FillCalendarReply, FillCalendarRequest, ListRoutersReply,
    ListRoutersRequest, LogEntry, Node, NodeStatus, RaiseVersionReply, RaiseVersionRequest, ReadLogRequest,
    ReadPointReply, ReadPointRequest, ReadRowsRequest, RegisterNodeReply, RemoveNodeRequest, RevokeTokenRequest,
    RowsPart, SetLimitsReply, SetLimitsRequest, ShardMap, StatusRequest, TokenReply, TransferLeaderReply,
    TransferLeaderRequest, WatchMapRequest,
};
use rotunda_protocol::rejection::{Rejection, RejectionKind};
use rotunda_protocol::token::{MAX_TOKEN_VENUES, MAX_VENUES, NewToken};
use rotunda_protocol::version::{Formats, NETWORK_TOKENS, release};
use rotunda_raft::proposal::payload_of;
use rotunda_raft::stop_signal::StopSignal;
use rotunda_raft_storage::scope;
use rotunda_raft_storage::{GroupId, Store};
use tokio::sync::mpsc;
use tokio_stream::wrappers::{ReceiverStream, WatchStream};
use tonic::{Request, Response, Status};

use super::connections::CallerInfo;
use super::routers::Routers;
use crate::calendar;
use crate::clock::wall::WallClock;
use crate::leadership_control::LeadershipControl;
use crate::meta::command::{LimitRecord, MetaCommand, NodeRecord, TokenGrant};
use crate::meta::controller::Meta;
use crate::meta::map::MetaState;
use crate::meta::node_versions;
use crate::shards::Shards;
use crate::shards::shard::ShardError;

/// Maximum number of log entries that are read and not yet taken by the auditor. When reached, reading the log pauses.
const LOG_ENTRIES_AHEAD: usize = 64;

/// Bytes of the log read at a time.
const LOG_BYTES_AT_A_TIME: usize = 1 << 20;

/// Maximum number of venue ids in one request.
const VENUES_PER_REQUEST: usize = 10_000;

/// Maximum bytes of the name and address of the caller that issues or revokes a token. They are stored with the token,
/// and longer ones are cut off.
const MAX_ACTOR_BYTES: usize = 96;

/// The `Admin` service.
pub struct AdminService {
    /// This node's record for the shard map.
    pub record: NodeRecord,
    /// The cluster's name.
    pub cluster: String,
    /// The meta group.
    pub meta: Arc<Meta>,
    /// The shards hosted on this node.
    pub shards: Shards,
    /// The store, which has the logs.
    pub store: Store,
    /// The time of day, for changes that record it.
    pub wall: WallClock,
    /// Opens connections to other nodes.
    pub dial: Arc<dyn Dial>,
    /// Hands over leadership while this node is drained.
    pub leadership_control: LeadershipControl,
    /// Routers that follow the shard map through this node.
    pub routers: Routers,
    /// Ends long-lived streams.
    pub stop: StopSignal,
}

impl AdminService {
    /// Returns the map's version from the reply to a command.
    pub(super) fn version(&self, reply: &[u8]) -> u64 {
        let version = reply.try_into().map(u64::from_be_bytes);
        version.unwrap_or_else(|_| self.meta.watch().borrow().version)
    }

    /// Proposes a change of the shard map. The reply has the map's version.
    pub(super) async fn propose_change(&self, command: MetaCommand) -> Result<Response<ChangeReply>, Status> {
        let reply = match self.meta.propose(&command).await {
            Ok(version) => ChangeReply {
                version: self.version(&version),
                ..ChangeReply::default()
            },
            Err(rejection) => ChangeReply {
                not_leader: true,
                leader_node: leader_hint(&rejection)?,
                ..ChangeReply::default()
            },
        };
        Ok(Response::new(reply))
    }

    /// Proposes to change a token or a session. The state machine's reply is one byte, the outcome.
    async fn propose_token(&self, command: MetaCommand) -> Result<Response<TokenReply>, Status> {
        let reply = match self.meta.propose(&command).await {
            Ok(outcome) => TokenReply {
                version: self.meta.watch().borrow().version,
                outcome: outcome.first().copied().map_or(u32::MAX, u32::from),
                ..TokenReply::default()
            },
            Err(rejection) => TokenReply {
                not_leader: true,
                leader_node: leader_hint(&rejection)?,
                ..TokenReply::default()
            },
        };
        Ok(Response::new(reply))
    }
}

/// Shortens a caller's name for storage.
pub(super) fn truncate_name(by: String) -> String {
    let end = (0..=MAX_ACTOR_BYTES.min(by.len()))
        .rev()
        .find(|end| by.is_char_boundary(*end));
    by[..end.unwrap_or(0)].to_owned()
}

/// Returns the leader's node, or 0 if it is unknown, for replies that carry this hint instead of an error. Other
/// rejections become a `Status`.
pub(super) fn leader_hint(rejection: &Rejection) -> Result<u32, Status> {
    match rejection.kind {
        RejectionKind::NotLeader => Ok(rejection.leader_node.unwrap_or(0)),
        RejectionKind::Malformed => Err(Status::invalid_argument(rejection.to_string())),
        RejectionKind::NotYet => Err(Status::failed_precondition(rejection.detail.clone())),
        _ => Err(Status::unavailable(rejection.to_string())),
    }
}

#[tonic::async_trait]
impl Admin for AdminService {
    type WatchMapStream = Pin<Box<dyn Stream<Item = Result<ShardMap, Status>> + Send>>;
    type ReadLogStream = ReceiverStream<Result<LogEntry, Status>>;

    async fn watch_map(&self, request: Request<WatchMapRequest>) -> Result<Response<Self::WatchMapStream>, Status> {
        let from = request
            .extensions()
            .get::<CallerInfo>()
            .and_then(|caller| caller.address);
        let WatchMapRequest {
            after_version: after,
            token_changes,
            router,
        } = request.into_inner();
        if after == 0 {
            // After a restart, this node's map can lack venues. A router without any map would accept it, and answer
            // that their bookings and orders do not exist.
            self.meta.until_replayed().await;
        }
        let entry = router.and_then(|router| self.routers.register(router, from));
        let cluster = self.cluster.clone();
        let mut sent: Option<MetaState> = None;
        // Before the cluster is founded there is no map, and the stream waits for it.
        let maps = WatchStream::new(self.meta.watch())
            .filter(move |state| std::future::ready(!state.shards.is_empty() && state.version > after))
            .map(move |state| {
                let map = match &sent {
                    Some(before) => state.to_proto_after(before, &cluster),
                    None => state.to_proto(&cluster),
                };
                sent = token_changes.then_some(state);
                Ok(map)
            })
            .take_until(self.stop.clone().stopped())
            // A removed node would never send another map, or a revocation.
            .take_until(self.meta.removed())
            .map(move |map| {
                // Keep the router registered until the stream is dropped.
                let _ = &entry;
                map
            });
        Ok(Response::new(maps.boxed()))
    }

    async fn list_routers(&self, _request: Request<ListRoutersRequest>) -> Result<Response<ListRoutersReply>, Status> {
        let routers = self.routers.list();
        Ok(Response::new(ListRoutersReply { routers }))
    }

    async fn assign_venues(
        &self,
        request: Request<AssignVenuesRequest>,
    ) -> Result<Response<AssignVenuesReply>, Status> {
        let AssignVenuesRequest {
            slugs,
            network,
            regions,
        } = request.into_inner();
        if !network.is_empty() && !is_slug(&network) {
            return Err(Status::invalid_argument("a network's name consists of a-z, 0-9 and -"));
        }
        if slugs.len() > VENUES_PER_REQUEST {
            return Err(Status::invalid_argument(format!(
                "at most {VENUES_PER_REQUEST} venues at a time"
            )));
        }
        self.meta.until_founded().await;
        let cluster_version = self.meta.watch().borrow().cluster_version.number();
        let command = crate::meta::regions::assignment(network, slugs, &regions, cluster_version)
            .map_err(Status::invalid_argument)?;
        let reply = match self.meta.propose(&command).await {
            Ok(version) => AssignVenuesReply {
                version: self.version(&version),
                not_leader: false,
                leader_node: 0,
            },
            Err(rejection) => AssignVenuesReply {
                version: 0,
                not_leader: true,
                leader_node: leader_hint(&rejection)?,
            },
        };
        Ok(Response::new(reply))
    }

    async fn register_node(&self, request: Request<Node>) -> Result<Response<RegisterNodeReply>, Status> {
        let node = request.into_inner();
        if !self.meta.watch().borrow().nodes.contains_key(&node.id) {
            return Err(Status::not_found(format!(
                "node {} is not a member of the cluster",
                node.id
            )));
        }
        let cluster = self.meta.watch().borrow().cluster_version.number();
        let reads = Formats::of(&node.version);
        if !reads.reads(cluster) {
            return Err(Status::failed_precondition(format!(
                "the cluster is at version {cluster}, and node {} runs {}, which supports {reads}: start a binary there that supports {cluster}",
                node.id,
                release(&node.version)
            )));
        }
        let record = NodeRecord {
            id: node.id,
            grpc: node.grpc,
            admin: node.admin,
            version: node.version,
        };
        let reply = match self.meta.propose(&MetaCommand::RegisterNode(record)).await {
            Ok(_) => RegisterNodeReply {
                not_leader: false,
                leader_node: 0,
            },
            Err(rejection) => RegisterNodeReply {
                not_leader: true,
                leader_node: leader_hint(&rejection)?,
            },
        };
        Ok(Response::new(reply))
    }

    async fn create_token(&self, request: Request<CreateTokenRequest>) -> Result<Response<TokenReply>, Status> {
        let request = request.into_inner();
        self.meta.until_founded().await;
        // Whether the names of tokens are unique, and their number limited, within each museum network instead of the
        // cluster.
        let by_network = request.by_network && self.meta.watch().borrow().cluster_version.number() >= NETWORK_TOKENS;
        let token =
            NewToken::try_from(request).map_err(|error| Status::invalid_argument(format!("a token: {error}")))?;
        let mut ids = token.venues.iter().chain(&token.network);
        let most = if by_network { MAX_VENUES } else { MAX_TOKEN_VENUES };
        if !is_slug(&token.name) || token.venues.len() > most || !ids.all(|id| is_slug(id)) {
            return Err(Status::invalid_argument(format!(
                "the names of a token, its network and its venues consist of a-z, 0-9 and -, and a token has at most {most} venues"
            )));
        }
        let grant = TokenGrant {
            name: token.name,
            role: token.role as u8,
            venues: token.venues,
            digest: token.digest,
            by: truncate_name(token.by),
            at: self.wall.now_ms(),
        };
        let command = match token.network {
            network if by_network => MetaCommand::IssueToken { network, grant },
            None => MetaCommand::CreateToken(grant),
            Some(network) => MetaCommand::CreateTokenOf { network, grant },
        };
        self.propose_token(command).await
    }

    async fn revoke_token(&self, request: Request<RevokeTokenRequest>) -> Result<Response<TokenReply>, Status> {
        let RevokeTokenRequest { name, by } = request.into_inner();
        let (by, at) = (truncate_name(by), self.wall.now_ms());
        self.propose_token(MetaCommand::RevokeToken { name, by, at }).await
    }

    async fn change_session(&self, request: Request<ChangeSessionRequest>) -> Result<Response<TokenReply>, Status> {
        let command = super::sessions::command(request.into_inner(), self.wall.now_ms())?;
        self.propose_token(command).await
    }

    async fn set_limits(&self, request: Request<SetLimitsRequest>) -> Result<Response<SetLimitsReply>, Status> {
        let SetLimitsRequest { limits, by } = request.into_inner();
        let limits: Vec<ClusterLimit> = limits.into_iter().map(ClusterLimit::from).collect();
        if limits.len() > MAX_LIMITS || !limits.iter().all(ClusterLimit::is_short) {
            return Err(Status::invalid_argument(format!(
                "at most {MAX_LIMITS} quotas, with texts of at most {MAX_LIMIT_TEXT} bytes"
            )));
        }
        let records = limits.into_iter().map(|limit| LimitRecord {
            role: limit.role,
            routes: limit.routes,
            venue: limit.venue,
            quota: limit.quota,
        });
        let command = MetaCommand::SetLimits {
            limits: records.collect(),
            by: truncate_name(by),
            at: self.wall.now_ms(),
        };
        let reply = match self.meta.propose(&command).await {
            Ok(version) => SetLimitsReply {
                version: self.version(&version),
                ..SetLimitsReply::default()
            },
            Err(rejection) => SetLimitsReply {
                not_leader: true,
                leader_node: leader_hint(&rejection)?,
                ..SetLimitsReply::default()
            },
        };
        Ok(Response::new(reply))
    }

    async fn raise_version(
        &self,
        request: Request<RaiseVersionRequest>,
    ) -> Result<Response<RaiseVersionReply>, Status> {
        let RaiseVersionRequest { to, by } = request.into_inner();
        let map = self.meta.watch().borrow().clone();
        let not_leader_reply = |rejection: &Rejection| {
            Ok(RaiseVersionReply {
                not_leader: true,
                leader_node: leader_hint(rejection)?,
                ..RaiseVersionReply::default()
            })
        };
        if !self.meta.group.leadership.leads() {
            let rejection = Rejection::not_leader(self.meta.group.leadership.leader_node());
            return not_leader_reply(&rejection).map(Response::new);
        }
        let answers = node_versions::query(&self.dial, &map.nodes, &self.record).await;
        let to = node_versions::target(to, &answers);
        let now = map.cluster_version.number();
        if to < now {
            return Err(Status::invalid_argument(format!(
                "the cluster is at version {now} and cannot be lowered to {to}"
            )));
        }
        let behind = node_versions::behind(to, &map.nodes, &answers);
        let mut reply = RaiseVersionReply {
            version: map.version,
            cluster_version: now,
            behind,
            ..RaiseVersionReply::default()
        };
        if to > now && reply.behind.is_empty() {
            let command = MetaCommand::RaiseVersion {
                to,
                by: truncate_name(by),
                at: self.wall.now_ms(),
            };
            match self.meta.propose(&command).await {
                Ok(version) => {
                    reply.version = self.version(&version);
                    let map = self.meta.watch().borrow().clone();
                    reply.cluster_version = map.cluster_version.number();
                    // A node may have registered with an older binary in the meantime.
                    reply.behind = node_versions::behind(to, &map.nodes, &answers);
                }
                Err(rejection) => return not_leader_reply(&rejection).map(Response::new),
            }
        }
        Ok(Response::new(reply))
    }

    async fn drain(&self, request: Request<DrainRequest>) -> Result<Response<DrainReply>, Status> {
        if request.into_inner().stop {
            self.leadership_control.resume(self.wall.is_trusted());
        } else {
            self.leadership_control.drain().await;
        }
        Ok(Response::new(DrainReply {
            draining: self.leadership_control.is_draining(),
            leads: u32::try_from(self.leadership_control.led_groups()).unwrap_or(u32::MAX),
        }))
    }

    async fn fill_calendar(
        &self,
        request: Request<FillCalendarRequest>,
    ) -> Result<Response<FillCalendarReply>, Status> {
        let request = request.into_inner();
        let shard = self
            .shards
            .get(request.shard)
            .ok_or_else(|| Status::not_found("no replica of the shard here"))?;
        match calendar::fill(&shard, VenueNo(request.venue)).await {
            Ok(filled) => Ok(Response::new(FillCalendarReply {
                not_leader: false,
                leader_node: 0,
                slots_added: filled.added,
                slots_removed: filled.removed,
                index: filled.index,
            })),
            Err(ShardError::Rejected(rejection)) => Ok(Response::new(FillCalendarReply {
                not_leader: true,
                leader_node: leader_hint(&rejection)?,
                ..FillCalendarReply::default()
            })),
            Err(ShardError::Broken(detail)) => Err(Status::internal(detail)),
        }
    }

    async fn status(&self, _request: Request<StatusRequest>) -> Result<Response<NodeStatus>, Status> {
        let (meta, shards) = (Arc::clone(&self.meta.group), self.shards.all());
        // Computing the state hashes may first write deferred rows, which are still in memory only. So do it on a
        // blocking thread.
        let read_status = move || {
            let of_shards = shards.iter().map(|shard| shard.group.status(shard.epoch));
            // The meta group has no epoch in the shard map; 1 stands for it.
            std::iter::once(meta.status(1)).chain(of_shards).collect()
        };
        let replicas = self.store.blocking().run(read_status).await;
        let replicas = replicas.map_err(|error| Status::unavailable(error.to_string()))?;
        Ok(Response::new(NodeStatus {
            node: self.record.id,
            cluster: self.cluster.clone(),
            version: self.record.version.clone(),
            grpc: self.record.grpc.clone(),
            admin: self.record.admin.clone(),
            replicas,
            draining: self.leadership_control.is_draining(),
        }))
    }

    async fn read_log(&self, request: Request<ReadLogRequest>) -> Result<Response<Self::ReadLogStream>, Status> {
        let request = request.into_inner();
        let shard = self
            .shards
            .get(request.shard)
            .ok_or_else(|| Status::not_found("no replica of the shard here"))?;
        let last = shard.group.reader.applied_index().unwrap_or(0);
        let (sender, entries) = mpsc::channel(LOG_ENTRIES_AHEAD);
        let store = self.store.clone();
        scope::spawn(async move {
            if let Err(status) = send_log(&store, &request, last, &sender).await {
                let _ = sender.send(Err(status)).await;
            }
        });
        Ok(Response::new(ReceiverStream::new(entries)))
    }

    type ReadRowsStream = Pin<Box<dyn Stream<Item = Result<RowsPart, Status>> + Send>>;

    async fn read_point(&self, request: Request<ReadPointRequest>) -> Result<Response<ReadPointReply>, Status> {
        self.read_point_of(request.into_inner().group).await.map(Response::new)
    }

    async fn read_rows(&self, request: Request<ReadRowsRequest>) -> Result<Response<Self::ReadRowsStream>, Status> {
        let rows = self.stream_rows(request.into_inner()).await?;
        Ok(Response::new(rows.take_until(self.stop.clone().stopped()).boxed()))
    }

    async fn record_backup(&self, request: Request<Backup>) -> Result<Response<ChangeReply>, Status> {
        self.record_finished_backup(request.into_inner()).await
    }

    async fn remove_node(&self, request: Request<RemoveNodeRequest>) -> Result<Response<ChangeReply>, Status> {
        self.remove(request.into_inner()).await
    }

    async fn add_node(&self, request: Request<AddNodeRequest>) -> Result<Response<ChangeReply>, Status> {
        self.add(request.into_inner()).await
    }

    async fn transfer_leader(
        &self,
        request: Request<TransferLeaderRequest>,
    ) -> Result<Response<TransferLeaderReply>, Status> {
        let request = request.into_inner();
        let shard = self
            .shards
            .get(request.shard)
            .ok_or_else(|| Status::not_found("no replica of the shard here"))?;
        let map = self.meta.watch().borrow().clone();
        let target = map.shards.get(&request.shard).and_then(|record| {
            record
                .replicas
                .iter()
                .find(|(_, node)| *node == request.to_node)
                .map(|(replica, _)| *replica)
        });
        let Some(target) = target else {
            return Err(Status::invalid_argument(format!(
                "node {} has no replica of the shard",
                request.to_node
            )));
        };
        if !shard.group.leadership.leads() {
            return Ok(Response::new(TransferLeaderReply {
                started: false,
                detail: "this node does not lead the shard".into(),
            }));
        }
        // A transfer to the leader itself would make it step down, and another replica would be elected.
        let done = target == shard.group.replica || shard.group.transfer_to(target).await;
        let detail = if done {
            "done"
        } else {
            "the other replica did not take over in time"
        };
        Ok(Response::new(TransferLeaderReply {
            started: done,
            detail: detail.into(),
        }))
    }
}

/// Sends the entries from `request.from` to `last`, both included; stops early if the auditor has disconnected.
async fn send_log(
    store: &Store,
    request: &ReadLogRequest,
    last: u64,
    sender: &mpsc::Sender<Result<LogEntry, Status>>,
) -> Result<(), Status> {
    let mut next = request.from;
    loop {
        let page = log_page(store, request.shard, next, last).await;
        let page = page.map_err(|error| Status::internal(error.to_string()))?;
        let Some(end) = page.last().map(|entry| entry.index) else {
            return Ok(());
        };
        for AuditedEntry { index, term, payload } in page {
            if sender.send(Ok(LogEntry { index, term, payload })).await.is_err() {
                return Ok(());
            }
        }
        next = end + 1;
    }
}

/// Reads one page of a shard's log on this node, starting at `from`; empty after `last`.
///
/// # Errors
/// When the shard is not open on this node, or the store fails.
async fn log_page(store: &Store, shard: u64, from: u64, last: u64) -> std::io::Result<Vec<AuditedEntry>> {
    if from > last {
        return Ok(Vec::new());
    }
    let read = store.read_log(GroupId(shard), from, LOG_BYTES_AT_A_TIME).await?;
    let entries = read.iter().map(audited);
    Ok(entries.take_while(|entry| entry.index <= last).collect())
}

/// Converts an entry for auditors. Entries of Raft itself (blank ones and membership changes) have an empty payload.
#[must_use]
pub fn audited(entry: &rotunda_raft_storage::Entry) -> AuditedEntry {
    AuditedEntry {
        index: entry.log_id.index,
        term: entry.log_id.committed_leader_id().term,
        payload: payload_of(entry).cloned().unwrap_or_default(),
    }
}
