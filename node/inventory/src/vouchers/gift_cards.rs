//! Issues, changes and withdraws gift cards. The ledger's account `gift_cards` is what the museums owe the holders: the
//! venue that issues a card credits it, and the home of an order that spends the card debits it.

use rotunda_booking::command::{Channel, Rules};
use rotunda_booking::ids::{VenueNo, big_endian};
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::outcome::{Refusal, RefusalCode};
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_booking::vouchers::{GiftCard, GiftCardChange, GiftCardCode, GiftCardStatus, IssueReason, MAX_BALANCE};
use sha2::{Digest, Sha256};

use super::rows::{GiftCardCount, GiftCardNumber};
use crate::bookings::RecordId;
use crate::ledger::{self, Transfer};
use crate::machine::{CommandError, Transaction};
use crate::owed;
use crate::rows::RowsError;

const DAY_MILLIS: i64 = 86_400_000;

/// A gift card that gets money back after it has expired is valid again for this many days.
const DAYS_AFTER_RETURN: i64 = 90;

/// Issues the card that a line of a booking sells. The caller posts the sale. `term` has the months for which the card is
/// valid, and the venue's UTC offset in minutes.
pub(crate) fn sell(
    transaction: &mut Transaction<'_>,
    id: RecordId,
    nonce: u64,
    line: u16,
    amount: i64,
    term: Option<(u32, i16)>,
) -> Result<GiftCardCode, CommandError> {
    let expires_at = term.and_then(|(months, offset)| match transaction.rules {
        rules if rules < Rules::V4 => months_later(transaction.now, months),
        _ => {
            let local = months_later(transaction.now.plus_minutes(offset.into()), months)?;
            let midnight = Timestamp((local.0.div_euclid(DAY_MILLIS) + 1) * DAY_MILLIS);
            Some(midnight.plus_minutes(-i64::from(offset)))
        }
    });
    let card = create(transaction, id.venue, (nonce, line), Some(id.seq), amount, expires_at)?;
    Ok(card.code)
}

/// Refuses to cancel the sale of a card whose balance is no longer what was paid for it.
pub(crate) fn must_be_unspent(transaction: &mut Transaction<'_>, code: GiftCardCode) -> Result<(), CommandError> {
    if find(transaction, code)?.is_some_and(|card| card.spent != 0 || card.balance != card.value) {
        let detail = format!(
            "the gift card that ends in {} was used or adjusted, so its sale cannot be cancelled; cancel only other lines",
            code.last4()
        );
        return Err(Refusal::new(RefusalCode::VoucherUsedUp, detail).into());
    }
    Ok(())
}

/// Ends a card whose sale is cancelled. The caller has called [`must_be_unspent`], and posts the reversal.
pub(crate) fn withdraw(transaction: &mut Transaction<'_>, code: GiftCardCode) -> Result<(), CommandError> {
    if let Some(mut card) = find(transaction, code)? {
        card.balance = 0;
        card.status = GiftCardStatus::Withdrawn;
        store(transaction, card)?;
    }
    Ok(())
}

/// Blocks a card whose payment is disputed, or lifts the block.
pub(crate) fn set_blocked(
    transaction: &mut Transaction<'_>,
    code: GiftCardCode,
    is_blocked: bool,
) -> Result<(), CommandError> {
    let Some(card) = find(transaction, code)?.filter(|card| card.status != GiftCardStatus::Withdrawn) else {
        return Ok(());
    };
    let blocking = GiftCardChange {
        is_blocked: Some(is_blocked),
        ..GiftCardChange::default()
    };
    change(transaction, code.venue, card.number, &blocking).map(drop)
}

/// Returns money of an order to a card. A card that has expired is valid again, from version 4 of the rules on only for
/// this money: what had expired is written off.
pub(super) fn give_back(
    transaction: &mut Transaction<'_>,
    code: GiftCardCode,
    amount: i64,
) -> Result<(), CommandError> {
    let Some(mut card) = find(transaction, code)? else {
        return Ok(());
    };
    let is_v4 = transaction.rules >= Rules::V4;
    if card.has_expired(transaction.now) {
        card.expires_at = Some(transaction.now.plus_minutes(DAYS_AFTER_RETURN * 24 * 60));
        if is_v4 && card.balance > 0 {
            post(
                transaction,
                code.venue,
                Account::Goodwill,
                -std::mem::take(&mut card.balance),
            )?;
        }
    }
    card.balance = card.balance.saturating_add(amount);
    card.spent -= amount;
    if is_v4 && card.status == GiftCardStatus::Blocked {
        owed::add_to_gift_card(transaction, code.venue, card.number, amount)?;
    }
    Ok(store(transaction, card)?)
}

/// Issues a card that nobody pays for.
pub(super) fn issue(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    nonce: u64,
    amount: i64,
    reason: IssueReason,
    expires_at: Option<Timestamp>,
) -> Result<GiftCard, CommandError> {
    if !(1..=MAX_BALANCE).contains(&amount) {
        let detail = format!("a gift card has from 1 to {MAX_BALANCE} minor units; correct the amount");
        return Err(Refusal::new(RefusalCode::QuantityOutOfRange, detail).into());
    }
    let card = create(transaction, venue, (nonce, 0), None, amount, expires_at)?;
    let payer = match reason {
        IssueReason::Goodwill => Account::Goodwill,
        IssueReason::Refund => Account::Takings,
    };
    post(transaction, venue, payer, amount)?;
    Ok(card)
}

