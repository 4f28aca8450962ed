//! Keys of rows: `[table u8][venue u32]...`. All integers are big-endian, so keys sort by value, and all rows of a
//! venue can be copied by their prefixes when the venue moves to another shard.
//!
//! The store keeps its own data in table 0. Rows that are written once for each booking have keys that grow with the
//! log, because a log-structured store writes sequential keys at a seventh of the cost of random ones.

use std::ops::Deref;

use rotunda_booking::ids::VenueNo;
use rotunda_booking::orders::TaskId;
use rotunda_booking::time::{ServiceDay, Timestamp};

use crate::admission::TicketNo;
use crate::bookings::RecordId;
use crate::orders::TaskRowId;
use crate::slots::{BuildingHourId, GuideHourId, SlotId};

/// First byte of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub(crate) enum Table {
    /// Log time (the clock that all replicas share) after the last entry; one row in each shard.
    Clock = 0x01,
    /// Sum of the digests of all other rows; one row in each shard.
    Hash = 0x02,
    /// The venue's id, currency and names: what is needed to show its bookings.
    Venue = 0x10,
    /// The venue's definition.
    Catalogue = 0x11,
    /// The next numbers that a venue will assign.
    Counters = 0x12,
    /// The last service day for which a product's slots are planned.
    Plan = 0x13,
    /// Slots, by product and start.
    Slot = 0x20,
    /// Places taken in the building, by hour.
    Building = 0x21,
    /// A product's tours in progress, by hour.
    Guides = 0x22,
    /// What is taken of the stock of goods, by day and good.
    Stock = 0x70,
    /// Bookings and stored replies, in log order.
    Record = 0x30,
    /// Reminders: the sequence numbers of holds that may have to expire, by deadline. Holds of one entry with the same
    /// deadline share a row.
    Deadline = 0x31,
    /// Command keys (which identify retries) that are too old to be kept in memory, some hundreds in each row.
    Key = 0x32,
    /// Scans of a ticket, by booking and number.
    ScanHistory = 0x33,
    /// Which ticket a device scanned, by device and scan number.
    Device = 0x34,
    /// Entries and exits, by service day and hour.
    Footfall = 0x35,
    /// Void tickets of a booking, by service day.
    Void = 0x36,
    /// Bookings of tours that are cancelled if they have too few visitors, by the time at which this is decided (the
    /// cutoff).
    Tour = 0x37,
    /// Keys that tickets are signed with.
    TicketKeys = 0x38,
    /// Terms of passes, by a digest.
    PassEdition = 0x90,
    /// Used and void passes at their issuer, by edition and day of the sale.
    PassState = 0x91,
    /// Scans of passes at the gate's venue, by day and pass.
    PassVisit = 0x92,
    /// The days on which a pass has entered a venue.
    PassDays = 0x93,
    /// Number of entries with passes, by service day.
    PassCounts = 0x94,
    /// Double-entry journal, in log order.
    Ledger = 0x40,
    /// Events, in log order, with those of one entry and venue in one row.
    Outbox = 0x41,
    /// Cash drawers.
    Drawer = 0x42,
    /// Orders, in log order.
    Order = 0x43,
    /// Orders and legs with something left to do, by the time when it is due.
    Task = 0x44,
    /// Encrypted contacts of buyers, by order.
    Contact = 0x45,
    /// Position and lease of each sink in the outbox, by a digest of the sink's name.
    Progress = 0x46,
    /// Undelivered events and last attempts of each sink.
    Deliveries = 0x47,
    /// Subscriptions of webhooks, in log order.
    Subscription = 0x48,
    /// Mail templates, by a digest of their name.
    Template = 0x49,
    /// Visits of orders that have had no reminder, by start.
    Visit = 0x4a,
    /// Invoices and credit notes, in log order.
    Document = 0x4b,
    /// The number of a venue's invoices and credit notes.
    DocumentCounters = 0x4c,
    /// Copies of the catalogue as documents print it, in log order.
    Edition = 0x4d,
    /// The documents of a booking, by booking.
    BookingDocuments = 0x4e,
    /// Encrypted recipients of documents, by booking.
    Recipient = 0x4f,
    /// Audit log of the staff, in log order.
    Audit = 0x50,
    /// Gift cards, by number.
    GiftCard = 0x51,
    /// Numbers of gift cards, by the secret of their code.
    GiftCardCode = 0x52,
    /// Promo codes, by a digest of their text.
    PromoCode = 0x53,
    /// What orders have taken from gift cards and promo codes, by voucher and order.
    Debit = 0x54,
    /// The card's part of a split payment, and written-off amounts, by booking.
    OtherParts = 0x59,
    /// What credit notes have left of invoices that round their tax once for each rate, by booking.
    TaxBalances = 0x5a,
    /// How often the recipient of documents was changed, by booking.
    RecipientHistory = 0x5b,
    /// Number of changes of a buyer's contact, by order.
    ContactRevision = 0x5c,
    /// Encrypted names and answers, by booking.
    Answers = 0x88,
    /// What buyers and the venue owe each other, by kind and booking.
    Owed = 0x5d,
    /// How far the journal was entered into these.
    OwedLinesRead = 0x5e,
    /// Number of gift cards that a venue has issued.
    GiftCardCount = 0x5f,
    /// The reserve: places that only probers hold (tasks of the routers that test whether the shard accepts bookings);
    /// one row in each shard.
    Reserve = 0x60,
    /// Sums over blocks of journal lines, by level and position.
    LedgerSums = 0x68,
    /// When a venue's sums of journal lines began, and which older lines they still lack.
    SumsStart = 0x69,
    /// The oldest booking that an exchange has moved more than a year beyond its hold, by date of the visit.
    OldestMoved = 0x6a,
}

