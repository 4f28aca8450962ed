//! The names of ticket types in the visitor's language, and the part of a form that asks for their numbers.

use maud::{Markup, html};
use rotunda_languages::{Language, UnitNaming, t};

use super::layout::catalogue_text;
use super::offer::Offer;
use super::selection::{Selection, unit_field};
use super::{conditions, fees, prices};
use crate::model::{Per, Unit, WEB};

/// A number of each plural category of the shop's languages. `form.js` has the same list.
const PLURAL_SAMPLES: [u32; 5] = [1, 2, 3, 11, 100];

/// Whether few visitors need this unit, so that the form folds it away.
pub(super) fn is_special(unit: &Unit) -> bool {
    unit.requires.is_some() || (unit.kind == "OTHER" && unit.price.amount == 0 && unit.suggested_price.is_none())
}

/// `all` are the units of the same product.
fn naming<'a>(unit: &'a Unit, all: &[Unit]) -> UnitNaming<'a> {
    UnitNaming {
        id: &unit.id,
        kind: &unit.kind,
        name: unit.name.as_deref(),
        is_only_of_its_kind: all.iter().filter(|other| other.kind == unit.kind).count() == 1,
    }
}

/// The name of a unit, with its language if the name is from the catalogue.
pub(super) fn name<'a>(language: &Language, unit: &'a Unit, all: &[Unit]) -> (String, Option<&'a str>) {
    let (name, is_from_catalogue) = language.unit_name(naming(unit, all));
    (name, unit.language.as_deref().filter(|_| is_from_catalogue))
}

/// `2 adults`, or `2 × Night owl` with a name of the catalogue.
pub(super) fn counted(language: &Language, unit: &Unit, all: &[Unit], count: u32) -> String {
    language.unit_counter(naming(unit, all))(count).into_owned()
}

/// `up to 1 for 10 pupils`, for each unit that allows tickets of this one.
pub(super) fn allowances(language: &Language, offer: &Offer, unit: &Unit) -> Vec<String> {
    let allowance = |other: &Unit| {
        let ratio = unit.max_per.get(&other.id)?;
        let mut multiples = (1..=10_000_u32).map(|per| (ratio * f64::from(per), per));
        let (count, per) = multiples.find(|(count, _)| (count - count.round()).abs() < 1e-6)?;
        let others = counted(language, other, &offer.units, per);
        Some(t!(language, "up-to-per", count = count.round() as u32, others = others).into_owned())
    };
    offer.units.iter().filter_map(allowance).collect()
}

/// `2 adults, 1 child`, in the element that `form.js` keeps up to date.
pub(super) fn answer(language: &Language, offer: &Offer, selection: &Selection) -> Markup {
    let tickets = selection.tickets(offer);
    let text = language.list(tickets.map(|(unit, count)| counted(language, unit, &offer.units, count)));
    let nobody = t!(language, "nobody");
    html! {
        span #party data-separator=(t!(language, "list-separator")) data-nobody=(nobody) aria-live="polite" {
            @if text.is_empty() { (nobody) } @else { (text) }
        }
    }
}

/// A number field for each unit.
pub(super) fn fields(language: &Language, offer: &Offer, selection: &Selection) -> Markup {
    let rows = offer.units.iter().zip(&selection.party);
    let (special, ordinary): (Vec<_>, Vec<_>) = rows.partition(|(unit, _)| is_special(unit));
    let list = |rows: &[(&Unit, &Option<u32>)]| {
        html! { ul.people { @for (unit, count) in rows { (row(language, offer, unit, **count)) (selection.choices.rows(language, offer, unit)) } } }
    };
    let is_open = ordinary.is_empty() || special.iter().any(|(_, count)| **count != Some(0));
    html! {
        @if !ordinary.is_empty() { (list(&ordinary)) }
        @if !special.is_empty() {
            details open[is_open] {
                summary { (t!(language, "more-units")) }
                (list(&special))
                @if special.iter().any(|(unit, _)| unit.requires.is_some()) {
                    p.field {
                        label for="claim" { (t!(language, "claim")) }
                        input #claim name="claim" dir="ltr" maxlength="1000" autocomplete="off" autocapitalize="off"
                            spellcheck="false" value=[&selection.claim];
                    }
                }
            }
        }
        (fees::sentences(language, offer))
        @if let Some(text) = conditions::units_at_counter(language, offer) { p.quiet { (text) } }
    }
}

fn row(language: &Language, offer: &Offer, unit: &Unit, count: Option<u32>) -> Markup {
    let (field, (name, tag)) = (unit_field(&unit.id), name(language, unit, &offer.units));
    let max = unit.max_quantity.unwrap_or(u32::MAX).min(offer.limits().1);
    let samples = PLURAL_SAMPLES.map(language.unit_counter(naming(unit, &offer.units)));
    let isolated = language.isolate(&name);
    html! {
        li {
            label for=(field) {
                b { (catalogue_text(language, &name, tag)) } " "
                span.quiet { (facts(language, offer, unit)) }
            }
            span.step {
                button type="button" data-step="-1" aria-label=(t!(language, "fewer", unit = &isolated)) { "−" }
                input id=(field) name=(field) type="number" inputmode="numeric" min="0" max=(max) value=[count]
                    data-price=(unit.price.amount) data-counts=(samples.join("\t"));
                button type="button" data-step="1" aria-label=(t!(language, "more", unit = &isolated)) { "+" }
            }
        }
    }
}

/// `13 to 17 years, €7`. The catalogue's description replaces the ages.
fn facts(language: &Language, offer: &Offer, unit: &Unit) -> Markup {
    let ages = match (unit.min_age, unit.max_age) {
        _ if unit.description.is_some() => None,
        (Some(min), Some(max)) => Some(t!(language, "ages", min = min, max = max)),
        (Some(min), None) if unit.kind != "ADULT" => Some(t!(language, "ages-from", min = min)),
        (None, Some(max)) => Some(t!(language, "ages-up-to", max = max)),
        _ => None,
    };
    let persons = match unit.max_pax {
        Some(max) => Some(t!(language, "persons-range", min = unit.pax, max = max)),
        None => (unit.pax > 1).then(|| t!(language, "persons", count = unit.pax)),
    };
    let proof = unit.id_required.then(|| t!(language, "with-proof"));
    let facts = [ages, persons, proof].into_iter().flatten().map(Into::into);
    let price = match offer.pass {
        Some(_) => language.price(unit.price.amount, offer.currency()),
        None => prices::list_price(
            language,
            &offer.stops[0].product,
            unit,
            WEB,
            &[Per::Ticket],
            offer.currency(),
        ),
    };
    let group = prices::group_size(offer, Some(unit)).filter(|_| unit.price.amount > 0);
    let group = group.map(|count| t!(language, "group-price", count = count).into_owned());
    let facts = language.list(
        facts
            .chain(allowances(language, offer, unit))
            .chain([price])
            .chain(group),
    );
    html! {
        @if let Some(text) = &unit.description {
            (catalogue_text(language, text.trim_end_matches(['.', '。']), unit.language.as_deref()))
            (t!(language, "list-separator"))
        }
        (facts)
    }
}
