//! A watched venue: its current snapshot with its age, its memory reservation, and the responses and events that were
//! rendered from the snapshot.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::time::Timestamp;
use tokio::sync::watch;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::MAX_AGE;
use super::rendered_slots::RenderedSlots;
use super::snapshot::{CalendarSnapshot, Range};
use crate::backend::VenueUpdate;
use crate::limits::memory_budget::Reservation;

/// Maximum number of cached responses for a venue. When full, all of them are dropped.
const MAX_CACHED_ANSWERS: usize = 64;

/// Maximum number of cached events for the newest snapshot. Further ones are rendered for each reader.
const MAX_CACHED_EVENTS: usize = 256;

/// The state of a venue at a log index.
#[derive(Clone, Debug)]
pub struct View {
    /// The shard of the venue.
    pub shard: u64,
    /// The log index.
    pub index: u64,
    /// The log time of the state.
    pub time: Timestamp,
    /// The slots.
    pub snapshot: Arc<CalendarSnapshot>,
}

#[derive(Debug)]
struct LatestView {
    view: View,
    /// The view includes every command that was acknowledged before this time.
    as_of: Instant,
}

/// The key of a cached response: a range, and the requested units (ticket types) with their quantities.
pub type AnswerKey = (Range, Vec<(String, u32)>);

/// A cached response.
#[derive(Debug)]
pub struct CachedAnswer {
    /// Serial number of the snapshot that it was rendered from.
    pub serial: u64,
    /// Log index at which the range last changed.
    pub changed: u64,
    /// Log index in the head.
    pub index: u64,
    /// Estimated size of the uncompressed slots in bytes.
    pub expected: usize,
    /// The JSON before the slots.
    pub head: Bytes,
    /// The slots and the end of the JSON. They do not contain the log index, so several responses can share them.
    pub slots: Arc<RenderedSlots>,
}

/// The cached events of a snapshot.
#[derive(Default)]
struct EventCache {
    /// Serial number of the snapshot.
    serial: u64,
    /// Events by range and by the log index that their readers already have.
    events: HashMap<(Range, u64), Bytes>,
}

/// A watched venue. See the module.
pub struct WatchedVenue {
    pub(crate) number: VenueNo,
    /// When the router began to watch the venue.
    since: Instant,
    latest: RwLock<Option<LatestView>>,
    /// The serial number of the newest snapshot; 0 before the first one.
    changes: watch::Sender<u64>,
    last_request: Mutex<Instant>,
    last_idle_check: Mutex<Instant>,
    /// Number of event streams that show this venue.
    streams: AtomicUsize,
    answers: Mutex<HashMap<AnswerKey, Arc<CachedAnswer>>>,
    events: Mutex<EventCache>,
    /// Memory of the snapshot.
    reservation: Mutex<Reservation>,
    /// Cancelled when the venue is no longer watched.
    pub(super) stop_token: CancellationToken,
}

impl std::fmt::Debug for WatchedVenue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Venue")
            .field("number", &self.number)
            .finish_non_exhaustive()
    }
}

impl WatchedVenue {
    /// A venue without a snapshot. `reservation` is empty and will grow with the first one.
    pub(super) fn new(number: VenueNo, reservation: Reservation) -> Self {
        Self {
            number,
            since: Instant::now(),
            latest: RwLock::new(None),
            changes: watch::Sender::new(0),
            last_request: Mutex::new(Instant::now()),
            last_idle_check: Mutex::new(Instant::now()),
            streams: AtomicUsize::new(0),
            answers: Mutex::default(),
            events: Mutex::default(),
            reservation: Mutex::new(reservation),
            stop_token: CancellationToken::new(),
        }
    }

    /// Processes a message of the change stream. Returns true if it resulted in a new snapshot.
    pub(super) fn take(&self, message: VenueUpdate) -> bool {
        let now = Instant::now();
        let as_of = now.checked_sub(message.age).unwrap_or(now - MAX_AGE - MAX_AGE);
        let mut latest = self.latest.write();
        let before = latest.as_ref().filter(|latest| latest.view.shard == message.shard);
        if before.is_some_and(|latest| latest.view.index > message.index) {
            return false; // An older state never replaces a newer one.
        }
        let (snapshot, changed) = match message.news {
            Some(news) => {
                match CalendarSnapshot::apply(before.map(|latest| &*latest.view.snapshot), message.index, news) {
                    Some((mut snapshot, changed)) => {
                        // The venue has moved to another shard: its serial numbers must still grow.
                        if let (None, Some(old_shard)) = (before, latest.as_ref()) {
                            snapshot.serial += old_shard.view.snapshot.serial;
                        }
                        (Arc::new(snapshot), changed)
                    }
                    None => return false,
                }
            }
            // Nothing has changed since the last message. Without an earlier snapshot, this message is useless.
            None => match before {
                Some(latest) => (latest.view.snapshot.clone(), false),
                None => return false,
            },
        };
        let (snapshot, changed) = match snapshot.mark_begun(message.index, message.time) {
            Some(begun) => (Arc::new(begun), true),
            None => (snapshot, changed),
        };
        let time_before = before.map_or(message.time, |latest| latest.view.time);
        let (snapshot, changed) = match snapshot.mark_repriced(message.index, time_before, message.time) {
            Some(repriced) => (Arc::new(repriced), true),
            None => (snapshot, changed),
        };
        let serial = snapshot.serial;
        *latest = Some(LatestView {
            view: View {
                shard: message.shard,
                index: message.index,
                time: message.time,
                snapshot,
            },
            as_of,
        });
        drop(latest);
        if changed || *self.changes.borrow() == 0 {
            self.changes.send_replace(serial);
        }
        changed
    }

