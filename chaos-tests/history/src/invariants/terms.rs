//! The part of invariant I7 about terms of refund and change, without any code of the product. `fees` calls it.
//!
//! A hold has the catalogue's terms. A buyer cancels and exchanges only as the booking's terms allow, and pays their
//! fees; staff pay none. It assumes that no booked slot leaves the catalogue. For an exchange that returns money it knows
//! only bounds of the fee, and of the terms after an exchange only that a product's are not milder than before.

use std::ops::RangeInclusive;

use rotunda_booking::catalogue::{TermStep, Terms, VenueDefinition};
use rotunda_booking::command::Operation;
use rotunda_booking::money::Payable;
use rotunda_booking::outcome::{BookingStatus, BookingView, LineView, RefusalCode};
use rotunda_booking::time::{HOUR, Timestamp};

use super::evidence::Step;
use super::fees::{Change, ChangeKind};
use super::verdict::Verdict;

/// The ids of the fees for a refund and for a change. Pairs in this module have the same order.
const FEES: [&str; 2] = ["terms:refund", "terms:change"];

fn terms_of(view: &BookingView, product: &str) -> Terms {
    let found = view.terms.iter().find(|terms| terms.product == product);
    found.map(|found| found.terms.clone()).unwrap_or_default()
}

/// The steps of refund and of change that apply to a line; `None` after the last deadline.
fn steps(view: &BookingView, line: &LineView, now: Timestamp) -> [Option<TermStep>; 2] {
    let terms = terms_of(view, &line.slot.product);
    let is_open = |step: &TermStep| line.slot.start.0 - now.0 > i64::from(step.until_hours_before) * HOUR;
    [terms.refund, terms.change]
        .map(|rule| rule.map_or(Some(TermStep::default()), |rule| rule.into_iter().find(is_open)))
}

fn fee(step: TermStep, quantity: u32, price: i64) -> i64 {
    price.min(step.fee * i64::from(quantity) + price * i64::from(step.fee_basis_points) / 10_000)
}

fn charged(view: &BookingView, id: &str) -> i64 {
    let fees = view.goods.iter().filter(|good| good.good == id && !good.cancelled);
    fees.map(|fee| fee.total).sum()
}

fn remaining(view: &BookingView) -> impl Iterator<Item = &LineView> {
    view.lines.iter().filter(|line| !line.cancelled)
}

pub(super) fn hold_error(venue: &VenueDefinition, view: &BookingView) -> Option<String> {
    view.lines.iter().find_map(|line| {
        let product = venue.products.iter().find(|known| known.slug == line.slot.product)?;
        let offered = Terms {
            refund: product.terms.refund.clone().or_else(|| venue.terms.refund.clone()),
            change: product.terms.change.clone().or_else(|| venue.terms.change.clone()),
        };
        let found = terms_of(view, &product.slug);
        (found != offered).then(|| format!("a hold has the terms {found:?}, the catalogue {offered:?}"))
    })
}

/// Terms refuse only a buyer, and only if the last deadline of a line has passed.
pub(super) fn refusal_error(
    step: &Step,
    code: RefusalCode,
    booking: Option<&BookingView>,
    verdict: &mut Verdict,
) -> Option<String> {
    let rule = [RefusalCode::NotRefundable, RefusalCode::NotChangeable]
        .iter()
        .position(|known| *known == code)?;
    verdict.count("refusals by terms", 1);
    let is_named = |number| match &step.command.operation {
        Operation::Cancel { lines, .. } => {
            code == RefusalCode::NotRefundable && (lines.is_empty() || lines.contains(&number))
        }
        other => matches!(other, Operation::Rebook { .. }),
    };
    let is_late = booking.is_some_and(|view| {
        let mut lines = (0..)
            .zip(&view.lines)
            .filter(|(number, line)| is_named(*number) && !line.cancelled);
        lines.any(|(_, line)| steps(view, line, step.now)[rule].is_none())
    });
    (step.by.is_staff() || !is_late).then(|| format!("a request that the terms allow was refused as {}", code.as_str()))
}

