//! Which hours apply on a day, to a venue and to each of its products, in local time. [`crate::calendar`] turns them
//! into slots.

use super::{Dates, ProductDefinition, VenueDefinition};
use crate::codec::wire::Wire;
use crate::time::{ServiceDay, Timestamp};

/// Opening hours on some days.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Opening {
    /// Weekdays, as a bit mask; bit 0 is Monday.
    pub days: u8,
    /// Opening time, in minutes after local midnight.
    pub from_minute: u16,
    /// Closing time, in minutes after local midnight, up to 1440. If not after `from_minute`, it is on the next day.
    pub to_minute: u16,
    /// The season; empty for the whole year.
    pub dates: Dates,
}

impl Opening {
    /// Whether this opening begins on the day.
    #[must_use]
    pub fn is_on(&self, day: ServiceDay) -> bool {
        self.days >> day.weekday() & 1 == 1 && self.dates.allows(day)
    }

    /// Whether the closing time is on the next day.
    #[must_use]
    pub fn ends_next_day(&self) -> bool {
        self.to_minute <= self.from_minute
    }

    /// The length in minutes, on a day without a clock change.
    #[must_use]
    pub fn minutes(&self) -> usize {
        usize::from(self.to_minute) + usize::from(self.ends_next_day()) * 24 * 60 - usize::from(self.from_minute)
    }
}

/// Start times on some days.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Starts {
    /// Weekdays, as a bit mask; bit 0 is Monday.
    pub days: u8,
    /// The season; empty for the whole year.
    pub dates: Dates,
    /// The times, in minutes after local midnight, ascending.
    pub at: Vec<u16>,
}

/// When a product takes place. By default it follows the hours of its venue.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct Schedule {
    /// The only days on which it takes place; empty for all.
    pub dates: Dates,
    /// Its own hours, instead of the venue's.
    pub opening: Vec<Opening>,
    /// Its only start times, whatever the venue's hours are.
    pub starts: Vec<Starts>,
    /// Gates admit visitors this many minutes after the end of their slot.
    pub late_entry_minutes: u32,
    /// Gates and sales close this many minutes before the start of a slot, instead of at its end.
    pub entry_closes_minutes_before: Option<u32>,
    /// Days on which it does not take place, whatever the other fields say.
    pub closed: Dates,
}

impl VenueDefinition {
    /// Whether `closed` names the day. That beats all hours.
    #[must_use]
    pub fn is_closed(&self, day: ServiceDay) -> bool {
        self.closed.contains(&day) || self.closed_dates.contains(day)
    }

    /// The venue's openings that begin on a day: those of a special day, or else the regular ones.
    pub fn hours_on(&self, day: ServiceDay) -> impl Iterator<Item = &Opening> {
        let entries = match self.special_days.iter().any(|special| special.is_on(day)) {
            _ if self.is_closed(day) => &[],
            true => &self.special_days[..],
            false => &self.opening[..],
        };
        entries.iter().filter(move |opening| opening.is_on(day))
    }

    /// The openings of a product that begin on a day; none if it has start times.
    #[must_use]
    pub fn hours_of<'a>(&'a self, product: &'a ProductDefinition, day: ServiceDay) -> Vec<&'a Opening> {
        let schedule = &product.schedule;
        match &schedule.opening[..] {
            _ if !schedule.starts.is_empty() || !schedule.allows(day) => Vec::new(),
            [] => self.hours_on(day).collect(),
            _ if self.is_closed(day) => Vec::new(),
            own => own.iter().filter(|opening| opening.is_on(day)).collect(),
        }
    }

    /// The start times of a product on a day, in minutes after midnight. They may repeat, and have no order.
    pub fn starts_of<'a>(&'a self, product: &'a ProductDefinition, day: ServiceDay) -> impl Iterator<Item = u16> + 'a {
        let schedule = &product.schedule;
        let is_on = move |starts: &&Starts| {
            starts.days >> day.weekday() & 1 == 1
                && starts.dates.allows(day)
                && schedule.allows(day)
                && !self.is_closed(day)
        };
        let of_day = schedule.starts.iter().filter(is_on);
        of_day.flat_map(|starts| starts.at.iter().copied())
    }

    /// Whether a product has hours or start times on a day.
    #[must_use]
    pub fn takes_place(&self, product: &ProductDefinition, day: ServiceDay) -> bool {
        !self.hours_of(product, day).is_empty() || self.starts_of(product, day).next().is_some()
    }

    /// Whether the venue opens on a day, if only for a product with its own hours.
    #[must_use]
    pub fn is_open(&self, day: ServiceDay) -> bool {
        let has_own_times = |product: &&ProductDefinition| product.schedule.has_own_times();
        let mut products = self.products.iter().filter(has_own_times);
        self.hours_on(day).next().is_some() || products.any(|product| self.takes_place(product, day))
    }

    /// Whether the definition has any hours or start times.
    #[must_use]
    pub fn ever_opens(&self) -> bool {
        !self.opening.is_empty()
            || !self.special_days.is_empty()
            || self.products.iter().any(|product| product.schedule.has_own_times())
    }
}

impl Schedule {
    /// When gates and sales close for a slot with this start; `None` if gates admit until its end.
    #[inline]
    #[must_use]
    pub fn entry_closes(&self, start: Timestamp) -> Option<Timestamp> {
        Some(start.plus_minutes(-i64::from(self.entry_closes_minutes_before?)))
    }

    fn allows(&self, day: ServiceDay) -> bool {
        self.dates.allows(day) && !self.closed.contains(day)
    }

    fn has_own_times(&self) -> bool {
        !self.opening.is_empty() || !self.starts.is_empty()
    }
}
