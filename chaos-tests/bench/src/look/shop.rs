//! `rotunda-bench shop`: wrk requests the shop's busiest page, the form with a month and the times of a day, compressed
//! as a browser does. First all visitors request the same page, which the router caches. Then each request has other
//! numbers of people, so that the router renders and compresses every page.

use std::collections::BTreeMap;

use rotunda_chaos::traffic::day;
use serde::Serialize;

use super::{Endpoint, Options, ServerStats, VENUE, start_cluster, until_served_from_stream, wrk};
use crate::counters;
use crate::inventory::BenchError;

/// Lua that wrk runs for each request.
const COMPRESSED: &str = r#"wrk.headers["accept-encoding"] = "gzip""#;

/// Lua that gives each request another party: 65,536 different ones, more than a router serves while it keeps a page.
const OTHER_PARTY: &str = r#"
  path, party = path or wrk.path, (party or 0) + 1
  wrk.path = string.format("%s?n.adult=%d&n.youth=%d&n.child=%d&n.senior=%d", path,
    party % 16, math.floor(party / 16) % 16, math.floor(party / 256) % 16, math.floor(party / 4096) % 16)"#;

/// Results of the benchmark.
#[derive(Clone, Debug, Serialize)]
pub struct Outcome {
    /// The cached page, and the pages that were rendered for each request.
    pub pages: Vec<ServerStats>,
    /// Queries that reached each node during both measurements.
    pub queries: BTreeMap<u32, u64>,
    /// The node that leads the museum's shard.
    pub leader: u32,
}

impl Outcome {
    /// The results as a table.
    #[must_use]
    pub fn text(&self) -> String {
        let mut text = format!(
            "{:<10} {:>9} {:>9} {:>9} {:>7} {:>7}\n",
            "", "pages/s", "p50 us", "p99 us", "cores", "failed"
        );
        for pages in &self.pages {
            text.push_str(&format!(
                "{:<10} {:>9.0} {:>9} {:>9} {:>7.2} {:>7}\n",
                pages.name, pages.rate, pages.p50_us, pages.p99_us, pages.cores, pages.failed
            ));
        }
        text + "\n" + &counters::describe_queries(&self.queries, self.leader)
    }

    /// True if pages were served and no request failed.
    #[must_use]
    pub fn is_sound(&self) -> bool {
        self.pages.iter().all(|pages| pages.failed == 0 && pages.answered > 0)
    }
}

/// Measures the cached page, then rendered ones.
///
/// # Errors
/// If the museum's availability cannot be read, or wrk is missing.
///
/// # Panics
/// If the cluster does not start, or a process exits.
pub async fn measure(options: &Options, progress: impl Fn(&str)) -> Result<Outcome, BenchError> {
    let mut testbed = start_cluster(options).await?;
    let cluster = &mut testbed.cluster;
    let availability = format!("/v1/venues/{VENUE}/availability?from={0}&to={0}", day(1));
    until_served_from_stream(cluster, &availability).await?;
    // Next month's first day with free places: the page has a whole month and the times of a whole day.
    let month = day(32)[.."2027-01".len()].to_owned();
    let before = counters::per_node(cluster, "rotunda_queries_total").await?;
    let mut pages = Vec::new();
    for (name, lua) in [("cached", ""), ("rendered", OTHER_PARTY)] {
        progress(&format!("{name} pages"));
        let endpoint = Endpoint {
            name: name.to_owned(),
            address: cluster.http_address(),
            path: format!("/shop/en/{VENUE}/general/{month}"),
            pids: vec![cluster.router().pid()],
        };
        let each_request = format!("{COMPRESSED}{lua}");
        let measured = wrk::measure_with(options, &endpoint, cluster.folder(), &each_request).await;
        pages.push(measured.map_err(BenchError::new)?);
    }
    let after = counters::per_node(cluster, "rotunda_queries_total").await?;
    cluster.assert_processes_run();
    Ok(Outcome {
        pages,
        queries: counters::growth(&before, &after),
        leader: cluster.leader_of(cluster.shard_of(VENUE).await).await,
    })
}
