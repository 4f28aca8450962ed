//! Tests how the router serves web pages: addresses, caching, policies, quotas, and wrong requests. Purchases are
//! tested in a browser, in `chaos-tests/pages`.

mod rules;

use rotunda_front::access::RouteClass;
use rotunda_front::limits::rate_limit::LimitSetting;
use rotunda_router::config::Config;

use crate::test_router::{Answer, TestRouter, claim, config, request};

const MUSEUM: &str = "/shop/en/lisbon-tides";
const FORM: [(&str, &str); 1] = [("content-type", "application/x-www-form-urlencoded")];

fn text(answer: &Answer) -> &str {
    std::str::from_utf8(&answer.body).unwrap()
}

fn stylesheet(page: &Answer) -> &str {
    let (_, after) = text(page).split_once("rel=\"stylesheet\" href=\"").unwrap();
    after.split('"').next().unwrap()
}

async fn with_one_request_for_each_visitor() -> TestRouter {
    let rate_limit = "1/1000m".parse().unwrap();
    TestRouter::with_orders(Config { rate_limit, ..config() }).await
}

async fn from_a_visitor(router: &TestRouter, path: &str) -> Answer {
    let get = request("GET", path, &[], String::new());
    router.send_from("203.0.113.5:1000", get).await
}

#[tokio::test]
async fn root_leads_to_the_shop_in_the_language_of_the_browser() {
    let router = TestRouter::empty(config());
    let answer = router.request("GET", "/", &[("accept-language", "pt-BR, en;q=0.5")], String::new());
    let answer = answer.await;
    assert_eq!((answer.status.as_u16(), answer.header("location")), (307, "/shop/pt"));
    assert!(text(&router.get("/shop/en").await).contains("No museum found"));
}

#[tokio::test]
async fn shop_works_before_an_upgrade_is_finalized() {
    let router = TestRouter::with_catalogue(config()).await;
    let page = router.get(MUSEUM).await;
    assert_eq!(page.status, 200);
    assert!(text(&page).contains("Museum of Tides") && text(&page).contains("url(#pattern-"));
}

#[tokio::test]
async fn asset_of_another_release_is_served_but_not_cached() {
    let router = TestRouter::with_orders(config()).await;
    let own = router.get(stylesheet(&router.get(MUSEUM).await)).await;
    assert_eq!(own.header("cache-control"), "public, max-age=31536000, immutable");
    let other = router.get("/assets/0123456789ab/shop/shop.css").await;
    assert_eq!((other.header("cache-control"), &other.body), ("no-store", &own.body));
    for path in [
        "../Cargo.toml",
        "staff/index.html",
        "vendor/README.md",
        "shop/missing.js",
    ] {
        assert_eq!(router.get(&format!("/assets/x/{path}")).await.status, 404, "{path}");
    }
}

#[tokio::test]
async fn only_the_sites_in_the_catalogue_may_frame_and_only_embedded_pages() {
    let router = TestRouter::with_orders(config()).await;
    for (path, ancestors) in [
        (MUSEUM, "'none'"),
        ("/embed/en/lisbon-tides", "https://meridian.example"),
        ("/embed/en/nowhere", "'none'"),
        ("/order/en", "'none'"),
        ("/staff/", "'none'"),
    ] {
        let page = router.get(path).await;
        let policy = page.header("content-security-policy");
        assert!(policy.starts_with("default-src 'none'"), "{path}: {policy}");
        assert!(
            policy.ends_with(&format!("frame-ancestors {ancestors}")),
            "{path}: {policy}"
        );
    }
}

#[tokio::test]
async fn shared_page_repeats_no_key_or_claim_from_its_address() {
    let router = TestRouter::with_orders(config()).await;
    let path = format!("{MUSEUM}/general?key=first-secret&claim=second-secret&n.adult=3");
    let page = router.get(&path).await;
    assert_eq!(page.header("cache-control"), "public, max-age=2");
    assert!(text(&page).contains("3 adults"));
    assert!(!text(&page).contains("-secret") && !text(&page).contains("name=\"key\""));
}

#[tokio::test]
async fn cached_page_needs_no_call_of_the_api() {
    let router = with_one_request_for_each_visitor().await;
    let path = format!("{MUSEUM}/general");
    assert_eq!(from_a_visitor(&router, "/v1/venues").await.status, 200);
    // The visitor's quota is now used up, so a call would be refused. The cache is emptied once a second, which can
    // happen between the two requests.
    for _ in 0..20 {
        assert_eq!(router.get(&path).await.status, 200);
        if from_a_visitor(&router, &format!("{path}?utm_source=poster"))
            .await
            .status
            == 200
        {
            return;
        }
    }
    panic!("the page was rendered for each request");
}

#[tokio::test]
async fn api_calls_of_a_page_spend_the_quota_and_assets_do_not() {
    let router = with_one_request_for_each_visitor().await;
    let refused = from_a_visitor(&router, MUSEUM).await;
    assert_eq!(refused.status, 429);
    assert_eq!(refused.header("cache-control"), "no-store");
    assert!(text(&refused).contains("The shop is busy") && !refused.header("retry-after").is_empty());
    assert_eq!(from_a_visitor(&router, stylesheet(&refused)).await.status, 200);
    // The refusal was not cached for others.
    assert_eq!(router.get(MUSEUM).await.status, 200);
}

