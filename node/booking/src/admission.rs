//! Admissions: scans of tickets at gates, and the verdicts on them.
//!
//! A scan records that a device saw a ticket at some time. Scans are never removed: a ticket's history is a set, keyed
//! by device and scan number, that only grows. [`judge`] derives all verdicts from the whole history, ordered by time,
//! device and scan number. Offline gates can therefore upload their scans in any order, and repeatedly, with the same
//! result. An online check is dated after every known passage (accepted entry or exit) of the ticket, so of several
//! online gates only one admits it. Two gates that are cut off from each other may both admit the same ticket; the
//! later scan is then reported as a duplicate.

use crate::codec::wire::Wire;
use crate::ids::{SlotRef, TicketId};
use crate::outcome::{TicketStatus, TicketView};
use crate::time::{HOUR, Timestamp};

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

/// A scan in a ticket's history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RecordedScan {
    pub(crate) device: String,
    pub(crate) device_seq: u64,
    pub(crate) gate: String,
    pub(crate) direction: Direction,
    /// Time of the scan as received. Only the sort order in [`judge`] uses an adjusted time.
    pub(crate) at: Timestamp,
    /// Whether staff annulled it.
    pub(crate) annulled: bool,
    /// Whether the building was full at an online check.
    pub(crate) occupancy: Occupancy,
}

/// Whether the building had room for a visitor who wanted to enter. The numbers are stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
#[repr(u8)]
pub(crate) enum Occupancy {
    /// The building had room, or this was not checked, as for exits and for scans by offline gates.
    #[default]
    Free = 0,
    /// The building was full.
    Full = 1,
    /// It was full, and staff let the visitor in anyway.
    Overruled = 2,
    /// Staff let the visitor in outside the ticket's window, whether or not the building was full. From the third
    /// version of the rules on.
    Waived = 3,
}

/// The terms of a ticket: the conditions under which it admits its holder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TicketTerms {
    /// Start of the time in which the ticket admits.
    pub(crate) from: Timestamp,
    /// End of the time in which the ticket admits. Visitors who left and may come back are admitted up to [`SAME_DAY`]
    /// later.
    pub(crate) until: Timestamp,
    pub(crate) re_entry: bool,
    /// True if visitors may leave and come back, and exits are not scanned. A second entry then implies that the
    /// visitor had left.
    pub(crate) exits_unscanned: bool,
    pub(crate) void: bool,
}

/// A scan outside the ticket's window by at most this much has the wrong hour; by more, the wrong day.
const SAME_DAY: i64 = 12 * HOUR;

/// A scan with its verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct JudgedScan {
    /// Index of the scan in the ticket's history.
    pub(crate) position: usize,
    pub(crate) verdict: Verdict,
    /// For a duplicate: index of the earlier admission.
    pub(crate) duplicate_of: Option<usize>,
}

/// The result of judging a ticket's scans.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Judgement {
    /// All scans, in the order in which they were judged.
    pub(crate) scans: Vec<JudgedScan>,
    /// Whether the visitor is inside, according to the accepted scans.
    pub(crate) inside: bool,
    /// Whether the ticket was ever admitted.
    pub(crate) admitted: bool,
}

impl Judgement {
    /// The scans with which a visitor entered or left.
    pub(crate) fn accepted(&self) -> impl Iterator<Item = &JudgedScan> {
        self.scans.iter().filter(|judged| judged.verdict.is_accepted())
    }
}

/// Judges all scans of a ticket. The verdicts do not depend on the order of `scans`.
pub(crate) fn judge(terms: TicketTerms, scans: &[RecordedScan]) -> Judgement {
    let mut order: Vec<usize> = (0..scans.len()).collect();
    // After a waiver there are passages outside the window, and their order matters.
    let is_waived = scans.iter().any(|scan| scan.occupancy == Occupancy::Waived);
    order.sort_by_key(|position| {
        let scan = &scans[*position];
        // If a device's clock is far off, its scans are sorted as if made between the start of the ticket's window and
        // [`SAME_DAY`] after its end, so that they do not all come first or last.
        let at = if is_waived { scan.at } else { clamped(terms, scan.at) };
        (at, &scan.device, scan.device_seq)
    });
    let mut judgement = Judgement::default();
    let mut entered_by = None;
    for position in order {
        let scan = &scans[position];
        let (verdict, duplicate_of) = match scan.direction {
            _ if scan.annulled => (Verdict::Annulled, None),
            _ if terms.void => (Verdict::Void, None),
            Direction::Exit if judgement.inside => {
                judgement.inside = false;
                (Verdict::Accepted, None)
            }
            Direction::Exit => (Verdict::NotInside, None),
            Direction::Entry if judgement.inside && !terms.exits_unscanned => (Verdict::Duplicate, entered_by),
            Direction::Entry if judgement.admitted && !terms.re_entry => (Verdict::Duplicate, entered_by),
            Direction::Entry if scan.occupancy == Occupancy::Waived => {
                (judgement.inside, judgement.admitted) = (true, true);
                entered_by = Some(position);
                (Verdict::Waived, None)
            }
            Direction::Entry => match in_time(terms, scan.at, judgement.admitted) {
                Verdict::Accepted if scan.occupancy == Occupancy::Full => (Verdict::BuildingFull, None),
                Verdict::Accepted => {
                    (judgement.inside, judgement.admitted) = (true, true);
                    entered_by = Some(position);
                    let overruled = scan.occupancy == Occupancy::Overruled;
                    (if overruled { Verdict::LetIn } else { Verdict::Accepted }, None)
                }
                refused => (refused, None),
            },
        };
        judgement.scans.push(JudgedScan {
            position,
            verdict,
            duplicate_of,
        });
    }
    judgement
}

/// Whether an entry at this time is within the ticket's window. Returning visitors may be later, by up to [`SAME_DAY`].
pub(crate) fn in_time(terms: TicketTerms, at: Timestamp, comes_back: bool) -> Verdict {
    let TicketTerms { from, until, .. } = terms;
    if at.0 < from.0.saturating_sub(SAME_DAY) || at.0 > until.0.saturating_add(SAME_DAY) {
        Verdict::WrongDay
    } else if at < from || (at > until && !comes_back) {
        Verdict::OutsideWindow
    } else {
        Verdict::Accepted
    }
}

fn clamped(terms: TicketTerms, at: Timestamp) -> Timestamp {
    let last = Timestamp(terms.until.0.saturating_add(SAME_DAY)).max(terms.from);
    at.clamp(terms.from, last)
}

/// The status of a ticket at `now`.
pub(crate) fn status(terms: TicketTerms, judgement: &Judgement, now: Timestamp) -> TicketStatus {
    if terms.void {
        TicketStatus::Void
    } else if judgement.inside {
        TicketStatus::Inside
    } else if judgement.admitted && terms.re_entry && now.0 <= terms.until.0.saturating_add(SAME_DAY) {
        TicketStatus::Outside
    } else if judgement.admitted {
        TicketStatus::Used
    } else if now > terms.until {
        TicketStatus::NoShow
    } else {
        TicketStatus::Valid
    }
}
