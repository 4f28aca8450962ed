//! The list of problems, and checks that several kinds of fields share.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::Problem;
use crate::catalogue::bounds::{GRID_MINUTES, MAX_NAME, MAX_PRICE};
use crate::catalogue::{BasisPoints, NetworkDefinition};
use crate::ids::{MAX_SLUG, is_slug};
use crate::time::{ServiceDay, TimeError};

/// The problems found so far.
#[derive(Default)]
pub(super) struct Report {
    problems: Vec<Problem>,
}

impl Report {
    /// Adds a problem.
    pub(super) fn add(&mut self, pointer: impl Into<String>, detail: impl Into<String>) {
        self.problems.push(Problem {
            pointer: pointer.into(),
            detail: detail.into(),
        });
    }

    /// Returns the value of a check, or reports its error as a problem.
    pub(super) fn checked<T>(&mut self, at: impl Into<String>, result: Result<T, String>) -> Option<T> {
        result.map_err(|detail| self.add(at, detail)).ok()
    }

    /// Returns the definition, unless there are problems.
    pub(super) fn finish(self, definition: NetworkDefinition) -> Result<NetworkDefinition, Vec<Problem>> {
        if self.problems.is_empty() {
            Ok(definition)
        } else {
            Err(self.problems)
        }
    }

    /// Checks that a number is within bounds. Otherwise reports a problem and returns the nearest bound.
    pub(super) fn number(&mut self, at: impl Into<String>, number: i64, bounds: RangeInclusive<i64>) -> u32 {
        if !bounds.contains(&number) {
            self.add(
                at,
                format!("{number} is out of bounds; use {} to {}", bounds.start(), bounds.end()),
            );
        }
        u32::try_from(number.clamp(*bounds.start(), *bounds.end())).unwrap_or_default()
    }

    /// Checks a tax rate, and returns its stored form.
    pub(super) fn tax_rate(&mut self, at: impl Into<String>, rate: BasisPoints) -> u32 {
        rate.stored().unwrap_or_else(|detail| {
            self.add(at, detail);
            0
        })
    }

    /// Checks that an amount of money is at least `min` minor units, and within the bound for prices.
    pub(super) fn amount(&mut self, at: impl Into<String>, amount: i64, min: i64) -> bool {
        let is_valid = (min..=MAX_PRICE).contains(&amount);
        if !is_valid {
            self.add(
                at,
                format!("{amount} is out of bounds; use {min} to {MAX_PRICE} minor units"),
            );
        }
        is_valid
    }

    /// Like [`Report::number`], for an optional field.
    pub(super) fn optional(
        &mut self,
        at: impl Into<String>,
        number: Option<i64>,
        bounds: RangeInclusive<i64>,
    ) -> Option<u32> {
        number.map(|number| self.number(at, number, bounds))
    }

    /// Like [`Report::number`], for durations in minutes, which must also be multiples of [`GRID_MINUTES`].
    pub(super) fn span(&mut self, at: impl Into<String>, minutes: i64, bounds: RangeInclusive<i64>) -> u32 {
        if !bounds.contains(&minutes) || minutes % GRID_MINUTES == 0 {
            return self.number(at, minutes, bounds);
        }
        let (below, above) = (
            minutes - minutes % GRID_MINUTES,
            minutes - minutes % GRID_MINUTES + GRID_MINUTES,
        );
        self.add(
            at,
            format!("{minutes} minutes are not a multiple of {GRID_MINUTES}; use {below} or {above}"),
        );
        u32::try_from(minutes).unwrap_or_default()
    }

    /// Checks that a list has at most `bound` items; `what` names them in the message.
    pub(super) fn at_most(&mut self, at: impl Into<String>, count: usize, bound: usize, what: &str) {
        if count > bound {
            self.add(
                at,
                format!(
                    "{count} {what} are too many; at most {bound} are allowed, and those after them were not checked"
                ),
            );
        }
    }

    /// Checks a list of at most `bound` items, which `what` names. `check` gets the pointer of each.
    pub(super) fn each<D, T>(
        &mut self,
        at: &str,
        items: &[D],
        (bound, what): (usize, &str),
        mut check: impl FnMut(&str, &D, &mut Self) -> T,
    ) -> Vec<T> {
        self.at_most(at, items.len(), bound, what);
        let items = items.iter().take(bound).enumerate();
        items
            .map(|(index, item)| check(&format!("{at}/{index}"), item, self))
            .collect()
    }

