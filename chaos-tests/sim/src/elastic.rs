//! Clusters that change while they sell: nodes join and leave, replicas move, and faults interrupt the jobs.
//!
//! - `plan` describes the changes, and `draw` derives them from a seed.
//! - `observer` watches logs and disks. It records the history's lines about placement, and reports the steps of jobs.
//! - `operator` sends the commands through the real client.
//! - `director` starts commands and interruptions when they are due.
//! - `ending` waits until the cluster is at rest after the last fault.

pub mod director;
pub mod draw;
mod ending;
pub mod observer;
mod operator;
pub mod plan;
