//! What all handlers use: the caller, the deadline and the headers of a request ([`Call`]), sending commands and
//! queries to the cluster, and responses with the right headers. Errors of the cluster client become problems that say
//! what the caller can do.

use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::extract::rejection::PathRejection;
use axum::extract::{FromRequestParts, Path};
use axum::response::{IntoResponse, Response};
use http::header::{CACHE_CONTROL, CONTENT_TYPE, ETAG, IF_NONE_MATCH, RETRY_AFTER};
use http::request::Parts;
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri};
use rotunda_booking::command::{Actor, Command};
use rotunda_booking::ids::{BookingId, TicketId, VenueNo};
use rotunda_booking::outcome::{Outcome, RefusalCode};
use rotunda_booking::query::Query;
use rotunda_protocol::error::ClientError;
use rotunda_protocol::shard_map::{ShardMap, VenueInfo};
use rotunda_protocol::token::plain_name;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use crate::access::Rule;
use crate::auth::{self, Caller};
use crate::backend::{Answered, Submitted};
use crate::catalogue_cache::CachedCatalogue;
use crate::limits::rate_limit;
use crate::metrics::ShedReason;
use crate::middleware::Authorized;
use crate::problem::{Code, Problem};
use crate::state::RouterState;

/// Carries commit tokens, `<shard>:<index>`, separated by commas. A read that sends one back sees at least that write.
pub const ROTUNDA_COMMIT: HeaderName = HeaderName::from_static("rotunda-commit");

/// `true` if the response repeats the stored outcome of an earlier request with the same idempotency key.
const IDEMPOTENCY_REPLAYED: HeaderName = HeaderName::from_static("idempotency-replayed");

/// The outcome of a command that the shard has applied. A refusal is a [`Problem`] instead.
pub struct Applied {
    /// What the command did.
    pub outcome: Outcome,
    /// Whether this is the stored outcome of an earlier request with the same idempotency key.
    pub replayed: bool,
    shard: u64,
    index: u64,
}

impl Applied {
    /// Adds the commit token and, for a repeated outcome, `Idempotency-Replayed`.
    #[inline]
    pub fn with_commit_headers(&self, mut response: Response) -> Response {
        let headers = response.headers_mut();
        headers.insert(ROTUNDA_COMMIT, commit_token(self.shard, self.index));
        if self.replayed {
            headers.insert(IDEMPOTENCY_REPLAYED, HeaderValue::from_static("true"));
        }
        response
    }

    /// The error for an outcome that this command cannot have.
    pub fn unexpected_outcome(&self) -> Problem {
        unexpected_outcome(&self.outcome)
    }
}

/// The error for an outcome that belongs to another kind of command.
pub fn unexpected_outcome(outcome: &Outcome) -> Problem {
    tracing::error!(
        ?outcome,
        "the cluster returned an outcome of the wrong kind for a command"
    );
    Problem::new(Code::Internal, "The cluster returned an outcome of the wrong kind.")
}

/// One API request, as its handler sees it.
pub struct Call {
    /// The state that all requests share.
    pub state: Arc<RouterState>,
    /// Who sent the request.
    pub caller: Caller,
    /// The route's row in the access matrix.
    rule: Rule,
    /// Calls to the cluster end at this time.
    pub deadline: Instant,
    /// The request's headers.
    pub headers: HeaderMap,
    /// The query string, not decoded. [`Call::parameters`] parses it.
    pub query: String,
}

impl FromRequestParts<Arc<RouterState>> for Call {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &Arc<RouterState>) -> Result<Self, Problem> {
        let authorized = parts.extensions.remove::<Authorized>();
        let Some((authorized, rule)) = authorized.and_then(|authorized| authorized.rule.map(|rule| (authorized, rule)))
        else {
            return Err(Problem::new(
                Code::Internal,
                "The request bypassed authentication in the router's middleware.",
            ));
        };
        // Taken, not cloned: nothing reads the headers of `parts` after this.
        let headers = std::mem::take(&mut parts.headers);
        Ok(Self::new(state.clone(), authorized, rule, headers, &parts.uri))
    }
}

