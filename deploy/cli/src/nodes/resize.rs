//! `rotunda node resize`: makes nodes 1 to COUNT the members of the cluster. The Helm chart and the compose file run it,
//! because their image has no shell for a script around `node add` and `node leave`. Each run compares the goal with
//! the cluster, so it can be interrupted and repeated. Starting and stopping processes is left to the orchestrator.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use reqwest::Url;
use rotunda_protocol::blank;
use rotunda_protocol::client::{ClientError, ClusterClient};
use rotunda_protocol::dial::{Callee, Dial, Secured, Tcp};
use rotunda_protocol::proto::admin::StatusRequest;
use rotunda_protocol::proto::admin::admin_client::AdminClient;
use rotunda_protocol::proto::placement::{DescribeReply, Job, Node, Reason};
use rotunda_protocol::version::{INITIAL_VERSION, PLACEMENT};
use rotunda_tls::identity::Role;
use rotunda_tls::mutual::Trust;
use serde_json::json;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

use crate::args::{NodesArguments, Output, duration};
use crate::failure::Failure;
use crate::say;

/// The caller's name in the list of jobs.
const BY: &str = "rotunda node resize";

/// Deadline of one call to the meta group's leader.
const CALL_TIMEOUT: Duration = Duration::from_secs(20);

/// Deadline for one node's answer, including the lookup of its name.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Interval between two checks of the progress.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// HTTP/2 window for a node's status, which takes some hundred bytes per replica.
const WINDOW_BYTES: u32 = 64 << 10;

/// If the cluster does not answer, `--prepare` looks for processes with this many ids above COUNT.
const PROBED_IDS: u32 = 4;

const HELP: &str = "\
Nodes above COUNT leave, as with `rotunda node leave`. Missing nodes are added as soon as they run with an empty data directory,
and the cluster is then balanced once. Members at other addresses than --addr are left alone. If the command is interrupted, run
it again.

Example:
  rotunda node resize 5 --addr 'http://node-{id}:7001' --seed http://node-1:7001

Exit codes: 0 done, 1 refused or timed out (the message says why), 2 wrong usage, 3 unreachable.";

#[derive(Args, Debug)]
#[command(after_help = HELP)]
pub(crate) struct ResizeArguments {
    /// Number of nodes.
    #[arg(value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..=1_000))]
    count: u32,
    /// gRPC address of the nodes, with {id} in place of a node's id.
    #[arg(long, value_name = "URL", value_parser = AddressPattern::parse)]
    addr: AddressPattern,
    /// Do only what must happen before processes are started or stopped: let nodes leave, add the missing ones that
    /// run already, and check that the others can be added. Also succeeds if the cluster does not answer and no node
    /// above COUNT runs.
    #[arg(long)]
    prepare: bool,
    #[command(flatten)]
    nodes: NodesArguments,
    /// How long to wait for the cluster, the new nodes and all moves together, such as 600 (seconds) or 10m.
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = duration::wait)]
    wait: u64,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
}

impl ResizeArguments {
    /// Prints a line of progress, unless a script reads the output.
    fn note(&self, line: &str) {
        if self.output == Output::Table {
            say!("{line}");
        }
    }

    /// Prints the result.
    fn report(&self, changes: &Changes, sentence: &str) {
        let Changes {
            added,
            kept,
            removed,
            warnings,
        } = changes;
        match self.output {
            Output::Json => say!(
                "{:#}",
                json!({ "added": added, "kept": kept, "removed": removed, "warnings": warnings })
            ),
            Output::Table => {
                warnings.iter().for_each(|warning| say!("warning: {warning}"));
                say!("{sentence}");
            }
        }
    }
}

/// What one run has done.
#[derive(Default)]
struct Changes {
    added: Vec<u32>,
    /// Nodes whose leave was cancelled.
    kept: Vec<u32>,
    removed: Vec<u32>,
    warnings: Vec<String>,
}

/// The address of all nodes, with `{id}`.
#[derive(Clone, Debug)]
struct AddressPattern(String);

impl AddressPattern {
    fn parse(text: &str) -> Result<Self, String> {
        let pattern = Self(text.to_owned());
        match text.contains("{id}") && pattern.host_and_port(1).is_some() {
            true => Ok(pattern),
            false => Err("expected a URL that contains {id}, such as 'http://node-{id}:7001'".to_owned()),
        }
    }

