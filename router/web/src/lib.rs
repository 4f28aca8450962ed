//! The web pages of a router: the visitors' shop, and the files of the staff's pages.
//!
//! The router finds the [`Route`] of a request and passes both to [`Site::answer`]. Pages read and change data only
//! through the public HTTP API, which the router provides in the same process as an [`Api`]. So a page can do nothing
//! that another client cannot, and its calls spend the visitor's quota.
//!
//! The shop is HTML that works without a script. The staff's pages are JavaScript in `static/staff`; this crate only
//! serves their files.

mod api;
mod assets;
mod cache;
mod model;
mod response;
mod route;
mod shop;
mod staff;

use std::collections::BTreeSet;
use std::time::Instant;

use bytes::Bytes;
use http::Request;

pub use api::Api;
pub use route::{ROUTES, Route, Template};

use api::ResponseCache;
use cache::Cache;
use response::Response;
use route::Target;

/// What the pages need to know of the router's settings.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// Origins of the payment providers' pages, such as `https://checkout.stripe.com`. Forms may lead there directly.
    pub payment_origins: BTreeSet<String>,
    /// Whether the router can store e-mail addresses. If not, the shop asks for none.
    pub stores_contacts: bool,
    /// Whether a relay mails the tickets to buyers. Only then does the shop promise a mail.
    pub sends_mail: bool,
}

/// All pages of one router.
#[derive(Debug)]
pub struct Site {
    settings: Settings,
    /// Shared pages by their address, and by whether they are compressed.
    pages: Cache<(String, bool), Response>,
    responses: ResponseCache,
}

impl Site {
    /// A site with empty caches.
    #[must_use]
    pub fn new(settings: Settings) -> Self {
        Self {
            settings,
            pages: Cache::new(Instant::now()),
            responses: Cache::new(Instant::now()),
        }
    }

    /// Answers a request for `route`. The response is compressed if `accepts_gzip`.
    pub async fn answer(
        &self,
        api: &dyn Api,
        route: &Route,
        request: &Request<Bytes>,
        accepts_gzip: bool,
    ) -> http::Response<Bytes> {
        match route.target {
            Target::Root => shop::redirect_to_language(request.headers()),
            Target::Asset => assets::by_hash(route.parameter("hash"), route.parameter("file"), accepts_gzip),
            Target::File(file) => assets::at_fixed_address(file, accepts_gzip),
            Target::Staff(file) => staff::shell(file, route.parameter("venue"), accepts_gzip),
            Target::Shop(page) => self.shop_page(api, page, route, request, accepts_gzip).await,
        }
    }

    async fn shop_page(
        &self,
        api: &dyn Api,
        page: route::Page,
        route: &Route,
        request: &Request<Bytes>,
        accepts_gzip: bool,
    ) -> Response {
        let visit = shop::Visit::new(api, self, page, route, request);
        let key = page.is_shared().then(|| (visit.address(), accepts_gzip));
        if let Some(cached) = key.as_ref().and_then(|key| self.pages.get(key, Instant::now())) {
            return cached;
        }
        // Boxed, so that a cached page does not pay for the size of this future.
        let response = Box::pin(shop::answer(&visit)).await;
        let response = response::compress(response, accepts_gzip.then(|| visit.effort()));
        if let Some(key) = key.filter(|_| response.status().is_success()) {
            let bytes = key.0.len() + response.body().len();
            // A copy, because the buffer of the original may be much larger than its content.
            let copy = || response.clone().map(|body| Bytes::copy_from_slice(&body));
            self.pages.insert(key, bytes, Instant::now(), copy);
        }
        response
    }
}
