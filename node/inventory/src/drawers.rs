//! Cash drawers of counters.

mod apply;
mod read;
mod rows;
pub(crate) mod views;

pub(crate) use self::apply::{close, move_cash, open, take};
pub(crate) use self::read::drawer;
pub(crate) use self::rows::Drawer;
