//! Formats jobs, plans, sizes and durations for people.

use rotunda_protocol::proto::placement::{Job, Mode, Reason, Step, Survive};

use super::is_open;

/// The name comes from `placement.proto`, like the one in the nodes' logs and metrics.
pub(super) fn reason(reason: Reason) -> String {
    reason.as_str_name().trim_start_matches("REASON_").to_ascii_lowercase()
}

pub(super) fn step(step: Step) -> &'static str {
    match step {
        Step::Waiting => "waiting",
        Step::Copying => "copying",
        Step::Switching => "switching",
        Step::Cancelling => "cancelling",
        Step::Done => "done",
        Step::Cancelled => "cancelled",
    }
}

pub(super) fn mode(mode: Mode) -> &'static str {
    match mode {
        Mode::Off => "off",
        Mode::Advise => "advise",
        Mode::On => "on",
    }
}

pub(super) fn survive(survive: Survive) -> &'static str {
    match survive {
        Survive::Zone => "zone",
        Survive::Region => "region",
    }
}

/// A size in decimal units, in which the snapshot rate is given too: `4.9 GB`.
pub(super) fn size(bytes: u64) -> String {
    let units = [("TB", 1e12), ("GB", 1e9), ("MB", 1e6), ("kB", 1e3)];
    // 999.96 MB would be rounded to 1000.0 MB.
    match units.into_iter().find(|(_, unit)| bytes as f64 >= unit * 0.999_95) {
        Some((name, unit)) => format!("{:.1} {name}", bytes as f64 / unit),
        None => format!("{bytes} B"),
    }
}

/// An exact duration, as the arguments accept it: `1h30m`.
pub(super) fn duration(seconds: u64) -> String {
    let parts = [(seconds / 3_600, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")];
    let parts = parts.into_iter().filter(|(number, _)| *number > 0);
    let text: String = parts.map(|(number, unit)| format!("{number}{unit}")).collect();
    if text.is_empty() { "0s".to_owned() } else { text }
}

/// A rounded duration: `4 min`.
pub(super) fn rough_duration(seconds: u64) -> String {
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", (seconds + 30) / 60),
        _ => format!("{} h", (seconds + 1_800) / 3_600),
    }
}

/// A share from 0 to 1.
pub(super) fn percent(share: f64) -> String {
    format!("{:.0} %", share * 100.0)
}

/// For example `1 replica` or `3 replicas`.
pub(super) fn count(number: usize, thing: &str) -> String {
    format!("{number} {thing}{}", if number == 1 { "" } else { "s" })
}

/// For example `Node 4 is` or `Nodes 4, 5 and 6 are`.
pub(super) fn nodes_are(ids: &[u32]) -> String {
    let ids: Vec<String> = ids.iter().map(u32::to_string).collect();
    match &ids[..] {
        [] => "No node is".to_owned(),
        [only] => format!("Node {only} is"),
        [first @ .., last] => format!("Nodes {} and {last} are", first.join(", ")),
    }
}

/// The nodes of a move; 0 stands for none.
pub(super) fn route(from: u32, to: u32) -> String {
    match (from, to) {
        (0, to) => format!("add on node {to}"),
        (from, 0) => format!("remove from node {from}"),
        (from, to) => format!("node {from} -> {to}"),
    }
}

/// Aligns cells in columns without borders, so that each row can be read and searched by itself.
pub(super) fn columns<const N: usize>(rows: &[[String; N]]) -> Vec<String> {
    let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let widths: [usize; N] = std::array::from_fn(width);
    let line = |row: &[String; N]| {
        let cells = row.iter().zip(widths).filter(|(_, width)| *width > 0);
        let cells: Vec<String> = cells.map(|(cell, width)| format!("{cell:width$}")).collect();
        cells.join("  ").trim_end().to_owned()
    };
    rows.iter().map(line).collect()
}

/// One line for each job. `now` is the time of the cluster's reply, so this machine's clock does not matter.
pub(super) fn job_lines(jobs: &[&Job], now: i64) -> Vec<String> {
    let rows: Vec<[String; 8]> = jobs.iter().map(|job| job_row(job, now)).collect();
    columns(&rows)
}

fn job_row(job: &Job, now: i64) -> [String; 8] {
    let between = |from: i64, to: i64| rough_duration(u64::try_from(to.saturating_sub(from) / 1_000).unwrap_or(0));
    let state = match job.step() {
        Step::Copying => format!("copying {} %", job.percent),
        other => step(other).to_owned(),
    };
    let bytes = match (job.step(), job.bytes_copied) {
        (Step::Copying, copied) if job.bytes_total > 0 => {
            // The total is an estimate, which the copy may exceed.
            format!("{} of {}", size(copied), size(job.bytes_total.max(copied)))
        }
        (_, 0) => String::new(),
        (_, copied) => size(copied),
    };
    let why = match (job.reason(), job.by.as_str()) {
        (why, "") => reason(why),
        (Reason::Operator, by) => format!("by {by}"),
        (why, by) => format!("{}, by {by}", reason(why)),
    };
    let time = match is_open(job) {
        true => format!("for {}", between(job.started_at, now)),
        false if now.saturating_sub(job.ended_at) < 1_000 => format!("took {}", between(job.started_at, job.ended_at)),
        false => format!(
            "took {}, {} ago",
            between(job.started_at, job.ended_at),
            between(job.ended_at, now)
        ),
    };
    [
        job.id.to_string(),
        "replica".to_owned(),
        format!("shard {}", job.shard),
        route(job.from, job.to),
        state,
        bytes,
        why,
        time,
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jobs_are_listed_with_their_progress_in_aligned_columns() {
        let copying = Job {
            id: 41,
            shard: 3,
            from: 1,
            to: 7,
            step: Step::Copying.into(),
            percent: 62,
            bytes_copied: 3_038_000_000,
            bytes_total: 4_900_000_000,
            by: "ana".to_owned(),
            started_at: 5_000,
            ..Job::default()
        };
        let repaired = Job {
            id: 9,
            shard: 12,
            to: 4,
            reason: Reason::Repair.into(),
            step: Step::Done.into(),
            bytes_copied: 999_960,
            // The next leader's clock was behind.
            started_at: 9_000,
            ended_at: 1_000,
            ..Job::default()
        };
        assert_eq!(
            job_lines(&[&repaired, &copying], 125_000),
            [
                "9   replica  shard 12  add on node 4  done          1.0 MB            repair  took 0 s, 2 min ago",
                "41  replica  shard 3   node 1 -> 7    copying 62 %  3.0 GB of 4.9 GB  by ana  for 2 min",
            ]
        );
    }

    #[test]
    fn settings_are_shown_as_they_can_be_typed() {
        assert_eq!([0, 90, 600, 5_400].map(duration), ["0s", "1m30s", "10m", "1h30m"]);
    }
}
