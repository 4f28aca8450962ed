//! Reads counters from the metrics pages of a cluster's processes.

use std::collections::BTreeMap;

use rotunda_chaos::cluster::{Cluster, metrics_page};

use super::inventory::BenchError;

/// The value of a counter on each node, summed over its labels.
///
/// # Errors
/// If a node does not return its page.
pub(super) async fn per_node(cluster: &Cluster, counter: &str) -> Result<BTreeMap<u32, u64>, BenchError> {
    let mut counts = BTreeMap::new();
    for node in cluster.nodes() {
        let admin = format!("http://{}", cluster.admin(node));
        counts.insert(node, of_process(&admin, counter).await?);
    }
    Ok(counts)
}

/// The value of a counter of the process with this admin address, summed over its labels. `counter` may end with
/// labels, as in `name{reason="x"}`; then only that sample counts.
///
/// # Errors
/// If the process does not return its page.
pub(super) async fn of_process(admin: &str, counter: &str) -> Result<u64, BenchError> {
    let page = metrics_page(admin).await.map_err(BenchError::new)?;
    Ok(sum(&page, counter))
}

/// How much the counter of each node has grown between two calls of [`per_node`].
pub(super) fn growth(before: &BTreeMap<u32, u64>, after: &BTreeMap<u32, u64>) -> BTreeMap<u32, u64> {
    let grown = after.iter().map(|(node, count)| {
        let before = before.get(node).copied().unwrap_or(0);
        (*node, count.saturating_sub(before))
    });
    grown.collect()
}

/// Lines with the number of queries that reached each node, and its role for the shard that `leader` leads.
pub(super) fn describe_queries(queries: &BTreeMap<u32, u64>, leader: u32) -> String {
    let lines = queries.iter().map(|(node, count)| {
        let role = if *node == leader { "leader" } else { "follower" };
        format!("queries that reached node {node} ({role}): {count}\n")
    });
    lines.collect()
}

fn sum(page: &str, counter: &str) -> u64 {
    let samples = page.lines().filter_map(|line| {
        let rest = line.strip_prefix(counter)?;
        let (labels, count) = rest.rsplit_once(' ')?;
        let whole_name = labels.is_empty() || labels.starts_with('{');
        whole_name.then(|| count.parse::<u64>().ok()).flatten()
    });
    samples.sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn samples_of_one_counter_are_summed() {
        let page = "# TYPE queries counter\nqueries{shard=\"1\"} 3\nqueries{shard=\"2\"} 4\nqueries_failed 5\n";
        assert_eq!(sum(page, "queries"), 7);
        assert_eq!(sum(page, "queries{shard=\"2\"}"), 4);
        assert_eq!(sum(page, "queries_failed"), 5);
        assert_eq!(sum(page, "unknown"), 0);
    }
}
