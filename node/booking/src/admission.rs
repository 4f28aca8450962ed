//! Admissions: scans of tickets at gates, and the verdicts on them.
//!
//! A scan records that a device saw a ticket at some time. Scans are never removed: a ticket's history is a set, keyed
//! by device and scan number, that only grows. A node derives all verdicts from the whole history, ordered by time,
//! device and scan number. Offline gates can therefore upload their scans in any order, and repeatedly, with the same
//! result. An online check is dated after every known passage (accepted entry or exit) of the ticket, so of several
//! online gates only one admits it. Two gates that are cut off from each other may both admit the same ticket; the
//! later scan is then reported as a duplicate.

use crate::catalogue::VenueDefinition;
use crate::codec::wire::Wire;
use crate::ids::{SlotRef, TicketId};
use crate::outcome::TicketView;
use crate::time::Timestamp;

/// Maximum number of scans of one ticket, so that a broken gate cannot fill the store.
pub const MAX_SCANS: usize = 64;

/// Maximum number of scans in one upload.
pub const MAX_MERGED: usize = 1_024;

/// Maximum length of a gate or device id, in bytes.
pub const MAX_GATE: usize = 64;

/// Direction of a passage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum Direction {
    /// The visitor enters the building.
    #[wire(since = V1)]
    Entry = 0,
    /// The visitor leaves the building.
    #[wire(since = V1)]
    Exit = 1,
}

/// A device's scan of a ticket, without its time: the content of an online check.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Admit {
    /// The ticket, possibly of another venue.
    pub ticket: TicketId,
    /// Id of the gate, shown to staff.
    pub gate: String,
    /// Id of the device that scanned the ticket.
    pub device: String,
    /// The device's number for the scan, unique for each device.
    pub device_seq: u64,
    /// Whether the visitor enters or leaves.
    pub direction: Direction,
}

/// A scan by an offline gate.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Scan {
    /// The ticket, gate and device.
    pub admit: Admit,
    /// Time of the scan, by the device's clock.
    pub at: Timestamp,
}

/// Where a gate stands, and which tickets it admits. The default is an entrance for all products.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct Checkpoint {
    /// Ids of the only products that it admits; empty for all.
    pub products: Vec<String>,
    /// Id of its door. `None` stands for the entrance of each product, which is its first door.
    pub door: Option<String>,
}

impl Checkpoint {
    /// Whether the gate has neither products nor a door.
    #[must_use]
    pub fn is_default(&self) -> bool {
        self.products.is_empty() && self.door.is_none()
    }

    /// Whether tickets of a product may enter here. A product with doors passes only its own. A product without doors
    /// passes any entrance, but an inner door only if the gate names the product.
    #[must_use]
    pub fn admits(&self, venue: &VenueDefinition, product: &str) -> bool {
        let is_named = self.products.iter().any(|named| named == product);
        if !is_named && !self.products.is_empty() {
            return false;
        }
        let Some(door) = &self.door else { return true };
        let product = venue.products.iter().find(|known| known.slug == product);
        match product.filter(|product| !product.doors.is_empty()) {
            Some(product) => product.doors.iter().any(|own| own.slug == *door),
            None => {
                let mut inner = venue.products.iter().flat_map(|other| other.doors.iter().skip(1));
                is_named || inner.all(|inner| inner.slug != *door)
            }
        }
    }
}

/// The verdict on a scan. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Wire)]
#[repr(u8)]
pub enum Verdict {
    /// Admitted.
    Accepted = 0,
    /// The ticket was admitted before: the visitor is still inside, or may not come back.
    Duplicate = 1,
    /// The ticket is for another venue.
    WrongVenue = 2,
    /// The ticket is for another day.
    WrongDay = 3,
    /// The ticket is for another time of the day.
    OutsideWindow = 4,
    /// The ticket was cancelled or exchanged.
    Void = 5,
    /// There is no such ticket.
    Unknown = 6,
    /// Staff annulled the scan.
    Annulled = 7,
    /// An exit without an entry before it.
    NotInside = 8,
    /// The ticket is valid, but the building is full.
    BuildingFull = 9,
    /// Admitted by staff although the building was full.
    LetIn = 10,
    /// Admitted by staff although the ticket is for another time or day.
    Waived = 11,
    /// The gate does not admit the ticket's product. The ticket stays valid.
    WrongProduct = 160,
}

