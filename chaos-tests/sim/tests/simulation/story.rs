//! Builds a scenario in which the cluster changes, runs it, and reads its history. The run must satisfy all invariants.
//! A test then checks that the history has the events that the scenario was written for.

use std::fs::File;
use std::io::BufReader;
use std::time::Duration;

use rotunda_history::faults::FaultKind;
use rotunda_history::lines::OpOutcome;
use rotunda_history::placement::{Event, FinalPlacement, Job, JobOutcome, Request, final_placement};
use rotunda_history::reader::SavedHistory;
use rotunda_sim::elastic::plan::{
    Action, Effect, Elasticity, Interruption, Mode, PlannedChange, Settings, Step, Topology, Victim,
};
use rotunda_sim::faults::PlannedFault;
use rotunda_sim::plan::Plan;
use serde_json::{Value, json};

use super::run_program;

/// Nanoseconds of a second.
pub(super) const SECOND: u64 = 1_000_000_000;

/// A scenario. Its times are seconds after the import of the venues.
pub(super) struct Story {
    pub(super) plan: Plan,
    changes: Elasticity,
}

impl Story {
    /// A cluster with visitors, whose spare nodes are added at the start, and whose balancer is off. After ten seconds
    /// its logs are purged, so that a new replica needs a snapshot. Node 1 leads the meta group, and node N shard N.
    pub(super) fn new(founders: u32, shards: u64, topology: Topology) -> Self {
        let mut plan = Plan::draw(1, Duration::ZERO, (founders, shards), &[], false);
        plan.visits.retain(|visits| !visits.buys_orders && !visits.only_reads);
        plan.visits.truncate(3);
        plan.size.keep_log_entries = 4;
        let changes = Elasticity {
            topology,
            ..Elasticity::default()
        };
        let mut story = Self { plan, changes };
        let off = Settings {
            leaders: Some(Mode::Off),
            replicas: Some(Mode::Off),
            ..Settings::default()
        };
        story.command(0, Action::Set(off));
        for node in founders + 1..=founders + topology.spares {
            story.command(0, Action::Add { node });
        }
        story
    }

    pub(super) fn command(&mut self, at: u64, action: Action) {
        let at_ms = at * 1_000;
        let choice = at_ms;
        self.changes.changes.push(PlannedChange { at_ms, action, choice });
    }

    pub(super) fn move_replica(&mut self, at: u64, shard: u64, from: u32, to: u32) {
        let (from, to, force) = (Some(from), Some(to), false);
        self.command(at, Action::Move { shard, from, to, force });
    }

    pub(super) fn lead(&mut self, at: u64, shard: u64, node: u32) {
        let node = Some(node);
        self.command(at, Action::Lead { shard, node });
    }

    /// Interrupts the next job after `from`.
    pub(super) fn interrupt(&mut self, from: u64, after: Step, victim: Victim, effect: Effect, lasts: u64) {
        self.changes.interruptions.push(Interruption {
            from_ms: from * 1_000,
            after,
            victim,
            effect,
            lasts_ms: lasts * 1_000,
            delay_ms: 0,
            choice: 1,
        });
    }

    pub(super) fn fault(&mut self, at: u64, kind: FaultKind, (node, other): (u32, u32), lasts: u64) {
        self.plan.faults.push(PlannedFault {
            kind,
            at_ms: at * 1_000,
            lasts_ms: lasts * 1_000,
            node,
            other,
            choice: 1,
        });
    }

    /// Runs the scenario. All faults end after `seconds`. No node may fail, and all interruptions must happen.
    pub(super) fn run(mut self, seconds: u64) -> Run {
        let dir = tempfile::tempdir().unwrap();
        let (scenario, history) = (dir.path().join("story.json"), dir.path().join("history.jsonl"));
        let interruptions = self.changes.interruptions.len() as u64;
        (self.plan.span_ms, self.plan.elasticity) = (seconds * 1_000, Some(self.changes));
        self.plan.write(&scenario).unwrap();
        // Shown if the test fails, for `rotunda-chaos simulate --scenario`.
        println!("{}", serde_json::to_string(&self.plan).unwrap());
        let [scenario, file] = [&scenario, &history].map(|path| path.to_str().unwrap());
        // Without `--child` the scenario would run twice.
        let output = run_program(&["simulate", "--child", "--scenario", scenario, "--history", file]);
        let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
        let is_sound = report["violations"] == json!([]) && report["stuck"].is_null();
        assert!(is_sound, "{report:#}");
        let history = SavedHistory::read(BufReader::new(File::open(file).unwrap())).unwrap();
        let run = Run { report, history };
        let happened: u64 = Step::ALL.iter().map(|step| run.count(step.counter())).sum();
        let failures = run.count("nodes that ended themselves");
        assert_eq!((happened, failures), (interruptions, 0), "{:#}", run.report);
        run
    }
}

