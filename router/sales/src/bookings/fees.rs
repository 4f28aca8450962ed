//! The fees of bookings and orders as JSON. Nodes store them as goods. The API lists them apart and without line
//! numbers, because nobody can choose or remove one.

use rotunda_booking::goods::{GoodView, merged_fees};
use serde::Serialize;
use utoipa::ToSchema;

use crate::views::Money;

/// A fee of a booking or an order.
#[derive(Debug, Serialize, ToSchema)]
pub struct FeeLine<'a> {
    /// Fee id.
    #[schema(example = "booking")]
    fee: String,
    /// The fee's name when it was charged, in the venue's own language.
    name: String,
    /// How often it was charged.
    quantity: u32,
    /// Amount of one, tax included.
    unit_price: Money<'a>,
    /// `quantity` times `unit_price`.
    total: Money<'a>,
    /// Tax, included in `total`.
    tax: Money<'a>,
    /// Whether the fee was returned. A buyer's own cancellation does not return it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    cancelled: bool,
    /// In an order: the id of the venue that charges it.
    #[serde(skip_serializing_if = "Option::is_none")]
    venue: Option<String>,
}

impl<'a> FeeLine<'a> {
    /// The fees among the goods of a booking.
    pub fn all(goods: &[GoodView], venue: Option<&str>, currency: &'a str) -> Vec<Self> {
        let lines = merged_fees(goods).into_iter().map(|fee| Self {
            fee: fee.good,
            name: fee.name,
            quantity: fee.quantity,
            unit_price: Money::new(fee.unit_price, currency),
            total: Money::new(fee.total, currency),
            tax: Money::new(fee.tax, currency),
            cancelled: fee.cancelled,
            venue: venue.map(str::to_owned),
        });
        lines.collect()
    }
}
