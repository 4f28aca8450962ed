//! Prepares a history for the invariants: decodes and replays each shard's log into [`Step`]s, one for each command
//! with its reply. It also works out which holds each expiry (the command that ends holds past their deadline) ended,
//! since the log only has their number.

use std::collections::{BTreeMap, BTreeSet};

use rotunda_booking::catalogue::VenueDefinition;
use rotunda_booking::codec;
use rotunda_booking::command::{Command, Entry, Operation, Rules};
use rotunda_booking::ids::{BookingId, CommandKey, VenueNo};
use rotunda_booking::orders::OrderCommand;
use rotunda_booking::outcome::{BookingView, Outcome, RefusalCode, Reply};
use rotunda_booking::query::EventKind;
use rotunda_booking::relay::FeedEvent;
use rotunda_booking::terms::{Overruled, Requester};
use rotunda_booking::time::Timestamp;
use rustc_hash::FxHashMap;

use super::books::VenueBooks;
use super::leg_changes::{LegChange, LegFollower};
use super::order_events;
use super::overrule::{self, Part};
use super::replay::{Replay, Replayed};
use super::verdict::Finding;
use crate::lines::{LogLine, Op};
use crate::parallel;
use crate::reader::{SavedHistory, Unreadable};

/// A prepared history.
#[derive(Debug)]
pub struct Evidence<'a> {
    /// The history.
    pub saved: &'a SavedHistory,
    /// The shards' logs, by id.
    pub shards: BTreeMap<u64, Shard>,
    /// First occurrence of each idempotency key in the logs: the shard, and the position in [`Shard::steps`].
    pub keys: FxHashMap<CommandKey, (u64, usize)>,
    /// The venues' numbers, by id (slug).
    pub venues: BTreeMap<String, VenueNo>,
}

/// The log of one shard.
#[derive(Debug, Default)]
pub struct Shard {
    /// The commands, in order.
    pub steps: Vec<Step>,
    /// Index of the first and the last entry.
    pub range: (u64, u64),
    /// Number of entries, including those of Raft itself.
    pub entries: u64,
    /// Different entries with the same index: the index, and two lines of the history.
    pub conflicts: Vec<(u64, u64, u64)>,
    /// The first missing index. Entries after it are not included in `steps`.
    pub gap: Option<u64>,
    /// Why the log is incomplete, if it is.
    pub incomplete: Option<String>,
    /// The result of replaying the log by the product's rules.
    pub replayed: Replayed,
}

/// A command in a log, with its reply.
#[derive(Debug)]
pub struct Step {
    /// Index of the entry.
    pub index: u64,
    /// Line of the entry in the history.
    pub line: u64,
    /// Log time of the entry: the highest timestamp of this and all earlier entries.
    pub now: Timestamp,
    /// The version of the booking rules that the entry was written for.
    pub rules: Rules,
    /// The command. For a manager's exception, see `overrule`.
    pub command: Command,
    /// On whose behalf it acts.
    pub by: Requester,
    /// The reply.
    pub reply: Reply,
    /// The holds that this command expired.
    pub expired: Vec<BookingId>,
    /// For an expiry: the number of holds that were due.
    pub due: u32,
    /// What a command of an order did to the places of a leg, which is the order's booking at one venue.
    pub legs: Vec<LegChange>,
    /// A leg that lost lines or tickets, at the end of the entry.
    pub cancelled_leg: Option<Box<BookingView>>,
    /// The single tickets that a manager refunded.
    pub parts: Vec<Part>,
}

impl Step {
    /// What the command changed. `None` for a replay or a refusal.
    #[must_use]
    pub fn effect(&self) -> Option<&Outcome> {
        (!self.reply.replayed && !matches!(self.reply.outcome, Outcome::Refused(_))).then_some(&self.reply.outcome)
    }

    /// True if the command was refused because its key belongs to another request.
    #[must_use]
    pub fn is_key_reused(&self) -> bool {
        matches!(&self.reply.outcome, Outcome::Refused(refusal) if refusal.code == RefusalCode::IdempotencyKeyReused)
    }

