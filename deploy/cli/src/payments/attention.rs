//! `rotunda payments list` and `settle`: orders that need a person, through a router.

use serde_json::Value;

use crate::args::{Output, PaymentsListArguments, PaymentsSettleArguments};
use crate::failure::Failure;
use crate::paint;
use crate::router::RouterClient;
use crate::say;

/// Lists orders that need a person.
pub(super) async fn list(arguments: PaymentsListArguments) -> Result<(), Failure> {
    let router = RouterClient::from_arguments(&arguments.router)?;
    let listed = router.orders_that_need_attention().await;
    let listed = listed.map_err(|error| error.into_failure(&router, "listing the orders that need a person"))?;
    let orders = listed
        .get("orders")
        .and_then(Value::as_array)
        .map_or(&[][..], Vec::as_slice);
    let is_complete = listed["is_complete"] != false;
    match arguments.output {
        Output::Json => say!("{listed:#}"),
        Output::Table if orders.is_empty() && !is_complete => {}
        Output::Table if orders.is_empty() => say!("No order needs a person."),
        Output::Table => say!("{}", table(orders)),
    }
    if !is_complete {
        return Err(
            Failure::failed("the list is incomplete, because too many orders are open at this moment")
                .next("run the command again when the rush is over"),
        );
    }
    if orders.is_empty() {
        return Ok(());
    }
    Err(Failure::failed(format!("{} orders need a person", orders.len())).next("see the column `what to do`"))
}

fn table(orders: &[Value]) -> comfy_table::Table {
    let mut table = paint::table(["order", "venue", "why", "refund", "amount", "what to do"]);
    for order in orders {
        let text = |name: &str| order.get(name).and_then(Value::as_str).unwrap_or("-").to_owned();
        let refund = order.get("refund").and_then(Value::as_u64);
        table.add_row(vec![
            text("order"),
            text("venue"),
            text("reason").replace('_', " "),
            refund.map_or_else(|| "-".to_owned(), |refund| refund.to_string()),
            amount(order.get("amount")),
            text("remedy"),
        ]);
    }
    table
}

/// Formats an amount with the decimal places of its currency; `-` if there is none.
fn amount(money: Option<&Value>) -> String {
    let amount = money.and_then(|money| money.get("amount")?.as_i64());
    let currency = money.and_then(|money| money.get("currency")?.as_str());
    match (amount, currency) {
        (Some(amount), Some(currency)) => paint::money(amount, currency),
        _ => "-".to_owned(),
    }
}

/// Notes that a failed refund was paid out in another way.
pub(super) async fn settle(arguments: PaymentsSettleArguments) -> Result<(), Failure> {
    let router = RouterClient::from_arguments(&arguments.router)?;
    let settled = router.settle_refund(&arguments.order, arguments.refund).await;
    let settled = settled.map_err(|error| {
        let what = format!("settling refund {} of {}", arguments.refund, arguments.order);
        error.into_failure(&router, &what)
    })?;
    match arguments.output {
        Output::Json => say!("{settled:#}"),
        Output::Table => say!("Refund {} of {} is settled.", arguments.refund, arguments.order),
    }
    Ok(())
}
