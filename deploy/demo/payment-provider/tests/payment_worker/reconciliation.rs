//! Tests of fees, and of the comparison of the provider's statement with the orders.

use futures::executor::block_on;
use rotunda_booking::orders::Attention;
use rotunda_booking::query::{Answer, DayOfPayments, Query};
use rotunda_payments::statement::{Movement, StatementQuery};
use rotunda_payments::worker::{Difference, ReconciledLine};
use serde_json::json;

use crate::museums::{DAY, HOUR, MINUTE, START, TIDES};
use crate::world::World;

/// The provider's fee for two passes: 1.5 % of 38.00 euros, and 25 cents.
const FEE: i64 = 82;

impl World {
    /// Compares the whole statement. Returns its lines, oldest first.
    pub(crate) fn reconcile(&self) -> Vec<ReconciledLine> {
        let mut query = StatementQuery {
            from: START,
            to: self.now().plus_minutes(1),
            cursor: None,
        };
        let mut lines = Vec::new();
        loop {
            let page = block_on(self.worker().reconcile("stripe", &query)).unwrap();
            lines.extend(page.lines);
            query.cursor = page.next;
            if query.cursor.is_none() {
                lines.reverse();
                return lines;
            }
        }
    }

    /// For each line of the statement: its kind, whether its order was repaired, and the difference.
    fn results(&self) -> Vec<(Movement, bool, Option<Difference>)> {
        let lines = self.reconcile().into_iter();
        lines
            .map(|found| (found.line.kind, found.is_repaired, found.difference))
            .collect()
    }

    /// The report of payments of the first museum, for all time.
    fn payments_report(&self) -> DayOfPayments {
        let midnights = vec![START, self.now().plus_minutes(1)];
        match self.query(&Query::Payments {
            venue: TIDES,
            midnights,
        }) {
            Answer::Payments { mut days, .. } => days.remove(0),
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn the_fee_is_posted_once_with_its_payment() {
    for card in ["ok", "ideal"] {
        let world = World::new();
        let order = world.order_pass();
        assert!(world.pay(&world.begin_payment(order), card));
        world.confirm(order);
        assert_eq!(world.payments_report().fees, FEE, "{card}");
        world.cancel(order, 1);
        world.deliver_webhooks();
        assert_eq!(
            world.results(),
            [(Movement::Payment, false, None), (Movement::Refund, false, None)]
        );
        let report = world.payments_report();
        assert_eq!(
            (report.captured, report.refunded, report.refunds, report.fees),
            (3_800, 1_754, 1, FEE),
            "{card}"
        );
    }
}

#[test]
fn a_fee_that_the_provider_names_later_is_posted_from_the_statement() {
    let world = World::new();
    world.faults(json!([{ "fault": "fee_late", "delay_ms": MINUTE }]));
    let order = world.order_pass();
    assert!(world.pay(&world.begin_payment(order), "ideal"));
    world.confirm(order);
    world.work_for(HOUR);
    assert_eq!(world.payments_report().fees, 0);
    assert_eq!(world.results(), [(Movement::Payment, true, None)]);
    assert_eq!(world.results(), [(Movement::Payment, false, None)]);
    assert_eq!(world.payments_report().fees, FEE);
}

#[test]
fn a_refund_that_failed_without_a_webhook_is_found() {
    let world = World::new();
    let order = world.order_pass();
    world.sell(order);
    world.faults(json!([{ "fault": "refund_fails_later", "delay_ms": 20 * DAY }]));
    world.cancel(order, 0);
    world.work_for(21 * DAY);
    assert_eq!(world.order(order).order.attention(), []);
    assert_eq!(world.results()[2], (Movement::FailedRefund, true, None));
    assert_eq!(world.order(order).order.attention(), [Attention::RefundFailed(0)]);
    assert_eq!(world.audit(&[order]), Ok(()));
}

#[test]
fn a_chargeback_differs_until_the_museum_has_won() {
    let world = World::new();
    let order = world.order_pass();
    world.sell(order);
    let payment = world.book()[0]["id"].as_str().unwrap().to_owned();
    assert!(world.bank(&payment, "chargeback"));
    assert_eq!(
        world.results()[1],
        (Movement::Chargeback, false, Some(Difference::ChargedBack))
    );
    assert!(world.bank(&payment, "won"));
    let differences: Vec<_> = world.reconcile().iter().map(|line| line.difference).collect();
    assert_eq!(differences, [None; 3]);
    assert_eq!(world.payments_report().fees, FEE + 2_000);
}

#[test]
fn a_refund_made_in_the_dashboard_differs() {
    let world = World::new();
    world.sell(world.order_pass());
    world.refund_in_dashboard(world.book()[0]["id"].as_str().unwrap(), 500);
    assert_eq!(
        world.results(),
        [
            (Movement::Payment, false, None),
            (Movement::Refund, false, Some(Difference::NotInLedger))
        ]
    );
}

#[test]
fn a_long_statement_is_read_to_its_end() {
    let world = World::new();
    for _ in 0..40 {
        let order = world.order_pass();
        world.sell(order);
        world.cancel(order, 0);
        world.cancel(order, 1);
    }
    let differences: Vec<_> = world.reconcile().iter().map(|line| line.difference).collect();
    assert_eq!(differences, [None; 120]);
}