    fn of(&self, node: u32) -> String {
        self.0.replace("{id}", &node.to_string())
    }

    fn host_and_port(&self, node: u32) -> Option<String> {
        host_and_port(&self.of(node))
    }
}

fn host_and_port(address: &str) -> Option<String> {
    let url = Url::parse(address).ok()?;
    Some(format!("{}:{}", url.host_str()?, url.port_or_known_default()?))
}

/// How the members differ from the goal.
#[derive(Debug, Default, PartialEq, Eq)]
struct Difference {
    /// Ids up to COUNT that are not members.
    missing: Vec<u32>,
    /// Members above COUNT, at an address of the pattern.
    surplus: Vec<u32>,
}

impl Difference {
    /// `members` are pairs of id and address.
    fn of(members: &[(u32, String)], count: u32, pattern: &AddressPattern) -> Self {
        let is_member = |id: &u32| members.iter().any(|(member, _)| member == id);
        // The scheme is not compared: it changes when a cluster gets certificates.
        let surplus = members
            .iter()
            .filter(|(id, address)| *id > count && host_and_port(address) == pattern.host_and_port(*id));
        Self {
            missing: (1..=count).filter(|id| !is_member(id)).collect(),
            surplus: surplus.map(|(id, _)| *id).collect(),
        }
    }
}

/// What answers at a node's address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Process {
    /// A node that has a replica of the meta group.
    WithData,
    /// A node that waits to be added.
    Empty,
    /// Nothing.
    Silent,
}

/// Runs the command.
pub(crate) async fn run(arguments: ResizeArguments) -> Result<(), Failure> {
    let deadline = Instant::now() + Duration::from_secs(arguments.wait);
    let mut printed = String::new();
    let client = loop {
        match super::connect(&arguments.nodes).await {
            Ok(client) => break client,
            Err(failure) if !failure.is_unreachable() => return Err(failure),
            Err(failure) if arguments.prepare => return prepare_without_cluster(&arguments, failure).await,
            Err(failure) if Instant::now() >= deadline => return Err(failure),
            Err(failure) if failure.summary() == printed => {}
            Err(failure) => {
                printed = failure.summary();
                arguments.note(&format!("waiting for the cluster: {printed}"));
            }
        }
        sleep(POLL_INTERVAL).await;
    };
    // `connect` has reported errors in these files.
    let files = arguments.nodes.tls.files().ok().flatten();
    let trust = files.map(Trust::read).transpose();
    let trust = trust.map_err(|problem| Failure::usage(problem.to_string()))?;
    let is_client = |trust: &Arc<Trust>| matches!(trust.current().identity().role, Role::Client(_));
    let resize = Resize {
        may_change: trust.as_ref().is_none_or(is_client),
        dial: trust.map_or_else(Tcp::shared, Secured::with),
        client,
        deadline,
        arguments,
    };
    resize.run().await
}

/// The cluster may not exist yet, or may be down until the change that follows repairs it. That change must not be
/// held up, unless it would stop a node that has not handed its replicas over.
async fn prepare_without_cluster(arguments: &ResizeArguments, unreachable: Failure) -> Result<(), Failure> {
    let count = arguments.count;
    for id in count + 1..=count + PROBED_IDS {
        if let Some(address) = arguments.addr.host_and_port(id)
            && may_run(&address).await
        {
            return Err(unreachable.detail(format!(
                "node {id} may be running at {address}, and cannot leave a cluster that does not answer"
            )));
        }
    }
    let changes = Changes {
        warnings: vec![unreachable.summary()],
        ..Changes::default()
    };
    let sentence = format!("The cluster does not answer, and no node above {count} runs: there is nothing to prepare.");
    arguments.report(&changes, &sentence);
    Ok(())
}

/// False only if it is certain that nothing listens: the name is unknown, or the connection is refused.
async fn may_run(address: &str) -> bool {
    let found: Vec<_> = match timeout(PROBE_TIMEOUT, tokio::net::lookup_host(address)).await {
        Ok(Ok(found)) => found.collect(),
        // The standard library passes on only the text of EAI_AGAIN, which means that no name server answered.
        Ok(Err(error)) => {
            return ["Temporary failure", "Try again"]
                .iter()
                .any(|text| error.to_string().contains(text));
        }
        Err(_) => return true,
    };
    let connected = timeout(PROBE_TIMEOUT, TcpStream::connect(found.as_slice())).await;
    !matches!(connected, Ok(Err(error)) if error.kind() == ErrorKind::ConnectionRefused)
}

