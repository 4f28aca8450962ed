//! Detects events by comparing each observation with the previous ones. Pure: the time and the observations are passed
//! in.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rotunda_raft::peer_status::PeerStatus;
use rotunda_telemetry::names::{groups, nodes, time_of_day};
use tokio::time::Instant;

use crate::meta::META_GROUP;

/// How long a node that was never reached must be silent before this is logged: it may still be starting, like the
/// whole cluster.
const STARTUP_GRACE: Duration = Duration::from_secs(10);

/// How long a node must be silent after a lost connection before this is logged. That is long enough for an attempt to
/// reconnect, whose error says more precisely what is wrong.
const RECONNECT_GRACE: Duration = Duration::from_millis(500);

/// How long a group must be without a leader before this is logged. An election usually takes less.
const ELECTION_GRACE: Duration = Duration::from_secs(5);

/// Maximum number of groups that get a log line each when this node takes over their leadership from another node at
/// the same time. If there are more, one line names them all.
const MAX_LINES: usize = 16;

/// What the node knows about the cluster at one moment.
pub(super) struct Observation {
    pub(super) now: Instant,
    /// This machine's wall clock, in milliseconds since 1970.
    pub(super) wall_ms: i64,
    /// The other nodes.
    pub(super) peers: BTreeMap<u32, PeerStatus>,
    /// For each shard of the map, the nodes with a replica, except one that is joining.
    pub(super) replicas: BTreeMap<u64, Vec<u32>>,
    /// The meta group, and the shards with a voting replica on this node.
    pub(super) groups: BTreeMap<u64, GroupState>,
}

/// A group, as this node's replica sees it.
#[derive(Clone, Debug, Default)]
pub(super) struct GroupState {
    /// The node that this replica follows, or this node if it leads.
    pub(super) leader: Option<u32>,
    /// This replica leads.
    pub(super) leads: bool,
    pub(super) term: u64,
    /// The group has a leader that hears from a majority. A leader knows that itself; a follower concludes it from
    /// recent messages of its leader.
    pub(super) has_leader: bool,
    /// Nodes with a voting replica; `None` on followers, and on the leader during a membership change.
    pub(super) voters: Option<BTreeSet<u32>>,
}

/// An event, as the line to log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// Needs attention.
    Warning(String),
    /// Needs no attention.
    Info(String),
}

/// What was logged about a group.
#[derive(Default)]
struct GroupHistory {
    /// The last known leader.
    leader: Option<u32>,
    /// The last term for which this node logged that it leads.
    announced_term: u64,
    voters: BTreeSet<u32>,
    /// Since when the group has no leader, and whether that was logged.
    leaderless: Option<(Instant, bool)>,
}

/// See the module.
pub(super) struct EventDetector {
    node: u32,
    /// Nodes whose outage was logged, and when it began.
    silent: BTreeMap<u32, Instant>,
    /// Nodes that have answered at least once.
    known: BTreeSet<u32>,
    groups: BTreeMap<u64, GroupHistory>,
}

impl EventDetector {
    pub(super) fn new(node: u32) -> Self {
        Self {
            node,
            silent: BTreeMap::new(),
            known: BTreeSet::new(),
            groups: BTreeMap::new(),
        }
    }

    /// Returns the events since the previous observation.
    pub(super) fn detect(&mut self, observation: &Observation) -> Vec<Event> {
        // A replica that has moved away may return later, and must not inherit this one's history.
        self.groups.retain(|group, _| observation.groups.contains_key(group));
        let mut events = self.peer_events(observation);
        events.extend(self.election_events(observation));
        events.extend(self.membership_events(observation));
        events.extend(self.majority_events(observation));
        events
    }

