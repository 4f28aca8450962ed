//! A fake payment provider in memory. Tests set the states of its payments and refunds, and make its calls fail. The
//! client of the real provider has tests of its own, in `rotunda_payments`.

use std::collections::VecDeque;

use futures::FutureExt;
use futures::future::{BoxFuture, ready};
use http::HeaderMap;
use parking_lot::Mutex;
use rotunda_booking::orders::Fee;
use rotunda_booking::time::Timestamp;
use rotunda_payments::payment::{
    Attempt, CreatedPayment, Dispute, DisputeState, FrontEnd, NewPayment, NewRefund, PageDetails, Payment, PaymentId,
    PaymentRef, PaymentState, Refund, RefundState,
};
use rotunda_payments::provider::Answer;
use rotunda_payments::statement::{Movement, StatementLine, StatementPage, StatementQuery};
use rotunda_payments::{Instruction, Money, Provider, ProviderError, Secret, Step, WebhookError};

/// The name of the provider in the settings of the test router.
pub(crate) const PROVIDER: &str = "scripted";
/// The header that signs a webhook of this provider, and its only valid value.
const SIGNATURE: (&str, &str) = ("scripted-signature", "genuine");

/// The provider.
#[derive(Default)]
pub(crate) struct ScriptedProvider(Mutex<Book>);

#[derive(Default)]
struct Book {
    payments: Vec<Known>,
    /// Errors that the next calls return, in this order. A call that returns one has no effect.
    failures: VecDeque<ProviderError>,
    /// The state of new refunds.
    refunds: Option<RefundState>,
}

struct Known {
    id: PaymentId,
    round: u32,
    /// The return address, and until when the buyer can pay.
    page: (String, Timestamp),
    details: PageDetails,
    amount: Money,
    state: PaymentState,
    refunds: Vec<Refund>,
    disputes: Vec<Dispute>,
}

impl ScriptedProvider {
    /// Changes the state of a payment, for example because the buyer has paid. `number` counts the payments of all
    /// orders, from 1.
    pub(crate) fn set(&self, number: usize, state: PaymentState) {
        self.0.lock().payments[number - 1].state = state;
    }

    /// The return address of a payment, and until when the buyer can make it.
    pub(crate) fn page(&self, number: usize) -> (String, Timestamp) {
        self.0.lock().payments[number - 1].page.clone()
    }

    /// What the page of a payment shows.
    pub(crate) fn details(&self, number: usize) -> PageDetails {
        self.0.lock().payments[number - 1].details.clone()
    }

    /// Adds a dispute to a payment, as when the buyer disputes it at the bank.
    pub(crate) fn dispute(&self, number: usize) {
        let payment = &mut self.0.lock().payments[number - 1];
        payment.disputes.push(Dispute {
            provider_id: "dp_1".to_owned(),
            amount: payment.amount,
            state: DisputeState::Open,
            is_refundable: false,
        });
    }

    /// Makes the next call fail with this error. If there are several errors, each fails one call.
    pub(crate) fn fail(&self, error: ProviderError) {
        self.0.lock().failures.push_back(error);
    }

    /// Sets the state of all refunds, also of those that are made later.
    pub(crate) fn set_refunds(&self, state: RefundState) {
        let mut book = self.0.lock();
        book.refunds = Some(state);
        let refunds = book.payments.iter_mut().flat_map(|payment| &mut payment.refunds);
        refunds.for_each(|refund| refund.state = state);
    }

    /// What the provider has received and not refunded, in minor units over all currencies.
    pub(crate) fn kept(&self) -> i64 {
        let book = self.0.lock();
        let captured = book
            .payments
            .iter()
            .filter(|payment| payment.state == PaymentState::Captured);
        let kept = captured.map(|payment| {
            let refunds = payment.refunds.iter();
            let refunded = refunds.filter(|refund| refund.state != RefundState::Failed);
            payment.amount.amount - refunded.map(|refund| refund.amount.amount).sum::<i64>()
        });
        kept.sum()
    }

    fn answer<T: Send>(&self, act: impl FnOnce(&mut Book) -> Result<T, ProviderError>) -> Result<T, ProviderError> {
        let mut book = self.0.lock();
        match book.failures.pop_front() {
            Some(error) => Err(error),
            None => act(&mut book),
        }
    }
}

impl Book {
    fn find(&mut self, id: &str) -> Result<&mut Known, ProviderError> {
        let number = id.strip_prefix("pay_").and_then(|number| number.parse::<usize>().ok());
        let found = number.and_then(|number| self.payments.get_mut(number - 1));
        found.ok_or_else(|| ProviderError::Refused {
            reason: format!("no payment {id}"),
        })
    }
}

impl Known {
    fn report(&self) -> Payment {
        Payment {
            state: self.state,
            amount: self.amount,
            transaction_id: None,
            refunds: self.refunds.clone(),
            disputes: self.disputes.clone(),
            fees: Vec::new(),
        }
    }
}

