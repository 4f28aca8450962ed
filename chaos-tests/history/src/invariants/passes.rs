//! The part of invariant I6 about passes, without any code of the product. It knows no gates with products or doors.
//!
//! - A venue accepts the earliest valid scan of a visit. A scan is valid within the pass's days, as far as they were
//!   known when it arrived, and online only if the building has room.
//! - The issuer's first day is the earliest of the venues' newest reports.
//! - An ordinary cancellation takes only unused passes. No online gate was told to admit such a pass, whichever shard
//!   has the gate's venue, unless staff annulled a scan.

use std::collections::{BTreeMap, BTreeSet};

use rotunda_booking::admission::{Direction, Verdict as Decision};
use rotunda_booking::catalogue::GoodKind;
use rotunda_booking::command::Operation;
use rotunda_booking::ids::{BookingId, TicketId, VenueNo};
use rotunda_booking::outcome::{BookingView, Outcome, TicketStatus};
use rotunda_booking::passes::{FirstEntry, PassCommand, PassOutcome, PassRecord, PassScan, ScannedPass};
use rotunda_booking::time::{DAY, HOUR, MINUTE, ServiceDay};

use super::evidence::{Evidence, Step};
use super::gates::{NetEntries, STORED_SCANS, is_crowded};
use super::leg_changes::LegChange;
use super::pools::Pools;
use super::verdict::{Finding, Verdict};
use crate::messages::AdmissionResult;

/// The passes that the venues of one shard have sold or scanned.
#[derive(Debug, Default)]
pub(super) struct Passes {
    sold: BTreeMap<TicketId, Sold>,
    scans: BTreeMap<(VenueNo, TicketId), Vec<Scan>>,
    /// What the last step did wrong.
    pub(super) wrong: Vec<String>,
}

#[derive(Debug)]
struct Sold {
    booking: BookingId,
    line: u16,
    void: bool,
    reports: BTreeMap<VenueNo, FirstEntry>,
}

impl Sold {
    fn first_day(&self) -> Option<ServiceDay> {
        self.reports.values().filter_map(|report| report.day).min()
    }
}

#[derive(Debug)]
struct Scan {
    /// The device, and its number for the scan.
    name: (String, u64),
    at: i64,
    day: ServiceDay,
    /// The day, if the pass admits once a day.
    visit: Option<ServiceDay>,
    exit: bool,
    /// The decision without regard to other scans.
    alone: Decision,
}

/// The scans of a pass at a venue in order, each with its decision and the day of its visit's entry.
fn decide(scans: &[Scan]) -> Vec<(&Scan, Decision, ServiceDay)> {
    let mut sorted: Vec<&Scan> = scans.iter().collect();
    sorted.sort_by_key(|scan| (scan.at, &scan.name));
    let (mut entered, mut inside, mut decided) = (BTreeMap::new(), BTreeSet::new(), Vec::new());
    for scan in sorted {
        let decision = match scan.alone {
            Decision::Void | Decision::Annulled | Decision::WrongDay => scan.alone,
            _ if scan.exit && inside.remove(&scan.visit) => Decision::Accepted,
            _ if scan.exit => Decision::NotInside,
            _ if entered.contains_key(&scan.visit) => Decision::Duplicate,
            alone => alone,
        };
        if decision.is_accepted() && !scan.exit {
            entered.insert(scan.visit, scan.day);
            inside.insert(scan.visit);
        }
        decided.push((scan, decision, entered.get(&scan.visit).copied().unwrap_or(scan.day)));
    }
    decided
}

fn accepted(scans: &[Scan]) -> impl Iterator<Item = (&Scan, ServiceDay)> {
    let decided = decide(scans).into_iter();
    decided.filter_map(|(scan, decision, day)| decision.is_accepted().then_some((scan, day)))
}

fn first_day(scans: &[Scan]) -> Option<ServiceDay> {
    accepted(scans).map(|(_, day)| day).min()
}

