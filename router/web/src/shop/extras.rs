//! The goods in a form: what a visitor has chosen of them, and the fields that ask for it.
//!
//! A good with a fixed price has the field `g.GOOD` for its quantity. For a good whose amount the buyer names,
//! `g.GOOD.amount` has a suggested amount in minor units, and `g.GOOD.other` a typed one, which takes precedence.

use http::Method;
use maud::{Markup, html};
use rotunda_languages::{Currency, Language, t};
use serde_json::json;

use super::layout::{Mistake, catalogue_text};
use super::selection::number;
use super::visit::{Fields, Visit, with_query};
use super::{Outcome, amount, order};
use crate::api::Failure;
use crate::model::{Good, GoodKind, GoodLine, OrderId, Venue};

/// Below this number, a good says how many are left.
const COUNTED_STOCK: u32 = 10;

/// What a visitor wants of one good.
#[derive(Clone, Debug)]
pub(super) struct Wish {
    pub(super) good: Good,
    /// `None` if a field is not a number. 0 or 1 for a good whose amount the buyer names.
    pub(super) quantity: Option<u32>,
    /// The price of one, in minor units.
    amount: i64,
    /// The amount as it was typed.
    typed: Option<String>,
}

fn field(good: &str, suffix: &str) -> String {
    format!("g.{good}{suffix}")
}

/// `Catalogue`, or `2 × Catalogue`.
pub(super) fn counted(language: &Language, name: &str, quantity: u32) -> String {
    match quantity {
        1 => language.isolate(name),
        _ => t!(language, "named-count", count = quantity, name = language.isolate(name)).into_owned(),
    }
}

/// The fields with which a form asks for a line of an order again. The good's definition decides which one is read.
pub(super) fn fields_of_line(line: &GoodLine) -> Fields {
    let mut fields = vec![(field(&line.good, ""), line.quantity.to_string())];
    if line.kind != GoodKind::Item {
        fields.push((field(&line.good, ".amount"), line.unit_price.amount.to_string()));
    }
    fields
}

/// The id of the words that say why a good cannot be bought.
fn why_not(good: &Good) -> Option<&'static str> {
    match (good.on_sale, good.left) {
        (Some(false), _) => Some("good-other-days"),
        (_, Some(0)) => Some("good-sold-out"),
        _ => None,
    }
}

/// The fixed price of a good for its label on the museum's page, or `sold out`.
pub(super) fn label_price(language: &Language, good: &Good, currency: Currency<'_>) -> String {
    match why_not(good) {
        Some(why) => t!(language, why).into_owned(),
        None => good
            .price
            .map(|price| language.price(price.amount, currency))
            .unwrap_or_default(),
    }
}

/// Places an order of goods without tickets, or leads back to their form with the field `refused`.
pub(super) async fn order_alone(visit: &Visit<'_>, venue: &Venue, wishes: &[Wish], is_right: bool) -> Outcome {
    let back = |refused: String| {
        let fields: Fields = wishes
            .iter()
            .map(Wish::field)
            .chain([("refused".to_owned(), refused)])
            .collect();
        Ok(visit.go_to(&with_query(visit.path(), &fields)))
    };
    let Some(key) = visit.key().filter(|_| is_right) else {
        return back("form".to_owned());
    };
    let goods: Vec<_> = wishes.iter().map(|wish| wish.request(venue.currency())).collect();
    let wanted = json!({ "venue": venue.id, "goods": goods });
    match visit.api.send(Method::POST, "/v1/orders", Some(key), &wanted).await {
        Ok(OrderId { id }) => Ok(visit.go_to(&order::address(visit, &id))),
        Err(Failure::Refused(refusal)) => back(refusal.code),
        Err(failure) => Err(failure),
    }
}

/// Says that the museum has refused [`order_alone`], for a form that has no mistake.
pub(super) fn refusal(visit: &Visit<'_>, field: &str) -> Option<Mistake> {
    // The key of a form that was changed after it had been sent is used up, and the page has a new one.
    let is_refused = !matches!(visit.field("refused")?, "form" | "idempotency_key_reused");
    is_refused.then(|| Mistake::new(t!(visit.language, "goods-refused"), field))
}

