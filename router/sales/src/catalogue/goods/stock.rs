//! What is left of a venue's goods on the day that a request names.

use rotunda_booking::catalogue::{GoodDefinition, Stock, VenueDefinition};
use rotunda_booking::limits::TakenStock;
use rotunda_booking::passes::local_date;
use rotunda_booking::query::{Answer, Query};
use rotunda_booking::time::ServiceDay;
use rotunda_front::call::{Call, invalid_parameter, unknown_venue};
use rotunda_front::idempotency::Fingerprint;
use rotunda_front::problem::Problem;
use rotunda_front::venue_clock::{VenueClock, unknown_zone};

use super::Good;

/// The counts of a venue's goods for one day.
pub(super) struct DayOfGoods {
    day: ServiceDay,
    counts: Vec<TakenStock>,
}

impl DayOfGoods {
    /// Parses the parameter `day`. Queries the shard only if a good has a stock, which implies cluster version 8.
    pub(super) async fn read(call: &Call, venue: &VenueDefinition, day: &str) -> Result<Self, Problem> {
        let day = match day {
            "today" => today(call, venue).ok_or_else(|| unknown_zone(&venue.slug))?,
            _ => day
                .parse()
                .map_err(|_| invalid_parameter("day", "it must be a day like 2027-01-15, or `today`"))?,
        };
        if venue.goods.iter().all(|good| good.stock.is_none()) {
            return Ok(Self {
                day,
                counts: Vec::new(),
            });
        }
        let info = call.venue(&venue.slug, "{venue}")?;
        let query = Query::Stock {
            venue: info.number,
            day,
        };
        match call.query(&query, info.shard).await?.answer {
            Answer::Stock(counts) => Ok(Self { day, counts }),
            _ => Err(unknown_venue(&venue.slug, "{venue}")),
        }
    }

    /// Adds the day's fields to a good, and to the entity tag.
    pub(super) fn add_to(&self, shown: &mut Good<'_>, good: &GoodDefinition, tag: &mut Fingerprint) {
        let is_on_sale = good.dates.allows(self.day);
        shown.on_sale = (!shown.dates.is_empty()).then_some(is_on_sale);
        tag.number(is_on_sale.into());
        let (stock, is_of_day) = match good.stock {
            Some(Stock::Total(stock)) => (stock, false),
            Some(Stock::PerDay(stock)) => (stock, true),
            None => return,
        };
        let count = self
            .counts
            .iter()
            .find(|count| count.good == good.slug && count.is_of_day == is_of_day);
        let taken = count.map_or(0, |count| count.taken);
        (shown.taken, shown.left) = (Some(taken), Some(stock.saturating_sub(taken)));
        tag.number(taken.into());
    }
}

/// The day of a sale without a visit.
fn today(call: &Call, venue: &VenueDefinition) -> Option<ServiceDay> {
    let now = call.state.backend.now();
    Some(local_date(now, VenueClock::of(venue)?.offset_minutes(now)?))
}
