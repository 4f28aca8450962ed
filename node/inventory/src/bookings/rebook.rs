//! Rebook: replaces the lines of a confirmed booking with others at the same venue. One entry frees the old places and
//! takes the new ones, so the booking never loses its places, and nobody else is refused because of places that are
//! about to become free. Visitors whose slot and ticket type stay the same keep their tickets. The booking's
//! goods stay, and take the daily stock of the new day.

mod discounts;

use rotunda_booking::command::{LineRequest, Payment, Rules};
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::ledger::{Account, Reason};
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};
use rotunda_booking::terms::Requester;
use rotunda_booking::{goods, money};

use super::cancel::{must_be_confirmed, must_not_have_begun};
use super::confirm::{is_public, requires_payment};
use super::hold::{self, Applicant, Selection};
use super::kept_prices::KeptPrices;
use super::line_visit::slot_of;
use super::rows::{Booking, Line, Lines, PastIssue, RecordId};
use super::settle::{Counter, settle, take_back_write_off};
use super::tickets::{must_not_be_admitted, named_tickets, void_tickets};
use super::{find_booking, moved, views};
use crate::catalogue::Catalogue;
use crate::fees::NewFees;
use crate::ledger::{self, BookingPosting, SaleItem, Settlement};
use crate::limits::{self, stock};
use crate::machine::{CommandError, PlaceMove, Transaction};
use crate::outbox::{self, Event};
use crate::rows::RowsError;
use crate::slots::{
    BUCKETS_PER_HOUR, BuildingHour, BuildingHourId, GuideHour, GuideHourId, PoolRows, Slot, SlotId, Span, TakenPlaces,
};
use crate::terms::ExchangeTerms;
use crate::tours;

pub(crate) fn rebook(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    by: &Requester,
    booking: BookingId,
    nonce: u64,
    lines: &[LineRequest],
    payment: Option<&Payment>,
) -> Result<Outcome, CommandError> {
    let (id, mut booking) = find_booking(transaction, venue, booking)?;
    let catalogue = transaction.known_catalogue(venue)?;
    must_be_in_time(transaction, &booking, by)?;
    let mut places = NewPlaces::check(transaction, &catalogue, id, &booking, lines, None, by)?;
    places.apply_terms(transaction, venue, &booking, by, false)?;
    let difference = places.difference(&booking);
    // If the venue requires payment, an exchange for more expensive places needs a payment at a counter, unless staff
    // exchange a booking that staff made. Otherwise a buyer could confirm a free ticket and exchange it for an
    // expensive one without paying.
    let has_staff = by.is_staff();
    if transaction.rules >= Rules::V3
        && payment.is_none()
        && (is_public(booking.channel) || !has_staff)
        && difference > 0
        && requires_payment(transaction, venue)?
    {
        let detail = "the new places cost more, and the venue gives tickets only to buyers who have paid; \
                      exchange at the counter, or cancel and place an order";
        return Err(Refusal::new(RefusalCode::PaymentRequired, detail).into());
    }
    let settled = settle(
        transaction,
        id,
        &mut booking,
        difference,
        Counter { payment, has_staff },
    )?;

    take_back_write_off(transaction, id, &booking, settled.amount - difference)?;
    let money = (Account::Takings, settled);
    places.replace_lines(transaction, &catalogue, id, &mut booking, nonce, money)?;
    let view = views::booking(&catalogue.row, id, &booking);
    transaction.set_booking(id, booking)?;
    Ok(Outcome::Rebooked {
        booking: view,
        difference,
    })
}

/// Refuses unless the booking is confirmed and, except for a manager, none of its slots has begun.
pub(crate) fn must_be_in_time(transaction: &Transaction<'_>, booking: &Booking, by: &Requester) -> Result<(), Refusal> {
    must_be_confirmed(booking)?;
    must_not_have_begun(booking, |_| !by.is_manager(), transaction.now)
}

/// New places for a confirmed booking, which have passed all checks.
pub(crate) struct NewPlaces<'a> {
    selection: Selection<'a>,
    lines: Lines,
    kept_prices: KeptPrices,
    fees: NewFees,
    pub(crate) terms: ExchangeTerms,
    /// Numbers of the tickets that a manager moves, and that the booking therefore does not keep.
    moved: Vec<u16>,
    /// The tax rates to store with the lines.
    tax_rates: Vec<u32>,
    /// Number of the first new ticket.
    first_number: u16,
}

