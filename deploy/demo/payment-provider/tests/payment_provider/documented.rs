//! Tests that the provider answers as Stripe's documentation shows. Each test names the page.
//!
//! Every field of a documented answer must be there with the same value. `free` lists fields that differ from request
//! to request, or that belong to the example's account.

use serde_json::{Value, json};

use crate::support::{MANUAL_CARDS, Provider, Receiver};

/// The documented fields that are missing or have another value.
fn differences(documented: &Value, found: &Value, free: &[&str]) -> Vec<String> {
    let Value::Object(fields) = documented else {
        return match documented == found {
            true => Vec::new(),
            false => vec![format!("{documented} is {found}")],
        };
    };
    let mut different = Vec::new();
    for (name, documented) in fields {
        match found.get(name) {
            None => different.push(format!("{name} is missing")),
            Some(_) if free.contains(&name.as_str()) => {}
            Some(found) => {
                let inner = differences(documented, found, free);
                different.extend(inner.into_iter().map(|text| format!("{name}: {text}")));
            }
        }
    }
    different
}

#[track_caller]
fn assert_documented(documented: &Value, found: &Value, free: &[&str]) {
    assert_eq!(differences(documented, found, free), [""; 0], "{found:#}");
}

/// <https://docs.stripe.com/api/checkout/sessions/create> and `/object`. The example's price is passed as `price_data`.
#[tokio::test]
async fn a_new_session_has_the_documented_fields() {
    let provider = Provider::start().await;
    let form = "success_url=https://example.com/success&mode=payment&line_items[0][quantity]=2&\
                line_items[0][price_data][currency]=usd&line_items[0][price_data][unit_amount]=1099&\
                line_items[0][price_data][product_data][name]=T-shirt";
    let session = provider.post("/v1/checkout/sessions", form).await.ok();
    let documented = json!({
        "id": "cs_test_a11YYufWQzNY63zpQ6QSNRQhkUpVph4WRmzW0zWJO2znZKdVujZ0N0S22u",
        "object": "checkout.session",
        "after_expiration": null,
        "allow_promotion_codes": null,
        "amount_subtotal": 2198,
        "amount_total": 2198,
        "automatic_tax": { "enabled": false, "liability": null, "status": null },
        "billing_address_collection": null,
        "cancel_url": null,
        "client_reference_id": null,
        "consent": null,
        "consent_collection": null,
        "created": 1_679_600_215,
        "currency": "usd",
        "custom_fields": [],
        "custom_text": { "shipping_address": null, "submit": null },
        "customer": null,
        "customer_creation": "if_required",
        "customer_details": null,
        "customer_email": null,
        "expires_at": 1_679_686_615,
        "invoice": null,
        "invoice_creation": { "enabled": false },
        "livemode": false,
        "locale": null,
        "metadata": {},
        "mode": "payment",
        "payment_intent": null,
        "payment_link": null,
        "payment_method_collection": "always",
        "payment_method_options": {},
        "payment_method_types": ["card"],
        "payment_status": "unpaid",
        "phone_number_collection": { "enabled": false },
        "recovered_from": null,
        "setup_intent": null,
        "shipping_address_collection": null,
        "status": "open",
        "success_url": "https://example.com/success",
        "url": "https://checkout.stripe.com/c/pay/cs_test_a11YYufWQz",
    });
    assert_documented(&documented, &session, &["id", "created", "expires_at", "url"]);
    let lifetime = session["expires_at"].as_u64().unwrap() - session["created"].as_u64().unwrap();
    assert_eq!(lifetime, 1_679_686_615 - 1_679_600_215);
}

/// <https://docs.stripe.com/api/payment_intents/capture>.
#[tokio::test]
async fn a_captured_payment_has_the_documented_fields() {
    let provider = Provider::start().await;
    let session = provider
        .session(&format!(
            "{MANUAL_CARDS}&payment_intent_data[description]=One blue fish"
        ))
        .await;
    let id = provider.pay(&session, "ok").await;
    let captured = provider
        .post(&format!("/v1/payment_intents/{id}/capture"), "")
        .await
        .ok();
    let documented = json!({
        "id": "pi_3MrPBM2eZvKYlo2C1TEMacFD",
        "object": "payment_intent",
        "amount": 1000,
        "amount_capturable": 0,
        "amount_details": { "tip": {} },
        "amount_received": 1000,
        "application": null,
        "application_fee_amount": null,
        "automatic_payment_methods": null,
        "canceled_at": null,
        "cancellation_reason": null,
        "client_secret": "pi_3MrPBM2eZvKYlo2C1TEMacFD_secret_9J35eTzWlxVmfbbQhmkNbewuL",
        "confirmation_method": "automatic",
        "created": 1_524_505_326,
        "currency": "usd",
        "customer": null,
        "description": "One blue fish",
        "last_payment_error": null,
        "latest_charge": "ch_1EX",
        "livemode": false,
        "metadata": {},
        "next_action": null,
        "on_behalf_of": null,
        "processing": null,
        "receipt_email": null,
        "status": "succeeded",
    });
    let free = [
        "id",
        "amount",
        "amount_received",
        "client_secret",
        "created",
        "currency",
        "latest_charge",
    ];
    assert_documented(&documented, &captured, &free);
    assert_eq!(captured["amount"], captured["amount_received"]);
}

