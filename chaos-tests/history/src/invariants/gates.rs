//! Computes which scans of each ticket must be accepted at the museums' gates, without any code of the product.
//!
//! The invariant `admission` compares every decision of the cluster with the one that is computed here.
//! `linearizable::witness` asks this module whether a cancellation had to be refused because the visitor had been
//! admitted.
//!
//! The rule: sort a ticket's scans by time, device and the device's number for the scan. For sorting, times are limited
//! to the span from the beginning of the ticket's validity to 12 hours after its end. Accept the first entry within the
//! validity. Later entries are duplicates, unless the product permits re-entry and the visitor has left.
//!
//! An online gate asks the cluster before it opens. Its scan counts as later than all scans of the ticket that the
//! cluster has accepted before, and is refused if the building is full, unless staff let the visitor in. An offline
//! gate decides alone and uploads its scans later, with their times.
//!
//! Staff may waive the validity, at an online or an offline gate. Such an entry before or after the validity is
//! accepted even if the building is full, but not if it is a duplicate. A ticket with such an entry has its scans
//! sorted by their unlimited times. Within the validity, a waiver only overrules a full building. The first command
//! that contains a scan determines its time and whether it is a waiver.
//!
//! A product with doors admits once at each of them, and permits re-entry only at the first. An entry at the gate of
//! another product is not among the ticket's scans.

mod doors;

use std::collections::{BTreeMap, BTreeSet};

use rotunda_booking::admission::{Admit, Checkpoint, Direction, Verdict};
use rotunda_booking::command::{Operation, Rules};
use rotunda_booking::ids::{BookingId, SlotRef, TicketId, VenueNo};
use rotunda_booking::outcome::{BookingView, Outcome};
use rotunda_booking::time::{DAY, ServiceDay, Timestamp};
use rustc_hash::FxHashMap;

use self::doors::Door;
use super::evidence::Step;
use super::leg_changes::LegChange;
use super::passes::Passes;
use super::pools::{Pools, Slot};

/// A scan outside the ticket's validity is refused as `OutsideWindow` if it is at most this many milliseconds too early
/// or too late, and otherwise as `WrongDay`.
const SAME_DAY_MARGIN: i64 = 12 * 60 * 60 * 1000;
/// Number of scans that the cluster stores for one ticket.
pub(super) const STORED_SCANS: usize = 64;
const MINUTE: i64 = 60 * 1000;
const HOUR: i64 = 60 * MINUTE;

/// All tickets of one shard.
#[derive(Debug, Default)]
pub(super) struct Gates {
    tickets: FxHashMap<TicketId, Ticket>,
    /// The tickets of each booking.
    issued: FxHashMap<BookingId, Vec<TicketId>>,
    /// The ticket of each scan. Venue, device and the device's number for the scan identify a scan.
    scans: FxHashMap<(VenueNo, String, u64), TicketId>,
    net_entries: NetEntries,
    pub(super) passes: Passes,
}

/// Visitors who entered minus those who left, by venue, service day of the ticket's slot or the pass's entry, and hour
/// of the scan since 1970.
pub(super) type NetEntries = BTreeMap<(VenueNo, ServiceDay, i64), i64>;

/// True if a building has no room. Unless the venue scans exits, only visitors who entered in this or the previous hour
/// of the clock count as inside.
pub(super) fn is_crowded(
    net_entries: &NetEntries,
    (venue, day): (VenueNo, ServiceDay),
    now: Timestamp,
    pools: &Pools,
) -> bool {
    let Some(definition) = pools.definition(venue) else {
        return false;
    };
    let from = match definition.exits_scanned {
        Some(true) => i64::MIN,
        _ => now.0.div_euclid(HOUR) - 1,
    };
    let net_entries = net_entries.range((venue, day, from)..=(venue, day, i64::MAX));
    net_entries.map(|(_, people)| people).sum::<i64>() >= i64::from(definition.building_capacity)
}

#[derive(Debug)]
struct Ticket {
    slot: SlotRef,
    day: ServiceDay,
    /// Position of the ticket's line in the booking. A line is a number of tickets of one kind for one slot.
    line: u16,
    /// The ticket was cancelled or replaced.
    void: bool,
    /// Validity of the ticket. It is determined at the first scan; `None` before that.
    validity: Option<Validity>,
    /// The scans, by device and by the device's number for the scan.
    scans: BTreeMap<(String, u64), Scan>,
    /// The entries that were tried at the gate of another product.
    misplaced: BTreeSet<(String, u64)>,
    /// Its share of [`NetEntries`]. A ticket that is refunded after its entry counts until its next scan.
    counted: Vec<(i64, i64)>,
}

