//! Clients of the model cluster. Each makes one booking after another, with some mistakes. Now and then a client scans
//! tickets at a gate: it asks whether to admit one, or uploads scans that were made offline, some of them twice and in
//! random order.

use std::collections::BTreeMap;

use rotunda_booking::admission::{Admit, Direction, Scan};
use rotunda_booking::command::{Channel, Command, HoldRequest, LineRequest, Operation};
use rotunda_booking::ids::{BookingId, SlotRef, TicketId, VenueNo};
use rotunda_booking::outcome::BookingStatus;
use rotunda_booking::query::Query;
use rotunda_booking::time::Timestamp;

use super::catalogue::{self, START_MS, UNITS};
use super::shard::Shard;
use super::{RequestBody, SplitMix64, command};
use crate::lines::{Op, OpKind, OpOutcome};

/// One client.
#[derive(Debug)]
pub(super) struct Client {
    pub(super) name: String,
    /// The client's current booking with its shard, and its state as far as the client knows.
    booking: Option<(u64, BookingId, BookingStatus)>,
    /// Number of the client's last scan. Scans are counted from 1.
    scan_count: u64,
    /// Scans made offline, with their shard.
    offline_scans: Vec<(u64, Scan)>,
}

/// Offline scans have random times within this span from the start of the run.
const SCAN_SPAN_MS: u64 = 5 * 60_000;
/// Maximum number of offline scans that a client keeps and uploads again.
const MAX_OFFLINE_SCANS: usize = 8;

impl Client {
    pub(super) fn new(number: usize) -> Self {
        Client {
            name: format!("visitor-{number}"),
            booking: None,
            scan_count: 0,
            offline_scans: Vec::new(),
        }
    }

    /// The next request, with its shard and venue.
    pub(super) fn next_request(
        &mut self,
        rng: &mut SplitMix64,
        shards: &BTreeMap<u64, Shard>,
    ) -> (u64, RequestBody, String) {
        if rng.percent(12)
            && let Some(request) = self.gate_request(rng, shards)
        {
            return request;
        }
        if let Some((shard, booking, status)) = self.booking {
            let venue = catalogue::slug(booking.venue);
            let slots = shards.get(&shard).map(|shard| shard.slots.as_slice());
            let cancel = |lines| Operation::Cancel {
                booking,
                lines,
                payment: None,
            };
            let nonce = rng.any();
            let operation = match (status, rng.below(100)) {
                (BookingStatus::Held, 0..30) | (BookingStatus::Confirmed, 50..60) => Some(Operation::Confirm {
                    booking,
                    nonce,
                    payment: None,
                }),
                // The second pattern is a mistake of the client: a release is refused if the booking is not a hold any
                // more.
                (BookingStatus::Held, 30..45) | (_, 75..80) => Some(Operation::Release { booking }),
                (BookingStatus::Held, 45..55) => Some(Operation::Extend { booking }),
                (BookingStatus::Held, 55..60) | (BookingStatus::Confirmed, 0..15) => Some(cancel(Vec::new())),
                (BookingStatus::Confirmed, 15..30) => Some(cancel(vec![u16::try_from(rng.below(2)).unwrap_or(0)])),
                // The second pattern is a mistake, too: a cancelled booking cannot be rebooked.
                (BookingStatus::Confirmed, 30..50) | (BookingStatus::Cancelled, 80..95) => Some(Operation::Rebook {
                    booking,
                    nonce,
                    lines: random_lines(rng, slots.unwrap_or_default()),
                    payment: None,
                }),
                (_, 60..75) | (BookingStatus::Held, _) => None,
                // The client is done with this booking.
                _ => {
                    self.booking = None;
                    return self.next_request(rng, shards);
                }
            };
            let body = match operation {
                Some(operation) => RequestBody::Command(command(rng, booking.venue, operation)),
                None => RequestBody::Read(Query::Booking { booking }),
            };
            // Some clients abandon their hold, which then expires.
            if status == BookingStatus::Held && rng.percent(15) {
                self.booking = None;
            }
            return (shard, body, venue);
        }
        let shard = 1 + rng.below(shards.len() as u64);
        let venue = VenueNo(u32::try_from(shard).unwrap_or(1));
        let slug = catalogue::slug(venue);
        let slots = shards
            .get(&shard)
            .map(|shard| shard.slots.as_slice())
            .unwrap_or_default();
        if rng.percent(8) {
            let (from, to) = shards
                .get(&shard)
                .map_or(catalogue::days(1), |shard| catalogue::days(shard.days));
            let day = from.plus_days(i32::try_from(rng.below((to.0 - from.0 + 1) as u64)).unwrap_or(0));
            let query = Query::Availability {
                venue,
                product: None,
                from: day,
                to: day,
            };
            return (shard, RequestBody::Read(query), slug);
        }
        let lines = random_lines(rng, slots);
        let hold = Operation::Hold(HoldRequest {
            secret: rng.any(),
            channel: Channel::Web,
            lines,
        });
        (shard, RequestBody::Command(command(rng, venue, hold)), slug)
    }

