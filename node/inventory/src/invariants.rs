//! Checks that the stored pools of a venue (places in slots and in the building, and guides) are consistent. Each node
//! runs these checks in the background for the venues of its replicas, and counts violations.
//!
//! A node also checks each row that a log entry changes, and stops rather than sell from damaged state. The checks in
//! this module cover the rows that no command touches, too. They recompute the occupancy of the building and the use of
//! guides from the slots, and compare it with the stored rows. Commands update those rows incrementally, so a lost or
//! repeated update shows up here.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::Timestamp;

use crate::keys::{self, Key, Table};
use crate::probes::Reserve;
use crate::rows::{ReadRows, RowsError};
use crate::slots::{BUCKETS_PER_HOUR, BuildingHour, BuildingHourId, GuideHour, GuideHourId, Slot};
use crate::values::{Row, decode_row, read_row, venues_in};

/// An invariant of the stored state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Invariant {
    /// Every row decodes.
    Row,
    /// A slot has at most as many held and sold places as its capacity, unless the capacity was lowered.
    Slot,
    /// The places taken in the building at any time are those of the slots at that time.
    Building,
    /// A product's tours in progress are its slots with at least one place taken.
    Guides,
    /// Probers (tasks of the routers that test whether the shard accepts bookings) hold at most as many places as the
    /// shard's reserve has. Only probers use the reserve.
    Reserve,
    /// The newest invoices and credit notes are numbered without a gap, up to their counters.
    Documents,
}

impl Invariant {
    /// All invariants.
    pub const ALL: [Self; 6] = [
        Self::Row,
        Self::Slot,
        Self::Building,
        Self::Guides,
        Self::Reserve,
        Self::Documents,
    ];

    /// The invariant's name in metrics, such as `building`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Row => "row",
            Self::Slot => "slot",
            Self::Building => "building",
            Self::Guides => "guides",
            Self::Reserve => "reserve",
            Self::Documents => "documents",
        }
    }
}

/// A violated invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The invariant that is violated.
    pub invariant: Invariant,
    /// The row's key in hexadecimal.
    pub row: String,
    /// For people: the stored and the expected values.
    pub detail: String,
}

/// The venues of a shard, in order.
///
/// # Errors
/// If the store fails.
pub fn venues(rows: &dyn ReadRows) -> Result<Vec<VenueNo>, RowsError> {
    venues_in(rows, Table::Venue)
}

/// Checks the shard's reserve.
///
/// # Errors
/// If the store fails.
pub fn check_reserve(rows: &dyn ReadRows) -> Result<Option<Violation>, RowsError> {
    match read_row::<Reserve>(rows, ()) {
        Err(RowsError::Damaged { key, detail }) => Ok(Some(Violation {
            invariant: Invariant::Reserve,
            row: key,
            detail,
        })),
        read => read.map(|_| None),
    }
}

/// Checks a venue.
///
/// # Errors
/// If the store fails. A row that does not decode is a violation.
pub fn check_venue(rows: &dyn ReadRows, venue: VenueNo) -> Result<Vec<Violation>, RowsError> {
    let mut recount = Recount::default();
    for_each_row::<Slot>(rows, venue, Table::Slot, &mut recount, |recount, key, slot| {
        recount.slot(venue, key, &slot);
    })?;
    for_each_row::<BuildingHour>(rows, venue, Table::Building, &mut recount, |recount, key, hour| {
        recount.building(key, &hour);
    })?;
    for_each_row::<GuideHour>(rows, venue, Table::Guides, &mut recount, |recount, key, hour| {
        recount.guides(key, &hour);
    })?;
    match crate::invoices::check_newest(rows, venue) {
        Err(RowsError::Damaged { key, detail }) => recount.violations.push(Violation {
            invariant: Invariant::Documents,
            row: key,
            detail,
        }),
        checked => checked?,
    }
    Ok(recount.finish(venue))
}