/// A job with its times in nanoseconds.
#[derive(Debug)]
pub(super) struct EndedJob {
    pub(super) job: Job,
    pub(super) outcome: JobOutcome,
    pub(super) opened_ns: u64,
    pub(super) ended_ns: u64,
}

/// The result of a scenario.
pub(super) struct Run {
    report: Value,
    pub(super) history: SavedHistory,
}

impl Run {
    pub(super) fn count(&self, name: &str) -> u64 {
        self.report["counts"][name].as_u64().unwrap_or(0)
    }

    /// The events, each with its time.
    fn events(&self) -> impl Iterator<Item = (u64, &Event)> {
        self.history.placement.iter().map(|line| (line.at_ns, &line.event))
    }

    /// When an event first happened.
    #[track_caller]
    pub(super) fn time_of(&self, event: &Event) -> u64 {
        let found = self.events().find(|(_, one)| *one == event);
        found.unwrap_or_else(|| panic!("no {event:?}")).0
    }

    /// All jobs, in the order of their starts.
    pub(super) fn jobs(&self) -> Vec<EndedJob> {
        let end_of = |id: u64| {
            self.events().find_map(|(at_ns, event)| match event {
                Event::JobEnded { job, outcome } if *job == id => Some((at_ns, *outcome)),
                _ => None,
            })
        };
        let jobs = self.events().filter_map(|(opened_ns, event)| {
            let Event::JobOpened(job) = event.clone() else {
                return None;
            };
            let (ended_ns, outcome) = end_of(job.job).unwrap();
            Some(EndedJob {
                job,
                outcome,
                opened_ns,
                ended_ns,
            })
        });
        jobs.collect()
    }

    pub(super) fn outcomes(&self) -> Vec<JobOutcome> {
        self.jobs().iter().map(|job| job.outcome).collect()
    }

    /// The nodes that have led a group, each with the time of its first entry.
    pub(super) fn leaders(&self, group: u64) -> Vec<(u64, u32)> {
        let leaders = self.events().filter_map(|(at_ns, event)| match event {
            Event::Leader(leader) if leader.group == group => Some((at_ns, leader.node)),
            _ => None,
        });
        leaders.collect()
    }

    /// The results of a command, each with its time.
    pub(super) fn requests(&self, command: &str) -> Vec<(u64, &Request)> {
        let requests = self.events().filter_map(|(at_ns, event)| match event {
            Event::Request(request) if request.command == command => Some((at_ns, request)),
            _ => None,
        });
        requests.collect()
    }

    /// When the first fault began, and when it ended.
    pub(super) fn first_fault(&self) -> (u64, u64) {
        let mut lines = self.history.faults.iter().filter(|fault| fault.id == 1);
        (lines.next().unwrap().at_ns, lines.next().unwrap().at_ns)
    }

    /// Whether a shard has acknowledged a command that was sent and answered between two times.
    pub(super) fn has_sold(&self, shard: u64, from_ns: u64, to_ns: u64) -> bool {
        self.history.operations.iter().any(|op| {
            let is_within = op.invoked_ns > from_ns && op.returned_ns < to_ns;
            is_within && op.shard == Some(shard) && op.outcome == OpOutcome::Ok && !op.op.is_read() && !op.replayed
        })
    }

    pub(super) fn end(&self) -> &FinalPlacement {
        final_placement(&self.history.placement).unwrap().1
    }

    /// The nodes with a replica of a group at the end, in the order of the replicas' ids.
    pub(super) fn nodes_of(&self, group: u64) -> Vec<u32> {
        let listed = self.end().listed.iter().filter(|replica| replica.group == group);
        listed.map(|replica| replica.node).collect()
    }
}
