//! The metrics `process_*` on the metrics page of a router or relay: processor time, memory, files and threads.

use std::fmt::Write as _;

use metrics::gauge;
use rotunda_metrics::process;

/// Updates the metrics of the process, and returns the page that `render` makes, with all of them.
pub fn add_to(render: impl FnOnce() -> String) -> String {
    let cpu_seconds = observe_process();
    let mut page = render();
    // Written by hand, because the recorder's counters are integers, and full seconds are too coarse for a rate.
    if let Some(seconds) = cpu_seconds {
        let name = process::CPU_SECONDS.name;
        let _ = writeln!(
            page,
            "# HELP {name} User and system CPU time spent.\n# TYPE {name} counter\n{name} {seconds}"
        );
    }
    page
}

/// Updates the process metrics. Returns the CPU time of the process in seconds.
fn observe_process() -> Option<f64> {
    let found = metrics_process::collector::collect();
    let gauges = [
        (process::OPEN_FDS.name, found.open_fds),
        (process::MAX_FDS.name, found.max_fds),
        (process::VIRTUAL_MEMORY_BYTES.name, found.virtual_memory_bytes),
        (process::RESIDENT_MEMORY_BYTES.name, found.resident_memory_bytes),
        (process::START_TIME_SECONDS.name, found.start_time_seconds),
        (process::THREADS.name, found.threads),
    ];
    for (name, value) in gauges {
        if let Some(value) = value {
            gauge!(name).set(value as f64);
        }
    }
    found.cpu_seconds_total
}