impl Call {
    pub(crate) fn new(
        state: Arc<RouterState>,
        authorized: Authorized,
        rule: Rule,
        headers: HeaderMap,
        uri: &Uri,
    ) -> Self {
        let Authorized { caller, deadline, .. } = authorized;
        Self {
            state,
            caller,
            rule,
            deadline,
            headers,
            query: uri.query().unwrap_or_default().to_owned(),
        }
    }

    /// The query parameters with these names, each at most once. Any other name is an error: with a misspelt `form=`
    /// the request would otherwise succeed and ignore the filter.
    pub fn parameters<const N: usize>(&self, names: [&'static str; N]) -> Result<[Option<String>; N], Problem> {
        let mut values = [const { None }; N];
        let uri = http::Uri::builder()
            .path_and_query(format!("/?{}", self.query))
            .build()
            .ok();
        let pairs = uri.and_then(|uri| axum::extract::Query::<Vec<(String, String)>>::try_from_uri(&uri).ok());
        let Some(axum::extract::Query(pairs)) = pairs else {
            return Err(Problem::new(
                Code::InvalidParameter,
                "The query string is not percent-encoded UTF-8.",
            ));
        };
        for (name, value) in pairs {
            let Some(n) = names.iter().position(|known| *known == name) else {
                let known = if names.is_empty() {
                    "none".to_owned()
                } else {
                    names.join(", ")
                };
                return Err(invalid_parameter(
                    &name,
                    format!("unknown parameter; this route supports: {known}"),
                ));
            };
            if values[n].replace(value).is_some() {
                return Err(invalid_parameter(&name, "it occurs more than once"));
            }
        }
        Ok(values)
    }

    /// The state that a feature has added with [`Routes::with_state`](crate::routes::Routes::with_state).
    pub fn feature<T: Send + Sync + 'static>(&self) -> Result<&T, Problem> {
        let state = self.state.features.get::<Arc<T>>().map(Arc::as_ref);
        state.ok_or_else(|| {
            Problem::new(
                Code::Internal,
                "The route was registered without the state of its feature.",
            )
        })
    }

    /// The shard map; an error until the router has received one.
    #[inline]
    pub fn shard_map(&self) -> Result<Arc<ShardMap>, Problem> {
        let map = self.state.backend.map();
        if map.version() == 0 {
            return Err(unavailable(
                "This router has not reached the cluster yet. Try again in a second.",
            ));
        }
        Ok(map)
    }

    /// Refuses the request unless the cluster has at least this version: some node may not know its commands and
    /// queries.
    pub fn needs(&self, version: u32) -> Result<(), Problem> {
        self.check_version(version, "This", "needs")
    }

    /// Like [`Call::needs`], and the refusal names the feature, in the plural: `Orders`.
    pub fn needs_for(&self, feature: &str, version: u32) -> Result<(), Problem> {
        self.check_version(version, feature, "need")
    }

    fn check_version(&self, needed: u32, subject: &str, verb: &str) -> Result<(), Problem> {
        let version = self.shard_map()?.cluster_version();
        if version >= needed {
            return Ok(());
        }
        let detail = format!(
            "{subject} {verb} cluster version {needed}, and this cluster has version {version}. Upgrade every node, \
             then run `rotunda cluster version finalize`."
        );
        Err(Problem::new(Code::NodesBehind, detail))
    }

    /// The venue with this id. `pointer` says where the request names it.
    #[inline]
    pub fn venue(&self, slug: &str, pointer: &str) -> Result<VenueInfo, Problem> {
        self.shard_map()?
            .venue(slug)
            .cloned()
            .ok_or_else(|| unknown_venue(slug, pointer))
    }

