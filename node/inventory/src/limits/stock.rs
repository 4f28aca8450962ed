//! The stock and the dates of goods.
//!
//! A row counts what is held or sold, and the catalogue has the total. So importing a catalogue again refills nothing,
//! and a total below the count stops sales. A goods line remembers the [`Pool`] from which it was taken, and returns to
//! that one, whatever the catalogue says by then.

use rotunda_booking::catalogue::{GoodDefinition, GoodKind, Stock};
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::command::HoldExtras;
use rotunda_booking::goods::{FIRST_LINE, MAX_LINES};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::limits::TakenStock;
use rotunda_booking::outcome::{LineProblem, Refusal, RefusalCode};
use rotunda_booking::query::Answer;
use rotunda_booking::time::{DAY, ServiceDay, Timestamp};

use crate::bookings::{Booking, Good, day_of, slot_of};
use crate::catalogue::{Catalogue, VenueRow};
use crate::keys::{self, Key, Table};
use crate::machine::{CommandError, Transaction};
use crate::rows::{ReadRows, RowsError};
use crate::slots::SlotDemand;
use crate::values::{Row, damaged, read_row, scan_rows};

/// One count of a good.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Wire)]
pub(crate) enum Pool {
    /// That of `stock`.
    #[wire(0)]
    Total,
    /// That of `stock_per_day` on one day.
    #[wire(1)]
    Day(ServiceDay),
}

impl Pool {
    fn of(good: &GoodDefinition, day: ServiceDay) -> Option<Self> {
        good.stock.map(|stock| match stock {
            Stock::Total(_) => Self::Total,
            Stock::PerDay(_) => Self::Day(day),
        })
    }

    /// The first number in the keys of this pool. The good's number is added to it.
    fn first_number(self) -> u64 {
        match self {
            Self::Total => 0,
            Self::Day(day) => (1 << 48) | (u64::from(day.0.cast_unsigned()) << 16),
        }
    }
}

/// How many of a good are held or sold.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct StockRow {
    taken: u32,
}

impl Row for StockRow {
    /// The last part is the number of the good's id.
    type Id = (VenueNo, Pool, u16);

    fn key((venue, pool, good): Self::Id) -> Key {
        Key::numbered(Table::Stock, venue, pool.first_number() + u64::from(good))
    }

    fn is_empty_row(&self) -> bool {
        self.taken == 0
    }
}

/// The day for which a booking's goods are sold: that of its first visit, or without one the local date.
pub(crate) fn day_of_goods(demands: &[SlotDemand<'_>], now: Timestamp, offset_minutes: i16) -> ServiceDay {
    let today = now.plus_minutes(offset_minutes.into()).0.div_euclid(DAY);
    let first_visit = demands.iter().map(|demand| demand.slot.day).min();
    first_visit.unwrap_or(ServiceDay(i32::try_from(today).unwrap_or(0)))
}

/// The catalogue's good that a line has sold.
fn definition<'a>(catalogue: &'a Catalogue, line: &Good) -> Option<&'a GoodDefinition> {
    let position = catalogue
        .good_numbers
        .iter()
        .position(|numbers| *numbers == (line.group, line.good))?;
    catalogue.definition.goods.get(position)
}

/// What is left in a pool, if that is less than `wanted`.
fn shortage(
    transaction: &mut Transaction<'_>,
    good: &GoodDefinition,
    id: <StockRow as Row>::Id,
    wanted: u64,
) -> Result<Option<u32>, RowsError> {
    let ((Some(Stock::Total(stock)), Pool::Total) | (Some(Stock::PerDay(stock)), Pool::Day(_))) = (good.stock, id.1)
    else {
        return Ok(None);
    };
    let left = stock.saturating_sub(transaction.row::<StockRow>(id)?.map_or(0, |row| row.taken));
    Ok((u64::from(left) < wanted).then_some(left))
}

/// Checks the dates and the stock of the goods that a hold requests for `day`. `goods::price` does the other checks.
pub(crate) fn check(
    transaction: &mut Transaction<'_>,
    catalogue: &Catalogue,
    venue: VenueNo,
    extras: &HoldExtras,
    day: ServiceDay,
) -> Result<(), CommandError> {
    let (mut out_of_season, mut short) = (Vec::new(), Vec::new());
    for (line, request) in (FIRST_LINE..).zip(&extras.goods).take(MAX_LINES) {
        let mut offered = catalogue.definition.goods.iter().zip(&catalogue.good_numbers);
        let Some((good, (_, number))) = offered.find(|(good, _)| good.slug == request.good) else {
            continue;
        };
        let same = extras.goods.iter().filter(|other| other.good == request.good);
        let wanted = same.map(|other| u64::from(other.quantity)).sum();
        if !good.dates.allows(day) {
            let detail = format!("{} is not sold for {day}", good.slug);
            out_of_season.push(LineProblem {
                line,
                left: None,
                detail,
            });
        } else if let Some(pool) = Pool::of(good, day)
            && let Some(left) = shortage(transaction, good, (venue, pool, *number), wanted)?
        {
            let (left, detail) = (Some(left), format!("{left} left"));
            short.push(LineProblem { line, left, detail });
        }
    }
    if !out_of_season.is_empty() {
        let detail = "a good is not sold for this day; leave it out, or see its dates";
        return Err(Refusal::about(RefusalCode::NotOnSale, detail, out_of_season).into());
    }
    if !short.is_empty() {
        let detail = "not enough of a good is in stock; see what is left of each";
        return Err(Refusal::about(RefusalCode::SoldOut, detail, short).into());
    }
    Ok(())
}

