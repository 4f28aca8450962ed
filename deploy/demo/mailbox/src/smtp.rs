//! The SMTP server (RFC 5321), with PIPELINING, 8BITMIME, SMTPUTF8, SIZE and ENHANCEDSTATUSCODES. It accepts mail for
//! every address and puts it into the [`Store`]. It has no TLS and no authentication, and never passes mail on.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::LARGEST_MAIL;
use crate::store::Store;

/// Maximum number of concurrent connections. A further one is answered with 421 and closed.
const CONNECTIONS: usize = 256;

/// Maximum number of recipients of a mail: the least that RFC 5321 allows. A further one is answered with 452.
const RECIPIENTS: usize = 100;

/// Lines are read in pieces of at most this many bytes. A longer command is answered with 500.
const LONGEST_PIECE: u64 = 2048;

/// Replies are sent when they reach this many bytes, even if further commands have arrived.
const REPLY_BUFFER: usize = 4096;

/// Closes a connection whose client neither sends nor reads (RFC 5321, 4.5.3.2.7).
const IDLE_TIMEOUT: Duration = Duration::from_secs(300);

const OK: &str = "250 2.0.0 OK";
const TOO_LARGE: &str = "552 5.3.4 The mail is larger than the SIZE in the reply to EHLO";

/// Serves connections until the future is dropped, which also closes them.
pub(crate) async fn serve(listener: TcpListener, store: Arc<Store>) {
    let mut sessions = JoinSet::new();
    loop {
        let mut stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            // The client disconnected, or the process has no free file descriptors: retry.
            Err(error) => {
                tracing::warn!(%error, "SMTP connection not accepted");
                tokio::time::sleep(Duration::from_millis(10)).await;
                continue;
            }
        };
        while sessions.try_join_next().is_some() {}
        if sessions.len() >= CONNECTIONS {
            // Does not block, because the socket's buffer is empty.
            let _ = stream
                .write_all(b"421 4.3.2 Too many connections; try again later\r\n")
                .await;
            continue;
        }
        // Otherwise a reply may wait 40 ms for the client's delayed acknowledgement.
        let _ = stream.set_nodelay(true);
        let session = Session {
            stream: BufReader::new(stream),
            replies: String::new(),
            store: Arc::clone(&store),
            is_greeted: false,
            sender: None,
            recipients: Vec::new(),
        };
        // An error means that the client is gone. Its unfinished mail is dropped.
        sessions.spawn(session.run());
    }
}

/// One connection.
struct Session {
    stream: BufReader<TcpStream>,
    /// Replies that are not sent yet.
    replies: String,
    store: Arc<Store>,
    is_greeted: bool,
    /// `Some` from `MAIL` to the end of the transaction.
    sender: Option<String>,
    recipients: Vec<String>,
}

impl Session {
    async fn run(mut self) -> io::Result<()> {
        self.reply("220 localhost ESMTP Rotunda mailbox");
        loop {
            let Some(line) = self.read_command().await? else {
                self.reply("500 5.5.2 The command is too long, or is not UTF-8");
                continue;
            };
            let (verb, argument) = line.split_once(' ').unwrap_or((&line, ""));
            let reply = match verb.to_ascii_uppercase().as_str() {
                "EHLO" | "HELO" if argument.is_empty() => "501 5.5.4 Add your host name: EHLO localhost",
                "EHLO" => {
                    self.greet();
                    &format!(
                        "250-localhost\r\n250-PIPELINING\r\n250-8BITMIME\r\n250-SMTPUTF8\r\n\
                         250-ENHANCEDSTATUSCODES\r\n250 SIZE {LARGEST_MAIL}"
                    )
                }
                "HELO" => {
                    self.greet();
                    "250 localhost"
                }
                "MAIL" => self.mail(argument),
                "RCPT" => self.recipient(argument),
                "DATA" if self.recipients.is_empty() => "503 5.5.1 Send MAIL and RCPT first",
                "DATA" => &self.data().await?,
                "RSET" => {
                    self.reset();
                    OK
                }
                "NOOP" => OK,
                "VRFY" => "252 2.1.5 Every address is accepted",
                "QUIT" => {
                    self.reply("221 2.0.0 Bye");
                    return self.flush().await;
                }
                "STARTTLS" | "AUTH" => "502 5.5.1 This mailbox has no TLS and no authentication; send without them",
                // A web page can make a browser post SMTP commands to this port, as the body of an HTTP request.
                "POST" | "GET" | "PUT" | "OPTIONS" => {
                    self.reply("421 4.7.0 This port speaks SMTP, not HTTP");
                    return self.flush().await;
                }
                _ => "500 5.5.1 Unknown command",
            };
            self.reply(reply);
        }
    }

    fn greet(&mut self) {
        self.is_greeted = true;
        self.reset();
    }

    fn reset(&mut self) {
        self.sender = None;
        self.recipients.clear();
    }

