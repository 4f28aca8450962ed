//! The admin port: health checks, metrics, the quotas in force, the log filter, data for `rotunda debug bundle`, and
//! the overview page ([`overview`]).

use std::sync::Arc;

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Extension, Json, Router};
use http::StatusCode;
use http::header::CONTENT_TYPE;
use rotunda_front::health;
use rotunda_front::limits::rate_limit::in_force::QuotasInForce;
use rotunda_front::metrics::MetricsPage;
use rotunda_front::state::RouterState;
use rotunda_office::cluster::overview;

/// All routes of the admin port.
pub fn admin(state: Arc<RouterState>, page: Option<MetricsPage>) -> Router {
    let overview = overview::start(state.clone(), page.clone());
    // These routes answer only under allowed host names. Otherwise a web page that an operator visits could use them by
    // DNS rebinding.
    let for_people = Router::new()
        .route("/limits", get(limits))
        .route("/log", rotunda_telemetry::logs::http::route())
        .merge(rotunda_telemetry::support::routes())
        .with_state(state.clone())
        .merge(rotunda_overview::routes(overview));
    health::routes()
        .route("/metrics", get(metrics))
        .layer(Extension(page))
        .with_state(state.clone())
        .merge(state.admin_hosts.clone().guard(for_people))
}

/// The quotas in force, as JSON.
async fn limits(State(state): State<Arc<RouterState>>) -> Json<QuotasInForce> {
    Json(state.limits.load().in_force().shown())
}

async fn metrics(Extension(page): Extension<Option<MetricsPage>>) -> Response {
    match page {
        Some(page) => ([(CONTENT_TYPE, "text/plain; version=0.0.4")], page.render()).into_response(),
        None => (
            StatusCode::SERVICE_UNAVAILABLE,
            "metrics are not enabled in this process\n",
        )
            .into_response(),
    }
}
