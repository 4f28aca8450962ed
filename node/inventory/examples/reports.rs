//! Measures the queries of a large museum: `make bench-reports`. The real rules sell ten million tickets over a year,
//! and each report then reads that year as a router does, page by page. The rows are in memory, so a store adds its
//! own time for each row that is read. The output shows their number.
//!
//! To save memory, that year's bookings and events are not kept. No report reads them.

#![allow(clippy::expect_used, reason = "an example")]
#![allow(clippy::disallowed_methods, reason = "a benchmark reads the clock")]

mod museum;

use std::time::Instant;

use rotunda_booking::command::Rules;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::staff::{StaffAnswer, StaffQuery};

use self::museum::{Museum, VENUE, day, midnight, slots, start};

const DAYS: i32 = 366;

/// Bookings of four tickets in each quarter of an hour of a day's twelve hours.
const BOOKINGS: usize = 143;

/// Sends a query and its successors, and prints their work.
fn measure(museum: &Museum, name: &str, first: Query) {
    let (began, mut next) = (Instant::now(), Some(first));
    let (mut queries, mut rows, mut seeks) = (0, 0, 0);
    while let Some(query) = next {
        let (answer, reads) = museum.answer(&query);
        assert_ne!(answer, Answer::NotFound);
        (queries, rows, seeks) = (queries + 1, rows + reads.rows, seeks + reads.seeks);
        next = match (query, answer) {
            (Query::Staff { query, .. }, Answer::Staff { answer, .. }) => successor(query, &answer).map(staff),
            _ => None,
        };
    }
    let millis = began.elapsed().as_secs_f64() * 1e3;
    println!("{name:<40} {millis:>7.1} ms {queries:>3} queries {rows:>7} rows {seeks:>6} seeks");
}

fn successor(mut query: StaffQuery, answer: &StaffAnswer) -> Option<StaffQuery> {
    match (&mut query, answer) {
        (StaffQuery::Sales { after, .. }, StaffAnswer::Sales { next, .. })
        | (StaffQuery::Payments { after, .. }, StaffAnswer::Payments { next, .. }) => *after = (*next)?,
        (
            StaffQuery::Takings { after, .. },
            StaffAnswer::Takings {
                through, more: true, ..
            },
        ) => *after = *through,
        (StaffQuery::Booked { resume, .. }, StaffAnswer::Booked { next, .. }) => *resume = Some((*next)?),
        _ => return None,
    }
    Some(query)
}

const fn staff(query: StaffQuery) -> Query {
    Query::Staff { venue: VENUE, query }
}

fn year_of_reports(museum: &Museum) {
    let (venue, after) = (VENUE, 0);
    let (from, to) = (midnight(0), midnight(DAYS));
    measure(
        museum,
        "revenue, channels",
        staff(StaffQuery::Sales { from, to, after }),
    );
    let midnights: Vec<_> = (0..=DAYS).map(midnight).collect();
    let bounds = midnights.clone();
    measure(museum, "sales by day", staff(StaffQuery::Takings { bounds, after }));
    measure(museum, "payments", staff(StaffQuery::Payments { midnights, after }));
    let (from, to) = (day(0), day(DAYS - 1));
    measure(museum, "footfall", Query::Footfall { venue, from, to });
    measure(museum, "no-shows", Query::NoShows { venue, from, to });
}

fn busy_day(museum: &mut Museum) {
    museum.plan(DAYS);
    let sold: Vec<_> = (0..40).flat_map(|slot| museum.sell(start(DAYS, slot), 500)).collect();
    let preview = staff(StaffQuery::Booked {
        slots: slots(DAYS),
        only_units: false,
        resume: None,
    });
    measure(museum, "closing a day of 20,000 bookings", preview.clone());
    museum.now = start(DAYS, 0);
    museum.admit(&sold[..1]);
    measure(museum, "the same, after the first admission", preview);
    let booking = museum.sell_to_5000(start(DAYS, 1)).id;
    measure(museum, "the codes of 5,000 tickets", Query::SignedBooking { booking });
}

fn main() {
    let (began, mut museum) = (Instant::now(), Museum::new(Rules::NEWEST));
    museum.store.discards_bookings = true;
    (0..DAYS).for_each(|number| museum.open(number, BOOKINGS));
    let (tickets, seconds) = (4 * museum.sold, began.elapsed().as_secs());
    println!("sold {tickets} tickets on {DAYS} days in {seconds} s");
    year_of_reports(&museum);
    museum.store.discards_bookings = false;
    busy_day(&mut museum);
}
