//! The state of the cluster, for `rotunda status`: a verdict, nodes, shards with leaders and lag, and routers.
//!
//! The router queries every node when the request arrives. Only two things come from earlier: since when a node has
//! been silent, and the results of the last probes (test bookings in every shard). A node that does not respond in time
//! has `live: false`, and its values are null. So the request always succeeds, however unhealthy the cluster is.

mod limits;
pub mod overview;
mod upgrades;

use std::time::Duration;

use axum::response::Response;
use http::StatusCode;
use rotunda_booking::time::Timestamp;
use rotunda_front::access;
use rotunda_front::call::{Call, json, no_store};
use rotunda_front::problem::Problem;
use rotunda_front::routes::Routes;
use rotunda_overview::Overview;
use rotunda_overview::state::{Tone, Trouble as OverviewTrouble, Verdict};
use rotunda_protocol::blank;
use rotunda_protocol::client::{ClientError, NodeStatus, ReplicaStatus, RouterInfo};
use rotunda_protocol::shard_map::{NodeInfo, ShardInfo, ShardMap};
use rotunda_protocol::version::{Formats, release};
use serde::Serialize;
use tokio::time::Instant;
use utoipa::ToSchema;
use utoipa_axum::routes;

/// Time limit for the nodes' responses. A dead node must not delay the status of the healthy ones.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::SEE_CLUSTER, routes!(status)) // GET /v1/admin/cluster
        .route(access::UPGRADE, routes!(upgrades::finalize)) // POST /v1/admin/cluster/version
        .route(access::UPGRADE, routes!(upgrades::drain)) // POST /v1/admin/nodes/{node}/drain
        .route(access::UPGRADE, routes!(upgrades::resume)) // DELETE /v1/admin/nodes/{node}/drain
        .route(access::SEE_LIMITS, routes!(limits::get)) // GET /v1/admin/limits
        .route(access::SET_LIMITS, routes!(limits::set)) // PUT /v1/admin/limits
        .route(access::SET_LIMITS, routes!(limits::reset)) // DELETE /v1/admin/limits
}

/// The state of the cluster.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Cluster {
    /// Whether the cluster is healthy: every node with a voting replica responds, and every shard has a leader and all
    /// of its replicas.
    well: bool,
    /// The state in one line.
    #[schema(
        example = "NOT WELL: node 3 has not answered since 13:54:41 UTC; 8 shards have 2 of 3 replicas; 8 of 8 shards can be booked"
    )]
    verdict: String,
    /// Problems, the most serious first.
    troubles: Vec<Trouble>,
    /// Version of the formats that nodes may write (log entries, rows and snapshots). An operator raises it when every
    /// node supports the new version.
    #[schema(example = 4)]
    cluster_version: u32,
    /// Sorted by id.
    nodes: Vec<Node>,
    /// Sorted by id.
    shards: Vec<Shard>,
    /// The Raft group that stores the shard map. It has id 0, a replica on each node, and no venues. From cluster
    /// version 7 on, at most five of its replicas vote.
    meta: Shard,
    /// The router that sent this response.
    routers: Vec<Router>,
    /// Other routers that the nodes know. Their admin ports may be reachable only from their own machines.
    other_routers: Vec<Router>,
}

/// A problem of the cluster.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Trouble {
    /// Description of the problem.
    #[schema(example = "node 3 has not answered since 13:54:41 UTC")]
    text: String,
    /// Whether this is a fault. False for a state that is only worth a look, such as a drained node.
    is_fault: bool,
    /// What to do, or which command to run; may be empty.
    #[schema(example = "start it; if its disk is lost: rotunda node remove, then rotunda node add")]
    next: String,
}

impl From<OverviewTrouble> for Trouble {
    fn from(known: OverviewTrouble) -> Self {
        Self {
            is_fault: known.tone == Tone::Bad,
            text: known.text,
            next: known.next,
        }
    }
}

/// A node.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Node {
    /// Node id.
    id: u32,
    /// Address for routers and other nodes.
    #[schema(example = "http://127.0.0.1:7001")]
    grpc: String,
    /// Address for health checks and metrics.
    #[schema(example = "http://127.0.0.1:7101")]
    admin: String,
    /// Whether the node responded to this request.
    live: bool,
    /// Version of its program; null if unknown.
    version: Option<String>,
    /// The cluster versions that its program supports; null if unknown.
    reads: Option<Reads>,
    /// Whether the node is being drained: it transfers its leaderships to other nodes and accepts none.
    draining: bool,
    /// Whether the node runs without data and waits to be added (`rotunda node add`).
    blank: bool,
    /// Since when the node has not responded to this router; null if it responds, or was never contacted.
    #[schema(example = "2026-12-20T13:54:41Z")]
    silent_since: Option<String>,
    /// The node's region; missing if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "europe")]
    region: Option<String>,
    /// The node's zone; missing if it is a zone of its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "europe-1a")]
    zone: Option<String>,
    /// True if the node hands over its replicas and is then removed (`rotunda node leave`); otherwise missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    leaving: Option<bool>,
}