    /// The affected booking: the one that the command names, or the one that it created.
    #[must_use]
    pub fn booking(&self) -> Option<BookingId> {
        match (&self.command.operation, &self.reply.outcome) {
            (Operation::Hold(_) | Operation::HoldWith(..), Outcome::Booking(view)) => Some(view.id),
            (Operation::Order(_), _) if !self.legs.is_empty() => self.legs.first().map(LegChange::booking),
            (Operation::Order(command), Outcome::Booking(view))
                if matches!(**command, OrderCommand::Recipient { .. }) =>
            {
                Some(view.id)
            }
            _ => self.named_booking(),
        }
    }

    /// The booking that the command names.
    #[must_use]
    pub fn named_booking(&self) -> Option<BookingId> {
        match &self.command.operation {
            Operation::Extend { booking }
            | Operation::Confirm { booking, .. }
            | Operation::Release { booking }
            | Operation::Cancel { booking, .. }
            | Operation::Rebook { booking, .. } => Some(*booking),
            Operation::Overrule(overrule) => match overrule.change {
                Overruled::Cancel { booking, .. } | Overruled::Rebook { booking, .. } => Some(booking),
                Overruled::Order { .. } => None,
            },
            _ => None,
        }
    }

    /// Like [`Step::booking_after`], also for a leg. That may already show later commands of the same entry.
    pub(super) fn booking_or_leg_after(&self) -> Option<&BookingView> {
        if !matches!(self.command.operation, Operation::Order(_)) {
            return self.booking_after();
        }
        let changed = self.legs.iter().rev().find_map(|change| match change {
            LegChange::Held(view) | LegChange::Sold(view) | LegChange::Exchanged(view) => Some(&**view),
            _ => None,
        });
        self.cancelled_leg.as_deref().or(changed)
    }

    /// True if a manager's cancellation of `lines` takes everything. It also returns the fees of a cancelled booking.
    pub(super) fn is_full_refund(&self, lines: &[u16]) -> bool {
        self.by.is_manager() && self.by.tickets().is_empty() && lines.is_empty()
    }

    /// The booking after the command, if the command changed it.
    #[must_use]
    pub fn booking_after(&self) -> Option<&BookingView> {
        match self.effect()? {
            Outcome::Booking(view) | Outcome::Rebooked { booking: view, .. } => Some(view),
            _ => None,
        }
    }
}

/// The catalogue that an import or an edit sets.
pub(super) fn catalogue_of(operation: &Operation) -> Option<&VenueDefinition> {
    match operation {
        Operation::ImportVenue(definition) => Some(definition),
        Operation::EditCatalogue(edit) => Some(&edit.definition),
        _ => None,
    }
}

impl<'a> Evidence<'a> {
    /// Decodes and replays the logs.
    ///
    /// # Errors
    /// If an entry or its replies cannot be decoded, with the line and the reason.
    pub fn new(saved: &'a SavedHistory) -> Result<Self, Unreadable> {
        let mut logs: BTreeMap<u64, Vec<&LogLine>> = BTreeMap::new();
        for line in &saved.entries {
            logs.entry(line.shard).or_default().push(line);
        }
        let mut evidence = Evidence {
            saved,
            shards: BTreeMap::new(),
            keys: FxHashMap::default(),
            venues: BTreeMap::new(),
        };
        let logs: Vec<(u64, Vec<&LogLine>)> = logs.into_iter().collect();
        let shards = parallel::map(&logs, |(id, log)| read_shard(saved, *id, log.clone()));
        for ((id, _), shard) in logs.iter().zip(shards) {
            let (id, shard) = (*id, shard?);
            evidence.keys.reserve(shard.steps.len());
            for (position, step) in shard.steps.iter().enumerate() {
                if let Some(key) = step.command.key {
                    evidence.keys.entry(key).or_insert((id, position));
                }
                if let Operation::ImportVenue(definition) = &step.command.operation {
                    evidence.venues.insert(definition.slug.clone(), step.command.venue);
                }
            }
            evidence.shards.insert(id, shard);
        }
        Ok(evidence)
    }

    /// The commands of all logs, each with its shard's id.
    pub fn steps(&self) -> impl Iterator<Item = (u64, &Step)> {
        self.shards
            .iter()
            .flat_map(|(id, shard)| shard.steps.iter().map(|step| (*id, step)))
    }

    /// The first step with the operation's key.
    #[must_use]
    pub fn first_step(&self, op: &Op) -> Option<(u64, &Step)> {
        let (shard, position) = *self.keys.get(&op.command_key()?)?;
        Some((shard, self.shards.get(&shard)?.steps.get(position)?))
    }

