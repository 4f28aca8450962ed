//! The goods of an order: items, donations, gift cards and passes, which belong to its first leg, and the fees of all
//! legs.

use rotunda_booking::catalogue::{GoodKind, VenueDefinition};
use rotunda_booking::command::Channel;
use rotunda_booking::goods::{FIRST_LINE, GoodView, merged_fees};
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
    goods.filter(|good| !good.cancelled && !good.is_fee()).collect()
}

/// The fees that were not returned, each with its museum.
pub(crate) fn fees<'a>(legs: &[Leg<'a>]) -> Vec<(&'a VenueDefinition, GoodView)> {
    let of_legs = legs
        .iter()
        .filter_map(|leg| Some((leg.venue, merged_fees(&leg.booking?.goods))));
    let fees = of_legs.flat_map(|(venue, fees)| fees.into_iter().map(move |fee| (venue, fee)));
    fees.filter(|(_, fee)| !fee.cancelled).collect()
}

/// The goods as a reader counts them: passes of one kind, which have a line each, are one.
pub(crate) fn merged(goods: &[&GoodView]) -> Vec<GoodView> {
    let groups = goods.chunk_by(|one, next| one.kind == GoodKind::Pass && one.good == next.good);
    let merged = groups.map(|lines| GoodView {
        quantity: lines.iter().map(|line| line.quantity).sum(),
        total: lines.iter().map(|line| line.total).sum(),
        tax: lines.iter().map(|line| line.tax).sum(),
        ..lines[0].clone()
    });
    merged.collect()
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
    goods.map(|(_, good)| good).filter(|good| !good.is_fee()).collect()
}

/// What the buyer gets back for goods by cancelling all tickets of the first leg, as on the order's page.
pub(crate) fn refundable(legs: &[Leg<'_>]) -> i64 {
    if home(legs).is_none_or(|booking| booking.channel == Channel::Counter) {
        return 0;
    }
    let goods = remaining(legs).into_iter();
    let goods = goods.filter(|good| good.kind != GoodKind::GiftCard && !good.has_used_pass());
    goods.map(|good| good.total).sum()
}