pub(super) fn change_error(change: &Change<'_>, verdict: &mut Verdict) -> Option<String> {
    let Change {
        step,
        kind,
        before,
        after,
    } = *change;
    let (name, is_buyer) = (step.command.operation.name(), !step.by.is_staff());
    let keeps_terms = match kind {
        ChangeKind::Exchange(at) => remaining(after).all(|line| !is_milder(change, line, at)),
        _ => before.terms == after.terms,
    };
    if !keeps_terms {
        return Some(format!(
            "{name} changed the terms from {:?} to {:?}",
            before.terms, after.terms
        ));
    }
    let expected = match kind {
        ChangeKind::FullRefund => Some(FEES.map(|id| -charged(before, id)).map(|all| all..=all)),
        ChangeKind::Cancellation if is_buyer => cancellation_fee(change).map(|fee| [fee..=fee, 0..=0]),
        ChangeKind::Exchange(at) if is_buyer => exchange_fees(change, at),
        _ => Some([0..=0, 0..=0]),
    };
    let Some(expected) = expected else {
        return Some(format!("{name} was granted after the last deadline of its terms"));
    };
    let found = FEES.map(|id| charged(after, id) - charged(before, id));
    let counters = match step.command.operation {
        Operation::Order(_) => ["refund fees of orders", "change fees of orders"],
        _ => ["refund fees", "change fees"],
    };
    for (counter, _) in counters.into_iter().zip(found).filter(|(_, fee)| *fee > 0) {
        verdict.count(counter, 1);
    }
    let is_right = expected.iter().zip(&found).all(|(bounds, fee)| bounds.contains(fee));
    (!is_right).then(|| format!("{name} charged {found:?} for refund and change; the terms say {expected:?}"))
}

/// True if the booking had the product of this new line before, on terms that would now allow less or charge more.
fn is_milder(change: &Change<'_>, line: &LineView, at: Timestamp) -> bool {
    let mut pairs = steps(change.before, line, at)
        .into_iter()
        .zip(steps(change.after, line, at));
    remaining(change.before).any(|old| old.slot.product == line.slot.product)
        && pairs.any(|(old, new)| {
            new.is_some_and(|new| {
                old.is_none_or(|old| new.fee < old.fee || new.fee_basis_points < old.fee_basis_points)
            })
        })
}

/// `None` if the terms allow no refund.
fn cancellation_fee(
    &Change {
        step, before, after, ..
    }: &Change<'_>,
) -> Option<i64> {
    let ends = after.status == BookingStatus::Cancelled;
    let lines = before
        .lines
        .iter()
        .zip(&after.lines)
        .filter(|(old, new)| !old.cancelled && (ends || new.cancelled));
    lines
        .map(|(line, _)| Some(fee(steps(before, line, step.now)[0]?, line.quantity, line.total)))
        .sum()
}

/// The bounds of both fees; `None` if the terms allow no change.
fn exchange_fees(
    &Change {
        step, before, after, ..
    }: &Change<'_>,
    at: Timestamp,
) -> Option<[RangeInclusive<i64>; 2]> {
    let mut further = after.lines.clone();
    let mut old: Vec<_> = remaining(before).map(|line| (line, line.quantity)).collect();
    for (line, given_up) in &mut old {
        for same in further
            .iter_mut()
            .filter(|new| (&new.slot, &new.unit) == (&line.slot, &line.unit))
        {
            let kept = same.quantity.min(*given_up);
            (*given_up, same.quantity) = (*given_up - kept, same.quantity - kept);
        }
    }
    let has_new_tickets = further.iter().any(|line| line.quantity > 0);
    let price = |view| remaining(view).map(|line| line.total).sum::<i64>();
    let returned = (price(before) - price(after)).max(0);
    // An order lowers the new price instead of charging a difference that no provider takes.
    let is_waived = matches!(step.command.operation, Operation::Order(_)) && before.total == after.total;
    let surely_returned = (returned - i64::from(is_waived) * Payable::of(&after.currency).minimum).max(0);
    let (mut least, mut most, mut fixed) = ([returned, 0], [0, 0], 0);
    for &(line, given_up) in &old {
        let [refund, change] = steps(before, line, at);
        // The lines share the returned money, so the mildest and the strictest step are the bounds.
        least[0] = least[0].min(refund.map_or(surely_returned, |refund| fee(refund, 0, surely_returned)));
        most[0] = most[0].max(refund.map_or(returned, |refund| fee(refund, 0, returned)));
        fixed += refund.map_or(0, |refund| refund.fee * i64::from(given_up));
        if given_up > 0 && has_new_tickets {
            let (worth, quantity) = (line.total * i64::from(given_up), i64::from(line.quantity));
            least[1] += fee(change?, given_up, worth / quantity);
            most[1] += fee(change?, given_up, (worth + quantity - 1) / quantity);
        }
    }
    // Each line's fee is rounded down.
    let lowest = (least[0] - old.len() as i64).max(0);
    Some([lowest..=returned.min(most[0] + fixed), least[1]..=most[1]])
}
