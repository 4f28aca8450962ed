//! What a cancellation takes back and what it charges, and how it is carried out. `cancel` decides whether it is allowed.

use std::collections::BTreeMap;

use rotunda_booking::command::Rules;
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::money;
use rotunda_booking::outcome::BookingStatus;

use super::Good;
use super::line_visit::slot_of;
use super::rows::{Booking, Line, PastIssue, RecordId};
use super::settle::{Counter, account_for_rest, settle, take_back_write_off};
use super::tickets::void_tickets;
use crate::catalogue::Catalogue;
use crate::ledger::{self, BookingPosting, SaleItem, Settlement};
use crate::machine::{CommandError, PlaceMove, Transaction};
use crate::outbox::{self, Event};
use crate::{goods, invoices, limits, passes};

/// A cancellation that has passed its checks.
#[derive(Default)]
pub(crate) struct Reversal {
    /// The slot lines, goods and fees that are taken back whole.
    pub(super) lines: Vec<u16>,
    /// The slot lines that lose some of their tickets, by their number.
    parts: BTreeMap<u16, Part>,
    /// The fees that are charged.
    pub(super) fees: Vec<Good>,
}

/// Some tickets of a slot line.
struct Part {
    numbers: Vec<u16>,
    /// The line with only these tickets.
    taken: Line,
    /// The line without them.
    rest: Line,
    tax_rate: u32,
}

impl Reversal {
    /// Takes back the selected slot lines and goods, and no fees.
    pub(super) fn of(booking: &Booking, selected: impl Fn(u16) -> bool) -> Self {
        Self {
            lines: booking.cancellable().filter(|line| selected(*line)).collect(),
            ..Self::default()
        }
    }

    /// Also takes back the tickets with these numbers, which are whole units of the line `number`.
    pub(super) fn add_tickets(&mut self, catalogue: &Catalogue, booking: &Booking, number: u16, numbers: Vec<u16>) {
        let line = booking.lines[usize::from(number)];
        let quantity = numbers.len() as u32 / line.pax;
        if self.lines.contains(&number) {
            return;
        }
        if quantity == line.quantity {
            return self.lines.push(number);
        }
        let tax_rate = invoices::rate_of(line.total, line.tax, booking.tax_rate(number, catalogue));
        let weights = [quantity, line.quantity - quantity].map(i64::from);
        let total = money::split_in_steps(line.total, &weights, catalogue.payable(Rules::V4).step)[0];
        let rest = Line {
            quantity: line.quantity - quantity,
            total: line.total - total,
            tax: money::contained_tax(line.total - total, tax_rate).min(line.tax),
            ..line
        };
        let taken = Line {
            quantity,
            total,
            tax: line.tax - rest.tax,
            ..line
        };
        self.parts.insert(
            number,
            Part {
                numbers,
                taken,
                rest,
                tax_rate,
            },
        );
    }

    /// Also returns the booking fees of the tickets. Fee lines never change, so one that is also for other tickets is
    /// returned whole and charged again for those.
    pub(super) fn return_booking_fees(&mut self, booking: &Booking) {
        let whole = booking.fees_of(|line| self.lines.contains(&line));
        // For each id of a fee and each slot line: the tickets that no fee line covers yet, and the cancelled ones among
        // them.
        let mut open: BTreeMap<(u16, u16), (u32, u32)> = BTreeMap::new();
        let mut fees: Vec<_> = booking
            .remaining_goods()
            .filter(|(_, fee)| fee.basis.is_per_ticket)
            .collect();
        // After an exchange, a slot line can have several fee lines, each of which is also for its neighbours. So the
        // fees are dealt out to the tickets in order, and each returns only its share of the cancelled ones.
        fees.sort_by_key(|(_, fee)| (fee.basis.lines.checked_ilog2(), fee.basis.lines.trailing_zeros()));
        for (number, fee) in fees {
            let (mut quantity, mut undealt) = (fee.quantity, fee.quantity);
            for (index, line) in booking
                .remaining_lines()
                .filter(|(index, _)| (fee.basis.lines >> index) & 1 == 1)
            {
                let taken = match self.parts.get(&index) {
                    Some(part) => part.taken.quantity,
                    None if self.lines.contains(&index) => line.quantity,
                    None => 0,
                };
                let (uncovered, cancelled) = open.entry((fee.good, index)).or_insert((line.quantity, taken));
                let share = undealt.min(*uncovered);
                let returned = share.min(*cancelled);
                (undealt, *uncovered) = (undealt - share, *uncovered - share);
                (quantity, *cancelled) = (quantity - returned, *cancelled - returned);
            }
            if quantity < fee.quantity && !whole.contains(&number) {
                self.lines.push(number);
                let total = fee.unit_price * i64::from(quantity);
                let tax = money::contained_tax(total, fee.tax_basis_points);
                self.fees.extend((quantity > 0).then(|| Good {
                    quantity,
                    total,
                    tax,
                    ..fee.clone()
                }));
            }
        }
        self.lines.extend(whole);
    }

    /// Also returns the selected fees.
    pub(super) fn return_fees(&mut self, booking: &Booking, selected: impl Fn(&Good) -> bool) {
        let fees = booking
            .remaining_goods()
            .filter(|(_, good)| good.is_fee() && selected(good));
        self.lines.extend(fees.map(|(number, _)| number));
    }

    /// Whether it takes the booking's last tickets.
    pub(super) fn ends_visit(&self, booking: &Booking) -> bool {
        let mut lines = booking.remaining_lines().peekable();
        lines.peek().is_some() && lines.all(|(line, _)| self.lines.contains(&line))
    }

