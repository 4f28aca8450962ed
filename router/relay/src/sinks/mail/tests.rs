//! Tests of SMTP and OAuth against servers in this process. `chaos-tests/tests/relay` tests whole relays.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod servers;

use std::time::Duration;

use futures::future::join_all;
use lettre::Message;
use rotunda_booking::relay::MAX_DETAIL;
use rotunda_outbox::{Delivery, Failure, FailureKind};
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use self::servers::{SECRET, Servers};
use super::smtp::Smtp;
use crate::config::MailSetting;

const ACCEPTED: Result<Delivery, Failure> = Ok(Delivery::Delivered(250));

fn setting(mut changes: Value, defaults: &Value) -> MailSetting {
    for (key, value) in defaults.as_object().unwrap() {
        changes.as_object_mut().unwrap().entry(key).or_insert(value.clone());
    }
    serde_json::from_value(changes).unwrap()
}

fn smtp(servers: &Servers, changes: Value) -> Smtp {
    Smtp::new(&setting(changes, &servers.settings()), CancellationToken::new()).unwrap()
}

async fn send(smtp: &Smtp) -> Result<Delivery, Failure> {
    let builder = Message::builder().from("tickets@museum.example".parse().unwrap());
    let message = builder.to("ida@visitors.example".parse().unwrap()).body(String::new());
    smtp.send(&message.unwrap()).await
}

/// The text of a failure that stops all mail and uses up no retries.
async fn outage(smtp: &Smtp) -> String {
    let Failure { kind, detail, .. } = send(smtp).await.unwrap_err();
    assert_eq!(kind, FailureKind::Outage, "{detail}");
    assert!(detail.len() <= MAX_DETAIL, "{detail}");
    assert!(!detail.contains(SECRET) && !detail.contains("token-"), "{detail}");
    detail
}

/// Moves the clock. It runs otherwise, because a paused one would jump to a deadline while a socket is waited for.
async fn skip(seconds: u64) {
    tokio::time::pause();
    tokio::time::advance(Duration::from_secs(seconds)).await;
    tokio::time::resume();
}

#[tokio::test]
async fn logins_share_a_token_until_shortly_before_it_expires() {
    let servers = Servers::start("XOAUTH2").await;
    let smtp = smtp(&servers, json!({}));
    assert_eq!(join_all([(); 5].map(|()| send(&smtp))).await, [ACCEPTED; 5]);
    skip(3_000).await;
    assert_eq!(send(&smtp).await, ACCEPTED);
    assert_eq!(servers.state().tokens, 1);
    skip(400).await;
    assert_eq!(send(&smtp).await, ACCEPTED);
    assert_eq!((servers.state().tokens, servers.mails()), (2, 7));
}

#[tokio::test]
async fn old_token_serves_while_the_token_server_fails() {
    let servers = Servers::start("XOAUTH2").await;
    let smtp = smtp(&servers, json!({}));
    assert_eq!(send(&smtp).await, ACCEPTED);
    servers.state().response = Some((503, "Busy".to_owned()));
    skip(3_400).await;
    assert_eq!(send(&smtp).await, ACCEPTED);
    skip(300).await;
    assert!(outage(&smtp).await.contains("responded 503"));
    servers.state().response = None;
    skip(3).await;
    assert_eq!(send(&smtp).await, ACCEPTED);
}

#[tokio::test]
async fn refused_token_is_replaced() {
    for challenges in [false, true] {
        let servers = Servers::start("PLAIN XOAUTH2").await;
        let smtp = smtp(&servers, json!({}));
        assert_eq!(send(&smtp).await, ACCEPTED);
        servers.state().challenges = challenges;
        // The mail server takes only the newest token.
        servers.state().tokens += 1;
        let detail = outage(&smtp).await;
        assert!(
            detail.contains("may send as mail.username") && detail.contains("535 5.7.3"),
            "{detail}"
        );
        assert_eq!(send(&smtp).await, ACCEPTED);
    }
}

#[tokio::test]
async fn wrong_secret_is_explained_and_a_new_one_needs_no_restart() {
    let servers = Servers::start("XOAUTH2").await;
    std::fs::write(servers.secret_file(), "expired\n").unwrap();
    let smtp = smtp(&servers, json!({}));
    for detail in join_all([(); 4].map(|()| outage(&smtp))).await {
        assert!(
            detail.contains("401 invalid_client AADSTS7000215") && detail.contains("client_secret_file"),
            "{detail}"
        );
    }
    assert_eq!(servers.state().requests, 1);
    std::fs::write(servers.secret_file(), SECRET).unwrap();
    skip(3).await;
    assert_eq!(send(&smtp).await, ACCEPTED);
}

