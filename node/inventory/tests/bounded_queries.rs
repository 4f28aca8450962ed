//! Tests that queries read few rows, however much a museum has sold. The unit tests cannot show this, because they use
//! small limits.

#![allow(clippy::expect_used, reason = "a test fails by panicking")]

#[path = "../examples/museum/mod.rs"]
mod museum;

use rotunda_booking::command::{Operation, Rules};
use rotunda_booking::ids::{BookingId, CommandKey};
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::staff::{Booked, BookingFilter, StaffAnswer, StaffQuery};
use rotunda_booking::time::Timestamp;
use rotunda_inventory::rows::MapRows;
use rotunda_inventory::{Inventory, Limits};

use self::museum::{Museum, Reads, VENUE, midnight, slots, start};

/// Journal lines of a day with 20 bookings in each slot.
const LINES_A_DAY: u64 = 48 * 22;

fn staff(museum: &Museum, query: StaffQuery) -> (StaffAnswer, Reads) {
    match museum.answer(&Query::Staff { venue: VENUE, query }) {
        (Answer::Staff { answer, .. }, reads) => (*answer, reads),
        (other, _) => panic!("{other:?}"),
    }
}

/// The three reports of the journal, with the rows that each has read.
fn reports(museum: &Museum, bounds: &[Timestamp]) -> [(Answer, u64); 3] {
    let (venue, from, to) = (VENUE, bounds[0], bounds[bounds.len() - 1]);
    let (midnights, bounds) = (bounds.to_vec(), bounds.to_vec());
    let query = StaffQuery::Takings { bounds, after: 0 };
    let queries = [
        Query::Sales { venue, from, to },
        Query::Payments { venue, midnights },
        Query::Staff { venue, query },
    ];
    queries.map(|query| {
        let (answer, reads) = museum.answer(&query);
        (answer, reads.rows)
    })
}

#[test]
fn reports_read_sums_instead_of_lines() {
    let mut museum = Museum::new(Rules::V4);
    (0..20).for_each(|day| museum.open(day, 20));
    let bounds: Vec<_> = (0..=20).map(midnight).collect();
    let answers = reports(&museum, &bounds);
    for (_, rows) in &answers {
        assert!(*rows < 20 * LINES_A_DAY / 8, "{rows} rows");
    }
    let Answer::Sales { rows, .. } = &answers[0].0 else {
        panic!("no sales")
    };
    assert_eq!(rows.iter().map(|row| row.quantity).sum::<i64>(), 20 * 48 * 20 * 4);
}

/// Compares a museum that never has sums with one that is upgraded. A leader that has not heard of the upgrade yet
/// can still write lines without sums.
#[test]
fn reports_stay_the_same_while_old_lines_are_summed_up() {
    let (mut old, mut upgraded) = (Museum::new(Rules::V3), Museum::new(Rules::V3));
    for museum in [&mut old, &mut upgraded] {
        (0..12).for_each(|day| museum.open(day, 20));
        museum.plan(13);
    }
    let steps = [(Rules::V4, 1), (Rules::V4, 70), (Rules::V3, 3), (Rules::V4, 300)];
    for (rules, bookings) in steps.into_iter().chain([(Rules::V4, 250); 3]) {
        upgraded.rules = rules;
        for museum in [&mut old, &mut upgraded] {
            museum.now = museum.now.plus_minutes(7);
            museum.sell(start(13, 0), bookings);
        }
        for (first, minutes) in [(0, 24 * 60), (-60, 13 * 24 * 60), (601, 97), (11 * 24 * 60, 5)] {
            let bounds: Vec<_> = (0..300)
                .map(|n| midnight(0).plus_minutes(first + n * minutes))
                .collect();
            let [expected, actual] = [&old, &upgraded].map(|museum| reports(museum, &bounds).map(|(answer, _)| answer));
            assert_eq!(
                actual, expected,
                "after {bookings} bookings, periods of {minutes} minutes"
            );
        }
    }
    for (_, rows) in reports(&upgraded, &[midnight(0), midnight(13)]) {
        assert!(rows < LINES_A_DAY / 2, "{rows} rows");
    }
}

#[test]
fn a_follower_sums_up_old_lines_that_it_has_not_written_yet() {
    let mut museum = Museum::new(Rules::V3);
    museum.plan(0);
    museum.sell(start(0, 0), 100);
    museum.rules = Rules::V4;
    museum.sell(start(0, 0), 10);
    let (mut follower, mut rows) = (Inventory::new(Limits::default()), MapRows::new());
    for (index, entry) in (1..).zip(&museum.log) {
        if follower.must_write_before(entry) || !follower.may_defer_writes() {
            follower.write(&mut rows);
            rows.commit();
        }
        follower.apply_as_follower(&mut rows, index, entry).expect("an entry");
    }
    follower.write(&mut rows);
    assert_eq!(follower.state_hash(), museum.inventory.state_hash());
}

