//! The audit log's text about commands of orders.

use rotunda_booking::orders::OrderCommand;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::reference::Reference;

/// The reference of the order or booking, never its id, with which readers of the log could change it.
pub(crate) fn about_order(slug: &str, command: &OrderCommand, outcome: &Outcome) -> String {
    let reference = |seq: u64| Reference::new(slug, seq).to_owned();
    match (command, outcome) {
        (_, Outcome::Order(view)) => view.reference.clone(),
        (_, Outcome::Booking(view)) => view.reference.clone(),
        (OrderCommand::Leg { booking, .. } | OrderCommand::SellOnAccount { booking, .. }, _) => reference(booking.seq),
        (
            OrderCommand::Report { order, .. }
            | OrderCommand::SetContact { order, .. }
            | OrderCommand::ReplaceContact { order, .. },
            _,
        ) => reference(order.seq),
        (
            OrderCommand::Wake { order, .. }
            | OrderCommand::SettleRefund { order, .. }
            | OrderCommand::EraseContact { order },
            _,
        ) => reference(*order),
        _ => String::new(),
    }
}