    /// Adjusts the memory reservation to the current snapshot. Returns false and changes nothing if that does not fit.
    pub(super) fn update_reservation(&self) -> bool {
        let bytes = self
            .latest
            .read()
            .as_ref()
            .map_or(0, |latest| latest.view.snapshot.bytes());
        self.reservation.lock().try_resize(bytes)
    }

    /// Adjusts the memory reservation to the current snapshot, even if that does not fit.
    pub(super) fn force_update_reservation(&self) {
        let bytes = self
            .latest
            .read()
            .as_ref()
            .map_or(0, |latest| latest.view.snapshot.bytes());
        self.reservation.lock().force_resize(bytes);
    }

    /// Stops watching the venue and releases its memory reservation. The snapshot itself is freed with the last
    /// reference to the venue, not while the caller holds the lock of the list of venues.
    pub(super) fn stop(&self) {
        self.stop_token.cancel();
        self.reservation.lock().force_resize(0);
        self.forget_answers();
    }

    /// Whether the venue is no longer watched.
    pub fn is_stopped(&self) -> bool {
        self.stop_token.is_cancelled()
    }

    /// Waits until the venue is no longer watched.
    pub async fn stopped(&self) {
        self.stop_token.cancelled().await;
    }

    /// The current view, if it is at most a second old.
    #[must_use]
    #[inline]
    pub fn fresh(&self) -> Option<View> {
        let latest = self.latest.read();
        let latest = latest.as_ref()?;
        (latest.as_of.elapsed() <= MAX_AGE).then(|| latest.view.clone())
    }

    /// Age of the current view; before the first one, the time since the venue has been watched.
    pub(super) fn age(&self) -> Duration {
        let as_of = self.latest.read().as_ref().map_or(self.since, |latest| latest.as_of);
        as_of.elapsed()
    }

    /// The current view, however old it is.
    #[must_use]
    pub fn latest(&self) -> Option<View> {
        self.latest.read().as_ref().map(|latest| latest.view.clone())
    }

    pub(super) fn has_snapshot(&self) -> bool {
        self.latest.read().is_some()
    }

    /// The log index of the current view; 0 before the first one.
    pub(super) fn index(&self) -> u64 {
        self.latest.read().as_ref().map_or(0, |latest| latest.view.index)
    }

    /// Notifies of new snapshots with their serial numbers. A slow receiver may miss some.
    #[must_use]
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    /// Records a request for the venue.
    pub(crate) fn touch(&self) {
        *self.last_request.lock() = Instant::now();
    }

    /// Returns true at most once in `every`, because checking for idleness at every message would be too expensive.
    pub(super) fn is_idle_check_due(&self, every: Duration) -> bool {
        let mut last_check = self.last_idle_check.lock();
        let is_due = last_check.elapsed() >= every;
        if is_due {
            *last_check = Instant::now();
        }
        is_due
    }

    /// Whether the venue has no open event streams, and no request for at least `after`.
    pub(super) fn is_idle(&self, after: Duration) -> bool {
        self.streams.load(Ordering::Relaxed) == 0 && self.last_request().elapsed() >= after
    }

    pub(super) fn last_request(&self) -> Instant {
        *self.last_request.lock()
    }

    /// Counts an open event stream until the result is dropped. The venue stays watched until then.
    pub fn open_stream(self: &Arc<Self>) -> OpenStream {
        self.streams.fetch_add(1, Ordering::Relaxed);
        OpenStream(self.clone())
    }

    /// The cached response for `key`.
    pub fn cached_answer(&self, key: &AnswerKey) -> Option<Arc<CachedAnswer>> {
        self.answers.lock().get(key).cloned()
    }

    /// Caches a response for further identical requests.
    pub fn keep(&self, key: AnswerKey, answer: Arc<CachedAnswer>) {
        let mut answers = self.answers.lock();
        if answers.len() >= MAX_CACHED_ANSWERS && !answers.contains_key(&key) {
            answers.clear();
        }
        answers.insert(key, answer);
    }

    /// Drops all cached responses and events.
    pub(super) fn forget_answers(&self) {
        self.answers.lock().clear();
        self.events.lock().events.clear();
    }

    /// The event with the changes of `range` after the log index `after`, rendered once for all readers that wait for
    /// it. `None` if `reserve` finds no memory for it.
    pub fn event(
        &self,
        view: &View,
        range: &Range,
        after: u64,
        reserve: impl FnOnce() -> Option<Reservation>,
        write: impl FnOnce() -> Vec<u8>,
    ) -> Option<Bytes> {
        let serial = view.snapshot.serial;
        let key = (range.clone(), after);
        let find = |cache: &EventCache| cache.events.get(&key).filter(|_| cache.serial == serial).cloned();
        if let Some(event) = find(&self.events.lock()) {
            return Some(event);
        }
        // Not while holding the lock: `reserve` may drop cached events, including those of this venue.
        let reservation = reserve()?;
        let mut cache = self.events.lock();
        if let Some(event) = find(&cache) {
            return Some(event);
        }
        if cache.serial != serial {
            *cache = EventCache {
                serial,
                events: HashMap::new(),
            };
        }
        let event = reservation.into_bytes(write());
        if cache.events.len() < MAX_CACHED_EVENTS {
            cache.events.insert(key, event.clone());
        }
        Some(event)
    }
}

/// An open event stream of a venue.
#[derive(Debug)]
pub struct OpenStream(Arc<WatchedVenue>);

impl Drop for OpenStream {
    fn drop(&mut self) {
        self.0.touch();
        self.0.streams.fetch_sub(1, Ordering::Relaxed);
    }
}
