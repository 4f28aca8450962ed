//! Compares the payments in the provider's book, the museums' ledgers, and the valid tickets.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use futures::{StreamExt, stream};
use serde::Serialize;
use serde_json::Value;

use super::{Buyer, PlacedOrder};
use crate::payment_provider::PaymentPage;
use crate::visitor::{Request, Visitor};
use crate::wait;

/// How long orders may take to settle after the last fault. A worker's pauses between attempts grow up to ten minutes,
/// but the faults of tests are too short for that.
pub const SETTLE_TIMEOUT: Duration = Duration::from_secs(180);
/// Orders that are read at the same time.
const CONCURRENT: usize = 16;

/// The records to compare.
#[derive(Clone, Debug)]
pub struct Books<'a> {
    /// Reads orders and ledgers; needs an admin token.
    pub staff: Visitor,
    /// The provider.
    pub page: PaymentPage,
    /// The venues where the orders were sold. Nothing else may be sold there.
    pub venues: &'a [&'a str],
}

/// What the records agree on. Amounts are in minor units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct BooksReport {
    /// Orders with tickets.
    pub paid_orders: usize,
    /// Orders without tickets.
    pub unpaid_orders: usize,
    /// Valid tickets.
    pub tickets: usize,
    /// Money that the provider has taken.
    pub captured: i64,
    /// Money that it has returned.
    pub refunded: i64,
    /// Its fees.
    pub fees: i64,
}

impl fmt::Display for BooksReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let BooksReport {
            paid_orders,
            unpaid_orders,
            tickets,
            captured,
            refunded,
            fees,
        } = self;
        write!(
            f,
            "{paid_orders} paid orders with {tickets} tickets, {unpaid_orders} without; captured {captured}, refunded \
             {refunded}, fees {fees}"
        )
    }
}

impl Books<'_> {
    /// Waits until all orders are settled and the records agree.
    ///
    /// # Errors
    /// If they do not agree in time. The text says where.
    pub async fn until_they_agree(&self, orders: &[PlacedOrder]) -> Result<BooksReport, String> {
        wait::try_until("money and tickets to agree", SETTLE_TIMEOUT, async || {
            let compared = self.compare(orders).await;
            if compared.is_err() {
                tokio::time::sleep(Duration::from_millis(500)).await;
            }
            compared
        })
        .await
    }

    /// Compares the records once.
    ///
    /// # Errors
    /// The first difference, or an order that is not settled yet.
    pub async fn compare(&self, orders: &[PlacedOrder]) -> Result<BooksReport, String> {
        let mut report = BooksReport::default();
        // The money that the provider kept of each payment, by the id of the payment page.
        let mut kept: BTreeMap<String, i64> = BTreeMap::new();
        for payment in self.page.book().await? {
            report.captured += payment.captured;
            report.refunded += payment.refunded;
            report.fees += payment.fee;
            if payment.status == "requires_capture" {
                return Err(format!(
                    "the payment of {} is neither captured nor voided",
                    payment.session
                ));
            }
            *kept.entry(payment.session).or_default() += payment.captured - payment.refunded;
        }
        let buyer = &Buyer::new(self.staff.clone(), self.page.clone());
        let mut reads = stream::iter(
            orders
                .iter()
                .map(|order| async move { (order, buyer.read(&order.id).await) }),
        )
        .buffer_unordered(CONCURRENT);
        let (mut expected, mut tickets) = (0, BTreeSet::new());
        while let Some((order, found)) = reads.next().await {
            let worth = match found["status"].as_str() {
                Some("done" | "cancelled") => found["total"]["amount"].as_i64().unwrap_or(-1),
                Some("aborted") => 0,
                _ => return Err(format!("the order is not settled: {found}")),
            };
            let paid: i64 = order.pages.iter().filter_map(|page| kept.remove(session(page))).sum();
            if paid != worth {
                return Err(format!(
                    "the buyer paid {paid}, but the order is worth {worth}: {found}"
                ));
            }
            let valid = found["tickets"].as_array().into_iter().flatten();
            let valid = valid.filter(|ticket| ticket["status"] != "void");
            let before = tickets.len();
            for ticket in valid {
                if !tickets.insert(ticket["id"].to_string()) {
                    return Err(format!("two orders have the ticket {ticket}"));
                }
            }
            if (tickets.len() > before) != (worth > 0) {
                return Err(format!("tickets and money do not match: {found}"));
            }
            match worth {
                0 => report.unpaid_orders += 1,
                _ => report.paid_orders += 1,
            }
            expected += worth;
        }
        if let Some((session, amount)) = kept.into_iter().find(|(_, amount)| *amount != 0) {
            return Err(format!(
                "the provider keeps {amount} of {session}, which no order knows"
            ));
        }
        report.tickets = tickets.len();
        self.compare_ledgers(expected, report.fees, tickets.len()).await?;
        Ok(report)
    }

    /// Compares the sums of the accounts over all venues' ledgers with the price of the orders, the provider's fees and
    /// the number of tickets.
    async fn compare_ledgers(&self, expected: i64, fees: i64, tickets: usize) -> Result<(), String> {
        let mut accounts: BTreeMap<String, i64> = BTreeMap::new();
        let mut places = 0;
        for venue in self.venues {
            let mut after = 0;
            loop {
                let path = format!("/v1/venues/{venue}/ledger?limit=1000&after={after}");
                let answer = self.staff.send(&Request::get(path)).await?;
                let page = answer.json();
                let Some(lines) = page["data"].as_array() else {
                    return Err(format!("no ledger of {venue}: {page}"));
                };
                for line in lines {
                    places += line["places"].as_i64().unwrap_or(0);
                    for posting in line["postings"].as_array().into_iter().flatten() {
                        let account = posting["account"].as_str().unwrap_or_default().to_owned();
                        *accounts.entry(account).or_default() += posting["amount"].as_i64().unwrap_or(0);
                    }
                }
                after = lines.last().and_then(|line| line["number"].as_u64()).unwrap_or(after);
                if page["has_more"] != Value::Bool(true) {
                    break;
                }
            }
        }
        let of = |name: &str| accounts.get(name).copied().unwrap_or(0);
        let sold = -(of("sales") + of("tax"));
        let is_balanced = of("provider") == expected - fees
            && of("fees") == fees
            && sold == expected
            && of("clearing") == 0
            && of("takings") == 0;
        if is_balanced && usize::try_from(places) == Ok(tickets) {
            return Ok(());
        }
        Err(format!(
            "the ledgers have {accounts:?} and {places} places, but the orders are worth {expected} and have {tickets} \
             tickets, and the fees are {fees}"
        ))
    }
}

/// The id of a hosted page, from its address. The provider's book has the same id.
fn session(page: &str) -> &str {
    let path = page.split(['?', '#']).next().unwrap_or_default();
    path.rsplit('/').next().unwrap_or_default()
}
