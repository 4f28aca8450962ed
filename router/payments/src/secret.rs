//! A secret text that no log, error or `Debug` output can contain.

use std::fmt;
use std::sync::Arc;

/// A key of a provider's API, the secret of its webhooks, the client secret with which a buyer's browser pays, or a
/// buyer's e-mail address.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(Arc<str>);

impl Secret {
    /// Wraps a secret.
    #[must_use]
    pub fn new(text: &str) -> Self {
        Self(text.into())
    }

    /// The secret itself: for requests to the provider, for its webhooks, and for the page where the buyer pays.
    #[must_use]
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret(..)")
    }
}
