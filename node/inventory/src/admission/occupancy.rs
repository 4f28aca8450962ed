//! Checks for online gates whether the building is full. The number of people inside is computed from the footfall
//! rows, which count entries and exits by hour and service day.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::{HOUR, ServiceDay};

use super::verdicts::Occupancy;
use crate::catalogue::Catalogue;
use crate::machine::Transaction;
use crate::rows::RowsError;

/// Unless the catalogue says that exits are scanned, visitors count as inside if they entered in the current hour or
/// this many hours before it, since a visit takes an hour or two. If everybody who entered during the day counted, the
/// building would be full by noon and stay so.
const EARLIER_HOURS: i64 = 1;

/// Whether the building has room for this many more persons; returns `if_full` if it has none.
pub(crate) fn check(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    catalogue: &Catalogue,
    day: ServiceDay,
    persons: u32,
    if_full: Occupancy,
) -> Result<Occupancy, RowsError> {
    let definition = &catalogue.definition;
    let from = if definition.exits_scanned == Some(true) {
        i64::MIN
    } else {
        transaction.now.0.div_euclid(HOUR) - EARLIER_HOURS
    };
    let footfall = transaction.footfall_since(venue, day, from)?;
    let inside: i64 = footfall
        .iter()
        .map(|footfall| i64::from(footfall.entered) - i64::from(footfall.left))
        .sum();
    Ok(
        if inside + i64::from(persons) <= i64::from(definition.building_capacity) {
            Occupancy::Free
        } else {
            if_full
        },
    )
}
