//! The uptime probes of a real router, which book and release a place in each shard. They succeed for every shard, fail
//! for one that loses its quorum, and succeed again later. Visitors do not see them, and neither events, ledgers nor
//! the count of tickets contain them.

use std::collections::BTreeMap;

use rotunda_chaos::cluster::{Cluster, MERIDIAN};
use rotunda_chaos::visitor::{Request, Visitor};
use rotunda_chaos::{traffic, wait};
use rotunda_metrics::router;

use crate::day;

/// Values of a metric of the router, summed by the value of a label.
async fn samples(cluster: &Cluster, metric: &str, label: &str) -> Result<BTreeMap<String, f64>, String> {
    let page = cluster.router_metrics().await?;
    let samples = page.lines().filter_map(|line| {
        let (labels, value) = line.strip_prefix(metric)?.strip_prefix('{')?.split_once("} ")?;
        let (_, rest) = labels.split_once(&format!("{label}=\""))?;
        let (name, _) = rest.split_once('"')?;
        Some((name.to_owned(), value.parse::<f64>().ok()?))
    });
    let mut summed = BTreeMap::new();
    for (name, value) in samples {
        *summed.entry(name).or_default() += value;
    }
    Ok(summed)
}

async fn until_success(cluster: &Cluster, wanted: &[(&str, f64)]) {
    wait::until(&format!("results of probes to be {wanted:?}"), async || {
        let success = samples(cluster, router::PROBE_SUCCESS.name, "shard").await?;
        let as_wanted = wanted.iter().all(|(shard, value)| success.get(*shard) == Some(value));
        if as_wanted { Ok(()) } else { Err(format!("{success:?}")) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_shard_without_a_quorum_cannot_be_booked_and_the_others_can() {
    // Shard 1 is on nodes 1, 2 and 3, shard 2 on nodes 2, 3 and 4, and the meta group on all five.
    let mut cluster = Cluster::builder()
        .nodes(5)
        .shards(2)
        .router_flags("--probe-interval 300ms --probe-timeout 1s")
        .start()
        .await;
    until_success(&cluster, &[("1", 1.0), ("2", 1.0)]).await;
    // Just after the founding, a leader that has not heard of the cluster's version yet refuses a probe.
    let before = samples(&cluster, router::PROBE_ATTEMPTS.name, "outcome").await.unwrap();
    cluster.kill(1);
    cluster.kill(2);
    until_success(&cluster, &[("1", 0.0), ("2", 1.0)]).await;
    let outcomes = samples(&cluster, router::PROBE_ATTEMPTS.name, "outcome").await.unwrap();
    assert!(outcomes["unavailable"] + outcomes["unknown"] > 0.0, "{outcomes:?}");
    assert_eq!(
        outcomes["wrong"] + outcomes["refused"],
        before["refused"],
        "{outcomes:?}"
    );
    cluster.start_node(1);
    cluster.start_node(2);
    until_success(&cluster, &[("1", 1.0), ("2", 1.0)]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn probes_are_invisible_to_users() {
    let mut cluster = Cluster::builder().router_flags("--probe-interval 100ms").start().await;
    cluster.import(MERIDIAN).await;
    let visitor = Visitor::new(&cluster.http_url());
    let before = traffic::offers(&visitor, &day(2), &day(2)).await.len();
    // Number of successful probes.
    let rounds = async || {
        let outcomes = samples(&cluster, router::PROBE_ATTEMPTS.name, "outcome")
            .await
            .unwrap_or_default();
        outcomes.get("ok").copied().unwrap_or_default()
    };
    let first = rounds().await;
    wait::until("a hundred more probes", async || {
        let now = rounds().await;
        if now >= first + 100.0 {
            Ok(())
        } else {
            Err(format!("{now}"))
        }
    })
    .await;
    assert_eq!(traffic::offers(&visitor, &day(2), &day(2)).await.len(), before);
    let venues: Vec<String> = cluster
        .client()
        .map()
        .venues()
        .iter()
        .map(|venue| venue.slug.clone())
        .collect();
    let operator = visitor.with_token(cluster.token());
    for venue in &venues {
        let events = operator
            .send(&Request::get(format!("/v1/events?venue={venue}&limit=100")))
            .await
            .unwrap();
        assert!(events.is_success(), "{events:?}");
        let ledger = operator
            .send(&Request::get(format!("/v1/venues/{venue}/ledger?limit=100")))
            .await
            .unwrap();
        assert!(ledger.is_success(), "{ledger:?}");
        for (what, answer) in [("event", &events), ("ledger", &ledger)] {
            let lists = answer.json();
            let lists = lists.as_object().unwrap().values().filter_map(|value| value.as_array());
            assert_eq!(lists.map(Vec::len).sum::<usize>(), 0, "{what}s of {venue}: {answer:?}");
        }
    }
    let sold = samples(&cluster, router::TICKETS_ISSUED.name, "venue").await.unwrap();
    assert!(sold.is_empty(), "{sold:?}");
    // On a slow machine the probes leave no moment in which all shards are at rest.
    cluster.kill_router();
    cluster.until_replicas_agree().await;
}
