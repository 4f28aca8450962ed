//! Runs the golden scripts in `testscripts`: blocks of commands, each followed by `---` and the expected output.
//! `UPDATE_GOLDEN=1` rewrites the output; read the difference before committing it. `GOLDEN_SCRIPT=price`
//! runs only the scripts whose name contains `price`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use rotunda_booking::outcome::RefusalCode;

use super::script::World;

fn scripts() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("testscripts");
    let mut scripts: Vec<PathBuf> = std::fs::read_dir(folder)
        .unwrap()
        .map(|file| file.unwrap().path())
        .collect();
    scripts.retain(|path| path.extension().is_some_and(|extension| extension == "txt"));
    scripts.sort();
    assert!(!scripts.is_empty());
    scripts
}

/// Returns the script as written, the script with its actual output, and the state at its end.
pub(super) fn run(path: &Path) -> (String, String, World) {
    let text = std::fs::read_to_string(path).unwrap();
    let mut world = World::new();
    let mut blocks = Vec::new();
    for block in text.trim_end().split("\n\n") {
        let input = block.split_once("\n---").map_or(block, |(input, _)| input);
        let lines: Vec<&str> = input
            .lines()
            .filter(|line| !line.starts_with('#') && !line.trim().is_empty())
            .collect();
        let output = world.run(&lines);
        let output = output.trim_end();
        blocks.push(match output {
            "" => input.trim_end().to_owned(),
            output => format!("{}\n---\n{output}", input.trim_end()),
        });
    }
    (text, blocks.join("\n\n") + "\n", world)
}

#[test]
fn golden_scripts_produce_their_recorded_output() {
    let update = std::env::var_os("UPDATE_GOLDEN").is_some();
    let only = std::env::var("GOLDEN_SCRIPT").unwrap_or_default();
    let mut failures = Vec::new();
    for path in scripts() {
        if !path.file_name().unwrap().to_string_lossy().contains(&only) {
            continue;
        }
        let (written, actual, _) = run(&path);
        if written == actual {
            continue;
        }
        if update {
            std::fs::write(&path, actual).unwrap();
            continue;
        }
        let line = written.lines().zip(actual.lines()).position(|(a, b)| a != b);
        let line = line.unwrap_or_else(|| written.lines().count().min(actual.lines().count()));
        let line_of = |text: &str| text.lines().nth(line).unwrap_or("(end)").to_owned();
        failures.push(format!(
            "{}:{}\n  expected: {}\n  actual:   {}",
            path.display(),
            line + 1,
            line_of(&written),
            line_of(&actual)
        ));
    }
    assert!(
        failures.is_empty(),
        "{}\nto accept the actual output, run again with UPDATE_GOLDEN=1",
        failures.join("\n")
    );
}

#[test]
fn every_refusal_code_occurs_in_a_golden_script() {
    let shown: BTreeSet<RefusalCode> = scripts().iter().flat_map(|path| run(path).2.refusals).collect();
    let missing: Vec<_> = RefusalCode::ALL.iter().filter(|code| !shown.contains(code)).collect();
    assert!(missing.is_empty(), "no golden script contains {missing:?}");
}
