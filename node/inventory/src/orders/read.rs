//! Queries about orders, and about what is due for them.

use std::ops::ControlFlow;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{DueTask, OrderId, OrderRecord, OrderStatus};
use rotunda_booking::query::{Answer, MAX_CONTACTS, MAX_TASKS};
use rotunda_booking::reference;
use rotunda_booking::time::Timestamp;

use super::rows::{ContactRevision, ContactRow};
use super::views;
use crate::bookings::{Record, RecordId};
use crate::catalogue::VenueRow;
use crate::keys::{self, Key, Table};
use crate::machine::Counters;
use crate::rows::{ReadRows, RowsError};
use crate::values::{decode_row, read_clock, read_row, venues_in};

pub(crate) fn order(rows: &dyn ReadRows, order: OrderId) -> Result<Option<Answer>, RowsError> {
    match find(rows, order)? {
        Some((id, record)) => view(rows, id, &record),
        None => Ok(None),
    }
}

pub(crate) fn order_by_number(rows: &dyn ReadRows, venue: VenueNo, seq: u64) -> Result<Option<Answer>, RowsError> {
    let id = RecordId { venue, seq };
    match read_row::<OrderRecord>(rows, id)? {
        Some(record) => view(rows, id, &record),
        None => Ok(None),
    }
}

fn view(rows: &dyn ReadRows, id: RecordId, record: &OrderRecord) -> Result<Option<Answer>, RowsError> {
    let (Some(venue), Some(Record::Booking(booking))) =
        (read_row::<VenueRow>(rows, id.venue)?, read_row::<Record>(rows, id)?)
    else {
        return Ok(None);
    };
    let now = read_clock(rows)?.unwrap_or_default();
    let view = views::order(&venue, id, &booking, now, record);
    Ok(Some(Answer::Order(Box::new(view))))
}

pub(crate) fn contact(rows: &dyn ReadRows, order: OrderId) -> Result<Option<Answer>, RowsError> {
    let Some((id, _)) = find(rows, order)? else {
        return Ok(None);
    };
    let contact = read_row::<ContactRow>(rows, id)?;
    Ok(Some(Answer::Contact(contact.map(|row| row.0))))
}

pub(crate) fn contact_revision(rows: &dyn ReadRows, order: OrderId) -> Result<Option<Answer>, RowsError> {
    let Some((id, _)) = find(rows, order)? else {
        return Ok(None);
    };
    Ok(Some(Answer::ContactRevision {
        contact: read_row::<ContactRow>(rows, id)?.map(|row| row.0),
        revision: read_row::<ContactRevision>(rows, id)?.unwrap_or_default().0,
    }))
}

pub(crate) fn contacts(rows: &dyn ReadRows, venue: VenueNo, after: u64) -> Result<Answer, RowsError> {
    let seq = after.saturating_add(1);
    let (_, end) = Key::of_venue(Table::Contact, venue);
    let mut found = Vec::new();
    rows.scan(&Key::contact(RecordId { venue, seq }), &end, &mut |key, value| {
        let seq = keys::last_number(key).unwrap_or_default();
        found.push(decode_row::<ContactRow>(key, value).map(|row| (seq, row.0)));
        match found.len() {
            MAX_CONTACTS => ControlFlow::Break(()),
            _ => ControlFlow::Continue(()),
        }
    })?;
    found.into_iter().collect::<Result<_, _>>().map(Answer::Contacts)
}

pub(crate) fn contacts_by_reference(rows: &dyn ReadRows, venue: VenueNo, seq: u32) -> Result<Answer, RowsError> {
    let next = read_row::<Counters>(rows, venue)?.unwrap_or_default().next_seq;
    let mut found = Vec::new();
    for seq in reference::candidates(seq, next) {
        let id = RecordId { venue, seq };
        // Both rows are read in any case, so that the time says little about which of them exist.
        let (record, contact) = (read_row::<OrderRecord>(rows, id)?, read_row::<ContactRow>(rows, id)?);
        if let (Some(OrderRecord { secret, state, .. }), Some(ContactRow(contact))) = (record, contact)
            && matches!(state.status, OrderStatus::Committed | OrderStatus::Done)
        {
            found.push((OrderId { venue, seq, secret }, contact));
        }
    }
    Ok(Answer::ContactsByReference(found))
}

/// A wrong secret counts as an unknown order.
fn find(rows: &dyn ReadRows, order: OrderId) -> Result<Option<(RecordId, OrderRecord)>, RowsError> {
    let id = RecordId {
        venue: order.venue,
        seq: order.seq,
    };
    let found = read_row::<OrderRecord>(rows, id)?;
    Ok(found
        .filter(|record| record.secret == order.secret)
        .map(|record| (id, record)))
}

/// The tasks that are due at `until`. Due times are in log time. After a jump of a node's clock, log time can be hours
/// ahead of the clock of the router that sends the query, so the later of both counts.
pub(crate) fn tasks(rows: &dyn ReadRows, until: Timestamp, limit: u32) -> Result<Answer, RowsError> {
    let until = until.max(read_clock(rows)?.unwrap_or_default());
    let limit = limit.min(MAX_TASKS) as usize;
    let mut tasks = Vec::new();
    // Every venue with bookings has counters, in one row.
    for venue in venues_in(rows, Table::Counters)? {
        let (from, _) = Key::of_venue(Table::Task, venue);
        let to = Key::tasks_until(venue, until);
        let end = tasks.len() + limit;
        rows.scan(&from, &to, &mut |key, _| {
            if tasks.len() == end {
                return ControlFlow::Break(());
            }
            tasks.extend(keys::task_of(key).map(|(due, task)| DueTask { venue, task, due }));
            ControlFlow::Continue(())
        })?;
    }
    Ok(Answer::Tasks(tasks))
}
