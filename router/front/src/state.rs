//! The state that the middleware and all handlers share: the cluster, tokens, quotas and caches. The program builds it
//! from [`StateParts`].
//!
//! A feature gets no field here. It adds its own state with [`Routes::with_state`](crate::routes::Routes::with_state).

use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use arc_swap::ArcSwap;
use governor::DefaultDirectRateLimiter;
use http::Extensions;
use parking_lot::Mutex;
use rotunda_overview::{AllowedHosts, HotSlots, Overview};
use rotunda_payments::Worker;
use tokio_util::sync::CancellationToken;

use crate::auth::{Cidr, Tokens};
use crate::backend::Backend;
use crate::bundles::Bundles;
use crate::catalogue_cache::CatalogueCache;
use crate::claim_keys::{ClaimKeySetting, ClaimKeys};
use crate::contacts::Contacts;
use crate::cors::{Cors, SiteOrigin};
use crate::limits::guesses::Guesses;
use crate::limits::in_flight::InFlight;
use crate::limits::memory_budget::MemoryBudget;
use crate::limits::rate_limit::{Limits, QuotaSettings};
use crate::limits::start_queue::StartQueue;
use crate::limits::unpaid_holds::UnpaidHolds;
use crate::live::LiveAvailability;
use crate::metrics::Metrics;
use crate::order_worker::OrderWorker;
use crate::ticket_key_cache::TicketKeyCache;
use crate::trace::RandomSource;

/// See [`RouterState::error_log_limiter`].
const ERROR_LOGS_PER_SECOND: NonZeroU32 = NonZeroU32::new(10).unwrap();

/// The state of a router, which all handlers and middleware share.
pub struct RouterState {
    /// The cluster.
    pub backend: Arc<dyn Backend>,
    /// Access tokens in the settings. Those that the cluster issued are in the shard map.
    pub tokens: Tokens,
    /// Proxies whose `X-Forwarded-For` header is trusted.
    pub trusted_proxies: Vec<Cidr>,
    /// Number of entries that the trusted proxies append to `X-Forwarded-For` for each request.
    pub(crate) forwarded_hops: usize,
    /// Origins that may call the API from a browser.
    pub(crate) cors: Cors,
    /// Places that are held and not paid, by client address.
    pub unpaid_holds: UnpaidHolds,
    /// Failed lookups of orders.
    pub guesses: Guesses,
    /// The quotas in force. Replaced as a whole by [`RouterState::set_quotas`] and
    /// [`RouterState::refresh_cluster_quotas`].
    pub limits: ArcSwap<Limits>,
    /// The quotas of the settings. Locked while `limits` is replaced.
    quota_settings: Mutex<QuotaSettings>,
    /// Metrics.
    pub metrics: Metrics,
    /// Number of requests that are running or waiting in `start_queue`.
    pub in_flight: InFlight,
    /// Starts requests in order of arrival when there are more than the threads can run.
    pub(crate) start_queue: Arc<StartQueue>,
    /// Limits the memory of caches, large requests and large answers.
    pub budget: Arc<MemoryBudget>,
    /// Caches the definitions of venues for a second.
    pub catalogue: CatalogueCache,
    /// Caches the public keys of venues' tickets for a second.
    pub ticket_keys: TicketKeyCache,
    /// Public keys that membership claims are verified with.
    pub claim_keys: ClaimKeys,
    /// Carries out the steps of orders at payment providers and museums.
    pub worker: OrderWorker,
    /// Finds bundles, which are offers that cover several venues, by their id.
    pub bundles: Bundles,
    /// Encrypts and decrypts the e-mail addresses of buyers.
    pub contacts: Contacts,
    /// The slots with the most requests for holds, for the overview page.
    pub hot_slots: HotSlots,
    /// The overview page of the admin port, once it has been started.
    pub overview: OnceLock<Weak<Overview>>,
    /// Availability of the venues that visitors are viewing.
    pub live: Arc<LiveAvailability>,
    /// The web pages.
    pub(crate) site: rotunda_web::Site,
    /// Source of the secrets in booking ids.
    pub random: Arc<dyn RandomSource>,
    /// Time limit of a request.
    pub request_deadline: Duration,
    /// Time limit of a catalogue import.
    pub import_deadline: Duration,
    /// The configured addresses.
    pub addresses: Addresses,
    /// Host names under which browsers may open the admin port, in addition to IP addresses and local names.
    pub admin_hosts: AllowedHosts,
    /// Limits log lines about failed requests to [`ERROR_LOGS_PER_SECOND`]. When a shard has no quorum, thousands of
    /// requests a second fail in the same way; the metrics count all of them.
    pub error_log_limiter: DefaultDirectRateLimiter,
    /// The state of each feature, by its type.
    pub(crate) features: Extensions,
    draining: CancellationToken,
}

