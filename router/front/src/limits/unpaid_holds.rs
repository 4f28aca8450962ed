//! Counts the places that are held and not paid, by client address, and limits them. This limit, and not the quota of
//! requests, keeps one address from holding all places of a day: request quotas must be generous, because hundreds of
//! visitors can share an address (mobile carriers, schools, a museum's own Wi-Fi). An IPv6 /64 counts as one address.
//! Callers with a token and callers on this machine are not limited.
//!
//! A handler adds a hold before it sends the command, and updates it with the outcome. A hold whose outcome is
//! unknown counts until it would have expired.
//!
//! Routers do not exchange these counts: each counts the holds that it sent. Behind two routers an address may
//! therefore hold twice as many places. A hold that was paid through another router counts until it would have expired,
//! or until this router reads the booking. A router that extends an order counts it from then on, because the router
//! that placed it may never learn of the extension.

use std::collections::HashMap;
use std::net::IpAddr;
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_booking::ids::{BookingId, CommandKey};
use rotunda_booking::outcome::{BookingStatus, BookingView};
use tokio::time::Instant;

use super::MAX_COUNT;
use super::rate_limit::network_of;
use crate::auth::Caller;

/// Maximum number of holds in the table, some 200 bytes each. Further holds are not counted: an attacker with so many
/// addresses could not be stopped by a limit per address anyway.
const MAX_HOLDS: usize = 100_000;

/// How long a hold counts if its outcome is unknown: the default hold time of a catalogue.
const DEFAULT_HOLD_TIME: Duration = Duration::from_secs(600);

/// The table of unpaid holds. See the module.
#[derive(Debug)]
pub struct UnpaidHolds {
    limit: u64,
    table: Mutex<Table>,
}

#[derive(Debug, Default)]
struct Table {
    holds: HashMap<CommandKey, Hold>,
    /// The hold of each booking whose id is known.
    bookings: HashMap<BookingId, CommandKey>,
    /// The sum of places for each address.
    addresses: HashMap<IpAddr, u64>,
}

#[derive(Debug)]
struct Hold {
    address: IpAddr,
    places: u64,
    booking: Option<BookingId>,
    /// The hold time of the booking, which each extension starts again.
    hold_time: Duration,
    until: Instant,
}

/// The address would exceed its limit.
#[derive(Debug, PartialEq, Eq)]
pub struct TooMany {
    /// Unpaid places that the address holds.
    pub held: u64,
    /// Maximum number of unpaid places for an address.
    pub limit: u64,
}

impl UnpaidHolds {
    /// `limit` is the maximum number of places for each address. The maximum value of the setting, [`MAX_COUNT`], means
    /// no limit.
    pub(crate) fn new(limit: usize) -> Self {
        Self {
            limit: if limit < MAX_COUNT { limit as u64 } else { u64::MAX },
            table: Mutex::default(),
        }
    }

    /// Adds a hold before its command is sent. An address without holds may hold one booking of any size. If several
    /// requests have the same key, the largest one counts: only one of them takes effect, and it is not known yet
    /// which.
    pub fn add(&self, caller: &Caller, key: CommandKey, places: u64) -> Result<(), TooMany> {
        if self.limit == u64::MAX || caller.has_token() || caller.address.is_loopback() {
            return Ok(());
        }
        let address = network_of(caller.address);
        let mut table = self.table.lock();
        let counted = table.holds.get(&key).map_or(0, |hold| hold.places);
        let additional = places.saturating_sub(counted);
        if additional == 0 {
            return Ok(());
        }
        let held = table.addresses.get(&address).copied().unwrap_or_default();
        if held > 0 && held.saturating_add(additional) > self.limit {
            return Err(TooMany {
                held,
                limit: self.limit,
            });
        }
        if let Some(hold) = table.holds.get_mut(&key) {
            hold.places = places;
            let address = hold.address;
            *table.addresses.entry(address).or_default() += additional;
        } else if table.holds.len() < MAX_HOLDS {
            let hold = Hold {
                address,
                places,
                booking: None,
                hold_time: DEFAULT_HOLD_TIME,
                until: Instant::now() + DEFAULT_HOLD_TIME,
            };
            table.holds.insert(key, hold);
            *table.addresses.entry(address).or_default() += places;
        }
        Ok(())
    }

