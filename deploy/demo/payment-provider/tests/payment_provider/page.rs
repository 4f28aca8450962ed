//! Tests of the hosted payment page. They use it as a browser does: read the page, press a button, check the redirect.

use crate::support::{MANUAL_CARDS, Provider, Response, request};

async fn read(provider: &Provider, path: &str) -> Response {
    request(&provider.url, "GET", path, "", "").await.unwrap()
}

async fn press(provider: &Provider, path: &str, button: &str) -> Response {
    let body = format!("card={button}");
    request(&provider.url, "POST", path, "", &body).await.unwrap()
}

#[tokio::test]
async fn a_buyer_pays_after_a_decline_and_3d_secure() {
    let provider = Provider::start().await;
    let session = provider.session(MANUAL_CARDS).await;
    let path = session["url"].as_str().unwrap().strip_prefix(&provider.url).unwrap();
    let page = read(&provider, path).await;
    assert_eq!(page.status, 200);
    for part in [
        "<html lang=\"en\">",
        "Pay 38.00 EUR",
        "2 × Lisbon Pass",
        "Pay by iDEAL",
        "https://shop.example/cart",
    ] {
        assert!(page.text.contains(part), "{part}: {}", page.text);
    }
    // No scripts and no foreign resources.
    assert!(!page.text.contains("<script") && !page.text.contains("src="));
    assert!(page.headers["content-security-policy"].starts_with("default-src 'none'"));

    let declined = press(&provider, path, "declined").await;
    assert!(declined.text.contains("role=\"alert\">Your card was declined"));
    let question = press(&provider, path, "three_d_secure").await;
    assert!(question.text.contains("Confirm your payment"));
    // A reload shows the same question.
    assert_eq!(read(&provider, path).await.text, question.text);
    let refused = press(&provider, path, "refuse").await;
    assert!(refused.text.contains("unable to authenticate"));
    press(&provider, path, "three_d_secure").await;
    let paid = press(&provider, path, "approve").await;
    assert_eq!(paid.status, 303);
    let id = session["id"].as_str().unwrap();
    assert_eq!(
        paid.headers["location"],
        format!("https://shop.example/paid?session={id}")
    );

    let again = press(&provider, path, "ok").await;
    assert!(again.text.contains("paid already"), "{}", again.text);
}

#[tokio::test]
async fn product_names_are_escaped_in_the_page() {
    let provider = Provider::start().await;
    let name = "&line_items[1][price_data][product_data][name]=<script>&line_items[1][price_data][currency]=EUR&\
                line_items[1][price_data][unit_amount]=1&line_items[1][quantity]=1";
    let session = provider.session(name).await;
    let path = session["url"].as_str().unwrap().strip_prefix(&provider.url).unwrap();
    let page = read(&provider, path).await;
    assert!(page.text.contains("&lt;script&gt;") && !page.text.contains("<script>"));
    assert_eq!(read(&provider, "/c/pay/cs_test_x").await.status, 404);
    assert_eq!(press(&provider, path, "gold").await.status, 400);
}
