//! Slots: the places of one product at one start time. A plan row says how far the slots of a product are planned.

pub(super) mod hours;

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::limits::ChannelPlaces;
use rotunda_booking::time::{ServiceDay, Timestamp};

use self::hours::Span;
use crate::keys::Key;
use crate::limits::ReleaseShifts;
use crate::mutant::mutant;
use crate::values::Row;

/// Id of a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SlotId {
    pub(crate) venue: VenueNo,
    /// Number of the product's id in [`VenueRow::names`](crate::catalogue::VenueRow::names).
    pub(crate) product: u16,
    pub(crate) start: Timestamp,
}

/// A slot with its sales.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct Slot {
    /// End of the time for entry.
    pub(crate) end: Timestamp,
    /// The visit counts towards the building's capacity until this time. This never changes while any place is taken,
    /// so that exactly what was taken is freed again.
    pub(crate) occupies_until: Timestamp,
    /// Service day.
    pub(crate) day: ServiceDay,
    /// UTC offset of local time at the start, in minutes.
    pub(crate) offset_minutes: i16,
    /// Capacity according to the catalogue.
    pub(crate) planned: u32,
    /// See [`ReleaseShifts`].
    #[wire(added = 112)]
    pub(crate) release_shifts: ReleaseShifts,
    /// Places that each channel has held or sold while the product kept places.
    #[wire(added = 113)]
    pub(crate) by_channel: ChannelPlaces,
    /// Capacity set by staff, which overrides the catalogue's.
    pub(crate) operator_capacity: Option<u32>,
    /// Closed by staff.
    pub(crate) closed: bool,
    /// The slot has sales, but the catalogue no longer has it (for example because the day was closed).
    pub(crate) dropped: bool,
    /// The capacity was lowered below the places taken. Without this flag, a slot with more places taken than its
    /// capacity is damaged.
    pub(crate) lowered: bool,
    /// Places held.
    pub(crate) held: u32,
    /// Places sold.
    pub(crate) confirmed: u32,
}

impl Slot {
    /// Number of places.
    pub(crate) fn capacity(&self) -> u32 {
        let places = self.operator_capacity.unwrap_or(self.planned);
        // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
        if mutant!(OneTooMany) { places + 1 } else { places }
    }

    /// Places held or sold.
    pub(crate) fn used(&self) -> u32 {
        self.held.saturating_add(self.confirmed)
    }

    /// Free places in the slot itself. The building or the guides may allow fewer.
    pub(crate) fn left(&self) -> u32 {
        self.capacity().saturating_sub(self.used())
    }

    /// Whether the slot is closed for sale, by staff or because the catalogue no longer has it.
    pub(crate) fn is_closed(&self) -> bool {
        self.closed || self.dropped
    }

    /// The time that a visit from `start` occupies.
    pub(crate) fn span(&self, start: Timestamp) -> Span {
        Span::new(start, self.occupies_until)
    }

    /// Updates `lowered` after a change of capacity.
    pub(crate) fn update_lowered(&mut self) {
        self.lowered = self.used() > self.capacity();
    }
}

impl Row for Slot {
    type Id = SlotId;

    fn key(id: SlotId) -> Key {
        Key::slot(id)
    }

    fn check(&self) -> Result<(), &'static str> {
        let used = self
            .held
            .checked_add(self.confirmed)
            .ok_or("the number of places taken overflows")?;
        if used > self.capacity() && !self.lowered {
            return Err("overbooked: more places taken than the slot's capacity");
        }
        Ok(())
    }
}

/// The last service day for which a product's slots are planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct PlanRow {
    /// Revision of the catalogue from which the slots were planned. If the catalogue has another revision, the plan is
    /// obsolete.
    pub(crate) revision: u64,
    /// Last planned service day.
    pub(crate) through: ServiceDay,
}

impl Row for PlanRow {
    type Id = (VenueNo, u16);

    fn key((venue, product): (VenueNo, u16)) -> Key {
        Key::plan(venue, product)
    }
}
