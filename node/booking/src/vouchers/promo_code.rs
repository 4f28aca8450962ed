//! A promo code, and the discount that it gives on each line of an order.

use crate::codec::wire::Wire;
use crate::ids::{SlotRef, VenueNo};
use crate::money;
use crate::mutant::mutant;
use crate::outcome::{Refusal, RefusalCode};
use crate::time::{ServiceDay, Timestamp};

/// Maximum number of characters of a promo code.
pub const MAX_CODE_LENGTH: usize = 40;

/// Whether a character only groups the others: a space, or one of the dashes that word processors and mail programs
/// make of a hyphen. The list is explicit, because Unicode's tables change with the compiler.
pub(super) const fn is_separator(character: char) -> bool {
    character.is_ascii_whitespace()
        || matches!(
            character,
            '-' | '\u{a0}' | '\u{2010}'..='\u{2015}' | '\u{200b}' | '\u{2212}' | '\u{3000}'
        )
}

/// The stored form of a code as a person typed it: capitals and digits, without spaces, hyphens and underscores. `None`
/// if the text has other characters, fewer than three, or too many.
#[must_use]
pub fn normalise_promo_code(text: &str) -> Option<String> {
    let characters = text
        .chars()
        .filter(|character| !is_separator(*character) && *character != '_');
    let code: String = characters.map(|character| character.to_ascii_uppercase()).collect();
    let is_valid = (3..=MAX_CODE_LENGTH).contains(&code.len()) && code.bytes().all(|byte| byte.is_ascii_alphanumeric());
    is_valid.then_some(code)
}

/// How much a code takes off.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum Discount {
    /// A share of the price, from 1 to 10,000 basis points.
    #[wire(0, since = V3)]
    Share(u32),
    /// An amount for the whole order, or the price of its lines if that is less.
    #[wire(1, since = V3)]
    Amount {
        /// Amount in minor units.
        amount: i64,
        /// Currency, as an ISO 4217 code.
        currency: String,
    },
}

impl Discount {
    /// The discount on each of these prices; see [`DiscountTerms::split`].
    #[must_use]
    pub fn split(&self, prices: &[i64], step: i64) -> Vec<i64> {
        let price: i128 = prices.iter().map(|price| i128::from(*price)).sum();
        let discount = match self {
            Self::Share(basis_points) => (price * i128::from(*basis_points) + 5_000) / 10_000,
            Self::Amount { amount, .. } => i128::from(*amount),
        };
        let discount = i64::try_from(discount.clamp(0, price)).unwrap_or(0);
        money::take_off(money::round_to(discount, step), prices, step)
    }
}

/// What a code takes off which lines. The terms of a code never change. They apply to places only, not to goods.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct DiscountTerms {
    /// How much.
    pub discount: Discount,
    /// The venues; empty for all of the network.
    pub venues: Vec<VenueNo>,
    /// Ids of the products; empty for all.
    pub products: Vec<String>,
    /// First local date on which a slot may begin.
    pub visits_from: Option<ServiceDay>,
    /// Last local date on which a slot may begin.
    pub visits_through: Option<ServiceDay>,
}

impl DiscountTerms {
    /// Whether the terms include the places of a slot.
    #[must_use]
    pub fn covers(&self, venue: VenueNo, slot: &SlotRef) -> bool {
        let local = slot.start.plus_minutes(i64::from(slot.offset_minutes));
        let date = local.0.div_euclid(86_400_000);
        (self.venues.is_empty() || self.venues.contains(&venue))
            && (self.products.is_empty() || self.products.contains(&slot.product))
            && self.visits_from.is_none_or(|from| i64::from(from.0) <= date)
            && self.visits_through.is_none_or(|through| date <= i64::from(through.0))
    }

    /// The discount on each line, given its venue, slot and total. A share is rounded once for the order, half up, and
    /// the discount is split by largest remainder. All amounts are multiples of `step`, as far as the prices are.
    #[must_use]
    pub fn split<'a>(&self, lines: impl Iterator<Item = (VenueNo, &'a SlotRef, i64)>, step: i64) -> Vec<i64> {
        let weights: Vec<i64> = lines
            .map(|(venue, slot, total)| if self.covers(venue, slot) { total.max(0) } else { 0 })
            .collect();
        self.discount.split(&weights, step)
    }
}

