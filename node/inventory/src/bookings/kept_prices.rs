//! Prices in an exchange: a ticket whose slot and type stay the same keeps the price at
//! which it was sold. Otherwise a family that adds a child would lose its early-bird price, and an exchange for the
//! same places would refund a price that has fallen since. All other tickets cost what availability shows.
//! A group that becomes too small loses its group price.
//! Before version 4 of the rules, this holds only for products with price rules.

use rotunda_booking::command::Rules;
use rotunda_booking::money;
use rotunda_booking::outcome::{Refusal, RefusalCode};
use rotunda_booking::time::Timestamp;

use super::hold::{MAX_LINES, loses_group_price};
use super::rows::{Booking, Line, Lines, Marks};
use crate::catalogue::Catalogue;

/// The lines of a booking that keep their prices, each with the product's tax rate.
pub(super) struct KeptPrices(Vec<(Line, u32)>);

impl KeptPrices {
    pub(crate) fn of(catalogue: &Catalogue, booking: &Booking, wanted: &[Line], rules: Rules) -> Self {
        let definition = &catalogue.definition;
        let with_rate = |line: &Line| {
            let product = catalogue.product_of(line.product)?;
            (rules >= Rules::V4 || !product.pricing.rules.is_empty()).then(|| (*line, product.tax_rate(definition)))
        };
        Self(
            booking
                .remaining_lines()
                .filter(|(_, line)| !loses_group_price(catalogue, booking.channel, line, [&booking.lines, wanted]))
                .filter_map(|(_, line)| with_rate(line))
                .collect(),
        )
    }

    /// The tax rate with which [`KeptPrices::apply`] prices this line, if it has tickets that the booking has already.
    pub(crate) fn tax_rate(&self, line: &Line) -> Option<u32> {
        let found = self.0.iter().find(|(old, _)| tickets(old) == tickets(line));
        found.map(|(_, rate)| *rate)
    }

    /// Gives the tickets that the booking has already their old prices. A line has one price, so a line with further
    /// tickets at another price becomes two.
    pub(crate) fn apply(&self, lines: Lines) -> Result<Lines, Refusal> {
        if self.0.is_empty() {
            return Ok(lines);
        }
        let mut unused = self.0.clone();
        let mut priced = Lines::with_capacity(lines.len());
        for line in lines {
            let Some(tax_rate) = self.tax_rate(&line) else {
                priced.push(line);
                continue;
            };
            // Unit price, whether that is a group price, and quantity.
            let mut parts: Vec<(i64, bool, u32)> = Vec::new();
            let mut further = line.quantity;
            for (old, _) in unused.iter_mut().filter(|(old, _)| tickets(old) == tickets(&line)) {
                let kept = old.quantity.min(further);
                old.quantity -= kept;
                further -= kept;
                add(&mut parts, old, kept);
            }
            add(&mut parts, &line, further);
            for (unit_price, is_of_group, quantity) in parts {
                let total = money::line_total(unit_price, quantity).ok_or_else(too_large)?;
                priced.push(Line {
                    quantity,
                    unit_price,
                    total,
                    tax: money::contained_tax(total, tax_rate),
                    marks: line.marks.with(Marks::GROUP_PRICE, is_of_group),
                    ..line
                });
            }
        }
        if priced.len() > MAX_LINES {
            return Err(too_large());
        }
        Ok(priced)
    }
}

/// The slot and type of a line's tickets.
fn tickets(line: &Line) -> (u16, u16, Timestamp) {
    (line.product, line.unit, line.start)
}

fn add(parts: &mut Vec<(i64, bool, u32)>, priced: &Line, quantity: u32) {
    match parts.last_mut() {
        _ if quantity == 0 => {}
        Some((price, _, sum)) if *price == priced.unit_price => *sum += quantity,
        _ => parts.push((priced.unit_price, priced.marks.has(Marks::GROUP_PRICE), quantity)),
    }
}

fn too_large() -> Refusal {
    let detail = "the tickets have too many different prices for one booking; book the further ones separately";
    Refusal::new(RefusalCode::TooLarge, detail)
}
