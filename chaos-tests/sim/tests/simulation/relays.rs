//! A simulation with relays is repeatable, and the invariants of events and deliveries find each fact of its history
//! that is corrupted as a bug would.

use std::fs::File;
use std::io::BufReader;

use rotunda_booking::query::EventKind;
use rotunda_booking::relay::FeedEvent;
use rotunda_history::deliveries::{Receipt, ReceiptResult};
use rotunda_history::invariants::{Evidence, Ruling, Verdict, registry};
use rotunda_history::reader::SavedHistory;

use super::simulate;

const BROKER: &str = "broker:warehouse";

/// A change of a history, and the words of the finding that it must cause.
type Corruption = (fn(&mut SavedHistory), &'static str);

const CORRUPTIONS: [Corruption; 8] = [
    (
        |saved| lose_last_event(saved, BROKER),
        "LOST: broker:warehouse never got 1 events",
    ),
    (|saved| lose_last_event(saved, "mail"), "LOST: mail never got 1 events"),
    (forget_undelivered, "are not listed as undelivered"),
    (|saved| reverse(saved, |receipt| receipt.sink == BROKER), "before event"),
    (
        |saved| reverse(saved, |receipt| receipt.sink.starts_with("sub_")),
        "before event",
    ),
    (
        |saved| duplicate(saved).content.0[0] ^= 1,
        "whose id had another content before",
    ),
    (|saved| duplicate(saved).id.push('0'), "which had the id"),
    (
        |saved| duplicate(saved).number += 1_000_000,
        "the venue has no such event",
    ),
];

fn lose_last_event(saved: &mut SavedHistory, sink: &str) {
    let is_final = |receipt: &&Receipt| {
        let mut sinks = saved.sinks.iter();
        let known = sinks.find(|known| known.sink == sink && known.venue == receipt.venue);
        known.is_some_and(|known| receipt.number < known.position && !known.undelivered.contains(&receipt.number))
    };
    let of_sink = saved.receipts.iter().filter(|receipt| receipt.sink == sink);
    let last = of_sink.filter(is_final).max_by_key(|receipt| receipt.number);
    let id = last.unwrap().id.clone();
    saved
        .receipts
        .retain(|receipt| receipt.sink != sink || receipt.id != id);
}

/// The mail server rejects some events, so they are parked in every run.
fn forget_undelivered(saved: &mut SavedHistory) {
    saved.sinks.iter_mut().for_each(|sink| sink.undelivered.clear());
}

fn reverse(saved: &mut SavedHistory, is_chosen: fn(&Receipt) -> bool) {
    let chosen: Vec<_> = saved.receipts.extract_if(.., |receipt| is_chosen(receipt)).collect();
    saved.receipts.extend(chosen.into_iter().rev());
}

/// Delivers an event again.
fn duplicate(saved: &mut SavedHistory) -> &mut Receipt {
    let mut receipts = saved.receipts.iter();
    let first = receipts.find(|receipt| receipt.result == ReceiptResult::Stored);
    saved.receipts.push(first.unwrap().clone());
    saved.receipts.last_mut().unwrap()
}

fn verdict(evidence: &Evidence<'_>, id: &str) -> Verdict {
    let invariant = registry().into_iter().find(|invariant| invariant.id() == id);
    invariant.unwrap().check(evidence)
}

#[track_caller]
fn assert_found(evidence: &Evidence<'_>, id: &str, words: &str) {
    let findings = verdict(evidence, id).findings;
    let is_found = findings.iter().any(|finding| finding.text.contains(words));
    assert!(is_found, "no \"{words}\" in {findings:#?}");
}

/// The events come from a replay by the product's rules, so they are changed after that.
fn with_events(saved: &SavedHistory, kind: EventKind, change: fn(&mut Vec<FeedEvent>, usize)) -> Evidence<'_> {
    let mut evidence = Evidence::new(saved).unwrap();
    let shards = evidence.shards.values_mut();
    let mut feeds = shards.flat_map(|shard| shard.replayed.events.values_mut());
    let found = feeds.find_map(|events| Some((events.iter().position(|event| event.view.kind == kind)?, events)));
    let (position, events) = found.unwrap_or_else(|| panic!("the run has no {kind:?}"));
    change(events, position);
    evidence
}

#[test]
#[ignore = "make test-all: simulations of some minutes"]
fn a_run_with_relays_is_repeatable_and_its_corruptions_are_found() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("history.jsonl");
    let seed = ["--seed", "4", "--minutes", "4", "--faults", "kill"];
    let report = simulate(&[&seed[..], &["--history", file.to_str().unwrap()]].concat());
    assert_eq!(report["run_twice"], 1);
    let sound = SavedHistory::read(BufReader::new(File::open(file).unwrap())).unwrap();
    let mut evidence = Evidence::new(&sound).unwrap();
    for id in ["I19", "I20"] {
        assert_eq!(verdict(&evidence, id).ruling(), Ruling::Sound, "{id}");
    }

    let corrupted = CORRUPTIONS.map(|(corrupt, words)| {
        let mut saved = sound.clone();
        corrupt(&mut saved);
        (saved, words)
    });
    for (saved, words) in &corrupted {
        // The logs are the same, and need no new replay.
        evidence.saved = saved;
        assert_found(&evidence, "I20", words);
    }

    let repeat = |events: &mut Vec<FeedEvent>, at: usize| events.insert(at, events[at].clone());
    let omit = |events: &mut Vec<FeedEvent>, at: usize| drop(events.remove(at));
    // A run has few reminders, or none.
    let remind_twice = |events: &mut Vec<FeedEvent>, at: usize| {
        let mut reminder = events[at].clone();
        reminder.view.kind = EventKind::OrderReminder;
        reminder.view.slot = Some("general@2030-01-15T10:00+00:00".parse().unwrap());
        events.extend([reminder.clone(), reminder]);
    };
    for (evidence, words) in [
        (
            with_events(&sound, EventKind::OrderConfirmed, repeat),
            "has 2 events order.confirmed",
        ),
        (
            with_events(&sound, EventKind::OrderConfirmed, omit),
            "has 0 events order.confirmed",
        ),
        (
            with_events(&sound, EventKind::OrderRefunded, repeat),
            "its events order.refunded say",
        ),
        (
            with_events(&sound, EventKind::OrderConfirmed, remind_twice),
            "a second or a late reminder",
        ),
    ] {
        assert_found(&evidence, "I19", words);
    }
}
