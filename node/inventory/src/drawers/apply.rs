//! Cash drawers of counters: opened with a float (the cash for change), filled by sales, and closed with a count. The
//! difference between the count and the expected cash is posted to the ledger. Refunds also come out of a drawer (see
//! `bookings::settle`), so a correctly counted drawer has no difference.

use rotunda_booking::ids::{VenueNo, is_slug};
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};

use super::rows::{Drawer, DrawerId};
use super::views;
use crate::ledger;
use crate::machine::{CommandError, Transaction};

/// Maximum cash in a drawer, in minor units: more than any drawer holds, and low enough that sums never overflow an
/// `i64`.
const MAX_CASH: i64 = 1_000_000_000_000_000;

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

/// Adds the payment for a booking to a drawer, or refuses.
pub(crate) fn take(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    drawer: &str,
    amount: i64,
) -> Result<(), CommandError> {
    let id = DrawerId::of(venue, drawer);
    let mut row = find_open(transaction, id, drawer)?;
    row.sales = row.sales.saturating_add(amount);
    if row.sales > MAX_CASH {
        return Err(Refusal::new(RefusalCode::TooLarge, "no drawer holds so much; close it").into());
    }
    row.bookings += 1;
    *transaction.row_mut::<Drawer>(id)? = Some(row);
    Ok(())
}

/// Adds a further payment to a drawer, or (with a negative amount) takes a refund out of it. A refusal changes nothing.
pub(crate) fn move_cash(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    drawer: &str,
    amount: i64,
) -> Result<(), CommandError> {
    let id = DrawerId::of(venue, drawer);
    let mut row = find_open(transaction, id, drawer)?;
    if amount < 0 {
        row.given_back = row.given_back.saturating_sub(amount);
    } else {
        row.sales = row.sales.saturating_add(amount);
    }
    if row.sales > MAX_CASH {
        return Err(Refusal::new(RefusalCode::TooLarge, "no drawer holds so much; close it").into());
    }
    if row.expected() < 0 {
        let detail = "the drawer has less than is to be given back; name another one";
        return Err(Refusal::new(RefusalCode::QuantityOutOfRange, detail).into());
    }
    *transaction.row_mut::<Drawer>(id)? = Some(row);
    Ok(())
}

fn find_open(transaction: &mut Transaction<'_>, id: DrawerId, drawer: &str) -> Result<Drawer, CommandError> {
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
