//! The visits of an order as an iCalendar file (RFC 5545). It lacks the order's address, because calendars are shared.

use http::header::CONTENT_DISPOSITION;
use jiff::{Timestamp, ToSpan as _};

use super::{Entry, Purchase};
use crate::api::Failure;
use crate::model::OrderStatus;
use crate::response::{self, Caching, ResponseExt as _};
use crate::shop::Outcome;
use crate::shop::visit::Visit;
use crate::texts::t;

/// Longest line in bytes, without its line break.
const LINE_BYTES: usize = 75;

/// Length of a visit whose product is not in the catalogue any more.
const DEFAULT_MINUTES: i64 = 60;

pub(in crate::shop) async fn download(visit: &Visit<'_>) -> Outcome {
    let purchase = Purchase::load(visit).await?;
    if purchase.order.status != OrderStatus::Done {
        return Err(Failure::NotFound);
    }
    let mut lines = ["BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//Rotunda//Shop//EN"]
        .map(str::to_owned)
        .to_vec();
    for (number, entry) in purchase.entries().iter().enumerate() {
        lines.extend(event(visit, &purchase.order.reference, number, entry));
    }
    lines.push("END:VCALENDAR".to_owned());
    let file: String = lines.iter().map(|line| fold(line)).collect();
    let response = response::ok("text/calendar; charset=utf-8", Caching::Never, file);
    Ok(response.with(CONTENT_DISPOSITION, "attachment; filename=\"visit.ics\""))
}

/// The event keeps its UID when the visit is moved, so that a calendar replaces it.
fn event(visit: &Visit<'_>, reference: &str, number: usize, entry: &Entry<'_>) -> Vec<String> {
    let (venue, start) = (entry.venue, entry.start());
    let utc = |instant: Timestamp| instant.strftime("%Y%m%dT%H%M%SZ");
    let minutes = entry
        .product
        .and_then(|product| product.visit_minutes)
        .unwrap_or(DEFAULT_MINUTES);
    let end = start.instant.checked_add(minutes.minutes()).unwrap_or(start.instant);
    let mut lines = vec![
        "BEGIN:VEVENT".to_owned(),
        format!("UID:{}-{number}@{}", escape(reference), venue.id),
        format!("DTSTAMP:{}", utc(visit.now)),
    ];
    match entry.is_day_pass() {
        true => lines.push(format!("DTSTART;VALUE=DATE:{}", start.local.strftime("%Y%m%d"))),
        false => lines.extend([format!("DTSTART:{}", utc(start.instant)), format!("DTEND:{}", utc(end))]),
    }
    lines.extend([
        format!("SUMMARY:{}: {}", escape(&venue.name), escape(entry.product_name())),
        format!("LOCATION:{}", escape(venue.address.as_ref().unwrap_or(&venue.city))),
        format!(
            "DESCRIPTION:{} {}",
            escape(&t!(visit.language, "booking")),
            escape(reference)
        ),
        "END:VEVENT".to_owned(),
    ]);
    lines
}

fn escape(text: &str) -> String {
    let mut escaped = String::new();
    for c in text.chars() {
        match c {
            '\\' | ';' | ',' => escaped.extend(['\\', c]),
            '\n' => escaped.push_str("\\n"),
            _ if c.is_control() => {}
            _ => escaped.push(c),
        }
    }
    escaped
}

/// A line with its line break. A long one continues after a break and a space, between two characters.
fn fold(line: &str) -> String {
    let (mut folded, mut bytes) = (String::new(), 0);
    for c in line.chars() {
        if bytes + c.len_utf8() > LINE_BYTES {
            folded.push_str("\r\n ");
            bytes = 1;
        }
        folded.push(c);
        bytes += c.len_utf8();
    }
    folded + "\r\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_cannot_begin_another_property() {
        assert_eq!(escape("a,b;c\\d\r\nEND:VEVENT"), r"a\,b\;c\\d\nEND:VEVENT");
    }

    #[test]
    fn long_line_is_folded_between_characters() {
        let line = "紙".repeat(60);
        let folded = fold(&line);
        assert!(folded.split("\r\n").all(|part| part.len() <= LINE_BYTES));
        assert_eq!(folded.replace("\r\n ", ""), line + "\r\n");
    }
}
