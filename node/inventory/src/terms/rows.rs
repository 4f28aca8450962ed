//! The terms that a booking stores.

use rotunda_booking::catalogue::Terms;
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::outcome::BookingView;
use rotunda_booking::terms::ProductTerms;
use rotunda_booking::time::Timestamp;

use crate::bookings::{Booking, Line, is_dropped, slot_of};
use crate::catalogue::{Catalogue, VenueRow};
use crate::rows::{ReadRows, RowsError};
use crate::slots::Slot;
use crate::values::read_row;

/// The terms of a booking, by the number of the product. Products without terms are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct BookedTerms {
    /// At the time of the hold. A retry of the hold shows them.
    of_hold: Vec<(u16, Terms)>,
    /// The present ones, if an exchange has changed them.
    pub(crate) exchanged: Option<Vec<(u16, Terms)>>,
    /// When the venue last named the price of an exchange. A deadline that passes while the buyer pays does not count.
    pub(super) priced_at: Option<Timestamp>,
}

impl BookedTerms {
    /// The catalogue's terms for these lines.
    #[cold]
    pub(crate) fn of_hold(catalogue: &Catalogue, lines: &[Line]) -> Self {
        let all = products(lines.iter()).map(|product| (product, offered(catalogue, product)));
        Self {
            of_hold: all.filter(|(_, terms)| *terms != Terms::default()).collect(),
            ..Self::default()
        }
    }
}

/// Each product of these lines once, ascending.
pub(super) fn products<'a>(lines: impl Iterator<Item = &'a Line>) -> impl Iterator<Item = u16> {
    lines
        .map(|line| line.product)
        .collect::<std::collections::BTreeSet<_>>()
        .into_iter()
}

/// The terms on which the catalogue sells a product now.
pub(super) fn offered(catalogue: &Catalogue, product: u16) -> Terms {
    let product = catalogue.product_of(product);
    product
        .map(|product| product.terms_at(&catalogue.definition))
        .unwrap_or_default()
}

impl Booking {
    /// The present terms.
    pub(crate) fn terms(&self) -> &[(u16, Terms)] {
        let terms = self.sale.as_ref().map(|sale| &sale.terms);
        terms.map_or(&[], |terms| terms.exchanged.as_ref().unwrap_or(&terms.of_hold))
    }

    pub(super) fn terms_of(&self, product: u16) -> Terms {
        let found = self.terms().iter().find(|(known, _)| *known == product);
        found.map(|(_, terms)| terms.clone()).unwrap_or_default()
    }

    /// Notes that the buyer begins to pay for an exchange.
    pub(crate) fn price_exchange_at(&mut self, now: Timestamp) {
        if !self.terms().is_empty() {
            self.sale.get_or_insert_default().terms.priced_at = Some(now);
        }
    }
}

/// The present terms, as replies and queries return them.
pub(crate) fn view(venue: &VenueRow, booking: &Booking) -> Vec<ProductTerms> {
    let all = booking.terms().iter().map(|(product, terms)| ProductTerms {
        product: venue.name(*product).to_owned(),
        terms: terms.clone(),
    });
    all.collect()
}

/// Removes from a view the terms that no longer bind, because the catalogue has dropped all booked slots of their product.
pub(crate) fn omit_lapsed(
    rows: &dyn ReadRows,
    catalogue: &Catalogue,
    booking: &Booking,
    view: &mut BookingView,
) -> Result<(), RowsError> {
    for (product, _) in booking.terms() {
        let mut has_lapsed = false;
        for (_, line) in booking.remaining_lines().filter(|(_, line)| line.product == *product) {
            let slot = read_row::<Slot>(rows, slot_of(view.id.venue, line))?;
            has_lapsed = is_dropped(catalogue, line, slot.as_ref());
            if !has_lapsed {
                break;
            }
        }
        if has_lapsed {
            view.terms.retain(|shown| shown.product != catalogue.row.name(*product));
        }
    }
    Ok(())
}
