//! Money is an `i64` count of minor units (cents) of one currency. There are no fractions, floats or exchange rates.
//!
//! The apply path (the code that applies log entries) prices booking lines with these functions. Only
//! [`currency_digits`] uses a library's table of currencies, and only the importer calls it: the catalogue stores the result, since
//! two versions of the binary may have different tables.

use crate::catalogue::tax_rate;

/// Tax contained in `total`, where `total` includes it: `total x bp / (10000 + bp)`, rounded half away from zero.
/// `basis_points` of 600 are 6 %; [`tax_rate`] describes rates with more digits.
#[must_use]
#[inline]
pub fn contained_tax(total: i64, basis_points: u32) -> i64 {
    // Fast path: 64-bit division is one instruction, while 128-bit division calls a function with ten times as many.
    if let (Ok(total), Some(denominator)) = (i32::try_from(total), 10_000u32.checked_add(basis_points))
        && basis_points <= 1_000_000
    {
        let (numerator, denominator) = (i64::from(total) * i64::from(basis_points), i64::from(denominator));
        let magnitude = (2 * numerator.abs() + denominator) / (2 * denominator);
        return magnitude * numerator.signum();
    }
    let millionths = i128::from(tax_rate::millionths(basis_points));
    let (numerator, denominator) = (i128::from(total) * millionths, i128::from(tax_rate::WHOLE) + millionths);
    let magnitude = (2 * numerator.abs() + denominator) / (2 * denominator);
    // The tax is at most the total, so it fits into an `i64`.
    (magnitude * numerator.signum()) as i64
}

/// `price x quantity`, or `None` on overflow.
#[must_use]
#[inline]
pub fn line_total(price: i64, quantity: u32) -> Option<i64> {
    price.checked_mul(i64::from(quantity))
}

/// Splits `total` in proportion to `weights`, so that the parts add up to `total`. The parts with the largest
/// fractions are rounded up, and the others down; of two equal fractions, the earlier one is rounded up. If all weights
/// are 0, the parts are as equal as possible. `total` and weights must not be negative.
#[must_use]
pub fn split(total: i64, weights: &[i64]) -> Vec<i64> {
    let equal = vec![1; weights.len()];
    let weights = if weights.iter().all(|weight| *weight == 0) {
        &equal
    } else {
        weights
    };
    let sum: i128 = weights.iter().map(|weight| i128::from(*weight)).sum();
    let exact = weights.iter().map(|weight| i128::from(total) * i128::from(*weight));
    // A part is at most the total, so it fits into an `i64`.
    let (mut parts, remainders): (Vec<i64>, Vec<i128>) = exact.map(|part| ((part / sum) as i64, part % sum)).unzip();
    let mut by_remainder: Vec<usize> = (0..parts.len()).collect();
    by_remainder.sort_by_key(|part| std::cmp::Reverse(remainders[*part]));
    let rest = total - parts.iter().sum::<i64>();
    for part in by_remainder.into_iter().take(usize::try_from(rest).unwrap_or(0)) {
        parts[part] += 1;
    }
    parts
}

/// Like [`split`], but the parts are multiples of `step` as far as `total` is one. The rest goes to the largest part.
#[must_use]
pub fn split_in_steps(total: i64, weights: &[i64], step: i64) -> Vec<i64> {
    let mut parts: Vec<i64> = split(total / step, weights).iter().map(|part| part * step).collect();
    if let Some(largest) = parts.iter_mut().rev().max() {
        *largest += total % step;
    }
    parts
}

/// Splits a discount over prices with [`split_in_steps`]. No part exceeds its price.
#[must_use]
pub fn take_off(discount: i64, prices: &[i64], step: i64) -> Vec<i64> {
    let parts = split_in_steps(discount, prices, step).into_iter().zip(prices);
    parts.map(|(part, price)| part.min(*price)).collect()
}

