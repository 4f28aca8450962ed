//! Encryption, keys, erasure, and how much a stranger can store.

use std::time::Duration;

use rotunda_booking::answers::{AnswersCommand, AnswersQuery, FoundAnswers};
use rotunda_booking::ids::BookingId;
use rotunda_booking::orders::Contact;
use rotunda_booking::query::{Answer, Query};
use rotunda_contacts::key_file::add_key;
use rotunda_front::backend::Backend;
use rotunda_sales::answers::command;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{BUYER, COUNTER, Museums, VISITORS, column, line, named, ok};
use crate::test_router::{ADMIN, config};

#[tokio::test]
async fn no_row_has_a_name_and_the_audit_log_has_the_change() {
    let museums = Museums::new().await;
    let sale = museums.buy("orders", &["Quintanilha"]).await;
    let codes = museums.get(&sale).await["tickets"].take();
    ok(museums.answer(COUNTER, &sale, named(&["Ana Quintanilha"])).await);
    assert_eq!(museums.get(&sale).await["tickets"], codes);
    assert_eq!(museums.scan(&sale, 0).await["name"], "Ana Quintanilha");
    // Events, audit lines and stored replies are rows.
    let cluster = &museums.router.cluster;
    assert!(cluster.has_stored(b"set_answers") && !cluster.has_stored(b"Quintanilha"));
}

#[tokio::test]
async fn erasure_leaves_no_copy_and_late_commands_bring_nothing_back() {
    let museums = Museums::new().await;
    let (cluster, deadline) = (&museums.router.cluster, Instant::now() + Duration::from_secs(60));
    let sale = museums.hold("bookings", &[line("halls", 10, "adult", 1)]).await;
    ok(museums.answer(BUYER, &sale, named(&["Ana"])).await);
    let booking: BookingId = sale.rsplit('/').next().unwrap().parse().unwrap();
    let (venue, query) = (booking.venue, AnswersQuery::Booking(booking));
    let answered = cluster.query(&Query::Answers { venue, query }, None, deadline).await;
    let Answer::Answers(FoundAnswers::Booking(view)) = answered.unwrap().answer else {
        panic!("no answers")
    };
    let text = view.sealed.unwrap();
    assert!(cluster.has_stored(&text.sealed));
    ok(museums
        .send(BUYER, "DELETE", &format!("{sale}/answers"), Value::Null)
        .await);
    for late in [
        AnswersCommand::Replace {
            booking,
            revision: 0,
            sealed: Some(text.clone()),
        },
        AnswersCommand::Rekey {
            booking: booking.seq,
            sealed: Contact {
                key_number: 2,
                ..text.clone()
            },
        },
    ] {
        cluster.submit(&command(venue, late), deadline).await.unwrap();
        assert!(!cluster.has_stored(&text.sealed));
    }
}

#[tokio::test]
async fn rekeyed_names_outlive_the_old_key_and_others_do_not() {
    let museums = Museums::new().await;
    let mut last = String::new();
    for _ in 0..70 {
        last = museums.buy("bookings", &["Ana"]).await;
    }
    let keep_only_newest_key = || {
        let file = std::fs::read_to_string(&museums.key_file).unwrap();
        std::fs::write(&museums.key_file, format!("{}\n", file.lines().last().unwrap())).unwrap();
        museums.router.state.contacts.reload();
    };
    add_key(&museums.key_file, "2026-11-23").unwrap();
    museums.router.state.contacts.reload();
    let path = "/v1/admin/venues/palace/contacts/rekey";
    let first = ok(museums.send(ADMIN, "POST", path, Value::Null).await);
    let path = format!("{path}?cursor={}", first["next_cursor"].as_str().unwrap());
    let second = ok(museums.send(ADMIN, "POST", &path, Value::Null).await);
    assert_eq!(
        json!([first["moved"], second["moved"], second["next_cursor"]]),
        json!([64, 6, null])
    );
    keep_only_newest_key();
    assert_eq!(column(&museums.get(VISITORS).await["visitors"], "name"), ["Ana"; 64]);
    assert_eq!(museums.names(&last).await, "Ana");
    add_key(&museums.key_file, "2026-11-24").unwrap();
    keep_only_newest_key();
    assert_eq!(museums.names(&last).await, "-");
}

#[tokio::test]
async fn router_without_a_key_says_so_and_still_admits_and_erases() {
    let mut museums = Museums::new().await;
    let sold = museums.buy("bookings", &["Ana"]).await;
    let held = museums.hold("orders", &[line("halls", 10, "adult", 1)]).await;
    museums.router = museums.router.second_router(&config());
    for refused in [
        museums.answer(BUYER, &held, named(&["Bo"])).await,
        museums.router.get(&format!("{sold}/answers")).await,
        museums.send(COUNTER, "GET", VISITORS, Value::Null).await,
    ] {
        assert_eq!(refused.code(), "contacts_unavailable");
        assert!(refused.json()["detail"].as_str().unwrap().contains("contact_keys_file"));
    }
    let page = held.replace("/v1/orders", "/order/en") + "/pay";
    let form = "typed=1&answer.palace.gift-aid=true&name.palace.0=Bo".to_owned();
    let page = museums.router.request("POST", &page, &[], form).await;
    let html = String::from_utf8_lossy(&page.body);
    assert!(
        html.contains("cannot store names") && html.contains(r#"value="Bo""#),
        "{html}"
    );
    assert_eq!(
        museums.scan(&sold, 0).await,
        json!({ "unavailable": true, "answers": [] })
    );
    ok(museums
        .send(BUYER, "DELETE", &format!("{sold}/answers"), Value::Null)
        .await);
    assert_eq!(museums.names(&sold).await, "-");
}

#[tokio::test]
async fn buyer_stores_one_row_of_limited_size() {
    let museums = Museums::new().await;
    let cluster = &museums.router.cluster;
    let sale = museums.hold("bookings", &[line("halls", 10, "child", 50)]).await;
    let answer = |length| museums.answer(BUYER, &sale, named(&[&*"名".repeat(length); 50]));
    assert_eq!(answer(94).await.code(), "too_large");
    let (logged, stored) = cluster.measure(async { ok(answer(93).await) }).await;
    assert!(logged.max(stored) <= 16 * 1_024, "{logged} {stored}");
    let rows = cluster.row_count();
    for length in 1..20 {
        ok(answer(length).await);
    }
    assert_eq!(cluster.row_count(), rows + 1);
}
