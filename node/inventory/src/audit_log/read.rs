//! Reads the audit log page by page.

use rotunda_booking::audit_log::MAX_AUDIT_LINES;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::Answer;

use crate::catalogue::VenueRow;
use crate::keys::Key;
use crate::machine::Counters;
use crate::rows::{ReadRows, RowsError};
use crate::values::{damaged, decode_row, read_clock, read_row};

pub(crate) fn lines(rows: &dyn ReadRows, venue: VenueNo, after: u64, limit: u32) -> Result<Option<Answer>, RowsError> {
    if read_row::<VenueRow>(rows, venue)?.is_none() {
        return Ok(None);
    }
    let last = read_row::<Counters>(rows, venue)?.unwrap_or_default().next_audit - 1;
    let first = after.saturating_add(1);
    let end = first.saturating_add(u64::from(limit.min(MAX_AUDIT_LINES)));
    let mut lines = Vec::new();
    for number in first..end.min(last.saturating_add(1)) {
        let key = Key::audit(venue, number);
        let line = rows
            .get(&key)?
            .ok_or_else(|| damaged(&key, "a line of the audit log is missing".to_owned()))?;
        lines.push(decode_row(&key, &line)?);
    }
    Ok(Some(Answer::Audit {
        lines,
        last,
        time: read_clock(rows)?.unwrap_or_default(),
    }))
}
