//! The events of one sink and venue that were read and are not delivered yet, and which of them is next. Pure: times
//! are passed in.
//!
//! An event is *ready* if it is due, is not in flight, and no earlier event of its subject (a booking or a slot) is in
//! the window. Parked events hold up nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rotunda_booking::query::EventPosition;
use rotunda_booking::relay::{FeedEvent, MAX_PARKED, MAX_WAITING, SinkState, Undelivered};
use rotunda_booking::time::Timestamp;
use tokio::time::Instant;
use xxhash_rust::xxh3::xxh3_64;

use crate::mutant::mutant;
use crate::time::Now;

/// The stored time of an event that is due whatever a relay's clock says.
const IMMEDIATELY: Timestamp = Timestamp(0);

/// See the module.
pub(crate) struct Window {
    /// Position after the last event that was read.
    read: EventPosition,
    /// The highest number of an event that was delivered or has had an attempt that counts. The stored position is after
    /// it, but before later events that are ready, so that the lag of a sink includes them.
    settled: u64,
    waiting: BTreeMap<u64, Entry>,
    parked: BTreeMap<u64, Undelivered>,
    dropped: u64,
    /// Subject and number of each waiting event.
    subjects: BTreeSet<(u64, u64)>,
    /// Due time and number of the first event of each subject, unless it is in flight.
    queue: BTreeSet<(Instant, u64)>,
    /// Events whose retry is early if the receiver is reached.
    unreachable: BTreeSet<u64>,
}

struct Entry {
    stored: Undelivered,
    /// `None` until the event is read again, if an earlier lease has left it.
    event: Option<FeedEvent>,
    /// `stored.due` by the monotonic clock.
    due: Instant,
    /// Whether the next attempt is earlier than the schedule says.
    is_early: bool,
}

/// What a ready event needs.
pub(crate) enum Ready {
    /// An attempt.
    Attempt,
    /// It has to be read from the outbox, after this position.
    Read(EventPosition),
}

impl Window {
    pub(crate) fn resume(state: &SinkState, now: Now) -> Self {
        let position = state.progress.position;
        let mut window = Self {
            read: position,
            settled: position.next.saturating_sub(1),
            waiting: BTreeMap::new(),
            parked: BTreeMap::new(),
            dropped: state.progress.dropped,
            subjects: BTreeSet::new(),
            queue: BTreeSet::new(),
            unreachable: BTreeSet::new(),
        };
        for stored in &state.undelivered {
            match stored.due {
                // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
                Some(_) if mutant!(RetriesLostAtTakeover) => {}
                Some(due) => window.insert(*stored, None, now.instant + now.until(due)),
                None => drop(window.parked.insert(stored.before.next, *stored)),
            }
        }
        window
    }

    pub(crate) const fn read_position(&self) -> EventPosition {
        self.read
    }

