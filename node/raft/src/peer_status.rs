//! Whether another node answers. The node's `cluster_events` logs its changes.

use std::error::Error;
use std::io::{self, ErrorKind};
use std::iter::successors;

use tokio::time::Instant;

/// See the module.
#[derive(Clone, Debug)]
pub enum PeerStatus {
    /// It has not answered since this process started.
    NeverReached(Outage),
    /// It answers.
    Reachable,
    /// It answered before, but does not answer now.
    Unreachable(Outage),
}

/// Since when and why a node does not answer.
#[derive(Clone, Debug)]
pub struct Outage {
    /// When it began.
    pub since: Instant,
    /// The error of the last attempt, shortened.
    pub reason: String,
}

/// The status of a node that was not called yet.
impl Default for PeerStatus {
    fn default() -> Self {
        Self::NeverReached(Outage {
            since: Instant::now(),
            reason: "not called yet".to_owned(),
        })
    }
}

impl PeerStatus {
    /// Records that an attempt failed or the connection broke.
    pub(super) fn mark_unreachable(&mut self, reason: String) {
        match self {
            Self::NeverReached(outage) | Self::Unreachable(outage) => outage.reason = reason,
            Self::Reachable => {
                *self = Self::Unreachable(Outage {
                    since: Instant::now(),
                    reason,
                });
            }
        }
    }

    /// The outage, if the node does not answer.
    #[must_use]
    pub fn outage(&self) -> Option<&Outage> {
        match self {
            Self::NeverReached(outage) | Self::Unreachable(outage) => Some(outage),
            Self::Reachable => None,
        }
    }
}

/// Describes a failed call for an operator: the system's reason, or the message of the other side.
pub(super) fn short_reason(error: &(dyn Error + 'static)) -> String {
    let causes = || successors(Some(error), |&error| error.source());
    let kind = causes().find_map(|cause| match cause.downcast_ref::<io::Error>()?.kind() {
        ErrorKind::ConnectionRefused => Some("connection refused"),
        ErrorKind::ConnectionReset | ErrorKind::BrokenPipe | ErrorKind::UnexpectedEof => Some("the connection broke"),
        ErrorKind::TimedOut => Some("no answer in time"),
        ErrorKind::HostUnreachable | ErrorKind::NetworkUnreachable => Some("no route to it"),
        _ => None,
    });
    if let Some(kind) = kind {
        return kind.to_owned();
    }
    let refusal = causes().find_map(|cause| cause.downcast_ref::<tonic::Status>());
    if let Some(status) = refusal.filter(|status| status.source().is_none() && !status.message().is_empty()) {
        return status.message().to_owned();
    }
    causes().last().map(ToString::to_string).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use rotunda_grpc::dial::LineError;

    use super::*;

    #[test]
    fn a_failed_call_is_described_by_its_root_cause() {
        let refused = LineError::because(io::Error::from(ErrorKind::ConnectionRefused));
        assert_eq!(short_reason(&refused), "connection refused");
        let other = LineError::because(io::Error::other("the other side is node 2"));
        assert_eq!(short_reason(&other), "the other side is node 2");
        let status = tonic::Status::failed_precondition("this is a node of cluster \"saved\"");
        assert_eq!(short_reason(&status), "this is a node of cluster \"saved\"");
    }
}
