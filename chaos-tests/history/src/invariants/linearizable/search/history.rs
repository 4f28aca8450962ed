//! Prepares the operations on each slot for the search: bookings and numbers of persons, without log indexes.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::command::Operation;
use rotunda_booking::ids::{BookingId, CommandKey, SlotRef, VenueNo};
use rotunda_booking::outcome::BookingStatus;
use rotunda_booking::time::Timestamp;
use rustc_hash::FxHashMap;

use crate::invariants::evidence::Evidence;
use crate::invariants::leg_changes::LegChange;
use crate::lines::{Op, OpKind, OpOutcome};

/// All slots that can be searched.
pub(super) struct Slots {
    pub(super) slots: Vec<Slot>,
    /// Number of skipped slots: those whose capacity changed, those with legs of orders, and those whose number of
    /// persons is uncertain because the outcome of a rebooking or partial cancellation is unknown.
    pub(super) left_out: u64,
}

/// A slot with all operations on it.
pub(super) struct Slot {
    pub(super) venue: VenueNo,
    pub(super) name: SlotRef,
    pub(super) capacity: u32,
    /// True if only the slot's own places limit its sales, not the building or the guides.
    pub(super) is_only_limit: bool,
    /// Number of bookings. Operations refer to them by position.
    pub(super) bookings: usize,
    /// The operations, ordered by the time they were sent.
    pub(super) operations: Vec<SlotOperation>,
}

/// An operation on a slot.
#[derive(Clone, Copy, Debug)]
pub(super) struct SlotOperation {
    pub(super) invoked: u64,
    /// The operation took effect before this time; `u64::MAX` if that is unknown.
    pub(super) returned: u64,
    pub(super) event: Event,
    /// False if the operation may never have taken effect.
    pub(super) required: bool,
    /// Line in the history; 0 for the expiry of a hold, which has no line.
    pub(super) line: u64,
}

/// The operation and its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// This many persons got a hold.
    Hold { booking: usize, persons: u32 },
    /// A hold for this many persons was refused as sold out.
    SoldOut { persons: u32 },
    /// A booking changed its state, or kept it when a hold was extended.
    Change {
        booking: usize,
        from: BookingStatus,
        to: BookingStatus,
    },
    /// The number of persons of a confirmed booking in this slot changed, because lines were cancelled or rebooked.
    Resize { booking: usize, persons: u32 },
    /// A read or a refusal showed a booking in this state.
    Seen { booking: usize, status: BookingStatus },
}

/// A slot in the catalogue's plan.
struct Planned {
    capacity: u32,
    /// When the slot's visitors leave the building.
    occupies_until: Timestamp,
    /// The slot's capacity changed during the run, an operator changed the slot, or orders took places, whose requests
    /// the search does not know.
    changed: bool,
}

type Plans = BTreeMap<(VenueNo, String), BTreeMap<Timestamp, Planned>>;

