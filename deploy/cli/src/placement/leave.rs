//! `rotunda node leave`: marks nodes as leaving, and waits until the cluster has moved everything away from them and
//! removed them.

use std::collections::BTreeSet;

use rotunda_protocol::proto::placement::{DescribeReply, Node};
use serde_json::json;

use super::{Check, Cluster, deadline, operator, text};
use crate::args::{NodeLeaveArguments, Output};
use crate::failure::Failure;
use crate::say;

/// Runs the command.
pub(crate) async fn run(arguments: NodeLeaveArguments) -> Result<(), Failure> {
    let cluster = Cluster::connect(&arguments.access.nodes, arguments.access.output).await?;
    let state = cluster.describe().await?;
    let ids: BTreeSet<u32> = arguments.ids.into_iter().collect();
    let (members, strangers): (Vec<u32>, Vec<u32>) =
        (ids.into_iter()).partition(|id| state.nodes.iter().any(|node| node.id == *id));
    if arguments.cancel {
        return cancel(&cluster, &members, &strangers).await;
    }
    let wait = arguments.wait.seconds;
    if !members.is_empty() {
        let marked = cluster.client.leave(&members, &operator(), deadline()).await;
        marked.map_err(|error| cluster.change_failure("marking the nodes as leaving", &error, "placement"))?;
        if wait > 0 {
            wait_until_removed(&cluster, &members, wait).await?;
        }
    }
    let (removed, leaving) = if wait > 0 { (members, vec![]) } else { (vec![], members) };
    if cluster.output == Output::Json {
        say!(
            "{:#}",
            json!({ "removed": removed, "leaving": leaving, "not_members": strangers })
        );
        return Ok(());
    }
    if !strangers.is_empty() {
        say!(
            "{} not in the cluster; there is nothing to move.",
            text::nodes_are(&strangers)
        );
    }
    if !removed.is_empty() {
        say!("{} removed, and can be switched off.", text::nodes_are(&removed));
    }
    if !leaving.is_empty() {
        let ids: Vec<String> = leaving.iter().map(u32::to_string).collect();
        say!(
            "{} leaving, and must keep running until removed. To wait for that: {}",
            text::nodes_are(&leaving),
            cluster.command(&format!("node leave {}", ids.join(" ")))
        );
    }
    Ok(())
}

async fn wait_until_removed(cluster: &Cluster, ids: &[u32], seconds: u64) -> Result<(), Failure> {
    let check = |state: &DescribeReply| {
        let leaving = state.nodes.iter().filter(|node| ids.contains(&node.id) && node.leaving);
        let lines: Vec<String> = leaving.map(what_is_left).collect();
        match lines.is_empty() {
            true => Check::Ended,
            false => Check::Pending(lines.join("\n")),
        }
    };
    let state = cluster.wait(seconds, &|job| ids.contains(&job.from), &check).await?;
    let staying: Vec<u32> = (state.nodes.iter().map(|node| node.id))
        .filter(|id| ids.contains(id))
        .collect();
    if staying.is_empty() {
        return Ok(());
    }
    let cancelled = format!(
        "the leave was cancelled. {} still in the cluster",
        text::nodes_are(&staying)
    );
    Err(Failure::failed(cancelled).next(format!(
        "keep the nodes running, and see {}",
        cluster.command("placement")
    )))
}

fn what_is_left(node: &Node) -> String {
    let left = match node {
        Node { replicas: 1.., .. } => format!(
            "still has {} and leads {}",
            text::count(node.replicas as usize, "replica"),
            text::count(node.leaders as usize, "shard")
        ),
        Node { meta_voter: true, .. } => "has no shards, and still votes in the meta group".to_owned(),
        _ => "has no shards, and waits for its removal".to_owned(),
    };
    let silent = if node.answers { "" } else { "; it does not answer" };
    format!("node {} {left}{silent}", node.id)
}

async fn cancel(cluster: &Cluster, members: &[u32], strangers: &[u32]) -> Result<(), Failure> {
    if !members.is_empty() {
        let kept = cluster.client.stay(members, &operator(), deadline()).await;
        kept.map_err(|error| cluster.change_failure("cancelling the leave", &error, "placement"))?;
    }
    // The cluster may have removed a node since the first look. The client's map cannot tell: it may come from that
    // node, which does not see its own removal.
    let nodes = cluster.describe().await?.nodes;
    let (staying, gone): (Vec<u32>, Vec<u32>) =
        (members.iter().chain(strangers)).partition(|id| nodes.iter().any(|node| node.id == **id));
    match cluster.output {
        Output::Json => say!("{:#}", json!({ "staying": staying, "not_members": gone })),
        Output::Table if staying.is_empty() => {}
        Output::Table => say!(
            "{} staying. Replicas that have moved do not return by themselves; to spread them again: {}",
            text::nodes_are(&staying),
            cluster.command("balance --once")
        ),
    }
    let Some(first) = gone.first() else {
        return Ok(());
    };
    let too_late = format!(
        "there is no leave to cancel. {} not in the cluster",
        text::nodes_are(&gone)
    );
    Err(Failure::failed(too_late).next(format!(
        "to add a node again, start it and run {}",
        cluster.command(&format!("node add {first} --addr URL"))
    )))
}
