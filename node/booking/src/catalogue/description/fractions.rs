//! Numbers that people may write with a fraction: tax rates, and the ratio of two units.
//!
//! JSON and YAML deliver a fraction as a floating-point number. It ends here: replicas compute only with integers.

use std::fmt;

use serde::de::{Deserialize, Deserializer, Error, Unexpected, Visitor};

use crate::catalogue::bounds::MAX_TAX_BASIS_POINTS;
use crate::catalogue::{Ratio, tax_rate};

/// Tax rate in hundredths of a percent, with at most two decimals: 887.5 is 8.875 %. Prices include the tax.
#[derive(Clone, Copy, Debug, Default, PartialEq, utoipa::ToSchema)]
pub struct BasisPoints(pub f64);

impl BasisPoints {
    /// The basis points of a stored rate, such as 887.5; `None` if they are whole.
    #[must_use]
    pub fn exact(rate: u32) -> Option<f64> {
        tax_rate::is_fine(rate).then(|| tax_rate::millionths(rate) as f64 / 100.0)
    }

    /// The stored form, or what is wrong with the number.
    pub(crate) fn stored(self) -> Result<u32, String> {
        let (rate, millionths) = (self.0, (self.0 * 100.0).round());
        if !(0.0..=MAX_TAX_BASIS_POINTS as f64).contains(&rate) {
            Err(format!("{rate} is out of bounds; use 0 to {MAX_TAX_BASIS_POINTS}"))
        } else if millionths / 100.0 != rate {
            Err(format!("{rate} has too many decimals; use at most two"))
        } else {
            Ok(tax_rate::from_millionths(millionths as u32))
        }
    }
}

/// Reading refuses NaN.
impl Eq for BasisPoints {}

impl<'de> Deserialize<'de> for BasisPoints {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Number).map(Self)
    }
}

/// How many for each of the other unit: 1 for one carer each, 0.1 for one teacher for ten pupils.
#[derive(Clone, Copy, Debug, Default, PartialEq, utoipa::ToSchema)]
#[schema(as = NetworkFileRatio)]
pub struct RatioDescription(pub f64);

impl RatioDescription {
    /// The stored form, or what is wrong with the number.
    pub(crate) fn stored(self) -> Result<Ratio, String> {
        let (ratio, hundredths, per) = (self.0, (self.0 * 100.0).round(), self.0.recip().round());
        let (count, per) = if !(0.01..=500.0).contains(&ratio) {
            return Err(format!(
                "{ratio} is out of bounds; use 0.01 to 500, such as 0.1 for one for every ten"
            ));
        } else if (ratio * per - 1.0).abs() < 0.025 {
            // 0.33 means one for three, although three times 0.33 is less than one.
            (1, per as u32)
        } else if hundredths / 100.0 == ratio {
            (hundredths as u32, 100)
        } else {
            return Err(format!("{ratio} has too many decimals; use at most two"));
        };
        Ok(Ratio { count, per })
    }
}

impl From<Ratio> for RatioDescription {
    fn from(ratio: Ratio) -> Self {
        Self(f64::from(ratio.count) / f64::from(ratio.per))
    }
}

/// Reading refuses NaN.
impl Eq for RatioDescription {}

impl<'de> Deserialize<'de> for RatioDescription {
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
