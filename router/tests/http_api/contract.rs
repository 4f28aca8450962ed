//! Tests what many routes have in common: the shape of error responses (problem documents), request ids, the OpenAPI
//! document, health checks, entity tags, and the router's cached copy of the catalogue. Also tests interrupted imports.

use std::sync::atomic::Ordering;
use std::time::Duration;

use rotunda_booking::ids::VenueNo;
use rotunda_front::backend::ClientError;
use rotunda_front::catalogue_cache::CatalogueCache;
use rotunda_front::limits::memory_budget::{MIN_MEMORY_BYTES, MemoryBudget};
use rotunda_front::problem::Code;
use tokio::time::Instant;

use crate::fake_cluster::Fault;
use crate::test_router::{ADMIN, NETWORK, TestRouter, config, hold, key};

#[tokio::test]
async fn every_problem_has_all_its_members() {
    let router = TestRouter::with_catalogue(config()).await;
    let answers = [
        router.get("/v1/venues/atlantis").await,
        router.get("/nowhere").await,
        router.request("PATCH", "/v1/bookings", &[], String::new()).await,
        router.post("/v1/bookings", &key(1), "{").await,
        router.post("/v1/bookings", "short", &hold(1)).await,
        router.post("/v1/bookings", &key(2), &hold(0)).await,
        router.put("/v1/admin/network", &[], String::new()).await,
    ];
    for answer in answers {
        assert_eq!(answer.header("content-type"), "application/problem+json");
        let problem = answer.json();
        for member in ["type", "title", "detail", "instance", "code", "trace_id"] {
            assert!(
                problem[member].as_str().is_some_and(|text| !text.is_empty()),
                "{member} in {problem}"
            );
        }
        assert_eq!(problem["status"], answer.status.as_u16());
        assert!(
            problem["errors"].is_array() && problem["retryable"].is_boolean(),
            "{problem}"
        );
        // The type is the URL of a description.
        let described = router.get(problem["type"].as_str().unwrap()).await;
        assert_eq!(described.json()["code"], problem["code"]);
    }
}

#[tokio::test]
async fn request_id_is_the_trace_id_of_traceparent() {
    let router = TestRouter::empty(config());
    let parent = [("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")];
    let answer = router
        .request("GET", "/v1/venues/atlantis", &parent, String::new())
        .await;
    assert_eq!(answer.header("x-request-id"), "4bf92f3577b34da6a3ce929d0e0e4736");
    assert_eq!(answer.json()["trace_id"], "4bf92f3577b34da6a3ce929d0e0e4736");
    let (one, other) = (router.get("/v1/venues").await, router.get("/v1/venues").await);
    assert_ne!(one.header("x-request-id"), other.header("x-request-id"));
}

