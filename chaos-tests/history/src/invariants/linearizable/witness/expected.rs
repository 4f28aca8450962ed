//! The replies that the simple rules expect for commands about an existing booking.

use rotunda_booking::command::{Operation, Rules};
use rotunda_booking::ids::BookingId;
use rotunda_booking::outcome::{BookingStatus, RefusalCode};

use super::State;
use super::booking::Booking;
use crate::invariants::evidence::Step;

/// How often a hold can be extended.
const MAX_EXTENSIONS: u8 = 3;

impl State {
    /// The reply that the simple rules expect for a command about a booking.
    pub(super) fn expected(&self, step: &Step, id: BookingId) -> Expected {
        let (command, now) = (&step.command, step.now);
        let operation = &command.operation;
        let is_staff = step.by.is_staff();
        let Some(booking) = self.bookings.get(&id) else {
            return Expected::Refused(RefusalCode::UnknownBooking);
        };
        if let Some(expected) = self.expected_by_manager(step, id, booking) {
            return expected;
        }
        // From version 4 of the rules on, the scans of cancelled lines do not count.
        let concerned = |lines: &[u16]| match lines {
            [] if step.rules >= Rules::V4 => booking.totals.keys().copied().collect(),
            _ => lines.to_vec(),
        };
        match (booking.status, operation) {
            (BookingStatus::Held, Operation::Cancel { .. } | Operation::Rebook { .. } | Operation::Overrule(_)) => {
                Expected::Refused(RefusalCode::NotConfirmed)
            }
            (BookingStatus::Held, Operation::Extend { .. }) if booking.extensions >= MAX_EXTENSIONS => {
                Expected::Refused(RefusalCode::ExtendLimit)
            }
            (BookingStatus::Held, Operation::Confirm { .. }) if !is_staff && self.lacks_answers(id) => {
                Expected::Refused(RefusalCode::AnswersRequired)
            }
            (BookingStatus::Held, _) => Expected::Done,
            (BookingStatus::Confirmed, Operation::Cancel { lines, .. }) if booking.lacks(lines) => {
                Expected::Refused(RefusalCode::UnknownLine)
            }
            // Staff may cancel after the start if the sale is recent, which is not modelled here.
            (BookingStatus::Confirmed, Operation::Cancel { lines, .. })
                if is_staff && booking.has_begun(lines, now) =>
            {
                Expected::DoneUnless(&[
                    RefusalCode::SlotInPast,
                    RefusalCode::AlreadyAdmitted,
                    RefusalCode::NotAccompanied,
                    RefusalCode::QuantityOutOfRange,
                ])
            }
            (BookingStatus::Confirmed, Operation::Cancel { lines, .. }) if booking.has_begun(lines, now) => {
                Expected::Refused(RefusalCode::SlotInPast)
            }
            (BookingStatus::Confirmed, Operation::Rebook { .. }) if booking.lines.iter().all(Option::is_none) => {
                Expected::Refused(RefusalCode::NothingToRebook)
            }
            (BookingStatus::Confirmed, Operation::Rebook { .. }) if booking.has_begun(&[], now) => {
                Expected::Refused(RefusalCode::SlotInPast)
            }
            (BookingStatus::Confirmed, Operation::Cancel { lines, .. })
                if self.gates.is_used(id, &concerned(lines)) =>
            {
                Expected::Refused(RefusalCode::AlreadyAdmitted)
            }
            (BookingStatus::Confirmed, Operation::Rebook { .. }) if self.gates.is_admitted(id, &concerned(&[])) => {
                Expected::Refused(RefusalCode::AlreadyAdmitted)
            }
            (BookingStatus::Confirmed, Operation::Cancel { lines, .. }) if booking.has_goods_alone(lines) => {
                match is_staff {
                    // Invariant I17 knows whether a gift card was spent.
                    true => Expected::DoneUnless(&[RefusalCode::VoucherUsedUp]),
                    false => Expected::Refused(RefusalCode::StaffOnly),
                }
            }
            // The remaining lines must be a valid booking on their own.
            (BookingStatus::Confirmed, Operation::Cancel { lines, .. }) if !lines.is_empty() => {
                Expected::DoneUnless(&[RefusalCode::NotAccompanied, RefusalCode::QuantityOutOfRange])
            }
            (BookingStatus::Confirmed, Operation::Cancel { .. }) => Expected::Done,
            (BookingStatus::Confirmed, Operation::Rebook { .. }) => Expected::DoneUnless(OTHER_HOLD_REFUSALS),
            (BookingStatus::Confirmed, _) => Expected::Refused(RefusalCode::AlreadyConfirmed),
            (BookingStatus::Expired, _) => Expected::Refused(RefusalCode::HoldExpired),
            (BookingStatus::Released, _) => Expected::Refused(RefusalCode::AlreadyReleased),
            (BookingStatus::Cancelled, _) => Expected::Refused(RefusalCode::AlreadyCancelled),
            (BookingStatus::Redeemed, _) => Expected::Refused(RefusalCode::AlreadyAdmitted),
        }
    }

