//! The names and answers that a product needs from its buyers.

use super::choice::choice;
use super::{Per, Texts};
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
