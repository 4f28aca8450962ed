//! Relays and managers in a walk: they take leases, record positions, request reminders, and change subscriptions and
//! templates, often from an outdated state. At the end of every walk, the feeds must tell what happened to the orders.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use rotunda_booking::command::Operation;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{
    CancellationState, Contact, ExchangeState, OrderRecord, OrderStatus, RefundPurpose, RefundState,
};
use rotunda_booking::query::{Answer, EventKind, EventPosition, Query};
use rotunda_booking::relay::{
    Checkpoint, DisabledReason, FeedEvent, MailTemplate, NewSubscription, OrderChange, Progress, RelayAnswer,
    RelayCommand, RelayQuery, Secrets, SinkId, Subscription, SubscriptionChange, Target, Undelivered,
};
use rotunda_booking::time::{MINUTE, Timestamp};

use super::museum::start_of;
use super::steps::{Step, orders};
use super::{OTHER, VENUE, Walk};
use crate::keys::{self, Table};
use crate::queries;
use crate::relay::{Deliveries, VisitRow};
use crate::tests::audit::table;

/// The kind of command of a [`Step::Relay`].
#[derive(Clone, Copy, Debug)]
pub(super) enum RelayAction {
    Lease,
    Checkpoint,
    Rewind,
    Forget,
    Remind,
    Subscribe,
    ChangeSubscription,
    Unsubscribe,
    SetTemplate,
}

pub(super) fn relay_step() -> impl Strategy<Value = Step> {
    let action = prop_oneof![
        4 => Just(RelayAction::Lease),
        8 => Just(RelayAction::Checkpoint),
        2 => Just(RelayAction::Rewind),
        1 => Just(RelayAction::Forget),
        4 => Just(RelayAction::Remind),
        2 => Just(RelayAction::Subscribe),
        4 => Just(RelayAction::ChangeSubscription),
        1 => Just(RelayAction::Unsubscribe),
        2 => Just(RelayAction::SetTemplate),
    ];
    (action, 0..1000usize).prop_map(|(action, choice)| Step::Relay(action, choice))
}

fn sealed(choice: usize) -> Contact {
    Contact {
        sealed: choice.to_be_bytes().to_vec(),
        wrapped_key: vec![7; 32],
        key_number: 1,
    }
}

fn secrets(choice: usize) -> Secrets {
    Secrets {
        current: sealed(choice),
        previous: None,
        notify: None,
    }
}

impl Walk {
    fn relay_answer(&self, venue: VenueNo, query: RelayQuery) -> Option<RelayAnswer> {
        match queries::answer(&self.first.rows, &Query::Relay { venue, query }).unwrap() {
            Answer::Relay(answer) => Some(*answer),
            _ => None,
        }
    }

    /// Reads a venue's events in small pages, so that pages end within rows.
    fn feed(&self, venue: VenueNo) -> Vec<FeedEvent> {
        let (mut events, mut after) = (Vec::new(), EventPosition::default());
        loop {
            let (kinds, limit) = (Vec::new(), 7);
            let Some(RelayAnswer::Feed(page)) = self.relay_answer(venue, RelayQuery::Feed { after, kinds, limit })
            else {
                return events;
            };
            events.extend(page.events);
            after = page.end;
            if !page.more {
                return events;
            }
        }
    }

