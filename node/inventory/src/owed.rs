//! What buyers and a venue owe each other. [`rotunda_booking::owed`] has the types.

mod apply;
mod audit;
mod read;
mod rows;
#[cfg(test)]
mod script;

pub(crate) use self::apply::{add_to_balance, add_to_gift_card, apply, forget_gift_card, set_balance};
pub(crate) use self::audit::about_owed;
pub(crate) use self::read::answer;
pub(crate) use self::rows::LinesRead;
