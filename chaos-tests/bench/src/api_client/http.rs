//! HTTP/1.1 on a keep-alive connection to the router, like that of a browser or a kiosk, with a new idempotency key for
//! each command.
//!
//! This client writes to the socket itself instead of using hyper. That takes less processor time, which matters
//! because the load generator shares the machine with the measured processes. As it waits for each response before the
//! next request, one buffer for writing, one for reading and a parser of response heads are enough.

use std::net::SocketAddr;

use bytes::{Buf, BytesMut};
use http::{Method, StatusCode};
use rotunda_booking::ids::BookingId;
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::Response;
use crate::inventory::Target;
use crate::samples::{Failure, RequestResult};

/// Maximum number of response headers; the router sends a dozen.
const MAX_HEADERS: usize = 32;

/// Maximum length of a body. A response that claims more is treated as damaged.
const MAX_BODY_BYTES: usize = 16 << 20;

/// Free space that the read buffer gets before each response, so that most responses need one read.
const INBOX_BYTES: usize = 4 << 10;

/// One client with one connection.
pub struct HttpClient {
    router: SocketAddr,
    /// The part of the request head that all requests of this client share.
    common_headers: String,
    random: fastrand::Rng,
    stream: Option<TcpStream>,
    /// The request that is being sent.
    request: Vec<u8>,
    /// Received bytes that are not handled yet.
    inbox: BytesMut,
}

/// The parts of an HTTP response that the benchmark uses.
struct HttpResponse {
    status: StatusCode,
    /// Shard and index of the log entry that contains the command.
    commit: Option<(u64, u64)>,
    booking: Option<BookingId>,
    /// Vacancies, if a hold was refused as sold out.
    left: Option<u32>,
    /// True for a 503 because of overload, false for a 503 because the cluster is unavailable.
    shed: bool,
}

/// A parsed response head.
struct ResponseHead {
    answer: HttpResponse,
    /// Length of the head in bytes.
    length: usize,
    /// Length of the body in bytes.
    body: usize,
    /// True if the router closes the connection after this response.
    closes_connection: bool,
}

impl HttpClient {
    /// Creates a client. The number `client` becomes an IP address in `X-Forwarded-For`, so that each client has its
    /// own quota. The router must trust this machine as a proxy.
    #[must_use]
    pub fn new(router: SocketAddr, client: usize, random: fastrand::Rng) -> Self {
        HttpClient {
            router,
            common_headers: common_headers(router, client),
            random,
            stream: None,
            request: Vec::new(),
            inbox: BytesMut::new(),
        }
    }

    /// Changes the IP address that the following requests claim to come from.
    pub fn set_client_address(&mut self, client: usize) {
        self.common_headers = common_headers(self.router, client);
    }

    /// Requests a page and reads all of it; `None` if no response came.
    pub async fn get(&mut self, path: &str) -> Option<RequestResult> {
        self.send(Method::GET, path, &[]).await.map(|answer| answer.result())
    }

    pub(super) async fn look(&mut self, target: &Target) -> Response {
        match self.send(Method::GET, &target.availability_path, &[]).await {
            Some(answer) => Response::without_details(answer.result()),
            None => Response::without_details(RequestResult::Failed(Failure::NoAnswer)),
        }
    }

    pub(super) async fn hold(&mut self, target: &Target, more: u32) -> Response {
        let Some(body) = target.hold_bodies.get(more as usize) else {
            return Response::without_details(RequestResult::Failed(Failure::Internal));
        };
        let Some(answer) = self.send(Method::POST, "/v1/bookings", body).await else {
            return Response::without_details(RequestResult::Failed(Failure::NoAnswer));
        };
        let result = answer.result();
        Response {
            // A client cannot use a booking whose id is missing.
            result: if result == RequestResult::Done && answer.booking.is_none() {
                RequestResult::Failed(Failure::Internal)
            } else {
                result
            },
            commit: answer.commit,
            booking: answer.booking,
            left: answer.left,
        }
    }

    pub(super) async fn change(&mut self, booking: BookingId, operation: &str) -> Response {
        let path = format!("/v1/bookings/{booking}/{operation}");
        match self.send(Method::POST, &path, &[]).await {
            Some(answer) => Response {
                commit: answer.commit,
                ..Response::without_details(answer.result())
            },
            None => Response::without_details(RequestResult::Failed(Failure::NoAnswer)),
        }
    }

