//! What a counter of an order's home takes and hands out: the payment, the difference of an exchange, and refunds.

use rotunda_booking::command::{Payment, Rules};
use rotunda_booking::goods;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::orders::{
    CancellationCheck, CancellationState, CounterPayment, DebitKind, DebitSource, Event, OrderStatus, RefundPurpose,
    Report,
};
use rotunda_booking::outcome::{Refusal, RefusalCode};

use super::Change;
use super::preconditions::must_be_payable;
use crate::drawers;
use crate::machine::CommandError;
use crate::orders::legs;

impl Change<'_, '_> {
    /// Applies what a report means for the counter, and ignores all others. A refusal changes nothing.
    pub(super) fn apply_to_counter(&mut self, report: &Report, by_staff: bool) -> Result<(), CommandError> {
        let is_v4 = self.transaction.rules >= Rules::V4;
        if let Some(legs) = report.cancelled_legs().filter(|_| is_v4 && !by_staff) {
            self.must_keep_goods(legs)?;
        }
        match report {
            Report::PaidAtCounter(payment) => self.take_at_counter(payment)?,
            Report::RefundAtCounter(payment) => self.refund_by(|_| payment.clone()),
            Report::CancellationChecked { refund_by, check, .. } => match (check, refund_by) {
                (CancellationCheck::Refused { code, detail, lines }, _) => {
                    let code = RefusalCode::from_number(*code).unwrap_or(RefusalCode::OrderState);
                    return Err(Refusal::about(code, detail, lines.clone()).into());
                }
                (CancellationCheck::Refunds(worth), Some(payment)) => {
                    let reserved = self.gift_cards_sold()?;
                    let amount = self.record.state.refund_at_counter(*worth, reserved);
                    drawers::must_be_able_to_refund(self.transaction, self.id.venue, payment, amount)?;
                    self.refund_by(|_| payment.clone());
                }
                (CancellationCheck::Refunds(_), None) => {}
            },
            // The way that staff have named for this cancellation must not decide a later one.
            Report::CancellationRefused { cancellation } if is_v4 => {
                let requested = (0u16..).zip(&self.record.state.cancellations);
                let requested = requested.filter(|(_, known)| known.state == CancellationState::Requested);
                if requested.map(|(index, _)| index).eq([*cancellation]) {
                    self.refund_by(|counter| counter.paid_by.clone());
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// Refuses a buyer's cancellation of goods that a counter has handed over.
    fn must_keep_goods(&mut self, legs: &[(u16, Vec<u16>)]) -> Result<(), CommandError> {
        let has_goods = |lines: &[u16]| lines.is_empty() || lines.iter().any(|line| goods::index_of(*line).is_some());
        if self.record.state.was_paid_at_counter()
            && legs.iter().any(|(leg, lines)| *leg == 0 && has_goods(lines))
            && legs::booking_of(self.transaction, self.id)?
                .remaining_goods()
                .any(|(_, good)| !good.is_fee())
        {
            let detail = "goods that were paid at a counter are cancelled by the venue's staff; name only lines of \
                          tickets, or ask the venue";
            return Err(Refusal::new(RefusalCode::StaffOnly, detail).into());
        }
        Ok(())
    }

    fn refund_by(&mut self, way: impl Fn(&CounterPayment) -> Payment) {
        for source in &mut self.record.debits {
            if let DebitSource::Counter(counter) = source {
                counter.refund_by = way(counter);
            }
        }
    }

    fn take_at_counter(&mut self, payment: &Payment) -> Result<(), CommandError> {
        let state = &self.record.state;
        if (OrderStatus::Pinning..=OrderStatus::Done).contains(&state.status) {
            return self.take_for_exchange(payment);
        }
        must_be_payable(state)?;
        let due = state.due();
        let (cash, card) = drawers::parts(payment, due)?;
        // The cash comes first, because its drawer may refuse.
        if let Some((drawer, amount)) = cash.filter(|_| due > 0) {
            drawers::take(self.transaction, self.id, self.record.channel, drawer, amount)?;
        }
        if card > 0 {
            self.record_at_counter(Payment::Card, Account::Card, card)?;
        }
        if let Some((drawer, amount)) = cash.filter(|_| due > 0) {
            let drawer = drawer.to_owned();
            self.record_at_counter(Payment::Cash { drawer }, Account::Cash, amount)?;
        }
        // Nothing is due any more, so this only begins the sale.
        self.record.state.apply(Event::DebitRequested {
            kind: DebitKind::Counter,
            wanted: 0,
        });
        Ok(())
    }

    /// Takes a payment for an order that is paid. Rules before version 4 took it for a repeated request.
    fn take_for_exchange(&mut self, payment: &Payment) -> Result<(), CommandError> {
        if self.transaction.rules < Rules::V4 {
            return Ok(());
        }
        let Some(exchange) = self.record.state.unpaid_exchange() else {
            let detail = "the order is paid already; take no money, and confirm it without `payment`";
            return Err(Refusal::new(RefusalCode::OrderState, detail).into());
        };
        let due = self.record.state.exchanges[usize::from(exchange)].due;
        let account = drawers::pay(self.transaction, self.id, self.record.channel, payment, due)?;
        let debit = self.record_at_counter(payment.clone(), account, due)?;
        self.record.state.pay_exchange_with(debit);
        Ok(())
    }

    /// Posts money that the counter has taken, and returns the index of its debit.
    fn record_at_counter(&mut self, payment: Payment, account: Account, amount: i64) -> Result<u16, CommandError> {
        self.post(Reason::Payment, account, Account::Clearing, amount)?;
        self.record.debits.push(DebitSource::Counter(CounterPayment {
            paid_by: payment.clone(),
            refund_by: payment,
            owed: 0,
        }));
        Ok(self.record.state.add_counter_debit(amount))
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
                let (channel, way) = (self.record.channel, &counter.refund_by);
                match drawers::pay(self.transaction, self.id, channel, way, -credit.amount) {
                    Ok(paid_from) => account = paid_from,
                    // The drawer is closed, or has too little.
                    Err(CommandError::Refused(_)) => {}
                    Err(error) => return Err(error),
                }
            }
            if account == Account::Takings {
                counter.owed += credit.amount;
            } else if !matches!(credit.purpose, RefundPurpose::Unused(_)) {
                self.handed_out += credit.amount;
            }
            self.post(Reason::Refund, Account::Clearing, account, credit.amount)?;
            self.record.state.apply(Event::DebitReturned {
                debit: credit.debit,
                total: i64::MAX,
            });
        }
        Ok(())
    }
}
