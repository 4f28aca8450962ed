//! The part of invariant I7 about booking fees: a hold has the fees of the catalogue, an exchange charges only further
//! tickets, a buyer gets no fee back, and staff return the fees of the tickets that they cancel. This shares no code
//! with the product. It assumes that a fee id has one amount at a venue throughout the history.
//!
//! It also passes each change of a booking or leg to `terms`.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{Per, VenueDefinition};
use rotunda_booking::command::Operation;
use rotunda_booking::goods::GoodView;
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::orders::LegStep;
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome};
use rotunda_booking::time::Timestamp;
use rustc_hash::FxHashMap;

use super::evidence::{Evidence, Step, catalogue_of};
use super::leg_changes::leg_step;
use super::verdict::{Finding, Verdict};
use super::{orders, terms};

/// The sum of the fees that a booking has not returned.
pub(super) fn kept(view: &BookingView) -> i64 {
    let fees = view.goods.iter().filter(|good| good.is_fee() && !good.cancelled);
    fees.map(|fee| fee.total).sum()
}

/// Amounts by fee id.
type Amounts<'e> = BTreeMap<&'e str, i64>;

/// The ids of other fees have a colon.
fn is_booking_fee(good: &GoodView) -> bool {
    good.is_fee() && !good.good.contains(':')
}

/// The booking fees that a booking has not returned.
fn charged(view: &BookingView) -> Amounts<'_> {
    let mut amounts = Amounts::new();
    for fee in view.goods.iter().filter(|good| is_booking_fee(good) && !good.cancelled) {
        *amounts.entry(&fee.good).or_default() += fee.total;
    }
    amounts
}

/// The fees of the catalogue for a booking's remaining lines.
fn due<'e>(venue: &'e VenueDefinition, view: &BookingView) -> Amounts<'e> {
    let mut amounts = Amounts::new();
    for line in view
        .lines
        .iter()
        .filter(|line| !line.cancelled && view.status != BookingStatus::Cancelled)
    {
        let products = venue
            .products
            .iter()
            .filter(|product| product.slug == line.slot.product);
        for fee in products.flat_map(|product| &product.fees) {
            if fee.channels.allows(view.channel) && (fee.also_free || line.unit_price != 0) {
                let sum = amounts.entry(&fee.slug).or_default();
                *sum = match fee.per {
                    Per::Ticket => *sum + fee.amount * i64::from(line.quantity),
                    Per::Order => fee.amount,
                };
            }
        }
    }
    amounts
}

/// Whether no amount of `smaller` exceeds that of `larger`.
fn is_within(smaller: &Amounts<'_>, larger: &Amounts<'_>) -> bool {
    smaller.iter().all(|(id, amount)| larger.get(id) >= Some(amount))
}

/// A change of a booking or leg.
pub(super) struct Change<'e> {
    pub(super) step: &'e Step,
    pub(super) kind: ChangeKind,
    pub(super) before: &'e BookingView,
    pub(super) after: &'e BookingView,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ChangeKind {
    Cancellation,
    /// A manager refunds everything, or the last tickets.
    FullRefund,
    /// With the time at which its price was named.
    Exchange(Timestamp),
    Other,
}

impl<'e> Change<'e> {
    fn of(step: &'e Step, before: &'e BookingView, after: &'e BookingView, priced_at: Timestamp) -> Self {
        let has_tickets = |view: &BookingView| {
            view.status != BookingStatus::Cancelled && view.lines.iter().any(|line| !line.cancelled)
        };
        let ends_visit = step.by.is_manager() && has_tickets(before) && !has_tickets(after);
        let kind = match (&step.command.operation, leg_step(&step.command.operation)) {
            (Operation::Cancel { lines, .. }, _) | (_, Some(LegStep::Cancel { lines, .. }))
                if ends_visit || step.is_full_refund(lines) =>
            {
                ChangeKind::FullRefund
            }
            (Operation::Cancel { .. } | Operation::Overrule(_), _) | (_, Some(LegStep::Cancel { .. })) => {
                ChangeKind::Cancellation
            }
            (Operation::Rebook { .. }, _) | (_, Some(LegStep::Exchange(_))) => ChangeKind::Exchange(priced_at),
            _ => ChangeKind::Other,
        };
        Self {
            step,
            kind,
            before,
            after,
        }
    }
}

/// True if another command of the step's entry changes the same leg. Legs are read only at the end of an entry.
fn is_blurred(steps: &[Step], step: &Step, leg: BookingId) -> bool {
    let from = steps.partition_point(|other| other.index < step.index);
    let entry = steps[from..].iter().take_while(|other| other.index == step.index);
    entry
        .filter_map(Step::booking_or_leg_after)
        .filter(|view| view.id == leg)
        .count()
        > 1
}