    /// For each incomplete log, why it is incomplete: an entry that is missing in such a log proves nothing. Empty if
    /// all logs are complete.
    #[must_use]
    pub fn incomplete_logs(&self) -> Vec<String> {
        let mut reasons: Vec<String> = Vec::new();
        if self.shards.is_empty() {
            reasons.push("the history has no log entries".to_owned());
        }
        reasons.extend(self.shards.values().filter_map(|shard| shard.incomplete.clone()));
        reasons
    }

    /// True if the history has a shard's whole log.
    #[must_use]
    pub fn is_complete(&self, shard: u64) -> bool {
        self.shards.get(&shard).is_some_and(|shard| shard.incomplete.is_none())
    }

    /// The books in complete logs, each with its venue and the id of its shard: see [`Replayed::books`].
    pub fn books(&self) -> impl Iterator<Item = (u64, VenueNo, &VenueBooks)> {
        let shards = self.shards.iter().filter(|(_, shard)| shard.incomplete.is_none());
        shards.flat_map(|(id, shard)| shard.replayed.books.iter().map(|(venue, books)| (*id, *venue, books)))
    }

    /// A finding about the state of a shard at the end of its log.
    #[must_use]
    pub fn finding_at_end(&self, shard: u64, text: String) -> Finding {
        let last = self.shards.get(&shard).map_or(0, |shard| shard.range.1);
        Finding::new(text).entry(shard, last)
    }

    /// The events of a venue: see [`Replayed::events`].
    #[must_use]
    pub fn events(&self, venue: VenueNo) -> &[FeedEvent] {
        let found = self.shards.values().find_map(|shard| shard.replayed.events.get(&venue));
        found.map_or(&[], Vec::as_slice)
    }
}

/// The kinds of events that the invariants need. A long history without sinks has millions of other events.
fn kinds_of_events(saved: &SavedHistory) -> Vec<EventKind> {
    let is_needed =
        |kind: &EventKind| order_events::KINDS.contains(kind) || saved.sinks.iter().any(|sink| sink.takes(*kind));
    EventKind::ALL.iter().copied().filter(is_needed).collect()
}

fn read_shard(saved: &SavedHistory, id: u64, mut log: Vec<&LogLine>) -> Result<Shard, Unreadable> {
    log.sort_by_key(|line| line.index);
    let mut shard = Shard::default();
    log.dedup_by(|later, first| {
        if later.index != first.index {
            return false;
        }
        if (later.term, &later.payload, &later.replies) != (first.term, &first.payload, &first.replies) {
            shard.conflicts.push((first.index, first.line, later.line));
        }
        true
    });
    let (Some(first), Some(last)) = (log.first(), log.last()) else {
        return Ok(shard);
    };
    shard.range = (first.index, last.index);
    if first.index > 1 {
        shard.incomplete = Some(format!(
            "the log of shard {id} begins at index {}; earlier entries were purged",
            first.index
        ));
        return Ok(shard);
    }
    let hashed: BTreeSet<u64> = saved
        .hashes
        .iter()
        .filter(|hash| hash.shard == id)
        .map(|hash| hash.index)
        .collect();
    let mut replay = Replay::new(saved.header.key_window, hashed);
    let mut deadlines = HoldDeadlines::default();
    let mut now = Timestamp(0);
    let begin = first.index;
    for (next, line) in (begin..).zip(log) {
        if line.index != next {
            shard.gap = Some(next);
            shard.incomplete = Some(format!("the log of shard {id} has no index {next}"));
            break;
        }
        shard.entries += 1;
        if line.payload.0.is_empty() {
            replay.skip(line.index);
            continue;
        }
        let decoded = codec::decode_entry(&line.payload.0)
            .map_err(|error| Unreadable::of(line.line, format!("the entry cannot be decoded: {error}")))?;
        now = now.max(decoded.stamp);
        let recorded = line
            .replies
            .as_ref()
            .map(|bytes| read_replies(line, &bytes.0))
            .transpose()?;
        let replies = match (replay.apply(line.index, &decoded, recorded.as_deref()), recorded) {
            (_, Some(recorded)) => recorded,
            (Some(computed), None) => computed,
            (None, None) => {
                shard.incomplete = Some(format!(
                    "the log of shard {id} cannot be replayed beyond index {}",
                    line.index
                ));
                break;
            }
        };
        if decoded.commands.len() != replies.len() {
            let (commands, replies) = (decoded.commands.len(), replies.len());
            return Err(Unreadable::of(
                line.line,
                format!("the entry has {commands} commands but {replies} replies"),
            ));
        }
        let read = |booking| replay.booking(booking);
        deadlines.add_steps(line, now, decoded, replies, read, &mut shard.steps);
    }
    shard.replayed = replay.end(&kinds_of_events(saved));
    Ok(shard)
}

