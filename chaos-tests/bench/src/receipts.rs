//! What the cluster acknowledged to a client, for the audit.

use rotunda_booking::ids::BookingId;

use super::api_client::Response;
use super::samples::{RequestKind, RequestResult};

/// An acknowledged command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Acknowledged {
    /// Shard whose log contains the command.
    pub shard: u64,
    /// Index of the log entry that contains the command.
    pub index: u64,
    /// The booking.
    pub booking: BookingId,
    /// Kind of command.
    pub kind: RequestKind,
    /// For a hold: position of its slot among the run's targets. 0 for other commands.
    pub target: u32,
    /// For a hold: number of places. 0 for other commands.
    pub places: u32,
}

/// The acknowledged commands of one client or pipeline.
#[derive(Clone, Debug, Default)]
pub struct Receipts {
    /// Acknowledged commands.
    pub acknowledged: Vec<Acknowledged>,
    /// Targets and places of failed holds, which may have taken effect all the same.
    pub unknown: Vec<(u32, u32)>,
    /// Bookings whose release failed, but may have taken effect.
    pub unknown_releases: Vec<BookingId>,
}

impl Receipts {
    /// Records a response, if the audit needs it.
    pub(super) fn record(
        &mut self,
        kind: RequestKind,
        response: &Response,
        booking: Option<BookingId>,
        target: usize,
        places: u32,
    ) {
        let target = u32::try_from(target).unwrap_or(u32::MAX);
        match (response.result, booking, response.commit) {
            (RequestResult::Done, Some(booking), Some((shard, index))) => self.acknowledged.push(Acknowledged {
                shard,
                index,
                booking,
                kind,
                target,
                places,
            }),
            (RequestResult::Failed(_), ..) if kind == RequestKind::Hold => self.unknown.push((target, places)),
            (RequestResult::Failed(_), Some(booking), _) if kind == RequestKind::Release => {
                self.unknown_releases.push(booking);
            }
            _ => {}
        }
    }
}
