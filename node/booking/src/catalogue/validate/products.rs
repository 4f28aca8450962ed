//! Validates products.

use super::Defaults;
use super::fields::Report;
use super::texts::texts;
use super::units::unit;
use crate::calendar::zone::{LocalTimeMeaning, Zone};
use crate::catalogue::bounds::{
    DEFAULT_CUTOFF_MINUTES, DEFAULT_EARLY_ENTRY_MINUTES, DEFAULT_START_SLOT_MINUTES, GRID_MINUTES, MAX_CAPACITY,
    MAX_CUTOFF_MINUTES, MAX_GUIDES, MAX_HOLD_MINUTES, MAX_SPAN_MINUTES, MAX_UNITS, MAX_UNITS_PER_BOOKING,
};
use crate::catalogue::{ProductDefinition, ProductDescription, ProductKind};
use crate::time::{self, Timestamp};

pub(super) fn product(
    at: &str,
    product: &ProductDescription,
    zone: Option<&Zone>,
    language: &str,
    defaults: &Defaults,
    report: &mut Report,
) -> ProductDefinition {
    report.name(format!("{at}/name"), &product.name);
    let texts = texts(
        at,
        product.description.as_deref(),
        &product.translations,
        language,
        report,
    );
    let kind = ProductKind::ALL
        .iter()
        .copied()
        .find(|kind| kind.as_str() == product.kind);
    if kind.is_none() {
        report.add(
            format!("{at}/kind"),
            format!(
                "there is no kind of product {:?}; use timed, guided, group or day",
                product.kind
            ),
        );
    }
    let (slot_minutes, visit_minutes, capacity) = times_and_capacity(at, product, kind, report);
    let last_entry_before_close_minutes = product.last_entry_before_close_minutes.map(|minutes| {
        report.span(
            format!("{at}/last_entry_before_close_minutes"),
            minutes,
            0..=MAX_SPAN_MINUTES,
        )
    });
    // If the venue's time zone is invalid, which is reported at the venue, the start of sales is not checked.
    let on_sale = product
        .on_sale
        .as_ref()
        .and_then(|text| Some((text, zone?)))
        .and_then(|(text, zone)| on_sale(format!("{at}/on_sale"), text, zone, report));
    let (offer, book_ahead_days) = super::offer::offer(at, product, capacity, report);
    let hold_minutes = report
        .optional(format!("{at}/hold_minutes"), product.hold_minutes, 1..=MAX_HOLD_MINUTES)
        .unwrap_or(defaults.hold_minutes);
    let (min_units_per_booking, max_units_per_booking) = units_per_booking(at, product, defaults, report);
    let (min_to_run, guides) = tour(at, product, kind, capacity, report);
    let cutoff_minutes = cutoff(at, product, report);
    let early_entry_minutes = report.optional(
        format!("{at}/early_entry_minutes"),
        product.early_entry_minutes,
        0..=MAX_SPAN_MINUTES,
    );
    let units_at = format!("{at}/units");
    if product.units.is_empty() {
        report.add(&units_at, "is empty; add at least one unit");
    }
    report.at_most(&units_at, product.units.len(), MAX_UNITS, "units");
    report.ids(&units_at, product.units.iter().map(|unit| unit.id.as_str()), "unit");
    let units = (0..)
        .zip(product.units.iter().take(MAX_UNITS))
        .map(|(index, description)| {
            unit(
                &format!("{units_at}/{index}"),
                description,
                &product.units,
                language,
                report,
            )
        })
        .collect();
    ProductDefinition {
        slug: product.id.clone(),
        name: product.name.clone(),
        texts,
        kind: kind.unwrap_or(ProductKind::Timed),
        slot_minutes,
        visit_minutes,
        capacity,
        last_entry_before_close_minutes,
        on_sale,
        book_ahead_days,
        hold_minutes,
        min_units_per_booking,
        max_units_per_booking,
        min_to_run,
        cutoff_minutes,
        guides,
        re_entry: product.re_entry.unwrap_or(false),
        early_entry_minutes: early_entry_minutes.unwrap_or(DEFAULT_EARLY_ENTRY_MINUTES),
        pricing: super::pricing::pricing(at, product, book_ahead_days, language, report),
        schedule: super::schedule::schedule(at, product, report),
        offer,
        fees: super::fees::fees(&format!("{at}/fees"), &product.fees, language, report),
        terms: super::terms::terms(at, product.refund.as_ref(), product.change.as_ref(), report),
        form: super::questions::form(at, product, language, report),
        doors: super::doors::doors(&format!("{at}/doors"), &product.doors, language, report),
        units,
    }
}

/// Checks the cutoff of a tour, at which it is decided whether the tour takes place.
fn cutoff(at: &str, product: &ProductDescription, report: &mut Report) -> u32 {
    let at = format!("{at}/cutoff_minutes");
    if product.cutoff_minutes.is_some() && product.min_to_run.is_none() {
        report.add(&at, "has no effect without min_to_run; remove it, or set min_to_run");
    }
    report
        .optional(at, product.cutoff_minutes, 0..=MAX_CUTOFF_MINUTES)
        .unwrap_or(DEFAULT_CUTOFF_MINUTES)
}

