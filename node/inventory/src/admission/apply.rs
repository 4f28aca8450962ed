//! Admissions: online checks, uploads of offline scans, and annulled scans. Each new scan is added to the ticket's
//! history, and then all scans of the ticket are judged again (see `verdicts`). A scan that arrives late counts as if
//! it had arrived in time.

use std::collections::{BTreeMap, BTreeSet};

use rotunda_booking::admission::{
    AdmissionView, Admit, Checkpoint, Direction, MAX_GATE, MAX_MERGED, MAX_SCANS, Scan, Verdict,
};
use rotunda_booking::command::Rules;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::{LineProblem, Outcome, Refusal, RefusalCode};
use rotunda_booking::time::Timestamp;

use super::doors::ScannedDoor;
use super::rows::{DeviceScan, DeviceScanId, ScanHistory};
use super::ticket::Ticket;
use super::verdicts::{JudgedScan, Judgement, Occupancy, RecordedScan};
use crate::machine::{CommandError, Transaction};
use crate::outbox::{self, Event};
use crate::passes;
use crate::rows::RowsError;

/// An online check by a gate. `if_full` says what to record if the building is full: that the visitor has to wait, or
/// that staff let them in.
pub(crate) fn admit(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    admit: &Admit,
    if_full: Occupancy,
) -> Result<Outcome, CommandError> {
    check(transaction, venue, admit, &Checkpoint::default(), if_full, None)
}

/// A scan whose visitor staff let in, even if the building is full or the ticket is for another time. `scanned_at` is
/// the device's time if the gate was offline.
pub(crate) fn waive(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    admit: &Admit,
    scanned_at: Option<Timestamp>,
) -> Result<Outcome, CommandError> {
    check(
        transaction,
        venue,
        admit,
        &Checkpoint::default(),
        Occupancy::Waived,
        scanned_at,
    )
}

/// Stores and judges one scan. `overrule` says which obstacles staff overrule: none (`Full`), a full building
/// (`Overruled`), or the ticket's window too (`Waived`).
pub(crate) fn check(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    admit: &Admit,
    checkpoint: &Checkpoint,
    overrule: Occupancy,
    scanned_at: Option<Timestamp>,
) -> Result<Outcome, CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    check_names(admit)?;
    match device_seq_use(transaction, venue, admit)? {
        DeviceSeqUse::Unused => {}
        // A repeated check, or a scan that was uploaded before.
        DeviceSeqUse::SameScan => {
            let ticket = Ticket::find(transaction, &catalogue, venue, admit.ticket)?;
            let now = transaction.now;
            return Ok(Outcome::Admission(scan_view(
                transaction,
                venue,
                ticket.as_ref(),
                admit,
                now,
            )?));
        }
        DeviceSeqUse::OtherScan => {
            let detail = "the device used this device_seq for another scan; count on";
            return Err(Refusal::new(RefusalCode::DeviceSeqReused, detail).into());
        }
    }
    let ticket = Ticket::find(transaction, &catalogue, venue, admit.ticket)?;
    let is_scanned_too_often = match &ticket {
        Some(ticket) => transaction
            .row::<ScanHistory>(ticket.no)?
            .is_some_and(|history| history.scans.len() >= MAX_SCANS),
        None => false,
    };
    if is_scanned_too_often {
        let detail = format!("the ticket was scanned {MAX_SCANS} times; look at it by hand");
        return Err(Refusal::new(RefusalCode::TooManyScans, detail).into());
    }
    let at = match scanned_at {
        Some(at) => at,
        None => admission_time(transaction, ticket.as_ref())?,
    };
    let at_door = ticket
        .as_ref()
        .and_then(|ticket| ticket.at(&catalogue, checkpoint, admit.direction));
    let occupancy = match &at_door {
        Some((ticket, door)) if transaction.rules >= Rules::V2 && admit.direction == Direction::Entry => {
            match overrule {
                Occupancy::Waived if ticket.is_outside_window(transaction, door, at)? => Occupancy::Waived,
                // The offline gate has already decided, so the building's capacity no longer matters.
                _ if scanned_at.is_some() => Occupancy::Free,
                Occupancy::Waived => ticket.occupancy(transaction, &catalogue, Occupancy::Overruled)?,
                if_full => ticket.occupancy(transaction, &catalogue, if_full)?,
            }
        }
        _ => Occupancy::Free,
    };
    add(transaction, venue, at_door, admit, at, occupancy)?;
    Ok(Outcome::Admission(scan_view(
        transaction,
        venue,
        ticket.as_ref(),
        admit,
        at,
    )?))
}

