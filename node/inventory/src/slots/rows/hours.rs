//! How many places are taken in the building, and how many tours of a product are in progress (each needs a guide), at
//! any time. Both are counted in buckets of five minutes (UTC), with one row for each hour.
//!
//! Opening hours and the durations of slots and visits are multiples of five minutes, so a visit covers whole buckets.
//! A visit that covers only a part of a bucket would count in the whole bucket: that could cause refusals, but never
//! overbooking.

use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::Timestamp;

use crate::keys::Key;
use crate::rows::RowsError;
use crate::values::{Row, damaged};

/// Milliseconds in a bucket.
pub(crate) const BUCKET: i64 = 5 * 60 * 1000;

/// Buckets in a row, which covers one hour.
pub(crate) const BUCKETS_PER_HOUR: usize = 12;

/// Id of the row with the places taken in the building during one hour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct BuildingHourId {
    pub(crate) venue: VenueNo,
    /// Hours since 1970.
    pub(crate) hour: i64,
}

/// Id of the row with a product's tours in progress during one hour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct GuideHourId {
    pub(crate) venue: VenueNo,
    /// Number of the product's id in [`VenueRow::names`](crate::catalogue::VenueRow::names).
    pub(crate) product: u16,
    /// Hours since 1970.
    pub(crate) hour: i64,
}

/// The buckets that a visit covers, counted from 1970; empty for visits that do not count towards the building's
/// capacity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Span {
    /// Index of the first bucket.
    pub(crate) from: i64,
    /// First bucket after the visit.
    pub(crate) to: i64,
}

impl Span {
    /// The buckets from `start` to `until`.
    pub(crate) fn new(start: Timestamp, until: Timestamp) -> Self {
        let from = start.0.div_euclid(BUCKET);
        if until <= start {
            return Self { from, to: from };
        }
        Self {
            from,
            to: until.0.saturating_sub(1).div_euclid(BUCKET) + 1,
        }
    }

    /// Whether the visit covers `bucket`.
    pub(crate) fn covers(self, bucket: i64) -> bool {
        (self.from..self.to).contains(&bucket)
    }

    /// The hours that the visit touches, each with the range of covered buckets.
    pub(crate) fn hours(self) -> impl Iterator<Item = (i64, std::ops::Range<usize>)> {
        let per_hour = BUCKETS_PER_HOUR as i64;
        let hours = self.from.div_euclid(per_hour)..(self.to + per_hour - 1).div_euclid(per_hour);
        let hours = if self.from == self.to { 0..0 } else { hours };
        hours.map(move |hour| {
            let first = hour * per_hour;
            let from = (self.from - first).max(0);
            let to = (self.to - first).min(per_hour);
            (hour, from as usize..to as usize)
        })
    }
}

/// Places taken in one bucket.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct TakenPlaces {
    pub(crate) held: u32,
    pub(crate) confirmed: u32,
}

/// Places taken in the building during one hour.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct BuildingHour(pub(crate) Buckets<TakenPlaces>);

/// One value for each bucket of an hour.
pub(crate) type Buckets<T> = [T; BUCKETS_PER_HOUR];

impl BuildingHour {
    /// Places taken in a bucket of the hour.
    pub(crate) fn used(&self, bucket: usize) -> u32 {
        self.0[bucket].held.saturating_add(self.0[bucket].confirmed)
    }

    /// Places taken in the fullest of these buckets.
    pub(crate) fn peak(&self, buckets: std::ops::Range<usize>) -> u32 {
        let used = self.0[buckets]
            .iter()
            .map(|taken| taken.held.saturating_add(taken.confirmed));
        used.max().unwrap_or(0)
    }
}

impl Row for BuildingHour {
    type Id = BuildingHourId;

    fn key(id: BuildingHourId) -> Key {
        Key::building(id)
    }

    fn is_empty_row(&self) -> bool {
        *self == Self::default()
    }

    fn check(&self) -> Result<(), &'static str> {
        let fits = self
            .0
            .iter()
            .all(|bucket| bucket.held.checked_add(bucket.confirmed).is_some());
        if fits {
            Ok(())
        } else {
            Err("the number of places taken in the building overflows")
        }
    }
}

/// A product's tours in progress during one hour: its slots with at least one place taken.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct GuideHour(pub(crate) Buckets<u32>);

impl GuideHour {
    /// Adds or removes one tour in `buckets`.
    pub(crate) fn change_tours(
        &mut self,
        id: GuideHourId,
        buckets: std::ops::Range<usize>,
        starts: bool,
    ) -> Result<(), RowsError> {
        for tours in &mut self.0[buckets] {
            let after = if starts {
                tours.checked_add(1)
            } else {
                tours.checked_sub(1)
            };
            *tours = after.ok_or_else(|| {
                damaged(
                    &Self::key(id),
                    "the number of tours in progress does not add up".to_owned(),
                )
            })?;
        }
        Ok(())
    }
}

impl Row for GuideHour {
    type Id = GuideHourId;

    fn key(id: GuideHourId) -> Key {
        Key::guides(id)
    }

    fn is_empty_row(&self) -> bool {
        *self == Self::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rotunda_booking::time::MINUTE;

    fn buckets(start: i64, until: i64) -> Vec<(i64, std::ops::Range<usize>)> {
        Span::new(Timestamp(start * MINUTE), Timestamp(until * MINUTE))
            .hours()
            .collect()
    }

    #[test]
    fn a_visit_covers_the_buckets_up_to_its_end_and_not_the_one_after() {
        assert_eq!(buckets(50, 120), [(0, 10..12), (1, 0..12)]);
        assert_eq!(buckets(0, 5), [(0, 0..1)]);
        assert_eq!(buckets(-10, 5), [(-1, 10..12), (0, 0..1)]);
    }

    #[test]
    fn a_day_pass_covers_no_buckets() {
        assert_eq!(buckets(50, 50), []);
    }

    #[test]
    fn partial_buckets_count_as_whole_ones() {
        assert_eq!(buckets(4, 6), [(0, 0..2)]);
    }
}
