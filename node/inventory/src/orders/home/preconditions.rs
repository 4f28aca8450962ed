//! Checks whether an order's state allows a request of the buyer or of staff, before the request changes anything.

use rotunda_booking::goods;
use rotunda_booking::orders::{
    Cancellation, CancellationState, MAX_EXTENSIONS, Order, OrderRecord, OrderStatus, Report,
};
use rotunda_booking::outcome::{Refusal, RefusalCode};

use super::MAX_TEXT;

/// Maximum number of payments that a buyer can begin for one order.
const MAX_PAYMENTS: usize = 16;
/// Maximum number of cancellations of one order, after which requests for more are refused. Those that venues make by
/// themselves count, but are never refused. Staff have as many again, so that a buyer cannot lock an order.
const MAX_CANCELLATIONS: usize = 256;
/// Maximum number of exchanges of one order, after which requests for more are refused.
const MAX_EXCHANGES: usize = 64;

/// Refuses requests of the buyer that the order's state does not allow. Reports of workers are never refused: if they
/// are late, the state ignores them.
pub(super) fn must_be_possible(order: &OrderRecord, report: &Report, by_staff: bool) -> Result<(), Refusal> {
    use OrderStatus::{Aborted, Aborting, Capturing, Committed, Done, Lapsed, Open, Pinning};
    let state = &order.state;
    let refuse = |code, detail: &str| Err(Refusal::new(code, detail));
    match report {
        Report::PaymentRequested(payment) => {
            match state.status {
                Done if state.unpaid_exchange().is_some() => {}
                Done if !state.exchanges.is_empty() => {
                    return refuse(
                        RefusalCode::OrderState,
                        "no exchange waits for a payment: its time is over, or the museum has refused; the tickets are valid, and an exchange \
                         can be requested again",
                    );
                }
                _ => must_be_payable(state)?,
            }
            if state.status == Open && state.total() == 0 {
                return refuse(RefusalCode::OrderState, "the order costs nothing; confirm it");
            }
            if state.status == Open && state.due() == 0 {
                return refuse(RefusalCode::OrderState, "gift cards pay the whole order; confirm it");
            }
            if state.payments.len() >= MAX_PAYMENTS {
                return refuse(
                    RefusalCode::TooLarge,
                    "the order has too many payments; place a new one",
                );
            }
            if payment.provider.len() + payment.return_url.len() > MAX_TEXT {
                return refuse(RefusalCode::TooLarge, "the return address is too long; shorten it");
            }
            Ok(())
        }
        Report::VoucherRemoved { .. } => must_be_payable(state),
        Report::ConfirmedFree => match state.status {
            Open if state.due() != 0 => refuse(
                RefusalCode::PaymentRequired,
                "the order is not paid; create a payment, and confirm the order afterwards",
            ),
            Open | Lapsed | Aborting | Aborted => must_be_payable(state),
            _ => Ok(()),
        },
        Report::Extended { .. } => match state.status {
            Open if !state.can_be_paid() => refuse(
                RefusalCode::OrderState,
                "a museum has not held its places yet; repeat the request that placed the order",
            ),
            Open if order.extensions_left() == 0 => refuse(
                RefusalCode::ExtendLimit,
                &format!("the order was extended {MAX_EXTENSIONS} times already; pay it or release it"),
            ),
            Open => Ok(()),
            Lapsed | Aborting | Aborted => refuse(
                RefusalCode::OrderState,
                "the order has expired or was released; place a new one",
            ),
            Pinning | Capturing | Committed | Done => refuse(
                RefusalCode::OrderState,
                "the order is paid already, and needs no more time; confirm it to get the tickets",
            ),
        },
        Report::Released => match state.status {
            Pinning | Capturing => refuse(
                RefusalCode::OrderState,
                "the order is being paid; wait a moment, and cancel it if it gets tickets",
            ),
            Committed | Done => refuse(
                RefusalCode::AlreadyConfirmed,
                "the order has its tickets; cancel it instead",
            ),
            _ => Ok(()),
        },
        Report::CancellationRequested { legs } | Report::CancellationChecked { legs, .. } => {
            match state.status {
                Capturing | Committed | Done => {}
                Open | Lapsed => {
                    return refuse(
                        RefusalCode::NotConfirmed,
                        "the order has no tickets yet; release it instead",
                    );
                }
                Pinning => {
                    return refuse(
                        RefusalCode::NotConfirmed,
                        "the order is being paid; wait a moment, and cancel it if it gets tickets",
                    );
                }
                Aborting | Aborted => {
                    return refuse(
                        RefusalCode::NotConfirmed,
                        "the order has ended without tickets; money that was paid is returned",
                    );
                }
            }
            if state.is_exchanging() {
                return refuse(RefusalCode::OrderState, EXCHANGING);
            }
            if state.cancellations.len() + legs.len() > MAX_CANCELLATIONS * (1 + usize::from(by_staff)) {
                return refuse(RefusalCode::TooLarge, "too much of the order was cancelled already");
            }
            let has_lines = |(leg, lines): &(u16, Vec<u16>)| {
                // Only the first leg can have goods, and it checks their numbers itself.
                let is_good = |line| *leg == 0 && goods::index_of(line).is_some_and(|index| index < goods::MAX_LINES);
                let leg = order.legs.get(usize::from(*leg));
                leg.is_some_and(|leg| lines.iter().all(|line| *line < leg.lines || is_good(*line)))
            };
            if legs.iter().all(has_lines) {
                Ok(())
            } else {
                refuse(
                    RefusalCode::UnknownLine,
                    "the order has no such line; lines count from 0",
                )
            }
        }
        Report::ExchangeRequested { leg, .. } => {
            let is_requested = |known: &Cancellation| known.state == CancellationState::Requested;
            match state.status {
                Done if state.is_exchanging() => refuse(RefusalCode::OrderState, EXCHANGING),
                Done if state.cancellations.iter().any(is_requested) => refuse(
                    RefusalCode::OrderState,
                    "a museum is cancelling places of the order; wait a moment, and send the request again with a new Idempotency-Key",
                ),
                Done if usize::from(*leg) >= state.legs.len() => {
                    refuse(RefusalCode::OrderState, "the order has no places at this museum")
                }
                Done if state.exchanges.len() >= MAX_EXCHANGES => refuse(
                    RefusalCode::TooLarge,
                    "the order was exchanged too often; cancel it and place a new one",
                ),
                Done => Ok(()),
                Aborting | Aborted => refuse(RefusalCode::NotConfirmed, "the order has ended without tickets"),
                _ => refuse(
                    RefusalCode::NotConfirmed,
                    "the order has no tickets yet; only tickets can be exchanged",
                ),
            }
        }
        _ => Ok(()),
    }
}

/// Refuses unless the order is open, and the amount to pay is known.
pub(super) fn must_be_payable(state: &Order) -> Result<(), Refusal> {
    use OrderStatus::{Aborted, Aborting, Capturing, Committed, Done, Lapsed, Open, Pinning};
    let detail = match state.status {
        Open if !state.can_be_paid() => {
            "a museum has not held its places yet; repeat the request that placed the order"
        }
        Open if state.is_debiting() => {
            "a gift card or promo code is being checked; wait a moment, and send the request again with a new Idempotency-Key"
        }
        Open => return Ok(()),
        Lapsed | Aborting | Aborted => {
            return Err(Refusal::new(
                RefusalCode::HoldExpired,
                "the order has expired; place a new one",
            ));
        }
        Pinning | Capturing | Committed | Done => "the order is paid already; confirm it to get the tickets",
    };
    Err(Refusal::new(RefusalCode::OrderState, detail))
}

/// The refusal while a museum may be exchanging places.
const EXCHANGING: &str =
    "a museum is exchanging places of the order; wait a moment, and send the request again with a new Idempotency-Key";
