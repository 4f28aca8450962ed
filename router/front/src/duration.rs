//! Parses durations in settings.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// A duration, such as `250ms`, `10s` or `2m`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(try_from = "RawValue", into = "String")]
pub struct DurationSetting(pub Duration);

impl std::str::FromStr for DurationSetting {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || format!("`{text}` is not a duration; write 250ms, 10s or 2m");
        let split = text.find(|c: char| !c.is_ascii_digit()).ok_or_else(wrong)?;
        let (digits, unit) = text.split_at(split);
        let number: u64 = digits.parse().map_err(|_| wrong())?;
        let milliseconds = match unit {
            "ms" => Some(number),
            "s" => number.checked_mul(1_000),
            "m" => number.checked_mul(60_000),
            _ => None,
        };
        // At most a day: longer than any of these settings needs, and too short to overflow when it is added to an
        // instant.
        milliseconds
            .filter(|&ms| ms <= 86_400_000)
            .map(|ms| Self(Duration::from_millis(ms)))
            .ok_or_else(wrong)
    }
}

/// A number without a unit is ambiguous, so it is refused with an explanation.
#[derive(Deserialize)]
#[serde(untagged, expecting = "expected a duration, such as \"10s\"")]
enum RawValue {
    Number(u64),
    Text(String),
}

impl TryFrom<RawValue> for DurationSetting {
    type Error = String;

    fn try_from(value: RawValue) -> Result<Self, String> {
        match value {
            RawValue::Number(number) => Err(format!(
                "a duration needs a unit: write \"{number}s\", or \"{number}ms\""
            )),
            RawValue::Text(text) => text.parse(),
        }
    }
}

impl From<DurationSetting> for String {
    fn from(span: DurationSetting) -> Self {
        format!("{}ms", span.0.as_millis())
    }
}
