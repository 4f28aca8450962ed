//! The calendar files of a mail. One publishes the mail's visits. A visit that the mail cancels has a file of its own,
//! because a file has one method, and one with `CANCEL` may name only one entry (RFC 5546, 3.2.5).

use std::borrow::Cow;

use rotunda_booking::calendar_entries::CalendarEntry;
use rotunda_languages::calendar::{self, Calendar, Message, Method};

use crate::news::News;
use crate::variables::Writer;
use crate::visits::{Visit, instant, local_start};
use crate::{Input, Kind, Leg};

/// An attachment.
pub(crate) struct CalendarFile {
    pub(crate) name: String,
    pub(crate) method: Method,
    pub(crate) text: String,
}

/// `organizer` is the sender's address.
pub(crate) fn of(input: &Input<'_>, news: &News<'_>, writer: &Writer<'_>, organizer: &str) -> Vec<CalendarFile> {
    let entries: Vec<_> = input.legs.iter().map(entries).collect();
    let (mut published, mut cancelled) = (Vec::new(), Vec::new());
    // All visits that the leg has lost, and not only those of this event: an event that was overtaken got no mail.
    if matches!(news.kind(), Kind::Change | Kind::Cancellation)
        && let (Some(leg), Some(entries)) = (input.legs.get(news.leg), entries.get(news.leg))
    {
        for entry in entries.iter().filter(|entry| entry.is_cancelled) {
            let visit = describe(writer, &Visit::new(news.leg, leg.venue, &entry.slot), entry);
            match news.visits.is_empty() || news.cancelled.iter().any(|visit| *visit.slot == entry.slot) {
                true => cancelled.push(visit),
                false => published.push(visit),
            }
        }
    }
    for visit in &news.visits {
        // A visit has no entry if the booking changed between two queries. That change has its own mail.
        let is_its = |entry: &&CalendarEntry| !entry.is_cancelled && entry.slot == *visit.slot;
        published.extend(
            entries[visit.leg]
                .iter()
                .find(is_its)
                .map(|entry| describe(writer, visit, entry)),
        );
    }
    let file = |name, method, visits: &[calendar::Visit<'_>]| {
        let calendar = Calendar {
            reference: &input.order.reference,
            legs: input.legs.len(),
            sequence: input.order.order.state.changes(),
            stamp: instant(input.event.view.at),
            visits,
            message: Some(Message { method, organizer }),
        };
        let text = calendar.write(writer.language);
        CalendarFile { name, method, text }
    };
    let published = (!published.is_empty()).then(|| file("visit.ics".to_owned(), Method::Publish, &published));
    let cancelled = (1..)
        .zip(cancelled)
        .map(|(number, visit): (u32, _)| file(format!("cancelled-visit-{number}.ics"), Method::Cancel, &[visit]));
    published.into_iter().chain(cancelled).collect()
}

fn entries<'a>(leg: &Leg<'a>) -> Cow<'a, [CalendarEntry]> {
    match (leg.entries, leg.booking) {
        ([], Some(booking)) => CalendarEntry::of(booking).into(),
        (entries, _) => entries.into(),
    }
}

fn describe<'a>(writer: &Writer<'_>, visit: &Visit<'a>, entry: &CalendarEntry) -> calendar::Visit<'a> {
    let address = visit.venue.storefront.address.as_deref();
    calendar::Visit {
        leg: visit.leg,
        number: entry.number as usize,
        venue: &visit.venue.slug,
        museum: writer.museum(visit.venue),
        product: writer.product(visit),
        location: address.unwrap_or(writer.city(visit.venue)),
        start: instant(visit.slot.start),
        minutes: visit.minutes(),
        whole_day: visit.is_day_pass().then(|| local_start(visit.slot).date()),
        is_cancelled: entry.is_cancelled,
    }
}
