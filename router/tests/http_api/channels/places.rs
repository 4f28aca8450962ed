//! Channels of products and units, and kept places.

use super::*;

#[tokio::test]
async fn counter_sells_its_kept_places_first_and_gets_them_back() {
    for kind in ["bookings", "orders"] {
        let house = House::with("PRODUCT", &["keep: { counter: 4 }"]).await;
        assert_eq!(house.slot(COUNTER, NOON).await, "available 10");
        assert_eq!(house.slot(("", "counter"), NOON).await, "available 6");
        for quantity in [7, 11] {
            let refused = house.place(WEB, kind, adults(NOON, quantity)).await;
            assert_eq!(verdict(&refused), "sold_out /lines/0/quantity 6");
        }
        let sold = house.buy(COUNTER, kind, adults(NOON, 3)).await;
        assert_eq!(house.slot(WEB, NOON).await, "available 6");
        house.place(COUNTER, kind, adults(NOON, 3)).await;
        assert_eq!(house.slot(WEB, NOON).await, "available 4");
        house.router.cluster.advance(60);
        house.buy(WEB, kind, adults(NOON, 6)).await;
        house.step(COUNTER, &sold, "cancel", json!({})).await;
        assert_eq!(house.slot(WEB, NOON).await, "sold_out 0");
        assert_eq!(house.slot(COUNTER, NOON).await, "available 4");
        house.import("PRODUCT", &[]).await;
        assert_eq!(house.hold(WEB, adults(NOON, 4)).await, "ok");
    }
}

#[tokio::test]
async fn two_channels_do_not_keep_the_last_places_from_each_other() {
    let house = House::with("PRODUCT", &[]).await;
    house.buy(WEB, "bookings", adults(NOON, 8)).await;
    house.import("PRODUCT", &["keep: { counter: 4, kiosk: 3 }"]).await;
    assert_eq!(house.slot(COUNTER, NEXT_DAY).await, "available 7");
    assert_eq!(
        house.hold(("", "kiosk"), adults(NOON, 1)).await,
        "sold_out /lines/0/quantity 0"
    );
    assert_eq!(house.hold(KIOSK, adults(NOON, 1)).await, "ok");
    assert_eq!(house.hold(COUNTER, adults(NOON, 1)).await, "ok");
}

#[tokio::test]
async fn only_staff_exchange_into_kept_places() {
    for (kind, seller) in [("bookings", WEB), ("bookings", COUNTER), ("orders", WEB)] {
        let house = House::with("PRODUCT", &["keep: { counter: 4 }"]).await;
        house.buy(WEB, kind, adults(NOON, 6)).await;
        let sold = house.buy(seller, kind, adults(NEXT_DAY, 3)).await;
        assert_eq!(
            house.rebook(WEB, &sold, adults(NOON, 3)).await,
            "sold_out /lines/0/quantity 0"
        );
        assert_eq!(house.rebook(COUNTER, &sold, adults(NOON, 3)).await, "ok", "{kind}");
        assert_eq!(house.slot(WEB, NEXT_DAY).await, "available 6");
        assert_eq!(
            house.rebook(WEB, &sold, adults(NOON, 4)).await,
            "sold_out /lines/0/quantity 3"
        );
        assert_eq!(house.rebook(WEB, &sold, adults(NOON, 2)).await, "ok");
    }
}

#[tokio::test]
async fn late_payment_gets_no_kept_places() {
    let house = House::with("PRODUCT", &["keep: { counter: 4 }"]).await;
    let late = house.place(WEB, "orders", adults(NOON, 2)).await;
    house.pay(&late).await;
    house.router.cluster.advance(60);
    house.buy(WEB, "bookings", adults(NOON, 5)).await;
    house.step(WEB, &late, "confirm", json!({})).await;
    assert_eq!(house.slot(COUNTER, NOON).await, "available 5");
}

#[tokio::test]
async fn product_of_kiosks_needs_their_token() {
    let house = House::with("PRODUCT", &[]).await;
    let unproven = ("", "kiosk");
    assert_eq!(
        house.place(unproven, "bookings", adults(NEXT_DAY, 1)).await["channel"],
        "kiosk"
    );
    house.import("PRODUCT", &["channels: [kiosk]"]).await;
    for caller in [WEB, unproven, COUNTER] {
        assert_eq!(house.slot(caller, NOON).await, "closed 0");
        assert_eq!(house.day(caller, "2026-12-02").await, "closed");
        for kind in ["bookings", "orders"] {
            assert_eq!(
                verdict(&house.place(caller, kind, adults(NOON, 1)).await),
                "wrong_channel /lines/0"
            );
        }
    }
    let sold = house.buy(KIOSK, "bookings", adults(NOON, 1)).await;
    assert_eq!(house.slot(KIOSK, NOON).await, "available 9");
    assert_eq!(house.rebook(COUNTER, &sold, adults(NEXT_DAY, 1)).await, "ok");
}

#[tokio::test]
async fn unit_of_the_counter_is_neither_shown_nor_sold_on_the_web() {
    let house = House::with(
        "UNIT",
        &["- { id: local, type: ADULT, price: 100, channels: [counter] }"],
    )
    .await;
    for (caller, shown) in [(WEB, "false 1000"), (COUNTER, "true local 100")] {
        let slot = &house.get(caller, "availability?from=2026-12-02&units=local:1").await["slots"][0];
        let day = &house.get(caller, "days?from=2026-12-02").await["days"][0];
        assert_eq!(
            words(&[&slot["fits"], &slot["prices"][2]["unit"], &day["price_from"]["amount"]]),
            shown
        );
    }
    let locals = |quantity| tickets(NOON, "local", quantity);
    assert_eq!(house.hold(WEB, locals(1)).await, "wrong_channel /lines/0");
    let sold = house.buy(COUNTER, "bookings", locals(2)).await;
    assert_eq!(house.rebook(WEB, &sold, locals(3)).await, "wrong_channel /lines/0");
    assert_eq!(house.rebook(WEB, &sold, locals(1)).await, "ok");
}
