//! The catalogue as visitors read it: venues, products, goods and bundles, with their search. Responses come from the
//! router's cache. Staff import and edit catalogues in `rotunda-office`.

mod bundles;
pub mod goods;
mod hours;
mod products;
pub mod rules;
pub(crate) mod search;
pub mod terms;
pub mod venues;

use rotunda_front::access;
use rotunda_front::routes::Routes;
use utoipa_axum::routes;

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::LIST_VENUES, routes!(venues::list)) // GET /v1/venues
        .route(access::SEE_VENUE, routes!(venues::get)) // GET /v1/venues/{venue}
        .route(access::LIST_PRODUCTS, routes!(products::list_of_venue)) // GET /v1/venues/{venue}/products
        .route(access::LIST_PRODUCTS, routes!(goods::list)) // GET /v1/venues/{venue}/goods
        .route(access::LIST_PRODUCTS, routes!(products::list)) // GET /v1/products
        .route(access::LIST_PRODUCTS, routes!(bundles::list)) // GET /v1/bundles
}
