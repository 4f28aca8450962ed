//! The orders at the end of a history, with their legs. The invariants I14 to I16 judge an order once it is settled:
//! nothing is left to do for it, except that a refund may still be on its way to the buyer.

use rotunda_booking::ids::BookingId;
use rotunda_booking::orders::{Instruction, OrderStatus, OrderView};
use rotunda_booking::outcome::{BookingView, Outcome};
use rustc_hash::FxHashMap;

use super::evidence::Evidence;
use super::verdict::{Finding, Verdict};

/// An order at the end of the logs.
pub(super) struct FinalOrder<'e> {
    pub(super) view: &'e OrderView,
    /// The bookings of the order, one for each venue that has ever held places for it.
    pub(super) legs: Vec<&'e BookingView>,
    /// The last log entry that changed the order: shard, index, and line in the history.
    last: (u64, u64, u64),
}

impl FinalOrder<'_> {
    pub(super) fn status(&self) -> OrderStatus {
        self.view.order.state.status
    }

    /// Whether nothing is left to do, except to see that a refund arrives.
    pub(super) fn is_settled(&self) -> bool {
        let is_refund = |step: &Instruction| matches!(step, Instruction::ReadRefund(_));
        let is_final = matches!(self.status(), OrderStatus::Done | OrderStatus::Aborted);
        is_final && self.view.order.instructions().iter().all(is_refund)
    }

    /// A finding about the order.
    pub(super) fn finding(&self, text: &str) -> Finding {
        let (shard, index, line) = self.last;
        let finding = Finding::new(format!("order {}: {text}", self.view.reference)).line(line);
        let finding = finding.entry(shard, index);
        self.legs.iter().fold(finding, |finding, leg| finding.booking(leg.id))
    }
}

/// Returns the settled orders. The verdict counts them, and also those that are not paid yet. Any other order makes the
/// verdict undecided. Without orders, or with an incomplete log, the verdict says that the invariant was not covered.
pub(super) fn settled<'e>(evidence: &'e Evidence<'_>, verdict: &mut Verdict) -> Vec<FinalOrder<'e>> {
    verdict.not_covered = evidence.incomplete_logs();
    let orders = all(evidence);
    if orders.is_empty() && verdict.not_covered.is_empty() {
        let reason = "not exercised: the history has no orders";
        verdict.not_covered.push(reason.to_owned());
    }
    let (settled, open): (Vec<_>, Vec<_>) = orders.into_iter().partition(FinalOrder::is_settled);
    let waits = |order: &&FinalOrder<'_>| matches!(order.status(), OrderStatus::Open | OrderStatus::Lapsed);
    let waiting = open.iter().filter(waits).count();
    verdict.count("orders", settled.len() as u64);
    verdict.count("orders not paid yet", waiting as u64);
    if open.len() > waiting {
        let unfinished = open.len() - waiting;
        verdict
            .undecided
            .push(format!("{unfinished} orders still have something left to do"));
    }
    settled
}

/// All orders whose logs are complete.
pub(super) fn all<'e>(evidence: &'e Evidence<'_>) -> Vec<FinalOrder<'e>> {
    let shards = || evidence.shards.values().filter(|shard| shard.incomplete.is_none());
    let legs: FxHashMap<BookingId, &BookingView> = shards()
        .flat_map(|shard| &shard.replayed.orders.legs)
        .map(|(id, view)| (*id, view))
        .collect();
    let mut last = FxHashMap::default();
    for (shard, step) in evidence.steps() {
        if let Outcome::Order(view) = &step.reply.outcome {
            last.insert(view.id, (shard, step.index, step.line));
        }
    }
    let order = |view: &'e OrderView| {
        let bookings = view.order.legs.iter().filter_map(|leg| leg.booking);
        Some(FinalOrder {
            view,
            legs: bookings.filter_map(|id| legs.get(&id).copied()).collect(),
            last: *last.get(&view.id)?,
        })
    };
    shards()
        .flat_map(|shard| &shard.replayed.orders.orders)
        .filter_map(order)
        .collect()
}
