//! Tests of the provider over HTTP on 127.0.0.1, with a clock that the tests move.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test's panic is its report")]

mod balance;
mod book;
mod documented;
mod faults;
mod idempotency;
mod page;
mod payments;
mod program;
mod refunds;
mod restart;
mod sessions;
mod simulated;
mod support;
mod webhooks;
