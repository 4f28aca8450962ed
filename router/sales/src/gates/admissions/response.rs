//! The JSON of a scan and its result.

use std::time::Duration;

use rotunda_booking::admission::{AdmissionView, Direction, FirstAdmission, Verdict};
use rotunda_booking::ids::TicketId;
use rotunda_booking::outcome::TicketStatus;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::Timestamp;
use rotunda_front::call::Call;
use rotunda_front::language::Localizer;
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::RULES_V2;
use serde::Serialize;
use utoipa::ToSchema;

use super::DirectionName;
use crate::answers::gate::{self, GateVisitor};
use crate::gates::units::UnitDetails;
use crate::passes::scans::GatePass;

/// Longest wait for the details of a response. The scan is decided by then, and a visitor is waiting.
const DETAILS_TIMEOUT: Duration = Duration::from_millis(500);

/// The result of a scan.
#[derive(Clone, Copy, Debug, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum AdmissionResult {
    /// The visitor may pass.
    Accepted,
    /// The ticket was already admitted; `first` says when and where.
    Duplicate,
    /// The visitor may not pass; `reason` says why.
    Rejected,
    /// Staff annulled the scan.
    Annulled,
}

/// A scan and its result.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Admission {
    result: AdmissionResult,
    /// Why the scan was rejected:
    /// - `wrong_venue`, `wrong_day`, `outside_window`: the ticket is for another venue, day or time;
    /// - `wrong_product`: the gate's `products` or `door` exclude the ticket, which stays valid;
    /// - `void`: the ticket was cancelled or exchanged;
    /// - `unknown`: there is no such ticket;
    /// - `not_inside`: an exit of a visitor who is not inside;
    /// - `building_full`: the ticket is valid, but the building is full;
    /// - `forged`: the signature of the QR code is invalid;
    /// - `unreadable`: the text is not that of a ticket;
    /// - `keyboard_layout`: a hand scanner typed a ticket's code with another keyboard layout than the computer's. Set
    ///   both to the same layout.
    ///
    /// An accepted scan has the reason `building_full` or `outside_window` if staff admitted the visitor in spite of
    /// that; the latter also for another day.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "wrong_day")]
    reason: Option<&'static str>,
    /// Ticket id.
    #[serde(skip_serializing_if = "Option::is_none")]
    ticket: Option<String>,
    /// Name of the gate.
    gate: String,
    /// Id of the door, for an entry with a ticket whose product has doors.
    #[serde(skip_serializing_if = "Option::is_none")]
    door: Option<String>,
    /// Name of the scanning device.
    device: String,
    /// The device's number of the scan.
    device_seq: u64,
    direction: DirectionName,
    /// When the ticket was scanned: the cluster's time for an online gate, the device's for an offline one. Missing if
    /// the code was forged or unreadable, because such scans are not stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    at: Option<String>,
    /// For a duplicate: the earlier admission with the same ticket.
    #[serde(skip_serializing_if = "Option::is_none")]
    first: Option<First>,
    /// What the ticket is for, if it is one of this venue.
    #[serde(skip_serializing_if = "Option::is_none")]
    admits: Option<Admits>,
    /// In place of `admits`, for a pass that names this venue.
    #[serde(skip_serializing_if = "Option::is_none")]
    pass: Option<Box<GatePass>>,
    /// For a duplicate at an online gate: the ticket's place in its booking. Missing if it could not be read in time.
    #[serde(skip_serializing_if = "Option::is_none")]
    party: Option<Party>,
    /// At an online gate, if the product has `names` or a question with `show_at_gate`, and the ticket is not void.
    #[serde(skip_serializing_if = "Option::is_none")]
    visitor: Option<GateVisitor>,
}

/// The tickets of a booking that are not void, as they are now. A group often shows one of its tickets twice.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Party {
    /// Position of the scanned ticket, from 1.
    position: usize,
    /// Number of tickets.
    size: usize,
    /// Number of tickets that have never admitted a visitor.
    unused: usize,
}

/// When and where a ticket was first admitted.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct First {
    /// Time of the scan.
    #[schema(format = DateTime)]
    at: String,
    /// Name of the gate.
    gate: String,
    /// Name of the scanning device.
    device: String,
    /// The device's number of the scan.
    device_seq: u64,
}

/// What a ticket admits to, for the staff at a gate.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Admits {
    /// Unit id.
    #[schema(example = "adult")]
    unit: String,
    /// Slot id.
    #[schema(example = "general@2027-01-15T10:00+00:00")]
    slot: String,
    /// Serial number of the ticket within the venue.
    serial: u64,
    /// Whether the visitor must show an identity card.
    id_required: bool,
    // Only at an online gate, and only if the catalogue still has the unit.
    #[serde(flatten)]
    details: UnitDetails,
}