#[tokio::test]
async fn the_openapi_document_has_every_route() {
    let router = TestRouter::empty(config());
    let document = router.get("/openapi.json").await.json();
    assert!(
        document["openapi"].as_str().unwrap().starts_with("3.1"),
        "{}",
        document["openapi"]
    );
    let mut routes: Vec<String> = Vec::new();
    for (path, item) in document["paths"].as_object().unwrap() {
        for method in item
            .as_object()
            .unwrap()
            .keys()
            .filter(|key| ["get", "put", "post", "patch", "delete"].contains(&key.as_str()))
        {
            routes.push(format!("{} {path}", method.to_uppercase()));
        }
    }
    routes.sort();
    assert_eq!(
        routes,
        [
            "DELETE /v1/admin/limits",
            "DELETE /v1/admin/nodes/{node}/drain",
            "DELETE /v1/admin/tokens/{name}",
            "DELETE /v1/admin/venues/{venue}/catalogue/closed-days/{day}",
            "DELETE /v1/admin/venues/{venue}/catalogue/goods/{good}",
            "DELETE /v1/admin/venues/{venue}/catalogue/products/{product}",
            "DELETE /v1/admin/venues/{venue}/catalogue/products/{product}/units/{unit}",
            "DELETE /v1/admin/venues/{venue}/staff/{name}",
            "DELETE /v1/bookings/{booking}/answers",
            "DELETE /v1/bookings/{booking}/recipient",
            "DELETE /v1/orders/{order}/answers",
            "DELETE /v1/orders/{order}/contact",
            "DELETE /v1/orders/{order}/gift-cards/{last4}",
            "DELETE /v1/orders/{order}/promo-code",
            "DELETE /v1/orders/{order}/recipient",
            "DELETE /v1/session",
            "DELETE /v1/sinks/{sink}",
            "DELETE /v1/subscriptions/{subscription}",
            "DELETE /v1/venues/{venue}/mail-templates/{kind}/{language}",
            "GET /problems",
            "GET /problems/{code}",
            "GET /v1/admin/cluster",
            "GET /v1/admin/limits",
            "GET /v1/admin/network",
            "GET /v1/admin/orders/attention",
            "GET /v1/admin/promo-codes",
            "GET /v1/admin/promo-codes/{code}",
            "GET /v1/admin/tokens",
            "GET /v1/admin/venues/{venue}/catalogue",
            "GET /v1/admin/venues/{venue}/gift-cards",
            "GET /v1/admin/venues/{venue}/gift-cards/{card}",
            "GET /v1/admin/venues/{venue}/staff",
            "GET /v1/bookings/{booking}",
            "GET /v1/bookings/{booking}/answers",
            "GET /v1/bookings/{booking}/calendar.ics",
            "GET /v1/bookings/{booking}/documents",
            "GET /v1/bookings/{booking}/documents/{number}",
            "GET /v1/bookings/{booking}/recipient",
            "GET /v1/bundles",
            "GET /v1/events",
            "GET /v1/orders/{order}",
            "GET /v1/orders/{order}/answers",
            "GET /v1/orders/{order}/calendar.ics",
            "GET /v1/orders/{order}/documents",
            "GET /v1/orders/{order}/documents/{number}",
            "GET /v1/orders/{order}/recipient",
            "GET /v1/products",
            "GET /v1/session",
            "GET /v1/sinks",
            "GET /v1/sinks/{sink}/attempts",
            "GET /v1/subscriptions",
            "GET /v1/subscriptions/{subscription}",
            "GET /v1/subscriptions/{subscription}/attempts",
            "GET /v1/tickets/{ticket}",
            "GET /v1/tickets/{ticket}/qr.png",
            "GET /v1/tickets/{ticket}/qr.svg",
            "GET /v1/venues",
            "GET /v1/venues/{venue}",
            "GET /v1/venues/{venue}/audit",
            "GET /v1/venues/{venue}/availability",
            "GET /v1/venues/{venue}/availability/stream",
            "GET /v1/venues/{venue}/bookings",
            "GET /v1/venues/{venue}/calendar",
            "GET /v1/venues/{venue}/days",
            "GET /v1/venues/{venue}/documents",
            "GET /v1/venues/{venue}/documents/{number}",
            "GET /v1/venues/{venue}/drawers",
            "GET /v1/venues/{venue}/drawers/{drawer}",
            "GET /v1/venues/{venue}/gate-bundle",
            "GET /v1/venues/{venue}/goods",
            "GET /v1/venues/{venue}/journal",
            "GET /v1/venues/{venue}/ledger",
            "GET /v1/venues/{venue}/mail-templates",
            "GET /v1/venues/{venue}/mail-templates/{kind}/{language}",
            "GET /v1/venues/{venue}/occupancy",
            "GET /v1/venues/{venue}/owed",
            "GET /v1/venues/{venue}/products",
            "GET /v1/venues/{venue}/reports/channels",
            "GET /v1/venues/{venue}/reports/footfall",
            "GET /v1/venues/{venue}/reports/no-shows",
            "GET /v1/venues/{venue}/reports/passes",
            "GET /v1/venues/{venue}/reports/payments",
            "GET /v1/venues/{venue}/reports/revenue",
            "GET /v1/venues/{venue}/reports/sales",
            "GET /v1/venues/{venue}/reports/sales-by-hour",
            "GET /v1/venues/{venue}/slots",
            "GET /v1/venues/{venue}/ticket-keys",
            "GET /v1/venues/{venue}/till-export",
            "GET /v1/venues/{venue}/today",
            "GET /v1/venues/{venue}/today/stream",
            "GET /v1/venues/{venue}/visitors",
            "PATCH /v1/admin/promo-codes/{code}",
            "PATCH /v1/admin/venues/{venue}/catalogue",
            "PATCH /v1/admin/venues/{venue}/catalogue/goods/{good}",
            "PATCH /v1/admin/venues/{venue}/catalogue/products/{product}",
            "PATCH /v1/admin/venues/{venue}/catalogue/products/{product}/units/{unit}",
            "PATCH /v1/admin/venues/{venue}/gift-cards/{card}",
            "PATCH /v1/subscriptions/{subscription}",
            "POST /v1/admin/cluster/version",
            "POST /v1/admin/nodes/{node}/drain",
            "POST /v1/admin/orders/{order}/refunds/{refund}/settle",
            "POST /v1/admin/payments/reconcile",
            "POST /v1/admin/promo-codes",
            "POST /v1/admin/tokens",
            "POST /v1/admin/venues/{venue}/cancellations",
            "POST /v1/admin/venues/{venue}/contacts/rekey",
            "POST /v1/admin/venues/{venue}/gift-cards",
            "POST /v1/admin/venues/{venue}/sign-in-links",
            "POST /v1/admin/venues/{venue}/staff",
            "POST /v1/admin/venues/{venue}/ticket-keys",
            "POST /v1/admin/venues/{venue}/ticket-keys/{key}/retire",
            "POST /v1/admissions",
            "POST /v1/admissions/annul",
            "POST /v1/admissions/batch",
            "POST /v1/bookings",
            "POST /v1/bookings/{booking}/cancel",
            "POST /v1/bookings/{booking}/confirm",
            "POST /v1/bookings/{booking}/extend",
            "POST /v1/bookings/{booking}/rebook",
            "POST /v1/bookings/{booking}/release",
            "POST /v1/gift-card-lookups",
            "POST /v1/order-lookups",
            "POST /v1/orders",
            "POST /v1/orders/{order}/cancel",
            "POST /v1/orders/{order}/confirm",
            "POST /v1/orders/{order}/extend",
            "POST /v1/orders/{order}/gift-cards",
            "POST /v1/orders/{order}/payments",
            "POST /v1/orders/{order}/promo-code",
            "POST /v1/orders/{order}/rebook",
            "POST /v1/orders/{order}/release",
            "POST /v1/payment-webhooks/{provider}",
            "POST /v1/session",
            "POST /v1/sinks/{sink}/replay",
            "POST /v1/subscriptions",
            "POST /v1/subscriptions/{subscription}/replay",
            "POST /v1/subscriptions/{subscription}/secret",
            "POST /v1/venues/{venue}/drawers/{drawer}/close",
            "POST /v1/venues/{venue}/drawers/{drawer}/open",
            "POST /v1/venues/{venue}/drawers/{drawer}/put-in",
            "POST /v1/venues/{venue}/drawers/{drawer}/take-out",
            "POST /v1/venues/{venue}/mail-preview",
            "POST /v1/venues/{venue}/owed/{booking}/settle",
            "PUT /v1/admin/limits",
            "PUT /v1/admin/network",
            "PUT /v1/admin/venues/{venue}/catalogue/closed-days/{day}",
            "PUT /v1/admin/venues/{venue}/catalogue/goods/{good}",
            "PUT /v1/admin/venues/{venue}/catalogue/products/{product}",
            "PUT /v1/admin/venues/{venue}/catalogue/products/{product}/units/{unit}",
            "PUT /v1/admin/venues/{venue}/slots/{slot}",
            "PUT /v1/bookings/{booking}/answers",
            "PUT /v1/bookings/{booking}/recipient",
            "PUT /v1/orders/{order}/answers",
            "PUT /v1/orders/{order}/contact",
            "PUT /v1/orders/{order}/recipient",
            "PUT /v1/venues/{venue}/mail-templates/{kind}/{language}",
        ]
    );
    // Every schema reference can be resolved.
    let text = document.to_string();
    for reference in text.split("\"#/components/schemas/").skip(1) {
        let name = reference.split('"').next().unwrap();
        assert!(document["components"]["schemas"][name].is_object(), "{name}");
    }
}

