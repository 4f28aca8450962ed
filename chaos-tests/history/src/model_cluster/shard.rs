//! One shard of the model cluster: a log that cannot fail, applied by the product's booking rules.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rotunda_booking::codec;
use rotunda_booking::command::{Command, Entry, Operation, Rules};
use rotunda_booking::ids::{BookingId, SlotRef, TicketId, VenueNo};
use rotunda_booking::orders::OrderCommand;
use rotunda_booking::outcome::{Outcome, Reply};
use rotunda_booking::query::MAX_AVAILABILITY_DAYS;
use rotunda_booking::query::{Answer, EventKind, Query};
use rotunda_booking::relay::SinkId;
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_inventory::queries;
use rotunda_inventory::rows::MapRows;
use rotunda_inventory::{Inventory, Limits};

use super::catalogue::{self, START_MS};
use crate::deliveries::{FinalSink, Receipt, ReceiptResult};
use crate::documents::SeenDocument;
use crate::invariants::books::VenueBooks;
use crate::invariants::replay::read_events;
use crate::lines::{FinalBooking, FinalSlot, LogDigest, LogLine, StateHash};
use crate::messages::OpResponse;
use crate::reader::SavedHistory;
use crate::text::{Bytes, Digest};

const NODES: [u32; 3] = [1, 2, 3];
/// The history has a state hash at each multiple of this log index, and one at the end.
const HASH_EVERY: u64 = 100;
/// Maximum number of holds that one command expires.
const EXPIRY_LIMIT: u32 = 8;
/// Number of tickets that gates scan: the latest ones. There are few, so that several gates scan the same one.
const MAX_TICKETS: usize = 12;

#[derive(Debug)]
pub(super) struct Shard {
    id: u64,
    pub(super) venue: VenueNo,
    /// Number of days with slots.
    pub(super) days: i32,
    pub(super) slots: Vec<SlotRef>,
    inventory: Inventory,
    rows: MapRows,
    index: u64,
    term: u64,
    has_leader: bool,
    /// The commands of the next log entry, each with the number of the client's request.
    waiting: Vec<(usize, Command)>,
    /// The deadlines of holds.
    deadlines: BTreeSet<(Timestamp, BookingId)>,
    /// All bookings, with the log index at which each was last held or extended.
    bookings: BTreeMap<BookingId, u64>,
    /// The latest issued tickets.
    pub(super) tickets: VecDeque<TicketId>,
    log: Vec<LogLine>,
    /// State hashes, each with its log index.
    hashes: Vec<(u64, [u8; 16])>,
}

impl Shard {
    pub(super) fn new(id: u64, days: i32) -> Self {
        let venue = VenueNo(u32::try_from(id).unwrap_or(1));
        let definition = catalogue::definition(venue);
        let plans = catalogue::plans(&definition, days);
        let mut shard = Shard {
            id,
            venue,
            days,
            slots: plans
                .iter()
                .filter(|plan| plan.product != catalogue::EVENING)
                .flat_map(catalogue::slot_refs)
                .collect(),
            inventory: Inventory::new(Limits::default()),
            rows: MapRows::new(),
            index: 0,
            term: 0,
            has_leader: false,
            waiting: Vec::new(),
            deadlines: BTreeSet::new(),
            bookings: BTreeMap::new(),
            tickets: VecDeque::new(),
            log: Vec::new(),
            hashes: Vec::new(),
        };
        shard.elect();
        let import = Operation::ImportVenue(Box::new(definition));
        for operation in std::iter::once(import).chain(plans.into_iter().map(Operation::SetSlots)) {
            shard.append(0, vec![shard.proposer_command(operation)]);
        }
        shard
    }

    /// A command that the leader itself proposes, not a client. It has no idempotency key.
    fn proposer_command(&self, operation: Operation) -> Command {
        Command {
            key: None,
            fingerprint: 0,
            venue: self.venue,
            actor: None,
            operation,
        }
    }

    pub(super) fn is_led(&self) -> bool {
        self.has_leader
    }

    pub(super) fn stop(&mut self) {
        self.has_leader = false;
        self.waiting.clear();
    }

    /// Elects a new leader, which first writes an empty entry.
    pub(super) fn elect(&mut self) {
        self.has_leader = true;
        self.term += 1;
        self.index += 1;
        self.write(Bytes::default(), None);
    }

