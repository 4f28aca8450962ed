//! The format of a catalogue file. The fields are those of `NetworkDescription` in the booking rules, with serde
//! attributes. Values that are well-formed but wrong, such as an unknown time zone or a negative price, are found by
//! the booking rules, which report all of them together.
//!
//! The format is defined only here. The booking rules know no file format, but their tests use real catalogues. So
//! those tests compile this same file (`node/booking/tests/support/meridian.rs`), and it must not refer to other items
//! of this crate.

// The path is spelled out so that it also holds where this file is included by its own path.
#[path = "file/sales.rs"]
mod sales;

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{
    BundleDescription, BundleUnitDescription, LegDescription, LinksDescription, NetworkDescription, NetworkHeader,
    OpeningDescription, ProductDescription, ThemeDescription, TranslationDescription, UnitDescription,
    VenueDescription,
};
use serde::{Deserialize, Deserializer};
use utoipa::ToSchema;

use self::sales::{PriceRule, Seller};

pub(crate) use self::sales::Good;

/// A network's catalogue.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NetworkFile {
    /// Settings for all venues.
    network: Header,
    /// The venues, at most 1,000.
    venues: Vec<Venue>,
    /// Offers that cover several venues.
    #[serde(default)]
    bundles: Vec<Bundle>,
}

impl NetworkFile {
    /// The regions of the network and of each venue, as they are written. The booking rules do not know regions.
    pub(crate) fn regions(&self) -> (Option<&str>, impl Iterator<Item = Option<&str>>) {
        let venues = self.venues.iter().map(|venue| venue.region.as_deref());
        (self.network.region.as_deref(), venues)
    }
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileHeader)]
struct Header {
    /// Network id.
    id: String,
    /// Display name.
    name: String,
    /// Language of all texts except translations, as a BCP 47 tag. A venue can have another one.
    #[schema(example = "en")]
    language: Option<String>,
    /// Duration of a hold in minutes, unless a product has its own. Default: 10.
    hold_minutes: Option<i64>,
    /// Maximum number of units in one booking, unless a product has its own. Default: 20.
    max_units_per_booking: Option<i64>,
    /// Links to legal texts, unless a venue has its own.
    links: Option<Links>,
    /// Origins of the sites that may embed the shop, unless a venue has its own; at most 20. For example
    /// `https://museum.example` or `https://*.museum.example`.
    embed_origins: Option<Vec<String>>,
    /// The seller that invoices name, unless a venue has its own.
    seller: Option<Seller>,
    /// Home region, unless a venue has its own.
    #[schema(example = "eu-west-1")]
    region: Option<String>,
}

/// Links to legal texts, as `http` or `https` URLs.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileLinks)]
struct Links {
    /// Terms of sale.
    terms: Option<String>,
    /// Privacy notice.
    privacy: Option<String>,
    /// Imprint (legal notice).
    imprint: Option<String>,
}

/// A venue's colours, and either `pattern` or `picture`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileTheme)]
struct Theme {
    /// The main colour, as six or three hexadecimal digits. Its contrast to white must be at least 4.5. In YAML it
    /// needs quotes.
    #[serde(deserialize_with = "null_as_empty")]
    #[schema(value_type = String, example = "#0f5a78")]
    colour: Option<String>,
    /// The light accent of dark mode. Its contrast to the shop's dark backgrounds must be at least 4.5. Default:
    /// derived from `colour`.
    #[serde(default, deserialize_with = "null_as_empty")]
    #[schema(nullable = false, example = "#7cc7ea")]
    dark_colour: Option<String>,
    /// `looms`, `concreto`, `tides`, `azulejo`, `rift`, `dhow`, `stupa`, `paper`, `reef` or `albatross`.
    pattern: Option<String>,
    /// The `https` URL of an image.
    picture: Option<String>,
}

