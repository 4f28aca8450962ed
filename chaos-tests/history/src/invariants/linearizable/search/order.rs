//! Searches depth first for an order of a slot's operations that explains all responses, with a cache of visited
//! states.

use rotunda_booking::outcome::BookingStatus;
use rustc_hash::FxHashSet;

use super::history::{Event, Slot, SlotOperation};

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum SearchResult {
    /// An order explains all responses.
    Found,
    /// No order explains all responses.
    None {
        /// Lines of the operations that could not come next at the point where the search got furthest.
        blocked: Vec<u64>,
    },
    /// The search reached its limit.
    StepsExhausted,
}

/// The state of a search.
pub(super) struct OrderSearch<'a> {
    slot: &'a Slot,
    /// Whether each operation already has its place in the order.
    done: Vec<bool>,
    /// All operations before this position already have their place in the order.
    first_open: usize,
    /// Number of operations with a known outcome that have no place in the order yet.
    required_left: usize,
    /// State of each booking; `None` before its hold.
    bookings: Vec<Option<BookingStatus>>,
    /// Persons of each booking in this slot.
    persons: Vec<u32>,
    /// Number of taken places.
    used: u64,
    /// Hash of the set of completed operations.
    set: u128,
    /// Hash of the bookings' states.
    state: u128,
}

/// A point where the search chooses the next operation.
struct Choice {
    candidates: Vec<usize>,
    /// Number of candidates that were tried.
    tried: usize,
}

/// What an operation changed, to undo it.
struct Taken {
    index: usize,
    /// The booking's state before the operation.
    before: Option<BookingStatus>,
    /// The booking's number of persons before the operation.
    persons: u32,
    first_open: usize,
}

impl<'a> OrderSearch<'a> {
    pub(super) fn new(slot: &'a Slot) -> Self {
        let mut persons = vec![0; slot.bookings];
        for operation in &slot.operations {
            if let Event::Hold {
                booking,
                persons: number,
            } = operation.event
            {
                persons[booking] = number;
            }
        }
        OrderSearch {
            slot,
            done: vec![false; slot.operations.len()],
            first_open: 0,
            required_left: slot.operations.iter().filter(|operation| operation.required).count(),
            bookings: vec![None; slot.bookings],
            persons,
            used: 0,
            set: 0,
            state: 0,
        }
    }

    /// Searches for an order in at most `limit` steps, and returns the number of steps taken.
    pub(super) fn find(mut self, limit: u64) -> (SearchResult, u64) {
        let mut known: FxHashSet<(u128, u128)> = FxHashSet::default();
        let mut taken: Vec<Taken> = Vec::new();
        let mut steps = 0;
        let mut furthest = (usize::MAX, Vec::new());
        let mut choices = vec![self.choice()];
        loop {
            if self.required_left == 0 {
                return (SearchResult::Found, steps);
            }
            if steps >= limit {
                return (SearchResult::StepsExhausted, steps);
            }
            let Some(choice) = choices.last_mut() else {
                return (SearchResult::None { blocked: furthest.1 }, steps);
            };
            let Some(index) = choice.candidates.get(choice.tried).copied() else {
                if self.required_left < furthest.0 {
                    furthest = (self.required_left, self.blocked());
                }
                choices.pop();
                if let Some(last) = taken.pop() {
                    self.undo(&last);
                }
                continue;
            };
            choice.tried += 1;
            steps += 1;
            let change = self.take(index);
            if known.insert((self.set, self.state)) {
                taken.push(change);
                choices.push(self.choice());
            } else {
                self.undo(&change);
            }
        }
    }

    /// Operations that may come next: sent before the response to any other operation that is still open, and possible
    /// under the booking rules. Events without a response are included only if an operation with a response is
    /// impossible now, since they may make it possible.
    fn choice(&self) -> Choice {
        let open = self.open();
        let (mut required, mut unobserved) = (Vec::new(), Vec::new());
        let mut is_blocked = false;
        for index in open {
            let operation = &self.slot.operations[index];
            let possible = self.is_possible(operation);
            match (operation.required, possible) {
                (true, true) => required.push(index),
                (true, false) => is_blocked = true,
                (false, true) => unobserved.push(index),
                (false, false) => {}
            }
        }
        required.sort_by_key(|index| self.slot.operations[*index].returned);
        if is_blocked {
            required.append(&mut unobserved);
        }
        Choice {
            candidates: required,
            tried: 0,
        }
    }