/// One run of the command, on a cluster that answers.
struct Resize {
    arguments: ResizeArguments,
    client: ClusterClient,
    dial: Arc<dyn Dial>,
    /// False with a certificate that permits only reading the shard map.
    may_change: bool,
    deadline: Instant,
}

impl Resize {
    async fn run(&self) -> Result<(), Failure> {
        let ResizeArguments { count, prepare, .. } = self.arguments;
        // A new cluster raises its version by itself, a moment after the founding.
        let patience = Instant::now() + CALL_TIMEOUT;
        while self.client.map().cluster_version() == INITIAL_VERSION && Instant::now() < patience {
            sleep(POLL_INTERVAL).await;
        }
        let described = self.refresh_map().await?;
        let map = self.client.map();
        let members: Vec<_> = map.nodes().iter().map(|node| (node.id, node.grpc.clone())).collect();
        let difference = Difference::of(&members, count, &self.arguments.addr);
        if difference != Difference::default() {
            self.check_permitted(described.is_some())?;
        }
        let before = described.unwrap_or_default();
        // An earlier run with a lower count may have been abandoned.
        let kept = before.nodes.iter().filter(|node| node.leaving && node.id <= count);
        let mut changes = Changes {
            kept: kept.map(|node| node.id).collect(),
            removed: difference.surplus,
            ..Changes::default()
        };
        if !changes.kept.is_empty() {
            self.call(|deadline| self.client.stay(&changes.kept, BY, deadline))
                .await?;
            self.arguments
                .note(&format!("No longer leaving: {}.", list(&changes.kept)));
        }
        for id in difference.missing {
            // Nodes that left in that run are still running. Helm's rollback of it runs only `--prepare`.
            if !prepare || self.probe(id).await == Process::Empty {
                changes.added.push(id);
            }
        }
        self.add(&changes.added).await?;
        if !changes.removed.is_empty() {
            self.leave(&changes.removed).await?;
        }
        // The last condition covers a run that was interrupted between adding and balancing.
        let must_balance = !changes.added.is_empty()
            || !changes.kept.is_empty()
            || (!prepare && lacks_share(&before.nodes, 1..=count));
        if must_balance {
            self.call(|deadline| self.client.balance_once(true, BY, deadline))
                .await?;
        }
        if prepare {
            let sentence = format!("No node above {count} is needed by the cluster.");
            self.arguments.report(&changes, &sentence);
            return Ok(());
        }
        if must_balance || before.balancing_once {
            changes.warnings = self.wait_for_balancer().await?;
        }
        let sentence = format!("Nodes 1 to {count} are members of the cluster.");
        self.arguments.report(&changes, &sentence);
        Ok(())
    }

    /// Waits until the client's map is as new as the meta leader's, and returns the leader's description. Returns `None`
    /// if the certificate or the cluster's version allows none, or with `--prepare` if there is no leader.
    async fn refresh_map(&self) -> Result<Option<DescribeReply>, Failure> {
        if !self.may_change || self.client.map().cluster_version() < PLACEMENT {
            return Ok(None);
        }
        let described = match self.arguments.prepare {
            true => self.client.placement(Instant::now() + CALL_TIMEOUT).await.ok(),
            false => Some(self.describe().await?),
        };
        let version = described.as_ref().map_or(0, |described| described.version);
        self.wait_for(async || {
            let is_old = self.client.map().version() < version;
            Ok(is_old.then(|| "the newest shard map".to_owned()))
        })
        .await?;
        Ok(described)
    }

    /// Refuses a change that cannot succeed, before anything has changed.
    fn check_permitted(&self, has_leader: bool) -> Result<(), Failure> {
        let version = self.client.map().cluster_version();
        let refusal = |why: &str| Failure::failed(format!("the number of nodes cannot change: {why}"));
        if !self.may_change {
            return Err(refusal("this needs a client's certificate").next(
                "create one with rotunda certs add client resize; in the Helm chart, name its secret in tls.clientSecret",
            ));
        }
        if version < PLACEMENT {
            return Err(refusal(&format!(
                "this needs cluster version {PLACEMENT}, and the cluster is at version {version}"
            ))
            .next("upgrade with the present number of nodes, run rotunda cluster version finalize, then try again"));
        }
        match has_leader {
            true => Ok(()),
            false => Err(refusal("the meta group has no leader").next("check rotunda status")),
        }
    }

