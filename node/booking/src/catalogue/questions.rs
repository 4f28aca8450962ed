//! The names and answers that a product needs from its buyers.

use super::choice::choice;
use super::{Per, Texts, VenueDefinition};
use crate::codec::wire::Wire;

/// What buyers of a product fill in. By default nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct Form {
    /// Whose names are needed.
    pub names: Option<Names>,
    /// Questions, in the order of the file.
    pub questions: Vec<Question>,
}

choice! {
    /// Whose names a product needs.
    Names {
        /// The buyer's.
        Buyer = 0, "buyer";
        /// Each visitor's.
        Each = 1, "each";
    }
}

choice! {
    /// The form of an answer.
    QuestionKind {
        /// Free text.
        Text = 0, "text";
        /// Yes or no.
        YesNo = 1, "yes_no";
        /// One of the question's options.
        Choice = 2, "choice";
    }
}

/// One question of a product.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Question {
    /// Question id.
    pub slug: String,
    /// The question as buyers read it.
    pub label: String,
    /// An explanation, and translations. Their names are those of the label.
    pub texts: Texts,
    /// The form of the answer.
    pub kind: QuestionKind,
    /// How often it is answered.
    pub per: Per,
    /// Whether a buyer must answer.
    pub required: bool,
    /// The options of a choice, each with its translations. An answer is the untranslated text.
    pub options: Vec<(String, Texts)>,
    /// Whether an online gate shows the answer.
    pub show_at_gate: bool,
}

/// The field of a name among the ids of questions, none of which is empty.
pub const NAME_FIELD: &str = "";

impl Form {
    /// Whether a name is needed once for the order, or for each ticket.
    #[must_use]
    pub const fn asks_name(&self, per: Per) -> bool {
        matches!(
            (self.names, per),
            (Some(Names::Buyer), Per::Order) | (Some(Names::Each), Per::Ticket)
        )
    }

    /// Whether a buyer gets tickets only after filling something in.
    #[must_use]
    pub fn requires_answers(&self) -> bool {
        self.names.is_some() || self.questions.iter().any(|question| question.required)
    }

    /// The fields that a buyer must fill in for the order, or for each ticket: [`NAME_FIELD`] and ids of questions.
    pub fn required(&self, per: Per) -> impl Iterator<Item = &str> {
        let questions = self
            .questions
            .iter()
            .filter(move |question| question.required && question.per == per);
        let name = self.asks_name(per).then_some(NAME_FIELD);
        name.into_iter().chain(questions.map(|question| question.slug.as_str()))
    }
}

impl VenueDefinition {
    /// The form of the product with this id; `None` if the venue has no such product.
    #[must_use]
    pub fn form_of(&self, product: &str) -> Option<&Form> {
        let found = self.products.iter().find(|known| known.slug == product);
        found.map(|product| &product.form)
    }

    /// Whether the tickets of the product with this id bear a name.
    #[must_use]
    pub fn has_names(&self, product: &str) -> bool {
        self.form_of(product).is_some_and(|form| form.names.is_some())
    }
}
