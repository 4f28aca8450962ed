//! Finds the programs under test: in `ROTUNDA_BIN_DIR`, or else in the build directory of the running test.
//! Also finds those of the earlier releases.

use std::path::{Path, PathBuf};

/// The path of a program of this workspace.
///
/// # Panics
/// If it has not been built. A missing program fails the test, because a skipped test would look like a passed one.
#[must_use]
pub fn path(name: &str) -> PathBuf {
    path_in(&folder(), name).unwrap_or_else(|missing| panic!("{missing}"))
}

/// The path of a program in a directory.
///
/// # Errors
/// If it is missing. The text says how to build it.
pub fn path_in(folder: &Path, name: &str) -> Result<PathBuf, String> {
    let path = folder.join(name);
    if path.is_file() {
        return Ok(path);
    }
    Err(format!(
        "{name} is not in {}: build it first with `cargo build --workspace` (or set ROTUNDA_BIN_DIR to where it is)",
        folder.display()
    ))
}

/// An earlier release. Upgrades from it must work, and its data must stay readable. `.ci/released` has the same list.
#[derive(Clone, Copy, Debug)]
pub struct Release {
    /// Its commit.
    pub commit: &'static str,
    /// The newest cluster version that it can read.
    pub newest_version: u32,
    programs: &'static [&'static str],
    /// The environment variable that can name another directory with its programs.
    variable: &'static str,
}

/// The first release, which has bookings but no orders.
pub const FIRST_RELEASE: Release = Release {
    commit: "83244071510a8a1b723795038e9fd2add050cb5e",
    newest_version: 5,
    programs: &["rotunda-node", "rotunda-router", "rotunda"],
    variable: "ROTUNDA_OLD_BIN_DIR",
};

/// The second release, with orders, sessions, relays and replicas that move.
pub const SECOND_RELEASE: Release = Release {
    commit: "a5838c44c84ffa914acf7a18fabeb712615c8fa1",
    newest_version: 7,
    programs: &["rotunda-node", "rotunda-router", "rotunda", "rotunda-relay"],
    variable: "ROTUNDA_SECOND_BIN_DIR",
};

impl Release {
    /// Directory with the release's programs, which `.ci/released` builds. The environment variables
    /// `ROTUNDA_OLD_BIN_DIR` (first release) and `ROTUNDA_SECOND_BIN_DIR` can name other ones.
    ///
    /// # Errors
    /// If they are missing. The text says what to run.
    pub fn folder(&self) -> Result<PathBuf, String> {
        let set = std::env::var_os(self.variable).map(PathBuf::from);
        let old = set
            .or_else(|| self.cached_folder())
            .ok_or("the cache directory is unknown: set HOME or XDG_CACHE_HOME")?;
        for program in self.programs {
            path_in(&old, program).map_err(|_| {
                format!(
                    "{program} of release {} is not in {}: run .ci/released",
                    self.commit,
                    old.display()
                )
            })?;
        }
        Ok(old)
    }

    /// True if a node that reports this version runs the release. `.ci/released` puts the commit into the version.
    #[must_use]
    pub fn has_version(&self, version: &str) -> bool {
        version.contains(&self.commit[..7])
    }

    /// Directory in the user's cache where `.ci/released` puts the programs. It is outside the build directory, so that
    /// all clones on a machine share it.
    fn cached_folder(&self) -> Option<PathBuf> {
        let named = |name| {
            std::env::var_os(name)
                .filter(|value| !value.is_empty())
                .map(PathBuf::from)
        };
        let caches = named("XDG_CACHE_HOME").or_else(|| Some(named("HOME")?.join(".cache")))?;
        let folder = format!("release-{}-{}", self.commit, std::env::consts::ARCH);
        Some(caches.join("rotunda").join(folder))
    }
}

/// Directory that is searched for programs.
///
/// # Panics
/// If the path of this process is unknown.
#[must_use]
pub fn folder() -> PathBuf {
    if let Some(folder) = std::env::var_os("ROTUNDA_BIN_DIR") {
        return PathBuf::from(folder);
    }
    // Tests run in `target/debug/deps`; the programs are in the parent directory.
    let own = std::env::current_exe().expect("the path of the running test");
    let folder = own.parent().expect("a folder");
    if folder.ends_with("deps") {
        folder.parent().map(Path::to_path_buf).expect("a folder")
    } else {
        folder.to_path_buf()
    }
}

#[cfg(test)]
mod tests {
    use super::{FIRST_RELEASE, SECOND_RELEASE};

    #[test]
    fn the_releases_match_the_build_script() {
        let script = include_str!("../../.ci/released");
        for release in [FIRST_RELEASE, SECOND_RELEASE] {
            let line = format!("'{} {}'\n", release.commit, release.programs.join(" "));
            assert!(script.contains(&line), "{line}");
        }
    }
}
