//! Terms in an exchange. It must not give a buyer what a cancellation would not:
//!
//! - Tickets that are given up for others need the terms of change, and pay their fee.
//! - Money that the exchange returns is a refund, and pays the fee of one. Where the terms allow no refund, the venue
//!   keeps all of it, and refuses an exchange for fewer visitors.
//! - A step of refund whose deadline has passed does not come back with a later slot.
//! - A product that takes over visitors or money from another one also takes over its terms.
//!
//! Staff pay nothing and are not refused, but the last two rules also hold for the tickets that they move.

use rotunda_booking::catalogue::{TermStep, Terms};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::money;
use rotunda_booking::outcome::{Refusal, RefusalCode};
use rotunda_booking::terms::Requester;
use rotunda_booking::time::Timestamp;

use super::fees::{CHANGE, Fees, REFUND, refusal, takes_place};
use super::rows::{offered, products};
use crate::bookings::{Booking, Good, Line};
use crate::catalogue::Catalogue;
use crate::machine::{CommandError, Transaction};

/// A booking with this many fees of terms is refused another exchange with a fee. It keeps the booking's row small.
const MAX_FEES: usize = 32;

/// What the terms make of an exchange.
#[derive(Default)]
pub(crate) struct ExchangeTerms {
    /// What the buyer pays besides the difference in price.
    fees: Vec<Good>,
    /// The booking's new terms, if they change.
    after: Option<Vec<(u16, Terms)>>,
}

/// A line before the exchange.
struct OldLine<'a> {
    number: u16,
    line: &'a Line,
    /// How many of its tickets the new lines do not have.
    given_up: u32,
    /// The terms that apply to giving them up.
    terms: Terms,
    /// The time that counts for their deadlines.
    time: Timestamp,
}

struct Exchange<'a> {
    catalogue: &'a Catalogue,
    booking: &'a Booking,
    old: Vec<OldLine<'a>>,
    new: &'a [Line],
    has_new_tickets: bool,
}

impl ExchangeTerms {
    /// Applies the booking's terms to an exchange for the lines `new`, which have their final prices. `is_paid` says
    /// that the buyer has paid for this exchange. Changes nothing.
    pub(crate) fn check(
        transaction: &mut Transaction<'_>,
        venue: VenueNo,
        booking: &Booking,
        new: &[Line],
        by: &Requester,
        is_paid: bool,
    ) -> Result<Self, CommandError> {
        let catalogue = &*transaction.known_catalogue(venue)?;
        if booking.terms().is_empty() && !catalogue.has_terms && !by.is_manager() {
            return Ok(Self::default());
        }
        let priced_at = booking.sale.as_ref().and_then(|sale| sale.terms.priced_at);
        let now = priced_at.filter(|_| is_paid).unwrap_or(transaction.now);
        let tickets = |line: &Line| (line.product, line.unit, line.start, line.pax);
        let (mut old, mut further) = (Vec::new(), new.to_vec());
        for (number, line) in booking.remaining_lines() {
            let mut given_up = line.quantity;
            for same in further.iter_mut().filter(|other| tickets(other) == tickets(line)) {
                let kept = given_up.min(same.quantity);
                (given_up, same.quantity) = (given_up - kept, same.quantity - kept);
            }
            let (terms, time) = match takes_place(transaction, catalogue, venue, line)? {
                true if by.is_manager() => (booking.terms_of(line.product), now),
                // All others have asked before the slot began.
                true => (booking.terms_of(line.product), now.min(Timestamp(line.start.0 - 1))),
                false => (Terms::default(), Timestamp(i64::MIN)),
            };
            old.push(OldLine {
                number,
                line,
                given_up,
                terms,
                time,
            });
        }
        let has_new_tickets = further.iter().any(|line| line.quantity > 0);
        let exchange = Exchange {
            catalogue,
            booking,
            old,
            new,
            has_new_tickets,
        };
        let fees = match by.is_staff() {
            true => Vec::new(),
            false => exchange.fees(catalogue.payable(transaction.rules).step)?,
        };
        if !fees.is_empty() && booking.goods().iter().filter(|good| good.is_fee_of_terms()).count() >= MAX_FEES {
            return Err(Refusal::new(
                RefusalCode::TooLarge,
                "the booking was exchanged too often; ask the venue",
            )
            .into());
        }
        let after = Some(exchange.terms_after()).filter(|after| after != booking.terms());
        Ok(Self { fees, after })
    }

