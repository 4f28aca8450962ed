//! Replays a shard's log from an empty state by the product's own rules. This gives the replies that the history lacks,
//! the state hashes to compare with those of the replicas, the final state of the orders ([`OrderBooks`]), the
//! venues' books ([`VenueBooks`]), and the events.

use std::collections::{BTreeMap, BTreeSet};

use rotunda_booking::command::{Entry, Operation};
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::ledger::Account;
use rotunda_booking::orders::{OrderId, OrderView};
use rotunda_booking::outcome::{BookingView, Outcome, Reply};
use rotunda_booking::query::{Answer, EventKind, EventPosition, MAX_EVENTS, Query};
use rotunda_booking::relay::{FeedEvent, RelayAnswer, RelayQuery};
use rotunda_inventory::idempotency::KeyWindow;
use rotunda_inventory::queries;
use rotunda_inventory::rows::MapRows;
use rotunda_inventory::{Inventory, Limits};

use super::books::{VenueBooks, posted};
use super::evidence::catalogue_of;
use super::leg_changes::holds_leg;

/// Maximum number of differing replies that are kept.
const MAX_MISMATCHES: usize = 25;

/// The result of a replay.
#[derive(Debug, Default)]
pub struct Replayed {
    /// State hashes of the replay, at each log index for which the history has a replica's hash.
    pub hashes: BTreeMap<u64, [u8; 16]>,
    /// Replies in the history that differ from what the product's rules returned in the replay: index and description.
    pub mismatches: Vec<(u64, String)>,
    /// Why the replay failed, if it did.
    pub failure: Option<String>,
    /// The last index that was applied.
    pub last_applied: u64,
    /// The orders and legs of the shard.
    pub orders: OrderBooks,
    /// The books of the venues that have orders, vouchers, goods or a seller. Other venues may have millions of sales.
    pub books: BTreeMap<VenueNo, VenueBooks>,
    /// The events of each venue, of those kinds that an invariant needs for this history.
    pub events: BTreeMap<VenueNo, Vec<FeedEvent>>,
}

/// A shard's orders, legs and clearing accounts at the end of its log. Histories do not contain these, so they are read
/// from the replay. Invariant I11 shows that the replicas have the same state.
#[derive(Debug, Default)]
pub struct OrderBooks {
    /// The orders whose first venue is in this shard.
    pub orders: Vec<OrderView>,
    /// The bookings of this shard that are legs of orders: an order has one leg at each of its venues. The order itself
    /// may be in another shard.
    pub legs: BTreeMap<BookingId, BookingView>,
    /// Balance of the ledger's account `clearing` for each booking, by venue and sequence number.
    pub clearing: BTreeMap<(VenueNo, u64), i64>,
}

pub(super) struct Replay {
    rows: MapRows,
    inventory: Inventory,
    /// Indexes for which the history has a state hash.
    hashed: BTreeSet<u64>,
    replayed: Replayed,
    orders: BTreeSet<OrderId>,
    legs: BTreeSet<BookingId>,
    /// The venues whose books are read at the end.
    with_books: BTreeSet<VenueNo>,
}

impl Replay {
    /// `window` is the `recent` and `spill` of the cluster's [`KeyWindow`], if they differ from the default.
    pub(super) fn new(window: Option<(u64, u64)>, hashed: BTreeSet<u64>) -> Self {
        let window = window.map_or_else(KeyWindow::default, |(recent, spill)| KeyWindow { recent, spill });
        Replay {
            rows: MapRows::new(),
            inventory: Inventory::with_key_window(Limits::default(), window),
            hashed,
            replayed: Replayed::default(),
            orders: BTreeSet::new(),
            legs: BTreeSet::new(),
            with_books: BTreeSet::new(),
        }
    }

    /// Applies an entry and returns the replies. Returns `None` if the rules failed at this entry or before.
    pub(super) fn apply(&mut self, index: u64, entry: &Entry, recorded: Option<&[Reply]>) -> Option<Vec<Reply>> {
        if self.replayed.failure.is_some() {
            return None;
        }
        match self.inventory.apply(&mut self.rows, index, entry) {
            Ok(replies) => {
                self.rows.commit();
                for (command, reply) in entry.commands.iter().zip(&replies) {
                    self.find_orders(&command.operation, &reply.outcome);
                    if needs_books(&command.operation) {
                        self.with_books.insert(command.venue);
                    }
                }
                if let Some((expected, recorded)) = recorded.and_then(|recorded| {
                    let pairs = replies.iter().zip(recorded);
                    pairs.into_iter().find(|(expected, recorded)| expected != recorded)
                }) && self.replayed.mismatches.len() < MAX_MISMATCHES
                {
                    let text = format!("{recorded:?}, but the rules give {expected:?}");
                    self.replayed.mismatches.push((index, text));
                }
                self.skip(index);
                Some(replies)
            }
            Err(error) => {
                self.replayed.failure = Some(format!("at index {index}: {error}"));
                None
            }
        }
    }

