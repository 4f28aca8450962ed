//! Orders at their home, the venue of their first leg. Each command updates the order's state, carries out the steps
//! that the new state requires of the first leg, posts captured payments and refunds to the ledger, and sets the time
//! at which a worker (a task in the routers) should continue the order.

pub(super) mod contact;
mod counter;
mod debits;
mod events;
mod postings;
mod preconditions;
mod reports;

use std::collections::BTreeSet;

use rotunda_booking::catalogue::bounds::MAX_LEGS;
use rotunda_booking::command::Rules;
use rotunda_booking::goods::merged_fees;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::{
    DebitSource, Event, Instruction, LegRecord, NewOrder, Order, OrderId, OrderRecord, OrderStatus, RefundRecord,
    RefundState, Report, TaskId,
};
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};
use rotunda_booking::terms::Requester;
use rotunda_booking::time::Timestamp;

use self::preconditions::must_be_possible;
use super::rows::ContactRow;
use super::tasks::reschedule;
use super::{extend, legs};
use crate::answers::must_be_answered;
use crate::bookings::{RecordId, views};
use crate::machine::{CommandError, Transaction};
use crate::owed;

/// Maximum length, in bytes, of a payment's return URL together with the provider's name, and of the URL of the
/// provider's payment page. It keeps the order's row small. A longer URL of a payment page is not stored.
const MAX_TEXT: usize = 2_048;

pub(super) fn place(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    order: &NewOrder,
) -> Result<Outcome, CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    let venues: BTreeSet<VenueNo> = order.others.iter().copied().chain([venue]).collect();
    if order.others.len() >= MAX_LEGS || venues.len() <= order.others.len() {
        let detail = format!("an order has at most {MAX_LEGS} museums, each once; place several orders");
        return Err(Refusal::new(RefusalCode::TooLarge, detail).into());
    }
    let bundles = &catalogue.definition.checkout.bundles;
    let bundle = bundles
        .iter()
        .find(|bundle| Some(&bundle.slug) == order.places.bundle.as_ref());
    let museums = bundle.map(|bundle| bundle.legs.iter().map(|(id, _)| id).collect::<BTreeSet<_>>().len());
    if let Some(museums) = museums.filter(|museums| *museums != venues.len()) {
        let detail =
            format!("the bundle has {museums} museums, and its price is for all of them; order places at each");
        return Err(Refusal::new(RefusalCode::UnknownBundle, detail).into());
    }
    if let Some(contact) = &order.contact {
        contact::check_size(contact)?;
    }
    let now = transaction.now;
    let checkout_minutes = catalogue.definition.checkout.minutes;
    let expires_at = now.plus_minutes(i64::from(checkout_minutes));
    let id_with = |seq| OrderId {
        venue,
        seq,
        secret: order.secret,
    };
    // The order has the sequence number of its first booking, which is assigned while the places are held.
    let link = legs::new_link(id_with(0), 0);
    let id = legs::hold_places(transaction, venue, &order.places, expires_at, link)?;
    let mut booking = legs::booking_of(transaction, id)?;
    if let Some(link) = booking.order.as_mut() {
        link.order = id_with(id.seq);
    }
    let mut state = Order::new(1 + order.others.len() as u16);
    state.apply(Event::LegHeld {
        leg: 0,
        total: booking.total(),
    });
    let first = LegRecord {
        venue,
        booking: Some(rotunda_booking::ids::BookingId {
            venue,
            seq: id.seq,
            secret: booking.secret,
        }),
        lines: booking.lines.len() as u16,
        held_fees: merged_fees(&views::goods(&catalogue.row, &booking).collect::<Vec<_>>()),
        held_lines: booking
            .lines
            .iter()
            .map(|line| views::line_view(&catalogue.row, line))
            .collect(),
    };
    let others = order.others.iter().map(|venue| LegRecord {
        venue: *venue,
        booking: None,
        lines: 0,
        held_fees: Vec::new(),
        held_lines: Vec::new(),
    });
    // Each product of a bundle has the same units.
    let lines = &order.places.hold.lines;
    let bundled = lines
        .iter()
        .filter(|line| bundle.is_some() && line.slot.product == lines[0].slot.product);
    let record = OrderRecord {
        secret: order.secret,
        channel: order.places.hold.channel,
        bundle: order.places.bundle.clone(),
        bundle_units: bundled.map(|line| (line.unit_id().to_owned(), line.quantity)).collect(),
        has_contact: order.contact.is_some(),
        created_at: now,
        expires_at,
        checkout_minutes,
        extensions: 0,
        contact_changes: 0,
        status_since: now,
        state,
        legs: std::iter::once(first).chain(others).collect(),
        payments: Vec::new(),
        refunds: Vec::new(),
        exchanges: Vec::new(),
        debits: Vec::new(),
        discount: None,
        news: Vec::new(),
        news_count: 0,
        due: None,
        attempts: 0,
    };
    transaction.set_booking(id, booking)?;
    if let Some(contact) = &order.contact {
        *transaction.row_mut::<ContactRow>(id)? = Some(ContactRow(contact.clone()));
    }
    Change::new(transaction, id, record).store(0)
}

