//! Validated catalogues, with defaults filled in and local times converted to instants.
//!
//! A catalogue file describes a whole museum network. It is read into a [`NetworkDescription`], which mirrors the file;
//! [`validate()`] turns that into a [`NetworkDefinition`], or reports all problems. Each venue's definition enters the
//! log as one command. Definitions contain instants and currency digits, so replicas need no time zone or currency
//! tables to apply the command.

pub mod bounds;
mod choice;
mod colour;
mod dates;
mod description;
mod doors;
pub mod encoding;
mod fees;
mod goods;
mod hours;
pub mod language;
mod offer;
mod passes;
mod pricing;
mod questions;
mod seller;
mod storefront;
pub mod tax_rate;
mod terms;
mod texts;
mod units;
mod validate;

pub use colour::Colour;
pub use dates::{DatePattern, Dates, WEEKDAYS, clock_time, weekday_names};
pub use description::{
    BasisPoints, BundleDescription, BundleUnitDescription, DoorDescription, FeeDescription, GoodDescription,
    LegDescription, LinksDescription, NetworkDescription, NetworkHeader, OpeningDescription, PriceRuleDescription,
    ProductDescription, QuestionDescription, QuestionTranslation, RatioDescription, ReleaseDescription,
    SellerDescription, StartsDescription, TermStepDescription, TermsDescription, ThemeDescription,
    TranslationDescription, UnitDescription, VenueDescription,
};
pub use doors::{Door, DoorValidity};
pub use fees::{Fee, Per};
pub use goods::{GoodDefinition, GoodKind};
pub use hours::{Opening, Schedule, Starts};
pub use offer::{Channels, Offer, Release, ReleaseDay, Stock};
pub use passes::{PassDefinition, PassEntries, PassStart};
pub use pricing::{EVERY_DAY, PriceLimits, PriceRule, Pricing};
pub use questions::{Form, NAME_FIELD, Names, Question, QuestionKind};
pub use seller::{Billing, Seller, TaxRounding, is_country};
pub use storefront::{Artwork, Links, PATTERNS, Storefront, Theme};
pub use terms::{TermStep, Terms};
pub use texts::{Texts, Translation};
pub use units::{Ratio, UnitDefinition, UnitRules};
pub use validate::{Problem, validate};

use crate::time::{ServiceDay, Timestamp};

/// Revision of a definition: a digest that is the same for equal definitions on every machine and in every version that
/// knows their fields. Slot plans contain it, so plans from an older catalogue are detected.
#[must_use]
pub fn revision(definition: &VenueDefinition) -> u64 {
    let mut bytes = Vec::new();
    encoding::encode_venue(definition, &mut bytes);
    xxhash_rust::xxh3::xxh3_64(&bytes)
}

/// A validated network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkDefinition {
    /// Network id.
    pub id: String,
    /// Display name.
    pub name: String,
    /// The venues, in the order of the file.
    pub venues: Vec<VenueDefinition>,
    /// Offers that cover several venues. The definition of each venue has those in which it takes part.
    pub bundles: Vec<BundleDefinition>,
}

