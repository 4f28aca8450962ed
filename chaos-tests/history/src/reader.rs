//! Reads a saved history.
//!
//! Lines of unknown kinds are ignored and counted, since later versions may write more kinds. A line of a known kind
//! that cannot be read is a [`Problem`]. A history with problems is not checked at all, because a missing line could
//! hide a violation, or look like one.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, BufRead};
use std::ops::ControlFlow;

use serde::Deserialize;

use super::blocks::each_line;
use super::deliveries::{FinalSink, Receipt};
use super::documents::SeenDocument;
use super::lines::{
    BookedPayment, End, Fault, FinalBooking, FinalSlot, Header, Heal, Line, LogDigest, LogLine, Op, StateHash, VERSION,
};
use super::placement::PlacementLine;

/// Number of problems that are kept. The first ones are the most useful.
const MAX_PROBLEMS: usize = 20;

/// A whole history, by kind of line. Each list has the order of the file.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SavedHistory {
    /// Describes the run.
    pub header: Header,
    /// Requests and their outcomes.
    pub operations: Vec<Op>,
    /// Log entries of all shards.
    pub entries: Vec<LogLine>,
    /// Digests of the replicas' logs.
    pub logs: Vec<LogDigest>,
    /// State hashes of the replicas.
    pub hashes: Vec<StateHash>,
    /// Bookings in the replicas' final states.
    pub final_bookings: Vec<FinalBooking>,
    /// Slots in the replicas' final states.
    pub final_slots: Vec<FinalSlot>,
    /// Payments, as the payment provider recorded them.
    pub payments: Vec<BookedPayment>,
    /// Invoices and credit notes, as clients read them.
    pub documents: Vec<SeenDocument>,
    /// Attempts to deliver events, as the receivers recorded them.
    pub receipts: Vec<Receipt>,
    /// The sinks at the end.
    pub sinks: Vec<FinalSink>,
    /// Events of replicas, groups and jobs.
    pub placement: Vec<PlacementLine>,
    /// Beginnings and ends of faults.
    pub faults: Vec<Fault>,
    /// When the last fault ended, and when every shard had served a request again.
    pub heals: Vec<Heal>,
    /// The last line; `None` if the run was cut off.
    pub end: Option<End>,
    /// Number of lines.
    pub lines: u64,
    /// Number of ignored lines, by unknown kind.
    pub left_out: BTreeMap<String, u64>,
}

/// A line that cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Line number from 1; 0 for problems of the whole file.
    pub line: u64,
    /// What is wrong.
    pub reason: String,
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            0 => f.write_str(&self.reason),
            line => write!(f, "line {line}: {}", self.reason),
        }
    }
}

/// Why a history cannot be checked.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Unreadable {
    /// The first problems.
    pub problems: Vec<Problem>,
    /// Number of all problems.
    pub count: u64,
}

impl Unreadable {
    pub(crate) fn of(line: u64, reason: impl Into<String>) -> Self {
        let mut unreadable = Unreadable::default();
        unreadable.add(line, reason);
        unreadable
    }

    fn add(&mut self, line: u64, reason: impl Into<String>) {
        self.count += 1;
        if self.problems.len() < MAX_PROBLEMS {
            self.problems.push(Problem {
                line,
                reason: reason.into(),
            });
        }
    }
}

impl fmt::Display for Unreadable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} lines cannot be read", self.count)?;
        for problem in &self.problems {
            write!(f, "\n  {problem}")?;
        }
        Ok(())
    }
}

impl std::error::Error for Unreadable {}

/// Why a line could not be parsed.
enum NoLine {
    Empty,
    /// A line of an unknown kind.
    Other(String),
    /// An invalid line, with the reason.
    Bad(String),
}

#[derive(Deserialize)]
struct Kind<'a> {
    #[serde(borrow)]
    kind: Cow<'a, str>,
}

impl SavedHistory {
    /// Reads a complete history.
    ///
    /// # Errors
    /// If lines cannot be read, or the last line is missing because the run was cut off. For such a history use
    /// [`SavedHistory::read_unfinished`].
    pub fn read(input: impl BufRead) -> Result<Self, Unreadable> {
        Self::read_as(input, false)
    }

    /// Reads a history whose run was cut off: the last line may be missing or incomplete.
    ///
    /// # Errors
    /// If other lines cannot be read.
    pub fn read_unfinished(input: impl BufRead) -> Result<Self, Unreadable> {
        Self::read_as(input, true)
    }

