//! What a caller reads from the cluster for one mail.

use rotunda_booking::calendar_entries::CalendarEntry;
use rotunda_booking::catalogue::{PassDefinition, VenueDefinition};
use rotunda_booking::ids::TicketId;
use rotunda_booking::orders::OrderView;
use rotunda_booking::outcome::BookingView;
use rotunda_booking::relay::{FeedEvent, MailTemplate};
use rotunda_booking::time::Timestamp;
use rotunda_booking::vouchers::GiftCardCode;

/// One leg of an order.
#[derive(Clone, Copy)]
pub struct Leg<'a> {
    /// The catalogue of the leg's venue.
    pub venue: &'a VenueDefinition,
    /// `booking` of `Answer::SignedBooking`. May be `None` unless the order's status is `Done`.
    pub booking: Option<&'a BookingView>,
    /// `payloads` of the same answer; empty without a booking.
    pub payloads: &'a [Option<Vec<u8>>],
    /// The name on each ticket that has one.
    pub names: &'a [(TicketId, String)],
    /// `Answer::CalendarEntries`. May be empty if the booking was never exchanged, and is before cluster version 8.
    pub entries: &'a [CalendarEntry],
}

/// All that a mail to a buyer is made of. Read the order after the event, and the bookings after the order.
/// It has no `Debug`, because it contains the address and the tickets.
#[derive(Clone, Copy)]
pub struct Input<'a> {
    /// The event.
    pub event: &'a FeedEvent,
    /// Its id, `cluster:venue:number`.
    pub event_id: &'a str,
    /// The event's order.
    pub order: &'a OrderView,
    /// One for each of `order.order.legs`, in that order.
    pub legs: &'a [Leg<'a>],
    /// The end of each gift card that the order has bought and that has one. Only a confirmation needs them.
    pub expiries: &'a [(GiftCardCode, Timestamp)],
    /// The terms on which the order's passes were sold, by the id of their good. The catalogue may have others by now.
    pub passes: &'a [(String, PassDefinition)],
    /// The buyer's address.
    pub to: &'a str,
    /// The buyer's language, as a BCP 47 tag; empty if unknown.
    pub language: &'a str,
    /// The templates of the event's venue.
    pub templates: &'a [MailTemplate],
    /// The wall clock. Log time would not do, because it stands still in an idle shard.
    pub now: Timestamp,
}
