//! Reminders before visits. A reminder is an event, so the log decides that there is exactly one, whichever relay
//! requests it. Only bookings of orders get reminders, because other bookings have no contact.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::BookingStatus;
use rotunda_booking::relay::{MAX_REMINDERS, RelayOutcome};
use rotunda_booking::time::{HOUR, Timestamp};

use super::rows::{VisitId, VisitRow};
use crate::bookings::{Booking, Record, RecordId};
use crate::machine::{CommandError, Transaction};
use crate::outbox::{self, Event};
use crate::rows::RowsError;

/// Slots of a booking that begin within this time of the first one are one visit, with one reminder.
const VISIT_MILLIS: i64 = 12 * HOUR;

/// Adds the first visit of a booking to the index, after the booking got its tickets or other places.
pub(crate) fn schedule(transaction: &mut Transaction<'_>, id: RecordId, booking: &Booking) -> Result<(), RowsError> {
    // A booking has one row at a time. The row of its former places would add its later visits a second time.
    let RecordId { venue, seq } = id;
    for line in booking.past.last().into_iter().flat_map(|issue| &issue.lines) {
        let start = line.start;
        *transaction.row_mut::<VisitRow>(VisitId { venue, start, seq })? = None;
    }
    match visits(booking).first() {
        Some((start, _)) => insert(transaction, id, *start),
        None => Ok(()),
    }
}

pub(super) fn remind(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    lead_minutes: u32,
) -> Result<RelayOutcome, CommandError> {
    let (now, lead) = (transaction.now, i64::from(lead_minutes));
    let due = transaction.visits_until(venue, now.plus_minutes(lead), MAX_REMINDERS)?;
    let (mut count, mut more) = (0, due.len() == MAX_REMINDERS);
    for visit in due {
        *transaction.row_mut::<VisitRow>(visit)? = None;
        let id = RecordId { venue, seq: visit.seq };
        let Some(Record::Booking(booking)) = transaction.record(id)? else {
            continue;
        };
        let Some(link) = booking
            .order
            .as_deref()
            .filter(|_| booking.status == BookingStatus::Confirmed)
        else {
            continue;
        };
        let (order, leg, visits) = (link.order, link.leg, visits(booking));
        let sold_at = booking.past.last().map(|issue| issue.until).or(booking.confirmed_at);
        let was_sold_in_time = sold_at.is_some_and(|at| at.plus_minutes(lead) < visit.start);
        if let Some((_, product)) = visits.iter().find(|(start, _)| *start == visit.start)
            && was_sold_in_time
            && now < visit.start
        {
            let event = Event::Reminder(visit.seq, order.venue, order.seq, leg, *product, visit.start);
            outbox::emit(transaction, venue, event);
            count += 1;
        }
        if let Some((next, _)) = visits.iter().find(|(start, _)| *start > visit.start) {
            insert(transaction, id, *next)?;
            more |= *next <= now.plus_minutes(lead);
        }
    }
    Ok(RelayOutcome::Reminded { count, more })
}

/// Start and product of the first slot of each visit, in order.
fn visits(booking: &Booking) -> Vec<(Timestamp, u16)> {
    let mut slots: Vec<_> = booking
        .remaining_lines()
        .map(|(_, line)| (line.start, line.product))
        .collect();
    slots.sort_unstable();
    slots.dedup_by(|later, first| later.0.0.saturating_sub(first.0.0) < VISIT_MILLIS);
    slots
}

fn insert(transaction: &mut Transaction<'_>, id: RecordId, start: Timestamp) -> Result<(), RowsError> {
    let RecordId { venue, seq } = id;
    *transaction.row_mut::<VisitRow>(VisitId { venue, start, seq })? = Some(VisitRow { reserved: 0 });
    Ok(())
}
