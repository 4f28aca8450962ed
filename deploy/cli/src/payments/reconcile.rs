//! `rotunda payments reconcile`: lets a router compare all pages of a provider's statement with the orders, and prints
//! the sums for each venue and the lines that differ.

use std::collections::BTreeMap;

use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use crate::args::{Output, PaymentsReconcileArguments};
use crate::failure::Failure;
use crate::router::RouterClient;
use crate::{paint, say};

#[derive(Deserialize)]
struct Page {
    data: Vec<Line>,
    next_cursor: Option<String>,
}

/// A line of the statement, as the HTTP API documents it.
#[derive(Deserialize, Serialize)]
struct Line {
    provider_id: String,
    kind: String,
    amount: Amount,
    fee: Amount,
    order: Option<String>,
    venue: Option<String>,
    result: String,
    remedy: Option<String>,
}

#[derive(Deserialize, Serialize)]
struct Amount {
    amount: i64,
    currency: String,
}

/// The provider's sums for a venue, in minor units. Money that left the account is negative, so the first four amounts
/// add up to `balance`.
#[derive(Default, Serialize)]
struct Sums {
    /// `None` for payments without an order.
    venue: Option<String>,
    currency: String,
    payments: i64,
    refunds: i64,
    chargebacks: i64,
    fees: i64,
    balance: i64,
}

/// The result for all pages.
#[derive(Default, Serialize)]
struct Summary {
    from: String,
    to: String,
    lines: u64,
    /// Lines whose order was out of date.
    repaired: u64,
    venues: Vec<Sums>,
    differences: Vec<Line>,
}

pub(super) async fn run(arguments: PaymentsReconcileArguments) -> Result<(), Failure> {
    let router = RouterClient::from_arguments(&arguments.router)?;
    let summary = compare(&router, &arguments).await?;
    match arguments.output {
        Output::Json => say!("{:#}", serde_json::json!(summary)),
        Output::Table => print(&summary),
    }
    if summary.differences.is_empty() {
        return Ok(());
    }
    Err(Failure::failed("the provider's statement and the orders differ").next("follow the remedy of each difference"))
}

async fn compare(router: &RouterClient, arguments: &PaymentsReconcileArguments) -> Result<Summary, Failure> {
    let to = arguments
        .to
        .unwrap_or_else(|| jiff::Timestamp::now().to_zoned(TimeZone::UTC).date());
    let from = arguments.from.unwrap_or_else(|| to.yesterday().unwrap_or(to));
    if from > to {
        return Err(Failure::usage(format!("--from {from} is after the last day, {to}"))
            .next("choose an earlier --from, or a later --to"));
    }
    let mut summary = Summary {
        from: from.to_string(),
        to: to.to_string(),
        ..Summary::default()
    };
    let mut venues: BTreeMap<(Option<String>, String), Sums> = BTreeMap::new();
    let progress = paint::spinner();
    let mut cursor = None;
    loop {
        progress.set_message(format!("{} lines compared", summary.lines));
        let parameters = [
            ("from", Some(summary.from.as_str())),
            ("to", Some(summary.to.as_str())),
            ("provider", arguments.provider.as_deref()),
            ("cursor", cursor.as_deref()),
        ];
        let page = router.work_on_page("/v1/admin/payments/reconcile", &parameters).await;
        let page: Page = page.map_err(|error| error.into_failure(router, "comparing the provider's statement"))?;
        for line in page.data {
            venues
                .entry((line.venue.clone(), line.amount.currency.clone()))
                .or_default()
                .add(&line);
            summary.lines += 1;
            match line.result.as_str() {
                "agrees" => {}
                "repaired" => summary.repaired += 1,
                _ => summary.differences.push(line),
            }
        }
        cursor = page.next_cursor;
        if cursor.is_none() {
            break;
        }
    }
    summary.venues = venues
        .into_iter()
        .map(|((venue, currency), sums)| Sums {
            venue,
            currency,
            ..sums
        })
        .collect();
    Ok(summary)
}

impl Sums {
    fn add(&mut self, line: &Line) {
        let sum = match line.kind.as_str() {
            "payment" => &mut self.payments,
            "refund" | "failed_refund" => &mut self.refunds,
            _ => &mut self.chargebacks,
        };
        *sum += line.amount.amount;
        self.fees -= line.fee.amount;
        self.balance += line.amount.amount - line.fee.amount;
    }
}

fn print(summary: &Summary) {
    let or_unknown = |name: &Option<String>| name.as_deref().unwrap_or("(unknown)").to_owned();
    if !summary.venues.is_empty() {
        let mut table = paint::table(["venue", "payments", "refunds", "chargebacks", "fees", "balance"]);
        for sums in &summary.venues {
            let amounts = [sums.payments, sums.refunds, sums.chargebacks, sums.fees, sums.balance];
            let amounts = amounts.map(|amount| paint::money(amount, &sums.currency));
            table.add_row([or_unknown(&sums.venue)].into_iter().chain(amounts));
        }
        say!("{table}");
    }
    if !summary.differences.is_empty() {
        let mut table = paint::table(["id at the provider", "kind", "amount", "order", "difference"]);
        let mut remedies = BTreeMap::new();
        for line in &summary.differences {
            let difference = line.result.replace('_', " ");
            remedies.insert(difference.clone(), line.remedy.as_deref().unwrap_or_default());
            let amount = paint::money(line.amount.amount, &line.amount.currency);
            table.add_row([
                line.provider_id.clone(),
                line.kind.replace('_', " "),
                amount,
                or_unknown(&line.order),
                difference,
            ]);
        }
        say!("{table}");
        for (difference, remedy) in remedies {
            say!("{difference}: {remedy}");
        }
    }
    let Summary {
        from,
        to,
        lines,
        repaired,
        ..
    } = summary;
    say!(
        "Lines from {from} to {to} (UTC): {lines} compared, {repaired} repaired, {} different.",
        summary.differences.len()
    );
}
