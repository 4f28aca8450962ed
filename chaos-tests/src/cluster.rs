//! A cluster of real processes on this machine: nodes, routers and relays, with their data in a temporary directory.
//! Dropping a [`Cluster`] ends its processes and deletes the directory.
//!
//! Clusters run one at a time, because two on one machine would distort each other's timing: a [`Cluster`] holds the
//! machine lock, a mutex of the test process. A test that starts processes by other means (such as `rotunda demo`)
//! takes the lock with [`lock_machine`].

mod builder;
mod internal_tls;
mod metrics_page;
mod relays;
mod replacement;
mod resizing;
mod upgrades;
mod waits;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::time::Duration;

use rotunda_protocol::client::{ClusterClient, NodeStatus, ReplicaStatus};
use tempfile::TempDir;
use tokio::sync::{Mutex, MutexGuard};
use tokio::time::Instant;

pub use self::builder::{Builder, TIMING};
pub use self::internal_tls::InternalTls;
pub use self::metrics_page::{metric, metrics_page};
pub use self::resizing::OPERATOR;
use rotunda_history::visitors::Venues;

use crate::audit::RunningCollector;
use crate::disk::SmallDisk;
use crate::faults::FaultControl;
use crate::lab::network::Network;
use crate::lab::volume::Volume;
use crate::process::Process;
use crate::wait;

/// The catalogue of the museum network that the tests import.
pub const MERIDIAN: &str = include_str!("../../deploy/config/meridian.yaml");

const QUERY_TIMEOUT: Duration = Duration::from_secs(2);
const IMPORT_TIMEOUT: Duration = Duration::from_secs(120);

static MACHINE: Mutex<()> = Mutex::const_new(());

/// Waits for the machine lock, which one test of this process holds at a time.
pub async fn lock_machine() -> MutexGuard<'static, ()> {
    MACHINE.lock().await
}

/// One node with its process.
#[derive(Debug)]
struct Member {
    id: u32,
    grpc: SocketAddr,
    admin: SocketAddr,
    // Fields are dropped in this order: the process before the disk that it writes to.
    process: Process,
    data: PathBuf,
    fault_control: Option<FaultControl>,
    /// A disk that can be filled, without root.
    disk: Option<SmallDisk>,
    /// A disk that can be filled and can lose power; needs root.
    volume: Option<Volume>,
    membership: Membership,
}

impl Member {
    /// As [`Process::reap`], but `None` for a node that has left.
    fn reap(&mut self) -> Option<ExitStatus> {
        let status = self.process.reap()?;
        if self.membership == Membership::Leaving && status.success() {
            self.membership = Membership::Left;
            return None;
        }
        Some(status)
    }

    fn has_left(&self) -> bool {
        self.membership == Membership::Left
    }
}

/// Whether a node is expected to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Membership {
    Staying,
    /// Its process may exit with code 0.
    Leaving,
    /// Its process has exited with code 0.
    Left,
}

/// Directory for logs and data.
#[derive(Debug)]
enum Folder {
    /// Deleted with the cluster.
    Temporary(TempDir),
    /// Kept.
    Kept(PathBuf),
}

impl Folder {
    fn path(&self) -> &Path {
        match self {
            Folder::Temporary(folder) => folder.path(),
            Folder::Kept(folder) => folder,
        }
    }
}

/// A running cluster.
pub struct Cluster {
    members: Vec<Member>,
    router: Process,
    extra_routers: Vec<upgrades::ExtraRouter>,
    relays: Vec<relays::Relay>,
    /// Address of the router's public port.
    http: SocketAddr,
    /// Address of the router's admin port.
    admin: SocketAddr,
    token: String,
    client: ClusterClient,
    internal_tls: InternalTls,
    /// The settings with which the cluster was started. Further nodes get them, too.
    settings: Builder,
    log_collector: Option<RunningCollector>,
    network: Option<Network>,
    folder: Folder,
    /// The machine lock, unless the cluster was started without it.
    _machine: Option<MutexGuard<'static, ()>>,
}

impl Cluster {
    /// A builder with the defaults: three nodes, eight shards, one router.
    #[must_use]
    pub fn builder() -> Builder {
        Builder::default()
    }