    fn peer_events(&mut self, observation: &Observation) -> Vec<Event> {
        let mut events = Vec::new();
        self.silent.retain(|node, _| observation.peers.contains_key(node));
        self.known.retain(|node| observation.peers.contains_key(node));
        for (node, status) in &observation.peers {
            match status {
                PeerStatus::Reachable => {
                    let is_new = self.known.insert(*node);
                    if let Some(since) = self.silent.remove(node) {
                        let after = (observation.now - since).as_secs();
                        events.push(Event::Info(format!("node {node} answers again after {after} s")));
                    } else if is_new {
                        events.push(Event::Info(format!("node {node} answers")));
                    }
                }
                PeerStatus::NeverReached(outage) if observation.now - outage.since < STARTUP_GRACE => {}
                PeerStatus::Unreachable(outage) if observation.now - outage.since < RECONNECT_GRACE => {}
                PeerStatus::NeverReached(outage) | PeerStatus::Unreachable(outage) => {
                    if self.silent.insert(*node, outage.since).is_none() {
                        events.push(Event::Warning(format!(
                            "node {node} has not answered since {} ({}){}",
                            wall_time(observation, outage.since),
                            outage.reason,
                            remaining_replicas(observation, *node)
                        )));
                    }
                }
            }
        }
        events
    }

    fn election_events(&mut self, observation: &Observation) -> Vec<Event> {
        // Elections that this node has won, as group and term, grouped by the previous leader.
        let mut won: BTreeMap<Option<u32>, Vec<(u64, u64)>> = BTreeMap::new();
        for (group, state) in &observation.groups {
            let history = self.groups.entry(*group).or_default();
            if state.leads && history.announced_term != state.term {
                let before = history.leader.filter(|leader| *leader != self.node);
                won.entry(before).or_default().push((*group, state.term));
                history.announced_term = state.term;
            }
            if state.leader.is_some() {
                history.leader = state.leader;
            }
        }
        let node = self.node;
        let mut events = Vec::new();
        for (before, won) in won {
            let after = before.map_or_else(String::new, |before| format!(", after node {before}"));
            if won.len() > MAX_LINES {
                let ids: Vec<u64> = won.iter().map(|(group, _)| *group).collect();
                events.push(Event::Info(format!("{}: node {node} leads{after}", groups(&ids))));
                continue;
            }
            events.extend(won.into_iter().map(|(group, term)| {
                Event::Info(format!("{}: node {node} leads (term {term}){after}", groups(&[group])))
            }));
        }
        events
    }

    /// Membership changes of the groups that this node leads.
    fn membership_events(&mut self, observation: &Observation) -> Vec<Event> {
        let mut events = Vec::new();
        for (group, state) in &observation.groups {
            let history = self.groups.entry(*group).or_default();
            if !state.leads {
                // Another leader logs the changes until this node leads again.
                history.voters.clear();
            }
            let Some(voters) = &state.voters else { continue };
            let before = std::mem::replace(&mut history.voters, voters.clone());
            if before.is_empty() || before == *voters {
                continue;
            }
            let (added, removed): (Vec<u32>, Vec<u32>) = (
                voters.difference(&before).copied().collect(),
                before.difference(voters).copied().collect(),
            );
            let mut changes = Vec::new();
            if !added.is_empty() {
                changes.push(votes(added, "now"));
            }
            if !removed.is_empty() {
                changes.push(votes(removed, "no longer"));
            }
            events.push(Event::Info(format!(
                "{}: {}; replicas on {}",
                groups(&[*group]),
                changes.join(", "),
                nodes(voters.iter().copied())
            )));
        }
        events
    }

    fn majority_events(&mut self, observation: &Observation) -> Vec<Event> {
        let (mut lost, mut regained) = (Vec::new(), Vec::new());
        for (group, state) in &observation.groups {
            let history = self.groups.entry(*group).or_default();
            if state.has_leader {
                if let Some((since, true)) = history.leaderless.take() {
                    regained.push((*group, since));
                }
                continue;
            }
            let (since, was_logged) = history.leaderless.get_or_insert((observation.now, false));
            if !*was_logged && observation.now - *since >= ELECTION_GRACE {
                *was_logged = true;
                lost.push((*group, *since));
            }
        }
        let mut events = Vec::new();
        for (ids, since) in split_meta_group(lost) {
            events.push(Event::Warning(format!(
                "{} cannot {} since {}: node {} reaches no majority of the replicas. If other nodes do, they continue",
                groups(&ids),
                capability(&ids),
                wall_time(observation, since),
                self.node
            )));
        }
        for (ids, since) in split_meta_group(regained) {
            let after = (observation.now - since).as_secs();
            events.push(Event::Info(format!(
                "{} can {} again after {after} s",
                groups(&ids),
                capability(&ids)
            )));
        }
        events
    }
}

