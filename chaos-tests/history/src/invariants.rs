//! The invariants: what every history of a cluster must satisfy, one file each. `docs/guarantees.md` explains the
//! promises behind them.
//!
//! [`check`] prepares a saved history once as [`Evidence`] (decoded and replayed logs, indexed keys), then asks every
//! [`Invariant`] of the [`registry`] for its [`Verdict`].
//!
//! No invariant uses the result of another, or the rules of `rotunda_inventory`. Each computes what it needs
//! from commands and replies, so that a mistake in the product cannot hide itself. The exception is `state_hash`, which
//! compares the replicas with a replay of the logs by the product's own rules. If the history does not contain the
//! replies to a log entry, all invariants use those of the replay. The invariants of orders (`orders`) also read the
//! final state of each order from the replay, those of money the venues' books (`books`), and those of events
//! (`order_events`, `deliveries`) the outboxes.

mod admission;
pub(crate) mod books;
mod capacity;
mod capacity_returned;
mod clearing;
mod deadline;
mod debits;
mod deliveries;
mod durable;
pub mod evidence;
mod fees;
mod gates;
mod gift_cards;
mod healing;
mod idempotency;
mod invoices;
mod jobs;
mod last_events;
mod ledger;
mod leg_changes;
mod legs;
pub mod linearizable;
mod log_order;
mod order_events;
mod orders;
mod overrule;
mod paid;
mod passes;
pub mod placement;
mod pools;
mod prices;
mod rejected;
pub mod removed_replicas;
pub(crate) mod replay;
mod sessions;
mod state_hash;
mod terms;
pub mod verdict;

pub use self::evidence::Evidence;
pub use self::leg_changes::LegChange;
pub use self::verdict::{Finding, Ruling, Verdict};
use crate::parallel;
use crate::reader::{SavedHistory, Unreadable};

/// A guarantee that can be checked.
pub trait Invariant: Sync {
    /// The invariant's number, such as `I1`.
    fn id(&self) -> &'static str;

    /// The guarantee, in a few words.
    fn promise(&self) -> &'static str;

    /// Checks a history and reports what was checked.
    fn check(&self, evidence: &Evidence<'_>) -> Verdict;
}

/// All invariants, in order of number. I9 has two independent checkers.
#[must_use]
pub fn registry() -> Vec<Box<dyn Invariant>> {
    vec![
        Box::new(capacity::Capacity),
        Box::new(idempotency::Idempotency),
        Box::new(durable::Durable),
        Box::new(capacity_returned::CapacityReturned),
        Box::new(deadline::Deadline),
        Box::new(admission::Admission),
        Box::new(ledger::Ledger),
        Box::new(log_order::LogOrder),
        Box::new(linearizable::witness::Witness),
        Box::new(linearizable::search::Search::default()),
        Box::new(sessions::Sessions),
        Box::new(state_hash::StateHash),
        Box::new(healing::Healing),
        Box::new(rejected::Rejected),
        Box::new(paid::Paid),
        Box::new(legs::Legs),
        Box::new(clearing::Clearing),
        Box::new(gift_cards::GiftCards),
        Box::new(invoices::Invoices),
        Box::new(order_events::OrderEvents),
        Box::new(deliveries::Deliveries),
        Box::new(removed_replicas::RemovedReplicas),
        Box::new(jobs::Jobs),
        Box::new(placement::Placement),
    ]
}

/// Checks all invariants.
///
/// # Errors
/// If a log entry cannot be decoded.
pub fn check(saved: &SavedHistory) -> Result<Vec<Verdict>, Unreadable> {
    let evidence = Evidence::new(saved)?;
    Ok(check_all(&evidence, &registry()))
}

/// Checks the given invariants. Each finding includes the latest events of the bookings, keys, slots or entries
/// involved.
#[must_use]
pub fn check_all(evidence: &Evidence<'_>, invariants: &[Box<dyn Invariant>]) -> Vec<Verdict> {
    let judge = |invariant: &dyn Invariant| {
        let mut verdict = invariant.check(evidence);
        (verdict.id, verdict.promise) = (invariant.id(), invariant.promise());
        last_events::attach(evidence, &mut verdict.findings);
        verdict
    };
    parallel::map(invariants, |invariant| judge(&**invariant))
}

/// True if no invariant was violated. Undecided invariants and those that were not covered do not count as violated.
#[must_use]
pub fn is_sound(verdicts: &[Verdict]) -> bool {
    verdicts.iter().all(|verdict| verdict.ruling() != Ruling::Violated)
}

#[cfg(test)]
mod corrupted;
#[cfg(test)]
mod handwritten;
