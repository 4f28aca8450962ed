//! Creates refunds at Stripe, and reads the refunds and disputes of a payment.

use rotunda_booking::orders::Fee;
use serde::de::DeserializeOwned;

use super::api::Endpoint;
use super::create::put_metadata;
use super::form::Form;
use super::objects::{self, List};
use super::{Stripe, amount};
use crate::error::ProviderError;
use crate::instruction::{Instruction, Step};
use crate::payment::{Attempt, Dispute, DisputeState, NewRefund, Refund, RefundState};

/// Number of entries on a page of a list: Stripe's maximum.
pub(super) const PAGE: usize = 100;
/// Maximum number of pages. An order has far fewer refunds; without a limit, a server that always reports another page
/// would keep this client busy permanently.
const MAX_PAGES: usize = 20;

impl Stripe {
    /// Creates a refund, or finds the one that an earlier attempt has created.
    ///
    /// The refunds are always read first. The idempotency key alone does not prevent a second refund if Stripe has
    /// forgotten the key, or if this cluster was restored from a backup and has forgotten the first refund.
    pub(super) async fn create_refund(&self, refund: &NewRefund, attempt: Attempt) -> Result<Refund, ProviderError> {
        let payment = &refund.payment.id;
        let transaction = self.transaction(&refund.payment).await?;
        let instruction = Instruction {
            cluster: &self.cluster,
            payment,
            step: Step::Refund { lines: &refund.lines },
        };
        let mark = instruction.mark();
        let made = self.refunds(&transaction).await?;
        // A refund that failed counts too. Another worker may have reported the failure, and staff then pay the buyer.
        if let Some(same) = made.iter().find(|made| made.mark.as_ref() == Some(&mark)) {
            return same_amount(same.clone(), refund);
        }
        let is_unknown = |made: &&Refund| {
            made.state != RefundState::Failed
                && made
                    .mark
                    .as_ref()
                    .is_some_and(|mark| !refund.known_marks.contains(mark))
        };
        if let Some(unknown) = made.iter().find(is_unknown) {
            let reason = format!(
                "the order does not know its earlier refund {}; was it restored from a backup?",
                unknown.provider_id
            );
            return Err(ProviderError::Refused { reason });
        }
        let mut form = Form::new();
        form.put("payment_intent", &transaction);
        form.put("amount", amount::to_stripe(refund.amount)?);
        put_metadata(&mut form, "metadata", payment);
        form.put(&format!("metadata[{}]", objects::REFUND), &mark);
        let key = instruction.key(attempt.round);
        let created: objects::Refund = self.api.post(Endpoint::Refund, "/v1/refunds", form, &key).await?;
        same_amount(refund_of(created)?, refund)
    }

    /// All refunds of a PaymentIntent, the newest first.
    pub(super) async fn refunds(&self, transaction: &str) -> Result<Vec<Refund>, ProviderError> {
        let refunds = self.list("/v1/refunds", transaction, |refund: &objects::Refund| &refund.id);
        refunds.await?.into_iter().map(refund_of).collect()
    }

    /// All disputes of a PaymentIntent, the newest first. Adds their fees to `fees`.
    pub(super) async fn disputes(&self, transaction: &str, fees: &mut Vec<Fee>) -> Result<Vec<Dispute>, ProviderError> {
        let disputes = self.list("/v1/disputes", transaction, |dispute: &objects::Dispute| &dispute.id);
        let disputes = disputes.await?.into_iter().map(|dispute| {
            let amount = amount::from_stripe(dispute.amount, &dispute.currency)?;
            fees.extend(dispute.balance_transactions.iter().filter_map(|line| line.fee(amount)));
            Ok(Dispute {
                amount,
                state: match dispute.status.as_str() {
                    "won" | "warning_closed" => DisputeState::Won,
                    "lost" => DisputeState::Lost,
                    "prevented" => DisputeState::Prevented,
                    _ => DisputeState::Open,
                },
                is_refundable: dispute.is_charge_refundable,
                provider_id: dispute.id,
            })
        });
        disputes.collect()
    }

    /// Reads a list to its end.
    async fn list<T: DeserializeOwned>(
        &self,
        path: &str,
        transaction: &str,
        id: impl Fn(&T) -> &String,
    ) -> Result<Vec<T>, ProviderError> {
        let mut all: Vec<T> = Vec::new();
        for _ in 0..MAX_PAGES {
            let mut query = Form::new();
            query.put("payment_intent", transaction);
            query.put("limit", PAGE);
            if let Some(last) = all.last() {
                query.put("starting_after", id(last));
            }
            let page: List<T> = self.api.get(Endpoint::Lists, path, query).await?;
            let is_last = !page.has_more || page.data.is_empty();
            all.extend(page.data);
            if is_last {
                return Ok(all);
            }
        }
        Err(ProviderError::Refused {
            reason: format!("{transaction} has more than {} entries in {path}", PAGE * MAX_PAGES),
        })
    }
}

fn refund_of(refund: objects::Refund) -> Result<Refund, ProviderError> {
    Ok(Refund {
        mark: refund.metadata.get(objects::REFUND).map(str::to_owned),
        amount: amount::from_stripe(refund.amount, &refund.currency)?,
        state: match refund.status.as_deref() {
            Some("succeeded") => RefundState::Succeeded,
            Some("failed" | "canceled") => RefundState::Failed,
            // `pending`, and `requires_action`: the buyer has to say where the money goes.
            _ => RefundState::Pending,
        },
        reason: refund.failure_reason.or(refund.pending_reason),
        provider_id: refund.id,
    })
}

fn same_amount(found: Refund, expected: &NewRefund) -> Result<Refund, ProviderError> {
    if found.amount == expected.amount {
        return Ok(found);
    }
    Err(ProviderError::WrongAmount {
        expected: expected.amount,
        found: format!("a refund of {}", found.amount),
    })
}
