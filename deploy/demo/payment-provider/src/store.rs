//! The provider's rows in memory, with their timers and the changes that are not written yet.
//!
//! A change replaces the whole row. Ids increase, so tables are ordered by creation.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::Millis;
use crate::balance::Transaction;
use crate::disputes::Dispute;
use crate::error::ApiError;
use crate::events::{Delivery, Event};
use crate::idempotency::StoredAnswer;
use crate::payments::Payment;
use crate::refunds::Refund;
use crate::sessions::Session;

/// Maximum number of sessions. New ones are refused then. Each takes some 8 KB of memory, with its payment, events and
/// stored answers.
const SESSIONS: usize = 200_000;

/// Maximum number of stored answers. New idempotency keys are refused then.
const ANSWERS: usize = 1_000_000;

/// Maximum number of events. A new event removes the oldest one, with its undelivered webhooks.
const EVENTS: usize = 20_000;

/// A row, as the journal (the state file) stores it.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Row {
    Counter(Counter),
    Session(Session),
    Payment(Payment),
    Refund(Refund),
    Dispute(Dispute),
    Transaction(Transaction),
    Event(Event),
    Delivery(Delivery),
    Answer(StoredAnswer),
}

/// Source of ids.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Counter {
    ids: u64,
    random: u64,
}

/// The table and id of a row.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Key {
    Counter,
    Session(String),
    Payment(String),
    Refund(String),
    Dispute(String),
    Transaction(String),
    Event(String),
    Delivery(String),
    Answer(String),
}

/// Changes of one request, expiry or webhook, which are written atomically.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Changes {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    put: Vec<Row>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    deleted: Vec<Key>,
}

#[derive(Debug)]
pub(crate) struct Store {
    counter: Counter,
    pub(crate) sessions: BTreeMap<String, Session>,
    pub(crate) payments: BTreeMap<String, Payment>,
    pub(crate) refunds: BTreeMap<String, Refund>,
    pub(crate) disputes: BTreeMap<String, Dispute>,
    pub(crate) transactions: BTreeMap<String, Transaction>,
    pub(crate) events: BTreeMap<String, Event>,
    pub(crate) deliveries: BTreeMap<String, Delivery>,
    pub(crate) answers: BTreeMap<String, StoredAnswer>,
    /// Index: the payment of each charge.
    pub(crate) charges: BTreeMap<String, String>,
    /// Expiries and delayed changes of rows.
    timers: BTreeSet<(Millis, Key)>,
    /// Webhooks by the time of their next attempt, except those in flight.
    webhooks: BTreeSet<(Millis, Key)>,
    changed: BTreeSet<Key>,
    /// Events whose webhooks are not scheduled yet.
    pub(crate) new_events: Vec<String>,
}

impl Row {
    fn key(&self) -> Key {
        match self {
            Self::Counter(_) => Key::Counter,
            Self::Session(row) => Key::Session(row.id.clone()),
            Self::Payment(row) => Key::Payment(row.id.clone()),
            Self::Refund(row) => Key::Refund(row.id.clone()),
            Self::Dispute(row) => Key::Dispute(row.id.clone()),
            Self::Transaction(row) => Key::Transaction(row.id.clone()),
            Self::Event(row) => Key::Event(row.id.clone()),
            Self::Delivery(row) => Key::Delivery(row.id.clone()),
            Self::Answer(row) => Key::Answer(row.key.clone()),
        }
    }
}