/// Divides the operations of a history by slot.
pub(super) fn partition(evidence: &Evidence<'_>) -> Slots {
    let (plans, definitions) = plans(evidence);
    let operations = deduplicated(evidence);
    let mut slots: BTreeMap<(VenueNo, SlotRef), Vec<&Request<'_>>> = BTreeMap::new();
    let mut of_booking: FxHashMap<BookingId, Vec<(VenueNo, SlotRef)>> = FxHashMap::default();
    let mut uncertain: BTreeSet<(VenueNo, SlotRef)> = BTreeSet::new();
    // The operations on a booking count for every slot that the booking ever had. In a slot that it gets only by a
    // rebooking, it has no persons before.
    for request in operations.iter().filter(|request| takes_places(request.op)) {
        let op = request.op;
        let venue = op.request.venue.as_ref().and_then(|slug| evidence.venues.get(slug));
        for (venue, slot) in venue
            .into_iter()
            .flat_map(|venue| slots_named(op).into_iter().map(|slot| (*venue, slot)))
        {
            match op.booking() {
                Some(id) => {
                    let known = of_booking.entry(id).or_default();
                    if !known.contains(&(venue, slot.clone())) {
                        known.push((venue, slot.clone()));
                    }
                }
                None => slots.entry((venue, slot.clone())).or_default().push(request),
            }
        }
    }
    for request in &operations {
        let slots_of = request.op.booking().and_then(|id| of_booking.get(&id));
        for slot in slots_of.into_iter().flatten() {
            slots.entry(slot.clone()).or_default().push(request);
            if request.op.outcome == OpOutcome::Unknown && resizes(request.op) {
                uncertain.insert(slot.clone());
            }
        }
    }
    let mut left_out = 0;
    let mut found = Vec::new();
    for ((venue, name), ops) in slots {
        let of_product = plans.get(&(venue, name.product.clone()));
        let planned = of_product.and_then(|slots| slots.get(&name.start));
        let (Some(planned), Some(definition)) = (planned, definitions.get(&venue)) else {
            continue;
        };
        if planned.changed || uncertain.contains(&(venue, name.clone())) {
            left_out += 1;
            continue;
        }
        let mut slot = Slot {
            venue,
            capacity: planned.capacity,
            is_only_limit: is_only_limit(venue, definition, &plans, &name, planned),
            name,
            bookings: 0,
            operations: Vec::new(),
        };
        slot.fill(definition, &ops);
        found.push(slot);
    }
    Slots { slots: found, left_out }
}

/// An operation with the time of its first attempt.
struct Request<'a> {
    invoked: u64,
    op: &'a Op,
}

/// One operation for each key. Retries are the same operation, which took effect between the first attempt and the
/// first definite response.
fn deduplicated<'a>(evidence: &Evidence<'a>) -> Vec<Request<'a>> {
    let mut requests: Vec<Request<'a>> = Vec::with_capacity(evidence.saved.operations.len());
    let mut by_key: FxHashMap<CommandKey, usize> = FxHashMap::default();
    for op in &evidence.saved.operations {
        let key = op.command_key().filter(|_| op.code() != "idempotency_key_reused");
        let Some(known) = key.and_then(|key| by_key.get(&key).copied()) else {
            if let Some(key) = key {
                by_key.insert(key, requests.len());
            }
            let invoked = op.invoked_ns;
            requests.push(Request { invoked, op });
            continue;
        };
        let known = &mut requests[known];
        known.invoked = known.invoked.min(op.invoked_ns);
        // Prefer a response from a log, then a rejection, then none.
        let priority = |op: &Op| {
            (
                op.index.is_some(),
                op.outcome != OpOutcome::Unknown,
                Reverse(op.returned_ns),
            )
        };
        if priority(op) > priority(known.op) {
            known.op = op;
        }
    }
    requests
}

fn plans(evidence: &Evidence<'_>) -> (Plans, BTreeMap<VenueNo, VenueDefinition>) {
    let mut plans: Plans = BTreeMap::new();
    let mut definitions = BTreeMap::new();
    for (_, step) in evidence.steps() {
        let venue = step.command.venue;
        match (&step.command.operation, step.effect()) {
            (Operation::ImportVenue(definition), Some(_)) => {
                definitions.insert(venue, (**definition).clone());
            }
            (Operation::SetSlots(plan), Some(_)) => {
                let slots = plans.entry((venue, plan.product.clone())).or_default();
                for spec in &plan.slots {
                    let planned = slots.entry(spec.start).or_insert(Planned {
                        capacity: spec.capacity,
                        occupies_until: spec.occupies_until,
                        changed: false,
                    });
                    planned.changed |= planned.capacity != spec.capacity;
                }
            }
            (Operation::ChangeSlot { slot, .. }, Some(_)) => {
                let slots = plans.entry((venue, slot.product.clone())).or_default();
                if let Some(planned) = slots.get_mut(&slot.start) {
                    planned.changed = true;
                }
            }
            _ => {}
        }
        for change in &step.legs {
            let (LegChange::Held(view) | LegChange::Exchanged(view)) = change else {
                continue;
            };
            for line in &view.lines {
                let slots = plans.entry((venue, line.slot.product.clone())).or_default();
                if let Some(planned) = slots.get_mut(&line.slot.start) {
                    planned.changed = true;
                }
            }
        }
    }
    (plans, definitions)
}