    fn mail(&mut self, argument: &str) -> &'static str {
        if !self.is_greeted {
            return "503 5.5.1 Send EHLO first";
        }
        if self.sender.is_some() {
            return "503 5.5.1 A mail has begun already; finish it, or send RSET";
        }
        let Some((address, parameters)) = path(argument, "FROM:") else {
            return "501 5.5.4 Write MAIL FROM:<address>";
        };
        for parameter in parameters.to_ascii_uppercase().split_ascii_whitespace() {
            match parameter.strip_prefix("SIZE=").map(str::parse::<u128>) {
                Some(Ok(size)) if size > LARGEST_MAIL as u128 => return TOO_LARGE,
                Some(Ok(_)) => {}
                Some(Err(_)) => return "501 5.5.4 SIZE is a number of bytes",
                None if matches!(parameter, "BODY=7BIT" | "BODY=8BITMIME" | "SMTPUTF8") => {}
                None => return "555 5.5.4 Only the parameters SIZE, BODY and SMTPUTF8 are supported",
            }
        }
        self.sender = Some(address.to_owned());
        "250 2.1.0 OK"
    }

    fn recipient(&mut self, argument: &str) -> &'static str {
        if self.sender.is_none() {
            return "503 5.5.1 Send MAIL first";
        }
        match path(argument, "TO:") {
            None | Some(("", _)) => "501 5.5.4 Write RCPT TO:<address>",
            Some((_, parameters)) if !parameters.is_empty() => "555 5.5.4 RCPT takes no parameters",
            Some(_) if self.recipients.len() >= RECIPIENTS => "452 4.5.3 Too many recipients; send another mail",
            Some((address, _)) => {
                self.recipients.push(address.to_owned());
                "250 2.1.5 OK"
            }
        }
    }

    /// Receives and stores a mail, and returns the reply.
    async fn data(&mut self) -> io::Result<String> {
        self.reply("354 End the mail with <CRLF>.<CRLF>");
        let raw = self.read_mail().await?;
        let sender = self.sender.take().unwrap_or_default();
        let recipients = std::mem::take(&mut self.recipients);
        Ok(match raw.map(|raw| self.store.add(sender, recipients, raw)) {
            None => TOO_LARGE.to_owned(),
            Some(Ok(id)) => format!("250 2.0.0 Stored as mail {id}"),
            Some(Err(error)) => format!("451 4.3.0 The mail cannot be stored: {}", error.kind()),
        })
    }

    /// Reads up to the line with a single dot. Returns `None` if the mail is too large.
    async fn read_mail(&mut self) -> io::Result<Option<Vec<u8>>> {
        let mut mail = Some(Vec::new());
        let mut piece = Vec::new();
        // Only CRLF ends a line: after a bare LF, a dot is part of the mail (RFC 5321, 4.1.1.4).
        let mut last_two = *b"\r\n";
        loop {
            self.read_piece(&mut piece).await?;
            let content = match (&last_two, piece.as_slice()) {
                (b"\r\n", b".\r\n") => return Ok(mail),
                (b"\r\n", [b'.', rest @ ..]) => rest,
                (_, all) => all,
            };
            mail = mail.filter(|mail| mail.len() + content.len() <= LARGEST_MAIL);
            if let Some(mail) = &mut mail {
                mail.extend_from_slice(content);
            }
            for byte in &piece[piece.len().saturating_sub(2)..] {
                last_two = [last_two[1], *byte];
            }
        }
    }

    /// Reads a line. Returns `None` if it is too long or not UTF-8.
    async fn read_command(&mut self) -> io::Result<Option<String>> {
        let mut piece = Vec::new();
        self.read_piece(&mut piece).await?;
        if piece.ends_with(b"\n") {
            return Ok(std::str::from_utf8(&piece).ok().map(|line| line.trim().to_owned()));
        }
        while !piece.ends_with(b"\n") {
            self.read_piece(&mut piece).await?;
        }
        Ok(None)
    }

    /// Reads up to the next LF, but at most [`LONGEST_PIECE`] bytes.
    async fn read_piece(&mut self, piece: &mut Vec<u8>) -> io::Result<()> {
        // Replies to pipelined commands are sent together, before the server waits for the client (RFC 2920).
        if self.replies.len() >= REPLY_BUFFER || !self.stream.buffer().contains(&b'\n') {
            self.flush().await?;
        }
        piece.clear();
        let mut limited = (&mut self.stream).take(LONGEST_PIECE);
        match timeout(IDLE_TIMEOUT, limited.read_until(b'\n', piece)).await?? {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            _ => Ok(()),
        }
    }

    fn reply(&mut self, reply: &str) {
        self.replies.push_str(reply);
        self.replies.push_str("\r\n");
    }

    async fn flush(&mut self) -> io::Result<()> {
        if !self.replies.is_empty() {
            timeout(IDLE_TIMEOUT, self.stream.write_all(self.replies.as_bytes())).await??;
            self.replies.clear();
        }
        Ok(())
    }
}

/// Splits `FROM:<address> parameters` into address and parameters. `keyword` is `FROM:` or `TO:`.
fn path<'a>(argument: &'a str, keyword: &str) -> Option<(&'a str, &'a str)> {
    let (written, rest) = argument.split_at_checked(keyword.len())?;
    // The last `>`, because a quoted local part may contain one, and no supported parameter does.
    let (address, parameters) = rest.trim_start().strip_prefix('<')?.rsplit_once('>')?;
    (written.eq_ignore_ascii_case(keyword) && !address.contains(char::is_control)).then(|| (address, parameters.trim()))
}
