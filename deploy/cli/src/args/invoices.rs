//! Arguments of `rotunda invoices` and `rotunda journal`.

use std::path::PathBuf;

use clap::{Args, Subcommand, ValueEnum};

use super::{Output, RouterArguments};

#[derive(Args, Debug)]
pub(crate) struct InvoicesArguments {
    #[command(subcommand)]
    pub(crate) command: InvoicesCommand,
}

#[derive(Debug, Subcommand)]
pub(crate) enum InvoicesCommand {
    /// List the invoices and credit notes of some days.
    List(ListArguments),
    /// Save an invoice or a credit note as a PDF or XRechnung file.
    Get(GetArguments),
}

/// A venue and some of its days.
#[derive(Args, Debug)]
pub(crate) struct VenueDays {
    /// Id of the venue.
    #[arg(value_name = "VENUE")]
    pub(crate) venue: String,
    /// First day, such as 2027-01-01. Days begin at the venue's midnight.
    #[arg(long, value_name = "DAY")]
    pub(crate) from: String,
    /// Last day, inclusive [default: the first day]
    #[arg(long, value_name = "DAY")]
    pub(crate) to: Option<String>,
}

#[derive(Args, Debug)]
#[command(after_help = "\
Example: rotunda invoices list lisbon-tides --from 2027-01-01 --to 2027-01-31

Exit codes: 0 done, 1 refused, 2 wrong usage, 3 unreachable.")]
pub(crate) struct ListArguments {
    #[command(flatten)]
    pub(crate) days: VenueDays,
    #[command(flatten)]
    pub(crate) router: RouterArguments,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub(crate) output: Output,
}

#[derive(Args, Debug)]
#[command(after_help = "\
Example: rotunda invoices get lisbon-tides TIDES-000042 --language pt

Exit codes: 0 saved, 1 refused or not written, 2 wrong usage, 3 unreachable.")]
pub(crate) struct GetArguments {
    /// Id of the venue.
    #[arg(value_name = "VENUE")]
    pub(crate) venue: String,
    /// The document's number.
    #[arg(value_name = "NUMBER")]
    pub(crate) number: String,
    /// en, de, es, fr, pt, ja or ar [default: the buyer's, else the venue's]
    #[arg(long, value_name = "TAG")]
    pub(crate) language: Option<String>,
    /// Save the XRechnung (XML) instead of the PDF.
    #[arg(long)]
    pub(crate) xml: bool,
    /// The file to write; it is replaced if it exists [default: NUMBER.pdf or NUMBER.xml]
    #[arg(long, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) router: RouterArguments,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub(crate) output: Output,
}

/// See [`JournalArguments::format`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum JournalFormat {
    /// One row for each debit and credit.
    Csv,
    /// DATEV Buchungsstapel (EXTF).
    Datev,
    /// A journal for hledger.
    Hledger,
    /// The sums of each day, for Xero's import of manual journals.
    Xero,
}

#[derive(Args, Debug)]
#[command(after_help = "\
The accounts are those of the catalogue's seller.accounts. A period has at most 366 days. The file appears only when it is complete.

Example: rotunda journal lisbon-tides --from 2027-01-01 --to 2027-01-31 --format datev

Exit codes: 0 saved, 1 refused or not written, 2 wrong usage, 3 unreachable.")]
pub(crate) struct JournalArguments {
    #[command(flatten)]
    pub(crate) days: VenueDays,
    /// Format of the file.
    #[arg(long, value_enum, default_value_t = JournalFormat::Csv)]
    pub(crate) format: JournalFormat,
    /// The file to write; it is replaced if it exists [default: named after the venue and the days]
    #[arg(long, value_name = "FILE")]
    pub(crate) file: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) router: RouterArguments,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    pub(crate) output: Output,
}
