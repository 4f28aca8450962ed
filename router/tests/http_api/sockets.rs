//! Tests the server on real sockets: slow or too large requests, too many connections, and the drain.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use rotunda_front::server::Listeners;
use rotunda_router::admin_http;
use rotunda_router::config::Config;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::test_router::{TestRouter, config, hold, key};

/// Longer than any of these tests takes on the slowest machine; only a hang reaches it.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) struct RunningRouter {
    pub(crate) router: TestRouter,
    pub(crate) http: SocketAddr,
    pub(crate) https: Option<SocketAddr>,
    admin: SocketAddr,
    pub(crate) stop: CancellationToken,
    pub(crate) served: JoinHandle<()>,
}

pub(crate) async fn start(config: Config) -> RunningRouter {
    let config = Config {
        http: ([127, 0, 0, 1], 0).into(),
        admin: ([127, 0, 0, 1], 0).into(),
        ..config
    };
    let router = TestRouter::with_catalogue(config.clone()).await;
    let bound = Listeners::bind(config.listeners()).unwrap();
    let (http, https, admin) = (bound.http(), bound.https(), bound.admin());
    let stop = CancellationToken::new();
    let admin_routes = admin_http::admin(Arc::clone(&router.state), None);
    let served = tokio::spawn(bound.serve(router.app.clone(), admin_routes, stop.clone()));
    RunningRouter {
        router,
        http,
        https,
        admin,
        stop,
        served,
    }
}

/// Sends bytes on a new connection. Reads until the router closes it, or a response with a known length is complete.
pub(crate) async fn exchange(to: SocketAddr, bytes: &[u8]) -> String {
    let mut stream = TcpStream::connect(to).await.unwrap();
    let _ = stream.write_all(bytes).await;
    read_answer(&mut stream).await
}

pub(crate) async fn read_answer(stream: &mut TcpStream) -> String {
    let mut answer = Vec::new();
    let whole = |answer: &[u8]| {
        let text = String::from_utf8_lossy(answer).to_ascii_lowercase();
        let Some((head, body)) = text.split_once("\r\n\r\n") else {
            return false;
        };
        let length = head
            .split("content-length: ")
            .nth(1)
            .and_then(|rest| rest.lines().next()?.parse::<usize>().ok());
        length.is_some_and(|length| body.len() >= length)
    };
    while !whole(&answer) {
        let mut buffer = [0; 4096];
        match timeout(TIMEOUT, stream.read(&mut buffer))
            .await
            .expect("an answer comes")
        {
            Ok(0) | Err(_) => break,
            Ok(n) => answer.extend_from_slice(&buffer[..n]),
        }
    }
    String::from_utf8(answer).unwrap()
}

/// Waits until the router accepts a connection again.
async fn until_there_is_a_place(at: SocketAddr) {
    let freed = async {
        while !exchange(at, b"GET /livez HTTP/1.1\r\nhost: here\r\n\r\n")
            .await
            .starts_with("HTTP/1.1 200 ")
        {
            tokio::task::yield_now().await;
        }
    };
    timeout(TIMEOUT, freed).await.expect("a new connection is accepted");
}

pub(crate) fn post_hold(n: u32) -> Vec<u8> {
    let body = hold(1);
    format!(
        "POST /v1/bookings HTTP/1.1\r\nhost: here\r\ncontent-type: application/json\r\nidempotency-key: {}\r\ncontent-length: {}\r\n\r\n{body}",
        key(n),
        body.len()
    )
    .into_bytes()
}

#[tokio::test]
async fn connection_is_kept_alive_after_a_hold() {
    let running = start(config()).await;
    let mut stream = TcpStream::connect(running.http).await.unwrap();
    for n in 0..2 {
        stream.write_all(&post_hold(n)).await.unwrap();
        let answer = read_answer(&mut stream).await;
        assert!(answer.starts_with("HTTP/1.1 201 Created\r\n"), "{answer}");
        assert!(answer.contains("\r\nlocation: /v1/bookings/"), "{answer}");
    }
    let live = exchange(running.admin, b"GET /livez HTTP/1.1\r\nhost: here\r\n\r\n").await;
    assert!(live.starts_with("HTTP/1.1 200 OK\r\n"), "{live}");
}