/// Records what has happened to an order.
pub(crate) fn report(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    order: OrderId,
    nonce: u64,
    report: &Report,
    by: &Requester,
) -> Result<Outcome, CommandError> {
    let (id, record) = find(transaction, venue, order)?;
    let mut change = Change::new(transaction, id, record);
    change.pass_time();
    let by_staff = by.is_staff();
    must_be_possible(&change.record, report, by_staff && change.is_v4())?;
    let buys = matches!(report, Report::PaymentRequested(_) | Report::ConfirmedFree);
    if buys && !by_staff && change.record.state.status == OrderStatus::Open {
        // The router has checked the other legs, whose rows may be in other shards.
        let booking = legs::booking_of(change.transaction, id)?;
        must_be_answered(change.transaction, id, &booking)?;
    }
    if let Report::Extended { legs_until } = report {
        change.extend(*legs_until)?;
    }
    change.apply_to_debits(report)?;
    change.apply_to_counter(report, by_staff)?;
    change.apply(report, by_staff)?;
    change.record_overruling(by);
    change.record_exchange(report, nonce, by)?;
    change.store(nonce)
}

/// Notes that a provider has news of a payment.
pub(super) fn wake(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    seq: u64,
    payment: u16,
) -> Result<Outcome, CommandError> {
    let id = RecordId { venue, seq };
    let record = transaction.row::<OrderRecord>(id)?.cloned().ok_or_else(unknown_order)?;
    let Some(known) = record.payments.get(usize::from(payment)) else {
        return Err(Refusal::new(RefusalCode::UnknownOrder, "the order has no such payment").into());
    };
    // A payment can be read only if its id at the provider is known. If it is not, an earlier attempt created the
    // payment but did not receive the provider's response. Nobody has that payment's address, so nobody can pay it.
    let can_be_read = known.provider_id.is_some();
    let mut change = Change::new(transaction, id, record);
    change.record.news_count = change.record.news_count.saturating_add(1);
    if can_be_read && !change.record.news.contains(&payment) {
        change.record.news.push(payment);
    }
    change.record.attempts = 0;
    change.store(0)
}

/// Gives the order's task to a worker, if it is still due.
pub(super) fn claim(transaction: &mut Transaction<'_>, id: RecordId, due: Timestamp) -> Result<Outcome, CommandError> {
    let found = transaction
        .row::<OrderRecord>(id)?
        .filter(|order| order.due == Some(due));
    let Some(record) = found.cloned() else {
        return Ok(Outcome::NothingDue);
    };
    let mut change = Change::new(transaction, id, record);
    change.is_claimed = true;
    change.record.attempts = change.record.attempts.saturating_add(1);
    change.pass_time();
    // The nonce is not used, because a claim never issues tickets: only a report commits an order, and the tickets of
    // the first leg are issued in the same entry.
    change.store(0)
}

