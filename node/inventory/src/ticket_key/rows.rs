//! The keys that sign a venue's tickets.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::Timestamp;

use crate::keys::Key;
use crate::values::Row;

/// The signing keys of a venue, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct TicketKeys(pub(crate) Vec<TicketKey>);

/// A signing key.
#[derive(Clone, PartialEq, Eq, Wire)]
pub(crate) struct TicketKey {
    /// Number within the venue, from 1.
    pub(crate) key: u16,
    /// Private key (RFC 8032).
    pub(crate) seed: [u8; 32],
    pub(crate) created_at: Timestamp,
    pub(crate) retired_at: Option<Timestamp>,
}

/// Omits the private key, so that no log or error message contains it.
impl std::fmt::Debug for TicketKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TicketKey")
            .field("key", &self.key)
            .finish_non_exhaustive()
    }
}

impl TicketKeys {
    /// The newest active key, which signs tickets.
    pub(crate) fn signing(&self) -> Option<&TicketKey> {
        self.0.iter().rev().find(|key| key.retired_at.is_none())
    }
}

impl Row for TicketKeys {
    type Id = VenueNo;

    fn key(id: VenueNo) -> Key {
        Key::ticket_keys(id)
    }

    fn is_empty_row(&self) -> bool {
        self.0.is_empty()
    }
}
