//! A visit: the scans that compete for one entry with a pass. These are all its scans at a venue or, if the pass admits
//! once a day, those of one day.
//!
//! Whether the pass was valid is decided when a scan arrives, and stored, because it depends on another shard. Which of
//! the valid scans is the entry follows from their times, in whatever order they arrived.

use rotunda_booking::admission::{AdmissionView, Direction, FirstAdmission, Verdict};
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::ids::{TicketId, VenueNo};
use rotunda_booking::time::{HOUR, ServiceDay, Timestamp};

use crate::admission::{Passage, TicketNo};
use crate::keys::{Key, Table};
use crate::values::Row;

/// Id of a visit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PassVisitId {
    /// The gate's venue.
    pub(super) venue: VenueNo,
    pub(super) pass: TicketNo,
    /// The day, or day 0 for a pass that admits once at each venue.
    pub(super) period: ServiceDay,
}

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub(crate) struct PassVisit {
    /// Id of the issuer's good.
    pub(super) good: String,
    /// The number of persons who enter and leave together.
    pub(super) pax: u32,
    /// Sorted by time, device and scan number.
    pub(super) scans: Vec<VisitScan>,
}

impl Row for PassVisit {
    type Id = PassVisitId;

    fn key(id: PassVisitId) -> Key {
        let group = (u64::from(id.period.0 as u32) << 32) | u64::from(id.pass.venue.0);
        Key::pass(Table::PassVisit, id.venue, group, id.pass)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(super) struct VisitScan {
    pub(super) device: String,
    pub(super) device_seq: u64,
    pub(super) gate: String,
    pub(super) direction: Direction,
    pub(super) at: Timestamp,
    pub(super) offset_minutes: i16,
    pub(super) day: ServiceDay,
    /// The gate's door, unless that is an entrance.
    pub(super) door: Option<String>,
    /// The product, if the gate admits exactly one of those that the pass names.
    pub(super) product: Option<String>,
    /// The verdict if no other scan stands in the way.
    pub(super) alone: Verdict,
}

impl VisitScan {
    /// Whether this entry has used up what `later` asks for. On its day, a visit may go on to other doors and products.
    fn excludes(&self, later: &Self) -> bool {
        let products = self.product.as_ref().zip(later.product.as_ref());
        self.day != later.day || (self.door == later.door && products.is_none_or(|(own, other)| own == other))
    }

    /// The scan as gates get it. `first` is the entry that makes it a duplicate.
    pub(super) fn view(&self, ticket: TicketId, verdict: Verdict, first: Option<&Self>) -> AdmissionView {
        AdmissionView {
            ticket,
            gate: self.gate.clone(),
            device: self.device.clone(),
            device_seq: self.device_seq,
            direction: self.direction,
            at: self.at,
            verdict,
            door: self.door.clone(),
            first: first.map(|first| FirstAdmission {
                at: first.at,
                gate: first.gate.clone(),
                device: first.device.clone(),
                device_seq: first.device_seq,
            }),
            admits: None,
            offset_minutes: self.offset_minutes,
        }
    }
}

/// The result of judging a visit.
#[derive(Default)]
pub(super) struct JudgedVisit<'a> {
    /// Each scan with its verdict and, for a duplicate, the earlier entry.
    pub(super) scans: Vec<(&'a VisitScan, Verdict, Option<&'a VisitScan>)>,
    /// The entries into the building and the exits, in turn.
    pub(super) passages: Vec<Passage>,
}

impl JudgedVisit<'_> {
    pub(super) fn is_inside(&self) -> bool {
        self.passages
            .last()
            .is_some_and(|last| last.direction == Direction::Entry)
    }

    /// The day of the entry, if there was one.
    pub(super) fn day(&self) -> Option<ServiceDay> {
        self.passages.first().map(|entry| entry.day)
    }
}

impl PassVisit {
    pub(super) fn add(&mut self, scan: VisitScan) {
        let order = (scan.at, &scan.device, scan.device_seq);
        let position = self
            .scans
            .partition_point(|known| (known.at, &known.device, known.device_seq) < order);
        self.scans.insert(position, scan);
    }

    pub(super) fn position(&self, device: &str, device_seq: u64) -> Option<usize> {
        self.scans
            .iter()
            .position(|scan| scan.device == device && scan.device_seq == device_seq)
    }

    pub(super) fn judge(&self) -> JudgedVisit<'_> {
        let mut judged = JudgedVisit::default();
        let mut entries: Vec<&VisitScan> = Vec::new();
        for scan in &self.scans {
            let is_entry = scan.direction == Direction::Entry;
            let is_valid = scan.alone.is_accepted() || scan.alone == Verdict::BuildingFull;
            let first = entries
                .iter()
                .copied()
                .find(|entry| is_entry && is_valid && entry.excludes(scan));
            let verdict = match first {
                Some(_) => Verdict::Duplicate,
                None if is_valid && !is_entry && !judged.is_inside() => Verdict::NotInside,
                None => scan.alone,
            };
            judged.scans.push((scan, verdict, first));
            if !verdict.is_accepted() {
                continue;
            }
            if is_entry != judged.is_inside() {
                judged.passages.push(Passage {
                    day: judged.day().unwrap_or(scan.day),
                    hour: scan.at.0.div_euclid(HOUR),
                    direction: scan.direction,
                    new: entries.is_empty(),
                });
            }
            entries.extend(is_entry.then_some(scan));
        }
        judged
    }
}
