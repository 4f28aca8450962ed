//! A gift card and its code.

use std::fmt;
use std::str::FromStr;

use crate::codec::wire::Wire;
use crate::ids::VenueNo;
use crate::ids::crockford::{ALPHABET, value};
use crate::outcome::{Refusal, RefusalCode};
use crate::time::Timestamp;

/// Maximum balance of a card that staff issue or adjust, in minor units.
pub const MAX_BALANCE: i64 = 1_000_000_000_000;

/// Number of random bits in a code.
const SECRET_BITS: u32 = 60;

/// Number of characters of a code without its hyphens. It grows only for venues with numbers above a million.
const CODE_LENGTH: usize = 16;

/// The code of a gift card, which is all that is needed to spend it. Written in Crockford's base 32, as in
/// `0003-7QK2-M9XA-4TFD`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct GiftCardCode {
    /// The venue that stores the card.
    pub venue: VenueNo,
    /// The random part, of 60 bits.
    pub secret: u64,
}

impl GiftCardCode {
    /// The code whose secret is the leading bits of `random`.
    #[must_use]
    pub const fn new(venue: VenueNo, random: u64) -> Self {
        let secret = random >> (64 - SECRET_BITS);
        Self { venue, secret }
    }

    /// The last four characters, by which people tell their cards apart.
    #[must_use]
    pub fn last4(self) -> String {
        let text = self.to_string();
        text[text.len() - 4..].to_owned()
    }
}

impl fmt::Display for GiftCardCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let number = u128::from(self.venue.0) << SECRET_BITS | u128::from(self.secret);
        let length = (128 - number.leading_zeros() as usize).div_ceil(5).max(CODE_LENGTH);
        for position in (0..length).rev() {
            write!(f, "{}", char::from(ALPHABET[(number >> (5 * position)) as usize & 31]))?;
            if position > 0 && position % 4 == 0 {
                f.write_str("-")?;
            }
        }
        Ok(())
    }
}

/// Shows only the end of the code, so that no log contains a code that can be spent.
impl fmt::Debug for GiftCardCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "GiftCardCode({}, {})", self.venue.0, self.last4())
    }
}

/// A text is not the code of a gift card.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the code of a gift card has 16 letters and digits, such as 0003-7QK2-M9XA-4TFD")]
pub struct NotAGiftCardCode;

impl FromStr for GiftCardCode {
    type Err = NotAGiftCardCode;

    /// Ignores case, spaces and hyphens, and reads I and L as 1, and O as 0.
    fn from_str(text: &str) -> Result<Self, NotAGiftCardCode> {
        let (mut number, mut length) = (0u128, 0);
        for character in text
            .chars()
            .filter(|character| !super::promo_code::is_separator(*character))
        {
            length += 1;
            if length > CODE_LENGTH + 3 {
                return Err(NotAGiftCardCode);
            }
            number = number << 5 | u128::from(value(character).ok_or(NotAGiftCardCode)?);
        }
        match u32::try_from(number >> SECRET_BITS) {
            Ok(venue) if length >= CODE_LENGTH => Ok(Self {
                venue: VenueNo(venue),
                secret: number as u64 & ((1 << SECRET_BITS) - 1),
            }),
            _ => Err(NotAGiftCardCode),
        }
    }
}

/// Whether a gift card pays, apart from its balance and expiry. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
#[repr(u8)]
pub enum GiftCardStatus {
    /// The card pays.
    Active = 0,
    /// Staff have blocked the card, for instance because it was lost. They can undo that.
    Blocked = 1,
    /// The card's sale was cancelled. Final.
    Withdrawn = 2,
}

/// A gift card. Amounts are in minor units.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct GiftCard {
    /// Number at its venue, from 1. Staff use it instead of the code.
    pub number: u64,
    /// The code.
    pub code: GiftCardCode,
    /// Currency, as an ISO 4217 code.
    pub currency: String,
    /// Log time at which it was issued.
    pub issued_at: Timestamp,
    /// Sequence number of the booking that sold it; `None` if staff issued it.
    pub booking: Option<u64>,
    /// The amount with which it was issued.
    pub value: i64,
    /// What orders have taken and not returned.
    pub spent: i64,
    /// What is left. Never negative.
    pub balance: i64,
    /// The card does not pay from this moment on.
    pub expires_at: Option<Timestamp>,
    /// The status.
    pub status: GiftCardStatus,
}

impl GiftCard {
    /// Whether the card has expired at the time `now`.
    #[must_use]
    pub fn has_expired(&self, now: Timestamp) -> bool {
        self.expires_at.is_some_and(|expires_at| expires_at <= now)
    }

    /// Checks that the card can pay a part of an order in this currency.
    ///
    /// # Errors
    /// The reason why it cannot.
    pub fn must_pay(&self, currency: &str, now: Timestamp) -> Result<(), Refusal> {
        let (code, detail) = match self.status {
            GiftCardStatus::Blocked => (
                RefusalCode::VoucherNotValid,
                "the gift card is blocked; contact the museum".to_owned(),
            ),
            GiftCardStatus::Withdrawn => (
                RefusalCode::VoucherNotValid,
                "the purchase of the gift card was cancelled; pay in another way".to_owned(),
            ),
            GiftCardStatus::Active if self.has_expired(now) => (
                RefusalCode::VoucherNotValid,
                "the gift card has expired; contact the museum".to_owned(),
            ),
            GiftCardStatus::Active if self.currency != currency => (
                RefusalCode::VoucherNotApplicable,
                format!(
                    "the gift card is in {}, and the order in {currency}; pay in another way",
                    self.currency
                ),
            ),
            GiftCardStatus::Active if self.balance == 0 => (
                RefusalCode::VoucherUsedUp,
                "the gift card is empty; if an unpaid order holds its money, release that order".to_owned(),
            ),
            GiftCardStatus::Active => return Ok(()),
        };
        Err(Refusal::new(code, detail))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn code_is_read_as_people_type_it() {
        let code: Result<GiftCardCode, _> = "0003-7QK2-M9XA-41FD".parse();
        assert_eq!(code.map(|code| (code.venue.0, code.last4())), Ok((3, "41FD".into())));
        assert_eq!(" ooo3 7qk2\u{2013}m9xa\u{a0}4lfd\n".parse(), code);
        for wrong in [
            "",
            "0003-7QK2-M9XA-41F",
            "0003-7QK2-M9XA-41FU",
            "ZZZ-ZZZZ-ZZZZ-ZZZZ-ZZZZ",
        ] {
            assert_eq!(wrong.parse::<GiftCardCode>(), Err(NotAGiftCardCode), "{wrong}");
        }
    }

    proptest! {
        #[test]
        fn code_survives_its_text(venue: u32, random: u64) {
            let code = GiftCardCode::new(VenueNo(venue), random);
            prop_assert_eq!(code.to_string().parse(), Ok(code));
        }
    }
}
