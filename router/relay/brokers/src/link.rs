//! The connection that all venues of a publisher share. It is made on first use, and again after it has failed.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

/// Deadline for connecting and signing in.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a failed attempt also answers later calls, so that a thousand venues do not make a thousand attempts.
const REMEMBER_FAILURE: Duration = Duration::from_millis(250);

/// A connection to a broker.
pub(crate) trait Connection {
    /// False if the next call needs a new connection.
    fn is_usable(&self) -> bool;
}

enum State<C> {
    Unused,
    Connected(Arc<C>),
    Failed { at: Instant, error: String },
}

pub(crate) struct Link<C>(Mutex<State<C>>);

impl<C: Connection> Link<C> {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(State::Unused))
    }

    /// The connection. Runs `connect` if there is no usable one; concurrent calls wait for its result. If the caller is
    /// cancelled, the next one connects.
    pub(crate) async fn get(&self, connect: BoxFuture<'_, Result<C, String>>) -> Result<Arc<C>, String> {
        let mut state = self.0.lock().await;
        match &*state {
            State::Connected(connection) if connection.is_usable() => return Ok(Arc::clone(connection)),
            State::Failed { at, error } if at.elapsed() < REMEMBER_FAILURE => return Err(error.clone()),
            _ => *state = State::Unused,
        }
        let result = timeout(CONNECT_TIMEOUT, connect).await.unwrap_or_else(|_| {
            Err(format!(
                "cannot connect: no answer within {CONNECT_TIMEOUT:?}; check host, port and scheme of `url`"
            ))
        });
        let result = result.map(Arc::new);
        *state = match &result {
            Ok(connection) => State::Connected(Arc::clone(connection)),
            Err(error) => State::Failed {
                at: Instant::now(),
                error: error.clone(),
            },
        };
        result
    }
}
