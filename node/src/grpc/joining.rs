//! The `Joining` service, by which a node without data asks others whether it may take part; see [`crate::joining`].
//! Nodes serve it before they have joined as well as after.
//!
//! A waiting node may still be in the shard map of other processes, which then call its other services. It answers
//! those calls as unavailable, and the callers turn to another node. gRPC's default would be `UNIMPLEMENTED`.

use std::sync::Arc;

use rotunda_protocol::blank;
use rotunda_protocol::proto::admin::joining_server::{Joining, JoiningServer};
use rotunda_protocol::proto::admin::{StandingReply, StandingRequest};
use rotunda_raft::proposal::payload_of;
use rotunda_raft_storage::Store;
use tonic::service::Routes;
use tonic::{Request, Response, Status};

use crate::meta::META_GROUP;
use crate::meta::controller::Meta;

/// Bytes of the log that are read to find a command: more than the entries before the first command take.
const LOG_BYTES: usize = 1 << 20;

/// The `Joining` service.
pub struct JoiningService {
    cluster: String,
    /// The meta group and the store of a node that has joined; `None` while this node has no data itself.
    serving: Option<(Arc<Meta>, Store)>,
}

impl JoiningService {
    /// The service of a node that waits.
    #[must_use]
    pub fn without_data(cluster: String) -> Self {
        Self { cluster, serving: None }
    }

    /// The service of a node that has joined.
    #[must_use]
    pub fn serving(cluster: String, meta: Arc<Meta>, store: Store) -> Self {
        let serving = Some((meta, store));
        Self { cluster, serving }
    }
}

/// All routes of a node that waits.
#[must_use]
pub fn waiting_routes(cluster: String) -> Routes {
    let elsewhere = async || blank::refusal().into_http::<axum::body::Body>();
    let routes = Routes::new(JoiningServer::new(JoiningService::without_data(cluster)));
    Routes::from(routes.into_axum_router().fallback(elsewhere))
}

/// Whether this node's log of the meta group is complete and contains no command. Then the cluster was not founded,
/// since that takes a command. The log is checked instead of the applied state, which may be older after a crash.
async fn is_unfounded(meta: &Meta, store: &Store) -> std::io::Result<bool> {
    if !meta.watch().borrow().shards.is_empty() || meta.group.status(1).purged > 0 {
        return Ok(false);
    }
    let log = store.read_log(META_GROUP, 0, LOG_BYTES).await?;
    Ok(log.iter().all(|entry| payload_of(entry).is_none()))
}

#[tonic::async_trait]
impl Joining for JoiningService {
    async fn standing(&self, request: Request<StandingRequest>) -> Result<Response<StandingReply>, Status> {
        let StandingRequest { cluster, node } = request.into_inner();
        if cluster != self.cluster {
            return Err(Status::failed_precondition(format!(
                "this is a node of cluster {:?}, the caller belongs to {cluster:?}: check --cluster and --peer",
                self.cluster
            )));
        }
        let Some((meta, store)) = &self.serving else {
            return Ok(Response::new(StandingReply {
                is_unfounded: true,
                ..StandingReply::default()
            }));
        };
        // In an older map, a node that has served may look like one that never has.
        let is_sure = meta.confirm_current().await;
        let map = meta.watch().borrow().clone();
        let is_unfounded = is_unfounded(meta, store).await;
        Ok(Response::new(StandingReply {
            is_founded: is_sure && !map.shards.is_empty(),
            is_unfounded: is_unfounded.map_err(|error| Status::internal(error.to_string()))?,
            has_been_here: map.has_served(node),
            meta_replica: map.meta_replica_of(node).unwrap_or(0),
        }))
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]

    use rotunda_protocol::proto::admin::{admin_server, joining_server};
    use rotunda_protocol::proto::booking::booking_server;
    use tonic::Code;
    use tonic::codegen::{Service as _, http};

    use super::*;

    async fn status_code(service: &str, method: &str) -> Option<Code> {
        let request = http::Request::post(format!("/{service}/{method}")).header("content-type", "application/grpc");
        let request = request.body(axum::body::Body::empty()).unwrap();
        let answer = waiting_routes("museums".to_owned())
            .into_axum_router()
            .call(request)
            .await;
        Status::from_header_map(answer.unwrap().headers()).map(|status| status.code())
    }

    #[tokio::test]
    async fn a_waiting_node_answers_unavailable() {
        for (service, method) in [
            (admin_server::SERVICE_NAME, "RemoveNode"),
            (booking_server::SERVICE_NAME, "Query"),
            (booking_server::SERVICE_NAME, "Submit"),
        ] {
            assert_eq!(status_code(service, method).await, Some(Code::Unavailable), "{method}");
        }
        // The waiting node does serve this call; the empty request is only invalid.
        assert_ne!(
            status_code(joining_server::SERVICE_NAME, "Standing").await,
            Some(Code::Unavailable)
        );
    }
}
