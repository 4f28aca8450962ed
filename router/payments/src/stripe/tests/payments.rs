//! Tests of creating, reading, capturing and voiding payments at Stripe.

use super::*;
use crate::error::ProviderError;
use crate::payment::{Payment, PaymentState};
use crate::provider::Provider as _;

const CREATE: &str = "POST /v1/checkout/sessions";

#[tokio::test]
async fn a_new_payment_has_a_page_where_cards_are_only_authorised() {
    let (stripe, canned) = stripe([ok(CREATE, session("open", None))]);
    let created = stripe.create(&new_payment(), attempt(0)).await.unwrap();
    assert_eq!(created.provider_id, "cs_test_a1");
    assert_eq!(
        created.redirect_url.as_deref(),
        Some("https://checkout.stripe.com/c/pay/cs_test_a1")
    );
    assert_eq!(
        canned.form(0),
        "mode=payment\n\
         line_items[0][quantity]=1\n\
         line_items[0][price_data][currency]=eur\n\
         line_items[0][price_data][unit_amount]=3800\n\
         line_items[0][price_data][product_data][name]=Order 7K2M-9QXP\n\
         adaptive_pricing[enabled]=false\n\
         managed_payments[enabled]=false\n\
         expires_at=1800003600\n\
         metadata[rotunda_order]=7K2M-9QXP\n\
         metadata[rotunda_payment]=1\n\
         payment_intent_data[metadata][rotunda_order]=7K2M-9QXP\n\
         payment_intent_data[metadata][rotunda_payment]=1\n\
         payment_intent_data[description]=Order 7K2M-9QXP\n\
         excluded_payment_method_types[0]=acss_debit\n\
         excluded_payment_method_types[1]=au_becs_debit\n\
         excluded_payment_method_types[2]=bacs_debit\n\
         excluded_payment_method_types[3]=boleto\n\
         excluded_payment_method_types[4]=customer_balance\n\
         excluded_payment_method_types[5]=konbini\n\
         excluded_payment_method_types[6]=multibanco\n\
         excluded_payment_method_types[7]=nz_bank_account\n\
         excluded_payment_method_types[8]=oxxo\n\
         excluded_payment_method_types[9]=sepa_debit\n\
         excluded_payment_method_types[10]=sofort\n\
         excluded_payment_method_types[11]=us_bank_account\n\
         payment_method_options[card][capture_method]=manual\n\
         success_url=https://shop.example/paid?code=4f\n\
         cancel_url=https://shop.example/paid?code=4f"
    );
    let requests = canned.requests.lock();
    let headers = requests[0].headers();
    assert_eq!(headers["stripe-version"], "2025-09-30.clover");
    assert_eq!(headers["authorization"], format!("Bearer {KEY}"));
    assert!(!format!("{requests:?} {stripe:?}").contains("SecretPart"));
}

/// Stripe answers 400 to a different request with the same idempotency key.
#[tokio::test]
async fn after_a_lost_answer_the_same_request_is_sent_again() {
    let (stripe, canned) = stripe([lost(CREATE), ok(CREATE, session("open", None)), lost(CREATE)]);
    let error = stripe.create(&new_payment(), attempt(0)).await.unwrap_err();
    assert!(matches!(error, ProviderError::Repeat { .. }), "{error:?}");
    stripe.create(&new_payment(), later(0, 1)).await.unwrap();
    assert_eq!((canned.form(0), canned.key(0)), (canned.form(1), canned.key(1)));
    // A new round has a new key: see `ProviderError`.
    let _ = stripe.create(&new_payment(), attempt(1)).await;
    assert_ne!(canned.key(0), canned.key(2));
}

#[tokio::test]
async fn a_page_with_its_own_payment_form_gets_a_client_secret() {
    let mut answer = session("open", None);
    (answer["url"], answer["client_secret"]) = (Value::Null, json!("cs_test_a1_secret_x"));
    let (stripe, canned) = stripe([ok(CREATE, answer)]);
    let payment = NewPayment {
        front_end: FrontEnd::Own,
        ..new_payment()
    };
    let created = stripe.create(&payment, attempt(0)).await.unwrap();
    assert_eq!(created.redirect_url, None);
    assert_eq!(
        created.client_secret.as_ref().map(Secret::expose),
        Some("cs_test_a1_secret_x")
    );
    assert!(!format!("{created:?}").contains("secret_x"));
    let form = canned.form(0);
    assert!(
        form.ends_with("ui_mode=custom\nreturn_url=https://shop.example/paid?code=4f"),
        "{form}"
    );
}

