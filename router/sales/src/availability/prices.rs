//! The prices and fees that slots show. They come from the functions that price a hold.

use std::collections::BTreeMap;
use std::sync::Arc;

use rotunda_booking::catalogue::{Per, ProductDefinition, UnitDefinition, VenueDefinition};
use rotunda_booking::command::Channel;
use rotunda_booking::money::Payable;
use rotunda_booking::outcome::SlotView;
use rotunda_booking::pricing::{Basket, ChosenUnit, Sale, fees_due, named_prices, total_with_fees, unit_price};
use rotunda_booking::time::Timestamp;

use crate::views::{Money, SlotPrices, UnitPrice};

/// The price lists of one response. Thousands of slots have only a few different ones, so each is built once.
pub(super) struct PriceLists<'a> {
    definition: &'a VenueDefinition,
    channel: Channel,
    /// The requested [`ChosenUnit`]s with their quantities; empty if there are none.
    party: &'a [(String, u32)],
    /// By the position of the product and its matching rules.
    lists: BTreeMap<(usize, u64), SlotPrices>,
}

impl<'a> PriceLists<'a> {
    pub(super) fn new(definition: &'a VenueDefinition, channel: Channel, party: &'a [(String, u32)]) -> Self {
        Self {
            definition,
            channel,
            party,
            lists: BTreeMap::new(),
        }
    }

    /// The product at this position of the catalogue, and what its units cost in `slot` at the log time `now`.
    pub(super) fn offer(
        &mut self,
        position: usize,
        slot: &SlotView,
        now: Timestamp,
    ) -> Option<(&'a ProductDefinition, SlotPrices)> {
        let product = self.definition.products.get(position)?;
        let sale = Sale::of(slot, now);
        let list = self.lists.entry((position, sale.matching(product)));
        let list = list.or_insert_with(|| prices(product, &sale, self.channel, self.party, &self.definition.currency));
        Some((product, list.clone()))
    }
}

fn prices(
    product: &ProductDefinition,
    sale: &Sale,
    channel: Channel,
    party: &[(String, u32)],
    currency: &str,
) -> SlotPrices {
    let chosen = party
        .iter()
        .map(|(unit, quantity)| (ChosenUnit::parse(unit), *quantity));
    let units: Vec<(&str, u32)> = chosen.clone().map(|(unit, quantity)| (unit.id, quantity)).collect();
    let basket = Basket { channel, units: &units };
    let step = Payable::of(currency).step;
    let sold = || product.units.iter().filter(|unit| unit.rules.channels.allows(channel));
    let listed = |unit: &UnitDefinition| {
        let price = unit_price(product, unit, sale, &basket, step);
        let fees = fees_due([(product, price, 1)], channel);
        let sum = |per| {
            let amounts = fees.iter().filter(|due| due.fee.per == per).map(|due| due.fee.amount);
            amounts
                .reduce(i64::saturating_add)
                .map(|sum| Money::owned(sum, currency))
        };
        UnitPrice {
            unit: unit.slug.clone(),
            price: Money::owned(price, currency),
            fee: sum(Per::Ticket),
            order_fee: sum(Per::Order),
        }
    };
    let line = |(chosen, quantity): (ChosenUnit<'_>, u32)| {
        let unit = sold().find(|unit| unit.slug == chosen.id)?;
        let price = unit_price(product, unit, sale, &basket, step);
        let (least, most) = named_prices(product, unit, price).into_inner();
        Some((chosen.choice.amount.unwrap_or(least).clamp(least, most), quantity))
    };
    let lines: Option<Vec<(i64, u32)>> = chosen.map(line).collect();
    let lines = lines.filter(|lines| !lines.is_empty() && has_total(product));
    SlotPrices {
        units: sold().map(listed).collect::<Arc<[_]>>(),
        total: lines.map(|lines| Money::owned(total_with_fees(product, &lines, channel), currency)),
    }
}

/// Whether a party can cost something else than the sum of its single tickets' prices.
fn has_total(product: &ProductDefinition) -> bool {
    !product.fees.is_empty()
        || product.pricing.rules.iter().any(|rule| rule.min_quantity.is_some())
        || product.units.iter().any(|unit| unit.rules.suggested_price.is_some())
}

/// An upper limit for the size of the fees and the total of a slot, in bytes.
pub(super) fn extra_bytes(product: &ProductDefinition) -> usize {
    // A field with the largest amount has 60 bytes.
    60 * (usize::from(has_total(product)) + product.fees.len().min(2) * product.units.len())
}
