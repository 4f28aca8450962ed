//! Divides a history into columns of equal length for the charts of the HTML report: operations, latencies and errors
//! in each column, and the faults with their times.

use std::collections::BTreeMap;

use rotunda_history::lines::{Healing, OpOutcome, Phase};
use rotunda_history::reader::SavedHistory;

/// Number of columns: each is a few pixels wide on a screen, and at least one pixel on a phone.
const COLUMNS: u64 = 120;

/// A history over time.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Timeline {
    /// End of the history. It starts at 0.
    pub end_ns: u64,
    /// Length of the time that a column covers.
    pub column_ns: u64,
    /// Columns in order of time.
    pub columns: Vec<Column>,
    /// Faults by kind.
    pub lanes: Vec<Lane>,
    /// Start and end of the heal phase: from the end of the last fault until every shard serves.
    pub heals: Vec<(Healing, u64)>,
    /// Sums and percentiles of the whole history.
    pub whole: Column,
}

/// Operations that returned in one interval.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Column {
    /// Successful operations.
    pub ok: u64,
    /// Operations refused by the booking rules, such as sold out.
    pub refused: u64,
    /// Operations rejected before they reached a log.
    pub rejected: u64,
    /// Operations with an unknown outcome.
    pub unknown: u64,
    /// Median latency of operations with a known outcome; `None` if there are none.
    pub p50_ns: Option<u64>,
    /// 99th percentile of the same latencies.
    pub p99_ns: Option<u64>,
}

/// All faults of one kind.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lane {
    /// Kind of fault, such as `kill` or `partition`.
    pub fault: String,
    /// Start, end and target of each fault.
    pub spans: Vec<(u64, u64, String)>,
}

impl Timeline {
    /// Computes the timeline of a history.
    #[must_use]
    pub fn of(saved: &SavedHistory) -> Self {
        let end_ns = saved.ended_ns().max(1);
        let column_ns = end_ns.div_ceil(COLUMNS).max(1);
        let count = usize::try_from(end_ns.div_ceil(column_ns)).unwrap_or(0);
        let mut columns = vec![Column::default(); count];
        let mut latencies: Vec<Vec<u64>> = vec![Vec::new(); count];
        for op in &saved.operations {
            let number = usize::try_from(op.returned_ns.saturating_sub(1) / column_ns).unwrap_or(usize::MAX);
            let (Some(column), Some(latencies)) = (columns.get_mut(number), latencies.get_mut(number)) else {
                continue;
            };
            match (op.outcome, op.index) {
                (OpOutcome::Ok, _) => column.ok += 1,
                (OpOutcome::Fail, Some(_)) => column.refused += 1,
                (OpOutcome::Fail, None) => column.rejected += 1,
                (OpOutcome::Unknown, _) => column.unknown += 1,
            }
            if op.outcome != OpOutcome::Unknown {
                latencies.push(op.returned_ns - op.invoked_ns);
            }
        }
        let mut whole = Column::default();
        for (column, latencies) in columns.iter_mut().zip(&mut latencies) {
            latencies.sort_unstable();
            (column.p50_ns, column.p99_ns) = (percentile(latencies, 50), percentile(latencies, 99));
            whole.ok += column.ok;
            whole.refused += column.refused;
            whole.rejected += column.rejected;
            whole.unknown += column.unknown;
        }
        let mut all: Vec<u64> = latencies.into_iter().flatten().collect();
        all.sort_unstable();
        (whole.p50_ns, whole.p99_ns) = (percentile(&all, 50), percentile(&all, 99));
        Timeline {
            end_ns,
            column_ns,
            columns,
            lanes: lanes(saved, end_ns),
            heals: saved.heals.iter().map(|heal| (heal.phase, heal.at_ns)).collect(),
            whole,
        }
    }
}

fn percentile(sorted: &[u64], percent: usize) -> Option<u64> {
    let last = sorted.len().checked_sub(1)?;
    sorted.get(last * percent / 100).copied()
}

/// The faults by kind. A fault without an end event gets no duration.
fn lanes(saved: &SavedHistory, end_ns: u64) -> Vec<Lane> {
    let mut lanes: BTreeMap<&str, Lane> = BTreeMap::new();
    for begin in saved.faults.iter().filter(|fault| fault.phase == Phase::Begin) {
        let mut ends = saved
            .faults
            .iter()
            .filter(|fault| fault.phase == Phase::End && fault.id == begin.id);
        let until = ends.next().map_or(begin.at_ns, |end| end.at_ns);
        let lane = lanes.entry(&begin.fault).or_insert_with(|| Lane {
            fault: begin.fault.clone(),
            spans: Vec::new(),
        });
        let from = begin.at_ns.min(end_ns);
        lane.spans.push((from, until.clamp(from, end_ns), begin.target.clone()));
    }
    lanes.into_values().collect()
}
