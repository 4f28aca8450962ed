//! Queries and their results. A query reads rows and changes nothing; in particular, it never expires a hold.

mod event_kind;

pub use self::event_kind::EventKind;
use crate::admission::{FootfallView, TicketScans};
use crate::answers::{AnswersQuery, FoundAnswers};
use crate::audit_log::AuditLine;
use crate::calendar_entries::CalendarEntry;
use crate::catalogue::VenueDefinition;
use crate::codec::wire::Wire;
use crate::command::{Channel, Visits};
use crate::ids::{BookingId, SlotRef, TicketId, VenueNo};
use crate::invoices::{DocumentAnswer, DocumentQuery};
use crate::ledger::LedgerLine;
use crate::limits::TakenStock;
use crate::orders::{Contact, DueTask, OrderId, OrderView};
use crate::outcome::{BookingView, DrawerView, SlotView};
use crate::owed::{OwedPage, OwedQuery};
use crate::passes::{PassAnswer, PassQuery};
use crate::relay::{RelayAnswer, RelayQuery};
use crate::staff::{StaffAnswer, StaffQuery};
use crate::ticket_key::TicketKeyView;
use crate::time::{ServiceDay, Timestamp};
use crate::vouchers::{VoucherAnswer, VoucherQuery};

/// A query.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum Query {
    /// The venue's catalogue.
    #[wire(0)]
    Venue {
        /// The venue.
        venue: VenueNo,
    },
    /// One booking.
    #[wire(1)]
    Booking {
        /// The booking.
        booking: BookingId,
    },
    /// The booking with a reference. For staff only, because the answer contains the booking's id, which authorizes
    /// changing it. From cluster version 6 on.
    #[wire(40)]
    Reference {
        /// The venue.
        venue: VenueNo,
        /// See [`crate::reference::ParsedReference::seq`].
        seq: u32,
    },
    /// Slots with their free places.
    #[wire(2)]
    Availability {
        /// The venue.
        venue: VenueNo,
        /// Only this product; `None` for all.
        product: Option<String>,
        /// First service day.
        from: ServiceDay,
        /// Last service day, inclusive.
        to: ServiceDay,
    },
    /// What is taken of the goods that have a stock. From cluster version 8 on.
    #[wire(112)]
    Stock {
        /// The venue.
        venue: VenueNo,
        /// The day, for goods with a daily stock.
        day: ServiceDay,
    },
    /// One ticket, with its signed payload and its scans.
    #[wire(3)]
    Ticket {
        /// The ticket.
        ticket: TicketId,
    },
    /// The keys that the venue's tickets are signed with.
    #[wire(4)]
    TicketKeys {
        /// The venue.
        venue: VenueNo,
    },
    /// The data for offline gates: public keys and void tickets, as a signed text.
    #[wire(5)]
    GateBundle {
        /// The venue.
        venue: VenueNo,
        /// First service day of the tickets.
        from: ServiceDay,
        /// Last service day, inclusive.
        to: ServiceDay,
    },
    /// Entries and exits, by service day, hour and product.
    #[wire(6)]
    Footfall {
        /// The venue.
        venue: VenueNo,
        /// First service day.
        from: ServiceDay,
        /// Last service day, inclusive.
        to: ServiceDay,
    },
    /// Lines of the ledger's journal, after a given line.
    #[wire(7)]
    Ledger {
        /// The venue.
        venue: VenueNo,
        /// Number of the last line that the caller has already.
        after: u64,
        /// Maximum number of lines.
        limit: u32,
    },
    /// Sales in a period according to the journal, by product, unit (ticket type) and channel.
    #[wire(8)]
    Sales {
        /// The venue.
        venue: VenueNo,
        /// Start of the period, in log time (the timestamps of log entries).
        from: Timestamp,
        /// End of the period, exclusive, in log time.
        to: Timestamp,
    },
    /// Money at payment providers, by day, according to the journal.
    #[wire(54)]
    Payments {
        /// The venue.
        venue: VenueNo,
        /// Start of each day, and the end of the last one, in log time. At most [`MAX_REPORT_DAYS`] days are reported.
        midnights: Vec<Timestamp>,
    },
    /// Tickets sold and tickets used, by service day and product.
    #[wire(9)]
    NoShows {
        /// The venue.
        venue: VenueNo,
        /// First service day.
        from: ServiceDay,
        /// Last service day, inclusive.
        to: ServiceDay,
    },
    /// Passes. Needs cluster version 8.
    #[wire(144)]
    Pass {
        /// The venue.
        venue: VenueNo,
        /// What to read.
        query: PassQuery,
    },
    /// Names and answers. Needs cluster version 8.
    #[wire(136)]
    Answers {
        /// The venue.
        venue: VenueNo,
        /// Which of them.
        query: AnswersQuery,
    },
    /// What buyers and the venue owe each other. Needs cluster version 8.
    #[wire(35)]
    Owed {
        /// The venue.
        venue: VenueNo,
        /// Which amounts.
        query: OwedQuery,
    },
    /// A cash drawer.
    #[wire(30)]
    Drawer {
        /// The venue.
        venue: VenueNo,
        /// Id of the drawer.
        drawer: String,
    },
    /// Lines of the audit log, after a given line.
    #[wire(20)]
    Audit {
        /// The venue.
        venue: VenueNo,
        /// Number of the last line that the caller has already.
        after: u64,
        /// Maximum number of lines.
        limit: u32,
    },
    /// Held and confirmed bookings with matching visits, in the order in which they were made.
    #[wire(41)]
    Bookings {
        /// The venue.
        venue: VenueNo,
        /// The visits to list.
        visits: Visits,
        /// `next` of the previous page, or 0 for the first page.
        after: u64,
        /// Maximum number of bookings.
        limit: u32,
    },
    /// One order.
    #[wire(50)]
    Order {
        /// The order.
        order: OrderId,
    },
    /// The order with a number. For staff and workers only, because the answer contains the order's id, which
    /// authorizes changing it.
    #[wire(53)]
    OrderNumber {
        /// The order's home, which is the venue of its first booking.
        venue: VenueNo,
        /// Sequence number of the order at its home.
        seq: u64,
    },
    /// The buyer's contact of an order, encrypted. For staff, and for sending e-mail to the buyer.
    #[wire(51)]
    Contact {
        /// The order.
        order: OrderId,
    },
    /// The contacts of the orders with a reference that have or had tickets. The answer contains the orders' ids, so a
    /// router may reveal one only to a caller who knows its address.
    #[wire(56)]
    ContactsByReference {
        /// The orders' home.
        venue: VenueNo,
        /// See [`crate::reference::ParsedReference::seq`].
        seq: u32,
    },
    /// One booking, with the signed payloads of its tickets. From cluster version 7 on.
    #[wire(57)]
    SignedBooking {
        /// The booking.
        booking: BookingId,
    },
    /// One booking, with the number of its changes. From cluster version 7 on.
    #[wire(58)]
    BookingRevision {
        /// The booking.
        booking: BookingId,
    },
    /// The visits that a booking has or had. From cluster version 8 on.
    #[wire(45)]
    CalendarEntries {
        /// The booking.
        booking: BookingId,
    },
    /// An order's contact, with the number of its changes. From cluster version 8 on.
    #[wire(46)]
    ContactRevision {
        /// The order.
        order: OrderId,
    },
    /// A page of the contacts of the venue's orders.
    #[wire(55)]
    Contacts {
        /// The venue.
        venue: VenueNo,
        /// Only orders with a higher sequence number.
        after: u64,
    },
    /// The orders and legs that a worker has to continue, at all venues of the shard that contains this one.
    #[wire(52)]
    Tasks {
        /// A venue of the shard.
        venue: VenueNo,
        /// Only tasks that are due at this time or earlier. If log time is later, it counts instead.
        until: Timestamp,
        /// Maximum number of tasks for each venue.
        limit: u32,
    },
    /// A query about sinks, subscriptions, templates or events of all kinds. From cluster version 7 on.
    #[wire(60)]
    Relay {
        /// The venue, or any venue of the shard if the query is about the whole shard.
        venue: VenueNo,
        /// The query.
        query: RelayQuery,
    },
    /// A query about gift cards or promo codes. From cluster version 7 on.
    #[wire(80)]
    Voucher {
        /// The venue that stores them.
        venue: VenueNo,
        /// The query.
        query: VoucherQuery,
    },
    /// A query for the pages of counter and manager. From cluster version 7 on.
    #[wire(65)]
    Staff {
        /// The venue.
        venue: VenueNo,
        /// The query.
        query: StaffQuery,
    },
    /// A query about invoices and credit notes. From cluster version 7 on.
    #[wire(75)]
    Documents {
        /// The venue.
        venue: VenueNo,
        /// The query.
        query: DocumentQuery,
    },
    /// Events of the venue's bookings, tickets and slots, after a given position.
    #[wire(10)]
    Events {
        /// The venue.
        venue: VenueNo,
        /// Position after the last event that the caller has.
        after: EventPosition,
        /// Maximum number of events.
        limit: u32,
    },
}