impl Wish {
    pub(super) fn read(visit: &Visit<'_>, good: &Good, currency: Currency<'_>) -> Self {
        let value = |suffix| visit.field(&field(&good.id, suffix));
        let typed = value(".other").filter(|_| good.price.is_none());
        let (quantity, amount) = match good.price {
            Some(price) => (value("").map_or(Some(0), number), price.amount),
            None => {
                let named = match typed {
                    Some(text) => amount::read(text, currency.digits),
                    None => value(".amount").map_or(Some(0), |amount| amount.parse().ok()),
                };
                (named.map(|amount| u32::from(amount != 0)), named.unwrap_or(0))
            }
        };
        Self {
            good: good.clone(),
            typed: typed.map(str::to_owned),
            quantity,
            amount,
        }
    }

    /// The same wish, for at least one. Without an amount, it has the first that the good suggests.
    pub(super) fn or_suggested(self) -> Self {
        let suggested = self.good.price.or(self.good.suggested.first().copied());
        match (self.quantity, &self.typed, suggested) {
            (Some(0), None, Some(suggested)) => Self {
                quantity: Some(1),
                amount: suggested.amount,
                ..self
            },
            _ => self,
        }
    }

    pub(super) fn is_chosen(&self) -> bool {
        self.quantity != Some(0)
    }

    /// A good of other days is shown only to a visitor who has chosen it.
    pub(super) fn is_shown(&self) -> bool {
        self.good.on_sale != Some(false) || self.is_chosen()
    }

    /// In minor units; 0 if a field is not a number, or the good cannot be bought.
    pub(super) fn total(&self) -> i64 {
        let quantity = self.quantity.filter(|_| why_not(&self.good).is_none());
        self.amount.saturating_mul(quantity.unwrap_or(0).into())
    }

    /// Text and amount for a bill.
    pub(super) fn bill_row(&self, language: &Language) -> (String, i64) {
        let text = counted(language, &self.good.name, self.quantity.unwrap_or(0));
        (text, self.total())
    }

    /// The field from which [`Wish::read`] reads this wish again.
    pub(super) fn field(&self) -> (String, String) {
        let id = &self.good.id;
        match (&self.typed, self.good.price) {
            (Some(typed), _) => (field(id, ".other"), typed.clone()),
            (None, Some(_)) => (field(id, ""), self.quantity.unwrap_or(0).to_string()),
            (None, None) => (field(id, ".amount"), self.amount.to_string()),
        }
    }

    /// An element of `goods` of an order.
    pub(super) fn request(&self, currency: Currency<'_>) -> serde_json::Value {
        let mut wanted = json!({ "good": self.good.id, "quantity": self.quantity });
        if self.good.price.is_none() {
            wanted["amount"] = json!({ "amount": self.amount, "currency": currency.code });
        }
        wanted
    }

    /// What the catalogue forbids. With `is_required`, the visitor must choose this good.
    pub(super) fn mistake(&self, language: &Language, currency: Currency<'_>, is_required: bool) -> Option<Mistake> {
        let (good, name) = (&self.good, language.isolate(&self.good.name));
        if !self.is_chosen() && !is_required {
            return None;
        }
        if let Some(why) = why_not(good) {
            let text = t!(language, "good-dropped", good = name, why = t!(language, why));
            return Some(Mistake::new(text, field(&good.id, "")));
        }
        if let Some(left) = good.left.filter(|left| self.quantity > Some(*left)) {
            let text = t!(language, "good-short", good = name, count = left);
            return Some(Mistake::new(text, field(&good.id, "")));
        }
        if good.price.is_some() {
            let text = match self.quantity {
                None | Some(0) => t!(language, "not-a-number", unit = name),
                Some(count) if count <= good.max_quantity => return None,
                Some(_) => t!(language, "too-many-of", unit = name, max = good.max_quantity),
            };
            return Some(Mistake::new(text, field(&good.id, "")));
        }
        let (min, max) = (good.min_amount.amount, good.max_amount.amount);
        (self.quantity != Some(1) || !(min..=max).contains(&self.amount)).then(|| {
            let (min, max) = (language.price(min, currency), language.price(max, currency));
            let text = t!(language, "amount-wrong", good = name, min = min, max = max);
            Mistake::new(text, field(&good.id, ".other"))
        })
    }

    /// The fields for this good. With `is_required`, they do not offer to choose nothing.
    pub(super) fn inputs(&self, language: &Language, currency: Currency<'_>, is_required: bool) -> Markup {
        if let Some(why) = why_not(&self.good) {
            let name = catalogue_text(language, &self.good.name, self.good.language.as_deref());
            return html! { p.quiet.gone id=(field(&self.good.id, "")) { b { (name) } " " (t!(language, why)) } };
        }
        match self.good.price {
            Some(_) => self.stepper(language, currency, is_required),
            None => self.amounts(language, currency, is_required),
        }
    }

