//! Validates the settings of a pass. Its venues may be in other files, so the router checks that they exist.

use super::fields::Report;
use crate::catalogue::bounds::{DEFAULT_USE_WITHIN_DAYS, MAX_PASS_DAYS, MAX_PASS_VENUES, MAX_PAX, MAX_PRODUCTS};
use crate::catalogue::{GoodDescription, GoodKind, PassDefinition, PassEntries, PassStart};

/// Returns the settings if the good at `at`, which `venue` sells, is a pass.
pub(super) fn pass(
    at: &str,
    good: &GoodDescription,
    kind: GoodKind,
    venue: &str,
    report: &mut Report,
) -> Option<PassDefinition> {
    let at = |field: &str| format!("{at}/{field}");
    if kind != GoodKind::Pass {
        let fields = [
            ("venues", good.venues.is_some()),
            ("products", good.products.is_some()),
            ("use_within_days", good.use_within_days.is_some()),
            ("days", good.days.is_some()),
            ("valid_from", good.valid_from.is_some()),
            ("entries", good.entries.is_some()),
            ("id_required", good.id_required.is_some()),
            ("pax", good.pax.is_some()),
        ];
        for (field, _) in fields.into_iter().filter(|(_, is_set)| *is_set) {
            report.add(at(field), "only a pass has this; set `kind` to pass, or remove it");
        }
        return None;
    }
    let (valid_from, entries) = (good.valid_from.as_ref(), good.entries.as_ref());
    let valid_from = report.choice(at("valid_from"), valid_from, PassStart::ALL, PassStart::as_str);
    let entries = report.choice(at("entries"), entries, PassEntries::ALL, PassEntries::as_str);
    let use_within_days = report.optional(at("use_within_days"), good.use_within_days, 1..=MAX_PASS_DAYS);
    let venues = ids(&at("venues"), good.venues.as_deref(), MAX_PASS_VENUES, report);
    Some(PassDefinition {
        venues: venues.unwrap_or_else(|| vec![venue.to_owned()]),
        products: ids(&at("products"), good.products.as_deref(), MAX_PRODUCTS, report).unwrap_or_default(),
        use_within_days: use_within_days.unwrap_or(DEFAULT_USE_WITHIN_DAYS),
        days: report.number(at("days"), good.days.unwrap_or(1), 1..=MAX_PASS_DAYS),
        valid_from: valid_from.unwrap_or(PassStart::FirstScan),
        entries: entries.unwrap_or(PassEntries::OncePerVenue),
        id_required: good.id_required.unwrap_or(false),
        pax: report.number(at("pax"), good.pax.unwrap_or(1), 1..=MAX_PAX),
    })
}

/// Returns the ids sorted and without duplicates, so that their order in the file does not change the revision.
fn ids(at: &str, written: Option<&[String]>, bound: usize, report: &mut Report) -> Option<Vec<String>> {
    let mut ids = written?.to_vec();
    if ids.is_empty() {
        report.add(at, "is empty; list at least one id, or remove the field");
    }
    report.each(at, &ids, (bound, "ids"), |at, id, report| report.id(at, id));
    ids.sort_unstable();
    ids.dedup();
    Some(ids)
}
