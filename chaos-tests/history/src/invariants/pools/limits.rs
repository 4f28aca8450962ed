//! Judges a request by the limits of the catalogue: kept places, released shares and the stock of goods.
//!
//! It adds up the live bookings for each request, and takes the instants of a release from the leader's plan. It assumes
//! that a product's kept places and batches, and the kind of a good's stock, stay as they were before the first sale.

use rotunda_booking::catalogue::{Offer, Stock};
use rotunda_booking::command::{Channel, Operation};
use rotunda_booking::ids::{BookingId, VenueNo};
use rotunda_booking::outcome::BookingView;
use rotunda_booking::time::{DAY, ServiceDay, Timestamp};

use super::{Place, Pools, Taken, Venue};
use crate::invariants::evidence::Step;
use crate::invariants::leg_changes::LegChange;

/// The channel and the goods of a booking.
#[derive(Clone, Debug)]
pub(super) struct Sale {
    pub(super) channel: Channel,
    /// Id and quantity of each goods line; zero if it was cancelled.
    pub(super) goods: Vec<(String, i64)>,
    /// The day whose stock the goods take.
    pub(super) day: ServiceDay,
}

impl Sale {
    fn quantity(&self, good: &str) -> i64 {
        self.goods
            .iter()
            .filter(|(id, _)| id == good)
            .map(|(_, quantity)| quantity)
            .sum()
    }
}

impl Venue {
    /// The day of the first visit; without one, the date of `local_time`.
    pub(super) fn day_of(&self, lines: &[Place], local_time: Timestamp) -> ServiceDay {
        let days = lines.iter().filter_map(|line| Some(self.slot(&line.slot)?.day));
        days.min().unwrap_or(ServiceDay(local_time.0.div_euclid(DAY) as i32))
    }

    /// The share of a day's places that is not released at `now`, in basis points.
    fn unreleased(&self, product: &str, offer: &Offer, day: ServiceDay, now: Timestamp) -> i64 {
        let times = self.releases.get(&(product.to_owned(), day)).into_iter().flatten();
        let (past, future): (Vec<_>, Vec<_>) = offer
            .release
            .iter()
            .map(|batch| batch.share_basis_points)
            .zip(times)
            .partition(|(_, at)| **at <= now);
        let sum = |batches: &[(Option<u32>, &Timestamp)]| {
            batches.iter().filter_map(|batch| batch.0).map(i64::from).sum::<i64>()
        };
        if future.is_empty() || past.iter().any(|batch| batch.0.is_none()) {
            sum(&future)
        } else {
            10_000 - sum(&past)
        }
    }
}

impl Pools {
    /// Whether the venue's catalogue has any of these limits.
    pub(in crate::invariants) fn has_limits(&self, venue: VenueNo) -> bool {
        self.definition(venue).is_some_and(|venue| {
            venue.goods.iter().any(|good| good.stock.is_some())
                || venue.products.iter().any(|product| product.offer != Offer::default())
        })
    }

    /// Describes each limit that a step breaks by granting this booking. The pools have not followed the step yet.
    pub(in crate::invariants) fn beyond_limits(&self, step: &Step, view: &BookingView) -> Vec<String> {
        let venue = self.venues.get(&view.id.venue);
        let found = venue.and_then(|venue| self.judge(step, Some(view.id), &venue.taken_by(view)));
        found.unwrap_or_default()
    }

    /// Whether a limit explains why a hold or a rebooking was refused as sold out.
    pub(in crate::invariants) fn is_refused_by_limit(&self, step: &Step) -> bool {
        let found = self
            .requested(step)
            .and_then(|wanted| self.judge(step, step.named_booking(), &wanted));
        found.is_some_and(|found| !found.is_empty())
    }

    fn requested(&self, step: &Step) -> Option<Taken> {
        let venue = self.venues.get(&step.command.venue)?;
        let (lines, channel, goods, offset) = match &step.command.operation {
            Operation::Hold(hold) => (&hold.lines, hold.channel, Vec::new(), 0),
            Operation::HoldWith(hold, extras) => {
                let goods = extras
                    .goods
                    .iter()
                    .map(|line| (line.good.clone(), i64::from(line.quantity)));
                (&hold.lines, hold.channel, goods.collect(), extras.offset_minutes)
            }
            Operation::Rebook { booking, lines, .. } => {
                let sale = &self.taken.get(booking)?.sale;
                (lines, sale.channel, sale.goods.clone(), 0)
            }
            _ => return None,
        };
        let lines = lines.iter().map(|line| Place {
            slot: line.slot.clone(),
            persons: i64::from(line.quantity) * venue.pax(&line.slot.product, &line.unit),
        });
        let lines: Vec<Place> = lines.collect();
        let day = venue.day_of(&lines, step.now.plus_minutes(offset.into()));
        Some(Taken {
            lines,
            sold: false,
            sale: Sale { channel, goods, day },
        })
    }

