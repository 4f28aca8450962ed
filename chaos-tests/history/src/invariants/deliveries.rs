//! Invariant I20: each event before a sink's position has reached its receiver, or is listed as undelivered. A broker
//! first gets an event after all earlier ones of its venue; other receivers after the earlier ones of its booking,
//! unless those were parked. An id always has the same content.
//!
//! The receivers' own records say what was delivered. The events come from the replay of the logs.

use std::collections::BTreeMap;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::relay::FeedEvent;
use rustc_hash::{FxHashMap, FxHashSet};

use super::Invariant;
use super::evidence::Evidence;
use super::verdict::{Finding, Verdict};
use crate::deliveries::{FinalSink, Receipt, ReceiptResult};

pub(super) struct Deliveries;

impl Invariant for Deliveries {
    fn id(&self) -> &'static str {
        "I20"
    }

    fn promise(&self) -> &'static str {
        "every event reaches every sink in order, or is listed as undelivered"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict {
            not_covered: evidence.incomplete_logs(),
            ..Verdict::default()
        };
        let saved = evidence.saved;
        if saved.sinks.is_empty() {
            let reason = "not exercised: the history has no sinks";
            verdict.not_covered.push(reason.to_owned());
        }
        if !verdict.not_covered.is_empty() {
            return verdict;
        }
        check_ids(&saved.receipts, &mut verdict);
        let mut receipts: BTreeMap<(&str, u32), Vec<&Receipt>> = BTreeMap::new();
        for receipt in &saved.receipts {
            let of_sink = receipts.entry((&receipt.sink, receipt.venue));
            of_sink.or_default().push(receipt);
        }
        for sink in &saved.sinks {
            let receipts = receipts.remove(&(&sink.sink, sink.venue)).unwrap_or_default();
            let events = evidence.events(VenueNo(sink.venue));
            let events: Vec<_> = events.iter().filter(|event| sink.takes(event.view.kind)).collect();
            let stored = check_receipts(sink, &events, &receipts, &mut verdict);
            check_nothing_is_lost(sink, &events, &stored, &mut verdict);
        }
        for receipt in receipts.into_values().filter_map(|receipts| receipts.first().copied()) {
            verdict.add(finding(receipt, "but the sink does not exist at its venue"));
        }
        verdict
    }
}

fn finding(receipt: &Receipt, text: &str) -> Finding {
    Finding::new(format!("{} got event {}, {text}", receipt.sink, receipt.id)).line(receipt.line)
}

/// An id stands for one event, and an event has one id, at all receivers.
fn check_ids(receipts: &[Receipt], verdict: &mut Verdict) {
    let (mut by_id, mut by_event) = (FxHashMap::default(), FxHashMap::default());
    for receipt in receipts {
        let first: &Receipt = by_id.entry(&receipt.id).or_insert(receipt);
        if (first.venue, first.content) != (receipt.venue, receipt.content) {
            verdict.add(finding(receipt, "whose id had another content before").line(first.line));
        }
        let first: &Receipt = by_event.entry((receipt.venue, receipt.number)).or_insert(receipt);
        if first.id != receipt.id {
            verdict.add(finding(receipt, &format!("which had the id {} before", first.id)).line(first.line));
        }
    }
}

/// Checks content and order of what a sink got from a venue. Returns the numbers of the events that it has.
fn check_receipts(
    sink: &FinalSink,
    events: &[&FeedEvent],
    receipts: &[&Receipt],
    verdict: &mut Verdict,
) -> FxHashSet<u64> {
    // The events that keep their order: all for a broker, otherwise those of a booking.
    fn queue_of<'e>(sink: &FinalSink, event: &'e FeedEvent) -> Option<&'e str> {
        match sink.attempts {
            None => Some(""),
            Some(_) => event.view.booking.as_deref(),
        }
    }
    // The events that have not arrived, and cannot be parked yet.
    let mut queues: FxHashMap<&str, BTreeMap<u64, u32>> = FxHashMap::default();
    for event in events.iter().filter(|event| event.view.number >= sink.start) {
        if let Some(queue) = queue_of(sink, event) {
            queues.entry(queue).or_default().insert(event.view.number, 0);
        }
    }
    let mut stored = FxHashSet::default();
    for receipt in receipts {
        let number = receipt.number;
        let found = events.binary_search_by_key(&number, |event| event.view.number);
        let Some(event) = found.ok().map(|position| events[position]) else {
            verdict.add(finding(receipt, "but the venue has no such event for this sink"));
            continue;
        };
        if receipt.content != Receipt::content_of(event) {
            verdict.add(finding(receipt, "with another content than the outbox has"));
        }
        let is_first = receipt.result == ReceiptResult::Stored && stored.insert(number);
        let counted = match receipt.result {
            ReceiptResult::Stored if is_first => "events delivered",
            ReceiptResult::Stored => "events delivered again",
            ReceiptResult::Failed | ReceiptResult::Rejected => "failed deliveries",
        };
        verdict.count(counted, 1);
        let Some(queue) = queue_of(sink, event).and_then(|queue| queues.get_mut(queue)) else {
            continue;
        };
        if is_first && let Some((earlier, _)) = queue.range(..number).next() {
            verdict.add(finding(receipt, &format!("before event {earlier}")));
            // One finding for each gap.
            *queue = queue.split_off(&number);
        }
        let has_left = match (receipt.result, sink.attempts, queue.get_mut(&number)) {
            (ReceiptResult::Stored, ..) | (ReceiptResult::Rejected, Some(_), _) => true,
            (ReceiptResult::Failed, Some(attempts), Some(failures)) => {
                *failures += 1;
                *failures >= attempts
            }
            _ => false,
        };
        if has_left {
            queue.remove(&number);
        }
    }
    stored
}

fn check_nothing_is_lost(sink: &FinalSink, events: &[&FeedEvent], stored: &FxHashSet<u64>, verdict: &mut Verdict) {
    verdict.count("events listed as undelivered", sink.undelivered.len() as u64);
    let is_missing = |event: &&&FeedEvent| {
        let number = &event.view.number;
        (sink.start..sink.position).contains(number) && !stored.contains(number) && !sink.undelivered.contains(number)
    };
    let missing: Vec<_> = events.iter().filter(is_missing).collect();
    if let Some(first) = missing.first().filter(|_| missing.len() as u64 > sink.dropped) {
        let text = format!(
            "LOST: {} never got {} events of venue {}, and they are not listed as undelivered; the first is {}, {}",
            sink.sink,
            missing.len(),
            sink.venue,
            first.view.number,
            first.view.kind.name(),
        );
        verdict.add(Finding::new(text).line(sink.line));
    }
}
