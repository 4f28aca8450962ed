//! The middleware of every request. [`observe_request`] is the outermost layer: it logs, traces and counts each
//! request. [`guard_request`] follows: it runs the checks that can refuse a request, and reads the body.
//! [`wrap_routes`] wraps axum's routes in both. The two routes that make a sale skip axum and call these two functions
//! directly (see [`crate::sale_route`]).
//!
//! There is no concurrency limit that queues requests, such as tower's, because a queue in front of a slow cluster only
//! makes every client wait longer. Requests wait only for the router's own threads, see [`crate::limits::start_queue`];
//! a request above the limit of requests in flight is refused immediately.
//!
//! Futures are pinned before they are passed to a wrapping function. Passed by value, they would be copied and stored
//! twice at each of these steps, which made the future of a request 14 KB large.

use std::any::Any;
use std::net::IpAddr;
use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{MatchedPath, Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use futures::FutureExt;
use http::header::RETRY_AFTER;
use http::request::Parts;
use http::uri::PathAndQuery;
use http::{HeaderValue, Method};
use rotunda_protocol::timer::TimerPool;
use rotunda_telemetry::current;
use rotunda_telemetry::traces::Span;
use tokio::time::Instant;

use crate::access::{Rule, Rules};
use crate::app::{self, ADMIN_NETWORK, CANCEL_VISITS, VENUE_CATALOGUE};
use crate::auth::{self, Caller};
use crate::event_source;
use crate::limits::{rate_limit, unsent};
use crate::metrics::ShedReason;
use crate::problem::{Code, Problem, RequestOutcome};
use crate::request_body::{self, Incoming, Lingering};
use crate::sale_route::SaleRoute;
use crate::state::RouterState;
use crate::trace::{REQUEST_ID, Trace};

/// How long a handler may run beyond its request's deadline. Calls to the cluster end at the deadline by themselves,
/// with a more precise error. The end of this grace period stops handlers that ignore the deadline.
const DEADLINE_GRACE: Duration = Duration::from_millis(500);

/// Wraps the routes in the middleware. The routes in `open` skip [`guard_request`], because they must answer even when
/// the router is overloaded.
///
/// There are only two layers, because each costs a request two allocations and a copy of all layers inside it.
pub(crate) fn wrap_routes(
    routes: Router<Arc<RouterState>>,
    rules: Arc<Rules>,
    open: Router<Arc<RouterState>>,
    state: Arc<RouterState>,
) -> Router {
    let guarded_routes = routes.layer(from_fn_with_state((state.clone(), rules), guard_layer));
    guarded_routes
        .merge(open)
        .layer(from_fn_with_state(state.clone(), observe_layer))
        .with_state(state)
}

/// The route that a request matches.
#[derive(Clone, Debug)]
pub(crate) enum Route {
    /// A route that bypasses axum.
    SaleRoute(SaleRoute),
    /// The route that axum matched.
    Matched(MatchedPath),
    /// A web page, by its path template. Pages bypass axum.
    Page(&'static str),
    /// A CORS preflight request.
    Preflight,
    /// No route matches.
    Unmatched,
}

impl Route {
    fn of(request: &Request) -> Self {
        match request.extensions().get::<MatchedPath>() {
            Some(path) => Self::Matched(path.clone()),
            None => Self::Unmatched,
        }
    }

    pub(crate) fn as_str(&self) -> &str {
        match self {
            Self::SaleRoute(sale) => sale.route(),
            Self::Matched(path) => path.as_str(),
            Self::Page(template) => template,
            Self::Preflight => "preflight",
            Self::Unmatched => "unmatched",
        }
    }

    /// The route's path template, such as `/v1/venues/{venue}`, if a route matches.
    fn template(&self) -> Option<&str> {
        matches!(self, Self::SaleRoute(_) | Self::Matched(_) | Self::Page(_)).then(|| self.as_str())
    }
}

/// An authorized request. Stored in the request's extensions for handlers behind axum.
#[derive(Clone, Debug)]
pub(crate) struct Authorized {
    pub(crate) caller: Caller,
    /// The access rule of the route; `None` if no route matches.
    pub(crate) rule: Option<Rule>,
    /// Calls to the cluster end at this time.
    pub(crate) deadline: Instant,
}

/// The connection that a request arrived on. Stored in the request's extensions for handlers behind axum.
#[derive(Clone, Debug)]
pub(crate) struct RequestOrigin {
    pub(crate) peer: IpAddr,
    pub(crate) timers: TimerPool,
}

async fn observe_layer(State(state): State<Arc<RouterState>>, request: Request, next: Next) -> Response {
    let route = Route::of(&request);
    observe_request(&state, route, request, |request| next.run(request.map(Body::new))).await
}

async fn guard_layer(
    State((state, rules)): State<(Arc<RouterState>, Arc<Rules>)>,
    mut request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let route = Route::of(&request);
    let rule = rules.of(request.method(), route.as_str());
    let Some(origin) = request.extensions_mut().remove::<RequestOrigin>() else {
        return Err(Problem::new(
            Code::Internal,
            "The request did not arrive through one of the router's listeners.",
        ));
    };
    guard_request(
        &state,
        &route,
        rule,
        &origin,
        request,
        |authorized, mut parts, bytes| {
            parts.extensions.insert(authorized);
            next.run(Request::from_parts(parts, Body::from(bytes)))
        },
    )
    .await
}

/// Runs the checks in their order, reads the body, then calls `answer`.
pub(crate) async fn guard_request<F: Future<Output = Response>>(
    state: &Arc<RouterState>,
    route: &Route,
    rule: Option<Rule>,
    origin: &RequestOrigin,
    request: http::Request<impl Incoming>,
    answer: impl FnOnce(Authorized, Parts, Bytes) -> F,
) -> Result<Response, Problem> {
    // Refuse a request above the limit before any work is spent on it.
    let _in_flight = enter(state)?;
    // Let started requests finish before more are started.
    state.start_queue.wait().await;
    // The deadline includes the time in which a slow client sends its body.
    let is_import = route.as_str() == ADMIN_NETWORK || route.as_str().starts_with(VENUE_CATALOGUE);
    let allowed = if is_import || route.as_str() == CANCEL_VISITS {
        state.import_deadline
    } else {
        state.request_deadline
    };
    let deadline = Instant::now() + allowed;
    // Which quota is charged depends on the caller.
    let caller = auth::identify(state, origin.peer, request.headers());
    // Charged before the token is checked, so that guessing tokens uses up the quota of the guesser.
    let quota = rate_limit::spend(state, &caller, rule)?;
    // Checked before the body is read: nothing is read for a caller who is not authorized.
    let authorized = auth::authorize(&caller, rule);
    let answered = async {
        authorized?;
        let limit = app::body_limit(route.as_str());
        let mut timer = origin.timers.at(deadline);
        let (parts, body) = request.into_parts();
        let safe = parts.method.is_safe();
        // Read the whole body first, so that no handler ever waits for a slow client.
        let bytes = request_body::read(&parts.headers, body, &state.budget, limit, deadline, &mut timer).await?;
        let answering = pin!(answer(Authorized { caller, rule, deadline }, parts, bytes));
        match timer.before(deadline + DEADLINE_GRACE, answering).await {
            Some(answered) => Ok(unsent::track(state, answered, safe)),
            None => Err(timed_out(safe)),
        }
    };
    // Refusals, too, show what is left of the quota.
    let mut response = answered.await.unwrap_or_else(IntoResponse::into_response);
    if let Some(quota) = quota {
        quota.add_to(&mut response);
    }
    Ok(response)
}

/// The response to a request whose handler ran past the deadline and its grace period.
fn timed_out(safe: bool) -> Problem {
    let problem = if safe {
        Problem::new(
            Code::Unavailable,
            "The cluster did not answer in time. Send the request again.",
        )
    } else {
        Problem::new(Code::OutcomeUnknown, Code::OutcomeUnknown.remedy())
    };
    problem.header(RETRY_AFTER, HeaderValue::from_static("1"))
}

/// Counts a request as in flight until this guard is dropped, which also happens when the client disconnects.
struct InFlightGuard(Arc<RouterState>);

impl InFlightGuard {
    fn enter(state: &Arc<RouterState>) -> Option<Self> {
        let now = state.in_flight.enter()?;
        state.metrics.in_flight.set(now as f64);
        Some(Self(state.clone()))
    }
}

impl Drop for InFlightGuard {
    fn drop(&mut self) {
        let left = self.0.in_flight.leave();
        self.0.metrics.in_flight.set(left as f64);
    }
}

/// Records a request in the metrics when it ends, in whichever way.
struct Observation {
    state: Arc<RouterState>,
    route: Route,
    method: Method,
    path: Option<PathAndQuery>,
    is_event_source: bool,
    started: Instant,
    // `ClientError` until there is a response: if the client disconnects, the request is dropped without one, and that
    // is no error of the router.
    outcome: RequestOutcome,
}

impl Observation {
    /// Completes the response: request id, problem body, log line, span and outcome.
    fn finish(mut self, mut response: Response, trace: &Trace, mut span: Option<Span>) -> Response {
        response.headers_mut().insert(REQUEST_ID, trace.request_id());
        self.outcome = match response.extensions_mut().remove::<Problem>() {
            Some(problem) => {
                let code = problem.code();
                if code.outcome() == RequestOutcome::Error && self.state.error_log_limiter.check().is_ok() {
                    tracing::warn!(
                        trace_id = trace.id(), method = %self.method, route = self.route.as_str(), code = code.as_str(),
                        "answered with an error: {}", problem.detail()
                    );
                }
                // Server errors include overload (503), which the metrics count separately.
                if let Some(span) = &mut span
                    && response.status().is_server_error()
                {
                    span.fail(code.as_str());
                }
                if self.is_event_source && event_source::is_transient(code) {
                    event_source::refuse_as_event(&mut response, &problem);
                } else {
                    let path = self.path.as_ref().map_or("", PathAndQuery::path);
                    *response.body_mut() = Body::from(problem.body(path, &trace.id()));
                }
                code.outcome()
            }
            None if response.status().is_server_error() => RequestOutcome::Error,
            None if response.status().is_client_error() => RequestOutcome::ClientError,
            None => RequestOutcome::Ok,
        };
        if let Some(span) = &mut span {
            span.set("http.response.status_code", i64::from(response.status().as_u16()));
        }
        // Log the route, not the path: paths contain booking ids, and whoever has one can use the booking.
        tracing::debug!(
            trace_id = trace.id(), method = %self.method, route = self.route.as_str(),
            status = response.status().as_u16(), took = ?self.started.elapsed(), "answered"
        );
        response
    }
}

impl Drop for Observation {
    fn drop(&mut self) {
        self.state
            .metrics
            .answered(&self.route, &self.method, self.outcome, self.started.elapsed());
    }
}

/// The outermost layer. Renders problems as JSON, counts the request and adds its id to the response.
///
/// This is not an async function, because that would store the request two more times: as its argument, and once for
/// the inner call.
pub(crate) fn observe_request<B: Incoming, F: Future<Output = Response>>(
    state: &Arc<RouterState>,
    route: Route,
    request: http::Request<B>,
    answer: impl FnOnce(http::Request<Lingering<B>>) -> F,
) -> impl Future<Output = Response> {
    let trace = Trace::of(request.headers(), &*state.random);
    let span = trace.start_span(request.method(), route.template());
    let context = span.as_ref().map_or_else(|| trace.without_span(), Span::context);
    let is_event_source = event_source::accepts_only_stream(route.as_str(), request.headers());
    let observation = Observation {
        state: state.clone(),
        route,
        method: request.method().clone(),
        path: request.uri().path_and_query().cloned(),
        is_event_source,
        started: Instant::now(),
        outcome: RequestOutcome::ClientError,
    };
    let answering = AssertUnwindSafe(answer(request_body::lingering(request))).catch_unwind();
    let seen = answering.map(move |answered| observation.finish(answered.unwrap_or_else(panicked), &trace, span));
    current::scope(context, seen)
}

/// A panicking handler costs its own request a 500 and leaves the connection open.
fn panicked(panic: Box<dyn Any + Send>) -> Response {
    let text = panic
        .downcast_ref::<&str>()
        .copied()
        .or_else(|| panic.downcast_ref::<String>().map(String::as_str))
        .unwrap_or("no message");
    tracing::error!(panic = text, "a request panicked");
    Problem::new(
        Code::Internal,
        "Internal error. The router's log has the details under this trace id.",
    )
    .into_response()
}

fn enter(state: &Arc<RouterState>) -> Result<InFlightGuard, Problem> {
    InFlightGuard::enter(state).ok_or_else(|| {
        state.metrics.shed(ShedReason::InFlight);
        Problem::new(
            Code::Overloaded,
            "The router has reached its limit of requests in flight. Nothing was done; try again in a second.",
        )
        .header(RETRY_AFTER, HeaderValue::from_static("1"))
    })
}