impl Query {
    /// The venue that is queried, which determines the shard.
    #[must_use]
    pub const fn venue(&self) -> VenueNo {
        match self {
            Self::Venue { venue }
            | Self::Reference { venue, .. }
            | Self::Availability { venue, .. }
            | Self::Stock { venue, .. }
            | Self::TicketKeys { venue }
            | Self::GateBundle { venue, .. }
            | Self::Footfall { venue, .. }
            | Self::Ledger { venue, .. }
            | Self::Sales { venue, .. }
            | Self::Payments { venue, .. }
            | Self::NoShows { venue, .. }
            | Self::Drawer { venue, .. }
            | Self::Owed { venue, .. }
            | Self::Pass { venue, .. }
            | Self::Audit { venue, .. }
            | Self::Bookings { venue, .. }
            | Self::Tasks { venue, .. }
            | Self::Contacts { venue, .. }
            | Self::Answers { venue, .. }
            | Self::ContactsByReference { venue, .. }
            | Self::OrderNumber { venue, .. }
            | Self::Relay { venue, .. }
            | Self::Voucher { venue, .. }
            | Self::Staff { venue, .. }
            | Self::Documents { venue, .. }
            | Self::Events { venue, .. } => *venue,
            Self::Order { order } | Self::Contact { order } | Self::ContactRevision { order } => order.venue,
            Self::Booking { booking }
            | Self::SignedBooking { booking }
            | Self::BookingRevision { booking }
            | Self::CalendarEntries { booking } => booking.venue,
            Self::Ticket { ticket } => ticket.venue,
        }
    }
}

