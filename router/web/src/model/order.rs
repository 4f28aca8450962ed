//! An order with its places, goods, payments and tickets.

use std::collections::BTreeMap;

use jiff::Timestamp;
use rotunda_languages::terms::Rule;
use serde::Deserialize;

use super::{FeeLine, GoodKind, Moment, Money, Parsed, PassLimits, SoldPass};

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub(crate) enum OrderStatus {
    Open,
    Lapsed,
    Pinning,
    Capturing,
    Committed,
    Done,
    Aborting,
    Aborted,
    Cancelled,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Order {
    pub(crate) id: String,
    pub(crate) reference: String,
    pub(crate) status: OrderStatus,
    pub(crate) bundle: Option<String>,
    #[serde(default)]
    pub(crate) units: BTreeMap<String, u32>,
    pub(crate) total: Money,
    #[serde(default)]
    pub(crate) tax: Money,
    pub(crate) expires_at: Option<Parsed<Moment>>,
    #[serde(default)]
    pub(crate) expires_in: u32,
    #[serde(default)]
    pub(crate) hold_seconds: u32,
    #[serde(default)]
    pub(crate) extensions_left: u32,
    #[serde(default)]
    pub(crate) has_contact: bool,
    /// Whether the buyer has paid, and the money has not arrived yet. Only a confirmation reports it.
    #[serde(default)]
    pub(crate) payment_processing: bool,
    pub(crate) legs: Vec<Leg>,
    #[serde(default)]
    pub(crate) goods: Vec<GoodLine>,
    #[serde(default)]
    pub(crate) fees: Vec<FeeLine>,
    #[serde(default)]
    pub(crate) payments: Vec<Payment>,
    /// What is left to pay, if the order has a gift card or a promo code.
    pub(crate) due: Option<Money>,
    pub(crate) discount: Option<Discount>,
    #[serde(default)]
    pub(crate) gift_cards: Vec<GiftCardPayment>,
    pub(crate) counter_payment: Option<CounterPayment>,
    pub(crate) exchange: Option<Exchange>,
    #[serde(default)]
    pub(crate) refunds: Vec<Refund>,
    pub(crate) refund_terms: Option<RefundTerms>,
    #[serde(default)]
    pub(crate) tickets: Vec<Ticket>,
}

impl Order {
    /// Whether the order has a promo code or a gift card.
    pub(crate) fn has_codes(&self) -> bool {
        self.discount.is_some() || !self.gift_cards.is_empty()
    }

    /// What is left to pay of an open order, in minor units.
    pub(crate) fn due(&self) -> i64 {
        self.due.as_ref().unwrap_or(&self.total).amount
    }
}

#[derive(Debug, Deserialize)]
pub(crate) struct Discount {
    pub(crate) code: String,
    pub(crate) amount: Money,
}

#[derive(Debug, Deserialize)]
pub(crate) struct GiftCardPayment {
    pub(crate) last4: String,
    pub(crate) amount: Money,
    pub(crate) returned: Money,
}

#[derive(Debug, Deserialize)]
pub(crate) struct CounterPayment {
    pub(crate) owed: Money,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Leg {
    pub(crate) venue: String,
    #[serde(default)]
    pub(crate) items: Vec<Item>,
    #[serde(default)]
    pub(crate) terms: Vec<BookedTerms>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct BookedTerms {
    pub(crate) product: String,
    pub(crate) refund: Option<Rule>,
    pub(crate) change: Option<Rule>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Item {
    /// The number by which a cancellation names this item.
    pub(crate) line: u16,
    pub(crate) slot: String,
    pub(crate) product: String,
    pub(crate) starts_at: Parsed<Moment>,
    pub(crate) unit: String,
    pub(crate) quantity: u32,
    /// The people on each ticket, if the buyer has chosen them.
    pub(crate) pax: Option<u32>,
    /// The price of each ticket, if the buyer has named it.
    pub(crate) amount: Option<Money>,
    pub(crate) total: Money,
    pub(crate) tax: Money,
    #[serde(default)]
    pub(crate) cancelled: bool,
}

#[derive(Debug, Deserialize)]
pub(crate) struct GoodLine {
    /// The number by which a cancellation names this good.
    pub(crate) line: u16,
    pub(crate) good: String,
    pub(crate) name: String,
    pub(crate) kind: GoodKind,
    pub(crate) quantity: u32,
    pub(crate) unit_price: Money,
    pub(crate) total: Money,
    pub(crate) tax: Money,
    pub(crate) cancelled: bool,
    pub(crate) gift_card: Option<String>,
    /// When the gift card ends. Only the order's page looks it up.
    #[serde(skip)]
    pub(crate) ends: Option<Timestamp>,
    /// The museums that admit the pass. Only the order's page looks them up.
    #[serde(skip)]
    pub(crate) venues: Vec<String>,
    /// Looked up with `venues`.
    #[serde(skip)]
    pub(crate) limits: PassLimits,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Payment {
    pub(crate) status: String,
    pub(crate) redirect_url: Option<String>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Exchange {
    pub(crate) status: String,
    pub(crate) due: Money,
    pub(crate) expires_at: Parsed<Moment>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Refund {
    pub(crate) amount: Money,
    pub(crate) status: String,
}

#[derive(Debug, Deserialize)]
pub(crate) struct RefundTerms {
    /// The items that can still be cancelled.
    pub(crate) lines: Vec<u16>,
    /// The museums whose places can still be cancelled or changed.
    pub(crate) venues: Vec<String>,
    pub(crate) until: Parsed<Moment>,
    pub(crate) amount: Money,
    pub(crate) fee: Option<Money>,
    /// `None` if the order has no terms.
    pub(crate) changes: Option<Vec<ChangeTerms>>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct ChangeTerms {
    pub(crate) venue: String,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Ticket {
    pub(crate) id: String,
    pub(crate) venue: String,
    /// Empty for a pass.
    #[serde(default)]
    pub(crate) slot: String,
    pub(crate) pass: Option<SoldPass>,
    pub(crate) unit: String,
    pub(crate) status: String,
    pub(crate) qr: Option<String>,
}

/// A response of which a page needs only the id of the order.
#[derive(Debug, Deserialize)]
pub(crate) struct OrderId {
    pub(crate) id: String,
}
