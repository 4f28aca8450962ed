//! The times of a day as radio buttons, in the museum's time zone.

use maud::{Markup, html};
use rotunda_languages::{Language, t};

use super::layout::GAP;
use super::offer::Stop;
use super::prices::Party;
use super::schedule::Schedule;
use super::selection::field_name;
use super::{month, release};
use crate::model::{Moment, Slot, Status};

/// With more slots in a day, wide screens show eight in a row instead of four.
const MANY_SLOTS: usize = 12;

/// Below this number, a slot says how many places are left.
const COUNTED_PLACES: u32 = 10;

/// The times of one stop of a form.
pub(super) struct Times<'a> {
    pub(super) language: &'a Language,
    /// The position of the stop in the offer.
    pub(super) index: usize,
    pub(super) stop: &'a Stop,
    pub(super) schedule: &'a Schedule,
    pub(super) chosen: Option<&'a str>,
    /// The slot that the visitor has tickets for. It can be kept although it is full.
    pub(super) own: Option<&'a str>,
    /// Each time shows what these visitors would pay; `None` if the times show no prices.
    pub(super) party: Option<Party<'a>>,
}

impl Times<'_> {
    fn can_be_chosen(&self, slot: &Slot) -> bool {
        slot.status.can_be_booked() || self.own == Some(&slot.id)
    }

    /// Whether the day is sold out online, and the museum keeps places for its counter.
    fn has_places_at_counter(&self) -> bool {
        let is_sold_out = self.schedule.slots.iter().any(|slot| slot.status == Status::SoldOut);
        is_sold_out && self.stop.product.keep.contains_key("counter")
    }

    /// A day's only slot is chosen without asking.
    fn is_chosen(&self, slot: &Slot) -> bool {
        self.can_be_chosen(slot) && (self.chosen == Some(&slot.id) || self.schedule.slots.len() == 1)
    }

    pub(super) fn chosen_slot(&self) -> Option<&Slot> {
        self.schedule.slots.iter().find(|slot| self.is_chosen(slot))
    }

    /// `11:15`, or `10:00–18:00` for a day pass.
    fn label(&self, slot: &Slot) -> String {
        let time = |moment: Moment| self.language.time(moment.local.time());
        match self.stop.product.is_day_pass() {
            true => format!("{}–{}", time(slot.starts_at.0), time(slot.ends_at.0)),
            false => time(slot.starts_at.0),
        }
    }

    /// The label in a cell. With a clock of twelve hours, the heading above says which half of the day it is.
    fn short_label(&self, slot: &Slot) -> Markup {
        let label = self.label(slot);
        let digits = label
            .find(char::is_whitespace)
            .filter(|_| !self.stop.product.is_day_pass());
        let (digits, half) = label.split_at(digits.unwrap_or(label.len()));
        html! { b { (digits) @if !half.is_empty() { i.half { (half) } } } }
    }

    /// `11:15 in Lisbon`, in the element that `form.js` keeps up to date.
    pub(super) fn answer(&self) -> Markup {
        let (language, city) = (self.language, self.language.isolate(&self.stop.venue.city));
        let template = t!(language, "time-in", time = GAP, city = &city);
        let unchosen = t!(language, "times-of", city = &city);
        let chosen = self.chosen_slot();
        html! {
            span data-answer=(field_name("slot", self.index)) data-template=(template) data-unchosen=(unchosen) {
                @match chosen {
                    Some(slot) => (template.replacen(GAP, &self.label(slot), 1)),
                    None => (unchosen),
                }
            }
        }
    }

    /// All times by the part of the day. Those in `above` have their buttons elsewhere on the page.
    pub(super) fn all(&self, above: &[&Slot]) -> Markup {
        let (language, slots) = (self.language, &self.schedule.slots);
        let part = |slot: &Slot| match slot.starts_at.0.local {
            start if Some(start.date()) != self.schedule.day => "after-midnight",
            start if start.hour() < 12 => "morning",
            start if start.hour() < 18 => "afternoon",
            _ => "evening",
        };
        // Prices need the room of wide buttons.
        let is_fine = slots.len() > MANY_SLOTS && self.party.is_none();
        let buttons = |slots: &[Slot]| {
            html! {
                div.times.fine[is_fine].whole[self.stop.product.is_day_pass()] {
                    @for slot in slots {
                        @if above.iter().any(|near| near.id == slot.id) {
                            p { (self.short_label(slot)) " " small { (t!(language, "above")) } }
                        } @else {
                            (self.button(slot))
                        }
                    }
                }
            }
        };
        let id = field_name("time", self.index);
        html! {
            div.slots id=(id) data-gone=(t!(language, "time-gone")) {
                @if !self.schedule.has_free_slot() && self.own.is_none() {
                    p { (t!(language, if self.schedule.day.is_some() { "no-times" } else { "no-days" })) }
                    @if self.has_places_at_counter() { p { (t!(language, "kept-at-museum")) } }
                }
                @if let Some(text) = release::of_day(language, &self.stop.venue, self.schedule) { p { (text) } }
                @if self.stop.product.is_day_pass() {
                    (buttons(slots))
                } @else {
                    @for (number, slots) in slots.chunk_by(|one, next| part(one) == part(next)).enumerate() {
                        div.part role="group" aria-labelledby={ (id) "-" (number) } {
                            h3 id={ (id) "-" (number) } { (t!(language, part(&slots[0]))) }
                            (buttons(slots))
                        }
                    }
                }
            }
        }
    }

    pub(super) fn button(&self, slot: &Slot) -> Markup {
        let (language, start) = (self.language, slot.starts_at.0);
        let state = match slot.status {
            _ if self.own == Some(&slot.id) => Some(t!(language, "yours")),
            Status::Available | Status::Limited if slot.vacancies < COUNTED_PLACES => {
                Some(t!(language, "places-left", count = slot.vacancies))
            }
            status => month::word(status).map(|word| t!(language, word)),
        };
        // When the clocks go back, an hour occurs twice.
        let is_twin = |other: &Slot| other.starts_at.0.offset != start.offset && other.starts_at.0.local == start.local;
        let is_ambiguous = self.schedule.slots.iter().any(is_twin);
        html! {
            label {
                input type="radio" name=(field_name("slot", self.index)) value=(slot.id) required
                    checked[self.is_chosen(slot)] disabled[!self.can_be_chosen(slot)];
                span {
                    (self.short_label(slot))
                    @if is_ambiguous { " " small dir="ltr" { "UTC" (start.offset) } }
                    @if let Some(party) = self.party.filter(|_| self.can_be_chosen(slot)) {
                        " " (party.in_button(language, slot))
                    }
                    @if let Some(state) = state { " " small { (state) } }
                }
            }
        }
    }

    /// The three times nearest to `start` that have room for so many persons, in the order of the day.
    pub(super) fn nearest(&self, start: Moment, persons: u32) -> Vec<&Slot> {
        let fits = |slot: &&Slot| slot.status.can_be_booked() && slot.vacancies >= persons;
        let others = self
            .schedule
            .slots
            .iter()
            .filter(|slot| slot.starts_at.0.instant != start.instant);
        let mut nearest: Vec<&Slot> = others.filter(fits).collect();
        nearest.sort_by_key(|slot| slot.starts_at.0.instant.duration_since(start.instant).abs());
        nearest.truncate(3);
        nearest.sort_by_key(|slot| slot.starts_at.0.instant);
        nearest
    }
}
