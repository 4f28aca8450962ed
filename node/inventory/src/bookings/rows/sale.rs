//! The parts of a booking that only some sales have: goods, and the tax rates that invoices name.

use rotunda_booking::catalogue::GoodKind;
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::goods;
use rotunda_booking::vouchers::GiftCardCode;

use super::Booking;
use crate::catalogue::Catalogue;
use crate::fees::FeeBasis;
use crate::limits::stock::Pool;
use crate::passes::SoldPass;
use crate::terms::BookedTerms;

/// What a booking stores about its sale besides the slot lines. A booking without goods at a venue without a seller has
/// none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct SaleDetails {
    pub(crate) goods: Vec<Good>,
    #[wire(added = 128)]
    pub(crate) terms: BookedTerms,
    /// The tax rate of each current slot line when it was priced, in basis points. Empty if the venue had no seller.
    pub(crate) tax_rates: Vec<u32>,
    /// UTC offset of the venue at the time of the hold, in minutes. Used only if the booking has no slot line.
    pub(crate) offset_minutes: i16,
}

/// A goods line as it was sold. Later catalogues do not change it.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct Good {
    /// Number of the good's id in [`VenueRow::names`](crate::catalogue::VenueRow::names).
    pub(crate) good: u16,
    /// Number of [`goods::ledger_name`] in the same list.
    pub(crate) group: u16,
    /// The stock from which it was taken, if the good had one.
    #[wire(added = 112)]
    pub(crate) pool: Option<Pool>,
    /// Display name.
    pub(crate) name: String,
    pub(crate) kind: GoodKind,
    pub(crate) quantity: u32,
    /// Price in minor units, tax included.
    pub(crate) unit_price: i64,
    /// Total in minor units, tax included.
    pub(crate) total: i64,
    /// Tax contained in `total`.
    pub(crate) tax: i64,
    pub(crate) tax_basis_points: u32,
    /// What a fee was charged for.
    #[wire(added = 120)]
    pub(crate) basis: FeeBasis,
    /// Whether the line was cancelled individually.
    pub(crate) cancelled: bool,
    /// Months for which a gift card is valid from its sale.
    pub(crate) valid_months: Option<u32>,
    /// The terms and the ticket of a pass.
    #[wire(added = 144)]
    pub(crate) pass: Option<Box<SoldPass>>,
    /// The code of a gift card, once it is sold.
    pub(crate) gift_card: Option<GiftCardCode>,
}

impl Booking {
    /// All goods, including cancelled ones.
    pub(crate) fn goods(&self) -> &[Good] {
        self.sale.as_ref().map_or(&[], |sale| &sale.goods)
    }

    /// All goods with their line numbers.
    pub(crate) fn goods_mut(&mut self) -> impl Iterator<Item = (u16, &mut Good)> {
        (goods::FIRST_LINE..).zip(self.sale.iter_mut().flat_map(|sale| &mut sale.goods))
    }

    /// The goods that were not cancelled individually, with their line numbers.
    pub(crate) fn remaining_goods(&self) -> impl Iterator<Item = (u16, &Good)> {
        (goods::FIRST_LINE..)
            .zip(self.goods())
            .filter(|(_, good)| !good.cancelled)
    }

    /// The number and total of each slot line and good that was not cancelled individually.
    pub(crate) fn remaining_totals(&self) -> impl Iterator<Item = (u16, i64)> {
        let lines = self.remaining_lines().map(|(number, line)| (number, line.total));
        lines.chain(self.remaining_goods().map(|(number, good)| (number, good.total)))
    }

    /// Price of the remaining slot lines, in minor units.
    pub(crate) fn lines_total(&self) -> i64 {
        self.remaining_lines().map(|(_, line)| line.total).sum()
    }

    /// Price of the remaining gift cards, in minor units.
    pub(crate) fn gift_card_total(&self) -> i64 {
        let cards = self
            .remaining_goods()
            .filter(|(_, good)| good.kind == GoodKind::GiftCard);
        cards.map(|(_, good)| good.total).sum()
    }

    /// The rate with which the slot line or good with this number was taxed, in basis points. If the booking has not
    /// stored it, the result is the catalogue's present rate.
    pub(crate) fn tax_rate(&self, line: u16, catalogue: &Catalogue) -> u32 {
        let stored = self.sale.as_ref().and_then(|sale| match goods::index_of(line) {
            Some(index) => sale.goods.get(index).map(|good| good.tax_basis_points),
            None => sale.tax_rates.get(usize::from(line)).copied(),
        });
        stored.unwrap_or_else(|| match self.lines.get(usize::from(line)) {
            Some(line) => catalogue.tax_rate(line.product),
            None => catalogue.definition.tax_basis_points,
        })
    }

    /// The stored tax rates of the slot lines; empty if there are none.
    pub(crate) fn stored_tax_rates(&self) -> &[u32] {
        self.sale.as_ref().map_or(&[], |sale| &sale.tax_rates)
    }

    /// Replaces the stored tax rates of the slot lines.
    pub(crate) fn set_tax_rates(&mut self, rates: Vec<u32>) {
        let has_terms = self
            .sale
            .as_ref()
            .is_some_and(|sale| sale.terms != BookedTerms::default());
        if rates.is_empty() && self.goods().is_empty() && !has_terms {
            self.sale = None;
        } else {
            self.sale.get_or_insert_default().tax_rates = rates;
        }
    }

    /// The UTC offset with which clients show the booking's times, in minutes.
    pub(crate) fn offset_minutes(&self) -> i16 {
        match self.lines.first() {
            Some(line) => line.offset_minutes,
            None => self.sale.as_ref().map_or(0, |sale| sale.offset_minutes),
        }
    }
}
