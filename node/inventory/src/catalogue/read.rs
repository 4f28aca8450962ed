//! Returns a venue's catalogue, and lists the venues of a shard, to compare them with a shard map that may be outdated.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::Answer;

use super::rows::{VenueRow, read_catalogue};
use crate::keys::Table;
use crate::rows::{ReadRows, RowsError};
use crate::slots::PlanRow;
use crate::values::{read_row, venues_in};

/// Number and id of every venue that was imported into the shard.
///
/// # Errors
/// If the store fails or a row is damaged.
pub fn venues(rows: &dyn ReadRows) -> Result<Vec<(VenueNo, String)>, RowsError> {
    let numbers = venues_in(rows, Table::Venue)?;
    let mut known = Vec::with_capacity(numbers.len());
    for venue in numbers {
        known.extend(read_row::<VenueRow>(rows, venue)?.map(|row| (venue, row.slug)));
    }
    Ok(known)
}

pub(crate) fn venue_answer(rows: &dyn ReadRows, venue: VenueNo) -> Result<Option<Answer>, RowsError> {
    let Some(catalogue) = read_catalogue(rows, venue)? else {
        return Ok(None);
    };
    let revision = catalogue.row.revision;
    let mut planned_through = Vec::with_capacity(catalogue.product_numbers.len());
    for product in &catalogue.product_numbers {
        let plan = read_row::<PlanRow>(rows, (venue, *product))?;
        planned_through.push(plan.filter(|plan| plan.revision == revision).map(|plan| plan.through));
    }
    Ok(Some(Answer::Venue {
        revision,
        planned_through,
        definition: Box::new(catalogue.definition),
    }))
}
