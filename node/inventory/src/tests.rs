//! Tests of the state machine as a whole. Tests of a single module are next to that module.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

mod audit;
mod damaged_rows;
mod golden;
mod invariants;
mod probes;
mod relay_encodings;
pub(crate) mod script;
mod stories;
mod walks;
