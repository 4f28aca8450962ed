//! The rows of gift cards, promo codes and their debits.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::{VenueNo, big_endian};
use rotunda_booking::vouchers::{DebitLine, DebitRequest, GiftCard, GiftCardCode, PromoCode, Voucher};
use sha2::{Digest, Sha256};

use crate::bookings::RecordId;
use crate::keys::{Key, Table};
use crate::relay::NamedId;
use crate::values::{Row, name_digest};

/// The id's `seq` is the card's number.
impl Row for GiftCard {
    type Id = RecordId;

    fn key(id: RecordId) -> Key {
        Key::numbered(Table::GiftCard, id.venue, id.seq)
    }

    fn check(&self) -> Result<(), &'static str> {
        if self.balance < 0 || self.spent < 0 {
            return Err("a gift card has a negative amount");
        }
        Ok(())
    }
}

/// The number of the gift card with a code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct GiftCardNumber {
    pub(crate) number: u64,
}

impl Row for GiftCardNumber {
    type Id = GiftCardCode;

    fn key(code: GiftCardCode) -> Key {
        Key::numbered(Table::GiftCardCode, code.venue, code.secret)
    }
}

/// Number of gift cards that a venue has issued.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct GiftCardCount {
    pub(crate) issued: u64,
}

impl Row for GiftCardCount {
    type Id = VenueNo;

    fn key(venue: VenueNo) -> Key {
        Key::numbered(Table::GiftCardCount, venue, 0)
    }
}

impl Row for PromoCode {
    type Id = NamedId;

    fn key(id: NamedId) -> Key {
        Key::numbered(Table::PromoCode, id.venue, id.digest)
    }
}

/// Id of a debit at its voucher's venue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct DebitId {
    pub(crate) venue: VenueNo,
    /// Secret of the gift card, or digest of the promo code.
    pub(crate) voucher: u64,
    /// Digest of the order's id and the debit's index. The id includes the order's secret, because an order that is
    /// placed after a restore can have the sequence number of a lost one.
    pub(crate) debit: u64,
}

impl DebitId {
    pub(crate) fn of(venue: VenueNo, request: &DebitRequest) -> Self {
        let digest = Sha256::new()
            .chain_update(request.order.venue.0.to_be_bytes())
            .chain_update(request.order.seq.to_be_bytes())
            .chain_update(request.order.secret.to_be_bytes())
            .chain_update(request.debit.to_be_bytes())
            .finalize();
        Self {
            venue,
            voucher: match &request.voucher {
                Voucher::GiftCard(code) => code.secret,
                Voucher::PromoCode { code, .. } => name_digest(code),
            },
            debit: big_endian(&digest[..8]),
        }
    }
}

impl Row for DebitLine {
    type Id = DebitId;

    fn key(id: DebitId) -> Key {
        Key::debit(id.venue, id.voucher, id.debit)
    }

    fn check(&self) -> Result<(), &'static str> {
        if !(0..=self.taken).contains(&self.returned) {
            return Err("a debit has returned more than it took");
        }
        Ok(())
    }
}
