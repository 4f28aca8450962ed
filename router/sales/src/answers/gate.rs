//! The name and the marked answers in the response to an online scan. They are read after the scan, so they are not
//! part of its stored reply.

use rotunda_booking::answers::AnswersQuery;
use rotunda_booking::catalogue::{Form, Per, VenueDefinition};
use rotunda_booking::ids::TicketId;
use rotunda_front::call::Call;
use rotunda_front::contacts::answers::Value;
use rotunda_front::language::Localizer;
use serde::Serialize;
use utoipa::ToSchema;

use super::AnswerValue;

/// The holder of a ticket, for the staff at a gate.
#[derive(Default, Serialize, ToSchema)]
pub(crate) struct GateVisitor {
    /// The name on the ticket: the visitor's, or the buyer's.
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    /// `true` if the product asks for names and the ticket has none: staff sold it without, or the name was erased.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    name_missing: bool,
    /// `true` if name and answers could not be read in time, or the router lacks their key.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    unavailable: bool,
    /// The answers to the questions with `show_at_gate`.
    answers: Vec<GateAnswer>,
}

/// An answer in the gate's language.
#[derive(Serialize, ToSchema)]
pub(crate) struct GateAnswer {
    /// Question id.
    id: String,
    /// The question.
    label: String,
    value: AnswerValue,
}

impl std::fmt::Debug for GateVisitor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("GateVisitor(..)")
    }
}

/// Sets `shown` if the product has something for gates. If the caller stops waiting, it says `unavailable`.
pub(crate) async fn show(
    call: &Call,
    venue: &VenueDefinition,
    product: &str,
    ticket: TicketId,
    shown: &mut Option<GateVisitor>,
) {
    let is_for_gates =
        |form: &&Form| form.names.is_some() || form.questions.iter().any(|question| question.show_at_gate);
    if let Some(form) = venue.form_of(product).filter(is_for_gates) {
        shown.get_or_insert_default().unavailable = true;
        if let Some(visitor) = Box::pin(read(call, &venue.language, form, ticket)).await {
            *shown = Some(visitor);
        }
    }
}

async fn read(call: &Call, language: &str, form: &Form, ticket: TicketId) -> Option<GateVisitor> {
    let view = super::read(call, ticket.venue, AnswersQuery::Ticket(ticket))
        .await
        .ok()?;
    let (stored, visitor) = (super::open(call, &view).ok()?, view.visitors.first()?.number);
    let mut localizer = Localizer::of(&call.headers);
    let marked = form.questions.iter().filter(|question| question.show_at_gate);
    let answers = marked.filter_map(|question| {
        let value = stored.get((question.per == Per::Ticket).then_some(visitor), &question.slug)?;
        let mut options = question.options.iter();
        let option = options.find(|(option, _)| matches!(value, Value::Text(text) if text == option));
        Some(GateAnswer {
            id: question.slug.clone(),
            label: localizer.name(language, &question.label, &question.texts).to_owned(),
            value: match option {
                Some((option, texts)) => AnswerValue::Text(localizer.name(language, option, texts).to_owned()),
                None => value.into(),
            },
        })
    });
    let name = form.names.and(stored.holder(visitor));
    Some(GateVisitor {
        name: name.map(str::to_owned),
        name_missing: form.names.is_some() && name.is_none(),
        unavailable: false,
        answers: answers.collect(),
    })
}
