//! Checks the names and answers of a request against the forms. No error repeats what was typed.

use std::collections::{BTreeMap, BTreeSet};

use http::HeaderMap;
use rotunda_booking::catalogue::{NAME_FIELD, QuestionKind};
use rotunda_front::body::pointer_segment;
use rotunda_front::contacts::answers::{Answers, Value};
use rotunda_front::language::Localizer;
use rotunda_front::problem::{Code, Issue, Problem};
use serde::Deserialize;
use utoipa::ToSchema;

use super::Part;
use super::forms::{AnswerForm, AnswerValue, AskedQuestion};

/// Maximum length of a name, in characters.
const MAX_NAME: usize = 100;
/// Maximum length of a text, in characters.
const MAX_TEXT: usize = 300;
/// Maximum number of mistakes in a response. Further ones are left out.
const MAX_ISSUES: usize = 200;

/// All names and answers of a booking or order.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FilledForms {
    /// The forms, by their `id`.
    #[schema(example = json!({ "lisbon-tides.0": { "name": "Ana Silva", "answers": { "wheelchair": false } } }))]
    forms: BTreeMap<String, FilledForm>,
}

/// The name and answers of one form. An empty text and `null` are no answer.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FilledForm {
    /// The full name.
    #[schema(max_length = 100)]
    name: Option<String>,
    /// The answers, by question id. A text has at most 300 characters.
    #[serde(default)]
    #[schema(value_type = BTreeMap<String, AnswerValue>)]
    answers: BTreeMap<String, Option<AnswerValue>>,
}

/// A value, none, or what is wrong with it.
type Checked = Result<Option<Value>, String>;

impl FilledForms {
    /// The answers for each part, or all mistakes. Staff may leave required ones out.
    pub(super) fn checked(&self, parts: &[Part], by_staff: bool) -> Result<Vec<Answers>, Problem> {
        let (mut all, mut issues) = (Vec::new(), Vec::new());
        let mut unknown: BTreeSet<&str> = self.forms.keys().map(String::as_str).collect();
        let empty = FilledForm::default();
        for part in parts {
            let mut answers = Answers::default();
            for form in part.forms(&mut Localizer::of(&HeaderMap::new())) {
                unknown.remove(form.id.as_str());
                let filled = self.forms.get(&form.id).unwrap_or(&empty);
                for (field, is_required, checked) in filled.fields(&form) {
                    let pointer = || match field {
                        None => format!("/forms/{}/name", form.id),
                        Some(question) => format!("/forms/{}/answers/{}", form.id, pointer_segment(question)),
                    };
                    match checked {
                        Ok(Some(value)) => answers.insert(form.visitor, field.unwrap_or(NAME_FIELD), value),
                        Ok(None) if by_staff || !is_required => {}
                        Ok(None) => issues.push(Issue::new(pointer(), "it is required")),
                        Err(detail) => issues.push(Issue::new(pointer(), detail)),
                    }
                }
            }
            all.push(answers);
        }
        let detail = "there is no such form; GET on this path lists them";
        issues.extend(
            unknown
                .into_iter()
                .map(|id| Issue::new(format!("/forms/{}", pointer_segment(id)), detail)),
        );
        if issues.is_empty() {
            return Ok(all);
        }
        issues.truncate(MAX_ISSUES);
        let detail = "Some names or answers are missing or invalid; see `errors`. Nothing was changed.";
        Err(Problem::new(Code::InvalidBody, detail).issues(issues))
    }
}

impl FilledForm {
    /// The name (`None`), then each question that is asked or answered, with whether it is required.
    fn fields<'a>(&'a self, form: &'a AnswerForm<'_>) -> Vec<(Option<&'a str>, bool, Checked)> {
        let name = match line(self.name.as_deref().unwrap_or_default(), MAX_NAME) {
            Ok(Some(_)) if !form.asks_name => Err("this form asks for no name; leave it out".to_owned()),
            Ok(Some(Value::Text(name))) if !name.contains(char::is_alphabetic) => {
                Err("it has no letter; write the full name".to_owned())
            }
            name => name,
        };
        let mut fields = vec![(None, form.asks_name, name)];
        for question in &form.questions {
            let given = self.answers.get(question.id).and_then(Option::as_ref);
            let checked = given.map_or(Ok(None), |given| answer(question, given));
            fields.push((Some(question.id), question.required, checked));
        }
        for id in self.answers.keys() {
            if form.questions.iter().all(|question| question.id != id) {
                fields.push((
                    Some(id),
                    false,
                    Err("this form has no such question; leave it out".to_owned()),
                ));
            }
        }
        fields
    }
}

fn answer(question: &AskedQuestion<'_>, given: &AnswerValue) -> Checked {
    match (question.kind, given) {
        (_, AnswerValue::Text(text)) if text.is_empty() => Ok(None),
        (QuestionKind::YesNo, AnswerValue::YesNo(yes)) => Ok(Some(Value::YesNo(*yes))),
        (QuestionKind::YesNo, _) => Err("write true or false".to_owned()),
        (QuestionKind::Text, AnswerValue::Text(text)) => line(text, MAX_TEXT),
        (QuestionKind::Text, _) => Err("write a text".to_owned()),
        (QuestionKind::Choice, AnswerValue::Text(text))
            if question.options.iter().any(|option| option.value.trim() == text.trim()) =>
        {
            Ok(Some(Value::Text(text.replace(char::is_control, " "))))
        }
        (QuestionKind::Choice, _) => Err("write the `value` of one of the question's options".to_owned()),
    }
}

/// A text with single spaces in the place of all white space.
fn line(text: &str, max: usize) -> Checked {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    // The overrides of the direction could make a gate show another name than the stored one.
    if text.contains(|c: char| c.is_control() || matches!(c, '\u{202d}' | '\u{202e}')) {
        Err("it contains a control character; remove it".to_owned())
    } else if text.chars().count() > max {
        Err(format!("it is too long; write at most {max} characters"))
    } else {
        Ok((!text.is_empty()).then_some(Value::Text(text)))
    }
}
