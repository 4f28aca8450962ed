//! Parses JSON bodies strictly: an unknown field is an error. The error for an invalid field names the field by its
//! JSON pointer; a syntax error has line and column.

use http::HeaderMap;
use http::header::CONTENT_TYPE;
use serde::de::DeserializeOwned;
use serde_path_to_error::{Path, Segment};

use crate::problem::{Code, Problem};

/// The request's media type in lower case, without parameters; empty if the request names none.
pub fn media_type(headers: &HeaderMap) -> String {
    headers
        .get(CONTENT_TYPE)
        .and_then(|value| value.to_str().ok())
        .and_then(|value| value.split(';').next())
        .map(|value| value.trim().to_ascii_lowercase())
        .unwrap_or_default()
}

/// Whether the media type is `application/json` or another type with JSON syntax (`application/...+json`).
pub fn is_json(media_type: &str) -> bool {
    media_type == "application/json" || (media_type.starts_with("application/") && media_type.ends_with("+json"))
}

/// Parses a required body.
pub fn read<T: DeserializeOwned>(headers: &HeaderMap, body: &[u8]) -> Result<T, Problem> {
    // Fast path for the header that nearly all clients send.
    if headers
        .get(CONTENT_TYPE)
        .is_some_and(|value| value == "application/json")
    {
        return parse(body);
    }
    let media_type = media_type(headers);
    if !is_json(&media_type) {
        let given = if media_type.is_empty() {
            "the request has none".to_owned()
        } else {
            format!("this is `{media_type}`")
        };
        return Err(Problem::new(
            Code::UnsupportedMediaType,
            format!("Send `Content-Type: application/json`; {given}."),
        )
        .issue("Content-Type:", "must be application/json"));
    }
    parse(body)
}

/// Parses an optional body. It may be missing, empty or `null`.
pub fn read_optional<T: DeserializeOwned + Default>(headers: &HeaderMap, body: &[u8]) -> Result<T, Problem> {
    if body.trim_ascii().is_empty() {
        Ok(T::default())
    } else {
        Ok(read::<Option<T>>(headers, body)?.unwrap_or_default())
    }
}

/// Parses JSON, whatever the content type says.
pub fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, Problem> {
    if body.trim_ascii().is_empty() {
        return Err(Problem::new(
            Code::MalformedJson,
            "The body is empty. See /openapi.json for its schema.",
        ));
    }
    // Validate UTF-8 once for the whole body; serde_json would validate each string by itself.
    if let Ok(text) = std::str::from_utf8(body)
        && let Ok(value) = serde_json::from_str(text)
    {
        return Ok(value);
    }
    // Parse an invalid body again, slowly, to find the location of the error.
    let mut deserializer = serde_json::Deserializer::from_slice(body);
    let value = match serde_path_to_error::deserialize(&mut deserializer) {
        Ok(value) => value,
        Err(error) => {
            let pointer = pointer(error.path());
            return Err(problem(error.inner(), pointer));
        }
    };
    deserializer.end().map_err(|error| problem(&error, String::new()))?;
    Ok(value)
}

fn problem(error: &serde_json::Error, pointer: String) -> Problem {
    use serde_json::error::Category;
    match error.classify() {
        Category::Data => {
            let text = error.to_string();
            // serde_json appends line and column; the pointer is more useful.
            let detail = without_rust_types(
                text.rsplit_once(" at line ")
                    .map_or(text.as_str(), |(detail, _)| detail),
            );
            invalid_field(pointer, detail)
        }
        Category::Syntax | Category::Eof | Category::Io => {
            Problem::new(Code::MalformedJson, format!("The body is not JSON: {error}."))
        }
    }
}

/// The error for an invalid field. `pointer` is its JSON pointer; an empty one means the whole body.
pub fn invalid_field(pointer: impl Into<String>, detail: impl Into<String>) -> Problem {
    let (pointer, detail) = (pointer.into(), detail.into());
    let place = if pointer.is_empty() {
        "the body".to_owned()
    } else {
        format!("`{pointer}`")
    };
    Problem::new(Code::InvalidBody, format!("In {place}: {detail}.")).issue(pointer, detail)
}

