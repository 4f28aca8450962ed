//! The debits of an order at its home: gift cards, a promo code, and a payment at a counter. See
//! [`rotunda_booking::orders::Debit`] for their states.

use rotunda_booking::command::Payment;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::money;
use rotunda_booking::orders::{
    CounterPayment, DebitKind, DebitSource, Event, OrderDiscount, OrderStatus, RefundPurpose, Report,
};
use rotunda_booking::outcome::{Refusal, RefusalCode};
use rotunda_booking::vouchers::{DiscountTerms, Voucher};

use super::Change;
use super::preconditions::must_be_payable;
use crate::drawers;
use crate::machine::CommandError;
use crate::orders::legs;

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
            Report::PaidAtCounter(payment) => self.take_at_counter(payment)?,
            Report::RefundAtCounter(payment) => {
                for source in &mut self.record.debits {
                    if let DebitSource::Counter(counter) = source {
                        counter.refund_by = payment.clone();
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// The price of the gift cards that the order buys, which other gift cards cannot pay.
    fn excluded(&mut self) -> Result<i64, CommandError> {
        Ok(legs::booking_of(self.transaction, self.id)?.gift_card_total())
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
        let excluded = self.excluded()?;
        let record = &mut self.record;
        let of_lines = terms.map(|terms| record.discounts(terms)).unwrap_or_default();
        let discounts: Vec<i64> = of_lines.iter().map(|lines| lines.iter().sum()).collect();
        let amount = discounts.iter().sum();
        record.state.apply(Event::DebitTaken {
            debit,
            taken,
            discounts,
            excluded,
        });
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

    fn take_at_counter(&mut self, payment: &Payment) -> Result<(), CommandError> {
        let state = &self.record.state;
        // A repeated request takes nothing.
        if (OrderStatus::Pinning..=OrderStatus::Done).contains(&state.status) {
            return Ok(());
        }
        must_be_payable(state)?;
        let due = state.due();
        if due > 0 {
            if let Payment::Cash { drawer } = payment {
                drawers::take(self.transaction, self.id.venue, drawer, due)?;
            }
            self.post(Reason::Payment, account_of(payment), Account::Clearing, due)?;
            self.record.debits.push(DebitSource::Counter(CounterPayment {
                paid_by: payment.clone(),
                refund_by: payment.clone(),
                owed: 0,
            }));
        }
        self.record.state.apply(Event::DebitRequested {
            kind: DebitKind::Counter,
            wanted: due,
        });
        Ok(())
    }

    /// Returns the new credits of a payment at the counter. Money leaves the drawer or the terminal only if staff are
    /// there to hand it out: when they cancel, or when the order fails as they sell it. Otherwise the buyer is owed it.
    pub(super) fn return_at_counter(&mut self) -> Result<(), CommandError> {
        for index in self.before.state.credits.len()..self.record.state.credits.len() {
            let state = &self.record.state;
            let credit = state.credits[index].clone();
            let Some(DebitSource::Counter(counter)) = self.record.debits.get_mut(usize::from(credit.debit)) else {
                continue;
            };
            let is_attended = match credit.purpose {
                RefundPurpose::Unused(_) => true,
                RefundPurpose::Cancellation(index) => state.cancellations[usize::from(index)].by_staff,
                RefundPurpose::Exchange(_) => false,
            };
            let mut account = Account::Takings;
            if is_attended {
                let paid = match &counter.refund_by {
                    Payment::Cash { drawer } => {
                        drawers::move_cash(self.transaction, self.id.venue, drawer, -credit.amount)
                    }
                    Payment::Card => Ok(()),
                };
                match paid {
                    Ok(()) => account = account_of(&counter.refund_by),
                    // The drawer is closed, or has too little.
                    Err(CommandError::Refused(_)) => {}
                    Err(error) => return Err(error),
                }
            }
            if account == Account::Takings {
                counter.owed += credit.amount;
            }
            self.post(Reason::Refund, Account::Clearing, account, credit.amount)?;
            self.record.state.apply(Event::DebitReturned {
                debit: credit.debit,
                total: i64::MAX,
            });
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

const fn account_of(payment: &Payment) -> Account {
    match payment {
        Payment::Cash { .. } => Account::Cash,
        Payment::Card => Account::Card,
    }
}
