//! The order has changed between an event and its mail.

use rotunda_booking::orders::{Event, OrderStatus, RefundRecord, RefundState};
use rotunda_booking::query::EventKind;
use rotunda_mail::ComposeError;
use rotunda_mail::sample::{NOW, Sample};

use crate::support::{compose, english, pass, sold};

fn has_mail(sample: &Sample) -> bool {
    compose(sample, "en", &[]).unwrap().is_some()
}

#[test]
fn order_that_was_cancelled_gets_no_confirmation_change_or_reminder() {
    for sample in [sold(), sold().moved(0, 0), sold().reminded(0)] {
        assert!(has_mail(&sample));
        let event = sample.event.clone();
        assert!(!has_mail(&Sample {
            event,
            ..sample.cancelled(0, &[], false)
        }));
    }
}

#[test]
fn late_confirmation_leaves_out_cancelled_tickets() {
    let sample = sold()
        .cancelled(0, &[1], false)
        .with_event(EventKind::OrderConfirmed, 0);
    let (mail, tickets) = (english(&sample), &sample.legs[0].booking.tickets);
    assert_eq!(mail.images.len(), 2);
    assert!(mail.text.contains(&tickets[1].id.to_string()) && !mail.text.contains(&tickets[2].id.to_string()));
    assert!(mail.text.contains("Total: €28.00"), "{}", mail.text);
}

#[test]
fn confirmation_after_the_visit_neither_invites_nor_offers_a_refund() {
    let mail = english(&Sample {
        now: NOW.plus_minutes(3 * 24 * 60),
        ..sold()
    });
    assert!(
        !mail.text.contains("Come to") && !mail.text.contains("Until"),
        "{}",
        mail.text
    );
}

#[test]
fn only_the_last_change_of_a_museum_gets_a_mail() {
    assert!(!has_mail(
        &sold().moved(0, 0).moved(0, 0).with_event(EventKind::OrderRebooked, 0)
    ));
    assert!(has_mail(
        &pass().moved(0, 0).moved(1, 0).with_event(EventKind::OrderRebooked, 0)
    ));
}

#[test]
fn visit_that_has_begun_or_was_moved_gets_no_reminder() {
    let reminded = sold().reminded(0);
    let start = reminded.legs[0].booking.lines[0].slot.start;
    assert!(has_mail(&Sample {
        now: start.plus_minutes(-1),
        ..reminded.clone()
    }));
    assert!(!has_mail(&Sample {
        now: start,
        ..reminded.clone()
    }));
    assert!(!has_mail(&reminded.moved(0, 0).with_event(EventKind::OrderReminder, 0)));
}

#[test]
fn each_of_two_cancellations_names_its_own_lines() {
    let both = sold().cancelled(0, &[1], false).cancelled(0, &[], false);
    let (last, first) = (
        english(&both).text,
        english(&both.with_event(EventKind::OrderCancelled, 0)).text,
    );
    assert!(
        first.contains("1 child") && first.contains("€7.00") && !first.contains("adults"),
        "{first}"
    );
    assert!(
        last.contains("2 adults") && last.contains("€28.00") && !last.contains("child"),
        "{last}"
    );
}

#[test]
fn cancellation_waits_until_the_rest_of_the_pass_is_cancelled() {
    let mut sample = pass().cancelled(0, &[], false);
    sample.order.order.state.apply(Event::CancellationRequested {
        leg: 1,
        lines: Vec::new(),
        by_staff: false,
    });
    assert!(matches!(
        compose(&sample, "en", &[]),
        Err(ComposeError::Inconsistent(_))
    ));
}

#[test]
fn cancellation_before_an_exchange_does_not_name_the_new_lines() {
    let sample = sold()
        .cancelled(0, &[1], false)
        .moved(0, 0)
        .with_event(EventKind::OrderCancelled, 0);
    assert!(!english(&sample).text.contains("No longer valid"));
}

#[test]
fn refund_is_told_in_its_current_state() {
    let mut failed = sold().cancelled(0, &[], false).refunded(RefundState::Failed);
    assert!(!has_mail(&failed.clone().with_event(EventKind::OrderRefunded, 0)));
    let cancellation = english(&failed.clone().with_event(EventKind::OrderCancelled, 0));
    assert!(cancellation.text.contains("€35.00 could not be paid back"));
    failed.order.order.refunds.push(RefundRecord {
        provider_id: None,
        round_began: NOW,
        is_settled: true,
    });
    assert!(!has_mail(&failed));
}

#[test]
fn state_that_is_older_than_the_event_is_read_again() {
    let mut committed = sold();
    committed.order.order.state.status = OrderStatus::Committed;
    let kinds = [
        EventKind::OrderRebooked,
        EventKind::OrderCancelled,
        EventKind::OrderRefunded,
    ];
    for sample in kinds
        .map(|kind| sold().with_event(kind, 0))
        .into_iter()
        .chain([committed])
    {
        assert!(matches!(
            compose(&sample, "en", &[]),
            Err(ComposeError::Inconsistent(_))
        ));
    }
}
