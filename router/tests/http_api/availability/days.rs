//! Tests what golden scripts cannot show of `GET /v1/venues/{venue}/days`: the router's copy, its clock and entity
//! tags. Also tests that `bookable_until` is the moment from which holds are refused.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};

use super::{poll_until, router_with_live_venue};
use crate::test_router::{ADMIN, Answer, TestRouter, config, hold, key};

/// The cluster's clock starts on this Sunday at 10:00 UTC.
const TODAY: &str = "/v1/venues/lisbon-tides/days?product=general&from=2026-11-22";

fn first_status(answer: &Answer) -> Value {
    answer.json()["days"][0]["status"].clone()
}

/// Repeats a request until the router answers it without a call to the cluster.
async fn from_copy(router: &TestRouter, path: &str) -> Answer {
    let calls = std::cell::Cell::new(router.cluster.calls.load(Ordering::Relaxed));
    poll_until(router, path, |_| {
        let now = router.cluster.calls.load(Ordering::Relaxed);
        calls.replace(now) == now
    })
    .await
}

#[tokio::test]
async fn days_from_the_copy_equal_days_from_the_cluster() {
    let (router, without_streams) = (
        router_with_live_venue().await,
        TestRouter::with_catalogue(config()).await,
    );
    for query in [
        // This month begins before the copy does.
        "from=2026-11-01&to=2026-11-30&product=general",
        "from=2026-11-01&to=2027-10-31",
        "from=2026-12-01&to=2027-03-01&product=deep-water",
        "from=2026-11-22&channel=counter",
        "from=2020-01-01",
        "from=2030-01-01&to=2030-01-07",
    ] {
        let path = format!("/v1/venues/lisbon-tides/days?{query}");
        let (live, queried) = (from_copy(&router, &path).await, without_streams.get(&path).await);
        assert_eq!(live.status, 200, "{query}");
        assert_eq!(live.json(), queried.json(), "{query}");
        assert_eq!(live.header("etag"), queried.header("etag"), "{query}");
    }
    let unknown = from_copy(&router, "/v1/venues/lisbon-tides/days?from=2026-12-01&product=nothing").await;
    assert_eq!(unknown.code(), "unknown_product");
}

#[tokio::test]
async fn a_day_ends_by_the_routers_clock_while_the_log_is_idle() {
    for streams in [false, true] {
        let router = TestRouter::with_catalogue(config()).await;
        router.cluster.has_streams.store(streams, Ordering::Relaxed);
        if streams {
            from_copy(&router, TODAY).await;
        }
        // The last slot begins at 17:00.
        router.cluster.advance_without_entry(7 * 60 - 1);
        let before = router.get(TODAY).await;
        router.cluster.advance_without_entry(1);
        let after = router.get(TODAY).await;
        assert_eq!([first_status(&before), first_status(&after)], ["available", "over"]);
        assert_eq!(before.json()["as_of"], after.json()["as_of"]);
        assert_ne!(before.header("etag"), after.header("etag"));
    }
}

#[tokio::test]
async fn a_sale_that_changes_no_day_keeps_the_entity_tag() {
    let router = router_with_live_venue().await;
    let path = "/v1/venues/lisbon-tides/days?from=2026-12-01";
    let before = router.get(path).await;
    let held = router.post("/v1/bookings", &key(1), &hold(2)).await;
    let headers = [
        ("if-none-match", before.header("etag")),
        ("rotunda-commit", held.header("rotunda-commit")),
    ];
    let after = router.request("GET", path, &headers, String::new()).await;
    assert_eq!(after.status, 304);
    assert_eq!(after.header("rotunda-commit"), held.header("rotunda-commit"));
}

#[tokio::test]
async fn the_web_is_refused_exactly_from_bookable_until() {
    // Minutes from the start of the cluster's clock.
    for (venue, product, day, until, minutes) in [
        (
            "lisbon-tides",
            "general",
            "2026-11-24",
            "2026-11-24T10:00:00+00:00",
            48 * 60,
        ),
        (
            "chatham-albatross",
            "day-pass",
            "2026-11-28",
            "2026-11-28T16:00:00+13:45",
            136 * 60 + 15,
        ),
    ] {
        let router = TestRouter::with_catalogue(config()).await;
        let path = format!("/v1/venues/{venue}/availability?product={product}&from={day}");
        let slot = router.get(&path).await.json()["slots"][0].clone();
        assert_eq!(slot.get("bookable_until").unwrap_or(&slot["starts_at"]), until);
        assert_ne!(slot["bookable_until"], slot["starts_at"], "the default is omitted");
        let body = json!({"venue": venue, "lines": [{"slot": slot["id"], "unit": "adult", "quantity": 1}]}).to_string();
        router.cluster.advance(minutes - 1);
        assert_eq!(router.post("/v1/bookings", &key(1), &body).await.status, 201);
        router.cluster.advance(1);
        assert_eq!(router.post("/v1/bookings", &key(2), &body).await.code(), "slot_in_past");
    }
}

#[tokio::test]
async fn a_day_with_an_opening_past_midnight_lasts_until_its_last_slot() {
    let router = TestRouter::with_catalogue(config()).await;
    let friday = "/v1/venues/new-york-looms/days?product=general&from=2026-11-27";
    // Saturday, 00:15 in New York.
    router.cluster.advance(139 * 60 + 15);
    assert_eq!(first_status(&router.get(friday).await), "available");
    router.cluster.advance(15);
    assert_eq!(first_status(&router.get(friday).await), "over");
    let as_staff = router
        .request("GET", friday, &[("authorization", ADMIN)], String::new())
        .await;
    assert_eq!(first_status(&as_staff), "available");
}
