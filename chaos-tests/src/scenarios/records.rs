//! Adds the records about money to the history of a scenario: the payment provider's book, and the venues' invoices.

use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp as LogTime;
use rotunda_history::documents::{self, SeenDocument};
use rotunda_history::lines::{BookedPayment, Line};

use super::context::ScenarioContext;
use super::history_file::HistoryFile;
use crate::paid_orders::SETTLE_TIMEOUT;
use crate::wait;

/// Waits until the buyers' orders are settled, and adds the payment provider's book to the history.
pub(super) async fn finish_orders(context: &mut ScenarioContext, history_file: &HistoryFile) -> Result<(), String> {
    let (Some(buyers), Some(provider)) = (context.buyers.take(), &context.nemesis.provider) else {
        return Ok(());
    };
    let orders = buyers.stop().await?;
    context.remarks.push(format!("buyers placed {} orders", orders.len()));
    let client = context.nemesis.cluster.client();
    for venue in client.map().venues() {
        // An order without a task is settled.
        let tasks = Query::Tasks {
            venue: venue.number,
            until: LogTime(i64::MAX - 1),
            limit: 1,
        };
        wait::try_until("all orders to be settled", SETTLE_TIMEOUT, async || {
            let deadline = tokio::time::Instant::now() + wait::TIMEOUT;
            match client
                .query(&tasks, None, deadline)
                .await
                .map(|answered| answered.answer)
            {
                Ok(Answer::Tasks(tasks)) if tasks.is_empty() => Ok(()),
                other => Err(format!("{other:?}")),
            }
        })
        .await?;
    }
    for payment in BookedPayment::of_book(&provider.page().book_as_json().await?) {
        history_file.write(&Line::Payment(payment));
    }
    Ok(())
}

/// Reads all invoices and credit notes that exist now.
pub(super) async fn read_documents(context: &ScenarioContext, history_file: &HistoryFile) -> Result<(), String> {
    let client = context.nemesis.cluster.client();
    for venue in client.map().venues() {
        let read = documents::read(client, venue.number, 0, tokio::time::Instant::now() + wait::TIMEOUT).await;
        for document in read.map_err(|error| format!("cannot read the invoices of {}: {error}", venue.slug))? {
            history_file.write(&Line::Document(SeenDocument::new(venue.number, &document)));
        }
    }
    Ok(())
}
