//! Validates goods: items, donations, gift cards and passes.

use super::fields::Report;
use super::texts::texts;
use crate::catalogue::bounds::{
    DEFAULT_MAX_AMOUNT, DEFAULT_MAX_GOOD_QUANTITY, MAX_CAPACITY, MAX_GOODS, MAX_SUGGESTED, MAX_UNITS_PER_BOOKING,
    MAX_VALID_MONTHS,
};
use crate::catalogue::{GoodDefinition, GoodDescription, GoodKind, Stock};

/// What goods inherit from their venue.
pub(super) struct Inherited<'a> {
    pub(super) id: &'a str,
    pub(super) language: &'a str,
    pub(super) currency_digits: u8,
    pub(super) tax_basis_points: u32,
}

/// Validates the list of goods at `at`.
pub(super) fn goods(
    at: &str,
    goods: &[GoodDescription],
    venue: &Inherited<'_>,
    report: &mut Report,
) -> Vec<GoodDefinition> {
    report.at_most(at, goods.len(), MAX_GOODS, "goods");
    report.ids(at, goods.iter().map(|good| good.id.as_str()), "good");
    (0..)
        .zip(goods.iter().take(MAX_GOODS))
        .map(|(index, description)| good(&format!("{at}/{index}"), description, venue, report))
        .collect()
}

fn good(at: &str, good: &GoodDescription, venue: &Inherited<'_>, report: &mut Report) -> GoodDefinition {
    report.name(format!("{at}/name"), &good.name);
    let description = good.description.as_deref();
    let texts = texts(at, description, &good.translations, venue.language, report);
    let kind = kind(at, good.kind.as_deref(), report);
    let (min_amount, max_amount, suggested) = match (good.price, kind) {
        (Some(price), _) => {
            // An item or a pass may be free. A donation or a gift card of nothing makes no sense.
            let least = i64::from(matches!(kind, Some(GoodKind::Donation | GoodKind::GiftCard)));
            report.amount(format!("{at}/price"), price, least);
            forbid_amounts(at, good, report);
            (price, price, Vec::new())
        }
        (None, Some(GoodKind::Item)) => {
            report.add(
                format!("{at}/price"),
                "is missing; enter the price in minor units, or set `kind` to donation or gift_card",
            );
            (0, 0, Vec::new())
        }
        // A forgotten price must not let buyers name their own.
        (None, Some(GoodKind::Pass)) if good.min_amount.is_none() => {
            let detail = "is missing; enter the price in minor units, or min_amount if buyers pay what they wish";
            report.add(format!("{at}/price"), detail);
            (0, 0, Vec::new())
        }
        (None, _) => amounts(at, good, venue.currency_digits, report),
    };
    let tax_at = format!("{at}/tax_basis_points");
    let tax = good.tax_basis_points.map(|rate| report.tax_rate(&tax_at, rate));
    if kind == Some(GoodKind::GiftCard) && tax.is_some_and(|tax| tax > 0) {
        report.add(tax_at, "a gift card is taxed when it is spent; remove the rate");
    }
    let default_tax = match kind {
        Some(GoodKind::Item | GoodKind::Pass) => venue.tax_basis_points,
        _ => 0,
    };
    let months_at = format!("{at}/valid_months");
    if good.valid_months.is_some() && kind.is_some_and(|kind| kind != GoodKind::GiftCard) {
        report.add(&months_at, "only a gift card expires; remove it");
    }
    let quantity_at = format!("{at}/max_quantity");
    GoodDefinition {
        slug: good.id.clone(),
        name: good.name.clone(),
        texts,
        kind: kind.unwrap_or(GoodKind::Item),
        price: good.price,
        min_amount,
        max_amount,
        suggested,
        tax_basis_points: tax.unwrap_or(default_tax),
        max_quantity: report
            .optional(quantity_at, good.max_quantity, 1..=MAX_UNITS_PER_BOOKING)
            .unwrap_or(DEFAULT_MAX_GOOD_QUANTITY),
        online: good.online.unwrap_or(true),
        valid_months: report.optional(months_at, good.valid_months, 1..=MAX_VALID_MONTHS),
        stock: stock(at, good, report),
        dates: super::opening::dates(at, good.dates.as_deref(), report),
        pass: kind.and_then(|kind| super::passes::pass(at, good, kind, venue.id, report)),
    }
}