/// In YAML, `colour: #0f5a78` is a null and a comment. As an empty text it reaches validation, which explains that.
fn null_as_empty<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    Ok(Some(Option::deserialize(deserializer)?.unwrap_or_default()))
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileVenue)]
pub(crate) struct Venue {
    /// Venue id.
    id: String,
    /// Display name.
    name: String,
    /// Language of the texts of the venue and its products. Default: the network's.
    language: Option<String>,
    /// Description for visitors.
    description: Option<String>,
    /// Translations, by BCP 47 language tag.
    #[serde(default)]
    translations: BTreeMap<String, VenueTranslation>,
    /// City.
    city: String,
    /// Home region, as nodes have it in `--region`; case does not matter. A new venue gets a shard that runs there, and
    /// stays in that shard. Only an import changes the region. Default: the network's; empty for none.
    #[schema(example = "eu-west-1")]
    region: Option<String>,
    /// IANA time zone, for example `Europe/Lisbon`.
    time_zone: String,
    /// ISO 4217 code, for example `EUR`.
    currency: String,
    /// Tax rate in hundredths of a percent. Prices include the tax.
    tax_basis_points: i64,
    /// Maximum number of people in the building at once, over all products.
    building_capacity: i64,
    /// Whether the gates scan visitors who leave. If `false`, visitors with a ticket for re-entry may come back without
    /// a scanned exit, and the number of people inside is estimated: a visit counts for one or two hours. If missing,
    /// the number is estimated in the same way, but nobody is admitted twice without a scanned exit.
    exits_scanned: Option<bool>,
    /// Minutes after a sale in which staff may cancel it, even after its slot has begun. Default: 15.
    void_minutes: Option<i64>,
    /// `required`: visitors must pay before they get tickets. `optional`: whoever holds places may confirm them.
    /// Default: `optional`.
    payment: Option<String>,
    /// Minutes for which an order holds its places while the buyer pays. Default: 30.
    checkout_minutes: Option<i64>,
    /// Postal address, at most 300 characters. It may have several lines.
    address: Option<String>,
    /// Colours and artwork in the shop.
    theme: Option<Theme>,
    /// Links to legal texts. Default for each one: the network's.
    links: Option<Links>,
    /// Origins of the sites that may embed the shop; at most 20, and empty for none. Default: the network's.
    embed_origins: Option<Vec<String>>,
    /// Weekly opening hours. Empty for a closed venue.
    opening: Vec<Opening>,
    /// Days on which the venue is closed, for example `2026-12-25`.
    #[serde(default)]
    closed: Vec<String>,
    /// The products.
    products: Vec<Product>,
    /// Items, donations and gift cards, at most 200.
    #[serde(default)]
    goods: Vec<Good>,
    /// The seller that invoices name. Default: the network's.
    seller: Option<Seller>,
}

/// A venue's texts in another language. A missing text is shown in the venue's language.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileVenueTranslation)]
struct VenueTranslation {
    /// Translated name.
    name: Option<String>,
    /// Translated description.
    description: Option<String>,
    /// Translated city. Stored from cluster version 7 on.
    city: Option<String>,
}

