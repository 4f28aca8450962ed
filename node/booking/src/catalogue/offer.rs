//! Who can buy a product's places, and from when: channels, kept places, notice, and release in batches.

use crate::codec::wire::Wire;
use crate::command::Channel;

/// Some sales channels, as a bit mask by their numbers. The empty set is no condition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Wire)]
pub struct Channels(pub u8);

impl Channels {
    /// Whether the channel meets this condition.
    #[inline]
    #[must_use]
    pub fn allows(self, channel: Channel) -> bool {
        self.0 == 0 || self.0 >> channel as u8 & 1 == 1
    }

    /// The channels as a catalogue file has them; empty for no condition.
    #[must_use]
    pub fn names(self) -> Vec<&'static str> {
        let named = Channel::ALL
            .iter()
            .filter(|channel| self.0 != 0 && self.allows(**channel));
        named.map(|channel| channel.as_str()).collect()
    }
}

impl FromIterator<Channel> for Channels {
    fn from_iter<I: IntoIterator<Item = Channel>>(channels: I) -> Self {
        Self(channels.into_iter().fold(0, |mask, channel| mask | 1 << channel as u8))
    }
}

/// The limits on the sale of a product. By default there are none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Wire)]
pub struct Offer {
    /// The channels that sell it.
    pub channels: Channels,
    /// Places of each slot that only one channel sells, in the order of the channels' numbers.
    pub keep: Vec<(Channel, u32)>,
    /// Visitors book at least this many hours before the slot.
    pub min_notice_hours: u32,
    /// When a day's places go on sale. The shares add up to the whole, or one batch has the rest.
    pub release: Vec<Release>,
    /// Whether a booking has its slot to itself.
    pub is_private: bool,
    /// `book_ahead_days` as it was written, if the release needed more. An export has this value, so that it counts
    /// again when the release is removed.
    pub written_book_ahead_days: Option<u32>,
}

/// One batch of a day's places.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub struct Release {
    /// The day on which it goes on sale.
    pub day: ReleaseDay,
    /// The time on that day, in minutes after local midnight.
    pub at_minute: u16,
    /// Its share of each slot's places; `None` for the rest.
    pub share_basis_points: Option<u32>,
}

/// The day of a release, relative to the day of the visit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub enum ReleaseDay {
    /// A whole month goes on sale.
    #[wire(0)]
    Monthly {
        /// Day of the month, from 1. A shorter month uses its last day.
        day: u8,
        /// 1 for the next month.
        months_ahead: u8,
    },
    /// A week from Monday to Sunday goes on sale.
    #[wire(1)]
    Weekly {
        /// 0 is Monday.
        weekday: u8,
        /// 1 for the next week.
        weeks_ahead: u8,
    },
    /// This many days before the visit.
    #[wire(2)]
    DaysAhead(u16),
    /// On the same day of the month, this many months before the visit. A shorter month uses its last day.
    #[wire(3)]
    MonthsAhead(u8),
}

impl ReleaseDay {
    /// An upper bound of the days that are on sale at once, including today.
    #[must_use]
    pub fn days_on_sale(self) -> u32 {
        match self {
            Self::Monthly { months_ahead, .. } => (u32::from(months_ahead) + 1) * 31,
            Self::Weekly { weeks_ahead, .. } => (u32::from(weeks_ahead) + 1) * 7,
            Self::DaysAhead(days) => u32::from(days) + 1,
            Self::MonthsAhead(months) => u32::from(months) * 31 + 1,
        }
    }
}

/// How many of a good can be sold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Wire)]
pub enum Stock {
    /// This many in all.
    #[wire(0)]
    Total(u32),
    /// This many for each day.
    #[wire(1)]
    PerDay(u32),
}

impl Stock {
    /// The fields `stock` and `stock_per_day` of a catalogue file.
    #[must_use]
    pub fn fields(stock: Option<Self>) -> (Option<u32>, Option<u32>) {
        match stock {
            None => (None, None),
            Some(Self::Total(count)) => (Some(count), None),
            Some(Self::PerDay(count)) => (None, Some(count)),
        }
    }
}
