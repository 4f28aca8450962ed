//! Terms of refund and change in the simulated venues.

use rotunda_booking::catalogue::{TermStep, Terms, VenueDefinition};

/// Number of days between tomorrow and the first day on which tours are booked. Orders book the days before it.
pub(crate) const QUIET_DAYS_AHEAD: u32 = 4;

/// Whole hours from the start of a simulation to each venue's first slot of tomorrow.
const FIRST_SLOT_HOURS: [u32; super::VENUES] = [26, 20, 29];

/// The deadlines lie between the booked slots, so each step applies to some. Tours have terms of their own.
pub(super) fn add(number: usize, venue: &mut VenueDefinition) {
    let step = |hours, fee, fee_basis_points| TermStep {
        until_hours_before: FIRST_SLOT_HOURS[number % super::VENUES] + hours,
        fee,
        fee_basis_points,
    };
    let quiet = 24 * QUIET_DAYS_AHEAD;
    // The second venue also refuses some of the slots that only orders book.
    let last = if number == 1 { 26 } else { 2 };
    venue.terms = Terms {
        refund: Some(vec![step(quiet + 26, 0, 0), step(52, 40, 1_250), step(last, 40, 5_000)]),
        change: Some(vec![step(quiet + 2, 120, 0), step(last, 200, 500)]),
    };
    venue.products[1].terms = Terms {
        refund: Some(vec![step(quiet + 28, 0, 1_000), step(quiet + 4, 0, 3_333)]),
        change: (number != 2).then(|| vec![step(quiet + 2, 75, 0)]),
    };
    if number == 0 {
        // So that deadlines pass five minutes into the run.
        for opening in &mut venue.opening {
            opening.from_minute += 5;
            opening.to_minute += 5;
        }
    }
}
