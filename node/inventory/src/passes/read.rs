//! Answers the queries about passes, and adds their entries and codes to bookings.

use std::ops::ControlFlow;

use rotunda_booking::catalogue::{PassDefinition, PassStart};
use rotunda_booking::ids::{TicketId, VenueNo};
use rotunda_booking::outcome::{BookingView, TicketStatus};
use rotunda_booking::passes::{GateEdition, GateIssuer, ListedPass, MAX_LISTED, PassAnswer, PassQuery};
use rotunda_booking::query::{Answer, MAX_REPORT_DAYS};
use rotunda_booking::time::{ServiceDay, Timestamp};

use super::issuer;
use super::rows::{PassCounts, PassEdition, PassState, PassStateId};
use super::sale::{IssuedPass, issued};
use crate::admission::TicketNo;
use crate::bookings::{Booking, Record, RecordId};
use crate::keys::{self, Key, Table};
use crate::rows::{ReadRows, RowsError, try_scan};
use crate::ticket_key::{self, TicketKeys};
use crate::values::{Row, decode_row, read_clock, read_row, scan_rows};

pub(crate) fn answer(rows: &dyn ReadRows, venue: VenueNo, query: &PassQuery) -> Result<Option<Answer>, RowsError> {
    let answer = match query {
        PassQuery::Pass(ticket) => pass(rows, venue, *ticket)?,
        PassQuery::ForGate {
            issuers,
            gate,
            from,
            limit,
        } => Some(for_gate(rows, issuers, gate, *from, *limit)?),
        PassQuery::Entries { from, to } => Some(entries(rows, venue, *from, *to)?),
    };
    Ok(answer.map(Answer::Pass))
}

fn pass(rows: &dyn ReadRows, venue: VenueNo, ticket: TicketId) -> Result<Option<PassAnswer>, RowsError> {
    let id = RecordId { venue, seq: ticket.seq };
    let Some(Record::Booking(booking)) = read_row::<Record>(rows, id)? else {
        return Ok(None);
    };
    let Some(pass) = issued(id, &booking).find(|pass| pass.view.id == ticket) else {
        return Ok(None);
    };
    let Some(edition) = read_row::<PassEdition>(rows, (venue, pass.row.edition))? else {
        return Ok(None);
    };
    let state = read_row::<PassState>(rows, pass.row)?.unwrap_or_default();
    let time = read_clock(rows)?.unwrap_or_default();
    Ok(Some(PassAnswer::Pass {
        record: Box::new(issuer::view(&pass, &edition, &state, time)),
        payload: payload(&pass, &read_row::<TicketKeys>(rows, venue)?.unwrap_or_default()),
        time,
    }))
}

fn payload(pass: &IssuedPass<'_>, keys: &TicketKeys) -> Option<Vec<u8>> {
    let key = keys.signing().filter(|_| pass.view.status != TicketStatus::Void)?;
    Some(pass.view.claims(key.key, pass.row.edition).sign(&key.seed))
}

/// The signed payloads of a booking's passes.
pub(crate) fn payloads(id: RecordId, booking: &Booking, keys: &TicketKeys) -> Vec<Option<Vec<u8>>> {
    issued(id, booking).map(|pass| payload(&pass, keys)).collect()
}

/// Updates the view of a booking with the entries of its passes.
pub(crate) fn apply_entries(
    rows: &dyn ReadRows,
    id: RecordId,
    booking: &Booking,
    now: Timestamp,
    view: &mut BookingView,
) -> Result<(), RowsError> {
    for pass in issued(id, booking) {
        let state = read_row::<PassState>(rows, pass.row)?.unwrap_or_default();
        pass.show(&mut view.goods, pass.view_at(&state, now));
    }
    Ok(())
}

fn entries(rows: &dyn ReadRows, venue: VenueNo, from: ServiceDay, to: ServiceDay) -> Result<PassAnswer, RowsError> {
    let end = ServiceDay(to.0.saturating_add(1).min(from.0.saturating_add(MAX_REPORT_DAYS)));
    let [first, end] = [from, end].map(|day| Key::pass_counts(venue, day));
    let mut found = Vec::new();
    scan_rows::<PassCounts>(rows, &first, &end, |key, counts| {
        found.extend(
            counts
                .0
                .into_iter()
                .filter_map(|count| Some((keys::day_of(key)?, count))),
        );
    })?;
    let time = read_clock(rows)?.unwrap_or_default();
    Ok(PassAnswer::Entries { rows: found, time })
}

