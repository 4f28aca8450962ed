//! Hold: reserves places for a limited time. It takes them from all pools (the requested slots, the building, and the
//! guides) or, if one of these has too few, from none.
//!
//! Checks come in a fixed order, first those of the request itself, then those that depend on time and sales. Each
//! check covers all lines, so a refusal names every line with the same problem.

use rotunda_booking::catalogue::bounds::MAX_HOLD_MINUTES;
use rotunda_booking::catalogue::{ProductDefinition, UnitDefinition};
use rotunda_booking::command::{Channel, Command, HoldExtras, HoldRequest, LineRequest, Rules};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::money;
use rotunda_booking::outcome::{BookingStatus, LineProblem, Refusal, RefusalCode};
use rotunda_booking::pricing::{self, Sale};
use rotunda_booking::time::Timestamp;
use smallvec::SmallVec;

use super::rows::sale::SaleDetails;
use super::rows::{Booking, Line, Lines, Record, RecordId};
use crate::catalogue::Catalogue;
use crate::idempotency::index_key;
use crate::machine::{CommandError, PlaceMove, Transaction};
use crate::mutant::mutant;
use crate::orders::OrderLink;
use crate::outbox::{self, Event};
use crate::slots::{PoolRows, SlotDemand, SlotId, pools};
use crate::{goods, tours};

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
    /// The unit. Its `pax` is the number of persons that one ticket of this type admits, and so the places that it
    /// takes.
    unit: &'a UnitDefinition,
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
    selection.check_pools(transaction, catalogue.definition.building_capacity)?;
    let lines_sold = selection.price(catalogue)?;
    let sale = sale_details(catalogue, request, extras, &lines_sold, transaction.rules)?;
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
    let id = store(transaction, venue, &selection, booking)?;
    if let Some(key) = command.key {
        index_key(transaction, id, key);
    }
    Ok(id)
}

/// Holds the places of an order's leg (its booking at this venue) until `until`. `prices` has the price of one unit of
/// each line; `None` for the product's own prices.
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
    selection.check_pools(transaction, definition.building_capacity)?;
    let mut lines = selection.price(&catalogue)?;
    for (line, price) in lines.iter_mut().zip(prices.unwrap_or_default()) {
        let total = money::line_total(*price, line.quantity);
        line.unit_price = *price;
        line.total =
            total.ok_or_else(|| Refusal::new(RefusalCode::TooLarge, "the total is beyond what can be counted"))?;
        line.tax = money::contained_tax(line.total, catalogue.tax_rate(line.product));
    }
    let sale = sale_details(&catalogue, request, extras, &lines, transaction.rules)?;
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
    store(transaction, venue, &selection, booking)
}

/// Checks and prices the goods of a request, and returns them with the tax rates of its priced `lines`.
fn sale_details(
    catalogue: &Catalogue,
    request: &HoldRequest,
    extras: Option<&HoldExtras>,
    lines: &[Line],
    rules: Rules,
) -> Result<Option<Box<SaleDetails>>, Refusal> {
    let extras = extras.filter(|extras| !extras.goods.is_empty());
    if extras.is_none() && catalogue.definition.seller.is_none() {
        return Ok(None);
    }
    let mut sale = SaleDetails {
        tax_rates: tax_rates(catalogue, lines),
        ..SaleDetails::default()
    };
    if let Some(extras) = extras {
        sale.goods = goods::price(catalogue, extras, request.channel, rules)?;
        sale.offset_minutes = extras.offset_minutes;
        let totals = lines.iter().map(|line| line.total);
        let mut totals = totals.chain(sale.goods.iter().map(|good| good.total));
        totals.try_fold(0, i64::checked_add).ok_or_else(total_too_large)?;
    }
    Ok(Some(Box::new(sale)))
}

/// Refuses a hold that costs more than the buyer was shown.
fn check_total(catalogue: &Catalogue, lines: &[Line], sale: Option<&SaleDetails>, max: i64) -> Result<(), Refusal> {
    let goods = sale.into_iter().flat_map(|sale| &sale.goods);
    let total = lines.iter().map(|line| line.total).chain(goods.map(|good| good.total));
    let total = total.fold(0, i64::saturating_add);
    if total <= max {
        return Ok(());
    }
    let detail = "the booking costs more than max_total, and nothing is held; see total for the present price";
    Err(Refusal {
        total: Some(Box::new((total, catalogue.definition.currency.clone()))),
        ..Refusal::new(RefusalCode::PriceChanged, detail)
    })
}