#[derive(Clone, Copy, Debug)]
struct Validity {
    from: Timestamp,
    until: Timestamp,
    re_entry: bool,
    /// The product permits re-entry and exits are not scanned, so the visitor may enter again without having left.
    exits_unscanned: bool,
}

#[derive(Clone, Copy, Debug)]
struct Scan {
    at: Timestamp,
    exit: bool,
    door: Door,
    annulled: bool,
    /// If the building was full at the scan: the decision that replaces an acceptance.
    full: Option<Verdict>,
    /// Staff waived the validity.
    waives: bool,
    /// The gate decided without the cluster.
    offline: bool,
}

impl Scan {
    /// An ordinary scan by an offline gate.
    fn offline(admit: &Admit, at: Timestamp) -> Self {
        Self {
            at,
            exit: admit.direction == Direction::Exit,
            door: Door::default(),
            annulled: false,
            full: None,
            waives: false,
            offline: true,
        }
    }

    /// True for an entry outside the validity that staff allowed.
    fn is_waived(&self, validity: Validity) -> bool {
        self.waives && !self.exit && !self.is_in_time(validity)
    }

    fn is_in_time(&self, validity: Validity) -> bool {
        let is_on_day = |midnight| (midnight..midnight + DAY).contains(&self.at.0);
        (validity.from..=validity.until).contains(&self.at) || self.door.midnight.is_some_and(is_on_day)
    }
}

impl Gates {
    /// Updates the tickets by what a command did: issue, void or scan some. `pools` must be in the state before that
    /// command.
    pub(super) fn follow(&mut self, step: &Step, pools: &Pools) {
        let (venue, entrance) = (step.command.venue, &Checkpoint::default());
        self.passes.follow(step, pools, &mut self.net_entries);
        for part in &step.parts {
            let issued = self.issued.entry(part.booking).or_default();
            for id in issued.extract_if(.., |id| part.tickets.contains(id)) {
                self.tickets.entry(id).and_modify(|ticket| ticket.void = true);
            }
        }
        for change in &step.legs {
            match change {
                LegChange::Sold(view) => self.issue(view, pools),
                LegChange::Cancelled(booking, lines) => self.void_tickets(*booking, lines),
                LegChange::Exchanged(view) => {
                    self.void_tickets(view.id, &[]);
                    self.issue(view, pools);
                }
                _ => {}
            }
        }
        match (&step.command.operation, step.effect()) {
            (Operation::Confirm { .. }, Some(Outcome::Booking(view))) => self.issue(view, pools),
            (Operation::Rebook { booking, .. }, Some(Outcome::Rebooked { booking: view, .. })) => {
                self.void_tickets(*booking, &[]);
                // The rebooked booking keeps the tickets whose slot and unit stay the same. They become valid again
                // here.
                self.issue(view, pools);
            }
            (Operation::Cancel { booking, lines, .. }, Some(Outcome::Booking(_))) => self.void_tickets(*booking, lines),
            (Operation::Admit(admit), Some(Outcome::Admission(_))) => {
                let scan = self.online_scan(step, admit, Verdict::BuildingFull, pools);
                self.scan(venue, admit, entrance, scan, pools);
            }
            (Operation::LetIn(admit), Some(Outcome::Admission(_))) => {
                let scan = self.online_scan(step, admit, Verdict::LetIn, pools);
                self.scan(venue, admit, entrance, scan, pools);
            }
            (Operation::Waive { admit, scanned_at }, Some(Outcome::Admission(_))) => {
                let scan = match scanned_at {
                    Some(at) => Scan::offline(admit, *at),
                    None => self.online_scan(step, admit, Verdict::LetIn, pools),
                };
                self.scan(venue, admit, entrance, Scan { waives: true, ..scan }, pools);
            }
            (Operation::MergeScans { scans }, Some(Outcome::Merged { .. })) => {
                for scan in scans {
                    self.scan(venue, &scan.admit, entrance, Scan::offline(&scan.admit, scan.at), pools);
                }
            }
            (
                Operation::AdmitAt {
                    admit,
                    checkpoint,
                    let_in,
                    scanned_at,
                },
                Some(Outcome::Admission(_)),
            ) => {
                let mut scan = match scanned_at {
                    Some(at) => Scan::offline(admit, *at),
                    None if *let_in => self.online_scan(step, admit, Verdict::LetIn, pools),
                    None => self.online_scan(step, admit, Verdict::BuildingFull, pools),
                };
                scan.waives = *let_in;
                self.scan(venue, admit, checkpoint, scan, pools);
            }
            (Operation::MergeScansAt { scans }, Some(Outcome::Merged { .. })) => {
                for (scan, gate) in scans {
                    self.scan(venue, &scan.admit, gate, Scan::offline(&scan.admit, scan.at), pools);
                }
            }
            (Operation::Annul { device, device_seq }, Some(Outcome::Admission(_))) => {
                if let Some(ticket) = self.scans.get(&(venue, device.clone(), *device_seq)).copied() {
                    self.change(ticket, |ticket| {
                        if let Some(scan) = ticket.scans.get_mut(&(device.clone(), *device_seq)) {
                            scan.annulled = true;
                        }
                    });
                }
            }
            _ => {}
        }
    }

