//! An HTTP client that behaves like a visitor: it sends a request once, or repeats it under the same idempotency key
//! until its outcome is known.

use std::time::{Duration, Instant};

use reqwest::Method;
use rotunda_history::answers::{Answer, CompletedRequest, Fate};
use serde_json::Value;

use crate::balancer::Balancer;
use crate::cluster;

/// Timeout of one attempt: longer than the router's deadline, so that the router gives up first.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);
/// How long a visitor repeats a request. A cluster that recovers answers long before that.
const RETRY_TIMEOUT: Duration = Duration::from_secs(60);
const RETRY_PAUSE: Duration = Duration::from_millis(30);

/// A request.
#[derive(Clone, Debug)]
pub struct Request {
    /// Method.
    pub method: Method,
    /// Path, such as `/v1/bookings`.
    pub path: String,
    /// Value of the header `Idempotency-Key`.
    pub key: Option<String>,
    /// JSON body.
    pub body: Option<Value>,
}

impl Request {
    /// A GET request.
    #[must_use]
    pub fn get(path: impl Into<String>) -> Self {
        Request {
            method: Method::GET,
            path: path.into(),
            key: None,
            body: None,
        }
    }

    /// The booking in the path `/v1/bookings/{booking}/...`.
    #[must_use]
    pub fn booking(&self) -> Option<String> {
        self.path
            .strip_prefix("/v1/bookings/")?
            .split('/')
            .next()
            .map(str::to_owned)
    }

    /// A POST request with a new idempotency key.
    #[must_use]
    pub fn post(path: impl Into<String>, body: Option<Value>) -> Self {
        Request {
            method: Method::POST,
            path: path.into(),
            key: Some(uuid::Uuid::new_v4().to_string()),
            body,
        }
    }
}

/// The receiver of a visitor's requests: one router, or several behind a load balancer.
#[derive(Clone, Debug)]
enum Destination {
    Router(String),
    Balanced(Balancer),
}

impl Destination {
    /// URL of the router for the next request.
    fn next_url(&self) -> String {
        match self {
            Destination::Router(url) => url.clone(),
            Destination::Balanced(balancer) => balancer.next_url(),
        }
    }
}

/// One visitor with its own connections. Clones share them.
#[derive(Clone, Debug)]
pub struct Visitor {
    http: reqwest::Client,
    destination: Destination,
    /// Sent as `X-Forwarded-For`, which the router believes if it trusts this machine as a proxy.
    address: Option<String>,
    /// Token of a staff member.
    token: Option<String>,
    /// Cookie of a staff member's session, as `NAME=VALUE`.
    session: Option<String>,
}

impl Visitor {
    /// A visitor at `url`.
    #[must_use]
    pub fn new(url: &str) -> Self {
        Visitor {
            http: cluster::http(),
            destination: Destination::Router(url.to_owned()),
            address: None,
            token: None,
            session: None,
        }
    }

    /// A visitor behind a load balancer, which records each failed request.
    #[must_use]
    pub fn behind(balancer: &Balancer) -> Self {
        Visitor {
            http: cluster::http(),
            destination: Destination::Balanced(balancer.clone()),
            address: None,
            token: None,
            session: None,
        }
    }

    /// The same client with a staff member's token.
    #[must_use]
    pub fn with_token(&self, token: impl Into<String>) -> Self {
        Visitor {
            token: Some(token.into()),
            ..self.clone()
        }
    }

    /// The same client as the browser of a staff member who has signed in. `cookie` is `NAME=VALUE`.
    #[must_use]
    pub fn with_session(&self, cookie: impl Into<String>) -> Self {
        Visitor {
            session: Some(cookie.into()),
            ..self.clone()
        }
    }

    /// The same client with another IP address.
    #[must_use]
    pub fn from_address(&self, address: impl Into<String>) -> Self {
        Visitor {
            address: Some(address.into()),
            ..self.clone()
        }
    }

    /// The same client with new connections, as after a change of network.
    #[must_use]
    pub fn reconnected(&self) -> Self {
        Visitor {
            http: cluster::http(),
            ..self.clone()
        }
    }

    /// Sends a request once.
    ///
    /// # Errors
    /// If no response came. The text says why.
    pub async fn send(&self, request: &Request) -> Result<Answer, String> {
        let url = self.destination.next_url();
        let sent = self.send_to(&url, request).await;
        if let Destination::Balanced(balancer) = &self.destination {
            match &sent {
                Err(error) => balancer.failed(|| format!("{} {} at {url}: {error}", request.method, request.path)),
                Ok(answer) if answer.is_retryable() => balancer.failed(|| {
                    let body = String::from_utf8_lossy(&answer.body);
                    format!("{} {} at {url}: {} {body}", request.method, request.path, answer.status)
                }),
                Ok(_) => {}
            }
        }
        sent
    }

    async fn send_to(&self, url: &str, request: &Request) -> Result<Answer, String> {
        let mut builder = self
            .http
            .request(request.method.clone(), format!("{url}{}", request.path))
            .timeout(RESPONSE_TIMEOUT);
        if let Some(key) = &request.key {
            builder = builder.header("idempotency-key", key);
        }
        if let Some(address) = &self.address {
            builder = builder.header("x-forwarded-for", address);
        }
        if let Some(token) = &self.token {
            builder = builder.bearer_auth(token);
        }
        if let Some(cookie) = &self.session {
            builder = builder.header("cookie", cookie).header("rotunda-staff", "1");
        }
        if let Some(body) = &request.body {
            builder = builder.json(body);
        }
        let response = builder.send().await.map_err(|error| format!("{error:?}"))?;
        let header = |name: &str| {
            response
                .headers()
                .get(name)
                .and_then(|value| value.to_str().ok())
                .map(str::to_owned)
        };
        let commit = header("rotunda-commit").and_then(|token| {
            let (shard, index) = token.split_once(':')?;
            Some((shard.parse().ok()?, index.parse().ok()?))
        });
        let replayed = header("idempotency-replayed").as_deref() == Some("true");
        let status = response.status().as_u16();
        let body = response.bytes().await.map_err(|error| format!("{error:?}"))?;
        Ok(Answer {
            status,
            commit,
            replayed,
            body,
        })
    }

    /// Repeats a request under its key until the response is final. Missing responses, 429 and most 5xx are not final.
    /// After a minute the visitor gives up, and the outcome stays unknown.
    pub async fn send_until_answered(&self, request: &Request) -> CompletedRequest {
        let invoked = Instant::now();
        let mut attempts = 0;
        loop {
            attempts += 1;
            if let Ok(answer) = self.send(request).await
                && !answer.is_retryable()
            {
                return CompletedRequest {
                    fate: Fate::Answered(answer),
                    attempts,
                    invoked,
                    returned: Instant::now(),
                };
            }
            if invoked.elapsed() > RETRY_TIMEOUT {
                return CompletedRequest {
                    fate: Fate::Unknown,
                    attempts,
                    invoked,
                    returned: Instant::now(),
                };
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }
}
