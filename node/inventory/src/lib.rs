//! The state machine of a shard: pure and deterministic, without clock, I/O, async or randomness.
//!
//! A node passes log entries to [`Inventory::apply`], together with the [`rows`] of one shard, and gets the replies;
//! the changes are written to the same rows. [`queries::answer`] reads them. Routers and relays do not depend on this
//! crate: the types that they share with nodes are in [`rotunda_booking`].
//!
//! `commands` and [`queries`] pass each operation and query to its feature. A feature is a folder, named like its types
//! in [`rotunda_booking`]. Its root file lists what other features use, and it has those of these files that it needs:
//!
//! | file | content |
//! |---|---|
//! | `apply.rs`, or files named by operation | the rules of its commands |
//! | `read.rs` | its queries |
//! | `rows.rs` | what it stores |
//! | `views.rs` | conversions from its rows to the types of replies and answers |
//! | `audit.rs` | the audit log's text about its commands |
//! | `script.rs` | its lines in the golden scripts (`testscripts`) |
//!
//! All features share `machine` (the caches and the transaction), `keys` (the key of each row) and `values` (the
//! encoding of rows). Begin with `bookings/hold.rs`.
//!
//! Applying an entry never uses tables that ship with a library (time zones, currencies, Unicode): replicas may run
//! binaries with different versions of them.

mod admission;
mod answers;
mod audit_log;
mod bookings;
mod catalogue;
mod commands;
mod drawers;
mod fees;
mod goods;
pub mod idempotency;
pub mod invariants;
mod invoices;
mod keys;
mod ledger;
mod limits;
pub mod live;
mod machine;
mod mutant;
mod orders;
mod outbox;
mod owed;
mod passes;
mod probes;
pub mod queries;
mod relay;
mod reports;
pub mod rows;
mod slots;
mod staff;
mod terms;
mod ticket_key;
mod tours;
mod values;
mod vouchers;

pub use self::machine::{Inventory, Limits, RowsHash, recompute_state_hash};

#[cfg(test)]
mod tests;