/// A range of cluster versions.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Reads {
    /// Oldest supported cluster version.
    #[schema(example = 3)]
    oldest: u32,
    /// Newest supported cluster version.
    #[schema(example = 4)]
    newest: u32,
}

/// A shard.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Shard {
    /// Shard id.
    id: u64,
    /// Grows with each change of the shard's replicas or venues.
    epoch: u64,
    /// Id of the node that leads; null if no leader is recognised by a majority of the replicas.
    leader: Option<u32>,
    /// Number of voting replicas that the shard should have; null if the nodes are too old to report it.
    #[schema(example = 3)]
    wanted: Option<u32>,
    /// Raft term: the highest that a replica reports.
    term: Option<u64>,
    /// The shard's replicas.
    replicas: Vec<Replica>,
    /// Ids of the venues in this shard.
    venues: Vec<String>,
}

/// A replica of a shard.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Replica {
    /// Id of the node that has the replica.
    node: u32,
    /// `voter` or `learner`. A learner does not count towards a majority.
    #[schema(example = "voter")]
    role: &'static str,
    /// Log index up to which the replica has applied entries; null if its node does not respond.
    applied: Option<u64>,
    /// Number of committed entries that the replica has not applied yet, as far as the responding replicas know.
    lag: Option<u64>,
    /// True if a job that has not ended adds this replica (`rotunda jobs`); otherwise missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    joining: Option<bool>,
}

/// A router.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Router {
    /// Address of the HTTP API.
    #[schema(example = "http://127.0.0.1:8080")]
    http: String,
    /// Address for health checks and metrics.
    #[schema(example = "http://127.0.0.1:9090")]
    admin: String,
    /// Version of its program.
    version: String,
}

/// Get the state of the cluster.
#[utoipa::path(
    get, path = "/v1/admin/cluster", tag = "operator",
    responses((status = 200, body = Cluster)),
)]
pub(crate) async fn status(call: Call) -> Result<Response, Problem> {
    call.parameters([])?;
    let map = call.shard_map()?;
    let deadline = call.deadline.min(Instant::now() + STATUS_TIMEOUT);
    let backend = &call.state.backend;
    let (answers, routers) = tokio::join!(backend.node_status(deadline), backend.other_routers(deadline));
    let answers = NodeAnswer::all(&map, answers);
    let latest_overview = call.state.overview.get().and_then(std::sync::Weak::upgrade);
    let silent_since = |node| latest_overview.as_ref()?.silent_since(node);
    let mut seen = overview::cluster_map(&map, &answers);
    for node in seen.nodes.iter_mut().filter(|node| node.live == Some(false)) {
        node.silent_since = silent_since(node.id);
    }
    let verdict = Verdict::of(&seen, latest_overview.as_deref().and_then(Overview::bookable));
    let meta = ShardInfo {
        id: overview::META,
        epoch: 1,
        replicas: overview::meta_replicas(&answers),
    };
    let own = Router {
        http: format!("http://{}", call.state.addresses.http),
        admin: format!("http://{}", call.state.addresses.admin),
        version: env!("CARGO_PKG_VERSION").to_owned(),
    };
    let body = Cluster {
        well: verdict.tone != Tone::Bad,
        verdict: verdict.line(),
        troubles: verdict.troubles.into_iter().map(Trouble::from).collect(),
        cluster_version: map.cluster_version(),
        nodes: answers
            .iter()
            .map(|answer| node(&map, answer, silent_since(answer.node.id)))
            .collect(),
        shards: map.shards().iter().map(|info| shard(&map, info, &answers)).collect(),
        meta: shard(&map, &meta, &answers),
        routers: vec![own],
        other_routers: routers.into_iter().map(Router::from).collect(),
    };
    Ok(no_store(json(StatusCode::OK, &body)))
}

impl From<RouterInfo> for Router {
    fn from(router: RouterInfo) -> Self {
        let RouterInfo { http, admin, version } = router;
        Self { http, admin, version }
    }
}

