//! Lists owed amounts.

use std::ops::ControlFlow;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::owed::{MAX_PAGE, Owed, OwedPage, OwedQuery};
use rotunda_booking::query::Answer;

use super::rows::{LinesRead, OwedId};
use crate::keys::{self, Key, Table};
use crate::ledger::last_line;
use crate::rows::{ReadRows, RowsError, try_scan};
use crate::values::{decode_row, read_row};

pub(crate) fn answer(rows: &dyn ReadRows, venue: VenueNo, query: OwedQuery) -> Result<Answer, RowsError> {
    let (mut owed, mut next) = (Vec::new(), None);
    match query {
        OwedQuery::Booking(seq) => {
            for id in OwedId::of_booking(venue, seq) {
                owed.extend(read_row::<Owed>(rows, id)?);
            }
        }
        OwedQuery::Page { from, limit } => {
            let (_, end) = Key::of_venue(Table::Owed, venue);
            try_scan(rows, &Key::numbered(Table::Owed, venue, from), &end, |key, value| {
                if owed.len() >= limit.min(MAX_PAGE) as usize {
                    next = keys::last_number(key);
                    return Ok(ControlFlow::Break(()));
                }
                owed.push(decode_row(key, value)?);
                Ok(ControlFlow::Continue(()))
            })?;
        }
    }
    let read = read_row::<LinesRead>(rows, venue)?.unwrap_or_default();
    let is_behind = read.through < last_line(rows, venue)?;
    Ok(Answer::Owed(OwedPage { owed, next, is_behind }))
}
