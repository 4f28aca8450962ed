//! Rounds the tax of a document once for each rate, as Japan demands of qualified invoices, and spreads it over the
//! lines. The ledger posts the same amounts. The booking keeps the tax that its hold has rounded for each line.
//!
//! A credit note returns the tax of what was left of its invoice, less the tax of what it leaves. That differs from the
//! exact tax of its own lines by less than one minor unit, and all credit notes together return exactly the invoice's
//! tax. They follow their invoice, whatever the catalogue says by then.

use std::collections::BTreeMap;

use rotunda_booking::catalogue::{TaxRounding, VenueDefinition};
use rotunda_booking::invoices::DocumentLine;
use rotunda_booking::money::{contained_tax, split};

use super::rows::{TaxBalance, TaxBalances};

/// Whether the venue's new invoices round once for each rate.
pub(super) fn is_by_rate(venue: &VenueDefinition) -> bool {
    venue
        .seller
        .as_ref()
        .is_some_and(|seller| match seller.billing.tax_rounding {
            Some(rounding) => rounding == TaxRounding::Rate,
            None => venue.currency == "JPY",
        })
}

/// The total of each rate that is not 0.
fn totals(lines: &[DocumentLine]) -> BTreeMap<u32, i64> {
    let mut totals = BTreeMap::<u32, i64>::new();
    for line in lines.iter().filter(|line| line.total > 0) {
        if let Some(rate @ 1..) = line.tax_basis_points {
            let total = totals.entry(rate).or_default();
            *total = total.saturating_add(line.total);
        }
    }
    totals
}

fn spread(lines: &mut [DocumentLine], rate: u32, tax: i64) {
    let of_rate = lines.iter_mut().filter(|line| line.tax_basis_points == Some(rate));
    let lines: Vec<&mut DocumentLine> = of_rate.collect();
    let weights: Vec<i64> = lines.iter().map(|line| line.total).collect();
    for (line, tax) in lines.into_iter().zip(split(tax, &weights)) {
        line.tax = tax;
    }
}

/// Sets the taxes of an invoice's lines.
pub(super) fn round_invoice(lines: &mut [DocumentLine]) {
    for (rate, total) in totals(lines) {
        spread(lines, rate, contained_tax(total, rate));
    }
}

impl TaxBalances {
    /// Adds an invoice that [`round_invoice`] has rounded.
    pub(super) fn open(&mut self, invoice: &str, lines: &[DocumentLine]) {
        self.0.extend(totals(lines).into_iter().map(|(rate, total)| TaxBalance {
            invoice: invoice.to_owned(),
            rate,
            total,
        }));
    }

    /// Takes a credit note off its invoice, and sets the taxes of its lines. Lines without a balance keep theirs.
    pub(super) fn credit(&mut self, invoice: &str, lines: &mut [DocumentLine]) {
        let totals = totals(lines);
        for balance in self.0.iter_mut().filter(|balance| balance.invoice == invoice) {
            let Some(credited) = totals.get(&balance.rate) else {
                continue;
            };
            let before = contained_tax(balance.total, balance.rate);
            balance.total = (balance.total - credited).max(0);
            spread(lines, balance.rate, before - contained_tax(balance.total, balance.rate));
        }
        self.0.retain(|balance| balance.total > 0);
    }
}
