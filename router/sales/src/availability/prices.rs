//! The prices that slots show. They come from the function that prices a hold.

use std::collections::BTreeMap;
use std::sync::Arc;

use rotunda_booking::catalogue::{ProductDefinition, UnitDefinition, VenueDefinition};
use rotunda_booking::money::Payable;
use rotunda_booking::outcome::SlotView;
use rotunda_booking::pricing::{Sale, unit_price};
use rotunda_booking::time::Timestamp;

use crate::views::{Money, UnitPrice};

/// The price lists of one response. Thousands of slots have only a few different ones, so each is built once.
pub(super) struct PriceLists<'a> {
    definition: &'a VenueDefinition,
    /// By the position of the product and its matching rules.
    lists: BTreeMap<(usize, u64), Arc<[UnitPrice]>>,
}

impl<'a> PriceLists<'a> {
    pub(super) fn new(definition: &'a VenueDefinition) -> Self {
        Self {
            definition,
            lists: BTreeMap::new(),
        }
    }

    /// The product at this position of the catalogue, and what its units cost in `slot` at the log time `now`.
    pub(super) fn offer(
        &mut self,
        position: usize,
        slot: &SlotView,
        now: Timestamp,
    ) -> Option<(&'a ProductDefinition, Arc<[UnitPrice]>)> {
        let definition = self.definition;
        let product = definition.products.get(position)?;
        let sale = Sale::of(slot, now);
        let step = Payable::of(&definition.currency).step;
        let price = |unit: &UnitDefinition| UnitPrice {
            unit: unit.slug.clone(),
            price: Money::owned(
                unit_price(
                    product,
                    unit,
                    &sale,
                    &rotunda_booking::pricing::Basket::single(rotunda_booking::command::Channel::Web),
                    step,
                ),
                &definition.currency,
            ),
        };
        let list = self.lists.entry((position, sale.matching(product)));
        let list = list.or_insert_with(|| product.units.iter().map(price).collect());
        Some((product, list.clone()))
    }
}
