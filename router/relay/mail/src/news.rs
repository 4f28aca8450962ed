//! Decides what the mail for an event says, or that there is none.
//!
//! The order and its bookings are newer than the event, by milliseconds or by days. Tickets, times and the state of
//! refunds therefore always come from them, and an event that later ones have overtaken gets no mail.

use rotunda_booking::goods::GoodView;
use rotunda_booking::ids::SlotRef;
use rotunda_booking::orders::{
    Cancellation, CancellationState, DebitSource, ExchangeState, Order, OrderStatus, Refund, RefundPurpose, RefundState,
};
use rotunda_booking::outcome::{BookingStatus, BookingView, LineView};
use rotunda_booking::query::EventKind;

use crate::visits::{self, Visit};
use crate::{ComposeError, Input, Kind, goods};

/// Slots that begin within this time of the first one share a reminder, as in the booking rules.
const VISIT_MINUTES: i64 = 12 * 60;

const ORDER_IS_OLDER: ComposeError = ComposeError::Inconsistent("the order is older than its event");

/// What has happened.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Occasion {
    Sold,
    NewAddress,
    /// With the amount that the buyer paid for the exchange.
    Changed(i64),
    Cancelled {
        by_museum: bool,
    },
    Refunded(RefundPurpose),
    RefundFailed(RefundPurpose),
    Reminder,
}

/// The content of a mail.
pub(crate) struct News<'a> {
    pub(crate) occasion: Occasion,
    /// The leg that the occasion concerns; 0 if it concerns the whole order.
    pub(crate) leg: usize,
    /// The visits whose tickets the mail has.
    pub(crate) visits: Vec<Visit<'a>>,
    /// The lines that were cancelled, as far as they are known.
    pub(crate) cancelled: Vec<Visit<'a>>,
    /// The goods that remain; empty in a mail about a refund.
    pub(crate) goods: Vec<&'a GoodView>,
    /// The goods that were cancelled.
    pub(crate) cancelled_goods: Vec<&'a GoodView>,
    /// Whether a manager has refunded single tickets. Their lines may remain, with fewer tickets.
    has_single_tickets: bool,
    /// The refunds to tell about.
    pub(crate) refunds: Vec<(RefundState, i64)>,
    /// What goes back to gift cards, or is paid out at the counter.
    pub(crate) credits: Vec<(&'a DebitSource, i64)>,
}

impl<'a> News<'a> {
    /// `None` if there is nothing to send.
    pub(crate) fn of(input: &Input<'a>) -> Result<Option<Self>, ComposeError> {
        let (Some(change), order) = (input.event.order, &input.order.order.state) else {
            return Ok(None);
        };
        if input.legs.is_empty() || input.legs.len() != order.legs.len() {
            return Err(ComposeError::Inconsistent("a leg of the order is missing"));
        }
        let (kind, index) = (input.event.view.kind, change.index);
        // The mail about its cancellation or exchange has announced such a refund.
        if index == rotunda_booking::relay::OrderChange::WITHOUT_PROVIDER {
            return Ok(None);
        }
        if matches!(kind, EventKind::OrderRefunded | EventKind::OrderRefundFailed) {
            return Self::refund(input, index, kind == EventKind::OrderRefundFailed);
        }
        match order.status {
            OrderStatus::Done if input.legs.iter().all(|leg| leg.booking.is_some()) => {}
            OrderStatus::Done => return Err(ComposeError::Inconsistent("a booking of the order is missing")),
            OrderStatus::Aborting | OrderStatus::Aborted => return Ok(None),
            // A museum can cancel its leg, or remind of it, before another museum has confirmed its own.
            _ => {
                return Err(ComposeError::Inconsistent(
                    "the order does not have all its tickets yet",
                ));
            }
        }
        let has_content = |news: &Self| !news.visits.is_empty() || !news.goods.is_empty();
        let confirmation = |occasion| Some(Self::new(input, occasion, 0)).filter(has_content);
        match kind {
            EventKind::OrderConfirmed => Ok(confirmation(Occasion::Sold)),
            EventKind::OrderContactChanged => Ok(confirmation(Occasion::NewAddress)),
            EventKind::OrderRebooked => Self::change(input, index),
            EventKind::OrderCancelled => Self::cancellation(input, index).map(Some),
            EventKind::OrderReminder => {
                let slot = input.event.view.slot.as_ref();
                Ok(slot.and_then(|slot| Self::reminder(input, index.into(), slot)))
            }
            _ => Ok(None),
        }
    }

