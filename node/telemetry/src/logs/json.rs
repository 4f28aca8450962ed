//! Log lines as JSON, one object on each line. Its fields are `timestamp`, `level`, `message`, `target`, the process
//! that logs (for example `"node":3`), and the fields of the event. Lines that belong to a request also have
//! `trace_id`, and `span_id` if the trace is sampled.

use std::fmt::{self, Write as _};
use std::io::Write as _;
use std::sync::OnceLock;
use std::time::SystemTime;

use serde_json::{Map, Value};
use tracing::field::{Field, Visit};
use tracing::{Event, Subscriber};
use tracing_subscriber::Layer;
use tracing_subscriber::fmt::MakeWriter;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime as _, SystemTime as Timestamp};
use tracing_subscriber::layer::Context;

use crate::current;

/// Kind and name of this process, such as `node` and 3.
static PROCESS: OnceLock<(&str, Value)> = OnceLock::new();

/// Adds the kind and name of this process to every JSON line. If an event is about another process of the same kind,
/// that one appears as `peer`.
pub fn set_process_name(kind: &'static str, name: impl Into<Value>) {
    // The first call wins; the name of a process does not change.
    let _ = PROCESS.set((kind, name.into()));
}

/// Writes one line for each event.
pub(super) struct Lines<W> {
    writer: W,
}

impl<W> Lines<W> {
    /// Writes to the destination that `writer` provides.
    pub(super) fn to(writer: W) -> Self {
        Self { writer }
    }
}

impl<S, W> Layer<S> for Lines<W>
where
    S: Subscriber,
    W: for<'a> MakeWriter<'a> + 'static,
{
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let mut line = line(event);
        line.push('\n');
        // A single write, so that lines of several threads do not mix. There is nobody to report an error to.
        let _ = self.writer.make_writer_for(event.metadata()).write_all(line.as_bytes());
    }
}

fn line(event: &Event<'_>) -> String {
    let metadata = event.metadata();
    let mut fields = Fields::default();
    event.record(&mut fields);
    let mut fields = fields.0;
    let mut line = Line::begin(&metadata.level().to_string());
    if let Some(message) = fields.remove("message") {
        line.put("message", &message);
    }
    line.put("target", &metadata.target().into());
    if let Some((kind, name)) = PROCESS.get() {
        line.put(kind, name);
        // The event is about another process of the same kind.
        if let Some(other) = fields.remove(*kind).filter(|other| other != name) {
            fields.entry("peer").or_insert(other);
        }
    }
    // A trace id in the event itself takes precedence.
    if let Some(context) = current::get() {
        if !fields.contains_key("trace_id") {
            line.put("trace_id", &format!("{:032x}", context.trace).into());
        }
        if context.span != 0 && !fields.contains_key("span_id") {
            line.put("span_id", &format!("{:016x}", context.span).into());
        }
    }
    for (name, value) in &fields {
        match RESERVED_FIELDS.contains(&&**name) {
            true => line.put(&format!("event_{name}"), value),
            false => line.put(name, value),
        }
    }
    line.end()
}

/// Names that every line uses. Event fields with these names get the prefix `event_`.
const RESERVED_FIELDS: [&str; 3] = ["timestamp", "level", "target"];

/// Formats a line without an event, for use before the log is started.
pub(super) fn line_without_event(level: &str, message: &str) -> String {
    let mut line = Line::begin(level);
    line.put("message", &message.into());
    line.end()
}

/// A JSON object that keeps the order of its fields, so that the timestamp comes first for readers.
struct Line(String);

impl Line {
    fn begin(level: &str) -> Self {
        let mut line = Self(String::from("{"));
        line.put("timestamp", &now().into());
        line.put("level", &level.into());
        line
    }

    fn put(&mut self, name: &str, value: &Value) {
        let comma = if self.0.len() > 1 { "," } else { "" };
        let _ = write!(self.0, "{comma}{}:{value}", Value::from(name));
    }

    fn end(self) -> String {
        self.0 + "}"
    }
}

fn now() -> String {
    let mut text = String::new();
    match Timestamp.format_time(&mut Writer::new(&mut text)) {
        Ok(()) => text,
        // This should never happen; fall back to a value that sorts by time.
        Err(_) => format!("{:?}", SystemTime::now()),
    }
}

/// Converts the `Debug` output of lists and optional values to JSON.
fn debug_to_json(text: String) -> Value {
    if text == "None" {
        return Value::Null;
    }
    let inner = text.strip_prefix("Some(").and_then(|rest| rest.strip_suffix(')'));
    let text = inner.map_or_else(|| text.clone(), str::to_owned);
    match serde_json::from_str(&text) {
        Ok(list @ (Value::Array(_) | Value::String(_))) => list,
        _ => Value::String(text),
    }
}

#[derive(Default)]
struct Fields(Map<String, Value>);

impl Fields {
    fn put(&mut self, field: &Field, value: impl Into<Value>) {
        // Skip the fields of events from the `log` crate, such as `log.target`: the metadata contains them.
        if !field.name().starts_with("log.") {
            self.0.insert(field.name().to_owned(), value.into());
        }
    }
}

impl Visit for Fields {
    fn record_f64(&mut self, field: &Field, value: f64) {
        self.put(field, value);
    }
    fn record_i64(&mut self, field: &Field, value: i64) {
        self.put(field, value);
    }
    fn record_u64(&mut self, field: &Field, value: u64) {
        self.put(field, value);
    }
    fn record_bool(&mut self, field: &Field, value: bool) {
        self.put(field, value);
    }
    fn record_str(&mut self, field: &Field, value: &str) {
        self.put(field, value);
    }
    fn record_error(&mut self, field: &Field, value: &(dyn std::error::Error + 'static)) {
        self.put(field, value.to_string());
    }
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        let text = format!("{value:?}");
        match field.name() {
            "message" => self.put(field, text),
            _ => self.put(field, debug_to_json(text)),
        }
    }
}
