//! Client for the HTTP API of a router, shared by all commands that need one.
//!
//! Parts of a response that a command only prints are kept as `serde_json::Value`, so that an older command also shows
//! new fields of a newer router.

mod calls;
mod error;

use std::path::Path;
use std::time::{Duration, Instant};

use reqwest::{Method, RequestBuilder};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

pub(crate) use self::calls::with_query;
pub(crate) use self::error::RouterError;
use self::error::{Problem, problem_error, request_error};
use crate::args::RouterArguments;
use crate::failure::Failure;
use crate::http;

/// Deadline of an import, which creates months of slots for every venue before the router replies. It is longer than
/// the router's own deadline of two minutes, after which the router still reports how far the import got.
const IMPORT_DEADLINE: Duration = Duration::from_secs(130);
const REQUEST_DEADLINE: Duration = Duration::from_secs(10);
/// Pause between two attempts with the same idempotency key.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// A client for one router.
#[derive(Clone, Debug)]
pub(crate) struct RouterClient {
    base: String,
    token: Option<String>,
    http: reqwest::Client,
}

/// A venue in the list of venues; only the field that commands need.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct VenueSummary {
    pub(crate) id: String,
}

/// A product; only the fields that the demo needs.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Product {
    pub(crate) id: String,
    #[serde(default)]
    pub(crate) kind: String,
    #[serde(default)]
    pub(crate) min_units_per_booking: Option<u32>,
    #[serde(default)]
    pub(crate) units: Vec<Unit>,
}

/// A ticket type; only the fields that the demo needs.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Unit {
    pub(crate) id: String,
    #[serde(default)]
    /// Number of places that one ticket takes; 1 if missing.
    pub(crate) pax: Option<u32>,
    /// The booking must contain at least one of these ticket types for the same slot.
    #[serde(default)]
    pub(crate) accompanied_by: Vec<String>,
}

/// A bundle of several museums; only the fields that the demo needs.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Bundle {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) venues: Vec<BundleVenue>,
    pub(crate) units: Vec<BundleUnit>,
    pub(crate) can_be_ordered: bool,
}

/// A museum of a bundle.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct BundleVenue {
    pub(crate) venue: String,
    pub(crate) product: String,
}

/// A ticket type of a bundle.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct BundleUnit {
    pub(crate) id: String,
}

/// A slot; only the fields that the demo needs.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Slot {
    pub(crate) id: String,
    pub(crate) starts_at: String,
    pub(crate) status: String,
    pub(crate) vacancies: u32,
}

impl RouterClient {
    /// Creates a client for the router at `base`. For https:// an authority in the file `ca` must have signed the
    /// router's certificate, or without `ca` one that this machine trusts.
    ///
    /// # Errors
    /// If `base` is not a valid URL, or the authorities cannot be read.
    pub(crate) fn new(base: &str, token: Option<String>, ca: Option<&Path>) -> Result<Self, Failure> {
        let base = base.trim_end_matches('/').to_owned();
        let url = reqwest::Url::parse(&base).map_err(|error| {
            Failure::usage(format!("`{base}` is not an address: {error}")).next(HOW_TO_NAME_A_ROUTER)
        })?;
        if !matches!(url.scheme(), "http" | "https") {
            let problem = format!("`{base}` begins with neither http:// nor https://");
            return Err(Failure::usage(problem).next(HOW_TO_NAME_A_ROUTER));
        }
        let http = http::router_client(&url, ca)?;
        Ok(RouterClient { base, token, http })
    }

    /// Creates a client for the router given on the command line.
    ///
    /// # Errors
    /// As [`RouterClient::new`].
    pub(crate) fn from_arguments(arguments: &RouterArguments) -> Result<Self, Failure> {
        RouterClient::new(&arguments.router, arguments.token.clone(), arguments.door_ca.as_deref())
    }

    pub(crate) fn base(&self) -> &str {
        &self.base
    }