/// One venue. Its `Default` is empty and no valid venue; it serves to leave out optional settings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VenueDefinition {
    /// Venue id, such as `lisbon-tides`.
    pub slug: String,
    /// Display name.
    pub name: String,
    /// Language of the venue's untranslated texts, as a BCP 47 tag; empty if unspecified.
    pub language: String,
    /// Description and translations.
    pub texts: Texts,
    /// The city, for display.
    pub city: String,
    /// Time zone, as an IANA name.
    pub time_zone: String,
    /// Currency, as an ISO 4217 code.
    pub currency: String,
    /// Digits of the currency's minor unit. The importer looks them up, because replicas that apply log entries use no
    /// currency table.
    pub currency_digits: u8,
    /// Tax included in prices, as [`tax_rate`] describes.
    pub tax_basis_points: u32,
    /// Maximum number of people in the building at once, over all products.
    pub building_capacity: u32,
    /// Whether tickets are scanned at the exits. If not, visitors with re-entry need no recorded exit before they come
    /// back. `None` (unspecified) requires the recorded exit, but online gates then count the people inside as if exits
    /// were not scanned.
    pub exits_scanned: Option<bool>,
    /// For this many minutes after a sale, staff may cancel it even if its slot has begun.
    pub void_minutes: u32,
    /// How orders are sold.
    pub checkout: Checkout,
    /// How the venue appears in a shop.
    pub storefront: Storefront,
    /// Regular opening hours. All that match a day add up.
    pub opening: Vec<Opening>,
    /// Hours that replace `opening` on their days.
    pub special_days: Vec<Opening>,
    /// Single days without opening.
    pub closed: Vec<ServiceDay>,
    /// Spans and recurring days without opening.
    pub closed_dates: Dates,
    /// Products, in the order of the file.
    pub products: Vec<ProductDefinition>,
    /// What the venue sells without a slot, in the order of the file.
    pub goods: Vec<GoodDefinition>,
    /// The seller that invoices name; `None` if the venue issues none.
    pub seller: Option<Seller>,
    /// Terms of refund and change, unless a product has its own.
    pub terms: Terms,
}

impl VenueDefinition {
    /// Finds a good by its id.
    #[must_use]
    pub fn good(&self, slug: &str) -> Option<&GoodDefinition> {
        self.goods.iter().find(|good| good.slug == slug)
    }

    /// Whether the definition has a fine [`tax_rate`] or a seller with [`Billing`], which need version 4 of the rules.
    #[must_use]
    pub fn has_billing_settings(&self) -> bool {
        let of_products = self.products.iter().map(|product| product.tax_rate(self));
        let mut rates = of_products.chain(self.goods.iter().map(|good| good.tax_basis_points));
        let has_billing = |seller: &Seller| seller.billing != Billing::default();
        tax_rate::is_fine(self.tax_basis_points)
            || rates.any(tax_rate::is_fine)
            || self.seller.as_ref().is_some_and(has_billing)
    }
}

/// How a venue sells orders.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checkout {
    /// Whether visitors must pay before they get tickets. If not, a hold can be confirmed without a payment.
    pub payment_required: bool,
    /// How long an order holds its places while the buyer pays, in minutes.
    pub minutes: u32,
    /// The bundles with a leg at this venue.
    pub bundles: Vec<BundleDefinition>,
}

impl Default for Checkout {
    fn default() -> Self {
        Self {
            payment_required: false,
            minutes: bounds::DEFAULT_CHECKOUT_MINUTES,
            bundles: Vec::new(),
        }
    }
}

/// How a product is visited.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[repr(u8)]
pub enum ProductKind {
    /// Visitors enter in a time slot.
    #[default]
    Timed = 0,
    /// A tour with a guide.
    Guided = 1,
    /// Groups, such as schools.
    Group = 2,
    /// Entry at any time within a day's opening hours. Counts towards the building's capacity at the gate, not when
    /// booked.
    Day = 3,
}

impl ProductKind {
    /// All kinds.
    pub const ALL: &'static [ProductKind] = &[Self::Timed, Self::Guided, Self::Group, Self::Day];

    /// The kind's name in catalogue files, such as `timed`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Timed => "timed",
            Self::Guided => "guided",
            Self::Group => "group",
            Self::Day => "day",
        }
    }

    /// The kind stored under `number`.
    #[must_use]
    pub const fn from_number(number: u8) -> Option<Self> {
        match number {
            0 => Some(Self::Timed),
            1 => Some(Self::Guided),
            2 => Some(Self::Group),
            3 => Some(Self::Day),
            _ => None,
        }
    }
}

