//! Admission at the gates: a gate checks a ticket, or sends the scans that it made while it was offline. Staff can
//! annul a scan.
//!
//! A scan is identified by its venue, device and the device's number of the scan (`device_seq`). So a gate that gets no
//! response sends the same scan again, and needs no Idempotency-Key. This module checks the signature of a QR code; the
//! venue's shard decides whether the ticket admits a visitor.

mod commands;
mod response;

use axum::body::Bytes;
use axum::response::Response;
use http::StatusCode;
use rotunda_booking::admission::{Admit, Checkpoint, Direction, MAX_GATE, MAX_MERGED};
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::passes::PassOutcome;
use rotunda_booking::time::Timestamp;
use rotunda_front::body;
use rotunda_front::call::{Call, json};
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use self::commands::merge_tickets;
use self::response::rejected_scan;
use super::doors::{self, Known};
use super::scanned_code::{ScannedCode, claims_foreign_pass, identify};
use crate::passes::issuer_of;
use crate::passes::scans::{self as pass_scans, ShownPass};

pub(crate) use self::commands::{GateScan, Results, reused_number};
pub(crate) use self::response::Admission;

/// The direction of a visitor at a gate.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
#[schema(as = Direction)]
pub(crate) enum DirectionName {
    /// Into the building.
    #[default]
    Entry,
    /// Out of the building.
    Exit,
}

impl From<DirectionName> for Direction {
    fn from(name: DirectionName) -> Self {
        match name {
            DirectionName::Entry => Self::Entry,
            DirectionName::Exit => Self::Exit,
        }
    }
}

/// A scan at a gate that is online.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Ask)]
pub(crate) struct AdmitRequest {
    /// Id of the gate's venue.
    #[schema(example = "lisbon-tides")]
    venue: String,
    /// Ticket id, or the text of the ticket's QR code as the scanner read it. Upper or lower case makes no difference.
    ticket: String,
    /// Name of the gate, for people.
    #[schema(example = "north-door", min_length = 1, max_length = 64)]
    gate: String,
    /// Name of the scanning device.
    #[schema(example = "scanner-7", min_length = 1, max_length = 64)]
    device: String,
    /// The device's number of this scan. Each scan of a device needs a new number; a retry has the same one.
    device_seq: u64,
    /// Direction of the visitor. Default: `entry`.
    #[serde(default)]
    direction: DirectionName,
    /// Ids of the only products that the gate admits. Default: all. Needs cluster version 8.
    #[serde(default)]
    products: Vec<String>,
    /// Id of the gate's door. Default: the entrance, which is the first door of each product. A product without doors
    /// passes an inner door only if `products` names it. Needs cluster version 8.
    door: Option<String>,
    /// Admit the visitor although the building is full or, from cluster version 7 on, the ticket is for another time or
    /// day. This is a new scan with the next `device_seq`, and it is recorded in the venue's audit log.
    #[serde(default)]
    let_in: bool,
}

/// Scans that a gate made while it was offline.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Batch {
    /// Id of the gate's venue.
    venue: String,
    /// The scans, in any order; at most 1,024.
    #[schema(max_items = 1024)]
    scans: Vec<OfflineScan>,
}

/// A scan that a gate made while it was offline.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct OfflineScan {
    /// A ticket's id, or the text of its QR code as it was read.
    ticket: String,
    /// Name of the gate.
    gate: String,
    /// Name of the scanning device.
    device: String,
    /// The device's number of this scan.
    device_seq: u64,
    /// Direction of the visitor. Default: `entry`.
    #[serde(default)]
    direction: DirectionName,
    /// Ids of the only products that the gate admitted. Default: all.
    #[serde(default)]
    products: Vec<String>,
    /// Id of the gate's door. Default: the entrance.
    door: Option<String>,
    /// When the ticket was scanned, by the device's clock.
    #[schema(format = DateTime)]
    scanned_at: String,
    /// Staff admitted the visitor although the building was full or the ticket was for another time or day. This is
    /// recorded in the venue's audit log. Before cluster version 7 the scan is stored like any other.
    #[serde(default)]
    let_in: bool,
}

/// A scan to annul.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Annul {
    /// Id of the gate's venue.
    venue: String,
    /// Name of the device that made the scan.
    device: String,
    /// The device's number of the scan.
    device_seq: u64,
}

/// The results of a batch of offline scans.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Merged {
    /// The current result of each scan in the batch, in the order of the request.
    scans: Vec<Admission>,
    /// All scans of the same tickets that were not accepted, from this batch or earlier; and the scans whose codes were
    /// forged or unreadable.
    conflicts: Vec<Admission>,
}