/// Refuses a text that is too long for an id. Shards store a refusal with the id that it names, so this check must come
/// before the command.
#[inline]
pub fn must_be_an_id(text: &str, pointer: impl FnOnce() -> String) -> Result<(), Problem> {
    match text.len() {
        ..=40 => Ok(()),
        _ => Err(invalid_field(pointer(), "an id has at most 40 characters")),
    }
}

/// Replaces names of Rust types in serde's messages, which mean nothing to callers.
pub fn without_rust_types(detail: &str) -> String {
    detail
        .replace("expected u32", "expected a whole number from 0 to 4294967295")
        .replace("expected u16", "expected a whole number from 0 to 65535")
        .replace("expected u64", "expected a whole number from 0 to 18446744073709551615")
        .replace("expected i64", "expected a whole number")
        .replace("invalid i64", "not a whole number")
        .replace("expected struct Hold", "expected a booking")
}

/// Escapes a key as a segment of a JSON pointer (RFC 6901).
pub fn pointer_segment(key: &str) -> String {
    key.replace('~', "~0").replace('/', "~1")
}

/// The path as a JSON pointer (RFC 6901).
pub fn pointer(path: &Path) -> String {
    let mut pointer = String::new();
    for segment in path.iter() {
        match segment {
            Segment::Seq { index } => {
                pointer.push('/');
                pointer.push_str(&index.to_string());
            }
            Segment::Map { key } | Segment::Enum { variant: key } => {
                pointer.push('/');
                pointer.push_str(&pointer_segment(key));
            }
            Segment::Unknown => {}
        }
    }
    pointer
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;
    use serde::Deserialize;

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Outer {
        #[allow(dead_code, reason = "only its shape matters")]
        lines: Vec<Inner>,
    }

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Inner {
        #[allow(dead_code, reason = "only its shape matters")]
        quantity: u32,
    }

    fn problem_of(body: &str) -> (Code, String) {
        let problem = parse::<Outer>(body.as_bytes()).unwrap_err();
        let body: serde_json::Value = serde_json::from_slice(&problem.body("/", "t")).unwrap();
        (
            problem.code(),
            body["errors"][0]["pointer"].as_str().unwrap_or("-").to_owned(),
        )
    }

    #[test]
    fn invalid_field_is_named_by_json_pointer() {
        assert_eq!(
            problem_of(r#"{"lines":[{"quantity":1},{"quantity":"two"}]}"#),
            (Code::InvalidBody, "/lines/1/quantity".into())
        );
        assert_eq!(
            problem_of(r#"{"lines":[{"quantity":-1}]}"#),
            (Code::InvalidBody, "/lines/0/quantity".into())
        );
        assert_eq!(
            problem_of(r#"{"lines":[{"quantity":1,"qty/x":1}]}"#),
            (Code::InvalidBody, "/lines/0/qty~1x".into())
        );
        assert_eq!(problem_of(r#"{"lines":[{}]}"#), (Code::InvalidBody, "/lines/0".into()));
        assert_eq!(problem_of("7").0, Code::InvalidBody);
    }

    #[test]
    fn text_that_is_not_json_is_malformed() {
        for body in ["", "  ", "{", r#"{"lines":[]} x"#, "{'lines':[]}", "\u{feff}{}", "nul"] {
            assert_eq!(problem_of(body).0, Code::MalformedJson, "{body}");
        }
        assert_eq!(
            parse::<Outer>(b"{\"lines\":\xff}").unwrap_err().code(),
            Code::MalformedJson
        );
    }

    #[test]
    fn malformed_body_error_has_line_and_column() {
        let problem = parse::<Outer>(b"{\n  \"lines\": [}").unwrap_err();
        assert!(problem.detail().contains("line 2 column"), "{}", problem.detail());
    }
}
