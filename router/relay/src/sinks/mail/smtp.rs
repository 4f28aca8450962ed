//! Hands mail to the server by SMTP, and keeps connections open for the next mail.
//!
//! This uses lettre's connections, but not its pool. That pool takes a connection back when a send is cancelled
//! halfway, does not tell which command was refused, spends a round trip on NOOP before each mail, and writes the final
//! dot on its own, which then waits 40 ms for a delayed ACK.

use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::Duration;

use lettre::Message;
use lettre::address::{Address, Envelope};
use lettre::transport::smtp::client::{AsyncSmtpConnection, Certificate, TlsParameters};
use lettre::transport::smtp::commands::{Data, Mail, Rcpt};
use lettre::transport::smtp::extension::{ClientId, Extension, MailBodyParameter, MailParameter};
use parking_lot::Mutex;
use rotunda_outbox::{Delivery, Failure, FailureKind};
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

use super::failure;
use super::login::Login;
use super::refusal::{Refusal, Step};
use crate::config::{InvalidSetting, MailServer, MailSetting, Security, host_name};

/// How long a mail waits for a free connection.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(15);

/// Time limit of a mail until its content is sent. The server has nothing yet, so giving up makes no duplicate.
const SEND_TIMEOUT: Duration = Duration::from_secs(30);

/// Time limit for connecting, TLS and login together.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);

/// Time limit for connecting to one of the server's addresses, and for the first reply on a connection that was idle.
const STEP_TIMEOUT: Duration = Duration::from_secs(5);

/// A connection is closed after it was unused for one to two times this long.
const MAX_IDLE: Duration = Duration::from_secs(10);

/// Connections between two mails, each with the time of its last use. An attempt owns its connection and returns it
/// only after a success, so a cancelled or failed attempt closes it.
type Idle = Mutex<Vec<(AsyncSmtpConnection, Instant)>>;

/// The mail server.
pub(super) struct Smtp {
    server: MailServer,
    /// `None` for [`Security::Plain`].
    tls: Option<TlsParameters>,
    login: Option<Login>,
    /// Time limit for the content and its reply. A server may deliver the mail before it replies, so giving up early
    /// makes duplicates.
    accept_timeout: Duration,
    /// The relay's stop. No mail begins after it, because its reply may come too late.
    stop: CancellationToken,
    hello: ClientId,
    /// A permit for each connection that may be in use.
    connections: Semaphore,
    idle: Arc<Idle>,
    closer: std::sync::Once,
}

impl Smtp {
    /// Reads the files that the settings name. Does not connect.
    pub(super) fn new(setting: &MailSetting, stop: CancellationToken) -> Result<Self, InvalidSetting> {
        let server = setting.server();
        let server = server.map_err(|problem| InvalidSetting::new("mail.server", problem))?;
        let tls = match (server.security, &setting.ca_file) {
            (Security::Plain, None) => None,
            (Security::Plain, Some(_)) => {
                let problem = "plain = true uses no TLS; remove one of the two settings";
                return Err(InvalidSetting::new("mail.ca_file", problem));
            }
            (_, file) => Some(tls(&server.host, file.as_deref())?),
        };
        // Servers may refuse a name without a dot, which is all that a container has.
        let domain = setting
            .from
            .rsplit_once('@')
            .map(|(_, domain)| domain.trim_end_matches(['>', ' ']));
        let is_usable = |name: &String| name.contains('.') && name.bytes().all(|byte| byte.is_ascii_graphic());
        let name = host_name().into_iter().chain(domain.map(str::to_owned)).find(is_usable);
        Ok(Self {
            login: Login::new(setting, &server)?,
            accept_timeout: setting
                .accept_timeout()
                .map_err(|problem| InvalidSetting::new("mail.accept_timeout", problem))?,
            stop,
            hello: name.map_or_else(ClientId::default, ClientId::Domain),
            server,
            tls,
            connections: Semaphore::new(setting.connections().min(super::MAX_CONNECTIONS)),
            idle: Arc::default(),
            closer: std::sync::Once::new(),
        })
    }

    /// Sends a mail, unless the relay stops before a connection is free.
    pub(super) async fn send(&self, message: &Message) -> Result<Delivery, Failure> {
        let envelope = message.envelope();
        let ([recipient], Ok(content)) = (envelope.to(), String::from_utf8(message.formatted())) else {
            return Err(failure(
                FailureKind::Error,
                "the mail needs one recipient, and must be UTF-8",
            ));
        };
        let permit = tokio::select! {
            biased;
            () = self.stop.cancelled() => return Ok(Delivery::Left),
            permit = timeout(QUEUE_TIMEOUT, self.connections.acquire()) => permit,
        };
        let Ok(_permit) = permit else {
            let problem = "all connections to the mail server are busy; check the server, or raise mail.connections";
            return Err(failure(FailureKind::Outage, problem));
        };
        let sent = self.transact(envelope, recipient, &content).await;
        sent.map(Delivery::Delivered)
            .map_err(|refusal| refusal.into_failure(recipient))
    }

    async fn transact(&self, envelope: &Envelope, recipient: &Address, content: &str) -> Result<u16, Refusal> {
        let deadline = Instant::now() + SEND_TIMEOUT;
        let mut connection = self.begin(envelope, content, deadline).await?;
        let rcpt = Rcpt::new(recipient.clone(), Vec::new());
        within(deadline, Step::Recipient, connection.command(rcpt)).await?;
        within(deadline, Step::Message, connection.command(Data)).await?;
        let deadline = Instant::now() + self.accept_timeout;
        let reply = within(deadline, Step::Message, connection.command(terminated(content))).await?;
        self.idle.lock().push((connection, Instant::now()));
        self.closer
            .call_once(|| drop(tokio::spawn(close_idle(Arc::downgrade(&self.idle)))));
        Ok(reply.code().into())
    }