/// True if no guides, building, stock, or places of a channel or batch can run out before the slot's places do.
fn is_only_limit(venue: VenueNo, definition: &VenueDefinition, plans: &Plans, name: &SlotRef, slot: &Planned) -> bool {
    let is_limited = |product: &str| {
        let mut products = definition.products.iter().filter(|known| known.slug == product);
        products.any(|product| product.guides.is_some() || product.offer.limits_slots())
    };
    let venues = plans
        .iter()
        .filter(|((of, _), _)| *of == venue)
        .flat_map(|(_, slots)| slots);
    let overlapping =
        venues.filter(|(start, other)| **start < slot.occupies_until && other.occupies_until > name.start);
    let persons: u64 = overlapping.map(|(_, other)| u64::from(other.capacity)).sum();
    let has_stock = definition.goods.iter().any(|good| good.stock.is_some());
    !has_stock && !is_limited(&name.product) && persons <= u64::from(definition.building_capacity)
}

fn takes_places(op: &Op) -> bool {
    matches!(op.op, OpKind::Hold | OpKind::Rebook)
}

/// True if the operation changes a booking's number of persons in a slot but leaves it confirmed.
fn resizes(op: &Op) -> bool {
    op.op == OpKind::Rebook || (op.op == OpKind::Cancel && (!op.request.cancel.is_empty() || op.request.overruled))
}

/// The slots in an operation's request and response.
fn slots_named(op: &Op) -> Vec<&SlotRef> {
    let mut slots_named: Vec<&SlotRef> = Vec::new();
    let response = op
        .response
        .iter()
        .flat_map(|response| &response.lines)
        .map(|line| &line.slot);
    // Other checks find responses that do not match their request. Here the slots of request and response count.
    for slot in op.request.lines.iter().map(|line| &line.slot).chain(response) {
        if !slots_named.contains(&slot) {
            slots_named.push(slot);
        }
    }
    slots_named
}

