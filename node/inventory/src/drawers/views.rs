//! Converts a stored drawer to the view that replies and queries return.

use rotunda_booking::outcome::DrawerView;

use super::rows::Drawer;

/// The view of a drawer.
pub(crate) fn drawer(drawer: &Drawer, currency: String) -> DrawerView {
    DrawerView {
        drawer: drawer.name.clone(),
        currency,
        opened_at: drawer.opened_at,
        closed_at: drawer.closed_at,
        float: drawer.float,
        sales: drawer.sales,
        given_back: drawer.given_back,
        moved: drawer.moved,
        bookings: drawer.bookings,
        counted: drawer.counted,
    }
}
