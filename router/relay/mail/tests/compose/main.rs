//! Tests of composed mail, as a mail program reads it.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod calendar;
mod golden;
mod message;
mod outdated;
mod rules;
mod support;
mod templates;