    /// Imports a catalogue. The router validates all of it before it changes anything.
    pub(crate) async fn import(&self, catalogue: Vec<u8>) -> Result<Value, RouterError> {
        let media = if catalogue.trim_ascii_start().starts_with(b"{") {
            "application/json"
        } else {
            "application/yaml"
        };
        let request = self
            .request(Method::PUT, "/v1/admin/network")
            .timeout(IMPORT_DEADLINE)
            .header("content-type", media)
            .body(catalogue);
        send_request(request).await
    }

    /// Returns all bookings of a day or a slot, page by page.
    pub(crate) async fn bookings(&self, venue: &str, visits: &[(&str, String)]) -> Result<Vec<Value>, RouterError> {
        #[derive(Deserialize)]
        struct Bookings {
            data: Vec<Value>,
            #[serde(default)]
            next_cursor: String,
        }
        let (mut bookings, mut cursor) = (Vec::new(), String::new());
        loop {
            let cursor_parameter = (!cursor.is_empty()).then_some(("cursor", &cursor));
            let parameters = visits
                .iter()
                .map(|(name, value)| (*name, value))
                .chain(cursor_parameter);
            let parameters = reqwest::Url::parse_with_params("http://router", parameters);
            let parameters = parameters.map_err(|error| RouterError::InvalidResponse(error.to_string()))?;
            let parameters = parameters.query().unwrap_or_default();
            let request = self.request(
                Method::GET,
                &format!("/v1/venues/{venue}/bookings?limit=200&{parameters}"),
            );
            let page: Bookings = send_request(request).await?;
            bookings.extend(page.data);
            if page.next_cursor.is_empty() {
                return Ok(bookings);
            }
            cursor = page.next_cursor;
        }
    }

    /// Cancels all bookings of a day or a slot. If this fails halfway, the bookings cancelled so far stay cancelled.
    pub(crate) async fn cancel_visits(&self, venue: &str, visits: String) -> Result<Value, RouterError> {
        let request = self
            .request(Method::POST, &format!("/v1/admin/venues/{venue}/cancellations"))
            .timeout(IMPORT_DEADLINE);
        send_request(request.header("content-type", "application/json").body(visits)).await
    }

    /// Returns nodes, shards and routers, as `rotunda status --output json` prints them.
    pub(crate) async fn cluster(&self) -> Result<Value, RouterError> {
        send_request(self.request(Method::GET, "/v1/admin/cluster")).await
    }

    /// Returns the orders that need a person.
    pub(crate) async fn orders_that_need_attention(&self) -> Result<Value, RouterError> {
        send_request(self.request(Method::GET, "/v1/admin/orders/attention")).await
    }

    /// Notes that a failed refund was paid out in another way. Repeating it changes nothing.
    pub(crate) async fn settle_refund(&self, order: &str, refund: u16) -> Result<Value, RouterError> {
        let path = format!("/v1/admin/orders/{order}/refunds/{refund}/settle");
        send_request(self.request(Method::POST, &path)).await
    }

    /// Requests a page of long work that can be repeated, such as the comparison of a statement. Tries again if the
    /// router ran out of time, because it keeps what it has done. `parameters` without a value are left out.
    pub(crate) async fn work_on_page<T: DeserializeOwned>(
        &self,
        path: &str,
        parameters: &[(&str, Option<&str>)],
    ) -> Result<T, RouterError> {
        const ATTEMPTS: u32 = 5;
        let path = with_query(path, parameters);
        // Longer than the router's own deadline, so that its answer arrives.
        let request = || self.request(Method::POST, &path).timeout(3 * REQUEST_DEADLINE);
        for _ in 1..ATTEMPTS {
            match send_request(request()).await {
                Err(error @ RouterError::Rejected(_)) if error.is_temporary() => {
                    tokio::time::sleep(Duration::from_secs(2)).await;
                }
                result => return result,
            }
        }
        send_request(request()).await
    }

