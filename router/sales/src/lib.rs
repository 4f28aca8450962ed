//! The routes that an on-sale runs for each buyer, and those of the gates: catalogue, availability, bookings, orders,
//! tickets and admission.
//!
//! Each feature is one module with a function `routes`. A handler parses JSON into a command or a query for the cluster,
//! sends it with [`rotunda_front::call::Call`], and renders the outcome as JSON. The routes for staff are in
//! `rotunda-office`, which uses the public items of this crate.

pub mod answers;
pub mod availability;
pub mod bookings;
pub mod catalogue;
mod channels;
pub mod checkout;
pub mod gates;
pub mod orders;
pub mod passes;
mod tickets;
pub mod views;
pub mod vouchers;

use rotunda_front::routes::Routes;

/// Adds all routes of this crate.
#[must_use]
pub fn routes(routes: Routes) -> Routes {
    let routes = answers::routes(routes);
    let routes = availability::routes(routes);
    let routes = bookings::routes(routes);
    let routes = catalogue::routes(routes);
    let routes = gates::routes(routes);
    let routes = orders::routes(routes);
    tickets::routes(routes)
}
