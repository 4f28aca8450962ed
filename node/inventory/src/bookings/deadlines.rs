//! Reminders: rows that list holds by the time at which they end, so that `Expire` finds them. Most holds that one log
//! entry makes at a venue end at the same time, so they share a row; a row for each would cost as much as the booking
//! itself.
//!
//! A reminder is only a hint. The booking's own row says whether it is still a hold and when it ends. Confirming or
//! releasing a hold therefore leaves its reminder in place, and `Expire` skips reminders that no longer match.
//!
//! [`next_deadline`] tells the leader when to propose the next `Expire`.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use rotunda_booking::codec::CodecError;
use rotunda_booking::codec::wire::{Layout, Reader, Wire, Writer};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::Timestamp;

use crate::keys::{self, Key, Table};
use crate::machine::{AppendedRows, Counters, StateHash};
use crate::rows::{ReadRows, RowsError};
use crate::values::{read_row, venues_in};

/// Largest gap between two sequence numbers in one row, since a gap is stored in one byte.
const LARGEST_GAP: u64 = u8::MAX as u64;

/// Number of the entry's latest rows to which a further hold may be added. If it fits into none of them, a new row is
/// started.
const MAX_ROWS_TRIED: usize = 8;

/// The value of a reminder row: the holds that end at the time in the row's key, which also contains the first hold.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct DeadlineRow {
    /// Gap from each sequence number to the next.
    gaps: Vec<u8>,
}

impl DeadlineRow {
    /// Number of holds.
    pub(crate) fn len(&self) -> usize {
        self.gaps.len() + 1
    }

    /// The sequence numbers in ascending order, given the first one.
    pub(crate) fn seqs(&self, first: u64) -> impl Iterator<Item = u64> {
        let gaps = self.gaps.iter();
        std::iter::once(first).chain(gaps.scan(first, |seq, gap| {
            *seq = seq.saturating_add(u64::from(*gap));
            Some(*seq)
        }))
    }
}

impl Wire for DeadlineRow {
    const LAYOUT: &'static Layout = &Layout::Handwritten("DeadlineRow");

    fn write(&self, writer: &mut Writer) {
        writer.length(self.gaps.len());
        writer.raw(&self.gaps);
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        let length = reader.length()?;
        Ok(Self {
            gaps: reader.raw(length)?.to_vec(),
        })
    }
}

/// A reminder row that the current entry will write.
#[derive(Debug)]
struct NewRow {
    venue: VenueNo,
    deadline: Timestamp,
    first: u64,
    last: u64,
    row: DeadlineRow,
}

/// The changes that the current entry makes to reminders.
#[derive(Debug, Default)]
pub(crate) struct Deadlines {
    new_rows: Vec<NewRow>,
    /// Rows that this entry removed. Scans of the store still return them until the removal is written.
    removed: BTreeSet<(VenueNo, Timestamp, u64)>,
    /// The earliest deadline added since the last [`Deadlines::take_earliest`].
    earliest: Option<Timestamp>,
}

impl Deadlines {
    /// Adds a reminder that a hold ends at `deadline`. A booking never gets the same deadline twice, so no two rows
    /// have the same key.
    pub(crate) fn add(&mut self, venue: VenueNo, deadline: Timestamp, seq: u64) {
        self.remind(deadline);
        for new in self.new_rows.iter_mut().rev().take(MAX_ROWS_TRIED) {
            if (new.venue, new.deadline) != (venue, deadline) {
                continue;
            }
            let gap = seq.saturating_sub(new.last);
            if (1..=LARGEST_GAP).contains(&gap) {
                new.row.gaps.push(gap as u8);
                new.last = seq;
                return;
            }
        }
        self.new_rows.push(NewRow {
            venue,
            deadline,
            first: seq,
            last: seq,
            row: DeadlineRow::default(),
        });
    }

    /// Notes that an `Expire` is needed at `due`, for a hold or a tour.
    pub(crate) fn remind(&mut self, due: Timestamp) {
        self.earliest = Some(self.earliest.map_or(due, |earliest| earliest.min(due)));
    }

    pub(crate) fn take_earliest(&mut self) -> Option<Timestamp> {
        self.earliest.take()
    }

    /// Records the removal of a stored row.
    pub(crate) fn remove(&mut self, venue: VenueNo, deadline: Timestamp, first: u64) {
        self.removed.insert((venue, deadline, first));
    }