/// <https://docs.stripe.com/api/refunds/object> and `/create`.
#[tokio::test]
async fn a_refund_has_the_documented_fields() {
    let provider = Provider::start().await;
    let payment = provider.captured().await;
    let form = format!("payment_intent={payment}&amount=1000");
    let refund = provider.post("/v1/refunds", &form).await.ok();
    let documented = json!({
        "id": "re_1Nispe2eZvKYlo2Cd31jOCgZ",
        "object": "refund",
        "amount": 1000,
        "balance_transaction": "txn_1Nispe2eZvKYlo2CYezqFhEx",
        "charge": "ch_1NirD82eZvKYlo2CIvbtLWuY",
        "created": 1_692_942_318,
        "currency": "eur",
        "destination_details": { "card": { "type": "refund" }, "type": "card" },
        "metadata": {},
        "payment_intent": "pi_1GszsK2eZvKYlo2CfhZyoZLp",
        "reason": null,
        "receipt_number": null,
        "source_transfer_reversal": null,
        "status": "succeeded",
        "transfer_reversal": null,
    });
    let free = ["id", "balance_transaction", "charge", "created", "payment_intent"];
    assert_documented(&documented, &refund, &free);
}

/// <https://docs.stripe.com/api/disputes/object>.
#[tokio::test]
async fn an_inquiry_has_the_documented_fields() {
    let provider = Provider::start().await;
    let payment = provider.captured().await;
    let act = json!({ "payment_intent": payment, "act": "inquiry" });
    let dispute = provider.demo("/demo/disputes", act).await.ok();
    let documented = json!({
        "id": "du_1MtJUT2eZvKYlo2CNaw2HvEv",
        "object": "dispute",
        "amount": 1000,
        "balance_transactions": [],
        "charge": "ch_1AZtxr2eZvKYlo2CJDX8whov",
        "created": 1_680_651_737,
        "currency": "eur",
        "evidence": {},
        "evidence_details": {
            "due_by": 1_682_294_399,
            "has_evidence": false,
            "past_due": false,
            "submission_count": 0,
        },
        "is_charge_refundable": true,
        "livemode": false,
        "metadata": {},
        "payment_intent": null,
        "reason": "general",
        "status": "warning_needs_response",
    });
    let free = ["id", "amount", "charge", "created", "due_by", "payment_intent"];
    assert_documented(&documented, &dispute, &free);
}

/// <https://docs.stripe.com/api/events/object> and <https://docs.stripe.com/webhooks/signature>.
#[tokio::test]
async fn an_event_has_the_documented_fields() {
    let mut receiver = Receiver::start().await;
    let provider = Provider::start_with(|settings| settings.webhooks = vec![receiver.endpoint()], None).await;
    provider.captured().await;
    let (signature, event) = receiver.next().await;
    let documented = json!({
        "id": "evt_1NG8Du2eZvKYlo2CUI79vXWy",
        "object": "event",
        "api_version": "2019-02-19",
        "created": 1_686_089_970,
        "data": { "object": {} },
        "livemode": false,
        "pending_webhooks": 0,
        "request": { "id": null, "idempotency_key": null },
        "type": "setup_intent.created",
    });
    let free = ["id", "api_version", "created", "pending_webhooks", "type"];
    assert_documented(&documented, &event, &free);
    let (time, scheme) = signature.split_once(",v1=").unwrap();
    assert_eq!(time, format!("t={}", provider.now() / 1000));
    assert!(scheme.len() == 64 && scheme.bytes().all(|byte| byte.is_ascii_hexdigit()));
}

/// <https://docs.stripe.com/api/pagination>.
#[tokio::test]
async fn an_empty_list_has_the_documented_fields() {
    let provider = Provider::start().await;
    let list = provider.get("/v1/refunds").await.ok();
    let documented = json!({ "object": "list", "url": "/v1/refunds", "has_more": false, "data": [] });
    assert_eq!(list, documented);
}

/// <https://docs.stripe.com/api/errors> and <https://docs.stripe.com/error-codes>; the expected messages are those that
/// shops quote in their bug reports.
#[tokio::test]
async fn errors_have_a_type_a_code_and_a_message() {
    let provider = Provider::start().await;
    let missing = provider.get("/v1/payment_intents/pi_x").await.refused();
    let documented = json!({
        "code": "resource_missing",
        "doc_url": "https://stripe.com/docs/error-codes/resource-missing",
        "message": "No such payment_intent: 'pi_x'",
        "param": "intent",
        "type": "invalid_request_error",
    });
    assert_eq!(missing, (404, documented));

    let id = provider.captured().await;
    let canceled = provider.post(&format!("/v1/payment_intents/{id}/cancel"), "").await;
    let message = "You cannot cancel this PaymentIntent because it has a status of succeeded. Only a PaymentIntent \
                   with one of the following statuses may be canceled: requires_payment_method, requires_capture, \
                   requires_confirmation, requires_action, processing.";
    assert_eq!(canceled.refused().1["message"], message);
}