/// Texts in another language. A missing text is shown in the venue's language.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileTranslation)]
struct Translation {
    /// Translated name.
    name: Option<String>,
    /// Translated description.
    description: Option<String>,
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileOpening)]
struct Opening {
    /// Weekdays: `mon`, `tue`, `wed`, `thu`, `fri`, `sat`, `sun`.
    days: Vec<String>,
    /// Opening time, for example `10:00`.
    from: String,
    /// Closing time, up to `24:00`. If it is not later than `from`, it is on the next day.
    to: String,
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileProduct)]
pub(crate) struct Product {
    /// Product id.
    id: String,
    /// Display name.
    name: String,
    /// Description for visitors.
    description: Option<String>,
    /// Translations, by BCP 47 language tag.
    #[serde(default)]
    translations: BTreeMap<String, Translation>,
    /// `timed` (time slots), `guided` (tours with a guide), `group` (groups such as schools) or `day` (day passes).
    kind: String,
    /// Minutes from the start of one slot to the next; not for `day`.
    slot_minutes: Option<i64>,
    /// Minutes that a visitor stays in the building; not for `day`.
    visit_minutes: Option<i64>,
    /// Places per slot; not for `day`.
    capacity_per_slot: Option<i64>,
    /// Places per day; only for `day`.
    capacity_per_day: Option<i64>,
    /// The last slot starts at least this many minutes before closing.
    last_entry_before_close_minutes: Option<i64>,
    /// Start of sales in the venue's local time, for example `2027-01-15T10:00`.
    on_sale: Option<String>,
    /// Number of days that can be booked ahead, today included; at most 366. Default: 90.
    book_ahead_days: Option<i64>,
    /// Duration of a hold in minutes. Default: the network's.
    hold_minutes: Option<i64>,
    /// Minimum number of units in one booking. Default: 1.
    min_units_per_booking: Option<i64>,
    /// Maximum number of units in one booking. Default: the network's.
    max_units_per_booking: Option<i64>,
    /// Minimum number of visitors of a tour. A tour with fewer is cancelled at its cutoff. Only for `guided`.
    min_to_run: Option<i64>,
    /// Minutes from the cutoff to the start of a tour; only with `min_to_run`. Default: 60.
    cutoff_minutes: Option<i64>,
    /// Maximum number of simultaneous tours; only for `guided`.
    guides: Option<i64>,
    /// Whether visitors may leave and come back with the same ticket. Default: `false`.
    re_entry: Option<bool>,
    /// Gates admit visitors this many minutes before the start of their slot. Default: 15.
    early_entry_minutes: Option<i64>,
    /// The ticket types.
    units: Vec<Unit>,
    /// Tax rate in hundredths of a percent. Default: the venue's.
    tax_basis_points: Option<i64>,
    /// Price rules, at most 50. All that match a slot add up.
    #[serde(default)]
    price_rules: Vec<PriceRule>,
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileUnit)]
pub(crate) struct Unit {
    /// Unit id.
    id: String,
    /// Display name. Without one, shops show their own name for the type.
    name: Option<String>,
    /// Description for visitors.
    description: Option<String>,
    /// Translations, by BCP 47 language tag.
    #[serde(default)]
    translations: BTreeMap<String, Translation>,
    /// Type in the resellers' standard (OCTO), for example `ADULT`.
    #[serde(rename = "type")]
    kind: String,
    /// Price in minor units of the currency, tax included, before price rules.
    price: i64,
    /// Price rules do not lower the price below this.
    min_price: Option<i64>,
    /// Price rules do not raise the price above this.
    max_price: Option<i64>,
    /// Number of people that one unit admits. Default: 1.
    pax: Option<i64>,
    /// Minimum age in years. Shown to visitors and checked by staff.
    min_age: Option<i64>,
    /// Maximum age in years. Shown to visitors and checked by staff.
    max_age: Option<i64>,
    /// Ids of units of this product, of which at least one must be booked for the same slot.
    #[serde(default)]
    accompanied_by: Vec<String>,
    /// Maximum quantity in one booking.
    max_quantity: Option<i64>,
    /// Kind of claim that the visitor must prove, for example `membership`.
    requires: Option<String>,
    /// Whether staff check an identity card. Default: `false`.
    id_required: Option<bool>,
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileBundle)]
struct Bundle {
    /// Bundle id.
    id: String,
    /// Display name.
    name: String,
    /// Translations of the name, by BCP 47 language tag. The name itself is in the network's language.
    #[serde(default)]
    translations: BTreeMap<String, BundleTranslation>,
    /// The products in the bundle.
    legs: Vec<Leg>,
    /// Ticket types of the bundle.
    units: Vec<BundleUnit>,
    /// ISO 4217 code.
    currency: String,
}

/// A bundle's name in another language.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileBundleTranslation)]
struct BundleTranslation {
    /// Translated name.
    name: String,
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileLeg)]
struct Leg {
    /// Venue id.
    venue: String,
    /// Product id.
    product: String,
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileBundleUnit)]
struct BundleUnit {
    /// Unit id within the bundle.
    id: String,
    /// Unit id for each venue id.
    legs: BTreeMap<String, String>,
    /// Price of all products together, in minor units of the bundle's currency, tax included.
    price: i64,
}

impl From<NetworkFile> for NetworkDescription {
    fn from(file: NetworkFile) -> Self {
        Self {
            network: NetworkHeader {
                id: file.network.id,
                name: file.network.name,
                language: file.network.language,
                hold_minutes: file.network.hold_minutes,
                max_units_per_booking: file.network.max_units_per_booking,
                links: file.network.links.map(Into::into).unwrap_or_default(),
                embed_origins: file.network.embed_origins,
                seller: file.network.seller.map(Into::into),
            },
            venues: file.venues.into_iter().map(Into::into).collect(),
            bundles: file.bundles.into_iter().map(Into::into).collect(),
        }
    }
}

fn translations(of: BTreeMap<String, Translation>) -> Vec<TranslationDescription> {
    of.into_iter()
        .map(|(language, texts)| TranslationDescription {
            language,
            name: texts.name,
            description: texts.description,
            city: None,
        })
        .collect()
}

