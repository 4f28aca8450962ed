//! Computes slots from opening hours: which instants a venue's hours mean on one day.
//!
//! The leader of a venue's shard keeps a rolling window of days planned,
//! and proposes the resulting slots as instants. Replicas never call it when they apply log entries, because it needs
//! time zone tables, which may differ between versions of the binary. The tables are bundled with the binary, not taken
//! from the machine, so all proposers of one version agree.
//!
//! **Clock changes.** An opening or closing time means *the first instant at which the venue's clock shows that time or
//! a later one*. A time that is skipped in spring thus means the moment of the change, and a time that repeats in
//! autumn means its first occurrence. This rule preserves the order of local times. Openings that do not overlap on
//! paper never overlap in fact, and the days of a venue that is always open (of 23, 23.5, 24, 24.5 or 25 hours) join
//! without gaps. The usual rule, which shifts a skipped time by the length of the gap, does not preserve the order:
//! 02:30 would come after 03:00.

pub(crate) mod zone;

use self::zone::Zone;
pub use crate::catalogue::revision;
use crate::catalogue::{Opening, ProductDefinition, ProductKind, VenueDefinition, bounds};
use crate::command::{SlotPlan, SlotSpec};
use crate::time::{DAY, MINUTE, ServiceDay, Timestamp};

/// Days that are kept planned by default, including today.
pub const DEFAULT_WINDOW_DAYS: i32 = bounds::DEFAULT_BOOK_AHEAD_DAYS as i32;

/// The reason why a day cannot be planned.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CalendarError {
    /// The tables of this binary do not contain the venue's time zone, because a newer binary imported the venue.
    #[error(
        "this binary does not know the time zone {zone:?}; upgrade this node to the version of the router that imported the venue"
    )]
    UnknownZone {
        /// The venue's zone.
        zone: String,
    },
    /// The day is outside the range of calendars with four-digit years.
    #[error("{day} is outside the supported range of dates; check the year")]
    OutOfRange {
        /// The requested day.
        day: ServiceDay,
    },
    /// The zone's UTC offset on that day was not a multiple of five minutes, the steps in which the places taken in the
    /// building are counted. Happens only before 1972.
    #[error("the UTC offset of {zone} on {day} is not a multiple of five minutes")]
    OffGrid {
        /// The requested day.
        day: ServiceDay,
        /// The venue's zone.
        zone: String,
    },
    /// The definition was not validated.
    #[error("product {product:?} has slot_minutes of 0; import the catalogue again")]
    NotValidated {
        /// The product.
        product: String,
    },
}

/// One opening of the venue, from `open` to `close`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct OpenHours {
    open: Timestamp,
    close: Timestamp,
}

/// Computes the slots of `product` on `day`. They are in order of start, do not overlap, and lie within the openings
/// that begin on `day`.
///
/// Timed, guided and group products have a slot every `slot_minutes` of *elapsed* time from each opening. A slot that
/// would end after closing is left out. If the product sets `last_entry_before_close_minutes`, the last slot instead
/// starts at least that many minutes before closing, and ends at closing at the latest. A day pass has one slot, from
/// the first opening to `last_entry_before_close_minutes` before the last closing. A product with start times has a
/// slot of `slot_minutes` at each, which the next start cuts short.
///
/// # Errors
/// [`CalendarError`] if this binary cannot convert the day's local times.
pub fn plan(
    definition: &VenueDefinition,
    product: &ProductDefinition,
    day: ServiceDay,
) -> Result<SlotPlan, CalendarError> {
    let zone = open_zone(definition)?;
    Ok(SlotPlan {
        revision: revision(definition),
        product: product.slug.clone(),
        day,
        release: release_times(&zone, product, day)?,
        slots: slots(definition, &zone, product, day)?,
    })
}

/// Plans many days of one definition. It looks up the time zone only once, and takes the revision from the caller,
/// because computing it means hashing all texts, which is slow.
pub struct Planner {
    definition: Box<VenueDefinition>,
    revision: u64,
    zone: Zone,
}

impl Planner {
    /// `revision` must be the revision of `definition`, as stored in the venue's row.
    ///
    /// # Errors
    /// If this binary does not know the venue's zone.
    pub fn new(definition: Box<VenueDefinition>, revision: u64) -> Result<Self, CalendarError> {
        let zone = open_zone(&definition)?;
        Ok(Self {
            definition,
            revision,
            zone,
        })
    }

