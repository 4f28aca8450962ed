//! Shows slots as one channel sells them. Responses, cached days and event streams all use this.

use rotunda_booking::catalogue::{ProductDefinition, VenueDefinition};
use rotunda_booking::command::Channel;
use rotunda_booking::live::fits;
use rotunda_booking::outcome::SlotView;
use rotunda_booking::pricing::ChosenUnit;
use rotunda_booking::time::Timestamp;

use super::prices::PriceLists;
use super::sold_later::local_time;
use crate::views::Slot;

/// What the slots of one response have in common.
pub(super) struct ChannelSlots<'a> {
    definition: &'a VenueDefinition,
    channel: Channel,
    /// The requested party; empty if there is none.
    units: &'a [(String, u32)],
    /// Log time of the state.
    now: Timestamp,
    prices: PriceLists<'a>,
}

impl<'a> ChannelSlots<'a> {
    pub(super) fn new(
        definition: &'a VenueDefinition,
        channel: Channel,
        units: &'a [(String, u32)],
        now: Timestamp,
    ) -> Self {
        let prices = PriceLists::new(definition, channel, units);
        Self {
            definition,
            channel,
            units,
            now,
            prices,
        }
    }

    /// `position` is that of the slot's product in the catalogue. `ended` says that the slot has begun, and that the
    /// channel does not sell such slots.
    pub(super) fn show<'s>(&mut self, position: Option<usize>, slot: &'s SlotView, ended: bool) -> Slot<'s> {
        let has_party = !self.units.is_empty();
        let Some((product, prices)) = position.and_then(|position| self.prices.offer(position, slot, self.now)) else {
            return Slot::new(slot, None).with_fits(has_party.then_some(false));
        };
        let own = slot.for_channel(product, self.channel);
        let fits = has_party.then(|| !ended && self.sells_party(product) && fits(product, self.units, &own));
        let on_sale_at = own.on_sale_at().map(|at| local_time(self.definition, at));
        Slot::new(slot, Some((product, prices)))
            .in_channel(&own, on_sale_at)
            .closed_if(ended)
            .with_fits(fits)
    }

    fn sells_party(&self, product: &ProductDefinition) -> bool {
        let mut excluded = product
            .units
            .iter()
            .filter(|unit| !unit.rules.channels.allows(self.channel));
        !excluded.any(|unit| {
            self.units
                .iter()
                .any(|(wanted, _)| ChosenUnit::parse(wanted).id == unit.slug)
        })
    }
}
