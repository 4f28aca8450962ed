//! Probes, with which routers test whether a shard accepts bookings.

mod apply;
mod rows;

pub(crate) use self::apply::probe;
pub(crate) use self::rows::Reserve;
#[cfg(test)]
pub(crate) use self::rows::{Prober, RESERVE_PLACES};