/// The tax rates to store with newly priced lines. Only invoices need them, so a venue without a seller stores none.
pub(super) fn tax_rates(catalogue: &Catalogue, lines: &[Line]) -> Vec<u32> {
    if catalogue.definition.seller.is_none() {
        return Vec::new();
    }
    lines.iter().map(|line| catalogue.tax_rate(line.product)).collect()
}

/// The refusal of a total that overflows.
pub(crate) fn total_too_large() -> Refusal {
    Refusal::new(RefusalCode::TooLarge, "the total is beyond what can be counted")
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
    venue: VenueNo,
    selection: &Selection<'_>,
    booking: Booking,
) -> Result<RecordId, CommandError> {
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
    /// Like [`Selection::of`], for a hold. A hold with goods needs no slot line.
    fn of_hold(
        transaction: &mut Transaction<'_>,
        catalogue: &'a Catalogue,
        venue: VenueNo,
        request: &'a HoldRequest,
        extras: Option<&HoldExtras>,
    ) -> Result<Self, CommandError> {
        if request.lines.is_empty() && extras.is_some_and(|extras| !extras.goods.is_empty()) {
            return Ok(Self {
                lines: SmallVec::new(),
                demands: SmallVec::new(),
                now: transaction.now,
                rules: transaction.rules,
            });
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
        let lines = resolve(catalogue, venue, requests)?;
        let demands = find_slots(transaction, &lines)?;
        check_quantities(&lines)?;
        check_accompanied(&lines)?;
        check_claims(&lines)?;
        check_sale_open(&lines, &demands, channel, transaction.now)?;
        let (now, rules) = (transaction.now, transaction.rules);
        Ok(Self {
            lines,
            demands,
            now,
            rules,
        })
    }

    /// Checks that every pool has enough free places for the whole request.
    pub(crate) fn check_pools(&self, pools: &mut impl PoolRows, building_capacity: u32) -> Result<(), CommandError> {
        check_pools(pools, building_capacity, &self.lines, &self.demands)
    }

    /// Returns the lines with their prices, in order of the request.
    pub(crate) fn price(&self, catalogue: &Catalogue) -> Result<Lines, Refusal> {
        price(catalogue, &self.lines, &self.demands, self.now, self.rules)
    }
}

/// Limits the number of lines, and with it the cost of the later checks.
fn check_size(lines: &[LineRequest]) -> Result<(), Refusal> {
    if lines.is_empty() {
        return Err(Refusal::new(
            RefusalCode::QuantityOutOfRange,
            "a booking has at least one line; name a slot",
        ));
    }
    if lines.len() > MAX_LINES {
        let detail = format!("a booking has at most {MAX_LINES} lines; make several bookings");
        return Err(Refusal::new(RefusalCode::TooLarge, detail));
    }
    Ok(())
}

/// Finds the product and unit of each line.
fn resolve<'a>(
    catalogue: &'a Catalogue,
    venue: VenueNo,
    requests: &'a [LineRequest],
) -> Result<SmallVec<[ResolvedLine<'a>; 2]>, Refusal> {
    let mut problems = Problems::default();
    for (number, line) in requests.iter().enumerate() {
        if catalogue.product(&line.slot.product).is_none() {
            problems.add(number, None, format!("there is no product {}", line.slot.product));
        }
    }
    problems.refuse_if_any(
        RefusalCode::UnknownProduct,
        "the venue has no such product; look it up in its products",
    )?;
    let mut problems = Problems::default();
    let mut lines = SmallVec::with_capacity(requests.len());
    for (number, request) in requests.iter().enumerate() {
        let Some(position) = catalogue.product(&request.slot.product) else {
            continue;
        };
        let product = &catalogue.definition.products[position];
        let Some(unit) = catalogue.unit(position, &request.unit) else {
            problems.add(number, None, format!("{} has no unit {}", product.slug, request.unit));
            continue;
        };
        lines.push(ResolvedLine {
            request,
            position,
            product,
            unit: &product.units[unit],
            unit_number: catalogue.unit_numbers[position][unit],
            id: SlotId {
                venue,
                product: catalogue.product_numbers[position],
                start: request.slot.start,
            },
        });
    }
    problems.refuse_if_any(
        RefusalCode::UnknownUnit,
        "the product has no such unit; look it up in the venue's products",
    )?;
    Ok(lines)
}

