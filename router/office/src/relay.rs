//! The routes about what relays deliver: subscriptions of webhooks, the progress of sinks, and mail templates.
//!
//! A router only reads and changes the shards' rows. It sends no webhook, and resolves no name of a receiver.
//!
//! A subscription is stored at its *home*, which may be a venue that the caller's token is not valid for, and some
//! queries answer for a whole shard. So the functions here do not check the token: each handler does that first, with
//! [`subscriptions::find`], [`Call::authorize_at`] or [`Call::is_allowed_at`].

pub(crate) mod attempts;
pub(crate) mod rekey;
pub(crate) mod replay;
pub(crate) mod sinks;
pub(crate) mod subscriptions;
pub(crate) mod templates;

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::try_join_all;
use rotunda_booking::command::{Command, Operation};
use rotunda_booking::ids::{CommandKey, VenueNo};
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::relay::{Backlog, RelayAnswer, RelayCommand, RelayOutcome, RelayQuery, Subscription};
use rotunda_contacts::ContactKeys;
use rotunda_front::access;
use rotunda_front::call::{Applied, Call};
use rotunda_front::idempotency::{Fingerprint, Key};
use rotunda_front::problem::{Code, Problem};
use rotunda_front::routes::Routes;
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_webhooks::{AllowedNetwork, Policy};
use tokio::sync::Semaphore;
use utoipa_axum::routes;

/// Maximum number of mail templates that are validated or previewed at a time, each on a blocking thread. Further
/// requests wait until their deadline, and then get 503.
const TEMPLATE_RENDERS: usize = 1;

/// The state of these routes.
struct RelayState {
    /// The addresses that subscriptions may point to.
    webhook_policy: Policy,
    /// See [`TEMPLATE_RENDERS`].
    template_renders: Arc<Semaphore>,
}

/// Adds the routes of this module. Subscriptions may point to public addresses, and to those in `webhook_allow`.
pub(crate) fn routes(routes: Routes, webhook_allow: &[AllowedNetwork]) -> Routes {
    routes
        .with_state(RelayState {
            webhook_policy: Policy::new(webhook_allow.iter().copied()),
            template_renders: Arc::new(Semaphore::new(TEMPLATE_RENDERS)),
        })
        .route(access::SUBSCRIBE, routes!(subscriptions::create)) // POST /v1/subscriptions
        .route(access::SEE_SINKS, routes!(subscriptions::list)) // GET /v1/subscriptions
        .route(access::SEE_SINKS, routes!(subscriptions::get)) // GET /v1/subscriptions/{subscription}
        .route(access::SUBSCRIBE, routes!(subscriptions::edit)) // PATCH /v1/subscriptions/{subscription}
        .route(access::SUBSCRIBE, routes!(subscriptions::delete)) // DELETE /v1/subscriptions/{subscription}
        .route(access::SUBSCRIBE, routes!(subscriptions::rotate)) // POST /v1/subscriptions/{subscription}/secret
        .route(access::REPLAY, routes!(replay::of_subscription)) // POST /v1/subscriptions/{subscription}/replay
        .route(access::SEE_SINKS, routes!(attempts::of_subscription)) // GET /v1/subscriptions/{subscription}/attempts
        .route(access::SEE_SINKS, routes!(sinks::list)) // GET /v1/sinks
        .route(access::FORGET_SINK, routes!(sinks::forget)) // DELETE /v1/sinks/{sink}
        .route(access::REPLAY, routes!(replay::of_sink)) // POST /v1/sinks/{sink}/replay
        .route(access::SEE_SINKS, routes!(attempts::of_sink)) // GET /v1/sinks/{sink}/attempts
        .route(access::SEE_TEMPLATES, routes!(templates::list)) // GET /v1/venues/{venue}/mail-templates
        .route(access::SEE_TEMPLATES, routes!(templates::get)) // GET /v1/venues/{venue}/mail-templates/{kind}/{language}
        .route(access::SET_TEMPLATES, routes!(templates::set)) // PUT /v1/venues/{venue}/mail-templates/{kind}/{language}
        .route(access::SET_TEMPLATES, routes!(templates::delete)) // DELETE /v1/venues/{venue}/mail-templates/{kind}/{language}
        .route(access::SEE_TEMPLATES, routes!(templates::preview)) // POST /v1/venues/{venue}/mail-preview
}

/// Maximum number of concurrent calls to the cluster for one request.
const CONCURRENT_CALLS: usize = 32;

/// The keys that encrypt the secrets of subscriptions.
fn contact_keys(call: &Call) -> Result<Arc<ContactKeys>, Problem> {
    call.state.contacts.keys().ok_or_else(|| {
        Problem::new(
            Code::ContactsUnavailable,
            "Webhook secrets are stored encrypted, and this router has no valid contact keys. Create them with \
             `rotunda contacts new-key FILE`, and set `contact_keys_file` at all routers and relays.",
        )
    })
}

