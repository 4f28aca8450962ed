//! Gift cards and promo codes: applies the commands of staff, and the debits of orders. See
//! [`rotunda_booking::vouchers`].

use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::vouchers::{VoucherCommand, VoucherOutcome};

use super::{gift_cards, promo_codes};
use crate::machine::{CommandError, Transaction};

pub(crate) fn apply(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    command: &VoucherCommand,
) -> Result<Outcome, CommandError> {
    transaction.known_catalogue(venue)?;
    let outcome = match command {
        VoucherCommand::IssueGiftCard {
            nonce,
            amount,
            reason,
            expires_at,
        } => VoucherOutcome::GiftCard(gift_cards::issue(
            transaction,
            venue,
            *nonce,
            *amount,
            *reason,
            *expires_at,
        )?),
        VoucherCommand::ChangeGiftCard { number, change } => {
            VoucherOutcome::GiftCard(gift_cards::change(transaction, venue, *number, change)?)
        }
        VoucherCommand::CreatePromoCode(code) => {
            VoucherOutcome::PromoCode(promo_codes::create(transaction, venue, code)?)
        }
        VoucherCommand::ChangePromoCode { code, change } => {
            VoucherOutcome::PromoCode(promo_codes::change(transaction, venue, code, change)?)
        }
    };
    Ok(Outcome::Voucher(Box::new(outcome)))
}
