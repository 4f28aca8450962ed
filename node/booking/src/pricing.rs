//! Price rules: what a ticket for a slot costs at one moment.
//!
//! [`unit_price`] is the only place that evaluates them. A hold calls it with the time of its log entry and stores the
//! result in the booking's line. Routers call it with their own clock to show prices before the hold.
//!
//! Local dates and times follow from the UTC offset that is stored with the slot, because the apply path has no time
//! zone table. If the clocks change between sale and visit, the count of days ahead therefore changes an hour before or
//! after local midnight. Only confirmed places count as sold: holds are free, so anybody could raise prices with them.

mod choice;
mod fees;

use std::ops::RangeInclusive;

pub use self::choice::{Choice, ChosenUnit};
pub use self::fees::{FeeDue, fees_due, total_with_fees};
use crate::catalogue::bounds::{DEFAULT_MAX_AMOUNT, MAX_PRICE, MAX_PRICE_RULES};
use crate::catalogue::{PriceRule, ProductDefinition, UnitDefinition};
use crate::command::Channel;
use crate::money;
use crate::outcome::SlotView;
use crate::time::{MINUTE, ServiceDay, Timestamp};

const MINUTES_PER_DAY: i64 = 24 * 60;

/// 100 % in basis points.
const WHOLE: i64 = 10_000;

/// What price rules know of the buyer.
#[derive(Clone, Copy, Debug)]
pub struct Basket<'a> {
    /// The sales channel.
    pub channel: Channel,
    /// The id and quantity of each unit that is bought in the slot.
    pub units: &'a [(&'a str, u32)],
}

impl Basket<'_> {
    /// One ticket of any unit.
    #[must_use]
    pub const fn single(channel: Channel) -> Self {
        Self { channel, units: &[] }
    }

    /// Whether the rule's channels and minimum quantity are met. Only the units that it concerns count, so that free
    /// tickets cannot fill up a group.
    #[must_use]
    pub fn meets(&self, rule: &PriceRule) -> bool {
        let counted = self.units.iter().filter(|(unit, _)| rule.concerns(unit));
        let quantity = || counted.map(|(_, quantity)| u64::from(*quantity)).sum::<u64>().max(1);
        rule.channels.allows(self.channel) && rule.min_quantity.is_none_or(|min| quantity() >= u64::from(min))
    }
}

/// What price rules know of the slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sale {
    /// Start of the slot.
    pub start: Timestamp,
    /// UTC offset of local time at the start, in minutes.
    pub offset_minutes: i16,
    /// Places of the slot.
    pub capacity: u32,
    /// Places of the slot that are confirmed before this sale.
    pub confirmed: u32,
    /// Time of the sale.
    pub now: Timestamp,
}

impl Sale {
    /// A sale of this slot at `now`.
    #[must_use]
    pub fn of(slot: &SlotView, now: Timestamp) -> Self {
        Self {
            start: slot.slot.start,
            offset_minutes: slot.slot.offset_minutes,
            capacity: slot.capacity,
            confirmed: slot.confirmed,
            now,
        }
    }

    /// Whether the sale meets the rule's conditions, except those of [`Basket::meets`].
    #[must_use]
    pub fn matches(&self, rule: &PriceRule) -> bool {
        let (day, minute) = local(self.start, self.offset_minutes);
        let (today, _) = local(self.now, self.offset_minutes);
        // A slot that began before midnight may still be on sale after it.
        let days_ahead = (i64::from(day.0) - i64::from(today.0)).max(0);
        let (has_begun, has_ended) = (minute >= rule.from_minute, minute >= rule.to_minute);
        let is_in_time = if rule.from_minute < rule.to_minute {
            has_begun && !has_ended
        } else {
            has_begun || !has_ended
        };
        let is_sold = |share: u32| {
            u64::from(self.confirmed) * WHOLE.unsigned_abs() >= u64::from(share) * u64::from(self.capacity)
        };
        is_in_time
            && rule.days >> day.weekday() & 1 == 1
            && rule.dates.allows(day)
            && rule.first_day.is_none_or(|first| day >= first)
            && rule.last_day.is_none_or(|last| day <= last)
            && rule.min_days_ahead.is_none_or(|min| days_ahead >= min.into())
            && rule.max_days_ahead.is_none_or(|max| days_ahead <= max.into())
            && rule.min_sold_basis_points.is_none_or(is_sold)
    }

    /// The product's matching rules as bits. Sales with the same bits have the same prices for one basket.
    #[must_use]
    pub fn matching(&self, product: &ProductDefinition) -> u64 {
        const { assert!(MAX_PRICE_RULES <= 64) };
        let rules = product.pricing.rules.iter();
        rules.fold(0, |bits, rule| bits << 1 | u64::from(self.matches(rule)))
    }
}

