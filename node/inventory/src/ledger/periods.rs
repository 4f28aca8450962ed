//! Adds up the journal by period, from the [sums](super::sums) of blocks and the lines at the ends of each period.

use std::ops::ControlFlow;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::staff::MAX_PERIODS;
use rotunda_booking::time::Timestamp;

use super::read::{first_line_since, last_line};
use super::sums::{BlockId, FAN_OUT, LEVELS, LedgerSums, lines_in_block};
use crate::catalogue::VenueRow;
use crate::keys::Key;
use crate::rows::{MeteredRows, ReadRows, RowsError, try_scan};
use crate::values::{damaged, decode_row, read_row};

/// One page of the sums of some periods. Lines never change, so a caller can add up successive pages.
pub(crate) struct Periods {
    /// One element for each period.
    pub(crate) sums: Vec<LedgerSums>,
    /// The value for `after` on the next page.
    pub(crate) through: u64,
    /// Whether the periods have further lines.
    pub(crate) more: bool,
}

/// Adds up the lines with a higher number than `after`, until the budget of `rows` is spent. `bounds` are the start of
/// each period and the end of the last one; periods beyond [`MAX_PERIODS`] are left out.
pub(crate) fn periods(
    rows: &MeteredRows<'_>,
    (venue, names): (VenueNo, &VenueRow),
    bounds: &[Timestamp],
    after: u64,
) -> Result<Periods, RowsError> {
    let last = last_line(rows, venue)?;
    let last_before = |time, after: u64| -> Result<u64, RowsError> {
        Ok(first_line_since(rows, venue, time, after.saturating_add(1)..=last)? - 1)
    };
    let first = bounds.first().map_or(Ok(after), |start| last_before(*start, after))?;
    let ends = bounds.get(1..bounds.len().min(MAX_PERIODS + 1)).unwrap_or_default();
    let (mut sums, mut through, mut more) = (vec![LedgerSums::default(); ends.len()], first, false);
    'periods: for (period, end) in sums.iter_mut().zip(ends) {
        let stop = last_before(*end, through)?;
        while through < stop {
            // Each page makes progress, whatever its searches have cost.
            more = through > first && rows.is_spent();
            if more {
                break 'periods;
            }
            let part = next_part(rows, (venue, names), through, stop)?;
            period.add(&part);
            through += part.lines;
        }
    }
    Ok(Periods { sums, through, more })
}

/// The sums of the largest complete block that begins after the line `after` and ends with `stop` at the latest.
/// Without such a block, the sums of the lines up to the next block.
fn next_part(
    rows: &dyn ReadRows,
    (venue, names): (VenueNo, &VenueRow),
    after: u64,
    stop: u64,
) -> Result<LedgerSums, RowsError> {
    for level in (0..LEVELS).rev() {
        let lines = lines_in_block(level);
        if after.is_multiple_of(lines)
            && stop - after >= lines
            && let Some(block) = read_row::<LedgerSums>(rows, BlockId::of_line(venue, level, after + 1))?
            && block.lines == lines
        {
            return Ok(block);
        }
    }
    let last = stop.min((after + 1).next_multiple_of(FAN_OUT));
    let (from, to) = (Key::ledger(venue, after + 1), Key::ledger(venue, last + 1));
    let mut sums = LedgerSums::default();
    try_scan(rows, &from, &to, |key, value| {
        sums.add_line(names, &decode_row(key, value)?);
        Ok(ControlFlow::Continue(()))
    })?;
    if sums.lines != last - after {
        return Err(damaged(&from, "a line of the journal is missing".to_owned()));
    }
    Ok(sums)
}
