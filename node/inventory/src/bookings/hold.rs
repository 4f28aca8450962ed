//! Hold: reserves places for a limited time. It takes them from all pools (the requested slots, the building, and the
//! guides) or, if one of these has too few, from none.

mod checks;
mod limits;
mod party;
mod price;

use rotunda_booking::catalogue::bounds::MAX_HOLD_MINUTES;
use rotunda_booking::catalogue::{ProductDefinition, UnitDefinition};
use rotunda_booking::command::{Channel, Command, HoldExtras, HoldRequest, LineRequest, Rules};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::money;
use rotunda_booking::outcome::{BookingStatus, LineProblem, Refusal, RefusalCode};
use rotunda_booking::time::Timestamp;
use smallvec::SmallVec;

use self::checks::{
    check_accompanied, check_claims, check_pools, check_quantities, check_sale_open, check_size, find_slots, resolve,
};
pub(crate) use self::limits::Applicant;
pub(crate) use self::party::{check_rest, loses_group_price};
use self::price::{check_total, price, sale_details};
pub(crate) use self::price::{tax_rates, total_too_large};
use super::rows::{Booking, Lines, Marks, Record, RecordId};
use crate::catalogue::Catalogue;
use crate::idempotency::index_key;
use crate::machine::{CommandError, PlaceMove, Transaction};
use crate::orders::OrderLink;
use crate::outbox::{self, Event};
use crate::slots::{PoolRows, SlotDemand, SlotId};
use crate::tours;

/// Maximum number of slot lines in one booking.
pub(super) const MAX_LINES: usize = rotunda_booking::goods::FIRST_LINE as usize;

/// Maximum number of persons in one booking. It limits the number of tickets in one reply.
pub(crate) const MAX_PERSONS: u64 = 5_000;

/// A requested line with its product and unit (ticket type).
#[derive(Clone, Copy)]
struct ResolvedLine<'a> {
    request: &'a LineRequest,
    /// Index of the product in the catalogue.
    position: usize,
    product: &'a ProductDefinition,
    unit: &'a UnitDefinition,
    /// The number of persons that one ticket admits, and so the places that it takes.
    pax: u32,
    /// Whether the line has no choices, and its unit has neither choices nor `max_per`.
    is_plain: bool,
    /// Number under which the unit's name is stored.
    unit_number: u16,
    id: SlotId,
}

/// Collects problems of single lines.
#[derive(Default)]
struct Problems(Vec<LineProblem>);

impl Problems {
    fn add(&mut self, line: usize, left: Option<u32>, detail: impl Into<String>) {
        self.0.push(LineProblem {
            line: line as u16,
            left,
            detail: detail.into(),
        });
    }

    /// Refuses if there are any problems.
    #[inline]
    fn refuse_if_any(self, code: RefusalCode, detail: &str) -> Result<(), Refusal> {
        if self.0.is_empty() {
            Ok(())
        } else {
            Err(Refusal::about(code, detail, self.0))
        }
    }
}

pub(crate) fn hold(
    transaction: &mut Transaction<'_>,
    command: &Command,
    request: &HoldRequest,
    extras: Option<&HoldExtras>,
) -> Result<RecordId, CommandError> {
    let catalogue = transaction.known_catalogue(command.venue)?;
    let held = hold_from_catalogue(&catalogue, transaction, command, request, extras);
    transaction.return_catalogue(command.venue, catalogue);
    held
}

