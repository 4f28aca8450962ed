//! The fields `reason` and `tickets`, with which a manager cancels or exchanges tickets of bookings and orders whatever
//! their terms say.

use rotunda_booking::command::{LineRequest, Operation};
use rotunda_booking::ids::{BookingId, SlotRef, TicketId};
use rotunda_booking::orders::OrderCommand;
use rotunda_booking::outcome::BookingView;
use rotunda_booking::terms::{MAX_REASON, MAX_TICKETS, Overrule, Overruled, Requester};
use rotunda_front::body::invalid_field;
use rotunda_front::call::Call;
use rotunda_front::idempotency::Fingerprint;
use rotunda_front::problem::Problem;
use rotunda_front::{access, auth};
use rotunda_protocol::version::RULES_V4;

/// What a request says about overruling the terms; nothing, if it has no reason.
pub(crate) struct Overruling {
    reason: Option<String>,
    tickets: Vec<TicketId>,
}

impl Overruling {
    /// Checks both fields and the caller's role. Each ticket must belong to one of `bookings`.
    pub(crate) fn read(
        call: &Call,
        reason: Option<String>,
        tickets: Option<Vec<String>>,
        bookings: &[BookingId],
        fingerprint: &mut Fingerprint,
    ) -> Result<Self, Problem> {
        if reason.is_none() && tickets.is_none() {
            return Ok(Self {
                reason,
                tickets: Vec::new(),
            });
        }
        auth::authorize(&call.caller, Some(access::CANCEL_VISITS))?;
        call.needs_for("Refunds and changes with a reason", RULES_V4)?;
        let reason = reason.as_deref().unwrap_or_default().trim();
        if !(1..=MAX_REASON).contains(&reason.chars().count()) || reason.contains(char::is_control) {
            let detail = format!("give a reason for the audit log: one line of 1 to {MAX_REASON} characters");
            return Err(invalid_field("/reason", detail));
        }
        if tickets
            .as_ref()
            .is_some_and(|named| !(1..=MAX_TICKETS).contains(&named.len()))
        {
            let detail = format!("list 1 to {MAX_TICKETS} tickets, or omit `tickets`");
            return Err(invalid_field("/tickets", detail));
        }
        fingerprint.text("reason").text(reason);
        let mut ids = Vec::new();
        for (n, text) in tickets.iter().flatten().enumerate() {
            let wrong = |detail| invalid_field(format!("/tickets/{n}"), detail);
            let id = text
                .parse()
                .ok()
                .filter(|id| bookings.iter().any(|booking| is_of(id, *booking)));
            let id = id.ok_or_else(|| wrong("this is not the id of one of its tickets; copy it from `tickets`"))?;
            if ids.contains(&id) {
                return Err(wrong("this ticket occurs twice"));
            }
            fingerprint.text(&id.to_string());
            ids.push(id);
        }
        Ok(Self {
            reason: Some(reason.to_owned()),
            tickets: ids,
        })
    }

    /// Whether the request names single tickets.
    pub(crate) fn has_tickets(&self) -> bool {
        !self.tickets.is_empty()
    }

    /// The caller, as the rules for this booking see them.
    pub(crate) fn requester(&self, call: &Call, booking: BookingId) -> Requester {
        match self.reason {
            Some(_) => Requester::Manager(self.tickets.iter().filter(|id| is_of(id, booking)).copied().collect()),
            None => Requester::of(call.caller.role().is_staff() && call.needs(RULES_V4).is_ok(), None),
        }
    }

    /// The manager's form of a cancellation or exchange; without a reason, the operation itself.
    pub(crate) fn operation(&self, operation: Operation) -> Operation {
        let Some(reason) = self.reason.clone() else {
            return operation;
        };
        let change = match operation {
            Operation::Cancel {
                booking,
                lines,
                payment,
            } => Overruled::Cancel {
                booking,
                lines,
                payment,
            },
            Operation::Rebook {
                booking,
                nonce,
                lines,
                payment,
            } => Overruled::Rebook {
                booking,
                nonce,
                lines,
                payment,
            },
            Operation::Order(command) => match *command {
                OrderCommand::Report { order, nonce, report } => Overruled::Order {
                    order,
                    nonce,
                    report: Box::new(report),
                },
                other => return Operation::Order(Box::new(other)),
            },
            other => return other,
        };
        let tickets = self.tickets.clone();
        Operation::Overrule(Box::new(Overrule {
            reason,
            tickets,
            change,
        }))
    }

    /// The booking's lines after the named tickets have moved to `slot`. The shard checks the tickets, because a retry
    /// names tickets that the booking no longer has.
    pub(crate) fn lines_moved_to(&self, booking: &BookingView, slot: &SlotRef) -> Vec<LineRequest> {
        let (mut lines, mut tickets) = (Vec::new(), booking.tickets.iter());
        for line in &booking.lines {
            let visit = (&line.slot, &line.unit);
            let persons = booking
                .tickets
                .iter()
                .filter(|ticket| (&ticket.slot, &ticket.unit) == visit);
            let alike = booking.lines.iter().filter(|other| (&other.slot, &other.unit) == visit);
            let usual = persons.count() as u32 / alike.map(|other| other.quantity).sum::<u32>().max(1);
            let pax = line.choice.pax.unwrap_or(usual).max(1);
            let own = tickets.by_ref().take((line.quantity * pax) as usize);
            let moved = own.filter(|ticket| self.tickets.contains(&ticket.id)).count() as u32 / pax;
            for (slot, quantity) in [(&line.slot, line.quantity - moved), (slot, moved)] {
                if quantity > 0 && !line.cancelled {
                    lines.push(LineRequest {
                        quantity,
                        ..line.moved_to(slot)
                    });
                }
            }
        }
        lines
    }
}

fn is_of(ticket: &TicketId, booking: BookingId) -> bool {
    (ticket.venue, ticket.seq) == (booking.venue, booking.seq)
}
