//! Tracks how order commands hold, sell and free places. The legs of an order are bookings, but their commands and
//! replies differ from those of other bookings: the home of an order (the venue that stores it) pins, confirms and
//! returns its own leg whenever the order's state demands it. [`LegFollower`] translates these commands into a few
//! kinds of [`LegChange`], which the invariants about places and tickets apply like any other change.
//!
//! A change is detected by comparing the leg's state in a reply with its last known state. The replies lack a leg's
//! lines and tickets; these are read from the state built by replaying the log, which already reflects every command of
//! the current log entry.

use rotunda_booking::catalogue::bounds::MAX_HOLD_MINUTES;
use rotunda_booking::command::Operation;
use rotunda_booking::ids::BookingId;
use rotunda_booking::orders::{
    ExchangeAnswer, Leg, LegProgress, LegReplyView, LegStep, LegView, OrderCommand, OrderView, Report,
};
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome};
use rotunda_booking::time::Timestamp;
use rustc_hash::FxHashMap;

/// A change of a leg's places.
#[derive(Clone, Debug)]
pub enum LegChange {
    /// The leg holds its places: for the first time, or again after its hold had expired.
    Held(Box<BookingView>),
    /// The hold has a later deadline.
    Extended(Box<BookingView>),
    /// The hold no longer expires.
    Pinned(BookingId),
    /// The leg is confirmed and has tickets.
    Sold(Box<BookingView>),
    /// The places are free.
    Returned(BookingId),
    /// These lines of the confirmed leg were cancelled; an empty list means all remaining lines.
    Cancelled(BookingId, Vec<u16>),
    /// The confirmed leg has other places and tickets.
    Exchanged(Box<BookingView>),
}

impl LegChange {
    /// The leg's booking.
    #[must_use]
    pub fn booking(&self) -> BookingId {
        match self {
            Self::Held(view) | Self::Extended(view) | Self::Sold(view) | Self::Exchanged(view) => view.id,
            Self::Pinned(id) | Self::Returned(id) | Self::Cancelled(id, _) => *id,
        }
    }
}

/// Whether a command holds the places of a leg other than the first one. Its outcome is the leg's booking.
pub(super) fn holds_leg(operation: &Operation) -> bool {
    matches!(operation, Operation::Order(command) if matches!(**command, OrderCommand::HoldLeg(_)))
}

/// The step that a command asks of a leg.
pub(super) fn leg_step(operation: &Operation) -> Option<&LegStep> {
    let Operation::Order(command) = operation else {
        return None;
    };
    match &**command {
        OrderCommand::Leg { step, .. } => Some(step),
        _ => None,
    }
}

/// The legs of one shard.
#[derive(Default)]
pub(super) struct LegFollower {
    legs: FxHashMap<BookingId, Known>,
}

struct Known {
    state: Leg,
    /// The hold has expired, and its places are free.
    is_expired: bool,
    /// The booking when it was first held, with its current deadline.
    view: BookingView,
    /// Indexes of the cancellations that were carried out.
    cancelled: Vec<u16>,
    /// The nonces of the exchanges that were carried out.
    exchanged: Vec<u64>,
}

impl LegFollower {
    /// The changes that a command made at the log time `now`. `read` reads a booking in the state after the command's entry.
    pub(super) fn follow(
        &mut self,
        operation: &Operation,
        effect: Option<&Outcome>,
        now: Timestamp,
        read: impl Fn(BookingId) -> Option<BookingView>,
    ) -> Vec<LegChange> {
        let mut changes = Vec::new();
        match (operation, effect) {
            (operation, Some(Outcome::Booking(view))) if holds_leg(operation) => self.hold(view.clone(), &mut changes),
            (Operation::Order(command), Some(Outcome::Order(order))) => {
                self.follow_home(order, &read, &mut changes);
                if let OrderCommand::Report {
                    report: Report::Extended { .. },
                    ..
                } = **command
                    && let Some(booking) = order.order.legs.first().and_then(|leg| leg.booking)
                {
                    self.extend(booking, order.order.expires_at, now, &mut changes);
                }
            }
            (Operation::Order(command), Some(Outcome::Leg(leg))) => {
                self.advance(leg.booking, leg.state, &read, &mut changes);
                self.change(command, leg, &read, &mut changes);
                if let OrderCommand::Leg {
                    step: LegStep::Extend { until },
                    ..
                } = **command
                {
                    self.extend(leg.booking, until, now, &mut changes);
                }
            }
            _ => {}
        }
        changes
    }

    /// Notes that holds have expired.
    pub(super) fn expired(&mut self, bookings: &[BookingId]) {
        for booking in bookings {
            if let Some(known) = self.legs.get_mut(booking) {
                known.is_expired = true;
            }
        }
    }

