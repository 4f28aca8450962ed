//! The names of ticket types (units). Rotunda has its own words for common ones, such as `adult`.

use std::borrow::Cow;

use crate::{Language, t};

/// What the name of a unit depends on.
#[derive(Clone, Copy, Debug)]
pub struct UnitNaming<'a> {
    /// Unit id.
    pub id: &'a str,
    /// Its type, such as `ADULT`.
    pub kind: &'a str,
    /// Its name in the catalogue, translated if possible.
    pub name: Option<&'a str>,
    /// Whether no other unit of the product has this type. Two units must not get the same word.
    pub is_only_of_its_kind: bool,
}

impl Language {
    /// Rotunda's own word for a unit. It applies if the catalogue has no name for the unit, or only that word.
    fn own_word(&self, unit: UnitNaming<'_>) -> Option<String> {
        let kind = unit.is_only_of_its_kind.then(|| unit.kind.to_ascii_lowercase());
        let mut words = std::iter::once(unit.id.to_owned()).chain(kind);
        let word = words.find(|word| self.has_text(&format!("unit-{word}")))?;
        let is_same = |name: &str| name.eq_ignore_ascii_case(&word) || name == t!(self, &format!("unit-{word}"));
        unit.name.is_none_or(is_same).then_some(word)
    }

    /// The name of a unit, and whether it is from the catalogue.
    pub fn unit_name(&self, unit: UnitNaming<'_>) -> (String, bool) {
        match (self.own_word(unit), unit.name) {
            (Some(word), _) => (t!(self, &format!("unit-{word}")).into_owned(), false),
            (None, Some(name)) => (name.to_owned(), true),
            (None, None) => {
                let mut words = unit.id.replace('-', " ");
                words.get_mut(..1).into_iter().for_each(str::make_ascii_uppercase);
                (words, false)
            }
        }
    }

    /// `2 families (8 people)`, from the text of [`Self::unit_counter`]. `pax` is missing unless the buyer has chosen it.
    pub fn with_people(&self, tickets: String, quantity: u32, pax: Option<u32>) -> String {
        let Some(pax) = pax else { return tickets };
        let people = t!(self, "people-count", count = pax.saturating_mul(quantity)).into_owned();
        t!(self, "with-people", tickets = tickets, people = people).into_owned()
    }

    /// A function that writes numbers of a unit: `2 adults`, or `2 × Night owl` with a name of the catalogue.
    pub fn unit_counter(&self, unit: UnitNaming<'_>) -> impl Fn(u32) -> Cow<'static, str> {
        let own = self.own_word(unit).map(|word| format!("count-{word}"));
        let own = own.ok_or_else(|| self.isolate(&self.unit_name(unit).0));
        move |count| match &own {
            Ok(id) => t!(self, id, count = count),
            Err(name) => t!(self, "named-count", count = count, name = name),
        }
    }
}