    /// The definition that is planned.
    #[must_use]
    pub fn definition(&self) -> &VenueDefinition {
        &self.definition
    }

    /// Like [`plan`], for the product at index `position` of the definition.
    ///
    /// # Errors
    /// As for [`plan`].
    ///
    /// # Panics
    /// If the definition has no product at `position`.
    pub fn plan(&self, position: usize, day: ServiceDay) -> Result<SlotPlan, CalendarError> {
        let product = &self.definition.products[position];
        Ok(SlotPlan {
            revision: self.revision,
            product: product.slug.clone(),
            day,
            release: release_times(&self.zone, product, day)?,
            slots: slots(&self.definition, &self.zone, product, day)?,
        })
    }
}

fn release_times(zone: &Zone, product: &ProductDefinition, day: ServiceDay) -> Result<Vec<Timestamp>, CalendarError> {
    let batches = product.offer.release.iter();
    let times = batches.map(|batch| zone.first_instant_at(batch.day.before(day), batch.at_minute));
    times.collect::<Option<_>>().ok_or(CalendarError::OutOfRange { day })
}

/// When the first places of a day go on sale, whether it has slots yet or not. `None` if the product has no release, or
/// if this binary cannot compute the venue's local time.
#[must_use]
pub fn first_release(definition: &VenueDefinition, product: &ProductDefinition, day: ServiceDay) -> Option<Timestamp> {
    if product.offer.release.is_empty() {
        return None;
    }
    let times = release_times(&Zone::open(&definition.time_zone)?, product, day).ok()?;
    times.into_iter().min().max(product.on_sale)
}

fn slots(
    definition: &VenueDefinition,
    zone: &Zone,
    product: &ProductDefinition,
    day: ServiceDay,
) -> Result<Vec<SlotSpec>, CalendarError> {
    let openings = openings_on(|day| definition.hours_of(product, day), zone, day)?;
    let spans: Vec<SlotTimes> = match product.kind {
        _ if !product.schedule.starts.is_empty() => slots_at_starts(definition, zone, product, day)?,
        ProductKind::Day => day_pass_slot(product, &openings).into_iter().collect(),
        ProductKind::Timed | ProductKind::Guided | ProductKind::Group => {
            if product.slot_minutes == 0 {
                return Err(CalendarError::NotValidated {
                    product: product.slug.clone(),
                });
            }
            openings
                .iter()
                .flat_map(|opening| timed_slots(product, *opening))
                .collect()
        }
    };
    spans
        .into_iter()
        .map(|times| {
            // No UTC offset exceeds a day, so the offset in minutes fits into an `i16`.
            let offset = zone
                .offset_seconds(times.start)
                .ok_or(CalendarError::OutOfRange { day })?;
            let off_grid = || CalendarError::OffGrid {
                day,
                zone: definition.time_zone.clone(),
            };
            if times.start.0 % (bounds::GRID_MINUTES * MINUTE) != 0 || offset % 60 != 0 {
                return Err(off_grid());
            }
            Ok(SlotSpec {
                start: times.start,
                end: times.end,
                occupies_until: times.occupies_until,
                offset_minutes: i16::try_from(offset / 60).map_err(|_| off_grid())?,
                capacity: product.capacity,
            })
        })
        .collect()
}

/// The service day of an instant at the venue. It is the previous date as long as an opening that began on that date
/// lasts, and otherwise the local date.
///
/// # Errors
/// [`CalendarError`] if this binary cannot compute the venue's local time.
pub fn service_day_of(definition: &VenueDefinition, instant: Timestamp) -> Result<ServiceDay, CalendarError> {
    let zone = open_zone(definition)?;
    let utc_day = i32::try_from(instant.0.div_euclid(DAY)).unwrap_or(if instant.0 < 0 { i32::MIN } else { i32::MAX });
    let today = zone.day_of(instant).ok_or(CalendarError::OutOfRange {
        day: ServiceDay(utc_day),
    })?;
    let yesterday = today.plus_days(-1);
    let still_open = openings_on(|day| definition.hours_on(day).collect(), &zone, yesterday)?
        .iter()
        .any(|opening| (opening.open..opening.close).contains(&instant));
    Ok(if still_open { yesterday } else { today })
}