    /// URL of the router's HTTP API.
    #[must_use]
    pub fn http_url(&self) -> String {
        format!("http://{}", self.http)
    }

    /// Address of the router's HTTP API.
    #[must_use]
    pub fn http_address(&self) -> SocketAddr {
        self.http
    }

    /// URL of the router's admin port.
    #[must_use]
    pub fn router_admin(&self) -> String {
        format!("http://{}", self.admin)
    }

    /// The admin token.
    #[must_use]
    pub fn token(&self) -> &str {
        &self.token
    }

    /// A client that calls the nodes directly.
    #[must_use]
    pub fn client(&self) -> &ClusterClient {
        &self.client
    }

    /// TLS settings for connections between the processes.
    #[must_use]
    pub fn internal_tls(&self) -> &InternalTls {
        &self.internal_tls
    }

    /// Ids of the nodes, without those that have left.
    #[must_use]
    pub fn nodes(&self) -> Vec<u32> {
        let members = self.members.iter().filter(|member| !member.has_left());
        members.map(|member| member.id).collect()
    }

    /// Reads logs and state hashes in the background from now on, for the audit of a cluster whose replicas purge their
    /// logs or are deleted.
    pub fn collect_logs(&mut self) {
        self.log_collector = Some(RunningCollector::start(self.client.clone()));
    }

    pub(crate) fn log_collector(&self) -> Option<&RunningCollector> {
        self.log_collector.as_ref()
    }

    /// Ids of the shards.
    #[must_use]
    pub fn shards(&self) -> Vec<u64> {
        self.client.map().shards().iter().map(|shard| shard.id).collect()
    }

    /// A node's gRPC address.
    #[must_use]
    pub fn grpc(&self, node: u32) -> SocketAddr {
        self.member(node).grpc
    }

    /// A node's admin address.
    #[must_use]
    pub fn admin(&self, node: u32) -> SocketAddr {
        self.member(node).admin
    }

    /// A node's process.
    #[must_use]
    pub fn process(&self, node: u32) -> &Process {
        &self.member(node).process
    }

    /// The router's process.
    #[must_use]
    pub fn router(&self) -> &Process {
        &self.router
    }

    /// Data directory of a node.
    #[must_use]
    pub fn data(&self, node: u32) -> PathBuf {
        self.member(node).data.clone()
    }

    /// Directory with all files of this cluster. Tests may add files.
    #[must_use]
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Injects faults into a node of a cluster that was built with [`Builder::faults`].
    ///
    /// # Panics
    /// If it was built without.
    #[must_use]
    pub fn fault_control(&self, node: u32) -> &FaultControl {
        let fault_control = self.member(node).fault_control.as_ref();
        fault_control.expect("a cluster that was built with faults")
    }

    /// The disk of a node that was built with [`Builder::small_disk`].
    ///
    /// # Panics
    /// If it was built without.
    #[must_use]
    pub fn disk(&self, node: u32) -> &SmallDisk {
        let disk = self.member(node).disk.as_ref();
        disk.expect("a node that was built with a small disk")
    }

    /// The network of a cluster that was built with [`Builder::network`].
    pub fn network_mut(&mut self) -> Option<&mut Network> {
        self.network.as_mut()
    }

    /// As [`Cluster::network_mut`], for reading.
    #[must_use]
    pub fn network(&self) -> Option<&Network> {
        self.network.as_ref()
    }

    /// The disk of a node of a cluster that was built with [`Builder::volumes`].
    #[must_use]
    pub fn volume(&self, node: u32) -> Option<&Volume> {
        self.member(node).volume.as_ref()
    }

    /// True if a node was started and has not exited.
    pub fn is_up(&mut self, node: u32) -> bool {
        let process = &mut self.member_mut(node).process;
        process.is_started() && process.exit_status().is_none()
    }

    /// Nodes that have exited by themselves since the last call, with their exit status. They may be started again.
    /// Nodes that have left are not among them.
    pub fn reap(&mut self) -> Vec<(u32, ExitStatus)> {
        let mut ended = Vec::new();
        for member in &mut self.members {
            ended.extend(member.reap().map(|status| (member.id, status)));
        }
        ended
    }

