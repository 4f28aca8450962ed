//! Identifiers. Booking and ticket ids contain the venue's number, from which the shard map gives the shard, so a
//! router never has to search for a booking.
//!
//! This module also formats and parses ids. A malformed id is an [`IdError`] that says what is wrong with it; only the
//! shard knows whether the booking, ticket or slot exists.

pub(crate) mod crockford;

use std::fmt;
use std::str::FromStr;

use crate::codec::wire::Wire;
use crate::time::{LocalTime, TimeError, Timestamp, push_offset};

/// Maximum length of the ids that a catalogue contains, such as those of venues and products, in characters.
pub const MAX_SLUG: usize = 40;

/// Whether the catalogue may use `text` as an id: 1 to [`MAX_SLUG`] of `a-z`, `0-9` and `-`.
#[must_use]
pub fn is_slug(text: &str) -> bool {
    (1..=MAX_SLUG).contains(&text.len())
        && text
            .bytes()
            .all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
}

/// Why a text is not a valid id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum IdError {
    /// Too short or too long.
    #[error("an id of this kind has {expected} characters, this one {found}; copy it whole")]
    Length {
        /// Characters of such an id.
        expected: usize,
        /// Characters of the text.
        found: usize,
    },
    /// A character that ids never contain.
    #[error("{character:?} at position {} is not used in ids; ids consist of digits and letters without U", .position + 1)]
    Character {
        /// Position, counted from 0. The message counts from 1.
        position: usize,
        /// The invalid character.
        character: char,
    },
    /// All characters are valid, but the value exceeds the largest possible id.
    #[error("no id has this value; copy it whole")]
    OutOfRange,
    /// A slot id without `@`, or with an invalid product id.
    #[error("not a slot id; write it as product@local-start, for example general@2027-01-15T10:00+00:00")]
    SlotShape,
    /// A slot id whose time is invalid.
    #[error("the time after the @ of the slot id is invalid: {0}; a slot id looks like general@2027-01-15T10:00+00:00")]
    SlotTime(TimeError),
    /// Not a venue number.
    #[error("not the number of a venue; it is a whole number from 0 to 4294967295")]
    VenueNo,
}

/// Number of a venue, assigned by the meta group (the Raft group that stores the shard map) and never reused. The shard
/// map says which shard holds the venue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct VenueNo(pub u32);

impl VenueNo {
    /// Stands for the shard's reserve, a pool of places that belongs to no venue. Routers regularly book and release a
    /// place there, to test whether the shard accepts bookings. No venue gets this number.
    pub const RESERVE: Self = Self(u32::MAX);
}

/// A booking: its venue, a sequence number that the venue assigns when the hold is applied (so that the venue's
/// bookings sort in the order of the Raft log), and 64 random bits from the router, because the id alone authorizes
/// reading and changing the booking.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct BookingId {
    /// The venue, and with it the shard.
    pub venue: VenueNo,
    /// Sequence number within the venue; below 2^48.
    pub seq: u64,
    /// Random part, so that nobody can guess the id.
    pub secret: u64,
}

/// A ticket: the booking's venue and sequence number, the ticket's number within the booking, and a secret of its own.
/// Visitors pass tickets on to friends, so a ticket must not reveal the booking's secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct TicketId {
    /// The venue, and with it the shard.
    pub venue: VenueNo,
    /// The booking's sequence number.
    pub seq: u64,
    /// Number within the booking, from 0.
    pub number: u16,
    /// Random part, so that nobody can guess the id.
    pub secret: u64,
}

/// The public name of a slot: `product@local-start-with-offset`, such as `general@2027-01-15T10:00+00:00`. When summer
/// time ends, an hour of local time occurs twice; the offset says which of the two is meant.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct SlotRef {
    /// Product id within the venue.
    pub product: String,
    /// Start as an instant.
    pub start: Timestamp,
    /// Offset of local time from UTC at the start, in minutes.
    pub offset_minutes: i16,
}

/// Identifies a command for deduplication: the digest of (principal, operation, `Idempotency-Key`), or a random value
/// from the router if the caller sent no key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
pub struct CommandKey(pub [u8; 16]);

/// Sequence numbers occupy six bytes in ids.
const SEQ_MASK: u64 = (1 << 48) - 1;

impl BookingId {
    /// Length of [`BookingId::to_bytes`].
    pub const BYTES: usize = 18;

    /// Venue, sequence number (six bytes) and secret, big-endian, so the ids of a venue sort in log order. Bits 48 and
    /// up of `seq` are dropped.
    #[must_use]
    #[inline]
    pub fn to_bytes(self) -> [u8; Self::BYTES] {
        let mut bytes = [0; Self::BYTES];
        bytes[..4].copy_from_slice(&self.venue.0.to_be_bytes());
        bytes[4..10].copy_from_slice(&(self.seq & SEQ_MASK).to_be_bytes()[2..]);
        bytes[10..].copy_from_slice(&self.secret.to_be_bytes());
        bytes
    }

