//! Names and answers in the simple rules. Their text is encrypted, so the rules know only whether a booking has one.

use rotunda_booking::answers::AnswersCommand;
use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::{BookingStatus, BookingView, RefusalCode};

use super::State;
use crate::invariants::evidence::Step;

#[derive(Default)]
pub(super) struct Answers {
    /// By the catalogue at the time of the hold. A later change of a product's form is not modelled.
    are_required: bool,
    are_stored: bool,
    revision: u64,
}

impl State {
    /// Notes if a product of a new hold requires names or answers.
    pub(super) fn require_answers(&mut self, hold: &BookingView) {
        let products = self
            .pools
            .definition(hold.id.venue)
            .into_iter()
            .flat_map(|venue| &venue.products);
        let booked = products.filter(|product| hold.lines.iter().any(|line| line.slot.product == product.slug));
        let mut forms = booked.map(|product| &product.form);
        if forms.any(|form| form.names.is_some() || form.questions.iter().any(|question| question.required)) {
            self.answers.entry(hold.id).or_default().are_required = true;
        }
    }

    pub(super) fn lacks_answers(&self, booking: BookingId) -> bool {
        self.answers
            .get(&booking)
            .is_some_and(|answers| answers.are_required && !answers.are_stored)
    }

    /// Applies a command and returns what is wrong with its reply.
    pub(super) fn change_answers(
        &mut self,
        step: &Step,
        command: &AnswersCommand,
        refused: Option<RefusalCode>,
    ) -> Option<String> {
        let AnswersCommand::Replace {
            booking,
            revision,
            sealed,
        } = command
        else {
            return None;
        };
        let answers = self.answers.entry(*booking).or_default();
        let is_current = answers.revision == *revision;
        let expected = match self.bookings.get(booking).map(|booking| booking.status) {
            None => Some(RefusalCode::UnknownBooking),
            Some(status) if !is_current || sealed.is_none() || status == BookingStatus::Held => None,
            Some(BookingStatus::Expired) => Some(RefusalCode::HoldExpired),
            Some(BookingStatus::Released) => Some(RefusalCode::AlreadyReleased),
            Some(_) => (!step.by.is_staff()).then_some(RefusalCode::AnswersLocked),
        };
        if is_current && refused.is_none() {
            (answers.revision, answers.are_stored) = (revision + 1, sealed.is_some());
        }
        let [found, expected] = [refused, expected].map(|code| code.map_or("done", RefusalCode::as_str));
        (found != expected).then(|| format!("{} of {booking} was {found}; expected: {expected}", command.name()))
    }
}
