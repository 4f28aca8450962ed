//! Tests that a refund happens only once, and that disputes are reported.

use super::*;
use crate::error::ProviderError;
use crate::instruction::{Instruction, Step};
use crate::payment::{DisputeState, NewRefund, RefundState};
use crate::provider::Provider as _;

const REFUND: &str = "POST /v1/refunds";
const REFUNDS: &str = "GET /v1/refunds";

fn new_refund(lines: &[&str]) -> NewRefund {
    NewRefund {
        payment: payment_ref(Some("pi_3M")),
        amount: eur(1_900),
        lines: lines.iter().map(|line| (*line).to_owned()).collect(),
        known_marks: Vec::new(),
    }
}

fn mark(refund: &NewRefund) -> String {
    let instruction = Instruction {
        cluster: "meridian",
        payment: &refund.payment.id,
        step: Step::Refund { lines: &refund.lines },
    };
    instruction.mark()
}

fn refund(id: &str, status: &str, mark: &str) -> Value {
    json!({
        "id": id,
        "object": "refund",
        "amount": 1900,
        "currency": "eur",
        "metadata": { "rotunda_refund": mark },
        "payment_intent": "pi_3M",
        "status": status
    })
}

#[tokio::test]
async fn a_repeated_refund_is_sent_with_the_same_mark_and_key() {
    let wanted = new_refund(&["tides/0"]);
    let answer = refund("re_1", "pending", &mark(&wanted));
    let none = || ok(REFUNDS, list(&[], false));
    let (stripe, canned) = stripe([none(), lost(REFUND), none(), ok(REFUND, answer)]);
    assert!(matches!(
        stripe.refund(&wanted, attempt(0)).await,
        Err(ProviderError::Repeat { .. })
    ));
    let refund = stripe.refund(&wanted, later(0, 1)).await.unwrap();
    assert_eq!((refund.state, refund.amount), (RefundState::Pending, eur(1_900)));
    assert_eq!((canned.key(1), canned.form(1)), (canned.key(3), canned.form(3)));
    let form = canned.form(1);
    assert!(form.starts_with("payment_intent=pi_3M\namount=1900\n"), "{form}");
    assert!(
        form.contains(&format!("metadata[rotunda_refund]={}", mark(&wanted))),
        "{form}"
    );
}

/// If the client did not read the refunds first, the buyer would get the money twice in three cases: Stripe has
/// forgotten the idempotency key, a new round has another key, or this cluster has forgotten the refund because it was
/// restored from a backup.
#[tokio::test]
async fn a_refund_that_exists_is_not_made_again() {
    let wanted = new_refund(&["tides/0"]);
    let other = refund("re_2", "succeeded", &mark(&new_refund(&["tides/1"])));
    for attempt in [later(0, 21), attempt(1), attempt(0)] {
        let known = refund("re_1", "succeeded", &mark(&wanted));
        let (stripe, canned) = stripe([ok(REFUNDS, list(&[other.clone(), known], false))]);
        let found = stripe.refund(&wanted, attempt).await.unwrap();
        assert_eq!(found.provider_id, "re_1");
        canned.assert_done();
    }
}

#[tokio::test]
async fn a_refund_that_failed_is_not_made_again_in_the_next_round() {
    let wanted = new_refund(&["tides/0"]);
    let failed = refund("re_1", "failed", &mark(&wanted));
    let (stripe, _) = stripe([ok(REFUNDS, list(&[failed], false))]);
    let found = stripe.refund(&wanted, attempt(1)).await.unwrap();
    assert_eq!((found.provider_id.as_str(), found.state), ("re_1", RefundState::Failed));
}

#[tokio::test]
async fn lists_are_read_to_their_end() {
    let wanted = new_refund(&[]);
    let page: Vec<Value> = (0..100).map(|n| refund(&format!("re_{n}"), "succeeded", "x")).collect();
    let known = refund("re_old", "succeeded", &mark(&wanted));
    let (stripe, canned) = stripe([ok(REFUNDS, list(&page, true)), ok(REFUNDS, list(&[known], false))]);
    assert_eq!(stripe.refund(&wanted, attempt(1)).await.unwrap().provider_id, "re_old");
    assert_eq!(canned.query(1), "payment_intent=pi_3M&limit=100&starting_after=re_99");
}

#[tokio::test(start_paused = true)]
async fn a_list_without_an_end_is_given_up_after_twenty_pages() {
    let page = || ok(REFUNDS, list(&[refund("re_1", "succeeded", "x")], true));
    let (stripe, canned) = stripe((0..20).map(|_| page()));
    let error = stripe.refund(&new_refund(&[]), attempt(1)).await.unwrap_err();
    assert!(matches!(error, ProviderError::Refused { .. }), "{error:?}");
    canned.assert_done();
}

#[tokio::test]
async fn a_known_refund_of_another_amount_is_an_error() {
    let wanted = new_refund(&["tides/0"]);
    let mut known = refund("re_1", "succeeded", &mark(&wanted));
    known["amount"] = json!(1_800);
    let (stripe, _) = stripe([ok(REFUNDS, list(&[known], false))]);
    let error = stripe.refund(&wanted, attempt(1)).await.unwrap_err();
    assert!(matches!(error, ProviderError::WrongAmount { .. }), "{error:?}");
}

#[tokio::test]
async fn a_captured_payment_is_read_with_refunds_and_disputes() {
    let mut disputed = session("complete", Some("succeeded"));
    disputed["payment_intent"]["latest_charge"]["disputed"] = json!(true);
    let mut by_hand = refund("re_1", "requires_action", "");
    by_hand["metadata"] = json!({});
    let mut failed = refund("re_2", "failed", "m");
    failed["failure_reason"] = json!("expired_or_canceled_card");
    let dispute = |id: &str, status: &str, refundable: bool| {
        json!({ "id": id, "object": "dispute", "amount": 3800, "currency": "eur", "status": status,
                "is_charge_refundable": refundable })
    };
    let disputes = [
        dispute("du_1", "needs_response", false),
        dispute("du_2", "warning_needs_response", true),
    ];
    let (stripe, canned) = stripe([
        ok(READ, disputed),
        ok(REFUNDS, list(&[by_hand, failed], false)),
        ok("GET /v1/disputes", list(&disputes, false)),
    ]);
    let payment = stripe.read(&payment_ref(None)).await.unwrap();
    let refunds: Vec<_> = payment
        .refunds
        .iter()
        .map(|refund| (refund.mark.as_deref(), refund.state))
        .collect();
    assert_eq!(
        refunds,
        [(None, RefundState::Pending), (Some("m"), RefundState::Failed)]
    );
    assert_eq!(payment.refunds[1].reason.as_deref(), Some("expired_or_canceled_card"));
    let disputes: Vec<_> = payment
        .disputes
        .iter()
        .map(|dispute| (dispute.state, dispute.is_refundable))
        .collect();
    assert_eq!(disputes, [(DisputeState::Open, false), (DisputeState::Open, true)]);
    canned.assert_done();
}
