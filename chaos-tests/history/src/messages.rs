//! Requests and responses as in the public API's JSON, reduced to the fields that the checks need.
//!
//! Visitors of a real cluster parse [`OpResponse`] from the HTTP body. Clients that bypass the router build it from the
//! outcome that a node returns ([`OpResponse::of_outcome`]). The history also records a digest of each whole response,
//! so that checks can compare the fields that are left out here.

use std::fmt;

use rotunda_booking::admission::{AdmissionView, Admit, Direction, Verdict};
use rotunda_booking::command::{LineRequest, Operation};
use rotunda_booking::ids::{BookingId, SlotRef, TicketId};
use rotunda_booking::outcome::{BookingStatus, BookingView, Outcome, SlotView};
use serde::de::{self, Deserializer, Visitor};
use serde::{Deserialize, Serialize, Serializer};

use super::operations::ordinary;
use super::text::{as_text, optional_text};

/// The content of a request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpRequest {
    /// The venue's id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub venue: Option<String>,
    /// The affected booking; `None` for a hold.
    #[serde(default, with = "optional_text", skip_serializing_if = "Option::is_none")]
    pub booking: Option<BookingId>,
    /// The lines that a hold or a rebooking requests.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<RequestLine>,
    /// Positions of the booking's lines to cancel, from 0; empty to cancel all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cancel: Vec<u16>,
    /// A manager overrules the terms. Such a cancellation may take single tickets, or only return fees.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub overruled: bool,
    /// The scan that a gate sends for a decision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scan: Option<Box<Scan>>,
    /// Scans that gates made offline.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub scans: Vec<Scan>,
}

/// A scan of a ticket. Each device numbers its scans, so a repeated upload has the same number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scan {
    /// The ticket's id.
    #[serde(with = "as_text")]
    pub ticket: TicketId,
    /// The gate.
    pub gate: String,
    /// The scanning device.
    pub device: String,
    /// The device's number for the scan.
    pub device_seq: u64,
    /// True if the visitor leaves.
    #[serde(
        default,
        with = "exit_direction",
        rename = "direction",
        skip_serializing_if = "std::ops::Not::not"
    )]
    pub exit: bool,
}

/// A quantity of one unit (kind of ticket) in one slot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestLine {
    /// The slot's id.
    #[serde(with = "as_text")]
    pub slot: SlotRef,
    /// The unit's id.
    pub unit: String,
    /// The quantity.
    pub quantity: u32,
}

/// An amount of money.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Money {
    /// Amount in minor units, such as cents.
    pub amount: i64,
    /// ISO 4217 currency code.
    pub currency: String,
}

/// The content of a response: a booking, slots, scans, or a refusal.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpResponse {
    /// Code of a refusal: a `RefusalCode` or one of the router's own codes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    /// The booking's id.
    #[serde(default, with = "optional_text", skip_serializing_if = "Option::is_none")]
    pub id: Option<BookingId>,
    /// The booking's reference for people.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The booking's state.
    #[serde(default, with = "status", skip_serializing_if = "Option::is_none")]
    pub status: Option<BookingStatus>,
    /// The booking's lines.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<ResponseLine>,
    /// The booking's total price.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total: Option<Money>,
    /// The tickets of a confirmed booking, one for each person.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tickets: Vec<ResponseTicket>,
    /// The available slots.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub slots: Vec<ResponseSlot>,
    /// After a rebooking: what the buyer has to pay, or gets back if it is negative.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub difference: Option<Money>,
    /// The decision on a scan.
    #[serde(default, alias = "result", skip_serializing_if = "Option::is_none")]
    pub admission: Option<AdmissionResult>,
    /// The decisions on uploaded scans, in their order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub scans: Vec<ScanResult>,
    /// All rejected scans of the tickets in this upload, including scans that were uploaded before.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conflicts: Vec<ScanResult>,
    /// True if the response may be older than what its caller has already seen.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stale: bool,
}

/// The decision on a scan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AdmissionResult {
    /// The visitor was admitted.
    Accepted,
    /// The ticket has been used before.
    Duplicate,
    /// The ticket is not valid here and now.
    Rejected,
    /// Staff annulled the scan.
    Annulled,
}

