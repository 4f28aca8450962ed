//! Live availability: copies the slots of venues, and keeps the copies up to date through change streams from the
//! nodes. So ten thousand visitors of one museum cost the leader of its shard nothing.
//!
//! A venue is watched while visitors view it. [`LiveAvailability::watch`] starts a task that follows a change stream
//! from any replica of the venue's shard and updates a [`venue::WatchedVenue`]. The task ends a minute after the last
//! request, or earlier if the venue is evicted for another one. These tasks run on a thread of their own
//! ([`LiveAvailability::set_runtime`]), so that availability stays fresh while the other threads are busy.
//!
//! If there is no stream, or its state is older than a second or than the request requires,
//! [`LiveAvailability::query_shared`] queries the cluster instead, once for all identical requests at the same time. No
//! sale is decided here. This module caches bytes; `rotunda-sales` renders them.

pub mod rendered_slots;
pub mod snapshot;
pub mod streams;
pub mod venue;

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::future::{BoxFuture, Shared};
use futures::{FutureExt, StreamExt};
use metrics::{Counter, Gauge, counter, gauge};
use parking_lot::Mutex;
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::SlotView;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::ServiceDay;
use rotunda_protocol::error::ClientError;
use rotunda_protocol::shard_map::VenueInfo;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use self::rendered_slots::RenderedSlots;
use self::streams::OpenStreams;
use self::venue::WatchedVenue;
use crate::backend::{Answered, Backend};
use crate::limits::in_flight::InFlight;
use crate::limits::memory_budget::{MemoryBudget, Reservation, Share};

/// Maximum age of a state from a change stream. If it is older, the cluster is queried.
pub const MAX_AGE: Duration = Duration::from_secs(1);

/// How long a venue is watched after the last request.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// How often a task checks whether its venue is still in use.
const IDLE_CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// Pause before a broken stream is opened again: at first `REOPEN_MIN`, doubled after each failure, at most
/// `REOPEN_MAX`.
const REOPEN_MIN: Duration = Duration::from_millis(50);
const REOPEN_MAX: Duration = Duration::from_secs(1);

/// A venue that was requested within this time is not evicted for another one. Otherwise venues in use would evict each
/// other, and each would be fetched again for its next request.
const RECENT_USE: Duration = Duration::from_secs(5);

/// How long to wait before a venue that did not fit into memory is fetched again.
const NO_ROOM_BACKOFF: Duration = Duration::from_secs(10);

/// Maximum number of calendars fetched at once, because the size of a calendar is known only when it has arrived.
const MAX_CONCURRENT_FETCHES: usize = 4;

/// Maximum number of long responses rendered at once, on separate threads. Further ones wait, because they share the
/// CPU cores with short requests.
const MAX_CONCURRENT_LONG_ANSWERS: usize = 1;

/// Maximum number of queries in flight that identical requests may share. Beyond it every request sends its own query.
/// The limit of requests in flight bounds the requests that send a query; those that share one wait in addition, and
/// are bounded by the number of connections.
const MAX_SHARED_QUERIES: usize = 4_096;

/// The key of a query: venue, product, first and last service day.
pub type AvailabilityQuery = (VenueNo, Option<String>, ServiceDay, ServiceDay);

/// The answer of the cluster to a shared query.
#[derive(Debug)]
pub struct SharedAnswer {
    /// The answer.
    pub answered: Answered,
    /// The rendered slots for visitors whose request names no units (ticket types). The first such request renders
    /// them.
    pub slots: Arc<RenderedSlots>,
    _reservation: Reservation,
}

impl SharedAnswer {
    fn new(answered: Answered, mut reservation: Reservation) -> Arc<Self> {
        if let Answer::Availability { slots, .. } = &answered.answer {
            reservation.force_resize(slots.len() * SLOT_BYTES);
        }
        Arc::new(Self {
            answered,
            slots: Arc::default(),
            _reservation: reservation,
        })
    }
}

/// Memory of a slot in an answer of the cluster, including its product's id.
pub(crate) const SLOT_BYTES: usize = size_of::<SlotView>() + 32;

/// Why a shared query has no answer.
#[derive(Clone, Debug)]
pub enum QueryError {
    /// The error of the cluster client.
    Cluster(ClientError),
    /// The memory budget has no room for the answer.
    NoRoom,
}

impl From<ClientError> for QueryError {
    fn from(error: ClientError) -> Self {
        Self::Cluster(error)
    }
}

type SharedQuery = Shared<BoxFuture<'static, Result<Arc<SharedAnswer>, ClientError>>>;

