//! How log messages name shards, nodes and times.

/// Id of the meta group, the Raft group that stores the shard map.
const META: u64 = 0;

/// Formats ids as a list, joining consecutive ones: `1-3, 5 and 7`.
#[must_use]
pub fn list(ids: impl IntoIterator<Item = u64>) -> String {
    let mut runs: Vec<(u64, u64)> = Vec::new();
    for id in ids {
        match runs.last_mut() {
            Some((_, last)) if *last + 1 == id => *last = id,
            _ => runs.push((id, id)),
        }
    }
    let parts: Vec<String> = runs
        .into_iter()
        .flat_map(|(first, last)| match last - first {
            0 => vec![first.to_string()],
            1 => vec![first.to_string(), last.to_string()],
            _ => vec![format!("{first}-{last}")],
        })
        .collect();
    match parts.split_last() {
        Some((last, [])) => last.clone(),
        Some((last, others)) => format!("{} and {last}", others.join(", ")),
        None => String::new(),
    }
}

/// Names Raft groups: `shard 3`, `shards 1-8`, `the meta group`, or `the meta group and shards 1-8`. The ids must be
/// sorted.
#[must_use]
pub fn groups(ids: &[u64]) -> String {
    match ids {
        [only] if *only == META => "the meta group".to_owned(),
        [only] => format!("shard {only}"),
        [first, shards @ ..] if *first == META => format!("the meta group and {}", groups(shards)),
        _ => format!("shards {}", list(ids.iter().copied())),
    }
}

/// Names nodes: `node 3` or `nodes 1 and 2`.
#[must_use]
pub fn nodes(ids: impl IntoIterator<Item = u32>) -> String {
    let ids: Vec<u64> = ids.into_iter().map(u64::from).collect();
    let plural = if ids.len() == 1 { "" } else { "s" };
    format!("node{plural} {}", list(ids))
}

/// Formats a timestamp as the time of day in UTC, like the timestamps of the log.
#[must_use]
pub fn time_of_day(ms: i64) -> String {
    let seconds = ms.div_euclid(1_000).rem_euclid(24 * 60 * 60);
    format!("{:02}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn consecutive_ids_become_a_range() {
        assert_eq!(groups(&[0]), "the meta group");
        assert_eq!(groups(&[3]), "shard 3");
        assert_eq!(groups(&[1, 2]), "shards 1 and 2");
        assert_eq!(groups(&[0, 3]), "the meta group and shard 3");
        assert_eq!(groups(&[1, 2, 3, 5, 7, 8, 9]), "shards 1-3, 5 and 7-9");
        assert_eq!(nodes([1]), "node 1");
        assert_eq!(nodes([1, 2, 3]), "nodes 1-3");
    }

    #[test]
    fn a_time_of_day_is_in_utc() {
        assert_eq!(time_of_day(1_797_948_842_999), "14:14:02");
    }
}
