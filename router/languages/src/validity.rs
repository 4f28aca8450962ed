//! The wording of when a pass or a door admits, so that shop and mail make the same promise.

use jiff::civil::{Date, Time};

use crate::{Language, t};

/// When and how often a pass admits.
#[derive(Clone, Copy, Debug)]
pub struct PassValidity {
    /// The number of consecutive days.
    pub days: u32,
    /// The last day for the first visit.
    pub use_by: Date,
    /// The first and the last of its days, if they have begun.
    pub span: Option<(Date, Date)>,
    /// Whether it admits again on each day.
    pub once_per_day: bool,
    /// Whether several museums admit it.
    pub is_shared: bool,
}

impl Language {
    /// The days of a pass, as a heading: `3 consecutive days from your first visit`.
    pub fn pass_days(&self, pass: &PassValidity) -> String {
        match pass.span {
            Some((first, last)) if first == last => t!(self, "pass-on", day = self.date(first)),
            Some((first, last)) => t!(self, "pass-span", first = self.date(first), last = self.date(last)),
            None => t!(self, "pass-days", count = pass.days),
        }
        .into_owned()
    }

    /// The sentences that say by when a pass must be used, and how often it admits.
    pub fn pass_rules(&self, pass: &PassValidity) -> String {
        let entries = match (pass.once_per_day && pass.days > 1, pass.is_shared) {
            (false, false) => t!(self, "pass-once"),
            (false, true) => t!(self, "pass-once-each"),
            (true, false) => t!(self, "pass-daily"),
            (true, true) => t!(self, "pass-daily-each"),
        };
        match pass.span {
            Some(_) => entries.into_owned(),
            None => format!("{} {entries}", t!(self, "pass-use-by", day = self.date(pass.use_by))),
        }
    }

    /// Says that the gates close this many minutes before the start of a slot.
    pub fn entry_closes(&self, minutes: u32) -> String {
        match minutes {
            0 => t!(self, "no-latecomers").into_owned(),
            _ => t!(self, "entry-closes", minutes = minutes).into_owned(),
        }
    }

    /// `Palaces: 11:15`, or without a time `Grounds: all day`.
    pub fn door(&self, name: &str, time: Option<Time>) -> String {
        let when = time.map_or_else(|| t!(self, "all-day").into_owned(), |time| self.time(time));
        t!(self, "door-when", door = self.isolate(name), when = when).into_owned()
    }
}