    /// Adds each node once it waits with an empty directory. A node that never starts therefore never becomes a member.
    /// Also waits for their first reports, before which the planner gives them no replicas.
    async fn add(&self, ids: &[u32]) -> Result<(), Failure> {
        if ids.is_empty() {
            return Ok(());
        }
        let mut missing: BTreeSet<u32> = ids.iter().copied().collect();
        self.wait_for(async || {
            let mut reasons = Vec::new();
            for id in missing.clone() {
                let address = self.arguments.addr.of(id);
                // Another run may have added the node meanwhile.
                if self.client.map().node(id).is_some() {
                    missing.remove(&id);
                    continue;
                }
                match self.probe(id).await {
                    Process::Empty => {
                        self.call(|deadline| self.client.add_node(id, &address, deadline))
                            .await?;
                        self.arguments.note(&format!("Node {id} is added."));
                        missing.remove(&id);
                    }
                    Process::Silent => reasons.push(format!(
                        "node {id} to answer at {address} (if it runs, check its log and its certificate)"
                    )),
                    Process::WithData => reasons.push(format!(
                        "node {id} to delete its data from before its removal (if it does not, delete its volume)"
                    )),
                }
            }
            Ok((!reasons.is_empty()).then(|| reasons.join(", and for ")))
        })
        .await?;
        self.wait_for(async || {
            let nodes = self.describe().await?.nodes;
            let has_reported = |id: u32| nodes.iter().any(|node| node.id == id && node.answers);
            let silent: Vec<u32> = ids.iter().copied().filter(|id| !has_reported(*id)).collect();
            Ok((!silent.is_empty()).then(|| format!("the first report of {}", list(&silent))))
        })
        .await
    }

    /// Lets nodes leave. Also waits until they have deleted their data: their volumes may be used again later.
    async fn leave(&self, ids: &[u32]) -> Result<(), Failure> {
        self.call(|deadline| self.client.leave(ids, BY, deadline)).await?;
        self.wait_for(async || {
            let described = self.describe().await?;
            let members: Vec<&Node> = described.nodes.iter().filter(|node| ids.contains(&node.id)).collect();
            if let Some(node) = members.iter().find(|node| !node.leaving) {
                let cancelled = Failure::failed(format!("the leave of node {} was cancelled", node.id));
                return Err(cancelled.next("run this command again if the node should leave"));
            }
            if !members.is_empty() {
                let replicas: u32 = members.iter().map(|node| node.replicas).sum();
                let ids: Vec<u32> = members.iter().map(|node| node.id).collect();
                let progress = format!("{} to leave, with {replicas} replicas", list(&ids));
                return Ok(Some([vec![progress], described.warnings].concat().join("; ")));
            }
            for id in ids {
                if self.probe(*id).await == Process::WithData {
                    return Ok(Some(format!("node {id} to delete its data")));
                }
            }
            Ok(None)
        })
        .await?;
        self.arguments.note(&format!("Left the cluster: {}.", list(ids)));
        Ok(())
    }

    /// Waits until the balancer's round has ended, and returns warnings about its result.
    async fn wait_for_balancer(&self) -> Result<Vec<String>, Failure> {
        self.wait_for(async || {
            let described = self.describe().await?;
            let is_balancing = |job: &&Job| job.ended_at == 0 && job.reason() == Reason::Balance;
            let open = described.jobs.iter().filter(is_balancing).count();
            let progress = format!("the balancer, with {open} open jobs");
            Ok((described.balancing_once || open > 0).then_some(progress))
        })
        .await?;
        let DescribeReply {
            nodes, mut warnings, ..
        } = self.describe().await?;
        // The round skips its moves while a node is silent, and can be stopped.
        if lacks_share(&nodes, 1..=self.arguments.count) {
            warnings
                .push("A node has no shards. See `rotunda balance --dry-run`, or run this command again.".to_owned());
        }
        Ok(warnings)
    }

