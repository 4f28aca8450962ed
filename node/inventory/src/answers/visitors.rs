//! Follows the persons of a booking through its exchanges. The result is derived from the booking's past lines, so an
//! exchange neither reads nor writes names.

use std::collections::{BTreeMap, VecDeque};

use rotunda_booking::answers::Visitor;

use crate::bookings::{Booking, Line};

/// One person's place: the number of its ticket, if that is known yet, and its line.
pub(super) type Place<'a> = (Option<u16>, &'a Line);

type Likeness = fn(&Place<'_>) -> (Option<u16>, u16, i64);

/// What an old and a new place can have in common, from the most to the least.
const LIKENESSES: [Likeness; 6] = [
    |(ticket, _)| (*ticket, 0, 0),
    |(_, line)| (Some(line.product), line.unit, line.start.0),
    |(_, line)| (Some(line.product), line.unit, 0),
    |(_, line)| (Some(line.product), 0, 0),
    |(_, line)| (None, line.unit, 0),
    |_| (None, 0, 0),
];

/// For each new place: the index of the same person's old place; `None` for a further person. No place stays without a
/// person while one is left over, because that would take the name off a ticket.
pub(super) fn predecessors(old: &[Place<'_>], new: &[Place<'_>]) -> Vec<Option<usize>> {
    let mut left: Vec<usize> = (0..old.len()).filter(|index| !old[*index].1.cancelled).collect();
    let mut found = vec![None; new.len()];
    for likeness in LIKENESSES {
        let mut alike: BTreeMap<_, VecDeque<usize>> = BTreeMap::new();
        for index in left {
            alike.entry(likeness(&old[index])).or_default().push_back(index);
        }
        for (found, place) in found.iter_mut().zip(new).filter(|(found, _)| found.is_none()) {
            *found = alike.get_mut(&likeness(place)).and_then(VecDeque::pop_front);
        }
        left = alike.into_values().flatten().collect();
        left.sort_unstable();
    }
    found
}

/// The persons of the lines that were not cancelled individually.
pub(super) fn visitors(booking: &Booking) -> Vec<Visitor> {
    let (mut numbers, mut old): (Vec<u16>, Vec<Place<'_>>) = (Vec::new(), Vec::new());
    for issue in booking.past.iter().map(|past| past.issue()).chain([booking.issue()]) {
        let new: Vec<_> = issue
            .tickets()
            .map(|ticket| (Some(ticket.number), ticket.line))
            .collect();
        // A person's number is that of the person's first ticket.
        let people = issue.tickets().zip(predecessors(&old, &new));
        numbers = people
            .map(|(ticket, before)| before.map_or(ticket.number, |index| numbers[index]))
            .collect();
        old = new;
    }
    let all = (0u16..).zip(numbers).zip(booking.tickets());
    all.filter(|(_, issued)| !issued.line.cancelled)
        .map(|((ticket, number), issued)| Visitor {
            number,
            line: issued.position,
            ticket,
        })
        .collect()
}
