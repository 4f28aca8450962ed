//! The catalogue as people write it: the format of a catalogue file, without checks or defaults. The router and tests
//! deserialize these types from YAML or JSON; this crate has no parser.
//!
//! Dates and times are texts, and numbers are wide and signed, so that invalid ones reach [`super::validate()`] and are
//! reported together with all other problems. Regions are not validated here: the router passes them to the meta group.
//! A *unit* is one item of a ticket type, and may admit several persons.
//!
//! The doc comments are the descriptions in the router's OpenAPI document. `expecting` names a type in the errors that
//! the API returns, and the order of the fields is the order in which those errors list them.

#![allow(missing_docs, reason = "some types have no description in the OpenAPI document")]

mod fractions;
mod products;
mod rules;
mod translations;

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer};
use utoipa::ToSchema;

pub use self::fractions::{BasisPoints, RatioDescription};
pub use self::products::{PriceRuleDescription, ProductDescription, StartsDescription, UnitDescription};
pub use self::rules::{
    DoorDescription, FeeDescription, QuestionDescription, QuestionTranslation, ReleaseDescription, TermStepDescription,
    TermsDescription,
};
pub use self::translations::TranslationDescription;
use self::translations::{BundleTranslation, Translation, VenueTranslation, by_language};

/// A network's catalogue.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct NetworkFile")]
#[schema(as = NetworkFile)]
pub struct NetworkDescription {
    /// Settings for all venues.
    pub network: NetworkHeader,
    /// The venues, at most 1,000.
    pub venues: Vec<VenueDescription>,
    /// Offers that cover several venues.
    #[serde(default)]
    pub bundles: Vec<BundleDescription>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Header")]
#[schema(as = NetworkFileHeader)]
pub struct NetworkHeader {
    /// Network id.
    pub id: String,
    /// Display name.
    pub name: String,
    /// Language of all texts except translations, as a BCP 47 tag. A venue can have another one.
    #[schema(example = "en")]
    pub language: Option<String>,
    /// Duration of a hold in minutes, unless a product has its own. Default: 10.
    pub hold_minutes: Option<i64>,
    /// Maximum number of units in one booking, unless a product has its own. Default: 20.
    pub max_units_per_booking: Option<i64>,
    /// Links to legal texts, unless a venue has its own.
    #[serde(default, deserialize_with = "null_as_default")]
    #[schema(value_type = Option<LinksDescription>)]
    pub links: LinksDescription,
    /// Origins of the sites that may embed the shop, unless a venue has its own; at most 20. For example
    /// `https://museum.example` or `https://*.museum.example`.
    pub embed_origins: Option<Vec<String>>,
    /// The seller that invoices name, unless a venue has its own.
    pub seller: Option<SellerDescription>,
    /// Home region, unless a venue has its own.
    #[schema(example = "eu-west-1")]
    pub region: Option<String>,
}

/// The seller that invoices name. A venue that has one issues invoices and credit notes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Seller")]
#[schema(as = NetworkFileSeller)]
pub struct SellerDescription {
    /// Legal name.
    pub name: String,
    /// Postal address, at most 300 characters. It may have several lines.
    pub address: String,
    /// VAT or tax number.
    pub tax_id: String,
    /// Entry in a register of companies or charities.
    pub register: Option<String>,
    /// Mail address for questions about invoices.
    pub email: Option<String>,
    /// Text at the foot of every document, at most 500 characters.
    pub footer: Option<String>,
    /// Prefix of the documents' numbers: letters, digits and hyphens. Venues with the same `tax_id` need different
    /// ones. Default: the venue's id in capitals.
    #[schema(example = "TIDES")]
    pub series: Option<String>,
    /// Why no tax is charged, for documents with a rate of 0.
    pub tax_note: Option<String>,
    /// Whether the law demands a certified till. The documents then say that they are no fiscal invoices. Default:
    /// `true` in the time zones of some countries with such a law, among them Portugal.
    pub certified_till: Option<bool>,
    /// Account numbers for the journal, by purpose, for example `sales: "4400"`.
    #[serde(default, deserialize_with = "pairs")]
    #[schema(value_type = BTreeMap<String, String>)]
    pub accounts: Vec<(String, String)>,
    /// The postcode that `address` contains. For XRechnung.
    pub postcode: Option<String>,
    /// The city that `address` contains. For XRechnung.
    pub city: Option<String>,
    /// The country, as a code of ISO 3166-1. For XRechnung.
    #[schema(example = "DE")]
    pub country: Option<String>,
    /// Telephone number for questions about invoices. For XRechnung.
    pub phone: Option<String>,
    /// The bank account to which open amounts are transferred.
    pub iban: Option<String>,
    /// Days from an invoice until its open amount is due, 0 to 366. Default: invoices have no due date.
    pub payment_days: Option<i64>,
    /// `line`: the tax of each line is rounded. `rate`: the tax of a document is rounded once for each rate. Default:
    /// `rate` for prices in JPY, otherwise `line`.
    pub tax_rounding: Option<String>,
}

/// Links to legal texts, as `http` or `https` URLs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Links")]
#[schema(as = NetworkFileLinks)]
pub struct LinksDescription {
    /// Terms of sale.
    pub terms: Option<String>,
    /// Privacy notice.
    pub privacy: Option<String>,
    /// Imprint (legal notice).
    pub imprint: Option<String>,
}

/// A venue's colours, and either `pattern` or `picture`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Theme")]
#[schema(as = NetworkFileTheme)]
pub struct ThemeDescription {
    /// The main colour, as six or three hexadecimal digits. Its contrast to white must be at least 4.5. In YAML it
    /// needs quotes.
    #[serde(deserialize_with = "null_as_default")]
    #[schema(example = "#0f5a78")]
    pub colour: String,
    /// The light accent of dark mode. Its contrast to the shop's dark backgrounds must be at least 4.5. Default:
    /// derived from `colour`.
    #[serde(default, deserialize_with = "null_as_empty")]
    #[schema(nullable = false, example = "#7cc7ea")]
    pub dark_colour: Option<String>,
    /// `looms`, `concreto`, `tides`, `azulejo`, `rift`, `dhow`, `stupa`, `paper`, `reef` or `albatross`.
    pub pattern: Option<String>,
    /// The `https` URL of an image.
    pub picture: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Venue")]
#[schema(as = NetworkFileVenue)]
pub struct VenueDescription {
    /// Venue id.
    pub id: String,
    /// Display name.
    pub name: String,
    /// Language of the texts of the venue and its products. Default: the network's.
    pub language: Option<String>,
    /// Description for visitors.
    pub description: Option<String>,
    /// Translations, by BCP 47 language tag.
    #[serde(default, deserialize_with = "by_language::<_, VenueTranslation>")]
    #[schema(value_type = BTreeMap<String, VenueTranslation>)]
    pub translations: Vec<TranslationDescription>,
    /// City.
    pub city: String,
    /// Home region, as nodes have it in `--region`; case does not matter. A new venue gets a shard that runs there, and
    /// stays in that shard. Only an import changes the region. Default: the network's; empty for none.
    #[schema(example = "eu-west-1")]
    pub region: Option<String>,
    /// IANA time zone, for example `Europe/Lisbon`.
    pub time_zone: String,
    /// ISO 4217 code, for example `EUR`.
    pub currency: String,
    // With a doc comment, utoipa would add that the number is an object.
    #[schema(inline)]
    pub tax_basis_points: BasisPoints,
    /// Maximum number of people in the building at once, over all products.
    pub building_capacity: i64,
    /// Whether the gates scan visitors who leave. If `false`, visitors with a ticket for re-entry may come back without
    /// a scanned exit, and the number of people inside is estimated: a visit counts for one or two hours. If missing,
    /// the number is estimated in the same way, but nobody is admitted twice without a scanned exit.
    pub exits_scanned: Option<bool>,
    /// Minutes after a sale in which staff may cancel it, even after its slot has begun. Default: 15.
    pub void_minutes: Option<i64>,
    /// `required`: visitors must pay before they get tickets. `optional`: whoever holds places may confirm them.
    /// Default: `optional`.
    pub payment: Option<String>,
    /// Minutes for which an order holds its places while the buyer pays. Default: 30.
    pub checkout_minutes: Option<i64>,
    /// Postal address, at most 300 characters. It may have several lines.
    pub address: Option<String>,
    /// Colours and artwork in the shop.
    pub theme: Option<ThemeDescription>,
    /// Links to legal texts. Default for each one: the network's.
    #[serde(default, deserialize_with = "null_as_default")]
    #[schema(value_type = Option<LinksDescription>)]
    pub links: LinksDescription,
    /// Origins of the sites that may embed the shop; at most 20, and empty for none. Default: the network's.
    pub embed_origins: Option<Vec<String>>,
    /// Opening hours. All that match a day add up. Empty for a closed venue.
    pub opening: Vec<OpeningDescription>,
    /// Hours that replace `opening` on their `dates`, also on a day of rest.
    #[serde(default)]
    pub special_days: Vec<OpeningDescription>,
    /// Days on which the venue and all its products are closed, each written like `2027-01-06`,
    /// `2027-01-04..2027-01-15`, `12-25`, `04-01..10-14`, `first sun`, `last mon of may` or `easter+1`.
    #[serde(default)]
    pub closed: Vec<String>,
    /// The products.
    pub products: Vec<ProductDescription>,
    /// Items, donations, gift cards and passes, at most 200.
    #[serde(default)]
    pub goods: Vec<GoodDescription>,
    /// The seller that invoices name. Default: the network's.
    pub seller: Option<SellerDescription>,
    /// The terms on which buyers cancel. Default: free until the slot begins.
    pub refund: Option<TermsDescription>,
    /// The terms on which buyers change their visit. Default: free until the slot begins.
    pub change: Option<TermsDescription>,
}

/// Something that is sold without a slot. Amounts are in minor units of the currency, tax included.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Good")]
#[schema(as = NetworkFileGood)]
pub struct GoodDescription {
    /// Good id.
    pub id: String,
    /// Display name.
    pub name: String,
    /// Description for visitors.
    pub description: Option<String>,
    /// Translations, by BCP 47 language tag.
    #[serde(default, deserialize_with = "by_language::<_, Translation>")]
    #[schema(value_type = BTreeMap<String, Translation>)]
    pub translations: Vec<TranslationDescription>,
    /// `item`, `donation`, `gift_card` or `pass`. Default: `item`.
    pub kind: Option<String>,
    /// The fixed price. An item needs one. For other kinds without one, the buyer names the amount.
    pub price: Option<i64>,
    /// The smallest amount that the buyer may name. Default: one major unit, such as 1 euro.
    pub min_amount: Option<i64>,
    /// The largest amount that the buyer may name. Default: a million minor units, such as 10,000 euros.
    pub max_amount: Option<i64>,
    /// Amounts that the shop offers, at most 8.
    #[serde(default)]
    pub suggested: Vec<i64>,
    /// Tax rate in hundredths of a percent. Default: 0 for a donation, otherwise the venue's. A gift card has none.
    #[schema(inline)]
    pub tax_basis_points: Option<BasisPoints>,
    /// Maximum quantity in one booking. Default: 20.
    pub max_quantity: Option<i64>,
    /// Whether visitors can buy it themselves. If `false`, only staff sell it. Default: `true`.
    pub online: Option<bool>,
    /// Months for which a gift card is valid. Default: it does not expire.
    pub valid_months: Option<i64>,
    /// How many can be sold in all. Default: no limit.
    pub stock: Option<i64>,
    /// How many can be sold for each day; not with `stock`.
    pub stock_per_day: Option<i64>,
    /// The days for which it is sold, written as in the venue's `closed`. The day of the booking's visit counts, or
    /// without one the day of the sale. Default: all.
    pub dates: Option<Vec<String>>,
    /// For a pass: ids of the venues that admit it, at most 300. Default: this venue.
    pub venues: Option<Vec<String>>,
    /// For a pass: ids of the products at whose gates it admits. Default: all.
    pub products: Option<Vec<String>>,
    /// For a pass: its first scan is at most this many days after the sale. Default: 365.
    pub use_within_days: Option<i64>,
    /// For a pass: the number of consecutive days on which it admits. Default: 1.
    pub days: Option<i64>,
    /// For a pass: its days begin with the `first_scan` or the `sale`. Default: `first_scan`.
    pub valid_from: Option<String>,
    /// For a pass: `once_per_venue` or `once_per_day`. Default: `once_per_venue`.
    pub entries: Option<String>,
    /// For a pass: the number of people whom one scan admits together. Default: 1.
    pub pax: Option<i64>,
    /// For a pass: whether staff check a proof. Default: `false`.
    pub id_required: Option<bool>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Opening")]
#[schema(as = NetworkFileOpening)]
pub struct OpeningDescription {
    /// Weekdays: `mon`, `tue`, `wed`, `thu`, `fri`, `sat`, `sun`. With `dates`, the default is the whole week.
    pub days: Option<Vec<String>>,
    /// The days of the year, written as in the venue's `closed`. Default: all.
    pub dates: Option<Vec<String>>,
    /// Opening time, for example `10:00`.
    pub from: String,
    /// Closing time, up to `24:00`. If it is not later than `from`, it is on the next day.
    pub to: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Bundle")]
#[schema(as = NetworkFileBundle)]
pub struct BundleDescription {
    /// Bundle id.
    pub id: String,
    /// Display name.
    pub name: String,
    /// Translations of the name, by BCP 47 language tag. The name itself is in the network's language.
    #[serde(default, deserialize_with = "by_language::<_, BundleTranslation>")]
    #[schema(value_type = BTreeMap<String, BundleTranslation>)]
    pub translations: Vec<TranslationDescription>,
    /// The products in the bundle.
    pub legs: Vec<LegDescription>,
    /// Ticket types of the bundle.
    pub units: Vec<BundleUnitDescription>,
    /// ISO 4217 code.
    pub currency: String,
    /// All visits are within this many consecutive days. Default: no limit.
    pub within_days: Option<i64>,
    /// The days on which the first visit can be, written as in a venue's `closed`. Default: all.
    pub dates: Option<Vec<String>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct Leg")]
#[schema(as = NetworkFileLeg)]
pub struct LegDescription {
    /// Venue id.
    pub venue: String,
    /// Product id.
    pub product: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, expecting = "struct BundleUnit")]
#[schema(as = NetworkFileBundleUnit)]
pub struct BundleUnitDescription {
    /// Unit id within the bundle.
    pub id: String,
    /// Unit id for each leg. The key is `venue` for all legs at a venue, or `venue/product` for one.
    #[serde(deserialize_with = "pairs")]
    #[schema(value_type = BTreeMap<String, String>)]
    pub legs: Vec<(String, String)>,
    /// Price of all products together, in minor units of the bundle's currency, tax included.
    pub price: i64,
}

/// Reads a map as its entries, sorted by key.
fn pairs<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<(String, String)>, D::Error> {
    Ok(BTreeMap::deserialize(deserializer)?.into_iter().collect())
}

/// In YAML, `colour: #0f5a78` is a null and a comment. As an empty text it reaches validation, which explains that.
fn null_as_default<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(deserializer: D) -> Result<T, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}

/// Like [`null_as_default`], for a text that may be omitted.
fn null_as_empty<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    null_as_default(deserializer).map(Some)
}
