//! The part of invariant I7 about booking fees: a hold has the fees of the catalogue, an exchange charges only further
//! tickets, and a buyer gets no fee back. This shares no code with the product. It assumes that a fee id has one amount
//! at a venue throughout the history, and leaves out orders at venues with bundles.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{Per, VenueDefinition};
use rotunda_booking::command::Operation;
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::outcome::BookingView;
use rustc_hash::FxHashMap;

use super::evidence::{Evidence, Step, catalogue_of};
use super::leg_changes::LegChange;
use super::orders;
use super::verdict::{Finding, Verdict};

/// The sum of the fees that a booking has not returned.
pub(super) fn kept(view: &BookingView) -> i64 {
    let fees = view.goods.iter().filter(|good| good.is_fee() && !good.cancelled);
    fees.map(|fee| fee.total).sum()
}

/// Amounts by fee id.
type Amounts<'e> = BTreeMap<&'e str, i64>;

/// The booking fees that a booking has not returned. The ids of other fees have a colon.
fn charged(view: &BookingView) -> Amounts<'_> {
    let mut amounts = Amounts::new();
    for fee in view
        .goods
        .iter()
        .filter(|good| good.is_fee() && !good.cancelled && !good.good.contains(':'))
    {
        *amounts.entry(&fee.good).or_default() += fee.total;
    }
    amounts
}

/// The fees of the catalogue for a booking's remaining lines.
fn due<'e>(venue: &'e VenueDefinition, view: &BookingView) -> Amounts<'e> {
    let mut amounts = Amounts::new();
    for line in view.lines.iter().filter(|line| !line.cancelled) {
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

pub(super) fn check(evidence: &Evidence<'_>, verdict: &mut Verdict) {
    let mut venues: BTreeMap<VenueNo, &VenueDefinition> = BTreeMap::new();
    // The newest view of each booking, and the first of each leg.
    let mut known: FxHashMap<BookingId, &BookingView> = FxHashMap::default();
    for (shard, step) in evidence.steps().filter(|(_, step)| step.effect().is_some()) {
        let operation = &step.command.operation;
        venues.extend(catalogue_of(operation).map(|definition| (step.command.venue, definition)));
        let Some(venue) = venues.get(&step.command.venue) else {
            continue;
        };
        let view = match (operation, step.legs.first()) {
            (_, Some(LegChange::Held(view))) if venue.checkout.bundles.is_empty() => Some(&**view),
            (Operation::Order(_), _) => None,
            _ => step.booking_after(),
        };
        let has_fees = venue.products.iter().any(|product| !product.fees.is_empty());
        let Some(view) = view.filter(|view| has_fees || kept(view) != 0) else {
            continue;
        };
        if let Some(text) = error(venue, step, known.insert(view.id, view), view, verdict) {
            let finding = Finding::new(format!("shard {shard} at index {}: {text}", step.index));
            verdict.add(finding.line(step.line).entry(shard, step.index).booking(view.id));
        }
    }
    for order in orders::all(evidence) {
        let mut cancellations = order.view.order.state.cancellations.iter();
        let has_lost = |leg: &&BookingView| {
            known
                .get(&leg.id)
                .is_some_and(|held| !is_within(&charged(held), &charged(leg)))
        };
        if cancellations.all(|one| !one.by_staff && one.by_venue.is_none()) && order.legs.iter().any(has_lost) {
            verdict.add(order.finding("its buyer got a fee back"));
        }
    }
}

fn error(
    venue: &VenueDefinition,
    step: &Step,
    before: Option<&BookingView>,
    after: &BookingView,
    verdict: &mut Verdict,
) -> Option<String> {
    let (found, wanted) = (charged(after), due(venue, after));
    let Some(before) = before else {
        verdict.count("fees charged", found.len() as u64);
        return (found != wanted).then(|| format!("a hold has the fees {found:?}, the catalogue {wanted:?}"));
    };
    let paid = charged(before);
    let is_right = match step.command.operation {
        Operation::Rebook { .. } => {
            verdict.count("fees of exchanges", u64::from(found != paid));
            let (mut most, old) = (paid.clone(), due(venue, before));
            for (id, amount) in &wanted {
                *most.entry(id).or_default() += (amount - old.get(id).unwrap_or(&0)).max(0);
            }
            is_within(&paid, &found) && is_within(&wanted, &found) && is_within(&found, &most)
        }
        Operation::Cancel { .. } if step.command.is_by_staff() => is_within(&found, &paid),
        Operation::Cancel { .. } => {
            verdict.count("fees kept", found.len() as u64);
            found == paid
        }
        _ => found == paid,
    };
    (!is_right).then(|| {
        format!(
            "{} changed the fees from {paid:?} to {found:?}",
            step.command.operation.name()
        )
    })
}
