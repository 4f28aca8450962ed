//! Prices before the hold, with their fees. Those of a product with price rules depend on the time or on the size of
//! the group. A bundle has its own prices.
//!
//! An order of such a product always carries the total that the visitor saw, in the field `max_total`. `form.js` sets
//! it; a form without it leads to the page that checks the order, which has the field.

use maud::{Markup, html};
use rotunda_languages::{Currency, Language, t};

use super::layout::GAP;
use super::offer::Offer;
use super::schedule::Schedule;
use super::selection::{DayChoice, Selection, unit_field};
use super::visit::Visit;
use super::{extras, fees, opening, people};
use crate::api::Failure;
use crate::model::{Fee, Per, PriceRule, Product, Slot, Unit, WEB};

/// The field with the total that the visitor saw, in minor units.
pub(super) const MAX_TOTAL: &str = "max_total";

/// The API takes a party of at most this many units.
const MAX_QUERIED_UNITS: usize = 16;

/// Whether only slots have the offer's prices.
pub(super) fn vary(offer: &Offer) -> bool {
    offer.pass.is_none() && offer.stops[0].product.price_rules_in(WEB).next().is_some()
}

/// Whether a single ticket can cost something else than [`usual`] says.
pub(super) fn vary_by_time(product: &Product, channel: &str) -> bool {
    let is_exact = |rule: &PriceRule| rule.is_price_of_channel() && rule.basis_points == 0;
    product
        .price_rules_in(channel)
        .any(|rule| rule.min_quantity.is_none() && !is_exact(rule))
}

/// The fewest tickets that get a group price for this unit, or for any.
pub(super) fn group_size(offer: &Offer, unit: Option<&Unit>) -> Option<u32> {
    let rules = offer.stops[0].product.price_rules_in(WEB);
    let rules = rules.filter(|rule| offer.pass.is_none() && unit.is_none_or(|unit| rule.concerns(&unit.id)));
    rules.filter_map(|rule| rule.min_quantity).min()
}

/// The total that the visitor saw, if the form has one.
pub(super) fn shown_total(visit: &Visit<'_>) -> Option<i64> {
    visit.field(MAX_TOTAL)?.parse().ok().filter(|total| *total >= 0)
}

/// The list price of a unit, after the rules that always apply in a channel.
pub(super) fn usual(product: &Product, unit: &Unit, channel: &str) -> i64 {
    let (mut price, mut basis_points) = (unit.price.amount, 10_000);
    let rules = product.price_rules_in(channel);
    for rule in rules.filter(|rule| rule.is_price_of_channel() && rule.concerns(&unit.id)) {
        price = rule.prices.get(&unit.id).map_or(price, |set| set.amount);
        basis_points += rule.basis_points;
    }
    price.saturating_mul(basis_points.max(0)).saturating_add(5_000) / 10_000
}

/// The usual or suggested price of one ticket, and its fees of these kinds.
pub(super) fn of_one_ticket(product: &Product, unit: &Unit, channel: &str, kinds: &[Per]) -> (i64, i64) {
    let price = unit
        .suggested_price
        .map_or_else(|| usual(product, unit, channel), |price| price.amount);
    (
        price,
        kinds
            .iter()
            .map(|per| fees::on_ticket(product, channel, *per, price))
            .sum(),
    )
}

/// `€14`, `usually €14` if price rules may change it, or `suggested €14`. It includes the fees of these kinds.
pub(super) fn list_price(
    language: &Language,
    product: &Product,
    unit: &Unit,
    channel: &str,
    kinds: &[Per],
    currency: Currency<'_>,
) -> String {
    let (ticket, fees) = of_one_ticket(product, unit, channel, kinds);
    let price = language.price(ticket.saturating_add(fees), currency);
    if unit.suggested_price.is_some() {
        t!(language, "price-suggested", price = price).into_owned()
    } else if ticket > 0 && vary_by_time(product, channel) {
        t!(language, "price-usually", price = price).into_owned()
    } else {
        price
    }
}

/// The price of a unit in a slot; without a slot, its list price.
pub(super) fn of_unit(unit: &Unit, slot: Option<&Slot>) -> i64 {
    let prices = slot.map_or(&[][..], |slot| &slot.prices);
    let listed = prices.iter().find(|listed| listed.unit == unit.id);
    listed.map_or(unit.price, |listed| listed.price).amount
}

/// The chosen slot with its present prices; `None` if prices do not vary, or the slot is no longer sold.
pub(super) async fn chosen_slot(
    visit: &Visit<'_>,
    offer: &Offer,
    selection: &Selection,
) -> Result<Option<Slot>, Failure> {
    let (stop, when) = (&offer.stops[0], &selection.when[0]);
    let Some(start) = when.starts_at().filter(|_| vary(offer)) else {
        return Ok(None);
    };
    let day = DayChoice::Day(opening::service_day(&stop.venue, start.local));
    let slots = Schedule::load(visit, stop, day, &offer.window, Party { offer, selection })
        .await?
        .slots;
    Ok(slots.into_iter().find(|slot| when.slot.as_ref() == Some(&slot.id)))
}

