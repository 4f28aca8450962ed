//! Converts stored keys to the public keys that replies and queries return.

use rotunda_booking::ticket_key::{TicketKeyView, public_key};

use super::rows::TicketKeys;

/// The public halves of a venue's keys.
pub(crate) fn ticket_keys(keys: &TicketKeys) -> Vec<TicketKeyView> {
    let views = keys.0.iter().map(|key| TicketKeyView {
        key: key.key,
        public: public_key(&key.seed),
        created_at: key.created_at,
        retired_at: key.retired_at,
    });
    views.collect()
}
