//! Counts what bookings take from each pool: the places of a slot, the building's capacity in intervals of five
//! minutes, and the guides of a product.
//!
//! The count shares no code with the product and trusts no stored counter. Several invariants use it, for example
//! `capacity` to find overbooking, and `linearizable::witness` to check whether refusals were right.

mod limits;
mod venue;

use std::collections::BTreeMap;

use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::command::{LineRequest, Operation, SlotChange};
use rotunda_booking::goods::FIRST_LINE;
use rotunda_booking::ids::{BookingId, SlotRef, VenueNo};
use rotunda_booking::outcome::{BookingView, Outcome};
use rotunda_booking::time::{ServiceDay, Timestamp};
use rustc_hash::FxHashMap;

use self::limits::Sale;
use super::evidence::{Step, catalogue_of};
use super::leg_changes::LegChange;
use super::overrule::Part;

/// Length of the intervals (buckets) in which visitors and guides are counted, in milliseconds.
const BUCKET: i64 = 5 * 60 * 1000;

/// All pools of one shard.
#[derive(Debug, Default)]
pub(super) struct Pools {
    venues: BTreeMap<VenueNo, Venue>,
    /// What each booking takes.
    taken: FxHashMap<BookingId, Taken>,
}

#[derive(Debug, Default)]
struct Venue {
    definition: Option<VenueDefinition>,
    slots: FxHashMap<String, BTreeMap<Timestamp, Slot>>,
    /// By product and day: when each batch is released.
    releases: BTreeMap<(String, ServiceDay), Vec<Timestamp>>,
    /// Persons in the building, by interval.
    building: FxHashMap<i64, i64>,
    /// By product and interval: number of slots that have visitors. Each such slot is a tour and needs a guide.
    tours: FxHashMap<String, FxHashMap<i64, usize>>,
}

/// One slot.
#[derive(Clone, Copy, Debug)]
pub(super) struct Slot {
    day: ServiceDay,
    /// When admission ends.
    end: Timestamp,
    /// When the visitors leave the building.
    occupies_until: Timestamp,
    /// Capacity by the catalogue.
    planned: u32,
    /// Capacity that an operator has set instead.
    operator_capacity: Option<u32>,
    /// An operator has closed the slot for new bookings.
    closed: bool,
    /// The catalogue no longer has the slot. It is kept because it has bookings.
    dropped: bool,
    /// Persons with a hold.
    pub(super) held: i64,
    /// Persons with a confirmed booking.
    pub(super) confirmed: i64,
}

/// What a booking takes, line by line.
#[derive(Debug)]
struct Taken {
    lines: Vec<Place>,
    /// True once the booking is confirmed.
    sold: bool,
    sale: Sale,
}

/// Persons in a slot; zero if the line was cancelled.
#[derive(Clone, Debug)]
struct Place {
    slot: SlotRef,
    persons: i64,
}

/// Persons that a request adds to a slot.
struct Requested<'a> {
    name: &'a SlotRef,
    slot: &'a Slot,
    persons: i64,
}

impl Requested<'_> {
    /// The intervals in which the visitors are in the building.
    fn buckets(&self) -> std::ops::Range<i64> {
        buckets(self.name.start, self.slot.occupies_until)
    }

    /// True if these are the slot's first visitors, who need a guide.
    fn starts_tour(&self) -> bool {
        self.slot.used() == 0 && self.persons > 0
    }
}

impl Taken {
    /// The persons of all lines, summed for each slot.
    fn places(&self) -> Vec<Place> {
        let mut places: Vec<Place> = Vec::with_capacity(self.lines.len());
        for line in self.lines.iter().filter(|line| line.persons > 0) {
            match places.iter_mut().find(|place| place.slot == line.slot) {
                Some(place) => place.persons += line.persons,
                None => places.push(line.clone()),
            }
        }
        places
    }
}

impl Slot {
    /// Number of places.
    pub(super) fn capacity(&self) -> i64 {
        i64::from(self.operator_capacity.unwrap_or(self.planned))
    }

    /// The service day.
    pub(super) fn day(&self) -> ServiceDay {
        self.day
    }

