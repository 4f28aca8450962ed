//! Invariant I15: the legs of an order, which are bookings at different venues, are all confirmed or none is. After an
//! order was committed, no leg may have lost its places. After it was aborted, no leg keeps any.

use rotunda_booking::orders::OrderStatus;
use rotunda_booking::outcome::{BookingStatus, BookingView};

use super::Invariant;
use super::evidence::Evidence;
use super::orders;
use super::verdict::Verdict;

pub(super) struct Legs;

impl Invariant for Legs {
    fn id(&self) -> &'static str {
        "I15"
    }

    fn promise(&self) -> &'static str {
        "an order has all of its tickets or none"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict::default();
        for order in orders::settled(evidence, &mut verdict) {
            verdict.count("legs", order.legs.len() as u64);
            verdict.count("orders with tickets", u64::from(order.status() == OrderStatus::Done));
            verdict.count("orders over several venues", u64::from(order.legs.len() > 1));
            let confirmed = order.legs.iter().filter(|leg| is_confirmed(leg)).count();
            let wanted = match order.status() {
                OrderStatus::Done => order.view.order.legs.len(),
                _ => 0,
            };
            let held = order
                .legs
                .iter()
                .filter(|leg| leg.status == BookingStatus::Held)
                .count();
            if confirmed != wanted {
                let (status, legs) = (order.status(), order.view.order.legs.len());
                verdict.add(order.finding(&format!(
                    "it is {status:?}, but {confirmed} of {legs} legs are confirmed"
                )));
            } else if held > 0 {
                verdict.add(order.finding(&format!("it has ended, but {held} legs still hold places")));
            }
        }
        // Once the order is committed, the money is taken, and each leg must be able to get its tickets.
        for order in orders::all(evidence) {
            let is_lost = |leg: &&&BookingView| !is_confirmed(leg) && leg.status != BookingStatus::Held;
            let lost = order.legs.iter().filter(is_lost).count();
            if order.status() == OrderStatus::Committed && lost > 0 {
                verdict.add(order.finding(&format!("it is committed, but {lost} legs have lost their places")));
            }
        }
        verdict
    }
}

/// Whether the leg was ever confirmed. It may have been cancelled since.
fn is_confirmed(leg: &BookingView) -> bool {
    leg.confirmed_at.is_some()
}
