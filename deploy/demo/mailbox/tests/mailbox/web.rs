//! Pages, files and JSON.

use reqwest::{RequestBuilder, Response};
use rotunda_mailbox::Mailbox;
use serde_json::{Value, json};

use crate::client::{Client, mailbox};

const MAIL: &str = r#"From: =?utf-8?q?Museu_das_Mar=C3=A9s?= <tickets@museum.example>
Subject: =?utf-8?q?Ol=C3=A1?=
 <script>alert(1)</script>
Content-Type: multipart/mixed; boundary=mixed

--mixed
Content-Type: multipart/alternative; boundary=alternative

--alternative
Content-Type: text/plain; charset=utf-8

<script>alert(2)</script> https://museum.example/?a="b".
--alternative
Content-Type: multipart/related; boundary=related

--related
Content-Type: text/html; charset=utf-8

<!DOCTYPE html><script>alert(3)</script><img src="cid:qr-10"><img src='cid:qr-1'><img src="cid:none">acid:qr-1 b
--related
Content-Type: image/png
Content-ID: <qr-1>

one
--related
Content-Type: image/png
Content-ID: <qr-10>
Content-Transfer-Encoding: base64

dGVu
--related--
--alternative--
--mixed
Content-Type: image/svg+xml
Content-Disposition: attachment; filename*=utf-8''%3Cscript%3E%22%0D%0A%C3%A9.svg

<svg/>
--mixed--
"#;

async fn with_mail() -> Mailbox {
    let mailbox = mailbox().await;
    Client::greeted(&mailbox).await.send(MAIL.replace('\n', "\r\n")).await;
    mailbox
}

fn request(mailbox: &Mailbox, path: &str) -> RequestBuilder {
    rotunda_tls::https_client::install_crypto_provider();
    let client = reqwest::Client::builder().no_proxy().tls_certs_only([]).build();
    client.unwrap().get(format!("{}{path}", mailbox.url()))
}

async fn get(mailbox: &Mailbox, path: &str) -> Response {
    request(mailbox, path).send().await.unwrap()
}

async fn text(mailbox: &Mailbox, path: &str) -> String {
    let response = get(mailbox, path).await.error_for_status();
    response.unwrap().text().await.unwrap()
}

async fn json(mailbox: &Mailbox, path: &str) -> Value {
    serde_json::from_str(&text(mailbox, path).await).unwrap()
}

#[tokio::test]
async fn json_has_the_decoded_mail() {
    let mailbox = with_mail().await;
    let mail = json(&mailbox, "/api/mails/1").await;
    assert_eq!(mail["from"], "Museu das Marés <tickets@museum.example>");
    assert_eq!(mail["subject"], "Olá <script>alert(1)</script>");
    let subject = json!(["Subject", "=?utf-8?q?Ol=C3=A1?= <script>alert(1)</script>"]);
    assert_eq!(mail["headers"][1], subject);
    assert!(mail["text"].as_str().unwrap().contains("alert(2)"), "{mail}");
    assert!(mail["html"].as_str().unwrap().contains("cid:qr-10"), "{mail}");
    assert_eq!(mail["attachments"][2]["name"], "<script>\"\r\né.svg");
    assert_eq!(text(&mailbox, "/mails/1/raw").await, MAIL.replace('\n', "\r\n"));
}

#[tokio::test]
async fn the_list_is_filtered_by_recipient_and_id() {
    let mailbox = with_mail().await;
    let other = "MAIL FROM:<>\r\nRCPT TO:<Bo+museum@example.org>\r\nDATA\r\n.\r\n";
    Client::greeted(&mailbox)
        .await
        .expect(other, &[250, 250, 354, 250])
        .await;
    for (query, ids) in [
        ("", &[1, 2][..]),
        ("after=1", &[2]),
        ("to=ana@example.org", &[1]),
        ("to=bo+museum@example.org", &[2]),
        ("to=ana@example.org&after=1", &[]),
    ] {
        let list = json(&mailbox, &format!("/api/mails?{query}")).await;
        let found: Vec<_> = list["mails"]
            .as_array()
            .unwrap()
            .iter()
            .map(|mail| &mail["id"])
            .collect();
        assert_eq!(json!(found), json!(ids), "{query}");
    }
    assert_eq!(get(&mailbox, "/api/mails?too=ana").await.status(), 400);
}

#[tokio::test]
async fn the_pages_show_a_mail_as_text() {
    let mailbox = with_mail().await;
    for path in ["/", "/mails/1", "/mails/1/text", "/mails/1/source"] {
        let page = text(&mailbox, path).await;
        assert!(
            page.contains("Olá &lt;script&gt;") && !page.contains("<script>"),
            "{page}"
        );
    }
    let link = r#"<a href="https://museum.example/?a=&quot;b&quot;" target="_blank">"#;
    assert!(text(&mailbox, "/mails/1/text").await.contains(link));
}

#[tokio::test]
async fn the_html_of_a_mail_is_sandboxed_and_finds_its_images() {
    let mailbox = with_mail().await;
    let response = get(&mailbox, "/mails/1/html").await;
    let policy = response.headers()["content-security-policy"].to_str().unwrap();
    assert!(policy.starts_with("default-src 'none'") && policy.contains("; sandbox ") && !policy.contains("script"));
    assert_eq!(
        response.text().await.unwrap(),
        "<!DOCTYPE html><base target=\"_blank\"><script>alert(3)</script><img src=\"/mails/1/attachments/1\">\
         <img src='/mails/1/attachments/0'><img src=\"cid:none\">acid:qr-1 b"
    );
    let image = get(&mailbox, "/mails/1/attachments/1").await;
    assert_eq!(image.headers()["content-type"], "image/png");
    assert_eq!(image.text().await.unwrap(), "ten");
}

#[tokio::test]
async fn an_attachment_that_could_run_scripts_is_only_a_download() {
    let mailbox = with_mail().await;
    let response = get(&mailbox, "/mails/1/attachments/2").await;
    assert_eq!(response.headers()["content-type"], "application/octet-stream");
    assert_eq!(
        response.headers()["content-disposition"],
        "attachment; filename*=UTF-8''%3Cscript%3E%22%0D%0A%C3%A9.svg"
    );
}

#[tokio::test]
async fn a_mail_that_is_cut_off_anywhere_still_has_its_pages() {
    let mailbox = mailbox().await;
    let mut client = Client::greeted(&mailbox).await;
    let whole = MAIL.replace('\n', "\r\n");
    for length in (0..whole.len()).step_by(13) {
        client.send([&whole.as_bytes()[..length], b"\xff\r\n"].concat()).await;
        text(&mailbox, &format!("/mails/{}", mailbox.count())).await;
    }
    text(&mailbox, "/").await;
    for path in [
        "/mails/999",
        "/mails/1/html",
        "/mails/1/attachments/9",
        "/api/mails/999",
    ] {
        assert_eq!(get(&mailbox, path).await.status(), 404, "{path}");
    }
}

#[tokio::test]
async fn foreign_host_names_are_refused() {
    let mailbox = with_mail().await;
    for (host, status) in [
        ("127.0.0.1:8025", 200),
        ("[::1]:8025", 200),
        ("LocalHost", 200),
        ("mail.localhost.:8025", 200),
        ("foreign.example", 421),
        ("127.0.0.1.foreign.example:8025", 421),
        ("localhost.foreign.example", 421),
        ("foreign.notlocalhost", 421),
    ] {
        for path in ["/", "/api/mails/1", "/mails/1/raw"] {
            let response = request(&mailbox, path).header("host", host).send().await.unwrap();
            assert_eq!(response.status(), status, "{host}{path}");
        }
    }
}
