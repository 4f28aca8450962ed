//! For tests: checks the invariants of the rows after a log entry. It recomputes every counter from the bookings alone,
//! and compares it with the stored one. (The audit log of the staff is something else.)

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use rotunda_booking::admission::Direction;
use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::codec::decode_reply;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::ledger::{Account, Reason, chain};
use rotunda_booking::money::contained_tax;
use rotunda_booking::outcome::{BookingStatus, Outcome};
use rotunda_booking::relay::{RelayOutcome, SubscriptionId};
use rotunda_booking::time::Timestamp;

use crate::admission::{Footfall, ScanHistory, VoidTickets};
use crate::bookings::{Booking, DeadlineRow, Line, Record, RecordId};
use crate::catalogue::{CatalogueRow, VenueRow};
use crate::idempotency::{archive, key_hash};
use crate::invoices::TaxBalances;
use crate::keys::{self, Key, Table, deadline_of, venue_of};
use crate::ledger::JournalEntry;
use crate::machine::Counters;
use crate::rows::{MapRows, ReadRows};
use crate::slots::{BuildingHour, GuideHour, Slot, Span};
use crate::values::{Row, checked_row, decode_row, read_row};
use crate::{Inventory, recompute_state_hash};

/// A slot: venue, product, start.
type SlotAt = (u32, u16, i64);

/// A pool in one bucket of five minutes: venue, product (for its guides) or `None` (for the building), hour, bucket.
type PoolAt = (u32, Option<u16>, i64, usize);

/// All counters of places.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Counted {
    /// Held and confirmed places.
    pub(super) slots: BTreeMap<SlotAt, (u32, u32)>,
    /// Held and confirmed places in the building, or tours in progress and 0.
    pub(super) pools: BTreeMap<PoolAt, (u32, u32)>,
}

/// All rows of a table, decoded.
pub(super) fn table<T: Row>(rows: &MapRows, table: Table) -> Vec<(Vec<u8>, T)> {
    let mut decoded = Vec::new();
    rows.scan(&Key::table_start(table), &Key::table_end(table), &mut |key, value| {
        decoded.push((key.to_vec(), checked_row(key, value).unwrap()));
        ControlFlow::Continue(())
    })
    .unwrap();
    decoded
}

/// The tax that is left of a booking whose invoices all round once for each rate.
fn tax_by_rate(rows: &MapRows, venue: u32, seq: u64) -> Option<i64> {
    let venue = VenueNo(venue);
    let balances = crate::values::read_row::<TaxBalances>(rows, RecordId { venue, seq }).unwrap()?;
    Some(balances.0.iter().map(|left| contained_tax(left.total, left.rate)).sum())
}

fn product_of(key: &[u8]) -> u16 {
    u16::from_be_bytes(key[5..7].try_into().unwrap())
}

/// The stored counters.
fn counted(rows: &MapRows) -> Counted {
    let mut counted = Counted::default();
    for (key, slot) in table::<Slot>(rows, Table::Slot) {
        if slot.used() > 0 {
            let at = (
                venue_of(&key).unwrap().0,
                product_of(&key),
                keys::last_time(&key).unwrap(),
            );
            counted.slots.insert(at, (slot.held, slot.confirmed));
        }
    }
    for (key, row) in table::<BuildingHour>(rows, Table::Building) {
        assert!(!row.is_empty_row(), "an hour without visitors has no row");
        for (bucket, taken) in row
            .0
            .iter()
            .enumerate()
            .filter(|(_, taken)| taken.held + taken.confirmed > 0)
        {
            let at = (venue_of(&key).unwrap().0, None, keys::last_time(&key).unwrap(), bucket);
            counted.pools.insert(at, (taken.held, taken.confirmed));
        }
    }
    for (key, row) in table::<GuideHour>(rows, Table::Guides) {
        assert!(!row.is_empty_row(), "an hour without tours has no row");
        for (bucket, tours) in row.0.iter().enumerate().filter(|(_, tours)| **tours > 0) {
            let at = (
                venue_of(&key).unwrap().0,
                Some(product_of(&key)),
                keys::last_time(&key).unwrap(),
                bucket,
            );
            counted.pools.insert(at, (*tours, 0));
        }
    }
    counted
}

