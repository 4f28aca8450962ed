//! Tests the event streams (server-sent events) that tell clients about changes of free places: readers miss no change,
//! slow readers delay nobody, and the number of streams is limited. A *change stream*, in contrast, goes from the
//! cluster to the router.

use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::body::{Body, BodyDataStream};
use futures::StreamExt;
use http::StatusCode;
use rotunda_router::config::Config;
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tower::ServiceExt;

use crate::availability::router_with_live_venue;
use crate::sockets::{TIMEOUT, start};
use crate::test_router::{TestRouter, config, hold, key, request};

const STREAM: &str = "/v1/venues/lisbon-tides/availability/stream?product=general&from=2026-12-01";
/// The slot that the tests book.
const TEN: &str = "general@2026-12-01T10:00+00:00";

/// Number of streams that one router must support.
const STREAM_COUNT: usize = 5_000;

pub(crate) struct Stream(BodyDataStream);

#[derive(Debug)]
pub(crate) struct Event {
    kind: String,
    id: Option<u64>,
    pub(crate) data: Value,
}

impl Stream {
    async fn open(router: &TestRouter, headers: &[(&str, &str)]) -> Result<Self, StatusCode> {
        Self::open_at(router, STREAM, headers).await
    }

    pub(crate) async fn open_at(router: &TestRouter, path: &str, headers: &[(&str, &str)]) -> Result<Self, StatusCode> {
        let response = router
            .app
            .clone()
            .oneshot(request("GET", path, headers, String::new()))
            .await
            .unwrap();
        if response.status() != 200 {
            return Err(response.status());
        }
        assert_eq!(response.headers()["content-type"], "text/event-stream");
        Ok(Self(Body::into_data_stream(response.into_body())))
    }

    async fn bytes(&mut self) -> Option<String> {
        let chunk = timeout(TIMEOUT, self.0.next()).await.expect("an event comes")?;
        Some(String::from_utf8(chunk.unwrap().to_vec()).unwrap())
    }

    /// The next event; skips comments.
    pub(crate) async fn event(&mut self) -> Option<Event> {
        loop {
            let text = self.bytes().await?;
            if !text.starts_with(':') {
                return Some(parse(&text));
            }
        }
    }
}

fn parse(text: &str) -> Event {
    let field = |name: &str| text.lines().find_map(|line| line.strip_prefix(name));
    Event {
        kind: field("event: ").unwrap().to_owned(),
        id: field("id: ").map(|id| id.parse().unwrap()),
        data: serde_json::from_str(field("data: ").unwrap()).unwrap(),
    }
}

fn vacancies_at_ten(event: &Event) -> Option<u64> {
    let slots = event.data["slots"].as_array().unwrap();
    slots
        .iter()
        .find(|slot| slot["id"] == TEN)
        .map(|slot| slot["vacancies"].as_u64().unwrap())
}

#[tokio::test]
async fn stream_begins_with_all_slots_and_continues_with_changes() {
    let router = router_with_live_venue().await;
    let mut stream = Stream::open(&router, &[]).await.unwrap();
    let first = stream.event().await.unwrap();
    let before = vacancies_at_ten(&first).unwrap();
    assert_eq!(first.kind, "reset");
    let mut last = first.id.unwrap();
    for n in 1..=20 {
        assert_eq!(router.post("/v1/bookings", &key(n), &hold(1)).await.status, 201);
        let event = stream.event().await.unwrap();
        assert_eq!(event.kind, "slots");
        assert!(event.id.unwrap() > last, "ids grow");
        assert_eq!(event.data["as_of"]["index"], event.id.unwrap());
        assert_eq!(vacancies_at_ten(&event), Some(before - u64::from(n)));
        last = event.id.unwrap();
    }
    // A sale on another day causes no event.
    let other = hold(1).replace("2026-12-01", "2026-12-02");
    assert_eq!(router.post("/v1/bookings", &key(50), &other).await.status, 201);
    assert_eq!(router.post("/v1/bookings", &key(51), &hold(1)).await.status, 201);
    let event = stream.event().await.unwrap();
    let slots = event.data["slots"].as_array().unwrap();
    assert!(
        slots
            .iter()
            .all(|slot| slot["id"].as_str().unwrap().contains("@2026-12-01T")),
        "{event:?}"
    );
}

