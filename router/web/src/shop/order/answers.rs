//! Names and questions on the page of a hold. They are part of the form that pays. On such a page the buttons for more
//! time and for codes send that form too, and get the page back with all that was typed.

use std::collections::{BTreeMap, BTreeSet};

use http::Method;
use maud::{Markup, html};
use rotunda_languages::t;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use super::{Entry, Purchase, api_path};
use crate::api::{Failure, Refusal};
use crate::model::{OrderStatus, Product};
use crate::shop::layout::{Mistake, catalogue_text, venue_name};
use crate::shop::visit::Visit;

/// The hidden field that tells a form with names and answers from one without.
const TYPED: &str = "typed";

/// The response of `GET /v1/orders/{order}/answers`.
#[derive(Default, Deserialize)]
pub(super) struct Answers {
    forms: Vec<Form>,
    /// By ticket id.
    pub(super) names: BTreeMap<String, String>,
    /// Why the API has not stored what this request has sent.
    #[serde(skip)]
    refusal: Option<Refusal>,
}

#[derive(Deserialize)]
struct Form {
    id: String,
    venue: String,
    ticket: Option<Ticket>,
    asks_name: bool,
    name: Option<String>,
    questions: Vec<Question>,
    /// The visitor's position in the slot, from 1; 0 for the buyer.
    #[serde(skip)]
    number: usize,
    /// The field with the name. Forms of the same person at several museums share it.
    #[serde(skip)]
    name_field: String,
    /// Whether this is the first form with that field.
    #[serde(skip)]
    shows_name: bool,
}

#[derive(Deserialize)]
struct Ticket {
    slot: String,
    unit: String,
}

#[derive(Deserialize)]
struct Question {
    id: String,
    label: String,
    description: Option<String>,
    language: Option<String>,
    kind: String,
    required: bool,
    #[serde(default)]
    options: Vec<Choice>,
    #[serde(default)]
    value: Value,
}

#[derive(Deserialize)]
struct Choice {
    value: String,
    label: String,
}

impl Form {
    fn field_of(&self, question: &Question) -> String {
        format!("answer.{}.{}", self.id, question.id)
    }
}

impl Answers {
    /// Sends a request only if a product of the order asks for something. Sold tickets are shown even without their names.
    pub(super) async fn read(visit: &Visit<'_>, purchase: &Purchase) -> Result<Self, Failure> {
        let status = purchase.order.status;
        let asks = |entry: &Entry<'_>| entry.product.is_some_and(Product::has_form);
        if !matches!(status, OrderStatus::Open | OrderStatus::Done) || !purchase.entries().iter().any(asks) {
            return Ok(Self::default());
        }
        let mut answers: Self = match visit.api.get(&(api_path(visit)? + "/answers")).await {
            // `NotFound`: this router lacks the key of stored answers. The buyer can still pay.
            Err(failure) if status == OrderStatus::Open && !matches!(failure, Failure::NotFound) => {
                return Err(failure);
            }
            read => read.unwrap_or_default(),
        };
        let (mut counts, mut name_fields) = (BTreeMap::new(), BTreeSet::new());
        for form in &mut answers.forms {
            if let Some(ticket) = &form.ticket {
                let count = counts.entry((form.venue.clone(), ticket.slot.clone())).or_insert(0);
                *count += 1;
                form.number = *count;
            }
            form.name_field = match form.ticket.is_none() || purchase.order.bundle.is_some() {
                true => format!("name.{}", form.number),
                false => format!("name.{}", form.id),
            };
            form.shows_name = form.asks_name && name_fields.insert(form.name_field.clone());
        }
        Ok(answers)
    }