    /// Creates a token. The response contains its secret.
    pub(crate) async fn create_token(&self, token: String) -> Result<Value, RouterError> {
        let request = self.request(Method::POST, "/v1/admin/tokens");
        send_request(request.header("content-type", "application/json").body(token)).await
    }

    /// Issues a sign-in link. The response contains its code.
    pub(crate) async fn create_link(&self, venue: &str, link: String) -> Result<Value, RouterError> {
        let request = self.request(Method::POST, &format!("/v1/admin/venues/{venue}/sign-in-links"));
        send_request(request.header("content-type", "application/json").body(link)).await
    }

    /// Returns all tokens of the cluster.
    pub(crate) async fn tokens(&self) -> Result<Value, RouterError> {
        send_request(self.request(Method::GET, "/v1/admin/tokens")).await
    }

    /// Revokes a token.
    pub(crate) async fn revoke_token(&self, name: &str) -> Result<Value, RouterError> {
        // No token has other characters in its name, and they could change the path of the request.
        if !name.starts_with(|first: char| first != '.')
            || !name
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"-@.".contains(&byte))
        {
            return Err(RouterError::Rejected(Box::new(Problem {
                title: "No such token".to_owned(),
                status: 404,
                detail: format!("`{name}` cannot be the name of a token"),
                code: "unknown_token".to_owned(),
                errors: Vec::new(),
            })));
        }
        send_request(self.request(Method::DELETE, &format!("/v1/admin/tokens/{name}"))).await
    }

    /// Starts draining a node, and returns how many groups it still leads.
    pub(crate) async fn drain_node(&self, node: u32) -> Result<Value, RouterError> {
        send_request(self.request(Method::POST, &format!("/v1/admin/nodes/{node}/drain"))).await
    }

    /// Ends the drain of a node.
    pub(crate) async fn resume_node(&self, node: u32) -> Result<Value, RouterError> {
        send_request(self.request(Method::DELETE, &format!("/v1/admin/nodes/{node}/drain"))).await
    }

    /// Raises the cluster's version.
    pub(crate) async fn finalize_version(&self, version: String) -> Result<Value, RouterError> {
        let request = self.request(Method::POST, "/v1/admin/cluster/version");
        send_request(request.header("content-type", "application/json").body(version)).await
    }

    /// Returns the quotas in force at this router.
    pub(crate) async fn limits(&self) -> Result<Value, RouterError> {
        send_request(self.request(Method::GET, "/v1/admin/limits")).await
    }

    /// Replaces all quotas of the cluster. Repeating this changes nothing.
    pub(crate) async fn set_limits(&self, limits: String) -> Result<Value, RouterError> {
        let request = self.request(Method::PUT, "/v1/admin/limits");
        send_request(request.header("content-type", "application/json").body(limits)).await
    }

    /// Removes all quotas of the cluster.
    pub(crate) async fn reset_limits(&self) -> Result<Value, RouterError> {
        send_request(self.request(Method::DELETE, "/v1/admin/limits")).await
    }

    pub(crate) async fn venues(&self) -> Result<Vec<VenueSummary>, RouterError> {
        #[derive(Deserialize)]
        struct Venues {
            data: Vec<VenueSummary>,
            #[serde(default)]
            next_cursor: String,
        }
        let mut venues = Vec::new();
        let mut path = "/v1/venues?limit=200".to_owned();
        loop {
            let page: Venues = send_request(self.request(Method::GET, &path)).await?;
            venues.extend(page.data);
            if page.next_cursor.is_empty() {
                return Ok(venues);
            }
            path = format!("/v1/venues?limit=200&cursor={}", page.next_cursor);
        }
    }

    pub(crate) async fn products(&self, venue: &str) -> Result<Vec<Product>, RouterError> {
        #[derive(Deserialize)]
        struct Products {
            products: Vec<Product>,
        }
        let found: Products = send_request(self.request(Method::GET, &format!("/v1/venues/{venue}/products"))).await?;
        Ok(found.products)
    }

    pub(crate) async fn bundles(&self) -> Result<Vec<Bundle>, RouterError> {
        #[derive(Deserialize)]
        struct Bundles {
            bundles: Vec<Bundle>,
        }
        let found: Bundles = send_request(self.request(Method::GET, "/v1/bundles")).await?;
        Ok(found.bundles)
    }

    /// Returns the slots of `product` on the service days from `from` to `to`, both included. Days have the form
    /// `2027-01-15`. Slots after midnight belong to the day on which the venue opened.
    pub(crate) async fn availability(
        &self,
        venue: &str,
        product: &str,
        from: &str,
        to: &str,
    ) -> Result<Vec<Slot>, RouterError> {
        #[derive(Deserialize)]
        struct Availability {
            slots: Vec<Slot>,
        }
        let path = format!("/v1/venues/{venue}/availability?product={product}&from={from}&to={to}");
        let found: Availability = send_request(self.request(Method::GET, &path)).await?;
        Ok(found.slots)
    }

    /// Returns a page of a venue's ledger: up to 1000 lines after the line `after`. Retries while the cluster is
    /// unavailable.
    pub(crate) async fn ledger<T: DeserializeOwned>(&self, venue: &str, after: u64) -> Result<T, RouterError> {
        let path = format!("/v1/venues/{venue}/ledger?limit=1000&after={after}");
        let give_up = Instant::now() + REQUEST_DEADLINE;
        loop {
            match send_request(self.request(Method::GET, &path)).await {
                Err(error) if error.is_temporary() && Instant::now() < give_up => tokio::time::sleep(RETRY_PAUSE).await,
                outcome => return outcome,
            }
        }
    }

    /// Holds places and returns the id of the booking.
    pub(crate) async fn hold(&self, body: String) -> Result<String, RouterError> {
        #[derive(Deserialize)]
        struct Booking {
            id: String,
        }
        let booking: Booking = self.post("/v1/bookings", body).await?;
        Ok(booking.id)
    }

    /// Releases a hold.
    pub(crate) async fn release(&self, booking: &str) -> Result<(), RouterError> {
        let path = format!("/v1/bookings/{booking}/release");
        let _: Value = self.post(&path, "{}".to_owned()).await?;
        Ok(())
    }

    /// Sends a request and retries it until its outcome is known. All attempts have the same idempotency key, so it
    /// takes effect once.
    async fn post<T: DeserializeOwned>(&self, path: &str, body: String) -> Result<T, RouterError> {
        let key = uuid::Uuid::new_v4().to_string();
        let give_up = Instant::now() + REQUEST_DEADLINE;
        loop {
            let request = self
                .request(Method::POST, path)
                .header("idempotency-key", &key)
                .header("content-type", "application/json")
                .body(body.clone());
            match send_request(request).await {
                Err(error) if error.is_temporary() && Instant::now() < give_up => tokio::time::sleep(RETRY_PAUSE).await,
                outcome => return outcome,
            }
        }
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self
            .http
            .request(method, format!("{}{path}", self.base))
            .timeout(REQUEST_DEADLINE);
        match &self.token {
            Some(token) => request.bearer_auth(token),
            None => request,
        }
    }
}