#[tokio::test]
async fn reconnected_reader_gets_every_change_once() {
    let router = router_with_live_venue().await;
    let mut stream = Stream::open(&router, &[]).await.unwrap();
    let first = stream.event().await.unwrap();
    let before = vacancies_at_ten(&first).unwrap();
    drop(stream);
    for n in 1..=5 {
        assert_eq!(router.post("/v1/bookings", &key(n), &hold(1)).await.status, 201);
    }
    let id = first.id.unwrap().to_string();
    let mut stream = Stream::open(&router, &[("last-event-id", &id)]).await.unwrap();
    // The router may receive the changes one by one, so there may be several events.
    let mut last = first.id.unwrap();
    let mut left = before;
    while left > before - 5 {
        let event = stream.event().await.unwrap();
        assert_eq!(event.kind, "slots");
        assert!(event.id.unwrap() > last);
        (last, left) = (event.id.unwrap(), vacancies_at_ten(&event).unwrap());
    }
    drop(stream);
    // With the newest id, the next event is the next change.
    let mut stream = Stream::open(&router, &[("last-event-id", &last.to_string())])
        .await
        .unwrap();
    assert_eq!(router.post("/v1/bookings", &key(6), &hold(1)).await.status, 201);
    let event = stream.event().await.unwrap();
    assert_eq!(
        (event.kind.as_str(), vacancies_at_ten(&event)),
        ("slots", Some(before - 6))
    );
    // The id 5 is from before this router followed the venue, so it does not know all changes since then, and sends all
    // slots.
    let mut stream = Stream::open(&router, &[("last-event-id", "5")]).await.unwrap();
    let event = stream.event().await.unwrap();
    assert_eq!(
        (event.kind.as_str(), vacancies_at_ten(&event)),
        ("reset", Some(before - 6))
    );
    assert_eq!(
        Stream::open(&router, &[("last-event-id", "yesterday")]).await.err(),
        Some(StatusCode::BAD_REQUEST)
    );
}

