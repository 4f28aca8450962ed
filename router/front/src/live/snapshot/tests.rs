//! Tests of calendar snapshots: which changes a reader is sent, and when a reset is necessary.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use rotunda_booking::catalogue::{ProductDefinition, ProductKind, VenueDefinition};
use rotunda_booking::outcome::SlotStatus;
use rotunda_booking::time::Timestamp;

use super::*;

const MONDAY: ServiceDay = ServiceDay(20_000);
const TUESDAY: ServiceDay = ServiceDay(20_001);

fn slot(day: ServiceDay, hour: i64, vacancies: u32) -> SlotView {
    let start = Timestamp((i64::from(day.0) * 24 + hour) * 3_600_000);
    SlotView {
        limits: None,
        slot: SlotRef {
            product: "general".to_owned(),
            start,
            offset_minutes: 0,
        },
        end: start.plus_minutes(30),
        day,
        status: SlotStatus::Available,
        capacity: 10,
        held: 0,
        confirmed: 10 - vacancies,
        vacancies,
    }
}

pub(crate) fn catalogue(revision: u64) -> VenueCatalogue {
    let product = ProductDefinition {
        slug: "general".to_owned(),
        name: "General".to_owned(),
        kind: ProductKind::Timed,
        slot_minutes: 60,
        visit_minutes: 60,
        capacity: 10,
        book_ahead_days: 90,
        hold_minutes: 10,
        min_units_per_booking: 1,
        max_units_per_booking: 10,
        cutoff_minutes: 0,
        early_entry_minutes: 0,
        ..Default::default()
    };
    VenueCatalogue {
        revision,
        planned_through: vec![Some(TUESDAY)],
        definition: VenueDefinition {
            slug: "house".to_owned(),
            name: "House".to_owned(),
            city: "Lisbon".to_owned(),
            time_zone: "UTC".to_owned(),
            currency: "EUR".to_owned(),
            currency_digits: 2,
            tax_basis_points: 600,
            building_capacity: 100,
            void_minutes: 15,
            products: vec![product],
            ..Default::default()
        },
    }
}

/// A change set with the catalogue and all slots.
fn complete(revision: u64, slots: Vec<SlotView>) -> ChangeSet {
    ChangeSet {
        venue: Some(catalogue(revision)),
        first_day: ServiceDay(19_998),
        days: vec![MONDAY, TUESDAY],
        slots,
    }
}

/// A change set with the slots of some days, without the catalogue.
fn partial(days: &[ServiceDay], slots: Vec<SlotView>) -> ChangeSet {
    ChangeSet {
        venue: None,
        first_day: ServiceDay(19_998),
        days: days.to_vec(),
        slots,
    }
}

fn both_days() -> Range {
    Range {
        at_counter: false,
        channel: Channel::Web,
        product: None,
        from: MONDAY,
        to: TUESDAY,
    }
}

fn on(day: ServiceDay) -> Range {
    Range {
        at_counter: false,
        channel: Channel::Web,
        product: Some(0),
        from: day,
        to: day,
    }
}

/// A snapshot at log index 100, with two slots on Monday and one on Tuesday.
fn first_snapshot() -> CalendarSnapshot {
    let slots = vec![slot(MONDAY, 10, 9), slot(MONDAY, 11, 9), slot(TUESDAY, 10, 9)];
    CalendarSnapshot::apply(None, 100, complete(1, slots)).unwrap().0
}

/// Starts and vacancies of the slots that changed after an index.
fn changed(snapshot: &CalendarSnapshot, range: &Range, after: u64) -> Vec<(Timestamp, u32)> {
    let changes = snapshot.changes(range, after);
    changes
        .map(|(_, shown)| (shown.view.slot.start, shown.view.vacancies))
        .collect()
}

#[test]
fn first_change_set_must_be_complete() {
    assert!(CalendarSnapshot::apply(None, 100, partial(&[MONDAY], vec![slot(MONDAY, 10, 9)])).is_none());
    let snapshot = first_snapshot();
    assert_eq!((snapshot.base, changed(&snapshot, &both_days(), 99).len()), (100, 3));
    assert!(changed(&snapshot, &both_days(), 100).is_empty());
}

#[test]
fn changed_slot_changes_only_its_own_day() {
    let news = partial(&[MONDAY], vec![slot(MONDAY, 10, 9), slot(MONDAY, 11, 7)]);
    let (snapshot, any) = CalendarSnapshot::apply(Some(&first_snapshot()), 105, news.clone()).unwrap();
    assert!(any);
    assert_eq!(
        changed(&snapshot, &both_days(), 104),
        [(slot(MONDAY, 11, 7).slot.start, 7)]
    );
    assert!(changed(&snapshot, &both_days(), 105).is_empty());
    assert_eq!(
        (snapshot.changed(&on(MONDAY)), snapshot.changed(&on(TUESDAY))),
        (105, 100)
    );
    // The same change set again changes nothing.
    let (again, any) = CalendarSnapshot::apply(Some(&snapshot), 106, news).unwrap();
    assert!(!any && again.serial == snapshot.serial && again.changed(&both_days()) == 105);
}