    /// The attribute `form` for the other controls of the page: the id of the form that pays, if that has questions.
    pub(super) fn form_id(&self) -> Option<&'static str> {
        (!self.forms.is_empty()).then_some("pay")
    }

    /// Stores what was typed. Returns false if the page must be shown again.
    pub(super) async fn store(&mut self, visit: &Visit<'_>) -> Result<bool, Failure> {
        let Some(typed) = typed(visit).filter(|_| !self.forms.is_empty()) else {
            return Ok(true);
        };
        let filled = |form: &Form| {
            let answers = form.questions.iter().map(|question| {
                let value = match (question.kind.as_str(), typed.get(&*form.field_of(question)).copied()) {
                    ("yes_no", Some(text @ ("true" | "false"))) => json!(text == "true"),
                    (_, text) => json!(text),
                };
                (question.id.clone(), value)
            });
            let name = typed.get(&*form.name_field).filter(|_| form.asks_name);
            (
                form.id.clone(),
                json!({ "name": name, "answers": answers.collect::<Value>() }),
            )
        };
        let body = json!({ "forms": self.forms.iter().map(filled).collect::<Value>() });
        let path = api_path(visit)? + "/answers";
        match visit.api.send::<IgnoredAny>(Method::PUT, &path, None, &body).await {
            Ok(_) => {}
            // The order has ended or was paid meanwhile, which its page says.
            Err(Failure::Refused(refusal))
                if matches!(&*refusal.code, "hold_expired" | "already_released" | "answers_locked") => {}
            Err(Failure::Refused(refusal)) => self.refusal = Some(refusal),
            Err(failure) => return Err(failure),
        }
        Ok(self.refusal.is_none())
    }
}

/// Whether the request has the fields of the form that pays, with names and answers.
pub(super) fn is_typed(visit: &Visit<'_>) -> bool {
    visit.is_form() && visit.field(TYPED).is_some()
}

fn typed<'a>(visit: &'a Visit<'_>) -> Option<BTreeMap<&'a str, &'a str>> {
    let fields = visit.fields.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    is_typed(visit).then(|| fields.collect())
}

/// The fields for the form that pays, and the mistakes in them.
pub(super) fn fields(visit: &Visit<'_>, purchase: &Purchase) -> (Markup, Vec<Mistake>) {
    let (language, answers, entries) = (visit.language, &purchase.answers, purchase.entries());
    let mut writer = Writer {
        visit,
        typed: typed(visit),
        refusal: answers.refusal.as_ref(),
        mistakes: Vec::new(),
    };
    let markup = html! {
        @if !answers.forms.is_empty() {
            section.answers #answers {
                input type="hidden" name=(TYPED) value="1";
                h2 { (t!(language, "answers")) }
                @if answers.forms.iter().any(|form| form.asks_name) { p { (t!(language, "names-are-final")) } }
                @for form in answers.forms.iter().filter(|form| form.shows_name || !form.questions.is_empty()) {
                    (writer.form(form, &entries))
                }
            }
        }
    };
    if let Some(refusal) = writer.refusal.filter(|_| writer.mistakes.is_empty()) {
        let text = match refusal.code.as_str() {
            "contacts_unavailable" => "answers-unavailable",
            "invalid_body" => "note-answers-required",
            _ => "answers-too-long",
        };
        writer.mistakes.push(Mistake::new(t!(language, text), "answers"));
    }
    (markup, writer.mistakes)
}

/// Writes fields with what was typed or else stored, and collects their mistakes.
struct Writer<'a> {
    visit: &'a Visit<'a>,
    typed: Option<BTreeMap<&'a str, &'a str>>,
    refusal: Option<&'a Refusal>,
    mistakes: Vec<Mistake>,
}

