//! `rotunda balance`: shows the balancer's plan, or makes the cluster carry it out once. `rotunda node balance`, which
//! needs no particular cluster version and transfers only leaderships, is in `nodes::balance`.

use rotunda_protocol::proto::placement::{DescribeReply, Job, PlanBalanceReply, PlannedMove, Reason};
use serde_json::{Value, json};

use super::{Check, Cluster, deadline, is_done, is_open, json, operator, settings, text};
use crate::args::Output;
use crate::args::placement::BalanceArguments;
use crate::failure::Failure;
use crate::nodes::call_failure;
use crate::say;

/// Runs the command.
pub(crate) async fn run(arguments: BalanceArguments) -> Result<(), Failure> {
    let cluster = Cluster::connect(&arguments.access.nodes, arguments.access.output).await?;
    let report = match arguments {
        BalanceArguments { once: true, wait, .. } => once(&cluster, wait.seconds).await?,
        BalanceArguments { stop: true, .. } => stop(&cluster).await?,
        BalanceArguments { .. } => dry_run(&cluster).await?,
    };
    match cluster.output {
        Output::Table => say!("{}", report.text),
        Output::Json => say!("{:#}", report.json),
    }
    Ok(())
}

/// A result in both output formats.
pub(crate) struct Report {
    pub(crate) text: String,
    pub(crate) json: Value,
}

async fn dry_run(cluster: &Cluster) -> Result<Report, Failure> {
    let plan = cluster.client.plan_balance(deadline()).await;
    let plan = plan.map_err(|error| call_failure("planning", &error))?;
    Ok(Report {
        text: plan_text(&plan, &cluster.command("balance --once")),
        json: json::plan(&plan),
    })
}

fn plan_text(plan: &PlanBalanceReply, apply: &str) -> String {
    let (before, after) = (text::percent(plan.busiest_before), text::percent(plan.busiest_after));
    if plan.replicas.is_empty() && plan.leaders.is_empty() {
        // The plan may be empty only because a node does not answer.
        let text = format!("busiest node {before}\nThere is nothing to move. {}", plan.paused);
        return text.trim_end().to_owned();
    }
    let mut headline = format!("busiest node {before} -> {after}");
    if !plan.replicas.is_empty() {
        let bytes = text::size(plan.replicas.iter().map(|planned| planned.bytes).sum());
        headline += &format!(", {bytes} to copy, about {}", text::rough_duration(plan.seconds.max(1)));
    }
    let row = |kind: &str, planned: &PlannedMove, size: String| {
        let why = match planned.reason() {
            Reason::Balance => String::new(),
            other => text::reason(other),
        };
        let (shard, route) = (
            format!("shard {}", planned.shard),
            text::route(planned.from, planned.to),
        );
        [kind.to_owned(), shard, route, size, why]
    };
    let replicas = (plan.replicas.iter()).map(|planned| row("replica", planned, text::size(planned.bytes)));
    let leaders = plan.leaders.iter().map(|planned| row("leader", planned, String::new()));
    let mut lines = vec![headline];
    lines.extend(text::columns(&replicas.chain(leaders).collect::<Vec<_>>()));
    if !plan.paused.is_empty() {
        lines.push(format!("Not automatic: {}", plan.paused));
    }
    lines.push(format!("Nothing was changed. To apply it: {apply}"));
    lines.join("\n")
}

/// Whether the balancer started the job, as opposed to an operator, a repair or a leave.
pub(super) fn is_balancers(job: &Job) -> bool {
    matches!(job.reason(), Reason::Balance | Reason::Survival | Reason::Home)
}

/// Waits until the meta group's leader has a report of a node that was just added. Before that, the balancer would
/// find nothing to move there.
pub(crate) async fn wait_for_report(cluster: &Cluster, id: u32, seconds: u64) -> Result<(), Failure> {
    let check = |state: &DescribeReply| match state.nodes.iter().find(|node| node.id == id) {
        Some(node) if !node.answers || node.capacity == 0 => Check::Pending(format!("node {id} has not reported yet")),
        _ => Check::Ended,
    };
    cluster.wait(seconds, &|_| false, &check).await.map(drop)
}