#[tokio::test]
async fn response_without_a_usable_token_is_explained() {
    let servers = Servers::start("XOAUTH2").await;
    let large = json!({ "access_token": "a".repeat(4 << 20) });
    for (status, body, remedy) in [
        (
            400,
            json!({ "error": "invalid_scope", "error_description": SECRET }),
            "mail.oauth.scope",
        ),
        (400, json!({ "error": "unauthorized_client" }), "the tenant"),
        (400, json!({ "error": SECRET }), "token_url"),
        (200, json!("<html>"), "token_url"),
        (200, json!({ "access_token": "a\r\nb" }), "token_url"),
        (200, large, "token_url"),
        (307, json!({ "access_token": "a" }), "responded 307"),
    ] {
        servers.state().response = Some((status, body.to_string()));
        let detail = outage(&smtp(&servers, json!({}))).await;
        assert!(detail.contains(remedy), "{detail}");
    }
}

#[tokio::test]
async fn login_that_the_server_does_not_take_is_explained() {
    for (offered, by_password, remedy) in [
        ("XOAUTH2", true, "replace password_file by [mail.oauth]"),
        ("PLAIN XOAUTH2", true, "if passwords are switched off"),
        ("PLAIN", false, "replace [mail.oauth] by password_file"),
        ("GSSAPI", false, "none of the logins"),
    ] {
        let servers = Servers::start(offered).await;
        let changes = match by_password {
            true => json!({ "oauth": null, "password_file": servers.secret_file() }),
            false => json!({}),
        };
        let detail = outage(&smtp(&servers, changes)).await;
        assert!(detail.contains(remedy), "{detail}");
    }
}

#[tokio::test]
async fn wrong_settings_are_named() {
    let servers = Servers::start("").await;
    let oauth = |key: &str, value: &str| {
        let mut oauth = servers.settings()["oauth"].take();
        oauth[key] = value.into();
        json!({ "oauth": oauth })
    };
    // The check opens no connection.
    for (changes, problem) in [
        (
            oauth("token_url", "http://login.example/token"),
            "mail.oauth.token_url: ",
        ),
        (
            oauth("token_url", "https://a:b@login.example/token"),
            "mail.oauth.token_url: ",
        ),
        (oauth("client_id", " "), "mail.oauth.client_id: "),
        (
            oauth("client_secret_file", "nowhere"),
            "mail.oauth.client_secret_file: ",
        ),
        (json!({ "username": null }), "mail.oauth: set username"),
        (json!({ "password_file": "a" }), "mail.password_file: remove it"),
        (json!({ "server": "smtp://mail.example" }), "mail.plain: "),
        (json!({ "accept_timeout": "10" }), "mail.accept_timeout: "),
        (json!({ "stop_timeout": "2h" }), "mail.stop_timeout: "),
    ] {
        let errors = super::check(&setting(changes, &servers.settings()));
        assert!(
            errors.len() == 1 && errors[0].to_string().starts_with(problem),
            "{errors:?}"
        );
    }
}

#[test]
fn exchange_online_gets_three_connections_by_default() {
    let connections = |changes| setting(changes, &json!({ "server": "smtp://SMTP.office365.com:587" })).connections();
    assert_eq!(connections(json!({})), 3);
    assert_eq!(connections(json!({ "connections": 1 })), 1);
    assert_eq!(connections(json!({ "server": "smtp://mail.example" })), 8);
}

#[tokio::test]
async fn server_has_ten_minutes_to_accept_a_mail() {
    for (seconds, is_accepted) in [(35, true), (540, true), (601, false)] {
        let servers = Servers::start("XOAUTH2").await;
        let (smtp, slowness) = (smtp(&servers, json!({})), servers.withhold_replies().await);
        let sending = tokio::spawn(async move { send(&smtp).await });
        servers.until_mails(1).await;
        skip(seconds).await;
        // The relay sees the new time before it sees the reply.
        tokio::time::sleep(Duration::from_millis(5)).await;
        drop(slowness);
        assert_eq!(sending.await.unwrap() == ACCEPTED, is_accepted, "{seconds}");
    }
}

#[tokio::test]
async fn stopping_relay_finishes_its_mail_and_begins_no_other() {
    let (servers, stop) = (Servers::start("XOAUTH2").await, CancellationToken::new());
    let setting = setting(json!({ "connections": 1 }), &servers.settings());
    let (smtp, slowness) = (
        Smtp::new(&setting, stop.clone()).unwrap(),
        servers.withhold_replies().await,
    );
    let sending = tokio::spawn(async move { tokio::join!(send(&smtp), send(&smtp)) });
    servers.until_mails(1).await;
    stop.cancel();
    drop(slowness);
    assert_eq!(sending.await.unwrap(), (ACCEPTED, Ok(Delivery::Left)));
    assert_eq!(servers.mails(), 1);
}
