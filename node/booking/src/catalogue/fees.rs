//! Booking fees: amounts that a hold adds to the tickets of a product.

use super::choice::choice;
use super::{Channels, Texts};
use crate::codec::wire::Wire;

choice! {
    /// How often a fee is charged, or a question asked.
    Per {
        /// For each ticket.
        Ticket = 0, "ticket";
        /// Once.
        Order = 1, "order";
    }
}

/// One fee of a product.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Fee {
    /// Fee id.
    pub slug: String,
    /// Display name.
    pub name: String,
    /// Translations of the name.
    pub texts: Texts,
    /// In minor units, tax included.
    pub amount: i64,
    /// How often it is charged.
    pub per: Per,
    /// The channels that charge it.
    pub channels: Channels,
    /// Whether free tickets cost the fee too.
    pub also_free: bool,
}
