//! Products: the full products of one venue, and a searchable list over all venues. Responses are usually at most a
//! second old; see `catalogue_cache`.

mod price_rule;
mod unit;

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use axum::response::Response;
use rotunda_booking::catalogue::{ProductDefinition, VenueDefinition, tax_rate};
use rotunda_booking::time::ServiceDay;
use rotunda_front::call::{Call, PathParams, json_with_etag, json_with_weak_etag};
use rotunda_front::idempotency::Fingerprint;
use rotunda_front::language::Localizer;
use rotunda_front::paging;
use rotunda_front::problem::Problem;
use serde::Serialize;
use utoipa::ToSchema;

use self::price_rule::PriceRule;
use self::unit::Unit;
use super::hours::{OpeningHours, StartTimes};
use super::rules::{ProductDoor, ProductFee, ProductQuestion, ReleaseBatch};
use super::search::{self, SearchRequest, price_from};
use super::terms::TermsView;
use super::venues::{as_of, venue_catalogue};
use crate::views::{AsOf, Money};

/// One page of products.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ProductPage {
    /// The products on this page.
    data: Vec<ProductEntry>,
    /// Cursor of the next page, for the parameter `cursor`; empty on the last page.
    next_cursor: String,
    /// Whether there are more pages.
    has_more: bool,
}

/// A product in a list. `GET /v1/venues/{venue}/products` returns all its details.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ProductEntry {
    /// Venue id.
    #[schema(example = "lisbon-tides")]
    venue: String,
    /// Product id.
    #[schema(example = "general")]
    id: String,
    /// Name, in the chosen language.
    name: String,
    /// Language of name and description, as a BCP 47 tag; missing if the catalogue does not say.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "pt")]
    language: Option<String>,
    /// Description, in the chosen language.
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<String>,
    /// Name of the venue, in the chosen language.
    venue_name: String,
    /// City of the venue, in the language of `venue_name`.
    city: String,
    /// `timed`, `guided`, `group` or `day`.
    kind: &'static str,
    /// Lowest price for a visitor who comes alone and has no membership or other claim, before price rules.
    price_from: Money<'static>,
    /// Whether the product has price rules, so that a slot may cost more or less. Missing if it has none.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    price_varies: bool,
    /// When the sale starts; missing if it has no start date.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    on_sale: Option<String>,
    /// Last service day for which slots are planned.
    #[serde(skip_serializing_if = "Option::is_none")]
    planned_through: Option<String>,
}

/// The products of a venue.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Products<'a> {
    /// Venue id.
    venue: &'a str,
    /// The products, in the order of the catalogue.
    products: Vec<Product<'a>>,
    as_of: AsOf,
}

