//! The SMTP dialogue and its limits.

use std::time::Instant;

use lettre::{AsyncSmtpTransport, AsyncTransport as _, Message, Tokio1Executor};
use rotunda_mailbox::{LARGEST_MAIL, Mailbox, Settings};

use crate::client::{Client, ENVELOPE, mailbox};

#[tokio::test]
async fn a_mail_library_delivers_to_an_international_address() {
    let mailbox = mailbox().await;
    let message = Message::builder()
        .from("tickets@museum.example".parse().unwrap())
        .to("joão@example.org".parse().unwrap())
        .body(".\r\n..\r\nthe end".to_owned())
        .unwrap();
    let transport = AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous("127.0.0.1")
        .port(mailbox.smtp_address().port())
        .build::<Tokio1Executor>();
    let before = Instant::now();
    let (mails, sent) = tokio::join!(mailbox.wait_after(0), transport.send(message.clone()));
    sent.unwrap();
    assert_eq!(mails[0].sender, "tickets@museum.example");
    assert_eq!(mails[0].recipients, ["joão@example.org"]);
    assert_eq!(mails[0].raw, [message.formatted().as_slice(), b"\r\n"].concat());
    assert!((before..Instant::now()).contains(&mails[0].accepted));
}

#[tokio::test]
async fn pipelined_commands_are_answered_in_order() {
    let mailbox = mailbox().await;
    let mut client = Client::greeted(&mailbox).await;
    let commands = "mail from: <> BODY=8BITMIME smtputf8 SIZE=9\r\nRCPT TO:nobody\r\nrcpt to:<a@example.org>\r\n\
                    RCPT TO:<\"b> c\"@example.org>\r\nDATA\r\n";
    client.expect(commands, &[250, 501, 250, 250, 354]).await;
    let end_and_next = [b"\xff\r\n.\r\n", ENVELOPE.as_bytes()].concat();
    client.expect(end_and_next, &[250, 250, 250, 354]).await;
    // The server must not hold back a reply because half of a further command has arrived.
    client.expect(".\r\nNOOP\r\nQU", &[250, 250]).await;
    client.expect("IT\r\n", &[221]).await;
    assert_eq!(client.code().await, None);

    let mails = mailbox.after(0);
    assert_eq!((mails[0].sender.as_str(), &mails[0].raw[..]), ("", &b"\xff\r\n"[..]));
    assert_eq!(mails[0].recipients, ["a@example.org", "\"b> c\"@example.org"]);
    assert_eq!((mails[1].recipients.len(), mails[1].raw.len()), (1, 0));
}

#[tokio::test]
async fn only_a_dot_between_two_crlf_ends_a_mail() {
    let mailbox = mailbox().await;
    let mut client = Client::greeted(&mailbox).await;
    let mut mails = vec!["a\n.\nb\n.\r\nc\r.\r\n".to_owned()];
    // The server reads long lines in pieces of 2,048 bytes, which may end before a dot or between CR and LF.
    mails.extend((2044..2051).map(|length| format!("{}.\r\n", "x".repeat(length))));
    for mail in &mails {
        client.send(mail).await;
    }
    let received: Vec<_> = mailbox.after(0).iter().map(|mail| mail.raw.clone()).collect();
    assert_eq!(received, mails.iter().map(String::as_bytes).collect::<Vec<_>>());
}

#[tokio::test]
async fn wrong_commands_are_refused_and_the_connection_stays_usable() {
    let mailbox = mailbox().await;
    let mut client = Client::connect(&mailbox).await;
    assert_eq!(client.code().await, Some(220));
    let long = format!("NOOP {}", "x".repeat(5000));
    for (command, code) in [
        ("MAIL FROM:<a@example.org>", 503),
        ("EHLO", 501),
        ("HELO localhost", 250),
        ("RCPT TO:<a@example.org>", 503),
        ("STARTTLS", 502),
        ("AUTH PLAIN", 502),
        ("", 500),
        (&long, 500),
        ("MAIL FROMé<a@example.org>", 501),
        ("MAIL FROM:<a\rb@example.org>", 501),
        ("MAIL FROM:<a@example.org> SIZE=many", 501),
        ("MAIL FROM:<a@example.org> RET=FULL", 555),
        ("MAIL FROM:<a@example.org>", 250),
        ("MAIL FROM:<a@example.org>", 503),
        ("RCPT TO:<>", 501),
        ("DATA", 503),
        ("RCPT TO:<forgotten@example.org>", 250),
        ("RSET", 250),
        ("DATA", 503),
    ] {
        client.expect(format!("{command}\r\n"), &[code]).await;
    }
    client.send("a\r\n").await;
    assert_eq!(mailbox.after(0)[0].recipients, ["ana@example.org"]);
}

#[tokio::test]
async fn a_mail_beyond_the_size_limit_is_refused() {
    let mailbox = mailbox().await;
    let mut client = Client::greeted(&mailbox).await;
    let announcement = format!("MAIL FROM:<a@example.org> SIZE={}\r\n", LARGEST_MAIL + 1);
    client.expect(announcement, &[552]).await;
    let largest = format!("{}\r\n", "x".repeat(LARGEST_MAIL - 2));
    client.expect(ENVELOPE, &[250, 250, 354]).await;
    client.expect(format!("x{largest}.\r\n"), &[552]).await;
    assert_eq!(mailbox.count(), 0);
    client.send(largest).await;
}

#[tokio::test]
async fn recipients_and_connections_are_limited() {
    let mailbox = mailbox().await;
    let mut client = Client::greeted(&mailbox).await;
    client.expect("MAIL FROM:<>\r\n", &[250]).await;
    let recipient = "RCPT TO:<a@example.org>\r\n";
    client.expect(recipient.repeat(100), &[250; 100]).await;
    client.expect(recipient, &[452]).await;

    let mut clients = vec![client];
    while clients.len() < 256 {
        clients.push(Client::greeted(&mailbox).await);
    }
    assert_eq!(Client::connect(&mailbox).await.code().await, Some(421));
    clients[0].expect("QUIT\r\n", &[221]).await;
    assert_eq!(clients[0].code().await, None);
    Client::greeted(&mailbox).await;
}

#[tokio::test]
async fn commands_inside_an_http_request_store_nothing() {
    let mailbox = mailbox().await;
    let mut client = Client::connect(&mailbox).await;
    let request = format!("POST / HTTP/1.1\r\n\r\nEHLO localhost\r\n{ENVELOPE}a\r\n.\r\n");
    client.expect(request, &[220, 421]).await;
    assert_eq!(client.code().await, None);
    assert_eq!(mailbox.count(), 0);
}

#[tokio::test]
async fn an_address_other_than_loopback_is_refused() {
    let settings = Settings {
        smtp: "192.0.2.1:0".parse().unwrap(),
        ..Settings::default()
    };
    let error = Mailbox::start(settings).await.err().unwrap();
    assert!(error.to_string().contains("not a loopback address"), "{error}");
}