/// Separates the shards from the meta group. Returns each of the two parts that is not empty, with its earliest time.
fn split_meta_group(changed: Vec<(u64, Instant)>) -> impl Iterator<Item = (Vec<u64>, Instant)> {
    let (meta, shards): (Vec<_>, Vec<_>) = changed.into_iter().partition(|(group, _)| *group == META_GROUP.0);
    [shards, meta].into_iter().filter_map(|changed| {
        let since = changed.iter().map(|(_, since)| *since).min()?;
        Some((changed.into_iter().map(|(group, _)| group).collect(), since))
    })
}

fn votes(ids: Vec<u32>, adverb: &str) -> String {
    let votes = if ids.len() == 1 { "votes" } else { "vote" };
    format!("{} {adverb} {votes}", nodes(ids))
}

/// What these groups can do while they have a majority.
fn capability(ids: &[u64]) -> &'static str {
    match ids {
        [only] if *only == META_GROUP.0 => "change venues, tokens and nodes",
        _ => "be booked",
    }
}

/// The wall clock's time at `then`.
fn wall_time(observation: &Observation, then: Instant) -> String {
    let passed = i64::try_from((observation.now - then).as_millis()).unwrap_or_default();
    time_of_day(observation.wall_ms.saturating_sub(passed))
}

