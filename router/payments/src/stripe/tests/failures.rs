//! Tests of what the caller is told to do after each kind of failure.

use std::time::Duration;

use super::*;
use crate::error::ProviderError;
use crate::payment::NewRefund;
use crate::provider::Provider as _;

const CREATE: &str = "POST /v1/checkout/sessions";
const REFUND: &str = "POST /v1/refunds";

/// A short name for what the error tells the caller to do.
fn decision(error: &ProviderError) -> &'static str {
    match error {
        ProviderError::Repeat { .. } => "repeat",
        ProviderError::WrongSetting { .. } => "mend",
        ProviderError::ReadFirst { .. } => "read",
        ProviderError::NewRound { .. } => "new round",
        ProviderError::Refused { .. } => "refused",
        ProviderError::WrongAmount { .. } => "person",
    }
}

async fn after(line: &'static str, status: u16, header: Option<(&'static str, &str)>, error: Value) -> ProviderError {
    let (line, response) = failed(line, status, error);
    let mut response = response.unwrap();
    if let Some((name, value)) = header {
        response.headers_mut().insert(name, value.parse().unwrap());
    }
    let refunds = (line == REFUND).then(|| ok("GET /v1/refunds", list(&[], false)));
    let (stripe, _) = stripe(refunds.into_iter().chain([(line, Ok(response))]));
    match line {
        CREATE => stripe.create(&new_payment(), attempt(0)).await.unwrap_err(),
        READ => stripe.read(&payment_ref(None)).await.unwrap_err(),
        CAPTURE => stripe
            .capture(&payment_ref(Some("pi_3M")), attempt(0))
            .await
            .unwrap_err(),
        _ => {
            let refund = NewRefund {
                payment: payment_ref(Some("pi_3M")),
                amount: eur(3_800),
                lines: Vec::new(),
                known_marks: Vec::new(),
            };
            stripe.refund(&refund, attempt(0)).await.unwrap_err()
        }
    }
}

#[tokio::test]
async fn each_failure_leads_to_one_decision() {
    let code = |code: &str| json!({ "code": code, "type": "invalid_request_error", "message": "No." });
    let declined = json!({ "code": "card_declined", "type": "card_error", "message": "Your card was declined." });
    let (no, yes) = (
        Some(("stripe-should-retry", "false")),
        Some(("stripe-should-retry", "true")),
    );
    for (line, status, header, error, expected) in [
        // Refused before Stripe stores anything under the idempotency key.
        (REFUND, 401, None, json!({}), "mend"),
        (REFUND, 403, None, json!({}), "mend"),
        (READ, 404, None, code("resource_missing"), "mend"),
        (
            REFUND,
            409,
            None,
            json!({ "code": "idempotency_key_in_use", "type": "idempotency_error" }),
            "repeat",
        ),
        (REFUND, 429, None, code("rate_limit"), "repeat"),
        // Stored: Stripe repeats the error to later requests with the same idempotency key.
        (REFUND, 500, None, json!({ "type": "api_error" }), "read"),
        (REFUND, 500, no, json!({ "type": "api_error" }), "read"),
        (REFUND, 424, None, json!({ "type": "api_error" }), "read"),
        (READ, 424, None, json!({ "type": "api_error" }), "repeat"),
        (CREATE, 500, None, json!({ "type": "api_error" }), "new round"),
        (CAPTURE, 402, None, declined, "new round"),
        (REFUND, 400, None, code("balance_insufficient"), "new round"),
        (REFUND, 400, None, json!({ "type": "idempotency_error" }), "read"),
        (CREATE, 400, None, json!({ "type": "idempotency_error" }), "new round"),
        // Not stored: Stripe says so, a gateway has answered, or the request only reads.
        (REFUND, 500, yes, json!({ "type": "api_error" }), "repeat"),
        (REFUND, 503, None, json!({}), "repeat"),
        (READ, 500, None, json!({}), "repeat"),
        // Stripe's error code decides.
        (CAPTURE, 400, None, code("payment_intent_unexpected_state"), "read"),
        (REFUND, 400, None, code("charge_already_refunded"), "refused"),
        (CAPTURE, 400, None, code("charge_expired_for_capture"), "refused"),
        (REFUND, 400, None, code("charge_disputed"), "refused"),
        (CREATE, 400, None, code("amount_too_small"), "refused"),
        (READ, 302, None, json!({}), "mend"),
    ] {
        let found = after(line, status, header, error.clone()).await;
        assert_eq!(decision(&found), expected, "{line}: {status} {error}: {found}");
    }
}

#[tokio::test]
async fn retry_after_is_passed_on_up_to_ten_minutes() {
    for (header, expected) in [("7", Some(7)), ("86400", Some(600)), ("soon", None)] {
        let error = after(REFUND, 429, Some(("retry-after", header)), json!({})).await;
        let ProviderError::Repeat { pause, .. } = error else {
            panic!("{error:?}");
        };
        assert_eq!(pause, expected.map(Duration::from_secs));
    }
}

#[tokio::test]
async fn errors_are_explained_without_any_key() {
    let told = format!("Invalid API Key provided: {KEY}\nor whsec_SecretPart.");
    for status in [400, 401, 402, 403, 500] {
        let header = Some(("request-id", "req_8sVT"));
        let error = after(REFUND, status, header, json!({ "message": told, "code": "c" })).await;
        let text = format!("{error} {error:?}");
        assert!(
            !text.contains("SecretPart") && !error.to_string().contains('\n'),
            "{text}"
        );
        assert!(
            text.contains("refunding a payment") && text.contains("req_8sVT"),
            "{text}"
        );
    }
}

#[tokio::test]
async fn after_an_unreadable_answer_the_call_is_repeated() {
    for body in ["<html>proxy</html>", "{}", "", "{\"id\":"] {
        let (stripe, _) = stripe([(READ, Ok(Response::new(body.into())))]);
        let error = stripe.read(&payment_ref(None)).await.unwrap_err();
        assert_eq!(decision(&error), "repeat", "{body}: {error}");
    }
}
