//! Admissions: online checks, uploads of offline scans, and annulled scans. Each new scan is added to the ticket's
//! history, and then all scans of the ticket are judged again (see `verdicts`). A scan that arrives late counts as if
//! it had arrived in time.

use std::collections::{BTreeMap, BTreeSet};

use rotunda_booking::admission::{
    AdmissionView, Admit, Admits, Direction, MAX_GATE, MAX_MERGED, MAX_SCANS, Scan, Verdict,
};
use rotunda_booking::command::Rules;
use rotunda_booking::ids::{TicketId, VenueNo};
use rotunda_booking::outcome::{LineProblem, Outcome, Refusal, RefusalCode, TicketStatus};
use rotunda_booking::time::{HOUR, ServiceDay, Timestamp};

use super::occupancy;
use super::rows::footfall::{Footfall, FootfallId, ProductFootfall};
use super::rows::{DeviceScan, DeviceScanId, Passage, ScanHistory, TicketNo};
use super::verdicts::{JudgedScan, Judgement, Occupancy, RecordedScan, TicketTerms, in_time};
use crate::bookings::{Record, RecordId, day_of, slot_of, ticket_terms, views};
use crate::catalogue::Catalogue;
use crate::keys::Key;
use crate::machine::{CommandError, Transaction};
use crate::outbox::{self, Event};
use crate::rows::RowsError;
use crate::values::damaged;

/// An online check by a gate. `if_full` says what to record if the building is full: that the visitor has to wait, or
/// that staff let them in.
pub(crate) fn admit(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    admit: &Admit,
    if_full: Occupancy,
) -> Result<Outcome, CommandError> {
    check(transaction, venue, admit, if_full, None)
}

/// A scan whose visitor staff let in, even if the building is full or the ticket is for another time. `scanned_at` is
/// the device's time if the gate was offline.
pub(crate) fn waive(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    admit: &Admit,
    scanned_at: Option<Timestamp>,
) -> Result<Outcome, CommandError> {
    check(transaction, venue, admit, Occupancy::Waived, scanned_at)
}