    /// Cuts the power of these nodes' disks at the same moment, kills the nodes and restores the power: writes that
    /// were not synced are lost. The nodes stay stopped.
    ///
    /// # Errors
    /// If a node has no disk of its own, or the disk refuses.
    pub fn lose_power(&mut self, nodes: &[u32]) -> Result<(), String> {
        let affected = |member: &&mut Member| nodes.contains(&member.id);
        for member in self.members.iter_mut().filter(affected) {
            let volume = member.volume.as_ref().ok_or("a node without a disk of its own")?;
            volume.power_off()?;
        }
        for member in self.members.iter_mut().filter(affected) {
            member.process.kill();
            if let Some(volume) = &member.volume {
                volume.power_on()?;
            }
        }
        Ok(())
    }

    /// Kills the router with SIGKILL and waits until it has exited.
    pub fn kill_router(&mut self) {
        self.router.kill();
    }

    /// Starts the router again.
    pub fn start_router(&mut self) {
        self.router.start_again();
    }

    /// Waits until a node exits by itself.
    ///
    /// # Panics
    /// If it does not exit in time.
    pub fn until_exited(&mut self, node: u32) -> ExitStatus {
        let process = &mut self.member_mut(node).process;
        tokio::task::block_in_place(|| process.wait(wait::TIMEOUT))
    }

    /// True if a node has exited by itself.
    pub fn has_exited(&mut self, node: u32) -> bool {
        self.member_mut(node).process.exit_status().is_some()
    }

    /// Kills a node with SIGKILL and waits until it has exited.
    pub fn kill(&mut self, node: u32) {
        let process = &mut self.member_mut(node).process;
        tokio::task::block_in_place(|| process.kill());
    }

    /// Kills all nodes with SIGKILL.
    pub fn kill_all(&mut self) {
        for node in self.nodes() {
            self.kill(node);
        }
    }

    /// Starts all nodes, which must be stopped.
    pub fn start_all(&mut self) {
        for node in self.nodes() {
            self.start_node(node);
        }
    }

    /// Pauses a node with SIGSTOP.
    pub fn pause(&self, node: u32) {
        self.member(node).process.pause();
    }

    /// Resumes a paused node with SIGCONT.
    pub fn resume(&self, node: u32) {
        self.member(node).process.resume();
    }

    /// Stops a node with SIGTERM and waits until it has exited.
    pub fn terminate(&mut self, node: u32) {
        let process = &mut self.member_mut(node).process;
        tokio::task::block_in_place(|| process.terminate());
    }

    /// Stops the first router, then all nodes at the same time, with SIGTERM, and waits until they have exited.
    /// Additional routers and relays are killed afterwards.
    ///
    /// # Panics
    /// If a process does not exit in time, or exits with an error.
    pub fn shut_down(mut self) {
        tokio::task::block_in_place(|| {
            self.router.terminate();
            self.members.retain(|member| !member.has_left());
            for member in &self.members {
                member.process.send_sigterm();
            }
            for member in &mut self.members {
                member.process.wait_drained();
            }
        });
    }

    /// Starts a stopped node, or one that has left.
    pub fn start_node(&mut self, node: u32) {
        let member = self.member_mut(node);
        if member.has_left() {
            member.membership = Membership::Staying;
        }
        member.process.start_again();
    }

    /// Starts a stopped node. These environment variables apply to this start only.
    pub fn start_node_with(&mut self, node: u32, environment: &[(&str, &str)]) {
        self.member_mut(node).process.start_again_with(environment);
    }

    /// Imports a catalogue through the router, as `rotunda import` does.
    ///
    /// # Panics
    /// If the router refuses it.
    pub async fn import(&self, catalogue: &str) {
        let response = http()
            .put(format!("{}/v1/admin/network", self.http_url()))
            .bearer_auth(&self.token)
            .header("content-type", "application/yaml")
            .timeout(IMPORT_TIMEOUT)
            .body(catalogue.to_owned())
            .send()
            .await
            .expect("an answer to the import");
        let status = response.status();
        let body = response.text().await.expect("a body");
        assert!(status.is_success(), "the import failed with {status}: {body}");
    }

