//! Tours with a minimum number of visitors. Bookings for such a tour are listed under its cutoff, the time at which it
//! is decided whether the tour takes place. If it has too few visitors then, one log entry cancels it for everybody and
//! reverses the sales in the ledger.

use std::ops::ControlFlow;

use rotunda_booking::catalogue::ProductDefinition;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::Reason;
use rotunda_booking::time::Timestamp;

use super::rows::{Tour, TourId};
use crate::bookings::{Record, RecordId, VenueCancellation, cancel_by_venue, slot_of};
use crate::keys::{self, Key};
use crate::machine::{CommandError, Transaction};
use crate::rows::RowsError;
use crate::slots::{SlotId, pools};

/// Lists a booking under the tour's cutoff, if the tour may still be cancelled.
pub(crate) fn remember_booking(
    transaction: &mut Transaction<'_>,
    product: &ProductDefinition,
    id: SlotId,
    booking: u64,
) -> Result<(), RowsError> {
    let Some(due) = pools::cutoff_time(product, id) else {
        return Ok(());
    };
    if transaction.now >= due {
        return Ok(()); // After the cutoff, places are sold only if the tour takes place.
    }
    let tour = TourId {
        venue: id.venue,
        due,
        product: id.product,
    };
    transaction.deadlines_mut().remind(due);
    let row = transaction.row_mut::<Tour>(tour)?.get_or_insert(Tour {
        start: id.start,
        bookings: Vec::new(),
    });
    if !row.bookings.contains(&booking) {
        row.bookings.push(booking);
    }
    Ok(())
}

/// Decides the tours whose cutoff has passed, until `limit` bookings have ended. Returns how many ended, and whether
/// more tours are due.
pub(crate) fn decide_due(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    limit: u32,
) -> Result<(u32, bool), CommandError> {
    let mut count = 0;
    for id in due(transaction, venue)? {
        let Some(tour) = transaction.row::<Tour>(id)?.cloned() else {
            continue; // An earlier command of this entry decided it.
        };
        if count >= limit {
            return Ok((count, true));
        }
        if !has_too_few(transaction, id, &tour)? {
            *transaction.row_mut::<Tour>(id)? = None;
            continue;
        }
        if has_pinned_legs(transaction, id, &tour)? {
            // Some of the bookings belong to orders that are being paid. These orders confirm or return them within
            // minutes, so the decision is postponed by a minute. Until then, nobody else can book the tour. Due time
            // and product identify the row. Cutoffs are whole minutes, so a due time with an odd millisecond can only
            // collide with that of another postponed tour.
            let mut later = TourId {
                due: Timestamp(transaction.now.plus_minutes(1).0 | 1),
                ..id
            };
            while transaction.row::<Tour>(later)?.is_some() {
                later.due.0 += 2;
            }
            *transaction.row_mut::<Tour>(id)? = None;
            *transaction.row_mut::<Tour>(later)? = Some(tour);
            transaction.deadlines_mut().remind(later.due);
            continue;
        }
        count += cancel_tour(transaction, id, &tour)?;
        *transaction.row_mut::<Tour>(id)? = None;
    }
    Ok((count, false))
}

/// Whether an order has pinned a booking of the tour, that is, protected it from expiry while the buyer pays.
fn has_pinned_legs(transaction: &mut Transaction<'_>, id: TourId, tour: &Tour) -> Result<bool, RowsError> {
    for seq in &tour.bookings {
        let record = RecordId {
            venue: id.venue,
            seq: *seq,
        };
        if let Some(Record::Booking(booking)) = transaction.record(record)?
            && booking.is_pinned()
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The venue's tours whose cutoff has passed, in order, including changes of this entry.
fn due(transaction: &Transaction<'_>, venue: VenueNo) -> Result<Vec<TourId>, RowsError> {
    let first = TourId {
        venue,
        due: Timestamp(i64::MIN),
        product: 0,
    };
    let last = TourId {
        venue,
        due: transaction.now,
        product: u16::MAX,
    };
    let mut tours = transaction.tours_changed(first, last);
    let from = Key::tour(venue, first.due, 0);
    let to = Key::tour(venue, Timestamp(transaction.now.0.saturating_add(1)), 0);
    transaction.rows().scan(&from, &to, &mut |key, _| {
        tours.extend(keys::tour_of(key).map(|(due, product)| TourId { venue, due, product }));
        ControlFlow::Continue(())
    })?;
    tours.sort_unstable();
    tours.dedup();
    Ok(tours)
}

fn slot_of_tour(id: TourId, tour: &Tour) -> SlotId {
    SlotId {
        venue: id.venue,
        product: id.product,
        start: tour.start,
    }
}

fn has_too_few(transaction: &mut Transaction<'_>, id: TourId, tour: &Tour) -> Result<bool, CommandError> {
    let catalogue = transaction.known_catalogue(id.venue)?;
    let needed = catalogue.product_of(id.product).and_then(|product| product.min_to_run);
    let sold = transaction.slot(slot_of_tour(id, tour))?;
    Ok(sold.map_or(0, |slot| slot.confirmed) < needed.unwrap_or(0))
}

/// Cancels the tour for all its bookings. Returns how many ended or lost a line.
fn cancel_tour(transaction: &mut Transaction<'_>, id: TourId, tour: &Tour) -> Result<u32, CommandError> {
    let slot_id = slot_of_tour(id, tour);
    let mut count = 0;
    for seq in &tour.bookings {
        let record_id = RecordId {
            venue: id.venue,
            seq: *seq,
        };
        let Some(Record::Booking(booking)) = transaction.record(record_id)?.cloned() else {
            continue;
        };
        let lines: Vec<u16> = booking
            .remaining_lines()
            .filter(|(_, line)| slot_of(id.venue, line) == slot_id)
            .map(|(number, _)| number)
            .collect();
        match cancel_by_venue(transaction, record_id, booking, &lines, Reason::TourCancelled)? {
            VenueCancellation::HoldEnded | VenueCancellation::Cancelled { .. } => count += 1,
            VenueCancellation::Admitted | VenueCancellation::Unaffected => {}
        }
    }
    Ok(count)
}