    /// Removes a hold that the cluster refused. Every other request with the same key is refused too.
    pub fn remove_refused(&self, key: CommandKey) {
        if self.limit == u64::MAX {
            return;
        }
        let mut table = self.table.lock();
        if table.holds.get(&key).is_some_and(|hold| hold.booking.is_none()) {
            table.remove(key);
        }
    }

    /// Records the booking that the hold resulted in.
    pub fn set_booking(&self, key: CommandKey, booking: &BookingView) {
        let hold_time = booking
            .expires_at
            .map(|expires_at| expires_at.0.saturating_sub(booking.created_at.0));
        self.set_hold(key, booking.id, hold_time);
    }

    /// Records the booking that the hold resulted in, and how long it lasts, in milliseconds. For an order, the booking
    /// is that of its first museum, and stands for all of them.
    pub fn set_hold(&self, key: CommandKey, booking: BookingId, hold_time: Option<i64>) {
        if self.limit == u64::MAX {
            return;
        }
        let mut table = self.table.lock();
        let Some(hold) = table.holds.get_mut(&key) else { return };
        if let Some(hold_time) = hold_time {
            hold.hold_time = Duration::from_millis(u64::try_from(hold_time).unwrap_or_default());
        }
        // A retry gets the stored answer, which may be older than the current state of the booking.
        if hold.booking.is_none() {
            hold.booking = Some(booking);
            hold.until = Instant::now() + hold.hold_time;
            table.bookings.insert(booking, key);
        }
    }

    /// Updates the status of a booking: paid and released places no longer count.
    pub fn update(&self, booking: &BookingView) {
        if booking.status != BookingStatus::Held {
            self.end(booking.id);
        }
    }

    /// Removes a hold that was paid, released or has expired.
    pub fn end(&self, booking: BookingId) {
        if self.limit == u64::MAX {
            return;
        }
        let mut table = self.table.lock();
        if let Some(key) = table.bookings.get(&booking).copied() {
            table.remove(key);
        }
    }

    /// Starts the hold time again after an extension.
    pub fn extended(&self, booking: &BookingView) {
        let mut table = self.table.lock();
        let key = table.bookings.get(&booking.id).copied();
        if let Some(hold) = key.and_then(|key| table.holds.get_mut(&key)) {
            hold.until = Instant::now() + hold.hold_time;
        }
    }

    /// Sets the time that a hold has left, and returns whether the hold is in the table.
    pub fn set_time_left(&self, booking: BookingId, left: Duration) -> bool {
        if self.limit == u64::MAX {
            return false;
        }
        let mut table = self.table.lock();
        let key = table.bookings.get(&booking).copied();
        let hold = key.and_then(|key| table.holds.get_mut(&key));
        hold.map(|hold| hold.until = Instant::now() + left).is_some()
    }

    /// Removes expired holds. Called every second.
    pub(crate) fn remove_expired(&self) {
        let mut table = self.table.lock();
        let now = Instant::now();
        let expired = table.holds.iter().filter(|(_, hold)| hold.until <= now);
        let expired: Vec<CommandKey> = expired.map(|(key, _)| *key).collect();
        expired.into_iter().for_each(|key| table.remove(key));
        // Release the memory after a rush.
        if table.holds.len() < table.holds.capacity() / 4 {
            table.holds.shrink_to_fit();
            table.bookings.shrink_to_fit();
            table.addresses.shrink_to_fit();
        }
    }
}

