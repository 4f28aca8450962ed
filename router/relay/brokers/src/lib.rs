//! Publishes messages to RabbitMQ, NATS JetStream and Kafka, in order for each venue.
//!
//! The relay makes a [`Publisher`] for each [`BrokerSetting`]. This crate knows nothing of bookings, positions and
//! retries: a call reports how many messages are confirmed, and the caller sends the others again.
//!
//! If the caller does that, the broker has each message at least once after its predecessor. NATS and Kafka also never
//! have a message before its predecessor; RabbitMQ can, after a refusal. The modules `rabbitmq`, `nats` and `kafka`
//! give the reasons, and `docs/brokers.md` has the rule for consumers.

mod address;
mod endpoint;
mod kafka;
mod link;
mod nats;
mod partition;
mod rabbitmq;
mod setting;

use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt as _;

use self::endpoint::Endpoint;
use self::kafka::Kafka;
use self::nats::Nats;
pub use self::partition::partition_of;
use self::rabbitmq::RabbitMq;
pub use self::setting::{BrokerKind, BrokerSetting, BrokerStart, SaslMechanism, SettingError};

/// Deadline of a whole call. Each step has a shorter one.
const CALL_TIMEOUT: Duration = Duration::from_secs(45);

/// An event for a broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// The same in each attempt, such as `museums:lisbon-tides:17`.
    pub id: String,
    /// The type of the event, such as `order.confirmed`.
    pub kind: &'static str,
    /// JSON.
    pub body: Bytes,
}

/// The broker has not confirmed all messages.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{detail}")]
pub struct PublishError {
    /// Number of messages at the start that are stored. All others must be sent again, although some may be stored.
    pub confirmed: usize,
    /// What went wrong and what to do, without secrets.
    pub detail: String,
}

/// The client of one broker. It connects when it is first used, and again after a failure.
pub struct Publisher(Client);

enum Client {
    RabbitMq(RabbitMq),
    Nats(Nats),
    Kafka(Kafka),
}

impl Publisher {
    /// Checks the setting and the files that it names. Does not connect, and needs no runtime.
    ///
    /// # Errors
    /// The first mistake.
    pub fn new(setting: &BrokerSetting) -> Result<Self, SettingError> {
        let endpoint = Endpoint::new(setting)?;
        Ok(Self(match setting.kind {
            BrokerKind::RabbitMq => Client::RabbitMq(RabbitMq::new(endpoint)),
            BrokerKind::Nats => Client::Nats(Nats::new(endpoint)),
            BrokerKind::Kafka => Client::Kafka(Kafka::new(endpoint, setting.sasl.unwrap_or_default())),
        }))
    }

    /// Publishes consecutive messages of a venue, and returns when the broker has stored them. Ends within 45 seconds,
    /// and may be cancelled. A venue must have one call at a time; different venues may have concurrent ones.
    ///
    /// # Errors
    /// If the broker cannot be reached, refuses a message, or has no queue, stream or topic for it.
    pub async fn publish(&self, venue: &str, messages: &[Message]) -> Result<(), PublishError> {
        let mut confirmed = 0;
        let call = match &self.0 {
            Client::RabbitMq(client) => client.publish(venue, messages, &mut confirmed).boxed(),
            Client::Nats(client) => client.publish(venue, messages, &mut confirmed).boxed(),
            Client::Kafka(client) => client.publish(venue, messages, &mut confirmed).boxed(),
        };
        let result = tokio::time::timeout(CALL_TIMEOUT, call).await;
        let result =
            result.unwrap_or_else(|_| Err(format!("the broker has not taken the batch within {CALL_TIMEOUT:?}")));
        result.map_err(|detail| PublishError { confirmed, detail })
    }
}
