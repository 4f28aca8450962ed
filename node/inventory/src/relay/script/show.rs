//! Prints sinks, subscriptions, templates and events in a readable form.

use std::fmt::Write as _;

use rotunda_booking::query::{EventPosition, EventView};
use rotunda_booking::relay::{
    AttemptResult, Backlog, FeedEvent, MailTemplate, Progress, RelayAnswer, RelayOutcome, Sealed, SinkState,
    Subscription,
};
use rotunda_booking::time::Timestamp;

/// Number of undelivered events that are printed.
const SHOWN: usize = 6;

/// A time as scripts write it.
fn time(at: Timestamp) -> String {
    let text = at.to_rfc3339(0);
    text[..16]
        .trim_start_matches(&format!("{}T", crate::tests::script::DAY))
        .to_owned()
}

fn position(position: EventPosition) -> String {
    match position.row == position.next {
        true => position.next.to_string(),
        false => format!("{}.{}", position.row, position.next),
    }
}

fn short(text: &str) -> String {
    match text.len() {
        ..=60 => text.to_owned(),
        length => format!("({length} bytes)"),
    }
}

fn opened(sealed: &Sealed) -> String {
    sealed.sealed.iter().rev().map(|byte| char::from(*byte)).collect()
}

pub(crate) fn show_relay_outcome(output: &mut String, outcome: &RelayOutcome) {
    match outcome {
        RelayOutcome::Done => output.push_str("done\n"),
        RelayOutcome::NotLeased => output.push_str("not leased\n"),
        RelayOutcome::Leased(state) => show_sink(output, state),
        RelayOutcome::Reminded { count, more } => {
            let more = if *more { ", more may be due" } else { "" };
            writeln!(output, "{count} reminded{more}").unwrap();
        }
        RelayOutcome::Subscription(subscription) => show_subscription(output, subscription),
    }
}

pub(super) fn show_relay_answer(output: &mut String, answer: &RelayAnswer) {
    let length = output.len();
    match answer {
        RelayAnswer::Backlogs { venues, .. } => venues.iter().for_each(|backlog| show_backlog(output, backlog)),
        RelayAnswer::NextVisits { venues, .. } => {
            for (venue, start) in venues {
                writeln!(output, "venue {}: next visit {}", venue.0, time(*start)).unwrap();
            }
        }
        RelayAnswer::Subscriptions(all) => all.iter().for_each(|known| show_subscription(output, known)),
        RelayAnswer::Feed(feed) => {
            feed.events.iter().for_each(|event| show_feed_event(output, event));
            show_page_end(output, feed.end, feed.more);
        }
        RelayAnswer::Position(found) => writeln!(output, "position {}", position(*found)).unwrap(),
        RelayAnswer::Sink(state) => show_sink(output, state),
        RelayAnswer::Templates(all) => all.iter().for_each(|template| show_template(output, template)),
    }
    if output.len() == length {
        output.push_str("none\n");
    }
}

fn show_progress(output: &mut String, progress: &Progress) {
    let (sink, at, revision) = (&progress.sink, position(progress.position), progress.revision);
    write!(output, "{sink} at {at}, revision {revision}").unwrap();
    match progress.lease {
        Some(lease) => write!(output, ", lease {lease}/{} of {}", progress.serial, progress.relay).unwrap(),
        None => output.push_str(", no lease"),
    }
    for (count, what) in [
        (progress.waiting.into(), "waiting"),
        (progress.parked.into(), "parked"),
        (progress.dropped, "dropped"),
    ] {
        if count > 0 {
            write!(output, ", {count} {what}").unwrap();
        }
    }
    for (at, what) in [
        (progress.next_retry, "next retry"),
        (progress.last_success, "last success"),
        (progress.failing_since, "failing since"),
    ] {
        if let Some(at) = at {
            write!(output, ", {what} {}", time(at)).unwrap();
        }
    }
}