fn new_scan(step: &Step, sent: &PassScan, earlier: &[Scan], is_full: impl Fn(ServiceDay) -> bool) -> Scan {
    let (terms, time) = (sent.pass.validity, sent.scanned_at.unwrap_or(step.now));
    let date = (time.0 + i64::from(sent.offset_minutes) * MINUTE).div_euclid(DAY) as i32;
    let day = ServiceDay(date - i32::from(sent.past_midnight));
    let known = [
        terms.first_entry,
        first_day(earlier),
        terms.from_sale.then_some(terms.sold_on),
    ];
    let first = known
        .into_iter()
        .flatten()
        .fold(day, ServiceDay::min)
        .max(terms.sold_on);
    let is_online = sent.scanned_at.is_none();
    let is_early = !is_online && day < terms.sold_on && time < sent.pass.sold_at;
    let is_late = first > terms.use_by || i64::from(day.0 - first.0) >= i64::from(terms.days);
    let (visit, exit) = (
        terms.once_per_day.then_some(day),
        sent.admit.direction == Direction::Exit,
    );
    let last = accepted(earlier)
        .map(|(scan, _)| scan)
        .filter(|scan| scan.visit == visit)
        .last();
    let lacks_room = is_online && last.is_none_or(|last| last.exit) && is_full(day);
    Scan {
        name: (sent.admit.device.clone(), sent.admit.device_seq),
        at: last
            .filter(|_| is_online)
            .map_or(time.0, |last| time.0.max(last.at + 1)),
        day,
        visit,
        exit,
        alone: match (is_early || is_late, lacks_room, sent.let_in) {
            _ if sent.pass.void => Decision::Void,
            _ if exit => Decision::Accepted,
            (true, _, true) => Decision::Waived,
            (true, _, false) => Decision::WrongDay,
            (false, true, true) => Decision::LetIn,
            (false, true, false) => Decision::BuildingFull,
            (false, false, _) => Decision::Accepted,
        },
    }
}

impl Passes {
    /// Follows and checks a command.
    pub(super) fn follow(&mut self, step: &Step, pools: &Pools, inside: &mut NetEntries) {
        self.wrong.clear();
        for change in &step.legs {
            match change {
                LegChange::Sold(view) => self.show(view),
                LegChange::Cancelled(booking, lines) => {
                    for pass in self.sold.values_mut().filter(|pass| pass.booking == *booking) {
                        pass.void |= lines.is_empty() || lines.contains(&pass.line);
                    }
                }
                _ => {}
            }
        }
        match (&step.command.operation, step.effect()) {
            (Operation::Cancel { booking, lines, .. }, Some(_))
                if !step.by.is_manager() && self.is_used(*booking, lines) =>
            {
                self.wrong
                    .push(format!("a used pass of booking {booking} was cancelled"));
            }
            (_, Some(Outcome::Booking(view))) => self.show(view),
            (_, Some(Outcome::Pass(PassOutcome::Scanned(shown)))) => self.scan(step, shown, pools, inside),
            (Operation::Pass(PassCommand::Record { entry, .. }), Some(Outcome::Pass(PassOutcome::Recorded(shown)))) => {
                self.record(*entry, shown);
            }
            _ => {}
        }
    }

    /// True if the issuer knows of an entry with a pass of these lines, or of any line if there are none.
    pub(super) fn is_used(&self, booking: BookingId, lines: &[u16]) -> bool {
        let mut passes = self.sold.values().filter(|pass| pass.booking == booking && !pass.void);
        passes.any(|pass| (lines.is_empty() || lines.contains(&pass.line)) && pass.first_day().is_some())
    }

    fn show(&mut self, view: &BookingView) {
        let sold = view
            .goods
            .iter()
            .filter(|good| good.kind == GoodKind::Pass && view.confirmed_at.is_some());
        if sold.map(|good| good.quantity as usize).sum::<usize>() != view.passes().count() {
            self.wrong
                .push(format!("booking {} has not one ticket for each sold pass", view.id));
        }
        for (line, _, pass) in view.passes() {
            let new = Sold {
                booking: view.id,
                line,
                void: false,
                reports: BTreeMap::new(),
            };
            self.sold.entry(pass.id).or_insert(new).void |= pass.status == TicketStatus::Void;
        }
    }

