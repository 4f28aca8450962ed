//! Logs that break kept places, a release or a stock. Each is sound until its last command.

use rotunda_booking::catalogue::{GoodDefinition, GoodKind, Release, ReleaseDay, Stock};
use rotunda_booking::command::{Channel, Operation};
use rotunda_booking::goods::GoodView;
use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::{BookingStatus, Outcome, Refusal, RefusalCode};
use rotunda_booking::time::Timestamp;

use super::log_builder::{LogBuilder, assert_finds, definition, held};

#[track_caller]
fn assert_sound(log: &LogBuilder) {
    assert_eq!(log.findings(), Vec::<String>::new());
}

/// Two of a slot's four places are kept for the counter, which holds one of them.
fn with_kept_places() -> LogBuilder {
    let mut venue = definition(100, None);
    venue.products[0].offer.keep = vec![(Channel::Counter, 2)];
    let mut log = LogBuilder::of(venue, Vec::new());
    let (mut operation, mut view) = held(10, 1, 0, 1);
    if let Operation::Hold(request) = &mut operation {
        (request.channel, view.channel) = (Channel::Counter, Channel::Counter);
    }
    log.append(10, operation, Outcome::Booking(view));
    log
}

#[test]
fn a_kept_place_sold_on_the_web_is_caught() {
    let mut log = with_kept_places();
    log.hold(20, 2, 0, 2);
    assert_sound(&log);
    log.hold(30, 3, 0, 1);
    assert_finds(&log, "web takes kept places");
}

#[test]
fn keeping_too_many_places_is_caught() {
    let mut log = with_kept_places();
    let sold_out = || Outcome::Refused(Refusal::new(RefusalCode::SoldOut, ""));
    log.append(20, held(20, 2, 0, 3).0, sold_out());
    assert_sound(&log);
    log.append(30, held(30, 2, 0, 2).0, sold_out());
    assert_finds(&log, "refused as sold out although");
}

#[test]
fn a_place_sold_before_its_release_is_caught() {
    let hold = |at, persons| {
        let mut venue = definition(100, None);
        let batch = |share_basis_points| Release {
            day: ReleaseDay::DaysAhead(1),
            at_minute: 0,
            share_basis_points,
        };
        venue.products[0].offer.release = vec![batch(None), batch(Some(2_500))];
        let mut log = LogBuilder::of(venue, vec![Timestamp(100), Timestamp(200)]);
        log.hold(at, 1, 0, persons);
        log
    };
    assert_finds(&hold(99, 1), "web takes unreleased places");
    assert_sound(&hold(100, 3));
    assert_finds(&hold(199, 4), "web takes unreleased places");
    assert_sound(&hold(200, 4));
}

fn hold_maps(log: &mut LogBuilder, seq: u64, quantity: u32) -> BookingId {
    let (operation, mut view) = held(10, seq, 0, 1);
    view.goods.push(GoodView {
        good: "map".to_owned(),
        name: "map".to_owned(),
        kind: GoodKind::Item,
        quantity,
        unit_price: 0,
        tax: 0,
        total: 0,
        cancelled: false,
        pass: None,
        gift_card: None,
    });
    let id = view.id;
    log.append(10, operation, Outcome::Booking(view));
    id
}

#[test]
fn a_good_sold_above_its_stock_is_caught() {
    for stock in [Stock::Total(3), Stock::PerDay(3)] {
        let mut venue = definition(100, None);
        venue.goods = vec![GoodDefinition {
            stock: Some(stock),
            ..GoodDefinition::fixed("map", GoodKind::Item, 0)
        }];
        let mut log = LogBuilder::of(venue, Vec::new());
        let booking = hold_maps(&mut log, 1, 2);
        log.change(10, booking, 1, Operation::Release { booking }, BookingStatus::Released);
        hold_maps(&mut log, 2, 3);
        assert_sound(&log);
        hold_maps(&mut log, 3, 1);
        assert_finds(&log, "OVERSOLD: 4 of map");
    }
}
