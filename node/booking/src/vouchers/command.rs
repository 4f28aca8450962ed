//! Commands and queries about vouchers, with their results. All need version 3 of the rules.

use super::{DiscountTerms, GiftCard, GiftCardCode, PromoCode};
use crate::codec::wire::Wire;
use crate::ids::VenueNo;
use crate::orders::OrderId;
use crate::outcome::Refusal;
use crate::time::Timestamp;

/// Maximum number of cards, codes or debits in one answer.
pub const MAX_PAGE: u32 = 200;

/// A command of staff.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum VoucherCommand {
    /// Issue a gift card without selling it. The outcome is the card.
    #[wire(0, since = V3)]
    IssueGiftCard {
        /// Random value from the router, from which the code is derived.
        nonce: u64,
        /// Amount in minor units of the venue's currency.
        amount: i64,
        /// Why it is issued, which decides the account that pays for it.
        reason: IssueReason,
        /// When it expires.
        expires_at: Option<Timestamp>,
    },
    /// Change a gift card. The outcome is the card.
    #[wire(1, since = V3)]
    ChangeGiftCard {
        /// Number of the card.
        number: u64,
        /// The change.
        change: GiftCardChange,
    },
    /// Create a promo code; its `used` and `created_at` are ignored. The outcome is the code.
    #[wire(2, since = V3)]
    CreatePromoCode(PromoCode),
    /// Change a promo code. The outcome is the code.
    #[wire(3, since = V3)]
    ChangePromoCode {
        /// The code, normalised.
        code: String,
        /// The change.
        change: PromoCodeChange,
    },
}

impl VoucherCommand {
    /// The command's name in the audit log, such as `issue_gift_card`.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::IssueGiftCard { .. } => "issue_gift_card",
            Self::ChangeGiftCard { .. } => "change_gift_card",
            Self::CreatePromoCode(_) => "create_promo_code",
            Self::ChangePromoCode { .. } => "change_promo_code",
        }
    }
}

/// Why staff issue a gift card. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
#[repr(u8)]
pub enum IssueReason {
    /// The museum gives it away.
    #[wire(since = V3)]
    Goodwill = 0,
    /// It replaces money that the museum owes a buyer.
    #[wire(since = V3)]
    Refund = 1,
}

/// A change of a gift card. `None` leaves a field as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct GiftCardChange {
    /// Blocks the card, or lifts the block.
    pub is_blocked: Option<bool>,
    /// Sets or removes the expiry.
    pub expires_at: Option<Option<Timestamp>>,
    /// Added to the balance, in minor units; may be negative.
    pub adjustment: i64,
}

/// A change of a promo code. `None` leaves a field as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct PromoCodeChange {
    /// Sets or removes the limit. A limit below the number of uses is refused.
    pub limit: Option<Option<u32>>,
    /// Switches the code off or on.
    pub is_disabled: Option<bool>,
    /// Sets or removes the end of its validity.
    pub valid_until: Option<Option<Timestamp>>,
}

/// A gift card or a promo code.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum Voucher {
    /// A gift card.
    #[wire(0, since = V3)]
    GiftCard(GiftCardCode),
    /// A promo code.
    #[wire(1, since = V3)]
    PromoCode {
        /// The venue that stores it.
        venue: VenueNo,
        /// The code, normalised.
        code: String,
    },
}

impl Voucher {
    /// The venue that stores the voucher.
    #[must_use]
    pub const fn venue(&self) -> VenueNo {
        match self {
            Self::GiftCard(GiftCardCode { venue, .. }) | Self::PromoCode { venue, .. } => *venue,
        }
    }
}

/// A step of an order's debit, which a worker sends to the voucher's venue. It can be repeated or arrive late.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct DebitRequest {
    /// The order.
    pub order: OrderId,
    /// Index of the debit in the order.
    pub debit: u16,
    /// The voucher.
    pub voucher: Voucher,
    /// The order's currency.
    pub currency: String,
    /// The step.
    pub step: DebitStep,
}

/// A step of a debit. Amounts are minor units of a gift card, or uses of a promo code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub enum DebitStep {
    /// Take up to this amount. The first request decides, also if it takes nothing.
    #[wire(0, since = V3)]
    Take(i64),
    /// Return as much as is missing from this total.
    #[wire(1, since = V3)]
    Return(i64),
}

/// A debit after a step, as the voucher's venue knows it.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct DebitView {
    /// What was taken; 0 if the debit was refused.
    pub taken: i64,
    /// What was returned of it.
    pub returned: i64,
    /// The terms of a promo code.
    pub terms: Option<DiscountTerms>,
    /// Why nothing was taken.
    pub refusal: Option<Refusal>,
}

/// The stored record of a debit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct DebitLine {
    /// The order's home.
    pub venue: VenueNo,
    /// Sequence number of the order at its home.
    pub order: u64,
    /// Log time of the debit.
    pub at: Timestamp,
    /// What was taken; 0 if the debit was refused.
    pub taken: i64,
    /// What was returned of it.
    pub returned: i64,
}

/// The result of a [`VoucherCommand`] or a [`DebitRequest`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum VoucherOutcome {
    /// The gift card after the command.
    #[wire(0)]
    GiftCard(GiftCard),
    /// The promo code after the command.
    #[wire(1)]
    PromoCode(PromoCode),
    /// The debit after the step.
    #[wire(2)]
    Debit(DebitView),
}

/// A query about the vouchers that a venue stores.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum VoucherQuery {
    /// The gift card whose code has this secret, without its debits.
    #[wire(0)]
    GiftCard(u64),
    /// The gift card with this number, and up to [`MAX_PAGE`] of its debits.
    #[wire(1)]
    GiftCardNumber(u64),
    /// Gift cards, newest first.
    #[wire(2)]
    GiftCards {
        /// Only cards with a lower number.
        before: u64,
        /// Maximum number of cards, up to [`MAX_PAGE`].
        limit: u32,
    },
    /// The promo code with this normalised text.
    #[wire(3)]
    PromoCode(String),
    /// Promo codes, in an arbitrary but fixed order.
    #[wire(4)]
    PromoCodes {
        /// The `next` of the previous page; 0 for the first page.
        from: u64,
        /// Maximum number of codes, up to [`MAX_PAGE`].
        limit: u32,
    },
}

/// The answer to a [`VoucherQuery`].
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum VoucherAnswer {
    /// A gift card.
    #[wire(0)]
    GiftCard {
        /// The card.
        card: GiftCard,
        /// Debits that took money, oldest first.
        debits: Vec<DebitLine>,
    },
    /// Gift cards. More follow unless the last one has the number 1.
    #[wire(1)]
    GiftCards(Vec<GiftCard>),
    /// A promo code.
    #[wire(2)]
    PromoCode(PromoCode),
    /// Promo codes.
    #[wire(3)]
    PromoCodes {
        /// The codes.
        codes: Vec<PromoCode>,
        /// Where the next page begins; `None` on the last page.
        next: Option<u64>,
    },
}
