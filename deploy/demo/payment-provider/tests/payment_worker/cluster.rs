//! The cluster: a shard for each museum, which applies the booking rules to rows in memory, at the time of the tests'
//! clock.

use std::collections::BTreeMap;

use futures::future::BoxFuture;
use rotunda_booking::command::{Command, Entry, Operation, Rules};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::OrderCommand;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;
use rotunda_inventory::queries;
use rotunda_inventory::rows::MapRows;
use rotunda_inventory::{Inventory, Limits};
use rotunda_payments::worker::{Cluster, ClusterError};

use crate::museums::{MUSEUMS, founding};
use crate::world::{Shared, pause};

/// The shards of all museums.
pub(crate) struct Shards {
    shards: BTreeMap<VenueNo, (Inventory, MapRows)>,
    index: u64,
}

impl Shards {
    pub(crate) fn new(now: Timestamp) -> Self {
        let empty = |venue| (venue, (Inventory::new(Limits::default()), MapRows::new()));
        let mut shards = Self {
            shards: MUSEUMS.map(empty).into(),
            index: 0,
        };
        for venue in MUSEUMS {
            for operation in founding(venue) {
                shards.apply(now, venue, operation);
            }
        }
        shards
    }

    pub(crate) fn apply(&mut self, now: Timestamp, venue: VenueNo, operation: Operation) -> Outcome {
        self.index += 1;
        let command = Command {
            key: None,
            fingerprint: 0,
            venue,
            actor: None,
            operation,
        };
        let entry = Entry {
            rules: Rules::NEWEST,
            stamp: now,
            commands: vec![command],
        };
        let (inventory, rows) = self.shards.get_mut(&venue).expect("a museum");
        let mut replies = inventory.apply(rows, self.index, &entry).unwrap();
        rows.commit();
        replies.remove(0).outcome
    }

    /// Expires the holds whose deadline has passed, as a leader does.
    pub(crate) fn expire(&mut self, now: Timestamp) {
        for venue in MUSEUMS {
            self.apply(now, venue, Operation::Expire { limit: 1_000 });
        }
    }

    /// Answers a query. A query for tasks gets those of all shards.
    pub(crate) fn query(&self, query: &Query) -> Answer {
        let answer = |venue| queries::answer(&self.shards[&venue].1, query).unwrap();
        if !matches!(query, Query::Tasks { .. }) {
            return answer(query.venue());
        }
        let tasks = MUSEUMS.into_iter().flat_map(|venue| match answer(venue) {
            Answer::Tasks(tasks) => tasks,
            other => panic!("{other:?}"),
        });
        Answer::Tasks(tasks.collect())
    }

    /// A backup of a museum's shard.
    pub(crate) fn backup(&self, venue: VenueNo) -> MapRows {
        self.shards[&venue].1.clone()
    }

    pub(crate) fn restore(&mut self, venue: VenueNo, backup: MapRows) {
        let mut inventory = Inventory::new(Limits::default());
        inventory.load(&backup).unwrap();
        self.shards.insert(venue, (inventory, backup));
    }
}

/// A worker's access to the cluster. Commands and their answers can get lost, queries cannot.
pub(crate) struct Access(pub(crate) Shared);

impl Cluster for Access {
    fn submit(&self, venue: VenueNo, command: OrderCommand) -> BoxFuture<'_, Result<Outcome, ClusterError>> {
        Box::pin(async move {
            pause().await;
            let outcome = {
                let state = &mut *self.0.lock();
                let loses = |state: &mut crate::world::State| state.random.u8(0..100) < state.lost_commands;
                if loses(state) {
                    state.note(|| format!("museum {}: no answer, nothing done: {command:?}", venue.0));
                    return Err(ClusterError("no leader".to_owned()));
                }
                let text = format!("{command:?}");
                let outcome = state
                    .shards
                    .apply(state.now, venue, Operation::Order(Box::new(command)));
                state.note(|| format!("museum {}: {text} -> {}", venue.0, crate::world::brief(&outcome)));
                if loses(state) {
                    state.note(|| "that answer is lost".to_owned());
                    return Err(ClusterError("the connection was lost".to_owned()));
                }
                outcome
            };
            pause().await;
            Ok(outcome)
        })
    }

    fn query(&self, query: Query) -> BoxFuture<'_, Result<Answer, ClusterError>> {
        Box::pin(async move {
            pause().await;
            Ok(self.0.lock().shards.query(&query))
        })
    }

    fn random(&self) -> u64 {
        self.0.lock().random.u64(..)
    }

    fn now(&self) -> Timestamp {
        self.0.lock().now
    }
}
