//! The reserve: a pool of places in every shard that belongs to no venue. A prober (a task in each router that tests
//! whether shards accept bookings) books there like a visitor, without taking places from anybody. It is one row of
//! limited length, since probers that stop sending are removed.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::time::Timestamp;

use crate::keys::Key;
use crate::values::Row;

/// Number of places, and maximum number of probers.
pub(crate) const RESERVE_PLACES: usize = 64;

/// A prober that was active recently.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct Prober {
    pub(crate) prober: u64,
    /// Number of its latest round.
    pub(crate) turn: u64,
    /// Whether the prober holds a place.
    pub(crate) held: bool,
    /// Log time of its last probe.
    pub(crate) last_seen: Timestamp,
}

/// The active probers, sorted by id.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct Reserve {
    pub(crate) probers: Vec<Prober>,
}

impl Row for Reserve {
    type Id = ();

    fn key((): ()) -> Key {
        Key::reserve()
    }

    fn check(&self) -> Result<(), &'static str> {
        if self.probers.len() > RESERVE_PLACES {
            return Err("overbooked: more probers than the reserve has places");
        }
        if !self.probers.is_sorted_by(|one, next| one.prober < next.prober) {
            return Err("the probers are not sorted, or contain a duplicate");
        }
        Ok(())
    }
}
