//! Signed tickets: a few claims, signed with the venue's key (Ed25519, RFC 8032), compact enough for a small QR code.
//! They contain no personal data.
//!
//! The text of the QR code is `RT1:` followed by the Crockford base 32 encoding (which QR's alphanumeric mode stores
//! compactly) of: key number (2 bytes), ticket id (20 bytes, see [`TicketId::to_bytes`]), start and end of the
//! admission window in minutes since 1970 (4 bytes each), serial (6 bytes), and signature (64 bytes); all big-endian.
//! The signature covers [`CONTEXT`] and all preceding bytes.
//!
//! If the highest bit of the serial's bytes is set, the first two of them are a [`unit_tag`], and the other four the
//! lowest bits of the serial. Verifiers of the first release accept such a code, because they require exactly this
//! length, and none of their checks depends on the serial.
//!
//! The code of a pass has the same fields: see [`crate::passes::PassView::claims`].
//!
//! An offline gate checks signature, venue and window with the public keys of its gate bundle. The bundle is a text,
//! signed as a whole with the newest key. Its lines are: `rotunda-gate-bundle 1`, `venue <id> <number>`, `as-of
//! <time>`, `days <first> <last>`, `key <number> <public key in hexadecimal>` for each active key, and `void <sequence
//! number> <ticket number>...` for each booking with void tickets on those days.

use ed25519_dalek::{Signature, Signer, SigningKey, Verifier, VerifyingKey};
use sha2::{Digest, Sha256};

use crate::codec::wire::Wire;
use crate::ids::{TicketId, big_endian, crockford};
use crate::outcome::TicketView;
use crate::time::{MINUTE, Timestamp};

/// Maximum number of keys of a venue, including retired ones: enough for monthly rotation over twenty years.
pub const MAX_KEYS: usize = 255;

/// Prefix of the text of a QR code.
pub const PREFIX: &str = "RT1:";

/// Prefix of the signed message, so that a signature that the key made for another purpose is not valid for a ticket.
const CONTEXT: &[u8] = b"rotunda ticket 1\0";

/// Prefix of a gate bundle's text in the signed message.
const BUNDLE_CONTEXT: &[u8] = b"rotunda gate bundle 1\0";

/// Length of the signed part of a payload in bytes.
const SIGNED: usize = 2 + TicketId::BYTES + 4 + 4 + 6;

/// The bit that is set in every [`unit_tag`], and in the first two bytes of no serial.
const TAG_BIT: u16 = 0x8000;

/// Length of a payload in bytes.
pub const PAYLOAD: usize = SIGNED + Signature::BYTE_SIZE;

/// Length of the text of a QR code.
pub const CODE: usize = PREFIX.len() + crockford::text_len(PAYLOAD);

/// A key, as returned to clients: only the public half.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct TicketKeyView {
    /// Number within the venue, from 1.
    pub key: u16,
    /// Public key.
    pub public: [u8; 32],
    /// Log time at which it was added.
    pub created_at: Timestamp,
    /// Log time at which it was retired; `None` while it is active.
    pub retired_at: Option<Timestamp>,
}

/// The signed statements in a ticket. (Proofs of a membership are in [`crate::claim`].)
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Claims {
    /// Number of the signing key.
    pub key: u16,
    /// The ticket's id, which contains the venue.
    pub ticket: TicketId,
    /// Start of the admission window, in whole minutes.
    pub from: Timestamp,
    /// End of the admission window, in whole minutes.
    pub until: Timestamp,
    /// The [`unit_tag`] of the ticket's product and unit; `None` in a code of the first release.
    pub unit_tag: Option<u16>,
    /// Serial within the venue; below 2^47. A code with a unit tag has only its lowest 32 bits.
    pub serial: u64,
}

/// Why a payload is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PayloadError {
    /// The text is not a ticket's code.
    #[error("not a ticket's code; a code begins with {PREFIX} and must be sent exactly as printed")]
    Shape,
    /// Another key made the signature, or the payload was modified.
    #[error("the ticket's signature is invalid; the ticket is forged or damaged")]
    Signature,
}

impl Claims {
    /// The signed part of the payload, without [`CONTEXT`].
    fn signed(&self) -> [u8; SIGNED] {
        let minutes = |at: Timestamp| u32::try_from(at.0.div_euclid(MINUTE)).unwrap_or(0).to_be_bytes();
        let mut bytes = [0; SIGNED];
        bytes[..2].copy_from_slice(&self.key.to_be_bytes());
        bytes[2..22].copy_from_slice(&self.ticket.to_bytes());
        bytes[22..26].copy_from_slice(&minutes(self.from));
        bytes[26..30].copy_from_slice(&minutes(self.until));
        bytes[30..].copy_from_slice(&self.serial.to_be_bytes()[2..]);
        if let Some(tag) = self.unit_tag {
            bytes[30..32].copy_from_slice(&tag.to_be_bytes());
        }
        bytes
    }