impl From<Venue> for VenueDescription {
    fn from(venue: Venue) -> Self {
        let opening = |opening: Opening| OpeningDescription {
            days: opening.days,
            from: opening.from,
            to: opening.to,
        };
        let translation = |(language, texts): (String, VenueTranslation)| TranslationDescription {
            language,
            name: texts.name,
            description: texts.description,
            city: texts.city,
        };
        Self {
            id: venue.id,
            name: venue.name,
            language: venue.language,
            description: venue.description,
            translations: venue.translations.into_iter().map(translation).collect(),
            city: venue.city,
            time_zone: venue.time_zone,
            currency: venue.currency,
            tax_basis_points: venue.tax_basis_points,
            building_capacity: venue.building_capacity,
            exits_scanned: venue.exits_scanned,
            void_minutes: venue.void_minutes,
            payment: venue.payment,
            checkout_minutes: venue.checkout_minutes,
            goods: venue.goods.into_iter().map(Into::into).collect(),
            seller: venue.seller.map(Into::into),
            address: venue.address,
            theme: venue.theme.map(Into::into),
            links: venue.links.map(Into::into).unwrap_or_default(),
            embed_origins: venue.embed_origins,
            opening: venue.opening.into_iter().map(opening).collect(),
            closed: venue.closed,
            products: venue.products.into_iter().map(Into::into).collect(),
        }
    }
}

impl From<Links> for LinksDescription {
    fn from(links: Links) -> Self {
        Self {
            terms: links.terms,
            privacy: links.privacy,
            imprint: links.imprint,
        }
    }
}

impl From<Theme> for ThemeDescription {
    fn from(theme: Theme) -> Self {
        Self {
            colour: theme.colour.unwrap_or_default(),
            dark_colour: theme.dark_colour,
            pattern: theme.pattern,
            picture: theme.picture,
        }
    }
}

impl From<Product> for ProductDescription {
    fn from(product: Product) -> Self {
        Self {
            id: product.id,
            name: product.name,
            description: product.description,
            translations: translations(product.translations),
            kind: product.kind,
            slot_minutes: product.slot_minutes,
            visit_minutes: product.visit_minutes,
            capacity_per_slot: product.capacity_per_slot,
            capacity_per_day: product.capacity_per_day,
            last_entry_before_close_minutes: product.last_entry_before_close_minutes,
            on_sale: product.on_sale,
            book_ahead_days: product.book_ahead_days,
            hold_minutes: product.hold_minutes,
            min_units_per_booking: product.min_units_per_booking,
            max_units_per_booking: product.max_units_per_booking,
            min_to_run: product.min_to_run,
            cutoff_minutes: product.cutoff_minutes,
            guides: product.guides,
            re_entry: product.re_entry,
            early_entry_minutes: product.early_entry_minutes,
            tax_basis_points: product.tax_basis_points,
            price_rules: product.price_rules.into_iter().map(Into::into).collect(),
            units: product.units.into_iter().map(Into::into).collect(),
        }
    }
}

impl From<Unit> for UnitDescription {
    fn from(unit: Unit) -> Self {
        Self {
            id: unit.id,
            name: unit.name,
            description: unit.description,
            translations: translations(unit.translations),
            kind: unit.kind,
            price: unit.price,
            min_price: unit.min_price,
            max_price: unit.max_price,
            pax: unit.pax,
            min_age: unit.min_age,
            max_age: unit.max_age,
            accompanied_by: unit.accompanied_by,
            max_quantity: unit.max_quantity,
            requires: unit.requires,
            id_required: unit.id_required,
        }
    }
}

impl From<Bundle> for BundleDescription {
    fn from(bundle: Bundle) -> Self {
        let leg = |leg: Leg| LegDescription {
            venue: leg.venue,
            product: leg.product,
        };
        let unit = |unit: BundleUnit| BundleUnitDescription {
            id: unit.id,
            legs: unit.legs.into_iter().collect(),
            price: unit.price,
        };
        let translation = |(language, texts): (String, BundleTranslation)| TranslationDescription {
            language,
            name: Some(texts.name),
            ..TranslationDescription::default()
        };
        Self {
            id: bundle.id,
            name: bundle.name,
            translations: bundle.translations.into_iter().map(translation).collect(),
            legs: bundle.legs.into_iter().map(leg).collect(),
            units: bundle.units.into_iter().map(unit).collect(),
            currency: bundle.currency,
        }
    }
}
