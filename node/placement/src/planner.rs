//! Runs the rules in the order of their priority, and decides when the balancer acts.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::balance::{self, Manner, Round};
use crate::history::{History, track};
use crate::layout::{Host, Layout};
use crate::leaders::{self, Pace};
use crate::required::{self, LONG_CANCEL_REST, Required, SHORT_CANCEL_REST};
use crate::status::{self, Status, named};
use crate::{Action, Mode, Move, Observation, Reason, Refusal, Transfer, checks, voters};

/// The balancer searches for moves of replicas this often, or twice in `imbalance_seconds` if that is more often.
const SEARCH_INTERVAL: Duration = Duration::from_secs(10);
/// A requested round waits this long for a silent node, or for any progress, and then ends.
const PATIENCE: Duration = Duration::from_secs(30);
/// A round that the balancer has started by itself is given up after this long without a move.
const ROUND_TIMEOUT: Duration = Duration::from_secs(60 * 60);

const AUTOMATIC: Manner = Manner {
    requested: false,
    cancel_rest: LONG_CANCEL_REST,
};

/// Decides what the leader of the meta group does next. It is made when a node becomes that leader. Nothing in it has
/// to survive: its successor observes the cluster again, and finds the open jobs in the map.
#[derive(Debug, Default)]
pub struct Planner {
    history: History,
    /// The round that the balancer has started by itself, and the time of its last move.
    automatic: Option<(Round, Duration)>,
    requested: Option<Requested>,
    searched_at: Option<Duration>,
    replicas_uneven_since: Option<Duration>,
    leaders_uneven_since: Option<Duration>,
    advised_moves: usize,
    advised_transfers: usize,
    blocked: BTreeSet<u64>,
}

/// The round of `balance_once`.
#[derive(Debug)]
struct Requested {
    round: Round,
    began_at: Duration,
    /// When a job last was able to advance.
    progress_at: Duration,
}

/// What `balance_once` would do.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plan {
    /// The load of the busiest node once the open jobs have ended, from 0 to 1.
    pub busiest_before: f64,
    /// The same after the plan.
    pub busiest_after: f64,
    /// The moves of replicas, for all reasons, in their order.
    pub moves: Vec<Move>,
    /// The transfers after these moves. They are an estimate if a leader's replica moves: that leader chooses its
    /// successor.
    pub transfers: Vec<Transfer>,
    /// Why the balancer would not carry the plan out by itself now.
    pub paused: Option<String>,
}

impl Planner {
    /// Returns what to do after this poll. `now` is a monotonic time. An action may fail or be lost: a later step
    /// repeats it if it is still needed.
    pub fn step(&mut self, now: Duration, seen: &Observation) -> Vec<Action> {
        let is_first = self.history.is_empty();
        self.history.observe(now, seen);
        let clock = self.history.clock;
        let mut layout = Layout::new(seen, &self.history);
        layout.remember_risks(&mut self.history);
        let settings = seen.settings;

        if !seen.balance_once {
            self.requested = None;
        } else if self.requested.is_none() {
            self.requested = Some(Requested {
                round: Round::default(),
                began_at: clock,
                progress_at: clock,
            });
        }
        if seen.balance_once || settings.replicas != Mode::On {
            self.automatic = None;
        } else if is_first
            && seen
                .shards
                .values()
                .any(|shard| shard.job.is_some_and(|job| job.reason == Reason::Balance))
        {
            // The previous leader has begun a round, whose rest may be too small to start a new one.
            self.automatic = Some((Round::default(), clock));
        }
        // A requested round spares only the shards whose job was cancelled just before it or during it.
        let manner = self.requested.as_ref().map_or(AUTOMATIC, |requested| Manner {
            requested: true,
            cancel_rest: SHORT_CANCEL_REST + (clock - requested.began_at),
        });

        let mut actions: Vec<Action> = required::hopeless_jobs(&layout)
            .into_iter()
            .map(Action::Cancel)
            .collect();
        let mut required = Required::default();
        required.repair_and_leave(&mut layout);
        required.reserve(&mut layout);
        required.grow(&mut layout);
        if settings.replicas != Mode::Off || seen.balance_once {
            required.spread(&mut layout, manner.cancel_rest);
        }
        let Required { mut moves, blocked, .. } = required;
        self.blocked = blocked;
        let mut transfers = leaders::urgent(
            &mut layout,
            &self.history,
            settings.leaders != Mode::Off || seen.balance_once,
        );
        // Recorded first, so that the balancer does not pass the same leaderships on in this step.
        transfers.iter().for_each(|transfer| self.history.record(*transfer));
        let urgent = transfers.len();

        // The balancer would plan for a layout that these moves are about to change.
        let yields = !moves.is_empty()
            || has_running_job(&layout, |reason| !matches!(reason, Reason::Balance | Reason::Operator));
        let mut is_complete = false;
        if seen.balance_once {
            is_complete = self.run_requested(&mut layout, manner, yields, &mut moves, &mut transfers);
        } else {
            if !yields {
                moves.extend(self.balance_replicas(&mut layout));
            }
            transfers.extend(self.balance_leaders(&mut layout));
        }

        transfers[urgent..]
            .iter()
            .for_each(|transfer| self.history.record(*transfer));
        actions.extend(transfers.into_iter().map(Action::Transfer));
        actions.extend(moves.into_iter().map(Action::Start));
        actions.extend(voters::choose(&layout, &seen.meta_voters).map(Action::SetMetaVoters));
        if is_complete {
            self.requested = None;
            actions.push(Action::EndBalanceOnce);
        }
        actions
    }

