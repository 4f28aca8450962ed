//! Assembles the HTTP API from the routes of all features. A new feature gets one line in `documented_routes`.

use std::collections::BTreeMap;
use std::sync::Arc;

use rotunda_front::app::App;
use rotunda_front::auth::TokenError;
use rotunda_front::backend::Backend;
use rotunda_front::routes::Routes;
use rotunda_front::trace::RandomSource;
use rotunda_payments::Provider;
use rotunda_sales::{bookings, checkout};
use utoipa::OpenApi;

use crate::config::Config;
use crate::docs;
pub use crate::docs::problems_page;

/// The routes in the OpenAPI document, each with its access rule.
fn documented_routes(config: &Config) -> Routes {
    let routes = Routes::documented_in(docs::Document::openapi());
    let routes = rotunda_sales::routes(routes);
    let routes = rotunda_office::routes(routes, &config.webhook_allow);
    docs::routes(routes)
}

/// The OpenAPI document: served at `/openapi.json` and committed as `router/openapi.json`.
#[must_use]
pub fn openapi() -> String {
    let (pages, document) = documented_routes(&Config::default()).finish();
    docs::openapi(&pages, &document)
}

/// Builds the service of the public port, for a router that uses `backend` and these payment providers, by name.
///
/// # Errors
/// If a token of the settings is invalid.
pub fn app(
    config: &Config,
    backend: Arc<dyn Backend>,
    random: Arc<dyn RandomSource>,
    providers: BTreeMap<String, Arc<dyn Provider>>,
) -> Result<App, TokenError> {
    let (link, settings) = (checkout::StateLink::default(), &config.payment_provider);
    let worker = checkout::worker(backend.clone(), random.clone(), link.clone(), providers, settings);
    let parts = config.state_parts(backend, random, worker)?;
    let (pages, document) = documented_routes(config).finish();
    let pages = docs::add_pages(pages, &document); // GET /openapi.json, /docs
    let app = App::new(parts, pages, bookings::sale_handlers());
    link.get_or_init(|| Arc::downgrade(app.state()));
    Ok(app)
}
