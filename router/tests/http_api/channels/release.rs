//! Notice, and release in batches.

use super::*;
use crate::availability_stream::Stream;

/// In minutes.
const DAY: i64 = 24 * 60;

const TOMORROW: &str = "general@2026-11-23T12:00+00:00";
const A_FIFTH_ON_THE_DAY: &str =
    "release: [{ days_ahead: 30 }, { days_ahead: 0, at: '09:00', share_basis_points: 2000 }]";

#[tokio::test]
async fn notice_binds_visitors_and_not_staff() {
    let house = House::with("PRODUCT", &["min_notice_hours: 24"]).await;
    let slot = &house.get(WEB, "availability?from=2026-11-23").await["slots"][0];
    assert_eq!(slot["bookable_until"], "2026-11-22T12:00:00+00:00");
    house.router.cluster.advance(119);
    assert_eq!(house.hold(WEB, adults(TOMORROW, 1)).await, "ok");
    house.router.cluster.advance(1);
    assert_eq!(
        house.hold(KIOSK, adults(TOMORROW, 1)).await,
        "notice_too_short /lines/0/slot"
    );
    assert_eq!(house.slot(WEB, TOMORROW).await, "closed 0");
    assert_eq!(house.hold(PHONE, adults(TOMORROW, 1)).await, "ok");
    assert_eq!(house.slot(PHONE, TOMORROW).await, "available 8");
    house.router.cluster.advance(60);
    assert_eq!(house.day(WEB, "2026-11-23").await, "over");
    assert_eq!(house.day(PHONE, "2026-11-23").await, "available");
    let sold = house.buy(WEB, "orders", adults(NOON, 1)).await;
    assert_eq!(
        house.rebook(WEB, &sold, json!({ "slot": TOMORROW })).await,
        "notice_too_short /slot"
    );
}

#[tokio::test]
async fn exchange_survives_a_notice_that_ends_while_the_buyer_pays() {
    let house = House::with("PRODUCT", &["min_notice_hours: 24"]).await;
    let sold = house.buy(WEB, "orders", adults(NOON, 1)).await;
    house.router.cluster.advance(119);
    assert_eq!(house.rebook(WEB, &sold, tickets(TOMORROW, "patron", 1)).await, "ok");
    house.router.cluster.advance(2);
    house.pay(&sold).await;
    house.step(WEB, &sold, "confirm", json!({})).await;
    assert_eq!(house.slot(COUNTER, NOON).await, "available 10");
    assert_eq!(house.slot(COUNTER, TOMORROW).await, "available 9");
}

#[tokio::test]
async fn month_goes_on_sale_at_ten_although_the_clocks_change_before_it() {
    let rule = ["release: [{ monthly: 10, at: '10:00', months_ahead: 1 }]"];
    for (days, slot, at, summer) in [
        (108, "general@2027-04-30T12:00+01:00", "2027-03-10T10:00:00+00:00", 0),
        (322, "general@2027-11-30T12:00+00:00", "2027-10-10T10:00:00+01:00", 60),
    ] {
        let house = House::with("PRODUCT", &rule).await;
        let day = &slot[8..18];
        let is_found =
            async || house.router.get(&format!("/v1/products?open_on={day}")).await.json()["data"][0].is_object();
        // The day has no slots yet.
        assert_eq!(house.day(WEB, day).await, format!("not_on_sale {at}"));
        let later = &house.get(WEB, &format!("availability?from={day}")).await["sold_later"];
        assert_eq!(
            *later,
            json!([{ "product": "general", "day": day, "on_sale_from": &at[..10], "on_sale_at": at }])
        );

        house.router.cluster.advance(days * DAY - summer - 1);
        house.import("PRODUCT", &rule).await;
        assert_eq!(house.hold(COUNTER, adults(slot, 1)).await, "ok");
        // A slot with sales is planned in another way.
        house.import("PRODUCT", &rule).await;
        assert_eq!(house.slot(WEB, slot).await, format!("not_on_sale 0 {at}"));
        assert_eq!(house.slot(COUNTER, slot).await, format!("available 9 {at}"));
        assert_eq!(house.day(WEB, day).await, format!("not_on_sale {at}"));
        assert_eq!(house.hold(WEB, adults(slot, 1)).await, "not_on_sale /lines/0/slot");
        assert!(!is_found().await);

        house.router.cluster.advance(1);
        assert_eq!(house.slot(WEB, slot).await, "available 9");
        assert_eq!(house.hold(WEB, adults(slot, 9)).await, "ok");
        assert!(house.get(WEB, &format!("availability?from={day}")).await["sold_later"].is_null());
        assert!(is_found().await);
    }
}

#[tokio::test]
async fn share_is_of_the_places_that_are_not_kept() {
    let house = House::with("PRODUCT", &[A_FIFTH_ON_THE_DAY, "keep: { counter: 5 }"]).await;
    assert_eq!(
        house.hold(WEB, adults(TOMORROW, 5)).await,
        "sold_out /lines/0/quantity 4"
    );
    for slot in [TOMORROW, "general@2026-11-23T13:00+00:00"] {
        house.buy(WEB, "orders", adults(slot, 4)).await;
    }
    assert_eq!(house.day(WEB, "2026-11-23").await, "sold_out 2026-11-23T09:00:00+00:00");
    house.router.cluster.advance(DAY - 60);
    assert_eq!(house.slot(WEB, TOMORROW).await, "limited 1");
    assert_eq!(house.hold(WEB, adults(TOMORROW, 1)).await, "ok");
}

#[tokio::test]
async fn streams_and_copies_follow_a_batch_and_a_notice_without_any_sale() {
    let house = House::with("PRODUCT", &[A_FIFTH_ON_THE_DAY, "min_notice_hours: 2"]).await;
    house.router.cluster.has_streams.store(true, Ordering::Relaxed);
    let path = "/v1/venues/house/availability/stream?from=2026-11-23";
    let mut web = Stream::open_at(&house.router, path, &[]).await.unwrap();
    let mut counter = Stream::open_at(&house.router, path, &[("authorization", COUNTER.0)])
        .await
        .unwrap();
    // Today's slots end first, so that nothing else makes the node report tomorrow's again.
    for (minutes, of_web, of_counter) in [
        (
            DAY - 61,
            "available 8 2026-11-23T09:00:00+00:00",
            "available 10 2026-11-23T09:00:00+00:00",
        ),
        (1, "available 10", "available 10"),
        (60, "closed 0", "available 10"),
    ] {
        house.router.cluster.advance(minutes);
        let is_over = |answer: &crate::test_router::Answer| {
            answer.header("etag").starts_with("W/") && answer.json()["slots"][1]["status"] == "closed"
        };
        crate::availability::poll_until(&house.router, "/v1/venues/house/availability?from=2026-11-22", is_over).await;
        for (stream, caller, expected) in [(&mut web, WEB, of_web), (&mut counter, COUNTER, of_counter)] {
            assert_eq!(slot_state(&stream.event().await.unwrap().data["slots"][0]), expected);
            assert_eq!(house.slot(caller, TOMORROW).await, expected);
        }
    }
}

#[tokio::test]
async fn export_has_the_days_on_sale_as_they_were_written() {
    let house = House::with("PRODUCT", &["release: [{ months_ahead: 6 }]"]).await;
    let admin = [("authorization", super::ADMIN)];
    let path = "/v1/admin/network?network=canal";
    let export = house.router.request("GET", path, &admin, String::new()).await.json();
    assert_eq!(export["venues"][0]["products"][0]["book_ahead_days"], 90);
}