/// The visitors for whom a form shows the price of each time.
#[derive(Clone, Copy)]
pub(super) struct Party<'a> {
    pub(super) offer: &'a Offer,
    pub(super) selection: &'a Selection,
}

impl Party<'_> {
    /// The parameter that asks the API for this party's prices; empty unless it can get a group price.
    pub(super) fn query(&self) -> String {
        let tickets = || self.selection.tickets(self.offer);
        let count = tickets().map(|(_, count)| count).fold(0, u32::saturating_add);
        let is_group = group_size(self.offer, None).is_some_and(|min| (min..=self.offer.limits().1).contains(&count));
        if !is_group {
            return String::new();
        }
        let units = tickets()
            .take(MAX_QUERIED_UNITS)
            .map(|(unit, count)| format!("{}:{count}", unit.id));
        format!("&units={}", units.collect::<Vec<_>>().join(","))
    }

    /// The price and the number of each of the party's units.
    fn tickets(&self, slot: Option<&Slot>) -> impl Iterator<Item = (i64, u32)> {
        let price = move |unit: &Unit| {
            let (named, listed) = (self.selection.choices.amount(unit), of_unit(unit, slot));
            // A slot's price is the least that a visitor can name.
            named
                .filter(|named| slot.is_none() || *named > listed)
                .unwrap_or(listed)
        };
        self.selection
            .tickets(self.offer)
            .map(move |(unit, count)| (price(unit), count))
    }

    /// The party's fees, and how often it pays each.
    fn fees(&self, slot: Option<&Slot>) -> impl Iterator<Item = (&Fee, u32)> {
        let fees = fees::of(self.offer).map(move |fee| (fee, fees::quantity(fee, self.tickets(slot))));
        fees.filter(|(_, count)| *count > 0)
    }

    fn amounts(&self, slot: Option<&Slot>) -> impl Iterator<Item = i64> {
        let fees = self.fees(slot).map(|(fee, count)| (fee.amount.amount, count));
        self.tickets(slot)
            .chain(fees)
            .map(|(price, count)| price.saturating_mul(count.into()))
    }

    /// What the party pays for tickets and fees in a slot, in minor units.
    pub(super) fn total(&self, slot: Option<&Slot>) -> i64 {
        self.amounts(slot).fold(0, i64::saturating_add)
    }

    /// `2 adults` and so on, for each of the party's units.
    pub(super) fn counted(&self, language: &Language) -> Vec<String> {
        let texts = self.selection.tickets(self.offer).map(|(unit, count)| {
            let tickets = people::counted(language, unit, &self.offer.units, count);
            language.with_people(tickets, count, self.selection.choices.pax(unit))
        });
        texts.collect()
    }

    /// Text and amount for each unit and each fee.
    pub(super) fn bill_rows(&self, language: &Language, slot: Option<&Slot>) -> Vec<(String, i64)> {
        let fees = self
            .fees(slot)
            .map(|(fee, count)| extras::counted(language, &fee.name, count));
        self.counted(language)
            .into_iter()
            .chain(fees)
            .zip(self.amounts(slot))
            .collect()
    }

    /// The total in a time's button. `form.js` computes it again from `data-prices` when the party changes.
    pub(super) fn in_button(&self, language: &Language, slot: &Slot) -> Markup {
        let price = |unit: &Unit| format!("{}={}", unit_field(&unit.id), of_unit(unit, Some(slot)));
        let prices: Vec<String> = self.offer.units.iter().map(price).collect();
        let has_tickets = self.selection.tickets(self.offer).next().is_some();
        let total = has_tickets.then(|| language.price(self.total(Some(slot)), self.offer.currency()));
        html! { small.price data-prices=(prices.join("&")) { (total.unwrap_or_default()) } }
    }
}

/// The field `max_total`. It is sent only once `form.js` has filled it in, and tells the script how to write prices.
/// For a group, the script gets new prices from the offer's form.
pub(super) fn field(visit: &Visit<'_>, offer: &Offer) -> Markup {
    let (language, currency, group) = (visit.language, offer.currency(), group_size(offer, None));
    html! {
        input #max-total type="hidden" name=(MAX_TOTAL) disabled data-free=(t!(language, "free"))
            data-template=(language.with_currency(GAP, currency.code))
            data-group=[group] data-form=[group.map(|_| offer.path(visit))]
            data-digits=(currency.digits) data-locale=(language.locale);
    }
}
