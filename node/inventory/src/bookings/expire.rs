//! Expire: ends holds whose deadline has passed, and then decides whether the tours whose cutoff has passed take place
//! (see `tours`). Each command ends a limited number of bookings. This is the only way in which the passing of time
//! frees places; queries never do.
//!
//! Reminders (see `deadlines`) say which bookings may have to end, and when. They are processed in order of
//! deadline, and the bookings of one deadline in order of sequence number, so every replica ends the same holds.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::{BookingStatus, Outcome};
use rotunda_booking::time::Timestamp;

use super::deadlines::DeadlineRow;
use super::rows::{Record, RecordId};
use crate::keys::{self, Key};
use crate::machine::{CommandError, PlaceMove, Transaction};
use crate::mutant::mutant;
use crate::outbox::{self, Event};
use crate::rows::{RowsError, try_scan};
use crate::tours;
use crate::values::{damaged, decode_row};

/// Maximum number of holds that one command ends, even if its own limit is higher: an entry must not delay the
/// following ones for long.
const MAX_EXPIRED: u32 = 4096;

/// After examining reminders of this many bookings, a command finishes the current deadline and stops. Most of the
/// bookings may have been confirmed, and examining them takes time too.
const MAX_REMINDED: usize = 16_384;

/// The reminders of one deadline.
#[derive(Default)]
struct Reminders {
    /// Sequence numbers of the bookings that may have to end.
    seqs: BTreeSet<u64>,
    /// The part of `seqs` that this entry added and that is not stored yet.
    fresh: Vec<u64>,
    /// Stored rows: the first sequence number of each, and its value.
    rows: Vec<(u64, Vec<u8>)>,
}

pub(crate) fn expire(transaction: &mut Transaction<'_>, venue: VenueNo, limit: u32) -> Result<Outcome, CommandError> {
    let limit = limit.min(MAX_EXPIRED);
    let (reminders, complete) = reminders(transaction, venue)?;
    let mut count = 0;
    let mut through = None;
    let mut more = !complete;
    let mut reminders = reminders.into_iter();
    for (deadline, reminders) in reminders.by_ref() {
        let mut due = held_until(transaction, venue, deadline, &reminders.seqs)?.into_iter();
        let end_now = due.by_ref().take((limit - count) as usize).collect::<Vec<_>>();
        let left: Vec<u64> = due.collect();
        count += end_now.len() as u32;
        for seq in &end_now {
            expire_hold(transaction, RecordId { venue, seq: *seq })?;
        }
        for (first, value) in reminders.rows {
            transaction.remove_appended(Key::deadline(venue, deadline, first), &value);
            transaction.deadlines_mut().remove(venue, deadline, first);
        }
        through = Some(deadline);
        if !left.is_empty() {
            for seq in left {
                transaction.deadlines_mut().add(venue, deadline, seq);
            }
            more = true;
            break;
        }
    }
    for (deadline, reminders) in reminders {
        for seq in reminders.fresh {
            transaction.deadlines_mut().add(venue, deadline, seq);
        }
    }
    if let Some(through) = through {
        transaction.counters_mut(venue).expired_through = if more { through } else { transaction.now };
    }
    let (cancelled, more_tours) = tours::decide_due(transaction, venue, limit - count)?;
    Ok(Outcome::Expired {
        count: count + cancelled,
        more: more || more_tours,
    })
}

/// Returns the due reminders by deadline, and whether these are all.
fn reminders(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
) -> Result<(BTreeMap<Timestamp, Reminders>, bool), RowsError> {
    let now = transaction.now;
    let fresh = transaction.deadlines_mut().take_due(venue, now);
    let from = Key::deadline(venue, transaction.counters(venue).expired_through, 0);
    let to = Key::deadline(venue, Timestamp(now.0.saturating_add(1)), 0);
    let mut found: BTreeMap<Timestamp, Reminders> = BTreeMap::new();
    let mut reminded = 0;
    let mut complete = true;
    let (rows, deadlines) = (transaction.rows(), transaction.deadlines());
    try_scan(rows, &from, &to, |key, value| {
        let Some((deadline, first)) = keys::deadline_of(key) else {
            return Ok(ControlFlow::Continue(()));
        };
        if deadlines.is_removed(venue, deadline, first) {
            return Ok(ControlFlow::Continue(()));
        }
        if reminded >= MAX_REMINDED && !found.contains_key(&deadline) {
            complete = false;
            return Ok(ControlFlow::Break(()));
        }
        let row: DeadlineRow = decode_row(key, value)?;
        let reminders = found.entry(deadline).or_default();
        reminders.seqs.extend(row.seqs(first));
        reminders.rows.push((first, value.to_vec()));
        reminded += row.len();
        Ok(ControlFlow::Continue(()))
    })?;
    let last = found.keys().next_back().copied();
    for (deadline, seq) in fresh {
        if complete || last.is_some_and(|last| deadline <= last) {
            let reminders = found.entry(deadline).or_default();
            reminders.seqs.insert(seq);
            reminders.fresh.push(seq);
        } else {
            transaction.deadlines_mut().add(venue, deadline, seq);
        }
    }
    Ok((found, complete))
}

/// Returns which of the bookings `seqs` are still held and end at `deadline`, in order. A booking that an order has
/// pinned (protected from expiry while the buyer pays) does not end.
fn held_until(
    transaction: &Transaction<'_>,
    venue: VenueNo,
    deadline: Timestamp,
    seqs: &BTreeSet<u64>,
) -> Result<Vec<u64>, RowsError> {
    let is_due = |record: &Record| match record {
        Record::Booking(booking) => {
            booking.status == BookingStatus::Held && booking.deadline == deadline && !booking.is_pinned()
        }
        Record::StoredReply(_) => false,
    };
    let mut due = Vec::new();
    // The range of records that are not cached and must be read.
    let (mut stored_from, mut stored_to) = (u64::MAX, 0);
    for seq in seqs {
        match transaction.cached_record(RecordId { venue, seq: *seq }) {
            Some(record) if is_due(record) => due.push(*seq),
            Some(_) => {}
            None => (stored_from, stored_to) = (stored_from.min(*seq), seq.saturating_add(1)),
        }
    }
    let record = |seq| Key::record(RecordId { venue, seq });
    // Cached records may be newer than the stored ones.
    let is_cached = |seq| transaction.cached_record(RecordId { venue, seq }).is_some();
    try_scan(
        transaction.rows(),
        &record(stored_from),
        &record(stored_to),
        |key, value| {
            if let Some(seq) = keys::last_number(key).filter(|seq| seqs.contains(seq) && !is_cached(*seq)) {
                due.extend(is_due(&decode_row(key, value)?).then_some(seq));
            }
            Ok(ControlFlow::Continue(()))
        },
    )?;
    due.sort_unstable();
    Ok(due)
}

/// Lets one hold expire.
pub(super) fn expire_hold(transaction: &mut Transaction<'_>, id: RecordId) -> Result<(), CommandError> {
    let booking = match transaction.record(id)? {
        Some(Record::Booking(booking)) => booking,
        _ => return Err(damaged(&Key::record(id), "the record of a hold is missing".to_owned()).into()),
    };
    let mut booking = booking.clone();
    // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
    if !mutant!(ExpiryKeepsPlaces) {
        transaction.move_booking_places(id.venue, &booking, PlaceMove::Release)?;
    }
    booking.status = BookingStatus::Expired;
    booking.ended_at = Some(transaction.now);
    transaction.set_booking(id, booking)?;
    outbox::emit_booking_event(transaction, id, Event::Expired);
    Ok(())
}