pub(super) fn check(evidence: &Evidence<'_>, verdict: &mut Verdict) {
    let mut venues: BTreeMap<VenueNo, &VenueDefinition> = BTreeMap::new();
    // The newest view of each booking and leg.
    let mut known: FxHashMap<BookingId, &BookingView> = FxHashMap::default();
    // By nonce: when a leg first saw an exchange.
    let mut exchanges: FxHashMap<u64, Timestamp> = FxHashMap::default();
    for (shard, step) in evidence.steps().filter(|(_, step)| !step.reply.replayed) {
        let operation = &step.command.operation;
        match (operation, step.parts.is_empty()) {
            (_, true) => {}
            (Operation::Order(_), _) => verdict.count("single tickets refunded in orders", 1),
            _ => verdict.count("single tickets refunded", 1),
        }
        let mut wrong = Vec::new();
        if let (Outcome::Refused(refusal), Some(booking)) = (&step.reply.outcome, step.named_booking()) {
            wrong.extend(terms::refusal_error(
                step,
                refusal.code,
                known.get(&booking).copied(),
                verdict,
            ));
        }
        let imported = step.effect().and(catalogue_of(operation));
        venues.extend(imported.map(|definition| (step.command.venue, definition)));
        let priced_at = match leg_step(operation) {
            Some(LegStep::Exchange(exchange)) => *exchanges.entry(exchange.nonce).or_insert(step.now),
            _ => step.now,
        };
        if let (Some(venue), Some(view)) = (venues.get(&step.command.venue), step.booking_or_leg_after()) {
            let is_leg = matches!(operation, Operation::Order(_));
            // A bundle has no booking fees, and its leg does not show that it is one.
            let has_fee = view.goods.iter().any(is_booking_fee);
            let is_bundle = is_leg && !venue.checkout.bundles.is_empty() && !has_fee;
            match known.insert(view.id, view) {
                _ if is_leg && is_blurred(&evidence.shards[&shard].steps, step, view.id) => {}
                None => {
                    wrong.extend(hold_error(venue, view, verdict).filter(|_| !is_bundle));
                    wrong.extend(terms::hold_error(venue, view));
                }
                Some(before) => {
                    let change = Change::of(step, before, view, priced_at);
                    wrong.extend(change_error(venue, &change, verdict).filter(|_| !is_bundle));
                    wrong.extend(terms::change_error(&change, verdict));
                }
            }
        }
        for text in wrong {
            let finding = Finding::new(format!("shard {shard} at index {}: {text}", step.index));
            let finding = finding.line(step.line).entry(shard, step.index);
            verdict.add(step.booking().into_iter().fold(finding, Finding::booking));
        }
    }
    for order in orders::all(evidence) {
        let mut cancellations = order.view.order.state.cancellations.iter();
        let has_lost = |leg: &&BookingView| leg.goods.iter().any(|good| good.is_fee() && good.cancelled);
        if cancellations.all(|one| !one.by_staff && one.by_venue.is_none()) && order.legs.iter().any(has_lost) {
            verdict.add(order.finding("its buyer got a fee back"));
        }
    }
}

fn hold_error(venue: &VenueDefinition, view: &BookingView, verdict: &mut Verdict) -> Option<String> {
    let (found, wanted) = (charged(view), due(venue, view));
    if !found.is_empty() {
        verdict.count("fees charged", found.len() as u64);
    }
    (found != wanted).then(|| format!("a hold has the fees {found:?}, the catalogue {wanted:?}"))
}

fn change_error(venue: &VenueDefinition, change: &Change<'_>, verdict: &mut Verdict) -> Option<String> {
    let step = change.step;
    let (paid, old) = (charged(change.before), due(venue, change.before));
    let (found, wanted) = (charged(change.after), due(venue, change.after));
    if paid.is_empty() && found.is_empty() && wanted.is_empty() {
        return None;
    }
    let growth = |id: &str| wanted.get(id).unwrap_or(&0) - old.get(id).unwrap_or(&0);
    let is_right = match change.kind {
        ChangeKind::Exchange(_) => {
            verdict.count("fees of exchanges", u64::from(found != paid));
            let mut most = paid.clone();
            for id in wanted.keys() {
                *most.entry(id).or_default() += growth(id).max(0);
            }
            is_within(&paid, &found) && is_within(&wanted, &found) && is_within(&found, &most)
        }
        ChangeKind::FullRefund => {
            verdict.count("full refunds by managers", 1);
            found.is_empty()
        }
        // Staff may return more: a fee line can also be for tickets that the buyer has given up.
        ChangeKind::Cancellation if step.by.is_staff() => {
            verdict.count("fees returned by staff", u64::from(found != paid));
            let most = paid.iter().map(|(id, amount)| (*id, amount + growth(id))).collect();
            is_within(&wanted, &found) && is_within(&found, &most)
        }
        ChangeKind::Cancellation => {
            verdict.count("fees kept", found.len() as u64);
            found == paid
        }
        ChangeKind::Other => found == paid,
    };
    (!is_right).then(|| {
        format!(
            "{} changed the fees from {paid:?} to {found:?}",
            step.command.operation.name()
        )
    })
}