impl<'a> NewPlaces<'a> {
    /// Checks that the booking can be exchanged for these lines. The caller checks whether its slots have begun.
    /// Changes nothing. `held` is a hold of the same visitors that will be returned in the same entry, so its places
    /// count as free, like those of the booking itself.
    pub(crate) fn check(
        transaction: &mut Transaction<'_>,
        catalogue: &'a Catalogue,
        id: RecordId,
        booking: &Booking,
        lines: &'a [LineRequest],
        held: Option<&Booking>,
        by: &Requester,
    ) -> Result<Self, CommandError> {
        let venue = id.venue;
        must_be_confirmed(booking)?;
        if booking.remaining_lines().next().is_none() {
            let detail = "the booking has goods but no tickets; make a new booking for the visit";
            return Err(Refusal::new(RefusalCode::NothingToRebook, detail).into());
        }
        let moved = named_tickets(catalogue, booking, by.tickets())?
            .into_values()
            .flatten()
            .collect();
        let mut selection = if by.is_manager() {
            Selection::of_manager(transaction, catalogue, venue, lines, booking)?
        } else {
            // A manager may have refunded a line after its scan.
            let is_v4 = transaction.rules >= Rules::V4;
            must_not_be_admitted(transaction, id, booking, |line| {
                !(is_v4 && booking.lines[usize::from(line)].cancelled)
            })?;
            Selection::of(transaction, catalogue, venue, lines, booking.channel)?
        };
        // Priced while the booking's own places still count as sold, as they do in availability.
        let present = selection.price(catalogue, booking.channel);
        let returned = ReturnedPlaces::of(transaction, venue, booking, held)?;
        for demand in &mut selection.demands {
            let (confirmed, held) = returned.places(demand.id);
            demand.slot.confirmed = demand.slot.confirmed.saturating_sub(confirmed);
            demand.slot.held = demand.slot.held.saturating_sub(held);
        }
        let mut pools = PoolsAfterReturn {
            transaction,
            returned: &returned,
        };
        if catalogue.has_limits {
            selection.check_limits(
                &mut pools,
                catalogue,
                &Applicant::of_exchange(booking, held, by.is_staff()),
            )?;
        }
        selection.check_pools(&mut pools, catalogue.definition.building_capacity)?;
        let day = stock::day_of_goods(&selection.demands, transaction.now, 0);
        stock::check_move(transaction, catalogue, venue, booking, day)?;
        let present = present?;
        // A manager who moves one visitor does not take the group price from the others.
        let group = if by.is_manager() { &booking.lines } else { &present };
        let kept_prices = KeptPrices::of(catalogue, booking, group, transaction.rules);
        let lines = kept_prices.apply(present)?;
        must_differ(booking, &lines)?;
        if !by.is_staff() {
            crate::answers::must_need_no_further_answers(catalogue, booking, &lines)?;
        }
        Ok(Self {
            selection,
            fees: NewFees::of(catalogue, booking, &lines)?,
            tax_rates: hold::tax_rates(catalogue, &lines),
            lines,
            kept_prices,
            terms: ExchangeTerms::default(),
            moved,
            first_number: next_number(booking)?,
        })
    }

    /// Gives the new lines the prices of the old ones. Refuses if they are not for the same tickets.
    pub(crate) fn keep_prices(&mut self, catalogue: &Catalogue, booking: &Booking) -> Result<(), Refusal> {
        let mut old = booking
            .remaining_lines()
            .map(|(number, line)| (number, *line))
            .peekable();
        let (rates, mut kept_rates) = (booking.stored_tax_rates(), Vec::new());
        let detail = "the tickets of a bundle can only be moved to other slots; cancel the order and place a new one";
        for line in &mut self.lines {
            // A manager who moves single tickets splits their line.
            let fits = |old: &Line| {
                (old.product, old.unit) == (line.product, line.unit)
                    && (old.quantity == line.quantity || old.quantity > line.quantity && !self.moved.is_empty())
            };
            let Some((number, rest)) = old.peek_mut().filter(|(_, old)| fits(old)) else {
                return Err(Refusal::new(RefusalCode::OrderState, detail));
            };
            (line.unit_price, line.total, line.tax, line.marks) = (rest.unit_price, rest.total, rest.tax, rest.marks);
            kept_rates.extend(rates.get(usize::from(*number)));
            if rest.quantity == line.quantity {
                old.next();
                continue;
            }
            let rate = booking.tax_rate(*number, catalogue);
            line.total = rest.total / i64::from(rest.quantity) * i64::from(line.quantity);
            (rest.quantity, rest.total) = (rest.quantity - line.quantity, rest.total - line.total);
            [line.tax, rest.tax] = [line.total, rest.total].map(|total| money::contained_tax(total, rate));
        }
        if old.next().is_some() {
            return Err(Refusal::new(RefusalCode::OrderState, detail));
        }
        self.fees.limit_to(&[]);
        if !rates.is_empty() {
            self.tax_rates = kept_rates;
        }
        must_differ(booking, &self.lines)
    }

