//! Tests of refunds.

use rotunda_booking::orders::{Attention, RefundState};
use serde_json::json;

use crate::audit::Money;
use crate::museums::{AZULEJO, DAY, HOUR, MINUTE, PASS, TIDES};
use crate::world::World;

/// Two passes, and the shares of the two museums.
const PRICE: i64 = 2 * PASS.0;
const SHARES: [i64; 2] = [2 * PASS.1[0], 2 * PASS.1[1]];

#[test]
fn a_cancelled_leg_is_refunded_and_the_other_stays_valid() {
    let world = World::new();
    let order = world.order_pass();
    world.sell(order);
    let driven = world.cancel(order, 1);
    assert_eq!((driven.refusals, driven.problems), (vec![], vec![]));
    let money = world.money(order);
    assert_eq!((money.refunded, money.tickets), (SHARES[1], SHARES[0]));
    assert_eq!(world.cancel(order, 1).refusals.len(), 1, "it is cancelled already");
    world.cancel(order, 0);
    assert_eq!(world.money(order).refunded, PRICE);
    assert_eq!(world.audit(&[order]), Ok(()));
}

#[test]
fn visits_that_a_museum_cancels_are_refunded() {
    let world = World::new();
    let order = world.order_pass();
    world.sell(order);
    world.close_day(AZULEJO, order);
    world.work_for(MINUTE);
    world.close_day(TIDES, order);
    world.work_for(MINUTE);
    let refunded: Vec<i64> = world
        .order(order)
        .order
        .state
        .refunds
        .iter()
        .map(|refund| refund.amount)
        .collect();
    assert_eq!(refunded, [SHARES[1], SHARES[0]]);
    assert_eq!(world.money(order).refunded, PRICE);
    assert_eq!(world.audit(&[order]), Ok(()));
}

#[test]
fn a_refund_without_a_clear_answer_is_paid_once() {
    for fault in [
        "lost_before_effect",
        "lost_after_effect",
        "slow_before_effect",
        "slow_after_effect",
        "error_before_effect",
        "error_after_effect",
        "rate_limited",
    ] {
        let world = World::new();
        let order = world.order_pass();
        world.sell(order);
        world.faults(json!([{ "on": "create_refund", "fault": fault, "times": 2, "delay_ms": 30_000 }]));
        world.cancel(order, 1);
        world.work_for(HOUR);
        assert_eq!(world.money(order).refunded, SHARES[1], "{fault}");
        assert_eq!(world.audit(&[order]), Ok(()), "{fault}");
    }
}

/// Each round of a refund has a new idempotency key. A new round does not count as progress of the order, so the pauses
/// between attempts grow.
#[test]
fn a_provider_that_fails_for_days_is_asked_ever_more_rarely() {
    let world = World::new();
    let order = world.order_pass();
    world.sell(order);
    world.faults(json!([{ "on": "create_refund", "fault": "error_before_effect" }]));
    world.cancel(order, 1);
    world.work_for(DAY);
    let refund = &world.order(order).order.state.refunds[0];
    assert!(refund.round < 600, "{} rounds in a day", refund.round);
    let attention = world.order(order).order.attention();
    assert!(matches!(attention[..], [Attention::Stuck(_)]), "{attention:?}");
    world.faults(json!([]));
    world.work_for(HOUR);
    assert_eq!(world.money(order).refunded, SHARES[1]);
    assert_eq!(world.audit(&[order]), Ok(()));
}

#[test]
fn a_refund_that_fails_weeks_later_is_listed_for_staff() {
    let world = World::new();
    let order = world.order_pass();
    world.sell(order);
    world.faults(json!([{ "fault": "refund_fails_later", "delay_ms": 20 * DAY }]));
    world.cancel(order, 0);
    assert_eq!(world.order(order).order.state.refunds[0].state, RefundState::Succeeded);
    world.deliver_webhooks();
    world.work_for(21 * DAY);
    world.deliver_webhooks();
    let owed = Money {
        captured: PRICE,
        refunded: 0,
        owed: SHARES[0],
        tickets: SHARES[1],
    };
    assert_eq!(world.money(order), owed);
    assert_eq!(world.order(order).order.attention(), [Attention::RefundFailed(0)]);
    assert_eq!(world.audit(&[order]), Ok(()));
}

#[test]
fn a_refund_that_takes_weeks_is_read_until_it_ends() {
    for (fault, state, refunded) in [
        ("refund_pending", RefundState::Succeeded, SHARES[0]),
        ("refund_fails", RefundState::Failed, 0),
        ("refund_requires_action", RefundState::Failed, 0),
    ] {
        let world = World::new();
        let order = world.order_pass();
        world.sell(order);
        world.faults(json!([{ "fault": fault, "delay_ms": 20 * DAY }]));
        world.cancel(order, 0);
        assert_eq!(world.order(order).order.state.refunds[0].state, RefundState::Pending);
        assert_eq!(world.audit(&[order]), Ok(()), "{fault}");
        // No webhook arrives.
        world.work_for(22 * DAY);
        assert_eq!(world.order(order).order.state.refunds[0].state, state, "{fault}");
        assert_eq!(world.money(order).refunded, refunded, "{fault}");
        assert_eq!(world.audit(&[order]), Ok(()), "{fault}");
    }
}

/// The bank gives the buyer the money back, so a refund would pay twice.
#[test]
fn a_disputed_payment_is_not_refunded() {
    for is_known in [true, false] {
        let world = World::new();
        let order = world.order_pass();
        world.sell(order);
        world.deliver_webhooks();
        let payment = world.book()[0]["id"].as_str().unwrap().to_owned();
        assert!(world.bank(&payment, "chargeback"));
        if is_known {
            world.deliver_webhooks();
        }
        world.cancel(order, 1);
        world.work_for(DAY);
        let attention = world.order(order).order.attention();
        assert_eq!(attention, [Attention::RefundOfDisputedPayment(0)], "{is_known}");
        assert_eq!(world.money(order).refunded, 0);
        assert_eq!(world.audit(&[order]), Ok(()));

        // A worker learns that the museum has won, even without a webhook. The fake provider still refuses the refund.
        assert!(world.bank(&payment, "won"));
        world.work_for(DAY);
        let attention = world.order(order).order.attention();
        assert_eq!(attention, [Attention::RefundFailed(0)], "{is_known}");
    }
}

#[test]
fn an_inquiry_of_the_bank_does_not_stop_a_refund() {
    let world = World::new();
    let order = world.order_pass();
    world.sell(order);
    let payment = world.book()[0]["id"].as_str().unwrap().to_owned();
    assert!(world.bank(&payment, "inquiry"));
    world.deliver_webhooks();
    world.cancel(order, 1);
    assert_eq!(world.money(order).refunded, SHARES[1]);
    assert_eq!(world.audit(&[order]), Ok(()));
}