#[test]
fn full_change_set_keeps_the_index_of_unchanged_slots() {
    let slots = vec![slot(MONDAY, 10, 9), slot(MONDAY, 11, 9), slot(TUESDAY, 10, 3)];
    let (snapshot, _) = CalendarSnapshot::apply(Some(&first_snapshot()), 110, complete(1, slots)).unwrap();
    assert_eq!(snapshot.base, 100);
    assert_eq!(
        changed(&snapshot, &both_days(), 100),
        [(slot(TUESDAY, 10, 3).slot.start, 3)]
    );
    // Each slot is shown with its prices, so a catalogue with another revision changes all of them.
    let slots = vec![slot(MONDAY, 10, 9), slot(MONDAY, 11, 9), slot(TUESDAY, 10, 3)];
    let (snapshot, _) = CalendarSnapshot::apply(Some(&snapshot), 120, complete(2, slots)).unwrap();
    assert_eq!(changed(&snapshot, &both_days(), 119).len(), 3);
}

#[test]
fn removed_slot_is_listed_until_it_returns() {
    let (snapshot, any) = CalendarSnapshot::apply(
        Some(&first_snapshot()),
        105,
        partial(&[MONDAY], vec![slot(MONDAY, 10, 9)]),
    )
    .unwrap();
    assert!(any && changed(&snapshot, &both_days(), 100).is_empty());
    let gone: Vec<u64> = snapshot.gone(&both_days(), 100).map(|gone| gone.at).collect();
    assert_eq!((gone, snapshot.gone(&both_days(), 105).count()), (vec![105], 0));
    assert_eq!(snapshot.gone(&on(TUESDAY), 100).count(), 0);
    assert_eq!(snapshot.changed(&on(MONDAY)), 105);
    let slots = vec![slot(MONDAY, 10, 9), slot(MONDAY, 11, 9)];
    let (snapshot, _) = CalendarSnapshot::apply(Some(&snapshot), 107, partial(&[MONDAY], slots)).unwrap();
    assert_eq!(snapshot.gone(&both_days(), 100).count(), 0);
    assert_eq!(changed(&snapshot, &both_days(), 105).len(), 1);
    // A complete change set without slots on Tuesday.
    let (snapshot, _) = CalendarSnapshot::apply(Some(&snapshot), 109, complete(1, vec![slot(MONDAY, 10, 9)])).unwrap();
    assert_eq!(
        (snapshot.gone(&both_days(), 107).count(), snapshot.changed(&on(TUESDAY))),
        (2, 109)
    );
}

#[test]
fn readers_behind_the_list_of_removed_slots_get_a_reset() {
    let many = |count: i64| -> Vec<SlotView> { (0..count).map(|hour| slot(MONDAY, hour, 1)).collect() };
    let (snapshot, _) = CalendarSnapshot::apply(None, 1, complete(1, many(MAX_REMOVED_SLOTS as i64 + 2))).unwrap();
    let (snapshot, _) = CalendarSnapshot::apply(
        Some(&snapshot),
        2,
        partial(&[MONDAY], many(MAX_REMOVED_SLOTS as i64 + 1)),
    )
    .unwrap();
    assert_eq!(snapshot.base, 1);
    let (snapshot, _) = CalendarSnapshot::apply(Some(&snapshot), 3, partial(&[MONDAY], Vec::new())).unwrap();
    assert!(snapshot.base >= 2, "readers behind index {} get a reset", snapshot.base);
    assert!(snapshot.gone(&both_days(), 0).count() <= MAX_REMOVED_SLOTS);
}

#[test]
fn slot_that_begins_counts_as_changed() {
    let snapshot = first_snapshot();
    let ten = slot(MONDAY, 10, 9).slot.start;
    assert!(snapshot.mark_begun(105, ten.plus_minutes(-1)).is_none());
    let begun = snapshot.mark_begun(106, ten).unwrap();
    assert_eq!(changed(&begun, &both_days(), 105), [(ten, 9)]);
    assert!(begun.serial > snapshot.serial && begun.mark_begun(107, ten.plus_minutes(5)).is_none());
    // After a sale in another slot, the slot that has begun is not reported again.
    let news = partial(&[MONDAY], vec![slot(MONDAY, 10, 9), slot(MONDAY, 11, 7)]);
    let (sold, _) = CalendarSnapshot::apply(Some(&begun), 110, news).unwrap();
    assert!(sold.mark_begun(110, ten.plus_minutes(5)).is_none());
    assert_eq!(changed(&sold, &both_days(), 109), [(slot(MONDAY, 11, 7).slot.start, 7)]);
}

#[test]
fn the_end_of_a_day_changes_only_the_slots_whose_price_it_changes() {
    let mut change_set = complete(1, vec![slot(MONDAY, 10, 9), slot(TUESDAY, 10, 9)]);
    let product = &mut change_set.venue.as_mut().unwrap().definition.products[0];
    product.pricing.rules.push(rotunda_booking::catalogue::PriceRule {
        min_days_ahead: Some(3),
        ..rotunda_booking::catalogue::PriceRule::always(-1_000)
    });
    let snapshot = CalendarSnapshot::apply(None, 100, change_set).unwrap().0;
    let midnight = Timestamp(i64::from(MONDAY.0 - 2) * DAY);
    let at = |minutes| midnight.plus_minutes(minutes);
    assert!(snapshot.mark_repriced(101, at(-2), at(-1)).is_none());
    assert!(snapshot.mark_repriced(101, at(0), at(1)).is_none());

    let after = snapshot.mark_repriced(101, at(-1), at(0)).unwrap();
    let changed: Vec<ServiceDay> = after
        .changes(&both_days(), 100)
        .map(|(_, slot)| slot.view.day)
        .collect();
    assert_eq!(changed, [MONDAY]);
    assert!(after.serial > snapshot.serial);
}
