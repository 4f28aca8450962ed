//! The names of visitors, and their answers to a product's questions. All of it needs version 4 of the rules.
//!
//! Each booking, also each leg of an order, has one encrypted text with all its names and answers. Nodes cannot read
//! it. So a router checks that a buyer's answers are complete, and the rules check that a sale has such a text.

use crate::codec::wire::Wire;
use crate::ids::{BookingId, TicketId};
use crate::orders::Contact;
use crate::outcome::{BookingView, LineView, TicketView};
use crate::time::ServiceDay;

/// Maximum size of a booking's encrypted names and answers, in bytes: about 500 names.
pub const MAX_SEALED: usize = 14 * 1_024;

/// A command about names and answers. It has no idempotency key, so it leaves no stored reply.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum AnswersCommand {
    /// Replace or erase those of a booking, if they still have this revision. Otherwise the command is a late copy, or a
    /// concurrent change has won. It then counts as applied just before that change.
    #[wire(0, since = V4)]
    Replace {
        /// The booking.
        booking: BookingId,
        /// [`AnswersView::revision`] as the router has read it.
        revision: u64,
        /// `None` erases them.
        sealed: Option<Contact>,
    },
    /// Replace them by the same ones, encrypted with a newer key of the operator.
    #[wire(1, since = V4)]
    Rekey {
        /// Sequence number of the booking.
        booking: u64,
        /// The text with its new key.
        sealed: Contact,
    },
}

impl AnswersCommand {
    /// The command's name in the audit log.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Replace { sealed: Some(_), .. } => "set_answers",
            Self::Replace { sealed: None, .. } => "erase_answers",
            Self::Rekey { .. } => "rekey_answers",
        }
    }
}

/// Selects names and answers at a venue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub enum AnswersQuery {
    /// Those of a booking.
    #[wire(0)]
    Booking(BookingId),
    /// Those of a ticket's booking, with only this ticket's visitor.
    #[wire(1)]
    Ticket(TicketId),
    /// A page of the sold bookings of a day, with only that day's visitors.
    #[wire(2)]
    Day {
        /// The service day.
        day: ServiceDay,
        /// The `next` of the previous page; 0 for the first page.
        after: u64,
    },
    /// A page of all encrypted texts, for a change of the key.
    #[wire(3)]
    Sealed {
        /// The `next` of the previous page; 0 for the first page.
        after: u64,
    },
}

/// The result of an [`AnswersQuery`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum FoundAnswers {
    /// One booking.
    #[wire(0)]
    Booking(Box<AnswersView>),
    /// A page of a day.
    #[wire(1)]
    Day {
        /// The bookings, oldest first.
        bookings: Vec<AnswersView>,
        /// Where the next page begins; `None` on the last page.
        next: Option<u64>,
    },
    /// A page of encrypted texts.
    #[wire(2)]
    Sealed {
        /// The texts, with the sequence numbers of their bookings.
        texts: Vec<(u64, Contact)>,
        /// Where the next page begins; `None` on the last page.
        next: Option<u64>,
    },
}

/// A booking with its visitors, and their encrypted names and answers.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct AnswersView {
    /// The booking. Only in the list of a day do its tickets show their scans.
    pub booking: BookingView,
    /// One for each person of the lines that were not cancelled individually.
    pub visitors: Vec<Visitor>,
    /// `None` if there are none, or they were erased.
    pub sealed: Option<Contact>,
    /// Number of their changes.
    pub revision: u64,
}

/// One person of a booking.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct Visitor {
    /// The number under which the person's answers are stored. An exchange keeps it, and no other person gets it.
    pub number: u16,
    /// Index in the booking's lines.
    pub line: u16,
    /// Index in the booking's tickets, once it has them.
    pub ticket: u16,
}

impl AnswersView {
    /// The number and line of each visitor and, after the sale, the ticket.
    pub fn people(&self) -> impl Iterator<Item = (u16, &LineView, Option<&TicketView>)> {
        self.visitors.iter().filter_map(|visitor| {
            let line = self.booking.lines.get(usize::from(visitor.line))?;
            Some((
                visitor.number,
                line,
                self.booking.tickets.get(usize::from(visitor.ticket)),
            ))
        })
    }
}
