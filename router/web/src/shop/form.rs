//! The form for day, people and time: as all visitors see it, and with an idempotency key after a refusal.

use maud::{Markup, html};
use rotunda_languages::{Currency, Language, t};

use super::extras::{self, Wish};
use super::layout::{Frame, GAP, Mistake, around, hidden, send_status, summary, top};
use super::offer::{Offer, sale_begins};
use super::prices::{self, Party};
use super::schedule::Schedule;
use super::selection::{DayChoice, Selection, field_name};
use super::times::Times;
use super::visit::{Fields, Visit, new_key, with_query};
use super::{Outcome, conditions, month, people, release};
use crate::api::Failure;
use crate::model::{Day, Good, WEB};
use crate::response::{Caching, Response};

/// The page that all visitors share.
pub(super) async fn show(visit: &Visit<'_>) -> Outcome {
    let offer = Offer::load(visit).await?;
    if offer.units.is_empty() {
        return Ok(not_online(visit, &offer));
    }
    let stops = offer.stops.iter();
    let waiting = stops.filter_map(|stop| Some((sale_begins(&stop.product, visit.now)?, stop)));
    if let Some((begins, stop)) = waiting.max_by_key(|(begins, _)| *begins) {
        let answer = t!(visit.language, "not-on-sale");
        return Ok(release::waiting_page(visit, &offer, &stop.venue, begins, &answer, None));
    }
    let selection = Selection::read(visit, &offer);
    let form = Form::load(visit, &offer, &selection).await?;
    let day = form.schedules[0].chosen_day().filter(|_| offer.pass.is_none());
    if let Some((day, begins)) = day.zip(day.and_then(Day::sale_begins)) {
        let (answer, month) = (visit.language.day(day.day.0), Some(form.month(0)));
        return Ok(release::waiting_page(
            visit,
            &offer,
            offer.home(),
            begins.instant,
            &answer,
            month,
        ));
    }
    Ok(form.frame(Caching::Briefly).render(visit, &form.whole(None, &[])))
}

fn not_online(visit: &Visit<'_>, offer: &Offer) -> Response {
    let language = visit.language;
    let elsewhere = offer
        .stops
        .iter()
        .find_map(|stop| conditions::sold_elsewhere(language, &stop.product));
    let main = html! {
        section {
            h1 { (offer.heading(language)) " " span { (t!(language, "not-online")) } }
            @if let Some(text) = elsewhere { p.lead { (text) } }
        }
    };
    let frame = Frame {
        caching: Caching::Briefly,
        ..Frame::of(visit, offer.home(), offer.name())
    };
    frame.render(visit, &main)
}

/// An offer with a visitor's choices and the free places.
pub(super) struct Form<'a> {
    visit: &'a Visit<'a>,
    offer: &'a Offer,
    selection: &'a Selection,
    pub(super) schedules: Vec<Schedule>,
    /// The selection's wishes, with what is left of each good on the day of the first visit.
    pub(super) wishes: Vec<Wish>,
}

impl<'a> Form<'a> {
    pub(super) async fn load(
        visit: &'a Visit<'a>,
        offer: &'a Offer,
        selection: &'a Selection,
    ) -> Result<Self, Failure> {
        let schedules = Schedule::of(visit, offer, selection).await?;
        let mut wishes = selection.wishes.clone();
        let first_day = schedules.iter().filter_map(|schedule| schedule.day).min();
        if first_day.is_some() && offer.goods.iter().any(Good::is_limited) {
            for good in visit.goods_on(&offer.home().id, first_day).await? {
                if let Some(wish) = wishes.iter_mut().find(|wish| wish.good.id == good.id) {
                    wish.good = good;
                }
            }
        }
        Ok(Self {
            schedules,
            wishes,
            visit,
            offer,
            selection,
        })
    }