    /// The expected decision on a scan that [`Gates::follow`] has recorded.
    pub(super) fn verdict(&self, venue: VenueNo, ticket: TicketId, device: &str, device_seq: u64) -> Verdict {
        if ticket.venue != venue {
            return Verdict::WrongVenue;
        }
        let Some(known) = self.tickets.get(&ticket) else {
            return Verdict::Unknown;
        };
        if known.scans.len() < STORED_SCANS && known.misplaced.contains(&(device.to_owned(), device_seq)) {
            return Verdict::WrongProduct;
        }
        let verdicts = known.verdicts(known.void);
        let of = |decided: &&(&(String, u64), Verdict)| (decided.0.0.as_str(), decided.0.1) == (device, device_seq);
        // A scan that is missing counts as a duplicate, as in the product: it stores a limited number of scans per
        // ticket and reports further ones as duplicates.
        verdicts.iter().find(of).map_or(Verdict::Duplicate, |decided| decided.1)
    }

    /// True if a ticket of these lines has been admitted. If `lines` is empty, all lines of the booking count.
    pub(super) fn is_admitted(&self, booking: BookingId, lines: &[u16]) -> bool {
        let tickets = self.issued.get(&booking).into_iter().flatten();
        let mut tickets = tickets.filter_map(|ticket| self.tickets.get(ticket));
        tickets.any(|ticket| {
            let concerned = lines.is_empty() || lines.contains(&ticket.line);
            let mut verdicts = ticket.verdicts(false).into_iter();
            concerned && verdicts.any(|(_, verdict)| verdict.is_accepted())
        })
    }

    /// Like [`Gates::is_admitted`], and also true for a used pass.
    pub(super) fn is_used(&self, booking: BookingId, lines: &[u16]) -> bool {
        self.is_admitted(booking, lines) || self.passes.is_used(booking, lines)
    }

    /// True if the ticket belongs to the booking, and was neither cancelled nor replaced.
    pub(super) fn is_valid(&self, booking: BookingId, ticket: TicketId) -> bool {
        ticket.seq == booking.seq && self.tickets.get(&ticket).is_some_and(|ticket| !ticket.void)
    }

    /// The position of a scan's door among those of its product; 0 for the entrance, and for an unknown scan.
    pub(super) fn door(&self, ticket: TicketId, device: &str, device_seq: u64) -> usize {
        let scan = self
            .tickets
            .get(&ticket)
            .and_then(|ticket| ticket.scans.get(&(device.to_owned(), device_seq)));
        scan.map_or(0, |scan| scan.door.position)
    }

    /// True if the ticket permits re-entry.
    pub(super) fn allows_re_entry(&self, ticket: TicketId) -> bool {
        let validity = self.tickets.get(&ticket).and_then(|ticket| ticket.validity);
        validity.is_some_and(|validity| validity.re_entry)
    }

    /// True if staff have annulled a scan of the ticket.
    pub(super) fn has_annulled_scan(&self, ticket: TicketId) -> bool {
        let known = self.tickets.get(&ticket);
        known.is_some_and(|ticket| ticket.scans.values().any(|scan| scan.annulled))
    }

    /// The scans that gates made while offline: ticket, device and the device's number for the scan.
    pub(super) fn offline_scans(&self) -> impl Iterator<Item = (TicketId, String, u64)> {
        self.tickets.iter().flat_map(|(id, ticket)| {
            let offline = ticket.scans.iter().filter(|(_, scan)| scan.offline);
            offline.map(|((device, number), _)| (*id, device.clone(), *number))
        })
    }

