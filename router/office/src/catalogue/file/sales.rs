//! The parts of a catalogue file that describe price rules, goods and the seller. Like its parent, this module must not
//! refer to other items of the crate.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{GoodDescription, PriceRuleDescription, SellerDescription, TranslationDescription};
use serde::Deserialize;
use utoipa::ToSchema;

use super::{Translation, translations};

/// The seller that invoices name. A venue that has one issues invoices and credit notes.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileSeller)]
pub(super) struct Seller {
    /// Legal name.
    name: String,
    /// Postal address, at most 300 characters. It may have several lines.
    address: String,
    /// VAT or tax number.
    tax_id: String,
    /// Entry in a register of companies or charities.
    register: Option<String>,
    /// Mail address for questions about invoices.
    email: Option<String>,
    /// Text at the foot of every document, at most 500 characters.
    footer: Option<String>,
    /// Prefix of the documents' numbers: letters, digits and hyphens. Venues with the same `tax_id` need different
    /// ones. Default: the venue's id in capitals.
    #[schema(example = "TIDES")]
    series: Option<String>,
    /// Why no tax is charged, for documents with a rate of 0.
    tax_note: Option<String>,
    /// Whether the law demands a certified till. The documents then say that they are no fiscal invoices. Default:
    /// `true` in the time zones of some countries with such a law, among them Portugal.
    certified_till: Option<bool>,
    /// Account numbers for the journal, by purpose, for example `sales: "4400"`.
    #[serde(default)]
    accounts: BTreeMap<String, String>,
}

/// Something that is sold without a slot. Amounts are in minor units of the currency, tax included.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFileGood)]
pub(crate) struct Good {
    /// Good id.
    id: String,
    /// Display name.
    name: String,
    /// Description for visitors.
    description: Option<String>,
    /// Translations, by BCP 47 language tag.
    #[serde(default)]
    translations: BTreeMap<String, Translation>,
    /// `item`, `donation` or `gift_card`. Default: `item`.
    kind: Option<String>,
    /// The fixed price. An item needs one. For a donation or gift card without one, the buyer names the amount.
    price: Option<i64>,
    /// The smallest amount that the buyer may name. Default: one major unit, such as 1 euro.
    min_amount: Option<i64>,
    /// The largest amount that the buyer may name. Default: a million minor units, such as 10,000 euros.
    max_amount: Option<i64>,
    /// Amounts that the shop offers, at most 8.
    #[serde(default)]
    suggested: Vec<i64>,
    /// Tax rate in hundredths of a percent. Default: the venue's for an item, 0 for a donation. A gift card has none.
    tax_basis_points: Option<i64>,
    /// Maximum quantity in one booking. Default: 20.
    max_quantity: Option<i64>,
    /// Whether visitors can buy it themselves. If `false`, only staff sell it. Default: `true`.
    online: Option<bool>,
    /// Months for which a gift card is valid. Default: it does not expire.
    valid_months: Option<i64>,
}

/// Raises or lowers the prices of the slots that meet all its conditions. Dates and times are those of the slot's
/// start, in the venue's time.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFilePriceRule)]
pub(super) struct PriceRule {
    /// Display name.
    #[schema(example = "Early bird")]
    name: Option<String>,
    /// Translations of the name, by BCP 47 language tag.
    #[serde(default)]
    translations: BTreeMap<String, PriceRuleTranslation>,
    /// Weekdays: `mon`, `tue`, `wed`, `thu`, `fri`, `sat`, `sun`. Default: all.
    days: Option<Vec<String>>,
    /// The slot starts at this time or later, for example `11:00`. Not for a product of kind `day`.
    from: Option<String>,
    /// The slot starts before this time, up to `24:00`. If it is earlier than `from`, the span contains midnight.
    to: Option<String>,
    /// The slot starts on this date or later, for example `2027-07-01`.
    first_day: Option<String>,
    /// The slot starts on this date or earlier.
    last_day: Option<String>,
    /// The sale is at least this many calendar days before the slot.
    min_days_ahead: Option<i64>,
    /// The sale is at most this many calendar days before the slot; 0 is the same day.
    max_days_ahead: Option<i64>,
    /// At least this share of the slot's places is confirmed, in hundredths of a percent. Holds do not count.
    min_sold_basis_points: Option<i64>,
    /// The change, in hundredths of a percent of each unit's `price`: -1000 is 10 % less.
    basis_points: i64,
}

/// A price rule's name in another language.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NetworkFilePriceRuleTranslation)]
struct PriceRuleTranslation {
    /// Translated name.
    name: String,
}

impl From<Seller> for SellerDescription {
    fn from(seller: Seller) -> Self {
        Self {
            name: seller.name,
            address: seller.address,
            tax_id: seller.tax_id,
            register: seller.register,
            email: seller.email,
            footer: seller.footer,
            series: seller.series,
            tax_note: seller.tax_note,
            certified_till: seller.certified_till,
            accounts: seller.accounts.into_iter().collect(),
        }
    }
}

impl From<Good> for GoodDescription {
    fn from(good: Good) -> Self {
        Self {
            id: good.id,
            name: good.name,
            description: good.description,
            translations: translations(good.translations),
            kind: good.kind,
            price: good.price,
            min_amount: good.min_amount,
            max_amount: good.max_amount,
            suggested: good.suggested,
            tax_basis_points: good.tax_basis_points,
            max_quantity: good.max_quantity,
            online: good.online,
            valid_months: good.valid_months,
        }
    }
}

impl From<PriceRule> for PriceRuleDescription {
    fn from(rule: PriceRule) -> Self {
        let translation = |(language, texts): (String, PriceRuleTranslation)| TranslationDescription {
            language,
            name: Some(texts.name),
            ..TranslationDescription::default()
        };
        Self {
            name: rule.name,
            translations: rule.translations.into_iter().map(translation).collect(),
            days: rule.days,
            from: rule.from,
            to: rule.to,
            first_day: rule.first_day,
            last_day: rule.last_day,
            min_days_ahead: rule.min_days_ahead,
            max_days_ahead: rule.max_days_ahead,
            min_sold_basis_points: rule.min_sold_basis_points,
            basis_points: rule.basis_points,
        }
    }
}
