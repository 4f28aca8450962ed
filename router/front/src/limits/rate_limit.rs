//! Request quotas: for each caller, and for each venue over all callers.
//!
//! Callers with a token are counted by token, all others by address. The middleware runs [`spend`] after
//! `auth::identify` and before the request has any effect, so a refused request changes nothing. [`crate::call`] runs
//! [`spend_at_venue`] before it calls the venue's shard.
//!
//! Of the quotas that match a request only the most specific one applies: that of its role and class of routes, then of
//! its role, of its class, and the general one. Callers on this machine without a token have a quota of their own.
//! Responses carry `RateLimit-Policy` and `RateLimit`. A 429 always means a quota; overload of the router is a 503 (see
//! `middleware`).
//!
//! Requests that call a payment provider have a further quota for each address: see [`spend_on_payment`].
//!
//! Quotas come from the router's settings, which SIGHUP reloads, and from the cluster, which distributes the same ones
//! to all routers. If the settings and the cluster have quotas for the same callers, routes or venue, the cluster's
//! applies; [`in_force`] merges them. When one quota changes, the others keep what callers have spent. Routers do not
//! exchange counts: each has its own.
//!
//! This module uses governor directly, because `tower_governor` sends outdated response headers, and trusts request
//! headers that a client can forge.

mod bucket;
pub mod in_force;
mod quota;
mod setting;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use axum::response::Response;
use http::header::RETRY_AFTER;
use http::{HeaderName, HeaderValue};
use rotunda_booking::command::Role;
use rotunda_protocol::limits::ClusterLimits;
use rotunda_protocol::shard_map::VenueInfo;

use self::bucket::{Decision, Key, Limit, whole_seconds};
use self::in_force::Origin;
use crate::access::{RouteClass, Rule};
use crate::auth::Caller;
use crate::metrics::QuotaKind;
use crate::problem::{Code, Problem};
use crate::state::RouterState;

pub(crate) use self::bucket::network_of;

pub use self::in_force::InForce;
pub use self::in_force::QuotaSettings;
pub use self::quota::Quota;
pub use self::setting::LimitSetting;
pub use self::setting::LimitedRole;
pub use self::setting::ParsedLimit;
pub use self::setting::VenueLimitSetting;
pub use self::setting::check;
pub use self::setting::parse_limit;

const POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");
const STATE: HeaderName = HeaderName::from_static("ratelimit");

/// Maximum number of individually counted callers over all quotas. It may be exceeded by a tenth, because the tables
/// are not counted at every request. Further callers share buckets, so that several of them spend one quota, until
/// [`Limits::evict_idle`] has made room: a flood of addresses costs anonymous callers some of their quota, but never
/// the router's memory.
const MAX_CALLERS: usize = 100_000;

/// Quota of each address for requests that call a payment provider: 100 in ten seconds. Providers allow an account few
/// requests, 25 a second at Stripe, so without a quota one address could keep all other buyers from paying. This is
/// enough for a hundred visitors behind one address who pay at the same moment.
const PAYMENT_QUOTA: (u32, Duration) = (100, Duration::from_secs(10));

/// The quota that applies to a role and a class of routes.
#[derive(Clone)]
enum RoleQuota {
    /// The general quota.
    General,
    /// A specific quota; `None` means no limit.
    Own(Option<Arc<Limit>>),
}

/// The quotas of a router, with what callers have spent.
pub struct Limits {
    token: Option<Arc<Limit>>,
    loopback: Option<Arc<Limit>>,
    address: Option<Arc<Limit>>,
    payment: Option<Arc<Limit>>,
    /// Specific quotas, by role and then by class of routes.
    by_role: Vec<[RoleQuota; RouteClass::ALL.len()]>,
    venue: Option<Arc<Limit>>,
    venues: HashMap<String, Option<Arc<Limit>>>,
    /// All quotas by purpose, for example `callers:visitor-hold` or `venue:lisbon-tides`.
    by_purpose: HashMap<String, Arc<Limit>>,
    in_force: InForce,
}

impl std::fmt::Debug for Limits {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Limits").finish_non_exhaustive()
    }
}

