//! Lists a venue's public keys.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::Answer;

use super::rows::TicketKeys;
use super::views;
use crate::catalogue::VenueRow;
use crate::rows::{ReadRows, RowsError};
use crate::values::read_row;

pub(crate) fn ticket_keys(rows: &dyn ReadRows, venue: VenueNo) -> Result<Option<Answer>, RowsError> {
    if read_row::<VenueRow>(rows, venue)?.is_none() {
        return Ok(None);
    }
    let keys = read_row::<TicketKeys>(rows, venue)?.unwrap_or_default();
    Ok(Some(Answer::TicketKeys(views::ticket_keys(&keys))))
}