/// The counters, recomputed from the bookings.
fn expected(rows: &MapRows) -> Counted {
    let slots: BTreeMap<SlotAt, Slot> = table::<Slot>(rows, Table::Slot)
        .into_iter()
        .map(|(key, slot)| {
            (
                (
                    venue_of(&key).unwrap().0,
                    product_of(&key),
                    keys::last_time(&key).unwrap(),
                ),
                slot,
            )
        })
        .collect();
    let mut counted = Counted::default();
    for (venue, _, booking) in bookings(rows) {
        let taken = |line: &Line| match booking.status {
            BookingStatus::Held => (line.places(), 0),
            BookingStatus::Confirmed => (0, line.places()),
            _ => (0, 0),
        };
        for (_, line) in booking.remaining_lines() {
            let (held, confirmed) = taken(line);
            if held + confirmed == 0 {
                continue;
            }
            let at = (venue, line.product, line.start.0);
            let slot = counted.slots.entry(at).or_default();
            *slot = (slot.0 + held, slot.1 + confirmed);
            let span = Span::new(line.start, slots[&at].occupies_until);
            for (hour, bucket) in span
                .hours()
                .flat_map(|(hour, buckets)| buckets.map(move |bucket| (hour, bucket)))
            {
                let pool = counted.pools.entry((venue, None, hour, bucket)).or_default();
                *pool = (pool.0 + held, pool.1 + confirmed);
            }
        }
    }
    for (venue, product, start) in counted.slots.keys() {
        let span = Span::new(Timestamp(*start), slots[&(*venue, *product, *start)].occupies_until);
        for (hour, bucket) in span
            .hours()
            .flat_map(|(hour, buckets)| buckets.map(move |bucket| (hour, bucket)))
        {
            counted
                .pools
                .entry((*venue, Some(*product), hour, bucket))
                .or_default()
                .0 += 1;
        }
    }
    counted
}

/// All bookings: venue, sequence number, booking.
pub(super) fn bookings(rows: &MapRows) -> Vec<(u32, u64, Booking)> {
    let records = table::<Record>(rows, Table::Record).into_iter();
    records
        .filter_map(|(key, record)| match record {
            Record::Booking(booking) => Some((venue_of(&key).unwrap().0, keys::last_number(&key).unwrap(), booking)),
            Record::StoredReply(_) => None,
        })
        .collect()
}

/// Checks all invariants. `before` are the counters before the last entry, for pools whose capacity was lowered.
/// Returns the current counters.
pub(super) fn audit(rows: &MapRows, inventory: &Inventory, before: &Counted) -> Counted {
    assert_eq!(
        inventory.state_hash(),
        recompute_state_hash(rows).unwrap(),
        "the state hash matches the rows"
    );
    let counted = counted(rows);
    assert_eq!(counted, expected(rows), "the counters match the bookings");
    check_capacities(rows, &counted, before);
    check_reminders(rows);
    check_ledger(rows);
    check_keys(rows);
    check_footfall(rows);
    check_void_tickets(rows);
    counted
}