/// Answers a query. `None` if the venue has no catalogue, or the sink no progress.
async fn query(call: &Call, venue: &VenueInfo, query: RelayQuery) -> Result<Option<RelayAnswer>, Problem> {
    let query = Query::Relay {
        venue: venue.number,
        query,
    };
    Ok(match call.query_authorized(&query, venue.shard).await?.answer {
        Answer::Relay(answer) => Some(*answer),
        _ => None,
    })
}

/// Awaits the calls, [`CONCURRENT_CALLS`] at a time, until one fails.
async fn join_bounded<T>(mut calls: Vec<impl Future<Output = Result<T, Problem>>>) -> Result<Vec<T>, Problem> {
    let mut results = Vec::with_capacity(calls.len());
    while !calls.is_empty() {
        let later = calls.split_off(calls.len().min(CONCURRENT_CALLS));
        results.extend(try_join_all(std::mem::replace(&mut calls, later)).await?);
    }
    Ok(results)
}

/// Sends a query about a whole shard once to each shard of these venues.
async fn query_shards(call: &Call, venues: &[VenueInfo], about: &RelayQuery) -> Result<Vec<RelayAnswer>, Problem> {
    let shards: BTreeMap<u64, &VenueInfo> = venues.iter().map(|venue| (venue.shard, venue)).collect();
    let queries = shards.into_values().map(|venue| query(call, venue, about.clone()));
    Ok(join_bounded(queries.collect()).await?.into_iter().flatten().collect())
}

/// The venues of the shard map that `is_wanted` accepts, in order of number.
fn venues_where(call: &Call, is_wanted: impl Fn(&VenueInfo) -> bool) -> Result<Vec<VenueInfo>, Problem> {
    let map = call.shard_map()?;
    Ok(map.venues().iter().filter(|venue| is_wanted(venue)).cloned().collect())
}

/// Those of the venues that have a catalogue, in the same order, each with its backlog.
async fn backlogs(call: &Call, venues: Vec<VenueInfo>) -> Result<Vec<(VenueInfo, Backlog)>, Problem> {
    let mut found = BTreeMap::new();
    for answer in query_shards(call, &venues, &RelayQuery::Backlogs).await? {
        if let RelayAnswer::Backlogs { venues, .. } = answer {
            found.extend(venues.into_iter().map(|backlog| (backlog.venue, backlog)));
        }
    }
    let with_backlog = |venue: VenueInfo| found.remove(&venue.number).map(|backlog| (venue, backlog));
    Ok(venues.into_iter().filter_map(with_backlog).collect())
}

/// All subscriptions in the shards of these venues, in order of id.
async fn stored_subscriptions(call: &Call, venues: &[VenueInfo]) -> Result<Vec<Subscription>, Problem> {
    let mut found = Vec::new();
    for answer in query_shards(call, venues, &RelayQuery::Subscriptions).await? {
        if let RelayAnswer::Subscriptions(subscriptions) = answer {
            found.extend(subscriptions);
        }
    }
    found.sort_by_key(|subscription| subscription.id);
    Ok(found)
}

/// Sends the commands of one request, so that each takes effect at most once.
struct Writer<'a> {
    call: &'a Call,
    key: Option<Key>,
    fingerprint: u64,
    /// The canonical path of the request.
    instance: String,
}

impl<'a> Writer<'a> {
    /// `meaning` says what the request's body means. It must not contain an e-mail address; see [`rotunda_front::contacts`].
    fn new(call: &'a Call, instance: String, meaning: &serde_json::Value) -> Result<Self, Problem> {
        let mut fingerprint = Fingerprint::of(&instance);
        fingerprint.text(&meaning.to_string());
        Ok(Self {
            call,
            key: Key::of(&call.headers, &call.caller)?,
            fingerprint: fingerprint.hash64(),
            instance,
        })
    }

    /// Applies a command. A request has at most one command of each name at a venue.
    async fn apply(&self, venue: VenueNo, command: RelayCommand) -> Result<Applied, Problem> {
        let random = || u128::from(self.call.state.random.next_u64());
        let key = match &self.key {
            Some(key) => key.command(&self.call.caller, command.name(), venue),
            // The cluster client repeats commands too.
            None => CommandKey((random() << 64 | random()).to_be_bytes()),
        };
        let command = Command {
            key: Some(key),
            fingerprint: self.fingerprint,
            venue,
            actor: None,
            operation: Operation::Relay(Box::new(command)),
        };
        self.call.apply_authorized(&command, &self.instance).await
    }
}

/// The subscription after a command that made or changed it.
fn subscription_of(applied: &Applied) -> Result<&Subscription, Problem> {
    match &applied.outcome {
        Outcome::Relay(outcome) if let RelayOutcome::Subscription(subscription) = &**outcome => Ok(subscription),
        _ => Err(applied.unexpected_outcome()),
    }
}
