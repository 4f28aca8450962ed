//! Limits the number of open event streams, in total and for each caller, because each occupies a connection and a
//! timer for as long as its reader likes.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;

use metrics::{counter, gauge};
use parking_lot::Mutex;

use crate::auth::{Caller, Credential};
use crate::limits::rate_limit::network_of;

/// Why this router closed or refused a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The router has reached its maximum number of streams.
    Full,
    /// The caller has reached its maximum number of streams.
    CallersShare,
    /// The reader did not read for too long.
    SlowReader,
    /// The router is draining, or has stopped watching the venue to make room for others.
    Draining,
}

impl Reason {
    /// The reason's name in events and in labels of metrics.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Full => "full",
            Self::CallersShare => "callers_share",
            Self::SlowReader => "slow_reader",
            Self::Draining => "draining",
        }
    }
}

/// Counts a closed or refused stream in the metrics.
pub fn count(reason: Reason) {
    counter!(rotunda_metrics::router::EVENT_STREAMS_DROPPED.name, "reason" => reason.as_str()).increment(1);
}

/// The caller that a stream counts towards.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum StreamOwner {
    Token(Arc<str>),
    /// An IPv4 address, or a whole /64 of IPv6.
    Network(IpAddr),
}

impl StreamOwner {
    fn of(caller: &Caller) -> Self {
        match &caller.credential {
            Credential::Token { holder, .. } => Self::Token(holder.name.clone()),
            Credential::None | Credential::Unknown | Credential::NoSession(_) => {
                Self::Network(network_of(caller.address))
            }
        }
    }
}

#[derive(Debug, Default)]
struct StreamCounts {
    total: usize,
    /// Callers with at least one stream, so there are no more entries than streams.
    by_caller: HashMap<StreamOwner, usize>,
}

/// The open streams and their limits.
#[derive(Clone, Debug)]
pub struct OpenStreams {
    open: Arc<Mutex<StreamCounts>>,
    limit: usize,
    per_caller: usize,
}

impl OpenStreams {
    pub(super) fn new(limit: usize, per_caller: usize) -> Self {
        Self {
            open: Arc::default(),
            limit,
            per_caller,
        }
    }

    /// Number of open streams.
    #[must_use]
    pub fn now(&self) -> usize {
        self.open.lock().total
    }

    /// Maximum number of streams for each caller.
    pub fn per_caller(&self) -> usize {
        self.per_caller
    }

    /// Counts one more stream until the permit is dropped.
    pub fn enter(&self, caller: &Caller) -> Result<StreamPermit, Reason> {
        let owner = StreamOwner::of(caller);
        let mut open = self.open.lock();
        let refused = if open.total >= self.limit {
            Some(Reason::Full)
        } else if open
            .by_caller
            .get(&owner)
            .is_some_and(|count| *count >= self.per_caller)
        {
            Some(Reason::CallersShare)
        } else {
            None
        };
        if let Some(reason) = refused {
            count(reason);
            return Err(reason);
        }
        open.total += 1;
        *open.by_caller.entry(owner.clone()).or_default() += 1;
        gauge!(rotunda_metrics::router::EVENT_STREAMS.name).set(open.total as f64);
        Ok(StreamPermit {
            open: self.open.clone(),
            owner,
        })
    }
}

/// Counts an open stream until it is dropped.
#[derive(Debug)]
pub struct StreamPermit {
    open: Arc<Mutex<StreamCounts>>,
    owner: StreamOwner,
}

impl Drop for StreamPermit {
    fn drop(&mut self) {
        let mut open = self.open.lock();
        open.total -= 1;
        if let Some(count) = open.by_caller.get_mut(&self.owner) {
            *count -= 1;
            if *count == 0 {
                open.by_caller.remove(&self.owner);
            }
        }
        gauge!(rotunda_metrics::router::EVENT_STREAMS.name).set(open.total as f64);
    }
}
