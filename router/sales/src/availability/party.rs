//! The parameter `units=adult:2,child:1`: a party of visitors who want to come together. A quantity may be followed
//! by the choices of a line: `family:1:pax=5,resident:2:amount=500`.

use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::pricing::{Choice, ChosenUnit};
use rotunda_front::call::invalid_parameter;
use rotunda_front::problem::{Code, Problem};

/// Largest number of different units in a party.
const MAX_UNITS: usize = 16;

/// Largest quantity of one unit: more than any booking may have.
const MAX_QUANTITY: u32 = 10_000;

/// [`ChosenUnit`]s with their quantities, sorted by name, so that the same party is the same cache key in whatever order the
/// caller wrote it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Party(Vec<(String, u32)>);

impl Party {
    pub(super) fn parse(text: &str) -> Result<Self, Problem> {
        let wrong = |detail: String| invalid_parameter("units", detail);
        let mut units: Vec<(String, u32)> = Vec::new();
        for part in text.split(',') {
            let unit = member(part);
            let shown: String = part.chars().take(40).collect();
            let unit = unit.ok_or_else(|| {
                wrong(format!(
                    "`{shown}` is not a unit with a quantity from 1 to {MAX_QUANTITY}; write for example \
                     adult:2,child:1"
                ))
            })?;
            if units
                .iter()
                .any(|(known, _)| ChosenUnit::parse(known).id == ChosenUnit::parse(&unit.0).id)
            {
                return Err(wrong(format!(
                    "the unit of `{shown}` occurs twice; add up the quantities"
                )));
            }
            units.push(unit);
            if units.len() > MAX_UNITS {
                return Err(wrong(format!("a request may have at most {MAX_UNITS} different units")));
            }
        }
        units.sort_unstable();
        Ok(Self(units))
    }

    /// Checks that the product, or any product of the venue, has each of the units. A misspelt unit must be an error,
    /// not "sold out".
    pub(super) fn check(&self, definition: &VenueDefinition, product: Option<&str>) -> Result<(), Problem> {
        let products = || {
            let products = definition.products.iter();
            products.filter(|known| product.is_none_or(|slug| known.slug == slug))
        };
        if products().next().is_none() {
            return Ok(()); // Unknown product: the lookup of the product reports that.
        }
        for (chosen, _) in &self.0 {
            let slug = ChosenUnit::parse(chosen).id;
            if !products().any(|product| product.units.iter().any(|unit| unit.slug == slug)) {
                let detail =
                    format!("There is no unit `{slug}` here. GET /v1/venues/{{venue}}/products lists the units.");
                return Err(Problem::new(Code::UnknownUnit, detail).issue("?units", "no such unit"));
            }
        }
        Ok(())
    }

    pub(super) fn into_units(self) -> Vec<(String, u32)> {
        self.0
    }
}

fn member(text: &str) -> Option<(String, u32)> {
    let mut parts = text.split(':');
    let id = parts.next().filter(|id| !id.is_empty() && !id.contains(';'))?;
    let quantity = parts.next()?.parse().ok().filter(|n| (1..=MAX_QUANTITY).contains(n))?;
    let mut choice = Choice::default();
    for part in parts {
        match part.split_once('=')? {
            ("pax", pax) => choice.pax = Some(pax.parse().ok()?),
            ("amount", amount) => choice.amount = Some(amount.parse().ok().filter(|amount| *amount >= 0)?),
            _ => return None,
        }
    }
    Some((choice.of_unit(id, None), quantity))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    #[test]
    fn party_ignores_the_order_of_its_units() {
        let party = Party::parse("child:1,adult:2").unwrap();
        assert_eq!(party, Party::parse("adult:2,child:1").unwrap());
        assert_eq!(party.into_units(), [("adult".to_owned(), 2), ("child".to_owned(), 1)]);
    }

    #[test]
    fn malformed_party_is_refused() {
        for wrong in [
            "",
            "adult",
            "adult:",
            "adult:0",
            ":2",
            "adult:2,",
            "adult:1,adult:2",
            "adult:10001",
            "a:-1",
            "a:1:2",
            "a:1:pax=",
            "a:1:amount=-1",
            "a;pax=2:1",
        ] {
            assert!(Party::parse(wrong).is_err(), "{wrong}");
        }
        let many: Vec<String> = (0..17).map(|n| format!("u{n}:1")).collect();
        assert!(Party::parse(&many.join(",")).is_err());
    }
}
