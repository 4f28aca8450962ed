//! The names of visitors, and their answers to a product's questions. [`rotunda_booking::answers`] has the types.

mod apply;
mod read;
mod rows;
#[cfg(test)]
mod script;
mod visitors;

pub(crate) use self::apply::{about_answers, apply, must_be_answered, must_need_no_further_answers};
pub(crate) use self::read::answer;
pub(crate) use self::rows::AnswersRow;