/// The watched venues and the shared queries. See the module.
pub struct LiveAvailability {
    backend: Arc<dyn Backend>,
    venues: Mutex<HashMap<VenueNo, Arc<WatchedVenue>>>,
    /// Maximum number of watched venues.
    max_venues: usize,
    /// Venues whose calendars did not fit into memory, and when that was noticed.
    no_room: Mutex<HashMap<VenueNo, Instant>>,
    shared_queries: Mutex<HashMap<AvailabilityQuery, (Instant, SharedQuery)>>,
    budget: Arc<MemoryBudget>,
    fetches: Semaphore,
    /// See [`MAX_CONCURRENT_LONG_ANSWERS`].
    pub long_answers: Arc<Semaphore>,
    /// Open event streams.
    pub streams: OpenStreams,
    closing: CancellationToken,
    /// The runtime that follows change streams. If it is not set, a stream is followed on the runtime of the request
    /// that started it.
    runtime: OnceLock<Handle>,
    watched: Gauge,
    age: Gauge,
    /// Number of responses from change streams.
    pub stream_answers: Counter,
    /// Number of responses from queries to the cluster.
    cluster_answers: Counter,
}

impl std::fmt::Debug for LiveAvailability {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("LiveAvailability").finish_non_exhaustive()
    }
}

impl LiveAvailability {
    /// Watches at most `venues` at once, if `budget` has room for them. Allows `streams` open event streams,
    /// `per_caller` of them for each caller.
    #[must_use]
    pub fn new(
        backend: Arc<dyn Backend>,
        budget: Arc<MemoryBudget>,
        venues: usize,
        streams: usize,
        per_caller: usize,
    ) -> Arc<Self> {
        Arc::new(Self {
            backend,
            venues: Mutex::default(),
            max_venues: venues,
            no_room: Mutex::default(),
            shared_queries: Mutex::default(),
            budget,
            fetches: Semaphore::new(MAX_CONCURRENT_FETCHES),
            long_answers: Arc::new(Semaphore::new(MAX_CONCURRENT_LONG_ANSWERS)),
            streams: OpenStreams::new(streams, per_caller),
            closing: CancellationToken::new(),
            runtime: OnceLock::new(),
            watched: gauge!(rotunda_metrics::router::WATCHED_VENUES.name),
            age: gauge!(rotunda_metrics::router::CHANGES_AGE_SECONDS.name),
            stream_answers: counter!(rotunda_metrics::router::AVAILABILITY_ANSWERS.name, "source" => "stream"),
            cluster_answers: counter!(rotunda_metrics::router::AVAILABILITY_ANSWERS.name, "source" => "asked"),
        })
    }

    /// Sets the runtime that follows change streams. Only the first call has an effect.
    pub fn set_runtime(&self, runtime: Handle) {
        let _ = self.runtime.set(runtime);
    }

    /// Returns the venue and watches it from now on. `None` if there is no room for another venue because all watched
    /// ones are in use, if the venue's calendar did not fit into memory a short time ago ([`NO_ROOM_BACKOFF`]), or if
    /// the router is shutting down.
    pub fn watch(self: &Arc<Self>, info: &VenueInfo) -> Option<Arc<WatchedVenue>> {
        let mut venues = self.venues.lock();
        if let Some(venue) = venues.get(&info.number) {
            venue.touch();
            return Some(venue.clone());
        }
        if self.closing.is_cancelled() || self.had_no_room(info.number) {
            return None;
        }
        while venues.len() >= self.max_venues || !self.has_room_for_another(&venues) {
            self.evict_least_recent(&mut venues, None)?;
        }
        let venue = Arc::new(WatchedVenue::new(info.number, self.budget.calendars.force_reserve(0)));
        venues.insert(info.number, venue.clone());
        self.watched.set(venues.len() as f64);
        let following = follow(self.clone(), venue.clone());
        match self.runtime.get() {
            Some(runtime) => runtime.spawn(following),
            None => tokio::spawn(following),
        };
        Some(venue)
    }

    /// Whether another venue of average size would fit into memory.
    fn has_room_for_another(&self, venues: &HashMap<VenueNo, Arc<WatchedVenue>>) -> bool {
        let calendars = &self.budget.calendars;
        let there = venues.values().filter(|venue| venue.has_snapshot()).count();
        calendars.has_room(calendars.reserved() / there.max(1))
    }

