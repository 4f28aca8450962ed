//! `rotunda-chaos check`: checks a saved history, without a cluster.

use std::fs::File;
use std::io::{self, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use rotunda_chaos::report::html;
use rotunda_history::invariants::{self, Verdict, is_sound};
use rotunda_history::reader::{SavedHistory, Unreadable};
use rotunda_sim::command::Output;
use serde_json::json;

use super::{table, verdicts};

#[derive(Args, Debug)]
#[command(
    after_help = "The format is described in docs/history-format.md.\n\nExit codes: 0 sound, 1 violated, 2 unreadable or wrong usage."
)]
pub(crate) struct CheckArguments {
    /// The history as JSON lines; `-` reads standard input.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Output format.
    #[arg(long, value_enum, default_value_t = Output::Table)]
    output: Output,
    /// Also write a report as a self-contained HTML page.
    #[arg(long, value_name = "FILE")]
    html: Option<PathBuf>,
    /// Accept a history whose run was cut off, and check it up to there.
    #[arg(long)]
    unfinished: bool,
}

/// Runs the command.
pub(crate) fn run(arguments: &CheckArguments) -> ExitCode {
    let name = arguments.file.display().to_string();
    let audited = match read(&arguments.file, arguments.unfinished) {
        Ok(Ok(saved)) => invariants::check(&saved).map(|verdicts| (saved, verdicts)),
        Ok(Err(unreadable)) => Err(unreadable),
        Err(error) => return failed(&format!("{name}: {error}"), "check the file's name and permissions"),
    };
    let (saved, verdicts) = match audited {
        Ok(audited) => audited,
        Err(unreadable) => {
            return failed(
                &format!("{name}: {unreadable}"),
                "create the history again; docs/history-format.md describes the format",
            );
        }
    };
    if let Some(path) = &arguments.html
        && let Err(error) = std::fs::write(path, html::page(&saved, &verdicts))
    {
        let message = format!("{}: {error}", path.display());
        return failed(&message, "choose another file for --html");
    }
    let text = match arguments.output {
        Output::Table => table::text(&saved, &verdicts),
        Output::Json => format!("{:#}\n", as_json(&saved, &verdicts)),
    };
    // Writing fails if the reader of the pipe has ended. The exit code still gives the result.
    let _ = io::stdout().lock().write_all(text.as_bytes());
    if is_sound(&verdicts) {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(1)
    }
}

fn read(path: &Path, unfinished: bool) -> io::Result<Result<SavedHistory, Unreadable>> {
    fn all(input: impl io::BufRead, unfinished: bool) -> Result<SavedHistory, Unreadable> {
        if unfinished {
            SavedHistory::read_unfinished(input)
        } else {
            SavedHistory::read(input)
        }
    }
    if path == Path::new("-") {
        return Ok(all(io::stdin().lock(), unfinished));
    }
    Ok(all(BufReader::with_capacity(1 << 20, File::open(path)?), unfinished))
}

fn failed(message: &str, next: &str) -> ExitCode {
    eprintln!("error: {message}\n  next: {next}");
    ExitCode::from(2)
}

fn as_json(saved: &SavedHistory, verdicts: &[Verdict]) -> serde_json::Value {
    json!({
        "header": saved.header,
        "sound": is_sound(verdicts),
        "operations": saved.operations.len(),
        "log_entries": saved.entries.len(),
        "lines_left_out": saved.left_out,
        "invariants": verdicts::as_json(verdicts),
    })
}