    /// Parses the booking id of a path and finds its venue. The booking may still not exist; only the shard knows.
    pub fn booking(&self, text: &str) -> Result<(BookingId, VenueInfo), Problem> {
        let unknown = |detail: String| Problem::new(Code::UnknownBooking, detail).issue("{booking}", "no such booking");
        let id: BookingId = text
            .parse()
            .map_err(|error| unknown(format!("This is not a booking id: {error}.")))?;
        let venue = self.shard_map()?.venue_no(id.venue).cloned();
        Ok((id, venue.ok_or_else(|| unknown("No booking has this id.".to_owned()))?))
    }

    /// Parses the ticket id of a path and finds its venue.
    pub fn ticket(&self, text: &str) -> Result<(TicketId, VenueInfo), Problem> {
        let unknown = |detail: String| Problem::new(Code::UnknownTicket, detail).issue("{ticket}", "no such ticket");
        let id: TicketId = text
            .parse()
            .map_err(|error| unknown(format!("This is not a ticket id: {error}.")))?;
        let venue = self.shard_map()?.venue_no(id.venue).cloned();
        Ok((id, venue.ok_or_else(|| unknown("No ticket has this id.".to_owned()))?))
    }

    /// The newest log index of `shard` in the caller's commit tokens. A read must show at least that state.
    pub fn min_index(&self, shard: u64) -> Result<Option<u64>, Problem> {
        let mut index = None;
        for value in self.headers.get_all(ROTUNDA_COMMIT) {
            // A list may have empty members (RFC 9110, 5.6.1).
            let tokens = value.as_bytes().split(|&byte| byte == b',');
            for token in tokens.filter(|token| !token.trim_ascii().is_empty()) {
                let token = std::str::from_utf8(token).ok().and_then(|token| {
                    let (shard, index) = token.trim().split_once(':')?;
                    Some((shard.parse::<u64>().ok()?, index.parse::<u64>().ok()?))
                });
                let Some((token_shard, token_index)) = token else {
                    return Err(Problem::new(
                        Code::InvalidParameter,
                        "Send the Rotunda-Commit header exactly as a response had it, or omit it.",
                    )
                    .issue("Rotunda-Commit:", "not of the form <shard>:<index>"));
                };
                if token_shard == shard {
                    index = index.max(Some(token_index));
                }
            }
        }
        Ok(index)
    }

    /// Refuses a caller whose token is not valid for this venue. [`Call::submit`] and [`Call::query`] call this
    /// themselves; other ways to read or change a venue must call it first.
    #[inline]
    pub fn authorize_at(&self, venue: VenueNo) -> Result<(), Problem> {
        if self.caller.holder().is_none_or(|holder| holder.is_unbound()) {
            return Ok(());
        }
        match self.shard_map()?.venue_no(venue) {
            Some(venue) => auth::authorize_at(&self.caller, self.rule, venue),
            // The venue does not exist, so no restricted token can be valid for it.
            None => Err(Problem::new(
                Code::Forbidden,
                "The token is restricted to a network or to venues, and this venue does not exist.",
            )),
        }
    }

    /// Whether the caller may use this route for this venue.
    pub fn is_allowed_at(&self, venue: &VenueInfo) -> bool {
        self.caller
            .holder()
            .is_none_or(|holder| self.rule.admits_at(holder, venue))
    }

    /// Counts one request against the venue's quota, if it has one. Called before a request goes to the venue's shard;
    /// responses from the router's own caches are not counted.
    #[inline]
    fn spend_venue_quota(&self, venue: VenueNo) -> Result<(), Problem> {
        if !self.state.limits.load().has_venues() {
            return Ok(());
        }
        match self.state.backend.map().venue_no(venue) {
            Some(venue) => rate_limit::spend_at_venue(&self.state, &self.caller, self.rule, venue),
            // The cluster will refuse the unknown venue itself.
            None => Ok(()),
        }
    }

    /// The caller, if the route's access rule records this role in the audit log.
    #[inline]
    fn audited_actor(&self) -> Option<Box<Actor>> {
        let holder = self.token_actor()?;
        self.rule.records(holder.role).then_some(holder)
    }

