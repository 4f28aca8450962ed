//! Tests the invariants with handwritten logs. Each log breaks one rule that an invariant has to notice, except for a
//! few logs that must pass. The replies are wrong on purpose, so invariant I11, which compares them with those of the
//! product's rules, is not checked.
//!
//! `LogBuilder::new(building, guides)` begins the log of a venue whose building has room for `building` persons and
//! whose tours have `guides` guides. `log.hold(at, seq, slot, quantity)` holds places: `at` is the log time in
//! milliseconds, `seq` the number of the booking, `slot` the number of the slot, counted from zero. Each slot has four
//! places.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

mod fees;
mod limits;
mod log_builder;
mod passes;

use rotunda_booking::admission::{AdmissionView, Admit, Direction, Verdict};
use rotunda_booking::command::{LineRequest, Operation};
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome, TicketView};

use self::log_builder::*;
use crate::lines::FinalSlot;

#[test]
fn a_sound_history_passes() {
    let mut log = LogBuilder::new(8, None);
    let first = log.hold(10, 1, 0, 2);
    let second = log.hold(20, 2, 0, 2);
    log.change(
        30,
        first,
        2,
        Operation::Confirm {
            booking: first,
            nonce: 0,
            payment: None,
        },
        BookingStatus::Confirmed,
    );
    log.change(
        40,
        second,
        2,
        Operation::Release { booking: second },
        BookingStatus::Released,
    );
    log.hold(50, 3, 0, 2);
    log.append(
        50 + HOLD_FOR,
        Operation::Expire { limit: 9 },
        Outcome::Expired { count: 1, more: false },
    );
    log.change(
        60 + HOLD_FOR,
        first,
        2,
        Operation::Cancel {
            booking: first,
            lines: Vec::new(),
            payment: None,
        },
        BookingStatus::Cancelled,
    );
    // All places of the slot were returned.
    log.saved.final_slots.push(FinalSlot {
        line: 0,
        node: 1,
        shard: 1,
        index: log.index,
        venue: VENUE.0,
        slot: slot(0),
        capacity: 4,
        held: 0,
        confirmed: 0,
    });
    let wrong = log.findings();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_slot_sold_above_its_capacity_is_caught() {
    let mut log = LogBuilder::new(100, None);
    log.hold(10, 1, 0, 3);
    log.hold(20, 2, 0, 2);
    assert_finds(&log, "OVERBOOKED: slot");
}

#[test]
fn a_building_over_its_limit_is_caught_where_visits_overlap() {
    let mut log = LogBuilder::new(5, None);
    log.hold(10, 1, 0, 3);
    log.hold(20, 2, 2, 2);
    let wrong = log.findings();
    assert!(
        wrong.is_empty(),
        "visitors of the first slot leave before those of the third arrive: {wrong:?}"
    );
    log.hold(30, 3, 1, 3);
    assert_finds(&log, "OVERBOOKED: the building");
}

#[test]
fn more_tours_at_once_than_guides_are_caught() {
    let mut log = LogBuilder::new(100, Some(1));
    log.hold(10, 1, 0, 1);
    log.hold(20, 2, 0, 1);
    let wrong = log.findings();
    assert!(wrong.is_empty(), "the same tour: {wrong:?}");
    log.hold(30, 3, 1, 1);
    assert_finds(&log, "tours of tour at once");
}

#[test]
fn a_key_that_takes_effect_twice_is_caught() {
    let mut log = LogBuilder::new(100, None);
    let (operation, view) = held(10, 1, 0, 1);
    let (_, other) = held(20, 2, 0, 1);
    log.append_with_key(Some((7, 1)), 10, operation.clone(), Outcome::Booking(view));
    log.append_with_key(Some((7, 1)), 20, operation, Outcome::Booking(other));
    assert_finds(&log, "was sent again and got a different reply");
}

#[test]
fn a_key_reused_with_another_body_must_be_refused() {
    let mut log = LogBuilder::new(100, None);
    for (fingerprint, seq) in [(1, 1), (2, 2)] {
        let (operation, view) = held(10, seq, 0, 1);
        log.append_with_key(Some((7, fingerprint)), 10, operation, Outcome::Booking(view));
    }
    assert_finds(&log, "reused with another body");
}

#[test]
fn a_hold_expired_before_its_time_is_caught() {
    let mut log = LogBuilder::new(100, None);
    log.hold(10, 1, 0, 1);
    log.append(
        10 + HOLD_FOR - 1,
        Operation::Expire { limit: 9 },
        Outcome::Expired { count: 1, more: false },
    );
    assert_finds(&log, "1 holds expired");
}

#[test]
fn an_expiry_that_leaves_out_a_due_hold_is_caught() {
    let mut log = LogBuilder::new(100, None);
    log.hold(10, 1, 0, 1);
    log.append(
        10 + HOLD_FOR,
        Operation::Expire { limit: 9 },
        Outcome::Expired { count: 0, more: false },
    );
    assert_finds(&log, "where 1 were due");
}

#[test]
fn a_confirm_after_its_hold_expired_is_caught() {
    let mut log = LogBuilder::new(100, None);
    let id = log.hold(10, 1, 0, 1);
    log.append(
        10 + HOLD_FOR,
        Operation::Expire { limit: 9 },
        Outcome::Expired { count: 1, more: false },
    );
    log.change(
        20 + HOLD_FOR,
        id,
        1,
        Operation::Confirm {
            booking: id,
            nonce: 0,
            payment: None,
        },
        BookingStatus::Confirmed,
    );
    assert_finds(&log, "was confirmed although it was Expired");
}

#[test]
fn places_released_twice_are_caught() {
    let mut log = LogBuilder::new(100, None);
    let id = log.hold(10, 1, 0, 1);
    for at in [20, 30] {
        log.change(at, id, 1, Operation::Release { booking: id }, BookingStatus::Released);
    }
    assert_finds(&log, "was released although it was Released");
}

#[test]
fn a_confirm_with_too_few_tickets_is_caught() {
    let mut log = LogBuilder::new(100, None);
    let id = log.hold(10, 1, 0, 2);
    let (_, mut view) = held(20, 1, 0, 2);
    view.status = BookingStatus::Confirmed;
    log.append(
        20,
        Operation::Confirm {
            booking: id,
            nonce: 0,
            payment: None,
        },
        Outcome::Booking(view),
    );
    assert_finds(&log, "2 persons got 0 tickets");
}

#[test]
fn a_booking_id_handed_out_twice_is_caught() {
    let mut log = LogBuilder::new(100, None);
    log.hold(10, 1, 0, 1);
    log.hold(20, 1, 1, 1);
    assert_finds(&log, "was issued twice");
}

/// The log and the view of a confirmed booking of two persons in the first slot, with one line for each person.
fn sold_by_line() -> (LogBuilder, BookingView) {
    let mut log = LogBuilder::new(100, None);
    let (Operation::Hold(mut request), mut view) = held(10, 1, 0, 1) else {
        unreachable!("it is a hold");
    };
    request.lines.push(request.lines[0].clone());
    view.lines.push(view.lines[0].clone());
    view.total = 200;
    log.append(10, Operation::Hold(request), Outcome::Booking(view.clone()));
    view.status = BookingStatus::Confirmed;
    view.tickets = vec![ticket(view.id, 0, 1), ticket(view.id, 1, 2)];
    let confirm = Operation::Confirm {
        booking: view.id,
        nonce: 0,
        payment: None,
    };
    log.append(20, confirm, Outcome::Booking(view.clone()));
    (log, view)
}

fn cancel(view: &BookingView, line: u16) -> Operation {
    Operation::Cancel {
        booking: view.id,
        lines: vec![line],
        payment: None,
    }
}

/// Rebooks the whole booking into one line of two persons in slot `n`.
fn rebook(view: &BookingView, n: i64) -> (Operation, BookingView) {
    let line = LineRequest {
        slot: slot(n),
        unit: "adult".to_owned(),
        quantity: 2,
        claim: None,
    };
    let (_, other) = held(0, view.id.seq, n, 2);
    let tickets = [2, 3].map(|number| TicketView {
        slot: slot(n),
        ..ticket(view.id, number, u64::from(number) + 1)
    });
    let after = BookingView {
        lines: other.lines,
        total: other.total,
        tickets: tickets.to_vec(),
        ..view.clone()
    };
    let operation = Operation::Rebook {
        booking: view.id,
        nonce: 1,
        lines: vec![line],
        payment: None,
    };
    (operation, after)
}

fn final_slot(log: &mut LogBuilder, n: i64, confirmed: u32) {
    log.saved.final_slots.push(FinalSlot {
        line: 0,
        node: 1,
        shard: 1,
        index: log.index,
        venue: VENUE.0,
        slot: slot(n),
        capacity: 4,
        held: 0,
        confirmed,
    });
}

#[test]
fn cancelling_a_line_and_rebooking_is_sound() {
    let (mut log, mut view) = sold_by_line();
    view.lines[0].cancelled = true;
    view.total = 100;
    log.append(30, cancel(&view, 0), Outcome::Booking(view.clone()));
    let (operation, after) = rebook(&view, 2);
    let rebooked = Outcome::Rebooked {
        booking: after,
        difference: 100,
    };
    log.append(40, operation, rebooked);
    final_slot(&mut log, 0, 0);
    final_slot(&mut log, 2, 2);
    let wrong = log.findings();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_rebooking_that_keeps_its_old_places_is_caught() {
    let (mut log, view) = sold_by_line();
    let (operation, after) = rebook(&view, 2);
    let rebooked = Outcome::Rebooked {
        booking: after,
        difference: 0,
    };
    log.append(40, operation, rebooked);
    final_slot(&mut log, 0, 2);
    final_slot(&mut log, 2, 2);
    assert_finds(&log, "has 0 held and 2 sold in slot");
    assert_finds(&log, "places sold: 4");
}

#[test]
fn a_rebooking_into_a_full_slot_is_caught() {
    let (mut log, view) = sold_by_line();
    log.hold(30, 2, 2, 3);
    let (operation, after) = rebook(&view, 2);
    let rebooked = Outcome::Rebooked {
        booking: after,
        difference: 0,
    };
    log.append(40, operation, rebooked);
    assert_finds(&log, "OVERBOOKED: slot");
    assert_finds(&log, "a rebooking was granted although a pool had no room");
}

#[test]
fn a_line_cancelled_twice_is_caught() {
    let (mut log, mut view) = sold_by_line();
    view.lines[0].cancelled = true;
    view.total = 100;
    for at in [30, 40] {
        log.append(at, cancel(&view, 0), Outcome::Booking(view.clone()));
    }
    assert_finds(&log, "lines [0] of booking");
}

#[test]
fn a_cancelled_line_still_in_the_total_is_caught() {
    let (mut log, mut view) = sold_by_line();
    view.lines[0].cancelled = true;
    log.append(30, cancel(&view, 0), Outcome::Booking(view));
    assert_finds(&log, "the response shows 200 after a cancellation that leaves 100");
}

/// A scan of the booking's first ticket, with its decision.
fn scanned(view: &BookingView, device: &str, verdict: Verdict) -> (Operation, Outcome) {
    let ticket = view.tickets[0].id;
    let admit = Admit {
        ticket,
        gate: "main".to_owned(),
        device: device.to_owned(),
        device_seq: 1,
        direction: Direction::Entry,
    };
    let decision = AdmissionView {
        ticket,
        gate: "main".to_owned(),
        device: device.to_owned(),
        device_seq: 1,
        direction: Direction::Entry,
        at: START,
        verdict,
        door: None,
        first: None,
        admits: None,
        offset_minutes: 0,
    };
    (Operation::Admit(admit), Outcome::Admission(decision))
}

#[test]
fn one_ticket_accepted_at_two_gates_is_caught() {
    let (mut log, view) = sold_by_line();
    let (operation, outcome) = scanned(&view, "south", Verdict::Accepted);
    log.append(START.0, operation, outcome);
    let wrong = log.findings();
    assert!(wrong.is_empty(), "{wrong:#?}");
    // This scan has the same log time as the first one, and its device's name sorts before `south`. It must
    // nevertheless count as the later scan.
    let (operation, outcome) = scanned(&view, "north", Verdict::Accepted);
    log.append(START.0, operation, outcome);
    assert_finds(
        &log,
        "was decided as accepted; by all of the ticket's scans it is duplicate",
    );
}

#[test]
fn cancelling_the_ticket_of_an_admitted_visitor_is_caught() {
    let (mut log, mut view) = sold_by_line();
    let (operation, outcome) = scanned(&view, "south", Verdict::Accepted);
    log.append(START.0 - 1_000, operation, outcome);
    view.lines[1].cancelled = true;
    view.total = 100;
    // The line of the visitor who has not come may still be cancelled.
    log.append(START.0 - 500, cancel(&view, 1), Outcome::Booking(view.clone()));
    let wrong = log.findings();
    assert!(wrong.is_empty(), "{wrong:#?}");
    view.status = BookingStatus::Cancelled;
    log.append(START.0 - 400, cancel(&view, 0), Outcome::Booking(view));
    assert_finds(&log, "was done; expected: already_admitted");
}
