//! Merges the quotas of the settings with those of the cluster, which take precedence.

use std::sync::Arc;

use rotunda_protocol::limits::ClusterLimits;
use serde::Serialize;
use utoipa::ToSchema;

use super::{LimitSetting, ParsedLimit, Quota, VenueLimitSetting, parse_limit};

/// The quotas of the settings.
#[derive(Clone, Debug)]
pub struct QuotaSettings {
    /// Quota for each client address without a token.
    pub rate_limit: Quota,
    /// Quota for each token.
    pub rate_limit_token: Quota,
    /// Quota for callers on this machine without a token.
    pub rate_limit_loopback: Quota,
    /// Quota for each venue, for all callers together.
    pub rate_limit_venue: Quota,
    /// Quotas for roles and classes of routes.
    pub limit: Vec<LimitSetting>,
    /// Quotas for single venues.
    pub venue_limit: Vec<VenueLimitSetting>,
}

/// Where a quota is configured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Origin {
    /// In the settings of this router.
    Settings,
    /// In the cluster, for all routers.
    Cluster,
}

/// The merged quotas.
#[derive(Clone, Debug)]
pub struct InForce {
    /// The general quotas, which apply if no specific one does.
    pub general: QuotaSettings,
    /// The specific quotas for roles and classes of routes.
    pub(super) callers: Vec<(LimitSetting, Origin)>,
    /// The specific quotas for venues.
    pub(super) venues: Vec<(VenueLimitSetting, Origin)>,
    /// The cluster's quotas as they were received, to notice when they change.
    pub(crate) cluster: Arc<ClusterLimits>,
}

impl InForce {
    /// Merges the quotas of the settings and of the cluster. Cluster quotas that this router cannot parse are meant for
    /// newer versions and are skipped.
    pub(super) fn of(settings: &QuotaSettings, cluster: &Arc<ClusterLimits>) -> Self {
        let mut callers: Vec<(LimitSetting, Origin)> = Vec::new();
        let mut venues: Vec<(VenueLimitSetting, Origin)> = Vec::new();
        for limit in &cluster.limits {
            match parse_limit(limit) {
                Ok(ParsedLimit::Callers(setting)) => callers.push((setting, Origin::Cluster)),
                Ok(ParsedLimit::Venue(setting)) => venues.push((setting, Origin::Cluster)),
                Err((member, error)) => {
                    tracing::warn!(
                        ?limit,
                        member,
                        error,
                        "ignoring a cluster quota that this version cannot parse; upgrade this router to apply it"
                    );
                }
            }
        }
        for setting in &settings.limit {
            if !callers.iter().any(|(known, _)| known.has_same_scope(setting)) {
                callers.push((setting.clone(), Origin::Settings));
            }
        }
        for setting in &settings.venue_limit {
            if !venues.iter().any(|(known, _)| known.venue == setting.venue) {
                venues.push((setting.clone(), Origin::Settings));
            }
        }
        Self {
            general: settings.clone(),
            callers,
            venues,
            cluster: cluster.clone(),
        }
    }

    /// As JSON for operators.
    pub fn shown(&self) -> QuotasInForce {
        let callers = self.callers.iter().map(|(setting, origin)| QuotaInForce {
            role: setting.role.map(String::from),
            routes: setting.routes.map(|class| class.as_str().to_owned()),
            venue: None,
            quota: setting.quota.into(),
            origin: *origin,
        });
        let venues = self.venues.iter().map(|(setting, origin)| QuotaInForce {
            role: None,
            routes: None,
            venue: Some(setting.venue.clone()),
            quota: setting.quota.into(),
            origin: *origin,
        });
        let set = self.cluster.set.as_ref();
        QuotasInForce {
            rate_limit: self.general.rate_limit.into(),
            rate_limit_token: self.general.rate_limit_token.into(),
            rate_limit_loopback: self.general.rate_limit_loopback.into(),
            rate_limit_venue: self.general.rate_limit_venue.into(),
            limits: callers.chain(venues).collect(),
            set_by: set.map(|mark| mark.by.clone()),
            set_from: set.and_then(|mark| mark.from.clone()),
            set_at: set.map(|mark| mark.at.to_rfc3339(0)),
        }
    }
}

/// The quotas in force at this router. Of those that match a request only the most specific one applies.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Limits)]
pub struct QuotasInForce {
    /// Quota for each client address without a token.
    #[schema(example = "20/2s")]
    rate_limit: String,
    /// Quota for each token.
    rate_limit_token: String,
    /// Quota for callers without a token on the router's own machine.
    rate_limit_loopback: String,
    /// Quota for each venue, for all callers together.
    rate_limit_venue: String,
    /// Specific quotas, which replace the general ones above.
    limits: Vec<QuotaInForce>,
    /// Name of the token that last changed the cluster's quotas; null if they were never set.
    set_by: Option<String>,
    /// Client address from which the cluster's quotas were last changed.
    set_from: Option<String>,
    /// When the cluster's quotas were last changed, in UTC, by the clock of the leader of the meta group, which stores
    /// them.
    set_at: Option<String>,
}

/// A specific quota.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = LimitInForce)]
pub(crate) struct QuotaInForce {
    /// The role that the quota applies to; null for all roles.
    #[schema(example = "visitor")]
    role: Option<String>,
    /// The class of routes that the quota applies to; null for all routes.
    #[schema(example = "hold")]
    routes: Option<String>,
    /// The venue that the quota applies to, for all callers together; `role` and `routes` are then null.
    venue: Option<String>,
    /// Number of requests in a period, or `off`.
    #[schema(example = "5/1s")]
    quota: String,
    /// Where the quota is configured.
    origin: Origin,
}
