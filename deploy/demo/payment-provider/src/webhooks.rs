//! Sends webhooks over HTTP. Schedule, retries and signatures are in [`crate::events`].

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use tokio::task::JoinSet;

use crate::Webhook;
use crate::server::Shared;

/// Maximum number of concurrent deliveries. Further webhooks wait in the provider's state.
const SENDING: usize = 256;

/// Deadline of an attempt.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Longer responses are cut off, and their connection is closed.
const LONGEST_ANSWER: usize = 64 * 1024;

/// Sends webhooks when they are due, until the provider stops.
pub(crate) async fn send(shared: &Arc<Shared>) {
    let client = Client::builder(TokioExecutor::new()).build_http();
    let mut sending = JoinSet::new();
    loop {
        while sending.try_join_next().is_some() {}
        if sending.len() >= SENDING {
            sending.join_next().await;
        }
        let next = shared.with(|provider, now| (provider.next_webhook(now), provider.next_timer()));
        match next {
            Ok((Some(webhook), _)) => {
                let (client, shared) = (client.clone(), Arc::clone(shared));
                sending.spawn(async move {
                    let arrived = attempt(&client, &webhook).await;
                    let will_end = shared.with(|provider, now| {
                        let goes_on = provider.webhook_answered(now, &webhook.delivery, arrived);
                        !arrived && !goes_on
                    });
                    if matches!(will_end, Ok(true)) {
                        tracing::warn!(url = webhook.url, delivery = webhook.delivery, "webhook given up");
                    }
                });
            }
            Ok((None, at)) => shared.wait_for_work(at).await,
            // The provider has stopped: `Server::run` returns the reason.
            Err(_) => std::future::pending().await,
        }
    }
}

/// Sends a webhook. Returns true for a 2xx response.
async fn attempt(client: &Client<HttpConnector, Full<Bytes>>, webhook: &Webhook) -> bool {
    let request = http::Request::post(&webhook.url)
        .header("Content-Type", "application/json; charset=utf-8")
        .header("User-Agent", "rotunda-payment-provider")
        .header("Stripe-Signature", &webhook.signature)
        .body(Full::from(webhook.body.clone()));
    let Ok(request) = request else { return false };
    let answer = async {
        let response = client.request(request).await.ok()?;
        let status = response.status();
        // The connection is reused only after the whole response was read.
        let _ = Limited::new(response.into_body(), LONGEST_ANSWER).collect().await;
        Some(status.is_success())
    };
    matches!(tokio::time::timeout(TIMEOUT, answer).await, Ok(Some(true)))
}
