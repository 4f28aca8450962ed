//! Tests the limits of the router's memory: unread responses, copies of venues that nobody views any more, and
//! compressed responses.

use std::io::Read;
use std::net::SocketAddr;
use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::extract::ConnectInfo;
use flate2::read::GzDecoder;
use http::Response;
use rotunda_router::config::{ByteSize, Config};
use tower::ServiceExt;

use crate::availability::{DAY, poll_until, router_with_live_venue};
use crate::test_router::{Answer, TestRouter, config, hold, key, request};

const MONTH: &str = "/v1/venues/lisbon-tides/availability?from=2026-12-01&to=2026-12-31";

fn small_memory() -> Config {
    Config {
        memory: ByteSize(64 << 20),
        ..config()
    }
}

/// A response of which the client has read only the head.
async fn unread(router: &TestRouter, path: &str) -> Response<axum::body::Body> {
    let mut request = request("GET", path, &[], String::new());
    let peer: SocketAddr = "127.0.0.1:40000".parse().unwrap();
    request.extensions_mut().insert(ConnectInfo(peer));
    router.app.clone().oneshot(request).await.unwrap()
}

fn range(first: u32) -> String {
    format!("/v1/venues/lisbon-tides/availability?from=2026-11-{first:02}&to=2027-10-31")
}

#[tokio::test]
async fn unread_answers_are_bounded() {
    let router = TestRouter::with_catalogue(small_memory()).await;
    let mut waiting = Vec::new();
    let refused = loop {
        // The requests differ, because identical ones would share one response.
        let n = u32::try_from(waiting.len()).unwrap();
        let path = format!("{}&units=adult:{}", range(1 + n % 28), 1 + n / 28);
        let answer = unread(&router, &path).await;
        if answer.status() != 200 {
            break answer;
        }
        waiting.push(answer);
        assert!(waiting.len() < 1_000, "no answer is refused");
    };
    assert_eq!(refused.status(), 503);
    assert_eq!(refused.headers()["retry-after"], "2");
    assert!(waiting.len() > 3, "{} fit", waiting.len());
    // A sale needs none of this memory, and a response for one day still fits.
    let held = router.post("/v1/bookings", &key(1), &hold(1)).await;
    assert_eq!(held.status, 201);
    let confirm = format!("/v1/bookings/{}/confirm", held.json()["id"].as_str().unwrap());
    assert_eq!(router.post(&confirm, &key(2), "{}").await.status, 200);
    assert_eq!(router.get(DAY).await.status, 200);
    // Cancelled responses release their memory.
    waiting.clear();
    assert_eq!(unread(&router, &range(28)).await.status(), 200);
}

#[tokio::test(start_paused = true)]
async fn least_recently_viewed_venue_is_evicted() {
    let one = Config {
        live_venues: 1,
        ..config()
    };
    let router = TestRouter::with_catalogue(one).await;
    router.cluster.has_streams.store(true, Ordering::Relaxed);
    let is_live = |answer: &Answer| answer.header("etag").starts_with("W/");
    poll_until(&router, DAY, is_live).await;
    let other = DAY.replace("lisbon-tides", "lisbon-azulejo");
    // There is room for a copy of one venue. While the first venue is in use, the cluster is queried for the other one.
    for _ in 0..100 {
        assert!(is_live(&router.get(DAY).await) && !is_live(&router.get(&other).await));
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    poll_until(&router, &other, is_live).await;
    assert!(!is_live(&router.get(DAY).await));
}

fn unpacked(answer: &Answer) -> Vec<u8> {
    assert_eq!(answer.header("content-encoding"), "gzip");
    let mut body = Vec::new();
    GzDecoder::new(&*answer.body).read_to_end(&mut body).unwrap();
    body
}

#[tokio::test]
async fn long_answer_is_compressed_on_request() {
    let gzip = [("accept-encoding", "gzip, br")];
    for router in [
        router_with_live_venue().await,
        TestRouter::with_catalogue(config()).await,
    ] {
        let plain = router.get(MONTH).await;
        let packed = router.request("GET", MONTH, &gzip, String::new()).await;
        assert_eq!(unpacked(&packed), plain.body);
        assert!(packed.body.len() * 10 < plain.body.len(), "{}", packed.body.len());
        for answer in [&plain, &packed] {
            assert_eq!(answer.header("vary"), "accept-encoding");
        }
        assert_eq!(plain.header("content-encoding"), "");
        // The plain and the compressed response have different entity tags if these are strong, and the same one if it
        // is weak.
        let is_weak = plain.header("etag").starts_with("W/");
        assert_eq!(plain.header("etag") == packed.header("etag"), is_weak);
        let known = [gzip[0], ("if-none-match", packed.header("etag"))];
        let again = router.request("GET", MONTH, &known, String::new()).await;
        assert_eq!((again.status.as_u16(), again.body.len()), (304, 0));
        assert_eq!(again.header("vary"), "accept-encoding");
    }
}

#[tokio::test]
async fn compressed_answer_has_the_current_log_index() {
    let router = router_with_live_venue().await;
    let gzip = [("accept-encoding", "gzip")];
    let look = async || {
        let answer = router.request("GET", MONTH, &gzip, String::new()).await;
        serde_json::from_slice::<serde_json::Value>(&unpacked(&answer)).unwrap()
    };
    let first = look().await;
    // A sale at another venue of the shard: the slots here and their compressed form stay the same.
    let elsewhere = r#"{"venue":"chatham-albatross","lines":[{"slot":"day-pass@2026-12-05T09:00+13:45","unit":"adult","quantity":1}]}"#;
    assert_eq!(router.post("/v1/bookings", &key(1), elsewhere).await.status, 201);
    poll_until(&router, MONTH, |answer| {
        answer.json()["as_of"]["index"] != first["as_of"]["index"]
    })
    .await;
    let later = look().await;
    assert_ne!(later["as_of"]["index"], first["as_of"]["index"]);
    assert_eq!(later["slots"], first["slots"]);
}
