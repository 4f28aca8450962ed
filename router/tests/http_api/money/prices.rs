//! Prices by channel and for groups, family tickets, companions and named prices, at the museums of `prices.yaml`.

use rotunda_protocol::version::ORDERS;
use serde_json::{Value, json};

use super::{ADMIN, BUYER, COUNTER, Museums, Reply, cash, eur, line, slot, units};

fn with(mut line: Value, field: &str, value: impl Into<Value>) -> Value {
    line[field] = value.into();
    line
}

impl Museums {
    async fn hold_in(&self, channel: &str, lines: &[Value]) -> Reply {
        self.post(
            COUNTER,
            "/v1/bookings",
            json!({ "venue": "harbour", "channel": channel, "lines": lines }),
        )
        .await
    }

    /// The slot at 10:00 in availability.
    async fn shown_slot(&self, venue: &str, query: &str) -> Value {
        self.get(&format!("/v1/venues/{venue}/availability?from=2026-12-02&{query}"))
            .await["slots"][1]
            .clone()
    }
}

#[tokio::test]
async fn availability_shows_what_the_hold_of_a_party_costs() {
    let museums = Museums::with_fees().await;
    for (channel, party, lines, total) in [
        ("web", "adult:1", vec![line("adult", 1)], 1_600),
        ("counter", "adult:1", vec![line("adult", 1)], 1_500),
        // Free in spite of `min_price`.
        ("phone", "adult:1", vec![line("adult", 1)], 0),
        (
            "web",
            "adult:4,child:1",
            vec![line("adult", 4), line("child", 1)],
            6_400,
        ),
        ("web", "adult:5", vec![line("adult", 2), line("adult", 3)], 6_000),
        ("web", "family:4:pax=5", vec![with(line("family", 4), "pax", 5)], 12_800),
        ("web", "wish:1", vec![line("wish", 1)], 700),
        (
            "web",
            "wish:2:amount=777",
            vec![with(line("wish", 2), "amount", eur(777))],
            1_954,
        ),
        (
            "web",
            "pupil:10,carer:1",
            vec![line("pupil", 10), line("carer", 1)],
            9_000,
        ),
        (
            "web",
            "pupil:5,adult:1,carer:1",
            vec![line("pupil", 5), line("adult", 1), line("carer", 1)],
            6_100,
        ),
    ] {
        let shown = museums
            .shown_slot("harbour", &format!("channel={channel}&units={party}"))
            .await;
        let held = museums.hold_in(channel, &lines).await.ok();
        assert_eq!(
            [&shown["fits"], &shown["total"], &held["total"]],
            [&json!(true), &eur(total), &eur(total)],
            "{channel} {party}"
        );
        museums.step(BUYER, &held, "release", Value::Null).await.ok();
    }
    for party in ["family:5:pax=5", "family:1:pax=6", "pupil:9,carer:1"] {
        assert_eq!(
            museums.shown_slot("harbour", &format!("units={party}")).await["fits"],
            false,
            "{party}"
        );
    }
}

#[tokio::test]
async fn first_prices_include_the_fees() {
    let museums = Museums::with_fees().await;
    for (venue, channel, adult, lowest) in [
        ("harbour", "web", json!({ "price": eur(1_400), "fee": eur(200) }), 700),
        ("harbour", "counter", json!({ "price": eur(1_500) }), 500),
        (
            "lighthouse",
            "web",
            json!({ "price": eur(800), "order_fee": eur(106) }),
            106,
        ),
    ] {
        let shown = museums.shown_slot(venue, &format!("channel={channel}")).await;
        assert_eq!(shown["prices"][0], with(adult, "unit", "adult"));
        let days = museums
            .get(&format!("/v1/venues/{venue}/days?from=2026-12-02&channel={channel}"))
            .await;
        assert_eq!(days["days"][0]["price_from"], eur(lowest));
    }
}