/// What the program builds a [`RouterState`] from. A field with the name of a setting has that setting's value.
pub struct StateParts {
    /// The cluster.
    pub backend: Arc<dyn Backend>,
    /// Source of the secrets in booking ids.
    pub random: Arc<dyn RandomSource>,
    /// The payment worker.
    pub worker: Worker,
    /// Access tokens in the settings.
    pub tokens: Tokens,
    /// The quotas of the settings.
    pub quotas: QuotaSettings,
    /// The settings of the web pages.
    pub site: rotunda_web::Settings,
    /// The configured addresses.
    pub addresses: Addresses,
    /// Host names under which browsers may open the admin port.
    pub admin_host: AllowedHosts,
    /// Public keys that verify signed claims.
    pub claim_key: Vec<ClaimKeySetting>,
    /// File with the keys that encrypt the e-mail addresses of buyers.
    pub contact_keys_file: Option<PathBuf>,
    /// Proxies whose `X-Forwarded-For` header is trusted.
    pub trusted_proxy: Vec<Cidr>,
    /// Number of entries that the trusted proxies append to `X-Forwarded-For`.
    pub forwarded_hops: usize,
    /// Origins that may call the API from a browser.
    pub allowed_origin: Vec<SiteOrigin>,
    /// Maximum number of unpaid places for each address.
    pub max_held_per_address: usize,
    /// Maximum number of requests in flight.
    pub max_in_flight: usize,
    /// Memory limit for caches, large requests and large responses, in bytes.
    pub memory: usize,
    /// Maximum number of venues whose slots are copied.
    pub live_venues: usize,
    /// Maximum number of open event streams.
    pub live_streams: usize,
    /// Maximum number of open event streams for each caller.
    pub live_streams_per_caller: usize,
    /// Time limit of a request.
    pub request_deadline: Duration,
    /// Time limit of a catalogue import.
    pub import_deadline: Duration,
}

/// The configured addresses of a router's two listeners without TLS.
#[derive(Clone, Copy, Debug)]
pub struct Addresses {
    /// The public HTTP API.
    pub http: SocketAddr,
    /// The admin port.
    pub admin: SocketAddr,
}

impl std::fmt::Debug for RouterState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RouterState").finish_non_exhaustive()
    }
}

impl RouterState {
    pub(crate) fn new(parts: StateParts, features: Extensions) -> Arc<Self> {
        let budget = MemoryBudget::new(parts.memory);
        let live = LiveAvailability::new(
            parts.backend.clone(),
            budget.clone(),
            parts.live_venues,
            parts.live_streams,
            parts.live_streams_per_caller,
        );
        Arc::new(Self {
            worker: OrderWorker::new(parts.worker),
            bundles: Bundles::default(),
            site: rotunda_web::Site::new(parts.site),
            live,
            backend: parts.backend,
            tokens: parts.tokens,
            trusted_proxies: parts.trusted_proxy,
            forwarded_hops: parts.forwarded_hops,
            cors: Cors::new(&parts.allowed_origin),
            unpaid_holds: UnpaidHolds::new(parts.max_held_per_address),
            guesses: Guesses::default(),
            limits: ArcSwap::from_pointee(Limits::new(&parts.quotas, &Arc::default(), None)),
            quota_settings: Mutex::new(parts.quotas),
            metrics: Metrics::new(parts.max_in_flight),
            in_flight: InFlight::new(parts.max_in_flight),
            start_queue: StartQueue::new(),
            catalogue: CatalogueCache::new(&budget),
            budget,
            ticket_keys: TicketKeyCache::default(),
            claim_keys: ClaimKeys::new(&parts.claim_key),
            contacts: Contacts::new(parts.contact_keys_file),
            hot_slots: HotSlots::default(),
            overview: OnceLock::new(),
            random: parts.random,
            request_deadline: parts.request_deadline,
            import_deadline: parts.import_deadline,
            addresses: parts.addresses,
            admin_hosts: parts.admin_host,
            error_log_limiter: DefaultDirectRateLimiter::direct(governor::Quota::per_second(ERROR_LOGS_PER_SECOND)),
            features,
            draining: CancellationToken::new(),
        })
    }

    /// Applies these quotas of the settings. A quota that has changed starts again at its full amount for every caller;
    /// an unchanged one keeps what callers have spent.
    pub fn set_quotas(&self, quotas: QuotaSettings) {
        let mut settings = self.quota_settings.lock();
        *settings = quotas;
        self.rebuild_limits(&settings);
    }

    /// Applies the quotas of the shard map, if they have changed.
    pub fn refresh_cluster_quotas(&self) {
        let is_known = |state: &Self| state.limits.load().in_force().cluster == *state.backend.map().limits();
        if is_known(self) {
            return;
        }
        let settings = self.quota_settings.lock();
        self.rebuild_limits(&settings);
        tracing::info!("applied the cluster's new quotas");
    }

    fn rebuild_limits(&self, settings: &QuotaSettings) {
        let map = self.backend.map();
        let before = self.limits.load();
        self.limits
            .store(Arc::new(Limits::new(settings, map.limits(), Some(&before))));
    }

    /// Starts the drain: `/readyz` answers 503, responses ask the client to close the connection, and event streams end
    /// with a `closed` event, because they would outlast any drain.
    pub fn drain(&self) {
        self.draining.cancel();
        self.live.close();
    }

    /// Cancelled once [`RouterState::drain`] was called.
    pub(crate) fn draining(&self) -> &CancellationToken {
        &self.draining
    }

    /// True once [`RouterState::drain`] was called.
    #[must_use]
    pub fn is_draining(&self) -> bool {
        self.draining.is_cancelled()
    }
}
