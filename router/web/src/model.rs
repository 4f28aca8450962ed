//! The responses of the HTTP API, as far as pages read them. `router/openapi.json` describes the fields.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::str::FromStr;

use jiff::civil::{Date, DateTime};
use jiff::fmt::temporal::Pieces;
use jiff::tz::{Offset, TimeZone};
use jiff::{Timestamp, Zoned};
use rotunda_languages::Currency;
use rotunda_languages::terms::Rule;
use serde::{Deserialize, Deserializer};

#[derive(Debug, Deserialize)]
pub(crate) struct FeeLine {
    pub(crate) total: Money,
    #[serde(default)]
    pub(crate) cancelled: bool,
}

/// A value that the API writes as text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Parsed<T>(pub(crate) T);

impl<'de, T: FromStr<Err: Display>> Deserialize<'de> for Parsed<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = <&str>::deserialize(deserializer)?;
        text.parse().map(Self).map_err(serde::de::Error::custom)
    }
}

/// An instant with the local time of its museum. Pages show this local time, so they agree with the slot's id even if
/// the zone's rules have changed since the slot was planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Moment {
    pub(crate) local: DateTime,
    pub(crate) offset: Offset,
    pub(crate) instant: Timestamp,
}

impl FromStr for Moment {
    type Err = jiff::Error;

    fn from_str(text: &str) -> Result<Self, jiff::Error> {
        let pieces = Pieces::parse(text)?;
        let local = pieces.date().to_datetime(pieces.time().unwrap_or_default());
        let offset = pieces.to_numeric_offset().unwrap_or(Offset::UTC);
        let instant = offset.to_timestamp(local)?;
        Ok(Self { local, offset, instant })
    }
}

#[derive(Clone, Copy, Debug, Default, Deserialize)]
pub(crate) struct Money {
    pub(crate) amount: i64,
}

#[derive(Debug, Deserialize)]
pub(crate) struct VenuePage {
    pub(crate) data: Vec<Venue>,
    pub(crate) has_more: bool,
    pub(crate) next_cursor: String,
}

/// A venue, or its shorter entry in a list.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Venue {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) description: Option<String>,
    pub(crate) language: Option<String>,
    pub(crate) network: Option<String>,
    pub(crate) network_name: Option<String>,
    pub(crate) city: String,
    pub(crate) address: Option<String>,
    pub(crate) time_zone: String,
    pub(crate) currency: String,
    pub(crate) currency_digits: u8,
    pub(crate) opening: Vec<Opening>,
    pub(crate) coming_hours: Option<Vec<HoursOfDay>>,
    pub(crate) closed: Vec<Parsed<Date>>,
    pub(crate) theme: Option<Theme>,
    pub(crate) links: Links,
    pub(crate) embed_origins: Vec<String>,
    pub(crate) checkout_minutes: u32,
    /// Present if the museum issues invoices.
    pub(crate) seller: Option<serde::de::IgnoredAny>,
}