/// Maximum number of service days in one availability answer; later days are left out.
pub const MAX_AVAILABILITY_DAYS: i32 = 366;

/// Maximum number of service days in a report; later days are left out.
pub const MAX_REPORT_DAYS: i32 = 366;

/// Maximum number of journal lines in one answer.
pub const MAX_LEDGER_LINES: u32 = 1_000;

/// Maximum number of events in one answer.
pub const MAX_EVENTS: u32 = 1_000;

/// Maximum number of due tasks of a venue in one answer.
pub const MAX_TASKS: u32 = 256;

/// Maximum number of contacts in one answer.
pub const MAX_CONTACTS: usize = 200;

/// Maximum number of bookings in one answer.
pub const MAX_BOOKINGS: u32 = 256;

/// A position in a venue's events. Events are numbered from 1, and those of one log entry share a row. With the number
/// of the row and that of the next event, a reader continues without scanning earlier rows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Wire)]
pub struct EventPosition {
    /// Identifies the row that contains the last event that the reader has, by the number of the row's first event; 0
    /// if the reader has no event yet.
    pub row: u64,
    /// Number of the next event.
    pub next: u64,
}

impl EventPosition {
    /// The position before an event that is the first of its row. The venue's next event always is.
    #[must_use]
    pub const fn before_row(first: u64) -> Self {
        Self {
            row: first,
            next: first,
        }
    }

    /// The position at which a reader would in fact continue: no event has the number 0, or is in a later row.
    pub fn valid(self) -> Self {
        Self {
            row: self.row,
            next: self.next.max(self.row).max(1),
        }
    }
}

