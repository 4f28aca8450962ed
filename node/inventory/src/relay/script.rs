//! Lines of scripts about relays, subscriptions and templates: their commands and queries.
//!
//! ```text
//! lease mail 7 north seen=0 start=3      the relay `north` takes lease 7; a sink is `mail`, `broker:NAME` or `s1`
//! checkpoint mail 7/1 5 [releases]       checkpoint 1 of lease 7, with its position
//! checkpoint ... undelivered=2:a@10:05,3:b    event 2 of subject a is due at 10:05, event 3 is parked; `parked*9`
//! checkpoint ... delivered=3 failed=1 detail=timeout    numbers of attempts, and the text of the failed ones
//! rewind mail [to=2] [start=1], forget mail, remind 1440 (minutes before the visit)
//! subscribe s1 URL [kinds=booking.held,slot.changed] [description=Books] [notify=it@example.org] [only=2]
//! edit s1 [url=] [kinds=] [description=] [notify=ADDRESS|none] [enabled=true|false]
//! rotate s1 SECRET 60, disable s1 gone|failing 2, rekey s1 6 2    60: minutes of overlap; 6: key; 2: revision
//! unsubscribe s1, template confirmation/de [subject=] [text=] [html=] [reply_to=]
//! sink? mail, backlogs?, visits?, subscriptions?, templates?, position? 10:00
//! feed? [after=3] [kinds=order.confirmed] [limit=2], events? [after=3] [limit=2]
//! ```
//!
//! The position `3` is before event 3, the first of its row; `3.5` is before event 5 in that row. The text `x*9` is
//! nine times `x`.

#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

pub(crate) mod show;

use std::fmt::Write as _;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::{Answer, EventKind, EventPosition, Query};
use rotunda_booking::relay::{
    Attempt, AttemptResult, Checkpoint, DisabledReason, MailTemplate, NewSubscription, RelayAnswer, RelayCommand,
    RelayQuery, Secrets, SinkId, SubscriptionChange, Target, Undelivered,
};

use self::show::{show_event, show_page_end, show_relay_answer};
use crate::orders::script::sealed_contact;
use crate::tests::script::World;
use crate::tests::script::commands::instant;

/// Whether a relay sends the command. Such a command has no key.
pub(crate) fn is_of_relay(command: &RelayCommand) -> bool {
    matches!(
        command,
        RelayCommand::Lease { .. }
            | RelayCommand::Checkpoint { .. }
            | RelayCommand::Forget { .. }
            | RelayCommand::Remind { .. }
            | RelayCommand::ChangeSubscription {
                change: SubscriptionChange::Disable { .. },
                ..
            }
    )
}

fn option<'a>(words: &[&'a str], name: &str) -> Option<&'a str> {
    words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='))
}

fn text(word: &str) -> String {
    match word.split_once('*') {
        Some((text, times)) => text.repeat(times.parse().unwrap()),
        None => word.to_owned(),
    }
}

fn position(word: &str) -> EventPosition {
    let (row, next) = word.split_once('.').unwrap_or((word, word));
    EventPosition {
        row: row.parse().unwrap(),
        next: next.parse().unwrap(),
    }
}

fn kinds(words: &[&str]) -> Option<Vec<EventKind>> {
    let names = option(words, "kinds")?.split_terminator(',');
    Some(names.map(|name| EventKind::named(name).unwrap()).collect())
}

fn undelivered(list: &str) -> Vec<Undelivered> {
    let event = |before, subject: u8, due| Undelivered {
        before,
        subject: subject.into(),
        attempts: 3,
        due,
        was_unreachable: false,
    };
    if let Some(count) = list.strip_prefix("parked*") {
        let numbers = 1..=count.parse().unwrap();
        return numbers
            .map(|number| event(EventPosition::before_row(number), b'a', None))
            .collect();
    }
    let read = |word: &str| {
        let (before, rest) = word.split_once(':').unwrap();
        let due = rest.split_once('@').map(|(_, time)| instant(time));
        event(position(before), rest.as_bytes()[0], due)
    };
    list.split_terminator(',').map(read).collect()
}

