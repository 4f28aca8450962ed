//! The fees that terms charge. They are sold like booking fees, with the tax rate of their tickets.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{GoodKind, TermStep};
use rotunda_booking::goods;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::{LineProblem, Refusal, RefusalCode};

use crate::bookings::{Booking, Good, Line, is_dropped, slot_of};
use crate::catalogue::Catalogue;
use crate::machine::{CommandError, Transaction};
use crate::rows::RowsError;

// A booking has its terms also when the catalogue no longer has any, so these names have numbers at every venue.
const GROUP: u16 = u16::MAX;
pub(super) const REFUND: u16 = u16::MAX - 1;
pub(super) const CHANGE: u16 = u16::MAX - 2;

/// The name for a number that the venue's list of names does not have.
#[cold]
pub(crate) const fn reserved_name(number: u16) -> &'static str {
    match number {
        GROUP => goods::ledger_name(GoodKind::Fee),
        REFUND => "terms:refund",
        CHANGE => "terms:change",
        _ => "",
    }
}

impl Good {
    /// Whether this is the fee for a cancellation or a change.
    pub(crate) const fn is_fee_of_terms(&self) -> bool {
        self.group == GROUP
    }
}

/// The fees of one request, by their id and tax rate.
#[derive(Default)]
pub(super) struct Fees(BTreeMap<(u16, u32), i64>);

impl Fees {
    pub(super) fn add(&mut self, id: u16, tax_rate: u32, amount: i64) {
        if amount > 0 {
            *self.0.entry((id, tax_rate)).or_default() += amount;
        }
    }

    pub(super) fn lines(self) -> Result<Vec<Good>, Refusal> {
        let lines = self.0.into_iter().map(|((id, rate), amount)| {
            let name = if id == REFUND { "Cancellation fee" } else { "Change fee" };
            crate::fees::line(GROUP, id, name, 1, amount, rate)
        });
        lines.collect()
    }
}

/// Terms do not apply to a visit that the venue has taken out of its catalogue.
pub(super) fn takes_place(
    transaction: &mut Transaction<'_>,
    catalogue: &Catalogue,
    venue: VenueNo,
    line: &Line,
) -> Result<bool, RowsError> {
    Ok(!is_dropped(
        catalogue,
        line,
        transaction.slot(slot_of(venue, line))?.as_ref(),
    ))
}

/// The refusal of a line whose `rule` allows nothing now.
pub(super) fn refusal(code: RefusalCode, line: u16, rule: Option<&[TermStep]>) -> Refusal {
    let what = if code == RefusalCode::NotRefundable {
        "refund"
    } else {
        "change"
    };
    let detail = match rule.and_then(<[_]>::last) {
        Some(last) => format!("no {what} later than {} hours before the slot", last.until_hours_before),
        None => format!("no {what}"),
    };
    let all = format!("the terms of these tickets allow {detail}; keep them, or ask the venue");
    Refusal::about(
        code,
        all,
        vec![LineProblem {
            line,
            left: None,
            detail,
        }],
    )
}

/// What a buyer pays for cancelling the selected lines now. Refuses if their terms do not allow it.
pub(crate) fn cancellation_fees(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    booking: &Booking,
    selected: impl Fn(u16) -> bool,
) -> Result<Vec<Good>, CommandError> {
    let (catalogue, mut fees) = (transaction.known_catalogue(venue)?, Fees::default());
    for (number, line) in booking.remaining_lines().filter(|(number, _)| selected(*number)) {
        let rule = booking.terms_of(line.product).refund;
        if rule.is_some() && takes_place(transaction, &catalogue, venue, line)? {
            let step = TermStep::at(rule.as_deref(), line.start, transaction.now)
                .ok_or_else(|| refusal(RefusalCode::NotRefundable, number, rule.as_deref()))?;
            let fee = step.fee_for(line.quantity, line.total, catalogue.payable(transaction.rules).step);
            fees.add(REFUND, booking.tax_rate(number, &catalogue), fee);
        }
    }
    Ok(fees.lines()?)
}
