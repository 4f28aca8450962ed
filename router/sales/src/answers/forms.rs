//! The forms of a booking: what its products ask the buyer and each visitor, with the stored answers.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{Form, NAME_FIELD, Per, Question, QuestionKind};
use rotunda_front::contacts::answers::Value;
use rotunda_front::language::Localizer;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Part;
use crate::catalogue::rules::QuestionOption;

/// An answer: `true` or `false` for the kind `yes_no`, otherwise a text.
#[derive(Deserialize, Serialize, ToSchema)]
#[serde(untagged, expecting = "an answer is a text, true or false")]
pub enum AnswerValue {
    /// Yes or no.
    YesNo(bool),
    /// A text, or an option.
    Text(String),
}

impl From<&Value> for AnswerValue {
    fn from(value: &Value) -> Self {
        match value {
            Value::Text(text) => Self::Text(text.clone()),
            Value::YesNo(yes) => Self::YesNo(*yes),
        }
    }
}

/// The questions, names and answers of a booking or order.
#[derive(Serialize, ToSchema)]
pub(crate) struct AnswerForms<'a> {
    /// For each museum the buyer's form, then those of the tickets. Forms that ask nothing are left out.
    pub(super) forms: Vec<AnswerForm<'a>>,
    /// The name to print on each sold ticket that has one, by ticket id.
    names: BTreeMap<String, String>,
}

/// What the buyer, or the holder of one ticket, is asked.
#[derive(Serialize, ToSchema)]
pub(crate) struct AnswerForm<'a> {
    /// The form's key in a request. An exchange keeps it.
    #[schema(example = "lisbon-tides.0")]
    pub(super) id: String,
    /// Venue id.
    venue: &'a str,
    #[serde(skip)]
    pub(super) visitor: Option<u16>,
    /// Missing in the buyer's form.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    ticket: Option<AskedTicket<'a>>,
    /// Whether the form has a name. A buyer must give it.
    pub(super) asks_name: bool,
    /// The stored name.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<&'a str>,
    /// The questions. An answered one that the product no longer has stays, with its id as the label.
    pub(super) questions: Vec<AskedQuestion<'a>>,
}

/// The ticket that a form is for.
#[derive(Serialize, ToSchema)]
pub(crate) struct AskedTicket<'a> {
    /// Product id.
    product: &'a str,
    /// Slot id.
    slot: String,
    /// Unit id.
    unit: &'a str,
    /// Serial number of the ticket. Missing before the sale.
    #[serde(skip_serializing_if = "Option::is_none")]
    serial: Option<u64>,
}

/// A question with its stored answer.
#[derive(Serialize, ToSchema)]
pub(crate) struct AskedQuestion<'a> {
    /// Question id.
    pub(super) id: &'a str,
    /// The question in the caller's language.
    label: &'a str,
    /// An explanation.
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<&'a str>,
    /// The language of the label, if the catalogue names it.
    #[serde(skip_serializing_if = "Option::is_none")]
    language: Option<&'a str>,
    /// `text`, `yes_no` or `choice`.
    #[serde(serialize_with = "kind_name")]
    #[schema(value_type = String)]
    pub(super) kind: QuestionKind,
    /// Whether a buyer must answer.
    pub(super) required: bool,
    /// The options of a choice.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) options: Vec<QuestionOption<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    value: Option<AnswerValue>,
}

fn kind_name<S: serde::Serializer>(kind: &QuestionKind, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(kind.as_str())
}

impl<'a> AnswerForms<'a> {
    pub(super) fn new(parts: &'a [Part], localizer: &mut Localizer) -> Self {
        let names = parts
            .iter()
            .flat_map(|part| part.answers.on_tickets(&part.view, &part.venue));
        Self {
            forms: parts.iter().flat_map(|part| part.forms(localizer)).collect(),
            names: names.map(|(ticket, name)| (ticket.to_string(), name)).collect(),
        }
    }
}