fn for_gate(
    rows: &dyn ReadRows,
    venues: &[VenueNo],
    (gate, gate_id): &(VenueNo, String),
    from: ServiceDay,
    limit: u32,
) -> Result<PassAnswer, RowsError> {
    let mut issuers = Vec::new();
    for &venue in venues {
        let editions = editions(rows, venue, gate_id, from)?;
        if !editions.is_empty() {
            let mut keys = ticket_key::views::ticket_keys(&read_row::<TicketKeys>(rows, venue)?.unwrap_or_default());
            keys.retain(|key| key.retired_at.is_none());
            issuers.push(GateIssuer { venue, keys, editions });
        }
    }
    // Each edition gets an equal share. Those that needed more then share what the others have left.
    let mut wanting = Vec::new();
    for GateIssuer { venue, editions, .. } in &mut issuers {
        wanting.extend(editions.iter_mut().map(|edition| (*venue, edition)));
    }
    let mut room = limit.min(MAX_LISTED) as usize;
    for _ in 0..2 {
        let share = room / wanting.len().max(1);
        for (issuer, edition) in &mut wanting {
            list(rows, (*issuer, *gate), edition, from, share)?;
            if edition.complete_from.is_none() {
                room -= edition.listed.len();
            }
        }
        wanting.retain(|(_, edition)| edition.complete_from.is_some());
    }
    Ok(PassAnswer::ForGate(issuers))
}

/// The issuer's editions for the venue `gate`, without their lists.
fn editions(rows: &dyn ReadRows, issuer: VenueNo, gate: &str, from: ServiceDay) -> Result<Vec<GateEdition>, RowsError> {
    let mut editions = Vec::new();
    let (first, end) = Key::of_venue(Table::PassEdition, issuer);
    scan_rows::<PassEdition>(rows, &first, &end, |key, mut row| {
        let venues = std::mem::take(&mut row.terms.venues);
        let may_admit = row.is_offered || row.last_sale > Some(last_expired_sale(&row.terms, from));
        if may_admit && venues.iter().any(|venue| venue == gate) {
            editions.push(GateEdition {
                edition: keys::last_number(key).unwrap_or_default(),
                good: row.good,
                name: row.name,
                terms: row.terms,
                listed: Vec::new(),
                complete_from: None,
            });
        }
    })?;
    Ok(editions)
}

/// The last day of sale whose passes are over on `day`, whenever they began.
fn last_expired_sale(terms: &PassDefinition, day: ServiceDay) -> ServiceDay {
    let waiting = match terms.valid_from {
        PassStart::FirstScan => terms.use_within_days,
        PassStart::Sale => 0,
    };
    ServiceDay(day.0.saturating_sub_unsigned(waiting.saturating_add(terms.days)))
}

/// Lists the used and void passes of an edition, from at most `limit` rows.
fn list(
    rows: &dyn ReadRows,
    (venue, gate): (VenueNo, VenueNo),
    edition: &mut GateEdition,
    from: ServiceDay,
    mut limit: usize,
) -> Result<(), RowsError> {
    let [first, end] = [ServiceDay(i32::MAX), last_expired_sale(&edition.terms, from)].map(|sold_on| {
        PassState::key(PassStateId {
            edition: edition.edition,
            sold_on,
            pass: TicketNo {
                venue,
                seq: 0,
                number: 0,
            },
        })
    });
    (edition.listed, edition.complete_from) = (Vec::new(), None);
    try_scan(rows, &first, &end, |key, value| {
        let Some((sold_on, seq, number)) = PassStateId::parts(key) else {
            return Ok(ControlFlow::Continue(()));
        };
        if limit == 0 {
            edition.complete_from = Some(sold_on.plus_days(1));
            return Ok(ControlFlow::Break(()));
        }
        limit -= 1;
        let state: PassState = decode_row(key, value)?;
        if state.void || state.first_entry().is_some() {
            edition.listed.push(ListedPass {
                seq,
                number,
                first_entry: state.first_entry().filter(|_| !state.void).map(|day| day.max(sold_on)),
                was_here: state
                    .entries
                    .iter()
                    .any(|entry| entry.venue == gate && entry.day.is_some()),
            });
        }
        Ok(ControlFlow::Continue(()))
    })
}
