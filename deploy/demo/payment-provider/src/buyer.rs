//! The buyer's steps on the hosted page. Both the page's buttons and `POST /demo/pay` call them.

use serde::Deserialize;

use crate::Millis;
use crate::faults::Faults;
use crate::payments::{self, Charge, Decline, Payment};
use crate::provider::Context;
use crate::sessions::{self, Capture, Method, Session, Status};
use crate::store::{Row, Store};

/// Payment methods that a buyer can try.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Card {
    /// A card that is accepted.
    Ok,
    /// A card that is declined.
    Declined,
    /// A card that needs 3-D Secure authentication.
    ThreeDSecure,
    /// A payment with iDEAL, which is captured immediately.
    Ideal,
    /// A payment with Bancontact, which is captured immediately.
    Bancontact,
    /// A payment with WeChat Pay, which is captured immediately.
    WechatPay,
    /// A debit, whose money arrives days later.
    SepaDebit,
    /// A voucher that the buyer never pays.
    Multibanco,
}

/// Reasons for which a step has no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("There is no such session: pass the url of a Checkout Session, or its id.")]
    Unknown,
    #[error("This session was paid already.")]
    Complete,
    #[error("This session has expired. Nothing was paid: begin again in the shop.")]
    Expired,
    #[error("This session does not offer that way to pay: its payment_method_types say which it has.")]
    NotOffered,
    #[error("There is no 3-D Secure authentication to answer: pay first.")]
    NoAuthentication,
}

impl Card {
    pub(crate) fn method(self) -> Method {
        match self {
            Self::Ok | Self::Declined | Self::ThreeDSecure => Method::Card,
            Self::Ideal => Method::Ideal,
            Self::Bancontact => Method::Bancontact,
            Self::WechatPay => Method::WechatPay,
            Self::SepaDebit => Method::SepaDebit,
            Self::Multibanco => Method::Multibanco,
        }
    }
}

/// The session, if it can still be paid.
pub(crate) fn open(store: &Store, id: &str) -> Result<Session, Refusal> {
    let session = sessions::find(store, id).map_err(|_| Refusal::Unknown)?;
    match session.status {
        Status::Open => Ok(session.clone()),
        Status::Complete => Err(Refusal::Complete),
        Status::Expired => Err(Refusal::Expired),
    }
}

/// Confirms the payment. The returned payment is captured, authorised, declined, delayed, or waits for 3-D
/// Secure.
pub(crate) fn pay(
    context: &Context<'_>,
    store: &mut Store,
    faults: &mut Faults,
    id: &str,
    card: Card,
) -> Result<Payment, Refusal> {
    let mut session = open(store, id)?;
    if !session.methods.contains(&card.method()) {
        return Err(Refusal::NotOffered);
    }
    let known = session.payment.as_ref().and_then(|id| store.payments.get(id)).cloned();
    let mut payment = known.unwrap_or_else(|| new_payment(context.now, store, &session));
    if session.payment.is_none() {
        session.payment = Some(payment.id.clone());
        store.put(Row::Session(session.clone()));
    }
    payment.charge = Some(Charge {
        id: store.new_id("ch_"),
        created: context.now,
        method: card.method(),
        is_authenticated: false,
        capture_before: None,
        failure: None,
        transaction: None,
        transaction_due: None,
    });
    match card {
        Card::Declined => Ok(decline(context, store, payment, Decline::Card)),
        Card::ThreeDSecure => {
            payment.status = payments::Status::RequiresAction;
            payment.error = None;
            store.put(Row::Payment(payment.clone()));
            payments::emit(context, store, "payment_intent.requires_action", &payment);
            Ok(payment)
        }
        _ => Ok(finish(context, store, faults, session, payment)),
    }
}

/// Completes or refuses the 3-D Secure authentication.
pub(crate) fn authenticate(
    context: &Context<'_>,
    store: &mut Store,
    faults: &mut Faults,
    id: &str,
    approves: bool,
) -> Result<Payment, Refusal> {
    let session = open(store, id)?;
    let payment = session.payment.as_ref().and_then(|id| store.payments.get(id)).cloned();
    let payment = payment.filter(|payment| payment.status == payments::Status::RequiresAction);
    let mut payment = payment.ok_or(Refusal::NoAuthentication)?;
    if !approves {
        return Ok(decline(context, store, payment, Decline::Authentication));
    }
    if let Some(charge) = &mut payment.charge {
        charge.is_authenticated = true;
    }
    Ok(finish(context, store, faults, session, payment))
}

fn new_payment(now: Millis, store: &mut Store, session: &Session) -> Payment {
    Payment {
        id: store.new_id("pi_"),
        session: session.id.clone(),
        created: now,
        amount: session.amount,
        currency: session.currency.clone(),
        status: payments::Status::RequiresPaymentMethod,
        capture: session.capture,
        methods: session.methods.clone(),
        received: 0,
        canceled: None,
        description: session.payment_description.clone(),
        metadata: session.payment_metadata.clone(),
        error: None,
        charge: None,
        refunds: Vec::new(),
        disputes: Vec::new(),
    }
}

pub(crate) fn decline(context: &Context<'_>, store: &mut Store, mut payment: Payment, decline: Decline) -> Payment {
    payment.status = payments::Status::RequiresPaymentMethod;
    payment.error = Some(decline);
    if let Some(charge) = &mut payment.charge {
        charge.failure = Some(decline);
    }
    store.put(Row::Payment(payment.clone()));
    payments::emit(context, store, "payment_intent.payment_failed", &payment);
    payment
}

/// Captures or authorises the payment, or lets it wait for a delayed method, and completes its session.
fn finish(
    context: &Context<'_>,
    store: &mut Store,
    faults: &mut Faults,
    mut session: Session,
    mut payment: Payment,
) -> Payment {
    payment.error = None;
    let method = payment.charge.as_ref().map(|charge| charge.method);
    let event = if method == Some(Method::SepaDebit) {
        payment.status = payments::Status::Processing;
        "payment_intent.processing"
    } else if method == Some(Method::Multibanco) {
        payment.status = payments::Status::RequiresAction;
        "payment_intent.requires_action"
    } else if payment.is_by_card() && payment.capture != Capture::Automatic {
        payment.status = payments::Status::RequiresCapture;
        if let Some(charge) = &mut payment.charge {
            charge.capture_before = Some(context.now + context.authorisation_lifetime);
        }
        "payment_intent.amount_capturable_updated"
    } else {
        payment.status = payments::Status::Succeeded;
        payment.received = payment.amount;
        payments::credit(context.now, store, faults, &mut payment);
        "payment_intent.succeeded"
    };
    session.status = Status::Complete;
    store.put(Row::Payment(payment.clone()));
    store.put(Row::Session(session.clone()));
    payments::emit(context, store, event, &payment);
    let object = sessions::render(context, store, &session);
    crate::events::emit(context, store, "checkout.session.completed", &object);
    payment
}
