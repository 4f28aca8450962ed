//! What a buyer chooses for a line besides its unit: the persons on a family ticket, and a price that the buyer names.
//!
//! [`LineRequest`] cannot get fields, because programs that use the client library construct it, and holds, legs and
//! exchanges all store it. So a choice follows the unit's id like the parameters of a media type:
//! `family;pax=5`, `wish;amount=500;currency=EUR`. No id has a semicolon, so rules before version 4 refuse such a line.

use std::fmt;

use crate::codec::wire::Wire;
use crate::command::LineRequest;
use crate::ids::SlotRef;
use crate::outcome::LineView;

/// The choices for each ticket of a line.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub struct Choice {
    /// Number of persons, for a unit with `max_pax`.
    pub pax: Option<u32>,
    /// Price in minor units, for a unit with `suggested_price`.
    pub amount: Option<i64>,
}

/// The parts of [`LineRequest::unit`]. `to_string` joins them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ChosenUnit<'a> {
    /// Unit id.
    pub id: &'a str,
    /// The choices.
    pub choice: Choice,
    /// The currency of the amount. An exchange carries an amount over without one. Such an amount is adjusted to the
    /// bounds of the new slot, and not refused.
    pub currency: Option<&'a str>,
}

impl<'a> ChosenUnit<'a> {
    /// A malformed text becomes the id as a whole, so it names no unit.
    #[must_use]
    pub fn parse(text: &'a str) -> Self {
        let plain = |id| Self { id, ..Self::default() };
        let with_parameters = || {
            let (id, parameters) = text.split_once(';')?;
            let mut unit = plain(id);
            for parameter in parameters.split(';') {
                match parameter.split_once('=')? {
                    ("pax", pax) => unit.choice.pax = Some(pax.parse().ok()?),
                    ("amount", amount) => unit.choice.amount = Some(amount.parse().ok()?),
                    ("currency", currency) => unit.currency = Some(currency),
                    _ => return None,
                }
            }
            Some(unit)
        };
        with_parameters().unwrap_or_else(|| plain(text))
    }
}

impl fmt::Display for ChosenUnit<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.id)?;
        if let Some(pax) = self.choice.pax {
            write!(f, ";pax={pax}")?;
        }
        if let Some(amount) = self.choice.amount {
            write!(f, ";amount={amount}")?;
        }
        self.currency
            .map_or(Ok(()), |currency| write!(f, ";currency={currency}"))
    }
}

impl Choice {
    /// The text of [`LineRequest::unit`] for these choices of a unit.
    #[must_use]
    pub fn of_unit(self, id: &str, currency: Option<&str>) -> String {
        ChosenUnit {
            id,
            choice: self,
            currency,
        }
        .to_string()
    }
}

impl LineRequest {
    /// The unit's id without the choices.
    #[must_use]
    pub fn unit_id(&self) -> &str {
        ChosenUnit::parse(&self.unit).id
    }

    /// The buyer's choices.
    #[must_use]
    pub fn choice(&self) -> Choice {
        ChosenUnit::parse(&self.unit).choice
    }
}

impl LineView {
    /// A request for the same tickets in this slot.
    #[must_use]
    pub fn moved_to(&self, slot: &SlotRef) -> LineRequest {
        LineRequest {
            slot: slot.clone(),
            unit: self.choice.of_unit(&self.unit, None),
            quantity: self.quantity,
            claim: None,
        }
    }
}
