//! Counts and latencies that clients record during a run.

use std::fmt;
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use rotunda_chaos::report::timeline::{Column, Timeline};
use serde::Serialize;

/// Significant digits of the recorded latencies.
const DIGITS: u8 = 3;
/// Longest recorded latency, in microseconds: half an hour. Longer ones count as this long.
const LONGEST_US: u64 = 1_800_000_000;
/// Histograms of single seconds need only two significant digits.
const DIGITS_OF_SECONDS: u8 = 2;

/// Kinds of requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum RequestKind {
    /// Read the availability of a product on a day.
    Look,
    /// Hold places.
    Hold,
    /// Confirm a hold.
    Confirm,
    /// Release a hold.
    Release,
    /// Place an order that is paid online.
    Order,
    /// Begin a payment.
    Payment,
    /// Fetch the tickets of an order that is paid.
    Tickets,
    /// A whole purchase with an online payment, from reading availability to the tickets.
    Purchase,
}

impl RequestKind {
    /// All kinds.
    pub const ALL: [RequestKind; 8] = [
        RequestKind::Look,
        RequestKind::Hold,
        RequestKind::Confirm,
        RequestKind::Release,
        RequestKind::Order,
        RequestKind::Payment,
        RequestKind::Tickets,
        RequestKind::Purchase,
    ];
}

/// Result of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum RequestResult {
    /// Successful.
    Done,
    /// Refused by the booking rules: sold out or expired.
    Refused,
    /// Rejected because of overload: the codes `rate_limited` (429) and `overloaded` (503), or a limit in the client
    /// library.
    Shed,
    /// A server error, or no response.
    Failed(Failure),
}

/// Kinds of failures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Failure {
    /// The connection failed or could not be opened.
    NoAnswer,
    /// The code `unavailable` (503): the request had no effect.
    Unavailable,
    /// 504: the request may have taken effect.
    Unknown,
    /// Any other error, or an invalid response.
    Internal,
}

/// Number of requests by result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Counts {
    /// Successful.
    pub done: u64,
    /// Refused by the booking rules.
    pub refused: u64,
    /// Rejected because of overload.
    pub shed: u64,
    /// Failed.
    pub failed: u64,
    /// Failures by kind.
    pub failures: Failures,
}

/// Number of failures by kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[expect(missing_docs, reason = "documented at `Failure`")]
pub struct Failures {
    pub no_answer: u64,
    pub unavailable: u64,
    pub unknown: u64,
    pub internal: u64,
}

impl Failures {
    /// Adds the numbers of two counts, kind by kind.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        Failures {
            no_answer: self.no_answer + other.no_answer,
            unavailable: self.unavailable + other.unavailable,
            unknown: self.unknown + other.unknown,
            internal: self.internal + other.internal,
        }
    }
}

impl fmt::Display for Failures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kinds = [
            (self.no_answer, "without an answer"),
            (self.unavailable, "unavailable"),
            (self.unknown, "outcome unknown"),
            (self.internal, "internal"),
        ];
        let parts: Vec<String> = kinds
            .iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, kind)| format!("{count} {kind}"))
            .collect();
        f.write_str(&parts.join(", "))
    }
}

impl Counts {
    fn add(&mut self, result: RequestResult) {
        *match result {
            RequestResult::Done => &mut self.done,
            RequestResult::Refused => &mut self.refused,
            RequestResult::Shed => &mut self.shed,
            RequestResult::Failed(failure) => {
                *match failure {
                    Failure::NoAnswer => &mut self.failures.no_answer,
                    Failure::Unavailable => &mut self.failures.unavailable,
                    Failure::Unknown => &mut self.failures.unknown,
                    Failure::Internal => &mut self.failures.internal,
                } += 1;
                &mut self.failed
            }
        } += 1;
    }

    /// Total number of requests.
    #[must_use]
    pub fn all(&self) -> u64 {
        self.done + self.refused + self.shed + self.failed
    }
}

/// One second of the measurement.
#[derive(Clone, Debug)]
pub struct Second {
    /// Requests that ended in this second.
    pub counts: Counts,
    /// Latencies of successful and refused requests.
    pub latencies: Histogram<u64>,
}

/// All requests of one kind in the measurement.
#[derive(Clone, Debug)]
pub struct RequestSamples {
    /// Number of requests by result.
    pub counts: Counts,
    /// Latencies of successful and refused requests.
    pub decided: Histogram<u64>,
    /// Latencies of shed requests.
    pub shed: Histogram<u64>,
}

/// Samples of all clients of a run.
#[derive(Clone, Debug)]
pub struct Samples {
    from: Instant,
    until: Instant,
    requests: Vec<RequestSamples>,
    seconds: Vec<Second>,
}

#[expect(clippy::expect_used, reason = "the bounds are valid constants")]
fn histogram(digits: u8) -> Histogram<u64> {
    Histogram::new_with_bounds(1, LONGEST_US, digits).expect("bounds of a histogram")
}

impl Samples {
    /// Creates a recorder that counts requests that end in `from..until`.
    #[must_use]
    pub fn new(from: Instant, until: Instant) -> Self {
        let empty = || RequestSamples {
            counts: Counts::default(),
            decided: histogram(DIGITS),
            shed: histogram(DIGITS),
        };
        Samples {
            from,
            until,
            requests: RequestKind::ALL.iter().map(|_| empty()).collect(),
            seconds: Vec::new(),
        }
    }

