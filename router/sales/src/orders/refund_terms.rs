//! What a buyer can still cancel or exchange, and until when. This restates the rules of `rotunda_booking`: a museum
//! cancels or exchanges all its places of an order while none of their slots has begun and none of their visitors was
//! admitted. A cancellation refunds the full price. Items and donations can be cancelled together with all places at
//! their museum, unless they were paid at a counter. Gift cards are left out, because somebody may have used them. A
//! bundle is cancelled at all its museums or at none.

use rotunda_booking::catalogue::GoodKind;
use rotunda_booking::command::Channel;
use rotunda_booking::goods::FIRST_LINE;
use rotunda_booking::orders::OrderRecord;
use rotunda_booking::outcome::{BookingStatus, BookingView, TicketStatus};
use rotunda_booking::time::Timestamp;
use serde::Serialize;
use utoipa::ToSchema;

use crate::views::Money;

/// The places that the buyer can still cancel or move: those at the museums where no slot has begun and nobody was
/// admitted.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct RefundTerms<'a> {
    /// When the first of these slots begins. Its museum refuses from then on.
    #[schema(format = DateTime)]
    until: String,
    /// What a cancellation of `lines` refunds: their full price.
    amount: Money<'a>,
    /// The lines that can be cancelled, as a cancellation names them. They include items and donations, but no gift cards.
    /// Empty for a bundle of which one museum would refuse.
    #[schema(example = json!([0]))]
    lines: Vec<u16>,
    /// Ids of the venues whose places can be cancelled or moved.
    #[schema(example = json!(["lisbon-tides"]))]
    venues: Vec<&'a str>,
}

impl<'a> RefundTerms<'a> {
    /// `legs` has each booking with the number of its first line in the order. `None` if nothing can be cancelled.
    pub(super) fn new(
        order: &OrderRecord,
        legs: impl Iterator<Item = (u16, &'a BookingView)>,
        currency: &'a str,
        now: Timestamp,
    ) -> Option<Self> {
        let (mut lines, mut goods, mut venues) = (Vec::new(), Vec::new(), Vec::new());
        let mut is_locked = false;
        for (first, booking) in legs {
            if !can_be_changed(booking, now) {
                is_locked |= order.bundle.is_some() && has_places(booking);
                continue;
            }
            lines.extend((first..).zip(&booking.lines).filter(|(_, line)| !line.cancelled));
            if booking.channel != Channel::Counter && !order.state.was_paid_at_counter() {
                let numbered = (FIRST_LINE..).zip(&booking.goods);
                goods.extend(
                    numbered.filter(|(_, good)| {
                        !good.cancelled && good.kind != GoodKind::GiftCard && !good.has_used_pass()
                    }),
                );
            }
            venues.push(booking.venue.as_str());
        }
        let earliest = lines.iter().map(|(_, line)| &line.slot).min_by_key(|slot| slot.start)?;
        let totals = lines.iter().map(|(number, line)| (*number, line.total));
        let totals = totals.chain(goods.iter().map(|(number, good)| (*number, good.total)));
        let totals = totals.filter(|_| !is_locked);
        Some(Self {
            until: earliest.start.to_rfc3339(earliest.offset_minutes),
            amount: Money::new(totals.clone().map(|(_, total)| total).sum(), currency),
            lines: totals.map(|(number, _)| number).collect(),
            venues,
        })
    }
}

fn has_places(booking: &BookingView) -> bool {
    booking.status != BookingStatus::Cancelled && booking.lines.iter().any(|line| !line.cancelled)
}

fn can_be_changed(booking: &BookingView, now: Timestamp) -> bool {
    let was_admitted = |status| {
        matches!(
            status,
            TicketStatus::Inside | TicketStatus::Outside | TicketStatus::Used
        )
    };
    booking.status == BookingStatus::Confirmed
        && has_places(booking)
        && booking.lines.iter().all(|line| line.cancelled || now < line.slot.start)
        && !booking.tickets.iter().any(|ticket| was_admitted(ticket.status))
}