fn read_replies(line: &LogLine, bytes: &[u8]) -> Result<Vec<Reply>, Unreadable> {
    let bad = |error: String| Unreadable::of(line.line, format!("the replies cannot be decoded: {error}"));
    let encoded = codec::split_replies(bytes::Bytes::copy_from_slice(bytes)).map_err(|error| bad(error.to_string()))?;
    let decode = |reply: &bytes::Bytes| codec::decode_reply(reply).map_err(|error| bad(error.to_string()));
    encoded.iter().map(decode).collect()
}

/// The holds of each venue, ordered by deadline. They show which holds an expiry ended.
#[derive(Default)]
struct HoldDeadlines {
    /// By venue: deadline, number and id of each hold.
    held: BTreeMap<VenueNo, BTreeSet<(Timestamp, u64, BookingId)>>,
    /// The deadline of each hold.
    deadlines: FxHashMap<BookingId, Timestamp>,
    legs: LegFollower,
}

impl HoldDeadlines {
    fn add_steps(
        &mut self,
        line: &LogLine,
        now: Timestamp,
        entry: Entry,
        replies: Vec<Reply>,
        read: impl Fn(BookingId) -> Option<BookingView>,
        steps: &mut Vec<Step>,
    ) {
        let rules = entry.rules;
        for (command, reply) in entry.commands.into_iter().zip(replies) {
            let mut step = Step {
                index: line.index,
                line: line.line,
                now,
                rules,
                by: overrule::requester(&command),
                command,
                reply,
                expired: Vec::new(),
                due: 0,
                legs: Vec::new(),
                cancelled_leg: None,
                parts: Vec::new(),
            };
            overrule::translate(&mut step, steps);
            step.legs = self.legs.follow(&step.command.operation, step.effect(), now, &read);
            if let Some(LegChange::Cancelled(leg, _)) = step.legs.last() {
                step.cancelled_leg = read(*leg).map(Box::new);
            }
            overrule::translate_leg(&mut step, steps);
            self.follow(&mut step);
            self.legs.expired(&step.expired);
            steps.push(step);
        }
    }

    /// Updates the holds by what a command did. For an expiry, works out which holds it ended.
    fn follow(&mut self, step: &mut Step) {
        let venue = step.command.venue;
        match (&step.command.operation, step.effect()) {
            (Operation::Hold(_) | Operation::HoldWith(..) | Operation::Extend { .. }, Some(Outcome::Booking(view))) => {
                self.hold(venue, view);
            }
            (Operation::Order(_), Some(_)) => {
                for change in &step.legs {
                    match change {
                        LegChange::Held(view) | LegChange::Extended(view) => self.hold(venue, view),
                        change => self.forget(venue, change.booking()),
                    }
                }
            }
            (
                Operation::Confirm { booking, .. } | Operation::Release { booking } | Operation::Cancel { booking, .. },
                Some(_),
            ) => self.forget(venue, *booking),
            (Operation::Expire { .. }, Some(Outcome::Expired { count, .. })) => {
                let count = *count as usize;
                let held = self.held.entry(venue).or_default();
                let now = step.now;
                step.due = held.iter().take_while(|(deadline, ..)| *deadline <= now).count() as u32;
                step.expired = held.iter().take(count).map(|(.., id)| *id).collect();
                for id in step.expired.clone() {
                    self.forget(venue, id);
                }
            }
            _ => {}
        }
    }

    fn hold(&mut self, venue: VenueNo, view: &BookingView) {
        self.forget(venue, view.id);
        let deadline = view.expires_at.unwrap_or(Timestamp(i64::MAX));
        self.deadlines.insert(view.id, deadline);
        self.held
            .entry(venue)
            .or_default()
            .insert((deadline, view.id.seq, view.id));
    }

    fn forget(&mut self, venue: VenueNo, id: BookingId) {
        if let (Some(deadline), Some(held)) = (self.deadlines.remove(&id), self.held.get_mut(&venue)) {
            held.remove(&(deadline, id.seq, id));
        }
    }
}
