//! Tests of payments, from the order to the tickets.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::executor::block_on;
use rotunda_booking::orders::{DueTask, OrderStatus, PaymentState};
use rotunda_payments::Worker;
use rotunda_payments::worker::Reads;
use serde_json::json;

use crate::audit::Money;
use crate::buyer::{begin_payment, tickets};
use crate::cluster::Access;
use crate::museums::{AZULEJO, COACHES, DAY, HOUR, MINUTE, PASS, TIDES};
use crate::world::{World, dies_after};

/// Two passes.
const PRICE: i64 = 2 * PASS.0;

fn paid(refunded: i64) -> Money {
    Money {
        captured: PRICE,
        refunded,
        owed: 0,
        tickets: PRICE - refunded,
    }
}

#[test]
fn a_pass_for_two_museums_is_paid_once_and_gives_tickets_of_both() {
    let world = World::new();
    let order = world.order_pass();
    let sold = world.sell(order).order;
    assert_eq!(sold.state.status, OrderStatus::Done, "{sold:?}");
    let legs: Vec<_> = world.legs(order).iter().map(tickets).collect();
    assert_eq!(legs, [(2 * PASS.1[0], 2), (2 * PASS.1[1], 2)]);
    assert_eq!(world.money(order), paid(0));
    assert_eq!(world.book().len(), 1);
    assert_eq!(world.tasks(), [], "nothing is left to do");
    assert_eq!(world.audit(&[order]), Ok(()));
}

/// The bug of issue #74 of pretix, another ticket shop: the buyer paid after the places were gone, and the money was
/// kept.
#[test]
fn money_for_places_that_are_gone_is_returned() {
    for (card, captured) in [("ok", 0), ("ideal", PRICE)] {
        let world = World::new();
        let order = world.order_pass();
        let page = world.begin_payment(order);
        world.pass(40 * MINUTE);
        assert!(world.sell_out(AZULEJO));
        assert!(world.pay(&page, card), "the page is open for an hour");
        world.work_for(HOUR);
        assert_eq!(world.order(order).order.state.status, OrderStatus::Aborted);
        let returned = Money {
            captured,
            refunded: captured,
            ..Money::default()
        };
        assert_eq!(world.money(order), returned, "{card}");
        assert_eq!(world.audit(&[order]), Ok(()));
    }
}

/// The bug of issue #1254 of alf.io, another ticket shop: the second attempt used the idempotency key of the first, so
/// the provider repeated its refusal.
#[test]
fn after_a_declined_card_the_buyer_can_try_another() {
    let world = World::new();
    let order = world.order_pass();
    let page = world.begin_payment(order);
    assert!(!world.pay(&page, "declined"));
    assert_eq!(world.confirm(order).order.order.state.status, OrderStatus::Open);
    // The buyer goes back to the shop, tries a new page, and then the first one again.
    let second = world.begin_payment(order);
    assert_ne!(second, page);
    assert!(!world.pay(&second, "three_d_secure_refused"));
    assert!(world.pay(&page, "three_d_secure"));
    assert_eq!(world.confirm(order).order.order.state.status, OrderStatus::Done);
    assert!(!world.pay(&second, "ok"), "the other page is closed");
    assert_eq!(world.money(order), paid(0));
    assert_eq!(world.audit(&[order]), Ok(()));
}

/// The bug of issue #343 of pretix, another ticket shop: refunding a double payment voided the ticket.
#[test]
fn of_two_payments_one_is_returned_and_the_tickets_stay_valid() {
    for card in ["ok", "bancontact"] {
        let world = World::new();
        let order = world.order_pass();
        let pages = [world.begin_payment(order), world.begin_payment(order)];
        assert!(pages.iter().all(|page| world.pay(page, card)));
        world.confirm(order);
        world.work_for(HOUR);
        let money = world.money(order);
        assert_eq!(
            (money.captured - money.refunded, money.tickets),
            (PRICE, PRICE),
            "{card}"
        );
        assert_eq!(world.audit(&[order]), Ok(()));
    }
}

#[test]
fn money_that_comes_within_an_hour_after_the_order_lapsed_still_buys_the_places() {
    let world = World::new();
    let order = world.order_pass();
    let page = world.begin_payment(order);
    world.work_for(50 * MINUTE);
    assert_eq!(world.order(order).order.state.status, OrderStatus::Lapsed);
    assert!(world.pay(&page, "ok"));
    world.work_for(HOUR);
    assert_eq!(world.order(order).order.state.status, OrderStatus::Done);
    assert_eq!(world.audit(&[order]), Ok(()));
}

#[test]
fn a_buyer_who_never_pays_costs_nobody_anything() {
    let world = World::new();
    let order = world.order_pass();
    let page = world.begin_payment(order);
    world.work_for(3 * HOUR);
    let ended = world.order(order).order;
    assert_eq!(ended.state.status, OrderStatus::Aborted);
    assert_eq!(ended.state.payments[0].state, PaymentState::Voided);
    assert!(!world.pay(&page, "ok"), "the page is closed");
    assert!(world.place(&[TIDES, AZULEJO], 4, None).is_some(), "all places are free");
    assert_eq!(world.audit(&[order]), Ok(()));
}