impl Writer<'_> {
    fn form(&mut self, form: &Form, entries: &[Entry<'_>]) -> Markup {
        let (visit, language, ticket) = (self.visit, self.visit.language, form.ticket.as_ref());
        let is_ours = |entry: &&Entry<'_>| {
            entry.venue.id == form.venue && ticket.is_none_or(|ticket| ticket.slot == entry.slot())
        };
        html! {
            fieldset {
                legend {
                    (self.person(form))
                    @if let Some(entry) = entries.iter().find(is_ours) {
                        @if let Some(ticket) = ticket { " · " (entry.unit_name(language, &ticket.unit)) }
                        @if entries.len() > 1 {
                            " " span.quiet {
                                (venue_name(visit, entry.venue))
                                @if ticket.is_some() { " · " (entry.when(language)) }
                            }
                        }
                    }
                }
                @if form.shows_name { (self.name(form)) }
                @for question in &form.questions { (self.question(form, question)) }
            }
        }
    }

    fn person(&self, form: &Form) -> String {
        match form.number {
            0 => t!(self.visit.language, "answers-of-buyer"),
            number => t!(self.visit.language, "answers-of-visitor", number = number),
        }
        .into_owned()
    }

    fn value(&self, field: &str, stored: &str) -> String {
        match &self.typed {
            Some(typed) => typed.get(field).copied().unwrap_or_default().to_owned(),
            None => stored.to_owned(),
        }
    }

    /// If the API has refused the value at `place` in the form: adds the mistake, and returns the text for the field.
    fn mistake(&mut self, form: &Form, place: &str, field: &str, label: &str, text: &str) -> Option<Markup> {
        self.refusal
            .filter(|refusal| refusal.names(&format!("/forms/{}/{place}", form.id)))?;
        let language = self.visit.language;
        let text = t!(language, text);
        let whole = format!("{} · {} · {text}", self.person(form), language.isolate(label));
        self.mistakes.push(Mistake::new(whole, field));
        Some(html! { strong { (text) } })
    }

    fn name(&mut self, form: &Form) -> Markup {
        let (language, field) = (self.visit.language, &form.name_field);
        let label = t!(language, "full-name");
        let mistake = self.mistake(form, "name", field, &label, "full-name-wrong");
        let hint = mistake.as_ref().map(|_| format!("hint.{field}"));
        html! {
            p.field {
                label for=(field) { (label) }
                input id=(field) name=(field) required maxlength="100" dir="auto" spellcheck="false"
                    autocomplete=(if form.number <= 1 { "name" } else { "off" })
                    value=(self.value(field, form.name.as_deref().unwrap_or_default()))
                    aria-invalid=[hint.as_ref().map(|_| "true")] aria-describedby=[hint.as_ref()];
                @if let Some(mistake) = mistake { span id=[hint] { (mistake) } }
            }
        }
    }

    fn question(&mut self, form: &Form, question: &Question) -> Markup {
        let (language, field) = (self.visit.language, form.field_of(question));
        let value = match &question.value {
            Value::Bool(yes) => self.value(&field, &yes.to_string()),
            stored => self.value(&field, stored.as_str().unwrap_or_default()),
        };
        let is_text = question.kind == "text";
        let text = if is_text && !value.trim().is_empty() {
            "answer-wrong"
        } else {
            "answer-missing"
        };
        let mistake = self.mistake(form, &format!("answers/{}", question.id), &field, &question.label, text);
        let invalid = mistake.as_ref().map(|_| "true");
        let hint = (mistake.is_some() || question.description.is_some()).then(|| format!("hint.{field}"));
        let own_words = |text: &str| catalogue_text(language, text, question.language.as_deref());
        let option =
            |offered: &str, label: &str| html! { option value=(offered) selected[offered == value] { (label) } };
        html! {
            p.field {
                label for=(field) {
                    (own_words(&question.label))
                    @if !question.required { " " span.quiet { (t!(language, "answer-optional")) } }
                }
                @if is_text {
                    input id=(field) name=(field) required[question.required] maxlength="300" dir="auto" autocomplete="off"
                        value=(value) aria-invalid=[invalid] aria-describedby=[hint.as_ref()];
                } @else {
                    select id=(field) name=(field) required[question.required] aria-invalid=[invalid] aria-describedby=[hint.as_ref()] {
                        (option("", &t!(language, "answer-choose")))
                        @if question.kind == "yes_no" {
                            (option("true", &t!(language, "answer-yes")))
                            (option("false", &t!(language, "answer-no")))
                        }
                        @for choice in &question.options { (option(&choice.value, &choice.label)) }
                    }
                }
                @if let Some(hint) = hint {
                    span id=(hint) {
                        @if let Some(mistake) = mistake { (mistake) " " }
                        @if let Some(description) = &question.description { span.quiet { (own_words(description)) } }
                    }
                }
            }
        }
    }
}
