//! Documentation that the router serves: the OpenAPI document, a page to browse this document, which works without
//! internet access, and the list of error codes.

mod document;

use std::fmt::Write as _;
use std::sync::Arc;

use axum::response::{IntoResponse, Redirect, Response};
use bytes::Bytes;
use http::header::{CONTENT_ENCODING, CONTENT_TYPE};
use http::{HeaderValue, StatusCode};
use rotunda_front::access::{self, ABOUT};
use rotunda_front::call::{PathParams, json};
use rotunda_front::problem::{Code, Problem, ProblemBody};
use rotunda_front::routes::{Pages, Routes};
use rotunda_office::events::webhook::Webhook;
use rotunda_sales::availability::stream::AvailabilityEvent;
use serde::Serialize;
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityScheme};
use utoipa::{Modify, OpenApi, ToSchema};
use utoipa_axum::routes;

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route_as_declared(access::ABOUT, routes!(problems)) // GET /problems
        .route_as_declared(access::ABOUT, routes!(problem)) // GET /problems/{code}
}

/// The parts of the OpenAPI document that belong to no single route.
#[derive(OpenApi)]
#[openapi(
    info(
        title = "Rotunda",
        description = "Sells places in time slots of museums, and never sells a place twice.\n\n\
            Errors are `application/problem+json` with a `code`; `GET /problems` lists all codes. Requests that \
            hold, buy or change places need an `Idempotency-Key`: a retry with the same key and body takes effect at \
            most once and gets the same response, byte for byte. Responses to writes have a `Rotunda-Commit` header; \
            a read that sends it back sees at least that write. Times are RFC 3339, amounts of money are in minor \
            units of the currency.",
        license(name = "MIT OR Apache-2.0"),
    ),
    tags(
        (name = "catalogue", description = "Venues, products and availability"),
        (name = "orders", description = "Places at one or several museums that are paid together"),
        (name = "vouchers", description = "Gift cards and promo codes"),
        (name = "bookings", description = "Hold, buy, change and cancel places"),
        (name = "tickets", description = "Tickets of confirmed bookings, with their QR codes"),
        (name = "gates", description = "Admission at the gates; needs a token"),
        (name = "sessions", description = "Signing staff in to browsers"),
        (name = "counter", description = "Cash drawers; needs a token"),
        (name = "invoices", description = "Invoices, credit notes, and exports for accounting programs and tills"),
        (name = "reports", description = "Ledger and reports for managers; needs a token"),
        (name = "webhooks", description = "Subscriptions: the URLs that relays send events to; needs a token"),
        (name = "sinks", description = "How far mail, brokers and webhooks have got; needs a token"),
        (name = "mail", description = "A venue's templates of mail to buyers; needs a token"),
        (name = "operator", description = "Administration; needs a token. `x-roles` of each route lists the roles that may use it"),
        (name = "about", description = "Error codes"),
    ),
    // The JSON in the `data` of server-sent events, and the body of a webhook. No response has them as its body, so
    // they are listed here.
    components(schemas(AvailabilityEvent, Webhook)),
    modifiers(&BearerToken),
)]
pub(crate) struct Document;

struct BearerToken;

impl Modify for BearerToken {
    fn modify(&self, document: &mut utoipa::openapi::OpenApi) {
        let scheme = HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(
            "A token that was issued by POST /v1/admin/tokens or is in the router's configuration. `x-roles` of each \
             route lists the roles that may use it; a route with the role `visitor` needs no token.",
        ));
        let components = document.components.get_or_insert_default();
        components.add_security_scheme("token", SecurityScheme::Http(scheme.build()));
    }
}

/// An error code.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct CodeEntry {
    /// The code.
    #[schema(example = "sold_out")]
    code: &'static str,
    /// HTTP status of the response.
    #[schema(example = 409)]
    status: u16,
    /// Short description.
    title: &'static str,
    /// When a request fails with this code.
    cause: &'static str,
    /// What the caller can do.
    remedy: &'static str,
    /// Whether the same request, with the same idempotency key, may succeed later.
    retryable: bool,
}