    /// The command is made from the rows before the pending entry, so earlier commands of that entry may outdate it.
    pub(super) fn relay_acts(&mut self, action: RelayAction, choice: usize) {
        let sink = [SinkId::Mail, SinkId::Broker("warehouse".to_owned())][choice % 2].clone();
        let progress = match self.relay_answer(VENUE, RelayQuery::Sink(sink.clone())) {
            Some(RelayAnswer::Sink(state)) => Some(state.progress),
            _ => None,
        };
        let subscriptions = table::<Subscription>(&self.first.rows, Table::Subscription);
        let subscription = subscriptions.get(choice / 8 % subscriptions.len().max(1));
        let (seq, revision) = subscription.map_or((0, 0), |(_, known)| (known.id.seq, known.revision));
        let positions = || self.feed(VENUE).iter().map(FeedEvent::before).collect::<Vec<_>>();
        let command = match action {
            RelayAction::Lease => RelayCommand::Lease {
                sink,
                lease: self.sent.len() as u64,
                relay: format!("relay-{}", choice % 3),
                seen: progress.map_or(0, |known| known.revision),
                start: EventPosition::default(),
            },
            RelayAction::Checkpoint => RelayCommand::Checkpoint {
                sink,
                checkpoint: checkpoint(progress.as_ref(), &positions(), choice / 2),
            },
            RelayAction::Rewind => RelayCommand::Rewind {
                sink,
                to: positions().get(choice / 4 % 16).copied(),
                start: (choice % 4 < 2).then(EventPosition::default),
            },
            RelayAction::Forget => RelayCommand::Forget { sink },
            // For the orders that were sold before this minute, in one slot.
            RelayAction::Remind => RelayCommand::Remind {
                lead_minutes: ((start_of(choice as u8).0 - self.now) / MINUTE + 1).max(0) as u32,
            },
            RelayAction::Subscribe => RelayCommand::Subscribe(NewSubscription {
                target: Target {
                    url: format!("https://books.example/{choice}"),
                    description: String::new(),
                    kinds: Vec::new(),
                },
                network: None,
                venues: Vec::new(),
                starts: Vec::new(),
                secrets: secrets(choice),
            }),
            RelayAction::ChangeSubscription => RelayCommand::ChangeSubscription {
                seq,
                change: change(revision, choice),
            },
            RelayAction::Unsubscribe => RelayCommand::Unsubscribe { seq },
            RelayAction::SetTemplate => RelayCommand::SetTemplate(MailTemplate {
                name: format!("all/{}", choice % 2),
                subject: (!choice.is_multiple_of(3)).then(|| choice.to_string()),
                ..MailTemplate::default()
            }),
        };
        self.queue(Operation::Relay(Box::new(command)));
    }

    /// Checks the events of both venues, and the rows of sinks and visits.
    pub(super) fn check_feeds(&self) {
        for venue in [VENUE, OTHER] {
            let events = self.feed(venue);
            let numbers = events.iter().map(|event| event.view.number);
            assert!(numbers.eq(1..=events.len() as u64), "the numbers have no gaps");
            self.check_positions(venue, &events);
            check_reminders(&events);
            for (key, record) in table::<OrderRecord>(&self.first.rows, Table::Order) {
                if keys::venue_of(&key) == Some(venue) {
                    check_order(&record, keys::last_number(&key).unwrap(), &events);
                }
            }
        }
        self.check_rows_of_relays();
    }

    /// The binary search finds the same position as a scan.
    fn check_positions(&self, venue: VenueNo, events: &[FeedEvent]) {
        let times: BTreeSet<i64> = events.iter().map(|event| event.view.at.0).collect();
        for since in times.into_iter().flat_map(|at| [at, at + 1]).map(Timestamp) {
            let older = events.iter().take_while(|event| event.view.at < since).count();
            assert_eq!(
                self.relay_answer(venue, RelayQuery::Position(since)),
                Some(RelayAnswer::Position(EventPosition::before_row(older as u64 + 1))),
            );
        }
    }