/// Notes that the buyer has the money of a refund that the provider could not or must not pay. If it failed, staff have
/// paid it out in another way, and the ledger shows the amount as owed until the museum's accounting books the payout.
/// If the buyer had disputed the payment and won, the bank has returned the money, so the refund has succeeded.
pub(super) fn settle_refund(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    seq: u64,
    refund: u16,
) -> Result<Outcome, CommandError> {
    let id = RecordId { venue, seq };
    let record = transaction.row::<OrderRecord>(id)?.cloned().ok_or_else(unknown_order)?;
    let index = usize::from(refund);
    let found = record.state.refunds.get(index);
    let state = found.map(|refund| refund.state);
    let is_disputed = found.is_some_and(|refund| record.payments[usize::from(refund.payment)].is_disputed);
    let mut change = Change::new(transaction, id, record);
    match state {
        Some(RefundState::Failed) => {}
        Some(RefundState::Requested) if is_disputed => {
            change.record.state.refunds[index].state = RefundState::Succeeded;
        }
        _ => {
            let detail = "the order has no such refund that needs a person; see the list of what needs attention";
            return Err(Refusal::new(RefusalCode::OrderState, detail).into());
        }
    }
    change.record.refunds[index].is_settled = true;
    change.store(0)
}

/// Notes that the venue owes the buyer nothing any more. The caller has posted the amount.
pub(crate) fn settle_owed(transaction: &mut Transaction<'_>, id: RecordId, is_paid: bool) -> Result<(), CommandError> {
    let record = transaction.row::<OrderRecord>(id)?.cloned().ok_or_else(unknown_order)?;
    let mut change = Change::new(transaction, id, record);
    let record = &mut change.record;
    for source in &mut record.debits {
        if let DebitSource::Counter(counter) = source {
            change.handed_out += std::mem::take(&mut counter.owed) * i64::from(is_paid);
        }
    }
    // A refund that has failed gets no further event: it may have had `order.refunded` before it failed.
    for (known, refund) in record.refunds.iter_mut().zip(&record.state.refunds) {
        known.is_settled |= refund.state == RefundState::Failed;
    }
    change.store(0).map(drop)
}

/// Finds an order by its id. An id with a wrong secret is refused exactly like an unknown one.
fn find(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    order: OrderId,
) -> Result<(RecordId, OrderRecord), CommandError> {
    let id = RecordId { venue, seq: order.seq };
    let found = transaction.row::<OrderRecord>(id)?;
    let found = found.filter(|found| order.venue == venue && found.secret == order.secret);
    Ok((id, found.cloned().ok_or_else(unknown_order)?))
}

fn unknown_order() -> Refusal {
    Refusal::new(RefusalCode::UnknownOrder, "there is no such order; check its id")
}

/// Whether an order's state has changed, apart from the rounds of refunds. A new round is only another attempt, so the
/// pauses between attempts grow while a provider answers each round with an error.
fn has_progressed(before: &Order, after: &Order) -> bool {
    let mut after = after.clone();
    for (refund, known) in after.refunds.iter_mut().zip(&before.refunds) {
        refund.round = known.round;
    }
    after != *before
}

/// A change of one order, from its stored state to the next.
struct Change<'a, 'b> {
    transaction: &'a mut Transaction<'b>,
    id: RecordId,
    before: OrderRecord,
    record: OrderRecord,
    /// Whether a worker takes over the order's task now.
    is_claimed: bool,
    /// Refunds that staff have paid to the buyer in this change, in minor units.
    handed_out: i64,
}

impl<'a, 'b> Change<'a, 'b> {
    fn new(transaction: &'a mut Transaction<'b>, id: RecordId, record: OrderRecord) -> Self {
        Self {
            transaction,
            id,
            before: record.clone(),
            record,
            is_claimed: false,
            handed_out: 0,
        }
    }

    fn is_v4(&self) -> bool {
        self.transaction.rules >= Rules::V4
    }