/// The time to record for an online check: now, but later than every accepted scan of the ticket. Scans are judged in
/// order of their times, and those with the same time in order of their devices. Two checks in one log entry have the
/// same log time, and the clock of an offline gate may run ahead of it. Without the adjustment, the second check could
/// therefore be judged before the first, and the ticket would have admitted two visitors.
fn admission_time(transaction: &mut Transaction<'_>, ticket: Option<&Ticket>) -> Result<Timestamp, RowsError> {
    let now = transaction.now;
    let Some(ticket) = ticket else { return Ok(now) };
    let (judgement, scans) = ticket.judge(transaction)?;
    let last = judgement.accepted().map(|judged| scans[judged.position].at).max();
    Ok(last.map_or(now, |last| now.max(Timestamp(last.0.saturating_add(1)))))
}

/// Adds scans that gates made while offline, and reports which scans of the same tickets are not accepted.
pub(crate) fn merge(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    scans: &[Scan],
) -> Result<Outcome, CommandError> {
    let scans: Vec<_> = scans.iter().map(|scan| (scan.clone(), Checkpoint::default())).collect();
    merge_at(transaction, venue, &scans)
}

/// Like [`merge`], with the products and the door of each scan's gate.
pub(crate) fn merge_at(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    scans: &[(Scan, Checkpoint)],
) -> Result<Outcome, CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    if scans.len() > MAX_MERGED {
        let detail = format!("at most {MAX_MERGED} scans at once; send them in parts");
        return Err(Refusal::new(RefusalCode::TooLarge, detail).into());
    }
    check_batch(transaction, venue, scans)?;
    for (scan, checkpoint) in scans {
        if matches!(device_seq_use(transaction, venue, &scan.admit)?, DeviceSeqUse::Unused) {
            let ticket = Ticket::find(transaction, &catalogue, venue, scan.admit.ticket)?;
            // The offline gate has already decided, so the building's capacity no longer matters.
            add(
                transaction,
                venue,
                ticket
                    .as_ref()
                    .and_then(|ticket| ticket.at(&catalogue, checkpoint, scan.admit.direction)),
                &scan.admit,
                scan.at,
                Occupancy::Free,
            )?;
        }
    }
    // The verdicts are read only after all scans were added, because a later scan of the batch may have turned an
    // earlier one into a duplicate.
    let mut views = Vec::with_capacity(scans.len());
    let mut tickets = BTreeMap::new();
    for (scan, _) in scans {
        let ticket = Ticket::find(transaction, &catalogue, venue, scan.admit.ticket)?;
        views.push(scan_view(transaction, venue, ticket.as_ref(), &scan.admit, scan.at)?);
        if let Some(ticket) = ticket {
            tickets.insert(ticket.no, ticket);
        }
    }
    // Scans at another product's gate are in no history.
    let misplaced = views.iter().filter(|view| view.verdict == Verdict::WrongProduct);
    let mut conflicts: Vec<_> = misplaced.cloned().collect();
    for ticket in tickets.values() {
        let (judgement, scans) = ticket.judge(transaction)?;
        let refused = judgement.scans.iter().filter(|judged| !judged.verdict.is_accepted());
        conflicts.extend(refused.map(|judged| ticket.view(&scans, *judged)));
    }
    Ok(Outcome::Merged {
        scans: views,
        conflicts,
    })
}

