//! Rates how a shard's replicas are spread over regions and zones, and finds the best node for a new one.

use crate::Survive;
use crate::layout::{Group, GroupIx, HostIx, Layout};

/// The distance of a shard from its ideal spread; lower is better, and earlier fields count first. Every move for
/// survival or home lowers it and no move for balance raises it, so these moves cannot undo each other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Flaws {
    /// With `survive=region`: the replicas beyond those that a region's loss may take.
    pub(crate) region_excess: usize,
    /// Pairs of replicas in the same zone.
    pub(crate) zone_pairs: usize,
    /// Replicas that the home region lacks.
    pub(crate) away: usize,
}

/// The flaws that concern survival: `region_excess` and `zone_pairs`.
pub(crate) type Risk = (usize, usize);

impl Flaws {
    pub(crate) fn risk(self) -> Risk {
        (self.region_excess, self.zone_pairs)
    }

    pub(crate) fn is_nowhere_worse_than(self, other: Self) -> bool {
        self.region_excess <= other.region_excess && self.zone_pairs <= other.zone_pairs && self.away <= other.away
    }
}

/// What a move for repair or leave must not worsen.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Keep {
    /// Regions, zones and home.
    Spread,
    /// Regions and zones, compared with now or with the beginning of the leave.
    Survival,
    Nothing,
}

impl Keep {
    pub(crate) fn allows(self, group: &Group, before: Flaws, after: Flaws) -> bool {
        match self {
            Self::Spread => after.is_nowhere_worse_than(before),
            Self::Survival => after.risk() <= before.risk().max(group.risk_before_leave),
            Self::Nothing => true,
        }
    }
}

/// A node for a new replica, and the shard's flaws with it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Target {
    pub(crate) host: HostIx,
    pub(crate) flaws: Flaws,
}

impl Layout<'_> {
    pub(crate) fn flaws(&self, group: GroupIx) -> Flaws {
        self.flaws_after(group, None, None)
    }

    pub(crate) fn flaws_after(&self, group: GroupIx, from: Option<HostIx>, to: Option<HostIx>) -> Flaws {
        let group = &self.groups[group];
        self.flaws_of(group, &group.replicas, from, to)
    }

    /// The flaws that the group would have with these replicas, without `from` and with `to`.
    pub(crate) fn flaws_of(
        &self,
        group: &Group,
        replicas: &[HostIx],
        from: Option<HostIx>,
        to: Option<HostIx>,
    ) -> Flaws {
        let per_region = match self.settings.survive {
            Survive::Zone => usize::MAX,
            Survive::Region => ((group.wanted - 1) / 2).max(1),
        };
        let mut flaws = Flaws {
            away: group.wanted_at_home,
            ..Flaws::default()
        };
        let mut count = |host: HostIx, earlier: &[HostIx]| {
            let host = &self.hosts[host];
            let mut in_region = 0;
            for &other in earlier {
                if Some(other) != from {
                    in_region += usize::from(self.hosts[other].region == host.region);
                    flaws.zone_pairs += usize::from(self.hosts[other].zone == host.zone);
                }
            }
            flaws.region_excess += usize::from(in_region >= per_region);
            flaws.away = flaws.away.saturating_sub(usize::from(group.home == Some(host.region)));
        };
        for (position, &host) in replicas.iter().enumerate() {
            if Some(host) != from {
                count(host, &replicas[..position]);
            }
        }
        if let Some(to) = to {
            count(to, replicas);
        }
        flaws
    }

    /// Whether the move worsens none of the group's flaws. The answer is the same for all targets in a zone.
    pub(crate) fn keeps_spread(&self, group: GroupIx, from: HostIx, to: HostIx) -> bool {
        self.flaws_after(group, Some(from), Some(to))
            .is_nowhere_worse_than(self.flaws(group))
    }

    /// The node that should take over from `from`: the one that leaves the fewest flaws, and among these the emptiest.
    /// The node may have no free job slot: waiting for one saves a second move. `urgent` prefers a free slot to an
    /// emptier node, but not to fewer flaws.
    pub(crate) fn best_target(
        &self,
        group: GroupIx,
        from: Option<HostIx>,
        urgent: bool,
        allowed: impl Fn(Flaws) -> bool,
    ) -> Option<Target> {
        let mut best: Option<(Flaws, bool, f64, HostIx)> = None;
        for zone in &self.zones {
            let mut hosts = zone
                .iter()
                .copied()
                .filter(|host| self.accepts(*host, group))
                .peekable();
            let Some(&first) = hosts.peek() else { continue };
            // The flaws are the same for all nodes of a zone.
            let flaws = self.flaws_after(group, from, Some(first));
            if !allowed(flaws) || best.is_some_and(|best| best.0 < flaws) {
                continue;
            }
            for host in hosts {
                let waits = urgent && !self.has_job_slots(None, Some(host));
                let rank = (
                    flaws,
                    waits,
                    self.hosts[host].usage_with(&self.groups[group]).stored(),
                    host,
                );
                if best.is_none_or(|best| rank < best) {
                    best = Some(rank);
                }
            }
        }
        best.map(|(flaws, _, _, host)| Target { host, flaws })
    }
}
