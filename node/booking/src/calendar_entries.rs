//! Gives each visit of a booking the number by which a buyer's calendar knows it. A visit is the places in one slot.
//!
//! An exchange replaces all lines, so a position in them is no identity. The numbers are not stored: they follow from
//! the former lines, which a booking keeps for its void tickets.

use crate::codec::wire::Wire;
use crate::ids::SlotRef;
use crate::outcome::{BookingStatus, BookingView, LineView};

/// Maximum number of entries of visits that exchanges have left behind. Older ones are left out.
const MAX_DROPPED: usize = 64;

/// A visit that a booking has or had.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct CalendarEntry {
    /// Counts the booking's visits from 0. A visit keeps it when it is moved, and no other visit gets it.
    pub number: u32,
    /// The visit's last slot.
    pub slot: SlotRef,
    /// Whether the visit has no places any more.
    pub is_cancelled: bool,
}

impl CalendarEntry {
    /// The entries of a booking that was never exchanged. Before cluster version 8, also those of other bookings, whose
    /// visits are then numbered by their position.
    #[must_use]
    pub fn of(booking: &BookingView) -> Vec<Self> {
        Self::after([&booking.lines], booking.status)
    }

    /// The entries of a booking that had these sets of lines, oldest first. The dropped visits come first.
    pub fn after(sets: impl IntoIterator<Item = impl AsRef<[LineView]>>, status: BookingStatus) -> Vec<Self> {
        let (mut dropped, mut current, mut numbered) = (Vec::new(), Vec::<Self>::new(), 0);
        for lines in sets {
            let (cancelled, mut valid): (Vec<_>, Vec<_>) = current.into_iter().partition(|entry| entry.is_cancelled);
            let visits = visits(lines.as_ref());
            let numbers = inherit(&visits, &mut valid);
            dropped.extend(cancelled.into_iter().chain(valid));
            current = Vec::new();
            for ((slot, is_cancelled), number) in visits.into_iter().zip(numbers) {
                current.push(Self {
                    number: number.unwrap_or(numbered),
                    slot: slot.clone(),
                    is_cancelled,
                });
                numbered += u32::from(number.is_none());
            }
        }
        let mut entries = dropped.split_off(dropped.len().saturating_sub(MAX_DROPPED));
        entries.iter_mut().for_each(|entry| entry.is_cancelled = true);
        entries.extend(current.into_iter().map(|entry| Self {
            is_cancelled: entry.is_cancelled || status == BookingStatus::Cancelled,
            ..entry
        }));
        entries
    }
}

/// Each slot once, in the order of the lines, and whether all its lines are cancelled.
fn visits(lines: &[LineView]) -> Vec<(&SlotRef, bool)> {
    let mut visits: Vec<(&SlotRef, bool)> = Vec::new();
    for line in lines {
        match visits.iter_mut().find(|(slot, _)| **slot == line.slot) {
            Some((_, is_cancelled)) => *is_cancelled &= line.cancelled,
            None => visits.push((&line.slot, line.cancelled)),
        }
    }
    visits
}

/// For each new visit, takes the old one that it continues out of `old`, and returns its number: the one in the same
/// slot, else one of the same product, else any.
fn inherit(visits: &[(&SlotRef, bool)], old: &mut Vec<CalendarEntry>) -> Vec<Option<u32>> {
    let likenesses: [fn(&SlotRef, &SlotRef) -> bool; 3] = [
        |old, new| (&old.product, old.start) == (&new.product, new.start),
        |old, new| old.product == new.product,
        |_, _| true,
    ];
    let mut numbers = vec![None; visits.len()];
    for is_alike in likenesses {
        for ((slot, _), number) in visits.iter().zip(&mut numbers).filter(|(_, number)| number.is_none()) {
            let found = old.iter().position(|entry| is_alike(&entry.slot, slot));
            *number = found.map(|index| old.remove(index).number);
        }
    }
    numbers
}