pub(super) fn change(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    number: u64,
    change: &GiftCardChange,
) -> Result<GiftCard, CommandError> {
    let found = transaction.row::<GiftCard>(RecordId { venue, seq: number })?.cloned();
    let mut card = found.ok_or_else(|| {
        let detail = "the venue has no gift card with this number; see its list of gift cards";
        Refusal::new(RefusalCode::UnknownVoucher, detail)
    })?;
    if card.status == GiftCardStatus::Withdrawn {
        let detail = "the sale of the gift card was cancelled; issue a new card";
        return Err(Refusal::new(RefusalCode::VoucherNotValid, detail).into());
    }
    let balance = card.balance.saturating_add(change.adjustment);
    if change.adjustment != 0 && !(0..=MAX_BALANCE).contains(&balance) {
        let detail = format!(
            "the balance is {} minor units, and must stay between 0 and {MAX_BALANCE}; correct the adjustment",
            card.balance
        );
        return Err(Refusal::new(RefusalCode::QuantityOutOfRange, detail).into());
    }
    card.balance = balance;
    card.expires_at = change.expires_at.unwrap_or(card.expires_at);
    card.status = match change.is_blocked {
        Some(true) => GiftCardStatus::Blocked,
        Some(false) => GiftCardStatus::Active,
        None => card.status,
    };
    if change.adjustment != 0 {
        post(transaction, venue, Account::Goodwill, change.adjustment)?;
    }
    if card.status == GiftCardStatus::Active || card.balance == 0 {
        owed::forget_gift_card(transaction, venue, number)?;
    }
    store(transaction, card.clone())?;
    Ok(card)
}

pub(super) fn find(transaction: &mut Transaction<'_>, code: GiftCardCode) -> Result<Option<GiftCard>, RowsError> {
    let Some(&GiftCardNumber { number }) = transaction.row::<GiftCardNumber>(code)? else {
        return Ok(None);
    };
    let id = RecordId {
        venue: code.venue,
        seq: number,
    };
    Ok(transaction.row::<GiftCard>(id)?.cloned())
}

pub(super) fn store(transaction: &mut Transaction<'_>, card: GiftCard) -> Result<(), RowsError> {
    let id = RecordId {
        venue: card.code.venue,
        seq: card.number,
    };
    *transaction.row_mut::<GiftCard>(id)? = Some(card);
    Ok(())
}

fn create(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    (nonce, line): (u64, u16),
    booking: Option<u64>,
    amount: i64,
    expires_at: Option<Timestamp>,
) -> Result<GiftCard, CommandError> {
    let currency = transaction.known_catalogue(venue)?.row.currency.clone();
    let count = transaction.row_mut::<GiftCardCount>(venue)?.get_or_insert_default();
    count.issued += 1;
    let number = count.issued;
    let mut digest = Sha256::new()
        .chain_update(b"rotunda code of a gift card 1")
        .chain_update(nonce.to_be_bytes())
        .chain_update(line.to_be_bytes())
        .chain_update(number.to_be_bytes())
        .finalize();
    let code = loop {
        let code = GiftCardCode::new(venue, big_endian(&digest[..8]));
        if transaction.row::<GiftCardNumber>(code)?.is_none() {
            break code;
        }
        digest = Sha256::digest(digest);
    };
    *transaction.row_mut::<GiftCardNumber>(code)? = Some(GiftCardNumber { number });
    let card = GiftCard {
        number,
        code,
        currency,
        issued_at: transaction.now,
        booking,
        value: amount,
        spent: 0,
        balance: amount,
        expires_at,
        status: GiftCardStatus::Active,
    };
    store(transaction, card.clone())?;
    Ok(card)
}

fn post(transaction: &mut Transaction<'_>, venue: VenueNo, payer: Account, amount: i64) -> Result<(), CommandError> {
    let moved = Transfer {
        reason: Reason::GiftCard,
        booking: 0,
        channel: Channel::Counter,
        to: payer,
        from: Account::GiftCards,
        amount,
    };
    ledger::post_transfer(transaction, venue, moved)
}

/// The same time of day and day of the month, in UTC. If that month is too short: the first day of the next one.
fn months_later(now: Timestamp, months: u32) -> Option<Timestamp> {
    let (year, month, day) = ServiceDay(i32::try_from(now.0.div_euclid(DAY_MILLIS)).ok()?).civil();
    let date = |months: i64, day| {
        let index = i64::from(year) * 12 + i64::from(month) - 1 + months;
        ServiceDay::from_civil(i32::try_from(index / 12).ok()?, (index % 12) as u8 + 1, day)
    };
    let months = i64::from(months);
    let later = date(months, day).or_else(|| date(months + 1, 1))?;
    Some(Timestamp(
        i64::from(later.0) * DAY_MILLIS + now.0.rem_euclid(DAY_MILLIS),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn card_is_valid_for_calendar_months() {
        let later = |text, months| months_later(Timestamp::parse_rfc3339(text).ok()?, months);
        let at = |text| Timestamp::parse_rfc3339(text).ok();
        assert_eq!(later("2027-11-15T10:00:00Z", 26), at("2030-01-15T10:00:00Z"));
        assert_eq!(later("2028-02-29T23:00:00Z", 12), at("2029-03-01T23:00:00Z"));
        assert!(at("2029-03-01T23:00:00Z").is_some());
    }
}
