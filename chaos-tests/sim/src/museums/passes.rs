//! Passes in the simulated venues.

use rotunda_booking::catalogue::{PassEntries, VenueDefinition};
use rotunda_history::samples;

/// Every venue sells both kinds of pass, for all venues.
pub(super) fn add(venue: &mut VenueDefinition) {
    let venues: Vec<String> = (0..super::VENUES).map(|number| super::venue(number).slug).collect();
    venue
        .goods
        .extend(PassEntries::ALL.iter().map(|entries| samples::pass(*entries, &venues)));
}