/// The footfall is the sum of all passages (entries and exits), and no ticket admitted two people.
fn check_footfall(rows: &MapRows) {
    // By venue, service day and hour: entries, exits, and first entries of tickets.
    let mut footfall: BTreeMap<(u32, i32, i64), (u32, u32, u32)> = BTreeMap::new();
    for (key, scans) in table::<ScanHistory>(rows, Table::ScanHistory) {
        let venue = venue_of(&key).unwrap().0;
        let mut inside = 0;
        for passage in &scans.passages {
            let counts = footfall.entry((venue, passage.day.0, passage.hour)).or_default();
            match passage.direction {
                Direction::Entry => (counts.0, inside) = (counts.0 + 1, inside + 1),
                Direction::Exit => (counts.1, inside) = (counts.1 + 1, inside - 1),
            }
            counts.2 += u32::from(passage.new);
            assert!(
                (0..=1).contains(&inside),
                "two people entered with one ticket: {scans:?}"
            );
        }
        let entries = scans
            .passages
            .iter()
            .filter(|passage| passage.direction == Direction::Entry);
        let entry_scans = scans.scans.iter().filter(|scan| scan.direction == Direction::Entry);
        let doors: std::collections::BTreeSet<_> = entry_scans.map(|scan| &scan.door.id).collect();
        assert!(
            scans.re_entry || entries.count() <= doors.len(),
            "admitted twice: {scans:?}"
        );
        let mut sorted: Vec<_> = scans.scans.iter().map(|scan| (&scan.device, scan.device_seq)).collect();
        sorted.sort_unstable();
        assert!(
            sorted.windows(2).all(|pair| pair[0] != pair[1]),
            "a scan counts twice: {scans:?}"
        );
    }
    let mut stored: BTreeMap<(u32, i32, i64), (u32, u32, u32)> = BTreeMap::new();
    for (key, row) in table::<Footfall>(rows, Table::Footfall) {
        let at = (
            venue_of(&key).unwrap().0,
            keys::day_of(&key).unwrap().0,
            keys::last_time(&key).unwrap(),
        );
        for hour in row.0 {
            let counts = stored.entry(at).or_default();
            *counts = (counts.0 + hour.entered, counts.1 + hour.left, counts.2 + hour.visitors);
        }
    }
    assert_eq!(stored, footfall, "the footfall matches the passages");
}

/// Number of people inside, according to the scans.
pub(super) fn inside(rows: &MapRows) -> i64 {
    let hours = table::<Footfall>(rows, Table::Footfall).into_iter();
    let footfall = hours.flat_map(|(_, hour)| hour.0);
    footfall
        .map(|footfall| i64::from(footfall.entered) - i64::from(footfall.left))
        .sum()
}

/// Net cash that moved into drawers according to the journal, including the differences found by counts.
pub(super) fn cash_moved(rows: &MapRows) -> i64 {
    let mut moved = 0;
    let (from, to) = (Key::table_start(Table::Ledger), Key::table_end(Table::Ledger));
    rows.scan(&from, &to, &mut |key, value| {
        let entry: JournalEntry = decode_row(key, value).unwrap();
        let cash = entry.postings.iter().filter(|posting| posting.account == Account::Cash);
        moved += cash.map(|posting| posting.amount).sum::<i64>();
        ControlFlow::Continue(())
    })
    .unwrap();
    moved
}

/// The list for offline gates contains exactly the issued tickets that are void.
fn check_void_tickets(rows: &MapRows) {
    let mut listed = BTreeSet::new();
    for (key, void) in table::<VoidTickets>(rows, Table::Void) {
        let at = (venue_of(&key).unwrap().0, keys::last_number(&key).unwrap());
        for number in void.0 {
            assert!(listed.insert((at, number)), "a void ticket is listed for two days");
        }
    }
    let mut void = BTreeSet::new();
    for (venue, seq, booking) in bookings(rows)
        .into_iter()
        .filter(|(.., booking)| booking.confirmed_at.is_some())
    {
        let all = booking.status != BookingStatus::Confirmed;
        let valid_tickets = booking.tickets().filter(|ticket| !all && !ticket.line.cancelled);
        let valid: BTreeSet<u16> = valid_tickets.map(|ticket| ticket.number).collect();
        let issued = booking.first_number + booking.issue().new_tickets() as u16;
        let numbers = (0..issued).filter(|number| !valid.contains(number));
        void.extend(numbers.map(|number| ((venue, seq), number)));
    }
    assert_eq!(listed, void, "the list contains exactly the void tickets");
}