fn hold_from_catalogue(
    catalogue: &Catalogue,
    transaction: &mut Transaction<'_>,
    command: &Command,
    request: &HoldRequest,
    extras: Option<&HoldExtras>,
) -> Result<RecordId, CommandError> {
    let venue = command.venue;
    let selection = Selection::of_hold(transaction, catalogue, venue, request, extras)?;
    if catalogue.has_limits {
        selection.check_limits_of_hold(transaction, catalogue, venue, request.channel, extras)?;
    }
    selection.check_pools(transaction, catalogue.definition.building_capacity)?;
    let lines_sold = selection.price(catalogue, request.channel)?;
    let sale = sale_details(catalogue, request, extras, &lines_sold, true, transaction.rules)?;
    if let Some(max_total) = extras.and_then(|extras| extras.max_total) {
        check_total(catalogue, &lines_sold, sale.as_deref(), max_total)?;
    }

    for demand in &selection.demands {
        transaction.move_places(catalogue, demand.id, demand.places, PlaceMove::Hold)?;
    }
    let minutes = selection
        .lines
        .iter()
        .map(|line| i64::from(line.product.hold_minutes))
        .min();
    // Goods alone are held as long as an order.
    let minutes = minutes.unwrap_or(i64::from(catalogue.definition.checkout.minutes));
    // At least one minute: a hold without duration would be due in the entry that makes it.
    let minutes = minutes.clamp(1, MAX_HOLD_MINUTES);
    let deadline = transaction.now.plus_minutes(minutes);
    let booking = new_booking(transaction, request, deadline, lines_sold);
    let booking = Booking {
        key: command.key,
        fingerprint: command.fingerprint,
        sale,
        ..booking
    };
    let id = store(transaction, catalogue, venue, &selection, booking)?;
    if let Some(key) = command.key {
        index_key(transaction, id, key);
    }
    Ok(id)
}

/// Holds the places of an order's leg (its booking at this venue) until `until`. `prices` has the price of one unit of
/// each line; `None` for the product's own prices and fees.
pub(crate) fn hold_leg(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    request: &HoldRequest,
    extras: Option<&HoldExtras>,
    prices: Option<&[i64]>,
    until: Timestamp,
    link: OrderLink,
) -> Result<RecordId, CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    let definition = &catalogue.definition;
    let selection = Selection::of_hold(transaction, &catalogue, venue, request, extras)?;
    if catalogue.has_limits {
        selection.check_limits_of_hold(transaction, &catalogue, venue, request.channel, extras)?;
    }
    selection.check_pools(transaction, definition.building_capacity)?;
    let mut lines = selection.price(&catalogue, request.channel)?;
    for (line, price) in lines.iter_mut().zip(prices.unwrap_or_default()) {
        let total = money::line_total(*price, line.quantity);
        line.unit_price = *price;
        line.marks = line
            .marks
            .with(Marks::NAMED_PRICE, false)
            .with(Marks::GROUP_PRICE, false);
        line.total =
            total.ok_or_else(|| Refusal::new(RefusalCode::TooLarge, "the total is beyond what can be counted"))?;
        line.tax = money::contained_tax(line.total, catalogue.tax_rate(line.product));
    }
    let sale = sale_details(&catalogue, request, extras, &lines, prices.is_none(), transaction.rules)?;
    for demand in &selection.demands {
        transaction.move_places(&catalogue, demand.id, demand.places, PlaceMove::Hold)?;
    }
    let (first, last) = (
        transaction.now.plus_minutes(1),
        transaction.now.plus_minutes(MAX_HOLD_MINUTES),
    );
    let booking = new_booking(transaction, request, until.clamp(first, last), lines);
    let booking = Booking {
        order: Some(Box::new(link)),
        sale,
        ..booking
    };
    store(transaction, &catalogue, venue, &selection, booking)
}

/// A hold without an idempotency key.
fn new_booking(transaction: &Transaction<'_>, request: &HoldRequest, deadline: Timestamp, lines: Lines) -> Booking {
    Booking {
        secret: request.secret,
        channel: request.channel,
        key: None,
        fingerprint: 0,
        index: transaction.index,
        status: BookingStatus::Held,
        created_at: transaction.now,
        first_deadline: deadline,
        deadline,
        extensions: 0,
        confirmed_at: None,
        ended_at: None,
        nonce: 0,
        first_serial: 0,
        first_number: 0,
        kept: Vec::new(),
        cash: None,
        order: None,
        sale: None,
        lines,
        past: Vec::new(),
    }
}

/// Stores a new hold. The caller has already moved its places to the held ones.
fn store(
    transaction: &mut Transaction<'_>,
    catalogue: &Catalogue,
    venue: VenueNo,
    selection: &Selection<'_>,
    mut booking: Booking,
) -> Result<RecordId, CommandError> {
    if catalogue.has_limits {
        selection.take_limited(transaction, catalogue, venue, &mut booking)?;
    }
    let id = transaction.next_record(venue);
    transaction.counters_mut(venue).bookings += 1;
    transaction.deadlines_mut().add(venue, booking.deadline, id.seq);
    for demand in &selection.demands {
        tours::remember_booking(transaction, demand.product, demand.id, id.seq)?;
    }
    outbox::emit_booking_event(transaction, id, Event::Held);
    transaction.insert_record(id, Record::Booking(booking));
    Ok(id)
}