    /// When admission ends.
    pub(super) fn end(&self) -> Timestamp {
        self.end
    }

    /// Persons with a hold or a confirmed booking.
    pub(super) fn used(&self) -> i64 {
        self.held + self.confirmed
    }
}

impl Pools {
    /// Updates the pools by the places that a command took and returned.
    pub(super) fn follow(&mut self, step: &Step) {
        let Some(outcome) = step.effect() else { return };
        step.parts.iter().for_each(|part| self.release_part(part));
        for change in &step.legs {
            match change {
                LegChange::Held(view) => self.hold(step.command.venue, view),
                LegChange::Sold(view) => self.sell(view.id),
                LegChange::Returned(booking) => self.release(*booking),
                LegChange::Cancelled(booking, lines) => self.release_lines(*booking, lines),
                LegChange::Exchanged(view) => {
                    self.release(view.id);
                    self.hold(step.command.venue, view);
                    self.sell(view.id);
                }
                LegChange::Extended(_) | LegChange::Pinned(_) => {}
            }
        }
        match (&step.command.operation, outcome) {
            (operation, Outcome::Imported { changed: true, .. }) => {
                self.venue(step.command.venue).definition = catalogue_of(operation).cloned();
            }
            (Operation::SetSlots(plan), Outcome::SlotsSet { .. }) => self.venue(step.command.venue).plan(plan),
            (Operation::ChangeSlot { slot, change }, Outcome::SlotChanged(_)) => {
                if let Some(slot) = self.venue(step.command.venue).slot_mut(slot) {
                    match change {
                        SlotChange::Capacity(capacity) => slot.operator_capacity = Some(*capacity),
                        SlotChange::Closed(closed) => slot.closed = *closed,
                    }
                }
            }
            (Operation::Hold(_) | Operation::HoldWith(..), Outcome::Booking(view)) => {
                self.hold(step.command.venue, view)
            }
            (Operation::Confirm { booking, .. }, Outcome::Booking(_)) => self.sell(*booking),
            (Operation::Release { booking }, Outcome::Booking(_)) => self.release(*booking),
            (Operation::Cancel { booking, lines, .. }, Outcome::Booking(_)) => self.release_lines(*booking, lines),
            (Operation::Rebook { booking, .. }, Outcome::Rebooked { booking: view, .. }) => {
                self.release(*booking);
                self.hold(step.command.venue, view);
                self.sell(view.id);
            }
            (Operation::Expire { .. }, _) => step.expired.iter().for_each(|id| self.release(*id)),
            _ => {}
        }
    }

    /// Describes each pool of a booking that is above its capacity now that the booking has its places.
    pub(super) fn above_capacity(&self, hold: BookingId) -> Vec<String> {
        let mut found = Vec::new();
        let (Some(taken), Some(venue)) = (self.taken.get(&hold), self.venues.get(&hold.venue)) else {
            return found;
        };
        let Some(definition) = &venue.definition else {
            return vec!["a hold at a venue without a catalogue".to_owned()];
        };
        for place in &taken.places() {
            let name = &place.slot;
            let Some(slot) = venue.slot(name) else {
                found.push(format!("a booking in slot {name}, which was never planned"));
                continue;
            };
            if slot.used() > slot.capacity() {
                let (used, capacity) = (slot.used(), slot.capacity());
                found.push(format!(
                    "OVERBOOKED: slot {name} of {} has {used} of {capacity}",
                    definition.slug
                ));
            }
            let most = i64::from(definition.building_capacity);
            let fullest = buckets(name.start, slot.occupies_until).map(|bucket| (venue.inside(bucket), bucket));
            if let Some((inside, bucket)) = fullest.max().filter(|(inside, _)| *inside > most) {
                let at = Timestamp(bucket * BUCKET).to_rfc3339(0);
                found.push(format!(
                    "OVERBOOKED: the building of {} has {inside} of {most} at {at}",
                    definition.slug
                ));
            }
            let began = slot.used() == place.persons && place.persons > 0;
            if let (true, Some(guides)) = (began, venue.guides(&name.product)) {
                let tours = buckets(name.start, slot.occupies_until).map(|bucket| venue.tours(&name.product, bucket));
                if let Some(tours) = tours.max().filter(|tours| *tours > guides) {
                    found.push(format!(
                        "OVERBOOKED: {tours} tours of {} at once with {guides} guides",
                        name.product
                    ));
                }
            }
        }
        found
    }