impl Venue {
    pub(crate) fn currency(&self) -> Currency<'_> {
        Currency {
            code: &self.currency,
            digits: self.currency_digits,
        }
    }

    /// An instant in the museum's time zone.
    pub(crate) fn local(&self, instant: Timestamp) -> Zoned {
        instant.to_zoned(TimeZone::get(&self.time_zone).unwrap_or(TimeZone::UTC))
    }
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Opening {
    pub(crate) days: Vec<String>,
    pub(crate) from: String,
    pub(crate) to: String,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct HoursOfDay {
    pub(crate) day: Parsed<Date>,
    pub(crate) from: String,
    pub(crate) to: String,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Theme {
    pub(crate) colour: Option<String>,
    pub(crate) dark_colour: Option<String>,
    pub(crate) pattern: Option<String>,
    pub(crate) picture: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Eq)]
pub(crate) struct Links {
    pub(crate) terms: Option<String>,
    pub(crate) privacy: Option<String>,
    pub(crate) imprint: Option<String>,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Products {
    pub(crate) products: Vec<Product>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Product {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) description: Option<String>,
    pub(crate) language: Option<String>,
    pub(crate) kind: String,
    pub(crate) on_sale: Option<Parsed<Timestamp>>,
    names: Option<serde::de::IgnoredAny>,
    questions: Vec<serde::de::IgnoredAny>,
    pub(crate) book_ahead_days: i32,
    pub(crate) dates: Vec<String>,
    pub(crate) min_units_per_booking: u32,
    pub(crate) max_units_per_booking: u32,
    pub(crate) units: Vec<Unit>,
    /// Pages only ask whether there are any. Slots have the resulting prices.
    price_rules: Vec<serde::de::IgnoredAny>,
    pub(crate) refund: Option<Rule>,
    pub(crate) change: Option<Rule>,
}

impl Product {
    /// Whether the product asks for names or answers. An order has the resulting forms.
    pub(crate) fn has_form(&self) -> bool {
        self.names.is_some() || !self.questions.is_empty()
    }

    pub(crate) fn has_price_rules(&self) -> bool {
        !self.price_rules.is_empty()
    }

    /// Whether a ticket is for a whole day, not for a time.
    pub(crate) fn is_day_pass(&self) -> bool {
        self.kind == "day"
    }
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Unit {
    pub(crate) id: String,
    pub(crate) name: Option<String>,
    pub(crate) description: Option<String>,
    pub(crate) language: Option<String>,
    #[serde(rename = "type")]
    pub(crate) kind: String,
    pub(crate) price: Money,
    pub(crate) pax: u32,
    pub(crate) min_age: Option<u32>,
    pub(crate) max_age: Option<u32>,
    pub(crate) accompanied_by: Vec<String>,
    pub(crate) max_quantity: Option<u32>,
    pub(crate) requires: Option<String>,
    pub(crate) id_required: bool,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Goods {
    pub(crate) goods: Vec<Good>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Good {
    pub(crate) id: String,
    pub(crate) kind: GoodKind,
    pub(crate) name: String,
    pub(crate) description: Option<String>,
    pub(crate) language: Option<String>,
    /// `None` if the buyer names the amount.
    pub(crate) price: Option<Money>,
    pub(crate) min_amount: Money,
    pub(crate) max_amount: Money,
    pub(crate) suggested: Vec<Money>,
    pub(crate) max_quantity: u32,
    pub(crate) online: bool,
    pub(crate) valid_months: Option<u32>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
pub(crate) enum GoodKind {
    #[default]
    Item,
    Donation,
    GiftCard,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Bundles {
    pub(crate) bundles: Vec<Bundle>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Bundle {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) can_be_ordered: bool,
    pub(crate) venues: Vec<BundleVenue>,
    pub(crate) units: Vec<BundleUnit>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct BundleVenue {
    pub(crate) venue: String,
    pub(crate) product: String,
}

#[derive(Debug, Deserialize)]
pub(crate) struct BundleUnit {
    pub(crate) id: String,
    pub(crate) price: Money,
    pub(crate) legs: Vec<String>,
}

/// The state of a day or a slot.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Status {
    Available,
    Limited,
    SoldOut,
    Closed,
    NotOnSale,
    Over,
}

impl Status {
    pub(crate) fn can_be_booked(self) -> bool {
        matches!(self, Self::Available | Self::Limited)
    }
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Days {
    pub(crate) days: Vec<Day>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
pub(crate) struct Day {
    pub(crate) day: Parsed<Date>,
    pub(crate) status: Status,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Availability {
    pub(crate) slots: Vec<Slot>,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Slot {
    pub(crate) id: String,
    pub(crate) starts_at: Parsed<Moment>,
    pub(crate) ends_at: Parsed<Moment>,
    /// `None` if it is the start.
    pub(crate) bookable_until: Option<Parsed<Timestamp>>,
    pub(crate) status: Status,
    pub(crate) vacancies: u32,
    #[serde(default)]
    pub(crate) prices: Vec<UnitPrice>,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct UnitPrice {
    pub(crate) unit: String,
    pub(crate) price: Money,
}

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
    pub(crate) slot: String,
    pub(crate) unit: String,
    pub(crate) status: String,
    pub(crate) qr: Option<String>,
}

/// A response of which a page needs only the id of the order.
#[derive(Debug, Deserialize)]
pub(crate) struct OrderId {
    pub(crate) id: String,
}