    /// The inverse of [`BookingId::to_bytes`].
    #[must_use]
    pub fn from_bytes(bytes: [u8; Self::BYTES]) -> Self {
        Self {
            venue: VenueNo(big_endian(&bytes[..4]) as u32),
            seq: big_endian(&bytes[4..10]),
            secret: big_endian(&bytes[10..]),
        }
    }

    /// Appends the text that `Display` writes.
    pub fn push_text(self, text: &mut String) {
        crockford::encode(&self.to_bytes(), text);
    }
}

impl TicketId {
    /// Length of [`TicketId::to_bytes`].
    pub const BYTES: usize = 20;

    /// Venue, sequence number (six bytes), number and secret, big-endian. Bits 48 and up of `seq` are dropped.
    #[must_use]
    #[inline]
    pub fn to_bytes(self) -> [u8; Self::BYTES] {
        let mut bytes = [0; Self::BYTES];
        bytes[..4].copy_from_slice(&self.venue.0.to_be_bytes());
        bytes[4..10].copy_from_slice(&(self.seq & SEQ_MASK).to_be_bytes()[2..]);
        bytes[10..12].copy_from_slice(&self.number.to_be_bytes());
        bytes[12..].copy_from_slice(&self.secret.to_be_bytes());
        bytes
    }

    /// The inverse of [`TicketId::to_bytes`].
    #[must_use]
    pub fn from_bytes(bytes: [u8; Self::BYTES]) -> Self {
        Self {
            venue: VenueNo(big_endian(&bytes[..4]) as u32),
            seq: big_endian(&bytes[4..10]),
            number: big_endian(&bytes[10..12]) as u16,
            secret: big_endian(&bytes[12..]),
        }
    }
}

/// The number in up to eight big-endian bytes.
#[inline]
pub fn big_endian(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |sum, byte| sum << 8 | u64::from(*byte))
}

/// 29 characters of Crockford's base 32 over [`BookingId::to_bytes`].
impl fmt::Display for BookingId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = String::with_capacity(crockford::text_len(Self::BYTES));
        crockford::encode(&self.to_bytes(), &mut text);
        f.pad(&text)
    }
}

/// Accepts lower case, I and L for 1, and O for 0.
impl FromStr for BookingId {
    type Err = IdError;

    fn from_str(text: &str) -> Result<Self, IdError> {
        crockford::decode(text).map(Self::from_bytes)
    }
}

/// 32 characters of Crockford's base 32 over [`TicketId::to_bytes`].
impl fmt::Display for TicketId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = String::with_capacity(crockford::text_len(Self::BYTES));
        crockford::encode(&self.to_bytes(), &mut text);
        f.pad(&text)
    }
}

/// Accepts lower case, I and L for 1, and O for 0.
impl FromStr for TicketId {
    type Err = IdError;

    fn from_str(text: &str) -> Result<Self, IdError> {
        crockford::decode(text).map(Self::from_bytes)
    }
}

impl SlotRef {
    /// The id as text, such as `general@2027-01-15T10:00+00:00`. Seconds are written only if the start is not a whole
    /// minute.
    #[must_use]
    pub fn to_text(&self) -> String {
        let mut text = String::with_capacity(self.product.len() + "@2027-01-15T10:00+00:00".len());
        self.push_text(&mut text);
        text
    }

    /// Appends [`SlotRef::to_text`].
    pub fn push_text(&self, text: &mut String) {
        let local = LocalTime::of(self.start, self.offset_minutes);
        text.push_str(&self.product);
        text.push('@');
        local.push_minute(text);
        local.push_seconds(text);
        push_offset(text, self.offset_minutes);
    }
}

/// The same text as [`SlotRef::to_text`].
impl fmt::Display for SlotRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_text())
    }
}

/// Parses a slot id, such as `general@2027-01-15T10:00+00:00`, with or without seconds.
impl FromStr for SlotRef {
    type Err = IdError;

    fn from_str(text: &str) -> Result<Self, IdError> {
        let (product, start) = text.split_once('@').ok_or(IdError::SlotShape)?;
        if !is_slug(product) {
            return Err(IdError::SlotShape);
        }
        let (start, offset_minutes) = Timestamp::parse_with_offset(start).map_err(IdError::SlotTime)?;
        Ok(Self {
            product: product.to_owned(),
            start,
            offset_minutes,
        })
    }
}

/// Writes the number in decimal.
impl fmt::Display for VenueNo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// Parses decimal digits.
impl FromStr for VenueNo {
    type Err = IdError;

    fn from_str(text: &str) -> Result<Self, IdError> {
        // `u32::from_str` accepts a leading plus sign.
        if !text.bytes().all(|byte| byte.is_ascii_digit()) {
            return Err(IdError::VenueNo);
        }
        text.parse().map(Self).map_err(|_| IdError::VenueNo)
    }
}

/// Writes the id in hexadecimal, for logs.
impl fmt::Display for CommandKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

#[cfg(test)]
#[path = "ids/tests.rs"]
mod tests;