    fn check_rows_of_relays(&self) {
        let mut lists: BTreeMap<_, _> = table::<Deliveries>(&self.first.rows, Table::Deliveries)
            .into_iter()
            .map(|(key, row)| (key[1..].to_vec(), row.undelivered))
            .collect();
        for (key, progress) in table::<Progress>(&self.first.rows, Table::Progress) {
            let list = lists.remove(&key[1..]).unwrap_or_default();
            let parked = list.iter().filter(|event| event.due.is_none()).count();
            assert_eq!(
                (progress.waiting as usize, progress.parked as usize),
                (list.len() - parked, parked)
            );
            assert_eq!(progress.next_retry.is_some(), progress.waiting > 0);
            assert!(list.iter().all(|event| event.before.next < progress.position.next));
        }
        assert_eq!(lists, BTreeMap::new(), "a forgotten sink has no list");
        let mut bookings = BTreeSet::new();
        for (key, _) in table::<VisitRow>(&self.first.rows, Table::Visit) {
            let is_first = bookings.insert((keys::venue_of(&key), keys::last_number(&key)));
            assert!(is_first, "a booking has one row in the index of visits");
        }
    }
}

fn checkpoint(progress: Option<&Progress>, positions: &[EventPosition], choice: usize) -> Checkpoint {
    let position = positions.last().copied().unwrap_or(EventPosition::before_row(1));
    let earlier = positions.iter().rev().skip(1).take(choice % 4).rev();
    let undelivered = earlier.map(|before| Undelivered {
        before: *before,
        subject: before.next % 2,
        attempts: 1,
        due: (before.next % 3 > 0).then_some(Timestamp(choice as i64)),
        was_unreachable: false,
    });
    Checkpoint {
        lease: progress.and_then(|known| known.lease).unwrap_or(0),
        serial: progress.map_or(0, |known| known.serial) + 1 + choice as u64 / 4 % 2,
        position,
        undelivered: (!choice.is_multiple_of(5)).then(|| undelivered.collect()),
        attempts: Vec::new(),
        dropped: 0,
        last_success: None,
        failing_since: None,
        releases: choice.is_multiple_of(7),
    }
}

fn change(revision: u32, choice: usize) -> SubscriptionChange {
    match choice % 4 {
        0 => SubscriptionChange::Edit {
            url: None,
            description: Some(choice.to_string()),
            kinds: None,
            notify: None,
            enabled: Some(!choice.is_multiple_of(3)),
        },
        1 => SubscriptionChange::RotateSecret {
            secret: sealed(choice),
            overlap_minutes: choice as u32 % 3,
        },
        2 => SubscriptionChange::Disable {
            reason: DisabledReason::Gone,
            revision,
        },
        _ => SubscriptionChange::Rekey {
            secrets: secrets(choice),
            revision,
        },
    }
}

/// A visit has one reminder, while its booking has tickets. The walk varies the lead, so an exchange may cause another.
fn check_reminders(events: &[FeedEvent]) {
    let mut reminded = BTreeMap::new();
    for view in events.iter().map(|event| &event.view) {
        match view.kind {
            EventKind::Confirmed | EventKind::Rebooked => drop(reminded.insert(&view.booking, BTreeSet::new())),
            EventKind::Cancelled => drop(reminded.remove(&view.booking)),
            EventKind::OrderReminder => {
                let start = view.slot.as_ref().unwrap().start;
                let visits = reminded.get_mut(&view.booking).expect("the booking has tickets");
                assert!(visits.insert(start) && view.at < start, "{view:?}");
            }
            _ => {}
        }
    }
}

