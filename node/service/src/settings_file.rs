//! Reports errors in a settings file: the line, its text, and what to write instead.
//!
//! The servers merge flags and variables with the file by figment, whose errors name a key but no line. So the file is
//! parsed separately first ([`read`]). For errors that appear only after merging, [`line_of`] finds the line.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};

/// Minimum similarity between an unknown setting and a known one to suggest the known one: 0 means nothing in common, 1
/// the same.
const MIN_SIMILARITY: f64 = 0.7;

/// Maximum number of reported mistakes per file.
const MAX_MISTAKES: usize = 20;

/// An error in a settings file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    file: PathBuf,
    /// The line, from 1; `None` if the whole file is invalid.
    line: Option<usize>,
    problem: String,
    /// The text of that line.
    text: Option<String>,
}

impl Mistake {
    /// Creates the error `problem` for the setting `key` (see [`line_of`]) of a file with the content `text`.
    #[must_use]
    pub fn at_key(file: &Path, text: &str, key: &str, problem: impl Into<String>) -> Self {
        Self::at(file, text, line_of(text, key), problem.into())
    }

    fn at(file: &Path, text: &str, line: Option<usize>, problem: String) -> Self {
        let line_text = line.and_then(|line| text.lines().nth(line - 1));
        Self {
            file: file.to_owned(),
            line,
            problem,
            text: line_text.map(|line_text| line_text.trim_end().to_owned()),
        }
    }
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.file.display())?;
        if let Some(line) = self.line {
            write!(f, ":{line}")?;
        }
        write!(f, ": {}", self.problem)?;
        if let (Some(line), Some(text)) = (self.line, &self.text) {
            write!(f, "\n  {line} | {text}")?;
        }
        Ok(())
    }
}

impl std::error::Error for Mistake {}

/// All errors in a settings file, at least one, sorted by line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistakes(Vec<Mistake>);

impl fmt::Display for Mistakes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, mistake) in self.0.iter().enumerate() {
            let separator = if index == 0 { "" } else { "\n" };
            write!(f, "{separator}{mistake}")?;
        }
        Ok(())
    }
}

impl std::error::Error for Mistakes {}

/// Parses the settings in `text`, the content of `file`.
///
/// # Errors
/// Invalid TOML, unknown settings, and values of the wrong type. Reports all errors that can be found independently of
/// each other.
pub fn read<T: DeserializeOwned>(file: &Path, text: &str) -> Result<T, Mistakes> {
    let mut mistakes: Vec<Mistake> = Vec::new();
    let mut rest = text.to_owned();
    loop {
        let error = match toml::from_str(&rest) {
            Ok(settings) if mistakes.is_empty() => return Ok(settings),
            Ok(_) => break,
            Err(error) => error,
        };
        // The missing field may be on a line that was just removed.
        if !mistakes.is_empty() && error.message().starts_with("missing field") {
            break;
        }
        let line = error.span().map(|span| line_at(&rest, span.start));
        let line_text = line.and_then(|line| rest.lines().nth(line - 1)).unwrap_or_default();
        mistakes.push(Mistake::at(file, text, line, remedy(error.message(), line_text)));
        match line.and_then(|line| without_line(&rest, line)) {
            Some(left) if mistakes.len() < MAX_MISTAKES => rest = left,
            _ => break,
        }
    }
    mistakes.sort_by_key(|mistake| mistake.line);
    Err(Mistakes(mistakes))
}

/// Parses a TOML array, or a comma-separated string, as variables have it.
///
/// # Errors
/// If the value is neither, or an element is invalid.
pub fn comma_separated<'de, D, T>(deserializer: D) -> Result<Vec<T>, D::Error>
where
    D: Deserializer<'de>,
    T: std::str::FromStr,
    T::Err: std::fmt::Display,
{
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected a list of strings, such as [\"a\", \"b\"]")]
    enum OneOrMany {
        Many(Vec<String>),
        One(String),
    }
    let texts = match OneOrMany::deserialize(deserializer)? {
        OneOrMany::Many(texts) => texts,
        OneOrMany::One(text) => text
            .split(',')
            .map(|part| part.trim().to_owned())
            .filter(|p| !p.is_empty())
            .collect(),
    };
    texts
        .iter()
        .map(|text| text.parse().map_err(serde::de::Error::custom))
        .collect()
}

