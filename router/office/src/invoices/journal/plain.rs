//! The journal as general CSV, and in the format of hledger. Both have the ledger's amounts to the cent: net amounts
//! and taxes are posted separately.

use std::fmt::Write as _;

use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::ledger::Account;

use super::entry::{Entry, Movement, account_number};
use crate::invoices::{csv_row, percent};
use crate::reports::decimal;

/// The accounts that get the net amount and the tax of a movement, with these amounts.
pub(super) fn parts(movement: &Movement<'_>) -> impl Iterator<Item = (Account, i64)> {
    let parts = [
        (movement.other, movement.gross - movement.tax),
        (Account::Tax, movement.tax),
    ];
    parts.into_iter().filter(|(_, amount)| *amount != 0)
}

pub(super) fn csv_head() -> String {
    let mut file = String::new();
    let columns = "ledger_line,date,time,document,reference,order,reason,channel,debit_account,credit_account,amount,\
                   currency,tax_percent,debit,credit";
    csv_row(&mut file, &columns.split(',').collect::<Vec<_>>());
    file
}

pub(super) fn csv(file: &mut String, venue: &VenueDefinition, entry: &Entry<'_>) {
    for movement in &entry.movements {
        let number = |account: Account| account_number(venue, account, movement.rate).unwrap_or(account.as_str());
        for (account, amount) in parts(movement) {
            let (debit, credit) = match amount > 0 {
                true => (movement.money, account),
                false => (account, movement.money),
            };
            let cells: [&str; 15] = [
                &entry.line.number.to_string(),
                &entry.at.date().to_string(),
                &entry.at.strftime("%H:%M:%S").to_string(),
                movement.document,
                &entry.reference,
                &entry.order,
                entry.line.reason.as_str(),
                entry.line.channel.as_str(),
                number(debit),
                number(credit),
                &decimal(amount.abs(), venue.currency_digits),
                &venue.currency,
                &movement.rate.map(percent).unwrap_or_default(),
                debit.as_str(),
                credit.as_str(),
            ];
            csv_row(file, &cells);
        }
    }
}

/// Without the directive, hledger has to guess whether `2.500 KWD` has a decimal mark.
pub(super) fn hledger_head() -> String {
    "decimal-mark .\n".to_owned()
}

/// One transaction for each document of the line.
pub(super) fn hledger(file: &mut String, venue: &VenueDefinition, entry: &Entry<'_>) {
    for movements in entry.movements.chunk_by(|one, other| one.document == other.document) {
        let code = match movements[0].document {
            "" => String::new(),
            number => format!("({number}) "),
        };
        let (day, text, number) = (entry.at.date(), entry.text(), entry.line.number);
        let _ = writeln!(file, "\n{day} {code}{text}  ; ledger_line:{number}");
        for movement in movements {
            let credits = parts(movement).map(|(account, amount)| (account, -amount));
            for (account, amount) in std::iter::once((movement.money, movement.gross)).chain(credits) {
                let name = hledger_account(venue, account, movement.rate);
                let amount = decimal(amount, venue.currency_digits);
                let _ = writeln!(file, "    {name:<30}  {amount:>10} {}", venue.currency);
            }
        }
    }
}

/// The seller's account, or a name below the top-level accounts that hledger's reports know.
fn hledger_account(venue: &VenueDefinition, account: Account, rate: Option<u32>) -> String {
    if let Some(own) = account_number(venue, account, rate) {
        // Two spaces end a name, a semicolon begins a comment, brackets make a posting virtual, and `*` and `!` mark it.
        let own = own.replace([';', '(', ')', '[', ']', '*', '!', '#'], "_");
        return own.split_whitespace().collect::<Vec<_>>().join(" ");
    }
    let group = match account {
        Account::Sales | Account::Donations => "revenues",
        Account::Tax | Account::GiftCards => "liabilities",
        Account::Fees | Account::CashDifference | Account::Goodwill | Account::Rounding => "expenses",
        Account::Takings
        | Account::Cash
        | Account::Card
        | Account::Provider
        | Account::Clearing
        | Account::Safe
        | Account::Bank => "assets",
    };
    match (account, rate) {
        (Account::Sales | Account::Tax, Some(rate)) => format!("{group}:{}:{}%", account.as_str(), percent(rate)),
        _ => format!("{group}:{}", account.as_str()),
    }
}
