//! Tests of the invariant checks that nodes run in the background: they report inconsistent rows, and accept consistent
//! ones.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::{ServiceDay, Timestamp};

use crate::invariants::{Invariant, Violation, check_reserve, check_venue};
use crate::keys::Key;
use crate::probes::{Prober, Reserve};
use crate::rows::{MapRows, Rows as _};
use crate::slots::{BUCKET, BuildingHour, BuildingHourId, GuideHour, GuideHourId, Slot, SlotId, TakenPlaces};
use crate::values::encode_row;

const VENUE: VenueNo = VenueNo(3);
const HOUR: i64 = 12 * BUCKET;

fn slot_id() -> SlotId {
    SlotId {
        venue: VENUE,
        product: 2,
        start: Timestamp(10 * HOUR),
    }
}

fn slot() -> Slot {
    Slot {
        end: Timestamp(10 * HOUR + 6 * BUCKET),
        occupies_until: Timestamp(11 * HOUR + BUCKET),
        day: ServiceDay(0),
        offset_minutes: 0,
        planned: 10,
        release_shifts: Default::default(),
        by_channel: Default::default(),
        operator_capacity: None,
        closed: false,
        dropped: false,
        lowered: false,
        held: 2,
        confirmed: 3,
    }
}

fn hour(number: i64) -> BuildingHourId {
    BuildingHourId {
        venue: VENUE,
        hour: number,
    }
}

fn guides(number: i64) -> GuideHourId {
    GuideHourId {
        venue: VENUE,
        product: 2,
        hour: number,
    }
}

/// One slot with visits of an hour and five minutes, and the rows that belong to it.
fn consistent_rows() -> MapRows {
    let mut rows = MapRows::new();
    let taken = TakenPlaces { held: 2, confirmed: 3 };
    let mut next = BuildingHour::default();
    next.0[0] = taken;
    let mut next_tours = GuideHour::default();
    next_tours.0[0] = 1;
    rows.put(&Key::slot(slot_id()), &encode_row(&slot()));
    rows.put(&Key::building(hour(10)), &encode_row(&BuildingHour([taken; 12])));
    rows.put(&Key::building(hour(11)), &encode_row(&next));
    rows.put(&Key::guides(guides(10)), &encode_row(&GuideHour([1; 12])));
    rows.put(&Key::guides(guides(11)), &encode_row(&next_tours));
    // A row of another venue, which must be ignored.
    let neighbour = BuildingHourId {
        venue: VenueNo(4),
        hour: 10,
    };
    rows.put(&Key::building(neighbour), &encode_row(&next));
    rows.commit();
    rows
}

fn found(damage: impl FnOnce(&mut MapRows)) -> Vec<Invariant> {
    let mut rows = consistent_rows();
    damage(&mut rows);
    rows.commit();
    let violations: Vec<Violation> = check_venue(&rows, VENUE).unwrap();
    violations.into_iter().map(|violation| violation.invariant).collect()
}

#[test]
fn a_document_beyond_the_counter_row_is_a_violation() {
    let first = Key::numbered(crate::keys::Table::Document, VENUE, 1);
    assert_eq!(found(|rows| rows.put(&first, &[1])), [Invariant::Documents]);
}

#[test]
fn consistent_rows_have_no_violations() {
    assert_eq!(found(|_| {}), []);
}

#[test]
fn a_place_counted_in_only_one_pool_is_a_violation() {
    let changed = Slot { held: 3, ..slot() };
    assert_eq!(
        found(|rows| rows.put(&Key::slot(slot_id()), &encode_row(&changed))),
        [Invariant::Building; 2]
    );
    // The slot now counts all five places as confirmed, but the building still counts two of them as held. Only the
    // sums agree.
    let sold = Slot {
        held: 0,
        confirmed: 5,
        ..slot()
    };
    assert_eq!(
        found(|rows| rows.put(&Key::slot(slot_id()), &encode_row(&sold))),
        [Invariant::Building; 2]
    );
    assert_eq!(
        found(|rows| rows.delete(&Key::slot(slot_id()))),
        [
            Invariant::Building,
            Invariant::Building,
            Invariant::Guides,
            Invariant::Guides
        ]
    );
    assert_eq!(
        found(|rows| rows.delete(&Key::building(hour(11)))),
        [Invariant::Building]
    );
    assert_eq!(found(|rows| rows.delete(&Key::guides(guides(10)))), [Invariant::Guides]);
}

#[test]
fn an_overbooked_slot_is_a_violation_unless_its_capacity_was_lowered() {
    let overbooked = Slot { planned: 4, ..slot() };
    let put = |slot: Slot| move |rows: &mut MapRows| rows.put(&Key::slot(slot_id()), &encode_row(&slot));
    assert_eq!(found(put(overbooked)), [Invariant::Slot]);
    assert_eq!(
        found(put(Slot {
            lowered: true,
            ..overbooked
        })),
        []
    );
}

#[test]
fn a_row_that_does_not_decode_is_a_violation() {
    let damaged = found(|rows| rows.put(&Key::guides(guides(11)), &[1, 2, 3]));
    assert_eq!(damaged, [Invariant::Row, Invariant::Guides]);
}

#[test]
fn an_overfull_reserve_is_a_violation() {
    let mut rows = consistent_rows();
    assert_eq!(check_reserve(&rows).unwrap(), None);
    let probers = (0..65).map(|prober| Prober {
        prober,
        turn: 1,
        held: true,
        last_seen: Timestamp(1),
    });
    let reserve = Reserve {
        probers: probers.collect(),
    };
    rows.put(&Key::reserve(), &encode_row(&reserve));
    rows.commit();
    assert_eq!(check_reserve(&rows).unwrap().unwrap().invariant, Invariant::Reserve);
}
