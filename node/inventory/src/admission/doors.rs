//! Doors: a product with doors admits a ticket once at each of them. Its first door is its entrance.
//!
//! Each scan stores what the catalogue said about its door. So a later catalogue changes no verdict, and a new door also
//! admits tickets that were scanned before.

use rotunda_booking::admission::Checkpoint;
use rotunda_booking::catalogue::{DoorValidity, ProductDefinition};
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::SlotRef;
use rotunda_booking::outcome::{TicketStatus, TicketView};
use rotunda_booking::time::{DAY, MINUTE, Timestamp};

/// The door of a scan. The default is the entrance of a product without doors.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct ScannedDoor {
    pub(crate) id: Option<String>,
    /// Whether it is not the entrance. An inner door admits a ticket only once, even with re-entry.
    pub(crate) is_inner: bool,
    /// For a door that admits all day: the start of that day.
    pub(crate) midnight: Option<Timestamp>,
}

impl ScannedDoor {
    /// The door of a product at a gate that admits the product.
    pub(super) fn of(product: Option<&ProductDefinition>, checkpoint: &Checkpoint, slot: &SlotRef) -> Self {
        let mut doors = product.into_iter().flat_map(|product| &product.doors).enumerate();
        let found = doors.find(|(_, door)| checkpoint.door.as_ref().is_none_or(|id| *id == door.slug));
        found.map_or_else(Self::default, |(position, door)| Self {
            id: Some(door.slug.clone()),
            is_inner: position > 0,
            midnight: (door.valid == DoorValidity::Day).then(|| midnight_before(slot)),
        })
    }

    /// Whether both are the same door. A scan from before the product had doors counts at its entrance.
    pub(super) fn is(&self, other: &Self) -> bool {
        match (&self.id, &other.id) {
            (Some(own), Some(other)) => own == other,
            _ => !self.is_inner && !other.is_inner,
        }
    }
}

/// The start of the local date on which a slot starts. Replicas use no time zone tables, so the slot's offset counts for
/// the whole day.
fn midnight_before(slot: &SlotRef) -> Timestamp {
    let local = slot.start.0 + i64::from(slot.offset_minutes) * MINUTE;
    Timestamp(slot.start.0 - local.rem_euclid(DAY))
}

/// Keeps an unused ticket valid after its slot, as long as one of its doors admits it.
pub(super) fn extend_validity(ticket: &mut TicketView, product: Option<&ProductDefinition>, now: Timestamp) {
    let mut doors = product.into_iter().flat_map(|product| &product.doors);
    if ticket.status == TicketStatus::NoShow
        && doors.any(|door| door.valid == DoorValidity::Day)
        && now.0 < midnight_before(&ticket.slot).0 + DAY
    {
        ticket.status = TicketStatus::Valid;
    }
}
