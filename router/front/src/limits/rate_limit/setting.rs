//! Specific quotas: `[[limit]]` and `[[venue_limit]]` of the settings, and the cluster's, which have the same fields.

use std::collections::BTreeSet;

use rotunda_booking::command::Role;
use rotunda_protocol::limits::ClusterLimit;
use serde::{Deserialize, Serialize};

use super::Quota;
use crate::access::RouteClass;

/// Maximum number of `[[venue_limit]]` in the settings.
const MAX_VENUE_LIMITS: usize = 1_024;

/// A quota for a role, a class of routes, or both. It replaces the general quota.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct LimitSetting {
    /// The role that the quota applies to [default: all].
    pub role: Option<LimitedRole>,
    /// The class of routes that the quota applies to [default: all].
    pub routes: Option<RouteClass>,
    /// The quota.
    pub quota: Quota,
}

/// A quota for one venue. It replaces `rate_limit_venue`.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct VenueLimitSetting {
    /// The venue's id.
    pub venue: String,
    /// The quota, for all callers together.
    pub quota: Quota,
}

/// A role of a quota; unlike the role of a token, it may be `visitor`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct LimitedRole(pub Role);

impl TryFrom<String> for LimitedRole {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let role = Role::ALL.iter().find(|role| role.as_str() == text);
        role.map(|role| Self(*role)).ok_or_else(|| {
            let all: Vec<&str> = Role::ALL.iter().map(|role| role.as_str()).collect();
            format!("`{text}` is not a role; the roles are: {}", all.join(", "))
        })
    }
}

impl From<LimitedRole> for String {
    fn from(role: LimitedRole) -> Self {
        role.0.as_str().to_owned()
    }
}

impl LimitSetting {
    /// If two quotas match a request, the one with the higher value applies.
    pub(super) fn specificity(&self) -> u8 {
        2 * u8::from(self.role.is_some()) + u8::from(self.routes.is_some())
    }

    /// Whether this quota and the other one apply to the same callers and routes.
    pub(super) fn has_same_scope(&self, other: &Self) -> bool {
        self.role == other.role && self.routes == other.routes
    }

    pub(super) fn applies_to(&self, role: Role, class: RouteClass) -> bool {
        let is_for_class = self.routes.map_or(class != RouteClass::Page, |own| own == class);
        self.role.is_none_or(|own| own.0 == role) && is_for_class
    }

    /// The name in response headers, such as `visitor-hold`.
    pub(super) fn name(&self) -> String {
        match (self.role, self.routes) {
            (Some(role), Some(class)) => format!("{}-{}", role.0.as_str(), class.as_str()),
            (Some(role), None) => role.0.as_str().to_owned(),
            (None, Some(class)) => class.as_str().to_owned(),
            (None, None) => "burst".to_owned(),
        }
    }
}

/// A parsed quota of the cluster.
pub enum ParsedLimit {
    /// For callers.
    Callers(LimitSetting),
    /// For a venue.
    Venue(VenueLimitSetting),
}

/// Parses a quota of the cluster.
///
/// # Errors
/// The name of the invalid field, and the reason.
pub fn parse_limit(limit: &ClusterLimit) -> Result<ParsedLimit, (&'static str, String)> {
    let quota: Quota = limit.quota.parse().map_err(|error| ("quota", error))?;
    let role = match limit.role.as_str() {
        "" => None,
        role => Some(LimitedRole::try_from(role.to_owned()).map_err(|error| ("role", error))?),
    };
    let routes = match limit.routes.as_str() {
        "" => None,
        routes => Some(parse_class(routes).map_err(|error| ("routes", error))?),
    };
    if routes == Some(RouteClass::Admin) {
        let detail = "a cluster quota cannot limit administration, because operators must always be able to remove it";
        return Err(("routes", detail.to_owned()));
    }
    match (limit.venue.as_str(), role, routes) {
        ("", None, None) => Err(("role", "a quota needs a role, a class of routes or a venue".to_owned())),
        ("", role, routes) => Ok(ParsedLimit::Callers(LimitSetting { role, routes, quota })),
        (venue, None, None) => Ok(ParsedLimit::Venue(VenueLimitSetting {
            venue: venue.to_owned(),
            quota,
        })),
        _ => Err((
            "venue",
            "a venue's quota applies to all callers together: omit `role` and `routes`".to_owned(),
        )),
    }
}

fn parse_class(text: &str) -> Result<RouteClass, String> {
    let class = RouteClass::ALL.iter().find(|class| class.as_str() == text);
    class.copied().ok_or_else(|| {
        let all: Vec<&str> = RouteClass::ALL.iter().map(|class| class.as_str()).collect();
        format!("`{text}` is not a class of routes; the classes are: {}", all.join(", "))
    })
}

/// Validates the quotas of the settings. An error names its place in the file, such as `limit[1]`, and the reason.
pub fn check(limits: &[LimitSetting], venues: &[VenueLimitSetting]) -> Result<(), (String, String)> {
    let mut names = BTreeSet::new();
    for (index, limit) in limits.iter().enumerate() {
        let wrong = |problem: String| Err((format!("limit[{index}]"), problem));
        if limit.specificity() == 0 {
            return wrong(
                "a [[limit]] needs `role`, `routes` or both; the general quotas are rate_limit and rate_limit_token"
                    .to_owned(),
            );
        }
        if !names.insert(limit.name()) {
            return wrong(format!(
                "two [[limit]] are for `{}`; leave one of them out",
                limit.name()
            ));
        }
    }
    let mut slugs = BTreeSet::new();
    for (index, limit) in venues.iter().enumerate() {
        let wrong = |problem: String| Err((format!("venue_limit[{index}]"), problem));
        if index >= MAX_VENUE_LIMITS {
            return wrong(format!(
                "at most {MAX_VENUE_LIMITS} venues can have a quota of their own"
            ));
        }
        if !slugs.insert(&limit.venue) {
            return wrong(format!(
                "two [[venue_limit]] are for `{}`; leave one of them out",
                limit.venue
            ));
        }
    }
    Ok(())
}
