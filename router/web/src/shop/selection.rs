//! What a visitor has chosen in a form, read from its fields and checked against the offer.
//!
//! The fields are `n.UNIT` for the number of tickets of a type, `day` and `slot` for the first museum, `day2` and
//! `slot2` for the second and so on, and `claim`. `choices` reads further ones of tickets, and `extras` those of goods.

use jiff::civil::Date;
use rotunda_languages::{Language, t};

use super::choices::Choices;
use super::extras::Wish;
use super::layout::Mistake;
use super::offer::Offer;
use super::visit::{Fields, Visit};
use super::{opening, people, prices};
use crate::model::{Moment, Unit};

/// The day that a form shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DayChoice {
    /// The first day with free places.
    First,
    /// The first day with free places in the month of this date.
    Month(Date),
    Day(Date),
}

impl DayChoice {
    /// Reads `2027-01-16` or `2027-01`.
    fn parse(text: &str) -> Option<Self> {
        match text.len() {
            7 => format!("{text}-01").parse().ok().map(Self::Month),
            _ => text.parse().ok().map(Self::Day),
        }
    }

    pub(super) fn text(self) -> Option<String> {
        match self {
            Self::First => None,
            Self::Month(date) => Some(format!("{:04}-{:02}", date.year(), date.month())),
            Self::Day(date) => Some(date.to_string()),
        }
    }
}

/// The choice at one museum.
#[derive(Clone, Debug)]
pub(super) struct When {
    pub(super) day: DayChoice,
    pub(super) slot: Option<String>,
}

impl When {
    pub(super) fn starts_at(&self) -> Option<Moment> {
        start_of(self.slot.as_deref()?)
    }
}

/// The start of a slot, from its id: `general@2027-01-16T11:15+00:00`.
pub(super) fn start_of(slot: &str) -> Option<Moment> {
    slot.split_once('@')?.1.parse().ok()
}

#[derive(Clone, Debug)]
pub(super) struct Selection {
    /// For each stop of the offer.
    pub(super) when: Vec<When>,
    /// The number of tickets for each unit of the offer; `None` if the field has no whole number.
    pub(super) party: Vec<Option<u32>>,
    /// False if `party` is only the form's suggestion.
    pub(super) has_party: bool,
    pub(super) choices: Choices,
    pub(super) claim: Option<String>,
    /// For each good of the offer.
    pub(super) wishes: Vec<Wish>,
}

/// The name of a field of the stop with this index: `day`, `day2`, ...
pub(super) fn field_name(name: &str, stop: usize) -> String {
    match stop {
        0 => name.to_owned(),
        _ => format!("{name}{}", stop + 1),
    }
}

pub(super) fn unit_field(unit: &str) -> String {
    format!("n.{unit}")
}

/// Reads a number, also in the digits of Arabic and Japanese keyboards.
pub(super) fn number(text: &str) -> Option<u32> {
    text.chars().try_fold(0_u32, |number, c| {
        let zeros = ['0', '٠', '۰', '０'].map(u32::from);
        let digit = zeros
            .iter()
            .find_map(|zero| u32::from(c).checked_sub(*zero).filter(|digit| *digit < 10))?;
        number.checked_mul(10)?.checked_add(digit)
    })
}

impl Selection {
    pub(super) fn read(visit: &Visit<'_>, offer: &Offer) -> Self {
        let when = offer.stops.iter().enumerate().map(|(index, stop)| {
            let is_of_product = |slot: &&str| slot.split_once('@').is_some_and(|(id, _)| id == stop.product.id);
            let slot = visit.field(&field_name("slot", index)).filter(is_of_product);
            let start = slot.and_then(start_of);
            let day = match visit.route.parameter("day") {
                "" => visit.field(&field_name("day", index)),
                day => Some(day),
            };
            let of_slot = start.map(|start| DayChoice::Day(opening::service_day(&stop.venue, start.local)));
            When {
                day: day.and_then(DayChoice::parse).or(of_slot).unwrap_or(DayChoice::First),
                slot: start.and(slot).map(str::to_owned),
            }
        });
        let has_party = visit.fields.iter().any(|(name, _)| name.starts_with("n."));
        let suggested = offer
            .units
            .iter()
            .position(|unit| !people::is_special(unit) && unit.accompanied_by.is_empty() && unit.max_per.is_empty());
        let party = offer
            .units
            .iter()
            .enumerate()
            .map(|(index, unit)| match visit.field(&unit_field(&unit.id)) {
                Some(text) => number(text),
                None if !has_party && suggested == Some(index) => Some(offer.limits().0),
                None => Some(0),
            });
        let wishes = offer.goods.iter().map(|good| Wish::read(visit, good, offer.currency()));
        Self {
            wishes: wishes.collect(),
            when: when.collect(),
            party: party.collect(),
            has_party,
            choices: Choices::read(visit, offer),
            claim: visit.field("claim").map(str::to_owned),
        }
    }

