//! Parses a catalogue file as YAML. Each error says where in the file it is.

use rotunda_booking::catalogue::NetworkDescription;
use rotunda_front::body::{invalid_field, pointer, without_rust_types};
use rotunda_front::problem::{Code, Issue, Problem};
use serde::de::DeserializeOwned;

/// Largest number of nodes (scalars, lists and maps) after expanding aliases. A file of the largest permitted size, 8
/// MiB, hardly ever has more. The parser's default is too small for a network of 300 venues.
const MAX_NODES: usize = 2_000_000;

/// The fields whose texts people write freely, with the colon and space that follow them.
const TEXT_FIELDS: [&str; 6] = [
    "name: ",
    "description: ",
    "label: ",
    "address: ",
    "footer: ",
    "tax_note: ",
];

/// Characters that look like a space, and that YAML does not take for one.
const FALSE_SPACES: [(char, &str); 3] = [
    ('\u{a0}', "a no-break space (U+00A0)"),
    ('\u{202f}', "a narrow no-break space (U+202F)"),
    ('\u{3000}', "a wide space (U+3000)"),
];

/// Parses a catalogue. Syntax errors have line and column; errors in the structure also have a JSON pointer.
pub(super) fn parse(bytes: &[u8]) -> Result<NetworkDescription, Problem> {
    parse_as(bytes, false)
}

/// Parses any YAML. `no` stays a text, because it may be Norwegian.
pub(super) fn parse_untyped<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Problem> {
    parse_as(bytes, true)
}

fn parse_as<T: DeserializeOwned>(bytes: &[u8], strict_booleans: bool) -> Result<T, Problem> {
    let mut place = None;
    let options = serde_saphyr::options! {
        strict_booleans: strict_booleans,
        budget: serde_saphyr::budget! {
            max_nodes: MAX_NODES,
            max_events: 2 * MAX_NODES,
        },
    };
    let read = serde_saphyr::with_deserializer_from_slice_with_options(bytes, options, |deserializer| {
        serde_path_to_error::deserialize(deserializer).map_err(|error| {
            place = Some(pointer(error.path()));
            error.into_inner()
        })
    });
    read.map_err(|error| {
        let plain = serde_saphyr::render_options! { snippets: serde_saphyr::SnippetMode::Off };
        let text = without_rust_types(&error.render_with_options(plain));
        let text = match error.without_snippet() {
            error if is_about_shape(error) => return invalid_field(place.unwrap_or_default(), text),
            serde_saphyr::Error::DuplicateMappingKey { .. } => {
                "this field is there twice; remove one, or join them".to_owned()
            }
            _ => format!("{text}; check the indentation, quotes and brackets there and in the line before"),
        };
        let problem = Problem::new(Code::MalformedYaml, format!("The body is not YAML: {text}."));
        let line = error.location().map(|location| location.line());
        problem.issues(vec![Issue {
            line,
            ..Issue::new("", text)
        }])
    })
}

/// Finds the slips of typing about which the parser complains in its own terms, or at a later line. Returns the file
/// without them, with the same lines.
pub(super) fn mend(bytes: &[u8]) -> (Vec<u8>, Vec<Issue>) {
    let (mut mended, mut issues) = (Vec::with_capacity(bytes.len()), Vec::new());
    let mut is_utf8 = true;
    for (number, line) in (1..).zip(bytes.split(|byte| *byte == b'\n')) {
        let mut report = |detail: &str| {
            if issues.len() < super::shape::MAX_ISSUES {
                issues.push(Issue {
                    line: Some(number),
                    ..Issue::new("", detail)
                });
            }
        };
        if is_utf8 && str::from_utf8(line).is_err() {
            is_utf8 = false;
            report("the file is in another encoding; save it as UTF-8");
        }
        let mut line = String::from_utf8_lossy(line).trim_end_matches('\r').to_owned();
        if !line.trim_ascii_start().starts_with('#') {
            mend_spaces(&mut line, &mut report);
            mend_quotes(&mut line, &mut report);
        }
        mended.extend(line.bytes().chain([b'\n']));
    }
    (mended, issues)
}

fn mend_spaces(line: &mut String, report: &mut dyn FnMut(&str)) {
    for (space, name) in FALSE_SPACES {
        // Within a text it is welcome.
        let is_misplaced = |(at, _): (usize, &str)| {
            let before = line[..at].trim_ascii_end();
            matches!(before.trim_ascii_start(), "" | "-")
                || before.ends_with([':', '{', '[']) && !ends_in_quotes(before)
        };
        if line.match_indices(space).any(is_misplaced) {
            report(&format!(
                "has {name}, which YAML does not take for a space; type an ordinary one"
            ));
            *line = line.replace(space, " ");
        }
    }
    if line.starts_with('\t') && !line.trim().is_empty() {
        report("is indented with a tab; use spaces");
        *line = line.replace('\t', "  ");
    }
}

