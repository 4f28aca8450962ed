//! Return codes: they lead a buyer from the provider's page back to the order, without a cookie and without the order's
//! id, which the provider must not store.
//!
//! A shop writes [`PLACEHOLDER`] into the return address of a payment. The worker replaces it when it creates the
//! payment, and the router's lookup exchanges the code for the order's id. A code is written `venue-seq-expiry-tag`. The
//! tag is 128 bits of SHA-256 over the order's id and the expiry, so nothing is stored and any router can check it. A
//! code depends only on what the log recorded when the payment began: every attempt sends the provider the same address.

use std::fmt;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::OrderId;
use rotunda_booking::time::Timestamp;
use sha2::{Digest, Sha256};

/// The text in a return address that stands for the code.
pub const PLACEHOLDER: &str = "{return_code}";

/// Maximum length of a code, in bytes: three numbers, three hyphens and the tag.
pub const MAX_LENGTH: usize = 10 + 20 + 20 + 3 + 32;

/// A code is valid for this many minutes after its payment began.
const VALID_MINUTES: i64 = 120;

/// The provider's page of a payment with a code is open for at most this many minutes, so that the code is still valid
/// when the buyer returns.
pub(crate) const PAGE_MINUTES: i64 = 90;

/// A return code. It may be forged or expired: see [`ReturnCode::is_of`] and [`ReturnCode::has_expired`].
#[derive(Clone, Copy)]
pub struct ReturnCode {
    /// The order's home.
    pub venue: VenueNo,
    /// Sequence number of the order at its home.
    pub seq: u64,
    /// End of the validity, in seconds since 1970.
    expiry: i64,
    tag: u128,
}

impl ReturnCode {
    /// The code of a payment that began at this time.
    #[must_use]
    pub fn new(order: OrderId, began_at: Timestamp) -> Self {
        let expiry = began_at.plus_minutes(VALID_MINUTES).0.max(0) / 1_000;
        Self {
            venue: order.venue,
            seq: order.seq,
            expiry,
            tag: tag(order, expiry),
        }
    }

    /// Parses a code; `None` if the text has another format.
    #[must_use]
    pub fn read(text: &str) -> Option<Self> {
        let mut parts = text.splitn(4, '-');
        Some(Self {
            venue: VenueNo(parts.next()?.parse().ok()?),
            seq: parts.next()?.parse().ok()?,
            expiry: parts.next()?.parse().ok()?,
            tag: u128::from_str_radix(parts.next()?, 16).ok()?,
        })
    }

    /// Whether the code's time is over.
    #[must_use]
    pub const fn has_expired(&self, now: Timestamp) -> bool {
        now.0 / 1_000 >= self.expiry
    }

    /// Whether the code was made for this order, with this expiry.
    #[must_use]
    pub fn is_of(&self, order: OrderId) -> bool {
        // Digests of the tags are compared, so the time of the comparison reveals nothing about the right tag.
        let digest = |tag: u128| Sha256::digest(tag.to_be_bytes());
        digest(self.tag) == digest(tag(order, self.expiry))
    }
}

fn tag(order: OrderId, expiry: i64) -> u128 {
    let digest = Sha256::new()
        .chain_update(b"rotunda return code 1")
        .chain_update(order.venue.0.to_be_bytes())
        .chain_update(order.seq.to_be_bytes())
        .chain_update(order.secret.to_be_bytes())
        .chain_update(expiry.to_be_bytes())
        .finalize();
    digest[..16].iter().fold(0, |tag, byte| tag << 8 | u128::from(*byte))
}

impl fmt::Display for ReturnCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}-{}-{:032x}", self.venue.0, self.seq, self.expiry, self.tag)
    }
}

/// Leaves out the tag, which gives access to the order.
impl fmt::Debug for ReturnCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ReturnCode({}-{}-{}-..)", self.venue.0, self.seq, self.expiry)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    const ORDER: OrderId = OrderId {
        venue: VenueNo(3),
        seq: 77,
        secret: 0x1234_5678_9abc_def0,
    };
    const BEGAN: Timestamp = Timestamp(1_800_000_000_000);

    #[test]
    fn code_fits_only_its_order_and_its_expiry() {
        let text = ReturnCode::new(ORDER, BEGAN).to_string();
        let code = ReturnCode::read(&text).unwrap();
        assert!(code.is_of(ORDER));
        assert!(!code.is_of(OrderId { secret: 1, ..ORDER }));
        assert!(!code.is_of(OrderId { seq: 78, ..ORDER }));
        assert!(!code.has_expired(BEGAN.plus_minutes(119)));
        assert!(code.has_expired(BEGAN.plus_minutes(120)));
        let prolonged = ReturnCode::read(&text.replace("-1800007200-", "-1900007200-")).unwrap();
        assert!(!prolonged.is_of(ORDER));
    }

    #[test]
    fn longest_code_keeps_the_bound_and_other_texts_are_no_codes() {
        let order = OrderId { seq: u64::MAX, ..ORDER };
        assert!(ReturnCode::new(order, Timestamp(i64::MAX / 2)).to_string().len() <= MAX_LENGTH);
        for text in [
            "",
            PLACEHOLDER,
            "3-77-1800007200",
            "3-77-1800007200-",
            "3-77--1-ab",
            "3-77-1-ab-c",
            "é-7-1-a",
        ] {
            assert!(ReturnCode::read(text).is_none(), "{text}");
        }
    }
}
