//! Tests of webhooks. A webhook only names a payment that a router should read. No state is taken from it.

use futures::executor::block_on;
use rotunda_booking::orders::{Attention, OrderStatus};
use rotunda_payment_provider::Webhook;
use rotunda_payments::Worker;
use rotunda_payments::worker::{Reads, WebhookProblem};
use serde_json::json;

use crate::museums::{DAY, HOUR, MINUTE};
use crate::provider::headers;
use crate::world::{Shared, World, dies_after};

impl World {
    /// Delivers the webhooks that are due, as the router's listener does. Returns their number.
    pub(crate) fn deliver_webhooks(&self) -> usize {
        let mut delivered = 0;
        loop {
            let next = self.state.lock().next_webhook();
            let Some(webhook) = next else {
                return delivered;
            };
            self.deliver(&webhook).unwrap();
            delivered += 1;
        }
    }

    /// Returns whether the webhook is about an order of this cluster.
    fn deliver(&self, webhook: &Webhook) -> Result<bool, WebhookProblem> {
        block_on(deliver(&self.state, &self.worker(), webhook))
    }
}

/// Delivers a webhook to a router, which drives the order after it has answered.
pub(crate) async fn deliver(state: &Shared, worker: &Worker, webhook: &Webhook) -> Result<bool, WebhookProblem> {
    let accepted = worker
        .accept_webhook("stripe", &headers(webhook), webhook.body.as_bytes())
        .await;
    {
        let state = &mut *state.lock();
        let now = state.now.0 as u64;
        state
            .provider
            .webhook_answered(now, &webhook.delivery, accepted.is_ok());
    }
    let Some(order) = accepted? else {
        return Ok(false);
    };
    // If this fails, the order's task stays due, and a worker finishes it.
    let _ = worker.drive(order, Reads::Later).await;
    Ok(true)
}

#[test]
fn a_buyer_who_closes_the_browser_gets_the_tickets_by_the_webhook() {
    let world = World::new();
    let order = world.order_pass();
    let page = world.begin_payment(order);
    assert!(world.pay(&page, "ok"));
    assert!(world.deliver_webhooks() > 0);
    assert_eq!(world.order(order).order.state.status, OrderStatus::Done);
    assert_eq!(world.audit(&[order]), Ok(()));
}

/// The bug of issue #1067 of Hi.Events, another ticket shop: an order waited for an event that never came.
#[test]
fn webhooks_may_come_late_twice_or_never() {
    for fault in ["webhook_never", "webhook_twice", "webhook_late", "webhook_reordered"] {
        let world = World::new();
        world.faults(json!([{ "fault": fault, "delay_ms": 20 * MINUTE }]));
        let order = world.order_pass();
        let page = world.begin_payment(order);
        assert!(world.pay(&page, "ok"));
        for _ in 0..30 {
            world.deliver_webhooks();
            world.work_for(MINUTE);
        }
        assert_eq!(world.order(order).order.state.status, OrderStatus::Done, "{fault}");
        world.deliver_webhooks();
        assert_eq!(world.audit(&[order]), Ok(()), "{fault}");
    }
}

/// Two clusters can share an account at the provider, and their orders can have the same numbers.
#[test]
fn events_of_another_cluster_change_nothing() {
    let (ours, theirs) = (World::new(), World::with(1, None));
    let order = ours.order_pass();
    ours.begin_payment(order);
    let other = theirs.order_pass();
    theirs.sell(other);
    theirs.cancel(other, 1);
    let mut events = 0;
    loop {
        let next = theirs.state.lock().next_webhook();
        let Some(webhook) = next else { break };
        ours.deliver(&webhook).unwrap();
        events += 1;
    }
    assert!(events > 3);
    assert_eq!(ours.order(order).order.state.status, OrderStatus::Open);
    ours.work_for(3 * HOUR);
    assert_eq!(ours.audit(&[order]), Ok(()));
}

#[test]
fn a_webhook_that_the_cluster_cannot_record_is_sent_again() {
    let world = World::new();
    let order = world.order_pass();
    let page = world.begin_payment(order);
    assert!(world.pay(&page, "ok"));
    let webhook = world.state.lock().next_webhook().unwrap();
    world.state.lock().lost_commands = 100;
    assert!(matches!(world.deliver(&webhook), Err(WebhookProblem::Unavailable(_))));
    world.state.lock().lost_commands = 0;
    world.pass(MINUTE);
    assert!(world.deliver_webhooks() > 0);
    assert_eq!(world.order(order).order.state.status, OrderStatus::Done);
}

#[test]
fn a_forged_webhook_is_refused() {
    let world = World::new();
    let order = world.order_pass();
    let page = world.begin_payment(order);
    assert!(world.pay(&page, "ok"));
    let mut webhook = world.state.lock().next_webhook().unwrap();
    webhook.body.push(' ');
    assert!(matches!(world.deliver(&webhook), Err(WebhookProblem::Refused(_))));
    assert!(world.order(order).order.news.is_empty());
}

/// The provider repeats a webhook only until it is accepted, so what the webhook reported must survive the router.
#[test]
fn a_refund_that_fails_late_is_known_although_a_router_dies() {
    for polls in 1..16 {
        let world = World::new();
        let order = world.order_pass();
        world.sell(order);
        world.faults(json!([{ "fault": "refund_fails_later", "delay_ms": 20 * DAY }]));
        world.cancel(order, 0);
        world.deliver_webhooks();
        world.work_for(21 * DAY);
        let news = world.order(order).order.news_count;
        let webhook = world.state.lock().next_webhook().unwrap();
        dies_after(polls, deliver(&world.state, &world.worker(), &webhook));
        if world.order(order).order.news_count == news {
            world.deliver(&webhook).unwrap();
        }
        world.work_for(DAY);
        let attention = world.order(order).order.attention();
        assert_eq!(attention, [Attention::RefundFailed(0)], "after {polls} polls");
    }
}