    /// What the buyer gets back, in minor units.
    pub(crate) fn refund(&self, booking: &Booking) -> i64 {
        let whole = booking.remaining_totals().filter(|(line, _)| self.lines.contains(line));
        let totals = whole
            .map(|(_, total)| total)
            .chain(self.parts.values().map(|part| part.taken.total));
        totals.chain(self.fees.iter().map(|fee| -fee.total)).sum()
    }

    /// Frees the places, voids the tickets, withdraws the gift cards, reverses their sale and sells the fees. If only
    /// fees remain, the booking is cancelled. Returns the refund. The caller stores the booking.
    pub(crate) fn carry_out(
        mut self,
        transaction: &mut Transaction<'_>,
        id: RecordId,
        booking: &mut Booking,
        reason: Reason,
        counter: Counter<'_>,
    ) -> Result<i64, CommandError> {
        let due = -self.refund(booking);
        // `settle` comes first, because it may refuse, and a refused command must change nothing.
        let settled = settle(transaction, id, booking, due, counter)?;
        let reversed = self.take_back(transaction, id, booking)?;
        // If one account settles the whole amount, the lines are posted to it directly.
        let (money, settled) = if booking.order.is_some() {
            // The sale of a booking that belongs to an order was posted to the clearing account, and so is its
            // reversal. The order refunds the money.
            (Account::Clearing, Settlement::NOTHING)
        } else if settled.amount == due {
            (settled.account, Settlement::NOTHING)
        } else {
            let rest = settled.amount - due;
            let account = account_for_rest(transaction, id, booking, rest, counter)?;
            if account == Account::Takings {
                take_back_write_off(transaction, id, booking, rest)?;
            }
            (account, settled)
        };
        let fees: Vec<u16> = self.fees.drain(..).map(|fee| booking.add_fee(fee)).collect();
        let catalogue = transaction.known_catalogue(id.venue)?;
        let posted = BookingPosting {
            reason,
            booking: id.seq,
            channel: booking.channel,
            money,
            settled,
            reversed: &reversed,
            sold: &SaleItem::of(booking, &catalogue, |line| fees.contains(&line)),
        };
        ledger::post(transaction, id.venue, &posted)?;
        let selected = |line| self.lines.contains(&line);
        let ends = booking.status == BookingStatus::Confirmed && booking.cancellable().all(selected);
        // The lines that end a booking stay unmarked: a marked line was cancelled individually, before the rest.
        for (number, line) in (0..).zip(&mut booking.lines) {
            line.cancelled |= selected(number) && !ends;
        }
        for (number, good) in booking.goods_mut() {
            good.cancelled |= selected(number) && (!ends || good.is_fee());
        }
        if ends {
            booking.status = BookingStatus::Cancelled;
            booking.ended_at = Some(transaction.now);
        }
        let event = if ends { Event::Cancelled } else { Event::PartCancelled };
        outbox::emit_sale_event(transaction, id, booking, event, -due);
        Ok(-due)
    }

    /// Takes back tickets, places and goods, shrinks the lines that lose single tickets, and returns what to post.
    fn take_back(
        &self,
        transaction: &mut Transaction<'_>,
        id: RecordId,
        booking: &mut Booking,
    ) -> Result<Vec<SaleItem>, CommandError> {
        let catalogue = transaction.known_catalogue(id.venue)?;
        let single: Vec<u16> = self.parts.values().flat_map(|part| &part.numbers).copied().collect();
        void_tickets(transaction, id, booking, |ticket| {
            self.lines.contains(&ticket.position) || single.contains(&ticket.number)
        })?;
        let mut taken = booking.clone();
        if !single.is_empty() {
            // As after an exchange, the former lines tell gates that the missing tickets are void.
            let kept = booking.issue().kept_without(&single);
            let next_number = booking.first_number + booking.issue().new_tickets() as u16;
            booking.past.push(PastIssue {
                nonce: booking.nonce,
                first_serial: booking.first_serial,
                first_number: std::mem::replace(&mut booking.first_number, next_number),
                until: transaction.now,
                lines: booking.lines.clone(),
                kept: std::mem::replace(&mut booking.kept, kept),
            });
        }
        for (number, part) in &self.parts {
            taken.lines[usize::from(*number)] = part.taken;
            booking.lines[usize::from(*number)] = part.rest;
        }
        let selected = |line| self.lines.contains(&line) || self.parts.contains_key(&line);
        for (_, line) in taken.remaining_lines().filter(|(line, _)| selected(*line)) {
            transaction.move_places(&catalogue, slot_of(id.venue, line), line.places(), PlaceMove::Cancel)?;
        }
        limits::release(transaction, id.venue, &taken, &selected)?;
        passes::void(transaction, id, &taken, selected)?;
        goods::withdraw_gift_cards(transaction, &taken, selected)?;
        let mut items = SaleItem::of(&taken, &catalogue, selected);
        for item in &mut items {
            if let Some(part) = self.parts.get(&item.line) {
                (item.is_part, item.tax_basis_points) = (true, part.tax_rate);
            }
        }
        Ok(items)
    }
}

impl Booking {
    /// The numbers of the remaining slot lines and goods. Fees only go back with them.
    pub(crate) fn cancellable(&self) -> impl Iterator<Item = u16> {
        let goods = self.remaining_goods().filter(|(_, good)| !good.is_fee());
        self.remaining_lines()
            .map(|(line, _)| line)
            .chain(goods.map(|(line, _)| line))
    }

    /// The sum of the fees that were not returned.
    pub(crate) fn kept_fees(&self) -> i64 {
        let fees = self.remaining_goods().filter(|(_, good)| good.is_fee());
        fees.map(|(_, fee)| fee.total).sum()
    }
}
