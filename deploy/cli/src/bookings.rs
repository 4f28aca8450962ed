//! `rotunda bookings`: `list` shows the bookings for a day or a slot, and `cancel` cancels them, because the day or
//! slot cannot take place. Bookings of visitors who were admitted already stay. `--dropped` selects the bookings for
//! slots that the catalogue no longer has.

use serde_json::{Value, json};

use crate::args::{BookingsArguments, BookingsCommand, ChosenVisits, Output};
use crate::failure::Failure;
use crate::paint;
use crate::router::RouterClient;
use crate::say;

/// Runs the command.
pub(crate) async fn run(arguments: BookingsArguments) -> Result<(), Failure> {
    match arguments.command {
        BookingsCommand::List(list) => {
            let router = RouterClient::from_arguments(&list.router)?;
            let bookings = router.bookings(&list.venue, &query(&list.visits)).await;
            let bookings = bookings
                .map_err(|error| error.into_failure(&router, &format!("listing the bookings of {}", list.venue)))?;
            match list.output {
                Output::Json => say!("{:#}", json!({ "venue": list.venue, "bookings": bookings })),
                Output::Table => say!("{}", table(&bookings)),
            }
        }
        BookingsCommand::Cancel(cancel) => {
            let router = RouterClient::from_arguments(&cancel.router)?;
            let ChosenVisits { day, slot, dropped } = cancel.visits;
            let visits = json!({ "day": day, "slot": slot, "dropped": dropped.then_some(true) });
            let cancelled = router.cancel_visits(&cancel.venue, visits.to_string()).await;
            let cancelled = cancelled.map_err(|error| {
                error.into_failure(&router, &format!("cancelling the bookings of {}", cancel.venue))
            })?;
            match cancel.output {
                Output::Json => say!("{cancelled:#}"),
                Output::Table => say!("{}", outcome(&cancelled)),
            }
        }
    }
    Ok(())
}

fn query(visits: &ChosenVisits) -> Vec<(&'static str, String)> {
    let dropped = visits.dropped.then(|| "true".to_owned());
    [
        ("day", visits.day.clone()),
        ("slot", visits.slot.clone()),
        ("dropped", dropped),
    ]
    .into_iter()
    .filter_map(|(name, value)| Some((name, value?)))
    .collect()
}

fn text<'a>(value: &'a Value, name: &str) -> &'a str {
    value.get(name).and_then(Value::as_str).unwrap_or("-")
}

fn money(value: Option<&Value>) -> String {
    let amount = value.and_then(|money| Some((money.get("amount")?.as_i64()?, money.get("currency")?.as_str()?)));
    amount.map_or_else(|| "-".to_owned(), |(amount, currency)| paint::money(amount, currency))
}

/// A table with one row for each booking, which contains all of its lines.
fn table(bookings: &[Value]) -> comfy_table::Table {
    let mut table = paint::table(["booking", "status", "channel", "slot", "tickets", "total"]);
    for booking in bookings {
        let lines = booking
            .get("lines")
            .and_then(Value::as_array)
            .map_or(&[][..], Vec::as_slice);
        let column = |show: &dyn Fn(&Value) -> String| lines.iter().map(show).collect::<Vec<_>>().join("\n");
        table.add_row([
            text(booking, "reference").to_owned(),
            text(booking, "status").to_owned(),
            text(booking, "channel").to_owned(),
            column(&|line| {
                let is_cancelled = line.get("cancelled").and_then(Value::as_bool) == Some(true);
                format!(
                    "{}{}",
                    text(line, "slot"),
                    if is_cancelled { " (cancelled)" } else { "" }
                )
            }),
            column(&|line| {
                format!(
                    "{} {}",
                    line.get("quantity").unwrap_or(&Value::Null),
                    text(line, "unit")
                )
            }),
            money(booking.get("total")),
        ]);
    }
    table
}

fn outcome(cancelled: &Value) -> comfy_table::Table {
    let mut table = paint::table([
        "bookings cancelled",
        "holds released",
        "kept: visitor already admitted",
        "refunded",
    ]);
    let count = |name: &str| cancelled.get(name).map_or_else(|| "-".to_owned(), Value::to_string);
    table.add_row([
        count("bookings"),
        count("holds"),
        count("admitted"),
        money(cancelled.get("refunded")),
    ]);
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_booking_is_listed_with_its_reference_and_all_lines() {
        let booking = json!({
            "reference": "TIDES-7QK2-M9", "status": "confirmed", "channel": "web", "total": { "amount": 2800, "currency": "EUR" },
            "lines": [
                { "slot": "general@2027-01-15T10:00+00:00", "unit": "adult", "quantity": 2 },
                { "slot": "tour@2027-01-15T11:00+00:00", "unit": "child", "quantity": 1, "cancelled": true },
            ],
        });
        let text = table(&[booking]).to_string();
        for wanted in [
            "TIDES-7QK2-M9",
            "2 adult",
            "1 child",
            "T11:00+00:00 (cancelled)",
            "28.00 EUR",
        ] {
            assert!(text.contains(wanted), "{wanted} is missing in\n{text}");
        }
    }

    #[test]
    fn a_cancellation_without_refunds_is_shown() {
        let text = outcome(&json!({ "bookings": 0, "holds": 3, "admitted": 0, "refunded": null })).to_string();
        assert!(text.contains('3') && text.contains('-'), "{text}");
    }
}
