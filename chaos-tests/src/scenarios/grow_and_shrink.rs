//! The scenario `grow-and-shrink`: under load, nodes are added and the shards spread over them; then as many nodes
//! leave, the oldest among them. While jobs move replicas, leaders of moving shards and of the meta group are killed.
//!
//! Besides the invariants, the scenario demands that replicas move, that every job ends within [`JOBS_END_WITHIN`] of
//! the last fault, and that the p99 of holds stays within [`MAX_SLOWDOWN`] times that of the undisturbed cluster, from
//! the start of the first new node until the last leaving one is removed. [`run`](super::run) demands that no request
//! fails.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use rotunda_protocol::proto::placement::{DescribeReply, Step};

use super::context::ScenarioContext;
use super::distribution::Distribution;
use super::fault::Fault;
use super::run::Plan;
use crate::cluster::OPERATOR;
use crate::wait::{self, TIMEOUT};

/// Log entries that replicas keep: few, so that new replicas begin with a snapshot, but those of some seconds, so that
/// the audit reads each entry before it is purged.
pub(super) const KEPT_LOG_ENTRIES: u64 = 500;
/// The hot shard grows by about a tenth of this for each visitor and second. See [`snapshot_rate`].
const SNAPSHOT_RATE_PER_VISITOR: usize = 16 * 1024;
/// Holds that are answered within this time after a kill are left out of the p99. With the timing of this scenario an
/// election starts 750 to 1,000 ms after the last heartbeat, so a failover fits in, also if it takes a second election.
const FAILOVER: Duration = Duration::from_secs(2);
/// The p99 of holds may be this many times the undisturbed one.
const MAX_SLOWDOWN: u32 = 2;
/// The p99 of fewer holds depends on less than five of them, and is not judged.
const MIN_HOLDS: usize = 500;
/// Interval between checks whether jobs have ended. More frequent queries would disturb the measurement.
const JOBS_POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How soon after the last fault all jobs have to end.
const JOBS_END_WITHIN: Duration = Duration::from_secs(60);
/// Minimum time for which the undisturbed latency is measured.
const UNDISTURBED: Duration = Duration::from_secs(15);
/// Leaders that are killed while the cluster grows, and again while it shrinks, unless the jobs end before.
const KILLS_PER_PHASE: usize = 2;
/// A kill follows this many milliseconds after a job was seen, so that it hits any step of the job.
const KILL_DELAY_MS: std::ops::Range<u64> = 0..250;

/// The nodes' `--snapshot-rate`, at which a move of the hot shard takes some seconds. The shards are small, so at the
/// default rate nearly all jobs would end within [`FAILOVER`] after a kill, and no hold during a move would count.
pub(super) fn snapshot_rate(plan: &Plan) -> usize {
    SNAPSHOT_RATE_PER_VISITOR * plan.visitors * plan.times as usize
}

/// The kind of leader to kill.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Victim {
    /// The leader of a shard with an open job.
    ShardLeader,
    MetaLeader,
}

/// A kill of a leader.
struct Kill {
    at: Instant,
    victim: Victim,
}

/// One cycle of the scenario.
struct Cycle<'a> {
    context: &'a mut ScenarioContext,
    random: fastrand::Rng,
    kills: Vec<Kill>,
    /// The longest time from a request or the last fault until all jobs had ended.
    slowest_jobs: Duration,
}

/// Runs one cycle.
pub(super) async fn run(context: &mut ScenarioContext) -> Result<(), String> {
    let began = Instant::now();
    if !context.plan.quick {
        context.keep_for(UNDISTURBED).await;
        wait_for_purge(context).await?;
    }
    context.wait_for_holds(20).await?;
    let undisturbed = Distribution::of(&latencies(&context.recorder.holds_since(began), &[]));
    let last_job = context.nemesis.cluster.placement().await?.jobs.last().map(|job| job.id);
    let snapshots_before = context.snapshots_installed();

    let disturbed_from = Instant::now();
    let mut cycle = Cycle {
        random: fastrand::Rng::with_seed(context.plan.seed.wrapping_add(u64::from(context.cycle))),
        context,
        kills: Vec::new(),
        slowest_jobs: Duration::ZERO,
    };
    let (first, second) = match cycle.random.bool() {
        true => (Victim::ShardLeader, Victim::MetaLeader),
        false => (Victim::MetaLeader, Victim::ShardLeader),
    };
    let added = cycle.grow([first, second]).await?;
    let left = cycle.shrink(added.len(), [second, first]).await?;
    // The removed nodes need some seconds to notice it. Nothing moves in that time, so it does not count.
    let (holds, took) = (
        cycle.context.recorder.holds_since(disturbed_from),
        disturbed_from.elapsed(),
    );
    let kills: Vec<Instant> = cycle.kills.iter().map(|kill| kill.at).collect();
    cycle.judge_latency(&undisturbed, &Distribution::of(&latencies(&holds, &kills)));
    cycle.wait_until_left(&left).await?;

    let jobs = cycle.context.nemesis.cluster.placement().await?.jobs;
    let jobs = jobs.iter().filter(|job| Some(job.id) > last_job);
    let (done, cancelled): (Vec<_>, Vec<_>) = jobs.partition(|job| job.step() == Step::Done);
    let snapshots = cycle.context.snapshots_installed() - snapshots_before;
    let killed = |victim| cycle.kills.iter().filter(|kill| kill.victim == victim).count();
    let (of_shards, of_meta) = (killed(Victim::ShardLeader), killed(Victim::MetaLeader));
    let remark = format!(
        "nodes {added:?} joined and nodes {left:?} left in {:.0} s: {} jobs done, {} cancelled, {snapshots} snapshots \
         installed; leaders killed: {of_shards} of moving shards, {of_meta} of the meta group; the jobs ended at most \
         {:.1} s after the last fault",
        took.as_secs_f64(),
        done.len(),
        cancelled.len(),
        cycle.slowest_jobs.as_secs_f64(),
    );
    context.remarks.push(remark);
    if snapshots == 0 && !context.plan.quick {
        context.problems.push("no replica began with a snapshot".to_owned());
    }
    if of_shards == 0 || of_meta == 0 {
        let problem = "the jobs ended before leaders of a shard and of the meta group were killed";
        context.problems.push(problem.to_owned());
    }
    Ok(())
}

