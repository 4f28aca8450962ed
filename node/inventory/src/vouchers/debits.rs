//! Debits at the voucher's venue: takes money from a gift card or one use of a promo code for an order, and returns it.
//!
//! The first request for a debit stores a row, also if it takes nothing, and that row answers all later ones. Otherwise
//! a late duplicate could take money for a debit that the order has recorded as refused.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};
use rotunda_booking::vouchers::{DebitLine, DebitRequest, DebitStep, DebitView, Voucher, VoucherOutcome};

use super::rows::DebitId;
use super::{gift_cards, promo_codes};
use crate::machine::{CommandError, Transaction};
use crate::mutant::mutant;

pub(crate) fn apply(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    request: &DebitRequest,
) -> Result<Outcome, CommandError> {
    transaction.known_catalogue(venue)?;
    if request.voucher.venue() != venue {
        return Err(unknown().into());
    }
    let id = DebitId::of(venue, request);
    let known = transaction.row::<DebitLine>(id)?.copied();
    let mut line = known.unwrap_or(DebitLine {
        venue: request.order.venue,
        order: request.order.seq,
        at: transaction.now,
        taken: 0,
        returned: 0,
    });
    let mut refusal = None;
    match request.step {
        // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
        DebitStep::Take(amount) if known.is_none() || mutant!(DebitTakenTwice) => {
            match take(transaction, request, amount.max(0)) {
                Ok(taken) => line.taken = taken,
                Err(CommandError::Refused(reason)) => refusal = Some(reason),
                Err(error) => return Err(error),
            }
        }
        DebitStep::Take(_) => {}
        // If a restored backup lacks the debit, the voucher still has the money, and nothing is returned.
        DebitStep::Return(total) => {
            let missing = total.clamp(line.returned, line.taken) - line.returned;
            if missing > 0 {
                give_back(transaction, &request.voucher, missing)?;
                line.returned += missing;
            }
        }
    }
    *transaction.row_mut::<DebitLine>(id)? = Some(line);
    let terms = match &request.voucher {
        Voucher::PromoCode { code, .. } if line.taken > 0 => promo_codes::find(transaction, venue, code)?,
        _ => None,
    };
    Ok(Outcome::Voucher(Box::new(VoucherOutcome::Debit(DebitView {
        taken: line.taken,
        returned: line.returned,
        terms: terms.map(|code| code.terms),
        refusal,
    }))))
}

/// Takes up to `amount`, and returns how much that was.
fn take(transaction: &mut Transaction<'_>, request: &DebitRequest, amount: i64) -> Result<i64, CommandError> {
    match &request.voucher {
        Voucher::GiftCard(code) => {
            let mut card = gift_cards::find(transaction, *code)?.ok_or_else(unknown)?;
            card.must_pay(&request.currency, transaction.now)?;
            let taken = amount.min(card.balance);
            card.balance -= taken;
            card.spent += taken;
            gift_cards::store(transaction, card)?;
            Ok(taken)
        }
        Voucher::PromoCode { venue, code } => {
            let mut code = promo_codes::find(transaction, *venue, code)?.ok_or_else(unknown)?;
            code.must_be_usable(&request.currency, transaction.now)?;
            code.used += 1;
            promo_codes::store(transaction, *venue, code)?;
            Ok(1)
        }
    }
}

fn give_back(transaction: &mut Transaction<'_>, voucher: &Voucher, amount: i64) -> Result<(), CommandError> {
    match voucher {
        Voucher::GiftCard(code) => gift_cards::give_back(transaction, *code, amount),
        Voucher::PromoCode { venue, code } => {
            let Some(mut code) = promo_codes::find(transaction, *venue, code)? else {
                return Ok(());
            };
            code.used = code.used.saturating_sub(1);
            Ok(promo_codes::store(transaction, *venue, code)?)
        }
    }
}

fn unknown() -> Refusal {
    Refusal::new(
        RefusalCode::UnknownVoucher,
        "there is no such gift card or promo code; check the code",
    )
}
