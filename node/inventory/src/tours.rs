//! Guided tours that take place only with a minimum number of visitors.

mod apply;
mod rows;

pub(crate) use self::apply::{decide_due, remember_booking};
pub(crate) use self::rows::{Tour, TourId};
