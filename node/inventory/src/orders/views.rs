//! Converts a stored order to the view that replies and queries return.

use rotunda_booking::goods::GoodView;
use rotunda_booking::orders::{OrderId, OrderRecord, OrderView};
use rotunda_booking::reference::Reference;
use rotunda_booking::time::Timestamp;

use crate::bookings::views::goods;
use crate::bookings::{Booking, RecordId};
use crate::catalogue::VenueRow;

/// The view of an order. `booking` is that of its first leg.
pub(crate) fn order(
    venue: &VenueRow,
    id: RecordId,
    booking: &Booking,
    now: Timestamp,
    order: &OrderRecord,
) -> OrderView {
    OrderView {
        id: OrderId {
            venue: id.venue,
            seq: id.seq,
            secret: order.secret,
        },
        reference: Reference::new(&venue.slug, id.seq).to_string(),
        terms: crate::terms::view(venue, booking),
        currency: venue.currency.clone(),
        offset_minutes: booking.offset_minutes(),
        time: now,
        order: order.clone(),
        // Fees follow the goods, so these keep their numbers.
        goods: goods(venue, booking)
            .filter(|good| !good.is_fee())
            .map(|good| GoodView {
                gift_card: None,
                ..good
            })
            .collect(),
    }
}
