//! The goods of an order: items, donations and gift cards. They belong to its first leg.

use rotunda_booking::catalogue::GoodKind;
use rotunda_booking::command::Channel;
use rotunda_booking::goods::{FIRST_LINE, GoodView};
use rotunda_booking::orders::Cancellation;
use rotunda_booking::outcome::{BookingStatus, BookingView};

use crate::Leg;

fn home<'a>(legs: &[Leg<'a>]) -> Option<&'a BookingView> {
    legs.first()?.booking
}

/// The goods that are not cancelled.
pub(crate) fn remaining<'a>(legs: &[Leg<'a>]) -> Vec<&'a GoodView> {
    let booking = home(legs).filter(|booking| booking.status != BookingStatus::Cancelled);
    let goods = booking.into_iter().flat_map(|booking| &booking.goods);
    goods.filter(|good| !good.cancelled).collect()
}

/// The goods that a cancellation took. A museum that cancels visits takes none.
pub(crate) fn cancelled<'a>(legs: &[Leg<'a>], cancellation: &Cancellation) -> Vec<&'a GoodView> {
    let Some(booking) = home(legs).filter(|_| cancellation.leg == 0 && cancellation.by_venue.is_none()) else {
        return Vec::new();
    };
    let was_taken = |(line, good): &(u16, &GoodView)| match &cancellation.lines[..] {
        // The cancellation that ends a booking does not mark its lines.
        [] => !good.cancelled && !cancellation.has_tickets(),
        lines => lines.contains(line),
    };
    let goods = (FIRST_LINE..).zip(&booking.goods).filter(was_taken);
    goods.map(|(_, good)| good).collect()
}

/// What the buyer gets back for goods by cancelling all tickets of the first leg, as on the order's page.
pub(crate) fn refundable(legs: &[Leg<'_>]) -> i64 {
    if home(legs).is_none_or(|booking| booking.channel == Channel::Counter) {
        return 0;
    }
    let goods = remaining(legs).into_iter();
    let goods = goods.filter(|good| good.kind != GoodKind::GiftCard);
    goods.map(|good| good.total).sum()
}