/// Notes in the goods of a new hold from which pools they come.
pub(crate) fn assign_pools(catalogue: &Catalogue, booking: &mut Booking, day: ServiceDay) {
    for (_, line) in booking.goods_mut() {
        line.pool = definition(catalogue, line).and_then(|good| Pool::of(good, day));
    }
}

/// The first of a booking's goods of which too few are left in the pool that `pool_of` names for it.
pub(crate) fn first_short<'a>(
    transaction: &mut Transaction<'_>,
    catalogue: &Catalogue,
    venue: VenueNo,
    booking: &'a Booking,
    pool_of: &dyn Fn(&Good) -> Option<Pool>,
) -> Result<Option<&'a Good>, RowsError> {
    for (_, line) in booking.remaining_goods() {
        let (Some(good), Some(pool)) = (definition(catalogue, line), pool_of(line)) else {
            continue;
        };
        let same = booking
            .remaining_goods()
            .filter(|(_, other)| (other.good, other.pool) == (line.good, line.pool));
        let wanted = same.map(|(_, other)| u64::from(other.quantity)).sum();
        if shortage(transaction, good, (venue, pool, line.good), wanted)?.is_some() {
            return Ok(Some(line));
        }
    }
    Ok(None)
}

/// The other pool from which a line comes once the booking's first visit is on `day`.
fn pool_after_move(line: &Good, day: ServiceDay) -> Option<Pool> {
    matches!(line.pool, Some(Pool::Day(before)) if before != day).then_some(Pool::Day(day))
}

/// Checks that a booking's goods can follow its first visit to `day`. Only items are tied to their dates: the other
/// kinds are not used during the visit.
pub(crate) fn check_move(
    transaction: &mut Transaction<'_>,
    catalogue: &Catalogue,
    venue: VenueNo,
    booking: &Booking,
    day: ServiceDay,
) -> Result<(), CommandError> {
    let refuse = |code, line: &Good, what: &str| {
        let good = catalogue.row.name(line.good);
        let detail =
            format!("the booking's {good} is {what} for {day}; choose another day, or let staff cancel this good");
        Err(CommandError::from(Refusal::new(code, detail)))
    };
    let mut is_new_day = true;
    for (_, line) in booking.remaining_lines() {
        is_new_day &= day_of(line, transaction.slot(slot_of(venue, line))?.as_ref()) != day;
    }
    for (_, line) in booking
        .remaining_goods()
        .filter(|(_, line)| is_new_day && line.kind == GoodKind::Item)
    {
        if definition(catalogue, line).is_some_and(|good| !good.dates.allows(day)) {
            return refuse(RefusalCode::NotOnSale, line, "not sold");
        }
    }
    match first_short(transaction, catalogue, venue, booking, &|line| {
        pool_after_move(line, day)
    })? {
        Some(line) => refuse(RefusalCode::SoldOut, line, "sold out"),
        None => Ok(()),
    }
}

/// Moves the goods with a daily stock to `day`, after [`check_move`].
pub(crate) fn move_to(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    booking: &mut Booking,
    day: ServiceDay,
) -> Result<(), RowsError> {
    for (_, line) in booking.goods_mut().filter(|(_, line)| !line.cancelled) {
        if let Some(pool) = pool_after_move(line, day) {
            change(transaction, venue, line, u32::checked_sub)?;
            line.pool = Some(pool);
            change(transaction, venue, line, u32::checked_add)?;
        }
    }
    Ok(())
}

/// Changes the count of a line's pool by its quantity.
pub(super) fn change(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    line: &Good,
    by: fn(u32, u32) -> Option<u32>,
) -> Result<(), RowsError> {
    let Some(pool) = line.pool else { return Ok(()) };
    let id = (venue, pool, line.good);
    let row = transaction.row_mut::<StockRow>(id)?.get_or_insert_default();
    let wrong = || damaged(&StockRow::key(id), "the stock does not add up".to_owned());
    row.taken = by(row.taken, line.quantity).ok_or_else(wrong)?;
    Ok(())
}

/// Answers [`Query::Stock`](rotunda_booking::query::Query::Stock).
pub(crate) fn answer(rows: &dyn ReadRows, venue: VenueNo, day: ServiceDay) -> Result<Option<Answer>, RowsError> {
    let Some(names) = read_row::<VenueRow>(rows, venue)? else {
        return Ok(None);
    };
    let mut counts = Vec::new();
    for pool in [Pool::Total, Pool::Day(day)] {
        let [from, to] = [0, 1 << 16].map(|good: u64| Key::numbered(Table::Stock, venue, pool.first_number() + good));
        scan_rows::<StockRow>(rows, &from, &to, |key, row| {
            counts.extend(keys::last_number(key).map(|number| TakenStock {
                good: names.name(number as u16).to_owned(),
                is_of_day: pool != Pool::Total,
                taken: row.taken,
            }));
        })?;
    }
    Ok(Some(Answer::Stock(counts)))
}