/// `amount`, rounded to a multiple of `step`, half away from zero.
#[must_use]
pub fn round_to(amount: i64, step: i64) -> i64 {
    amount.saturating_add(amount.signum() * (step / 2)) / step * step
}

/// The smallest multiple of `step` from `amount` on. `amount` must not be negative.
#[must_use]
pub fn round_up(amount: i64, step: i64) -> i64 {
    amount.saturating_add(step - 1) / step * step
}

/// Which amounts of a currency can be paid, in minor units of ISO 4217.
///
/// Replicas compute prices with this table, so it is part of the booking rules: after a release, a number may only
/// change for entries of newer rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Payable {
    /// The smallest payment that a provider takes: <https://docs.stripe.com/currencies>. Stripe converts a currency for
    /// which it states no minimum, so these have a little more than half a US dollar.
    pub minimum: i64,
    /// A provider takes and refunds only multiples of this.
    pub step: i64,
    /// The smallest coin in use.
    pub coin: i64,
}

impl Payable {
    /// The amounts for a code of ISO 4217, in capitals.
    #[must_use]
    pub fn of(currency: &str) -> Self {
        let (minimum, step, coin) = match currency {
            "GBP" => (30, 1, 1),
            "AUD" | "BRL" | "CAD" | "CHF" | "SGD" => (50, 1, 5),
            "NZD" => (50, 1, 10),
            "INR" => (50, 1, 100),
            "ISK" => (100, 1, 1),
            "PLN" | "RON" => (200, 1, 1),
            "MYR" => (200, 1, 5),
            "AED" => (200, 1, 25),
            "ILS" => (250, 1, 10),
            "QAR" | "SAR" => (250, 1, 1),
            "DKK" => (250, 1, 50),
            "NOK" | "SEK" => (300, 1, 100),
            "HKD" => (400, 1, 10),
            "CNY" => (500, 1, 10),
            "MAD" => (600, 1, 1),
            "CLP" | "KRW" => (900, 1, 10),
            "MXN" => (1_000, 1, 10),
            "THB" => (1_000, 1, 25),
            "ZAR" => (1_200, 1, 10),
            "CZK" => (1_500, 1, 100),
            "TWD" | "UGX" => (2_000, 1, 1),
            "EGP" | "PHP" | "TRY" => (3_500, 1, 1),
            "KES" | "NPR" => (9_000, 1, 100),
            "VND" => (15_000, 1, 1),
            "HUF" => (17_500, 1, 500),
            "ARS" | "NGN" => (90_000, 1, 1),
            "COP" => (250_000, 1, 1),
            "IDR" => (1_000_000, 1, 1),
            "BHD" | "KWD" | "OMR" => (250, 10, 5),
            "JOD" => (450, 10, 10),
            "TND" => (2_000, 10, 10),
            "LYD" => (3_500, 10, 1),
            "IQD" => (800_000, 10, 1),
            "MGA" => (300_000, 100, 100),
            _ => (50, 1, 1),
        };
        Self { minimum, step, coin }
    }

    /// The smallest amount from `amount` on that a provider takes.
    #[must_use]
    pub fn at_least(self, amount: i64) -> i64 {
        round_up(amount.max(self.minimum), self.step)
    }

    /// Whether a provider takes a payment of this amount.
    #[must_use]
    pub fn is_payable_online(self, amount: i64) -> bool {
        amount >= self.minimum && amount % self.step == 0
    }
}

