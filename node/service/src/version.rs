//! The text of the servers' `--version`, which also says if a program is unoptimised. The demo mentions such programs,
//! and benchmarks refuse to measure them.

use std::path::Path;
use std::process::Command;

/// The version of the programs, followed by `(unoptimised)` in a development build.
pub const TEXT: &str = concat!(env!("CARGO_PKG_VERSION"), env!("ROTUNDA_BUILD_NOTE"));

/// Runs `program --version`. False if the program cannot run: the caller notices that when it starts the program.
#[must_use]
pub fn is_unoptimised(program: &Path) -> bool {
    let output = Command::new(program).arg("--version").output();
    output.is_ok_and(|output| output.stdout.trim_ascii_end().ends_with(b"(unoptimised)"))
}
