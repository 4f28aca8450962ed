//! Adds up who has booked some slots, for the preview of a change.
//!
//! There is no index from slots to bookings. But each slot knows how many of its places are taken, so the search goes
//! back from the newest booking and ends when it has found them all.
//!
//! Looking for the scans of a booking costs the store far more than the booking's record. So it counts towards the
//! query's budget, and is left out for days on which nobody was admitted, such as all future days.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use rotunda_booking::orders::OrderRecord;
use rotunda_booking::outcome::BookingStatus;
use rotunda_booking::staff::{Booked, BookedPosition, Buyers, StaffAnswer, sum_of};
use rotunda_booking::time::{ServiceDay, Timestamp};

use super::{Venue, newest_first};
use crate::admission::{Footfall, ScanHistory, TicketNo};
use crate::bookings::{Booking, Line, slot_of};
use crate::keys::{self, Key};
use crate::machine::Counters;
use crate::rows::RowsError;
use crate::slots::{Slot, SlotId};
use crate::values::{read_row, scan_rows};

pub(super) fn booked(
    venue: &Venue<'_>,
    slots: &[(String, Vec<Timestamp>)],
    only_units: bool,
    resume: Option<BookedPosition>,
) -> Result<StaffAnswer, RowsError> {
    let slots = read_slots(venue, slots)?;
    let taken: u64 = slots.values().map(|slot| u64::from(slot.used())).sum();
    let end = read_row::<Counters>(venue.rows, venue.number)?
        .unwrap_or_default()
        .next_seq;
    let (before, mut places) = resume.map_or((end, 0), |resume| (resume.before.min(end), resume.places));
    let mut booked = Booked::default();
    let mut units: BTreeMap<(u16, u16), u64> = BTreeMap::new();
    let day_of = |line: &Line| slots.get(&slot_of(venue.number, line)).map(|slot| slot.day);
    let visited = visited_days(venue, &slots)?;
    let first = if places < taken { 1 } else { before };
    let left = newest_first(venue, first..before, |seq, booking| {
        let lines = booking.remaining_lines();
        let lines: Vec<(ServiceDay, &Line)> = lines.filter_map(|(_, line)| Some((day_of(line)?, line))).collect();
        let people: u64 = lines.iter().map(|(_, line)| u64::from(line.places())).sum();
        match booking.status {
            BookingStatus::Held if people > 0 => {
                booked.holds += 1;
                booked.held_people += people;
            }
            BookingStatus::Confirmed if people > 0 => {
                for (_, line) in &lines {
                    *units.entry((line.product, line.unit)).or_default() += u64::from(line.quantity);
                }
                if only_units {
                    // The sums below need further rows.
                } else if lines.iter().any(|(day, _)| visited.contains(day))
                    && was_admitted(venue, seq, &booking, |line| day_of(line).is_some())?
                {
                    booked.admitted += 1;
                } else {
                    add_buyer(venue, &mut booked, &booking, &lines)?;
                }
            }
            _ => return Ok(ControlFlow::Continue(())),
        }
        places = places.saturating_add(people);
        Ok(if places < taken {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        })
    })?;
    let name = |number| venue.catalogue.row.name(number).to_owned();
    for ((product, unit), quantity) in units {
        *sum_of(&mut booked.units, (name(product), name(unit))) = quantity;
    }
    let next = left.filter(|_| places < taken);
    Ok(StaffAnswer::Booked {
        booked,
        next: next.map(|before| BookedPosition { before, places }),
    })
}

/// The rows of those slots that exist.
fn read_slots(venue: &Venue<'_>, slots: &[(String, Vec<Timestamp>)]) -> Result<BTreeMap<SlotId, Slot>, RowsError> {
    let mut found = BTreeMap::new();
    for (name, starts) in slots {
        let mut names = (0..=u16::MAX).zip(&venue.catalogue.row.names);
        let Some((product, _)) = names.find(|(_, known)| *known == name) else {
            continue;
        };
        for start in starts {
            let id = SlotId {
                venue: venue.number,
                product,
                start: *start,
            };
            found.extend(read_row::<Slot>(venue.rows, id)?.map(|slot| (id, slot)));
        }
    }
    Ok(found)
}

/// The service days with footfall, from the first to the last day of these slots.
fn visited_days(venue: &Venue<'_>, slots: &BTreeMap<SlotId, Slot>) -> Result<BTreeSet<ServiceDay>, RowsError> {
    let (days, mut visited) = (|| slots.values().map(|slot| slot.day), BTreeSet::new());
    if let Some((first, last)) = days().min().zip(days().max()) {
        let [from, to] = [first, last.plus_days(1)].map(|day| Key::footfall(venue.number, day, i64::MIN));
        scan_rows::<Footfall>(venue.rows, &from, &to, |key, _| visited.extend(keys::day_of(key)))?;
    }
    Ok(visited)
}

/// Whether a gate has admitted a visitor of the selected lines. The venue's cancellation skips such a booking.
fn was_admitted(
    venue: &Venue<'_>,
    seq: u64,
    booking: &Booking,
    selected: impl Fn(&Line) -> bool,
) -> Result<bool, RowsError> {
    let key = |number| {
        Key::scans(TicketNo {
            venue: venue.number,
            seq,
            number,
        })
    };
    let mut admitted = Vec::new();
    scan_rows::<ScanHistory>(venue.rows, &key(0), &key(u16::MAX), |key, history| {
        admitted.extend(keys::ticket_number(key).filter(|_| history.judge(false).admitted));
    })?;
    let mut tickets = booking.tickets();
    Ok(!admitted.is_empty()
        && tickets.any(|ticket| {
            admitted.binary_search(&ticket.number).is_ok() && !ticket.line.cancelled && selected(ticket.line)
        }))
}

fn add_buyer(
    venue: &Venue<'_>,
    booked: &mut Booked,
    booking: &Booking,
    lines: &[(ServiceDay, &Line)],
) -> Result<(), RowsError> {
    let (has_contact, has_other_venues) = match &booking.order {
        None => (false, false),
        Some(link) if link.order.venue != venue.number => (true, true),
        Some(link) => {
            let order = read_row::<OrderRecord>(venue.rows, venue.record(link.order.seq))?;
            order.map_or((false, false), |order| (order.has_contact, order.legs.len() > 1))
        }
    };
    let one = Buyers {
        bookings: 1,
        unreachable: u64::from(!has_contact),
        ..Buyers::default()
    };
    let mut total = one;
    let mut days: BTreeMap<ServiceDay, Buyers> = BTreeMap::new();
    for (day, line) in lines {
        let visit = Buyers {
            people: u64::from(line.places()),
            amount: line.total,
            ..Buyers::default()
        };
        total.add(visit);
        days.entry(*day).or_insert(one).add(visit);
    }
    booked.total.add(total);
    sum_of(&mut booked.channels, booking.channel).add(total);
    for (day, buyers) in days {
        sum_of(&mut booked.days, day).add(buyers);
    }
    if has_other_venues {
        booked.in_bundles += total.people;
    }
    Ok(())
}
