//! The visits of an order as an iCalendar file (RFC 5545), for the shop's download and for mail. The file lacks the
//! order's address, because calendars are shared.
//!
//! A download is a snapshot. A file in a mail is a [`Message`] (RFC 5546), which tells a calendar what to do.

use std::fmt::Write as _;

use jiff::civil::Date;
use jiff::{SignedDuration, Timestamp};

use crate::{Language, t};

/// Media type of a file.
pub const MEDIA_TYPE: &str = "text/calendar; charset=utf-8";

/// Longest line in bytes, without its line break.
const LINE_BYTES: usize = 75;

/// Length of a visit whose product is not in the catalogue any more.
const DEFAULT_MINUTES: i64 = 60;

/// The file of an order.
#[derive(Clone, Copy, Debug)]
pub struct Calendar<'a> {
    /// The order's reference.
    pub reference: &'a str,
    /// Number of the order's legs.
    pub legs: usize,
    /// Number of the order's changes. A calendar replaces an entry by one with the same UID and a higher number.
    pub sequence: usize,
    /// When the file is made.
    pub stamp: Timestamp,
    /// The entries.
    pub visits: &'a [Visit<'a>],
    /// `None` for a download.
    pub message: Option<Message<'a>>,
}

/// What a file in a mail has in addition.
#[derive(Clone, Copy, Debug)]
pub struct Message<'a> {
    /// What a calendar does with the entries.
    pub method: Method,
    /// The sender's e-mail address. A calendar accepts changes of an entry only from its organizer.
    pub organizer: &'a str,
}

/// What a calendar does with the entries of a [`Message`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Method {
    /// Adds or replaces them, without a reply.
    Publish,
    /// Removes the entry. Such a file may have only one.
    Cancel,
}

impl Method {
    /// The name in the file, and in the parameter `method` of its media type.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Publish => "PUBLISH",
            Self::Cancel => "CANCEL",
        }
    }
}

/// The places of an order in one slot.
#[derive(Clone, Copy, Debug)]
pub struct Visit<'a> {
    /// Index of the leg in the order.
    pub leg: usize,
    /// Number of the visit in its leg, from 0. It stays the same when the visit is moved.
    pub number: usize,
    /// Venue id.
    pub venue: &'a str,
    /// Name of the museum.
    pub museum: &'a str,
    /// Name of the product.
    pub product: &'a str,
    /// The museum's address, which may have several lines, or its city.
    pub location: &'a str,
    /// Start of the slot.
    pub start: Timestamp,
    /// Length of the visit, if the catalogue has it.
    pub minutes: Option<i64>,
    /// For a day pass: the local day.
    pub whole_day: Option<Date>,
    /// Whether all places of the slot are cancelled.
    pub is_cancelled: bool,
}

impl Calendar<'_> {
    /// The text of the file.
    pub fn write(&self, language: &Language) -> String {
        let mut lines = ["BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//Rotunda//Shop//EN"]
            .map(str::to_owned)
            .to_vec();
        lines.extend(self.message.map(|message| format!("METHOD:{}", message.method.name())));
        lines.extend(self.visits.iter().flat_map(|visit| self.event(language, visit)));
        lines.push("END:VCALENDAR".to_owned());
        lines.iter().map(|line| fold(line)).collect()
    }

    fn event(&self, language: &Language, visit: &Visit<'_>) -> Vec<String> {
        let utc = |instant: Timestamp| instant.strftime("%Y%m%dT%H%M%SZ");
        let length = SignedDuration::from_mins(visit.minutes.unwrap_or(DEFAULT_MINUTES));
        let (start, end) = (visit.start, visit.start.checked_add(length).unwrap_or(visit.start));
        // The number stays the same when another leg gets more visits.
        let number = visit.number * self.legs + visit.leg;
        let reference = escape(self.reference);
        let mut lines = vec![
            "BEGIN:VEVENT".to_owned(),
            format!("UID:{reference}-{number}@{}", visit.venue),
            format!("SEQUENCE:{}", self.sequence),
            format!("DTSTAMP:{}", utc(self.stamp)),
        ];
        lines.extend(self.message.map(|message| organizer(visit.museum, message.organizer)));
        match visit.whole_day {
            Some(day) => lines.push(format!("DTSTART;VALUE=DATE:{}", day.strftime("%Y%m%d"))),
            None => lines.extend([format!("DTSTART:{}", utc(start)), format!("DTEND:{}", utc(end))]),
        }
        lines.extend([
            format!("STATUS:{}", if visit.is_cancelled { "CANCELLED" } else { "CONFIRMED" }),
            format!("SUMMARY:{}: {}", escape(visit.museum), escape(visit.product)),
            format!("LOCATION:{}", escape(&one_line(visit.location))),
            format!("DESCRIPTION:{} {reference}", escape(&t!(language, "booking"))),
            "END:VEVENT".to_owned(),
        ]);
        lines
    }
}

/// A postal address with commas instead of line breaks, which a field of one line would drop.
#[must_use]
pub fn one_line(address: &str) -> String {
    let lines = address.split(['\r', '\n', '\u{2028}']);
    let lines = lines.map(|line| line.trim().trim_end_matches(','));
    lines.filter(|line| !line.is_empty()).collect::<Vec<_>>().join(", ")
}

fn organizer(name: &str, address: &str) -> String {
    // A parameter has no escapes.
    let name = name.replace('"', "'").replace(char::is_control, " ");
    let mut line = format!("ORGANIZER;CN=\"{name}\":mailto:");
    for byte in address.bytes() {
        match byte.is_ascii_alphanumeric() || b"@.-_+".contains(&byte) {
            true => line.push(byte.into()),
            false => write!(line, "%{byte:02X}").unwrap_or_default(),
        }
    }
    line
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
