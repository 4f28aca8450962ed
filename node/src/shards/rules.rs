//! Maps versions of the booking rules to versions of the cluster: for the leader, which names the rules of an entry,
//! and for the gRPC service, which refuses commands that older replicas could not read.

use rotunda_booking::command::Rules;
use rotunda_protocol::version;

/// The cluster version that introduced these rules. `None` if every cluster has them.
pub(crate) const fn first_version(rules: Rules) -> Option<u32> {
    match rules {
        Rules::V1 => None,
        Rules::V2 => Some(version::RULES_V2),
        Rules::V3 => Some(version::ORDERS),
        Rules::V4 => Some(version::RULES_V4),
    }
}

/// The newest rules that a cluster of this version may write.
pub(crate) fn newest_in(cluster_version: u32) -> Rules {
    let mut newest_first = (1..=Rules::NEWEST as u8).rev().filter_map(Rules::of);
    newest_first
        .find(|rules| first_version(*rules) <= Some(cluster_version))
        .unwrap_or(Rules::V1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn released_versions_keep_their_rules() {
        let expected = [Rules::V1, Rules::V1, Rules::V1, Rules::V2, Rules::V3];
        assert_eq!([3, 4, 5, 6, 7].map(newest_in), expected);
    }
}
