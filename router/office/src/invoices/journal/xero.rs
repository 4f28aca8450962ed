//! The journal in the layout of Xero's import of manual journals: one journal for each day, with the day's sum of each
//! account. Debits are positive. Tax is posted to its own account, to the cent as in the ledger, so every row has a rate
//! with which Xero adds none.

use std::collections::{BTreeMap, BTreeSet};

use jiff::civil::Date;
use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::ledger::Account;
use rotunda_front::call::invalid_parameter;
use rotunda_front::problem::{Code, Problem};

use super::entry::{Entry, account_number};
use super::plain::parts;
use crate::invoices::{csv_row, percent};
use crate::reports::decimal;

/// Xero imports no longer file.
const MAX_ROWS: usize = 300;

/// The key of `seller.accounts` for the name of Xero's rate without tax. The name differs from country to country.
const TAX_RATE: &str = "xero_tax_rate";

const COLUMNS: &str = "*Narration,*Date,Description,*AccountCode,*TaxRate,*Amount,TrackingName1,TrackingOption1,\
                       TrackingName2,TrackingOption2";

/// The sums of a day.
struct Day {
    /// The numbers of its first and last ledger line. They tell the parts of a day in several files apart.
    lines: (u64, u64),
    /// By account and, for what is credited with a sale, by tax rate.
    sums: BTreeMap<(Account, Option<u32>), i64>,
}

/// A file under construction.
pub(super) struct Xero<'a> {
    venue: &'a VenueDefinition,
    days: BTreeMap<Date, Day>,
}

impl<'a> Xero<'a> {
    pub(super) fn new(venue: &'a VenueDefinition) -> Result<Self, Problem> {
        if venue.currency_digits > 2 {
            let detail = format!(
                "Xero has two decimal digits, and {} has more; use `csv`",
                venue.currency
            );
            return Err(invalid_parameter("format", detail));
        }
        let days = BTreeMap::new();
        Ok(Self { venue, days })
    }

    pub(super) fn add(&mut self, entry: &Entry<'_>) {
        let number = entry.line.number;
        let day = self.days.entry(entry.at.date()).or_insert(Day {
            lines: (number, number),
            sums: BTreeMap::new(),
        });
        day.lines.1 = number;
        for movement in &entry.movements {
            let credits = parts(movement).map(|(account, amount)| ((account, movement.rate), -amount));
            for (key, amount) in credits.chain([((movement.money, None), movement.gross)]) {
                let sum = day.sums.entry(key).or_default();
                *sum = sum.saturating_add(amount);
            }
        }
    }

    pub(super) fn finish(self) -> Result<Vec<u8>, Problem> {
        let venue = self.venue;
        let (mut file, mut rows, mut missing) = (format!("{COLUMNS}\r\n"), 0, BTreeSet::new());
        let no_tax = venue.seller.as_ref().and_then(|seller| seller.account(TAX_RATE));
        missing.extend(no_tax.is_none().then_some(TAX_RATE));
        for (date, Day { lines, sums }) in self.days {
            let narration = format!("Rotunda {}: ledger lines {} to {}", venue.slug, lines.0, lines.1);
            let date = date.strftime("%d %b %Y").to_string();
            for ((account, rate), sum) in sums.into_iter().filter(|(_, sum)| *sum != 0) {
                let code = account_number(venue, account, rate);
                missing.extend(code.is_none().then_some(account.as_str()));
                let rate = rate.map(|rate| format!(" {}%", percent(rate))).unwrap_or_default();
                let description = format!("{}{rate}", account.as_str());
                let (code, no_tax) = (code.unwrap_or_default(), no_tax.unwrap_or_default());
                let amount = decimal(sum, venue.currency_digits);
                csv_row(
                    &mut file,
                    &[&narration, &date, &description, code, no_tax, &amount, "", "", "", ""],
                );
                rows += 1;
            }
        }
        if !missing.is_empty() {
            let keys = missing.into_iter().collect::<Vec<_>>().join(", ");
            let detail = format!("Xero needs entries in the catalogue's `seller.accounts` for: {keys}.");
            return Err(Problem::new(Code::AccountsMissing, detail).issue("{venue}", "account numbers are missing"));
        }
        if rows > MAX_ROWS {
            let detail = format!("the period has {rows} rows, and Xero imports at most {MAX_ROWS}; request fewer days");
            return Err(invalid_parameter("to", detail));
        }
        Ok(file.into_bytes())
    }
}
