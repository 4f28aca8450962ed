//! `pax` and `amount` of a requested line. The venue's shard checks them against the catalogue.

use rotunda_booking::pricing::Choice;
use rotunda_front::body;
use rotunda_front::call::Call;
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::version::RULES_V4;

use crate::catalogue::goods::NamedAmount;

/// The unit of the line with index `n`, as [`ChosenUnit`](rotunda_booking::pricing::ChosenUnit) reads it.
pub(super) fn chosen_unit(
    call: &Call,
    n: usize,
    id: String,
    pax: Option<u32>,
    amount: Option<&NamedAmount>,
) -> Result<String, Problem> {
    if id.contains(';') {
        let detail = "The product has no such unit; look it up in the venue's products.";
        return Err(Problem::new(Code::UnknownUnit, detail).issue(format!("/lines/{n}/unit"), "no such unit"));
    }
    if pax.is_none() && amount.is_none() {
        return Ok(id);
    }
    call.needs_for("`pax` and `amount` of a line", RULES_V4)?;
    let currency = amount.map(|named| named.currency.as_str());
    if currency.is_some_and(|code| code.len() != 3 || !code.bytes().all(|letter| letter.is_ascii_uppercase())) {
        return Err(body::invalid_field(
            format!("/lines/{n}/amount/currency"),
            "write the venue's currency as three capitals, such as EUR",
        ));
    }
    let amount = amount.map(|named| named.amount);
    Ok(Choice { pax, amount }.of_unit(&id, currency))
}
