//! Spans, exported over OTLP (gRPC) if an endpoint is configured. Without one, this module does nothing: starting a
//! span checks a static variable and returns `None`.
//!
//! Whether a trace is sampled is decided once, at its root: by the caller's `traceparent`, or else by the trace id and
//! the configured ratio, as `TraceIdRatioBased` in the OpenTelemetry specification, so that all routers decide alike.
//! Finished spans go into a bounded queue, from which a thread exports them. Spans that cannot be exported are lost and
//! counted. Spans that do not fit into the queue are lost, too, but not counted.

mod sender;

use std::borrow::Cow;
use std::sync::OnceLock;
use std::time::{Duration, SystemTime};

use opentelemetry::trace::{SpanContext, SpanId, SpanKind as OtlpKind, Status, TraceFlags, TraceId, TraceState};
use opentelemetry::{InstrumentationScope, KeyValue, Value};
use opentelemetry_sdk::trace::{SpanData, SpanEvents, SpanLinks, SpanProcessor as _};
use rotunda_grpc::trace_context::TraceContext;

pub use self::sender::OnExported;
use self::sender::Sender;

/// Where to send traces, and how many.
#[derive(Clone, Debug, PartialEq)]
pub struct Settings {
    /// The collector's gRPC address, such as `http://127.0.0.1:4317`.
    pub endpoint: String,
    /// The share of new traces to sample, from 0 to 1.
    pub ratio: f64,
    /// Name of the service, such as `rotunda-router`.
    pub service: &'static str,
    /// Name of this instance of the service.
    pub instance: String,
    /// Version of the program.
    pub version: &'static str,
}

/// Why traces cannot be exported.
#[derive(Debug, thiserror::Error)]
pub enum TraceError {
    /// The collector's address is invalid.
    #[error("`{endpoint}` is not a collector's address ({cause}); write http://HOST:PORT, usually with port 4317")]
    Endpoint {
        /// The given address.
        endpoint: String,
        /// What is wrong with it.
        cause: String,
    },
    /// The sampling ratio is invalid.
    #[error("{0} is not a sampling ratio; write a number from 0 to 1")]
    Ratio(f64),
    /// [`start`] was called twice.
    #[error("traces were started twice")]
    Started,
}

struct Tracer {
    sender: Sender,
    scope: InstrumentationScope,
    /// A trace is sampled if the lower 64 bits of its id, shifted right by one, are below this threshold.
    sample_threshold: u64,
}

static TRACER: OnceLock<Tracer> = OnceLock::new();

/// Checks the settings without starting anything.
///
/// # Errors
/// If the address or the ratio is invalid.
pub fn check(endpoint: &str, ratio: f64) -> Result<(), TraceError> {
    if !(0.0..=1.0).contains(&ratio) {
        return Err(TraceError::Ratio(ratio));
    }
    let wrong = |cause: &str| TraceError::Endpoint {
        endpoint: endpoint.to_owned(),
        cause: cause.to_owned(),
    };
    let host = endpoint
        .strip_prefix("http://")
        .ok_or_else(|| wrong("it does not begin with http://"))?;
    if host.is_empty() || host.starts_with('/') {
        return Err(wrong("it contains no host"));
    }
    Ok(())
}

/// Starts exporting spans. `on_exported` is called with the number of exported or lost spans. Must be called within a
/// tokio runtime.
///
/// # Errors
/// If the settings are invalid. An endpoint that does not answer is not an error: it may become available later.
pub fn start(settings: &Settings, on_exported: OnExported) -> Result<(), TraceError> {
    check(&settings.endpoint, settings.ratio)?;
    let tracer = Tracer {
        sender: Sender::start(settings, on_exported)?,
        scope: InstrumentationScope::builder("rotunda")
            .with_version(settings.version)
            .build(),
        sample_threshold: threshold(settings.ratio),
    };
    TRACER.set(tracer).map_err(|_| TraceError::Started)
}

/// Exports the remaining spans, which takes a few seconds at most. Blocks.
pub fn stop() {
    if let Some(tracer) = TRACER.get() {
        tracer.sender.stop();
    }
}

/// Whether an endpoint is configured.
#[must_use]
pub fn is_enabled() -> bool {
    TRACER.get().is_some()
}

/// Whether to sample a new trace with this id.
#[must_use]
pub fn is_sampled(trace: u128) -> bool {
    TRACER
        .get()
        .is_some_and(|tracer| is_below(trace, tracer.sample_threshold))
}