    /// Whether this entry removed the row.
    pub(crate) fn is_removed(&self, venue: VenueNo, deadline: Timestamp, first: u64) -> bool {
        self.removed.contains(&(venue, deadline, first))
    }

    /// Removes and returns the reminders of this entry that are due. An earlier `Expire` in the same entry may have
    /// left some.
    pub(crate) fn take_due(&mut self, venue: VenueNo, now: Timestamp) -> Vec<(Timestamp, u64)> {
        let is_due = |new: &NewRow| new.venue == venue && new.deadline <= now;
        if !self.new_rows.iter().any(is_due) {
            return Vec::new();
        }
        let (due, rest) = std::mem::take(&mut self.new_rows).into_iter().partition(is_due);
        self.new_rows = rest;
        let due: Vec<NewRow> = due;
        let seqs = |new: &NewRow| {
            let deadline = new.deadline;
            let seqs: Vec<_> = new.row.seqs(new.first).map(|seq| (deadline, seq)).collect();
            seqs
        };
        due.iter().flat_map(seqs).collect()
    }

    /// Passes the rows on to be written, and empties itself.
    pub(crate) fn flush(&mut self, appended: &mut AppendedRows, hash: &mut StateHash) {
        for new in self.new_rows.drain(..) {
            let key = Key::deadline(new.venue, new.deadline, new.first);
            appended.put(hash, key, &new.row);
        }
        self.removed.clear();
    }
}

/// The earliest deadline of a hold or cutoff of a tour in the shard, and its venue. The leader waits for it before it
/// proposes an `Expire`. The time may be in the past, until an `Expire` has ended the hold or decided whether the tour
/// takes place. Costs two seeks for each venue.
///
/// # Errors
/// If the store fails or a row is damaged.
pub fn next_deadline(rows: &dyn ReadRows) -> Result<Option<(VenueNo, Timestamp)>, RowsError> {
    let mut next: Option<(VenueNo, Timestamp)> = None;
    for venue in venues_in(rows, Table::Counters)? {
        let counters = read_row::<Counters>(rows, venue)?.unwrap_or_default();
        let from = Key::deadline(venue, counters.expired_through, 0);
        let to = Key::deadline(venue, Timestamp(i64::MAX), u64::MAX);
        rows.scan(&from, &to, &mut |key, _| {
            if let Some((deadline, _)) = keys::deadline_of(key)
                && next.is_none_or(|(_, earliest)| deadline < earliest)
            {
                next = Some((venue, deadline));
            }
            ControlFlow::Break(())
        })?;
        let from = Key::tour(venue, Timestamp(i64::MIN), 0);
        let to = Key::tour(venue, Timestamp(i64::MAX), u16::MAX);
        rows.scan(&from, &to, &mut |key, _| {
            if let Some((due, _)) = keys::tour_of(key)
                && next.is_none_or(|(_, earliest)| due < earliest)
            {
                next = Some((venue, due));
            }
            ControlFlow::Break(())
        })?;
    }
    Ok(next)
}

#[cfg(test)]
mod tests {
    use super::*;

    const VENUE: VenueNo = VenueNo(1);

    #[test]
    fn holds_that_end_together_share_a_row_if_their_numbers_are_close() {
        let mut deadlines = Deadlines::default();
        let deadline = Timestamp(600_000);
        for seq in [7, 8, 10, 265, 600] {
            deadlines.add(VENUE, deadline, seq);
            deadlines.add(VENUE, Timestamp(1), seq + 1_000);
            deadlines.add(VenueNo(2), deadline, seq);
        }
        let of_venue = deadlines
            .new_rows
            .iter()
            .filter(|new| new.venue == VENUE && new.deadline == deadline);
        let rows: Vec<Vec<u64>> = of_venue.map(|new| new.row.seqs(new.first).collect()).collect();
        assert_eq!(rows, [vec![7, 8, 10, 265], vec![600]]);
        let due = deadlines.take_due(VENUE, Timestamp(1));
        assert_eq!(due.len(), 5);
        assert!(deadlines.take_due(VENUE, Timestamp(1)).is_empty());
        assert_eq!(deadlines.take_due(VENUE, deadline).len(), 5);
        assert_eq!(deadlines.new_rows.len(), 2);
    }
}
