//! Vouchers: gift cards and promo codes.
//!
//! A gift card is stored at the venue that issued it, and its code names that venue. A promo code is stored at one
//! venue of its network, which routers choose. An order, whose home may be in another shard, takes money from a card or
//! one use of a code with a *debit* ([`crate::orders::Debit`]). One shard orders all debits of a voucher, so concurrent
//! orders cannot overspend it.
//!
//! This module has the types. `rotunda-inventory` applies the commands. The booking rules know no networks: routers
//! check that an order and its vouchers belong to the same one.

mod command;
mod gift_card;
mod promo_code;

pub use self::command::{
    DebitLine, DebitRequest, DebitStep, DebitView, GiftCardChange, IssueReason, MAX_PAGE, PromoCodeChange, Voucher,
    VoucherAnswer, VoucherCommand, VoucherOutcome, VoucherQuery,
};
pub use self::gift_card::{GiftCard, GiftCardCode, GiftCardStatus, MAX_BALANCE, NotAGiftCardCode};
pub use self::promo_code::{Discount, DiscountTerms, MAX_CODE_LENGTH, PromoCode, normalise_promo_code};
