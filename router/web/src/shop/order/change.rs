//! Changes the day, the time or the people of a paid order at one museum: a form, a page that names the difference in
//! price, and the exchange itself.

use maud::html;
use rotunda_languages::t;
use rotunda_languages::terms::Rule;
use serde::Deserialize;
use serde_json::json;

use super::tickets::with_codes;
use super::{Entry, Purchase, back_to_order, command, pay};
use crate::api::{Failure, Refusal};
use crate::model::{Money, Order};
use crate::response::Response;
use crate::shop::form::Form;
use crate::shop::layout::{Frame, Mistake, hidden, send_status, summary, venue_name};
use crate::shop::offer::Offer;
use crate::shop::prices::Party;
use crate::shop::selection::{DayChoice, Selection};
use crate::shop::times::Times;
use crate::shop::visit::{Fields, Visit, new_key, with_query};
use crate::shop::{Outcome, month, opening};

#[derive(Deserialize)]
struct Quote {
    difference: Money,
    fee: Option<Money>,
}

/// The places of an order at one museum, and what the visitor wants instead.
struct Change<'a> {
    purchase: &'a Purchase,
    entry: Entry<'a>,
    offer: Offer,
    selection: Selection,
    /// The number of tickets that the order has for each unit of the offer.
    present: Vec<Option<u32>>,
    /// False for a pass, and for tickets that the form could not order again.
    may_change_people: bool,
    /// Whether the sizes of families and the named prices are those of the order.
    keeps_choices: bool,
}

impl<'a> Change<'a> {
    /// `None` if the order has places at several museums and the request names none of them.
    async fn of(visit: &Visit<'_>, purchase: &'a Purchase) -> Result<Option<Self>, Failure> {
        let mut entries = purchase.entries();
        entries.retain(|entry| visit.field("venue").is_none_or(|venue| entry.venue.id == venue));
        // The products of a bundle move one by one, also at one museum.
        let is_bundle = purchase.order.bundle.is_some();
        let part = visit.field("part").filter(|_| is_bundle);
        entries.retain(|entry| part.is_none_or(|part| entry.items[0].product == part));
        let is_one_slot = entries.len() == 1;
        entries.dedup_by_key(|entry| (&entry.venue.id, is_bundle.then(|| entry.items[0].product.clone())));
        let Ok([entry]) = <[_; 1]>::try_from(entries) else {
            return Ok(None);
        };
        let offer = Offer::of_product(visit, &entry.venue.id, &entry.items[0].product).await?;
        let count = |unit: &str| {
            entry
                .items
                .iter()
                .filter(|item| item.unit == unit)
                .map(|item| item.quantity)
                .sum()
        };
        let present: Vec<_> = offer.units.iter().map(|unit| Some(count(&unit.id))).collect();
        let can_be_ordered = |id: &str| offer.units.iter().any(|unit| unit.id == id);
        let may_change_people =
            is_one_slot && purchase.order.bundle.is_none() && entry.items.iter().all(|item| can_be_ordered(&item.unit));
        let mut selection = Selection::read(visit, &offer);
        if !selection.has_party || !may_change_people {
            selection.party.clone_from(&present);
        }
        let keeps_choices = selection.choices.default_to(&entry.items, &offer.units);
        let when = &mut selection.when[0];
        if when.day == DayChoice::First {
            when.day = DayChoice::Day(opening::service_day(entry.venue, entry.start().local));
            when.slot = Some(entry.slot().to_owned());
        }
        Ok(Some(Self {
            purchase,
            entry,
            offer,
            selection,
            present,
            may_change_people,
            keeps_choices,
        }))
    }

    fn fields(&self) -> Fields {
        let mut fields = self.selection.fields(&self.offer);
        fields.extend(place(self.purchase, &self.entry));
        fields
    }

    /// Whether the same tickets only move to another slot. Tickets that require a claim are ordered again instead,
    /// because the museum needs the claim for the new slot.
    fn keeps_people(&self) -> bool {
        let mut tickets = self.selection.tickets(&self.offer);
        let is_plain = self.selection.party == self.present && tickets.all(|(unit, _)| unit.requires.is_none());
        is_plain && self.keeps_choices || !self.may_change_people
    }