/// Length of the longest key: table, venue, deadline, sequence number.
const MAX_KEY_BYTES: usize = 1 + 4 + 8 + 8;

/// A key, stored inline without allocation.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Key {
    bytes: [u8; MAX_KEY_BYTES],
    length: u8,
}

impl Deref for Key {
    type Target = [u8];
    fn deref(&self) -> &[u8] {
        &self.bytes[..usize::from(self.length)]
    }
}

impl Key {
    /// A key that was read from the store. No key is longer than [`MAX_KEY_BYTES`]; a longer one would be truncated and
    /// match no row.
    pub(crate) fn from_bytes(key: &[u8]) -> Self {
        let length = key.len().min(MAX_KEY_BYTES);
        let mut bytes = [0; MAX_KEY_BYTES];
        bytes[..length].copy_from_slice(&key[..length]);
        Self {
            bytes,
            length: length as u8,
        }
    }

    fn of(table: Table) -> Self {
        let mut bytes = [0; MAX_KEY_BYTES];
        bytes[0] = table as u8;
        Self { bytes, length: 1 }
    }

    fn with<const N: usize>(mut self, part: [u8; N]) -> Self {
        let from = usize::from(self.length);
        self.bytes[from..from + N].copy_from_slice(&part);
        self.length += N as u8;
        self
    }

    fn venue(table: Table, venue: VenueNo) -> Self {
        Self::of(table).with(venue.0.to_be_bytes())
    }

    /// The smallest key of `table`.
    pub(crate) fn table_start(table: Table) -> Self {
        Self::of(table)
    }

    /// The first key after `table`.
    pub(crate) fn table_end(table: Table) -> [u8; 1] {
        [table as u8 + 1]
    }

    /// The range of a venue's rows in `table`: its first key, and the first key after it.
    pub(crate) fn of_venue(table: Table, venue: VenueNo) -> (Self, Self) {
        let to = match venue.0.checked_add(1) {
            Some(next) => Self::venue(table, VenueNo(next)),
            None => Self::from_bytes(&Self::table_end(table)),
        };
        (Self::venue(table, venue), to)
    }

    pub(crate) fn clock() -> Self {
        Self::of(Table::Clock)
    }

    pub(crate) fn hash() -> Self {
        Self::of(Table::Hash)
    }

    pub(crate) fn venue_row(venue: VenueNo) -> Self {
        Self::venue(Table::Venue, venue)
    }

    pub(crate) fn catalogue(venue: VenueNo) -> Self {
        Self::venue(Table::Catalogue, venue)
    }

    pub(crate) fn counters(venue: VenueNo) -> Self {
        Self::venue(Table::Counters, venue)
    }

    pub(crate) fn plan(venue: VenueNo, product: u16) -> Self {
        Self::venue(Table::Plan, venue).with(product.to_be_bytes())
    }

    pub(crate) fn slot(id: SlotId) -> Self {
        Self::venue(Table::Slot, id.venue)
            .with(id.product.to_be_bytes())
            .with(sortable(id.start.0))
    }

    pub(crate) fn building(id: BuildingHourId) -> Self {
        Self::venue(Table::Building, id.venue).with(sortable(id.hour))
    }

    pub(crate) fn guides(id: GuideHourId) -> Self {
        Self::venue(Table::Guides, id.venue)
            .with(id.product.to_be_bytes())
            .with(sortable(id.hour))
    }

    pub(crate) fn record(id: RecordId) -> Self {
        Self::venue(Table::Record, id.venue).with(id.seq.to_be_bytes())
    }

