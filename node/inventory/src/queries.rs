//! Answers queries by calling the feature that has their rows. The functions read only rows and use no caches, so many
//! of them can run on snapshots of the store while entries are applied.

use rotunda_booking::query::{Answer, Query};

pub use crate::bookings::next_deadline;
use crate::bookings::{self, booking_answer, booking_by_reference};
use crate::catalogue::venue_answer;
pub use crate::catalogue::venues;
pub use crate::idempotency::replayed;
use crate::limits::stock;
use crate::rows::{ReadRows, RowsError};
use crate::slots::availability;
pub use crate::slots::last_days_on_sale;
use crate::{
    admission, audit_log, drawers, invoices, ledger, orders, outbox, owed, passes, relay, reports, staff, ticket_key,
    vouchers,
};

/// Answers one query.
///
/// # Errors
/// If the store fails or a row is damaged.
pub fn answer(rows: &dyn ReadRows, query: &Query) -> Result<Answer, RowsError> {
    let answer = match query {
        Query::Venue { venue } => venue_answer(rows, *venue)?,
        Query::Booking { booking } => booking_answer(rows, *booking)?,
        Query::Reference { venue, seq } => booking_by_reference(rows, *venue, *seq)?,
        Query::Availability {
            venue,
            product,
            from,
            to,
        } => availability(rows, *venue, product.as_deref(), *from, *to)?,
        Query::Stock { venue, day } => stock::answer(rows, *venue, *day)?,
        Query::Ticket { ticket } => admission::ticket(rows, *ticket)?,
        Query::TicketKeys { venue } => ticket_key::ticket_keys(rows, *venue)?,
        Query::GateBundle { venue, from, to } => admission::gate_bundle(rows, *venue, *from, *to)?,
        Query::Footfall { venue, from, to } => reports::footfall(rows, *venue, *from, *to)?,
        Query::Ledger { venue, after, limit } => ledger::ledger(rows, *venue, *after, *limit)?,
        Query::Sales { venue, from, to } => reports::sales(rows, *venue, *from, *to)?,
        Query::Payments { venue, midnights } => reports::payments(rows, *venue, midnights)?,
        Query::NoShows { venue, from, to } => reports::no_shows(rows, *venue, *from, *to)?,
        Query::Drawer { venue, drawer } => drawers::drawer(rows, *venue, drawer)?,
        Query::Pass { venue, query } => passes::answer(rows, *venue, query)?,
        Query::Owed { venue, query } => Some(owed::answer(rows, *venue, *query)?),
        Query::Audit { venue, after, limit } => audit_log::lines(rows, *venue, *after, *limit)?,
        Query::Bookings {
            venue,
            visits,
            after,
            limit,
        } => bookings::bookings(rows, *venue, visits, *after, *limit)?,
        Query::Events { venue, after, limit } => outbox::events(rows, *venue, *after, *limit)?,
        Query::Order { order } => orders::order(rows, *order)?,
        Query::OrderNumber { venue, seq } => orders::order_by_number(rows, *venue, *seq)?,
        Query::Contacts { venue, after } => Some(orders::contacts(rows, *venue, *after)?),
        Query::ContactsByReference { venue, seq } => Some(orders::contacts_by_reference(rows, *venue, *seq)?),
        Query::SignedBooking { booking } => bookings::signed_booking(rows, *booking)?,
        Query::BookingRevision { booking } => bookings::booking_revision(rows, *booking)?,
        Query::CalendarEntries { booking } => bookings::calendar_entries(rows, *booking)?,
        Query::ContactRevision { order } => orders::contact_revision(rows, *order)?,
        Query::Answers { venue, query } => crate::answers::answer(rows, *venue, *query)?,
        Query::Contact { order } => orders::contact(rows, *order)?,
        Query::Voucher { venue, query } => vouchers::answer(rows, *venue, query)?,
        Query::Relay { venue, query } => relay::answer(rows, *venue, query)?,
        Query::Staff { venue, query } => staff::answer(rows, *venue, query)?,
        Query::Documents { venue, query } => invoices::answer(rows, *venue, query)?,
        Query::Tasks { until, limit, .. } => Some(orders::tasks(rows, *until, *limit)?),
    };
    Ok(answer.unwrap_or(Answer::NotFound))
}
