//! A small HTTP server for `rotunda payments check`: receives webhooks, and shows the page where the buyer's browser
//! goes after the payment.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::header::{HeaderMap, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use rotunda_payments::payment::PaymentId;
use rotunda_payments::stripe::{Stripe, webhook};
use rotunda_payments::{Provider as _, Secret, WebhookError};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, Semaphore};
use tokio::time::timeout;

use super::now;
use crate::args::PaymentsCheckArguments;
use crate::failure::Failure;

/// Maximum number of open connections; further ones wait in the socket's queue.
const MAX_CONNECTIONS: usize = 32;
/// Time limit of a connection.
const CONNECTION_DEADLINE: Duration = Duration::from_secs(30);
/// An address for browsers that return from a payment when there is no server. Nothing answers there (RFC 2606).
const NOWHERE: &str = "https://rotunda.invalid/payments-check";

/// The webhook events received so far.
#[derive(Default)]
struct Events {
    /// Number of verified events about a payment, by its order.
    verified: BTreeMap<String, usize>,
    /// The last error.
    refused: Option<String>,
}

/// The server, if the arguments need one. It stops when this value is dropped.
pub(super) struct Receiver {
    address: Option<SocketAddr>,
    events: Arc<Mutex<Events>>,
    changed: Arc<Notify>,
    server: Option<tokio::task::JoinHandle<()>>,
}

impl Drop for Receiver {
    fn drop(&mut self) {
        if let Some(server) = &self.server {
            server.abort();
        }
    }
}

impl Receiver {
    /// Listens at `--listen`, or with `--pay` alone at a free port of this machine.
    pub(super) async fn start(arguments: &PaymentsCheckArguments, stripe: &Arc<Stripe>) -> Result<Self, Failure> {
        let mut receiver = Self {
            address: None,
            events: Arc::default(),
            changed: Arc::default(),
            server: None,
        };
        let local = SocketAddr::from((Ipv4Addr::LOCALHOST, 0));
        let Some(address) = arguments.listen.or(arguments.pay.then_some(local)) else {
            return Ok(receiver);
        };
        let listener = TcpListener::bind(address).await;
        let bound = listener.and_then(|listener| Ok((listener.local_addr()?, listener)));
        let (address, listener) = bound.map_err(|error| {
            Failure::failed(format!("cannot listen at {address}: {error}"))
                .next("choose another port: --listen 127.0.0.1:9000")
        })?;
        if arguments.listen.is_some() {
            eprintln!("receiving webhooks at http://{address}");
        }
        receiver.address = Some(address);
        let (events, changed) = (Arc::clone(&receiver.events), Arc::clone(&receiver.changed));
        receiver.server = Some(tokio::spawn(serve(listener, Arc::clone(stripe), events, changed)));
        Ok(receiver)
    }

    /// Where the browser goes after the payment.
    pub(super) fn return_url(&self) -> String {
        match self.address {
            None => NOWHERE.to_owned(),
            Some(address) if address.ip().is_unspecified() => {
                format!(
                    "http://{}/",
                    SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), address.port())
                )
            }
            Some(address) => format!("http://{address}/"),
        }
    }

    /// Waits for the first verified event about a payment, and returns how many there are.
    pub(super) async fn wait_for(&self, payment: &PaymentId, deadline: Duration) -> Result<usize, Failure> {
        let arrived = async {
            loop {
                let changed = self.changed.notified();
                let count = lock(&self.events).verified.get(&payment.order).copied();
                if let Some(count) = count {
                    return count;
                }
                changed.await;
            }
        };
        if let Ok(count) = timeout(deadline, arrived).await {
            return Ok(count);
        }
        let refused = lock(&self.events).refused.take();
        Err(match refused {
            Some(why) => Failure::failed(format!("no webhook could be verified: {why}"))
                .next("copy the secret of exactly this endpoint; `stripe listen` prints its own"),
            None => Failure::failed("no webhook has arrived").next(
                "let the provider send checkout.session.expired and checkout.session.completed here, or forward them: \
                 stripe listen --forward-to ADDRESS",
            ),
        })
    }
}

/// Signs a sample with each secret, and lets the provider's client verify it.
pub(super) async fn try_sample(secrets: &[Secret], stripe: &Stripe) -> Result<(), Failure> {
    const SAMPLE: &[u8] = br#"{"object":"event","type":"sample","data":{"object":{"object":"sample"}}}"#;
    for secret in secrets {
        let mut headers = HeaderMap::new();
        let signature = HeaderValue::try_from(webhook::sign(secret, now(), SAMPLE));
        headers.insert(
            webhook::HEADER,
            signature.map_err(|error| Failure::failed(error.to_string()))?,
        );
        let accepted = stripe.webhook(&headers, SAMPLE, now()).await;
        accepted.map_err(|error| Failure::failed(error.to_string()))?;
    }
    Ok(())
}

async fn serve(listener: TcpListener, stripe: Arc<Stripe>, events: Arc<Mutex<Events>>, changed: Arc<Notify>) {
    let connections = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    loop {
        let Ok(permit) = Arc::clone(&connections).acquire_owned().await else {
            return;
        };
        let Ok((stream, _)) = listener.accept().await else {
            // Out of sockets: wait until some are closed.
            tokio::time::sleep(Duration::from_millis(100)).await;
            continue;
        };
        let (stripe, events, changed) = (Arc::clone(&stripe), Arc::clone(&events), Arc::clone(&changed));
        tokio::spawn(async move {
            let _ = timeout(CONNECTION_DEADLINE, connection(stream, &stripe, &events, &changed)).await;
            drop(permit);
        });
    }
}

async fn connection(stream: TcpStream, stripe: &Stripe, events: &Mutex<Events>, changed: &Notify) {
    let service = service_fn(async |request: Request<Incoming>| {
        let (status, text) = answer(request, stripe, events).await;
        changed.notify_waiters();
        let mut response = Response::new(Full::new(Bytes::from(text)));
        *response.status_mut() = status;
        Ok::<_, Infallible>(response)
    });
    let _ = http1::Builder::new()
        .serve_connection(TokioIo::new(stream), service)
        .await;
}

async fn answer(request: Request<Incoming>, stripe: &Stripe, events: &Mutex<Events>) -> (StatusCode, String) {
    if request.method() != Method::POST {
        return (
            StatusCode::OK,
            "You can close this page and return to the terminal.\n".to_owned(),
        );
    }
    let (head, body) = request.into_parts();
    let Ok(body) = Limited::new(body, webhook::MAX_EVENT_BYTES).collect().await else {
        return (
            StatusCode::PAYLOAD_TOO_LARGE,
            "the body is too large, or incomplete\n".to_owned(),
        );
    };
    match stripe.webhook(&head.headers, &body.to_bytes(), now()).await {
        Ok(payment) => {
            if let Some(payment) = payment {
                *lock(events).verified.entry(payment.order).or_default() += 1;
            }
            (StatusCode::OK, String::new())
        }
        Err(error) => {
            let status = match &error {
                WebhookError::Unavailable(_) => StatusCode::SERVICE_UNAVAILABLE,
                WebhookError::Unverified(_) | WebhookError::Unreadable(_) => StatusCode::BAD_REQUEST,
            };
            lock(events).refused = Some(error.to_string());
            (status, format!("{error}\n"))
        }
    }
}

fn lock(events: &Mutex<Events>) -> std::sync::MutexGuard<'_, Events> {
    events.lock().unwrap_or_else(PoisonError::into_inner)
}
