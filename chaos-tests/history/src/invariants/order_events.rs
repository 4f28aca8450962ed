//! Invariant I19: an order that is done has exactly one event `order.confirmed`, and any other order has none. Each
//! refund that succeeded has one `order.refunded`, with its amount. A visit has at most one reminder, before it begins.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{OrderStatus, RefundState};
use rotunda_booking::query::EventKind;
use rotunda_booking::relay::{FeedEvent, OrderChange};
use rotunda_booking::time::Timestamp;
use rustc_hash::FxHashMap;

use super::Invariant;
use super::evidence::Evidence;
use super::orders::{self, FinalOrder};
use super::verdict::{Finding, Verdict};

/// The kinds of events that this invariant reads.
pub(super) const KINDS: [EventKind; 4] = [
    EventKind::OrderConfirmed,
    EventKind::OrderRefunded,
    EventKind::OrderReminder,
    EventKind::Rebooked,
];

pub(super) struct OrderEvents;

impl Invariant for OrderEvents {
    fn id(&self) -> &'static str {
        "I19"
    }

    fn promise(&self) -> &'static str {
        "a sale, a refund and a reminder have one event each"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        let mut of_orders: FxHashMap<(VenueNo, u64), Vec<(EventKind, OrderChange)>> = FxHashMap::default();
        for (id, shard) in &evidence.shards {
            for events in shard.replayed.events.values() {
                check_reminders(*id, events, &mut verdict);
                for (kind, change) in events.iter().filter_map(|event| Some((event.view.kind, event.order?))) {
                    let of_order = of_orders.entry((change.home, change.seq)).or_default();
                    of_order.push((kind, change));
                }
            }
        }
        let orders = orders::all(evidence);
        if orders.is_empty() && verdict.not_covered.is_empty() {
            let reason = "not exercised: the history has no orders";
            verdict.not_covered.push(reason.to_owned());
        }
        for order in &orders {
            let events = of_orders.remove(&(order.view.id.venue, order.view.id.seq));
            check_order(order, &events.unwrap_or_default(), &mut verdict);
        }
        verdict
    }
}

fn check_order(order: &FinalOrder<'_>, events: &[(EventKind, OrderChange)], verdict: &mut Verdict) {
    let of_kind = |kind| {
        events
            .iter()
            .filter(move |(known, _)| *known == kind)
            .map(|event| event.1)
    };
    let (status, confirmed) = (order.status(), of_kind(EventKind::OrderConfirmed).count());
    verdict.count("events of sales", confirmed as u64);
    if confirmed != usize::from(status == OrderStatus::Done) {
        verdict.add(order.finding(&format!("it is {status:?}, and has {confirmed} events order.confirmed")));
    }
    for (index, refund) in (0..).zip(&order.view.order.state.refunds) {
        let events = of_kind(EventKind::OrderRefunded).filter(|event| event.index == index);
        let amounts: Vec<i64> = events.filter_map(|event| event.amount).collect();
        verdict.count("events of refunds", amounts.len() as u64);
        let is_right = match refund.state {
            RefundState::Requested | RefundState::Pending => amounts.is_empty(),
            RefundState::Succeeded => amounts == [refund.amount],
            // A refund may fail after it has succeeded.
            RefundState::Failed => amounts.is_empty() || amounts == [refund.amount],
        };
        if !is_right {
            let (amount, state) = (refund.amount, refund.state);
            let text =
                format!("refund {index} of {amount} is {state:?}, but its events order.refunded say {amounts:?}");
            verdict.add(order.finding(&text));
        }
    }
}

/// The places of an exchange are a new visit.
fn check_reminders(shard: u64, events: &[FeedEvent], verdict: &mut Verdict) {
    let mut reminded: FxHashMap<&str, Vec<Timestamp>> = FxHashMap::default();
    for view in events.iter().map(|event| &event.view) {
        match (view.kind, &view.booking, &view.slot) {
            (EventKind::Rebooked, Some(booking), _) => drop(reminded.remove(booking.as_str())),
            (EventKind::OrderReminder, Some(booking), Some(slot)) => {
                verdict.count("reminders", 1);
                let visits = reminded.entry(booking).or_default();
                if visits.contains(&slot.start) || view.at >= slot.start {
                    let text = format!("booking {booking} got a second or a late reminder of {slot}");
                    verdict.add(Finding::new(text).entry(shard, view.index));
                }
                visits.push(slot.start);
            }
            _ => {}
        }
    }
}
