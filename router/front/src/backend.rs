//! The cluster as the router sees it, behind a trait, so that the whole HTTP API can be tested without a cluster.
//!
//! In production this is the cluster client of `rotunda_protocol`, which finds the leader and retries until the
//! deadline. In tests it is the state machine of a shard, in the same process. Errors are those of the client: each
//! variant says what the caller can do.

use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use rotunda_booking::command::{Command, Probe};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::Query;
use rotunda_booking::time::Timestamp;
use rotunda_protocol::client::ClusterClient;
use rotunda_telemetry::traces::{Kind, Span};
use tokio::time::Instant;

pub use rotunda_protocol::client::{
    Answered, CalendarUpdate, DrainStatus, NodeStatus, RouterInfo, Submitted, VenueUpdate,
};
pub use rotunda_protocol::error::ClientError;
pub use rotunda_protocol::limits::{ClusterLimit, ClusterLimits};
pub use rotunda_protocol::session::SessionChange;
pub use rotunda_protocol::shard_map::{NodeInfo, ShardMap};
pub use rotunda_protocol::token::{NewToken, TokenOutcome};
/// The operations of the cluster that the router uses.
pub trait Backend: Send + Sync + 'static {
    /// The newest shard map that was received; its version is 0 until the first one arrives.
    fn map(&self) -> Arc<ShardMap>;

    /// The time now, for comparison with times in the log. Backends for tests have a clock of their own.
    fn now(&self) -> Timestamp {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Timestamp(i64::try_from(now.as_millis()).unwrap_or(i64::MAX))
    }

    /// Applies a command, with retries until the deadline. Every attempt sends the same command.
    fn submit<'a>(&'a self, command: &'a Command, deadline: Instant) -> BoxFuture<'a, Result<Submitted, ClientError>>;

    /// Applies a step of a probe at a shard, on the same path as other commands. A probe is a test booking of a place
    /// that belongs to no venue, see `rotunda_router::prober`. The default is for backends without shards.
    fn probe(&self, _shard: u64, _probe: Probe, _deadline: Instant) -> BoxFuture<'_, Result<Submitted, ClientError>> {
        Box::pin(std::future::ready(Err(ClientError::Unavailable)))
    }

    /// Answers a query from a state that includes at least the log index `at_least`.
    fn query<'a>(
        &'a self,
        query: &'a Query,
        at_least: Option<u64>,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<Answered, ClientError>>;

    /// Assigns numbers and shards to the venues of a museum network that have none yet, and sets the region of
    /// each. Returns a map with all of the venues. If one of them belongs to another network, nothing is changed and
    /// the map shows that network.
    fn assign_venues<'a>(
        &'a self,
        network: &'a str,
        venues: &'a [(String, Option<String>)],
        deadline: Instant,
    ) -> BoxFuture<'a, Result<Arc<ShardMap>, ClientError>>;

    /// Creates the missing slots of the venue's rolling booking window, and removes unbooked ones that the catalogue no
    /// longer has.
    fn fill_calendar(&self, venue: VenueNo, deadline: Instant) -> BoxFuture<'_, Result<CalendarUpdate, ClientError>>;

    /// Issues a token. The shard map has it when this returns.
    fn create_token(&self, token: NewToken, deadline: Instant) -> BoxFuture<'_, Result<TokenOutcome, ClientError>>;

    /// Revokes a token. The shard map shows it when this returns. `by` is the name of the token that requests it.
    fn revoke_token<'a>(
        &'a self,
        name: &'a str,
        by: &'a str,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<TokenOutcome, ClientError>>;

    /// Opens or ends a session, or uses a sign-in link. The shard map shows it when this returns.
    fn change_session(
        &self,
        change: SessionChange,
        deadline: Instant,
    ) -> BoxFuture<'_, Result<TokenOutcome, ClientError>>;

    /// Replaces the quotas that apply at all routers. The shard map has them when this returns. `by` is the name of the
    /// token that requests it.
    fn set_limits<'a>(
        &'a self,
        limits: &'a [ClusterLimit],
        by: &'a str,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<(), ClientError>>;

    /// Raises the cluster's version to `to`, or without it to the newest version that at least one node supports. Fails
    /// if another node does not support that version. The shard map has it when this returns. `by` is the name of the
    /// token that requests it.
    fn raise_version<'a>(
        &'a self,
        to: Option<u32>,
        by: &'a str,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<u32, ClientError>>;

    /// Drains a node: it hands over its leaderships and accepts no new ones. `stop` ends the drain.
    fn drain(&self, node: u32, stop: bool, deadline: Instant) -> BoxFuture<'_, Result<DrainStatus, ClientError>>;

    /// Follows the availability of a venue: its full state, then each change, from a replica that has applied
    /// `from_index`. The stream ends with an error when it breaks. The default is for backends without change streams:
    /// it ends immediately, and availability is queried instead.
    fn watch(&self, _venue: VenueNo, _from_index: u64) -> BoxStream<'static, Result<VenueUpdate, ClientError>> {
        stream::iter([Err(ClientError::Unavailable)]).boxed()
    }

    /// Other routers that are connected to the nodes. The default is for backends without nodes.
    fn other_routers(&self, _deadline: Instant) -> BoxFuture<'_, Vec<RouterInfo>> {
        Box::pin(std::future::ready(Vec::new()))
    }

    /// Requests the status of every node in the map. The default is for backends without nodes: no node answers.
    fn node_status(&self, _deadline: Instant) -> BoxFuture<'_, Vec<(NodeInfo, Result<NodeStatus, ClientError>)>> {
        let nodes = self.map().nodes().to_vec();
        Box::pin(async move {
            nodes
                .into_iter()
                .map(|node| (node, Err(ClientError::Unavailable)))
                .collect()
        })
    }
}

