//! The pools of one venue, and how plans and bookings change them.

use rotunda_booking::command::SlotPlan;
use rotunda_booking::ids::SlotRef;
use rotunda_booking::outcome::BookingView;

use super::{Place, Sale, Slot, Taken, Venue, buckets};

impl Venue {
    /// What a new hold with the lines and goods of this booking takes.
    pub(super) fn taken_by(&self, view: &BookingView) -> Taken {
        let lines = view.lines.iter().map(|line| {
            let persons = i64::from(line.quantity) * self.pax(&line.slot.product, &line.unit);
            Place {
                slot: line.slot.clone(),
                persons: if line.cancelled { 0 } else { persons },
            }
        });
        let lines: Vec<Place> = lines.collect();
        let goods = view
            .goods
            .iter()
            .map(|line| (line.good.clone(), i64::from(!line.cancelled) * i64::from(line.quantity)));
        let sale = Sale {
            channel: view.channel,
            goods: goods.collect(),
            day: self.day_of(&lines, view.created_at.plus_minutes(view.offset_minutes.into())),
        };
        Taken {
            lines,
            sold: false,
            sale,
        }
    }

    pub(super) fn slot(&self, name: &SlotRef) -> Option<&Slot> {
        self.slots.get(&name.product)?.get(&name.start)
    }

    pub(super) fn slot_mut(&mut self, name: &SlotRef) -> Option<&mut Slot> {
        self.slots.get_mut(&name.product)?.get_mut(&name.start)
    }

    pub(super) fn inside(&self, bucket: i64) -> i64 {
        self.building.get(&bucket).copied().unwrap_or(0)
    }

    pub(super) fn guides(&self, product: &str) -> Option<usize> {
        let products = self.definition.iter().flat_map(|definition| &definition.products);
        let mut guides = products.filter(|known| known.slug == product).map(|known| known.guides);
        guides.next().flatten().map(|guides| guides as usize)
    }

    pub(super) fn pax(&self, product: &str, unit: &str) -> i64 {
        let products = self.definition.iter().flat_map(|definition| &definition.products);
        let units = products
            .filter(|known| known.slug == product)
            .flat_map(|known| &known.units);
        let mut pax = units.filter(|known| known.slug == unit).map(|unit| i64::from(unit.pax));
        pax.next().unwrap_or(1)
    }

    /// Slots of a product that have visitors in an interval.
    pub(super) fn tours(&self, product: &str, bucket: i64) -> usize {
        let of_product = self.tours.get(product);
        of_product.and_then(|tours| tours.get(&bucket)).copied().unwrap_or(0)
    }

    /// Changes the counts of a slot. A `sign` of 1 also adds the persons to the building, -1 removes them from it, and
    /// 0 leaves it as it is. A slot counts as a tour as long as it has any visitors.
    pub(super) fn shift(&mut self, place: &Place, change: impl Fn(&mut Slot, i64), sign: i64) {
        let Some(slot) = self
            .slots
            .get_mut(&place.slot.product)
            .and_then(|slots| slots.get_mut(&place.slot.start))
        else {
            return;
        };
        let before = slot.used() > 0;
        change(slot, place.persons);
        let after = slot.used() > 0;
        if sign != 0 {
            for bucket in buckets(place.slot.start, slot.occupies_until) {
                *self.building.entry(bucket).or_default() += sign * place.persons;
            }
        }
        if before != after {
            let tours = self.tours.entry(place.slot.product.clone()).or_default();
            for bucket in buckets(place.slot.start, slot.occupies_until) {
                let running = tours.entry(bucket).or_default();
                *running = if after { *running + 1 } else { running.saturating_sub(1) };
            }
        }
    }

    pub(super) fn plan(&mut self, plan: &SlotPlan) {
        self.releases
            .insert((plan.product.clone(), plan.day), plan.release.clone());
        let slots = self.slots.entry(plan.product.clone()).or_default();
        for spec in &plan.slots {
            let fresh = Slot {
                day: plan.day,
                end: spec.end,
                occupies_until: spec.occupies_until,
                planned: spec.capacity,
                operator_capacity: None,
                closed: false,
                dropped: false,
                held: 0,
                confirmed: 0,
            };
            let slot = slots.entry(spec.start).or_insert(fresh);
            // A new plan keeps the operator's changes. A slot with bookings also keeps the time at which its visitors
            // leave the building.
            *slot = if slot.used() == 0 {
                Slot {
                    operator_capacity: slot.operator_capacity,
                    closed: slot.closed,
                    ..fresh
                }
            } else {
                Slot {
                    end: spec.end,
                    planned: spec.capacity,
                    dropped: false,
                    ..*slot
                }
            };
        }
        slots.retain(|start, slot| {
            if slot.day != plan.day || plan.slots.iter().any(|spec| spec.start == *start) {
                return true;
            }
            slot.dropped = true;
            slot.used() > 0
        });
    }
}
