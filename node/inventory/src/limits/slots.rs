//! The limits of one slot.

use rotunda_booking::catalogue::bounds::MAX_BATCHES;
use rotunda_booking::catalogue::{Offer, ProductDefinition, ProductKind, Release};
use rotunda_booking::command::{Channel, SlotPlan};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::limits::SlotLimits;
use rotunda_booking::time::{MINUTE, Timestamp};

use crate::bookings::{Booking, Line, slot_of};
use crate::catalogue::Catalogue;
use crate::machine::Transaction;
use crate::rows::RowsError;
use crate::slots::{Slot, SlotDemand};

/// For each batch of a product's release: the minutes by which it comes later than the slot's UTC offset suggests,
/// because a clock change lies between release and visit.
///
/// A slot does not store the instants themselves. So a changed release applies immediately, and is wrong by at most the
/// clock change until the leader has planned the slot again.
pub(crate) type ReleaseShifts = [i16; 4];

const _: () = assert!(MAX_BATCHES <= 4, "a slot's row stores a shift for each batch");

/// The shifts of a planned slot with this UTC offset.
pub(crate) fn release_shifts(offer: &Offer, plan: &SlotPlan, offset_minutes: i16) -> ReleaseShifts {
    let mut shifts = ReleaseShifts::default();
    for ((shift, batch), exact) in shifts.iter_mut().zip(&offer.release).zip(&plan.release) {
        let later = exact.0.saturating_sub(batch.time_at_offset(plan.day, offset_minutes).0);
        *shift = i16::try_from(later / MINUTE).unwrap_or(0);
    }
    shifts
}

/// The limits of the slot with this start at `now`.
pub(crate) fn of_slot(product: &ProductDefinition, start: Timestamp, slot: &Slot, now: Timestamp) -> SlotLimits {
    let notice_ends = product.offer.notice_ends(start);
    let sold_until = notice_ends.unwrap_or(if product.kind == ProductKind::Day {
        slot.end
    } else {
        product.schedule.entry_closes(start).unwrap_or(start)
    });
    let time_of = |position: usize, batch: &Release| {
        let shift = slot.release_shifts.get(position).copied().unwrap_or(0);
        let at = batch
            .time_at_offset(slot.day, slot.offset_minutes)
            .plus_minutes(shift.into());
        Some(at).max(product.on_sale).filter(|at| *at < sold_until)
    };
    let (released_basis_points, on_sale_at) = product.offer.released(time_of, now);
    SlotLimits {
        is_too_late: notice_ends.is_some_and(|end| now >= end),
        released_basis_points,
        on_sale_at,
        taken: slot.by_channel,
    }
}

/// Whether the requested places are neither kept from the channel nor unreleased.
pub(crate) fn has_room(demand: &SlotDemand<'_>, channel: Channel, now: Timestamp) -> bool {
    let SlotDemand {
        id,
        slot,
        product,
        places,
    } = demand;
    *places <= of_slot(product, id.start, slot, now).left_for(&product.offer, channel, slot.capacity(), slot.used())
}

/// Adds the booking's places to those of its channel, in the slots of products that keep places.
pub(crate) fn count_places(
    transaction: &mut Transaction<'_>,
    catalogue: &Catalogue,
    venue: VenueNo,
    booking: &Booking,
) -> Result<(), RowsError> {
    for (_, line) in booking.remaining_lines() {
        if catalogue
            .product_of(line.product)
            .is_some_and(|product| !product.offer.keep.is_empty())
        {
            change(transaction, venue, line, booking.channel, u32::saturating_add)?;
        }
    }
    Ok(())
}

pub(super) fn change(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    line: &Line,
    channel: Channel,
    by: fn(u32, u32) -> u32,
) -> Result<(), RowsError> {
    if let Some(taken) = transaction.places_by_channel(slot_of(venue, line))? {
        taken[channel as usize] = by(taken[channel as usize], line.places());
    }
    Ok(())
}
