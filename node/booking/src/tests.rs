//! Tests of the codec as a whole. Tests of a single module are next to that module.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

mod codec;
mod codec_rules;
mod codec_strategies;
