//! Derives the verdicts on all scans of a ticket from its history. [`rotunda_booking::admission`] explains why the
//! order in which scans arrive does not matter.

use rotunda_booking::admission::{Direction, Verdict};
use rotunda_booking::codec::wire::Wire;
use rotunda_booking::outcome::TicketStatus;
use rotunda_booking::time::{DAY, HOUR, Timestamp};

use super::doors::ScannedDoor;

/// A scan in a ticket's history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RecordedScan {
    pub(crate) device: String,
    pub(crate) device_seq: u64,
    pub(crate) door: ScannedDoor,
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
    /// Whether the visitor was inside already, and came to a further door. The building does not count that entry.
    pub(crate) stays_inside: bool,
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
    // After a waiver, or at a door that admits all day, there are passages outside the window, and their order matters.
    let keeps_times = scans
        .iter()
        .any(|scan| scan.occupancy == Occupancy::Waived || scan.door.midnight.is_some());
    order.sort_by_key(|position| {
        let scan = &scans[*position];
        // If a device's clock is far off, its scans are sorted as if made between the start of the ticket's window and
        // [`SAME_DAY`] after its end, so that they do not all come first or last.
        let at = if keeps_times { scan.at } else { clamped(terms, scan.at) };
        (at, &scan.device, scan.device_seq)
    });
    let mut judgement = Judgement::default();
    for position in order {
        let scan = &scans[position];
        let is_entry_here =
            |earlier: &usize| scans[*earlier].direction == Direction::Entry && scans[*earlier].door.is(&scan.door);
        let entered_by = judgement
            .accepted()
            .map(|judged| judged.position)
            .filter(is_entry_here)
            .last();
        let may_return = terms.re_entry && !scan.door.is_inner && (!judgement.inside || terms.exits_unscanned);
        let stays_inside = scan.direction == Direction::Entry && judgement.inside && entered_by.is_none();
        let (verdict, duplicate_of) = match scan.direction {
            _ if scan.annulled => (Verdict::Annulled, None),
            _ if terms.void => (Verdict::Void, None),
            Direction::Exit if judgement.inside => {
                judgement.inside = false;
                (Verdict::Accepted, None)
            }
            Direction::Exit => (Verdict::NotInside, None),
            Direction::Entry if entered_by.is_some() && !may_return => (Verdict::Duplicate, entered_by),
            Direction::Entry if scan.occupancy == Occupancy::Waived => {
                (judgement.inside, judgement.admitted) = (true, true);
                (Verdict::Waived, None)
            }
            Direction::Entry => match in_time(terms, &scan.door, scan.at, entered_by.is_some()) {
                Verdict::Accepted if scan.occupancy == Occupancy::Full => (Verdict::BuildingFull, None),
                Verdict::Accepted => {
                    (judgement.inside, judgement.admitted) = (true, true);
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
            stays_inside,
        });
    }
    judgement
}

/// Whether an entry at this time is within the ticket's window. Returning visitors may be later, by up to [`SAME_DAY`].
pub(crate) fn in_time(terms: TicketTerms, door: &ScannedDoor, at: Timestamp, comes_back: bool) -> Verdict {
    let TicketTerms { from, until, .. } = terms;
    if let Some(midnight) = door.midnight {
        let is_in_time = (midnight.0..midnight.0.saturating_add(DAY)).contains(&at.0) || (from..=until).contains(&at);
        return if is_in_time {
            Verdict::Accepted
        } else {
            Verdict::WrongDay
        };
    }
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
