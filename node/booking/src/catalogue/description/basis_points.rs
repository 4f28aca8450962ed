//! A tax rate as people write it: basis points, which may have a fraction.

use std::fmt;

use serde::de::{Deserialize, Deserializer, Error, Unexpected, Visitor};

/// Hundredths of a percent, not validated yet.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct BasisPoints(pub f64);

/// Reading refuses NaN.
impl Eq for BasisPoints {}

impl<'de> Deserialize<'de> for BasisPoints {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Number).map(Self)
    }
}

struct Number;

impl Visitor<'_> for Number {
    type Value = f64;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a number")
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<f64, E> {
        Ok(number as f64)
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<f64, E> {
        Ok(number as f64)
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<f64, E> {
        match number.is_nan() {
            true => Err(E::invalid_value(Unexpected::Float(number), &self)),
            false => Ok(number),
        }
    }

    /// The parser of YAML accepts a whole number in quotes for every other field.
    fn visit_str<E: Error>(self, text: &str) -> Result<f64, E> {
        let number = text
            .parse()
            .map_err(|_| E::invalid_type(Unexpected::Str(text), &self))?;
        self.visit_i64(number)
    }
}