/// The price of one unit in minor units, tax included. A changed price is raised to a multiple of `step`.
#[inline]
#[must_use]
pub fn unit_price(
    product: &ProductDefinition,
    unit: &UnitDefinition,
    sale: &Sale,
    basket: &Basket<'_>,
    step: i64,
) -> i64 {
    if product.pricing.rules.is_empty() {
        return unit.price;
    }
    price_by_rules(product, unit, sale, basket, step)
}

/// The prices that a buyer may name for a unit that costs `price` in the slot. They end at the unit's `max_price`, or
/// without one where a slip of the finger is likelier than generosity.
#[must_use]
pub fn named_prices(product: &ProductDefinition, unit: &UnitDefinition, price: i64) -> RangeInclusive<i64> {
    let Some(suggested) = unit.rules.suggested_price else {
        return price..=price;
    };
    let ceiling = product
        .pricing
        .limits_of(&unit.slug)
        .and_then(|limits| limits.max_price);
    let ceiling = ceiling.unwrap_or(suggested.saturating_mul(100).clamp(DEFAULT_MAX_AMOUNT, MAX_PRICE));
    price..=ceiling.max(suggested).max(price)
}

/// The last matching rule with a price for the unit replaces its list price, and the changes of all add up.
fn price_by_rules(
    product: &ProductDefinition,
    unit: &UnitDefinition,
    sale: &Sale,
    basket: &Basket<'_>,
    step: i64,
) -> i64 {
    let (mut set, mut change, mut is_free) = (None, 0, false);
    for rule in product
        .pricing
        .rules
        .iter()
        .filter(|rule| rule.concerns(&unit.slug) && sale.matches(rule) && basket.meets(rule))
    {
        set = rule.price_of(&unit.slug).or(set);
        change += i64::from(rule.basis_points);
        // Rules without these conditions are those of released catalogues, in which the floor always holds.
        let is_released =
            || rule.dates.0.is_empty() && rule.units.is_empty() && rule.channels.0 == 0 && rule.min_quantity.is_none();
        is_free |= i64::from(rule.basis_points) == -WHOLE && !is_released();
    }
    if is_free || set == Some(0) {
        return 0;
    }
    changed_price(product, unit, set.unwrap_or(unit.price), change, step)
}

/// The price `base` after a `change` in basis points: rounded to a whole minor unit, halves up, and kept within the
/// unit's floor and ceiling. It is never negative. A changed price is first raised to a multiple of `step`, which is
/// [`Payable::step`](money::Payable::step). Rules before version 4 do not raise it, so a router never shows less than
/// they charge.
fn changed_price(product: &ProductDefinition, unit: &UnitDefinition, base: i64, change: i64, step: i64) -> i64 {
    let whole = i128::from(WHOLE);
    let exact = i128::from(base) * (whole + i128::from(change)).max(0);
    let price = i64::try_from((exact + whole / 2) / whole).unwrap_or(MAX_PRICE);
    let price = if change == 0 {
        price
    } else {
        money::round_up(price, step)
    };
    let limits = product.pricing.limits_of(&unit.slug);
    let floor = limits.and_then(|limits| limits.min_price).unwrap_or(0);
    let ceiling = limits.and_then(|limits| limits.max_price).unwrap_or(MAX_PRICE);
    // Not `clamp(floor, ceiling)`, which would panic if a definition that was never validated had them reversed.
    price.max(floor).min(ceiling).clamp(0, MAX_PRICE)
}

/// The first instant after `now` at which time alone can change the price of a slot with this UTC offset.
#[must_use]
pub fn next_change(now: Timestamp, offset_minutes: i16) -> Timestamp {
    let (today, _) = local(now, offset_minutes);
    Timestamp(0).plus_minutes((i64::from(today.0) + 1) * MINUTES_PER_DAY - i64::from(offset_minutes))
}

