//! The server that sends what happens in a cluster to others: mail to buyers, webhooks, and events for brokers.
//!
//! A relay is a client of the cluster and stores nothing itself. `router/relay/outbox` decides which event goes where and
//! when. This crate is the process around it, and connects it to the real receivers.
//!
//! | file | what |
//! |---|---|
//! | [`program`] | start, signals and stop |
//! | `config` | settings, and their errors |
//! | `sinks` | the mail server, subscriptions and brokers |
//! | `payload` | the JSON of an event |
//! | `contact_keys` | the keys that decrypt addresses and secrets |
//! | `admin_http`, `metrics` | the admin port |

mod admin_http;
mod config;
mod contact_keys;
mod metrics;
mod payload;
pub mod program;
mod sinks;
