//! The routes for staff and operators, and those of documents: catalogue, calendar, reports, invoices, vouchers, relays,
//! staff and the cluster. An on-sale does not run them for each buyer, so this crate has the heavy libraries: PDF, mail
//! templates, YAML and CSV.
//!
//! Each feature is one module with a function `routes`. A handler parses JSON into a command or a query for the cluster,
//! sends it with [`rotunda_front::call::Call`], and renders the outcome as JSON. Only the program uses this crate.

mod answers;
mod audit;
mod bookings;
mod calendar;
mod catalogue;
pub mod cluster;
mod contacts;
mod drawers;
pub mod events;
mod invoices;
mod ledger;
mod orders;
mod owed;
mod relay;
mod reports;
mod staff;
mod staff_queries;
mod ticket_keys;
mod vouchers;

use rotunda_front::routes::Routes;
use rotunda_webhooks::AllowedNetwork;

/// Adds all routes of this crate. Subscriptions may point to public addresses, and to those in `webhook_allow`.
#[must_use]
pub fn routes(routes: Routes, webhook_allow: &[AllowedNetwork]) -> Routes {
    let routes = answers::routes(routes);
    let routes = audit::routes(routes);
    let routes = bookings::routes(routes);
    let routes = calendar::routes(routes);
    let routes = catalogue::routes(routes);
    let routes = cluster::routes(routes);
    let routes = contacts::routes(routes);
    let routes = drawers::routes(routes);
    let routes = events::routes(routes);
    let routes = invoices::routes(routes);
    let routes = ledger::routes(routes);
    let routes = orders::routes(routes);
    let routes = owed::routes(routes);
    let routes = relay::routes(routes, webhook_allow);
    let routes = reports::routes(routes);
    let routes = staff::routes(routes);
    let routes = ticket_keys::routes(routes);
    vouchers::routes(routes)
}