#[tokio::test]
async fn chosen_methods_without_cards_have_no_option_for_cards() {
    let (stripe, canned) = stripe_with([ok(CREATE, session("open", None))], |options| {
        options.methods = vec!["ideal".to_owned()];
    });
    stripe.create(&new_payment(), attempt(0)).await.unwrap();
    let form = canned.form(0);
    assert!(
        form.contains("payment_method_types[0]=ideal") && !form.contains("card"),
        "{form}"
    );
}

#[tokio::test]
async fn a_refused_part_is_left_out_under_another_key() {
    let refused = |param: &str| failed(CREATE, 400, json!({ "type": "invalid_request_error", "param": param }));
    let answers = [
        refused("managed_payments"),
        refused("customer_email"),
        refused("line_items"),
        ok(CREATE, session("open", None)),
    ];
    let (stripe, canned) = stripe_with(answers, |options| {
        options.methods = vec!["klarna".into(), "card".into()]
    });
    let mut payment = new_payment();
    payment.page.email = Some(Secret::new("ana@example.org"));
    stripe.create(&payment, attempt(0)).await.unwrap();
    for (request, part) in ["managed_payments", "customer_email", "klarna"].into_iter().enumerate() {
        assert!(canned.form(request).contains(part), "{part}");
        assert!(!canned.form(request + 1).contains(part), "{part}");
        assert_ne!(canned.key(request), canned.key(request + 1));
    }
}

#[tokio::test]
async fn an_address_is_in_no_error_and_is_sent_only_if_the_settings_allow_it() {
    let mut payment = new_payment();
    payment.page.email = Some(Secret::new("ana@example.org"));
    for param in ["customer_email", "other"] {
        let error = json!({ "param": param, "message": "Invalid email address: ana@example.org" });
        let strict = stripe([failed(CREATE, 400, error)]).0.strict();
        let error = strict.create(&payment, attempt(0)).await.unwrap_err();
        assert!(!format!("{error} {payment:?}").contains("ana@"), "{error}");
    }
    let (stripe, canned) = stripe([ok(CREATE, session("open", None))]);
    stripe.sending_email(false).create(&payment, attempt(0)).await.unwrap();
    assert!(!canned.form(0).contains("customer_email"));
}

async fn read(session: Value) -> Result<Payment, ProviderError> {
    let refunds = ok("GET /v1/refunds", list(&[], false));
    stripe([ok(READ, session), refunds]).0.read(&payment_ref(None)).await
}

#[tokio::test]
async fn the_payment_intent_decides_the_state_before_the_session_does() {
    let capture_before = Some(Timestamp(1_800_600_000_000));
    for (status, intent, state) in [
        // Nobody has tried to pay yet, so there is no PaymentIntent.
        ("open", None, PaymentState::Open),
        ("expired", None, PaymentState::Voided),
        // A declined card; the buyer can try another one.
        ("open", Some("requires_payment_method"), PaymentState::Open),
        // The buyer must confirm the payment at the bank (3-D Secure).
        ("open", Some("requires_action"), PaymentState::Open),
        (
            "complete",
            Some("requires_capture"),
            PaymentState::Authorised { capture_before },
        ),
        ("complete", Some("succeeded"), PaymentState::Captured),
        // A direct debit, which takes days and may fail.
        ("complete", Some("processing"), PaymentState::Processing),
        ("complete", Some("requires_payment_method"), PaymentState::Voided),
        // A voucher that the buyer pays at a shop.
        ("complete", Some("requires_action"), PaymentState::Processing),
        // The authorisation was voided, or is over.
        ("complete", Some("canceled"), PaymentState::Voided),
        ("expired", Some("canceled"), PaymentState::Voided),
        // Captured money decides, even if the session has expired.
        ("expired", Some("succeeded"), PaymentState::Captured),
    ] {
        let payment = read(session(status, intent)).await.unwrap();
        assert_eq!(payment.state, state, "{status} {intent:?}");
        assert_eq!(payment.transaction_id.is_some(), intent.is_some());
        assert_eq!(payment.amount, eur(3_800));
    }
}