/// A promo code.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct PromoCode {
    /// The code, as [`normalise_promo_code`] returns it.
    pub code: String,
    /// The discount.
    pub terms: DiscountTerms,
    /// Maximum number of orders; `None` for no limit.
    pub limit: Option<u32>,
    /// Number of orders that have the discount, including those that are not paid yet.
    pub used: u32,
    /// The code can be entered from this moment on.
    pub valid_from: Option<Timestamp>,
    /// The code can be entered before this moment.
    pub valid_until: Option<Timestamp>,
    /// Whether staff have switched it off.
    pub is_disabled: bool,
    /// Log time at which it was created.
    pub created_at: Timestamp,
}

impl PromoCode {
    /// Checks that one more order in this currency can use the code.
    ///
    /// # Errors
    /// The reason why it cannot.
    pub fn must_be_usable(&self, currency: &str, now: Timestamp) -> Result<(), Refusal> {
        // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
        let beyond = u32::from(mutant!(PromoCodeOverLimit));
        let (code, detail) = if self.is_disabled || self.valid_until.is_some_and(|until| until <= now) {
            (RefusalCode::VoucherNotValid, "the promo code is no longer valid")
        } else if self.valid_from.is_some_and(|from| now < from) {
            (RefusalCode::VoucherNotValid, "the promo code is not valid yet")
        } else if matches!(&self.terms.discount, Discount::Amount { currency: own, .. } if own != currency) {
            (
                RefusalCode::VoucherNotApplicable,
                "the promo code is for orders in another currency",
            )
        } else if self.used >= self.limit.unwrap_or(u32::MAX).saturating_add(beyond) {
            (RefusalCode::VoucherUsedUp, "the promo code is used up")
        } else {
            return Ok(());
        };
        Err(Refusal::new(code, format!("{detail}; continue without it")))
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test may panic")]

    use proptest::prelude::*;

    use super::*;

    fn terms(discount: Discount) -> DiscountTerms {
        DiscountTerms {
            discount,
            venues: Vec::new(),
            products: Vec::new(),
            visits_from: None,
            visits_through: None,
        }
    }

    #[test]
    fn code_is_read_as_people_type_it() {
        assert_eq!(normalise_promo_code(" summer\u{2011}25 ").as_deref(), Some("SUMMER25"));
        for wrong in ["", "a-b", "25%OFF", "ÉTÉ25", &"A".repeat(41)] {
            assert_eq!(normalise_promo_code(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn dates_are_those_of_the_museum() {
        let day = "2027-01-15".parse().ok();
        let terms = DiscountTerms {
            visits_from: day,
            visits_through: day,
            ..terms(Discount::Share(1_000))
        };
        let covers = |slot: &str| terms.covers(VenueNo(1), &slot.parse().unwrap());
        assert!(covers("general@2027-01-15T08:00+13:00"));
        assert!(covers("general@2027-01-15T23:30-05:00"));
        assert!(!covers("general@2027-01-16T00:00+09:00"));
        assert!(!covers("general@2027-01-14T23:59-05:00"));
    }

    proptest! {
        #[test]
        fn no_line_loses_more_than_its_price(
            totals in prop::collection::vec(0..100_000i64, 1..6),
            basis_points in 1..=10_000u32,
            amount in 1..200_000i64,
        ) {
            let slot: SlotRef = "general@2027-01-15T10:00+00:00".parse().unwrap();
            let price: i64 = totals.iter().sum();
            let fixed = Discount::Amount { amount, currency: "EUR".into() };
            let share = (price * i64::from(basis_points) + 5_000) / 10_000;
            for (discount, expected) in [(Discount::Share(basis_points), share), (fixed, amount.min(price))] {
                let parts = terms(discount).split(totals.iter().map(|total| (VenueNo(1), &slot, *total)), 1);
                prop_assert_eq!(parts.iter().sum::<i64>(), expected);
                prop_assert!(parts.iter().zip(&totals).all(|(part, total)| (0..=*total).contains(part)));
            }
        }
    }
}
