//! Tests of signatures, URLs, the network guard and the sender.
//!
//! No test queries DNS, and the only real connections go to listeners that the test has started on loopback. All other
//! names and addresses exist only in [`fake::Network`].

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod connections;
mod fake;
mod guard;
mod https;
mod responses;
mod signatures;
mod urls;