    fn had_no_room(&self, venue: VenueNo) -> bool {
        let mut no_room = self.no_room.lock();
        let is_recent = no_room.get(&venue).map(|since| since.elapsed() < NO_ROOM_BACKOFF);
        if is_recent == Some(false) {
            no_room.remove(&venue);
        }
        is_recent == Some(true)
    }

    /// Makes room before a venue is fetched for the first time. Returns false if that is impossible; the venue is then
    /// no longer watched. `watch` has checked the room too, but many venues may have passed that check while the memory
    /// of none was known.
    fn may_fetch(&self, venue: &WatchedVenue) -> bool {
        let mut venues = self.venues.lock();
        while !self.has_room_for_another(&venues) {
            if self.evict_least_recent(&mut venues, Some(venue.number)).is_none() {
                self.stop_watching(&mut venues, venue.number);
                return false;
            }
        }
        true
    }

    /// Evicts the venue whose last request is the oldest. `None` if all venues except `this` are in use.
    fn evict_least_recent(
        &self,
        venues: &mut HashMap<VenueNo, Arc<WatchedVenue>>,
        this: Option<VenueNo>,
    ) -> Option<()> {
        let unused = venues
            .values()
            .filter(|venue| venue.is_idle(RECENT_USE) && Some(venue.number) != this);
        let unused = unused.min_by_key(|venue| venue.last_request())?.number;
        self.stop_watching(venues, unused);
        Some(())
    }

    fn stop_watching(&self, venues: &mut HashMap<VenueNo, Arc<WatchedVenue>>, venue: VenueNo) {
        if let Some(venue) = venues.remove(&venue) {
            venue.stop();
            self.watched.set(venues.len() as f64);
        }
    }

    /// Adjusts the memory reservation of a venue to its new snapshot, and evicts other venues if necessary. Returns
    /// false if there is no room; the venue is then no longer watched.
    fn update_reservation(&self, venue: &WatchedVenue, is_first: bool) -> bool {
        if venue.update_reservation() {
            return true;
        }
        let mut venues = self.venues.lock();
        while self.evict_least_recent(&mut venues, Some(venue.number)).is_some() {
            if venue.update_reservation() {
                return true;
            }
        }
        // Keep a calendar that event streams show, even if it exceeds the memory budget. Visitors cannot abuse this:
        // only an import makes a calendar larger, and they cannot import.
        if !is_first && !venue.is_idle(Duration::ZERO) {
            venue.force_update_reservation();
            return true;
        }
        self.no_room.lock().insert(venue.number, Instant::now());
        self.stop_watching(&mut venues, venue.number);
        false
    }

    /// The memory share for rendered days that several responses use.
    pub fn days(&self) -> &Arc<Share> {
        &self.budget.days
    }

    /// Reserves memory for a response. If necessary, drops cached responses, first those of the venues whose last
    /// request is the oldest.
    pub fn reserve(&self, bytes: usize) -> Option<Reservation> {
        if let Some(reservation) = self.budget.reserve_answer(bytes) {
            return Some(reservation);
        }
        let mut venues: Vec<Arc<WatchedVenue>> = self.venues.lock().values().cloned().collect();
        // Requests change these times meanwhile, and a sort whose keys change can panic.
        venues.sort_by_cached_key(|venue| venue.last_request());
        venues.iter().find_map(|venue| {
            venue.forget_answers();
            self.budget.reserve_answer(bytes)
        })
    }

    /// Ends all event streams with a `closed` event, and stops watching all venues.
    pub fn close(&self) {
        self.closing.cancel();
    }

    /// Cancelled once [`LiveAvailability::close`] was called.
    pub fn closing(&self) -> &CancellationToken {
        &self.closing
    }

