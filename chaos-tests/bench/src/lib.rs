//! Benchmarks on a cluster of real processes. The program `rotunda-bench` runs them and prints the results.
//! `rotunda-chaos` starts the clusters.
//!
//! | module | contents |
//! |---|---|
//! | [`inventory`] | what is sold: one popular slot, the whole museum network, or a few slots that sell out |
//! | [`api_client`] | how a client sends requests: HTTP to the router, or gRPC to the nodes |
//! | [`workload`] | what one client does, step by step |
//! | [`pipeline`] | many clients in one task on one gRPC stream, which saves processor time |
//! | [`onsale`] | how visitors arrive when a sale opens |
//! | [`load`] | runs many clients, in a closed loop or at given times |
//! | `paid` | buyers who pay online at the fake payment provider |
//! | [`samples`] | latencies and counts, in total and per second |
//! | [`process_usage`] | processor time and memory of each process |
//! | [`look`] | `rotunda-bench look`: availability reads from the router, compared with nginx |
//! | [`streams`] | `rotunda-bench streams`: thousands of event streams on one router while places are sold |
//! | [`strangers`] | `rotunda-bench strangers`: requests from a million addresses, to measure the rate limiter |
//! | [`again`] | `rotunda-bench again`: retries of old commands while other clients buy |
//! | [`moves`] | `rotunda-bench moves`: the speed of a replica's move, and its cost for buyers |
//! | [`brokers`] | `rotunda-bench brokers`: events a second from one relay to each message broker |
//! | [`mail`] | `rotunda-bench mail`: the time from a sale to its mail |
//! | [`peers`] | PostgreSQL, Redis and etcd in the same run on the same machine, for comparison |
//! | [`receipts`] | what the cluster acknowledged to each client |
//! | [`audit`] | checks that everything acknowledged is in the log, and that no slot is oversold |
//! | [`run`] | one run from the start of the cluster to the audit |
//! | [`goals`] | the performance goals S1 to S9, and whether they are met |
//! | [`report`], [`page`] | the results as a table, as JSON and as an HTML page |
//!
//! In a closed loop each client waits for a response before it sends the next request. A pause of the cluster then
//! delays only one request of each client, although many more would have arrived in that time (coordinated omission).
//! Reports of closed loops therefore show corrected latencies beside the measured ones. Open loops (`--rate`, `onsale`)
//! measure from the time at which a request was due.

// This is a test harness: when it cannot continue, the test has failed, and a panic with the reason reports that.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    reason = "a test harness fails by panicking with the reason"
)]

pub mod again;
pub mod api_client;
pub mod audit;
pub mod brokers;
mod clients;
mod counters;
pub mod goals;
pub mod inventory;
pub mod load;
pub mod look;
pub mod mail;
pub mod moves;
pub mod onsale;
pub mod page;
mod paid;
pub mod peers;
pub mod pipeline;
pub mod process_usage;
pub mod receipts;
pub mod report;
pub mod run;
pub mod samples;
pub mod strangers;
pub mod streams;
#[cfg(test)]
mod tests;
pub mod workload;
