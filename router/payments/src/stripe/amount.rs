//! Amounts as Stripe counts them, which is not always as ISO 4217 does: <https://docs.stripe.com/currencies>.

use rotunda_booking::money::Payable;

use crate::error::ProviderError;
use crate::money::{Currency, Money};

/// Currencies that Stripe counts in whole units. For MGA, ISO 4217 has two digits.
const WHOLE: [&str; 15] = [
    "BIF", "CLP", "DJF", "GNF", "JPY", "KMF", "KRW", "MGA", "PYG", "RWF", "VND", "VUV", "XAF", "XOF", "XPF",
];
/// Currencies that Stripe counts in thousandths.
const THOUSANDTHS: [&str; 5] = ["BHD", "JOD", "KWD", "OMR", "TND"];

/// Digits of the smallest unit at Stripe. ISK and UGX have none in ISO 4217, but two here.
fn digits(currency: Currency) -> u8 {
    if WHOLE.contains(&currency.code()) {
        0
    } else if THOUSANDTHS.contains(&currency.code()) {
        3
    } else {
        2
    }
}

/// An amount as Stripe counts it.
///
/// # Errors
/// If Stripe cannot take exactly this amount. Nothing is rounded. The minimum is left to Stripe: it depends on the
/// currency in which the account is paid out, and on the method.
pub(super) fn to_stripe(money: Money) -> Result<i64, ProviderError> {
    let refused = |why: &str| ProviderError::Refused {
        reason: format!("Stripe cannot take {money}: {why}"),
    };
    if money.amount <= 0 {
        return Err(refused("an amount must be more than zero"));
    }
    let (ours, theirs) = (money.currency.digits(), digits(money.currency));
    let amount = if theirs >= ours {
        money.amount.checked_mul(10_i64.pow(u32::from(theirs - ours)))
    } else {
        let unit = 10_i64.pow(u32::from(ours - theirs));
        (money.amount % unit == 0).then_some(money.amount / unit)
    };
    let amount = amount.ok_or_else(|| refused("it has no coin that small, or the amount is too large"))?;
    let step = Money {
        amount: Payable::of(money.currency.code()).step,
        ..money
    };
    if money.amount % step.amount != 0 {
        return Err(refused(&format!(
            "it takes only multiples of {step}; correct the prices"
        )));
    }
    Ok(amount)
}

/// An amount that Stripe reports.
///
/// # Errors
/// If the currency is unknown, or ISO 4217 has no unit that small.
pub(super) fn from_stripe(amount: i64, currency: &str) -> Result<Money, ProviderError> {
    let unreadable = || ProviderError::unreadable(format!("Stripe reports an unknown amount: {amount} {currency:.8}"));
    let currency: Currency = currency.parse().map_err(|_| unreadable())?;
    let (ours, theirs) = (currency.digits(), digits(currency));
    let amount = if ours >= theirs {
        amount.checked_mul(10_i64.pow(u32::from(ours - theirs)))
    } else {
        let unit = 10_i64.pow(u32::from(theirs - ours));
        (amount % unit == 0).then_some(amount / unit)
    };
    let amount = amount.ok_or_else(unreadable)?;
    Ok(Money { amount, currency })
}

/// Compares an amount that Stripe reports with the one in the replicated log.
///
/// # Errors
/// [`ProviderError::WrongAmount`] if they differ in any way.
pub(super) fn check(expected: Money, amount: Option<i64>, currency: Option<&str>) -> Result<(), ProviderError> {
    let found = match amount.zip(currency) {
        Some((amount, currency)) if from_stripe(amount, currency).ok() == Some(expected) => return Ok(()),
        Some((amount, currency)) => match from_stripe(amount, currency) {
            Ok(money) => money.to_string(),
            Err(_) => format!("{amount} {currency:.8}"),
        },
        None => "no amount".to_owned(),
    };
    Err(ProviderError::WrongAmount { expected, found })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use super::*;

    fn money(amount: i64, code: &str) -> Money {
        let currency = code.parse().unwrap();
        Money { amount, currency }
    }

    #[test]
    fn amounts_are_counted_as_stripe_documents_it() {
        for (ours, code, theirs) in [
            (3_800, "EUR", 3_800),
            (500, "JPY", 500),
            // Ten ariary: 1000 by ISO 4217.
            (1_000, "MGA", 10),
            // ISO 4217 has no cents for these two, but Stripe counts them.
            (500, "ISK", 50_000),
            (500, "UGX", 50_000),
            (5_120, "KWD", 5_120),
        ] {
            assert_eq!(to_stripe(money(ours, code)), Ok(theirs), "{code}");
            assert_eq!(
                from_stripe(theirs, &code.to_lowercase()),
                Ok(money(ours, code)),
                "{code}"
            );
        }
    }

    #[test]
    fn nothing_is_rounded() {
        for (amount, code) in [
            (5_124, "KWD"),
            (1_050, "MGA"),
            (0, "EUR"),
            (-5, "EUR"),
            (i64::MAX, "ISK"),
        ] {
            assert!(to_stripe(money(amount, code)).is_err(), "{amount} {code}");
        }
        assert!(from_stripe(50_001, "isk").is_err());
    }

    #[test]
    fn another_amount_or_currency_is_an_error_that_names_both() {
        let expected = money(3_800, "EUR");
        assert_eq!(check(expected, Some(3_800), Some("eur")), Ok(()));
        for (amount, currency, found) in [
            (Some(3_799), Some("eur"), "37.99 EUR"),
            (Some(3_800), Some("usd"), "38.00 USD"),
            (Some(3_800), Some("credits"), "3800 credits"),
            (None, Some("eur"), "no amount"),
        ] {
            let error = check(expected, amount, currency).unwrap_err().to_string();
            assert!(error.contains(found) && error.contains("38.00 EUR"), "{error}");
        }
    }
}