    /// Marks an index as applied, and keeps the state hash if the history has one for this index. Raft's own entries
    /// have no commands, so this is all that they need.
    pub(super) fn skip(&mut self, index: u64) {
        if self.replayed.failure.is_none() {
            self.replayed.last_applied = index;
            if self.hashed.contains(&index) {
                self.replayed.hashes.insert(index, self.inventory.state_hash());
            }
        }
    }

    /// Remembers the orders and legs that a command of an order concerns.
    fn find_orders(&mut self, operation: &Operation, outcome: &Outcome) {
        match (operation, outcome) {
            (Operation::Order(_), Outcome::Order(view)) => {
                self.orders.insert(view.id);
                let home = view.order.legs.first().and_then(|leg| leg.booking);
                self.legs.extend(home);
            }
            (operation, Outcome::Booking(view)) if holds_leg(operation) => {
                self.legs.insert(view.id);
            }
            _ => {}
        }
    }

    /// A booking in the current state.
    pub(super) fn booking(&self, booking: BookingId) -> Option<BookingView> {
        match queries::answer(&self.rows, &Query::Booking { booking }) {
            Ok(Answer::Booking(view)) => Some(view),
            _ => None,
        }
    }

    pub(super) fn end(mut self, kinds: &[EventKind]) -> Replayed {
        self.replayed.events = read_events(&self.rows, kinds);
        let read = |venue: &VenueNo| (*venue, VenueBooks::read(&self.rows, *venue));
        self.replayed.books = self.with_books.iter().map(read).collect();
        self.replayed.orders = self.order_books();
        self.replayed
    }

    fn order_books(&self) -> OrderBooks {
        let read = |order: &OrderId| match queries::answer(&self.rows, &Query::Order { order: *order }) {
            Ok(Answer::Order(view)) => Some(*view),
            _ => None,
        };
        let legs = self.legs.iter().filter_map(|id| Some((*id, self.booking(*id)?)));
        let mut books = OrderBooks {
            orders: self.orders.iter().filter_map(read).collect(),
            legs: legs.collect(),
            clearing: BTreeMap::new(),
        };
        for (venue, of_venue) in &self.replayed.books {
            for line in &of_venue.ledger {
                let amount = posted(line, Account::Clearing);
                if amount != 0 {
                    *books.clearing.entry((*venue, line.booking)).or_default() += amount;
                }
            }
        }
        books
    }
}

fn needs_books(operation: &Operation) -> bool {
    let definition = catalogue_of(operation);
    matches!(operation, Operation::Order(_) | Operation::Voucher(_))
        || definition.is_some_and(|definition| definition.seller.is_some() || !definition.goods.is_empty())
}

/// The events of some kinds in a shard's rows, by venue.
pub(crate) fn read_events(rows: &MapRows, kinds: &[EventKind]) -> BTreeMap<VenueNo, Vec<FeedEvent>> {
    let answer = |venue, query| match queries::answer(rows, &Query::Relay { venue, query }) {
        Ok(Answer::Relay(answer)) => Some(*answer),
        _ => None,
    };
    let feed = |venue| {
        let (mut events, mut next) = (Vec::new(), Some(EventPosition::default()));
        while let Some(after) = next.take() {
            let (kinds, limit) = (kinds.to_vec(), MAX_EVENTS);
            if let Some(RelayAnswer::Feed(page)) = answer(venue, RelayQuery::Feed { after, kinds, limit }) {
                events.extend(page.events);
                next = page.more.then_some(page.end);
            }
        }
        (venue, events)
    };
    match answer(VenueNo(0), RelayQuery::Backlogs) {
        Some(RelayAnswer::Backlogs { venues, .. }) => venues.iter().map(|backlog| feed(backlog.venue)).collect(),
        _ => BTreeMap::new(),
    }
}