    fn read_as(input: impl BufRead, unfinished: bool) -> Result<Self, Unreadable> {
        let mut saved = SavedHistory::default();
        let mut unreadable = Unreadable::default();
        let parse_line = |bytes: &[u8]| (parse(bytes.trim_ascii()), bytes.ends_with(b"\n"));
        let read = each_line(input, parse_line, |(parsed, whole)| {
            let number = saved.lines + 1;
            match saved.take(number, parsed) {
                Ok(()) => {}
                Err(_) if unfinished && !whole => return ControlFlow::Break(()),
                Err(reason) if !whole => unreadable.add(number, format!("the file ends within the line: {reason}")),
                Err(reason) => unreadable.add(number, reason),
            }
            saved.lines = number;
            ControlFlow::Continue(())
        });
        if let Err(error) = read {
            unreadable.add(saved.lines + 1, error.to_string());
        } else if saved.lines == 0 {
            unreadable.add(0, "the file is empty");
        } else if saved.end.is_none() && !unfinished && unreadable.count == 0 {
            unreadable.add(
                0,
                "there is no end line, so the run was cut off; use `--unfinished` to check the lines that exist",
            );
        }
        if unreadable.count == 0 {
            Ok(saved)
        } else {
            Err(unreadable)
        }
    }

    /// Adds a line to the history. Returns the reason if the line is invalid.
    fn take(&mut self, number: u64, parsed: Result<Line, NoLine>) -> Result<(), String> {
        let line = match parsed {
            Ok(line) => Some(line),
            Err(NoLine::Empty) => return Ok(()),
            Err(NoLine::Bad(reason)) => return Err(reason),
            Err(NoLine::Other(kind)) => {
                *self.left_out.entry(kind).or_default() += 1;
                None
            }
        };
        if number == 1 && !matches!(line, Some(Line::Header(_))) {
            return Err("the first line is not a header".to_owned());
        }
        if self.end.is_some() {
            return Err("it comes after the end line".to_owned());
        }
        match line {
            None => {}
            Some(Line::Header(_)) if number != 1 => return Err("a second header".to_owned()),
            Some(Line::Header(header)) if header.version != VERSION => {
                let found = header.version;
                return Err(format!(
                    "the file has version {found} of the format; this program reads version {VERSION}"
                ));
            }
            Some(Line::Header(header)) => self.header = header,
            Some(Line::Op(op)) => {
                if op.returned_ns < op.invoked_ns {
                    return Err("it returned before it was invoked".to_owned());
                }
                if op.index.is_some() != op.shard.is_some() {
                    return Err("index and shard must be given together".to_owned());
                }
                self.operations.push(Op { line: number, ..op });
            }
            Some(Line::Entry(line)) => self.entries.push(LogLine { line: number, ..line }),
            Some(Line::Log(line)) => self.logs.push(LogDigest { line: number, ..line }),
            Some(Line::Hash(line)) => self.hashes.push(StateHash { line: number, ..line }),
            Some(Line::FinalBooking(line)) => self.final_bookings.push(FinalBooking { line: number, ..line }),
            Some(Line::FinalSlot(line)) => self.final_slots.push(FinalSlot { line: number, ..line }),
            Some(Line::Payment(line)) => self.payments.push(BookedPayment { line: number, ..line }),
            Some(Line::Document(line)) => self.documents.push(SeenDocument { line: number, ..line }),
            Some(Line::Receipt(line)) => self.receipts.push(Receipt { line: number, ..line }),
            Some(Line::Sink(line)) => self.sinks.push(FinalSink { line: number, ..line }),
            Some(Line::Placement(line)) => self.placement.push(PlacementLine { line: number, ..line }),
            Some(Line::Fault(line)) => self.faults.push(Fault { line: number, ..line }),
            Some(Line::Heal(line)) => self.heals.push(Heal { line: number, ..line }),
            Some(Line::End(end)) if end.lines != number - 1 => {
                return Err(format!(
                    "{} lines were written before it, but the file has {}",
                    end.lines,
                    number - 1
                ));
            }
            Some(Line::End(end)) => self.end = Some(end),
        }
        Ok(())
    }

    /// All lines except the first and the last, in an order that gives the same history when read again.
    pub fn to_lines(&self) -> impl Iterator<Item = Line> {
        let faults = self.faults.iter().cloned().map(Line::Fault);
        let heals = self.heals.iter().copied().map(Line::Heal);
        let operations = self.operations.iter().cloned().map(Line::Op);
        let entries = self.entries.iter().cloned().map(Line::Entry);
        let logs = self.logs.iter().copied().map(Line::Log);
        let hashes = self.hashes.iter().copied().map(Line::Hash);
        let bookings = self.final_bookings.iter().cloned().map(Line::FinalBooking);
        let slots = self.final_slots.iter().cloned().map(Line::FinalSlot);
        let payments = self.payments.iter().cloned().map(Line::Payment);
        let states = logs.chain(hashes).chain(bookings).chain(slots).chain(payments);
        let states = states.chain(self.documents.iter().cloned().map(Line::Document));
        let receipts = self.receipts.iter().cloned().map(Line::Receipt);
        let states = states.chain(receipts).chain(self.sinks.iter().cloned().map(Line::Sink));
        let states = states.chain(self.placement.iter().cloned().map(Line::Placement));
        faults.chain(heals).chain(operations).chain(entries).chain(states)
    }