    fn frame(&self, caching: Caching) -> Frame<'a> {
        let language = self.visit.language;
        let title = t!(language, "title-form", name = language.isolate(self.offer.name()));
        Frame {
            script: "form.js",
            caching,
            ..Frame::of(self.visit, self.offer.home(), title)
        }
    }

    pub(super) fn times(&self, index: usize) -> Times<'_> {
        Times {
            language: self.visit.language,
            stop: &self.offer.stops[index],
            schedule: &self.schedules[index],
            chosen: self.selection.when[index].slot.as_deref(),
            own: None,
            party: prices::vary(self.offer).then(|| self.party()),
            index,
        }
    }

    fn party(&self) -> Party<'a> {
        Party {
            offer: self.offer,
            selection: self.selection,
        }
    }

    /// The total in minor units. It is unknown until a time is chosen if the prices vary.
    fn total(&self) -> Option<i64> {
        let times = self.times(0);
        let total = match times.party {
            Some(party) => times.chosen_slot().map(|slot| party.total(Some(slot))),
            None => Some(self.party().total(None)),
        };
        total.map(|tickets| self.wishes.iter().map(Wish::total).fold(tickets, i64::saturating_add))
    }

    /// The chosen day at a stop, as the answer in a heading.
    pub(super) fn day_answer(&self, index: usize) -> Markup {
        let language = self.visit.language;
        html! {
            span { @match self.schedules[index].day { Some(day) => (language.day(day)), None => (t!(language, "choose-day")) } }
        }
    }

    /// The calendar of a stop. Its links keep the visitor's other choices.
    fn month(&self, index: usize) -> Markup {
        let (language, path) = (self.visit.language, self.offer.path(self.visit));
        let party = with_query("", &self.selection.party_fields(self.offer));
        let link = |day: DayChoice| {
            if self.offer.pass.is_none() {
                return format!("{path}/{}{party}", day.text().unwrap_or_default());
            }
            let mut selection = self.selection.clone();
            (selection.when[index].day, selection.when[index].slot) = (day, None);
            format!(
                "{}#{}",
                with_query(&path, &selection.fields(self.offer)),
                field_name("day", index)
            )
        };
        let label = self.question(index, ["day", "day-at", "day-for"]);
        html! {
            @if let Some(text) = conditions::notice(language, &self.offer.stops[index].product) { p { (text) } }
            (month::table(language, &label, &self.schedules[index], &link))
        }
    }

    /// The fields with the day that each calendar shows.
    pub(super) fn day_fields(&self) -> Fields {
        let days = self.schedules.iter().enumerate();
        days.filter_map(|(index, schedule)| Some((field_name("day", index), schedule.day?.to_string())))
            .collect()
    }

    /// The element `form` with its hidden fields. `shop.js` draws a key if there is none.
    fn element(&self, key: Option<&str>, content: &Markup) -> Markup {
        let mut fields = [self.offer.fields(), self.day_fields()].concat();
        fields.extend(key.map(|key| ("key".to_owned(), key.to_owned())));
        html! {
            form #choice method="post" action={ "/shop/" (self.visit.language.tag) "/hold" } target=[top(self.visit)] {
                (hidden(&fields))
                @if prices::vary(self.offer) { (prices::field(self.visit, self.offer)) }
                (content)
            }
        }
    }

    pub(super) fn people(&self) -> Markup {
        let language = self.visit.language;
        html! {
            fieldset #people {
                legend.unseen { (t!(language, "people")) }
                h2 { (t!(language, "people")) " " (people::answer(language, self.offer, self.selection)) }
                (people::fields(language, self.offer, self.selection))
            }
        }
    }

    /// One of three texts about a stop: that for a product alone, that with its museum, or that with its product.
    fn question(&self, index: usize, [alone, at_museum, for_product]: [&str; 3]) -> String {
        let (language, stop) = (self.visit.language, &self.offer.stops[index]);
        match self.offer.pass {
            _ if self.offer.shares_museum(index) => {
                t!(language, for_product, product = language.isolate(&stop.product.name))
            }
            None => t!(language, alone),
            Some(_) => t!(language, at_museum, museum = language.isolate(&stop.venue.name)),
        }
        .into_owned()
    }

    fn time_question(&self, index: usize) -> String {
        self.question(index, ["time", "time-at", "time-for"])
    }

    pub(super) fn time(&self, times: &Times<'_>) -> Markup {
        let question = self.time_question(times.index);
        html! {
            fieldset {
                legend.unseen { (question) }
                h2 { (question) " " (times.answer()) }
                @if times.party.is_some() {
                    @let id = if prices::vary_by_time(&times.stop.product, WEB) { "prices-vary" } else { "prices-of-party" };
                    p.quiet { (t!(self.visit.language, id)) }
                }
                (times.all(&[]))
            }
        }
    }

    fn whole(&self, key: Option<&str>, mistakes: &[Mistake]) -> Markup {
        let (language, offer) = (self.visit.language, self.offer);
        let currency = offer.currency();
        let content = html! {
            (self.people())
            @for index in 0..offer.stops.len() { (self.time(&self.times(index))) }
            (extras::section(language, currency, &self.wishes))
            div.pay {
                (sum(language, currency, self.total()))
                (hold_button(self.visit, offer))
                p.quiet { (t!(language, "pay-next")) }
            }
        };
        html! {
            (summary(language, mistakes))
            @if offer.pass.is_some() {
                @let id = if (0..offer.stops.len()).any(|index| offer.shares_museum(index)) { "visit-count" } else { "museum-count" };
                h1 { (offer.heading(language)) " " span { (t!(language, id, count = offer.stops.len())) } }
                @if let Some(text) = offer.window.sentences(language) { p.lead { (text) } }
                @for index in 0..offer.stops.len() {
                    section id=(field_name("day", index)) {
                        h2 { (offer.stop_heading(language, index)) " " (self.day_answer(index)) }
                        (self.month(index))
                    }
                }
            } @else {
                section #day {
                    h1 { (offer.heading(language)) " " (self.day_answer(0)) }
                    (self.month(0))
                }
            }
            (self.element(key, &content))
        }
    }

    /// The form again, with the mistakes at its top.
    pub(super) fn with_mistakes(&self, mistakes: &[Mistake]) -> Response {
        let main = self.whole(Some(&new_key()), mistakes);
        self.frame(Caching::Never).render(self.visit, &main)
    }

    /// The form after the time at a stop was refused: the nearest times that fit come first.
    pub(super) fn with_other_times(&self, refused: usize, is_sold_out: bool) -> Response {
        let (language, offer) = (self.visit.language, self.offer);
        let times = Times {
            chosen: None,
            ..self.times(refused)
        };
        let Some(start) = self.selection.when[refused].starts_at() else {
            return self.with_mistakes(&self.selection.mistakes(language, offer));
        };
        let time = language.time(start.local.time());
        let slot = times.schedule.slots.iter().find(|slot| slot.starts_at.0 == start);
        let left = slot
            .filter(|slot| slot.status.can_be_booked())
            .map_or(0, |slot| slot.vacancies);
        let persons = self.selection.persons(offer);
        let heading = match is_sold_out {
            true if (1..persons).contains(&left) => t!(language, "only-left", time = GAP, count = left),
            true => t!(language, "sold-out", time = GAP),
            false => t!(language, "not-available", time = GAP),
        };
        let title = heading.replacen(GAP, &time, 1);
        let nearest = times.nearest(start, persons);
        if nearest.is_empty() {
            let text = t!(language, "no-other-time", what = title);
            return self.with_mistakes(&[Mistake::new(text, field_name("day", refused))]);
        }
        let content = html! {
            fieldset #near {
                legend.unseen { (self.time_question(refused)) }
                @if offer.pass.is_some() { h2 { (self.time_question(refused)) " " (self.day_answer(refused)) } }
                div.times.near { @for slot in &nearest { (times.button(slot)) } }
                (hold_button(self.visit, offer))
            }
            section {
                h2 { (t!(language, "change-else")) }
                div.more {
                    @for index in 0..offer.stops.len() {
                        details {
                            @if index == refused {
                                summary { (self.time_question(index)) " " span { (t!(language, "all-times")) } }
                                (times.all(&nearest))
                            } @else {
                                summary { (self.time_question(index)) " " (self.times(index).answer()) }
                                (self.times(index).all(&[]))
                            }
                        }
                    }
                    details {
                        summary { (t!(language, "people")) " " (people::answer(language, offer, self.selection)) }
                        (people::fields(language, offer, self.selection))
                    }
                    (extras::section(language, offer.currency(), &self.wishes))
                    details {
                        summary { (t!(language, "day")) " " (self.day_answer(refused)) }
                        (self.month(refused))
                    }
                }
            }
        };
        let main = html! {
            section role="alert" tabindex="-1" autofocus {
                h1 { (around(&heading, &html! { s { (time) } })) " " span { (t!(language, "choose-these")) } }
                p.lead {
                    (t!(language, if is_sold_out { "sold-out-why" } else { "not-available-why" })) " "
                    a href="#near" { (t!(language, "choose-other-time")) }
                }
            }
            (self.element(Some(&new_key()), &content))
        };
        let frame = Frame {
            title,
            ..self.frame(Caching::Never)
        };
        frame.render(self.visit, &main)
    }
}

/// The total, in the element that `form.js` keeps up to date.
pub(super) fn sum(language: &Language, currency: Currency<'_>, total: Option<i64>) -> Markup {
    html! {
        p.sum {
            span { (t!(language, "total")) } " "
            strong #total data-template=(language.with_currency(GAP, currency.code))
                data-digits=(currency.digits) data-locale=(language.locale) {
                @match total { Some(total) => (language.money(total, currency)), None => "–" }
            }
        }
    }
}

/// The terms, and the button that accepts them.
pub(super) fn hold_button(visit: &Visit<'_>, offer: &Offer) -> Markup {
    html! {
        (conditions::terms(visit.language, offer))
        button.main { (t!(visit.language, "hold-for", minutes = offer.home().checkout_minutes)) }
        (send_status(visit.language))
    }
}