impl From<Verdict> for AdmissionResult {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            // `LetIn`: staff admitted the visitor although the building was full.
            Verdict::Accepted | Verdict::LetIn | Verdict::Waived => AdmissionResult::Accepted,
            Verdict::Duplicate => AdmissionResult::Duplicate,
            Verdict::Annulled => AdmissionResult::Annulled,
            Verdict::WrongVenue
            | Verdict::WrongProduct
            | Verdict::WrongDay
            | Verdict::OutsideWindow
            | Verdict::Void
            | Verdict::Unknown
            | Verdict::NotInside
            | Verdict::BuildingFull => AdmissionResult::Rejected,
        }
    }
}

/// A scan with its decision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScanResult {
    /// The scanning device.
    pub device: String,
    /// The device's number for the scan.
    pub device_seq: u64,
    /// The decision.
    pub result: AdmissionResult,
}

impl From<&AdmissionView> for ScanResult {
    fn from(view: &AdmissionView) -> Self {
        ScanResult {
            device: view.device.clone(),
            device_seq: view.device_seq,
            result: view.verdict.into(),
        }
    }
}

/// A line of a booking.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResponseLine {
    /// The slot's id.
    #[serde(with = "as_text")]
    pub slot: SlotRef,
    /// The unit's id.
    pub unit: String,
    /// The quantity.
    pub quantity: u32,
    /// The price of the line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub total: Option<Money>,
    /// True if only this line was cancelled, not the whole booking.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cancelled: bool,
}

/// A ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResponseTicket {
    /// The ticket's id.
    #[serde(with = "as_text")]
    pub id: TicketId,
}

/// A slot with its availability.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResponseSlot {
    /// The slot's id.
    #[serde(with = "as_text")]
    pub id: SlotRef,
    /// Number of places.
    pub capacity: u32,
    /// Number of persons that can still be booked.
    pub vacancies: u32,
}

impl OpRequest {
    /// The request of a command.
    #[must_use]
    pub fn of_operation(operation: &Operation) -> Self {
        if let Operation::Overrule(overrule) = operation {
            return OpRequest {
                overruled: true,
                ..Self::of_operation(&ordinary(overrule))
            };
        }
        let booking = match operation {
            Operation::Extend { booking }
            | Operation::Confirm { booking, .. }
            | Operation::Release { booking }
            | Operation::Cancel { booking, .. }
            | Operation::Rebook { booking, .. } => Some(*booking),
            _ => None,
        };
        let lines = match operation {
            Operation::Hold(request) | Operation::HoldWith(request, _) => &request.lines[..],
            Operation::Rebook { lines, .. } => lines,
            _ => &[],
        };
        OpRequest {
            venue: None,
            booking,
            lines: lines.iter().map(RequestLine::from).collect(),
            cancel: match operation {
                Operation::Cancel { lines, .. } => lines.clone(),
                _ => Vec::new(),
            },
            overruled: false,
            scan: match operation {
                Operation::Admit(admit) | Operation::LetIn(admit) | Operation::Waive { admit, .. } => {
                    Some(Box::new(admit.into()))
                }
                Operation::AdmitAt { admit, .. } => Some(Box::new(Scan::from(&**admit))),
                _ => None,
            },
            scans: match operation {
                Operation::MergeScans { scans } => scans.iter().map(|scan| (&scan.admit).into()).collect(),
                Operation::MergeScansAt { scans } => scans.iter().map(|(scan, _)| (&scan.admit).into()).collect(),
                _ => Vec::new(),
            },
        }
    }
}

impl From<&Admit> for Scan {
    fn from(admit: &Admit) -> Self {
        Scan {
            ticket: admit.ticket,
            gate: admit.gate.clone(),
            device: admit.device.clone(),
            device_seq: admit.device_seq,
            exit: admit.direction == Direction::Exit,
        }
    }
}

impl From<&LineRequest> for RequestLine {
    fn from(line: &LineRequest) -> Self {
        RequestLine {
            slot: line.slot.clone(),
            unit: line.unit.clone(),
            quantity: line.quantity,
        }
    }
}

impl OpResponse {
    /// Parses the body of an HTTP response. Gives an empty response if it is not JSON of the public API.
    #[must_use]
    pub fn of_body(body: &[u8]) -> Self {
        serde_json::from_slice(body).unwrap_or_default()
    }