    /// Gives the new lines the prices that `held` had for them, when the buyer began to pay.
    pub(crate) fn take_prices_of(&mut self, held: &Booking) {
        // The hold has the present price also for the tickets that keep theirs.
        let Ok(lines) = self.kept_prices.apply(held.lines.clone()) else {
            return;
        };
        let rates = || held.lines.iter().zip(held.stored_tax_rates());
        let rate_of = |line: &Line| {
            let held_rate = || {
                rates()
                    .find(|(held, _)| held.product == line.product)
                    .map(|(_, rate)| *rate)
            };
            held_rate().map(|rate| self.kept_prices.tax_rate(line).unwrap_or(rate))
        };
        self.tax_rates = lines.iter().filter_map(rate_of).collect();
        self.lines = lines;
        self.fees.limit_to(held.goods());
    }

    /// Applies the booking's terms to the new lines at their present prices; see [`ExchangeTerms::check`].
    pub(crate) fn apply_terms(
        &mut self,
        transaction: &mut Transaction<'_>,
        venue: VenueNo,
        booking: &Booking,
        by: &Requester,
        is_paid: bool,
    ) -> Result<(), CommandError> {
        self.terms = ExchangeTerms::check(transaction, venue, booking, &self.lines, by, is_paid)?;
        Ok(())
    }

    /// How much more than the old places the new ones cost, in minor units.
    pub(crate) fn difference(&self, booking: &Booking) -> i64 {
        self.lines.iter().map(|line| line.total).sum::<i64>() + self.fees.total() + self.terms.fee()
            - booking.lines_total()
    }

    /// Frees the booking's places, takes the new ones, and issues their tickets. Posts the old and new prices to the
    /// first account, from which the second value has moved to another account. The caller stores the booking.
    pub(crate) fn replace_lines(
        self,
        transaction: &mut Transaction<'_>,
        catalogue: &Catalogue,
        id: RecordId,
        booking: &mut Booking,
        nonce: u64,
        (money, settled): (Account, Settlement),
    ) -> Result<(), CommandError> {
        let (venue, difference) = (id.venue, self.difference(booking));
        let kept = if transaction.rules >= Rules::V2 {
            booking.issue().kept_for(&self.lines, &self.moved)
        } else {
            Vec::new()
        };
        void_tickets(transaction, id, booking, |ticket| {
            !kept.iter().any(|run| run.has(ticket.number))
        })?;
        let past = PastIssue {
            nonce: booking.nonce,
            first_serial: booking.first_serial,
            first_number: booking.first_number,
            until: transaction.now,
            lines: booking.lines.clone(),
            kept: std::mem::replace(&mut booking.kept, kept),
        };
        let is_slot_line = |line| line < goods::FIRST_LINE;
        let reversed = SaleItem::of(booking, catalogue, is_slot_line);
        for (_, line) in booking.remaining_lines() {
            transaction.move_places(catalogue, slot_of(venue, line), line.places(), PlaceMove::Cancel)?;
        }
        limits::release(transaction, venue, booking, &is_slot_line)?;
        for demand in &self.selection.demands {
            transaction.move_places(catalogue, demand.id, demand.places, PlaceMove::Hold)?;
            transaction.move_places(catalogue, demand.id, demand.places, PlaceMove::Sell)?;
            tours::remember_booking(transaction, demand.product, demand.id, id.seq)?;
        }
        booking.past.push(past);
        booking.lines = self.lines;
        limits::count_places(transaction, catalogue, venue, booking)?;
        let day = stock::day_of_goods(&self.selection.demands, transaction.now, 0);
        stock::move_to(transaction, venue, booking, day)?;
        moved::remember(transaction, id, booking)?;
        booking.set_tax_rates(self.tax_rates);
        let mut added_fees = self.fees.enter(booking);
        added_fees.extend(self.terms.enter(booking));
        booking.nonce = nonce;
        booking.first_number = self.first_number;
        booking.first_serial = transaction.next_serials(venue, booking.issue().new_tickets());
        let posted = BookingPosting {
            reason: Reason::Exchange,
            booking: id.seq,
            channel: booking.channel,
            money,
            settled,
            reversed: &reversed,
            sold: &SaleItem::of(booking, catalogue, |line| {
                is_slot_line(line) || added_fees.contains(&line)
            }),
        };
        ledger::post(transaction, venue, &posted)?;
        outbox::emit_sale_event(transaction, id, booking, Event::Rebooked, difference);
        Ok(())
    }
}

