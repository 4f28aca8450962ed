//! A manager who makes the subscription, changes and enables it, and requests replays of all sinks. After the faults,
//! the manager waits until the sinks have caught up, and records where they are.

use std::sync::Arc;
use std::time::Duration;

use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::EventPosition;
use rotunda_booking::relay::{
    Backlog, MAX_WAITING, NewSubscription, RelayAnswer, RelayCommand, RelayOutcome, RelayQuery, Sealed, Secrets,
    SinkId, Subscription, SubscriptionChange, SubscriptionId, Target,
};
use rotunda_booking::time::Timestamp;
use rotunda_history::deliveries::FinalSink;
use rotunda_history::lines::Line;
use rotunda_outbox::{Cluster, WEBHOOK_RETRIES};
use rotunda_protocol::client::ClientError;
use tokio::time::{Instant, sleep};

use super::{BROKER, MAIL_KINDS, MAIL_RETRIES, World};
use crate::net::HostId;

/// Shortest and longest pause between two actions of the manager.
const THINK_TIME: (Duration, Duration) = (Duration::from_secs(3), Duration::from_secs(30));
/// How far a replay goes back at most, in milliseconds.
const REPLAY_MS: u64 = 20_000;
/// How long the sinks may take to catch up: the lease of a dead relay, the pause of an open circuit breaker, and the
/// events of some minutes.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(120);
/// Pause between two looks at the sinks.
const INTERVAL: Duration = Duration::from_millis(500);
/// How long the manager's client may take to learn the shard map.
const READY_TIMEOUT: Duration = Duration::from_secs(10);

/// See the module.
pub(super) struct Manager {
    world: Arc<World>,
    cluster: Arc<dyn Cluster>,
    subscription: Subscription,
}

/// Nodes cannot read a secret, so any bytes will do.
fn secret(number: u64) -> Sealed {
    Sealed {
        sealed: number.to_be_bytes().to_vec(),
        wrapped_key: vec![7; 32],
        key_number: 1,
    }
}

/// Without a key, so that some replays and rotations take effect twice.
async fn submit(cluster: &dyn Cluster, venue: VenueNo, command: RelayCommand) -> Result<RelayOutcome, ClientError> {
    let command = Command {
        key: None,
        fingerprint: 0,
        venue,
        actor: None,
        operation: Operation::Relay(Box::new(command)),
    };
    match cluster.write(command).await? {
        Outcome::Relay(outcome) => Ok(*outcome),
        other => Err(ClientError::Rejected(format!("{other:?}"))),
    }
}

async fn backlogs(cluster: &Arc<dyn Cluster>) -> Result<Vec<Backlog>, ClientError> {
    let mut backlogs = Vec::new();
    for venue in cluster.shard_map().venues().iter().map(|venue| venue.number) {
        let RelayAnswer::Backlogs { venues, .. } = cluster.relay_query(venue, RelayQuery::Backlogs).await? else {
            return Err(ClientError::Unavailable);
        };
        backlogs.extend(venues.into_iter().filter(|backlog| backlog.venue == venue));
    }
    Ok(backlogs)
}

impl Manager {
    /// Subscribes to the future events of all venues.
    pub(super) async fn subscribe(world: Arc<World>, host: HostId) -> Result<Self, ClientError> {
        let client = (world.connect)(host);
        client.ready(Instant::now() + READY_TIMEOUT).await?;
        let cluster: Arc<dyn Cluster> = Arc::new(client);
        let backlogs = backlogs(&cluster).await?;
        let new = NewSubscription {
            target: Target {
                url: "https://books.example/events".to_owned(),
                description: String::new(),
                kinds: Vec::new(),
            },
            network: None,
            venues: Vec::new(),
            starts: backlogs.iter().map(|known| (known.venue, known.next_event)).collect(),
            secrets: Secrets {
                current: secret(0),
                previous: None,
                notify: None,
            },
        };
        let home = backlogs.first().ok_or(ClientError::UnknownVenue)?.venue;
        match submit(&*cluster, home, RelayCommand::Subscribe(new)).await? {
            RelayOutcome::Subscription(subscription) => Ok(Self {
                world,
                cluster,
                subscription,
            }),
            other => Err(ClientError::Rejected(format!("{other:?}"))),
        }
    }

    pub(super) fn subscription(&self) -> SubscriptionId {
        self.subscription.id
    }

    /// Each sink at each venue.
    fn sinks(&self) -> Vec<(SinkId, VenueNo)> {
        let sinks = [
            SinkId::Mail,
            SinkId::Broker(BROKER.to_owned()),
            SinkId::Webhook(self.subscription.id),
        ];
        let venues = self.subscription.starts.iter();
        let at_venues = venues.flat_map(|(venue, _)| sinks.clone().map(|sink| (sink, *venue)));
        at_venues.collect()
    }

    /// Acts until the faults end. A request that fails is not repeated.
    pub(super) async fn meddle(&self) {
        let (mut rng, sinks) = (self.world.rng("manager"), self.sinks());
        while self.world.wait(rng.duration(THINK_TIME.0, THINK_TIME.1)).await {
            let _ = self.enable().await;
            let (sink, venue) = sinks[rng.below(sinks.len())].clone();
            let since = Timestamp(self.world.now().0.saturating_sub_unsigned(rng.between(0, REPLAY_MS)));
            let _ = match rng.below(4) {
                0 => {
                    let rotation = SubscriptionChange::RotateSecret {
                        secret: secret(rng.number()),
                        overlap_minutes: 1,
                    };
                    self.change(rotation).await
                }
                1 => self.replay(sink, venue, None).await,
                2 => match self.cluster.relay_query(venue, RelayQuery::Position(since)).await {
                    Ok(RelayAnswer::Position(to)) => self.replay(sink, venue, Some(to)).await,
                    _ => Ok(()),
                },
                _ => Ok(()),
            };
        }
    }