/// Stores and judges one scan. `overrule` says which obstacles staff overrule: none (`Full`), a full building
/// (`Overruled`), or the ticket's window too (`Waived`).
fn check(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    admit: &Admit,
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
    let occupancy = match &ticket {
        Some(ticket) if transaction.rules >= Rules::V2 && admit.direction == Direction::Entry => {
            match overrule {
                Occupancy::Waived if ticket.is_outside_window(transaction, at)? => Occupancy::Waived,
                // The offline gate has already decided, so the building's capacity no longer matters.
                _ if scanned_at.is_some() => Occupancy::Free,
                Occupancy::Waived => ticket.occupancy(transaction, &catalogue, Occupancy::Overruled)?,
                if_full => ticket.occupancy(transaction, &catalogue, if_full)?,
            }
        }
        _ => Occupancy::Free,
    };
    add(transaction, venue, ticket.as_ref(), admit, at, occupancy)?;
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
    let catalogue = transaction.known_catalogue(venue)?;
    if scans.len() > MAX_MERGED {
        let detail = format!("at most {MAX_MERGED} scans at once; send them in parts");
        return Err(Refusal::new(RefusalCode::TooLarge, detail).into());
    }
    check_batch(transaction, venue, scans)?;
    for scan in scans {
        if matches!(device_seq_use(transaction, venue, &scan.admit)?, DeviceSeqUse::Unused) {
            let ticket = Ticket::find(transaction, &catalogue, venue, scan.admit.ticket)?;
            // The offline gate has already decided, so the building's capacity no longer matters.
            add(
                transaction,
                venue,
                ticket.as_ref(),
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
    for scan in scans {
        let ticket = Ticket::find(transaction, &catalogue, venue, scan.admit.ticket)?;
        views.push(scan_view(transaction, venue, ticket.as_ref(), &scan.admit, scan.at)?);
        if let Some(ticket) = ticket {
            tickets.insert(ticket.no, ticket);
        }
    }
    let mut conflicts = Vec::new();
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

fn check_names(admit: &Admit) -> Result<(), Refusal> {
    let fits = |text: &str| (1..=MAX_GATE).contains(&text.len());
    if fits(&admit.gate) && fits(&admit.device) {
        return Ok(());
    }
    let detail = format!("the ids of gates and devices have 1 to {MAX_GATE} bytes");
    Err(Refusal::new(RefusalCode::TooLarge, detail))
}

/// Refuses the whole batch if one of its scans cannot be merged.
fn check_batch(transaction: &mut Transaction<'_>, venue: VenueNo, scans: &[Scan]) -> Result<(), CommandError> {
    let mut seen: BTreeMap<(&str, u64), &Admit> = BTreeMap::new();
    let mut reused = Vec::new();
    for (number, Scan { admit, .. }) in scans.iter().enumerate() {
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
    ticket: Option<&Ticket>,
    admit: &Admit,
    at: Timestamp,
    occupancy: Occupancy,
) -> Result<(), CommandError> {
    // Whether the scan is in a ticket's history: there is such a ticket, with fewer than `MAX_SCANS` scans.
    let mut counted = false;
    if let Some(ticket) = ticket {
        let (before, _) = ticket.judge(transaction)?;
        ticket.change(transaction, |scans| {
            if scans.len() < MAX_SCANS {
                counted = true;
                scans.push(RecordedScan {
                    device: admit.device.clone(),
                    device_seq: admit.device_seq,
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
        // A scan beyond [`MAX_SCANS`] is not stored. It is reported as a duplicate, since the ticket has earlier scans.
        None => AdmissionView {
            admits: Some(ticket.admits.clone()),
            ..unrecorded(Verdict::Duplicate)
        },
    })
}

/// A ticket of the venue, with what is needed to judge its scans.
struct Ticket {
    no: TicketNo,
    id: TicketId,
    terms: TicketTerms,
    admits: Admits,
    product: u16,
    day: ServiceDay,
}

impl Ticket {
    /// Finds a ticket by its id. A wrong secret counts as an unknown ticket.
    fn find(
        transaction: &mut Transaction<'_>,
        catalogue: &Catalogue,
        venue: VenueNo,
        id: TicketId,
    ) -> Result<Option<Self>, RowsError> {
        if id.venue != venue {
            return Ok(None);
        }
        let record = RecordId { venue, seq: id.seq };
        let Some(Record::Booking(booking)) = transaction.record(record)? else {
            return Ok(None);
        };
        let Some((view, line)) = views::ticket(&catalogue.row, id, booking) else {
            return Ok(None);
        };
        let line = *line;
        let slot = transaction.slot(slot_of(venue, &line))?;
        Ok(Some(Self {
            no: id.into(),
            id,
            terms: ticket_terms(catalogue, &line, slot.as_ref(), view.status == TicketStatus::Void),
            admits: views::admits(catalogue, &line, view),
            product: line.product,
            day: day_of(&line, slot.as_ref()),
        }))
    }

    /// Judges the ticket's scans so far, and returns them too.
    fn judge(&self, transaction: &mut Transaction<'_>) -> Result<(Judgement, Vec<RecordedScan>), RowsError> {
        let history = transaction.row::<ScanHistory>(self.no)?;
        Ok(history.map_or_else(Default::default, |history| {
            (history.judge(self.terms.void), history.scans.clone())
        }))
    }

    /// Changes the ticket's scans, and updates the footfall (the counts of entries and exits by hour) accordingly.
    fn change(
        &self,
        transaction: &mut Transaction<'_>,
        change: impl FnOnce(&mut Vec<RecordedScan>),
    ) -> Result<(), RowsError> {
        let history = transaction.row_mut::<ScanHistory>(self.no)?;
        let history = history.get_or_insert_with(|| ScanHistory::none(self.terms));
        let before = std::mem::take(&mut history.passages);
        change(&mut history.scans);
        let judgement = history.judge(self.terms.void);
        history.passages = self.passages(&judgement, &history.scans);
        let after = history.passages.clone();
        for passage in before {
            self.count(transaction, passage, u32::checked_sub)?;
        }
        for passage in after {
            self.count(transaction, passage, u32::checked_add)?;
        }
        Ok(())
    }

    /// The entries and exits that the accepted scans prove.
    fn passages(&self, judgement: &Judgement, scans: &[RecordedScan]) -> Vec<Passage> {
        let mut passages: Vec<Passage> = Vec::new();
        for judged in judgement.accepted() {
            let scan = &scans[judged.position];
            let passage = Passage {
                day: self.day,
                hour: scan.at.0.div_euclid(HOUR),
                direction: scan.direction,
                new: scan.direction == Direction::Entry && passages.is_empty(),
            };
            // Without scanners at the exit, a second entry implies an exit in between.
            if passages.last().is_some_and(|last| last.direction == Direction::Entry)
                && scan.direction == Direction::Entry
            {
                passages.push(Passage {
                    direction: Direction::Exit,
                    ..passage
                });
            }
            passages.push(passage);
        }
        passages
    }

    /// Whether a first entry at this time would be refused as too early or too late. A returning visitor may be later,
    /// but the result is stored and must not depend on other scans: they arrive in any order, and may be annulled.
    fn is_outside_window(&self, transaction: &mut Transaction<'_>, at: Timestamp) -> Result<bool, RowsError> {
        let history = transaction.row::<ScanHistory>(self.no)?;
        let terms = history.map_or(self.terms, |history| history.terms(self.terms.void));
        Ok(in_time(terms, at, false) != Verdict::Accepted)
    }

    /// Whether the building has room for the ticket's visitor; returns `if_full` if it has none.
    fn occupancy(
        &self,
        transaction: &mut Transaction<'_>,
        catalogue: &Catalogue,
        if_full: Occupancy,
    ) -> Result<Occupancy, RowsError> {
        if self.judge(transaction)?.0.inside {
            return Ok(Occupancy::Free); // The visitor is counted already.
        }
        occupancy::check(transaction, self.no.venue, catalogue, self.day, if_full)
    }

    /// Adds a passage to the footfall of its hour, or removes it: `change` adds to a count or subtracts from it.
    fn count(
        &self,
        transaction: &mut Transaction<'_>,
        passage: Passage,
        change: fn(u32, u32) -> Option<u32>,
    ) -> Result<(), RowsError> {
        let hour = FootfallId {
            venue: self.no.venue,
            day: passage.day,
            hour: passage.hour,
        };
        let row = transaction.row_mut::<Footfall>(hour)?.get_or_insert_default();
        let found = row.0.binary_search_by_key(&self.product, |footfall| footfall.product);
        let position = found.unwrap_or_else(|position| {
            row.0.insert(position, ProductFootfall::zero(self.product));
            position
        });
        let footfall = &mut row.0[position];
        let entry = passage.direction == Direction::Entry;
        let counts = [
            (&mut footfall.entered, entry),
            (&mut footfall.left, !entry),
            (&mut footfall.visitors, passage.new),
        ];
        for (count, _) in counts.into_iter().filter(|(_, is_affected)| *is_affected) {
            *count = change(*count, 1).ok_or_else(|| {
                let key = Key::footfall(hour.venue, hour.day, hour.hour);
                damaged(&key, "the counts of entries and exits do not add up".to_owned())
            })?;
        }
        row.0
            .retain(|footfall| *footfall != ProductFootfall::zero(footfall.product));
        Ok(())
    }

    fn view(&self, scans: &[RecordedScan], judged: JudgedScan) -> AdmissionView {
        super::views::admission(self.id, Some(self.admits.clone()), scans, judged)
    }
}
