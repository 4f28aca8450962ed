//! Queries of relays: what is left to deliver, and the rows about sinks.

use std::ops::ControlFlow;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::query::{Answer, EventPosition};
use rotunda_booking::relay::{
    Backlog, MailTemplate, Progress, RelayAnswer, RelayQuery, SinkBacklog, SinkId, SinkState, Subscription,
};
use rotunda_booking::time::Timestamp;

use super::rows::{Deliveries, NamedId};
use crate::keys::{self, Key, Table};
use crate::machine::Counters;
use crate::outbox::{self, for_each_event};
use crate::rows::{ReadRows, RowsError};
use crate::values::{Row, read_clock, read_row, scan_rows, venues_in};

pub(crate) fn answer(rows: &dyn ReadRows, venue: VenueNo, query: &RelayQuery) -> Result<Option<Answer>, RowsError> {
    let time = || read_clock(rows).map(Option::unwrap_or_default);
    let answer = match query {
        RelayQuery::Backlogs => Some(RelayAnswer::Backlogs {
            venues: backlogs(rows)?,
            time: time()?,
        }),
        RelayQuery::NextVisits => Some(RelayAnswer::NextVisits {
            venues: next_visits(rows)?,
            time: time()?,
        }),
        RelayQuery::Subscriptions => {
            let all = whole_table::<Subscription>(rows, Table::Subscription)?;
            Some(RelayAnswer::Subscriptions(
                all.into_iter().map(|(_, row)| row).collect(),
            ))
        }
        RelayQuery::Feed { after, kinds, limit } => {
            outbox::feed(rows, venue, *after, kinds, *limit)?.map(RelayAnswer::Feed)
        }
        RelayQuery::Position(since) => Some(RelayAnswer::Position(position_at(rows, venue, *since)?)),
        RelayQuery::Sink(sink) => sink_state(rows, venue, sink)?.map(RelayAnswer::Sink),
        RelayQuery::Templates => {
            let ((from, to), mut templates) = (Key::of_venue(Table::Template, venue), Vec::new());
            scan_rows::<MailTemplate>(rows, &from, &to, |_, template| templates.push(template))?;
            templates.sort_by(|one, other| one.name.cmp(&other.name));
            Some(RelayAnswer::Templates(templates))
        }
    };
    Ok(answer.map(|answer| Answer::Relay(Box::new(answer))))
}

/// Three scans for the whole shard, and one seek for each sink that is behind.
fn backlogs(rows: &dyn ReadRows) -> Result<Vec<Backlog>, RowsError> {
    let mut sinks = whole_table::<Progress>(rows, Table::Progress)?.into_iter().peekable();
    let mut subscriptions = whole_table::<Subscription>(rows, Table::Subscription)?
        .into_iter()
        .peekable();
    let mut backlogs = Vec::new();
    // Only venues with a catalogue have sinks and subscriptions.
    for venue in venues_in(rows, Table::Venue)? {
        let next_event = read_row::<Counters>(rows, venue)?.unwrap_or_default().next_event;
        let mut backlog = Backlog {
            venue,
            next_event,
            sinks: Vec::new(),
            subscriptions: Vec::new(),
        };
        while let Some((_, progress)) = sinks.next_if(|(of, _)| *of == venue) {
            let oldest = match progress.position.next < next_event {
                true => next_event_after(rows, venue, progress.position)?.map(|(_, at)| at),
                false => None,
            };
            backlog.sinks.push(SinkBacklog { progress, oldest });
        }
        while let Some((_, subscription)) = subscriptions.next_if(|(of, _)| *of == venue) {
            backlog.subscriptions.push((subscription.id.seq, subscription.revision));
        }
        backlogs.push(backlog);
    }
    Ok(backlogs)
}

fn next_visits(rows: &dyn ReadRows) -> Result<Vec<(VenueNo, Timestamp)>, RowsError> {
    let mut visits = Vec::new();
    for venue in venues_in(rows, Table::Venue)? {
        let (from, to) = Key::of_venue(Table::Visit, venue);
        rows.scan(&from, &to, &mut |key, _| {
            visits.extend(keys::deadline_of(key).map(|(start, _)| (venue, start)));
            ControlFlow::Break(())
        })?;
    }
    Ok(visits)
}

fn sink_state(rows: &dyn ReadRows, venue: VenueNo, sink: &SinkId) -> Result<Option<SinkState>, RowsError> {
    let id = NamedId::of_sink(venue, sink);
    let Deliveries { undelivered, attempts } = read_row(rows, id)?.unwrap_or_default();
    Ok(read_row::<Progress>(rows, id)?.map(|progress| SinkState {
        progress,
        undelivered,
        attempts,
    }))
}

/// A binary search: log time never goes back, so the rows of the outbox are sorted by it.
fn position_at(rows: &dyn ReadRows, venue: VenueNo, since: Timestamp) -> Result<EventPosition, RowsError> {
    let mut found = read_row::<Counters>(rows, venue)?.unwrap_or_default().next_event;
    // Rows that begin before `low` are too old. No row begins in `high..found`.
    let (mut low, mut high) = (1, found);
    while low < high {
        let middle = low + (high - low) / 2;
        match next_event_after(rows, venue, EventPosition::before_row(middle))? {
            Some((first, at)) if at < since => low = first + 1,
            Some((first, _)) => (found, high) = (first, middle),
            None => high = middle,
        }
    }
    Ok(EventPosition::before_row(found))
}

/// Number and time of the first event after a position.
fn next_event_after(
    rows: &dyn ReadRows,
    venue: VenueNo,
    after: EventPosition,
) -> Result<Option<(u64, Timestamp)>, RowsError> {
    let mut found = None;
    for_each_event(rows, venue, after.row, |number, (_, row), _| {
        if number < after.next {
            return ControlFlow::Continue(());
        }
        found = Some((number, row.at));
        ControlFlow::Break(())
    })?;
    Ok(found)
}

/// The rows of all venues, in order of venue.
fn whole_table<T: Row>(rows: &dyn ReadRows, table: Table) -> Result<Vec<(VenueNo, T)>, RowsError> {
    let mut found = Vec::new();
    scan_rows::<T>(rows, &Key::table_start(table), &Key::table_end(table), |key, row| {
        found.extend(keys::venue_of(key).map(|venue| (venue, row)));
    })?;
    Ok(found)
}
