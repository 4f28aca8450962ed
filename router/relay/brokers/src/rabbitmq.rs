//! Publishes to an exchange of RabbitMQ: persistent, mandatory and confirmed.
//!
//! A confirmation waits for the disk, so a venue sends a *window* of messages and then waits for all confirmations.
//! AMQP cannot make a message depend on the one before: if a queue refuses one, later ones of that window can still be
//! stored. A window therefore counts only as a whole, and the caller sends it again from its first message. The queue
//! then has each message at least once after its predecessor. After a failure the window has one message, so a lasting
//! refusal produces no further such messages; it doubles with each success.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use lapin::options::{BasicPublishOptions, ConfirmSelectOptions};
use lapin::tcp::{AMQPUriTcpExt as _, RustlsConnector};
use lapin::uri::AMQPUri;
use lapin::{BasicProperties, Channel, Confirmation, ConnectionProperties};
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use crate::Message;
use crate::endpoint::{CLIENT_NAME, Endpoint, Login, connect_error};
use crate::link::{Connection, Link};

/// Maximum number of a venue's messages without a confirmation.
const MAX_WINDOW: usize = 256;

/// Maximum number of channels in use. Further venues wait for one.
const CHANNELS: usize = 64;

/// Deadline for opening a channel, and for the confirmations of a window.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(10);

/// Deadline for one server, so that the next one is tried within the deadline of the [`Link`].
const SERVER_TIMEOUT: Duration = Duration::from_secs(5);

/// The client closes a connection that is silent for about two heartbeats.
const HEARTBEAT_SECONDS: u16 = 10;

/// The delivery mode of messages that RabbitMQ writes to its disk.
const PERSISTENT: u8 = 2;

pub(crate) struct RabbitMq {
    endpoint: Endpoint,
    link: Link<Session>,
    /// Counts attempts, so that each begins with the next server.
    attempts: AtomicUsize,
    /// The size of each venue's next window; 1 for venues that are absent.
    windows: Mutex<HashMap<String, usize>>,
}

struct Session {
    connection: lapin::Connection,
    permits: Semaphore,
    /// Open channels without unconfirmed messages. A call has its channel to itself, because the client does not say
    /// reliably which message of a channel was returned.
    idle: Mutex<Vec<Channel>>,
}

impl Connection for Session {
    // A timeout does not end the connection. During an alarm RabbitMQ reads nothing, not even the request to close, so
    // each retry would leave a connection behind. Heartbeats find a dead server.
    fn is_usable(&self) -> bool {
        self.connection.status().connected()
    }
}

impl Session {
    async fn channel(&self) -> lapin::Result<Channel> {
        let idle = self.idle.lock().pop();
        if let Some(channel) = idle.filter(|channel| channel.status().connected()) {
            return Ok(channel);
        }
        let channel = self.connection.create_channel().await?;
        channel.confirm_select(ConfirmSelectOptions::default()).await?;
        Ok(channel)
    }

    fn timeout_error(&self) -> String {
        if self.connection.status().blocked() {
            "RabbitMQ blocks publishers because of an alarm: give it memory or disk space".to_owned()
        } else {
            format!("no confirmation within {CONFIRM_TIMEOUT:?}: check RabbitMQ and the queues of the exchange")
        }
    }
}

impl RabbitMq {
    pub(crate) fn new(endpoint: Endpoint) -> Self {
        Self {
            endpoint,
            link: Link::new(),
            attempts: AtomicUsize::new(0),
            windows: Mutex::default(),
        }
    }

    pub(crate) async fn publish(&self, venue: &str, messages: &[Message], confirmed: &mut usize) -> Result<(), String> {
        // Removed, so that a call that fails or is cancelled leaves a window of 1.
        let mut window = self.windows.lock().remove(venue).unwrap_or(1);
        let session = self.link.get(Box::pin(self.connect())).await?;
        let _permit = session.permits.acquire().await.map_err(|error| error.to_string())?;
        if session.connection.status().blocked() {
            return Err(session.timeout_error());
        }
        let channel = timeout(CONFIRM_TIMEOUT, session.channel()).await;
        let channel = channel.map_err(|_| session.timeout_error())?;
        let channel = channel.map_err(|error| self.describe(&error))?;
        while *confirmed < messages.len() {
            let part = &messages[*confirmed..messages.len().min(*confirmed + window)];
            let sent = timeout(CONFIRM_TIMEOUT, self.send(&channel, venue, part)).await;
            sent.map_err(|_| session.timeout_error())??;
            *confirmed += part.len();
            window = window.max(2 * part.len()).min(MAX_WINDOW);
        }
        session.idle.lock().push(channel);
        self.windows.lock().insert(venue.to_owned(), window);
        Ok(())
    }

