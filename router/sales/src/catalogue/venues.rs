//! The catalogue: a searchable list of venues, and one venue. Responses are usually at most a second old; see
//! `catalogue_cache`. [`super::products`] has their products.

mod storefront;

use std::ops::ControlFlow;
use std::sync::Arc;

use axum::response::Response;
use rotunda_booking::catalogue::{VenueDefinition, tax_rate};
use rotunda_front::call::{Call, PathParams, json_with_etag, json_with_weak_etag, unknown_venue};
use rotunda_front::catalogue_cache::CachedCatalogue;
use rotunda_front::idempotency::Fingerprint;
use rotunda_front::language::Localizer;
use rotunda_front::paging;
use rotunda_front::problem::Problem;
use serde::Serialize;
use utoipa::ToSchema;

use self::storefront::{Links, Theme};
use super::hours::{ComingDays, HoursOfDay, OpeningHours};
use super::search::{self, SearchRequest};
use crate::views::AsOf;

/// One page of venues.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct VenuePage {
    /// The venues on this page.
    data: Vec<VenueEntry>,
    /// Cursor of the next page, for the parameter `cursor`; empty on the last page.
    next_cursor: String,
    /// Whether there are more pages.
    has_more: bool,
}

/// A venue in a list.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct VenueEntry {
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    id: String,
    /// Museum network that the venue belongs to.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "meridian")]
    network: Option<String>,
    /// Name, in the chosen language.
    name: String,
    /// Language of name and description, as a BCP 47 tag; missing if the catalogue does not say.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "pt")]
    language: Option<String>,
    /// Description, in the chosen language.
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<String>,
    /// City, in the chosen language.
    city: String,
    /// IANA zone.
    time_zone: String,
    /// ISO 4217 code.
    currency: String,
    /// Number of decimal digits of the currency.
    currency_digits: u8,
    /// Opening hours. All that match a day add up.
    opening: Vec<OpeningHours>,
    /// Hours that replace `opening` on their days; missing if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    special_days: Vec<OpeningHours>,
    /// Days on which the venue is closed. Spans and recurring days are listed as far as they can be booked.
    closed: Vec<String>,
    /// The openings from yesterday to a week ahead. Missing if the hours are the same in every week.
    #[serde(skip_serializing_if = "Option::is_none")]
    coming_hours: Option<Vec<HoursOfDay>>,
    /// Display name of the network; missing if the venue was last imported before cluster version 7.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "Meridian Museums")]
    network_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    theme: Option<Theme>,
    #[serde(skip_serializing_if = "Option::is_none")]
    links: Option<Links>,
}

/// A venue.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Venue<'a> {
    /// Venue id.
    id: &'a str,
    /// Museum network that the venue belongs to.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "meridian")]
    network: Option<&'a str>,
    /// Name, in the chosen language.
    name: &'a str,
    /// Language of name and description, as a BCP 47 tag; missing if the catalogue does not say.
    #[serde(skip_serializing_if = "Option::is_none")]
    language: Option<&'a str>,
    /// Description, in the chosen language.
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<&'a str>,
    /// All languages of name and description, as BCP 47 tags.
    languages: Vec<&'a str>,
    /// City, in the chosen language.
    city: &'a str,
    /// IANA zone.
    time_zone: &'a str,
    /// ISO 4217 code.
    currency: &'a str,
    /// Number of decimal digits of the currency.
    currency_digits: u8,
    /// Tax rate in hundredths of a percent, rounded. Prices include the tax.
    tax_basis_points: u32,
    /// Largest number of people allowed in the building.
    building_capacity: u32,
    /// Whether the gates scan visitors who leave; missing if the catalogue does not say.
    #[serde(skip_serializing_if = "Option::is_none")]
    exits_scanned: Option<bool>,
    /// Minutes after a sale in which staff may cancel it, even after its slot has begun.
    void_minutes: u32,
    /// Opening hours. All that match a day add up.
    opening: Vec<OpeningHours>,
    /// Hours that replace `opening` on their days; missing if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    special_days: Vec<OpeningHours>,
    /// Days on which the venue is closed. Spans and recurring days are listed as far as they can be booked.
    closed: Vec<String>,
    /// The openings from yesterday to the last day on sale. Missing if the hours are the same in every week.
    #[serde(skip_serializing_if = "Option::is_none")]
    coming_hours: Option<Vec<HoursOfDay>>,
    /// Ids of the products. `GET /v1/venues/{venue}/products` returns their details.
    products: Vec<&'a str>,
    payment: PaymentSetting,
    /// Minutes for which an order holds its places while the buyer pays.
    checkout_minutes: u32,
    /// Display name of the network; missing if the venue was last imported before cluster version 7.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "Meridian Museums")]
    network_name: Option<&'a str>,
    /// Postal address. It may have several lines.
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    theme: Option<Theme>,
    #[serde(skip_serializing_if = "Option::is_none")]
    links: Option<Links>,
    /// Origins of the sites that may embed the shop, as `scheme://host[:port]`. A host may begin with `*.`. Missing if
    /// there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(example = json!(["https://meridian.example"]))]
    embed_origins: Vec<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    seller: Option<Seller<'a>>,
    as_of: AsOf,
}