impl Provider for ScriptedProvider {
    fn create<'a>(&'a self, payment: &'a NewPayment, attempt: Attempt) -> Answer<'a, CreatedPayment> {
        let created = self.answer(|book| {
            let is_same = |known: &Known| known.id == payment.id && known.round == attempt.round;
            let page = (payment.return_url.clone(), payment.expires_at);
            let index = book.payments.iter().position(is_same).unwrap_or_else(|| {
                book.payments.push(Known {
                    id: payment.id.clone(),
                    round: attempt.round,
                    page: page.clone(),
                    details: payment.page.clone(),
                    amount: payment.amount,
                    state: PaymentState::Open,
                    refunds: Vec::new(),
                    disputes: Vec::new(),
                });
                book.payments.len() - 1
            });
            if book.payments[index].page != page {
                let reason = "the idempotency key was used with other parameters".to_owned();
                return Err(ProviderError::Refused { reason });
            }
            let number = index + 1;
            let is_hosted = payment.front_end == FrontEnd::Hosted;
            Ok(CreatedPayment {
                provider_id: format!("pay_{number}"),
                redirect_url: is_hosted.then(|| format!("https://pay.example.com/{number}")),
                client_secret: (!is_hosted).then(|| Secret::new(&format!("form_{number}"))),
            })
        });
        ready(created).boxed()
    }

    fn read<'a>(&'a self, payment: &'a PaymentRef) -> Answer<'a, Payment> {
        let read = self.answer(|book| book.find(&payment.provider_id).map(|known| known.report()));
        ready(read).boxed()
    }

    fn capture<'a>(&'a self, payment: &'a PaymentRef, _attempt: Attempt) -> Answer<'a, Payment> {
        let captured = self.answer(|book| {
            let known = book.find(&payment.provider_id)?;
            if matches!(known.state, PaymentState::Authorised { .. }) {
                known.state = PaymentState::Captured;
            }
            Ok(known.report())
        });
        ready(captured).boxed()
    }

    fn void<'a>(&'a self, payment: &'a PaymentRef, _attempt: Attempt) -> Answer<'a, Payment> {
        let voided = self.answer(|book| {
            let known = book.find(&payment.provider_id)?;
            if matches!(known.state, PaymentState::Open | PaymentState::Authorised { .. }) {
                known.state = PaymentState::Voided;
            }
            Ok(known.report())
        });
        ready(voided).boxed()
    }

    fn refund<'a>(&'a self, refund: &'a NewRefund, _attempt: Attempt) -> Answer<'a, Refund> {
        let refunded = self.answer(|book| {
            let state = book.refunds.unwrap_or(RefundState::Succeeded);
            let known = book.find(&refund.payment.provider_id)?;
            let instruction = Instruction {
                cluster: "",
                payment: &refund.payment.id,
                step: Step::Refund { lines: &refund.lines },
            };
            let mark = Some(instruction.mark());
            if let Some(made) = known.refunds.iter().find(|made| made.mark == mark) {
                return Ok(made.clone());
            }
            let made = Refund {
                provider_id: format!("{}_refund_{}", refund.payment.provider_id, known.refunds.len() + 1),
                mark,
                amount: refund.amount,
                state,
                reason: None,
            };
            known.refunds.push(made.clone());
            Ok(made)
        });
        ready(refunded).boxed()
    }

    /// One page with all captured payments and their disputes, whatever the period. Only the statement names fees.
    fn statement<'a>(&'a self, _query: &'a StatementQuery) -> Answer<'a, StatementPage> {
        let page = self.answer(|book| {
            let mut lines = Vec::new();
            for (number, known) in (1..)
                .zip(&book.payments)
                .filter(|(_, known)| known.state == PaymentState::Captured)
            {
                let line = |provider_id: String, kind, amount| StatementLine {
                    payment: known.id.clone(),
                    transaction_id: None,
                    fee: Some(Fee {
                        line: format!("fee_of_{provider_id}"),
                        amount,
                    }),
                    provider_id,
                    kind,
                    amount: known.amount,
                };
                lines.push(line(format!("pay_{number}"), Movement::Payment, 82));
                let disputes = known.disputes.iter();
                lines.extend(disputes.map(|dispute| line(dispute.provider_id.clone(), Movement::Chargeback, 2_000)));
            }
            Ok(StatementPage { lines, next: None })
        });
        ready(page).boxed()
    }

    fn webhook<'a>(
        &'a self,
        headers: &'a HeaderMap,
        body: &'a [u8],
        _now: Timestamp,
    ) -> BoxFuture<'a, Result<Option<PaymentId>, WebhookError>> {
        let read = || {
            if headers.get(SIGNATURE.0).is_none_or(|value| value != SIGNATURE.1) {
                return Err(WebhookError::Unverified("the signature is missing or wrong"));
            }
            // The body is the provider's id of a payment, or of something else.
            let id = std::str::from_utf8(body).map_err(|error| WebhookError::Unreadable(error.to_string()))?;
            match self.0.lock().find(id.trim()) {
                Ok(known) => Ok(Some(known.id.clone())),
                Err(_) => Ok(None),
            }
        };
        ready(read()).boxed()
    }
}
