//! Conditions that tests wait for: shards have leaders, the router is ready, replicas agree.

use std::time::{Duration, Instant};

use rotunda_protocol::client::ReplicaStatus;
use rotunda_protocol::version::INITIAL_VERSION;

use super::{Cluster, QUERY_TIMEOUT, http};
use crate::wait;

/// Entries that a replica under load may lag behind and still count as caught up.
const MAX_LAG: u64 = 100;

impl Cluster {
    /// Waits until every shard has a leader.
    ///
    /// # Panics
    /// If that does not happen in time, or a process exits by itself.
    pub async fn until_leaders_elected(&mut self) {
        let shards = self.settings.shards;
        wait::until("a leader for every shard", async || {
            self.assert_processes_run();
            let mut led = std::collections::BTreeSet::new();
            for (_, status) in self.statuses().await {
                led.extend(
                    status
                        .replicas
                        .iter()
                        .filter(|replica| replica.role == "leader")
                        .map(|replica| replica.shard),
                );
            }
            // The meta group, which stores the shard map, has the number 0.
            led.remove(&0);
            if led.len() as u64 >= shards {
                Ok(())
            } else {
                Err(format!("{} of {shards}: {led:?}", led.len()))
            }
        })
        .await;
    }

    /// Waits until a new cluster has raised its version. Its shards may have leaders before that.
    pub(super) async fn until_founded(&mut self) {
        wait::until("the version of the new cluster", async || {
            self.assert_processes_run();
            let map = self.client.map();
            // A cluster with a venue or a token keeps its version.
            let is_in_use = !map.venues().is_empty() || !map.tokens().is_empty();
            match map.cluster_version() > INITIAL_VERSION || is_in_use {
                true => Ok(()),
                false => Err(format!("{:?}", map.nodes())),
            }
        })
        .await;
    }

    /// Waits until the router reports that it is ready.
    ///
    /// # Panics
    /// If it does not become ready.
    pub async fn until_router_ready(&mut self) {
        wait::until("a ready router", async || {
            self.assert_processes_run();
            let answer = http()
                .get(format!("{}/readyz?verbose", self.router_admin()))
                .timeout(QUERY_TIMEOUT)
                .send()
                .await;
            match answer {
                Ok(response) if response.status().is_success() => Ok(()),
                Ok(response) => Err(format!(
                    "{}: {}",
                    response.status(),
                    response.text().await.unwrap_or_default()
                )),
                Err(error) => Err(error.to_string()),
            }
        })
        .await;
    }

    /// Waits until all replicas of every shard have applied the same index and have the same state hash. The
    /// replicas must be exactly those of the shard map: none is joining, and none is left over from a move.
    ///
    /// # Panics
    /// If they do not agree in time.
    pub async fn until_replicas_agree(&mut self) {
        let shards = self.shards();
        wait::until("equal state on all replicas of every shard", async || {
            self.assert_processes_run();
            for shard in &shards {
                let map = self.client.map();
                let listed = map.shard(*shard).map_or(&[][..], |info| &info.replicas);
                let replicas = self.replicas_of(*shard).await;
                let is_listed = |(node, replica): &(u32, ReplicaStatus)| {
                    replica.role != "learner"
                        && listed
                            .iter()
                            .any(|info| (info.node, info.id) == (*node, replica.replica))
                };
                // During a move the map lists the old replica and the new one.
                let is_moving = map.wanted(*shard).is_some_and(|wanted| listed.len() > wanted as usize);
                let as_listed = !is_moving && replicas.len() == listed.len() && replicas.iter().all(is_listed);
                let first = replicas
                    .first()
                    .map(|(_, replica)| (replica.applied, replica.state_hash));
                let equal = replicas
                    .iter()
                    .all(|(_, replica)| Some((replica.applied, replica.state_hash)) == first);
                // A new leader may still have to commit entries, and acknowledged commands may be among them.
                let leader = replicas.iter().find(|(_, replica)| replica.role == "leader");
                let led = leader.is_some_and(|(_, leader)| leader.applied == leader.last_log);
                if !as_listed || !equal || !led {
                    let shown: Vec<String> = replicas
                        .iter()
                        .map(|(node, r)| {
                            format!(
                                "node {node}: {} applied {} of {} hash {:02x?}",
                                r.role, r.applied, r.last_log, r.state_hash
                            )
                        })
                        .collect();
                    return Err(format!("shard {shard}: {}; the map has {listed:?}", shown.join(", ")));
                }
            }
            Ok(())
        })
        .await;
    }

    /// Waits until a restarted node has caught up: it reports that it is ready, and none of its replicas lags more than
    /// a hundred entries behind. Under load some lag always remains.
    ///
    /// # Panics
    /// If it does not catch up in time.
    pub async fn until_caught_up(&mut self, node: u32) {
        wait::until(&format!("node {node} to catch up"), async || {
            self.assert_processes_run();
            self.is_caught_up(node).await
        })
        .await;
    }

    /// Kills a node and restarts it. Returns the time from its restart until it has caught up.
    ///
    /// # Panics
    /// If it does not catch up in time.
    pub async fn time_to_recover(&mut self, node: u32) -> Duration {
        self.kill(node);
        let restarted = Instant::now();
        self.start_node(node);
        self.until_caught_up(node).await;
        restarted.elapsed()
    }

    /// Checks once whether a node has caught up: see [`Cluster::until_caught_up`].
    ///
    /// # Errors
    /// If it has not. The text says what is missing.
    pub async fn is_caught_up(&self, node: u32) -> Result<(), String> {
        let url = format!("http://{}/readyz?verbose", self.admin(node));
        let answer = http()
            .get(url)
            .timeout(QUERY_TIMEOUT)
            .send()
            .await
            .map_err(|error| error.to_string())?;
        if !answer.status().is_success() {
            return Err(answer.text().await.unwrap_or_default());
        }
        let statuses = self.statuses().await;
        let newest = |shard: u64| {
            let replicas = statuses.iter().flat_map(|(_, status)| &status.replicas);
            replicas
                .filter(|replica| replica.shard == shard)
                .map(|replica| replica.applied)
                .max()
                .unwrap_or(0)
        };
        let (_, own) = statuses
            .iter()
            .find(|(id, _)| *id == node)
            .ok_or("it does not answer")?;
        match own
            .replicas
            .iter()
            .find(|replica| newest(replica.shard) > replica.applied + MAX_LAG)
        {
            Some(late) => Err(format!(
                "shard {}: {} of {}",
                late.shard,
                late.applied,
                newest(late.shard)
            )),
            None => Ok(()),
        }
    }
}