    /// Asks whether to admit a ticket, or uploads offline scans.
    fn gate_request(
        &mut self,
        rng: &mut SplitMix64,
        shards: &BTreeMap<u64, Shard>,
    ) -> Option<(u64, RequestBody, String)> {
        let id = 1 + rng.below(shards.len() as u64);
        let venue = VenueNo(u32::try_from(id).unwrap_or(1));
        let tickets: Vec<TicketId> = shards.get(&id)?.tickets.iter().copied().collect();
        let operation = if rng.percent(50) {
            let ticket = *rng.pick(&tickets)?;
            Operation::Admit(self.scan(rng, ticket))
        } else {
            for _ in 0..=rng.below(3) {
                let ticket = *rng.pick(&tickets)?;
                let admit = self.scan(rng, ticket);
                let at = Timestamp(START_MS + i64::try_from(rng.below(SCAN_SPAN_MS)).unwrap_or(0));
                self.offline_scans.push((id, Scan { admit, at }));
            }
            let old = self.offline_scans.len().saturating_sub(MAX_OFFLINE_SCANS);
            self.offline_scans.drain(..old);
            let mut scans: Vec<Scan> = self
                .offline_scans
                .iter()
                .filter(|(of, _)| *of == id)
                .map(|(_, scan)| scan.clone())
                .collect();
            // Shuffles the scans.
            for end in (1..scans.len()).rev() {
                scans.swap(end, usize::try_from(rng.below(end as u64 + 1)).unwrap_or(0));
            }
            Operation::MergeScans { scans }
        };
        let mut command = command(rng, venue, operation);
        if matches!(command.operation, Operation::MergeScans { .. }) {
            // As the router sends it: without a key, because merging scans is idempotent.
            (command.key, command.fingerprint) = (None, 0);
        }
        Some((id, RequestBody::Command(command), catalogue::slug(venue)))
    }

    fn scan(&mut self, rng: &mut SplitMix64, ticket: TicketId) -> Admit {
        self.scan_count += 1;
        Admit {
            ticket,
            gate: "main".to_owned(),
            device: self.name.clone(),
            device_seq: self.scan_count,
            direction: if rng.percent(10) {
                Direction::Exit
            } else {
                Direction::Entry
            },
        }
    }

    /// Reuses the key of a hold for another request, which is a mistake of the client.
    pub(super) fn reuse_key(&mut self, rng: &mut SplitMix64, body: &RequestBody) -> Option<Command> {
        let RequestBody::Command(command) = body else {
            return None;
        };
        let (Operation::Hold(request) | Operation::HoldWith(request, _)) = &command.operation else {
            return None;
        };
        if !rng.percent(4) {
            return None;
        }
        let mut request = request.clone();
        request.lines.iter_mut().for_each(|line| line.quantity += 1);
        Some(Command {
            fingerprint: command.fingerprint ^ 1,
            operation: Operation::Hold(request),
            ..command.clone()
        })
    }

    /// Updates what the client knows of its booking by the outcome of its request.
    pub(super) fn learn(&mut self, op: &Op, body: &RequestBody) {
        let status = op.response.as_ref().and_then(|response| response.status);
        match (op.outcome, op.op, status, op.booking()) {
            (OpOutcome::Ok, OpKind::Hold, Some(status), Some(booking)) => {
                self.booking = op.shard.map(|shard| (shard, booking, status));
            }
            (OpOutcome::Ok, _, Some(status), Some(booking)) if self.booking.is_some_and(|known| known.1 == booking) => {
                self.booking = op.shard.map(|shard| (shard, booking, status));
            }
            (OpOutcome::Fail, ..) if matches!(body, RequestBody::Command(_)) && op.op != OpKind::Release => {
                self.booking = None;
            }
            _ => {}
        }
    }
}

/// Random kinds of ticket in random slots. Some slots are more popular than others.
fn random_lines(rng: &mut SplitMix64, slots: &[SlotRef]) -> Vec<LineRequest> {
    let popular = (slots.len() / 4).max(1);
    let candidates = if rng.percent(50) {
        slots.get(..popular).unwrap_or_default()
    } else {
        slots
    };
    let lines = 1 + u64::from(rng.percent(25));
    let line = |_| {
        Some(LineRequest {
            slot: rng.pick(candidates)?.clone(),
            unit: (*rng.pick(&UNITS)?).to_owned(),
            quantity: 1 + u32::try_from(rng.below(2)).unwrap_or(0),
            claim: None,
        })
    };
    (0..lines).filter_map(line).collect()
}
