//! All clients of a run: either independent ones, or pipelines, each of which combines many clients on one stream to
//! each node.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_chaos::cluster::Cluster;
use rotunda_protocol::client::{ClientConfig, ClusterClient};

use super::api_client::{ApiClient, GrpcClient, HttpClient};
use super::inventory::{BenchError, Target};
use super::load::{self, Pace, Shape};
use super::pipeline::Pipeline;
use super::receipts::Receipts;
use super::run::{Plan, Transport};
use super::samples::Samples;
use super::workload::{Workload, WorkloadClient};

/// The clients of a run.
pub(super) enum Clients {
    Separate(Vec<WorkloadClient>),
    Pipelined(Vec<Pipeline>),
}

impl Clients {
    /// Creates the clients of a plan and connects them.
    ///
    /// # Errors
    /// If the workload does not support the transport, or a node refuses the stream.
    pub(super) async fn connect(plan: &Plan, cluster: &Cluster, targets: &Arc<[Target]>) -> Result<Self, BenchError> {
        let mut random = fastrand::Rng::with_seed(plan.seed);
        if plan.transport == Transport::Http {
            let router: SocketAddr = cluster.http_address();
            let connect = |number, random: &mut fastrand::Rng| {
                ApiClient::Http(Box::new(HttpClient::new(router, number, random.fork())))
            };
            return Ok(Self::separate(plan, targets, &mut random, connect));
        }
        // The addresses from which the client library gets the shard map.
        let seeds = cluster.nodes().into_iter();
        let seeds: Vec<String> = seeds
            .map(|node| cluster.internal_tls().url(cluster.grpc(node)))
            .collect();
        let cluster_clients: Vec<ClusterClient> = (0..plan.streams.max(1))
            .map(|_| {
                ClusterClient::connect(ClientConfig {
                    seeds: seeds.clone(),
                    dial: cluster.internal_tls().dial(),
                    ..ClientConfig::default()
                })
            })
            .collect();
        if plan.transport == Transport::Grpc {
            let connect = |number: usize, random: &mut fastrand::Rng| {
                ApiClient::Grpc(GrpcClient::new(
                    cluster_clients[number % cluster_clients.len()].clone(),
                    random.fork(),
                ))
            };
            return Ok(Self::separate(plan, targets, &mut random, connect));
        }
        if !matches!(plan.workload, Workload::Hot | Workload::Spread) || plan.rate.is_some() {
            return Err(BenchError::new(format!(
                "`--door stream` supports only `hot` and `spread`, without `--rate`; use `--door grpc` for {}",
                plan.workload
            )));
        }
        let dial = cluster.internal_tls().dial();
        let mut pipelines = Vec::new();
        let count = cluster_clients.len();
        for (number, cluster_client) in cluster_clients.into_iter().enumerate() {
            // The clients are spread evenly; the first pipelines take the remainder.
            let clients = plan.clients / count + usize::from(number < plan.clients % count);
            pipelines.push(Pipeline::open(clients, cluster_client, &*dial, Arc::clone(targets), random.fork()).await?);
        }
        Ok(Self::Pipelined(pipelines))
    }

    fn separate(
        plan: &Plan,
        targets: &Arc<[Target]>,
        random: &mut fastrand::Rng,
        connect: impl Fn(usize, &mut fastrand::Rng) -> ApiClient,
    ) -> Self {
        let clients = (0..plan.clients).map(|number| {
            let mut own = random.fork();
            WorkloadClient::new(plan.workload, connect(number, &mut own), Arc::clone(targets), own)
        });
        Self::Separate(clients.collect())
    }

    /// Runs the clients. Returns them, and the samples of all clients together.
    pub(super) async fn run(self, shape: &Shape) -> (Self, Samples) {
        match self {
            Self::Separate(clients) => {
                let (clients, samples) = load::run(clients, shape).await;
                (Self::Separate(clients), samples)
            }
            Self::Pipelined(pipelines) => {
                let (mut pipelines, samples) = load::run(pipelines, shape).await;
                let samples = Mutex::new(samples);
                for pipeline in &mut pipelines {
                    pipeline.drain(&samples).await;
                }
                (Self::Pipelined(pipelines), samples.into_inner())
            }
        }
    }

    /// Runs the clients in a closed loop for this time.
    pub(super) async fn run_for(self, warm_up: Duration, span: Duration) -> (Self, Samples) {
        let pace = Pace::Closed;
        self.run(&Shape { warm_up, span, pace }).await
    }

    /// What the cluster acknowledged to each client.
    pub(super) fn receipts(&self) -> Vec<&Receipts> {
        match self {
            Self::Separate(clients) => clients.iter().map(|client| &client.receipts).collect(),
            Self::Pipelined(pipelines) => pipelines.iter().map(|pipeline| &pipeline.receipts).collect(),
        }
    }
}
