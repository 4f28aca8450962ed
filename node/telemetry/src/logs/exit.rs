//! The last log line of a server: why it could not start, or why it ended. It has the format of the other lines,
//! because log collectors drop lines in other formats.

use std::path::PathBuf;

use tracing::Level;

use super::{Format, LOG, json};

/// Reports why `program` ends, after its log was started.
pub fn report_exit(program: &str, why: &str) {
    if LOG.get().is_some() && tracing::enabled!(target: "rotunda", Level::ERROR) {
        tracing::error!(target: "rotunda", "{why}");
    } else {
        eprintln!("{program}: {why}");
    }
}

/// Reports the invalid settings because of which `program` cannot start. The log format is itself a setting, so it is
/// looked up directly in the arguments, the environment and the settings file.
pub fn report_startup_error(program: &str, why: &str) {
    match configured_format(std::env::args().skip(1), |name| std::env::var(name).ok()) {
        Format::Json => eprintln!("{}", json::line_without_event("ERROR", why)),
        Format::Text => eprintln!("{program}: {why}"),
    }
}

fn configured_format(arguments: impl Iterator<Item = String>, variable: impl Fn(&str) -> Option<String>) -> Format {
    let arguments: Vec<String> = arguments.collect();
    // People run `--check-config` and read its result, so that is always text.
    if arguments.iter().any(|argument| argument == "--check-config") {
        return Format::Text;
    }
    let flag = |name: &str| {
        let at = arguments.iter().position(|argument| argument.starts_with(name))?;
        match arguments[at].strip_prefix(name)?.strip_prefix('=') {
            Some(value) => Some(value.to_owned()),
            None => arguments.get(at + 1).cloned(),
        }
    };
    let of_file = || {
        let file = flag("--config").or_else(|| variable("ROTUNDA_CONFIG"))?;
        let text = std::fs::read_to_string(PathBuf::from(file)).ok()?;
        let mut values = text.lines().filter_map(|line| line.trim().strip_prefix("log_format"));
        let value = values.next_back()?.trim_start().strip_prefix('=')?;
        let value = value.split('#').next().unwrap_or_default();
        Some(value.trim().trim_matches(['"', '\'']).to_owned())
    };
    let format = flag("--log-format")
        .or_else(|| variable("ROTUNDA_LOG_FORMAT"))
        .or_else(of_file);
    format.and_then(|format| format.parse().ok()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    fn of(arguments: &str, variables: &[(&str, &str)]) -> Format {
        let variable = |name: &str| {
            let found = variables.iter().find(|(known, _)| *known == name);
            found.map(|(_, value)| (*value).to_owned())
        };
        configured_format(arguments.split_whitespace().map(str::to_owned), variable)
    }

    #[test]
    fn the_log_format_is_found_in_invalid_settings() {
        let path = std::env::temp_dir().join(format!("rotunda-ending-{}", std::process::id()));
        std::fs::write(&path, "wrong = [\nlog_format = \"json\" # for the collector\n").unwrap();
        let file = path.display();
        assert_eq!(of("--node-id x", &[]), Format::Text);
        assert_eq!(of("--log-format json --node-id x", &[]), Format::Json);
        assert_eq!(of("--log-format=json", &[]), Format::Json);
        assert_eq!(of("", &[("ROTUNDA_LOG_FORMAT", "json")]), Format::Json);
        assert_eq!(of(&format!("--config {file}"), &[]), Format::Json);
        assert_eq!(of(&format!("--config {file} --log-format text"), &[]), Format::Text);
        assert_eq!(of(&format!("--config {file} --check-config"), &[]), Format::Text);
        std::fs::remove_file(path).unwrap();
    }
}
