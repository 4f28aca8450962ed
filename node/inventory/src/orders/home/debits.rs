//! The debits of an order at its home: gift cards and a promo code. `counter` has payments at a counter. See
//! [`rotunda_booking::orders::Debit`] for their states.

use rotunda_booking::command::Channel;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::money::{self, Payable};
use rotunda_booking::orders::{DebitKind, DebitSource, Event, OrderDiscount, OrderRecord, Report};
use rotunda_booking::outcome::{BookingStatus, Refusal, RefusalCode};
use rotunda_booking::vouchers::{DiscountTerms, Voucher};

use super::Change;
use super::preconditions::must_be_payable;
use crate::machine::CommandError;
use crate::orders::legs;
use crate::vouchers::gift_cards;

/// Maximum number of times that a gift card or promo code is entered for one order.
const MAX_VOUCHERS: usize = 10;

impl Change<'_, '_> {
    /// Applies a report about debits, and ignores all others. A refusal changes nothing.
    pub(super) fn apply_to_debits(&mut self, report: &Report) -> Result<(), CommandError> {
        match report {
            Report::VoucherEntered(voucher) => self.enter(voucher)?,
            Report::DebitTaken { debit, taken, terms } => self.record_taken(*debit, *taken, terms.as_ref())?,
            Report::DebitReturned { debit, total } => self.record.state.apply(Event::DebitReturned {
                debit: *debit,
                total: *total,
            }),
            Report::VoucherRemoved { debit, taxes } => self.remove(*debit, taxes),
            Report::PaymentRequested(_) if self.record.state.kept_of(DebitKind::GiftCard) > 0 => {
                let payable = self.payable()?;
                self.record.state.leave_payable(payable);
            }
            _ => {}
        }
        Ok(())
    }

    /// The price of the gift cards that the order buys, which other gift cards cannot pay.
    fn excluded(&mut self) -> Result<i64, CommandError> {
        Ok(legs::booking_of(self.transaction, self.id)?.gift_card_total())
    }

    /// The price of the gift cards that the order has sold, which refunds leave with its other payments. Otherwise a
    /// buyer could pay for a new card with an old one, by cancelling the tickets that were ordered with it.
    pub(super) fn gift_cards_sold(&mut self) -> Result<i64, CommandError> {
        if !self.is_v4() {
            return Ok(0);
        }
        let booking = legs::booking_of(self.transaction, self.id)?;
        Ok(match booking.status {
            BookingStatus::Confirmed => booking.gift_card_total(),
            _ => 0,
        })
    }

    fn payable(&mut self) -> Result<Payable, CommandError> {
        Ok(self
            .transaction
            .known_catalogue(self.id.venue)?
            .payable(self.transaction.rules))
    }

    fn enter(&mut self, voucher: &Voucher) -> Result<(), CommandError> {
        if self.record.has_voucher(voucher) {
            return Ok(());
        }
        let excluded = self.excluded()?;
        let record = &mut self.record;
        must_be_payable(&record.state)?;
        let refuse = |code, detail: &str| Err(Refusal::new(code, detail).into());
        if record.debits.len() >= MAX_VOUCHERS {
            let detail = format!("an order takes at most {MAX_VOUCHERS} codes; pay the rest in another way");
            return refuse(RefusalCode::TooLarge, &detail);
        }
        let kind = voucher.kind();
        let wanted = match kind {
            DebitKind::PromoCode if record.discount.is_some() => {
                let detail = "the order has a promo code already; to use another one, release it and place a new order";
                return refuse(RefusalCode::VoucherNotApplicable, detail);
            }
            DebitKind::PromoCode => 1,
            DebitKind::GiftCard | DebitKind::Counter => record.state.due() - excluded,
        };
        if wanted <= 0 {
            return refuse(
                RefusalCode::VoucherNotApplicable,
                match excluded {
                    0 => "nothing is left to pay; confirm the order",
                    _ => "a gift card cannot pay for a gift card; pay the rest in another way",
                },
            );
        }
        record.debits.push(DebitSource::Voucher(voucher.clone()));
        record.state.apply(Event::DebitRequested { kind, wanted });
        Ok(())
    }

    fn record_taken(&mut self, debit: u16, taken: i64, terms: Option<&DiscountTerms>) -> Result<(), CommandError> {
        let (excluded, payable) = (self.excluded()?, self.payable()?);
        let record = &mut self.record;
        let of_lines = terms.map(|terms| discounts(record, terms, payable)).unwrap_or_default();
        let discounts: Vec<i64> = of_lines.iter().map(|lines| lines.iter().sum()).collect();
        let amount = discounts.iter().sum();
        record.state.apply(Event::DebitTaken {
            debit,
            taken,
            discounts,
            excluded,
        });
        if record.channel != Channel::Counter {
            record.state.leave_payable(payable);
        }
        let is_new = record.discount.is_none() && record.state.has_discount();
        let Some(terms) = terms.filter(|_| is_new) else {
            return Ok(());
        };
        for (leg, discounts) in record.legs.iter_mut().zip(&of_lines) {
            for (line, discount) in leg.held_lines.iter_mut().zip(discounts) {
                // The home does not know the tax rates of other venues, so until the leg is sold its tax may differ
                // from this one by a minor unit.
                line.tax = money::split(line.tax, &[line.total - discount, *discount])[0].min(line.total - discount);
                line.total -= discount;
            }
        }
        record.discount = Some(Box::new(OrderDiscount {
            debit,
            amount,
            terms: terms.clone(),
            lines: of_lines,
        }));
        Ok(())
    }

