//! The program `rotunda-router`, the public HTTP API of a Rotunda cluster: its settings, its start, the admin port, the
//! probes and the OpenAPI document. [`program`] starts it, and [`api`] assembles the routes.
//!
//! No request of a buyer runs code of this crate. `rotunda-front` has the path of a request, and `rotunda-sales` and
//! `rotunda-office` have the handlers.

pub mod admin_http;
pub mod api;
pub mod config;
mod docs;
pub mod prober;
pub mod program;
mod shard_outages;