impl Admission {
    pub(crate) fn of(view: &AdmissionView) -> Self {
        let time = |at: Timestamp| at.to_rfc3339(view.offset_minutes);
        let first = |first: &FirstAdmission| First {
            at: time(first.at),
            gate: first.gate.clone(),
            device: first.device.clone(),
            device_seq: first.device_seq,
        };
        let (result, reason) = match view.verdict {
            Verdict::Accepted => (AdmissionResult::Accepted, None),
            Verdict::LetIn => (AdmissionResult::Accepted, Some(Verdict::BuildingFull.as_str())),
            Verdict::Waived => (AdmissionResult::Accepted, Some(Verdict::OutsideWindow.as_str())),
            Verdict::Duplicate => (AdmissionResult::Duplicate, None),
            Verdict::Annulled => (AdmissionResult::Annulled, None),
            Verdict::WrongVenue
            | Verdict::WrongProduct
            | Verdict::WrongDay
            | Verdict::OutsideWindow
            | Verdict::Void
            | Verdict::Unknown
            | Verdict::NotInside
            | Verdict::BuildingFull => (AdmissionResult::Rejected, Some(view.verdict.as_str())),
        };
        Self {
            result,
            reason,
            ticket: Some(view.ticket.to_string()),
            gate: view.gate.clone(),
            door: view.door.clone(),
            device: view.device.clone(),
            device_seq: view.device_seq,
            direction: match view.direction {
                Direction::Entry => DirectionName::Entry,
                Direction::Exit => DirectionName::Exit,
            },
            at: Some(time(view.at)),
            first: view.first.as_ref().map(first),
            admits: view.admits.as_ref().map(|admits| Admits {
                unit: admits.unit.clone(),
                slot: admits.slot.to_text(),
                serial: admits.serial,
                id_required: admits.id_required,
                details: UnitDetails::NONE,
            }),
            pass: None,
            party: None,
            visitor: None,
        }
    }

    /// Like [`Admission::of`], with the details that an online gate shows. They are not part of the stored outcome, and
    /// are omitted if they cannot be read: the verdict must reach the gate in any case.
    pub(super) async fn with_details(call: &Call, venue: &VenueInfo, view: &AdmissionView) -> Self {
        let mut admission = Self::of(view);
        let (Some(admits), Some(shown)) = (&view.admits, &mut admission.admits) else {
            return admission;
        };
        let read = async {
            if let Ok(Some(catalogue)) = call.catalogue(venue).await {
                let (product, localizer) = (&admits.slot.product, &mut Localizer::of(&call.headers));
                shown.details = UnitDetails::find(&catalogue.definition, product, &admits.unit, localizer);
                if view.verdict != Verdict::Void {
                    let visitor = &mut admission.visitor;
                    gate::show(call, &catalogue.definition, product, view.ticket, visitor).await;
                }
            }
            if view.verdict == Verdict::Duplicate {
                admission.party = party(call, venue, view.ticket).await;
            }
        };
        let _ = tokio::time::timeout(DETAILS_TIMEOUT, read).await;
        admission
    }

    pub(crate) fn with_pass(mut self, pass: GatePass) -> Self {
        self.pass = Some(Box::new(pass));
        self
    }

    /// Without `admits`, for responses that have the ticket's details already.
    pub(crate) fn without_admits(mut self) -> Self {
        self.admits = None;
        self
    }
}

/// The place of a ticket in its booking. `None` if it cannot be read.
async fn party(call: &Call, venue: &VenueInfo, ticket: TicketId) -> Option<Party> {
    // Older nodes do not know the query.
    if call.shard_map().ok()?.cluster_version() < RULES_V2 {
        return None;
    }
    // The query uses only the low bits of the number. If it finds another booking, that has no such ticket.
    let query = Query::Reference {
        venue: venue.number,
        seq: ticket.seq as u32,
    };
    let Answer::Booking(mut booking) = call.query(&query, venue.shard).await.ok()?.answer else {
        return None;
    };
    booking.tickets.retain(|known| known.status != TicketStatus::Void);
    let tickets = || booking.tickets.iter();
    let unused = tickets().filter(|known| matches!(known.status, TicketStatus::Valid | TicketStatus::NoShow));
    Some(Party {
        position: tickets().position(|known| known.id == ticket)? + 1,
        size: booking.tickets.len(),
        unused: unused.count(),
    })
}

/// The result of a scan whose code is forged or unreadable.
pub(super) fn rejected_scan(
    reason: &'static str,
    gate: String,
    device: String,
    device_seq: u64,
    direction: DirectionName,
) -> Admission {
    Admission {
        result: AdmissionResult::Rejected,
        reason: Some(reason),
        ticket: None,
        gate,
        door: None,
        device,
        device_seq,
        direction,
        at: None,
        first: None,
        admits: None,
        pass: None,
        party: None,
        visitor: None,
    }
}