    /// Sends one window, and waits until all its messages are in a queue.
    async fn send(&self, channel: &Channel, venue: &str, messages: &[Message]) -> Result<(), String> {
        let exchange = self.endpoint.destination.as_str();
        let options = BasicPublishOptions {
            mandatory: true,
            immediate: false,
        };
        let mut confirmations = Vec::with_capacity(messages.len());
        for message in messages {
            let properties = BasicProperties::default()
                .with_message_id(message.id.as_str().into())
                .with_type(message.kind.into())
                .with_content_type("application/json".into())
                .with_delivery_mode(PERSISTENT);
            let key = format!("{venue}.{}", message.kind);
            let sent = channel.basic_publish(exchange.into(), key.into(), options, &message.body, properties);
            confirmations.push(sent.await.map_err(|error| self.describe(&error))?);
        }
        for confirmation in confirmations {
            match confirmation.await.map_err(|error| self.describe(&error))? {
                Confirmation::Ack(None) => {}
                Confirmation::Ack(Some(returned)) => {
                    return Err(format!(
                        "no queue takes the message: bind a durable queue to the exchange {exchange} with the key # \
                         (routing key: {})",
                        returned.delivery.routing_key
                    ));
                }
                Confirmation::Nack(_) | Confirmation::NotRequested => {
                    return Err(format!(
                        "a queue has refused the message: check whether a queue of the exchange {exchange} is full or down"
                    ));
                }
            }
        }
        Ok(())
    }

    fn describe(&self, error: &lapin::Error) -> String {
        let exchange = &self.endpoint.destination;
        match reply_code(error) {
            Some(NOT_FOUND) => format!("create a durable topic exchange named {exchange}: it does not exist"),
            Some(ACCESS_REFUSED) => format!("give the user the permission to write to the exchange {exchange}"),
            _ => format!("publishing failed: {error}"),
        }
    }

    async fn connect(&self) -> Result<Session, String> {
        let addresses = &self.endpoint.servers.addresses;
        let first = self.attempts.fetch_add(1, Ordering::Relaxed) % addresses.len();
        let mut last_error = String::new();
        for address in addresses[first..].iter().chain(&addresses[..first]) {
            match timeout(SERVER_TIMEOUT, self.connect_to(address)).await {
                Ok(Ok(connection)) => {
                    return Ok(Session {
                        connection,
                        permits: Semaphore::new(CHANNELS),
                        idle: Mutex::default(),
                    });
                }
                Ok(Err(error)) => last_error = error,
                Err(_) => last_error = format!("cannot connect: no answer within {SERVER_TIMEOUT:?} from {address}"),
            }
        }
        Err(last_error)
    }

    async fn connect_to(&self, address: &str) -> Result<lapin::Connection, String> {
        // Always `amqp`: TLS is added below, with the same configuration as for the other brokers.
        let mut uri: AMQPUri = format!("amqp://{address}{}", self.endpoint.servers.path).parse()?;
        uri.query.heartbeat = Some(HEARTBEAT_SECONDS);
        if let Login::Password { username, file } = &self.endpoint.login {
            uri.authority.userinfo.username.clone_from(username);
            uri.authority.userinfo.password = file.read()?;
        }
        let vhost = uri.vhost.clone();
        let tls = self.endpoint.tls.clone().map(RustlsConnector::from);
        let runtime = lapin::runtime::default_runtime().map_err(|error| connect_error(&error))?;
        let connecting = lapin::Connection::connector(
            uri,
            runtime,
            async move |uri, runtime| {
                let stream = uri.connect_async(&runtime).await?;
                Ok(match &tls {
                    Some(tls) => stream.into_rustls(tls, &uri.authority.host).await?,
                    None => stream,
                })
            },
            ConnectionProperties::default().with_connection_name(CLIENT_NAME.into()),
        );
        connecting.await.map_err(|error| match reply_code(&error) {
            Some(ACCESS_REFUSED) => "RabbitMQ has refused the login: check username and password_file".to_owned(),
            Some(NOT_ALLOWED) => format!("create the virtual host {vhost}, and give the user access to it: {error}"),
            _ => connect_error(&error),
        })
    }
}

const ACCESS_REFUSED: u16 = 403;
const NOT_FOUND: u16 = 404;
const NOT_ALLOWED: u16 = 530;

/// The code with which RabbitMQ has closed a channel or connection.
fn reply_code(error: &lapin::Error) -> Option<u16> {
    match error.kind() {
        lapin::ErrorKind::ProtocolError(error) => Some(error.get_id()),
        _ => None,
    }
}