/// The result of a query.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub enum Answer {
    /// The current catalogue.
    #[wire(0)]
    Venue {
        /// Digest of the definition.
        revision: u64,
        /// Last service day whose slots are planned, for each product in catalogue order.
        planned_through: Vec<Option<ServiceDay>>,
        /// The definition.
        definition: Box<VenueDefinition>,
    },
    /// The booking in its current state.
    #[wire(1)]
    Booking(BookingView),
    /// The slots, in order of product and start.
    #[wire(2)]
    Availability {
        /// Log time of the state.
        time: Timestamp,
        /// The slots.
        slots: Vec<SlotView>,
    },
    /// The goods of which some are taken.
    #[wire(112)]
    Stock(Vec<TakenStock>),
    /// The venue, booking, product, ticket or drawer does not exist, or the venue has no key to sign a gate bundle.
    #[wire(3)]
    NotFound,
    /// The ticket and its scans.
    #[wire(4)]
    Ticket(Box<TicketScans>),
    /// The venue's keys, oldest first.
    #[wire(5)]
    TicketKeys(Vec<TicketKeyView>),
    /// The text (see [`crate::ticket_key`]), signed with the newest key.
    #[wire(6)]
    GateBundle {
        /// The signed text.
        text: String,
        /// Number of the key that signed.
        key: u16,
        /// Ed25519 signature of the text.
        signature: [u8; 64],
    },
    /// Entries and exits, in order of day, hour and product.
    #[wire(7)]
    Footfall {
        /// Log time of the state.
        time: Timestamp,
        /// Capacity of the building.
        building_capacity: u32,
        /// The rows.
        rows: Vec<FootfallView>,
    },
    /// Lines of the journal, in order of number.
    #[wire(8)]
    Ledger {
        /// Currency, as an ISO 4217 code.
        currency: String,
        /// Digits of the currency's minor unit.
        currency_digits: u8,
        /// The lines.
        lines: Vec<LedgerLine>,
        /// Number of the newest line in the journal; 0 if it is empty.
        last: u64,
        /// Log time of the state.
        time: Timestamp,
    },
    /// Net sales, in order of product, unit and channel.
    #[wire(9)]
    Sales {
        /// Currency, as an ISO 4217 code.
        currency: String,
        /// The rows.
        rows: Vec<SalesRow>,
        /// Log time of the state.
        time: Timestamp,
    },
    /// Money at payment providers, one element for each day.
    #[wire(53)]
    Payments {
        /// Currency, as an ISO 4217 code.
        currency: String,
        /// The days.
        days: Vec<DayOfPayments>,
        /// Log time of the state.
        time: Timestamp,
    },
    /// Tickets sold and used, in order of day and product.
    #[wire(30)]
    NoShows {
        /// The rows.
        rows: Vec<NoShowRow>,
        /// Log time of the state.
        time: Timestamp,
    },
    /// The drawer's current state, or its state when it was last closed.
    #[wire(31)]
    #[wire(32)]
    #[wire(33)]
    #[wire(with = crate::codec::variants::drawer)]
    Drawer(DrawerView),
    /// Passes.
    #[wire(144)]
    Pass(PassAnswer),
    /// Names and answers.
    #[wire(136)]
    Answers(FoundAnswers),
    /// Owed amounts.
    #[wire(35)]
    Owed(OwedPage),
    /// Lines of the audit log, in order of number.
    #[wire(20)]
    Audit {
        /// The lines.
        lines: Vec<AuditLine>,
        /// Number of the newest line in the audit log; 0 if it is empty.
        last: u64,
        /// Log time of the state.
        time: Timestamp,
    },
    /// Bookings, in the order in which they were made.
    #[wire(40)]
    Bookings {
        /// The bookings.
        bookings: Vec<BookedVisits>,
        /// Where the next page begins; `None` if there are no more bookings. A page can be nearly empty and still have
        /// a successor, because a query examines a bounded number of bookings.
        next: Option<u64>,
        /// Log time of the state.
        time: Timestamp,
    },
    /// The order in its current state.
    #[wire(50)]
    Order(Box<OrderView>),
    /// The buyer's contact; `None` if the order has none, or if it was erased.
    #[wire(51)]
    Contact(Option<Contact>),
    /// Contacts with the sequence numbers of their orders, ascending. Fewer than [`MAX_CONTACTS`] on the last page.
    #[wire(54)]
    Contacts(Vec<(u64, Contact)>),
    /// Orders with their contacts, newest first. References repeat after two years, so there can be several.
    #[wire(55)]
    ContactsByReference(Vec<(OrderId, Contact)>),
    /// A booking in its current state, with the QR codes of its tickets.
    #[wire(56)]
    SignedBooking {
        /// The booking.
        booking: BookingView,
        /// For each of its tickets, the signed payload; `None` if the ticket is void or the venue has no key.
        payloads: Vec<Option<Vec<u8>>>,
    },
    /// A booking without its scans.
    #[wire(57)]
    BookingRevision {
        /// The booking.
        booking: BookingView,
        /// 0 for a new booking. Grows with each rebooking and cancellation.
        revision: u32,
    },
    /// The visits that a booking has or had.
    #[wire(45)]
    CalendarEntries(Vec<CalendarEntry>),
    /// An order's contact.
    #[wire(46)]
    ContactRevision {
        /// `None` if the order has none.
        contact: Option<Contact>,
        /// Grows each time that the contact is set or erased.
        revision: u64,
    },
    /// What is due, by venue and time.
    #[wire(52)]
    Tasks(Vec<DueTask>),
    /// The answer to [`Query::Relay`].
    #[wire(60)]
    Relay(Box<RelayAnswer>),
    /// The answer to [`Query::Voucher`].
    #[wire(80)]
    Voucher(Box<VoucherAnswer>),
    /// The answer to [`Query::Staff`].
    #[wire(65)]
    Staff {
        /// Log time of the state.
        time: Timestamp,
        /// The answer.
        answer: Box<StaffAnswer>,
    },
    /// The answer to [`Query::Documents`].
    #[wire(75)]
    Documents(Box<DocumentAnswer>),
    /// Events, in order of number.
    #[wire(10)]
    Events {
        /// The events.
        events: Vec<EventView>,
        /// Position after the last of these events.
        end: EventPosition,
        /// Whether more events follow.
        more: bool,
        /// Log time of the state.
        time: Timestamp,
    },
}

