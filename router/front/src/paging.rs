//! Lists in pages: the parameters `limit`, `cursor` and `after`. A cursor names the last entry of the previous page.

use crate::call::{Call, invalid_parameter};
use crate::problem::Problem;

/// Default number of entries on a page.
const DEFAULT_LIMIT: u32 = 50;

/// Largest number of entries on a page.
const MAX_LIMIT: u32 = 200;

/// Default number of lines in a response with numbered lines.
const DEFAULT_LINES: u32 = 100;

/// Longest cursor without its prefix `v1`, in bytes.
const MAX_CURSOR: usize = 1_024;

/// Parses the parameter `limit` of a page.
pub fn limit(text: Option<&str>) -> Result<usize, Problem> {
    limit_up_to(text, DEFAULT_LIMIT, MAX_LIMIT).map(|limit| limit as usize)
}

/// Parses the parameter `limit` of a list with bounds of its own.
pub fn limit_up_to(text: Option<&str>, default: u32, max: u32) -> Result<u32, Problem> {
    match text.map(str::parse::<u32>) {
        None => Ok(default),
        Some(Ok(limit)) if (1..=max).contains(&limit) => Ok(limit),
        Some(_) => Err(invalid_parameter(
            "limit",
            format!("it must be a number from 1 to {max}"),
        )),
    }
}

/// Parses the parameters of a list of numbered lines: `after`, the last line that the caller has, and `limit`.
pub fn numbered_lines(call: &Call, max: u32) -> Result<(u64, u32), Problem> {
    let [after, limit] = call.parameters(["after", "limit"])?;
    let after = after.map_or(Ok(0), |text| text.parse::<u64>());
    let after = after.map_err(|_| invalid_parameter("after", "it must be the number of a line, or 0"))?;
    Ok((after, limit_up_to(limit.as_deref(), DEFAULT_LINES, max)?))
}

/// Parses the parameter `cursor`: the last entry of the previous page.
pub fn start_after(cursor: Option<&str>) -> Result<Option<String>, Problem> {
    let wrong = || invalid_parameter("cursor", "send `next_cursor` of the previous page unchanged");
    cursor.map(|text| decode_cursor(text).ok_or_else(wrong)).transpose()
}

/// The cursor for the page after this entry. It is in hexadecimal, so that clients treat it as opaque.
pub fn encode_cursor(last: &str) -> String {
    format!("v1{}", hex::encode(last.as_bytes()))
}

fn decode_cursor(cursor: &str) -> Option<String> {
    let hex = cursor.strip_prefix("v1").filter(|hex| hex.len() <= MAX_CURSOR)?;
    String::from_utf8(hex::decode(hex).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursor_survives_a_round_trip() {
        assert_eq!(
            decode_cursor(&encode_cursor("lisbon-tides")).as_deref(),
            Some("lisbon-tides")
        );
        for wrong in ["", "lisbon-tides", "v1zz", "v1f", "v1ff", "v2aa"] {
            assert_eq!(decode_cursor(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn page_limit_is_bounded() {
        assert_eq!(limit(None).ok(), Some(50));
        assert_eq!(limit(Some("200")).ok(), Some(200));
        for wrong in ["0", "201", "-1", "many", ""] {
            assert!(limit(Some(wrong)).is_err(), "{wrong}");
        }
    }
}