/// Whether visitors must pay before they get tickets.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum PaymentSetting {
    /// Visitors get tickets only through a paid order.
    Required,
    /// A hold can be confirmed without a payment.
    Optional,
}

/// Search venues.
///
/// The list is sorted by id. With several filters, a venue must match all of them. Texts are compared without regard to
/// case and accents. They are returned in the caller's language if the catalogue has it.
#[utoipa::path(
    get, path = "/v1/venues", tag = "catalogue",
    params(
        ("network" = Option<String>, Query, description = "Only venues of this network"),
        ("q" = Option<String>, Query, description = "Only venues that have all these words in their id, city, name or description, in any language"),
        ("city" = Option<String>, Query, description = "Only venues in this city, in any language"),
        ("open_on" = Option<String>, Query, description = "Only venues that are open on this service day, for example `2027-01-15`"),
        ("price_min" = Option<i64>, Query, description = "Only venues with a product whose `price_from` (see `GET /v1/products`) is at least this, in minor units"),
        ("price_max" = Option<i64>, Query, description = "Only venues with a product whose `price_from` is at most this, in minor units"),
        ("currency" = Option<String>, Query, description = "Only venues that use this currency. Required with a price if the selected venues use several currencies"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 200, description = "Largest number of entries on the page, 1 to 200; default 50"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages, for example `pt-BR, en;q=0.5`"),
    ),
    responses(
        (status = 200, body = VenuePage, headers(
            ("Content-Language" = String, description = "Languages of the texts, separated by commas"),
        )),
        (status = 304, description = "The response has not changed since the one with the entity tag in `If-None-Match`"),
    ),
)]
pub(crate) async fn list(call: Call) -> Result<Response, Problem> {
    let SearchRequest { search, limit, after } = SearchRequest::of(&call).await?;
    let map = call.shard_map()?;
    let mut venues = search.venues(&call)?;
    venues.retain(|venue| after.as_ref().is_none_or(|after| venue.slug > *after));
    let mut localizer = Localizer::of(&call.headers);
    let mut tag = Fingerprint::of("venues");
    let mut data: Vec<VenueEntry> = Vec::new();
    let mut next_cursor = String::new();
    search::visit_catalogues(&call, &venues, |catalogue| {
        if !search.has_venue(catalogue) {
            return ControlFlow::Continue(());
        }
        if data.len() == limit {
            next_cursor = data
                .last()
                .map(|entry| paging::encode_cursor(&entry.id))
                .unwrap_or_default();
            return ControlFlow::Break(());
        }
        let network = map
            .venue(&catalogue.definition.slug)
            .and_then(|venue| venue.network.as_deref());
        tag.text(&catalogue.definition.slug)
            .number(catalogue.revision)
            .text(network.unwrap_or_default());
        let coming = ComingDays::of(&catalogue.definition, call.state.backend.now(), false);
        if let Some(today) = coming.today {
            tag.text(&today.to_string());
        }
        data.push(entry(&catalogue.definition, network, &mut localizer, coming));
        ControlFlow::Continue(())
    })
    .await?;
    tag.text(&next_cursor).number(localizer.chosen());
    let page = VenuePage {
        has_more: !next_cursor.is_empty(),
        next_cursor,
        data,
    };
    let response = json_with_etag(&call, format!("\"{:016x}\"", tag.hash64()), &page);
    Ok(localizer.add_headers(response))
}