/// How many replicas still answer in the shards with a replica on `node`, as the end of a log line, such as `; shards
/// 1-8 have 2 of 3 replicas`.
fn remaining_replicas(observation: &Observation, node: u32) -> String {
    let is_silent = |node: &u32| {
        let status = observation.peers.get(node);
        status.is_some_and(|status| status.outage().is_some())
    };
    let mut left: BTreeMap<(usize, usize), Vec<u64>> = BTreeMap::new();
    for (shard, nodes) in observation.replicas.iter().filter(|(_, nodes)| nodes.contains(&node)) {
        let answering = nodes.iter().filter(|node| !is_silent(node)).count();
        left.entry((answering, nodes.len())).or_default().push(*shard);
    }
    let have = |ids: &[u64]| if ids.len() == 1 { "has" } else { "have" };
    left.into_iter()
        .map(|((answering, all), ids)| format!("; {} {} {answering} of {all} replicas", groups(&ids), have(&ids)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use rotunda_raft::peer_status::Outage;

    /// 14:14:02 on some day.
    const WALL: i64 = 1_797_948_842_000;

    struct Fixture {
        started: Instant,
        detector: EventDetector,
        observation: Observation,
    }

    impl Fixture {
        fn new() -> Self {
            let started = Instant::now();
            let led = |leader: u32| GroupState {
                leader: Some(leader),
                leads: leader == 1,
                term: 1,
                has_leader: true,
                voters: (leader == 1).then(|| BTreeSet::from([1, 2, 3])),
            };
            let observation = Observation {
                now: started,
                wall_ms: WALL,
                peers: BTreeMap::from([(2, PeerStatus::Reachable), (3, PeerStatus::Reachable)]),
                replicas: (1..=2).map(|shard| (shard, vec![1, 2, 3])).collect(),
                groups: BTreeMap::from([(0, led(2)), (1, led(1)), (2, led(3))]),
            };
            let detector = EventDetector::new(1);
            Self {
                started,
                detector,
                observation,
            }
        }

        /// The lines logged `seconds` after the start.
        fn at(&mut self, seconds: u64) -> Vec<String> {
            let passed = Duration::from_secs(seconds);
            self.observation.now = self.started + passed;
            self.observation.wall_ms = WALL + i64::try_from(passed.as_millis()).unwrap_or_default();
            let events = self.detector.detect(&self.observation).into_iter();
            events
                .map(|event| match event {
                    Event::Warning(line) => format!("WARN {line}"),
                    Event::Info(line) => format!("INFO {line}"),
                })
                .collect()
        }

        fn lose(&mut self, node: u32, seconds: u64) {
            let outage = Outage {
                since: self.started + Duration::from_secs(seconds),
                reason: "connection refused".to_owned(),
            };
            self.observation.peers.insert(node, PeerStatus::Unreachable(outage));
        }
    }

    #[test]
    fn a_node_outage_and_its_end_are_logged_once() {
        let mut fixture = Fixture::new();
        let started = [
            "INFO node 2 answers",
            "INFO node 3 answers",
            "INFO shard 1: node 1 leads (term 1)",
        ];
        assert_eq!(fixture.at(0), started);
        assert!(fixture.at(1).is_empty());
        fixture.lose(3, 10);
        assert_eq!(
            fixture.at(11),
            ["WARN node 3 has not answered since 14:14:12 (connection refused); shards 1 and 2 have 2 of 3 replicas"]
        );
        assert!(fixture.at(12).is_empty());
        let elected = fixture.observation.groups[&1].clone();
        fixture.observation.groups.insert(2, GroupState { term: 2, ..elected });
        assert_eq!(fixture.at(13), ["INFO shard 2: node 1 leads (term 2), after node 3"]);
        fixture.observation.peers.insert(3, PeerStatus::Reachable);
        assert_eq!(fixture.at(22), ["INFO node 3 answers again after 12 s"]);
        assert!(fixture.at(23).is_empty());
    }

    #[test]
    fn lost_majorities_are_logged_in_one_line_and_short_elections_are_not() {
        let mut fixture = Fixture::new();
        fixture.at(0);
        let set = |fixture: &mut Fixture, led: bool| {
            fixture
                .observation
                .groups
                .values_mut()
                .for_each(|state| state.has_leader = led)
        };
        set(&mut fixture, false);
        assert!(fixture.at(10).is_empty());
        assert!(fixture.at(12).is_empty());
        set(&mut fixture, true);
        assert!(fixture.at(13).is_empty(), "an election");
        set(&mut fixture, false);
        assert!(fixture.at(20).is_empty());
        assert_eq!(
            fixture.at(25),
            [
                "WARN shards 1 and 2 cannot be booked since 14:14:22: node 1 reaches no majority of the replicas. If other \
                 nodes do, they continue",
                "WARN the meta group cannot change venues, tokens and nodes since 14:14:22: node 1 reaches no majority of the \
                 replicas. If other nodes do, they continue"
            ]
        );
        assert!(fixture.at(60).is_empty());
        set(&mut fixture, true);
        assert_eq!(
            fixture.at(72),
            [
                "INFO shards 1 and 2 can be booked again after 52 s",
                "INFO the meta group can change venues, tokens and nodes again after 52 s"
            ]
        );
    }

    #[test]
    fn the_leader_logs_membership_changes() {
        let mut fixture = Fixture::new();
        fixture.at(0);
        let move_to = |fixture: &mut Fixture, nodes: &[u32]| {
            if let Some(state) = fixture.observation.groups.get_mut(&1) {
                state.voters = Some(nodes.iter().copied().collect());
            }
        };
        move_to(&mut fixture, &[1, 2]);
        assert_eq!(
            fixture.at(1),
            ["INFO shard 1: node 3 no longer votes; replicas on nodes 1 and 2"]
        );
        move_to(&mut fixture, &[1, 2, 4]);
        assert_eq!(
            fixture.at(2),
            ["INFO shard 1: node 4 now votes; replicas on nodes 1, 2 and 4"]
        );
    }

    #[test]
    fn a_replica_that_moves_away_and_returns_has_no_history() {
        let mut fixture = Fixture::new();
        fixture.at(0);
        let led = fixture.observation.groups[&2].clone();
        let leaderless = GroupState {
            has_leader: false,
            ..led
        };
        fixture.observation.groups.insert(2, leaderless.clone());
        assert!(fixture.at(1).is_empty());
        fixture.observation.groups.remove(&2);
        assert!(fixture.at(2).is_empty());
        fixture.observation.groups.insert(2, leaderless);
        assert_eq!(fixture.at(600), [""; 0], "it was not without a leader all this time");
    }

    #[test]
    fn an_unreached_node_is_reported_after_a_grace_period() {
        let mut fixture = Fixture::new();
        let outage = Outage {
            since: fixture.started,
            reason: "connection refused".to_owned(),
        };
        fixture.observation.peers = BTreeMap::from([(2, PeerStatus::NeverReached(outage))]);
        assert!(!fixture.at(9).iter().any(|line| line.contains("node 2")));
        let events = fixture.at(10);
        assert!(
            events[0].starts_with("WARN node 2 has not answered since 14:14:02"),
            "{events:?}"
        );
    }
}
