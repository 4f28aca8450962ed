//! Makes one attempt to deliver a webhook. Retries, and what a status code means, are left to the caller.

use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use http::header::{CONTENT_TYPE, DATE, HOST, RETRY_AFTER, USER_AGENT};
use http::{HeaderMap, Request, StatusCode};
use http_body_util::Full;
use tokio::time::{Instant, timeout_at};

use crate::connection::{Connection, Pool};
use crate::dialer::Dialer;
use crate::endpoint::Endpoint;
use crate::error::SendError;
use crate::network::{Connector, Resolver, SystemResolver, TcpConnector};
use crate::policy::Policy;
use crate::secret::{Secret, signatures};
use crate::tls::Trust;

/// Time for a whole attempt, from the lookup to the response. [`SendError::Timeout`] names it.
pub const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(15);
/// Time for the body of a response. Only the status counts; the body is read so that the connection can be kept.
const BODY_TIMEOUT: Duration = Duration::from_millis(500);
/// A longer `Retry-After` counts as this long.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(24 * 60 * 60);

/// The parts that the subscriptions of a process share.
#[derive(Clone)]
pub struct Sender {
    dialer: Arc<Dialer>,
}

impl Sender {
    /// A sender that uses the real network.
    #[must_use]
    pub fn new(policy: Policy, trust: Trust) -> Self {
        Self::with_network(policy, trust, Arc::new(SystemResolver), Arc::new(TcpConnector))
    }

    /// A sender that uses this resolver and this connector.
    #[must_use]
    pub fn with_network(
        policy: Policy,
        trust: Trust,
        resolver: Arc<dyn Resolver>,
        connector: Arc<dyn Connector>,
    ) -> Self {
        Self {
            dialer: Arc::new(Dialer::new(policy, trust, resolver, connector)),
        }
    }

    /// The client of one subscription. It has its own connections, and closes them when it is dropped.
    #[must_use]
    pub fn client(&self, endpoint: Endpoint) -> Client {
        Client {
            dialer: self.dialer.clone(),
            endpoint,
            pool: Pool::default(),
        }
    }
}

/// An event to send.
#[derive(Clone, Debug)]
pub struct Webhook<'a> {
    /// The id, which is the same in each attempt.
    pub id: &'a str,
    /// The time of this attempt.
    pub now: SystemTime,
    /// The body, in JSON.
    pub body: Bytes,
    /// The secrets that sign: one, or two during a rotation.
    pub secrets: &'a [&'a Secret],
}

/// What counts of a receiver's response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Response {
    /// The status code. A redirect is returned, not followed.
    pub status: StatusCode,
    /// The header `Retry-After`, if it is valid; at most a day.
    pub retry_after: Option<Duration>,
}

/// Sends webhooks to one URL. Each concurrent attempt has a connection of its own, so the caller bounds their number.
pub struct Client {
    dialer: Arc<Dialer>,
    endpoint: Endpoint,
    pool: Pool,
}

impl Client {
    /// Makes one attempt, which ends within [`ATTEMPT_TIMEOUT`]. Cancelling it closes its connection.
    ///
    /// # Errors
    /// If the policy refuses the receiver's address, or there is no response.
    pub async fn send(&self, webhook: &Webhook<'_>) -> Result<Response, SendError> {
        let deadline = Instant::now() + ATTEMPT_TIMEOUT;
        if let Some(connection) = self.pool.take() {
            match self.exchange(connection, webhook, deadline).await {
                // The receiver may have closed the idle connection while the request was on its way. If it did get
                // the request, it gets a duplicate, which has the same id.
                Err(SendError::Closed) => {}
                result => return result,
            }
        }
        let stream = self.dialer.dial(&self.endpoint, deadline).await?;
        self.exchange(Connection::open(stream).await?, webhook, deadline).await
    }

    async fn exchange(
        &self,
        mut connection: Connection,
        webhook: &Webhook<'_>,
        deadline: Instant,
    ) -> Result<Response, SendError> {
        let response = timeout_at(deadline, connection.exchange(self.request(webhook)?)).await;
        let (head, body) = response.map_err(|_| SendError::Timeout)??.into_parts();
        let body_deadline = deadline.min(Instant::now() + BODY_TIMEOUT);
        if timeout_at(body_deadline, connection.finish(body)).await == Ok(true) {
            self.pool.put(connection);
        }
        Ok(Response {
            status: head.status,
            retry_after: retry_after(&head.headers, webhook.now),
        })
    }

    fn request(&self, webhook: &Webhook<'_>) -> Result<Request<Full<Bytes>>, SendError> {
        let timestamp = webhook.now.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        let signatures = signatures(webhook.secrets, webhook.id, timestamp, &webhook.body);
        Request::post(self.endpoint.target.clone())
            .header(HOST, self.endpoint.authority.clone())
            .header(USER_AGENT, concat!("Rotunda/", env!("CARGO_PKG_VERSION")))
            .header(CONTENT_TYPE, "application/json")
            .header("webhook-id", webhook.id)
            .header("webhook-timestamp", timestamp)
            .header("webhook-signature", signatures)
            .body(Full::new(webhook.body.clone()))
            .map_err(|_| SendError::InvalidId)
    }
}

/// Reads `Retry-After`, which is a number of seconds or a date.
fn retry_after(headers: &HeaderMap, now: SystemTime) -> Option<Duration> {
    let text = |name| Some(headers.get(name)?.to_str().ok()?.trim());
    let value = text(RETRY_AFTER).filter(|value| !value.is_empty())?;
    let wait = if value.bytes().all(|byte| byte.is_ascii_digit()) {
        value.parse().map_or(MAX_RETRY_AFTER, Duration::from_secs)
    } else {
        // The date is by the receiver's clock, so compare it with that clock if possible.
        let their_now = text(DATE).and_then(|date| httpdate::parse_http_date(date).ok());
        let until = httpdate::parse_http_date(value).ok()?;
        until.duration_since(their_now.unwrap_or(now)).unwrap_or_default()
    };
    Some(wait.min(MAX_RETRY_AFTER))
}