/// Creates quotas, or reuses those of `before` that are unchanged, so that callers keep what they have spent.
struct LimitBuilder<'a> {
    before: Option<&'a Limits>,
    by_purpose: HashMap<String, Arc<Limit>>,
}

impl LimitBuilder<'_> {
    /// The quota for `purpose`; `name` is its name in response headers.
    fn limit_for(&mut self, purpose: String, name: &str, quota: Quota, max_callers: usize) -> Option<Arc<Limit>> {
        let before = self.before.and_then(|before| before.by_purpose.get(&purpose));
        let limit = match before.filter(|before| before.try_reuse(quota, max_callers)) {
            Some(before) => before.clone(),
            None => Arc::new(Limit::new(name, quota, max_callers)?),
        };
        self.by_purpose.insert(purpose, limit.clone());
        Some(limit)
    }
}

impl Limits {
    /// The quotas of the settings and of the cluster. Unchanged ones are taken over from `before`.
    #[must_use]
    pub fn new(settings: &QuotaSettings, cluster: &Arc<ClusterLimits>, before: Option<&Self>) -> Self {
        let in_force = InForce::of(settings, cluster);
        let mut builder = LimitBuilder {
            before,
            by_purpose: HashMap::new(),
        };
        // All tables together keep to the limit, however many quotas there are.
        let max_callers = MAX_CALLERS / (in_force.callers.len() + 3);
        let mut by_role = vec![[const { RoleQuota::General }; RouteClass::ALL.len()]; Role::ALL.len()];
        // The most specific ones last, so that they override the others.
        let mut callers: Vec<&(LimitSetting, Origin)> = in_force.callers.iter().collect();
        callers.sort_by_key(|(setting, _)| setting.specificity());
        for (setting, origin) in callers {
            let name = setting.name();
            let limit = builder.limit_for(format!("callers:{name}"), &name, setting.quota, max_callers);
            for role in Role::ALL {
                for class in RouteClass::ALL {
                    // A cluster quota never applies to administration: an operator must always be able to remove it.
                    let is_protected = *origin == Origin::Cluster && class == RouteClass::Admin;
                    if setting.applies_to(*role, class) && !is_protected {
                        by_role[*role as usize][class as usize] = RoleQuota::Own(limit.clone());
                    }
                }
            }
        }
        // In response headers the general quotas have the name `burst`.
        let mut general = |purpose: &str, quota| builder.limit_for(purpose.to_owned(), "burst", quota, max_callers);
        let token = general("token", settings.rate_limit_token);
        let loopback = general("loopback", settings.rate_limit_loopback);
        let address = general("address", settings.rate_limit);
        let (count, time) = PAYMENT_QUOTA;
        let payment = builder.limit_for("payment".to_owned(), "payment", Quota::per(count, time), max_callers);
        let venue = builder.limit_for("venue".to_owned(), "venue", settings.rate_limit_venue, MAX_CALLERS);
        let mut venues = HashMap::new();
        for setting in in_force.venues.iter().map(|(setting, _)| setting) {
            let purpose = format!("venue:{}", setting.venue);
            let limit = builder.limit_for(purpose, "venue", setting.quota, MAX_CALLERS);
            venues.insert(setting.venue.clone(), limit);
        }
        Self {
            token,
            loopback,
            address,
            payment,
            by_role,
            venue,
            venues,
            by_purpose: builder.by_purpose,
            in_force,
        }
    }

    /// The quotas as configured.
    pub fn in_force(&self) -> &InForce {
        &self.in_force
    }

    fn for_caller(&self, caller: &Caller, class: RouteClass) -> Option<&Limit> {
        if !caller.has_token() && caller.address.is_loopback() {
            return self.loopback.as_deref().filter(|_| class != RouteClass::Page);
        }
        match &self.by_role[caller.role() as usize][class as usize] {
            RoleQuota::Own(limit) => limit.as_deref(),
            RoleQuota::General if class == RouteClass::Page => None,
            RoleQuota::General if caller.has_token() => self.token.as_deref(),
            RoleQuota::General => self.address.as_deref(),
        }
    }

    fn for_venue(&self, slug: &str) -> Option<&Limit> {
        match self.venues.get(slug) {
            Some(limit) => limit.as_deref(),
            None => self.venue.as_deref(),
        }
    }

