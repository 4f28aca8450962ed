//! Exports spans over OTLP (gRPC), with the batch processor of the OpenTelemetry SDK, which has a thread of its own.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use opentelemetry::KeyValue;
use opentelemetry_otlp::{SpanExporter as OtlpExporter, WithExportConfig as _};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::resource::EnvResourceDetector;
use opentelemetry_sdk::trace::{BatchConfigBuilder, BatchSpanProcessor, SpanData, SpanExporter, SpanProcessor as _};
use parking_lot::Mutex;

use super::{SHUTDOWN_TIMEOUT, Settings, TraceError};

/// Maximum number of spans that wait for export: a few megabytes. When the queue is full, new spans are lost.
const QUEUE_SPANS: usize = 8_192;

/// Maximum number of spans in one message.
const BATCH_SPANS: usize = 512;

/// Maximum time that a span waits for others to be exported with it.
const BATCH_DELAY: Duration = Duration::from_secs(1);

/// Timeout for exporting one message.
const EXPORT_TIMEOUT: Duration = Duration::from_secs(5);

/// Minimum time between two log warnings about a collector that does not answer.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// Called after each export with the number of spans: `Ok` if exported, `Err` if lost. For a server's metrics.
pub type OnExported = fn(Result<usize, usize>);

#[derive(Debug)]
pub(super) struct Sender {
    processor: BatchSpanProcessor,
}

fn service_name_from_env() -> Option<String> {
    std::env::var("OTEL_SERVICE_NAME").ok().filter(|name| !name.is_empty())
}

impl Sender {
    pub(super) fn start(settings: &Settings, on_exported: OnExported) -> Result<Self, TraceError> {
        let exporter = OtlpExporter::builder()
            .with_tonic()
            .with_endpoint(&settings.endpoint)
            .with_timeout(EXPORT_TIMEOUT)
            .build()
            .map_err(|error| TraceError::Endpoint {
                endpoint: settings.endpoint.clone(),
                cause: error.to_string(),
            })?;
        let batches = BatchConfigBuilder::default()
            .with_max_queue_size(QUEUE_SPANS)
            .with_max_export_batch_size(BATCH_SPANS)
            .with_scheduled_delay(BATCH_DELAY)
            .build();
        let counted = CountingExporter {
            exporter,
            endpoint: settings.endpoint.clone(),
            on_exported,
            last_warning: Mutex::new(None),
        };
        let mut processor = BatchSpanProcessor::builder(counted).with_batch_config(batches).build();
        let resource = Resource::builder_empty()
            .with_attributes([
                KeyValue::new("service.name", settings.service),
                KeyValue::new("service.instance.id", settings.instance.clone()),
                KeyValue::new("service.version", settings.version),
            ])
            // The standard variables OTEL_RESOURCE_ATTRIBUTES and OTEL_SERVICE_NAME take precedence.
            .with_detector(Box::new(EnvResourceDetector::new()))
            .with_attributes(service_name_from_env().map(|name| KeyValue::new("service.name", name)))
            .build();
        processor.set_resource(&resource);
        Ok(Self { processor })
    }

    pub(super) fn processor(&self) -> &BatchSpanProcessor {
        &self.processor
    }

    pub(super) fn stop(&self) {
        // The exporter has counted the result.
        let _ = self.processor.shutdown_with_timeout(SHUTDOWN_TIMEOUT);
    }
}

/// Wraps the exporter to count exported and lost spans.
#[derive(Debug)]
struct CountingExporter {
    exporter: OtlpExporter,
    endpoint: String,
    on_exported: OnExported,
    last_warning: Mutex<Option<Instant>>,
}

impl SpanExporter for CountingExporter {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let spans = batch.len();
        let exported = self.exporter.export(batch).await;
        match &exported {
            Ok(()) => (self.on_exported)(Ok(spans)),
            Err(error) => {
                (self.on_exported)(Err(spans));
                let mut last_warning = self.last_warning.lock();
                if last_warning.is_none_or(|last| last.elapsed() >= WARNING_INTERVAL) {
                    *last_warning = Some(Instant::now());
                    tracing::warn!(
                        endpoint = self.endpoint, spans, %error,
                        "cannot export spans, so they are lost: check that the collector runs and that traces_endpoint is its gRPC address"
                    );
                }
            }
        }
        exported
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.exporter.shutdown_with_timeout(timeout)
    }

    fn force_flush(&self) -> OTelSdkResult {
        self.exporter.force_flush()
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.exporter.set_resource(resource);
    }
}

/// Returns a new span id. It must be unique within its trace, but need not be secret.
pub(super) fn new_span_id() -> u64 {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    static SEED: std::sync::OnceLock<u64> = std::sync::OnceLock::new();
    // The standard library seeds its hasher with randomness from the operating system.
    let seed = SEED.get_or_init(|| {
        use std::hash::{BuildHasher as _, RandomState};
        RandomState::new().hash_one("rotunda")
    });
    // Consecutive numbers from a random start, each mixed with SplitMix64.
    let mut id = seed.wrapping_add(NEXT.fetch_add(1, Ordering::Relaxed).wrapping_mul(0x9e37_79b9_7f4a_7c15));
    id = (id ^ (id >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    id = (id ^ (id >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    (id ^ (id >> 31)).max(1) // zero is not a valid id
}
