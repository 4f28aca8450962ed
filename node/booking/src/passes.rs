//! Passes and undated tickets: goods that admit a visitor without a slot, at one or several venues. All of it needs
//! version 4 of the rules.
//!
//! The *issuer* is the venue that sold a pass. Its log has the sale, the cancellation and the first entry at each venue.
//! The log of the gate's venue has the scans, so it alone decides about duplicates and its building. The two may be in
//! different shards, and a router connects them in steps that can all be repeated:
//!
//! 1. It reads the pass from the issuer ([`PassQuery::Pass`]).
//! 2. It sends the scan with these facts to the gate's venue ([`PassCommand::Scan`]).
//! 3. If that venue's first entry has changed, it tells the issuer ([`PassRecord::update_for`]).
//! 4. If the pass was cancelled unused in between ([`PassRecord::revokes`]), it repeats step 2, which takes the entry
//!    back.
//!
//! The gate gets its answer after the last step. So no pass both admits online and is refunded as unused.

mod command;
mod query;

pub use self::command::{FirstEntry, PassCommand, PassFacts, PassOutcome, PassScan, ScannedPass};
pub use self::query::{GateEdition, GateIssuer, ListedPass, MAX_LISTED, PassAnswer, PassCount, PassQuery, PassRecord};
use crate::codec::wire::Wire;
use crate::goods::{FIRST_LINE, GoodView};
use crate::ids::TicketId;
use crate::outcome::{BookingView, TicketStatus};
use crate::ticket_key::Claims;
use crate::time::{DAY, ServiceDay, Timestamp};

/// The ticket number of a pass is this plus its line number. A booking with passes has no other such tickets.
pub const FIRST_NUMBER: u16 = 0xf000;

/// Whether the id may be that of a pass. A large booking that was often exchanged has such numbers too.
#[must_use]
pub const fn may_be_pass(ticket: TicketId) -> bool {
    ticket.number >= FIRST_NUMBER
}

/// The date of an instant at a UTC offset.
#[must_use]
pub const fn local_date(at: Timestamp, offset_minutes: i16) -> ServiceDay {
    ServiceDay(at.plus_minutes(offset_minutes as i64).0.div_euclid(DAY) as i32)
}

/// The days on which a pass admits. They are local to the venue of the gate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct Validity {
    /// Day of the sale.
    pub sold_on: ServiceDay,
    /// Last day for the first entry.
    pub use_by: ServiceDay,
    /// Number of consecutive days.
    pub days: u32,
    /// Whether the pass admits at each venue once a day, and not only once.
    pub once_per_day: bool,
    /// Whether the days begin with the sale, and not with the first entry.
    pub from_sale: bool,
    /// Day of the earliest known entry.
    pub first_entry: Option<ServiceDay>,
}

impl Validity {
    /// The first and the last day, once they are fixed. An entry that staff allowed after `use_by` begins nothing.
    #[must_use]
    pub fn span(&self) -> Option<(ServiceDay, ServiceDay)> {
        let first = match self.from_sale {
            true => self.sold_on,
            false => self.first_entry.filter(|day| *day <= self.use_by)?.max(self.sold_on),
        };
        let last = first.0.saturating_add_unsigned(self.days.saturating_sub(1));
        Some((first, ServiceDay(last)))
    }

    /// The validity after an entry on `day`.
    #[must_use]
    pub fn entered_on(self, day: ServiceDay) -> Self {
        let first_entry = Some(self.first_entry.map_or(day, |first| first.min(day)));
        Self { first_entry, ..self }
    }

    /// Whether `day` is too late for an entry.
    #[must_use]
    pub fn is_over_on(&self, day: ServiceDay) -> bool {
        self.entered_on(day).span().is_none_or(|(_, last)| day > last)
    }
}

/// A sold pass, as returned to clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct PassView {
    /// Id of its ticket, which names the issuer.
    pub id: TicketId,
    /// Serial among the issuer's tickets.
    pub serial: u64,
    /// `Valid` while it can admit, then `Used` or `NoShow`; or `Void`.
    pub status: TicketStatus,
    /// Its days.
    pub validity: Validity,
}

impl PassView {
    /// What its code says. The window is empty, so a verifier that knows no passes refuses the code. `edition` is the
    /// number of the pass's terms in gate bundles.
    #[must_use]
    pub fn claims(&self, key: u16, edition: u64) -> Claims {
        Claims {
            key,
            ticket: self.id,
            from: Timestamp(i64::from(self.validity.sold_on.0) * DAY),
            until: Timestamp(0),
            unit_tag: None,
            serial: edition,
        }
    }
}

impl GoodView {
    /// Whether this is a pass that has admitted a visitor.
    #[must_use]
    pub fn has_used_pass(&self) -> bool {
        self.pass.is_some_and(|pass| pass.validity.first_entry.is_some())
    }
}

impl BookingView {
    /// The sold passes, with their line numbers and lines.
    pub fn passes(&self) -> impl Iterator<Item = (u16, &GoodView, &PassView)> {
        let lines = (FIRST_LINE..).zip(&self.goods);
        lines.filter_map(|(line, good)| Some((line, good, good.pass.as_ref()?)))
    }
}
