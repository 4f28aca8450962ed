//! Settings of a test cluster, and the start of its processes.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rotunda_protocol::client::{ClientConfig, ClusterClient};
use rotunda_tls::identity::Role;
use tokio::sync::MutexGuard;

use super::internal_tls::{InternalTls, ROUTER};
use super::{Cluster, Folder, Member, Membership, lock_machine, relays};
use crate::disk::SmallDisk;
use crate::faults::FaultControl;
use crate::lab::network::{Host, Network};
use crate::lab::run_id::RunId;
use crate::lab::volume::{MOUNTS, Volume};
use crate::process::{CommandSpec, Process};
use crate::{binaries, ports, traffic};

/// Number of log entries that replicas keep by default: more than any test writes, so that none is purged.
const KEEP_ALL: u64 = 100_000_000;

/// Fixed ports, used when each process has its own host (a network namespace).
const GRPC: u16 = 7001;
const ADMIN: u16 = 7101;
const HTTP: u16 = 8080;

/// Flags for heartbeats and elections: shorter than the defaults, so that many faults fit into a short test.
pub const TIMING: &str = "--heartbeat-ms 50 --election-ms 120-240";

/// Settings of a test cluster. The methods describe them.
#[derive(Clone, Debug)]
pub struct Builder {
    nodes: u32,
    pub(super) shards: u64,
    router_flags: Vec<String>,
    pub(super) router_environment: Vec<(String, String)>,
    node_flags: Vec<String>,
    node_flags_of: BTreeMap<u32, Vec<String>>,
    timing: &'static str,
    faults: Option<PathBuf>,
    clock_offset: i64,
    sync_delay: Duration,
    small_disks: BTreeMap<u32, u64>,
    replication: Option<u32>,
    keep_log_entries: u64,
    keep_log_entries_of: BTreeMap<u32, u64>,
    pub(super) programs: Option<PathBuf>,
    data_dir: Option<PathBuf>,
    network: bool,
    volumes: Option<u64>,
    without_tls: bool,
    has_contact_keys: bool,
    skips_machine_lock: bool,
    cluster: String,
    grpc_addresses: BTreeMap<u32, SocketAddr>,
}

/// Addresses of a node.
#[derive(Clone, Copy, Debug)]
struct Addresses {
    id: u32,
    grpc: SocketAddr,
    admin: SocketAddr,
}

impl Default for Builder {
    fn default() -> Self {
        Builder {
            nodes: 3,
            shards: 8,
            router_flags: Vec::new(),
            router_environment: Vec::new(),
            node_flags: Vec::new(),
            node_flags_of: BTreeMap::new(),
            timing: TIMING,
            faults: None,
            clock_offset: 0,
            sync_delay: Duration::ZERO,
            small_disks: BTreeMap::new(),
            replication: None,
            keep_log_entries: KEEP_ALL,
            keep_log_entries_of: BTreeMap::new(),
            programs: None,
            data_dir: None,
            network: false,
            volumes: None,
            without_tls: false,
            has_contact_keys: false,
            skips_machine_lock: false,
            cluster: "chaos".to_owned(),
            grpc_addresses: BTreeMap::new(),
        }
    }
}

impl Builder {
    /// Number of nodes; 3 by default.
    #[must_use]
    pub fn nodes(mut self, nodes: u32) -> Self {
        self.nodes = nodes;
        self
    }

    /// Number of shards; 8 by default.
    #[must_use]
    pub fn shards(mut self, shards: u64) -> Self {
        self.shards = shards;
        self
    }

    /// Starts the cluster without the machine lock, beside other clusters of this process.
    #[must_use]
    pub fn without_machine_lock(mut self) -> Self {
        self.skips_machine_lock = true;
        self
    }

    /// Runs without TLS between the processes: to measure the cost of TLS, or with programs that do not support it.
    #[must_use]
    pub fn without_tls(mut self) -> Self {
        self.without_tls = true;
        self
    }

    /// Additional flags for each node, separated by spaces.
    #[must_use]
    pub fn node_flags(mut self, flags: &str) -> Self {
        self.node_flags.extend(words(flags));
        self
    }

    /// Additional flags for one node, such as `--region eu --zone a`.
    #[must_use]
    pub fn node_flags_of(mut self, node: u32, flags: &str) -> Self {
        self.node_flags_of.entry(node).or_default().extend(words(flags));
        self
    }

