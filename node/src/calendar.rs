//! Creates the slots of each product, for as many days in advance as the product can be booked. The leader computes the
//! slots with its time-zone tables and proposes them as instants. Applying an entry uses no time-zone table, so
//! replicas with different versions of the tables agree. The slots of one product on one day are proposed together, as
//! a *plan*.

use std::sync::Arc;
use std::time::Duration;

use rotunda_booking::calendar::{self as rules, CalendarError, Planner};
use rotunda_booking::command::{Operation, SlotPlan};
use rotunda_booking::ids::VenueNo;
use rotunda_booking::outcome::Outcome;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_protocol::rejection::Rejection;
use tokio::sync::watch;

use crate::expiry;
use crate::meta::map::MetaState;
use crate::shards::Shard;
use crate::shards::shard::ShardError;

/// Interval between checks of each venue's booking window, short enough that the window is never a day behind.
const INTERVAL: Duration = Duration::from_secs(60);

/// Maximum number of plans in a round: these are proposed together, before waiting for their outcomes.
const PLANS_IN_FLIGHT: usize = 128;
/// No further plan is added to a round once its plans have this many slots. They fit into one or two log entries, so
/// bookings of the shard are delayed by no more than these entries take.
const SLOTS_IN_FLIGHT: usize = 2_048;

/// Result of [`fill`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FillResult {
    /// New slots.
    pub added: u64,
    /// Removed slots: unsold ones that the catalogue no longer has.
    pub removed: u64,
    /// Index of the last log entry with a plan; 0 if no day was missing.
    pub index: u64,
}

/// Keeps the calendars of a shard's venues filled while this node leads the shard: every day that can be booked has its
/// slots. Never returns.
pub async fn run(shard: Arc<Shard>, map: watch::Receiver<MetaState>) {
    let mut ticks = tokio::time::interval(INTERVAL);
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let venues: Vec<(String, VenueNo)> = {
            let map = map.borrow();
            map.venues
                .iter()
                .filter(|(_, venue)| venue.shard == shard.group.id)
                .map(|(slug, venue)| (slug.clone(), VenueNo(venue.number)))
                .collect()
        };
        for (slug, venue) in venues {
            if !shard.group.leadership.leads() {
                break;
            }
            match fill(&shard, venue).await {
                Ok(filled) if filled.added + filled.removed > 0 => {
                    tracing::info!(
                        shard = shard.group.id,
                        venue = venue.0,
                        added = filled.added,
                        removed = filled.removed,
                        "the calendar was filled"
                    );
                }
                Ok(_) => {}
                Err(error) => {
                    let id = shard.group.id;
                    let why = match shard.group.has_leader() {
                        true => error.to_string(),
                        false => format!("shard {id} has no majority"),
                    };
                    tracing::warn!("{slug}: cannot open new days, {why}; retrying");
                }
            }
        }
    }
}

/// Proposes slots for every day that should be on sale and has none yet.
///
/// Planning runs on blocking threads: a node that plans hundreds of products must still send heartbeats.
///
/// # Errors
/// When this node does not lead the shard, or the state cannot be read. Slots that were already created stay, and a
/// later call continues from there.
pub async fn fill(shard: &Arc<Shard>, venue: VenueNo) -> Result<FillResult, ShardError> {
    // One call at a time: an import and the periodic check would otherwise propose the same days.
    let _turn = shard.calendar_lock.lock().await;
    // Confirm leadership first: plans from an old catalogue would be refused as stale, but would still cost entries.
    shard.linearizable().await.map_err(ShardError::Rejected)?;
    expiry::advance_log_time(shard, venue).await;
    let broken = |error: std::io::Error| ShardError::Broken(error.to_string());
    let reader = Arc::clone(shard);
    let missing = shard.blocking.run(move || MissingDays::of(&reader, venue)).await;
    let Some(mut missing) = missing.map_err(broken)?? else {
        return Ok(FillResult::default());
    };
    let mut filled = FillResult::default();
    loop {
        let (plans, rest) = shard
            .blocking
            .run(move || (missing.next_plans(), missing))
            .await
            .map_err(broken)?;
        missing = rest;
        let plans = plans?;
        if plans.is_empty() {
            return Ok(filled);
        }
        // Propose the plans together, so that they share entries. The batcher keeps their order. That matters, since
        // the state stores only the last planned day of each product (`planned_through`).
        let round = plans
            .into_iter()
            .map(|plan| shard.propose(venue, Operation::SetSlots(plan)));
        for outcome in futures::future::join_all(round).await {
            match outcome? {
                (index, Outcome::SlotsSet { added, removed, .. }) => {
                    filled.added += u64::from(added);
                    filled.removed += u64::from(removed);
                    filled.index = filled.index.max(index);
                }
                (_, Outcome::Refused(refusal)) => {
                    return Err(ShardError::Rejected(Rejection::unknown(refusal.detail)));
                }
                (index, outcome) => {
                    return Err(ShardError::Broken(format!("entry {index} gave {outcome:?} for a plan")));
                }
            }
        }
    }
}

/// Days that have no slots yet.
struct MissingDays {
    planner: Planner,
    /// Index of the product in the definition, and the day; sorted by both.
    days: std::vec::IntoIter<(usize, ServiceDay)>,
}

impl MissingDays {
    /// Finds the missing days of a venue in this replica's applied state. `None` if the shard has no such venue. Blocks
    /// on the store.
    fn of(shard: &Shard, venue: VenueNo) -> Result<Option<Self>, ShardError> {
        let (_, answer) = shard.answer(&Query::Venue { venue })?;
        let Answer::Venue {
            revision,
            planned_through,
            definition,
        } = answer
        else {
            return Ok(None);
        };
        // Use log time (the timestamp of the last applied entry), not this machine's clock. If the clock jumped a year
        // ahead, the days after that year would be planned, and the days before never, even after its correction. The
        // catalogue was created by an entry, so there is a log time.
        let now = Timestamp(shard.progress.now());
        let today = rules::service_day_of(&definition, now).map_err(calendar_error)?;
        let last: Vec<ServiceDay> = definition
            .products
            .iter()
            .map(|product| product.sold_through(today))
            .collect();
        // Days that an earlier catalogue put on sale beyond the window are planned again too: their opening hours may
        // have changed.
        let last = shard.last_days_on_sale(venue, &last)?;
        let mut days = Vec::new();
        for ((position, planned), last) in planned_through.into_iter().enumerate().zip(last) {
            let from = planned.map_or(today.0, |day| today.0.max(day.0 + 1));
            days.extend((from..=last.0).map(|day| (position, ServiceDay(day))));
        }
        Ok(Some(Self {
            planner: Planner::new(definition, revision).map_err(calendar_error)?,
            days: days.into_iter(),
        }))
    }

    /// The next plans to propose together; empty when all days are planned.
    fn next_plans(&mut self) -> Result<Vec<SlotPlan>, ShardError> {
        let (mut plans, mut slots) = (Vec::new(), 0);
        while plans.len() < PLANS_IN_FLIGHT && slots < SLOTS_IN_FLIGHT {
            let Some((position, day)) = self.days.next() else { break };
            let plan = self.planner.plan(position, day).map_err(calendar_error)?;
            slots += plan.slots.len();
            plans.push(plan);
        }
        Ok(plans)
    }
}

fn calendar_error(error: CalendarError) -> ShardError {
    ShardError::Broken(error.to_string())
}
