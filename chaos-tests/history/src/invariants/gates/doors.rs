//! Which gates admit a product, and at which of its doors. It assumes that the doors of a product never change.

use rotunda_booking::admission::Checkpoint;
use rotunda_booking::catalogue::{DoorValidity, VenueDefinition};
use rotunda_booking::ids::SlotRef;
use rotunda_booking::time::{DAY, MINUTE};

/// The door of a scan. The default is the entrance of a product without doors.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Door {
    /// Position among the product's doors; 0 is the entrance.
    pub(super) position: usize,
    /// For a door that admits all day: the start of that day, in Unix milliseconds.
    pub(super) midnight: Option<i64>,
}

impl Door {
    /// The door at which a ticket for `slot` enters; `None` if the gate is not for its product.
    pub(super) fn at(gate: &Checkpoint, venue: &VenueDefinition, slot: &SlotRef) -> Option<Self> {
        let is_named = gate.products.contains(&slot.product);
        if !is_named && !gate.products.is_empty() {
            return None;
        }
        let product = venue.products.iter().find(|product| product.slug == slot.product);
        let Some(doors) = product.map(|product| &product.doors).filter(|doors| !doors.is_empty()) else {
            let mut inner = venue.products.iter().flat_map(|other| other.doors.iter().skip(1));
            let is_inner = inner.any(|door| gate.door.as_ref() == Some(&door.slug));
            return (is_named || !is_inner).then(Self::default);
        };
        let position = match &gate.door {
            Some(id) => doors.iter().position(|door| door.slug == *id)?,
            None => 0,
        };
        let offset = i64::from(slot.offset_minutes) * MINUTE;
        let midnight = (slot.start.0 + offset).div_euclid(DAY) * DAY - offset;
        Some(Self {
            position,
            midnight: (doors[position].valid == DoorValidity::Day).then_some(midnight),
        })
    }
}
