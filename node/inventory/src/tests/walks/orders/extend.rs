//! Extensions of orders in a walk. Their steps arrive late, twice or never, like all others.

use rotunda_booking::orders::{LegStep, MAX_EXTENSIONS, OrderId, OrderView, Report};
use rotunda_booking::outcome::{BookingStatus, Outcome};
use rotunda_booking::time::Timestamp;

use super::settle::Ending;
use crate::tests::walks::Walk;

impl Walk {
    /// Extends the order's other leg first, as a router does. An order of a walk has at most one.
    pub(super) fn begin_extension(&mut self, id: OrderId) {
        let record = self.order(id);
        let now = Timestamp(self.now);
        let other = record.legs.get(1).and_then(|leg| leg.booking);
        if other.is_some() && record.can_be_extended(now) {
            let until = record.extended_until(now);
            self.send_step(id, &record, 1, LegStep::Extend { until });
        } else {
            let legs_until = record.expires_at;
            self.report(id, Report::Extended { legs_until });
        }
    }

    /// Extends the order, unless the leg has refused.
    pub(super) fn leg_extended(&mut self, legs_until: Timestamp, outcome: &Outcome) {
        if let Outcome::Leg(view) = outcome {
            self.report(view.order, Report::Extended { legs_until });
        }
    }

    /// Checks that extensions do not add up, and that no hold ends before its order.
    pub(super) fn check_extension(&mut self, view: &OrderView) {
        let record = &view.order;
        assert!(record.extensions <= MAX_EXTENSIONS, "{record:?}");
        assert!(record.expires_at <= record.extended_until(view.time), "{record:?}");
        for booking in record.legs.iter().filter_map(|leg| leg.booking) {
            let booking = self.leg_booking(booking);
            // A later command of the same entry may have pinned an expired leg, which keeps its old deadline.
            if booking.status == BookingStatus::Held && self.order(view.id).state.can_be_paid() {
                assert!(
                    booking.expires_at >= Some(record.expires_at),
                    "{booking:?} of {record:?}"
                );
            }
        }
        if record.legs.len() > 1 && record.expires_at > record.extended_until(record.created_at) {
            self.orders.reached.insert(Ending::Extended);
        }
    }
}
