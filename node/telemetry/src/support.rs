//! What `rotunda debug bundle` reads from a server's admin port besides metrics: the program and its version, its
//! settings without secrets, and its last log lines. Only operators can reach that port.

use std::sync::OnceLock;

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use serde::Serialize;
use serde_json::{Value, json};

use crate::logs::recent;

static PROCESS_INFO: OnceLock<Value> = OnceLock::new();

/// Settings whose names contain one of these words are redacted, except quotas such as `rate_limit_token`.
const SECRET_WORDS: [&str; 4] = ["token", "secret", "password", "credential"];

/// Replaces a secret.
const REDACTED: &str = "(left out)";

/// Sets the information about this process. Call this once, at the start.
pub fn set_process_info(program: &str, version: &str, settings: &impl Serialize) {
    let mut settings = serde_json::to_value(settings).unwrap_or_default();
    redact_secrets(&mut settings);
    let process_info = json!({ "program": program, "version": version, "settings": settings });
    // The first call wins; a process starts only once.
    let _ = PROCESS_INFO.set(process_info);
}

/// The routes `/support` and `/log/recent`.
pub fn routes<S: Clone + Send + Sync + 'static>() -> Router<S> {
    Router::new()
        .route("/support", get(process_info))
        .route("/log/recent", get(async || recent()))
}

async fn process_info() -> Response {
    match PROCESS_INFO.get() {
        Some(process_info) => Json(process_info).into_response(),
        None => (
            StatusCode::SERVICE_UNAVAILABLE,
            "this process is still starting; try again\n",
        )
            .into_response(),
    }
}

fn is_secret(name: &str) -> bool {
    let name = name.to_lowercase();
    !name.starts_with("rate_limit") && SECRET_WORDS.iter().any(|secret| name.contains(secret))
}

fn redact_secrets(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            for (name, value) in fields {
                let is_set =
                    !matches!(value, Value::Null | Value::Bool(_)) && *value != json!([]) && *value != json!("");
                if is_set && is_secret(name) {
                    *value = REDACTED.into();
                } else {
                    redact_secrets(value);
                }
            }
        }
        Value::Array(values) => values.iter_mut().for_each(redact_secrets),
        Value::String(text) => {
            // Redact credentials in URLs: `http://name:password@host`.
            if let Some((scheme, rest)) = text.split_once("://")
                && let Some((_, host)) = rest.rsplit_once('@')
            {
                *text = format!("{scheme}://{REDACTED}@{host}");
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_redacted_at_any_depth() {
        let mut settings = json!({
            "admin_token": ["abc"],
            "token": [{ "name": "shop", "token": "abc" }],
            "nested": { "client_secret": "abc", "port": 7 },
            "traces_endpoint": "http://me:abc@collector:4317",
            "admin_token_file": null,
            "node": ["https://10.0.0.1:7001"],
            "rate_limit_token": "off",
        });
        redact_secrets(&mut settings);
        assert_eq!(
            settings,
            json!({
                "admin_token": REDACTED,
                "token": REDACTED,
                "nested": { "client_secret": REDACTED, "port": 7 },
                "traces_endpoint": "http://(left out)@collector:4317",
                "admin_token_file": null,
                "node": ["https://10.0.0.1:7001"],
                "rate_limit_token": "off",
            })
        );
    }
}