/// The error if the name of the gate or device is empty or too long.
fn check_names(pointer: &str, gate: &str, device: &str) -> Option<Issue> {
    let fits = |text: &str| (1..=MAX_GATE).contains(&text.len());
    let detail = || format!("it must have 1 to {MAX_GATE} bytes");
    if !fits(gate) {
        Some(Issue::new(format!("{pointer}/gate"), detail()))
    } else if !fits(device) {
        Some(Issue::new(format!("{pointer}/device"), detail()))
    } else {
        None
    }
}

/// Check a ticket at a gate, and admit its visitor.
///
/// The scan is stored under its venue, device and `device_seq`. Sent again, it gets the same result, so no
/// Idempotency-Key is needed. The status is 200 also for a rejected scan; see `result`. The scan is rejected if the
/// building is full. The name of the unit follows `Accept-Language`.
#[utoipa::path(
    post, path = "/v1/admissions", tag = "gates", request_body = AdmitRequest,
    responses((status = 200, body = Admission)),
)]
pub(crate) async fn admit(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    let request: AdmitRequest = body::read(&call.headers, &bytes)?;
    let venue = call.venue(&request.venue, "/venue")?;
    if let Some(issue) = check_names("", &request.gate, &request.device) {
        return Err(
            Problem::new(Code::InvalidBody, "The name of the gate or of its device is invalid.").issues(vec![issue]),
        );
    }
    let checkpoint = Checkpoint {
        products: request.products,
        door: request.door,
    };
    doors::check(&call, &venue, &checkpoint, Known::Any).await?;
    let ticket = match identify(&call, &venue, &request.ticket).await? {
        ScannedCode::Ticket(ticket) => ticket,
        ScannedCode::Invalid(reason) => {
            let (gate, device) = (request.gate, request.device);
            let answer = rejected_scan(reason, gate, device, request.device_seq, request.direction);
            return Ok(json(StatusCode::OK, &answer));
        }
    };
    let admit = Admit {
        ticket,
        gate: request.gate,
        device: request.device,
        device_seq: request.device_seq,
        direction: request.direction.into(),
    };
    let scan = GateScan {
        admit,
        checkpoint,
        let_in: request.let_in,
        scanned_at: None,
    };
    if let Some(pass) = ShownPass::find(&call, &venue, ticket).await? {
        let (admission, applied) = Box::pin(pass.admit(&scan)).await?;
        let response = json(StatusCode::OK, &admission);
        return Ok(match applied {
            Some(applied) => applied.with_commit_headers(response),
            None => response,
        });
    }
    let command = scan.ticket_command(&call, venue.number)?;
    let applied = call
        .apply(&command, "/v1/admissions", |_, _| "/ticket".to_owned())
        .await
        .map_err(reused_number)?;
    let Outcome::Admission(view) = &applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    let admission = Admission::with_details(&call, &venue, view).await;
    Ok(applied.with_commit_headers(json(StatusCode::OK, &admission)))
}

/// Send scans that a gate made while it was offline.
///
/// The venue merges them with all other scans of the same tickets. The order of scans and batches does not matter, and
/// neither do repetitions. The earliest permitted scan of a ticket is accepted, the others are reported as duplicates.
/// All scans are kept.
#[utoipa::path(
    post, path = "/v1/admissions/batch", tag = "gates", request_body = Batch,
    responses((status = 200, body = Merged)),
)]
pub(crate) async fn batch(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    let Batch { venue, scans: sent } = body::read(&call.headers, &bytes)?;
    let venue = call.venue(&venue, "/venue")?;
    if sent.len() > MAX_MERGED {
        let detail = format!("a batch may have at most {MAX_MERGED} scans; send several batches");
        return Err(body::invalid_field("/scans", detail));
    }
    let mut issues = Vec::new();
    let mut scans = Vec::with_capacity(sent.len());
    for (n, mut scan) in sent.into_iter().enumerate() {
        let checkpoint = Checkpoint {
            products: std::mem::take(&mut scan.products),
            door: scan.door.take(),
        };
        issues.extend(doors::check_size(&format!("/scans/{n}"), &checkpoint));
        if let Some(issue) = check_names(&format!("/scans/{n}"), &scan.gate, &scan.device) {
            issues.push(issue);
            continue;
        }
        match Timestamp::parse_rfc3339(&scan.scanned_at) {
            Ok(at) => scans.push((n, scan, checkpoint, at)),
            Err(error) => issues.push(Issue::new(format!("/scans/{n}/scanned_at"), error.to_string())),
        }
    }
    if !issues.is_empty() {
        return Err(Problem::new(
            Code::InvalidBody,
            "Some scans are invalid. Correct what `errors` lists; a time looks like 2027-01-15T10:03:00+00:00. No scan \
             was stored.",
        )
        .issues(issues));
    }
    // Tickets come first, so that they are stored even if the issuer of a pass does not answer.
    let (map, mut results) = (call.shard_map()?, Results::default());
    let (foreign, own) = scans
        .into_iter()
        .partition(|(_, scan, ..)| claims_foreign_pass(&map, &venue, &scan.ticket));
    let mut rejected = Vec::new();
    let (tickets, mut passes) = identify_all(&call, &venue, own, &mut rejected)
        .await?
        .into_iter()
        .partition(|(_, scan)| issuer_of(&map, &venue, scan.admit.ticket).is_none());
    let mut applied = merge_tickets(&call, venue.number, tickets, &mut results).await?;
    passes.extend(identify_all(&call, &venue, foreign, &mut rejected).await?);
    if !passes.is_empty() {
        let tickets = Box::pin(pass_scans::merge(&call, &venue, passes, &mut results)).await?;
        // Also without scans, for a commit token that covers the passes.
        applied = merge_tickets(&call, venue.number, tickets, &mut results).await?;
    }
    let Results {
        scans: mut answered,
        mut conflicts,
    } = results;
    for (n, reason, scan) in rejected {
        let answer = || {
            let (gate, device) = (scan.gate.clone(), scan.device.clone());
            rejected_scan(reason, gate, device, scan.device_seq, scan.direction)
        };
        answered.push((n, answer()));
        conflicts.push(answer());
    }
    answered.sort_by_key(|(n, _)| *n);
    let body = Merged {
        scans: answered.into_iter().map(|(_, scan)| scan).collect(),
        conflicts,
    };
    Ok(applied.with_commit_headers(json(StatusCode::OK, &body)))
}

