//! What the lines of a booking must cost, by the catalogue's prices, price rules and tax rates. This shares no code
//! with the product. `ledger` uses it.

use rotunda_booking::catalogue::{PriceRule, ProductDefinition};
use rotunda_booking::command::Rules;
use rotunda_booking::goods::{FIRST_LINE, GoodView};
use rotunda_booking::money::Payable;
use rotunda_booking::outcome::{BookingView, LineView};
use rotunda_booking::time::Timestamp;

use super::evidence::Step;
use super::pools::Pools;
use super::verdict::Verdict;

/// 100 % in basis points.
const WHOLE: i64 = 10_000;
const MINUTES_A_DAY: i64 = 24 * 60;

/// The number and total of each slot line and good that was not cancelled individually. Fees are left out.
pub(super) fn live_totals(view: &BookingView) -> impl Iterator<Item = (u16, i64)> {
    let lines = (0..)
        .zip(&view.lines)
        .map(|(number, line)| (number, line.total, line.cancelled));
    let goods = (FIRST_LINE..).zip(&view.goods).filter(|(_, good)| !good.is_fee());
    let all = lines.chain(goods.map(|(number, good)| (number, good.total, good.cancelled)));
    all.filter_map(|(number, total, cancelled)| (!cancelled).then_some((number, total)))
}

/// Tax is rounded to the nearest minor unit, such as a cent, so each rounding moves it by at most half of one.
pub(super) fn is_rounded_tax(tax: i64, total: i64, basis_points: u32, roundings: u8) -> bool {
    let gross = i128::from(WHOLE) + i128::from(basis_points);
    2 * (i128::from(tax) * gross - i128::from(total) * i128::from(basis_points)).abs() <= gross * i128::from(roundings)
}

/// Compares the totals of a booking that has no discount with its unit prices.
pub(super) fn sum_errors(view: &BookingView) -> Vec<String> {
    let lines = view
        .lines
        .iter()
        .map(|line| (line.quantity, line.unit_price, line.total));
    let goods = view
        .goods
        .iter()
        .map(|good| (good.quantity, good.unit_price, good.total));
    let error = |(quantity, each, total): (u32, i64, i64)| {
        (each.checked_mul(quantity.into()) != Some(total)).then(|| format!("{quantity} x {each} do not sum to {total}"))
    };
    let mut wrong: Vec<String> = lines.chain(goods).filter_map(error).collect();
    if live_totals(view).map(|(_, total)| total).sum::<i64>() + super::fees::kept(view) != view.total {
        wrong.push(format!("the lines do not sum to {}", view.total));
    }
    wrong
}

/// Compares the slot lines that a step has priced with the catalogue. `pools` do not contain them yet. `before` are
/// the lines that a rebooking replaces: tickets that stay keep their price, before version 4 of the rules only if their
/// product has price rules.
pub(super) fn line_errors(
    pools: &Pools,
    view: &BookingView,
    mut before: Vec<LineView>,
    step: &Step,
    verdict: &mut Verdict,
) -> Vec<String> {
    let (venue, mut wrong) = (view.id.venue, Vec::new());
    let Some(definition) = pools.definition(venue) else {
        return wrong;
    };
    let smallest = if step.rules >= Rules::V4 {
        Payable::of(&view.currency).step
    } else {
        1
    };
    for line in &view.lines {
        let product = definition.products.iter().find(|known| known.slug == line.slot.product);
        let rules = product.map_or(&[][..], |product| &product.pricing.rules);
        let sold = pools
            .slot(venue, &line.slot)
            .map_or((0, 0), |slot| (slot.confirmed, slot.capacity()));
        let matching = rules.iter().filter(|rule| applies(rule, line, sold, step.now));
        let change: i64 = matching.map(|rule| i64::from(rule.basis_points)).sum();
        verdict.count("prices changed by rules", u64::from(change != 0));
        let mut prices = Vec::new();
        let mut further = line.quantity;
        let keeps = step.rules >= Rules::V4 || !rules.is_empty();
        let stays = |old: &&mut LineView| keeps && (&old.slot, &old.unit) == (&line.slot, &line.unit);
        for old in before.iter_mut().filter(stays) {
            let kept = old.quantity.min(further);
            (old.quantity, further) = (old.quantity - kept, further - kept);
            prices.extend((kept > 0).then_some(Some(old.unit_price)));
        }
        prices.extend((further > 0).then(|| changed_price(product?, &line.unit, change, smallest)));
        if let Some(price) = prices.iter().find(|price| **price != Some(line.unit_price)) {
            let (unit, charged) = (&line.unit, line.unit_price);
            wrong.push(format!("{unit} is priced {charged}, {price:?} in the catalogue"));
        }
        let rate = product.and_then(|product| product.pricing.tax_basis_points);
        wrong.extend(tax_error(
            line.tax,
            line.total,
            rate.unwrap_or(definition.tax_basis_points),
        ));
    }
    wrong
}

