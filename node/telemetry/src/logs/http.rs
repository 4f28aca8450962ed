//! The route `/log` on a server's admin port, which shows and changes the log filter. Only operators can reach that
//! port.

use axum::Json;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, get};
use serde::Deserialize;

use super::{Levels, LogError, restore_configured, set, show};

/// Body of `PUT /log`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct SetLevels {
    /// A filter, as in the setting `log`.
    filter: String,
}

/// `GET` returns the filters, `PUT` applies another one, `DELETE` restores the one from the settings.
pub fn route<S: Clone + Send + Sync + 'static>() -> MethodRouter<S> {
    get(async || respond(show()))
        .put(async |Json(wanted): Json<SetLevels>| respond(set(&wanted.filter)))
        .delete(async || respond(restore_configured()))
}

fn respond(levels: Result<Levels, LogError>) -> Response {
    match levels {
        Ok(levels) => Json(levels).into_response(),
        Err(error @ (LogError::Filter { .. } | LogError::TooLong { .. })) => {
            (StatusCode::BAD_REQUEST, format!("{error}\n")).into_response()
        }
        Err(error) => (StatusCode::SERVICE_UNAVAILABLE, format!("{error}\n")).into_response(),
    }
}