/// A product.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Product<'a> {
    /// Product id.
    id: &'a str,
    /// Name, in the chosen language.
    name: &'a str,
    /// Language of name and description, as a BCP 47 tag; missing if the catalogue does not say.
    #[serde(skip_serializing_if = "Option::is_none")]
    language: Option<&'a str>,
    /// Description, in the chosen language.
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<&'a str>,
    /// `timed`, `guided`, `group` or `day`.
    kind: &'static str,
    /// Minutes from the start of one slot to the next; missing for day passes.
    #[serde(skip_serializing_if = "Option::is_none")]
    slot_minutes: Option<u32>,
    /// Minutes that a visit takes; missing for day passes.
    #[serde(skip_serializing_if = "Option::is_none")]
    visit_minutes: Option<u32>,
    /// Places per slot; for day passes, per day.
    capacity: u32,
    /// When the sale starts; missing if it has no start date.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    on_sale: Option<String>,
    /// Number of service days that can be booked ahead, today included.
    book_ahead_days: u32,
    /// Duration of a hold in minutes.
    hold_minutes: u32,
    /// Minimum number of units in one booking.
    min_units_per_booking: u32,
    /// Maximum number of units in one booking.
    max_units_per_booking: u32,
    /// Last service day for which slots are planned.
    #[serde(skip_serializing_if = "Option::is_none")]
    planned_through: Option<String>,
    /// The ticket types.
    units: Vec<Unit<'a>>,
    /// Tax included in the prices, in hundredths of a percent, rounded; missing if the venue's rate applies.
    #[serde(skip_serializing_if = "Option::is_none")]
    tax_basis_points: Option<u32>,
    /// Rules that change the units' prices; missing if there are none. All that match a slot add up. Availability has
    /// the resulting prices.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    price_rules: Vec<PriceRule<'a>>,
    /// The only days on which the product takes place, in the notation of the catalogue file; missing for all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(example = json!(["2027-02-10..2027-06-20"]))]
    dates: Vec<String>,
    /// The product's own hours; missing if it has the venue's.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    opening: Vec<OpeningHours>,
    /// The product's only start times; missing if its slots follow opening hours.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    starts: Vec<StartTimes>,
    /// Gates admit visitors this many minutes after the end of their slot; missing if they do not.
    #[serde(skip_serializing_if = "Option::is_none")]
    late_entry_minutes: Option<u32>,
    /// Gates and all sales close this many minutes before the start of a slot.
    #[serde(skip_serializing_if = "Option::is_none")]
    entry_closes_minutes_before: Option<u32>,
    /// Whether a booking has its slot to itself.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    private: bool,
    /// Days on which the product does not take place, in the notation of the catalogue file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    closed: Vec<String>,
    /// Visitors book at least this many hours before the slot.
    #[serde(skip_serializing_if = "Option::is_none")]
    min_notice_hours: Option<u32>,
    /// When a day's places go on sale for visitors; missing if `book_ahead_days` decides.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    release: Vec<ReleaseBatch>,
    /// The only channels that sell it; missing for all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    channels: Vec<&'static str>,
    /// Places of each slot that only one channel sells, by channel.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    keep: BTreeMap<&'static str, u32>,
    /// Booking fees.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    fees: Vec<ProductFee<'a>>,
    /// The terms of cancelling; missing if it is free until the slot begins.
    #[serde(skip_serializing_if = "Option::is_none")]
    refund: Option<TermsView>,
    /// The terms of changing the visit; missing if it is free until the slot begins.
    #[serde(skip_serializing_if = "Option::is_none")]
    change: Option<TermsView>,
    /// Whose names are needed: `buyer` or `each`.
    #[serde(skip_serializing_if = "Option::is_none")]
    names: Option<&'static str>,
    /// Questions for the buyer.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    questions: Vec<ProductQuestion<'a>>,
    /// The doors at each of which a ticket admits once.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    doors: Vec<ProductDoor<'a>>,
}

