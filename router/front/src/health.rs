//! The health checks. They are on the admin port, and also on the public port, for load balancers that cannot reach the
//! admin port.
//!
//! `/livez` succeeds whenever the process can answer at all. It does not depend on the cluster, because otherwise one
//! lost quorum would restart every router. `/readyz` succeeds if the router has a shard map, which says where each
//! venue is stored, and is not draining.

use std::fmt::Write as _;
use std::sync::Arc;

use axum::Router;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use http::{StatusCode, Uri};

use crate::state::RouterState;

/// `/livez` and `/readyz`.
pub fn routes() -> Router<Arc<RouterState>> {
    Router::new().route("/livez", get(livez)).route("/readyz", get(readyz))
}

async fn livez() -> &'static str {
    "ok\n"
}

async fn readyz(State(state): State<Arc<RouterState>>, uri: Uri) -> Response {
    let checks = [
        (
            !state.is_draining(),
            "serving",
            "accepting requests",
            "draining, this router is about to stop",
        ),
        (
            state.backend.map().version() > 0,
            "shard_map",
            "received",
            "none received yet; check that a node is reachable",
        ),
    ];
    let ready = checks.iter().all(|check| check.0);
    let status = if ready {
        StatusCode::OK
    } else {
        StatusCode::SERVICE_UNAVAILABLE
    };
    let mut text = String::new();
    let verbose = uri
        .query()
        .is_some_and(|query| query.split('&').any(|part| part.split('=').next() == Some("verbose")));
    for (ok, name, good, bad) in checks {
        if verbose || !ok {
            let _ = writeln!(
                text,
                "[{}] {name}: {}",
                if ok { '+' } else { '-' },
                if ok { good } else { bad }
            );
        }
    }
    text.push_str(if ready { "ok\n" } else { "not ready\n" });
    (status, text).into_response()
}