    /// Queries the availability of at most `slots` slots from a state that includes the log index `at_least`. Identical
    /// requests at the same time share one query (singleflight). A request that joins the query of another one does not
    /// count as `in_flight` while it waits: it costs nothing, and thousands of these must not keep out other requests.
    ///
    /// # Errors
    /// If the cluster does not answer, or there is no memory for the answer.
    pub async fn query_shared(
        &self,
        query_key: AvailabilityQuery,
        slots: usize,
        at_least: Option<u64>,
        deadline: Instant,
        in_flight: &InFlight,
    ) -> Result<Arc<SharedAnswer>, QueryError> {
        self.cluster_answers.increment(1);
        let (venue, product, from, to) = query_key.clone();
        let query = Query::Availability {
            venue,
            product,
            from,
            to,
        };
        let now = Instant::now();
        let (is_joining, began, shared_query) = {
            let mut shared_queries = self.shared_queries.lock();
            match shared_queries.get(&query_key) {
                // The result of an older query might be out of date by now.
                Some((began, shared_query)) if now.duration_since(*began) < MAX_AGE => {
                    (true, *began, shared_query.clone())
                }
                _ => {
                    let (backend, query) = (self.backend.clone(), query.clone());
                    let reservation = self.reserve(slots * SLOT_BYTES).ok_or(QueryError::NoRoom)?;
                    let asking = async move {
                        let answered = backend.query(&query, at_least, deadline).await?;
                        Ok(SharedAnswer::new(answered, reservation))
                    };
                    let shared_query = asking.boxed().shared();
                    if shared_queries.len() < MAX_SHARED_QUERIES || shared_queries.contains_key(&query_key) {
                        shared_queries.insert(query_key.clone(), (now, shared_query.clone()));
                    }
                    (false, now, shared_query)
                }
            }
        };
        let answer = {
            let _guard = SharedQueryGuard {
                live: self,
                query_key: &query_key,
                began,
            };
            let _uncounted = is_joining.then(|| in_flight.suspend_counting());
            shared_query.await?
        };
        if at_least.is_none_or(|index| answer.answered.index >= index) {
            return Ok(answer);
        }
        // The query was that of another request, which accepted an older state.
        let reservation = self.reserve(slots * SLOT_BYTES).ok_or(QueryError::NoRoom)?;
        let answered = self.backend.query(&query, at_least, deadline).await?;
        Ok(SharedAnswer::new(answered, reservation))
    }

    /// Updates the metrics of memory and of the age of the oldest watched state, which is zero if no venue is watched.
    pub fn publish_metrics(&self) {
        self.budget.publish();
        let oldest = self.venues.lock().values().map(|venue| venue.age()).max();
        self.age.set(oldest.unwrap_or_default().as_secs_f64());
    }

    /// Stops watching a venue that is idle. Returns true if the venue is no longer watched.
    fn forget_if_idle(&self, venue: &WatchedVenue) -> bool {
        let mut venues = self.venues.lock();
        let idle = venue.is_idle(IDLE_TIMEOUT) || self.closing.is_cancelled();
        if idle {
            self.stop_watching(&mut venues, venue.number);
        }
        idle || venue.is_stopped()
    }
}

/// Each request that waits for a shared query has a guard. The first guard that is dropped, because the query has ended
/// or its request is cancelled, removes the query from the list. Other requests keep their reference to it.
struct SharedQueryGuard<'a> {
    live: &'a LiveAvailability,
    query_key: &'a AvailabilityQuery,
    began: Instant,
}

impl Drop for SharedQueryGuard<'_> {
    fn drop(&mut self) {
        let mut shared_queries = self.live.shared_queries.lock();
        if shared_queries
            .get(self.query_key)
            .is_some_and(|(began, _)| *began == self.began)
        {
            shared_queries.remove(self.query_key);
        }
    }
}

/// Watches one venue until it is idle, or is evicted for another one.
async fn follow(live: Arc<LiveAvailability>, venue: Arc<WatchedVenue>) {
    tokio::select! {
        () = follow_until_idle(&live, &venue) => {}
        () = venue.stop_token.cancelled() => {}
    }
}

async fn follow_until_idle(live: &LiveAvailability, venue: &WatchedVenue) {
    let mut pause = REOPEN_MIN;
    loop {
        let mut fetching = None;
        if !venue.has_snapshot() {
            fetching = live.fetches.acquire().await.ok();
            if !live.may_fetch(venue) {
                return;
            }
        }
        let mut stream = live.backend.watch(venue.number, venue.index());
        loop {
            match timeout(IDLE_CHECK_INTERVAL, stream.next()).await {
                Ok(Some(Ok(message))) => {
                    pause = REOPEN_MIN;
                    let is_first = !venue.has_snapshot();
                    if venue.take(message) && !live.update_reservation(venue, is_first) {
                        return;
                    }
                }
                Ok(Some(Err(_)) | None) => break,
                Err(_) => {}
            }
            fetching = None;
            if venue.is_idle_check_due(IDLE_CHECK_INTERVAL) && live.forget_if_idle(venue) {
                return;
            }
        }
        drop((stream, fetching));
        if live.forget_if_idle(venue) {
            return;
        }
        tokio::select! {
            () = sleep(pause) => {}
            () = live.closing.cancelled() => {}
        }
        pause = (pause * 2).min(REOPEN_MAX);
    }
}