    fn hold(&mut self, view: BookingView, changes: &mut Vec<LegChange>) {
        // The view may already show later commands of the same entry, which sold the leg or cancelled lines. Undo
        // these.
        let mut view = BookingView {
            status: BookingStatus::Held,
            tickets: Vec::new(),
            ..view
        };
        view.lines.iter_mut().for_each(|line| line.cancelled = false);
        view.goods.iter_mut().for_each(|good| good.cancelled = false);
        changes.push(LegChange::Held(Box::new(view.clone())));
        let known = Known {
            state: Leg::Held,
            is_expired: false,
            view,
            cancelled: Vec::new(),
            exchanged: Vec::new(),
        };
        self.legs.insert(known.view.id, known);
    }

    /// Follows an extension that was not refused. A leg whose hold had expired has taken its places again.
    fn extend(&mut self, booking: BookingId, until: Timestamp, now: Timestamp, changes: &mut Vec<LegChange>) {
        let known = self.legs.get_mut(&booking);
        let Some(known) = known.filter(|known| known.state == Leg::Held && until > now) else {
            return;
        };
        let until = until.min(now.plus_minutes(MAX_HOLD_MINUTES));
        known.view.expires_at = known.view.expires_at.max(Some(until));
        let view = Box::new(known.view.clone());
        changes.push(match std::mem::replace(&mut known.is_expired, false) {
            true => LegChange::Held(view),
            false => LegChange::Extended(view),
        });
    }

    /// Follows the first leg of an order. It is in the order's shard and changes together with the order.
    fn follow_home(
        &mut self,
        order: &OrderView,
        read: &impl Fn(BookingId) -> Option<BookingView>,
        changes: &mut Vec<LegChange>,
    ) {
        let Some((booking, leg)) = order.order.legs.first().zip(order.order.state.legs.first()) else {
            return;
        };
        let Some(booking) = booking.booking else { return };
        if !self.legs.contains_key(&booking)
            && let Some(view) = read(booking)
        {
            let expires_at = Some(order.order.expires_at);
            self.hold(BookingView { expires_at, ..view }, changes);
        }
        let state = match leg.progress {
            LegProgress::Requested | LegProgress::Held => return,
            LegProgress::Pinned => Leg::Pinned,
            LegProgress::Finished => Leg::Finished,
            LegProgress::Returned => Leg::Returned,
        };
        self.advance(booking, state, read, changes);
    }

    /// Moves a leg to a later state.
    fn advance(
        &mut self,
        booking: BookingId,
        state: Leg,
        read: &impl Fn(BookingId) -> Option<BookingView>,
        changes: &mut Vec<LegChange>,
    ) {
        let Some(known) = self.legs.get_mut(&booking) else {
            return;
        };
        if state <= known.state {
            return;
        }
        let before = std::mem::replace(&mut known.state, state);
        if state == Leg::Returned {
            if !known.is_expired {
                changes.push(LegChange::Returned(booking));
            }
            return;
        }
        if before == Leg::Held {
            if std::mem::replace(&mut known.is_expired, false) {
                changes.push(LegChange::Held(Box::new(known.view.clone())));
            }
            changes.push(LegChange::Pinned(booking));
        }
        if state == Leg::Finished {
            let view = read(booking).unwrap_or_else(|| known.view.clone());
            let status = BookingStatus::Confirmed;
            changes.push(LegChange::Sold(Box::new(BookingView { status, ..view })));
        }
    }

    /// Follows a confirmed leg whose order cancels lines or exchanges places.
    fn change(
        &mut self,
        command: &OrderCommand,
        leg: &LegView,
        read: &impl Fn(BookingId) -> Option<BookingView>,
        changes: &mut Vec<LegChange>,
    ) {
        let OrderCommand::Leg { step, .. } = command else {
            return;
        };
        let Some(known) = self.legs.get_mut(&leg.booking) else {
            return;
        };
        match (step, &leg.reply) {
            (
                LegStep::Cancel {
                    cancellation, lines, ..
                },
                Some(LegReplyView::Cancelled(_)),
            ) if !known.cancelled.contains(cancellation) => {
                known.cancelled.push(*cancellation);
                changes.push(LegChange::Cancelled(leg.booking, lines.clone()));
            }
            (LegStep::Exchange(exchange), Some(LegReplyView::Exchange(ExchangeAnswer::Done(_), _)))
                if !known.exchanged.contains(&exchange.nonce) =>
            {
                known.exchanged.push(exchange.nonce);
                // While the buyer paid, a temporary leg held the new places. The exchange has released that hold.
                if let Some(held) = exchange.held {
                    self.advance(held, Leg::Returned, read, changes);
                }
                // The view may already show later commands of the same entry, which cancelled lines.
                if let Some(mut view) = read(leg.booking) {
                    view.status = BookingStatus::Confirmed;
                    view.lines.iter_mut().for_each(|line| line.cancelled = false);
                    changes.push(LegChange::Exchanged(Box::new(view)));
                }
            }
            _ => {}
        }
    }
}
