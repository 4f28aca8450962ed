//! The cluster, as a relay uses it.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::relay::{RelayAnswer, RelayCommand, RelayOutcome, RelayQuery};
use rotunda_protocol::client::{ClientError, ClusterClient};
use rotunda_protocol::shard_map::ShardMap;
use tokio::time::Instant;

/// Deadline of each call. Shorter than half of a lease, so that a renewal is tried again before the lease ends.
const DEADLINE: Duration = Duration::from_secs(4);

/// The shards. Each call ends within a few seconds.
pub trait Cluster: Send + Sync + 'static {
    /// The newest known shard map.
    fn shard_map(&self) -> Arc<ShardMap>;

    /// Answers a query from a state with all acknowledged writes.
    fn read(&self, query: Query) -> BoxFuture<'_, Result<Answer, ClientError>>;

    /// Applies a command.
    fn write(&self, command: Command) -> BoxFuture<'_, Result<Outcome, ClientError>>;
}

impl Cluster for ClusterClient {
    fn shard_map(&self) -> Arc<ShardMap> {
        self.map()
    }

    fn read(&self, query: Query) -> BoxFuture<'_, Result<Answer, ClientError>> {
        Box::pin(async move { Ok(self.query(&query, None, Instant::now() + DEADLINE).await?.answer) })
    }

    fn write(&self, command: Command) -> BoxFuture<'_, Result<Outcome, ClientError>> {
        Box::pin(async move { Ok(self.submit(&command, Instant::now() + DEADLINE).await?.reply.outcome) })
    }
}

impl dyn Cluster {
    /// Answers a query of a relay.
    ///
    /// # Errors
    /// As [`Cluster::read`]; `UnknownVenue` also if the venue has no catalogue yet, or the sink no progress.
    pub async fn relay_query(&self, venue: VenueNo, query: RelayQuery) -> Result<RelayAnswer, ClientError> {
        match self.read(Query::Relay { venue, query }).await? {
            Answer::Relay(answer) => Ok(*answer),
            _ => Err(ClientError::UnknownVenue),
        }
    }

    /// Applies a command that is idempotent by its content. A refusal is returned as `Rejected`.
    pub(crate) async fn relay_command(
        &self,
        venue: VenueNo,
        command: RelayCommand,
    ) -> Result<RelayOutcome, ClientError> {
        let command = Command {
            key: None,
            fingerprint: 0,
            venue,
            actor: None,
            operation: Operation::Relay(Box::new(command)),
        };
        match self.write(command).await? {
            Outcome::Relay(outcome) => Ok(*outcome),
            Outcome::Refused(refusal) => Err(ClientError::Rejected(refusal.detail)),
            _ => Err(ClientError::Unknown),
        }
    }
}
