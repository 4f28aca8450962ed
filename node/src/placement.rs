//! Moves replicas and leaders while the cluster sells. The leader of the meta group polls all nodes for their
//! [`report`]s, hands them to the planner of `rotunda-placement`, and carries out its decisions ([`supervisor`]).
//! Operators' requests ([`changes`]) are checked against the same reports.
//!
//! The meta group stores the resulting jobs (`crate::meta::jobs`), the leader of each shard changes its members
//! (`rotunda_raft::group::membership`), and each node starts and deletes its replicas (`crate::meta::hosting`).

mod changes;
mod metrics;
mod poller;
pub mod report;
pub mod supervisor;
mod view;
mod wire;