    /// `first` is the first sequence number in the row.
    pub(crate) fn deadline(venue: VenueNo, deadline: Timestamp, first: u64) -> Self {
        Self::venue(Table::Deadline, venue)
            .with(sortable(deadline.0))
            .with(first.to_be_bytes())
    }

    /// Archived command keys whose hashes begin with the leading bits of `partition`, written by the venue's spill
    /// number `run`. (A spill moves the oldest keys from memory to disk; for `level` see `idempotency::archive`.)
    pub(crate) fn archived_keys(venue: VenueNo, level: u8, partition: u32, run: u64) -> Self {
        Self::venue(Table::Key, venue)
            .with([level])
            .with(partition.to_be_bytes())
            .with(run.to_be_bytes())
    }

    pub(crate) fn ledger(venue: VenueNo, number: u64) -> Self {
        Self::venue(Table::Ledger, venue).with(number.to_be_bytes())
    }

    pub(crate) fn ledger_sums(venue: VenueNo, level: u8, position: u64) -> Self {
        Self::venue(Table::LedgerSums, venue)
            .with([level])
            .with(position.to_be_bytes())
    }

    pub(crate) fn scans(ticket: TicketNo) -> Self {
        Self::venue(Table::ScanHistory, ticket.venue)
            .with(ticket.seq.to_be_bytes())
            .with(ticket.number.to_be_bytes())
    }

    /// `device` is a digest of the device's id.
    pub(crate) fn device(venue: VenueNo, device: u64, device_seq: u64) -> Self {
        Self::venue(Table::Device, venue)
            .with(device.to_be_bytes())
            .with(device_seq.to_be_bytes())
    }

    /// `hour` counts hours since 1970.
    pub(crate) fn footfall(venue: VenueNo, day: ServiceDay, hour: i64) -> Self {
        Self::venue(Table::Footfall, venue)
            .with(sortable_day(day))
            .with(sortable(hour))
    }

    pub(crate) fn void(venue: VenueNo, day: ServiceDay, seq: u64) -> Self {
        Self::venue(Table::Void, venue)
            .with(sortable_day(day))
            .with(seq.to_be_bytes())
    }

    /// Sequence numbers have 48 bits. The rows in `passes` say what `group` is.
    pub(crate) fn pass(table: Table, venue: VenueNo, group: u64, pass: TicketNo) -> Self {
        Self::numbered(table, venue, group).with(((pass.seq << 16) | u64::from(pass.number)).to_be_bytes())
    }

    pub(crate) fn pass_counts(venue: VenueNo, day: ServiceDay) -> Self {
        Self::venue(Table::PassCounts, venue).with(sortable_day(day))
    }

    pub(crate) fn tour(venue: VenueNo, due: Timestamp, product: u16) -> Self {
        Self::venue(Table::Tour, venue)
            .with(sortable(due.0))
            .with(product.to_be_bytes())
    }

    pub(crate) fn ticket_keys(venue: VenueNo) -> Self {
        Self::venue(Table::TicketKeys, venue)
    }

    /// `drawer` is a digest of the drawer's id.
    pub(crate) fn drawer(venue: VenueNo, drawer: u64) -> Self {
        Self::venue(Table::Drawer, venue).with(drawer.to_be_bytes())
    }

    pub(crate) fn order(id: RecordId) -> Self {
        Self::venue(Table::Order, id.venue).with(id.seq.to_be_bytes())
    }

    pub(crate) fn contact(id: RecordId) -> Self {
        Self::venue(Table::Contact, id.venue).with(id.seq.to_be_bytes())
    }

    /// The last bit distinguishes orders from legs.
    pub(crate) fn task(id: TaskRowId) -> Self {
        let task = match id.task {
            TaskId::Order(seq) => seq << 1,
            TaskId::Leg(seq) => seq << 1 | 1,
        };
        Self::venue(Table::Task, id.venue)
            .with(sortable(id.due.0))
            .with(task.to_be_bytes())
    }

    /// The first key after the tasks that are due at `until`.
    pub(crate) fn tasks_until(venue: VenueNo, until: Timestamp) -> Self {
        Self::venue(Table::Task, venue).with(sortable(until.0.saturating_add(1)))
    }

    /// A key in a table whose rows are identified by a sequence number or a digest.
    pub(crate) fn numbered(table: Table, venue: VenueNo, number: u64) -> Self {
        Self::venue(table, venue).with(number.to_be_bytes())
    }

    pub(crate) fn visit(venue: VenueNo, start: Timestamp, seq: u64) -> Self {
        Self::venue(Table::Visit, venue)
            .with(sortable(start.0))
            .with(seq.to_be_bytes())
    }