    /// Signs the claims with the private key `seed` and returns the payload.
    #[must_use]
    pub fn sign(&self, seed: &[u8; 32]) -> Vec<u8> {
        TicketSigner::new(seed).sign(self)
    }

    /// Decodes the claims in `payload` without checking the signature; see [`verify`].
    ///
    /// # Errors
    /// If the payload has the wrong length.
    pub fn read(payload: &[u8]) -> Result<Self, PayloadError> {
        let payload: &[u8; PAYLOAD] = payload.try_into().map_err(|_| PayloadError::Shape)?;
        let mut ticket = [0; TicketId::BYTES];
        ticket.copy_from_slice(&payload[2..22]);
        let unit_tag = Some(big_endian(&payload[30..32]) as u16).filter(|tag| tag & TAG_BIT != 0);
        let serial_from = if unit_tag.is_some() { 32 } else { 30 };
        Ok(Self {
            key: big_endian(&payload[0..2]) as u16,
            ticket: TicketId::from_bytes(ticket),
            from: Timestamp(big_endian(&payload[22..26]) as i64 * MINUTE),
            until: Timestamp(big_endian(&payload[26..30]) as i64 * MINUTE),
            unit_tag,
            serial: big_endian(&payload[serial_from..36]),
        })
    }
}

/// Signs several tickets with one key. Deriving the key from its seed costs as much as a signature.
pub struct TicketSigner(SigningKey);

impl TicketSigner {
    /// Derives the key from the private key `seed`.
    #[must_use]
    pub fn new(seed: &[u8; 32]) -> Self {
        Self(SigningKey::from_bytes(seed))
    }

    /// Returns the payload with these claims.
    #[must_use]
    pub fn sign(&self, claims: &Claims) -> Vec<u8> {
        let signed = claims.signed();
        let signature = self.0.sign(&[CONTEXT, &signed].concat());
        [&signed[..], &signature.to_bytes()].concat()
    }
}

/// The number by which a code names its product and unit, so that an offline gate can tell a child's ticket from an
/// adult's, even one that was sold after the gate's last bundle. It is the first two bytes of the SHA-256 of
/// `product/unit` with the highest bit set, and so does not change with the catalogue. Two units may have the same tag;
/// a gate bundle then lists neither.
#[must_use]
pub fn unit_tag(product: &str, unit: &str) -> u16 {
    let digest = Sha256::new().chain_update(product).chain_update("/").chain_update(unit);
    big_endian(&digest.finalize()[..2]) as u16 | TAG_BIT
}

/// The tag for a ticket's code. Tickets that were issued under the first release's rules get none, so that their codes
/// stay the same. Only their serials fit into 32 bits, because later serials follow the clock.
pub fn unit_tag_of(ticket: &TicketView) -> Option<u16> {
    (ticket.serial > u64::from(u32::MAX)).then(|| unit_tag(&ticket.slot.product, &ticket.unit))
}

/// The public key for a private key.
#[must_use]
pub fn public_key(seed: &[u8; 32]) -> [u8; 32] {
    SigningKey::from_bytes(seed).verifying_key().to_bytes()
}

/// Verifies a payload and returns its claims.
///
/// # Errors
/// If the signature was not made with the key `public`.
pub fn verify(payload: &[u8], public: &[u8; 32]) -> Result<Claims, PayloadError> {
    let claims = Claims::read(payload)?;
    let signature = Signature::from_slice(&payload[SIGNED..]).map_err(|_| PayloadError::Shape)?;
    let key = VerifyingKey::from_bytes(public).map_err(|_| PayloadError::Signature)?;
    key.verify(&[CONTEXT, &payload[..SIGNED]].concat(), &signature)
        .map(|()| claims)
        .map_err(|_| PayloadError::Signature)
}

/// The text of the QR code for a payload.
#[must_use]
pub fn to_text(payload: &[u8]) -> String {
    let mut text = String::with_capacity(PREFIX.len() + crockford::text_len(payload.len()));
    text.push_str(PREFIX);
    crockford::encode(payload, &mut text);
    text
}

/// Extracts the payload from the text of a QR code, in upper or lower case.
///
/// # Errors
/// If the text is not a ticket's code.
pub fn from_text(text: &str) -> Result<[u8; PAYLOAD], PayloadError> {
    let (prefix, encoded) = text.trim().split_at_checked(PREFIX.len()).ok_or(PayloadError::Shape)?;
    if !prefix.eq_ignore_ascii_case(PREFIX) {
        return Err(PayloadError::Shape);
    }
    crockford::decode(encoded).map_err(|_| PayloadError::Shape)
}