    pub(crate) fn kind(&self) -> Kind {
        match self.occasion {
            Occasion::Sold | Occasion::NewAddress => Kind::Confirmation,
            Occasion::Changed(_) => Kind::Change,
            Occasion::Cancelled { .. } => Kind::Cancellation,
            Occasion::Refunded(_) | Occasion::RefundFailed(_) => Kind::Refund,
            Occasion::Reminder => Kind::Reminder,
        }
    }

    /// Whether the order has tickets or passes.
    pub(crate) fn admits(&self) -> bool {
        !self.visits.is_empty() || self.goods.iter().any(|good| good.pass.is_some())
    }

    /// Whether a cancellation took goods and no tickets.
    pub(crate) fn cancels_only_goods(&self) -> bool {
        self.cancelled.is_empty() && !self.has_single_tickets && !self.cancelled_goods.is_empty()
    }

    /// With all remaining tickets, so that the newest mail is enough at the entrance.
    fn new(input: &Input<'a>, occasion: Occasion, leg: usize) -> Self {
        Self {
            occasion,
            leg,
            visits: visits::remaining(input.legs),
            cancelled: Vec::new(),
            goods: goods::remaining(input.legs),
            cancelled_goods: Vec::new(),
            has_single_tickets: false,
            refunds: Vec::new(),
            credits: Vec::new(),
        }
    }

    fn change(input: &Input<'a>, index: u16) -> Result<Option<Self>, ComposeError> {
        let order = &input.order.order.state;
        let Some([exchange, later @ ..]) = order.exchanges.get(usize::from(index)..) else {
            return Err(ORDER_IS_OLDER);
        };
        let is_overtaken = later
            .iter()
            .any(|later| later.leg == exchange.leg && later.state == ExchangeState::Done);
        let paid = exchange.paid_by.map_or(0, |_| exchange.due);
        let mut news = Self::new(input, Occasion::Changed(paid), exchange.leg.into());
        news.refunds = refunds(input, |_, refund| refund.purpose == RefundPurpose::Exchange(index));
        news.credits = credits(input, RefundPurpose::Exchange(index));
        // The new tickets come first, so that the limit on codes in a mail does not leave them out.
        news.visits.sort_by_key(|visit| visit.leg != news.leg);
        let has_tickets = news.visits.iter().any(|visit| visit.leg == news.leg);
        Ok((has_tickets && !is_overtaken).then_some(news))
    }

    fn cancellation(input: &Input<'a>, index: u16) -> Result<Self, ComposeError> {
        let order = &input.order.order.state;
        let cancellation = order.cancellations.get(usize::from(index)).ok_or(ORDER_IS_OLDER)?;
        // The legs of a pass are cancelled one by one. The mail must not call the next leg's tickets valid.
        if order
            .cancellations
            .iter()
            .any(|other| other.state == CancellationState::Requested)
        {
            return Err(ComposeError::Inconsistent(
                "another cancellation of the order is under way",
            ));
        }
        let by_museum = cancellation.by_venue.is_some();
        let mut news = Self::new(input, Occasion::Cancelled { by_museum }, cancellation.leg.into());
        news.refunds = refunds(input, |_, refund| refund.purpose == RefundPurpose::Cancellation(index));
        news.credits = credits(input, RefundPurpose::Cancellation(index));
        news.cancelled_goods = goods::cancelled(input.legs, cancellation);
        news.has_single_tickets = cancellation.has_tickets();
        // After an exchange, the booking does not have the cancelled lines any more.
        if cancellation.exchanges == order.exchanges_of(cancellation.leg)
            && let Some(booking) = input.legs.get(news.leg).and_then(|leg| leg.booking)
        {
            news.cancelled = visits::select(input.legs, news.leg, cancelled_lines(order, booking, index.into()));
        }
        Ok(news)
    }

