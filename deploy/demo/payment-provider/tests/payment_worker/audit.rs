//! Compares the provider's book (its list of payments), the orders, the tickets and the ledgers after all faults have
//! ended and all orders are settled.

use std::collections::BTreeMap;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::Account;
use rotunda_booking::orders::{OrderId, OrderStatus, OrderView, RefundState, TaskId};
use rotunda_booking::outcome::BookingStatus;
use rotunda_booking::query::{Answer, MAX_LEDGER_LINES, Query};
use rotunda_payments::worker::order_number;

use crate::buyer::tickets;
use crate::museums::MUSEUMS;
use crate::world::World;

/// Money of one order, in cents.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Money {
    pub(crate) captured: i64,
    pub(crate) refunded: i64,
    /// Refunds that wait for staff: the provider could not deliver the money, or the payment is disputed.
    pub(crate) owed: i64,
    /// Price of the valid tickets.
    pub(crate) tickets: i64,
}

/// An order's balances of the accounts `provider` and `clearing`, summed over the ledgers of all museums.
#[derive(Default)]
struct Postings {
    provider: i64,
    clearing: i64,
}

impl World {
    pub(crate) fn money(&self, order: OrderId) -> Money {
        let mut money = Money {
            tickets: self.legs(order).iter().map(|booking| tickets(booking).0).sum(),
            ..Money::default()
        };
        for payment in self.book() {
            if payment["metadata"]["rotunda_order"] == order_number(&order) {
                money.captured += payment["captured"].as_i64().unwrap();
                money.refunded += payment["refunded"].as_i64().unwrap();
            }
        }
        let order = self.order(order).order;
        for refund in &order.state.refunds {
            let is_disputed = order.payments[usize::from(refund.payment)].is_disputed;
            if refund.state == RefundState::Failed || refund.state == RefundState::Requested && is_disputed {
                money.owed += refund.amount;
            }
        }
        money
    }

    /// Whether an order has ended, and at most waits for refunds that are under way or for a decision of staff.
    pub(crate) fn is_settled(&self, order: &OrderView) -> bool {
        let record = &order.order;
        let is_left = |step: &rotunda_booking::orders::Instruction| match step {
            rotunda_booking::orders::Instruction::ReadRefund(_) => false,
            rotunda_booking::orders::Instruction::Refund(refund) => {
                let payment = record.state.refunds[usize::from(*refund)].payment;
                !record.payments[usize::from(payment)].is_disputed
            }
            _ => true,
        };
        matches!(record.state.status, OrderStatus::Done | OrderStatus::Aborted)
            && !record.instructions().iter().any(is_left)
    }

    /// Checks that money, tickets and ledgers agree about all orders, which must be settled. Returns the first
    /// contradiction.
    pub(crate) fn audit(&self, orders: &[OrderId]) -> Result<(), String> {
        if let Some(task) = self.tasks().iter().find(|task| matches!(task.task, TaskId::Leg(_))) {
            return Err(format!("a leg has a task left: {task:?}"));
        }
        let mut postings = self.postings(orders);
        let (mut book, mut ledger) = (0, 0);
        for payment in self.book() {
            book += payment["captured"].as_i64().unwrap() - payment["refunded"].as_i64().unwrap();
            if payment["status"] == "requires_capture" {
                return Err(format!("money stays reserved: {payment}"));
            }
        }
        for order in orders {
            let fail = |what: String| Err(format!("order {}: {what}", order_number(order)));
            let view = self.order(*order);
            if !self.is_settled(&view) {
                return fail(format!("something is left to do: {:?}", view.order.instructions()));
            }
            let legs = self.legs(*order);
            let sold = legs.iter().filter(|leg| leg.confirmed_at.is_some()).count();
            if sold != 0 && sold != view.order.legs.len()
                || (sold > 0) != (view.order.state.status == OrderStatus::Done)
            {
                return fail(format!(
                    "{sold} legs were sold, and the order is {:?}",
                    view.order.state.status
                ));
            }
            if let Some(held) = legs.iter().find(|leg| leg.status == BookingStatus::Held) {
                return fail(format!("the places of {} stay held", held.reference));
            }
            if view.order.state.status == OrderStatus::Aborted && self.was_charged(*order) {
                return fail("the buyer was charged while all places were safe, and got no tickets".to_owned());
            }
            let money = self.money(*order);
            if money.captured - money.refunded - money.owed != money.tickets {
                return fail(format!("money and tickets differ: {money:?}"));
            }
            if money.owed > 0 && view.order.attention().is_empty() {
                return fail(format!("{} is owed, and nobody is told", money.owed));
            }
            let posted = postings.remove(order).unwrap_or_default();
            let blocked = view
                .order
                .state
                .refunds
                .iter()
                .filter(|refund| refund.state == RefundState::Requested);
            let blocked: i64 = blocked.map(|refund| refund.amount).sum();
            if posted.clearing + blocked != 0 {
                return fail(format!(
                    "its clearing account has {}, not {}",
                    posted.clearing, -blocked
                ));
            }
            if posted.provider != money.captured - money.refunded {
                return fail(format!(
                    "the ledger has {} at the provider, but {money:?}",
                    posted.provider
                ));
            }
            ledger += posted.provider;
        }
        if book != ledger {
            return Err(format!("the provider's book has {book}, the orders have {ledger}"));
        }
        Ok(())
    }

    /// Whether a worker has captured an authorised payment of the order. Payments that the provider captures
    /// immediately do not count.
    fn was_charged(&self, order: OrderId) -> bool {
        let captures = self.state.lock().captures.clone();
        self.book().iter().any(|payment| {
            let is_captured = payment["captured"].as_i64() > Some(0);
            let id = payment["id"].as_str().unwrap();
            payment["metadata"]["rotunda_order"] == order_number(&order) && is_captured && captures.contains(id)
        })
    }

    /// An order's balance of the account `clearing`, over all museums.
    pub(crate) fn clearing(&self, order: OrderId) -> i64 {
        self.postings(&[order])[&order].clearing
    }

    fn postings(&self, orders: &[OrderId]) -> BTreeMap<OrderId, Postings> {
        let mut orders_of: BTreeMap<(VenueNo, u64), OrderId> = BTreeMap::new();
        for order in orders {
            let legs = self.order(*order).order.legs;
            let bookings = legs.iter().filter_map(|leg| leg.booking);
            orders_of.extend(bookings.map(|booking| ((booking.venue, booking.seq), *order)));
        }
        let mut postings: BTreeMap<OrderId, Postings> = BTreeMap::new();
        for venue in MUSEUMS {
            let query = Query::Ledger {
                venue,
                after: 0,
                limit: MAX_LEDGER_LINES,
            };
            let Answer::Ledger { lines, last, .. } = self.query(&query) else {
                panic!("museum {} has no ledger", venue.0);
            };
            assert_eq!(lines.len() as u64, last, "all lines fit into one answer");
            for line in lines {
                let Some(order) = orders_of.get(&(venue, line.booking)) else {
                    continue;
                };
                let sums = postings.entry(*order).or_default();
                for posting in line.postings {
                    match posting.account {
                        // Fees are compared in `reconciliation`.
                        Account::Provider | Account::Fees => sums.provider += posting.amount,
                        Account::Clearing => sums.clearing += posting.amount,
                        _ => {}
                    }
                }
            }
        }
        postings
    }
}
