//! Tests of the log: the format of its lines, valid and invalid filters, and changing levels at run time.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::io;
use std::sync::Arc;

use parking_lot::Mutex;
use rotunda_grpc::trace_context::TraceContext;
use tracing_subscriber::fmt::MakeWriter;
use tracing_subscriber::layer::SubscriberExt as _;

use super::*;

#[derive(Clone, Default)]
struct Buffer(Arc<Mutex<Vec<u8>>>);

impl io::Write for Buffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().extend_from_slice(bytes);
        Ok(bytes.len())
    }
    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl<'a> MakeWriter<'a> for Buffer {
    type Writer = Self;
    fn make_writer(&'a self) -> Self {
        self.clone()
    }
}

impl Buffer {
    fn lines(&self) -> Vec<serde_json::Value> {
        let text = String::from_utf8(self.0.lock().clone()).unwrap();
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }
}

#[test]
fn short_names_stand_for_our_own_parts() {
    assert_eq!(expand_name("node=debug"), "rotunda_node=debug,rotunda_raft::=debug");
    assert_eq!(expand_name("rotunda_node=debug"), expand_name("node=debug"));
    assert_eq!(expand_name("protocol=warn"), "rotunda_protocol=warn,rotunda_grpc=warn");
    assert_eq!(expand_name("raft=warn"), "openraft=warn");
    assert_eq!(
        expand_name("node::shards=trace"),
        "rotunda_node::shards=trace,rotunda_raft::shards=trace"
    );
    assert_eq!(expand_name("nodes=debug"), "nodes=debug");
    assert_eq!(expand_name("info"), "info");
    for name in ["router=off", "rotunda_router=off"] {
        let crates = "rotunda_router=off,rotunda_front=off,rotunda_sales=off,rotunda_office=off";
        assert_eq!(expand_name(name), crates);
    }
    assert_eq!(expand_name("brokers=off"), "async_nats=off,lapin=off,rskafka=off");
}

#[test]
fn an_invalid_filter_is_refused_with_an_example() {
    for wrong in ["node=loud", "=", "info,router=7x"] {
        let error = check(wrong).unwrap_err().to_string();
        assert!(error.contains(wrong) && error.contains("node=debug"), "{error}");
    }
    let long = "a=debug,".repeat(MAX_FILTER_BYTES);
    assert!(matches!(check(&long), Err(LogError::TooLong { .. })));
}

#[test]
fn a_json_line_names_the_trace_of_its_request() {
    let buffer = Buffer::default();
    let lines = json::Lines::to(buffer.clone());
    let subscriber = Registry::default().with(lines);
    let context = TraceContext {
        trace: 0x4bf9_2f35_77b3_4da6_a3ce_929d_0e0e_4736,
        span: 0xf0,
        sampled: true,
    };
    tracing::subscriber::with_default(subscriber, || {
        tracing::info!(shard = 3, quoted = "a \"b\"", "outside\nof any");
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        runtime.block_on(crate::current::scope(context, async {
            tracing::warn!("within");
            tracing::warn!(trace_id = "another", "of another");
        }));
    });
    let lines = buffer.lines();
    assert_eq!(lines.len(), 3);
    assert_eq!(lines[0]["level"], "INFO");
    assert_eq!(lines[0]["shard"], 3);
    assert_eq!(lines[0]["quoted"], "a \"b\"");
    assert_eq!(lines[0]["message"], "outside\nof any");
    assert!(lines[0].get("trace_id").is_none());
    assert_eq!(lines[1]["trace_id"], "4bf92f3577b34da6a3ce929d0e0e4736");
    assert_eq!(lines[1]["span_id"], "00000000000000f0");
    assert_eq!(lines[2]["trace_id"], "another");
}

#[test]
fn a_json_line_begins_with_its_time_and_keeps_lists() {
    let buffer = Buffer::default();
    let subscriber = Registry::default().with(json::Lines::to(buffer.clone()));
    tracing::subscriber::with_default(subscriber, || {
        let (from, none) = (Some("127.0.0.1:7"), None::<u32>);
        tracing::warn!(nodes = ?["a", "b"], target = ?[1, 2], ?from, ?none, "Some(words)");
    });
    let text = String::from_utf8(buffer.0.lock().clone()).unwrap();
    assert!(text.starts_with("{\"timestamp\":\"2"), "{text}");
    let line = &buffer.lines()[0];
    assert_eq!(line["nodes"], serde_json::json!(["a", "b"]));
    assert_eq!(line["event_target"], serde_json::json!([1, 2]));
    assert_eq!(line["target"], "rotunda_telemetry::logs::tests");
    assert_eq!(line["from"], "127.0.0.1:7");
    assert_eq!(line["none"], serde_json::Value::Null);
    assert_eq!(line["message"], "Some(words)");
}

// A single test for everything global, because a process has only one log.
#[test]
fn levels_change_at_run_time_and_go_back_to_the_settings() {
    assert!(matches!(set("debug"), Err(LogError::NotStarted)));
    start("warn", Format::Json).unwrap();
    assert!(!tracing::enabled!(target: "rotunda_node", tracing::Level::DEBUG));
    let levels = set("warn,node=debug").unwrap();
    assert_eq!(levels.filter, "warn,node=debug");
    assert_eq!(levels.configured, "warn");
    assert!(tracing::enabled!(target: "rotunda_node", tracing::Level::DEBUG));
    assert!(tracing::enabled!(target: "rotunda_raft::group", tracing::Level::DEBUG));
    assert!(!tracing::enabled!(target: "rotunda_raft_storage::store", tracing::Level::DEBUG));
    assert!(!tracing::enabled!(target: "rotunda_router", tracing::Level::DEBUG));
    assert!(set("node=loud").is_err());
    assert_eq!(show().unwrap(), levels);
    assert_eq!(reset("info").unwrap().configured, "info");
    assert!(!tracing::enabled!(target: "rotunda_node", tracing::Level::DEBUG));
    assert!(matches!(start("info", Format::Text), Err(LogError::Started(_))));
}
