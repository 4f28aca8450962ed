//! Converts the visitors' requests from their form in memory to lines of a saved history.

use std::collections::BTreeMap;
use std::time::Instant;

use rotunda_booking::ids::VenueNo;
use rotunda_protocol::client::LogEntry;
use serde_json::Value;

use super::keys::{command_key, scan_key};
use super::lines::{LogLine, Op, OpKind, OpOutcome, digest};
use super::messages::{OpRequest, OpResponse};
use super::text::{Bytes, Digest};
use super::{CommandKind, History, Record};
use crate::answers::{Answer, Fate};

/// The numbers of the venues in the shard map, by id.
pub type Venues = BTreeMap<String, VenueNo>;

impl From<CommandKind> for OpKind {
    fn from(command_kind: CommandKind) -> Self {
        match command_kind {
            CommandKind::Hold => OpKind::Hold,
            CommandKind::Confirm => OpKind::Confirm,
            CommandKind::Release => OpKind::Release,
            CommandKind::Extend => OpKind::Extend,
            CommandKind::Cancel => OpKind::Cancel,
            CommandKind::Rebook => OpKind::Rebook,
            CommandKind::Admit => OpKind::Admit,
            CommandKind::Merge => OpKind::Merge,
        }
    }
}

impl History {
    /// When the first request was sent; `None` if there was none.
    #[must_use]
    pub fn began(&self) -> Option<Instant> {
        let settled = self.records.iter().map(|record| record.settled.invoked);
        let rejected = self.rejected.iter().map(|request| request.invoked);
        settled.chain(rejected).min()
    }

    /// All operations, with times counted from `epoch`. If a venue is not in `venues`, its operations have no log key,
    /// and the checks cannot find them in the log.
    #[must_use]
    pub fn operations(&self, venues: &Venues, epoch: Instant) -> Vec<Op> {
        let nanos = |at: Instant| u64::try_from(at.saturating_duration_since(epoch).as_nanos()).unwrap_or(u64::MAX);
        let op =
            |client: String, command_kind: CommandKind, key: &str, venue: &str, invoked: Instant, returned: Instant| {
                let number = venues.get(venue).copied();
                // The log key of a scan derives from its device and number: see [`with_request`]. Uploads of offline
                // scans have no log key.
                let known = number.filter(|_| !matches!(command_kind, CommandKind::Admit | CommandKind::Merge));
                let command = known.map(|number| Digest(command_key(command_kind, number, key).0));
                Op {
                    key: Some(key.to_owned()),
                    command,
                    returned_ns: nanos(returned),
                    ..Op::new(client, command_kind.into(), OpRequest::default(), nanos(invoked))
                }
            };
        let mut by_key: BTreeMap<&str, &Record> = BTreeMap::new();
        let mut operations = Vec::with_capacity(self.records.len() + self.replays.len() + self.rejected.len());
        for record in &self.records {
            by_key.insert(&record.key, record);
            let settled = &record.settled;
            let client = record.client.clone();
            let sent = op(
                client,
                record.command_kind,
                &record.key,
                &record.venue,
                settled.invoked,
                settled.returned,
            );
            let sent = Op {
                attempts: settled.attempts,
                ..with_request(sent, record, venues)
            };
            operations.push(match &settled.fate {
                Fate::Answered(answer) => answered(sent, answer),
                Fate::Unknown => sent,
            });
        }
        for replay in &self.replays {
            let Some(record) = by_key.get(replay.key.as_str()) else {
                continue;
            };
            let client = format!("{}/again", record.client);
            let sent = op(
                client,
                record.command_kind,
                &record.key,
                &record.venue,
                replay.invoked,
                replay.returned,
            );
            operations.push(answered(with_request(sent, record, venues), &replay.again));
        }
        for (number, rejected) in self.rejected.iter().enumerate() {
            let client = format!("rejected {number}");
            let sent = op(
                client,
                rejected.command_kind,
                &rejected.key,
                &rejected.venue,
                rejected.invoked,
                rejected.returned,
            );
            operations.push(Op {
                outcome: OpOutcome::Fail,
                status: Some(rejected.status),
                ..sent
            });
        }
        for read in &self.reads {
            let request = OpRequest {
                venue: Some(read.venue.clone()),
                booking: read.booking.as_deref().and_then(|id| id.parse().ok()),
                ..OpRequest::default()
            };
            let op = Op::new(read.client.clone(), read.kind, request, nanos(read.settled.invoked));
            let sent = Op {
                returned_ns: nanos(read.settled.returned),
                attempts: read.settled.attempts,
                ..op
            };
            operations.push(match &read.settled.fate {
                Fate::Answered(answer) => answered(sent, answer),
                Fate::Unknown => sent,
            });
        }
        operations.sort_by_key(|op| op.invoked_ns);
        operations
    }
}