/// Digits of the minor unit of an ISO 4217 currency (JPY 0, EUR 2, KWD 3), or `None` if the code does not denote a
/// currency in use (funds, metals and test codes do not). For the importer only; the apply path takes the digits from
/// the catalogue.
#[must_use]
pub fn currency_digits(code: &str) -> Option<u8> {
    let currency = iso_currency::Currency::from_code(code)?;
    if currency.is_fund() || currency.is_special() {
        return None;
    }
    u8::try_from(currency.exponent()?).ok()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test may panic")]

    use proptest::prelude::*;

    use super::*;

    #[test]
    fn tax_is_rounded_half_away_from_zero() {
        // 6 % in 14.00 euro: 0.792...
        assert_eq!(contained_tax(1_400, 600), 79);
        assert_eq!(contained_tax(3_000, 888), 245);
        assert_eq!(contained_tax(2_000, 1_000), 182);
        assert_eq!(contained_tax(0, 600), 0);
        assert_eq!(contained_tax(2_500, 0), 0);
        // A tax of 100 % contained in 1 and in 3: exactly 0.5 and 1.5.
        assert_eq!(contained_tax(1, 10_000), 1);
        assert_eq!(contained_tax(-1, 10_000), -1);
        assert_eq!(contained_tax(3, 10_000), 2);
        assert_eq!(contained_tax(-3, 10_000), -2);
        assert_eq!(contained_tax(i64::MIN, u32::MAX), -9_223_350_562_068_290_692);
    }

    #[test]
    fn an_overflowing_line_total_is_none() {
        assert_eq!(line_total(1_400, 3), Some(4_200));
        assert_eq!(line_total(i64::MAX, 2), None);
        assert_eq!(line_total(i64::MAX, 0), Some(0));
    }

    #[test]
    fn prices_are_split_without_losing_a_cent() {
        // Two museums cost 14.00 and 11.00 separately, and 19.00 with a combined ticket.
        assert_eq!(split(1_900, &[1_400, 1_100]), [1_064, 836]);
        assert_eq!(split(100, &[1, 1, 1]), [34, 33, 33]);
        assert_eq!(split(5, &[0, 0]), [3, 2]);
        assert_eq!(split(0, &[7, 9]), [0, 0]);
        assert_eq!(split(10, &[0, 3]), [0, 10]);
        assert_eq!(split(10, &[]), [0_i64; 0]);
    }

    #[test]
    fn currency_digits_follow_iso_4217() {
        for (code, digits) in [
            ("JPY", 0),
            ("EUR", 2),
            ("USD", 2),
            ("NPR", 2),
            ("KWD", 3),
            ("CLP", 0),
            ("TND", 3),
        ] {
            assert_eq!(currency_digits(code), Some(digits), "{code}");
        }
        for code in ["", "eur", "EURO", "XXX", "XTS", "XAU", "ZZZ", "E\u{dc}R"] {
            assert_eq!(currency_digits(code), None, "{code}");
        }
    }

    proptest! {
        #[test]
        fn parts_add_up_and_stay_within_one_unit(
            total in 0..=1_000_000_000_000_i64,
            weights in prop::collection::vec(0..=1_000_000_000_000_i64, 1..10),
        ) {
            let parts = split(total, &weights);
            prop_assert_eq!(parts.iter().sum::<i64>(), total);
            let sum: i128 = weights.iter().map(|weight| i128::from(*weight)).sum();
            for (part, weight) in parts.iter().zip(&weights).filter(|_| sum > 0) {
                let error = i128::from(*part) * sum - i128::from(total) * i128::from(*weight);
                prop_assert!(error.abs() < sum);
            }
        }

        #[test]
        fn tax_is_off_by_at_most_half_a_cent(total: i64, basis_points in prop_oneof![0..=30_000_u32, any::<u32>()]) {
            let tax = i128::from(contained_tax(total, basis_points));
            let millionths = i128::from(tax_rate::millionths(basis_points));
            let denominator = 1_000_000 + millionths;
            let error = tax * denominator - i128::from(total) * millionths;
            prop_assert!(2 * error.abs() <= denominator);
            prop_assert!(tax.abs() <= i128::from(total).abs());
        }

        #[test]
        fn tax_of_a_refund_mirrors_that_of_the_sale(total in 0..=i64::MAX, basis_points: u32) {
            prop_assert_eq!(contained_tax(-total, basis_points), -contained_tax(total, basis_points));
        }
    }
}
