//! Publishes to a stream of NATS JetStream, one message of a venue at a time.
//!
//! With several messages in flight, a full stream or an election could refuse one and store the next. On the retry the
//! stream would store the first and drop the second as a duplicate, so the two would stay in the wrong order
//! permanently. The client could do the same, when it sends its buffer after a reconnect. JetStream's conditions on a
//! publish do not help: they compare the last message of the whole stream or of one subject, and a venue has several
//! subjects in a shared stream.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use async_nats::connection::State;
use async_nats::header::NATS_MESSAGE_ID;
use async_nats::jetstream::context::{PublishError, PublishErrorKind};
use async_nats::{ConnectErrorKind, ConnectOptions, HeaderMap, jetstream};

use crate::Message;
use crate::endpoint::{CLIENT_NAME, Endpoint, Login, connect_error};
use crate::link::{Connection, Link};

/// Deadline for the acknowledgement of a message.
const ACK_TIMEOUT: Duration = Duration::from_secs(5);

/// Deadline for one server, so that the next one is tried within the deadline of the [`Link`].
const SERVER_TIMEOUT: Duration = Duration::from_secs(4);

pub(crate) struct Nats {
    endpoint: Endpoint,
    link: Link<Session>,
}

struct Session {
    jetstream: jetstream::Context,
    client: async_nats::Client,
    /// An acknowledgement did not come. The client would need minutes to notice a dead server.
    timed_out: AtomicBool,
}

impl Connection for Session {
    fn is_usable(&self) -> bool {
        self.client.connection_state() == State::Connected && !self.timed_out.load(Ordering::Relaxed)
    }
}

impl Nats {
    pub(crate) fn new(endpoint: Endpoint) -> Self {
        let link = Link::new();
        Self { endpoint, link }
    }

    pub(crate) async fn publish(&self, venue: &str, messages: &[Message], confirmed: &mut usize) -> Result<(), String> {
        let session = self.link.get(Box::pin(self.connect())).await?;
        for message in messages {
            if let Err(error) = self.send(&session, venue, message).await {
                if matches!(error.kind(), PublishErrorKind::TimedOut | PublishErrorKind::BrokenPipe) {
                    session.timed_out.store(true, Ordering::Relaxed);
                }
                return Err(self.describe(&error));
            }
            *confirmed += 1;
        }
        Ok(())
    }

    /// Returns when a stream has the message, possibly from an earlier attempt.
    async fn send(&self, session: &Session, venue: &str, message: &Message) -> Result<(), PublishError> {
        let subject = format!("{}.{venue}.{}", self.endpoint.destination, message.kind);
        let mut headers = HeaderMap::new();
        headers.insert(NATS_MESSAGE_ID, message.id.as_str());
        let jetstream = &session.jetstream;
        let acknowledgement = jetstream.publish_with_headers(subject, headers, message.body.clone());
        acknowledgement.await?.await.map(drop)
    }

    fn describe(&self, error: &PublishError) -> String {
        let prefix = &self.endpoint.destination;
        match error.kind() {
            PublishErrorKind::StreamNotFound => {
                format!("no stream answers: create one with the subjects {prefix}.>, or check that it has a leader")
            }
            // The server does not answer a forbidden message, and neither does a plain subscriber.
            PublishErrorKind::TimedOut => format!(
                "no acknowledgement within {ACK_TIMEOUT:?}: check the server, that a stream has {prefix}.>, and that \
                 the user may publish there and subscribe to _INBOX.>"
            ),
            PublishErrorKind::BrokenPipe => "the connection was lost".to_owned(),
            _ => format!("the stream has refused the message; check its limits: {error}"),
        }
    }

    async fn connect(&self) -> Result<Session, String> {
        let addresses = &self.endpoint.servers.addresses;
        let mut options = ConnectOptions::new()
            .name(CLIENT_NAME)
            .connection_timeout(SERVER_TIMEOUT)
            .ignore_discovered_servers()
            // One attempt for each server. Without a limit the client would go on trying after it has been dropped.
            .max_reconnects(addresses.len());
        if let Some(tls) = &self.endpoint.tls {
            options = options.require_tls(true).tls_client_config((**tls).clone());
        }
        options = match &self.endpoint.login {
            Login::Anonymous => options,
            Login::Password { username, file } => options.user_and_password(username.clone(), file.read()?),
            Login::Token(file) => options.token(file.read()?),
            Login::Credentials(file) => options.credentials(&format!("{}\n", file.read()?)).map_err(|_| {
                "credentials_file has no JWT and seed: name the file that `nsc generate creds` writes".to_owned()
            })?,
        };
        let urls: Vec<String> = addresses.iter().map(|address| format!("nats://{address}")).collect();
        let client = options.connect(urls).await.map_err(|error| match error.kind() {
            ConnectErrorKind::Authentication | ConnectErrorKind::AuthorizationViolation => {
                "NATS has refused the login: check username and password_file, token_file or credentials_file"
                    .to_owned()
            }
            _ => connect_error(&error),
        })?;
        let mut jetstream = jetstream::new(client.clone());
        jetstream.set_timeout(ACK_TIMEOUT);
        Ok(Session {
            jetstream,
            client,
            timed_out: AtomicBool::new(false),
        })
    }
}