impl World {
    /// The command of a line about relays; `None` if it is about something else.
    pub(crate) fn relay_command(&self, verb: &str, words: &[&str]) -> Option<RelayCommand> {
        let text_of = |name| option(words, name).map(text);
        let position_of = |name| option(words, name).map(position);
        let seq = || self.subscriptions.get(words[0]).map_or(999, |id| id.seq);
        let change = |change| RelayCommand::ChangeSubscription { seq: seq(), change };
        Some(match verb {
            "lease" => RelayCommand::Lease {
                sink: self.sink(words[0]),
                lease: words[1].parse().unwrap(),
                relay: text(words[2]),
                seen: option(words, "seen").unwrap().parse().unwrap(),
                start: position_of("start").unwrap_or_default(),
            },
            "checkpoint" => RelayCommand::Checkpoint {
                sink: self.sink(words[0]),
                checkpoint: self.checkpoint(words),
            },
            "rewind" => RelayCommand::Rewind {
                sink: self.sink(words[0]),
                to: position_of("to"),
                start: position_of("start"),
            },
            "forget" => RelayCommand::Forget {
                sink: self.sink(words[0]),
            },
            "remind" => RelayCommand::Remind {
                lead_minutes: words[0].parse().unwrap(),
            },
            "subscribe" => RelayCommand::Subscribe(NewSubscription {
                target: Target {
                    url: text(words[1]),
                    description: text_of("description").unwrap_or_default(),
                    kinds: kinds(words).unwrap_or_default(),
                },
                network: None,
                venues: Vec::from_iter(option(words, "only").map(|number| VenueNo(number.parse().unwrap()))),
                starts: Vec::new(),
                secrets: Secrets {
                    current: sealed_contact("first"),
                    previous: None,
                    notify: option(words, "notify").map(sealed_contact),
                },
            }),
            "edit" => change(SubscriptionChange::Edit {
                url: text_of("url"),
                description: text_of("description"),
                kinds: kinds(words),
                notify: option(words, "notify").map(|address| (address != "none").then(|| sealed_contact(address))),
                enabled: option(words, "enabled").map(|enabled| enabled.parse().unwrap()),
            }),
            "rotate" => change(SubscriptionChange::RotateSecret {
                secret: sealed_contact(words[1]),
                overlap_minutes: words[2].parse().unwrap(),
            }),
            "disable" => change(SubscriptionChange::Disable {
                reason: match words[1] {
                    "gone" => DisabledReason::Gone,
                    _ => DisabledReason::Failing,
                },
                revision: words[2].parse().unwrap(),
            }),
            "rekey" => {
                let mut secrets = self.secrets(seq());
                secrets.current.key_number = words[1].parse().unwrap();
                let revision = words[2].parse().unwrap();
                change(SubscriptionChange::Rekey { secrets, revision })
            }
            "unsubscribe" => RelayCommand::Unsubscribe { seq: seq() },
            "template" => RelayCommand::SetTemplate(MailTemplate {
                name: words[0].to_owned(),
                subject: text_of("subject"),
                text: text_of("text"),
                html: text_of("html"),
                reply_to: text_of("reply_to"),
            }),
            _ => return None,
        })
    }

    fn sink(&self, name: &str) -> SinkId {
        match (name.strip_prefix("broker:"), self.subscriptions.get(name)) {
            (Some(name), _) => SinkId::Broker(text(name)),
            (_, Some(id)) => SinkId::Webhook(*id),
            _ => SinkId::parse(name).unwrap(),
        }
    }

    fn checkpoint(&self, words: &[&str]) -> Checkpoint {
        let (lease, serial) = words[1].split_once('/').unwrap();
        let count = |name| option(words, name).map_or(0, |count| count.parse::<u64>().unwrap());
        let attempts = |name, result, detail: String| {
            (1..=count(name)).map(move |number| Attempt {
                number,
                kind: EventKind::Held,
                booking: None,
                at: self.stamp,
                millis: 12,
                result,
                status: None,
                detail: detail.clone(),
            })
        };
        let detail = option(words, "detail").map(text).unwrap_or_default();
        Checkpoint {
            lease: lease.parse().unwrap(),
            serial: serial.parse().unwrap(),
            position: position(words[2]),
            undelivered: option(words, "undelivered").map(undelivered),
            attempts: attempts("failed", AttemptResult::Failed, detail)
                .chain(attempts("delivered", AttemptResult::Delivered, String::new()))
                .collect(),
            dropped: count("dropped"),
            last_success: (count("delivered") > 0).then_some(self.stamp),
            failing_since: (count("failed") > 0).then_some(self.stamp),
            releases: words.contains(&"releases"),
        }
    }

    fn secrets(&self, seq: u64) -> Secrets {
        let Some(RelayAnswer::Subscriptions(all)) = self.relay_answer(VenueNo(1), RelayQuery::Subscriptions) else {
            panic!("no subscriptions")
        };
        all.into_iter().find(|known| known.id.seq == seq).unwrap().secrets
    }

    fn relay_answer(&self, venue: VenueNo, query: RelayQuery) -> Option<RelayAnswer> {
        match self.answer(&Query::Relay { venue, query }) {
            Answer::Relay(answer) => Some(*answer),
            _ => None,
        }
    }

    /// Answers a line that is a query about relays or events. Returns whether it is one.
    pub(crate) fn relay_query(&self, venue: VenueNo, words: &[&str], output: &mut String) -> bool {
        let after = || option(words, "after").map(position).unwrap_or_default();
        let limit = || option(words, "limit").map_or(100, |limit| limit.parse().unwrap());
        let query = match words[0] {
            "sink?" => RelayQuery::Sink(self.sink(words[1])),
            "backlogs?" => RelayQuery::Backlogs,
            "visits?" => RelayQuery::NextVisits,
            "subscriptions?" => RelayQuery::Subscriptions,
            "templates?" => RelayQuery::Templates,
            "position?" => RelayQuery::Position(instant(words[1])),
            "feed?" => RelayQuery::Feed {
                after: after(),
                kinds: kinds(words).unwrap_or_default(),
                limit: limit(),
            },
            "events?" => {
                let (after, limit) = (after(), limit());
                let Answer::Events { events, end, more, .. } = self.answer(&Query::Events { venue, after, limit })
                else {
                    panic!("no events")
                };
                for event in &events {
                    show_event(output, event);
                    output.push('\n');
                }
                show_page_end(output, end, more);
                return true;
            }
            _ => return false,
        };
        match self.relay_answer(venue, query) {
            Some(answer) => show_relay_answer(output, &answer),
            None => writeln!(output, "not found").unwrap(),
        }
        true
    }
}
