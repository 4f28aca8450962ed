//! Invariant I9: the operations on every slot are linearizable. Two checkers without common code test this:
//!
//! - [`witness`] takes the log's order as the witness, that is, as the order that has to explain all responses. It
//!   checks that each response follows from the rules at its log index, and that this order agrees with real time. The
//!   effort is linear: a million operations take seconds.
//! - [`search`] ignores log indexes and searches for any order that explains the responses, slot by slot. It detects
//!   violations that a wrong log would hide, and reports `undecided` when it exceeds its limit of steps.

pub mod search;
pub mod witness;
