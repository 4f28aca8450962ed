//! Invariant I14: for each settled order, the buyer has paid what the valid tickets and goods cost. The amounts paid do
//! not come from the order: they come from the payment provider's own records, from the venues that store the gift
//! cards, and, for a payment at a counter, from the ledger. Only an order that keeps a promo code has a discount.
//!
//! A refund that failed at the provider is owed to the buyer until staff pay it out in another way, so the provider
//! still has its amount. The same holds for a refund that a counter could not hand out.

use std::collections::BTreeMap;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::Account;
use rotunda_booking::money::Payable;
use rotunda_booking::orders::{Cancellation, DebitSource, OrderStatus, RefundState};
use rotunda_booking::outcome::{BookingStatus, BookingView};
use rotunda_booking::vouchers::Voucher;

use super::Invariant;
use super::books::posted;
use super::debits::Debits;
use super::evidence::Evidence;
use super::orders::{self, FinalOrder};
use super::prices::live_totals;
use super::verdict::{Finding, Verdict};

pub(super) struct Paid;

impl Invariant for Paid {
    fn id(&self) -> &'static str {
        "I14"
    }

    fn promise(&self) -> &'static str {
        "buyers have paid for their valid tickets, and for nothing else"
    }

    fn check(&self, evidence: &Evidence<'_>) -> Verdict {
        let mut verdict = Verdict::default();
        let settled = orders::settled(evidence, &mut verdict);
        let all = orders::all(evidence);
        let payments = &evidence.saved.payments;
        if payments.is_empty() && all.iter().any(|order| !order.view.order.payments.is_empty()) {
            let reason = "the history lacks the payment provider's book";
            verdict.not_covered.push(reason.to_owned());
            return verdict;
        }
        // By order: what the provider has kept, and the lines that show it.
        let mut kept: BTreeMap<(u32, u64), (i64, Vec<u64>)> = BTreeMap::new();
        for payment in payments {
            verdict.count("payments", 1);
            let (amount, lines) = kept.entry((payment.venue, payment.order)).or_default();
            *amount += payment.captured - payment.refunded;
            lines.push(payment.line);
        }
        let (debits, counters) = (Debits::of(evidence), at_counters(evidence));
        for order in &settled {
            let (paid, lines) = kept.remove(&number(order)).unwrap_or_default();
            let worth: i64 = order.legs.iter().map(|leg| valid_worth(leg)).sum();
            let owed = owed(order);
            verdict.count("refunds", order.view.order.refunds.len() as u64);
            let cards = debits.money_of(order.view.id);
            let counter = counters.get(&(order.view.id.venue, order.view.id.seq)).copied();
            verdict.count("orders paid at a counter", u64::from(counter.is_some()));
            verdict.count(
                "orders paid by gift card and provider",
                u64::from(cards > 0 && paid > 0),
            );
            check_discount(order, &debits, &mut verdict);
            let counter = counter.unwrap_or(0);
            if paid + cards + counter != worth + owed {
                let others = match (cards, counter) {
                    (0, 0) => String::new(),
                    _ => format!(", gift cards have paid {cards} and the counter has {counter}"),
                };
                let text = format!(
                    "the provider has kept {paid}{others}, but the valid tickets cost {worth}, and {owed} is owed to the buyer"
                );
                let finding = order.finding(&text);
                verdict.add(lines.into_iter().fold(finding, Finding::line));
            }
        }
        for order in &all {
            kept.remove(&number(order));
        }
        // What is left belongs to no order. If a log is incomplete, the order may be in its missing part.
        for ((venue, order), (paid, lines)) in kept {
            if paid != 0 && evidence.incomplete_logs().is_empty() {
                let text = format!("the provider has kept {paid} for order {venue}-{order}, which does not exist");
                verdict.add(lines.into_iter().fold(Finding::new(text), Finding::line));
            }
        }
        verdict
    }
}

fn number(order: &FinalOrder<'_>) -> (u32, u64) {
    (order.view.id.venue.0, order.view.id.seq)
}

/// What drawers and card terminals have kept, before cash was rounded, by venue and sequence number of a booking or order.
fn at_counters(evidence: &Evidence<'_>) -> BTreeMap<(VenueNo, u64), i64> {
    let mut kept = BTreeMap::new();
    for (_, venue, books) in evidence.books() {
        for line in &books.ledger {
            let amount = posted(line, Account::Cash) + posted(line, Account::Card) + posted(line, Account::Rounding);
            if amount != 0 {
                *kept.entry((venue, line.booking)).or_default() += amount;
            }
        }
    }
    kept
}

/// The legs were sold with the discount that the order shows. An exchange replaces lines, and with them their discount.
fn check_discount(order: &FinalOrder<'_>, debits: &Debits<'_>, verdict: &mut Verdict) {
    let record = &order.view.order;
    if order.status() != OrderStatus::Done {
        return;
    }
    let lines = order.legs.iter().flat_map(|leg| &leg.lines);
    let given: i64 = lines
        .map(|line| line.unit_price * i64::from(line.quantity) - line.total)
        .sum();
    let promised = record.discount.as_ref().map_or(0, |discount| discount.amount);
    let mut kept = debits.of_order(order.view.id);
    let has_code = kept.any(|(_, voucher, kept)| matches!(voucher, Voucher::PromoCode { .. }) && kept > 0);
    verdict.count("orders with a discount", u64::from(given > 0));
    // Museums that cancel all discounted places free the code's use, and an exchange waives what no provider takes.
    let mut remaining = order
        .legs
        .iter()
        .filter(|leg| leg.status != BookingStatus::Cancelled)
        .flat_map(|leg| &leg.lines);
    let is_freed = record.state.cancellations.iter().any(|known| known.by_venue.is_some())
        && remaining
            .all(|line| line.cancelled || line.total == 0 || line.total == line.unit_price * i64::from(line.quantity));
    let waivable = record.state.exchanges.len() as i64 * (Payable::of(&order.view.currency).minimum - 1);
    // Single tickets leave their line with their share of its discount.
    let has_shrunk = given < promised && record.state.cancellations.iter().any(Cancellation::has_tickets);
    if !(0..=waivable).contains(&given) && !has_code && !is_freed {
        verdict.add(order.finding(&format!("it has a discount of {given} without a use of a promo code")));
    } else if given != promised && !has_shrunk && record.state.exchanges.is_empty() {
        verdict.add(order.finding(&format!(
            "it shows a discount of {promised}, but its lines have {given}"
        )));
    }
}

/// Price of the lines that still have valid tickets, and of the goods and fees that were not cancelled.
fn valid_worth(leg: &BookingView) -> i64 {
    match leg.status {
        BookingStatus::Confirmed | BookingStatus::Redeemed => {
            live_totals(leg).map(|(_, total)| total).sum::<i64>() + super::fees::kept(leg)
        }
        BookingStatus::Cancelled => super::fees::kept(leg),
        _ => 0,
    }
}

fn owed(order: &FinalOrder<'_>) -> i64 {
    let refunds = order.view.order.state.refunds.iter();
    let failed = refunds.filter(|refund| refund.state == RefundState::Failed);
    let at_counter = order.view.order.debits.iter().map(|source| match source {
        DebitSource::Counter(payment) => payment.owed,
        DebitSource::Voucher(_) => 0,
    });
    failed.map(|refund| refund.amount).chain(at_counter).sum()
}
