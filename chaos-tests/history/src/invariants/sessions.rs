//! Invariant I10: a client reads its own writes, and never sees an older state than before, unless the response is
//! marked as possibly stale.

use std::collections::BTreeMap;

use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::BookingStatus;
use rustc_hash::FxHashMap;

use super::Invariant;
use super::evidence::Evidence;
use super::verdict::{Finding, Verdict};
use crate::lines::Op;

pub(super) struct Sessions;

/// What the responses to one client have shown so far. An operation is a request with its outcome.
#[derive(Default)]
struct Seen<'a> {
    /// By shard: the highest log index, and the operation that showed it.
    indexes: FxHashMap<u64, (u64, &'a Op)>,
    /// By booking: the latest state, as its [`rank`], and the operation that showed it.
    bookings: FxHashMap<BookingId, (u8, &'a Op)>,
}

impl Invariant for Sessions {
    fn id(&self) -> &'static str {
        "I10"
    }

    fn promise(&self) -> &'static str {
        "clients read their own writes and never go back in time"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict::default();
        let mut clients: BTreeMap<&str, Vec<&Op>> = BTreeMap::new();
        for op in evidence.saved.operations.iter().filter(|op| op.index.is_some()) {
            clients.entry(&op.client).or_default().push(op);
        }
        for mut ops in clients.into_values() {
            ops.sort_by_key(|op| (op.invoked_ns, op.line));
            let mut answered = ops.clone();
            answered.sort_by_key(|op| (op.returned_ns, op.line));
            let mut answered = answered.into_iter().peekable();
            let mut seen = Seen::default();
            for op in ops {
                while let Some(earlier) = answered.next_if(|earlier| earlier.returned_ns < op.invoked_ns) {
                    seen.take(earlier);
                }
                if op.op.is_read() {
                    verdict.count("reads", 1);
                    seen.check(op, &mut verdict);
                }
            }
            verdict.count("sessions", 1);
        }
        verdict
    }
}

/// Position of a status in the life of a booking. A booking never returns to a lower one.
fn rank(status: BookingStatus) -> u8 {
    match status {
        BookingStatus::Held => 0,
        BookingStatus::Confirmed => 1,
        BookingStatus::Expired | BookingStatus::Released | BookingStatus::Cancelled | BookingStatus::Redeemed => 2,
    }
}

impl<'a> Seen<'a> {
    /// Records what a response showed.
    fn take(&mut self, op: &'a Op) {
        if let (Some(shard), Some(index)) = (op.shard, op.index) {
            let highest = self.indexes.entry(shard).or_insert((index, op));
            if index > highest.0 {
                *highest = (index, op);
            }
        }
        let response = op.response.as_ref();
        // The response to a retry shows the booking as it was after the first attempt, which may be older than what the
        // client has seen since.
        if let (Some(booking), Some(status), false) =
            (op.booking(), response.and_then(|response| response.status), op.replayed)
        {
            let furthest = self.bookings.entry(booking).or_insert((rank(status), op));
            if rank(status) > furthest.0 {
                *furthest = (rank(status), op);
            }
        }
    }

    fn check(&self, op: &Op, verdict: &mut Verdict) {
        let response = op.response.as_ref();
        let stale = response.is_some_and(|response| response.stale);
        if stale {
            verdict.count("reads marked as stale", 1);
            return;
        }
        let (Some(shard), Some(index)) = (op.shard, op.index) else {
            return;
        };
        if let Some((highest, earlier)) = self.indexes.get(&shard)
            && index < *highest
        {
            let what = if earlier.op.is_read() { "read" } else { "wrote" };
            let text = format!(
                "{} {what} {shard}:{highest} and then read the older {shard}:{index}, which is not marked as stale",
                op.client
            );
            let finding = Finding::new(text).line(earlier.line).line(op.line);
            verdict.add(match op.booking() {
                Some(booking) => finding.booking(booking),
                None => finding,
            });
        }
        let Some((booking, status)) = op.booking().zip(response.and_then(|response| response.status)) else {
            return;
        };
        if let Some((furthest, earlier)) = self.bookings.get(&booking)
            && rank(status) < *furthest
        {
            let text = format!(
                "{} saw booking {booking} as {status:?} again, after the response to its {}",
                op.client, earlier.op
            );
            verdict.add(Finding::new(text).line(earlier.line).line(op.line).booking(booking));
        }
    }
}
