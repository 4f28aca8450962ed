//! Simulates a whole cluster in one process, on one thread, in simulated time. It runs the nodes' own code and the real
//! client; network, clocks and disks are simulated and can fail. The routers' own code takes payments and makes
//! refunds, at a simulated payment provider. In some runs, the relays' own code delivers the events. In some,
//! nodes join and leave, and replicas move.
//!
//! All random choices derive from one seed, so running a seed again repeats the run exactly.
//!
//! Begin with [`run::simulate`], which turns a [`plan::Plan`] into a history and its verdicts. [`command`] has the
//! subcommands that the programs `rotunda-sim` and `rotunda-chaos` share. This crate starts no servers: see
//! `rotunda-chaos` for clusters of real processes.

// This is a test harness: when it cannot continue, the test has failed, and a panic with the reason reports that.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    reason = "a test harness fails by panicking with the reason"
)]

pub mod applied;
pub mod cluster;
pub mod command;
pub mod counters;
pub mod elastic;
pub mod faults;
pub mod museums;
pub mod net;
mod node;
pub mod plan;
pub mod provider;
pub mod relays;
pub mod rng;
pub mod routers;
pub mod run;
pub mod scale;
pub mod settle;
pub mod shop;
pub mod shrink;
pub mod staff;
pub mod visitors;
