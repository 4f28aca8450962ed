//! Tests of the mailbox through its two ports. `chaos-tests/pages/mail.test.js` uses its pages in a browser.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "tests")]

mod client;
mod keeping;
mod smtp;
mod web;
