//! Finds the service days that have changed, from the events in the outbox and the bookings that they name.

use std::collections::BTreeSet;
use std::ops::{ControlFlow, RangeInclusive};

use rotunda_booking::time::{ServiceDay, Timestamp};

use super::slot_views::runs;
use super::{Baseline, DayExtents, Watcher, include_slot};
use crate::bookings::{Record, RecordId};
use crate::keys::Key;
use crate::outbox::{Event, for_each_event};
use crate::rows::{ReadRows, RowsError, try_scan};
use crate::slots::{Slot, SlotId};
use crate::values::{decode_row, read_row};

/// Maximum number of bookings and slots to look up. With more events, reporting all days again is cheaper.
const MAX_LOOKUPS: usize = 4_096;

/// For more consecutive bookings than this, a scan is cheaper than single reads, which cost ten times as much for each
/// row.
const MAX_SINGLE_READS: u64 = 8;

impl Watcher {
    /// The service days that may have changed since the baseline; `None` if all may have changed.
    pub(super) fn days_changed(
        &self,
        rows: &dyn ReadRows,
        baseline: &mut Baseline,
    ) -> Result<Option<BTreeSet<ServiceDay>>, RowsError> {
        let mut slots: BTreeSet<SlotId> = BTreeSet::new();
        let mut bookings: BTreeSet<u64> = BTreeSet::new();
        for_each_event(rows, self.venue, baseline.next_event, |_, _, event| {
            match event {
                Event::SlotChanged(product, start) => {
                    slots.insert(self.slot(product, start));
                }
                Event::Held(seq)
                | Event::Confirmed(seq)
                | Event::Released(seq)
                | Event::Expired(seq)
                | Event::Cancelled(seq)
                | Event::Rebooked(seq)
                | Event::PartCancelled(seq)
                | Event::Priced(seq, ..) => {
                    bookings.insert(seq);
                }
                // These events change no places.
                Event::Extended(_)
                | Event::Admitted(..)
                | Event::Left(..)
                | Event::AdmissionChanged(..)
                | Event::OrderConfirmed(..)
                | Event::OrderRebooked(..)
                | Event::OrderCancelled(..)
                | Event::OrderRefunded(..)
                | Event::OrderRefundFailed(..)
                | Event::OrderContactChanged(_)
                | Event::Reminder(..)
                | Event::SubscriptionDisabled(_) => {}
            }
            if bookings.len() + slots.len() > MAX_LOOKUPS {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        })?;
        if bookings.len() + slots.len() > MAX_LOOKUPS {
            return Ok(None);
        }
        for slot in &slots {
            baseline.known.forget(*slot);
        }
        let mut changed_days = DayExtents::new();
        if !self.add_extents(rows, baseline, slots, &mut changed_days)? {
            return Ok(None);
        }
        let chunks = runs(&bookings, |seq| seq.saturating_add(1))
            .into_iter()
            .flat_map(chunks);
        for chunk in chunks {
            // If all days have changed already, the remaining bookings add nothing.
            if !changed_days.is_empty() && changed_days.len() == baseline.days.len() {
                break;
            }
            let slots = self.slots_sold(rows, chunk)?;
            if !self.add_extents(rows, baseline, slots, &mut changed_days)? {
                return Ok(None);
            }
        }
        Ok(Some(baseline.days_around(&changed_days)))
    }

    fn slot(&self, product: u16, start: Timestamp) -> SlotId {
        SlotId {
            venue: self.venue,
            product,
            start,
        }
    }

    /// The slots of these bookings, including the slots that an exchange has freed.
    fn slots_sold(&self, rows: &dyn ReadRows, bookings: RangeInclusive<u64>) -> Result<BTreeSet<SlotId>, RowsError> {
        let mut slots = BTreeSet::new();
        let mut add = |record: Record| {
            if let Record::Booking(booking) = record {
                let past = booking.past.iter().flat_map(|issue| &issue.lines);
                slots.extend(
                    booking
                        .lines
                        .iter()
                        .chain(past)
                        .map(|line| self.slot(line.product, line.start)),
                );
            }
        };
        let id = |seq| RecordId { venue: self.venue, seq };
        if bookings.end() - bookings.start() < MAX_SINGLE_READS {
            for seq in bookings {
                read_row(rows, id(seq))?.map(&mut add);
            }
            return Ok(slots);
        }
        let (first, after) = (
            Key::record(id(*bookings.start())),
            Key::record(id(bookings.end().saturating_add(1))),
        );
        try_scan(rows, &first, &after, |key, value| {
            add(decode_row(key, value)?);
            Ok(ControlFlow::Continue(()))
        })?;
        Ok(slots)
    }

    /// Adds the days and time spans of these slots to `changed_days`. Returns false if all days have to be reported
    /// again.
    fn add_extents(
        &self,
        rows: &dyn ReadRows,
        baseline: &mut Baseline,
        slots: BTreeSet<SlotId>,
        changed_days: &mut DayExtents,
    ) -> Result<bool, RowsError> {
        for id in slots {
            let slot = match baseline.known.slot(id) {
                Some(known) => *known,
                None => {
                    let Some(slot) = read_row::<Slot>(rows, id)? else {
                        return Ok(false); // The slot was removed.
                    };
                    baseline.known.remember(id, slot);
                    slot
                }
            };
            if slot.day < baseline.first_day {
                continue;
            }
            if !baseline.days.contains_key(&slot.day) {
                return Ok(false);
            }
            include_slot(changed_days, id, &slot);
        }
        Ok(true)
    }
}

/// Splits a range into parts of at most a hundred numbers, so that the search can end between two parts.
fn chunks(run: RangeInclusive<u64>) -> impl Iterator<Item = RangeInclusive<u64>> {
    let (first, last) = run.into_inner();
    let starts = (first..=last).step_by(100);
    starts.map(move |start| start..=last.min(start.saturating_add(99)))
}