/// The error as a span records it: its kind, without any details of the request.
fn failure(error: &ClientError) -> &'static str {
    match error {
        ClientError::UnknownVenue => "unknown venue",
        ClientError::Unavailable => "unavailable",
        ClientError::Overloaded => "overloaded",
        ClientError::Unknown => "outcome unknown",
        ClientError::NotYet(_) => "cluster version",
        ClientError::Rejected(_) => "rejected",
    }
}

impl Backend for ClusterClient {
    fn map(&self) -> Arc<ShardMap> {
        ClusterClient::map(self)
    }

    fn submit<'a>(&'a self, command: &'a Command, deadline: Instant) -> BoxFuture<'a, Result<Submitted, ClientError>> {
        Box::pin(async move {
            let mut span = Span::below_current(Kind::Client, "forward");
            if let Some(span) = &mut span {
                span.set("rotunda.operation", command.operation.name());
            }
            let trace = span.as_ref().map(Span::context);
            let submitted = ClusterClient::submit_traced(self, command, trace, deadline).await;
            if let (Some(span), Err(error)) = (&mut span, &submitted) {
                span.fail(failure(error));
            }
            submitted
        })
    }

    fn probe(&self, shard: u64, probe: Probe, deadline: Instant) -> BoxFuture<'_, Result<Submitted, ClientError>> {
        Box::pin(ClusterClient::probe(self, shard, probe, deadline))
    }

    fn query<'a>(
        &'a self,
        query: &'a Query,
        at_least: Option<u64>,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<Answered, ClientError>> {
        Box::pin(async move {
            let mut span = Span::below_current(Kind::Client, "ask");
            let trace = span.as_ref().map(Span::context);
            let answered = ClusterClient::query_traced(self, query, at_least, trace, deadline).await;
            if let (Some(span), Err(error)) = (&mut span, &answered) {
                span.fail(failure(error));
            }
            answered
        })
    }

    fn assign_venues<'a>(
        &'a self,
        network: &'a str,
        venues: &'a [(String, Option<String>)],
        deadline: Instant,
    ) -> BoxFuture<'a, Result<Arc<ShardMap>, ClientError>> {
        Box::pin(ClusterClient::assign_venues_in_regions(self, network, venues, deadline))
    }

    fn fill_calendar(&self, venue: VenueNo, deadline: Instant) -> BoxFuture<'_, Result<CalendarUpdate, ClientError>> {
        Box::pin(ClusterClient::fill_calendar(self, venue, deadline))
    }

    fn create_token(&self, token: NewToken, deadline: Instant) -> BoxFuture<'_, Result<TokenOutcome, ClientError>> {
        Box::pin(ClusterClient::create_token(self, token, deadline))
    }

    fn revoke_token<'a>(
        &'a self,
        name: &'a str,
        by: &'a str,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<TokenOutcome, ClientError>> {
        Box::pin(ClusterClient::revoke_token(self, name, by, deadline))
    }

    fn change_session(
        &self,
        change: SessionChange,
        deadline: Instant,
    ) -> BoxFuture<'_, Result<TokenOutcome, ClientError>> {
        Box::pin(ClusterClient::change_session(self, change, deadline))
    }

    fn set_limits<'a>(
        &'a self,
        limits: &'a [ClusterLimit],
        by: &'a str,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<(), ClientError>> {
        Box::pin(ClusterClient::set_limits(self, limits, by, deadline))
    }

    fn raise_version<'a>(
        &'a self,
        to: Option<u32>,
        by: &'a str,
        deadline: Instant,
    ) -> BoxFuture<'a, Result<u32, ClientError>> {
        Box::pin(ClusterClient::raise_version(self, to, by, deadline))
    }

    fn drain(&self, node: u32, stop: bool, deadline: Instant) -> BoxFuture<'_, Result<DrainStatus, ClientError>> {
        Box::pin(ClusterClient::drain(self, node, stop, deadline))
    }

    fn watch(&self, venue: VenueNo, from_index: u64) -> BoxStream<'static, Result<VenueUpdate, ClientError>> {
        ClusterClient::watch(self, venue, from_index).boxed()
    }

    fn other_routers(&self, deadline: Instant) -> BoxFuture<'_, Vec<RouterInfo>> {
        Box::pin(ClusterClient::other_routers(self, deadline))
    }

    fn node_status(&self, deadline: Instant) -> BoxFuture<'_, Vec<(NodeInfo, Result<NodeStatus, ClientError>)>> {
        Box::pin(ClusterClient::node_status(self, deadline))
    }
}