    /// The limits that `wanted` breaks. It replaces `booking`, if that has places already.
    fn judge(&self, step: &Step, booking: Option<BookingId>, wanted: &Taken) -> Option<Vec<String>> {
        let venue = self.venues.get(&step.command.venue)?;
        let definition = venue.definition.as_ref()?;
        let before = booking.and_then(|id| self.taken.get(&id));
        let ends = |id: BookingId| {
            Some(id) == booking
                || step
                    .legs
                    .iter()
                    .any(|leg| matches!(leg, LegChange::Returned(ended) if *ended == id))
        };
        let of_venue = self.taken.iter().filter(|(id, _)| id.venue == step.command.venue);
        let (own, others): (Vec<_>, Vec<_>) = of_venue.partition(|(id, _)| ends(**id));
        let channels = match wanted.sale.channel {
            sold_in if before.is_some() && step.by.is_staff() => vec![Channel::Counter, sold_in],
            Channel::Counter | Channel::Phone if before.is_some() => vec![Channel::Web],
            sold_in => vec![sold_in],
        };
        let mut found = Vec::new();
        for place in wanted.places() {
            let name = &place.slot;
            let persons = |taken: &Taken| {
                taken
                    .lines
                    .iter()
                    .filter(|line| line.slot == *name)
                    .map(|line| line.persons)
                    .sum::<i64>()
            };
            if own.iter().any(|(_, taken)| persons(taken) >= place.persons) {
                continue;
            }
            let offer = &definition
                .products
                .iter()
                .find(|product| product.slug == name.product)?
                .offer;
            let slot = venue.slot(name)?;
            let unreleased = venue.unreleased(&name.product, offer, slot.day, step.now);
            let sold = others.iter().map(|(_, taken)| (taken.sale.channel, persons(taken)));
            let sold: Vec<_> = sold.collect();
            let broken = channels
                .iter()
                .map(|channel| broken_limit(offer, slot.capacity(), unreleased, &sold, (*channel, place.persons)));
            if let Some(Some(what)) = broken.min() {
                found.push(format!(
                    "OVERBOOKED: {} takes {what} places of slot {name}",
                    channels[0].as_str()
                ));
            }
        }
        for good in definition
            .goods
            .iter()
            .filter(|good| wanted.sale.quantity(&good.slug) > 0)
        {
            let (stock, day) = match good.stock {
                Some(Stock::Total(stock)) => (stock, None),
                Some(Stock::PerDay(stock)) => (stock, Some(wanted.sale.day)),
                None => continue,
            };
            let counts = |taken: &Taken| day.is_none_or(|day| day == taken.sale.day);
            let all = others
                .iter()
                .map(|(_, taken)| *taken)
                .chain([wanted])
                .filter(|taken| counts(taken));
            let sum: i64 = all.map(|taken| taken.sale.quantity(&good.slug)).sum();
            if sum > i64::from(stock) && !before.is_some_and(counts) {
                found.push(format!(
                    "OVERSOLD: {sum} of {} at {}, whose stock is {stock}",
                    good.slug, definition.slug
                ));
            }
        }
        Some(found)
    }
}

/// The kind of places that a channel would wrongly take from a slot in which others have `sold`.
fn broken_limit(
    offer: &Offer,
    capacity: i64,
    unreleased: i64,
    sold: &[(Channel, i64)],
    (channel, persons): (Channel, i64),
) -> Option<&'static str> {
    let kept = |of: Channel| {
        offer
            .keep
            .iter()
            .find(|keep| keep.0 == of)
            .map_or(0, |keep| i64::from(keep.1))
    };
    let taken = |by: Channel| sold.iter().filter(|sale| sale.0 == by).map(|sale| sale.1).sum::<i64>();
    let unreleased = if matches!(channel, Channel::Counter | Channel::Phone) {
        0
    } else {
        unreleased
    };
    if unreleased == 10_000 {
        return Some("unreleased");
    }
    if taken(channel) + persons <= kept(channel) {
        return None;
    }
    // Each channel takes its own places first, and then shared ones.
    let shared = capacity - Channel::ALL.iter().copied().map(kept).sum::<i64>();
    let beyond_own = |of: &Channel| (taken(*of) + i64::from(*of == channel) * persons - kept(*of)).max(0);
    let needed: i64 = Channel::ALL.iter().map(beyond_own).sum();
    if needed > shared && !offer.keep.is_empty() {
        return Some("kept");
    }
    (unreleased > 0 && needed > shared - shared * unreleased / 10_000).then_some("unreleased")
}