fn stock(at: &str, good: &GoodDescription, report: &mut Report) -> Option<Stock> {
    let total = report.optional(format!("{at}/stock"), good.stock, 0..=MAX_CAPACITY);
    let daily = report.optional(format!("{at}/stock_per_day"), good.stock_per_day, 0..=MAX_CAPACITY);
    if total.and(daily).is_some() {
        report.add(
            format!("{at}/stock"),
            "a good has either stock or stock_per_day; remove one",
        );
    }
    total.map(Stock::Total).or(daily.map(Stock::PerDay))
}

fn kind(at: &str, text: Option<&str>, report: &mut Report) -> Option<GoodKind> {
    let Some(text) = text else {
        return Some(GoodKind::Item);
    };
    // Ids have hyphens, so people also write `gift-card`.
    let name = text.replace('-', "_");
    let kind = GoodKind::ALL.iter().copied().find(|kind| kind.as_str() == name);
    if kind.is_none() {
        report.add(
            format!("{at}/kind"),
            format!("there is no kind of good {text:?}; use item, donation, gift_card or pass"),
        );
    }
    kind
}

/// Reports the fields that are only for goods whose buyer names the amount.
fn forbid_amounts(at: &str, good: &GoodDescription, report: &mut Report) {
    let fields = [
        ("min_amount", good.min_amount.is_some()),
        ("max_amount", good.max_amount.is_some()),
        ("suggested", !good.suggested.is_empty()),
    ];
    for (field, _) in fields.into_iter().filter(|(_, is_set)| *is_set) {
        report.add(
            format!("{at}/{field}"),
            "is only for a donation or gift card without a fixed price; remove it, or remove `price`",
        );
    }
}

/// Returns the smallest and largest amount that the buyer may name, and the suggested ones. The defaults give way to
/// the amounts that the file has.
fn amounts(at: &str, good: &GoodDescription, currency_digits: u8, report: &mut Report) -> (i64, i64, Vec<i64>) {
    let [min, max] = [("min_amount", good.min_amount), ("max_amount", good.max_amount)]
        .map(|(field, amount)| amount.filter(|amount| report.amount(format!("{at}/{field}"), *amount, 1)));
    if let Some((min, max)) = min.zip(max).filter(|(min, max)| min > max) {
        report.add(
            format!("{at}/min_amount"),
            format!("the minimum {min} exceeds the maximum {max}; swap them"),
        );
    }
    let at = format!("{at}/suggested");
    report.at_most(&at, good.suggested.len(), MAX_SUGGESTED, "suggested amounts");
    let mut suggested = Vec::new();
    for (index, &amount) in good.suggested.iter().take(MAX_SUGGESTED).enumerate() {
        let at = format!("{at}/{index}");
        if !report.amount(&at, amount, 1) {
            continue;
        }
        if min.is_some_and(|min| amount < min) || max.is_some_and(|max| amount > max) {
            report.add(
                at,
                format!("{amount} is not between min_amount and max_amount; change it, or them"),
            );
        }
        suggested.push(amount);
    }
    // Sorted and without duplicates, so that their order in the file does not change the revision.
    suggested.sort_unstable();
    suggested.dedup();
    let named = || suggested.iter().copied().chain(min).chain(max);
    let major_unit = 10_i64.saturating_pow(currency_digits.into());
    let min = min.unwrap_or_else(|| named().fold(major_unit, i64::min));
    let max = max.unwrap_or_else(|| named().fold(DEFAULT_MAX_AMOUNT, i64::max));
    (min, max, suggested)
}
