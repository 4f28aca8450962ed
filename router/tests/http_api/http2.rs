//! Tests HTTP/2: many requests on one connection, and that no connection can harm other clients.

use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use h2::Reason;
use h2::client::SendRequest;
use http::{Method, Request};
use rotunda_front::connections::http2::MAX_STREAMS;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::sockets::{TIMEOUT, exchange, post_hold, start};
use crate::test_router::{config, hold, key};

async fn connect(to: SocketAddr) -> SendRequest<Bytes> {
    let stream = TcpStream::connect(to).await.unwrap();
    let (requests, connection) = h2::client::handshake(stream).await.unwrap();
    tokio::spawn(async move {
        // An error of the connection also ends its requests, whose results the tests check.
        let _ = connection.await;
    });
    requests
}

fn hold_head(n: u32) -> Request<()> {
    Request::builder()
        .method(Method::POST)
        .uri("http://here/v1/bookings")
        .header("content-type", "application/json")
        .header("idempotency-key", key(n))
        .body(())
        .unwrap()
}

/// Books as an ordinary client on a connection of its own.
async fn somebody_else_books(at: SocketAddr, n: u32) {
    let answer = timeout(TIMEOUT, exchange(at, &post_hold(n))).await;
    let answer = answer.expect("the other client gets a response");
    assert!(answer.starts_with("HTTP/1.1 201 "), "{answer}");
}

#[tokio::test]
async fn one_connection_carries_many_concurrent_holds() {
    let running = start(config()).await;
    let mut requests = connect(running.http).await;
    let mut answers = Vec::new();
    for n in 0..20 {
        requests = requests.ready().await.unwrap();
        let (answer, mut body) = requests.send_request(hold_head(n), false).unwrap();
        body.send_data(Bytes::from(hold(1)), true).unwrap();
        answers.push(answer);
    }
    for answer in answers {
        let answer = timeout(TIMEOUT, answer).await.unwrap().unwrap();
        assert_eq!(answer.status(), 201);
        assert!(answer.headers().contains_key("rotunda-commit"));
        let body = timeout(TIMEOUT, answer.into_body().data()).await.unwrap();
        let booking: serde_json::Value = serde_json::from_slice(&body.unwrap().unwrap()).unwrap();
        assert_eq!(booking["status"], "held");
    }
}

#[tokio::test]
async fn concurrent_requests_of_a_connection_are_limited() {
    let running = start(config()).await;
    let mut requests = connect(running.http).await;
    // The response to this request delivers the settings of the router; without them the client knows no limit.
    requests = requests.ready().await.unwrap();
    let (answer, mut body) = requests.send_request(hold_head(0), false).unwrap();
    body.send_data(Bytes::from(hold(1)), true).unwrap();
    assert_eq!(timeout(TIMEOUT, answer).await.unwrap().unwrap().status(), 201);
    // The bodies of these requests never arrive, so the requests stay in flight.
    let mut open = Vec::new();
    for n in 1..=MAX_STREAMS {
        requests = timeout(TIMEOUT, requests.ready()).await.unwrap().unwrap();
        open.push(requests.send_request(hold_head(n), false).unwrap());
    }
    let in_flight = || running.router.state.in_flight.now();
    timeout(TIMEOUT, async {
        while in_flight() < MAX_STREAMS as usize {
            tokio::task::yield_now().await;
        }
    })
    .await
    .expect("all requests are in flight");
    // The client library holds back the next request until another one ends. Other clients are served.
    let (waits, _body) = requests.send_request(hold_head(9_000), true).unwrap();
    somebody_else_books(running.http, 9_001).await;
    assert!(in_flight() <= MAX_STREAMS as usize);
    drop(waits);
    // Cancelled requests leave nothing behind.
    for (_, mut body) in open {
        body.send_reset(Reason::CANCEL);
    }
    timeout(TIMEOUT, async {
        while in_flight() > 0 {
            tokio::task::yield_now().await;
        }
    })
    .await
    .expect("no request is in flight");
}

#[tokio::test]
async fn rapidly_reset_requests_do_not_affect_other_clients() {
    let running = start(config()).await;
    let before = running.router.cluster.state_hash();
    let mut requests = connect(running.http).await;
    for n in 0..5_000 {
        // The router may close this connection.
        requests = match timeout(TIMEOUT, requests.ready()).await.unwrap() {
            Ok(requests) => requests,
            Err(_) => break,
        };
        let Ok((_, mut body)) = requests.send_request(hold_head(n), false) else {
            break;
        };
        body.send_reset(Reason::CANCEL);
    }
    assert_eq!(running.router.cluster.state_hash(), before);
    somebody_else_books(running.http, 9_000).await;
    timeout(TIMEOUT, async {
        while running.router.state.in_flight.now() > 0 {
            tokio::task::yield_now().await;
        }
    })
    .await
    .expect("no request is in flight");
}

#[tokio::test]
async fn too_long_head_is_refused() {
    let running = start(config()).await;
    let mut requests = connect(running.http).await;
    let long = "x".repeat(8 * 1024);
    let mut head = hold_head(1);
    for n in 0..8 {
        let name = http::HeaderName::try_from(format!("x-{n}")).unwrap();
        head.headers_mut().insert(name, long.parse().unwrap());
    }
    requests = requests.ready().await.unwrap();
    let (answer, _body) = requests.send_request(head, true).unwrap();
    // The router answers with 431 or resets the stream.
    match timeout(TIMEOUT, answer).await.unwrap() {
        Ok(answer) => assert_eq!(answer.status(), 431),
        Err(error) => assert!(error.is_reset() || error.is_go_away(), "{error}"),
    }
    somebody_else_books(running.http, 2).await;
}

#[tokio::test]
async fn drain_lets_open_requests_finish() {
    let running = start(config()).await;
    let mut requests = connect(running.http).await;
    let all = running.router.cluster.permits.acquire_many(1_000_000).await.unwrap();
    requests = requests.ready().await.unwrap();
    let (answer, mut body) = requests.send_request(hold_head(1), false).unwrap();
    body.send_data(Bytes::from(hold(1)), true).unwrap();
    timeout(TIMEOUT, async {
        while running.router.state.in_flight.now() < 1 {
            tokio::task::yield_now().await;
        }
    })
    .await
    .expect("the request is in flight");
    running.stop.cancel();
    // The client is asked to send no new requests, and the open request continues.
    timeout(TIMEOUT, async {
        while requests.clone().ready().await.is_ok() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
    .await
    .expect("no more requests are taken");
    drop(all);
    assert_eq!(timeout(TIMEOUT, answer).await.unwrap().unwrap().status(), 201);
    timeout(TIMEOUT, running.served).await.unwrap().unwrap();
}
