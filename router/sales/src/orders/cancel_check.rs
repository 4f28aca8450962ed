//! Asks all museums of an order whether they would cancel, before the order records a cancellation. So a refused
//! request changes nothing at any of them.

use std::collections::BTreeMap;

use futures::future::try_join_all;
use rotunda_booking::orders::{CancellationCheck, LegReplyView, LegStep, OrderStatus, OrderView};
use rotunda_booking::outcome::{BookingStatus, Outcome, Refusal, RefusalCode};
use rotunda_front::call::{Call, unexpected_outcome};
use rotunda_front::problem::Problem;

use super::{read_legs, take_leg_step};
use crate::bookings::overrule::Overruling;

/// The lines of a refusal have their numbers in the order.
pub(super) async fn check(
    call: &Call,
    order: &OrderView,
    legs: &[(u16, Vec<u16>)],
    overruling: &Overruling,
) -> Result<CancellationCheck, Problem> {
    let refused = |Refusal {
                       code, detail, lines, ..
                   }| {
        Ok(CancellationCheck::Refused {
            code: code as u8,
            detail,
            lines,
        })
    };
    if let Some(refusal) = refusal_to_split_bundle(call, order, legs).await? {
        return refused(refusal);
    }
    let record = &order.order;
    // The order refuses by itself, or its museums have no tickets to cancel yet.
    if record.state.status != OrderStatus::Done {
        return Ok(CancellationCheck::Refunds(0));
    }
    let ask = |(leg, lines): &(u16, Vec<u16>)| {
        let (leg, lines) = (*leg, lines.clone());
        let booking = record.legs[usize::from(leg)].booking?;
        let by = overruling.requester(call, booking);
        Some(async move {
            Ok::<_, Problem>((
                leg,
                take_leg_step(call, booking, LegStep::CheckCancel { lines, by }).await?,
            ))
        })
    };
    let asked: Vec<_> = legs.iter().filter_map(ask).collect();
    let mut worth = None;
    for (leg, outcome) in try_join_all(asked).await? {
        match outcome {
            Outcome::Refused(mut refusal) => {
                let first: u16 = record.legs[..usize::from(leg)].iter().map(|leg| leg.lines).sum();
                refusal.lines.iter_mut().for_each(|problem| problem.line += first);
                return refused(refusal);
            }
            Outcome::Leg(view) => {
                if let Some(LegReplyView::Quoted(amount)) = view.reply {
                    *worth.get_or_insert(0) += amount;
                }
            }
            other => return Err(unexpected_outcome(&other)),
        }
    }
    match worth {
        Some(worth) => Ok(CancellationCheck::Refunds(worth)),
        None => refused(Refusal::new(
            RefusalCode::AlreadyCancelled,
            "All these places were cancelled before.",
        )),
    }
}

/// The price of a bundle is for all its visits, so a buyer cancels the same visitors for each that has places left.
pub(super) async fn refusal_to_split_bundle(
    call: &Call,
    order: &OrderView,
    legs: &[(u16, Vec<u16>)],
) -> Result<Option<Refusal>, Problem> {
    if order.order.bundle.is_none() || call.caller.role().is_staff() {
        return Ok(None);
    }
    // For each remaining line of a museum's product: whether the request cancels it.
    let mut selections: BTreeMap<(u16, String), Vec<bool>> = BTreeMap::new();
    for (index, booking) in (0u16..).zip(read_legs(call, order).await?) {
        let named = legs.iter().find(|(leg, _)| *leg == index).map(|(_, lines)| lines);
        for (number, line) in (0u16..).zip(booking.lines) {
            if !line.cancelled && booking.status != BookingStatus::Cancelled {
                let is_selected = named.is_some_and(|lines| lines.is_empty() || lines.contains(&number));
                selections
                    .entry((index, line.slot.product))
                    .or_default()
                    .push(is_selected);
            }
        }
    }
    let selections: Vec<Vec<bool>> = selections.into_values().collect();
    let has = |value| selections.iter().flatten().any(|selected| *selected == value);
    let is_split = has(true) && has(false) && selections.windows(2).any(|pair| pair[0] != pair[1]);
    let detail = "the price of a bundle is for all its museums; cancel the same tickets at each, or ask the museum";
    Ok(is_split.then(|| Refusal::new(RefusalCode::StaffOnly, detail)))
}