/// The places taken are at most the capacity. If the capacity was lowered below them, they have not increased.
fn check_capacities(rows: &MapRows, counted: &Counted, before: &Counted) {
    let sum = |(held, confirmed): &(u32, u32)| held + confirmed;
    for (key, slot) in table::<Slot>(rows, Table::Slot) {
        let at = (
            venue_of(&key).unwrap().0,
            product_of(&key),
            keys::last_time(&key).unwrap(),
        );
        let before_entry = before.slots.get(&at).map_or(0, sum);
        assert!(
            slot.used() <= slot.capacity().max(before_entry),
            "slot {at:?} is overbooked: {slot:?}, was {before_entry}"
        );
    }
    let definitions: BTreeMap<u32, (VenueRow, VenueDefinition)> = table::<VenueRow>(rows, Table::Venue)
        .into_iter()
        .zip(table::<CatalogueRow>(rows, Table::Catalogue))
        .map(|((key, row), (_, definition))| (venue_of(&key).unwrap().0, (row, definition.0)))
        .collect();
    for (at, taken) in &counted.pools {
        let (row, definition) = &definitions[&at.0];
        let limit = match at.1 {
            None => Some(definition.building_capacity),
            Some(product) => {
                let slug = row.name(product);
                definition
                    .products
                    .iter()
                    .find(|product| product.slug == slug)
                    .and_then(|product| product.guides)
            }
        };
        let before_entry = before.pools.get(at).map_or(0, sum);
        assert!(
            sum(taken) <= limit.unwrap_or(u32::MAX).max(before_entry),
            "pool {at:?} is overbooked: {taken:?} of {limit:?}"
        );
    }
}

/// Every hold has exactly one reminder of its deadline, except for holds that an order has pinned, which do not expire.
fn check_reminders(rows: &MapRows) {
    let mut reminded = BTreeSet::new();
    rows.scan(
        &Key::table_start(Table::Deadline),
        &Key::table_end(Table::Deadline),
        &mut |key, value| {
            let (deadline, first) = deadline_of(key).unwrap();
            let venue = venue_of(key).unwrap().0;
            for seq in decode_row::<DeadlineRow>(key, value).unwrap().seqs(first) {
                assert!(
                    reminded.insert((venue, deadline, seq)),
                    "two reminders of booking {seq} at {deadline:?}"
                );
            }
            ControlFlow::Continue(())
        },
    )
    .unwrap();
    let through: BTreeMap<u32, Timestamp> = table::<Counters>(rows, Table::Counters)
        .into_iter()
        .map(|(key, counters)| (venue_of(&key).unwrap().0, counters.expired_through))
        .collect();
    for (venue, seq, booking) in bookings(rows) {
        if booking.status == BookingStatus::Held && !booking.is_pinned() {
            assert!(
                reminded.contains(&(venue, booking.deadline, seq)),
                "no reminder of booking {seq}"
            );
            assert!(
                through[&venue] <= booking.deadline,
                "the next expiry would skip booking {seq}"
            );
        }
    }
}

