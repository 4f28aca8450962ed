//! What a mail says about cancelling and changing. A mail is read days later, so it states all steps of the terms that
//! are still ahead, and leaves the present amount to the order's page.

use rotunda_booking::catalogue::{GoodKind, TermStep};
use rotunda_booking::outcome::TicketStatus;
use rotunda_languages::t;
use rotunda_languages::terms::{Fee, ProductRules, Rule, Step};

use super::Writer;
use crate::news::News;
use crate::visits::{self, Visit, local_start};
use crate::{Input, Kind, Leg, goods};

/// The terms of the order's tickets; empty in a mail without tickets.
pub(super) fn stated(input: &Input<'_>, news: &News<'_>, writer: &Writer<'_>) -> String {
    if news.visits.is_empty() {
        return String::new();
    }
    let (language, visits) = (writer.language, visits::remaining(input.legs));
    let mut products: Vec<_> = visits.iter().map(|visit| rules(input, visit, writer)).collect();
    if let Some(last) = visits.iter().map(|visit| visit.slot.start).max() {
        for product in &mut products {
            product.drop_passed_steps((last.0 - input.now.0) / 1000);
        }
    }
    let mut parts = language.terms_of_order(&products, input.order.order.bundle.is_some(), writer.currency());
    if parts.is_empty() {
        parts.extend(Some(default_terms(input, news, writer)).filter(|text| !text.is_empty()));
    }
    if !parts.is_empty() && input.legs.iter().any(|leg| paid_fees(leg) > 0) {
        parts.extend(language.fees_stay(&products));
    }
    parts.join(" ")
}

/// Says why a cancellation has refunded less than the buyer paid.
pub(super) fn kept_fees(input: &Input<'_>, news: &News<'_>, writer: &Writer<'_>) -> Option<String> {
    let fees = paid_fees(input.legs.get(news.leg)?);
    let cancellation = input
        .order
        .order
        .state
        .cancellations
        .get(usize::from(input.event.order?.index))?;
    let is_by_buyer = !cancellation.by_staff && cancellation.by_venue.is_none();
    let is_news = fees > 0 && news.kind() == Kind::Cancellation && is_by_buyer;
    is_news.then(|| t!(writer.language, "terms-fees-kept", amount = writer.money(fees)).into_owned())
}

fn paid_fees(leg: &Leg<'_>) -> i64 {
    let goods = leg.booking.into_iter().flat_map(|booking| &booking.goods);
    let fees = goods.filter(|good| good.kind == GoodKind::Fee && !good.cancelled);
    fees.map(|fee| fee.total).sum()
}

fn rules(input: &Input<'_>, visit: &Visit<'_>, writer: &Writer<'_>) -> ProductRules {
    let step = |step: &TermStep| Step {
        until_hours_before: step.until_hours_before,
        fee: Fee { amount: step.fee },
        fee_basis_points: step.fee_basis_points,
    };
    let rule = |steps: &[TermStep]| Rule::Steps(steps.iter().map(step).collect());
    let mut all = input.legs[visit.leg]
        .booking
        .into_iter()
        .flat_map(|booking| &booking.terms);
    let known = all.find(|known| known.product == visit.slot.product);
    let museum = (input.legs.len() > 1).then(|| writer.museum(visit.venue));
    let names = museum.into_iter().chain([writer.product(visit)]);
    ProductRules {
        name: writer.language.list(names.map(|name| writer.language.isolate(name))),
        refund: known.and_then(|known| known.terms.refund.as_deref()).map(rule),
        change: known.and_then(|known| known.terms.change.as_deref()).map(rule),
    }
}

/// Until when the buyer can change or cancel, as on the order's page: at each museum where no slot has begun and nobody
/// was admitted. Empty if there is none, or if the mail is not about the museum whose deadline comes first.
fn default_terms(input: &Input<'_>, news: &News<'_>, writer: &Writer<'_>) -> String {
    let (language, all) = (writer.language, visits::remaining(input.legs));
    let has_begun = |visit: &&Visit<'_>| {
        let mut tickets = visit.tickets.iter();
        visit.slot.start <= input.now || tickets.any(|(ticket, _)| ticket.status != TicketStatus::Valid)
    };
    let begun: Vec<usize> = all.iter().filter(has_begun).map(|visit| visit.leg).collect();
    let open: Vec<_> = all.iter().filter(|visit| !begun.contains(&visit.leg)).collect();
    let Some(first) = open
        .first()
        .filter(|first| news.visits.iter().any(|visit| visit.leg == first.leg))
    else {
        return String::new();
    };
    let until = language.day_and_time(local_start(first.slot));
    if input.order.order.bundle.is_some() && !begun.is_empty() {
        return t!(language, "terms-of-used-pass", until = until).into_owned();
    }
    let tickets: i64 = open.iter().flat_map(|visit| &visit.lines).map(|line| line.total).sum();
    let is_home_open = open.iter().any(|visit| visit.leg == 0) && !input.order.order.state.was_paid_at_counter();
    match tickets + if is_home_open { goods::refundable(input.legs) } else { 0 } {
        0 => t!(language, "terms-of-change-free", until = until),
        amount => t!(
            language,
            "terms-of-change",
            until = until,
            amount = writer.money(amount)
        ),
    }
    .into_owned()
}