    /// Starts the cluster on existing data, such as a restored backup. `cluster` is the name that the data contains,
    /// and `grpc_addresses` are the addresses that were given to the restore, if any. The nodes find their data in the
    /// directory of [`Builder::data_dir`], as `node-1` and so on.
    #[must_use]
    pub fn restored(mut self, cluster: &str, grpc_addresses: &BTreeMap<u32, SocketAddr>) -> Self {
        cluster.clone_into(&mut self.cluster);
        self.grpc_addresses.clone_from(grpc_addresses);
        self
    }

    /// Sets gRPC addresses that a test has to know before the start.
    #[must_use]
    pub fn addresses(mut self, addresses: &BTreeMap<u32, SocketAddr>) -> Self {
        self.grpc_addresses.clone_from(addresses);
        self
    }

    /// Uses the default timing of heartbeats and elections, as production does.
    #[must_use]
    pub fn default_timing(self) -> Self {
        self.timing("")
    }

    /// Flags for heartbeats and elections; [`TIMING`] by default.
    #[must_use]
    pub fn timing(mut self, flags: &'static str) -> Self {
        self.timing = flags;
        self
    }

    /// Additional flags for the router, separated by spaces.
    #[must_use]
    pub fn router_flags(mut self, flags: &str) -> Self {
        self.router_flags.extend(words(flags));
        self
    }

    /// Additional environment variables for routers and relays, such as [`FaultControl::environment`].
    #[must_use]
    pub fn router_environment(mut self, variables: &[(String, String)]) -> Self {
        self.router_environment.extend_from_slice(variables);
        self
    }

    /// Gives routers and relays a contact key file, which orders with an address and subscriptions need.
    #[must_use]
    pub fn contact_keys(mut self) -> Self {
        self.has_contact_keys = true;
        self
    }

    /// Lets routers accept subscriptions whose URL is in this network, such as `127.0.0.0/8`. Relays need
    /// `webhook_allow` in their settings too.
    #[must_use]
    pub fn webhook_allow(self, network: &str) -> Self {
        self.router_flags(&format!("--webhook-allow {network}"))
    }

    /// Loads this library ([`crate::faults::library`]) into each node, so that [`Cluster::fault_control`] can inject
    /// faults.
    #[must_use]
    pub fn faults(mut self, library: &Path) -> Self {
        self.faults = Some(library.to_owned());
        self
    }

    /// Offset of each node's wall clock in milliseconds, from its start on. Needs [`Builder::faults`].
    #[must_use]
    pub fn clock_offset(mut self, milliseconds: i64) -> Self {
        self.clock_offset = milliseconds;
        self
    }

    /// Delays each fsync of each node, from its start on. Needs [`Builder::faults`].
    #[must_use]
    pub fn delay_syncs(mut self, by: Duration) -> Self {
        self.sync_delay = by;
        self
    }

    /// Puts a node's data on a small disk of this size: [`Cluster::disk`].
    #[must_use]
    pub fn small_disk(mut self, node: u32, bytes: u64) -> Self {
        self.small_disks.insert(node, bytes);
        self
    }

    /// Applied log entries that one node keeps, if fewer than the others. The audit needs one node that keeps all.
    #[must_use]
    pub fn keep_log_entries_of(mut self, node: u32, entries: u64) -> Self {
        self.keep_log_entries_of.insert(node, entries);
        self
    }

    /// Replicas of each shard; by default 3, or 1 with fewer than three nodes.
    #[must_use]
    pub fn replication(mut self, replicas: u32) -> Self {
        self.replication = Some(replicas);
        self
    }

    /// Applied log entries that each replica keeps; by default all, for the audit. With fewer, followers that were down
    /// for long get snapshots.
    #[must_use]
    pub fn keep_log_entries(mut self, entries: u64) -> Self {
        self.keep_log_entries = entries;
        self
    }

    /// Directory with the programs; by default [`binaries::folder`].
    #[must_use]
    pub fn programs(mut self, folder: &Path) -> Self {
        self.programs = Some(folder.to_owned());
        self
    }

    /// Directory for logs and data. It is kept, unlike the temporary one that is the default.
    #[must_use]
    pub fn data_dir(mut self, folder: &Path) -> Self {
        self.data_dir = Some(folder.to_owned());
        self
    }

    /// Gives each node and the router a host of its own, a network namespace. [`Cluster::network_mut`] injects network
    /// faults.
    #[must_use]
    pub fn network(mut self) -> Self {
        self.network = true;
        self
    }

