//! Serves the web pages of `rotunda-web`, and gives them the HTTP API in the same process.
//!
//! Pages bypass axum and most of `middleware::guard_request`. Each API call of a page passes all of it instead, as a
//! request of the visitor: it counts as in flight, spends the visitor's quota and has its own deadline. So a page can
//! explain a 429, 503 or 504 to a person, where the middleware would answer with JSON.

use std::sync::Arc;

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use http::{HeaderMap, StatusCode};
use http_body_util::BodyExt as _;
use rotunda_web::{Api, Route};
use tokio::time::Instant;

use crate::app::App;
use crate::limits::memory_budget::SMALL_BYTES;
use crate::limits::{rate_limit, unsent};
use crate::middleware::RequestOrigin;
use crate::problem::Problem;
use crate::request_body::{self, BodyLimit, Incoming};
use crate::state::RouterState;
use crate::{access, auth, gzip};

/// Largest form.
const FORM_LIMIT: BodyLimit = BodyLimit {
    bytes: SMALL_BYTES,
    advice: "",
};

/// The headers of a page's request that its API calls get too: the visitor's address, and the trace.
const PASSED_ON: [&str; 3] = ["x-forwarded-for", "traceparent", "x-request-id"];

/// Answers the request for a page.
pub(crate) async fn answer(
    app: App,
    state: &Arc<RouterState>,
    route: &Route,
    origin: RequestOrigin,
    request: http::Request<impl Incoming>,
) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    let mut headers = HeaderMap::new();
    for name in PASSED_ON {
        for value in parts.headers.get_all(name) {
            headers.append(name, value.clone());
        }
    }
    // By these headers alone, so that credentials for a proxy in front of the shop are no unknown token.
    let visitor = auth::identify(state, origin.peer, &headers);
    rate_limit::spend(state, &visitor, Some(access::PAGE))?;
    let deadline = Instant::now() + state.request_deadline;
    let mut timer = origin.timers.at(deadline);
    let form = request_body::read(&parts.headers, body, &state.budget, FORM_LIMIT, deadline, &mut timer).await?;
    drop(timer);
    let (is_read, accepts_gzip) = (parts.method.is_safe(), gzip::is_accepted(&parts.headers));
    let request = http::Request::from_parts(parts, form);
    let api = InProcess { app, origin, headers };
    let page = state.site.answer(&api, route, &request, accepts_gzip).await;
    Ok(unsent::track(state, page.map(Body::from), is_read))
}

/// The API as the visitor of a page reaches it.
struct InProcess {
    app: App,
    origin: RequestOrigin,
    headers: HeaderMap,
}

impl Api for InProcess {
    fn now(&self) -> jiff::Timestamp {
        jiff::Timestamp::from_millisecond(self.app.state().backend.now().0).unwrap_or_default()
    }

    fn call(&self, mut request: http::Request<Bytes>) -> BoxFuture<'_, http::Response<Bytes>> {
        request.headers_mut().extend(self.headers.clone());
        let answering = async move {
            let response = self.app.clone().route_api(self.origin.clone(), request.map(Body::from));
            let (mut parts, body) = response.await.into_parts();
            let body = body.collect().await.map(http_body_util::Collected::to_bytes);
            if body.is_err() {
                parts.status = StatusCode::INTERNAL_SERVER_ERROR;
            }
            http::Response::from_parts(parts, body.unwrap_or_default())
        };
        answering.boxed()
    }
}
