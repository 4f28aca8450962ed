//! What a buyer can still cancel or exchange, until when, and for which fee. This restates the rules of the shards: a
//! museum cancels or exchanges its places of an order on their terms, while none of their slots has begun and none of
//! their visitors was admitted. Items and donations can be cancelled together with all places at their museum, unless
//! they were paid at a counter. Gift cards are left out, because somebody may have used them. Fees are not refunded. A
//! bundle is cancelled at all its museums or at none.

use rotunda_booking::catalogue::{GoodKind, TermStep, Terms};
use rotunda_booking::command::Channel;
use rotunda_booking::goods::FIRST_LINE;
use rotunda_booking::money::Payable;
use rotunda_booking::orders::OrderRecord;
use rotunda_booking::outcome::{BookingStatus, BookingView, TicketStatus};
use rotunda_booking::time::Timestamp;
use serde::Serialize;
use utoipa::ToSchema;

use crate::views::Money;

/// The places that the buyer can still cancel or move: those whose terms allow it, at the museums where no slot has
/// begun and nobody was admitted.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct RefundTerms<'a> {
    /// Until when a cancellation of `lines` refunds `amount`. Without lines: the next deadline for a change.
    #[schema(format = DateTime)]
    until: String,
    /// What a cancellation of `lines` refunds now: their price, less `fee`.
    amount: Money<'a>,
    /// The cancellation fee. Missing if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    fee: Option<Money<'a>>,
    /// The lines that can be cancelled, as a cancellation names them. They include items and donations, but no gift cards.
    /// Empty for a bundle of which one museum would refuse.
    #[schema(example = json!([0]))]
    lines: Vec<u16>,
    /// Ids of the venues whose places can be cancelled or moved.
    #[schema(example = json!(["lisbon-tides"]))]
    venues: Vec<&'a str>,
    /// Only if the order has terms: the venues whose places can be moved. Without terms, all of `venues` move them for
    /// free.
    #[serde(skip_serializing_if = "Option::is_none")]
    changes: Option<Vec<ChangeTerms<'a>>>,
}

/// The terms on which all places at one museum can be moved now.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ChangeTerms<'a> {
    /// Venue id.
    venue: &'a str,
    /// Until when `fee` applies.
    #[schema(format = DateTime)]
    until: String,
    /// The fee, besides any difference in price.
    fee: Money<'a>,
}

/// A line that its terms allow to cancel or to move.
struct Allowed {
    /// Its number in the order.
    line: u16,
    price: i64,
    fee: i64,
    /// The deadline, with the UTC offset of the slot.
    until: (Timestamp, i16),
}

impl<'a> RefundTerms<'a> {
    /// `legs` has each booking with the number of its first line in the order. `None` if nothing can be cancelled or
    /// moved.
    pub(super) fn new(
        order: &OrderRecord,
        legs: impl Iterator<Item = (u16, &'a BookingView)> + Clone,
        currency: &'a str,
        now: Timestamp,
    ) -> Option<Self> {
        let has_terms = legs.clone().any(|(_, booking)| !booking.terms.is_empty());
        let legs = legs.filter(|(_, booking)| has_places(booking));
        let refunds = |leg| allowed(leg, |terms| terms.refund.as_deref(), now);
        let is_locked = order.bundle.is_some() && legs.clone().flat_map(refunds).any(|line| line.is_none());
        let (mut lines, mut goods, mut venues) = (Vec::new(), Vec::new(), Vec::new());
        let (mut moved, mut changes) = (Vec::new(), Vec::new());
        for leg @ (_, booking) in legs {
            let (venue, known) = (booking.venue.as_str(), lines.len() + moved.len());
            if !is_locked {
                let refunds = refunds(leg);
                let was_at_counter = booking.channel == Channel::Counter || order.state.was_paid_at_counter();
                if refunds.iter().all(Option::is_some) && !was_at_counter {
                    let numbered = (FIRST_LINE..).zip(&booking.goods).filter(|(_, good)| !good.cancelled);
                    goods.extend(numbered.filter(|(_, good)| {
                        !matches!(good.kind, GoodKind::GiftCard | GoodKind::Fee) && !good.has_used_pass()
                    }));
                }
                lines.extend(refunds.into_iter().flatten());
            }
            let movable = allowed(leg, |terms| terms.change.as_deref(), now);
            if let Some(movable) = movable.into_iter().collect::<Option<Vec<_>>>() {
                changes.push(ChangeTerms {
                    venue,
                    until: first_deadline(&movable)?,
                    fee: Money::new(movable.iter().map(|line| line.fee).sum(), currency),
                });
                moved.extend(movable);
            }
            venues.extend((lines.len() + moved.len() > known).then_some(venue));
        }
        let fee: i64 = lines.iter().map(|line| line.fee).sum();
        let prices = lines.iter().map(|line| (line.line, line.price));
        let prices = prices.chain(goods.iter().map(|(number, good)| (*number, good.total)));
        Some(Self {
            until: first_deadline(&lines).or_else(|| first_deadline(&moved))?,
            amount: Money::new(prices.clone().map(|(_, price)| price).sum::<i64>() - fee, currency),
            fee: (fee > 0).then(|| Money::new(fee, currency)),
            lines: prices.map(|(number, _)| number).collect(),
            venues,
            changes: has_terms.then_some(changes),
        })
    }
}

/// An element for each remaining line of a leg: `None` if the museum would refuse.
fn allowed(
    (first, booking): (u16, &BookingView),
    rule: fn(&Terms) -> Option<&[TermStep]>,
    now: Timestamp,
) -> Vec<Option<Allowed>> {
    let (is_open, payable) = (can_be_changed(booking, now), Payable::of(&booking.currency));
    let lines = (first..).zip(&booking.lines).filter(|(_, line)| !line.cancelled);
    let lines = lines.map(|(number, line)| {
        let known = booking.terms.iter().find(|known| known.product == line.slot.product);
        let step = TermStep::at(known.and_then(|known| rule(&known.terms)), line.slot.start, now)?;
        is_open.then(|| Allowed {
            line: number,
            price: line.total,
            fee: step.fee_for(line.quantity, line.total, payable.step),
            until: (step.deadline(line.slot.start), line.slot.offset_minutes),
        })
    });
    lines.collect()
}

fn first_deadline(lines: &[Allowed]) -> Option<String> {
    let (deadline, offset) = lines
        .iter()
        .map(|line| line.until)
        .min_by_key(|(deadline, _)| *deadline)?;
    Some(deadline.to_rfc3339(offset))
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
        && booking.lines.iter().all(|line| line.cancelled || now < line.slot.start)
        && !booking.tickets.iter().any(|ticket| was_admitted(ticket.status))
}