    /// Puts each node's data on a disk of this size that can lose power: [`Cluster::volume`].
    #[must_use]
    pub fn volumes(mut self, bytes: u64) -> Self {
        self.volumes = Some(bytes);
        self
    }

    /// Starts the processes and waits until every shard has a leader and the router is ready.
    ///
    /// # Panics
    /// If that does not happen in time.
    pub async fn start(self) -> Cluster {
        let machine = match self.skips_machine_lock {
            true => None,
            false => Some(lock_machine().await),
        };
        self.start_on(machine).await
    }

    /// As [`Builder::start`], for a caller that does more while the cluster starts, and therefore holds the machine
    /// lock already. With `None` the cluster runs without the lock.
    ///
    /// # Panics
    /// As [`Builder::start`].
    pub async fn start_on(self, machine: Option<MutexGuard<'static, ()>>) -> Cluster {
        let folder = match &self.data_dir {
            Some(folder) => Folder::Kept(folder.clone()),
            None => Folder::Temporary(
                tempfile::Builder::new()
                    .prefix("rotunda-chaos-")
                    .tempdir()
                    .expect("a temporary folder"),
            ),
        };
        let network = self.network.then(|| {
            let hosts: Vec<Host> = (1..=self.nodes).map(Host::Node).chain([Host::Router]).collect();
            Network::make(&hosts).unwrap_or_else(|refused| panic!("no network: {refused}"))
        });
        let token = uuid::Uuid::new_v4().simple().to_string();
        let address_of = |host, port| match &network {
            Some(network) => SocketAddr::new(network.address(host), port),
            None => ports::free(),
        };
        let addresses: Vec<Addresses> = (1..=self.nodes)
            .map(|id| Addresses {
                id,
                grpc: self
                    .grpc_addresses
                    .get(&id)
                    .copied()
                    .unwrap_or_else(|| address_of(Host::Node(id), GRPC)),
                admin: address_of(Host::Node(id), ADMIN),
            })
            .collect();
        let internal_tls = match self.without_tls {
            true => InternalTls::Disabled,
            false => InternalTls::with_new_authority(&folder.path().join("certs"), &self.cluster, self.nodes),
        };
        let members: Vec<Member> = addresses
            .iter()
            .map(|own| self.start_member(folder.path(), network.as_ref(), *own, &addresses, &internal_tls))
            .collect();
        let client = ClusterClient::connect(ClientConfig {
            seeds: members.iter().map(|member| internal_tls.url(member.grpc)).collect(),
            dial: internal_tls.dial(),
            ..ClientConfig::default()
        });
        let (http, admin) = (address_of(Host::Router, HTTP), address_of(Host::Router, ADMIN));
        let mut spec = self.router_spec(folder.path(), http, admin, &addresses, &token, &internal_tls);
        if let Some(network) = &network {
            spec.prefix_with(network.command_prefix(Host::Router));
        }
        let router = Process::start(spec);
        let mut cluster = Cluster {
            members,
            router,
            extra_routers: Vec::new(),
            relays: Vec::new(),
            http,
            admin,
            token,
            client,
            internal_tls,
            settings: self,
            log_collector: None,
            network,
            folder,
            _machine: machine,
        };
        cluster.until_leaders_elected().await;
        cluster.until_founded().await;
        cluster.until_router_ready().await;
        cluster
    }

