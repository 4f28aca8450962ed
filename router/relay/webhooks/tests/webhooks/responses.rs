//! The request, and responses from ordinary to endless ones. The clock is paused.

use std::time::Duration;

use rotunda_webhooks::{ATTEMPT_TIMEOUT, SendError};
use tokio::time::Instant;

use crate::fake::{BODY, ID, Network, OK, Reply, SIGNATURE, TIMESTAMP, send, status};

const MILLISECOND: Duration = Duration::from_millis(1);

#[tokio::test(start_paused = true)]
async fn the_request_has_the_headers_of_the_standard() {
    let (network, client) = Network::with_receiver([]);
    assert_eq!(status(&client).await, Ok(200));
    let expected = format!(
        "POST /in/hook?token=hush HTTP/1.1\r\nhost: receiver.test:8080\r\nuser-agent: Rotunda/{}\r\n\
         content-type: application/json\r\nwebhook-id: {ID}\r\nwebhook-timestamp: {TIMESTAMP}\r\n\
         webhook-signature: {SIGNATURE}\r\ncontent-length: 20\r\n\r\n{BODY}",
        env!("CARGO_PKG_VERSION")
    );
    assert_eq!(network.with(|state| state.requests.clone()), [expected]);
}

#[tokio::test(start_paused = true)]
async fn all_ways_to_end_a_response_are_understood() {
    let text = |text: &str| Reply::Text(text.to_owned());
    let (network, client) = Network::with_receiver([
        text("HTTP/1.1 204 No Content\r\n\r\n"),
        text("HTTP/1.1 500 \r\ntransfer-encoding: chunked\r\n\r\n2\r\nno\r\n0\r\n\r\n"),
        text(&format!("HTTP/1.1 100 Continue\r\n\r\n{OK}")),
        Reply::Close("HTTP/1.0 202 Accepted\r\n\r\nuntil the end"),
        Reply::Close("HTTP/1.1 201 Created\r\ncontent-length: 100\r\n\r\ncut off"),
        text("HTTP/1.1 101 Switching Protocols\r\nupgrade: websocket\r\nconnection: upgrade\r\n\r\n"),
    ]);
    for (expected, connections) in [(204, 1), (500, 1), (200, 1), (202, 1), (201, 2), (101, 3), (200, 4)] {
        assert_eq!(
            (status(&client).await, network.connects().len()),
            (Ok(expected), connections)
        );
    }
}

#[tokio::test(start_paused = true)]
async fn silence_and_trickling_headers_end_at_the_deadline() {
    let trickle = Reply::Endless("HTTP/1.1 200 OK\r\nslow: ", "a".into(), Duration::from_millis(700));
    for reply in [Reply::Text(String::new()), trickle] {
        // On a connection that is used again, which must not lead to a second try.
        let (network, client) = Network::with_receiver([Reply::Text(OK.into()), reply]);
        assert_eq!(status(&client).await, Ok(200));
        let start = Instant::now();
        assert_eq!(status(&client).await, Err(SendError::Timeout));
        assert_eq!(start.elapsed(), ATTEMPT_TIMEOUT);
        assert_eq!((network.connects().len(), network.open_connections().await), (1, 0));
    }
}

#[tokio::test(start_paused = true)]
async fn an_endless_body_is_cut_off_and_its_status_counts() {
    for part in ["a".repeat(16 << 10), "a".to_owned()] {
        let (network, client) = Network::with_receiver([Reply::Endless("HTTP/1.1 200 OK\r\n\r\n", part, MILLISECOND)]);
        let start = Instant::now();
        assert_eq!(status(&client).await, Ok(200));
        assert!(start.elapsed() < ATTEMPT_TIMEOUT / 10);
        assert_eq!(network.open_connections().await, 0);
        assert!(network.with(|state| state.repeated) < 256 << 10);
    }
}

#[tokio::test(start_paused = true)]
async fn endless_headers_and_other_protocols_are_invalid() {
    for reply in [
        Reply::Endless("HTTP/1.1 200 OK\r\nlong: ", "a".repeat(1_000), MILLISECOND),
        Reply::Endless("HTTP/1.1 200 OK\r\n", "one: more\r\n".into(), MILLISECOND),
        Reply::Endless("", "HTTP/1.1 102 Processing\r\n\r\n".into(), MILLISECOND),
        Reply::Close("220 mail.test ESMTP\r\n"),
    ] {
        let (network, client) = Network::with_receiver([reply]);
        assert_eq!(status(&client).await, Err(SendError::InvalidResponse));
        assert_eq!(network.open_connections().await, 0);
        assert!(network.with(|state| state.repeated) < 256 << 10);
    }
}

#[tokio::test(start_paused = true)]
async fn retry_after_is_read_in_both_forms() {
    for (value, seconds) in [
        ("120", Some(120)),
        ("0", Some(0)),
        ("99999999999999999999999", Some(86_400)),
        ("Thu, 25 Feb 2021 15:03:10 GMT", Some(60)),
        ("Thursday, 25-Feb-21 15:03:10 GMT", Some(60)),
        ("Thu, 25 Feb 2021 15:00:00 GMT", Some(0)),
        ("Fri, 25 Feb 2022 15:00:00 GMT", Some(86_400)),
        // The receiver's clock is an hour ahead.
        (
            "Thu, 25 Feb 2021 16:02:40 GMT\r\ndate: Thu, 25 Feb 2021 16:02:10 GMT",
            Some(30),
        ),
        ("-5", None),
        ("soon", None),
        ("", None),
    ] {
        let reply = format!("HTTP/1.1 429 Too Many Requests\r\nretry-after: {value}\r\ncontent-length: 0\r\n\r\n");
        let (_network, client) = Network::with_receiver([Reply::Text(reply)]);
        let response = send(&client).await.unwrap();
        assert_eq!(response.retry_after, seconds.map(Duration::from_secs), "{value}");
    }
}
