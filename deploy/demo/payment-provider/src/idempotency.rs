//! Answers that are stored under idempotency keys: <https://docs.stripe.com/api/idempotent_requests>.
//!
//! The first response under a key is stored and replayed, errors included. Errors from before the endpoint runs (rate
//! limits, authentication, invalid parameters, a key in use) are not stored.

use serde::{Deserialize, Serialize};

use crate::error::ApiError;
use crate::store::Store;
use crate::{Answer, Millis};

/// Maximum length of a key, in characters.
const LONGEST: usize = 255;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct StoredAnswer {
    pub(crate) key: String,
    pub(crate) path: String,
    /// A digest of the parameters.
    pub(crate) parameters: String,
    pub(crate) request_id: String,
    pub(crate) status: u16,
    pub(crate) body: String,
    /// Expiry of the key.
    pub(crate) expires_at: Millis,
}

pub(crate) fn digest(parameters: &str) -> String {
    use sha2::Digest as _;
    hex::encode(sha2::Sha256::digest(parameters.as_bytes()))
}

/// Returns the stored response, if any. Fails if the key is invalid or was used for another request, or if it is new
/// and the store is full.
pub(crate) fn find(store: &Store, key: &str, path: &str, parameters: &str) -> Result<Option<Answer>, ApiError> {
    if key.is_empty() || key.len() > LONGEST {
        let message = format!("Idempotency keys have 1 to {LONGEST} ASCII characters.");
        return Err(ApiError::key_reused(message));
    }
    let Some(stored) = store.answers.get(key) else {
        store.check_room_for_answer()?;
        return Ok(None);
    };
    let other = format!("Try using a key other than '{key}' if you meant to execute a different request.");
    if stored.path != path {
        let paths = format!("('{path}' vs '{}')", stored.path);
        return Err(ApiError::key_reused(format!(
            "Keys for idempotent requests can only be used for the same endpoint they were first used for \
             {paths}. {other}"
        )));
    }
    if stored.parameters != parameters {
        return Err(ApiError::key_reused(format!(
            "Keys for idempotent requests can only be used with the same parameters they were first used with. {other}"
        )));
    }
    let answer = Answer::text(stored.status, "application/json", stored.body.clone());
    Ok(Some(
        answer
            .with("Idempotent-Replayed", "true")
            .with("Original-Request", stored.request_id.clone()),
    ))
}
