//! The line of the golden scripts about names and answers. A product with the word `names` requires the buyer's.
//!
//! ```text
//! answer ann 0 Ann         stores this text if the booking's answers have revision 0; without a text, erases them
//! ```

#![allow(clippy::unwrap_used, reason = "a test may panic")]

use rotunda_booking::answers::AnswersCommand;
use rotunda_booking::orders::Contact;

use crate::tests::script::World;

impl World {
    pub(crate) fn answers_command(&self, words: &[&str]) -> AnswersCommand {
        AnswersCommand::Replace {
            booking: self.booking(words[0]),
            revision: words[1].parse().unwrap(),
            sealed: words.get(2).map(|text| Contact {
                sealed: text.as_bytes().to_vec(),
                wrapped_key: vec![1],
                key_number: 1,
            }),
        }
    }
}