    /// Starts a node that is no founder. `members` are the nodes that it asks whether it may take part.
    pub(super) fn start_joining<'a>(
        &self,
        id: u32,
        folder: &Path,
        members: impl Iterator<Item = &'a Member>,
        internal_tls: &InternalTls,
    ) -> Member {
        let (grpc, admin) = (ports::free(), ports::free());
        let own = Addresses { id, grpc, admin };
        let peers = members.map(|&Member { id, grpc, admin, .. }| Addresses { id, grpc, admin });
        let peers: Vec<Addresses> = peers.chain([own]).collect();
        internal_tls.issue(Role::Node(id));
        self.start_member(folder, None, own, &peers, internal_tls)
    }

    fn start_member(
        &self,
        folder: &Path,
        network: Option<&Network>,
        own: Addresses,
        all: &[Addresses],
        internal_tls: &InternalTls,
    ) -> Member {
        let id = own.id;
        let volume = self.volumes.map(|bytes| {
            let place = Path::new(MOUNTS)
                .join(RunId::own().to_string())
                .join(format!("node-{id}"));
            Volume::make(&folder.join(format!("node-{id}.img")), &place, bytes)
                .unwrap_or_else(|refused| panic!("no disk for node {id}: {refused}"))
        });
        // A new file system already contains a directory (`lost+found`), so the data gets a directory of its own.
        let data = match &volume {
            Some(volume) => volume.place().join("data"),
            None => folder.join(format!("node-{id}")),
        };
        let mut spec = self.node_spec(folder, &data, own, all, internal_tls);
        let fault_control = self.faults.as_ref().map(|library| {
            let fault_control = FaultControl::none(folder.join(format!("node-{id}.faults")));
            fault_control.set_clock_offset(self.clock_offset);
            fault_control.delay_syncs(self.sync_delay);
            spec.environment.extend(fault_control.environment(library));
            fault_control
        });
        let disk = self.small_disks.get(&id).map(|bytes| {
            let disk = SmallDisk::mount(&folder.join(format!("node-{id}")), *bytes)
                .unwrap_or_else(|missing| panic!("no small disk: {}", missing.reason));
            spec.prefix_with(disk.command_prefix());
            disk
        });
        if let Some(network) = network {
            spec.prefix_with(network.command_prefix(Host::Node(id)));
        }
        Member {
            id,
            grpc: own.grpc,
            admin: own.admin,
            process: Process::start(spec),
            data,
            fault_control,
            disk,
            volume,
            membership: Membership::Staying,
        }
    }

    fn node_spec(
        &self,
        folder: &Path,
        data: &Path,
        own: Addresses,
        all: &[Addresses],
        internal_tls: &InternalTls,
    ) -> CommandSpec {
        let Addresses { id, grpc, admin } = own;
        let replication = self.replication.unwrap_or(if self.nodes >= 3 { 3 } else { 1 });
        let mut arguments = words(&format!(
            "--node-id {id} --cluster {} --data {} --grpc {grpc} --admin {admin} --shards {} --replication {replication} \
             {} --keep-log-entries {} --exit-with-parent",
            self.cluster,
            data.display(),
            self.shards,
            self.timing,
            self.keep_log_entries_of
                .get(&id)
                .copied()
                .unwrap_or(self.keep_log_entries),
        ));
        for peer in all {
            arguments.extend(words(&format!("--peer {}={}", peer.id, internal_tls.url(peer.grpc))));
        }
        arguments.extend(internal_tls.flags(&Role::Node(id)));
        arguments.extend(self.node_flags.iter().cloned());
        arguments.extend(self.node_flags_of.get(&id).into_iter().flatten().cloned());
        CommandSpec {
            name: format!("node {id}"),
            program: self.program("rotunda-node"),
            arguments,
            environment: Vec::new(),
            log: folder.join(format!("node-{id}.log")),
        }
    }

    fn router_spec(
        &self,
        folder: &Path,
        http: SocketAddr,
        admin: SocketAddr,
        nodes: &[Addresses],
        token: &str,
        internal_tls: &InternalTls,
    ) -> CommandSpec {
        let mut arguments = words(&format!("--http {http} --admin {admin} --exit-with-parent"));
        for node in nodes {
            arguments.extend(words(&format!("--node {}", internal_tls.url(node.grpc))));
        }
        arguments.extend(internal_tls.flags(&Role::Router(ROUTER.to_owned())));
        if self.has_contact_keys {
            let file = relays::contact_keys_file(folder);
            rotunda_contacts::key_file::add_key(&file, &traffic::day(0)).expect("a contact key");
            arguments.extend(["--contact-keys-file".to_owned(), file.display().to_string()]);
        }
        arguments.extend(self.router_flags.iter().cloned());
        let mut environment = vec![
            ("ROTUNDA_ADMIN_TOKEN".to_owned(), token.to_owned()),
            // The limit is raised, because tests send the holds of many visitors from a few addresses. Older routers
            // ignore this variable.
            ("ROTUNDA_MAX_HELD_PER_ADDRESS".to_owned(), "1000000".to_owned()),
        ];
        environment.extend_from_slice(&self.router_environment);
        CommandSpec {
            name: "router".to_owned(),
            program: self.program("rotunda-router"),
            arguments,
            environment,
            log: folder.join("router.log"),
        }
    }

    fn program(&self, name: &str) -> PathBuf {
        let Some(folder) = &self.programs else {
            return binaries::path(name);
        };
        binaries::path_in(folder, name).unwrap_or_else(|missing| panic!("{missing}"))
    }
}

fn words(text: &str) -> Vec<String> {
    text.split_whitespace().map(str::to_owned).collect()
}