/// A booking with the lines that match a query for visits.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct BookedVisits {
    /// The whole booking, without tickets.
    pub booking: BookingView,
    /// The matching lines.
    pub lines: Vec<BookedLine>,
}

/// A line in [`BookedVisits`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct BookedLine {
    /// Index of the line in the booking.
    pub line: u16,
    /// Service day of the line's slot.
    pub day: ServiceDay,
}

/// An event. It names the booking by its reference, which identifies a booking but does not authorize changing it.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct EventView {
    /// Number within the venue, from 1.
    pub number: u64,
    /// Position after this event.
    pub end: EventPosition,
    /// Log time of the entry.
    pub at: Timestamp,
    /// Log index of the entry.
    pub index: u64,
    /// Kind of the event.
    pub kind: EventKind,
    /// Reference of the booking, if the event concerns one.
    pub booking: Option<String>,
    /// Number of the ticket within the booking, if the event concerns one.
    pub ticket: Option<u16>,
    /// The slot, if the event concerns one. A slot that no longer exists is shown with UTC offset 0.
    pub slot: Option<SlotRef>,
}

/// Net sales of one unit (ticket type) through one channel: sold less cancelled.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct SalesRow {
    /// Product id.
    pub product: String,
    /// Unit id.
    pub unit: String,
    /// The sales channel.
    pub channel: Channel,
    /// Number of units.
    pub quantity: i64,
    /// Gross amount in minor units, tax included.
    pub gross: i64,
    /// Tax contained in `gross`.
    pub tax: i64,
}

/// What payment providers received and returned on one day, for the orders whose first booking is at the venue. Amounts
/// are in minor units and, except for `owed_by_venues`, never negative.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub struct DayOfPayments {
    /// Number of payments.
    pub payments: u64,
    /// Amount of the payments.
    pub captured: i64,
    /// Number of refunds that the provider accepted.
    pub refunds: u64,
    /// Amount of these refunds.
    pub refunded: i64,
    /// Amount of earlier refunds that could not be delivered to the buyers and came back to the provider.
    pub undelivered: i64,
    /// Fees that the provider charged, less those that it returned.
    pub fees: i64,
    /// Change of what other venues owe to this one. Negative if this one received money for visits at the others.
    pub owed_by_venues: i64,
}

impl DayOfPayments {
    /// Whether no money moved.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// How many tickets of a product were sold and used on a service day.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct NoShowRow {
    /// Service day.
    pub day: ServiceDay,
    /// Product id.
    pub product: String,
    /// Number of places sold, in slots that have ended.
    pub sold: u64,
    /// Tickets that were admitted on that day, at most `sold`.
    pub admitted: u64,
}