/// Empties a line, so that the parser finds the next mistake. `None` if the rest would then be invalid or change its
/// meaning: if the line is the header of a table, or part of a list over several lines.
fn without_line(text: &str, line: usize) -> Option<String> {
    let lines = text.lines().enumerate();
    let left: String = lines
        .map(|(index, line_text)| {
            if index + 1 == line {
                "\n".to_owned()
            } else {
                format!("{line_text}\n")
            }
        })
        .collect();
    let is_head = text.lines().nth(line - 1)?.trim_start().starts_with('[');
    (!is_head && toml::from_str::<toml::Table>(&left).is_ok()).then_some(left)
}

/// Returns the line of a setting, from 1. `key` is its name, or `table.name` for a setting in a table. A table is found
/// by its name; `limit[1]` is the second table with the header `[[limit]]`. `None` if the file does not contain the
/// setting.
#[must_use]
pub fn line_of(text: &str, key: &str) -> Option<usize> {
    let mut table = String::new();
    // Number of `[[name]]` headers so far, by name.
    let mut headers: BTreeMap<&str, usize> = BTreeMap::new();
    for (index, line) in text.lines().enumerate() {
        let line = line.trim();
        if let Some(header) = line.strip_prefix('[') {
            let name = header
                .trim_start_matches('[')
                .split(']')
                .next()
                .unwrap_or_default()
                .trim();
            table = if header.starts_with('[') {
                let count = headers.entry(name).or_default();
                *count += 1;
                format!("{name}[{}]", *count - 1)
            } else {
                name.to_owned()
            };
            if table == key {
                return Some(index + 1);
            }
            continue;
        }
        let Some((name, _)) = line.split_once('=').filter(|_| !line.starts_with('#')) else {
            continue;
        };
        let name = name.trim().trim_matches('"');
        let matches = if table.is_empty() {
            name == key
        } else {
            key.strip_prefix(&table).and_then(|rest| rest.strip_prefix('.')) == Some(name)
        };
        if matches {
            return Some(index + 1);
        }
    }
    None
}

/// The line that contains the byte at this offset, from 1.
fn line_at(text: &str, byte: usize) -> usize {
    text.bytes().take(byte).filter(|byte| *byte == b'\n').count() + 1
}

/// Translates the parser's message about a line into one that says what to do.
fn remedy(message: &str, line: &str) -> String {
    let message = message.trim_end().replace('\n', ", ");
    if let Some((wrong, known)) = unknown_field(&message) {
        let alike = known
            .iter()
            .map(|known| (strsim::normalized_damerau_levenshtein(wrong, known), *known))
            .filter(|(alike, _)| *alike >= MIN_SIMILARITY)
            .max_by(|(a, _), (b, _)| a.total_cmp(b));
        return match alike {
            Some((_, known)) => format!("there is no setting `{wrong}`; did you mean `{known}`?"),
            None => format!(
                "there is no setting `{wrong}`; remove the line. The settings are {}",
                known.join(", ")
            ),
        };
    }
    if message.contains("invalid socket address syntax") {
        return "this is not an address: write IP:PORT, for example 0.0.0.0:7001".to_owned();
    }
    if message.starts_with("invalid type: string") && ["u32", "u64", "usize"].iter().any(|kind| message.ends_with(kind))
    {
        return "write a whole number, without quotes".to_owned();
    }
    if let Some(number) = message.strip_prefix("invalid type: integer `")
        && let Some(number) = number.strip_suffix("`, expected a string")
    {
        return format!("write a text in quotes: \"{number}\"");
    }
    if message.starts_with("invalid basic string") && line.matches('"').count() % 2 == 1 {
        return "the text does not end: add a quote (\") after it".to_owned();
    }
    if message.starts_with("expected newline") {
        return "unexpected characters after the value; write texts in quotes".to_owned();
    }
    if let Some(key) = message.strip_prefix("duplicate key `") {
        let key = key.split('`').next().unwrap_or_default();
        return format!("`{key}` is set a second time; remove one of the two lines");
    }
    message
}

