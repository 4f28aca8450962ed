//! A booking in the simple rules of the checker by log index.

use std::collections::BTreeMap;

use rotunda_booking::goods::FIRST_LINE;
use rotunda_booking::outcome::{BookingStatus, BookingView};
use rotunda_booking::time::Timestamp;

use crate::invariants::fees;
use crate::invariants::prices::live_totals;

/// A booking, as far as the simple rules need it.
#[derive(Clone)]
pub(super) struct Booking {
    pub(super) status: BookingStatus,
    pub(super) extensions: u8,
    pub(super) total: i64,
    /// The fees that were not returned.
    pub(super) fees: i64,
    /// Start of each line's slot; `None` for cancelled lines.
    pub(super) lines: Vec<Option<Timestamp>>,
    /// Total of each slot line and good that is not cancelled, by its number.
    pub(super) totals: BTreeMap<u16, i64>,
}

impl Booking {
    pub(super) fn of(view: &BookingView) -> Self {
        Booking {
            status: view.status,
            extensions: 0,
            total: view.total,
            fees: fees::kept(view),
            lines: lines_of(view),
            totals: live_totals(view).collect(),
        }
    }

    /// Cancels lines, or all remaining ones if none is given. A completely cancelled booking still shows the total that
    /// it had before. Fees stay, as they do when a buyer cancels.
    pub(super) fn cancel(&mut self, lines: &[u16]) {
        let stays = |number: &u16| !lines.is_empty() && !lines.contains(number);
        for (number, line) in (0..).zip(&mut self.lines) {
            *line = line.filter(|_| stays(&number));
        }
        let fees = self.total - self.totals.values().sum::<i64>();
        self.totals.retain(|number, _| stays(number));
        if self.totals.is_empty() {
            self.status = BookingStatus::Cancelled;
        } else {
            self.total = self.totals.values().sum::<i64>() + fees;
        }
    }

    /// True if these lines include goods, and no slot line is left that would be cancelled with them.
    pub(super) fn has_goods_alone(&self, lines: &[u16]) -> bool {
        let is_selected = |number: &u16| lines.is_empty() || lines.contains(number);
        let (visits, goods): (Vec<u16>, Vec<u16>) = self.totals.keys().partition(|number| **number < FIRST_LINE);
        goods.iter().any(is_selected) && (visits.is_empty() || !visits.iter().all(is_selected))
    }

    /// True if one of these lines does not exist or was cancelled. False if no line is given.
    pub(super) fn lacks(&self, lines: &[u16]) -> bool {
        !lines.iter().all(|line| self.totals.contains_key(line))
    }

    /// True if the slot of one of these lines has begun. If `lines` is empty, all lines of the booking count.
    pub(super) fn has_begun(&self, lines: &[u16], now: Timestamp) -> bool {
        let mut concerned = (0..)
            .zip(&self.lines)
            .filter(|(line, _)| lines.is_empty() || lines.contains(line));
        concerned.any(|(_, start)| start.is_some_and(|start| start <= now))
    }
}

fn lines_of(view: &BookingView) -> Vec<Option<Timestamp>> {
    let lines = view.lines.iter();
    lines.map(|line| (!line.cancelled).then_some(line.slot.start)).collect()
}
