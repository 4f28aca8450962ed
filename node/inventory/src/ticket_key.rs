//! The keys that sign a venue's tickets. [`rotunda_booking::ticket_key`] has the format of a signed ticket.

mod apply;
mod read;
mod rows;
pub(crate) mod views;

pub(crate) use self::apply::{add, retire};
pub(crate) use self::read::ticket_keys;
pub(crate) use self::rows::TicketKeys;