/// Splits "unknown field `x`, expected one of `a`, `b`" into the unknown field and the known ones.
fn unknown_field(message: &str) -> Option<(&str, Vec<&str>)> {
    let rest = message.strip_prefix("unknown field `")?;
    let (wrong, rest) = rest.split_once('`')?;
    Some((wrong, rest.split('`').skip(1).step_by(2).collect()))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;
    use serde::Deserialize;
    use std::net::SocketAddr;

    #[derive(Debug, Default, Deserialize)]
    #[serde(default, deny_unknown_fields)]
    #[allow(dead_code, reason = "only read from a file")]
    struct Settings {
        shards: u64,
        address: Option<SocketAddr>,
        peers: BTreeMap<String, String>,
    }

    fn error_text(text: &str) -> String {
        read::<Settings>(Path::new("a.toml"), text).unwrap_err().to_string()
    }

    #[test]
    fn a_mistake_is_reported_with_its_line_and_a_remedy() {
        assert_eq!(
            error_text("# ours\n\nshrads = 4\n"),
            "a.toml:3: there is no setting `shrads`; did you mean `shards`?\n  3 | shrads = 4"
        );
        assert_eq!(
            error_text("shards = 4\naddress = \"7001\"\n"),
            "a.toml:2: this is not an address: write IP:PORT, for example 0.0.0.0:7001\n  2 | address = \"7001\""
        );
        assert!(error_text("shards = \"4\"").starts_with("a.toml:1: write a whole number"));
        assert!(error_text("colour = 1").contains("The settings are shards, address, peers"));
        assert!(error_text("shards = 1\nshards = 2\n").contains("a second time"));
        assert!(error_text("shards = \n").starts_with("a.toml:1: "));
        assert!(error_text("address = \"0.0.0.0:1\nshards = 1\n").starts_with("a.toml:1: the text does not end"));
        assert!(error_text("[peers]\n1 = 2\n").starts_with("a.toml:2: write a text in quotes: \"2\""));
    }

    #[test]
    fn all_mistakes_are_reported_but_not_their_consequences() {
        let lines = |text: &str| -> Vec<String> {
            let errors = error_text(text);
            let places = errors.lines().filter(|line| line.starts_with("a.toml:"));
            places.map(|line| line.split(':').nth(1).unwrap().to_owned()).collect()
        };
        assert_eq!(
            lines("shards = \"4\"\ncolour = 1\n[peers]\n1 = 2\n2 = \"b\"\n"),
            ["1", "2", "4"]
        );
        assert_eq!(
            lines("address = \"0.0.0.0:1\nshards = \"4\"\ncolour = 1\n"),
            ["1", "2", "3"]
        );
        // The list continues on the next lines, which are invalid without this one.
        assert_eq!(lines("shards = [\n  1,\n]\ncolour = 1\n"), ["1"]);
    }

    #[test]
    fn a_setting_is_found_on_its_line() {
        let text = "# shards = 1\nshards = 2\n[peers]\n1 = \"a\"\n\"2\" = \"b\"\nshards = \"no\"\n[[limit]]\nrole = \"x\"\n[[limit]]\nrole = 1\n";
        for (key, line) in [
            ("shards", Some(2)),
            ("peers", Some(3)),
            ("peers.1", Some(4)),
            ("peers.2", Some(5)),
            ("limit[0]", Some(7)),
            ("limit[0].role", Some(8)),
            ("limit[1].role", Some(10)),
            ("limit[2]", None),
            ("role", None),
            ("nothing", None),
        ] {
            assert_eq!(line_of(text, key), line, "{key}");
        }
    }
}