    fn record(&mut self, entry: FirstEntry, PassRecord { pass: shown, .. }: &PassRecord) {
        let expected = self.sold.get_mut(&shown.id).map(|pass| {
            if !pass.void
                && pass
                    .reports
                    .get(&entry.venue)
                    .is_none_or(|known| known.revision < entry.revision)
            {
                pass.reports.insert(entry.venue, entry);
            }
            (pass.first_day(), pass.void)
        });
        let found = (shown.validity.first_entry, shown.status == TicketStatus::Void);
        if expected != Some(found) {
            self.wrong.push(format!(
                "the issuer's first day and voiding of pass {} are {found:?}, not {expected:?}",
                shown.id
            ));
        }
    }

    fn scan(&mut self, step: &Step, shown: &ScannedPass, pools: &Pools, inside: &mut NetEntries) {
        let (venue, ticket) = (step.command.venue, shown.scan.ticket);
        let name = (shown.scan.device.clone(), shown.scan.device_seq);
        let scans = self.scans.entry((venue, ticket)).or_default();
        let known = scans.iter().position(|scan| scan.name == name);
        let count = |scans: &[Scan], inside: &mut NetEntries, sign: i64| {
            for (scan, day) in accepted(scans) {
                *inside.entry((venue, day, scan.at.div_euclid(HOUR))).or_default() +=
                    if scan.exit { -sign } else { sign };
            }
        };
        if let Operation::Pass(PassCommand::Scan(sent)) = &step.command.operation {
            let new = new_scan(step, sent, scans, |day| {
                is_crowded(inside, (venue, day), step.now, pools)
            });
            let visit = known.map_or(new.visit, |known| scans[known].visit);
            if known.is_none() && scans.iter().filter(|scan| scan.visit == visit).count() >= STORED_SCANS {
                return;
            }
            count(scans, inside, -1);
            scans.extend(known.is_none().then_some(new));
            let is_revoked =
                |scan: &&mut Scan| sent.pass.void && !sent.pass.used && scan.visit == visit && scan.alone.is_accepted();
            scans
                .iter_mut()
                .filter(is_revoked)
                .for_each(|scan| scan.alone = Decision::Void);
            count(scans, inside, 1);
        } else if let Some(known) = known {
            count(scans, inside, -1);
            scans[known].alone = Decision::Annulled;
            count(scans, inside, 1);
        }
        let decided = decide(scans).into_iter().find(|(scan, ..)| scan.name == name);
        let expected = decided.map(|(_, decision, _)| (decision, first_day(scans)));
        let found = (shown.scan.verdict, shown.entry.day);
        if expected != Some(found) {
            self.wrong.push(format!(
                "scan {name:?} of pass {ticket} gave the decision and first day {found:?}, not {expected:?}"
            ));
        }
    }
}

/// Checks the responses to online gates against the issuers' logs. `shards` has followed each log to its end.
pub(super) fn check_answers(evidence: &Evidence<'_>, shards: &[Passes], verdict: &mut Verdict) {
    let scanned = shards.iter().flat_map(|shard| &shard.scans);
    let annulled = scanned.filter(|(_, scans)| scans.iter().any(|scan| scan.alone == Decision::Annulled));
    let annulled: BTreeSet<TicketId> = annulled.map(|((_, ticket), _)| *ticket).collect();
    for op in &evidence.saved.operations {
        let is_accepted =
            op.response.as_ref().and_then(|response| response.admission) == Some(AdmissionResult::Accepted);
        let Some(scan) = op.request.scan.as_ref().filter(|scan| is_accepted && !scan.exit) else {
            continue;
        };
        let Some(pass) = shards.iter().find_map(|shard| shard.sold.get(&scan.ticket)) else {
            continue;
        };
        verdict.count("entries with passes", 1);
        if pass.void && pass.first_day().is_none() && !annulled.contains(&scan.ticket) {
            let text = format!(
                "{} admitted pass {}, which was refunded as unused",
                scan.device, scan.ticket
            );
            verdict.add(Finding::new(text).line(op.line).booking(pass.booking));
        }
    }
}