    /// The units with at least one ticket.
    pub(super) fn tickets<'a>(&self, offer: &'a Offer) -> impl Iterator<Item = (&'a Unit, u32)> {
        let counts = offer.units.iter().zip(&self.party);
        counts.filter_map(|(unit, count)| Some((unit, count.filter(|count| *count > 0)?)))
    }

    pub(super) fn persons(&self, offer: &Offer) -> u32 {
        let persons = self
            .tickets(offer)
            .map(|(unit, count)| count.saturating_mul(self.choices.pax(unit).unwrap_or(unit.pax)));
        persons.fold(0, u32::saturating_add)
    }

    /// The goods that the visitor has chosen.
    pub(super) fn extras(&self) -> impl Iterator<Item = &Wish> {
        self.wishes.iter().filter(|wish| wish.is_chosen())
    }

    /// The price of the chosen goods, in minor units.
    pub(super) fn extras_total(&self) -> i64 {
        self.extras().map(Wish::total).fold(0, i64::saturating_add)
    }

    /// The fields with the number of tickets, if the visitor has chosen it, and those of the chosen goods.
    pub(super) fn party_fields(&self, offer: &Offer) -> Fields {
        let tickets = self.tickets(offer).filter(|_| self.has_party);
        tickets
            .map(|(unit, count)| (unit_field(&unit.id), count.to_string()))
            .chain(self.tickets(offer).flat_map(|(unit, _)| self.choices.fields(unit)))
            .chain(self.extras().map(Wish::field))
            .collect()
    }

    /// The fields from which [`Selection::read`] reads this selection again, without the claim.
    pub(super) fn fields(&self, offer: &Offer) -> Fields {
        let mut fields = self.party_fields(offer);
        for (index, when) in self.when.iter().enumerate() {
            fields.extend(when.day.text().map(|day| (field_name("day", index), day)));
            fields.extend(when.slot.clone().map(|slot| (field_name("slot", index), slot)));
        }
        fields
    }

    /// The lines of an order or an exchange at the first museum.
    pub(super) fn lines(&self, offer: &Offer) -> Vec<serde_json::Value> {
        let line = |(unit, quantity): (&Unit, u32)| {
            let mut line = serde_json::json!({ "slot": self.when[0].slot, "unit": unit.id, "quantity": quantity });
            self.choices.add_to(&mut line, unit, offer.currency());
            if let (Some(_), Some(claim)) = (&unit.requires, &self.claim) {
                line["claim"] = claim.as_str().into();
            }
            line
        };
        self.tickets(offer).map(line).collect()
    }

    /// What the catalogue's rules forbid. The cluster checks the same rules, but does not explain them in the
    /// visitor's language.
    pub(super) fn mistakes(&self, language: &Language, offer: &Offer) -> Vec<Mistake> {
        let mut mistakes = self.party_mistakes(language, offer);
        for (unit, _) in self.tickets(offer) {
            let lowest = (!prices::vary(offer)).then_some(unit.price.amount);
            mistakes.extend(self.choices.mistake(language, offer, unit, lowest));
        }
        for (index, _) in self.when.iter().enumerate().filter(|(_, when)| when.slot.is_none()) {
            mistakes.push(Mistake::new(t!(language, "choose-time"), field_name("time", index)));
        }
        let wishes = self.wishes.iter();
        mistakes.extend(wishes.filter_map(|wish| wish.mistake(language, offer.currency(), false)));
        mistakes
    }

    /// How many tickets of a unit with `max_per` the other tickets allow.
    fn allowance(&self, offer: &Offer, unit: &Unit) -> u32 {
        let share = |(other, count): (&Unit, u32)| Some(unit.max_per.get(&other.id)? * f64::from(count));
        // Three thirds must make a whole.
        (self.tickets(offer).filter_map(share).sum::<f64>() + 1e-9) as u32
    }

    fn party_mistakes(&self, language: &Language, offer: &Offer) -> Vec<Mistake> {
        let mut mistakes = Vec::new();
        let name = |unit: &Unit| language.isolate(&people::name(language, unit, &offer.units).0);
        let is_chosen = |id: &String| self.tickets(offer).any(|(unit, _)| unit.id == *id);
        for (unit, count) in offer.units.iter().zip(&self.party) {
            let mut add = |text| mistakes.push(Mistake::new(text, unit_field(&unit.id)));
            match (*count, unit.max_quantity) {
                (None, _) => add(t!(language, "not-a-number", unit = name(unit))),
                (Some(0), _) => {}
                (Some(count), Some(max)) if count > max => {
                    add(t!(language, "too-many-of", unit = name(unit), max = max))
                }
                _ if !unit.accompanied_by.is_empty() && !unit.accompanied_by.iter().any(is_chosen) => {
                    let others = offer
                        .units
                        .iter()
                        .filter(|other| unit.accompanied_by.contains(&other.id));
                    let others = language.list(others.map(name));
                    add(t!(language, "not-accompanied", unit = name(unit), others = others));
                }
                (Some(count), _) if !unit.max_per.is_empty() && count > self.allowance(offer, unit) => {
                    let (rule, max) = (
                        language.list(people::allowances(language, offer, unit)),
                        self.allowance(offer, unit),
                    );
                    add(t!(language, "too-many-per", unit = name(unit), rule = rule, max = max));
                }
                _ if unit.requires.is_some() && self.claim.is_none() => {
                    mistakes.push(Mistake::new(t!(language, "claim-missing", unit = name(unit)), "claim"));
                }
                _ => {}
            }
        }
        let (min, max) = offer.limits();
        let count = self.tickets(offer).map(|(_, count)| count).fold(0, u32::saturating_add);
        if count > max {
            mistakes.push(Mistake::new(t!(language, "too-many", max = max), "people"));
        } else if count < min && mistakes.is_empty() {
            mistakes.push(Mistake::new(t!(language, "too-few", min = min), "people"));
        }
        mistakes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_read_in_the_digits_that_people_type() {
        assert_eq!(["12", "١٢", "１２", "012"].map(number), [Some(12); 4]);
        assert_eq!(["-1", "1.5", "two", "1e3", "99999999999"].map(number), [None; 5]);
    }
}