impl Store {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            counter: Counter { ids: 0, random: seed },
            sessions: BTreeMap::new(),
            payments: BTreeMap::new(),
            refunds: BTreeMap::new(),
            disputes: BTreeMap::new(),
            transactions: BTreeMap::new(),
            events: BTreeMap::new(),
            deliveries: BTreeMap::new(),
            answers: BTreeMap::new(),
            charges: BTreeMap::new(),
            timers: BTreeSet::new(),
            webhooks: BTreeSet::new(),
            changed: BTreeSet::new(),
            new_events: Vec::new(),
        }
    }

    /// Applies changes from the journal.
    pub(crate) fn restore(&mut self, changes: Changes) {
        for row in changes.put {
            self.insert(row);
        }
        for key in changes.deleted {
            self.remove(&key);
        }
    }

    /// Creates an id from a prefix, a sequence number and random characters.
    pub(crate) fn new_id(&mut self, prefix: &str) -> String {
        const DIGITS: &[u8; 62] = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
        self.counter.ids += 1;
        let mut random = fastrand::Rng::with_seed(self.counter.random);
        let digit = |index: u64| char::from(DIGITS[usize::try_from(index % 62).unwrap_or_default()]);
        let number = (0..7).rev().map(|place| digit(self.counter.ids / 62_u64.pow(place)));
        let id = prefix
            .chars()
            .chain(number)
            .chain((0..17).map(|_| digit(random.u64(..62))));
        let id = id.collect();
        self.counter.random = random.get_seed();
        self.changed.insert(Key::Counter);
        id
    }

    /// Inserts or replaces a row.
    pub(crate) fn put(&mut self, row: Row) {
        self.changed.insert(row.key());
        if matches!(&row, Row::Event(event) if !self.events.contains_key(&event.id))
            && self.events.len() >= EVENTS
            && let Some(oldest) = self.events.keys().next().cloned()
        {
            for delivery in self.deliveries_of(&oldest) {
                self.delete(Key::Delivery(delivery));
            }
            self.delete(Key::Event(oldest));
        }
        self.insert(row);
    }

    pub(crate) fn delete(&mut self, key: Key) {
        self.remove(&key);
        self.changed.insert(key);
    }

    /// Undelivered webhooks of an event.
    pub(crate) fn deliveries_of(&self, event: &str) -> Vec<String> {
        let from = self.deliveries.range(event.to_owned()..);
        let found = from.map(|(id, _)| id).take_while(|id| id.starts_with(event));
        found.cloned().collect()
    }

    /// Refuses a new session if there are too many.
    pub(crate) fn check_room_for_session(&self) -> Result<(), ApiError> {
        if self.sessions.len() >= SESSIONS {
            return Err(ApiError::full("Checkout Sessions", SESSIONS));
        }
        Ok(())
    }

    /// Refuses a new idempotency key if there are too many.
    pub(crate) fn check_room_for_answer(&self) -> Result<(), ApiError> {
        if self.answers.len() >= ANSWERS {
            return Err(ApiError::full("idempotency keys", ANSWERS));
        }
        Ok(())
    }

    /// The earliest timer that is due at `now`, with its time.
    pub(crate) fn next_due(&self, now: Millis) -> Option<(Millis, Key)> {
        self.timers.first().filter(|(at, _)| *at <= now).cloned()
    }

    /// Takes the next due webhook. The webhook is in flight until its result is recorded. After a restart, webhooks in
    /// flight are sent again.
    pub(crate) fn take_due_delivery(&mut self, now: Millis) -> Option<Delivery> {
        if self.webhooks.first()?.0 > now {
            return None;
        }
        match self.webhooks.pop_first()?.1 {
            Key::Delivery(id) => self.deliveries.get(&id).cloned(),
            _ => None,
        }
    }

    /// Time of the next timer or webhook.
    pub(crate) fn next_timer(&self) -> Option<Millis> {
        let next = [self.timers.first(), self.webhooks.first()];
        next.into_iter().flatten().map(|(at, _)| *at).min()
    }

    /// Changes since the last call, if any.
    pub(crate) fn take_changes(&mut self) -> Option<Changes> {
        if self.changed.is_empty() {
            return None;
        }
        let mut changes = Changes::default();
        for key in std::mem::take(&mut self.changed) {
            match self.row(&key) {
                Some(row) => changes.put.push(row),
                None => changes.deleted.push(key),
            }
        }
        Some(changes)
    }

    /// All rows, for compaction of the journal.
    pub(crate) fn rows(&self) -> impl Iterator<Item = Changes> {
        fn each<'a, T: Clone>(table: &'a BTreeMap<String, T>, row: fn(T) -> Row) -> impl Iterator<Item = Row> + 'a {
            table.values().cloned().map(row)
        }
        std::iter::once(Row::Counter(self.counter.clone()))
            .chain(each(&self.sessions, Row::Session))
            .chain(each(&self.payments, Row::Payment))
            .chain(each(&self.refunds, Row::Refund))
            .chain(each(&self.disputes, Row::Dispute))
            .chain(each(&self.transactions, Row::Transaction))
            .chain(each(&self.events, Row::Event))
            .chain(each(&self.deliveries, Row::Delivery))
            .chain(each(&self.answers, Row::Answer))
            .map(|row| Changes {
                put: vec![row],
                deleted: Vec::new(),
            })
    }

    fn row(&self, key: &Key) -> Option<Row> {
        Some(match key {
            Key::Counter => Row::Counter(self.counter.clone()),
            Key::Session(id) => Row::Session(self.sessions.get(id)?.clone()),
            Key::Payment(id) => Row::Payment(self.payments.get(id)?.clone()),
            Key::Refund(id) => Row::Refund(self.refunds.get(id)?.clone()),
            Key::Dispute(id) => Row::Dispute(self.disputes.get(id)?.clone()),
            Key::Transaction(id) => Row::Transaction(self.transactions.get(id)?.clone()),
            Key::Event(id) => Row::Event(self.events.get(id)?.clone()),
            Key::Delivery(id) => Row::Delivery(self.deliveries.get(id)?.clone()),
            Key::Answer(id) => Row::Answer(self.answers.get(id)?.clone()),
        })
    }

    fn insert(&mut self, row: Row) {
        let key = row.key();
        self.stop_timer(&key);
        match row {
            Row::Counter(row) => self.counter = row,
            Row::Session(row) => drop(self.sessions.insert(row.id.clone(), row)),
            Row::Payment(row) => {
                if let Some(charge) = &row.charge {
                    self.charges.insert(charge.id.clone(), row.id.clone());
                }
                self.payments.insert(row.id.clone(), row);
            }
            Row::Refund(row) => drop(self.refunds.insert(row.id.clone(), row)),
            Row::Dispute(row) => drop(self.disputes.insert(row.id.clone(), row)),
            Row::Transaction(row) => drop(self.transactions.insert(row.id.clone(), row)),
            Row::Event(row) => drop(self.events.insert(row.id.clone(), row)),
            Row::Delivery(row) => drop(self.deliveries.insert(row.id.clone(), row)),
            Row::Answer(row) => drop(self.answers.insert(row.key.clone(), row)),
        }
        if let Some(at) = self.due(&key) {
            self.timers_of(&key).insert((at, key));
        }
    }

    fn remove(&mut self, key: &Key) {
        self.stop_timer(key);
        match key {
            // These are never deleted.
            Key::Counter | Key::Payment(_) => {}
            Key::Session(id) => drop(self.sessions.remove(id)),
            Key::Refund(id) => drop(self.refunds.remove(id)),
            Key::Dispute(id) => drop(self.disputes.remove(id)),
            Key::Transaction(id) => drop(self.transactions.remove(id)),
            Key::Event(id) => drop(self.events.remove(id)),
            Key::Delivery(id) => drop(self.deliveries.remove(id)),
            Key::Answer(id) => drop(self.answers.remove(id)),
        }
    }

    fn stop_timer(&mut self, key: &Key) {
        if let Some(at) = self.due(key) {
            self.timers_of(key).remove(&(at, key.clone()));
        }
    }

    fn timers_of(&mut self, key: &Key) -> &mut BTreeSet<(Millis, Key)> {
        match key {
            Key::Delivery(_) => &mut self.webhooks,
            _ => &mut self.timers,
        }
    }

    /// Time of a row's expiry or delayed change.
    fn due(&self, key: &Key) -> Option<Millis> {
        match key {
            Key::Session(id) => self.sessions.get(id).and_then(Session::due),
            Key::Payment(id) => self.payments.get(id).and_then(Payment::due),
            Key::Refund(id) => self.refunds.get(id).and_then(Refund::due),
            Key::Delivery(id) => self.deliveries.get(id).map(|row| row.at),
            Key::Answer(id) => self.answers.get(id).map(|row| row.expires_at),
            Key::Counter | Key::Dispute(_) | Key::Transaction(_) | Key::Event(_) => None,
        }
    }
}