/// Identifies the tickets of a batch's scans, each with its index. Scans whose code is forged or unreadable are not
/// stored; they go to `rejected` with the reason.
async fn identify_all(
    call: &Call,
    venue: &VenueInfo,
    sent: Vec<(usize, OfflineScan, Checkpoint, Timestamp)>,
    rejected: &mut Vec<(usize, &'static str, OfflineScan)>,
) -> Result<Vec<(usize, GateScan)>, Problem> {
    let mut scans = Vec::with_capacity(sent.len());
    for (n, scan, checkpoint, at) in sent {
        match identify(call, venue, &scan.ticket).await? {
            ScannedCode::Ticket(ticket) => {
                let admit = Admit {
                    ticket,
                    gate: scan.gate,
                    device: scan.device,
                    device_seq: scan.device_seq,
                    direction: scan.direction.into(),
                };
                let scan = GateScan {
                    admit,
                    checkpoint,
                    let_in: scan.let_in,
                    scanned_at: Some(at),
                };
                scans.push((n, scan));
            }
            ScannedCode::Invalid(reason) => rejected.push((n, reason, scan)),
        }
    }
    Ok(scans)
}

/// Annul a scan, because the visitor did not pass the gate.
///
/// The ticket's other scans are evaluated again. An annulled scan stays annulled; repeating the request changes
/// nothing.
#[utoipa::path(
    post, path = "/v1/admissions/annul", tag = "gates", request_body = Annul,
    responses((status = 200, body = Admission)),
)]
pub(crate) async fn annul(call: Call, bytes: Bytes) -> Result<Response, Problem> {
    let Annul {
        venue,
        device,
        device_seq,
    } = body::read(&call.headers, &bytes)?;
    let venue = call.venue(&venue, "/venue")?;
    if let Some(issue) = check_names("", "any", &device) {
        return Err(Problem::new(Code::InvalidBody, "The name of the device is invalid.").issues(vec![issue]));
    }
    let command = Command {
        // Idempotent by content: annulling the same scan again changes nothing.
        key: None,
        fingerprint: 0,
        venue: venue.number,
        actor: None,
        operation: Operation::Annul { device, device_seq },
    };
    let pointer_of = |_, _| "/device_seq".to_owned();
    let applied = call.apply(&command, "/v1/admissions/annul", pointer_of).await?;
    let admission = match &applied.outcome {
        Outcome::Admission(view) => Admission::of(view),
        Outcome::Pass(PassOutcome::Scanned(scanned)) => {
            match ShownPass::find(&call, &venue, scanned.scan.ticket).await? {
                Some(mut pass) => {
                    Box::pin(pass.report(scanned)).await?;
                    let response = json(StatusCode::OK, &pass.admission(&scanned.scan));
                    return Ok(pass.last_write(applied).with_commit_headers(response));
                }
                None => Admission::of(&scanned.scan),
            }
        }
        _ => return Err(applied.unexpected_outcome()),
    };
    Ok(applied.with_commit_headers(json(StatusCode::OK, &admission)))
}