/// Each journal line sums to zero, and the journal's totals match the confirmed bookings.
fn check_ledger(rows: &MapRows) {
    // By venue and booking: money, tax and places.
    let mut takings: BTreeMap<(u32, u64), (i64, i64, i64)> = BTreeMap::new();
    let mut chains: BTreeMap<VenueNo, [u8; 32]> = BTreeMap::new();
    rows.scan(
        &Key::table_start(Table::Ledger),
        &Key::table_end(Table::Ledger),
        &mut |key, value| {
            let entry: JournalEntry = crate::values::decode_row(key, value).unwrap();
            let sum: i64 = entry.postings.iter().map(|posting| posting.amount).sum();
            assert_eq!(sum, 0, "a journal entry sums to zero");
            let venue = venue_of(key).unwrap();
            let (row, number) = (
                read_row::<VenueRow>(rows, venue).unwrap().unwrap(),
                keys::last_number(key).unwrap(),
            );
            let before = chains.entry(venue).or_insert([0; 32]);
            *before = chain(before, &entry.line(&row, number));
            assert_eq!(*before, entry.hash, "line {number} is chained to the one before");
            if matches!(
                entry.reason,
                Reason::DrawerClosed
                    | Reason::Payment
                    | Reason::Refund
                    | Reason::Fee
                    | Reason::GiftCard
                    | Reason::CashMoved
            ) {
                return ControlFlow::Continue(());
            }
            let booked = takings.entry((venue.0, entry.booking)).or_default();
            for posting in &entry.postings {
                match posting.account {
                    Account::Takings | Account::Cash | Account::Card | Account::Provider | Account::Clearing => {
                        booked.0 += posting.amount;
                    }
                    Account::Tax => booked.1 -= posting.amount,
                    Account::Sales
                    | Account::Donations
                    | Account::CashDifference
                    | Account::Fees
                    | Account::GiftCards
                    | Account::Rounding
                    | Account::Safe
                    | Account::Bank
                    | Account::Goodwill => {}
                }
            }
            booked.2 += entry.places;
            let has_goods = entry
                .items
                .iter()
                .any(|item| row.name(item.product).starts_with("goods:"));
            assert!(entry.places > 0 || has_goods || entry.reason != Reason::Sale);
            assert!(entry.places < 0 || has_goods || !matches!(entry.reason, Reason::Reversal | Reason::TourCancelled));
            ControlFlow::Continue(())
        },
    )
    .unwrap();
    for (venue, seq, booking) in bookings(rows) {
        let booked = takings.remove(&(venue, seq)).unwrap_or_default();
        let sold = match booking.status {
            BookingStatus::Confirmed => (
                booking.total(),
                tax_by_rate(rows, venue, seq).unwrap_or_else(|| {
                    booking.remaining_lines().map(|(_, line)| line.tax).sum::<i64>()
                        + booking.remaining_goods().map(|(_, good)| good.tax).sum::<i64>()
                }),
                booking
                    .remaining_lines()
                    .map(|(_, line)| i64::from(line.places()))
                    .sum(),
            ),
            BookingStatus::Cancelled => {
                let fees = booking.remaining_goods().filter(|(_, good)| good.is_fee());
                (
                    booking.kept_fees(),
                    tax_by_rate(rows, venue, seq).unwrap_or_else(|| fees.map(|(_, fee)| fee.tax).sum()),
                    0,
                )
            }
            _ => (0, 0, 0),
        };
        assert_eq!(booked, sold, "the journal matches booking {seq}");
    }
    for (key, counters) in table::<Counters>(rows, Table::Counters) {
        let newest = chains.get(&venue_of(&key).unwrap()).copied().unwrap_or_default();
        assert_eq!(counters.journal_hash, newest, "the counters have the newest digest");
    }
    assert!(takings.is_empty(), "the journal names bookings that do not exist");
}

fn subscription_in(record: &Record) -> Option<SubscriptionId> {
    let Record::StoredReply(stored) = record else {
        return None;
    };
    match &decode_reply(&stored.reply).unwrap().outcome {
        Outcome::Relay(outcome) if let RelayOutcome::Subscription(subscription) = &**outcome => Some(subscription.id),
        _ => None,
    }
}

/// Every key belongs to one record, and the counters of the key window are correct.
fn check_keys(rows: &MapRows) {
    for (key, counters) in table::<Counters>(rows, Table::Counters) {
        let venue = venue_of(&key).unwrap();
        let records: Vec<_> = table::<Record>(rows, Table::Record)
            .into_iter()
            .filter(|(key, _)| venue_of(key) == Some(venue))
            .map(|(key, record)| (keys::last_number(&key).unwrap(), record))
            .collect();
        // A subscription has a sequence number too, which the stored reply to its command names.
        let subscriptions: BTreeSet<_> = records
            .iter()
            .filter_map(|(_, record)| subscription_in(record))
            .collect();
        assert_eq!((records.len() + subscriptions.len()) as u64, counters.next_seq - 1);
        let keyed: Vec<_> = records
            .iter()
            .filter_map(|(seq, record)| Some((record.key()?, *seq)))
            .collect();
        let distinct: BTreeSet<_> = keyed.iter().map(|(key, _)| *key).collect();
        assert_eq!(distinct.len(), keyed.len(), "two records have the same key");
        let spilled: Vec<_> = keyed.iter().filter(|(_, seq)| *seq < counters.window_from).collect();
        assert_eq!(spilled.len() as u64, counters.spilled_keys);
        assert_eq!((keyed.len() - spilled.len()) as u64, counters.window_keys);
        for (key, seq) in spilled {
            let found = archive::find(rows, venue, counters.spills, key_hash(venue, *key)).unwrap();
            assert!(found.contains(seq), "a spilled key is missing on disk");
        }
        let mut on_disk = 0;
        archive::for_each_key(rows, venue, |_| on_disk += 1).unwrap();
        assert_eq!(on_disk, counters.spilled_keys);
    }
}
