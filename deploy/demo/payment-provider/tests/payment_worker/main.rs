//! Tests of the payment worker (`rotunda_payments::worker`) against this provider, in one process and without sockets.
//!
//! The cluster is the state machine of the booking rules, the provider is the one of this crate, and [`world`] connects
//! both with the worker. Commands, requests to the provider and their answers can get lost, and the clock moves only
//! when a test moves it. [`random`] tests thousands of short random histories; each test of the other modules has a
//! fixed sequence of events. Some of these tests name an issue of another ticket shop, whose bug they would detect.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test's panic is its report")]

mod audit;
mod buyer;
mod cluster;
mod museums;
mod payments;
mod provider;
mod random;
mod reconciliation;
mod refunds;
mod restores;
mod sessions;
mod webhooks;
mod world;