/// Waits until all replicas of the hot venue's shard have purged the beginning of their log. Each replica does so at most every
/// half minute.
async fn wait_for_purge(context: &ScenarioContext) -> Result<(), String> {
    let cluster = &context.nemesis.cluster;
    let deadline = Instant::now() + 3 * TIMEOUT;
    while Instant::now() < deadline {
        let replicas = cluster.replicas_of(context.shard).await;
        if replicas.iter().all(|(_, replica)| replica.purged > 0) {
            return Ok(());
        }
        // Frequent queries would disturb the measurement.
        context.keep_for(Duration::from_secs(1)).await;
    }
    Err(format!(
        "shard {} has too few log entries for a purge; use more --visitors",
        context.shard
    ))
}

/// The latencies of holds, given as the time of the response and the latency, without those that were answered within
/// [`FAILOVER`] after a kill. A hold that waits beyond that time counts with its whole latency.
fn latencies(holds: &[(Instant, Duration)], kills: &[Instant]) -> Vec<Duration> {
    let is_excused = |answered: &Instant| kills.iter().any(|kill| (*kill..*kill + FAILOVER).contains(answered));
    let counted = holds.iter().filter(|(answered, _)| !is_excused(answered));
    counted.map(|(_, latency)| *latency).collect()
}

fn has_open_job(placement: &DescribeReply) -> bool {
    placement.jobs.iter().any(|job| job.ended_at == 0)
}

/// True if nothing is left to do.
fn is_settled(placement: &DescribeReply) -> bool {
    !placement.balancing_once && !has_open_job(placement) && placement.nodes.iter().all(|node| !node.leaving)
}