const HOW_TO_NAME_A_ROUTER: &str =
    "give the router's address with --router http://HOST:PORT or ROTUNDA_ROUTER; use https:// if it serves TLS";

async fn send_request<T: DeserializeOwned>(request: RequestBuilder) -> Result<T, RouterError> {
    let response = request.send().await.map_err(request_error)?;
    let status = response.status();
    let body = response.bytes().await.map_err(request_error)?;
    if !status.is_success() {
        return Err(problem_error(status, &body));
    }
    serde_json::from_slice(&body).map_err(|error| RouterError::InvalidResponse(format!("HTTP {status}: {error}")))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]
    use reqwest::StatusCode;

    use super::*;

    #[test]
    fn a_refusal_lists_every_invalid_field() {
        let body = br#"{"title":"Unprocessable","status":422,"code":"invalid_catalogue","detail":"2 problems",
            "errors":[{"pointer":"/venues/3/products/0/price","detail":"is negative"},{"pointer":"/venues/4","detail":"unknown zone"}]}"#;
        let router = RouterClient::new("http://127.0.0.1:1/", None, None).unwrap();
        let failure = problem_error(StatusCode::UNPROCESSABLE_ENTITY, body).into_failure(&router, "import");
        let text = format!("{failure:?}");
        assert!(text.contains("/venues/3/products/0/price: is negative"), "{text}");
        assert!(text.contains("/venues/4: unknown zone"), "{text}");
        assert!(text.contains("nothing was changed"), "{text}");
    }

    #[test]
    fn a_single_invalid_field_is_shown_once() {
        let body = br#"{"code":"invalid_body","detail":"In `/venues/0`: unknown field `nmae`.",
            "errors":[{"pointer":"/venues/0","detail":"unknown field `nmae`","line":7}]}"#;
        let router = RouterClient::new("http://127.0.0.1:1/", None, None).unwrap();
        let failure = problem_error(StatusCode::UNPROCESSABLE_ENTITY, body).into_failure(&router, "import");
        let text = format!("{failure:?}");
        assert_eq!(text.matches("unknown field").count(), 1, "{text}");
        assert!(text.contains("line 7, /venues/0: unknown field `nmae`"), "{text}");
    }

    #[test]
    fn a_token_without_its_network_is_refused_with_the_option() {
        let body = br#"{"code":"invalid_body","errors":[{"pointer":"/network","detail":"it is required"}]}"#;
        let router = RouterClient::new("http://127.0.0.1:1/", None, None).unwrap();
        let error = problem_error(StatusCode::UNPROCESSABLE_ENTITY, body);
        let text = format!(
            "{:?}",
            crate::token::creation_failure(error, &router, "creating", "gate-1")
        );
        assert!(text.contains("--network NETWORK"), "{text}");
    }

    #[test]
    fn an_error_without_a_problem_document_keeps_its_status() {
        let RouterError::Rejected(problem) = problem_error(StatusCode::BAD_GATEWAY, b"<html>") else {
            panic!("a refusal")
        };
        assert_eq!((problem.status, problem.title.as_str()), (502, "Bad Gateway"));
    }

    #[test]
    fn an_address_without_http_or_https_is_a_usage_error() {
        for wrong in ["localhost:8080", "127.0.0.1:8080", "ftp://rotunda.example"] {
            let failure = RouterClient::new(wrong, None, None).expect_err(wrong);
            let text = format!("{failure:?}");
            assert!(text.contains("code: 2") && text.contains("http://HOST:PORT"), "{text}");
        }
    }

    #[tokio::test]
    async fn a_retry_keeps_its_idempotency_key() {
        use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let router = RouterClient::new(&format!("http://{}", listener.local_addr().unwrap()), None, None).unwrap();
        let server = async {
            let mut keys = Vec::new();
            for answer in ["504 Gateway Timeout", "201 Created"] {
                let (mut stream, _) = listener.accept().await.unwrap();
                let mut request = String::new();
                while !request.ends_with("{}") {
                    let mut bytes = [0; 1024];
                    let read = stream.read(&mut bytes).await.unwrap();
                    request.push_str(std::str::from_utf8(&bytes[..read]).unwrap());
                }
                let key = request.lines().find(|line| line.starts_with("idempotency-key: "));
                keys.push(key.unwrap().to_owned());
                let answer =
                    format!("HTTP/1.1 {answer}\r\nconnection: close\r\ncontent-length: 10\r\n\r\n{{\"id\":\"b\"}}");
                stream.write_all(answer.as_bytes()).await.unwrap();
            }
            keys
        };
        let (booking, keys) = tokio::join!(router.hold("{}".to_owned()), server);
        assert_eq!(booking.unwrap(), "b");
        assert_eq!(keys[0], keys[1]);
    }
}