    /// See `DebitId` for the two numbers.
    pub(crate) fn debit(venue: VenueNo, voucher: u64, debit: u64) -> Self {
        Self::numbered(Table::Debit, venue, voucher).with(debit.to_be_bytes())
    }

    pub(crate) fn audit(venue: VenueNo, number: u64) -> Self {
        Self::venue(Table::Audit, venue).with(number.to_be_bytes())
    }

    pub(crate) fn reserve() -> Self {
        Self::venue(Table::Reserve, VenueNo::RESERVE)
    }

    pub(crate) fn outbox(venue: VenueNo, number: u64) -> Self {
        Self::venue(Table::Outbox, venue).with(number.to_be_bytes())
    }
}

/// Flips the sign bit, so that signed integers sort as bytes.
fn sortable(value: i64) -> [u8; 8] {
    (value as u64 ^ (1 << 63)).to_be_bytes()
}

fn sortable_day(day: ServiceDay) -> [u8; 4] {
    (day.0 as u32 ^ (1 << 31)).to_be_bytes()
}

fn from_sortable(bytes: [u8; 8]) -> i64 {
    (u64::from_be_bytes(bytes) ^ (1 << 63)) as i64
}

/// The venue in a key of any table from [`Table::Venue`] on.
pub(crate) fn venue_of(key: &[u8]) -> Option<VenueNo> {
    Some(VenueNo(u32::from_be_bytes(*key.get(1..)?.first_chunk()?)))
}

/// The product in a key of slots or guides.
pub(crate) fn product_of(key: &[u8]) -> Option<u16> {
    Some(u16::from_be_bytes(*key.get(5..)?.first_chunk()?))
}

/// Decodes the last eight bytes of a key as a time or an hour. The keys of slots and of hourly rows end with one.
pub(crate) fn last_time(key: &[u8]) -> Option<i64> {
    key.last_chunk().copied().map(from_sortable)
}

/// Decodes the last eight bytes of a key as a number. The keys of records, journal lines and outbox rows end with one.
pub(crate) fn last_number(key: &[u8]) -> Option<u64> {
    key.last_chunk().copied().map(u64::from_be_bytes)
}

/// Time and sequence number in the key of a deadline or a visit.
pub(crate) fn deadline_of(key: &[u8]) -> Option<(Timestamp, u64)> {
    let deadline = key.get(5..)?.first_chunk().copied().map(from_sortable)?;
    Some((Timestamp(deadline), last_number(key)?))
}

/// The service day in a key of footfall or void tickets.
pub(crate) fn day_of(key: &[u8]) -> Option<ServiceDay> {
    let bytes = key.get(5..)?.first_chunk().copied()?;
    Some(ServiceDay((u32::from_be_bytes(bytes) ^ (1 << 31)) as i32))
}

/// The ticket's number in a key of scans.
pub(crate) fn ticket_number(key: &[u8]) -> Option<u16> {
    key.last_chunk().copied().map(u16::from_be_bytes)
}

/// The cutoff and the product number in the key of a tour.
pub(crate) fn tour_of(key: &[u8]) -> Option<(Timestamp, u16)> {
    let due = key.get(5..)?.first_chunk().copied().map(from_sortable)?;
    Some((Timestamp(due), u16::from_be_bytes(*key.last_chunk()?)))
}

/// The due time and the order or leg in the key of a task.
pub(crate) fn task_of(key: &[u8]) -> Option<(Timestamp, TaskId)> {
    let (due, task) = deadline_of(key)?;
    let seq = task >> 1;
    Some((
        due,
        if task & 1 == 0 {
            TaskId::Order(seq)
        } else {
            TaskId::Leg(seq)
        },
    ))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests may panic")]
    use super::*;

    #[test]
    fn times_before_and_after_1970_sort_as_bytes() {
        let venue = VenueNo(7);
        let times = [i64::MIN, -1, 0, 1, i64::MAX];
        for pair in times.windows(2) {
            let [a, b] = [pair[0], pair[1]].map(|time| Key::deadline(venue, Timestamp(time), 9));
            assert!(*a < *b, "{pair:?}");
            assert_eq!(deadline_of(&a), Some((Timestamp(pair[0]), 9)));
        }
    }

    #[test]
    fn keys_decode_to_their_parts() {
        let venue = VenueNo(0x0102_0304);
        let slot = Key::slot(SlotId {
            venue,
            product: 3,
            start: Timestamp(-60_000),
        });
        assert_eq!((venue_of(&slot), last_time(&slot)), (Some(venue), Some(-60_000)));
        assert_eq!(last_number(&Key::record(RecordId { venue, seq: 99 })), Some(99));
        assert_eq!(venue_of(&[1, 2]), None);
    }
}