    /// The response for a reply of the booking rules.
    #[must_use]
    pub fn of_outcome(outcome: &Outcome) -> Self {
        match outcome {
            Outcome::Booking(view) => Self::of_booking(view),
            Outcome::Refused(refusal) => OpResponse {
                code: Some(refusal.code.as_str().to_owned()),
                ..OpResponse::default()
            },
            Outcome::SlotChanged(view) => Self::of_slots(std::slice::from_ref(view)),
            Outcome::Rebooked { booking, difference } => OpResponse {
                difference: Some(Money {
                    amount: *difference,
                    currency: booking.currency.clone(),
                }),
                ..Self::of_booking(booking)
            },
            Outcome::Admission(view) => OpResponse {
                admission: Some(view.verdict.into()),
                ..OpResponse::default()
            },
            Outcome::Merged { scans, conflicts } => OpResponse {
                scans: scans.iter().map(ScanResult::from).collect(),
                conflicts: conflicts.iter().map(ScanResult::from).collect(),
                ..OpResponse::default()
            },
            _ => OpResponse::default(),
        }
    }

    /// The response that shows a booking.
    #[must_use]
    pub fn of_booking(view: &BookingView) -> Self {
        let money = |amount| Money {
            amount,
            currency: view.currency.clone(),
        };
        let lines = view.lines.iter().map(|line| ResponseLine {
            slot: line.slot.clone(),
            unit: line.unit.clone(),
            quantity: line.quantity,
            total: Some(money(line.total)),
            cancelled: line.cancelled,
        });
        OpResponse {
            id: Some(view.id),
            reference: Some(view.reference.clone()),
            status: Some(view.status),
            lines: lines.collect(),
            total: Some(money(view.total)),
            tickets: view
                .tickets
                .iter()
                .map(|ticket| ResponseTicket { id: ticket.id })
                .collect(),
            ..OpResponse::default()
        }
    }

    /// The response that shows slots.
    #[must_use]
    pub fn of_slots(slots: &[SlotView]) -> Self {
        let slots = slots.iter().map(|view| ResponseSlot {
            id: view.slot.clone(),
            capacity: view.capacity,
            vacancies: view.vacancies,
        });
        OpResponse {
            slots: slots.collect(),
            ..OpResponse::default()
        }
    }
}

const STATUSES: [(BookingStatus, &str); 6] = [
    (BookingStatus::Held, "held"),
    (BookingStatus::Confirmed, "confirmed"),
    (BookingStatus::Expired, "expired"),
    (BookingStatus::Released, "released"),
    (BookingStatus::Cancelled, "cancelled"),
    (BookingStatus::Redeemed, "redeemed"),
];

/// The name of a state in responses, such as `held`.
#[must_use]
pub fn status_name(status: BookingStatus) -> &'static str {
    STATUSES
        .iter()
        .find(|(known, _)| *known == status)
        .map_or("unknown", |(_, name)| name)
}

/// Serializes a booking's state. Error responses also have a field `status`, with the HTTP status as a number, which is
/// read as no state.
pub(super) mod status {
    use super::*;

    pub(crate) fn serialize<S: Serializer>(status: &Option<BookingStatus>, serializer: S) -> Result<S::Ok, S::Error> {
        match status {
            Some(status) => serializer.serialize_str(status_name(*status)),
            None => serializer.serialize_none(),
        }
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<BookingStatus>, D::Error> {
        struct Status;

        impl Visitor<'_> for Status {
            type Value = Option<BookingStatus>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("the state of a booking")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Self::Value, E> {
                match STATUSES.iter().find(|(_, name)| *name == text) {
                    Some((status, _)) => Ok(Some(*status)),
                    None => Err(E::unknown_variant(
                        text,
                        &["held", "confirmed", "expired", "released", "cancelled", "redeemed"],
                    )),
                }
            }

            fn visit_u64<E: de::Error>(self, _: u64) -> Result<Self::Value, E> {
                Ok(None)
            }

            fn visit_unit<E: de::Error>(self) -> Result<Self::Value, E> {
                Ok(None)
            }
        }

        deserializer.deserialize_any(Status)
    }
}

/// Serializes a direction as the public API does: `entry` or `exit`.
mod exit_direction {
    use super::*;

    #[derive(Serialize, Deserialize)]
    #[serde(rename_all = "lowercase")]
    enum JsonDirection {
        Entry,
        Exit,
    }

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    pub(super) fn serialize<S: Serializer>(exit: &bool, serializer: S) -> Result<S::Ok, S::Error> {
        (if *exit {
            JsonDirection::Exit
        } else {
            JsonDirection::Entry
        })
        .serialize(serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
        JsonDirection::deserialize(deserializer).map(|direction| matches!(direction, JsonDirection::Exit))
    }
}
