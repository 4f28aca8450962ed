//! The scans of tickets, and which scan numbers a device has used.

pub(super) mod footfall;
pub(super) mod void_tickets;

use rotunda_booking::admission::Direction;
use rotunda_booking::codec::CodecError;
use rotunda_booking::codec::wire::{Layout, Reader, Wire, Writer};
use rotunda_booking::ids::{TicketId, VenueNo};
use rotunda_booking::time::{ServiceDay, Timestamp};

use super::doors::ScannedDoor;
use super::verdicts::{Judgement, Occupancy, RecordedScan, TicketTerms, judge};
use crate::keys::Key;
use crate::values::{ROW_VERSION_2, Row, name_digest};

/// A ticket's id without its secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Wire)]
pub(crate) struct TicketNo {
    pub(crate) venue: VenueNo,
    /// The booking's sequence number.
    pub(crate) seq: u64,
    pub(crate) number: u16,
}

impl From<TicketId> for TicketNo {
    fn from(id: TicketId) -> Self {
        Self {
            venue: id.venue,
            seq: id.seq,
            number: id.number,
        }
    }
}

/// All scans of a ticket, with the terms by which they are judged and the resulting passages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ScanHistory {
    /// Start of the time in which the ticket admits. This field and the next three are the ticket's terms (see
    /// [`TicketTerms`]). The first scan stores them, so that a later catalogue changes no verdict.
    pub(crate) from: Timestamp,
    pub(crate) until: Timestamp,
    pub(crate) re_entry: bool,
    /// See [`TicketTerms::exits_unscanned`].
    pub(crate) exits_unscanned: bool,
    /// Scans, in the order in which they were added.
    pub(crate) scans: Vec<RecordedScan>,
    /// The passages (entries and exits) that were counted in [`Footfall`](self::footfall::Footfall).
    pub(crate) passages: Vec<Passage>,
}

impl Wire for ScanHistory {
    const LAYOUT: &'static Layout = &Layout::Handwritten("ScanHistory");

    fn write(&self, writer: &mut Writer) {
        writer.put(&self.from);
        writer.put(&self.until);
        writer.put(&self.re_entry);
        writer.put(&self.scans);
        writer.put(&self.passages);
        if self.row_version() == ROW_VERSION_2 {
            writer.put(&self.exits_unscanned);
            for scan in &self.scans {
                writer.put(&scan.occupancy);
            }
        }
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        let mut history = Self {
            from: reader.take()?,
            until: reader.take()?,
            re_entry: reader.take()?,
            exits_unscanned: false,
            scans: reader.take()?,
            passages: reader.take()?,
        };
        if reader.version() == ROW_VERSION_2 {
            history.exits_unscanned = reader.take()?;
            for scan in &mut history.scans {
                scan.occupancy = reader.take()?;
            }
        }
        Ok(history)
    }
    fn row_version(&self) -> u8 {
        if self.exits_unscanned || self.scans.iter().any(|scan| scan.occupancy != Occupancy::Free) {
            ROW_VERSION_2
        } else {
            1
        }
    }
}

/// Tag of the added field [`RecordedScan::door`].
const DOOR: u8 = 160;

/// Encodes all fields except `occupancy`, which the second layout of a [`ScanHistory`] appends for all scans.
impl Wire for RecordedScan {
    const LAYOUT: &'static Layout = &Layout::Handwritten("RecordedScan");

    fn write(&self, writer: &mut Writer) {
        writer.put(&self.device);
        writer.put(&self.device_seq);
        writer.put_added(DOOR, &self.door);
        writer.put(&self.gate);
        writer.put(&self.direction);
        writer.put(&self.at);
        writer.put(&self.annulled);
    }
    fn read(reader: &mut Reader<'_>) -> Result<Self, CodecError> {
        Ok(Self {
            device: reader.take()?,
            device_seq: reader.take()?,
            door: reader.take_added::<ScannedDoor>(DOOR)?,
            gate: reader.take()?,
            direction: reader.take()?,
            at: reader.take()?,
            annulled: reader.take()?,
            occupancy: Occupancy::Free,
        })
    }
}

impl ScanHistory {
    /// An empty history with the ticket's current terms.
    pub(crate) fn none(terms: TicketTerms) -> Self {
        Self {
            from: terms.from,
            until: terms.until,
            re_entry: terms.re_entry,
            exits_unscanned: terms.exits_unscanned,
            scans: Vec::new(),
            passages: Vec::new(),
        }
    }

    /// The terms by which the scans are judged.
    pub(crate) fn terms(&self, void: bool) -> TicketTerms {
        TicketTerms {
            from: self.from,
            until: self.until,
            re_entry: self.re_entry,
            exits_unscanned: self.exits_unscanned,
            void,
        }
    }

    /// Judges the scans.
    pub(crate) fn judge(&self, void: bool) -> Judgement {
        judge(self.terms(void), &self.scans)
    }
}

/// An accepted entry or exit, or an exit that was not scanned but must have happened, because the visitor entered
/// again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub(crate) struct Passage {
    /// Service day of the ticket.
    pub(crate) day: ServiceDay,
    /// Hours since 1970.
    pub(crate) hour: i64,
    pub(crate) direction: Direction,
    /// Whether it is the first entry with this ticket.
    pub(crate) new: bool,
}

impl Row for ScanHistory {
    type Id = TicketNo;

    fn key(id: TicketNo) -> Key {
        Key::scans(id)
    }
}

/// Id of the row for a scan number of a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct DeviceScanId {
    pub(crate) venue: VenueNo,
    /// Digest of the device's id.
    pub(crate) device: u64,
    /// The device's number for the scan.
    pub(crate) device_seq: u64,
}

impl DeviceScanId {
    /// The row for this scan number of the device.
    pub(crate) fn of(venue: VenueNo, device: &str, device_seq: u64) -> Self {
        Self {
            venue,
            device: name_digest(device),
            device_seq,
        }
    }
}

/// The scan for which a device used a scan number.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub(crate) struct DeviceScan {
    /// The id as scanned. The ticket may be unknown, or belong to another venue.
    pub(crate) ticket: TicketId,
    pub(crate) direction: Direction,
    /// For a pass: which of its visits has the scan.
    #[wire(added = 144)]
    pub(crate) pass_period: Option<ServiceDay>,
    /// Whether the scan is in the ticket's history.
    pub(crate) counted: bool,
}

impl Row for DeviceScan {
    type Id = DeviceScanId;

    fn key(id: DeviceScanId) -> Key {
        Key::device(id.venue, id.device, id.device_seq)
    }
}
