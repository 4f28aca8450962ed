//! Which mails the mailbox keeps, in memory and in its folder.

use rotunda_mailbox::{Mailbox, Settings};

use crate::client::{Client, ENVELOPE};

fn ids(mailbox: &Mailbox, after: u64) -> Vec<u64> {
    mailbox.after(after).iter().map(|mail| mail.id).collect()
}

#[tokio::test]
async fn the_oldest_mails_are_deleted_at_either_limit() {
    let settings = Settings {
        kept_mails: 3,
        kept_bytes: 100,
        ..Settings::default()
    };
    let mailbox = Mailbox::start(settings).await.unwrap();
    let mut client = Client::greeted(&mailbox).await;
    for _ in 0..5 {
        client.send("12345678\r\n").await;
    }
    assert_eq!((ids(&mailbox, 0), ids(&mailbox, 4)), (vec![3, 4, 5], vec![5]));
    client.send("12345678\r\n".repeat(9)).await;
    assert_eq!(ids(&mailbox, 0), [5, 6]);
    client.send("12345678\r\n".repeat(11)).await;
    assert_eq!((ids(&mailbox, 0), mailbox.count()), (vec![7], 7));
}

#[tokio::test]
async fn a_mailbox_with_a_folder_keeps_its_mail_over_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let mut settings = Settings {
        kept_mails: 2,
        folder: Some(folder.path().to_owned()),
        ..Settings::default()
    };
    let first = Mailbox::start(settings.clone()).await.unwrap();
    let mut client = Client::greeted(&first).await;
    for mail in ["one\r\n", "two\r\n", "three\r\n"] {
        client.send(mail).await;
    }
    settings.smtp = first.smtp_address();
    first.stop().await;
    assert_eq!(client.code().await, None);
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 4);
    // As if the process had been killed while it stored a mail.
    std::fs::write(folder.path().join("4.json"), "{\"sen").unwrap();

    let second = Mailbox::start(settings).await.unwrap();
    Client::greeted(&second).await.send("four\r\n").await;
    let mails = second.after(0);
    let kept: Vec<_> = mails.iter().map(|mail| (mail.id, &mail.raw[..])).collect();
    assert_eq!(kept, [(3, &b"three\r\n"[..]), (4, b"four\r\n")]);
    assert_eq!(mails[0].recipients, ["ana@example.org"]);
}

#[tokio::test]
async fn a_mail_that_cannot_be_stored_is_refused_temporarily() {
    let folder = tempfile::tempdir().unwrap();
    let settings = Settings {
        folder: Some(folder.path().to_owned()),
        ..Settings::default()
    };
    let mailbox = Mailbox::start(settings).await.unwrap();
    folder.close().unwrap();
    let mut client = Client::greeted(&mailbox).await;
    client.expect(ENVELOPE, &[250, 250, 354]).await;
    client.expect("a\r\n.\r\n", &[451]).await;
    assert_eq!(mailbox.count(), 0);
}
