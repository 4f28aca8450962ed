//! Queries about gift cards and promo codes.

use std::ops::ControlFlow;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::Answer;
use rotunda_booking::vouchers::{DebitLine, GiftCard, GiftCardCode, MAX_PAGE, PromoCode, VoucherAnswer, VoucherQuery};

use super::rows::{GiftCardCount, GiftCardNumber};
use crate::bookings::RecordId;
use crate::keys::{self, Key, Table};
use crate::relay::NamedId;
use crate::rows::{ReadRows, RowsError, try_scan};
use crate::values::{checked_row, read_row};

pub(crate) fn answer(rows: &dyn ReadRows, venue: VenueNo, query: &VoucherQuery) -> Result<Option<Answer>, RowsError> {
    let card = |seq| read_row::<GiftCard>(rows, RecordId { venue, seq });
    let answer = match query {
        VoucherQuery::GiftCard(secret) => {
            let found = read_row::<GiftCardNumber>(rows, GiftCardCode { venue, secret: *secret })?;
            let card = found.map(|found| card(found.number)).transpose()?.flatten();
            let debits = Vec::new();
            card.map(|card| VoucherAnswer::GiftCard { card, debits })
        }
        VoucherQuery::GiftCardNumber(number) => match card(*number)? {
            Some(card) => {
                let debits = debits(rows, card.code)?;
                Some(VoucherAnswer::GiftCard { card, debits })
            }
            None => None,
        },
        VoucherQuery::GiftCards { before, limit } => {
            let issued = read_row::<GiftCardCount>(rows, venue)?.unwrap_or_default().issued;
            let numbers = (1..=issued.min(before.saturating_sub(1))).rev();
            let mut cards = Vec::new();
            for number in numbers.take(*limit.min(&MAX_PAGE) as usize) {
                cards.extend(card(number)?);
            }
            Some(VoucherAnswer::GiftCards(cards))
        }
        VoucherQuery::PromoCode(code) => read_row::<PromoCode>(rows, NamedId::new(venue, code))?
            .filter(|found| found.code == *code)
            .map(VoucherAnswer::PromoCode),
        VoucherQuery::PromoCodes { from, limit } => Some(promo_codes(rows, venue, *from, *limit)?),
    };
    Ok(answer.map(|answer| Answer::Voucher(Box::new(answer))))
}

/// Refused debits count towards the limit too, so the work is bounded.
fn debits(rows: &dyn ReadRows, code: GiftCardCode) -> Result<Vec<DebitLine>, RowsError> {
    let from = Key::debit(code.venue, code.secret, 0);
    let to = Key::debit(code.venue, code.secret.saturating_add(1), 0);
    let mut debits = Vec::new();
    try_scan(rows, &from, &to, |key, value| {
        debits.push(checked_row::<DebitLine>(key, value)?);
        Ok(match debits.len() < MAX_PAGE as usize {
            true => ControlFlow::Continue(()),
            false => ControlFlow::Break(()),
        })
    })?;
    debits.retain(|debit| debit.taken > 0);
    debits.sort_by_key(|debit| debit.at);
    Ok(debits)
}

fn promo_codes(rows: &dyn ReadRows, venue: VenueNo, from: u64, limit: u32) -> Result<VoucherAnswer, RowsError> {
    let (_, to) = Key::of_venue(Table::PromoCode, venue);
    let (mut codes, mut next) = (Vec::new(), None);
    try_scan(
        rows,
        &Key::numbered(Table::PromoCode, venue, from),
        &to,
        |key, value| {
            if codes.len() >= limit.clamp(1, MAX_PAGE) as usize {
                next = keys::last_number(key);
                return Ok(ControlFlow::Break(()));
            }
            codes.push(checked_row(key, value)?);
            Ok(ControlFlow::Continue(()))
        },
    )?;
    Ok(VoucherAnswer::PromoCodes { codes, next })
}