    async fn change(&self, change: SubscriptionChange) -> Result<(), ClientError> {
        let SubscriptionId { home, seq } = self.subscription.id;
        let command = RelayCommand::ChangeSubscription { seq, change };
        submit(&*self.cluster, home, command).await.map(drop)
    }

    /// Enables the subscription, if a relay has disabled it.
    async fn enable(&self) -> Result<(), ClientError> {
        let home = self.subscription.id.home;
        let answer = self.cluster.relay_query(home, RelayQuery::Subscriptions).await?;
        if !matches!(answer, RelayAnswer::Subscriptions(all) if all.iter().any(|known| known.disabled.is_some())) {
            return Ok(());
        }
        self.world.count("subscriptions enabled again");
        let edit = SubscriptionChange::Edit {
            url: None,
            description: None,
            kinds: None,
            notify: None,
            enabled: Some(true),
        };
        self.change(edit).await
    }

    async fn replay(&self, sink: SinkId, venue: VenueNo, to: Option<EventPosition>) -> Result<(), ClientError> {
        submit(&*self.cluster, venue, RelayCommand::Rewind { sink, to, start: None }).await?;
        self.world.count("replays of sinks");
        Ok(())
    }

    /// Waits until the relays have nothing left to do by themselves; some retries are due only in minutes or hours. In
    /// half of the runs the manager then requests them, and nothing may wait afterwards.
    pub(super) async fn wait_for_sinks(&self) -> Result<(), String> {
        self.wait_until_idle(true).await?;
        if self.world.rng("last replay").per_mille(500) {
            return Ok(());
        }
        for (sink, venue) in self.sinks() {
            let replayed = self.replay(sink, venue, None).await;
            replayed.map_err(|error| format!("a replay failed after the last fault: {error}"))?;
        }
        self.wait_until_idle(false).await
    }

    async fn wait_until_idle(&self, may_wait: bool) -> Result<(), String> {
        // Holds go on expiring, so the sinks have to reach the events that exist now.
        let (deadline, mut ends) = (Instant::now() + CATCH_UP_TIMEOUT, None);
        loop {
            let left = match (self.enable().await, backlogs(&self.cluster).await) {
                (Ok(()), Ok(backlogs)) => {
                    let ends = ends.get_or_insert_with(|| backlogs.clone());
                    let mut left = ends.iter().zip(&backlogs);
                    left.find_map(|(end, backlog)| self.work_left(backlog, end.next_event, may_wait))
                }
                (Err(error), _) | (_, Err(error)) => Some(error.to_string()),
            };
            match left {
                None => return Ok(()),
                Some(left) if Instant::now() > deadline => {
                    return Err(format!("the sinks did not catch up in {CATCH_UP_TIMEOUT:?}: {left}"));
                }
                Some(_) => sleep(INTERVAL).await,
            }
        }
    }

    /// Describes a sink that has not reached the event `end`, or has an event to retry.
    fn work_left(&self, backlog: &Backlog, end: u64, may_wait: bool) -> Option<String> {
        let venue = backlog.venue;
        let mut sinks = self.sinks().into_iter().filter(|(_, at)| *at == venue);
        sinks.find_map(|(sink, _)| {
            let mut stored = backlog.sinks.iter().map(|known| &known.progress);
            let Some(progress) = stored.find(|progress| progress.sink == sink) else {
                return (self.start(&sink, venue) < end).then(|| format!("{sink} has not begun at venue {venue}"));
            };
            let is_full = progress.waiting as usize >= MAX_WAITING;
            let has_retry = progress
                .next_retry
                .is_some_and(|due| !may_wait || due <= self.world.now());
            (has_retry || progress.position.next < end && !is_full)
                .then(|| format!("venue {venue} has events before {end}, and {progress:?}"))
        })
    }

    fn start(&self, sink: &SinkId, venue: VenueNo) -> u64 {
        match sink {
            SinkId::Webhook(_) => self.subscription.start_at(venue).next,
            SinkId::Mail | SinkId::Broker(_) => 1,
        }
    }

    /// Writes what the shards have stored about the sinks into the history.
    pub(super) async fn record_sinks(&self) -> Result<(), ClientError> {
        let mut lines = Vec::new();
        for (sink, venue) in self.sinks() {
            let (kinds, retries) = match sink {
                SinkId::Mail => (&MAIL_KINDS[..], Some(MAIL_RETRIES)),
                SinkId::Broker(_) => (&[][..], None),
                SinkId::Webhook(_) => (&[][..], Some(WEBHOOK_RETRIES)),
            };
            let mut line = FinalSink {
                sink: sink.to_string(),
                venue: venue.0,
                kinds: kinds.iter().map(|kind| kind.name().to_owned()).collect(),
                start: self.start(&sink, venue),
                attempts: retries.and_then(|retries| u32::try_from(retries.len() + 1).ok()),
                ..FinalSink::default()
            };
            match self.cluster.relay_query(venue, RelayQuery::Sink(sink)).await {
                Ok(RelayAnswer::Sink(state)) => {
                    (line.position, line.dropped) = (state.progress.position.next, state.progress.dropped);
                    line.undelivered = state.undelivered.iter().map(|event| event.before.next).collect();
                }
                // The sink has no progress.
                Ok(_) | Err(ClientError::UnknownVenue) => {}
                Err(error) => return Err(error),
            }
            lines.push(Line::Sink(line));
        }
        lines.into_iter().for_each(|line| self.world.history.write(line));
        Ok(())
    }
}
