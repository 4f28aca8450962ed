//! Tests of settings, and of calls that reach no broker. `chaos-tests/tests/relay` has the tests with real brokers.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use rotunda_brokers::{BrokerSetting, Message, Publisher, partition_of};
use serde_json::{Value, json};
use tokio::net::TcpListener;

const KINDS: [(&str, &str); 3] = [("rabbitmq", "exchange"), ("nats", "subject"), ("kafka", "topic")];

/// A valid setting with `changes`.
fn setting(kind: &str, changes: Value) -> BrokerSetting {
    let (_, destination) = KINDS.into_iter().find(|(name, _)| *name == kind).unwrap();
    let mut table = json!({ "name": "accounting", "kind": kind, "url": "broker.example", destination: "rotunda" });
    for (key, value) in changes.as_object().unwrap() {
        table[key] = value.clone();
    }
    serde_json::from_value(table).unwrap()
}

#[test]
fn addresses_are_accepted_as_providers_show_them() {
    for (kind, url) in [
        ("rabbitmq", "amqp://broker.example/"),
        ("rabbitmq", "amqps://a.example:5671/%2F, b.example"),
        ("rabbitmq", "amqp://[::1]:5672/museums"),
        ("nats", "nats://a.example:4222,nats://b.example:4222"),
        ("nats", " tls://broker.example "),
        ("kafka", "a.example:9092,b.example:9092,"),
        ("kafka", "SASL_SSL://broker.example:9092"),
    ] {
        assert_eq!(setting(kind, json!({ "url": url })).check(), Ok(()), "{url}");
    }
}

#[test]
fn a_mistake_is_reported_with_its_key_and_remedy() {
    #[rustfmt::skip]
    let mistakes = [
        ("nats", json!({ "name": "data warehouse" }), "name", "letters, digits"),
        ("nats", json!({ "url": "" }), "url", "nats://HOST:4222"),
        ("nats", json!({ "url": "amqp://broker.example" }), "url", "tls://HOST:4222"),
        ("nats", json!({ "url": "tls://a.example,nats://b.example" }), "url", "one scheme"),
        ("kafka", json!({ "url": "broker.example:99999" }), "url", "invalid port"),
        ("kafka", json!({ "url": "kafka://broker.example/rotunda" }), "url", "more than servers"),
        ("rabbitmq", json!({ "url": "amqp://a.example/x,b.example/y" }), "url", "virtual hosts"),
        ("rabbitmq", json!({ "exchange": null }), "exchange", "add exchange ="),
        ("rabbitmq", json!({ "topic": "rotunda" }), "topic", "has `exchange`"),
        ("nats", json!({ "subject": "rotunda.>" }), "subject", "without wildcards"),
        ("kafka", json!({ "topic": "museum events" }), "topic", "letters, digits"),
        ("kafka", json!({ "sasl": "SCRAM-SHA-512" }), "username", "need a user"),
        ("kafka", json!({ "username": "relay" }), "password_file", "missing"),
        ("nats", json!({ "token_file": "a", "credentials_file": "b" }), "token_file", "only one"),
        ("rabbitmq", json!({ "ca_file": "ca.pem" }), "ca_file", "amqps://"),
    ];
    for (kind, changes, key, remedy) in mistakes {
        let error = setting(kind, changes).check().unwrap_err();
        assert!(error.key == key && error.problem.contains(remedy), "{error}");
    }
}

#[test]
fn an_unknown_key_is_refused() {
    let table = json!({ "name": "a", "kind": "nats", "url": "broker.example", "subject": "a", "password": "x" });
    let error = serde_json::from_value::<BrokerSetting>(table).unwrap_err();
    assert!(error.to_string().contains("password_file"), "{error}");
}

#[test]
fn a_password_in_the_url_is_refused_and_not_shown() {
    let setting = setting("rabbitmq", json!({ "url": "amqp://relay:hunter2@broker.example" }));
    let shown = format!("{} {setting:?}", setting.check().unwrap_err());
    assert!(shown.contains("password_file") && !shown.contains("hunter2"), "{shown}");
}

#[test]
fn unusable_files_are_found_before_the_first_connection() {
    let folder = tempfile::tempdir().unwrap();
    let (missing, empty) = (folder.path().join("missing"), folder.path().join("empty"));
    std::fs::write(&empty, "\n").unwrap();
    #[rustfmt::skip]
    let mistakes = [
        (json!({ "username": "relay", "password_file": missing }), "password_file", "cannot read"),
        (json!({ "token_file": empty }), "token_file", "is empty"),
        (json!({ "url": "tls://broker.example", "ca_file": empty }), "ca_file", "has no certificate"),
    ];
    for (changes, key, problem) in mistakes {
        let error = Publisher::new(&setting("nats", changes)).err().unwrap();
        assert!(error.key == key && error.problem.contains(problem), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_hangs_up_is_an_error_and_is_not_tried_endlessly() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move { while listener.accept().await.is_ok() {} });
    let message = [Message {
        id: "museums:lisbon-tides:1".to_owned(),
        kind: "booking.held",
        body: "{}".into(),
    }];
    for (kind, _) in KINDS {
        let publisher = Publisher::new(&setting(kind, json!({ "url": url }))).unwrap();
        let error = publisher.publish("lisbon-tides", &message).await.unwrap_err();
        assert_eq!(error.confirmed, 0);
        let detail = error.detail;
        assert!(
            detail.starts_with("cannot connect") && !detail.contains("no answer"),
            "{kind}: {detail}"
        );
    }
}

/// The hashes are the examples in the tests of Kafka's Java client.
#[test]
fn partitions_are_those_of_the_java_client() {
    for (key, hash) in [
        ("21", -973_932_308_i32),
        ("foobar", -790_332_482),
        ("a-little-bit-long-string", -985_981_536),
        ("a-little-bit-longer-string", -1_486_304_829),
        ("lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8", -58_897_971),
        ("abc", 479_470_107),
    ] {
        let positive = usize::try_from(hash & i32::MAX).unwrap();
        for partitions in [1, 12, 1_000_003] {
            assert_eq!(partition_of(key.as_bytes(), partitions), positive % partitions, "{key}");
        }
    }
}