fn threshold(ratio: f64) -> u64 {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        clippy::cast_precision_loss,
        reason = "from 0 to 2^63; the last bits of a ratio do not matter"
    )]
    let sample_threshold = (ratio * (1_u64 << 63) as f64) as u64;
    sample_threshold
}

fn is_below(trace: u128, sample_threshold: u64) -> bool {
    #[expect(clippy::cast_possible_truncation, reason = "only the lower half is used")]
    let lower = trace as u64;
    lower >> 1 < sample_threshold
}

/// The role of a span in a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Handles a call.
    Server,
    /// Makes a call and waits for its reply.
    Client,
    /// Neither handles nor makes a call.
    Internal,
}

/// A timed operation that is part of a trace. It ends when it is dropped, or at the time given to [`Span::end_at`].
#[derive(Debug)]
pub struct Span {
    context: TraceContext,
    parent: u64,
    kind: Kind,
    name: Cow<'static, str>,
    started: SystemTime,
    ended: Option<SystemTime>,
    attributes: Vec<KeyValue>,
    failure: Option<Cow<'static, str>>,
}

impl Span {
    /// Starts a child span of `parent`, which may belong to another process; span id 0 means that there is no parent.
    /// Returns `None` if the trace is not sampled, or if no endpoint is configured.
    #[must_use]
    pub fn begin(kind: Kind, name: impl Into<Cow<'static, str>>, parent: TraceContext) -> Option<Self> {
        (parent.sampled && is_enabled()).then(|| Self {
            context: TraceContext {
                span: sender::new_span_id(),
                ..parent
            },
            parent: parent.span,
            kind,
            name: name.into(),
            started: SystemTime::now(),
            ended: None,
            attributes: Vec::new(),
            failure: None,
        })
    }

    /// Starts a child span of the current task's span.
    #[must_use]
    pub fn below_current(kind: Kind, name: impl Into<Cow<'static, str>>) -> Option<Self> {
        // Check this first, so that the task is not inspected if tracing is off.
        if !is_enabled() {
            return None;
        }
        Self::begin(kind, name, crate::current::get()?)
    }

    /// The context to pass to child spans and calls.
    #[must_use]
    pub fn context(&self) -> TraceContext {
        self.context
    }

    /// Sets an earlier start time.
    #[must_use]
    pub fn since(mut self, started: SystemTime) -> Self {
        self.started = started;
        self
    }

    /// Sets an attribute. It must not contain personal data.
    pub fn set(&mut self, name: &'static str, value: impl Into<Value>) {
        self.attributes.push(KeyValue::new(name, value));
    }

    /// Marks the operation as failed, with an error code that contains no personal data.
    pub fn fail(&mut self, why: impl Into<Cow<'static, str>>) {
        self.failure = Some(why.into());
    }

    /// Clears the failure, for an operation that succeeded after all.
    pub fn succeed(&mut self) {
        self.failure = None;
    }

    /// Ends the span at the given time.
    pub fn end_at(mut self, ended: SystemTime) {
        self.ended = Some(ended);
    }

    fn data(&mut self, scope: InstrumentationScope) -> SpanData {
        SpanData {
            span_context: SpanContext::new(
                TraceId::from(self.context.trace),
                SpanId::from(self.context.span),
                TraceFlags::SAMPLED,
                false,
                TraceState::default(),
            ),
            parent_span_id: SpanId::from(self.parent),
            parent_span_is_remote: self.kind == Kind::Server,
            span_kind: match self.kind {
                Kind::Server => OtlpKind::Server,
                Kind::Client => OtlpKind::Client,
                Kind::Internal => OtlpKind::Internal,
            },
            name: std::mem::take(&mut self.name),
            start_time: self.started,
            // The wall clock may have been set back in the meantime.
            end_time: self.ended.unwrap_or_else(SystemTime::now).max(self.started),
            attributes: {
                let failure = self.failure.clone();
                self.attributes
                    .extend(failure.map(|why| KeyValue::new("error.type", why)));
                std::mem::take(&mut self.attributes)
            },
            dropped_attributes_count: 0,
            events: SpanEvents::default(),
            links: SpanLinks::default(),
            status: match self.failure.take() {
                Some(description) => Status::Error { description },
                None => Status::Unset,
            },
            instrumentation_scope: scope,
        }
    }
}

impl Drop for Span {
    fn drop(&mut self) {
        if let Some(tracer) = TRACER.get() {
            let data = self.data(tracer.scope.clone());
            tracer.sender.processor().on_end(data);
        }
    }
}

/// Timeout for exporting the last spans when the process stops.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);

#[cfg(test)]
mod tests;