    /// The body of the request that exchanges the places.
    fn request(&self, keeps_people: bool) -> serde_json::Value {
        match keeps_people {
            true => json!({ "venue": self.entry.venue.id, "slot": self.selection.when[0].slot }),
            false => json!({ "venue": self.entry.venue.id, "lines": self.selection.lines(&self.offer) }),
        }
    }

    fn frame(&self, visit: &Visit<'_>) -> Frame<'a> {
        let language = visit.language;
        Frame {
            bar: html! { a href=(super::address(visit, &self.purchase.order.id)) { (t!(language, "your-tickets")) } },
            ..Frame::of(visit, self.entry.venue, t!(language, "change-visit"))
        }
    }

    async fn form(&self, visit: &Visit<'_>, mistakes: &[Mistake]) -> Outcome {
        let language = visit.language;
        let form = Form::load(visit, &self.offer, &self.selection).await?;
        let link = |day: DayChoice| {
            let mut fields = self.selection.party_fields(&self.offer);
            fields.extend(place(self.purchase, &self.entry));
            fields.extend(day.text().map(|day| ("day".to_owned(), day)));
            with_query(visit.path(), &fields)
        };
        let times = Times {
            own: Some(self.entry.slot()),
            // The next page names the difference in price.
            party: None,
            ..form.times(0)
        };
        let day = form.schedules[0].day.map(|day| day.to_string()).unwrap_or_default();
        let main = html! {
            (summary(language, mistakes))
            section #day {
                h1 { (t!(language, "change-visit")) " " (form.day_answer(0)) }
                (month::table(language, &t!(language, "day"), &form.schedules[0], &link))
            }
            form #choice action=(visit.path()) {
                (hidden(&place(self.purchase, &self.entry)))
                (hidden(&[("day", day.as_str()), ("step", "check")]))
                @if self.may_change_people { (form.people()) }
                (form.time(&times))
                div.pay {
                    button.main { (t!(language, "continue")) }
                    p.quiet { (t!(language, "price-next")) }
                }
            }
        };
        let frame = Frame {
            script: "form.js",
            ..self.frame(visit)
        };
        Ok(frame.render(visit, &main))
    }

    fn check_page(&self, visit: &Visit<'_>, quote: &Quote) -> Response {
        let difference = quote.difference.amount;
        let (language, offer) = (visit.language, &self.offer);
        let amount = language.money(difference.saturating_abs(), self.purchase.currency());
        let product = &offer.stops[0].product;
        let new_when = self.selection.when[0]
            .starts_at()
            .map(|start| super::when(language, Some(product), start));
        let selection = &self.selection;
        let new_party = language.list(Party { offer, selection }.counted(language));
        let old_party = language.list(self.entry.items.iter().map(|item| self.entry.counted(language, item)));
        let mut fields = self.fields();
        fields.extend(self.selection.claim.clone().map(|claim| ("claim".to_owned(), claim)));
        // Decided here, so that a retry sends the same request although the order has changed by then.
        if self.keeps_people() {
            fields.push(("keep".to_owned(), "people".to_owned()));
        }
        fields.push(("key".to_owned(), new_key()));
        let main = html! {
            section {
                h1 { (t!(language, "check-change")) " " span { (venue_name(visit, self.entry.venue)) } }
                dl.facts {
                    dt { (t!(language, "before")) } dd { (self.entry.when(language)) br; (old_party) }
                    dt { (t!(language, "after")) } dd { strong { (new_when.unwrap_or_default()) br; (new_party) } }
                }
                p { (t!(language, "new-codes")) }
                @if matches!(self.purchase.rules(language, &self.entry).refund, Some(Rule::Steps(_))) {
                    p { (t!(language, "terms-after-change")) }
                }
                @if let Some(fee) = &quote.fee {
                    p { (t!(language, "terms-in-change", amount = language.money(fee.amount, self.purchase.currency()))) }
                }
            }
            form.pay method="post" action=(visit.path()) {
                (hidden(&fields))
                button.main {
                    @match difference {
                        0 => (t!(language, "change-free")),
                        1.. => (t!(language, "change-and-pay", amount = amount)),
                        _ => (t!(language, "change-with-refund", amount = amount)),
                    }
                }
                (send_status(language))
                p.row { a.button href=(with_query(visit.path(), &self.fields())) { (t!(language, "choose-other-time")) } }
            }
        };
        self.frame(visit).render(visit, &main)
    }
}

