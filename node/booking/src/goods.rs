//! Goods in bookings: items, donations and gift cards, which are sold without a slot. This module has the types that
//! routers and nodes share. `rotunda-inventory` has the rules, and [`crate::catalogue::GoodDefinition`] says what a
//! venue offers.
//!
//! A booking stores its goods apart from its slot lines. Both have line numbers, so that one list names what to cancel:
//! slot lines count from 0 and goods from [`FIRST_LINE`]. A rebooking replaces the slot lines, and goods keep their
//! numbers.

use crate::catalogue::GoodKind;
use crate::codec::wire::Wire;
use crate::passes::PassView;
use crate::vouchers::GiftCardCode;

/// The line number of a booking's first good. A booking has at most this many slot lines.
pub const FIRST_LINE: u16 = 64;

/// Maximum number of goods lines in one booking. Each gift card or pass is a line of its own.
pub const MAX_LINES: usize = 32;

/// The index of the good with this line number; `None` for a slot line.
#[must_use]
pub fn index_of(line: u16) -> Option<usize> {
    line.checked_sub(FIRST_LINE).map(usize::from)
}

/// The name under which the ledger and the sales report list goods of a kind, in place of a product's id. No product
/// can have such an id. The good's id takes the place of the unit's.
#[must_use]
pub const fn ledger_name(kind: GoodKind) -> &'static str {
    match kind {
        GoodKind::Item => "goods:item",
        GoodKind::Donation => "goods:donation",
        GoodKind::GiftCard => "goods:gift_card",
        GoodKind::Pass => "goods:pass",
        GoodKind::Fee => "goods:fee",
    }
}

/// A requested quantity of one good.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct GoodRequest {
    /// Id of the good.
    pub good: String,
    /// Quantity; zero is refused.
    pub quantity: u32,
    /// The price of one, in minor units, if the buyer names it.
    pub amount: Option<i64>,
}

/// One goods line of a booking, as returned to clients. Its line number is [`FIRST_LINE`] plus its index.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct GoodView {
    /// Id of the good.
    pub good: String,
    /// The good's name at the time of the hold, in the venue's first language.
    pub name: String,
    /// Kind of good.
    pub kind: GoodKind,
    /// Quantity; 1 for a gift card or a pass.
    pub quantity: u32,
    /// Price in minor units, tax included.
    pub unit_price: i64,
    /// Tax contained in `total`, in minor units.
    pub tax: i64,
    /// `quantity x unit_price`.
    pub total: i64,
    /// The line was cancelled individually, and does not count towards the booking's total.
    pub cancelled: bool,
    /// The ticket of a pass that was sold.
    #[wire(added = 144)]
    pub pass: Option<PassView>,
    /// The code of a gift card that was sold. It is worth money, so lists of bookings leave it out.
    pub gift_card: Option<GiftCardCode>,
}

impl GoodView {
    /// Whether the line is a fee. Its `cancelled` says whether it was returned, also in a cancelled booking.
    #[must_use]
    pub fn is_fee(&self) -> bool {
        self.kind == GoodKind::Fee
    }
}

/// The fees among a booking's goods, for display. A booking has a line for each fee and line of tickets, and this adds
/// up the equal ones.
#[must_use]
pub fn merged_fees(goods: &[GoodView]) -> Vec<GoodView> {
    let mut merged: Vec<GoodView> = Vec::new();
    for fee in goods.iter().filter(|good| good.is_fee()) {
        let key = (&fee.good, fee.unit_price, fee.cancelled);
        match merged
            .iter_mut()
            .find(|known| (&known.good, known.unit_price, known.cancelled) == key)
        {
            Some(known) => {
                known.quantity = known.quantity.saturating_add(fee.quantity);
                known.total = known.total.saturating_add(fee.total);
                known.tax = known.tax.saturating_add(fee.tax);
            }
            None => merged.push(fee.clone()),
        }
    }
    merged
}