    /// The holder of the caller's token, for commands that are always recorded in the audit log.
    #[inline]
    pub fn token_actor(&self) -> Option<Box<Actor>> {
        let holder = self.caller.holder()?;
        Some(Box::new(Actor {
            name: plain_name(&holder.name).to_owned(),
            role: holder.role,
            address: self.caller.address.to_string(),
        }))
    }

    /// Sends a command to the venue's shard and waits until it is applied. Adds the caller's name if the route's access
    /// rule says that the command is audited.
    pub async fn submit(&self, command: &Command) -> Result<Submitted, Problem> {
        self.authorize_at(command.venue)?;
        self.spend_venue_quota(command.venue)?;
        self.submit_authorized(command).await
    }

    async fn submit_authorized(&self, command: &Command) -> Result<Submitted, Problem> {
        let named = self.audited_actor().map(|actor| Command {
            actor: Some(actor),
            ..command.clone()
        });
        self.state
            .backend
            .submit(named.as_ref().unwrap_or(command), self.deadline)
            .await
            .map_err(|error| self.command_problem(error))
    }

    /// Like [`Call::submit`], but turns a refusal into a [`Problem`]. `pointer_of` returns the place in the request
    /// that a refused line of the command came from. `instance` is the canonical path of the request. A replay must
    /// return the same bytes, so the response may depend only on the stored outcome, `pointer_of` and `instance`, never
    /// on details of this one request.
    pub async fn apply(
        &self,
        command: &Command,
        instance: &str,
        pointer_of: impl Fn(RefusalCode, u16) -> String,
    ) -> Result<Applied, Problem> {
        Self::applied(self.submit(command).await?, command, instance, pointer_of)
    }

    /// Like [`Call::apply`], but the caller has checked the token itself, because the command's venue only stores
    /// something that concerns other venues. Spends no quota of that venue.
    pub async fn apply_authorized(&self, command: &Command, instance: &str) -> Result<Applied, Problem> {
        Self::applied(self.submit_authorized(command).await?, command, instance, |_, _| {
            String::new()
        })
    }

    fn applied(
        Submitted { shard, reply }: Submitted,
        command: &Command,
        instance: &str,
        pointer_of: impl Fn(RefusalCode, u16) -> String,
    ) -> Result<Applied, Problem> {
        let refusal = match reply.outcome {
            Outcome::Refused(refusal) => refusal,
            outcome => {
                return Ok(Applied {
                    outcome,
                    shard,
                    index: reply.index,
                    replayed: reply.replayed,
                });
            }
        };
        let code = refusal.code;
        let mut problem = Problem::from_refusal(refusal, |line| pointer_of(code, line))
            .header(ROTUNDA_COMMIT, commit_token(shard, reply.index));
        if reply.replayed {
            problem = problem.header(IDEMPOTENCY_REPLAYED, HeaderValue::from_static("true"));
        }
        // The refusal of a reused key is not stored under that key: it belongs to this request alone and keeps the
        // request's own trace id.
        if let Some(key) = command.key.filter(|_| code != RefusalCode::IdempotencyKeyReused) {
            problem = problem.for_command(key.to_string(), instance.to_owned());
        }
        Err(problem)
    }

    /// Sends a query to the venue's shard. The answer includes every write in the caller's commit tokens.
    pub async fn query(&self, query: &Query, shard: u64) -> Result<Answered, Problem> {
        self.authorize_at(query.venue())?;
        self.spend_venue_quota(query.venue())?;
        self.query_authorized(query, shard).await
    }

    /// Like [`Call::query`], but the caller checks the token itself, because the answer concerns other venues than the
    /// query's. Spends no quota of that venue.
    pub async fn query_authorized(&self, query: &Query, shard: u64) -> Result<Answered, Problem> {
        let min_index = self.min_index(shard)?;
        self.state
            .backend
            .query(query, min_index, self.deadline)
            .await
            .map_err(|error| self.query_problem(error))
    }