    /// Writes the entry at the current index.
    fn write(&mut self, payload: Bytes, replies: Option<Bytes>) {
        self.log.push(LogLine {
            line: 0,
            shard: self.id,
            index: self.index,
            term: self.term,
            node: None,
            payload,
            replies,
        });
    }

    /// Adds a command to the next entry. Returns true if it is the first one.
    pub(super) fn propose(&mut self, request: usize, command: Command) -> bool {
        self.waiting.push((request, command));
        self.waiting.len() == 1
    }

    /// Commits the waiting commands as one entry. Returns the requests with their replies.
    pub(super) fn flush(&mut self, now: u64) -> Vec<(usize, Reply)> {
        let (requests, commands): (Vec<usize>, Vec<Command>) = std::mem::take(&mut self.waiting).into_iter().unzip();
        if commands.is_empty() || !self.has_leader {
            return Vec::new();
        }
        requests.into_iter().zip(self.append(now, commands)).collect()
    }

    /// Expires the holds that are due.
    pub(super) fn expire(&mut self, now: u64) {
        let due = |shard: &Shard| {
            let first = shard.deadlines.first();
            first.is_some_and(|(deadline, _)| *deadline <= stamp(now))
        };
        if self.has_leader && due(self) {
            self.append(
                now,
                vec![self.proposer_command(Operation::Expire { limit: EXPIRY_LIMIT })],
            );
            let passed = stamp(now);
            let later = self.deadlines.split_off(&(Timestamp(passed.0 + 1), LEAST_BOOKING_ID));
            let left = std::mem::replace(&mut self.deadlines, later);
            // Holds beyond the limit stay here, for the next call to expire.
            self.deadlines.extend(left.into_iter().skip(EXPIRY_LIMIT as usize));
        }
    }

    /// Applies a command of an order as an entry of its own.
    pub(super) fn order(&mut self, now: u64, command: OrderCommand) -> Outcome {
        self.submit(now, Operation::Order(Box::new(command)))
    }

    /// Applies an operation as an entry of its own.
    pub(super) fn submit(&mut self, now: u64, operation: Operation) -> Outcome {
        let command = self.proposer_command(operation);
        match self.append(now, vec![command]).pop() {
            Some(reply) => reply.outcome,
            None => unreachable!("each command has a reply"),
        }
    }

    /// Applies commands as one entry. Returns their replies.
    fn append(&mut self, now: u64, commands: Vec<Command>) -> Vec<Reply> {
        self.index += 1;
        let entry = Entry {
            rules: Rules::NEWEST,
            stamp: stamp(now),
            commands,
        };
        let Ok(replies) = self.inventory.apply(&mut self.rows, self.index, &entry) else {
            unreachable!("rows in a map do not fail");
        };
        self.rows.commit();
        for (command, reply) in entry.commands.iter().zip(&replies) {
            let changes = matches!(
                command.operation,
                Operation::Hold(_) | Operation::HoldWith(..) | Operation::Extend { .. }
            );
            if let (true, Outcome::Booking(view)) = (changes, &reply.outcome) {
                self.bookings.insert(view.id, self.index);
                self.deadlines.extend(view.expires_at.map(|at| (at, view.id)));
            }
            self.remember_tickets(command, reply);
        }
        self.write(
            Bytes(codec::encode_entry(&entry).to_vec()),
            Some(Bytes(codec::encode_replies(&replies).to_vec())),
        );
        if self.index.is_multiple_of(HASH_EVERY) {
            self.hashes.push((self.index, self.inventory.state_hash()));
        }
        replies
    }

    fn remember_tickets(&mut self, command: &Command, reply: &Reply) {
        let view = match (&command.operation, &reply.outcome) {
            (Operation::Confirm { .. }, Outcome::Booking(view)) => view,
            (_, Outcome::Rebooked { booking, .. }) => booking,
            _ => return,
        };
        self.tickets.extend(view.tickets.iter().map(|ticket| ticket.id));
        let old = self.tickets.len().saturating_sub(MAX_TICKETS);
        self.tickets.drain(..old);
    }

    pub(super) fn read(&self, query: &Query) -> Option<(u64, OpResponse)> {
        let response = match queries::answer(&self.rows, query).ok()? {
            Answer::Booking(view) => OpResponse::of_booking(&view),
            Answer::Availability { slots, .. } => OpResponse::of_slots(&slots),
            _ => return None,
        };
        Some((self.index, response))
    }