fn node(map: &ShardMap, answer: &NodeAnswer, silent_since: Option<u64>) -> Node {
    let (node, status) = (&answer.node, answer.status.as_ref());
    let version = status.map(|status| &status.version).unwrap_or(&node.version);
    let reads = Formats::of(version);
    Node {
        id: node.id,
        grpc: node.grpc.clone(),
        admin: status.map_or_else(|| node.admin.clone(), |status| status.admin.clone()),
        live: status.is_some(),
        version: (!version.is_empty()).then(|| release(version).to_owned()),
        reads: (!version.is_empty()).then_some(Reads {
            oldest: reads.oldest,
            newest: reads.newest,
        }),
        draining: status.is_some_and(|status| status.draining),
        blank: answer.is_blank,
        silent_since: silent_since
            .filter(|_| status.is_none())
            .and_then(|since| i64::try_from(since).ok())
            .map(|since| Timestamp(since).to_rfc3339(0)),
        region: map.region_of(node.id).map(str::to_owned),
        zone: map.zone_of(node.id).map(str::to_owned),
        leaving: map.is_leaving(node.id).then_some(true),
    }
}

fn shard(map: &ShardMap, info: &ShardInfo, answers: &[NodeAnswer]) -> Shard {
    let shard_answers = ShardAnswers::of(info.id, answers);
    Shard {
        id: info.id,
        epoch: info.epoch,
        leader: shard_answers.leader(),
        wanted: map.wanted(info.id),
        term: shard_answers.term(),
        replicas: info
            .replicas
            .iter()
            .map(|known| {
                let status = shard_answers.on(known.node);
                let is_learner = match status {
                    Some(status) => status.role == "learner",
                    None => overview::is_listed_as_learner(map, info.id, known.node),
                };
                Replica {
                    node: known.node,
                    role: if is_learner { "learner" } else { "voter" },
                    joining: (info.id != overview::META && map.is_joining(known.id)).then_some(true),
                    applied: status.map(|status| status.applied),
                    lag: shard_answers.lag(known.node),
                }
            })
            .collect(),
        venues: map.venues_of(info.id).map(|venue| venue.slug.clone()).collect(),
    }
}

/// A node's response to a status query.
pub(crate) struct NodeAnswer {
    /// The node, as in the shard map.
    pub(crate) node: NodeInfo,
    /// Its status; `None` if it did not respond.
    pub(crate) status: Option<NodeStatus>,
    /// The node runs without data, so it has no status.
    pub(crate) is_blank: bool,
}

impl NodeAnswer {
    /// Converts the nodes' responses. It drops replicas that the map no longer lists: a node that returns after its
    /// shards were moved reports them until it has deleted them.
    pub(crate) fn all(map: &ShardMap, responses: Vec<(NodeInfo, Result<NodeStatus, ClientError>)>) -> Vec<Self> {
        let answer = |(node, mut status): (NodeInfo, Result<NodeStatus, ClientError>)| {
            if let Ok(status) = &mut status {
                let is_here = |shard: &ShardInfo| shard.replicas.iter().any(|replica| replica.node == node.id);
                status
                    .replicas
                    .retain(|replica| map.shard(replica.shard).is_none_or(is_here));
            }
            Self {
                node,
                is_blank: status.as_ref().is_err_and(blank::is_error),
                status: status.ok(),
            }
        };
        responses.into_iter().map(answer).collect()
    }
}

/// What the nodes report about one shard.
pub(crate) struct ShardAnswers<'a>(Vec<(u32, &'a ReplicaStatus)>);

impl<'a> ShardAnswers<'a> {
    /// Selects the reports about `shard`.
    pub(crate) fn of(shard: u64, answers: &'a [NodeAnswer]) -> Self {
        let replicas = answers.iter().filter_map(|answer| {
            let mut replicas = answer.status.as_ref()?.replicas.iter();
            let replica = replicas.find(|replica| replica.shard == shard)?;
            Some((answer.node.id, replica))
        });
        Self(replicas.collect())
    }

    /// The report of the replica on this node.
    pub(crate) fn on(&self, node: u32) -> Option<&'a ReplicaStatus> {
        self.0
            .iter()
            .find(|(known, _)| *known == node)
            .map(|(_, replica)| *replica)
    }

    /// The highest Raft term that a replica reports.
    pub(crate) fn term(&self) -> Option<u64> {
        self.0.iter().map(|(_, replica)| replica.term).max()
    }

    /// The node that leads. A deposed leader may still report itself as leader until it notices, so the highest term
    /// decides.
    pub(crate) fn leader(&self) -> Option<u32> {
        let leaders = self.0.iter().filter(|(_, replica)| replica.role == "leader");
        let (node, replica) = leaders.max_by_key(|(_, replica)| replica.term)?;
        (Some(replica.term) == self.term()).then_some(*node)
    }

    /// Number of committed entries that the replica on this node has not applied yet.
    pub(crate) fn lag(&self, node: u32) -> Option<u64> {
        let committed = self.0.iter().map(|(_, replica)| replica.committed).max()?;
        self.on(node).map(|status| committed.saturating_sub(status.applied))
    }
}
