//! What the gate's venue decides about a pass: it stores and judges scans, checks its building's capacity, and counts
//! the entries. It knows the pass only from the facts in the command.

use rotunda_booking::admission::{Direction, MAX_SCANS, Verdict};
use rotunda_booking::catalogue::GoodKind;
use rotunda_booking::goods::ledger_name;
use rotunda_booking::ids::{TicketId, VenueNo};
use rotunda_booking::outcome::{Outcome, Refusal, RefusalCode};
use rotunda_booking::passes::{FirstEntry, PassCount, PassOutcome, PassScan, ScannedPass, local_date};
use rotunda_booking::time::{ServiceDay, Timestamp};

use super::rows::{PassCounts, PassDays};
use super::visit::{PassVisit, PassVisitId, VisitScan};
use crate::admission::{self, DeviceScan, DeviceScanId, Occupancy, occupancy};
use crate::catalogue::{Catalogue, VenueRow};
use crate::machine::{CommandError, Transaction};
use crate::rows::RowsError;

/// The product number under which the footfall counts passes. They may be goods of other venues, which have no number.
const FOOTFALL_PRODUCT: u16 = u16::MAX;

/// The name of a product number in the footfall.
pub(crate) fn footfall_name(venue: &VenueRow, product: u16) -> &str {
    if product == FOOTFALL_PRODUCT && venue.names.len() <= usize::from(product) {
        return ledger_name(GoodKind::Pass);
    }
    venue.name(product)
}

pub(super) fn scan(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    scan: &PassScan,
) -> Result<ScannedPass, CommandError> {
    let catalogue = transaction.known_catalogue(venue)?;
    let PassScan { admit, pass, .. } = scan;
    admission::check_names(admit)?;
    let device = DeviceScanId::of(venue, &admit.device, admit.device_seq);
    let known = transaction.row::<DeviceScan>(device)?.cloned();
    if known
        .as_ref()
        .is_some_and(|known| (known.ticket, known.direction) != (admit.ticket, admit.direction))
    {
        let detail = "the device used this device_seq for another scan; count on";
        return Err(Refusal::new(RefusalCode::DeviceSeqReused, detail).into());
    }
    let day = service_day(scan, transaction.now);
    let period = if pass.validity.once_per_day { day } else { ServiceDay(0) };
    let id = PassVisitId {
        venue,
        pass: admit.ticket.into(),
        // A retry may come on the next day.
        period: known.and_then(|known| known.pass_period).unwrap_or(period),
    };
    let mut visit = transaction.row::<PassVisit>(id)?.cloned().unwrap_or_default();
    if visit.position(&admit.device, admit.device_seq).is_none() {
        let new = examine(transaction, &catalogue, id, &visit, scan, day)?;
        if visit.scans.len() >= MAX_SCANS {
            return too_many_scans(transaction, id, scan, &new);
        }
        visit.good.clone_from(&pass.good);
        visit.pax = pass.pax;
        visit.add(new);
        *transaction.row_mut::<DeviceScan>(device)? = Some(DeviceScan {
            ticket: admit.ticket,
            direction: admit.direction,
            pass_period: Some(id.period),
            counted: false,
        });
    }
    if pass.void && !pass.used {
        // The issuer cancelled the pass before it heard of an entry, so no online gate has opened.
        for accepted in visit.scans.iter_mut().filter(|scan| scan.alone.is_accepted()) {
            accepted.alone = Verdict::Void;
        }
    }
    let position = visit.position(&admit.device, admit.device_seq).unwrap_or_default();
    let entry = store(transaction, id, &visit)?;
    Ok(outcome(
        admit.ticket,
        &visit,
        position,
        entry,
        scan.scanned_at.is_some(),
    ))
}