    fn stepper(&self, language: &Language, currency: Currency<'_>, is_required: bool) -> Markup {
        let (good, tag) = (&self.good, self.good.language.as_deref());
        let (field, name) = (field(&good.id, ""), language.isolate(&good.name));
        // The page of a gift card, where the good is required, has no script for the buttons.
        let has_buttons = !is_required;
        html! {
            ul.people { li {
                label for=(field) {
                    b { (catalogue_text(language, &good.name, tag)) } " "
                    span.quiet {
                        @if let Some(text) = good.description.as_ref().filter(|_| !is_required) {
                            (catalogue_text(language, text.trim_end_matches(['.', '。']), tag))
                            (t!(language, "list-separator"))
                        }
                        (language.price(self.amount, currency))
                        @if let Some(left) = good.left.filter(|left| *left < COUNTED_STOCK) {
                            (t!(language, "list-separator")) (t!(language, "places-left", count = left))
                        }
                    }
                }
                span.step {
                    @if has_buttons {
                        button type="button" data-step="-1" aria-label=(t!(language, "fewer", unit = &name)) { "−" }
                    }
                    input id=(field) name=(field) type="number" inputmode="numeric" min=(u8::from(is_required))
                        max=(good.max_quantity.min(good.left.unwrap_or(u32::MAX))) value=[self.quantity] data-price=(self.amount);
                    @if has_buttons {
                        button type="button" data-step="1" aria-label=(t!(language, "more", unit = &name)) { "+" }
                    }
                }
            } }
        }
    }

    fn amounts(&self, language: &Language, currency: Currency<'_>, is_required: bool) -> Markup {
        let (good, tag) = (&self.good, self.good.language.as_deref());
        let (choice, other) = (field(&good.id, ".amount"), field(&good.id, ".other"));
        let (min, max) = (good.min_amount.amount, good.max_amount.amount);
        let chosen = self.typed.is_none().then_some(self.amount);
        // An amount from an earlier order, or one that is suggested no longer, gets a button too.
        let earlier = chosen.filter(|amount| (min..=max).contains(amount));
        let mut amounts: Vec<i64> = good.suggested.iter().map(|money| money.amount).chain(earlier).collect();
        amounts.extend((!is_required && !amounts.is_empty()).then_some(0));
        amounts.sort_unstable();
        amounts.dedup();
        let (min, max) = (language.price(min, currency), language.price(max, currency));
        let question = if amounts.is_empty() {
            "own-amount"
        } else {
            "other-amount"
        };
        html! {
            fieldset.amount {
                legend.unseen[is_required] { (catalogue_text(language, &good.name, tag)) }
                @if let Some(text) = good.description.as_ref().filter(|_| !is_required) {
                    p.quiet { (catalogue_text(language, text, tag)) }
                }
                div.times {
                    @for amount in amounts {
                        label {
                            input type="radio" name=(choice) value=(amount) checked[chosen == Some(amount)];
                            span { @if amount == 0 { (t!(language, "no-amount")) } @else { (language.price(amount, currency)) } }
                        }
                    }
                }
                p.field {
                    label for=(other) { (t!(language, question, min = min, max = max)) }
                    input id=(other) name=(other) inputmode="decimal" dir="ltr" maxlength="20" autocomplete="off"
                        value=[&self.typed];
                }
            }
        }
    }
}

/// The part of the form for tickets that offers goods. It is folded away until the visitor chooses one.
pub(super) fn section(language: &Language, currency: Currency<'_>, wishes: &[Wish]) -> Markup {
    let shown = || wishes.iter().filter(|wish| wish.is_shown());
    let has = |kind| shown().any(|wish| wish.good.kind == kind);
    let heading = match (has(GoodKind::Item), has(GoodKind::Donation)) {
        (false, false) => return html! {},
        (true, true) => "add-extras-or-donation",
        (true, false) => "add-extras",
        (false, true) => "add-donation",
    };
    html! {
        details #extras open[wishes.iter().any(Wish::is_chosen)] {
            summary { (t!(language, heading)) }
            @for wish in shown() { (wish.inputs(language, currency, false)) }
        }
    }
}
