//! Discounts in the exchange of an order: those of its promo code, and a difference that is too small to be paid.

use rotunda_booking::command::{Channel, Rules};
use rotunda_booking::money;
use rotunda_booking::outcome::Refusal;
use rotunda_booking::time::Timestamp;
use rotunda_booking::vouchers::Discount;

use super::{NewPlaces, must_differ};
use crate::bookings::rows::{Booking, Line};
use crate::catalogue::Catalogue;

impl NewPlaces<'_> {
    /// Gives a discount to the new tickets whose slot begins at one of `starts`. An old ticket passes its discount to a
    /// new one of the same product and type. From version 4 of the rules on, a code for a share does so only if their
    /// prices are the same, and takes its share off all other tickets; what is left of a code for an amount goes to all.
    pub(crate) fn keep_discounts(
        &mut self,
        catalogue: &Catalogue,
        booking: &Booking,
        starts: &[Timestamp],
        rules: Rules,
    ) -> Result<(), Refusal> {
        let share = Discount::share_in(starts).filter(|_| rules >= Rules::V4);
        let step = catalogue.payable(rules).step;
        // For each old line: the tickets that were not passed on yet, and their discount.
        let undiscounted = |line: &Line| line.unit_price.saturating_mul(i64::from(line.quantity));
        let old = booking.remaining_lines().map(|(_, line)| line);
        let mut old: Vec<_> = old
            .map(|line| (line, line.quantity, undiscounted(line) - line.total))
            .filter(|(.., discount)| *discount > 0)
            .collect();
        if old.is_empty() && share.is_none() {
            return Ok(());
        }
        // For each new line: the part of its price that can get a further discount.
        let mut prices = Vec::with_capacity(self.lines.len());
        for line in &mut self.lines {
            let is_included = starts.contains(&line.start);
            let mut wanted = if is_included { line.quantity } else { 0 };
            line.total = undiscounted(line);
            for (known, tickets, discount) in &mut old {
                let passed = wanted.min(*tickets);
                let is_same = (known.product, known.unit) == (line.product, line.unit);
                if passed > 0 && is_same && (share.is_none() || known.unit_price == line.unit_price) {
                    let weights = [i64::from(passed), i64::from(*tickets - passed)];
                    let part = money::split_in_steps(*discount, &weights, step)[0];
                    (wanted, *tickets, *discount) = (wanted - passed, *tickets - passed, *discount - part);
                    line.total = (line.total - part).max(0);
                }
            }
            prices.push(match share {
                Some(_) => line.unit_price.saturating_mul(i64::from(wanted)),
                None if is_included && rules >= Rules::V4 => line.total,
                None => 0,
            });
        }
        let further = match share {
            Some(share) => share.split(&prices, step),
            None => money::take_off(old.iter().map(|(.., discount)| discount).sum(), &prices, step),
        };
        self.take_off(catalogue, &further);
        must_differ(booking, &self.lines)
    }

    /// Lowers the new prices by a difference that no provider would take. A counter can take any.
    pub(crate) fn waive_small_difference(
        &mut self,
        catalogue: &Catalogue,
        booking: &Booking,
        rules: Rules,
    ) -> Result<(), Refusal> {
        let (difference, payable) = (self.difference(booking), catalogue.payable(rules));
        if !(1..payable.minimum).contains(&difference) || booking.channel == Channel::Counter {
            return Ok(());
        }
        let prices: Vec<i64> = self.lines.iter().map(|line| line.total).collect();
        self.take_off(catalogue, &money::take_off(difference, &prices, payable.step));
        must_differ(booking, &self.lines)
    }

    fn take_off(&mut self, catalogue: &Catalogue, discounts: &[i64]) {
        for (index, (line, discount)) in self.lines.iter_mut().zip(discounts).enumerate() {
            line.total -= discount;
            let rate = self.tax_rates.get(index).copied();
            line.tax = money::contained_tax(line.total, rate.unwrap_or_else(|| catalogue.tax_rate(line.product)));
        }
    }
}