    /// The venue's catalogue, usually at most a second old; see
    /// [`CatalogueCache::get`](crate::catalogue_cache::CatalogueCache::get). `None` if it was not imported yet.
    pub async fn catalogue(&self, venue: &VenueInfo) -> Result<Option<Arc<CachedCatalogue>>, Problem> {
        let min_index = self.min_index(venue.shard)?;
        let known = self
            .state
            .catalogue
            .get(&*self.state.backend, venue.number, min_index, self.deadline)
            .await;
        known.map_err(|error| self.query_problem(error))
    }

    /// Like [`Call::catalogue`], for a venue that a booking or order names.
    pub async fn catalogue_of(&self, venue: VenueNo) -> Result<Option<Arc<CachedCatalogue>>, Problem> {
        let venue = self.shard_map()?.venue_no(venue).cloned();
        let unknown = || unavailable("This router does not know a museum yet. Send the request again.");
        self.catalogue(&venue.ok_or_else(unknown)?).await
    }

    /// Like [`Call::command_problem`], for queries: they change nothing, so their outcome is never in doubt.
    pub fn query_problem(&self, error: ClientError) -> Problem {
        match error {
            ClientError::Unavailable | ClientError::Unknown => {
                unavailable("The venue's shard did not respond in time. Try again.")
            }
            other => self.command_problem(other),
        }
    }

    /// Turns an error of the cluster client into a problem that says what the caller can do.
    pub fn command_problem(&self, error: ClientError) -> Problem {
        match error {
            ClientError::Unavailable => unavailable(
                "The venue's shard accepted no request in time: no majority of its replicas responds. Nothing was \
                 changed; try again in a second.",
            ),
            ClientError::Unknown => Problem::new(
                Code::OutcomeUnknown,
                "The deadline passed before the cluster responded, so the request may have taken effect. Retry with \
                 the same Idempotency-Key: it takes effect at most once, and you get its outcome.",
            )
            .header(RETRY_AFTER, HeaderValue::from_static("1")),
            ClientError::UnknownVenue => Problem::new(Code::UnknownVenue, "The cluster has no such venue."),
            ClientError::Overloaded => {
                self.state.metrics.shed(ShedReason::Cluster);
                Problem::new(
                    Code::Overloaded,
                    "The venue's shard is overloaded. Nothing was changed; try again in a second.",
                )
                .header(RETRY_AFTER, HeaderValue::from_static("1"))
            }
            ClientError::NotYet(detail) => Problem::new(Code::NodesBehind, format!("{detail}. Nothing was changed.")),
            ClientError::Rejected(detail) => {
                tracing::error!(detail, "the cluster rejected a request as malformed");
                Problem::new(
                    Code::Internal,
                    "The cluster rejected the router's request as malformed. Nothing was changed.",
                )
            }
        }
    }

    /// Whether `If-None-Match` has this entity tag: the caller then has the current response already.
    pub fn has_etag(&self, tag: &str) -> bool {
        self.headers
            .get_all(IF_NONE_MATCH)
            .iter()
            .filter_map(|value| value.to_str().ok())
            .any(|value| {
                value
                    .split(',')
                    .map(str::trim)
                    .any(|known| known == "*" || known.strip_prefix("W/").unwrap_or(known) == tag)
            })
    }
}

/// The error for a request that changed nothing and may succeed in a second.
pub fn unavailable(detail: &'static str) -> Problem {
    Problem::new(Code::Unavailable, detail).header(RETRY_AFTER, HeaderValue::from_static("1"))
}

/// The error for an invalid query parameter.
pub fn invalid_parameter(name: &str, detail: impl Into<String>) -> Problem {
    let detail = detail.into();
    Problem::new(
        Code::InvalidParameter,
        format!("The parameter `{name}` is invalid: {detail}."),
    )
    .issue(format!("?{name}"), detail)
}

/// The error for an unknown venue.
pub fn unknown_venue(slug: &str, pointer: &str) -> Problem {
    Problem::new(
        Code::UnknownVenue,
        format!("There is no venue `{slug}`. GET /v1/venues lists all venues."),
    )
    .issue(pointer, "no such venue")
}

/// The parameters of a path. If they cannot be decoded, the response is a problem like any other.
pub struct PathParams<T>(pub T);