    /// True if all pools have room for all lines together. `None` if a slot or the venue is unknown.
    pub(super) fn fits(&self, venue: VenueNo, lines: &[LineRequest]) -> Option<bool> {
        let venue = self.venues.get(&venue)?;
        let definition = venue.definition.as_ref()?;
        let mut requests: Vec<Requested<'_>> = Vec::new();
        for line in lines {
            let slot = venue.slot(&line.slot)?;
            let persons = i64::from(line.quantity) * venue.pax(&line.slot.product, &line.unit);
            match requests.iter_mut().find(|request| *request.name == line.slot) {
                Some(request) => request.persons += persons,
                None => requests.push(Requested {
                    name: &line.slot,
                    slot,
                    persons,
                }),
            }
        }
        Some(requests.iter().all(|request| {
            let building_has_room = request.buckets().all(|bucket| {
                let present = requests.iter().filter(|other| other.buckets().contains(&bucket));
                let persons: i64 = present.map(|other| other.persons).sum();
                venue.inside(bucket) + persons <= i64::from(definition.building_capacity)
            });
            let product = &request.name.product;
            let guides = venue.guides(product).filter(|_| request.starts_tour());
            let has_guide = guides.is_none_or(|guides| {
                request.buckets().all(|bucket| {
                    let started = requests.iter().filter(|other| {
                        other.name.product == *product && other.starts_tour() && other.buckets().contains(&bucket)
                    });
                    venue.tours(product, bucket) + started.count() <= guides
                })
            });
            let slot_has_room = request.slot.used() + request.persons <= request.slot.capacity();
            slot_has_room && building_has_room && has_guide
        }))
    }

    /// As [`Pools::fits`], for a rebooking: the places that the booking has now count as free.
    pub(super) fn fits_instead(&mut self, booking: BookingId, lines: &[LineRequest]) -> Option<bool> {
        let taken = self.taken.remove(&booking)?;
        self.add_or_remove(booking.venue, &taken, -1);
        let fits = self.fits(booking.venue, lines);
        self.add_or_remove(booking.venue, &taken, 1);
        self.taken.insert(booking, taken);
        fits
    }

    /// Number of persons that can still be booked in a slot at `now`, the timestamp of a log entry. `None` if the slot
    /// is unknown.
    pub(super) fn vacancies(&self, venue: VenueNo, name: &SlotRef, now: Timestamp) -> Option<i64> {
        let venue = self.venues.get(&venue)?;
        let definition = venue.definition.as_ref()?;
        let slot = venue.slot(name)?;
        if slot.closed || slot.dropped || now >= slot.end {
            return Some(0);
        }
        let mut left = slot.capacity() - slot.used();
        let guides = venue.guides(&name.product).filter(|_| slot.used() == 0);
        for bucket in buckets(name.start, slot.occupies_until) {
            left = left.min(i64::from(definition.building_capacity) - venue.inside(bucket));
            if guides.is_some_and(|guides| venue.tours(&name.product, bucket) >= guides) {
                left = 0;
            }
        }
        Some(left.max(0))
    }

    /// The counts of a slot.
    pub(super) fn slot(&self, venue: VenueNo, name: &SlotRef) -> Option<&Slot> {
        self.venues.get(&venue)?.slot(name)
    }

    /// The venue's current catalogue.
    pub(super) fn definition(&self, venue: VenueNo) -> Option<&VenueDefinition> {
        self.venues.get(&venue)?.definition.as_ref()
    }

    /// Number of persons in a booking.
    pub(super) fn persons(&self, booking: BookingId) -> i64 {
        let lines = self.taken.get(&booking).map(|taken| taken.lines.iter());
        lines.into_iter().flatten().map(|line| line.persons).sum()
    }

    /// Number of persons that one unit admits. A unit is a kind of ticket, such as a family ticket.
    pub(super) fn pax(&self, venue: VenueNo, product: &str, unit: &str) -> i64 {
        self.venues.get(&venue).map_or(1, |venue| venue.pax(product, unit))
    }

