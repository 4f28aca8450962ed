//! Gates of the simulated museums. All visitors share a pool of tickets, so several gates scan the same ticket,
//! sometimes at the same moment. A gate either asks the cluster whether to admit a ticket, or scans offline and uploads
//! its scans later: some of them several times, in random order, with the times of the gate's own inaccurate clock.
//!
//! At some gates, staff waive the window of tickets, online and offline. The cluster's version permits that, because
//! [`super::import_venues`] raises it before any visitor starts.

use std::collections::VecDeque;
use std::sync::Arc;

use parking_lot::Mutex;
use rotunda_booking::admission::{Admit, Checkpoint, Direction, Scan};
use rotunda_booking::command::Operation;
use rotunda_booking::ids::{BookingId, TicketId, VenueNo};
use rotunda_booking::outcome::BookingView;
use rotunda_booking::time::Timestamp;

use crate::museums::doors::random_checkpoint;
use crate::rng::SeededRng;

/// Size of the shared pool. It is small, so that gates meet the same tickets.
const MAX_SHARED_TICKETS: usize = 24;

/// Maximum number of offline scans that a gate keeps, to upload them again together with the next ones.
const MAX_OFFLINE_SCANS: usize = 8;

/// How far a gate's clock may be off, in either direction.
const MAX_CLOCK_ERROR_MS: i64 = 60_000;

/// The same for half of the offline waivers, so that they are before, within and after the window of their tickets.
const MAX_WAIVER_CLOCK_ERROR_MS: i64 = 3 * 24 * 60 * 60_000;

/// How many of a thousand scans are waivers, at a gate that has any.
const WAIVERS_PER_MILLE: u32 = 300;

/// The pool of issued tickets, each with the id of its venue. Any of them may be shown at any gate.
#[derive(Clone, Debug, Default)]
pub struct SharedTickets {
    timed: Arc<Mutex<VecDeque<(TicketId, String)>>>,
    passes: Arc<Mutex<Vec<(BookingId, TicketId)>>>,
}

impl SharedTickets {
    /// Adds the tickets of a booking.
    pub(super) fn add(&self, view: &BookingView, slug: &str) {
        let mut shared = self.timed.lock();
        for ticket in &view.tickets {
            if !shared.iter().any(|(known, _)| *known == ticket.id) {
                shared.push_back((ticket.id, slug.to_owned()));
            }
        }
        while shared.len() > MAX_SHARED_TICKETS {
            shared.pop_front();
        }
    }
}

/// A scan that a gate keeps in order to upload it.
#[derive(Debug)]
struct OfflineScan {
    /// Id of the ticket's venue.
    slug: String,
    scan: Scan,
    /// Staff let the visitor in.
    is_waiver: bool,
}

/// Moves the scans of a command to gates with products and doors. A scan that is sent again has the same gate.
pub(super) fn at_doors(operation: Operation) -> Operation {
    let gate =
        |admit: &Admit| -> Checkpoint { random_checkpoint(&mut SeededRng::stream(admit.device_seq, &admit.device)) };
    let (admit, let_in, scanned_at) = match operation {
        Operation::Admit(admit) if !gate(&admit).is_default() => (admit, false, None),
        Operation::Waive { admit, scanned_at } if !gate(&admit).is_default() => (admit, true, scanned_at),
        Operation::MergeScans { scans } => {
            let scans = scans.iter().map(|scan| (scan.clone(), gate(&scan.admit))).collect();
            return Operation::MergeScansAt { scans };
        }
        other => return other,
    };
    Operation::AdmitAt {
        checkpoint: Box::new(gate(&admit)),
        admit: Box::new(admit),
        let_in,
        scanned_at,
    }
}

/// A visitor's gate.
#[derive(Debug)]
pub(super) struct Gate {
    tickets: SharedTickets,
    /// Number of the gate's last scan. Scans are counted from 1.
    scan_count: u64,
    offline_scans: VecDeque<OfflineScan>,
    /// Whether staff waive the window of some tickets.
    waives: bool,
}

impl Gate {
    pub(super) fn new(tickets: SharedTickets, waives: bool) -> Self {
        Self {
            tickets,
            scan_count: 0,
            offline_scans: VecDeque::new(),
            waives,
        }
    }

