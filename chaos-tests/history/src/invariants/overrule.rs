//! Translates a manager's exceptions for the invariants. `evidence` calls it for each step.
//!
//! An exception becomes its ordinary command, with the manager in [`Step::by`]. A refund of single tickets becomes a
//! cancellation of the lines that lose all their tickets, and a [`Part`] for each other line. If it takes no whole line,
//! it stays an `Overrule`, since a cancellation without lines would mean all of them.

use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::{BookingId, TicketId};
use rotunda_booking::orders::LegStep;
use rotunda_booking::outcome::BookingView;
use rotunda_booking::terms::Requester;

use super::evidence::Step;
use super::leg_changes::{LegChange, leg_step};
use crate::operations::ordinary;

/// Refunded tickets of a line that keeps others.
#[derive(Clone, Debug)]
pub struct Part {
    pub(super) booking: BookingId,
    pub(super) line: u16,
    /// One for each person.
    pub(super) tickets: Vec<TicketId>,
    /// Number of units.
    pub(super) quantity: u32,
}

/// On whose behalf a command acts. The step of a leg names the caller of its order.
pub(super) fn requester(command: &Command) -> Requester {
    match (&command.operation, leg_step(&command.operation)) {
        (Operation::Overrule(overrule), _) => Requester::Manager(overrule.tickets.clone()),
        (
            _,
            Some(LegStep::Cancel {
                by_staff, overruled, ..
            }),
        ) => Requester::of(*by_staff, overruled.as_deref()),
        (_, Some(LegStep::Exchange(exchange))) => exchange.by.clone(),
        _ => Requester::of(command.is_by_staff(), None),
    }
}

/// Replaces an exception by its ordinary command. `earlier` are the shard's steps so far.
pub(super) fn translate(step: &mut Step, earlier: &[Step]) {
    let Operation::Overrule(overrule) = &step.command.operation else {
        return;
    };
    let mut operation = ordinary(overrule);
    if let Operation::Cancel { booking, lines, .. } = &mut operation
        && !overrule.tickets.is_empty()
        && step.effect().is_some()
    {
        step.parts = parts(*booking, lines, &overrule.tickets, earlier);
        if lines.is_empty() {
            return;
        }
    }
    step.command.operation = operation;
}

/// Does the same for a refund of single tickets of an order's leg.
pub(super) fn translate_leg(step: &mut Step, earlier: &[Step]) {
    if let (Some(LegChange::Cancelled(booking, lines)), named @ [_, ..]) = (step.legs.last_mut(), step.by.tickets()) {
        step.parts = parts(*booking, lines, named, earlier);
        if lines.is_empty() {
            step.legs.pop();
        }
    }
}

/// Groups the named tickets by line, and adds the lines that keep none to `whole`.
fn parts(booking: BookingId, whole: &mut Vec<u16>, named: &[TicketId], earlier: &[Step]) -> Vec<Part> {
    let mut views = earlier.iter().rev().filter_map(Step::booking_or_leg_after);
    let before = views.find(|view| view.id == booking);
    let mut parts = Vec::new();
    for (line, (pax, mut tickets)) in (0..).zip(before.map(tickets_by_line).unwrap_or_default()) {
        let count = tickets.len();
        tickets.retain(|ticket| named.contains(ticket));
        if tickets.is_empty() || whole.contains(&line) {
            continue;
        }
        if tickets.len() == count {
            whole.push(line);
        } else {
            let quantity = (tickets.len() / pax) as u32;
            parts.push(Part {
                booking,
                line,
                tickets,
                quantity,
            });
        }
    }
    parts
}

/// For each line, the number of persons that one unit admits, and the tickets.
fn tickets_by_line(view: &BookingView) -> Vec<(usize, Vec<TicketId>)> {
    let mut tickets = view.tickets.iter().map(|ticket| ticket.id);
    let lines = view.lines.iter().map(|line| {
        let kind = (&line.slot, &line.unit);
        let persons = view
            .tickets
            .iter()
            .filter(|ticket| (&ticket.slot, &ticket.unit) == kind);
        let same = view.lines.iter().filter(|other| (&other.slot, &other.unit) == kind);
        let pax = persons.count() / same.map(|other| other.quantity as usize).sum::<usize>().max(1);
        (pax, tickets.by_ref().take(pax * line.quantity as usize).collect())
    });
    lines.collect()
}
