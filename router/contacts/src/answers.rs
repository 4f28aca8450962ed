//! The names and answers of one booking, as routers and relays have them after decryption. The types have no `Debug`,
//! so that they cannot reach a log.

use std::collections::BTreeMap;

use rotunda_booking::answers::AnswersView;
use rotunda_booking::catalogue::{NAME_FIELD, VenueDefinition};
use rotunda_booking::ids::TicketId;

/// A name, or the answer to one question.
#[derive(Clone, PartialEq, Eq)]
pub enum Value {
    /// A name, a text or an option. It contains no control character.
    Text(String),
    /// Yes or no.
    YesNo(bool),
}

/// The values by visitor and field. The visitor `None` is the buyer. A field is a question's id, or [`NAME_FIELD`].
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Answers(BTreeMap<Option<u16>, BTreeMap<String, Value>>);

impl Answers {
    /// Whether there is no value.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Sets a value.
    pub fn insert(&mut self, visitor: Option<u16>, field: &str, value: Value) {
        self.0.entry(visitor).or_default().insert(field.to_owned(), value);
    }

    /// One value.
    #[must_use]
    pub fn get(&self, visitor: Option<u16>, field: &str) -> Option<&Value> {
        self.0.get(&visitor)?.get(field)
    }

    /// The fields and values of one visitor.
    pub fn of(&self, visitor: Option<u16>) -> impl Iterator<Item = (&str, &Value)> {
        let values = self.0.get(&visitor).into_iter().flatten();
        values.map(|(field, value)| (field.as_str(), value))
    }

    /// The name that the buyer or a visitor has given.
    #[must_use]
    pub fn name(&self, visitor: Option<u16>) -> Option<&str> {
        match self.get(visitor, NAME_FIELD)? {
            Value::Text(name) => Some(name),
            Value::YesNo(_) => None,
        }
    }

    /// The name on a visitor's ticket: the visitor's own, or else the buyer's.
    #[must_use]
    pub fn holder(&self, visitor: u16) -> Option<&str> {
        self.name(Some(visitor)).or_else(|| self.name(None))
    }

    /// The names to print on the sold tickets of products that ask for names.
    #[must_use]
    pub fn on_tickets(&self, view: &AnswersView, venue: &VenueDefinition) -> Vec<(TicketId, String)> {
        let named = view.people().filter(|(_, line, _)| venue.has_names(&line.slot.product));
        named
            .filter_map(|(visitor, _, ticket)| Some((ticket?.id, self.holder(visitor)?.to_owned())))
            .collect()
    }

    /// The plain text: a line for each value, with visitor, field and value between tabs. This is a stored format.
    pub(crate) fn encode(&self) -> String {
        let mut text = String::new();
        for (visitor, values) in &self.0 {
            let visitor = visitor.map(|number| number.to_string()).unwrap_or_default();
            for (field, value) in values {
                let (mark, value) = match value {
                    Value::Text(value) => ("=", value.as_str()),
                    Value::YesNo(true) => ("y", ""),
                    Value::YesNo(false) => ("n", ""),
                };
                text.extend([visitor.as_str(), "\t", field, "\t", mark, value, "\n"]);
            }
        }
        text
    }

    pub(crate) fn decode(text: &str) -> Option<Self> {
        let mut answers = Self::default();
        for line in text.lines() {
            let (visitor, rest) = line.split_once('\t')?;
            let (field, value) = rest.split_once('\t')?;
            let value = match value.strip_prefix('=') {
                Some(text) => Value::Text(text.to_owned()),
                None => Value::YesNo(value == "y"),
            };
            answers.insert(visitor.parse().ok(), field, value);
        }
        Some(answers)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_text_keeps_its_layout() {
        let mut answers = Answers::default();
        answers.insert(Some(12), "lunch", Value::YesNo(false));
        answers.insert(Some(12), NAME_FIELD, Value::Text("y".to_owned()));
        answers.insert(None, "gift-aid", Value::YesNo(true));
        let text = "\tgift-aid\ty\n12\t\t=y\n12\tlunch\tn\n";
        assert_eq!(answers.encode(), text);
        assert!(Answers::decode(text) == Some(answers));
    }
}
