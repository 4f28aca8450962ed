//! Finds a cash drawer by its name.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::Answer;

use super::rows::{Drawer, DrawerId};
use super::views;
use crate::catalogue::VenueRow;
use crate::rows::{ReadRows, RowsError};
use crate::values::read_row;

pub(crate) fn drawer(rows: &dyn ReadRows, venue: VenueNo, drawer: &str) -> Result<Option<Answer>, RowsError> {
    let Some(row) = read_row::<VenueRow>(rows, venue)? else {
        return Ok(None);
    };
    let found = read_row::<Drawer>(rows, DrawerId::of(venue, drawer))?;
    let found = found.filter(|found| found.name == drawer);
    Ok(found.map(|found| Answer::Drawer(views::drawer(&found, row.currency))))
}