#[test]
fn lines_without_sums_are_read_in_pages() {
    let mut museum = Museum::new(Rules::V3);
    (0..4).for_each(|day| museum.open(day, 450));
    let (from, to) = (midnight(0), midnight(4));
    let (mut tickets, mut position) = (0, Some(0));
    while let Some(after) = position {
        let (StaffAnswer::Sales { rows, next, .. }, reads) = staff(&museum, StaffQuery::Sales { from, to, after })
        else {
            panic!("no sales")
        };
        assert!(reads.rows < 50_000, "{reads:?}");
        tickets += rows.iter().map(|row| row.quantity).sum::<i64>();
        position = next;
    }
    assert_eq!(tickets, 4 * 48 * 450 * 4);
}

/// The sums of the preview, and the reads of each of its queries.
fn preview(museum: &Museum, day: i32) -> (Booked, Vec<Reads>) {
    let (mut sum, mut all_reads, mut resume) = (Booked::default(), Vec::new(), None);
    loop {
        let query = StaffQuery::Booked {
            slots: slots(day),
            only_units: false,
            resume,
        };
        let (StaffAnswer::Booked { booked, next }, reads) = staff(museum, query) else {
            panic!("no sums")
        };
        sum.add(booked);
        all_reads.push(reads);
        resume = next;
        if next.is_none() {
            return (sum, all_reads);
        }
    }
}

#[test]
fn the_preview_of_a_day_with_20000_bookings_needs_few_seeks() {
    let mut museum = Museum::new(Rules::V4);
    museum.plan(0);
    let sold: Vec<_> = (0..40).flat_map(|slot| museum.sell(start(0, slot), 500)).collect();
    let (booked, reads) = preview(&museum, 0);
    assert_eq!((booked.total.bookings, booked.admitted), (20_000, 0));
    assert!(reads.iter().map(|reads| reads.seeks).sum::<u64>() < 200, "{reads:?}");
    // Once the doors are open, the scans of each booking are looked up, in several queries.
    museum.now = start(0, 0);
    museum.admit(&sold[..3]);
    let (booked, reads) = preview(&museum, 0);
    assert_eq!((booked.total.bookings, booked.admitted), (19_997, 3));
    assert!(reads.iter().all(|reads| reads.seeks < 5_000), "{reads:?}");
}

#[test]
fn a_booking_of_5000_persons_is_signed_without_a_read_for_each_ticket() {
    let mut museum = Museum::new(Rules::V4);
    museum.plan(0);
    let sold = museum.sell_to_5000(start(0, 0));
    museum.now = start(0, 0);
    museum.admit(std::slice::from_ref(&sold));
    let (Answer::SignedBooking { payloads, .. }, reads) = museum.answer(&Query::SignedBooking { booking: sold.id })
    else {
        panic!("no booking")
    };
    assert_eq!(payloads.iter().flatten().count(), 5_000);
    for position in [0, 1, 4_999] {
        let ticket = sold.tickets[position].id;
        let (Answer::Ticket(single), _) = museum.answer(&Query::Ticket { ticket }) else {
            panic!("no ticket")
        };
        assert_eq!(payloads[position], single.payload);
    }
    assert!(reads.rows < 20, "{reads:?}");
}

#[test]
fn a_search_by_time_crosses_a_flood_of_refusals_in_bounded_queries() {
    let mut museum = Museum::new(Rules::V4);
    museum.plan(0);
    let mut sold = Vec::new();
    for hour in 0..3_u128 {
        museum.now = midnight(0).plus_minutes(60 * hour as i64);
        sold.push(museum.sell(start(0, 0), 1).remove(0).id);
        let booking = BookingId { secret: 0, ..sold[0] };
        for entry in 0..100 {
            museum.apply_with_keys((0..600).map(|command| {
                let number = (hour * 100 + entry) * 600 + command;
                let key = CommandKey(
                    number
                        .wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835)
                        .to_be_bytes(),
                );
                (Some(key), Operation::Release { booking })
            }));
        }
    }
    let filter = BookingFilter {
        made: Some((midnight(0).plus_minutes(30), midnight(0).plus_minutes(90))),
        ..BookingFilter::default()
    };
    let (mut found, mut before) = (Vec::new(), None);
    loop {
        let (filter, limit) = (filter.clone(), 10);
        let (StaffAnswer::Bookings { bookings, next }, reads) =
            staff(&museum, StaffQuery::Search { filter, before, limit })
        else {
            panic!("no bookings")
        };
        assert!(reads.rows < 90_000, "{reads:?}");
        found.extend(bookings.iter().map(|found| found.booking.id));
        before = next;
        if next.is_none() {
            break;
        }
    }
    assert_eq!(found, [sold[1]]);
}
