//! Logs, traces and support information of the servers; their metrics are declared in `rotunda-metrics`.
//!
//! - [`logs`]: log lines as text or JSON, with levels that can be changed at run time.
//! - [`traces`]: spans, exported over OTLP.
//! - [`current`]: the trace context of a task, which links its log lines and spans.
//! - [`names`]: how log messages name shards, nodes and times.
//! - [`process_metrics`]: processor time, memory and the like, for the metrics page.
//! - [`support`]: what `rotunda debug bundle` reads from a process.
//!
//! Logs and spans contain no personal data and no secrets: no booking ids (which contain secrets), names, e-mail
//! addresses, tokens or request bodies. A test checks this at log level `trace`.

pub mod current;
pub mod logs;
pub mod names;
pub mod process_metrics;
pub mod support;
pub mod traces;