/// Refuses an online scan. An upload must not fail because of one scan, which is reported as a duplicate and not stored.
fn too_many_scans(
    transaction: &mut Transaction<'_>,
    id: PassVisitId,
    scan: &PassScan,
    new: &VisitScan,
) -> Result<ScannedPass, CommandError> {
    if scan.scanned_at.is_none() {
        let detail = format!("the pass was scanned {MAX_SCANS} times for this visit; look at it by hand");
        return Err(Refusal::new(RefusalCode::TooManyScans, detail).into());
    }
    Ok(ScannedPass {
        scan: new.view(scan.admit.ticket, Verdict::Duplicate, None),
        day: new.day,
        conflicts: Vec::new(),
        entry: first_entry(transaction, id)?,
    })
}

fn service_day(scan: &PassScan, now: Timestamp) -> ServiceDay {
    // Half a day back, and not a whole one: the router's clock may pass midnight before the log's does.
    let back = if scan.past_midnight { -12 * 60 } else { 0 };
    local_date(scan.scanned_at.unwrap_or(now).plus_minutes(back), scan.offset_minutes)
}

/// Decides everything about a new scan except whether it is a duplicate. Changes nothing.
fn examine(
    transaction: &mut Transaction<'_>,
    catalogue: &Catalogue,
    id: PassVisitId,
    visit: &PassVisit,
    scan: &PassScan,
    day: ServiceDay,
) -> Result<VisitScan, RowsError> {
    let PassScan {
        admit,
        checkpoint,
        pass,
        ..
    } = scan;
    let (venue, judged) = (&catalogue.definition, visit.judge());
    let products: Vec<&String> = pass
        .products
        .iter()
        .filter(|product| checkpoint.admits(venue, product))
        .collect();
    let entered = first_entry(transaction, id)?.day;
    let validity = entered.map_or(pass.validity, |first| pass.validity.entered_on(first));
    // A device whose clock is far behind must not use up a pass.
    let is_before_sale = day < validity.sold_on && scan.scanned_at.is_some_and(|at| at < pass.sold_at);
    // An offline gate has already decided, and a visitor who is inside is counted.
    let needs_room = scan.scanned_at.is_none() && !judged.is_inside();
    let alone = if pass.void {
        Verdict::Void
    } else if admit.direction == Direction::Exit {
        Verdict::Accepted
    } else if products.is_empty() && !pass.products.is_empty() {
        Verdict::WrongProduct
    } else if is_before_sale || validity.is_over_on(day) {
        if scan.let_in {
            Verdict::Waived
        } else {
            Verdict::WrongDay
        }
    } else if needs_room
        && occupancy::check(transaction, id.venue, catalogue, day, pass.pax, Occupancy::Full)? == Occupancy::Full
    {
        if scan.let_in {
            Verdict::LetIn
        } else {
            Verdict::BuildingFull
        }
    } else {
        Verdict::Accepted
    };
    // An online scan is dated after every accepted one, so that it takes the place of none.
    let accepted = judged.scans.iter().filter(|(_, verdict, _)| verdict.is_accepted());
    let after = accepted.map(|(scan, ..)| Timestamp(scan.at.0.saturating_add(1)));
    let mut inner_doors = venue.products.iter().flat_map(|product| product.doors.iter().skip(1));
    Ok(VisitScan {
        device: admit.device.clone(),
        device_seq: admit.device_seq,
        gate: admit.gate.clone(),
        direction: admit.direction,
        at: scan.scanned_at.unwrap_or(after.fold(transaction.now, Timestamp::max)),
        offset_minutes: scan.offset_minutes,
        day,
        door: checkpoint
            .door
            .clone()
            .filter(|door| inner_doors.any(|inner| inner.slug == *door)),
        product: (products.len() == 1).then(|| products[0].clone()),
        alone,
    })
}

