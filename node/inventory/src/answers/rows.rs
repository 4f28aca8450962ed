//! The row with the names and answers of a booking.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::orders::Contact;

use crate::bookings::RecordId;
use crate::keys::{Key, Table};
use crate::values::Row;

/// The row outlives an erasure, so that a late copy of a command cannot bring the names back.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct AnswersRow {
    /// Number of changes. A new key is none.
    pub(super) revision: u64,
    pub(super) sealed: Option<Contact>,
}

impl Row for AnswersRow {
    type Id = RecordId;

    fn key(id: RecordId) -> Key {
        Key::numbered(Table::Answers, id.venue, id.seq)
    }
}
