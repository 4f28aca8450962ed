//! Kept places, release in batches and stock in the simulated venues.

use rotunda_booking::catalogue::{Release, ReleaseDay, Stock, VenueDefinition};
use rotunda_booking::command::Channel;
use rotunda_history::samples;

/// The local time of each venue one minute after a simulation has begun, in minutes after midnight.
const SECOND_MINUTE: [u16; super::VENUES] = [8 * 60 + 1, 13 * 60 + 46, 4 * 60 + 31];

/// The first venue keeps places, the second releases them in batches, and the third does both. Tomorrow's second batch
/// is released during the run.
pub(super) fn add(number: usize, venue: &mut VenueDefinition) {
    for product in venue.products.iter_mut().filter(|product| product.slug == "general") {
        if number != 1 {
            product.offer.keep = vec![(Channel::Reseller, 3), (Channel::Phone, 5)];
        }
        if number != 0 {
            let batch = |days, share_basis_points| Release {
                day: ReleaseDay::DaysAhead(days),
                at_minute: SECOND_MINUTE[number % super::VENUES],
                share_basis_points,
            };
            product.offer.release = vec![batch(30, None), batch(1, Some(3_000)), batch(0, Some(1_500))];
        }
    }
    for book in venue.goods.iter_mut().filter(|good| good.slug == samples::BOOK) {
        book.stock = Some(if number == 0 { Stock::Total(7) } else { Stock::PerDay(3) });
    }
}
