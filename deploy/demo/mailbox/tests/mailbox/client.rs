//! An SMTP client that sends exactly the bytes of a test.

use std::time::Duration;

use rotunda_mailbox::{Mailbox, Settings};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;

/// Ends a test whose reply never comes.
const DEADLINE: Duration = Duration::from_secs(60);

pub(crate) const ENVELOPE: &str = "MAIL FROM:<tickets@museum.example>\r\nRCPT TO:<ana@example.org>\r\nDATA\r\n";

pub(crate) async fn mailbox() -> Mailbox {
    Mailbox::start(Settings::default()).await.unwrap()
}

pub(crate) struct Client(BufReader<TcpStream>);

impl Client {
    /// Connects, without reading the greeting.
    pub(crate) async fn connect(mailbox: &Mailbox) -> Self {
        Self(BufReader::new(
            TcpStream::connect(mailbox.smtp_address()).await.unwrap(),
        ))
    }

    pub(crate) async fn greeted(mailbox: &Mailbox) -> Self {
        let mut client = Self::connect(mailbox).await;
        client.expect("EHLO localhost\r\n", &[220, 250]).await;
        client
    }

    /// The code of the next reply; `None` if the connection is closed.
    pub(crate) async fn code(&mut self) -> Option<u16> {
        loop {
            let mut line = String::new();
            let read = tokio::time::timeout(DEADLINE, self.0.read_line(&mut line)).await;
            read.expect("a reply").ok()?;
            if line.get(3..4)? == " " {
                return line[..3].parse().ok();
            }
        }
    }

    /// Sends the bytes in one piece, and asserts the codes of the replies.
    pub(crate) async fn expect(&mut self, bytes: impl AsRef<[u8]>, codes: &[u16]) {
        let bytes = bytes.as_ref();
        self.0.write_all(bytes).await.unwrap();
        let sent = String::from_utf8_lossy(&bytes[..bytes.len().min(200)]);
        for (index, code) in codes.iter().enumerate() {
            assert_eq!(self.code().await, Some(*code), "reply {index} to {sent:?}");
        }
    }

    /// Sends a mail that ends with a line break, and has no line that begins with a dot.
    pub(crate) async fn send(&mut self, mail: impl AsRef<[u8]>) {
        self.expect(ENVELOPE, &[250, 250, 354]).await;
        self.expect([mail.as_ref(), b".\r\n"].concat(), &[250]).await;
    }
}
