//! How a document was paid or refunded. The rules store the ledger's account. For a booking of an order that is the
//! clearing account, and only the order's home knows more.

use rotunda_booking::command::Payment;
use rotunda_booking::invoices::{Document, DocumentKind, Settled};
use rotunda_booking::ledger::Account;
use rotunda_booking::orders::{DebitKind, DebitSource, OrderRecord, OrderView, RefundPurpose};
use rotunda_booking::query::{Answer, Query};
use rotunda_documents::Method;
use rotunda_front::call::Call;
use rotunda_front::problem::Problem;

use super::query_authorized;
use super::view::Issued;

/// A part of a total. [`Method::Other`] means: with the order.
pub(super) type Part = (Method, i64);

/// The method's name in JSON and CSV.
pub(super) const fn name(method: Method) -> &'static str {
    match method {
        Method::Cash => "cash",
        Method::Card => "card",
        Method::Online => "online",
        Method::GiftCard => "gift_card",
        Method::Offset => "offset",
        Method::Other => "order",
        Method::Owed => "owed",
    }
}

/// The parts as the document has them.
pub(super) fn as_stored(issued: &Issued<'_>) -> Vec<Part> {
    let part = |settled: &Settled| {
        let method = match settled.account {
            None => Method::Offset,
            Some(Account::Cash) => Method::Cash,
            Some(Account::Card) => Method::Card,
            Some(Account::Takings) => Method::Owed,
            Some(_) => Method::Other,
        };
        (method, settled.amount)
    };
    issued.document.settled.iter().map(part).collect()
}

/// The order of a document, if it has one. A restored backup may lack it.
pub(super) async fn order_of(call: &Call, document: &Document) -> Result<Option<OrderView>, Problem> {
    let Some((venue, seq)) = document.order else {
        return Ok(None);
    };
    Ok(
        match query_authorized(call, &Query::OrderNumber { venue, seq }).await? {
            Answer::Order(order) => Some(*order),
            _ => None,
        },
    )
}

/// The parts, with the order's ways of payment where they can be assigned to this document.
pub(super) fn resolved(issued: &Issued<'_>, order: Option<&OrderView>) -> Vec<Part> {
    let mut parts = as_stored(issued);
    let (Some(OrderView { order, .. }), Some(&(Method::Other, amount))) = (order, parts.last()) else {
        return parts;
    };
    let is_exchange = parts.len() > 1;
    let ways = ways_of(order);
    let paid: i64 = ways.iter().map(|(_, amount)| amount).sum();
    let of_order = match (issued.document.kind, &ways[..]) {
        // The difference of an exchange is always paid at a provider.
        (DocumentKind::Invoice, _) if is_exchange => vec![(Method::Online, amount)],
        (_, []) => vec![(Method::Online, amount)],
        (DocumentKind::Invoice, &[(method, _)]) => vec![(method, amount)],
        (DocumentKind::Invoice, _) if paid == amount => ways,
        (DocumentKind::CreditNote, &[(method, _)]) if is_refunded_as_paid(order) => vec![(method, amount)],
        _ => return parts,
    };
    parts.pop();
    parts.extend(of_order);
    parts
}

const fn counter_method(payment: &Payment) -> Method {
    match payment {
        Payment::Cash { .. } => Method::Cash,
        Payment::Card => Method::Card,
    }
}

/// How the order was paid when it was committed, by method. Later refunds do not change this.
fn ways_of(order: &OrderRecord) -> Vec<Part> {
    let state = &order.state;
    let mut ways: Vec<Part> = Vec::new();
    for (index, (debit, source)) in (0u16..).zip(state.debits.iter().zip(&order.debits)) {
        let method = match source {
            DebitSource::Counter(counter) => counter_method(&counter.paid_by),
            DebitSource::Voucher(_) if debit.kind == DebitKind::GiftCard => Method::GiftCard,
            DebitSource::Voucher(_) => continue,
        };
        let credits = state.credits.iter().filter(|credit| credit.debit == index);
        let unused = credits.filter(|credit| matches!(credit.purpose, RefundPurpose::Unused(_)));
        let amount = debit.taken.unwrap_or(0) - unused.map(|credit| credit.amount).sum::<i64>();
        match ways.iter_mut().find(|(known, _)| *known == method) {
            Some((_, sum)) => *sum += amount,
            None => ways.push((method, amount)),
        }
    }
    let payment = state.paid_by.and_then(|index| state.payments.get(usize::from(index)));
    ways.extend(payment.map(|payment| (Method::Online, payment.amount)));
    ways.retain(|(_, amount)| *amount > 0);
    ways
}

/// Whether all refunds of an order with one way of payment went back that way. Refunds go to the payments for exchanges
/// first, and staff can choose another way at the counter.
fn is_refunded_as_paid(order: &OrderRecord) -> bool {
    let state = &order.state;
    let is_online = state.paid_by.is_some();
    let has_paid_exchange = state.exchanges.iter().any(|exchange| exchange.paid_by.is_some());
    let is_as_paid = |source: &DebitSource| match source {
        DebitSource::Counter(paid) => {
            paid.owed == 0 && counter_method(&paid.paid_by) == counter_method(&paid.refund_by)
        }
        DebitSource::Voucher(_) => true,
    };
    is_online || (!has_paid_exchange && order.debits.iter().all(is_as_paid))
}
