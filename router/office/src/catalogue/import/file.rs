//! Reads a catalogue file, or reports all its mistakes at once, each with its line.
//!
//! A parser stops at its first error. So a file that it refuses is read again: `yaml` mends slips of typing, `shape`
//! mends fields of the wrong name or type, and validation checks the rest. A mended file is never imported.

use rotunda_booking::catalogue::{NetworkDefinition, NetworkDescription};
use rotunda_front::body;
use rotunda_front::problem::{Code, Issue, Problem};
use serde_json::Value;

use super::{lines, shape, yaml};
use crate::catalogue::{check, regions, texts};

/// A validated network, and the region of each of its venues.
type Catalogue = (NetworkDefinition, Vec<Option<String>>);

/// Parses and validates the whole file.
pub(super) fn read(media_type: &str, bytes: &[u8]) -> Result<Catalogue, Problem> {
    let is_json = match media_type {
        json if body::is_json(json) => true,
        "application/yaml" | "application/x-yaml" | "text/yaml" | "text/x-yaml" => false,
        // The media types that curl and others send by default. JSON begins with a brace; anything else is YAML.
        "" | "text/plain" | "application/octet-stream" | "application/x-www-form-urlencoded" => {
            bytes.trim_ascii_start().starts_with(b"{")
        }
        other => {
            return Err(Problem::new(
                Code::UnsupportedMediaType,
                format!("Send `Content-Type: application/yaml` or `application/json`, not `{other}`."),
            )
            .issue("Content-Type:", "must be application/yaml or application/json"));
        }
    };
    match if is_json {
        body::parse(bytes)
    } else {
        yaml::parse(bytes)
    } {
        Ok(file) => {
            validate(file).map_err(|issues| check::invalid(Code::InvalidCatalogue, lines::added(issues, bytes)))
        }
        Err(first) => Err(all_mistakes(first, bytes, is_json)),
    }
}

fn validate(mut file: NetworkDescription) -> Result<Catalogue, Vec<Issue>> {
    let (regions, mut issues) = regions::read(&file);
    texts::normalize(&mut file);
    match check::validate(&file) {
        Ok(network) if issues.is_empty() => return Ok((network, regions)),
        Ok(_) => {}
        Err(found) => issues.extend(found),
    }
    Err(issues)
}

/// Replaces the parser's `first` error by all mistakes of the file.
fn all_mistakes(first: Problem, bytes: &[u8], is_json: bool) -> Problem {
    let (text, mut issues) = if is_json {
        (bytes.to_vec(), Vec::new())
    } else {
        yaml::mend(bytes)
    };
    let tree: Result<Value, _> = if is_json {
        body::parse(&text)
    } else {
        yaml::parse_untyped(&text)
    };
    match tree {
        Err(syntax) if issues.is_empty() => return syntax,
        Err(syntax) => issues.extend_from_slice(syntax.errors()),
        Ok(tree) => {
            let mended = shape::mend(tree);
            issues.extend(mended.issues);
            let is_about_placeholder = |issue: &Issue| {
                let mut rests = mended
                    .placeholders
                    .iter()
                    .filter_map(|at| issue.pointer.strip_prefix(at));
                rests.any(|rest| rest.is_empty() || rest.starts_with('/'))
            };
            let further = mended.file.and_then(|file| validate(file).err()).unwrap_or_default();
            issues.extend(further.into_iter().filter(|issue| !is_about_placeholder(issue)));
            // The parser is stricter in a few points, such as a number in quotes in JSON.
            if issues.is_empty() {
                issues.extend_from_slice(first.errors());
            }
        }
    }
    let mut issues = lines::added(issues, &text);
    issues.sort_by_key(|issue| issue.line);
    if issues.is_empty() {
        first
    } else {
        check::invalid(first.code(), issues)
    }
}
