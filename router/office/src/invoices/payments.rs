//! How a document was paid or refunded. The rules store the ledger's account. For a booking of an order that is the
//! clearing account, and only the order's home knows more.

use rotunda_booking::command::Payment;
use rotunda_booking::invoices::{DocumentKind, Settled};
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::orders::{DebitKind, DebitSource, ExchangeState, OrderId, OrderRecord, RefundPurpose};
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

/// The order that has paid for a document.
pub(super) struct Paying {
    pub(super) id: OrderId,
    order: OrderRecord,
    /// Index of the leg that the document is about.
    leg: u16,
    /// Whether the document is the invoice of an exchange.
    is_exchange: bool,
}

/// The order of a document, if it has one. A restored backup may lack it.
pub(super) async fn order_of(call: &Call, issued: &Issued<'_>) -> Result<Option<Paying>, Problem> {
    let document = issued.document;
    let Some((venue, seq)) = document.order else {
        return Ok(None);
    };
    let Answer::Order(view) = query_authorized(call, &Query::OrderNumber { venue, seq }).await? else {
        return Ok(None);
    };
    let (id, order) = (view.id, view.order);
    let venue = call.venue(&issued.venue.slug, "{venue}")?.number;
    let leg = order.legs.iter().position(|leg| leg.venue == venue).unwrap_or(0) as u16;
    // Only its journal line tells the exchange of free tickets from a sale.
    let mut is_exchange = false;
    if document.kind == DocumentKind::Invoice && order.state.exchanges.iter().any(|exchange| exchange.leg == leg) {
        let (after, limit) = (document.ledger_line - 1, 1);
        if let Answer::Ledger { lines, .. } = query_authorized(call, &Query::Ledger { venue, after, limit }).await? {
            is_exchange = lines.iter().any(|line| line.reason == Reason::Exchange);
        }
    }
    Ok(Some(Paying {
        id,
        order,
        leg,
        is_exchange,
    }))
}

/// The parts, with the order's ways of payment where they can be assigned to this document.
pub(super) fn resolved(issued: &Issued<'_>, paying: Option<&Paying>) -> Vec<Part> {
    let mut parts = as_stored(issued);
    let (
        Some(Paying {
            order,
            leg,
            is_exchange,
            ..
        }),
        Some(&(Method::Other, amount)),
    ) = (paying, parts.last())
    else {
        return parts;
    };
    let ways = ways_of(order);
    let paid: i64 = ways.iter().map(|(_, amount)| amount).sum();
    let of_order = match (issued.document.kind, &ways[..]) {
        (DocumentKind::Invoice, _) if *is_exchange => vec![(way_of_exchange(order, *leg, amount), amount)],
        (DocumentKind::Invoice, &[(method, _)]) => vec![(method, amount)],
        (DocumentKind::Invoice, _) if paid == amount => ways,
        (DocumentKind::CreditNote, []) if !has_counter_debit(order) => vec![(Method::Online, amount)],
        (DocumentKind::CreditNote, &[(method, _)]) if is_refunded_as_paid(order) => vec![(method, amount)],
        _ => return parts,
    };
    // Only the first museum has a counter's money, so only its till may register it.
    if *leg == 0
        || !of_order
            .iter()
            .any(|(method, _)| matches!(method, Method::Cash | Method::Card))
    {
        parts.pop();
        parts.extend(of_order);
    }
    parts
}

/// How the buyer has paid this difference in price, if all exchanges that fit agree.
fn way_of_exchange(order: &OrderRecord, leg: u16, amount: i64) -> Method {
    let exchanges = order.state.exchanges.iter();
    let fitting =
        exchanges.filter(|known| known.leg == leg && known.due >= amount && known.state != ExchangeState::Void);
    let mut ways =
        fitting.map(
            |exchange| match exchange.debit().and_then(|debit| order.debits.get(usize::from(debit))) {
                Some(DebitSource::Counter(counter)) => counter_method(&counter.paid_by),
                _ => Method::Online,
            },
        );
    let first = ways.next().unwrap_or(Method::Online);
    if ways.all(|way| way == first) {
        first
    } else {
        Method::Other
    }
}

fn has_counter_debit(order: &OrderRecord) -> bool {
    order.state.debits.iter().any(|debit| debit.kind == DebitKind::Counter)
}

const fn counter_method(payment: &Payment) -> Method {
    match payment {
        Payment::Cash { .. } | Payment::Split { .. } => Method::Cash,
        Payment::Card => Method::Card,
    }
}

/// How the order was paid when it was committed, by method. Later refunds do not change this.
fn ways_of(order: &OrderRecord) -> Vec<Part> {
    let state = &order.state;
    let mut ways: Vec<Part> = Vec::new();
    for (index, (debit, source)) in (0u16..).zip(state.debits.iter().zip(&order.debits)) {
        let method = match source {
            DebitSource::Counter(_) if state.is_for_exchange(index) => continue,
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
/// first, and staff can choose another way at the counter. What no counter has handed out at once is settled later, in
/// any way.
fn is_refunded_as_paid(order: &OrderRecord) -> bool {
    let state = &order.state;
    if state.paid_by.is_some() {
        return !has_counter_debit(order);
    }
    let has_paid_exchange = state.exchanges.iter().any(|exchange| exchange.paid_by.is_some());
    let is_attended = state.credits.iter().all(|credit| match credit.purpose {
        RefundPurpose::Cancellation(index) => state.cancellations[usize::from(index)].by_staff,
        RefundPurpose::Exchange(_) => false,
        RefundPurpose::Unused(_) => true,
    });
    let is_as_paid = |source: &DebitSource| match source {
        DebitSource::Counter(paid) => {
            is_attended && paid.owed == 0 && counter_method(&paid.paid_by) == counter_method(&paid.refund_by)
        }
        DebitSource::Voucher(_) => true,
    };
    !has_paid_exchange && order.debits.iter().all(is_as_paid)
}
