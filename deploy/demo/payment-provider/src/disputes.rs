//! Disputes: <https://docs.stripe.com/api/disputes>. `POST /demo/disputes` plays the buyer's bank, which opens an
//! inquiry or a chargeback. A chargeback blocks refunds, an inquiry does not.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::balance::{self, Kind};
use crate::error::ApiError;
use crate::parameters::Parameters;
use crate::payments::{self, Payment};
use crate::provider::Context;
use crate::store::{Row, Store};
use crate::{Millis, events, lists};

/// Time for submitting evidence, from the start of the dispute.
const TIME_TO_ANSWER: Millis = 9 * 24 * 60 * 60 * 1000;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Dispute {
    pub(crate) id: String,
    created: Millis,
    payment: String,
    charge: String,
    pub(crate) amount: u64,
    currency: String,
    pub(crate) status: Status,
    /// The balance transactions of the chargeback and of its reversal. An inquiry has none.
    #[serde(default)]
    pub(crate) transactions: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Status {
    /// An inquiry.
    WarningNeedsResponse,
    /// An inquiry that ended without a chargeback.
    WarningClosed,
    /// A chargeback: the money is withdrawn.
    NeedsResponse,
    Won,
    Lost,
}

/// Actions of a bank.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Act {
    /// Opens an inquiry.
    Inquiry,
    /// Opens a chargeback, or escalates an inquiry.
    Chargeback,
    /// Closes the dispute in favour of the shop.
    Won,
    /// Closes a chargeback in favour of the buyer.
    Lost,
}

impl Dispute {
    fn is_chargeback(&self) -> bool {
        matches!(self.status, Status::NeedsResponse | Status::Won | Status::Lost)
    }
}

/// True if the payment has or had a chargeback. A chargeback that the shop has won blocks refunds, too.
pub(crate) fn is_charged_back(store: &Store, payment: &Payment) -> bool {
    let disputes = payment.disputes.iter().filter_map(|id| store.disputes.get(id));
    disputes.into_iter().any(Dispute::is_chargeback)
}

/// Applies an action of the bank to the payment `id`. The error names the remedy.
pub(crate) fn act(context: &Context<'_>, store: &mut Store, id: &str, act: Act) -> Result<Value, String> {
    let Some(mut payment) = store.payments.get(id).cloned() else {
        return Err(format!("There is no payment {id}: GET /demo/book lists them."));
    };
    let open = payment.disputes.last().and_then(|id| store.disputes.get(id)).cloned();
    let open = open.filter(|dispute| matches!(dispute.status, Status::WarningNeedsResponse | Status::NeedsResponse));
    let (status, events): (Status, &[&str]) = match (act, open.as_ref().map(|dispute| dispute.status)) {
        (Act::Inquiry, None) => (Status::WarningNeedsResponse, &["charge.dispute.created"]),
        (Act::Chargeback, None) => {
            let events = &["charge.dispute.created", "charge.dispute.funds_withdrawn"];
            (Status::NeedsResponse, events)
        }
        (Act::Chargeback, Some(Status::WarningNeedsResponse)) => {
            let events = &["charge.dispute.updated", "charge.dispute.funds_withdrawn"];
            (Status::NeedsResponse, events)
        }
        (Act::Won, Some(Status::WarningNeedsResponse)) => (Status::WarningClosed, &["charge.dispute.closed"]),
        (Act::Won, Some(_)) => {
            let events = &["charge.dispute.closed", "charge.dispute.funds_reinstated"];
            (Status::Won, events)
        }
        (Act::Lost, Some(Status::NeedsResponse)) => (Status::Lost, &["charge.dispute.closed"]),
        (Act::Lost, Some(_)) => return Err("An inquiry cannot be lost: make it a chargeback first.".to_owned()),
        (Act::Inquiry | Act::Chargeback, Some(_)) => {
            return Err(format!("{id} is disputed already: end that with won or lost first."));
        }
        (Act::Won | Act::Lost, None) => {
            return Err(format!("{id} is not disputed: begin with inquiry or chargeback."));
        }
    };
    let mut dispute = match (open, &payment.charge) {
        (Some(dispute), _) => Dispute { status, ..dispute },
        (None, Some(charge)) if payment.received > 0 => {
            let dispute = Dispute {
                id: store.new_id("du_"),
                created: context.now,
                payment: payment.id.clone(),
                charge: charge.id.clone(),
                amount: payment.received,
                currency: payment.currency.clone(),
                status,
                transactions: Vec::new(),
            };
            payment.disputes.push(dispute.id.clone());
            store.put(Row::Payment(payment));
            dispute
        }
        (None, _) => return Err(format!("{id} has taken no money: only captured payments are disputed.")),
    };
    let kind = match status {
        Status::NeedsResponse => Some(Kind::Chargeback),
        Status::Won => Some(Kind::ChargebackReversal),
        Status::WarningNeedsResponse | Status::WarningClosed | Status::Lost => None,
    };
    if let Some(kind) = kind {
        let transaction = balance::record(store, context.now, kind, &dispute.id, dispute.amount, &dispute.currency);
        dispute.transactions.push(transaction);
    }
    let object = render(store, &dispute);
    store.put(Row::Dispute(dispute));
    for event in events {
        events::emit(context, store, event, &object);
    }
    Ok(object)
}

/// `GET /v1/disputes/:id`.
pub(crate) fn read(store: &Store, id: &str, parameters: &Parameters) -> Result<Value, ApiError> {
    parameters.finish()?;
    let dispute = store.disputes.get(id);
    dispute
        .map(|dispute| render(store, dispute))
        .ok_or_else(|| ApiError::missing("dispute", id, "dispute"))
}

/// `GET /v1/disputes`.
pub(crate) fn list(store: &Store, parameters: &mut Parameters) -> Result<Value, ApiError> {
    let payment = parameters.text("payment_intent")?;
    if let Some(id) = &payment {
        payments::find(store, id)?;
    }
    let charge = parameters.text("charge")?;
    lists::page(
        "/v1/disputes",
        parameters,
        &store.disputes,
        |dispute| dispute.created,
        |dispute| {
            payment.as_ref().is_none_or(|id| dispute.payment == *id)
                && charge.as_ref().is_none_or(|id| dispute.charge == *id)
        },
        |dispute| render(store, dispute),
    )
}

/// The dispute as an object: <https://docs.stripe.com/api/disputes/object>.
pub(crate) fn render(store: &Store, dispute: &Dispute) -> Value {
    let transactions = dispute.transactions.iter().filter_map(|id| store.transactions.get(id));
    let transactions: Vec<Value> = transactions.map(balance::render).collect();
    json!({
        "id": dispute.id,
        "object": "dispute",
        "amount": dispute.amount,
        "balance_transactions": transactions,
        "charge": dispute.charge,
        "created": dispute.created / 1000,
        "currency": dispute.currency,
        "evidence": {},
        "evidence_details": {
            "due_by": (dispute.created + TIME_TO_ANSWER) / 1000,
            "has_evidence": false,
            "past_due": false,
            "submission_count": 0,
        },
        "is_charge_refundable": !dispute.is_chargeback(),
        "livemode": false,
        "metadata": {},
        "payment_intent": dispute.payment,
        "reason": "general",
        "status": dispute.status,
    })
}