    /// Finds the value that has this word. Ids have hyphens, so people also write `yes-no` for `yes_no`.
    pub(super) fn choice<T: Copy>(
        &mut self,
        at: impl Into<String>,
        written: Option<&String>,
        all: &[T],
        word: fn(T) -> &'static str,
    ) -> Option<T> {
        let written = written?;
        let wanted = written.to_ascii_lowercase().replace('-', "_");
        let found = all.iter().copied().find(|value| word(*value) == wanted);
        if found.is_none() {
            let words: Vec<_> = all.iter().copied().map(word).collect();
            self.add(at, format!("{written:?} is unknown; use one of {}", words.join(", ")));
        }
        found
    }

    /// Checks an id.
    pub(super) fn id(&mut self, at: impl Into<String>, id: &str) {
        if !is_slug(id) {
            self.add(
                at,
                format!("{id:?} is not an id; use 1 to {MAX_SLUG} lowercase letters a-z, digits and hyphens"),
            );
        }
    }

    /// Checks that all ids of a list are well-formed and unique.
    pub(super) fn ids<'a>(&mut self, at: &str, ids: impl Iterator<Item = &'a str>, what: &str) {
        let mut seen = BTreeMap::new();
        for (index, id) in ids.enumerate() {
            self.id(format!("{at}/{index}/id"), id);
            if let Some(first) = seen.get(id) {
                let detail = format!("the {what} id {id:?} is already used at {at}/{first}; use another one");
                self.add(format!("{at}/{index}/id"), detail);
            } else {
                seen.insert(id, index);
            }
        }
    }

    /// Checks a name.
    pub(super) fn name(&mut self, at: impl Into<String>, name: &str) {
        let length = name.chars().count();
        if name.trim().is_empty() {
            self.add(at, "is empty; enter a name");
        } else if length > MAX_NAME {
            self.add(at, format!("has {length} characters; shorten it to {MAX_NAME}"));
        } else if name.chars().any(char::is_control) {
            self.add(at, "contains a control character, such as a line break; remove it");
        } else if let Some(detail) = disruptive_character(name) {
            self.add(at, detail);
        }
    }

    /// Parses a date.
    pub(super) fn date(&mut self, at: impl Into<String>, text: &str) -> Option<ServiceDay> {
        match text.parse() {
            Ok(day) => Some(day),
            Err(TimeError::NoSuchDay) => {
                self.add(at, format!("the calendar has no {text:?}; check month and day"));
                None
            }
            Err(_) => {
                self.add(at, format!("{text:?} is not a date; write it as 2027-01-15"));
                None
            }
        }
    }
}

/// Describes a character that would affect neighbouring text wherever the texts are displayed together: line and
/// paragraph separators, a byte order mark, and direction marks that override the direction of letters or are not
/// closed (UAX 9). Closed marks are allowed, because they are needed to mix Hebrew and Latin text.
pub(super) fn disruptive_character(text: &str) -> Option<String> {
    let mut open = Vec::new();
    for character in text.chars() {
        let is_harmless = match character {
            '\u{202a}' | '\u{202b}' => {
                open.push('\u{202c}');
                true
            }
            '\u{2066}'..='\u{2068}' => {
                open.push('\u{2069}');
                true
            }
            '\u{202c}' | '\u{2069}' => open.pop() == Some(character),
            '\u{202d}' | '\u{202e}' | '\u{2028}' | '\u{2029}' | '\u{feff}' => false,
            _ => true,
        };
        if !is_harmless {
            let code = u32::from(character);
            return Some(format!(
                "contains the invisible character U+{code:04X}, which affects the text around it; remove it"
            ));
        }
    }
    let end = u32::from(open.pop()?);
    Some(format!(
        "contains an invisible mark of direction that is not closed; remove it, or close it with U+{end:04X}"
    ))
}

/// Escapes a key as a segment of a JSON pointer (RFC 6901).
pub(super) fn pointer_segment(key: &str) -> String {
    key.replace('~', "~0").replace('/', "~1")
}