    /// Takes a voucher off the order, unless that has happened.
    fn remove(&mut self, debit: u16, taxes: &[Vec<i64>]) {
        let record = &mut self.record;
        if record.state.kept(debit) == 0 {
            return;
        }
        record.state.release_debit(debit);
        record
            .state
            .payments
            .iter_mut()
            .for_each(|payment| payment.declined = true);
        let Some(discount) = record.discount.take_if(|discount| discount.debit == debit) else {
            return;
        };
        let legs = record.legs.iter_mut().zip(&mut record.state.legs);
        for (((leg, price), discounts), taxes) in legs
            .zip(&discount.lines)
            .zip(taxes.iter().chain(std::iter::repeat(&Vec::new())))
        {
            price.total += discounts.iter().sum::<i64>();
            for (index, (line, discount)) in leg.held_lines.iter_mut().zip(discounts).enumerate() {
                line.total += discount;
                line.tax = taxes.get(index).copied().unwrap_or(line.tax);
            }
        }
    }

    /// Frees the use of the promo code once venues have cancelled all places that had its discount.
    pub(super) fn release_unused_code(&mut self) -> Result<(), CommandError> {
        let first = legs::booking_of(self.transaction, self.id)?;
        let (state, Some(discount)) = (&mut self.record.state, &self.record.discount) else {
            return Ok(());
        };
        let is_gone = |leg: u16| match leg {
            0 => first.status == BookingStatus::Cancelled || first.remaining_lines().next().is_none(),
            // The home knows only the price of another leg, which is nothing from the start if the code pays for all.
            _ => {
                let mut cancellations = state.cancellations.iter();
                state.remaining_price(leg) == 0
                    && cancellations.any(|known| known.leg == leg && known.by_venue.is_some())
            }
        };
        let mut legs = (0u16..).zip(&discount.lines);
        if legs.all(|(leg, lines)| lines.iter().all(|discount| *discount == 0) || is_gone(leg)) {
            state.release_debit(discount.debit);
        }
        Ok(())
    }

    /// Blocks the gift cards that the order has sold while the buyer disputes its payment, and if the buyer wins.
    pub(super) fn follow_dispute(&mut self) -> Result<(), CommandError> {
        let is_disputed = |record: &OrderRecord| {
            let payment = record
                .state
                .paid_by
                .and_then(|index| record.payments.get(usize::from(index)));
            payment.is_some_and(|payment| payment.is_disputed)
        };
        let is_blocked = is_disputed(&self.record);
        if is_blocked != is_disputed(&self.before) {
            let booking = legs::booking_of(self.transaction, self.id)?;
            for code in booking.goods().iter().filter_map(|good| good.gift_card) {
                gift_cards::set_blocked(self.transaction, code, is_blocked)?;
            }
        }
        Ok(())
    }

    /// Posts what was taken from gift cards and returned to them since the stored state.
    pub(super) fn post_gift_cards(&mut self) -> Result<(), CommandError> {
        for index in 0..self.record.state.debits.len() {
            let debit = self.record.state.debits[index].clone();
            if debit.kind != DebitKind::GiftCard {
                continue;
            }
            let known = self.before.state.debits.get(index);
            let taken = debit.taken.unwrap_or(0) - known.and_then(|known| known.taken).unwrap_or(0);
            let returned = debit.returned - known.map_or(0, |known| known.returned);
            if taken > 0 {
                self.post(Reason::Payment, Account::GiftCards, Account::Clearing, taken)?;
            }
            if returned > 0 {
                self.post(Reason::Refund, Account::Clearing, Account::GiftCards, returned)?;
            }
        }
        Ok(())
    }
}

/// What the terms take off each line of each leg. If that would leave less than a provider takes, the places are free.
fn discounts(record: &OrderRecord, terms: &DiscountTerms, payable: Payable) -> Vec<Vec<i64>> {
    let sum = |lines: &[Vec<i64>]| lines.iter().flatten().sum::<i64>();
    let discounts = record.discounts(terms, payable.step);
    let prices = record
        .legs
        .iter()
        .map(|leg| leg.held_lines.iter().map(|line| line.total).collect());
    let prices: Vec<Vec<i64>> = prices.collect();
    let (total, discount) = (record.state.total(), sum(&discounts));
    let is_waived = discount > 0 && total - discount < payable.minimum && sum(&prices) == total;
    if is_waived && record.channel != Channel::Counter {
        prices
    } else {
        discounts
    }
}
