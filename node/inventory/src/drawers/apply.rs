//! Cash drawers of counters: opened with a float (the cash for change), filled by sales, and closed with a count. The
//! difference between the count and the expected cash is posted to the ledger. Refunds also come out of a drawer (see
//! `payments`), so a correctly counted drawer has no difference.

use rotunda_booking::command::Channel;
use rotunda_booking::ids::{VenueNo, is_slug};
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};

use super::rows::{Drawer, DrawerId};
use super::views;
use crate::ledger::{self, Transfer};
use crate::machine::{CommandError, Transaction};

/// Maximum cash in a drawer, in minor units: more than any drawer holds, and low enough that sums never overflow an
/// `i64`.
pub(super) const MAX_CASH: i64 = 1_000_000_000_000_000;

pub(crate) fn open(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    drawer: &str,
    float: i64,
) -> Result<Outcome, CommandError> {
    let currency = transaction.known_catalogue(venue)?.row.currency.clone();
    check(drawer, float)?;
    let id = DrawerId::of(venue, drawer);
    let before = transaction.row::<Drawer>(id)?;
    // If the stored name differs, the ids of two drawers have the same digest, and the second drawer is refused.
    if before.is_some_and(|before| before.closed_at.is_none() || before.name != drawer) {
        let detail = "the drawer is open already; close it first";
        return Err(Refusal::new(RefusalCode::DrawerOpen, detail).into());
    }
    let opened = Drawer {
        name: drawer.to_owned(),
        opened_at: transaction.now,
        closed_at: None,
        float,
        sales: 0,
        given_back: 0,
        moved: 0,
        bookings: 0,
        counted: None,
    };
    let view = views::drawer(&opened, currency);
    *transaction.row_mut::<Drawer>(id)? = Some(opened);
    Ok(Outcome::Drawer(view))
}

pub(crate) fn close(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    drawer: &str,
    counted: i64,
) -> Result<Outcome, CommandError> {
    let currency = transaction.known_catalogue(venue)?.row.currency.clone();
    check(drawer, counted)?;
    let id = DrawerId::of(venue, drawer);
    let mut closed = find_open(transaction, id, drawer)?;
    closed.counted = Some(counted);
    closed.closed_at = Some(transaction.now);
    ledger::post_difference(transaction, venue, counted - closed.expected())?;
    let view = views::drawer(&closed, currency);
    *transaction.row_mut::<Drawer>(id)? = Some(closed);
    Ok(Outcome::Drawer(view))
}

/// Puts cash into a drawer, or (with a negative amount) takes some out to the safe.
pub(crate) fn move_cash(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    drawer: &str,
    amount: i64,
) -> Result<Outcome, CommandError> {
    let currency = transaction.known_catalogue(venue)?.row.currency.clone();
    check(drawer, amount.saturating_abs())?;
    let id = DrawerId::of(venue, drawer);
    let mut row = find_open(transaction, id, drawer)?;
    let expected = row.expected();
    if !(0..=MAX_CASH).contains(&(expected + amount)) {
        let detail =
            format!("the drawer should have {expected} minor units, so it cannot move so much; correct the amount");
        return Err(Refusal::new(RefusalCode::QuantityOutOfRange, detail).into());
    }
    let coin = transaction.known_catalogue(venue)?.payable(transaction.rules).coin;
    if amount % coin != 0 {
        let detail = format!("the smallest coin is worth {coin} minor units; move a multiple of that");
        return Err(Refusal::new(RefusalCode::InvalidAmount, detail).into());
    }
    row.moved += amount;
    let moved = Transfer {
        reason: Reason::CashMoved,
        booking: 0,
        channel: Channel::Counter,
        to: Account::Cash,
        from: Account::Safe,
        amount,
    };
    ledger::post_transfer(transaction, venue, moved)?;
    let view = views::drawer(&row, currency);
    *transaction.row_mut::<Drawer>(id)? = Some(row);
    Ok(Outcome::Drawer(view))
}

pub(super) fn find_open(transaction: &mut Transaction<'_>, id: DrawerId, drawer: &str) -> Result<Drawer, CommandError> {
    let found = transaction.row::<Drawer>(id)?;
    let open = found.filter(|found| found.closed_at.is_none() && found.name == drawer);
    open.cloned().ok_or_else(|| {
        let detail = "the drawer is not open; open it with its float";
        Refusal::new(RefusalCode::DrawerClosed, detail).into()
    })
}

fn check(drawer: &str, cash: i64) -> Result<(), Refusal> {
    if !is_slug(drawer) {
        let detail = "a drawer's id has 1 to 40 of a-z, 0-9 and -";
        return Err(Refusal::new(RefusalCode::TooLarge, detail));
    }
    if !(0..=MAX_CASH).contains(&cash) {
        let detail = "the cash in a drawer is not negative, and not more than can be counted";
        return Err(Refusal::new(RefusalCode::QuantityOutOfRange, detail));
    }
    Ok(())
}
