//! Doors in the simulated venues.

use rotunda_booking::admission::Checkpoint;
use rotunda_booking::catalogue::{Door, DoorValidity, VenueDefinition};

use crate::rng::SeededRng;

const DOORS: [&str; 2] = ["grounds", "palace"];

/// One product of each venue has two doors. At the first venue, the entrance admits all day; the second permits
/// re-entry.
pub(super) fn add(number: usize, venue: &mut VenueDefinition) {
    let product = &mut venue.products[usize::from(number == 2)];
    product.re_entry = number == 1;
    product.doors = Vec::from(DOORS.map(|id| Door {
        slug: id.to_owned(),
        name: id.to_owned(),
        texts: Default::default(),
        valid: DoorValidity::Slot,
    }));
    if number == 0 {
        product.doors[0].valid = DoorValidity::Day;
    }
}

/// The products and the door of a gate, either of which may be unset.
pub(crate) fn random_checkpoint(rng: &mut SeededRng) -> Checkpoint {
    let product = ["general", "tour"].get(rng.below(6));
    Checkpoint {
        products: product.map(|id| (*id).to_owned()).into_iter().collect(),
        door: DOORS.get(rng.below(3)).map(|id| (*id).to_owned()),
    }
}
