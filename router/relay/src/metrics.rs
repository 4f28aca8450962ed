//! The relay's metrics page. `dashboards/metrics` declares the metrics, and `router/relay/outbox` records those of sinks.

use std::time::Duration;

use metrics::{counter, gauge};
use metrics_exporter_prometheus::{BuildError, Matcher, PrometheusBuilder, PrometheusHandle};
use rotunda_metrics::{process, relay, tls};

/// Upper bounds of the buckets of an attempt, in seconds: from a broker on the same network to the longest deadline.
const ATTEMPT_BUCKETS: &[f64] = &[
    0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.0, 5.0, 10.0, 15.0, 30.0, 60.0,
];

/// Upper bounds of the buckets from an event to its delivery, in seconds. The goal for mail is 2 s, a takeover needs
/// some more than 10 s, and retries continue for days.
const DELAY_BUCKETS: &[f64] = &[
    0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.0, 5.0, 10.0, 20.0, 60.0, 300.0, 1_800.0, 7_200.0, 86_400.0,
];

/// How often samples are moved from buffers into buckets. Otherwise the buffers would grow until the page is requested.
const UPKEEP: Duration = Duration::from_secs(5);

/// The metrics page of this process.
#[derive(Clone)]
pub(crate) struct MetricsPage(PrometheusHandle);

impl MetricsPage {
    /// Enables metrics in this process. Call it once, within a tokio runtime, before anything is counted.
    pub(crate) fn install() -> Result<Self, BuildError> {
        let handle = PrometheusBuilder::new()
            .set_buckets(ATTEMPT_BUCKETS)?
            .set_buckets_for_metric(Matcher::Full(relay::DELAY_SECONDS.name.to_owned()), DELAY_BUCKETS)?
            .install_recorder()?;
        // The cluster's client describes its own metrics.
        for metrics in [process::METRICS, process::FOREIGN, relay::METRICS, tls::METRICS] {
            rotunda_metrics::describe!(metrics);
        }
        if let Some(crashes) = rotunda_service::crashes::count() {
            counter!(process::CRASHES.name).absolute(crashes);
        }
        let revision = option_env!("ROTUNDA_REVISION").unwrap_or("unknown");
        gauge!(process::BUILD_INFO.name, "version" => env!("CARGO_PKG_VERSION"), "revision" => revision).set(1.0);
        let page = Self(handle.clone());
        tokio::spawn(async move {
            loop {
                tokio::time::sleep(UPKEEP).await;
                handle.run_upkeep();
            }
        });
        Ok(page)
    }

    /// The page in Prometheus' text format.
    pub(crate) fn render(&self) -> String {
        rotunda_telemetry::process_metrics::add_to(|| self.0.render())
    }
}