/// Returns slot minutes, visit minutes and capacity. The kind of product determines which fields it has.
fn times_and_capacity(
    at: &str,
    product: &ProductDescription,
    kind: Option<ProductKind>,
    report: &mut Report,
) -> (u32, u32, u32) {
    let has_starts = !product.starts.is_empty() && kind != Some(ProductKind::Day);
    let slot_minutes = product
        .slot_minutes
        .or(has_starts.then_some(DEFAULT_START_SLOT_MINUTES));
    let slots = [
        ("slot_minutes", slot_minutes, GRID_MINUTES..=MAX_SPAN_MINUTES),
        ("visit_minutes", product.visit_minutes, GRID_MINUTES..=MAX_SPAN_MINUTES),
        ("capacity_per_slot", product.capacity_per_slot, 1..=MAX_CAPACITY),
    ];
    let day = ("capacity_per_day", product.capacity_per_day, 1..=MAX_CAPACITY);
    let Some(kind) = kind else { return (0, 0, 0) };
    let needs = |field: &str| format!("is missing; a product of kind {} needs {field}", kind.as_str());
    let forbids = |field: &str| {
        format!(
            "a product of kind {} has no {field}; remove it, or choose another kind",
            kind.as_str()
        )
    };
    if kind == ProductKind::Day {
        for (field, number, _) in slots {
            if number.is_some() {
                report.add(format!("{at}/{field}"), forbids(field));
            }
        }
        let (field, number, bounds) = day;
        if number.is_none() {
            report.add(format!("{at}/{field}"), needs(field));
        }
        let capacity = report
            .optional(format!("{at}/{field}"), number, bounds)
            .unwrap_or_default();
        return (0, 0, capacity);
    }
    let [slot_minutes, visit_minutes, capacity] = slots.map(|(field, number, bounds)| {
        let at = format!("{at}/{field}");
        match number {
            None => {
                report.add(at, needs(field));
                0
            }
            Some(places) if field == "capacity_per_slot" => report.number(at, places, bounds),
            Some(minutes) => report.span(at, minutes, bounds),
        }
    });
    if day.1.is_some() {
        report.add(format!("{at}/{}", day.0), forbids(day.0));
    }
    (slot_minutes, visit_minutes, capacity)
}

/// Converts a local time, such as `2027-01-15T10:00`, to an instant; a repeated time means its first occurrence.
fn on_sale(at: String, text: &str, zone: &Zone, report: &mut Report) -> Option<Timestamp> {
    let read = text
        .split_once('T')
        .and_then(|(date, clock)| Some((date.parse().ok()?, time::parse_clock(clock).ok()?)));
    let Some((day, millis)) = read else {
        report.add(
            at,
            format!(
                "{text:?} is not a local time; write it as 2027-01-15T10:00, in the venue's time and without an offset"
            ),
        );
        return None;
    };
    match zone.resolve_local(day, millis) {
        Some(LocalTimeMeaning::At(instant)) => Some(instant),
        Some(LocalTimeMeaning::Skipped) => {
            report.add(
                at,
                format!(
                    "clocks in {} skip {text} when they go forward; choose an earlier or later time",
                    zone.name()
                ),
            );
            None
        }
        None => {
            report.add(
                at,
                format!("{text} is outside the supported range of dates; check the year"),
            );
            None
        }
    }
}

fn units_per_booking(at: &str, product: &ProductDescription, defaults: &Defaults, report: &mut Report) -> (u32, u32) {
    let bounds = 1..=MAX_UNITS_PER_BOOKING;
    let min_at = format!("{at}/min_units_per_booking");
    let min = report
        .optional(&min_at, product.min_units_per_booking, bounds.clone())
        .unwrap_or(1);
    let max_at = format!("{at}/max_units_per_booking");
    let max = report.optional(max_at, product.max_units_per_booking, bounds);
    let (max, source) = match max {
        Some(max) => (max, "product"),
        None => (defaults.max_units_per_booking, "network"),
    };
    if min > max {
        report.add(
            min_at,
            format!(
                "the minimum of {min} exceeds the {source}'s maximum of {max}; lower the minimum, or raise the maximum"
            ),
        );
    }
    (min, max)
}

/// Checks the minimum size of a tour and the number of guides.
fn tour(
    at: &str,
    product: &ProductDescription,
    kind: Option<ProductKind>,
    capacity: u32,
    report: &mut Report,
) -> (Option<u32>, Option<u32>) {
    if let Some(kind) = kind.filter(|kind| *kind != ProductKind::Guided) {
        for (field, number) in [("min_to_run", product.min_to_run), ("guides", product.guides)] {
            if number.is_some() {
                let detail = format!(
                    "only guided products have {field}, this one is {}; remove it",
                    kind.as_str()
                );
                report.add(format!("{at}/{field}"), detail);
            }
        }
        return (None, None);
    }
    let min_at = format!("{at}/min_to_run");
    let min_to_run = report.optional(&min_at, product.min_to_run, 1..=MAX_CAPACITY);
    if let Some(min) = min_to_run.filter(|min| capacity > 0 && *min > capacity) {
        report.add(
            min_at,
            format!("a tour with {capacity} places cannot have {min} visitors; lower the minimum"),
        );
    }
    (
        min_to_run,
        report.optional(format!("{at}/guides"), product.guides, 1..=MAX_GUIDES),
    )
}