/// Compares the goods of a new hold with the catalogue.
pub(super) fn goods_errors(pools: &Pools, view: &BookingView) -> Vec<String> {
    let Some(definition) = pools.definition(view.id.venue) else {
        return Vec::new();
    };
    let error = |sold: &GoodView| match definition.goods.iter().find(|good| good.slug == sold.good) {
        Some(good) if (good.min_amount..=good.max_amount).contains(&sold.unit_price) => {
            tax_error(sold.tax, sold.total, good.tax_basis_points)
        }
        _ => Some(format!("the catalogue has no {} for {}", sold.good, sold.unit_price)),
    };
    view.goods
        .iter()
        .filter(|good| !good.is_fee())
        .filter_map(error)
        .collect()
}

fn tax_error(tax: i64, total: i64, rate: u32) -> Option<String> {
    let is_wrong = !is_rounded_tax(tax, total, rate, 1);
    is_wrong.then(|| format!("{tax} is not the tax contained in {total} at {rate} basis points"))
}

fn applies(rule: &PriceRule, line: &LineView, (confirmed, capacity): (i64, i64), now: Timestamp) -> bool {
    let local = |at: Timestamp| at.0.div_euclid(60_000) + i64::from(line.slot.offset_minutes);
    let start = local(line.slot.start);
    let (day, minute) = (start.div_euclid(MINUTES_A_DAY), start.rem_euclid(MINUTES_A_DAY));
    let ahead = (day - local(now).div_euclid(MINUTES_A_DAY)).max(0);
    let (from, to) = (i64::from(rule.from_minute), i64::from(rule.to_minute));
    let length = if from < to {
        to - from
    } else {
        to + MINUTES_A_DAY - from
    };
    // Day 0 was a Thursday, and bit 0 is Monday.
    rule.days & (1 << (day + 3).rem_euclid(7)) != 0
        && (minute - from).rem_euclid(MINUTES_A_DAY) < length
        && rule.first_day.is_none_or(|first| i64::from(first.0) <= day)
        && rule.last_day.is_none_or(|last| day <= i64::from(last.0))
        && rule.min_days_ahead.is_none_or(|min| i64::from(min) <= ahead)
        && rule.max_days_ahead.is_none_or(|max| ahead <= i64::from(max))
        && i64::from(rule.min_sold_basis_points.unwrap_or(0)) * capacity <= confirmed * WHOLE
}

fn changed_price(product: &ProductDefinition, unit: &str, change: i64, smallest: i64) -> Option<i64> {
    let list = product.units.iter().find(|known| known.slug == unit)?.price;
    let price = list.checked_mul((WHOLE + change).max(0))?.checked_add(WHOLE / 2)? / WHOLE;
    let price = if change == 0 {
        price
    } else {
        price + (-price).rem_euclid(smallest)
    };
    let limits = product.pricing.limits.iter().find(|limits| limits.unit == unit);
    let (floor, ceiling) = limits.map_or((None, None), |limits| (limits.min_price, limits.max_price));
    Some(price.max(floor.unwrap_or(0)).min(ceiling.unwrap_or(i64::MAX)))
}
