//! What a product's notice, release, channels and kept places leave to each sales channel. Holds and availability both
//! use these functions, so a slot shows what a hold would get. [`crate::catalogue::Offer`] has the settings.

use std::borrow::Cow;

use crate::catalogue::{Channels, Offer, ProductDefinition, Release, ReleaseDay, VenueDefinition};
use crate::codec::wire::Wire;
use crate::command::Channel;
use crate::outcome::{SlotStatus, SlotView};
use crate::time::{DAY, MINUTE, ServiceDay, Timestamp};

/// All places, in basis points.
const WHOLE: u32 = 10_000;

/// A number of places for each channel, by the channel's number.
pub type ChannelPlaces = [u32; 5];

/// The state of one slot's limits at some time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct SlotLimits {
    /// The slot begins sooner than the product's notice allows.
    pub is_too_late: bool,
    /// The released share of the places that are not kept.
    pub released_basis_points: u32,
    /// When the next batch is released; `None` if none comes while the slot can be booked.
    pub on_sale_at: Option<Timestamp>,
    /// Places that each channel has held or sold while the product kept places.
    pub taken: ChannelPlaces,
}

impl SlotLimits {
    /// How many more places a channel can take of a slot with `capacity` places, of which `used` are held or sold. The
    /// building and the guides may allow fewer.
    #[must_use]
    pub fn left_for(&self, offer: &Offer, channel: Channel, capacity: u32, used: u32) -> u32 {
        let released = if channel.is_staff() {
            WHOLE
        } else {
            self.released_basis_points.min(WHOLE)
        };
        if released == 0 || offer.is_private && used > 0 {
            return 0;
        }
        let free = capacity.saturating_sub(used);
        let (mut shared, mut own, mut left) = (capacity, 0, free);
        for &(keeper, places) in &offer.keep {
            shared = shared.saturating_sub(places);
            let unsold = places.saturating_sub(self.taken[keeper as usize]);
            if keeper == channel {
                own = unsold;
            } else {
                left = left.saturating_sub(unsold);
            }
        }
        let unreleased = (u64::from(shared) * u64::from(WHOLE - released) / u64::from(WHOLE)) as u32;
        // After a capacity was lowered, two channels must not keep the last places from each other.
        left.saturating_sub(unreleased).max(own.min(free))
    }
}

impl Offer {
    /// Whether the product's slots have [`SlotLimits`].
    #[inline]
    #[must_use]
    pub fn limits_slots(&self) -> bool {
        self.binds_visitors() || !self.keep.is_empty() || self.is_private
    }

    /// Whether it has a limit from which the staff's channels are exempt.
    #[inline]
    fn binds_visitors(&self) -> bool {
        self.min_notice_hours > 0 || !self.release.is_empty()
    }

    /// From this instant on, only staff can book a slot with this start. `None` if the product needs no notice.
    #[must_use]
    pub fn notice_ends(&self, start: Timestamp) -> Option<Timestamp> {
        (self.min_notice_hours > 0).then(|| start.plus_minutes(-60 * i64::from(self.min_notice_hours)))
    }

    /// The share that is released at `now` in basis points, and the next time at which it grows. `time_of` gets a
    /// batch with its position, and returns its instant, or `None` if it comes too late.
    #[must_use]
    pub fn released(
        &self,
        time_of: impl Fn(usize, &Release) -> Option<Timestamp>,
        now: Timestamp,
    ) -> (u32, Option<Timestamp>) {
        if self.release.is_empty() {
            return (WHOLE, None);
        }
        let batches = self.release.iter().enumerate();
        let timed = batches.filter_map(|(position, batch)| Some((time_of(position, batch)?, batch.share_basis_points)));
        let shares = self.release.iter().filter_map(|batch| batch.share_basis_points);
        // The first of the batches without a share releases the whole rest.
        let rest = timed.clone().filter(|(_, share)| share.is_none()).min();
        let rest = rest.map(|(at, _)| (at, shares.fold(WHOLE, u32::saturating_sub)));
        let all = timed.filter_map(|(at, share)| Some((at, share?))).chain(rest);
        let past = all.clone().filter(|(at, _)| *at <= now).map(|(_, share)| share);
        (
            past.fold(0, u32::saturating_add),
            all.map(|(at, _)| at).filter(|at| *at > now).min(),
        )
    }
}

impl Release {
    /// The instant at which this batch of a service day goes on sale, if local time then has this UTC offset.
    #[must_use]
    pub fn time_at_offset(&self, visit: ServiceDay, offset_minutes: i16) -> Timestamp {
        let minute = i64::from(self.at_minute) - i64::from(offset_minutes);
        Timestamp(i64::from(self.day.before(visit).0) * DAY + minute * MINUTE)
    }
}