/// Signs a gate bundle's text.
#[must_use]
pub fn sign_bundle(text: &str, seed: &[u8; 32]) -> [u8; 64] {
    let message = [BUNDLE_CONTEXT, text.as_bytes()].concat();
    SigningKey::from_bytes(seed).sign(&message).to_bytes()
}

/// Whether `signature` is valid for a gate bundle's text.
#[must_use]
pub fn verify_bundle(text: &str, signature: &[u8; 64], public: &[u8; 32]) -> bool {
    let message = [BUNDLE_CONTEXT, text.as_bytes()].concat();
    VerifyingKey::from_bytes(public).is_ok_and(|key| key.verify(&message, &Signature::from_bytes(signature)).is_ok())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests may panic")]
    use super::*;
    use crate::ids::{SlotRef, VenueNo};
    use crate::outcome::TicketStatus;

    const SEED: [u8; 32] = [7; 32];

    fn claims() -> Claims {
        Claims {
            key: 3,
            ticket: TicketId {
                venue: VenueNo(9),
                seq: (1 << 40) + 5,
                number: 4,
                secret: 0x0123_4567_89ab_cdef,
            },
            from: Timestamp(29_000_000 * MINUTE),
            until: Timestamp(29_000_015 * MINUTE),
            unit_tag: Some(0xabcd),
            serial: 77,
        }
    }

    #[test]
    fn claims_round_trip_through_the_qr_text() {
        let text = to_text(&claims().sign(&SEED));
        assert_eq!(text.len(), CODE);
        assert_eq!(text.len(), 164, "fits version 7 of QR with error correction M");
        let alphanumeric = |byte: u8| byte.is_ascii_digit() || byte.is_ascii_uppercase() || byte == b':';
        assert!(text.bytes().all(alphanumeric), "{text}");
        let payload = from_text(&text.to_lowercase()).unwrap();
        assert_eq!(verify(&payload, &public_key(&SEED)), Ok(claims()));
    }

    #[test]
    fn codes_with_six_bytes_of_serial_are_valid_and_have_no_unit_tag() {
        let serial: u64 = (1 << 40) + 77;
        let mut signed = claims().signed();
        signed[30..].copy_from_slice(&serial.to_be_bytes()[2..]);
        let signature = SigningKey::from_bytes(&SEED).sign(&[CONTEXT, &signed].concat());
        let payload = [&signed[..], &signature.to_bytes()].concat();
        let read = verify(&payload, &public_key(&SEED)).unwrap();
        assert_eq!((read.unit_tag, read.serial), (None, serial));
    }

    #[test]
    fn tickets_of_the_first_release_get_no_unit_tag() {
        let ticket = |serial| TicketView {
            id: claims().ticket,
            serial,
            unit: "adult".to_owned(),
            slot: SlotRef {
                product: "general".to_owned(),
                start: claims().from,
                offset_minutes: 0,
            },
            status: TicketStatus::Valid,
        };
        assert_eq!(unit_tag_of(&ticket(77)), None);
        assert_eq!(unit_tag_of(&ticket(1 << 34)), Some(unit_tag("general", "adult")));
    }

    /// Printed tickets contain the tag. Computed with `printf general/adult | sha256sum`.
    #[test]
    fn the_unit_tag_is_fixed() {
        assert_eq!(unit_tag("general", "adult"), 0x8cce);
    }

    #[test]
    fn a_tampered_payload_fails_verification() {
        let payload = claims().sign(&SEED);
        for position in 0..payload.len() {
            let mut forged = payload.clone();
            forged[position] ^= 1;
            assert_eq!(
                verify(&forged, &public_key(&SEED)),
                Err(PayloadError::Signature),
                "byte {position}"
            );
        }
        assert_eq!(verify(&payload, &public_key(&[8; 32])), Err(PayloadError::Signature));
    }

    #[test]
    fn foreign_qr_texts_are_refused() {
        for text in ["", "RT1:", "https://example.org", "RT2:00", "RT1:é"] {
            assert_eq!(from_text(text), Err(PayloadError::Shape), "{text}");
        }
    }

    #[test]
    fn ticket_and_bundle_signatures_are_not_interchangeable() {
        let text = "rotunda-gate-bundle 1\n";
        let signature = sign_bundle(text, &SEED);
        assert!(verify_bundle(text, &signature, &public_key(&SEED)));
        assert!(!verify_bundle(
            "rotunda-gate-bundle 2\n",
            &signature,
            &public_key(&SEED)
        ));
        assert_ne!(signature[..], claims().sign(&SEED)[SIGNED..]);
    }
}
