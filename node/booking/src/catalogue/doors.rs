//! The doors of a product. One ticket admits once at each of them.

use super::Texts;
use super::choice::choice;
use crate::codec::wire::Wire;

choice! {
    /// When a door admits a ticket.
    DoorValidity {
        /// In the ticket's slot.
        Slot = 0, "slot";
        /// At any time of the ticket's day.
        Day = 1, "day";
    }
}

/// One door.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Door {
    /// Door id.
    pub slug: String,
    /// Display name; the id if the file has none.
    pub name: String,
    /// Translations of the name.
    pub texts: Texts,
    /// When it admits.
    pub valid: DoorValidity,
}