/// Balances once, and waits for at most `seconds`.
pub(crate) async fn once(cluster: &Cluster, seconds: u64) -> Result<Report, Failure> {
    let before = cluster.describe().await?;
    let started = cluster.client.balance_once(true, &operator(), deadline()).await;
    started.map_err(|error| cluster.change_failure("starting the balancer", &error, "placement"))?;
    if seconds == 0 {
        return Ok(Report {
            text: format!(
                "The cluster is balancing. To watch it: {}",
                cluster.command("jobs --watch")
            ),
            json: json!({ "balancing_once": true }),
        });
    }
    let is_old = |job: &Job| before.jobs.iter().any(|old| old.id == job.id && !is_open(old));
    let concerns = |job: &Job| is_balancers(job) && !is_old(job);
    let check = |state: &DescribeReply| match state.balancing_once
        || state.jobs.iter().any(|job| is_open(job) && concerns(job))
    {
        true => Check::Pending("balancing".to_owned()),
        false => Check::Ended,
    };
    let state = cluster.wait(seconds, &concerns, &check).await?;
    let jobs: Vec<&Job> = state.jobs.iter().filter(|job| concerns(job)).collect();
    let moved = jobs.iter().filter(|job| is_done(job)).count();
    // The cluster lists only the latest jobs. Job ids have no gaps.
    let first_new = before.jobs.last().map_or(1, |job| job.id + 1);
    let is_complete = state.jobs.first().is_none_or(|job| job.id <= first_new);
    let at_least = if is_complete { "" } else { "at least " };
    let mut lines = vec![settings::nodes_table(&state.nodes).to_string()];
    lines.extend(state.warnings.iter().map(|warning| format!("warning: {warning}")));
    lines.push(format!(
        "Balancing has ended: {at_least}{} moved.",
        text::count(moved, "replica")
    ));
    Ok(Report {
        text: lines.join("\n"),
        json: json!({
            "balancing_once": false, "jobs": json::jobs(jobs), "nodes": json::nodes(&state.nodes),
            "warnings": state.warnings,
        }),
    })
}

async fn stop(cluster: &Cluster) -> Result<Report, Failure> {
    let stopped = cluster.client.balance_once(false, &operator(), deadline()).await;
    stopped.map_err(|error| cluster.change_failure("stopping the balancer", &error, "placement"))?;
    let state = cluster.describe().await?;
    let open: Vec<&Job> = (state.jobs.iter().filter(|job| is_open(job) && is_balancers(job))).collect();
    let mut lines = text::job_lines(&open, state.now);
    lines.push(match open.first() {
        None => "Balancing is stopped.".to_owned(),
        Some(job) => format!(
            "Balancing is stopped, but open jobs continue. To cancel one: {}",
            cluster.command(&format!("jobs cancel {}", job.id))
        ),
    });
    Ok(Report {
        text: lines.join("\n"),
        json: json!({ "balancing_once": false, "jobs": json::jobs(open) }),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plan_shows_its_gain_its_cost_and_each_move() {
        let planned = |shard, to, bytes, reason: Reason| PlannedMove {
            shard,
            from: 1,
            to,
            bytes,
            reason: reason.into(),
        };
        let mut plan = PlanBalanceReply {
            busiest_before: 0.71,
            busiest_after: 0.48,
            replicas: vec![planned(3, 7, 4_900_000_000, Reason::Balance)],
            leaders: vec![planned(5, 4, 0, Reason::Home)],
            seconds: 230,
            ..PlanBalanceReply::default()
        };
        assert_eq!(
            plan_text(&plan, "rotunda balance --once"),
            "busiest node 71 % -> 48 %, 4.9 GB to copy, about 4 min\n\
             replica  shard 3  node 1 -> 7  4.9 GB\n\
             leader   shard 5  node 1 -> 4          home\n\
             Nothing was changed. To apply it: rotunda balance --once"
        );
        (plan.replicas, plan.leaders) = (Vec::new(), Vec::new());
        assert_eq!(plan_text(&plan, ""), "busiest node 71 %\nThere is nothing to move.");
    }
}