    /// Records a request that has just ended. Its latency counts from `due`, when it should have been sent.
    pub fn note(&mut self, kind: RequestKind, result: RequestResult, due: Instant) {
        let now = Instant::now();
        if now < self.from || now >= self.until {
            return;
        }
        let micros = u64::try_from((now - due).as_micros()).unwrap_or(LONGEST_US);
        let recorded = &mut self.requests[kind as usize];
        recorded.counts.add(result);
        let number = usize::try_from((now - self.from).as_secs()).unwrap_or_default();
        while self.seconds.len() <= number {
            self.seconds.push(Second {
                counts: Counts::default(),
                latencies: histogram(DIGITS_OF_SECONDS),
            });
        }
        let second = &mut self.seconds[number];
        second.counts.add(result);
        match result {
            RequestResult::Done | RequestResult::Refused => {
                recorded.decided.saturating_record(micros);
                second.latencies.saturating_record(micros);
            }
            RequestResult::Shed => recorded.shed.saturating_record(micros),
            RequestResult::Failed(_) => {}
        }
    }

    /// Samples of one kind of request.
    #[must_use]
    pub fn of(&self, kind: RequestKind) -> &RequestSamples {
        &self.requests[kind as usize]
    }

    /// Samples of each second, without the warm-up.
    #[must_use]
    pub fn seconds(&self) -> &[Second] {
        &self.seconds
    }

    /// Samples of each second, for the charts.
    #[must_use]
    pub fn timeline(&self) -> Timeline {
        let ns = |micros: u64| Some(micros * 1_000);
        let column = |counts: Counts, latencies: &Histogram<u64>| Column {
            ok: counts.done,
            refused: counts.refused,
            rejected: counts.shed,
            unknown: counts.failed,
            p50_ns: (!latencies.is_empty())
                .then(|| ns(latencies.value_at_quantile(0.5)))
                .flatten(),
            p99_ns: (!latencies.is_empty())
                .then(|| ns(latencies.value_at_quantile(0.99)))
                .flatten(),
        };
        Timeline {
            end_ns: u64::try_from(self.span().as_nanos()).unwrap_or(u64::MAX).max(1),
            column_ns: 1_000_000_000,
            columns: self
                .seconds
                .iter()
                .map(|second| column(second.counts, &second.latencies))
                .collect(),
            ..Timeline::default()
        }
    }

    /// Length of the measurement: shorter than planned if the run ended early.
    #[must_use]
    pub fn span(&self) -> Duration {
        self.until - self.from
    }

    /// Ends the measurement early, when a run has nothing left to sell.
    pub fn end_at(&mut self, moment: Instant) {
        self.until = self.until.min(moment).max(self.from);
    }

    /// Successful requests per second.
    #[must_use]
    #[expect(clippy::cast_precision_loss, reason = "a rate")]
    pub fn rate(&self, kind: RequestKind) -> f64 {
        self.of(kind).counts.done as f64 / self.span().as_secs_f64().max(1e-9)
    }
}

/// Percentiles of latencies, in microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[expect(missing_docs, reason = "the names say what they are")]
pub struct Percentiles {
    pub p50: u64,
    pub p90: u64,
    pub p99: u64,
    pub p999: u64,
    pub max: u64,
}

impl Percentiles {
    /// Percentiles of a histogram; all 0 if it is empty.
    #[must_use]
    pub fn of(histogram: &Histogram<u64>) -> Self {
        Percentiles {
            p50: histogram.value_at_quantile(0.5),
            p90: histogram.value_at_quantile(0.9),
            p99: histogram.value_at_quantile(0.99),
            p999: histogram.value_at_quantile(0.999),
            max: histogram.max(),
        }
    }

    /// Percentiles of a closed loop, corrected for coordinated omission (Gil Tene's method). A client that sends a
    /// request every `interval` on average and waits for ten intervals would have sent nine more requests in that time;
    /// the correction adds them, each with a shorter wait.
    #[must_use]
    pub fn corrected(histogram: &Histogram<u64>, interval: Duration) -> Self {
        let micros = u64::try_from(interval.as_micros()).unwrap_or(LONGEST_US).max(1);
        Percentiles::of(&histogram.clone_correct(micros))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_correction_reveals_a_pause_that_a_closed_loop_hides() {
        let mut measured = histogram(DIGITS);
        for _ in 0..999 {
            measured.record(1_000).expect("in bounds");
        }
        measured.record(1_000_000).expect("in bounds");
        let hidden = Percentiles::of(&measured);
        assert!(hidden.p99 <= 1_001, "{hidden:?}");
        let seen = Percentiles::corrected(&measured, Duration::from_millis(1));
        assert!(seen.p99 >= 950_000, "half of all requests would have waited: {seen:?}");
        assert_eq!(seen.max, hidden.max);
    }

    #[test]
    fn only_requests_that_end_in_the_measured_span_count() {
        let now = Instant::now();
        let mut samples = Samples::new(now, now + Duration::from_secs(60));
        samples.note(RequestKind::Hold, RequestResult::Done, now);
        samples.note(RequestKind::Hold, RequestResult::Refused, now);
        samples.note(RequestKind::Look, RequestResult::Failed(Failure::Unknown), now);
        let mut late = Samples::new(now + Duration::from_secs(30), now + Duration::from_secs(60));
        late.note(RequestKind::Hold, RequestResult::Done, now);
        assert_eq!(
            late.of(RequestKind::Hold).counts.all(),
            0,
            "requests of the warm-up must not count"
        );
        assert_eq!(
            samples.of(RequestKind::Hold).counts,
            Counts {
                done: 1,
                refused: 1,
                ..Counts::default()
            }
        );
        assert_eq!(samples.of(RequestKind::Look).counts.failed, 1);
        assert_eq!(
            samples.of(RequestKind::Look).counts.failures.to_string(),
            "1 outcome unknown"
        );
        assert_eq!(
            samples.of(RequestKind::Look).decided.len(),
            0,
            "failed requests have no latency"
        );
        assert_eq!(samples.seconds()[0].counts.all(), 3);
    }
}