/// Annuls a scan because the visitor did not pass the gate.
pub(crate) fn annul(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    device: &str,
    device_seq: u64,
) -> Result<Outcome, CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    if let Some(outcome) = passes::annul(transaction, venue, device, device_seq)? {
        return Ok(outcome);
    }
    let unknown = || {
        Refusal::new(
            RefusalCode::UnknownScan,
            "the device made no such scan of a ticket of this venue",
        )
    };
    let id = DeviceScanId::of(venue, device, device_seq);
    let scan = transaction.row::<DeviceScan>(id)?.filter(|scan| scan.counted).cloned();
    let scan = scan.ok_or_else(unknown)?;
    let ticket = Ticket::find(transaction, &catalogue, venue, scan.ticket)?.ok_or_else(unknown)?;
    let mut changed = false;
    ticket.change(transaction, |scans| {
        for scan in scans
            .iter_mut()
            .filter(|scan| scan.device == device && scan.device_seq == device_seq)
        {
            changed |= !std::mem::replace(&mut scan.annulled, true);
        }
    })?;
    if changed {
        outbox::emit(
            transaction,
            venue,
            Event::AdmissionChanged(ticket.no.seq, ticket.no.number),
        );
    }
    let (judgement, scans) = ticket.judge(transaction)?;
    let judged = find_scan(&judgement, &scans, device, device_seq).ok_or_else(unknown)?;
    Ok(Outcome::Admission(ticket.view(&scans, judged)))
}

/// Finds the verdict on a device's scan.
fn find_scan(judgement: &Judgement, scans: &[RecordedScan], device: &str, device_seq: u64) -> Option<JudgedScan> {
    let found = judgement.scans.iter().find(|judged| {
        let scan = &scans[judged.position];
        scan.device == device && scan.device_seq == device_seq
    });
    found.copied()
}

pub(crate) fn check_names(admit: &Admit) -> Result<(), Refusal> {
    let fits = |text: &str| (1..=MAX_GATE).contains(&text.len());
    if fits(&admit.gate) && fits(&admit.device) {
        return Ok(());
    }
    let detail = format!("the ids of gates and devices have 1 to {MAX_GATE} bytes");
    Err(Refusal::new(RefusalCode::TooLarge, detail))
}

/// Refuses the whole batch if one of its scans cannot be merged.
fn check_batch(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    scans: &[(Scan, Checkpoint)],
) -> Result<(), CommandError> {
    let mut seen: BTreeMap<(&str, u64), &Admit> = BTreeMap::new();
    let mut reused = Vec::new();
    for (number, (Scan { admit, .. }, _)) in scans.iter().enumerate() {
        check_names(admit)?;
        let before = seen.insert((&admit.device, admit.device_seq), admit);
        let differs = |before: &Admit| (before.ticket, before.direction) != (admit.ticket, admit.direction);
        if before.is_some_and(differs) || matches!(device_seq_use(transaction, venue, admit)?, DeviceSeqUse::OtherScan)
        {
            reused.push(LineProblem {
                line: number as u16,
                left: None,
                detail: "the device used this number for another scan".to_owned(),
            });
        }
    }
    if reused.is_empty() {
        return Ok(());
    }
    let detail = "a device used a device_seq for two scans; leave these out or count on";
    Err(Refusal::about(RefusalCode::DeviceSeqReused, detail, reused).into())
}

/// Whether a device has used a scan number before.
enum DeviceSeqUse {
    Unused,
    SameScan,
    OtherScan,
}

fn device_seq_use(transaction: &mut Transaction<'_>, venue: VenueNo, admit: &Admit) -> Result<DeviceSeqUse, RowsError> {
    let id = DeviceScanId::of(venue, &admit.device, admit.device_seq);
    Ok(match transaction.row::<DeviceScan>(id)? {
        None => DeviceSeqUse::Unused,
        Some(before) if (before.ticket, before.direction) == (admit.ticket, admit.direction) => DeviceSeqUse::SameScan,
        Some(_) => DeviceSeqUse::OtherScan,
    })
}

