//! What a venue sells without a slot: items, donations, gift cards and passes.

use super::{Dates, PassDefinition, Stock, Texts};
use crate::codec::wire::Wire;

/// What kind of thing a good is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
#[repr(u8)]
pub enum GoodKind {
    /// A thing or service with a fixed price, such as a catalogue or an audio guide.
    #[wire(since = V3)]
    Item = 0,
    /// A donation.
    #[wire(since = V3)]
    Donation = 1,
    /// A gift card. Its sale is never taxed: the tax is due when the card is spent.
    #[wire(since = V3)]
    GiftCard = 2,
    /// A pass or an undated ticket.
    #[wire(since = V4)]
    Pass = 3,
    /// A fee. Only bookings have such lines; a catalogue has no good of this kind.
    #[wire(since = V4)]
    Fee = 4,
}

impl GoodKind {
    /// All kinds that a catalogue can have.
    pub const ALL: &'static [GoodKind] = &[Self::Item, Self::Donation, Self::GiftCard, Self::Pass];

    /// The kind's name in catalogue files, such as `gift_card`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Item => "item",
            Self::Donation => "donation",
            Self::GiftCard => "gift_card",
            Self::Pass => "pass",
            Self::Fee => "fee",
        }
    }

    /// The kind that a catalogue stores under `number`.
    #[must_use]
    pub const fn from_number(number: u8) -> Option<Self> {
        match number {
            0 => Some(Self::Item),
            1 => Some(Self::Donation),
            2 => Some(Self::GiftCard),
            3 => Some(Self::Pass),
            _ => None,
        }
    }
}

/// One good. Amounts are in minor units of the venue's currency, tax included.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GoodDefinition {
    /// Good id.
    pub slug: String,
    /// Display name.
    pub name: String,
    /// Description and translations.
    pub texts: Texts,
    /// Kind of good.
    pub kind: GoodKind,
    /// The fixed price; `None` if the buyer names the amount. An item always has one.
    pub price: Option<i64>,
    /// The smallest amount that the buyer may name; the price, if that is fixed.
    pub min_amount: i64,
    /// The largest amount that the buyer may name; the price, if that is fixed.
    pub max_amount: i64,
    /// Amounts that a shop offers, ascending; empty if the price is fixed.
    pub suggested: Vec<i64>,
    /// Tax included in the price, in basis points. The default is filled in: the venue's rate for an item, otherwise 0.
    pub tax_basis_points: u32,
    /// Maximum quantity in one booking.
    pub max_quantity: u32,
    /// Whether visitors can buy it themselves. If not, only staff sell it.
    pub online: bool,
    /// Months for which a gift card is valid; `None` if it does not expire, and for other kinds.
    pub valid_months: Option<u32>,
    /// How many can be sold; `None` for no limit.
    pub stock: Option<Stock>,
    /// The days for which it is sold: that of the booking's visit, or without one that of the sale. Empty for all.
    pub dates: Dates,
    /// The settings of a pass; `None` for other kinds.
    pub pass: Option<PassDefinition>,
}

impl GoodDefinition {
    /// An untaxed good with a fixed price and otherwise default settings, named after its id.
    #[must_use]
    pub fn fixed(slug: &str, kind: GoodKind, price: i64) -> Self {
        Self {
            slug: slug.to_owned(),
            name: slug.to_owned(),
            texts: Texts::default(),
            kind,
            price: Some(price),
            min_amount: price,
            max_amount: price,
            suggested: Vec::new(),
            tax_basis_points: 0,
            max_quantity: super::bounds::DEFAULT_MAX_GOOD_QUANTITY,
            online: true,
            valid_months: None,
            stock: None,
            dates: Dates::default(),
            pass: None,
        }
    }
}
