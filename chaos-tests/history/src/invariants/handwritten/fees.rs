//! A log with booking fees whose replies are the product's own.

use rotunda_booking::command::{LineRequest, Operation};
use rotunda_booking::outcome::{BookingView, Outcome};
use rotunda_booking::terms::{Overrule, Overruled};

use super::log_builder::{LogBuilder, START, definition, held, slot};
use crate::invariants::Evidence;
use crate::samples;

/// Appends a command without a reply, so that the replay computes it.
fn apply(log: &mut LogBuilder, operation: Operation) -> BookingView {
    log.append(START.plus_minutes(-600).0, operation, Outcome::NothingDue);
    log.saved.entries.last_mut().unwrap().replies = None;
    let evidence = Evidence::new(&log.saved).unwrap();
    let (_, step) = evidence.steps().last().unwrap();
    step.booking_after().unwrap_or_else(|| panic!("{step:?}")).clone()
}

#[test]
fn each_ticket_returns_one_fee_after_an_exchange_has_spread_a_fee_line() {
    let mut venue = definition(100, None);
    samples::add_fees(&mut venue);
    let mut log = LogBuilder::of(venue, Vec::new());
    let booking = apply(&mut log, held(0, 1, 0, 2).0).id;
    apply(
        &mut log,
        Operation::Confirm {
            booking,
            nonce: 1,
            payment: None,
        },
    );
    // The two fees of the hold pass to the first line and to one ticket of the second.
    let lines = [(0, 1), (1, 3)].map(|(n, quantity)| LineRequest {
        slot: slot(n),
        unit: "adult".to_owned(),
        quantity,
        claim: None,
    });
    let moved = apply(
        &mut log,
        Operation::Rebook {
            booking,
            nonce: 2,
            lines: lines.to_vec(),
            payment: None,
        },
    );
    let totals = [1..3, 0..1].map(|tickets| {
        let refund = Overrule {
            reason: "taken ill".to_owned(),
            tickets: moved.tickets[tickets].iter().map(|ticket| ticket.id).collect(),
            change: Overruled::Cancel {
                booking,
                lines: Vec::new(),
                payment: None,
            },
        };
        apply(&mut log, Operation::Overrule(Box::new(refund))).total
    });
    assert_eq!(log.findings(), Vec::<String>::new());
    assert_eq!(totals, [2 * (100 + 150) + 90, 100 + 150 + 90]);
}