impl<T: DeserializeOwned + Send> FromRequestParts<Arc<RouterState>> for PathParams<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &Arc<RouterState>) -> Result<Self, Problem> {
        let path: Result<Path<T>, PathRejection> = Path::from_request_parts(parts, state).await;
        path.map(|Path(segments)| Self(segments))
            .map_err(|_| Problem::new(Code::NotFound, "The path is not percent-encoded UTF-8."))
    }
}

/// Initial capacity of a response's header map. It has room for the headers that middleware and hyper add, so that the
/// map need not grow.
const HEADER_CAPACITY: usize = 12;

/// A response with this body as JSON.
pub fn json(status: StatusCode, body: &impl Serialize) -> Response {
    let mut bytes = Vec::with_capacity(1024);
    match serde_json::to_writer(&mut bytes, body) {
        Ok(()) => raw_json(status, bytes),
        Err(error) => {
            tracing::error!(%error, "cannot serialize a response as JSON");
            Problem::new(Code::Internal, "The response cannot be serialized as JSON.").into_response()
        }
    }
}

/// A response with JSON that is serialized already.
#[inline]
pub fn raw_json(status: StatusCode, json: impl Into<Bytes>) -> Response {
    let mut response = Response::new(Body::from(json.into()));
    *response.status_mut() = status;
    let mut headers = HeaderMap::with_capacity(HEADER_CAPACITY);
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    *response.headers_mut() = headers;
    response
}

/// A JSON response to a query; see [`query_response`].
pub fn query_json(shard: u64, index: u64, body: &impl Serialize) -> Response {
    query_response(shard, index, json(StatusCode::OK, body))
}

/// Adds the commit token of the state that a query read, and forbids caching.
pub fn query_response(shard: u64, index: u64, mut response: Response) -> Response {
    let headers = response.headers_mut();
    headers.insert(ROTUNDA_COMMIT, commit_token(shard, index));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// The caller as the meta group (the Raft group that stores the shard map) records it: token name and address.
pub fn author(call: &Call) -> String {
    let name = call.caller.holder().map_or("", |holder| plain_name(&holder.name));
    rotunda_protocol::token::author(name, Some(&call.caller.address.to_string()))
}

/// Forbids caching.
#[inline]
pub fn no_store(mut response: Response) -> Response {
    let headers = response.headers_mut();
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// A JSON response with an entity tag. Caches may store it but must revalidate it; 304 if the caller has it already.
pub fn json_with_etag(call: &Call, tag: String, body: &impl Serialize) -> Response {
    let mut response = if call.has_etag(&tag) {
        StatusCode::NOT_MODIFIED.into_response()
    } else {
        json(StatusCode::OK, body)
    };
    let headers = response.headers_mut();
    if let Ok(tag) = HeaderValue::try_from(tag) {
        headers.insert(ETAG, tag);
    }
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    response
}

/// Like [`json_with_etag`], with a weak entity tag: two responses with the same tag may differ in `as_of`.
pub fn json_with_weak_etag(call: &Call, tag: &str, body: &impl Serialize) -> Response {
    let mut response = json_with_etag(call, tag.to_owned(), body);
    response.headers_mut().insert(ETAG, header_value(&["W/", tag]));
    response
}

/// The commit token `<shard>:<index>`.
#[inline]
pub fn commit_token(shard: u64, index: u64) -> HeaderValue {
    let (mut first, mut second) = (itoa::Buffer::new(), itoa::Buffer::new());
    header_value(&[first.format(shard), ":", second.format(index)])
}

/// Concatenates `parts` into a header value, with one allocation. They must be ASCII and at most 96 bytes together.
pub fn header_value(parts: &[&str]) -> HeaderValue {
    let mut text = [0; 96];
    let mut length = 0;
    for part in parts {
        if let Some(target) = text.get_mut(length..length + part.len()) {
            target.copy_from_slice(part.as_bytes());
            length += part.len();
        }
    }
    HeaderValue::from_bytes(&text[..length]).unwrap_or(HeaderValue::from_static("-"))
}