    /// Adds the final state to the history, the same for all replicas.
    pub(super) fn end(mut self, saved: &mut SavedHistory) {
        self.hashes.push((self.index, self.inventory.state_hash()));
        let (shard, index) = (self.id, self.index);
        let (from, to) = catalogue::days(self.days);
        for node in NODES {
            let entries = self
                .log
                .iter()
                .map(|line| (line.index, line.term, line.payload.0.as_slice()));
            saved.logs.push(LogDigest::over(node, shard, entries));
            saved.hashes.extend(self.hashes.iter().map(|(index, hash)| StateHash {
                line: 0,
                node,
                shard,
                index: *index,
                hash: Digest(*hash),
            }));
            for booking in self.bookings.keys().copied() {
                let Ok(Answer::Booking(view)) = queries::answer(&self.rows, &Query::Booking { booking }) else {
                    unreachable!("{booking} was acknowledged but does not exist");
                };
                saved.final_bookings.push(FinalBooking {
                    line: 0,
                    node,
                    shard,
                    index,
                    booking,
                    status: Some(view.status),
                    total: view.total,
                });
            }
            // One response covers at most this many days, and a long run has slots on more days.
            for first in (from.0..=to.0).step_by(MAX_AVAILABILITY_DAYS as usize) {
                let query = Query::Availability {
                    venue: self.venue,
                    product: None,
                    from: ServiceDay(first),
                    to: to.min(ServiceDay(first + MAX_AVAILABILITY_DAYS - 1)),
                };
                let Ok(Answer::Availability { slots, .. }) = queries::answer(&self.rows, &query) else {
                    unreachable!("the venue exists, and the query covers no more days than one response may have");
                };
                saved.final_slots.extend(slots.into_iter().map(|view| FinalSlot {
                    line: 0,
                    node,
                    shard,
                    index,
                    venue: self.venue.0,
                    slot: view.slot,
                    capacity: view.capacity,
                    held: view.held,
                    confirmed: view.confirmed,
                }));
            }
        }
        saved.entries.append(&mut self.log);
        let documents = VenueBooks::read(&self.rows, self.venue).documents;
        let seen = documents.iter().map(|document| SeenDocument::new(self.venue, document));
        saved.documents.extend(seen);
        self.deliver_mail(saved);
    }

    /// Adds a sink that has got the events of all sales, each once.
    fn deliver_mail(&self, saved: &mut SavedHistory) {
        let (sink, kind) = (SinkId::Mail, EventKind::OrderConfirmed);
        for (VenueNo(venue), events) in read_events(&self.rows, &[kind]) {
            saved.receipts.extend(events.iter().map(|event| {
                let id = format!("model:{venue}:{}", event.view.number);
                Receipt::new(&sink, id, venue, event, ReceiptResult::Stored, 0)
            }));
            saved.sinks.push(FinalSink {
                sink: sink.to_string(),
                venue,
                kinds: vec![kind.name().to_owned()],
                start: 1,
                attempts: Some(1),
                position: events.last().map_or(1, |event| event.view.end.next),
                ..FinalSink::default()
            });
        }
    }
}

/// Sorts before every real booking id.
const LEAST_BOOKING_ID: BookingId = BookingId {
    venue: VenueNo(0),
    seq: 0,
    secret: 0,
};

fn stamp(now: u64) -> Timestamp {
    Timestamp(START_MS + i64::try_from(now / 1_000_000).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// One availability response covers at most 366 days. A generated history of 719 days once lacked the slots of the
    /// later days, so the invariants reported a violation.
    #[test]
    fn a_history_of_over_a_year_lists_every_final_slot() {
        let shard = Shard::new(1, 2 * MAX_AVAILABILITY_DAYS + 1);
        let planned: BTreeSet<SlotRef> = shard.slots.iter().cloned().collect();
        let mut saved = SavedHistory::default();
        shard.end(&mut saved);
        for node in NODES {
            let is_for_clients = |slot: &&FinalSlot| slot.slot.product != catalogue::EVENING;
            let of_node = saved.final_slots.iter().filter(|slot| slot.node == node);
            let ended = of_node.filter(is_for_clients);
            let ended: Vec<SlotRef> = ended.map(|slot| slot.slot.clone()).collect();
            assert_eq!(ended.len(), planned.len(), "node {node}");
            assert_eq!(ended.into_iter().collect::<BTreeSet<_>>(), planned, "node {node}");
        }
    }
}