/// Search the products of all venues.
///
/// The list is sorted by venue and product id. With several filters, a product must match all of them. Texts are
/// compared without regard to case and accents. They are returned in the caller's language if the catalogue has it.
#[utoipa::path(
    get, path = "/v1/products", tag = "catalogue",
    params(
        ("network" = Option<String>, Query, description = "Only products of this network"),
        ("q" = Option<String>, Query, description = "Only products that have all these words in their id, name or description, or in the name of the venue, in any language"),
        ("city" = Option<String>, Query, description = "Only products in this city, in any language"),
        ("open_on" = Option<String>, Query, description = "Only products that are sold for this service day, for example `2027-01-15`: their slots are planned, and their sale begins before the day is over"),
        ("price_min" = Option<i64>, Query, description = "Only products with at least this `price_from`, in minor units"),
        ("price_max" = Option<i64>, Query, description = "Only products with at most this `price_from`, in minor units"),
        ("currency" = Option<String>, Query, description = "Only products sold in this currency. Required with a price if the selected venues use several currencies"),
        ("limit" = Option<u32>, Query, minimum = 1, maximum = 200, description = "Largest number of entries on the page, 1 to 200; default 50"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages, for example `pt-BR, en;q=0.5`"),
    ),
    responses(
        (status = 200, body = ProductPage, headers(
            ("Content-Language" = String, description = "Languages of the texts, separated by commas"),
        )),
        (status = 304, description = "The response has not changed since the one with the entity tag in `If-None-Match`"),
    ),
)]
pub(crate) async fn list(call: Call) -> Result<Response, Problem> {
    let SearchRequest { search, limit, after } = SearchRequest::of(&call).await?;
    // The cursor has the form `venue/product`. Ids contain no slash.
    let (after_venue, after_product) = after
        .as_deref()
        .map_or(("", ""), |after| after.split_once('/').unwrap_or((after, "")));
    let mut venues = search.venues(&call)?;
    venues.retain(|venue| venue.slug.as_str() >= after_venue);
    let mut localizer = Localizer::of(&call.headers);
    let mut tag = Fingerprint::of("all products");
    let mut data: Vec<ProductEntry> = Vec::new();
    let mut next_cursor = String::new();
    search::visit_catalogues(&call, &venues, |catalogue| {
        let venue = &catalogue.definition;
        let mut positions = search.products(catalogue);
        positions.sort_by_key(|&position| venue.products[position].slug.as_str());
        for position in positions {
            let product = &venue.products[position];
            if venue.slug == after_venue && product.slug.as_str() <= after_product {
                continue;
            }
            if data.len() == limit {
                let last = data.last();
                next_cursor = last
                    .map(|entry| paging::encode_cursor(&format!("{}/{}", entry.venue, entry.id)))
                    .unwrap_or_default();
                return ControlFlow::Break(());
            }
            let planned = catalogue.planned_through.get(position).copied().flatten();
            tag.text(&venue.slug).text(&product.slug).number(catalogue.revision);
            tag.number(day_number(planned));
            data.push(ProductEntry::new(venue, product, planned, &mut localizer));
        }
        ControlFlow::Continue(())
    })
    .await?;
    tag.text(&next_cursor).number(localizer.chosen());
    let page = ProductPage {
        has_more: !next_cursor.is_empty(),
        next_cursor,
        data,
    };
    let response = json_with_etag(&call, format!("\"{:016x}\"", tag.hash64()), &page);
    Ok(localizer.add_headers(response))
}

/// List the products of a venue, with units and prices.
///
/// Texts are in the caller's language if the catalogue has it.
#[utoipa::path(
    get, path = "/v1/venues/{venue}/products", tag = "catalogue",
    params(
        ("Accept-Language" = Option<String>, Header, description = "Preferred languages, for example `pt-BR, en;q=0.5`"),
    ),
    responses(
        (status = 200, body = Products, headers(
            ("Content-Language" = String, description = "Languages of the texts, separated by commas"),
        )),
        (status = 304, description = "The response has not changed since the one with the entity tag in `If-None-Match`"),
    ),
)]
pub(crate) async fn list_of_venue(call: Call, PathParams(slug): PathParams<String>) -> Result<Response, Problem> {
    call.parameters([])?;
    let catalogue = venue_catalogue(&call, &slug).await?;
    let definition = &catalogue.definition;
    let planned = catalogue.planned_through.iter().copied().chain(std::iter::repeat(None));
    let products = definition.products.iter().zip(planned);
    let mut localizer = Localizer::of(&call.headers);
    let body = Products {
        venue: &definition.slug,
        products: products
            .map(|(product, planned)| Product::new(definition, product, planned, &mut localizer))
            .collect(),
        as_of: as_of(&catalogue),
    };
    let tag = products_tag(catalogue.revision, &catalogue.planned_through, localizer.chosen());
    let response = json_with_weak_etag(&call, &tag, &body);
    Ok(localizer.add_headers(response))
}

/// An entity tag that covers everything in the response except `as_of`. The last planned day of a product is included,
/// because it can change while the revision of the catalogue stays the same.
fn products_tag(revision: u64, planned: &[Option<ServiceDay>], chosen: u64) -> String {
    let mut tag = Fingerprint::of("products");
    tag.number(revision).number(chosen);
    for day in planned {
        tag.number(day_number(*day));
    }
    format!("\"{:016x}\"", tag.hash64())
}

/// A number that differs for every day and for `None`.
fn day_number(day: Option<ServiceDay>) -> u64 {
    day.map_or(0, |day| 1 << 32 | u64::from(day.0 as u32))
}