    /// Enters the new terms and the fees in the booking, and returns the line numbers of the fees.
    pub(crate) fn enter(self, booking: &mut Booking) -> Vec<u16> {
        if self.after.is_some() {
            booking.sale.get_or_insert_default().terms.exchanged = self.after;
        }
        self.fees.into_iter().map(|fee| booking.add_fee(fee)).collect()
    }

    /// The sum of the fees, in minor units.
    pub(crate) fn fee(&self) -> i64 {
        self.fees.iter().map(|fee| fee.total).sum()
    }
}

fn price(line: &Line) -> i64 {
    line.total
}

fn persons(line: &Line) -> i64 {
    line.places().into()
}

impl Exchange<'_> {
    /// By how much the exchange lowers a measure of one product, or of all; negative if it rises.
    fn loss(&self, product: Option<u16>, measure: fn(&Line) -> i64) -> i64 {
        let counts = |line: &&Line| product.is_none_or(|product| product == line.product);
        let before: i64 = self.old.iter().map(|old| old.line).filter(counts).map(measure).sum();
        before - self.new.iter().filter(counts).map(measure).sum::<i64>()
    }

    fn fees(&self, step: i64) -> Result<Vec<Good>, Refusal> {
        let mut fees = Fees::default();
        for (old, refund) in self.old.iter().zip(self.refunds(step)) {
            let (line, rate) = (old.line, self.booking.tax_rate(old.number, self.catalogue));
            if old.given_up > 0 && self.has_new_tickets {
                let rule = old.terms.change.as_deref();
                let allowed = TermStep::at(rule, line.start, old.time)
                    .ok_or_else(|| refusal(RefusalCode::NotChangeable, old.number, rule))?;
                let weights = [old.given_up, line.quantity - old.given_up].map(i64::from);
                let worth = money::split_in_steps(line.total, &weights, step)[0];
                fees.add(CHANGE, rate, allowed.fee_for(old.given_up, worth, step));
            }
            let rule = old.terms.refund.as_deref();
            let has_fewer = || self.loss(None, persons) > 0 && self.loss(Some(line.product), persons) > 0;
            let fee = match TermStep::at(rule, line.start, old.time) {
                Some(allowed) => allowed.fee_for(old.given_up, refund, step),
                None if old.given_up > 0 && has_fewer() => {
                    return Err(refusal(RefusalCode::NotRefundable, old.number, rule));
                }
                None => refund,
            };
            fees.add(REFUND, rate, fee);
        }
        fees.lines()
    }

    /// Each old line's part of the money that the exchange returns: of the products that lose, by the tickets that are
    /// given up.
    fn refunds(&self, step: i64) -> Vec<i64> {
        let mut losses = vec![0; self.old.len()];
        for product in products(self.old.iter().map(|old| old.line)) {
            let weights = |weight: fn(&OldLine<'_>) -> i64| -> Vec<i64> {
                let of_product = |old: &OldLine<'_>| if old.line.product == product { weight(old) } else { 0 };
                self.old.iter().map(of_product).collect()
            };
            let mut shares = weights(|old| old.line.unit_price.saturating_mul(old.given_up.into()));
            if shares.iter().all(|share| *share == 0) {
                shares = weights(|old| old.line.total);
            }
            let parts = money::split(self.loss(Some(product), price).max(0), &shares);
            losses.iter_mut().zip(parts).for_each(|(sum, part)| *sum += part);
        }
        money::split_in_steps(self.loss(None, price).max(0), &losses, step)
    }

    fn terms_after(&self) -> Vec<(u16, Terms)> {
        let known: Vec<u16> = products(self.old.iter().map(|old| old.line)).collect();
        let carried = |product: u16| {
            let mut terms = self.booking.terms_of(product);
            let moved = self.old.iter().filter(|old| old.given_up > 0 && self.has_new_tickets);
            for old in moved.filter(|old| old.line.product == product) {
                terms.drop_passed_refunds(old.line.start, old.time);
            }
            terms
        };
        let losses = |product| [self.loss(Some(product), price), self.loss(Some(product), persons)];
        let mut inherited = Terms::default();
        for product in known
            .iter()
            .filter(|product| losses(**product).iter().any(|loss| *loss > 0))
        {
            inherited.tighten(&carried(*product));
        }
        let all = products(self.new.iter()).map(|product| {
            let mut terms = match known.contains(&product) {
                true => carried(product),
                false => offered(self.catalogue, product),
            };
            if losses(product).iter().any(|loss| *loss < 0) {
                terms.tighten(&inherited);
            }
            (product, terms)
        });
        all.filter(|(_, terms)| *terms != Terms::default()).collect()
    }
}
