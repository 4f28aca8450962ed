//! Writes a report as CSV (RFC 4180), with the column names in the first row. The report's own columns are followed by
//! three that name the state of the shard. Columns that were added in later releases come last, so that no column ever
//! changes its position.

use std::cmp::Reverse;

use axum::body::Body;
use axum::response::Response;
use http::header::{ACCEPT, CONTENT_TYPE};
use http::{HeaderMap, HeaderValue};
use rotunda_front::call::invalid_parameter;
use rotunda_front::language::{Weight, weight};
use rotunda_front::problem::{Code, Problem};
use rotunda_sales::views::AsOf;

/// The format of a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Format {
    Json,
    Csv,
}

impl Format {
    /// The format that the parameter names. Without the parameter: CSV if the `Accept` header prefers it to JSON, or
    /// gives both the same weight and lists CSV first; otherwise JSON.
    pub(crate) fn of(parameter_text: Option<&str>, headers: &HeaderMap) -> Result<Self, Problem> {
        match parameter_text {
            Some("json") => return Ok(Self::Json),
            Some("csv") => return Ok(Self::Csv),
            Some(_) => return Err(invalid_parameter("format", "it must be `json` or `csv`")),
            None => {}
        }
        let accepted = headers.get_all(ACCEPT).iter().filter_map(|value| value.to_str().ok());
        let ranges: Vec<(String, Weight)> = accepted.flat_map(|value| value.split(',')).map(range).collect();
        let csv = preference(&ranges, ["text/csv", "text/*", "*/*"]);
        let json = preference(&ranges, ["application/json", "application/*", "*/*"]);
        Ok(if csv > json { Self::Csv } else { Self::Json })
    }
}

/// Parses a media range and its weight (RFC 9110, 12.5.1). Other parameters are ignored, because each media type has
/// only one variant here.
fn range(text: &str) -> (String, Weight) {
    let mut parts = text.split(';').map(str::trim);
    let media = parts.next().unwrap_or_default().to_ascii_lowercase();
    (media, parts.find_map(weight).unwrap_or(1_000))
}

/// How much the caller wants a media type: the weight of its most specific range, then the position in the header.
/// `closest` has the media type and the ranges that include it, the most specific first. `None` if the header does not
/// accept the media type.
fn preference(ranges: &[(String, Weight)], closest: [&str; 3]) -> Option<(Weight, Reverse<usize>)> {
    let found = closest
        .iter()
        .find_map(|wanted| ranges.iter().position(|(media, _)| media == wanted));
    found
        .map(|place| (ranges[place].1, Reverse(place)))
        .filter(|(weight, _)| *weight > 0)
}

/// A CSV table under construction.
pub(super) struct CsvTable {
    writer: csv::Writer<Vec<u8>>,
    as_of: [String; 3],
    names_written: bool,
    error: Option<csv::Error>,
}

impl CsvTable {
    /// An empty table. Each row will also have the three columns that name this state.
    pub(super) fn of(as_of: &AsOf) -> Self {
        Self {
            writer: csv::WriterBuilder::new()
                .terminator(csv::Terminator::CRLF)
                .from_writer(Vec::with_capacity(4 * 1024)),
            as_of: [
                as_of.shard.to_string(),
                as_of.index.to_string(),
                as_of.time.clone().unwrap_or_default(),
            ],
            names_written: false,
            error: None,
        }
    }

    /// Adds a row. The first row has the column names.
    pub(super) fn row(&mut self, columns: &[&str]) {
        self.row_with(columns, &[]);
    }

    /// Like [`CsvTable::row`], with the columns that were added in later releases.
    pub(super) fn row_with(&mut self, columns: &[&str], later: &[&str]) {
        let names = ["as_of_shard", "as_of_index", "as_of_time"];
        let state = self.as_of.each_ref().map(String::as_str);
        let last = if self.names_written { state } else { names };
        self.names_written = true;
        let all = columns.iter().copied().chain(last).chain(later.iter().copied());
        let written = self.writer.write_record(all);
        if let Err(error) = written {
            self.error.get_or_insert(error);
        }
    }

    /// The response with the table, or the first error that occurred.
    pub(super) fn finish(self) -> Result<Response, Problem> {
        let failed = |error: String| {
            tracing::error!(error, "cannot write a report as CSV");
            Problem::new(Code::Internal, "The report cannot be written as CSV.")
        };
        if let Some(error) = self.error {
            return Err(failed(error.to_string()));
        }
        let bytes = self.writer.into_inner().map_err(|error| failed(error.to_string()))?;
        let mut response = Response::new(Body::from(bytes));
        let content_type = HeaderValue::from_static("text/csv; charset=utf-8; header=present");
        response.headers_mut().insert(CONTENT_TYPE, content_type);
        Ok(response)
    }
}

/// Formats an amount in minor units as a decimal number, for example `34.00`. `digits` is the currency's number of
/// decimal digits. The decimal separator is always a point.
pub(crate) fn decimal(amount: i64, digits: u8) -> String {
    let digits = usize::from(digits);
    let text = format!("{:0>width$}", amount.unsigned_abs(), width = digits + 1);
    let (whole, fraction) = text.split_at(text.len() - digits);
    let sign = if amount < 0 { "-" } else { "" };
    let point = if digits > 0 { "." } else { "" };
    format!("{sign}{whole}{point}{fraction}")
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
    use super::*;

    #[test]
    fn amount_has_the_digits_of_its_currency() {
        for (amount, digits, text) in [
            (3_400, 2, "34.00"),
            (-5, 2, "-0.05"),
            (0, 2, "0.00"),
            (3_400, 0, "3400"),
            (2_500, 3, "2.500"),
            (i64::MIN, 2, "-92233720368547758.08"),
        ] {
            assert_eq!(decimal(amount, digits), text);
        }
    }

    #[test]
    fn accept_header_chooses_csv_or_json() {
        for (accept, wanted) in [
            ("", Format::Json),
            ("text/csv", Format::Csv),
            ("text/csv, application/json", Format::Csv),
            ("application/json, text/csv", Format::Json),
            ("text/csv;q=0, application/json", Format::Json),
            ("text/csv;q=0", Format::Json),
            ("application/json;q=0, text/csv;q=0.1", Format::Csv),
            ("application/json;q=0.5, Text/CSV; header=present; q=0.9", Format::Csv),
            ("text/csv;q=0.5, */*;q=0.8", Format::Json),
            ("text/csv;q=0.5, application/json;q=0.501", Format::Json),
            ("text/html, */*;q=0.8", Format::Json),
            ("*/*", Format::Json),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(ACCEPT, HeaderValue::from_static(accept));
            assert_eq!(Format::of(None, &headers).unwrap(), wanted, "{accept:?}");
            assert_eq!(Format::of(Some("csv"), &headers).unwrap(), Format::Csv);
        }
    }
}
