//! A backup reads a shard from a replica that moves away and is deleted while the stream of its rows is open.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rotunda_backup::{BackupError, Created, Location};
use rotunda_protocol::dial::{BadAddress, Callee, Dial, Line};
use rotunda_protocol::proto::placement::MoveReplica;
use rotunda_raft_storage::GroupId;
use rotunda_sim::cluster::SimCluster;
use rotunda_sim::elastic::plan::Topology;
use rotunda_sim::plan::Plan;
use rotunda_sim::visitors::import_venues;
use tokio::sync::{Notify, oneshot};
use tonic::body::Body;
use tower::{ServiceExt as _, service_fn};

use super::nodes::{CLIENT_HOST, connect, deadline, found, in_simulated_time, until};

const SHARD: u64 = 1;

/// Leaves the first stream of rows unread until `resume`, as a backup does whose location is slow.
#[derive(Clone, Debug)]
struct StallingDial {
    inner: Arc<dyn Dial>,
    /// Gets the node that has opened the stream.
    stalled: Arc<Mutex<Option<oneshot::Sender<u32>>>>,
    resume: Arc<Notify>,
}

impl Dial for StallingDial {
    fn line(&self, callee: Callee<'_>, window_bytes: u32) -> Result<Line, BadAddress> {
        let (line, node, dial) = (self.inner.line(callee, window_bytes)?, callee.node, self.clone());
        Ok(Line::new(service_fn(move |request: http::Request<Body>| {
            let is_rows = request.uri().path().ends_with("/ReadRows");
            let stalled = dial.stalled.lock().take_if(|_| is_rows);
            let (response, resume) = (line.clone().oneshot(request), Arc::clone(&dial.resume));
            async move {
                let response = response.await;
                if let Some(stalled) = stalled {
                    stalled.send(node.unwrap()).unwrap();
                    resume.notified().await;
                }
                response
            }
        })))
    }
}

/// Starts a backup, and moves the replica that it reads. Once that replica is deleted, `then` gets the node of the new
/// one, and the backup continues. Returns its result and the node of the deleted replica.
async fn backup_during_move(
    replication: usize,
    location: &Location,
    then: fn(&mut SimCluster, u32),
) -> (Result<Created, BackupError>, u32) {
    let topology = Topology {
        replication,
        ..Topology::default()
    };
    let (mut cluster, operator) = found(4, topology).await;
    let plan = Plan::draw(1, Duration::ZERO, (4, 1), &[], false);
    import_venues(&operator, &plan, deadline()).await.unwrap();
    let (stalled, source) = oneshot::channel();
    let dial = StallingDial {
        inner: cluster.net().dial(CLIENT_HOST),
        stalled: Arc::new(Mutex::new(Some(stalled))),
        resume: Arc::default(),
    };
    let client = connect(1, Arc::new(dial.clone()));
    let moving = async {
        let (shard, from, to, force) = (SHARD, source.await.unwrap(), 4, false);
        let request = MoveReplica { shard, from, to, force };
        operator.move_replica(request, "test", deadline()).await.unwrap();
        let is_deleted = async || !cluster.disk(from).unwrap().groups().contains_key(&GroupId(SHARD));
        until("the replica is deleted, although its stream is open", is_deleted).await;
        then(&mut cluster, to);
        dial.resume.notify_one();
        from
    };
    let backup = Box::pin(rotunda_backup::create(&client, location, &|_| {}));
    let result = tokio::join!(backup, moving);
    let mut crashes = Vec::new();
    cluster.take_ended(&mut crashes);
    assert_eq!(crashes, []);
    result
}

fn temporary_location() -> (tempfile::TempDir, Location) {
    let folder = tempfile::tempdir().unwrap();
    let location = Location::open(folder.path().to_str().unwrap(), false).unwrap();
    (folder, location)
}

/// If the shard has one replica, the backup continues on a node that had none when it began.
#[test]
fn a_backup_whose_source_is_deleted_reads_another_replica() {
    for replication in [3, 1] {
        in_simulated_time(async {
            let (_folder, location) = temporary_location();
            let (created, source) = backup_during_move(replication, &location, |_, _| {}).await;
            let manifest = created.unwrap().manifest;
            let shard = &manifest.groups[0];
            assert!(
                shard.group == SHARD && shard.node != source && shard.rows > 0,
                "{shard:?}"
            );
            let verified = rotunda_backup::verify(&location, &manifest.id, &|_| {}).await;
            let damage = verified.unwrap().damage;
            assert!(damage.is_empty(), "{damage:?}");
        });
    }
}

#[test]
fn a_backup_whose_source_is_deleted_fails_if_no_other_replica_runs() {
    in_simulated_time(async {
        let (_folder, location) = temporary_location();
        let (created, source) = backup_during_move(1, &location, SimCluster::kill).await;
        let error = created.unwrap_err();
        assert!(
            matches!(error, BackupError::Group { group: SHARD, node, .. } if node == source),
            "{error}"
        );
        let newest = rotunda_backup::newest(&location).await;
        assert!(matches!(newest, Err(BackupError::NoBackups { .. })), "{newest:?}");
    });
}