impl Verdict {
    /// All verdicts.
    pub const ALL: &'static [Verdict] = &[
        Self::Accepted,
        Self::Duplicate,
        Self::WrongVenue,
        Self::WrongDay,
        Self::OutsideWindow,
        Self::Void,
        Self::Unknown,
        Self::Annulled,
        Self::NotInside,
        Self::BuildingFull,
        Self::LetIn,
        Self::Waived,
        Self::WrongProduct,
    ];

    /// The verdict's name in JSON responses, such as `accepted`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Accepted => "accepted",
            Self::Duplicate => "duplicate",
            Self::WrongVenue => "wrong_venue",
            Self::WrongDay => "wrong_day",
            Self::OutsideWindow => "outside_window",
            Self::Void => "void",
            Self::Unknown => "unknown",
            Self::Annulled => "annulled",
            Self::NotInside => "not_inside",
            Self::BuildingFull => "building_full",
            Self::LetIn => "let_in",
            Self::Waived => "waived",
            Self::WrongProduct => "wrong_product",
        }
    }

    /// Whether the visitor may pass.
    #[must_use]
    pub const fn is_accepted(self) -> bool {
        matches!(self, Self::Accepted | Self::LetIn | Self::Waived)
    }
}

/// A scan with its verdict.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct AdmissionView {
    /// The ticket.
    pub ticket: TicketId,
    /// Id of the gate.
    pub gate: String,
    /// Id of the device.
    pub device: String,
    /// The device's number for the scan.
    pub device_seq: u64,
    /// Whether the visitor enters or leaves.
    pub direction: Direction,
    /// Time of the scan: for an offline gate by the device's clock; for an online gate the time of the log entry, or a
    /// millisecond after the ticket's last accepted scan if that is later.
    pub at: Timestamp,
    /// The verdict on the scan.
    pub verdict: Verdict,
    /// Id of the door, for an entry with a ticket whose product has doors.
    #[wire(added = 160)]
    pub door: Option<String>,
    /// For a duplicate: the earlier admission.
    pub first: Option<FirstAdmission>,
    /// What the ticket is for, if it belongs to the venue.
    pub admits: Option<Admits>,
    /// UTC offset of the venue, in minutes, for displaying times.
    pub offset_minutes: i16,
}

/// The accepted entry because of which a later scan is a duplicate.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct FirstAdmission {
    /// Time of the scan.
    pub at: Timestamp,
    /// Id of the gate.
    pub gate: String,
    /// Id of the device.
    pub device: String,
    /// The device's number for the scan.
    pub device_seq: u64,
}

/// What a ticket admits its holder to, shown to staff at the gate.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct Admits {
    /// Id of the unit (ticket type).
    pub unit: String,
    /// The slot.
    pub slot: SlotRef,
    /// Serial within the venue.
    pub serial: u64,
    /// Whether staff must check an identity card.
    pub id_required: bool,
}

/// A ticket with its scans.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct TicketScans {
    /// The ticket.
    pub ticket: TicketView,
    /// Venue id.
    pub venue: String,
    /// Start of the time in which the ticket admits.
    pub from: Timestamp,
    /// End of the time in which the ticket admits.
    pub until: Timestamp,
    /// Whether the visitor may leave and come back.
    pub re_entry: bool,
    /// The ticket's scans, in the order in which they were judged.
    pub scans: Vec<AdmissionView>,
    /// The signed payload of the QR code; `None` if the ticket is void or the venue has no key.
    pub payload: Option<Vec<u8>>,
    /// Log time of the state.
    pub time: Timestamp,
}

/// Entries and exits in one hour with tickets for one product.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct FootfallView {
    /// Service day of the tickets.
    pub day: crate::time::ServiceDay,
    /// Start of the hour.
    pub hour: Timestamp,
    /// UTC offset of the day's first slot, in minutes.
    pub offset_minutes: i16,
    /// Product id.
    pub product: String,
    /// Entries, including those of returning visitors.
    pub entered: u32,
    /// Number of exits.
    pub left: u32,
    /// Tickets admitted for the first time.
    pub visitors: u32,
}
