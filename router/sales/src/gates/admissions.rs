//! Admission at the gates: a gate checks a ticket, or sends the scans that it made while it was offline. Staff can
//! annul a scan.
//!
//! A scan is identified by its venue, device and the device's number of the scan (`device_seq`). So a gate that gets no
//! response sends the same scan again, and needs no Idempotency-Key. This module checks the signature of a QR code; the
//! venue's shard decides whether the ticket admits a visitor.

mod response;

use axum::body::Bytes;
use axum::response::Response;
use futures::{StreamExt, TryStreamExt, stream};
use http::StatusCode;
use rotunda_booking::admission::{Admit, Checkpoint, Direction, MAX_GATE, MAX_MERGED, Scan};
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::{CommandKey, VenueNo};
use rotunda_booking::outcome::{Outcome, RefusalCode};
use rotunda_booking::time::Timestamp;
use rotunda_front::body;
use rotunda_front::call::{Call, json};
use rotunda_front::idempotency::Fingerprint;
use rotunda_front::problem::{Code, Issue, Problem};
use rotunda_protocol::version::WAIVERS;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use utoipa::ToSchema;

use self::response::rejected_scan;
use super::doors::{self, Known};
use super::scanned_code::{ScannedCode, identify};

pub(crate) use self::response::Admission;

/// Number of overrides of one batch that are sent to the shard at once. The others wait.
const CONCURRENT_OVERRIDES: usize = 32;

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
    let command = scan_command(&call, venue.number, admit, checkpoint, request.let_in, None)?;
    let applied = call
        .apply(&command, "/v1/admissions", |_, _| "/ticket".to_owned())
        .await;
    // The scan's identity is its idempotency key. If the key was used for another scan, the device has reused a number.
    let applied = applied.map_err(|problem| match problem.code() {
        Code::IdempotencyKeyReused => Problem::new(
            Code::DeviceSeqReused,
            "The device already used this device_seq for another scan. Give each scan a new number.",
        )
        .issue("/device_seq", "already used"),
        _ => problem,
    })?;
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
    // `positions`: the position in the request of each scan in the command. `rejected`: scans that are not in the
    // command, because their code is forged or unreadable.
    let mut positions = Vec::with_capacity(sent.len());
    let mut rejected = Vec::new();
    let mut overrides = Vec::new();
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
        let at = match Timestamp::parse_rfc3339(&scan.scanned_at) {
            Ok(at) => at,
            Err(error) => {
                issues.push(Issue::new(format!("/scans/{n}/scanned_at"), error.to_string()));
                continue;
            }
        };
        match identify(&call, &venue, &scan.ticket).await? {
            ScannedCode::Ticket(ticket) => {
                positions.push(n);
                let stored = Scan {
                    admit: Admit {
                        ticket,
                        gate: scan.gate,
                        device: scan.device,
                        device_seq: scan.device_seq,
                        direction: scan.direction.into(),
                    },
                    at,
                };
                overrides.extend(scan.let_in.then(|| (stored.clone(), checkpoint.clone())));
                scans.push((stored, checkpoint));
            }
            ScannedCode::Invalid(reason) => rejected.push((n, reason, scan)),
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
    let operation = merge_operation(&call, scans)?;
    if has_waivers(&call)? {
        store_overrides(&call, venue.number, overrides).await?;
    }
    let command = Command {
        // Idempotent by content: merging the same scans again changes nothing.
        key: None,
        fingerprint: 0,
        venue: venue.number,
        actor: None,
        operation,
    };
    let pointer_of = |code, line: u16| {
        let n = positions.get(usize::from(line)).copied().unwrap_or_default();
        match code {
            RefusalCode::DeviceSeqReused => format!("/scans/{n}/device_seq"),
            _ => format!("/scans/{n}"),
        }
    };
    let applied = call.apply(&command, "/v1/admissions/batch", pointer_of).await?;
    let Outcome::Merged { scans, conflicts } = &applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    let mut answered: Vec<(usize, Admission)> =
        positions.iter().copied().zip(scans.iter().map(Admission::of)).collect();
    let mut conflicts: Vec<Admission> = conflicts.iter().map(Admission::of).collect();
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
    let Outcome::Admission(view) = &applied.outcome else {
        return Err(applied.unexpected_outcome());
    };
    Ok(applied.with_commit_headers(json(StatusCode::OK, &Admission::of(view))))
}

/// Whether all nodes know [`Operation::Waive`].
fn has_waivers(call: &Call) -> Result<bool, Problem> {
    Ok(call.shard_map()?.cluster_version() >= WAIVERS)
}

/// An upload, in the form of the first release unless a gate has products or a door.
fn merge_operation(call: &Call, scans: Vec<(Scan, Checkpoint)>) -> Result<Operation, Problem> {
    if scans.iter().all(|(_, checkpoint)| checkpoint.is_default()) {
        let scans = scans.into_iter().map(|(scan, _)| scan).collect();
        return Ok(Operation::MergeScans { scans });
    }
    doors::check_version(call)?;
    Ok(Operation::MergeScansAt { scans })
}

/// Stores the offline scans whose visitors staff let in. Each is a command of its own, and so a line in the audit log.
/// Refusals are ignored: merging the whole batch afterwards reports them, and the results of these scans.
async fn store_overrides(call: &Call, venue: VenueNo, scans: Vec<(Scan, Checkpoint)>) -> Result<(), Problem> {
    let store = |(Scan { admit, at }, checkpoint)| async move {
        let command = scan_command(call, venue, admit, checkpoint, true, Some(at))?;
        call.submit(&command).await.map(drop)
    };
    let stored = stream::iter(scans).map(store).buffered(CONCURRENT_OVERRIDES);
    stored.try_collect().await
}

/// The command for one scan. Its key and fingerprint do not depend on the time, so an online request that got no
/// response can be repeated in a batch.
fn scan_command(
    call: &Call,
    venue: VenueNo,
    admit: Admit,
    checkpoint: Checkpoint,
    let_in: bool,
    scanned_at: Option<Timestamp>,
) -> Result<Command, Problem> {
    let mut fingerprint = Fingerprint::of("admit");
    fingerprint
        .text(&admit.ticket.to_string())
        .number(admit.direction as u64);
    if let_in {
        fingerprint.text("let in");
    }
    if let Some(door) = &checkpoint.door {
        fingerprint.text("door").text(door);
    }
    Ok(Command {
        key: Some(scan_key(venue, &admit.device, admit.device_seq)),
        fingerprint: fingerprint.hash64(),
        venue,
        // The scans of gates are not audited, but every override is.
        actor: let_in.then(|| call.token_actor()).flatten(),
        operation: match let_in {
            _ if !checkpoint.is_default() => Operation::AdmitAt {
                admit: Box::new(admit),
                checkpoint: Box::new(checkpoint),
                let_in,
                scanned_at,
            },
            false => Operation::Admit(admit),
            true if has_waivers(call)? => Operation::Waive { admit, scanned_at },
            true => Operation::LetIn(admit),
        },
    })
}

/// The idempotency key of a scan. A cryptographic digest, so that nobody can construct two scans with the same key.
fn scan_key(venue: VenueNo, device: &str, device_seq: u64) -> CommandKey {
    let mut digest = Sha256::new();
    digest.update(b"rotunda scan 1\0");
    digest.update(venue.0.to_be_bytes());
    digest.update(device_seq.to_be_bytes());
    digest.update(device.as_bytes());
    let bytes: [u8; 32] = digest.finalize().into();
    let mut key = [0; 16];
    key.copy_from_slice(&bytes[..16]);
    CommandKey(key)
}
