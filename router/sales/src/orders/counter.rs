//! Orders at a counter: who may take their money and change them, and the payment itself.

use rotunda_booking::command::{self, Command};
use rotunda_booking::orders::{self, DebitSource, ExchangeState, OrderView, Report};
use rotunda_front::call::Call;
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::{Code, Problem};
use rotunda_payments::worker::Reads;

use super::{apply, cluster_problem, read, report};
use crate::bookings::payment::{Payment, sale_payment_of};
use crate::vouchers::command_key;

/// Records that staff have taken what is due.
pub(super) async fn pay_at_counter(call: &Call, order: &OrderView, payment: Payment) -> Result<OrderView, Problem> {
    let mut fingerprint = Fingerprint::of("pay_order");
    fingerprint.text(&order.id.to_string());
    let payment = sale_payment_of(call, payment, &mut fingerprint)?;
    // Each museum gives tickets for this word, so the caller must be its staff.
    for (index, leg) in (0..).zip(&order.order.legs) {
        call.authorize_at(leg.venue)?;
        if !is_in_network_of_home(call, order, index)? {
            let detail = "The order includes a museum of another network, so no counter can take its money. Order the \
                          places of each network separately.";
            return Err(Problem::new(Code::OrderState, detail));
        }
    }
    let key = Key::of(&call.headers, &call.caller)?;
    let command = Command {
        key: Some(command_key(call, key.as_ref(), "pay_order", order.id.venue)),
        fingerprint: fingerprint.hash64(),
        ..report(call, order.id, Report::PaidAtCounter(payment.clone()))
    };
    let paid = match apply(call, &command, "/v1/orders/{order}/confirm").await {
        // Without a key, only the payment itself tells a retry from a second cashier.
        Err(problem) if key.is_none() && problem.code() == Code::OrderState => {
            let current = read(call, order.id).await?;
            return if was_last_paid_by(&current, &payment) {
                Ok(current)
            } else {
                Err(problem)
            };
        }
        applied => applied?,
    };
    let state = &paid.order.state;
    let exchange = state.open_exchange().map(usize::from);
    match exchange.filter(|index| state.exchanges[*index].debit().is_some()) {
        Some(index) => finish_exchange(call, read(call, order.id).await?, index).await,
        // Rules before version 4 take nothing for an order that is paid, and do not refuse.
        None if state.paid_by.is_some() || state.unpaid_exchange().is_some() => {
            let detail = "The order is paid already. Take no money, and confirm it without `payment`.";
            Err(Problem::new(Code::OrderState, detail))
        }
        None => Ok(paid),
    }
}

/// Exchanges the places whose difference in price a counter has taken.
async fn finish_exchange(call: &Call, order: OrderView, index: usize) -> Result<OrderView, Problem> {
    let driven = call.state.worker.drive(order, Reads::Later).await;
    let order = driven.map_err(cluster_problem)?.order;
    let exchange = order.order.state.exchanges.get(index);
    if exchange.is_some_and(|exchange| exchange.state == ExchangeState::Void) {
        let detail = "The museum has refused the exchange, and the old tickets are valid. Give the money back: its refund \
                      is recorded.";
        return Err(Problem::new(Code::OrderState, detail));
    }
    Ok(order)
}

fn was_last_paid_by(order: &OrderView, payment: &command::Payment) -> bool {
    let Some(DebitSource::Counter(orders::CounterPayment { paid_by, .. })) = order.order.debits.last() else {
        return false;
    };
    match (payment, paid_by) {
        (command::Payment::Split { drawer, .. }, command::Payment::Cash { drawer: known }) => drawer == known,
        _ => payment == paid_by,
    }
}

/// Refuses staff who would change the places of a museum in another network. Within its network, the first museum looks
/// after the whole order.
pub(crate) fn must_be_of_own_network(call: &Call, order: &OrderView, leg: u16) -> Result<(), Problem> {
    if !call.caller.role().is_staff() || is_in_network_of_home(call, order, leg)? {
        return Ok(());
    }
    call.authorize_at(order.order.legs[usize::from(leg)].venue)
}

fn is_in_network_of_home(call: &Call, order: &OrderView, leg: u16) -> Result<bool, Problem> {
    let map = call.shard_map()?;
    let network = |venue| map.venue_no(venue).map(|venue| &venue.network);
    Ok(network(order.id.venue) == network(order.order.legs[usize::from(leg)].venue))
}
