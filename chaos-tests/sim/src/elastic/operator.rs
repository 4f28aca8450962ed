//! The operator of a simulated cluster. It sends each command through the real client, without waiting for earlier ones,
//! and records the result. Refusals are expected: the commands are random.

use std::time::Duration;

use rotunda_history::placement::{Event, Request};
use rotunda_node::meta::map::MetaState;
use rotunda_protocol::client::{ClientError, ClusterClient};
use rotunda_protocol::proto::placement as proto;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::observer::Observer;
use super::plan::{Action, Mode, Settings};
use crate::cluster::SimCluster;
use crate::net::Net;
use crate::rng::SeededRng;

/// How long the operator waits for the result of a command.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(15);

/// The operator's name in the list of jobs.
const NAME: &str = "simulated";

pub(super) struct Operator {
    pub(super) client: ClusterClient,
    observer: Observer,
    /// The commands without a result. There are at most as many as the plan has.
    commands: JoinSet<()>,
}

impl Operator {
    pub(super) fn new(client: ClusterClient, observer: Observer) -> Self {
        Self {
            client,
            observer,
            commands: JoinSet::new(),
        }
    }

    /// Sends a command. `choice` decides what the command leaves open.
    pub(super) fn send(&mut self, cluster: &mut SimCluster, action: Action, choice: u64) {
        let (map, mut rng) = (self.observer.map(), SeededRng::stream(choice, "operator"));
        if let Action::Add { node } = action {
            // A new node needs to know only one member.
            let mut members = serving_members(&map, node);
            if rng.per_mille(500) {
                members = rng.pick(&members).copied().into_iter().collect();
            }
            cluster.install(node, members);
            cluster.empty_if_outdated(node);
        }
        let (client, observer) = (self.client.clone(), self.observer.clone());
        self.commands.spawn(async move {
            let result = run(&client, &action, &map, rng).await;
            observer.record(Event::Request(Request {
                command: action.name().to_owned(),
                job: result.as_ref().ok().copied().flatten(),
                error: result.err().map(|error| error.to_string()),
            }));
        });
    }

    /// Waits until all commands have a result.
    pub(super) async fn finish(&mut self) {
        while self.commands.join_next().await.is_some() {}
    }
}

/// The members that have served, except for `but`.
pub(super) fn serving_members(map: &MetaState, but: u32) -> Vec<u32> {
    let members = map.nodes.keys().copied();
    members.filter(|node| *node != but && map.has_served(*node)).collect()
}

/// Runs a command. Returns the id of its job, if it starts one.
async fn run(
    client: &ClusterClient,
    action: &Action,
    map: &MetaState,
    mut rng: SeededRng,
) -> Result<Option<u64>, ClientError> {
    let deadline = Instant::now() + COMMAND_TIMEOUT;
    // Without a candidate the command names node 0, and is refused.
    let mut or_any = |node: Option<u32>, of: Vec<u32>| node.or_else(|| rng.pick(&of).copied()).unwrap_or(0);
    let voters = |shard: u64| -> Vec<u32> { map.established_replicas(shard).map(|(_, node)| node).collect() };
    let members = || map.nodes.keys().copied();
    match *action {
        Action::Add { node } => client.add_node(node, &Net::address(node), deadline).await?,
        Action::Leave { ref nodes } => client.leave(nodes, NAME, deadline).await?,
        Action::Stay => {
            let leaving: Vec<u32> = members().filter(|node| map.placement.is_leaving(*node)).collect();
            client.stay(&leaving, NAME, deadline).await?;
        }
        Action::Move { shard, from, to, force } => {
            let others = members().filter(|node| !voters(shard).contains(node)).collect();
            let (from, to) = (or_any(from, voters(shard)), or_any(to, others));
            let request = proto::MoveReplica { shard, from, to, force };
            return client.move_replica(request, NAME, deadline).await.map(Some);
        }
        Action::Cancel { job } => {
            let open: Vec<u64> = map.placement.jobs.open().map(|job| job.id).collect();
            let job = job.or_else(|| rng.pick(&open).copied()).unwrap_or(1);
            client.cancel_job(job, NAME, deadline).await?;
        }
        Action::Lead { shard, node } => {
            let node = or_any(node, voters(shard));
            client.transfer_leader(shard, node, deadline).await?;
        }
        Action::Set(settings) => client.set_placement(settings.into(), NAME, deadline).await?,
        Action::BalanceOnce => client.balance_once(true, NAME, deadline).await?,
    }
    Ok(None)
}

impl From<Settings> for proto::Settings {
    fn from(settings: Settings) -> Self {
        let mode = |mode| match mode {
            Mode::Off => proto::Mode::Off.into(),
            Mode::Advise => proto::Mode::Advise.into(),
            Mode::On => proto::Mode::On.into(),
        };
        let survive = |region| match region {
            true => proto::Survive::Region.into(),
            false => proto::Survive::Zone.into(),
        };
        Self {
            survive: settings.survive_region.map(survive),
            leaders: settings.leaders.map(mode),
            replicas: settings.replicas.map(mode),
            repair_after_seconds: settings.repair_after_seconds,
            imbalance_seconds: settings.imbalance_seconds,
            on_sale_rate: None,
        }
    }
}
