//! What every request of a router passes and every handler uses: connections, access, quotas, caches, [`call::Call`]
//! and [`problem::Problem`]. It also serves the web pages of `rotunda-web`.
//!
//! [`server`] accepts a connection, and [`app`] passes each request through the middleware to its handler. The handler
//! turns it into a `Command` or one or several `Query`s, which go through a [`backend::Backend`] to the node that leads
//! the venue's shard. In production the backend is the cluster client; in tests it is the state machine of a shard, in
//! the same process. Routers keep no durable state: any number of them may run side by side, and a client may send its
//! retry to another one.
//!
//! The handlers are in `rotunda-sales`, `rotunda-office` and the crates of further features, which add them to
//! [`routes::Routes`]. The program `rotunda-router` reads the settings. No module of this crate knows Raft or a booking
//! rule.
//!
//! A generic or `async` function is compiled in the crate that calls it. So what the program calls to serve requests is
//! neither, and the path of a request is compiled here even if the program is not optimised.

pub mod access;
pub mod app;
pub mod auth;
pub mod backend;
pub mod body;
mod bundles;
pub mod call;
pub mod catalogue_cache;
pub mod claim_keys;
pub mod connections;
pub mod contacts;
pub mod cors;
pub mod duration;
mod event_source;
pub mod folded_text;
pub mod gzip;
pub mod health;
pub mod idempotency;
pub mod language;
pub mod limits;
pub mod live;
pub mod metrics;
mod middleware;
mod order_worker;
pub mod paging;
pub mod problem;
mod request_body;
pub mod routes;
pub mod sale_route;
pub mod server;
pub mod service_days;
pub mod state;
mod ticket_key_cache;
pub mod trace;
pub mod venue_clock;
mod web;
