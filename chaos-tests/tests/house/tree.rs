//! Gives the other modules access to the repository's files.

use std::path::{Path, PathBuf};
use std::{env, fs};

/// Root of the repository.
pub(crate) fn root() -> PathBuf {
    // Read at run time, because several clones may share one target folder.
    let manifest = env::var_os("CARGO_MANIFEST_DIR").map_or_else(|| env!("CARGO_MANIFEST_DIR").into(), PathBuf::from);
    manifest
        .parent()
        .expect("chaos-tests lies in the repository")
        .to_path_buf()
}

/// A file with its path relative to the root, with forward slashes.
pub(crate) struct File {
    pub(crate) path: String,
    pub(crate) text: String,
}

impl File {
    /// True if the file is only compiled for tests.
    pub(crate) fn is_test(&self) -> bool {
        // Each feature of the state machine has its own parser for the golden scripts.
        let is_script = |part| self.path.starts_with("node/inventory/src/") && matches!(part, "script" | "script.rs");
        self.path
            .split('/')
            .any(|part| part == "tests" || part == "tests.rs" || part.ends_with("_tests.rs") || is_script(part))
    }

    /// The numbered lines that are compiled into binaries: without comments, and without the inline test module at the
    /// end.
    pub(crate) fn code(&self) -> impl Iterator<Item = (usize, &str)> {
        let mut after_cfg_test = false;
        self.text
            .lines()
            .enumerate()
            .map(|(index, line)| (index + 1, line))
            .take_while(move |(_, line)| {
                let opens_tests = after_cfg_test && line.starts_with("mod ") && line.ends_with('{');
                after_cfg_test = line.starts_with("#[cfg(test)]");
                !opens_tests
            })
            // `//` inside a string also cuts the line off. That may hide a word, but never invents one.
            .map(|(number, line)| (number, line.split("//").next().unwrap_or_default()))
    }
}

/// All files below `folder` with this extension, ordered by path. Skips build output, npm packages and hidden
/// folders.
pub(crate) fn files(folder: &str, extension: &str) -> Vec<File> {
    let root = root();
    let mut found = Vec::new();
    let mut open = vec![root.join(folder)];
    while let Some(folder) = open.pop() {
        for entry in fs::read_dir(&folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display())) {
            let entry = entry.unwrap();
            let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
            if entry.file_type().unwrap().is_dir() {
                if !name.starts_with('.') && name != "target" && name != "node_modules" {
                    open.push(path);
                }
            } else if Path::new(&name).extension().is_some_and(|found| found == extension) {
                let text = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
                let path = path.strip_prefix(&root).unwrap().to_string_lossy().replace('\\', "/");
                found.push(File { path, text });
            }
        }
    }
    found.sort_by(|a, b| a.path.cmp(&b.path));
    found
}

/// All Rust sources of the workspace.
pub(crate) fn sources() -> Vec<File> {
    let found = files(".", "rs");
    assert!(
        found.len() > 20,
        "the sources were not found below {}",
        root().display()
    );
    found
}

/// Fails with a list of all offenders, if there are any.
pub(crate) fn assert_none(rule: &str, offenders: &[String]) {
    assert!(offenders.is_empty(), "{rule}\n  {}\n", offenders.join("\n  "));
}
