//! Converts a judged scan to the view that gates get.

use rotunda_booking::admission::{AdmissionView, Admits, FirstAdmission};
use rotunda_booking::ids::TicketId;

use super::verdicts::{JudgedScan, RecordedScan};

/// The view of a scan with its verdict.
pub(crate) fn admission(
    ticket: TicketId,
    admits: Option<Admits>,
    scans: &[RecordedScan],
    judged: JudgedScan,
) -> AdmissionView {
    let scan = &scans[judged.position];
    AdmissionView {
        ticket,
        gate: scan.gate.clone(),
        device: scan.device.clone(),
        device_seq: scan.device_seq,
        direction: scan.direction,
        at: scan.at,
        verdict: judged.verdict,
        door: scan.door.id.clone(),
        first: judged
            .duplicate_of
            .and_then(|earlier| scans.get(earlier))
            .map(|first| FirstAdmission {
                at: first.at,
                gate: first.gate.clone(),
                device: first.device.clone(),
                device_seq: first.device_seq,
            }),
        offset_minutes: admits.as_ref().map_or(0, |admits| admits.slot.offset_minutes),
        admits,
    }
}
