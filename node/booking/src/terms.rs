//! Terms of refund and change in bookings: what they cost at a given time, whom they bind, and the command with which a
//! manager overrules them. [`Terms`] is what a catalogue says, and `rotunda-inventory` applies it.

use crate::catalogue::{TermStep, Terms};
use crate::codec::wire::Wire;
use crate::command::{LineRequest, Payment};
use crate::ids::{BookingId, TicketId};
use crate::orders::{OrderId, Report};
use crate::time::Timestamp;

/// Maximum length of a manager's reason, in characters.
pub const MAX_REASON: usize = 200;

/// Maximum number of single tickets that a manager names in one request.
pub const MAX_TICKETS: usize = 200;

/// The terms that a booking has for the tickets of one product.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct ProductTerms {
    /// Product id.
    pub product: String,
    /// The terms.
    pub terms: Terms,
}

impl TermStep {
    /// The step of `rule` that applies at `now` to a slot that begins at `start`; `None` after the last deadline.
    #[must_use]
    pub fn at(rule: Option<&[Self]>, start: Timestamp, now: Timestamp) -> Option<Self> {
        let free = [Self::default()];
        let mut steps = rule.unwrap_or(&free).iter();
        steps.find(|step| now < step.deadline(start)).copied()
    }

    /// The first moment at which the step no longer applies.
    #[must_use]
    pub fn deadline(&self, start: Timestamp) -> Timestamp {
        start.plus_minutes(-60 * i64::from(self.until_hours_before))
    }

    /// The fee for `quantity` tickets that have cost `price` together. It is at most the price, and is otherwise
    /// rounded down to a multiple of `step` minor units.
    #[must_use]
    pub fn fee_for(&self, quantity: u32, price: i64, step: i64) -> i64 {
        let share = i128::from(price) * i128::from(self.fee_basis_points) / 10_000;
        match i64::try_from(share + i128::from(self.fee.max(0)) * i128::from(quantity)) {
            Ok(fee) if fee < price => fee - fee % step.max(1),
            _ => price,
        }
    }
}

impl Terms {
    /// Drops the steps of refund whose deadline has passed, so that a later slot does not bring them back.
    pub fn drop_passed_refunds(&mut self, start: Timestamp, now: Timestamp) {
        if start <= now {
            self.refund = Some(Vec::new());
        } else if let Some(steps) = &mut self.refund {
            steps.retain(|step| now < step.deadline(start));
        }
    }

    /// Makes these terms at least as strict as `other` at every moment.
    pub fn tighten(&mut self, other: &Self) {
        for (own, other) in [(&mut self.refund, &other.refund), (&mut self.change, &other.change)] {
            match (own, other) {
                (_, None) => {}
                (Some(own), Some(other)) => *own = stricter(own, other),
                (own @ None, _) => own.clone_from(other),
            }
        }
    }
}

/// Has the deadlines of both lists while both allow anything, each with the higher fees.
fn stricter(mut one: &[TermStep], mut other: &[TermStep]) -> Vec<TermStep> {
    let mut steps: Vec<TermStep> = Vec::new();
    while let (Some(a), Some(b)) = (one.first(), other.first()) {
        let step = TermStep {
            until_hours_before: a.until_hours_before.max(b.until_hours_before),
            fee: a.fee.max(b.fee),
            fee_basis_points: a.fee_basis_points.max(b.fee_basis_points),
        };
        one = &one[usize::from(a.until_hours_before == step.until_hours_before)..];
        other = &other[usize::from(b.until_hours_before == step.until_hours_before)..];
        steps.pop_if(|last| (last.fee, last.fee_basis_points) == (step.fee, step.fee_basis_points));
        steps.push(step);
    }
    steps
}

/// Who cancels or exchanges tickets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub enum Requester {
    /// The buyer, whom the terms bind.
    #[default]
    #[wire(0, since = V4)]
    Buyer,
    /// Staff, who pay no fee and have time until the slot begins.
    #[wire(1, since = V4)]
    Staff,
    /// A manager who has given a reason, with the single tickets that the request names.
    #[wire(2, since = V4)]
    Manager(Vec<TicketId>),
}

impl Requester {
    /// The buyer or staff, unless a manager has `overruled` the terms.
    #[must_use]
    pub fn of(by_staff: bool, overruled: Option<&[TicketId]>) -> Self {
        match overruled {
            Some(tickets) => Self::Manager(tickets.to_vec()),
            None if by_staff => Self::Staff,
            None => Self::Buyer,
        }
    }

    /// Also true for a manager.
    #[must_use]
    pub const fn is_staff(&self) -> bool {
        !matches!(self, Self::Buyer)
    }

    /// Whether slots may have begun, and visitors may have been admitted.
    #[must_use]
    pub const fn is_manager(&self) -> bool {
        matches!(self, Self::Manager(_))
    }

    /// The single tickets that a manager names.
    #[must_use]
    pub fn tickets(&self) -> &[TicketId] {
        match self {
            Self::Manager(tickets) => tickets,
            Self::Buyer | Self::Staff => &[],
        }
    }
}

/// A manager refunds or moves tickets, whatever their terms say, also after their slot or their scan. The router has
/// checked the role.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Overrule {
    /// For the audit log.
    pub reason: String,
    /// Single tickets. A cancellation takes them besides its lines; an exchange does not keep them.
    pub tickets: Vec<TicketId>,
    /// What the manager does.
    pub change: Overruled,
}

/// See [`Overrule`]. The outcome is that of the ordinary command.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum Overruled {
    /// Like [`Operation::Cancel`](crate::command::Operation::Cancel).
    #[wire(0, since = V4)]
    Cancel {
        /// The booking.
        booking: BookingId,
        /// Whole lines. Without lines and tickets, everything is refunded, with all fees.
        lines: Vec<u16>,
        /// How the money is refunded.
        payment: Option<Payment>,
    },
    /// Like [`Operation::Rebook`](crate::command::Operation::Rebook).
    #[wire(1, since = V4)]
    Rebook {
        /// The booking.
        booking: BookingId,
        /// Random value for the secrets of the new tickets.
        nonce: u64,
        /// All lines after the exchange.
        lines: Vec<LineRequest>,
        /// How the difference is paid or refunded.
        payment: Option<Payment>,
    },
    /// Like [`OrderCommand::Report`](crate::orders::OrderCommand::Report).
    #[wire(2, since = V4)]
    Order {
        /// The order.
        order: OrderId,
        /// Random value for the secrets of new tickets.
        nonce: u64,
        /// The request for a cancellation or an exchange.
        report: Box<Report>,
    },
}

impl Overrule {
    /// The command's name in the audit log.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match &self.change {
            Overruled::Rebook { .. } => "move_tickets",
            Overruled::Order { report, .. } if matches!(**report, Report::ExchangeRequested { .. }) => "move_tickets",
            Overruled::Cancel { .. } | Overruled::Order { .. } => "refund_tickets",
        }
    }
}
