//! Who has booked some slots: the figures that staff see before they close a day, cancel visits or edit the catalogue.

use std::collections::BTreeMap;

use rotunda_booking::staff::{self, StaffAnswer, StaffQuery, StaffSlot};
use rotunda_booking::time::Timestamp;
use rotunda_front::call::{Call, invalid_parameter};
use rotunda_front::problem::Problem;
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_sales::views::{ChannelName, Money};
use serde::Serialize;
use utoipa::ToSchema;

use crate::staff_queries::{self, is_late, unexpected_answer};

/// Largest number of queries for one sum. Each examines up to 60,000 records, newest first, and fewer if many of them
/// have booked the slots.
const MAX_QUERIES: usize = 32;

/// Who has booked the slots that a change concerns. Only the lines in these slots count.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Booked {
    #[serde(flatten)]
    total: Buyers,
    /// People whose order includes other museums. Their visits there are not affected.
    in_bundles: u64,
    /// Number of holds.
    holds: u64,
    /// People in these holds.
    held_people: u64,
    /// Confirmed bookings of which a visitor was admitted. A cancellation skips them, and the other sums leave them out.
    admitted: u64,
    /// False if older bookings were not examined: the figures are then lower bounds.
    complete: bool,
    /// The confirmed bookings by sales channel.
    channels: Vec<BookedChannel>,
    /// The confirmed bookings by service day. A booking for several days counts on each.
    days: Vec<BookedDay>,
}

/// Sums over confirmed bookings.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Buyers {
    /// Number of confirmed bookings.
    bookings: u64,
    /// Number of people in them.
    people: u64,
    /// What they paid.
    amount: Money<'static>,
    /// Bookings without an e-mail address. One that was ordered at another museum counts as having one.
    unreachable: u64,
}

/// The confirmed bookings of one channel.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct BookedChannel {
    channel: ChannelName,
    #[serde(flatten)]
    buyers: Buyers,
}

/// The confirmed bookings of one day.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct BookedDay {
    /// Service day.
    #[schema(format = Date)]
    day: String,
    #[serde(flatten)]
    buyers: Buyers,
}

/// The shard's sums over the bookings of some slots.
pub(crate) struct BookedSums {
    pub(crate) sums: staff::Booked,
    pub(crate) is_complete: bool,
}

impl BookedSums {
    /// Adds up the bookings of the slots. With `only_units`, only the quantities by unit.
    pub(crate) async fn of(
        call: &Call,
        venue: &VenueInfo,
        slots: &[&StaffSlot],
        only_units: bool,
    ) -> Result<Self, Problem> {
        let mut starts: BTreeMap<String, Vec<Timestamp>> = BTreeMap::new();
        for view in slots.iter().map(|slot| &slot.view) {
            if view.held > 0 || view.confirmed > 0 {
                starts
                    .entry(view.slot.product.clone())
                    .or_default()
                    .push(view.slot.start);
            }
        }
        let (mut sums, mut resume, mut is_complete) = (staff::Booked::default(), None, starts.is_empty());
        for sent in 0..MAX_QUERIES {
            if is_complete || sent > 0 && is_late(call) {
                break;
            }
            let query = StaffQuery::Booked {
                slots: starts.clone().into_iter().collect(),
                only_units,
                resume,
            };
            let (StaffAnswer::Booked { booked, next }, _) = staff_queries::send(call, venue, query).await? else {
                return Err(unexpected_answer());
            };
            sums.add(booked);
            (resume, is_complete) = (next, next.is_none());
        }
        Ok(Self { sums, is_complete })
    }

    pub(crate) fn json(&self, currency: &str) -> Booked {
        let buyers = |buyers: &staff::Buyers| Buyers {
            bookings: buyers.bookings,
            people: buyers.people,
            amount: Money::owned(buyers.amount, currency),
            unreachable: buyers.unreachable,
        };
        let sums = &self.sums;
        let channels = sums.channels.iter().map(|(channel, sum)| BookedChannel {
            channel: (*channel).into(),
            buyers: buyers(sum),
        });
        let days = sums.days.iter().map(|(day, sum)| BookedDay {
            day: day.to_string(),
            buyers: buyers(sum),
        });
        Booked {
            total: buyers(&sums.total),
            in_bundles: sums.in_bundles,
            holds: sums.holds,
            held_people: sums.held_people,
            admitted: sums.admitted,
            complete: self.is_complete,
            channels: channels.collect(),
            days: days.collect(),
        }
    }
}

/// Like [`is_dry_run`], for the routes that ignored their query string in the first release. They still do, unless it
/// looks like an attempt at a dry run.
pub(crate) fn is_dry_run_if_mentioned(call: &Call) -> Result<bool, Problem> {
    Ok(call.query.to_ascii_lowercase().contains("dry") && is_dry_run(call)?)
}

/// Reads the parameter `dry_run`. Other parameters are refused, because a misspelt one would make the change real.
pub(crate) fn is_dry_run(call: &Call) -> Result<bool, Problem> {
    let [dry_run] = call.parameters(["dry_run"])?;
    let dry_run = dry_run.map_or(Ok(false), |text| text.parse());
    dry_run.map_err(|_| invalid_parameter("dry_run", "it must be true or false"))
}