/// Whether the start of a line ends within a quoted text. An apostrophe within a word opens none.
fn ends_in_quotes(start: &str) -> bool {
    let (mut open, mut previous) = (None, ':');
    for character in start.chars().filter(|character| !character.is_whitespace()) {
        match (open, character) {
            (Some('"'), '"') if previous == '\\' => {}
            (Some(quote), _) if quote == character => open = None,
            // A doubled apostrophe closes the text and opens it again.
            (None, '"' | '\'') if ":,-[{'".contains(previous) => open = Some(character),
            _ => {}
        }
        previous = character;
    }
    open.is_some()
}

fn mend_quotes(line: &mut String, report: &mut dyn FnMut(&str)) {
    if line.contains("colour: #") {
        report("an unquoted # begins a comment; put the colour in quotes, as in \"#0f5a78\"");
        *line = line.replace("colour: #", "colour: ");
    }
    for field in TEXT_FIELDS {
        let Some((before, rest)) = line.split_once(field) else {
            continue;
        };
        let is_in_braces = before.trim_end().ends_with(['{', ',']);
        let text = rest.split(" #").next().unwrap_or(rest);
        let text = text
            .split(|end| is_in_braces && ",}".contains(end))
            .next()
            .unwrap_or(text);
        let is_field = is_in_braces || matches!(before.trim(), "" | "-");
        let has_colon = text.contains(": ") || text.ends_with(':');
        if is_field && has_colon && !text.trim_start().starts_with(['"', '\'', '{', '[', '#', '&']) {
            let quoted = serde_json::Value::from(text.trim());
            report(&format!(
                "a colon ends an unquoted text; put the text in quotes: {quoted}"
            ));
            *line = format!("{before}{field}{quoted}{}", &rest[text.len()..]);
        }
    }
}

/// Whether the text is valid YAML with the wrong structure. All other errors are about YAML's syntax.
fn is_about_shape(error: &serde_saphyr::Error) -> bool {
    use serde_saphyr::Error as YamlError;
    matches!(
        error,
        YamlError::Message { .. }
            | YamlError::Unexpected { .. }
            | YamlError::InvalidScalar { .. }
            | YamlError::NullIntoString { .. }
            | YamlError::TaggedScalarCannotDeserializeIntoString { .. }
            | YamlError::SerdeInvalidType { .. }
            | YamlError::SerdeInvalidValue { .. }
            | YamlError::SerdeInvalidLength { .. }
            | YamlError::SerdeUnknownVariant { .. }
            | YamlError::SerdeUnknownField { .. }
            | YamlError::SerdeMissingField { .. }
    )
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    const NETWORK: &str = include_str!("../../../../../deploy/config/meridian.yaml");

    #[test]
    fn meridian_network_is_parsed_completely() {
        let description = parse(NETWORK.as_bytes()).unwrap();
        assert_eq!(description.network.id, "meridian");
        assert_eq!(description.venues.len(), 10);
        assert_eq!(description.bundles.len(), 2);
        let tides = &description.venues[0];
        assert_eq!(tides.products[1].on_sale.as_deref(), Some("2027-01-15T10:00"));
        assert_eq!(tides.products[0].units[2].accompanied_by, ["adult", "senior", "member"]);
    }

    #[test]
    fn malformed_yaml_error_has_a_line() {
        for broken in [
            "network: {id: x",
            "network: {id: *nobody}",
            "network: {\n\tid: [}",
            "%",
            "network: \"x",
        ] {
            let problem = parse(broken.as_bytes()).unwrap_err();
            assert_eq!(problem.code(), Code::MalformedYaml, "{broken}: {}", problem.detail());
        }
        let problem = parse(b"network:\n  id: [x\nvenues: []\n").unwrap_err();
        assert!(problem.detail().contains("line"), "{}", problem.detail());
    }

    #[test]
    fn invalid_field_is_named_by_json_pointer() {
        let wrong = NETWORK.replacen("price: 1400", "price: many", 1);
        let problem = parse(wrong.as_bytes()).unwrap_err();
        assert_eq!(problem.code(), Code::InvalidBody);
        assert!(
            problem.detail().contains("/venues/0/products/0/units/0/price"),
            "{}",
            problem.detail()
        );
        let wrong = NETWORK.replacen("building_capacity", "bilding_capacity", 1);
        let problem = parse(wrong.as_bytes()).unwrap_err();
        assert!(
            problem.detail().contains("/venues/0/bilding_capacity"),
            "{}",
            problem.detail()
        );
    }

    #[test]
    fn alias_bomb_is_refused() {
        let mut bomb = String::from("a0: &a0 [x, x, x, x, x, x, x, x, x]\n");
        for n in 1..12 {
            let item = format!("*a{}", n - 1);
            bomb.push_str(&format!("a{n}: &a{n} [{}]\n", vec![item; 9].join(", ")));
        }
        assert!(parse(bomb.as_bytes()).is_err());
    }
}
