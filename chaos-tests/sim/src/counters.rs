//! Records the metrics that the nodes' code emits during a simulation: only counters, each summed over all nodes and
//! labels. Gauges and histograms are ignored. Only [`DAMAGED_SNAPSHOTS`] depends on a label.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use metrics::{
    Counter, CounterFn, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SetRecorderError, SharedString, Unit,
};
use parking_lot::Mutex;

/// The name of the count of snapshots that their receiver has refused as damaged.
pub const DAMAGED_SNAPSHOTS: &str = "rotunda_snapshots_refused_total{reason=damaged}";

/// Sums of counters, by metric name.
#[derive(Clone, Debug, Default)]
pub struct CounterRecorder(Arc<Mutex<BTreeMap<String, Arc<Sum>>>>);

#[derive(Debug, Default)]
struct Sum(AtomicU64);

impl CounterFn for Sum {
    fn increment(&self, value: u64) {
        self.0.fetch_add(value, Ordering::Relaxed);
    }

    fn absolute(&self, value: u64) {
        self.0.fetch_max(value, Ordering::Relaxed);
    }
}

impl CounterRecorder {
    /// Installs this recorder for the whole process.
    ///
    /// # Errors
    /// If another recorder is installed already.
    pub fn install() -> Result<Self, SetRecorderError<Self>> {
        let counters = Self::default();
        metrics::set_global_recorder(counters.clone())?;
        Ok(counters)
    }

    /// The sum of a counter; 0 if it was never incremented.
    #[must_use]
    pub fn of(&self, name: &str) -> u64 {
        let sums = self.0.lock();
        sums.get(name).map_or(0, |sum| sum.0.load(Ordering::Relaxed))
    }
}

impl Recorder for CounterRecorder {
    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        let mut sums = self.0.lock();
        let name = match key.name() {
            "rotunda_snapshots_refused_total" if key.labels().any(|label| label.value() == "damaged") => {
                DAMAGED_SNAPSHOTS
            }
            name => name,
        };
        let sum = match sums.get(name) {
            Some(sum) => Arc::clone(sum),
            None => Arc::clone(sums.entry(name.to_owned()).or_default()),
        };
        Counter::from_arc(sum)
    }

    fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::noop()
    }

    fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
        Histogram::noop()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counters_are_summed_over_labels() {
        let counters = CounterRecorder::default();
        metrics::with_local_recorder(&counters, || {
            metrics::counter!("seen", "shard" => "1").increment(2);
            metrics::counter!("seen", "shard" => "2").increment(3);
        });
        assert_eq!(counters.of("seen"), 5);
        assert_eq!(counters.of("never"), 0);
    }
}