/// Each step of an order has exactly one event, although workers have repeated their reports.
fn check_order(record: &OrderRecord, seq: u64, events: &[FeedEvent]) {
    let all_of = |kind| {
        let events = events.iter().filter(move |event| event.view.kind == kind);
        events.filter_map(|event| event.order).filter(|order| order.seq == seq)
    };
    let of_kind = |kind| all_of(kind).filter(|order| order.index != OrderChange::WITHOUT_PROVIDER);
    let indexes = |kind| {
        let mut indexes: Vec<_> = of_kind(kind).map(|order| usize::from(order.index)).collect();
        indexes.sort_unstable();
        indexes
    };
    let sum = |kind| of_kind(kind).map(|order| order.amount.unwrap()).sum::<i64>();
    fn such<T>(items: &[T], is_so: impl Fn(&T) -> bool) -> Vec<usize> {
        (0..items.len()).filter(|index| is_so(&items[*index])).collect()
    }
    let order = &record.state;
    let is_done = order.status == OrderStatus::Done;
    assert_eq!(of_kind(EventKind::OrderConfirmed).count(), usize::from(is_done));
    assert_eq!(
        indexes(EventKind::OrderRebooked),
        such(&order.exchanges, |known| known.state == ExchangeState::Done)
    );
    assert_eq!(
        indexes(EventKind::OrderCancelled),
        such(&order.cancellations, |known| known.state == CancellationState::Done)
    );
    // In a walk, no refund fails after it has succeeded.
    for (kind, state) in [
        (EventKind::OrderRefunded, RefundState::Succeeded),
        (EventKind::OrderRefundFailed, RefundState::Failed),
    ] {
        let refunds = such(&order.refunds, |known| known.state == state);
        assert_eq!(indexes(kind), refunds);
        assert_eq!(
            sum(kind),
            refunds.iter().map(|index| order.refunds[*index].amount).sum::<i64>()
        );
    }
    if is_done && order.instructions().is_empty() {
        let by_provider = sum(EventKind::OrderRefunded);
        let refunded: i64 = all_of(EventKind::OrderRefunded)
            .map(|order| order.amount.unwrap())
            .sum();
        let credits = order
            .credits
            .iter()
            .filter(|credit| !matches!(credit.purpose, RefundPurpose::Unused(_)));
        let credited: i64 = credits.map(|credit| credit.amount).sum();
        assert!(
            (credited - record.owed()..=credited).contains(&(refunded - by_provider)),
            "gift cards and counters have refunded what their events say, apart from what is owed: {record:?}"
        );
    }
    let changes = of_kind(EventKind::OrderContactChanged).count();
    assert_eq!(changes, usize::from(record.contact_changes));
    if is_done {
        assert_eq!(
            sum(EventKind::OrderConfirmed) + sum(EventKind::OrderRebooked) - sum(EventKind::OrderCancelled),
            order.remaining_total(),
            "the amounts of the events add up to the price of the valid tickets: {record:?}"
        );
    }
}

/// Mostly commands of relays, many in one entry, with late copies.
fn relay_steps() -> impl Strategy<Value = Vec<Step>> {
    let step = prop_oneof![
        12 => relay_step(),
        3 => (0..1000usize).prop_map(Step::Again),
        1 => (0..48i64).prop_map(Step::Later),
        5 => prop::bool::weighted(0.2).prop_map(Step::End),
    ];
    prop::collection::vec(step, 1..80)
}

/// Sells orders, and lets relays work before and after their places are exchanged.
fn run((sales, before, after): &(Vec<Step>, Vec<Step>, Vec<Step>)) -> Walk {
    let mut walk = Walk::new();
    sales.iter().for_each(|step| walk.step(step));
    walk.settle_orders();
    before.iter().for_each(|step| walk.step(step));
    walk.exchange_orders();
    after.iter().for_each(|step| walk.step(step));
    walk.settle_orders();
    walk.check_feeds();
    walk
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, ..ProptestConfig::default() })]

    #[test]
    fn commands_of_relays_keep_all_invariants(steps in (orders(), relay_steps(), relay_steps())) {
        run(&steps);
    }
}

/// Without this test, the checks above would also pass if the feeds had no such events.
#[test]
fn walks_reach_every_event_of_orders_and_subscriptions() {
    let mut runner = TestRunner::deterministic();
    let mut missing = EventKind::ALL[EventKind::OF_BOOKINGS.len()..].to_vec();
    for _ in 0..512 {
        let steps = (orders(), relay_steps(), relay_steps()).new_tree(&mut runner);
        let mut walk = run(&steps.unwrap().current());
        walk.cancel_everything();
        let events = walk.feed(VENUE);
        missing.retain(|kind| events.iter().all(|event| event.view.kind != *kind));
        if missing.is_empty() {
            return;
        }
    }
    panic!("no walk has {missing:?}");
}
