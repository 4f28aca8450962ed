//! Gift cards and promo codes: issuing, listing and changing them, and the balance of a card.
//! [`rotunda_sales::vouchers`] finds them by their codes, and [`rotunda_sales::orders`] redeems them.

mod gift_cards;
pub(crate) mod promo_codes;

use rotunda_front::access;
use rotunda_front::routes::Routes;
use utoipa_axum::routes;

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::CHECK_CARD, routes!(gift_cards::lookup)) // POST /v1/gift-card-lookups
        .route(access::SEE_CARDS, routes!(gift_cards::list)) // GET /v1/admin/venues/{venue}/gift-cards
        .route(access::CHANGE_CARDS, routes!(gift_cards::issue)) // POST /v1/admin/venues/{venue}/gift-cards
        .route(access::SEE_CARDS, routes!(gift_cards::get)) // GET /v1/admin/venues/{venue}/gift-cards/{card}
        .route(access::CHANGE_CARDS, routes!(gift_cards::change)) // PATCH /v1/admin/venues/{venue}/gift-cards/{card}
        .route(access::PROMO_CODES, routes!(promo_codes::list)) // GET /v1/admin/promo-codes
        .route(access::PROMO_CODES, routes!(promo_codes::create)) // POST /v1/admin/promo-codes
        .route(access::PROMO_CODES, routes!(promo_codes::get)) // GET /v1/admin/promo-codes/{code}
        .route(access::PROMO_CODES, routes!(promo_codes::change)) // PATCH /v1/admin/promo-codes/{code}
}