    /// The reply to a manager's exception; `None` if the ordinary rules decide.
    fn expected_by_manager(&self, step: &Step, id: BookingId, booking: &Booking) -> Option<Expected> {
        let named = step.by.tickets();
        Some(match &step.command.operation {
            Operation::Cancel { lines, .. }
                if booking.status == BookingStatus::Cancelled && booking.fees > 0 && step.is_full_refund(lines) =>
            {
                Expected::Done
            }
            _ if !step.by.is_manager() || booking.status != BookingStatus::Confirmed => return None,
            Operation::Cancel { lines, .. } if booking.lacks(lines) => return None,
            Operation::Rebook { .. } if booking.lines.iter().all(Option::is_none) => return None,
            _ if !named.iter().all(|ticket| self.gates.is_valid(id, *ticket)) => {
                Expected::Refused(RefusalCode::UnknownLine)
            }
            Operation::Rebook { .. } => Expected::DoneUnless(OTHER_HOLD_REFUSALS),
            _ if named.is_empty() => Expected::DoneUnless(&[RefusalCode::VoucherUsedUp]),
            // The persons of a family ticket go together.
            _ => Expected::DoneUnless(&[RefusalCode::VoucherUsedUp, RefusalCode::QuantityOutOfRange]),
        })
    }
}

/// Reasons to refuse a request for places that depend on more than the status of the booking.
const OTHER_HOLD_REFUSALS: &[RefusalCode] = &[
    RefusalCode::SoldOut,
    RefusalCode::SlotInPast,
    RefusalCode::NotOnSale,
    RefusalCode::WrongChannel,
    RefusalCode::NoticeTooShort,
    RefusalCode::SlotClosed,
    RefusalCode::UnknownSlot,
    RefusalCode::UnknownProduct,
    RefusalCode::UnknownUnit,
    RefusalCode::QuantityOutOfRange,
    RefusalCode::NotAccompanied,
    RefusalCode::ClaimRequired,
    RefusalCode::TooLarge,
    RefusalCode::NothingToRebook,
];

pub(super) enum Expected {
    Done,
    /// Success, or a refusal with one of the codes, whose conditions this module does not model.
    DoneUnless(&'static [RefusalCode]),
    Refused(RefusalCode),
}

impl Expected {
    pub(super) fn allows(&self, refused: Option<RefusalCode>) -> bool {
        // Terms are the last obstacle, and invariant I7 checks their refusals.
        let refused = refused.filter(|code| !matches!(code, RefusalCode::NotRefundable | RefusalCode::NotChangeable));
        match self {
            Expected::Done => refused.is_none(),
            Expected::DoneUnless(codes) => refused.is_none_or(|refused| codes.contains(&refused)),
            Expected::Refused(code) => refused == Some(*code),
        }
    }
}

impl std::fmt::Display for Expected {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Expected::Done | Expected::DoneUnless(_) => "done",
            Expected::Refused(code) => code.as_str(),
        })
    }
}
