//! One request to the shop: its language, the fields of its query or form, and the API.

use bytes::Bytes;
use http::header::{HOST, ORIGIN};
use http::{Method, Request, StatusCode};
use jiff::Timestamp;
use jiff::civil::Date;
use rotunda_languages::{LANGUAGES, Language};

use crate::api::{Api, Client, Failure};
use crate::model::{Bundle, Bundles, Good, Goods, Product, Products, Venue};
use crate::response::{self, Effort, Response};
use crate::route::{Page, Route, is_id};
use crate::{Settings, Site};

/// Maximum number of fields that are read from a query or a form.
const MAX_FIELDS: usize = 256;

/// The same for the forms of an order, which have the names and answers of a whole group.
const MAX_ORDER_FIELDS: usize = 8_192;

/// Names and values of a query or a form.
pub(crate) type Fields = Vec<(String, String)>;

pub(crate) struct Visit<'a> {
    pub(super) page: Page,
    pub(super) language: &'static Language,
    pub(super) api: Client<'a>,
    pub(super) settings: &'a Settings,
    pub(super) route: &'a Route,
    pub(super) fields: Fields,
    pub(super) now: Timestamp,
    request: &'a Request<Bytes>,
}

impl<'a> Visit<'a> {
    pub(crate) fn new(
        api: &'a dyn Api,
        site: &'a Site,
        page: Page,
        route: &'a Route,
        request: &'a Request<Bytes>,
    ) -> Self {
        let (page, language) = match Language::of(route.parameter("lang")) {
            Some(language) => (page, language),
            None => (Page::Missing, &LANGUAGES[0]),
        };
        let encoded = match *request.method() {
            Method::POST => &request.body()[..],
            _ => request.uri().query().unwrap_or_default().as_bytes(),
        };
        let limit = match page {
            Page::Pay | Page::Extend | Page::EnterCode => MAX_ORDER_FIELDS,
            _ => MAX_FIELDS,
        };
        let fields = form_urlencoded::parse(encoded).into_owned().take(limit);
        Self {
            fields: fields
                .filter(|(name, _)| !page.is_shared() || is_shared(name))
                .collect(),
            api: Client {
                api,
                language,
                cache: &site.responses,
            },
            now: api.now(),
            page,
            language,
            settings: &site.settings,
            route,
            request,
        }
    }

    /// The path with the fields that the page reads.
    pub(crate) fn address(&self) -> String {
        with_query(self.path(), &self.fields)
    }

    /// A form with a visitor's own choices in its address is the one page that a rush renders again and again.
    pub(crate) fn effort(&self) -> Effort {
        match self.page == Page::Form && !self.fields.is_empty() {
            true => Effort::Quick,
            false => Effort::Normal,
        }
    }

    pub(super) fn path(&self) -> &str {
        self.request.uri().path()
    }

    /// The address of this page in another language. The response to a form has no address, so it leads to the shop.
    pub(super) fn address_in(&self, language: &Language) -> String {
        let mut segments: Vec<&str> = self.path().split('/').collect();
        match segments.get_mut(2) {
            Some(tag) if !self.is_form() => *tag = language.tag,
            _ => return format!("/shop/{}", language.tag),
        }
        with_query(&segments.join("/"), &self.fields)
    }

    pub(super) fn is_form(&self) -> bool {
        self.request.method() == Method::POST
    }

    /// Whether the page is shown in a frame on a museum's site.
    pub(super) fn is_embedded(&self) -> bool {
        self.route.template().starts_with("/embed/")
    }

    /// The address of the page of a museum, in the frame if this page is in one.
    pub(super) fn museum_address(&self, venue: &str) -> String {
        let area = if self.is_embedded() { "embed" } else { "shop" };
        format!("/{area}/{}/{venue}", self.language.tag)
    }

    /// The value of a field without spaces around it; `None` if it is missing or empty.
    pub(super) fn field(&self, name: &str) -> Option<&str> {
        let found = self.fields.iter().find(|(known, _)| known == name);
        found.map(|(_, value)| value.trim()).filter(|value| !value.is_empty())
    }

    /// The form's idempotency key, if it is a random UUID.
    pub(super) fn key(&self) -> Option<&str> {
        let is_random = |key: &&str| uuid::Uuid::try_parse(key).is_ok_and(|key| key.get_version_num() == 4);
        self.field("key").filter(is_random)
    }

