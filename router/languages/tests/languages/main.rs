//! Tests of the texts, the formats and calendar files.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod calendar;
mod formats;
mod language;
mod terms;
mod texts;
