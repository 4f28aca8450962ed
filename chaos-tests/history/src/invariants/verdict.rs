//! The result of checking one invariant: what was checked, what was found, and what could not be checked.

use std::fmt;

use rotunda_booking::ids::{BookingId, CommandKey, SlotRef, VenueNo};
use serde::Serialize;

/// Maximum number of findings that are kept for each invariant. Later findings are only counted, since the first ones
/// are the most useful.
pub const MAX_FINDINGS: usize = 25;

/// The overall result for an invariant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Ruling {
    /// No violation was found.
    Sound,
    /// The invariant was violated.
    Violated,
    /// No violation was found, but the check was not completed.
    Undecided,
    /// No violation was found, but there was nothing to check, or the history lacks a part of what the check needs.
    NotCovered,
}

impl fmt::Display for Ruling {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Ruling::Sound => "sound",
            Ruling::Violated => "VIOLATED",
            Ruling::Undecided => "undecided",
            Ruling::NotCovered => "NOT COVERED",
        })
    }
}

/// The detailed result for an invariant.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Verdict {
    /// The invariant's number.
    pub id: &'static str,
    /// The guarantee.
    pub promise: &'static str,
    /// What was checked, and how much of it.
    pub looked_at: Vec<(&'static str, u64)>,
    /// The first violations.
    pub findings: Vec<Finding>,
    /// Number of all violations.
    pub found: u64,
    /// Why the check was not completed.
    pub undecided: Vec<String>,
    /// Why some things were not checked.
    pub not_covered: Vec<String>,
}

impl Verdict {
    /// Adds to the count of something that was checked.
    pub fn count(&mut self, what: &'static str, number: u64) {
        match self.looked_at.iter_mut().find(|(known, _)| *known == what) {
            Some((_, count)) => *count += number,
            None => self.looked_at.push((what, number)),
        }
    }

    /// Adds a violation.
    pub fn add(&mut self, finding: Finding) {
        self.found += 1;
        if self.findings.len() < MAX_FINDINGS {
            self.findings.push(finding);
        }
    }

    /// The overall result. If there was nothing to check, it is [`Ruling::NotCovered`], not [`Ruling::Sound`].
    #[must_use]
    pub fn ruling(&self) -> Ruling {
        if self.found > 0 {
            Ruling::Violated
        } else if !self.undecided.is_empty() {
            Ruling::Undecided
        } else if !self.not_covered.is_empty() || self.looked_at.iter().all(|(_, count)| *count == 0) {
            Ruling::NotCovered
        } else {
            Ruling::Sound
        }
    }
}

/// The subject of a finding. Its latest events are shown with the finding.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Entity {
    /// A booking.
    Booking(BookingId),
    /// An idempotency key in the log.
    Key(CommandKey),
    /// A slot.
    Slot(VenueNo, SlotRef),
    /// A place in a log: shard and index.
    Log(u64, u64),
}

/// A violation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Finding {
    /// What happened, and what was expected.
    pub text: String,
    /// Lines of the history that show it.
    pub lines: Vec<u64>,
    /// Log entries that show it: shard and index.
    pub entries: Vec<(u64, u64)>,
    /// The latest events of the subjects, each with its line in the history.
    pub last_events: Vec<String>,
    /// The subjects.
    #[serde(skip)]
    pub about: Vec<Entity>,
}

impl Finding {
    /// A finding with a description.
    #[must_use]
    pub fn new(text: impl Into<String>) -> Self {
        Finding {
            text: text.into(),
            ..Finding::default()
        }
    }

    /// Adds a line of the history as proof.
    #[must_use]
    pub fn line(mut self, line: u64) -> Self {
        self.lines.push(line);
        self
    }

    /// Adds a log entry as proof.
    #[must_use]
    pub fn entry(mut self, shard: u64, index: u64) -> Self {
        self.entries.push((shard, index));
        self
    }

    /// Adds a subject.
    #[must_use]
    pub fn about(mut self, entity: Entity) -> Self {
        self.about.push(entity);
        self
    }

    /// Adds a booking as subject.
    #[must_use]
    pub fn booking(self, booking: BookingId) -> Self {
        self.about(Entity::Booking(booking))
    }

    /// Adds a key as subject, if there is one.
    #[must_use]
    pub fn key(self, key: Option<CommandKey>) -> Self {
        match key {
            Some(key) => self.about(Entity::Key(key)),
            None => self,
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)?;
        let list = |numbers: &[u64]| numbers.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
        if !self.lines.is_empty() {
            write!(f, " (line {})", list(&self.lines))?;
        }
        Ok(())
    }
}