#[tokio::test]
async fn the_documentation_needs_no_internet_access() {
    let router = TestRouter::empty(config());
    let page = router.get("/docs/").await;
    assert_eq!(page.status, 200);
    let html = String::from_utf8(page.body.to_vec()).unwrap();
    assert!(html.contains("swagger-ui"), "{html}");
    for attribute in ["src=\"", "href=\""] {
        for link in html.split(attribute).skip(1) {
            let link = link.split('"').next().unwrap();
            assert!(!link.contains("//"), "{link} is elsewhere");
            let file = router.get(&format!("/docs/{}", link.trim_start_matches("./"))).await;
            assert_eq!(file.status, 200, "{link}");
        }
    }
    let start = router.get("/docs/swagger-initializer.js").await;
    assert!(String::from_utf8_lossy(&start.body).contains("/openapi.json"));
}

#[tokio::test]
async fn list_of_problems_has_every_code() {
    let router = TestRouter::empty(config());
    let list = router.get("/problems").await.json();
    assert_eq!(list.as_array().unwrap().len(), Code::ALL.len());
}

#[tokio::test]
async fn draining_router_is_live_but_not_ready() {
    let router = TestRouter::empty(config());
    assert_eq!(router.get("/readyz").await.status, 200);
    router.state.drain();
    let answer = router.get("/readyz?verbose").await;
    assert_eq!(answer.status, 503);
    let text = String::from_utf8(answer.body.to_vec()).unwrap();
    assert!(
        text.contains("[-] serving: draining") && text.contains("[+] shard_map"),
        "{text}"
    );
    assert_eq!(router.get("/livez").await.status, 200);
}