#[tokio::test]
async fn quota_that_names_pages_limits_them() {
    let limit = vec![LimitSetting {
        role: None,
        routes: Some(RouteClass::Page),
        quota: "1/1000m".parse().unwrap(),
    }];
    let router = TestRouter::with_orders(Config { limit, ..config() }).await;
    assert_eq!(from_a_visitor(&router, "/embed.js").await.status, 200);
    assert_eq!(from_a_visitor(&router, "/embed.js").await.status, 429);
    assert_eq!(from_a_visitor(&router, "/v1/venues").await.status, 200);
}

#[tokio::test]
async fn credentials_for_a_proxy_do_not_disturb_the_shop() {
    let router = TestRouter::with_orders(config()).await;
    let page = router.request("GET", MUSEUM, &[("authorization", "Basic YTpi")], String::new());
    assert_eq!(page.await.status, 200);
}

#[tokio::test]
async fn wrong_addresses_get_a_page_that_says_so() {
    let router = TestRouter::with_orders(config()).await;
    for path in [
        "/shop/xx",
        "/shop/en/nowhere",
        "/shop/en/..%2Fadmin%2Ftokens",
        "/shop/en/lisbon-tides/nothing",
        "/shop/en/lisbon-tides/general/2027-01-16/more",
        "/pass/en/meridian-grand-tour",
        "/order/en/0000040000002R8J6HB6F25E4VT9Y",
        "/order/en/%3Cscript%3E/change",
    ] {
        let page = router.get(path).await;
        assert_eq!(page.status, 404, "{path}");
        assert!(text(&page).contains("This page does not exist"), "{path}");
    }
    assert_eq!(router.get("/staff/gate/%22%3E").await.status, 404);
}

#[tokio::test]
async fn nonsense_in_forms_breaks_no_page_and_holds_nothing() {
    let router = TestRouter::with_orders(config()).await;
    let before = router.cluster.state_hash();
    for fields in [
        "n.adult=4294967295&n.youth=4294967295&slot=general@9999-12-30T23:59-23:59",
        "n.adult=-1&day=-009999-01-01&slot=general@-009999-01-03T00:00Z",
        "n.adult=%3Cscript%3E&day=9999-12&slot=%ff%00",
        "n.child=1&day=0000-00-00&slot=general@&at=99&refused=sold_out",
        "n.adult=1&slot=general@2026-12-01T10:07%2B00:00&refused=%3Cscript%3E&claim=%22%3E%3Cscript%3E",
    ] {
        let form = format!("venue=lisbon-tides&product=general&key=bae8a55e-4216-427a-8e35-de6bf2286ed7&{fields}");
        let is_sent_to_cluster = fields.starts_with("n.adult=1&");
        let answer = router.request("POST", "/shop/en/hold", &FORM, form).await;
        assert_eq!(answer.status, 303, "{fields}");
        assert!(answer.header("location").starts_with("/order/en/new?"), "{fields}");
        for path in [answer.header("location"), &format!("{MUSEUM}/general?{fields}")] {
            let page = router.get(path).await;
            assert_eq!(page.status, 200, "{path}");
            assert!(!text(&page).contains("<script>"), "{path}");
        }
        // A refusal is stored under its key.
        assert!(is_sent_to_cluster || router.cluster.state_hash() == before, "{fields}");
    }
}

/// Sends a form, and returns the address that it leads to.
async fn submit(router: &TestRouter, path: &str, fields: &str, number: u32) -> String {
    let form = format!("{fields}&key=bae8a55e-4216-427a-8e35-{number:012}");
    let answer = router.request("POST", path, &FORM, form).await;
    assert_eq!(answer.status, 303, "{}", text(&answer));
    answer.header("location").to_owned()
}

/// The fields for one member at this time of a day on sale.
fn member_at(time: &str) -> String {
    format!("venue=lisbon-tides&product=general&n.member=1&slot=general@2026-12-01T{time}%2B00:00")
}

#[tokio::test]
async fn member_changes_the_time_by_entering_the_code_again() {
    let router = TestRouter::with_orders(config()).await;
    let claim = claim("2100-01-01T00:00:00Z");
    let order = submit(
        &router,
        "/shop/en/hold",
        &format!("{}&claim={claim}", member_at("10:00")),
        1,
    )
    .await;
    assert_eq!(submit(&router, &format!("{order}/pay"), "", 2).await, order);
    let (change, later) = (format!("{order}/change"), member_at("12:00"));
    let without_code = router.get(&format!("{change}?step=check&{later}")).await;
    assert!(text(&without_code).contains("enter your membership code"));
    assert!(text(&without_code).contains("id=\"claim\""));
    let checked = router.get(&format!("{change}?step=check&{later}&claim={claim}")).await;
    assert!(text(&checked).contains("Change at no cost") && !text(&checked).contains("name=\"keep\""));
    let changed = submit(&router, &change, &format!("{later}&claim={claim}"), 3).await;
    assert!(text(&router.get(&changed).await).contains("Tue 1 Dec, 12:00"));
}

#[tokio::test]
async fn buyer_gets_tickets_although_the_key_for_addresses_is_missing() {
    let contact_keys_file = Some("missing-contact-keys".into());
    let settings = Config {
        contact_keys_file,
        ..config()
    };
    let router = TestRouter::with_orders(settings).await;
    let fields = format!("{}&claim={}", member_at("10:00"), claim("2100-01-01T00:00:00Z"));
    let order = submit(&router, "/shop/en/hold", &fields, 1).await;
    submit(&router, &format!("{order}/pay"), "email=ana@example.org", 2).await;
    let tickets = router.get(&order).await;
    assert!(text(&tickets).contains("Code of ticket 1") && !text(&tickets).contains("your e-mail address"));
}