#[tokio::test]
async fn client_that_sends_a_large_body_before_reading_gets_413() {
    let running = start(config()).await;
    let mut request = format!(
        "POST /v1/bookings HTTP/1.1\r\nhost: here\r\ncontent-type: application/json\r\nidempotency-key: {}\r\ncontent-length: 10485760\r\n\r\n",
        key(1)
    )
    .into_bytes();
    request.resize(request.len() + 10_485_760, b' ');
    let answer = exchange(running.http, &request).await;
    assert!(answer.starts_with("HTTP/1.1 413 "), "{answer}");
    assert!(
        answer.contains("body_too_large") && answer.contains("connection: close"),
        "{answer}"
    );
}

#[tokio::test]
async fn client_that_sends_a_forbidden_import_before_reading_gets_401() {
    let running = start(config()).await;
    let mut request = b"PUT /v1/admin/network HTTP/1.1\r\nhost: here\r\ncontent-length: 5000000\r\n\r\n".to_vec();
    request.resize(request.len() + 5_000_000, b' ');
    let answer = exchange(running.http, &request).await;
    assert!(answer.starts_with("HTTP/1.1 401 "), "{answer}");
}

#[tokio::test]
async fn too_long_heads_and_too_many_headers_are_refused() {
    let running = start(config()).await;
    let long = format!(
        "GET /livez HTTP/1.1\r\nhost: here\r\nx-padding: {}\r\n\r\n",
        "x".repeat(100_000)
    );
    let answer = exchange(running.http, long.as_bytes()).await;
    assert!(answer.is_empty() || answer.starts_with("HTTP/1.1 431 "), "{answer}");
    let many: String = (0..200).map(|n| format!("x-{n}: 1\r\n")).collect();
    let answer = exchange(
        running.http,
        format!("GET /livez HTTP/1.1\r\nhost: here\r\n{many}\r\n").as_bytes(),
    )
    .await;
    assert!(answer.starts_with("HTTP/1.1 431 "), "{answer}");
    let answer = exchange(running.http, b"GET /livez HTTP/1.1\r\nhost: here\r\n\r\n").await;
    assert!(answer.starts_with("HTTP/1.1 200 "), "{answer}");
}

#[tokio::test]
async fn incomplete_head_ends_the_connection() {
    let running = start(Config {
        header_timeout: "50ms".parse().unwrap(),
        ..config()
    })
    .await;
    let answer = exchange(running.http, b"GET /livez HTTP/1.1\r\nhost: he").await;
    assert!(answer.is_empty() || answer.starts_with("HTTP/1.1 408 "), "{answer}");
}

#[tokio::test]
async fn connection_above_the_limit_gets_503() {
    let running = start(Config {
        max_connections: 1,
        ..config()
    })
    .await;
    let mut first = TcpStream::connect(running.http).await.unwrap();
    first
        .write_all(b"GET /livez HTTP/1.1\r\nhost: here\r\n\r\n")
        .await
        .unwrap();
    assert!(read_answer(&mut first).await.starts_with("HTTP/1.1 200 "));
    let mut second = TcpStream::connect(running.http).await.unwrap();
    let answer = read_answer(&mut second).await;
    assert!(
        answer.starts_with("HTTP/1.1 503 ") && answer.contains("overloaded"),
        "{answer}"
    );
    drop(first);
    // The connection is no longer counted once the server has noticed that it ended.
    until_there_is_a_place(running.http).await;
}

#[tokio::test]
async fn http_1_connection_has_one_request_in_flight() {
    let running = start(config()).await;
    // A hundred requests at once on one connection.
    let all = running.router.cluster.permits.acquire_many(1_000_000).await.unwrap();
    let mut greedy = TcpStream::connect(running.http).await.unwrap();
    let requests: Vec<u8> = (0..100).flat_map(post_hold).collect();
    greedy.write_all(&requests).await.unwrap();
    while running.router.state.in_flight.now() == 0 {
        tokio::task::yield_now().await;
    }
    for _ in 0..20 {
        let live = exchange(running.http, b"GET /livez HTTP/1.1\r\nhost: here\r\n\r\n").await;
        assert!(live.starts_with("HTTP/1.1 200 "), "{live}");
        assert_eq!(running.router.state.in_flight.now(), 1);
    }
    drop(all);
    assert!(read_answer(&mut greedy).await.starts_with("HTTP/1.1 201 "));
}

