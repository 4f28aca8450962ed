//! Publishes to a topic of Kafka, with `acks=all`. The venue is the key, and so decides the partition.
//!
//! Kafka stores a batch completely or not at all, and a venue has one batch in flight. A retry can therefore repeat a
//! batch, but never reorder events. The client has no idempotent producer.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use rskafka::BackoffConfig;
use rskafka::chrono::DateTime;
use rskafka::client::error::{Error, ProtocolError};
use rskafka::client::partition::{Compression, PartitionClient, UnknownTopicHandling};
use rskafka::client::{Client, ClientBuilder, Credentials, SaslConfig};
use rskafka::record::Record;
use tokio::sync::OnceCell;
use tokio::time::timeout;

use crate::Message;
use crate::endpoint::{CLIENT_NAME, Endpoint, Login, connect_error};
use crate::link::{Connection, Link};
use crate::partition::partition_of;
use crate::setting::SaslMechanism;

/// Maximum number of messages in a batch. An event has less than 1 KB, and Kafka's default limit for a batch is 1 MB.
const MAX_BATCH: usize = 512;

/// Deadline for a batch, with the connection to its partition's leader.
const BATCH_TIMEOUT: Duration = Duration::from_secs(15);

/// The client retries once or twice by itself, which finds the new leader of a partition. Its default is endless.
const RETRIES: BackoffConfig = BackoffConfig {
    init_backoff: Duration::from_millis(100),
    max_backoff: Duration::from_millis(200),
    base: 2.0,
    deadline: Some(Duration::from_millis(250)),
};

pub(crate) struct Kafka {
    endpoint: Endpoint,
    sasl: SaslMechanism,
    link: Link<Session>,
}

struct Session {
    client: Client,
    /// One for each partition that the topic had when the session began; each connects on first use.
    partitions: Vec<OnceCell<PartitionClient>>,
    /// A batch has failed. The next session begins again with the servers of the setting, and with new metadata.
    failed: AtomicBool,
}

impl Connection for Session {
    fn is_usable(&self) -> bool {
        !self.failed.load(Ordering::Relaxed)
    }
}

impl Kafka {
    pub(crate) fn new(endpoint: Endpoint, sasl: SaslMechanism) -> Self {
        let link = Link::new();
        Self { endpoint, sasl, link }
    }

    pub(crate) async fn publish(&self, venue: &str, messages: &[Message], confirmed: &mut usize) -> Result<(), String> {
        let session = self.link.get(Box::pin(self.connect())).await?;
        for batch in messages.chunks(MAX_BATCH) {
            let sent = match timeout(BATCH_TIMEOUT, Box::pin(self.send(&session, venue, batch))).await {
                Ok(sent) => sent.map_err(|error| self.describe(&error)),
                Err(_) => Err(format!(
                    "no acknowledgement within {BATCH_TIMEOUT:?}: check Kafka, and that the relay reaches its \
                     advertised.listeners"
                )),
            };
            sent.inspect_err(|_| session.failed.store(true, Ordering::Relaxed))?;
            *confirmed += batch.len();
        }
        Ok(())
    }

    async fn send(&self, session: &Session, venue: &str, batch: &[Message]) -> Result<(), Error> {
        let number = partition_of(venue.as_bytes(), session.partitions.len());
        let connect = || {
            let topic = self.endpoint.destination.as_str();
            let number = i32::try_from(number).unwrap_or(i32::MAX);
            let client = &session.client;
            client.partition_client(topic, number, UnknownTopicHandling::Error)
        };
        let partition = session.partitions[number].get_or_try_init(connect).await?;
        // Not the time of the event: Kafka deletes by this time, so old events would be deleted on arrival.
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        let timestamp = DateTime::UNIX_EPOCH + now;
        let records = batch.iter().map(|message| Record {
            key: Some(venue.into()),
            value: Some(message.body.to_vec()),
            headers: BTreeMap::from([
                ("id".to_owned(), message.id.as_str().into()),
                ("type".to_owned(), message.kind.into()),
            ]),
            timestamp,
        });
        partition.produce(records.collect(), Compression::NoCompression).await?;
        Ok(())
    }

    fn describe(&self, error: &Error) -> String {
        let topic = &self.endpoint.destination;
        let Error::ServerError { protocol_error, .. } = error else {
            return format!("publishing failed: {}", cause(error));
        };
        match protocol_error {
            ProtocolError::UnknownTopicOrPartition => self.missing_topic(),
            ProtocolError::TopicAuthorizationFailed => format!("give the user the permission to write to {topic}"),
            ProtocolError::MessageTooLarge | ProtocolError::RecordListTooLarge => {
                format!("set max.message.bytes of the topic {topic} to 1 MB or more")
            }
            other => format!("Kafka has refused the batch: {other}"),
        }
    }

    fn missing_topic(&self) -> String {
        let topic = &self.endpoint.destination;
        format!("create the topic {topic}: it does not exist, or the user may not describe it")
    }

    async fn connect(&self) -> Result<Session, String> {
        let mut builder = ClientBuilder::new(self.endpoint.servers.addresses.clone())
            .client_id(CLIENT_NAME)
            .backoff_config(RETRIES);
        if let Some(tls) = &self.endpoint.tls {
            builder = builder.tls_config(tls.clone());
        }
        if let Login::Password { username, file } = &self.endpoint.login {
            let credentials = Credentials::new(username.clone(), file.read()?);
            builder = builder.sasl_config(match self.sasl {
                SaslMechanism::Plain => SaslConfig::Plain(credentials),
                SaslMechanism::ScramSha256 => SaslConfig::ScramSha256(credentials),
                SaslMechanism::ScramSha512 => SaslConfig::ScramSha512(credentials),
            });
        }
        let failed = |error: Error| match cause(&error) {
            cause if cause.starts_with("Sasl") => {
                format!("Kafka has refused the login: check username, password_file and sasl ({cause})")
            }
            cause => connect_error(&cause),
        };
        let client = builder.build().await.map_err(failed)?;
        // Asking for one topic by name could make Kafka create it, with defaults that nobody has chosen.
        let topics = client.list_topics().await.map_err(failed)?;
        let topic = topics.into_iter().find(|topic| topic.name == self.endpoint.destination);
        let topic = topic.filter(|topic| !topic.partitions.is_empty());
        let topic = topic.ok_or_else(|| self.missing_topic())?;
        Ok(Session {
            client,
            partitions: topic.partitions.iter().map(|_| OnceCell::new()).collect(),
            failed: AtomicBool::new(false),
        })
    }
}

/// The text of an error without the client's layers of retries, which would fill the space for a stored error.
fn cause(error: &Error) -> String {
    let text = error.to_string();
    text.rsplit("Source: ").next().unwrap_or(&text).to_owned()
}
