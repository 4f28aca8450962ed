//! The booking rules: a pure, deterministic state machine without clock, I/O, async or randomness.
//!
//! A node passes log entries to [`inventory::Inventory::apply`], together with the rows of one shard, and gets the
//! replies; the changes are written to the same rows. A router reads the catalogue file with [`catalogue`], builds
//! [`command::Command`]s and [`query::Query`]s, and exchanges them with nodes in the layouts of [`codec`]. `keys` and
//! `state` define what is stored and where.
//!
//! Most modules are of one of three kinds:
//! - types shared by routers and nodes: [`command`], [`outcome`], [`query`], [`catalogue`], [`ids`], [`time`],
//!   [`money`], [`claim`], and [`codec`];
//! - the state machine: [`inventory`], `commands`, `pools`, [`idempotency`], `ledger`, `outbox`, [`queries`], [`live`],
//!   over [`rows`];
//! - what is computed before a command is proposed: the importer validates catalogue files ([`catalogue::validate()`]),
//!   and the leader plans slots ([`calendar`]).
//!
//! Applying an entry never uses tables that ship with a library (time zones, currencies, Unicode): replicas may run
//! binaries with different versions of them.

// `#[derive(Wire)]` names this crate in the same way here as in other crates.
extern crate self as rotunda_booking;

pub mod admission;
pub mod audit_log;
pub mod calendar;
pub mod catalogue;
pub mod claim;
pub mod codec;
pub mod command;
mod commands;
pub mod goods;
pub mod idempotency;
pub mod ids;
pub mod invariants;
pub mod inventory;
pub mod invoices;
mod keys;
pub mod ledger;
pub mod live;
pub mod money;
mod mutant;
pub mod orders;
mod outbox;
pub mod outcome;
mod pools;
pub mod pricing;
pub mod queries;
pub mod query;
pub mod reference;
pub mod relay;
pub mod rows;
pub mod staff;
mod state;
pub mod ticket_key;
pub mod time;
mod views;
pub mod vouchers;

#[cfg(test)]
mod tests;