impl From<Code> for CodeEntry {
    fn from(code: Code) -> Self {
        Self {
            code: code.as_str(),
            status: code.status(),
            title: code.title(),
            cause: code.cause(),
            remedy: code.remedy(),
            retryable: code.retryable(),
        }
    }
}

/// List all error codes.
#[utoipa::path(get, path = "/problems", tag = "about", responses((status = 200, body = [CodeEntry])))]
pub(crate) async fn problems() -> Response {
    json(
        StatusCode::OK,
        &Code::ALL.iter().map(|&code| CodeEntry::from(code)).collect::<Vec<_>>(),
    )
}

/// Get one error code.
#[utoipa::path(
    get, path = "/problems/{code}", tag = "about",
    params(("code" = String, Path, description = "An error code, for example `sold_out`")),
    responses(
        (status = 200, body = CodeEntry),
        (status = 404, body = ProblemBody, content_type = "application/problem+json"),
    ),
)]
pub(crate) async fn problem(PathParams(text): PathParams<String>) -> Result<Response, Problem> {
    match Code::ALL.iter().find(|code| code.as_str() == text) {
        Some(&code) => Ok(json(StatusCode::OK, &CodeEntry::from(code))),
        None => Err(Problem::new(
            Code::NotFound,
            "There is no such error code. GET /problems lists all codes.",
        )),
    }
}

/// The OpenAPI document of these routes, as JSON.
pub(crate) fn openapi(pages: &Pages, document: &utoipa::openapi::OpenApi) -> String {
    // Serializing fails only for values that JSON cannot express, and the document has none.
    document::render(document, pages.rules()).unwrap_or_else(|_| "{}".to_owned())
}

/// The list of error codes as Markdown: the content of `router/PROBLEMS.md`.
#[must_use]
pub fn problems_page() -> String {
    let mut page = "# Problems\n\nEvery `code` that an error of the HTTP API can have, with its cause and remedy. `make contract-files` generates this page from\n`router/front/src/problem/code.rs`; `GET /problems` returns the same list as JSON. *retry* marks codes after which the same request,\nwith the same idempotency key, may succeed later.\n\n\
                    | code | status | title | cause | remedy |\n|---|---|---|---|---|\n"
        .to_owned();
    for code in Code::ALL {
        let again = if code.retryable() { ", *retry*" } else { "" };
        let _ = writeln!(
            page,
            "| `{}` | {}{again} | {} | {} | {} |",
            code.as_str(),
            code.status(),
            code.title(),
            code.cause(),
            code.remedy()
        );
    }
    page
}

/// Adds `/openapi.json` and `/docs`.
pub(crate) fn add_pages(pages: Pages, document: &utoipa::openapi::OpenApi) -> Pages {
    let text = Bytes::from(openapi(&pages, document));
    let openapi = async move || {
        (
            [(CONTENT_TYPE, HeaderValue::from_static("application/json"))],
            text.clone(),
        )
    };
    let config = Arc::new(utoipa_swagger_ui::Config::from("/openapi.json"));
    let index = config.clone();
    pages
        .page(ABOUT, "/openapi.json", openapi)
        .page(ABOUT, "/docs", async || Redirect::permanent("/docs/"))
        .page(ABOUT, "/docs/", async move || swagger_file("", index.clone()))
        .page(
            ABOUT,
            "/docs/{*file}",
            async move |PathParams(file): PathParams<String>| swagger_file(&file, config.clone()),
        )
}

fn swagger_file(file: &str, config: Arc<utoipa_swagger_ui::Config<'static>>) -> Result<Response, Problem> {
    match utoipa_swagger_ui::serve(file, config) {
        Ok(Some(file)) => {
            let mut response = file.bytes.into_owned().into_response();
            let headers = response.headers_mut();
            if let Ok(content_type) = HeaderValue::try_from(file.content_type) {
                headers.insert(CONTENT_TYPE, content_type);
            }
            if file.gzpipped {
                headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
            }
            Ok(response)
        }
        _ => Err(Problem::new(
            Code::NotFound,
            "There is no such page. The documentation starts at /docs/.",
        )),
    }
}
