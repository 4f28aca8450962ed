//! Tables and colours of the command's output.

use std::io::IsTerminal;

use comfy_table::{Cell, Color, ContentArrangement, Table, presets};

/// Creates a table with these headings. Cells are never wrapped, because a wrapped address cannot be copied.
pub(crate) fn table<const N: usize>(headings: [&str; N]) -> Table {
    let mut table = Table::new();
    table
        .load_style(presets::UTF8_FULL_CONDENSED)
        .set_content_arrangement(ContentArrangement::Disabled);
    table.set_header(headings);
    table
}

/// The name of a group in a table: `meta` for the meta group, otherwise the shard's number.
pub(crate) fn group_name(id: u64) -> String {
    match id {
        0 => "meta".to_owned(),
        shard => shard.to_string(),
    }
}

/// Whether to use colours: only on a terminal, and not if NO_COLOR is set (<https://no-color.org>).
pub(crate) fn colour() -> bool {
    std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty()) && std::io::stdout().is_terminal()
}

/// A green or red cell, if colours are used.
pub(crate) fn good_or_bad(text: impl ToString, good: bool) -> Cell {
    let cell = Cell::new(text);
    if colour() {
        cell.fg(if good { Color::Green } else { Color::Red })
    } else {
        cell
    }
}

/// Formats an amount in minor units with the decimal places of its currency: `19.00 EUR`.
pub(crate) fn money(amount: i64, currency: &str) -> String {
    match currency.parse() {
        Ok(currency) => rotunda_payments::Money { amount, currency }.to_string(),
        Err(_) => format!("{amount} minor units of {currency}"),
    }
}

/// A line on a terminal's standard error that shows the progress of long work. It disappears when it is dropped.
pub(crate) fn spinner() -> indicatif::ProgressBar {
    let spinner = indicatif::ProgressBar::new_spinner();
    spinner.enable_steady_tick(std::time::Duration::from_millis(100));
    spinner
}
