//! Finds stored replies to late retries, which therefore need not go through the log.

use rotunda_booking::command::CommandIdentity;
use rotunda_booking::outcome::Reply;

use super::find_on_disk;
use crate::bookings::views;
use crate::catalogue::VenueRow;
use crate::machine::Counters;
use crate::rows::{ReadRows, RowsError};
use crate::values::read_row;

/// Returns the reply that a retried command would get if it went through the log again, from the rows of any replica.
/// This is safe because neither a key's record nor its reply ever changes. `None` if the key is not on disk, or was
/// used for another request; such commands must go through the log.
///
/// # Errors
/// If the store fails or a row is damaged.
pub fn replayed(rows: &dyn ReadRows, command: &CommandIdentity) -> Result<Option<Reply>, RowsError> {
    let Some(key) = command.key else { return Ok(None) };
    let Some(counters) = read_row::<Counters>(rows, command.venue)? else {
        return Ok(None);
    };
    let found = find_on_disk(rows, command.venue, &counters, key)?;
    let Some((id, record)) = found.filter(|(_, record)| record.fingerprint() == command.fingerprint) else {
        return Ok(None);
    };
    let venue = read_row::<VenueRow>(rows, command.venue)?;
    views::stored_reply(venue.as_ref(), id, &record).map(Some)
}
