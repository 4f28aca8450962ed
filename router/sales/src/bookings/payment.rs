//! The field `payment` of requests: how a counter takes or returns money, and who may say so.

use rotunda_booking::command::{self, Role};
use rotunda_booking::ids::is_slug;
use rotunda_front::body;
use rotunda_front::call::Call;
use rotunda_front::idempotency::Fingerprint;
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::version::RULES_V4;
use serde::Deserialize;
use utoipa::ToSchema;

/// A payment at a counter.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Payment {
    method: PaymentMethod,
    /// For cash: id of an open cash drawer of the venue.
    #[schema(example = "till-1")]
    drawer: Option<String>,
    /// With `cash`, when confirming: the part of the price that was paid by card, in minor units.
    #[schema(minimum = 1)]
    card_amount: Option<i64>,
}

/// A means of payment.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum PaymentMethod {
    /// Cash, which goes into a cash drawer.
    Cash,
    /// By card, at the counter's terminal.
    Card,
    /// Later, by a bill. For resellers and staff, and only to confirm a booking.
    Account,
}

/// Whether a sale is paid by a bill. Refuses that unless the caller is a reseller or staff.
pub(super) fn is_on_account(call: &Call, payment: Option<&Payment>) -> Result<bool, Problem> {
    let Some(payment) = payment.filter(|payment| matches!(payment.method, PaymentMethod::Account)) else {
        return Ok(false);
    };
    must_have_no_card_amount(payment)?;
    if payment.drawer.is_some() {
        let detail = "a sale on account has no drawer; omit the field";
        return Err(body::invalid_field("/payment/drawer", detail));
    }
    let role = call.caller.role();
    if role.is_staff() || role == Role::Reseller {
        return Ok(true);
    }
    let code = if call.caller.has_token() {
        Code::ChannelNotForRole
    } else {
        Code::ChannelNeedsToken
    };
    Err(Problem::new(
        code,
        "Only a reseller, a counter, a manager or an operator may sell on account.",
    )
    .issue("/payment/method", "needs a token with one of these roles"))
}

/// Converts the payment in a request into the type that the booking rules use. Only staff may record payments.
pub(crate) fn payment_of(
    call: &Call,
    payment: Payment,
    fingerprint: &mut Fingerprint,
) -> Result<command::Payment, Problem> {
    must_have_no_card_amount(&payment)?;
    let wrong = |detail: &str| body::invalid_field("/payment/drawer", detail);
    let payment = match (payment.method, payment.drawer) {
        (PaymentMethod::Card, None) => command::Payment::Card,
        (PaymentMethod::Account, _) => {
            let detail = "`account` is only for a confirmation; without `payment` the difference is recorded as owed";
            return Err(body::invalid_field("/payment/method", detail));
        }
        (PaymentMethod::Card, Some(_)) => return Err(wrong("a card payment has no drawer; omit the field")),
        (PaymentMethod::Cash, Some(drawer)) if is_slug(&drawer) => command::Payment::Cash { drawer },
        (PaymentMethod::Cash, Some(_)) => return Err(wrong("a drawer's id has 1 to 40 of a-z, 0-9 and -")),
        (PaymentMethod::Cash, None) => return Err(wrong("a cash payment needs the id of a drawer")),
    };
    if !call.caller.role().is_staff() {
        let code = if call.caller.has_token() {
            Code::ChannelNotForRole
        } else {
            Code::ChannelNeedsToken
        };
        return Err(
            Problem::new(code, "Only a counter, a manager or an operator may record a payment.")
                .issue("/payment", "needs a token with one of these roles"),
        );
    }
    match &payment {
        command::Payment::Card => fingerprint.text("card"),
        command::Payment::Cash { drawer } | command::Payment::Split { drawer, .. } => {
            fingerprint.text("cash").text(drawer)
        }
    };
    Ok(payment)
}

/// Like [`payment_of`], for a sale, which can be paid partly in cash and partly by card.
pub(crate) fn sale_payment_of(
    call: &Call,
    mut payment: Payment,
    fingerprint: &mut Fingerprint,
) -> Result<command::Payment, Problem> {
    let card = payment
        .card_amount
        .take_if(|_| matches!(payment.method, PaymentMethod::Cash));
    match (payment_of(call, payment, fingerprint)?, card) {
        (command::Payment::Cash { drawer }, Some(card)) => {
            call.needs_for("Split payments", RULES_V4)?;
            fingerprint.number(card as u64);
            Ok(command::Payment::Split { drawer, card })
        }
        (payment, _) => Ok(payment),
    }
}

fn must_have_no_card_amount(payment: &Payment) -> Result<(), Problem> {
    let detail = "it is only for a sale whose rest is paid with the method `cash`; omit the field";
    payment
        .card_amount
        .map_or(Ok(()), |_| Err(body::invalid_field("/payment/card_amount", detail)))
}