    /// Sends a request and reads the whole response; `None` if none came. The next request then opens a new connection.
    ///
    /// A server may close an idle connection while a request is on its way. Like a browser, this client then sends the
    /// request once more on a new connection (RFC 9112, section 9.3.1), with the same idempotency key.
    async fn send(&mut self, method: Method, path: &str, body: &[u8]) -> Option<HttpResponse> {
        self.write_request(&method, path, body);
        if let Some(stream) = self.stream.take() {
            match self.exchange(stream).await {
                None if self.inbox.is_empty() => {}
                answered => return answered,
            }
        }
        let stream = TcpStream::connect(self.router).await.ok()?;
        stream.set_nodelay(true).ok()?;
        self.inbox.clear();
        self.exchange(stream).await
    }

    /// Sends the written request and reads the response. If it returns `None`, `inbox` contains the bytes that did
    /// arrive.
    async fn exchange(&mut self, mut stream: TcpStream) -> Option<HttpResponse> {
        stream.write_all(&self.request).await.ok()?;
        self.inbox.reserve(INBOX_BYTES);
        let head = loop {
            if stream.read_buf(&mut self.inbox).await.ok()? == 0 {
                return None;
            }
            if let Some(head) = parse_head(&self.inbox)? {
                break head;
            }
        };
        while self.inbox.len() < head.length + head.body {
            if stream.read_buf(&mut self.inbox).await.ok()? == 0 {
                return None;
            }
        }
        let mut answer = head.answer;
        let body = &self.inbox[head.length..head.length + head.body];
        match answer.status {
            StatusCode::CONFLICT => answer.left = left(body),
            StatusCode::SERVICE_UNAVAILABLE => answer.shed = is_overload(body),
            _ => {}
        }
        self.inbox.advance(head.length + head.body);
        if !head.closes_connection {
            self.stream = Some(stream);
        }
        Some(answer)
    }

    /// Builds the whole request in one buffer, so that one write sends it.
    fn write_request(&mut self, method: &Method, path: &str, body: &[u8]) {
        let (high, low) = (self.random.u64(..), self.random.u64(..));
        let request = &mut self.request;
        request.clear();
        for part in [method.as_str(), " ", path, &self.common_headers] {
            request.extend_from_slice(part.as_bytes());
        }
        if method == Method::POST {
            request.extend_from_slice(format!("idempotency-key: {high:016x}{low:016x}\r\n").as_bytes());
            if !body.is_empty() {
                request.extend_from_slice(b"content-type: application/json\r\n");
            }
            request.extend_from_slice(format!("content-length: {}\r\n", body.len()).as_bytes());
        }
        request.extend_from_slice(b"\r\n");
        request.extend_from_slice(body);
    }
}

/// The end of the request line, and the headers that all requests of a client share.
fn common_headers(router: SocketAddr, client: usize) -> String {
    let [.., a, b, c] = client.to_be_bytes();
    format!(" HTTP/1.1\r\nhost: {router}\r\nx-forwarded-for: 10.{a}.{b}.{c}\r\n")
}

/// Parses the response head at the start of `bytes`. `Some(None)` means that the head is incomplete, `None` that it is
/// invalid.
fn parse_head(bytes: &[u8]) -> Option<Option<ResponseHead>> {
    let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
    let mut response = httparse::Response::new(&mut headers);
    let length = match response.parse(bytes).ok()? {
        httparse::Status::Complete(length) => length,
        httparse::Status::Partial => return Some(None),
    };
    let mut head = ResponseHead {
        answer: HttpResponse {
            status: StatusCode::from_u16(response.code?).ok()?,
            commit: None,
            booking: None,
            left: None,
            shed: false,
        },
        length,
        body: 0,
        closes_connection: false,
    };
    for header in response.headers {
        // The lengths are compared first: most headers are skipped without comparing names.
        let value = || std::str::from_utf8(header.value).ok();
        match header.name.len() {
            8 if header.name.eq_ignore_ascii_case("location") => {
                head.answer.booking = value().and_then(|path| path.rsplit('/').next()?.parse().ok());
            }
            10 if header.name.eq_ignore_ascii_case("connection") => {
                head.closes_connection = header.value.eq_ignore_ascii_case(b"close");
            }
            14 if header.name.eq_ignore_ascii_case("rotunda-commit") => head.answer.commit = value().and_then(commit),
            14 if header.name.eq_ignore_ascii_case("content-length") => {
                head.body = value()?.parse().ok().filter(|length| *length <= MAX_BODY_BYTES)?;
            }
            // The router sends `content-length` with every response that this client requests, so a chunked one is not
            // from the router.
            17 if header.name.eq_ignore_ascii_case("transfer-encoding") => return None,
            _ => {}
        }
    }
    Some(Some(head))
}