    /// The origin under which the browser reaches the shop. Browsers state it with every form, also behind a proxy.
    pub(super) fn origin(&self) -> String {
        let header = |name: &str| self.request.headers().get(name)?.to_str().ok();
        if let Some(origin) = header(ORIGIN.as_str()).filter(|origin| origin.starts_with("http")) {
            return origin.to_owned();
        }
        let uri = self.request.uri();
        let host = header(HOST.as_str()).or(uri.authority().map(http::uri::Authority::as_str));
        let scheme = header("x-forwarded-proto").or(uri.scheme_str());
        format!("{}://{}", scheme.unwrap_or("http"), host.unwrap_or("localhost"))
    }

    /// Sends the browser to another page. A form that `shop.js` has sent gets the address without a redirect, so that
    /// the page is not loaded twice.
    pub(super) fn go_to(&self, address: &str) -> Response {
        match self.request.headers().contains_key("rotunda-script") {
            true => response::redirect(StatusCode::NO_CONTENT, address),
            false => response::redirect(StatusCode::SEE_OTHER, address),
        }
    }

    pub(super) async fn venue(&self, id: &str) -> Result<Venue, Failure> {
        self.api.get_recent(&format!("/v1/venues/{}", checked(id)?)).await
    }

    pub(super) async fn products(&self, venue: &str) -> Result<Vec<Product>, Failure> {
        let path = format!("/v1/venues/{}/products", checked(venue)?);
        Ok(self.api.get_recent::<Products>(&path).await?.products)
    }

    pub(super) async fn goods(&self, venue: &str) -> Result<Vec<Good>, Failure> {
        let path = format!("/v1/venues/{}/goods", checked(venue)?);
        Ok(self.api.get_recent::<Goods>(&path).await?.goods)
    }

    /// The goods with what is left of them for a visit on `day`, or without one for a sale today.
    pub(super) async fn goods_on(&self, venue: &str, day: Option<Date>) -> Result<Vec<Good>, Failure> {
        let goods = self.goods(venue).await?;
        if !goods.iter().any(|good| good.online && good.is_limited()) {
            return Ok(goods);
        }
        let day = day.map_or("today".to_owned(), |day| day.to_string());
        let path = format!("/v1/venues/{venue}/goods?day={day}");
        // The page after a refusal must know the stock that caused it.
        let of_day: Result<Goods, _> = match self.page.is_shared() {
            true => self.api.get_recent(&path).await,
            false => self.api.get(&path).await,
        };
        // A page is worth showing without the stock, which needs the museum's shard. The hold checks it.
        Ok(of_day.map_or(goods, |of_day| of_day.goods))
    }

    /// The bundles that can be ordered: those in one currency, whose id no other network uses.
    pub(super) async fn bundles(&self) -> Result<Vec<Bundle>, Failure> {
        let Bundles { mut bundles } = self.api.get("/v1/bundles").await?;
        let neighbours = bundles.windows(2).filter(|pair| pair[0].id == pair[1].id);
        let ambiguous: Vec<String> = neighbours.map(|pair| pair[0].id.clone()).collect();
        bundles.retain(|bundle| bundle.can_be_ordered && !ambiguous.contains(&bundle.id));
        Ok(bundles)
    }
}

/// The text, if it can be an id and so be a part of a path.
pub(super) fn checked(id: &str) -> Result<&str, Failure> {
    if is_id(id) { Ok(id) } else { Err(Failure::NotFound) }
}

/// Whether a shared page reads this field. Others, such as those of advertising links, must not split the cache.
fn is_shared(name: &str) -> bool {
    matches!(name, "q" | "network" | "cursor")
        || ["n.", "p.", "a.", "g.", "day", "slot"]
            .iter()
            .any(|start| name.starts_with(start))
}

pub(super) fn with_query(path: &str, fields: &[(impl AsRef<str>, impl AsRef<str>)]) -> String {
    if fields.is_empty() {
        return path.to_owned();
    }
    let mut query = form_urlencoded::Serializer::new(String::new());
    for (name, value) in fields {
        query.append_pair(name.as_ref(), value.as_ref());
    }
    format!("{path}?{}", query.finish())
}

/// A new idempotency key.
pub(super) fn new_key() -> String {
    uuid::Uuid::new_v4().to_string()
}
