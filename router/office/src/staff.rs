//! How staff get access: tokens, sessions in browsers, and sign-in links. [`rotunda_front::auth`] checks them on each
//! request.

mod session;
mod tokens;

use rotunda_front::access;
use rotunda_front::routes::Routes;
use utoipa_axum::routes;

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::CREATE_TOKEN, routes!(tokens::create)) // POST /v1/admin/tokens
        .route(access::LIST_TOKENS, routes!(tokens::list)) // GET /v1/admin/tokens
        .route(access::REVOKE_TOKEN, routes!(tokens::revoke)) // DELETE /v1/admin/tokens/{name}
        .route(access::STAFF, routes!(tokens::of_venue::list)) // GET /v1/admin/venues/{venue}/staff
        .route(access::STAFF, routes!(tokens::of_venue::create)) // POST /v1/admin/venues/{venue}/staff
        .route(access::STAFF, routes!(tokens::of_venue::revoke)) // DELETE /v1/admin/venues/{venue}/staff/{name}
        .route(access::SIGN_IN_LINK, routes!(session::links::create)) // POST /v1/admin/venues/{venue}/sign-in-links
        .route(access::SESSION, routes!(session::create)) // POST /v1/session
        .route(access::SESSION, routes!(session::get)) // GET /v1/session
        .route(access::SESSION, routes!(session::delete)) // DELETE /v1/session
}
