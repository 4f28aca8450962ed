//! Finds the line of a JSON pointer in a catalogue file. JSON is YAML, so one parser serves both.

use std::collections::BTreeMap;
use std::fmt;

use rotunda_front::problem::Issue;
use serde::de::{Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_saphyr::Spanned;

/// Gives each issue the line of its pointer. For a missing field that is the line of the object that lacks it.
pub(super) fn added(mut issues: Vec<Issue>, file: &[u8]) -> Vec<Issue> {
    if let Ok(lines) = super::yaml::parse_untyped::<Lines>(file) {
        for issue in &mut issues {
            issue.line.get_or_insert_with(|| lines.of(&issue.pointer));
        }
    }
    issues
}

/// The line of each field or element of a value, and the lines within it.
#[derive(Default)]
struct Lines(BTreeMap<String, (u64, Lines)>);

impl Lines {
    fn of(&self, pointer: &str) -> u64 {
        let mut found = (1, self);
        for segment in pointer.split('/').skip(1) {
            match found.1.0.get(&segment.replace("~1", "/").replace("~0", "~")) {
                Some((line, inner)) => found = (*line, inner),
                None => break,
            }
        }
        found.0
    }
}

impl<'de> Deserialize<'de> for Lines {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self::default())
    }
}

/// A scalar has nothing within it.
macro_rules! visit_scalars {
    ($($visit:ident($($type:ty)?))*) => {
        $(fn $visit<E>(self $(, _: $type)?) -> Result<Self, E> { Ok(self) })*
    };
}

impl<'de> Visitor<'de> for Lines {
    type Value = Self;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("any value")
    }

    visit_scalars!(visit_unit() visit_bool(bool) visit_i64(i64) visit_u64(u64) visit_f64(f64) visit_str(&str));

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut elements: A) -> Result<Self, A::Error> {
        while let Some(element) = elements.next_element::<Spanned<Self>>()? {
            self.0
                .insert(self.0.len().to_string(), (element.defined.line(), element.value));
        }
        Ok(self)
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut fields: A) -> Result<Self, A::Error> {
        while let Some((name, inner)) = fields.next_entry::<Spanned<String>, Self>()? {
            self.0.insert(name.value, (name.defined.line(), inner));
        }
        Ok(self)
    }
}
