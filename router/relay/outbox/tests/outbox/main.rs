//! Runs relays against the real booking rules, with rows in memory and a paused clock. So these tests can state times,
//! and let days pass. `chaos-tests/tests/relay` has the tests with real servers.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

mod leases;
mod museum;
mod receivers;
mod retries;
mod world;
