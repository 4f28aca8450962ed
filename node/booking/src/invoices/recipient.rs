//! Changes of the recipient of documents: the buyer's name, address and tax id. Routers encrypt them like a contact, so
//! nodes see only their size.

use crate::codec::wire::Wire;
use crate::orders::Contact;
use crate::time::Timestamp;

/// How often a buyer can set the recipient after the sale: once, and twice more to correct it. Without a limit, one
/// invoice could be made out to any number of companies. Staff have no limit, and the audit log records their changes.
pub const MAX_CHANGES_BY_BUYER: u8 = 3;

/// How often a buyer can set the recipient before the sale. Each change is stored permanently as a reply.
pub const MAX_CHANGES_BEFORE_SALE: u8 = 20;

/// A recipient that replaced another one after the sale. Documents that were issued until then say that they are
/// corrected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct Correction {
    /// Number among the corrections of the booking or order, from 1.
    pub number: u32,
    /// Log time of the change.
    pub at: Timestamp,
}

/// A change of the recipient of a booking's or an order's documents.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum RecipientChange {
    /// Set or replace it.
    #[wire(0, since = V3)]
    Set(Contact),
    /// Forget it.
    #[wire(1, since = V3)]
    Erase,
    /// Replace it by the same one, encrypted with a newer key of the operator.
    #[wire(2, since = V3)]
    Rekey(Contact),
}
