//! The tickets of a booking: one for each person, in order of lines. Tickets are not stored individually; their
//! numbers, serials and secrets are derived from the booking's row. A rebooking issues tickets only for new places;
//! places that the booking already had keep their tickets.

use std::collections::{BTreeMap, VecDeque};

use rotunda_booking::codec::wire::Wire;

use super::rows::{Line, Lines};

/// Consecutively numbered tickets of an earlier issue that the booking kept when it was rebooked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct KeptTickets {
    /// Index of the person with the first of these tickets, counted over all lines.
    pub(crate) person: u16,
    pub(crate) count: u16,
    /// Number of the first ticket.
    pub(crate) number: u16,
    /// Serial of the first ticket.
    pub(crate) serial: u64,
    /// Nonce from which their secrets are derived.
    pub(crate) nonce: u64,
}

/// The lines of a booking at some point in time, and the data to derive their tickets.
#[derive(Clone, Copy)]
pub(crate) struct TicketIssue<'a> {
    /// Nonce from which the secrets of new tickets are derived.
    pub(crate) nonce: u64,
    /// Serial of the first new ticket.
    pub(crate) first_serial: u64,
    /// Number of the first new ticket.
    pub(crate) first_number: u16,
    pub(crate) lines: &'a Lines,
    /// Tickets kept from earlier issues, in order of persons. All other persons have new tickets.
    pub(crate) kept: &'a [KeptTickets],
}

/// One ticket.
#[derive(Clone, Copy)]
pub(crate) struct IssuedTicket<'a> {
    pub(crate) number: u16,
    pub(crate) serial: u64,
    pub(crate) nonce: u64,
    /// Index of the ticket's line.
    pub(crate) position: u16,
    pub(crate) line: &'a Line,
}

impl<'a> TicketIssue<'a> {
    /// All tickets, including those of cancelled lines.
    pub(crate) fn tickets(self) -> impl Iterator<Item = IssuedTicket<'a>> {
        let lines = (0u16..).zip(self.lines);
        let persons = lines.flat_map(|(position, line)| std::iter::repeat_n((position, line), line.places() as usize));
        let mut kept = self.kept.iter();
        let mut next = kept.next();
        let mut new = 0;
        (0u16..).zip(persons).map(move |(person, (position, line))| {
            if next.is_some_and(|run| person >= run.person.saturating_add(run.count)) {
                next = kept.next();
            }
            let (number, serial, nonce) = match next.filter(|run| run.person <= person) {
                Some(run) => {
                    let offset = person - run.person;
                    (run.number + offset, run.serial + u64::from(offset), run.nonce)
                }
                None => {
                    new += 1;
                    let offset = new - 1;
                    (
                        self.first_number + offset,
                        self.first_serial + u64::from(offset),
                        self.nonce,
                    )
                }
            };
            IssuedTicket {
                number,
                serial,
                nonce,
                position,
                line,
            }
        })
    }

    /// Number of new tickets.
    pub(crate) fn new_tickets(self) -> u64 {
        let persons: u64 = self.lines.iter().map(|line| u64::from(line.places())).sum();
        persons - self.kept.iter().map(|run| u64::from(run.count)).sum::<u64>()
    }

    /// The tickets that a booking keeps when its lines are replaced by `lines`: for each slot and unit (ticket type),
    /// as many as it had and still needs, starting with the first. The tickets in `moved` are not kept.
    pub(crate) fn kept_for(self, lines: &Lines, moved: &[u16]) -> Vec<KeptTickets> {
        let mut available: BTreeMap<_, VecDeque<IssuedTicket<'a>>> = BTreeMap::new();
        for ticket in self
            .tickets()
            .filter(|ticket| !ticket.line.cancelled && !moved.contains(&ticket.number))
        {
            available.entry(visit(ticket.line)).or_default().push_back(ticket);
        }
        let mut kept: Vec<KeptTickets> = Vec::new();
        let persons = lines
            .iter()
            .flat_map(|line| std::iter::repeat_n(line, line.places() as usize));
        for (person, line) in (0u16..).zip(persons) {
            if let Some(ticket) = available.get_mut(&visit(line)).and_then(VecDeque::pop_front) {
                keep(&mut kept, person, &ticket);
            }
        }
        kept
    }

    /// The tickets that a booking keeps when its lines shrink by the tickets in `removed`.
    pub(crate) fn kept_without(self, removed: &[u16]) -> Vec<KeptTickets> {
        let mut kept = Vec::new();
        for (person, ticket) in (0..).zip(self.tickets().filter(|ticket| !removed.contains(&ticket.number))) {
            keep(&mut kept, person, &ticket);
        }
        kept
    }
}

fn keep(kept: &mut Vec<KeptTickets>, person: u16, ticket: &IssuedTicket<'_>) {
    match kept.last_mut() {
        Some(run) if run.is_followed_by(person, ticket) => run.count += 1,
        _ => kept.push(KeptTickets {
            person,
            count: 1,
            number: ticket.number,
            serial: ticket.serial,
            nonce: ticket.nonce,
        }),
    }
}

/// The slot and unit of a line.
fn visit(line: &Line) -> (u16, i64, u16) {
    (line.product, line.start.0, line.unit)
}

impl KeptTickets {
    /// Whether `ticket`, which the person with index `person` keeps, continues these tickets without a gap.
    fn is_followed_by(&self, person: u16, ticket: &IssuedTicket<'_>) -> bool {
        let next = (
            self.person + self.count,
            self.number + self.count,
            self.serial + u64::from(self.count),
            self.nonce,
        );
        next == (person, ticket.number, ticket.serial, ticket.nonce)
    }

    /// Whether the ticket with this number is one of them.
    pub(crate) fn has(&self, number: u16) -> bool {
        number
            .checked_sub(self.number)
            .is_some_and(|offset| offset < self.count)
    }
}
