//! The addresses of all pages, and the function that finds the one for a request.
//!
//! Everything that belongs to one visitor is below `/order/`, so that a proxy can keep these addresses out of its logs
//! and its cache with one rule.

use http::Method;

/// A page of the shop, or the target of one of its forms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Page {
    Home,
    Museum,
    /// Day, people and time of a product or a pass.
    Form,
    Hold,
    /// The visitor's choice, with an idempotency key.
    Review,
    GiftCardForm,
    BuyGiftCard,
    PassForm,
    BuyPass,
    Lookup,
    FindOrder,
    /// Where the payment provider sends the buyer.
    Return,
    Order,
    Pay,
    EnterCode,
    Extend,
    Release,
    ChangeForm,
    Change,
    CancelForm,
    Cancel,
    CalendarFile,
    Invoices,
    SaveRecipient,
    InvoiceFile,
    /// An address below the shop's that does not exist.
    Missing,
}

impl Page {
    /// Whether all visitors get the same response, so that it may be cached.
    pub(crate) fn is_shared(self) -> bool {
        matches!(self, Self::Home | Self::Museum | Self::Form)
    }
}

/// What answers a route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    /// Redirects to the shop.
    Root,
    /// A static file below the hash of all files.
    Asset,
    /// This static file, at an address that never changes.
    File(&'static str),
    /// This file of the staff's pages, with its placeholders filled in.
    Staff(&'static str),
    Shop(Page),
}

/// A method and a path template that the site answers.
#[derive(Debug)]
pub struct Template {
    /// `GET`, which includes `HEAD`, or `POST`.
    pub method: Method,
    /// The path. `{name}` stands for one segment, `{*name}` for all remaining ones.
    pub path: &'static str,
    target: Target,
}

const fn get(path: &'static str, target: Target) -> Template {
    let method = Method::GET;
    Template { method, path, target }
}

const fn page(path: &'static str, page: Page) -> Template {
    get(path, Target::Shop(page))
}

const fn post(path: &'static str, page: Page) -> Template {
    let (method, target) = (Method::POST, Target::Shop(page));
    Template { method, path, target }
}

/// All routes. The first one that matches applies.
pub static ROUTES: [Template; 44] = [
    get("/", Target::Root),
    get("/shop", Target::Root),
    page("/shop/{lang}", Page::Home),
    page("/shop/{lang}/{venue}", Page::Museum),
    page("/shop/{lang}/{venue}/{product}", Page::Form),
    page("/shop/{lang}/{venue}/{product}/{day}", Page::Form),
    page("/pass/{lang}/{bundle}", Page::Form),
    post("/shop/{lang}/hold", Page::Hold),
    page("/shop/{lang}/{*rest}", Page::Missing),
    page("/embed/{lang}/{venue}", Page::Museum),
    page("/embed/{lang}/{venue}/{product}", Page::Form),
    page("/embed/{lang}/{venue}/{product}/{day}", Page::Form),
    get("/embed.js", Target::File("embed.js")),
    get("/order/sw.js", Target::File("shop/sw.js")),
    page("/order/{lang}", Page::Lookup),
    post("/order/{lang}", Page::FindOrder),
    page("/order/{lang}/new", Page::Review),
    page("/order/{lang}/gift-card/{venue}/{good}", Page::GiftCardForm),
    post("/order/{lang}/gift-card/{venue}/{good}", Page::BuyGiftCard),
    page("/order/{lang}/pass/{venue}/{good}", Page::PassForm),
    post("/order/{lang}/pass/{venue}/{good}", Page::BuyPass),
    page("/order/{lang}/return/{code}", Page::Return),
    page("/order/{lang}/{order}", Page::Order),
    post("/order/{lang}/{order}/pay", Page::Pay),
    post("/order/{lang}/{order}/code", Page::EnterCode),
    post("/order/{lang}/{order}/extend", Page::Extend),
    post("/order/{lang}/{order}/release", Page::Release),
    page("/order/{lang}/{order}/change", Page::ChangeForm),
    post("/order/{lang}/{order}/change", Page::Change),
    page("/order/{lang}/{order}/cancel", Page::CancelForm),
    post("/order/{lang}/{order}/cancel", Page::Cancel),
    page("/order/{lang}/{order}/visit.ics", Page::CalendarFile),
    page("/order/{lang}/{order}/invoices", Page::Invoices),
    post("/order/{lang}/{order}/invoices", Page::SaveRecipient),
    page("/order/{lang}/{order}/invoices/{number}", Page::InvoiceFile),
    page("/order/{lang}/{*rest}", Page::Missing),
    get("/staff/", Target::Staff("staff/index.html")),
    get("/staff/sw.js", Target::Staff("staff/sw.js")),
    get("/staff/office", Target::Staff("staff/office/index.html")),
    get("/staff/counter/{venue}", Target::Staff("staff/counter/index.html")),
    get("/staff/manage/{venue}", Target::Staff("staff/manage/index.html")),
    get("/staff/gate/{venue}", Target::Staff("staff/gate/index.html")),
    get(
        "/staff/gate/{venue}/manifest.webmanifest",
        Target::Staff("staff/gate/manifest.webmanifest"),
    ),
    get("/assets/{hash}/{*file}", Target::Asset),
];

/// The route that a request matches, with the values of its parameters.
#[derive(Clone, Debug)]
pub struct Route {
    template: &'static str,
    pub(crate) target: Target,
    parameters: Vec<(&'static str, String)>,
}

impl Route {
    /// The route of a request; `None` if the request is not for a page. A slash at the end of the path is ignored.
    #[must_use]
    pub fn of(method: &Method, path: &str) -> Option<Self> {
        // Most requests are for the API.
        if path.starts_with("/v1/") {
            return None;
        }
        let method = if method == Method::HEAD { &Method::GET } else { method };
        let path = path.strip_suffix('/').unwrap_or(path);
        let mut templates = ROUTES.iter().filter(|template| template.method == method);
        templates.find_map(|template| {
            Some(Self {
                parameters: parameters(template.path.trim_end_matches('/'), path)?,
                template: template.path,
                target: template.target,
            })
        })
    }

    /// The path template, such as `/shop/{lang}`.
    #[must_use]
    pub fn template(&self) -> &'static str {
        self.template
    }

    /// The value of a parameter as it stands in the path; empty if the route has no such parameter.
    pub(crate) fn parameter(&self, name: &str) -> &str {
        let found = self.parameters.iter().find(|(known, _)| *known == name);
        found.map_or("", |(_, value)| value)
    }
}

/// The values of the template's parameters, if the path matches it.
fn parameters(template: &'static str, path: &str) -> Option<Vec<(&'static str, String)>> {
    let mut found = Vec::new();
    let mut segments = path.split('/');
    for wanted in template.split('/') {
        let segment = segments.next()?;
        match wanted.strip_prefix('{').and_then(|name| name.strip_suffix('}')) {
            None if wanted == segment => {}
            None => return None,
            Some(_) if segment.is_empty() => return None,
            Some(name) => match name.strip_prefix('*') {
                Some(name) => {
                    let rest: Vec<&str> = std::iter::once(segment).chain(segments.by_ref()).collect();
                    found.push((name, rest.join("/")));
                }
                None => found.push((name, segment.to_owned())),
            },
        }
    }
    segments.next().is_none().then_some(found)
}

/// Whether the text can be the id of a venue, a product, a bundle or an order. Only such texts are put into paths of
/// the API, into stylesheets and into the staff's files.
pub(crate) fn is_id(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
    (1..=128).contains(&text.len()) && text.bytes().all(is_allowed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn template(method: Method, path: &str) -> Option<&'static str> {
        Route::of(&method, path).map(|route| route.template())
    }

    #[test]
    fn museum_may_have_the_name_of_a_form_target() {
        assert_eq!(template(Method::GET, "/shop/en/hold"), Some("/shop/{lang}/{venue}"));
        assert_eq!(template(Method::POST, "/shop/en/hold"), Some("/shop/{lang}/hold"));
    }

    #[test]
    fn slash_at_the_end_is_ignored() {
        assert_eq!(template(Method::HEAD, "/shop/en/"), Some("/shop/{lang}"));
        assert_eq!(template(Method::GET, "/staff"), Some("/staff/"));
        assert_eq!(template(Method::GET, "/"), Some("/"));
    }

    #[test]
    fn paths_of_the_api_are_not_pages() {
        for path in ["/v1/venues", "/docs", "/problems/sold_out", "/readyz", "/shopping"] {
            assert_eq!(template(Method::GET, path), None, "{path}");
        }
    }
}