/// The provider stores the errors 500 under the idempotency key, and repeats them for a retry with the same key. The
/// other faults lose or delay the answer, or refuse the request.
#[test]
fn a_capture_without_a_clear_answer_is_taken_once() {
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
        let page = world.begin_payment(order);
        assert!(world.pay(&page, "ok"));
        world.faults(json!([{ "on": "capture", "fault": fault, "times": 2, "delay_ms": 30_000 }]));
        world.confirm(order);
        world.work_for(10 * MINUTE);
        assert_eq!(world.order(order).order.state.status, OrderStatus::Done, "{fault}");
        assert_eq!(world.money(order), paid(0), "{fault}");
        assert_eq!(world.audit(&[order]), Ok(()), "{fault}");
    }
}

#[test]
fn while_the_provider_is_down_an_order_waits_with_its_places() {
    let world = World::new();
    let order = world.order_pass();
    let page = world.begin_payment(order);
    assert!(world.pay(&page, "ok"));
    // The router dies between the decision to capture and the capture.
    let view = world.order(order);
    let is_capturing = || world.order(order).order.state.status == OrderStatus::Capturing;
    let found = (1..100).any(|polls| {
        let _ = dies_after(polls, world.worker().drive(view.clone(), Reads::Now));
        is_capturing()
    });
    assert!(found);
    world.state.lock().provider_is_down = true;
    let problems = world.work_for(8 * HOUR);
    assert!(is_capturing());
    assert!(
        (20..100).contains(&problems.len()),
        "{} attempts in eight hours",
        problems.len()
    );
    assert!(!world.order(order).order.attention().is_empty(), "operators see it");
    world.state.lock().provider_is_down = false;
    world.work_for(HOUR);
    assert_eq!(world.money(order), paid(0));
    assert_eq!(world.audit(&[order]), Ok(()));
}

#[test]
fn an_authorisation_that_ends_before_the_capture_frees_the_places() {
    let world = World::new();
    let order = world.order_pass();
    let page = world.begin_payment(order);
    assert!(world.pay(&page, "ok"));
    world.faults(json!([{ "on": "capture", "fault": "lost_before_effect" }]));
    world.confirm(order);
    world.work_for(8 * DAY);
    assert_eq!(world.order(order).order.state.status, OrderStatus::Aborted);
    assert_eq!(world.money(order), Money::default());
    assert!(world.place(&[TIDES, AZULEJO], 4, None).is_some(), "all places are free");
    assert_eq!(world.audit(&[order]), Ok(()));
}

/// Each round lets the routers die one step later than the round before. Other routers finish the order.
#[test]
fn a_router_can_die_between_any_two_steps() {
    let mut deaths = 0;
    for polls in 1.. {
        let world = World::new();
        let order = world.place(&[COACHES, TIDES, AZULEJO], 1, None).unwrap();
        let begun = dies_after(polls, begin_payment(&world.worker(), order)).is_some();
        world.work_for(MINUTE);
        let page = world
            .order(order)
            .order
            .payments
            .first()
            .and_then(|payment| payment.redirect_url.clone());
        let page = page.unwrap_or_else(|| world.begin_payment(order));
        assert!(world.pay(&page, "ok"));
        let confirmed = dies_after(polls, world.worker().drive(world.order(order), Reads::Now)).is_some();
        world.work_for(HOUR);
        assert_eq!(
            world.order(order).order.state.status,
            OrderStatus::Done,
            "after {polls} polls"
        );
        assert_eq!(world.audit(&[order]), Ok(()), "after {polls} polls");
        if begun && confirmed {
            break;
        }
        deaths += 1;
    }
    assert!(deaths > 10, "{deaths} steps");
}

#[test]
fn two_routers_that_drive_one_order_sell_it_once() {
    let world = World::new();
    let order = world.order_pass();
    let page = world.begin_payment(order);
    assert!(world.pay(&page, "ok"));
    let (first, second) = (world.worker(), world.worker());
    let view = world.order(order);
    let both = futures::future::join(first.drive(view.clone(), Reads::Now), second.drive(view, Reads::Now));
    let (first, second) = block_on(both);
    assert!(first.is_ok() && second.is_ok());
    world.work_for(HOUR);
    assert_eq!(world.money(order), paid(0));
    assert_eq!(world.audit(&[order]), Ok(()));
}

#[test]
fn a_router_without_a_provider_leaves_orders_to_the_others() {
    let world = World::new();
    let order = world.order_pass();
    let page = world.begin_payment(order);
    assert!(world.pay(&page, "ok"));
    let due = |task: &DueTask| task.due.0;
    world.pass(world.tasks().iter().map(due).min().unwrap() - world.now().0);
    let without_provider = Worker::new(Arc::new(Access(world.state.clone())), BTreeMap::new());
    let work = |worker: &Worker| block_on(worker.work_off(TIDES)).unwrap();
    assert_eq!(work(&without_provider).due, 0);
    assert_eq!(work(&world.worker()).finished.len(), 1);
    assert_eq!(world.order(order).order.state.status, OrderStatus::Done);
}