    /// Advances the round of `balance_once`: replicas first, then leaders. Returns whether it has ended.
    fn run_requested(
        &mut self,
        layout: &mut Layout,
        manner: Manner,
        yields: bool,
        moves: &mut Vec<Move>,
        transfers: &mut Vec<Transfer>,
    ) -> bool {
        let Some(requested) = &mut self.requested else {
            return true;
        };
        let (history, clock) = (&self.history, self.history.clock);
        (self.advised_moves, self.advised_transfers) = (0, 0);
        (self.replicas_uneven_since, self.leaders_uneven_since, self.searched_at) = (None, None, None);

        let has_jobs = has_running_job(layout, |_| true);
        // A small shard's job can begin and end between two polls.
        let last_done = layout.groups.iter().filter_map(|group| group.shard.since_move).min();
        let job_at = if has_jobs {
            Some(clock)
        } else {
            last_done.map(|time| clock.saturating_sub(time))
        };
        requested.progress_at = requested.progress_at.max(job_at.unwrap_or_default());
        if clock - requested.progress_at.max(history.transferred_at.unwrap_or_default()) >= PATIENCE {
            return true;
        }
        // The node may be restarting, or may have been added a moment ago.
        if yields
            || layout
                .hosts
                .iter()
                .any(|host| host.silent.is_some_and(|time| time < PATIENCE))
        {
            return false;
        }
        if layout.hosts.iter().any(|host| host.answers() && !host.has_reported()) {
            return false;
        }
        if missed_nodes(layout, PATIENCE).is_empty() {
            if requested.round.queue.is_empty() && !has_jobs {
                requested.round.plan(&mut layout.simulation(), manner);
            }
            let was_planned = !requested.round.queue.is_empty();
            moves.extend(requested.round.advance(layout, manner));
            if was_planned {
                return false;
            }
        }
        if has_jobs {
            return false;
        }

        // Replicas that lag and shards that are electing a leader get the rest of the patience.
        let is_settled = layout.groups.iter().all(|group| {
            let leader = group.shard.leader.as_ref().and_then(|leader| layout.host(leader.node));
            leader.is_some() && leader == group.leader
        });
        let mut future = layout.simulation();
        let is_even = leaders::urgent(&mut future, history, true).is_empty()
            && leaders::even_out(&mut future, history, Pace::Complete).is_empty();
        transfers.extend(leaders::even_out(layout, history, Pace::Requested));
        is_settled && is_even && transfers.is_empty()
    }

    fn balance_replicas(&mut self, layout: &mut Layout) -> Vec<Move> {
        let (clock, settings) = (self.history.clock, layout.settings);
        if settings.replicas == Mode::Off {
            (self.advised_moves, self.replicas_uneven_since) = (0, None);
            return Vec::new();
        }
        if !missed_nodes(layout, required::silence_limit(layout)).is_empty() {
            // One lost poll does not restart the wait: a large cluster would never complete it.
            if !missed_nodes(layout, Duration::MAX)
                .iter()
                .all(|host| host.silent < Some(PATIENCE))
            {
                (self.advised_moves, self.replicas_uneven_since) = (0, None);
            }
            return Vec::new();
        }

        let wait = Duration::from_secs(settings.imbalance_seconds.into());
        let is_due = self
            .history
            .since(self.searched_at)
            .is_none_or(|time| time >= SEARCH_INTERVAL.min(wait / 2));
        match &mut self.automatic {
            Some((_, moved_at)) if clock - *moved_at >= ROUND_TIMEOUT => self.automatic = None,
            Some((round, _)) if is_due && round.queue.is_empty() => {
                self.searched_at = Some(clock);
                round.plan(&mut layout.simulation(), AUTOMATIC);
                // An on-sale may be hiding the rest of the round.
                if round.queue.is_empty() && !layout.hosts.iter().any(|host| host.on_sale) {
                    self.automatic = None;
                }
            }
            None if is_due => {
                self.searched_at = Some(clock);
                let (mut round, mut after) = (Round::default(), layout.simulation());
                round.plan(&mut after, AUTOMATIC);
                let is_uneven = balance::is_worthwhile(layout, &after, &round.queue);
                self.advised_moves = if is_uneven { round.queue.len() } else { 0 };
                track(&mut self.replicas_uneven_since, is_uneven, clock);
                if settings.replicas == Mode::On && self.history.since(self.replicas_uneven_since) >= Some(wait) {
                    self.automatic = Some((round, clock));
                    self.replicas_uneven_since = None;
                }
            }
            _ => {}
        }

        let Some((round, moved_at)) = &mut self.automatic else {
            return Vec::new();
        };
        let moves = round.advance(layout, AUTOMATIC);
        if !moves.is_empty() {
            *moved_at = clock;
        }
        self.advised_moves = round.queue.len();
        moves
    }