    /// Whether any venue has a quota.
    pub(crate) fn has_venues(&self) -> bool {
        self.venue.is_some() || !self.venues.is_empty()
    }

    /// Removes callers who have their full quota again. Called every second.
    pub fn evict_idle(&self) {
        self.by_purpose.values().for_each(|limit| limit.evict_idle());
    }
}

/// The response headers that show what is left of a caller's quota.
pub(crate) struct QuotaHeaders {
    policy: HeaderValue,
    state: HeaderValue,
}

impl QuotaHeaders {
    /// Adds the headers, unless the response already describes another quota.
    pub(crate) fn add_to(self, response: &mut Response) {
        let headers = response.headers_mut();
        if !headers.contains_key(POLICY) {
            headers.insert(POLICY, self.policy);
            headers.insert(STATE, self.state);
        }
    }
}

/// Charges one request to the caller's quota, if there is one. Refuses the request if the quota is used up.
pub(crate) fn spend(state: &RouterState, caller: &Caller, rule: Option<Rule>) -> Result<Option<QuotaHeaders>, Problem> {
    // A request that matches no route counts as a read.
    let class = rule.map_or(RouteClass::Look, |rule| rule.class);
    let limits = state.limits.load();
    let Some(limit) = limits.for_caller(caller, class) else {
        return Ok(None);
    };
    match limit.spend(&limit.key(caller)) {
        Decision::Go { left, more_in } => Ok(Some(QuotaHeaders {
            policy: limit.policy.clone(),
            state: limit.state(left, more_in),
        })),
        Decision::Wait(wait) => {
            state.metrics.rate_limited(QuotaKind::Caller, caller.role(), class);
            let seconds = whole_seconds(wait);
            let detail =
                format!("Your quota is used up. Send the request again in {seconds} s; this one had no effect.");
            Err(quota_exceeded(Code::RateLimited, detail, limit, wait))
        }
    }
}

/// Charges a request that calls a payment provider to [`PAYMENT_QUOTA`]. Callers with a token and callers on this
/// machine are exempt.
pub fn spend_on_payment(state: &RouterState, caller: &Caller) -> Result<(), Problem> {
    if caller.has_token() || caller.address.is_loopback() {
        return Ok(());
    }
    let limits = state.limits.load();
    let Some(limit) = limits.payment.as_deref() else {
        return Ok(());
    };
    match limit.spend(&limit.key(caller)) {
        Decision::Go { .. } => Ok(()),
        Decision::Wait(wait) => {
            let class = RouteClass::Hold;
            state.metrics.rate_limited(QuotaKind::Caller, caller.role(), class);
            let detail = format!(
                "Your network address pays too often. Send the request again in {} s; this one had no effect.",
                whole_seconds(wait)
            );
            Err(quota_exceeded(Code::RateLimited, detail, limit, wait))
        }
    }
}

/// Charges one request to the venue's quota, if there is one. Refuses the request if the quota is used up. Gates and
/// administration are exempt: a rush on the web shop must not close the gates or lock out the operator.
pub(crate) fn spend_at_venue(
    state: &RouterState,
    caller: &Caller,
    rule: Rule,
    venue: &VenueInfo,
) -> Result<(), Problem> {
    if matches!(rule.class, RouteClass::Admit | RouteClass::Admin) {
        return Ok(());
    }
    let limits = state.limits.load();
    let Some(limit) = limits.for_venue(&venue.slug) else {
        return Ok(());
    };
    match limit.spend(&Key::Venue(venue.number)) {
        Decision::Go { .. } => Ok(()),
        Decision::Wait(wait) => {
            state.metrics.rate_limited(QuotaKind::Venue, caller.role(), rule.class);
            let detail = format!(
                "The quota of `{}` is used up. Send the request again in {} s.",
                venue.slug,
                whole_seconds(wait)
            );
            Err(quota_exceeded(Code::VenueRateLimited, detail, limit, wait))
        }
    }
}

fn quota_exceeded(code: Code, detail: String, limit: &Limit, wait: Duration) -> Problem {
    Problem::new(code, detail)
        .header(RETRY_AFTER, HeaderValue::from(whole_seconds(wait)))
        .header(POLICY, limit.policy.clone())
        .header(STATE, limit.state(0, wait))
}
