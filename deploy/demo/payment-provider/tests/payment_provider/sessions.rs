//! Tests of what the provider demands of a new session, and of methods that pay days later.

use serde_json::{Value, json};

use crate::support::{DAY, Provider, SESSION};

/// The error for a new session.
async fn refusal(provider: &Provider, form: &str) -> Value {
    let (status, error) = provider.post("/v1/checkout/sessions", form).await.refused();
    assert_eq!(status, 400, "{error}");
    error
}

#[tokio::test]
async fn an_account_with_managed_payments_takes_only_sessions_that_decline_it() {
    let provider = Provider::start_with(|settings| settings.managed_payments = true, None).await;
    let error = refusal(&provider, SESSION).await;
    assert!(
        error["message"].as_str().unwrap().contains("Managed Payments"),
        "{error}"
    );
    provider.session("&managed_payments[enabled]=false").await;
}

#[tokio::test]
async fn wrong_sessions_are_refused_with_their_parameter() {
    let provider = Provider::start().await;
    let priced = |currency: &str, amount: &str| {
        let form = SESSION.replace("[quantity]=2", "[quantity]=1");
        form.replace("=eur", &format!("={currency}")).replace("1900", amount)
    };
    let with = |more: &str| format!("{SESSION}&{more}");
    for (form, parameter) in [
        (priced("huf", "17499"), "line_items"),
        (priced("gbp", "29"), "line_items"),
        (priced("kwd", "3375"), "line_items"),
        (
            priced("jpy", "1900") + "&payment_method_types[]=ideal",
            "payment_method_types",
        ),
        (
            with("payment_method_types[]=wechat_pay"),
            "payment_method_options[wechat_pay][client]",
        ),
        (
            with("excluded_payment_method_types[]=sepa"),
            "excluded_payment_method_types",
        ),
        (
            with("payment_method_types[]=card&excluded_payment_method_types[]=oxxo"),
            "excluded_payment_method_types",
        ),
        (with("locale=ar"), "locale"),
        (with("customer_email=jo%C3%A3o@example.org"), "customer_email"),
        (with("ui_mode=custom"), "success_url"),
    ] {
        assert_eq!(refusal(&provider, &form).await["param"], parameter, "{form}");
    }
    for form in [priced("huf", "17500"), priced("gbp", "30"), priced("kwd", "3380")] {
        provider.post("/v1/checkout/sessions", &form).await.ok();
    }
}

#[tokio::test]
async fn a_debit_arrives_after_days_and_an_unpaid_voucher_fails() {
    let provider = Provider::start_with(|settings| settings.delayed_methods = true, None).await;
    for (card, waiting, end) in [
        ("sepa_debit", "processing", "succeeded"),
        ("multibanco", "requires_action", "requires_payment_method"),
    ] {
        let session = provider.session("").await;
        let id = provider.pay(&session, card).await;
        let path = format!("/v1/checkout/sessions/{}", session["id"].as_str().unwrap());
        let session = provider.get(&path).await.ok();
        assert_eq!(
            json!([session["status"], session["payment_status"]]),
            json!(["complete", "unpaid"])
        );
        provider.advance(4 * DAY);
        provider
            .post(&format!("/v1/payment_intents/{id}/cancel"), "")
            .await
            .refused();
        assert_eq!(provider.payment(&id).await["status"], waiting);
        provider.advance(4 * DAY);
        assert_eq!(provider.payment(&id).await["status"], end);
    }
}