    /// Number of further events that fit.
    pub(crate) fn room(&self) -> usize {
        MAX_WAITING.saturating_sub(self.waiting.len())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Adds the events up to the position `end`.
    pub(crate) fn extend(&mut self, events: Vec<FeedEvent>, end: EventPosition, now: Instant) {
        for event in events {
            let view = &event.view;
            let slot = || {
                view.slot
                    .as_ref()
                    .map(|slot| format!("{}@{}", slot.product, slot.start.0))
            };
            let stored = Undelivered {
                before: event.before(),
                subject: xxh3_64(view.booking.clone().or_else(slot).unwrap_or_default().as_bytes()),
                attempts: 0,
                due: Some(IMMEDIATELY),
                was_unreachable: false,
            };
            self.insert(stored, Some(event), now);
        }
        self.read = end;
    }

    /// Completes the entries of an earlier lease with the events that were read from `from` to `end`. An entry whose
    /// event is not among them is removed: the sink no longer wants its kind.
    pub(crate) fn complete(&mut self, from: EventPosition, events: Vec<FeedEvent>, end: EventPosition) {
        for event in events {
            if let Some(entry) = self.waiting.get_mut(&event.view.number) {
                entry.event = Some(event);
            }
        }
        let entries = self.waiting.range(from.next..end.next.max(from.next + 1));
        let unwanted: Vec<u64> = entries
            .filter(|(_, entry)| entry.event.is_none())
            .map(|(number, _)| *number)
            .collect();
        for number in unwanted {
            self.remove(number);
        }
    }

    /// When the next event is due.
    pub(crate) fn next_due(&self) -> Option<Instant> {
        self.queue.first().map(|(due, _)| *due)
    }

    pub(crate) fn ready(&self, now: Instant) -> Option<Ready> {
        let (_, number) = self.queue.first().filter(|(due, _)| *due <= now)?;
        let entry = self.waiting.get(number)?;
        Some(match entry.event {
            Some(_) => Ready::Attempt,
            None => Ready::Read(entry.stored.before),
        })
    }

    /// Takes the next ready event, with the number of its failed attempts. It is in flight until `delivered`, `postpone`,
    /// `retry` or `park` is called.
    pub(crate) fn take(&mut self, now: Instant) -> Option<(FeedEvent, u8)> {
        let (_, number) = *self.queue.first().filter(|(due, _)| *due <= now)?;
        let entry = self.waiting.get(&number)?;
        let event = entry.event.clone()?;
        self.queue.pop_first();
        self.unreachable.remove(&number);
        Some((event, entry.stored.attempts))
    }

    pub(crate) fn delivered(&mut self, number: u64) {
        self.settled = self.settled.max(number);
        self.remove(number);
    }

    /// Queues an event again, without counting its attempt.
    pub(crate) fn postpone(&mut self, number: u64, until: Instant) {
        if let Some(entry) = self.waiting.get_mut(&number) {
            entry.due = until;
            self.queue.insert((until, number));
        }
    }

    /// Counts a failed attempt, and queues the event again.
    pub(crate) fn retry(&mut self, number: u64, now: Now, pause: Duration, was_unreachable: bool) {
        let Some(entry) = self.waiting.get_mut(&number) else {
            return;
        };
        entry.stored.attempts = entry.stored.attempts.saturating_add(1);
        entry.stored.due = Some(now.after(pause));
        // One early attempt for each regular one, or an event that always fails in this way would never be parked.
        let was_early = std::mem::take(&mut entry.is_early);
        entry.stored.was_unreachable = was_unreachable && !was_early;
        if entry.stored.was_unreachable {
            self.unreachable.insert(number);
        }
        self.settled = self.settled.max(number);
        self.postpone(number, now.instant + pause);
    }

    pub(crate) fn park(&mut self, number: u64) {
        self.settled = self.settled.max(number);
        if let Some(stored) = self.remove(number) {
            let attempts = stored.attempts.saturating_add(1);
            self.parked.insert(
                number,
                Undelivered {
                    attempts,
                    due: None,
                    was_unreachable: false,
                    ..stored
                },
            );
        }
        if self.parked.len() > MAX_PARKED {
            self.parked.pop_first();
            self.dropped += 1;
        }
    }

    /// The receiver was reached: makes the events that could not reach it due. Their next attempt does not count.
    pub(crate) fn retry_unreachable(&mut self, now: Instant) {
        for number in std::mem::take(&mut self.unreachable) {
            let Some(entry) = self.waiting.get_mut(&number) else {
                continue;
            };
            if entry.due > now && self.queue.remove(&(entry.due, number)) {
                entry.stored.attempts = entry.stored.attempts.saturating_sub(1);
                (entry.stored.due, entry.stored.was_unreachable, entry.is_early) = (Some(IMMEDIATELY), false, true);
                self.postpone(number, now);
            }
        }
    }

    /// What another relay needs to continue: the position, the undelivered events before it, and the number of dropped
    /// ones.
    pub(crate) fn stored(&self) -> (EventPosition, Vec<Undelivered>, u64) {
        // An event that waits for an earlier one is stored too, or relays would take it for work that they can do.
        let mut untried = self.waiting.range(self.settled + 1..);
        let first_ready = untried.find(|(number, entry)| self.first_of(entry.stored.subject) == Some(**number));
        let position = first_ready.map_or(self.read, |(_, entry)| entry.stored.before);
        let waiting = self.waiting.range(..position.next).map(|(_, entry)| entry.stored);
        let mut undelivered: Vec<_> = waiting.chain(self.parked.values().copied()).collect();
        undelivered.sort_by_key(|event| event.before.next);
        (position, undelivered, self.dropped)
    }

    /// Entries must be inserted in the order of their numbers.
    fn insert(&mut self, stored: Undelivered, event: Option<FeedEvent>, due: Instant) {
        let number = stored.before.next;
        if self.first_of(stored.subject).is_none() {
            self.queue.insert((due, number));
        }
        if stored.was_unreachable {
            self.unreachable.insert(number);
        }
        self.subjects.insert((stored.subject, number));
        self.waiting.insert(
            number,
            Entry {
                stored,
                event,
                due,
                is_early: false,
            },
        );
    }

    fn remove(&mut self, number: u64) -> Option<Undelivered> {
        let Entry { stored, due, .. } = self.waiting.remove(&number)?;
        let was_first = self.first_of(stored.subject) == Some(number);
        self.queue.remove(&(due, number));
        self.subjects.remove(&(stored.subject, number));
        self.unreachable.remove(&number);
        if was_first
            && let Some(next) = self.first_of(stored.subject)
            && let Some(entry) = self.waiting.get(&next)
        {
            self.queue.insert((entry.due, next));
        }
        Some(stored)
    }

    fn first_of(&self, subject: u64) -> Option<u64> {
        let mut events = self.subjects.range((subject, 0)..=(subject, u64::MAX));
        events.next().map(|(_, number)| *number)
    }
}