fn show_sink(output: &mut String, state: &SinkState) {
    show_progress(output, &state.progress);
    output.push('\n');
    for event in state.undelivered.iter().take(SHOWN) {
        let due = event.due.map_or("parked".to_owned(), |at| format!("due {}", time(at)));
        let (number, attempts) = (event.before.next, event.attempts);
        writeln!(output, "   event {number}: {attempts} attempts, {due}").unwrap();
    }
    for result in [AttemptResult::Failed, AttemptResult::Delivered] {
        let attempts: Vec<_> = state.attempts.iter().filter(|known| known.result == result).collect();
        if let (Some(first), Some(last)) = (attempts.first(), attempts.last()) {
            let (count, first, last) = (attempts.len(), first.number, last.number);
            writeln!(output, "   {count} attempts {result:?}, from event {first} to {last}").unwrap();
        }
    }
}

fn show_backlog(output: &mut String, backlog: &Backlog) {
    writeln!(output, "venue {}: next event {}", backlog.venue.0, backlog.next_event).unwrap();
    for sink in &backlog.sinks {
        output.push_str("   ");
        show_progress(output, &sink.progress);
        match sink.oldest {
            Some(at) => writeln!(output, "; behind since {}", time(at)).unwrap(),
            None => output.push('\n'),
        }
    }
    for (seq, revision) in &backlog.subscriptions {
        writeln!(output, "   subscription {seq:x}, revision {revision}").unwrap();
    }
}

fn show_subscription(output: &mut String, subscription: &Subscription) {
    let Subscription {
        id,
        revision,
        target,
        secrets,
        ..
    } = subscription;
    let state = match subscription.disabled {
        Some(reason) => format!("disabled ({reason:?})"),
        None => "enabled".to_owned(),
    };
    let (url, since) = (short(&target.url), time(subscription.state_since));
    write!(output, "{id} revision {revision}: {url}, {state} since {since}").unwrap();
    let (secret, key) = (opened(&secrets.current), secrets.current.key_number);
    write!(output, ", secret {secret} under key {key}").unwrap();
    if let Some((secret, until)) = &secrets.previous {
        write!(output, ", and {} until {}", opened(secret), time(*until)).unwrap();
    }
    if let Some(address) = &secrets.notify {
        write!(output, ", notifies {}", opened(address)).unwrap();
    }
    for kind in &target.kinds {
        write!(output, ", {}", kind.name()).unwrap();
    }
    if !target.description.is_empty() {
        write!(output, ", \"{}\"", short(&target.description)).unwrap();
    }
    output.push('\n');
}

fn show_template(output: &mut String, template: &MailTemplate) {
    output.push_str(&template.name);
    for (name, part) in [
        ("subject", &template.subject),
        ("text", &template.text),
        ("html", &template.html),
        ("reply_to", &template.reply_to),
    ] {
        if let Some(part) = part {
            write!(output, " {name}={}", short(part)).unwrap();
        }
    }
    output.push('\n');
}

/// Without the end of the line.
pub(super) fn show_event(output: &mut String, event: &EventView) {
    write!(output, "{} {} {}", event.number, time(event.at), event.kind.name()).unwrap();
    let slot = event.slot.as_ref().map(ToString::to_string);
    for subject in [&event.booking, &slot].into_iter().flatten() {
        write!(output, " {subject}").unwrap();
    }
}

fn show_feed_event(output: &mut String, event: &FeedEvent) {
    show_event(output, &event.view);
    if let Some(order) = event.order {
        write!(output, ": home {}, index {}", order.home.0, order.index).unwrap();
        if let Some(amount) = order.amount {
            write!(output, ", amount {amount}").unwrap();
        }
    }
    if let Some(id) = event.subscription {
        write!(output, " {id}").unwrap();
    }
    output.push('\n');
}

pub(super) fn show_page_end(output: &mut String, end: EventPosition, more: bool) {
    let more = if more { ", more follow" } else { "" };
    writeln!(output, "end {}{more}", position(end)).unwrap();
}
