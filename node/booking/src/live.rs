//! Change streams: what a node reports to its subscribers about a venue, and what a router can conclude from the slots
//! in it. Changes are reported by whole service days, because slots of different products share the building's
//! capacity. The watcher that finds the changes is in `rotunda-inventory`.

use crate::catalogue::{ProductDefinition, ProductKind, VenueDefinition};
use crate::codec::wire::Wire;
use crate::outcome::{SlotStatus, SlotView};
use crate::pricing::ChosenUnit;
use crate::time::{ServiceDay, Timestamp};

/// The current catalogue, with the same content as [`crate::query::Answer::Venue`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct VenueCatalogue {
    /// Revision of the definition.
    pub revision: u64,
    /// Last service day whose slots are planned, for each product in catalogue order.
    pub planned_through: Vec<Option<ServiceDay>>,
    /// The venue's definition.
    pub definition: VenueDefinition,
}

/// Former name, kept for programs that get this type from the client library `rotunda-protocol`.
#[deprecated(note = "renamed to `VenueCatalogue`")]
pub type VenueNews = VenueCatalogue;

/// Former name, kept for programs that get this type from the client library `rotunda-protocol`.
#[deprecated(note = "renamed to `ChangeSet`")]
pub type News = ChangeSet;

/// Changes since the previous poll.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct ChangeSet {
    /// The catalogue, if everything is reported again. All earlier change sets are then obsolete.
    pub venue: Option<VenueCatalogue>,
    /// The first service day that change sets cover. Earlier days must be queried.
    pub first_day: ServiceDay,
    /// The reported days, each complete: a slot of such a day that is not in `slots` no longer exists.
    pub days: Vec<ServiceDay>,
    /// All slots of these days, in order of product (as in the catalogue) and start.
    pub slots: Vec<SlotView>,
}

/// Whether the slot has begun, so that only the counter may still sell it. Mirrors a check of `hold`.
#[must_use]
pub fn has_begun(product: &ProductDefinition, slot: &SlotView, now: Timestamp) -> bool {
    product.kind != ProductKind::Day && now >= bookable_until(product, slot)
}

/// The instant from which every channel except the counter is refused the slot: its start, or for a day pass the end of
/// admission. It is never after the gates close. A notice ends it earlier for visitors. Mirrors a check of `hold`.
#[must_use]
pub fn bookable_until(product: &ProductDefinition, slot: &SlotView) -> Timestamp {
    match product.kind {
        ProductKind::Day => slot.end,
        ProductKind::Timed | ProductKind::Guided | ProductKind::Group => product
            .schedule
            .entry_closes(slot.slot.start)
            .unwrap_or(slot.slot.start),
    }
}

/// Whether a hold of these units (each a [`ChosenUnit`] with its quantity) in one slot would succeed now, assuming that
/// the visitor has the required claims. Mirrors the checks of `hold`, except for [`has_begun`]. Only an estimate: the
/// hold itself decides.
#[must_use]
pub fn fits(product: &ProductDefinition, party: &[(String, u32)], slot: &SlotView) -> bool {
    if !matches!(slot.status, SlotStatus::Available | SlotStatus::Limited) {
        return false;
    }
    let (mut units, mut places) = (0u64, 0u64);
    let chosen = party.iter().map(|(unit, quantity)| (ChosenUnit::parse(unit), quantity));
    let party: Vec<(&str, u32)> = chosen.clone().map(|(unit, quantity)| (unit.id, *quantity)).collect();
    for (ChosenUnit { id, choice, .. }, quantity) in chosen {
        let Some(unit) = product.units.iter().find(|unit| unit.slug == id) else {
            return false;
        };
        let lacks_companion = !unit.accompanied_by.is_empty()
            && !party
                .iter()
                .any(|(other, quantity)| *quantity > 0 && unit.accompanied_by.iter().any(|id| id == other));
        if lacks_companion || unit.max_quantity.is_some_and(|max| *quantity > max) {
            return false;
        }
        let pax = choice.pax.unwrap_or(unit.pax);
        if !unit.persons().contains(&pax) || unit.exceeded_allowance(&party).is_some() {
            return false;
        }
        units += u64::from(*quantity);
        places += u64::from(*quantity) * u64::from(pax);
    }
    let bounds = u64::from(product.min_units_per_booking)..=u64::from(product.max_units_per_booking);
    bounds.contains(&units) && units > 0 && places <= u64::from(slot.vacancies)
}