    /// The highest utilization of any slot in percent, and the number of full slots.
    pub(super) fn fullest(&self) -> (i64, u64) {
        let slots = self.venues.values().flat_map(|venue| venue.slots.values());
        let slots = slots.flat_map(BTreeMap::values).filter(|slot| slot.capacity() > 0);
        slots.fold((0, 0), |(most, full), slot| {
            let share = slot.used() * 100 / slot.capacity();
            (most.max(share), full + u64::from(share >= 100))
        })
    }

    fn venue(&mut self, venue: VenueNo) -> &mut Venue {
        self.venues.entry(venue).or_default()
    }

    fn hold(&mut self, number: VenueNo, view: &BookingView) {
        let taken = self.venue(number).taken_by(view);
        self.add_or_remove(number, &taken, 1);
        self.taken.insert(view.id, taken);
    }

    fn sell(&mut self, id: BookingId) {
        let (Some(taken), Some(venue)) = (self.taken.get_mut(&id), self.venues.get_mut(&id.venue)) else {
            return;
        };
        if std::mem::replace(&mut taken.sold, true) {
            return;
        }
        for line in &taken.lines {
            let move_over = |slot: &mut Slot, persons| {
                slot.held -= persons;
                slot.confirmed += persons;
            };
            venue.shift(line, move_over, 0);
        }
    }

    /// Returns a booking's places. A second call for the same booking changes nothing; the invariant
    /// `capacity_returned` reports bookings that return their places twice.
    fn release(&mut self, id: BookingId) {
        if let Some(taken) = self.taken.remove(&id) {
            self.add_or_remove(id.venue, &taken, -1);
        }
    }

    /// Returns the places of some lines, or of all remaining ones if none is given.
    fn release_lines(&mut self, id: BookingId, lines: &[u16]) {
        let Some(mut taken) = self.taken.remove(&id) else {
            return;
        };
        let mut back = Taken {
            lines: Vec::new(),
            sold: taken.sold,
            sale: taken.sale.clone(),
        };
        for (number, line) in (0..).zip(&mut taken.lines) {
            if lines.is_empty() || lines.contains(&number) {
                back.lines.push(line.clone());
                line.persons = 0;
            }
        }
        for (number, (_, quantity)) in (FIRST_LINE..).zip(&mut taken.sale.goods) {
            if lines.is_empty() || lines.contains(&number) {
                *quantity = 0;
            }
        }
        self.add_or_remove(id.venue, &back, -1);
        if taken.lines.iter().any(|line| line.persons > 0) || taken.sale.goods.iter().any(|good| good.1 > 0) {
            self.taken.insert(id, taken);
        }
    }

    fn release_part(&mut self, part: &Part) {
        let line = self
            .taken
            .get_mut(&part.booking)
            .and_then(|taken| taken.lines.get_mut(usize::from(part.line)));
        if let (Some(line), Some(venue)) = (line, self.venues.get_mut(&part.booking.venue)) {
            let (slot, persons) = (line.slot.clone(), part.tickets.len() as i64);
            line.persons -= persons;
            venue.shift(&Place { slot, persons }, |slot, persons| slot.confirmed -= persons, -1);
        }
    }

    /// Takes the places, or returns them if `sign` is -1.
    fn add_or_remove(&mut self, venue: VenueNo, taken: &Taken, sign: i64) {
        let Some(venue) = self.venues.get_mut(&venue) else {
            return;
        };
        for line in taken.lines.iter().filter(|line| line.persons > 0) {
            let change = |slot: &mut Slot, persons| {
                let pool = if taken.sold {
                    &mut slot.confirmed
                } else {
                    &mut slot.held
                };
                *pool += sign * persons;
            };
            venue.shift(line, change, sign);
        }
    }
}

/// The intervals between two times, including those that are only partly covered.
fn buckets(from: Timestamp, until: Timestamp) -> std::ops::Range<i64> {
    if until <= from {
        return 0..0;
    }
    from.0.div_euclid(BUCKET)..(until.0 - 1).div_euclid(BUCKET) + 1
}