/// The local date of an instant, and the minutes after its midnight.
fn local(instant: Timestamp, offset_minutes: i16) -> (ServiceDay, u16) {
    let minutes = instant.0.div_euclid(MINUTE) + i64::from(offset_minutes);
    let day = minutes.div_euclid(MINUTES_PER_DAY);
    let day = day.clamp(i32::MIN.into(), i32::MAX.into()) as i32;
    (ServiceDay(day), minutes.rem_euclid(MINUTES_PER_DAY) as u16)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test may panic")]

    use proptest::prelude::*;

    use super::*;
    use crate::catalogue::PriceLimits;
    use crate::catalogue::encoding::tests::plain_venue;

    fn sale(start: &str, now: &str) -> Sale {
        let (start, offset_minutes) = Timestamp::parse_with_offset(start).unwrap();
        Sale {
            start,
            offset_minutes,
            capacity: 10,
            confirmed: 0,
            now: Timestamp::parse_rfc3339(now).unwrap(),
        }
    }

    fn starting(start: &str) -> Sale {
        sale(start, "2027-01-01T00:00:00Z")
    }

    fn rule(change: impl FnOnce(&mut PriceRule)) -> PriceRule {
        let mut rule = PriceRule::always(1);
        change(&mut rule);
        rule
    }

    /// The price of a unit under rules that always match.
    fn price(list: i64, changes: &[i32], min_price: Option<i64>, max_price: Option<i64>) -> i64 {
        let mut product = plain_venue().products.remove(0);
        product.units[0].price = list;
        product.pricing.rules = changes.iter().copied().map(PriceRule::always).collect();
        product.pricing.limits = vec![PriceLimits {
            unit: product.units[0].slug.clone(),
            min_price,
            max_price,
        }];
        let sale = starting("2027-01-15T10:00:00+00:00");
        unit_price(&product, &product.units[0], &sale, &Basket::single(Channel::Web), 1)
    }

    #[test]
    fn rules_add_up_and_the_sum_is_rounded_once() {
        assert_eq!(price(1_400, &[-1_000, 1_500], None, None), 1_470);
        assert_eq!(price(5, &[-1_000], None, None), 5);
        assert_eq!(price(5, &[-1_000, -1], None, None), 4);
        assert_eq!(price(4, &[1_000, 1_000], None, None), 5);
        assert_eq!(price(0, &[5_000], None, None), 0);
    }

    #[test]
    fn prices_stay_between_floor_and_ceiling() {
        assert_eq!(price(1_400, &[-5_000], Some(1_000), Some(1_800)), 1_000);
        assert_eq!(price(1_400, &[5_000], Some(1_000), Some(1_800)), 1_800);
        assert_eq!(price(1_400, &[-8_000, -8_000], None, None), 0);
        assert_eq!(price(MAX_PRICE, &[100_000], None, None), MAX_PRICE);
    }

    #[test]
    fn weekday_date_and_time_are_local() {
        // In UTC it is still Friday.
        let saturday = starting("2027-01-16T09:00:00+13:45");
        assert!(saturday.matches(&rule(|rule| rule.days = 1 << 5)));
        assert!(!saturday.matches(&rule(|rule| rule.days = 1 << 4)));
        let day = |day| ServiceDay::from_civil(2027, 1, day);
        assert!(saturday.matches(&rule(|rule| (rule.first_day, rule.last_day) = (day(16), day(16)))));
        assert!(!saturday.matches(&rule(|rule| rule.first_day = day(17))));
        assert!(!saturday.matches(&rule(|rule| rule.last_day = day(15))));
    }

    #[test]
    fn a_span_has_its_start_but_not_its_end_and_may_contain_midnight() {
        let matching = |from: u16, to: u16| {
            let rule = rule(|rule| (rule.from_minute, rule.to_minute) = (from * 60, to * 60));
            ["00:00", "00:55", "01:00", "21:55", "22:00", "23:55"]
                .map(|time| u8::from(starting(&format!("2027-01-15T{time}:00-05:00")).matches(&rule)))
        };
        assert_eq!(matching(1, 22), [0, 0, 1, 1, 0, 0]);
        assert_eq!(matching(22, 1), [1, 1, 0, 0, 1, 1]);
        assert_eq!(matching(22, 0), [0, 0, 0, 0, 1, 1]);
        assert_eq!(matching(0, 24), [1; 6]);
    }

    #[test]
    fn days_ahead_change_at_local_midnight() {
        let start = "2027-01-15T10:00:00+05:45";
        let before = sale(start, "2027-01-01T23:59:59.999+05:45");
        let after = sale(start, "2027-01-02T00:00:00+05:45");
        let early = rule(|rule| rule.min_days_ahead = Some(14));
        let late = rule(|rule| rule.max_days_ahead = Some(13));
        assert!(before.matches(&early) && !before.matches(&late));
        assert!(!after.matches(&early) && after.matches(&late));
        assert_eq!(next_change(before.now, before.offset_minutes), after.now);
        assert_eq!(
            next_change(after.now, after.offset_minutes),
            after.now.plus_minutes(1_440)
        );
    }

    #[test]
    fn the_share_sold_is_exact() {
        let busy = rule(|rule| rule.min_sold_basis_points = Some(6_667));
        let with = |confirmed, capacity| Sale {
            confirmed,
            capacity,
            ..starting("2027-01-15T10:00:00+00:00")
        };
        assert!(!with(2, 3).matches(&busy));
        assert!(!with(6_666, 10_000).matches(&busy));
        assert!(with(6_667, 10_000).matches(&busy));
    }

    proptest! {
        #[test]
        fn any_input_gives_a_price_within_bounds(
            list in 0..=MAX_PRICE, changes: Vec<i32>, floor: Option<i64>, ceiling: Option<i64>,
            (start, offset_minutes, capacity, confirmed, now) in any::<(i64, i16, u32, u32, i64)>(), share: u32,
        ) {
            prop_assert!((0..=MAX_PRICE).contains(&price(list, &changes, floor, ceiling)));
            let sale = Sale { start: Timestamp(start), offset_minutes, capacity, confirmed, now: Timestamp(now) };
            let _ = sale.matches(&rule(|rule| rule.min_sold_basis_points = Some(share)));
            let _ = next_change(sale.now, offset_minutes);
        }
    }
}
