//! Breaks Rotunda clusters of real processes, and checks that they kept their guarantees.
//!
//! - [`cluster`] starts nodes and routers as real processes, kills, pauses and restarts them, and cleans up.
//!   [`process`] is one such process. [`binaries`] finds their programs, and [`ports`] finds free ports for them.
//! - [`wait`] waits for conditions, each with a deadline. Tests use it instead of sleeping for a guessed time.
//! - [`visitor`] is an HTTP client that retries under the same idempotency key. It sends to one router, or through
//!   [`balancer`] to several.
//! - [`traffic`] runs many visitors at once, over all venues. Two of five holds are for one popular slot.
//! - [`payment_provider`] starts the fake payment provider beside a cluster. [`paid_orders`] contains buyers who pay
//!   there, and checks that they were charged exactly the price of their tickets.
//! - [`brokers`] starts real message brokers for relays, and reads what they have stored.
//! - [`faults`] and [`disk`] inject failing syncs, clock jumps and full disks into one node at a time.
//! - [`lab`] gives each run its own network namespaces and disks, if it runs as root and has the tools.
//! - [`scenarios`] runs named sequences of faults on real clusters: `rotunda-chaos run`.
//! - [`report`] prints what a passing test has to report, and writes HTML pages.
//! - `mutants` (only with the feature of that name) lists the bugs that are seeded in the product, for
//!   `rotunda-chaos mutants` to find.
//! - [`audit`] reads the logs of all replicas, joins them with the visitors' history and checks the invariants.
//!
//! [`rotunda_history`] records and checks histories, [`rotunda_sim`] simulates clusters, and `rotunda-bench` measures
//! performance.
//!
//! The end-to-end tests under `tests/` use this library. They run the programs that `cargo build --workspace` makes,
//! not special test builds.

// This is a test harness: when it cannot continue, the test has failed, and a panic with the reason reports that.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    reason = "a test harness fails by panicking with the reason"
)]

pub mod audit;
pub mod balancer;
pub mod binaries;
pub mod brokers;
pub mod cluster;
pub mod disk;
pub mod faults;
pub mod lab;
#[cfg(feature = "mutants")]
pub mod mutants;
pub mod paid_orders;
pub mod payment_provider;
pub mod ports;
pub mod process;
pub mod report;
pub mod scenarios;
pub mod traffic;
pub mod visitor;
pub mod wait;
pub mod webhook_receiver;