impl Part {
    /// The forms that ask for something.
    pub(super) fn forms(&self, localizer: &mut Localizer) -> Vec<AnswerForm<'_>> {
        let lines = self.view.booking.lines.iter().filter(|line| !line.cancelled);
        let asked: Vec<&Form> = lines
            .filter_map(|line| self.venue.form_of(&line.slot.product))
            .collect();
        let mut forms = vec![self.form(None, &asked, localizer)];
        for (visitor, line, ticket) in self.view.people() {
            let asked = self.venue.form_of(&line.slot.product);
            let ticket = AskedTicket {
                product: &line.slot.product,
                slot: line.slot.to_text(),
                unit: &line.unit,
                serial: ticket.map(|ticket| ticket.serial),
            };
            forms.push(AnswerForm {
                ticket: Some(ticket),
                ..self.form(Some(visitor), asked.as_slice(), localizer)
            });
        }
        forms.retain(|form| form.asks_name || !form.questions.is_empty());
        forms
    }

    /// The form of the buyer or of a visitor. A question that several products have is asked once.
    fn form<'a>(&'a self, visitor: Option<u16>, asked: &[&'a Form], localizer: &mut Localizer) -> AnswerForm<'a> {
        let (venue, name) = (self.venue.slug.as_str(), self.answers.name(visitor));
        let per = visitor.map_or(Per::Order, |_| Per::Ticket);
        let mut questions: Vec<AskedQuestion<'a>> = Vec::new();
        for question in asked
            .iter()
            .flat_map(|form| &form.questions)
            .filter(|question| question.per == per)
        {
            match questions.iter_mut().find(|known| known.id == question.slug) {
                Some(known) => known.required |= question.required,
                None => questions.push(AskedQuestion::new(question, &self.venue.language, localizer)),
            }
        }
        for (id, value) in self.answers.of(visitor).filter(|(id, _)| *id != NAME_FIELD) {
            match questions.iter_mut().find(|known| known.id == id) {
                Some(known) => known.show(value),
                None => questions.push(AskedQuestion::removed(id, value)),
            }
        }
        AnswerForm {
            id: visitor.map_or_else(|| venue.to_owned(), |number| format!("{venue}.{number}")),
            venue,
            visitor,
            ticket: None,
            asks_name: name.is_some() || asked.iter().any(|form| form.asks_name(per)),
            name,
            questions,
        }
    }
}

impl<'a> AskedQuestion<'a> {
    fn new(question: &'a Question, language: &'a str, localizer: &mut Localizer) -> Self {
        let texts = localizer.texts(language, &question.label, &question.texts);
        let options = question.options.iter().map(|(value, texts)| QuestionOption {
            value,
            label: localizer.name(language, value, texts),
        });
        Self {
            id: &question.slug,
            label: texts.name,
            description: texts.description,
            language: texts.language,
            kind: question.kind,
            required: question.required,
            options: options.collect(),
            value: None,
        }
    }

    fn removed(id: &'a str, value: &'a Value) -> Self {
        let mut question = Self {
            id,
            label: id,
            description: None,
            language: None,
            kind: QuestionKind::Text,
            required: false,
            options: Vec::new(),
            value: None,
        };
        question.show(value);
        question
    }

    /// Sets the stored answer. If the catalogue has changed since, the question is adapted so that the answer stays
    /// valid: the correction of a name must not lose it.
    fn show(&mut self, value: &'a Value) {
        match (value, self.kind) {
            (Value::YesNo(_), _) => (self.kind, self.options) = (QuestionKind::YesNo, Vec::new()),
            (Value::Text(_), QuestionKind::YesNo) => self.kind = QuestionKind::Text,
            (Value::Text(text), QuestionKind::Choice) if self.options.iter().all(|option| option.value != text) => {
                self.options.push(QuestionOption {
                    value: text,
                    label: text,
                });
            }
            (Value::Text(_), _) => {}
        }
        self.value = Some(value.into());
    }
}
