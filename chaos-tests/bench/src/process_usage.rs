//! Processor time and memory of processes, from `/proc`.

use std::fs;

/// Kernel and user time of a process in microseconds; `None` if the process does not exist.
#[must_use]
pub fn cpu_micros(pid: u32) -> Option<u64> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let (_, rest) = stat.rsplit_once(')')?;
    // After the name in parentheses come eleven other fields, then `utime` and `stime`.
    let mut fields = rest.split_whitespace().skip(11);
    let (user, kernel): (u64, u64) = (fields.next()?.parse().ok()?, fields.next()?.parse().ok()?);
    // Both times count ticks of 10 ms: USER_HZ is 100 on every Linux that Rust's std supports.
    Some((user + kernel) * 10_000)
}

/// Resident memory of a process, in bytes.
#[must_use]
pub fn resident_bytes(pid: u32) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    line.split_whitespace()
        .next()?
        .parse::<u64>()
        .ok()
        .map(|kib| kib * 1024)
}

/// Measures the processor time of several processes from the creation of the meter on.
#[derive(Debug)]
pub struct CpuMeter {
    /// Name and id of each process, and its processor time at the start.
    processes: Vec<(String, u32, u64)>,
}

impl CpuMeter {
    /// Starts the measurement. Each process has a name for the report.
    #[must_use]
    pub fn of(processes: Vec<(String, u32)>) -> Self {
        let begun = processes.into_iter();
        CpuMeter {
            processes: begun
                .map(|(name, pid)| (name, pid, cpu_micros(pid).unwrap_or(0)))
                .collect(),
        }
    }

    /// Microseconds of processor time of each process since the start.
    #[must_use]
    pub fn read(&self) -> Vec<(String, u64)> {
        let since = self.processes.iter();
        since
            .map(|(name, pid, before)| {
                (
                    name.clone(),
                    cpu_micros(*pid).map_or(0, |now| now.saturating_sub(*before)),
                )
            })
            .collect()
    }
}
