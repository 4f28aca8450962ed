//! Translates between an order and its vouchers: an [`Instruction`] about a debit into the request that the voucher's
//! venue gets, and the answer into the [`Report`] that the order gets.

use super::{DebitKind, DebitSource, Instruction, OrderRecord, OrderView, Report};
use crate::command::LineRequest;
use crate::time::Timestamp;
use crate::vouchers::{DebitRequest, DebitStep, DebitView, Discount, DiscountTerms, Voucher};

impl OrderView {
    /// The request for an instruction; `None` if the instruction is not about a voucher.
    #[must_use]
    pub fn debit_request(&self, instruction: Instruction) -> Option<DebitRequest> {
        let state = &self.order.state;
        let (debit, step) = match instruction {
            Instruction::TakeDebit(debit) => (debit, DebitStep::Take(state.debits.get(usize::from(debit))?.wanted)),
            Instruction::ReturnDebit(debit) => (debit, DebitStep::Return(state.credited(debit))),
            _ => return None,
        };
        let DebitSource::Voucher(voucher) = self.order.debits.get(usize::from(debit))? else {
            return None;
        };
        Some(DebitRequest {
            order: self.id,
            debit,
            voucher: voucher.clone(),
            currency: self.currency.clone(),
            step,
        })
    }
}

impl DebitRequest {
    /// What the answer to this request means for its order.
    #[must_use]
    pub fn report(&self, answer: &DebitView) -> Report {
        match self.step {
            DebitStep::Take(_) => Report::DebitTaken {
                debit: self.debit,
                taken: answer.taken,
                terms: answer.terms.clone(),
            },
            // Not `answer.returned`: a venue that was restored from an older backup has nothing to return.
            DebitStep::Return(total) => Report::DebitReturned {
                debit: self.debit,
                total,
            },
        }
    }
}

impl Discount {
    /// The share that [`OrderRecord::discounted_lines`] has stated, if the code is one.
    #[must_use]
    pub fn share_in(discounted: &[Timestamp]) -> Option<Self> {
        let stated = discounted.last()?.0.checked_neg()?;
        u32::try_from(stated).ok().map(Self::Share)
    }
}

impl Voucher {
    /// The kind of the voucher's debits.
    #[must_use]
    pub const fn kind(&self) -> DebitKind {
        match self {
            Self::GiftCard(_) => DebitKind::GiftCard,
            Self::PromoCode { .. } => DebitKind::PromoCode,
        }
    }
}

impl OrderRecord {
    /// Whether the order has the voucher, or is taking it.
    #[must_use]
    pub fn has_voucher(&self, voucher: &Voucher) -> bool {
        let mut debits = (0u16..).zip(self.debits.iter().zip(&self.state.debits));
        debits.any(|(index, (source, debit))| {
            matches!(source, DebitSource::Voucher(known) if known == voucher)
                && (debit.taken.is_none() || self.state.kept(index) > 0)
        })
    }

    /// Whether the terms include held places that cost something without a discount.
    #[must_use]
    pub fn has_places_for(&self, terms: &DiscountTerms) -> bool {
        self.legs.iter().any(|leg| {
            let mut lines = leg.held_lines.iter();
            lines.any(|line| line.unit_price > 0 && terms.covers(leg.venue, &line.slot))
        })
    }

    /// What the terms take off each held line of each leg, in multiples of `step`.
    #[must_use]
    pub fn discounts(&self, terms: &DiscountTerms, step: i64) -> Vec<Vec<i64>> {
        let lines = self.legs.iter().flat_map(|leg| {
            let lines = leg.held_lines.iter();
            lines.map(|line| (leg.venue, &line.slot, line.total))
        });
        let mut parts = terms.split(lines, step).into_iter();
        let of_leg = |leg: &super::LegRecord| parts.by_ref().take(leg.held_lines.len()).collect();
        self.legs.iter().map(of_leg).collect()
    }

    /// What the order's promo code means for the new slots of an exchange: see
    /// [`LegExchange::discounted`](super::LegExchange::discounted).
    #[must_use]
    pub fn discounted_lines(&self, leg: u16, lines: &[LineRequest]) -> Vec<Timestamp> {
        match (&self.discount, self.legs.get(usize::from(leg))) {
            (Some(discount), Some(leg)) => {
                let covers = |line: &&LineRequest| discount.terms.covers(leg.venue, &line.slot);
                let share = match discount.terms.discount {
                    Discount::Share(basis_points) => Some(Timestamp(-i64::from(basis_points))),
                    Discount::Amount { .. } => None,
                };
                lines
                    .iter()
                    .filter(covers)
                    .map(|line| line.slot.start)
                    .chain(share)
                    .collect()
            }
            _ => Vec::new(),
        }
    }
}
