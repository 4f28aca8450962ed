//! The stored encodings of the commands and rows of relays. Logs, snapshots and backups contain them, so they must not
//! change. `UPDATE_GOLDEN=1` rewrites `testscripts/relay_encodings.hex`, which only a new line justifies.

use std::fmt::{Debug, Write as _};
use std::path::Path;

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::command::Operation;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{EventKind, EventPosition};
use rotunda_booking::relay::*;
use rotunda_booking::time::Timestamp;

use crate::bookings::RecordId;
use crate::keys::Key;
use crate::outbox::Event;
use crate::relay::{Deliveries, NamedId, VisitId, VisitRow};
use crate::values::{Row, decode_row, encode_row};

// Fields of the same type have different values, so that a change of their order shows.
const VENUE: VenueNo = VenueNo(3);
const ID: SubscriptionId = SubscriptionId { home: VENUE, seq: 0x2b };
const POSITION: EventPosition = EventPosition { row: 0x11, next: 0x12 };
const UNDELIVERED: Undelivered = Undelivered {
    before: POSITION,
    subject: 0x13,
    attempts: 2,
    due: Some(Timestamp(0x14)),
    was_unreachable: true,
};

#[derive(Default)]
struct Listing(String);

impl Listing {
    fn bytes(&mut self, name: &str, bytes: &[u8]) {
        write!(self.0, "{name}: ").unwrap();
        bytes.iter().for_each(|byte| write!(self.0, "{byte:02x}").unwrap());
        self.0.push('\n');
    }

    fn value<T: Wire + PartialEq + Debug>(&mut self, name: &str, value: &T) {
        let bytes = encode_row(value);
        assert_eq!(&decode_row::<T>(&[], &bytes).unwrap(), value);
        self.bytes(name, &bytes);
    }

    fn row<T: Row + PartialEq + Debug>(&mut self, name: &str, id: T::Id, row: &T) {
        let key: Key = T::key(id);
        self.bytes(&format!("key of {name}"), &key);
        self.value(name, row);
    }
}

fn sealed(key_number: u32) -> Sealed {
    Sealed {
        sealed: vec![0xaa],
        wrapped_key: vec![0xbb],
        key_number,
    }
}

fn attempts() -> Vec<Attempt> {
    let results = [AttemptResult::Delivered, AttemptResult::Failed, AttemptResult::Parked];
    let attempt = |result| Attempt {
        number: 0x21,
        kind: EventKind::OrderReminder,
        booking: Some("B".to_owned()),
        at: Timestamp(0x22),
        millis: 0x23,
        result,
        status: Some(0x24),
        detail: "d".to_owned(),
    };
    results.map(attempt).to_vec()
}

fn progress() -> Progress {
    Progress {
        sink: SinkId::Broker("b".to_owned()),
        revision: 1,
        lease: Some(2),
        relay: "r".to_owned(),
        serial: 3,
        position: POSITION,
        waiting: 4,
        parked: 5,
        dropped: 6,
        next_retry: Some(Timestamp(7)),
        last_success: Some(Timestamp(8)),
        failing_since: Some(Timestamp(9)),
    }
}

fn subscription() -> Subscription {
    Subscription {
        id: ID,
        revision: 1,
        target: Target {
            url: "u".to_owned(),
            description: "d".to_owned(),
            kinds: EventKind::ALL.to_vec(),
        },
        network: Some("n".to_owned()),
        venues: vec![VenueNo(4)],
        starts: vec![(VenueNo(5), 6)],
        secrets: Secrets {
            current: sealed(1),
            previous: Some((sealed(2), Timestamp(7))),
            notify: Some(sealed(3)),
        },
        created_at: Timestamp(8),
        state_since: Timestamp(9),
        disabled: Some(DisabledReason::Failing),
    }
}

fn template() -> MailTemplate {
    let [subject, text, html, reply_to] = ["s", "t", "h", "r"].map(|part| Some(part.to_owned()));
    MailTemplate {
        name: "all/de".to_owned(),
        subject,
        text,
        html,
        reply_to,
    }
}

