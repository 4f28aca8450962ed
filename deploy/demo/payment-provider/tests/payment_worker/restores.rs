//! Tests of orders whose two museums are restored from backups of different moments.

use std::pin::pin;

use rotunda_booking::orders::{OrderId, OrderStatus};
use rotunda_inventory::rows::MapRows;
use rotunda_payments::worker::{Difference, Reads};

use crate::museums::{AZULEJO, DAY, HOUR, MINUTE, PASS, TIDES};
use crate::world::{World, dies_after};

/// Sells two passes. Returns the order, and for both museums a backup of each state since the buyer began to pay.
fn sell_during_backups(world: &World) -> (OrderId, [Vec<MapRows>; 2]) {
    let order = world.order_pass();
    assert!(world.pay(&world.begin_payment(order), "ok"));
    let worker = world.worker();
    let mut driving = pin!(worker.drive(world.order(order), Reads::Now));
    let mut backups = [Vec::new(), Vec::new()];
    while dies_after(1, &mut driving).is_none() {
        for (venue, backups) in [TIDES, AZULEJO].into_iter().zip(&mut backups) {
            backups.push(world.state.lock().shards.backup(venue));
            backups.dedup();
        }
    }
    (order, backups)
}

#[test]
fn money_and_tickets_agree_after_a_restore_from_any_two_moments() {
    // The order is open, pinning, capturing, committed or done. Its second leg is held, pinned or finished.
    for (home, leg) in (0..5).flat_map(|home| (0..3).map(move |leg| (home, leg))) {
        for (outage, sells_out) in [(1_000, false), (3 * HOUR, false), (3 * HOUR, true)] {
            let case = format!("backups {home} and {leg}, restored after {outage} ms, sold out: {sells_out}");
            let world = World::new();
            let (order, [homes, legs]) = sell_during_backups(&world);
            assert_eq!((homes.len(), legs.len()), (5, 3));
            world.state.lock().shards.restore(TIDES, homes[home].clone());
            world.state.lock().shards.restore(AZULEJO, legs[leg].clone());
            world.pass(outage);
            if sells_out {
                world.sell_out(AZULEJO);
            }
            world.work_for(DAY);
            assert!(world.reconcile().iter().all(|line| line.difference.is_none()), "{case}");
            assert!(world.is_settled(&world.order(order)), "{case}");

            // An order that had not begun to capture gives up during a long outage. Any other keeps what it can.
            let expected = match (outage > MINUTE && home < 2, sells_out && leg == 0) {
                (true, _) => 0,
                (false, true) => 2 * PASS.1[0],
                (false, false) => 2 * PASS.0,
            };
            let money = world.money(order);
            assert_eq!(
                (money.tickets, money.captured - money.refunded),
                (expected, expected),
                "{case}"
            );
            assert_eq!(world.clearing(order), 0, "{case}");
        }
    }
}

#[test]
fn a_leg_that_the_backup_lacks_is_refunded_once() {
    let world = World::new();
    let backup = world.state.lock().shards.backup(AZULEJO);
    let order = world.order_pass();
    world.sell(order);
    world.state.lock().shards.restore(AZULEJO, backup);
    assert!(world.reconcile()[0].is_repaired);
    assert!(
        world
            .reconcile()
            .iter()
            .all(|line| !line.is_repaired && line.difference.is_none())
    );
    assert_eq!(world.book()[0]["refunded"], 2 * PASS.1[1]);
    assert_eq!(world.order(order).order.state.status, OrderStatus::Done);
}

#[test]
fn a_cancellation_that_the_backup_lacks_is_repeated() {
    let world = World::new();
    let order = world.order_pass();
    world.sell(order);
    let backup = world.state.lock().shards.backup(AZULEJO);
    world.cancel(order, 1);
    world.state.lock().shards.restore(AZULEJO, backup);
    assert!(world.audit(&[order]).is_err());
    world.reconcile();
    assert_eq!(world.audit(&[order]), Ok(()));
}

#[test]
fn a_cancellation_by_the_museum_that_the_backup_lacks_is_listed() {
    let world = World::new();
    let order = world.order_pass();
    world.sell(order);
    let backup = world.state.lock().shards.backup(AZULEJO);
    world.close_day(AZULEJO, order);
    world.work_for(MINUTE);
    world.state.lock().shards.restore(AZULEJO, backup);
    assert_eq!(world.reconcile()[0].difference, Some(Difference::Tickets));
}

#[test]
fn a_payment_whose_order_the_backup_lacks_is_listed_and_kept() {
    let world = World::new();
    let backup = world.state.lock().shards.backup(TIDES);
    let lost = world.order_pass();
    world.sell(lost);
    world.state.lock().shards.restore(TIDES, backup);
    let next = world.order_pass();
    assert_eq!(
        next.seq, lost.seq,
        "the payment must not be taken for that of the next order"
    );
    world.sell(next);
    let differences: Vec<_> = world.reconcile().iter().map(|line| line.difference).collect();
    assert_eq!(differences, [Some(Difference::UnknownPayment), None]);
    assert_eq!(world.book()[0]["refunded"], 0);
}

#[test]
fn a_lost_payment_is_not_taken_for_the_next_one_of_its_order() {
    let world = World::new();
    let order = world.place(&[TIDES], 1, None).unwrap();
    let backup = world.state.lock().shards.backup(TIDES);
    world.sell(order);
    world.state.lock().shards.restore(TIDES, backup);
    world.pass(MINUTE);
    world.sell(order);
    let differences: Vec<_> = world.reconcile().iter().map(|line| line.difference).collect();
    assert_eq!(differences, [Some(Difference::UnknownPayment), None]);
    assert_eq!(world.order(order).order.payments[0].fees.len(), 1);
}

#[test]
fn a_leg_that_forgot_its_cancellation_is_not_refunded_twice() {
    for restored in [&[AZULEJO][..], &[TIDES, AZULEJO]] {
        let world = World::new();
        let order = world.order_pass();
        world.sell(order);
        let backup = |venue: &_| (*venue, world.state.lock().shards.backup(*venue));
        let backups: Vec<_> = restored.iter().map(backup).collect();
        world.cancel(order, 1);
        for (venue, backup) in backups {
            world.state.lock().shards.restore(venue, backup);
        }
        world.close_day(AZULEJO, order);
        world.work_for(HOUR);
        assert_eq!(world.money(order).refunded, 2 * PASS.1[1], "{restored:?}");
        // If the order has forgotten the refund too, staff decide.
        assert_eq!(world.order(order).order.attention().len(), restored.len() - 1);
    }
}