#[tokio::test]
async fn wrong_choice_is_refused_at_its_place() {
    let museums = Museums::with_fees().await;
    let wish = |amount: i64, currency| {
        with(
            line("wish", 1),
            "amount",
            json!({ "amount": amount, "currency": currency }),
        )
    };
    for (wrong, code, field) in [
        (with(line("family", 1), "pax", 2), "quantity_out_of_range", "quantity"),
        (
            with(line("family", 1), "pax", u32::MAX),
            "quantity_out_of_range",
            "quantity",
        ),
        (with(line("adult", 1), "pax", 2), "quantity_out_of_range", "quantity"),
        (line("carer", 2), "quantity_out_of_range", "quantity"),
        (
            with(line("carer", 1), "slot", slot(11)),
            "quantity_out_of_range",
            "quantity",
        ),
        (wish(499, "EUR"), "invalid_amount", "amount"),
        (wish(i64::MAX, "EUR"), "invalid_amount", "amount"),
        (wish(500, "USD"), "invalid_amount", "amount"),
        (wish(500, "EUR;pax=2"), "invalid_body", "amount/currency"),
        (with(line("adult", 1), "amount", eur(1)), "invalid_amount", "amount"),
        (line("family;pax=5", 1), "unknown_unit", "unit"),
    ] {
        for route in ["/v1/bookings", "/v1/orders"] {
            let refused = museums
                .post(
                    BUYER,
                    route,
                    json!({ "venue": "harbour", "lines": [line("pupil", 10), wrong] }),
                )
                .await;
            assert_eq!(
                refused.1["errors"][0]["pointer"],
                format!("/lines/1/{field}"),
                "{refused:?}"
            );
            refused.refused(code);
        }
    }
    assert_eq!(museums.shown_slot("harbour", "channel=web").await["vacancies"], 20);
    let older = Museums::of_version(ORDERS).await;
    older
        .hold_in("web", &[with(line("adult", 1), "pax", 1)])
        .await
        .refused("nodes_behind");
}

#[tokio::test]
async fn persons_and_amounts_move_with_their_tickets() {
    let museums = Museums::with_fees().await;
    let lines = [
        with(line("family", 1), "pax", 5),
        line("family", 1),
        with(line("wish", 1), "amount", eur(800)),
    ];
    let booking = museums.hold_in("counter", &lines).await.ok();
    museums.step(COUNTER, &booking, "confirm", cash("a")).await.ok();
    let order = museums.paid_order(&lines).await;
    assert_eq!(museums.shown_slot("harbour", "channel=web").await["vacancies"], 2);
    for (sale, items) in [(&booking, "/lines"), (&order, "/legs/0/items")] {
        let moved = museums
            .step(BUYER, sale, "rebook", json!({ "slot": slot(11) }))
            .await
            .ok();
        let items = moved.pointer(items).unwrap();
        assert_eq!(
            [&items[0]["pax"], &items[1]["pax"], &items[2]["amount"]],
            [&json!(5), &json!(3), &eur(800)]
        );
        assert_eq!(
            (moved["tickets"].as_array().unwrap().len(), &moved["total"]),
            (9, &sale["total"])
        );
    }
    // The amount rises to the minimum of the later slot.
    assert_eq!(museums.difference(&order, json!({ "slot": slot(16) })).await, 100);
}

#[tokio::test]
async fn family_of_a_bundle_must_fit_each_museum() {
    let museums = Museums::with_fees().await;
    let order = |pax: Value| {
        let order =
            json!({ "bundle": "coast-pass", "units": { "family": 1 }, "pax": pax, "slots": [slot(10), slot(14)] });
        museums.post(BUYER, "/v1/orders", order)
    };
    order(json!({ "family": 5 })).await.refused("quantity_out_of_range");
    order(json!({ "adult": 1 })).await.refused("invalid_body");
    let pass = museums.pay_online(&order(json!({ "family": 4 })).await.ok()).await;
    let moved = museums
        .step(BUYER, &pass, "rebook", json!({ "venue": "harbour", "slot": slot(11) }))
        .await
        .ok();
    assert_eq!(
        (moved["tickets"].as_array().unwrap().len(), units(&moved["total"])),
        (8, 4_000)
    );
    assert_eq!(moved["units"], json!({ "family": 1 }));
}

#[tokio::test]
async fn group_price_and_free_carer_do_not_outlast_their_group() {
    let museums = Museums::with_fees().await;
    let group = museums.paid_order(&[line("adult", 4), line("adult", 1)]).await;
    let class = museums.paid_order(&[line("pupil", 10), line("carer", 1)]).await;
    for order in [&group, &class] {
        museums
            .step(BUYER, order, "cancel", json!({ "lines": [0] }))
            .await
            .refused("quantity_out_of_range");
    }
    assert_eq!(
        museums.difference(&group, json!({ "lines": [line("adult", 1)] })).await,
        1_400 - 5_000
    );
    let one =
        json!({ "reason": "late train", "slot": slot(11), "tickets": [group["tickets"][0]["id"]], "dry_run": true });
    assert_eq!(
        museums.step(ADMIN, &group, "rebook", one).await.ok()["difference"],
        eur(400)
    );
    museums
        .step(COUNTER, &group, "cancel", json!({ "lines": [0] }))
        .await
        .ok();
}