/// Calls `visit` for the venue's rows of a table.
fn for_each_row<T: Row>(
    rows: &dyn ReadRows,
    venue: VenueNo,
    table: Table,
    recount: &mut Recount,
    mut visit: impl FnMut(&mut Recount, &[u8], T),
) -> Result<(), RowsError> {
    let (from, to) = Key::of_venue(table, venue);
    rows.scan(&from, &to, &mut |key, value| {
        match decode_row::<T>(key, value) {
            Ok(row) => {
                if let Err(what) = row.check() {
                    let invariant = if table == Table::Slot {
                        Invariant::Slot
                    } else {
                        Invariant::Row
                    };
                    recount.report(invariant, key, what.to_owned());
                }
                visit(recount, key, row);
            }
            Err(error) => recount.report(Invariant::Row, key, error.to_string()),
        }
        ControlFlow::Continue(())
    })
}

/// One value for each bucket of an hour.
type PerBucket<T> = [T; BUCKETS_PER_HOUR];

/// Occupancy recomputed from the slots. Comparing a stored row removes its hour, so that hours without a row remain.
#[derive(Default)]
struct Recount {
    /// Held and confirmed places by hour.
    building: BTreeMap<i64, PerBucket<(u64, u64)>>,
    /// Tours in progress, by product and hour.
    guides: BTreeMap<(u16, i64), PerBucket<u64>>,
    violations: Vec<Violation>,
}

impl Recount {
    fn report(&mut self, invariant: Invariant, key: &[u8], detail: String) {
        self.violations.push(Violation {
            invariant,
            row: key.iter().map(|byte| format!("{byte:02x}")).collect(),
            detail,
        });
    }

    fn slot(&mut self, venue: VenueNo, key: &[u8], slot: &Slot) {
        if slot.used() == 0 {
            return;
        }
        let (Some(product), Some(start)) = (keys::product_of(key), keys::last_time(key)) else {
            return self.report(
                Invariant::Row,
                key,
                format!("the key is not that of a slot of venue {}", venue.0),
            );
        };
        for (hour, buckets) in slot.span(Timestamp(start)).hours() {
            let building = self.building.entry(hour).or_default();
            for (held, confirmed) in &mut building[buckets.clone()] {
                *held += u64::from(slot.held);
                *confirmed += u64::from(slot.confirmed);
            }
            for tours in &mut self.guides.entry((product, hour)).or_default()[buckets] {
                *tours += 1;
            }
        }
    }

    fn building(&mut self, key: &[u8], row: &BuildingHour) {
        let counted = keys::last_time(key).and_then(|hour| self.building.remove(&hour));
        let stored = row.0.map(|taken| (u64::from(taken.held), u64::from(taken.confirmed)));
        let counted = counted.unwrap_or_default();
        if stored != counted {
            let detail = format!("the row has (held, confirmed) {stored:?}, but the slots have {counted:?}");
            self.report(Invariant::Building, key, detail);
        }
    }

    fn guides(&mut self, key: &[u8], row: &GuideHour) {
        let at = keys::product_of(key).zip(keys::last_time(key));
        let counted = at.and_then(|at| self.guides.remove(&at)).unwrap_or_default();
        let stored = row.0.map(u64::from);
        if stored != counted {
            let detail = format!("the row has {stored:?} tours, but the slots have {counted:?}");
            self.report(Invariant::Guides, key, detail);
        }
    }

    /// Reports the remaining hours, which have no row, and returns all violations.
    fn finish(mut self, venue: VenueNo) -> Vec<Violation> {
        for (hour, counted) in std::mem::take(&mut self.building) {
            let key = Key::building(BuildingHourId { venue, hour });
            self.report(
                Invariant::Building,
                &key,
                format!("no row, and the slots have {counted:?}"),
            );
        }
        for ((product, hour), counted) in std::mem::take(&mut self.guides) {
            let key = Key::guides(GuideHourId { venue, product, hour });
            self.report(
                Invariant::Guides,
                &key,
                format!("no row, and the slots have {counted:?}"),
            );
        }
        self.violations
    }
}
