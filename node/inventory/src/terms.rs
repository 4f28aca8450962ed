//! Terms of refund and change. A hold copies them into its booking (`rows`); cancellations and exchanges ask here what
//! the buyer may do and has to pay (`fees`, `exchange`); a manager overrules them (`overrule`).

mod exchange;
mod fees;
mod overrule;
mod rows;
#[cfg(test)]
pub(crate) mod script;

pub(crate) use self::exchange::ExchangeTerms;
pub(crate) use self::fees::{cancellation_fees, reserved_name};
pub(crate) use self::overrule::{about_overrule, overrule};
pub(crate) use self::rows::{BookedTerms, omit_lapsed, view};