    /// The passes that all visitors share, each with its booking.
    pub(super) fn passes(&self) -> &Mutex<Vec<(BookingId, TicketId)>> {
        &self.tickets.passes
    }

    /// Adds issued tickets to the pool.
    pub(super) fn add_tickets(&self, view: &BookingView, slug: &str) {
        self.tickets.add(view, slug);
    }

    /// The next operations, in the order in which to send them, with their venue; `None` while there are no tickets.
    pub(super) fn next_operations(
        &mut self,
        device: &str,
        rng: &mut SeededRng,
        now_ms: i64,
    ) -> Option<(VenueNo, String, Vec<Operation>)> {
        if rng.per_mille(500) {
            let (admit, slug) = self.scan(device, rng)?;
            let venue = admit.ticket.venue;
            if !self.draws_waiver(rng) {
                return Some((venue, slug, vec![Operation::Admit(admit)]));
            }
            // A gate that gets no response uploads the same scan later.
            if rng.per_mille(300) {
                self.keep(slug.clone(), admit.clone(), true, rng, now_ms);
            }
            let scanned_at = None;
            return Some((venue, slug, vec![Operation::Waive { admit, scanned_at }]));
        }
        for _ in 0..=rng.below(3) {
            let (admit, slug) = self.scan(device, rng)?;
            let is_waiver = self.draws_waiver(rng);
            self.keep(slug, admit, is_waiver, rng, now_ms);
        }
        self.upload(rng)
    }

    /// Whether staff let the next visitor in. A gate without waivers draws no number.
    fn draws_waiver(&self, rng: &mut SeededRng) -> bool {
        self.waives && rng.per_mille(WAIVERS_PER_MILLE)
    }

    /// Keeps a scan for the next uploads, with the time of the gate's clock.
    fn keep(&mut self, slug: String, admit: Admit, is_waiver: bool, rng: &mut SeededRng, now_ms: i64) {
        let max_error = if is_waiver && rng.per_mille(500) {
            MAX_WAIVER_CLOCK_ERROR_MS
        } else {
            MAX_CLOCK_ERROR_MS
        };
        let off = rng.between(0, 2 * max_error.unsigned_abs());
        let at = Timestamp(now_ms - max_error + i64::try_from(off).unwrap_or(0));
        let scan = Scan { admit, at };
        self.offline_scans.push_back(OfflineScan { slug, scan, is_waiver });
        if self.offline_scans.len() > MAX_OFFLINE_SCANS {
            self.offline_scans.pop_front();
        }
    }

    /// Uploads the kept scans of the latest scan's venue as a router does: each waiver alone, then all scans together.
    fn upload(&self, rng: &mut SeededRng) -> Option<(VenueNo, String, Vec<Operation>)> {
        let last = self.offline_scans.back()?;
        let venue = last.scan.admit.ticket.venue;
        let of_venue = |kept: &&OfflineScan| kept.scan.admit.ticket.venue == venue;
        let mut kept: Vec<&OfflineScan> = self.offline_scans.iter().filter(of_venue).collect();
        for end in (1..kept.len()).rev() {
            kept.swap(end, rng.below(end + 1));
        }
        let waivers = kept.iter().filter(|kept| kept.is_waiver).map(|kept| Operation::Waive {
            admit: kept.scan.admit.clone(),
            scanned_at: Some(kept.scan.at),
        });
        let mut operations: Vec<Operation> = waivers.collect();
        // The scans may also be merged first, by a router that does not know the new cluster version yet.
        let is_merged_first = !operations.is_empty() && rng.per_mille(200);
        let position = if is_merged_first { 0 } else { operations.len() };
        let scans = kept.iter().map(|kept| kept.scan.clone()).collect();
        operations.insert(position, Operation::MergeScans { scans });
        Some((venue, last.slug.clone(), operations))
    }

    fn scan(&mut self, device: &str, rng: &mut SeededRng) -> Option<(Admit, String)> {
        let shared = self.tickets.timed.lock();
        let (ticket, slug) = shared.get(rng.below(shared.len())).cloned()?;
        drop(shared);
        self.scan_count += 1;
        let admit = Admit {
            ticket,
            gate: "main".to_owned(),
            device: device.to_owned(),
            device_seq: self.scan_count,
            direction: if rng.per_mille(100) {
                Direction::Exit
            } else {
                Direction::Entry
            },
        };
        Some((admit, slug))
    }
}