/// Finds the slots, and adds up the places of lines for the same slot.
fn find_slots<'a>(
    transaction: &mut Transaction<'_>,
    lines: &[ResolvedLine<'a>],
) -> Result<SmallVec<[SlotDemand<'a>; 2]>, CommandError> {
    let mut problems = Problems::default();
    let mut demands: SmallVec<[SlotDemand<'a>; 2]> = SmallVec::new();
    for (number, line) in lines.iter().enumerate() {
        let slot = transaction.slot(line.id)?;
        // The UTC offset is part of a slot's id: the same instant with another offset names no slot.
        let Some(slot) = slot.filter(|slot| slot.offset_minutes == line.request.slot.offset_minutes) else {
            problems.add(number, None, "there is no slot at this time");
            continue;
        };
        // `mutant!`: a deliberate bug that only the simulator activates, to check that its tests find it.
        let pax = if mutant!(FamilyCountsAsOne) { 1 } else { line.unit.pax };
        let places = line.request.quantity.saturating_mul(pax);
        match demands.iter_mut().find(|demand| demand.id == line.id) {
            Some(demand) => demand.places = demand.places.saturating_add(places),
            None => demands.push(SlotDemand {
                id: line.id,
                slot,
                product: line.product,
                places,
            }),
        }
    }
    problems.refuse_if_any(
        RefusalCode::UnknownSlot,
        "there is no such slot; look it up in availability",
    )?;
    Ok(demands)
}

/// Checks quantities for each line, unit and product, and the number of persons.
fn check_quantities(lines: &[ResolvedLine<'_>]) -> Result<(), Refusal> {
    let mut problems = Problems::default();
    for (number, line) in lines.iter().enumerate() {
        if line.request.quantity == 0 {
            problems.add(number, None, "a line is of at least one");
            continue;
        }
        let sum = |same: &dyn Fn(&ResolvedLine<'_>) -> bool| -> u64 {
            let quantities = lines
                .iter()
                .filter(|other| same(other))
                .map(|other| u64::from(other.request.quantity));
            quantities.sum()
        };
        let of_product = sum(&|other| other.position == line.position);
        let of_unit = sum(&|other| other.position == line.position && other.unit_number == line.unit_number);
        let (min, max) = (line.product.min_units_per_booking, line.product.max_units_per_booking);
        if let Some(unit_limit) = line.unit.max_quantity.filter(|max| of_unit > u64::from(*max)) {
            let detail = format!("at most {unit_limit} of {} in a booking", line.unit.slug);
            problems.add(number, Some(unit_limit), detail);
        } else if of_product > u64::from(max) {
            problems.add(
                number,
                Some(max),
                format!("at most {max} of {} in a booking", line.product.slug),
            );
        } else if of_product < u64::from(min) {
            problems.add(
                number,
                Some(min),
                format!("at least {min} of {} in a booking", line.product.slug),
            );
        }
    }
    problems.refuse_if_any(
        RefusalCode::QuantityOutOfRange,
        "too few or too many; see the lines for the bounds",
    )?;
    let persons: u64 = lines
        .iter()
        .map(|line| u64::from(line.request.quantity) * u64::from(line.unit.pax))
        .sum();
    if persons > MAX_PERSONS {
        let detail = format!("a booking is for at most {MAX_PERSONS} persons; make several bookings");
        return Err(Refusal::new(RefusalCode::TooLarge, detail));
    }
    Ok(())
}

/// Checks that accompanied units (such as children) have company in the same slot.
fn check_accompanied(lines: &[ResolvedLine<'_>]) -> Result<(), Refusal> {
    let mut problems = Problems::default();
    for (number, line) in lines.iter().enumerate() {
        let companions = &line.unit.accompanied_by;
        let has_company = companions.is_empty()
            || lines
                .iter()
                .any(|other| other.id == line.id && companions.contains(&other.unit.slug));
        if !has_company {
            let detail = format!("{} comes with one of: {}", line.unit.slug, companions.join(", "));
            problems.add(number, None, detail);
        }
    }
    problems.refuse_if_any(
        RefusalCode::NotAccompanied,
        "a unit needs another one beside it in the same slot; add it",
    )
}

/// Checks that lines have the claim that their unit requires, such as a membership.
fn check_claims(lines: &[ResolvedLine<'_>]) -> Result<(), Refusal> {
    let mut problems = Problems::default();
    for (number, line) in lines.iter().enumerate() {
        let Some(required) = &line.unit.requires else { continue };
        let claim = line.request.claim.as_deref().and_then(|claim| claim.split_once(':'));
        if claim.is_none_or(|(kind, _)| kind != required) {
            problems.add(number, None, format!("{} requires {required}", line.unit.slug));
        }
    }
    problems.refuse_if_any(
        RefusalCode::ClaimRequired,
        "a unit is for those who can show a claim; send it with the line, or choose another unit",
    )
}

/// Checks that the slots can be sold now: not past, on sale, open, and not called off (a tour that had too few visitors
/// at its cutoff).
fn check_sale_open(
    lines: &[ResolvedLine<'_>],
    demands: &[SlotDemand<'_>],
    channel: Channel,
    now: Timestamp,
) -> Result<(), Refusal> {
    let has_begun = |demand: &SlotDemand<'_>| pools::is_past(demand.product, demand.id, &demand.slot, channel, now);
    let is_not_on_sale = |demand: &SlotDemand<'_>| !pools::is_on_sale(demand.product, now);
    let is_closed = |demand: &SlotDemand<'_>| demand.slot.is_closed();
    let is_called_off = |demand: &SlotDemand<'_>| pools::is_called_off(demand.product, demand.id, &demand.slot, now);
    let refuse = |wrong: &dyn Fn(&SlotDemand<'_>) -> bool, code, of_line: &str, detail: &str| {
        let mut problems = Problems::default();
        for demand in demands.iter().filter(|demand| wrong(demand)) {
            for (number, _) in lines.iter().enumerate().filter(|(_, line)| line.id == demand.id) {
                problems.add(number, None, of_line);
            }
        }
        problems.0.sort_by_key(|problem| problem.line);
        problems.refuse_if_any(code, detail)
    };
    // Nearly every hold passes, so the lists of lines are built only for a refusal.
    if demands.iter().any(has_begun) {
        let detail = "the slot has begun; choose a later one";
        refuse(&has_begun, RefusalCode::SlotInPast, "the slot has begun", detail)?;
    }
    if demands.iter().any(is_not_on_sale) {
        let detail = "the product's sale has not begun; see on_sale of the product";
        refuse(
            &is_not_on_sale,
            RefusalCode::NotOnSale,
            "the sale has not begun",
            detail,
        )?;
    }
    if demands.iter().any(is_closed) {
        let detail = "the slot is closed; choose another one";
        refuse(&is_closed, RefusalCode::SlotClosed, "the slot is closed", detail)?;
    }
    if demands.iter().any(is_called_off) {
        let detail = "too few had booked the tour when it was decided; choose another one";
        refuse(
            &is_called_off,
            RefusalCode::SlotClosed,
            "the tour does not take place",
            detail,
        )?;
    }
    Ok(())
}

/// Checks that every pool has enough free places for the whole request.
fn check_pools(
    pools: &mut impl PoolRows,
    building_capacity: u32,
    lines: &[ResolvedLine<'_>],
    demands: &[SlotDemand<'_>],
) -> Result<(), CommandError> {
    let mut problems = Problems::default();
    for (position, demand) in demands.iter().enumerate() {
        let free = pools::free_places(pools, building_capacity, demands, position)?;
        if free.enough {
            continue;
        }
        for (number, line) in lines.iter().enumerate().filter(|(_, line)| line.id == demand.id) {
            let left = free.left / line.unit.pax.max(1);
            problems.add(number, Some(left), format!("{left} left"));
        }
    }
    problems.0.sort_by_key(|problem| problem.line);
    problems.refuse_if_any(
        RefusalCode::SoldOut,
        "not enough places are left for all lines together; see what is left for each",
    )?;
    Ok(())
}

/// Returns the lines with their prices at `now`, in order of the request.
fn price(
    catalogue: &Catalogue,
    lines: &[ResolvedLine<'_>],
    demands: &[SlotDemand<'_>],
    now: Timestamp,
    rules: Rules,
) -> Result<Lines, Refusal> {
    let too_large = || Refusal::new(RefusalCode::TooLarge, "the total is beyond what can be counted");
    let mut sum = 0i64;
    let mut sold = Lines::with_capacity(lines.len());
    for line in lines {
        let slot = demands
            .iter()
            .find(|demand| demand.id == line.id)
            .map(|demand| &demand.slot);
        let offset_minutes = slot.map_or(0, |slot| slot.offset_minutes);
        let sale = Sale {
            start: line.id.start,
            offset_minutes,
            capacity: slot.map_or(0, |slot| slot.capacity()),
            confirmed: slot.map_or(0, |slot| slot.confirmed),
            now,
        };
        let step = match line.product.pricing.rules[..] {
            [] => 1,
            _ => catalogue.payable(rules).step,
        };
        let unit_price = pricing::unit_price(line.product, line.unit, &sale, step);
        let total = money::line_total(unit_price, line.request.quantity).ok_or_else(too_large)?;
        sum = sum.checked_add(total).ok_or_else(too_large)?;
        sold.push(Line {
            product: line.id.product,
            unit: line.unit_number,
            start: line.id.start,
            offset_minutes,
            quantity: line.request.quantity,
            pax: line.unit.pax,
            unit_price,
            total,
            tax: money::contained_tax(total, line.product.tax_rate(&catalogue.definition)),
            cancelled: false,
        });
    }
    Ok(sold)
}
