//! The index of what is due for orders and legs. Workers read it and claim a task before they do anything.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::TaskId;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::time::Timestamp;

use super::home;
use super::rows::{TaskRow, TaskRowId};
use crate::bookings::RecordId;
use crate::machine::{CommandError, Transaction};
use crate::rows::RowsError;

/// Moves a task in the index.
pub(super) fn reschedule(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    task: TaskId,
    before: Option<Timestamp>,
    after: Option<Timestamp>,
) -> Result<(), RowsError> {
    if before == after {
        return Ok(());
    }
    let id = |due| TaskRowId { venue, due, task };
    if let Some(due) = before {
        *transaction.row_mut::<TaskRow>(id(due))? = None;
    }
    if let Some(due) = after {
        *transaction.row_mut::<TaskRow>(id(due))? = Some(TaskRow { reserved: 0 });
    }
    Ok(())
}

/// Gives a due task to the first worker that claims it, by postponing the time when the task is due.
pub(super) fn claim(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    task: TaskId,
    due: Timestamp,
) -> Result<Outcome, CommandError> {
    match task {
        TaskId::Order(seq) => home::claim(transaction, RecordId { venue, seq }, due),
        TaskId::Leg(seq) => super::legs::claim(transaction, RecordId { venue, seq }, due),
    }
}
