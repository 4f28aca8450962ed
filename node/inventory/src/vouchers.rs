//! Gift cards, promo codes and their debits. [`rotunda_booking::vouchers`] has the types.

mod apply;
mod audit;
pub(crate) mod debits;
pub(crate) mod gift_cards;
mod promo_codes;
mod read;
mod rows;
#[cfg(test)]
pub(crate) mod script;

pub(crate) use self::apply::apply;
pub(crate) use self::audit::about_voucher;
pub(crate) use self::read::answer;
pub(crate) use self::rows::{GiftCardCount, GiftCardNumber};