/// Get a venue.
///
/// Texts are in the caller's language if the catalogue has it.
#[utoipa::path(
    get, path = "/v1/venues/{venue}", tag = "catalogue",
    params(
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages, for example `pt-BR, en;q=0.5`"),
    ),
    responses(
        (status = 200, body = Venue, headers(
            ("Content-Language" = String, description = "Languages of the texts, separated by commas"),
        )),
        (status = 304, description = "The response has not changed since the one with the entity tag in `If-None-Match`"),
    ),
)]
pub(crate) async fn get(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    call.parameters([])?;
    let catalogue = venue_catalogue(&call, &slug).await?;
    let definition = &catalogue.definition;
    let mut localizer = Localizer::of(&call.headers);
    let texts = localizer.texts(&definition.language, &definition.name, &definition.texts);
    let translated = definition.texts.translations.iter();
    let map = call.shard_map()?;
    let storefront = &definition.storefront;
    let coming = ComingDays::of(definition, call.state.backend.now(), true);
    let venue = Venue {
        id: &definition.slug,
        network: map.venue(&slug).and_then(|venue| venue.network.as_deref()),
        name: texts.name,
        language: texts.language,
        description: texts.description,
        languages: Some(definition.language.as_str())
            .filter(|language| !language.is_empty())
            .into_iter()
            .chain(translated.map(|translation| translation.language.as_str()))
            .collect(),
        city: localizer.city(definition),
        time_zone: &definition.time_zone,
        currency: &definition.currency,
        currency_digits: definition.currency_digits,
        tax_basis_points: tax_rate::rounded(definition.tax_basis_points),
        building_capacity: definition.building_capacity,
        exits_scanned: definition.exits_scanned,
        void_minutes: definition.void_minutes,
        opening: OpeningHours::list(&definition.opening),
        special_days: OpeningHours::list(&definition.special_days),
        closed: coming.closed,
        coming_hours: coming.hours,
        products: definition
            .products
            .iter()
            .map(|product| product.slug.as_str())
            .collect(),
        payment: if definition.checkout.payment_required {
            PaymentSetting::Required
        } else {
            PaymentSetting::Optional
        },
        checkout_minutes: definition.checkout.minutes,
        network_name: storefront.network_name.as_deref(),
        address: storefront.address.as_deref(),
        theme: storefront.theme.as_ref().map(Theme::from),
        links: Links::of(&storefront.links),
        embed_origins: storefront.embed_origins.iter().map(String::as_str).collect(),
        seller: definition.seller.as_ref().map(Seller::from),
        as_of: as_of(&catalogue),
    };
    let today = coming.today.map(|day| format!("-{day}")).unwrap_or_default();
    let tag = match texts.language {
        Some(language) => format!("\"{:016x}-{language}{today}\"", catalogue.revision),
        None => format!("\"{:016x}{today}\"", catalogue.revision),
    };
    let response = json_with_weak_etag(&call, &tag, &venue);
    Ok(localizer.add_headers(response))
}

/// The catalogue of the venue in a path.
pub async fn venue_catalogue(call: &Call, slug: &str) -> Result<Arc<CachedCatalogue>, Problem> {
    let venue = call.venue(slug, "{venue}")?;
    // A venue that was assigned to a shard but not imported yet is unknown, too.
    call.catalogue(&venue)
        .await?
        .ok_or_else(|| unknown_venue(slug, "{venue}"))
}

fn entry(
    definition: &VenueDefinition,
    network: Option<&str>,
    localizer: &mut Localizer,
    coming: ComingDays,
) -> VenueEntry {
    let texts = localizer.texts(&definition.language, &definition.name, &definition.texts);
    VenueEntry {
        id: definition.slug.clone(),
        network: network.map(str::to_owned),
        name: texts.name.to_owned(),
        language: texts.language.map(str::to_owned),
        description: texts.description.map(str::to_owned),
        city: localizer.city(definition).to_owned(),
        time_zone: definition.time_zone.clone(),
        currency: definition.currency.clone(),
        currency_digits: definition.currency_digits,
        opening: OpeningHours::list(&definition.opening),
        special_days: OpeningHours::list(&definition.special_days),
        closed: coming.closed,
        coming_hours: coming.hours,
        network_name: definition.storefront.network_name.clone(),
        theme: definition.storefront.theme.as_ref().map(Theme::from),
        links: Links::of(&definition.storefront.links),
    }
}

pub(crate) fn as_of(catalogue: &CachedCatalogue) -> AsOf {
    AsOf::new(catalogue.shard, catalogue.index, None)
}

/// The legal person that sells.
#[derive(Debug, Serialize, ToSchema)]
pub struct Seller<'a> {
    /// Legal name.
    name: &'a str,
    /// Postal address. It may have several lines.
    address: &'a str,
    /// VAT or tax number.
    tax_id: &'a str,
    /// Entry in a register of companies or charities.
    #[serde(skip_serializing_if = "Option::is_none")]
    register: Option<&'a str>,
    /// Address for questions about invoices.
    #[serde(skip_serializing_if = "Option::is_none")]
    email: Option<&'a str>,
    /// Text at the foot of documents.
    #[serde(skip_serializing_if = "Option::is_none")]
    footer: Option<&'a str>,
    /// Why a tax rate is 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    tax_note: Option<&'a str>,
    /// Whether the law demands a certified till. Rotunda's documents and receipts are then no fiscal invoices.
    certified_till: bool,
}

impl<'a> From<&'a rotunda_booking::catalogue::Seller> for Seller<'a> {
    fn from(seller: &'a rotunda_booking::catalogue::Seller) -> Self {
        Self {
            name: &seller.name,
            address: &seller.address,
            tax_id: &seller.tax_id,
            register: seller.register.as_deref(),
            email: seller.email.as_deref(),
            footer: seller.footer.as_deref(),
            tax_note: seller.tax_note.as_deref(),
            certified_till: seller.certified_till,
        }
    }
}