    fn issue(&mut self, view: &BookingView, pools: &Pools) {
        let venue = view.id.venue;
        let lines = (0..).zip(&view.lines).flat_map(|(number, line)| {
            let persons = i64::from(line.quantity) * pools.pax(venue, &line.slot.product, &line.unit);
            std::iter::repeat_n(number, usize::try_from(persons).unwrap_or(0))
        });
        for (ticket, line) in view.tickets.iter().zip(lines) {
            let day = pools.slot(venue, &ticket.slot).map_or(ServiceDay(0), Slot::day);
            let issued = self.tickets.entry(ticket.id).or_insert_with(|| Ticket {
                slot: ticket.slot.clone(),
                day,
                line,
                void: false,
                validity: None,
                scans: BTreeMap::new(),
                misplaced: BTreeSet::new(),
                counted: Vec::new(),
            });
            (issued.line, issued.void) = (line, false);
        }
        self.issued
            .insert(view.id, view.tickets.iter().map(|ticket| ticket.id).collect());
    }

    fn void_tickets(&mut self, booking: BookingId, lines: &[u16]) {
        for ticket in self.issued.get(&booking).into_iter().flatten() {
            if let Some(ticket) = self.tickets.get_mut(ticket)
                && (lines.is_empty() || lines.contains(&ticket.line))
            {
                ticket.void = true;
            }
        }
    }

    /// Changes a ticket's scans and updates the number of visitors inside.
    fn change(&mut self, id: TicketId, change: impl FnOnce(&mut Ticket)) {
        let Some(ticket) = self.tickets.get_mut(&id) else {
            return;
        };
        change(ticket);
        let after = ticket.net_entries();
        let before = std::mem::replace(&mut ticket.counted, after.clone());
        let before = before.into_iter().map(|(hour, people)| (hour, -people));
        for (hour, people) in before.chain(after) {
            *self.net_entries.entry((id.venue, ticket.day, hour)).or_default() += people;
        }
    }

    /// True if this scan would bring one more visitor into a full building.
    fn is_full(&self, admit: &Admit, now: Timestamp, pools: &Pools) -> bool {
        let venue = admit.ticket.venue;
        let Some(ticket) = self.tickets.get(&admit.ticket) else {
            return false;
        };
        let is_inside = ticket.net_entries().iter().map(|(_, people)| people).sum::<i64>() > 0;
        if admit.direction == Direction::Exit || is_inside {
            return false;
        }
        is_crowded(&self.net_entries, (venue, ticket.day), now, pools)
    }

    /// A scan by an online gate. If the building is full, the decision `if_full` replaces an acceptance.
    fn online_scan(&self, step: &Step, admit: &Admit, if_full: Verdict, pools: &Pools) -> Scan {
        let after_accepted = self.accepted_scan_times(admit.ticket).map(|at| Timestamp(at.0 + 1));
        let is_full = step.rules >= Rules::V2 && self.is_full(admit, step.now, pools);
        Scan {
            full: is_full.then_some(if_full),
            offline: false,
            ..Scan::offline(admit, after_accepted.fold(step.now, Timestamp::max))
        }
    }

    /// Records a scan, unless it was recorded before.
    fn scan(&mut self, venue: VenueNo, admit: &Admit, gate: &Checkpoint, mut scan: Scan, pools: &Pools) {
        let name = (venue, admit.device.clone(), admit.device_seq);
        if self.scans.contains_key(&name) {
            return;
        }
        self.scans.insert(name, admit.ticket);
        if admit.ticket.venue != venue {
            return;
        }
        // Every gate lets visitors out, and reports a void ticket as void.
        let entering = self
            .tickets
            .get_mut(&admit.ticket)
            .filter(|ticket| !scan.exit && !ticket.void);
        if let (Some(ticket), Some(definition)) = (entering, pools.definition(venue)) {
            let Some(door) = Door::at(gate, definition, &ticket.slot) else {
                ticket.misplaced.insert((admit.device.clone(), admit.device_seq));
                return;
            };
            scan.door = door;
        }
        self.change(admit.ticket, |ticket| {
            if ticket.validity.is_none() {
                ticket.validity = validity(venue, &ticket.slot, pools);
            }
            if ticket.scans.len() < STORED_SCANS {
                ticket.scans.insert((admit.device.clone(), admit.device_seq), scan);
            }
        });
    }