/// Annuls a scan if it is that of a pass.
pub(crate) fn annul(
    transaction: &mut Transaction<'_>,
    venue: VenueNo,
    device: &str,
    device_seq: u64,
) -> Result<Option<Outcome>, RowsError> {
    let known = transaction.row::<DeviceScan>(DeviceScanId::of(venue, device, device_seq))?;
    let Some((ticket, period)) = known.and_then(|known| Some((known.ticket, known.pass_period?))) else {
        return Ok(None);
    };
    let pass = ticket.into();
    let id = PassVisitId { venue, pass, period };
    let mut visit = transaction.row::<PassVisit>(id)?.cloned().unwrap_or_default();
    let Some(position) = visit.position(device, device_seq) else {
        return Ok(None);
    };
    visit.scans[position].alone = Verdict::Annulled;
    let entry = store(transaction, id, &visit)?;
    let scanned = outcome(ticket, &visit, position, entry, false);
    Ok(Some(Outcome::Pass(PassOutcome::Scanned(Box::new(scanned)))))
}

fn outcome(
    ticket: TicketId,
    visit: &PassVisit,
    position: usize,
    entry: FirstEntry,
    with_conflicts: bool,
) -> ScannedPass {
    let judged = visit.judge().scans;
    let (scan, verdict, first) = judged[position];
    let conflicts = judged
        .into_iter()
        .filter(|(_, verdict, _)| with_conflicts && !verdict.is_accepted());
    ScannedPass {
        scan: scan.view(ticket, verdict, first),
        day: scan.day,
        conflicts: conflicts
            .map(|(scan, verdict, first)| scan.view(ticket, verdict, first))
            .collect(),
        entry,
    }
}

/// Replaces a visit, and updates all that follows from it.
fn store(transaction: &mut Transaction<'_>, id: PassVisitId, visit: &PassVisit) -> Result<FirstEntry, RowsError> {
    let stored = transaction
        .row_mut::<PassVisit>(id)?
        .replace(visit.clone())
        .unwrap_or_default();
    let (before, after) = (stored.judge(), visit.judge());
    for passage in &before.passages {
        passage.count(transaction, id.venue, FOOTFALL_PRODUCT, -stored.pax.cast_signed())?;
    }
    for passage in &after.passages {
        passage.count(transaction, id.venue, FOOTFALL_PRODUCT, visit.pax.cast_signed())?;
    }
    if before.day() != after.day() {
        count(transaction, id, &visit.good, before.day(), -1)?;
        count(transaction, id, &visit.good, after.day(), 1)?;
        // The revision follows the clock, so it also grows after this shard was restored from a backup.
        let clock = u64::try_from(transaction.now.0).unwrap_or(0);
        let row = transaction
            .row_mut::<PassDays>((id.venue, id.pass))?
            .get_or_insert_default();
        let first = row.days.first().copied();
        row.days.retain(|day| Some(*day) != before.day());
        row.days.extend(after.day());
        row.days.sort_unstable();
        if row.days.first().copied() != first {
            row.revision = clock.max(row.revision + 1);
        }
    }
    first_entry(transaction, id)
}

/// Changes the number of entries on a day.
fn count(
    transaction: &mut Transaction<'_>,
    id: PassVisitId,
    good: &str,
    day: Option<ServiceDay>,
    change: i32,
) -> Result<(), RowsError> {
    let Some(day) = day else { return Ok(()) };
    let issuer = id.pass.venue;
    let counts = &mut transaction
        .row_mut::<PassCounts>((id.venue, day))?
        .get_or_insert_default()
        .0;
    let found = counts.binary_search_by(|count| (count.issuer, count.good.as_str()).cmp(&(issuer, good)));
    let position = found.unwrap_or_else(|position| {
        let (good, entries) = (good.to_owned(), 0);
        counts.insert(position, PassCount { issuer, good, entries });
        position
    });
    counts[position].entries = counts[position].entries.saturating_add_signed(change);
    counts.retain(|count| count.entries > 0);
    Ok(())
}

fn first_entry(transaction: &mut Transaction<'_>, id: PassVisitId) -> Result<FirstEntry, RowsError> {
    let row = transaction.row::<PassDays>((id.venue, id.pass))?;
    Ok(FirstEntry {
        venue: id.venue,
        day: row.and_then(|row| row.days.first().copied()),
        revision: row.map_or(0, |row| row.revision),
    })
}