impl Cycle<'_> {
    /// Adds nodes and spreads the shards over them. Returns the new nodes.
    async fn grow(&mut self, victims: [Victim; KILLS_PER_PHASE]) -> Result<Vec<u32>, String> {
        let plan = &self.context.plan;
        let cluster = &mut self.context.nemesis.cluster;
        let mut added = Vec::new();
        for _ in plan.nodes..plan.grow_to {
            added.push(cluster.add_node("").await);
        }
        let deadline = (Instant::now() + TIMEOUT).into();
        let requested = cluster.client().balance_once(true, OPERATOR, deadline).await;
        requested.map_err(|error| format!("the balancer does not start: {error}"))?;
        let placement = self.kill_until_settled(victims).await?;
        let replicas: Vec<(u32, u32)> = placement.nodes.iter().map(|node| (node.id, node.replicas)).collect();
        match replicas.iter().any(|(node, count)| added.contains(node) && *count > 0) {
            true => self.context.remarks.push(format!("replicas by node: {replicas:?}")),
            false => return Err(format!("the balancer moved nothing; replicas by node: {replicas:?}")),
        }
        Ok(added)
    }

    /// Lets `count` nodes leave together: the oldest and random others. Returns them once they are removed.
    async fn shrink(&mut self, count: usize, victims: [Victim; KILLS_PER_PHASE]) -> Result<Vec<u32>, String> {
        let cluster = &mut self.context.nemesis.cluster;
        let mut leaving = cluster.nodes();
        self.random.shuffle(&mut leaving[1..]);
        leaving.truncate(count);
        cluster.until_reported().await;
        cluster.leave(&leaving).await?;
        self.kill_until_settled(victims).await?;
        Ok(leaving)
    }

    /// Waits until the removed nodes have exited, and checks that every shard is on the others.
    async fn wait_until_left(&mut self, left: &[u32]) -> Result<(), String> {
        let cluster = &mut self.context.nemesis.cluster;
        for node in left {
            wait::try_until("nodes to leave", TIMEOUT, async || cluster.check_left(*node)).await?;
        }
        let staying: BTreeSet<u32> = cluster.nodes().into_iter().collect();
        let placement = cluster.placement().await?;
        let mut shards = placement.shards.iter();
        match shards.find(|shard| shard.nodes.iter().copied().collect::<BTreeSet<u32>>() != staying) {
            Some(shard) => Err(format!("nodes {staying:?} stay, but a shard is elsewhere: {shard:?}")),
            None => Ok(()),
        }
    }

    /// Kills these leaders in turn while jobs are open, then waits until nothing is left to do.
    async fn kill_until_settled(&mut self, victims: [Victim; KILLS_PER_PHASE]) -> Result<DescribeReply, String> {
        let mut since = Instant::now();
        for victim in victims {
            if let Some(node) = self.find(victim).await? {
                since = Instant::now();
                self.kills.push(Kill { at: since, victim });
                self.kill_and_restart(node).await?;
            }
        }
        let cluster = &self.context.nemesis.cluster;
        let remaining = JOBS_END_WITHIN.saturating_sub(since.elapsed());
        let settled = wait::try_until("all jobs to end after the last fault", remaining, async || {
            tokio::time::sleep(JOBS_POLL_INTERVAL).await;
            let placement = cluster.placement().await?;
            match is_settled(&placement) {
                true => Ok(placement),
                false => Err(format!("{placement:?}")),
            }
        });
        let placement = settled.await?;
        self.slowest_jobs = self.slowest_jobs.max(since.elapsed());
        Ok(placement)
    }

    /// Waits for an open job, then for a random time, and returns the node to kill. `None` if all jobs have ended.
    async fn find(&mut self, victim: Victim) -> Result<Option<u32>, String> {
        let (cluster, random) = (&self.context.nemesis.cluster, &mut self.random);
        wait::try_until("a job with a leader to kill", JOBS_END_WITHIN, async || {
            let placement = cluster.placement().await?;
            if is_settled(&placement) {
                return Ok(None);
            }
            let moving = placement.shards.iter().filter(|shard| shard.job != 0);
            let moving: Vec<u64> = moving.map(|shard| shard.id).collect();
            let shard = random.choice(moving).ok_or_else(|| format!("{placement:?}"))?;
            tokio::time::sleep(Duration::from_millis(random.u64(KILL_DELAY_MS))).await;
            let group = if victim == Victim::MetaLeader { 0 } else { shard };
            let node = cluster.leader_of(group).await;
            // A leaving node without replicas may be about to exit. Killed and started again, it would wait like a new
            // node instead.
            let listed = placement.nodes.iter().find(|listed| listed.id == node);
            match listed.is_some_and(|listed| !listed.leaving || listed.replicas > 0) {
                true => Ok(Some(node)),
                false => Err(format!("node {node} leads group {group}, and has almost left")),
            }
        })
        .await
    }

    /// Kills a node, and starts it again when others lead all groups.
    async fn kill_and_restart(&mut self, node: u32) -> Result<(), String> {
        let kill = self.context.begin(Fault::Kill(node)).await?;
        self.context.wait_for_next_booking().await?;
        let cluster = &mut self.context.nemesis.cluster;
        cluster.until_leaders_elected().await;
        cluster.leader_of(0).await;
        self.context.end(kill).await?;
        // The next kill must leave a majority of every group.
        let cluster = &mut self.context.nemesis.cluster;
        wait::try_until(
            &format!("node {node} to catch up or leave"),
            TIMEOUT,
            async || match cluster.has_left(node) {
                true => Ok(()),
                false => cluster.is_caught_up(node).await,
            },
        )
        .await
    }

    fn judge_latency(&mut self, undisturbed: &Distribution, disturbed: &Distribution) {
        let plan = &self.context.plan;
        let p99 = |holds: &Distribution| holds.percentile(99).filter(|_| holds.count() >= MIN_HOLDS);
        let (Some(before), Some(during)) = (p99(undisturbed), p99(disturbed)) else {
            let text = format!(
                "too few holds for a p99: {} undisturbed and {} while the cluster grew and shrank; {MIN_HOLDS} are needed",
                undisturbed.count(),
                disturbed.count(),
            );
            // Earlier cycles have smaller shards, so their moves are shorter.
            return match !plan.quick && self.context.cycle + 1 == plan.times {
                true => self.context.problems.push(format!("{text}; use more --visitors")),
                false => self.context.remarks.push(text),
            };
        };
        let text = format!(
            "p99 of holds: {before:.1?} undisturbed ({} holds), {during:.1?} while the cluster grew and shrank ({} holds), \
             without those answered within {FAILOVER:?} after a kill ({})",
            undisturbed.count(),
            disturbed.count(),
            plan.timing(),
        );
        if during > before * MAX_SLOWDOWN && !plan.quick {
            let problem = format!("holds became more than {MAX_SLOWDOWN} times slower; {text}");
            self.context.problems.push(problem);
        } else {
            self.context.remarks.push(text);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_holds_that_are_answered_soon_after_a_kill_are_left_out() {
        let (began, ms) = (Instant::now(), Duration::from_millis);
        let holds = [(900, 5), (1_400, 450), (3_100, 2_050), (3_200, 7)];
        let holds = holds.map(|(answered, latency)| (began + ms(answered), ms(latency)));
        assert_eq!(latencies(&holds, &[began + ms(1_000)]), [5, 2_050, 7].map(ms));
    }
}
