//! Tests the search on small histories of one slot, with and without a valid order. `completed(1, 2, hold(0, 6))` is a
//! hold of six places by booking 0, which was sent at time 1 and answered at time 2. The time at which an operation was
//! sent is also its line number, by which `blocked` names it.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

use rotunda_booking::ids::{SlotRef, VenueNo};
use rotunda_booking::outcome::BookingStatus::{Cancelled, Confirmed, Expired, Held, Released};
use rotunda_booking::time::Timestamp;

use super::history::{Event, Slot, SlotOperation};
use super::order::{OrderSearch, SearchResult};

fn find(operations: Vec<SlotOperation>) -> SearchResult {
    find_within(100_000, operations)
}

/// Searches with a limit of steps, in a slot with ten places.
fn find_within(steps: u64, operations: Vec<SlotOperation>) -> SearchResult {
    let bookings = operations.iter().map(|operation| match operation.event {
        Event::Hold { booking, .. }
        | Event::Change { booking, .. }
        | Event::Resize { booking, .. }
        | Event::Seen { booking, .. } => booking + 1,
        Event::SoldOut { .. } => 0,
    });
    let mut slot = Slot {
        venue: VenueNo(1),
        name: SlotRef {
            product: "general".to_owned(),
            start: Timestamp(0),
            offset_minutes: 0,
        },
        capacity: 10,
        is_only_limit: true,
        bookings: bookings.max().unwrap_or(0),
        operations,
    };
    slot.operations.sort_by_key(|operation| operation.invoked);
    OrderSearch::new(&slot).find(steps).0
}

fn completed(invoked: u64, returned: u64, event: Event) -> SlotOperation {
    SlotOperation {
        invoked,
        returned,
        event,
        required: true,
        line: invoked,
    }
}

/// An event without a response: it may take effect at any later time, or never.
fn unobserved(invoked: u64, event: Event) -> SlotOperation {
    SlotOperation {
        returned: u64::MAX,
        required: false,
        ..completed(invoked, invoked, event)
    }
}

fn hold(booking: usize, persons: u32) -> Event {
    Event::Hold { booking, persons }
}

fn change(
    booking: usize,
    from: rotunda_booking::outcome::BookingStatus,
    to: rotunda_booking::outcome::BookingStatus,
) -> Event {
    Event::Change { booking, from, to }
}

#[test]
fn concurrent_operations_may_take_effect_in_any_order() {
    // The second hold fits only after the release. The release was sent later than the hold, but before the hold was
    // answered.
    let found = find(vec![
        completed(1, 2, hold(0, 6)),
        completed(3, 9, hold(1, 6)),
        completed(4, 8, change(0, Held, Released)),
    ]);
    assert_eq!(found, SearchResult::Found);
}

#[test]
fn an_operation_that_returned_before_another_began_comes_first() {
    let found = find(vec![
        completed(1, 2, hold(0, 6)),
        completed(3, 4, hold(1, 6)),
        completed(5, 6, change(0, Held, Released)),
    ]);
    assert_eq!(found, SearchResult::None { blocked: vec![3] });
}

#[test]
fn no_order_explains_sold_out_while_places_are_free() {
    assert_eq!(
        find(vec![
            completed(1, 2, hold(0, 4)),
            completed(3, 4, Event::SoldOut { persons: 6 })
        ]),
        SearchResult::None { blocked: vec![3] }
    );
    assert_eq!(
        find(vec![
            completed(1, 2, hold(0, 4)),
            completed(3, 4, Event::SoldOut { persons: 7 })
        ]),
        SearchResult::Found
    );
}

#[test]
fn a_hold_with_unknown_outcome_may_take_effect_after_its_timeout() {
    let refused = completed(30, 40, Event::SoldOut { persons: 7 });
    assert_eq!(find(vec![unobserved(1, hold(0, 4)), refused]), SearchResult::Found);
    let fits = completed(10, 20, hold(1, 8));
    assert_eq!(
        find(vec![unobserved(1, hold(0, 4)), fits, refused]),
        SearchResult::Found
    );
    let sent_too_late = unobserved(50, hold(0, 4));
    assert_eq!(
        find(vec![sent_too_late, refused]),
        SearchResult::None { blocked: vec![30] }
    );
}

#[test]
fn an_expired_hold_frees_its_places_once() {
    let expires = unobserved(1, change(0, Held, Expired));
    let first = completed(1, 2, hold(0, 8));
    let second = completed(3, 4, hold(1, 8));
    assert_eq!(find(vec![first, second, expires]), SearchResult::Found);
    let confirmed = completed(5, 6, change(0, Held, Confirmed));
    assert_eq!(
        find(vec![first, second, expires, confirmed]),
        SearchResult::None { blocked: vec![5] }
    );
}

#[test]
fn a_booking_never_returns_to_an_earlier_state() {
    let held = completed(1, 2, hold(0, 1));
    let sold = completed(3, 4, change(0, Held, Confirmed));
    let undone = completed(5, 6, change(0, Confirmed, Cancelled));
    let seen = |at, status| completed(at, at + 1, Event::Seen { booking: 0, status });
    assert_eq!(find(vec![held, sold, undone, seen(7, Cancelled)]), SearchResult::Found);
    assert_eq!(
        find(vec![held, sold, seen(5, Held)]),
        SearchResult::None { blocked: vec![5] }
    );
}

#[test]
fn a_search_stops_at_its_step_limit() {
    let operations = vec![completed(1, 2, hold(0, 4)), completed(3, 4, hold(1, 4))];
    assert_eq!(find_within(1, operations), SearchResult::StepsExhausted);
}

fn resize(booking: usize, persons: u32) -> Event {
    Event::Resize { booking, persons }
}

#[test]
fn a_smaller_booking_frees_the_difference() {
    let held = completed(1, 2, hold(0, 8));
    let sold = completed(3, 4, change(0, Held, Confirmed));
    let smaller = completed(5, 6, resize(0, 5));
    let fits = |persons| completed(7, 8, hold(1, persons));
    assert_eq!(find(vec![held, sold, smaller, fits(5)]), SearchResult::Found);
    assert_eq!(
        find(vec![held, sold, smaller, fits(6)]),
        SearchResult::None { blocked: vec![7] }
    );
    assert_eq!(
        find(vec![held, completed(3, 4, resize(0, 5))]),
        SearchResult::None { blocked: vec![3] }
    );
}

#[test]
fn a_booking_moved_to_a_slot_needs_free_places_there() {
    // The hold is for another slot, so it takes no places in this one.
    let elsewhere = completed(1, 2, hold(0, 0));
    let sold = completed(3, 4, change(0, Held, Confirmed));
    let moved = completed(5, 6, resize(0, 4));
    let others = |persons| completed(1, 2, hold(1, persons));
    assert_eq!(find(vec![elsewhere, sold, moved, others(6)]), SearchResult::Found);
    assert_eq!(
        find(vec![elsewhere, sold, moved, others(7)]),
        SearchResult::None { blocked: vec![5] }
    );
    // When the booking is cancelled, it frees the places that it had last.
    let undone = completed(7, 8, change(0, Confirmed, Cancelled));
    let after = completed(9, 10, hold(2, 10));
    assert_eq!(find(vec![elsewhere, sold, moved, undone, after]), SearchResult::Found);
}