#[tokio::test]
async fn matching_entity_tag_gets_304() {
    let router = TestRouter::with_catalogue(config()).await;
    for path in [
        "/v1/venues?limit=2",
        "/v1/venues/lisbon-tides",
        "/v1/venues/lisbon-tides/products",
        "/v1/products?limit=2",
        "/v1/venues/lisbon-tides/availability?from=2026-12-01",
    ] {
        let first = router.get(path).await;
        let tag = first.header("etag").to_owned();
        let again = router
            .request(
                "GET",
                path,
                &[("if-none-match", &format!("\"x\", {tag}"))],
                String::new(),
            )
            .await;
        assert_eq!((again.status.as_u16(), again.body.len()), (304, 0), "{path}");
        assert_eq!(again.header("etag"), tag);
    }
    // A sale changes the availability, and thus its entity tag.
    let path = "/v1/venues/lisbon-tides/availability?from=2026-12-01";
    let tag = router.get(path).await.header("etag").to_owned();
    assert_eq!(router.post("/v1/bookings", &key(1), &hold(2)).await.status, 201);
    let again = router
        .request("GET", path, &[("if-none-match", &tag)], String::new())
        .await;
    assert_eq!(again.status, 200);
}

#[tokio::test]
async fn entity_tags_differ_between_languages() {
    let router = TestRouter::with_catalogue(config()).await;
    for path in [
        "/v1/venues?limit=5",
        "/v1/venues/lisbon-tides",
        "/v1/venues/lisbon-tides/products",
        "/v1/products?q=deep",
    ] {
        let in_language = async |language: &str, tag: &str| {
            let headers = [("accept-language", language), ("if-none-match", tag)];
            router.request("GET", path, &headers, String::new()).await
        };
        let (english, portuguese) = (in_language("en", "").await, in_language("pt-BR", "").await);
        assert_ne!(english.body, portuguese.body, "{path}");
        assert!(portuguese.header("content-language").contains("pt"), "{path}");
        let tag = portuguese.header("etag");
        assert_eq!(in_language("en", tag).await.status, 200, "{path}");
        // Another language preference with the same result gets the same entity tag.
        let again = in_language("fi, pt;q=0.1", tag).await;
        assert_eq!(again.status, 304, "{path}");
        assert_eq!(
            (again.header("vary"), again.header("content-language")),
            ("Accept-Language", "")
        );
    }
}

#[tokio::test]
async fn search_finds_what_another_router_has_imported() {
    let router = TestRouter::with_catalogue(config()).await;
    let second = router.second_router(&config());
    let found = async |words: &str| {
        let page = second.get(&format!("/v1/products?q={words}")).await.json();
        page["data"].as_array().unwrap().len()
    };
    assert_eq!(
        (
            found("tide-gauge").await,
            found("marees").await,
            found("lighthouse").await
        ),
        (0, 3, 0)
    );
    let other = NETWORK.replace("Musée des Marées", "Le Phare lighthouse");
    let imported = router
        .put("/v1/admin/network", &[("authorization", ADMIN)], other)
        .await;
    assert_eq!(imported.status, 200);
    // The second router's copy of the catalogue expires, and with it the texts without accents that its search uses.
    let heard = async {
        while found("lighthouse").await == 0 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), heard).await.unwrap();
    assert_eq!((found("marees").await, found("lighthouse").await), (0, 3));
}

