//! Sends commands and queries to the leaders with the client library that routers use.

use std::time::Duration;

use rotunda_booking::codec;
use rotunda_booking::command::{Channel, Command, HoldRequest, LineRequest, Operation};
use rotunda_booking::ids::{BookingId, CommandKey, VenueNo};
use rotunda_booking::outcome::{Outcome, RefusalCode, Reply};
use rotunda_booking::query::{Answer, Query};
use rotunda_protocol::client::{ClientError, ClusterClient, Submitted};
use tokio::time::Instant;

use super::Response;
use crate::inventory::Target;
use crate::samples::{Failure, RequestResult};

/// Deadline of a request: far longer than a healthy cluster takes.
pub(crate) const DEADLINE: Duration = Duration::from_secs(10);

/// A client that bypasses the router.
pub struct GrpcClient {
    client: ClusterClient,
    random: fastrand::Rng,
}

impl GrpcClient {
    /// Creates a client. Clones of a [`ClusterClient`] share their streams.
    #[must_use]
    pub fn new(client: ClusterClient, random: fastrand::Rng) -> Self {
        GrpcClient { client, random }
    }

    pub(super) async fn look(&mut self, target: &Target) -> Response {
        let day = target.service_day();
        let query = Query::Availability {
            venue: target.venue_number,
            product: Some(target.slot.product.clone()),
            from: day,
            to: day,
        };
        match self.client.query(&query, None, Instant::now() + DEADLINE).await {
            Ok(answered) if answered.answer != Answer::NotFound => Response::without_details(RequestResult::Done),
            Ok(_) => Response::without_details(RequestResult::Refused),
            Err(error) => Response::without_details(result_of_error(&error)),
        }
    }

    pub(super) async fn hold(&mut self, target: &Target, more: u32) -> Response {
        let secret = self.random.u64(..);
        self.submit(target.venue_number, hold(target, more, secret)).await
    }

    pub(super) async fn confirm(&mut self, booking: BookingId) -> Response {
        let nonce = self.random.u64(..);
        self.submit(
            booking.venue,
            Operation::Confirm {
                booking,
                nonce,
                payment: None,
            },
        )
        .await
    }

    pub(super) async fn release(&mut self, booking: BookingId) -> Response {
        self.submit(booking.venue, Operation::Release { booking }).await
    }

    async fn submit(&mut self, venue: VenueNo, operation: Operation) -> Response {
        let key = u128::from(self.random.u64(..)) << 64 | u128::from(self.random.u64(..));
        let command = Command {
            key: Some(CommandKey(key.to_be_bytes())),
            fingerprint: 0,
            venue,
            actor: None,
            operation,
        };
        response_from_library(self.client.submit(&command, Instant::now() + DEADLINE).await)
    }
}

/// A hold of `target.min_quantity + more` places.
pub(crate) fn hold(target: &Target, more: u32, secret: u64) -> Operation {
    Operation::Hold(HoldRequest {
        secret,
        channel: Channel::Web,
        lines: vec![LineRequest {
            slot: target.slot.clone(),
            unit: target.unit.clone(),
            quantity: target.min_quantity + more,
            claim: None,
        }],
    })
}

/// Converts a result of the client library.
pub(crate) fn response_from_library(result: Result<Submitted, ClientError>) -> Response {
    match result {
        Ok(submitted) => response_from_reply(submitted.shard, submitted.reply),
        Err(error) => Response::without_details(result_of_error(&error)),
    }
}

/// Converts an encoded reply from a node of this shard.
pub(crate) fn response_from_node(shard: u64, reply: &[u8]) -> Response {
    match codec::decode_reply(reply) {
        Ok(reply) => response_from_reply(shard, reply),
        Err(_) => Response::without_details(RequestResult::Failed(Failure::Internal)),
    }
}

fn response_from_reply(shard: u64, reply: Reply) -> Response {
    let commit = Some((shard, reply.index));
    match reply.outcome {
        Outcome::Booking(view) => Response {
            result: RequestResult::Done,
            commit,
            booking: Some(view.id),
            left: None,
        },
        Outcome::Refused(refusal) => Response {
            commit,
            left: (refusal.code == RefusalCode::SoldOut)
                .then(|| refusal.lines.first()?.left)
                .flatten(),
            ..Response::without_details(RequestResult::Refused)
        },
        _ => Response::without_details(RequestResult::Failed(Failure::Internal)),
    }
}

fn result_of_error(error: &ClientError) -> RequestResult {
    match error {
        ClientError::Overloaded => RequestResult::Shed,
        ClientError::Unavailable => RequestResult::Failed(Failure::Unavailable),
        ClientError::Unknown => RequestResult::Failed(Failure::Unknown),
        _ => RequestResult::Failed(Failure::Internal),
    }
}
