//! The service behind the public port: [`App`] passes a request to the two routes of a sale, to a web page, or to
//! axum's router, each inside the [`crate::middleware`]. This module also has the body limits, and the paths that the
//! middleware treats specially.
//!
//! It has no handlers: the program collects them from the features in [`crate::routes::Routes`].

use std::convert::Infallible;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::Router;
use axum::body::Body;
use axum::extract::{ConnectInfo, DefaultBodyLimit};
use axum::response::{IntoResponse, Response};
use futures::FutureExt;
use futures::future::BoxFuture;
use rotunda_protocol::timer::TimerPool;
use tower::{Service, ServiceExt};

use crate::access::Rules;
use crate::cors::{self, Cors};
use crate::middleware::{self, RequestOrigin, Route};
use crate::problem::{Code, Problem};
use crate::request_body::{BodyLimit, Incoming};
use crate::routes::Pages;
use crate::sale_route::{SaleHandlers, SaleRoute};
use crate::state::{RouterState, StateParts};
use crate::{health, web};

/// Largest request body, for routes that have no limit of their own.
const DEFAULT_BODY_LIMIT: BodyLimit = BodyLimit {
    bytes: 256 * 1024,
    advice: "",
};

/// Largest catalogue file.
pub const NETWORK_BODY_LIMIT: BodyLimit = BodyLimit {
    bytes: 8 * 1024 * 1024,
    advice: " Split the catalogue into several files, each with some of the network's venues.",
};

/// Largest batch of offline scans: 1,024 scans (`MAX_MERGED`), each with the text of a QR code and long names of gate
/// and device.
const SCANS_BODY_LIMIT: BodyLimit = BodyLimit {
    bytes: 1024 * 1024,
    advice: "",
};

/// The largest request body that this route accepts.
pub(crate) fn body_limit(route: &str) -> BodyLimit {
    match route {
        ADMIN_NETWORK => NETWORK_BODY_LIMIT,
        ADMISSIONS_BATCH => SCANS_BODY_LIMIT,
        _ => DEFAULT_BODY_LIMIT,
    }
}

/// Receives the scans that a gate made while it was offline.
const ADMISSIONS_BATCH: &str = "/v1/admissions/batch";

/// Creates a hold.
pub(crate) const BOOKINGS: &str = "/v1/bookings";

/// Sends the slots of a venue and their changes as server-sent events.
pub(crate) const AVAILABILITY_STREAM: &str = "/v1/venues/{venue}/availability/stream";

/// Imports a catalogue. This route has a body limit and a deadline of its own.
pub(crate) const ADMIN_NETWORK: &str = "/v1/admin/network";

/// Reads a venue's catalogue. The routes below it edit the catalogue, and have the deadline of an import, because they
/// plan all slots again.
pub(crate) const VENUE_CATALOGUE: &str = "/v1/admin/venues/{venue}/catalogue";

/// Cancels the bookings of a day or slot. It has the deadline of a catalogue import, because there can be thousands of
/// bookings.
pub(crate) const CANCEL_VISITS: &str = "/v1/admin/venues/{venue}/cancellations";

/// The service behind the public port.
#[derive(Clone, Debug)]
pub struct App {
    state: Arc<RouterState>,
    routes: Router,
    rules: Arc<Rules>,
    sale: SaleHandlers,
}

impl App {
    /// Adds the web pages, the health checks, the middleware, and the responses for unknown routes and methods to the
    /// routes of the features.
    #[must_use]
    pub fn new(parts: StateParts, pages: Pages, sale: SaleHandlers) -> Self {
        let (routes, rules, features) = pages.with_web_pages().finish();
        let state = RouterState::new(parts, features);
        let routes = routes
            .fallback(async || {
                Problem::new(
                    Code::NotFound,
                    "No route has this path. See /docs for the list of routes.",
                )
            })
            .method_not_allowed_fallback(async || {
                Problem::new(
                    Code::MethodNotAllowed,
                    "The route does not support this method. The Allow header lists the methods it supports.",
                )
            })
            // The middleware limits bodies before a handler runs. axum's own limit is smaller than a catalogue may be.
            .layer(DefaultBodyLimit::disable());
        // Load balancers check these routes every second, and need an answer from an overloaded router too. So the routes
        // in `open` skip the quotas and the limit of requests in flight.
        let open = health::routes();
        Self {
            routes: middleware::wrap_routes(routes, rules.clone(), open, state.clone()),
            rules,
            state,
            sale,
        }
    }

    /// The state that all requests share.
    #[must_use]
    pub fn state(&self) -> &Arc<RouterState> {
        &self.state
    }

    /// The access rule of each route.
    #[must_use]
    pub fn rules(&self) -> &Rules {
        &self.rules
    }

    /// Handles a request. Answers CORS preflights, and adds CORS headers where the page's origin is allowed.
    pub(crate) async fn answer(self, origin: RequestOrigin, request: http::Request<impl Incoming>) -> Response {
        if !self.state.cors.is_on() {
            return self.route(origin, request).await;
        }
        let site = self.state.cors.allowed(&request);
        let mut response = if site.is_some() && cors::is_preflight(&request) {
            middleware::observe_request(&self.state, Route::Preflight, request, async |request| {
                cors::preflight(&request)
            })
            .await
        } else {
            self.route(origin, request).await
        };
        Cors::add_headers(&mut response, site);
        response
    }

    /// Dispatches the request. The two routes of [`SaleRoute`], hold and confirm, bypass axum's router, which would
    /// double their cost. So do the web pages.
    async fn route(self, origin: RequestOrigin, request: http::Request<impl Incoming>) -> Response {
        if let Some(sale) = SaleRoute::of(&request) {
            let Self {
                state, sale: handlers, ..
            } = self;
            let route = Route::SaleRoute(sale);
            return middleware::observe_request(&state, route.clone(), request, async |request| {
                let answer = |authorized, parts, bytes| sale.answer(handlers, state.clone(), authorized, parts, bytes);
                middleware::guard_request(&state, &route, Some(sale.rule()), &origin, request, answer)
                    .await
                    .into_response()
            })
            .await;
        }
        let request = request.map(Body::new);
        match rotunda_web::Route::of(request.method(), request.uri().path()) {
            // Boxed, so that the future of a hold is not as large as that of a page.
            Some(page) => Box::pin(self.page(page, origin, request)).await,
            None => self.route_api(origin, request).await,
        }
    }

    async fn page(self, page: rotunda_web::Route, origin: RequestOrigin, request: http::Request<Body>) -> Response {
        let state = self.state.clone();
        middleware::observe_request(&state, Route::Page(page.template()), request, async |request| {
            web::answer(self, &state, &page, origin, request).await.into_response()
        })
        .await
    }

    /// Dispatches a request with axum's router.
    pub(crate) async fn route_api(self, origin: RequestOrigin, mut request: http::Request<Body>) -> Response {
        request.extensions_mut().insert(origin);
        let Ok(response) = self.routes.oneshot(request).await;
        response
    }
}

/// For callers that have a request but no connection, such as tests. The extension `ConnectInfo<SocketAddr>`, if
/// present, has the peer's address.
impl Service<http::Request<Body>> for App {
    type Response = Response;
    type Error = Infallible;
    type Future = BoxFuture<'static, Result<Response, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
        let origin = RequestOrigin {
            peer: peer.map_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED), |info| info.0.ip()),
            timers: TimerPool::keeping(0),
        };
        self.clone().answer(origin, request).map(Ok).boxed()
    }
}
