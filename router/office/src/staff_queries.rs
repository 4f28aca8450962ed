//! Sends the queries of the pages of counter and manager, and adds up answers that come in several parts.

use rotunda_booking::query::{Answer, Query};
use rotunda_booking::staff::{StaffAnswer, StaffQuery, StaffSlot, Takings};
use rotunda_booking::time::{ServiceDay, Timestamp};
use rotunda_front::call::{Call, unknown_venue};
use rotunda_front::problem::{Code, Problem};
use rotunda_protocol::shard_map::VenueInfo;
use rotunda_protocol::version::ORDERS;
use rotunda_sales::views::AsOf;
use tokio::time::{Duration, Instant};

/// An incomplete result is returned this long before the request's deadline: what was found so far is worth more than
/// an error.
const DEADLINE_MARGIN: Duration = Duration::from_secs(1);

/// Whether the request has no time left for another query.
pub(crate) fn is_late(call: &Call) -> bool {
    Instant::now() + DEADLINE_MARGIN > call.deadline
}

/// The venue of the path, if the caller may use the route there and the cluster answers these queries. Authorization
/// comes first, so that unauthorized callers learn nothing about the cluster.
pub(crate) fn venue(call: &Call, slug: &str) -> Result<VenueInfo, Problem> {
    let venue = call.venue(slug, "{venue}")?;
    call.authorize_at(venue.number)?;
    let version = call.shard_map()?.cluster_version();
    if version >= ORDERS {
        return Ok(venue);
    }
    let detail = format!(
        "This request needs cluster version {ORDERS}, and this cluster has version {version}. Upgrade every node, then \
         run `rotunda cluster version finalize`. Nothing was changed."
    );
    Err(Problem::new(Code::NodesBehind, detail))
}

/// Sends one query.
pub(crate) async fn send(call: &Call, venue: &VenueInfo, query: StaffQuery) -> Result<(StaffAnswer, AsOf), Problem> {
    let query = Query::Staff {
        venue: venue.number,
        query,
    };
    let answered = call.query(&query, venue.shard).await?;
    match answered.answer {
        Answer::Staff { time, answer } => Ok((*answer, AsOf::new(answered.shard, answered.index, Some(time)))),
        _ => Err(unknown_venue(&venue.slug, "{venue}")),
    }
}

/// The error for an answer that belongs to another kind of query.
pub(crate) fn unexpected_answer() -> Problem {
    tracing::error!("the cluster returned an answer of the wrong kind for a query of staff");
    Problem::new(Code::Internal, "The cluster returned an answer of the wrong kind.")
}

/// The slots of these service days, in order of start.
pub(crate) async fn slots(
    call: &Call,
    venue: &VenueInfo,
    (from, to): (ServiceDay, ServiceDay),
    only_booked: bool,
) -> Result<(Vec<StaffSlot>, AsOf), Problem> {
    match send(call, venue, StaffQuery::Slots { from, to, only_booked }).await? {
        (StaffAnswer::Slots(slots), as_of) => Ok((slots, as_of)),
        _ => Err(unexpected_answer()),
    }
}

/// The takings of some periods, up to a line of the journal.
#[derive(Debug, Default)]
pub(crate) struct RunningTakings {
    /// One element for each period.
    pub(crate) periods: Vec<Takings>,
    through: u64,
}

impl RunningTakings {
    /// Adds the lines that the journal has gained. `bounds` are the start of each period and the end of the last; only
    /// that end may differ from earlier calls, by being later. Each part is bounded work for the shard, and the
    /// request's deadline limits their number.
    pub(crate) async fn update(
        &mut self,
        call: &Call,
        venue: &VenueInfo,
        bounds: &[Timestamp],
    ) -> Result<AsOf, Problem> {
        self.periods
            .resize_with(bounds.len().saturating_sub(1), Takings::default);
        loop {
            let query = StaffQuery::Takings {
                bounds: bounds.to_vec(),
                after: self.through,
            };
            let (StaffAnswer::Takings { periods, through, more }, as_of) = send(call, venue, query).await? else {
                return Err(unexpected_answer());
            };
            for (sum, period) in self.periods.iter_mut().zip(&periods) {
                sum.add(period);
            }
            self.through = through;
            if !more {
                return Ok(as_of);
            }
        }
    }

    /// The sum of all periods.
    pub(crate) fn total(&self) -> Takings {
        let mut total = Takings::default();
        self.periods.iter().for_each(|period| total.add(period));
        total
    }
}