/// First and last service day, both inclusive, of the window of `days` days that begins with the service day of `now`.
///
/// # Errors
/// [`CalendarError`] if this binary cannot compute the venue's local time.
pub fn window(
    definition: &VenueDefinition,
    now: Timestamp,
    days: i32,
) -> Result<(ServiceDay, ServiceDay), CalendarError> {
    let first = service_day_of(definition, now)?;
    Ok((first, first.plus_days(days.max(1) - 1)))
}

fn open_zone(definition: &VenueDefinition) -> Result<Zone, CalendarError> {
    Zone::open(&definition.time_zone).ok_or_else(|| CalendarError::UnknownZone {
        zone: definition.time_zone.clone(),
    })
}

/// Returns the openings that begin on `day`, in order. `hours` has those of any day in local time. An opening that would
/// overlap the next one ends when that begins: a special day can open before the night of the day before has ended.
fn openings_on<'a>(
    hours: impl Fn(ServiceDay) -> Vec<&'a Opening>,
    zone: &Zone,
    day: ServiceDay,
) -> Result<Vec<OpenHours>, CalendarError> {
    let at = |day, minute| {
        zone.first_instant_at(day, minute)
            .ok_or(CalendarError::OutOfRange { day })
    };
    let tomorrow = day.plus_days(1);
    let mut openings = Vec::new();
    for opening in hours(day) {
        let close = match opening.ends_next_day() {
            true => {
                let next = hours(tomorrow).into_iter().map(|next| next.from_minute);
                at(tomorrow, next.fold(opening.to_minute, u16::min))?
            }
            false => at(day, opening.to_minute)?,
        };
        let open = at(day, opening.from_minute)?;
        openings.push(OpenHours { open, close });
    }
    openings.sort_unstable();
    for next in 1..openings.len() {
        openings[next - 1].close = openings[next - 1].close.min(openings[next].open);
    }
    // An opening is empty if a clock change skipped all of it.
    openings.retain(|hours| hours.open < hours.close);
    Ok(openings)
}

fn slots_at_starts(
    definition: &VenueDefinition,
    zone: &Zone,
    product: &ProductDefinition,
    day: ServiceDay,
) -> Result<Vec<SlotTimes>, CalendarError> {
    let starts = definition.starts_of(product, day);
    let starts: Option<Vec<Timestamp>> = starts.map(|minute| zone.first_instant_at(day, minute)).collect();
    let mut starts = starts.ok_or(CalendarError::OutOfRange { day })?;
    starts.sort_unstable();
    starts.dedup();
    let slot = |(position, &start): (usize, &Timestamp)| {
        let end = start.plus_minutes(product.slot_minutes.into());
        SlotTimes {
            start,
            end: starts.get(position + 1).map_or(end, |next| end.min(*next)),
            occupies_until: start.plus_minutes(product.visit_minutes.into()),
        }
    };
    Ok(starts.iter().enumerate().map(slot).collect())
}

struct SlotTimes {
    start: Timestamp,
    end: Timestamp,
    occupies_until: Timestamp,
}

fn timed_slots(product: &ProductDefinition, opening: OpenHours) -> impl Iterator<Item = SlotTimes> {
    let step = i64::from(product.slot_minutes);
    let visit = i64::from(product.visit_minutes);
    let last_entry = product
        .last_entry_before_close_minutes
        .map(|minutes| opening.close.plus_minutes(-i64::from(minutes)));
    (0..)
        .map(move |slot: i64| opening.open.plus_minutes(slot * step))
        .map_while(move |start| {
            let end = start.plus_minutes(step);
            let fits = match last_entry {
                None => end <= opening.close,
                Some(last_entry) => start <= last_entry && start < opening.close,
            };
            fits.then(|| SlotTimes {
                start,
                end: end.min(opening.close),
                occupies_until: start.plus_minutes(visit),
            })
        })
}

/// The slot of a day pass. It includes breaks between two openings, during which the gates are closed.
fn day_pass_slot(product: &ProductDefinition, openings: &[OpenHours]) -> Option<SlotTimes> {
    let start = openings.first()?.open;
    let last_entry = i64::from(product.last_entry_before_close_minutes.unwrap_or(0));
    let end = openings.last()?.close.plus_minutes(-last_entry);
    (start < end).then_some(SlotTimes {
        start,
        end,
        occupies_until: start,
    })
}