    /// Operations that may come next according to real time.
    fn open(&self) -> Vec<usize> {
        let mut until = u64::MAX;
        let mut open = Vec::new();
        for (index, operation) in self.slot.operations.iter().enumerate().skip(self.first_open) {
            if operation.invoked > until {
                break;
            }
            if !self.done[index] {
                open.push(index);
                until = until.min(operation.returned);
            }
        }
        open
    }

    fn is_possible(&self, operation: &SlotOperation) -> bool {
        let capacity = u64::from(self.slot.capacity);
        match operation.event {
            Event::Hold { booking, persons } => {
                self.bookings[booking].is_none() && self.used + u64::from(persons) <= capacity
            }
            Event::SoldOut { persons } => self.used + u64::from(persons) > capacity,
            Event::Change { booking, from, .. } => self.bookings[booking] == Some(from),
            Event::Resize { booking, persons } => {
                self.bookings[booking] == Some(BookingStatus::Confirmed)
                    && self.used - u64::from(self.persons[booking]) + u64::from(persons) <= capacity
            }
            Event::Seen { booking, status } => self.bookings[booking] == Some(status),
        }
    }

    fn take(&mut self, index: usize) -> Taken {
        let operation = self.slot.operations[index];
        let mut taken = Taken {
            index,
            before: None,
            persons: 0,
            first_open: self.first_open,
        };
        self.done[index] = true;
        self.set ^= token(index as u64, 0);
        self.required_left -= usize::from(operation.required);
        while self.done.get(self.first_open) == Some(&true) {
            self.first_open += 1;
        }
        match operation.event {
            Event::Hold { booking, .. } => self.set_status(booking, Some(BookingStatus::Held)),
            Event::Change { booking, to, .. } => {
                taken.before = self.bookings[booking];
                self.set_status(booking, Some(to));
            }
            Event::Resize { booking, persons } => taken.persons = self.resize(booking, persons),
            Event::SoldOut { .. } | Event::Seen { .. } => {}
        }
        taken
    }

    fn undo(&mut self, taken: &Taken) {
        let operation = self.slot.operations[taken.index];
        self.done[taken.index] = false;
        self.set ^= token(taken.index as u64, 0);
        self.required_left += usize::from(operation.required);
        self.first_open = taken.first_open;
        match operation.event {
            Event::Hold { booking, .. } | Event::Change { booking, .. } => self.set_status(booking, taken.before),
            Event::Resize { booking, .. } => {
                self.resize(booking, taken.persons);
            }
            Event::SoldOut { .. } | Event::Seen { .. } => {}
        }
    }

    /// Sets a confirmed booking's number of persons in this slot, and returns the previous one.
    fn resize(&mut self, booking: usize, persons: u32) -> u32 {
        let before = std::mem::replace(&mut self.persons[booking], persons);
        self.used = self.used - u64::from(before) + u64::from(persons);
        for persons in [before, persons] {
            self.state ^= token((booking as u64) << 32 | u64::from(persons), 15);
        }
        before
    }

    fn set_status(&mut self, booking: usize, status: Option<BookingStatus>) {
        let takes =
            |status: Option<BookingStatus>| matches!(status, Some(BookingStatus::Held | BookingStatus::Confirmed));
        let before = std::mem::replace(&mut self.bookings[booking], status);
        let persons = u64::from(self.persons[booking]);
        match (takes(before), takes(status)) {
            (false, true) => self.used += persons,
            (true, false) => self.used -= persons,
            _ => {}
        }
        for status in [before, status].into_iter().flatten() {
            self.state ^= token(booking as u64, 1 + status as u64);
        }
    }

    /// Lines of required operations that may come next according to real time, but are impossible.
    fn blocked(&self) -> Vec<u64> {
        let waiting = self.open().into_iter().map(|index| &self.slot.operations[index]);
        let waiting = waiting.filter(|operation| operation.required && !self.is_possible(operation));
        waiting.map(|operation| operation.line).collect()
    }
}

/// A random-looking number for an operation or a booking's state. The hash of a set combines the numbers of its
/// elements by XOR. `kind` is 0 for operations, from 1 on for the status of a booking, and 15 for its number of
/// persons.
fn token(number: u64, kind: u64) -> u128 {
    let mix = |mut x: u64| {
        x ^= x >> 30;
        x = x.wrapping_mul(0xbf58_476d_1ce4_e5b9);
        x ^= x >> 27;
        x = x.wrapping_mul(0x94d0_49bb_1331_11eb);
        x ^ (x >> 31)
    };
    let seed = number.wrapping_mul(16).wrapping_add(kind).wrapping_add(1);
    let high = mix(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let low = mix(high ^ seed.rotate_left(32));
    u128::from(high) << 64 | u128::from(low)
}
