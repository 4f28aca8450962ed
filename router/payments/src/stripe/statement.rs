//! Reads the statement of a Stripe account, and the fees in it: <https://docs.stripe.com/api/balance_transactions>.

use rotunda_booking::orders::Fee;

use super::api::Endpoint;
use super::form::Form;
use super::objects::{BalanceTransaction, Expandable, List};
use super::refunds::PAGE;
use super::{Stripe, amount};
use crate::error::ProviderError;
use crate::money::Money;
use crate::statement::{Movement, StatementLine, StatementPage, StatementQuery};

impl Stripe {
    pub(super) async fn read_statement(&self, query: &StatementQuery) -> Result<StatementPage, ProviderError> {
        let mut form = Form::new();
        form.put("created[gte]", query.from.0.max(0) / 1_000);
        form.put("created[lt]", query.to.0.max(0) / 1_000);
        form.put("limit", PAGE);
        form.put("expand[0]", "data.source");
        if let Some(cursor) = &query.cursor {
            form.put("starting_after", cursor);
        }
        let page: List<BalanceTransaction> = self
            .api
            .get(Endpoint::Statement, "/v1/balance_transactions", form)
            .await?;
        let mut lines = Vec::new();
        for line in &page.data {
            lines.extend(self.statement_line(line).await?);
        }
        let next = page.data.last().filter(|_| page.has_more).map(|last| last.id.clone());
        Ok(StatementPage { lines, next })
    }

    /// `None` if the line belongs to no order.
    async fn statement_line(&self, line: &BalanceTransaction) -> Result<Option<StatementLine>, ProviderError> {
        let source = match &line.source {
            Some(Expandable::Object(source)) => source,
            // Skipping the line could hide a payment.
            Some(Expandable::Id(id)) if ORDER_SOURCES.iter().any(|prefix| id.starts_with(prefix)) => {
                let reason = format!(
                    "Stripe's statement does not show {id}; permit the key to read charges, refunds and disputes"
                );
                return Err(ProviderError::WrongSetting { reason });
            }
            _ => return Ok(None),
        };
        // A direct debit has a line before its money arrives, and a reversing one if it fails. Neither has paid
        // anything.
        let is_unpaid = source.subject.object == "charge" && source.status.as_deref() != Some("succeeded");
        if is_unpaid || line.kind == "payment_failure_refund" {
            return Ok(None);
        }
        // Otherwise the line's `type` is not used: it differs between methods of payment, and Stripe adds new ones.
        let kind = match (source.subject.object.as_str(), line.amount > 0) {
            ("charge", true) => Movement::Payment,
            ("refund", false) => Movement::Refund,
            ("refund", true) => Movement::FailedRefund,
            ("charge" | "dispute", false) => Movement::Chargeback,
            ("dispute", true) => Movement::ReversedChargeback,
            _ => return Ok(None),
        };
        let Some(payment) = self.payment_of(&source.subject).await? else {
            return Ok(None);
        };
        // A line without an amount has only a fee.
        let moved = source.amount_captured.or(source.amount).filter(|_| line.amount != 0);
        let amount = amount::from_stripe(moved.unwrap_or(0), source.currency.as_deref().unwrap_or_default())?;
        Ok(Some(StatementLine {
            payment,
            transaction_id: match &source.subject.payment_intent {
                Some(Expandable::Id(id)) => Some(id.clone()),
                _ => None,
            },
            provider_id: source.id.clone(),
            kind,
            amount,
            fee: line.fee(amount),
        }))
    }
}

/// The beginnings of the ids of charges, refunds and disputes.
const ORDER_SOURCES: [&str; 6] = ["ch_", "py_", "re_", "pyr_", "dp_", "du_"];

impl BalanceTransaction {
    /// The line's fee in the currency of `moved`, which is the line's amount as the buyer sees it. If the account has
    /// another currency, the fee is converted at the rate between the two amounts, and rounded. `None` if there is no
    /// fee, or no rate because the line has no amount.
    pub(super) fn fee(&self, moved: Money) -> Option<Fee> {
        let amount = match amount::from_stripe(self.fee, &self.currency) {
            Ok(fee) if fee.currency == moved.currency => fee.amount,
            _ => {
                let whole = i128::from(self.amount).abs();
                let scaled = i128::from(self.fee) * i128::from(moved.amount);
                i64::try_from((scaled + scaled.signum() * (whole / 2)).checked_div(whole)?).ok()?
            }
        };
        (amount != 0).then(|| Fee {
            line: self.id.clone(),
            amount,
        })
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use super::*;

    #[test]
    fn fees_are_converted_to_the_currency_of_the_order() {
        let fee = |amount, fee, paid: i64, currency: &str| {
            let line = BalanceTransaction {
                id: "txn_1".to_owned(),
                kind: "charge".to_owned(),
                amount,
                fee,
                currency: "eur".to_owned(),
                source: None,
            };
            let currency = currency.parse().unwrap();
            line.fee(Money { amount: paid, currency }).map(|fee| fee.amount)
        };
        assert_eq!(fee(1_900, 54, 1_900, "EUR"), Some(54));
        assert_eq!(fee(1_900, 0, 1_900, "EUR"), None);
        // 2,000 yen became 12.00 euros, so 0.43 euros are 71.67 yen.
        assert_eq!(fee(1_200, 43, 2_000, "JPY"), Some(72));
        assert_eq!(fee(-1_200, -43, 2_000, "JPY"), Some(-72));
        assert_eq!(fee(0, 43, 2_000, "JPY"), None);
    }
}