/// Adds a new scan to the history of its ticket, and marks the device's scan number as used.
fn add(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    ticket: Option<(&Ticket, ScannedDoor)>,
    admit: &Admit,
    at: Timestamp,
    occupancy: Occupancy,
) -> Result<(), CommandError> {
    // Whether the scan is in a ticket's history: the gate admits such a ticket, which has fewer than `MAX_SCANS` scans.
    let mut counted = false;
    if let Some((ticket, door)) = ticket {
        let (before, _) = ticket.judge(transaction)?;
        ticket.change(transaction, |scans| {
            if scans.len() < MAX_SCANS {
                counted = true;
                scans.push(RecordedScan {
                    device: admit.device.clone(),
                    device_seq: admit.device_seq,
                    door,
                    gate: admit.gate.clone(),
                    direction: admit.direction,
                    at,
                    annulled: false,
                    occupancy,
                });
            }
        })?;
        let (after, scans) = ticket.judge(transaction)?;
        if let Some(event) = scan_event(&before, &after, scans.len(), admit.direction) {
            outbox::emit(transaction, venue, event(ticket.no.seq, ticket.no.number));
        }
    }
    let id = DeviceScanId::of(venue, &admit.device, admit.device_seq);
    *transaction.row_mut::<DeviceScan>(id)? = Some(DeviceScan {
        ticket: admit.ticket,
        direction: admit.direction,
        pass_period: None,
        counted,
    });
    Ok(())
}

/// The event to emit for a new scan, which is the last one of the ticket's history. `scans` is the length of the
/// history, `before` and `after` are the judgements without and with the new scan.
fn scan_event(
    before: &Judgement,
    after: &Judgement,
    scans: usize,
    direction: Direction,
) -> Option<fn(u64, u16) -> Event> {
    let accepted =
        |judgement: &Judgement| -> BTreeSet<usize> { judgement.accepted().map(|judged| judged.position).collect() };
    let (before, mut after) = (accepted(before), accepted(after));
    let new = after.remove(&scans.saturating_sub(1));
    match (new, before == after, direction) {
        (false, true, _) => None,
        (true, true, Direction::Entry) => Some(Event::Admitted),
        (true, true, Direction::Exit) => Some(Event::Left),
        _ => Some(Event::AdmissionChanged),
    }
}

/// The scan with its verdict, as returned to the gate. A scan that is not in a ticket's history is returned as the gate
/// sent it, because its gate and time are not stored.
fn scan_view(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    ticket: Option<&Ticket>,
    admit: &Admit,
    at: Timestamp,
) -> Result<AdmissionView, CommandError> {
    let unrecorded = |verdict| AdmissionView {
        ticket: admit.ticket,
        gate: admit.gate.clone(),
        device: admit.device.clone(),
        device_seq: admit.device_seq,
        direction: admit.direction,
        at,
        verdict,
        door: None,
        first: None,
        admits: None,
        offset_minutes: 0,
    };
    let Some(ticket) = ticket else {
        let verdict = if admit.ticket.venue == venue {
            Verdict::Unknown
        } else {
            Verdict::WrongVenue
        };
        return Ok(unrecorded(verdict));
    };
    let (judgement, scans) = ticket.judge(transaction)?;
    Ok(match find_scan(&judgement, &scans, &admit.device, admit.device_seq) {
        Some(judged) => ticket.view(&scans, judged),
        // Such a scan is not stored, so that trying the wrong gate never uses up a ticket.
        None if transaction.rules >= Rules::V4 && scans.len() < MAX_SCANS => AdmissionView {
            admits: Some(ticket.admits.clone()),
            offset_minutes: ticket.admits.slot.offset_minutes,
            ..unrecorded(Verdict::WrongProduct)
        },
        // A scan beyond [`MAX_SCANS`] is not stored. It is reported as a duplicate, since the ticket has earlier scans.
        None => AdmissionView {
            admits: Some(ticket.admits.clone()),
            ..unrecorded(Verdict::Duplicate)
        },
    })
}