#[tokio::test]
async fn other_amounts_are_errors() {
    let mut total = session("open", None);
    total["amount_total"] = json!(3_801);
    let mut currency = session("open", None);
    currency["currency"] = json!("usd");
    let mut received = session("complete", Some("succeeded"));
    received["payment_intent"]["amount_received"] = json!(100);
    let mut authorised = session("complete", Some("requires_capture"));
    authorised["payment_intent"]["amount_capturable"] = json!(3_700);
    for wrong in [total, currency, received, authorised] {
        let error = read(wrong.clone()).await.unwrap_err();
        assert!(matches!(error, ProviderError::WrongAmount { .. }), "{error:?}: {wrong}");
    }
}

#[tokio::test]
async fn the_session_of_another_payment_is_refused() {
    for (name, value) in [("rotunda_payment", "2"), ("rotunda_order", "AAAA")] {
        let mut other = session("complete", Some("requires_capture"));
        other["metadata"][name] = json!(value);
        let error = read(other).await.unwrap_err();
        assert!(matches!(error, ProviderError::Refused { .. }), "{error:?}");
    }
}

#[tokio::test]
async fn a_capture_with_a_known_payment_intent_is_one_request() {
    let (stripe, canned) = stripe([ok(CAPTURE, intent("succeeded"))]);
    let payment = stripe.capture(&payment_ref(Some("pi_3M")), attempt(0)).await.unwrap();
    assert_eq!(payment.state, PaymentState::Captured);
    assert_eq!(
        canned.form(0),
        "amount_to_capture=3800\nexpand[0]=latest_charge.balance_transaction"
    );
}

/// Stripe keeps keys for at least 24 hours, and this client relies on 20. Once Stripe has forgotten the key, it would
/// answer a repeated capture with an error, because the payment is already captured.
#[tokio::test]
async fn a_capture_after_20_hours_or_in_a_new_round_reads_first() {
    for attempt in [later(0, 21), attempt(1)] {
        let (stripe, canned) = stripe([ok(READ, session("complete", Some("succeeded")))]);
        let payment = stripe.capture(&payment_ref(Some("pi_3M")), attempt).await.unwrap();
        assert_eq!(payment.state, PaymentState::Captured);
        canned.assert_done();
    }
}

#[tokio::test]
async fn a_payment_whose_authorisation_is_over_is_not_captured() {
    let (stripe, _) = stripe([ok(READ, session("complete", Some("canceled")))]);
    let payment = stripe.capture(&payment_ref(None), attempt(0)).await.unwrap();
    assert_eq!(payment.state, PaymentState::Voided);
}

#[tokio::test]
async fn voiding_closes_the_page_or_releases_the_money() {
    let open = [ok(READ, session("open", None)), ok(EXPIRE, session("expired", None))];
    let authorised = [
        ok(READ, session("complete", Some("requires_capture"))),
        ok(CANCEL, intent("canceled")),
    ];
    for exchanges in [open, authorised] {
        let (stripe, canned) = stripe(exchanges);
        let payment = stripe.void(&payment_ref(None), attempt(0)).await.unwrap();
        assert_eq!(payment.state, PaymentState::Voided);
        canned.assert_done();
    }
}

#[tokio::test]
async fn money_that_is_authorised_while_the_page_is_being_closed_is_released() {
    let refusal = json!({
        "message": "Only Checkout Sessions with a status in [\"open\"] can be expired.",
        "type": "invalid_request_error"
    });
    let (stripe, canned) = stripe([
        ok(READ, session("open", None)),
        failed(EXPIRE, 400, refusal),
        ok(READ, session("complete", Some("requires_capture"))),
        ok(CANCEL, intent("canceled")),
    ]);
    let payment = stripe.void(&payment_ref(None), attempt(0)).await.unwrap();
    assert_eq!(payment.state, PaymentState::Voided);
    assert_ne!(
        canned.key(1),
        canned.key(3),
        "Stripe refuses a key that it knows from another request"
    );
    canned.assert_done();
}

/// Captured money is refunded instead, and money on its way can only be waited for.
#[tokio::test]
async fn voiding_reports_what_cannot_be_voided() {
    for (intent, state) in [
        ("succeeded", PaymentState::Captured),
        ("processing", PaymentState::Processing),
    ] {
        let (stripe, canned) = stripe([ok(READ, session("complete", Some(intent)))]);
        let payment = stripe.void(&payment_ref(None), attempt(0)).await.unwrap();
        assert_eq!(payment.state, state);
        canned.assert_done();
    }
}

#[tokio::test]
async fn ids_cannot_lead_to_another_path() {
    let payment = PaymentRef {
        provider_id: "../refunds?x=".to_owned(),
        ..payment_ref(None)
    };
    assert!(stripe([]).0.read(&payment).await.is_err());
}
