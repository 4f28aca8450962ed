//! The cluster's version determines the formats of its log entries, rows and snapshots. It is a single number, which
//! the meta group stores and the shard map carries. The format number of a data directory has the same meaning.
//!
//! Each binary can read a range of versions, [`Formats::OURS`]. A node reports this range as build metadata in the
//! version of its binary, such as `0.1.0+formats.3-8`, when it registers. The founding nodes of a cluster are
//! members before they register, so at first their ranges are unknown.
//!
//! Code that writes a newer format first checks the cluster's version. The version is raised once every node can read
//! it, and never lowered.

use std::fmt;

/// The version of a new cluster. Once all founding nodes have registered, the cluster raises it by itself to the newest
/// version that they all support, unless a venue or a token exists by then. After that, only an operator raises it.
pub const INITIAL_VERSION: u32 = 3;

/// From this version on, the meta group may store the cluster's version in a row, and use the commands that this
/// version introduced.
pub const CLUSTER_VERSION: u32 = 4;

/// From this version on, shards accept probes: test bookings by which routers check whether a shard can be booked.
pub const PROBES: u32 = CLUSTER_VERSION;

/// From this version on, a node's data directory stores bookings separately from other rows.
pub const SEPARATE_BOOKINGS: u32 = 5;

/// From this version on, log entries name the second version of the rules (`rotunda_booking::command::Rules`), and may
/// contain operations that were introduced with it.
pub const RULES_V2: u32 = 6;

/// From this version on, token names and token limits apply to each museum network separately.
pub const NETWORK_TOKENS: u32 = RULES_V2;

/// From this version on, existing members take over the replicas of a removed node.
pub const PLACED_REPLICAS: u32 = RULES_V2;

/// From this version on, log entries name the third version of the rules, and may contain commands of orders. The
/// catalogues of venues may contain bundles, and settings for orders.
pub const ORDERS: u32 = 7;

/// From this version on, the meta group stores sessions and sign-in links.
pub const SESSIONS: u32 = ORDERS;

/// From this version on, staff can admit a visitor outside the window of the ticket.
pub const WAIVERS: u32 = ORDERS;

/// From this version on, shards store the positions of sinks, subscriptions and mail templates, and orders have events.
pub const RELAYS: u32 = ORDERS;

/// From this version on, the meta group stores zones, regions and jobs that move replicas, and has at most five voters.
pub const PLACEMENT: u32 = ORDERS;

/// From this version on, log entries name the fourth version of the rules, and may contain operations that were
/// introduced with it.
pub const RULES_V4: u32 = 8;

/// Former name of [`INITIAL_VERSION`].
#[deprecated(note = "renamed to `INITIAL_VERSION`")]
pub const BEFORE: u32 = INITIAL_VERSION;

/// Former name of [`SEPARATE_BOOKINGS`].
#[deprecated(note = "renamed to `SEPARATE_BOOKINGS`")]
pub const BOOKINGS_APART: u32 = SEPARATE_BOOKINGS;

/// Separates the release from the range in the version of a binary.
const METADATA: &str = "+formats.";

/// The range of cluster versions that a binary can read. It writes the format of the cluster's present version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Formats {
    /// The oldest version.
    pub oldest: u32,
    /// The newest version.
    pub newest: u32,
}

impl Formats {
    /// The range of this binary.
    pub const OURS: Self = Self {
        oldest: INITIAL_VERSION,
        newest: RULES_V4,
    };

    /// Assumed for a node that has not reported its range: only the oldest version, so the cluster's version is not
    /// raised beyond what the node may support.
    pub const UNSTATED: Self = Self {
        oldest: INITIAL_VERSION,
        newest: INITIAL_VERSION,
    };

    /// Parses the range from the version of a binary. An invalid range counts as [`Formats::UNSTATED`], so it never
    /// allows raising the cluster's version.
    #[must_use]
    pub fn of(version: &str) -> Self {
        let stated = version.split_once(METADATA).and_then(|(_, range)| {
            let (oldest, newest) = range.split_once('-')?;
            let (oldest, newest) = (oldest.parse().ok()?, newest.parse().ok()?);
            (oldest <= newest).then_some(Self { oldest, newest })
        });
        stated.unwrap_or(Self::UNSTATED)
    }

    /// Appends this range to a release, giving the version of a binary.
    #[must_use]
    pub fn stated_with(self, release: &str) -> String {
        format!("{release}{METADATA}{}-{}", self.oldest, self.newest)
    }

    /// Whether this binary can read a cluster of the given version.
    #[must_use]
    pub const fn reads(self, version: u32) -> bool {
        self.oldest <= version && version <= self.newest
    }
}

impl fmt::Display for Formats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.oldest == self.newest {
            write!(f, "{}", self.newest)
        } else {
            write!(f, "{} to {}", self.oldest, self.newest)
        }
    }
}

/// The release without the range, as `0.1.0`.
#[must_use]
pub fn release(version: &str) -> &str {
    version.split_once(METADATA).map_or(version, |(release, _)| release)
}

/// A node that cannot read a newer version, and so prevents raising the cluster's version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutdatedNode {
    /// Id of the node.
    pub node: u32,
    /// The release and its range; `None` if the node does not answer.
    pub runs: Option<(String, Formats)>,
}

impl fmt::Display for OutdatedNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.runs {
            Some((release, formats)) => write!(f, "node {} runs {release}, which reads {formats}", self.node),
            None => write!(f, "node {} has not reported its version", self.node),
        }
    }
}

/// Former name of [`OutdatedNode`].
#[deprecated(note = "renamed to `OutdatedNode`")]
pub type Behind = OutdatedNode;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_survives_the_version_string_and_an_invalid_one_counts_as_unknown() {
        let text = Formats::OURS.stated_with("0.1.0");
        assert_eq!(text, "0.1.0+formats.3-8");
        assert_eq!((Formats::of(&text), release(&text)), (Formats::OURS, "0.1.0"));
        for version in [
            "",
            "0.1.0",
            "0.1.0+formats.",
            "0.1.0+formats.9-4",
            "0.1.0+formats.4-x",
            "1+formats.-4",
        ] {
            assert_eq!(Formats::of(version), Formats::UNSTATED, "{version}");
        }
        assert_eq!(release("0.1.0"), "0.1.0");
    }

    #[test]
    fn a_range_reads_the_versions_between_its_ends() {
        let formats = Formats { oldest: 4, newest: 6 };
        assert_eq!(
            [3, 4, 6, 7].map(|version| formats.reads(version)),
            [false, true, true, false]
        );
    }
}