    /// A connection on which the server has accepted the sender.
    async fn begin(
        &self,
        envelope: &Envelope,
        content: &str,
        deadline: Instant,
    ) -> Result<AsyncSmtpConnection, Refusal> {
        let idle = self.idle.lock().pop();
        // The server may have closed the connection, or limit its number of mails. Nothing of this mail has been sent
        // then, so a new connection makes no duplicate.
        if let Some((mut connection, _)) = idle
            && let Ok(command) = mail_from(&connection, envelope, content)
            && let Ok(Ok(_)) = timeout(STEP_TIMEOUT, connection.command(command)).await
        {
            return Ok(connection);
        }
        let mut connection = Box::pin(self.connect()).await?;
        let command = mail_from(&connection, envelope, content)?;
        within(deadline, Step::Sender, connection.command(command)).await?;
        Ok(connection)
    }

    async fn connect(&self) -> Result<AsyncSmtpConnection, Refusal> {
        let deadline = Instant::now() + CONNECT_TIMEOUT;
        let MailServer { host, port, security } = &self.server;
        let (first, later) = match security {
            Security::Tls => (self.tls.clone(), None),
            Security::StartTls | Security::Plain => (None, self.tls.clone()),
        };
        let address = (host.as_str(), *port);
        let connecting = AsyncSmtpConnection::connect_tokio1(address, Some(STEP_TIMEOUT), &self.hello, first, None);
        let mut connection = within(deadline, Step::Connection, connecting).await?;
        if let Some(tls) = later {
            if !connection.can_starttls() {
                return Err(Refusal::NoStartTls);
            }
            within(deadline, Step::StartTls, connection.starttls(tls, &self.hello)).await?;
        }
        if let Some(login) = &self.login {
            let logged_in = timeout_at(deadline, login.perform(&mut connection)).await;
            logged_in.map_err(|_| Refusal::Timeout(Step::Login))??;
        }
        Ok(connection)
    }
}

async fn within<T>(
    deadline: Instant,
    step: Step,
    call: impl Future<Output = Result<T, lettre::transport::smtp::Error>>,
) -> Result<T, Refusal> {
    let result = timeout_at(deadline, call).await.map_err(|_| Refusal::Timeout(step))?;
    result.map_err(|error| Refusal::of(step, &error))
}

/// The command `MAIL FROM`, with the extensions that this mail needs.
fn mail_from(connection: &AsyncSmtpConnection, envelope: &Envelope, content: &str) -> Result<Mail, Refusal> {
    let supports = |extension| connection.server_info().supports_feature(extension);
    let mut addresses = envelope.to().iter().chain(envelope.from());
    let mut parameters = Vec::new();
    if addresses.any(|address| !address.to_string().is_ascii()) {
        if !supports(Extension::SmtpUtfEight) {
            return Err(Refusal::NoUtf8);
        }
        parameters.push(MailParameter::SmtpUtfEight);
    }
    if !content.is_ascii() && supports(Extension::EightBitMime) {
        parameters.push(MailParameter::Body(MailBodyParameter::EightBitMime));
    }
    Ok(Mail::new(envelope.from().cloned(), parameters))
}

/// The content with its leading dots doubled and the final dot (RFC 5321, 4.5.2), to be sent in one write. A dot after
/// a bare LF is doubled too, because some servers take that for the end of a line.
fn terminated(content: &str) -> String {
    let lines = content.strip_suffix("\r\n").unwrap_or(content);
    lines.replace("\n.", "\n..") + "\r\n.\r\n"
}

/// Says QUIT on unused connections, until the sink is dropped.
async fn close_idle(idle: Weak<Idle>) {
    loop {
        tokio::time::sleep(MAX_IDLE).await;
        let Some(idle) = idle.upgrade() else { return };
        let is_old = |(_, used): &mut (_, Instant)| used.elapsed() >= MAX_IDLE;
        let old: Vec<_> = idle.lock().extract_if(.., is_old).collect();
        for (mut connection, _) in old {
            let _ = timeout(STEP_TIMEOUT, connection.abort()).await;
        }
    }
}

fn tls(host: &str, ca_file: Option<&Path>) -> Result<TlsParameters, InvalidSetting> {
    let Some(file) = ca_file else {
        return TlsParameters::new(host.to_owned()).map_err(|error| InvalidSetting::new("mail.server", error));
    };
    let invalid = |problem: String| InvalidSetting::new("mail.ca_file", format!("{}: {problem}", file.display()));
    let pem = read(file).map_err(invalid)?;
    if !pem.contains("-----BEGIN CERTIFICATE-----") {
        let problem = "contains no certificate; one begins with -----BEGIN CERTIFICATE-----";
        return Err(invalid(problem.to_owned()));
    }
    let builder = TlsParameters::builder(host.to_owned());
    Certificate::from_pem(pem.as_bytes())
        .and_then(|authorities| builder.add_root_certificate(authorities).build())
        .map_err(|error| invalid(format!("contains an invalid certificate: {error}")))
}

pub(super) fn read(file: &Path) -> Result<String, String> {
    std::fs::read_to_string(file)
        .map_err(|error| format!("cannot be read: {error}. Check the path and its permissions"))
}