    /// The shard of a venue.
    ///
    /// # Panics
    /// If the venue does not appear in the shard map.
    pub async fn shard_of(&self, venue: &str) -> u64 {
        wait::until(&format!("{venue} in the shard map"), async || {
            self.client
                .map()
                .venue(venue)
                .map(|venue| venue.shard)
                .ok_or_else(|| "not listed".to_owned())
        })
        .await
    }

    /// Venue numbers, which the logs contain, by slug.
    #[must_use]
    pub fn venues(&self) -> Venues {
        let map = self.client().map();
        let venues = map.venues().iter();
        venues.map(|venue| (venue.slug.clone(), venue.number)).collect()
    }

    /// The node that leads a shard.
    ///
    /// # Panics
    /// If no node becomes leader.
    pub async fn leader_of(&self, shard: u64) -> u32 {
        wait::until(&format!("a leader of shard {shard}"), async || {
            // A deposed leader may still report that it leads: the highest term counts.
            self.replicas_of(shard)
                .await
                .into_iter()
                .filter(|(_, replica)| replica.role == "leader")
                .max_by_key(|(_, replica)| replica.term)
                .map(|(node, _)| node)
                .ok_or_else(|| "no node reports that it leads".to_owned())
        })
        .await
    }

    /// A node that does not lead the shard.
    ///
    /// # Panics
    /// If no node becomes leader, or the cluster has only one node.
    pub async fn follower_of(&self, shard: u64) -> u32 {
        let leader = self.leader_of(shard).await;
        let others = self.nodes().into_iter().find(|node| *node != leader);
        others.unwrap_or_else(|| panic!("node {leader} is the only one"))
    }

    /// Status of every node that responds.
    pub async fn statuses(&self) -> Vec<(u32, NodeStatus)> {
        self.client
            .node_status(Instant::now() + QUERY_TIMEOUT)
            .await
            .into_iter()
            .filter_map(|(node, status)| Some((node.id, status.ok()?)))
            .collect()
    }

    /// Status of a shard's replica on each node that responds.
    pub async fn replicas_of(&self, shard: u64) -> Vec<(u32, ReplicaStatus)> {
        self.statuses()
            .await
            .into_iter()
            .filter_map(|(node, status)| {
                Some((
                    node,
                    status.replicas.into_iter().find(|replica| replica.shard == shard)?,
                ))
            })
            .collect()
    }

    /// Fails if a process has exited by itself, unless it is a node that has left.
    ///
    /// # Panics
    /// If a process has exited. The message contains the end of its log.
    pub fn assert_processes_run(&mut self) {
        for member in &mut self.members {
            if let Some(status) = member.reap() {
                panic!(
                    "node {} exited by itself: {status}\n{}",
                    member.id,
                    member.process.tail()
                );
            }
        }
        let processes = std::iter::once(&mut self.router)
            .chain(self.extra_routers.iter_mut().map(|router| &mut router.process))
            .chain(self.relays.iter_mut().map(|relay| &mut relay.process));
        for process in processes {
            if let Some(status) = process.exit_status() {
                panic!("{} exited by itself: {status}\n{}", process.spec().name, process.tail());
            }
        }
    }

    fn member(&self, node: u32) -> &Member {
        self.members
            .iter()
            .find(|member| member.id == node)
            .unwrap_or_else(|| panic!("there is no node {node}"))
    }

    fn member_mut(&mut self, node: u32) -> &mut Member {
        self.members
            .iter_mut()
            .find(|member| member.id == node)
            .unwrap_or_else(|| panic!("there is no node {node}"))
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            // The directory is deleted with the cluster, so the logs are printed now.
            let extra_routers = self.extra_routers.iter().map(|router| &router.process);
            let members = self.members.iter().map(|member| &member.process);
            let relays = self.relays.iter().map(|relay| &relay.process);
            for process in members.chain([&self.router]).chain(extra_routers).chain(relays) {
                eprintln!("--- {}\n{}", process.spec().name, process.tail());
            }
        }
    }
}

/// An HTTP client that ignores proxy settings. It trusts no certificates, which saves loading them, so it can only use
/// `http` URLs.
///
/// # Panics
/// If it cannot be created.
#[must_use]
pub fn http() -> reqwest::Client {
    rotunda_tls::https_client::install_crypto_provider();
    let builder = reqwest::Client::builder().no_proxy().tls_certs_only([]);
    builder.build().expect("an HTTP client")
}
