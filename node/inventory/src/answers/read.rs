//! Queries about names and answers.

use std::ops::ControlFlow;

use rotunda_booking::answers::{AnswersQuery, AnswersView, FoundAnswers};
use rotunda_booking::command::Visits;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::Answer;
use rotunda_booking::time::ServiceDay;

use super::rows::AnswersRow;
use super::visitors::visitors;
use crate::admission;
use crate::bookings::{self, Booking, Record, RecordId, views};
use crate::catalogue::{VenueRow, read_catalogue};
use crate::keys::{self, Key, Table};
use crate::rows::{ReadRows, RowsError, try_scan};
use crate::values::{Row, decode_row, read_row};

/// Maximum number of bookings on a page. Their texts have less than 1 MiB.
const PAGE_BOOKINGS: u32 = 64;

/// A page of a day also ends when its bookings have this many tickets.
const PAGE_TICKETS: usize = 1_000;

pub(crate) fn answer(rows: &dyn ReadRows, venue: VenueNo, query: AnswersQuery) -> Result<Option<Answer>, RowsError> {
    let find = |seq| -> Result<Option<Box<AnswersView>>, RowsError> {
        let Some(names) = read_row::<VenueRow>(rows, venue)? else {
            return Ok(None);
        };
        Ok(read(rows, &names, RecordId { venue, seq })?.map(|(_, view)| Box::new(view)))
    };
    let found = match query {
        AnswersQuery::Booking(id) => find(id.seq)?
            .filter(|view| view.booking.id == id)
            .map(FoundAnswers::Booking),
        AnswersQuery::Ticket(id) => find(id.seq)?.and_then(|mut view| {
            let position = view.booking.tickets.iter().position(|ticket| ticket.id == id)?;
            view.visitors.retain(|visitor| usize::from(visitor.ticket) == position);
            Some(FoundAnswers::Booking(view))
        }),
        AnswersQuery::Day { day, after } => of_day(rows, venue, day, after)?,
        AnswersQuery::Sealed { after } => Some(sealed(rows, venue, after)?),
    };
    Ok(found.map(Answer::Answers))
}

fn read(rows: &dyn ReadRows, venue: &VenueRow, id: RecordId) -> Result<Option<(Booking, AnswersView)>, RowsError> {
    let Some(Record::Booking(stored)) = read_row::<Record>(rows, id)? else {
        return Ok(None);
    };
    let AnswersRow { revision, sealed } = read_row::<AnswersRow>(rows, id)?.unwrap_or_default();
    let mut booking = views::booking(venue, id, &stored);
    booking.hide_gift_cards();
    let view = AnswersView {
        booking,
        visitors: visitors(&stored),
        sealed,
        revision,
    };
    Ok(Some((stored, view)))
}

fn of_day(rows: &dyn ReadRows, venue: VenueNo, day: ServiceDay, after: u64) -> Result<Option<FoundAnswers>, RowsError> {
    let page = bookings::bookings(rows, venue, &Visits::Day(day), after, PAGE_BOOKINGS)?;
    let (
        Some(Answer::Bookings {
            bookings: found,
            mut next,
            ..
        }),
        Some(catalogue),
    ) = (page, read_catalogue(rows, venue)?)
    else {
        return Ok(None);
    };
    let (mut bookings, mut tickets) = (Vec::new(), 0);
    for booked in found.iter().filter(|booked| booked.booking.confirmed_at.is_some()) {
        let id = RecordId {
            venue,
            seq: booked.booking.id.seq,
        };
        let Some((stored, mut view)) = read(rows, &catalogue.row, id)? else {
            continue;
        };
        admission::apply_scans(rows, &catalogue, id, &stored, &mut view.booking)?;
        view.visitors
            .retain(|visitor| booked.lines.iter().any(|line| line.line == visitor.line));
        tickets += view.booking.tickets.len();
        bookings.push(view);
        if tickets >= PAGE_TICKETS {
            next = Some(id.seq);
            break;
        }
    }
    Ok(Some(FoundAnswers::Day { bookings, next }))
}

fn sealed(rows: &dyn ReadRows, venue: VenueNo, after: u64) -> Result<FoundAnswers, RowsError> {
    let seq = after.saturating_add(1);
    let (_, end) = Key::of_venue(Table::Answers, venue);
    let (mut texts, mut next, mut seen) = (Vec::new(), None, 0);
    try_scan(rows, &AnswersRow::key(RecordId { venue, seq }), &end, |key, value| {
        let seq = keys::last_number(key).unwrap_or_default();
        texts.extend(decode_row::<AnswersRow>(key, value)?.sealed.map(|text| (seq, text)));
        seen += 1;
        if seen < PAGE_BOOKINGS {
            return Ok(ControlFlow::Continue(()));
        }
        next = Some(seq);
        Ok(ControlFlow::Break(()))
    })?;
    Ok(FoundAnswers::Sealed { texts, next })
}
