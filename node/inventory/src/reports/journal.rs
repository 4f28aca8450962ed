//! The reports that add up the journal: sales by unit, and money at payment providers.
//!
//! Each has two forms. That for [`rotunda_booking::staff::StaffQuery`] returns bounded pages. The other one answers the
//! query of older routers, which cannot continue: it reads all lines of the period that have no sums yet.

use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::query::{Answer, DayOfPayments, MAX_REPORT_DAYS, SalesRow};
use rotunda_booking::time::Timestamp;

use crate::catalogue::VenueRow;
use crate::ledger::{LedgerSums, periods};
use crate::rows::{MeteredRows, ReadRows, RowsError};
use crate::values::{read_clock, read_row};

pub(crate) fn sales(
    rows: &dyn ReadRows,
    venue: VenueNo,
    from: Timestamp,
    to: Timestamp,
) -> Result<Option<Answer>, RowsError> {
    let Some(names) = read_row::<VenueRow>(rows, venue)? else {
        return Ok(None);
    };
    let all = periods(&MeteredRows::new(rows, u64::MAX), (venue, &names), &[from, to], 0)?;
    Ok(Some(Answer::Sales {
        rows: sales_rows(&names, &all.sums),
        currency: names.currency,
        time: read_clock(rows)?.unwrap_or_default(),
    }))
}

pub(crate) fn sales_rows(names: &VenueRow, periods: &[LedgerSums]) -> Vec<SalesRow> {
    let items = periods.iter().flat_map(|sums| &sums.items);
    let revenue = items.filter(|(group, _)| !group.is_gift_card(names));
    let rows = revenue.map(|(group, sum)| SalesRow {
        product: names.name(group.product).to_owned(),
        unit: names.name(group.unit).to_owned(),
        channel: group.channel,
        quantity: sum.quantity,
        gross: sum.total,
        tax: sum.tax,
    });
    let mut rows: Vec<SalesRow> = rows.collect();
    rows.sort_by(|one, other| {
        (&one.product, &one.unit, one.channel).cmp(&(&other.product, &other.unit, other.channel))
    });
    rows
}

pub(crate) fn payments(
    rows: &dyn ReadRows,
    venue: VenueNo,
    midnights: &[Timestamp],
) -> Result<Option<Answer>, RowsError> {
    let Some(names) = read_row::<VenueRow>(rows, venue)? else {
        return Ok(None);
    };
    let midnights = &midnights[..midnights.len().min(MAX_REPORT_DAYS as usize + 1)];
    let all = periods(&MeteredRows::new(rows, u64::MAX), (venue, &names), midnights, 0)?;
    Ok(Some(Answer::Payments {
        currency: names.currency,
        days: all.sums.iter().map(day_of_payments).collect(),
        time: read_clock(rows)?.unwrap_or_default(),
    }))
}

pub(crate) fn day_of_payments(sums: &LedgerSums) -> DayOfPayments {
    let mut day = DayOfPayments::default();
    for (group, sum) in &sums.postings {
        let amount = sum.amount;
        match (group.account, group.reason) {
            (Account::Clearing, _) => day.owed_by_venues = day.owed_by_venues.saturating_add(amount),
            (Account::Provider, Reason::Payment) => {
                day.payments += sum.count;
                day.captured = day.captured.saturating_add(amount);
            }
            (Account::Provider, Reason::Fee) => day.fees = day.fees.saturating_sub(amount),
            (Account::Provider, _) if group.is_credit => {
                day.refunds += sum.count;
                day.refunded = day.refunded.saturating_sub(amount);
            }
            (Account::Provider, _) => day.undelivered = day.undelivered.saturating_add(amount),
            _ => {}
        }
    }
    day
}
