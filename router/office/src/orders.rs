//! Orders for staff: those that need a person, and the comparison with a payment provider's statement. The routes of
//! buyers are in [`rotunda_sales::orders`].

mod attention;
mod reconcile;

use rotunda_front::access;
use rotunda_front::routes::Routes;
use utoipa_axum::routes;

/// Adds the routes of this module.
pub(crate) fn routes(routes: Routes) -> Routes {
    routes
        .route(access::SEE_ATTENTION, routes!(attention::list)) // GET /v1/admin/orders/attention
        .route(access::SETTLE_REFUND, routes!(attention::settle)) // POST /v1/admin/orders/{order}/refunds/{refund}/settle
        .route(access::RECONCILE, routes!(reconcile::reconcile)) // POST /v1/admin/payments/reconcile
}
