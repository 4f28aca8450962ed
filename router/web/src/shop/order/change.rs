//! Changes the day, the time or the people of a paid order at one museum: a form, a page that names the difference in
//! price, and the exchange itself.

use std::collections::BTreeSet;

use jiff::civil::Date;
use maud::{Markup, html};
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
use crate::shop::offer::{Offer, Stop};
use crate::shop::prices::Party;
use crate::shop::selection::{DayChoice, Selection, When, field_name};
use crate::shop::times::Times;
use crate::shop::visit::{Fields, Visit, new_key, with_query};
use crate::shop::window::Window;
use crate::shop::{Outcome, month, opening};

/// The field with the difference in price that the visitor saw, in minor units.
const DIFFERENCE: &str = "difference";

#[derive(Deserialize)]
struct Quote {
    difference: Money,
    fee: Option<Money>,
}

/// The places of an order at one museum, and what the visitor wants instead.
struct Change<'a> {
    purchase: &'a Purchase,
    /// One for each stop of the offer. Only a bundle has several.
    entries: Vec<Entry<'a>>,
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
    /// `None` if the order has several visits and the request names no museum.
    async fn of(visit: &Visit<'_>, purchase: &'a Purchase) -> Result<Option<Self>, Failure> {
        let mut entries = purchase.entries();
        entries.retain(|entry| visit.field("venue").is_none_or(|venue| entry.venue.id == venue));
        // The products of a bundle at one museum move together, unless the request names one.
        let is_bundle = purchase.order.bundle.is_some();
        let part = visit.field("part").filter(|_| is_bundle);
        entries.retain(|entry| part.is_none_or(|part| entry.items[0].product == part));
        let is_one_slot = entries.len() == 1;
        let mut seen = BTreeSet::new();
        entries.retain(|entry| {
            seen.insert((
                entry.venue.id.clone(),
                is_bundle.then(|| entry.items[0].product.clone()),
            ))
        });
        let Some(entry) = entries
            .first()
            .filter(|_| entries.len() == 1 || visit.field("venue").is_some())
        else {
            return Ok(None);
        };
        let mut offer = Offer::of_product(visit, &entry.venue.id, &entry.items[0].product).await?;
        for other in &entries[1..] {
            offer
                .stops
                .push(Stop::load(visit, &other.venue.id, &other.items[0].product).await?);
        }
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
        for (when, entry) in selection.when.iter_mut().zip(&entries) {
            if when.day == DayChoice::First {
                when.day = DayChoice::Day(opening::service_day(entry.venue, entry.start().local));
                when.slot = Some(entry.slot().to_owned());
            }
        }
        Ok(Some(Self {
            purchase,
            entries,
            offer,
            selection,
            present,
            may_change_people,
            keeps_choices,
        }))
    }

    /// Limits the calendars to the days that the order's bundle allows. `visits` are all those of the order.
    async fn limit_days(&mut self, visit: &Visit<'_>, visits: &[(String, String, Date)]) {
        let Some(id) = &self.purchase.order.bundle else { return };
        // The API checks the days too, so the form works without the bundle.
        let bundles = visit.bundles().await.unwrap_or_default();
        let Some(bundle) = bundles.iter().find(|bundle| bundle.id == *id) else {
            return;
        };
        let stays = |(venue, product, _): &&(String, String, Date)| {
            !self
                .offer
                .stops
                .iter()
                .any(|stop| stop.venue.id == *venue && stop.product.id == *product)
        };
        let fixed = visits.iter().filter(stays).map(|(.., day)| *day);
        self.offer.window = Window::of(bundle, self.offer.stops[0].today(visit), fixed);
    }

    fn place(&self) -> Fields {
        place(self.purchase, &self.entries)
    }

    fn fields(&self) -> Fields {
        let mut fields = self.selection.fields(&self.offer);
        fields.extend(self.place());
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
        let venue = &self.offer.home().id;
        let slots: Vec<_> = self.selection.when.iter().map(|when| &when.slot).collect();
        match (keeps_people, &slots[..]) {
            (true, [slot]) => json!({ "venue": venue, "slot": slot }),
            (true, _) => json!({ "venue": venue, "slots": slots }),
            (false, _) => json!({ "venue": venue, "lines": self.selection.lines(&self.offer) }),
        }
    }

    async fn quote(&self, visit: &Visit<'_>, keeps_people: bool) -> Result<Quote, Failure> {
        let mut request = self.request(keeps_people);
        request["dry_run"] = true.into();
        command(visit, "rebook", &request).await
    }

    /// The code for [`mistake`]. A refusal because of a good has the codes of a slot, but names no field.
    fn reason<'r>(&self, refusal: &'r Refusal) -> &'r str {
        let is_about_goods = refusal.pointer().is_empty() && self.purchase.remaining_goods().next().is_some();
        match refusal.code.as_str() {
            "sold_out" | "not_on_sale" if is_about_goods => "goods",
            code => code,
        }
    }

    /// The bundle's rule for its days, and how to get days that the other visits rule out.
    fn rule_of_days(&self, visit: &Visit<'_>) -> Markup {
        let (language, window) = (visit.language, &self.offer.window);
        html! {
            @if let Some(text) = window.sentences(language) {
                p {
                    (text)
                    @if self.purchase.museums.len() > 1 { " " (t!(language, "change-ask-museum")) }
                }
                @if self.entries.len() == 1 && self.purchase.entries().iter().filter(|entry| entry.venue.id == self.offer.home().id).count() > 1 {
                    p.row { a.button href=(with_query(visit.path(), &[("venue", &self.offer.home().id)])) { (t!(language, "change-together")) } }
                }
            }
        }
    }

    fn frame(&self, visit: &Visit<'_>) -> Frame<'a> {
        let language = visit.language;
        Frame {
            bar: html! { a href=(super::address(visit, &self.purchase.order.id)) { (t!(language, "your-tickets")) } },
            ..Frame::of(visit, self.entries[0].venue, t!(language, "change-visit"))
        }
    }

    async fn form(&self, visit: &Visit<'_>, mistakes: &[Mistake]) -> Outcome {
        let language = visit.language;
        let form = Form::load(visit, &self.offer, &self.selection).await?;
        let calendar = |index: usize, label: &str| {
            let link = |day: DayChoice| {
                let mut selection = self.selection.clone();
                selection.when[index] = When { day, slot: None };
                with_query(visit.path(), &[self.place(), selection.fields(&self.offer)].concat())
            };
            month::table(language, label, &form.schedules[index], &link)
        };
        let times = |index: usize| Times {
            own: Some(self.entries[index].slot()),
            // The next page names the difference in price.
            party: None,
            ..form.times(index)
        };
        let main = html! {
            (summary(language, mistakes))
            @if self.entries.len() == 1 {
                section #day {
                    h1 { (t!(language, "change-visit")) " " (form.day_answer(0)) }
                    (self.rule_of_days(visit))
                    (calendar(0, &t!(language, "day")))
                }
            } @else {
                h1 { (t!(language, "change-visit")) }
                (self.rule_of_days(visit))
                @for (index, entry) in self.entries.iter().enumerate() {
                    section id=(field_name("day", index)) {
                        h2 { (entry.product_heading(language)) " " (form.day_answer(index)) }
                        (calendar(index, &t!(language, "day-for", product = language.isolate(entry.product_name()))))
                    }
                }
            }
            form #choice action=(visit.path()) {
                (hidden(&[self.place(), form.day_fields()].concat()))
                (hidden(&[("step", "check")]))
                @if self.may_change_people { (form.people()) }
                @for index in 0..self.entries.len() { (form.time(&times(index))) }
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
        let selection = &self.selection;
        let old_party = |entry: &Entry<'_>| language.list(entry.items.iter().map(|item| entry.counted(language, item)));
        let new_party = |entry: &Entry<'_>| match self.keeps_people() {
            true => old_party(entry),
            false => language.list(Party { offer, selection }.counted(language)),
        };
        let has_steps = |entry: &Entry<'_>| matches!(self.purchase.rules(language, entry).refund, Some(Rule::Steps(_)));
        let mut fields = self.fields();
        fields.push((DIFFERENCE.to_owned(), difference.to_string()));
        fields.extend(self.selection.claim.clone().map(|claim| ("claim".to_owned(), claim)));
        // Decided here, so that a retry sends the same request although the order has changed by then.
        if self.keeps_people() {
            fields.push(("keep".to_owned(), "people".to_owned()));
        }
        fields.push(("key".to_owned(), new_key()));
        let main = html! {
            section {
                h1 { (t!(language, "check-change")) " " span { (venue_name(visit, offer.home())) } }
                @for (entry, when) in self.entries.iter().zip(&selection.when) {
                    @let new_when = when.starts_at().map(|start| super::when(language, entry.product, start));
                    @if self.entries.len() > 1 { h2 { (entry.product_heading(language)) } }
                    dl.facts {
                        dt { (t!(language, "before")) } dd { (entry.when(language)) br; (old_party(entry)) }
                        dt { (t!(language, "after")) } dd { strong { (new_when.unwrap_or_default()) br; (new_party(entry)) } }
                    }
                }
                p { (t!(language, "new-codes")) }
                @if self.entries.iter().any(has_steps) {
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
                        0 if quote.fee.is_some() => (t!(language, "change-no-refund")),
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

/// The fields by which [`Change::of`] finds these entries of one museum.
fn place(purchase: &Purchase, entries: &[Entry<'_>]) -> Fields {
    let mut fields = vec![("venue".to_owned(), entries[0].venue.id.clone())];
    if let (Some(_), [entry]) = (&purchase.order.bundle, entries) {
        fields.push(("part".to_owned(), entry.items[0].product.clone()));
    }
    fields
}

/// The text for a refusal of an exchange, and the field that it is about.
fn mistake(visit: &Visit<'_>, code: &str) -> Mistake {
    let (text, field) = match code {
        "nothing_to_rebook" => ("change-nothing", "time"),
        "sold_out" | "slot_closed" | "unknown_slot" | "not_on_sale" => ("change-sold-out", "time"),
        "goods" => ("change-no-extra", "day"),
        "price_changed" => ("change-price-changed", "time"),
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
    let visits = purchase.entries().into_iter().map(|entry| {
        let day = opening::service_day(entry.venue, entry.start().local);
        (entry.venue.id.clone(), entry.items[0].product.clone(), day)
    });
    let visits: Vec<_> = visits.collect();
    purchase.retain_changeable();
    if purchase.entries().is_empty() {
        return Ok(back_to_order(visit, None));
    }
    let Some(mut change) = Change::of(visit, &purchase).await? else {
        return Ok(choose_museum(visit, &purchase));
    };
    change.limit_days(visit, &visits).await;
    if let Some(code) = visit.field("refused") {
        return change.form(visit, &[mistake(visit, code)]).await;
    }
    if visit.field("step").is_none() {
        return change.form(visit, &[]).await;
    }
    let keeps_people = change.keeps_people();
    let mut mistakes = change.selection.mistakes(visit.language, &change.offer);
    mistakes.retain(|mistake| !keeps_people || mistake.field.starts_with("time"));
    if !mistakes.is_empty() {
        return change.form(visit, &mistakes).await;
    }
    match change.quote(visit, keeps_people).await {
        Ok(quote) => Ok(change.check_page(visit, &quote)),
        Err(Failure::Refused(refusal)) => change.form(visit, &[mistake(visit, change.reason(&refusal))]).await,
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
                        a href=(with_query(visit.path(), &place(purchase, std::slice::from_ref(&entry)))) {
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
    let keeps_people = visit.field("keep").is_some();
    let refused = |code: &str| {
        let mut fields = change.fields();
        fields.push(("refused".to_owned(), code.to_owned()));
        visit.go_to(&with_query(visit.path(), &fields))
    };
    // A deadline may have passed since the page named the difference.
    if let Some(shown) = visit.field(DIFFERENCE).and_then(|amount| amount.parse::<i64>().ok()) {
        match change.quote(visit, keeps_people).await {
            Ok(quote) if quote.difference.amount > shown => return Ok(refused("price_changed")),
            // The dry run of a retry is refused, because the order has these places already.
            Ok(_) | Err(Failure::Refused(_)) => {}
            Err(failure) => return Err(failure),
        }
    }
    match command::<Order>(visit, "rebook", &change.request(keeps_people)).await {
        Ok(order) if order.exchange.is_some() => pay::begin(visit, &order).await,
        Ok(order) => Ok(with_codes(back_to_order(visit, Some("note-changed")), &order)),
        Err(Failure::Refused(refusal)) => Ok(refused(change.reason(&refusal))),
        Err(failure) => Err(failure),
    }
}