    async fn probe(&self, node: u32) -> Process {
        let address = self.arguments.addr.of(node);
        let Ok(connection) = self.dial.line(Callee::node(node, &address), WINDOW_BYTES) else {
            return Process::Silent;
        };
        match timeout(PROBE_TIMEOUT, AdminClient::new(connection).status(StatusRequest {})).await {
            Ok(Ok(_)) => Process::WithData,
            Ok(Err(status)) if blank::is_refusal(&status) => Process::Empty,
            Ok(Err(_)) | Err(_) => Process::Silent,
        }
    }

    async fn describe(&self) -> Result<DescribeReply, Failure> {
        self.call(|deadline| self.client.placement(deadline)).await
    }

    /// Repeats a call to the meta group's leader until the command's deadline. Nodes may be restarting meanwhile.
    async fn call<T, A>(&self, call: impl Fn(Instant) -> A) -> Result<T, Failure>
    where
        A: Future<Output = Result<T, ClientError>>,
    {
        loop {
            match call(Instant::now() + CALL_TIMEOUT).await {
                Ok(reply) => return Ok(reply),
                Err(ClientError::Rejected(why) | ClientError::NotYet(why)) => return Err(Failure::failed(why)),
                Err(_) if Instant::now() < self.deadline => sleep(POLL_INTERVAL).await,
                Err(_) => {
                    return Err(Failure::unreachable("the meta group has no leader")
                        .next("check rotunda status, then run this command again"));
                }
            }
        }
    }

    /// Calls `pending` until it returns `None`. Otherwise it returns what it waits for, which is printed when it changes.
    async fn wait_for(&self, mut pending: impl AsyncFnMut() -> Result<Option<String>, Failure>) -> Result<(), Failure> {
        let mut printed = String::new();
        while let Some(what) = pending().await? {
            if Instant::now() >= self.deadline {
                let timed_out = format!("timeout after {} s, waiting for {what}", self.arguments.wait);
                return Err(Failure::failed(timed_out)
                    .next("moves that have begun continue: check rotunda jobs, then run this command again"));
            }
            if what != printed {
                self.arguments.note(&format!("waiting for {what}"));
                printed = what;
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }
}

/// Whether one of the nodes `ids` has no replica although another node could spare one.
fn lacks_share(nodes: &[Node], ids: RangeInclusive<u32>) -> bool {
    let is_empty = |node: &Node| ids.contains(&node.id) && node.answers && node.replicas == 0;
    nodes.iter().any(is_empty) && nodes.iter().any(|node| node.replicas > 1)
}

fn list(ids: &[u32]) -> String {
    let names: Vec<String> = ids.iter().map(|id| format!("node {id}")).collect();
    names.join(", ")
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]
    use super::*;

    #[test]
    fn only_members_at_an_address_of_the_pattern_are_surplus() {
        let pattern = AddressPattern::parse("https://node-{id}:7001").unwrap();
        let members = [
            (1, "https://node-1:7001"),
            (3, "https://elsewhere:7001"),
            (4, "http://node-4:7001/"),
            (5, "https://node-5:7001"),
            (6, "https://node-6.other-region:7001"),
        ];
        let members = members.map(|(id, address)| (id, address.to_owned()));
        let expected = Difference {
            missing: vec![2],
            surplus: vec![4, 5],
        };
        assert_eq!(Difference::of(&members, 3, &pattern), expected);
    }

    #[test]
    fn an_address_without_the_id_or_the_scheme_is_refused() {
        for wrong in ["http://node-1:7001", "node-{id}:7001", "{id}"] {
            assert!(AddressPattern::parse(wrong).is_err(), "{wrong}");
        }
        assert_eq!(
            AddressPattern::parse("http://[::1]:700{id}").unwrap().of(4),
            "http://[::1]:7004"
        );
    }

    #[test]
    fn an_empty_node_causes_balancing_only_if_another_can_spare_a_replica() {
        let nodes = |replicas: [u32; 4]| {
            let node = |(id, replicas)| Node {
                id,
                replicas,
                answers: true,
                ..Node::default()
            };
            (1..).zip(replicas).map(node).collect::<Vec<_>>()
        };
        assert!(lacks_share(&nodes([2, 2, 2, 0]), 1..=4));
        assert!(!lacks_share(&nodes([2, 2, 2, 0]), 1..=3));
        assert!(!lacks_share(&nodes([1, 1, 1, 0]), 1..=4));
        assert!(!lacks_share(&nodes([2, 2, 1, 1]), 1..=4));
    }
}