fn commands() -> Vec<RelayCommand> {
    let known = subscription();
    let change = |change| RelayCommand::ChangeSubscription { seq: ID.seq, change };
    vec![
        RelayCommand::Lease {
            sink: SinkId::Mail,
            lease: 1,
            relay: "r".to_owned(),
            seen: 2,
            start: POSITION,
        },
        RelayCommand::Checkpoint {
            sink: SinkId::Webhook(ID),
            checkpoint: Checkpoint {
                lease: 1,
                serial: 2,
                position: POSITION,
                undelivered: Some(vec![UNDELIVERED]),
                attempts: attempts(),
                dropped: 3,
                last_success: Some(Timestamp(4)),
                failing_since: Some(Timestamp(5)),
                releases: true,
            },
        },
        RelayCommand::Rewind {
            sink: SinkId::Mail,
            to: Some(POSITION),
            start: None,
        },
        RelayCommand::Forget { sink: SinkId::Mail },
        RelayCommand::Remind { lead_minutes: 0x60 },
        RelayCommand::Subscribe(NewSubscription {
            target: known.target,
            network: known.network,
            venues: known.venues,
            starts: known.starts,
            secrets: known.secrets.clone(),
        }),
        change(SubscriptionChange::Edit {
            url: Some("u".to_owned()),
            description: Some("d".to_owned()),
            kinds: Some(vec![EventKind::Held]),
            notify: Some(None),
            enabled: Some(true),
        }),
        change(SubscriptionChange::RotateSecret {
            secret: sealed(1),
            overlap_minutes: 2,
        }),
        change(SubscriptionChange::Disable {
            reason: DisabledReason::Gone,
            revision: 2,
        }),
        change(SubscriptionChange::Rekey {
            secrets: known.secrets,
            revision: 2,
        }),
        RelayCommand::Unsubscribe { seq: ID.seq },
        RelayCommand::SetTemplate(template()),
    ]
}

#[test]
fn stored_encodings_do_not_change() {
    let mut listing = Listing::default();
    for command in commands() {
        listing.value(command.name(), &Operation::Relay(Box::new(command)));
    }
    // The replies to commands with a key are stored.
    for outcome in [RelayOutcome::Done, RelayOutcome::Subscription(subscription())] {
        listing.value("outcome", &Outcome::Relay(Box::new(outcome)));
    }
    let deliveries = Deliveries {
        undelivered: vec![UNDELIVERED],
        attempts: attempts(),
    };
    let (venue, seq, start) = (VENUE, ID.seq, Timestamp(0x31));
    listing.row("progress", NamedId::of_sink(venue, &progress().sink), &progress());
    listing.row("deliveries", NamedId::of_sink(venue, &SinkId::Webhook(ID)), &deliveries);
    listing.row("subscription", RecordId { venue, seq }, &subscription());
    listing.row("template", NamedId::new(venue, &template().name), &template());
    listing.row("visit", VisitId { venue, start, seq }, &VisitRow { reserved: 0 });
    for event in [
        Event::OrderConfirmed(1, 2),
        Event::OrderRebooked(1, 2, -3),
        Event::OrderCancelled(1, 2, 3),
        Event::OrderRefunded(1, 2, 3),
        Event::OrderRefundFailed(1, 2, 3),
        Event::OrderContactChanged(1),
        Event::Reminder(1, VENUE, 2, 4, 5, start),
        Event::SubscriptionDisabled(1),
    ] {
        listing.value(&format!("{event:?}"), &event);
    }
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testscripts/relay_encodings.hex");
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(&path, &listing.0).unwrap();
    }
    let recorded = std::fs::read_to_string(path).unwrap();
    assert_eq!(listing.0.lines().count(), recorded.lines().count());
    for (actual, recorded) in listing.0.lines().zip(recorded.lines()) {
        assert_eq!(actual, recorded);
    }
}