impl Slot {
    /// Converts the requests into operations on this slot.
    fn fill(&mut self, definition: &VenueDefinition, requests: &[&Request<'_>]) {
        let mut numbers: FxHashMap<BookingId, usize> = FxHashMap::default();
        for Request { invoked, op } in requests.iter().filter(|request| request.op.op == OpKind::Hold) {
            let lines = op.request.lines.iter();
            let persons = self.persons(
                definition,
                lines.map(|line| (&line.slot, line.unit.as_str(), line.quantity)),
            );
            let several = slots_named(op).len() > 1;
            let event = match (
                op.outcome,
                op.code(),
                op.response.as_ref().and_then(|response| response.id),
            ) {
                (OpOutcome::Ok, _, Some(id)) => {
                    let booking = self.new_booking();
                    numbers.insert(id, booking);
                    Event::Hold { booking, persons }
                }
                (OpOutcome::Unknown, ..) => Event::Hold {
                    booking: self.new_booking(),
                    persons,
                },
                // If a hold has several slots, any of them may be the one that is sold out.
                (OpOutcome::Fail, "sold_out", _) if self.is_only_limit && !several => Event::SoldOut { persons },
                _ => continue,
            };
            self.add(*invoked, op, event);
            if let Event::Hold { booking, .. } = event {
                // A hold may expire at any time after it was sent. An expiry has no request and no response in the
                // history.
                self.operations.push(SlotOperation {
                    invoked: *invoked,
                    returned: u64::MAX,
                    event: Event::Change {
                        booking,
                        from: BookingStatus::Held,
                        to: BookingStatus::Expired,
                    },
                    required: false,
                    line: 0,
                });
            }
        }
        for Request { invoked, op } in requests.iter().filter(|request| request.op.op != OpKind::Hold) {
            let Some(booking) = op.booking().and_then(|id| numbers.get(&id).copied()) else {
                continue;
            };
            let still_confirmed =
                op.response.as_ref().and_then(|response| response.status) == Some(BookingStatus::Confirmed);
            let event = if op.outcome == OpOutcome::Ok && resizes(op) && still_confirmed {
                let lines = op.response.iter().flat_map(|response| &response.lines);
                let live = lines.filter(|line| !line.cancelled);
                let live = live.map(|line| (&line.slot, line.unit.as_str(), line.quantity));
                let persons = self.persons(definition, live);
                Some(Event::Resize { booking, persons })
            } else if op.outcome == OpOutcome::Ok && op.request.overruled {
                // The booking may have been cancelled before, so that the manager only returned its fees.
                let (from, to) = (BookingStatus::Confirmed, BookingStatus::Cancelled);
                self.operations.push(SlotOperation {
                    invoked: *invoked,
                    returned: u64::MAX,
                    event: Event::Change { booking, from, to },
                    required: false,
                    line: op.line,
                });
                Some(Event::Seen { booking, status: to })
            } else {
                shown_by(op, booking)
            };
            if let Some(event) = event {
                self.add(*invoked, op, event);
            }
        }
        self.operations.sort_by_key(|op| (op.invoked, op.line));
    }

    fn new_booking(&mut self) -> usize {
        self.bookings += 1;
        self.bookings - 1
    }

    fn add(&mut self, invoked: u64, op: &Op, event: Event) {
        let known = op.outcome != OpOutcome::Unknown;
        self.operations.push(SlotOperation {
            invoked,
            returned: if known { op.returned_ns } else { u64::MAX },
            event,
            required: known,
            line: op.line,
        });
    }

    /// Number of persons in this slot.
    fn persons<'l>(
        &self,
        definition: &VenueDefinition,
        lines: impl Iterator<Item = (&'l SlotRef, &'l str, u32)>,
    ) -> u32 {
        let products = definition
            .products
            .iter()
            .filter(|product| product.slug == self.name.product);
        let units: Vec<_> = products.flat_map(|product| &product.units).collect();
        let here = lines.filter(|(slot, ..)| **slot == self.name);
        here.map(|(_, name, quantity)| {
            let unit = units.iter().find(|unit| unit.slug == name);
            quantity.saturating_mul(unit.map_or(1, |unit| unit.pax))
        })
        .fold(0, u32::saturating_add)
    }
}

/// What an operation shows about a booking, if anything.
fn shown_by(op: &Op, booking: usize) -> Option<Event> {
    use BookingStatus::{Cancelled, Confirmed, Expired, Held, Released};
    let change = |from, to| Some(Event::Change { booking, from, to });
    let seen = |status| Some(Event::Seen { booking, status });
    match (op.outcome, op.op) {
        (OpOutcome::Ok, OpKind::Read) => match op.response.as_ref()?.status? {
            BookingStatus::Redeemed => seen(Confirmed),
            status => seen(status),
        },
        (OpOutcome::Ok | OpOutcome::Unknown, OpKind::Confirm) => change(Held, Confirmed),
        (OpOutcome::Ok | OpOutcome::Unknown, OpKind::Release) => change(Held, Released),
        (OpOutcome::Ok | OpOutcome::Unknown, OpKind::Cancel) => change(Confirmed, Cancelled),
        (OpOutcome::Ok, OpKind::Extend) => change(Held, Held),
        (OpOutcome::Fail, _) => match op.code() {
            "hold_expired" => seen(Expired),
            "already_confirmed" | "already_admitted" | "unknown_line" | "nothing_to_rebook" => seen(Confirmed),
            "already_released" => seen(Released),
            "already_cancelled" => seen(Cancelled),
            "not_confirmed" | "extend_limit" => seen(Held),
            _ => None,
        },
        _ => None,
    }
}
