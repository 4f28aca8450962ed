//! What a visitor chooses about a ticket type besides its number: the field `p.UNIT` has the people on each family
//! ticket, and `a.UNIT` the price that the visitor wishes to pay for each ticket, as it was typed.

use maud::{Markup, html};
use rotunda_languages::{Currency, Language, t};

use super::layout::Mistake;
use super::offer::Offer;
use super::selection::number;
use super::visit::{Fields, Visit};
use super::{amount, fees, people, prices};
use crate::model::{Item, Per, Unit, WEB};

/// The choices for all units of an offer.
#[derive(Clone, Debug)]
pub(super) struct Choices {
    /// The first field of a name counts.
    fields: Fields,
    digits: u8,
}

fn pax_field(unit: &str) -> String {
    format!("p.{unit}")
}

fn amount_field(unit: &str) -> String {
    format!("a.{unit}")
}

/// The fields with which a form asks for the choices of an order's item again. `unit` is its id in the form.
pub(super) fn fields_of_item(unit: &str, item: &Item, digits: u8) -> Fields {
    let pax = item.pax.map(|pax| (pax_field(unit), pax.to_string()));
    let price = item
        .amount
        .map(|price| (amount_field(unit), amount::write(price.amount, digits)));
    pax.into_iter().chain(price).collect()
}

impl Choices {
    pub(super) fn read(visit: &Visit<'_>, offer: &Offer) -> Self {
        let fields = offer.units.iter().flat_map(Self::names);
        let fields = fields.filter_map(|name| visit.field(&name).map(|value| (name, value.to_owned())));
        Self {
            fields: fields.collect(),
            digits: offer.currency().digits,
        }
    }

    fn names(unit: &Unit) -> impl Iterator<Item = String> {
        let pax = unit.max_pax.map(|_| pax_field(&unit.id));
        pax.into_iter()
            .chain(unit.suggested_price.map(|_| amount_field(&unit.id)))
    }

    fn text(&self, name: &str) -> Option<&str> {
        let found = self.fields.iter().find(|(known, _)| known == name);
        found.map(|(_, value)| value.as_str())
    }

    /// Takes the choices that the visitor has not made from the items of an order. Returns whether all are the items'.
    pub(super) fn default_to(&mut self, items: &[&Item], units: &[Unit]) -> bool {
        let digits = self.digits;
        let fields = items
            .iter()
            .flat_map(|item| fields_of_item(&item.unit, item, digits))
            .collect();
        let present = Self { fields, digits };
        self.fields.extend_from_slice(&present.fields);
        let mut units = units
            .iter()
            .filter(|unit| items.iter().any(|item| item.unit == unit.id));
        units.all(|unit| self.pax(unit) == present.pax(unit) && self.amount(unit) == present.amount(unit))
    }

    /// The fields from which [`Choices::read`] reads the choices for this unit again.
    pub(super) fn fields(&self, unit: &Unit) -> Fields {
        let fields = Self::names(unit).filter_map(|name| self.text(&name).map(|value| (name, value.to_owned())));
        fields.collect()
    }

    /// The people on each ticket; `None` if the unit has a fixed number, or the field is wrong.
    pub(super) fn pax(&self, unit: &Unit) -> Option<u32> {
        let allowed = unit.pax..=unit.max_pax?;
        let pax = self.text(&pax_field(&unit.id)).map_or(Some(unit.pax), number);
        pax.filter(|pax| allowed.contains(pax))
    }

    /// The price of each ticket in minor units; `None` if the unit has a fixed price, or the field has no amount.
    pub(super) fn amount(&self, unit: &Unit) -> Option<i64> {
        let suggested = unit.suggested_price?.amount;
        let typed = self.text(&amount_field(&unit.id));
        typed.map_or(Some(suggested), |text| amount::read(text, self.digits))
    }

    /// Adds the choices to a line of a request.
    pub(super) fn add_to(&self, line: &mut serde_json::Value, unit: &Unit, currency: Currency<'_>) {
        if let Some(pax) = self.pax(unit) {
            line["pax"] = pax.into();
        }
        if let Some(amount) = self.amount(unit) {
            line["amount"] = serde_json::json!({ "amount": amount, "currency": currency.code });
        }
    }

    /// `lowest` is the unit's price, if it is known.
    pub(super) fn mistake(
        &self,
        language: &Language,
        offer: &Offer,
        unit: &Unit,
        lowest: Option<i64>,
    ) -> Option<Mistake> {
        let name = || language.isolate(&people::name(language, unit, &offer.units).0);
        if let (Some(max), None) = (unit.max_pax, self.pax(unit)) {
            let text = t!(language, "pax-wrong", unit = name(), min = unit.pax, max = max);
            return Some(Mistake::new(text, pax_field(&unit.id)));
        }
        let is_wrong = self.amount(unit).is_none_or(|amount| amount < lowest.unwrap_or(0));
        (unit.suggested_price.is_some() && is_wrong).then(|| {
            let min = language.money(lowest.unwrap_or(unit.price.amount), offer.currency());
            Mistake::new(
                t!(language, "own-price-wrong", unit = name(), min = min),
                amount_field(&unit.id),
            )
        })
    }

    /// The rows that follow a unit's own in the list of people.
    pub(super) fn rows(&self, language: &Language, offer: &Offer, unit: &Unit) -> Markup {
        let name = || language.isolate(&people::name(language, unit, &offer.units).0);
        let (product, currency) = (&offer.stops[0].product, offer.currency());
        html! {
            @if let Some(max) = unit.max_pax {
                @let (field, label) = (pax_field(&unit.id), t!(language, "pax-label", unit = name()));
                li.detail {
                    label for=(field) { (label) }
                    span.step {
                        button type="button" data-step="-1" aria-label=(t!(language, "fewer", unit = &*label)) { "−" }
                        input id=(field) name=(field) type="number" inputmode="numeric" min=(unit.pax) max=(max)
                            value=(self.pax(unit).unwrap_or(unit.pax));
                        button type="button" data-step="1" aria-label=(t!(language, "more", unit = &*label)) { "+" }
                    }
                }
            }
            @if let Some(suggested) = unit.suggested_price {
                @let (field, suggested) = (amount_field(&unit.id), amount::write(suggested.amount, self.digits));
                @let min = language.money(prices::usual(product, unit, WEB), currency);
                @let fee = fees::on_ticket(product, WEB, Per::Ticket, 1);
                li.detail {
                    label for=(field) {
                        (t!(language, "own-price-label", unit = name(), min = min))
                        @if fee > 0 { (t!(language, "list-separator")) (t!(language, "plus-fees", amount = language.price(fee, currency))) }
                    }
                    input id=(field) name=(field) inputmode="decimal" dir="ltr" maxlength="20" autocomplete="off"
                        placeholder=(suggested) value=(self.text(&field).unwrap_or(&suggested)) data-digits=(self.digits);
                }
            }
        }
    }
}
