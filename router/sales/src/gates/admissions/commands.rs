//! Turns scans into commands for the gate's venue. `crate::passes::scans` adds what passes need.

use futures::{StreamExt, TryStreamExt, stream};
use rotunda_booking::admission::{Admit, Checkpoint, Scan};
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::{CommandKey, VenueNo};
use rotunda_booking::outcome::{Outcome, RefusalCode};
use rotunda_booking::time::Timestamp;
use rotunda_front::call::{Applied, Call};
use rotunda_front::idempotency::Fingerprint;
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::version::WAIVERS;
use sha2::{Digest, Sha256};

use super::Admission;
use crate::gates::doors;

/// Number of overrides of one batch that are sent to the shard at once. The others wait.
const CONCURRENT_OVERRIDES: usize = 32;

/// A scan whose code names a ticket or a pass.
pub(crate) struct GateScan {
    pub(crate) admit: Admit,
    pub(crate) checkpoint: Checkpoint,
    /// Whether staff admit the visitor in spite of a full building or a wrong time.
    pub(crate) let_in: bool,
    /// The device's time, if the gate was offline.
    pub(crate) scanned_at: Option<Timestamp>,
}

impl GateScan {
    /// The command for this scan. Its key and fingerprint do not depend on the time, so an online request that got no
    /// response can be repeated in a batch.
    pub(crate) fn command(&self, call: &Call, venue: VenueNo, operation: Operation) -> Command {
        let admit = &self.admit;
        let mut fingerprint = Fingerprint::of("admit");
        fingerprint
            .text(&admit.ticket.to_string())
            .number(admit.direction as u64);
        if self.let_in {
            fingerprint.text("let in");
        }
        if let Some(door) = &self.checkpoint.door {
            fingerprint.text("door").text(door);
        }
        Command {
            key: Some(scan_key(venue, &admit.device, admit.device_seq)),
            fingerprint: fingerprint.hash64(),
            venue,
            // The scans of gates are not audited, but every override is.
            actor: self.let_in.then(|| call.token_actor()).flatten(),
            operation,
        }
    }

    /// The command for a ticket with a slot.
    pub(super) fn ticket_command(&self, call: &Call, venue: VenueNo) -> Result<Command, Problem> {
        let (admit, let_in, scanned_at) = (self.admit.clone(), self.let_in, self.scanned_at);
        let operation = match let_in {
            _ if !self.checkpoint.is_default() => Operation::AdmitAt {
                admit: Box::new(admit),
                checkpoint: Box::new(self.checkpoint.clone()),
                let_in,
                scanned_at,
            },
            false => Operation::Admit(admit),
            true if has_waivers(call)? => Operation::Waive { admit, scanned_at },
            true => Operation::LetIn(admit),
        };
        Ok(self.command(call, venue, operation))
    }
}

/// The scan's identity is its idempotency key. If the key was used for another scan, the device has reused a number.
pub(crate) fn reused_number(problem: Problem) -> Problem {
    match problem.code() {
        Code::IdempotencyKeyReused => Problem::new(
            Code::DeviceSeqReused,
            "The device already used this device_seq for another scan. Give each scan a new number.",
        )
        .issue("/device_seq", "already used"),
        _ => problem,
    }
}

/// The results of offline scans.
#[derive(Default)]
pub(crate) struct Results {
    /// Each scan with its position in the request.
    pub(crate) scans: Vec<(usize, Admission)>,
    pub(crate) conflicts: Vec<Admission>,
}

/// Stores offline scans of tickets with a slot, each with its position in the request.
pub(super) async fn merge_tickets(
    call: &Call,
    venue: VenueNo,
    sent: Vec<(usize, GateScan)>,
    results: &mut Results,
) -> Result<Applied, Problem> {
    let (mut positions, mut scans, mut overrides) = (Vec::new(), Vec::new(), Vec::new());
    for (n, scan) in sent {
        if scan.let_in && has_waivers(call)? {
            overrides.push(scan.ticket_command(call, venue)?);
        }
        let (admit, at) = (scan.admit, scan.scanned_at.unwrap_or_default());
        positions.push(n);
        scans.push((Scan { admit, at }, scan.checkpoint));
    }
    let operation = merge_operation(call, scans)?;
    store_overrides(call, overrides).await?;
    let command = Command {
        // Idempotent by content: merging the same scans again changes nothing.
        key: None,
        fingerprint: 0,
        venue,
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
    results
        .scans
        .extend(positions.iter().copied().zip(scans.iter().map(Admission::of)));
    results.conflicts.extend(conflicts.iter().map(Admission::of));
    Ok(applied)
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
async fn store_overrides(call: &Call, commands: Vec<Command>) -> Result<(), Problem> {
    let store = |command: Command| async move { call.submit(&command).await.map(drop) };
    let stored = stream::iter(commands).map(store).buffered(CONCURRENT_OVERRIDES);
    stored.try_collect().await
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