    /// Times of the accepted scans of a ticket.
    fn accepted_scan_times(&self, ticket: TicketId) -> impl Iterator<Item = Timestamp> {
        let ticket = self.tickets.get(&ticket);
        let decided = ticket.into_iter().flat_map(|ticket| {
            let accepted = ticket.verdicts(ticket.void).into_iter();
            let accepted = accepted.filter(|(_, verdict)| verdict.is_accepted());
            accepted.filter_map(|(name, _)| Some(ticket.scans.get(name)?.at))
        });
        decided.collect::<Vec<_>>().into_iter()
    }
}

impl Ticket {
    /// Entries (1) and exits (-1) with this ticket, by hour. If an entry follows an entry, the visitor has left in
    /// between without a scan, so an exit is added. A visitor who goes on to a further door counts once.
    fn net_entries(&self) -> Vec<(i64, i64)> {
        let mut net_entries = Vec::new();
        let (mut inside, mut passed) = (false, BTreeSet::new());
        let decided = self.verdicts(self.void).into_iter();
        for (name, _) in decided.filter(|(_, verdict)| verdict.is_accepted()) {
            let Some(scan) = self.scans.get(name) else { continue };
            if !scan.exit && passed.insert(scan.door.position) && inside {
                continue;
            }
            let hour = scan.at.0.div_euclid(HOUR);
            if inside && !scan.exit {
                net_entries.push((hour, -1));
            }
            net_entries.push((hour, if scan.exit { -1 } else { 1 }));
            inside = !scan.exit;
        }
        net_entries
    }

    /// All scans in order, each with its decision. If `void` is set, the ticket counts as void.
    fn verdicts(&self, void: bool) -> Vec<(&(String, u64), Verdict)> {
        let Some(validity) = self.validity else {
            return Vec::new();
        };
        let last = Timestamp(validity.until.0 + SAME_DAY_MARGIN).max(validity.from);
        let mut scans: Vec<(&(String, u64), &Scan)> = self.scans.iter().collect();
        if self
            .scans
            .values()
            .any(|scan| scan.is_waived(validity) || scan.door.midnight.is_some())
        {
            scans.sort_by_key(|(name, scan)| (scan.at, *name));
        } else {
            scans.sort_by_key(|(name, scan)| (scan.at.clamp(validity.from, last), *name));
        }
        let (mut inside, mut passed) = (false, BTreeSet::new());
        let mut decide = |scan: &Scan| {
            if scan.annulled {
                return Verdict::Annulled;
            }
            if void {
                return Verdict::Void;
            }
            if scan.exit {
                let was_inside = std::mem::replace(&mut inside, false);
                return if was_inside {
                    Verdict::Accepted
                } else {
                    Verdict::NotInside
                };
            }
            let has_entered = passed.contains(&scan.door.position);
            let may_return = validity.re_entry && scan.door.position == 0 && (!inside || validity.exits_unscanned);
            if has_entered && !may_return {
                return Verdict::Duplicate;
            }
            let is_near = (validity.from.0 - SAME_DAY_MARGIN..=validity.until.0 + SAME_DAY_MARGIN).contains(&scan.at.0);
            let verdict = match scan.is_in_time(validity) {
                false if scan.waives => Verdict::Waived,
                false if !is_near || scan.door.midnight.is_some() => Verdict::WrongDay,
                false if scan.at < validity.from || !has_entered => Verdict::OutsideWindow,
                _ => scan.full.unwrap_or(Verdict::Accepted),
            };
            if verdict.is_accepted() {
                inside = true;
                passed.insert(scan.door.position);
            }
            verdict
        };
        scans.into_iter().map(|(name, scan)| (name, decide(scan))).collect()
    }
}

fn validity(venue: VenueNo, slot: &SlotRef, pools: &Pools) -> Option<Validity> {
    let definition = pools.definition(venue)?;
    let mut products = definition.products.iter();
    let product = products.find(|product| product.slug == slot.product)?;
    let until = pools.slot(venue, slot).map_or(slot.start, |planned| planned.end());
    Some(Validity {
        from: Timestamp(slot.start.0 - i64::from(product.early_entry_minutes) * MINUTE),
        until,
        re_entry: product.re_entry,
        exits_unscanned: product.re_entry && definition.exits_scanned == Some(false),
    })
}