/// One product.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProductDefinition {
    /// Product id.
    pub slug: String,
    /// Display name.
    pub name: String,
    /// Description and translations.
    pub texts: Texts,
    /// Kind of visit.
    pub kind: ProductKind,
    /// Minutes from the start of one slot to the next (0 for a day pass).
    pub slot_minutes: u32,
    /// Minutes that a visitor occupies the building (0 for a day pass).
    pub visit_minutes: u32,
    /// Places per slot (day pass: per day).
    pub capacity: u32,
    /// If set, the last slot starts at least this many minutes before closing, and a day pass admits visitors until
    /// this many minutes before closing.
    pub last_entry_before_close_minutes: Option<u32>,
    /// Start of sales; `None` if the product is on sale immediately.
    pub on_sale: Option<Timestamp>,
    /// How many service days are on sale, including today. With a release: at least as many as it needs.
    pub book_ahead_days: u32,
    /// Duration of a hold.
    pub hold_minutes: u32,
    /// Minimum number of units of this product in one booking. A *unit* is one item of a ticket type, and may admit
    /// several persons.
    pub min_units_per_booking: u32,
    /// Maximum number of units of this product in one booking.
    pub max_units_per_booking: u32,
    /// Minimum number of visitors. A tour with fewer is cancelled at its cutoff, with all its bookings.
    pub min_to_run: Option<u32>,
    /// Minutes from the cutoff to the start of the tour.
    pub cutoff_minutes: u32,
    /// Number of guides, and so the maximum number of simultaneous tours; `None` for no limit.
    pub guides: Option<u32>,
    /// Whether visitors may leave and come back with the same ticket.
    pub re_entry: bool,
    /// Gates admit visitors this many minutes before the start.
    pub early_entry_minutes: u32,
    /// Ticket types.
    pub units: Vec<UnitDefinition>,
    /// Tax rate and price rules.
    pub pricing: Pricing,
    /// Its own dates and times.
    pub schedule: Schedule,
    /// Who can buy it, and from when.
    pub offer: Offer,
    /// Booking fees.
    pub fees: Vec<Fee>,
    /// Its own terms of refund and change; see [`ProductDefinition::terms_at`].
    pub terms: Terms,
    /// Names and questions.
    pub form: Form,
    /// Its doors; empty if a ticket admits once, in its slot.
    pub doors: Vec<Door>,
}

impl ProductDefinition {
    /// The tax included in the product's prices, in basis points.
    #[must_use]
    #[inline]
    pub fn tax_rate(&self, venue: &VenueDefinition) -> u32 {
        self.pricing.tax_basis_points.unwrap_or(venue.tax_basis_points)
    }

    /// The last service day on sale.
    #[must_use]
    pub fn sold_through(&self, today: ServiceDay) -> ServiceDay {
        today.plus_days(i32::try_from(self.book_ahead_days).unwrap_or(i32::MAX).max(1) - 1)
    }
}

/// An offer that covers several products, usually of several venues.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BundleDefinition {
    /// Bundle id.
    pub slug: String,
    /// Display name.
    pub name: String,
    /// Language of `name`, as a canonical BCP 47 tag: the network's. Empty if there are no translations.
    pub language: String,
    /// Translations of the name. A bundle has no description.
    pub texts: Texts,
    /// The bundled products (legs), each as venue id and product id.
    pub legs: Vec<(String, String)>,
    /// Currency, as an ISO 4217 code.
    pub currency: String,
    /// Ticket types.
    pub units: Vec<BundleUnitDefinition>,
    /// All visits are within this many consecutive local days.
    pub within_days: Option<u32>,
    /// The days on which the first visit can be; empty for all.
    pub dates: Dates,
}

impl BundleDefinition {
    /// Whether the bundle has several products of this venue.
    #[must_use]
    pub fn has_several_legs_at(&self, venue: &str) -> bool {
        self.legs.iter().filter(|(of_leg, _)| of_leg == venue).count() > 1
    }

    /// Whether an order can contain the bundle. It cannot if its venues have several currencies.
    #[must_use]
    pub fn can_be_sold(&self) -> bool {
        self.units.iter().all(|unit| unit.shares.len() == self.legs.len())
    }
}

/// A ticket type of a bundle. Its lists are in the order of the bundle's legs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BundleUnitDefinition {
    /// Unit id within the bundle.
    pub slug: String,
    /// Price of all legs together, in minor units, tax included.
    pub price: i64,
    /// Unit id of each leg.
    pub units: Vec<String>,
    /// The part of the price that each leg gets, in proportion to the price of the leg's own unit. Empty if the legs
    /// have several currencies, because a price cannot be split then.
    pub shares: Vec<i64>,
}