impl ProductEntry {
    fn new(
        venue: &VenueDefinition,
        product: &ProductDefinition,
        planned: Option<ServiceDay>,
        localizer: &mut Localizer,
    ) -> Self {
        let texts = localizer.texts(&venue.language, &product.name, &product.texts);
        Self {
            venue: venue.slug.clone(),
            id: product.slug.clone(),
            name: texts.name.to_owned(),
            language: texts.language.map(str::to_owned),
            description: texts.description.map(str::to_owned),
            venue_name: localizer.name(&venue.language, &venue.name, &venue.texts).to_owned(),
            city: localizer.city(venue).to_owned(),
            kind: product.kind.as_str(),
            price_from: Money::owned(price_from(product), &venue.currency),
            price_varies: !product.pricing.rules.is_empty(),
            on_sale: product.on_sale.map(|at| at.to_rfc3339(0)),
            planned_through: planned.map(|day| day.to_string()),
        }
    }
}

impl<'a> Product<'a> {
    fn new(
        venue: &'a VenueDefinition,
        product: &'a ProductDefinition,
        planned: Option<ServiceDay>,
        localizer: &mut Localizer,
    ) -> Self {
        let texts = localizer.texts(&venue.language, &product.name, &product.texts);
        let (offer, terms) = (&product.offer, product.terms_at(venue));
        let (fees, questions, doors) = (product.fees.iter(), product.form.questions.iter(), product.doors.iter());
        Self {
            id: &product.slug,
            name: texts.name,
            language: texts.language,
            description: texts.description,
            kind: product.kind.as_str(),
            slot_minutes: Some(product.slot_minutes).filter(|&minutes| minutes > 0),
            visit_minutes: Some(product.visit_minutes).filter(|&minutes| minutes > 0),
            capacity: product.capacity,
            on_sale: product.on_sale.map(|at| at.to_rfc3339(0)),
            book_ahead_days: product.book_ahead_days,
            hold_minutes: product.hold_minutes,
            min_units_per_booking: product.min_units_per_booking,
            max_units_per_booking: product.max_units_per_booking,
            planned_through: planned.map(|day| day.to_string()),
            units: product
                .units
                .iter()
                .map(|unit| Unit::new(venue, product, unit, localizer))
                .collect(),
            tax_basis_points: product.pricing.tax_basis_points.map(tax_rate::rounded),
            price_rules: product
                .pricing
                .rules
                .iter()
                .map(|rule| PriceRule::new(venue, rule, localizer))
                .collect(),
            dates: product.schedule.dates.texts(),
            opening: OpeningHours::list(&product.schedule.opening),
            starts: product.schedule.starts.iter().map(StartTimes::from).collect(),
            late_entry_minutes: Some(product.schedule.late_entry_minutes).filter(|&minutes| minutes > 0),
            entry_closes_minutes_before: product.schedule.entry_closes_minutes_before,
            private: offer.is_private,
            closed: product.schedule.closed.texts(),
            min_notice_hours: Some(offer.min_notice_hours).filter(|&hours| hours > 0),
            release: offer.release.iter().map(ReleaseBatch::from).collect(),
            channels: offer.channels.names(),
            keep: offer.keep.iter().map(|kept| (kept.0.as_str(), kept.1)).collect(),
            fees: fees.map(|fee| ProductFee::new(venue, fee, localizer)).collect(),
            refund: terms.refund.map(|steps| TermsView::new(&steps, &venue.currency)),
            change: terms.change.map(|steps| TermsView::new(&steps, &venue.currency)),
            names: product.form.names.map(|names| names.as_str()),
            questions: questions
                .map(|one| ProductQuestion::new(venue, one, localizer))
                .collect(),
            doors: doors.map(|door| ProductDoor::new(venue, door, localizer)).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn products_etag_changes_with_planned_days_revision_and_language() {
        let (monday, tuesday) = (Some(ServiceDay(20_000)), Some(ServiceDay(20_001)));
        let tags = [
            products_tag(1, &[tuesday, None], 1),
            products_tag(1, &[tuesday, monday], 1),
            products_tag(1, &[tuesday, tuesday], 1),
            products_tag(1, &[tuesday, tuesday], 2),
            products_tag(2, &[tuesday, tuesday], 1),
        ];
        let different: std::collections::BTreeSet<&String> = tags.iter().collect();
        assert_eq!(different.len(), tags.len(), "{tags:?}");
    }
}