#[tokio::test]
async fn event_streams_survive_a_broken_change_stream() {
    let router = router_with_live_venue().await;
    let mut stream = Stream::open(&router, &[]).await.unwrap();
    let before = vacancies_at_ten(&stream.event().await.unwrap()).unwrap();
    let opened = router.cluster.streams_opened.load(Ordering::Relaxed);
    router.cluster.has_streams.store(false, Ordering::Relaxed);
    assert_eq!(router.post("/v1/bookings", &key(1), &hold(3)).await.status, 201);
    while router.cluster.streams_opened.load(Ordering::Relaxed) < opened + 2 {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    router.cluster.has_streams.store(true, Ordering::Relaxed);
    let event = stream.event().await.unwrap();
    assert_eq!(
        (event.kind.as_str(), vacancies_at_ten(&event)),
        ("slots", Some(before - 3))
    );
    assert_eq!(
        event.data["slots"].as_array().unwrap().len(),
        changed_by_one_visit(&event)
    );
}

/// Number of slots in the event that are of the requested product. One booking can change several slots: it also takes
/// capacity of the building from all overlapping ones.
fn changed_by_one_visit(event: &Event) -> usize {
    let slots = event.data["slots"].as_array().unwrap();
    slots.iter().filter(|slot| slot["product"] == "general").count()
}

#[tokio::test]
async fn streams_are_limited_per_caller_and_in_total() {
    let config = Config {
        live_streams: 3,
        live_streams_per_caller: 2,
        ..config()
    };
    let router = TestRouter::with_catalogue(config).await;
    router.cluster.has_streams.store(true, Ordering::Relaxed);
    let one = Stream::open(&router, &[]).await.unwrap();
    let _two = Stream::open(&router, &[]).await.unwrap();
    assert_eq!(
        Stream::open(&router, &[]).await.err(),
        Some(StatusCode::TOO_MANY_REQUESTS)
    );
    let token = [("authorization", "Bearer shop-secret")];
    let _three = Stream::open(&router, &token).await.unwrap();
    assert_eq!(
        Stream::open(&router, &token).await.err(),
        Some(StatusCode::SERVICE_UNAVAILABLE)
    );
    assert_eq!(router.state.live.streams.now(), 3);
    drop(one);
    assert_eq!(router.state.live.streams.now(), 2);
    assert!(Stream::open(&router, &[]).await.is_ok());
}

#[tokio::test]
async fn event_stream_is_refused_without_a_change_stream() {
    let router = TestRouter::with_catalogue(Config {
        request_deadline: rotunda_front::duration::DurationSetting(Duration::from_millis(300)),
        ..config()
    })
    .await;
    assert_eq!(
        Stream::open(&router, &[]).await.err(),
        Some(StatusCode::SERVICE_UNAVAILABLE)
    );
    assert_eq!(router.state.live.streams.now(), 0);
}

#[tokio::test]
async fn idle_stream_gets_comments_and_a_slow_reader_is_closed() {
    let router = router_with_live_venue().await;
    let mut stream = Stream::open(&router, &[]).await.unwrap();
    stream.event().await.unwrap();
    tokio::time::pause();
    assert_eq!(stream.bytes().await.as_deref(), Some(": still here\n\n"));
    // The client does not read for a while.
    tokio::time::advance(Duration::from_secs(60)).await;
    let event = stream.event().await.unwrap();
    assert_eq!(
        (event.kind.as_str(), event.data["reason"].as_str()),
        ("closed", Some("slow_reader"))
    );
    assert!(stream.bytes().await.is_none());
}

#[tokio::test]
async fn draining_router_closes_event_streams_with_a_reason() {
    let running = start(config()).await;
    running.router.cluster.has_streams.store(true, Ordering::Relaxed);
    let mut stream = TcpStream::connect(running.http).await.unwrap();
    stream
        .write_all(format!("GET {STREAM} HTTP/1.1\r\nhost: here\r\n\r\n").as_bytes())
        .await
        .unwrap();
    let mut text = String::new();
    read_until(&mut stream, &mut text, "event: reset").await;
    running.stop.cancel();
    read_until(&mut stream, &mut text, "\"reason\":\"draining\"").await;
    timeout(TIMEOUT, running.served).await.expect("it stops").unwrap();
}

async fn read_until(stream: &mut TcpStream, text: &mut String, wanted: &str) {
    while !text.contains(wanted) {
        let mut buffer = vec![0; 16 << 10];
        let n = timeout(TIMEOUT, stream.read(&mut buffer))
            .await
            .expect("more data arrives")
            .unwrap();
        assert!(n > 0, "closed before {wanted:?}");
        text.push_str(&String::from_utf8_lossy(&buffer[..n]));
    }
}

/// Uses real sockets. Both ends are in this process, so each stream needs two file descriptors.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn five_thousand_open_streams_all_see_a_change() {
    let files = rlimit::increase_nofile_limit(u64::MAX).unwrap();
    let needed = 2 * STREAM_COUNT as u64 + 500;
    if files < needed {
        assert!(
            std::env::var_os("CI").is_none(),
            "{needed} open files are needed and {files} allowed"
        );
        eprintln!("skipped: {needed} open files are needed and {files} allowed; raise `ulimit -n`");
        return;
    }
    let running = start(Config {
        live_streams: STREAM_COUNT,
        live_streams_per_caller: STREAM_COUNT,
        max_connections: 2 * STREAM_COUNT,
        ..config()
    })
    .await;
    let router = &running.router;
    router.cluster.has_streams.store(true, Ordering::Relaxed);
    let mut streams = Vec::new();
    for _ in 0..STREAM_COUNT {
        let mut stream = TcpStream::connect(running.http).await.unwrap();
        stream
            .write_all(format!("GET {STREAM} HTTP/1.1\r\nhost: here\r\n\r\n").as_bytes())
            .await
            .unwrap();
        let mut text = String::new();
        read_until(&mut stream, &mut text, "event: reset").await;
        read_until(&mut stream, &mut text, "\"gone\":[]}").await;
        streams.push(stream);
    }
    assert_eq!(router.state.live.streams.now(), STREAM_COUNT);
    let asked = router.cluster.calls.load(Ordering::Relaxed);
    assert_eq!(router.post("/v1/bookings", &key(1), &hold(4)).await.status, 201);
    for stream in &mut streams {
        let mut text = String::new();
        read_until(stream, &mut text, "event: slots").await;
        read_until(stream, &mut text, &format!("\"id\":\"{TEN}\"")).await;
    }
    assert_eq!(
        router.cluster.calls.load(Ordering::Relaxed),
        asked + 1,
        "the hold, and nothing else"
    );
    // Other requests are answered meanwhile.
    assert_eq!(router.get("/v1/venues").await.status, 200);
    drop(streams);
    let gone = async {
        while router.state.live.streams.now() > 0 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(TIMEOUT, gone).await.expect("all streams are closed");
}
