//! Reads an amount of money as people type it, in any of the shop's languages.

use super::selection::number;

/// Reads `12`, `12,50`, `€ 12.5` or `1.000,00` as minor units of a currency with this many decimal digits. Point and
/// comma mean the same: the last one begins the decimals if it is followed by no more digits than the currency has.
/// All others must separate groups of three digits. `form.js` has the same rule for the total that it shows.
pub(super) fn read(text: &str, digits: u8) -> Option<i64> {
    let is_decimal_mark = |c: char| matches!(c, '.' | ',' | '٫' | '．' | '，');
    let is_separator = |c: char| is_decimal_mark(c) || c.is_whitespace() || matches!(c, '\'' | '’' | '٬');
    // The symbol or code of the currency may stand at either end.
    let text = text.trim_matches(|c: char| !c.is_numeric() && !is_decimal_mark(c) && !matches!(c, '-' | '−'));
    let length = |part: &str| part.chars().count();
    let (whole, decimals) = match text.rsplit_once(is_decimal_mark) {
        Some((whole, decimals)) if length(decimals) <= usize::from(digits) => (whole, decimals),
        _ => (text, ""),
    };
    let mut groups = whole.split(is_separator).peekable();
    let first = groups.next()?;
    let mut major = i64::from(number(first)?);
    if groups.peek().is_some() && (major == 0 || length(first) > 3) || whole.is_empty() && decimals.is_empty() {
        return None;
    }
    for group in groups {
        let thousands = number(group).filter(|_| length(group) == 3)?;
        major = major.checked_mul(1_000)?.checked_add(thousands.into())?;
    }
    let scale = |places: usize| 10_i64.checked_pow(u32::try_from(places).ok()?);
    let minor = i64::from(number(decimals)?).checked_mul(scale(usize::from(digits) - length(decimals))?)?;
    major.checked_mul(scale(digits.into())?)?.checked_add(minor)
}

/// `12` or `12.50`, which [`read`] reads as this amount.
pub(super) fn write(amount: i64, digits: u8) -> String {
    let whole = 10_i64.saturating_pow(digits.into());
    match (amount / whole, amount % whole) {
        (major, 0) => major.to_string(),
        (major, minor) => format!("{major}.{minor:0width$}", width = usize::from(digits)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_read_as_people_type_them() {
        for text in ["12,50", "12.5", "€12.50", "12,50 EUR", "١٢٫٥", "１２．５０"] {
            assert_eq!(read(text, 2), Some(1_250), "{text}");
        }
        for text in ["1000", "1.000", "1,000.00", "1.000,0", "1 000", "1'000", "1000."] {
            assert_eq!(read(text, 2), Some(100_000), "{text}");
        }
        assert_eq!(read(",50", 2), Some(50));
        assert_eq!(read("1,000円", 0), Some(1_000));
        assert_eq!(read("1.250", 3), Some(1_250));
    }

    #[test]
    fn written_amounts_are_read_again() {
        for amount in [0, 5, 1_000, 1_005, 1_234_567] {
            assert_eq!(
                [0, 2, 3].map(|digits| read(&write(amount, digits), digits)),
                [Some(amount); 3]
            );
        }
    }

    #[test]
    fn doubtful_amounts_are_not_read() {
        for text in [
            "five",
            ".",
            "-5",
            "1e3",
            "0.500",
            "1234.567",
            "1,2,3",
            "5 or 10",
            "99999999999",
        ] {
            assert_eq!(read(text, 2), None, "{text}");
        }
        assert_eq!(read("10.5", 0), None);
    }
}