impl Table {
    fn remove(&mut self, key: CommandKey) {
        let Some(hold) = self.holds.remove(&key) else { return };
        if let Some(booking) = hold.booking {
            self.bookings.remove(&booking);
        }
        if let Some(places) = self.addresses.get_mut(&hold.address) {
            *places = places.saturating_sub(hold.places);
            if *places == 0 {
                self.addresses.remove(&hold.address);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use rotunda_booking::command::Channel;
    use rotunda_booking::ids::VenueNo;
    use rotunda_booking::time::Timestamp;

    use super::*;
    use crate::auth::Credential;

    const MINUTE: Duration = Duration::from_secs(60);

    fn at(address: &str) -> Caller {
        Caller {
            address: address.parse().unwrap(),
            credential: Credential::None,
        }
    }

    fn key(n: u8) -> CommandKey {
        CommandKey([n; 16])
    }

    /// A booking with a hold time of five minutes.
    fn booking(n: u8, status: BookingStatus) -> BookingView {
        BookingView {
            id: BookingId {
                venue: VenueNo(1),
                seq: n.into(),
                secret: 7,
            },
            reference: String::new(),
            status,
            venue: String::new(),
            channel: Channel::Web,
            terms: Vec::new(),
            currency: String::new(),
            lines: Vec::new(),
            total: 0,
            created_at: Timestamp(1_000),
            expires_at: Some(Timestamp(301_000)),
            confirmed_at: None,
            ended_at: None,
            offset_minutes: 0,
            tickets: Vec::new(),
            goods: Vec::new(),
        }
    }

    fn is_empty(held: &UnpaidHolds) -> bool {
        let table = held.table.lock();
        table.holds.is_empty() && table.bookings.is_empty() && table.addresses.is_empty()
    }

    #[tokio::test]
    async fn paid_holds_make_room_for_others() {
        let held = UnpaidHolds::new(10);
        let (school, other) = (at("203.0.113.1"), at("203.0.113.2"));
        held.add(&school, key(1), 6).unwrap();
        held.set_booking(key(1), &booking(1, BookingStatus::Held));
        held.add(&school, key(2), 4).unwrap();
        held.set_booking(key(2), &booking(2, BookingStatus::Held));
        assert_eq!(held.add(&school, key(3), 1), Err(TooMany { held: 10, limit: 10 }));
        held.add(&school, key(1), 6).expect("its retry is let through");
        held.remove_refused(key(1));
        assert!(held.add(&school, key(1), 7).is_err(), "another hold with the same key");
        held.add(&other, key(4), 99).expect("one booking, however large");
        held.update(&booking(1, BookingStatus::Held));
        assert!(held.add(&school, key(3), 1).is_err());
        held.update(&booking(1, BookingStatus::Confirmed));
        held.add(&school, key(3), 6).unwrap();
        // A refused hold does not count.
        held.remove_refused(key(3));
        held.remove_refused(key(4));
        held.update(&booking(2, BookingStatus::Released));
        assert!(is_empty(&held));
    }

    #[tokio::test(start_paused = true)]
    async fn hold_counts_until_it_expires() {
        let held = UnpaidHolds::new(1);
        let visitor = at("2001:db8::1");
        held.add(&visitor, key(1), 1).unwrap();
        held.set_booking(key(1), &booking(1, BookingStatus::Held));
        tokio::time::advance(4 * MINUTE).await;
        held.extended(&booking(1, BookingStatus::Held));
        tokio::time::advance(4 * MINUTE).await;
        held.remove_expired();
        assert!(held.add(&at("2001:db8::2"), key(2), 1).is_err(), "of the same network");
        tokio::time::advance(MINUTE).await;
        held.remove_expired();
        assert!(is_empty(&held));
        // A hold with an unknown outcome.
        held.add(&visitor, key(3), 1).unwrap();
        tokio::time::advance(9 * MINUTE).await;
        held.remove_expired();
        assert!(held.add(&visitor, key(4), 1).is_err());
        tokio::time::advance(MINUTE).await;
        held.remove_expired();
        assert!(is_empty(&held));
    }

    #[tokio::test]
    async fn table_of_holds_stays_bounded_in_a_flood() {
        let held = UnpaidHolds::new(1);
        for n in 0..u32::try_from(MAX_HOLDS).unwrap() + 1_000 {
            let mut key = [0; 16];
            key[..4].copy_from_slice(&n.to_be_bytes());
            held.add(
                &at(&std::net::Ipv4Addr::from(0x0b00_0000 + n).to_string()),
                CommandKey(key),
                1,
            )
            .unwrap();
        }
        assert_eq!(held.table.lock().holds.len(), MAX_HOLDS);
    }
}