    fn balance_leaders(&mut self, layout: &mut Layout) -> Vec<Transfer> {
        let settings = layout.settings;
        self.advised_transfers = match settings.leaders {
            Mode::Off => 0,
            _ => leaders::even_out(&mut layout.simulation(), &self.history, Pace::Advised).len(),
        };
        track(
            &mut self.leaders_uneven_since,
            self.advised_transfers > 0,
            self.history.clock,
        );
        let wait = Duration::from_secs(settings.imbalance_seconds.into()) / 10;
        if settings.leaders != Mode::On || self.history.since(self.leaders_uneven_since) < Some(wait) {
            return Vec::new();
        }
        leaders::even_out(layout, &self.history, Pace::Automatic(wait))
    }

    /// Returns all that `balance_once` would do now. Changes nothing.
    pub fn plan(&self, seen: &Observation) -> Plan {
        let mut layout = Layout::new(seen, &self.history).simulation();
        let busiest_before = balance::busiest(&layout);
        let mut required = Required::default();
        loop {
            let known = required.moves.len();
            required.repair_and_leave(&mut layout);
            required.grow(&mut layout);
            required.spread(&mut layout, SHORT_CANCEL_REST);
            if required.moves.len() == known {
                break;
            }
        }
        let before = layout.clone();
        let mut round = Round::default();
        if missed_nodes(&layout, PATIENCE).is_empty() {
            round.plan(
                &mut layout,
                Manner {
                    requested: true,
                    cancel_rest: SHORT_CANCEL_REST,
                },
            );
        }
        let mut transfers = leaders::urgent(&mut layout, &self.history, true);
        transfers.extend(leaders::even_out(&mut layout, &self.history, Pace::Complete));

        let has_moves = !round.queue.is_empty();
        let paused = pause(&before).or_else(|| {
            if has_moves && seen.settings.replicas != Mode::On {
                Some(
                    "The balancer moves replicas by itself only after `rotunda placement set --replicas on`."
                        .to_owned(),
                )
            } else if has_moves && self.automatic.is_none() && !balance::is_worthwhile(&before, &layout, &round.queue) {
                Some("The moves lower the highest load by less than 10 %.".to_owned())
            } else if seen.settings.leaders != Mode::On && transfers.iter().any(|step| step.reason == Reason::Balance) {
                Some("The balancer moves leaders by itself only after `rotunda placement set --leaders on`.".to_owned())
            } else {
                None
            }
        });
        let mut moves = required.moves;
        moves.extend(round.queue);
        Plan {
            busiest_before,
            busiest_after: balance::busiest(&layout),
            moves,
            transfers,
            paused,
        }
    }

    /// Checks that these nodes can leave, together with those that are already leaving, by simulating all their moves
    /// and the repairs that are due. Changes nothing.
    pub fn check_leave(&self, seen: &Observation, nodes: &BTreeSet<u32>) -> Result<(), Refusal> {
        checks::check_leave(seen, &self.history, nodes)
    }

    /// Returns the figures for metrics and for the operator. Blocked shards and advised moves are those of the last
    /// step.
    pub fn status(&self, seen: &Observation) -> Status {
        let layout = Layout::new(seen, &self.history);
        Status {
            advised_moves: self.advised_moves + self.advised_transfers,
            paused: pause(&layout).is_some(),
            ..status::describe(&layout, &self.history, &self.blocked)
        }
    }
}

/// Whether a job for such a reason is open that can advance: its shard has a leader, and its target answers.
fn has_running_job(layout: &Layout, counts: impl Fn(Reason) -> bool) -> bool {
    let answers = |node: u32| layout.host(node).is_some_and(|host| layout.hosts[host].answers());
    layout.groups.iter().any(|group| {
        group.shard.leader.is_some()
            && group
                .shard
                .job
                .is_some_and(|job| counts(job.reason) && job.to.is_none_or(answers))
    })
}

/// The silent nodes that keep the balancer from moving replicas. A node without replicas does so only for `patience`.
fn missed_nodes<'a>(layout: &'a Layout, patience: Duration) -> Vec<&'a Host> {
    let is_missed = |host: &&Host| {
        host.silent
            .is_some_and(|time| time < patience || !host.groups.is_empty())
    };
    layout.hosts.iter().filter(is_missed).collect()
}

/// Why the balancer is paused, for all nodes or for some.
fn pause(layout: &Layout) -> Option<String> {
    let silent = missed_nodes(layout, required::silence_limit(layout));
    if !silent.is_empty() {
        let nodes = named("node", silent.iter().map(|host| host.id));
        return Some(format!("No replica moves for load without an answer from {nodes}."));
    }
    let on_sale: Vec<u64> = layout
        .groups
        .iter()
        .filter(|group| group.on_sale)
        .map(|group| group.id)
        .collect();
    (!on_sale.is_empty()).then(|| {
        format!(
            "An on-sale pauses the balancer for the nodes of {}.",
            named("shard", on_sale)
        )
    })
}
