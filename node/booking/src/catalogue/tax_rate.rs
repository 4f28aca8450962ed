//! Tax rates as catalogues, bookings and documents store them: one `u32`, which their fields call basis points.
//!
//! A rate of whole basis points is stored as that number. Some sales taxes have more digits, such as New York's
//! 8.875 %, and the layouts are frozen. Such a *fine* rate is stored as [`FINE`] plus its millionths, a number that no
//! older version has stored. So compare rates for equality, but compute and print them only through this module.

/// Added to the millionths of a rate that is no whole number of basis points.
const FINE: u32 = 1_000_000_000;

/// A rate of 100 %, in millionths.
pub const WHOLE: u32 = 1_000_000;

/// The stored form of a rate of at most [`WHOLE`].
#[must_use]
pub const fn from_millionths(millionths: u32) -> u32 {
    match millionths % 100 {
        0 => millionths / 100,
        _ => FINE + millionths,
    }
}

/// Whether the rate is no whole number of basis points. It then needs version 4 of the rules.
#[must_use]
pub const fn is_fine(rate: u32) -> bool {
    FINE < rate && rate < FINE + WHOLE
}

/// The rate in millionths: 88,750 for 8.875 %.
#[must_use]
pub const fn millionths(rate: u32) -> u64 {
    if is_fine(rate) {
        (rate - FINE) as u64
    } else {
        rate as u64 * 100
    }
}

/// The nearest whole number of basis points, for fields of the API that are integers, and for the keys of accounts.
#[must_use]
pub const fn rounded(rate: u32) -> u32 {
    if is_fine(rate) { (rate - FINE + 50) / 100 } else { rate }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::catalogue::BasisPoints;
    use crate::money::contained_tax;

    #[test]
    fn a_fine_rate_keeps_its_digits_and_a_whole_one_its_number() {
        assert_eq!([0, 60_000, WHOLE].map(from_millionths), [0, 600, 10_000]);
        let new_york = from_millionths(88_750);
        assert_eq!((rounded(new_york), BasisPoints::exact(new_york)), (888, Some(887.5)));
        assert_eq!(contained_tax(108_875, new_york), 8_875);
        assert_eq!(contained_tax(108_875, 888), 8_880);
        assert!((0..=WHOLE).all(|rate| millionths(from_millionths(rate)) == u64::from(rate)));
    }
}
