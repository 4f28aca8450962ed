//! Limits of a catalogue, all inclusive, and default values. The limits keep sums and row sizes bounded: the total of
//! the most expensive possible booking fits into an `i64`, and the number of persons into a ticket number.

/// Venues of a network.
pub const MAX_VENUES: usize = 1_000;
/// Bundles of a network.
pub const MAX_BUNDLES: usize = 1_000;
/// Legs (bundled products) of a bundle.
pub const MAX_LEGS: usize = 10;
/// Products of a venue.
pub const MAX_PRODUCTS: usize = 500;
/// Encoded size of a venue's definition, in bytes: it is sent as one command, and every replica decodes it as a whole.
pub const MAX_VENUE_BYTES: usize = 3 * 1024 * 1024;
/// Ticket types of a product, or of a bundle.
pub const MAX_UNITS: usize = 50;
/// Openings (opening hours on some weekdays) of a venue.
pub const MAX_OPENINGS: usize = 50;
/// Start times in one entry of a product's `starts`: one every five minutes.
pub const MAX_STARTS: usize = 288;
/// Default number of minutes after a start time in which its slot admits visitors.
pub const DEFAULT_START_SLOT_MINUTES: i64 = 15;
/// Elements of a list of dates, and those of `closed` that are not single days. A hold evaluates the list of each price
/// rule.
pub const MAX_DATES: usize = 100;
/// Closed days of a venue: more than two years of them.
pub const MAX_CLOSED: usize = 1_000;
/// Length of names, cities and the claims that units require, in characters.
pub const MAX_NAME: usize = 200;
/// Length of a description, in characters.
pub const MAX_DESCRIPTION: usize = 2_000;
/// Length of a postal address, in characters.
pub const MAX_ADDRESS: usize = 300;
/// Length of the URL of a link or picture, in characters, after percent-encoding.
pub const MAX_URL: usize = 1_000;
/// Origins that may embed a venue's shop. They are all sent in one response header.
pub const MAX_EMBED_ORIGINS: usize = 20;
/// Translations of one text.
pub const MAX_TRANSLATIONS: usize = 40;
/// A price in minor units.
pub const MAX_PRICE: i64 = 1_000_000_000_000;
/// Tax in basis points: 100 % of the net price.
pub const MAX_TAX_BASIS_POINTS: i64 = 10_000;
/// Places in a slot or on a day, and people in a building. More than any real venue has, and low enough that sums fit
/// into a `u32`.
pub const MAX_CAPACITY: i64 = 100_000_000;
/// Persons that one unit (item of a ticket type) admits.
pub const MAX_PAX: i64 = 100;
/// Units of one product in one booking. Even with [`MAX_PAX`] persons each, every person gets a ticket number (a
/// `u16`).
pub const MAX_UNITS_PER_BOOKING: i64 = 500;
/// Duration of a hold: a day.
pub const MAX_HOLD_MINUTES: i64 = 1_440;
/// Duration in minutes of a slot, of a visit, of early entry, and from the last entry to closing: a day.
pub const MAX_SPAN_MINUTES: i64 = 1_440;
/// The building's occupancy is counted in steps of this length, so opening hours, the durations of slots and visits,
/// and the time from the last entry to closing are multiples of it.
pub const GRID_MINUTES: i64 = 5;
/// Simultaneous tours.
pub const MAX_GUIDES: i64 = 1_000;
/// Ages in years.
pub const MAX_AGE: i64 = 150;
/// Service days on sale, including today. One availability query covers as many.
pub const MAX_BOOK_AHEAD_DAYS: i64 = 366;
/// Default number of service days on sale.
pub const DEFAULT_BOOK_AHEAD_DAYS: u32 = 90;
/// Default duration of a hold, in minutes.
pub const DEFAULT_HOLD_MINUTES: i64 = 10;
/// Minutes from a tour's cutoff to its start: four weeks.
pub const MAX_CUTOFF_MINUTES: i64 = 40_320;
/// Default number of minutes from a tour's cutoff to its start.
pub const DEFAULT_CUTOFF_MINUTES: u32 = 60;
/// Default number of minutes before the start at which gates admit visitors.
pub const DEFAULT_EARLY_ENTRY_MINUTES: u32 = 15;
/// Minutes after a sale in which staff may cancel it even if its slot has begun: a week.
pub const MAX_VOID_MINUTES: i64 = 10_080;
/// Default for the minutes after a sale in which staff may cancel it even if its slot has begun: mistakes are noticed
/// while the visitor is still at the counter.
pub const DEFAULT_VOID_MINUTES: u32 = 15;
/// Maximum number of minutes for which an order holds its places while the buyer pays: a day.
pub const MAX_CHECKOUT_MINUTES: i64 = MAX_HOLD_MINUTES;
/// Default for the minutes that a buyer has to pay: long enough for a queue at the provider when a sale begins.
pub const DEFAULT_CHECKOUT_MINUTES: u32 = 30;
/// Default maximum number of units of one product in one booking.
pub const DEFAULT_MAX_UNITS_PER_BOOKING: i64 = 20;
/// Price rules of a product. Every hold and every slot in availability evaluates all of them.
pub const MAX_PRICE_RULES: usize = 50;
/// The change that one price rule makes, in basis points: from free to eleven times the price.
pub const PRICE_RULE_BASIS_POINTS: std::ops::RangeInclusive<i64> = -10_000..=100_000;
/// Goods of a venue.
pub const MAX_GOODS: usize = 200;
/// Default maximum quantity of one good in one booking.
pub const DEFAULT_MAX_GOOD_QUANTITY: u32 = 20;
/// Default for the largest donation or gift card, in minor units: 10,000 euros, or a million yen.
pub const DEFAULT_MAX_AMOUNT: i64 = 1_000_000;
/// Suggested amounts of a donation or gift card.
pub const MAX_SUGGESTED: usize = 8;
/// Validity of a gift card, in months: a hundred years.
pub const MAX_VALID_MONTHS: i64 = 1_200;
/// Length of the footer and of the tax note of invoices, in characters.
pub const MAX_INVOICE_TEXT: usize = 500;
/// Length of the series of invoices, in characters. The longest venue id fits.
pub const MAX_SERIES: usize = 64;
/// Days until an invoice is due.
pub const MAX_PAYMENT_DAYS: i64 = 366;
/// Accounts of a seller.
pub const MAX_ACCOUNTS: usize = 50;
/// Length of an account's number, in characters.
pub const MAX_ACCOUNT: usize = 40;
/// Notice, and the deadline of terms, in hours: a year.
pub const MAX_HOURS_BEFORE: i64 = 366 * 24;
/// Batches of a release. Each slot stores the time of each.
pub const MAX_BATCHES: usize = 4;
/// Steps of terms, and fees of a product. Each hold of the product evaluates or stores them.
pub const MAX_STEPS: usize = 5;
/// Questions of a product.
pub const MAX_QUESTIONS: usize = 10;
/// Options of a question: enough for a list of countries.
pub const MAX_OPTIONS: usize = 250;
/// Doors of a product.
pub const MAX_DOORS: usize = 8;
/// Venues that admit one pass.
pub const MAX_PASS_VENUES: usize = 300;
/// Days for which a pass is valid, and days until its first scan: ten years.
pub const MAX_PASS_DAYS: i64 = 3_660;
/// Default number of days from the sale of a pass to its first scan.
pub const DEFAULT_USE_WITHIN_DAYS: u32 = 365;

/// The most expensive possible booking, with the maximum quantity of every product, fits into an `i64`.
const _: () = assert!(MAX_PRICE < i64::MAX / (MAX_UNITS_PER_BOOKING * MAX_PRODUCTS as i64));
/// Every person in the largest booking of a product gets a ticket number.
const _: () = assert!(MAX_UNITS_PER_BOOKING * MAX_PAX <= u16::MAX as i64);