    fn refund(input: &Input<'a>, index: u16, has_failed: bool) -> Result<Option<Self>, ComposeError> {
        let refund = input
            .order
            .order
            .state
            .refunds
            .get(usize::from(index))
            .ok_or(ORDER_IS_OLDER)?;
        let (occasion, state) = match has_failed {
            true => (Occasion::RefundFailed(refund.purpose), RefundState::Failed),
            false => (Occasion::Refunded(refund.purpose), RefundState::Succeeded),
        };
        if refund.state < state {
            return Err(ORDER_IS_OLDER);
        }
        let news = Self {
            occasion,
            leg: 0,
            visits: Vec::new(),
            cancelled: Vec::new(),
            goods: Vec::new(),
            cancelled_goods: Vec::new(),
            has_single_tickets: false,
            credits: Vec::new(),
            refunds: refunds(input, |other, _| other == usize::from(index)),
        };
        // A refund that has failed since gets the other mail. One that staff have paid out since needs none.
        Ok((news.refunds == [(state, refund.amount)]).then_some(news))
    }

    fn reminder(input: &Input<'a>, leg: usize, first: &SlotRef) -> Option<Self> {
        let lines = &input.legs.get(leg)?.booking?.lines;
        let is_moved = !lines.iter().any(|line| line.slot.start == first.start);
        let span = first.start..first.start.plus_minutes(VISIT_MINUTES);
        let mut news = Self::new(input, Occasion::Reminder, leg);
        news.visits
            .retain(|visit| visit.leg == leg && span.contains(&visit.slot.start));
        let is_ahead = input.now.max(input.order.time) < news.visits.first()?.slot.start;
        (is_ahead && !is_moved).then_some(news)
    }
}

fn credits<'a>(input: &Input<'a>, purpose: RefundPurpose) -> Vec<(&'a DebitSource, i64)> {
    let order = &input.order.order;
    let credits = order.state.credits.iter().filter(|credit| credit.purpose == purpose);
    credits
        .filter_map(|credit| Some((order.debits.get(usize::from(credit.debit))?, credit.amount)))
        .collect()
}

/// The selected refunds, added up by what the buyer is told. The selection gets a refund's index too.
fn refunds(input: &Input<'_>, is_selected: impl Fn(usize, &Refund) -> bool) -> Vec<(RefundState, i64)> {
    let order = &input.order.order;
    let mut sums: Vec<(RefundState, i64)> = Vec::new();
    for (index, refund) in order.state.refunds.iter().enumerate() {
        let state = match refund.state {
            _ if !is_selected(index, refund) => continue,
            RefundState::Requested => RefundState::Pending,
            RefundState::Failed if order.refunds.get(index).is_some_and(|record| record.is_settled) => {
                RefundState::Succeeded
            }
            state => state,
        };
        match sums.iter_mut().find(|(known, _)| *known == state) {
            Some((_, sum)) => *sum += refund.amount,
            None => sums.push((state, refund.amount)),
        }
    }
    sums
}

/// Selects the lines of a cancellation. It names none if it took all that remained, or if the museum made it. Its lines
/// are then the cancelled ones that no other cancellation accounts for. A valid line is never selected.
fn cancelled_lines(
    order: &Order,
    booking: &BookingView,
    index: usize,
) -> impl Fn(&BookingView, u16, &LineView) -> bool {
    let this = &order.cancellations[index];
    let is_related = |other: &&Cancellation| {
        (other.leg, other.exchanges, other.state) == (this.leg, this.exchanges, CancellationState::Done)
    };
    let owners = visits::lines_of_tickets(booking);
    // The booking still lists refunded tickets only if they made up a whole line.
    let lines_of = |cancellation: &Cancellation| -> Vec<u16> {
        let refunded = cancellation.overruled.as_deref().unwrap_or_default();
        let tickets = booking
            .tickets
            .iter()
            .zip(&owners)
            .filter(|(ticket, _)| refunded.contains(&ticket.id));
        tickets
            .map(|(_, line)| line)
            .chain(&cancellation.lines)
            .copied()
            .collect()
    };
    let own = lines_of(this);
    let named: Vec<u16> = order
        .cancellations
        .iter()
        .filter(is_related)
        .flat_map(lines_of)
        .collect();
    let is_last = !order.cancellations[index + 1..].iter().any(|other| is_related(&other));
    move |booking, number, line| {
        if !own.is_empty() || this.has_tickets() {
            own.contains(&number) && visits::is_cancelled(booking, line)
        } else if is_last && booking.status == BookingStatus::Cancelled {
            // The cancellation that ends a booking does not mark its lines.
            !line.cancelled
        } else {
            line.cancelled && !named.contains(&number)
        }
    }
}
