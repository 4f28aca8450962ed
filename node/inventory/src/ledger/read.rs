//! Reads lines of the journal, by number or by time.

use std::ops::RangeInclusive;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::{Answer, MAX_LEDGER_LINES};
use rotunda_booking::time::Timestamp;

use super::rows::JournalEntry;
use crate::catalogue::read_catalogue;
use crate::keys::Key;
use crate::machine::Counters;
use crate::rows::{ReadRows, RowsError};
use crate::values::{damaged, decode_row, read_clock, read_row};

pub(crate) fn ledger(rows: &dyn ReadRows, venue: VenueNo, after: u64, limit: u32) -> Result<Option<Answer>, RowsError> {
    let Some(catalogue) = read_catalogue(rows, venue)? else {
        return Ok(None);
    };
    let last = last_line(rows, venue)?;
    let limit = u64::from(limit.min(MAX_LEDGER_LINES));
    let first = after.saturating_add(1);
    let mut lines = Vec::new();
    for number in first..first.saturating_add(limit).min(last.saturating_add(1)) {
        lines.push(journal(rows, venue, number)?.line(&catalogue.row, number));
    }
    Ok(Some(Answer::Ledger {
        currency: catalogue.row.currency.clone(),
        currency_digits: catalogue.definition.currency_digits,
        lines,
        last,
        time: read_clock(rows)?.unwrap_or_default(),
    }))
}

pub(crate) fn last_line(rows: &dyn ReadRows, venue: VenueNo) -> Result<u64, RowsError> {
    let counters = read_row::<Counters>(rows, venue)?.unwrap_or_default();
    Ok(counters.next_journal - 1)
}

fn journal(rows: &dyn ReadRows, venue: VenueNo, number: u64) -> Result<JournalEntry, RowsError> {
    let key = Key::ledger(venue, number);
    let bytes = rows
        .get(&key)?
        .ok_or_else(|| damaged(&key, "a line of the journal is missing".to_owned()))?;
    decode_row(&key, &bytes)
}

/// Finds the first of these journal lines that was posted at or after `from`, by binary search: log time never goes
/// back, so lines are sorted by it. Returns the number after the range if there is none.
pub(crate) fn first_line_since(
    rows: &dyn ReadRows,
    venue: VenueNo,
    from: Timestamp,
    lines: RangeInclusive<u64>,
) -> Result<u64, RowsError> {
    let (mut low, mut high) = (*lines.start(), lines.end().saturating_add(1));
    // The first line is tried first, so that a period without lines costs one read.
    let mut tried = low;
    while low < high {
        if journal(rows, venue, tried)?.at < from {
            low = tried + 1;
        } else {
            high = tried;
        }
        tried = low.midpoint(high);
    }
    Ok(low)
}