    /// Gives each line the number that it will have in the file. For histories that were generated, not read.
    pub fn renumber(&mut self) {
        let mut last = 1;
        let mut next = || {
            last += 1;
            last
        };
        self.faults.iter_mut().for_each(|line| line.line = next());
        self.heals.iter_mut().for_each(|line| line.line = next());
        self.operations.iter_mut().for_each(|line| line.line = next());
        self.entries.iter_mut().for_each(|line| line.line = next());
        self.logs.iter_mut().for_each(|line| line.line = next());
        self.hashes.iter_mut().for_each(|line| line.line = next());
        self.final_bookings.iter_mut().for_each(|line| line.line = next());
        self.final_slots.iter_mut().for_each(|line| line.line = next());
        self.payments.iter_mut().for_each(|line| line.line = next());
        self.documents.iter_mut().for_each(|line| line.line = next());
        self.receipts.iter_mut().for_each(|line| line.line = next());
        self.sinks.iter_mut().for_each(|line| line.line = next());
        self.placement.iter_mut().for_each(|line| line.line = next());
        self.lines = last;
    }

    /// Writes the history.
    ///
    /// # Errors
    /// If it cannot be written.
    pub fn write<W: io::Write>(&self, out: W) -> io::Result<W> {
        let mut writer = super::writer::Writer::new(out, self.header.clone())?;
        for line in self.to_lines() {
            writer.write(&line)?;
        }
        writer.end(self.ended_ns())
    }

    /// The end of the run: the latest time in any line.
    #[must_use]
    pub fn ended_ns(&self) -> u64 {
        let operations = self.operations.iter().map(|op| op.returned_ns);
        let faults = self.faults.iter().map(|fault| fault.at_ns);
        let heals = self.heals.iter().map(|heal| heal.at_ns);
        let end = self.end.iter().map(|end| end.at_ns);
        operations.chain(faults).chain(heals).chain(end).max().unwrap_or(0)
    }
}

fn read<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, String> {
    serde_json::from_slice(bytes).map_err(|error| error.to_string())
}

/// Parses one line, without its line end.
fn parse(bytes: &[u8]) -> Result<Line, NoLine> {
    if bytes.is_empty() {
        return Err(NoLine::Empty);
    }
    // Our writer puts the kind first. In that case the line is parsed only once.
    let first = bytes.strip_prefix(br#"{"kind":""#);
    let first = first.and_then(|rest| rest.split(|byte| *byte == b'"').next());
    if let Some(line) = first.and_then(|kind| parse_as(kind, bytes)) {
        return line.map_err(NoLine::Bad);
    }
    let Kind { kind } = read(bytes).map_err(NoLine::Bad)?;
    match parse_as(kind.as_bytes(), bytes) {
        Some(line) => line.map_err(NoLine::Bad),
        None => Err(NoLine::Other(kind.into_owned())),
    }
}

/// Parses a line of a known kind; `None` if the kind is unknown.
fn parse_as(kind: &[u8], bytes: &[u8]) -> Option<Result<Line, String>> {
    Some(match kind {
        b"header" => read(bytes).map(Line::Header),
        b"op" => read(bytes).map(Line::Op),
        b"entry" => read(bytes).map(Line::Entry),
        b"log" => read(bytes).map(Line::Log),
        b"hash" => read(bytes).map(Line::Hash),
        b"final_booking" => read(bytes).map(Line::FinalBooking),
        b"final_slot" => read(bytes).map(Line::FinalSlot),
        b"payment" => read(bytes).map(Line::Payment),
        b"document" => read(bytes).map(Line::Document),
        b"receipt" => read(bytes).map(Line::Receipt),
        b"sink" => read(bytes).map(Line::Sink),
        b"placement" => read(bytes).map(Line::Placement),
        b"fault" => read(bytes).map(Line::Fault),
        b"heal" => read(bytes).map(Line::Heal),
        b"end" => read(bytes).map(Line::End),
        _ => return None,
    })
}

#[cfg(test)]
#[path = "reader_tests.rs"]
mod tests;
