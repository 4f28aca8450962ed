//! Steps of a rolling upgrade: drain a node before it is stopped, so that other nodes lead its shards, and raise the
//! cluster version at the end. `GET /v1/admin/cluster` shows the progress.

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use http::header::RETRY_AFTER;
use rotunda_front::body;
use rotunda_front::call::{Call, PathParams, author, json, no_store};
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::error::ClientError;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The cluster version to set.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = VersionRequest)]
pub(crate) struct VersionBody {
    /// The new version. Default: the newest that at least one node supports; if another node does not, the request
    /// fails.
    #[serde(default)]
    #[schema(example = 4)]
    version: Option<u32>,
}

/// The cluster version.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ClusterVersion {
    /// Version of the formats that nodes may write: log entries, rows and snapshots.
    #[schema(example = 4)]
    cluster_version: u32,
}

/// The progress of draining a node.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Drain {
    /// Node id.
    node: u32,
    /// Whether the node is being drained and accepts no leadership.
    draining: bool,
    /// Number of Raft groups that the node leads: shards, and the meta group, which stores the shard map. At 0 the node
    /// may be stopped.
    leads: u32,
}

/// Raise the cluster version.
///
/// This is permanent: nodes may then write formats that older releases cannot read, so older releases can no longer run
/// on this cluster's data. The request is refused with `nodes_behind` if a node does not support the version or does
/// not respond. Setting the current version again changes nothing.
#[utoipa::path(
    post, path = "/v1/admin/cluster/version", tag = "operator", request_body = Option<VersionBody>,
    responses((status = 200, body = ClusterVersion)),
    security(("admin" = [])),
)]
pub(crate) async fn finalize(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    call.parameters([])?;
    let VersionBody { version } = body::read_optional(&call.headers, &bytes)?;
    let map = call.shard_map()?;
    let now = map.cluster_version();
    if let Some(older) = version.filter(|version| *version < now) {
        return Err(Problem::new(
            Code::InvalidBody,
            format!("The cluster has version {now}, and the version can only be raised."),
        )
        .issue("/version", format!("{older} is lower than {now}")));
    }
    let by = author(&call);
    match call.state.backend.raise_version(version, &by, call.deadline).await {
        Ok(cluster_version) => {
            tracing::info!(cluster_version, by, "set the cluster version");
            Ok(no_store(json(StatusCode::OK, &ClusterVersion { cluster_version })))
        }
        Err(ClientError::Unavailable | ClientError::Unknown) => Err(outcome_unknown(
            "The cluster did not respond in time, so its version may have been raised. Send the request again; \
             repeating it is safe.",
        )),
        Err(other) => Err(call.command_problem(other)),
    }
}

/// Drain a node: transfer its leaderships to other nodes.
///
/// The node's replicas keep running, but it accepts no leadership until the drain is ended or the node restarts. The
/// response comes when the node leads nothing, or after some seconds. Repeat the request until `leads` is 0, then stop
/// the node.
#[utoipa::path(
    post, path = "/v1/admin/nodes/{node}/drain", tag = "operator",
    params(("node" = String, Path, description = "Id of the node")),
    responses((status = 200, body = Drain)),
    security(("admin" = [])),
)]
pub(crate) async fn drain(call: Call, PathParams(node): PathParams<String>) -> Result<Response, Problem> {
    set_drained(&call, &node, false).await
}

/// End the drain of a node, so that it may lead again.
///
/// The next elections decide whether it does. If the node is not drained, nothing changes.
#[utoipa::path(
    delete, path = "/v1/admin/nodes/{node}/drain", tag = "operator",
    params(("node" = String, Path, description = "Id of the node")),
    responses((status = 200, body = Drain)),
    security(("admin" = [])),
)]
pub(crate) async fn resume(call: Call, PathParams(node): PathParams<String>) -> Result<Response, Problem> {
    set_drained(&call, &node, true).await
}

async fn set_drained(call: &Call, node: &str, stop: bool) -> Result<Response, Problem> {
    call.parameters([])?;
    let map = call.shard_map()?;
    let known = node.parse().ok();
    let known = known.filter(|node| map.nodes().iter().any(|known| known.id == *node));
    let Some(id) = known else {
        return Err(Problem::new(
            Code::UnknownNode,
            format!("`{node}` is not the id of a node. GET /v1/admin/cluster lists the nodes."),
        )
        .issue("{node}", "no such node"));
    };
    match call.state.backend.drain(id, stop, call.deadline).await {
        Ok(drained) => {
            tracing::info!(
                node = id,
                drained.draining,
                drained.leads,
                by = author(call),
                "changed the drain of a node"
            );
            let body = Drain {
                node: id,
                draining: drained.draining,
                leads: drained.leads,
            };
            Ok(no_store(json(StatusCode::OK, &body)))
        }
        Err(ClientError::Unavailable | ClientError::Unknown) => Err(outcome_unknown(
            "The node did not respond in time, so the request may have taken effect. Send it again; repeating it is \
             safe.",
        )),
        Err(other) => Err(call.command_problem(other)),
    }
}

fn outcome_unknown(detail: &'static str) -> Problem {
    Problem::new(Code::OutcomeUnknown, detail).header(RETRY_AFTER, http::HeaderValue::from_static("1"))
}