impl ReleaseDay {
    /// The date on which a service day goes on sale. A later visit never has an earlier date.
    #[must_use]
    pub fn before(self, visit: ServiceDay) -> ServiceDay {
        let (year, month, day_of_visit) = visit.civil();
        let months_before = |months: u8, day: u8| {
            let month = year * 12 + i32::from(month) - 1 - i32::from(months);
            let date = |day| ServiceDay::from_civil(month.div_euclid(12), month.rem_euclid(12) as u8 + 1, day);
            (1..=day).rev().find_map(date).unwrap_or(visit)
        };
        match self {
            Self::Monthly { day, months_ahead } => months_before(months_ahead, day),
            Self::MonthsAhead(months) => months_before(months, day_of_visit),
            Self::Weekly { weekday, weeks_ahead } => {
                visit.plus_days(i32::from(weekday) - i32::from(visit.weekday()) - 7 * i32::from(weeks_ahead))
            }
            Self::DaysAhead(days) => visit.plus_days(-i32::from(days)),
        }
    }
}

impl Channel {
    /// Whether only the venue's staff sell through it. Notice and release do not bind such a channel.
    #[inline]
    #[must_use]
    pub const fn is_staff(self) -> bool {
        matches!(self, Self::Counter | Self::Phone)
    }
}

impl VenueDefinition {
    /// Whether all products have the same limits, prices and fees in this channel as in `web`.
    #[must_use]
    pub fn treats_like_web(&self, channel: Channel) -> bool {
        let differs = |channels: Channels| channels.allows(channel) != channels.allows(Channel::Web);
        let tells_apart = |product: &ProductDefinition| {
            let offer = &product.offer;
            differs(offer.channels)
                || channel.is_staff() && offer.binds_visitors()
                || offer
                    .keep
                    .iter()
                    .any(|(keeper, _)| [channel, Channel::Web].contains(keeper))
                || product.units.iter().any(|unit| differs(unit.rules.channels))
                || product.pricing.rules.iter().any(|rule| differs(rule.channels))
                || product.fees.iter().any(|fee| differs(fee.channels))
        };
        channel == Channel::Web || !self.products.iter().any(tells_apart)
    }
}

impl ProductDefinition {
    /// Whether a channel sells the product, and at least one of its units.
    #[inline]
    #[must_use]
    pub fn is_sold_in(&self, channel: Channel) -> bool {
        self.offer.channels.allows(channel) && self.units.iter().any(|unit| unit.rules.channels.allows(channel))
    }
}

impl SlotStatus {
    /// The status of a slot that is open and on sale.
    #[inline]
    #[must_use]
    pub fn of_places(vacancies: u32, capacity: u32) -> Self {
        match u64::from(vacancies) {
            0 => Self::SoldOut,
            left if left * 5 < u64::from(capacity) => Self::Limited,
            _ => Self::Available,
        }
    }
}

impl SlotView {
    /// The slot with the status and the vacancies that it has for one channel.
    #[must_use]
    pub fn for_channel(&self, product: &ProductDefinition, channel: Channel) -> Cow<'_, Self> {
        let is_visitor = !channel.is_staff();
        let (status, vacancies) = match self.limits.as_deref() {
            _ if self.status == SlotStatus::Closed => return Cow::Borrowed(self),
            _ if !product.is_sold_in(channel) => (SlotStatus::Closed, 0),
            None => return Cow::Borrowed(self),
            Some(limits) if is_visitor && limits.is_too_late => (SlotStatus::Closed, 0),
            Some(limits) if is_visitor && limits.released_basis_points == 0 => (
                limits.on_sale_at.map_or(SlotStatus::Closed, |_| SlotStatus::NotOnSale),
                0,
            ),
            Some(limits) => {
                let used = self.held.saturating_add(self.confirmed);
                let left = limits
                    .left_for(&product.offer, channel, self.capacity, used)
                    .min(self.vacancies);
                match self.status {
                    SlotStatus::NotOnSale => (self.status, left),
                    _ => (SlotStatus::of_places(left, self.capacity), left),
                }
            }
        };
        Cow::Owned(Self {
            status,
            vacancies,
            ..self.clone()
        })
    }

    /// When further places go on sale. `None` also if the slot is closed, or if staff have sold them already.
    #[must_use]
    pub fn on_sale_at(&self) -> Option<Timestamp> {
        let has_places = self.status != SlotStatus::Closed && self.held.saturating_add(self.confirmed) < self.capacity;
        self.limits.as_ref().filter(|_| has_places)?.on_sale_at
    }
}

/// How many of a good with a stock are held or sold.
#[derive(Clone, Debug, PartialEq, Eq, Wire)]
pub struct TakenStock {
    /// Id of the good.
    pub good: String,
    /// Whether this counts towards `stock_per_day` and not towards `stock`.
    pub is_of_day: bool,
    /// The number.
    pub taken: u32,
}