/// Adds the request's content to an operation; for a scan, also its log key.
fn with_request(sent: Op, record: &Record, venues: &Venues) -> Op {
    let request = request_of(record);
    let venue = venues.get(&record.venue);
    let scan = request.scan.as_ref().zip(venue);
    let scan = scan.map(|(scan, venue)| Digest(scan_key(*venue, &scan.device, scan.device_seq).0));
    Op {
        command: sent.command.or(scan),
        request,
        ..sent
    }
}

fn request_of(record: &Record) -> OpRequest {
    let body = record.request.clone().unwrap_or_default();
    let request = match record.command_kind {
        CommandKind::Admit => OpRequest {
            scan: serde_json::from_value(body).ok(),
            ..OpRequest::default()
        },
        CommandKind::Cancel => OpRequest {
            cancel: serde_json::from_value(body["lines"].clone()).unwrap_or_default(),
            ..OpRequest::default()
        },
        _ => serde_json::from_value(body).unwrap_or_default(),
    };
    OpRequest {
        venue: Some(record.venue.clone()),
        booking: record.booking.as_deref().and_then(|id| id.parse().ok()),
        ..request
    }
}

/// Splits an error response around the path in its field `instance`. During an upgrade, routers of two versions show
/// different parts of the path, so replays are compared without it.
fn without_path(body: &[u8]) -> [&[u8]; 2] {
    const MEMBER: &[u8] = b"\"instance\":\"";
    let Some(at) = body.windows(MEMBER.len()).position(|bytes| bytes == MEMBER) else {
        return [body, &[]];
    };
    let (before, path) = body.split_at(at + MEMBER.len());
    let end = path.iter().position(|byte| *byte == b'"').unwrap_or(path.len());
    [before, &path[end..]]
}

/// The response to a scan without the details that are not stored with it. The router reads them for each response, and
/// omits them if that takes too long, so replays are compared without them.
fn without_gate_details(answer: &Answer) -> Vec<u8> {
    let mut scan = answer.json();
    if let Some(admits) = scan.get_mut("admits").and_then(Value::as_object_mut) {
        admits.retain(|name, _| !["type", "name", "pax", "proof_required"].contains(&name.as_str()));
    }
    if let Some(fields) = scan.as_object_mut() {
        fields.retain(|name, _| name != "party");
    }
    scan.to_string().into_bytes()
}

/// Completes an operation with an HTTP response.
#[must_use]
pub fn answered(sent: Op, answer: &Answer) -> Op {
    let scan = (sent.op == OpKind::Admit).then(|| without_gate_details(answer));
    let [before, after] = match answer.is_success() {
        true => [scan.as_deref().unwrap_or(&answer.body), &[]],
        false => without_path(&answer.body),
    };
    Op {
        outcome: if answer.is_success() {
            OpOutcome::Ok
        } else {
            OpOutcome::Fail
        },
        shard: answer.commit.map(|(shard, _)| shard),
        index: answer.commit.map(|(_, index)| index),
        replayed: answer.replayed,
        status: Some(answer.status),
        digest: Some(digest(&[&answer.status.to_be_bytes(), before, after])),
        response: Some(OpResponse {
            // The route for availability may return data that is up to a second old.
            stale: sent.op == OpKind::Availability,
            ..OpResponse::of_body(&answer.body)
        }),
        ..sent
    }
}

impl LogLine {
    /// A log entry as a node returns it to auditors.
    #[must_use]
    pub fn of_log(shard: u64, entry: &LogEntry) -> Self {
        LogLine {
            line: 0,
            shard,
            index: entry.index,
            term: entry.term,
            node: None,
            payload: Bytes(entry.payload.to_vec()),
            replies: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replays_of_a_scan_may_differ_only_in_details_that_are_not_stored() {
        let compared = |body: &'static str| {
            without_gate_details(&Answer {
                status: 200,
                commit: None,
                replayed: false,
                body: body.into(),
            })
        };
        let bare = compared(r#"{"admits":{"serial":1}}"#);
        assert_eq!(
            compared(r#"{"admits":{"serial":1,"pax":2},"party":{"unused":1}}"#),
            bare
        );
        assert_ne!(compared(r#"{"admits":{"serial":2}}"#), bare);
    }
}
