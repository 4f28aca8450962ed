//! The types of booking, which routers, relays and nodes share, with their binary layouts. The crate is pure: it has no
//! clock, I/O, async or randomness. The state machine that applies commands and answers queries is `rotunda-inventory`.
//!
//! A router reads the catalogue file with [`catalogue`], builds [`command::Command`]s and [`query::Query`]s, and
//! exchanges them with nodes in the layouts of [`codec`].
//!
//! Most modules are of one of three kinds:
//! - types that all features use: [`command`], [`outcome`], [`query`], [`ids`], [`time`], [`money`], and [`codec`];
//! - the types of one feature, such as [`orders`] or [`vouchers`]. Its rules are in the folder of the same name in
//!   `rotunda-inventory`;
//! - computations that are also needed outside of the state machine: the importer validates catalogue files
//!   ([`catalogue::validate()`]), the leader plans slots ([`calendar`]), and routers show prices ([`pricing`]).
//!
//! Code that the state machine calls never uses tables that ship with a library (time zones, currencies, Unicode):
//! replicas may run binaries with different versions of them.

// `#[derive(Wire)]` names this crate in the same way here as in other crates.
extern crate self as rotunda_booking;

pub mod admission;
pub mod answers;
pub mod audit_log;
pub mod calendar;
pub mod calendar_entries;
pub mod catalogue;
pub mod claim;
pub mod codec;
pub mod command;
pub mod goods;
pub mod ids;
pub mod invoices;
pub mod ledger;
pub mod limits;
pub mod live;
pub mod money;
mod mutant;
pub mod orders;
pub mod outcome;
pub mod owed;
pub mod passes;
pub mod pricing;
pub mod query;
pub mod reference;
pub mod relay;
pub mod staff;
pub mod terms;
pub mod ticket_key;
pub mod time;
pub mod vouchers;

#[cfg(test)]
mod tests;
