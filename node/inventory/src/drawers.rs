//! Cash drawers of counters.

mod apply;
mod payments;
mod read;
mod rows;
pub(crate) mod views;

pub(crate) use self::apply::{close, move_cash, open};
pub(crate) use self::payments::{must_be_able_to_refund, parts, pay, take};
pub(crate) use self::read::drawer;
pub(crate) use self::rows::Drawer;