    /// Applies what the passing of time has changed.
    fn pass_time(&mut self) {
        while let Some(deadline) = self.record.deadline()
            && deadline <= self.transaction.now
        {
            let before = self.record.state.status;
            self.record.state.apply(match before {
                OrderStatus::Open => Event::Lapsed,
                OrderStatus::Lapsed => Event::LateTimeOver,
                OrderStatus::Done => Event::ExchangeExpired,
                _ => Event::PinningTimedOut,
            });
            if self.record.state.status == before {
                break;
            }
        }
    }

    /// Starts the time to pay again, together with the hold of the first leg. Refuses if that leg's places are gone.
    fn extend(&mut self, legs_until: Timestamp) -> Result<(), CommandError> {
        let record = &mut self.record;
        let mut until = record.extended_until(self.transaction.now);
        if record.legs.len() > 1 {
            until = until.min(legs_until);
        }
        until = until.max(record.expires_at);
        extend::extend(self.transaction, self.id, until)?;
        record.expires_at = until;
        record.extensions += 1;
        Ok(())
    }

    /// Carries out the steps of the first leg, posts the money, adds the events, and stores the order. `nonce` is for
    /// the tickets of the first leg.
    fn store(mut self, nonce: u64) -> Result<Outcome, CommandError> {
        self.take_steps_of_first_leg(nonce)?;
        let now = self.transaction.now;
        while self.record.refunds.len() < self.record.state.refunds.len() {
            self.record.refunds.push(RefundRecord {
                provider_id: None,
                round_began: now,
                is_settled: false,
            });
        }
        if self.record.state.status == OrderStatus::Done {
            for leg in &mut self.record.legs {
                leg.held_lines.clear();
                leg.held_fees.clear();
            }
        }
        self.return_at_counter()?;
        self.post_gift_cards()?;
        self.post_money()?;
        self.emit_events();
        if self.is_v4() {
            self.follow_dispute()?;
            if self.record.owed() != self.before.owed() {
                owed::set_balance(self.transaction, self.id, -self.record.owed(), now)?;
            }
        }
        let Self {
            transaction,
            id,
            before,
            mut record,
            is_claimed,
            ..
        } = self;
        let has_progressed = has_progressed(&before.state, &record.state);
        if has_progressed {
            record.attempts = 0;
        }
        // Staff see since when an order is stuck. A refund may begin months after the last change of the status, so
        // once an order is committed or being aborted, all progress counts. Before that only the status counts, because
        // the time limit for pinning the legs begins when the status changes.
        let is_paid = record.state.status >= OrderStatus::Committed;
        if record.state.status != before.state.status || has_progressed && is_paid {
            record.status_since = now;
        }
        // A report that is repeated changes nothing, so it must not postpone the next attempt either.
        if is_claimed || record != before || before.due.is_none() {
            record.due = record.next_due(now);
        }
        reschedule(transaction, id.venue, TaskId::Order(id.seq), before.due, record.due)?;
        let catalogue = transaction.known_catalogue(id.venue)?;
        let booking = legs::booking_of(transaction, id)?;
        let view = super::views::order(&catalogue.row, id, &booking, now, &record);
        *transaction.row_mut::<OrderRecord>(id)? = Some(record);
        Ok(Outcome::Order(Box::new(view)))
    }

    fn take_steps_of_first_leg(&mut self, nonce: u64) -> Result<(), CommandError> {
        loop {
            let steps = self.record.state.instructions();
            let reply = if steps.contains(&Instruction::PinLeg(0)) {
                legs::pin(self.transaction, self.id)?
            } else if steps.contains(&Instruction::FinishLeg(0)) {
                legs::finish(self.transaction, self.id, nonce, self.record.discounts_of(0))?
            } else if steps.contains(&Instruction::ReturnLeg(0)) {
                legs::give_back(self.transaction, self.id)?
            } else {
                return Ok(());
            };
            let before = self.record.state.clone();
            self.record.state.apply(Event::LegAnswered { leg: 0, reply });
            if self.record.state == before {
                // The reply contradicts the order's state. That happens only if a restored backup has the leg and the
                // order from different times. Retries cannot resolve it, so a person has to.
                return Ok(());
            }
        }
    }
}
