//! Decides where replicas and leaders belong; docs/placement.md has the rules. The crate is pure: the leader of the
//! meta group hands in what it has observed and the time, and carries out the [`Action`]s that it gets back
//! (`node/src/placement/supervisor.rs`).
//!
//! Each step adds the [`Observation`] to the `history`, and builds a `layout` from both. The rules then work on that
//! layout in the order of their priority, each seeing the moves of those before it: `required` (repair, leave,
//! survival, home; with `chains` where nodes are full), `balance`, `leaders`, `voters`.

mod action;
mod balance;
mod chains;
mod checks;
mod history;
mod layout;
mod leaders;
mod observation;
mod planner;
mod required;
mod settings;
mod spread;
mod status;
#[cfg(test)]
mod tests;
mod voters;

pub use action::{Action, Move, Reason, Transfer};
pub use checks::{Refusal, check_move, check_survive};
pub use observation::{Leader, Node, Observation, OpenJob, Report, Shard};
pub use planner::{Plan, Planner};
pub use settings::{Mode, Settings, Survive};
pub use status::Status;
