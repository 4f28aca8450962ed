//! Slots and their places: the plan, changes by hand, the pools that a visit uses, and availability.
//! [`rotunda_booking::calendar`] computes the plan before it is proposed.

pub(crate) mod change_slot;
pub(crate) mod pools;
mod read;
mod rows;
pub(crate) mod set_slots;

pub(crate) use self::pools::{PoolRows, SlotDemand};
pub use self::read::last_days_on_sale;
pub(crate) use self::read::{LoadedHours, availability, slots_of};
#[cfg(test)]
pub(crate) use self::rows::hours::BUCKET;
pub(crate) use self::rows::hours::{
    BUCKETS_PER_HOUR, BuildingHour, BuildingHourId, GuideHour, GuideHourId, Span, TakenPlaces,
};
pub(crate) use self::rows::{PlanRow, Slot, SlotId};