#[tokio::test]
async fn slow_clients_do_not_delay_others() {
    let running = start(Config {
        header_timeout: "500ms".parse().unwrap(),
        request_deadline: "500ms".parse().unwrap(),
        ..config()
    })
    .await;
    let body = post_hold(1);
    let mut slow = Vec::new();
    for n in 0..100 {
        let mut stream = TcpStream::connect(running.http).await.unwrap();
        let sent: &[u8] = if n % 2 == 0 {
            b"GET /livez HTTP/1.1\r\nx-slow: "
        } else {
            &body[..body.len() - 1]
        };
        stream.write_all(sent).await.unwrap();
        slow.push(stream);
    }
    let mut normal = TcpStream::connect(running.http).await.unwrap();
    normal.write_all(&post_hold(2)).await.unwrap();
    assert!(read_answer(&mut normal).await.starts_with("HTTP/1.1 201 "));
    for (n, mut stream) in slow.into_iter().enumerate() {
        let answer = read_answer(&mut stream).await;
        let is_over = answer.starts_with("HTTP/1.1 408 ") || (n % 2 == 0 && answer.is_empty());
        assert!(is_over, "{answer}");
    }
}

#[tokio::test]
async fn connections_of_one_address_are_limited() {
    let running = start(Config {
        max_connections_loopback: 2,
        ..config()
    })
    .await;
    let live = b"GET /livez HTTP/1.1\r\nhost: here\r\n\r\n";
    let mut kept = Vec::new();
    for _ in 0..2 {
        let mut stream = TcpStream::connect(running.http).await.unwrap();
        stream.write_all(live).await.unwrap();
        assert!(read_answer(&mut stream).await.starts_with("HTTP/1.1 200 "));
        kept.push(stream);
    }
    let answer = read_answer(&mut TcpStream::connect(running.http).await.unwrap()).await;
    assert!(
        answer.starts_with("HTTP/1.1 503 ") && answer.contains("overloaded"),
        "{answer}"
    );
    // Open connections continue to work.
    kept[0].write_all(live).await.unwrap();
    assert!(read_answer(&mut kept[0]).await.starts_with("HTTP/1.1 200 "));
    // Another address of this machine is another client.
    let other = tokio::net::TcpSocket::new_v4().unwrap();
    other.bind("127.0.0.2:0".parse().unwrap()).unwrap();
    let mut other = other.connect(running.http).await.unwrap();
    other.write_all(live).await.unwrap();
    assert!(read_answer(&mut other).await.starts_with("HTTP/1.1 200 "));
    drop(kept);
    until_there_is_a_place(running.http).await;
}

#[tokio::test]
async fn client_that_reads_no_answers_is_disconnected() {
    let running = start(Config {
        max_connections: 1,
        header_timeout: "500ms".parse().unwrap(),
        ..config()
    })
    .await;
    let mut greedy = TcpStream::connect(running.http).await.unwrap();
    // The responses are together far larger than the buffers of the sockets.
    let requests = "GET /docs/swagger-ui-bundle.js HTTP/1.1\r\nhost: here\r\n\r\n".repeat(100);
    greedy.write_all(requests.as_bytes()).await.unwrap();
    until_there_is_a_place(running.http).await;
    drop(greedy);
}

#[tokio::test]
async fn drain_finishes_requests_in_flight_and_accepts_no_more() {
    let running = start(config()).await;
    let all = running.router.cluster.permits.acquire_many(1_000_000).await.unwrap();
    let mut stream = TcpStream::connect(running.http).await.unwrap();
    stream.write_all(&post_hold(1)).await.unwrap();
    while running.router.state.in_flight.now() == 0 {
        tokio::task::yield_now().await;
    }
    running.stop.cancel();
    let refused = async {
        while TcpStream::connect(running.http).await.is_ok() {
            tokio::task::yield_now().await;
        }
    };
    timeout(TIMEOUT, refused).await.expect("the port closes");
    let ready = exchange(running.admin, b"GET /readyz HTTP/1.1\r\nhost: here\r\n\r\n").await;
    assert!(ready.starts_with("HTTP/1.1 503 "), "{ready}");
    assert!(!running.served.is_finished());
    drop(all);
    let answer = read_answer(&mut stream).await;
    assert!(
        answer.starts_with("HTTP/1.1 201 ") && answer.contains("connection: close"),
        "{answer}"
    );
    timeout(TIMEOUT, running.served).await.expect("it stops").unwrap();
}

#[tokio::test]
async fn drain_ends_at_its_timeout() {
    let running = start(Config {
        drain_timeout: "50ms".parse().unwrap(),
        ..config()
    })
    .await;
    let _all = running.router.cluster.permits.acquire_many(1_000_000).await.unwrap();
    let mut stream = TcpStream::connect(running.http).await.unwrap();
    stream.write_all(&post_hold(1)).await.unwrap();
    while running.router.state.in_flight.now() == 0 {
        tokio::task::yield_now().await;
    }
    running.stop.cancel();
    timeout(TIMEOUT, running.served).await.expect("it stops").unwrap();
}