/// The lines of a request that passed all checks except those of the pools.
pub(super) struct Selection<'a> {
    lines: SmallVec<[ResolvedLine<'a>; 2]>,
    /// The requested places, one element for each slot.
    pub(crate) demands: SmallVec<[SlotDemand<'a>; 2]>,
    /// The time for which price rules are evaluated.
    now: Timestamp,
    rules: Rules,
}

impl<'a> Selection<'a> {
    fn empty(transaction: &Transaction<'_>) -> Self {
        Self {
            lines: SmallVec::new(),
            demands: SmallVec::new(),
            now: transaction.now,
            rules: transaction.rules,
        }
    }

    /// Like [`Selection::of`], for a hold. A hold with goods needs no slot line.
    fn of_hold(
        transaction: &mut Transaction<'_>,
        catalogue: &'a Catalogue,
        venue: VenueNo,
        request: &'a HoldRequest,
        extras: Option<&HoldExtras>,
    ) -> Result<Self, CommandError> {
        if request.lines.is_empty() && extras.is_some_and(|extras| !extras.goods.is_empty()) {
            return Ok(Self::empty(transaction));
        }
        Self::of(transaction, catalogue, venue, &request.lines, request.channel)
    }

    /// Resolves the lines and does all checks except those of the pools.
    pub(crate) fn of(
        transaction: &mut Transaction<'_>,
        catalogue: &'a Catalogue,
        venue: VenueNo,
        requests: &'a [LineRequest],
        channel: Channel,
    ) -> Result<Self, CommandError> {
        check_size(requests)?;
        // The lists are filled in place: returning them would copy them twice.
        let mut selection = Self::empty(transaction);
        let Self { lines, demands, .. } = &mut selection;
        resolve(catalogue, venue, requests, transaction.rules, lines)?;
        find_slots(transaction, lines, demands)?;
        if lines.iter().any(|line| !line.is_plain) {
            party::check_party(lines, false)?;
        }
        check_quantities(lines)?;
        check_accompanied(lines)?;
        check_claims(lines)?;
        check_sale_open(lines, demands, channel, transaction.now)?;
        Ok(selection)
    }

    /// Like [`Selection::of`], for a manager who moves tickets of `booking`. Visitors need neither company nor a claim,
    /// may stay in a slot that is over or closed, and may move to one that has begun.
    #[cold]
    pub(super) fn of_manager(
        transaction: &mut Transaction<'_>,
        catalogue: &'a Catalogue,
        venue: VenueNo,
        requests: &'a [LineRequest],
        booking: &Booking,
    ) -> Result<Self, CommandError> {
        check_size(requests)?;
        let mut selection = Self::empty(transaction);
        let Self { lines, demands, .. } = &mut selection;
        resolve(catalogue, venue, requests, transaction.rules, lines)?;
        find_slots(transaction, lines, demands)?;
        party::check_party(lines, true)?;
        check_quantities(lines)?;
        for demand in &*demands {
            let known = booking
                .remaining_lines()
                .filter(|(_, line)| super::slot_of(venue, line) == demand.id);
            if demand.places > known.map(|(_, line)| line.places()).sum() {
                check_sale_open(lines, std::slice::from_ref(demand), Channel::Counter, transaction.now)?;
            }
        }
        Ok(selection)
    }

    /// Checks that every pool has enough free places for the whole request.
    pub(crate) fn check_pools(&self, pools: &mut impl PoolRows, building_capacity: u32) -> Result<(), CommandError> {
        check_pools(pools, building_capacity, &self.lines, &self.demands)
    }

    /// Returns the lines with their prices, in order of the request.
    pub(crate) fn price(&self, catalogue: &Catalogue, channel: Channel) -> Result<Lines, Refusal> {
        price(catalogue, &self.lines, &self.demands, channel, self.now, self.rules)
    }
}