#[tokio::test]
async fn stale_catalogue_is_served_unless_a_commit_token_requires_more() {
    let router = TestRouter::with_catalogue(config()).await;
    let cache = CatalogueCache::with_max_age(Duration::ZERO, &MemoryBudget::new(MIN_MEMORY_BYTES));
    let deadline = Instant::now() + Duration::from_secs(5);
    let get = async |at_least| cache.get(&*router.cluster, VenueNo(1), at_least, deadline).await;
    let first = get(None).await.unwrap().unwrap();
    router.cluster.inject_fault(Fault::Unavailable);
    let stale = get(None).await.unwrap().unwrap();
    assert_eq!(stale.index, first.index);
    router.cluster.inject_fault(Fault::Unavailable);
    assert_eq!(get(Some(first.index + 1)).await.err(), Some(ClientError::Unavailable));
}

#[tokio::test]
async fn one_request_refreshes_a_stale_copy_and_others_do_not_wait() {
    let router = TestRouter::with_catalogue(config()).await;
    let cache = CatalogueCache::with_max_age(Duration::ZERO, &MemoryBudget::new(MIN_MEMORY_BYTES));
    let deadline = Instant::now() + Duration::from_secs(60);
    let get = async || cache.get(&*router.cluster, VenueNo(1), None, deadline).await;
    get().await.unwrap();
    let all = router.cluster.permits.acquire_many(1_000_000).await.unwrap();
    let mut refresh = Box::pin(get());
    assert!(futures::poll!(&mut refresh).is_pending());
    // The shard does not answer, but other requests do not wait for it.
    assert!(futures::poll!(Box::pin(get())).is_ready());
    // The refreshing request is cancelled, so the next request takes over.
    drop(refresh);
    let mut refresh = Box::pin(get());
    assert!(futures::poll!(&mut refresh).is_pending());
    // It waits for a newer copy, but not until the deadline of the request.
    assert!(refresh.await.unwrap().is_some());
    assert!(Instant::now() < deadline);
    drop(all);
}

/// Makes an import fail at its sixth call to the cluster. The first five assign numbers to all venues, read the
/// products of the venue with price rules, and store the first venue's catalogue, calendar and ticket key.
fn fail_after_first_venue(router: &TestRouter, fault: Fault) {
    for fault in [Fault::Healthy; 5].into_iter().chain([fault]) {
        router.cluster.inject_fault(fault);
    }
}

#[tokio::test]
async fn interrupted_import_reports_its_progress_and_can_be_repeated() {
    let router = TestRouter::empty(config());
    fail_after_first_venue(&router, Fault::Unavailable);
    let import = async || {
        router
            .put("/v1/admin/network", &[("authorization", ADMIN)], NETWORK.to_owned())
            .await
    };
    let broken = import().await;
    assert_eq!(
        (broken.status.as_u16(), broken.code().as_str()),
        (503, "import_interrupted")
    );
    assert_eq!(broken.json()["retryable"], true);
    assert_eq!(broken.json()["venues"][0]["id"], "lisbon-tides");
    assert_eq!(broken.json()["venues"].as_array().unwrap().len(), 1);
    let again = import().await.json();
    assert_eq!(
        (&again["venues"][0]["changed"], &again["venues"][1]["changed"]),
        (&false.into(), &true.into())
    );
}

#[tokio::test]
async fn rejected_import_is_not_reported_as_interrupted() {
    let router = TestRouter::empty(config());
    fail_after_first_venue(&router, Fault::Rejected);
    let refused = router
        .put("/v1/admin/network", &[("authorization", ADMIN)], NETWORK.to_owned())
        .await;
    assert_eq!((refused.status.as_u16(), refused.code().as_str()), (500, "internal"));
    assert_eq!(refused.json()["retryable"], false);
    assert_eq!(
        refused.json()["venues"].as_array().unwrap().len(),
        1,
        "what is in place"
    );
}

#[tokio::test]
async fn fresh_copy_causes_no_query() {
    let router = TestRouter::with_catalogue(config()).await;
    router.get("/v1/venues/lisbon-tides").await;
    let before = router.cluster.calls.load(Ordering::Relaxed);
    let cache = CatalogueCache::with_max_age(Duration::from_secs(600), &MemoryBudget::new(MIN_MEMORY_BYTES));
    for _ in 0..5 {
        let deadline = Instant::now() + Duration::from_secs(5);
        cache.get(&*router.cluster, VenueNo(1), None, deadline).await.unwrap();
    }
    assert_eq!(router.cluster.calls.load(Ordering::Relaxed), before + 1);
}