/// The fields by which [`Change::of`] finds an entry.
fn place(purchase: &Purchase, entry: &Entry<'_>) -> Fields {
    let mut fields = vec![("venue".to_owned(), entry.venue.id.clone())];
    if purchase.order.bundle.is_some() {
        fields.push(("part".to_owned(), entry.items[0].product.clone()));
    }
    fields
}

/// The text for a refusal of an exchange, and the field that it is about.
fn mistake(visit: &Visit<'_>, code: &str) -> Mistake {
    let (text, field) = match code {
        "nothing_to_rebook" => ("change-nothing", "time"),
        "sold_out" | "slot_closed" | "unknown_slot" | "not_on_sale" => ("change-sold-out", "time"),
        "not_changeable" => ("terms-no-change", "time"),
        "not_refundable" => ("terms-no-fewer", "people"),
        "answers_required" => ("change-needs-answers", "time"),
        "notice_too_short" => ("notice-refused", "day"),
        "outside_bundle_dates" => ("bundle-refused", "day"),
        "wrong_channel" => ("channel-refused", "time"),
        "invalid_amount" => ("own-price-refused", "people"),
        "invalid_claim" | "claim_required" => ("claim-wrong", "claim"),
        _ => ("change-refused", "time"),
    };
    Mistake::new(t!(visit.language, text), field)
}

pub(in crate::shop) async fn show(visit: &Visit<'_>) -> Outcome {
    let mut purchase = Purchase::load(visit).await?;
    purchase.retain_changeable();
    if purchase.entries().is_empty() {
        return Ok(back_to_order(visit, None));
    }
    let Some(change) = Change::of(visit, &purchase).await? else {
        return Ok(choose_museum(visit, &purchase));
    };
    if let Some(code) = visit.field("refused") {
        return change.form(visit, &[mistake(visit, code)]).await;
    }
    if visit.field("step").is_none() {
        return change.form(visit, &[]).await;
    }
    let keeps_people = change.keeps_people();
    let mut mistakes = change.selection.mistakes(visit.language, &change.offer);
    mistakes.retain(|mistake| !keeps_people || mistake.field == "time");
    if !mistakes.is_empty() {
        return change.form(visit, &mistakes).await;
    }
    let mut request = change.request(keeps_people);
    request["dry_run"] = true.into();
    match command(visit, "rebook", &request).await {
        Ok(quote) => Ok(change.check_page(visit, &quote)),
        Err(Failure::Refused(Refusal { code, .. })) => change.form(visit, &[mistake(visit, &code)]).await,
        Err(failure) => Err(failure),
    }
}

fn choose_museum(visit: &Visit<'_>, purchase: &Purchase) -> Response {
    let language = visit.language;
    let main = html! {
        section {
            h1 { (t!(language, "change-visit")) " " span { (t!(language, "choose-museum")) } }
            ul.labels {
                @for entry in purchase.entries() {
                    li {
                        a href=(with_query(visit.path(), &place(purchase, &entry))) {
                            strong { (venue_name(visit, entry.venue)) } " " small { (entry.product_heading(language)) br; (entry.when(language)) }
                        }
                    }
                }
            }
        }
    };
    purchase.frame(visit, t!(language, "change-visit")).render(visit, &main)
}

pub(in crate::shop) async fn change(visit: &Visit<'_>) -> Outcome {
    let purchase = Purchase::load(visit).await?;
    let Some(change) = Change::of(visit, &purchase).await? else {
        return Ok(back_to_order(visit, None));
    };
    match command::<Order>(visit, "rebook", &change.request(visit.field("keep").is_some())).await {
        Ok(order) if order.exchange.is_some() => pay::begin(visit, &order).await,
        Ok(order) => Ok(with_codes(back_to_order(visit, Some("note-changed")), &order)),
        Err(Failure::Refused(Refusal { code, .. })) => {
            let mut fields = change.fields();
            fields.push(("refused".to_owned(), code));
            Ok(visit.go_to(&with_query(visit.path(), &fields)))
        }
        Err(failure) => Err(failure),
    }
}
