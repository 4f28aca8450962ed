//! `rotunda-chaos scale`: simulates a cluster that grows to many nodes, and reports how long a change of the shard map
//! takes to reach all nodes and routers.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::{Args, value_parser};
use rotunda_history::placement::final_placement;

use super::Output;
use super::simulate::Summary;
use crate::elastic::plan::MAX_NODES;
use crate::net::LinkConditions;
use crate::run::simulate;
use crate::scale::{self, FOUNDERS};

/// The arguments of `scale`.
#[derive(Args, Debug)]
#[command(after_help = "\
Five nodes found a cluster of eight shards, and the others are added while visitors book. Then an operator moves a
replica of each shard, and requests a round of the balancer. There are no faults. All times are simulated: they include
the network and fsyncs, but no processor time.

Exit codes: 0 sound, 1 violated or incomplete, 2 wrong usage.")]
pub struct ScaleArguments {
    /// Number of nodes at the end.
    #[arg(long, default_value_t = MAX_NODES, value_name = "N")]
    #[arg(value_parser = value_parser!(u32).range(i64::from(FOUNDERS) + 1..=i64::from(MAX_NODES)))]
    nodes: u32,
    /// Number of routers that follow the map.
    #[arg(long, default_value_t = 20, value_name = "N")]
    #[arg(value_parser = value_parser!(u32).range(1..=i64::from(MAX_NODES)))]
    routers: u32,
    /// The seed of all random choices.
    #[arg(long, default_value_t = 1, value_name = "N")]
    seed: u64,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
}

/// Runs the command.
pub(crate) fn run(arguments: &ScaleArguments) -> ExitCode {
    let (seed, routers, begun) = (arguments.seed, arguments.routers, Instant::now());
    let outcome = simulate(&scale::plan(seed, arguments.nodes, routers), None);
    let summary = Summary::of(seed, &outcome, begun.elapsed());
    let violations = summary.violations.iter();
    let mut problems: Vec<String> = violations.map(|(id, found)| format!("{id}: {found:#?}")).collect();
    problems.extend(outcome.stuck.clone());
    problems.extend(outcome.crashes.iter().map(|(node, why)| format!("node {node}: {why}")));
    let delays = scale::map_delays(&outcome, arguments.nodes, routers);
    let [to_nodes, to_routers] = delays.map_err(|why| problems.push(why)).unwrap_or_default();
    let members = final_placement(&outcome.history.placement).map_or(&[][..], |(_, end)| &end.nodes);
    let (nodes, voters) = (members.len(), members.iter().filter(|node| node.meta_voter).count());
    let count = |name: &str| summary.counts.get(name).copied().unwrap_or(0);
    let (requests, unanswered, jobs) = (
        count("requests"),
        count("requests without an answer"),
        count("jobs done"),
    );
    let (changes, to_nodes, to_routers) = (to_nodes.len(), median_and_most(&to_nodes), median_and_most(&to_routers));
    if arguments.output == Output::Json {
        let report = serde_json::json!({
            "sound": problems.is_empty(),
            "problems": problems,
            "nodes": nodes,
            "meta_voters": voters,
            "counts": summary.counts,
            "map_changes": changes,
            "to_all_nodes_ms": { "median": to_nodes.0, "max": to_nodes.1 },
            "to_all_routers_ms": { "median": to_routers.0, "max": to_routers.1 },
        });
        println!("{report:#}");
    } else {
        let link = LinkConditions::default();
        println!("{nodes} nodes, of which {voters} vote in the meta group");
        println!("{requests} requests, {unanswered} without an answer; {jobs} replicas moved");
        println!("{changes} changes of the map, from the commit until the last one has it:");
        println!(
            "  {nodes:3} nodes:   median {} ms, maximum {} ms",
            to_nodes.0, to_nodes.1
        );
        println!(
            "  {routers:3} routers: median {} ms, maximum {} ms",
            to_routers.0, to_routers.1
        );
        println!(
            "in simulated time; a message takes {:?} to {:?}, which timers round up to a whole millisecond",
            link.delay_min, link.delay_max
        );
        problems.iter().for_each(|problem| println!("{problem}"));
        println!("\n{}", if problems.is_empty() { "sound" } else { "NOT SOUND" });
    }
    ExitCode::from(u8::from(!problems.is_empty()))
}

/// The median and the maximum of sorted durations, in milliseconds.
fn median_and_most(sorted: &[Duration]) -> (u64, u64) {
    let ms = |delay: Option<&Duration>| delay.map_or(0, |delay| u64::try_from(delay.as_millis()).unwrap_or(u64::MAX));
    (ms(sorted.get(sorted.len() / 2)), ms(sorted.last()))
}
