//! Creates and changes promo codes. A code is never deleted, because orders may still return their use of it.

use rotunda_booking::ids::{VenueNo, is_slug};
use rotunda_booking::outcome::{Refusal, RefusalCode};
use rotunda_booking::vouchers::{Discount, PromoCode, PromoCodeChange, normalise_promo_code};

use crate::machine::{CommandError, Transaction};
use crate::relay::NamedId;
use crate::rows::RowsError;

/// Maximum number of venues, and of products, that a code names. Each order with the code stores them.
const MAX_NAMED: usize = 64;

pub(super) fn create(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    new: &PromoCode,
) -> Result<PromoCode, CommandError> {
    let terms = &new.terms;
    let has_discount = match &terms.discount {
        Discount::Share(basis_points) => (1..=10_000).contains(basis_points),
        Discount::Amount { amount, currency } => *amount > 0 && currency.len() == 3,
    };
    if !has_discount || normalise_promo_code(&new.code).as_ref() != Some(&new.code) {
        let detail = "a promo code has 3 to 40 letters and digits, and takes off an amount or up to 10000 basis points";
        return Err(Refusal::new(RefusalCode::QuantityOutOfRange, detail).into());
    }
    if terms.venues.len().max(terms.products.len()) > MAX_NAMED || !terms.products.iter().all(|id| is_slug(id)) {
        let detail = format!("a promo code names at most {MAX_NAMED} venues and {MAX_NAMED} products, by their ids");
        return Err(Refusal::new(RefusalCode::TooLarge, detail).into());
    }
    if transaction.row::<PromoCode>(NamedId::new(venue, &new.code))?.is_some() {
        let detail = format!(
            "the network has the promo code {} already; choose another one",
            new.code
        );
        return Err(Refusal::new(RefusalCode::PromoCodeExists, detail).into());
    }
    let code = PromoCode {
        used: 0,
        created_at: transaction.now,
        ..new.clone()
    };
    store(transaction, venue, code.clone())?;
    Ok(code)
}

pub(super) fn change(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    code: &str,
    change: &PromoCodeChange,
) -> Result<PromoCode, CommandError> {
    let mut code = find(transaction, venue, code)?.ok_or_else(|| {
        let detail = "the network has no such promo code; see its list of promo codes";
        Refusal::new(RefusalCode::UnknownVoucher, detail)
    })?;
    code.limit = change.limit.unwrap_or(code.limit);
    if code.limit.is_some_and(|limit| limit < code.used) {
        let detail = format!(
            "the number of orders with the promo code is {} already; set a limit of at least that, or disable the code",
            code.used
        );
        return Err(Refusal::new(RefusalCode::QuantityOutOfRange, detail).into());
    }
    code.is_disabled = change.is_disabled.unwrap_or(code.is_disabled);
    code.valid_until = change.valid_until.unwrap_or(code.valid_until);
    store(transaction, venue, code.clone())?;
    Ok(code)
}

pub(super) fn find(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    code: &str,
) -> Result<Option<PromoCode>, RowsError> {
    let found = transaction.row::<PromoCode>(NamedId::new(venue, code))?;
    Ok(found.filter(|found| found.code == code).cloned())
}

pub(super) fn store(transaction: &mut Transaction<'_>, venue: VenueNo, code: PromoCode) -> Result<(), RowsError> {
    let id = NamedId::new(venue, &code.code);
    *transaction.row_mut::<PromoCode>(id)? = Some(code);
    Ok(())
}