impl HttpResponse {
    fn result(&self) -> RequestResult {
        match self.status.as_u16() {
            200..300 => RequestResult::Done,
            429 => RequestResult::Shed,
            503 if self.shed => RequestResult::Shed,
            503 => RequestResult::Failed(Failure::Unavailable),
            504 => RequestResult::Failed(Failure::Unknown),
            400..500 => RequestResult::Refused,
            _ => RequestResult::Failed(Failure::Internal),
        }
    }
}

/// Parses the header `Rotunda-Commit`: `SHARD:INDEX` of the log entry that contains the command.
fn commit(token: &str) -> Option<(u64, u64)> {
    let (shard, index) = token.split_once(':')?;
    Some((shard.parse().ok()?, index.parse().ok()?))
}

/// The vacancies that a sold-out refusal reports for the first line.
fn left(body: &[u8]) -> Option<u32> {
    let problem: Value = serde_json::from_slice(body).ok()?;
    if problem["code"] != "sold_out" {
        return None;
    }
    problem["errors"][0]["left"].as_u64()?.try_into().ok()
}

/// True if a 503 was sent because of overload.
fn is_overload(body: &[u8]) -> bool {
    serde_json::from_slice::<Value>(body).is_ok_and(|problem| problem["code"] == "overloaded")
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANSWER: &[u8] = b"HTTP/1.1 201 Created\r\ncontent-type: application/json\r\nRotunda-Commit: 3:41\r\n\
        content-length: 2\r\nconnection: close\r\n\r\n{}";

    #[test]
    fn a_response_head_is_parsed_only_when_it_is_complete() {
        for cut in 0..ANSWER.len() - 2 {
            assert!(parse_head(&ANSWER[..cut]).expect("no damage").is_none(), "{cut}");
        }
        let head = parse_head(ANSWER).expect("a head").expect("all of it");
        assert_eq!((head.length + head.body, head.closes_connection), (ANSWER.len(), true));
        assert_eq!(
            (head.answer.status, head.answer.commit),
            (StatusCode::CREATED, Some((3, 41)))
        );
    }

    /// The server closes each connection after its first response without announcing it, as servers close idle
    /// connections.
    #[tokio::test]
    async fn a_request_is_repeated_if_its_idle_connection_was_closed() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let router = listener.local_addr().expect("an address");
        let answer = String::from_utf8_lossy(ANSWER).replace("connection: close\r\n", "");
        let server = tokio::spawn(async move {
            let mut keys = Vec::new();
            for _ in 0..2 {
                let (mut stream, _) = listener.accept().await.expect("a connection");
                let mut request = [0; 1024];
                let length = stream.read(&mut request).await.expect("a request");
                keys.push(String::from_utf8_lossy(&request[..length]).into_owned());
                stream.write_all(answer.as_bytes()).await.expect("an answer");
            }
            keys
        });
        let mut http = HttpClient::new(router, 1, fastrand::Rng::with_seed(1));
        for _ in 0..2 {
            let answer = http.send(Method::POST, "/v1/bookings", b"{}").await;
            assert_eq!(answer.map(|answer| answer.result()), Some(RequestResult::Done));
        }
        let requests = server.await.expect("the server");
        assert!(requests.iter().all(|request| request.contains("idempotency-key: ")));
        // The server is gone now, so the request fails.
        assert!(http.send(Method::POST, "/v1/bookings", b"{}").await.is_none());
    }

    #[test]
    fn server_errors_are_distinguished() {
        let answer = |status, shed| HttpResponse {
            status,
            commit: None,
            booking: None,
            left: None,
            shed,
        };
        let overload = is_overload(br#"{"code":"overloaded"}"#);
        let down = is_overload(br#"{"code":"unavailable"}"#);
        assert_eq!(
            answer(StatusCode::SERVICE_UNAVAILABLE, overload).result(),
            RequestResult::Shed
        );
        assert_eq!(
            answer(StatusCode::SERVICE_UNAVAILABLE, down).result(),
            RequestResult::Failed(Failure::Unavailable)
        );
        assert_eq!(
            answer(StatusCode::GATEWAY_TIMEOUT, false).result(),
            RequestResult::Failed(Failure::Unknown)
        );
    }

    #[test]
    fn malformed_response_heads_are_rejected() {
        assert!(parse_head(b"SSH-2.0-OpenSSH_9.2\r\n\r\n").is_none());
        assert!(parse_head(b"HTTP/1.1 200 OK\r\ncontent-length: -1\r\n\r\n").is_none());
        assert!(parse_head(b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n").is_none());
    }
}