/// Refuses if the new lines are the same as the current ones.
fn must_differ(booking: &Booking, sold: &[Line]) -> Result<(), Refusal> {
    let current = booking.remaining_lines().map(|(_, line)| line);
    if current.eq(sold) {
        let detail = "the booking has these places already; name others";
        return Err(Refusal::new(RefusalCode::NothingToRebook, detail));
    }
    Ok(())
}

/// The number of the first new ticket. Ticket numbers of a booking are never reused.
fn next_number(booking: &Booking) -> Result<u16, Refusal> {
    let next = u64::from(booking.first_number) + booking.issue().new_tickets();
    // The numbers of all new tickets, as many as a booking may have, must fit into a `u16`, below those of its passes.
    let has_passes = booking.goods().iter().any(|good| good.pass.is_some());
    let reserved = if has_passes {
        u16::MAX - rotunda_booking::passes::FIRST_NUMBER
    } else {
        0
    };
    u16::try_from(next + hold::MAX_PERSONS + u64::from(reserved))
        .map(|_| next as u16)
        .map_err(|_| {
            Refusal::new(
                RefusalCode::TooLarge,
                "the booking was exchanged too often; cancel it and book anew",
            )
        })
}

/// The places that the booking returns, and those of a hold that ends in the same entry: for each slot, its row and the
/// numbers of sold and held places.
struct ReturnedPlaces(Vec<(SlotId, Slot, TakenPlaces)>);

impl ReturnedPlaces {
    fn of(
        transaction: &mut Transaction<'_>,
        venue: VenueNo,
        booking: &Booking,
        held: Option<&Booking>,
    ) -> Result<Self, RowsError> {
        let mut slots: Vec<(SlotId, Slot, TakenPlaces)> = Vec::new();
        let lines = booking.remaining_lines().map(|(_, line)| (line, false));
        let held_lines = held
            .into_iter()
            .flat_map(Booking::remaining_lines)
            .map(|(_, line)| (line, true));
        for (line, is_held) in lines.chain(held_lines) {
            let id = slot_of(venue, line);
            let known = slots.iter().position(|(known, ..)| *known == id);
            let position = match (known, transaction.slot(id)?) {
                (Some(position), _) => position,
                (None, Some(slot)) => {
                    slots.push((id, slot, TakenPlaces::default()));
                    slots.len() - 1
                }
                (None, None) => continue,
            };
            let taken = &mut slots[position].2;
            let places = if is_held { &mut taken.held } else { &mut taken.confirmed };
            *places = places.saturating_add(line.places());
        }
        Ok(Self(slots))
    }

    /// Numbers of sold and held places.
    fn places(&self, id: SlotId) -> (u32, u32) {
        let found = self.0.iter().find(|(known, ..)| *known == id);
        found.map_or((0, 0), |(.., taken)| (taken.confirmed, taken.held))
    }
}

/// The indexes of the hour's buckets (steps of five minutes) that a visit covers.
fn covered_buckets(span: Span, hour: i64) -> impl Iterator<Item = usize> {
    (0..BUCKETS_PER_HOUR).filter(move |bucket| span.covers(hour * BUCKETS_PER_HOUR as i64 + *bucket as i64))
}

/// The pools as if the booking had already returned its places.
struct PoolsAfterReturn<'a, 'b> {
    transaction: &'a mut Transaction<'b>,
    returned: &'a ReturnedPlaces,
}

impl PoolRows for PoolsAfterReturn<'_, '_> {
    fn building(&mut self, id: BuildingHourId) -> Result<BuildingHour, RowsError> {
        let mut row = self.transaction.building(id)?;
        for (slot_id, slot, places) in &self.returned.0 {
            for bucket in covered_buckets(slot.span(slot_id.start), id.hour) {
                let taken = &mut row.0[bucket];
                taken.confirmed = taken.confirmed.saturating_sub(places.confirmed);
                taken.held = taken.held.saturating_sub(places.held);
            }
        }
        Ok(row)
    }

    fn guides(&mut self, id: GuideHourId) -> Result<GuideHour, RowsError> {
        let mut row = self.transaction.guides(id)?;
        for (slot_id, slot, places) in &self.returned.0 {
            let is_empty = slot.used() == places.confirmed + places.held;
            if slot_id.product == id.product && is_empty {
                for bucket in covered_buckets(slot.span(slot_id.start), id.hour) {
                    row.0[bucket] = row.0[bucket].saturating_sub(1);
                }
            }
        }
        Ok(row)
    }
}
