//! Counts how often a server ended without being asked to, which distinguishes restarts by a supervisor from those by
//! operators. A process cannot know how the previous one ended. So a file marks a running process, in the directory
//! that systemd keeps across restarts (`RuntimeDirectory=`). Without that directory nothing is counted. In a container
//! a count would be of little use: the container that replaces it is another instance in the metrics.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Marks this process as running, and returns how many processes before it ended unexpectedly since the machine
/// started. Called once, at the start.
#[must_use]
pub fn count() -> Option<u64> {
    let dir = directory()?;
    count_in(&dir)
        .inspect_err(|error| tracing::warn!(dir = %dir.display(), %error, "crashes are not counted: the directory cannot be used"))
        .ok()
}

/// Records that this process was asked to stop, so that its end does not count as a crash.
pub(crate) fn stopping() {
    if let Some(dir) = directory() {
        let _ = fs::remove_file(dir.join(RUNNING_FILE));
    }
}

/// Exists while a process runs that was not asked to stop.
const RUNNING_FILE: &str = "running";
/// Contains the number of crashes.
const CRASHES_FILE: &str = "crashes";

/// The first directory in `RUNTIME_DIRECTORY`, which systemd sets.
fn directory() -> Option<PathBuf> {
    let listed = std::env::var("RUNTIME_DIRECTORY").ok()?;
    let first = listed.split(':').next().filter(|first| !first.is_empty());
    first.map(PathBuf::from)
}

fn count_in(dir: &Path) -> io::Result<u64> {
    let mut crashes = match fs::read_to_string(dir.join(CRASHES_FILE)) {
        Ok(text) => text.trim().parse().unwrap_or(0),
        Err(error) if error.kind() == ErrorKind::NotFound => 0,
        Err(error) => return Err(error),
    };
    if fs::exists(dir.join(RUNNING_FILE))? {
        crashes += 1;
        fs::write(dir.join(CRASHES_FILE), crashes.to_string())?;
    }
    fs::write(dir.join(RUNNING_FILE), "")?;
    Ok(crashes)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    #[test]
    fn a_crashed_process_is_counted_by_the_next_one() {
        let dir = std::env::temp_dir().join(format!("rotunda-crashes-{}", std::process::id()));
        fs::create_dir_all(&dir).unwrap();
        let start = || count_in(&dir).unwrap();
        assert_eq!(start(), 0);
        assert_eq!((start(), start()), (1, 2));
        fs::remove_file(dir.join(RUNNING_FILE)).unwrap();
        assert_eq!(start(), 2, "a requested restart is not a crash");
        fs::remove_dir_all(&dir).unwrap();
    }
}
