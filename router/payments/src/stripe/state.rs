//! Derives the state of a payment from its session and its PaymentIntent.
//!
//! The PaymentIntent decides wherever money is involved: a session stays `complete` when its authorisation expires. The
//! session decides whether the buyer can still pay.

use rotunda_booking::time::Timestamp;

use super::amount;
use super::objects::{Charge, Expandable, IntentStatus, PaymentIntent, Session, SessionStatus};
use crate::error::ProviderError;
use crate::money::Money;
use crate::payment::{Payment, PaymentState};

/// The payment of a session that was read with its PaymentIntent and charge.
///
/// # Errors
/// If the amount is not the expected one.
pub(super) fn of_session(session: &Session, expected: Money) -> Result<Payment, ProviderError> {
    amount::check(expected, session.amount_total, session.currency.as_deref())?;
    let intent = match &session.payment_intent {
        None => None,
        Some(Expandable::Object(intent)) => Some(&**intent),
        Some(Expandable::Id(_)) => {
            return Err(ProviderError::unreadable(
                "Stripe's answer has the id of a PaymentIntent, but not the PaymentIntent",
            ));
        }
    };
    if let Some(intent) = intent
        && let Some(state) = money_state(intent, expected)?
    {
        return Ok(payment(intent, state, expected));
    }
    let status = intent.map(|intent| intent.status);
    let state = match session.status {
        // After a declined card the buyer can try another one.
        SessionStatus::Open => PaymentState::Open,
        // Nobody can complete an expired session.
        SessionStatus::Expired => PaymentState::Voided,
        SessionStatus::Complete => match status {
            // The buyer has a voucher, and pays it at a shop.
            Some(IntentStatus::RequiresAction | IntentStatus::RequiresConfirmation) => PaymentState::Processing,
            // The payment failed later, or was cancelled. A complete session cannot be paid again.
            Some(IntentStatus::Canceled | IntentStatus::RequiresPaymentMethod) => PaymentState::Voided,
            _ => {
                return Err(ProviderError::unreadable(
                    "Stripe reports a complete session without a PaymentIntent",
                ));
            }
        },
    };
    Ok(Payment {
        state,
        amount: expected,
        transaction_id: intent.map(|intent| intent.id.clone()),
        refunds: Vec::new(),
        disputes: Vec::new(),
        fees: Vec::new(),
    })
}

/// The payment after its PaymentIntent was captured or cancelled.
///
/// # Errors
/// If the amount is not the expected one, or the PaymentIntent is in a state that neither a capture nor a cancellation
/// leads to.
pub(super) fn of_intent(intent: &PaymentIntent, expected: Money) -> Result<Payment, ProviderError> {
    let state = match money_state(intent, expected)? {
        Some(state) => state,
        None if intent.status == IntentStatus::Canceled => PaymentState::Voided,
        None => {
            return Err(ProviderError::ReadFirst {
                reason: format!("Stripe left the payment in the state {:?}", intent.status),
            });
        }
    };
    Ok(payment(intent, state, expected))
}

/// Whether the buyer has objected at the bank.
pub(super) fn is_disputed(session: &Session) -> bool {
    let Some(Expandable::Object(intent)) = &session.payment_intent else {
        return false;
    };
    charge(intent).is_some_and(|charge| charge.disputed)
}

/// The state, if money was authorised, captured, or is on its way.
fn money_state(intent: &PaymentIntent, expected: Money) -> Result<Option<PaymentState>, ProviderError> {
    Ok(match intent.status {
        IntentStatus::Succeeded => {
            amount::check(expected, Some(intent.amount_received), Some(&intent.currency))?;
            Some(PaymentState::Captured)
        }
        IntentStatus::RequiresCapture => {
            amount::check(expected, Some(intent.amount_capturable), Some(&intent.currency))?;
            let card = charge(intent).and_then(|charge| charge.payment_method_details.as_ref()?.card.as_ref());
            let capture_before = card.and_then(|card| card.capture_before);
            Some(PaymentState::Authorised {
                capture_before: capture_before.map(|seconds| Timestamp(seconds.saturating_mul(1_000))),
            })
        }
        IntentStatus::Processing => Some(PaymentState::Processing),
        IntentStatus::Canceled
        | IntentStatus::RequiresAction
        | IntentStatus::RequiresConfirmation
        | IntentStatus::RequiresPaymentMethod => None,
    })
}

fn charge(intent: &PaymentIntent) -> Option<&Charge> {
    match &intent.latest_charge {
        Some(Expandable::Object(charge)) => Some(charge),
        _ => None,
    }
}

fn payment(intent: &PaymentIntent, state: PaymentState, amount: Money) -> Payment {
    let fee = match charge(intent).and_then(|charge| charge.balance_transaction.as_ref()) {
        Some(Expandable::Object(line)) => line.fee(amount),
        _ => None,
    };
    Payment {
        state,
        amount,
        transaction_id: Some(intent.id.clone()),
        refunds: Vec::new(),
        disputes: Vec::new(),
        fees: fee.into_iter().collect(),
    }
}
